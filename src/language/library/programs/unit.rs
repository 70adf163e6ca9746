//! What a service's commands do on a host with systemd, beyond their text.

use std::sync::LazyLock;

use crate::inventory::Installation;
use crate::lazy_regex::LazyRegex;
use crate::value::{CommandKind, CommandLine, quote};

/// The shell functions that stand before each command of a service on a real host.
pub static UNIT_PROGRAM: LazyLock<String> =
    LazyLock::new(|| super::without_comments(include_str!("shell/unit.sh")));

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

/// Succeeds from the start of a unit until it has stopped or failed, without asking systemd.
pub fn write_start_test(unit: &str) -> String {
    let link = format!(
        "/run/systemd/units/invocation:{}.service",
        unit.trim_end_matches(".service")
    );
    format!("[ -h {} ]", quote(&link))
}

/// The unit of a question for which that test is a sufficient yes: a rough status, or the test of a unit whose `works` tells
/// the rest.
pub fn find_roughly_asked<'c>(command: &'c CommandLine, installation: &Installation) -> Option<&'c str> {
    static QUESTION: LazyRegex =
        LazyRegex::new(r"^systemctl (?:status|is-active(?: --quiet)?) ([A-Za-z0-9][-A-Za-z0-9_.:@]*)$");
    if !matches!(
        command.kind,
        CommandKind::RoughStatus | CommandKind::DeclaredHealth
    ) {
        return None;
    }
    let unit = QUESTION.captures(command.as_str())?.get(1)?.as_str();
    let services = &installation.services;
    let is_works = services
        .iter()
        .any(|service| service.works.as_deref() == Some(command.as_str()));
    let has_works = services
        .iter()
        .any(|service| service.unit.as_deref() == Some(unit) && service.works.is_some());
    (command.kind == CommandKind::RoughStatus || (has_works && !is_works)).then_some(unit)
}
