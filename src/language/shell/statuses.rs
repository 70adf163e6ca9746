//! What a command does with exit statuses by itself. The prelude leaves those alone.

use std::collections::BTreeSet;

use shuck_ast::{BinaryOp, Command, Stmt, StmtSeq, WordPart, WordPartNode};

use super::own_name;
use super::read::parse_strictly;
use super::tree::{
    WordRole, all_statements, arithmetic_text, children, defined_functions, program_name, substitutions,
    with_inner, words, wrapped_program, written_arguments,
};
use crate::lazy_regex::LazyRegex;
use crate::value::{CommandLine, Shell, quote};

/// The refusals of sudo 1.9, in English.
static SUDO_REFUSAL: LazyRegex = LazyRegex::new(
    r"(?m)^sudo: (a password is required|\d+ incorrect password|unknown user|.*: command not found)|^Sorry, user .* is not allowed|is not in the sudoers file",
);

/// Among the handled names, this one stands for all.
const ANY_NAME: &str = "$";

#[derive(Default)]
pub(super) struct Statuses {
    /// Whether the text begins with `#!`, says `set +e` or reads `$?`. It then goes on after a failure.
    pub is_managed: bool,
    /// Whether it sets `pipefail` or reads `PIPESTATUS`.
    pub has_own_pipes: bool,
    /// Whether it calls sudo in a way that a function around sudo does not change.
    pub asks_sudo: bool,
    is_one_statement: bool,
    functions: BTreeSet<String>,
    handled: BTreeSet<String>,
    answers: BTreeSet<String>,
}

impl Statuses {
    pub fn of(body: &StmtSeq, source: &str) -> Statuses {
        let mut found = Statuses {
            is_managed: source.starts_with("#!"),
            functions: defined_functions(body, source)
                .into_iter()
                .map(str::to_owned)
                .collect(),
            is_one_statement: !source.contains('\n') && body.len() == 1,
            ..Statuses::default()
        };
        found.note_readers(&Vec::from_iter(body.iter()), source);
        let mut supplies_password = false;
        for (statement, _) in all_statements(body) {
            let arguments = written_arguments(statement, source);
            match program_name(statement, source).as_deref() {
                Some("set") => {
                    found.is_managed |= turns_errexit('+', &arguments);
                    found.has_own_pipes |= arguments.contains(&"pipefail");
                }
                Some("sudo") => {
                    supplies_password |= arguments
                        .iter()
                        .any(|it| ["-S", "--stdin"].contains(it) || it.starts_with('-') && it.contains('S'))
                }
                _ => {}
            }
            found.is_managed |= reads_status(statement, source);
            found.has_own_pipes |= expands(statement, &["PIPESTATUS"], source);
            found.note_statement(statement, source);
        }
        // A function would come between sudo and `$!`, or the parent for which it remembers a password.
        found.asks_sudo = source.contains("sudo") && !supplies_password && !source.contains("$!");
        found
    }

    pub fn defines(&self, function: &str) -> bool {
        self.functions.contains(function)
    }

    /// The variables that the prelude reads. Each name is a statement's first word, up to a `=`.
    ///
    /// * `_qF`: the functions of the text.
    /// * `_qH`: the names whose status the text handles, with `||` or `$?`.
    /// * `_qA`: the names whose status 1 is an answer. After a `(`, that holds only in a subshell.
    /// * `_qM`: `own` if the text manages its statuses, and `one` if it has no line to name.
    /// * `_qL`: the line on which the text begins.
    pub fn variables(&self) -> String {
        let list = |names: &BTreeSet<String>| {
            let names = String::from_iter(names.iter().flat_map(|name| [name, " "]));
            quote(&format!(" {names}")).into_owned()
        };
        let mode = match (self.is_managed, self.is_one_statement) {
            (true, _) => "own",
            (false, true) => "one",
            (false, false) => "many",
        };
        let [functions, handled, answers] = [&self.functions, &self.handled, &self.answers].map(list);
        format!("_qF={functions} _qH={handled} _qA={answers} _qM={mode} _qL=${{LINENO-}}; ")
    }

