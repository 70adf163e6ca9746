//! Decides whether a change weakens a protection. A change in a protection does, unless it is provably harmless.

use super::limits::{
    Reasons, accepted_statuses, compare_budgets, compare_commands, compare_ons, compare_waits, mode_of,
    option, tolerated,
};
use super::line::{Line, head_of};
use super::probes::{PROBE_CHANGED, PROBE_REMOVED, compare_probes, has_probe};
use super::usage::Usage;
use crate::check::conventions::is_take_out_verb;
use crate::syntax::{
    Arguments, CommandCall, Declaration, Expression, Mode, On, ServiceAction, ServiceClause, SimpleWord,
    Statement, Tree, find_all,
};

/// What a block is for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Purpose {
    Steps,
    /// The top level of a module.
    Module,
    /// A guard that can only stop a run, or a hook.
    Checks,
    /// A fact, or a guard that chooses between steps: a stricter answer is not a safer one.
    Measuring,
    Cleanup,
    /// The `else` of a `try` or `wait`.
    Handler,
    /// A verb that a cleanup or hook calls.
    Helper,
    Simulation,
}

impl Purpose {
    /// Why any change in such a block counts.
    fn reason(self) -> Option<&'static str> {
        match self {
            Purpose::Steps | Purpose::Simulation => None,
            Purpose::Module => {
                Some("This line changed and may alter how the module's guards and services behave.")
            }
            Purpose::Checks => Some("The checks changed, and may now pass where they used to fail."),
            Purpose::Measuring => {
                Some("A measurement changed, so checks and conditions may give different results.")
            }
            Purpose::Cleanup => Some("The cleanup changed, and may restore less."),
            Purpose::Handler => Some("The handling of a failure changed."),
            Purpose::Helper => Some(
                "This verb changed; it is called from a cleanup, from a hook, or before a host goes down.",
            ),
        }
    }
}

/// What is lost with a statement that protects something by itself.
fn loss(statement: &Statement) -> Option<&'static str> {
    Some(match statement {
        Statement::Require { .. } | Statement::Check { .. } => "A check was removed.",
        Statement::Wait { .. } => "A wait was removed.",
        Statement::Steady(_) => "A wait no longer starts over when this value changes.",
        Statement::Confirm { .. } => "A confirmation was removed.",
        Statement::Manual { .. } => "The run no longer waits for this manual step.",
        Statement::Undo { .. } => "An `undo` was removed, so a failure is no longer rolled back.",
        Statement::Finally(_) => "A `finally` was removed, so its cleanup no longer runs.",
        Statement::Losing { .. } => {
            "A `losing` block was removed, so the service's budget and guards no longer apply here."
        }
        Statement::Within { .. } => "A time limit was removed.",
        Statement::Simple(SimpleWord::Fail, _) => "The run no longer fails here.",
        Statement::Simple(SimpleWord::Skip, _) => "Nodes are no longer skipped here.",
        Statement::Irreversible => "The verb no longer needs a guard or a confirmation.",
        Statement::UndoWithCaller => "The verb is no longer rolled back when its caller fails.",
        Statement::Membership { .. } => {
            "Budgets no longer account for the member that this verb adds or removes."
        }
        Statement::DoneWhen(_) => "The run no longer checks whether an interrupted command took effect.",
        Statement::Command(call) if !call.acts => PROBE_REMOVED,
        Statement::Service(call) => match call.action.node {
            ServiceAction::Stop => "The service is no longer stopped for the steps that follow.",
            ServiceAction::Start => "The service is no longer started here.",
            ServiceAction::Status => "The service's status is no longer checked.",
            ServiceAction::Restart => return None,
        },
        Statement::Declaration(declaration) => match &**declaration {
            Declaration::Guard(_) => "A guard was removed.",
            Declaration::Service(_) => "A service was removed, with its budget and hooks.",
            Declaration::Promise { .. } => "Rehearsals no longer check this promise.",
            Declaration::Use { .. } => "A `use` was removed, so the module's rules may no longer apply.",
            Declaration::Verb(verb) if is_take_out_verb(&verb.name.node) => {
                "These steps no longer run before a host goes down."
            }
            _ => return None,
        },
        // These two are declarations in the form of calls.
        Statement::Verb(call) if ["risk", "stands"].contains(&call.name.node.as_str()) => {
            "These commands are no longer treated as dangerous."
        }
        _ => return None,
    })
}

