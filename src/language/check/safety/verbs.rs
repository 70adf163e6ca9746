use std::sync::Arc;

use super::away::{Bits, State};
use super::{FlowContext, Hosts, Known, MOST_DEPTH, SafetyAnalysis, find};
use crate::check::VerbDefinition;
use crate::diagnostic::Spanned;
use crate::syntax::{Arguments, Expression, VerbCall};

impl SafetyAnalysis<'_, '_> {
    pub(super) fn verb(&mut self, call: &VerbCall, state: &mut State, flow: &FlowContext) {
        let declared = self.declared;
        let Some(entry) = find(&declared.verbs, &flow.module, &call.name.node) else {
            return;
        };
        let verb: &VerbDefinition = &entry.item;
        if flow.depth > MOST_DEPTH {
            self.stuck.get_or_insert(call.name.span);
            return;
        }
        self.check_irreversible(verb, call.name.span, state, flow);
        let (words, hosts) = self.bind(verb, &call.arguments, flow);
        let outer = std::mem::replace(&mut self.words, words);
        let outer_hosts = std::mem::replace(&mut self.hosts, hosts);
        let inner = FlowContext {
            module: verb.module.as_str().into(),
            in_irreversible: flow.in_irreversible || verb.irreversible,
            standard_verb: flow.standard_verb.or(entry.is_built_in.then_some(call.name.span)),
            depth: flow.depth + 1,
            ..flow.clone()
        };
        self.move_members(verb, state, &inner);
        self.block(&verb.body, state, &inner);
        self.words = outer;
        self.hosts = outer_hosts;
    }

    /// The parameters whose words or nodes are known where the verb is called.
    fn bind(&mut self, verb: &VerbDefinition, arguments: &Arguments, flow: &FlowContext) -> (Known, Hosts) {
        let (mut known, mut hosts) = (Known::new(), Hosts::new());
        let mut given = arguments.positional.iter();
        let inside = FlowContext {
            module: verb.module.as_str().into(),
            ..flow.clone()
        };
        for parameter in &verb.parameters {
            let named = arguments
                .named
                .iter()
                .find(|(name, _)| name.node == parameter.name);
            let written: Vec<&Spanned<Expression>> = match named {
                Some((_, value)) => vec![value],
                None if parameter.is_rest => given.by_ref().collect(),
                None => given.next().into_iter().collect(),
            };
            let words = match &parameter.default {
                Some(default) if written.is_empty() => self.words_of(default, &inside),
                _ => self.words_of_all(&written, flow),
            };
            if let Some(words) = words {
                known.push((parameter.name.clone(), words));
            } else if let [one] = written.as_slice()
                && let Expression::Variable(variable) = &one.node
                && variable.fields.is_empty()
                && let Some(host) = self.host(&variable.name.node, flow)
            {
                hosts.push((parameter.name.clone(), host));
            }
        }
        (known, hosts)
    }

    fn words_of_all(&self, written: &[&Spanned<Expression>], flow: &FlowContext) -> Option<Arc<Vec<String>>> {
        let mut words = Vec::new();
        for one in written {
            words.extend(self.words_of(one, flow)?.iter().cloned());
        }
        (!words.is_empty()).then(|| Arc::new(words))
    }

    /// Roles move: from now on the members of these services are not what the inventory says.
    fn move_members(&mut self, verb: &VerbDefinition, state: &mut State, flow: &FlowContext) {
        for membership in &verb.memberships {
            let who = match &membership.host {
                None => flow.nodes.clone(),
                Some(host) => {
                    let written = Expression::Variable(host.clone());
                    let at = membership.span;
                    self.host(&host.name.node, flow)
                        .filter(|_| host.fields.is_empty())
                        .or_else(|| self.set_of_words(&Spanned::new(written, at), flow))
                }
            };
            for (role, availability) in self.roles.iter().zip(&mut state.services) {
                if role.group != membership.group {
                    continue;
                }
                let Some(who) = &who else {
                    availability.has_moved = true;
                    availability.somewhere = None;
                    availability.surely = Bits::default();
                    continue;
                };
                if membership.joins {
                    availability.members = availability.members.union(who);
                } else {
                    availability.members = availability.members.without(who);
                    availability.surely = availability.surely.without(who);
                    availability.maybe = availability.maybe.without(who);
                }
            }
        }
    }
}
