use std::cell::RefCell;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use super::written::{WrittenSpan, milliseconds};
use super::{Event, EventKind, RunFailure, StepPlace, StepResult, WrittenDebt};
use crate::diagnostic::{SourceLocation, SourceMap, Span};

/// One row of the journal: the frozen, written form of an [`Event`].
///
/// Fields are only ever added, each with a default; journals of old runs must load. Sets of
/// nodes are folded; what a host printed stands as it came.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Record {
    /// Time since the run began.
    pub at_ms: u64,
    /// What happened.
    #[serde(flatten)]
    pub what: EventKind<WrittenSpan>,
    /// What the run owes. Such an event is a branch of the script to older versions, which would not read a
    /// kind of its own.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub debt: Option<WrittenDebt>,
}

impl Record {
    /// The written form of `event`; places are looked up in `sources`.
    pub fn of(event: &Event, sources: &SourceMap) -> Record {
        let of_step = |span: Span| WrittenSpan {
            length: span.end.saturating_sub(span.start),
            ..locate(span, sources)
        };
        // Of a failure only where it begins is written.
        let what = event
            .what
            .clone()
            .relocate(&of_step, &|span| locate(span, sources));
        let (what, debt) = match what {
            EventKind::Owes {
                place,
                debt,
                is_settled,
            } => {
                let debt = WrittenDebt::of(debt, is_settled);
                let what = debt.words();
                (EventKind::Branch { place, what }, Some(debt))
            }
            what => (what, None),
        };
        Record {
            at_ms: milliseconds::of(event.at),
            what,
            debt,
        }
    }

    /// The places that it names.
    pub fn places(&self) -> Vec<SourceLocation> {
        let places = RefCell::new(Vec::new());
        let note = |written: WrittenSpan| places.borrow_mut().push(SourceLocation::from(&written));
        self.what.clone().relocate(&note, &note);
        places.into_inner()
    }

    /// The event that was written; places are found again in `sources`, which holds the texts
    /// under the names that they had. A place that is not there any more is none.
    pub fn read(&self, sources: &SourceMap) -> Event {
        let find = |written| find(&written, sources);
        let what = match (self.what.clone().relocate(&find, &find), &self.debt) {
            (EventKind::Branch { place, .. }, Some(debt)) => EventKind::Owes {
                place,
                debt: debt.read(),
                is_settled: debt.is_settled,
            },
            (what, _) => what,
        };
        Event {
            at: Duration::from_millis(self.at_ms),
            what,
        }
    }
}

impl From<&WrittenSpan> for SourceLocation {
    fn from(written: &WrittenSpan) -> Self {
        SourceLocation {
            file: written.file.clone(),
            line: written.line,
            column: written.column,
        }
    }
}

fn locate(span: Span, sources: &SourceMap) -> WrittenSpan {
    let place = (span != Span::default()).then(|| sources.place(span)).flatten();
    let written = |place: SourceLocation| WrittenSpan {
        file: place.file,
        line: place.line,
        column: place.column,
        length: 0,
    };
    place.map(written).unwrap_or_default()
}

fn find(written: &WrittenSpan, sources: &SourceMap) -> Span {
    let mut span = sources.find(&SourceLocation::from(written)).unwrap_or_default();
    if written.length > 0 && span != Span::default() {
        span.end = span.start.saturating_add(written.length);
    }
    span
}

impl<S> StepPlace<S> {
    fn relocate<T>(self, of_step: &impl Fn(S) -> T) -> StepPlace<T> {
        StepPlace {
            step: self.step,
            span: of_step(self.span),
            node: self.node,
            path: self.path,
        }
    }
}

impl<S> RunFailure<S> {
    fn relocate<T>(self, of_failure: &impl Fn(S) -> T) -> RunFailure<T> {
        RunFailure {
            kind: self.kind,
            message: self.message,
            help: self.help,
            at: of_failure(self.at),
            node: self.node,
        }
    }
}

/// Takes an event apart and puts it together again: the fields behind a semicolon with their places changed.
macro_rules! rebuild {
    ($event:expr; $($kind:ident { $($same:ident),* $(; $($moved:ident by $by:expr),+)? })*) => {
        match $event {
            $(EventKind::$kind { $($same,)* $($($moved),+)? } => EventKind::$kind {
                $($same,)*
                $($($moved: $by($moved)),+)?
            },)*
        }
    };
}

