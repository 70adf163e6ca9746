//! What a resume measures before its first change.

use super::{Cluster, OFFLINE};

const ONLINE: &str = r#"on web serially, leader last < restart kv; run "sh ctl online $node warm" >"#;

#[test]
fn service_that_was_stopped_by_hand_is_started_first() {
    let cluster = Cluster::failed(ONLINE, "online", "b");
    cluster.write("stopped-b", "");
    cluster.quorate("resume --yes").ends(9).says("kv is stopped on b");
    cluster.quorate("resume --answer start-again=yes").ends(0);
    cluster.has_done("warm-a warm-b warm-c");
}

#[test]
fn wait_or_guard_for_a_stopped_service_does_not_hide_that_it_runs() {
    for runbook in [
        OFFLINE.to_owned(),
        OFFLINE
            .replace("kv", "cache")
            .replace("; run", "; require down $node; run"),
    ] {
        let cluster = Cluster::failed(&runbook, "offline", "b");
        cluster.remove("stopped-b");
        cluster.quorate("resume --yes").ends(9).says("is running on b");
        cluster.quorate("resume --answer stop-again=yes").ends(0);
        cluster.has_done("work-a work-b work-c");
    }
}

#[test]
fn finished_host_that_is_down_counts_against_a_budget_without_members() {
    let cluster = Cluster::new(&OFFLINE.replace("kv", "cache"));
    cluster.quorate("run a.runbook --stop-after 1").ends(9);
    cluster.write("stopped-a", "");
    cluster.quorate("resume").ends(9).says("cache is stopped on a");
    cluster
        .quorate("resume --override state-differs=broken")
        .ends(9)
        .says("at most 1 node may be down");
    cluster.has_done("work-a");
}

#[test]
fn opening_guard_is_checked_again() {
    for opening in ["require no-backup", "on web in parallel < require no-backup >"] {
        let cluster = Cluster::failed(&format!("{opening}; require all-up; {OFFLINE}"), "offline", "b");
        cluster.write("backup", "");
        for _ in 0..2 {
            cluster
                .quorate("resume --yes")
                .ends(9)
                .says("a backup is running");
        }
        cluster.has_done("work-a");
        cluster.remove("backup");
        cluster.quorate("resume").ends(0);
        cluster.has_done("work-a work-b work-c");
    }
}

#[test]
fn guard_that_the_run_has_made_false_does_not_block_it() {
    let cluster = Cluster::new(&format!("require untouched; {OFFLINE}"));
    cluster.quorate("run a.runbook --stop-after 1").ends(9);
    cluster.quorate("resume").ends(0);

    // A killed run has measured nothing at its end. The guard about its own service needs no question, the other does.
    for (guard, code) in [("all-up", 0), ("untouched", 9)] {
        let cluster = Cluster::new(&format!("require {guard}; {OFFLINE}"));
        cluster.write("crash-at", "after 4");
        cluster.run_with_pid("");
        cluster.quorate("resume").ends(code);
        if code != 0 {
            cluster.quorate("resume --answer own-work=yes").ends(0);
        }
        cluster.has_done("work-a work-b work-c");
    }
}

