//! `quorate take-out` and `put-back`: the start and the end of one `losing $node`, in two runs.
//!
//! A module says how to undo a change before it makes it, and `take-out` records that in the cluster at once. So whenever
//! either command is killed, the record has all that is owed, and the command can be repeated.

mod returns;

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use super::cleanup::Cleanups;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::gate::Baseline;
use super::gate::comparison::Comparison;
use super::gate::overrides::TAKEN_OUT;
use super::progress::Progress;
use crate::inventory::{Absence, BACK, Errand, LEAVING, NodeName, OUT};
use crate::journal::{EventKind, RunFailureKind};
use crate::library::HostState;
use crate::lock::AbsenceBoard;
use crate::plan::{ServiceTarget, Step, is_take_out};
use crate::syntax::Arguments;
use crate::value::Value;
use returns::{Returns, blocks_of};

/// How long `put-back` waits for a host that may be booting.
const BOOT_PATIENCE: Duration = Duration::from_secs(30);
const LOOK_EVERY: Duration = Duration::from_secs(2);

pub(super) struct HostErrand<'c, 'w> {
    run: &'c Executor<'w>,
    context: &'c ExecutionContext,
    errand: &'c Errand,
    node: NodeName,
}

impl<'c, 'w> HostErrand<'c, 'w> {
    pub fn of(run: &'c Executor<'w>, context: &'c ExecutionContext) -> Option<Self> {
        let errand = run.environment.errand.get()?;
        let node = errand.host();
        Some(HostErrand {
            run,
            context,
            errand,
            node,
        })
    }

    /// Takes the place of the runbook's `losing $node`, with the modules' verbs around it.
    pub async fn carry_out(&self, services: &Arguments, body: &[Step]) -> StepOutcome {
        let earlier = self.record().filter(|it| it.state != BACK);
        match (self.errand, earlier) {
            (Errand::TakeOut(_), earlier) => {
                let verbs = body.split_last().filter(|_| is_take_out(services));
                let verbs = verbs.map(|(_, verbs)| verbs).unwrap_or_default();
                self.take_out(services, verbs, earlier.is_some()).await
            }
            (Errand::PutBack(_), Some(record)) => self.put_back(record).await,
            (Errand::PutBack(_), None) => {
                self.require_majority(self.absences().answered.len())?;
                self.note(format!("{} is not out", self.node));
                Ok(Value::text(""))
            }
        }
    }

    async fn take_out(&self, services: &Arguments, verbs: &[Step], was_out: bool) -> StepOutcome {
        let (run, state) = (self.run, &self.run.errand);
        self.require_majority(self.absences().answered.len())?;
        self.returns()?;
        let outcome = self.leave(services, verbs, was_out).await;
        let cleanups = state.cleanups.take();
        // A host that was out stays as it is.
        if outcome.is_ok() || was_out {
            cleanups.iter().for_each(|it| run.settle_cleanup(it));
            return outcome;
        }
        let outcome = run.clean_up(outcome, RefCell::new(cleanups)).await;
        let is_undone = run.state.borrow().undos_left.is_empty();
        if let Some(record) = self.record().filter(|it| it.state != BACK && is_undone) {
            // The first failure says more.
            drop(self.close(record).await);
        }
        outcome
    }

    async fn leave(&self, services: &Arguments, verbs: &[Step], was_out: bool) -> StepOutcome {
        let (run, context, node) = (self.run, self.context, &self.node);
        let answers = run.boot_id(context, node).await.is_ok();
        run.errand.is_down.set(was_out || !answers);
        let roles = self.roles_in_service(answers, was_out).await?;
        let first = run.plan.implied_services(services).unwrap_or_default();
        let is_first = |role: &&ServiceTarget| first.iter().any(|it| it.span == role.service.span);
        let first = Vec::from_iter(roles.iter().filter(is_first).cloned());
        let inner = run.gate().enter_losing(context, node, &first).await?;
        if answers {
            run.sequence(inner.clone(), verbs, &run.errand.cleanups).await?;
        }
        // Nothing that fails here can harm a dead host, or the cluster.
        for verb in verbs.iter().filter(|_| !answers) {
            let step = std::slice::from_ref(verb);
            match run.sequence(inner.catching(), step, &run.errand.cleanups).await {
                Err(Interrupt::RunFailure(failure)) if failure.kind != RunFailureKind::Locked => {
                    self.note(format!(
                        "{node} does not answer, so a step was left out: {}",
                        failure.message
                    ));
                }
                outcome => drop(outcome?),
            }
        }
        // The guards of a leader hold only after its hand-over.
        if !verbs.is_empty() {
            run.gate().enter_losing(&inner, node, &roles).await?;
        }
        let needs_reading = answers && self.returns()?.before.is_none();
        let mut baseline = None;
        if let Some(comparison) = Comparison::of(run, context).filter(|_| needs_reading) {
            comparison.begin().await?;
            baseline = comparison.take_baseline();
        }
        self.save(OUT, baseline).await?;
        Ok(Value::text(""))
    }

