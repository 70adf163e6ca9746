//! Applies the `risk` lines of modules: commands that take members out of service, or endanger a whole cluster.

use super::error::CommandWarning;
use super::rollout::Rollout;
use super::{FlowContext, SafetyAnalysis, State, find};
use crate::check::settings::risk::{Call, Risk, RiskScope};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Arguments, Expression, ServiceAction, Statement, find_all};

impl SafetyAnalysis<'_, '_> {
    /// `copy`, `reboot` and `restart unit NAME` have the risks of plain commands.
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
            Statement::Verb(call) => call.name.node == "copy",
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
            Statement::Verb(call) => (call.name.node.as_str(), words(&call.arguments)),
            _ => return Vec::new(),
        };
        vec![(program.to_owned(), arguments)]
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
        let is_guarded = self.learned.disruptions.get(&at).is_some_and(|it| !it.is_empty());
        let mut risks = declared
            .settings
            .risks
            .iter()
            .filter(|it| !declared.visibility.suggested.contains(&it.module));
        let found = risks.find_map(|risk| {
            let (is_taken, is_ended) = risk.judge(calls);
            // The budgets already count a command that takes a member away and brings it back.
            let is_taken = is_taken && !(is_ended && is_guarded);
            let (extent, help) = is_taken.then(|| self.extent_of(risk, is_ended, at, state, flow))??;
            Some(CommandWarning::Risky {
                effect: risk.effect.clone(),
                extent,
                help: risk.help.clone().unwrap_or(help.to_owned()),
                at,
            })
        });
        if let Some(warning) = found.filter(|_| self.reported.insert(at)) {
            self.findings.push_overridable(warning);
        }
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
            RiskScope::Losing => None,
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
            RiskScope::Member | RiskScope::Rolling => {
                let Rollout {
                    all: whole,
                    at_once,
                    head,
                } = flow.rollout.as_ref()?;
                let block = statements
                    .iter()
                    .map(|it| it.span)
                    .filter(|it| it.holds(*head))
                    .max_by_key(|it| it.start);
                let adds_up = lasts_beyond(block);
                self.roles
                    .iter()
                    .zip(&self.declared.services.entries)
                    .enumerate()
                    .find_map(|(index, (role, entry))| {
                        let nodes = if adds_up { whole } else { at_once }.both(&role.members);
                        let nodes = nodes.union(&state.services[index].taken());
                        let (count, all) = (nodes.count(), role.members.count());
                        let is_over = risk.concerns(&entry.module, &entry.name)
                            && self.count(index, &nodes) > role.budget.as_ref()?.node.of(all).max(1);
                        is_over.then(|| match (adds_up && at_once.count() < 2, risk.scope) {
                            (false, _) => (
                                format!(", and runs on {count} of {all} hosts at once"),
                                "use `serially`; or, to accept downtime, wrap the step in an `outage`",
                            ),
                            (true, RiskScope::Rolling) => (
                                format!(", and runs on {count} of {all} hosts with no health check between one host and the next"),
                                "add a `wait` to the same block, so that each host is healthy again before the run continues",
                            ),
                            (true, _) => (
                                format!(", and runs on {count} of {all} hosts before the first host is back in service"),
                                "revert it in the same block, in a `finally`",
                            ),
                        })
                    })
            }
        }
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
