//! The statuses that a command loses: as `check` foresees them, and as a host reports them.

use shuck_ast::{BinaryOp, Command, Stmt, StmtSeq};

use super::WARNING_MARK;
use super::fate::{Fate, LossKind};
use super::instrument::instrument;
use super::lost_variables::find_lost_variable;
use super::outcome::{is_test, may_fail, silences_errors, tells_trouble_from_no, wrapped_program};
use super::overwritten::find_overwritten_status;
use super::plain::plain_words;
use super::read::parse_strictly;
use super::retries::find_unchecked_retry;
use super::status::{follow_statuses, scan_text};
use super::tree::{nested_backticks, program_name, written_arguments};
use crate::lazy_regex::LazyRegex;
use crate::value::StatusChecks;

/// A loop may fail in thousands of turns.
const MOST_WARNINGS: usize = 10;

#[derive(Debug, Default)]
pub(crate) struct Losses {
    /// The first offset of each kind.
    pub kinds: Vec<(LossKind, usize)>,
    /// The first `|` of the pipelines that a run checks.
    pub checked_pipe: Option<usize>,
    /// Whether the checks of those pipelines, or of the other statuses, cannot be written into the text.
    pub pipes_do_not_fit: bool,
    pub checks_do_not_fit: bool,
}

pub(crate) fn find_losses(text: &str) -> Losses {
    if plain_words(text).is_some() {
        return Losses::default();
    }
    let Ok(body) = parse_strictly(text) else {
        return Losses::default();
    };
    let mut statuses = scan_text(&body, text, true);
    let mut ending = statuses
        .sites
        .iter()
        .filter(|(_, it)| it.fate == Fate::Final && !it.in_subshell);
    // A failed `cd` has a status of its own.
    let is_change = |it: &Stmt| {
        may_fail(it, text) && !is_test(it, text) && program_name(it, text).as_deref() != Some("cd")
    };
    if ending.next_back().is_some()
        && let Some(((start, _), _)) = ending.find(|(_, it)| is_change(it.statement))
    {
        statuses.losses.insert(LossKind::EarlierStatement, *start);
    }
    for ((start, _), site) in &statuses.sites {
        let statement = site.statement;
        if site.is_denied
            && tells_trouble_from_no(statement, text)
            && silences_errors(statement, text)
            && wrapped_program(statement, text).as_deref() != Some("pgrep")
        {
            statuses.losses.entry(LossKind::SilencedError).or_insert(*start);
        }
        if loses_status_at_exit(statement, &body, text) {
            statuses.losses.entry(LossKind::Trap).or_insert(*start);
        }
    }
    if let Some(at) = find_overwritten_status(&body, text) {
        statuses.losses.insert(LossKind::Overwritten, at);
    }
    if let Some(at) = find_lost_variable(&body, text) {
        statuses.losses.insert(LossKind::Variable, at);
    }
    if let Some(at) = find_unchecked_retry(&body, text) {
        statuses.losses.insert(LossKind::Retry, at);
    }
    // `jobs` may no longer list a job that has failed.
    if let Some(at) = text
        .find(" in $(jobs -")
        .filter(|at| text[*at..].contains("wait ") && !text[*at..].contains("kill "))
    {
        statuses.losses.entry(LossKind::Background).or_insert(at);
    }
    let checks_do_not_fit = instrument(text, true, StatusChecks::Question).is_none();
    Losses {
        kinds: statuses.losses.into_iter().collect(),
        checked_pipe: statuses.pipelines.keys().next().copied(),
        pipes_do_not_fit: checks_do_not_fit && instrument(text, true, StatusChecks::None).is_none(),
        checks_do_not_fit: checks_do_not_fit || !nested_backticks(&body, text).is_empty(),
    }
}

