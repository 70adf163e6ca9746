//! `on NODES as budgets allow`: starts whichever hosts are safe, and looks again whenever one finishes.
//!
//! A resume does not replay these looks. It takes the hosts of the journal in their order, and then measures again.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, join_all};
use futures_util::stream::{FuturesUnordered, StreamExt};

use super::admission::{Choice, Cleared, Fleet, Queue};
use super::fan_out::{Options, Tally, interrupted};
use super::node_order::NodeOrder;
use crate::evaluate::gather;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{EventKind, HostTurn, ORDER_OF_HOSTS, RunFailure, RunFailureKind, StepResult};
use crate::plan::OnStep;
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use crate::run::executor::Executor;
use crate::run::gate::forecast::Obstacle;
use crate::run::gate::overrides::{TAKEN_OUT, budget_name};
use crate::run::watch::Leaving;
use crate::transport::StepPath;
use crate::value::{Column, Row, Type, Value, write_duration};

/// The usual fan-out would hold a large pool back more than its budget does.
const MOST_AT_ONCE: usize = 256;
/// How long hosts wait for a system to recover from the work on one of its members.
const PATIENCE: Duration = Duration::from_secs(10 * 60);
/// The same after any other host, whose monitoring or balancer may be what they need.
const SHORT_PATIENCE: Duration = Duration::from_secs(60);
/// The pause between two looks at refused hosts while nothing else happens, and while other hosts are at work.
const LOOK_WHEN_IDLE: Duration = Duration::from_secs(5);
const LOOK_WHEN_BUSY: Duration = Duration::from_secs(30);

enum Happening {
    Finished(NodeName, Box<(StepResult, StepOutcome)>),
    /// A choice, and those of the chosen hosts that do not answer.
    Looked(Result<(Choice, NodeSet), Interrupt>),
    /// The journal is replayed, so the cluster can be measured.
    Live,
    Tick,
}

struct Scheduler<'a, 'w> {
    executor: &'a Executor<'w>,
    context: &'a ExecutionContext,
    on: &'a OnStep,
    options: &'a Options,
    fleet: &'a Fleet,
    tally: &'a mut Tally,
    events: FuturesUnordered<LocalBoxFuture<'a, Happening>>,
    queue: Queue,
    /// The hosts that the journal has, in its order, and where those that have started end there.
    turns: VecDeque<HostTurn>,
    ends: BTreeMap<NodeName, usize>,
    /// Why each host was refused, and the number of the look that did so.
    obstacles: BTreeMap<NodeName, (Obstacle, usize)>,
    /// Hosts that did not answer. They are tried again after the next pause.
    silent: NodeSet,
    /// When any host, and when a member of each role, has finished last.
    last_finish: Option<Duration>,
    finished_at: Vec<Option<Duration>>,
    /// How long each finished host has taken, and when the others began.
    took: BTreeMap<NodeName, Duration>,
    /// In a dry run: the hosts in their order, each with the reason for its place.
    order: Vec<(NodeName, Value)>,
    looks: usize,
    is_looking: bool,
    is_ticking: bool,
    /// Whether something has happened since the last look began.
    is_stale: bool,
    has_told_wait: bool,
}

