//! Finds a loop that tries something a few times, and then goes on as if it had worked.

use shuck_ast::{BinaryOp, BuiltinCommand, Command, CompoundCommand, Stmt, StmtSeq};

use super::outcome::{ends_badly, is_test, may_fail, wrapped_program};
use super::tree::{
    WordRole, all_statements, arithmetic_text, assignments, children, defined_functions, expanded_names,
    last_in_brackets, program_name, substitutions, with_inner, words, written_arguments,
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
        let has =
            |outer: &Stmt, is_wanted: &dyn Fn(&Stmt) -> bool| with_inner(outer).into_iter().any(is_wanted);
        let next = later
            .iter()
            .find(|it| has(it, &|it| fails(it) || is_test(it, source) || may_fail(it, source)));
        let is_conditional = |inner: &Stmt| {
            later
                .iter()
                .flat_map(|it| children(it))
                .any(|it| std::ptr::eq(it, inner))
        };
        let is_checked = has(statement, &|it| fails(it) || passes_failure_on(it, source))
            || next.is_some_and(|it| {
                is_test(it, source)
                    || fails(it)
                    || has(it, &|it| kills(it, source))
                    || (has(it, &fails) && has(it, &|it| is_test(it, source)))
            })
            || later.iter().any(|it| {
                retry.is_judged_by(it, source)
                    || (retry.leaves_on_success && fails(it) && !is_conditional(it))
            });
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
    /// With `exit 0` or `return`, all that follows the loop is for its failure.
    leaves_on_success: bool,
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
        let has_items =
            has_program("read") || statements[1..].iter().any(|it| works_on(it, &variables, source));
        let repeats = has_program("sleep")
            || (!variables.is_empty() && statements.iter().any(|it| is_attempt(it, source)));
        let is_for = matches!(
            compound,
            CompoundCommand::For(_) | CompoundCommand::ArithmeticFor(_)
        );
        if exits < 2 || has_items || !repeats || keeps_status(body.last()?, source) {
            return None;
        }
        for inner in &statements {
            variables.extend(assignments(inner).iter().map(|it| it.target.name.as_str()));
        }
        let counts = is_for || statements.iter().any(|it| compares_numbers(it, source));
        counts.then_some(Retry {
            statements,
            variables,
            leaves_on_success: own.iter().any(|it| {
                leaves_quietly(it, source)
                    && !matches!(it.command, Command::Builtin(BuiltinCommand::Break(_)))
            }),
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

/// Whether a statement takes one of these variables for more than a count or the name of a log.
fn works_on(statement: &Stmt, variables: &[&str], source: &str) -> bool {
    let is_passed_on = !assignments(statement).is_empty()
        || matches!(statement.command, Command::Compound(CompoundCommand::Case(_)));
    let mut used = words(statement).into_iter().filter(|it| it.0 != WordRole::Target);
    (is_attempt(statement, source) || is_passed_on)
        && expanded_names(statement).iter().any(|it| variables.contains(it))
        && used.any(|it| mentions(it.1.span.slice(source), variables))
}

fn mentions(text: &str, variables: &[&str]) -> bool {
    let mut words = text.split(|it: char| !it.is_alphanumeric() && it != '_');
    words.any(|it| variables.contains(&it))
}

/// The right side of `list`, if that is `STATEMENT || …`.
fn fallback_of<'t>(statement: &Stmt, list: &'t Stmt) -> Option<&'t Stmt> {
    let Command::Binary(list) = &list.command else {
        return None;
    };
    let last = match &list.left.command {
        Command::Binary(earlier) => &earlier.right,
        _ => &list.left,
    };
    (list.op == BinaryOp::Or && std::ptr::eq(&**last, statement)).then_some(&list.right)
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

/// With a final `attempt && break` or `[ $i -lt 3 ] && sleep 1`, the last turn fails the loop.
fn keeps_status(last: &Stmt, source: &str) -> bool {
    matches!(&last.command, Command::Binary(it)
        if it.op == BinaryOp::And && leaves_quietly(last_in_brackets(&it.right), source) != compares_numbers(&it.left, source))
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
