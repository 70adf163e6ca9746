//! Refusals, and the overrides that lift them. An override lifts the one check that it names.

use super::Gate;
use crate::check::ServiceDefinition;
use crate::inventory::NodeName;
use crate::journal::{EventKind, RunFailureKind};
use crate::plan::ServiceTarget;
use crate::run::Override;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::syntax::{Statement, Test};

/// The name of the check that keeps runs off a host between `take-out` and `put-back`.
pub const TAKEN_OUT: &str = "taken-out";

/// The part of a path under which a block asks ahead what one of its steps will ask again.
pub(in crate::run) const ADMISSION: &str = "admission";

/// The `--override` flags of a run.
#[derive(Clone, Copy, Default)]
pub struct Overrides<'o>(pub &'o [Override]);

impl<'o> Overrides<'o> {
    /// The override of a check on a node. The codes of the checker may be written with their prefix.
    pub fn find(self, name: &str, node: Option<&NodeName>) -> Option<&'o Override> {
        let bare = |name| str::trim_start_matches(name, "check::");
        let mut all = self.0.iter();
        all.find(|it| bare(&it.name) == bare(name) && it.node.as_ref().is_none_or(|only| Some(only) == node))
    }

    pub fn allows(self, name: &str, node: Option<&NodeName>) -> bool {
        self.find(name, node).is_some()
    }
}

/// The name of a service's budget for `--override`.
pub fn budget_name(service: &ServiceDefinition) -> String {
    format!("may-lose:{}", service.name)
}

/// The name of a guard for `--override`.
pub(in crate::run) fn name_of(test: &Test) -> String {
    match test {
        // An override names a guard without its module.
        Test::Guard(call) => call.name.node.rsplit('.').next().unwrap_or_default().to_owned(),
        Test::Condition(_) => "condition".to_owned(),
    }
}

impl Executor<'_> {
    pub(in crate::run) fn overrides(&self) -> Overrides<'_> {
        Overrides(&self.options.overrides)
    }

    /// Refuses, unless the refusal is overridden.
    pub(in crate::run) fn refuse(
        &self,
        context: &ExecutionContext,
        name: &str,
        message: String,
        help: Option<String>,
    ) -> Result<(), Interrupt> {
        if name == crate::check::conventions::READY_TO_LEAVE && self.absence.is_down.get() {
            return Ok(());
        }
        if let Some(allowed) = Overrides(&self.options.overrides).find(name, context.node()) {
            // The step itself asks again, and reports the override.
            if context.path.parts().any(|it| it == ADMISSION) {
                return Ok(());
            }
            self.record(EventKind::Overridden {
                place: context.place(),
                what: name.to_owned(),
                reason: message,
                why: allowed.why.clone(),
            });
            return Ok(());
        }
        {
            let mut state = self.state.borrow_mut();
            state.evidence = state.measured.clone();
        }
        let interrupt = context.fail(RunFailureKind::Refused, message);
        let given = self.options.overrides.iter().map(|it| match &it.node {
            Some(node) => format!("{}@{node}", it.name),
            None => it.name.clone(),
        });
        let given: Vec<String> = given.collect();
        let other = (!given.is_empty()).then(|| {
            format!(
                "Your override of `{}` does not apply here. This refusal comes from `{name}`, which needs its own override.",
                given.join("`, `")
            )
        });
        let help: Vec<String> = help.into_iter().chain(other).collect();
        Err(match (!help.is_empty()).then(|| help.join("\n")) {
            Some(help) => interrupt.with_help(help),
            None => interrupt,
        })
    }
}

impl Gate<'_, '_> {
    /// `--without` may lift the refusal of `service`. The refusal then also names the budgets among `all` that it would not.
    pub(super) async fn name_all_needs(
        &self,
        context: &ExecutionContext,
        service: &ServiceTarget,
        all: &[ServiceTarget],
        mut refused: Interrupt,
    ) -> Interrupt {
        let program = &self.run.plan.program;
        let (Interrupt::RunFailure(failure), Some(node)) = (&mut refused, context.node()) else {
            return refused;
        };
        if !program.shares_load(&service.service) || !self.run.without().advise_for(service, node) {
            return refused;
        }
        let there = context.comparing(node, context.as_root);
        for other in all.iter().filter(|other| !program.shares_load(&other.service)) {
            if let Err(Interrupt::RunFailure(next)) = self.ask_budget(&there, node, other).await {
                let name = budget_name(&other.service);
                failure.add_help(format!(
                    "`{name}` refuses too, also with --without: {}",
                    next.message
                ));
            }
        }
        refused
    }

    /// Adds to the refusal of a stop which of its guards would refuse as well: whoever overrides one has to override all.
    pub(super) async fn name_other_refusals(
        &self,
        context: &ExecutionContext,
        target: &ServiceTarget,
        refused: Interrupt,
    ) -> Interrupt {
        let Interrupt::RunFailure(failure) = &refused else {
            return refused;
        };
        if failure.kind != RunFailureKind::Refused || self.run.options.overrides.is_empty() {
            return refused;
        }
        let mut inner = context.clone();
        inner.frame = target.frame(&context.frame.place, "stop");
        let mut names = Vec::new();
        for statement in &target.service.before_stop {
            let Statement::Require { test, .. } = &statement.node else {
                continue;
            };
            let Test::Guard(call) = &test.node else { continue };
            let name = &call.name.node;
            let is_overridden =
                Overrides(&self.run.options.overrides).allows(&name_of(&test.node), context.node());
            let holds = self
                .run
                .judge(&inner, test)
                .await
                .is_ok_and(|verdict| verdict.holds());
            if !holds && !is_overridden {
                names.push(format!("`{name}`"));
            }
        }
        if names.is_empty() {
            return refused;
        }
        let also = format!("So does {}, which would refuse next.", names.join(" and "));
        let help = failure.help.iter().cloned().chain([also]);
        let help = help.collect::<Vec<String>>().join("\n");
        refused.with_help(help)
    }
}
