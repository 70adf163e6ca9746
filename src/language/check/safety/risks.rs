//! Applies the `risk` lines of modules: commands that take members out of service, or endanger a whole cluster.

use super::away::Bits;
use super::error::CommandWarning;
use super::rollout::Rollout;
use super::{FlowContext, SafetyAnalysis, State, find};
use crate::check::Effect;
use crate::check::conventions::REMOVE;
use crate::check::pace::Disruption;
use crate::check::settings::risk::{Call, Risk, RiskScope};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Arguments, Expression, ServiceAction, Statement, VerbCall, find_all};

impl SafetyAnalysis<'_, '_> {
    /// `copy`, `remove`, `reboot` and `restart unit NAME` have the risks of plain commands.
    pub(super) fn check_statement_risks(
        &mut self,
        written: &Spanned<Statement>,
        state: &State,
        flow: &FlowContext,
    ) {
        let has_risks = match &written.node {
            Statement::Service(call) => {
                matches!(call.arguments.positional.first().map(|it| &it.node), Some(Expression::Word(word)) if word == "unit")
            }
            Statement::Verb(call) => ["copy", "template", REMOVE].contains(&call.name.node.as_str()),
            Statement::Reboot(_) => true,
            _ => false,
        };
        if has_risks && flow.standard_verb.is_none() {
            self.check_risks(&self.calls_of(&written.node, flow), written.span, state, flow);
        }
    }

    /// The programs that a statement calls. A service statement appears as `systemctl`, and a verb under its name.
    pub(super) fn calls_of(&self, statement: &Statement, flow: &FlowContext) -> Vec<Call> {
        let words = |arguments: &Arguments| {
            let known = arguments
                .positional
                .iter()
                .filter_map(|it| self.words_of(it, flow));
            known.map(|it| it.join(" ")).collect::<Vec<_>>().join(" ")
        };
        let (program, arguments) = match statement {
            Statement::Command(call) => {
                let calls = self.learned.program_calls.get(&call.command.span);
                return calls.filter(|_| call.acts).cloned().unwrap_or_default();
            }
            Statement::Service(call) => (
                "systemctl",
                format!("{} {}", call.action.node.word(), words(&call.arguments)),
            ),
            Statement::Reboot(_) => ("reboot", String::new()),
            Statement::Verb(call) if call.name.node == "template" => ("copy", words(&call.arguments)),
            Statement::Verb(call) if self.is_removal(call, flow) => {
                ("rm", format!("-r {}", words(&call.arguments)))
            }
            Statement::Verb(call) => (call.name.node.as_str(), words(&call.arguments)),
            _ => return Vec::new(),
        };
        vec![(program.to_owned(), arguments)]
    }

    fn is_removal(&self, call: &VerbCall, flow: &FlowContext) -> bool {
        let verb = find(&self.declared.verbs, &flow.module, &call.name.node);
        verb.is_some_and(|verb| verb.is_built_in && verb.module == "files" && verb.name == REMOVE)
    }

