//! What the watch remembers of each unit.

use std::time::Duration;

use crate::check::meet;
use crate::journal::StepPlace;
use crate::library::RestartedUnit;
use crate::plan::ServiceTarget;
use crate::run::execution_context::ExecutionContext;
use crate::shell::Ended;

/// For how long a unit must run before it counts as up for good.
const PROBATION: Duration = Duration::from_secs(25);

#[derive(Debug, Clone)]
pub(super) struct Watched {
    pub name: String,
    pub subject: Subject,
    /// The names or patterns under which systemd knows it.
    pub units: Vec<String>,
    /// The step that has started it.
    pub place: StepPlace,
    pub as_root: bool,
    pub since: Duration,
    /// It must run for so long before the run ends.
    pub probation: Duration,
    /// The last look holds until then.
    pub fresh_until: Duration,
    /// The ids of its units' starts, when a look has last found it running.
    pub starts: Option<String>,
    /// Whether its own host is working on it, so that other hosts must not judge it.
    pub is_paused: bool,
    /// Whether a later step may have switched its host off.
    pub may_be_off: bool,
    /// Whether a boot or an outage has started it, so that it may have crashed before it came up.
    pub is_cold: bool,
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
            starts: None,
            is_paused: false,
            may_be_off: false,
            is_cold: context.outage.is_some(),
        }
    }

    pub fn is_ended_by(&self, ended: &Ended) -> bool {
        let is_interrupted = |unit: &str| ended.interrupted.iter().any(|name| meet(name, unit));
        self.units
            .iter()
            .any(|unit| ended.has(unit, meet) || is_interrupted(unit))
    }
}

pub(super) fn is_pattern(unit: &str) -> bool {
    unit.contains(['*', '?', '['])
}
