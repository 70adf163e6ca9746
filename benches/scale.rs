//! How time and memory grow with the nodes of a cluster and the steps of a run.
//!
//! Each row is one whole process. The figures are printed, not sampled: the longest takes most of a minute.

mod support;

use std::time::Instant;

/// A rolling restart: each stop asks the budget of the service.
const ROLLING_RESTART: &str = "runbook rolling-restart

service kv <
  on kv_nodes
  command \"systemctl $action kv\"
  may lose 1 node
>
group kv_nodes \"kv\"

on kv_nodes serially < stop kv; run \"true\"; start kv >
";

fn main() {
    let folder = support::Folder::new();
    let journal = folder.path().join("journal");
    let measure = |what: &str, words: &[&str]| {
        let mut command = support::quorate(words, &[]);
        command.env("QUORATE_JOURNAL", &journal);
        let began = Instant::now();
        let most = support::tests::watch_memory(command);
        let took = began.elapsed().as_secs_f64();
        println!("{what:44} {took:>8.2} s {:>8.0} MiB", most as f64 / 1024.0);
    };
    let restart = folder.write("restart.runbook", ROLLING_RESTART);
    for nodes in [100, 1_000, 10_000] {
        let shape = format!(
            "[cluster]\nname = \"kv\"\n[nodes.\"n[1-{nodes}]\"]\ndisks = 0\nmds = false\nclients = false\n\
             [groups]\nkv_nodes = \"n[1-{nodes}]\"\n"
        );
        let shape = folder.write("shape.toml", &shape);
        let on = format!("--sim={}", shape.display());
        let script = restart.to_string_lossy();
        measure(
            &format!("rolling restart of {nodes} nodes"),
            &["run", "--yes", &on, &script],
        );
    }
    let names: Vec<String> = (1..=20_000).map(|number| format!("n{number}")).collect();
    let words = ["nodes", "fold"]
        .into_iter()
        .chain(names.iter().map(String::as_str));
    measure("`nodes fold` of 20000 names", &words.collect::<Vec<&str>>());
    // These guards read the status of all chunk servers for each node.
    let restart = folder.write(
        "storage.runbook",
        "on cs_nodes serially < restart pstorage-csd >\n",
    );
    for nodes in [100, 1_000] {
        let groups = format!("[groups]\nmds_nodes = \"n[1-5]\"\ncs_nodes = \"n[1-{nodes}]\"\n");
        let inventory = folder.write(
            "storage.toml",
            &format!("name = \"s\"\nsystem = \"pstorage\"\n{groups}"),
        );
        let on = format!("--inventory={}", inventory.display());
        measure(
            &format!("the same with storage guards, {nodes} nodes"),
            &["run", "--yes", "--sim", &on, &restart.to_string_lossy()],
        );
    }
    // Runs on the simulated cluster are not recorded.
    let inventory = folder.write(
        "here.toml",
        "name = \"here\"\n[nodes.here]\nconnection = \"local\"\n",
    );
    let on = format!("--inventory={}", inventory.display());
    for steps in [1_000, 10_000, 100_000] {
        let list = |count: usize| (1..=count).map(|n| n.to_string()).collect::<Vec<_>>().join(" ");
        let text = format!(
            "runbook steps\n\nlet outer = [{}]\nlet inner = [{}]\n\non here <\n  for a in $outer <\n    \
             for b in $inner < note \"$a.$b\" >\n  >\n>\n",
            list(steps / 100),
            list(100)
        );
        let script = folder.write(&format!("steps-{steps}.runbook"), &text);
        let script = script.to_string_lossy();
        measure(&format!("run of {steps} steps"), &["run", "--yes", &on, &script]);
        measure(
            &format!("`show --format html` of {steps} steps"),
            &["show", "--format", "html"],
        );
    }
    measure("`history` of these runs", &["history"]);

    std::fs::remove_dir_all(&journal).expect("it can be removed");
    let ready = folder.path().join("ready");
    let text = format!(
        "on here <\n{}run \"test -e {}\"\n>\n",
        "run \"true\"\n".repeat(9),
        ready.display()
    );
    let script = folder.write("ten.runbook", &text);
    let script = script.to_string_lossy();
    std::fs::write(&ready, "").expect("it can be written");
    measure("run of ten commands", &["run", &on, &script]);
    copy_first_run(&journal, 10_000);
    std::fs::remove_file(&ready).expect("it is there");
    let failed = support::quorate(&["run", &on, &script], &[])
        .env("QUORATE_JOURNAL", &journal)
        .output();
    assert_eq!(failed.expect("it runs").status.code(), Some(1));
    std::fs::write(&ready, "").expect("it can be written");
    measure("`history -n 1` of 10000 runs", &["history", "-n", "1"]);
    measure("`show` among 10000 runs", &["show"]);
    measure("`resume` among 10000 runs", &["resume"]);
}

/// Real runs would take half an hour. Only `show --verify` could tell the copies from them.
fn copy_first_run(journal: &std::path::Path, count: usize) {
    let database = rusqlite::Connection::open(journal.join("journal.db")).expect("the run has made it");
    let statements = format!(
        "WITH RECURSIVE copy(n) AS (SELECT 2 UNION ALL SELECT n + 1 FROM copy WHERE n < {count})
             INSERT INTO run (number, name) SELECT n, 'copy-' || n FROM copy;
         INSERT INTO entry SELECT run.number, entry.number, body, hash FROM run CROSS JOIN entry
             WHERE run.number > 1 AND entry.run = 1;"
    );
    database
        .execute_batch(&statements)
        .expect("the rows can be copied");
}
