//! Finds a variable that is set only for commands behind `sudo`, which drops it: `DRY_RUN=1 sudo ./purge`.

use shuck_ast::{Command, Stmt};

use super::outcome::{is_test, may_fail, wrapped_commands};
use super::read::parse_strictly;
use super::tree::{all_statements, assignments, has_option, program_name};

/// How the names begin that sudo reads or keeps, by `env_check` and `env_keep` in the output of `sudo -V`.
const KEPT: [&str; 10] = [
    "COLOR",
    "DISPLAY",
    "KRB5CCNAME",
    "LANG",
    "LC_",
    "PATH",
    "SUDO_",
    "TERM",
    "TZ",
    "XAUTHORI",
];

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
    let last_reader =
        last(&|it| may_fail(it, text) && !resets_environment(it, text) && !only_moves_or_tests(it, text));
    for statement in &statements {
        let start = statement.span.start.offset();
        let is_export = matches!(&statement.command, Command::Decl(it) if it.variant == "export");
        let is_for_sudo = is_export && start < last_sudo && last_reader < Some(statement.span.end.offset());
        if !is_for_sudo && !resets_environment(statement, text) {
            continue;
        }
        for assignment in assignments(statement) {
            let name = assignment.target.name.as_str();
            let words = text.split(|it: char| !it.is_alphanumeric() && it != '_');
            let is_used = words.filter(|it| *it == name).count()
                > text.matches(assignment.span.slice(text)).count()
                || (is_export && text[statement.span.end.offset()..].contains(&format!("{name}=")));
            if !is_used && !KEPT.iter().any(|it| name.starts_with(it)) {
                return Some(name.to_owned());
            }
        }
    }
    None
}

fn only_moves_or_tests(statement: &Stmt, text: &str) -> bool {
    program_name(statement, text).as_deref() == Some("cd") || is_test(statement, text)
}

fn resets_environment(statement: &Stmt, text: &str) -> bool {
    wrapped_commands(statement, text).windows(2).any(|pair| {
        let own = &pair[0][..pair[0].len() - pair[1].len()];
        let words = Vec::from_iter(own.iter().map(|it| it[0].as_str()));
        words[0] == "sudo" && !has_option(&words, 'E') && !words.contains(&"--preserve-env")
    })
}
