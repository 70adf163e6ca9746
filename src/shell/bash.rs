//! Finds commands that are written for bash, and sends them to it.
//!
//! dash refuses some of bash's syntax, and reads the rest as something else: `a &> file` runs `a` in the background.

use std::sync::LazyLock;

use regex::Regex;
use shuck_ast::{
    AssignmentValue, BinaryOp, CaseTerminator, Command, CompoundCommand, HeredocBodyPart, Redirect,
    RedirectKind, Stmt, StmtSeq, Word, WordPartNode,
};

use super::background::has_job_for_bash;
use super::bash_words::{
    has_letter_pattern, is_bash_arithmetic, is_bash_parameter, is_bash_variable, is_bash_word, unquoted_text,
};
use super::dash::{captures_timing, may_give_other_status, may_open_special_file, may_redirect_differently};
use super::echo::{has_doubtful_echo, is_option};
use super::plain::plain_words;
use super::read::parse_strictly;
use super::tree::{
    all_statements, assignments, has_option, here_documents, patterns, program_name, runs_computed_code,
    words, written_arguments,
};
use super::{WARNING_MARK, is_mark};
use crate::lazy_regex::LazyRegex;
use crate::value::quote;

/// Starts a command for bash. Its text follows as one quoted word.
pub(crate) const BASH_TEXT: &str = "_qt=";

/// Commands that only bash has, from SHELL BUILTIN COMMANDS in bash(1).
const BUILT_INS: [&str; 12] = [
    "builtin",
    "compgen",
    "declare",
    "dirs",
    "disown",
    "let",
    "mapfile",
    "popd",
    "pushd",
    "readarray",
    "shopt",
    "source",
];

/// The commands of every shell, and the letters of the options that mean the same in dash and bash. Any other goes to bash.
const PORTABLE_OPTIONS: [(&str, &str); 12] = [
    ("cd", "LP"),
    ("command", "pvV"),
    ("exec", ""),
    ("hash", "r"),
    ("printf", ""),
    ("pwd", "LP"),
    ("read", "rp"),
    ("set", "aCefnouvx"),
    ("trap", ""),
    ("umask", "S"),
    ("unset", "fv"),
    ("wait", ""),
];

/// An assignment of a pattern, such as `name='app*.log'`.
static WRITTEN_PATTERN: LazyRegex = LazyRegex::new(r#"\w=['"]?[\w./-]*[*?]"#);

/// `$(a; echo $?)`
static STATUS_IN_SUBSTITUTION: LazyRegex =
    LazyRegex::new(r"(\$\(|`)([^()`]|\([^()]*\))*[;\n][^()`|;\n]*\$\?");

/// Whether a command uses anything that bash has and a POSIX shell lacks.
pub(crate) fn needs_bash(text: &str) -> bool {
    needs_bash_for(text, true)
}

/// With `is_whole`, it is enough that dash might give another result. Code inside `eval` or `trap` needs bash's syntax.
fn needs_bash_for(text: &str, is_whole: bool) -> bool {
    // Only the parser knows whether a `.*` is in quotes, and which word of a test is its operator.
    let is_simple = !text.contains(".*") && !text.contains(['?', '[']) && !text.starts_with("test ");
    if let Some(words) = plain_words(text).filter(|_| is_simple) {
        return is_bash_call(&words[0], &Vec::from_iter(words[1..].iter().map(String::as_str)));
    }
    let first_line = text.lines().next().unwrap_or_default();
    if first_line.starts_with("#!") && first_line.contains("bash") {
        return true;
    }
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let statements = all_statements(&body);
    if let Some(name) = statements.iter().find_map(|(it, _)| assigned_identity(it, text)) {
        let variable = Regex::new(&format!(r"\b{name}\b")).expect("a name is a regular expression");
        let renamed = variable.replace_all(text, "OWN");
        return renamed != text && needs_bash_for(&renamed, is_whole);
    }
    if statements.iter().any(|(it, _)| is_bash_statement(it, text)) {
        return true;
    }
    // dash passes `set -e` on to a substitution, and would leave it before it reads `$?`.
    let loses_status = sets_errexit(&body, text) && STATUS_IN_SUBSTITUTION.is_match(text);
    // Only bash reads a quoted `~` in its search path.
    let searches_home = statements
        .iter()
        .flat_map(|(it, _)| assignments(it))
        .map(|it| it.span.slice(text))
        .any(|it| it.starts_with("PATH=\"") && it.contains("~/"));
    let may_differ =
        loses_status || searches_home || statements.iter().any(|(it, _)| may_differ_in_dash(it, text));
    // `check` asks the author about these.
    is_whole && may_differ && !has_doubtful_echo(text) && !may_evaluate_braces(text)
}

/// A variable that bash does not let a command set. A text that sets it was written for another shell.
fn assigned_identity(statement: &Stmt, source: &str) -> Option<&'static str> {
    ["EUID", "GROUPS", "UID"].into_iter().find(|name| {
        let mut assigned = assignments(statement).into_iter();
        assigned
            .any(|it| it.target.name.as_str() == *name && it.span.slice(source).matches(name).count() == 1)
    })
}

