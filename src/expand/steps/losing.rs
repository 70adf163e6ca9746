use std::sync::Arc;

use super::lines::{all_of, block, grouped, handing_over, scope, scope_without_status};
use super::service::{Instances, Use, names_of};
use super::word::Word;
use crate::check::{Effect, Impact, ServiceDefinition};
use crate::expand::ExpandError;
use crate::expand::codegen_context::{CodegenContext, Target};
use crate::expand::expander::Expander;
use crate::messages;
use crate::plan::{INHIBITOR_PATIENCE, Step, is_take_out, order_services, steps_within};
use crate::syntax::{Arguments, CommandCall, ServiceAction, Written};
use crate::value::Type;

impl Expander<'_> {
    /// `leave SERVICE stopped "why"`
    pub fn leave(
        &mut self,
        context: &CodegenContext,
        services: &Arguments,
        why: &Written,
    ) -> Result<Vec<String>, ExpandError> {
        let word = self.said_word(context, why)?;
        let mut all = word.before;
        let uses = self.uses(context, ServiceAction::Stop, services)?;
        let (uses, present) = self.present(context, "leave", uses)?;
        if uses.is_empty() {
            return Ok(Vec::new());
        }
        let why = self.names.take("reason_to_leave");
        all.push(vec![format!("{why}={}", word.text)]);
        all.extend(present);
        all.extend(self.refuse_bypasses(&uses));
        let left = self.names.take("left_services");
        all.push(vec![format!("{left}=$due")]);
        all.extend(self.stop(context, &uses)?);
        all.push(vec![format!("due=${left}")]);
        for one in &uses {
            let mut lines = self.name_instances(one);
            lines.push(vec![format!("is_back {}", one.name)]);
            lines.push(vec![format!(
                "say \"  {}\"",
                messages::stays_stopped(&one.service.name, &format!("${why}"))
            )]);
            all.push(block(
                &format!("if is_due {}; then", one.name),
                all_of(lines),
                "fi",
            ));
        }
        all.push(vec!["acting_for=''".to_owned()]);
        Ok(block("{", all_of(all), "}"))
    }

    /// `losing SERVICE... < … >`: the node is out of these services meanwhile.
    pub fn losing(
        &mut self,
        context: &CodegenContext,
        services: &Arguments,
        body: &[Step],
        gives: bool,
    ) -> Result<Vec<String>, ExpandError> {
        let (uses, mut all) = match self.plan.implied_services(services) {
            Some(implied) => {
                let roles = self.roles(|service| implied.iter().any(|it| it.span == service.span));
                self.running_roles(context, roles)?
            }
            None => {
                let uses = self.uses(context, ServiceAction::Stop, services)?;
                self.present(context, "losing", uses)?
            }
        };
        all.extend(self.refuse_bypasses(&uses));
        let lines = self.steps(context, body, gives)?;
        let program = &self.plan.program;
        if uses.is_empty() {
            let lines = handing_over(program, body, grouped(body, lines));
            return Ok(if services.names_whole_host() {
                self.comparing(context, lines, true)
            } else {
                lines
            });
        }
        let (inner, outer) = match is_take_out(services) {
            true => (&[][..], body),
            false => (body, &[][..]),
        };
        if !services.names_whole_host() {
            all.push(vec![format!("only_new {}", names_of(&uses))]);
        }
        let lines = handing_over(program, inner, scope(inner, lines));
        all.extend(self.out_of(context, &uses, lines, |_| "runs_again")?);
        let mut lines = all_of(all);
        // A host is compared before it returns to its pools.
        let compares = || steps_within(body).any(|it| self.plan.compares_host(&it.kind));
        if services.names_whole_host() || (is_take_out(services) && compares()) {
            lines = self.comparing(context, lines, services.names_whole_host());
        }
        let lines = handing_over(program, outer, scope_without_status(outer, lines));
        Ok(block("{", lines, "}"))
    }

    /// Holds the host out during these lines, and compares its units afterwards if anything `reads` them before.
    pub fn comparing(&mut self, context: &CodegenContext, lines: Vec<String>, reads: bool) -> Vec<String> {
        if self.plan.inventory.is_simulated || !context.has_node() {
            return lines;
        }
        (self.watches_units, self.compares_hosts) = (true, true);
        let patterns = self.ignored_patterns("parts-of:");
        let work = if reads {
            all_of(vec![vec![format!("read_host{patterns}")], lines])
        } else {
            lines
        };
        block(
            "{",
            [
                vec!["hold_host".to_owned()],
                work,
                vec!["release_host".to_owned()],
            ]
            .concat(),
            "}",
        )
    }

    /// What a command does, with the values that are known now.
    pub fn impact_of(&self, context: &CodegenContext, call: &CommandCall) -> Impact {
        let program = &self.plan.program;
        if context.target == Target::Local {
            return Impact::default();
        }
        let mut impact = Impact::clone(&program.impact_of(call, &self.plan.arguments));
        if program.values_may_reveal_impact(call)
            && let Some(text) = self.compute(&context.scope.known, |evaluator, frame| {
                evaluator.command(frame, &call.command)
            })
        {
            impact.include(program.impact_of_text(call, text.as_str()));
        }
        impact
    }

    /// Puts the lines of a command inside the guards of the services that it takes down, and follows up on its starts.
    /// It affects the `possible` ones only if its `text` turns out to name their units.
    pub fn guard_command(
        &mut self,
        context: &CodegenContext,
        call: &CommandCall,
        impact: &Impact,
        (possible, text): (&[Arc<ServiceDefinition>], &Word),
        command: Vec<String>,
    ) -> Result<Vec<String>, ExpandError> {
        if impact.reboots {
            return self.reboot_by(context, vec![block("{", command, "}")], self.reboot_limit());
        }
        let affected = self.plan.program.affected_by(impact).into_iter();
        let affected = affected.map(|(service, _)| self.whole(service)).collect();
        let (affected, mut all) = self.roles_here(context, affected);
        if affected.is_empty() {
            return Ok(command);
        }
        let is_possible = |one: &&Use| possible.iter().any(|it| Arc::ptr_eq(it, &one.service));
        let unsure = Vec::from_iter(affected.iter().filter(is_possible));
        if !unsure.is_empty() {
            all.extend(text.before.clone());
        }
        for one in unsure {
            let units = self.unit_words(&one.service);
            all.push(vec![format!("only_if_named {} {}{units}", one.name, text.text)]);
            if impact.effect(&one.service) == Some(Effect::Unsure) {
                all.push(vec![format!("only_if_stopping {} {}", one.name, text.text)]);
            }
        }
        let effect = |one: &Use| impact.effect(&one.service).unwrap_or(Effect::Interrupt);
        for one in &affected {
            if effect(one).starts() {
                let needs = self.needs(one).concat();
                all.extend(
                    needs
                        .iter()
                        .map(|line| vec![format!("{{ ! is_due {} || {line}; }}", one.name)]),
                );
                all.push(self.about_state(context, one, "note_state")?);
            }
            all.push(match effect(one) {
                Effect::Start => vec![format!("drop_service {}", one.name)],
                Effect::Interrupt | Effect::Unsure => self.about_state(context, one, "only_at_risk")?,
                Effect::Restart | Effect::Stop => self.about_state(context, one, "only_if_running")?,
            });
        }
        let ending = |one: &Use| match (effect(one), call.may_disconnect) {
            (Effect::Interrupt, false) => "runs_again",
            (Effect::Interrupt | Effect::Restart, true) => "returns_later",
            (Effect::Unsure, _) => "goes_unwatched",
            (Effect::Stop, _) => "stays_down",
            (Effect::Restart, false) => "is_restarted",
            (Effect::Start, _) => "comes_back",
        };
        all.extend(self.out_of(context, &affected, block("{", command, "}"), ending)?);
        Ok(block("{", all_of(all), "}"))
    }

    /// Takes the node out of services, does something, and sees that they run again.
    pub fn out_of(
        &mut self,
        context: &CodegenContext,
        uses: &[Use],
        body: Vec<String>,
        ending: impl Fn(&Use) -> &'static str,
    ) -> Result<Vec<Vec<String>>, ExpandError> {
        let section = all_of(vec![
            self.enter(uses),
            vec![format!("take_away {}", names_of(uses))],
        ]);
        let mut lines = block("{", section, "}");
        lines.push("end_section \"$?\"".to_owned());
        let mut all = vec![lines];
        let (outer, lost) = (self.names.take("outer_losing"), self.names.take("lost_services"));
        let mut inside = vec![
            format!("{outer}=$losing"),
            format!("begin_losing {}", names_of(uses)),
            format!("{lost}=$lost"),
        ];
        inside.extend(body);
        inside.push(format!("losing=${outer}"));
        let mut again = vec![vec![format!("lost=${lost}")]];
        let mut after_failure = Vec::new();
        let services = uses.iter().map(|one| one.service.clone()).collect();
        for service in order_services(&self.plan.program, ServiceAction::Start, services) {
            let Some(one) = uses.iter().find(|one| Arc::ptr_eq(&one.service, &service)) else {
                continue;
            };
            // Statements inside the block have named other instances since.
            self.names_instances = true;
            again.extend(self.bind_instances(context, one)?);
            again.push(self.about_state(context, one, ending(one))?);
            if ending(one) == "stays_down" {
                let mut lines = self.call_with_commands(context, one, "owe_start", "start")?;
                lines.push(format!("follow_stop {}", one.name));
                again.push(block(
                    &format!("if was_taken_down {}; then", one.name),
                    lines,
                    "fi",
                ));
            }
            if ["stays_down", "is_restarted"].contains(&ending(one)) {
                self.has_plain_stops = true;
                let mut lines = self.about_state(context, one, "may_be_down")?;
                lines.extend(self.call_with_commands(context, one, "owe_start", "start")?);
                after_failure.extend(block(
                    &format!("if was_taken_down {}; then", one.name),
                    lines,
                    "fi",
                ));
            }
        }
        let mut close = all_of(again);
        close.push("go_on_skipping".to_owned());
        match after_failure.is_empty() {
            true => inside.extend(block("if close_block; then", close, "fi")),
            false => {
                inside.extend(block("if close_block; then", close, "else"));
                inside.extend(block("", after_failure, "fi").into_iter().skip(1));
            }
        }
        inside.push("is_well".to_owned());
        all.push(block("{", inside, "}"));
        Ok(all)
    }

    /// `reboot`: takes the node out of all its roles, and waits for a new boot id.
    pub fn reboot(
        &mut self,
        context: &CodegenContext,
        arguments: &Arguments,
    ) -> Result<Vec<String>, ExpandError> {
        let limit = match arguments.named.iter().find(|(name, _)| name.node == "limit") {
            Some((_, written)) => self.number_word(context, written, &Type::Duration)?,
            None => self.reboot_limit(),
        };
        let command = vec![
            vec!["may_disconnect=yes".to_owned()],
            vec![self.command_line(context, "reboot")],
        ];
        self.reboot_by(context, command, limit)
    }

    fn reboot_limit(&self) -> Word {
        Word::plain(
            self.plan
                .inventory
                .installation
                .reboot_limit()
                .as_secs()
                .to_string(),
        )
    }

    fn reboot_by(
        &mut self,
        context: &CodegenContext,
        command: Vec<Vec<String>>,
        limit: Word,
    ) -> Result<Vec<String>, ExpandError> {
        let roles = self.roles(|_| true);
        let (roles, present) = self.running_roles(context, roles)?;
        let mut body = vec![vec!["remember_boot".to_owned()]];
        body.extend(command);
        body.extend([
            self.noticed_when_gone(),
            vec![format!("wait_for_boot {}", limit.text)],
        ]);
        let (body, mut all) = (block("{", all_of(body), "}"), limit.before);
        if !self.plan.inventory.is_simulated {
            let patience = self.options.timeout.unwrap_or(INHIBITOR_PATIENCE);
            all.push(vec![format!("await_inhibitors {}", patience.as_secs())]);
        }
        if roles.is_empty() {
            all.push(body);
            return Ok(self.comparing(context, all_of(all), true));
        }
        all.extend(present);
        all.extend(self.out_of(context, &roles, body, |_| "runs_again")?);
        Ok(self.comparing(context, block("{", all_of(all), "}"), true))
    }

    /// The line that waits until the cluster has noticed which services went down with a node.
    fn noticed_when_gone(&mut self) -> Vec<String> {
        let mut names = Vec::new();
        for service in self.plan.program.all_services() {
            let hooks = self.plan.hooks.get(&service.qualified_name());
            if hooks.is_some_and(|it| !it.after_stop.is_empty() && !it.after_stop.iter().any(Step::acts)) {
                names.push(self.service_name(service));
            }
        }
        match names.is_empty() {
            true => Vec::new(),
            false => vec![format!("after_going_down {}", names.join(" "))],
        }
    }

    /// The guarded services that are wanted, each with all its instances.
    pub fn roles(&mut self, is_wanted: impl Fn(&ServiceDefinition) -> bool) -> Vec<Use> {
        let services = self.plan.program.guarded_services().filter(|it| is_wanted(it));
        services.map(|it| self.whole(it.clone())).collect()
    }

    fn whole(&mut self, service: std::sync::Arc<ServiceDefinition>) -> Use {
        let (name, instances) = (self.service_name(&service), Instances::All);
        Use {
            service,
            name,
            instances,
        }
    }

    /// The roles that go down with the node. One without a budget counts only where it runs.
    fn running_roles(
        &mut self,
        context: &CodegenContext,
        roles: Vec<Use>,
    ) -> Result<(Vec<Use>, Vec<Vec<String>>), ExpandError> {
        let (roles, mut lines) = self.roles_here(context, roles);
        for one in roles.iter().filter(|it| it.service.budget.is_none()) {
            lines.push(self.about_state(context, one, "only_at_risk")?);
        }
        Ok((roles, lines))
    }

    /// The roles that the node has, as far as that is known now.
    pub fn roles_here(&self, context: &CodegenContext, roles: Vec<Use>) -> (Vec<Use>, Vec<Vec<String>>) {
        let has = |one: &Use| match (&context.target, self.group(&one.service.group)) {
            (Target::Node(node), Some(nodes)) => nodes.contains(node),
            _ => true,
        };
        let roles: Vec<Use> = roles.into_iter().filter(has).collect();
        let mut lines = vec![vec![format!("services {}", names_of(&roles))]];
        for one in &roles {
            let is_sure =
                matches!(&context.target, Target::Node(_)) && self.group(&one.service.group).is_some();
            if self.plan.program.suggested.contains(&one.service.module) {
                lines.push(vec![format!(
                    "only_if_measured {} {}",
                    one.name,
                    crate::plan::service_key(&one.service)
                )]);
            }
            if !is_sure {
                lines.push(vec![format!("only_in {} {}", one.name, one.service.group)]);
            }
        }
        (roles, lines)
    }
}
