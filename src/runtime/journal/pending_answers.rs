use std::collections::VecDeque;
use std::rc::Rc;
use std::time::Duration;

use foldhash::HashMap;

use super::row::{OperationKey, Row};
use super::run_history::RunHistory;
use crate::transport::StepPath;

/// The answers of a journal that a replay has yet to give. An answer is named by the index of its row.
///
/// A replay asks for them roughly in order and may skip many, so rows are indexed only when a search passes them.
pub(super) struct PendingAnswers {
    past: Rc<RunHistory>,
    /// The rows before this one were skipped.
    first: usize,
    /// The first row that no search has reached.
    searched: usize,
    /// Answers that a search has passed and nobody has asked for, by their steps.
    passed: HashMap<StepPath, VecDeque<usize>>,
    is_given: Vec<bool>,
    /// No answer before this row is left.
    first_left: usize,
    /// The answers in order of time, once that was needed.
    by_time: Option<Vec<usize>>,
}

impl PendingAnswers {
    pub fn new(past: Rc<RunHistory>) -> PendingAnswers {
        PendingAnswers {
            first: 0,
            searched: 0,
            first_left: 0,
            passed: HashMap::default(),
            is_given: vec![false; past.rows().len()],
            by_time: None,
            past,
        }
    }

    /// Drops the answers before a position in the journal.
    pub fn skip_to(&mut self, position: usize) {
        self.first = self.past.rows().partition_point(|row| row.order < position);
        self.searched = self.searched.max(self.first);
    }

    /// Reserves the next answer to a command or question that `read` accepts.
    pub fn claim<T>(
        &mut self,
        key: &OperationKey,
        acts: bool,
        read: fn(&Row) -> Option<T>,
    ) -> Option<(usize, T)> {
        if let Some(found) = self.claim_exact(key, read) {
            return Some(found);
        }
        // The search has passed all rows.
        let (past, passed) = (&self.past, self.passed.get_mut(&key.path)?);
        let (place, answer) = passed.iter().enumerate().find_map(|(place, index)| {
            let row = &past.rows()[*index];
            let is_it = row.node() == key.node.as_ref() && past.has_shape_of(row, &key.words, acts);
            Some((place, is_it.then(|| read(row))??))
        })?;
        Some((passed.remove(place)?, answer))
    }

    fn claim_exact<T>(&mut self, key: &OperationKey, read: fn(&Row) -> Option<T>) -> Option<(usize, T)> {
        let rows = self.past.rows();
        let read = |row: &Row| {
            let is_it = row.node() == key.node.as_ref() && row.words() == key.words;
            is_it.then(|| read(row)).flatten()
        };
        if let Some(passed) = self.passed.get_mut(&key.path) {
            while passed.pop_front_if(|index| *index < self.first).is_some() {}
            let mut all = passed.iter().enumerate();
            if let Some((place, answer)) = all.find_map(|(place, index)| Some((place, read(&rows[*index])?)))
            {
                return Some((passed.remove(place)?, answer));
            }
        }
        loop {
            let (index, row) = (self.searched, rows.get(self.searched)?);
            self.searched += 1;
            if row.path == key.path
                && let Some(answer) = read(row)
            {
                return Some((index, answer));
            }
            if row.is_answer() {
                self.passed.entry(row.path.clone()).or_default().push_back(index);
            }
        }
    }

    /// Whether there is an answer, without reserving it.
    pub fn has(&mut self, key: &OperationKey) -> bool {
        self.has_reply(key, true)
    }

    pub fn has_reply(&mut self, key: &OperationKey, acts: bool) -> bool {
        let found = self.claim(key, acts, |row| row.is_answer().then_some(()));
        if let Some((index, ())) = found {
            let passed = self.passed.entry(key.path.clone()).or_default();
            passed.insert(passed.partition_point(|it| *it < index), index);
        }
        found.is_some()
    }

    pub fn mark_given(&mut self, index: usize) {
        self.is_given[index] = true;
        let rows = self.past.rows();
        while rows
            .get(self.first_left)
            .is_some_and(|row| self.is_given[self.first_left] || !row.is_answer())
        {
            self.first_left += 1;
        }
    }

    /// The answers that were not given yet, in order.
    pub fn iter(&self) -> impl Iterator<Item = &Row> {
        let rows = self
            .past
            .rows()
            .iter()
            .zip(&self.is_given)
            .skip(self.first.max(self.first_left));
        rows.filter(|(row, is_given)| !**is_given && row.is_answer())
            .map(|(row, _)| &**row)
    }

    /// When the latest of them came.
    pub fn latest(&mut self) -> Option<Duration> {
        let rows = self.past.rows();
        let by_time = self.by_time.get_or_insert_with(|| {
            let mut all: Vec<usize> = (self.first..rows.len())
                .filter(|index| rows[*index].is_answer())
                .collect();
            all.sort_by_key(|index| rows[*index].at);
            all
        });
        while by_time
            .pop_if(|index| *index < self.first || self.is_given[*index])
            .is_some()
        {}
        by_time.last().map(|index| rows[*index].time())
    }
}