impl Executor<'_> {
    pub(super) async fn as_budgets_allow(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        nodes: &NodeSet,
        options: &Options,
        tally: &mut Tally,
    ) {
        let fleet = self.fleet_of(nodes, &on.body);
        let has_begun = |node: &&NodeName| {
            let body = context.path.on(node.as_str());
            self.resume
                .past()
                .into_iter()
                .any(|past| past.aftermath.begun.contains(&body) && !past.has_ended(&body))
        };
        let turns = self
            .resume
            .past()
            .into_iter()
            .flat_map(|past| past.turns(&context.path));
        // Outside a replay, a host that is not finished must be safe again before it continues.
        let turns =
            turns.filter(|it| nodes.contains(&it.node) && (it.ended.is_some() || self.is_replaying()));
        let mut scheduler = Scheduler {
            executor: self,
            context,
            on,
            options,
            fleet: &fleet,
            tally,
            events: FuturesUnordered::new(),
            queue: Queue {
                waiting: nodes.clone(),
                resumed: NodeSet::from_iter(nodes.iter().filter(has_begun).cloned())
                    .union(&self.left_hosts().first_of(nodes)),
                ..Queue::default()
            },
            turns: turns.collect(),
            ends: BTreeMap::new(),
            obstacles: BTreeMap::new(),
            silent: NodeSet::default(),
            last_finish: None,
            finished_at: vec![None; fleet.roles.len()],
            took: BTreeMap::new(),
            order: Vec::new(),
            looks: 0,
            is_looking: false,
            is_ticking: false,
            is_stale: true,
            has_told_wait: false,
        };
        scheduler.run().await;
        scheduler.show_finished();
    }

    /// Measures which hosts may start. The path is one that a resume does not replay.
    async fn look(
        &self,
        (context, on): (&ExecutionContext, &OnStep),
        fleet: &Fleet,
        mut queue: Queue,
        (skipped, done): (NodeSet, NodeSet),
    ) -> Result<(Choice, NodeSet), Interrupt> {
        self.left_hosts().look_at_due().await;
        let mut there = context.catching();
        (there.path, there.is_kept) = (context.path.comparing(), false);
        there.turn.at_work = queue.busy.clone();
        let roles: Vec<_> = fleet.roles.iter().map(|(role, _)| role.clone()).collect();
        self.watch()
            .before_next_host(&there, Leaving::Services(&roles))
            .await?;
        let broken = self.left_hosts().find_broken(&there, &queue.waiting).await?;
        queue.resumed.insert_all(&broken);
        let left = queue.waiting.union(&queue.busy);
        let last = self
            .deferred_nodes(&there, &mut NodeOrder::new(on, skipped), &left, &done)
            .await?;
        queue.candidates.retain(|node| !last.contains(node));
        let tokens = Vec::from_iter(fleet.roles.iter().map(|it| self.gate().tokens_of(&it.0)));
        let inputs = (
            context.step,
            &queue,
            self.gate().all_replaced(),
            tokens,
            self.gate().absent().hosts(),
        );
        let cleared = Cleared::default();
        let choose = self.measured_with_cache(&there, inputs, |evaluator, _| {
            self.choose(evaluator, fleet, (&queue, &cleared))
        });
        let mut choice = choose.await?;
        let answers = join_all(choice.chosen.iter().map(|node| self.answers(&there, node))).await;
        let silent = choice.chosen.iter().zip(answers).filter(|(_, answers)| !answers);
        let silent: NodeSet = silent.map(|(node, _)| node.clone()).collect();
        choice.chosen.retain(|node| !silent.contains(node));
        Ok((choice, silent))
    }
}

impl Scheduler<'_, '_> {
    async fn run(&mut self) {
        loop {
            if self.executor.is_replaying() && self.queue.busy.is_empty() {
                self.recall_spared().await;
            }
            self.start_journaled();
            let is_idle = self.queue.busy.is_empty() && !self.is_looking;
            if self.is_open().await {
                if is_idle && !self.is_stale {
                    self.offer_to_spare_skipped().await;
                }
                if !self.plan_next_look(is_idle) {
                    return self.give_up();
                }
            } else if self.queue.busy.is_empty() {
                return;
            }
            match self.executor.passing_time(self.events.next()).await {
                Some(happening) => self.take(happening),
                None => return,
            }
        }
    }

    /// Whether further hosts may start.
    async fn is_open(&mut self) -> bool {
        let (executor, context) = (self.executor, self.context);
        let next = self
            .queue
            .waiting
            .iter()
            .min_by_key(|it| !self.queue.resumed.contains(it));
        let Some(next) = next.filter(|_| self.turns.is_empty() && !self.tally.is_closed(self.options)) else {
            return false;
        };
        if executor.is_stopping(context) {
            self.tally.failures.push(interrupted(context));
            return false;
        }
        match executor.reason_to_pause(context, next) {
            Some(_) if !self.queue.busy.is_empty() => false,
            Some(reason) if executor.may_pause() => {
                self.tally
                    .failures
                    .push(executor.pause_before(context, next, &reason).await);
                false
            }
            _ => true,
        }
    }

    /// A host that a person has skipped may be all that leaves no room in a budget.
    async fn offer_to_spare_skipped(&mut self) {
        for (role, group) in &self.fleet.roles {
            let budget = Some(budget_name(&role.service));
            let mut waiting = self.queue.waiting.iter();
            let is_in_the_way = waiting.any(|node| {
                self.obstacles
                    .get(node)
                    .is_some_and(|(obstacle, _)| obstacle.name == budget)
            });
            if is_in_the_way {
                self.is_stale |= self.executor.spares_skipped(self.context, role, group).await;
            }
        }
    }

