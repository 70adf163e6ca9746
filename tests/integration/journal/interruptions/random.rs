//! Kills a run anywhere, changes the cluster or the runbook, and resumes. `QUORATE_RESUMES` sets the number of cases.

use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::TestRunner;
use serde_json::Value;

use super::Cluster;

const HOSTS: [&str; 3] = ["a", "b", "c"];

#[derive(Debug, Clone, Copy)]
enum Change {
    Start(usize),
    Stop(usize),
    Elect(usize),
    /// A reboot starts what is enabled.
    Reboot(usize, bool),
    /// A new step before this one.
    Insert(usize),
    Delete(usize),
    Reword(usize),
    InsertBlock,
    DeleteBlock,
}

#[derive(Debug)]
struct Case {
    has_members: bool,
    has_finally: bool,
    /// The run is killed at its Nth change, before or after its effect.
    crash: (bool, usize),
    changes: Vec<Change>,
}

fn cases() -> impl Strategy<Value = Case> {
    let change = prop_oneof![
        (0..3usize).prop_map(Change::Start),
        (0..3usize).prop_map(Change::Stop),
        (0..3usize).prop_map(Change::Elect),
        (0..3usize, any::<bool>()).prop_map(|(host, starts)| Change::Reboot(host, starts)),
        (0..8usize).prop_map(Change::Insert),
        (0..8usize).prop_map(Change::Delete),
        (0..8usize).prop_map(Change::Reword),
        Just(Change::InsertBlock),
        Just(Change::DeleteBlock),
    ];
    let all = (
        any::<bool>(),
        any::<bool>(),
        (any::<bool>(), 1..=21usize),
        prop::collection::vec(change, 1..3),
    );
    all.prop_map(|(has_members, has_finally, crash, changes)| Case {
        has_members,
        has_finally,
        crash,
        changes,
    })
}

