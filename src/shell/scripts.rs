//! The files that a command writes or runs as scripts. One step may write a script that another one runs.

use super::behind::{WrappedCommand, behind, own_name};
use super::read::script_file;
use super::text::derived_mark;
use super::{CommandText, Simple, UNKNOWN, is_mark, read_command};
use crate::diagnostic::Span;

/// Every value in a file's name is the same letter, so that the names of two commands compare.
#[derive(Debug, Default)]
pub(crate) struct ScriptFiles {
    pub(crate) run: Vec<String>,
    /// The files that get the command's own input.
    pub(crate) filled: Vec<String>,
    /// Each value that the command writes into a file among other text, with that file.
    pub(crate) written: Vec<(String, Span)>,
    /// The files that the command moves or copies, each with its target.
    pub(crate) moved: Vec<(String, String)>,
    /// Whether a shell gets the command's input by way of `/dev/stdin`, a pipe or a file.
    pub(crate) runs_input: bool,
}

pub(crate) fn find_script_files(text: &CommandText) -> ScriptFiles {
    let reading = read_command(&text.without_values());
    let mut found = ScriptFiles::default();
    let (mut copies_input, mut pipes_into_shell) = (false, false);
    for command in &reading.commands {
        found.run.extend(script_file(&command.words).map(comparable));
        if let Some(files) = copies_of_input(command) {
            copies_input = true;
            found.filled.extend(files);
        }
        let words = Vec::from_iter(command.words.iter().map(|it| it[0].as_str()));
        match words[..] {
            ["cp" | "install" | "mv", .., from, to] => found.moved.push((comparable(from), comparable(to))),
            ["sed", .., program, file] if words.iter().any(|it| it.starts_with("-i")) => {
                let values = text
                    .marks()
                    .into_iter()
                    .filter(|(mark, ..)| program.contains(*mark));
                found
                    .written
                    .extend(values.map(|(.., at)| (comparable(file), at)));
            }
            _ => {}
        }
        pipes_into_shell |=
            !command.fed_by.is_empty() && matches!(behind(&command.words)[..], [WrappedCommand::Input(_)]);
    }
    let is_input = |run: &String| run == "/dev/stdin" || found.filled.iter().any(|it| is_same_file(run, it));
    found.runs_input = (copies_input && pipes_into_shell) || found.run.iter().any(is_input);
    for (file, content) in reading.files.iter().filter(|(_, it)| it.contains(UNKNOWN)) {
        let marks = text.marks().into_iter();
        let values = marks.filter(|(mark, ..)| content.contains(derived_mark(*mark)));
        found
            .written
            .extend(values.map(|(.., at)| (comparable(file), at)));
    }
    found
}

/// Whether a command puts words of its input into the program of a second shell, as `xargs ssh HOST rm` does.
pub(crate) fn relays_input(text: &CommandText) -> bool {
    let mut fed = CommandText::default();
    fed.add_text("echo ", Span::default());
    fed.add_value(None, Span::default());
    fed.add_text(
        &format!(" | {{\n{}\n}}", text.text().replace(is_mark, "x")),
        Span::default(),
    );
    let reread = read_command(&fed).reread_values;
    fed.marks()
        .iter()
        .any(|(mark, ..)| reread.contains(mark) || reread.contains(&derived_mark(*mark)))
}

/// The options of the shell that reads a command's input, as a first line of its program.
pub(crate) fn shell_options(text: &CommandText) -> String {
    let mut commands = read_command(text).commands.into_iter();
    let Some(shell) = commands.rfind(|it| matches!(behind(&it.words)[..], [WrappedCommand::Input(_)])) else {
        return String::new();
    };
    let words = Vec::from_iter(shell.words.iter().map(|it| it[0].as_str()));
    if !["sh", "bash", "dash"].contains(&own_name(words[0])) {
        return String::new();
    }
    let is_option = |it: &&&str| it.rfind('-') == Some(0) || ["errexit", "pipefail"].contains(it);
    format!(
        "set {}\n",
        Vec::from_iter(words[1..].iter().take_while(is_option).copied()).join(" ")
    )
}

/// Whether a shell will read a file: a command runs it, or its name says so. A value may name a file of settings
/// that a command sources.
pub(crate) fn is_script(file: &str, run: &[String]) -> bool {
    (file.chars().eq([UNKNOWN]) && run.iter().any(|it| it.ends_with("env")))
        || file.ends_with(".sh")
        || file.starts_with("/etc/cron")
        || run.iter().any(|it| is_same_file(it, file))
}

/// The commands may stand in different folders. `run` may be a pattern, as in `for f in conf.d/*; do . $f`.
fn is_same_file(run: &str, file: &str) -> bool {
    let fits = |(pattern, name): (&str, &str)| match pattern.split_once(['*', '?', '[']) {
        Some((start, rest)) => {
            name.starts_with(start) && name.ends_with(rest.rsplit(['*', '?', ']']).next().unwrap_or_default())
        }
        None => pattern == name,
    };
    let compared = if run.starts_with('/') && file.starts_with('/') {
        usize::MAX
    } else {
        1 + usize::from(run.ends_with('*'))
    };
    run.rsplit('/').zip(file.rsplit('/')).take(compared).all(fits)
}

fn comparable(file: &str) -> String {
    String::from_iter(file.chars().map(|it| if is_mark(it) { UNKNOWN } else { it }))
}

/// The files to which a command copies the input of the whole text. `None` if it does not pass that input on.
fn copies_of_input(command: &Simple) -> Option<Vec<String>> {
    if !command.fed_by.is_empty() || !command.input.is_empty() {
        return None;
    }
    let (name, arguments) = command.words.split_first()?;
    let arguments = arguments.iter().map(|it| it[0].as_str());
    let operands = Vec::from_iter(arguments.filter(|it| !it.starts_with('-')));
    let mut files = Vec::from_iter(command.writes.iter().map(|it| it[0].as_str()));
    match (own_name(&name[0]), &operands[..]) {
        ("cat", []) => {}
        ("tee", _) => files.extend(operands),
        ("cp" | "install", [.., "/dev/stdin", target]) => files.push(target),
        _ => return None,
    }
    Some(files.into_iter().map(comparable).collect())
}
