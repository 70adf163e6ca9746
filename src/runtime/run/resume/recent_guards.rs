//! The guards that have held since the last change. A `retry` may come much later, so it checks them again.

use std::cell::RefCell;

use super::state_comparison::OpeningGuard;
use crate::check::Origin;
use crate::diagnostic::Spanned;
use crate::plan::{Step, StepKind};
use crate::run::execution_context::ExecutionContext;
use crate::syntax::{CommandCall, CompareOperator, Expression, Test};

#[derive(Default)]
pub(in crate::run) struct RecentGuards(RefCell<Vec<OpeningGuard>>);

impl RecentGuards {
    pub fn add(&self, context: &ExecutionContext, test: &Spanned<Test>) {
        if context.is_caught || context.is_hook || context.is_cleanup {
            return;
        }
        let mut context = context.clone();
        context.opening_value = context.recent_value.take();
        self.0.borrow_mut().push(OpeningGuard {
            context,
            test: test.clone(),
            is_replayed: false,
            is_before_all_changes: true,
            is_after_changes: true,
        });
    }

    /// Notes a step that has succeeded. The guards before a change have done their job.
    pub fn pass(&self, context: &mut ExecutionContext, step: &Step, origin: Origin) {
        let is_leaf = step.kind.bodies().iter().all(|it| it.is_empty());
        match &step.kind {
            StepKind::Wait { test, .. } if is_leaf => self.add(context, test),
            StepKind::Command(call) if !call.acts && !origin.is_standard() && !call.has_local_file() => {
                self.add(context, &as_guard(call))
            }
            StepKind::Confirm { .. } | StepKind::Undo(..) | StepKind::Finally(_) => {}
            _ if step.acts() && is_leaf && !context.is_hook => {
                context.recent_value = None;
                self.0.borrow_mut().retain(|it| !it.covers(&context.path));
            }
            _ => {}
        }
    }

    pub fn before(&self, context: &ExecutionContext) -> Vec<OpeningGuard> {
        let guards = self.0.borrow();
        Vec::from_iter(guards.iter().filter(|it| it.covers(&context.path)).cloned())
    }
}

/// The guard that holds whenever a probe succeeds. Unlike `succeeds`, it keeps the probe's `expect=` and `ok=`.
fn as_guard(call: &CommandCall) -> Spanned<Test> {
    let at = call.command.span;
    let written = |expression| Box::new(Spanned::new(expression, at));
    let condition = Expression::Compare {
        left: written(Expression::Group(written(Expression::Command(Box::new(
            call.clone(),
        ))))),
        operator: Spanned::new(CompareOperator::Matches, at),
        right: written(Expression::Regex("^".to_owned())),
    };
    Spanned::new(Test::Condition(written(condition)), at)
}
