//! What can go wrong, where, and how that is written down.

use std::fmt;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use thiserror::Error;

use crate::inventory::NodeName;
use crate::simulator::CommandFault;
use crate::transport::StepPath;
use crate::value::name_command;

/// Something that goes wrong at one point of a run.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum FaultKind {
    /// The command fails and does nothing.
    Fails,
    /// The command does what it does, and fails all the same.
    HalfDone,
    /// It is done, and the connection is lost before that is known.
    Lost,
    /// It is not done, and nobody can tell.
    LostUndone,
    /// It does nothing until its limit.
    Hangs,
    /// Its node loses power before it begins.
    PowerBefore,
    /// Its node loses power before it begins, and is back after some minutes.
    PowerBeforeBack,
    /// Its node loses power while it is under way.
    PowerDuring,
    /// Its node loses power while it is under way, and is back after some minutes.
    PowerDuringBack,
    /// Its node loses power once it has ended.
    PowerAfter,
    /// Its node loses power once it has ended, and is back after some minutes.
    PowerAfterBack,
    /// The service that it starts crashes a minute later.
    Blinks,
    /// Another server becomes master or leader just before.
    MasterMoves,
    /// A disk of another node fails just before.
    DiskFails,
    /// Another node loses its power just before.
    HostFails,
    /// The network of another rack is cut just before, and heals after two minutes.
    RackCut,
    /// The person says no.
    Declines,
    /// The person says that the work is done, and it is not.
    NotDone,
    /// The process of the run is killed just before.
    KilledBefore,
    /// The process of the run is killed just after, before it knows what came of it.
    KilledAfter,
}

/// What a point of a run is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Crossing {
    /// A command that may change something.
    Act,
    /// A command that only looks.
    Probe,
    /// A question that a person answers.
    Question,
    /// Work that a person does, which the simulated cluster knows.
    Work,
}

/// A point of a run: a command, a probe or a question.
#[derive(Debug, Clone)]
pub struct Point {
    /// Its number, from 1.
    pub number: usize,
    /// How many events were told before it.
    pub(super) told: usize,
    /// Time since the run began.
    pub at: Duration,
    /// What it is.
    pub crossing: Crossing,
    /// The statement that it belongs to.
    pub path: StepPath,
    /// On which node.
    pub node: Option<NodeName>,
    /// The command, or the question.
    pub words: String,
    /// The service that the command starts.
    pub starts: Option<String>,
    /// The state of the cluster before it, roughly.
    pub coarse: u64,
    /// The state of the cluster and of the run before it.
    pub exact: u64,
    /// What a resume would find after a kill right before it.
    pub killed: u64,
    /// What would strike nobody here.
    pub(super) idle: Vec<FaultKind>,
    /// What can go wrong elsewhere without the probe here telling of it.
    pub(super) foreseen: Vec<Foreseen>,
}

/// What a probe would say after something went wrong elsewhere.
#[derive(Debug, Clone)]
pub(super) struct Foreseen {
    pub fault: FaultKind,
    pub struck: Vec<String>,
    pub said: String,
}

impl FaultKind {
    /// All of them.
    pub(crate) const ALL: [FaultKind; 20] = [
        FaultKind::Fails,
        FaultKind::HalfDone,
        FaultKind::Lost,
        FaultKind::LostUndone,
        FaultKind::Hangs,
        FaultKind::PowerBefore,
        FaultKind::PowerBeforeBack,
        FaultKind::PowerDuring,
        FaultKind::PowerDuringBack,
        FaultKind::PowerAfter,
        FaultKind::PowerAfterBack,
        FaultKind::Blinks,
        FaultKind::MasterMoves,
        FaultKind::DiskFails,
        FaultKind::HostFails,
        FaultKind::RackCut,
        FaultKind::Declines,
        FaultKind::NotDone,
        FaultKind::KilledBefore,
        FaultKind::KilledAfter,
    ];

