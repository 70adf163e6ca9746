//! Whether a unit has stayed up since the work has started it.

use super::HostState;

const LAUNCHED: &str = "InactiveExitTimestampMonotonic";

/// What a look at such a unit shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Health {
    Running,
    Starting,
    /// It has failed, or systemd has restarted it.
    Crashed,
    /// It has stopped without an error, and nothing says that it should.
    Ended,
    /// It runs, but fails the inventory's `works` command.
    Failing,
    /// There is nothing to watch: it was never started, or is no daemon.
    Settled,
    Unknown,
}

/// What is known of a unit from before a look.
#[derive(Debug, Clone, Default)]
pub struct RestartedUnit {
    /// `None` until the next look, where earlier crashes are expected.
    crashes: Option<u64>,
    /// Whether it ran before the work, so that it is meant to run.
    has_run: bool,
    /// Whether the runbook may have ended it, or never started it, so that only a crash counts.
    may_end: bool,
    /// When it had last been started before the command, which may not have reached it.
    former_launch: Option<String>,
    /// When it became active. Before version 235 systemd counts no crashes, so only that shows one.
    active_since: Option<u64>,
    /// Whether it was only reloaded, so that the time since its start proves nothing.
    is_reloaded: bool,
}

impl RestartedUnit {
    /// A unit that must run, and that has crashed so often.
    pub fn running(crashes: u64) -> RestartedUnit {
        RestartedUnit {
            crashes: Some(crashes),
            has_run: true,
            ..RestartedUnit::default()
        }
    }

    /// A unit that a command is about to start or restart; `None` if the host cannot show it.
    pub fn before_command(name: &str, before: &HostState) -> Option<RestartedUnit> {
        let unit = before.unit(name)?;
        Some(RestartedUnit {
            // A restart sets the count back, unless it arrives during a crash loop. Then `count_from` has the answer.
            crashes: Some(0),
            has_run: unit.runs(),
            former_launch: unit.0.get(LAUNCHED).cloned(),
            ..RestartedUnit::default()
        })
    }

    /// A unit that a command is about to reload; `None` unless it runs.
    pub fn before_reload(name: &str, before: &HostState) -> Option<RestartedUnit> {
        let unit = before.unit(name).filter(|unit| unit.runs())?;
        Some(RestartedUnit {
            is_reloaded: true,
            ..RestartedUnit::running(unit.restarts())
        })
    }

    pub fn has_crashed(name: &str, state: &HostState) -> bool {
        state.unit(name).is_some_and(|unit| unit.restarts() > 0)
    }

    /// Up to version 256, systemd keeps the count of a unit that waits for its next try (`service_stop` in its service.c).
    /// So only a rise after the command is a crash.
    pub fn count_from(&mut self, name: &str, after: &HostState) {
        self.crashes = after.unit(name).map(|unit| unit.restarts());
    }

    pub fn is_reloaded(&self) -> bool {
        self.is_reloaded
    }

    /// A unit of which nothing is known, not even that it exists.
    pub fn unseen() -> RestartedUnit {
        RestartedUnit {
            may_end: true,
            ..RestartedUnit::default()
        }
    }

    pub fn allow_end(&mut self) {
        self.may_end = true;
    }

    /// It may crash for want of its network or its peers. Only crashes after the next look count.
    pub fn allow_crashes(&mut self) {
        (self.crashes, self.active_since) = (None, None);
    }

    pub fn has_run(&self) -> bool {
        self.has_run
    }

    /// The runbook has stopped it, so it had run.
    pub fn expect_running(&mut self) {
        (self.has_run, self.former_launch) = (true, None);
    }

    /// An earlier step has started it, so it counts even if this command leaves it alone.
    pub fn keep_watching(&mut self) {
        self.former_launch = None;
    }

    /// Returns whether it must run after the boot.
    pub fn note_boot(&mut self) -> bool {
        self.allow_crashes();
        self.former_launch = None;
        self.has_run && !self.may_end
    }

    /// `is_stopped` says whether the runbook has stopped a unit.
    pub fn look(&mut self, name: &str, now: &HostState, is_stopped: impl Fn(&str) -> bool) -> Health {
        let Some(unit) = now.unit(name) else {
            return if self.may_end {
                Health::Settled
            } else {
                Health::Unknown
            };
        };
        if !unit.is_starting() && self.former_launch.as_deref() == Some(unit.get(LAUNCHED)) {
            return Health::Settled;
        }
        if unit.has_failed()
            || self.crashes.is_some_and(|it| unit.restarts() > it)
            || unit.get("SubState").starts_with("auto-restart")
        {
            return Health::Crashed;
        }
        self.crashes = Some(unit.restarts());
        if unit.get("Type") == "oneshot" || unit.is_job() {
            return Health::Settled;
        }
        if unit.is_starting() {
            return Health::Starting;
        }
        if unit.runs() && unit.is_service() {
            let first = *self
                .active_since
                .get_or_insert(unit.started().unwrap_or_default());
            let is_uncounted = unit.get("NRestarts").is_empty() && !unit.is_on_demand();
            if is_uncounted && unit.started().is_some_and(|it| it != first) {
                return Health::Crashed;
            }
            return Health::Running;
        }
        let may_end = self.may_end
            || unit.get("ActiveState") != "inactive"
            || unit.is_on_demand()
            || unit.needed().any(is_stopped);
        if may_end || !(self.has_run || unit.is_enabled()) {
            return Health::Settled;
        }
        Health::Ended
    }
}
