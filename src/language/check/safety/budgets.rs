use std::collections::btree_map::Entry;

use super::away::{Bits, ServiceAvailability, State};
use super::{FlowContext, Loss, SafetyAnalysis};
use crate::check::Effect;
use crate::check::error::{NodeError, SafetyError};
use crate::check::impact::KnownCommand;
use crate::diagnostic::Span;
use crate::guard::Budget;
use crate::messages;
use crate::syntax::{Arguments, Block, ServiceAction, ServiceCall};

impl SafetyAnalysis<'_, '_> {
    pub(super) fn losing(
        &mut self,
        services: &Arguments,
        body: &Block,
        at: Span,
        state: &mut State,
        flow: &FlowContext,
    ) {
        let services = match services.names_whole_host() {
            true => (0..self.roles.len())
                .filter(|it| self.declared.services.entries[*it].item.is_guarded())
                .collect(),
            false => self.services(services, flow),
        };
        state.is_confirmed = true;
        let at = Span::new(at.start, services_end(at, body));
        let before = state.clone();
        *state = self.take_away(&services, "takes down", at, state, flow);
        self.block(body, state, flow);
        if !state.is_over {
            self.report_halted(&services, &before, state);
        }
        for service in &services {
            let now = &mut state.services[*service];
            let then = &before.services[*service];
            now.surely = now.surely.both(&then.surely);
            now.maybe = then.maybe.clone();
            now.somewhere = then.somewhere;
            now.halted = then.halted.clone();
        }
    }

    /// Judges services that go away from the nodes in hand for a while; gives what is known then.
    pub(super) fn take_away(
        &mut self,
        services: &[usize],
        does: &'static str,
        at: Span,
        state: &State,
        flow: &FlowContext,
    ) -> State {
        let mut is_too_many = false;
        for service in services {
            is_too_many |= self.judge(*service, does, at, state, flow);
        }
        let mut away = state.clone();
        let mut fresh = Vec::new();
        for service in services {
            if let Some(nodes) = self.here(*service, state, flow) {
                let availability = &mut away.services[*service];
                fresh.push((*service, nodes.without(&availability.surely)));
                availability.surely = availability.surely.union(&nodes);
                availability.maybe = availability.maybe.union(&nodes);
            }
        }
        for (service, nodes) in fresh {
            let is_judged = flow
                .judged
                .as_ref()
                .is_none_or(|judged| judged.contains(&service));
            if !is_too_many && is_judged && !nodes.is_empty() {
                self.check_needed(service, &nodes, at, &away, flow);
            }
        }
        away
    }

    /// Reports what the body of a `losing` stopped and did not start again.
    fn report_halted(&mut self, services: &[usize], before: &State, state: &State) {
        for service in services {
            let (now, then) = (&state.services[*service], &before.services[*service]);
            let halted = now.halted.without(&then.halted).without(&now.left);
            let halted = halted.both(&now.members);
            let Some(at) = now.stop.filter(|_| !halted.is_empty()) else {
                continue;
            };
            if self.reported.insert(at) {
                self.findings.push(SafetyError::LeftStopped {
                    service: self.roles[*service].name.clone(),
                    where_: format!(
                        " on {} at the end of the `losing` block",
                        self.places.fold(&halted)
                    ),
                    at,
                });
            }
        }
    }

    /// The nodes in hand that are members of a service.
    pub(super) fn here(&self, service: usize, state: &State, flow: &FlowContext) -> Option<Bits> {
        let nodes = flow.nodes.as_ref()?;
        Some(nodes.both(&state.services[service].members))
    }

    pub(super) fn service_call(
        &mut self,
        call: &ServiceCall,
        at: Span,
        state: &mut State,
        flow: &FlowContext,
    ) {
        let services = self.services(&call.arguments, flow);
        self.check_nodes(&services, at, state, flow);
        match call.action.node {
            ServiceAction::Stop => self.stop(&services, at, state, flow),
            ServiceAction::Restart => self.restart(&services, "restarts", at, state, flow),
            ServiceAction::Start => self.start(&services, at, state, flow),
            ServiceAction::Status => {}
        }
    }

