//! A cache of step results, for several runs of one plan whose journals begin alike.

use std::cell::{Cell, OnceCell, RefCell};
use std::fmt;
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::cleanup::Cleanups;
use super::execution_context::{ExecutionContext, PathWork, StepOutcome};
use super::executor::Executor;
use super::state::State;
use crate::evaluate::Scope;
use crate::inventory::NodeName;
use crate::journal::{Event, Retraced, RunHistory};
use crate::plan::{ServiceTarget, Step};
use crate::transport::StepPath;
use crate::value::Value;

/// The results of the steps of a plan, as one run of it had them.
///
/// Rehearsals run a plan many times, and their journals often begin with the same entries. The first run
/// fills the cache. Later runs take results from it as far as their journals agree with that run. A result is
/// cached only if no other node was running at the time: then it depends on the journal alone.
#[derive(Default)]
pub struct StepCache {
    past: OnceCell<RunHistory>,
    steps: RefCell<Vec<CachedStep>>,
    /// The events of that run.
    events: RefCell<Vec<Arc<Event>>>,
}

/// One step, or the body of an `on` on one node.
struct CachedStep {
    path: StepPath,
    /// The place in the journal at which it began.
    from: usize,
    /// Its result; `None` if the step must be executed each time.
    end: Option<CachedResult>,
    /// The number of the next step that is not part of this one.
    next: usize,
}

/// What a step changed, and its value.
struct CachedResult {
    position: usize,
    at: Duration,
    value: Value,
    scope: Scope,
    path_work: Option<Rc<PathWork>>,
    is_confirmed: bool,
    /// What is stopped in the current outage.
    stopped: Option<Vec<(ServiceTarget, NodeName)>>,
    state: State,
    events: Range<usize>,
}

/// A step that is being executed and will be cached.
pub(super) struct OpenStep {
    number: usize,
    events: usize,
}

/// The position of a run in the cache.
pub(super) struct CacheCursor<'w> {
    step_cache: Rc<StepCache>,
    journal: &'w dyn Retraced,
    /// Up to which place in the journal this run is like the cached one; `None` while the cache is filled.
    shared: Option<usize>,
    /// The number of the next step.
    next: Cell<usize>,
}

impl fmt::Debug for StepCache {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("StepCache").finish_non_exhaustive()
    }
}

impl StepCache {
    /// Up to which place in its journal a run is like the cached one; `None` for the run that fills the cache.
    pub(super) fn shared_with(&self, past: &RunHistory) -> Option<usize> {
        match self.past.get() {
            Some(filled) => Some(filled.shared_with(past)),
            None => {
                self.past.set(past.clone()).expect("it is filled once");
                None
            }
        }
    }
}

impl<'w> CacheCursor<'w> {
    /// At the first step.
    pub fn new(
        step_cache: &Rc<StepCache>,
        shared: Option<usize>,
        journal: &'w dyn Retraced,
    ) -> CacheCursor<'w> {
        CacheCursor {
            step_cache: Rc::clone(step_cache),
            journal,
            shared,
            next: Cell::new(0),
        }
    }

    /// Caches an event.
    pub fn hear(&self, event: &Event) {
        if self.shared.is_none() {
            self.step_cache.events.borrow_mut().push(Arc::new(event.clone()));
        }
    }
}

impl Executor<'_> {
    /// Takes the result of a step from the cache, or executes the step.
    pub(super) async fn cached_or_execute(
        &self,
        context: &mut ExecutionContext,
        step: &Step,
        cleanups: &Cleanups,
    ) -> StepOutcome {
        if let Some(value) = self.take_cached(context) {
            return Ok(value);
        }
        let owed = cleanups.borrow().len();
        let open = self.open_step(context);
        let outcome = self.step(context, step, cleanups).await;
        // The enclosing block keeps the list of cleanups, so a step that adds to it is not cached.
        if let (Ok(value), Some(open)) = (&outcome, open)
            && cleanups.borrow().len() == owed
        {
            self.close_step(open, context, value);
        }
        outcome
    }

    /// Takes the result of the next step from the cache, if it is there, and skips the step.
    pub(super) fn take_cached(&self, context: &mut ExecutionContext) -> Option<Value> {
        let cursor = self.cursor.as_ref()?;
        let shared = cursor.shared?;
        let position = cursor.journal.position()?;
        let steps = cursor.step_cache.steps.borrow();
        let open = steps.get(cursor.next.get())?;
        let end = open.end.as_ref().filter(|end| end.position <= shared)?;
        if open.from != position || open.path != context.path {
            return None;
        }
        cursor.next.set(open.next);
        cursor.journal.follow_to(end.position, end.at);

        let events = cursor.step_cache.events.borrow();
        self.recorder
            .borrow_mut()
            .recall_cached(&events[end.events.clone()]);
        *self.state.borrow_mut() = end.state.clone();
        context.frame.scope = end.scope.clone();
        context.path_work.clone_from(&end.path_work);
        context.confirmed.set(end.is_confirmed);
        if let (Some(outage), Some(stopped)) = (&context.outage, &end.stopped) {
            outage.stopped.replace(stopped.clone());
        }
        Some(end.value.clone())
    }

    /// Notes that a step begins.
    pub(super) fn open_step(&self, context: &ExecutionContext) -> Option<OpenStep> {
        let cursor = self.cursor.as_ref()?;
        let number = cursor.next.get();
        cursor.next.set(number + 1);
        if cursor.shared.is_some() {
            return None;
        }
        cursor.step_cache.steps.borrow_mut().push(CachedStep {
            path: context.path.clone(),
            from: cursor.journal.position().unwrap_or(usize::MAX),
            end: None,
            next: number + 1,
        });
        let events = cursor.step_cache.events.borrow().len();
        Some(OpenStep { number, events })
    }

    /// Caches the result of a step.
    pub(super) fn close_step(&self, start: OpenStep, context: &ExecutionContext, value: &Value) {
        let Some(cursor) = &self.cursor else { return };
        let open = &mut cursor.step_cache.steps.borrow_mut()[start.number];
        open.next = cursor.next.get();
        // The results of nodes that run at the same time, and of starts in an outage, depend on more than this.
        let position = cursor.journal.position().filter(|_| context.is_alone());
        open.end = position.map(|position| CachedResult {
            position,
            at: self.now(),
            value: value.clone(),
            scope: context.frame.scope.clone(),
            path_work: context.path_work.clone(),
            is_confirmed: context.confirmed.get(),
            stopped: context
                .outage
                .as_ref()
                .map(|outage| outage.stopped.borrow().clone()),
            state: self.state.borrow().clone(),
            events: start.events..cursor.step_cache.events.borrow().len(),
        });
    }
}
