//! Finds all that may go into a value. The search follows names and not types, so no filter, row or call hides the way.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::ops::Range;

use super::error::lost::ShellWarning;
use crate::diagnostic::Span;
use crate::syntax::{Template, Variable};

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

/// What it takes to judge the paths that commands remove.
#[derive(Debug, Default)]
pub(super) struct PathFlow {
    /// The values that are removed, by the names that a test has shown not to be empty there.
    pub(super) removed: BTreeMap<Vec<String>, BTreeSet<Span>>,
    pub(super) components: BTreeMap<Span, PathComponent>,
    /// The parameters that get a text which is known to be empty.
    pub(super) emptied: HashSet<Span>,
    /// For each loop or `where`, the operands with which it compares its item in order to spare one.
    pub(super) spared: BTreeMap<Span, Vec<Span>>,
}

/// A value in a path.
#[derive(Debug, Default)]
pub(super) struct PathComponent {
    /// Its own name, and those of the parameters that it is.
    pub(super) names: Vec<String>,
    /// The value, if it is an item of a list and not a part of a text.
    pub(super) item: Option<Variable>,
    /// Its declaration, if it is a parameter of a verb, guard or fact.
    pub(super) parameter: Option<Span>,
    /// The parameters of the runbook that it may be.
    pub(super) given: Vec<String>,
    pub(super) is_known_empty: bool,
    /// Whether only the run can tell that it is empty, and the path then names the folder above.
    pub(super) needs_test: bool,
}

impl PathFlow {
    /// `place` is the declaration of a loop's variable, or lies in the condition of a `where`.
    pub(super) fn add_spared(&mut self, place: Span, operand: Span) {
        self.spared.entry(place).or_default().push(operand);
    }

    /// Whether a value stands in a path that its own command removes.
    pub(super) fn removes_component(&self, at: Span) -> bool {
        self.components.contains_key(&at) && self.removed.values().any(|it| it.contains(&at))
    }
}

/// What it takes to judge a program that is written elsewhere than in its `input=`.
#[derive(Debug, Default)]
pub(super) struct ProgramFlow {
    pub(super) inputs: Vec<Span>,
    /// Each text, with the warning for its first value that a shell would split.
    pub(super) texts: BTreeMap<Span, (Template, Option<ShellWarning>)>,
    /// What a command prints is not made of the values in it.
    pub(super) commands: Vec<Span>,
}

/// The spans that begin inside this one.
pub(super) fn inside(outer: Span) -> Range<Span> {
    Span::new(outer.start, outer.start)..Span::new(outer.end, outer.end)
}
