//! What a person decides about a host that has failed.

use super::{Cluster, OFFLINE};
use crate::pty::Terminal;

fn answer(terminal: &mut Terminal, count: usize, word: &str) {
    terminal.until("the choices", |screen| {
        screen.matches("undo / stop]").count() == count
    });
    terminal.press(&format!("{word}\r"));
}

#[test]
fn retry_after_a_repair_in_the_shell_is_replayed_by_a_resume() {
    let cluster = Cluster::new(OFFLINE);
    cluster.write("fail-offline-a", "");
    let mut terminal = cluster.at_terminal("run a.runbook --stop-after 2");
    answer(&mut terminal, 1, "retry");
    answer(&mut terminal, 2, "shell");
    terminal.until("the shell", |screen| screen.contains("type `exit` to return"));
    terminal.press("rm fail-offline-a; exit\r");
    answer(&mut terminal, 3, "retry");
    assert_eq!(terminal.end().0, Some(9));
    cluster.quorate("resume").ends(0);
    cluster.has_done("work-a work-b work-c");
}

#[test]
fn retry_measures_the_services_again() {
    let cluster = Cluster::new(OFFLINE);
    cluster.write("fail-offline-a", "");
    let mut terminal = cluster.at_terminal("run a.runbook");
    terminal.until("the choices", |screen| screen.contains("undo / stop]"));
    cluster.remove("fail-offline-a");
    cluster.remove("stopped-a");
    terminal.press("retry\r");
    terminal.until("the difference", |screen| {
        screen.contains("type the cluster name")
    });
    terminal.press("no\r");
    assert_eq!(terminal.end().0, Some(9));
    cluster.has_done("");
}

#[test]
fn skipped_host_stays_skipped_in_a_resume() {
    let cluster = Cluster::new(r#"on web serially < run "sh ctl online $node x" >"#);
    cluster.write("fail-online-a", "");
    let mut terminal = cluster.at_terminal("run a.runbook --stop-after 2");
    answer(&mut terminal, 1, "skip");
    assert_eq!(terminal.end().0, Some(9));
    cluster.remove("fail-online-a");
    cluster.quorate("resume").ends(0);
    cluster.has_done("x-b x-c");
}

#[test]
fn skip_goes_on_after_an_undo_that_fails_or_would_wait() {
    for undo in [r#"run "false""#, r#"wait up to 1h until (succeeds "false")"#] {
        let runbook = format!(r#"on web serially < undo < {undo} >; run "sh ctl online $node x" >"#);
        let cluster = Cluster::new(&runbook);
        cluster.write("fail-online-a", "");
        let mut terminal = cluster.at_terminal("run a.runbook --stop-after 2");
        answer(&mut terminal, 1, "skip");
        terminal.until("the offer of the undo", |screen| screen.contains("[yes/no]"));
        terminal.press("yes\r");
        assert_eq!(terminal.end().0, Some(9));
        cluster.quorate("resume").ends(0);
        cluster.has_done("x-b x-c");
    }
}

#[test]
fn undo_and_stop_differ_in_the_undo() {
    for (word, is_stopped) in [("undo", false), ("stop", true)] {
        let cluster = Cluster::new(&OFFLINE.replace("stop kv", "stop kv; undo < start kv >"));
        cluster.write("fail-offline-a", "");
        let mut terminal = cluster.at_terminal("run a.runbook");
        answer(&mut terminal, 1, word);
        assert_eq!((terminal.end().0, cluster.is_stopped("a")), (Some(1), is_stopped));
    }
}

#[test]
fn yes_asks_nothing_at_a_failure() {
    let cluster = Cluster::new(OFFLINE);
    cluster.write("fail-offline-a", "");
    assert_eq!(cluster.at_terminal("run a.runbook --yes").end().0, Some(1));
}

#[test]
fn budgets_count_a_host_that_is_left_out() {
    for service in ["kv", "cache"] {
        let cluster = Cluster::failed(&OFFLINE.replace("kv", service), "offline", "b");
        cluster.quorate("resume --skip nobody").ends(2).says("nobody");
        cluster
            .quorate("resume --skip b")
            .ends(4)
            .says("at most 1 node may be down");
        cluster.has_done("work-a");
        cluster.remove("stopped-b");
        cluster.quorate("resume").ends(0).says("skipped");
        cluster.has_done("work-a work-c");

        let cluster = Cluster::new(&OFFLINE.replace("kv", service));
        cluster.quorate("run a.runbook --stop-after 1").ends(9);
        cluster.write("stopped-c", "");
        cluster
            .quorate("resume --skip c")
            .says("at most 1 node may be down");
        cluster.has_done("work-a");
    }
}

#[test]
fn host_that_is_left_out_gets_neither_undo_nor_finally() {
    let runbook = r#"on web serially < finally < run "sh ctl online $node end" >; run "sh ctl online $node x" done when (no) >"#;
    let cluster = Cluster::new(runbook);
    cluster.write("crash-at", "before 3");
    cluster.run_with_pid("");
    cluster.quorate("resume --skip b").ends(0).says("to do");
    cluster.has_done("x-a end-a x-c end-c");
}

#[test]
fn skipped_host_that_uses_up_a_share_is_spared_only_after_a_yes() {
    for (mode, word, code, done) in [
        ("serially", "yes", 9, "x-b"),
        ("serially", "no", 4, ""),
        ("as budgets allow", "yes", 9, "x-b"),
        ("as budgets allow", "no", 4, ""),
    ] {
        let runbook = format!(r#"on web {mode} < losing shop < run "sh ctl online $node x" > >"#);
        let cluster = Cluster::new(&runbook);
        let table = "[services.shop]\non = 'web'\nworks = 'test ! -e broken-{node}'\nwatch = '0s'\n";
        cluster.write("cluster.toml", &(cluster.read("cluster.toml") + table));
        cluster.write("fail-online-a", "");
        let mut terminal = cluster.at_terminal("run a.runbook --stop-after 2");
        terminal.until("the choices", |screen| screen.contains("undo / stop]"));
        cluster.write("broken-a", "");
        terminal.press("skip\r");
        terminal.until("the question", |screen| screen.contains("[yes/no]"));
        terminal.press(&format!("{word}\r"));
        assert_eq!(terminal.end().0, Some(code));
        cluster.has_done(done);
        if word == "yes" {
            cluster.quorate("resume").ends(0);
            cluster.has_done("x-b x-c");
        }
    }
}

#[test]
fn skipped_host_that_its_undo_leaves_drained_is_recorded_as_out() {
    let cluster = Cluster::new(r#"on a < losing $node < run "touch broken-a; false" > >"#);
    let table = "[services.shop]\non = 'web'\nworks = 'test ! -e broken-{node}'\nwatch = '0s'\n\
        leave = 'touch out-{node}'\nback = 'rm out-{node}'\n";
    cluster.write("cluster.toml", &(cluster.read("cluster.toml") + table));
    let mut terminal = cluster.at_terminal("run a.runbook");
    answer(&mut terminal, 1, "skip");
    terminal.until("the offer of the undo", |screen| screen.contains("[yes/no]"));
    terminal.press("yes\r");
    assert_eq!(terminal.end().0, Some(0));
    // Only the record can make `status` fail now.
    cluster.remove("broken-a");
    cluster.quorate("status").ends(4);
}
