//! The verbs that quorate itself calls around a host's work.

use super::{
    ON_CHANGING_BLOCK, ON_FAILING_HOST, ON_FIRST_RETURN, ON_HAND_OVER, ON_KEEP, ON_LEAVE, ON_LEAVE_ALERTS,
    ON_LEAVE_HOST, ON_LEAVE_POOLS, ON_PUT_BACK,
};

/// What such a verb is for. The constant with its name says when it is called.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Hook {
    HandOver,
    LeaveService,
    LeaveHost,
    LeaveAlerts,
    LeavePools,
    Keep,
    PutBack,
    ChangingBlock,
    FailingHost,
    FirstReturn,
}

impl Hook {
    pub fn named(verb: &str) -> Option<Hook> {
        match verb {
            ON_LEAVE_HOST => Some(Hook::LeaveHost),
            ON_LEAVE_ALERTS => Some(Hook::LeaveAlerts),
            ON_LEAVE_POOLS => Some(Hook::LeavePools),
            ON_PUT_BACK => Some(Hook::PutBack),
            ON_CHANGING_BLOCK => Some(Hook::ChangingBlock),
            ON_FAILING_HOST => Some(Hook::FailingHost),
            ON_FIRST_RETURN => Some(Hook::FirstReturn),
            _ if verb.starts_with(ON_LEAVE) => Some(Hook::LeaveService),
            _ if verb.starts_with(ON_HAND_OVER) => Some(Hook::HandOver),
            _ if verb.starts_with(ON_KEEP) => Some(Hook::Keep),
            _ => None,
        }
    }

    /// Whether a host leaves by it, as by a drain.
    pub fn leaves(self) -> bool {
        matches!(
            self,
            Hook::LeaveService | Hook::LeaveHost | Hook::LeaveAlerts | Hook::LeavePools
        )
    }

    /// Whether it is part of taking a host out.
    pub fn takes_out(self) -> bool {
        self.leaves() || matches!(self, Hook::HandOver | Hook::Keep)
    }

    /// Whether it moves none of the host's work away.
    pub fn only_silences_or_drains(self) -> bool {
        matches!(self, Hook::LeaveAlerts | Hook::LeavePools | Hook::Keep)
    }
}

/// The hooks around a step.
#[derive(Debug, Clone, Copy, Default)]
pub struct HookSet(u16);

impl HookSet {
    const ALL: [Hook; 10] = [
        Hook::HandOver,
        Hook::LeaveService,
        Hook::LeaveHost,
        Hook::LeaveAlerts,
        Hook::LeavePools,
        Hook::Keep,
        Hook::PutBack,
        Hook::ChangingBlock,
        Hook::FailingHost,
        Hook::FirstReturn,
    ];

    /// For a reader of events or requests, which has only the parts of a step's path. A run knows its hooks.
    pub fn of_path<'p>(parts: impl Iterator<Item = &'p str>) -> HookSet {
        let mut hooks = HookSet::default();
        for hook in parts.filter_map(|part| Hook::named(part.split(' ').next()?)) {
            hooks.insert(hook);
        }
        hooks
    }

    pub fn insert(&mut self, hook: Hook) {
        self.0 |= 1 << hook as u16;
    }

    pub fn contains(self, hook: Hook) -> bool {
        self.0 & (1 << hook as u16) != 0
    }

    pub fn any(self, is_wanted: impl Fn(Hook) -> bool) -> bool {
        HookSet::ALL
            .into_iter()
            .any(|hook| self.contains(hook) && is_wanted(hook))
    }
}
