//! What the watch remembers of each unit.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::time::Duration;

use crate::check::meet;
use crate::inventory::NodeName;
use crate::journal::StepPlace;
use crate::library::RestartedUnit;
use crate::plan::{ServiceTarget, StepId};
use crate::run::execution_context::ExecutionContext;
use crate::shell::Ended;

#[derive(Debug, Clone, Default)]
pub(in crate::run::gate) struct WatchedUnits {
    /// By host, and by the name of the unit or the key of the service.
    pub(super) all: BTreeMap<(NodeName, String), Watched>,
    /// The members of pools and declared services that have passed their test after a change, by host and key.
    pub(super) members: BTreeMap<(NodeName, String), Watched>,
    /// The units that commands have stopped, and not started again.
    pub(super) stopped: BTreeSet<(NodeName, String)>,
    /// The units that were running when a command reloaded them.
    pub(super) reloaded: BTreeSet<(NodeName, String)>,
    /// The units that had crashed before a command restarted them. Their count may not have started again.
    pub(super) crashed: BTreeSet<(NodeName, String)>,
    /// The hosts that have booted, each with the units that were stopped or restarted since.
    pub(super) booted: BTreeMap<NodeName, Vec<String>>,
    /// For each `on`, the sets of services whose first host has stayed up.
    pub(super) proven: Rc<BTreeSet<(StepId, Vec<String>)>>,
}

/// For how long a unit must run before it counts as up for good.
const PROBATION: Duration = Duration::from_secs(25);

#[derive(Debug, Clone)]
pub(super) struct Watched {
    pub(super) name: String,
    pub(super) subject: Subject,
    /// The names or patterns under which systemd knows it.
    pub(super) units: Vec<String>,
    /// The step that has started it.
    pub(super) place: StepPlace,
    pub(super) as_root: bool,
    pub(super) since: Duration,
    /// It must run for so long before the run ends.
    pub(super) probation: Duration,
    /// The last look holds until then.
    pub(super) fresh_until: Duration,
    /// Whether its own host is working on it, so that other hosts must not judge it.
    pub(super) is_paused: bool,
    /// Whether a later step may have switched its host off.
    pub(super) may_be_off: bool,
    /// Whether a boot or an outage has started it, so that it may have crashed before it came up.
    pub(super) is_cold: bool,
}

#[derive(Debug, Clone)]
pub(super) enum Subject {
    /// Its own `status` tells, which also knows containers and instances.
    Service(ServiceTarget),
    Unit(RestartedUnit),
}

impl Watched {
    pub fn new(context: &ExecutionContext, name: String, subject: Subject, since: Duration) -> Watched {
        Watched {
            units: vec![name.clone()],
            name,
            subject,
            place: StepPlace {
                span: context.caller,
                ..context.place()
            },
            as_root: context.as_root,
            since,
            probation: PROBATION,
            fresh_until: Duration::ZERO,
            is_paused: false,
            may_be_off: false,
            is_cold: context.outage.is_some(),
        }
    }

    pub fn is_ended_by(&self, ended: &Ended) -> bool {
        let is_interrupted = |unit: &str| ended.interrupted.iter().any(|it| meet(it, unit));
        self.units
            .iter()
            .any(|unit| ended.has(unit, meet) || is_interrupted(unit))
    }
}
