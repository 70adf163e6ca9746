//! What is known of earlier attempts. A failed step may have done a part of its work, and a cleanup may have reverted
//! only a part, so the next attempt can measure what the first one has changed.

use std::collections::BTreeSet;
use std::sync::Arc;

use foldhash::HashMap;

use super::row::{Fate, OperationKey, Row, What};
use super::{EventKind, Reply, StepResult};
use crate::inventory::MASK;
use crate::transport::{Outcome, Request, StepPath};

#[derive(Debug, Clone, Default)]
pub struct Attempts {
    /// For each block that has not ended well: each `let`, its place in the journal, and its value.
    named: HashMap<StepPath, Vec<(StepPath, usize, String)>>,
    /// The values that a change has followed.
    pub first_values: HashMap<StepPath, String>,
    /// The changes that were begun and not finished, and the steps at which reverted blocks have failed.
    failed_at: BTreeSet<StepPath>,
    /// The kept commands that a change has followed, and that a resume sends again.
    pub read_before_change: BTreeSet<StepPath>,
    /// The status and output of the probes that are asked again.
    first_replies: HashMap<OperationKey, (i32, String)>,
}

impl Attempts {
    /// The steps at or below `path` at which an earlier attempt has failed.
    pub fn failures_in<'a>(&'a self, path: &'a StepPath) -> impl Iterator<Item = &'a StepPath> {
        let below = self.failed_at.range(path..);
        let below = below.take_while(|it| it.as_str().starts_with(path.as_str()));
        below.filter(|it| it.is_in(path))
    }

    /// Notes a row that the history drops because its step is to be tried again.
    pub(super) fn forget(&mut self, row: &Row) {
        if row.may_have_changed() && !row.path.is_cleanup() {
            self.failed_at.insert(row.path.clone());
        }
        if let What::Command(command) = &row.what
            && let (false, Fate::Replied(Reply::Ran { status, output, .. })) = (command.acts, &command.fate)
        {
            let key = OperationKey {
                path: row.path.clone(),
                node: command.node.clone(),
                words: command.command.clone(),
            };
            if !self.first_replies.contains_key(&key) || self.failures_in(&row.path).next().is_none() {
                self.first_replies.insert(key, (*status, output.clone()));
            }
        }
    }

    /// A false `let had = succeeds …` is forgotten like a failed probe. If one of the `failed` changes has followed it,
    /// the next attempt compares its answer with this one.
    pub(super) fn note_answer(&mut self, row: &Row, failed: &[StepPath]) {
        if !matches!(&row.what, What::Command(it) if it.is_kept && !it.acts) {
            return;
        }
        let is_followed = |path: &StepPath| failed.iter().any(|it| it.is_in(&path.body()));
        if is_followed(&row.path) {
            self.read_before_change.insert(row.path.clone());
        }
        let blocks = [
            row.bodies.first().cloned().unwrap_or_default(),
            StepPath::default(),
        ];
        let mut named = blocks.iter().filter_map(|it| self.named.get(it)).flatten();
        if let Some((path, _, value)) = named.find(|(path, ..)| row.path.is_in(path) && is_followed(path)) {
            self.first_values.insert(path.clone(), value.clone());
        }
    }

    /// Whether a probe has changed its reply since the earlier attempt.
    pub fn has_other_reply(&self, request: &Request, outcome: &Outcome) -> bool {
        let key = OperationKey::of(&request.path, request.node.as_ref(), request.command.as_str());
        let first = self.first_replies.get(&key);
        first.is_some_and(|(status, output)| *status != outcome.status || *output != outcome.output)
    }

    pub(super) fn take(&mut self, order: usize, event: &EventKind<impl Sized>) {
        match event {
            EventKind::Named { place, value, .. } if value != MASK => {
                let outermost = place.path.bodies().next().unwrap_or_default();
                let named = self.named.entry(outermost).or_default();
                named.push((place.path.clone(), order, value.clone()));
            }
            EventKind::NodeEnded {
                path,
                result: StepResult::Done,
                ..
            } => _ = self.named.remove(path),
            _ => {}
        }
    }

    /// Keeps what the next attempt at `body` is compared with. `rows` are those of the whole run.
    pub(super) fn begin_again(&mut self, body: &StepPath, rows: &[Arc<Row>]) {
        let named = self.named.remove(body).unwrap_or_default();
        let rows = Vec::from_iter(rows.iter().filter(|row| row.path.is_in(body)));
        if !rows.iter().any(|row| matches!(row.what, What::CleaningUp { .. })) {
            return;
        }
        let mut work = rows.iter().filter(|row| {
            row.is_answer() && !row.path.is_cleanup() && !StepPath::is_repair(row.path.as_str())
        });
        let Some(last_change) = work.clone().rfind(|row| row.is_weighty()) else {
            return;
        };
        for (path, _, value) in named
            .into_iter()
            .filter(|(_, order, _)| *order < last_change.order)
        {
            self.first_values.insert(path, value);
        }
        let earlier = work
            .clone()
            .filter(|row| row.order < last_change.order && row.is_kept());
        self.read_before_change
            .extend(earlier.map(|row| row.path.clone()));
        self.failed_at.retain(|path| !path.is_in(body));
        self.failed_at
            .extend(work.next_back().map(|row| row.path.clone()));
        // What an `undo` has reverted is unfinished too, even if its `if` now finds nothing to do.
        let is_undo =
            |row: &&&Arc<Row>| matches!(row.what, What::CleaningUp { .. }) && row.path.keyword() == "undo";
        let undone = rows
            .iter()
            .filter(is_undo)
            .filter(|row| row.path.parent() != *body);
        self.failed_at.extend(undone.map(|row| row.path.clone()));
        // An `undo` of the whole block may have reverted the work of any branch.
        if rows.iter().filter(is_undo).any(|row| row.path.parent() == *body) {
            let nested = work.filter(|row| row.is_weighty() && row.path.parent() != *body);
            self.failed_at.extend(nested.map(|row| row.path.clone()));
        }
    }
}
