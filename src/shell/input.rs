//! Who reads a command's standard input: a shell that waits for a person, or a program that takes another's lines.

use shuck_ast::{Command, CompoundCommand, RedirectKind, Stmt, StmtSeq, StmtTerminator};

use super::behind::{WrappedCommand, behind, logs_in, own_name};
use super::extent::extent;
use super::outcome::wrapped_commands;
use super::read::{parse_strictly, read_command};
use super::tree::{
    all_statements, children, defined_functions, has_option, is_pipe, program_name, substitutions,
};
use super::{CommandText, Word};

/// Whether a command gives its standard input to a shell, as that shell's program.
pub(crate) fn reads_program(text: &CommandText) -> bool {
    let commands = read_command(text).commands;
    commands
        .iter()
        .any(|it| is_shell(&it.words) && it.fed_by.is_empty() && it.input.is_empty())
}

/// Whether that shell is `sh`.
pub(crate) fn sh_reads_program(text: &CommandText) -> bool {
    let commands = read_command(text).commands;
    commands
        .iter()
        .any(|it| matches!(behind(&it.words)[..], [WrappedCommand::Input(super::Dialect::Sh)]))
}

fn is_shell(words: &[Word]) -> bool {
    let behind = behind(words);
    logs_in(words, &behind) || matches!(behind[..], [WrappedCommand::Input(_)])
}

/// Whether more follows a line such as `sudo -i` or `su - app`, after which a person would type into the new shell.
pub(crate) fn has_bare_login(text: &str) -> bool {
    has_early_reader(text, |commands| {
        let Some(at) = commands.iter().position(|it| is_shell(it)) else {
            return false;
        };
        let words = Vec::from_iter(commands[at].iter().map(|it| it[0].as_str()));
        match (own_name(words[0]), &behind(&commands[at])[..]) {
            _ if words.iter().any(|it| *it == "--version" || it.ends_with(".sh")) => false,
            ("ssh", []) => !"fGNOQTVW".chars().any(|it| has_option(&words, it)),
            ("ssh" | "at" | "batch", _) => false,
            // A plain `sh`, or one with `-s`, is written for its input.
            (_, [WrappedCommand::Input(_)]) => at > 0 && !has_option(&words, 's'),
            _ => true,
        }
    })
}

/// Whether a program takes the lines that are meant for a `while read` loop, or for a shell in a here-document.
pub(crate) fn swallows_lines(text: &CommandText) -> bool {
    let source = text.text();
    if !source.contains("read ") && !source.contains("<<") {
        return false;
    }
    let Ok(body) = parse_strictly(source) else {
        return false;
    };
    let has = |part, wanted: fn(&[Vec<Word>]) -> bool| {
        readers(part, &body, source)
            .iter()
            .any(|it| wanted(&wrapped_commands(it, source)))
    };
    let in_loop = all_statements(&body).iter().any(|(it, _)| {
        matches!(&it.command, Command::Compound(CompoundCommand::While(turns))
            if has(turns.condition.as_slice(), reads_line) && has(turns.body.as_slice(), forwards_input))
    });
    let shells = read_command(text)
        .commands
        .into_iter()
        .filter(|it| is_shell(&it.words));
    in_loop || shells.flat_map(|it| it.input).any(|it| swallows_program(&it))
}

/// The same for a program that a shell reads from its standard input.
pub(crate) fn swallows_program(program: &str) -> bool {
    let Ok(body) = parse_strictly(program) else {
        return false;
    };
    // The shell reads a whole line, and a whole block, before it runs any of it.
    let begins_line = |it: &Stmt| {
        let before = program.get(..it.span.start.offset()).unwrap_or_default();
        before.trim_end_matches([' ', '\t', '(', '{']).ends_with('\n')
    };
    let last = body.as_slice().iter().rposition(begins_line).unwrap_or(0);
    readers(&body.as_slice()[..last], &body, program)
        .iter()
        .any(|it| {
            let commands = wrapped_commands(it, program);
            let is_bare_cat = matches!(&commands[..], [only] if only.len() == 1 && only[0][0] == "cat")
                && !program.contains(">(cat");
            forwards_input(&commands) || reads_line(&commands) || is_bare_cat
        })
}

fn reads_line(commands: &[Vec<Word>]) -> bool {
    let words = Vec::from_iter(commands.iter().flatten().map(|it| it[0].as_str()));
    words.first() == Some(&"read") && !has_option(&words, 'u')
}

/// Whether a program drains its input to pass it on, whether or not the command at the other end wants any.
fn forwards_input(commands: &[Vec<Word>]) -> bool {
    let Some(command) = commands.last().filter(|it| !is_shell(it)) else {
        return false;
    };
    let words = Vec::from_iter(command.iter().map(|it| it[0].as_str()));
    match behind(command).first() {
        Some(WrappedCommand::Elsewhere(_, text)) => {
            let whole = words.join(" ");
            let own = Vec::from_iter(
                whole
                    .trim_end_matches(text.as_str())
                    .split(' ')
                    .filter(|it| !it.contains('=')),
            );
            !has_option(&own, 'n')
                && !has_option(&own, 'f')
                && !text.starts_with("-n ")
                && !whole.contains("StdinNull")
        }
        Some(WrappedCommand::Contained(inner) | WrappedCommand::InPod(inner)) => {
            let own = &words[..words.len().saturating_sub(inner.len())];
            if has_option(own, 'd') {
                return false;
            }
            has_option(own, 'i')
                || own
                    .iter()
                    .any(|it| ["--interactive", "--stdin", "compose", "lxc"].contains(it))
        }
        _ => false,
    }
}

/// Whether such a command gets the input of a text, and is not its last one.
fn has_early_reader(text: &str, is_wanted: impl Fn(&[Vec<Word>]) -> bool) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let starts = all_statements(&body)
        .into_iter()
        .map(|(it, _)| it.span.start.offset());
    let last = starts.max().unwrap_or(0);
    readers(body.as_slice(), &body, text)
        .iter()
        .filter(|it| is_wanted(&wrapped_commands(it, text)))
        .any(|it| {
            let end = extent(it, text).map_or(text.len(), |it| it.end);
            let between = text.get(end..last).unwrap_or_default();
            between.contains(['\n', ';']) || between.contains("&&")
        })
}

/// The simple commands that inherit the input of a part of a text.
fn readers<'t>(part: &'t [Stmt], whole: &'t StmtSeq, source: &'t str) -> Vec<&'t Stmt> {
    use RedirectKind::{DupInput, HereDoc, HereDocStrip, HereString, Input};
    let mut functions = defined_functions(whole, source);
    let (mut pending, mut found) = (Vec::from_iter(part.iter()), Vec::new());
    while let Some(statement) = pending.pop() {
        let has_own_input = statement.redirects.iter().any(|it| {
            it.fd.is_none_or(|fd| fd == 0)
                && matches!(it.kind, Input | DupInput | HereDoc | HereDocStrip | HereString)
        });
        if has_own_input || matches!(statement.terminator, Some(StmtTerminator::Background(_))) {
            continue;
        }
        pending.extend(substitutions(statement).iter().flat_map(|(_, it)| it.body.iter()));
        match &statement.command {
            Command::Function(_) => {}
            Command::Binary(pipe) if is_pipe(pipe.op) => pending.push(&pipe.left),
            Command::Simple(_) => {
                let name = program_name(statement, source).unwrap_or_default();
                pending.extend(functions.extract_if(.., |it| it.0 == name).map(|it| it.1));
                found.push(statement);
            }
            _ => pending.extend(children(statement)),
        }
    }
    found
}