    /// A replay has no obstacles to go by, only the answers in the journal.
    async fn recall_spared(&self) {
        for (role, group) in &self.fleet.roles {
            self.executor.spares_skipped(self.context, role, group).await;
        }
    }

    /// Two hosts overlap in a replay only if they did in the run.
    fn start_journaled(&mut self) {
        while let Some(turn) = self.turns.front() {
            let has_ended_before = |node| self.ends.get(node).is_some_and(|end| *end < turn.began);
            if self.queue.busy.iter().any(has_ended_before) {
                return;
            }
            let node = turn.node.clone();
            self.ends.extend(turn.ended.map(|end| (node.clone(), end)));
            self.turns.pop_front();
            self.start(node);
        }
        let waiting = self.queue.waiting.iter();
        let left_out = waiting.filter(|node| self.executor.is_left_out_host(node));
        for node in Vec::from_iter(left_out.cloned()) {
            self.start(node);
        }
    }

    fn start(&mut self, node: NodeName) {
        let (executor, context, on) = (self.executor, self.context, self.on);
        executor.count_start(context, &node);
        self.queue.waiting.remove(&node);
        self.queue.busy.insert(node.clone());
        self.tally.begun.insert(node.clone());
        self.has_told_wait = false;
        self.took.insert(node.clone(), executor.now());
        let mut context = context.clone();
        context.turn.is_admitted = !context.is_concurrent && !on.takes_others_down();
        // A rehearsal can start runs only in the middle of a host that works alone.
        context.is_concurrent |= self.queue.busy.len() > 1 || !self.is_full();
        let work = async move {
            let ended = executor.on_node(&context, on, node.clone()).await;
            Happening::Finished(node, Box::new(ended))
        };
        self.events.push(work.boxed_local());
    }

    /// Whether no host can start before one ends, whatever the cluster says.
    fn is_full(&self) -> bool {
        let (queue, fleet) = (&self.queue, self.fleet);
        let must_wait = |other: &NodeName| {
            fleet.waits_for_canary(queue, other, &queue.busy)
                || !self.executor.fits_budgets(fleet, other, &queue.busy)
        };
        let is_left_out = |other: &NodeName| self.executor.is_left_out_host(other);
        queue.waiting.iter().all(|it| must_wait(it) && !is_left_out(it))
    }

    /// Starts a look or a pause; `false` if neither can help the hosts that are left.
    fn plan_next_look(&mut self, is_idle: bool) -> bool {
        let (executor, context) = (self.executor, self.context);
        if self.is_looking || (!is_idle && self.is_full()) {
            return true;
        }
        if let Some(replay) = executor.resume.replay().filter(|it| !it.is_live()) {
            // The run went on without these hosts, as after a `try`.
            if is_idle && replay.has_changes_left(&StepPath::default()) {
                return false;
            }
            if self.events.len() == self.queue.busy.len() {
                let live = replay.go_live(&context.path).map(|()| Happening::Live);
                self.events.push(live.boxed_local());
            }
            return true;
        }
        if self.is_stale {
            self.begin_look();
        } else if is_idle && !self.is_patient() {
            return false;
        } else if !self.is_ticking
            && self
                .queue
                .waiting
                .iter()
                .any(|it| self.obstacles.contains_key(it))
        {
            self.is_ticking = true;
            let pause = if is_idle { LOOK_WHEN_IDLE } else { LOOK_WHEN_BUSY };
            self.events.push(
                executor
                    .io
                    .clock
                    .sleep(pause)
                    .map(|()| Happening::Tick)
                    .boxed_local(),
            );
        }
        true
    }

    fn begin_look(&mut self) {
        let (executor, fleet, place) = (self.executor, self.fleet, (self.context, self.on));
        let given = Some(executor.options.fan_out).filter(|it| *it > 0);
        let width = match executor.is_dry_run() {
            true => 1,
            false => self.options.width.or(given).unwrap_or(MOST_AT_ONCE),
        };
        let queue = Queue {
            candidates: self.by_urgency(),
            room: width.saturating_sub(self.queue.busy.len()),
            ..self.queue.clone()
        };
        self.is_stale = false;
        if queue.room > 0 {
            (self.is_looking, self.looks) = (true, self.looks + 1);
            let order = (self.options.skipped.clone(), self.tally.done.clone());
            let look = executor.look(place, fleet, queue, order);
            self.events.push(look.map(Happening::Looked).boxed_local());
        }
    }