fn sets_errexit(body: &StmtSeq, source: &str) -> bool {
    all_statements(body).iter().any(|(it, _)| {
        program_name(it, source).as_deref() == Some("set") && has_option(&written_arguments(it, source), 'e')
    })
}

/// What bash must run first, so that aliases work and `set -e` reaches into `$( )`, as in `sh`. A text that names bash
/// was written without either, and one that sets `pipefail` without the second.
pub(crate) fn options_of_sh(text: &str) -> String {
    let mut options = String::new();
    let (Ok(body), false) = (parse_strictly(text), text.starts_with("#!")) else {
        return options;
    };
    let statements = all_statements(&body);
    let runs = |name: &str| {
        let mut programs = statements.iter().filter_map(|(it, _)| program_name(it, text));
        programs.any(|it| it == name)
    };
    // A file may have either.
    let reads_file = runs(".");
    if reads_file || runs("alias") {
        options += "shopt -s expand_aliases 2>/dev/null; ";
    }
    let has_pipefail = statements
        .iter()
        .any(|(it, _)| written_arguments(it, text).contains(&"pipefail"));
    if (text.contains("$(") || text.contains('`'))
        && !has_pipefail
        && (reads_file || sets_errexit(&body, text))
    {
        options += "shopt -s inherit_errexit 2>/dev/null; ";
    }
    options
}

