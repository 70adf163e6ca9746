//! What the report of a run says about a step, besides the runbook's own words.

use std::collections::HashMap;

use super::english::{as_clause, fill_description};
use crate::check::Program;
use crate::evaluate::describe;
use crate::plan::outline::find_title;
use crate::plan::{Plan, Step, StepId, StepKind, describe_test, steps_within};
use crate::syntax::{Expression, GuardCall, Test};

/// How a step is put into words.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Caption {
    /// What is true when this guard holds.
    Guard(String),
    /// The comment that stands for a condition.
    Condition(String),
    /// A wait for nothing but time, and the words for its purpose, if any.
    Pause(String),
}

/// The captions of a plan's steps. Events keep the runbook's words, which programs read, so only the report has these.
#[derive(Debug, Default)]
pub(crate) struct Captions {
    tests: HashMap<StepId, (String, Caption)>,
    titled: Vec<StepId>,
}

impl Captions {
    pub fn of(plan: &Plan) -> Captions {
        let hooks = plan.hooks.values();
        let hooks = hooks.flat_map(|it| [&it.before_stop, &it.after_stop, &it.after_start]);
        let mut captions = Captions::default();
        for step in hooks.chain([&plan.steps]).flat_map(|it| steps_within(it)) {
            match &step.kind {
                StepKind::Require(test, _) | StepKind::Wait { test, .. } => {
                    let caption = match &test.node {
                        Test::Guard(call) => caption_guard(&plan.program, step, call),
                        Test::Condition(_) => condition_comment(&plan.program, step).map(Caption::Condition),
                    };
                    let entry = caption.map(|it| (step.id, (describe_test(&test.node), it)));
                    captions.tests.extend(entry);
                }
                StepKind::Command(call) if find_title(&call.command.node).is_some() => {
                    captions.titled.push(step.id);
                }
                _ => {}
            }
        }
        captions.titled.sort_unstable();
        captions
    }

    /// The caption of a step's own test. A step may ask other guards too, such as those of a budget.
    pub fn test(&self, step: StepId, test: &str) -> Option<&Caption> {
        let (own, caption) = self.tests.get(&step)?;
        (own == test).then_some(caption)
    }

    /// Whether the step is a script that is shown by its title.
    pub fn is_titled(&self, step: StepId) -> bool {
        self.titled.binary_search(&step).is_ok()
    }
}

fn caption_guard(program: &Program, step: &Step, call: &GuardCall) -> Option<Caption> {
    let guard = program.guard(program.module_at(step.span)?, &call.name.node)?;
    if guard.is_pause() {
        return matches!(step.kind, StepKind::Wait { .. })
            .then(|| Caption::Pause(pause_purpose(program, step)));
    }
    let argument = |written: &Expression| match written {
        Expression::List(items) if items.is_empty() => "\"\"".to_owned(),
        other => describe(other),
    };
    let about = fill_description(guard.doc.as_deref()?, &guard.parameters, &call.arguments, |it| {
        argument(&it.node)
    });
    Some(Caption::Guard(about))
}

/// What `## Whether …` above a `require` or `wait` says about its condition.
pub(crate) fn condition_comment(program: &Program, step: &Step) -> Option<String> {
    let keyword = match &step.kind {
        StepKind::Require(test, _) if matches!(test.node, Test::Condition(_)) => "require",
        StepKind::Wait { test, .. } if matches!(test.node, Test::Condition(_)) => "wait",
        _ => return None,
    };
    read_comment(program, keyword, step)
}

/// The end of a sentence about a pause, from the comment above it.
pub(super) fn pause_purpose(program: &Program, step: &Step) -> String {
    read_comment(program, "wait", step).map_or(String::new(), |about| format!(", until {about}"))
}

fn read_comment(program: &Program, keyword: &str, step: &Step) -> Option<String> {
    let about = as_clause(&program.doc_of_statement(keyword, step.span)?);
    about.strip_prefix("whether ").map(str::to_owned)
}
