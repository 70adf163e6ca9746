//! Why a rendering stops.

use std::fmt::Display;

pub(super) type Outcome<T> = Result<T, Fault>;

/// Its text has no value in it, since any value may be a secret.
#[derive(Debug, Clone)]
pub(super) struct Fault {
    pub kind: FaultKind,
    pub why: String,
    pub help: Option<&'static str>,
    /// `FILE:LINE`
    pub place: Option<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum FaultKind {
    /// An undefined value has reached the output, an `if` or a `for`. A variable whose own template ends so is undefined.
    Undefined,
    /// Ansible would fail, or it is not certain what Ansible would write.
    Refused,
    /// Only a run can know a value.
    Unknown,
}

impl Fault {
    pub fn new(kind: FaultKind, why: impl Display) -> Fault {
        Fault {
            kind,
            why: why.to_string(),
            help: None,
            place: None,
        }
    }

    pub fn refusal(why: impl Display) -> Fault {
        Fault::new(FaultKind::Refused, why)
    }

    pub fn undefined(name: &str, kind: FaultKind) -> Fault {
        Fault::new(kind, format!("{name} is undefined"))
    }

    pub fn with_help(self, help: &'static str) -> Fault {
        Fault {
            help: Some(help),
            ..self
        }
    }

    /// For a place where Ansible carries an undefined value further, so that a later `default` may replace it.
    pub fn hardened(mut self) -> Fault {
        if self.kind == FaultKind::Undefined {
            self.kind = FaultKind::Refused;
        }
        self
    }
}

pub(super) fn refuse<T>(why: impl Display) -> Outcome<T> {
    Err(Fault::refusal(why))
}
