//! The shell's own variables in a command: which are set, which are read, and which hold a value.

use std::collections::HashMap;

use shuck_ast::{Command, CompoundCommand, Stmt};

use super::behind::{WrappedCommand, behind, logs_in, own_name};
use super::outcome::{numeric_operands, wrapped_program};
use super::read::parse_strictly;
use super::tree::{
    WordRole, all_statements, arithmetic_text, assignments, expanded_names, here_documents, program_name,
    range, with_inner, words, written_arguments,
};
use super::{CommandText, is_mark, read_command};
use crate::lazy_regex::LazyRegex;
use crate::value::quote;

/// The variables that a text sets in a loop, by `read`, or to something other than a value, and never expands.
pub(crate) fn find_unread_variables(text: &str) -> Vec<String> {
    let Ok(body) = parse_strictly(text) else {
        return Vec::new();
    };
    let mut set = Vec::new();
    for (statement, _) in all_statements(&body) {
        let is_alone = program_name(statement, text).as_deref() == Some("");
        let own = assignments(statement)
            .into_iter()
            .filter(|it| is_alone && !it.span.slice(text).contains(is_mark));
        set.extend(own.map(|it| it.target.name.as_str()));
        set.extend(loop_variables(statement, text));
    }
    let is_read = |name: &&str| text.contains(&format!("${name}")) || text.contains(&format!("${{{name}"));
    set.into_iter()
        .filter(|it| !is_read(it))
        .map(str::to_owned)
        .collect()
}

/// The variables that a text assigns.
pub(crate) fn find_assigned_variables(text: &str) -> Vec<String> {
    let Some(body) = text.contains('=').then(|| parse_strictly(text).ok()).flatten() else {
        return Vec::new();
    };
    // `NAME=VALUE program` sets it for that program alone.
    let statements = all_statements(&body).into_iter().map(|(it, _)| it);
    let is_alone =
        |it: &&Stmt| matches!(it.command, Command::Decl(_)) || program_name(it, text).as_deref() == Some("");
    let assigned = statements.filter(is_alone).flat_map(assignments);
    assigned.map(|it| it.target.name.to_string()).collect()
}

/// The names that a `for` or a `read` sets.
pub(super) fn loop_variables<'s>(statement: &Stmt, source: &'s str) -> Vec<&'s str> {
    match &statement.command {
        Command::Compound(CompoundCommand::For(turns)) => {
            turns.targets.iter().map(|it| it.span.slice(source)).collect()
        }
        _ if program_name(statement, source).as_deref() == Some("read") => {
            written_arguments(statement, source)
        }
        _ => Vec::new(),
    }
}

/// The variables that a text expands and does not set.
pub(crate) fn find_outer_variables(text: &str) -> Vec<String> {
    static USE: LazyRegex = LazyRegex::new(r"\$\{?([A-Za-z_][\w-]*\w|[A-Za-z_])");
    if !text.contains('$') && !text.contains("((") && !text.contains("[[") {
        return Vec::new();
    }
    let Ok(body) = parse_strictly(text) else {
        return Vec::new();
    };
    let (mut used, mut set, mut computed) = (Vec::new(), Vec::new(), Vec::new());
    for (statement, _) in all_statements(&body) {
        for (name, is_assigned) in arithmetic_names(statement, text) {
            if is_assigned { &mut computed } else { &mut used }.push(name);
        }
        set.extend(assignments(statement).iter().map(|it| it.target.name.as_str()));
        set.extend(loop_variables(statement, text));
        let documents = here_documents(statement).map(|it| it.body.span);
        for span in words(statement)
            .iter()
            .map(|(_, word)| word.span)
            .chain(documents)
        {
            used.extend(USE.captures_iter(span.slice(text)).map(|it| it[1].to_owned()));
        }
    }
    let mut seen = std::collections::HashSet::new();
    used.retain(|name| {
        seen.insert(name.clone()) && !set.contains(&name.as_str()) && !computed.contains(name)
    });
    used
}

