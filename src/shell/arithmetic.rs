//! Stops a command before `[[ ]]` or `(( ))` takes a word for a number.

use std::ops::Range;

use shuck_ast::{Command, CompoundCommand, Stmt};

use super::outcome::numeric_operands;
use super::pipefail::Wrapping;

/// bash answers no if it cannot read a number such as `95.5`. So a subshell tries to read it first.
/// Scripts rely on an empty text being 0, so that is refused only where it would be the answer to a guard.
pub(super) fn arithmetic_checks(statement: &Stmt, text: &str, is_answer: bool) -> Vec<Wrapping> {
    let mut wrappings = Vec::new();
    match &statement.command {
        Command::Compound(CompoundCommand::Conditional(test)) => {
            let operands = numeric_operands(&test.expression, text).into_iter();
            let is_surely_whole = |it: &str| {
                ["$?", "$#", "${#", "$(("]
                    .iter()
                    .any(|start| it.trim_start_matches('"').starts_with(start))
            };
            let may_be_text = |at: &Range<usize>| {
                text.get(at.clone()).is_some_and(|it| {
                    is_variable_name(it) || (it.contains(['$', '`']) && !is_surely_whole(it))
                })
            };
            for at in operands.filter(may_be_text) {
                let written = text[at.clone()].trim_matches('"');
                let name = written
                    .strip_prefix('$')
                    .unwrap_or(written)
                    .trim_matches(['{', '}']);
                // A counter that is not set yet is meant as 0.
                let value = if is_variable_name(name) {
                    format!("${{{name}-0}}")
                } else {
                    "$_qv".to_owned()
                };
                wrappings.push(Wrapping {
                    at,
                    before: "\"$(_qv=".to_owned(),
                    after: format!(
                        " || :; ((_qv, 1)) && {} || _q 126 '[[ without a number'; printf %s \"$_qv\")\"",
                        test_number(&value, is_answer && !written.contains(":-"))
                    ),
                });
            }
        }
        Command::Compound(CompoundCommand::Arithmetic(sum)) => {
            let written = sum.span.slice(text).trim_end();
            // A substitution would run twice.
            if let Some(open) = written.strip_suffix("))").filter(|it| it.starts_with("(("))
                && !["$(", "`", "$?"].iter().any(|it| open.contains(it))
            {
                let start = sum.span.start.offset();
                let names = open.split(|it: char| !it.is_ascii_alphanumeric() && it != '_');
                let compares = open.contains(['<', '>']) && !open.contains(['{', '[', '#']);
                let tests = names.filter(|it| compares && is_variable_name(it));
                let tests = String::from_iter(
                    tests.map(|it| format!("{} && ", test_number(&format!("${{{it}-0}}"), is_answer))),
                );
                wrappings.push(Wrapping {
                    at: start..start + written.len(),
                    before: format!("{{ {tests}( {open}, 1)) ) || _q 126 '(( without a number'; "),
                    after: "; }".to_owned(),
                });
            }
        }
        _ => {}
    }
    wrappings
}

/// Shell code that says no to a word such as `null`, which bash would read as 0.
fn test_number(value: &str, needs_text: bool) -> String {
    let empty = if needs_text {
        String::new()
    } else {
        format!("-z {value} || ")
    };
    format!("[[ {empty}{value} == [0-9]* || {value} == *[!A-Za-z0-9_]* || -v {value} ]]")
}

fn is_variable_name(text: &str) -> bool {
    text.starts_with(|it: char| it.is_ascii_alphabetic() || it == '_')
        && text.chars().all(|it| it.is_ascii_alphanumeric() || it == '_')
}
