//! Finds a variable that is set only for commands behind `sudo`, which drops it: `DRY_RUN=1 sudo ./purge`.

use shuck_ast::{Command, Stmt};

use super::outcome::{may_fail, wrapped_commands};
use super::read::parse_strictly;
use super::tree::{all_statements, assignments, has_option, program_name, written_arguments};
use crate::lazy_regex::LazyRegex;

/// What sudo reads or keeps, by `env_check` and `env_keep` in the output of `sudo -V`.
static KEPT: LazyRegex = LazyRegex::new(
    r"^(\w*COLORS|COLORTERM|DISPLAY|KRB5CCNAME|LANG|LANGUAGE|LC_\w+|PATH|SUDO_\w+|TERM|TZ|XAUTHORITY)$",
);

/// Nobody exports a variable for these.
const PLAIN_PROGRAMS: [&str; 9] = ["[", "cat", "cd", "grep", "gzip", "mkdir", "rm", "tee", "test"];

pub(crate) fn find_variable_dropped_by_sudo(text: &str) -> Option<String> {
    if !text.contains("sudo ") || !text.contains('=') {
        return None;
    }
    let body = parse_strictly(text).ok()?;
    let statements = Vec::from_iter(all_statements(&body).into_iter().map(|(it, _)| it));
    let last = |is_wanted: &dyn Fn(&Stmt) -> bool| {
        let wanted = statements.iter().filter(|it| is_wanted(it));
        wanted.map(|it| it.span.start.offset()).max()
    };
    let last_sudo = last(&|it| resets_environment(it, text))?;
    let last_reader = last(&|it| may_fail(it, text) && !resets_environment(it, text) && !is_plain(it, text));
    for statement in &statements {
        let start = statement.span.start.offset();
        let is_export = matches!(&statement.command, Command::Decl(it) if it.variant == "export");
        let is_for_sudo = is_export && start < last_sudo && last_reader < Some(statement.span.end.offset());
        if !is_for_sudo && !resets_environment(statement, text) {
            continue;
        }
        for assignment in assignments(statement) {
            let name = assignment.target.name.as_str();
            let is_used = if is_export {
                let mut words =
                    text[statement.span.end.offset()..].split(|it: char| !it.is_alphanumeric() && it != '_');
                words.any(|it| it == name)
            } else {
                written_arguments(statement, text)
                    .iter()
                    .any(|it| it.starts_with(&format!("{name}=")) || it.starts_with("--preserve-env"))
            };
            if !is_used && !KEPT.is_match(name) {
                return Some(name.to_owned());
            }
        }
    }
    None
}

fn is_plain(statement: &Stmt, text: &str) -> bool {
    program_name(statement, text).is_some_and(|it| PLAIN_PROGRAMS.contains(&it.as_str()))
}

fn resets_environment(statement: &Stmt, text: &str) -> bool {
    wrapped_commands(statement, text).windows(2).any(|pair| {
        let own = &pair[0][..pair[0].len() - pair[1].len()];
        let words = Vec::from_iter(own.iter().map(|it| it[0].as_str()));
        words[0] == "sudo" && !has_option(&words, 'E') && !words.contains(&"--preserve-env")
    })
}
