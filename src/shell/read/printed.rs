//! Text that one command prints and another takes for its program or its arguments.

use crate::shell::text::{derived, derived_mark};
use crate::shell::{NODE, Simple, UNKNOWN, Word, is_mark, own_name};

/// What a command gets from `echo`, `printf`, or `cat` with a here-document, directly or through `tee`.
pub(super) fn printed(commands: &[Simple], fed_by: &[usize]) -> Option<String> {
    let is_tee =
        |it: &Simple| it.words.iter().any(|word| own_name(&word[0]) == "tee") && !it.fed_by.is_empty();
    let mut feeding = fed_by.iter().rev().filter_map(|it| commands.get(*it));
    let command = feeding.find(|it| !is_tee(it))?;
    let (name, rest) = command.words.split_first()?;
    if own_name(&name[0]) == "cat" && rest.is_empty() {
        return command.input.last().cloned();
    }
    if let [format, value] = rest
        && own_name(&name[0]) == "printf"
        && ["%s", "%s\\n"].contains(&format[0].as_str())
        && has_value(&value[0])
    {
        return Some(value[0].clone());
    }
    matches!(own_name(&name[0]), "echo" | "printf").then(|| {
        let words: Vec<&str> = rest.iter().map(|word| word[0].as_str()).collect();
        words.join(" ")
    })
}

/// Programs that pass on the words of their input.
const FILTERS: [&str; 11] = [
    "cat", "cut", "grep", "head", "sed", "sort", "tac", "tail", "tee", "tr", "uniq",
];

/// A text with the values that reach the input of a command, also through filters such as `sort`.
pub(super) fn incoming_values(commands: &[Simple], fed_by: &[usize], input: &[String]) -> Option<String> {
    let is_filter = |it: &Simple| {
        it.words
            .first()
            .is_some_and(|name| FILTERS.contains(&own_name(&name[0])))
            && !it.fed_by.is_empty()
    };
    let source = fed_by
        .iter()
        .rposition(|it| !commands.get(*it).is_some_and(is_filter));
    let text = match input.last() {
        Some(text) => text.clone(),
        None => printed(commands, &fed_by[..=source?])?,
    };
    // `printf %q` is how a shell's author quotes a value.
    derived(&text).filter(|_| !text.contains("%q"))
}

/// A text with the values that a substitution prints. Its commands begin at `first`.
pub(super) fn output_values(commands: &[Simple], first: usize) -> Option<String> {
    let (name, arguments) = commands.get(first..)?.last()?.words.split_first()?;
    if ["basename", "dirname", "realpath"].contains(&own_name(&name[0])) {
        return arguments.iter().find_map(|it| derived(&it[0]));
    }
    incoming_values(commands, &Vec::from_iter(first..commands.len()), &[])
}

/// The files into which the last of these commands writes values, each with what it writes.
pub(super) fn written_values(commands: &[Simple]) -> Vec<(String, String)> {
    let Some(command) = commands.last() else {
        return Vec::new();
    };
    let is_tee = command
        .words
        .first()
        .is_some_and(|name| own_name(&name[0]) == "tee");
    let files = command
        .writes
        .iter()
        .chain(command.words.iter().skip(1).filter(|_| is_tee));
    let mut writers = command.fed_by.clone();
    writers.push(commands.len() - 1);
    let Some(text) = incoming_values(commands, &writers, &[]) else {
        return Vec::new();
    };
    files
        .map(|it| (it[0].trim_start_matches("./").to_owned(), text.clone()))
        .collect()
}

/// The file that a command would run as a script.
pub(in crate::shell) fn script_file(words: &[Word]) -> Option<&str> {
    let (name, arguments) = words.split_first()?;
    let file = match own_name(&name[0]) {
        "." | "source" | "sh" | "bash" | "dash" => arguments.iter().find(|it| !it[0].starts_with('-'))?,
        _ if name[0].contains('/') => name,
        _ => return None,
    };
    Some(file[0].trim_start_matches("./"))
}

/// What `xargs -I` or `xargs -i` replaces.
pub(super) fn placeholder(words: &[Word]) -> Option<&str> {
    let at = words.iter().position(|it| {
        ["-I", "-i", "--replace"]
            .iter()
            .any(|option| it[0].starts_with(option))
    })?;
    match words[at][0].as_str() {
        "-I" => Some(&words.get(at + 1)?[0]),
        "-i" | "--replace" => Some("{}"),
        option => Some(option.strip_prefix("--replace=").unwrap_or(&option[2..])),
    }
}

pub(super) fn has_value(text: &str) -> bool {
    text.contains(|it| is_mark(it) && it != UNKNOWN && it != NODE)
}

/// Whether a shell takes the output of a substitution for its program, as in `source <(…)` and `eval "$(…)"`.
pub(super) fn runs_output(words: &[Word]) -> bool {
    let is_output = |word: &Word| {
        !word[0].is_empty()
            && word[0]
                .chars()
                .all(|it| is_mark(it) && it != NODE && derived_mark(it) == it)
    };
    match words {
        [name, program] | [name, _, program] => {
            is_output(program)
                && (words.len() == 2 || words[1][0] == "-c")
                && [".", "source", "eval", "sh", "bash"].contains(&own_name(&name[0]))
        }
        _ => false,
    }
}

/// Gives a command behind `xargs` the words that come in: each may stand where they go.
pub(super) fn fill_in(words: &mut Vec<Word>, printed: &str) {
    let given: Word = printed.split_whitespace().map(str::to_owned).collect();
    match words.iter_mut().find(|word| word[0] == "{}") {
        _ if given.is_empty() => {}
        Some(place) => *place = given,
        None => words.push(given),
    }
}
