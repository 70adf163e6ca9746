//! Follows the values of a runbook through inputs, expansions and files, into the program of a second shell.

use shuck_ast::Stmt;

use super::Reader;
use super::printed::{script_file, written_values};
use crate::shell::behind::{WrappedCommand, behind, own_name, split_program};
use crate::shell::outcome::wrapped_program;
use crate::shell::text::derived;
use crate::shell::tree::{runs_computed_code, with_inner};
use crate::shell::{Word, is_mark};

/// Programs for which `ssh` is a service, a package or a pattern.
const TAKES_NAMES: &str =
    "apt apt-get apt-mark dnf dpkg find grep journalctl logger service systemctl ufw which yum";

/// `incoming` has the values in the command's input.
pub(super) fn follow_values(reader: &mut Reader<'_>, words: &[Word], incoming: Option<&str>) {
    if let Some(script) = script_file(words).and_then(|it| reader.files.get(it)).cloned() {
        note_values(reader, &script);
    }
    let is_edited = reader
        .commands
        .last()
        .and_then(|it| it.words.first())
        .is_some_and(|it| it[0] == "sed");
    if let Some(text) =
        incoming.filter(|_| is_edited && matches!(behind(words)[..], [WrappedCommand::Input(_)]))
    {
        note_values(reader, &format!("x {text}"));
    }
    let words = Vec::from_iter(words.iter().map(|it| it[0].as_str()));
    match (&words[..], incoming) {
        (["read" | "mapfile" | "readarray", variables @ ..], Some(text)) => {
            variables.iter().for_each(|it| learn_derived(reader, it, text));
        }
        (["printf", "-v", variable, rest @ ..], _) if !rest.concat().contains("%q") => {
            learn_derived(reader, variable, &rest.join(" "));
        }
        (["set", "--", arguments @ ..], _) => {
            for (number, argument) in (1..10).zip(arguments) {
                learn_derived(reader, &number.to_string(), argument);
            }
            learn_derived(reader, "*", &arguments.join(" "));
            learn_derived(reader, "@", &arguments.join(" "));
        }
        _ => {}
    }
}

pub(super) fn learn_derived(reader: &mut Reader<'_>, variable: &str, text: &str) {
    if let Some(text) = derived(text) {
        reader.learn(variable, &[text], &[]);
    }
}

/// Notes what the last command writes.
pub(super) fn note_written_files(reader: &mut Reader<'_>) {
    for (file, text) in written_values(&reader.commands) {
        let script = reader.files.entry(file).or_default();
        script.push('\n');
        script.push_str(&text);
    }
}

/// Notes the values in the program of a second shell.
pub(super) fn note_values(reader: &mut Reader<'_>, text: &str) {
    let marks = text.chars().filter(|it| is_mark(*it));
    if text.trim().chars().nth(1).is_some() {
        reader.reread_values.extend(marks);
    } else {
        reader.whole_programs.extend(marks);
    }
}

/// Whether the body of a function may run what it is given, as `retry() { "$@" || "$@"; }` does.
pub(super) fn runs_arguments(body: &Stmt, source: &str) -> bool {
    with_inner(body).iter().any(|it| {
        runs_computed_code(it, source) || wrapped_program(it, source).is_some_and(|it| it.contains("$@"))
    })
}

/// The programs of second shells behind a wrapper that quorate does not know, as in `$SUDO sh -c …` or `retry ssh …`.
pub(super) fn hidden_programs(words: &[Word], functions: &[(String, bool)]) -> Vec<String> {
    let Some(name) = words.first().filter(|_| behind(words).is_empty()) else {
        return Vec::new();
    };
    let name = &name[0];
    if ["echo", "printf", ":"].contains(&name.as_str()) {
        return Vec::new();
    }
    let function = functions.iter().rfind(|it| it.0 == *name);
    let is_wrapper =
        name.is_empty() || name.contains(' ') || name.ends_with(is_mark) || function.is_some_and(|it| it.1);
    let words = split_program(words);
    let starts_shell = |pair: &[Word]| match own_name(&pair[0][0]) {
        "ssh" | "su" | "eval" => is_wrapper,
        "sh" | "bash" => pair[1][0].starts_with('-'),
        _ => false,
    };
    if let Some(start) = words.windows(2).position(starts_shell) {
        return programs_behind(&words[start..]);
    }
    // For an unknown program, `ssh` may be a service or a package, so its values only draw a warning.
    let start = words
        .iter()
        .position(|it| ["ssh", "su", "runuser"].contains(&own_name(&it[0])) && !it[0].contains("etc/"));
    let Some(start) =
        start.filter(|_| function.is_none() && !TAKES_NAMES.split(' ').any(|it| it == own_name(name)))
    else {
        return Vec::new();
    };
    Vec::from_iter(
        programs_behind(&words[start..])
            .iter()
            .filter_map(|it| derived(it)),
    )
}

fn programs_behind(words: &[Word]) -> Vec<String> {
    match behind(words).pop() {
        Some(WrappedCommand::Text(texts, _)) => texts,
        Some(WrappedCommand::Elsewhere(_, text)) => vec![text],
        _ => Vec::new(),
    }
}