    pub(super) fn check_risks(&mut self, calls: &[Call], at: Span, state: &State, flow: &FlowContext) {
        let at_once = flow.rollout.as_ref().map_or(0, |it| it.at_once.count());
        if calls.is_empty() || flow.in_outage || !self.judged_risks.insert((at, at_once)) {
            return;
        }
        let declared = self.declared;
        let flow = &FlowContext {
            rollout: self.named_rollout(calls, at).or_else(|| flow.rollout.clone()),
            ..flow.clone()
        };
        let impact = self
            .learned
            .commands
            .get(&at)
            .map(|it| it.impact.clone())
            .unwrap_or_default();
        let is_guarded = declared
            .services
            .entries
            .iter()
            .any(|it| impact.takes_down(&it.item));
        let ungated: Vec<Call> = calls
            .iter()
            .filter(|it| !impact.gated_calls.contains(it))
            .cloned()
            .collect();
        let risks = declared.settings.risks.iter();
        let risks = risks.filter(|it| !declared.visibility.suggested.contains(&it.module));
        let taken = Vec::from_iter(risks.filter_map(|risk| {
            if !risk.judge(&ungated).0 {
                return None;
            }
            // The budgets already count a command that takes a member away and brings it back.
            let (_, is_ended) = risk.judge(calls);
            (!is_ended || !is_guarded).then_some((risk, is_ended))
        }));
        let mut found = taken.iter().find_map(|&(risk, is_ended)| {
            let (extent, help) = self.extent_of(risk, is_ended, at, state, flow)?;
            let (effect, help) = (risk.effect.clone(), risk.help.clone().unwrap_or(help.to_owned()));
            Some(match self.is_error(risk, at, flow) {
                true => CommandWarning::Harmful {
                    effect,
                    extent,
                    help,
                    at,
                },
                false => CommandWarning::Risky {
                    effect,
                    extent,
                    help,
                    at,
                },
            })
        });
        let has_systemd = declared.services.entries.iter().any(|it| it.module == "systemd");
        let is_left_to_pools = is_guarded && flow.rollout.as_ref().is_some_and(|it| self.are_pooled(&it.all));
        if has_systemd
            && !is_left_to_pools
            && !flow.keeps_pace
            && !matches!(found, Some(CommandWarning::Harmful { .. }))
        {
            // Such a risk knows no system, so each group of the inventory may be one.
            for (risk, is_ended) in taken.into_iter().filter(|(risk, _)| risk.is_general()) {
                self.leave_pace_to_run(Disruption::Unit, flow);
                let Some(rollout) = &flow.rollout else {
                    continue;
                };
                if self.pace(&risk.effect, (&rollout.all, rollout), at) {
                    return;
                }
                found = found.or_else(|| self.find_unchecked_group(risk, is_ended, at, flow));
            }
        }
        if let Some(warning) = found.filter(|_| self.reported.insert(at)) {
            self.findings.push_overridable(warning);
        }
    }

    /// Warns if the effect adds up to more than half of a group, one host after the other.
    fn find_unchecked_group(
        &self,
        risk: &Risk,
        is_ended: bool,
        at: Span,
        flow: &FlowContext,
    ) -> Option<CommandWarning> {
        let (rollout, statements) = (
            flow.rollout.as_ref()?,
            find_all::<Spanned<Statement>>(self.script),
        );
        let block = statement_around(rollout.head, &statements);
        if !risk.is_lasting() || is_ended || self.is_ended_in(risk, at, block, &statements, flow) {
            return None;
        }
        let hosts = self.find_excess(&rollout.all, usize::MAX)?.describe();
        let (extent, help) = describe_sum(risk.scope, &hosts);
        Some(CommandWarning::Risky {
            effect: risk.effect.clone(),
            extent,
            help: risk.help.clone().unwrap_or(help.to_owned()),
            at,
        })
    }

    /// Whether a risk harms availability by accident, so that it is an error. The `rolling` risks of `base` and
    /// `systemd` know no system, and only guess that a check is missing.
    fn is_error(&self, risk: &Risk, at: Span, flow: &FlowContext) -> bool {
        let at_once = flow.rollout.as_ref().is_some_and(|it| it.at_once.count() > 1);
        match (risk.scope, risk.module.as_str()) {
            (RiskScope::Rolling, "base") => false,
            // A line that names the host's service only guesses.
            (RiskScope::Rolling, "systemd") => at_once && risk.service.is_none(),
            (RiskScope::Rolling | RiskScope::Member | RiskScope::Down, _) => true,
            // A runbook may exist to set a flag. One that goes on to restart hosts has forgotten to clear it.
            _ => risk.is_lasting() && self.restarts_after(at),
        }
    }

    fn restarts_after(&self, at: Span) -> bool {
        let statements = find_all::<Spanned<Statement>>(self.script).into_iter();
        statements
            .filter(|it| it.span.start > at.end)
            .any(|it| match &it.node {
                Statement::Reboot(_) => true,
                Statement::Service(call) => {
                    matches!(call.action.node, ServiceAction::Start | ServiceAction::Restart)
                }
                Statement::Command(call) => {
                    let known = self.learned.commands.get(&call.command.span);
                    known.is_some_and(|it| {
                        it.impact.reboots || it.impact.effects.values().any(|it| it.starts())
                    })
                }
                _ => false,
            })
    }