    fn restart(
        &mut self,
        services: &[usize],
        does: &'static str,
        at: Span,
        state: &mut State,
        flow: &FlowContext,
    ) {
        self.take_away(services, does, at, state, flow);
        self.run_again(services, state, flow);
    }

    /// What was stopped runs after a restart.
    fn run_again(&mut self, services: &[usize], state: &mut State, flow: &FlowContext) {
        for service in services {
            let Some(nodes) = self.here(*service, state, flow) else {
                continue;
            };
            let availability = &mut state.services[*service];
            let halted = availability.halted.both(&nodes);
            availability.surely = availability.surely.without(&halted);
            availability.maybe = availability.maybe.without(&halted);
            availability.halted = availability.halted.without(&nodes);
            availability.left = availability.left.without(&nodes);
        }
    }

    /// A reboot fails unless the services with a budget run again.
    pub(super) fn reboot(&mut self, at: Span, state: &mut State, flow: &FlowContext) {
        let mut all: Vec<usize> = (0..self.roles.len()).collect();
        self.take_away(&all, "takes down", at, state, flow);
        all.retain(|it| self.roles[*it].budget.is_some());
        self.run_again(&all, state, flow);
    }

    /// Follows a plain command like the statements with the same effects.
    pub(super) fn impact(&mut self, command: &KnownCommand, at: Span, state: &mut State, flow: &FlowContext) {
        let impact = &command.impact;
        if impact.reboots {
            return self.reboot(at, state, flow);
        }
        let entries = &self.declared.services.entries;
        let with = |wanted: &[Effect]| -> Vec<usize> {
            let has = |it: &usize| {
                impact
                    .effect(&entries[*it].item)
                    .is_some_and(|it| wanted.contains(&it))
            };
            (0..entries.len()).filter(has).collect()
        };
        for service in with(&[Effect::Interrupt, Effect::Unsure]) {
            // Whether a pool depends on a unit that a parameter names is known only to the plan.
            let item = &entries[service].item;
            if command.parameters.is_empty() || impact.written_effect(item) == impact.effect(item) {
                self.judge(service, "may take down", at, state, flow);
            }
        }
        self.stop(&with(&[Effect::Stop]), at, state, flow);
        self.restart(&with(&[Effect::Restart]), "restarts", at, state, flow);
        self.start(&with(&[Effect::Start]), at, state, flow);
    }

    /// Reports a service that runs on none of the nodes of the `on` around.
    pub(super) fn check_nodes(&mut self, services: &[usize], at: Span, state: &State, flow: &FlowContext) {
        let Some((whole, on)) = &flow.whole else { return };
        for service in services {
            let role = &self.roles[*service];
            let availability = &state.services[*service];
            let members = &availability.members;
            if role.is_optional
                || availability.has_moved
                || members.is_empty()
                || !whole.both(members).is_empty()
            {
                continue;
            }
            if self.reported.insert(at) {
                self.findings.push(NodeError::NotItsNodes {
                    service: role.name.clone(),
                    group: role.group.clone(),
                    members: self.places.fold(members),
                    at,
                    on: *on,
                    nodes: self.places.fold(whole),
                });
            }
        }
    }

    pub(super) fn stop(&mut self, services: &[usize], at: Span, state: &mut State, flow: &FlowContext) {
        let mut is_too_many = false;
        for service in services {
            is_too_many |= self.judge(*service, "stops", at, state, flow);
        }
        let mut fresh = Vec::new();
        for service in services {
            let nodes = self.here(*service, state, flow);
            let availability = &mut state.services[*service];
            match nodes {
                Some(nodes) => {
                    fresh.push((*service, nodes.without(&availability.surely)));
                    availability.freed = availability.freed.without(&nodes.without(&availability.surely));
                    availability.surely = availability.surely.union(&nodes);
                    availability.maybe = availability.maybe.union(&nodes);
                    availability.halted = availability.halted.union(&nodes);
                    availability.stop = Some(at);
                }
                None => {
                    availability.maybe = availability.members.clone();
                    availability.somewhere = Some(at);
                }
            }
        }
        if is_too_many {
            return;
        }
        for (service, nodes) in fresh {
            if !nodes.is_empty()
                && flow
                    .judged
                    .as_ref()
                    .is_none_or(|judged| judged.contains(&service))
            {
                self.check_needed(service, &nodes, at, state, flow);
            }
        }
    }

