//! Finds a loop that tries something a few times, and then goes on as if it had worked.

use shuck_ast::{BinaryOp, BuiltinCommand, Command, CompoundCommand, Stmt, StmtSeq};

use super::outcome::{ends_badly, is_test, may_fail, wrapped_program};
use super::tree::{
    all_statements, arithmetic_text, assignments, children, defined_functions, expanded_names,
    last_in_brackets, program_name, substitutions, with_inner, written_arguments,
};

pub(super) fn find_unchecked_retry(whole: &StmtSeq, source: &str) -> Option<usize> {
    if !source.contains("done") || source.trim_start().starts_with("set +e") {
        return None;
    }
    let mut statements = Vec::from_iter(all_statements(whole).into_iter().map(|(it, _)| it));
    statements.sort_by_key(|it| it.span.start.offset());
    let functions = defined_functions(whole, source);
    let fails = |it: &Stmt| {
        let name = program_name(it, source);
        let function = functions.iter().find(|it| Some(it.0) == name.as_deref());
        ends_badly(function.map_or(it, |it| it.1), source)
    };
    for statement in &statements {
        let Some(retry) = Retry::read(statement, source) else {
            continue;
        };
        let end = statement.span.end.offset();
        let mut later = &statements[statements.partition_point(|it| it.span.start.offset() < end)..];
        let fallback = statements.iter().find_map(|it| fallback_of(statement, it));
        if let Some(fallback) = fallback {
            if is_true(fallback, source) {
                continue;
            }
            // The loop ends with 0, so `done || exit 1` never runs.
            later = &later[later.partition_point(|it| it.span.start.offset() < fallback.span.end.offset())..];
        }
        let next = later
            .iter()
            .find(|it| fails(it) || is_test(it, source) || may_fail(it, source));
        let is_checked = retry
            .statements
            .iter()
            .any(|it| fails(it) || passes_failure_on(it, source))
            || next.is_some_and(|it| fails(it) || is_test(it, source) || kills(it, source))
            || later.iter().any(|it| retry.is_judged_by(it, source));
        if !is_checked {
            return Some(statement.span.start.offset());
        }
    }
    None
}

/// A loop that ends with 0 both when an attempt works and when it gives up.
struct Retry<'t> {
    statements: Vec<&'t Stmt>,
    variables: Vec<&'t str>,
}

impl<'t> Retry<'t> {
    fn read(statement: &'t Stmt, source: &'t str) -> Option<Self> {
        let Command::Compound(compound) = &statement.command else {
            return None;
        };
        let mut variables = Vec::new();
        let (body, exits) = match compound {
            CompoundCommand::For(it) => {
                variables.extend(it.targets.iter().map(|it| it.span.slice(source)));
                (&it.body, 1)
            }
            CompoundCommand::ArithmeticFor(it) => (&it.body, 1),
            CompoundCommand::While(it) => {
                (&it.body, count_tests(it.condition.last()?, BinaryOp::And, source))
            }
            CompoundCommand::Until(it) => (&it.body, count_tests(it.condition.last()?, BinaryOp::Or, source)),
            _ => return None,
        };
        let mut statements = with_inner(statement);
        for (_, inner) in statements.clone().into_iter().skip(1).flat_map(substitutions) {
            statements.extend(inner.body.iter().flat_map(with_inner));
        }
        let own = Vec::from_iter(body.iter().flat_map(outside_loops));
        let exits = exits + own.iter().filter(|it| leaves_quietly(it, source)).count();
        let has_program = |name| {
            let mut names = statements.iter().filter_map(|it| program_name(it, source));
            names.any(|it| it == name)
        };
        // A loop over items is no retry: its commands get another one in each turn.
        let has_items = has_program("read")
            || statements.iter().any(|it| {
                is_attempt(it, source) && expanded_names(it).iter().any(|it| variables.contains(it))
            });
        let repeats =
            has_program("sleep") || (!variables.is_empty() && !mentions(body.span.slice(source), &variables));
        if exits < 2 || has_items || !repeats || keeps_status(body.last()?, source) {
            return None;
        }
        for inner in &statements {
            variables.extend(assignments(inner).iter().map(|it| it.target.name.as_str()));
        }
        let counts = matches!(
            compound,
            CompoundCommand::For(_) | CompoundCommand::ArithmeticFor(_)
        ) || statements.iter().any(|it| compares_numbers(it, source));
        counts.then_some(Retry {
            statements,
            variables,
        })
    }