    /// Why a risk is too high here, and the advice; `None` if it is acceptable.
    fn extent_of(
        &self,
        risk: &Risk,
        is_ended: bool,
        at: Span,
        state: &State,
        flow: &FlowContext,
    ) -> Option<(String, &'static str)> {
        let statements = find_all::<Spanned<Statement>>(self.script);
        let own = statements.iter().flat_map(|it| self.calls_of(&it.node, flow));
        if risk.is_covered_by(own.chain(self.learned.program_calls.values().flatten().cloned())) {
            return None;
        }
        let lasts_beyond =
            |block| risk.is_lasting() && !is_ended && !self.is_ended_in(risk, at, block, &statements, flow);
        match risk.scope {
            _ if risk.before.is_some() => None,
            RiskScope::Losing => None,
            RiskScope::Down if !self.stays_down(at, &statements, flow) => None,
            RiskScope::Cluster if !self.is_on_its_hosts(risk, state, flow) => None,
            RiskScope::Cluster if risk.is_lasting() => lasts_beyond(None).then(|| {
                (
                    ", and no later step reverts it".to_owned(),
                    "revert it in a `finally`",
                )
            }),
            RiskScope::Cluster => {
                let is_confirmed = statements
                    .iter()
                    .any(|it| matches!(it.node, Statement::Confirm { .. }) && it.span.start < at.start);
                (!is_confirmed).then(|| {
                    (
                        String::new(),
                        "if that is intended, add a `confirm` before it or wrap it in an `outage`",
                    )
                })
            }
            RiskScope::Member | RiskScope::Rolling | RiskScope::Down => {
                let Rollout {
                    all: whole,
                    at_once,
                    head,
                    ..
                } = self.rollout_for(risk, flow)?;
                // The gate knows how many hosts their pools can spare, and `systemd` only guesses.
                if risk.module == "systemd" && risk.scope == RiskScope::Rolling && self.are_pooled(whole) {
                    return None;
                }
                let adds_up = lasts_beyond(statement_around(*head, &statements));
                let away = if adds_up { whole } else { at_once };
                let mut roles = self.roles.iter().zip(&self.declared.services.entries).enumerate();
                let (count, all) = match roles
                    .clone()
                    .any(|(_, (_, it))| risk.concerns(&it.module, &it.name))
                {
                    true => roles.find_map(|(index, (role, entry))| {
                        let nodes = away.both(&role.members).union(&state.services[index].taken());
                        let all = role.members.count();
                        let is_over = risk.concerns(&entry.module, &entry.name)
                            && self.count(index, &nodes) > role.budget.as_ref()?.node.of(all).max(1);
                        is_over.then_some((nodes.count(), all))
                    })?,
                    // No service lists these members, so the hosts of the `on` stand for them, and one must stay.
                    false => Some((away.count(), whole.count()))
                        .filter(|(count, all)| risk.service.is_some() && count == all)?,
                };
                if adds_up && at_once.count() < 2 {
                    return Some(describe_sum(risk.scope, &format!("{count} of {all} hosts")));
                }
                Some((
                    format!(", and runs on {count} of {all} hosts at once"),
                    "use `serially`; or, to accept downtime, wrap the step in an `outage`",
                ))
            }
        }
    }

    /// Whether a unit that a command stops is still down when its host's block ends. Any later command may start it,
    /// unless the start stands after the block; the host's return to its pools will tell.
    fn stays_down(&self, at: Span, statements: &[&Spanned<Statement>], flow: &FlowContext) -> bool {
        let Some(block) = flow
            .rollout
            .as_ref()
            .and_then(|it| statement_around(it.head, statements))
        else {
            return false;
        };
        let acts_later = statements.iter().any(|it| {
            let acts = match &it.node {
                Statement::Command(call) => call.acts,
                other => matches!(
                    other,
                    Statement::Verb(_) | Statement::Service(_) | Statement::Reboot(_)
                ),
            };
            acts && it.span.start >= at.end && block.holds(it.span)
        });
        let commands = &self.learned.commands;
        let mut later = commands
            .iter()
            .filter(|(at, it)| it.is_in_script && at.start >= block.end);
        commands.get(&at).is_some_and(|it| it.has(Effect::Stop, None))
            && (!acts_later || later.any(|(_, it)| it.has(Effect::Start, None)))
    }