/// The names in a statement's arithmetic, which need no `$`, each with whether it is assigned there.
fn arithmetic_names(statement: &Stmt, source: &str) -> Vec<(String, bool)> {
    /// A name outside of substitutions, and the sign after it.
    static NAME: LazyRegex = LazyRegex::new(r"\$\([^()]*\)|\$\{[^}]*\}|\b([A-Za-z]\w*) *(==|=)?");
    /// The offset and length of a slice.
    static SLICE: LazyRegex = LazyRegex::new(r"\$\{\w+(?:\[[@*]\])?:([\w( ][^}]*)\}");
    static EXPANSION: LazyRegex = LazyRegex::new(r"(?:^|[^\\])\$\(\((.*?)\)\)");
    let own = arithmetic_text(statement, source);
    let mut texts = vec![own.as_str()];
    if let Command::Compound(CompoundCommand::Conditional(test)) = &statement.command {
        let operands = numeric_operands(&test.expression, source);
        texts.extend(
            operands
                .into_iter()
                .filter_map(|at| source.get(at))
                .filter(|it| !it.contains(['(', '`', '['])),
        );
    }
    if program_name(statement, source).as_deref() == Some("let") {
        texts.extend(written_arguments(statement, source));
    }
    let slices = words(statement)
        .into_iter()
        .map(|(_, it)| it.span.slice(source))
        .filter(|it| !it.starts_with('\''))
        .map(|it| (&SLICE, it));
    let documents = here_documents(statement)
        .filter(|it| !it.delimiter.quoted)
        .map(|it| (&EXPANSION, it.body.span.slice(source)));
    for (pattern, text) in slices.chain(documents) {
        texts.extend(pattern.captures_iter(text).map(|it| it.extract::<1>().1[0]));
    }
    let found = texts.into_iter().flat_map(|it| NAME.captures_iter(it));
    found
        .filter_map(|it| {
            Some((
                it.get(1)?.as_str().to_owned(),
                it.get(2).is_some_and(|sign| sign.len() == 1),
            ))
        })
        .collect()
}

/// Whether a text runs a file or a computed text in its own shell, which may set any variable.
pub(crate) fn reads_unseen_code(text: &str) -> bool {
    let commands = read_command(&CommandText::given(text, 0)).commands;
    let mut programs = commands.iter().filter_map(|it| it.words.first()?.first());
    programs.any(|it| [".", "source", "eval"].contains(&it.as_str()))
}

/// Whether a text expands this variable, outside of single quotes and without setting it.
pub(crate) fn expands_outer(text: &str, name: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    // To a shell, `$last-good` is `$last`.
    let stem = name.split('-').next().unwrap_or(name);
    let is_named = |it: &String| it == name || it.split('-').next() == Some(name);
    let statements = all_statements(&body);
    find_outer_variables(text).iter().any(is_named)
        && !statements.iter().any(|(it, _)| may_set_any(it, text))
        && statements.iter().any(|(it, _)| {
            expanded_names(it).contains(&stem)
                || arithmetic_names(it, text).iter().any(|(used, _)| used == stem)
        })
}

fn may_set_any(statement: &Stmt, source: &str) -> bool {
    matches!(
        program_name(statement, source).as_deref(),
        Some("." | "source" | "eval")
    )
}

/// Whether a text expands a variable that nothing sets, and that is not of the environment by its capitals.
pub(crate) fn expands_unset(text: &str) -> bool {
    if !text.contains('$') {
        return false;
    }
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let statements = all_statements(&body);
    let mut sets_arguments = false;
    let mut in_functions = Vec::new();
    for (statement, _) in &statements {
        match (&statement.command, program_name(statement, text).as_deref()) {
            _ if may_set_any(statement, text) => return false,
            (_, Some("set")) => sets_arguments |= sets_positional(&written_arguments(statement, text)),
            (Command::Function(function), _) => in_functions.push(range(function.span)),
            _ => {}
        }
    }
    let is_unset = |name: &str, at: usize| {
        if name.parse::<u8>().is_ok_and(|it| it > 0) {
            return !sets_arguments && !in_functions.iter().any(|it| it.contains(&at));
        }
        name.starts_with(|it: char| it.is_ascii_lowercase())
            && !name.ends_with("_proxy")
            && !may_set(text, name)
    };
    statements.iter().any(|(statement, _)| {
        let at = statement.span.start.offset();
        expanded_names(statement).iter().any(|name| is_unset(name, at))
    })
}

