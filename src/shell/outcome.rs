//! What the status of a single statement can be, and what it means.

use std::ops::Range;

use shuck_ast::{
    BinaryOp, BuiltinCommand, Command, CompoundCommand, ConditionalExpr, Redirect, RedirectKind, Stmt,
    StmtSeq,
};

use super::Word;
use super::behind::{WrappedCommand, behind, own_name};
use super::tree::{
    WordRole, children, has_option, hidden_substitutions, is_block, program_name, range, substitutions,
    written_arguments,
};
use crate::lazy_regex::LazyRegex;

/// Commands that do not fail, or whose failure changes nothing for the next one.
const HARMLESS: [&str; 16] = [
    "jobs", "shopt", ":", "echo", "printf", "true", "yes", "set", "shift", "unset", "umask", "trap", "sleep",
    "exit", "return", "wait",
];

/// Programs of every host that only print what the host knows of itself.
const CERTAIN: [&str; 9] = [
    "basename", "date", "dirname", "hostname", "nproc", "pwd", "seq", "uname", "whoami",
];

/// Commands that answer a question with their status.
const TESTS: [&str; 15] = [
    "[",
    "cmp",
    "command",
    "diff",
    "egrep",
    "fgrep",
    "getent",
    "grep",
    "id",
    "mountpoint",
    "pgrep",
    "pidof",
    "test",
    "type",
    "which",
];

/// How the names of the devices begin that store nothing.
const STREAMS: &str = "console fd/ kmsg null pts/ random std tcp/ tty udp/ urandom zero";

const NUMERIC_TESTS: [&str; 6] = ["-eq", "-ne", "-gt", "-ge", "-lt", "-le"];

/// Whether this is a `[` whose status 2 is never meant as a no: it has compared what is no number, or has got several
/// files for one. With a redirection, the author expects that.
pub(super) fn is_strict_test(statement: &Stmt, source: &str) -> bool {
    const OF_ONE_WORD: [&str; 9] = ["-d", "-e", "-f", "-L", "-n", "-r", "-s", "-w", "-x"];
    if !matches!(program_name(statement, source).as_deref(), Some("[" | "test"))
        || !statement.redirects.is_empty()
    {
        return false;
    }
    let arguments = written_arguments(statement, source);
    let has = |operators: &[&str]| arguments.iter().any(|it| operators.contains(it));
    // `[ -n "$a" -a $a = b ]` relies on the error.
    has(&NUMERIC_TESTS) || (has(&OF_ONE_WORD) && !has(&["-a", "-o", "=", "==", "!="]))
}

/// Whether a program says no with 1, and reports trouble with anything higher.
pub(super) fn tells_trouble_from_no(statement: &Stmt, source: &str) -> bool {
    let name = wrapped_program(statement, source).unwrap_or_default();
    ["cmp", "diff", "egrep", "fgrep", "grep", "pgrep", "zgrep"].contains(&name.as_str())
}

/// With `grep -s` or a redirection of its errors, the author expects some trouble.
pub(super) fn silences_errors(statement: &Stmt, source: &str) -> bool {
    let is_grep = wrapped_program(statement, source).is_some_and(|it| it.ends_with("grep") && it != "pgrep");
    let mut redirects = statement.redirects.iter();
    redirects.any(|it| it.fd == Some(2) || it.kind == RedirectKind::OutputBoth)
        || (is_grep && has_option(&written_arguments(statement, source), 's'))
}

/// Whether an error would hide what a guard looks for: `grep ERROR missing`, or `[ $empty != ok ]`.
pub(super) fn looks_for_trouble(statement: &Stmt, source: &str) -> bool {
    let arguments = written_arguments(statement, source);
    let is_known = match wrapped_program(statement, source).as_deref() {
        Some("[" | "test") => {
            arguments.get(1) == Some(&"!=") && !matches!(arguments.get(2), Some(&("''" | "\"\"")))
        }
        name => name.is_some_and(|it| it.ends_with("grep")),
    };
    is_known && !silences_errors(statement, source)
}

