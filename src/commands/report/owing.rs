use std::collections::{BTreeMap, BTreeSet};

use crate::check::conventions::{Hook, HookSet};
use crate::diagnostic::Span;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{Debt, DebtKind, EventKind, OwedCommand, RunFailure, StepPlace, StepResult};

/// Services that a run has stopped and that were not started again.
#[derive(Debug, Clone, PartialEq)]
pub struct StoppedLedger {
    /// The service, and which instances.
    pub service: String,
    /// Where.
    pub nodes: NodeSet,
    /// Whether it is sure that they are stopped.
    pub is_sure: bool,
    /// What starts them, in order.
    pub commands: Vec<String>,
}

/// An `undo` or `finally` that was not done, or not to its end: it is owed.
#[derive(Debug, Clone, PartialEq)]
pub struct OwedLedger {
    /// `undo` or `finally`.
    pub what: String,
    /// Where it is written.
    pub span: Span,
    /// The nodes.
    pub nodes: NodeSet,
    /// What went wrong with it.
    pub failure: Option<RunFailure>,
    /// Whether it was begun.
    pub is_begun: bool,
    /// What does it by hand, in order.
    pub commands: Vec<OwedCommand>,
    /// Whether it returns a host to its pools. That is left to `put-back`, which checks the host first.
    pub is_return: bool,
}

impl OwedLedger {
    /// Why it is owed.
    pub fn why(&self) -> &str {
        match &self.failure {
            Some(failure) => &failure.message,
            None if self.is_begun => "the run was interrupted during this step",
            None => "it was not done",
        }
    }

    /// What makes those of several nodes one: all but the nodes themselves.
    fn shape(&self) -> Shape {
        let commands = self.commands.iter().map(|command| {
            let elsewhere = (command.nodes != self.nodes).then(|| command.nodes.to_string());
            (elsewhere, command.command.clone())
        });
        let (what, why) = (self.what.clone(), self.why().to_owned());
        (what, self.span, why, commands.collect())
    }
}

/// What is owed, where it is written, why, and its commands, each with its nodes where these are others.
type Shape = (String, Span, String, Vec<(Option<String>, String)>);

/// What a run still has to put right, by its events so far.
#[derive(Debug, Clone, Default)]
pub(super) struct Owing {
    open: BTreeMap<Key, Open>,
    count: usize,
    /// Each `undo` and `finally` that events have told of as a debt.
    known: BTreeSet<Key>,
    /// What failed in an `undo` or `finally`, for runs whose events tell of no debts.
    failed: Vec<OwedLedger>,
    cleaning: Vec<OwedLedger>,
}

/// What tells one debt from all others.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Key {
    is_cleanup: bool,
    node: Option<NodeName>,
    /// The path of an `undo` or `finally`, or the service.
    which: String,
    /// Where an `undo` or `finally` without a path is written.
    at: u32,
}

#[derive(Debug, Clone)]
struct Open {
    number: usize,
    place: StepPlace,
    debt: Debt,
    is_begun: bool,
    failure: Option<RunFailure>,
}

impl Key {
    fn of(place: &StepPlace, debt: &Debt) -> Key {
        match debt.kind {
            DebtKind::Undo | DebtKind::Finally => Key::of_cleanup(place),
            DebtKind::Stopped | DebtKind::MaybeStopped => Key {
                is_cleanup: false,
                node: place.node.clone(),
                which: debt.what.clone(),
                at: 0,
            },
            DebtKind::Rebooting => Key::of_reboot(place.node.as_ref()),
        }
    }

    fn of_cleanup(place: &StepPlace) -> Key {
        Key {
            is_cleanup: true,
            node: place.node.clone(),
            which: place.path.as_str().to_owned(),
            // A resume may know the text by another name, and so by another place.
            at: match place.path.as_str() {
                "" => place.span.start,
                _ => 0,
            },
        }
    }

    fn of_reboot(node: Option<&NodeName>) -> Key {
        Key {
            is_cleanup: false,
            node: node.cloned(),
            which: String::new(),
            at: 0,
        }
    }
}

impl Owing {
    /// Takes in what happened.
    pub fn take(&mut self, what: &EventKind) {
        match what {
            EventKind::Owes {
                place,
                debt,
                is_settled,
            } => self.take_debt(place, debt, *is_settled),
            EventKind::CleaningUp { place, .. } => {
                if let Some(open) = self.open.get_mut(&Key::of_cleanup(place)) {
                    open.is_begun = true;
                }
            }
            EventKind::Caught { place, failure, .. } => {
                if let Some(open) = self.open.get_mut(&Key::of_cleanup(place)) {
                    open.failure = Some(failure.clone());
                }
            }
            EventKind::StepEnded {
                place,
                result: StepResult::Done,
                ..
            } => {
                // Whoever answers is up.
                self.open.remove(&Key::of_reboot(place.node.as_ref()));
            }
            _ => {}
        }
        self.take_cleaning(what);
    }

