//! A run records each host that it drains, silences or works on, as `take-out` does, until that host is back.
//!
//! The run waits for two writes in a host's turn: the first, and the one with the reading of the host. The others happen
//! beside its steps. At its end, the run keeps the records of the hosts that are out or broken, and says why.

use std::collections::BTreeMap;
use std::sync::Arc;

use futures_util::stream::{self, StreamExt};

use super::aside;
use super::returns::{Block, Returns, StoredBlock, blocks_of};
use super::state::HostWork;
use crate::check::conventions::{Hook, ON_LEAVE_POOLS};
use crate::inventory::{Absence, LEAVING, NodeName, NodeSet, OUT, PAUSED, Standing};
use crate::journal::{RunFailure, RunFailureKind};
use crate::lock::AbsenceBoard;
use crate::plan::{ServiceTarget, Step, StepKind, steps_within};
use crate::run::cleanup::{Cleanup, Cleanups, Due};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::gate::overrides::TAKEN_OUT;
use crate::run::watch::Baseline;
use crate::transport::resume_names::REPEAT_AFTER_REPAIR;

/// How many members `begin_check` has put in doubt.
#[derive(Default)]
pub(in crate::run) struct OpenCheck(usize);

pub(in crate::run) struct Records<'r, 'w>(&'r Executor<'w>);

impl<'w> Executor<'w> {
    pub(in crate::run) fn records(&self) -> Records<'_, 'w> {
        Records(self)
    }
}

impl Records<'_, '_> {
    /// Whether the host's record is this run's, or would be.
    fn keeps(&self, node: &NodeName) -> bool {
        self.may_write(node) && !self.0.left_hosts().recorded().contains(node)
    }

    /// A run also adds to the record that another run has left. That of `take-out` stays as it is.
    fn may_write(&self, node: &NodeName) -> bool {
        let environment = self.0.environment;
        let absences = environment.absences.borrow();
        environment.author.get().is_some_and(|it| it.has_lock)
            && environment.absence_command.get().is_none()
            && absences.is_read
            && !self.0.is_replaying()
            && absences.held().all(|record| record.host != node.as_str())
    }

    fn update(&self, node: &NodeName, change: impl FnOnce(&mut HostWork)) {
        change(self.0.out.hosts.borrow_mut().entry(node.clone()).or_default());
    }

    fn record(&self, node: &NodeName) -> Option<Absence> {
        self.0.environment.absences.borrow().of(node).cloned()
    }

    fn returns(&self, node: &NodeName) -> Returns {
        self.record(node).as_ref().map(Returns::of).unwrap_or_default()
    }

