//! Hosts that another run has left out. One that is well again is put back. Until then, only such a host may go down: the
//! next one would probably break in the same way.

use std::time::Duration;

use tokio::task::unconstrained;

use super::AbsenceRun;
use super::returns::Returns;
use crate::evaluate::{ExecutionTarget, Frame};
use crate::inventory::{Absence, AbsenceCommand, Absences, NodeName, NodeSet};
use crate::journal::Event;
use crate::library::HostState;
use crate::plan::Plan;
use crate::report::neutralise_text;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::gate::forecast::Obstacle;
use crate::run::gate::overrides::TAKEN_OUT;
use crate::run::{RunEnvironment, RunOptions, SessionState};
use crate::transport::{Answers, Io};

/// How long a look waits for anything. The run may be the repair, and `put-back` has more patience.
const PATIENCE: Duration = Duration::from_secs(30);

/// Looks at these hosts before the first step of a new run, whose opening guards would find them missing.
pub(crate) async fn look_first(plan: &Plan, io: Io<'_>, shared: (&RunOptions, &RunEnvironment)) {
    let (session, mut events) = (SessionState::default(), Vec::<Event>::new());
    let run = Executor::new(plan, io, shared, &session, &mut events);
    if run.left_hosts().matter() {
        run.left_hosts().look_at_due().await;
    }
}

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

    /// Those that count as down. A resume replays its steps as they were, and a host at work counts by its tokens.
    pub fn hosts(&self) -> NodeSet {
        match self.0.is_replaying() {
            true => NodeSet::default(),
            false => self.recorded().difference(&self.0.out.at_work.borrow()),
        }
    }

    /// Whether this run could do to other hosts what was done to them.
    fn matter(&self) -> bool {
        let plan = self.0.plan;
        if self.records().is_empty()
            || matches!(
                self.0.environment.absence_command.get(),
                Some(AbsenceCommand::PutBack(_))
            )
        {
            return false;
        }
        plan.acting().is_some_and(|it| it.takes_away)
            || plan.all_steps().any(|it| plan.compares_host(&it.kind))
            || self.is_repetition()
    }

    /// Such a run has no lock, so it neither returns a host nor endangers one.
    fn only_looks(&self) -> bool {
        let author = self.0.environment.author.get();
        author.is_some_and(|it| !it.has_lock) && !self.0.options.dry_run
    }

    fn is_repetition(&self) -> bool {
        self.records().iter().any(|it| it.job == self.0.records().job())
    }

    pub fn state_before(&self, node: &NodeName) -> Option<HostState> {
        let record = self.records().into_iter().find(|it| it.host == node.as_str())?;
        HostState::read(&serde_json::from_str::<Returns>(&record.data).ok()?.before?)
    }

    /// The record that keeps `node` up.
    fn blocker(&self, node: &NodeName) -> Option<Absence> {
        let is_blocking = |it: &Absence| !self.0.overrides().allows(TAKEN_OUT, Some(&it.node()));
        let is_out = self.0.environment.absences.borrow().of(node).is_some();
        self.records().into_iter().find(is_blocking).filter(|_| !is_out)
    }

    pub fn obstacle(&self, node: &NodeName) -> Option<Obstacle> {
        let record = self.blocker(node).filter(|_| !self.only_looks())?;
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

    /// A run with the same steps changes no further host, also by commands that take nothing down.
    pub async fn begin_block(&self, context: &ExecutionContext, node: &NodeName) -> Result<(), Interrupt> {
        if self.recorded().contains(node) {
            self.0.out.at_work.borrow_mut().insert(node.clone());
        } else if self.is_repetition() {
            self.refuse_others(context, node).await?;
        }
        Ok(())
    }

    /// The block may have been the repair.
    pub async fn end_block(&self, node: &NodeName) {
        if !self.0.out.at_work.borrow().contains(node) {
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
            return self.close(node);
        }
        if !self.0.is_replaying() {
            unconstrained(self.0.environment.looked_at.lock())
                .await
                .remove(node);
            Box::pin(self.look_at_due()).await;
        }
    }

    /// Refuses to take a host down while another is out, or while nobody can tell.
    pub async fn refuse_others(&self, context: &ExecutionContext, node: &NodeName) -> Result<(), Interrupt> {
        let run = self.0;
        let unlisted = self.describe_unlisted();
        // A cleanup brings its host back, and an outage has lifted the budgets.
        let is_exempt = context.is_cleanup || context.outage.is_some() || run.is_history(context);
        if is_exempt || (self.records().is_empty() && unlisted.is_none()) {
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
        for record in self.records() {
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
        if !run.is_runbook || run.environment.absence_command.get().is_some() || !self.matter() {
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
            run.limit.includes(&host)
                && !run.is_left_out_host(&host)
                && !run.overrides().allows(TAKEN_OUT, Some(&host))
        };
        self.records()
            .into_iter()
            .find(counts)
            .map_or(Ok(()), |it| self.refuse(context, &it))
    }

    fn refuse(&self, context: &ExecutionContext, record: &Absence) -> Result<(), Interrupt> {
        let host = &record.host;
        let help = format!(
            "{}; to continue while it stays out, pass --override {TAKEN_OUT}@{host}=\"why\"",
            advise_repair(record)
        );
        self.0.refuse(
            context,
            TAKEN_OUT,
            format!("{host} {}", record.describe()),
            Some(help),
        )
    }

    /// Looks at each host once, and again after the run has changed it.
    pub async fn look_at_due(&self) {
        let run = self.0;
        if self.records().is_empty() || run.environment.author.get().is_none() || self.only_looks() {
            return;
        }
        let mut looked_at = unconstrained(run.environment.looked_at.lock()).await;
        for node in self.recorded().iter() {
            // A resume continues on such a host as if it were still drained.
            let has_begun = run.resume.past().is_some_and(|past| {
                past.changes()
                    .any(|(_, at)| at.is_some_and(|it| it == node.as_str()))
            });
            let is_at_work = run.out.at_work.borrow().contains(node)
                || (has_begun && !run.out.finished.borrow().contains(node));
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
                returns.is_of_script = false;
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

    fn close(&self, node: &NodeName) {
        for record in self.records().iter().filter(|it| it.host == node.as_str()) {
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
    format!("repair {host} first, by hand or by a run with --limit {host}")
}
