use std::cell::RefCell;
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::{Either, select};
use futures_util::stream::{FuturesUnordered, StreamExt};

use super::canary::Canaries;
use super::node_order::NodeOrder;
use super::unchanged::find_unchanged;
use crate::check::conventions::Hook;
use crate::diagnostic::Span;
use crate::evaluate::{Ask, AskKind, Reply, gather};
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{
    CaughtBy, EventKind, FanOut, GOES_FIRST, RunFailure, RunFailureKind, StepPlace, StepResult,
};
use crate::messages;
use crate::plan::{OnStep, ServiceTarget, Step, StepKind, describe_step, is_take_out, steps_within};
use crate::run::absence::OnceBlock;
use crate::run::change::survey;
use crate::run::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use crate::run::executor::Executor;
use crate::syntax::{Mode, OnOption};
use crate::value::{CommandLine, Value};

/// How often it is told that time goes by while nodes are in hand.
const PASS_EVERY: Duration = Duration::from_secs(1);

/// The options of an `on`, evaluated.
#[derive(Default)]
pub(super) struct Options {
    /// Nodes that the limit leaves out although the order of `last` needs them.
    pub skipped: NodeSet,
    pub tolerating: usize,
    pub width: Option<usize>,
    /// Whether a failure on one node does not stop the others.
    tries_all: bool,
}

/// How the nodes of an `on` have fared so far.
#[derive(Default)]
pub(super) struct Tally {
    pub begun: NodeSet,
    pub done: NodeSet,
    pub values: Vec<(NodeName, Value)>,
    pub failures: Vec<RunFailure>,
    /// Whether a failure belongs to no single node, as when the order could not be determined. It is never tolerated.
    pub has_common_failure: bool,
    /// Whether a failure ends an `on` that would otherwise try all its nodes.
    is_stopped: bool,
}

impl Tally {
    pub fn add(&mut self, node: NodeName, result: StepResult, outcome: StepOutcome) {
        match result {
            StepResult::RunFailure(failure) => {
                self.values.push((node, Value::unknown(failure.message.as_str())));
                self.failures.push(failure);
            }
            StepResult::Done | StepResult::Skipped(_) | StepResult::NotReached => {
                self.done.insert(node.clone());
                self.values
                    .push((node, outcome.unwrap_or_else(|_| Value::unknown("skipped"))));
            }
        }
    }

    /// Whether no further node may begin.
    pub fn is_closed(&self, options: &Options) -> bool {
        match options.tries_all {
            true => self.has_worse() || self.is_stopped,
            false => self.has_failed(options.tolerating),
        }
    }

    /// Whether more nodes have failed than are tolerated, or one in a way that never is.
    fn has_failed(&self, tolerating: usize) -> bool {
        self.has_worse() || self.failures.len() > tolerating
    }

    fn has_worse(&self) -> bool {
        self.has_common_failure || self.failures.iter().any(|failure| !is_tolerable(failure.kind))
    }
}

fn is_tolerable(kind: RunFailureKind) -> bool {
    matches!(
        kind,
        RunFailureKind::Failed | RunFailureKind::Refused | RunFailureKind::Unreachable
    )
}

