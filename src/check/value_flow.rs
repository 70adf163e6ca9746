//! Finds all that may go into a value. The search follows names and not types, so no filter, row or call hides the way.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::ops::Range;

use super::checker::Checker;
use crate::diagnostic::Span;

/// For each declaration, where its value is written: after its `=`, in the body of a fact, or at each call.
#[derive(Debug, Default)]
pub(super) struct ValueSources(HashMap<Span, Vec<Span>>);

impl ValueSources {
    pub(super) fn add(&mut self, declared: Span, written: Span) {
        self.0.entry(declared).or_default().push(written);
    }

    /// The given places, and the declarations and values behind the names in them.
    pub(super) fn behind(&self, mut pending: Vec<Span>, references: &BTreeMap<Span, Span>) -> Vec<Span> {
        let (mut found, mut seen) = (Vec::new(), HashSet::new());
        while let Some(written) = pending.pop() {
            found.push(written);
            for (_, declared) in references.range(inside(written)) {
                if seen.insert(*declared) {
                    pending.push(*declared);
                    pending.extend(self.0.get(declared).into_iter().flatten());
                }
            }
        }
        found
    }
}

/// Each use of a name, with its declaration.
pub(super) fn references(checker: &Checker<'_, '_>) -> BTreeMap<Span, Span> {
    let references = checker.learned.seen.references.iter();
    references.map(|it| (it.at, it.declared)).collect()
}

/// The spans that begin inside this one.
pub(super) fn inside(outer: Span) -> Range<Span> {
    Span::new(outer.start, outer.start)..Span::new(outer.end, outer.end)
}