    /// The word for it in a schedule.
    pub fn word(self) -> &'static str {
        match self {
            FaultKind::Fails => "fails",
            FaultKind::HalfDone => "half-done",
            FaultKind::Lost => "lost",
            FaultKind::LostUndone => "lost-undone",
            FaultKind::Hangs => "hangs",
            FaultKind::PowerBefore => "power-before",
            FaultKind::PowerBeforeBack => "power-before-back",
            FaultKind::PowerDuring => "power-during",
            FaultKind::PowerDuringBack => "power-during-back",
            FaultKind::PowerAfter => "power-after",
            FaultKind::PowerAfterBack => "power-after-back",
            FaultKind::Blinks => "blinks",
            FaultKind::MasterMoves => "master-moves",
            FaultKind::DiskFails => "disk-fails",
            FaultKind::HostFails => "host-fails",
            FaultKind::RackCut => "rack-cut",
            FaultKind::Declines => "declines",
            FaultKind::NotDone => "not-done",
            FaultKind::KilledBefore => "killed-before",
            FaultKind::KilledAfter => "killed-after",
        }
    }

    /// What happens, as a clause.
    pub fn clause(self) -> &'static str {
        match self {
            FaultKind::Fails => "the step fails without changing anything",
            FaultKind::HalfDone => "the step takes effect, but reports a failure",
            FaultKind::Lost => "the step completes, but the connection is lost",
            FaultKind::LostUndone => "the connection is lost, and the step does not run",
            FaultKind::Hangs => "the step hangs until it times out",
            FaultKind::PowerBefore => "the node loses power before this step",
            FaultKind::PowerBeforeBack => {
                "the node loses power before this step, and is back after five minutes"
            }
            FaultKind::PowerDuring => "the node loses power during this step",
            FaultKind::PowerDuringBack => {
                "the node loses power during this step, and is back after five minutes"
            }
            FaultKind::PowerAfter => "the node loses power right after this step",
            FaultKind::PowerAfterBack => {
                "the node loses power right after this step, and is back after five minutes"
            }
            FaultKind::Blinks => "the service starts, and crashes a minute later",
            FaultKind::MasterMoves => "another server becomes master just before this step",
            FaultKind::DiskFails => "a disk fails on another node just before this step",
            FaultKind::HostFails => "another node loses power just before this step",
            FaultKind::RackCut => {
                "another rack is cut off from the network for two minutes, starting just before this step"
            }
            FaultKind::Declines => "the operator answers no",
            FaultKind::NotDone => "the operator confirms a manual step without performing it",
            FaultKind::KilledBefore => "quorate is killed before this step, and the run is resumed",
            FaultKind::KilledAfter => "quorate is killed after this step, and the run is resumed",
        }
    }

    /// Whether it can happen at a point.
    pub(crate) fn fits(self, point: &Point) -> bool {
        if point.idle.contains(&self) {
            return false;
        }
        match point.crossing {
            Crossing::Act => match self {
                FaultKind::Blinks => point.starts.is_some(),
                FaultKind::Declines | FaultKind::NotDone => false,
                // What belongs to no node cannot lose the power of one.
                _ => point.node.is_some() || !self.is_of_power(),
            },
            Crossing::Probe => matches!(
                self,
                FaultKind::LostUndone
                    | FaultKind::Hangs
                    | FaultKind::MasterMoves
                    | FaultKind::DiskFails
                    | FaultKind::HostFails
                    | FaultKind::RackCut
                    | FaultKind::KilledBefore
            ),
            Crossing::Work if self == FaultKind::NotDone => true,
            Crossing::Question | Crossing::Work => matches!(
                self,
                FaultKind::Declines
                    | FaultKind::MasterMoves
                    | FaultKind::DiskFails
                    | FaultKind::HostFails
                    | FaultKind::RackCut
                    | FaultKind::KilledBefore
                    | FaultKind::KilledAfter
            ),
        }
    }

    /// Whether it is no matter of the command and its node.
    pub(super) fn is_elsewhere(self) -> bool {
        matches!(
            self,
            FaultKind::MasterMoves | FaultKind::DiskFails | FaultKind::HostFails | FaultKind::RackCut
        )
    }

    /// Whether a node loses its power, that of the command.
    pub(super) fn is_of_power(self) -> bool {
        matches!(
            self,
            FaultKind::PowerBefore
                | FaultKind::PowerBeforeBack
                | FaultKind::PowerDuring
                | FaultKind::PowerDuringBack
                | FaultKind::PowerAfter
                | FaultKind::PowerAfterBack
        )
    }

    /// Whether the node is back later.
    pub(super) fn comes_back(self) -> bool {
        matches!(
            self,
            FaultKind::PowerBeforeBack | FaultKind::PowerDuringBack | FaultKind::PowerAfterBack
        )
    }

    /// Whether the process of the run is killed.
    pub(super) fn is_kill(self) -> bool {
        matches!(self, FaultKind::KilledBefore | FaultKind::KilledAfter)
    }

    /// What it is to the command itself.
    pub(super) fn command_fault(self) -> Option<CommandFault> {
        Some(match self {
            FaultKind::Fails => CommandFault::Fails,
            FaultKind::HalfDone => CommandFault::FailsAfter,
            FaultKind::Lost => CommandFault::ConnectionLostAfter,
            FaultKind::LostUndone => CommandFault::ConnectionLostBefore,
            FaultKind::Hangs => CommandFault::Hangs,
            FaultKind::PowerBefore | FaultKind::PowerBeforeBack => CommandFault::NodeDiesBefore,
            FaultKind::PowerDuring | FaultKind::PowerDuringBack => CommandFault::NodeDiesDuring,
            FaultKind::PowerAfter | FaultKind::PowerAfterBack => CommandFault::NodeDiesAfter,
            _ => return None,
        })
    }
}