    /// Whether a guarded service without a process stands for all of these hosts.
    fn are_pooled(&self, nodes: &Bits) -> bool {
        self.roles
            .iter()
            .zip(&self.declared.services.entries)
            .any(|(role, entry)| {
                let is_declared = self.declared.visibility.declared.contains(&entry.module);
                (is_declared || !entry.item.before_stop.is_empty())
                    && nodes.is_within(&role.members)
                    && !entry.item.has_process()
            })
    }

    /// A risk for the whole cluster that names a service applies only on the hosts of that service.
    fn is_on_its_hosts(&self, risk: &Risk, state: &State, flow: &FlowContext) -> bool {
        let mut services = self.declared.services.entries.iter().enumerate();
        risk.service.is_none()
            || services.any(|(index, it)| {
                risk.concerns(&it.module, &it.name)
                    && self.here(index, state, flow).is_some_and(|it| !it.is_empty())
            })
    }

    /// Whether a run without failures reaches a remedy after `at`, before the end of `block` or else of the script.
    fn is_ended_in(
        &self,
        risk: &Risk,
        at: Span,
        block: Option<Span>,
        statements: &[&Spanned<Statement>],
        flow: &FlowContext,
    ) -> bool {
        let is_inside = |place: Span, is_wanted: fn(&Statement) -> bool| {
            statements
                .iter()
                .any(|it| is_wanted(&it.node) && it.span.holds(place))
        };
        // The order of a verb's statements is not followed, so it gets the benefit of the doubt.
        if !is_inside(at, |_| true)
            || (risk.scope == RiskScope::Rolling
                && is_inside(at, |it| matches!(it, Statement::Losing { .. })))
        {
            return true;
        }
        let remedies = statements
            .iter()
            .filter(|it| self.is_remedy(risk, &it.node, flow));
        remedies.map(|it| it.span).any(|place| {
            let is_later = place.start > at.end || is_inside(place, |it| matches!(it, Statement::Finally(_)));
            is_later
                && block.is_none_or(|block| block.holds(place))
                && !is_inside(
                    place,
                    |it| matches!(it, Statement::Undo { otherwise, .. } if otherwise.is_empty()),
                )
        })
    }

    fn is_remedy(&self, risk: &Risk, statement: &Statement, flow: &FlowContext) -> bool {
        let is_rolling = risk.scope == RiskScope::Rolling;
        risk.judge(&self.calls_of(statement, flow)).1
            || match statement {
                Statement::Command(call) => is_rolling && !call.acts,
                Statement::Wait { .. }
                | Statement::Require { .. }
                | Statement::Confirm { .. }
                | Statement::Manual { .. }
                | Statement::Reboot(_) => is_rolling,
                Statement::Service(call) => {
                    is_rolling && matches!(call.action.node, ServiceAction::Start | ServiceAction::Restart)
                }

                Statement::Verb(call) => find(&self.declared.verbs, &flow.module, &call.name.node)
                    .is_some_and(|verb| {
                        let is_basic = verb.is_built_in && ["base", "files"].contains(&verb.module.as_str());
                        // The commands of a verb often have values that hide their programs.
                        let may_revert = |it: &&Spanned<Statement>| {
                            matches!(&it.node, Statement::Command(call) if call.acts)
                                || matches!(it.node, Statement::Verb(_))
                                || risk.judge(&self.calls_of(&it.node, flow)).1
                        };
                        !is_basic && (is_rolling || find_all(&verb.item.body).iter().any(may_revert))
                    }),
                _ => false,
            }
    }
}

/// The extent of an effect that adds up from host to host, and the advice.
fn describe_sum(scope: RiskScope, hosts: &str) -> (String, &'static str) {
    let until_back = format!(", and runs on {hosts} before the first host is back in service");
    match scope {
        RiskScope::Rolling => (
            format!(", and runs on {hosts} with no health check between one host and the next"),
            "add a `wait` to the same block, so that each host is healthy again before the run continues",
        ),
        RiskScope::Down => (
            until_back,
            "start the unit again in the same block; if no pool depends on it, add `take-out=no`",
        ),
        _ => (until_back, "revert it in the same block, in a `finally`"),
    }
}

/// The innermost statement that holds a place.
fn statement_around(at: Span, statements: &[&Spanned<Statement>]) -> Option<Span> {
    let around = statements.iter().map(|it| it.span).filter(|it| it.holds(at));
    around.max_by_key(|it| it.start)
}