    pub(super) fn board(&self) -> AbsenceBoard<'_> {
        AbsenceBoard::new(self.0.direct_io.transport, &self.0.plan.inventory)
    }

    fn save(&self, node: &NodeName, returns: &Returns, fault: Option<String>) {
        let Some(author) = self.0.environment.author.get() else {
            return;
        };
        self.update(node, |_| {});
        let earlier = self.record(node).unwrap_or_else(|| self.board().blank(node));
        if !self.keeps(node) {
            let data = returns.to_json();
            return self.0.environment.absences.put(Absence { data, ..earlier });
        }
        let record = Absence {
            state: if fault.is_some() { OUT } else { LEAVING }.to_owned(),
            reason: self.0.masked(fault.unwrap_or_default()),
            owner: author.owner.clone(),
            since: author.since.clone(),
            until: author.since.clone(),
            run: author.run.clone(),
            job: author.job.name.clone(),
            standing: Standing::Own,
            data: returns.to_json(),
            ..earlier.clone()
        };
        if record != earlier {
            self.0.environment.absences.put(record);
        }
    }

    pub(super) async fn await_majority(&self, node: &NodeName) {
        let (environment, nodes) = (self.0.environment, self.board().nodes());
        let needed = if environment.is_degraded.get() {
            1
        } else {
            nodes.len() / 2 + 1
        };
        let stored = environment.absences.wait_for(&nodes, needed).await;
        if stored < needed && !self.0.out.has_warned.replace(true) {
            self.0.left_hosts().tell(&format!(
                "warning: only {stored} of the nodes {nodes} can record in /var/tmp that {node} is out; other runs may not notice"
            ));
        }
    }

    fn close(&self, node: &NodeName) {
        if let Some(record) = self.record(node) {
            self.0.environment.absences.close(&record);
        }
    }

    /// A verb of a take-out has said how to undo its next change.
    pub async fn note_blocks(&self, context: &ExecutionContext, cleanups: &Cleanups) {
        let Some((node, _)) = context.taken_out.last() else {
            return;
        };
        // After a failure, these have either run, so that the block starts over, or kept the record.
        let undoes = |it: &Cleanup| it.due != Due::AfterSuccess && it.steps.iter().any(Step::acts);
        let is_leaving = context.hooks.any(Hook::takes_out);
        if is_leaving && self.0.is_history(context) && cleanups.borrow().iter().any(undoes) {
            self.0.out.replayed.borrow_mut().insert(node.clone());
        }
        if !self.may_write(node) {
            return;
        }
        let (mut returns, is_first) = (self.returns(node), self.record(node).is_none());
        let known = returns.blocks.len();
        let unstored = self.include_blocks(&mut returns, &blocks_of(self.0.plan), cleanups);
        self.update(node, |it| {
            it.added
                .extend(returns.blocks[known..].iter().map(|it| it.verb.clone()))
        });
        if returns.blocks.len() == known && unstored.is_none() {
            return;
        }
        returns.unstored = unstored.or(returns.unstored);
        self.save(node, &returns, None);
        if is_first {
            self.await_majority(node).await;
        }
    }

    /// Returns the name of a verb whose block cannot be stored.
    pub(super) fn include_blocks(
        &self,
        returns: &mut Returns,
        blocks: &[Block<'_>],
        cleanups: &Cleanups,
    ) -> Option<String> {
        let known = returns.blocks.len();
        let unstored = returns.include(blocks, &cleanups.borrow()).err();
        // Every account on the lock's nodes can read the record.
        let text = serde_json::to_string(&returns.blocks[known..]).unwrap_or_default();
        if self.0.masked(text.clone()) != text {
            return returns.blocks.drain(known..).map(|block| block.verb).next_back();
        }
        unstored
    }

    pub fn end_take_out(&self, node: &NodeName) {
        self.0.out.replayed.borrow_mut().remove(node);
    }

    /// A resume must not work on a host as if it were drained, after somebody has put it back.
    pub async fn check_still_out(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let run = self.0;
        let is_lost = |node: &NodeName| {
            run.out.replayed.borrow().contains(node)
                && run.environment.absences.borrow().is_read
                && self.record(node).is_none()
        };
        let Some((node, _)) = context.taken_out.last().filter(|(node, _)| is_lost(node)) else {
            return Ok(());
        };
        if context.is_cleanup || run.is_history(context) {
            return Ok(());
        }
        if let Some(replay) = run.resume.replay() {
            replay.go_live(&context.path).await;
        }
        let message = format!("{node} was put back into service after this run stopped");
        let help = "resume again to repeat its block from the start, or start a new run".to_owned();
        run.refuse(context, TAKEN_OUT, message, Some(help))?;
        self.end_take_out(node);
        Ok(())
    }

    pub async fn note_baseline(&self, node: &NodeName, baseline: &Baseline) {
        if self.may_write(node) {
            let mut returns = self.returns(node);
            returns.include_baseline(baseline);
            self.save(node, &returns, None);
            self.await_majority(node).await;
        }
    }

    pub fn note_compared(&self, node: &NodeName, baseline: Baseline) {
        if !self.may_write(node) {
            return;
        }
        let mut returns = self.returns(node);
        let is_of_record = baseline.state.as_ref().map(|it| &it.text) == returns.before.as_ref();
        self.update(node, |it| it.passed = Some(baseline));
        if self.keeps(node) {
            self.close_if_back(node, &returns);
        } else if is_of_record {
            // The host has passed against the record's reading, with this run's excuses and overrides.
            returns.before = None;
            self.save(node, &returns, None);
        }
    }

    /// A block of a take-out has run.
    pub fn note_done(&self, cleanup: &Cleanup) {
        let Some((node, _)) = cleanup.context.taken_out.last() else {
            return;
        };
        let blocks = blocks_of(self.0.plan);
        let Some(block) = blocks.iter().find(|it| Arc::ptr_eq(it.steps, &cleanup.steps)) else {
            return;
        };
        // The block of an earlier run has seen the host in service, so it is still owed.
        let is_added = self
            .0
            .out
            .hosts
            .borrow()
            .get(node)
            .is_some_and(|it| it.added.contains(&block.verb));
        if !self.may_write(node) || !(self.keeps(node) || is_added) {
            return;
        }
        let mut returns = self.returns(node);
        returns.blocks.retain(|it| !it.is(block));
        returns.unstored.take_if(|verb| *verb == block.verb);
        if !self.keeps(node) || !self.close_if_back(node, &returns) {
            self.save(node, &returns, None);
        }
    }

    fn close_if_back(&self, node: &NodeName, returns: &Returns) -> bool {
        let is_back = returns.blocks.is_empty()
            && returns.unstored.is_none()
            && !self
                .0
                .watch()
                .recall(node, |record| record.due.latest().is_some());
        if is_back {
            self.close(node);
        }
        is_back
    }

    /// Keeps the host recorded as out, whatever a later look of this attempt shows.
    pub fn note_fault(&self, node: &NodeName, fault: String) {
        self.update(node, |it| it.fault = Some(fault));
    }

    pub fn note_crash(
        &self,
        node: &NodeName,
        fault: String,
        units: Vec<String>,
        member: Option<&ServiceTarget>,
    ) {
        let shares_load = member.is_some_and(|member| self.0.plan.program.shares_load(&member.service));
        self.update(node, |work| {
            // The run has drained the host for whatever serves its clients, and not for an agent.
            work.fails_clients |= shares_load || !work.added.is_empty();
            work.fault = Some(fault);
            work.units.extend(units);
            work.members.extend(member.cloned());
        });
    }

    /// What has crashed was rolled back, and works again. The end of the run still looks at its members.
    pub fn forget_crash(&self, node: &NodeName) {
        self.update(node, |work| {
            work.fault = None;
            work.fails_clients = false;
            work.units.clear();
        });
    }

    /// A member that the run has taken down is not back.
    pub fn note_failed_return(&self, context: &ExecutionContext, target: &ServiceTarget) {
        let is_ours = |node: &&NodeName| self.0.gate().tokens_of(target).contains(node);
        if let Some(node) = context
            .node()
            .filter(is_ours)
            .filter(|_| context.outage.is_none())
        {
            self.update(node, |it| it.members.push(target.clone()));
        }
    }

    /// The members that worked before a block are in doubt until they pass its check, which a kill may cut short.
    pub fn begin_check(&self, context: &ExecutionContext) -> OpenCheck {
        let is_check = context.hooks.contains(Hook::ChangingBlock);
        let Some(node) = context.node().filter(|_| is_check) else {
            return OpenCheck::default();
        };
        let mut own = self.0.roles_of(node);
        own.retain(|it| it.service.module == *context.frame.module);
        let check = OpenCheck(own.len());
        self.update(node, |work| {
            work.checked = own.iter().map(ServiceTarget::key).collect();
            work.members.extend(own);
        });
        check
    }

    /// The check of a block has not passed at its first look. Only from here on does its host have a record.
    pub fn note_doubt(&self, context: &ExecutionContext) {
        let Some(node) = context
            .node()
            .filter(|_| context.hooks.contains(Hook::ChangingBlock))
        else {
            return;
        };
        let mut members = Vec::new();
        self.update(node, |work| members = std::mem::take(&mut work.checked));
        if !members.is_empty() && self.keeps(node) && self.record(node).is_none() {
            let mut returns = Returns::default();
            returns.members.extend(members);
            self.save(node, &returns, None);
            self.update(node, |work| work.has_record_of_check = true);
        }
    }

    pub fn pass_check(&self, context: &ExecutionContext, check: OpenCheck) {
        let Some(node) = context.node().filter(|_| check.0 > 0) else {
            return;
        };
        let mut passed = Vec::new();
        let mut has_record = false;
        self.update(node, |work| {
            work.checked.clear();
            has_record = std::mem::take(&mut work.has_record_of_check);
            passed = work.members.split_off(work.members.len().saturating_sub(check.0));
        });
        for member in &passed {
            self.0.watch().add_member(context, member);
        }
        if has_record {
            self.close(node);
        }
    }

    /// At the end of the run, decides which hosts stay out, and names them.
    pub async fn conclude(&self, mut failure: Option<&mut RunFailure>) {
        self.review(failure.as_deref()).await;
        self.0.missed().conclude(failure.is_none());
        self.name_broken_hosts(failure.as_deref_mut());
        self.0.without().conclude(failure.as_deref());
    }

    fn name_broken_hosts(&self, failure: Option<&mut RunFailure>) {
        let absences = self.0.environment.absences.borrow();
        let mut reasons = BTreeMap::<&str, NodeSet>::new();
        for record in absences
            .out()
            .filter(|record| record.is_own() && record.state == OUT)
        {
            reasons.entry(&record.reason).or_default().insert(record.node());
        }
        let hosts = NodeSet::from_iter(reasons.values().flatten().cloned());
        let Some(first) = hosts.first() else { return };
        let mut lines = Vec::from_iter(
            reasons
                .iter()
                .map(|(why, hosts)| format!("out until repaired: {hosts} ({why})")),
        );
        lines.push(format!(
            "after the repair, this job or `quorate put-back {first}` returns the host to service"
        ));
        let Some(failure) = failure else {
            return self.0.left_hosts().tell(&format!("note: {}", lines.join("; ")));
        };
        self.0.without().advise(&hosts);
        let is_own_command = |it: &Step| {
            matches!(it.kind, StepKind::Command(_))
                && it.acts()
                && !self.0.plan.program.origin(it.span).is_standard()
        };
        if self.0.is_runbook && steps_within(&self.0.plan.steps).any(is_own_command) {
            lines.push(format!(
                "if the repair reverts the work there, resume with --answer {REPEAT_AFTER_REPAIR}=yes"
            ));
        }
        lines.splice(..0, failure.help.take());
        failure.help = Some(lines.join("\n"));
    }

    async fn review(&self, failure: Option<&RunFailure>) {
        let run = self.0;
        let kind = failure.map(|it| it.kind);
        if !run.environment.absences.borrow().is_read || kind == Some(RunFailureKind::Locked) {
            return;
        }
        let own = NodeSet::from_iter(run.environment.absences.borrow().out().map(Absence::node));
        let mut hosts = NodeSet::from_iter(run.out.hosts.borrow().keys().cloned());
        hosts.insert_all(&run.watch().records().uncompared().cloned().collect());
        for node in own.iter().filter(|it| self.keeps(it)) {
            let record = self.record(node).unwrap_or_default();
            if kind.is_none() && !run.recovery().has_given_up(node) {
                // An earlier attempt has left it, and this one has not compared it.
                run.left_hosts().look(node).await;
            } else if kind == Some(RunFailureKind::Paused) && record.state == LEAVING {
                let state = PAUSED.to_owned();
                run.environment.absences.put(Absence { state, ..record });
            }
        }
        let is_due = |node: &&NodeName| match kind {
            None => run.recovery().has_given_up(node),
            Some(RunFailureKind::Paused) => false,
            Some(_) => true,
        };
        let due = hosts.iter().filter(is_due).filter(|it| self.keeps(it));
        let reviews = stream::iter(due).map(|node| self.review_host(node, failure));
        reviews.buffered(run.fan_out()).collect::<()>().await;
        for node in hosts.iter().filter(|node| self.keeps(node)) {
            let fails_clients = run
                .out
                .hosts
                .borrow()
                .get(node)
                .is_some_and(|work| work.fails_clients);
            if fails_clients && is_due(&node) && !self.returns(node).has_drain() {
                Box::pin(aside::drain(run, node)).await;
            }
        }
    }

    async fn review_host(&self, node: &NodeName, failure: Option<&RunFailure>) {
        let run = self.0;
        let mut work = run.out.hosts.borrow().get(node).cloned().unwrap_or_default();
        let mut returns = self.returns(node);
        self.keep_owed_blocks(node, &mut returns);
        let baseline = run.watch().recall(node, |record| record.due.latest().cloned());
        work.members
            .extend(baseline.iter().flat_map(|it| it.members.clone()));
        let is_silent = failure
            .is_some_and(|it| it.kind == RunFailureKind::Unreachable && it.node.as_ref() == Some(node));
        let mut fault = work.fault.clone();
        if is_silent && (baseline.is_some() || !work.members.is_empty()) {
            fault.get_or_insert("it does not answer".to_owned());
        }
        if fault.is_none() {
            fault = Box::pin(self.find_fault(node, baseline.as_ref(), &work.members)).await;
        }
        if !returns.blocks.is_empty() || returns.unstored.is_some() {
            fault.get_or_insert("it is not back in service".to_owned());
        }
        // An earlier attempt may have seen a crash that one reading cannot show.
        if !returns.units.is_empty() {
            fault.get_or_insert(format!(
                "{} has crashed",
                Vec::from_iter(returns.units.clone()).join(", ")
            ));
        }
        let Some(fault) = fault else {
            return self.close(node);
        };
        if let Some(baseline) = baseline.or(work.passed) {
            returns.include_baseline(&baseline);
        }
        returns.units.extend(work.units);
        returns
            .members
            .extend(work.members.iter().map(ServiceTarget::key));
        self.save(node, &returns, Some(fault));
    }

    /// After a failure, an `undo` takes the place of its `else`. That of a pool may leave the host out.
    fn keep_owed_blocks(&self, node: &NodeName, returns: &mut Returns) {
        let run = self.0;
        let is_undone = {
            let state = run.state.borrow();
            !state
                .undos_left
                .iter()
                .chain(&state.owed)
                .any(|it| it.place.node.as_ref() == Some(node))
        };
        let is_drained = run.roles_of(node).iter().any(|it| {
            run.plan.program.is_pool_membership(&it.service) && run.gate().tokens_of(it).contains(node)
        });
        let blocks = blocks_of(run.plan);
        let is_owed = |stored: &StoredBlock| {
            let is_finally = blocks.iter().any(|it| stored.is(it) && it.due == Due::Always);
            !is_undone || is_finally || (is_drained && stored.verb.ends_with(ON_LEAVE_POOLS))
        };
        returns.blocks.retain(is_owed);
        returns.unstored.take_if(|_| is_undone && !is_drained);
    }

    /// One look, without a wait.
    async fn find_fault(
        &self,
        node: &NodeName,
        baseline: Option<&Baseline>,
        members: &[ServiceTarget],
    ) -> Option<String> {
        let look = async |run: &Executor<'_>, context: &ExecutionContext| {
            run.state.borrow_mut().stopped = self.0.state.borrow().stopped.clone();
            if let Some(baseline) = baseline
                && let Some(doubt) = run.watch().find_doubt(context, baseline).await
            {
                return Some(doubt);
            }
            for member in members {
                if !run.gate().is_member_up(context, member, node).await {
                    return Some(format!("{} is not up", member.name()));
                }
            }
            None
        };
        self.0.left_hosts().visit(node, look).await
    }
}