/// A step that must run while the service is `online` or `offline`.
fn work(state: &str, word: &str) -> String {
    format!(r#"run "sh ctl {state} $node {word}" done when (succeeds "grep -qx {word}-$node log")"#)
}

struct Runbook {
    blocks: Vec<String>,
    steps: Vec<String>,
    service: &'static str,
}

impl Runbook {
    fn of(case: &Case) -> Runbook {
        let service = if case.has_members { "kv" } else { "cache" };
        let steps = [
            work("online", "before"),
            format!("stop {service}"),
            work("offline", "first"),
            r#"confirm "Is $node fine?""#.to_owned(),
            work("offline", "second"),
            format!("start {service}"),
            work("online", "after"),
        ];
        let finally = r#"finally < locally < run "rm -f flag" > >; locally < run "touch flag" >"#;
        let blocks = [
            format!("on web serially < {} >", work("online", "prepare")),
            finally.to_owned(),
        ];
        Runbook {
            blocks: blocks[..=usize::from(case.has_finally)].to_vec(),
            steps: steps.to_vec(),
            service,
        }
    }

    fn text(&self) -> String {
        format!(
            "require no-backup\nrequire all-up\n{}\non web serially, leader last <\n{}\n>",
            self.blocks.join("\n"),
            self.steps.join("\n")
        )
    }

    fn apply(&mut self, change: Change, number: usize, cluster: &Cluster) {
        let is_work =
            |steps: &[String], at: usize| steps.get(at).is_some_and(|it| !it.ends_with(self.service));
        match change {
            Change::Start(host) | Change::Reboot(host, true) => {
                _ = std::fs::remove_file(cluster.path(&format!("stopped-{}", HOSTS[host])))
            }
            Change::Stop(host) | Change::Reboot(host, false) => {
                cluster.write(&format!("stopped-{}", HOSTS[host]), "")
            }
            Change::Elect(host) => cluster.write("leader", HOSTS[host]),
            Change::Insert(at) => {
                let at = at.min(self.steps.len());
                let last = self.steps[..at].iter().rfind(|it| it.ends_with(self.service));
                let state = if last.is_some_and(|it| it.starts_with("stop")) {
                    "offline"
                } else {
                    "online"
                };
                self.steps.insert(at, work(state, &format!("new{number}")));
            }
            Change::Delete(at) if is_work(&self.steps, at) => _ = self.steps.remove(at),
            Change::Reword(at) if is_work(&self.steps, at) => {
                self.steps[at] = self.steps[at]
                    .replace("fine", "well")
                    .replace("sh ctl", "sh ./ctl");
            }
            Change::InsertBlock => self.blocks.insert(
                0,
                format!("on web serially < {} >", work("online", &format!("top{number}"))),
            ),
            Change::DeleteBlock if !self.blocks.is_empty() => _ = self.blocks.remove(0),
            _ => {}
        }
    }
}

/// Returns whether the resume came to its end.
fn try_case(case: &Case) -> bool {
    let mut runbook = Runbook::of(case);
    let cluster = Cluster::new(&runbook.text());
    cluster.write(
        "crash-at",
        &format!(
            "{} {}",
            if case.crash.0 { "before" } else { "after" },
            case.crash.1
        ),
    );
    assert_eq!(
        cluster.run_with_pid("--yes --timeout 6s").status.code(),
        None,
        "{case:?}"
    );
    let sent_before = cluster.read("sent").len();
    for (number, change) in case.changes.iter().enumerate() {
        runbook.apply(*change, number, &cluster);
    }
    cluster.edit(&runbook.text());
    let stopped_by_hand = Vec::from_iter(HOSTS.into_iter().filter(|it| cluster.is_stopped(it)));
    let told = cluster.quorate(
        "resume --accept-changes --yes --format json --answer stop-again=yes --answer start-again=yes",
    );
    let what = format!(
        "{case:?}\n{}\nsent:\n{}",
        String::from_utf8_lossy(&told.0.stderr),
        cluster.read("sent")
    );
    assert_eq!(cluster.read("harm"), "", "stopped: {stopped_by_hand:?}, {what}");

    let (sent, mut command) = (cluster.read("sent").split_off(sent_before), String::new());
    for event in String::from_utf8_lossy(&told.0.stdout)
        .lines()
        .map(|it| serde_json::from_str::<Value>(it).expect(it))
    {
        if let Some(text) = event["command"].as_str() {
            command = text.replace("./ctl", "ctl");
        }
        let is_checked =
            event["event"] == "step_ended" && event["result"] == "done" && command.starts_with("sh ctl");
        assert!(
            !is_checked || sent.lines().any(|it| it == command),
            "`{command}` was never sent: {what}"
        );
    }
    let log = cluster.read("log");
    let is_reworded = case.changes.iter().any(|it| matches!(it, Change::Reword(_)));
    assert!(
        is_reworded
            || log
                .lines()
                .all(|one| log.lines().filter(|it| *it == one).count() == 1),
        "repeated: {log}{what}"
    );
    let code = told.0.status.code();
    if code == Some(0) {
        for (word, host) in ["before", "first", "second", "after"]
            .into_iter()
            .flat_map(|word| HOSTS.map(|host| (word, host)))
        {
            let is_wanted = runbook.text().contains(&format!("$node {word}\"")) && !is_reworded;
            assert!(
                !is_wanted || log.contains(&format!("{word}-{host}")),
                "{word} is missing on {host}: {what}"
            );
        }
    }
    assert!(matches!(code, Some(0 | 4 | 6 | 9)), "{code:?}: {what}");
    code == Some(0)
}

#[test]
fn resume_after_any_change_does_no_harm() {
    let count = std::env::var("QUORATE_RESUMES")
        .ok()
        .and_then(|it| it.parse().ok())
        .unwrap_or(if crate::support::is_full() { 48 } else { 16 });
    let mut runner = TestRunner::deterministic();
    let cases = Vec::from_iter((0..count).map(|_| cases().new_tree(&mut runner).expect("a case").current()));
    let finished: usize = std::thread::scope(|scope| {
        let workers = cases
            .chunks(count / 8 + 1)
            .map(|part| scope.spawn(|| part.iter().filter(|it| try_case(it)).count()));
        Vec::from_iter(workers)
            .into_iter()
            .map(|it| it.join().expect("a case has failed"))
            .sum()
    });
    println!("{finished} of {count} resumes came to their end");
    // Refusing everything would do no harm either.
    assert!(
        finished * 2 > count,
        "only {finished} of {count} resumes came to their end"
    );
}
