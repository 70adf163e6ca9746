//! `undo` and `finally` in a preview: both appear after the steps of their block, in the order in which they would run.

use super::builder::{PreviewBuilder, block, remark};
use super::english::as_clause;
use super::{PreviewItem, When};
use crate::plan::StepKind;
use crate::plan::resolve::{Part, Resolved, Role};

impl<'p> PreviewBuilder<'p> {
    /// The lines of an `undo` or `finally`, which is resolved twice: where it is written, and where its block ends.
    pub fn cleanup(&self, resolved: &Resolved<'p>) -> Option<Vec<PreviewItem>> {
        let Resolved { step, scope, parts } = resolved;
        let module = &*scope.frame.module;
        Some(match (&step.kind, &parts[..]) {
            (StepKind::Undo(..) | StepKind::Finally(_), _)
                if self.resolver.plan.program.is_summarised(step.span) =>
            {
                let when = match (&step.kind, &parts[..]) {
                    (_, [] | [Part::Body(Role::AfterFailure, ..)]) => return Some(Vec::new()),
                    (StepKind::Undo(_, otherwise), _) if otherwise.is_empty() => {
                        "rollback, only after a failure above"
                    }
                    (StepKind::Undo(body, _), _) if body.iter().all(|it| it.is_note()) => {
                        "finally, if nothing has failed"
                    }
                    _ => "finally, also after a failure",
                };
                let program = &self.resolver.plan.program;
                let doc = ["undo", "finally"]
                    .iter()
                    .find_map(|it| program.doc_of_statement(it, step.span));
                let words = doc.map_or(format!("undoes the changes in {module}"), |doc| as_clause(&doc));
                vec![remark(format!("{when}: {words}"))]
            }
            (StepKind::Undo(_, otherwise), [Part::Body(Role::AfterFailure, _, body)]) => {
                let items = self.without_guards(|| self.steps(body));
                let explained = self.explained.borrow().clone();
                let later = self.steps(&self.resolver.resolve(scope.clone(), otherwise));
                self.explained.replace(explained);
                let mut cleanups = self.cleanups.borrow_mut();
                cleanups.after_success.push((step.id, later));
                let number = (!items.is_empty()).then(|| cleanups.number(step.id));
                cleanups.pending.push((step.id, items));
                Vec::from_iter(
                    number.map(|it| remark(format!("from here on, a failure starts rollback {it}"))),
                )
            }
            (StepKind::Undo(..), [Part::Body(_, _, otherwise)]) => {
                self.cleanups
                    .borrow_mut()
                    .after_success
                    .retain(|(id, _)| *id != step.id);
                let rollback = self.cleanups.borrow_mut().take(step.id);
                let number = (!rollback.is_empty()).then(|| self.cleanups.borrow_mut().number(step.id));
                let title = format!(
                    "rollback {}, only after a failure above",
                    number.unwrap_or_default()
                );
                let mut items = block(title, When::AfterFailure, rollback);
                items.extend(block(
                    "finally, if nothing has failed",
                    When::Always,
                    self.steps(otherwise),
                ));
                items
            }
            (StepKind::Finally(_), [Part::Body(_, _, body)]) => {
                self.cleanups.borrow_mut().take(step.id);
                block("finally, also after a failure", When::Always, self.steps(body))
            }
            // The values that it needs must be explained where they are measured.
            (StepKind::Finally(steps), _) => {
                let explained = self.explained.borrow().clone();
                let items = self.steps(&self.resolver.resolve(scope.clone(), steps));
                self.explained.replace(explained);
                self.cleanups.borrow_mut().pending.push((step.id, items));
                Vec::new()
            }
            _ => return None,
        })
    }
}