    /// The system with the most rounds left decides when the night ends, so its hosts come first, and above all
    /// those that need room in several systems. Among equals, a host that was refused lets the others try.
    fn by_urgency(&self) -> Vec<NodeName> {
        let rounds = self.fleet.roles.iter().map(|(role, group)| {
            let at_once = role
                .service
                .budget
                .as_ref()
                .map_or(1, |it| it.node.of(group.len()));
            self.queue
                .waiting
                .intersection(group)
                .len()
                .div_ceil(at_once.max(1))
        });
        let rounds: Vec<usize> = rounds.collect();
        let mut nodes = Vec::from_iter(self.queue.waiting.difference(&self.silent).iter().cloned());
        nodes.sort_by_cached_key(|node| {
            let load: usize = self.fleet.kinds[node].iter().map(|at| rounds[*at]).sum();
            (
                std::cmp::Reverse(load),
                self.obstacles.get(node).map(|(_, look)| *look),
            )
        });
        nodes
    }

    /// Whether a waiting host may be refused only because another has just come back.
    fn is_patient(&mut self) -> bool {
        let (executor, now) = (self.executor, self.executor.now());
        let end_for = |node: &NodeName| {
            let peers = self.fleet.kinds[node]
                .iter()
                .filter_map(|at| Some(self.finished_at[*at]? + PATIENCE));
            let is_unmeasured = self.obstacles.get(node).is_some_and(|(it, _)| it.is_unmeasured);
            peers
                .chain(
                    self.last_finish
                        .filter(|_| is_unmeasured)
                        .map(|then| then + SHORT_PATIENCE),
                )
                .max()
        };
        // Only the holder of the lock can put a host back.
        let is_hopeless = |node: &NodeName| {
            let name = self.obstacles.get(node).and_then(|(it, _)| it.name.as_deref());
            self.silent.contains(node) || name == Some(TAKEN_OUT)
        };
        let waiting = self.queue.waiting.iter().filter(|it| !is_hopeless(it));
        let latest = waiting.filter_map(|node| Some((end_for(node)?, node))).max();
        let has_time = self.context.deadline.is_none_or(|end| now < end) && !executor.is_dry_run();
        let Some((end, node)) = latest.filter(|(end, _)| has_time && now < *end) else {
            return false;
        };
        if let (false, Some((obstacle, _))) = (self.has_told_wait, self.obstacles.get(node)) {
            self.has_told_wait = true;
            let left = write_duration(Duration::from_secs((end - now).as_secs().div_ceil(60) * 60));
            executor.record(EventKind::Note {
                place: self.context.place(),
                text: format!(
                    "waiting up to {left} for {node} to become safe to take down: {}",
                    obstacle.why
                ),
            });
        }
        true
    }

    fn take(&mut self, happening: Happening) {
        match happening {
            Happening::Finished(node, ended) => {
                let (kind, (result, outcome)) = (&self.fleet.kinds[&node], *ended);
                if result == StepResult::Done {
                    self.last_finish = Some(self.executor.now());
                    kind.iter()
                        .for_each(|at| self.finished_at[*at] = Some(self.executor.now()));
                    // Somebody may have repaired such a host by hand, so it proves nothing.
                    let body = self.context.path.on(node.as_str());
                    let mut repeated = self
                        .executor
                        .resume
                        .past()
                        .into_iter()
                        .flat_map(|past| &past.aftermath.begun_anew);
                    if !self.queue.proven.contains(kind) && !repeated.any(|it| it.is_in(&body)) {
                        self.queue.proven.push(kind.clone());
                    }
                }
                let now = self.executor.now();
                self.took
                    .entry(node.clone())
                    .and_modify(|it| *it = now.saturating_sub(*it));
                self.queue.busy.remove(&node);
                self.tally.add(node, result, outcome);
                self.is_stale = true;
            }
            Happening::Looked(Ok((choice, silent))) => self.take_choice(choice, &silent),
            Happening::Looked(Err(interrupt)) => {
                (self.is_looking, self.tally.has_common_failure) = (false, true);
                if let Interrupt::RunFailure(failure) = interrupt {
                    self.tally.failures.push(*failure);
                }
            }
            Happening::Live => {}
            Happening::Tick => {
                (self.is_ticking, self.is_stale, self.silent) = (false, true, NodeSet::default())
            }
        }
    }