    fn note_statement(&mut self, statement: &Stmt, source: &str) {
        self.note_readers(&children(statement), source);
        if let Command::Binary(list) = &statement.command
            && list.op == BinaryOp::Or
        {
            // The left of `a || b || c` has its own turn for `a`.
            let left = match &list.left.command {
                Command::Binary(inner) if inner.op == BinaryOp::Or => &inner.right,
                _ => &list.left,
            };
            self.note_handled(left, source);
        }
        // Without `set -e`, bash runs its trap inside a block or a function after `!`.
        if statement.negated {
            if let Command::Compound(_) = statement.command {
                self.answers.extend(
                    with_inner(statement)
                        .into_iter()
                        .filter_map(|it| name_of(it, source)),
                );
            } else if let Some(function) = program_name(statement, source) {
                self.functions.remove(&function);
            }
        }
        for (role, substitution) in substitutions(statement) {
            self.note_readers(&Vec::from_iter(substitution.body.iter()), source);
            for inner in substitution.body.iter().flat_map(with_inner) {
                if is_search(&wrapped_program(inner, source)) {
                    self.answers
                        .extend(name_of(inner, source).map(|name| format!("({name}")));
                }
            }
            // An assignment has the status of its substitution.
            if let [only] = substitution.body.as_slice()
                && role == WordRole::Assigned
                && program_name(statement, source).as_deref() == Some("")
                && is_search(&wrapped_program(last_part(only), source))
            {
                self.answers.extend(name_of(statement, source));
            }
        }
    }

    /// Notes each statement whose status the next one reads.
    fn note_readers(&mut self, statements: &[&Stmt], source: &str) {
        for pair in statements.windows(2) {
            if begins_with_status(pair[1], source) {
                self.note_handled(pair[0], source);
            }
        }
    }

    fn note_handled(&mut self, statement: &Stmt, source: &str) {
        for inner in with_inner(statement) {
            self.handled.extend(name_of(inner, source));
            let program = program_name(inner, source);
            let runs_any = matches!(program.as_deref(), None | Some("command" | "eval"));
            if runs_any && matches!(inner.command, Command::Simple(_)) {
                self.handled.insert(ANY_NAME.to_owned());
            }
            self.handled.extend(program.filter(|name| !name.is_empty()));
            for (_, substitution) in substitutions(inner) {
                substitution
                    .body
                    .iter()
                    .for_each(|it| self.note_handled(it, source));
            }
        }
    }
}

/// Whether a text stops at its first failed statement, where a plain shell would go on.
pub fn stops_early(text: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let is_list = |statement: &Stmt| {
        !with_inner(statement)
            .iter()
            .any(|it| matches!(it.command, Command::Compound(_) | Command::Function(_)))
    };
    let has_one_status = matches!(body.as_slice(), [only] if is_list(only));
    let sets_errexit = body.first().is_some_and(|first| sets_errexit(first, text));
    !has_one_status && !sets_errexit && !Statuses::of(&body, text).is_managed
}

/// The status of a command, or 126 if bash has reported a program of it that could not run, or was killed.
///
/// No trap sees such a program in a condition, where it would pass for a no.
pub fn correct_status(command: &CommandLine, status: i32, errors: &str) -> i32 {
    let source = command.as_str();
    if command.shell != Shell::Checked || status > 125 || errors.is_empty() {
        return status;
    }
    let Ok(body) = parse_strictly(source) else {
        return status;
    };
    let mut statuses = Statuses::of(&body, source);
    let statements = all_statements(&body);
    for (statement, _) in &statements {
        if let Command::Function(function) = &statement.command
            && function
                .header
                .entries
                .iter()
                .any(|it| statuses.handled.contains(it.word.span.slice(source)))
        {
            statuses.note_handled(&function.body, source);
        }
    }
    let mut names = BTreeSet::from_iter(statements.iter().filter_map(|(it, _)| name_of(it, source)));
    names.retain(|name| !statuses.handled.contains(name) && !statuses.handled.contains(ANY_NAME));
    // The prelude's function does not see a sudo behind `timeout`, or one with a path or a password.
    let calls_sudo = |(statement, _): &(&Stmt, bool)| {
        let mut own = words(statement)
            .into_iter()
            .map(|(_, word)| own_name(word.span.slice(source)));
        // These programs only test sudo itself.
        own.any(|word| word == "sudo")
            && own
                .find(|word| !word.starts_with('-'))
                .is_some_and(|it| !["true", "id", "whoami"].contains(&it))
            && name_of(statement, source).is_some_and(|name| names.contains(&name))
    };
    if SUDO_REFUSAL.is_match(errors) && statements.iter().any(calls_sudo) {
        return 126;
    }
    // bash writes `bash: line 1: ./tool: WHY`, or `bash: line 1: PID SIGNAL tool ARGUMENTS`, in the host's language.
    for line in errors.lines() {
        // In a function, its prefix is another word.
        let Some((_, said)) = ["bash: ", "environment: ", "main: "]
            .iter()
            .find_map(|it| line.strip_prefix(it)?.split_once(": "))
        else {
            continue;
        };
        let mut words = said.split_whitespace();
        let first = words.next().unwrap_or_default();
        let cannot_run = first.contains('/') && first.strip_suffix(':').is_some_and(|it| names.contains(it));
        // A script that kills a job of its own gets such a report too.
        let was_killed =
            first.parse::<u32>().is_ok() && !source.contains("$!") && words.any(|it| names.contains(it));
        if cannot_run || was_killed {
            return 126;
        }
    }
    status
}

