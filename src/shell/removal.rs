//! The names that `rm -r` gets. Where a part of one is empty, it removes the folder above.

use shuck_ast::{Command, Stmt};

use super::outcome::wrapped_program;
use super::pipefail::runs_shell_code;
use super::tree::{assignments, has_option, is_pipe, program_name, with_inner, written_arguments};
use super::{is_mark, own_name};
use crate::lazy_regex::LazyRegex;

/// A variable that is all of the last name in a path. Expanding it once more changes nothing.
static LAST_NAME: LazyRegex = LazyRegex::new(
    r#"(^|/)"*(\$[A-Za-z0-9]\w*|\$\{[A-Za-z0-9][^}$(`=?\["]*(?:\[\$?\w+\])?\})"*(/?"?\*|/"?)?$"#,
);

/// A variable, and a substitution that is empty if its argument is.
static EXPANSION: LazyRegex = LazyRegex::new(r"\$\((?:basename|echo) (\p{Co})\)|\$\{(\w+)\}");

/// A format whose last name is all one field.
static LAST_FIELD: LazyRegex = LazyRegex::new(r#"/%s/?(\\+[n0]| )?['"]?$"#);

/// A folder that `sed` or `awk` puts before each line.
static ADDED_FOLDER: LazyRegex = LazyRegex::new(r#"s\W\^\W.*/[|#,@:!/]|/&|/" *\$|/%s"#);

static DROPS_EMPTY_LINE: LazyRegex =
    LazyRegex::new(r"^(sed '/\^\$/d|awk '?NF( ?\{|'?$)|grep (\.|'\.'|-v '\^\$'|'?\^?\w[-\w.]*'?)$)");

/// Whether any function may do more with its arguments than print them.
fn runs_arguments(source: &str) -> bool {
    source.split([';', '\n', '&', '|']).any(|part| {
        let only_prints = ["echo ", "logger ", "printf "].iter().any(|it| part.contains(it));
        !only_prints && ["$@", "${@", "$*"].iter().any(|it| part.contains(it))
    })
}

/// Also behind a variable or a function, as in `$SUDO rm -r`, `$RM -r` and `retry rm -r`.
pub(super) fn removes_folders(statement: &Stmt, source: &str) -> bool {
    let arguments = written_arguments(statement, source);
    if !"rR".chars().any(|it| has_option(&arguments, it)) && !arguments.contains(&"--recursive") {
        return false;
    }
    let passes_rm = arguments.iter().any(|it| own_name(it) == "rm");
    match wrapped_program(statement, source).filter(|it| !it.contains('$')) {
        Some(name) if name == "rm" => true,
        Some(name) => passes_rm && runs_shell_code(&name, source) && runs_arguments(source),
        None => {
            passes_rm
                || statement
                    .span
                    .slice(source)
                    .trim_start_matches(['"', '$', '{'])
                    .starts_with("RM")
        }
    }
}

/// The expansions that must not be empty, such as `$name` in `rm -r old/$name`.
pub(super) fn removed_expansions(statement: &Stmt, source: &str) -> Vec<String> {
    let mut arguments = written_arguments(statement, source);
    // With a test for names, an empty folder may be meant as "all of them".
    let has_filter = arguments
        .iter()
        .any(|it| ["-iname", "-name", "-path", "-regex"].contains(it));
    if arguments.contains(&"-delete")
        && !has_filter
        && wrapped_program(statement, source).as_deref() == Some("find")
    {
        let start = arguments.iter().position(|it| *it == "find").unwrap_or(0);
        arguments = arguments
            .drain(start..)
            .take_while(|it| !it.starts_with('-'))
            .collect();
    } else if !removes_folders(statement, source) {
        return Vec::new();
    }
    let mut found = Vec::new();
    for word in arguments {
        if let Some(name) = LAST_NAME.captures(word).filter(|_| !word.contains(['\'', '\\']))
            && name[2] != *word.trim_matches('"')
            && !name[2].contains(is_mark)
        {
            found.push(name[2].to_owned());
        }
        found.extend(last_name_of_variable(word, source));
    }
    found
}

/// For `$path` after `path=old/$name`: an expansion that is empty only if the path ends at its slash for lack of a name.
fn last_name_of_variable(word: &str, source: &str) -> Option<String> {
    let plain_name = |word: &str| {
        let name = word.trim_matches('"').strip_prefix('$')?.trim_matches(['{', '}']);
        name.chars()
            .all(|it| it.is_ascii_alphanumeric() || it == '_')
            .then(|| name.to_owned())
    };
    let path = plain_name(word)?;
    let values = source
        .split([' ', '\t', '\n', ';'])
        .filter_map(|it| it.strip_prefix(&path)?.strip_prefix('='));
    let [value] = Vec::from_iter(values)[..] else {
        return None;
    };
    let name = plain_name(value.rsplit_once('/')?.1)?;
    // A function has positional parameters of its own.
    if name.starts_with(|it: char| it.is_ascii_digit()) && source.contains("()") {
        return None;
    }
    Some(format!(
        "${{{path}##*/}}${{{name}-}}$([ \"${path}\" ] || echo unset)"
    ))
}

/// The values that make up a whole name by way of the shell or another program, as in `old/$(basename VALUE)`,
/// `${base}VALUE` and `printf '%s/%s' old VALUE`.
pub(super) fn find_removed_values(statements: &[(&Stmt, bool)], source: &str) -> Vec<char> {
    if !statements.iter().any(|(it, _)| removes_folders(it, source)) {
        return Vec::new();
    }
    let mut names = String::new();
    for (statement, _) in statements {
        let arguments = written_arguments(statement, source);
        if removes_folders(statement, source) {
            for word in arguments.iter().filter(|it| it.contains('$')) {
                let path = EXPANSION
                    .replace_all(&word.replace('"', ""), |it: &regex::Captures<'_>| {
                        match (it.get(1), it.get(2)) {
                            (Some(mark), _) => mark.as_str().to_owned(),
                            (_, Some(name)) if holds_folder(name.as_str(), source) => "/".to_owned(),
                            _ => "x".to_owned(),
                        }
                    })
                    .into_owned();
                names.extend(path.split('/').filter(|it| it.chars().all(is_mark)));
            }
        }
        if source[..statement.span.start.offset()].ends_with("$(") {
            names.push_str(printed_after_folder(statement, source));
        }
        for added in assignments(statement) {
            let (name, value) = added.span.slice(source).split_once("+=").unwrap_or_default();
            if value.chars().all(is_mark) && holds_folder(name, source) {
                names.push_str(value);
            }
        }
        if let Command::Binary(pipe) = &statement.command
            && is_pipe(pipe.op)
            && with_inner(&pipe.right)
                .iter()
                .any(|it| removes_folders(it, source))
        {
            names += &piped_names(&pipe.left, &pipe.right, source);
        }
    }
    names.chars().filter(|it| is_mark(*it)).collect()
}

/// The value in `printf 'old/%s' VALUE`.
fn printed_after_folder<'s>(statement: &Stmt, source: &'s str) -> &'s str {
    match (
        program_name(statement, source).as_deref(),
        &written_arguments(statement, source)[..],
    ) {
        (Some("printf"), [format, .., last]) if LAST_FIELD.is_match(format) && last.chars().all(is_mark) => {
            last
        }
        _ => "",
    }
}