    fn take_choice(&mut self, choice: Choice, silent: &NodeSet) {
        let (executor, context) = (self.executor, self.context);
        self.is_looking = false;
        let no_answer = Obstacle {
            why: "it does not answer".to_owned(),
            ..Obstacle::default()
        };
        let refused = silent.iter().map(|node| (node.clone(), no_answer.clone()));
        for (node, obstacle) in refused.chain(choice.refused) {
            self.obstacles.insert(node, (obstacle, self.looks));
        }
        // They have taken the room of others.
        self.is_stale |= !silent.is_empty();
        self.silent.insert_all(silent);
        for node in choice.chosen {
            // A host may have failed, or the time run out, during the look.
            let pauses = executor.reason_to_pause(context, &node).is_some()
                && (executor.may_pause() || !self.queue.busy.is_empty());
            if pauses || self.tally.is_closed(self.options) || executor.is_stopping(context) {
                return;
            }
            if executor.is_dry_run() {
                let why = Value::text(self.fleet.explain_turn(&self.queue, &node, &choice.leaders));
                let row = Row {
                    columns: Arc::new(vec![
                        Column::new("turn", Type::Int),
                        Column::new("why", Type::String),
                    ]),
                    cells: vec![Value::Int(self.order.len() as i64 + 1), why],
                };
                self.order.push((node.clone(), Value::Row(Arc::new(row))));
            }
            self.start(node);
        }
    }

    /// Reports the hosts that never became safe.
    fn give_up(&mut self) {
        let (mut reasons, mut names) = (Vec::<(String, NodeSet)>::new(), Vec::new());
        for node in self.queue.waiting.iter() {
            let obstacle = self.obstacles.get(node).map(|(it, _)| it);
            let why = obstacle.map_or("it must be handled after the other hosts", |it| &it.why);
            match reasons.iter_mut().find(|(known, _)| known == why) {
                Some((_, nodes)) => nodes.insert(node.clone()),
                None => reasons.push((why.to_owned(), NodeSet::from_iter([node.clone()]))),
            }
            names.extend(
                obstacle
                    .and_then(|it| it.name.clone())
                    .filter(|it| !names.contains(it)),
            );
        }
        self.advise_without();
        let lines: Vec<String> = reasons
            .iter()
            .map(|(why, nodes)| format!("{nodes}: {why}"))
            .collect();
        let overrides = match names.is_empty() {
            true => String::new(),
            false => format!(
                "; to accept the risk, pass --override NAME=\"why\", where NAME is {}",
                names.join(" or ")
            ),
        };
        let failure = RunFailure {
            kind: match self.queue.waiting.is_within(&self.silent) {
                true => RunFailureKind::Unreachable,
                false => RunFailureKind::Refused,
            },
            message: format!(
                "it is still not safe to take {} down:\n{}",
                self.queue.waiting,
                lines.join("\n")
            ),
            help: Some(format!("fix the cause and resume the run{overrides}")),
            at: self.context.span,
            node: None,
        };
        // One message names them all, but `tolerating` counts hosts.
        self.tally.has_common_failure |=
            self.tally.failures.len() + self.queue.waiting.len() > self.options.tolerating;
        self.tally.failures.push(failure);
    }

    fn advise_without(&self) {
        let without = self.executor.without();
        let waiting = &self.queue.waiting;
        let out = self.executor.gate().absent().counted();
        without.advise(&waiting.intersection(&self.silent.union(&out)));
        for (role, group) in &self.fleet.roles {
            if !group.intersection(waiting).is_empty() {
                without.advise(&without.missing_in(role));
            }
        }
    }

    /// Shows the rows that the finished hosts have given, with their times. The script could not: an `on` that fails or
    /// pauses has no value.
    fn show_finished(&self) {
        let rows = self.tally.values.iter().filter_map(|(node, value)| {
            let Value::Row(row) = value else { return None };
            let time = Value::Duration(Duration::from_secs(self.took.get(node)?.as_secs()));
            Some((node.clone(), Value::Row(Arc::new(with_time(row, time)))))
        });
        let mut rows: Vec<_> = rows.collect();
        rows.sort_by(|one, other| one.0.cmp(&other.0));
        let (what, rows) = match self.executor.is_dry_run() {
            true => (ORDER_OF_HOSTS, self.order.clone()),
            false => ("finished hosts", rows),
        };
        if !rows.is_empty() {
            self.executor.record(EventKind::Shown {
                place: self.context.place(),
                what: what.to_owned(),
                value: gather(rows).to_string(),
                table: None,
            });
        }
    }
}

fn with_time(row: &Row, time: Value) -> Row {
    let mut row = row.clone();
    if row.get("time").is_none() {
        Arc::make_mut(&mut row.columns).push(Column::new("time", Type::Duration));
        row.cells.push(time);
    }
    row
}
