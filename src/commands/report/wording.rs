use std::collections::HashSet;

use super::gather::{Mark, ReportLine};
use super::screen::{Paint, neutralise_text};
use crate::diagnostic::text::replace_internal_names;
use crate::inventory::{NodeName, NodeSet, name_node};
use crate::journal::{
    BLOCK_ENDED, DebtKind, EventKind, FanOut, NOBODY, RunFailure, RunFailureKind, StepPlace, StepResult,
};

/// Most lines of one command's output that are shown, unless all are asked for.
pub(super) const MOST_LINES: usize = 20;

/// Most letters of one shown line of output.
const MOST_LETTERS: usize = 400;

/// An event in words, for the live report and for the tables of `show`.
pub(super) struct Description<'e> {
    pub place: &'e StepPlace,
    /// Words of the script; only in these is `$node` the current node.
    pub subject: String,
    /// What joins both on one line.
    joint: &'static str,
    pub result: String,
}

/// Describes what is said rather than done. The option that gave an answer is known only `at_run`.
pub(super) fn describe_event(what: &EventKind, at_run: bool) -> Option<Description<'_>> {
    let (place, subject, joint, result) = match what {
        EventKind::PassedOver { place, what, why } => {
            // Unquoted, this keyword reads as if the service were being lost.
            let subject = match what.starts_with("losing ") {
                true => format!("`{what}`"),
                false => what.clone(),
            };
            (place, subject, ": ", format!("skipped, because {why}"))
        }
        EventKind::CleaningUp { place, what, why } => match why == BLOCK_ENDED {
            true => (
                place,
                format!("running `{what}`"),
                " ",
                "at the end of the block".to_owned(),
            ),
            false => (place, format!("running `{what}`"), "; ", format!("cause: {why}")),
        },
        EventKind::Overridden {
            place,
            what,
            reason,
            why,
        } => (
            place,
            format!("OVERRIDDEN: `{what}`"),
            " ",
            describe_override(why, reason),
        ),
        EventKind::Answered {
            place,
            name,
            text,
            answer,
            given,
        } => {
            let answer = given.as_ref().filter(|_| at_run).unwrap_or(answer);
            // Journals and JSON keep their stored words.
            let answer = match answer.as_str() {
                NOBODY => "not answered".to_owned(),
                "yes" => "confirmed".to_owned(),
                _ if at_run && given.is_some() => answer.clone(),
                other => format!("answered `{other}`"),
            };
            // After a table, the answer would pass for a part of its last row.
            let (headline, details) = text.split_at(text.find('\n').unwrap_or(text.len()));
            let subject = format!("question `{name}`: \"{}\"", headline.trim_end_matches(':'));
            (place, subject, " → ", answer + details)
        }
        EventKind::Outage { place, why, opens } => {
            let word = if *opens { "OUTAGE begins" } else { "OUTAGE ends" };
            (place, word.to_owned(), ": ", format!("\"{why}\""))
        }
        EventKind::LeftStopped { place, service, why } => (
            place,
            format!("{service} is left stopped"),
            " ",
            format!("(reason: {why})"),
        ),
        EventKind::Note { place, text } => (place, "note".to_owned(), ": ", text.clone()),
        EventKind::Caught { place, by, failure } => {
            let elsewhere = failure.node.as_ref().filter(|_| failure.node != place.node);
            let on = elsewhere.map_or_else(String::new, |node| format!(" on {node}"));
            (place, by.describe() + &on, ": ", failure.message.clone())
        }
        _ => return None,
    };
    Some(Description {
        place,
        subject,
        joint,
        result,
    })
}

/// The operator's reason for an override, and what the guard or finding said.
pub(super) fn describe_override(why: &str, reported: &str) -> String {
    match reported.is_empty() {
        true => format!("(reason given: {why})"),
        false => format!("(reason given: {why})\nthe check reported: {reported}"),
    }
}

