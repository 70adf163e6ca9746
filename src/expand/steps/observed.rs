//! Commands whose effect is unknown; see `run/observed.rs`.

use std::collections::BTreeSet;

use super::lines::{all_of, block, single};
use super::node_block::node_words;
use super::service::{Use, names_of};
use super::step::Lines;
use crate::evaluate::describe;
use crate::expand::codegen_context::CodegenContext;
use crate::expand::expander::Expander;
use crate::inventory::NodeSet;
use crate::plan::{OnStep, Step, StepKind, identify_step, steps_within};
use crate::shell::changes_through_client;
use crate::syntax::{CommandCall, Mode, OnOption};

impl Expander<'_> {
    /// Joins the lines that prepare a command and those that send it, with the observation that it needs.
    pub fn observe_command(
        &mut self,
        context: &CodegenContext,
        (step, call): (&Step, &CommandCall),
        mut lines: Vec<Vec<String>>,
        send: Vec<String>,
    ) -> Lines {
        let plan = self.plan;
        let services = plan.program.observed_during(call, &plan.arguments);
        // Hooks are numbered after the script's own steps. A simulated host cannot run the observer's program.
        let applies = context.has_node() && step.id.0 < plan.step_count && !plan.inventory.is_simulated;
        let roles = self.roles(|service| applies && services.iter().any(|it| it.span == service.span));
        let (roles, mut all) = self.roles_here(context, roles);
        if roles.is_empty() {
            lines.push(send);
            return Ok(all_of(lines));
        }
        self.has_plain_stops = true;
        let is_concurrent = self.is_inside(
            step,
            |outer| matches!(outer, StepKind::On(on) if on.mode != Mode::Serially && !on.mode.follows_budgets()),
        );
        let is_caught = self.is_inside(step, |outer| match outer {
            StepKind::On(on) => on
                .options
                .iter()
                .any(|it| matches!(it.node, OnOption::Tolerating(_))),
            other => matches!(other, StepKind::Try(..) | StepKind::Retry { .. }),
        });
        let has_canary = is_concurrent && call.wants_canary();
        let options = [
            (is_concurrent, " concurrent"),
            (has_canary, " canary"),
            (is_caught, " caught"),
        ];
        let options: String = options.iter().filter(|it| it.0).map(|it| it.1).collect();
        all.push(vec![format!(
            "begin_observed {} {}{options}",
            self.number_of_command(step),
            step.id.0
        )]);
        self.names_instances = false;
        for one in &roles {
            all.push(self.about_state(context, one, "assess_risk")?);
        }
        all.push(vec![format!("guard_observed {}", names_of(&roles))]);
        all.extend(call.may_disconnect.then(|| vec!["observe_boot".to_owned()]));
        let arguments: Vec<_> = roles
            .iter()
            .map(|it| plan.program.observer_arguments(&it.service))
            .collect();
        lines.extend([vec![format!("observer={}", single(&arguments.join(" ")))], send]);
        lines.extend(call.may_disconnect.then(|| vec!["compare_boot".to_owned()]));
        let mut sent = all_of(lines);
        for one in &roles {
            sent.extend(self.about_state(context, one, "note_effect")?);
        }
        sent.push("is_well".to_owned());
        all.push(block("{", sent, "}"));
        for one in &roles {
            all.push(self.await_return(context, one)?);
        }
        let mut all = all_of(all);
        all.push("end_observed \"$?\"".to_owned());
        Ok(block("{", all, "}"))
    }

    /// The number of the first step with the same command.
    fn number_of_command(&self, step: &Step) -> u32 {
        let text = identify_step(&step.kind);
        let first = steps_within(&self.plan.steps)
            .find(|it| matches!(it.kind, StepKind::Command(_)) && identify_step(&it.kind) == text);
        first.unwrap_or(step).id.0
    }

    /// Whether a block watches its hosts; see `run/gate/host_watch.rs`. A simulated host has no units to read.
    pub fn watches_hosts(&self, on: &OnStep) -> bool {
        !self.plan.inventory.is_simulated && !on.watched_commands(self.plan).is_empty()
    }

    /// The call that cuts each batch of a concurrent `on` down, if it needs one; see `run/rollout/canary.rs`.
    pub fn narrowing(&self, step: &Step, on: &OnStep, nodes: Option<&NodeSet>) -> Option<String> {
        let plan = self.plan;
        if on.mode == Mode::Serially
            || on.any
            || self.is_inside(step, |it| matches!(it, StepKind::Outage { .. }))
        {
            return None;
        }
        let paced = on.paced_hosts(plan, step.span);
        if nodes.map_or(paced.len(), |it| it.intersection(&paced).len()) > 1 {
            return Some("batch=${batch%% *}".to_owned());
        }
        // The services of modules have a canary of their own, which knows a cold start.
        let mut services = plan.program.guarded_services();
        let has_own_canary = services.any(|it| {
            let group = plan.inventory.group(&it.group);
            it.is_observable()
                && !plan.program.is_declared(&it.module)
                && nodes
                    .zip(group)
                    .is_some_and(|(nodes, group)| nodes.is_within(group))
        });
        let watched = if self.watches_hosts(on) && !has_own_canary {
            plan.watched_groups()
        } else {
            on.checked_groups(plan)
        };
        let watched = watched.into_iter().fold(NodeSet::default(), NodeSet::with_all);
        let watched = nodes.map_or(watched.clone(), |it| it.intersection(&watched));
        let groups = plan.inventory.groups().map(|(_, it)| it.intersection(&watched));
        let words = groups.filter(|it| it.len() > 1).map(|it| node_words(&it));
        let words = Vec::from_iter(BTreeSet::from_iter(words));
        (!words.is_empty()).then(|| format!("narrow_batch {}", words.join(" ")))
    }

    /// Ends the `lines` of a host's block, and holds the host out of its pools meanwhile once its commands restart something.
    pub fn watched_block(&mut self, context: &CodegenContext, on: &OnStep, lines: Vec<String>) -> Lines {
        let mut lines = self.drained_block(context, on, lines)?;
        if self.compares_hosts && on.is_last_change(self.plan) {
            lines.push(format!("judge_flaws{}", self.ignored_by_inventory()));
        }
        Ok(lines)
    }

    fn drained_block(&mut self, context: &CodegenContext, on: &OnStep, mut lines: Vec<String>) -> Lines {
        let plan = self.plan;
        if on.may_activate(plan) {
            lines.insert(0, "note_activation".to_owned());
        }
        lines = self.comparing_each_host(context, on, lines)?;
        if !self.watches_hosts(on) {
            if !on.checked_groups(plan).is_empty() {
                lines.insert(0, "note_tried".to_owned());
            }
            return Ok(lines);
        }
        lines.push("end_watched_block".to_owned());
        let pools = self.roles(|it| plan.program.is_pool_membership(it));
        let (pools, present) = self.roles_here(context, pools);
        if pools.is_empty() || plan.drain().is_empty() {
            return Ok(lines);
        }
        let watched = on.watched_commands(plan);
        let steps = steps_within(&on.body).filter(
            |step| matches!(&step.kind, StepKind::Command(call) if watched.iter().any(|it| it.command.span == call.command.span)),
        );
        let numbers: String = steps
            .map(|it| format!(" {}", self.number_of_command(it)))
            .collect();
        let drains = self.names.take("drains");
        let mut all = vec![vec![format!(
            "if must_drain{numbers}; then {drains}=yes; else {drains}=''; fi"
        )]];
        all.extend(present);
        all.push(vec![format!("{{ [ -n \"${drains}\" ] || due=' '; }}")]);
        let drain = self.steps(context, plan.drain(), false)?;
        lines.push("is_well".to_owned());
        let work = all_of(vec![
            block(&format!("if [ -n \"${drains}\" ]; then"), drain, "fi"),
            block("{", lines, "}"),
        ]);
        all.extend(self.out_of(context, &pools, work, |_| "runs_again")?);
        Ok([
            vec!["begin_scope".to_owned()],
            all_of(all),
            vec!["end_scope".to_owned()],
        ]
        .concat())
    }

    /// Reads the units of the host around a watched command.
    pub fn watch_host(&mut self, (step, call): (&Step, &CommandCall), lines: Vec<String>) -> Vec<String> {
        let plan = self.plan;
        let is_watched = |outer: &StepKind| {
            matches!(outer, StepKind::On(on) if self.watches_hosts(on)
                && on.watched_commands(plan).iter().any(|it| it.command.span == call.command.span))
        };
        if !plan.program.watches_host_during(call, &plan.arguments)
            || !self.is_inside(step, is_watched)
            || self.is_inside(step, |it| matches!(it, StepKind::Outage { .. }))
        {
            return lines;
        }
        (self.watches_units, self.watches_hosts, self.compares_hosts) = (true, true, true);
        let (nodes, patterns) = (self.watched_nodes(), self.ignored_patterns("parts-of:"));
        let begin = format!("begin_watched {} {nodes}{patterns}", self.number_of_command(step));
        let watched = block("{", [lines, vec!["end_watched".to_owned()]].concat(), "}");
        all_of(vec![vec![begin], watched])
    }

    fn watched_nodes(&self) -> String {
        let groups = self.plan.watched_groups().into_iter();
        node_words(&groups.fold(NodeSet::default(), NodeSet::with_all))
    }

    /// What a comparison ignores, as further words: the inventory's patterns, and the units of modules after `prefix`.
    pub fn ignored_patterns(&self, prefix: &str) -> String {
        let program = &self.plan.program;
        let units = program
            .settings
            .units
            .iter()
            .filter(|it| !program.is_declared(&it.module));
        let names = units.flat_map(|it| it.names.iter().chain(&it.given_names));
        let of_modules = BTreeSet::from_iter(names.map(|it| format!("{prefix}{it}")));
        let of_modules = String::from_iter(of_modules.iter().map(|it| format!(" {}", single(it))));
        self.ignored_by_inventory() + &of_modules
    }

    pub fn ignored_by_inventory(&self) -> String {
        let patterns = self.plan.inventory.installation.ignored.iter();
        patterns.map(|it| format!(" {}", single(it))).collect()
    }

    /// Compares each host of an `on` and its members after the `lines`; see `run/gate/host_watch.rs`.
    fn comparing_each_host(
        &mut self,
        context: &CodegenContext,
        on: &OnStep,
        mut lines: Vec<String>,
    ) -> Lines {
        let plan = self.plan;
        let is_outer = |kind: &StepKind| match kind {
            StepKind::On(outer) => !std::ptr::eq(&**outer, on),
            other => matches!(other, StepKind::Outage { .. }),
        };
        let is_own_step = |it: &Step| it.id.0 < plan.step_count && !self.is_inside(it, is_outer);
        if plan.inventory.is_simulated
            || plan.watched_groups().is_empty()
            || !on.compares_each_host(plan)
            || !on.body.last().is_some_and(is_own_step)
        {
            return Ok(lines);
        }
        self.compares_hosts = true;
        lines.insert(
            0,
            format!(
                "read_before_block {}{}",
                self.watched_nodes(),
                self.ignored_patterns("")
            ),
        );
        lines.push("compare_after_block".to_owned());
        let commands = steps_within(&on.body).filter_map(|step| match &step.kind {
            StepKind::Command(call) => {
                let known = self.known_text(context, &call.command);
                Some(known.unwrap_or_else(|| describe(&call.command.node).replace("\"", "")))
            }
            _ => None,
        });
        let (commands, clients) = (Vec::from_iter(commands), &plan.program.settings.programs);
        let members = self.roles(|service| {
            let mut commands = commands.iter();
            on.checks_member(plan, service)
                && !commands.any(|it| changes_through_client(it, &service.module, clients))
        });
        for one in &members {
            let question = self.ask_is_up(one)?;
            let group = plan
                .inventory
                .group(&one.service.group)
                .cloned()
                .unwrap_or_default();
            lines.insert(
                0,
                format!("note_member {} {question} {}", one.name, node_words(&group)),
            );
            lines.push(format!("compare_member {} {question}", one.name));
        }
        Ok(lines)
    }

    fn await_return(&mut self, context: &CodegenContext, one: &Use) -> Lines {
        let budget = self.budget_lines(context, one)?.unwrap_or_default();
        let mut end = block(&format!("if is_surprise {}; then", one.name), budget, "fi");
        end.push(format!("end_return {}", one.name));
        Ok(all_of(vec![
            self.about_state(context, one, "await_return")?,
            block("{", end, "}"),
        ]))
    }

    /// Whether these steps stand in an `on` that does more than change files.
    pub fn is_in_activating_block(&self, steps: &[Step]) -> bool {
        let activates = |outer: &StepKind| matches!(outer, StepKind::On(on) if on.activates(self.plan));
        steps.first().is_some_and(|it| self.is_inside(it, activates))
    }

    fn is_inside(&self, step: &Step, is_wanted: impl Fn(&StepKind) -> bool) -> bool {
        let mut outer = steps_within(&self.plan.steps).filter(|it| is_wanted(&it.kind));
        outer.any(|it| steps_within(std::slice::from_ref(it)).any(|inner| inner.id == step.id))
    }
}
