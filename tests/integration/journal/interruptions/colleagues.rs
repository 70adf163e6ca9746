//! What people on other machines see of a run, and what becomes of old runs.

use super::{Cluster, OFFLINE};

#[test]
fn paused_run_shows_on_other_machines_until_it_is_done() {
    let cluster = Cluster::new(OFFLINE);
    cluster
        .quorate("run a.runbook --stop-after 2 --reason ticket-7")
        .ends(9);
    let owner = quorate::transport::name_user();
    cluster.write("other.runbook", r#"on a < run "true" >"#);
    for line in ["status", "run other.runbook", "run other.runbook --dry-run"] {
        cluster
            .elsewhere(line)
            .says(&format!("by {owner}: paused"))
            .says("finished: a,b of a,b,c; reason: ticket-7");
    }
    cluster.quorate("resume --yes").ends(9);
    cluster
        .quorate("resume --answer continue-after-others=yes")
        .ends(0)
        .says("has worked on this cluster since");
    cluster.elsewhere("status").lacks("unfinished");
}

#[test]
fn killed_run_shows_as_broken_off_until_it_is_forgotten() {
    let cluster = Cluster::new(OFFLINE);
    // The notice is written beside the run, so the kill waits for it.
    let name = cluster.name();
    cluster.write(
        "after-stop-b",
        &format!("until grep -qs '^finished: a' /var/tmp/quorate-run-{name}@*; do :; done"),
    );
    cluster.write("crash-at", "after 4");
    cluster.run_with_pid("");
    cluster
        .quorate("status")
        .says("broken off")
        .says("finished: a of a,b,c");
    cluster.elsewhere("status --forget nothing").ends(2);
    cluster.elsewhere("status --forget job").lacks("unfinished runs");
}

#[test]
fn resume_does_not_repeat_the_work_of_a_colleague() {
    let cluster = Cluster::failed(OFFLINE, "offline", "b");
    cluster.remove("stopped-b");
    cluster
        .elsewhere("run a.runbook")
        .ends(0)
        .says("unfinished on this cluster");
    cluster.elsewhere("status").lacks("unfinished");
    for _ in 0..2 {
        cluster
            .quorate("resume --yes --answer stop-again=yes")
            .ends(9)
            .says("continue-after-others=yes");
    }
    cluster.has_done("work-a work-a work-b work-c");
    cluster
        .quorate("resume --answer continue-after-others=yes --skip b,c")
        .says("skipped");
    cluster.has_done("work-a work-a work-b work-c");
}

#[test]
fn archive_moves_finished_runs_and_both_journals_verify() {
    let cluster = Cluster::new(OFFLINE);
    cluster.write("long.runbook", r#"on a < run "seq 200000" >"#);
    cluster.quorate("run long.runbook").ends(0);
    cluster.quorate("run a.runbook --stop-after 1").ends(9);
    cluster.quorate("run long.runbook").ends(0);
    cluster.quorate("archive --older-than 1d").ends(0).says("0 runs");
    // The journal counts in seconds.
    let began = std::time::Instant::now();
    loop {
        let found = cluster.quorate("archive --older-than 1s --dry-run").text();
        if found.contains("found 2 runs") {
            break;
        }
        assert!(began.elapsed().as_secs() < 60, "{found}");
    }
    cluster
        .quorate("archive --older-than 1s")
        .ends(0)
        .says("moved 2 runs")
        .says("kept 1 run that can still be resumed");
    cluster
        .quorate("show --verify")
        .ends(0)
        .says("1 run")
        .says("byte for byte");
    cluster
        .quorate("resume --answer continue-after-others=yes")
        .ends(0);
    cluster.quorate("run long.runbook").ends(0);
    cluster.quorate("show --verify").ends(0);

    let archive = std::fs::read_dir(cluster.path("journal/archive"))
        .expect("it is there")
        .next()
        .expect("one")
        .expect("it is read");
    std::fs::rename(archive.path(), cluster.path("other")).expect("it can be moved away");
    cluster
        .elsewhere("show --verify")
        .ends(0)
        .says("2 runs")
        .says("2 output files");
    cluster.quorate("show --verify").ends(0);
    cluster.remove("journal/journal.archived");
    cluster
        .quorate("show --verify")
        .ends(1)
        .says("an earlier run is missing");
}

#[test]
fn second_copy_of_an_exported_run_does_not_repeat_the_first() {
    let cluster = Cluster::new(OFFLINE);
    cluster.quorate("run a.runbook --stop-after 1").ends(9);
    cluster.quorate("export -o run.json").ends(0);
    for (flags, code) in [(" --stop-after 1", 9), ("", 0)] {
        cluster
            .elsewhere(&format!(
                "resume{}{flags}",
                if code == 9 { " --from run.json" } else { "" }
            ))
            .ends(code);
        let mut third = cluster.command(&["resume", "--from", "run.json", "--yes"]);
        let third = third
            .env("QUORATE_JOURNAL", cluster.path(&format!("third-{code}")))
            .output();
        crate::journal::Told(third.expect("it runs"))
            .ends(9)
            .says("continue-exported");
    }
    cluster.has_done("work-a work-b work-c");
}
