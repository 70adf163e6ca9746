//! Hosts that another run has left out. The same job does such a host first, and then puts it back if it is well. Until
//! then, the job that has broken it changes no other host: the next one would probably break in the same way.

use std::time::Duration;

use tokio::task::unconstrained;

use super::returns::Returns;
use super::{AbsenceRun, aside};
use crate::diagnostic::text::neutralise_text;
use crate::evaluate::{ExecutionTarget, Frame};
use crate::inventory::{Absence, AbsenceCommand, Absences, NodeName, NodeSet, Standing, WITHOUT};
use crate::journal::Event;
use crate::library::HostState;
use crate::plan::{OnStep, ServiceTarget};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::gate::forecast::Obstacle;
use crate::run::gate::overrides::TAKEN_OUT;
use crate::run::{RunEnvironment, RunOptions, SessionState};
use crate::transport::{Answers, Io};

/// How long a look waits for anything. The run may be the repair, and `put-back` has more patience.
const PATIENCE: Duration = Duration::from_secs(30);

pub(in crate::run) struct LeftHosts<'r, 'w>(&'r Executor<'w>);

impl<'w> Executor<'w> {
    pub(in crate::run) fn left_hosts(&self) -> LeftHosts<'_, 'w> {
        LeftHosts(self)
    }
}

impl LeftHosts<'_, '_> {
    /// `take-out` and `put-back` do not count their own host.
    fn records(&self) -> Vec<Absence> {
        let environment = self.0.environment;
        let own = environment.absence_command.get().map(AbsenceCommand::host);
        let absences = environment.absences.borrow();
        absences
            .left_out()
            .filter(|it| own != Some(it.node()))
            .cloned()
            .collect()
    }

    pub fn recorded(&self) -> NodeSet {
        self.records().iter().map(Absence::node).collect()
    }

    /// Those that count as down. A resume replays its steps as they were.
    pub fn hosts(&self) -> NodeSet {
        if self.0.is_replaying() {
            return NodeSet::default();
        }
        self.recorded()
    }

    pub fn is_rollback(&self) -> bool {
        let author = self.0.environment.author.get();
        author.is_some_and(|author| author.job.rolls_back.is_some())
    }

    /// A rollback first does those of these hosts on which a service is down. Any other run gets none.
    pub async fn find_broken(
        &self,
        context: &ExecutionContext,
        nodes: &NodeSet,
    ) -> Result<NodeSet, Interrupt> {
        let run = self.0;
        let program = &run.plan.program;
        let mut broken = NodeSet::default();
        for service in program.guarded_services().filter(|_| self.is_rollback()) {
            if program.has_specific_budget(service) && !run.group_of(service).intersection(nodes).is_empty() {
                let counted = run
                    .gate()
                    .count_members(context, &ServiceTarget::whole(service.clone()))
                    .await?;
                broken.insert_all(
                    &nodes
                        .iter()
                        .filter(|node| counted.is_surely_down(node))
                        .cloned()
                        .collect(),
                );
            }
        }
        Ok(broken)
    }

    /// Whether the run is meant to work on a host although that is out: it has the job of the record, or names no host in
    /// service.
    pub fn is_meant(&self, node: &NodeName) -> bool {
        let environment = self.0.environment;
        let has_job = |record: &Absence| {
            environment
                .author
                .get()
                .is_some_and(|author| author.has_job_of(record))
        };
        let has_job = environment.absences.borrow().of(node).is_some_and(has_job);
        (has_job || self.is_singled_out(node)) && !self.0.plan.inventory.without.contains(node)
    }

    pub(super) fn is_singled_out(&self, node: &NodeName) -> bool {
        let out = self.0.environment.absences.borrow().hosts();
        let rollouts = self.0.out.rollouts.borrow();
        let mut selections = rollouts
            .last()
            .map(|rollout| &rollout.selected)
            .into_iter()
            .chain(&self.0.limit.inside);
        selections.any(|hosts| hosts.contains(node) && hosts.is_within(&out))
    }

