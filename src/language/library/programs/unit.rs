//! What a service's commands do on a host with systemd, beyond their text.

use std::sync::LazyLock;

use crate::inventory::Installation;
use crate::lazy_regex::LazyRegex;
use crate::value::{CommandKind, CommandLine};

/// The shell functions that stand before each command of a service on a real host.
pub static UNIT_PROGRAM: LazyLock<String> = LazyLock::new(|| {
    let lines = include_str!("shell/unit.sh").lines().map(str::trim);
    let code = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    code.flat_map(|line| [line, "\n"]).collect()
});

/// The answer of a service's `status`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnitState {
    Running,
    /// It runs, but systemd restarted it after a crash in the last two minutes.
    Crashed,
    Stopped,
    /// It does not run now, but its socket starts it for the next client.
    OnDemand,
    /// Its instances run, except those that had already failed before quorate last stopped or restarted it.
    Degraded,
    /// It is starting or stopping, or waits for its turn in a boot.
    Changing,
    /// The unit or container, or the program that manages it, does not exist.
    Missing,
    /// Anything else, such as instances of which only some run.
    Unknown,
}

impl UnitState {
    /// # Source
    ///
    /// Linux Standard Base, "Init Script Actions": 0 running, 1 and 2 dead, 3 not running, 4 unknown. It reserves 150
    /// to 199 for applications; `unit.sh` uses these.
    pub fn of_status(status: i32) -> UnitState {
        match status {
            0 => UnitState::Running,
            1..=3 => UnitState::Stopped,
            4 | 126 | 127 => UnitState::Missing,
            150 => UnitState::OnDemand,
            151 => UnitState::Changing,
            153 => UnitState::Crashed,
            154 => UnitState::Degraded,
            _ => UnitState::Unknown,
        }
    }

    /// Whether the service runs; `None` if neither a stop nor a start may be skipped.
    pub fn runs(self) -> Option<bool> {
        match self {
            UnitState::Running | UnitState::Crashed => Some(true),
            UnitState::Stopped => Some(false),
            _ => None,
        }
    }

    pub fn serves(self) -> bool {
        matches!(
            self,
            UnitState::Running | UnitState::Crashed | UnitState::OnDemand | UnitState::Degraded
        )
    }
}

/// Lists the names, addresses, units and containers of a host.
pub const SURVEY_PROGRAM: &str = include_str!("shell/survey.sh");

/// Finds the unit in which a server really runs.
pub const SERVER_UNIT_PROGRAM: &str = include_str!("shell/server_unit.sh");

/// What may stand before a question about a unit, and answer it without asking systemd.
///
/// systemd keeps a link from the start of a unit until it has stopped or failed. That is enough for a rough status, and for a
/// service whose `works` tells the rest.
pub fn write_shortcut(command: &CommandLine, installation: &Installation) -> Option<String> {
    static QUESTION: LazyRegex =
        LazyRegex::new(r"^systemctl (?:status|is-active(?: --quiet)?) ([A-Za-z0-9][-A-Za-z0-9_.:@]*)$");
    if !matches!(
        command.kind,
        CommandKind::RoughStatus | CommandKind::DeclaredHealth
    ) {
        return None;
    }
    let unit = QUESTION
        .captures(command.as_str())?
        .get(1)?
        .as_str()
        .trim_end_matches(".service");
    let mut services = installation.services.iter();
    let is_beside_works = services
        .clone()
        .all(|service| service.works.as_deref() != Some(command.as_str()))
        && services.any(|service| service.unit.as_deref() == Some(unit) && service.works.is_some());
    (command.kind == CommandKind::RoughStatus || is_beside_works).then(|| {
        format!("[ ! -h /run/systemd/units/invocation:{unit}.service ] || {{ echo active; exit 0; }}; ")
    })
}
