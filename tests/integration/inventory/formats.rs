//! Inventories of other tools, read as these tools read them, and what is refused.
//!
//! Each folder of `tests/data/inventories/ansible/` is an inventory beside `expected.json`, which
//! `ask_ansible.py` wrote with the answers of `ansible-inventory --list`.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use proptest::prelude::*;
use quorate::inventory::{Inventory, NodeSet, read_inventory, write_inventory};
use quorate::project::{InventoryChoice, Project};
use serde_json::Value;

use crate::support::{assert_golden, root};

fn folder(name: &str) -> PathBuf {
    root().join("tests/data/inventories").join(name)
}

fn read(path: &Path) -> Result<Inventory, String> {
    match Project::new(&InventoryChoice::File(path.to_path_buf())) {
        Ok(project) => Ok(project.inventory().as_ref().clone()),
        Err(error) => Err(Project::render_error(error, quorate::diagnostic::Style::Plain)),
    }
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("the folder is there").flatten();
    let mut names: Vec<String> = entries
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect();
    names.sort();
    names
}

/// Sorts the hosts of each group, since tools list them in the order of their files.
fn sort_groups(whole: &mut Value) {
    for group in whole["groups"].as_object_mut().expect("groups").values_mut() {
        let group = group.as_array_mut().expect("a list of hosts");
        group.sort_by_key(ToString::to_string);
    }
}

/// Whether a variable of a node says what Ansible has: numbers by their value, lists as JSON.
fn is_same(text: Option<&str>, value: &Value) -> bool {
    match (text, value) {
        (None, Value::Null) => true,
        (Some(text), Value::Bool(yes)) => text == if *yes { "yes" } else { "no" },
        (Some(text), Value::String(value)) => text == value,
        (Some(text), Value::Number(value)) => {
            text == value.to_string() || text.parse::<f64>().ok() == value.as_f64()
        }
        (Some(text), value) => serde_json::from_str::<Value>(text).ok().as_ref() == Some(value),
        (None, _) => false,
    }
}

