//! `echo` reads backslashes in dash, and prints them in bash.

use shuck_ast::{Stmt, StmtSeq};

use super::is_mark;
use super::read::parse_strictly;
use super::text::CommandText;
use super::tree::{
    all_statements, assignments, program_name, runs_computed_code, runs_unseen_code, written_arguments,
};
use crate::lazy_regex::LazyRegex;

/// An `echo` that prints its words as they are, in any shell. Its trace would end up in the file of `echo … >f 2>&1`.
pub(super) const PLAIN_ECHO: &str =
    "echo() ( { set +x; } 2>/dev/null; IFS=' '; command printf '%s\\n' \"$*\" ); ";

/// An `echo` with the options of bash, for dash. A function such as `log() { echo "$@"; }` may pass them on.
pub(super) const BASH_ECHO: &str = "[ -n \"${BASH-}\" ] || echo() ( { set +x; } 2>/dev/null; IFS=' '; \
    _qf='%s\\n'; case ${1-} in -n) _qf=%s; shift ;; -e) _qf='%b\\n'; shift ;; -ne | -en) _qf=%b; shift ;; \
    -E) shift ;; -nE | -En) _qf=%s; shift ;; esac; \
    command printf \"$_qf\" \"$*\" ); ";

fn echoes<'t>(body: &'t StmtSeq, source: &'t str) -> impl Iterator<Item = &'t Stmt> {
    let statements = all_statements(body).into_iter().map(|(it, _)| it);
    statements.filter(move |it| program_name(it, source).as_deref() == Some("echo"))
}

/// Whether the `echo` of bash takes this word for options.
pub(super) fn is_option(word: &str) -> bool {
    let letters = word.strip_prefix('-').unwrap_or_default();
    !letters.is_empty() && letters.chars().all(|it| "neE".contains(it))
}

/// Whether an `echo` may be given an option or an escape, so that the author relies on the shell's own.
pub(super) fn relies_on_echo(body: &StmtSeq, text: &CommandText) -> bool {
    let source = text.text();
    static OPTION: LazyRegex = LazyRegex::new(r#"[ ='"]-[neE]+\b"#);
    // The runbook itself has given the name this value, in a `let` or as a default.
    let is_written_option = |mark: char| {
        let mut words = text.value(mark).into_iter().flatten();
        words.any(|it| is_option(it))
    };
    let runs_other_code = |statement: &Stmt| {
        let name = program_name(statement, source).unwrap_or_default();
        let is_code = matches!(name.as_str(), "eval" | "trap")
            && written_arguments(statement, source).concat().contains("echo");
        is_code || name.starts_with(is_mark) || runs_unseen_code(statement, source)
    };
    let has_option = |statement: &Stmt| {
        let arguments = written_arguments(statement, source);
        let first = arguments
            .first()
            .map_or("", |it| it.trim_start_matches(['\'', '"']));
        first.starts_with('-')
            || (first.starts_with('$') && OPTION.is_match(source))
            || first.chars().next().is_some_and(is_written_option)
            || has_escape(&arguments.concat())
    };
    all_statements(body).iter().any(|(it, _)| runs_other_code(it)) || echoes(body, source).any(has_option)
}

/// Whether a text has an `echo`, and none whose written escapes depend on the shell.
pub(super) fn has_sure_echo(body: &StmtSeq, source: &str) -> bool {
    echoes(body, source).next().is_some() && !has_doubtful_echo(source)
}

/// Whether an `echo` prints a variable, a substitution or the names of files.
fn prints_expansion(body: &StmtSeq, source: &str) -> bool {
    let is_expansion = |word: &&str| {
        let is_number = |it: &str| it.starts_with(['?', '$', '#', '!']) || it.starts_with("((");
        let is_pattern = word.contains('*') && !word.contains(['\'', '"']);
        is_pattern || word.contains('`') || !word.split('$').skip(1).all(is_number)
    };
    let is_code = |word: &&str| word.contains("echo ") && is_expansion(word);
    let mut traps = all_statements(body)
        .into_iter()
        .filter(|(it, _)| program_name(it, source).as_deref() == Some("trap"));
    echoes(body, source).any(|it| written_arguments(it, source).iter().any(is_expansion))
        || traps.any(|(it, _)| written_arguments(it, source).iter().any(is_code))
}

/// The assignments with a written escape, which may be meant for `echo`.
fn assigned_escapes<'s>(body: &StmtSeq, source: &'s str) -> Vec<&'s str> {
    let statements = all_statements(body);
    let assigned = statements
        .iter()
        .flat_map(|(it, _)| assignments(it))
        .map(|it| it.span.slice(source));
    assigned
        .filter(|it| has_escape(it) && !it.contains("$(") && !it.starts_with("IFS="))
        .collect()
}

/// Whether `echo` prints an expansion whose backslashes can only be data.
pub(crate) fn echoes_data(text: &str) -> bool {
    if !text.contains("echo") || !text.contains(['$', '`', '*']) {
        return false;
    }
    parse_strictly(text).is_ok_and(|body| prints_expansion(&body, text)) && !has_doubtful_echo(text)
}

/// Whether an `echo` without `-e` or `-E` has an escape that dash reads and bash prints.
pub(crate) fn has_doubtful_echo(text: &str) -> bool {
    if !text.contains("echo") || !has_escape(text) {
        return false;
    }
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let is_doubtful = |word: &&str| {
        let is_substituted = word.contains("$(") || word.contains('`');
        // The shell has read the escapes of `$'…'` before `echo` gets them.
        let is_read = word.starts_with("$'") && word.matches('\'').count() == 2 && !word.contains("\\\\");
        !is_substituted
            && !is_read
            && (word.contains(['\'', '"']) || word.contains("\\\\"))
            && has_escape(word)
    };
    let mut undecided = Vec::from_iter(echoes(&body, text).map(|it| written_arguments(it, text)));
    let statements = all_statements(&body);
    // A wrapper runs the `echo` among its arguments.
    let has_wrapper = statements.iter().any(|(it, _)| runs_computed_code(it, text));
    for (statement, _) in statements.iter().filter(|_| has_wrapper) {
        if let ["echo", rest @ ..] = &written_arguments(statement, text)[..] {
            undecided.push(rest.to_vec());
        }
    }
    undecided.retain(|arguments| {
        let mut options = arguments.iter().take_while(|it| it.starts_with('-'));
        !options.any(|it| it.contains(['e', 'E']))
    });
    let has_own_escape = undecided.iter().flatten().any(is_doubtful);
    let evaluates_escape = statements.iter().any(|(it, _)| {
        let code = written_arguments(it, text).concat();
        matches!(program_name(it, text).as_deref(), Some("eval" | "trap"))
            && code.contains("echo")
            && has_escape(&code)
    });
    let escapes = assigned_escapes(&body, text);
    let passes_escape = statements.iter().any(|(it, _)| {
        let is_function = |name: String| !name.is_empty() && text.contains(&format!("{name}()"));
        program_name(it, text).is_some_and(is_function) && written_arguments(it, text).iter().any(is_doubtful)
    });
    has_own_escape
        || evaluates_escape
        || (has_wrapper && escapes.iter().any(|it| it.contains("echo ")))
        || (!undecided.is_empty() && (passes_escape || !escapes.is_empty()) && prints_expansion(&body, text))
}

/// The escapes of XSI's `echo`, and dash's own.
pub(crate) fn has_escape(text: &str) -> bool {
    let mut pairs = text.as_bytes().windows(2);
    pairs.any(|it| it[0] == b'\\' && b"abcefnrtv\\01234567".contains(&it[1]))
}