/// The printed values that get a folder before them on their way through a pipe.
fn piped_names(producer: &Stmt, remover: &Stmt, source: &str) -> String {
    // Without `-0`, `xargs` skips an empty name.
    let mut gets_folder =
        written_arguments(remover, source).contains(&"-0") && remover.span.slice(source).contains('/');
    let (mut names, mut printed) = (String::new(), String::new());
    let mut parts = with_inner(producer);
    parts.sort_by_key(|it| it.span.start.offset());
    for part in parts {
        let arguments = written_arguments(part, source).concat();
        match program_name(part, source).as_deref() {
            Some("echo" | "printf") => printed += &arguments,
            // A line that has its folder already is no longer empty.
            Some(_) if !gets_folder && DROPS_EMPTY_LINE.is_match(part.span.slice(source).trim()) => {
                return names;
            }
            Some("sed" | "awk") => gets_folder |= ADDED_FOLDER.is_match(&arguments),
            _ => {}
        }
        names += printed_after_folder(part, source);
    }
    if gets_folder { printed } else { names }
}

/// Whether the text gives a variable a value that ends with a slash.
fn holds_folder(name: &str, source: &str) -> bool {
    let mut values = source
        .split_whitespace()
        .filter_map(|it| it.strip_prefix(name)?.strip_prefix('='));
    values.any(|it| it.trim_end_matches(['"', ';']).ends_with('/'))
}
