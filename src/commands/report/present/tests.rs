use super::*;
use crate::diagnostic::Span;
use crate::journal::{FanOut, RunFailure};

fn place(step: u32, node: Option<&str>) -> StepPlace {
    StepPlace {
        step: StepId(step),
        span: Span::default(),
        node: node.map(NodeName::from),
        path: StepPath::default(),
    }
}

fn present(happenings: Vec<(u64, EventKind)>) -> Present {
    let mut present = Present::default();
    for (at, what) in happenings {
        let at = Duration::from_secs(at);
        present.take(&Event { at, what }, None);
    }
    present
}

fn chosen(nodes: &str) -> Vec<(u64, EventKind)> {
    vec![
        (
            0,
            EventKind::RunStarted {
                cluster: "pcs1".to_owned(),
                simulated: false,
                dry_run: false,
                runbook: String::new(),
                steps: 12,
            },
        ),
        (
            0,
            EventKind::NodesChosen {
                place: place(2, None),
                nodes: NodeSet::expand(nodes).expect("a set"),
                mode: FanOut::InParallel,
                left_out: NodeSet::default(),
            },
        ),
    ]
}

fn node_started(node: &str) -> EventKind {
    EventKind::NodeStarted {
        step: StepId(2),
        node: node.into(),
        path: StepPath::default(),
    }
}

fn node_ended(node: &str, result: StepResult) -> EventKind {
    EventKind::NodeEnded {
        changed: None,
        step: StepId(2),
        node: node.into(),
        path: StepPath::default(),
        result,
    }
}

fn step_started(node: &str, what: &str) -> EventKind {
    EventKind::StepStarted {
        place: place(3, Some(node)),
        what: what.to_owned(),
        command: None,
    }
}

fn waiting(reason: &str, waited: u64) -> EventKind {
    EventKind::Waiting {
        place: place(4, Some("n1")),
        what: "quorum losing=n1".to_owned(),
        reason: reason.to_owned(),
        is_holding: false,
        waited: Duration::from_secs(waited),
        limit: Duration::from_secs(600),
    }
}

fn failure(kind: RunFailureKind) -> StepResult {
    StepResult::RunFailure(RunFailure {
        kind,
        message: String::new(),
        help: None,
        at: Span::default(),
        node: None,
    })
}

#[test]
fn nodes_are_counted_by_what_became_of_them() {
    let mut happenings = chosen("n[1-6]");
    for node in ["n1", "n2", "n3", "n4", "n5"] {
        happenings.push((1, node_started(node)));
    }
    happenings.push((2, node_ended("n1", StepResult::Done)));
    happenings.push((2, node_ended("n2", failure(RunFailureKind::Failed))));
    happenings.push((2, node_ended("n3", failure(RunFailureKind::Unknown))));
    happenings.push((2, node_ended("n4", StepResult::Skipped("off".to_owned()))));
    let rows = present(happenings).draw(Duration::from_secs(125), 120, write_length);
    assert_eq!(
        rows,
        [
            "[=============>      ]  4/6 hosts  1 unknown  1 failed  1 skipped  2m05s  about 1m left, until 1.0s"
        ]
    );
}

#[test]
fn nodes_that_do_the_same_share_a_row() {
    let mut happenings = chosen("n[1-3]");
    for (at, node) in [(1, "n1"), (3, "n2"), (3, "n3")] {
        happenings.push((at, node_started(node)));
        let what = if node == "n3" {
            "start b"
        } else {
            "run touch /$node"
        };
        happenings.push((at, step_started(node, &what.replace("$node", node))));
    }
    let mut present = present(happenings);
    present.hear(Some(&"n1".into()), "first");
    present.hear(Some(&"n2".into()), "\u{1b}[2J50%\tdone");
    let rows = present.draw(Duration::from_secs(10), 80, write_length);
    assert_eq!(
        rows,
        [
            "[>                   ]  0/3 hosts  10s",
            "   9.0s  n[1-2]  run touch /$node",
            "         │ n2: ␛[2J50% done",
            "   7.0s  n3  start b",
        ]
    );
}

#[test]
fn a_wait_shows_its_limit_and_what_was_measured_last() {
    let mut happenings = chosen("n1");
    happenings.push((1, node_started("n1")));
    happenings.push((10, waiting("3 of 5 answer", 8)));
    happenings.push((20, waiting("4 of 5 answer", 18)));
    let waited = EventKind::Waited {
        place: place(4, Some("n1")),
        what: String::new(),
        came: true,
        reason: String::new(),
        waited: Duration::ZERO,
    };
    let mut present = present(happenings);
    let rows = present.draw(Duration::from_secs(32), 80, write_length);
    assert_eq!(
        rows[1..],
        [
            "  30s of 10m00s  n1  waiting for `quorum losing=n1`",
            "         4 of 5 answer"
        ]
    );
    let at = Duration::from_secs(33);
    present.take(&Event { at, what: waited }, None);
    assert_eq!(present.draw(at, 80, write_length).len(), 1);
}

#[test]
fn a_narrow_terminal_has_more_rows_and_none_too_long() {
    let mut happenings = chosen("node[01-16]");
    happenings.push((1, node_started("node01")));
    happenings.push((1, step_started("node01", "stop a-service-with-a-long-name")));
    let present = present(happenings);
    for columns in [10, 20, 40] {
        let rows = present.draw(Duration::from_secs(61), columns, write_length);
        assert!(
            rows.iter().all(|row| measure_text_width(row) <= columns),
            "{rows:?}"
        );
    }
    assert_eq!(
        present.draw(Duration::from_secs(61), 20, write_length),
        [
            "[>                 …",
            "0/16 hosts  1m01s",
            "  1m00s  node01",
            "  stop a-service-wi…",
        ]
    );
}

#[test]
fn many_rows_are_cut() {
    let mut happenings = chosen("n[1-20]");
    for number in 1..=20 {
        let node = format!("n{number}");
        happenings.push((1, step_started(&node, &format!("run {}", "x".repeat(number)))));
    }
    let rows = present(happenings).draw(Duration::from_secs(2), 80, write_length);
    assert_eq!(rows.len(), 1 + MOST_ROWS + 1);
    assert_eq!(rows.last().map(String::as_str), Some("  … and 12 more"));
}

#[test]
fn nothing_is_going_on_after_the_end() {
    let mut happenings = chosen("n1");
    happenings.push((1, step_started("n1", "stop a")));
    let what = EventKind::RunEnded {
        failure: None,
        exit_code: 0,
    };
    happenings.push((2, what));
    assert_eq!(
        present(happenings).draw(Duration::from_secs(3), 80, write_length),
        ["3.0s"]
    );
}

#[test]
fn the_expected_end_follows_the_finished_hosts() {
    let mut happenings = chosen("n[1-6]");
    happenings.extend([(0, node_started("n1")), (100, node_ended("n1", StepResult::Done))]);
    let left = |happenings: &Vec<_>, now| {
        let left = present(happenings.clone()).sets[0].time_left(Duration::from_secs(now));
        left.map(|it| it.as_secs())
    };
    assert_eq!(left(&chosen("n[1-6]"), 50), None);
    assert_eq!(left(&happenings, 100), Some(500));
    happenings.extend([(100, node_started("n2")), (100, node_started("n3"))]);
    assert_eq!(left(&happenings, 140), Some((60 + 60 + 300) / 2));
}