/// Whether the arguments of `set` are more than options.
fn sets_positional(arguments: &[&str]) -> bool {
    let mut before = "";
    arguments.iter().any(|it| {
        let is_option = *it != "--" && (it.starts_with(['-', '+']) || before.ends_with('o'));
        before = it;
        !is_option
    })
}

/// Many commands set a variable, and each of them has its name without a `$`.
fn may_set(text: &str, name: &str) -> bool {
    let is_letter = |it: char| it.is_ascii_alphanumeric() || it == '_';
    text.match_indices(name).any(|(at, _)| {
        let (before, after) = (&text[..at], &text[at + name.len()..]);
        let is_expanded = before.ends_with('$') || (before.ends_with("${") && !after.starts_with([':', '=']));
        !is_expanded && !before.ends_with(is_letter) && !after.starts_with(is_letter)
    })
}

/// The values that would name a whole folder if they were empty, by way of a variable or an argument that nothing tests.
pub(super) fn find_held_in_paths(statements: &[(&Stmt, bool)], source: &str) -> Vec<char> {
    let mut found = Vec::new();
    for (statement, _) in statements {
        let mut reaches_path = |word: &str, name: &str, statements: &[(&Stmt, bool)], source: &str| {
            found.extend(
                lone_mark(passed_argument(word).unwrap_or(word))
                    .filter(|_| is_untested_part_of_path(name, statements, source, MOST_HOPS)),
            );
        };
        let arguments = written_arguments(statement, source);
        let assigned = assignments(statement).into_iter().map(|it| it.span.slice(source));
        // `env NAME=VALUE` assigns, too.
        for (name, value) in assigned
            .chain(
                arguments
                    .iter()
                    .copied()
                    .filter(|_| inner_program(&arguments).is_some()),
            )
            .filter_map(|it| it.split_once('='))
        {
            reaches_path(value, name, statements, source);
        }
        if let Command::Compound(CompoundCommand::For(_)) = &statement.command {
            for name in loop_variables(statement, source) {
                for (_, item) in words(statement) {
                    reaches_path(item.span.slice(source), name, statements, source);
                }
            }
        }
        let mut pass = |arguments: &[&str], statements: &[(&Stmt, bool)], source: &str| {
            for (word, number) in arguments.iter().zip(1..10) {
                reaches_path(word, &number.to_string(), statements, source);
            }
        };
        if let Some((code, [_name, rest @ ..])) = inner_program(&arguments)
            && let Ok(body) = parse_strictly(code)
        {
            pass(rest, &all_statements(&body), code);
        }
        // `sh -s VALUE <<'END'`
        if let Some(at) = arguments.iter().position(|it| *it == "-s")
            && let Some(code) = here_documents(statement)
                .next()
                .map(|it| it.body.span.slice(source))
            && let Ok(body) = parse_strictly(code)
        {
            let rest = &arguments[at + 1..];
            pass(
                rest.strip_prefix(&["--"]).unwrap_or(rest),
                &all_statements(&body),
                code,
            );
        }
        let program = program_name(statement, source).unwrap_or_default();
        if let ("set", ["--", rest @ ..]) = (program.as_str(), &arguments[..]) {
            pass(rest, statements, source);
        }
        if arguments.iter().any(|it| lone_mark(it).is_some()) {
            pass(&arguments, &function_body(&program, statements, source), source);
        }
    }
    found
}

