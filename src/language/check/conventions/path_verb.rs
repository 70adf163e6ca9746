//! The verbs of `files` whose bodies a run does not take. It sends a `PathRequest` instead.

use crate::check::origin::Origin;
use crate::check::program::{Program, VerbDefinition};
use crate::diagnostic::Span;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum PathVerb {
    Copy,
    Template,
    SetLine,
    Link,
    MakeFolder,
    Remove,
    RememberPackages,
    TakeBackPaths,
}

impl PathVerb {
    /// `name` is that of a verb of `files`.
    pub(crate) fn named(name: &str) -> Option<PathVerb> {
        Some(match name {
            "copy" => PathVerb::Copy,
            "template" => PathVerb::Template,
            super::SET_LINE => PathVerb::SetLine,
            "link" => PathVerb::Link,
            "make-folder" => PathVerb::MakeFolder,
            super::REMOVE => PathVerb::Remove,
            "remember-packages" => PathVerb::RememberPackages,
            "take-back-paths" => PathVerb::TakeBackPaths,
            _ => return None,
        })
    }

    pub fn sends_file(self) -> bool {
        matches!(self, PathVerb::Copy | PathVerb::Template)
    }

    /// Whether it changes the one path that a runbook gives it.
    pub fn has_target(self) -> bool {
        !matches!(self, PathVerb::RememberPackages | PathVerb::TakeBackPaths)
    }
}

impl Program {
    pub fn path_verb(&self, verb: &VerbDefinition) -> Option<PathVerb> {
        PathVerb::named(&verb.name).filter(|_| self.origin(verb.span) == Origin::FILES)
    }

    /// Whether this is `copy`, `template`, `set-line`, `link`, `make-folder` or `remove`.
    pub fn changes_path(&self, verb: &VerbDefinition) -> bool {
        self.path_verb(verb).is_some_and(PathVerb::has_target)
    }

    /// Whether a place belongs to `fetch`, the one verb of `files` that a run takes as it is written.
    pub fn is_in_fetch(&self, at: Span) -> bool {
        if self.origin(at) != Origin::FILES {
            return false;
        }
        let mut typed = self
            .all_verbs()
            .into_iter()
            .filter(|verb| self.path_verb(verb).is_some());
        !typed.any(|verb| verb.span.holds(at))
    }
}
