//! What is checked before a host's first change, because it would refuse later in the block.

use super::resolve::{Part, Resolved, When};
use super::{Plan, ServiceTarget, Step, StepKind};
use crate::check::Program;
use crate::check::conventions::{Hook, ON_HAND_OVER};
use crate::syntax::{ServiceAction, SimpleWord};

/// The first step of a block that is certain to take something down.
#[derive(Clone, Default)]
pub struct FirstLoss {
    pub services: Vec<ServiceTarget>,
    /// Whether the runbook changes the host before it.
    pub has_changed: bool,
    /// Whether an earlier step may be what makes the guards hold.
    pub is_prepared: bool,
    is_complete: bool,
}

impl FirstLoss {
    pub fn find(plan: &Plan, body: &[Resolved<'_>]) -> FirstLoss {
        let mut loss = FirstLoss::default();
        loss.read(&plan.program, body);
        loss
    }

    fn read(&mut self, program: &Program, steps: &[Resolved<'_>]) {
        for Resolved { step, scope, parts } in steps {
            match &step.kind {
                StepKind::Undo(..) | StepKind::Finally(_) => continue,
                StepKind::Verb { verb, .. } if verb.hook == Some(Hook::ChangingBlock) => continue,
                StepKind::Verb { verb, .. } if verb.takes_out() => {
                    self.is_prepared = true;
                    continue;
                }
                _ if step.is_path_verb() => {
                    self.has_changed = true;
                    continue;
                }
                // After these, the step may not come, or may find another cluster.
                StepKind::Wait { .. }
                | StepKind::Manual { .. }
                | StepKind::On(_)
                | StepKind::Try(..)
                | StepKind::Retry { .. }
                | StepKind::Outage { .. }
                | StepKind::Simple(SimpleWord::Skip, _) => self.is_complete = true,
                StepKind::Service(call) if call.action.node == ServiceAction::Start => {
                    self.is_complete = true
                }
                _ => {}
            }
            for part in parts {
                match part {
                    _ if self.is_complete => {}
                    Part::TakeDown(target) if scope.when == When::Always => {
                        self.services.push(target.clone())
                    }
                    Part::TakeDown(_) => self.is_complete = true,
                    // The hooks of a service stand between the services of one statement.
                    Part::Body(_, inner, body) if inner.hooks.is_empty() && self.services.is_empty() => {
                        self.read(program, body)
                    }
                    Part::Command(command) if command.acts && self.services.is_empty() => {
                        self.is_complete = !program.is_users_text(step.span);
                        self.has_changed = true;
                        self.is_prepared = true;
                    }
                    _ => {}
                }
            }
            self.is_complete |= !self.services.is_empty();
            if self.is_complete {
                return;
            }
        }
    }
}

impl Plan {
    /// The guards of a service that are asked together with its budget, before the host's first change.
    pub fn guards_ahead(&self, target: &ServiceTarget, with_guards: bool) -> Option<&[Step]> {
        // The budget of a balancer's pool is a guard, because each pool has its own.
        let with_guards = with_guards || self.program.is_pool_membership(&target.service);
        let guards = &self.hooks.get(&target.key())?.before_stop;
        let hands_over = self.program.service_verb(&target.service, ON_HAND_OVER).is_some();
        (with_guards && !hands_over && !guards.iter().any(Step::acts)).then_some(guards)
    }
}
