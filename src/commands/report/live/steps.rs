//! The lines of the live report about commands and members.

use std::io::Write;
use std::sync::Arc;
use std::time::Duration;

use super::selection::join_streams;
use super::{Detail, LiveReport};
use crate::inventory::NodeName;
use crate::journal::{Event, EventKind, NO_STEP, StepPlace, StepResult};
use crate::report::gather::{Mark, ReportLine};
use crate::report::wording::{draw_output, failure_mark, fill_in_node, join_command};
use crate::transport::LongOutput;

impl<W: Write> LiveReport<'_, W> {
    /// Shows who is away, who is back, and which groups changed; these belong to no step.
    pub(super) fn show_member(&mut self, at: Duration, what: &EventKind) {
        let (node, words, latest) = match what {
            EventKind::TokenTaken { service, node, sum } => (
                node,
                format!("service {service} now counts as down"),
                format!("; this run has taken {sum}"),
            ),
            EventKind::TokenReturned { service, node } => {
                (node, format!("service {service} is back"), String::new())
            }
            EventKind::GroupChanged {
                group,
                node,
                joined,
                now,
            } => {
                let verb = if *joined { "joins" } else { "leaves" };
                (
                    node,
                    format!("{verb} the group {group}"),
                    format!(", which is now {now}"),
                )
            }
            _ => return,
        };
        let line = ReportLine {
            latest,
            ..ReportLine::of(NO_STEP, Mark::Said, words)
        };
        self.show(at, Some(node), line, None);
    }

    pub(super) fn end_step(&mut self, at: Duration, what: &EventKind) {
        let EventKind::StepEnded {
            place,
            what,
            result,
            output,
            errors,
            took,
            ..
        } = what
        else {
            return;
        };
        let key = (place.node.clone(), place.step);
        let command = self.in_flight.remove(&key).flatten();
        if place.path.is_bookkeeping() && *result == StepResult::Done && self.style.detail != Detail::Verbose
        {
            return;
        }
        let quoted = command.as_ref().map(|command| format!("`{command}`"));
        let (words, command) = self.name_step(place, what, command);
        let mut said = String::new();
        let mark = match result {
            StepResult::Done => Mark::Good,
            StepResult::Skipped(why) => {
                said = format!(": skipped, {why}");
                Mark::Passed
            }
            StepResult::NotReached => {
                said = ": not reached".to_owned();
                Mark::Passed
            }
            StepResult::RunFailure(failure) => {
                let node = place.node.as_ref().map_or("", NodeName::as_str);
                said = format!(": {}", fill_in_node(&failure.message, node));
                // The line of a `run` or `probe` begins with its command.
                if let Some(quoted) = quoted.filter(|_| command.is_none()) {
                    said = said.replacen(&quoted, "the command", 1);
                }
                self.told.insert((failure.message.clone(), place.node.clone()));
                failure_mark(failure)
            }
        };
        let line = ReportLine {
            command,
            said,
            output: match self.style.detail {
                Detail::Verbose => join_streams(output, errors),
                Detail::Quiet | Detail::Usual => output.clone(),
            },
            ..ReportLine::of(place.step, mark, words)
        };
        self.show(at, place.node.as_ref(), line, Some(*took));
    }

    /// A step's words, and the command to show below them. The title of a script is a sentence by itself.
    pub(super) fn name_step(
        &self,
        place: &StepPlace,
        what: &str,
        command: Option<String>,
    ) -> (String, Option<String>) {
        match command {
            Some(title) if place.path.is_path_request() || self.captions.is_titled(place.span) => {
                (title, None)
            }
            command => join_command(place, what, command),
        }
    }

    /// Shows the lines of long commands as they come.
    pub(crate) fn following(self, long_output: Option<Arc<LongOutput>>) -> Self {
        LiveReport { long_output, ..self }
    }

    pub(super) fn show_new_lines(&mut self) {
        let Some(long_output) = &self.long_output else {
            return;
        };
        for (path, node, lines) in long_output.take(|it| self.followed.contains(it)) {
            // The lines of several hosts mix, so each names its own.
            let margin = format!("  {}  ", node.as_ref().map_or("locally", NodeName::as_str));
            self.print_as_is(&draw_output(&lines, &margin, usize::MAX, "", self.paint()));
            self.followed.insert(path);
        }
    }

    /// If this event ends such a command, shows its last lines, and returns the event without them.
    pub(super) fn end_long_command(&mut self, event: &Event) -> Option<Event> {
        let EventKind::StepEnded { place, .. } = &event.what else {
            return None;
        };
        self.show_new_lines();
        self.followed.remove(&place.path).then(|| event.without_output())
    }
}
