//! `quorate on`.

use super::*;

#[test]
fn one_command_runs_on_many_nodes() {
    let place = Place::new();
    let on = |words: &[&str]| place.run(&[&["on", "--sim=two_mds_down"], words].concat());
    let status = on(&["mds_nodes", "service", "pstorage-mdsd", "status"]);
    status.ends(1);
    assert!(
        status
            .out
            .ends_with("node[3-4]  2 nodes  status 3\n  mdsd is stopped\n"),
        "{}",
        status.out
    );
    // One node prints what the command prints, and nothing else.
    let one = on(&["node1", "echo a | cat"]);
    one.ends(0);
    assert_eq!(one.out, "a\n");
    on(&["mds_nodes", "rm -rf /x"])
        .ends(3)
        .complains("quorate on NODES --act COMMAND");
    on(&["mds_nodes", "--act", "touch /tmp/x"])
        .ends(8)
        .complains("on 5 nodes, node[1-5]?");
    on(&["--act", "--yes", "mds_nodes", "touch /tmp/x"]).ends(0);
    on(&["nobody", "uptime"])
        .ends(2)
        .complains("has no node `nobody`");
    on(&["--output", "answers", "node[1-2]", "echo a"]).ends(0);
    let written = std::fs::read_to_string(place.folder.path().join("answers/node2"));
    assert_eq!(written.expect("it is written"), "a\n");
}