/// The first word of a simple command as the prelude finds it in `BASH_COMMAND`.
fn name_of(statement: &Stmt, source: &str) -> Option<String> {
    let Command::Simple(simple) = &statement.command else {
        return None;
    };
    match simple.assignments.first() {
        Some(assignment) => Some(assignment.target.name.as_str().to_owned()),
        None => Some(simple.name.span.slice(source).to_owned()),
    }
}

/// The command whose status a pipe or a list ends with.
pub(super) fn last_part(statement: &Stmt) -> &Stmt {
    match &statement.command {
        Command::Binary(binary) => last_part(&binary.right),
        _ => statement,
    }
}

pub fn is_grep(program: &str) -> bool {
    ["grep", "egrep", "fgrep", "zgrep", "zegrep", "zfgrep"].contains(&program)
}

/// Whether a program's status 1 only says that it has found nothing, or a difference.
pub(super) fn is_search(program: &str) -> bool {
    is_grep(program) || ["pgrep", "diff"].contains(&program)
}

/// Whether the arguments of `set` turn `errexit` on, with the sign `-`, or off, with `+`.
pub(super) fn turns_errexit(sign: char, arguments: &[&str]) -> bool {
    let options = arguments.split(|it| *it == "--").next().unwrap_or_default();
    options.iter().any(|it| it.starts_with(sign) && it.contains('e'))
        || options
            .windows(2)
            .any(|it| it[0].starts_with(sign) && it[1] == "errexit")
}

pub(super) fn sets_errexit(statement: &Stmt, source: &str) -> bool {
    program_name(statement, source).as_deref() == Some("set")
        && turns_errexit('-', &written_arguments(statement, source))
}

/// Whether the first thing that a statement does is to read the status before it.
pub(super) fn begins_with_status(statement: &Stmt, source: &str) -> bool {
    if matches!(statement.command, Command::Function(_)) {
        return false;
    }
    reads_status(statement, source)
        || children(statement)
            .first()
            .is_some_and(|first| begins_with_status(first, source))
}

fn reads_status(statement: &Stmt, source: &str) -> bool {
    expands(statement, &["$?", "${?", "PIPESTATUS"], source)
}

/// Whether a statement's own expansions have one of these texts. A value that has one is in single quotes.
fn expands(statement: &Stmt, texts: &[&str], source: &str) -> bool {
    fn has_text(parts: &[WordPartNode], texts: &[&str], source: &str) -> bool {
        parts.iter().any(|part| match &part.kind {
            WordPart::Literal(_) | WordPart::SingleQuoted { .. } | WordPart::CommandSubstitution { .. } => {
                false
            }
            WordPart::DoubleQuoted { parts, .. } => has_text(parts, texts, source),
            _ => texts.iter().any(|text| part.span.slice(source).contains(text)),
        })
    }
    let arithmetic = arithmetic_text(statement, source);
    texts.iter().any(|text| arithmetic.contains(text))
        || words(statement)
            .iter()
            .any(|(_, word)| has_text(&word.parts, texts, source))
}
