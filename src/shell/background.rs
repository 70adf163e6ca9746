//! Jobs that a command leaves running.

use shuck_ast::{Command, Stmt, StmtTerminator};

use super::outcome::may_fail_in_pipe;
use super::pipefail::runs_shell_code;
use super::read::parse_strictly;
use super::status::follow_statuses;
use super::tree::{all_statements, is_pipe, program_name, range, with_inner};
use crate::lazy_regex::LazyRegex;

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

/// Whether a pipe feeds a block with a background job. The check of that pipe leaves the job no input, even in bash.
pub(crate) fn pipes_into_job(text: &str) -> bool {
    let Some(body) = text.contains('&').then(|| parse_strictly(text).ok()).flatten() else {
        return false;
    };
    let checked = follow_statuses(&body, text).pipelines;
    let statements = all_statements(&body);
    let calls_job = |call: &Stmt| {
        let name = program_name(call, text).unwrap_or_default();
        statements.iter().any(|(it, _)| {
            matches!(&it.command, Command::Function(function) if function.header.entries.iter().any(|it| it.word.span.slice(text) == name))
                && !it.span.slice(text).contains('<')
                && has_job_for_bash(it, text)
        })
    };
    statements.iter().any(|(it, _)| {
        matches!(&it.command, Command::Binary(pipe) if checked.range(range(it.span)).next().is_some()
            && !pipe.right.span.slice(text).contains('<')
            && (has_job_for_bash(it, text) || calls_job(&pipe.right)))
    })
}

/// Whether `kill` or its like may get the `$!` of a checked pipe, which is the id of the check and not of the last program.
pub(crate) fn kills_checked_pipe(text: &str) -> bool {
    static USES_ID: LazyRegex =
        LazyRegex::new(r"\bkill\b|\b(renice|ionice|taskset|prlimit|ps) [^;&|\n]*\$|/proc/\$");
    if !text.contains("$!") || !USES_ID.is_match(text) {
        return false;
    }
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let checked = follow_statuses(&body, text).pipelines;
    all_statements(&body).iter().any(|(it, _)| {
        matches!(it.terminator, Some(StmtTerminator::Background(_)))
            && matches!(&it.command, Command::Binary(pipe) if is_pipe(pipe.op))
            && checked.range(range(it.span)).next().is_some()
    })
}

/// dash gives a job no input, even if the block around it has some, and ends one at a signal without its `EXIT` trap.
pub(super) fn has_job_for_bash(statement: &Stmt, source: &str) -> bool {
    let is_job = |it: &&Stmt| matches!(it.terminator, Some(StmtTerminator::Background(_)));
    let may_feed = match &statement.command {
        Command::Function(_) => source.contains(" | ") || source.contains('<'),
        Command::Binary(list) => is_pipe(list.op),
        Command::Compound(_) => !statement.redirects.is_empty() && source.contains('<'),
        _ => false,
    };
    // In a loop over lines, a job with input would take them away.
    let feeds_job = may_feed
        && !source.contains("read ")
        && source.contains("wait")
        && with_inner(statement).iter().skip(1).any(is_job);
    let kills_trap = is_job(&statement) && source.contains("kill ") && source.contains("trap ");
    // dash keeps a copy of the output that it redirects for a function, and so holds a pipe open.
    let holds_output = is_job(&statement)
        && !statement.redirects.is_empty()
        && program_name(statement, source).is_some_and(|it| it == "eval" || runs_shell_code(&it, source));
    holds_output
        || feeds_job
        || kills_trap
        || (is_job(&statement) && statement.span.slice(source).contains("<&0"))
}