/// The nodes of an `on`, and how it goes through them.
pub(super) fn describe_fan_out(nodes: &NodeSet, mode: &FanOut) -> String {
    match mode {
        _ if nodes.is_empty() => "no nodes to work on".to_owned(),
        FanOut::Any => format!("on any one of {nodes}"),
        mode if mode.follows_budgets() => format!("on {nodes}, as many at once as can safely be down"),
        mode => format!("on {nodes}, {mode}"),
    }
}

/// What a guard answered.
pub(super) fn describe_verdict(holds: Option<bool>) -> (Mark, &'static str) {
    match holds {
        Some(true) => (Mark::Good, "holds"),
        Some(false) => (Mark::Bad, "does not hold"),
        None => (Mark::Unknown, "cannot be checked"),
    }
}

/// Writes internal variables such as `$_pending` like any other.
pub(super) fn write_plain_names(words: &str) -> String {
    replace_internal_names(words, |name| Some(format!("${}", &name[1..])))
}

/// Puts a node's name for `$node`, except in a quoted condition, where it would give `(n1 is not n1)`.
pub(super) fn fill_in_node(words: &str, node: &str) -> String {
    let pieces = words.split('`').enumerate().map(|(index, piece)| {
        match index % 2 == 1 && piece.starts_with('(') && piece.ends_with(')') {
            true => piece.to_owned(),
            false => name_node(piece, node),
        }
    });
    pieces.collect::<Vec<_>>().join("`")
}

pub(super) fn with_reason(words: &str, reason: &str) -> String {
    match reason.is_empty() {
        true => words.to_owned(),
        false => format!("{words}: {reason}"),
    }
}

/// The line of the live report for an event that is neither a command nor a guard.
pub(super) fn describe_remark(event: &EventKind, at_run: bool) -> Option<(&StepPlace, ReportLine)> {
    let (mut mark, mut output) = (Mark::Said, String::new());
    let (place, words, said) = match event {
        EventKind::Shown {
            place, what, value, ..
        } => {
            output.clone_from(value);
            let label = match what.strip_prefix("$_") {
                Some(name) if !name.is_empty() && !name.contains(' ') => format!("{name}:"),
                _ if what.starts_with('(') => format!("value of {}:", write_plain_names(what)),
                _ => write_plain_names(what),
            };
            (place, label, String::new())
        }
        // Only the runbook itself needs these; programs and `quorate show` still get them.
        EventKind::Named { name, .. } if name.starts_with('_') => return None,
        EventKind::Branch { what, .. } if what.starts_with('_') => return None,
        EventKind::Named { place, name, value } if value.trim_end().contains('\n') => {
            output.clone_from(value);
            (place, format!("${name} ="), String::new())
        }
        EventKind::Named { place, name, value } if value.is_empty() => {
            (place, format!("${name} is empty"), String::new())
        }
        EventKind::Named { place, name, value } => (place, format!("${name} = "), shorten_line(value)),
        EventKind::Branch { place, what } => (place, String::new(), write_plain_names(what)),
        _ => match (describe_event(event, at_run)?, event) {
            // A question has its values filled in already.
            (it, EventKind::Answered { .. }) => (it.place, String::new(), it.subject + it.joint + &it.result),
            (it, _) => (it.place, it.subject, it.joint.to_owned() + &it.result),
        },
    };
    let is_loud = match event {
        EventKind::PassedOver { .. } => {
            mark = Mark::Passed;
            false
        }
        EventKind::CleaningUp { what, .. } => what == DebtKind::Undo.word(),
        EventKind::Note { .. } | EventKind::Shown { .. } => true,
        _ => is_decision(event),
    };
    let line = ReportLine {
        output,
        is_loud,
        ..ReportLine::of(place.step, mark, words)
    };
    Some((place, line.saying(said)))
}

