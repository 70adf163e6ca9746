//! The values that name the item which a removing loop of the shell spares. If one is empty, the loop spares nothing.

use shuck_ast::{BinaryOp, Command, CompoundCommand, Stmt};

use super::is_mark;
use super::outcome::wrapped_program;
use super::removal::removes_folders;
use super::tree::{with_inner, written_arguments};
use super::variables::loop_variables;
use crate::lazy_regex::LazyRegex;

/// A variable and a value on the two sides of `=` or `!=`, in a test without its double quotes.
static COMPARISON: LazyRegex = LazyRegex::new(
    r"^(?:\[+|test) x?(?:\$(?:\([^)]*\)|\S+) [=!]?= x?\p{Co}|\p{Co} [=!]?= x?\$(?:\([^)]*\)|\S+))(?: |$)",
);

/// With such a test, the author expects an empty value.
static TEST_FOR_EMPTY: LazyRegex = LazyRegex::new(r#" -[nzde] \p{Co}|\p{Co} [=!]?= (""|'')"#);

pub(super) fn find_spared_values(statements: &[(&Stmt, bool)], source: &str) -> Vec<char> {
    let mut found = Vec::new();
    for (turns, _) in statements {
        let head = match &turns.command {
            Command::Compound(CompoundCommand::For(_)) => *turns,
            Command::Compound(CompoundCommand::While(it)) if it.condition.len() == 1 => &it.condition[0],
            _ => continue,
        };
        let [.., item] = loop_variables(head, source)[..] else {
            continue;
        };
        let names_item =
            |text: &str| text.contains(&format!("${item}")) || text.contains(&format!("${{{item}"));
        let removes = |statement: &Stmt| {
            with_inner(statement)
                .iter()
                .any(|it| takes_away(it, source) && names_item(&written_arguments(it, source).concat()))
        };
        if !removes(turns) || TEST_FOR_EMPTY.is_match(source) {
            continue;
        }
        for statement in with_inner(turns) {
            let (test, removes_at_yes) = match &statement.command {
                Command::Binary(list) => (&*list.left, removes(&list.right) == (list.op == BinaryOp::And)),
                Command::Compound(CompoundCommand::If(branch)) => match branch.condition.last() {
                    Some(test) => (test, branch.then_branch.iter().any(removes)),
                    None => continue,
                },
                Command::Compound(CompoundCommand::Case(case))
                    if names_item(case.word.span.slice(source)) =>
                {
                    let kept = case.cases.iter().filter(|it| !it.body.iter().any(removes));
                    let patterns = kept.flat_map(|it| &it.patterns);
                    found.extend(patterns.flat_map(|it| it.span.slice(source).chars()));
                    continue;
                }
                _ => continue,
            };
            let test = test.span.slice(source).replace('"', "");
            if let Some(sides) = COMPARISON.captures(&test).filter(|it| names_item(&it[0]))
                && !reads_content(&sides[0])
                && sides[0].contains(" != ") == removes_at_yes
            {
                found.extend(sides[0].chars());
            }
        }
    }
    found.retain(|it| is_mark(*it));
    found
}

/// Whether a statement removes or moves its arguments, or prints them for `xargs rm`.
fn takes_away(statement: &Stmt, source: &str) -> bool {
    static PIPED: LazyRegex = LazyRegex::new(r"done *\|[^\n;]*xargs [^\n;|]*\brm\b");
    match wrapped_program(statement, source).as_deref() {
        Some("mv" | "rm") => true,
        Some("find") => written_arguments(statement, source).contains(&"-delete"),
        Some("echo" | "printf") => statement.redirects.is_empty() && PIPED.is_match(source),
        _ => removes_folders(statement, source),
    }
}

/// Whether a test compares what a file holds, which may well have several lines.
fn reads_content(test: &str) -> bool {
    ["$(cat ", "$(head ", "$(tail ", "$(<"]
        .iter()
        .any(|it| test.contains(it))
}