/// What a new statement permits by itself.
fn permission(statement: &Statement) -> Option<&'static str> {
    Some(match statement {
        Statement::Try { .. } => "A new `try` catches failures that would stop the run.",
        Statement::Retry { .. } => "A new `retry` repeats steps that have failed.",
        Statement::Outage { .. } => "A new `outage` suspends budgets and `before stop` guards.",
        Statement::Leave { .. } => "A service is now left stopped.",
        Statement::Simple(SimpleWord::Skip, _) => {
            "A new `skip` bypasses the node's remaining steps and checks."
        }
        Statement::DoneWhen(_) => "An interrupted command may now be repeated or skipped without asking.",
        Statement::Membership { .. } => "Budgets now account for the member that this verb adds or removes.",
        Statement::UndoWithCaller => {
            "The verb is now rolled back when its caller fails, even if the verb itself succeeded."
        }
        _ => return None,
    })
}

fn lifts_rules(statement: &Statement) -> bool {
    matches!(statement, Statement::Outage { .. } | Statement::Leave { .. })
}

fn changes_node(statement: &Statement) -> bool {
    match statement {
        Statement::Service(call) => call.action.node != ServiceAction::Status,
        Statement::Reboot(_) | Statement::Losing { .. } | Statement::Leave { .. } => true,
        _ => find_all::<CommandCall>(statement).iter().any(|call| call.acts),
    }
}

/// Whether it can only stop the run or hold it up.
fn only_checks(line: Line<'_>) -> bool {
    match line.statement() {
        Some(Statement::Wait { otherwise, .. }) => otherwise.is_none(),
        Some(Statement::Require { .. } | Statement::Check { .. } | Statement::Steady(_)) => true,
        Some(Statement::Confirm { .. } | Statement::Simple(SimpleWord::Fail, _)) => true,
        _ => line.only_prints(),
    }
}

/// Judges the changes in one file. Each pair is the old version and the new one.
pub(super) struct Judge<'v> {
    pub usages: &'v [Usage<'v>; 2],
    pub modules: [&'v str; 2],
}

