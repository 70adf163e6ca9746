//! A data folder that is copied while its service runs, and not again after the stop.

use super::error::CommandWarning;
use super::{FlowContext, SafetyAnalysis, State};
use crate::check::ServiceDefinition;
use crate::check::settings::risk::Call;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{ServiceAction, Statement, find_all};

impl SafetyAnalysis<'_, '_> {
    pub(super) fn check_live_copy(&mut self, calls: &[Call], at: Span, state: &State, flow: &FlowContext) {
        let mut services = self.declared.services.entries.iter().enumerate();
        let copied = services.find(|(index, entry)| {
            let copies = |calls: &[Call]| calls.iter().any(|it| copies_data(it, &entry.item));
            let runs = |nodes: super::Bits| !nodes.is_within(&state.services[*index].surely);
            if !copies(calls) || !self.here(*index, state, flow).is_some_and(runs) {
                return false;
            }
            let statements = find_all::<Spanned<Statement>>(self.script).into_iter();
            let later: Vec<_> = statements.filter(|it| it.span.start > at.end).collect();
            let is_stopped = later.iter().any(|it| {
                matches!(&it.node, Statement::Service(call) if call.action.node == ServiceAction::Stop && self.services(&call.arguments, flow).contains(index))
            });
            is_stopped && !later.iter().any(|it| copies(&self.calls_of(&it.node, flow)))
        });
        if let Some((_, entry)) = copied.filter(|_| self.reported.insert(at)) {
            let service = entry.name.clone();
            self.findings
                .push_overridable(CommandWarning::LiveCopy { service, at });
        }
    }
}

fn copies_data((program, arguments): &Call, service: &ServiceDefinition) -> bool {
    let words: Vec<&str> = arguments.split(' ').collect();
    let is_recursive = |word: &&str| word.starts_with('-') && word.contains(['a', 'r', 'R']);
    ["cp", "rsync"].contains(&program.as_str())
        && words.iter().any(is_recursive)
        && words[..words.len() - 1]
            .iter()
            .any(|source| service.loses_data_by(&["rm", "-r", source]))
}
