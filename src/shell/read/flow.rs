//! Follows the values of a runbook through inputs, expansions and files, into the program of a second shell.

use super::Reader;
use super::printed::{script_file, written_values};
use crate::shell::text::derived;
use crate::shell::{Word, is_mark};

/// `incoming` has the values in the command's input.
pub(super) fn follow_values(reader: &mut Reader<'_>, words: &[Word], incoming: Option<&str>) {
    if let Some(script) = script_file(words).and_then(|it| reader.files.get(it)).cloned() {
        note_values(reader, &script);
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
