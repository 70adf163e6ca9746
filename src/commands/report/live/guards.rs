//! The lines of the live report about guards and waits.

use std::io::Write;
use std::time::Duration;

use super::LiveReport;
use super::captions::Caption;
use super::selection::is_time_to_tell;
use crate::journal::{EventKind, read_guard_value};
use crate::report::gather::{Mark, ReportLine};
use crate::report::screen::write_length;
use crate::report::wording::{describe_verdict, with_reason, write_plain_names};

/// A log gets a line at least once a minute.
const LONGEST_SILENCE: Duration = Duration::from_secs(58);

impl<W: Write> LiveReport<'_, W> {
    /// Says what the run is still waiting for, if it has been silent for long. A terminal has the live rows for that.
    pub(super) fn show_heartbeat(&mut self) {
        let is_silent = self.now.saturating_sub(self.printed_at) >= LONGEST_SILENCE;
        if !is_silent
            || self.view.is_some()
            || self.style.detail == super::Detail::Quiet
            || !self.style.is_framed
        {
            return;
        }
        if let Some(phases) = self.describe_phases() {
            let phases = crate::report::neutralise_text(&phases);
            return self.interject(&format!("{}{phases}\n", self.number(crate::journal::NO_STEP)));
        }
        let doing = self
            .in_flight
            .iter()
            .filter_map(|((node, _), command)| Some((node.as_ref()?, command.as_ref()?)));
        let doing = doing.min().map_or_else(String::new, |(node, command)| {
            format!(
                " for {node}: {}",
                crate::report::neutralise_text(command.lines().next().unwrap_or_default())
            )
        });
        let line = format!(
            "{}still waiting{doing} ({} into the run)\n",
            self.number(crate::journal::NO_STEP),
            write_length(self.now)
        );
        self.interject(&line);
    }

    pub(super) fn show_asked(&mut self, at: Duration, event: &EventKind) {
        let EventKind::Asked {
            place,
            what,
            holds,
            reason,
            shown_only,
        } = event
        else {
            return;
        };
        let (mark, verdict) = describe_verdict(*holds);
        // An earlier change that was not made may well be why the check fails.
        let now = match holds {
            Some(true) => "; the check passes now",
            Some(false) if self.has_skipped_change => {
                "; the check fails now, perhaps because the dry run skipped the changes above"
            }
            Some(false) => "; the check fails now",
            None => "; the check cannot be made now",
        };
        let values = if *holds == Some(true) { reason } else { "" };
        let caption = self.captions.test(place.span, what, values);
        let what = quote_call(what, caption.as_ref().map_or("", |_| values));
        let said = match (&caption, holds) {
            (Some(Caption::Guard(_)), Some(true)) => String::new(),
            // A dry run has not made the change that the condition is about, so its rows explain nothing.
            (Some(Caption::Condition(_)), Some(_)) if *shown_only => String::new(),
            (Some(Caption::Condition(_)), Some(false)) => format!("\ndetail: {reason}"),
            (_, Some(false) | None) if *shown_only => format!("\ndetail: {reason}"),
            _ => describe_reason(*holds == Some(true), reason),
        };
        let words = match (caption, holds) {
            (Some(Caption::Pause(purpose)), _) if *shown_only => {
                format!("a real run would pause here{purpose}")
            }
            (Some(Caption::Condition(about)), _) if *shown_only => {
                format!("a real run would check here that {about}{now}")
            }
            _ if *shown_only => format!("a real run would check {what} here{now}"),
            (Some(Caption::Condition(about)), Some(true)) => format!("checked that {about}"),
            (Some(Caption::Condition(about)), Some(false)) => format!("check failed (expected: {about})"),
            (Some(Caption::Condition(about)), None) => format!("cannot determine whether {about}"),
            (Some(Caption::Guard(about)), Some(true)) => {
                format!("{what} holds: {about}")
            }
            _ => format!("{what} {verdict}"),
        };
        let mark = if *shown_only { Mark::Said } else { mark };
        let line = ReportLine::of(place.step, mark, write_plain_names(&words));
        self.show(at, place.node.as_ref(), line.saying(said), None);
    }

    pub(super) fn show_waiting(&mut self, at: Duration, event: &EventKind) {
        let EventKind::Waiting {
            place,
            what,
            reason,
            is_holding,
            waited,
            limit,
        } = event
        else {
            return;
        };
        // The view of what is going on shows it already.
        if self.view.is_some() {
            return;
        }
        let time = format!(
            " ({} into a wait of at most {})",
            write_length(*waited),
            write_length(*limit)
        );
        // How long it has held changes all the time, and is no news.
        let caption = self.captions.test(place.span, what, "");
        let (because, latest) = match is_holding {
            true => (String::new(), with_reason("", reason) + &time),
            false if matches!(caption, Some(Caption::Condition(_))) => (format!("\ndetail: {reason}"), time),
            false => (with_reason("", reason), time),
        };
        let (words, latest) = match caption {
            Some(Caption::Pause(purpose)) => (
                format!("pausing{purpose}"),
                format!(" ({} so far)", write_length(*waited)),
            ),
            Some(Caption::Condition(about)) => (format!("waiting until {about}"), latest),
            _ => (
                format!("waiting for {}", write_plain_names(&quote_call(what, ""))),
                latest,
            ),
        };
        let key = (place.step, place.node.clone());
        let is_new = match self.told_waits.get(&key) {
            Some((told, when)) => *told != because || waited < when || is_time_to_tell(*when, *waited),
            None => true,
        };
        if is_new {
            self.told_waits.insert(key, (because.clone(), *waited));
            let line = ReportLine {
                said: because,
                latest,
                ..ReportLine::of(place.step, Mark::Said, words)
            };
            self.show(at, place.node.as_ref(), line, None);
        }
    }

    pub(super) fn show_waited(&mut self, at: Duration, event: &EventKind) {
        let EventKind::Waited {
            place,
            what,
            came,
            reason,
            waited,
        } = event
        else {
            return;
        };
        let values = if *came { reason } else { "" };
        let caption = self.captions.test(place.span, what, values);
        let what = quote_call(what, caption.as_ref().map_or("", |_| values));
        let said = match caption {
            Some(Caption::Guard(_)) if *came => String::new(),
            _ => describe_reason(*came, reason),
        };
        let words = match (caption, came) {
            (Some(Caption::Pause(_)), true) => "paused".to_owned(),
            (Some(Caption::Condition(about)), true) => format!("waited until {about}"),
            (Some(Caption::Condition(about)), false) => format!("gave up waiting until {about}"),
            (Some(Caption::Guard(about)), true) => format!("waited for {what}: {about}"),
            (_, true) => format!("waited for {what}"),
            (_, false) => format!("gave up waiting for {what}"),
        };
        let mark = if *came { Mark::Good } else { Mark::Bad };
        let line = ReportLine::of(place.step, mark, write_plain_names(&words)).saying(said);
        self.told_waits.remove(&(place.step, place.node.clone()));
        self.show(at, place.node.as_ref(), line, Some(*waited));
    }
}

/// The cause of a refusal, or the values that a guard which holds was asked about.
fn describe_reason(holds: bool, reason: &str) -> String {
    match holds && !reason.is_empty() {
        true => format!(" ({})", write_plain_names(reason)),
        false => with_reason("", reason),
    }
}

/// Quotes a test, which would otherwise run into the sentence around it. One-word values replace their variables.
fn quote_call(test: &str, values: &str) -> String {
    // The wait for a cluster to recover has the runbook's `holding` in its test.
    if let Some((guard, length)) = test.rsplit_once(" holding ")
        && length.bytes().all(|it| it.is_ascii_alphanumeric())
        && length.starts_with(|it: char| it.is_ascii_digit())
    {
        return format!("`{guard}` to stay true for {length}");
    }
    let fill_in = |word: &str| {
        let (option, argument) = word.split_at(word.find('=').map_or(0, |at| at + 1));
        match read_guard_value(values, argument) {
            Some(value) if !value.is_empty() && !value.contains(' ') => format!("{option}{value}"),
            _ => word.to_owned(),
        }
    };
    format!("`{}`", Vec::from_iter(test.split(' ').map(fill_in)).join(" "))
}