    /// Whether the run does on a host alone what that has missed.
    pub fn catches_up(&self, record: &Absence) -> bool {
        let author = self.0.environment.author.get();
        let makes_up =
            author.is_some_and(|author| record.missed.iter().any(|missed| author.makes_up_for(missed)));
        makes_up && self.is_singled_out(&record.node())
    }

    /// Those of these hosts that go first. Until they are back, they use up the budgets of the others.
    pub fn first_of(&self, nodes: &NodeSet) -> NodeSet {
        let absences = self.0.environment.absences.borrow();
        let out = absences
            .out()
            .filter(|record| !record.is_own())
            .map(Absence::node);
        out.filter(|node| nodes.contains(node) && self.is_meant(node))
            .collect()
    }

    /// Such a run has no lock, so it neither returns a host nor endangers one.
    fn only_looks(&self) -> bool {
        let author = self.0.environment.author.get();
        author.is_some_and(|it| !it.has_lock) && !self.0.options.dry_run
    }

    /// The records of the hosts that this job has broken, and that the run has neither repaired nor been told to leave.
    fn broken(&self) -> Vec<Absence> {
        let run = self.0;
        let Some(author) = run.environment.author.get() else {
            return Vec::new();
        };
        let mut records = self.records();
        records.retain(|record| {
            let host = record.node();
            let is_repaired = record.standing == Standing::Held && run.out.finished.borrow().contains(&host);
            record.job == author.job.name
                && record.state != WITHOUT
                && !is_repaired
                && !run.plan.inventory.without.contains(&host)
                && !run.goes_on_without(&host)
        });
        records
    }

    pub fn state_before(&self, node: &NodeName) -> Option<HostState> {
        let record = self.records().into_iter().find(|it| it.host == node.as_str())?;
        HostState::read(&Returns::of(&record).before?)
    }

    /// The record that keeps `node` up.
    fn blocker(&self, node: &NodeName) -> Option<Absence> {
        let is_blocking = |record: &Absence| {
            let host = record.node();
            !self.0.overrides().allows(TAKEN_OUT, Some(&host)) && !self.0.out.at_work.borrow().contains(&host)
        };
        let is_out = self.0.environment.absences.borrow().of(node).is_some();
        self.broken().into_iter().find(is_blocking).filter(|_| !is_out)
    }

    pub fn obstacle(&self, node: &NodeName) -> Option<Obstacle> {
        let record = self.blocker(node).filter(|_| !self.only_looks())?;
        self.0.without().advise([&record.node()]);
        Some(Obstacle {
            why: format!(
                "{} {}; {}",
                record.host,
                record.describe(),
                advise_repair(&record)
            ),
            summary: format!("{} is out", record.host),
            name: Some(TAKEN_OUT.to_owned()),
            is_unmeasured: false,
        })
    }

    /// The job that has broken a host changes no further one, also by commands that take nothing down.
    pub async fn begin_block(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        node: &NodeName,
    ) -> Result<(), Interrupt> {
        let run = self.0;
        Box::pin(run.without().take_out()).await;
        if !self.recorded().contains(node) {
            if self.broken().is_empty() {
                return Ok(());
            }
            return self.refuse_others(context, node).await;
        }
        run.out.at_work.borrow_mut().insert(node.clone());
        // The block does not drain a host that stays out, and a record does not prove that it is drained.
        if run.gate().absent().hosts().contains(node) && self.interrupts(on) && !run.is_history(context) {
            if let Some(replay) = run.resume.replay() {
                replay.go_live(&context.path).await;
            }
            Box::pin(aside::drain(run, node)).await;
        }
        Ok(())
    }

    fn interrupts(&self, on: &OnStep) -> bool {
        on.takes_down() || on.activates(self.0.plan)
    }

