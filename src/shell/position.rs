//! Where each value stands in a command. Quotes keep a value text only in a word that one shell reads once.

use std::collections::BTreeMap;

use shuck_ast::{BinaryOp, Command, CompoundCommand, PatternPart, Stmt, Word, WordPart, WordPartNode};

use super::behind::{passes_through_sudo_shell, split_program};
use super::echo::{has_sure_echo, relies_on_echo};
use super::outcome::{numeric_operands, opened_file, wrapped_program};
use super::read::{parse_strictly, read_command};
use super::receivers::Receiver;
use super::removal::{find_removed_values, removes_folders};
use super::spared::find_spared_values;
use super::text::derived_mark;
use super::tree::{
    WordRole, all_statements, arithmetic_text, assignments, has_option, here_documents, patterns,
    program_name, range, with_inner, words, written_arguments,
};
use super::variables::{find_held_in_paths, find_passed_on};
use super::widening::{find_held_filters, widens_if_empty};
use super::{CommandText, UNKNOWN, is_mark};
use crate::diagnostic::Span;
use crate::lazy_regex::LazyRegex;
use crate::value::{Echo, Hazard, Placement};

/// A line of a configuration with one bare value, unless that follows a label such as `log:`.
static LINE_FORMAT: LazyRegex =
    LazyRegex::new(r#"^['"]([-\w =:./]*%s[-\w =:./;,]+|[-\w =:./]*[-\w=./] *%s)(\\n|\n)['"]$"#);

/// What makes bash read a text as arithmetic, or as the name of a variable.
static EVALUATION: LazyRegex = LazyRegex::new(
    r"\(\(|\[\[|\$\[|\[ +-v|\b(let|declare|typeset|local|read|unset|printf +-v|test +-v) |\$\{(!|\w+[:\[])",
);

/// bash reads the value after `declare -a name=` again, as a list in brackets.
static ARRAY_DECLARATION: LazyRegex = LazyRegex::new(r"\b(declare|local|typeset) +-[aA] +\w+=$");

/// The start of `${name:OFFSET:LENGTH}`.
static SUBSTRING: LazyRegex = LazyRegex::new(r"^\$\{\w+:([^-=+?}][^}]*)?$");

/// The placement of each value of a text, by where the value is written. Empty if no shell can read the text.
pub(crate) fn place_values(text: &CommandText) -> Vec<(Span, Placement)> {
    let source = text.text();
    let marks = text.marks();
    if marks.is_empty() {
        return Vec::new();
    }
    let Ok(body) = parse_strictly(source) else {
        return Vec::new();
    };
    let mut found: BTreeMap<char, Placement> = BTreeMap::new();
    let statements = all_statements(&body);
    let globs = statements.iter().flat_map(|(it, _)| patterns(it));
    let globs = String::from_iter(globs.map(|it| it.span.slice(source)));
    let relies_on_echo = relies_on_echo(&body, text);
    // A value also reaches `echo` through a variable of the shell.
    let other_echo = if has_sure_echo(&body, source) {
        Echo::Bash
    } else {
        Echo::Own
    };
    let reading = read_command(&text.without_values());
    let for_login = reading
        .commands
        .iter()
        .filter(|it| passes_through_sudo_shell(&split_program(&it.words)));
    let for_login = Vec::from_iter(for_login.flat_map(|it| it.words.iter().flatten()));
    let mut reread = reading.reread_values;
    let relays = Vec::from_iter(statements.iter().filter_map(|(it, _)| relay_name(it, source)));
    let has_eval = statements
        .iter()
        .any(|(it, _)| program_name(it, source).as_deref() == Some("eval"));
    let mut held_in_paths = find_held_in_paths(&statements, source);
    held_in_paths.extend(find_removed_values(&statements, source));
    let spared = find_spared_values(&statements, source);
    held_in_paths.extend(&spared);
    held_in_paths.extend(find_held_filters(&statements, source));
    let passed_on = find_passed_on(&statements, text);
    let mut arithmetic = String::new();
    for &(statement, in_backticks) in &statements {
        arithmetic += &arithmetic_text(statement, source);
        let is_relay = |name: String| relays.contains(&name.as_str()) || (name == "set" && has_eval);
        if program_name(statement, source).is_some_and(is_relay) {
            reread.extend(
                written_arguments(statement, source)
                    .concat()
                    .chars()
                    .filter(|it| is_mark(*it)),
            );
        }
        for (mark, mut placement) in place_in_statement(statement, &statements, source) {
            if placement.echo != Echo::Plain || relies_on_echo {
                placement.echo = other_echo;
            }
            if in_backticks {
                placement.hazard.get_or_insert(Hazard::Backticks);
            }
            found.entry(mark).or_insert(placement);
        }
    }
    let evaluates_text = EVALUATION.is_match(source);
    let placed = marks.into_iter().map(|(mark, offset, at)| {
        // What the tree does not show as a word is none.
        let mut placement = found.remove(&mark).unwrap_or_else(|| {
            Placement::at(if arithmetic.contains(mark) {
                Hazard::Arithmetic
            } else {
                Hazard::NoWord
            })
        });
        let before = &source[..offset];
        let is_escaped = (before.len() - before.trim_end_matches('\\').len()) % 2 == 1;
        let follows_dollar = before.ends_with('$') && !before.ends_with("$$");
        if is_escaped || follows_dollar {
            placement.hazard.get_or_insert(Hazard::NoWord);
        }
        let stem = before.trim_end_matches(|it: char| it.is_ascii_alphanumeric() || it == '_');
        placement.follows_name = stem.len() < before.len() && stem.ends_with('$');
        if reread.contains(&mark) {
            placement.hazard.get_or_insert(Hazard::SecondShell);
        }
        placement.meets_login_shell = for_login.iter().any(|it| it.contains(mark));
        // `sudo -i` drops an empty word. A command may well test a variable first.
        placement.needs_text |= !placement.is_joined && for_login.iter().any(|it| it.chars().eq([mark]));
        placement.may_reach_shell = reread.contains(&derived_mark(mark))
            || passed_on.contains(&mark)
            || passed_on.contains(&derived_mark(mark))
            || (before.ends_with('=') && ARRAY_DECLARATION.is_match(before));
        let is_unquotable = matches!(placement.hazard, Some(Hazard::HereDocument(_) | Hazard::Quotes));
        let is_descriptor = reread.contains(&mark)
            && before.ends_with(' ')
            && source[offset + mark.len_utf8()..].starts_with('>');
        placement.touches_syntax = (is_unquotable && (placement.follows_name || is_descriptor))
            || (follows_dollar && !before.ends_with("\\$") && placement.hazard == Some(Hazard::NoWord));
        placement.follows_name &= !is_unquotable;
        placement.needs_text |=
            (placement.follows_name && placement.names_file) || held_in_paths.contains(&mark);
        placement.refuses_padding |= spared.contains(&mark);
        placement.needs_one_line |= spared.contains(&mark);
        // `shift` walks through arguments as a loop does.
        placement.is_loop |= held_in_paths.contains(&mark) && source.contains("shift");
        let rest = source[offset + mark.len_utf8()..]
            .lines()
            .next()
            .unwrap_or_default();
        placement.is_followed = !rest
            .split(" #")
            .next()
            .unwrap_or_default()
            .trim_matches([' ', ';'])
            .is_empty()
            && !placement.is_statement
            && placement.hazard.is_none();
        let tests_file = [" -e ", " -f ", " -d "].iter().any(|it| before.ends_with(it));
        placement.needs_one_line |= tests_file && before.rfind("[[") > before.rfind("]]");
        // An empty `^VALUE` matches every line, too.
        placement.is_whole_pattern = placement.is_search
            && (!placement.is_joined
                || (before.ends_with(" ^") && rest.chars().next().is_none_or(|it| it == ' ')));
        placement.may_be_evaluated = evaluates_text;
        let is_open = |opening: &str, closing: &str| before.rfind(opening) > before.rfind(closing);
        placement.is_glob = globs.contains(mark) || (is_open("${", "}") && before.ends_with(['%', '#']));
        placement.refuses_wildcard = placement.is_glob
            && (rest.starts_with([')', '|', '}']) || (rest.starts_with(' ') && before.ends_with("= ")))
            && before.ends_with([' ', '\t', '\n', '|', '(', '%', '#']);
        placement.stands_among_operators = (is_open("${", "}") || is_open("[[ ", " ]]"))
            && placement.hazard.is_none()
            && !before.trim_end().ends_with(" =~");
        placement.is_pattern = [" ]]", " && ", " || ", "\n"]
            .iter()
            .all(|end| is_open(" =~ ", end))
            && before.contains("[[");
        if SUBSTRING.is_match(before.rfind("${").map_or("", |at| &before[at..])) || assigns_integer(before) {
            placement.hazard.get_or_insert(Hazard::Arithmetic);
        }
        placement.is_program = reading.whole_programs.contains(&mark);
        (at, placement)
    });
    placed.collect()
}

/// Whether a text ends with the `=` of a variable that it has declared with `-i`.
fn assigns_integer(before: &str) -> bool {
    static DECLARATION: LazyRegex = LazyRegex::new(r"\b(declare|local|typeset) +-\w*i[^;&|\n]*");
    let name = before
        .strip_suffix('=')
        .and_then(|it| it.rsplit([' ', ';', '\n']).next());
    name.is_some_and(|name| {
        DECLARATION
            .find_iter(before)
            .any(|it| it.as_str().split([' ', '=']).any(|it| it == name))
    })
}

/// Whether a quote mark in a comment, here-document or substitution could mislead one about what is in quotes. Up to
/// 0.4, `check` let a quoted value pass in such a text, and it still runs.
pub(crate) fn has_misleading_quotes(text: &str) -> bool {
    static MISLEADING: LazyRegex = LazyRegex::new(r#"(^|\s)#.*['"]|<<(?s:.*)\n.*['"]|"\$\([^)]*""#);
    MISLEADING.is_match(text)
}

fn place_in_statement(statement: &Stmt, all: &[(&Stmt, bool)], source: &str) -> Vec<(char, Placement)> {
    let mut found = Vec::new();
    let is_cd = matches!(program_name(statement, source).as_deref(), Some("cd" | "pushd"));
    let is_echo = program_name(statement, source).as_deref() == Some("echo");
    let program = wrapped_program(statement, source).unwrap_or_default();
    let needs_operand = ["[", "test", "find"].contains(&program.as_str());
    let tests_text = written_arguments(statement, source)
        .iter()
        .any(|it| ["-z", "=", "==", "!="].contains(it))
        || (needs_operand && written_arguments(statement, source).contains(&"-n"));
    // These say nothing if several lines arrive as one name.
    let takes_names = matches!(statement.command, Command::Compound(CompoundCommand::For(_)))
        || (["rm", "ls", "mkdir", "touch", "truncate", "[", "test"].contains(&program.as_str())
            && !tests_text)
        || (program == "install" && has_option(&written_arguments(statement, source), 'd'))
        // As in `$sudo rm`.
        || ((program.is_empty() || program.starts_with(is_mark)) && written_arguments(statement, source).first() == Some(&"rm"));
    let arguments = written_arguments(statement, source);
    let starts = if program == "find" {
        find_starts(&arguments)
    } else {
        String::new()
    };
    let tests_operand =
        needs_operand && program != "find" && arguments.iter().any(|it| it.starts_with('-') && *it != "-z");
    let name = program_name(statement, source).unwrap_or_default();
    let mut operands = String::new();
    if let Command::Compound(CompoundCommand::Conditional(test)) = &statement.command {
        let places = numeric_operands(&test.expression, source);
        operands.extend(places.into_iter().filter_map(|at| source.get(at)));
    }
    let receiver = Receiver {
        statement,
        program: &program,
        arguments: &arguments,
        source,
    };
    let saves_values = (is_echo || program == "printf")
        && arguments.concat().contains(is_mark)
        && is_saved(statement, all, source);
    for (role, word) in words(statement) {
        for (mark, mut placement) in place_in_word(word, source) {
            placement.is_joined |= matches!(role, WordRole::Assigned | WordRole::Target);
            placement.may_become_syntax |= role == WordRole::Name;
            // After a `<<`, the line break before the closing brace would begin the document.
            placement.is_statement = role == WordRole::Name
                && !placement.is_joined
                && written_arguments(statement, source).is_empty()
                && assignments(statement).is_empty()
                && statement
                    .redirects
                    .iter()
                    .all(|it| it.span.start.offset() > word.span.start.offset())
                && source.trim() != mark.to_string()
                && !source.contains("<<");
            // `cd ''` succeeds, and stays where it is.
            placement.needs_text |= is_cd && role == WordRole::Argument && !placement.is_joined;
            placement.needs_text |= role == WordRole::Argument && widens_if_empty(&program, &arguments, mark);
            placement.needs_item =
                (tests_operand && role == WordRole::Argument) || starts == mark.to_string();
            placement.needs_one_line = takes_names && role != WordRole::Assigned;
            placement.is_awk_variable = program.ends_with("awk")
                && role == WordRole::Argument
                && word.span.slice(source).ends_with(&format!("={mark}"));
            placement.is_assigned = role == WordRole::Assigned;
            placement.is_wrapped = role == WordRole::Argument && program.starts_with(mark);
            placement.is_loop = matches!(statement.command, Command::Compound(CompoundCommand::For(_)));
            placement.needs_bare_line = !is_echo && program != "printf" && role != WordRole::Assigned;
            placement.is_search = program.ends_with("grep")
                && role == WordRole::Argument
                && (has_option(&arguments, 'v')
                    || !(has_option(&arguments, 'x') || arguments.contains(&"--line-regexp")));
            placement.names_file = (placement.needs_one_line && role == WordRole::Argument)
                || (placement.is_loop && role == WordRole::Other && placement.needs_text);
            // With an ending of its own, as in `$host.pem`, the value is a part of one name.
            let is_forced =
                program == "rm" && (has_option(&arguments, 'f') || arguments.contains(&"--force"));
            let tests_file =
                tests_operand && arguments.iter().any(|it| ["-d", "-e", "-f", "-s"].contains(it));
            placement.may_be_missing = word.span.slice(source).ends_with(mark) && (is_forced || tests_file);
            placement.is_removed_folder = removes_folders(statement, source);
            let is_time = ["sleep", "timeout"].contains(&name.as_str())
                && arguments
                    .iter()
                    .take_while(|it| !it.starts_with(|it: char| it.is_ascii_lowercase() || it == '/'))
                    .any(|it| it.contains(mark));
            let ends_saved_line = saves_values
                && arguments.last().is_some_and(|it| it.contains(mark))
                && !source.contains("log");
            // A sentence is for people, and so is what goes to the screen.
            let is_setting = (!statement.redirects.is_empty() || source.contains("| "))
                && !source.contains(">&2")
                && role == WordRole::Argument
                && (placement.is_joined || arguments.len() == 1 || program == "printf" || ends_saved_line);
            placement.may_lose_unit = (placement.needs_bare_line && !is_time) || is_setting;
            let is_alone = |it: &&str| it.chars().eq([mark]);
            let place = arguments.iter().position(is_alone);
            let previous = place.and_then(|at| arguments.get(at.checked_sub(1)?));
            let is_value = previous
                .is_some_and(|it| (it.starts_with("--") && !it.contains('=')) || ["-e", "-o"].contains(it));
            placement.is_among_options =
                place.is_some() && placement.needs_bare_line && !needs_operand && !is_value;
            placement.misreads_empty = placement.is_among_options
                && place.is_some_and(|at| {
                    at + 1 < arguments.len() && arguments[..at].iter().all(|it| it.starts_with('-'))
                })
                && ["awk", "grep", "rsync", "sed"]
                    .iter()
                    .any(|it| program.ends_with(it));
            placement.is_among_assignments = !placement.is_joined
                && (["env", "make"].contains(&name.as_str())
                    || statement.span.slice(source).starts_with("export "))
                && placement.hazard.is_none();
            // These would make a file with a line break in its name, or find none.
            let is_file = ["cp", "find", "install", "ln", "mv", "rsync", "tee"].contains(&program.as_str())
                || (placement.needs_text
                    && placement.needs_bare_line
                    && word.span.slice(source).contains('/'));
            placement.needs_one_line |= (is_file && role == WordRole::Argument)
                || (role == WordRole::Target && !source.contains("<<<"));
            // These refuse several ids in one word with the status of "no such process".
            placement.needs_one_line |=
                ["kill", "ps"].contains(&program.as_str()) && role == WordRole::Argument;
            // The format is meant for each line, as in `printf 'server %s;\n'`.
            let is_line = program == "printf"
                && role == WordRole::Argument
                && arguments.first().is_some_and(|it| LINE_FORMAT.is_match(it))
                && saves_values;
            placement.needs_one_line |= is_line && !arguments[0].contains('\n');
            placement.needs_item |= is_line
                && !arguments[0]
                    .replace(' ', "")
                    .replace('\n', "\\n")
                    .contains("=%s\\n");
            if is_echo && role == WordRole::Argument {
                placement.echo = Echo::Plain;
            }
            placement.may_widen = (!takes_names || program == "ls")
                && !is_echo
                && !["printf", "kill", "cp", "mv", "chown", "chmod", "systemctl"].contains(&program.as_str())
                && (arguments.last() == Some(&mark.to_string().as_str())
                    // The option would take the next one for its value.
                    || arguments.windows(3).any(|it| it[0].starts_with('-') && it[1].chars().eq([mark]) && it[2].starts_with('-')));
            // Without its target, `mv` takes the last of several sources for it. An option takes the next word.
            let sources = arguments[..place.unwrap_or(0)]
                .iter()
                .filter(|it| !it.starts_with('-'));
            placement.may_widen |= ["cp", "mv"].contains(&program.as_str())
                && place.is_some_and(|at| at + 1 == arguments.len())
                && (sources.clone().count() > 1 || sources.clone().any(|it| it.contains('*')));
            placement.may_widen |= previous.is_some_and(|it| ["--exclude", "--include"].contains(it))
                || (previous == Some(&"-t") && ["cp", "mv"].contains(&program.as_str()));
            if program == "find" {
                placement.may_widen =
                    !placement.needs_item && starts.contains(mark) && starts.chars().all(is_mark);
            }
            // Without its pattern, `grep` searches for the name of its file.
            placement.may_widen |= program.ends_with("grep")
                && arguments.iter().find(|it| !it.starts_with('-')) == Some(&mark.to_string().as_str());
            if operands.contains(mark) {
                placement.hazard.get_or_insert(Hazard::Arithmetic);
            }
            receiver.add_rules(mark, role, saves_values, &mut placement);
            found.push((mark, placement));
        }
    }
    for part in patterns(statement).iter().flat_map(|it| &it.parts) {
        if let PatternPart::Literal(literal) = &part.kind {
            let marks = literal
                .as_str(source, part.span)
                .chars()
                .filter(|it| is_mark(*it));
            for mark in marks {
                let mut placement = Placement {
                    is_joined: true,
                    ..Placement::default()
                };
                receiver.add_rules(mark, WordRole::Other, false, &mut placement);
                found.push((mark, placement));
            }
        }
    }
    for here in here_documents(statement) {
        let text = here.body.span.slice(source);
        let hazard = Hazard::HereDocument(here.delimiter.cooked.to_string());
        found.extend(
            text.chars()
                .filter(|it| is_mark(*it))
                .map(|mark| (mark, Placement::at(hazard.clone()))),
        );
    }
    found
}

/// Whether the output of a statement goes into a file, also from the end of a pipe or a block around it.
fn is_saved(statement: &Stmt, all: &[(&Stmt, bool)], source: &str) -> bool {
    let writes = |writer: &Stmt| {
        let mut outputs = writer
            .redirects
            .iter()
            .filter(|it| it.fd.is_none_or(|fd| fd == 1));
        wrapped_program(writer, source).as_deref() == Some("tee")
            || outputs.any(|it| {
                opened_file(it, source).is_some_and(|(_, writes)| writes)
                    || it.span.slice(source).contains("/dev/shm/")
            })
    };
    let start = statement.span.start.offset();
    let is_shown = statement
        .redirects
        .iter()
        .any(|it| it.span.slice(source).ends_with(">&2"));
    let mut around = all
        .iter()
        .map(|(it, _)| it)
        .filter(|it| range(it.span).contains(&start));
    !is_shown
        && around.any(|it| match &it.command {
            Command::Binary(binary) if binary.op == BinaryOp::Pipe => writes(it) || writes(&binary.right),
            _ => writes(it),
        })
}

/// The folders that `find` starts in, as one text. Without any, it searches the current folder.
fn find_starts(arguments: &[&str]) -> String {
    let behind_wrapper = arguments
        .iter()
        .position(|it| *it == "find")
        .map_or(0, |at| at + 1);
    let own = arguments[behind_wrapper..]
        .iter()
        .skip_while(|it| ["-H", "-L", "-P"].contains(it));
    own.take_while(|it| !it.starts_with(['-', '\\', '!']))
        .copied()
        .collect()
}

/// The name of a function that gives its arguments to a second shell, as in `remote() { ssh host "$@"; }`.
fn relay_name<'s>(statement: &Stmt, source: &'s str) -> Option<&'s str> {
    let Command::Function(function) = &statement.command else {
        return None;
    };
    for inner in with_inner(&function.body) {
        if !matches!(inner.command, Command::Simple(_)) {
            continue;
        }
        // Read with a mark for the arguments, the command shows where they go.
        let mut call = CommandText::default();
        for (_, word) in words(inner) {
            let written = word.span.slice(source);
            if written.starts_with('\'') || !(written.contains("$@") || written.contains("$*")) {
                call.add_text(&written.replace(is_mark, "x"), Span::default());
            } else {
                call.add_text("x", Span::default());
                call.add_value(None, Span::default());
            }
            call.add_text(" ", Span::default());
        }
        if read_command(&call).reread_values.iter().any(|it| *it != UNKNOWN) {
            return Some(function.header.entries.first()?.word.span.slice(source));
        }
    }
    None
}

