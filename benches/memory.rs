//! The most memory held while an inventory of 10,000 nodes is checked and run with.
//!
//! Not a matter of time, so the figures are printed and not sampled: in MiB, of the whole
//! process, with how long it took, and beside the same with the built-in six nodes.

mod support;

use std::time::Instant;

/// Ten steps, on all nodes at once, on five in turn, and a guard over the whole cluster.
const SCRIPT: &str = "runbook ten-steps

use pstorage

require quorum
on all_nodes in parallel <
  run \"true\"
  let kernel = probe \"uname -r\"
  note \"$kernel\"
>
require healthy
on mds_nodes serially <
  restart pstorage-mdsd
  run \"true\"
>
let servers = chunk-servers | count
require ($servers more than 5)
";

/// One step on each node, one node after another.
const SERIALLY: &str = "runbook one-by-one
on all_nodes serially < run \"true\" >
";

/// Reads one of many variables on a hundred nodes.
const READING: &str = "on node[1-100] in parallel < run \"true ${node.setting_1}\" >\n";

/// 10,000 hosts, all of them this machine, that share 800 variables.
fn with_group_variables() -> String {
    let variables = (0..800).map(|number| format!("setting_{number}=value number {number}\n"));
    let variables: String = variables.collect();
    format!("[web]\nnode[1:10000] ansible_connection=local\n[web:vars]\n{variables}")
}

fn main() {
    let folder = support::Folder::new();
    let script = folder.write("ten.runbook", SCRIPT);
    let serially = folder.write("serially.runbook", SERIALLY);
    let inventory = folder.write("cluster.toml", &support::write_inventory(10_000));
    let shape = folder.write("shape.toml", &support::write_shape(10_000));
    let with = format!("--inventory={}", inventory.display());
    let on = format!("--sim={}", shape.display());
    let shared = folder.write("hosts.ini", &with_group_variables());
    let shared = format!("--inventory={}", shared.display());
    let reading = folder.write("reading.runbook", READING);
    let cases = [
        // what is measured, words, script
        ("check, 6 nodes", vec!["check", "--sim"], &script),
        ("check, 10,000 nodes", vec!["check", &with], &script),
        ("run, 6 nodes", vec!["run", "--yes", "--sim"], &script),
        ("run ten steps, 10,000 nodes", vec!["run", "--yes", &on], &script),
        (
            "run one by one, 10,000 nodes",
            vec!["run", "--yes", &on],
            &serially,
        ),
        ("check, 800 group variables", vec!["check", &shared], &reading),
        ("plan, 800 group variables", vec!["plan", &shared], &reading),
        ("expand, 800 group variables", vec!["expand", &shared], &reading),
        (
            "run, 800 group variables",
            vec!["run", "--yes", &shared],
            &reading,
        ),
    ];
    println!("{:32} {:>10} {:>10}", "most memory of the process", "MiB", "took");
    for (what, words, script) in cases {
        let began = Instant::now();
        let mut command = support::quorate(&words, &[script]);
        command.env("QUORATE_JOURNAL", folder.path().join("journal"));
        let most = support::tests::watch_memory(command);
        let took = began.elapsed();
        println!(
            "{what:32} {:>10.1} {:>7} ms",
            most as f64 / 1024.0,
            took.as_millis()
        );
    }
}
