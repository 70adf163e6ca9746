//! The baseline run, which all others are like up to what goes wrong in them.

use std::cell::RefCell;
use std::rc::Rc;

use super::attempt::{AttemptEnd, Scene, Start, walk};
use super::fault_injector::{Checkpoint, Course, FaultInjector, Known};
use super::fault_plan::Schedule;
use super::seen::Listener;
use crate::journal::MemoryPages;
use crate::run::StepCache;
use crate::transport::StepPath;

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
    /// Carries the runbook out, with nothing going wrong; none where that does not come to its end.
    pub fn grow(scene: Scene<'_>, start: &Start) -> Option<BaselineRun> {
        let listener = Listener::default();
        let schedule = Schedule::default();
        let (pages, noted) = (RefCell::<MemoryPages>::default(), RefCell::default());
        let mut injector = FaultInjector::new(
            start.cluster.fork(),
            &schedule,
            &start.promised,
            Known::default(),
            &listener.0,
        );
        injector.noted = Some((&pages, &noted));
        let step_cache = Rc::new(StepCache::default());
        let AttemptEnd::Ended(_) = walk((scene, start), None, &injector, &pages, listener.clone()) else {
            return None;
        };
        let mut checkpoints: Vec<Checkpoint> = noted.take();
        checkpoints.pop_if(|last| last.unconfirmed.is_some());
        let one_in = checkpoints.len().div_ceil(MOST_CHECKPOINTS).max(1);
        let checkpoints = checkpoints.into_iter().step_by(one_in).collect();
        injector.noted = None;
        let course = injector.course();
        // A replay of the whole journal fills the step cache.
        let whole = RefCell::new(pages.borrow().checkpoint_at(&StepPath::default()));
        walk((scene, start), Some(&step_cache), &injector, &whole, listener);
        Some(BaselineRun {
            checkpoints,
            course,
            step_cache,
        })
    }

    /// Where a run sets out whose first fault is at this point.
    pub fn last_before(&self, point: usize) -> Option<&Checkpoint> {
        let is_before = |checkpoint: &Checkpoint| checkpoint.point_count < point;
        self.checkpoints[..self.checkpoints.partition_point(is_before)].last()
    }
}