/// `[[ ]]` or `(( ))`
pub(super) fn is_bash_test(statement: &Stmt) -> bool {
    matches!(
        statement.command,
        Command::Compound(CompoundCommand::Conditional(_) | CompoundCommand::Arithmetic(_))
    )
}

/// What stands beside `-eq` and its like in `[[ ]]`, where bash evaluates it.
pub(super) fn numeric_operands(test: &ConditionalExpr, source: &str) -> Vec<Range<usize>> {
    match test {
        ConditionalExpr::Binary(both) if NUMERIC_TESTS.contains(&both.op_span.slice(source)) => {
            vec![range(both.left.span()), range(both.right.span())]
        }
        ConditionalExpr::Binary(both) => [&both.left, &both.right]
            .into_iter()
            .flat_map(|it| numeric_operands(it, source))
            .collect(),
        ConditionalExpr::Unary(one) => numeric_operands(&one.expr, source),
        ConditionalExpr::Parenthesized(one) => numeric_operands(&one.expr, source),
        _ => Vec::new(),
    }
}

/// Whether a `wait` stands for several jobs. It has the status of the last one.
pub(super) fn waits_for_several(statement: &Stmt, source: &str) -> bool {
    // A job starts, and `$!` is not saved before the next job or the end of the loop.
    static FORGOTTEN_JOB: LazyRegex =
        LazyRegex::new(r"\bdo\b[^!]*[^&>|]&\s([^!]*[;\n])?\s*done\b|[^&>|]&\s[^!]*[^&>|!]&\s");
    if program_name(statement, source).as_deref() != Some("wait") {
        return false;
    }
    let arguments = written_arguments(statement, source);
    let [jobs] = arguments[..] else {
        return !arguments.is_empty();
    };
    if jobs.contains("$!") {
        return FORGOTTEN_JOB.is_match(&source[..statement.span.start.offset()]);
    }
    let name = jobs.trim_matches(['$', '{', '}']);
    let additions = [
        "+=".to_owned(),
        format!("=\"${name} "),
        format!("=\"${{{name}}} "),
        "=\"$! ".to_owned(),
    ];
    ["[@]", "[*]", "$(", "`", "$@", "$*"]
        .iter()
        .any(|it| jobs.contains(it))
        || additions.iter().any(|it| source.contains(&format!("{name}{it}")))
}

/// Whether this is a `find` that ends with `-exec … \;`, which ignores the status of what it runs.
pub(super) fn runs_for_each_file(statement: &Stmt, source: &str) -> bool {
    let arguments = written_arguments(statement, source);
    let is_find = program_name(statement, source).as_deref() == Some("find") || arguments.contains(&"find");
    is_find
        && arguments.iter().any(|it| it.starts_with("-exec"))
        && arguments
            .last()
            .is_some_and(|it| ["\\;", "';'", "\";\""].contains(it))
}

/// Whether a statement without blocks may fail by itself. Its substitutions are followed separately.
pub(super) fn may_fail(statement: &Stmt, source: &str) -> bool {
    if statement
        .redirects
        .iter()
        .any(|it| opened_file(it, source).is_some())
    {
        return true;
    }
    match &statement.command {
        Command::Simple(_) => match program_name(statement, source) {
            // `wait $!` has the status of its job, and `sleep` refuses a time such as `1m30s`.
            Some(name) if name == "wait" => !written_arguments(statement, source).is_empty(),
            Some(name) if name == "sleep" => {
                let is_time = |it: &&str| it.trim_end_matches(['s', 'm', 'h']).parse::<f64>().is_ok();
                !written_arguments(statement, source).iter().all(is_time)
            }
            Some(name) if name.is_empty() || HARMLESS.contains(&name.as_str()) => false,
            Some(name) => !is_certain(&name, &written_arguments(statement, source)),
            None => true,
        },
        Command::Compound(compound) => matches!(compound, CompoundCommand::Conditional(_)),
        _ => false,
    }
}

