//! Whether a fault is final. This file asks no host, reads no clock, and knows nothing of the run.

use std::fmt;
use std::time::Duration;

use crate::inventory::{Installation, NodeName};
use crate::library::{Difference, Health, HostState};

/// The names for `--override`.
pub const HOST_DIFFERS: &str = "host-differs";
pub const CRASH_LOOP: &str = "crash-loop";

/// How long a service may be down, or sshd refuse logins, between the stop and the start of a restart.
const RESTART_GAP: Duration = Duration::from_secs(10);
/// How long a host may take to start its services and open their ports.
const START: Duration = Duration::from_secs(5 * 60);

pub(super) const STATE_UNREAD: &str = "its state cannot be read";

/// What the watch waits for.
#[derive(Debug, Clone, Copy)]
pub(super) enum Concern {
    Differences,
    Mounts,
    Flaws,
    Login,
    Member,
    Units,
}

impl Concern {
    /// How long a fault may last. `timeout` is that of `--timeout`, which may give a slow host more time to start.
    pub fn patience(self, timeout: Duration) -> Duration {
        match self {
            Concern::Differences | Concern::Mounts | Concern::Units => START.max(timeout),
            // A name server or a test may be slow once.
            Concern::Flaws => Duration::from_secs(10),
            Concern::Login => RESTART_GAP,
            // Longer than an election.
            Concern::Member => Duration::from_secs(30),
        }
    }

    pub fn awaited(self) -> &'static str {
        match self {
            Concern::Differences | Concern::Flaws => "the host is as before",
            Concern::Mounts => "its mounts are back",
            Concern::Login => "a new login works",
            Concern::Member => "the member is up",
            Concern::Units => "the restarted units stay up",
        }
    }
}

/// What one look has found wrong with a host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Fault {
    /// There is at least one.
    Differences {
        found: Vec<Difference>,
        is_booting: bool,
    },
    /// The mount is needed by a unit that the run is about to start.
    LateMount(Difference),
    Unreadable(String),
    Flaws(String),
    LostLogin(String),
    /// The host no longer counts as up in this service.
    LostMember(String),
    /// A unit or service that the run has started.
    Unit {
        name: String,
        health: Health,
    },
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Verdict {
    Well,
    /// It may pass, so the run waits while its patience lasts.
    Pending,
    Broken,
}

/// `waited` is the time since the first look.
pub(super) fn judge(fault: Option<&Fault>, waited: Duration) -> Verdict {
    let is_final = match fault {
        None => return Verdict::Well,
        Some(Fault::Differences { found, is_booting }) => are_final(found, *is_booting, waited),
        Some(Fault::Unreadable(_)) => waited >= RESTART_GAP,
        Some(Fault::Unit { health, .. }) => match health {
            Health::Running | Health::Settled => return Verdict::Well,
            Health::Starting | Health::Unknown => false,
            Health::Crashed | Health::Ended | Health::Failing => true,
        },
        Some(Fault::LateMount(_) | Fault::Flaws(_) | Fault::LostLogin(_) | Fault::LostMember(_)) => false,
    };
    if is_final {
        Verdict::Broken
    } else {
        Verdict::Pending
    }
}

/// Whether more waiting will not mend these differences.
fn are_final(found: &[Difference], is_booting: bool, waited: Duration) -> bool {
    let has_had_time = !is_booting && waited >= RESTART_GAP;
    found.iter().any(|difference| match difference {
        Difference::CrashLoop(_) | Difference::Shutdown => true,
        Difference::Failed(_) => !is_booting,
        Difference::Stopped(_) | Difference::NotFound(_) | Difference::Full(_) => has_had_time,
        // A service that has only just started may be about to mount it.
        Difference::Mount(_) | Difference::ReadOnly(_) => {
            has_had_time && found.iter().all(|other| other.unit().is_none())
        }
        _ => false,
    })
}

impl Fault {
    pub fn override_name(&self) -> &'static str {
        match self {
            Fault::Unit { .. } => CRASH_LOOP,
            _ => HOST_DIFFERS,
        }
    }

    /// Whether the run's own connection may be the only way in.
    pub fn has_lost_login(&self) -> bool {
        matches!(self, Fault::LostLogin(_) | Fault::Unreadable(_))
    }

    /// Why the host has failed.
    pub fn message(&self, node: &NodeName) -> String {
        let differs = |what: &dyn fmt::Display| format!("{node} is not as it was before: {what}");
        match self {
            Fault::Differences { found, .. } => {
                let found: Vec<String> = causes(found).iter().map(ToString::to_string).collect();
                differs(&found.join("; "))
            }
            Fault::LateMount(_) | Fault::Flaws(_) | Fault::LostMember(_) => differs(self),
            Fault::Unreadable(why) => format!("the state of {node} can no longer be read: {why}"),
            Fault::LostLogin(why) => format!("a new login to {node} fails: {why}"),
            Fault::Unit { name, health } => match health {
                Health::Unknown => {
                    format!("cannot confirm that {name} has stayed up, because {node} does not answer")
                }
                Health::Starting => format!("{name} has not finished starting on {node}"),
                Health::Failing => {
                    format!("{name} no longer works on {node}, although it did after the work there")
                }
                Health::Ended => format!("{name} is not running on {node}, although this run started it"),
                _ => format!("{name} has crashed on {node} since this run started it"),
            },
        }
    }
}

