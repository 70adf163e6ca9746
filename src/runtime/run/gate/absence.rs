//! Hosts that stay out: a person or another job has them out, or the run does without them. They count as down, and the
//! run neither drains nor returns them. One that `take-out` has taken out is not taken down either.

use super::forecast::Obstacle;
use super::overrides::{Overrides, TAKEN_OUT};
use crate::evaluate::Mask;
use crate::inventory::{Absence, NodeName, NodeSet};
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;

/// The hosts that are out, as one run sees them.
pub(in crate::run) struct Absent<'a, 'w>(pub &'a Executor<'w>);

impl Absent<'_, '_> {
    /// A resume replays its steps as they were. `take-out` and `put-back` do not count their own host.
    pub fn hosts(&self) -> NodeSet {
        let environment = self.0.environment;
        let journaled = self.0.resume.replay().and_then(|replay| replay.taken_out());
        let held =
            journaled.unwrap_or_else(|| environment.absences.borrow().held().map(Absence::node).collect());
        let mut hosts = held.with_all(&self.without());
        if let Some(command) = environment.absence_command.get() {
            hosts.remove(&command.host());
        }
        hosts
    }

    /// Those of `--without`.
    pub fn without(&self) -> NodeSet {
        let all = &self.0.plan.inventory.without;
        let replay = self.0.resume.replay().filter(|_| !all.is_empty());
        let added_later = replay.map(|replay| replay.without_later());
        all.difference(&added_later.unwrap_or_default())
    }

    /// With those that the run may return.
    pub fn counted(&self) -> NodeSet {
        self.hosts().union(&self.0.left_hosts().hosts())
    }

    /// These hosts, and those of the run's own tokens.
    pub fn with_tokens(&self, target: &ServiceTarget) -> NodeSet {
        let (hosts, tokens) = (self.counted(), self.0.gate().tokens_of(target));
        match hosts.is_empty() {
            true => tokens,
            false => tokens.union(&hosts.intersection(&self.0.group_of(&target.service))),
        }
    }

    /// Whether nothing may rely on what a host shows, since a person may switch it off at any time. A repair must see the
    /// host that a run has left out.
    pub fn is_hidden(&self, node: &NodeName) -> bool {
        let is_of_run = || {
            let absences = self.0.environment.absences.borrow();
            absences.left_out().any(|record| record.host == node.as_str())
        };
        self.hosts().contains(node)
            && !self.0.left_hosts().is_meant(node)
            && (self.without().contains(node) || !is_of_run())
    }

    /// Masks the rows of such hosts, except for one that an override lets this block work on.
    pub fn masks(&self, context: &ExecutionContext) -> Vec<Mask> {
        let mut masks = Vec::new();
        let is_own = |node: &NodeName| context.node() == Some(node) && self.is_overridden(node);
        for node in self
            .hosts()
            .iter()
            .filter(|node| self.is_hidden(node) && !is_own(node))
        {
            let facts = self.0.roles_of(node).into_iter();
            masks.extend(
                facts
                    .filter_map(|it| self.0.gate().members_fact(&it))
                    .map(|fact| Mask {
                        fact: fact.into(),
                        node: node.clone(),
                    }),
            );
        }
        masks
    }

    pub fn obstacle(&self, node: &NodeName) -> Option<Obstacle> {
        let record = self.deliberate_record(node)?;
        if !self.hosts().contains(node) || self.0.left_hosts().catches_up(&record) {
            return None;
        }
        let why = record.describe();
        Some(Obstacle {
            why: format!("{node} {why}"),
            summary: format!("it {why}"),
            name: Some(TAKEN_OUT.to_owned()),
            is_unmeasured: false,
        })
    }

    /// Refuses a step that would take down a host that is out.
    pub async fn refuse(&self, context: &ExecutionContext, node: &NodeName) -> Result<(), Interrupt> {
        // The host may have been taken out since the interruption, and a replay does not see that.
        if self.deliberate_record(node).is_none() {
            return Ok(());
        }
        if let Some(replay) = self.0.resume.replay().filter(|_| !self.0.is_history(context)) {
            replay.go_live(&context.path).await;
        }
        let is_accepted = context.hosts_out.contains(node) && self.is_overridden(node);
        let Some(obstacle) = self.obstacle(node).filter(|_| !is_accepted) else {
            return Ok(());
        };
        self.0.without().advise([node]);
        let help = format!(
            "run `quorate put-back {node}` first, or leave the host out with --limit; to work on it while \
             it stays out, pass --override {TAKEN_OUT}@{node}=\"why\""
        );
        self.0.refuse(context, TAKEN_OUT, obstacle.why, Some(help))
    }

    fn deliberate_record(&self, node: &NodeName) -> Option<Absence> {
        let absences = self.0.environment.absences.borrow();
        let mut records = absences.out().filter(|record| record.is_deliberate());
        records.find(|record| record.host == node.as_str()).cloned()
    }

    fn is_overridden(&self, node: &NodeName) -> bool {
        Overrides(&self.0.options.overrides).allows(TAKEN_OUT, Some(node))
    }
}