/// Whether an `eval` may get braces in quotes, which only bash would expand.
pub(crate) fn may_evaluate_braces(text: &str) -> bool {
    static BRACES: LazyRegex = LazyRegex::new(r#"[^$]\{[^\s{}"',]*(,|\.\.)[^\s{}"']*\}"#);
    static COMPUTED: LazyRegex = LazyRegex::new(r#"\beval "?\$"#);
    text.contains("eval ") && COMPUTED.is_match(text) && BRACES.is_match(text)
}

/// Whether a command after `time` redirects its errors. dash starts the program `time`, whose report then follows them.
pub(crate) fn redirects_timed_errors(text: &str) -> bool {
    let (true, Ok(body)) = (text.contains("time"), parse_strictly(text)) else {
        return false;
    };
    all_statements(&body).into_iter().any(|(statement, _)| {
        let Command::Compound(CompoundCommand::Time(time)) = &statement.command else {
            return false;
        };
        let Some(mut timed) = time.command.as_deref() else {
            return false;
        };
        while let Command::Binary(binary) = &timed.command {
            timed = &binary.left;
        }
        let redirects = || statement.redirects.iter().chain(&timed.redirects);
        // Only the program takes options.
        redirects().any(|it| it.fd == Some(2))
            && !redirects().any(|it| it.span.slice(text).contains("/dev/null"))
            && !timed.span.slice(text).starts_with('-')
    })
}

/// Whether a statement is valid in dash, but has another result there for some data.
fn may_differ_in_dash(statement: &Stmt, source: &str) -> bool {
    let name = program_name(statement, source).unwrap_or_default();
    // A script has a mark where a run has the value.
    let is_computed = |word: &str| word.starts_with('$') || word.starts_with(is_mark);
    let has_computed_operator = ["[", "test"].contains(&name.as_str())
        && matches!(
            written_arguments(statement, source)[..],
            [left, operator, _, "]"] | [left, operator, _] if !left.starts_with(['-', '!']) && is_computed(operator)
        );
    let is_pattern = |word: &Word| {
        has_letter_pattern(&unquoted_text(word, source)) && !word.span.slice(source).contains("://")
    };
    let is_unquoted = |word: &Word| {
        let is_expansion = |it: &WordPartNode| it.span.slice(source).starts_with(['$', '`']);
        unquoted_text(word, source).contains(['*', '[']) || word.parts.iter().any(is_expansion)
    };
    let arguments = written_arguments(statement, source);
    // dash enters the first of several folders, and removes `missing/..` from a path without looking.
    let may_enter_other_folder = name == "cd"
        && (arguments.iter().filter(|it| !it.starts_with('-')).count() > 1
            || arguments.iter().any(|it| it.contains("/.."))
            || words(statement).iter().any(|(_, word)| is_unquoted(word)));
    let joins_arguments = source.contains("IFS=")
        && assignments(statement)
            .iter()
            .any(|it| it.span.slice(source).contains("$@"));
    runs_computed_code(statement, source)
        || may_give_other_status(statement, source)
        || may_redirect_differently(statement, source)
        || has_job_for_bash(statement, source)
        || (name == "trap" && arguments.is_empty())
        || (["[", "test"].contains(&name.as_str()) && matches!(arguments[..], ["-o", ..] | ["!", "-o", ..]))
        || has_computed_operator
        || captures_timing(statement, source)
        || may_enter_other_folder
        || joins_arguments
        // dash starts again at each call of a function.
        || name == "getopts"
        // dash keeps a function of that name.
        || (name == "unset" && arguments.iter().any(|it| source.contains(&format!("{it}()"))))
        // dash reads a byte at a time, and a kernel setting then gives only its first.
        || (name == "read" && source.contains("/proc/sys"))
        || may_open_special_file(statement, source)
        // dash exits if there are too few arguments.
        || (name == "shift" && source[statement.span.start.offset()..].lines().next().is_some_and(|it| ["||", "; then", "; do"].iter().any(|end| it.replace("; done", "").contains(end))))
        || words(statement).iter().any(|(_, word)| is_pattern(word))
        // A variable may hold any pattern.
        || patterns(statement).iter().map(|it| it.span.slice(source)).any(|it| has_letter_pattern(it) || it.starts_with('$'))
}

/// A command that bash runs. A host without bash gives it to `sh`, and says so.
///
/// Under sshd, bash would read `.bashrc` again: its output would join the command's, and its settings would replace ours.
pub(crate) fn in_bash(text: &str) -> String {
    format!(
        "{BASH_TEXT}{}; command -v bash >/dev/null && exec bash --norc -c \"$_qt\"; \
         echo '{WARNING_MARK}this host has no bash, so sh runs a command that is written for bash' >&2; eval \"$_qt\"",
        quote(text)
    )
}

fn is_bash_statement(statement: &Stmt, source: &str) -> bool {
    let is_own_syntax = match &statement.command {
        Command::Simple(simple) => {
            let name =
                program_name(statement, source).filter(|_| !simple.name.span.slice(source).contains('/'));
            name.is_some_and(|name| is_bash_call(&name, &written_arguments(statement, source)))
        }
        Command::Decl(declared) => {
            let mut options = words(statement).into_iter().map(|(_, it)| it.span.slice(source));
            // In dash, `local name` keeps the outer value.
            matches!(declared.variant.as_str(), "declare" | "typeset")
                || (declared.variant.as_str() == "local"
                    && assignments(statement).len() < declared.operands.len())
                || options.any(|it| ["-a", "-A", "-f", "-i", "-n", "-r"].contains(&it))
                || statement
                    .span
                    .slice(source)
                    .split([' ', ';', '\n'])
                    .any(is_bash_variable)
        }
        Command::Binary(binary) => binary.op == BinaryOp::PipeAll,
        Command::Function(function) => {
            let mut names = function
                .header
                .entries
                .iter()
                .map(|it| it.word.span.slice(source));
            function.header.function_keyword_span.is_some() || names.any(|it| it.contains(['-', '.', ':']))
        }
        Command::Compound(CompoundCommand::Case(case)) => {
            let mut patterns = case.cases.iter().flat_map(|it| &it.patterns);
            case.cases.iter().any(|it| it.terminator != CaseTerminator::Break)
                || patterns.any(|it| {
                    it.span.slice(source).contains("[^")
                        || ((source.contains("[^") || source.contains(is_mark))
                            && it.span.slice(source).starts_with('$'))
                })
        }
        // The program `time` knows nothing of the shell's own commands, and would start a program of that name.
        Command::Compound(CompoundCommand::Time(time)) => time
            .command
            .as_deref()
            .is_some_and(|it| needs_its_shell(it, source)),
        Command::Compound(compound) => matches!(
            compound,
            CompoundCommand::Conditional(_)
                | CompoundCommand::Arithmetic(_)
                | CompoundCommand::ArithmeticFor(_)
                | CompoundCommand::Select(_)
                | CompoundCommand::Coproc(_)
        ),
        Command::Builtin(_) | Command::AnonymousFunction(_) => false,
    };
    let mut documents = here_documents(statement).flat_map(|it| &it.body.parts);
    is_own_syntax
        || has_lasting_assignment(statement, source)
        || assignments(statement).iter().any(|it| {
            it.target.name.as_str() == "GLOBIGNORE"
                // dash splits at each byte of a character.
                || (it.target.name.as_str() == "IFS" && !it.span.slice(source).is_ascii())
                || (it.span.slice(source).contains("[^") && !it.span.slice(source).contains("$("))
                || it.append
                || it.target.subscript.is_some()
                || matches!(it.value, AssignmentValue::Compound(_))
        })
        || statement.redirects.iter().any(|it| is_bash_redirect(it, source))
        || words(statement)
            .iter()
            .any(|(_, word)| is_bash_word(word, source))
        || documents.any(|part| match &part.kind {
            HeredocBodyPart::Variable(name) => is_bash_variable(name.as_str()),
            HeredocBodyPart::Parameter(parameter) => is_bash_parameter(parameter, source),
            HeredocBodyPart::ArithmeticExpansion { .. } => is_bash_arithmetic(part.span.slice(source)),
            HeredocBodyPart::CommandSubstitution { .. } => part.span.slice(source).starts_with("$(<"),
            _ => false,
        })
}

/// Whether a statement begins with anything but the name of a program: a block, an assignment, `cd` or a function.
fn needs_its_shell(statement: &Stmt, source: &str) -> bool {
    match &statement.command {
        Command::Binary(binary) => needs_its_shell(&binary.left, source),
        Command::Simple(simple) => {
            let name = simple.name.span.slice(source);
            !simple.assignments.is_empty()
                || [":", "cd", "command", "eval", "read", "wait"].contains(&name)
                || ["()", " ()"]
                    .iter()
                    .any(|it| source.contains(&format!("{name}{it}")))
        }
        _ => true,
    }
}

/// In dash, an assignment before one of POSIX's special built-ins outlasts that command.
fn has_lasting_assignment(statement: &Stmt, source: &str) -> bool {
    match &statement.command {
        Command::Decl(declared) => !declared.assignments.is_empty(),
        Command::Simple(simple) => {
            let name = simple.name.span.slice(source);
            !simple.assignments.is_empty() && [":", "eval", "set", "shift", "trap", "unset"].contains(&name)
        }
        _ => false,
    }
}

fn is_bash_call(name: &str, arguments: &[&str]) -> bool {
    let has = |word: &str| arguments.contains(&word);
    let leading = arguments
        .iter()
        .take_while(|it| it.starts_with('-') && **it != "--");
    let (leading, operands) = arguments.split_at(leading.count());
    // Only `read` is given an option after the value of another.
    let options = if name == "read" { arguments } else { leading };
    let options = options.iter().filter_map(|it| it.strip_prefix('-'));
    let letters = String::from_iter(options.filter(|it| it.chars().all(char::is_alphanumeric)));
    if let Some((_, portable)) = PORTABLE_OPTIONS.iter().find(|(known, _)| *known == name)
        && letters.chars().any(|letter| !portable.contains(letter))
    {
        return true;
    }
    // Only bash reads the `~` in an argument such as `if=~/disk`.
    if arguments.iter().any(|it| is_home_assignment(it)) {
        return true;
    }
    match name {
        "echo" => {
            let first = arguments.first().map_or("", |it| it.trim_matches(['\'', '"']));
            letters.contains(['e', 'E'])
                || letters.matches('n').count() > 1
                || (is_option(first) && first != "-n")
                || (first.starts_with('$') && arguments[1..].concat().contains("\\x"))
        }
        // dash looks up only the first name, and takes any file with a path for a program.
        "command" if letters.contains(['v', 'V']) => {
            operands.len() > 1
                || operands
                    .iter()
                    .any(|it| it.contains(['/', '$']) || it.contains(is_mark))
        }
        "command" => operands
            .split_first()
            .is_some_and(|(name, rest)| *name == "echo" || is_bash_call(name, rest)),
        "set" => has("pipefail") || has("errtrace"),
        "test" | "[" => {
            // dash takes a missing file for neither older nor newer.
            let first = arguments.iter().find(|it| **it != "!");
            ["==", "=~", "-nt", "-ot"].into_iter().any(has)
                || first.is_some_and(|it| ["-a", "-v", "-N"].contains(it))
        }
        "read" => arguments.iter().all(|it| it.starts_with('-')),
        // Without a terminal, dash cannot signal a job such as `%1`. After a signal, it takes `--` for a process.
        "kill" => arguments.iter().any(|it| {
            it.starts_with('%')
                || it.trim_start_matches('-').starts_with("SIG")
                || ["--", "-l", "-n"].contains(it)
        }),
        // The file was written for the operator's login shell.
        "." => true,
        // In a pipe or a substitution, dash has no jobs.
        "jobs" => true,
        // dash prints "not found" as output, and ends with 127.
        "type" => true,
        // dash counts files in blocks of 512 bytes, and has other letters for the rest.
        "ulimit" => {
            !letters.ends_with(['n', 's', 'v', 't', 'l'])
                || letters.matches(char::is_lowercase).count() > 1
                || operands.len() > 1
        }
        "trap" | "eval" => arguments.iter().any(|it| {
            let code = it
                .strip_prefix(['\'', '"'])
                .and_then(|it| it.strip_suffix(['\'', '"']));
            matches!(*it, "ERR" | "DEBUG" | "RETURN")
                || it.starts_with("SIG")
                || needs_bash_for(&code.unwrap_or(it).replace("\\$", "$"), false)
        }),
        "printf" => {
            let mut words = operands.iter().skip_while(|it| **it == "--");
            let is_written = |word: &str| !word.contains('$') && !word.contains(is_mark);
            let format = words.next().unwrap_or(&"");
            let is_computed = !format.starts_with('\'') && format.replace("$(", "").contains('$');
            is_computed
                || format.starts_with(is_mark)
                || !is_portable_format(format)
                // For the code of `"'é"`, dash takes the first byte.
                || operands[1.min(operands.len())..].iter().any(|it| it.starts_with("\"'"))
                || (format.contains("%b") && !words.all(|it| is_written(it) && is_portable_format(it)))
        }
        _ => BUILT_INS.contains(&name),
    }
}

/// Whether a word has only the escapes and conversions that POSIX gives `printf`.
fn is_portable_format(word: &str) -> bool {
    static PATTERNS: LazyLock<[Regex; 2]> = LazyLock::new(|| {
        [
            r#"\\([$`"\\])|\$\([^)]*\)|\$\{[^}]*\}"#,
            r"^([^\\%]|\\[\\abfnrtv0-7]|%[-+ #0-9.*\p{Co}]*[%bcdeEfgGiosuxX])*$",
        ]
        .map(|it| Regex::new(it).expect("it is tested"))
    });
    let [quoted_escape, portable] = &*PATTERNS;
    if word.starts_with('"') {
        return portable.is_match(&quoted_escape.replace_all(word, "$1"));
    }
    portable.is_match(word)
}

fn is_home_assignment(word: &str) -> bool {
    static ASSIGNMENT: LazyRegex = LazyRegex::new(r#"^\w+=(('[^']*'|"[^"]*"|[^'"])*:)?~[\w.-]*([/:]|$)"#);
    word.contains('~') && ASSIGNMENT.is_match(word)
}

fn is_bash_redirect(redirect: &Redirect, source: &str) -> bool {
    let target = redirect.word_target().map_or("", |it| it.span.slice(source));
    let is_file = |it: char| !it.is_ascii_digit() && it != '-' && !is_mark(it);
    matches!(redirect.kind, RedirectKind::OutputBoth | RedirectKind::HereString)
        || redirect.span.slice(source).starts_with('&')
        || (redirect.kind == RedirectKind::DupOutput && !target.contains('$') && target.contains(is_file))
        || redirect.fd_var.is_some()
        // Only bash expands a pattern here.
        || redirect.word_target().is_some_and(|word| unquoted_text(word, source).contains(['*', '?']))
        || (target.starts_with('$') && WRITTEN_PATTERN.is_match(source))
        || redirect.fd.is_some_and(|it| it > 9)
        || ["/dev/tcp", "/dev/udp"].iter().any(|it| target.contains(it) || (target.contains('$') && source.contains(it)))
}
