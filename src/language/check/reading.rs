use std::sync::Arc;

use super::Program;
use crate::diagnostic::Span;
use crate::value::Type;

/// A script as an editor looks at it: what its names mean, also where it does not check.
#[derive(Debug, Default)]
pub struct Reading {
    /// All that is declared. It may be run only if the script checks, see [`Reading::into_program`].
    names: Arc<Program>,
    is_sound: bool,
    seen: Seen,
}

/// What the names outside of built-in modules mean.
#[derive(Debug, Default)]
pub(super) struct Seen {
    pub(super) references: Vec<Reference>,
    pub(super) values: Vec<NamedValue>,
}

/// A place where a name is used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Reference {
    /// The name as used, maybe `module.name`.
    pub at: Span,
    /// The name where it is declared.
    pub declared: Span,
}

/// A value that a script gives a name: by `let`, as a parameter, as the item of a loop.
#[derive(Debug, Clone, PartialEq)]
pub struct NamedValue {
    /// Without the `$`.
    pub name: String,
    /// Its type.
    pub kind: Type,
    /// Where it is named.
    pub span: Span,
}

impl Reading {
    pub(super) fn new(names: Program, is_sound: bool, mut seen: Seen) -> Reading {
        // An expression may be looked at more than once.
        seen.references.sort_unstable();
        seen.references.dedup();
        Reading {
            names: Arc::new(names),
            is_sound,
            seen,
        }
    }

    /// The program, if names and types are sound.
    pub(crate) fn into_program(self) -> Option<Program> {
        self.is_sound.then(|| Arc::unwrap_or_clone(self.names))
    }

    /// Whether names and types are sound.
    pub fn is_sound(&self) -> bool {
        self.is_sound
    }

    /// All that is declared, to be looked up and not to be run.
    pub fn names(&self) -> &Arc<Program> {
        &self.names
    }

    /// All uses of names, by place.
    pub fn references(&self) -> &[Reference] {
        &self.seen.references
    }

    /// All values with a name.
    pub fn values(&self) -> &[NamedValue] {
        &self.seen.values
    }
}
