//! Lines of a shell script as they are put together.

use crate::diagnostic::text::{is_harmful, spell_for_shell};
use crate::plan::{Step, StepKind};

/// So many letters fit between the two words of a block.
const SHORT: usize = 70;

/// One statement of the script: its comment, and its commands.
#[derive(Debug, Clone, Default)]
pub(crate) struct ShellStatement {
    /// Lines of comment before it, without the `#`.
    pub comment: Vec<String>,
    /// Its lines; none when nothing is to be done.
    pub code: Vec<String>,
}

impl ShellStatement {
    /// A statement without a comment.
    pub fn of(code: Vec<String>) -> ShellStatement {
        ShellStatement {
            comment: Vec::new(),
            code,
        }
    }
}

/// Joins statements of which each goes on only if the one before went well.
pub(crate) fn chain(statements: Vec<ShellStatement>) -> Vec<String> {
    let mut lines = Vec::new();
    let mut open = false;
    for statement in statements {
        if open && !statement.code.is_empty() {
            continue_last(&mut lines);
            open = false;
        }
        lines.extend(statement.comment.iter().map(|line| comment(line)));
        if !statement.code.is_empty() {
            lines.extend(statement.code);
            open = true;
        }
    }
    if !open {
        lines.push(":".to_owned());
    }
    lines
}

/// Puts `&&` behind the last line that is no comment.
fn continue_last(lines: &mut [String]) {
    if let Some(last) = lines
        .iter_mut()
        .rev()
        .find(|line| !line.trim_start().starts_with('#'))
    {
        last.push_str(" &&");
    }
}

/// Joins commands of one statement in the same way.
pub(crate) fn all_of(commands: Vec<Vec<String>>) -> Vec<String> {
    let said = commands
        .into_iter()
        .filter(|lines| !lines.is_empty())
        .map(ShellStatement::of);
    chain(said.collect())
}

/// A comment; it stays one line whatever is in it, since the next one would be carried out.
pub(crate) fn comment(text: &str) -> String {
    let line: String = text
        .chars()
        .map(|letter| {
            if letter.is_control() || is_harmful(letter) {
                ' '
            } else {
                letter
            }
        })
        .collect();
    format!("# {line}").trim_end().to_owned()
}

/// Lines one level deeper.
pub(crate) fn indent(lines: Vec<String>) -> impl Iterator<Item = String> {
    lines.into_iter().map(|line| match line.is_empty() {
        true => line,
        false => format!("    {line}"),
    })
}

/// Lines between an opening and a closing one.
pub(crate) fn block(open: &str, lines: Vec<String>, close: &str) -> Vec<String> {
    let mut all = vec![open.to_owned()];
    all.extend(indent(lines));
    all.push(close.to_owned());
    all
}

/// The same as one line, where it is a short one.
pub(crate) fn short_block(open: &str, lines: Vec<String>, close: &str) -> Vec<String> {
    match lines.as_slice() {
        [line] if line.len() <= SHORT && !line.contains(['#', '\n']) => {
            vec![format!("{open} {line}; {close}")]
        }
        _ => block(open, lines, close),
    }
}

/// A body that owns its undos and finallys. Its status shows whether it succeeded.
pub(crate) fn scope(steps: &[Step], mut lines: Vec<String>) -> Vec<String> {
    if !has_cleanup(steps) {
        lines.push("is_well".to_owned());
    }
    scope_without_status(steps, lines)
}

/// The same where nothing reads its status.
pub(crate) fn scope_without_status(steps: &[Step], lines: Vec<String>) -> Vec<String> {
    if !has_cleanup(steps) {
        return lines;
    }
    let mut all = vec!["begin_scope".to_owned()];
    all.extend(lines);
    all.push("end_scope".to_owned());
    all
}

/// Whether the steps may leave a cleanup to their block. A false alarm costs two lines.
fn has_cleanup(steps: &[Step]) -> bool {
    steps.iter().any(|step| match &step.kind {
        StepKind::Undo(..) | StepKind::Finally(_) => true,
        StepKind::On(_) => false,
        kind => kind.bodies().into_iter().any(has_cleanup),
    })
}

/// A text as one word of a shell, between quotes also where it needs none.
///
/// What a shell would read between double quotes stands behind a backslash there, so that a
/// reader is not left in doubt whether it was meant to be read.
pub(crate) fn single(text: &str) -> String {
    if text.contains(['$', '`']) || text.contains(is_harmful) {
        return format!("\"{}\"", escape(text));
    }
    format!("'{}'", text.replace('\'', r"'\''"))
}

/// A text as it stands between double quotes.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for letter in text.chars() {
        if matches!(letter, '"' | '\\' | '$' | '`') {
            escaped.push('\\');
        }
        match is_harmful(letter) {
            true => escaped.push_str(&spell_for_shell(letter)),
            false => escaped.push(letter),
        }
    }
    escaped
}