/// The values that may reach a second shell through a function, or an array or list with `ssh`.
pub(super) fn find_passed_on(statements: &[(&Stmt, bool)], text: &CommandText) -> Vec<char> {
    let source = text.text();
    let mut found = String::new();
    let mut programs: HashMap<String, Vec<String>> = HashMap::new();
    for (statement, _) in statements {
        let arguments = written_arguments(statement, source);
        let name = words(statement)
            .first()
            .map(|(_, it)| it.span.slice(source))
            .unwrap_or_default();
        if !matches!(statement.command, Command::Simple(_)) {
            continue;
        }
        let array = name
            .trim_matches('"')
            .strip_prefix("${")
            .and_then(|it| it.strip_suffix("[@]}"));
        let items = array.and_then(|it| source.split_once(&format!("{it}=("))?.1.split(')').next());
        let mut items = items.unwrap_or_default().split_whitespace();
        if items.any(|it| own_name(it) == "ssh") {
            // The first argument is the host or the program.
            found.extend(arguments.iter().skip_while(|it| lone_mark(it).is_some()).copied());
        }
        let programs = programs
            .entry(name.to_owned())
            .or_insert_with(|| second_programs(&function_body(name, statements, source), source));
        if programs.is_empty() {
            continue;
        }
        let numbered = (1..10)
            .zip(&arguments)
            .map(|(number, it)| (number.to_string(), *it));
        // A function also sees the variables that are set after its definition.
        let assigned = statements.iter().flat_map(|(it, _)| assignments(it));
        let assigned = assigned.filter_map(|it| it.span.slice(source).split_once('='));
        for (variable, value) in numbered.chain(assigned.map(|(name, value)| (name.to_owned(), value))) {
            let is_read = |program: &String| {
                let mut expansions = EXPANSION.captures_iter(program);
                expansions.any(|it| it[1] == variable && (it[0] != **program || lone_mark(value).is_none()))
            };
            if programs.iter().any(is_read) {
                found.push_str(value);
            }
        }
    }
    // A value may itself start the second shell, as `[sh "-c"]` does.
    let mut spelled = source.to_owned();
    for (mark, ..) in text.marks() {
        let starts_shell =
            |it: &String| ["ssh", "sh", "bash", "su", "runuser", "eval"].contains(&own_name(it));
        if let Some(words) = text
            .value(mark)
            .filter(|it| it.len() > 1 && it.iter().any(starts_shell))
        {
            spelled = spelled.replace(mark, &Vec::from_iter(words.iter().map(|it| quote(it))).join(" "));
        }
    }
    if spelled != source {
        found.extend(read_command(&CommandText::given(&spelled, 0)).reread_values);
    }
    found.chars().filter(|it| is_mark(*it)).collect()
}

/// The programs that statements give to a second shell, as far as the first one expands them.
pub(super) fn second_programs(body: &[(&Stmt, bool)], source: &str) -> Vec<String> {
    let mut programs = Vec::new();
    for (statement, _) in body {
        let name = program_name(statement, source).unwrap_or_default();
        if name == "shift" {
            return Vec::new();
        }
        let written = written_arguments(statement, source);
        let expanded = written.iter().map(|it| match it.starts_with('\'') {
            true => "x".to_owned(),
            false => it.replace('"', ""),
        });
        let command = Vec::from_iter([name].into_iter().chain(expanded).map(|it| vec![it]));
        let mut wrapped = behind(&command);
        let mut reads_input = logs_in(&command, &wrapped);
        while let Some(inner) = wrapped.pop() {
            match inner {
                WrappedCommand::Words(words) if words.len() < command.len() => wrapped.extend(behind(&words)),
                WrappedCommand::Text(texts, _) => programs.extend(texts),
                WrappedCommand::Elsewhere(_, text) => programs.push(text),
                WrappedCommand::Input(_) => reads_input = true,
                _ => {}
            }
        }
        let documents = here_documents(statement).filter(|it| reads_input && it.delimiter.expands_body);
        programs.extend(documents.map(|it| it.body.span.slice(source).to_owned()));
    }
    programs
}

/// The code of `sh -c 'CODE'`, and the words after it.
fn inner_program<'a, 's>(arguments: &'a [&'s str]) -> Option<(&'s str, &'a [&'s str])> {
    let at = arguments.iter().position(|it| *it == "-c")?;
    let code = arguments.get(at + 1)?.strip_prefix('\'')?.strip_suffix('\'')?;
    Some((code, &arguments[at + 2..]))
}

/// All statements of the functions with this name.
fn function_body<'t>(name: &str, statements: &[(&'t Stmt, bool)], source: &str) -> Vec<(&'t Stmt, bool)> {
    let mut inside = Vec::new();
    for (statement, _) in statements {
        if let Command::Function(function) = &statement.command
            && function
                .header
                .entries
                .iter()
                .any(|it| it.word.span.slice(source) == name)
        {
            inside.extend(with_inner(&function.body).into_iter().map(|it| (it, false)));
        }
    }
    inside
}