#[test]
fn own_stopped_service_does_not_hide_another() {
    let cluster = Cluster::failed(
        &format!(
            "require all-up; {}",
            OFFLINE.replace("stop kv", r#"run "sh ctl online $node x"; stop kv"#)
        ),
        "offline",
        "a",
    );
    cluster.write("stopped-b", "");
    cluster.quorate("resume").ends(9).says("a server is down");
    cluster.has_done("x-a work-a");
    assert!(!cluster.is_stopped("a"));
}

#[test]
fn unit_that_is_down_after_a_bad_configuration_is_resumed() {
    let runbooks = [
        format!("require all-up; {ONLINE}"),
        ONLINE.replace("restart", "require all-up; restart"),
    ];
    for (runbook, fault) in runbooks
        .iter()
        .flat_map(|it| ["refuses-a", "refuses-b", "crashes-a", "crashes-b"].map(|fault| (it, fault)))
        .filter(|it| crate::support::is_sampled(format!("{it:?}")))
    {
        let cluster = Cluster::new(runbook);
        cluster.write(fault, "");
        cluster.quorate("run a.runbook").ends(1);
        cluster.quorate("resume").ends(1);
        cluster.remove(fault);
        cluster.quorate("resume --stop-after 1").ends(9);
        cluster.quorate("resume").ends(0);
        cluster.has_done("warm-a warm-b warm-c");
    }
}

#[test]
fn newly_elected_leader_goes_last() {
    let runbook = r#"on web serially, leader last < run "sh ctl online $node work"; restart kv >"#;
    let cluster = Cluster::failed(runbook, "online", "b");
    cluster.write("leader", "b\n");
    cluster.quorate("resume").ends(0);
    cluster.has_done("work-a work-c work-b");
}

#[test]
fn host_that_has_begun_and_leads_now_is_asked_about() {
    let runbook = r#"on web serially, leader last < run "sh ctl online $node work"; run "sh ctl check $node"; restart kv >"#;
    let cluster = Cluster::failed(runbook, "check", "b");
    cluster.write("leader", "b\n");
    cluster
        .quorate("resume --yes")
        .ends(9)
        .says("b now has the `leader` role");
    assert!(!cluster.read("sent").contains("restart b"));
    cluster.quorate("resume --answer out-of-order=yes").ends(0);
    cluster.has_done("work-a work-b work-c");
}

#[test]
fn host_whose_restart_failed_comes_first_whoever_leads() {
    let cluster = Cluster::new(ONLINE);
    cluster.write("leader", "a\n");
    cluster.write("refuses-b", "");
    cluster.quorate("run a.runbook").ends(1);
    cluster.remove("refuses-b");
    cluster.write("leader", "c\n");
    cluster.quorate("resume").ends(0);
    cluster.has_done("warm-b warm-a warm-c");
}

#[test]
fn finished_leader_stops_only_an_upgrade_whose_module_cares() {
    let cluster = Cluster::new(ONLINE);
    cluster.write("after-online-a", "echo a >leader");
    cluster
        .quorate("run a.runbook")
        .ends(0)
        .says("has already been processed");
    cluster.has_done("warm-a warm-b warm-c");

    let cluster = Cluster::new(ONLINE);
    cluster.write("after-online-a", "echo a >leader");
    cluster.write(
        "kv.runbook",
        &(cluster.read("kv.runbook") + "guard upgrade-in-order < require all-up >\n"),
    );
    cluster.quorate("run a.runbook").ends(1).says("leader-done=WHY");
    cluster.has_done("warm-a");
    cluster.quorate("resume --override leader-done=known").ends(0);
}

#[test]
fn resume_repeats_what_a_top_level_finally_has_reverted() {
    let (set, unset) = (
        r#"locally < run "mkdir flag" >"#,
        r#"finally < locally < run "rmdir flag" > >"#,
    );
    let work = OFFLINE
        .replace("stop kv", r#"probe "test -d flag"; stop kv"#)
        .replace("start kv", r#"start kv; run "test -d flag""#);
    for runbook in [
        format!("{set}; {unset}; {work}"),
        format!("{unset}; {set}; {work}"),
    ] {
        let cluster = Cluster::failed(&runbook, "offline", "b");
        assert!(!cluster.path("flag").exists());
        cluster.quorate("resume").ends(8).says("mkdir flag");
        cluster.write("fail-offline-c", "");
        cluster.quorate("resume --yes --answer repeat-setup=yes").ends(1);
        cluster.remove("fail-offline-c");
        cluster.quorate("resume --yes --answer repeat-setup=yes").ends(0);
        cluster.has_done("work-a work-b work-c");
        assert!(!cluster.path("flag").exists());
    }
}

#[test]
fn step_inserted_before_a_rollout_leaves_finished_hosts_alone() {
    let cluster = Cluster::failed(OFFLINE, "offline", "b");
    cluster.edit(&format!(
        r#"on a + c < run "sh ctl online $node new" >; {OFFLINE}"#
    ));
    cluster
        .quorate("resume --accept-changes --stop-after 1")
        .ends(9)
        .lacks("sh ctl stop a");
    cluster.quorate("resume").ends(0);
    cluster.has_done("work-a new-a new-c work-b work-c");

    let cluster = Cluster::failed(OFFLINE, "offline", "b");
    cluster.edit(&format!(r#"on web < run "sh ctl online $node new" >; {OFFLINE}"#));
    cluster
        .quorate("resume --accept-changes --yes")
        .ends(9)
        .says("but this run has already stopped")
        .says(" on b");
    cluster.has_done("work-a new-a");
}

#[test]
fn corrected_block_keeps_its_finished_hosts() {
    let runbook = r#"on web serially < run "sh ctl online $node old" >"#;
    let cluster = Cluster::failed(runbook, "online", "b");
    cluster.edit(&runbook.replace("old", "new"));
    cluster.quorate("resume --accept-changes --stop-after 1").ends(9);
    cluster.quorate("resume").ends(0);
    cluster.has_done("old-a new-b new-c");
}

#[test]
fn dry_run_shows_each_host_and_changes_nothing() {
    let cluster = Cluster::failed(&format!("require no-backup; {OFFLINE}"), "offline", "b");
    cluster.remove("stopped-b");
    cluster.write("backup", "");
    let before = (
        cluster.read("sent"),
        cluster.read("notified"),
        cluster.quorate("show --format json").text(),
    );
    let told = cluster.quorate("resume --dry-run");
    told.ends(0)
        .says("a: already done, will be skipped: stop kv; run")
        .says("kv is running on b")
        .says("a backup is running");
    told.says("sh ctl offline b work")
        .says("sh ctl stop c")
        .lacks("sh ctl stop a")
        .lacks("✓ run");
    assert_eq!(
        (
            cluster.read("sent"),
            cluster.read("notified"),
            cluster.quorate("show --format json").text()
        ),
        before
    );
    cluster.quorate("show --verify").ends(0).says("byte for byte");
}

#[test]
fn report_of_a_resumed_run_keeps_its_order() {
    let cluster = Cluster::failed(OFFLINE, "offline", "b");
    cluster.remove("stopped-b");
    cluster.quorate("resume").ends(9);
    cluster.quorate("resume --answer stop-again=yes").ends(0);
    let page = cluster.quorate("show --format markdown").text();
    let ends = page
        .lines()
        .filter(|it| it.contains("the run ends") || it.contains("resumed by"));
    let words = ["failed", "resumed", "paused", "resumed", "done"];
    assert!(
        ends.take(5)
            .zip(words)
            .filter(|(line, word)| line.contains(word))
            .count()
            == 5,
        "{page}"
    );
}

#[test]
fn marked_step_gets_no_check_mark() {
    let cluster = Cluster::failed(OFFLINE, "offline", "b");
    cluster
        .run(&[
            "resume",
            "--mark",
            "skip",
            "sh ctl offline b work",
            "b",
            "not needed",
        ])
        .ends(0);
    cluster.quorate("resume").ends(0).lacks("✓ run sh ctl offline b");
    cluster.has_done("work-a work-c");
}

#[test]
fn service_whose_stop_was_edited_away_is_not_forgotten() {
    let cluster = Cluster::failed(OFFLINE, "offline", "b");
    cluster.edit(r#"on web serially < run "sh ctl other $node" >"#);
    cluster
        .quorate("resume --accept-changes --yes")
        .ends(9)
        .says("kv on b: this run stopped it and did not start it again");
    cluster
        .quorate("resume --answer out-of-order=yes")
        .ends(1)
        .says("left services stopped: kv on b");
    cluster.remove("stopped-b");
    cluster.quorate("resume").ends(0).says("done on");
    cluster.quorate("resume").ends(2).says("nothing to resume");
}

#[test]
fn override_continues_past_the_wait_for_the_stop() {
    let cluster = Cluster::failed(OFFLINE, "offline", "b");
    cluster.remove("stopped-b");
    cluster
        .quorate("resume --override state-differs=safe --stop-after 1")
        .ends(9)
        .says("paused before c");
    cluster.quorate("resume").ends(0);
    assert_eq!(cluster.read("harm"), "work on live b\n");
}

#[test]
fn mark_on_a_stop_does_not_answer_for_its_repair() {
    let cluster = Cluster::failed(OFFLINE, "stop", "b");
    cluster
        .run(&["resume", "--mark", "done", "stop kv", "b", "by hand"])
        .ends(0);
    cluster.quorate("resume").ends(9).says("kv is running on b");
    cluster.quorate("resume --answer stop-again=yes").ends(0);
    cluster.has_done("work-a work-b work-c");
}

#[test]
fn failure_that_only_replays_is_no_dead_end() {
    let work = r#"run "sh ctl online $node work""#;
    let cluster = Cluster::failed(
        &format!(r#"on web serially < try < {work} > else < run "sh ctl alert $node"; fail "bad" > >"#),
        "online",
        "b",
    );
    cluster.quorate("resume --yes").ends(1);
    cluster
        .quorate("resume --yes")
        .ends(8)
        .says("--answer repeat-failed-block=yes");
    cluster.quorate("resume --answer repeat-failed-block=yes").ends(0);
    cluster.has_done("work-a work-b work-c");

    let cluster = Cluster::new(&format!(
        r#"on web serially < undo < run "sh ctl restore $node" done when up $node >; {work} >"#
    ));
    cluster.write("fail-online-b", "");
    cluster.write("crash-at", "after 3");
    cluster.run_with_pid("");
    cluster.remove("fail-online-b");
    cluster.quorate("resume --yes").ends(1);
    cluster.quorate("resume --yes").ends(0);
    cluster.has_done("work-a work-b work-c");
}

#[test]
fn failed_reading_of_a_let_is_made_again() {
    let runbook = r#"on web serially < let word = probe "cat word-$node"; run "sh ctl online $node $word" >"#;
    let cluster = Cluster::new(runbook);
    cluster.write("word-a", "one");
    cluster.write("word-c", "three");
    cluster.quorate("run a.runbook").ends(1);
    cluster.write("word-b", "two");
    cluster.quorate("resume").ends(0);
    cluster.has_done("one-a two-b three-c");
}

/// Pauses the run after `a`, adds `c` to the group `pool`, and resumes.
fn resume_with_a_new_host(cluster: &Cluster) {
    let inventory = cluster.read("cluster.toml");
    let set_pool = |hosts| {
        let groups = format!("[groups]\npool = \"{hosts}\"\n");
        cluster.write("cluster.toml", &inventory.replace("[groups]\n", &groups));
    };
    set_pool("a,b");
    cluster.quorate("run a.runbook --stop-after 1").ends(9);
    set_pool("a,b,c");
    cluster.quorate("resume --accept-changes").ends(0);
}

#[test]
fn host_that_joins_a_group_repeats_no_take_out_of_finished_hosts() {
    let cluster = Cluster::new(r#"on 'a,b' serially < losing $node < run "sh ctl online $node work" > >"#);
    let pool = r#"
service member < on pool; command "true $action"; may lose 1 node >
verb on-leave-pools < run "sh ctl online $node drain" >
"#;
    cluster.write("kv.runbook", &(cluster.read("kv.runbook") + pool));
    resume_with_a_new_host(&cluster);
    cluster.has_done("drain-a work-a drain-b work-b");
}

#[test]
fn reading_of_a_new_host_repeats_no_check_of_finished_hosts() {
    let cluster = Cluster::new(
        r#"let _names = on pool in parallel < probe "echo $node" >
on pool serially <
  run "touch drained-$node"
  require succeeds "test -e drained-$node"
  run "sh ctl online $node work"
  run "rm drained-$node"
>"#,
    );
    resume_with_a_new_host(&cluster);
    cluster.has_done("work-a work-b work-c");
}

#[test]
fn resume_that_repeats_a_refusal_offers_no_further_resume() {
    let cluster = Cluster::new(
        r#"let states = on web < let ready = succeeds "test -e fine"; row ready=$ready >
on web serially, leader last < restart kv >
require (all of $states have ready)"#,
    );
    cluster.quorate("run a.runbook").ends(4);
    let summary = cluster.quorate("resume").ends(4).text();
    assert!(!summary.contains("quorate resume"), "{summary}");
}
