//! Finds a status that is gone before the text passes it on, as in `build || { echo failed; exit; }`.

use shuck_ast::{BinaryOp, BuiltinCommand, Command, CompoundCommand, Stmt, StmtSeq};

use super::outcome::{is_bash_test, is_test, may_fail, names_status, reads_status};
use super::read::parse_strictly;
use super::tree::{children, defined_functions, is_pipe, program_name, written_arguments};

/// Why a block runs.
#[derive(Clone, Copy, PartialEq)]
enum Occasion {
    Usual,
    /// After a failure, which is still in `$?`.
    Failure,
    /// After a failure that `!` or a test has turned into 0.
    TestedFailure,
    ErrorTrap,
    /// Here a bare `exit` keeps the status from before the trap.
    ExitTrap,
}

/// How deep nested calls are followed.
const DEEPEST_CALL: usize = 2;

/// The offset of the statement that reads the wrong status.
pub(super) fn find_overwritten_status(body: &StmtSeq, text: &str) -> Option<usize> {
    // Each step has a shell of its own.
    if body
        .first()
        .is_some_and(|it| reads_status(it, text) && !it.span.slice(text).contains(['\'', '\\', '(', '`']))
    {
        return Some(0);
    }
    let functions = defined_functions(body, text);
    let search = Search {
        text,
        whole: text,
        functions: &functions,
        depth: 0,
        arguments: 0,
    };
    // At the very end, `exit` changes nothing.
    let is_end = |it: &&Stmt| matches!(&it.command, Command::Builtin(BuiltinCommand::Exit(exit)) if exit.code.is_none());
    search.block(
        &Vec::from_iter(body.iter().take_while(|it| !is_end(it))),
        Occasion::Usual,
    )
}

#[derive(Clone, Copy)]
struct Search<'t> {
    /// The command, or the code of one of its traps.
    text: &'t str,
    whole: &'t str,
    functions: &'t [(&'t str, &'t Stmt)],
    depth: usize,
    /// How many positional parameters there are at most.
    arguments: usize,
}

