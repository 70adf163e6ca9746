//! Where each value stands in a command. Quotes keep a value text only in a word that one shell reads once.

use std::collections::{BTreeMap, BTreeSet};

use shuck_ast::{Command, CompoundCommand, PatternPart, Stmt, Word, WordPart, WordPartNode};

use super::behind::{passes_through_sudo_shell, split_program};
use super::read::parse_strictly;
use super::statuses::is_grep;
use super::tree::{
    WordRole, all_statements, arithmetic_text, assignments, here_documents, numeric_operands, patterns,
    program_name, range, with_inner, words, wrapped_program, written_arguments,
};
use super::{CommandText, UNKNOWN, is_mark, own_name, read_command};
use crate::diagnostic::Span;
use crate::lazy_regex::LazyRegex;
use crate::value::{Hazard, Placement, Quotes};

/// What makes bash read a text as arithmetic, or as the name of a variable.
static EVALUATION: LazyRegex = LazyRegex::new(
    r"\(\(|\[\[|\$\[|\[ +-v|\b(let|declare|typeset|local|read|unset|printf +-v|test +-v) |\$\{(!|\w+[:\[])",
);

/// The start of `${name:OFFSET:LENGTH}`.
static SUBSTRING: LazyRegex = LazyRegex::new(r"\$\{\w+:([^-=+?}][^}]*)?$");

/// The placement of each value of a text, by where the value is written. Empty if no shell can read the text.
pub(crate) fn place_values(text: &CommandText) -> BTreeMap<Span, Placement> {
    let (source, marks) = (text.text(), text.marks());
    let Some(body) = (!marks.is_empty()).then(|| parse_strictly(source).ok()).flatten() else {
        return BTreeMap::new();
    };
    let (mut found, mut arithmetic) = (BTreeMap::new(), BTreeSet::new());
    let statements = all_statements(&body);
    let relays = BTreeSet::from_iter(statements.iter().filter_map(|(it, _)| relay_name(it, source)));
    let mut reread = BTreeSet::new();
    for (statement, in_backticks) in statements {
        if program_name(statement, source).is_some_and(|name| relays.contains(name.as_str())) {
            reread.extend(
                written_arguments(statement, source)
                    .concat()
                    .chars()
                    .filter(|it| is_mark(*it)),
            );
        }
        arithmetic.extend(
            arithmetic_text(statement, source)
                .chars()
                .filter(|it| is_mark(*it)),
        );
        for (mark, mut placement) in place_in_statement(statement, source) {
            if in_backticks {
                placement.hazard.get_or_insert(Hazard::Backticks);
            }
            found.entry(mark).or_insert(placement);
        }
    }
    let reading = read_command(&text.without_values());
    reread.extend(&reading.reread_values);
    let for_login = reading
        .commands
        .iter()
        .filter(|it| passes_through_sudo_shell(&split_program(&it.words)));
    let for_login = BTreeSet::from_iter(
        for_login
            .flat_map(|it| it.words.iter().flatten())
            .flat_map(|it| it.chars()),
    );
    let evaluates_text = EVALUATION.is_match(source);

    let mut placements = BTreeMap::new();
    for (mark, offset, at) in marks {
        // What the tree does not show as a word is none.
        let mut placement = found.remove(&mark).unwrap_or_else(|| {
            Placement::at(if arithmetic.contains(&mark) {
                Hazard::Arithmetic
            } else {
                Hazard::NoWord
            })
        });
        let line = source[..offset].rsplit('\n').next().unwrap_or_default();
        let is_open = |opening: &str, closing: &str| line.rfind(opening) > line.rfind(closing);
        let is_escaped = (line.len() - line.trim_end_matches('\\').len()) % 2 == 1;
        let follows_dollar = line.ends_with('$') && !line.ends_with("$$");
        if (is_escaped || follows_dollar) && placement.quotes != Some(Quotes::Single) {
            placement.hazard.get_or_insert(Hazard::NoWord);
        }
        if reread.contains(&mark) {
            placement.hazard.get_or_insert(Hazard::SecondShell);
        }
        if SUBSTRING.is_match(line) {
            placement.hazard.get_or_insert(Hazard::Arithmetic);
        }
        let stem = line.trim_end_matches(|it: char| it.is_ascii_alphanumeric() || it == '_');
        placement.follows_name = stem.len() < line.len() && stem.ends_with('$') && placement.hazard.is_none();
        placement.meets_login_shell = for_login.contains(&mark);
        // `sudo -i` drops an empty word.
        placement.needs_text |= placement.meets_login_shell && !placement.is_joined;
        placement.may_be_evaluated = evaluates_text;
        placement.stands_among_operators = (is_open("${", "}") || is_open("[[ ", " ]]"))
            && placement.hazard.is_none()
            && !line.trim_end().ends_with(" =~");
        placements.insert(at, placement);
    }
    placements
}

