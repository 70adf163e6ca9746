//! `quorate take-out` and `put-back`: the start and the end of one `losing $node`, in two runs.
//!
//! A run keeps the same record while it has a host out (`records`), or does without it (`without`). The record lists the
//! runs that the host has missed (`missed`). A later run of the same job (`job`) may put the host back (`left`),
//! and asks before it repeats what runs once (`once`).
//!
//! A module says how to undo a change before it makes it, and `take-out` records that in the cluster at once. So whenever
//! either command is killed, the record has all that is owed, and the command can be repeated.

mod aside;
mod job;
mod left;
mod missed;
mod once;
mod records;
mod returns;
mod state;
mod store;
mod without;

use std::cell::RefCell;
use std::sync::Arc;
use std::time::Duration;

use super::change::HostChange;
use super::change::pools::Return;
use super::cleanup::Cleanups;
use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use super::gate::overrides::TAKEN_OUT;
use super::progress::{Look, Progress};
use super::watch::{Baseline, BlockEnd, Change, Changed, Went};
use crate::check::VerbDefinition;
use crate::check::conventions::{Hook, ON_LEAVE_POOLS, ON_PUT_BACK};
use crate::inventory::{Absence, AbsenceCommand, LEAVING, NodeName, OUT, UNKNOWN};
use crate::journal::{EventKind, RunFailureKind};
use crate::library::RestartedUnit;
use crate::lock::AbsenceBoard;
use crate::plan::{ServiceTarget, Step, StepKind, is_take_out, leaving_verbs, steps_within};
use crate::syntax::Arguments;
use crate::value::Value;
pub use missed::MISSED;
pub(super) use once::OnceBlock;
use returns::{Returns, blocks_in, blocks_of};
pub(super) use state::OutState;
pub(crate) use store::AbsenceStore;
pub use without::take_out_first;

/// How long `put-back` waits for a host that may be booting.
const BOOT_PATIENCE: Duration = Duration::from_secs(30);

pub(super) struct AbsenceRun<'c, 'w> {
    run: &'c Executor<'w>,
    context: &'c ExecutionContext,
    absence: &'c AbsenceCommand,
    node: NodeName,
}

impl<'c, 'w> AbsenceRun<'c, 'w> {
    pub fn of(run: &'c Executor<'w>, context: &'c ExecutionContext) -> Option<Self> {
        let absence = run.environment.absence_command.get()?;
        let node = absence.host();
        Some(AbsenceRun {
            run,
            context,
            absence,
            node,
        })
    }

    /// Takes the place of the runbook's `losing $node`, with the modules' verbs around it.
    pub async fn carry_out(&self, services: &Arguments, body: &[Step]) -> StepOutcome {
        self.require_majority(self.absences().answered.len())?;
        if let AbsenceCommand::PutBack(_) = self.absence {
            return self.put_back(body).await;
        }
        let verbs = body.split_last().filter(|_| is_take_out(services));
        let verbs = verbs.map(|(_, verbs)| verbs).unwrap_or_default();
        self.take_out(services, verbs, self.record().is_some()).await
    }

    async fn take_out(&self, services: &Arguments, verbs: &[Step], was_out: bool) -> StepOutcome {
        let (run, state) = (self.run, &self.run.absence);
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
        if let Some(record) = self.record().filter(|_| is_undone) {
            run.environment.absences.close(&record);
        }
        outcome
    }

