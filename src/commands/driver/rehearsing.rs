use std::sync::Arc;

use super::ConnectionOptions;
use crate::inventory::NodeSet;
use crate::plan::Plan;
use crate::project::options::not_simulated;
use crate::project::{Project, ProjectError};
use crate::rehearsal::{
    Coverage, Effort, Finding, Progressing, Rehearsal, Scene, Schedule, rehearse_plan, replay_schedule,
};
use crate::run::{Override, RunOptions, survey};
use crate::simulator::{Shape, Sight};
use crate::transport::{Answers, Io, SystemClock, Terminal};

/// Begins each line that tells what could not be seen.
pub const NOT_SEEN: &str = "# Not measured, so taken from the built-in cluster:";

/// What is rehearsed beside the plan.
#[derive(Debug, Clone, Default)]
pub struct RehearsalOptions {
    /// Only these nodes are acted on.
    pub limit: Option<NodeSet>,
    /// Guards and findings that are overridden.
    pub overrides: Vec<Override>,
}

impl Project {
    /// Rehearses a plan on a simulated cluster: that of the project, or one with the nodes and the
    /// roles of its inventory.
    ///
    /// # Errors
    ///
    /// [`ProjectError::Given`] when no such cluster can be simulated.
    pub fn rehearse(
        &self,
        plan: &Plan,
        wishes: &RehearsalOptions,
        effort: &Effort,
        progress: &Progressing<'_>,
    ) -> Result<Rehearsal, ProjectError> {
        let shape = self.shape_to_rehearse()?;
        let plan = &for_simulated_hosts(plan);
        Ok(rehearse_plan(self.scene(plan, wishes, &shape), effort, progress))
    }

    /// Carries out one schedule of a rehearsal: what it breaks, and what was gone through.
    ///
    /// # Errors
    ///
    /// [`ProjectError::Given`] when no such cluster can be simulated, or the run does not come that far.
    pub fn replay(
        &self,
        plan: &Plan,
        wishes: &RehearsalOptions,
        schedule: &Schedule,
    ) -> Result<(Vec<Finding>, Coverage), ProjectError> {
        let shape = self.shape_to_rehearse()?;
        let plan = &for_simulated_hosts(plan);
        let replay = replay_schedule(self.scene(plan, wishes, &shape), schedule);
        let (last, count) = (schedule.last(), replay.coverage.points);
        if last > count {
            return Err(ProjectError::Given(format!(
                "this run has no fault injection point {last} (it has only {count}); the schedule belongs to another runbook or an earlier version of it"
            )));
        }
        if let Some((planned, what)) = &replay.misfit {
            return Err(ProjectError::Given(format!(
                "the fault `{}` cannot be injected at point {} ({what}); the schedule belongs to another runbook or an earlier version of it",
                planned.fault.word(),
                planned.point
            )));
        }
        Ok((replay.findings, replay.coverage))
    }

    /// Looks at the real cluster and gives the shape of a simulated one that begins as it is now, to be
    /// read by [`Shape::read`].
    ///
    /// # Errors
    ///
    /// [`ProjectError::Given`] when no node answers, or no such cluster can be simulated.
    ///
    /// # Panics
    ///
    /// When the script does not check; see [`Project::program`].
    pub fn survey(
        &self,
        connection: &ConnectionOptions,
        terminal: &Terminal,
    ) -> Result<String, ProjectError> {
        let program = self.program().cloned();
        let plan = Plan::of_nothing(
            program.expect("only a script that checks is rehearsed"),
            self.inventory().clone(),
        );
        let sight = connection.visit(&plan.inventory, terminal, async |transport| {
            let io = Io {
                transport,
                clock: &SystemClock::new(),
                person: &Answers::default(),
            };
            survey(&plan, io, &RunOptions::default(), &Shape::SEEN_BY).await
        })?;
        let inventory = self.inventory();
        if sight.silent.len() == inventory.nodes().count() {
            let name = &inventory.name;
            return Err(ProjectError::Given(format!("no node of {name} answered")));
        }
        let shape = Shape::as_seen(inventory, &sight).map_err(not_simulated)?;
        Ok(write_seen(&inventory.name, &shape, &sight))
    }

    fn scene<'s>(&'s self, plan: &'s Plan, wishes: &'s RehearsalOptions, shape: &'s Shape) -> Scene<'s> {
        Scene {
            plan,
            sources: self.sources(),
            limit: wishes.limit.as_ref(),
            overrides: &wishes.overrides,
            shape,
        }
    }

    fn shape_to_rehearse(&self) -> Result<Shape, ProjectError> {
        match self.shape() {
            Some(shape) => Ok(shape.clone()),
            None => Shape::of_inventory(self.inventory()).map_err(not_simulated),
        }
    }
}

/// Simulated hosts have the default installation, whatever the inventory says about the real ones.
fn for_simulated_hosts(plan: &Plan) -> Plan {
    let mut plan = plan.clone();
    Arc::make_mut(&mut plan.inventory).is_simulated = true;
    plan
}

/// A shape, and above it what it is and what could not be seen for it.
fn write_seen(cluster: &str, shape: &Shape, sight: &Sight) -> String {
    let mut text =
        format!("# The measured state of {cluster}. A simulation that reads this file starts from it.\n");
    for (fact, why) in sight.unseen() {
        let why = why.replace('\n', " ");
        text.push_str(&format!("{NOT_SEEN} {fact}: {why}\n"));
    }
    text.push_str(&shape.write());
    text
}
