//! What is rehearsed, and what all its runs begin with.

use std::cell::OnceCell;
use std::rc::Rc;

use super::baseline_run::BaselineRun;
use super::control_cluster::ControlCluster;
use super::promised::Promised;
use crate::diagnostic::SourceMap;
use crate::evaluate::Memo;
use crate::inventory::NodeSet;
use crate::plan::Plan;
use crate::run::{EvaluationCache, Override, RunOptions, StepCache};
use crate::simulator::{Inspection, SimulatedCluster};

/// What is rehearsed: the same for all attempts.
#[derive(Clone, Copy)]
pub struct Scene<'s> {
    /// What is carried out.
    pub plan: &'s Plan,
    /// The texts that places are looked up in.
    pub sources: &'s SourceMap,
    /// Only these nodes are acted on.
    pub limit: Option<&'s NodeSet>,
    /// Guards and findings that are overridden.
    pub overrides: &'s [Override],
    /// The shape of the cluster.
    pub shape: &'s crate::simulator::Shape,
}

impl Scene<'_> {
    pub(super) fn options(&self, start: &Start, step_cache: Option<&Rc<StepCache>>) -> RunOptions {
        RunOptions {
            memo: Some(Rc::clone(&start.memo)),
            evaluation_cache: start.evaluation_cache.clone(),
            step_cache: step_cache.cloned(),
            limit: self.limit.cloned(),
            overrides: self.overrides.to_vec(),
            ..RunOptions::default()
        }
    }

    /// What the attempts of a worker begin with.
    pub(super) fn start(&self) -> Start {
        let cluster = SimulatedCluster::new(self.shape.clone());
        cluster.learn(&self.plan.program, &self.plan.inventory);
        Start {
            promised: Promised::all_of(self.plan, &cluster),
            usual: OnceCell::new(),
            control: ControlCluster::new(&cluster),
            inspection: cluster.inspect(),
            cluster,
            memo: Rc::default(),
            evaluation_cache: None,
            baseline: None,
        }
    }
}

/// What all attempts of one worker begin with.
pub(super) struct Start {
    pub cluster: SimulatedCluster,
    /// The state of that cluster.
    pub inspection: Inspection,
    /// The same cluster without any run, to compare with.
    pub control: ControlCluster,
    /// What the runbook promises.
    pub promised: Vec<Promised>,
    /// What held before, and is to hold again after a run; it is asked only where a run ends well.
    usual: OnceCell<Vec<Promised>>,
    memo: Rc<Memo>,
    pub evaluation_cache: Option<Rc<EvaluationCache>>,
    /// What they share of the baseline run.
    pub baseline: Option<BaselineRun>,
}

impl Start {
    /// What held before any run, and is to hold after it.
    pub fn usual(&self, plan: &Plan) -> &[Promised] {
        self.usual.get_or_init(|| Promised::usual_of(plan, &self.cluster))
    }

    pub fn step_cache(&self) -> Option<&Rc<StepCache>> {
        self.baseline.as_ref().map(|baseline| &baseline.step_cache)
    }
}