/// One thing that goes wrong, and at which point.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Planned {
    /// The number of the point, from 1.
    pub point: usize,
    /// What goes wrong there.
    pub fault: FaultKind,
}

/// All that goes wrong in a run, in order.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Default)]
pub struct Schedule(pub Vec<Planned>);

impl Point {
    /// What can go wrong at it.
    pub fn faults(&self) -> impl Iterator<Item = FaultKind> {
        FaultKind::ALL.into_iter().filter(|fault| fault.fits(self))
    }
}

impl Schedule {
    /// The same with one thing more.
    pub fn with(&self, planned: Planned) -> Schedule {
        let mut all = self.0.clone();
        all.push(planned);
        Schedule(all)
    }

    /// What goes wrong at a point.
    pub fn at(&self, point: usize) -> impl Iterator<Item = FaultKind> {
        let here = self.0.iter().filter(move |planned| planned.point == point);
        here.map(|planned| planned.fault)
    }

    /// Without what could not go wrong at its point, or whose point never came.
    pub(super) fn as_it_came(&self, points: &[Arc<Point>]) -> Schedule {
        let mut all = self.0.clone();
        all.retain(|planned| {
            let point = planned.point.checked_sub(1).and_then(|index| points.get(index));
            point.is_some_and(|point| planned.fault.fits(point))
        });
        Schedule(all)
    }

    /// What cannot go wrong at the point where it is to, and what is done there.
    pub(super) fn find_misfit(&self, points: &[Arc<Point>]) -> Option<(Planned, String)> {
        let at = |planned: &Planned| points.get(planned.point.checked_sub(1)?);
        self.0.iter().find_map(|planned| {
            let point = at(planned).filter(|point| !planned.fault.fits(point))?;
            let kind = match point.crossing {
                Crossing::Act => "the command",
                Crossing::Probe => "the probe",
                Crossing::Question => "the question",
                Crossing::Work => "the work",
            };
            let fitting: Vec<&str> = point.faults().map(FaultKind::word).collect();
            let fitting = match fitting.is_empty() {
                true => "no fault applies there".to_owned(),
                false => format!("possible faults: {}", fitting.join(", ")),
            };
            Some((
                *planned,
                format!("{kind} `{}` ({fitting})", name_command(&point.words)),
            ))
        })
    }

    /// The first point at which something goes wrong; 0 when nothing does.
    pub fn first(&self) -> usize {
        self.0.iter().map(|planned| planned.point).min().unwrap_or(0)
    }

    /// The last point at which something goes wrong; 0 when nothing does.
    pub fn last(&self) -> usize {
        self.0.iter().map(|planned| planned.point).max().unwrap_or(0)
    }
}

impl fmt::Display for Schedule {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (index, planned) in self.0.iter().enumerate() {
            let comma = if index == 0 { "" } else { "," };
            write!(formatter, "{comma}{}:{}", planned.point, planned.fault.word())?;
        }
        Ok(())
    }
}

/// A text that is no schedule.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("`{text}` is not a valid fault: write POINT:FAULT, such as 17:lost; the faults are {known}")]
pub struct ScheduleError {
    text: String,
    known: String,
}

impl FromStr for Schedule {
    type Err = ScheduleError;

    fn from_str(text: &str) -> Result<Schedule, ScheduleError> {
        let read = |part: &str| -> Option<Planned> {
            let (point, word) = part.trim().split_once(':')?;
            let fault = FaultKind::ALL.into_iter().find(|fault| fault.word() == word)?;
            let point = point.parse().ok().filter(|point| *point > 0)?;
            Some(Planned { point, fault })
        };
        let all: Result<Vec<Planned>, ScheduleError> = text
            .split(',')
            .map(|part| {
                read(part).ok_or_else(|| ScheduleError {
                    text: part.to_owned(),
                    known: FaultKind::ALL.map(FaultKind::word).join(", "),
                })
            })
            .collect();
        let mut all = all?;
        all.sort();
        Ok(Schedule(all))
    }
}
