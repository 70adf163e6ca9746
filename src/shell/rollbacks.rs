//! Finds the changes that a command makes because it is failing, as in `verify || { rollback; exit 1; }`.

use shuck_ast::{BinaryOp, Command, CompoundCommand, Stmt};

use super::extent::extent;
use super::only_looks;
use super::outcome::{ends_badly, wrapped_program};
use super::read::parse_strictly;
use super::tree::{all_statements, defined_functions, last_in_brackets, with_inner, written_arguments};

/// Commands that only report a failure, or change only their own shell.
const MESSENGERS: [&str; 8] = ["", "local", "logger", "mail", "sendmail", "set", "trap", "wall"];

/// The first command of a failure handler that may change something.
pub(crate) fn find_rollback(text: &str) -> Option<String> {
    let body = parse_strictly(text).ok()?;
    let statements = Vec::from_iter(all_statements(&body).into_iter().map(|(it, _)| it));
    let functions = defined_functions(&body, text);
    let find_function = |name: &str| Some(functions.iter().find(|it| it.0 == name)?.1);
    let mut handlers: Vec<(Vec<&Stmt>, bool)> = Vec::new();
    for statement in &statements {
        match &statement.command {
            Command::Binary(list) if list.op == BinaryOp::Or => handlers.push((vec![&list.right], false)),
            Command::Compound(CompoundCommand::If(choice)) => {
                let further = choice.elif_branches.iter().map(|it| &it.1);
                let branches = further.chain([&choice.then_branch]).chain(&choice.else_branch);
                // `if [ $status != 0 ]; then …; fi; exit $status`
                let exits_later = text[..statement.span.start.offset()].contains("=$?")
                    && body.last().is_some_and(|it| ends_badly(it, text));
                handlers.extend(branches.map(|it| (it.iter().collect(), exits_later)));
            }
            _ if wrapped_program(statement, text).as_deref() == Some("trap") => {
                let [code, signals @ ..] = &written_arguments(statement, text)[..] else {
                    continue;
                };
                let code = shlex::split(code).unwrap_or_default().concat();
                if !signals.contains(&"ERR") || code == "-" {
                    continue;
                }
                if let Some(function) = code.split(' ').next().and_then(find_function) {
                    handlers.push((vec![function], true));
                } else if let Ok(inner) = parse_strictly(&code)
                    && all_statements(&inner).iter().any(|(it, _)| may_revert(it, &code))
                {
                    return Some(code);
                }
            }
            _ => {}
        }
    }
    for (handler, follows_failure) in handlers {
        let calls_failure = |it: &Stmt| {
            let function = wrapped_program(it, text).and_then(|it| find_function(&it));
            function.is_some_and(|it| always_fails(it, &|it| ends_badly(it, text)))
        };
        let is_failure = |it: &Stmt| ends_badly(it, text) || calls_failure(it);
        let fails = handler.last().is_some_and(|it| always_fails(it, &is_failure));
        let mut commands = Vec::new();
        for command in handler.iter().flat_map(|it| with_inner(it)) {
            match wrapped_program(command, text).and_then(|it| find_function(&it)) {
                Some(function) => commands.extend(with_inner(function)),
                None => commands.push(command),
            }
        }
        if (follows_failure || fails)
            && let Some(change) = commands.iter().find(|it| may_revert(it, text))
        {
            return Some(command_of(change, text).to_owned());
        }
    }
    None
}

fn always_fails(statement: &Stmt, is_failure: &dyn Fn(&Stmt) -> bool) -> bool {
    let fails = |it: &Stmt| always_fails(it, is_failure);
    let last = last_in_brackets(statement);
    match &last.command {
        Command::Binary(list) => fails(&list.right) && (list.op == BinaryOp::And || fails(&list.left)),
        Command::Compound(CompoundCommand::If(choice)) => {
            let otherwise = choice.else_branch.as_ref().and_then(|it| it.last());
            otherwise.is_some_and(fails) && choice.then_branch.last().is_some_and(fails)
        }
        _ => is_failure(last),
    }
}

fn may_revert(statement: &Stmt, text: &str) -> bool {
    let Some(name) = wrapped_program(statement, text) else {
        return false;
    };
    let command = command_of(statement, text);
    let is_logged = command.contains(">>") || command.contains("tee -a") || command.contains(">&2");
    let is_message = ["date", "echo", "printf", "tee"].contains(&name.as_str())
        && (is_logged || (statement.redirects.is_empty() && name != "tee"));
    !is_message && !MESSENGERS.contains(&name.as_str()) && !only_looks(command)
}

fn command_of<'t>(statement: &Stmt, text: &'t str) -> &'t str {
    extent(statement, text).map_or(statement.span.slice(text), |at| &text[at])
}