fn place_in_statement(statement: &Stmt, source: &str) -> Vec<(char, Placement)> {
    let mut found = Vec::new();
    let (program, arguments) = (
        wrapped_program(statement, source),
        written_arguments(statement, source),
    );
    let needs_text = is_grep(&program) || ["cd", "kill", "rm"].contains(&program.as_str());
    let code = find_code(&program, &arguments);
    let mut numbers = String::new();
    if let Command::Compound(CompoundCommand::Conditional(test)) = &statement.command {
        numbers.extend(
            numeric_operands(&test.expression, source)
                .into_iter()
                .filter_map(|at| source.get(at)),
        );
    }
    for (role, word) in words(statement) {
        for (mark, mut placement) in place_in_word(word, source) {
            let is_argument = role == WordRole::Argument;
            if numbers.contains(mark) {
                placement.hazard.get_or_insert(Hazard::Arithmetic);
            }
            // A value that is the whole program is meant as code.
            placement.is_in_code = placement.is_joined && code.contains(mark);
            placement.is_joined |= matches!(role, WordRole::Assigned | WordRole::Target);
            placement.is_assigned = role == WordRole::Assigned;
            placement.needs_text |= needs_text && is_argument;
            // Without a folder, `find` starts in the current one.
            placement.needs_item = is_argument
                && (needs_text && program != "rm" || program == "find" && arguments[0].contains(mark));
            placement.may_become_syntax |= role == WordRole::Name;
            placement.is_wrapped = is_argument && program.starts_with(mark);
            // After a `<<`, the line break before the closing brace would begin the document.
            placement.is_statement = role == WordRole::Name
                && !placement.is_joined
                && arguments.is_empty()
                && assignments(statement).is_empty()
                && statement
                    .redirects
                    .iter()
                    .all(|it| it.span.start.offset() > word.span.start.offset())
                && source.trim().len() > mark.len_utf8()
                && !source.contains("<<");
            found.push((mark, placement));
        }
    }
    for part in patterns(statement).iter().flat_map(|it| &it.parts) {
        if let PatternPart::Literal(literal) = &part.kind {
            let marks = literal
                .as_str(source, part.span)
                .chars()
                .filter(|it| is_mark(*it));
            found.extend(marks.map(|mark| {
                (
                    mark,
                    Placement {
                        is_joined: true,
                        ..Placement::default()
                    },
                )
            }));
        }
    }
    for here in here_documents(statement) {
        let hazard = Hazard::HereDocument(here.delimiter.cooked.to_string());
        let marks = here.body.span.slice(source).chars().filter(|it| is_mark(*it));
        found.extend(marks.map(|mark| (mark, Placement::at(hazard.clone()))));
    }
    found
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

/// The arguments that are the program of `sed`, `awk` or an SQL client, as one text.
fn find_code(program: &str, arguments: &[&str]) -> String {
    // The options that give a program, those that take another value, and which operand is the program otherwise.
    let (giving, valued, operand): (&[&str], &[&str], _) = match program {
        "sed" => (&["-e", "--expression"], &["-f"], Some(0)),
        "awk" | "gawk" | "mawk" | "nawk" => (&["-e", "--source"], &["-F", "-f", "-v"], Some(0)),
        "psql" => (&["-c", "--command"], &[], None),
        "mariadb" | "mysql" => (&["-e", "--execute"], &[], None),
        "clickhouse-client" => (&["-q", "--query"], &[], None),
        "sqlite3" => (&["-cmd"], &[], Some(1)),
        _ => return String::new(),
    };
    let behind_wrapper = arguments
        .iter()
        .position(|it| own_name(it) == program)
        .map_or(0, |at| at + 1);
    let (mut code, mut operands, mut has_file) = (String::new(), Vec::new(), false);
    let mut words = arguments[behind_wrapper..].iter();
    while let Some(word) = words.next() {
        let is_group = word.starts_with('-') && word[1..].chars().all(|it| it.is_ascii_alphabetic());
        if giving.contains(word) || (is_group && word.ends_with(&giving[0][1..])) {
            code.extend(words.next().copied());
        } else if valued.contains(word) {
            has_file |= *word == "-f";
            words.next();
        } else if giving.iter().any(|option| word.starts_with(option)) {
            code.push_str(word);
        } else if !word.starts_with('-') {
            operands.push(*word);
        }
    }
    if code.is_empty() && !has_file {
        code.extend(operand.and_then(|index| operands.get(index).copied()));
    }
    code
}

fn place_in_word(word: &Word, source: &str) -> Vec<(char, Placement)> {
    let mut letters = Vec::new();
    spell(&word.parts, source, None, &mut letters);
    let follows = source.get(word.span.end.offset()..).unwrap_or_default();
    let is_descriptor =
        follows.starts_with(['<', '>']) && letters.iter().all(|(it, _)| it.is_ascii_digit() || is_mark(*it));
    let (mut found, mut follows_brace) = (Vec::new(), false);
    for (index, (mark, quotes)) in letters.iter().copied().enumerate() {
        follows_brace |= (mark, quotes) == ('{', None);
        if !is_mark(mark) || mark == UNKNOWN {
            continue;
        }
        let neighbours = [index.wrapping_sub(1), index + 1].map(|at| letters.get(at).copied());
        let placement = Placement {
            quotes,
            is_joined: letters.len() > 1,
            needs_text: neighbours.iter().flatten().any(|it| matches!(it, ('/' | '*', _))),
            may_become_syntax: is_descriptor
                || follows_brace
                || neighbours[0] == Some(('[', None))
                || letters[..index] == [('~', None)],
            ..Placement::default()
        };
        found.push((mark, placement));
    }
    found
}

/// The letters of a word, each with the quotes around it. An expansion is one unknown letter.
fn spell(
    parts: &[WordPartNode],
    source: &str,
    outer: Option<Quotes>,
    letters: &mut Vec<(char, Option<Quotes>)>,
) {
    for part in parts {
        let written = source.get(range(part.span)).unwrap_or_default();
        let (text, quotes) = match &part.kind {
            WordPart::Literal(literal) => (literal.as_str(source, part.span), outer),
            WordPart::SingleQuoted { value, dollar: true } => (value.slice(source), Some(Quotes::Escaping)),
            WordPart::SingleQuoted { value, .. } => (value.slice(source), Some(Quotes::Single)),
            WordPart::DoubleQuoted { parts, .. } => {
                spell(parts, source, Some(Quotes::Double), letters);
                continue;
            }
            other => {
                letters.push((UNKNOWN, outer));
                // `${name:-VALUE}` is a word too, unless quotes stand around it, or something in it quotes or nests.
                let is_parameter = matches!(
                    other,
                    WordPart::Parameter(_) | WordPart::ParameterExpansion { .. }
                );
                if is_parameter && outer.is_none() && !written.contains(['"', '\'', '`', '(', '[']) {
                    letters.extend(written.chars().filter(|it| is_mark(*it)).map(|it| (it, None)));
                }
                continue;
            }
        };
        letters.extend(text.chars().map(|it| (it, quotes)));
    }
}