    /// The block may have been the repair, unless it has only prepared a later one.
    pub async fn end_block(&self, on: &OnStep, node: &NodeName) {
        if !self.0.out.at_work.borrow().contains(node)
            || !(self.interrupts(on) || on.is_last_change(self.0.plan))
        {
            return;
        }
        // A later block is to start what this one has stopped.
        if self
            .0
            .state
            .borrow()
            .gate
            .tokens()
            .all()
            .any(|(_, held)| held == node)
        {
            return;
        }
        self.0.out.at_work.borrow_mut().remove(node);
        self.0.out.finished.borrow_mut().insert(node.clone());
        if self.0.is_dry_run() {
            // Only a real run can tell, and it stops here if the host is unhealthy.
            return self.close_returnable(node);
        }
        if !self.0.is_replaying() {
            unconstrained(self.0.environment.looked_at.lock())
                .await
                .remove(node);
            Box::pin(self.look_at_due()).await;
        }
    }

    /// Refuses to take a host down beside one that this job has broken, or while nobody can tell which hosts are out.
    pub async fn refuse_others(&self, context: &ExecutionContext, node: &NodeName) -> Result<(), Interrupt> {
        let run = self.0;
        let unlisted = self.describe_unlisted();
        // A cleanup brings its host back, and an outage has lifted the budgets.
        let is_exempt = context.is_cleanup || context.outage.is_some() || run.is_history(context);
        if is_exempt || (self.broken().is_empty() && unlisted.is_none()) {
            return Ok(());
        }
        if let Some(replay) = run.resume.replay() {
            replay.go_live(&context.path).await;
        }
        if let Some(message) = unlisted {
            let help = format!("repair these nodes, or pass --override {TAKEN_OUT}=\"why\"");
            run.refuse(context, TAKEN_OUT, message, Some(help))?;
        }
        Box::pin(self.look_at_due()).await;
        for record in self.broken() {
            let host = record.node();
            if run.overrides().allows(TAKEN_OUT, Some(&host)) && !run.out.overridden.borrow().contains(&host)
            {
                run.out.overridden.borrow_mut().insert(host.clone());
                let mut there = context.clone();
                there.frame.place = ExecutionTarget::Node(host);
                self.refuse(&there, &record)?;
            }
        }
        self.blocker(node).map_or(Ok(()), |it| self.refuse(context, &it))
    }

    /// Every record is on a majority of the lock's nodes, so a minority may have none.
    fn describe_unlisted(&self) -> Option<String> {
        let environment = self.0.environment;
        let absences = environment.absences.borrow();
        let has_lock = environment.author.get().is_some_and(|it| it.has_lock);
        if !has_lock || !absences.is_read || environment.is_degraded.get() {
            return None;
        }
        let nodes = NodeSet::from_iter(self.0.plan.inventory.lock_nodes());
        let silent = nodes.difference(&absences.answered);
        (silent.len() * 2 >= nodes.len())
            .then(|| format!("any host may be out: {silent} did not list the records"))
    }

    /// A run that has nothing left to do must not report success over such a host.
    pub async fn check_last(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let run = self.0;
        if run.environment.absence_command.get().is_some()
            || self.records().is_empty()
            || run.plan.acting().is_none()
        {
            return Ok(());
        }
        if let Some(replay) = run.resume.replay() {
            replay.go_live(&context.path).await;
        }
        let at_work = run.out.at_work.take();
        unconstrained(run.environment.looked_at.lock())
            .await
            .retain(|node| !at_work.contains(node));
        run.out.finished.borrow_mut().insert_all(&at_work);
        self.look_at_due().await;
        let counts = |it: &Absence| {
            let host = it.node();
            run.is_runbook && run.limit.includes(&host) && !run.overrides().allows(TAKEN_OUT, Some(&host))
        };
        self.broken()
            .into_iter()
            .find(counts)
            .map_or(Ok(()), |it| self.refuse(context, &it))
    }

    fn refuse(&self, context: &ExecutionContext, record: &Absence) -> Result<(), Interrupt> {
        let host = &record.host;
        let message = format!("{host} {}", record.describe());
        let refused = self
            .0
            .refuse(context, TAKEN_OUT, message, Some(advise_repair(record)));
        refused.inspect_err(|_| self.0.without().advise([&record.node()]))
    }