fn place_in_word(word: &Word, source: &str) -> Vec<(char, Placement)> {
    let mut letters = Vec::new();
    spell(&word.parts, source, false, &mut letters);
    let follows = source.get(word.span.end.offset()..).unwrap_or_default();
    let is_descriptor =
        follows.starts_with(['<', '>']) && letters.iter().all(|(it, _)| it.is_ascii_digit() || is_mark(*it));
    let mut found = Vec::new();
    for (index, (mark, is_quoted)) in letters.iter().enumerate() {
        if !is_mark(*mark) || *mark == UNKNOWN {
            continue;
        }
        let neighbours = [index.wrapping_sub(1), index + 1].map(|at| letters.get(at).copied());
        let is_item_in_braces = matches!(neighbours, [Some(('{' | ',', false)), Some(('}' | ',', false))])
            && letters.iter().any(|(it, _)| *it == '/');
        let placement = Placement {
            hazard: is_quoted.then_some(Hazard::Quotes),
            is_joined: letters.len() > 1,
            is_in_brackets: letters[..index]
                .iter()
                .rfind(|it| matches!(it, ('[' | ']', false)))
                == Some(&('[', false))
                && letters[index..].contains(&(']', false)),
            needs_text: is_item_in_braces
                || neighbours.iter().flatten().any(|it| matches!(it, ('/' | '*', _))),
            may_become_syntax: is_descriptor
                || letters[..index].contains(&('{', false))
                || neighbours[0] == Some(('[', false))
                || letters[..index] == [('~', false)],
            ..Placement::default()
        };
        found.push((*mark, placement));
    }
    found
}

/// The letters of a word, each with whether it is in quotes. An expansion is one unknown letter.
fn spell(parts: &[WordPartNode], source: &str, is_quoted: bool, letters: &mut Vec<(char, bool)>) {
    for part in parts {
        let (text, is_quoted) = match &part.kind {
            WordPart::Literal(literal) => (literal.as_str(source, part.span), is_quoted),
            WordPart::SingleQuoted { value, .. } => (value.slice(source), true),
            WordPart::DoubleQuoted { parts, .. } => {
                spell(parts, source, true, letters);
                continue;
            }
            other => {
                letters.push((UNKNOWN, is_quoted));
                // `${name:-VALUE}` is a word too, unless something in it quotes or nests.
                let written = source.get(range(part.span)).unwrap_or_default();
                let is_parameter = matches!(
                    other,
                    WordPart::Parameter(_) | WordPart::ParameterExpansion { .. }
                );
                if is_parameter && !written.contains(['"', '\'', '`', '(', '[']) {
                    letters.extend(
                        written
                            .chars()
                            .filter(|it| is_mark(*it))
                            .map(|it| (it, is_quoted)),
                    );
                }
                continue;
            }
        };
        letters.extend(text.chars().map(|it| (it, is_quoted)));
    }
}
