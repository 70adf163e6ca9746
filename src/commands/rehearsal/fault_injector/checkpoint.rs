//! Checkpoints of the baseline run, from which other runs start.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::super::fault_plan::Point;
use super::super::invariant::Judge;
use super::super::seen::{Memory, Seen};
use super::{Done, FaultInjector};
use crate::journal::{Event, MemoryPages};
use crate::simulator::SimulatedCluster;
use crate::transport::{Clock, StepPath};

/// All that a run has gone through.
pub(in crate::rehearsal) struct Course {
    points: Vec<Arc<Point>>,
    events: Vec<Arc<Event>>,
    done: Vec<Done>,
}

/// The baseline run at the beginning of a step.
pub(in crate::rehearsal) struct Checkpoint {
    /// The step, until it sends a command or asks a question. Only then is the checkpoint of use.
    pub unconfirmed: Option<StepPath>,
    /// Its journal so far.
    pub journal: MemoryPages,
    /// How many points lie before it.
    pub point_count: usize,
    /// How many events were told before it.
    event_count: usize,
    done_count: usize,
    cluster: SimulatedCluster,
    memory: Memory,
    judge: Judge,
    by_hand: BTreeSet<(StepPath, String)>,
    steps: usize,
    written: usize,
    was_outage: bool,
    sleep_factor: u32,
    looking: BTreeSet<StepPath>,
}

impl Checkpoint {
    /// A cluster of its own, as it was there.
    pub fn cluster(&self) -> SimulatedCluster {
        self.cluster.fork()
    }
}

impl FaultInjector<'_> {
    /// Notes where the run stands before a step, if nothing else is under way.
    pub(super) fn note_checkpoint(&self, step: &StepPath) {
        let Some((pages, checkpoints)) = self.noted else {
            return;
        };
        checkpoints.borrow_mut().pop_if(|last| last.unconfirmed.is_some());
        let is_busy = self.cluster.clock().is_waited_for() || !self.going.borrow().is_empty();
        // A replay takes its time from the last answer, so it cannot arrive here after a pause.
        if is_busy || self.answered_at.get() != Some(self.now()) {
            return;
        }
        checkpoints.borrow_mut().push(Checkpoint {
            unconfirmed: Some(step.clone()),
            journal: pages.borrow().checkpoint_at(step),
            done_count: self.done.borrow().len(),
            cluster: self.cluster.fork(),
            point_count: self.points.borrow().len(),
            event_count: self.seen.borrow().events.len(),
            memory: self.seen.borrow().memory.clone(),
            judge: self.judge.borrow().clone(),
            by_hand: self.by_hand.borrow().clone(),
            steps: self.steps.get(),
            written: self.written.get(),
            was_outage: self.was_outage.get(),
            sleep_factor: self.sleep_factor.get(),
            looking: self.looking.borrow().clone(),
        });
    }

    /// Keeps the last checkpoint if the first point after it belongs to its step. Otherwise the step cache could
    /// skip that step, and a run would miss its checkpoint.
    pub(super) fn confirm_checkpoint(&self, point: &StepPath) {
        if let Some((_, checkpoints)) = self.noted {
            checkpoints
                .borrow_mut()
                .pop_if(|last| last.unconfirmed.take().is_some_and(|step| !point.is_in(&step)));
        }
    }

    /// All that the run has gone through.
    pub fn course(&self) -> Course {
        Course {
            points: self.points.borrow().clone(),
            events: self.seen.borrow().events.clone(),
            done: self.done.borrow().clone(),
        }
    }

    /// Takes over what came before a checkpoint, out of all that its run has gone through. The
    /// cluster is the one of there.
    pub fn begin_at(&self, checkpoint: &Checkpoint, course: &Course) {
        self.seen.replace(Seen {
            events: course.events[..checkpoint.event_count].to_vec(),
            memory: checkpoint.memory.clone(),
            known_count: checkpoint.event_count,
        });
        let points = &course.points[..checkpoint.point_count];
        self.points.replace(points.to_vec());
        self.done.replace(course.done[..checkpoint.done_count].to_vec());
        self.judge.replace(checkpoint.judge.clone());
        self.by_hand.replace(checkpoint.by_hand.clone());
        self.steps.set(checkpoint.steps);
        self.written.set(checkpoint.written);
        self.was_outage.set(checkpoint.was_outage);
        self.sleep_factor.set(checkpoint.sleep_factor);
        self.looking.replace(checkpoint.looking.clone());
    }
}
