//! Goes on without a host, after `resume --skip`, `resume --without` or the answer `skip`.
//!
//! All three end the host's block as given up, and nothing waits for the host from then on. The answer first offers its
//! undos. `--without` also records the host as out, and changes how budgets count it; see `absence/without.rs`.

use std::time::Duration;

use super::state_comparison::{INCLUDE_SKIPPED, WITHOUT_SKIPPED};
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{RunFailureKind, RunHistory};
use crate::plan::{ServiceTarget, Step, StepKind};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::watch::HostRecord;
use crate::transport::{Answer, Question, QuestionKind, StepPath};

pub(in crate::run) const LEFT_OUT: &str = "left out by the resume";

/// How long a service may take to work again after a cleanup on a skipped host has changed something.
const START_AFTER_CLEANUP: Duration = Duration::from_secs(30);

impl Executor<'_> {
    pub(in crate::run) fn goes_on_without(&self, node: &NodeName) -> bool {
        self.is_left_out_host(node) || self.resume.skipped.borrow().contains(node)
    }

    pub(in crate::run) fn is_of_skipped_host(&self, step: &StepPath) -> bool {
        let mut bodies = step.bodies();
        bodies.any(|body| body.node().is_some_and(|node| self.goes_on_without(&node.into())))
    }

    /// Whether a resume has named the host. Later blocks then pass it over without a question.
    pub(in crate::run) fn is_left_out_host(&self, node: &NodeName) -> bool {
        self.resume
            .past
            .as_ref()
            .is_some_and(|past| past.aftermath.left_out.contains_key(node))
    }

    /// Whether `on any` tries a host last, because it was skipped. A choice that the journal has stays.
    pub(in crate::run) fn avoids(&self, context: &ExecutionContext, node: &NodeName) -> bool {
        let has_begun = |past: &RunHistory| past.has_reached(&context.path.on(node.as_str()));
        self.goes_on_without(node) && !self.resume.past().is_some_and(has_begun)
    }

    /// Ends the block of such a host once the journal has no more changes of it.
    ///
    /// It ends as paused, because nothing catches that and no `undo` or `finally` runs after it.
    pub(in crate::run) fn leave_out(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let Some((body, replay)) = context.left_out.as_ref().zip(self.resume.replay) else {
            return Ok(());
        };
        match replay.has_changes_left(body) {
            true => Ok(()),
            false => Err(context.fail(RunFailureKind::Paused, LEFT_OUT)),
        }
    }

    /// Whether a step is an `undo` or `finally` that the summary must list, because its host had begun.
    pub(in crate::run) fn is_owed_by_begun_host(&self, context: &ExecutionContext, step: &Step) -> bool {
        let has_begun = |body| {
            self.resume
                .past
                .as_ref()
                .is_some_and(|past| past.aftermath.begun.contains(body))
        };
        matches!(step.kind, StepKind::Undo(..) | StepKind::Finally(_))
            && context.left_out.as_ref().is_some_and(has_begun)
    }

    /// Asks before a later block changes a skipped host. It may rely on the skipped work, or may bring the host back.
    pub(in crate::run) async fn include_skipped(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Result<(), Interrupt> {
        let skipped = Interrupt::Skipped("skipped after its earlier failure".to_owned());
        let past = self.resume.past();
        let has_begun = past.is_some_and(|it| it.changes().any(|(path, _)| path.is_in(&context.path)));
        if context.is_cleanup {
            return Ok(());
        }
        if has_begun {
            self.resume.include(node);
            return Ok(());
        }
        if past.is_some_and(|it| it.has_ended_well(&context.path)) {
            return Err(skipped);
        }
        if self.is_dry_run() {
            return Ok(());
        }
        let found = format!("{node} was skipped after a failure, and this block would change it");
        let question = Question {
            // `--yes` must not override the operator's decision to skip the host.
            kind: if self.options.asks_on_failure {
                QuestionKind::Confirm
            } else {
                QuestionKind::Irreversible
            },
            name: INCLUDE_SKIPPED.to_owned(),
            text: format!("{found}. Run it on {node} anyway?"),
            node: Some(node.clone()),
            rehearsed_as: None,
            path: context.path.comparing(),
        };
        let answer = self.io.person.ask(&question).await;
        self.state.borrow_mut().epoch += 1;
        self.end_reading(context);
        match answer {
            Answer::Yes => {
                self.resume.include(node);
                Ok(())
            }
            Answer::No if !self.is_stopping(context) => Err(skipped),
            _ => Err(context.fail(RunFailureKind::Paused, found).with_help(format!(
                "resume with --answer {INCLUDE_SKIPPED}=yes, or with --skip {node}"
            ))),
        }
    }

    /// A budget has no room for the next host. If that is because of hosts that the person has just skipped, asks whether to
    /// count without them, and returns the answer. A quorum never does without a member.
    pub(in crate::run) async fn spares_skipped(
        &self,
        context: &ExecutionContext,
        service: &ServiceTarget,
        down: &NodeSet,
    ) -> bool {
        let decided = self
            .resume
            .spared
            .borrow()
            .union(&self.resume.not_spared.borrow());
        let skipped = self.resume.skipped.borrow().difference(&decided);
        let in_the_way = skipped.intersection(down);
        let hosts: NodeSet = in_the_way
            .iter()
            .filter(|host| !self.is_left_out_host(host))
            .cloned()
            .collect();
        if hosts.is_empty() || !self.plan.program.shares_load(&service.service) {
            return false;
        }
        // The scheduler and a host's own step may both come to this question, and share its answer.
        let path = StepPath::default().child(&format!("{WITHOUT_SKIPPED} {hosts}"));
        let was_asked = self.resume.past().is_some_and(|past| past.has_reached(&path));
        if !was_asked && (!self.options.asks_on_failure || self.is_replaying()) {
            return false;
        }
        let question = Question {
            kind: QuestionKind::Confirm,
            name: WITHOUT_SKIPPED.to_owned(),
            text: format!(
                "{hosts} is still down, so the next host would exceed the budget. Go on without {hosts}?"
            ),
            node: None,
            rehearsed_as: None,
            path,
        };
        let is_spared = self.put_question(context, &question).await == Answer::Yes;
        let decided = if is_spared {
            &self.resume.spared
        } else {
            &self.resume.not_spared
        };
        decided.borrow_mut().insert_all(&hosts);
        is_spared
    }

    /// From here to the end of the host's block, each wait ends at its first bad look.
    pub(in crate::run) fn stop_waiting_for(&self, node: &NodeName) {
        self.resume.patience.borrow_mut().insert(node.clone(), self.now());
    }

    /// An `undo` or `finally` has changed the host, so its services may be starting.
    pub(in crate::run) fn allow_start(&self, node: &NodeName) {
        if let Some(end) = self.resume.patience.borrow_mut().get_mut(node) {
            *end = self.now() + START_AFTER_CLEANUP;
        }
    }

    /// For how long a step may wait, if it is in the block of a host that is being skipped.
    pub(in crate::run) fn patience_with_skipped(&self, context: &ExecutionContext) -> Option<Duration> {
        let patience = self.resume.patience.borrow();
        if patience.is_empty() {
            return None;
        }
        // A step on a balancer may wait for that host, too.
        let mut hosts = context
            .path
            .bodies()
            .filter_map(|body| body.node().map(NodeName::from));
        let end = context.node().and_then(|node| patience.get(node));
        let end = end.or_else(|| hosts.find_map(|host| patience.get(&host)))?;
        Some(end.saturating_sub(self.now()))
    }

    /// Ends the block of a host that a person has given up.
    pub(in crate::run) async fn go_on_without(&self, context: &ExecutionContext, node: &NodeName) {
        self.recovery().give_up(node);
        self.resume.skipped.borrow_mut().insert(node.clone());
        if self.is_runbook {
            self.stop_waiting_for(node);
            Box::pin(self.release_skipped(context, node)).await;
        }
        self.resume.patience.borrow_mut().remove(node);
    }

    /// Stops counting the services of a skipped host as down if somebody has brought them back.
    async fn release_skipped(&self, context: &ExecutionContext, node: &NodeName) {
        let mut there = context.catching();
        // Outside the body, which is over, so that a resume measures this again until a change relies on it.
        there.path = context.path.parent().child(&format!("skipped {node}"));
        there.frame.place = ExecutionTarget::Node(node.clone());
        self.reconciler().stop_relying(None, node);
        for role in self.roles_of(node) {
            if self.gate().tokens_of(&role).contains(node)
                && matches!(self.services().status(&there, node, &role).await, Ok(Some(true)))
                && (!self.plan.program.is_pool_membership(&role.service)
                    || self.gate().is_member_up(&there, &role, node).await)
            {
                self.gate().count_as_down(&there, node, &role);
                // If it fails, the member keeps its token.
                let _ = self.gate().confirm_back(&there, &role).await;
            }
        }
        self.watch().update(node, HostRecord::forget_all_units);
    }

    /// Counts the services that do not run on these hosts as down.
    pub(super) async fn count_left_out(&self, context: &ExecutionContext) {
        for node in self
            .resume
            .past
            .iter()
            .flat_map(|past| past.aftermath.left_out.keys())
        {
            let there = context.comparing(node, context.as_root);
            for role in self
                .roles_of(node)
                .iter()
                .filter(|it| it.service.budget.is_some() && it.service.members.is_none())
            {
                if !self
                    .services()
                    .measure_unit(&there, node, role)
                    .await
                    .is_ok_and(|it| it.serves())
                {
                    self.reconciler().count_unlisted_as_down(&there, node, role);
                }
            }
        }
    }
}
