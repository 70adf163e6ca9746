//! Lines of a shell script as they are put together.

use crate::check::Program;
use crate::diagnostic::text::{is_harmful, spell_for_shell};
use crate::plan::{Step, StepKind, steps_within};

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

/// Functions of the library that begin with `goes_on`.
const CHECK_FOR_SIGNALS: [&str; 14] = [
    "goes_on",
    "ask_person",
    "assign",
    "begin_loop",
    "bind_arguments",
    "decide",
    "defer",
    "fail_step",
    "in_parallel",
    "print_note",
    "require",
    "serially",
    "text_of",
    "wait_until",
];

/// Makes a statement fail after Ctrl-C, unless its first command sees to that.
pub(crate) fn stop_at_signal(code: &mut [String]) {
    let is_comment = |line: &str| line.trim_start().starts_with('#');
    let commands = code
        .iter()
        .filter(|line| !is_comment(line))
        .map(|line| line.trim_start());
    let mut commands = commands.map(|line| line.strip_prefix("if ! ").unwrap_or(line));
    let first = commands.find(|line| !matches!(*line, "{" | "begin_scope"));
    if first
        .and_then(|line| line.split(' ').next())
        .is_some_and(|name| CHECK_FOR_SIGNALS.contains(&name))
    {
        return;
    }
    if let Some(first) = code.iter_mut().find(|line| !is_comment(line)) {
        first.insert_str(0, "goes_on && ");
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

/// A function and the comment before it.
pub(crate) fn function(about: &str, name: &str, lines: Vec<String>) -> Vec<String> {
    let mut all = vec![comment(about)];
    all.extend(block(&format!("{name}() {{"), lines, "}"));
    all
}

/// A block as one line, where it is a short one.
pub(crate) fn short_block(open: &str, lines: Vec<String>, close: &str) -> Vec<String> {
    match lines.as_slice() {
        [line] if line.len() <= SHORT && !line.contains(['#', '\n']) => {
            vec![format!("{open} {line}; {close}")]
        }
        _ => block(open, lines, close),
    }
}

/// A body that owns its `undo` and `finally` blocks. Its status shows whether it succeeded.
pub(crate) fn scope(steps: &[Step], mut lines: Vec<String>) -> Vec<String> {
    if !has_cleanup(steps) {
        lines.push("is_well".to_owned());
    }
    scope_without_status(steps, lines)
}

/// The same as one statement of a chain.
pub(crate) fn grouped(steps: &[Step], lines: Vec<String>) -> Vec<String> {
    match has_cleanup(steps) {
        true => block("{", scope_without_status(steps, lines), "}"),
        false => lines,
    }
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

/// Makes a scope hand the restores of its `copy` steps to the enclosing one. `lines` come from one of the three functions
/// above.
pub(crate) fn handing_over(program: &Program, steps: &[Step], mut lines: Vec<String>) -> Vec<String> {
    let is_restore =
        |step: &Step| matches!(step.kind, StepKind::Undo(..)) && program.is_lasting_restore(step.span);
    if has_cleanup(steps)
        && steps_within(steps).any(is_restore)
        && let Some(end) = lines.iter_mut().rfind(|line| line.trim_start() == "end_scope")
    {
        *end = end.replace("end_scope", "end_inner_scope");
    }
    lines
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

#[cfg(test)]
mod tests {
    use super::CHECK_FOR_SIGNALS;

    #[test]
    fn statements_without_goes_on_call_it_first() {
        let library = [
            include_str!("../runtime/shell/flow.sh"),
            include_str!("../runtime/shell/nodes.sh"),
            include_str!("../runtime/shell/person.sh"),
            include_str!("../runtime/shell/questions.sh"),
        ]
        .concat();
        for name in &CHECK_FOR_SIGNALS[1..] {
            let (_, body) = library.split_once(&format!("\n{name}() {{\n")).expect(name);
            let first = body.lines().find(|line| !line.contains("=''"));
            assert!(
                first.is_some_and(|line| line.starts_with("    goes_on ")),
                "{name}"
            );
        }
    }
}
