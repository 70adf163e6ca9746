//! What quorate promises of every run, and what is broken now.

use std::collections::BTreeSet;
use std::time::Duration;

use crate::simulator::Vitals;
use crate::simulator::pstorage::harm::Harm;

/// A promise of the tool that a run must not break.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Promise {
    /// A majority of the metadata servers is never lost outside `outage`.
    Majority,
    /// No chunk falls under its minimum of replicas outside `outage`.
    Replicas,
    /// No data is lost.
    Data,
    /// Clients never hang outside `outage`.
    Clients,
    /// No node is rebooted by its watchdog outside `outage`.
    Watchdog,
    /// No older server stands under a newer master where that is a danger.
    Order,
    /// What the report says is what the cluster is.
    Report,
    /// Done is done, and what a run that gives up has stopped runs again.
    Ending,
    /// A resume ends well, and nothing is done twice.
    Resume,
    /// The run comes to an end.
    End,
    /// The run begins its work when nothing goes wrong.
    Refused,
    /// The run ends well when nothing goes wrong.
    Unbroken,
    /// What the runbook promises itself: a guard.
    Stated(String),
}

impl Promise {
    /// What has come of it, as a sentence without its end.
    pub fn broken(&self) -> &'static str {
        match self {
            Promise::Majority => "the metadata servers lose their majority with no outage declared",
            Promise::Replicas => "chunks fall below their minimum number of replicas with no outage declared",
            Promise::Data => "data is lost",
            Promise::Clients => "clients hang for more than a minute with no outage declared",
            Promise::Watchdog => "a watchdog reboots a node with no outage declared",
            Promise::Order => "a server runs an older version than its master",
            Promise::Report => "the report does not match the cluster's actual state",
            Promise::Ending => "the run leaves the cluster in a worse state",
            Promise::Resume => "the resumed run does not finish correctly",
            Promise::End => "the run never finishes",
            Promise::Refused => "the run stops before its first change, even without a fault",
            Promise::Unbroken => "the run fails even without a fault",
            Promise::Stated(_) => "a runbook's `promise` is broken with no outage declared",
        }
    }

    /// The word for it, for machines.
    pub fn word(&self) -> &'static str {
        match self {
            Promise::Majority => "majority",
            Promise::Replicas => "replicas",
            Promise::Data => "data",
            Promise::Clients => "clients",
            Promise::Watchdog => "watchdog",
            Promise::Order => "order",
            Promise::Report => "report",
            Promise::Ending => "ending",
            Promise::Resume => "resume",
            Promise::End => "end",
            Promise::Refused => "refused",
            Promise::Unbroken => "unbroken",
            Promise::Stated(_) => "stated",
        }
    }

    /// Whether it may be broken inside an outage.
    pub(super) fn is_lifted_by_outage(&self) -> bool {
        !matches!(self, Promise::Data | Promise::Order)
    }
}

/// What is broken at a time, where so many nodes had been rebooted before.
pub(super) fn broken_now(vitals: &Vitals, reboots: usize, now: Duration) -> BTreeSet<Promise> {
    let broken = STORAGE_PROMISES
        .iter()
        .filter(|(_, harm)| harm.is_done(vitals, reboots, now));
    broken.map(|(promise, _)| promise.clone()).collect()
}

/// The promises that the model of the storage judges.
pub(super) static STORAGE_PROMISES: [(Promise, Harm); 6] = [
    (Promise::Majority, Harm::Majority),
    (Promise::Replicas, Harm::Replicas),
    (Promise::Data, Harm::Data),
    (Promise::Clients, Harm::Clients),
    (Promise::Watchdog, Harm::Watchdog),
    (Promise::Order, Harm::Order),
];