    pub(super) fn start(&mut self, services: &[usize], at: Span, state: &mut State, flow: &FlowContext) {
        for service in services {
            let nodes = self.here(*service, state, flow);
            let availability = &mut state.services[*service];
            (availability.somewhere, availability.is_left_here) = (None, false);
            match nodes {
                Some(nodes) => {
                    availability.surely = availability.surely.without(&nodes);
                    availability.maybe = availability.maybe.without(&nodes);
                    availability.left = availability.left.without(&nodes);
                    availability.halted = availability.halted.without(&nodes);
                }
                None => {
                    availability.surely = Bits::default();
                    availability.halted = Bits::default();
                }
            }
        }
        for service in services {
            let needs = self.roles[*service].needs.clone();
            for (needed, here, need) in needs {
                let away = &state.services[needed].surely;
                let is_away = if here {
                    self.here(*service, state, flow)
                        .is_some_and(|nodes| !nodes.both(away).is_empty())
                } else {
                    self.is_beyond(needed, &state.services[needed])
                };
                if is_away && self.reported.insert(at) {
                    self.findings.push(SafetyError::StartedTooEarly {
                        service: self.roles[*service].name.clone(),
                        needed: self.roles[needed].name.clone(),
                        at,
                        need,
                    });
                }
            }
        }
    }

    /// Reports a service that needs `service` and surely still runs.
    pub(super) fn check_needed(
        &mut self,
        service: usize,
        nodes: &Bits,
        at: Span,
        state: &State,
        flow: &FlowContext,
    ) {
        for by in self.roles[service].needed_by.clone() {
            let by_now = &state.services[by];
            if by_now.has_moved || state.services[service].has_moved {
                continue;
            }
            let running = by_now.members.without(&by_now.maybe);
            let needs = self.roles[by].needs.iter();
            let mut found = None;
            for (needed, here, need) in needs {
                if *needed != service {
                    continue;
                }
                let mut hurt = running.clone();
                if *here {
                    // Of all nodes of the `on`, though only the first may be in hand.
                    let all = flow.whole.as_ref().map_or(nodes, |(whole, _)| whole);
                    hurt = if running.both(nodes).is_empty() {
                        Bits::default()
                    } else {
                        running.both(all)
                    };
                }
                if !hurt.is_empty() && (*here || self.is_beyond(service, &state.services[service])) {
                    found = Some((*need, hurt, *here));
                }
            }
            let Some((need, hurt, here)) = found else { continue };
            if !self.reported.insert(at) {
                continue;
            }
            let role = &self.roles[service];
            let by = &self.roles[by].name;
            self.findings.push(SafetyError::Needed {
                service: role.name.clone(),
                by: by.clone(),
                where_: format!(" on {}", self.places.fold(&hurt)),
                at,
                need,
                help: if here {
                    let names = self.running_above(service, nodes, state).join(" ");
                    format!("list the services in one statement, so that quorate stops them in the right order: `stop {names}`")
                } else {
                    format!("first stop {by} on every node that runs it")
                },
            });
        }
    }

    /// A role after all roles that need it and may run on these nodes.
    fn running_above(&self, service: usize, nodes: &Bits, state: &State) -> Vec<&str> {
        let mut found = vec![service];
        let mut next = 0;
        while let Some(role) = found.get(next).copied() {
            next += 1;
            for by in &self.roles[role].needed_by {
                let members = &state.services[*by].members;
                if !found.contains(by) && !members.both(nodes).is_empty() {
                    found.push(*by);
                }
            }
        }
        found
            .iter()
            .rev()
            .map(|role| self.roles[*role].name.as_str())
            .collect()
    }

    /// Whether a role is beyond its budget; without one, when all its members are away.
    pub(super) fn is_beyond(&self, service: usize, availability: &ServiceAvailability) -> bool {
        let (members, away) = (&availability.members, availability.taken());
        if away.is_empty() || members.is_empty() || availability.has_moved {
            return false;
        }
        match &self.roles[service].budget {
            Some(budget) => self.count(service, &away) > budget.node.of(members.count()),
            None => members.is_within(&away),
        }
    }