/// The first substitution of a statement that may fail, and whose status quorate cannot follow.
pub(super) fn find_unfollowed(statement: &Stmt, source: &str) -> Option<usize> {
    let is_certain = |at: &usize| {
        let code = source[*at..].trim_start_matches(['$', '(', '`']);
        let code = code.split([')', '`']).next().unwrap_or_default();
        let words = Vec::from_iter(code.split_whitespace());
        code.contains("||") || words.is_empty() || (!code.contains('|') && is_certain(words[0], &words[1..]))
    };
    hidden_substitutions(statement, source)
        .into_iter()
        .find(|at| !is_certain(at))
}

fn is_certain(name: &str, arguments: &[&str]) -> bool {
    let only_prints = |it: &&str| {
        it.trim_start_matches(['"', '\'']).starts_with('+') || ["-u", "-s", "-r", "-m", "-I"].contains(it)
    };
    match name {
        "date" | "hostname" => {
            arguments.iter().all(only_prints) && (name == "hostname" || !arguments.contains(&"-s"))
        }
        "id" => arguments.iter().all(|it| it.starts_with('-')),
        _ => CERTAIN.contains(&name),
    }
}

/// Whether a part of a pipeline may fail in a way that nobody sees.
pub(super) fn may_fail_in_pipe(statement: &Stmt, source: &str) -> bool {
    let assigns_output = || {
        substitutions(statement)
            .iter()
            .any(|(role, _)| *role == WordRole::Assigned)
    };
    match &statement.command {
        Command::Simple(_) => match program_name(statement, source) {
            Some(name) if name.is_empty() => assigns_output(),
            Some(name) => !HARMLESS.contains(&name.as_str()),
            None => true,
        },
        Command::Decl(_) | Command::Builtin(_) | Command::Function(_) => false,
        Command::Binary(binary) => {
            // `a || b` sees that a failed.
            (binary.op == BinaryOp::And && may_fail_in_pipe(&binary.left, source))
                || may_fail_in_pipe(&binary.right, source)
        }
        Command::Compound(CompoundCommand::Subshell(body) | CompoundCommand::BraceGroup(body)) => {
            body.last().is_some_and(|last| may_fail_in_pipe(last, source))
        }
        Command::Compound(_) | Command::AnonymousFunction(_) => true,
    }
}

pub(super) fn is_grep(statement: &Stmt, source: &str) -> bool {
    matches!(
        program_name(statement, source).as_deref(),
        Some("grep" | "egrep" | "fgrep")
    )
}

/// Whether a statement is run for its status alone, and says no to an empty input. jq 1.6, for one, says yes.
pub(super) fn only_answers(statement: &Stmt, source: &str) -> bool {
    let arguments = written_arguments(statement, source);
    let discards_output = statement.redirects.iter().any(|it| {
        it.fd.is_none_or(|fd| fd == 1)
            && it
                .word_target()
                .is_some_and(|word| word.span.slice(source) == "/dev/null")
    });
    match wrapped_program(statement, source).as_deref() {
        Some(name) if name.ends_with("grep") && name != "pgrep" => {
            discards_output
                || has_option(&arguments, 'q')
                || arguments.iter().any(|it| ["--quiet", "--silent"].contains(it))
        }
        Some("awk") => arguments
            .iter()
            .any(|it| it.contains("END") && it.contains("exit !")),
        name => name == Some("cmp"),
    }
}

/// Whether a statement is `jq -e`, which may say yes to an empty input. With `-r`, it is run for its output; with
/// `-n`, it may leave before its input ends.
pub(super) fn judges_json(statement: &Stmt, source: &str) -> bool {
    let arguments = written_arguments(statement, source);
    matches!(wrapped_program(statement, source).as_deref(), Some("jq" | "yq"))
        && (has_option(&arguments, 'e') || arguments.contains(&"--exit-status"))
        && !"nrR".chars().any(|it| has_option(&arguments, it))
        && !arguments
            .iter()
            .any(|it| it.starts_with("--raw-") || *it == "--null-input")
}

