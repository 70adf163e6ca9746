use miette::Diagnostic;
use thiserror::Error;

use super::holder::HolderKind;
use super::seat::{Age, IN_ETCD};
use super::survey::Sighting;
use crate::value::write_duration;

const WAIT_FOR_HOLDER: &str = "wait for that run to end";

/// Why there is no lock, or no longer.
#[derive(Debug, Clone, Error, Diagnostic, PartialEq, Eq)]
pub enum LockError {
    /// Somebody else holds it.
    #[error("{}", describe_held(cluster, by, *seat_count, seats))]
    #[diagnostic(code(lock::held), help("{}", by.advise(&HoldingRun::Stranger)))]
    Held {
        /// The cluster.
        cluster: String,
        /// Who.
        by: Box<Sighting>,
        /// How many seats the lock has.
        seat_count: usize,
        /// What they are.
        seats: &'static str,
    },

    /// Too few of its seats answer.
    #[error(
        "{}{}",
        format!("the maintenance lock of {cluster} cannot be taken: {why}", why = describe_silence(*answered, *seat_count, *needed, seats)),
        list_silent(silent)
    )]
    #[diagnostic(code(lock::no_majority), help("{}", advise_silence(seats)))]
    NoMajority {
        /// The cluster.
        cluster: String,
        /// How many answered.
        answered: usize,
        /// How many seats the lock has.
        seat_count: usize,
        /// How many must answer.
        needed: usize,
        /// What they are.
        seats: &'static str,
        /// Those that did not answer, and why.
        silent: Vec<(String, String)>,
    },

    /// Enough of its seats are nobody else's, and cannot be ours.
    #[error(
        "{}{}",
        format!("the maintenance lock of {cluster} could not be taken{over}: acquired on {held} of \
            {seat_count} {seats} (needed: {needed})", over = if *is_taken_over { " over" } else { "" }),
        list_silent(silent)
    )]
    #[diagnostic(code(lock::not_taken), help("{}", advise_not_taken(*is_taken_over)))]
    NotTaken {
        /// The cluster.
        cluster: String,
        /// Whether it is somebody else's.
        is_taken_over: bool,
        /// How many are ours.
        held: usize,
        /// How many seats the lock has.
        seat_count: usize,
        /// How many must be ours.
        needed: usize,
        /// What they are.
        seats: &'static str,
        /// Those that did not do it, and why.
        silent: Vec<(String, String)>,
    },

    /// It was held and is not any more.
    #[error("the maintenance lock of {cluster} was lost, so the run is stopping: {why}")]
    #[diagnostic(
        code(lock::lost),
        help(
            "{}",
            "the current step was allowed to finish; find out who holds the lock now before you do \
             anything else"
        )
    )]
    Lost {
        /// The cluster.
        cluster: String,
        /// What became of it.
        why: String,
    },
}

impl LockError {
    /// What to do about it.
    pub fn advice(&self) -> Option<String> {
        self.help().map(|help| help.to_string())
    }

    /// The other name under which somebody works on the same nodes, if that is why it was refused.
    pub fn other_name(&self) -> Option<&str> {
        match self {
            LockError::Held { by, .. } => by.holder.cluster.as_deref(),
            _ => None,
        }
    }
}

fn describe_held(cluster: &str, by: &Sighting, seat_count: usize, seats: &str) -> String {
    let holder = &by.holder;
    let reason = holder.reason.as_deref().unwrap_or("none given");
    let degraded = match &holder.degraded {
        Some(why) => format!("\n  degraded: {why}"),
        None => String::new(),
    };
    let other = match &holder.cluster {
        Some(name) => format!(", under the cluster name {name} (same nodes)"),
        None => String::new(),
    };
    format!(
        "{cluster} is locked for maintenance by {}{other}\n  runbook:  {}\n  run:      {}\n  reason:   {reason}\n  since:    {}\n  lease:    {}, {}\n  held {}{degraded}",
        holder.owner,
        holder.runbook,
        holder.run,
        holder.since,
        write_duration(holder.lease),
        describe_age(by),
        describe_seats(by.seat_count, seat_count, seats)
    )
}

