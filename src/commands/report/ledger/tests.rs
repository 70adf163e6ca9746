use super::*;
use crate::transport::StepPath;

fn place(step: u32, node: Option<&str>) -> StepPlace {
    StepPlace {
        step: StepId(step),
        span: Span::new(step, step + 1),
        node: node.map(NodeName::from),
        path: StepPath::default(),
    }
}

fn failure(kind: RunFailureKind) -> RunFailure {
    RunFailure {
        kind,
        message: "it broke".to_owned(),
        help: None,
        at: Span::default(),
        node: None,
    }
}

fn chosen(step: u32, nodes: &str, left_out: &str) -> EventKind {
    EventKind::NodesChosen {
        place: place(step, None),
        nodes: NodeSet::expand(nodes).expect(nodes),
        mode: FanOut::Serially,
        left_out: NodeSet::expand(left_out).expect(left_out),
    }
}

fn started(step: u32, node: &str) -> EventKind {
    EventKind::NodeStarted {
        step: StepId(step),
        node: node.into(),
        path: StepPath::default(),
    }
}

fn ended(step: u32, node: &str, result: StepResult) -> EventKind {
    EventKind::NodeEnded {
        changed: None,
        step: StepId(step),
        node: node.into(),
        path: StepPath::default(),
        result,
    }
}

fn ledger(happenings: Vec<EventKind>) -> Ledger {
    let event = |(second, what): (usize, EventKind)| Event {
        at: Duration::from_secs(second as u64),
        what,
    };
    Ledger::of(
        &happenings
            .into_iter()
            .enumerate()
            .map(event)
            .collect::<Vec<Event>>(),
    )
}

#[test]
fn each_node_is_in_one_state() {
    let ledger = ledger(vec![
        chosen(1, "n[1-8]", "n8"),
        started(1, "n1"),
        ended(1, "n1", StepResult::Done),
        started(1, "n2"),
        ended(1, "n2", StepResult::Skipped("not wanted".to_owned())),
        started(1, "n3"),
        ended(1, "n3", StepResult::RunFailure(failure(RunFailureKind::Refused))),
        started(1, "n4"),
        ended(1, "n4", StepResult::RunFailure(failure(RunFailureKind::Unknown))),
        started(1, "n5"),
        ended(1, "n6", StepResult::NotReached),
    ]);
    let states: Vec<String> = ledger.sets[0]
        .by_state()
        .iter()
        .map(|(state, nodes)| format!("{} {nodes}", state.word()))
        .collect();
    assert_eq!(
        states,
        [
            "done n1",
            "skipped n2",
            "failed n3",
            "unknown n[4-5]",
            "not reached n[6-7]"
        ]
    );
    assert_eq!(ledger.count(NodeState::Unknown), 2);
    assert_eq!(ledger.exit_code, None);
}

#[test]
fn turns_of_a_loop_are_told_apart() {
    let turn = |result: StepResult| vec![chosen(1, "n1", ""), started(1, "n1"), ended(1, "n1", result)];
    let ledger = ledger(
        [
            turn(StepResult::Done),
            turn(StepResult::Done),
            turn(StepResult::NotReached),
        ]
        .concat(),
    );
    let times: Vec<usize> = ledger.sets.iter().map(|set| set.times).collect();
    assert_eq!(times, [2, 1]);
}

#[test]
fn what_is_away_and_what_changed_is_kept() {
    let service = || "mdsd".to_owned();
    let taken = |node: &str| EventKind::TokenTaken {
        service: service(),
        node: node.into(),
        sum: String::new(),
    };
    let ledger = ledger(vec![
        EventKind::Outage {
            place: place(1, None),
            why: "switch".to_owned(),
            opens: true,
        },
        taken("n1"),
        taken("n2"),
        taken("n3"),
        EventKind::StepStarted {
            place: place(2, Some("n2")),
            what: String::new(),
            command: None,
        },
        EventKind::TokenReturned {
            service: service(),
            node: "n1".into(),
        },
        EventKind::GroupChanged {
            group: "mds_nodes".to_owned(),
            node: "n9".into(),
            joined: true,
            now: NodeSet::expand("n[2,9]").expect("a set"),
        },
    ]);
    assert_eq!(ledger.still_away["mdsd"].to_string(), "n2");
    assert_eq!(ledger.inventory_edit(), ["mds_nodes = \"n[2,9]\""]);
    assert_eq!(ledger.outages[0].lasted, None);
}
