//! The arguments that make a program work on more files or lines if they are empty.

use regex::Regex;
use shuck_ast::Stmt;

use super::is_mark;
use super::outcome::wrapped_program;
use super::tree::{assignments, has_option, written_arguments};
use crate::lazy_regex::LazyRegex;

/// A value as the line number or the whole pattern of a `sed` command, in a program without its quotes.
static SED_ADDRESS: LazyRegex =
    LazyRegex::new(r"(^|[;{]) *(([0-9]+,)?\p{Co}(,[0-9$+\p{Co}]+)?|(/|\\+\W)\^?\p{Co}[^\w$])[ !]*[a-z={]");

/// Whether a program works on another file, or on all files or lines, if this value is empty.
pub(super) fn widens_if_empty(program: &str, arguments: &[&str], mark: char) -> bool {
    let Some(index) = arguments.iter().position(|it| it.contains(mark)) else {
        return false;
    };
    if is_exception(program, arguments, index) {
        return true;
    }
    let word = arguments[index].trim_start_matches(['\'', '"']);
    let is_joined = word.chars().count() > 1;
    // `lock.` and `app-` name nothing.
    let rest = word.replace(mark, "");
    let leaves_name = is_joined && !word.starts_with('-') && !rest.ends_with(['.', '-', '_']);
    match program {
        "rm" => leaves_name,
        // An empty date is today, and an empty owner changes nothing.
        "date" => {
            rest == "--date=" || (!is_joined && matches!(arguments[..index], [.., "-d" | "-ud" | "--date"]))
        }
        "chgrp" | "chown" => rest.trim_matches(':').is_empty() && index + 1 < arguments.len(),
        "mv" => leaves_name && index + 1 < arguments.len(),
        "find" => leaves_name && arguments.contains(&"-delete"),
        // A replacement may be empty, but an address may not.
        "sed" => {
            let own = arguments[..index]
                .rsplit(|it| *it == "sed")
                .next()
                .unwrap_or_default();
            let is_option = |it: &&str| it.starts_with('-') && !it.starts_with("--expression") && *it != "-f";
            let attached = match word.strip_prefix("--") {
                Some(long) => long.strip_prefix("expression="),
                None => word
                    .strip_prefix('-')
                    .and_then(|it| it.trim_start_matches(['E', 'n', 'r', 's', 'z']).strip_prefix('e')),
            };
            let is_program = attached.is_some()
                || own.last().is_some_and(|it| ["-e", "--expression"].contains(it))
                || own.iter().all(is_option);
            let bare = attached.unwrap_or(word).replace(['\'', '"'], "");
            is_program && SED_ADDRESS.find_iter(&bare).any(|it| it.as_str().contains(mark))
        }
        "awk" | "gawk" | "mawk" => {
            let Some((name, _)) = word.trim_start_matches("-v").split_once('=') else {
                return false;
            };
            if arguments
                .iter()
                .any(|it| it.replace(' ', "").contains(&format!("{name}==\"\"")))
            {
                return false;
            }
            let is_name = |it: char| it.is_ascii_alphanumeric() || it == '_';
            let mut patterns = arguments.iter().flat_map(|it| it.split('~').skip(1));
            patterns.any(|it| it.trim_start().split(|it| !is_name(it)).next() == Some(name))
        }
        _ => false,
    }
}

/// Whether an argument names what `find` or `ls` leaves out.
pub(super) fn is_exception(program: &str, arguments: &[&str], index: usize) -> bool {
    // With `-exec`, the program is the one that `find` starts.
    if let [.., "!" | "\\!" | "'!'" | "-not", test] = arguments[..index]
        && test.len() > 3
        && test.starts_with('-')
    {
        return true;
    }
    is_excepted_by_find(arguments, index) || (program == "ls" && arguments[..index].ends_with(&["-I"]))
}

/// Whether an argument belongs to a test inside `! ( … )`, or before `-prune`.
fn is_excepted_by_find(arguments: &[&str], index: usize) -> bool {
    let words = Vec::from_iter(arguments.iter().map(|it| it.trim_matches(['\\', '\'', '"'])));
    let is_test =
        |word: &&str| word.starts_with('-') && ["name", "path", "regex"].iter().any(|it| word.ends_with(it));
    if !words[..index].last().is_some_and(is_test) {
        return false;
    }
    let group = words[..index].rsplit(|it| *it == ")").next().unwrap_or_default();
    let is_action = |it: &&str| ["-delete", "-exec", "-print", "-print0"].contains(it);
    let branch = words[index..].split(is_action).next().unwrap_or_default();
    group.windows(2).any(|it| matches!(it, ["!" | "-not", "("]))
        || branch.windows(2).any(|it| it == ["-prune", "-o"])
}

/// The values that reach such an argument through a variable, unless the text tests or changes that.
pub(super) fn find_held_filters(statements: &[(&Stmt, bool)], source: &str) -> Vec<char> {
    let mut found = Vec::new();
    for assignment in statements.iter().flat_map(|(it, _)| assignments(it)) {
        let (name, value) = assignment.span.slice(source).split_once('=').unwrap_or_default();
        let Some(mark) = value.parse().ok().filter(|it| is_mark(*it)) else {
            continue;
        };
        let name = regex::escape(name);
        let [used, tested] = [
            format!(r"\$(\{{{name}\}}|{name}\b)"),
            format!(r"\$\{{{name}:|(\[|\b(test|case|if)) [^\]\n;]*\$\{{?#?({name}|1)\b|-[nz] \p{{Co}}|\b{name}=\P{{Co}}"),
        ]
        .map(|it| Regex::new(&it).expect("the name is escaped"));
        let widens = |statement: &Stmt| {
            let written = written_arguments(statement, source);
            let filled = Vec::from_iter(
                written
                    .iter()
                    .map(|it| used.replace_all(it, value).replace('"', "")),
            );
            let arguments = Vec::from_iter(filled.iter().map(String::as_str));
            let program = wrapped_program(statement, source).unwrap_or_default();
            // In a name, a variable is often an optional suffix.
            (!["rm", "mv"].contains(&program.as_str()) && widens_if_empty(&program, &arguments, mark))
                || (program == "grep" && has_option(&arguments, 'v') && arguments.contains(&value))
        };
        if !tested.is_match(source) && statements.iter().any(|(it, _)| widens(it)) {
            found.push(mark);
        }
    }
    found
}