/// The value that is a whole word.
fn lone_mark(word: &str) -> Option<char> {
    let mut letters = word.chars();
    letters
        .next()
        .filter(|it| is_mark(*it) && letters.next().is_none())
}

/// The argument of a word that is one substitution, and is empty if that argument is.
fn passed_argument(word: &str) -> Option<&str> {
    let code = word.trim_matches('"').strip_prefix("$(")?.strip_suffix(')')?;
    code.strip_prefix("basename ").or(code.strip_prefix("echo "))
}

/// How often a value is followed from one variable or shell into the next.
const MOST_HOPS: usize = 3;

/// Whether a word is one expansion of this variable, also inside `$(basename …)`.
fn is_made_from(word: &str, name: &str) -> bool {
    let word = passed_argument(word).unwrap_or(word);
    EXPANSION
        .captures(word)
        .is_some_and(|it| it[0] == *word && it[1] == *name)
}

fn is_untested_part_of_path(name: &str, statements: &[(&Stmt, bool)], source: &str, hops: usize) -> bool {
    let mut is_in_path = false;
    for (statement, _) in statements {
        for copy in assignments(statement).into_iter().filter(|_| hops > 0) {
            let written = copy.span.slice(source).replace('"', "");
            is_in_path |= written.split_once('=').is_some_and(|(target, value)| {
                is_made_from(value, name) && is_untested_part_of_path(target, statements, source, hops - 1)
            });
        }
        let arguments = written_arguments(statement, source);
        let trap = arguments
            .first()
            .filter(|_| program_name(statement, source).as_deref() == Some("trap"));
        let trap = trap.and_then(|it| it.strip_prefix('\'')?.strip_suffix('\''));
        if let Some(code) = trap.or(inner_program(&arguments).map(|(code, _)| code))
            && hops > 0
            && name.parse::<u8>().is_err()
            && let Ok(body) = parse_strictly(code)
        {
            is_in_path |= is_untested_part_of_path(name, &all_statements(&body), code, hops - 1);
        }
        let program = wrapped_program(statement, source).unwrap_or_default();
        let is_test = ["[", "test"].contains(&program.as_str())
            || matches!(
                statement.command,
                Command::Compound(CompoundCommand::Case(_) | CompoundCommand::Conditional(_))
            );
        let may_change = CHANGE_FILES.contains(&program.as_str())
            || source.contains("xargs")
            || matches!(statement.command, Command::Compound(CompoundCommand::For(_)));
        for (role, word) in words(statement) {
            let mut written = word.span.slice(source).replace('"', "");
            if let Some(at) = written
                .find("$(")
                .filter(|at| is_made_from(&written[*at..], name))
            {
                written.replace_range(at.., &format!("${name}"));
            }
            for found in EXPANSION.captures_iter(&written).filter(|it| it[1] == *name) {
                let whole = found.get(0).map_or(0..0, |it| it.range());
                let (before, after) = (&written[..whole.start], &written[whole.end..]);
                let touches_folder = before.ends_with(['/', '*']) || after.starts_with(['/', '*']);
                // `${name:?}` is a test, too.
                if (is_test && !touches_folder) || (found[0].contains('{') && !found[0].ends_with('}')) {
                    return false;
                }
                is_in_path |= (touches_folder && (may_change || role == WordRole::Assigned))
                    || (program == "cd" && whole.len() == written.len());
            }
        }
    }
    is_in_path
}

const CHANGE_FILES: [&str; 10] = [
    "cd", "chgrp", "chmod", "chown", "cp", "find", "ln", "mv", "rm", "rsync",
];

static EXPANSION: LazyRegex = LazyRegex::new(r"\$\{?([A-Za-z_]\w*|[1-9])([%#^,][^}$]*\}|/[^}$]*\}|\})?");
