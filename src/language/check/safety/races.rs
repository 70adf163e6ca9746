//! Guards that allow one node to go, where several go at once.

use super::{FlowContext, SafetyAnalysis};
use crate::check::error::SafetyError;
use crate::syntax::{Block, Expression, ServiceAction, Statement, Test};

impl SafetyAnalysis<'_, '_> {
    /// Reports `require GUARD losing=$node` before a stop on several nodes at once. Only a budget makes the check and
    /// the stop one step; without one, all nodes pass the guard before any of them stops.
    pub(super) fn check_race(&mut self, body: &Block, flow: &FlowContext) {
        let count = flow.at_once;
        if count < 2 || flow.in_outage {
            return;
        }
        let mut rest = body.iter();
        let Some(guard) = rest.find(|statement| is_about_losing_node(&statement.node)) else {
            return;
        };
        let stopped = rest.flat_map(|statement| match &statement.node {
            Statement::Service(call)
                if matches!(call.action.node, ServiceAction::Stop | ServiceAction::Restart) =>
            {
                self.services(&call.arguments, flow)
            }
            Statement::Leave { services, .. } | Statement::Losing { services, .. } => {
                self.services(services, flow)
            }
            _ => Vec::new(),
        });
        let stopped: Vec<_> = stopped.map(|service| &self.roles[service]).collect();
        let Some(first) = stopped.first() else { return };
        let at = flow.standard_verb.unwrap_or(guard.span);
        if stopped.iter().any(|role| role.budget.is_some()) || !self.reported.insert(at) {
            return;
        }
        let service = first.name.clone();
        let is_certain = !flow.is_conditional && self.skipped.is_empty();
        self.findings.push(match flow.standard_verb {
            Some(_) if is_certain => SafetyError::VerbRace { count, at },
            _ => SafetyError::GuardRace { count, service, at },
        });
    }
}

fn is_about_losing_node(statement: &Statement) -> bool {
    let Statement::Require { test, .. } = statement else {
        return false;
    };
    let Test::Guard(call) = &test.node else {
        return false;
    };
    call.arguments.named.iter().any(|(name, value)| {
        name.node == "losing"
            && matches!(&value.node, Expression::Variable(variable) if variable.name.node == "node")
    })
}
