//! The `## Whether …` comments that stand for a condition in plans, runs and scripts.

use super::english::as_clause;
use crate::check::Program;
use crate::plan::{Step, StepKind};
use crate::syntax::Test;

/// What the comment above a `require` or `wait` says about its condition.
pub fn condition_comment(program: &Program, step: &Step) -> Option<String> {
    let keyword = match &step.kind {
        StepKind::Require(test, _) if matches!(test.node, Test::Condition(_)) => "require",
        StepKind::Wait { test, .. } if matches!(test.node, Test::Condition(_)) => "wait",
        _ => return None,
    };
    read_whether(&program.doc_of_statement(keyword, step.span)?)
}

/// The end of a sentence about a pause, from the comment above it.
pub fn pause_purpose(comment: Option<&str>) -> String {
    let about = comment.and_then(read_whether);
    about.map_or(String::new(), |about| format!(" so that {about}"))
}

/// The clause after "Whether". Other comments do not fit into a sentence.
pub fn read_whether(comment: &str) -> Option<String> {
    as_clause(comment).strip_prefix("whether ").map(str::to_owned)
}
