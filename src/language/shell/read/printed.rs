//! Text that one command prints and another takes for its program or its arguments.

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

pub(super) fn has_value(text: &str) -> bool {
    text.contains(|it| is_mark(it) && it != UNKNOWN && it != NODE)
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