/// Why the run still waits.
impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Fault::Differences { found, .. } => {
                found.iter().take(1).try_for_each(|first| first.fmt(formatter))
            }
            Fault::LateMount(mount) => mount.fmt(formatter),
            Fault::Unreadable(text) | Fault::Flaws(text) | Fault::LostLogin(text) => text.fmt(formatter),
            Fault::LostMember(service) => write!(formatter, "{service} no longer counts as up"),
            Fault::Unit { name, .. } => name.fmt(formatter),
        }
    }
}

/// Leaves out the units that have only just started, unless nothing else is wrong.
pub(super) fn causes(found: &[Difference]) -> Vec<&Difference> {
    let is_young = |difference: &Difference| matches!(difference, Difference::Unsteady(_));
    let are_all_young = found.iter().all(is_young);
    found
        .iter()
        .filter(|difference| are_all_young || !is_young(difference))
        .collect()
}

/// The first thing that has ended, if nothing has failed and nothing is starting. That may be meant.
pub(super) fn find_ended(found: &[Difference]) -> Option<&Difference> {
    let has_ended = |difference: &Difference| {
        matches!(
            difference,
            Difference::Stopped(_) | Difference::NotFound(_) | Difference::Program(_) | Difference::Port(_)
        )
    };
    found.first().filter(|_| found.iter().all(has_ended))
}

/// The flaws that are new in a reading.
pub(super) fn new_flaws(installation: &Installation, before: &HostState, now: &HostState) -> Option<Fault> {
    let flaws = now
        .flaws_since(before)
        .filter(|flaw| !installation.ignores(&flaw.name));
    let texts: Vec<&str> = flaws.map(|flaw| flaw.text.as_str()).collect();
    (!texts.is_empty()).then(|| Fault::Flaws(texts.join("; ")))
}

#[cfg(test)]
mod tests {
    use super::Verdict::{Broken, Pending, Well};
    use super::*;

    fn differences(found: &[fn(String) -> Difference], is_booting: bool) -> Fault {
        let found = found.iter().map(|kind| kind("a.service".to_owned())).collect();
        Fault::Differences { found, is_booting }
    }

    fn unit(health: Health) -> Fault {
        let name = "a.service".to_owned();
        Fault::Unit { name, health }
    }

    #[test]
    fn a_fault_is_final_only_if_waiting_cannot_mend_it() {
        use Difference::{CrashLoop, Failed, Mount, Port, Starting, Stopped};
        // Each fault with its verdicts after 9 and 10 seconds.
        let table = [
            (differences(&[CrashLoop], true), [Broken, Broken]),
            (differences(&[Failed], false), [Broken, Broken]),
            (differences(&[Failed], true), [Pending, Pending]),
            (differences(&[Stopped], false), [Pending, Broken]),
            (differences(&[Stopped], true), [Pending, Pending]),
            (differences(&[Port], false), [Pending, Pending]),
            (differences(&[Port, Failed], false), [Broken, Broken]),
            (differences(&[Mount], false), [Pending, Broken]),
            (differences(&[Mount, Starting], false), [Pending, Pending]),
            (Fault::LateMount(Mount("/srv".to_owned())), [Pending, Pending]),
            (Fault::Unreadable(String::new()), [Pending, Broken]),
            (Fault::Flaws(String::new()), [Pending, Pending]),
            (Fault::LostLogin(String::new()), [Pending, Pending]),
            (Fault::LostMember(String::new()), [Pending, Pending]),
            (unit(Health::Running), [Well, Well]),
            (unit(Health::Settled), [Well, Well]),
            (unit(Health::Starting), [Pending, Pending]),
            (unit(Health::Unknown), [Pending, Pending]),
            (unit(Health::Crashed), [Broken, Broken]),
            (unit(Health::Ended), [Broken, Broken]),
            (unit(Health::Failing), [Broken, Broken]),
        ];
        for (fault, expected) in table {
            let verdicts = [9, 10].map(|seconds| judge(Some(&fault), Duration::from_secs(seconds)));
            assert_eq!(verdicts, expected, "{fault:?}");
        }
        assert_eq!(judge(None, Duration::ZERO), Well);
    }
}
