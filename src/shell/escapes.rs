//! Finds the signs that pasted shell has lost a backslash on its way into a command.

use std::sync::LazyLock;

use regex::Regex;
use shuck_ast::{Stmt, WordPart};

use super::outcome::wrapped_program;
use super::read::parse_strictly;
use super::tree::{
    WordRole, all_statements, expanded_names, here_documents, program_name, substitutions, words,
    written_arguments,
};
use super::variables::{may_set, second_programs};

/// A backslash that is not itself escaped, before a character that needs none in the shell.
static NEEDLESS_IN_SHELL: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"(^|[^\\])(\\\\)*\\[A-Za-z0-9.]").expect("it is tested"));

/// A string of awk.
static AWK_STRING: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#""(\\.|[^"\\])*""#).expect("it is tested"));

/// The same in a string of awk, before a character that is special in a pattern.
static NEEDLESS_IN_AWK: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"[^\\](\\\\)*\\[.|\[\]()+*?$^&]").expect("it is tested"));

/// The schedule at the start of a line of a crontab.
static SCHEDULE: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"(^|")[ \t]*(([\d*/,-]+[ \t]+){4}[\w*/,-]+|@[a-z]+)[ \t]+[^"]*$"#).expect("it is tested")
});

/// Whether the shell, or awk, drops a backslash without any effect, as in `tr -d \r`.
pub(crate) fn drops_backslash(text: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    all_statements(&body).iter().any(|(statement, _)| {
        let arguments = words(statement)
            .into_iter()
            .filter(|(role, _)| matches!(role, WordRole::Argument | WordRole::Assigned));
        let mut parts = arguments.flat_map(|(_, word)| &word.parts);
        if parts.any(|it| {
            matches!(it.kind, WordPart::Literal(_)) && NEEDLESS_IN_SHELL.is_match(it.span.slice(text))
        }) {
            return true;
        }
        wrapped_program(statement, text).is_some_and(|it| it.ends_with("awk"))
            && written_arguments(statement, text)
                .iter()
                .filter(|it| it.starts_with('\''))
                .flat_map(|it| AWK_STRING.find_iter(it))
                .any(|it| NEEDLESS_IN_AWK.is_match(it.as_str()))
    })
}

/// Whether this shell fills in a part of the program that it gives to a second one, as in `ssh db1 "echo $HOME"`.
pub(crate) fn expands_for_second_shell(text: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    all_statements(&body).into_iter().any(|found| {
        let expansions = find_expansions(found.0, text);
        if expansions.is_empty() || program_name(found.0, text).as_deref() == Some("eval") {
            return false;
        }
        second_programs(&[found], text).iter().any(|program| {
            let program = program.replace('"', "");
            // An expansion that is the whole program can only be meant for this shell.
            expansions.iter().any(|it| {
                let expansion = it.replace('"', "");
                program.contains(&expansion) && program.trim() != expansion
            })
        })
    })
}

/// Whether this shell fills in a part of a script or of a cron job that it writes, which is to run later.
pub(crate) fn expands_in_saved_code(text: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    all_statements(&body).into_iter().any(|(statement, _)| {
        let documents = here_documents(statement).map(|it| it.body.span);
        let mut texts = documents.chain(words(statement).into_iter().map(|(_, it)| it.span));
        let expansions = find_expansions(statement, text);
        texts.any(|span| {
            let written = span.slice(text);
            let is_script = written.trim_start_matches('"').starts_with("#!");
            let mut lines = written.lines().filter(|it| !it.trim_start().starts_with('#'));
            lines.any(|line| {
                let mut places = expansions.iter().filter_map(|it| line.find(it.as_str()));
                places.any(|at| !line[..at].ends_with('\\') && (is_script || SCHEDULE.is_match(&line[..at])))
            })
        })
    })
}

/// A statement's substitutions and variables of the environment, as they are written. A variable that the command
/// sets is meant for this shell.
fn find_expansions(statement: &Stmt, source: &str) -> Vec<String> {
    let mut found = Vec::new();
    for (_, substitution) in substitutions(statement) {
        let written = source.get(substitution.at).unwrap_or_default();
        if written.starts_with("$(") {
            found.push(written.to_owned());
        }
    }
    for name in expanded_names(statement) {
        if name.starts_with(|it: char| it.is_ascii_uppercase()) && !may_set(source, name) {
            found.extend([format!("${name}"), format!("${{{name}}}")]);
        }
    }
    found
}
