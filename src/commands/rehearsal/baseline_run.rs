//! The baseline run, which all others are like up to what goes wrong in them.

use std::rc::Rc;

use super::fault_injector::{Checkpoint, Course};
use crate::run::StepCache;

/// How many checkpoints are kept at most: each has a cluster of its own.
const MOST_CHECKPOINTS: usize = 400;

/// What others share of the baseline run instead of going over it once more.
pub(super) struct BaselineRun {
    /// Where others can set out, in order.
    checkpoints: Vec<Checkpoint>,
    /// All that it has gone through.
    pub course: Course,
    /// What its steps have come to.
    pub step_cache: Rc<StepCache>,
}

impl BaselineRun {
    pub fn new(mut checkpoints: Vec<Checkpoint>, course: Course, step_cache: Rc<StepCache>) -> BaselineRun {
        checkpoints.pop_if(|last| last.unconfirmed.is_some());
        let one_in = checkpoints.len().div_ceil(MOST_CHECKPOINTS).max(1);
        BaselineRun {
            checkpoints: checkpoints.into_iter().step_by(one_in).collect(),
            course,
            step_cache,
        }
    }

    /// Where a run sets out whose first fault is at this point.
    pub fn last_before(&self, point: usize) -> Option<&Checkpoint> {
        let is_before = |checkpoint: &Checkpoint| checkpoint.point_count < point;
        self.checkpoints[..self.checkpoints.partition_point(is_before)].last()
    }
}
