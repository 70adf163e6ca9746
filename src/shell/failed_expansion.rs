//! Ends a command at a failed expansion.
//!
//! After one, bash drops the command that it has read and reads the next, even under `set -e`. Braces make one command
//! of all lines. But bash must run `alias`, `shopt` or a sourced file before it reads the lines after them, so those
//! lines get braces of their own, which first test that the earlier ones reached their end.

use shuck_ast::{Stmt, StmtSeq};

use super::pipefail::{Wrapping, reads_last_argument};
use super::read::parse_strictly;
use super::tree::{defined_functions, here_documents, program_name, with_inner};

pub(super) fn group_lines(body: &StmtSeq, text: &str) -> Vec<Wrapping> {
    let may_fail = ["$((", "$[", "${", "failglob"].iter().any(|it| text.contains(it));
    if !may_fail || body.len() < 2 || !text.contains('\n') {
        return Vec::new();
    }
    let has_syntax_functions = defined_functions(body, text)
        .iter()
        .any(|(_, it)| may_change_syntax(it, text));
    let mut groups = Vec::new();
    let (mut start, mut before) = (0, "{ ".to_owned());
    let mut needs_break = false;
    for (statement, next) in body.iter().zip(body.iter().skip(1)) {
        needs_break |= has_syntax_functions || may_change_syntax(statement, text);
        let next_line = first_line(next, text);
        let reads_last_command = |code: &str| code.contains("PIPESTATUS") || reads_last_argument(code);
        if !needs_break
            || next_line <= statement.span.start.offset()
            || reads_last_command(next.span.slice(text))
        {
            continue;
        }
        let lines = text[start..next_line].trim_end_matches('\n');
        let Ok(group) = parse_strictly(lines) else {
            continue;
        };
        if lines.ends_with('\\') {
            continue;
        }
        let has_document = group
            .iter()
            .flat_map(with_inner)
            .any(|it| here_documents(it).next().is_some());
        let last_line = lines.rsplit('\n').next().unwrap_or_default().trim();
        let needs_own_line = has_document
            || last_line.is_empty()
            || last_line.contains('#')
            || last_line.ends_with([';', '&']);
        // A `;` keeps the numbers of later lines.
        let separator = if needs_own_line { "\n" } else { "; " };
        let after = format!("{separator}_qs=$? _qg={start}; }}");
        groups.push(Wrapping {
            at: start..start + lines.len(),
            before,
            after,
        });
        before = format!("{{ [ \"${{_qg-}}\" = {start} ] || exit 1; (exit $_qs) && :; ");
        (start, needs_break) = (next_line, false);
    }
    groups.push(Wrapping {
        at: start..text.len(),
        before,
        after: "\n\n}".to_owned(),
    });
    groups
}

fn may_change_syntax(statement: &Stmt, text: &str) -> bool {
    with_inner(statement).into_iter().any(|it| {
        let name = program_name(it, text).unwrap_or_default();
        [".", "alias", "eval", "shopt", "source", "unalias"].contains(&name.as_str())
    })
}

/// Where the first line of a statement begins. The parser's span may lack the opening brackets of a block.
fn first_line(statement: &Stmt, text: &str) -> usize {
    let earlier = text[..statement.span.start.offset()]
        .trim_end_matches(|it: char| it.is_whitespace() || "({".contains(it));
    let start = text.len() - text[earlier.len()..].trim_start().len();
    text[..start].rfind('\n').map_or(0, |it| it + 1)
}