/// Whether a failure of a part of a pipe may be expected: it is a question, or its errors are discarded.
pub(super) fn may_find_nothing(part: &Stmt, source: &str) -> bool {
    let mut targets = part
        .redirects
        .iter()
        .filter(|it| it.fd == Some(2))
        .filter_map(|it| it.word_target());
    // A loop ends with the status of its last turn, such as that of `[ … ] && echo`.
    let ends_with_question = match &part.command {
        Command::Binary(binary) => binary.op == BinaryOp::And && is_test(&binary.left, source),
        Command::Compound(CompoundCommand::If(_) | CompoundCommand::Case(_)) => false,
        Command::Compound(_) => children(part)
            .last()
            .is_some_and(|it| may_find_nothing(it, source)),
        _ => false,
    };
    let arguments = written_arguments(part, source);
    let selects = match wrapped_program(part, source).as_deref() {
        Some("ps") => ["-C", "-p", "-u", "--pid", "--ppid"]
            .iter()
            .any(|it| arguments.contains(it)),
        name => matches!(name, Some("blkid" | "findmnt" | "fuser" | "lsof")),
    };
    ends_with_question
        || selects
        || is_test(part, source)
        || targets.any(|it| it.span.slice(source) == "/dev/null")
}

/// Whether a statement is a `for` loop that only prints some of its items, as with `[ … ] && echo`.
pub(super) fn is_selecting_loop(statement: &Stmt, source: &str) -> bool {
    let Command::Compound(CompoundCommand::For(turns)) = &statement.command else {
        return false;
    };
    let selects = |it: &Stmt| {
        matches!(&it.command, Command::Binary(list)
            if list.op == BinaryOp::And && is_test(&list.left, source) && !part_may_fail(&list.right, source))
    };
    matches!(turns.body.as_slice(), [only] if selects(only))
}

/// Whether a statement asks a question, so that a failure is its answer.
pub(super) fn is_test(statement: &Stmt, source: &str) -> bool {
    match &statement.command {
        _ if statement.negated => true,
        Command::Binary(binary) if binary.op == BinaryOp::And => {
            is_test(&binary.left, source) && is_test(&binary.right, source)
        }
        Command::Binary(binary) => is_test(&binary.right, source),
        Command::Compound(_) => is_bash_test(statement),
        _ => {
            let arguments = written_arguments(statement, source);
            let programs = wrapped_programs(statement, source);
            let program = match programs.iter().rposition(|it| it == "sudo") {
                Some(at) => programs.get(at + 1),
                None => programs.first(),
            };
            // As in `$SUDO test`.
            let program = program
                .map(String::as_str)
                .or(arguments.iter().copied().find(|it| !it.starts_with('-')));
            program.is_some_and(|it| TESTS.contains(&it)) || arguments.iter().any(|it| it.starts_with("is-"))
        }
    }
}

/// Whether a statement asks if a program exists. dash answers no with 127.
pub(super) fn looks_for_program(statement: &Stmt, source: &str) -> bool {
    let arguments = written_arguments(statement, source);
    match program_name(statement, source).as_deref() {
        Some("command") => arguments
            .first()
            .is_some_and(|it| has_option(&[it], 'v') || *it == "-V"),
        name => matches!(name, Some("type" | "hash")),
    }
}

/// `[ -x "$(command -v jq)" ]`, where the empty output of a failure is the answer.
pub(super) fn tests_for_program(statement: &Stmt, source: &str) -> bool {
    let all = substitutions(statement);
    let mut inner = all.iter().flat_map(|(_, it)| it.body.iter());
    !all.is_empty()
        && all.iter().all(|(_, it)| !it.is_bare || is_bash_test(statement))
        && is_test(statement, source)
        && inner.all(|it| looks_for_program(it, source))
}