    /// The services that the host's loss would take down. A host that only we cannot reach still has them.
    async fn roles_in_service(&self, answers: bool, was_out: bool) -> Result<Vec<ServiceTarget>, Interrupt> {
        let (run, context, node) = (self.run, self.context, &self.node);
        if answers {
            let roles = run
                .services()
                .present(context, "losing", node, run.roles_of(node))
                .await?;
            return run.gate().at_risk(context, node, roles).await;
        }
        let mut roles = Vec::new();
        for role in run.roles_of(node) {
            let counted = run.gate().count_members(context, &role).await?;
            if counted.blind.is_some() || !counted.down.contains(node) {
                roles.push(role);
            } else if !was_out {
                // Some systems are asked through ssh, so they show such a host as down too.
                run.gate().ask_budget(context, node, &role).await?;
            }
        }
        Ok(roles)
    }

    /// What the record holds for `put-back`.
    fn returns(&self) -> Result<Returns, Interrupt> {
        let Some(record) = self.record().filter(|it| it.state != BACK) else {
            return Ok(Returns::default());
        };
        serde_json::from_str(&record.data).or_else(|error| {
            self.refuse_record(format!(
                "cannot read what {} needs for its return: {error}",
                self.node
            ))?;
            Ok(Returns::default())
        })
    }

    /// Records the blocks that the verbs have reached so far, and a reading of the host.
    pub async fn save(&self, state: &str, baseline: Option<Baseline>) -> Result<(), Interrupt> {
        let Errand::TakeOut(wanted) = self.errand else {
            return Ok(());
        };
        let data = {
            let mut returns = self.returns()?;
            if let Some(Baseline { state, as_root, .. }) = baseline {
                (returns.before, returns.as_root) = (state.map(|it| it.text.clone()), as_root);
            }
            let included = returns.include(&blocks_of(self.run.plan), &self.run.errand.cleanups.borrow());
            included.map_err(|verb| {
                let message =
                    format!("`{verb}` has a secret or a command in a variable, which cannot be stored");
                self.context.fail(RunFailureKind::Refused, message)
            })?;
            serde_json::to_string(&returns).unwrap_or_default()
        };
        let earlier = self.record().filter(|it| it.state != BACK).unwrap_or_default();
        if state == LEAVING && earlier.data == data {
            return Ok(());
        }
        let first = |one: &str, other: &str| if one.is_empty() { other } else { one }.to_owned();
        self.post(Absence {
            state: state.to_owned(),
            since: first(&earlier.since, &wanted.since),
            reason: first(&wanted.reason, &earlier.reason),
            data,
            ..wanted.clone()
        })
        .await
    }

    async fn put_back(&self, record: Absence) -> StepOutcome {
        self.require_majority(self.absences().answered.len())?;
        let outcome = self.come_back().await;
        match outcome {
            Ok(_) => self.close(record).await?,
            Err(Interrupt::RunFailure(ref failure)) => {
                let cause = failure.message.lines().next().unwrap_or_default().to_owned();
                let cause = self.run.masked(cause);
                // The first failure says more.
                drop(self.post(Absence { cause, ..record }).await);
            }
            Err(_) => {}
        }
        outcome
    }