impl<S> EventKind<S> {
    /// The same event with other places: `of_step` finds that of a step, `of_failure` that of a failure.
    fn relocate<T>(self, of_step: &impl Fn(S) -> T, of_failure: &impl Fn(S) -> T) -> EventKind<T> {
        let of_place = |place: StepPlace<S>| place.relocate(of_step);
        let relocated = |failure: RunFailure<S>| failure.relocate(of_failure);
        let of_result = |result: StepResult<S>| match result {
            StepResult::Done => StepResult::Done,
            StepResult::Skipped(why) => StepResult::Skipped(why),
            StepResult::RunFailure(failure) => StepResult::RunFailure(relocated(failure)),
            StepResult::NotReached => StepResult::NotReached,
        };
        let of_end = |failure: Option<RunFailure<S>>| failure.map(relocated);
        rebuild! { self;
            RunStarted { cluster, simulated, dry_run, runbook, steps }
            NodesChosen { nodes, mode, left_out; place by of_place }
            NodeStarted { step, node, path }
            NodeEnded { step, node, path, changed; result by of_result }
            StepStarted { what, command; place by of_place }
            StepEnded { what, status, output, errors, took; place by of_place, result by of_result }
            HeldBack { what, command; place by of_place }
            PassedOver { what, why; place by of_place }
            Asked { what, holds, reason, shown_only; place by of_place }
            Overridden { what, reason, why; place by of_place }
            Waiting { what, reason, is_holding, waited, limit; place by of_place }
            Waited { what, came, reason, waited; place by of_place }
            TokenTaken { service, node, sum }
            TokenReturned { service, node }
            GroupChanged { group, node, joined, now }
            Answered { name, text, answer, given; place by of_place }
            Outage { why, opens; place by of_place }
            LeftStopped { service, why; place by of_place }
            Note { text; place by of_place }
            Shown { what, value, table; place by of_place }
            Named { name, value; place by of_place }
            CleaningUp { what, why; place by of_place }
            Caught { by; place by of_place, failure by relocated }
            Branch { what; place by of_place }
            Owes { debt, is_settled; place by of_place }
            RunEnded { exit_code; failure by of_end }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::inventory::{NodeName, NodeSet};
    use crate::journal::{CaughtBy, Debt, DebtKind, FanOut, OwedCommand, RunFailureKind};
    use crate::plan::StepId;
    use crate::transport::StepPath;

    const TEXT: &str = "on n1 <\n  run \"a\"\n>\n";

    fn failure(kind: RunFailureKind, node: Option<&str>) -> RunFailure {
        RunFailure {
            kind,
            message: "it \"broke\"\n\u{1b}".to_owned(),
            help: node.map(|_| "look".to_owned()),
            // Of a trouble only where it begins is kept.
            at: Span::new(10, 17),
            node: node.map(NodeName::from),
        }
    }

    /// What nodes do, say and come to.
    fn happenings_of_nodes(place: &StepPlace) -> Vec<EventKind> {
        let (place, what) = (|| place.clone(), || "stop mdsd".to_owned());
        let ended = |result| EventKind::StepEnded {
            place: place(),
            what: what(),
            result,
            status: Some(3),
            output: "out\u{1b}\n".to_owned(),
            errors: "errors".to_owned(),
            took: Duration::from_millis(1_234),
        };
        let node_ended = |result| EventKind::NodeEnded {
            changed: None,
            step: StepId(0),
            node: "n1".into(),
            path: StepPath::read("on mds_nodes\n@node1"),
            result,
        };
        let mut all = vec![
            EventKind::NodesChosen {
                place: place(),
                nodes: NodeSet::expand("n[01-16],db-1.example.com").expect("a set"),
                mode: FanOut::InParallel,
                left_out: NodeSet::default(),
            },
            EventKind::NodeStarted {
                step: StepId(0),
                node: "n1".into(),
                path: StepPath::read("on mds_nodes\n@node1"),
            },
            EventKind::StepStarted {
                place: place(),
                what: what(),
                command: Some("service mdsd stop".to_owned()),
            },
            EventKind::HeldBack {
                place: place(),
                what: what(),
                command: None,
            },
            EventKind::PassedOver {
                place: place(),
                what: what(),
                why: "not of its group".to_owned(),
            },
            ended(StepResult::Done),
            ended(StepResult::NotReached),
            ended(StepResult::Skipped("why".to_owned())),
            node_ended(StepResult::Done),
            node_ended(StepResult::Skipped(String::new())),
        ];
        for kind in [
            RunFailureKind::Paused,
            RunFailureKind::Declined,
            RunFailureKind::Refused,
            RunFailureKind::Failed,
            RunFailureKind::Interrupted,
            RunFailureKind::Unreachable,
            RunFailureKind::Unknown,
        ] {
            all.push(ended(StepResult::RunFailure(failure(kind, None))));
            all.push(node_ended(StepResult::RunFailure(failure(kind, Some("n1")))));
        }
        all
    }

    /// What guards answer and what becomes of the cluster.
    fn happenings_of_guards(place: &StepPlace) -> Vec<EventKind> {
        let (place, text) = (|| place.clone(), |text: &str| text.to_owned());
        let asked = |holds| EventKind::Asked {
            place: place(),
            what: text("quorum"),
            holds,
            reason: text("4 of 5"),
            shown_only: holds.is_none(),
        };
        vec![
            asked(Some(true)),
            asked(Some(false)),
            asked(None),
            EventKind::Overridden {
                place: place(),
                what: text("quorum"),
                reason: text("4 of 5"),
                why: text("drill"),
            },
            EventKind::Waiting {
                place: place(),
                what: text("healthy"),
                reason: text("holds for 3s"),
                is_holding: true,
                waited: Duration::from_millis(3_001),
                limit: Duration::from_secs(300),
            },
            EventKind::Waited {
                place: place(),
                what: text("healthy"),
                came: false,
                reason: String::new(),
                waited: Duration::from_secs(300),
            },
            EventKind::TokenTaken {
                service: text("mdsd"),
                node: "n1".into(),
                sum: text("1 of 5"),
            },
            EventKind::TokenReturned {
                service: text("mdsd"),
                node: "n1".into(),
            },
            EventKind::GroupChanged {
                group: text("mds"),
                node: "n1".into(),
                joined: true,
                now: NodeSet::expand("n[1,9]").expect("a set"),
            },
            EventKind::Outage {
                place: place(),
                why: text("switch"),
                opens: true,
            },
            EventKind::LeftStopped {
                place: place(),
                service: text("mdsd"),
                why: text("drill"),
            },
        ]
    }

    /// What is said, and what the run as a whole does.
    fn happenings_of_the_run(place: &StepPlace) -> Vec<EventKind> {
        let (place, text) = (|| place.clone(), |text: &str| text.to_owned());
        let run_ended = |failure, exit_code| EventKind::RunEnded { failure, exit_code };
        vec![
            EventKind::RunStarted {
                cluster: text("pcs1"),
                simulated: true,
                dry_run: false,
                runbook: text("drill"),
                steps: 2,
            },
            EventKind::Answered {
                place: place(),
                name: text("confirm-1"),
                text: text("go on?"),
                answer: text("yes"),
                given: None,
            },
            EventKind::Note {
                place: place(),
                text: text("n"),
            },
            EventKind::Shown {
                place: place(),
                what: text("mds"),
                value: text("a\nb\n"),
                table: None,
            },
            EventKind::Named {
                place: place(),
                name: text("a"),
                value: text("1"),
            },
            EventKind::CleaningUp {
                place: place(),
                what: text("undo"),
                why: text("it failed"),
            },
            EventKind::Caught {
                place: place(),
                by: CaughtBy::Statement(text("try")),
                failure: failure(RunFailureKind::Failed, Some("n1")),
            },
            EventKind::Branch {
                place: place(),
                what: text("else"),
            },
            EventKind::Owes {
                place: place(),
                debt: Debt {
                    kind: DebtKind::Finally,
                    what: text("run \"b\""),
                    commands: vec![OwedCommand {
                        nodes: NodeSet::expand("n[1-2]").expect("a set"),
                        is_any: true,
                        command: text("b"),
                    }],
                },
                is_settled: false,
            },
            run_ended(None, 0),
            run_ended(Some(failure(RunFailureKind::Paused, None)), 9),
        ]
    }

    #[test]
    fn what_was_written_is_read_again() {
        let mut sources = SourceMap::default();
        sources.add("a.runbook", TEXT);
        let place = |step, span, node: Option<&str>| StepPlace {
            step: StepId(step),
            span,
            node: node.map(NodeName::from),
            path: StepPath::read("on mds_nodes\n@node1\nstop mdsd"),
        };
        let places = [
            place(0, Span::new(0, 19), None),
            place(1, Span::new(10, 17), Some("n1")),
            // Neither a step nor a place.
            place(u32::MAX, Span::default(), None),
        ];
        for place in &places {
            let all = [happenings_of_nodes, happenings_of_guards, happenings_of_the_run];
            for what in all.into_iter().flat_map(|happenings| happenings(place)) {
                let at = Duration::from_millis(4_321);
                let event = Event { at, what };
                let record = Record::of(&event, &sources);
                let text = serde_json::to_string(&record).expect("it is written");
                let again: Record = serde_json::from_str(&text).expect("it is read");
                assert_eq!(again, record, "{text}");
                assert_eq!(again.read(&sources), event, "{text}");
            }
        }
    }

    #[test]
    fn rows_of_before_and_after_are_read_as_far_as_they_can() {
        let mut sources = SourceMap::default();
        sources.add("a.runbook", TEXT);
        let old = r#"{"at_ms":1,"event":"note","step":1,"file":"a.runbook","line":2,"column":3,"text":"n"}"#;
        let record: Record = serde_json::from_str(old).expect("a row without a length");
        let EventKind::Note { place, .. } = record.read(&sources).what else {
            panic!("{record:?}")
        };
        assert_eq!(place.span, Span::new(10, 17), "to the end of the line");
        let late = r#"{"at_ms":1,"event":"run_ended","exit_code":1,
            "trouble":{"kind":"forgotten","message":"m","file":"","line":0,"column":0}}"#;
        let record: Record = serde_json::from_str(late).expect("a row with a word that is not known");
        let EventKind::RunEnded { failure, .. } = record.read(&sources).what else {
            panic!("{record:?}")
        };
        assert_eq!(
            failure.map(|failure| failure.kind),
            Some(RunFailureKind::Unknown),
            "a word of a later version"
        );
    }
}