    fn take_debt(&mut self, place: &StepPlace, debt: &Debt, is_settled: bool) {
        if matches!(debt.kind, DebtKind::Undo | DebtKind::Finally) {
            self.known.insert(Key::of_cleanup(place));
        }
        let key = Key::of(place, debt);
        if is_settled {
            self.open.remove(&key);
            return;
        }
        self.count += 1;
        let open = Open {
            number: self.count,
            place: place.clone(),
            debt: debt.clone(),
            is_begun: false,
            failure: None,
        };
        self.open.insert(key, open);
    }

    /// Notes what went wrong while cleaning up: each step that is written inside the `undo` or
    /// `finally` in hand, on its node.
    fn take_cleaning(&mut self, what: &EventKind) {
        match what {
            EventKind::CleaningUp { place, what, .. } if !self.known.contains(&Key::of_cleanup(place)) => {
                self.cleaning.push(OwedLedger {
                    what: what.clone(),
                    span: place.span,
                    nodes: place.node.iter().cloned().collect(),
                    failure: None,
                    is_begun: true,
                    commands: Vec::new(),
                    is_return: false,
                });
            }
            EventKind::StepEnded {
                place,
                result: StepResult::RunFailure(failure),
                ..
            } => {
                let inside = |known: &OwedLedger| {
                    let is_there = |node| known.nodes.contains(node);
                    known.span.holds(place.span)
                        && (known.nodes.is_empty() || place.node.as_ref().is_some_and(is_there))
                };
                if let Some(known) = self.cleaning.iter().rev().find(|known| inside(known)) {
                    self.failed.push(OwedLedger {
                        failure: Some(failure.clone()),
                        ..known.clone()
                    });
                }
            }
            _ => {}
        }
    }

    /// Whether events have told of an `undo` or `finally` as a debt.
    pub fn knows(&self, place: &StepPlace) -> bool {
        self.known.contains(&Key::of_cleanup(place))
    }

    /// What is open, in the order in which it came.
    fn in_order(&self) -> Vec<&Open> {
        let mut open: Vec<&Open> = self.open.values().collect();
        open.sort_by_key(|open| open.number);
        open
    }

    /// Services that are stopped, those of several nodes in one; what was stopped last is to be started first.
    pub fn stopped(&self) -> Vec<StoppedLedger> {
        let mut all: Vec<StoppedLedger> = Vec::new();
        let mut known: BTreeMap<(String, bool, Vec<String>), usize> = BTreeMap::new();
        for open in self.in_order().into_iter().rev() {
            let is_sure = match open.debt.kind {
                DebtKind::Stopped => true,
                DebtKind::MaybeStopped => false,
                _ => continue,
            };
            let commands = open.debt.commands.iter();
            let commands: Vec<String> = commands.map(|command| command.command.clone()).collect();
            let key = (open.debt.what.clone(), is_sure, commands.clone());
            let index = *known.entry(key).or_insert_with(|| {
                all.push(StoppedLedger {
                    service: open.debt.what.clone(),
                    nodes: NodeSet::default(),
                    is_sure,
                    commands,
                });
                all.len() - 1
            });
            let nodes = &mut all[index].nodes;
            open.place.node.iter().for_each(|node| nodes.insert(node.clone()));
        }
        all
    }

    /// Nodes that were rebooted and not seen up since.
    pub fn rebooting(&self) -> NodeSet {
        let open = self.open.values();
        open.filter(|open| open.debt.kind == DebtKind::Rebooting)
            .filter_map(|open| open.place.node.clone())
            .collect()
    }

    /// Each `undo` and `finally` that is owed, those of several nodes in one; of those of one block the newest
    /// comes first, as it would be done.
    pub fn owed(&self) -> Vec<OwedLedger> {
        let mut all: Vec<OwedLedger> = self.failed.clone();
        let mut known: BTreeMap<Shape, usize> = BTreeMap::new();
        let mut returned = Vec::new();
        for open in self.in_order().into_iter().rev() {
            if !matches!(open.debt.kind, DebtKind::Undo | DebtKind::Finally) {
                continue;
            }
            let is_return = HookSet::of_path(open.place.path.parts()).contains(Hook::LeavePools);
            let mut owed = OwedLedger {
                what: open.debt.kind.word().to_owned(),
                span: open.place.span,
                nodes: open.place.node.iter().cloned().collect(),
                failure: open.failure.clone(),
                is_begun: open.is_begun,
                commands: open.debt.commands.clone(),
                is_return,
            };
            if is_return {
                if returned.contains(&owed.nodes) {
                    continue;
                }
                returned.push(owed.nodes.clone());
                owed.commands.clear();
            }
            let shape = owed.shape();
            match known.get(&shape) {
                Some(index) => owed
                    .nodes
                    .iter()
                    .for_each(|node| all[*index].nodes.insert(node.clone())),
                None => {
                    known.insert(shape, all.len());
                    all.push(owed);
                }
            }
        }
        // Each node runs its own commands, so in a merged entry they belong to all of its nodes.
        for ((_, _, _, commands), index) in known {
            let nodes = all[index].nodes.clone();
            let own = all[index].commands.iter_mut().zip(commands);
            for (command, _) in own.filter(|(_, (elsewhere, _))| elsewhere.is_none()) {
                command.nodes = nodes.clone();
            }
        }
        all
    }
}
