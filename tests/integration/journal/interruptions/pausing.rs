//! Runs that stop between hosts, or bring a host back first.

use std::process::Command;

use super::{Cluster, OFFLINE};

#[test]
fn stop_after_pauses_with_every_service_up() {
    let prepared = format!(r#"on web in parallel < run "true" >; {OFFLINE}; on a < run "touch end" >"#);
    let parallel = OFFLINE.replace("serially", "in parallel, at most 1 at once");
    for runbook in [OFFLINE, &prepared, &parallel] {
        let cluster = Cluster::new(runbook);
        cluster
            .quorate("run a.runbook --stop-after 1")
            .ends(9)
            .says("paused before b");
        cluster.has_done("work-a");
        assert!(cluster.read("notified").contains(r#""event":"parked""#));
        cluster
            .quorate("resume --stop-after 1")
            .ends(9)
            .says("paused before c");
        cluster.quorate("resume --stop-after 1").ends(0);
        cluster.has_done("work-a work-b work-c");
        cluster.quorate("show").says("done on a,b,c").lacks("unknown");
    }
}

#[test]
fn run_never_pauses_while_a_service_is_stopped() {
    let cluster = Cluster::new(
        r#"on a < stop kv >; on b + c < run "sh ctl online $node x" >; on a < start kv >; on b < restart kv >"#,
    );
    cluster
        .quorate("run a.runbook --stop-after 1")
        .ends(9)
        .says("paused before b");
    assert!(!cluster.is_stopped("a"));
    cluster.has_done("x-b x-c");
}

#[test]
fn tolerated_failure_does_not_turn_a_pause_into_a_failure() {
    let cluster = Cluster::new(r#"on web serially, tolerating 1 < run "sh ctl online $node x" >"#);
    cluster.write("fail-online-a", "");
    cluster.quorate("run a.runbook --stop-after 2").ends(9);
    cluster.has_done("x-b");
}

#[test]
fn pause_pauses_after_the_current_host() {
    let cluster = Cluster::new(OFFLINE);
    let program = cluster.command(&[]).get_program().to_string_lossy().into_owned();
    cluster.write("after-stop-a", &format!("'{program}' pause --reason lunch"));
    cluster.quorate("run a.runbook").ends(9).says("lunch");
    cluster.has_done("work-a");
    cluster.quorate("pause").ends(2).says("no active run");
    cluster.quorate("resume").ends(0);
}

#[test]
fn until_starts_no_host_that_would_end_later() {
    let cluster = Cluster::new("");
    cluster.write(
        "slow.runbook",
        r#"on mds_nodes serially < wait up to 1h until quorum holding 40m; run "true" >"#
            .replace("on ", "use pstorage\non ")
            .as_str(),
    );
    let date = Command::new("date")
        .args(["-d", "+100 minutes", "+%H:%M"])
        .env("TZ", "XYZ-5")
        .output()
        .expect("date runs");
    let mut command = cluster.command(&[
        "run",
        "slow.runbook",
        "--sim",
        "--until",
        String::from_utf8_lossy(&date.stdout).trim(),
    ]);
    let told = crate::journal::Told(command.env("TZ", "XYZ-5").output().expect("it runs"));
    told.ends(9).says("paused before node3").says("XYZ");
}

#[test]
fn timestamps_start_every_line() {
    let cluster = Cluster::new(OFFLINE);
    let report = cluster.quorate("run a.runbook --timestamps").0.stdout;
    let (report, stamp) = (
        String::from_utf8_lossy(&report),
        regex::Regex::new(r"^\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ ").expect("a pattern"),
    );
    assert!(
        report.lines().count() > 9 && report.lines().all(|line| stamp.is_match(line)),
        "{report}"
    );
}

/// Each case has a runbook, what its offline step does, the exit code, and whether the service runs afterwards.
#[test]
fn signal_or_expired_within_brings_the_host_back() {
    let apart = r#"on a < stop kv; run "sh ctl offline $node x" >; on b < run "sh ctl online $node y" >; on a < start kv >"#;
    let limited = format!("within 12s < {OFFLINE} >");
    // A signal has arrived once the next command could start; the wait is the time limit under test.
    let signal = |names: &str| format!("for name in {names}; do kill -$name $(cat pid); sleep 0.3; done");
    let cases = [
        (apart, signal("TERM"), 130, true),
        (apart, signal("HUP HUP"), 130, true),
        (apart, signal("TERM HUP"), 130, true),
        (apart, signal("INT"), 130, false),
        (apart, signal("TERM") + "; exit 1", 1, false),
        (&limited, "sleep 13".to_owned(), 1, true),
    ];
    std::thread::scope(|scope| {
        for (runbook, meanwhile, code, is_back) in &cases {
            scope.spawn(move || {
                let cluster = Cluster::new(runbook);
                cluster.write("after-offline-a", meanwhile);
                let ended = cluster.run_with_pid("");
                let found = (
                    ended.status.code(),
                    !cluster.is_stopped("a"),
                    cluster.read("log").lines().count(),
                );
                assert_eq!(
                    found,
                    (Some(*code), *is_back, 1),
                    "{meanwhile}\n{}",
                    crate::journal::Told(ended).text()
                );
            });
        }
    });
}

#[test]
fn closed_terminal_at_a_question_brings_the_host_back() {
    let cluster = Cluster::new(&OFFLINE.replace("stop kv", r#"stop kv; confirm "Go?""#));
    let mut terminal = cluster.at_terminal("run a.runbook");
    terminal.until("the question", |screen| screen.contains("[yes/no]"));
    terminal.hang_up();
    assert_eq!(terminal.end().0, Some(8));
    assert!(!cluster.is_stopped("a"));
    cluster.quorate("resume --yes").ends(9).says("stop-again");
    cluster.quorate("resume --yes --answer stop-again=yes").ends(0);
    cluster.has_done("work-a work-b work-c");
}
