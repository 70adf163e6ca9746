//! Finds commands that behave differently from the same text in the operator's own shell.

use super::error::misleading::Misreading;
use super::process_search::{finds_itself, sought_words};
use crate::inventory::Inventory;
use crate::lazy_regex::LazyRegex;
use crate::shell::{
    CommandText, expands_unset, has_bare_login, has_doubtful_echo, has_escape, has_open_document,
    has_unawaited_output, kills_checked_pipe, may_cut_off_change, may_evaluate_braces, may_read_check,
    may_skip_errexit, needs_bash, pipes_into_job, redirects_timed_errors,
};
use crate::value::{Echo, Placement, Type, names_several};

/// A value among the processes of `kill -0`.
static TESTED_PROCESSES: LazyRegex = LazyRegex::new(r"kill -0 [^;&|\n]*\p{Co}");

/// A comparison with `true` or `false`, and a variable for another program.
static WANTS_TRUE: LazyRegex =
    LazyRegex::new(r#"= *['"]?x?(true|false)\b|\b[A-Z][A-Z_]+=\p{Co}|\bcase \p{Co} in\s+(true|false)\)"#);

/// A comparison with 1 or 0, or a `case` for one of these.
static WANTS_OTHER_TRUTH: LazyRegex =
    LazyRegex::new(r#"\p{Co} [=!]?= ['"]?[01]\b|\bcase \p{Co} in\s+[\w|]*\b(true|false|0|1)\b"#);

/// `[ VALUE ]`, which also holds for `no`.
static TESTED_ALONE: LazyRegex = LazyRegex::new(r"(\[|\btest) (! |-n )?\p{Co}( \]| *($|[;&|\n]))");

/// A `#!` line with options, or for another language.
static IGNORED_INTERPRETER: LazyRegex =
    LazyRegex::new(r"^\s*#!([^\n]*sh +-[a-z]| ?/(\S*/env +)?\S*([^hv\s]|[^s]h|[ckiz]sh)\s)");

/// `*`, `?`, `[12]` or `{a,b}`
pub(super) static SHELL_PATTERN: LazyRegex = LazyRegex::new(r"[*?]|\[[\w-]+\]|\{\w*,[\w,]*\}");

/// `for x in VALUE; do`
static LOOP_OVER_ONE: LazyRegex = LazyRegex::new(r"\bfor \w+ in \p{Co} *[;\n]");

static COMPARED_WITH_TRUE: LazyRegex =
    LazyRegex::new(r#"\p{Co} [=!]?= ['"]?(true|false)\b|\bcase \p{Co} in\s+(true|false)\)"#);

/// `echo "export PATH=…$PATH…" >> file`, with both names.
static SAVED_ASSIGNMENT: LazyRegex =
    LazyRegex::new(r#"\becho "(?:export )?(\w*PATH)=[^"$\\]*\$\{?(\w+)[^"]*" *[>|]"#);

/// The same line in a here-document that the shell expands.
static ASSIGNMENT_IN_DOCUMENT: LazyRegex = LazyRegex::new(
    r#"<<-? *EO[A-Z]+\b.*\n(?:(?:[^E\n].*)?\n)*?[ \t]*(?:export )?(\w*PATH)=[^$\\\n]*\$\{?(\w+)"#,
);

/// `kill -0` with two operands, `$pids` or `$(pgrep …)`
static SEVERAL_PROCESSES: LazyRegex = LazyRegex::new(
    r#"\bkill -0 +(\$\{?(?i:\w*pids)\b|\$\((pgrep|pidof) [^-]|\$\(pgrep -f |["$\w\p{Co}]+ +("?[$\p{Co}]|\d+( |;|$)))"#,
);

/// `cp -i` without a pipe that answers it.
static INTERACTIVE: LazyRegex =
    LazyRegex::new(r"(^|[;&\n])\s*(sudo )?(cp|mv|rm|ln)( -\w+)* (-[a-z]*i[a-eg-z]*|--interactive) ");

/// `$(( $(date +%j) + 1 ))`
static PADDED_DATE: LazyRegex =
    LazyRegex::new(r#"\(\(([^)\n]*[^#)\n\d])?\$\(date [^)]*\+['"]?(%[dHIjmMSUVW])+['"]?\)"#);

/// `[ $used > 90 ]`
static SIGN_IN_TEST: LazyRegex = LazyRegex::new(r"(^|[\s;&|\[])\[ [^\[\]\n]* [<>] ?[0-9]{1,7} \]");

/// `mkdir new && cd new`
static FINAL_CD: LazyRegex = LazyRegex::new(r"\S\s*(&&|;|\n)\s*cd [^\s;&|)']+\s*$");

/// `{1..VALUE}` and `folder/{VALUE}`
static BRACED_RANGE: LazyRegex = LazyRegex::new(r"\{(\p{Co}\.\.[\w\p{Co}]+|\w+\.\.\p{Co})\}|/\{\p{Co}\}");

pub(super) fn misread_command(
    command: &CommandText,
    is_probe: bool,
    inventory: Option<&Inventory>,
) -> Option<Misreading> {
    let text = command.text();
    if PADDED_DATE.is_match(text) {
        return Some(Misreading::PaddedDate);
    }
    if SIGN_IN_TEST.is_match(text) {
        return Some(Misreading::SignInTest);
    }
    if IGNORED_INTERPRETER.is_match(text) {
        return Some(Misreading::IgnoredInterpreter);
    }
    if has_open_document(text) {
        return Some(Misreading::OpenDocument);
    }
    if is_probe && has_unawaited_output(text) {
        return Some(Misreading::UnawaitedOutput);
    }
    if may_read_check(text) {
        return Some(Misreading::ReadsCheck);
    }
    if may_skip_errexit(text) {
        return Some(Misreading::ConditionalErrexit);
    }
    if has_bare_login(text) {
        return Some(Misreading::BareLogin);
    }
    if INTERACTIVE.is_match(text) {
        return Some(Misreading::AsksNobody);
    }
    if !is_probe && FINAL_CD.is_match(text) && text.matches("cd ").count() == 1 {
        return Some(Misreading::FinalCd);
    }
    if pipes_into_job(text) {
        return Some(Misreading::InputInBackground);
    }
    if kills_checked_pipe(text) {
        return Some(Misreading::KilledCheck);
    }
    if has_doubtful_echo(text) && !text.starts_with("#!") {
        return Some(Misreading::EchoEscape);
    }
    if may_evaluate_braces(text) && !needs_bash(text) {
        return Some(Misreading::EvaluatedBraces);
    }
    if finds_itself(text, inventory)
        || (!sought_words(text).is_empty() && finds_itself(&command.with_known_values(), None))
    {
        return Some(Misreading::FindsItself);
    }
    let mut saved = SAVED_ASSIGNMENT
        .captures_iter(text)
        .chain(ASSIGNMENT_IN_DOCUMENT.captures_iter(text));
    if saved.any(|it| it[1] == it[2]) {
        return Some(Misreading::ExpandedTooEarly);
    }
    if redirects_timed_errors(text) && !needs_bash(text) {
        return Some(Misreading::TimedIntoFile);
    }
    if SEVERAL_PROCESSES.is_match(text) {
        return Some(Misreading::SeveralProcesses);
    }
    if BRACED_RANGE.is_match(text) {
        return Some(Misreading::ValueInRange);
    }
    expands_unset(text).then_some(Misreading::UnsetVariable)
}

/// Whether a text looks as if a shell should complete it, as `backup-$(date +%F)` and `$HOME/backup` do.
pub(super) fn has_expansion(text: &str) -> bool {
    static EXPANSION: LazyRegex = LazyRegex::new(
        r"^[\w./-]*((\$\(|`)(date|hostname|id|uname|whoami|pwd)\b|\$\{?[A-Z]{3,}\}?([-./]|$))",
    );
    EXPANSION.is_match(text)
}

/// `is_plain` says that the value needs no quotes, and `known` has all that it is known to be.
pub(super) fn misread_value(
    placement: &Placement,
    (kind, is_plain, is_written): (&Type, bool, bool),
    known: &[String],
    command: &str,
) -> Option<Misreading> {
    if placement.echo == Echo::Plain && is_written && known.iter().any(|it| has_escape(it)) {
        return Some(Misreading::EchoEscape);
    }
    if matches!(kind, Type::List(_)) && !placement.is_loop && TESTED_PROCESSES.is_match(command) {
        return Some(Misreading::SeveralProcesses);
    }
    if placement.may_become_syntax
        && placement.is_joined
        && command.contains("/{")
        && known.iter().any(|it| it.contains(','))
    {
        return Some(Misreading::ValueInRange);
    }
    if placement.touches_syntax {
        return Some(Misreading::TouchesSyntax);
    }
    if placement.is_pattern
        && (!is_plain
            || matches!(kind, Type::Version | Type::Number)
            || known.iter().any(|it| it.contains(['.', '+'])))
    {
        return Some(Misreading::QuotedPattern);
    }
    let reads_sets = ["clush", "pdsh", "nodeset", "cluset", "quorate", "scontrol"]
        .iter()
        .any(|it| command.contains(it));
    if *kind == Type::Nodes && (placement.needs_one_line || !reads_sets) {
        return Some(Misreading::FoldedSet);
    }
    let is_pattern = |it: &String| {
        SHELL_PATTERN.is_match(it)
            || (placement.names_file && names_several(it))
            || (placement.is_glob && it.contains('|') && command.contains("case "))
    };
    if (placement.names_file || placement.is_glob) && *kind != Type::Command && known.iter().any(is_pattern) {
        return Some(Misreading::QuotedWildcard);
    }
    if placement.is_loop && *kind == Type::String && LOOP_OVER_ONE.is_match(command) {
        return Some(Misreading::TextAsOneName);
    }
    if placement.needs_text && !is_written && known.iter().any(String::is_empty) {
        return Some(Misreading::EmptyInPath);
    }
    if placement.needs_one_line && known.iter().any(|it| it.starts_with("[\"")) {
        return Some(Misreading::ListAsJson);
    }
    let is_truth = *kind == Type::Bool || (!is_written && known.iter().any(|it| it == "yes" || it == "no"));
    if placement.is_awk_variable {
        if is_truth && !command.contains("\"yes\"") && !command.contains("\"no\"") {
            return Some(Misreading::BoolAsYes);
        }
        let mut programs = command.split('\'').skip(1).step_by(2);
        let has_unit = matches!(kind, Type::Size | Type::Duration)
            || (*kind == Type::Percent && !command.replace(' ', "").contains("+0"));
        if has_unit && programs.any(|it| it.contains(['<', '>'])) {
            return Some(Misreading::UnitInAwk);
        }
    }
    // It may be a `true` from JSON.
    if *kind == Type::Any && COMPARED_WITH_TRUE.is_match(command) {
        return Some(Misreading::BoolAsYes);
    }
    let is_tested = (placement.names_file || placement.needs_item) && TESTED_ALONE.is_match(command);
    let is_misread = is_tested
        || placement.is_statement
        || WANTS_TRUE.is_match(command)
        || ((WANTS_OTHER_TRUTH.is_match(command) || prints_json(command)) && !knows_yes(command));
    (is_truth && is_misread).then_some(Misreading::BoolAsYes)
}

/// Whether a command has one of the words in which a `bool` arrives.
pub(super) fn knows_yes(command: &str) -> bool {
    let mut words = command.split(|it: char| !it.is_alphanumeric());
    words.any(|it| ["yes", "no", "xyes", "xno"].contains(&it))
}

/// Whether a script compares with `true` or `false`, and knows neither `yes` nor `no`.
pub(super) fn expects_true(script: &str) -> bool {
    static COMPARISON: LazyRegex =
        LazyRegex::new(r#" [=!]?= +['"]?x?(true|false)\b|(?m)(^| in)\s*(true|false)\)"#);
    COMPARISON.is_match(script) && !knows_yes(script)
}

/// Whether a `printf` puts an argument into JSON without quotes.
pub(super) fn prints_json(command: &str) -> bool {
    static BARE: LazyRegex = LazyRegex::new(r#"": *%s(\s|\\n)*[,}]"#);
    // This stops a step, so the `no` of `--no-pager` must not turn it off, as it would with `knows_yes`.
    BARE.is_match(command)
        && !command
            .split(|it: char| !it.is_alphanumeric())
            .any(|it| it == "yes")
}

pub(super) fn misread_change(text: &str) -> Option<Misreading> {
    may_cut_off_change(text).then_some(Misreading::ClosedPipe)
}

/// `succeeds "test -e f && echo yes || echo no"`
pub(super) fn misread_question(text: &str) -> Option<Misreading> {
    static FINAL_FALLBACK: LazyRegex = LazyRegex::new(r"^[^;\n]*\|\| *(true|echo [\w ]*)\s*$");
    FINAL_FALLBACK
        .is_match(text)
        .then_some(Misreading::AlwaysSucceeds)
}

/// Whether such a line is all of a step.
pub(super) fn is_bare_login(text: &str) -> bool {
    !text.contains(['\n', ';', '&']) && has_bare_login(&format!("{text}\nnext"))
}

/// `pgrep prometheus-node-exporter`
pub(super) fn seeks_long_name(text: &str) -> bool {
    static SEARCH: LazyRegex = LazyRegex::new(
        r#"\bp(grep|kill)( -[acilnox]+| -[A-Z]{3,}\d?| -\d+| -[uU] [-\w]+)* ['"]?\w[-\w.]{15,}['"]?( *$| *[;&|)>\n]| 2>)"#,
    );
    SEARCH.is_match(text)
}