    async fn leave(&self, services: &Arguments, verbs: &[Step], was_out: bool) -> StepOutcome {
        let (run, context, node) = (self.run, self.context, &self.node);
        let answers = run.boot_id(context, node).await.is_ok();
        run.absence.is_down.set(was_out || !answers);
        let roles = self.roles_in_service(answers, was_out).await?;
        let first = run.plan.implied_services(services).unwrap_or_default();
        let is_first = |role: &&ServiceTarget| first.iter().any(|it| it.span == role.service.span);
        let first = Vec::from_iter(roles.iter().filter(is_first).cloned());
        let inner = run.gate().enter_losing(context, node, &first).await?;
        if answers {
            run.sequence(inner.clone(), verbs, &run.absence.cleanups).await?;
        }
        // Nothing that fails here can harm a dead host, or the cluster.
        for verb in verbs.iter().filter(|_| !answers) {
            let step = std::slice::from_ref(verb);
            match run.sequence(inner.catching(), step, &run.absence.cleanups).await {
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
        if needs_reading {
            run.watch().before_change(context, Change::WholeHost).await?;
            baseline = run.watch().record(node).due.after_take_out.take();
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
        self.record()
            .map_or(Ok(Returns::default()), |it| self.returns_of(&it))
    }

    fn returns_of(&self, record: &Absence) -> Result<Returns, Interrupt> {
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
        let AbsenceCommand::TakeOut(wanted) = self.absence else {
            return Ok(());
        };
        let data = {
            let mut returns = self.returns()?;
            if let Some(baseline) = baseline {
                returns.include_baseline(&baseline);
            }
            let included = returns.include(&blocks_of(self.run.plan), &self.run.absence.cleanups.borrow());
            included.map_err(|verb| {
                let message =
                    format!("`{verb}` has a secret or a command in a variable, which cannot be stored");
                self.context.fail(RunFailureKind::Refused, message)
            })?;
            returns.to_json()
        };
        let earlier = self.record().unwrap_or_else(|| self.board().blank(&self.node));
        if state == LEAVING && earlier.data == data {
            return Ok(());
        }
        let first = |one: &str, other: &str| if one.is_empty() { other } else { one }.to_owned();
        self.run.environment.absences.put(Absence {
            state: state.to_owned(),
            since: first(&earlier.since, &wanted.since),
            reason: first(&wanted.reason, &earlier.reason),
            files: earlier.files,
            address: earlier.address,
            missed: earlier.missed,
            data,
            ..Absence::clone(wanted)
        });
        self.await_records().await
    }

    async fn put_back(&self, body: &[Step]) -> StepOutcome {
        let store = &self.run.environment.absences;
        if self.record().is_none() {
            self.come_back_unrecorded(body).await?;
        }
        while let Some(record) = self.record() {
            self.run.missed().ask(self.context, &record).await?;
            let outcome = async { self.come_back(&self.returns_of(&record)?).await }.await;
            if let Err(Interrupt::RunFailure(failure)) = &outcome {
                let cause = failure.message.lines().next().unwrap_or_default().to_owned();
                let cause = self.run.masked(cause);
                store.put(Absence { cause, ..record });
                return outcome;
            }
            outcome?;
            store.close(&record);
            self.await_records().await?;
        }
        self.remove_unknown().await?;
        Ok(Value::text(""))
    }

    /// A record may be lost. The modules look for their own drains and silences, and the host must serve afterwards.
    async fn come_back_unrecorded(&self, body: &[Step]) -> Result<(), Interrupt> {
        let (run, node) = (self.run, &self.node);
        let is_unknown = self.absences().of(node).is_some();
        self.note(format!("there is no readable record that {node} is out"));
        if is_unknown {
            let program = &run.plan.program;
            let is_lost = |verb: &&&Arc<VerbDefinition>| {
                let mut blocks = blocks_in(body).into_iter();
                program.leaving_verb(&verb.module, ON_PUT_BACK).is_none()
                    && blocks.any(|it| it.verb == verb.qualified_name() && it.steps.iter().any(Step::acts))
            };
            let is_here = |verb: &&&Arc<VerbDefinition>| {
                run.roles_of(node)
                    .iter()
                    .any(|it| it.service.module == verb.module)
            };
            if let Some(verb) = leaving_verbs(body).iter().filter(is_here).find(is_lost) {
                self.refuse_record(format!(
                    "only the lost record says how to undo `{}`",
                    verb.qualified_name()
                ))?;
            }
            self.come_back(&Returns::default()).await?;
        }
        self.end_what_is_left(body).await?;
        let mut pools = run.roles_of(node);
        pools.retain(|it| run.plan.program.is_pool_membership(&it.service) && !run.has_held_back());
        self.require_up(&pools).await
    }

    /// Calls the `on-put-back` verbs among these steps.
    async fn end_what_is_left(&self, steps: &[Step]) -> Result<(), Interrupt> {
        let is_return = |step: &&Step| matches!(&step.kind, StepKind::Verb { verb, .. } if verb.hook == Some(Hook::PutBack));
        for (number, step) in steps_within(steps).filter(is_return).enumerate() {
            let there = self.context.further(&format!("{ON_PUT_BACK} {number}"));
            self.run.scoped(there, std::slice::from_ref(step)).await?;
        }
        Ok(())
    }

    /// A file that cannot be read counts as long as it is there.
    async fn remove_unknown(&self) -> Result<(), Interrupt> {
        let is_unknown = |it: &&Absence| it.state == UNKNOWN && it.host == self.node.as_str();
        let unknown = Vec::from_iter(self.absences().out().filter(is_unknown).cloned());
        if unknown.is_empty() || !self.keeps_records() {
            return Ok(());
        }
        let board = self.board();
        board.remove(&unknown, "-").await;
        let now = board.read().await;
        let Some(left) = now.out().find(is_unknown) else {
            return Ok(());
        };
        let message = format!("{} is back, but still counts as out: {}", self.node, left.cause);
        Err(self
            .context
            .fail(RunFailureKind::Failed, message)
            .with_help("correct that as root"))
    }

    async fn require_up(&self, members: &[ServiceTarget]) -> Result<(), Interrupt> {
        let (run, context, node) = (self.run, self.context, &self.node);
        for member in members {
            if !run
                .gate()
                .is_member_up(&context.further("back in service"), member, node)
                .await
            {
                let message = format!("{} is not in service on {node}", member.name());
                return Err(context.fail(RunFailureKind::Failed, message));
            }
        }
        Ok(())
    }

    async fn come_back(&self, returns: &Returns) -> StepOutcome {
        let (run, context, node) = (self.run, self.context, &self.node);
        // The run that finds the host well may take none out itself.
        let calls = run.plan.calls_of(VerbDefinition::takes_out);
        let mut blocks = blocks_of(run.plan);
        blocks.extend(blocks_in(&calls));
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
        if let Some(verb) = &returns.unstored {
            self.refuse_record(format!(
                "{node} was taken out with `{verb}`, whose variables could not be stored"
            ))?;
        }
        self.await_host().await?;
        let watch = run.watch();
        watch.restore_baseline(context, returns.baseline());
        // It may have booted meanwhile.
        watch.after_change(context, Changed::Boot, Went::Well).await?;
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
        watch.end_block(context, BlockEnd::Repair).await?;
        for name in &returns.units {
            let mut unit = RestartedUnit::running(0);
            unit.allow_crashes();
            watch.add_unit(context, name.clone(), unit, returns.as_root);
        }
        // A crash may have been the reason for the record, so no client comes before the units have had their time.
        if self.record().is_some_and(|it| it.is_of_run()) {
            watch.end_block(context, BlockEnd::Absence).await?;
        }
        let mut by_modules = run.plan.calls_of(|verb| verb.hook == Some(Hook::PutBack));
        if !returns.lacks_blocks {
            // A stored block would also undo what an operator has done in a pool since. Only `put-back` may do that.
            let is_unasked = run.environment.patience.is_some() && returns.as_root;
            by_modules.retain(|call| {
                let StepKind::Verb { verb, .. } = &call.kind else {
                    return false;
                };
                let (drain, count) = (format!("{}.{ON_LEAVE_POOLS}", verb.module), owed.len());
                owed.retain(|(_, block)| !is_unasked || block.verb != drain);
                owed.len() < count
            });
        }
        self.end_what_is_left(&by_modules).await?;
        if !returns.lacks_blocks && !by_modules.is_empty() {
            self.require_up(&pools).await?;
        }
        let cleanups = Cleanups::default();
        for (there, block) in owed {
            run.owe(&there, block.steps, block.due, &cleanups);
        }
        let back = Return {
            context: context.clone(),
            cleanups: cleanups.into_inner(),
            pools,
            verbs: Vec::new(),
        };
        if let Some(change) = HostChange::of(run, context) {
            change.return_host(Ok(Value::text("")), back).await?;
        }
        let mut members = run.roles_of(node);
        members.retain(|it| returns.members.contains(&it.key()) && !run.has_held_back());
        self.require_up(&members).await?;
        Ok(Value::text(""))
    }

    async fn await_host(&self) -> Result<(), Interrupt> {
        let look = async |_| match self.run.boot_id(self.context, &self.node).await {
            Ok(_) => Ok(Look::Clear),
            Err(why) if self.run.is_dry_run() => Ok(Look::Final(why)),
            Err(why) => Ok(Look::Pending(why)),
        };
        let progress = Progress::new(self.run, self.context, "the host answers", BOOT_PATIENCE);
        let Some(why) = progress.until_clear(look).await? else {
            return Ok(());
        };
        let message = format!("{} does not answer: {why}", self.node);
        Err(self.context.fail(RunFailureKind::Unreachable, message))
    }

    async fn await_records(&self) -> Result<(), Interrupt> {
        if !self.keeps_records() {
            return Ok(());
        }
        let nodes = self.absences().answered.clone();
        self.require_majority(self.run.environment.absences.wait_for(&nodes, nodes.len()).await)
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
        self.run.environment.author.get().is_some_and(|it| it.has_lock)
    }

    fn board(&self) -> AbsenceBoard<'_> {
        AbsenceBoard::new(self.run.direct_io.transport, &self.run.plan.inventory)
    }

    fn absences(&self) -> std::cell::Ref<'_, crate::inventory::Absences> {
        self.run.environment.absences.borrow()
    }

    /// The first readable record by which the host is out.
    fn record(&self) -> Option<Absence> {
        self.absences()
            .of(&self.node)
            .filter(|it| it.state != UNKNOWN)
            .cloned()
    }

    fn note(&self, text: String) {
        let place = self.context.place();
        self.run.record(EventKind::Note { place, text });
    }
}