/// Whether a statement sets an `EXIT` trap whose failure the shell ignores. One that only tidies up does not count.
fn loses_status_at_exit(statement: &Stmt, whole: &StmtSeq, text: &str) -> bool {
    static ERREXIT: LazyRegex = LazyRegex::new(r"\bset ([-+]\w+ )*[-+](\w*e|o errexit)");
    let [code, signals @ ..] = &written_arguments(statement, text)[..] else {
        return false;
    };
    let is_at_exit = signals.contains(&"EXIT") || signals.contains(&"0");
    if program_name(statement, text).as_deref() != Some("trap") || !is_at_exit || *code == "-" {
        return false;
    }
    let code = code
        .strip_prefix(['\'', '"'])
        .and_then(|it| it.strip_suffix(['\'', '"']))
        .unwrap_or(code);
    let has_pipe = code.contains('|') && !code.contains("||");
    let functions = whole.iter().filter_map(|it| match &it.command {
        Command::Function(function) => Some(function.span.slice(text)),
        _ => None,
    });
    let code = &Vec::from_iter(functions.chain([code])).join("\n");
    let Ok(body) = parse_strictly(code) else {
        return false;
    };
    let statuses = follow_statuses(&body, code);
    // A run checks the pipes of a function.
    if has_pipe && !statuses.pipelines.is_empty() && !text.contains("pipefail") {
        return true;
    }
    !ERREXIT.is_match(text)
        && statuses.sites.values().any(|site| {
            let name = wrapped_program(site.statement, code).unwrap_or_default();
            matches!(site.fate, Fate::Final | Fate::Lost(..))
                && !site.is_call
                && may_fail(site.statement, code)
                && !is_test(site.statement, code)
                && !["kill", "rm", "rmdir"].contains(&name.as_str())
        })
}

/// Whether a sign before a command would apply only to its first part. `&&` reaches all of a chain of `&&`.
pub(crate) fn comes_apart(text: &str, follows_and: bool) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    let mut statement = body.first();
    while let Some(Command::Binary(list)) = statement.map(|it| &it.command) {
        if list.op == BinaryOp::Or || (list.op == BinaryOp::And && !follows_and) {
            return true;
        }
        statement = Some(&list.left);
    }
    body.len() > 1
}

/// Whether a command is one pipeline.
pub(crate) fn is_pipe(text: &str) -> bool {
    let Ok(body) = parse_strictly(text) else {
        return false;
    };
    matches!(body.first().map(|it| &it.command), Some(Command::Binary(it)) if super::tree::is_pipe(it.op))
}

/// Whether a text chooses its way by a status. Then only its standard error tells an error from a no.
pub(crate) fn has_fallback(text: &str) -> bool {
    if !["||", "if ", "while ", "until ", "! "]
        .iter()
        .any(|it| text.contains(it))
    {
        return false;
    }
    parse_strictly(text).is_ok_and(|body| {
        let statuses = follow_statuses(&body, text);
        let mut choices = statuses
            .sites
            .values()
            .filter(|it| matches!(it.fate, Fate::Handled | Fate::Tested));
        choices.any(|it| !is_silent_test(it.statement, text))
    })
}

/// `test -f FILE` and its like never complain.
fn is_silent_test(statement: &Stmt, text: &str) -> bool {
    let arguments = written_arguments(statement, text);
    matches!(program_name(statement, text).as_deref(), Some("[" | "test"))
        && arguments
            .iter()
            .find(|it| **it != "!")
            .is_some_and(|it| it.starts_with('-'))
}

/// Whether standard error is worth a note. A check's warning has its own, and a trace of `set -x` may show passwords.
pub(crate) fn is_complaint(errors: &str) -> bool {
    !errors.trim().is_empty()
        && !errors.contains(WARNING_MARK)
        && !errors.lines().any(|it| it.starts_with('+'))
}

/// Complaints that end with the same cause share one note.
pub(crate) fn complaint_topic(complaint: &str) -> String {
    let cause = complaint.rsplit(": ").next().unwrap_or_default();
    cause.replace(|it: char| !it.is_ascii_alphabetic(), "")
}

/// Removes the warnings of the checks from a command's standard error, and returns the different ones.
pub(crate) fn take_warnings(errors: &mut String) -> Vec<String> {
    let mut warnings = Vec::new();
    if !errors.contains(WARNING_MARK) {
        return warnings;
    }
    for line in std::mem::take(errors).split_inclusive('\n') {
        let Some((before, warning)) = line.split_once(WARNING_MARK) else {
            errors.push_str(line);
            continue;
        };
        errors.push_str(before);
        let warning = warning.trim_end().to_owned();
        if warnings.len() < MOST_WARNINGS && !warnings.contains(&warning) {
            warnings.push(warning);
        }
    }
    warnings
}
