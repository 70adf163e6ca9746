use super::away::State;
use super::choices::holds_guard;
use super::{FlowContext, SafetyAnalysis, find};
use crate::check::VerbDefinition;
use crate::check::error::SafetyError;
use crate::diagnostic::Span;
use crate::syntax::{Block, Statement};

/// What a body does first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Effect {
    Asks,
    Acts,
    Nothing,
}

impl SafetyAnalysis<'_, '_> {
    pub(super) fn check_irreversible(
        &mut self,
        verb: &VerbDefinition,
        at: Span,
        state: &State,
        flow: &FlowContext,
    ) {
        if !verb.irreversible || flow.in_irreversible {
            return;
        }
        if let Some(retry) = flow.retry {
            if self.reported.insert(at) {
                self.findings.push(SafetyError::IrreversibleRetried {
                    verb: verb.name.clone(),
                    at,
                    retry,
                });
            }
        } else if !state.is_confirmed
            && self.first_effect(&verb.body, &verb.module, 0) != Effect::Asks
            && self.reported.insert(at)
        {
            self.findings.push(SafetyError::Unconfirmed {
                verb: verb.name.clone(),
                at,
            });
        }
    }

    /// What a body does first: asks somebody, or acts.
    pub(super) fn first_effect(&self, body: &Block, module: &str, depth: usize) -> Effect {
        for statement in body {
            let effect = match &statement.node {
                Statement::Require { .. } | Statement::Wait { .. } | Statement::Confirm { .. } => {
                    Effect::Asks
                }
                Statement::Losing { .. } | Statement::Outage { .. } => Effect::Asks,
                Statement::Command(call) if call.acts => Effect::Acts,
                Statement::Service(_) | Statement::Reboot(_) | Statement::Leave { .. } => Effect::Acts,
                Statement::On(on) => self.first_effect(&on.body, module, depth),
                Statement::Locally(body) | Statement::Within { body, .. } | Statement::For { body, .. } => {
                    self.first_effect(body, module, depth)
                }
                Statement::Try { body, .. } | Statement::Retry { body, .. } => {
                    self.first_effect(body, module, depth)
                }
                Statement::If {
                    condition,
                    body,
                    otherwise,
                } => {
                    let one = match holds_guard(&condition.node) {
                        true => Effect::Asks,
                        false => self.first_effect(body, module, depth),
                    };
                    let two = otherwise
                        .as_ref()
                        .map_or(Effect::Nothing, |block| self.first_effect(block, module, depth));
                    match (one, two) {
                        (Effect::Acts, _) | (_, Effect::Acts) => Effect::Acts,
                        (Effect::Asks, Effect::Asks) => Effect::Asks,
                        _ => Effect::Nothing,
                    }
                }
                Statement::Verb(call) if depth < 20 => {
                    match find(&self.declared.verbs, module, &call.name.node) {
                        Some(entry) => self.first_effect(&entry.item.body, &entry.module, depth + 1),
                        None => Effect::Nothing,
                    }
                }
                Statement::Verb(_)
                | Statement::Undo { .. }
                | Statement::Finally(_)
                | Statement::Declaration(_)
                | Statement::Command(_)
                | Statement::Manual { .. }
                | Statement::Simple(..)
                | Statement::Let { .. }
                | Statement::Check { .. }
                | Statement::Steady(_)
                | Statement::Irreversible
                | Statement::UndoWithCaller
                | Statement::Membership { .. }
                | Statement::DoneWhen(_)
                | Statement::Value(_) => Effect::Nothing,
            };
            if effect != Effect::Nothing {
                return effect;
            }
        }
        Effect::Nothing
    }
}
