//! Hosts that `quorate take-out` has taken out. They count as down until `put-back`, and no run takes them down again: its
//! end would return them to service.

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
        if let Some(hosts) = self.0.resume.replay().and_then(|it| it.taken_out()) {
            return hosts;
        }
        let shared = self.0.environment;
        let (own, absences) = (
            shared.absence_command.get().map(|it| it.host()),
            shared.absences.borrow(),
        );
        let hosts = absences.taken_out().map(Absence::node);
        hosts.filter(|it| own.as_ref() != Some(it)).collect()
    }

    /// With those that other runs have left out. Their rows are not masked, since a repair must see them.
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

    /// Masks their rows, except for a host that an override lets this block work on.
    pub fn masks(&self, context: &ExecutionContext) -> Vec<Mask> {
        let mut masks = Vec::new();
        let is_own = |node: &NodeName| context.node() == Some(node) && self.is_overridden(node);
        for node in self.hosts().iter().filter(|it| !is_own(it)) {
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
        let absences = self.0.environment.absences.borrow();
        let record = absences.taken_out().find(|it| it.host == node.as_str());
        let why = record.filter(|_| self.hosts().contains(node))?.describe();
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
        let is_out = self
            .0
            .environment
            .absences
            .borrow()
            .taken_out()
            .any(|it| it.host == node.as_str());
        if let Some(replay) = self
            .0
            .resume
            .replay()
            .filter(|_| is_out && !self.0.is_history(context))
        {
            replay.go_live(&context.path).await;
        }
        let is_accepted = context.hosts_out.contains(node) && self.is_overridden(node);
        let Some(obstacle) = self.obstacle(node).filter(|_| !is_accepted) else {
            return Ok(());
        };
        let help = format!(
            "{}; to work on it while it stays out, pass --override {TAKEN_OUT}@{node}=\"why\"",
            crate::messages::put_back_first(node)
        );
        self.0.refuse(context, TAKEN_OUT, obstacle.why, Some(help))
    }

    fn is_overridden(&self, node: &NodeName) -> bool {
        Overrides(&self.0.options.overrides).allows(TAKEN_OUT, Some(node))
    }
}
