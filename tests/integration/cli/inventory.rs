//! How a command finds its cluster, and `quorate nodes`.

use super::*;

#[test]
fn inventories_are_found_in_order() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    place
        .run(&["check", "a.runbook"])
        .ends(0)
        .complains("no inventory found: checked against the built-in example cluster");
    place
        .run(&["run", "a.runbook"])
        .ends(2)
        .complains("there is no inventory")
        .complains("--sim");
    place.write("cluster.toml", INVENTORY);
    let told = place.run(&["check", "a.runbook"]);
    assert_eq!(told.ends(0).err, "");
    place
        .run(&["inventory", "show"])
        .ends(0)
        .prints("cluster pcs1")
        .prints("node[1-3]");
    place.write("other.toml", INVENTORY.replace("pcs1", "pcs2"));
    let mut command = place.command(&["inventory", "show"]);
    let output = command
        .env("QUORATE_INVENTORY", "other.toml")
        .output()
        .expect("the command starts");
    Told::of(&["QUORATE_INVENTORY"], output)
        .ends(0)
        .prints("cluster pcs2");
    place
        .run(&["inventory", "show", "-i", "missing.toml"])
        .ends(2)
        .complains("there is no file `missing.toml`");
    place
        .run(&["run", "a.runbook", "--sim=lag", "-i", "cluster.toml"])
        .ends(2)
        .complains("each describe a cluster");
}

#[test]
fn a_wrong_inventory_is_shown_with_its_line() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    place.write("cluster.toml", format!("{INVENTORY}\n[nodes.\"node[3-4]\"]\n"));
    place
        .run(&["run", "a.runbook"])
        .ends(2)
        .complains("`node3` is defined twice")
        .complains("cluster.toml:");
    place.write("cluster.toml", INVENTORY.replace("\"pstorage\"", "\"pstorge\""));
    place
        .run(&["check", "a.runbook"])
        .ends(2)
        .complains("no such module")
        .complains("did you mean `pstorage`?");
    place.write("shape.toml", "[cluster]\nnonsense = 1\n");
    place
        .run(&["run", "--sim", "shape.toml", "a.runbook"])
        .ends(2)
        .complains("nonsense");
}

#[test]
fn sets_of_nodes_are_told() {
    let place = Place::new();
    place.write("cluster.toml", INVENTORY);
    let cases = [
        // what is typed, what is printed
        (vec!["nodes", "expand", "n[8-10]!n9"], "n8 n10\n"),
        (vec!["nodes", "fold", "n1", "n3", "n2"], "n[1-3]\n"),
        (vec!["nodes", "count", "n[01-16]"], "16\n"),
        (vec!["nodes", "fold", "@mds_nodes!node2"], "node[1,3]\n"),
    ];
    for (words, text) in cases {
        assert_eq!(place.run(&words).ends(0).out, text, "{words:?}");
    }
    place
        .run(&["nodes", "fold", "@nonsense"])
        .ends(2)
        .complains("nonsense");
    place.run(&["nodes", "fold", "n[1"]).ends(2);
}

#[test]
fn an_empty_set_is_an_error() {
    let place = Place::new();
    for set in ["", "n1!n1"] {
        let told = place.run(&["nodes", "expand", set]);
        told.ends(2);
        assert!(told.err.contains("this set is empty"), "{}", told.err);
    }
}

#[test]
fn the_simulated_cluster_fits_the_module_of_a_script() {
    let place = Place::new();
    for (script, cluster) in [
        (
            "use etcd\non etcd_nodes serially < restart etcd >\n",
            "cluster kv ",
        ),
        (
            "use etcd with etcd_nodes=mds_nodes\nnote \"a\"\n",
            "cluster pcs1 ",
        ),
    ] {
        place.write("a.runbook", script);
        place.run(&["run", "a", "--sim"]).ends(0).prints(cluster);
    }
}

#[test]
fn an_inventory_with_a_state_describes_a_simulated_cluster() {
    let place = Place::new();
    let shape = "name = \"kv\"\nsystem = \"etcd\"\n[groups]\netcd_nodes = \"e[1-3]\"\n\
                 [[state]]\nnode = \"e3\"\nis = \"stopped\"\n";
    place.write("down.toml", format!("{shape}service = \"etcd\"\n"));
    place.write("typo.toml", format!("{shape}service = \"ectd\"\n"));
    place.write("a.runbook", "on e2 < restart etcd >\n");
    place.run(&["run", "a", "--sim=down.toml"]).ends(4);
    place
        .run(&["run", "a", "--sim=typo.toml"])
        .ends(0)
        .complains("ignores the state of `ectd`");
}

#[test]
fn an_inventory_can_be_simulated() {
    let place = Place::new();
    place.write("it.toml", "name = \"mine\"\n[groups]\nweb = \"w[1-2]\"\n");
    place.write("a.runbook", "on web < run \"true\" >\n");
    place
        .run(&["run", "a.runbook", "-i", "it.toml", "--sim"])
        .ends(0)
        .prints("cluster mine  SIMULATED")
        .prints("w[1-2]");
    place
        .run(&["run", "a.runbook", "--sim", "--inventory=it.toml"])
        .ends(0);
}
