//! The lines of the live report about guards and waits.

use std::io::Write;
use std::time::Duration;

use super::LiveReport;
use super::captions::Caption;
use super::selection::is_time_to_tell;
use crate::journal::EventKind;
use crate::report::gather::{Mark, ReportLine};
use crate::report::screen::write_length;
use crate::report::wording::{describe_verdict, with_reason, write_plain_names};

impl<W: Write> LiveReport<'_, W> {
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
        // The changes before it were not made, so today's answer is no news, be it good or bad.
        let now = match holds {
            Some(true) => "; the check would pass now",
            Some(false) => "; the check would fail now",
            None => "; the check cannot be made now",
        };
        let (caption, what) = (self.captions.test(place.span, what), quote_call(what));
        // A dry run has not made the change that the condition is about, so its rows explain nothing.
        let is_moot = *shown_only && holds.is_some() && matches!(caption, Some(Caption::Condition(_)));
        let reason = if is_moot { "" } else { reason };
        let words = match (caption, holds) {
            (Some(Caption::Pause(purpose)), _) if *shown_only => {
                format!("a real run would pause here{purpose}")
            }
            (Some(Caption::Condition(about)), _) if *shown_only => {
                format!("a real run would check here that {about}{now}")
            }
            _ if *shown_only => format!("{what}: a real run would check this here{now}"),
            (Some(Caption::Condition(about)), Some(true)) => format!("checked that {about}"),
            (Some(Caption::Condition(about)), Some(false)) => format!("failed the check that {about}"),
            (Some(Caption::Condition(about)), None) => format!("cannot determine whether {about}"),
            (Some(Caption::Guard(about)), Some(true)) => {
                format!("{what} holds: {about}")
            }
            _ => format!("{what} {verdict}"),
        };
        let mark = if *shown_only { Mark::Said } else { mark };
        let line = ReportLine::of(place.step, mark, write_plain_names(&words));
        self.show(
            at,
            place.node.as_ref(),
            line.saying(describe_reason(*holds == Some(true), reason)),
            None,
        );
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
        let (because, latest) = match is_holding {
            true => (String::new(), with_reason("", reason) + &time),
            false => (with_reason("", reason), time),
        };
        let (words, latest) = match self.captions.test(place.span, what) {
            Some(Caption::Pause(purpose)) => (
                format!("pausing{purpose}"),
                format!(" ({} so far)", write_length(*waited)),
            ),
            Some(Caption::Condition(about)) => (format!("waiting until {about}"), latest),
            _ => (
                format!("waiting for {}", write_plain_names(&quote_call(what))),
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
        let (caption, what) = (self.captions.test(place.span, what), quote_call(what));
        let words = match (caption, came) {
            (Some(Caption::Pause(_)), true) => "paused".to_owned(),
            (Some(Caption::Condition(about)), true) => format!("waited until {about}"),
            (Some(Caption::Condition(about)), false) => format!("gave up waiting until {about}"),
            (Some(Caption::Guard(about)), true) => format!("waited for {what}: {about}"),
            (_, true) => format!("waited for {what}"),
            (_, false) => format!("gave up waiting for {what}"),
        };
        let mark = if *came { Mark::Good } else { Mark::Bad };
        let said = describe_reason(*came, reason);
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

/// A condition, or a guard with arguments, would run into the sentence around it.
fn quote_call(test: &str) -> String {
    match test.contains(' ') {
        true => format!("`{test}`"),
        false => test.to_owned(),
    }
}
