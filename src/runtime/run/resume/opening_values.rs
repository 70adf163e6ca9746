//! The `let` statements that opening guards use. The steps of a resume keep their values, but a guard that judged only
//! the old ones could never notice a change.

use std::collections::HashSet;
use std::rc::Rc;

use crate::evaluate::{Context, Frame, Stop};
use crate::plan::{Plan, Step, StepId, StepKind, steps_within};
use crate::syntax::{CommandCall, Tree, Variable, Written, find_all};
use crate::transport::StepPath;
use crate::value::Value;

/// A `let` before the first change, or after the last one that has finished.
#[derive(Debug)]
pub(in crate::run) struct OpeningValue {
    pub name: String,
    pub value: Value,
    pub step: StepId,
    pub frame: Frame,
    /// The host's block that it opens, unless it opens the run.
    pub body: Option<StepPath>,
    pub is_replayed: bool,
    pub is_after_changes: bool,
    pub previous: Option<Rc<OpeningValue>>,
}

/// The same with its expression.
pub(super) struct Definition<'a>(&'a OpeningValue, &'a Written);

impl Definition<'_> {
    pub fn is_replayed(&self) -> bool {
        self.0.is_replayed
    }
}

/// The definitions of the variables that `test` uses, directly or through others, oldest first.
pub(super) fn find_definitions<'a>(
    plan: &'a Plan,
    last: Option<&'a OpeningValue>,
    test: &'a dyn Tree,
    counts: impl Fn(&OpeningValue) -> bool,
) -> Vec<Definition<'a>> {
    let names_in = |tree: &'a dyn Tree| find_all::<Variable>(tree).into_iter().map(|it| &it.name.node);
    let mut wanted: HashSet<&String> = names_in(test).collect();
    let mut found = Vec::new();
    for value in std::iter::successors(last, |it| it.previous.as_deref()) {
        if !wanted.remove(&value.name) || !counts(value) {
            continue;
        }
        let step = plan.all_steps().find(|step| step.id == value.step);
        if let Some(written) = step.and_then(repeatable_expression) {
            wanted.extend(names_in(written));
            found.push(Definition(value, written));
        }
    }
    found.reverse();
    found
}

/// The expression of a `let` that only probes, and that a guard could have evaluated in its place.
fn repeatable_expression(step: &Step) -> Option<&Written> {
    let StepKind::Let { value, source, .. } = &step.kind else {
        return None;
    };
    let is_repeatable = |step: &Step| match &step.kind {
        StepKind::Command(call) => !call.acts && !call.has_local_file(),
        kind => matches!(kind, StepKind::On(_) | StepKind::Locally(_) | StepKind::Value(_)),
    };
    let has_inline_run = find_all::<CommandCall>(value).iter().any(|it| it.acts);
    let mut steps = steps_within(source.as_deref().unwrap_or_default());
    (!has_inline_run && steps.all(is_repeatable)).then_some(value)
}

/// `frame` with the values that these definitions give now.
pub(super) fn measure_again(
    evaluator: &Context<'_>,
    definitions: &[Definition<'_>],
    frame: &Frame,
) -> Result<Frame, Stop> {
    let mut changed: Vec<(&OpeningValue, Value)> = Vec::new();
    for Definition(old, written) in definitions {
        let new = evaluator.evaluate(&with_changed(&old.frame, &changed), written)?;
        if new != old.value {
            changed.push((old, new));
        }
    }
    Ok(with_changed(frame, &changed))
}

fn with_changed(frame: &Frame, changed: &[(&OpeningValue, Value)]) -> Frame {
    let mut fresh = frame.clone();
    for (old, new) in changed {
        // A loop or a verb may have given the name another meaning.
        if frame.scope.get(&old.name) == Some(&old.value) {
            fresh = fresh.with(&old.name, new.clone());
        }
    }
    fresh
}
