//! What the gate would say about a host, without taking it down: for the scheduler, `status` and the prompt.

use std::cell::{Cell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use super::count::{Counted, count_members};
use super::overrides::{Overrides, TAKEN_OUT, budget_name, name_of};
use super::wording::budget_summary;
use crate::check::conventions::HEALTHY;
use crate::check::{GuardDefinition, VerbDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{Context, ExecutionTarget, Frame, Stop};
use crate::guard::Verdict;
use crate::inventory::{NodeName, NodeSet};
use crate::plan::{ServiceTarget, describe_test};
use crate::run::executor::Executor;
use crate::run::require::refusal;
use crate::syntax::{Arguments, GuardCall, SimpleWord, Statement, Test};
use crate::value::{Truth, Value};

/// Why a host may not go down now.
#[derive(Clone, Default)]
pub(in crate::run) struct Obstacle {
    pub why: String,
    /// The same in fewer words, and without the host where possible.
    pub summary: String,
    /// Its name for `--override`.
    pub name: Option<String>,
    /// Whether it is a guard for the whole host that got no answer at all.
    pub is_unmeasured: bool,
}

/// What would go down with a host.
#[derive(Default)]
pub(in crate::run) struct Departure<'d> {
    pub roles: Vec<&'d ServiceTarget>,
    /// The roles that the host leads, and would hand over first.
    pub handed_over: Vec<&'d ServiceTarget>,
    /// The `on-leave-host` verbs that would run.
    pub host_verbs: Vec<&'d Arc<VerbDefinition>>,
    /// The `ready-to-leave` guards that apply.
    pub host_guards: Vec<&'d Arc<GuardDefinition>>,
}

/// The gate's questions, put to one reading of the cluster.
pub(in crate::run) struct Forecast<'a, 'w> {
    executor: &'a Executor<'w>,
    evaluator: &'a Context<'a>,
    /// Hosts that count as down besides those that the cluster shows.
    pub away: NodeSet,
    pub overrides: Overrides<'a>,
    /// Whether a step that only a run can take is an obstacle. The scheduler leaves such a step to the run.
    pub needs_proof: bool,
    /// Whether the budgets and guards of the host's services have passed already, on the same replies.
    pub is_cleared: bool,
    /// Whether they have passed in the last call of `obstacle`.
    pub passed: Cell<bool>,
    /// The members of each role without regard to `away`. Several forecasts on one reading may share them.
    pub counted: Rc<RefCell<HashMap<String, Rc<Counted>>>>,
}

type Found = Result<Option<Obstacle>, Stop>;

impl<'a, 'w> Forecast<'a, 'w> {
    pub fn new(executor: &'a Executor<'w>, evaluator: &'a Context<'a>) -> Self {
        Forecast {
            executor,
            evaluator,
            away: NodeSet::default(),
            overrides: Overrides::default(),
            needs_proof: false,
            is_cleared: false,
            passed: Cell::new(false),
            counted: Rc::default(),
        }
    }

    /// The first check that would refuse. `own` is the caller's; it comes before the guards, which cost further probes.
    pub fn obstacle(&self, node: &NodeName, departure: &Departure<'_>, own: impl FnOnce() -> Found) -> Found {
        let absence = self.executor.gate().absent().obstacle(node);
        let absence = absence.or_else(|| self.executor.left_hosts().obstacle(node));
        if absence.is_some() && !self.overrides.allows(TAKEN_OUT, Some(node)) {
            return Ok(absence);
        }
        let budgets = departure.roles.iter().map(|role| self.check_budget(node, role));
        let guards = departure.roles.iter().map(|role| {
            // The guards of a leader hold only after its hand-over, which needs a healthy system.
            match departure.handed_over.iter().any(|it| it.is_same_service(role)) {
                true => self.check_named(node, &role.service.module, HEALTHY),
                false => self.check_before_stop(node, role),
            }
        });
        let verbs = departure
            .host_verbs
            .iter()
            .map(|verb| self.check_verb(node, verb));
        let host_guards = departure.host_guards.iter();
        let host_guards = host_guards.map(|guard| self.check_named(node, &guard.module, &guard.name));
        let mut checks = budgets.chain(std::iter::once_with(own)).chain(guards);
        if !self.is_cleared
            && let Some(found) = checks.find_map(Result::transpose)
        {
            return found.map(Some);
        }
        self.passed.set(true);
        verbs.chain(host_guards).find_map(Result::transpose).transpose()
    }

    /// The members of a role, counted once for all hosts.
    pub fn members(&self, role: &ServiceTarget) -> Result<Rc<Counted>, Stop> {
        let (service, group) = (&role.service, self.executor.group_of(&role.service));
        let away = self.away.intersection(&group);
        let known = self.counted.borrow().get(&role.key()).cloned();
        let mut counted = match (known, service.members.as_ref().filter(|_| !group.is_empty())) {
            (Some(known), _) => known,
            (None, Some(members)) => {
                let frame = Frame::fresh(&service.module, ExecutionTarget::Nowhere);
                Rc::new(count_members(self.evaluator, &frame, members, group)?)
            }
            (None, None) => Rc::new(Counted::of_group(group)),
        };
        if self
            .counted
            .borrow_mut()
            .insert(role.key(), counted.clone())
            .is_none()
        {
            self.executor.without().note_count(role, &counted);
        }
        if !away.is_empty() {
            Rc::make_mut(&mut counted).mark_down(&away);
        }
        Ok(counted)
    }

    /// An obstacle, unless it is overridden.
    pub fn refuse(&self, node: &NodeName, name: String, why: String, summary: String) -> Option<Obstacle> {
        (!self.overrides.allows(&name, Some(node))).then_some(Obstacle {
            why,
            summary,
            name: Some(name),
            is_unmeasured: false,
        })
    }

    pub fn check_budget(&self, node: &NodeName, role: &ServiceTarget) -> Found {
        let (service, Some(budget)) = (&role.service, &role.service.budget) else {
            return Ok(None);
        };
        let counted = self.members(role)?;
        let loss = self
            .executor
            .gate()
            .loss(&budget.node, role, &counted, Some(node));
        if loss.is_allowed() || self.is_repair(node, role)? {
            return Ok(None);
        }
        let held = self.executor.gate().tokens_of(role);
        let out = self.executor.gate().absent().counted();
        let why = counted.refusal(&budget.node, node, &service.name, &held, &out, &loss);
        let summary = budget_summary(&budget.node, service, &counted);
        Ok(self.refuse(node, budget_name(service), why, summary))
    }

    /// A rollback takes nothing away from a member that is down already.
    fn is_repair(&self, node: &NodeName, role: &ServiceTarget) -> Result<bool, Stop> {
        Ok(self.executor.left_hosts().is_rollback() && self.members(role)?.is_surely_down(node))
    }

    fn check_before_stop(&self, node: &NodeName, role: &ServiceTarget) -> Found {
        if self.executor.plan.program.is_pool_membership(&role.service) && self.is_repair(node, role)? {
            return Ok(None);
        }
        let away = self.away.intersection(&self.executor.group_of(&role.service));
        let frame = role.frame(&ExecutionTarget::Node(node.clone()), "stop");
        let frame = frame.losing_also(&away.union(&self.executor.gate().absent().with_tokens(role)));
        let mut is_whole = true;
        let found = self.check_block(node, frame, &role.service.before_stop, &mut |_| {
            is_whole = false;
            true
        })?;
        let what = format!("the `before stop` block of {}", role.service.name);
        Ok(found.or_else(|| self.only_in_a_run(&what).filter(|_| !is_whole)))
    }

    /// A verb may change the host so that its later guards hold, so only those before its first change are asked.
    fn check_verb(&self, node: &NodeName, verb: &VerbDefinition) -> Found {
        let mut frame = Frame::fresh(&verb.module, ExecutionTarget::Node(node.clone()));
        if let Some(action) = verb.parameters.first() {
            frame = frame.with(&action.name, Value::text("reboot"));
        }
        let mut stopped_at = None;
        let found = self.check_block(node, frame, &verb.body, &mut |at| {
            stopped_at.get_or_insert(at);
            false
        })?;
        let statements = crate::syntax::find_all::<Spanned<Statement>>(&verb.body);
        let is_left = |it: &&Spanned<Statement>| {
            matches!(it.node, Statement::Require { .. })
                && stopped_at.is_some_and(|at| it.span.start >= at.start)
        };
        let what = format!("`{}`", verb.qualified_name());
        Ok(found.or_else(|| {
            self.only_in_a_run(&what)
                .filter(|_| statements.iter().any(is_left))
        }))
    }

    fn only_in_a_run(&self, what: &str) -> Option<Obstacle> {
        self.needs_proof.then(|| Obstacle {
            summary: format!("{what} can only be checked during a run"),
            ..Obstacle::default()
        })
    }

    /// Asks the guards of a block. `skip` hears of each statement that only a run can take, and says whether to go on.
    fn check_block(
        &self,
        node: &NodeName,
        mut frame: Frame,
        block: &[Spanned<Statement>],
        skip: &mut dyn FnMut(Span) -> bool,
    ) -> Found {
        for statement in block {
            let mut goes_on = true;
            let found = match &statement.node {
                Statement::Simple(SimpleWord::Note, _) => None,
                Statement::Let { name, value } => {
                    frame = frame.with(&name.node, self.evaluator.evaluate(&frame, value)?);
                    None
                }
                Statement::Require { test, .. } | Statement::Wait { test, .. } => {
                    let what = describe_test(&test.node).replace("$node", node.as_str());
                    self.judge(
                        node,
                        name_of(&test.node),
                        &what,
                        self.evaluator.judge(&frame, test)?,
                    )
                }
                Statement::If {
                    condition,
                    body,
                    otherwise,
                } => {
                    let taken = match self.evaluator.truth(&frame, condition)? {
                        Truth::Yes => &body[..],
                        Truth::No => otherwise.as_deref().unwrap_or_default(),
                        Truth::Unknown(why) => {
                            let what = crate::evaluate::describe(&condition.node);
                            return Ok(self.judge(
                                node,
                                "condition".to_owned(),
                                &what,
                                Verdict::unknown(&*why),
                            ));
                        }
                    };
                    self.check_block(node, frame.clone(), taken, &mut |at| {
                        goes_on = skip(at);
                        goes_on
                    })?
                }
                _ => {
                    goes_on = skip(statement.span);
                    None
                }
            };
            if found.is_some() || !goes_on {
                return Ok(found);
            }
        }
        Ok(None)
    }

    /// A guard of a module that needs no arguments, if the module has it.
    fn check_named(&self, node: &NodeName, module: &str, name: &str) -> Found {
        let (program, what) = (self.evaluator.program, format!("{module}.{name}"));
        let guard = program.guard(module, &what);
        if !guard.is_some_and(|it| it.parameters.iter().all(|it| it.default.is_some())) {
            return Ok(None);
        }
        let call = Test::Guard(GuardCall {
            name: Spanned::new(what.clone(), Span::default()),
            arguments: Arguments::default(),
        });
        let frame = Frame::fresh(&program.module, ExecutionTarget::Node(node.clone()));
        let verdict = self
            .evaluator
            .judge(&frame, &Spanned::new(call, Span::default()))?;
        let is_unmeasured = verdict.truth.known().is_none();
        let found = self.judge(node, name.to_owned(), &what, verdict);
        Ok(found.map(|it| Obstacle { is_unmeasured, ..it }))
    }

    fn judge(&self, node: &NodeName, name: String, what: &str, verdict: Verdict) -> Option<Obstacle> {
        let why = (!verdict.holds()).then(|| refusal(what, &verdict))?;
        self.refuse(node, name, why, verdict.reason)
    }
}