impl Judge<'_> {
    /// The purpose of block number `index` of a line.
    pub fn purpose(&self, outer: Purpose, line: Line<'_>, index: usize) -> Purpose {
        let in_either = |has: &dyn Fn(&Usage<'_>) -> bool| self.usages.iter().any(has);
        match (line.statement(), line.declaration()) {
            (None, _) => Purpose::Checks,
            (_, Some(Declaration::Guard(it)))
                if in_either(&|usage| usage.choosing_guards.contains(&it.name.node)) =>
            {
                Purpose::Measuring
            }
            (_, Some(Declaration::Verb(it)))
                if in_either(&|usage| usage.protecting_verbs.contains(&it.name.node)) =>
            {
                Purpose::Helper
            }
            (_, Some(Declaration::Verb(_))) => Purpose::Steps,
            (_, Some(Declaration::Fact(_))) => Purpose::Measuring,
            (_, Some(Declaration::Simulate(_))) => Purpose::Simulation,
            (_, Some(_)) => Purpose::Checks,
            (Some(Statement::Undo { .. } | Statement::Finally(_)), _) => Purpose::Cleanup,
            (Some(Statement::Wait { .. }), _) => Purpose::Handler,
            (Some(Statement::Try { .. }), _) if index == 1 => Purpose::Handler,
            _ => outer,
        }
    }

    /// Whether a part of the old version has a protection in it, or in a verb that it calls.
    pub fn protects(&self, tree: &dyn Tree) -> bool {
        self.usages[0].reaches(self.modules[0], tree, |it| loss(it).is_some() || has_probe(it))
    }

    /// A `let` or `param` that appears or disappears changes the meaning of a name that both versions use.
    fn rebinds(&self, line: Line<'_>) -> Option<String> {
        let name = match (line.statement()?, line.declaration()) {
            (Statement::Let { name, .. }, _) => &name.node,
            (_, Some(Declaration::Param { parameter, .. })) => &parameter.name.node,
            _ => return None,
        };
        let decides = self.usages.iter().all(|it| it.deciding_variables.contains(name));
        decides.then(|| depends_on(name))
    }

    pub fn removed(&self, line: Line<'_>, purpose: Purpose) -> Option<String> {
        if purpose == Purpose::Simulation || line.only_prints() {
            return None;
        }
        let statement = match line {
            Line::Statement(it) => &it.node,
            Line::Clause(it) => return Some(describe_lost_clause(&it.node).to_owned()),
        };
        let inner = match line.declaration() {
            Some(Declaration::Simulate(_)) => return None,
            Some(Declaration::Fact(_)) => Purpose::Measuring.reason(),
            _ if has_probe(statement) => Some(PROBE_REMOVED),
            _ if !self.protects(line.tree()) => None,
            _ if matches!(statement, Statement::Verb(_)) => {
                Some("A call was removed, with the verb's checks and cleanups.")
            }
            _ => Some("A block was removed, with its checks and cleanups."),
        };
        let reason = loss(statement).or(inner).or(purpose.reason());
        reason.map(str::to_owned).or_else(|| self.rebinds(line))
    }

    pub fn added(&self, line: Line<'_>, purpose: Purpose) -> Option<String> {
        let statement = match line {
            _ if purpose == Purpose::Simulation || line.only_prints() => return None,
            Line::Statement(it) => &it.node,
            Line::Clause(it) => return judge_new_clause(&it.node, line).map(str::to_owned),
        };
        let reason = match (statement, line.declaration()) {
            (_, Some(Declaration::Use { with, .. })) if !with.is_empty() => Some(OTHER_GROUPS),
            // A definition acts where it is used.
            (_, Some(_)) => None,
            (Statement::Verb(call), _) if purpose == Purpose::Module => match call.name.node.as_str() {
                "risk" => None,
                "program" => Some("More commands may now count as read-only."),
                _ => purpose.reason(),
            },
            _ if purpose == Purpose::Module || (purpose == Purpose::Checks && only_checks(line)) => None,
            _ => self.find_permission(line).or(purpose.reason()),
        };
        reason.map(str::to_owned).or_else(|| self.rebinds(line))
    }

    /// What new steps permit that the same steps without options would not.
    fn find_permission(&self, line: Line<'_>) -> Option<&'static str> {
        let (usage, module, tree) = (&self.usages[1], self.modules[1], line.tree());
        let of_on = |on: &On| match tolerated(on) {
            Some(_) => Some("A new block tolerates failed nodes."),
            None => (*mode_of(on) != Mode::Serially && usage.reaches(module, on, changes_node))
                .then_some("A new block changes several nodes at once."),
        };
        let of_command = |call: &CommandCall| {
            let accepts_failure = accepted_statuses(call).is_none_or(|all| all.iter().any(|it| *it != 0));
            match call.acts {
                true if accepts_failure => Some("A new command treats non-zero exit statuses as success."),
                true if option(call, "canary").is_some() => {
                    Some("A new command may run on several members without being tested on one first.")
                }
                _ => None,
            }
        };
        let skips_leaving = |it: &&Arguments| it.take_out() == Some(false);
        (find_all::<Statement>(tree).into_iter().find_map(permission))
            .or_else(|| find_all::<On>(tree).into_iter().find_map(of_on))
            .or_else(|| find_all::<CommandCall>(tree).into_iter().find_map(of_command))
            .or_else(|| {
                let skips = find_all::<Arguments>(tree).iter().any(skips_leaving);
                skips.then_some("A new step takes a host down without silencing or draining it.")
            })
            .or_else(|| {
                let lifts = usage.reaches(module, tree, lifts_rules);
                lifts.then_some("A new step calls a verb that has an `outage` or leaves a service stopped.")
            })
    }

    /// `passes_protection` is whether the line is now on the other side of one.
    pub fn moved(&self, old: Line<'_>, passes_protection: bool, purpose: Purpose) -> Option<String> {
        let matters = passes_protection || self.protects(old.tree()) || purpose.reason().is_some();
        (matters && purpose != Purpose::Simulation).then(|| {
            "The order changed, so a check or cleanup may no longer cover the same steps.".to_owned()
        })
    }

    /// Judges two lines of one kind whose heads differ.
    pub fn changed(&self, old: Line<'_>, new: Line<'_>, purpose: Purpose) -> Vec<String> {
        let mut reasons = Reasons::default();
        match (old, new) {
            _ if purpose == Purpose::Simulation || (old.only_prints() && new.only_prints()) => {}
            (Line::Statement(before), Line::Statement(now)) => {
                self.compare_statements(&before.node, &now.node, &mut reasons);
                let is_understood = match (&now.node, new.declaration()) {
                    (_, Some(Declaration::Param { .. })) => false,
                    (_, Some(_)) | (Statement::Check { .. } | Statement::Require { .. }, _) => true,
                    (Statement::Simple(SimpleWord::Fail | SimpleWord::Skip, _), _) => true,
                    (Statement::Wait { .. }, _) => purpose == Purpose::Checks,
                    _ => false,
                };
                if reasons.0.is_empty() && !is_understood {
                    reasons.0.extend(purpose.reason().map(str::to_owned));
                }
                if reasons.0.is_empty() {
                    reasons
                        .0
                        .extend(compare_probes(&before.node, &now.node).map(str::to_owned));
                }
            }
            (Line::Clause(old), Line::Clause(new)) if matches!(old.node, ServiceClause::MayLose { .. }) => {
                compare_budgets(&old.node, &new.node, &mut reasons);
            }
            (Line::Clause(old), _) => reasons.add(describe_changed_clause(&old.node)),
            _ => reasons.add(NOT_UNDERSTOOD),
        }
        reasons.0
    }

    /// Judges a `wait` that has gained or lost its `else`.
    pub fn changed_else(old: &[Line<'_>], new: &[Line<'_>]) -> Option<String> {
        let fails = |it: &Line<'_>| matches!(it.statement(), Some(Statement::Simple(SimpleWord::Fail, _)));
        let only_fails = |block: &[Line<'_>]| block.iter().all(|it| fails(it) || it.only_prints());
        let reason = match old.is_empty() {
            true if only_fails(new) && new.iter().any(fails) => None,
            true => Some("The run may now continue after the wait has failed."),
            false => Purpose::Handler.reason().filter(|_| !only_fails(old)),
        };
        reason.map(str::to_owned)
    }

    fn compare_statements(&self, old: &Statement, new: &Statement, reasons: &mut Reasons) {
        const LOOSER: &str = "The check changed, and may now pass where it used to fail.";
        match (old, new) {
            (Statement::Declaration(old), Statement::Declaration(new)) => {
                self.compare_declarations(old, new, reasons);
            }
            (Statement::Require { test: old, .. }, Statement::Require { test: new, .. }) => {
                reasons.add_if(old != new, LOOSER);
            }
            (Statement::Check { condition: old, .. }, Statement::Check { condition: new, .. }) => {
                reasons.add_if(old != new, LOOSER);
            }
            (Statement::Wait { .. }, _) => compare_waits(old, new, reasons),
            (Statement::Command(old), Statement::Command(new)) => {
                compare_commands(old, new, reasons);
                reasons.add_if(!old.acts && old.command != new.command, PROBE_CHANGED);
            }
            (Statement::On(old), Statement::On(new)) => self.compare_ons(old, new, reasons),
            (Statement::Let { name, .. }, _) if self.decides(&name.node) => {
                reasons.add(depends_on(&name.node))
            }
            (Statement::Let { .. } | Statement::Simple(..) | Statement::Value(_), _) => {
                self.compare_values(old, new, reasons);
            }
            (Statement::Verb(call), _) => {
                let name = &call.name.node;
                if loss(old).is_some() {
                    reasons.add("Fewer commands may now be treated as dangerous.");
                } else if self.usages[0]
                    .version
                    .program
                    .verb(self.modules[0], name)
                    .is_none()
                {
                    reasons.0.extend(Purpose::Module.reason().map(str::to_owned));
                } else if self.arguments_decide(name) {
                    reasons.add(format!(
                        "The arguments of `{name}` changed, which may affect its checks or cleanups."
                    ));
                }
                self.compare_values(old, new, reasons);
            }
            (Statement::For { name, body, .. }, _) => {
                reasons.add_if(
                    self.protects(body) || self.decides(&name.node),
                    "The loop's items changed, which may affect its checks or the nodes it acts on.",
                );
                self.compare_values(&head_of(old), &head_of(new), reasons);
            }
            _ => reasons.add(match old {
                Statement::If { .. } => "The condition changed, so different steps may run or be skipped.",
                Statement::Confirm { .. } | Statement::Manual { .. } => {
                    "The prompt for the operator changed."
                }
                Statement::Outage { .. } => "The confirmation prompt for the outage changed.",
                Statement::Within { .. } => "The block's time limit changed.",
                Statement::Retry { .. } => "Failed steps are now retried differently.",
                Statement::Losing { .. } => {
                    "Different budgets, guards or steps may now apply while the node is down."
                }
                Statement::Service(_) | Statement::Leave { .. } => {
                    "Services are now stopped or started differently."
                }
                Statement::Reboot(_) => "The options of the reboot changed.",
                _ => NOT_UNDERSTOOD,
            }),
        }
    }

    fn decides(&self, variable: &str) -> bool {
        self.usages
            .iter()
            .any(|it| it.deciding_variables.contains(variable))
    }

    fn arguments_decide(&self, verb: &str) -> bool {
        (0..2).any(|side| self.usages[side].arguments_decide(self.modules[side], verb))
    }

    fn compare_ons(&self, old: &On, new: &On, reasons: &mut Reasons) {
        let nodes = |side: usize, on: &On| self.usages[side].version.nodes(self.modules[side], &on.nodes);
        let nodes = nodes(0, old).zip(nodes(1, new));
        compare_ons([old, new], nodes, self.protects(&old.body), reasons);
    }

    /// A value can run commands and whole blocks.
    fn compare_values(&self, old: &Statement, new: &Statement, reasons: &mut Reasons) {
        let known = reasons.0.len();
        let commands = [old, new].map(|it| find_all::<CommandCall>(it));
        let ons = [old, new].map(|it| find_all::<On>(it));
        let is_alike = commands[0].len() == commands[1].len() && ons[0].len() == ons[1].len();
        if is_alike {
            std::iter::zip(&commands[0], &commands[1])
                .for_each(|(old, new)| compare_commands(old, new, reasons));
            std::iter::zip(&ons[0], &ons[1]).for_each(|(old, new)| self.compare_ons(old, new, reasons));
        }
        // Anything but plain commands in such a block may be a protection, or lift one.
        let [before, now] = [old, new].map(|it| {
            let mut inner = find_all::<Statement>(it);
            inner.retain(|it| !matches!(it, Statement::Command(_) | Statement::Value(_)));
            inner
        });
        let asks = |it: &&Expression| matches!(it, Expression::Holds(_) | Expression::Succeeds(_));
        let is_unclear = !is_alike || before != now || find_all::<Expression>(old).iter().any(asks);
        reasons.add_if(
            is_unclear && reasons.0.len() == known,
            "The steps that compute this value changed, and may perform fewer checks.",
        );
    }

    fn compare_declarations(&self, old: &Declaration, new: &Declaration, reasons: &mut Reasons) {
        match (old, new) {
            (Declaration::Param { parameter: old, .. }, Declaration::Param { parameter: new, .. }) => {
                let name = &old.name.node;
                let kind = format!("The type of `{name}` changed, and may allow other values.");
                reasons.add_if(old.kind != new.kind, &kind);
                reasons.add_if(
                    old.default != new.default && self.decides(name),
                    &depends_on(name),
                );
            }
            (Declaration::Promise { test: old, .. }, Declaration::Promise { test: new, .. }) => {
                reasons.add_if(
                    old != new,
                    "The promise changed, so rehearsals may find fewer problems.",
                );
            }
            (Declaration::Use { with: old, .. }, Declaration::Use { with: new, .. }) => {
                reasons.add_if(old != new, OTHER_GROUPS);
            }
            (Declaration::Group { also: old, .. }, Declaration::Group { also: new, .. }) => {
                reasons.add_if(old != new, OTHER_GROUPS);
            }
            (Declaration::Verb(verb), _) => reasons.add_if(
                self.arguments_decide(&verb.name.node),
                "The verb's parameters changed, which may affect its checks or cleanups.",
            ),
            (Declaration::Runbook(_) | Declaration::Language(_) | Declaration::Simulate(_), _) => {}
            (Declaration::Module(_), _) => {
                reasons.add("The module was renamed, so different settings may apply.")
            }
            _ => reasons.add(
                "The parameters or type of this declaration changed, so checks may give different results.",
            ),
        }
    }
}

pub(super) const NOT_UNDERSTOOD: &str =
    "This code changed, and quorate cannot prove that it is as safe as before.";
const OTHER_GROUPS: &str = "The module's guards and budgets may now count different nodes.";

fn depends_on(variable: &str) -> String {
    format!("`${variable}` changed, and a check, a limit or a set of nodes depends on it.")
}

fn describe_lost_clause(clause: &ServiceClause) -> &'static str {
    match clause {
        ServiceClause::MayLose { .. } => {
            "The budget was removed, so any number of members can be down at once."
        }
        ServiceClause::BeforeStop(_) => "The checks before a stop were removed.",
        ServiceClause::AfterStop(_) => "The checks after a stop were removed.",
        ServiceClause::AfterStart(_) => "The checks after a start were removed.",
        other => describe_changed_clause(other),
    }
}

fn describe_changed_clause(clause: &ServiceClause) -> &'static str {
    match clause {
        ServiceClause::On(_) => "The budget and hooks now apply to another group.",
        ServiceClause::Members(_) | ServiceClause::UpWhen(_) => "A member that is down may now count as up.",
        ServiceClause::Command(_) => "A different command now stops, starts and checks the service.",
        ServiceClause::Needs { .. } => "A dependency may now be stopped while this service is running.",
        ServiceClause::StartsAfter(_) | ServiceClause::StopsAfter(_) => {
            "Services may start or stop in a different order."
        }
        ServiceClause::Optional(_) => "The service may now be skipped on different nodes.",
        ServiceClause::StandsFor(_) => {
            "Commands that control the service directly, bypassing its checks, may now be allowed."
        }
        _ => NOT_UNDERSTOOD,
    }
}

fn judge_new_clause(clause: &ServiceClause, line: Line<'_>) -> Option<&'static str> {
    match clause {
        ServiceClause::MayLose { .. } | ServiceClause::Needs { .. } | ServiceClause::StandsFor(_) => None,
        ServiceClause::BeforeStop(_) | ServiceClause::AfterStop(_) | ServiceClause::AfterStart(_) => {
            let is_harmless = line.blocks().into_iter().flatten().all(only_checks);
            (!is_harmless).then_some("A new hook contains steps other than checks and waits.")
        }
        ServiceClause::Members(_) | ServiceClause::UpWhen(_) => Some("Members are now counted differently."),
        other => Some(describe_changed_clause(other)),
    }
}
