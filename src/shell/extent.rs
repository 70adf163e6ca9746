//! The exact place of a statement. The parser's spans leave out brackets, and may include the sign that follows.

use std::ops::Range;

use shuck_ast::{Command, Stmt};

use super::is_mark;
use super::read::parse_strictly;
use super::tree::{WordRole, assignments, range, words};

/// Where a statement stands, with its redirections and without a `!`.
pub(super) fn extent(statement: &Stmt, text: &str) -> Option<Range<usize>> {
    let redirects = statement.redirects.iter().map(|it| range(it.span));
    if !matches!(statement.command, Command::Simple(_)) {
        let end = redirects.map(|it| it.end).max()?;
        let rough = statement.span.start.offset();
        let rough = end - text.get(rough..end)?.trim_start_matches("! ").len();
        let brackets = text[..rough]
            .char_indices()
            .rev()
            .take_while(|(_, it)| it.is_whitespace() || "({".contains(*it));
        let mut starts = std::iter::once(rough).chain(brackets.map(|(at, _)| at));
        return starts
            .find(|start| is_one_command(&text[*start..end]))
            .map(|start| start..end);
    }
    let words = words(statement)
        .into_iter()
        .filter(|(role, _)| *role != WordRole::Assigned);
    let parts = words.map(|(_, it)| range(it.span)).chain(redirects);
    let parts = Vec::from_iter(
        parts
            .chain(assignments(statement).iter().map(|it| range(it.span)))
            .filter(|it| !it.is_empty()),
    );
    let at = parts.iter().map(|it| it.start).min()?..parts.iter().map(|it| it.end).max()?;
    // In backticks with escapes, the parser's places are not those of the text.
    let written = text.get(at.clone())?;
    (written.contains(is_mark) || is_one_command(written)).then_some(at)
}

/// Where a loop stands, up to its `done`.
pub(super) fn loop_extent(rough: Range<usize>, text: &str) -> Option<Range<usize>> {
    let length = text.get(rough.clone())?.rfind("done")? + "done".len();
    Some(rough.start..rough.start + length)
}

pub(super) fn is_one_command(part: &str) -> bool {
    // The lines of a here-document follow the whole pipeline.
    let part = part.replace("<<<", "<").replace("<<-", "<").replace("<<", "<");
    parse_strictly(&part).is_ok_and(|body| body.len() == 1)
}
