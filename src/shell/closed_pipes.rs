//! Finds a change that SIGPIPE may end halfway, as in `cp -rv a b | head`. The pipe still succeeds.

use shuck_ast::{Command, Stmt};

use super::extent::extent;
use super::outcome::{is_grep, wrapped_program};
use super::read::parse_strictly;
use super::tree::{all_statements, flatten, has_option, is_pipe, with_inner, written_arguments};
use super::{CommandText, find_change, is_mark, only_looks, read_command};

pub(crate) fn may_cut_off_change(text: &str) -> bool {
    if !text.contains('|') || text.contains("pipefail") {
        return false;
    }
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let statuses = super::status::follow_statuses(&body, text);
    let is_work = |it: &Stmt| {
        let site = statuses
            .sites
            .get(&(it.span.start.offset(), it.span.end.offset()));
        site.is_some_and(|it| !it.is_query)
    };
    for (statement, _) in all_statements(&body) {
        if !matches!(&statement.command, Command::Binary(it) if is_pipe(it.op)) {
            continue;
        }
        let mut parts = Vec::new();
        flatten(statement, &mut parts, &mut Vec::new());
        let Some(reader) = parts.iter().rposition(|it| stops_reading(it, text)) else {
            continue;
        };
        let exposed = parts[..reader]
            .iter()
            .rev()
            .take_while(|it| !writes_at_end(it, text));
        let mut commands = exposed.flat_map(|it| with_inner(it));
        if commands.any(|it| may_change(it, text, is_work(it))) {
            return true;
        }
    }
    false
}

/// An unknown program counts only where it seems to run for its effect, and not for its output.
fn may_change(statement: &Stmt, text: &str, is_work: bool) -> bool {
    let is_call = wrapped_program(statement, text).is_some_and(|it| !it.is_empty() && it != "yes");
    let Some(at) = extent(statement, text).filter(|_| is_call) else {
        return false;
    };
    let command = text[at].replace(is_mark, "value");
    let first = written_arguments(statement, text)
        .first()
        .map(|it| it.trim_start_matches('-'));
    let asks = matches!(first, Some("help" | "list" | "show" | "status" | "version"));
    let reading = read_command(&CommandText::given(&command, 0));
    find_change(&reading, &[]).is_some() || (is_work && !asks && !only_looks(&command))
}

fn stops_reading(part: &Stmt, text: &str) -> bool {
    let arguments = written_arguments(part, text);
    if is_grep(part, text) {
        let long = ["--quiet", "--silent", "--max-count", "--files-with"];
        return "qmlL".chars().any(|it| has_option(&arguments, it))
            || arguments
                .iter()
                .any(|word| long.iter().any(|it| word.starts_with(it)));
    }
    // What stands between slashes is a pattern.
    let program = Vec::from_iter(arguments.join(" ").split('/').step_by(2)).join(" ");
    let has_word = |code: &str, word| {
        code.split(|it: char| !it.is_alphabetic())
            .any(|it| it.eq_ignore_ascii_case(word))
    };
    match wrapped_program(part, text).as_deref() {
        Some("head" | "read" | "true" | ":" | "echo" | "printf") => true,
        Some("sed") => has_word(&program, "q"),
        Some("awk" | "gawk" | "mawk") => has_word(program.split("END").next().unwrap_or_default(), "exit"),
        Some(_) => false,
        None => with_inner(part)
            .iter()
            .any(|it| it.span.slice(text).starts_with("break")),
    }
}

/// Such a part lets all before it finish.
fn writes_at_end(part: &Stmt, text: &str) -> bool {
    let from_line = written_arguments(part, text).concat().contains('+');
    matches!(
        wrapped_program(part, text).as_deref(),
        Some("sort" | "tac" | "tail" | "wc")
    ) && !from_line
}
