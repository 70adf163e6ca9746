//! Waits that overlap. While the `after start` of a service holds, the run also looks at the `holding` waits that
//! come right after it, and that time counts for them, too.

use std::hash::BuildHasher;
use std::rc::Rc;

use foldhash::quality::FixedState;

use crate::check::conventions::is_pause;
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::Frame;
use crate::guard::Holding;
use crate::plan::{Step, StepKind};
use crate::syntax::{Test, Written};

/// A wait with the values of its variables: in a loop, the same statement waits for something else each time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct WaitKey(Span, u64);

impl WaitKey {
    pub fn of(step: &Step, frame: &Frame) -> WaitKey {
        WaitKey(step.span, FixedState::default().hash_one(frame))
    }
}

/// A wait that comes right after the current step.
#[derive(Debug)]
pub(super) struct NextWait {
    pub key: WaitKey,
    pub test: Spanned<Test>,
    pub holding: Written,
    pub every: Option<Written>,
    pub frame: Frame,
    pub as_root: bool,
}

impl NextWait {
    /// `None` unless the step is a wait that could begin early.
    pub fn of(step: &Step, frame: &Frame, as_root: bool) -> Option<Rc<NextWait>> {
        let StepKind::Wait {
            test,
            holding: Some(holding),
            every,
            as_long_as: None,
            ..
        } = &step.kind
        else {
            return None;
        };
        (!is_pause(&test.node)).then(|| {
            Rc::new(NextWait {
                key: WaitKey::of(step, frame),
                test: test.clone(),
                holding: holding.clone(),
                every: every.clone(),
                frame: frame.clone(),
                as_root,
            })
        })
    }
}

/// How long the conditions of waits have held that have yet to begin, by the body that they belong to.
#[derive(Debug, Clone, Default)]
pub(super) struct Windows(Vec<(u64, WaitKey, Holding)>);

impl Windows {
    pub fn keep(&mut self, body: u64, wait: WaitKey, window: Holding) {
        self.0.push((body, wait, window));
    }

    pub fn take(&mut self, body: u64, wait: WaitKey) -> Holding {
        let mut found = self.0.extract_if(.., |it| (it.0, it.1) == (body, wait));
        found.next().map(|it| it.2).unwrap_or_default()
    }

    /// These bodies have changed something, or have not looked for a while.
    pub fn forget(&mut self, bodies: &[u64]) {
        self.0.retain(|it| !bodies.contains(&it.0));
    }
}
