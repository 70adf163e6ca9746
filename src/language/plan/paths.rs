//! The steps that take the place of the body of a verb that changes a path.

use std::sync::Arc;

use super::build::Builder;
use super::step::{PathStep, Step, StepKind};
use crate::check::conventions::PathVerb;
use crate::diagnostic::Span;

impl Builder<'_> {
    /// The restore is an ordinary `undo`, so it has its place among those of the runbook.
    pub(super) fn path_steps(&mut self, verb: PathVerb, at: Span) -> Vec<Step> {
        let look = self.step(at, StepKind::Path(PathStep::Look(verb)));
        let put = self.step(at, StepKind::Path(PathStep::Put(verb)));
        let mut restore = Vec::new();
        // An installation stays.
        if verb != PathVerb::RememberPackages {
            restore.push(self.step(at, StepKind::Path(PathStep::Restore(verb))));
        }
        let finish = self.step(at, StepKind::Path(PathStep::Finish(verb)));
        // What cannot be removed after the commit, or after a complete rollback, does no harm.
        let finish = self.step(at, StepKind::Try(vec![finish], Vec::new()));
        let undo = self.step(at, StepKind::Undo(Arc::new(restore), Arc::new(vec![finish])));
        let change = self.step(at, StepKind::Path(PathStep::IfDifferent(vec![put, undo])));
        vec![look, change]
    }

    fn step(&mut self, span: Span, kind: StepKind) -> Step {
        Step {
            id: self.next_id(),
            span,
            kind,
        }
    }
}