#[test]
fn ansible_inventories_are_read_as_ansible_reads_them() {
    let root = folder("ansible");
    let mut wrong = Vec::new();
    for name in names_in(&root) {
        let here = root.join(&name);
        let files = names_in(&here).into_iter();
        let mut files =
            files.filter(|file| !["expected.json", "group_vars", "host_vars"].contains(&file.as_str()));
        let file = files.next().expect("an inventory");
        let expected = fs::read_to_string(here.join("expected.json")).expect("what Ansible says");
        let mut expected: Value = serde_json::from_str(&expected).expect("JSON");
        let inventory = match read(&here.join(&file)) {
            Ok(inventory) => inventory,
            Err(error) => {
                wrong.push(format!("{name}: {error}"));
                continue;
            }
        };
        let mut found: Value = serde_json::from_str(&write_inventory(&inventory)).expect("JSON");
        sort_groups(&mut expected);
        sort_groups(&mut found);
        for part in ["groups", "hosts"] {
            if found[part] != expected[part] {
                wrong.push(format!(
                    "{name}: {part} {}\nexpected {}",
                    found[part], expected[part]
                ));
            }
        }
        let variables = expected["variables"].as_object().expect("variables");
        for (host, known) in variables {
            let node = inventory.node(host).expect("a host that Ansible has");
            let known = known.as_object().expect("variables");
            let mut names: Vec<&String> = known.keys().chain(node.variables.keys()).collect();
            names.dedup();
            for variable in names {
                let text = node.variables.get(variable).map(String::as_str);
                let value = known.get(variable).unwrap_or(&Value::Null);
                if !is_same(text, value) && !node.withheld.contains_key(variable) {
                    wrong.push(format!(
                        "{name}: {variable} of {host} is {text:?}, expected {value}"
                    ));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn groups_of_clustershell_are_read_as_nodeset_reads_them() {
    let root = folder("clustershell");
    for (name, file) in [
        ("sources", "groups.d/cluster.yaml"),
        ("sources", "groups.d"),
        ("flat", "groups"),
        ("config", "groups.conf"),
    ] {
        let expected = fs::read_to_string(root.join(name).join("expected.json")).expect("what nodeset says");
        let expected: Value = serde_json::from_str(&expected).expect("JSON");
        let inventory = read(&root.join(name).join(file)).unwrap_or_else(|error| panic!("{error}"));
        let mut found: Value = serde_json::from_str(&write_inventory(&inventory)).expect("JSON");
        sort_groups(&mut found);
        for (group, nodes) in expected.as_object().expect("groups") {
            assert_eq!(&found["groups"][group], nodes, "{name}: {group}");
        }
        let extra = usize::from(expected.get("all").is_none()) + 1;
        let count = found["groups"].as_object().expect("groups").len();
        assert_eq!(
            count,
            expected.as_object().expect("groups").len() + extra,
            "{name}"
        );
    }
    let inventory = read(&root.join("config/groups.conf")).expect("it reads");
    let group = |name: &str| inventory.group(name).map(ToString::to_string);
    assert_eq!(group("racks:r1"), group("r1"));
    assert_eq!(group("local:r1"), None);
}

#[test]
fn formats_are_told_by_name_and_text() {
    let cases = [
        // the file, its text, its nodes
        ("machines", "n[01-03] # three\n\ngate,n05\n", "gate,n[01-03,05]"),
        ("machines", "n[1:3]:22\nm\n", "m,n[1-3]"),
        ("machines", "a rack=r1\nb\n", "a-b"),
        ("machines", "[web]\na\n", "a"),
        ("machines", "all:\n  hosts:\n    a:\n", "a"),
        ("machines", "---\nall: {hosts: {a: }}\n", "a"),
        ("machines", "{\"all\": {\"hosts\": {\"a\": null}}}", "a"),
        ("machines", "web: a1\ndb:b1\n", "a1,b1"),
        ("machines", "name = \"pcs1\"\n[groups]\nx = \"a\"\n", "a"),
        ("groups", "web:1\n", "1"),
        (
            "kept.json",
            "{\"web\": [\"a\"], \"_meta\": {\"hostvars\": {}}}",
            "a",
        ),
        ("machines.txt", "a\nb\n", "a-b"),
    ];
    for (name, text, nodes) in cases {
        let inventory = read_inventory(name, text).unwrap_or_else(|error| panic!("{name} {text}: {error}"));
        let names = inventory.nodes().map(|node| node.name.to_string());
        let found: Vec<String> = names.collect();
        let expected = NodeSet::expand(&nodes.replace("a-b", "a,b")).expect("a set of the test reads");
        let expected: Vec<String> = expected.iter().map(ToString::to_string).collect();
        assert_eq!(found, expected, "{name}: {text}");
    }
}

/// Each file or folder of `bad/` has one mistake, and `messages.out` says which; with
/// `UPDATE_GOLDEN=1` it is written anew.
#[test]
fn what_cannot_be_read_is_refused_with_its_place() {
    let root = folder("bad");
    let mut told = String::new();
    for name in names_in(&root).iter().filter(|name| *name != "messages.out") {
        let here = root.join(name);
        let path = if here.is_dir() {
            let mut files = names_in(&here).into_iter();
            here.join(files.find(|file| !file.ends_with("_vars")).expect("an inventory"))
        } else {
            here
        };
        let error = read(&path).expect_err(name);
        let error = error.replace(&format!("{}/", root.display()), "");
        // Where a line is wrapped hangs on where the repository lies.
        let error = error.replace("\n  │ ", " ").replace("\n        ", " ");
        told.push_str(&format!("== {name}\n{error}\n"));
    }
    let golden = root.join("messages.out");
    assert_golden(&golden, &told);
}

/// A host that quorate cannot reach costs nobody the others.
#[test]
fn what_one_host_wants_is_refused_only_there() {
    let cases = [
        ("ansible_connection=winrm", "its connection type is `winrm`"),
        (
            "ansible_host='{{ name }}.example.com'",
            "its `ansible_host` is a template without a value",
        ),
        (
            "ansible_port='{{ port }}'",
            "its `ansible_port` is a template without a value",
        ),
    ];
    for (variable, expected) in cases {
        let text = format!("[web]\na {variable}\nb\n");
        let inventory = read_inventory("hosts.ini", &text).expect("it reads");
        let refusal = |name: &str| inventory.node(name).and_then(|node| node.login.refusal.clone());
        let told = refusal("a").unwrap_or_default();
        assert!(told.starts_with(expected), "{variable}: {told}");
        assert_eq!(refusal("b"), None, "{variable}");
    }
    let local = read_inventory("hosts.ini", "[web]\nfe80::1%eth0 rack=r1\n").expect("it reads");
    let node = local.node("fe80::1").expect("its name has no interface");
    assert_eq!(node.address.as_deref(), Some("fe80::1%eth0"));
    assert_eq!(node.variables["rack"], "r1");
    for (first, second, is_one) in [
        ("2001:db8::1", "2001:DB8:0::1", true),
        ("n1.example.com", "N1.Example.com.", true),
        ("2001:db8::1", "2001:db8::2", false),
    ] {
        let text = format!("[web]\na ansible_host={first}\nb ansible_host={second}\n");
        let read = read_inventory("hosts.ini", &text);
        assert_eq!(read.is_err(), is_one, "{text}");
    }
    let told =
        read_inventory("hosts.ini", "[etcd]\n10.0.0.5:2222\n10.0.0.5:2223\n").expect_err("two servers");
    assert!(
        told.to_string()
            .contains("is listed with two ports, 2222 and 2223"),
        "{told}"
    );
}

#[test]
fn a_value_that_only_ansible_can_read_is_withheld() {
    let text = "[web]\na rack='{{ zone }}' site=x\nb rack=r1\n";
    let inventory = read_inventory("hosts.ini", text).expect("it reads");
    let (node, what) = inventory.withheld("rack").expect("one is withheld");
    assert_eq!((node.name.as_str(), what), ("a", "an Ansible template"));
    assert!(inventory.withheld("site").is_none());
    let place = tempfile::tempdir().expect("a folder");
    let file = place.path().join("hosts.ini");
    fs::write(&file, text).expect("a file in it");
    let mut project = Project::new(&InventoryChoice::File(file)).expect("it reads");
    for script in [
        "on web by rack < run \"true\" >\n",
        "on web serially < run \"echo ${node.rack}\" >\n",
    ] {
        let problems = project.check_text("script.runbook", script);
        let told = project.render_plain(&problems);
        let expected = "the inventory variable `rack` of node `a` is an Ansible template";
        assert!(told.contains(expected), "{told}");
    }
}

#[test]
fn connections_are_read() {
    let text = "[web]\na ansible_host=10.0.0.1 ansible_port=2200 ansible_user=me \
                ansible_ssh_private_key_file=~/.ssh/id ansible_ssh_common_args='-o ProxyJump=\"a b\"' \
                ansible_ssh_extra_args=-C rack=r1 ansible_password=secret\nb ansible_connection=local\n\
                [all:vars]\nquorate_cluster=pcs1\nquorate_system=pstorage\n";
    let inventory = read_inventory("hosts.ini", text).expect("it reads");
    assert_eq!(inventory.name, "pcs1");
    assert_eq!(inventory.system.as_deref(), Some("pstorage"));
    let node = inventory.node("a").expect("a node");
    assert_eq!(node.address.as_deref(), Some("10.0.0.1"));
    let login = &node.login;
    assert_eq!((login.port, login.user.as_deref()), (Some(2200), Some("me")));
    assert_eq!(login.identity.as_deref(), Some("~/.ssh/id"));
    assert_eq!(login.arguments, ["-o", "ProxyJump=a b", "-C"]);
    assert_eq!(
        node.variables,
        BTreeMap::from([("rack".to_owned(), "r1".to_owned())])
    );
    assert!(inventory.node("b").expect("a node").login.is_local);
}

/// What commands find in their environment is written in each format in its own way.
#[test]
fn the_environment_is_read() {
    let cases = [
        (
            "hosts.ini",
            "[etcd]\na\nb quorate_environment='{\"CERT\": \"/b.pem\"}'\n\
             [etcd:vars]\nquorate_environment={\"CERT\": \"/all.pem\", \"PORT\": 2379}\n",
            "CERT=/all.pem PORT=2379",
            "CERT=/b.pem",
        ),
        (
            "hosts.yml",
            "etcd:\n  hosts:\n    a:\n    b: {quorate_environment: {CERT: /b.pem}}\n  \
             vars:\n    quorate_environment: {CERT: /all.pem, PORT: 2379}\n",
            "CERT=/all.pem PORT=2379",
            "CERT=/b.pem",
        ),
        (
            "cluster.toml",
            "name = \"kv\"\n[environment]\nCERT = \"/all.pem\"\nPORT = 2379\n[groups]\netcd = \"a,b\"\n\
             [nodes.b]\nenvironment = { CERT = \"/b.pem\" }\n",
            "CERT=/all.pem PORT=2379",
            "CERT=/b.pem PORT=2379",
        ),
        // A text was a variable of the node before, and still is.
        (
            "cluster.toml",
            "name = \"kv\"\n[nodes.\"a,b\"]\nenvironment = \"production\"\n",
            "",
            "",
        ),
    ];
    for (name, text, of_a, of_b) in cases {
        let inventory = read_inventory(name, text).expect(text);
        for (node, expected) in [("a", of_a), ("b", of_b)] {
            let node = inventory.node(node).expect("a node");
            let found = node.environment.iter();
            let found: Vec<String> = found.map(|(name, value)| format!("{name}={value}")).collect();
            assert_eq!(found.join(" "), expected, "{} in {text}", node.name);
            let variable = node.variables.get("environment").map(String::as_str);
            assert_eq!(variable, expected.is_empty().then_some("production"), "{text}");
        }
    }
    let text = "[etcd]\na quorate_environment=x\n";
    let told = read_inventory("hosts.ini", text).expect_err("it is no table");
    assert!(
        told.to_string().contains("must be a table of names and values"),
        "{told}"
    );
}

proptest! {
    /// No text brings a reader down.
    #[test]
    fn any_text_is_read_or_refused(
        name in prop::sample::select(vec!["a.ini", "a.yml", "a.json", "a", "groups", "groups.conf"]),
        text in "([a-c]{1,2}|[ \\[\\]:=,#@!&*<\"'{}\n\t\\\\-]|[0-9]|é|all|hosts|vars|children|true){0,40}",
    ) {
        let _ = read_inventory(name, &text);
    }
}

/// Texts of hosts as parallel-ssh, spreadsheets and other languages write them.
#[test]
fn lists_of_hosts_are_read_as_their_tools_read_them() {
    let cases = [
        // what, the file, the hosts with their users and ports, a group
        ("pssh", "n1 root\nn2 ops\nn3\n", "n1 root -,n2 ops -,n3 - -"),
        ("pssh, one user", "n1 ops\nn2:2222 ops\n", "n1 ops -,n2 ops 2222"),
        ("hosts in a line", "n1 n2\nn3 n4\n", "n1 - -,n2 - -,n3 - -,n4 - -"),
        ("with a user before", "ops@n1:2222\nn2\n", "n1 ops 2222,n2 - -"),
        ("lines of an old Mac", "n1\rn2\r", "n1 - -,n2 - -"),
        (
            "link-local addresses",
            "fe80::1%eth0\n[fe80::2%eth0]:2222\n",
            "fe80::1 - -,fe80::2 - 2222",
        ),
        (
            "letters of other languages",
            "[w\u{e9}b]\nn1\n[db]\nn2\n",
            "n1 - -,n2 - -",
        ),
    ];
    for (what, text, expected) in cases {
        let inventory = read_inventory("hosts", text).expect(what);
        let word = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
        let hosts = inventory.nodes().map(|node| {
            let port = node.login.port.map(|port| port.to_string());
            format!("{} {} {}", node.name, word(node.login.user.clone()), word(port))
        });
        assert_eq!(hosts.collect::<Vec<_>>().join(","), expected, "{what}");
    }
}

/// Group variables are stored once, not for each host. A copy for each would take over a gigabyte here.
#[test]
fn many_hosts_share_their_group_variables() {
    let folder = tempfile::tempdir().expect("a folder");
    let variables: String = (0..800)
        .map(|it| format!("setting_{it}=value number {it}\n"))
        .collect();
    let hosts = format!("[web]\nn[1:10000] ansible_connection=local\n[web:vars]\n{variables}");
    std::fs::write(folder.path().join("hosts.ini"), hosts).expect("it is new");
    let runbook = "on n7 < require (succeeds \"true\") ; run \"echo ${node.setting_799}\" >\n";
    std::fs::write(folder.path().join("a.runbook"), runbook).expect("it is new");
    for words in [
        "check a.runbook",
        "plan a.runbook",
        "expand a.runbook",
        "run a.runbook",
        "on n7",
    ] {
        let mut command = crate::support::program();
        command.args(words.split(' ')).args(["-i", "hosts.ini"]);
        command.args(words.starts_with("on").then_some("true"));
        command
            .current_dir(folder.path())
            .env("QUORATE_JOURNAL", folder.path().join("journal"));
        let kibibytes = crate::support::watch_memory(command);
        assert!((1..200_000).contains(&kibibytes), "{words}: {kibibytes} KiB");
    }
}

#[test]
fn programs_find_the_merged_variables_on_the_nodes() {
    let text = "all:\n  vars: {rack: r0, zone: z, late: '{{ x }}'}\n  hosts:\n    a:\n    b: {rack: r1, zone: null, late: 1}\n";
    let inventory = read_inventory("hosts.yml", text).expect("it is one");
    let fields = inventory
        .nodes()
        .map(|node| format!("{:?} {:?}", node.variables, node.withheld.keys()));
    let expected = [
        r#"{"rack": "r0", "zone": "z"} ["late"]"#,
        r#"{"late": "1", "rack": "r1"} []"#,
    ];
    assert_eq!(fields.collect::<Vec<_>>(), expected);
    assert_eq!(inventory.variable(&"b".into(), "zone"), None);
}