/// Whether a person decided this.
pub(super) fn is_decision(event: &EventKind) -> bool {
    use EventKind::{Answered, LeftStopped, Outage, Overridden};
    matches!(
        event,
        Answered { .. } | Overridden { .. } | Outage { .. } | LeftStopped { .. }
    )
}

/// A `run` and a `probe` are shown with their command; that of a service stands under its words.
pub(super) fn join_command(
    place: &StepPlace,
    what: &str,
    command: Option<String>,
) -> (String, Option<String>) {
    match (command, what.split_once(' ')) {
        // The report would take the shell's own `$node` for its placeholder.
        (Some(command), Some((verb, _))) if place.path.is_command() => {
            (format!("{verb} {}", name_node(&command, "${node}")), None)
        }
        (command, _) => (what.to_owned(), command),
    }
}

/// The same on one line.
pub(super) fn write_step(place: &StepPlace, what: &str, command: Option<String>) -> String {
    let (words, command) = join_command(place, what, command);
    with_reason(&words, &command.unwrap_or_default())
}

pub(super) fn failure_mark(failure: &RunFailure) -> Mark {
    match failure.kind {
        RunFailureKind::Unknown => Mark::Unknown,
        kind if kind.is_pause() => Mark::Passed,
        _ => Mark::Bad,
    }
}

/// How the end of a node is told: the mark, one word, and why; `None` when all was said.
pub(super) fn describe_end(
    result: &StepResult,
    node: &NodeName,
    told: &HashSet<(String, Option<NodeName>)>,
    is_dry: bool,
) -> Option<(Mark, &'static str, String)> {
    Some(match result {
        // A dry run does nothing, so nothing is done by it.
        StepResult::Done if is_dry => (Mark::Passed, "previewed", String::new()),
        StepResult::Done => (Mark::Good, "done", String::new()),
        StepResult::Skipped(why) => (Mark::Passed, "skipped", format!(": {why}")),
        StepResult::NotReached => return None,
        StepResult::RunFailure(failure) => {
            let was_told = told.contains(&(failure.message.clone(), Some(node.clone())));
            let word = match failure.kind {
                RunFailureKind::Unknown => "outcome unknown",
                RunFailureKind::Refused => failure.kind.word(),
                RunFailureKind::Declined => "cancelled",
                kind if kind.is_pause() => kind.word(),
                RunFailureKind::Locked => "not started",
                _ => "failed",
            };
            let elsewhere = failure.node.as_ref().filter(|other| *other != node);
            let why = match (was_told, elsewhere) {
                (true, _) => String::new(),
                (false, Some(other)) => format!(": a nested step did not succeed on {other} (see above)"),
                // It quotes the script, where `$node` is the node in hand.
                (false, None) => format!(": {}", fill_in_node(&failure.message, node.as_str())),
            };
            (failure_mark(failure), word, why)
        }
    })
}

/// The beginning of a line that is longer than anybody reads.
fn shorten_line(line: &str) -> String {
    let mut shown: String = line.chars().take(MOST_LETTERS).collect();
    if shown.len() < line.len() {
        shown.push('…');
    }
    shown
}

/// Draws what a host printed, at most so many lines, with a word about what is left out.
pub(super) fn draw_output(output: &str, margin: &str, most: usize, hint: &str, paint: Paint) -> String {
    let clean = neutralise_text(output);
    let lines: Vec<&str> = clean.trim_end().lines().collect();
    let mut drawn = String::new();
    for line in lines.iter().take(most) {
        drawn.push_str(&format!("{margin}{} {}\n", paint.faint("│"), shorten_line(line)));
    }
    if lines.len() > most {
        // Of a long stream, the last line says where all of it is.
        let last = lines
            .last()
            .filter(|line| line.starts_with('[') && line.contains("more bytes are left out"));
        let word = match last {
            Some(last) => format!("… {last}"),
            None => format!("… {} more lines{hint}", lines.len() - most),
        };
        drawn.push_str(&format!("{margin}{}\n", paint.faint(&word)));
    }
    drawn
}