/// Whether the first thing that a statement does is to look at the status before it.
pub(super) fn reads_status(statement: &Stmt, source: &str) -> bool {
    let mut first = statement;
    while let (
        Command::Binary(_) | Command::Compound(CompoundCommand::If(_) | CompoundCommand::BraceGroup(_)),
        Some(inner),
    ) = (&first.command, children(first).first())
    {
        first = inner;
    }
    let text = match &first.command {
        Command::Function(_) => return false,
        Command::Compound(CompoundCommand::Case(case)) => case.word.span.slice(source),
        Command::Compound(CompoundCommand::For(each)) => {
            return each
                .words
                .iter()
                .flatten()
                .any(|it| names_status(it.span.slice(source)));
        }
        _ if is_block(first) => return false,
        _ => first.span.slice(source),
    };
    names_status(text)
}

pub(super) fn names_status(text: &str) -> bool {
    ["$?", "${?", "PIPESTATUS"].iter().any(|it| text.contains(it))
}

/// Whether a part of a pipe may fail, also before its last statement: by `exit 1`, `${name:?}` or `set -e`.
pub(super) fn part_may_fail(part: &Stmt, source: &str) -> bool {
    static REQUIRED: LazyRegex = LazyRegex::new(r"\$\{\w+:?\?");
    let inner = children(part);
    may_fail_in_pipe(part, source)
        || ends_badly(part, source)
        || may_misprint(part, source)
        || (inner.is_empty() && REQUIRED.is_match(part.span.slice(source)))
        || match &part.command {
            Command::Binary(binary) => part_may_fail(&binary.right, source),
            _ => inner.iter().any(|it| part_may_fail(it, source)),
        }
}

/// Whether a `printf` may refuse its format as an option, or a text as a number.
pub(super) fn may_misprint(statement: &Stmt, source: &str) -> bool {
    static FALLIBLE: LazyRegex = LazyRegex::new(r#"^['"]-|%[-+ #0-9.]*[defgioux]"#);
    let arguments = written_arguments(statement, source);
    program_name(statement, source).as_deref() == Some("printf")
        && arguments.first().is_some_and(|it| FALLIBLE.is_match(it))
}

/// Whether a part before the last one may fail for a reason of its own. A plain filter only passes its input on.
pub(super) fn may_fail_early(parts: &[&Stmt], source: &str) -> bool {
    const FILTERS: [&str; 9] = ["cat", "cut", "head", "sed", "sort", "tail", "tr", "uniq", "wc"];
    let is_filter = |part| program_name(part, source).is_some_and(|it| FILTERS.contains(&it.as_str()));
    let mut earlier = parts[..parts.len() - 1].iter().enumerate();
    earlier.any(|(index, part)| part_may_fail(part, source) && (index == 0 || !is_filter(part)))
}

/// `exit 1`, after which no success can be reported.
pub(super) fn ends_badly(statement: &Stmt, source: &str) -> bool {
    let code = match &statement.command {
        Command::Builtin(BuiltinCommand::Exit(exit)) => exit.code.as_ref(),
        Command::Builtin(BuiltinCommand::Return(end)) => end.code.as_ref(),
        Command::Simple(_) => return program_name(statement, source).as_deref() == Some("false"),
        Command::Compound(CompoundCommand::BraceGroup(body)) => {
            return body.last().is_some_and(|last| ends_badly(last, source));
        }
        _ => None,
    };
    code.is_some_and(|code| !matches!(code.span.slice(source), "0" | "$?" | "\"$?\""))
}

/// Where the statements begin that only tidy up before a final `exit 1`. A whole text that ends with `exit $rc` may well
/// succeed, so there they begin where the last status is saved.
pub(super) fn cleanup_start(body: &StmtSeq, is_whole: bool, source: &str) -> Option<usize> {
    let (last, earlier) = body.as_slice().split_last()?;
    if !ends_badly(last, source) {
        return None;
    }
    if !is_whole || !last.span.slice(source).contains('$') {
        return Some(0);
    }
    let saved = earlier.iter().rposition(|it| names_status(it.span.slice(source)));
    Some(saved.unwrap_or(earlier.len()))
}

/// Whether a statement sends its output to a file. On a full disk, even its `echo` fails.
pub(super) fn writes_file(statement: &Stmt, source: &str) -> bool {
    let mut outputs = statement
        .redirects
        .iter()
        .filter(|it| it.fd.is_none_or(|fd| fd == 1));
    outputs.any(|it| matches!(opened_file(it, source), Some((_, true))))
}

/// The file that a redirection opens, as it is written, and whether it is written to. A device that stores nothing does
/// not count: bash tests a port by `</dev/tcp/…`.
pub(super) fn opened_file<'s>(redirect: &Redirect, source: &'s str) -> Option<(&'s str, bool)> {
    let writes = match redirect.kind {
        RedirectKind::Input => false,
        RedirectKind::Output
        | RedirectKind::Clobber
        | RedirectKind::Append
        | RedirectKind::ReadWrite
        | RedirectKind::OutputBoth => true,
        _ => return None,
    };
    let file = redirect.word_target()?.span.slice(source);
    let device = file.trim_start_matches(['"', '\'']).strip_prefix("/dev/");
    let is_device = device.is_some_and(|name| STREAMS.split(' ').any(|it| name.starts_with(it)));
    (!is_device && !file.starts_with(['<', '>'])).then_some((file, writes))
}

