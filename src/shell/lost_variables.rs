//! Finds a variable that loses its value before the text reads it.

use shuck_ast::{Command, CompoundCommand, Stmt, StmtSeq};

use super::tree::{
    all_statements, arithmetic_text, assignments, defined_functions, expanded_names, flatten, is_pipe,
    program_name, runs_unseen_code, with_inner,
};

/// The offset of the assignment.
pub(super) fn find_lost_variable(body: &StmtSeq, text: &str) -> Option<usize> {
    let statements = Vec::from_iter(all_statements(body).into_iter().map(|(it, _)| it));
    let blocks = statements.iter().filter_map(|it| match &it.command {
        Command::Compound(CompoundCommand::BraceGroup(body) | CompoundCommand::Subshell(body)) => Some(body),
        Command::Compound(CompoundCommand::For(turns)) => Some(&turns.body),
        Command::Compound(CompoundCommand::While(turns)) => Some(&turns.body),
        Command::Compound(CompoundCommand::If(choice)) => Some(&choice.then_branch),
        _ => None,
    });
    let has_unseen_code = statements.iter().any(|it| runs_unseen_code(it, text));
    let functions = defined_functions(body, text);
    if !has_unseen_code
        && let Some(at) = blocks
            .chain([body])
            .find_map(|it| find_unread_status(it, &functions, text))
    {
        return Some(at);
    }
    for statement in &statements {
        let lost = match &statement.command {
            Command::Binary(pipe) if is_pipe(pipe.op) && !text.contains("lastpipe") => set_in_pipe(statement),
            Command::Compound(CompoundCommand::For(turns)) => set_in_each_turn(statement, &turns.body, text),
            Command::Compound(CompoundCommand::ArithmeticFor(turns)) => {
                set_in_each_turn(statement, &turns.body, text)
            }
            Command::Compound(CompoundCommand::While(turns)) => {
                set_in_each_turn(statement, &turns.body, text)
            }
            _ => continue,
        };
        for (name, at) in lost {
            let later = statements
                .iter()
                .filter(|it| it.span.start.offset() >= statement.span.end.offset());
            let uses = later.filter(|it| reads(it, name, text) || sets(it, name, text));
            if uses
                .min_by_key(|it| it.span.start.offset())
                .is_some_and(|it| reads(it, name, text))
            {
                return Some(at);
            }
        }
    }
    None
}

/// A saved status that nothing reads, or that the block replaces first.
fn find_unread_status(block: &StmtSeq, functions: &[(&str, &Stmt)], text: &str) -> Option<usize> {
    let is_saving = |statement: &Stmt| {
        statement
            .span
            .slice(text)
            .trim_end_matches([';', ' ', '\n'])
            .ends_with("=$?")
    };
    for (index, statement) in block.iter().enumerate().filter(|(_, it)| is_saving(it)) {
        let [saved] = assignments(statement)[..] else {
            continue;
        };
        let (name, at) = (saved.target.name.as_str(), saved.span.start.offset());
        let calls_function = |it: &Stmt| {
            program_name(it, text).is_some_and(|called| functions.iter().any(|it| it.0 == called))
        };
        let may_read = |it: &&Stmt| {
            has_name(it.span.slice(text), name) || with_inner(it).into_iter().any(calls_function)
        };
        let is_replaced = block
            .iter()
            .skip(index + 1)
            .find(may_read)
            .is_some_and(|it| is_saving(it) && sets(it, name, text));
        if is_replaced || !(has_name(&text[..at], name) || has_name(&text[saved.span.end.offset()..], name)) {
            return Some(at);
        }
    }
    None
}

/// Each part of a pipe has a shell of its own.
fn set_in_pipe(pipe: &Stmt) -> Vec<(&str, usize)> {
    let mut parts = Vec::new();
    flatten(pipe, &mut parts, &mut Vec::new());
    // Whoever writes `( )` expects that.
    parts.retain(|it| matches!(&it.command, Command::Compound(block) if !matches!(block, CompoundCommand::Subshell(_))));
    let inner = parts.into_iter().flat_map(with_inner);
    let plain = inner.filter(|it| matches!(&it.command, Command::Simple(it) if it.args.is_empty()));
    Vec::from_iter(
        plain
            .flat_map(assignments)
            .map(|it| (it.target.name.as_str(), it.span.start.offset())),
    )
}

/// The statuses and job ids that each turn saves, unless the loop reads them or may end early.
fn set_in_each_turn<'s>(whole: &Stmt, body: &'s StmtSeq, text: &str) -> Vec<(&'s str, usize)> {
    let mut found = Vec::new();
    for assignment in body.iter().flat_map(assignments) {
        let name = assignment.target.name.as_str();
        let value = assignment.span.slice(text).strip_prefix(name);
        let is_used = |it: &&Stmt| reads(it, name, text) || matches!(it.command, Command::Builtin(_));
        if matches!(value, Some("=$?" | "=$!")) && !with_inner(whole).iter().any(is_used) {
            found.push((name, assignment.span.start.offset()));
        }
    }
    found
}

fn reads(statement: &Stmt, name: &str, text: &str) -> bool {
    expanded_names(statement).contains(&name) || has_name(&arithmetic_text(statement, text), name)
}

fn sets(statement: &Stmt, name: &str, text: &str) -> bool {
    let head = statement
        .span
        .slice(text)
        .split([';', '\n'])
        .next()
        .unwrap_or_default();
    assignments(statement)
        .iter()
        .any(|it| it.target.name.as_str() == name)
        || ((head.starts_with("for ") || has_name(head, "read")) && has_name(head, name))
}

fn has_name(code: &str, name: &str) -> bool {
    code.split(|it: char| !it.is_alphanumeric() && it != '_')
        .any(|it| it == name)
}
