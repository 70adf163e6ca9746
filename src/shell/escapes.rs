//! Finds the signs that pasted shell has lost a backslash on its way into a command.

use std::collections::{BTreeSet, HashSet};

use shuck_ast::{Stmt, WordPart};

use super::is_mark;
use super::outcome::wrapped_program;
use super::read::parse_strictly;
use super::tree::{
    WordRole, all_statements, assignments, expanded_names, here_documents, program_name, substitutions,
    words, written_arguments,
};
use super::variables::{loop_variables, second_programs};
use crate::lazy_regex::LazyRegex;

/// A backslash that is not itself escaped, before a character that needs none in the shell.
static NEEDLESS_IN_SHELL: LazyRegex = LazyRegex::new(r"(^|[^\\])(\\\\)*\\[A-Za-z0-9.]");

/// A string of awk.
static AWK_STRING: LazyRegex = LazyRegex::new(r#""(\\.|[^"\\])*""#);

/// The same in a string of awk, before a character that is special in a pattern.
static NEEDLESS_IN_AWK: LazyRegex = LazyRegex::new(r"[^\\](\\\\)*\\[.|\[\]()+*?$^&]");

/// The schedule at the start of a line of a crontab.
static SCHEDULE: LazyRegex =
    LazyRegex::new(r#"(^|")[ \t]*(([\d*/,-]+[ \t]+){4}[\w*/,-]+|@[a-z]+)[ \t]+[^"]*$"#);

/// Whether the shell, or awk, drops a backslash without any effect, as in `tr -d \r`.
pub(crate) fn drops_backslash(text: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    all_statements(&body).iter().any(|(statement, _)| {
        // Before a program's name, a backslash keeps an alias away.
        let program = wrapped_program(statement, text).unwrap_or_default();
        let arguments = words(statement).into_iter().filter(|(role, word)| {
            matches!(role, WordRole::Argument | WordRole::Assigned) && word.span.slice(text) != program
        });
        let mut parts = arguments.flat_map(|(_, word)| &word.parts);
        if parts.any(|it| {
            matches!(it.kind, WordPart::Literal(_)) && NEEDLESS_IN_SHELL.is_match(it.span.slice(text))
        }) {
            return true;
        }
        program.ends_with("awk")
            && written_arguments(statement, text)
                .iter()
                .filter(|it| it.starts_with('\''))
                .flat_map(|it| AWK_STRING.find_iter(it))
                .any(|it| NEEDLESS_IN_AWK.is_match(it.as_str()))
    })
}

/// Whether this shell fills in a part of the program that it gives to a second one, as in `ssh db1 "echo $HOME"`.
pub(crate) fn expands_for_second_shell(text: &str) -> bool {
    has_expansion(text, |statement, expansion| {
        // Outside of quotes, nobody writes code for the second shell. Both shells know the same time.
        let mut arguments = written_arguments(statement, text).into_iter();
        let is_quoted = arguments.any(|it| it.starts_with('"') && it.contains(expansion))
            || here_documents(statement).next().is_some();
        let is_eval = program_name(statement, text).as_deref() == Some("eval");
        if !is_quoted || is_eval || expansion.starts_with("$(date") || passes_definitions(expansion) {
            return false;
        }
        let expansion = expansion.replace('"', "");
        second_programs(&[(statement, false)], text)
            .iter()
            .any(|program| {
                let program = program.replace('"', "");
                // An expansion that is the whole program can only be meant for this shell.
                program.contains(&expansion) && program.trim() != expansion
            })
    })
}

/// Whether a text begins with the substitution that hands this shell's functions or variables to another.
pub(crate) fn passes_definitions(text: &str) -> bool {
    text.starts_with("$(declare -") || text.starts_with("$(typeset -")
}

/// Whether this shell fills in a part of a script or of a cron job that it writes, which is to run later.
pub(crate) fn expands_in_saved_code(text: &str) -> bool {
    has_expansion(text, |statement, expansion| {
        // A program has the same path later.
        if expansion.starts_with("$(command -v ") || expansion.starts_with("$(which ") {
            return false;
        }
        let documents = here_documents(statement).map(|it| it.body.span);
        let mut spans = documents.chain(words(statement).into_iter().map(|(_, it)| it.span));
        spans.any(|span| {
            let written = span.slice(text);
            let is_script = written.trim_start_matches('"').starts_with("#!");
            let lines = written.lines().filter(|it| !it.trim_start().starts_with('#'));
            let mut starts = lines.filter_map(|line| Some(line.split_once(expansion)?.0));
            starts.any(|it| !it.ends_with('\\') && (is_script || SCHEDULE.is_match(it)))
        })
    })
}

/// Whether a statement has a substitution or a variable, as it is written, that passes this test. A variable that
/// this shell sets is meant for it.
fn has_expansion(text: &str, test: impl Fn(&Stmt, &str) -> bool) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let statements = all_statements(&body);
    let (mut own, mut reads_file) = (HashSet::new(), false);
    for (statement, _) in &statements {
        own.extend(assignments(statement).iter().map(|it| it.target.name.as_str()));
        own.extend(loop_variables(statement, text));
        reads_file |= matches!(program_name(statement, text).as_deref(), Some("." | "source"));
    }
    statements.iter().any(|(statement, _)| {
        let mut found = BTreeSet::new();
        for (_, substitution) in substitutions(statement) {
            // One with a value of the runbook in it was not pasted.
            let written = text.get(substitution.at);
            let written = written.filter(|it| it.starts_with("$(") && !it.contains(is_mark));
            found.extend(written.map(str::to_owned));
        }
        for name in expanded_names(statement) {
            if name.starts_with(char::is_alphabetic) && !own.contains(name) && !reads_file {
                found.extend([format!("${name}"), format!("${{{name}}}")]);
            }
        }
        found.iter().any(|it| test(statement, it))
    })
}