    async fn come_back(&self) -> StepOutcome {
        let (run, context, node) = (self.run, self.context, &self.node);
        let (returns, blocks) = (self.returns()?, blocks_of(run.plan));
        let mut owed = Vec::new();
        for stored in &returns.blocks {
            match blocks.iter().find(|it| stored.is(it)) {
                Some(block) => owed.push((stored.context(block, context), block)),
                None => self.refuse_record(format!(
                    "{node} was taken out with `{}`, which this inventory lacks or has in another version",
                    stored.verb
                ))?,
            }
        }
        self.await_host().await?;
        let baseline = Baseline {
            state: returns.before.as_deref().and_then(HostState::read).map(Rc::new),
            as_root: returns.as_root,
            ..Baseline::default()
        };
        let comparison = Comparison::of(run, context);
        if let Some(comparison) = &comparison {
            comparison.set_baseline(baseline);
            comparison.after_reboot().await?;
        }
        let roles = run
            .gate()
            .without_idle_guards(context, node, run.roles_of(node))
            .await?;
        let roles = run.services().present(context, "losing", node, roles).await?;
        roles
            .iter()
            .for_each(|it| run.gate().count_as_down(context, node, it));
        let is_pool = |role: &&ServiceTarget| run.plan.program.is_pool_membership(&role.service);
        let pools = Vec::from_iter(roles.iter().filter(is_pool).cloned());
        run.gate().leave_all_but(context, node, roles, &pools).await?;
        if let Some(comparison) = &comparison {
            comparison.end().await?;
        }
        let cleanups = Cleanups::default();
        for (there, block) in owed {
            run.owe(&there, block.steps, block.due, &cleanups);
        }
        run.recovery()
            .return_host(context, Ok(Value::text("")), cleanups, (pools, false))
            .await
    }

    async fn await_host(&self) -> Result<(), Interrupt> {
        let mut progress = Progress::new(self.run, self.context, "the host answers", BOOT_PATIENCE);
        while let Err(why) = self.run.boot_id(self.context, &self.node).await {
            if progress.is_over() || self.run.is_dry_run() {
                progress.end(false);
                let message = format!("{} does not answer: {why}", self.node);
                return Err(self.context.fail(RunFailureKind::Unreachable, message));
            }
            progress.pause(LOOK_EVERY, why).await?;
        }
        progress.end(true);
        Ok(())
    }

    async fn close(&self, record: Absence) -> Result<(), Interrupt> {
        self.post(Absence {
            host: record.host,
            state: BACK.to_owned(),
            ..Absence::default()
        })
        .await?;
        let board = self.board();
        if self.keeps_records() && self.absences().answered == board.nodes() {
            board.sweep(&self.node).await;
        }
        Ok(())
    }

    async fn post(&self, record: Absence) -> Result<(), Interrupt> {
        if !self.keeps_records() {
            return Ok(());
        }
        let serial = self.record().map_or(0, |it| it.serial()).saturating_add(1);
        let record = Absence {
            serial: serial.to_string(),
            ..record
        };
        let nodes = self.absences().answered.clone();
        let stored = self.board().post(&record, &nodes).await;
        let mut absences = self.run.environment.absences.borrow_mut();
        absences.records.retain(|it| it.host != record.host);
        absences.records.push(record);
        absences.answered = stored;
        self.require_majority(absences.answered.len())
    }

    /// Fails unless so many nodes are enough to keep a record.
    fn require_majority(&self, count: usize) -> Result<(), Interrupt> {
        let nodes = self.board().nodes();
        let needed = match self.run.environment.is_degraded.get() {
            true => 1,
            false => nodes.len() / 2 + 1,
        };
        if count >= needed || self.run.plan.inventory.is_simulated {
            return Ok(());
        }
        let message = format!(
            "only {count} of the nodes {nodes} can record in /var/tmp that {} is out, which is no majority",
            self.node
        );
        let help = "repair these nodes, or pass --degraded-lock \"why\"";
        Err(self.context.fail(RunFailureKind::Locked, message).with_help(help))
    }

    fn refuse_record(&self, message: String) -> Result<(), Interrupt> {
        let help = format!(
            "use the inventory and the quorate that took it out; or undo its drain by hand, and pass --override {TAKEN_OUT}=\"why\""
        );
        self.run.refuse(self.context, TAKEN_OUT, message, Some(help))
    }

    fn keeps_records(&self) -> bool {
        !self.run.options.dry_run && !self.run.plan.inventory.is_simulated
    }

    fn board(&self) -> AbsenceBoard<'_> {
        AbsenceBoard::new(self.run.io.transport, &self.run.plan.inventory)
    }

    fn absences(&self) -> std::cell::Ref<'_, crate::inventory::Absences> {
        self.run.environment.absences.borrow()
    }

    /// The newest record of the host.
    fn record(&self) -> Option<Absence> {
        let absences = self.absences();
        absences
            .records
            .iter()
            .find(|it| it.host == self.node.as_str())
            .cloned()
    }

    fn note(&self, text: String) {
        let place = self.context.place();
        self.run.record(EventKind::Note { place, text });
    }
}