    /// How many members these nodes are, in the unit of the budget.
    pub(super) fn count(&self, service: usize, away: &Bits) -> usize {
        match self.roles[service].budget.as_ref().map(|budget| &budget.node) {
            Some(Budget::Domains(_, variable)) => self.places.domains(away, variable).len(),
            _ => away.count(),
        }
    }

    /// Whether taking `service` from the nodes in hand is too much; the worst of it is kept.
    pub(super) fn judge(
        &mut self,
        service: usize,
        does: &'static str,
        at: Span,
        state: &State,
        flow: &FlowContext,
    ) -> bool {
        let availability = &state.services[service];
        let is_judged = flow
            .judged
            .as_ref()
            .is_none_or(|judged| judged.contains(&service));
        if flow.in_outage || availability.has_moved || !is_judged {
            return false;
        }
        let Some(nodes) = self.here(service, state, flow) else {
            return false;
        };
        let Some(budget) = &self.roles[service].budget else {
            return false;
        };
        let before = availability.taken();
        let away = before.union(&nodes);
        if nodes.is_within(&before) {
            return false;
        }
        let members = availability.members.count();
        let may_be_away = budget.node.of(members);
        let count = self.count(service, &away);
        if count <= may_be_away {
            return false;
        }
        let loss = Loss {
            does,
            away,
            count,
            members,
        };
        match self.losses.entry((at, service)) {
            Entry::Occupied(worst) if worst.get().count >= loss.count => {}
            Entry::Occupied(mut worst) => {
                worst.insert(loss);
            }
            Entry::Vacant(none) => {
                none.insert(loss);
            }
        }
        self.reported.insert(at);
        true
    }

    /// Reports the worst of each statement that takes too many away.
    pub(super) fn report_losses(&mut self) {
        for ((at, service), loss) in std::mem::take(&mut self.losses) {
            let role = &self.roles[service];
            let Some(budget) = &role.budget else { continue };
            let members = loss.members;
            let must_stay = members - budget.node.of(members).min(members);
            let (what, rule) = match &budget.node {
                Budget::Minority => (
                    match &role.words {
                        Some(words) => format!("{} of {members} {words}", loss.count),
                        None => format!("{} on {} of {members} members", role.name, loss.count),
                    },
                    messages::majority_must_stay(&must_stay),
                ),
                Budget::Domains(_, domain) => (
                    format!("{} in {} {domain}s", role.name, loss.count),
                    format!("at most {} may be down at once", budget.node),
                ),
                Budget::None => (
                    format!("{} on {} of {members} nodes", role.name, loss.count),
                    "it must keep running on all of them".to_owned(),
                ),
                _ => (
                    format!("{} on {} of {members} nodes", role.name, loss.count),
                    format!("at most {} may be down at once", budget.node),
                ),
            };
            let help = match (loss.does, &role.until) {
                _ if budget.node.of(members) == 0 => {
                    "the service cannot spare a member; to accept downtime, declare `outage \"why\"`".to_owned()
                }
                ("stops", Some(until)) => format!(
                    "start the service again in the same block, and add `wait … until {until}` before the next stop; or, to accept downtime, declare `outage \"why\"`"
                ),
                ("stops", None) => "start the service again in the same block; or, to accept downtime, declare `outage \"why\"`".to_owned(),
                _ => {
                    "work on fewer nodes at a time, for example with `on … serially < … >`; or, to accept downtime, declare `outage \"why\"`"
                        .to_owned()
                }
            };
            let label = format!("{} would be down", self.places.fold(&loss.away));
            self.findings.push(SafetyError::StopsTooMany {
                does: loss.does,
                what,
                rule,
                at,
                label,
                budget: budget.span,
                help,
            });
        }
    }
}

fn services_end(at: Span, body: &Block) -> u32 {
    body.first()
        .map_or(at.end, |first| first.span.start.min(at.end))
        .max(at.start)
}