    /// Whether a later statement asks the loop's question again, or tests what the loop has noted.
    fn is_judged_by(&self, later: &Stmt, source: &str) -> bool {
        let decides = is_test(later, source)
            || matches!(
                later.command,
                Command::Builtin(_) | Command::Compound(CompoundCommand::Case(_))
            )
            || (matches!(later.command, Command::Simple(_)) && program_name(later, source).is_none());
        if decides && mentions(later.span.slice(source), &self.variables) {
            return true;
        }
        let question = |it: &Stmt| {
            let mut operands = written_arguments(it, source);
            operands.retain(|it| !it.starts_with('-'));
            (wrapped_program(it, source), operands)
        };
        let mut attempts = self.statements.iter().filter(|it| may_fail(it, source));
        attempts.any(|it| question(it) == question(later))
    }
}

fn is_true(statement: &Stmt, source: &str) -> bool {
    matches!(program_name(statement, source).as_deref(), Some("true" | ":"))
}

/// After the wait for a process to end, `kill -9` is the answer to a time-out.
fn kills(statement: &Stmt, source: &str) -> bool {
    wrapped_program(statement, source).is_some_and(|it| it.contains("kill"))
}

fn compares_numbers(statement: &Stmt, source: &str) -> bool {
    let text = statement.span.slice(source);
    !arithmetic_text(statement, source).is_empty()
        || [" -lt ", " -le ", " -gt ", " -ge ", " -eq "]
            .iter()
            .any(|it| text.contains(it))
}

fn is_attempt(statement: &Stmt, source: &str) -> bool {
    may_fail(statement, source)
        && !compares_numbers(statement, source)
        && !matches!(
            program_name(statement, source).as_deref(),
            Some("sleep" | "echo" | "printf" | "logger")
        )
}

fn mentions(text: &str, variables: &[&str]) -> bool {
    let mut words = text.split(|it: char| !it.is_alphanumeric() && it != '_');
    words.any(|it| variables.contains(&it))
}

/// The right side of `list`, if that is `STATEMENT || …`.
fn fallback_of<'t>(statement: &Stmt, list: &'t Stmt) -> Option<&'t Stmt> {
    match &list.command {
        Command::Binary(it) if it.op == BinaryOp::Or && std::ptr::eq(&*it.left, statement) => Some(&it.right),
        _ => None,
    }
}

/// How many tests of a loop's condition can each end it.
fn count_tests(condition: &Stmt, joint: BinaryOp, source: &str) -> usize {
    match &condition.command {
        Command::Binary(it) if it.op == joint => count_tests(&it.left, joint, source) + 1,
        _ => usize::from(!is_true(condition, source)),
    }
}

/// A statement and those inside it, without inner loops: their `break` is their own.
fn outside_loops(statement: &Stmt) -> Vec<&Stmt> {
    use CompoundCommand::{ArithmeticFor, For, Until, While};
    if let Command::Compound(For(_) | ArithmeticFor(_) | While(_) | Until(_)) = statement.command {
        return Vec::new();
    }
    let inner = children(statement).into_iter();
    inner.flat_map(outside_loops).chain([statement]).collect()
}

fn leaves_quietly(statement: &Stmt, source: &str) -> bool {
    use BuiltinCommand::{Break, Exit, Return};
    matches!(
        statement.command,
        Command::Builtin(Break(_) | Exit(_) | Return(_))
    ) && !ends_badly(statement, source)
}

/// With a final `attempt && break`, the loop has the status of its last attempt.
fn keeps_status(last: &Stmt, source: &str) -> bool {
    matches!(&last.command, Command::Binary(it)
        if it.op == BinaryOp::And && leaves_quietly(last_in_brackets(&it.right), source))
}

/// `attempt || exit`
fn passes_failure_on(statement: &Stmt, source: &str) -> bool {
    let Command::Binary(list) = &statement.command else {
        return false;
    };
    let code = match &list.right.command {
        Command::Builtin(BuiltinCommand::Exit(it)) => &it.code,
        Command::Builtin(BuiltinCommand::Return(it)) => &it.code,
        _ => return false,
    };
    list.op == BinaryOp::Or && code.as_ref().is_none_or(|it| it.span.slice(source) != "0")
}
