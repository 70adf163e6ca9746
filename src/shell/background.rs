//! Jobs that a command leaves running.

use shuck_ast::{Stmt, StmtTerminator};

use super::outcome::may_fail_in_pipe;
use super::read::parse_strictly;
use super::tree::{all_statements, program_name};

/// Whether a background job prints to the command's own output, and nothing waits for it.
pub(crate) fn has_unawaited_output(text: &str) -> bool {
    let Some(body) = text.contains('&').then(|| parse_strictly(text).ok()).flatten() else {
        return false;
    };
    let statements = all_statements(&body);
    let prints_later = |it: &Stmt| {
        matches!(it.terminator, Some(StmtTerminator::Background(_))) && !it.span.slice(text).contains('>')
    };
    let awaits = |it: &Stmt| matches!(program_name(it, text).as_deref(), Some("wait" | "kill"));
    statements.iter().any(|(it, _)| prints_later(it)) && !statements.iter().any(|(it, _)| awaits(it))
}

/// Whether only a background job could read the command's input. `sh` gives such a job none.
pub(crate) fn reads_input_in_background(text: &str) -> bool {
    let Some(body) = text.contains('&').then(|| parse_strictly(text).ok()).flatten() else {
        return false;
    };
    let readers = Vec::from_iter(body.iter().filter(|it| may_fail_in_pipe(it, text)));
    let has_no_input = |it: &&Stmt| {
        matches!(it.terminator, Some(StmtTerminator::Background(_))) && !it.span.slice(text).contains("<&")
    };
    !readers.is_empty() && readers.iter().all(has_no_input)
}