fn describe_seats(count: usize, seat_count: usize, seats: &str) -> String {
    match seats {
        IN_ETCD => "in:  etcd".to_owned(),
        _ => format!("on:  {count} of {seat_count} {seats}"),
    }
}

fn describe_silence(answered: usize, seat_count: usize, needed: usize, seats: &str) -> String {
    match seats {
        IN_ETCD => "etcd does not answer".to_owned(),
        _ => format!("{answered} of {seat_count} {seats} answered (needed: {needed})"),
    }
}

fn advise_silence(seats: &str) -> String {
    match seats {
        IN_ETCD => {
            "if etcd cannot be restored, check that nobody else is working on the cluster, then pass `--degraded-lock \"why\"` to continue without a lock"
                .to_owned()
        }
        _ => format!("if a majority cannot be restored, `{option}` takes the lock on the nodes that answer; \
            first check that nobody else is working on the cluster, because someone else could take the \
            lock on the remaining nodes at the same time", option = "--degraded-lock \"why\"")
    }
}

fn advise_not_taken(is_taken_over: bool) -> String {
    if is_taken_over {
        "the partly acquired lock has been released; a lock file can be replaced only by its owner \
            or by root"
            .to_owned()
    } else {
        format!(
            "fix the nodes listed above; if this runbook is meant to fix them, check that \
            nobody else is working on the cluster, then pass `{option}` to lock only the nodes that can \
            hold the lock",
            option = "--degraded-lock \"why\""
        )
    }
}

fn describe_age(by: &Sighting) -> String {
    let is_over = by.is_past();
    match by.age {
        Age::Ago(length) if is_over => format!(
            "not renewed for {length}: the process holding the lock has probably died",
            length = write_duration(length)
        ),
        Age::Ago(length) => format!("renewed {length} ago", length = write_duration(length)),
        Age::OverLease => "expired: the process holding the lock has probably died".to_owned(),
    }
}

/// What is known here of the run that holds a lock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum HoldingRun {
    /// Nothing: it is another machine's, or another user's.
    Stranger,
    /// This process of this machine carries it out.
    Alive(String),
    /// It was interrupted, and can be resumed here.
    BrokenOff,
    /// It is the run that was to be resumed, and somebody resumes it on another machine.
    Elsewhere,
    /// It has ended, and cannot be resumed.
    Over,
}

impl Sighting {
    /// What to do about a lock that somebody holds; each way leads on.
    pub fn advise(&self, run: &HoldingRun) -> String {
        // After a handover the place where the run continues follows its name, which has no blank.
        let (name, place) = self.holder.run.split_once(' ').unwrap_or((&self.holder.run, ""));
        let take_over = format!("take the lock over: {option}", option = "--take-over \"why\"");
        match run {
            HoldingRun::Alive(process) => {
                return format!(
                    "{} (process {process} on this machine), or stop that process and resume the run:\n  quorate resume {name}\nor {take_over}",
                    WAIT_FOR_HOLDER
                );
            }
            HoldingRun::BrokenOff => {
                return format!(
                    "that run was interrupted; resume it:\n  quorate resume {name}\nor {take_over}"
                );
            }
            HoldingRun::Over => {
                return format!("that run ended without releasing the lock; {take_over}");
            }
            HoldingRun::Stranger | HoldingRun::Elsewhere => {}
        }
        let first = if self.is_past() {
            "check the nodes for changes that the run left behind"
        } else {
            WAIT_FOR_HOLDER
        };
        if *run == HoldingRun::Elsewhere {
            return format!("{first} (it is still running {place}), or {take_over}");
        }
        let place = if place.is_empty() {
            String::new()
        } else {
            format!(" {place}")
        };
        let resume = match self.holder.kind {
            HolderKind::Run => {
                format!("; if it is your own run, continue it{place}:\n  quorate resume {name}\nor")
            }
            HolderKind::Prompt | HolderKind::Script => "; or".to_owned(),
        };
        format!("{first}{resume} {take_over}")
    }
}

fn list_silent(silent: &[(String, String)]) -> String {
    silent
        .iter()
        .map(|(name, why)| format!("\n  {name}: {why}"))
        .collect()
}
