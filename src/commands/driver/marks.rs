//! `resume --mark`: what a person says of single steps.

use super::Interrupted;
use super::interrupted::open_again;
use super::journal_folder::{describe_self, write_now};
use crate::inventory::NodeName;
use crate::journal::{Entry, EventKind, Marked, OpenAct, Record, StepPlace, WrittenSpan};
use crate::project::ProjectError;
use crate::transport::StepPath;

/// What a person says of a step that was finished by hand.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StepMark {
    /// Whether it counts as done; otherwise it is skipped.
    pub is_done: bool,
    /// The step: its line in the runbook, its words, or its path.
    pub step: String,
    /// The node; none: it belongs to no node.
    pub node: Option<String>,
    /// Why.
    pub why: String,
}

impl Interrupted {
    /// Writes down what a person says of steps, all of it or nothing; the path of each step.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the run has come to no such step, or to several, or two marks are of one step.
    pub fn mark(self, marks: &[StepMark]) -> Result<Vec<StepPath>, ProjectError> {
        let mut paths: Vec<StepPath> = Vec::new();
        for (index, mark) in marks.iter().enumerate() {
            let path = self.find_markable(mark)?;
            let mut before = paths.iter().zip(marks);
            if before.any(|(known, other)| *known == path && other.node == mark.node) {
                return Err(ProjectError::Given(format!(
                    "--mark: `{path}` is marked twice; remove mark {}",
                    index + 1
                )));
            }
            paths.push(path);
        }
        let journaled = open_again(&self.opening().run)?;
        for (mark, path) in marks.iter().zip(&paths) {
            journaled.journal.borrow_mut().push(&Entry::Marked(Marked {
                when: write_now(),
                who: describe_self().0,
                is_done: mark.is_done,
                step: mark.step.clone(),
                path: path.as_str().to_owned(),
                node: mark.node.clone(),
                why: mark.why.clone(),
            }));
        }
        journaled.close()?;
        Ok(paths)
    }

    /// The path of the step of a mark, of which nothing is needed but whether it was done.
    fn find_markable(&self, mark: &StepMark) -> Result<StepPath, ProjectError> {
        let node = mark.node.as_deref();
        let path = self.find_step(&mark.step, node)?;
        let mut open = self.past().open_acts().into_iter();
        if open.any(|act| act.is_kept && act.path == path && act.node.as_deref() == node) {
            return Err(ProjectError::Given(format!(
                "--mark: the runbook needs the output of `{path}`, so the step must run again; resume from a terminal and, when quorate asks whether the step was done, type `not` (for \"not done\")"
            )));
        }
        Ok(path)
    }

    /// The path of a step that the run has come to on a node, by its line, its words or its path: one of
    /// which nobody knows whether it was done, if there is one.
    fn find_step(&self, step: &str, node: Option<&str>) -> Result<StepPath, ProjectError> {
        let places = self.account.entries.iter().filter_map(|(_, entry)| match entry {
            Entry::Happened(record) => markable(record),
            _ => None,
        });
        let mut known: Vec<(StepPath, usize)> = Vec::new();
        let mut worded: Vec<StepPath> = Vec::new();
        for (place, words) in places.filter(|(place, _)| place.node.as_ref().map(NodeName::as_str) == node) {
            let path = place.path.clone();
            if words.contains(&step) {
                worded.push(path.clone());
            }
            if !known.iter().any(|(other, _)| *other == path) {
                known.push((path, place.span.line));
            }
        }
        let is_meant = |path: &StepPath, line: usize| {
            step.parse() == Ok(line)
                || path.to_string() == step
                || path.as_str() == step
                || path.parts().next_back() == Some(step)
                || worded.contains(path)
        };
        let meant: Vec<&StepPath> = known
            .iter()
            .filter(|(path, line)| is_meant(path, *line))
            .map(|(path, _)| path)
            .collect();
        let open = self.past().open_acts();
        let is_open = |path: &&&StepPath| open.iter().any(|act| act.path == ***path);
        let still_open: Vec<&&StepPath> = meant.iter().filter(is_open).collect();
        match (&still_open[..], &meant[..]) {
            ([path], _) => Ok((**path).clone()),
            (_, [path]) => Ok((*path).clone()),
            (_, found) => Err(self.no_step(step, node, found, &open)),
        }
    }

    fn no_step(&self, step: &str, node: Option<&str>, found: &[&StepPath], open: &[OpenAct]) -> ProjectError {
        let on = node.map_or_else(|| "outside any node".to_owned(), |node| format!("on {node}"));
        let list =
            |paths: Vec<String>| -> String { paths.iter().map(|path| format!("\n  {path}")).collect() };
        let (why, help) = match (found.is_empty(), open.is_empty()) {
            (false, _) => (
                format!("`{step}` {on} is ambiguous; give its path:"),
                list(found.iter().map(ToString::to_string).collect()),
            ),
            (true, false) => (
                format!(
                    "the run has not reached a step `{step}` {on}; the outcome of these steps is unknown:"
                ),
                list(
                    open.iter()
                        .map(|act| format!("{} ({})", act.path, act.node.as_deref().unwrap_or("-")))
                        .collect(),
                ),
            ),
            (true, true) => (
                format!("the run has not reached a step `{step}` {on}"),
                "; give its line number in the runbook, or its text as `quorate show` prints it".to_owned(),
            ),
        };
        ProjectError::Given(format!("--mark: {why}{help}"))
    }
}

/// The place of an event that a person can say something of, an act or a question, and its words.
fn markable(record: &Record) -> Option<(&StepPlace<WrittenSpan>, Vec<&str>)> {
    match &record.what {
        EventKind::StepStarted {
            place, what, command, ..
        } => Some((
            place,
            [Some(what), command.as_ref()]
                .into_iter()
                .flatten()
                .map(String::as_str)
                .collect(),
        )),
        EventKind::StepEnded { place, what, .. } => Some((place, vec![what])),
        EventKind::Answered { place, name, .. } => Some((place, vec![name])),
        _ => None,
    }
}