impl Search<'_> {
    fn block(&self, body: &[&Stmt], occasion: Occasion) -> Option<usize> {
        for (index, statement) in body.iter().enumerate() {
            let before = index.checked_sub(1).map(|it| body[it]);
            if self.misreads(statement, before, occasion) {
                return Some(statement.span.start.offset());
            }
            let inner = match occasion {
                Occasion::Failure if index > 0 => Occasion::TestedFailure,
                // A trap that has looked at the status may well end with 0.
                Occasion::ExitTrap
                    if before.is_some_and(|it| {
                        !children(it).is_empty() && it.span.slice(self.text).contains("exit")
                    }) =>
                {
                    return None;
                }
                same => same,
            };
            if let Some(at) = self.inside(statement, inner) {
                return Some(at);
            }
        }
        None
    }

    fn misreads(&self, statement: &Stmt, before: Option<&Stmt>, occasion: Occasion) -> bool {
        let name = before
            .and_then(|it| program_name(it, self.text))
            .unwrap_or_default();
        let follows_message = ["echo", "printf", "logger"].contains(&name.as_str())
            && before.is_some_and(|it| name == "logger" || !may_fail(it, self.text));
        let follows_message = follows_message
            || self.functions.iter().any(|(known, body)| {
                let last = children(body).pop().and_then(|it| program_name(it, self.whole));
                *known == name && matches!(last.as_deref(), Some("echo" | "printf" | "logger"))
            })
            || (occasion != Occasion::Usual && ["rm", "kill", "set", "trap"].contains(&name.as_str()))
            || before.is_some_and(|it| matches!(it.command, Command::Decl(_)));
        let is_gone = match before {
            None => occasion == Occasion::TestedFailure,
            Some(_) => follows_message,
        };
        let (code, is_exit) = match &statement.command {
            Command::Builtin(BuiltinCommand::Exit(it)) => (&it.code, true),
            Command::Builtin(BuiltinCommand::Return(it)) => (&it.code, false),
            _ => {
                let name = program_name(statement, self.text).unwrap_or_default();
                let decides = ["", "[", "test"].contains(&name.as_str());
                return is_gone && decides && reads_status(statement, self.text);
            }
        };
        let is_trap = matches!(occasion, Occasion::ErrorTrap | Occasion::ExitTrap);
        let follows_cleanup = occasion != Occasion::Usual && before.is_some();
        let is_missing = |word: &&str| {
            let number = word.strip_prefix('$').map(|it| it.trim_matches(['{', '}']));
            number.is_some_and(|it| it.parse().is_ok_and(|it: usize| it > self.arguments))
        };
        let code = code.as_ref().map(|it| it.span.slice(self.text));
        match code.filter(|it| !is_missing(it)).map(|it| it.trim_matches('"')) {
            _ if is_trap && !is_exit => false,
            Some("0") => is_trap && !before.is_some_and(|it| it.span.slice(self.text).contains("exit")),
            Some(code) if names_status(code) => is_gone || follows_cleanup,
            Some(_) => false,
            None if occasion == Occasion::ExitTrap => false,
            // A function prints its result and returns.
            None => follows_cleanup || (is_gone && (is_exit || before.is_none())),
        }
    }

    fn inside(&self, statement: &Stmt, occasion: Occasion) -> Option<usize> {
        let is_plain = |it: &Stmt| !is_test(it, self.text);
        let after_yes = |test: &Stmt| {
            let written = test.span.slice(self.text);
            let finds_failure =
                names_status(written) && ["-ne", "!=", "-gt"].iter().any(|it| written.contains(it));
            let is_question =
                is_bash_test(test) || matches!(program_name(test, self.text).as_deref(), Some("[" | "test"));
            if finds_failure || (test.negated && !is_question) {
                Occasion::TestedFailure
            } else {
                Occasion::Usual
            }
        };
        let branch = |body: &StmtSeq, occasion| self.block(&Vec::from_iter(body.iter()), occasion);
        match &statement.command {
            Command::Simple(_) => self.call(statement, occasion),
            Command::Compound(CompoundCommand::BraceGroup(body)) => branch(body, occasion),
            // A function is judged where it is called.
            Command::Function(_) => None,
            _ if occasion == Occasion::ExitTrap => None,
            Command::Binary(list) if !is_pipe(list.op) => {
                let right = match list.op {
                    BinaryOp::Or if is_plain(&list.left) => Occasion::Failure,
                    BinaryOp::Or => Occasion::Usual,
                    // `|| { echo failed && exit; }`
                    _ if occasion != Occasion::Usual && is_plain(&list.left) => Occasion::TestedFailure,
                    _ => after_yes(&list.left),
                };
                self.inside(&list.left, Occasion::Usual)
                    .or_else(|| self.block(&[&list.right], right))
            }
            Command::Compound(CompoundCommand::If(choice)) => {
                let mut otherwise = Occasion::Usual;
                let further = choice.elif_branches.iter().map(|(test, body)| (test, body));
                for (test, body) in [(&choice.condition, &choice.then_branch)]
                    .into_iter()
                    .chain(further)
                {
                    let last = test.last()?;
                    if let Some(at) = branch(test, Occasion::Usual).or_else(|| branch(body, after_yes(last)))
                    {
                        return Some(at);
                    }
                    otherwise = if is_plain(last) {
                        Occasion::Failure
                    } else {
                        Occasion::Usual
                    };
                }
                branch(choice.else_branch.as_ref()?, otherwise)
            }
            Command::Compound(CompoundCommand::Case(case)) => {
                case.cases.iter().find_map(|it| branch(&it.body, Occasion::Usual))
            }
            _ => self.block(&children(statement), Occasion::Usual),
        }
    }

    fn call(&self, statement: &Stmt, occasion: Occasion) -> Option<usize> {
        let name = program_name(statement, self.text).filter(|_| self.depth <= DEEPEST_CALL)?;
        let inner = Search {
            text: self.whole,
            depth: self.depth + 1,
            ..*self
        };
        if let Some((_, body)) = self.functions.iter().find(|it| it.0 == name) {
            let given = written_arguments(statement, self.text);
            let arguments = if given.concat().contains('@') {
                usize::MAX
            } else {
                given.len()
            };
            return Search { arguments, ..inner }.inside(body, occasion);
        }
        let ("trap", [code, signals @ ..]) = (name.as_str(), &written_arguments(statement, self.text)[..])
        else {
            return None;
        };
        let occasion = signals.iter().find_map(|it| match *it {
            "EXIT" | "0" => Some(Occasion::ExitTrap),
            "ERR" => Some(Occasion::ErrorTrap),
            _ => None,
        })?;
        let text = &shlex::split(code)?.concat();
        let body = parse_strictly(text).ok()?;
        Search { text, ..inner }.block(&Vec::from_iter(body.iter()), occasion)?;
        Some(statement.span.start.offset())
    }
}