/// The program that does the work, behind `sudo`, `nice`, `timeout` and their like.
pub(super) fn wrapped_program(statement: &Stmt, source: &str) -> Option<String> {
    wrapped_programs(statement, source).pop()
}

/// The wrappers of a statement from the outside in, and then that program.
pub(super) fn wrapped_programs(statement: &Stmt, source: &str) -> Vec<String> {
    let commands = wrapped_commands(statement, source);
    Vec::from_iter(commands.iter().map(|it| own_name(&it[0][0]).to_owned()))
}

/// The same, each with its words as they are written.
pub(super) fn wrapped_commands(statement: &Stmt, source: &str) -> Vec<Vec<Word>> {
    let Some(name) = program_name(statement, source) else {
        return Vec::new();
    };
    let arguments = written_arguments(statement, source)
        .into_iter()
        .map(str::to_owned);
    let mut words = Vec::from_iter(std::iter::once(name).chain(arguments).map(|it| vec![it]));
    let mut commands = Vec::new();
    while let Some(WrappedCommand::Words(inner)) = behind(&words).into_iter().next() {
        if inner.is_empty() || inner.len() >= words.len() {
            break;
        }
        commands.push(std::mem::replace(&mut words, inner));
    }
    commands.push(words);
    commands
}

/// Whether this is `grep -c`, which prints 0 for no input. An `|| true` after it is for its own status.
pub(super) fn counts(statement: &Stmt, source: &str) -> bool {
    let arguments = written_arguments(statement, source);
    is_grep(statement, source) && (has_option(&arguments, 'c') || arguments.contains(&"--count"))
}

/// Whether the status of a job chooses what runs next.
pub(super) fn chooses_by_wait(source: &str) -> bool {
    let has_fallback = |rest: &str| {
        let fallback = rest.lines().next().and_then(|it| it.split_once("||"));
        fallback.is_some_and(|it| !["exit", "true", "=1", "{"].iter().any(|word| it.1.contains(word)))
    };
    source.contains("if wait ")
        || source.contains("! wait ")
        || source.split("wait ").skip(1).any(has_fallback)
}

/// Whether an `ERR` trap, the first line of a function or a sourced file may read a status that `set +e` drops.
pub(super) fn may_read_status_later(source: &str) -> bool {
    let begins_with_status = |rest: &str| {
        let first = rest
            .trim_start_matches([' ', '\t', '\n', '{'])
            .split([';', '\n'])
            .next();
        first.is_some_and(|it| it.contains("$?"))
    };
    let reads_file = |line: &str| matches!(line.split_whitespace().next(), Some("." | "source"));
    (source.contains("trap ") && source.contains(" ERR"))
        || source.split("()").skip(1).any(begins_with_status)
        || source.split([';', '\n']).any(reads_file)
}