impl Executor<'_> {
    /// `on NODES MODE, OPTIONS < … >`
    pub(in crate::run) async fn on(&self, context: &ExecutionContext, on: &OnStep) -> StepOutcome {
        let once = OnceBlock::of(self, context, on);
        if let Some(once) = &once
            && Box::pin(once.is_skipped()).await?
        {
            let rest = once.looking_part();
            if context.is_kept && !rest.body.is_empty() {
                return Box::pin(self.on(context, &rest)).await;
            }
            return Ok(Value::unknown("an earlier run has done this block"));
        }
        let watching = self.watching(&self.choosing(context), &on.nodes);
        let found = self.measured(&watching, |evaluator, frame| evaluator.nodes(frame, &on.nodes));
        let all = match self
            .assumptions()
            .nodes_or_assume(&watching, &on.nodes, found.await)
        {
            Err(_) if self.is_dry_run() && self.has_held_back() => {
                self.show_held_back(context, &on.body);
                return Ok(Value::unknown("the nodes are unknown in a dry run"));
            }
            all => all?,
        };
        self.state.borrow_mut().epoch += 1;
        let selected = self.limit.select(context.step, &all);
        if selected.is_none() {
            self.refuse_skipped_step(context, &all)?;
        }
        let nodes = selected.unwrap_or_default();
        if all.is_empty() && !on.or_none {
            let message = "the set of nodes is empty";
            let help = messages::allow_no_nodes();
            return Err(context.fail(RunFailureKind::Failed, message).with_help(help));
        }
        let mode = if on.any { FanOut::Any } else { fan_out_of(&on.mode) };
        if context.node().is_none() && !context.is_cleanup && on.body.iter().any(Step::acts) {
            Box::pin(self.without().take_out()).await;
            if !on.any {
                self.missed().begin_rollout(on, &all, &nodes);
            }
        }
        let left_out = all.difference(&nodes);
        let place = context.place();
        self.record(EventKind::NodesChosen {
            place,
            nodes: nodes.clone(),
            mode,
            left_out: left_out.difference(&self.plan.inventory.without),
        });
        if nodes.is_empty() {
            if !left_out.is_empty() {
                self.pass_over_body(context, &on.body, &left_out);
            }
            return Ok(gather(Vec::new()));
        }
        let mut inner = context.clone();
        inner.turn.is_rollout = self.is_rollout(context, on);
        inner.turn.is_only_host = nodes.len() == 1 || on.any;
        if context.node().is_none() && !context.is_hook {
            self.watch().records().begin_rollout();
        }
        let mut options = self.on_options(&mut inner, on).await?;
        if !left_out.is_empty() && self.plan.needs_whole_order(on) {
            options.skipped = left_out;
        }
        if !on.any {
            let may_fail = options.tries_all || options.tolerating > 0;
            Box::pin(survey(self, context, on, (&all, &nodes, may_fail))).await?;
        }
        if context.outage.is_some() {
            inner.starts = Some(Rc::new(RefCell::new(Vec::new())));
        }
        if on.any {
            let outcome = self.on_any(&inner, on, &nodes, once.as_ref()).await;
            let failures = self.ask_started(&inner).await;
            return match (outcome, failures.into_iter().max_by_key(|failure| failure.kind)) {
                (Ok(_), Some(failure)) => Err(Interrupt::RunFailure(Box::new(failure))),
                (outcome, _) => outcome,
            };
        }
        let mut tally = Tally::default();
        if on.mode.follows_budgets() {
            Box::pin(self.as_budgets_allow(&inner, on, &nodes, &options, &mut tally)).await;
        } else if let Err(Interrupt::RunFailure(failure)) =
            self.on_all(&inner, on, &nodes, &options, &mut tally).await
        {
            tally.failures.push(*failure);
            tally.has_common_failure = true;
        }
        if context.node().is_none() && !context.is_cleanup && !tally.has_failed(options.tolerating) {
            let (acts, hosts) = (on.body.iter().any(Step::acts), (&tally.begun, &tally.done));
            self.state
                .borrow_mut()
                .progress
                .note_block(acts, hosts, &tally.failures);
        }
        self.close_on(&inner, &nodes, &options, tally).await
    }

    /// Says what is not done because the limit leaves out all nodes of an `on`: what follows may rely on it.
    fn pass_over_body(&self, context: &ExecutionContext, body: &[Step], left_out: &NodeSet) {
        let written = body.iter().filter_map(|step| match &step.kind {
            StepKind::Verb { verb, .. } if verb.hook == Some(Hook::ChangingBlock) => None,
            StepKind::Losing(services, inner) if is_take_out(services) => inner.last(),
            _ => Some(step),
        });
        let steps: Vec<String> = written.map(|step| describe_step(&step.kind)).collect();
        let flag = if left_out.is_within(&self.plan.inventory.without) {
            "--without"
        } else {
            "--limit"
        };
        self.record(EventKind::PassedOver {
            place: context.place(),
            what: steps.join("; "),
            why: format!("{flag} excludes {left_out}"),
        });
    }

    async fn on_options(&self, inner: &mut ExecutionContext, on: &OnStep) -> Result<Options, Interrupt> {
        let mut options = Options {
            tries_all: on.tries_all(&self.plan.program),
            ..Options::default()
        };
        for option in &on.options {
            match &option.node {
                OnOption::Last(_) => {}
                OnOption::Tolerating(count) => {
                    options.tolerating = self.count(&inner.keeping_replies(), count).await?;
                    inner.is_caught |= options.tolerating > 0;
                }
                OnOption::AtMost(count) => {
                    options.width = Some(self.count(&inner.keeping_replies(), count).await?.max(1))
                }
                OnOption::As(user) => {
                    inner.as_root = true;
                    inner.frame.switch_user(Some(user));
                }
            }
        }
        Ok(options)
    }

    /// Probes: the next node is tried when one fails. With an act in the body: the first node that
    /// answers, and no second try.
    async fn on_any(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        nodes: &NodeSet,
        once: Option<&OnceBlock<'_, '_>>,
    ) -> StepOutcome {
        let acts = on.body.iter().any(Step::acts);
        let mut worst: Option<RunFailure> = None;
        let mut candidates = Vec::from_iter(nodes.iter());
        candidates.sort_by_key(|node| (!self.limit.includes(node), self.avoids(context, node)));
        for node in candidates {
            if worst.is_some() && !self.may_catch(context, "on any") {
                break;
            }
            if acts && !self.answers(&context.keeping_replies(), node).await {
                continue;
            }
            let inner = if acts { context.clone() } else { context.catching() };
            let (result, outcome) = self.on_node(&inner, on, node.clone()).await;
            if let (StepResult::Done, Some(once)) = (&result, once) {
                once.note_finished();
            }
            match result {
                StepResult::RunFailure(failure) if !acts && is_tolerable(failure.kind) => {
                    if worst.as_ref().is_none_or(|known| known.kind < failure.kind) {
                        worst = Some(failure);
                    }
                }
                _ => return outcome,
            }
        }
        let nobody = || {
            context.fail(
                RunFailureKind::Unreachable,
                format!("no answer from any of {nodes}"),
            )
        };
        Err(worst.map_or_else(nobody, |worst| Interrupt::RunFailure(Box::new(worst))))
    }

    pub(in crate::run) async fn answers(&self, context: &ExecutionContext, node: &NodeName) -> bool {
        self.why_silent(context, node).await.is_none()
    }

    pub(in crate::run) async fn why_silent(
        &self,
        context: &ExecutionContext,
        node: &NodeName,
    ) -> Option<String> {
        let command = CommandLine::from_quoted("true");
        let ask = Ask {
            node: Some(node.clone()),
            command,
            limit: crate::run::act::PROBE_LIMIT,
            input: None,
            kind: AskKind::Probe,
        };
        match self.ask(context, &ask).await {
            Reply::Ran { .. } => None,
            Reply::Silent(why) => Some(why),
        }
    }

    /// Lists what a dry run cannot walk, since the nodes are not known yet.
    fn show_held_back(&self, context: &ExecutionContext, steps: &[Step]) {
        for step in steps_within(steps) {
            let (place, what) = (context.at(step).place(), describe_step(&step.kind));
            self.record(EventKind::HeldBack {
                place,
                what,
                command: None,
            });
        }
    }

    /// Asks the `after start` of what was started inside an outage, on all nodes at once.
    async fn ask_started(&self, context: &ExecutionContext) -> Vec<RunFailure> {
        let started = context
            .starts
            .as_ref()
            .map(|starts| starts.take())
            .unwrap_or_default();
        // Their nodes are through, so that this belongs to the `on`.
        let started: Vec<(ExecutionContext, ServiceTarget)> = started
            .into_iter()
            .map(|started| {
                let node = started
                    .context
                    .node()
                    .map_or_else(String::new, ToString::to_string);
                let path = context
                    .path
                    .child(&format!("{} on {node}", started.target.name()));
                let there = ExecutionContext {
                    path,
                    step: context.step,
                    span: context.span,
                    ..started.context
                };
                (there, started.target)
            })
            .collect();
        let mut hooks: FuturesUnordered<_> = started
            .iter()
            .map(async |(context, target)| self.gate().confirm_back(context, target).await)
            .collect();
        let mut failures = Vec::new();
        while let Some(asked) = hooks.next().await {
            if let Err(Interrupt::RunFailure(failure)) = asked {
                failures.push(*failure);
            }
        }
        failures
    }

    async fn on_all(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        nodes: &NodeSet,
        options: &Options,
        tally: &mut Tally,
    ) -> Result<(), Interrupt> {
        let mut left = nodes.clone();
        let mut sizes = self.sizes(context, on, nodes).await?.into_iter();
        let mut size = 1;
        let mut last_batch = NodeSet::default();
        let mut lacks_canary = true;
        let mut order = NodeOrder::new(on, options.skipped.clone());
        // Jump hosts follow the others, one at a time, but stay ahead of a leader.
        let alone = match self.plan.isolates_jump_hosts(on) {
            true => self.environment.jump_hosts.borrow().clone(),
            false => NodeSet::default(),
        };
        let first = Box::pin(self.first_hosts(context, on, nodes)).await?;
        let unchanged = Box::pin(find_unchanged(self, context, on, nodes)).await;
        let unchanged = unchanged.difference(&first.iter().cloned().collect());
        if !unchanged.is_empty() {
            left = left.difference(&unchanged);
            let mut context = context.clone();
            context.turn.is_unchanged = true;
            self.batch(&context, on, (nodes, &unchanged, None), options, tally)
                .await;
        }
        let mut first = first.into_iter();
        while !left.is_empty() && !tally.is_closed(options) {
            if let Some(node) = first.next() {
                left.remove(&node);
                let batch = NodeSet::from_iter([node]);
                self.batch(context, on, (nodes, &batch, None), options, tally)
                    .await;
                continue;
            }
            let mut last = self
                .deferred_nodes(context, &mut order, &left, &tally.done)
                .await?;
            // A host in repair goes last, but before a leader whose version must not be ahead.
            let absent = self.gate().absent().hosts().intersection(&left);
            if !absent.is_empty() && !left.is_within(&last.union(&absent)) {
                last.insert_all(&absent);
            } else if !absent.is_empty() && !self.plan.needs_whole_order(on) {
                last = absent;
            }
            // A host on which nothing has changed is no canary, so it does not use up a first batch of one.
            lacks_canary &= self.watch().are_unchanged(&last_batch);
            if !(lacks_canary && size == 1 && !last_batch.is_empty()) {
                size = sizes.next().unwrap_or(size);
            }
            let is_due = |node: &&NodeName| left.contains(node) && !last.contains(node);
            let trial = find_trial_host(self, &left).filter(|_| tally.begun.is_empty());
            let batch = match alone.iter().find(is_due) {
                _ if trial.is_some() => NodeSet::from_iter(trial),
                Some(node) if left.iter().filter(is_due).all(|it| alone.contains(it)) => {
                    NodeSet::from_iter([node.clone()])
                }
                _ => self.next_batch(&on.mode, &left, &last.union(&alone), size),
            };
            for node in &batch {
                left.remove(node);
            }
            let is_stale = self.is_replaying() && self.resume.must_compare() && !left.is_empty();
            self.batch(
                context,
                on,
                (nodes, &batch, is_stale.then_some(&order)),
                options,
                tally,
            )
            .await;
            tally.has_common_failure |= self.command_effects.has_disturbed.get();
            last_batch = batch;
        }
        Ok(())
    }

    /// The hosts that are out or broken, and go before the others, one at a time. A resume keeps those of its journal.
    async fn first_hosts(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        nodes: &NodeSet,
    ) -> Result<Vec<NodeName>, Interrupt> {
        if context.node().is_some() || !on.body.iter().any(Step::acts) {
            return Ok(Vec::new());
        }
        let place = context.further(GOES_FIRST).place();
        if let Some(past) = self
            .resume
            .past()
            .filter(|past| !past.turns(&context.path).is_empty())
        {
            let noted = past.aftermath.first_hosts.iter();
            let noted = noted.filter(|(path, node)| *path == place.path && nodes.contains(node));
            return Ok(noted.map(|(_, node)| node.clone()).collect());
        }
        let out = self.left_hosts().first_of(nodes);
        let mut there = context.catching();
        there.path = context.path.comparing();
        let broken = self.left_hosts().find_broken(&there, nodes).await?;
        let first = out.union(&broken);
        // Broken hosts may have no leader to order them by.
        if first.len() == nodes.len() && broken.is_empty() {
            return Ok(Vec::new());
        }
        for node in &first {
            let state = if out.contains(node) { "out" } else { "broken" };
            self.record(EventKind::Note {
                place: StepPlace {
                    node: Some(node.clone()),
                    ..place.clone()
                },
                text: format!("{node} is {state}, so it goes first"),
            });
        }
        Ok(first.iter().cloned().collect())
    }

    /// The nodes to take next: not those that ought to be last while others are left.
    fn next_batch(&self, mode: &Mode, left: &NodeSet, last: &NodeSet, size: usize) -> NodeSet {
        if matches!(mode, Mode::Serially | Mode::InBatches(_)) {
            // Do not build sets here: with 10,000 nodes one after another, each batch would copy all remaining nodes.
            let mut first = left.iter().filter(|node| !last.contains(node)).peekable();
            let size = size.max(1);
            return match first.peek() {
                Some(_) => first.take(size).cloned().collect(),
                None => left.iter().take(size).cloned().collect(),
            };
        }
        let first = left.difference(last);
        let pool = if first.is_empty() { left } else { &first };
        match mode {
            Mode::By(variable) => {
                let domains = self.plan.inventory.domains(pool, variable);
                let first = domains.into_iter().next();
                first.map_or_else(|| pool.clone(), |(_, nodes)| nodes)
            }
            _ => pool.clone(),
        }
    }

    /// The sizes of batches: a share is of the whole set, rounded down, at least 1.
    async fn sizes(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        nodes: &NodeSet,
    ) -> Result<Vec<usize>, Interrupt> {
        let Mode::InBatches(written) = &on.mode else {
            return Ok(vec![1]);
        };
        let mut sizes = Vec::new();
        for size in written {
            sizes.push(
                match self
                    .value(&context.keeping_replies(), size)
                    .await?
                    .plain()
                    .clone()
                {
                    Value::Int(count) if count > 0 => count as usize,
                    Value::Percent(hundredths) if hundredths > 0 => {
                        (nodes.len() * hundredths as usize / 10_000).max(1)
                    }
                    other => {
                        let message = format!("{other} is not a batch size: write a count or a percentage");
                        return Err(context.fail(RunFailureKind::Failed, message));
                    }
                },
            );
        }
        Ok(sizes)
    }

    /// Walks the body on some nodes at once; nodes in hand finish, no further node begins after a failure.
    ///
    /// `stale` is the order, if the journal has answered it.
    async fn batch(
        &self,
        context: &ExecutionContext,
        on: &OnStep,
        (all, nodes, stale): (&NodeSet, &NodeSet, Option<&NodeOrder<'_>>),
        options: &Options,
        tally: &mut Tally,
    ) {
        let width = options.width.unwrap_or_else(|| self.fan_out());
        let mut context = context.clone();
        context.is_concurrent |= nodes.len() > 1 && width > 1;
        let context = &context;
        let work = async |node: NodeName| {
            let mut context = context.clone();
            let facts = stale
                .map(|order| order.facts_without(&node))
                .filter(|it| !it.is_empty());
            context.turn.stale_order = facts.map(|it| Rc::new(RefCell::new(it)));
            let (result, outcome) = self.on_node(&context, on, node.clone()).await;
            (node, result, outcome)
        };
        let (mut in_hand, mut busy, mut canaries) = (FuturesUnordered::new(), NodeSet::default(), None);
        if nodes.len() > 1 && width > 1 && !context.turn.is_unchanged && on.body.iter().any(Step::acts) {
            canaries = Box::pin(Canaries::of(
                self,
                context,
                (on, width),
                (all, nodes, &tally.done),
            ))
            .await;
        }
        let mut waiting = Vec::from_iter(nodes.iter().cloned());
        if let Some(canaries) = &canaries {
            waiting.sort_by_key(|it| !canaries.goes_first(it));
        }
        let mut waiting = waiting.into_iter().peekable();
        loop {
            while in_hand.len() < width && !tally.is_closed(options) {
                let Some(node) = waiting.peek().cloned() else {
                    break;
                };
                if canaries.as_ref().is_some_and(|it| !it.admits(&node, &busy)) {
                    break;
                }
                if self.is_stopping(context) {
                    tally.failures.push(interrupted(context));
                    break;
                }
                match self.reason_to_pause(context, &node) {
                    Some(_) if !in_hand.is_empty() => break,
                    Some(reason) if self.may_pause() => {
                        return tally
                            .failures
                            .push(self.pause_before(context, &node, &reason).await);
                    }
                    _ => self.count_start(context, &node),
                }
                waiting.next();
                tally.begun.insert(node.clone());
                if nodes.len() == 1 {
                    // A set of futures would poll the whole run once more after each reply.
                    let (node, result, outcome) = self.passing_time(work(node)).await;
                    return tally.add(node, result, outcome);
                }
                busy.insert(node.clone());
                in_hand.push(work(node));
            }
            let Some((node, result, outcome)) = self.passing_time(in_hand.next()).await else {
                break;
            };
            busy.remove(&node);
            if let (Some(canaries), StepResult::Done) = (&mut canaries, &result) {
                canaries.note_done(&node);
            }
            // A host that a copy cannot reach says nothing about the file, but one that fails its check does.
            tally.is_stopped |= options.tolerating == 0
                && on.body.iter().any(Step::acts)
                && matches!(&result, StepResult::RunFailure(it) if it.kind != RunFailureKind::Unreachable && !self.is_of_transfer(on, it.at));
            tally.add(node, result, outcome);
        }
    }

    /// Whether a failure at this place is that of a step for a path, or of a `fetch`.
    fn is_of_transfer(&self, on: &OnStep, at: Span) -> bool {
        let mut steps = steps_within(&on.body);
        steps.any(|step| step.is_path_step() && step.span == at) || self.plan.program.is_in_fetch(at)
    }

    /// Waits for work on nodes, and meanwhile reports that time passes.
    pub(in crate::run) async fn passing_time<F: Future>(&self, work: F) -> F::Output {
        let mut work = std::pin::pin!(work);
        if self.plan.inventory.is_simulated {
            return work.await;
        }
        loop {
            let pause = std::pin::pin!(self.io.clock.sleep(PASS_EVERY));
            match select(work.as_mut(), pause).await {
                Either::Left((ended, _)) => return ended,
                Either::Right(_) => self.pass_time(),
            }
        }
    }

    /// Asks the hooks that wait for the end of the `on`, and says how it ended.
    async fn close_on(
        &self,
        context: &ExecutionContext,
        nodes: &NodeSet,
        options: &Options,
        tally: Tally,
    ) -> StepOutcome {
        for node in nodes.difference(&tally.begun).iter() {
            let result = StepResult::NotReached;
            self.record(EventKind::NodeEnded {
                changed: None,
                step: context.step,
                node: node.clone(),
                path: context.path.on(node.as_str()),
                result,
            });
        }
        let mut failures = tally.failures.clone();
        failures.extend(self.ask_started(context).await);
        let mut values = tally.values;
        values.sort_by(|left, right| left.0.cmp(&right.0));
        if failures.is_empty() {
            return Ok(gather(values));
        }
        // Failures that are tolerated must not turn a pause into a failure, with its undos.
        let paused = failures.iter().position(|it| it.kind == RunFailureKind::Paused);
        let paused = paused.map(|index| failures[index].clone());
        failures.retain(|it| it.kind != RunFailureKind::Paused);
        let tolerated = Tally {
            failures: failures.clone(),
            has_common_failure: tally.has_common_failure,
            ..Tally::default()
        };
        if !tolerated.has_failed(options.tolerating) {
            for failure in failures {
                let (place, by) = (context.place(), CaughtBy::Tolerated);
                self.record(EventKind::Caught { place, by, failure });
            }
            return match paused {
                Some(pause) => Err(Interrupt::RunFailure(Box::new(pause))),
                None => Ok(gather(values)),
            };
        }
        let worst = failures.into_iter().max_by_key(|failure| failure.kind);
        Err(worst.map_or(Interrupt::Skipped(String::new()), |worst| {
            Interrupt::RunFailure(Box::new(worst))
        }))
    }
}

/// The host on which `quorate on` tries an unknown program first.
fn find_trial_host(run: &Executor<'_>, nodes: &NodeSet) -> Option<NodeName> {
    if !run.environment.tries_probe {
        return None;
    }
    let is_guarded = |node: &&NodeName| {
        let mut roles = run.roles_of(node).into_iter();
        roles.any(|it| run.plan.program.has_specific_budget(&it.service))
    };
    nodes.iter().find(is_guarded).cloned()
}

pub(super) fn interrupted(context: &ExecutionContext) -> RunFailure {
    RunFailure {
        kind: RunFailureKind::Interrupted,
        message: messages::no_others_started().to_owned(),
        help: None,
        at: context.span,
        node: None,
    }
}

fn fan_out_of(mode: &Mode) -> FanOut {
    match mode {
        Mode::Serially => FanOut::Serially,
        Mode::InParallel => FanOut::InParallel,
        Mode::InBatches(_) => FanOut::InBatches,
        Mode::By(variable) => FanOut::By(variable.to_string()),
    }
}