    /// Looks at each host that the run has done and may return, and again after it has changed that host.
    pub async fn look_at_due(&self) {
        let run = self.0;
        let due = self.returnable().intersection(&run.out.finished.borrow());
        if due.is_empty() || self.only_looks() {
            return;
        }
        let mut looked_at = unconstrained(run.environment.looked_at.lock()).await;
        for node in &due {
            let is_at_work = run.out.at_work.borrow().contains(node);
            if !is_at_work && looked_at.insert(node.clone()) {
                Box::pin(self.look(node)).await;
            }
        }
    }

    /// Puts a host back if it is well.
    pub(super) async fn look(&self, node: &NodeName) {
        let record = self.0.environment.absences.borrow().of(node).cloned();
        let Some(record) = record.filter(Absence::is_of_run) else {
            return;
        };
        let is_dry_run = self.0.options.dry_run;
        let put_back = async |run: &Executor<'_>, context: &ExecutionContext| {
            let Some(absence) = AbsenceRun::of(run, context) else {
                return Ok(());
            };
            let mut returns = absence.returns_of(&record)?;
            if is_dry_run {
                returns.blocks.clear();
                returns.members.clear();
                returns.lacks_blocks = false;
            }
            absence.come_back(&returns).await.map(drop)
        };
        let why = match self.visit(node, put_back).await {
            Ok(()) => {
                self.0.environment.absences.close(&record);
                let what = if is_dry_run {
                    "a run would put it back"
                } else {
                    "it is back in service"
                };
                return self.tell(&format!("note: {node} is well again, so {what}"));
            }
            Err(Interrupt::RunFailure(failure)) => {
                failure.message.lines().next().unwrap_or_default().to_owned()
            }
            Err(Interrupt::Skipped(why) | Interrupt::GivenUp(why)) => why,
        };
        self.tell(&format!("note: {node} stays out: {why}"));
    }

    fn returnable(&self) -> NodeSet {
        let held: NodeSet = self
            .0
            .environment
            .absences
            .borrow()
            .held()
            .map(Absence::node)
            .collect();
        self.recorded().difference(&held)
    }

    fn close_returnable(&self, node: &NodeName) {
        if !self.returnable().contains(node) {
            return;
        }
        for record in self
            .records()
            .iter()
            .filter(|record| record.host == node.as_str())
        {
            self.0.environment.absences.close(record);
        }
    }

    /// Works on a host as `put-back` does, apart from the run: a resume must not replay any of it.
    pub(in crate::run) async fn visit<T>(
        &self,
        node: &NodeName,
        work: impl AsyncFnOnce(&Executor<'_>, &ExecutionContext) -> T,
    ) -> T {
        let outer = self.0;
        let environment = RunEnvironment {
            absence_command: AbsenceCommand::PutBack(node.clone()).into(),
            patience: Some(PATIENCE),
            ..RunEnvironment::default()
        };
        let mut records = outer.environment.absences.borrow().records.clone();
        records.retain(|it| it.host == node.as_str() || !it.is_of_run());
        environment.absences.replace(Absences {
            records,
            ..Absences::default()
        });
        let options = RunOptions {
            fan_out: outer.options.fan_out,
            overrides: outer.options.overrides.clone(),
            stop_requested: outer.options.stop_requested.clone(),
            ..RunOptions::default()
        };
        let (nobody, session, mut events) =
            (Answers::default(), SessionState::default(), Vec::<Event>::new());
        let io = Io {
            person: &nobody,
            ..outer.direct_io
        };
        let mut run = Executor::new(outer.plan, io, (&options, &environment), &session, &mut events);
        run.is_runbook = true;
        run.absence.has_begun.set(true);
        let context = ExecutionContext {
            frame: Frame::fresh(&outer.plan.program.module, ExecutionTarget::Node(node.clone())),
            bodies: vec![0].into(),
            ..ExecutionContext::default()
        };
        work(&run, &context).await
    }

    pub(super) fn tell(&self, text: &str) {
        let author = self.0.environment.author.get();
        if let Some(terminal) = author.and_then(|it| it.terminal.as_ref()) {
            terminal.tell(&neutralise_text(&self.0.masked(text.to_owned())));
        }
    }
}

fn advise_repair(record: &Absence) -> String {
    let host = &record.host;
    format!("do {host} first, with --limit {host}; or repair it by hand, and run `quorate put-back {host}`")
}
