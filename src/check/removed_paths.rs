//! Finds the values that make a command remove another folder if they are empty.
//!
//! A measured one stops the run beside any `/`. Any other may be empty on purpose, so it counts only if its path can
//! reach a removal. The search follows names and not types, so no filter, row or call hides the way.

use std::collections::{BTreeMap, HashMap, HashSet};

use super::checker::Checker;
use super::empty_values::require_text;
use super::error::misleading::Misreading;
use super::listed_words::constant_text;
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Expression, Template, TemplatePart, Variable};
use crate::value::{Placement, Type};

/// Names are identified by the span of their declaration.
#[derive(Debug, Default)]
pub(super) struct PathFlow {
    /// Where the value of a name is written: after its `=`, in the body of a fact, or at each call.
    sources: HashMap<Span, Vec<Span>>,
    /// The values in commands that remove something.
    removed: Vec<Span>,
    components: BTreeMap<Span, PathComponent>,
    /// The parameters that get a text which is known to be empty.
    emptied: HashSet<Span>,
}

/// A value that is a name in a path.
#[derive(Debug)]
struct PathComponent {
    /// The value, if it is an item of a list and not a part of a text.
    item: Option<Variable>,
    /// Its declaration, if it is a parameter of a verb, guard or fact.
    parameter: Option<Span>,
    is_known_empty: bool,
    /// Whether only the run can tell that it is empty.
    needs_test: bool,
}

impl PathFlow {
    pub(super) fn add_source(&mut self, declared: Span, written: Span) {
        self.sources.entry(declared).or_default().push(written);
    }

    /// Whether a value is both a name in a path and a part of a command that removes something.
    pub(super) fn removes_component(&self, at: Span) -> bool {
        self.components.contains_key(&at) && self.removed.contains(&at)
    }
}

pub(super) fn note_argument(checker: &mut Checker<'_, '_>, argument: &Spanned<Expression>, parameter: Span) {
    let is_empty = match &argument.node {
        Expression::Variable(variable) => is_known_empty(checker, variable),
        other => constant_text(other).is_some_and(|it| it.is_empty()),
    };
    let paths = &mut checker.scope.flow.paths;
    paths.add_source(parameter, argument.span);
    paths.emptied.extend(is_empty.then_some(parameter));
}

pub(super) fn note_command(
    checker: &mut Checker<'_, '_>,
    command: &Template,
    placements: &[(Span, Placement)],
) {
    let text = command.with_placeholder("x");
    let mut words = text.split(|it: char| it.is_whitespace() || ";&|(`'\"".contains(it));
    let removes =
        words.any(|it| it == "rm" || it.ends_with("bin/rm") || it == "-delete" || it.starts_with("--delete"));
    for (index, part) in command.parts.iter().enumerate() {
        let (TemplatePart::Variable(variable), Some((_, placement))) =
            (&part.node, placements.iter().find(|(at, _)| *at == part.span))
        else {
            continue;
        };
        checker
            .scope
            .flow
            .paths
            .removed
            .extend(removes.then_some(part.span));
        let (follows_folder, is_root) = place_of(checker, command, index);
        if (placement.needs_text || follows_folder) && (!is_root || (removes && placement.names_file)) {
            note_component(checker, variable, part.span, is_root);
        }
    }
}

pub(super) fn note_text(checker: &mut Checker<'_, '_>, text: &Template) {
    for (index, part) in text.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let (follows_folder, is_root) = place_of(checker, text, index);
        if follows_folder || text_at(text, index + 1).starts_with(['/', '*']) {
            note_component(checker, variable, part.span, is_root);
        }
    }
}

/// The same for the items of `[…] | join "/"`.
pub(super) fn note_joined(checker: &mut Checker<'_, '_>, items: &[Spanned<Expression>]) {
    for (index, item) in items.iter().enumerate() {
        if let Expression::Variable(variable) = &item.node {
            note_component(checker, variable, item.span, index == 0);
            if let Some(component) = checker.scope.flow.paths.components.get_mut(&item.span) {
                component.item = Some(variable.clone());
            }
        }
    }
}

fn text_at(template: &Template, index: usize) -> &str {
    match template.parts.get(index).map(|it| &it.node) {
        Some(TemplatePart::Text(text)) => text,
        _ => "",
    }
}

/// Whether a value follows a `/`, and whether it is a root as in `$root/etc`, which is often empty on purpose.
fn place_of(checker: &Checker<'_, '_>, template: &Template, index: usize) -> (bool, bool) {
    let follows_folder = match index.checked_sub(1).map(|it| &template.parts[it].node) {
        Some(TemplatePart::Text(text)) => text.ends_with('/'),
        Some(TemplatePart::Variable(other)) => checker.texts_of(other).iter().any(|it| it.ends_with('/')),
        None => false,
    };
    let Some(rest) = text_at(template, index + 1).strip_prefix('/') else {
        return (follows_folder, false);
    };
    let has_name = match rest.chars().next() {
        Some(letter) => !letter.is_whitespace() && !"*;&|".contains(letter),
        None => index + 2 < template.parts.len(),
    };
    (follows_folder, has_name && !follows_folder)
}

fn is_known_empty(checker: &Checker<'_, '_>, variable: &Variable) -> bool {
    !checker.scope.filled.contains(&variable.full_name())
        && checker.texts_of(variable).iter().any(String::is_empty)
}

fn note_component(checker: &mut Checker<'_, '_>, variable: &Variable, at: Span, is_root: bool) {
    if checker.scope.filled.contains(&variable.full_name()) {
        return;
    }
    let is_measured = checker.provenance(variable) == Provenance::Measured;
    let binding = checker.scope.get(&variable.name.node);
    let parameter = binding.filter(|it| it.role == Role::Parameter && is_measured);
    // A runbook's own parameter draws a warning when it is given.
    let is_derived = binding.is_some_and(|it| it.role != Role::Parameter && !is_measured)
        && checker.known_words(variable).is_none();
    let may_be_text = binding.is_some_and(|it| {
        !it.may_be_empty && matches!(it.kind, Type::String | Type::Path | Type::Any | Type::Row(_))
    });
    let component = PathComponent {
        item: None,
        parameter: parameter.map(|it| it.span),
        is_known_empty: is_known_empty(checker, variable)
            || parameter.is_some_and(|it| it.default.as_deref() == Some("")),
        needs_test: (is_derived || parameter.is_some()) && may_be_text && !is_root,
    };
    checker.scope.flow.paths.components.insert(at, component);
}

/// Warns of each name in a removed path that is known to be empty, and has the run test those that only it knows.
pub(super) fn judge_removed_paths(checker: &mut Checker<'_, '_>) {
    let mut paths = std::mem::take(&mut checker.scope.flow.paths);
    if paths.removed.is_empty() {
        return;
    }
    let references = checker.learned.seen.references.iter();
    let mut references = BTreeMap::from_iter(references.map(|it| (it.at, it.declared)));
    let mut found = BTreeMap::new();
    while let Some(written) = paths.removed.pop() {
        let inside = Span::new(written.start, written.start)..Span::new(written.end, written.end);
        found.extend(paths.components.extract_if(inside.clone(), |_, _| true));
        for (_, declared) in references.extract_if(inside, |_, _| true) {
            paths
                .removed
                .extend(paths.sources.remove(&declared).unwrap_or_default());
        }
    }
    for (at, component) in found {
        if component.is_known_empty || component.parameter.is_some_and(|it| paths.emptied.contains(&it)) {
            checker
                .findings
                .push_overridable(Misreading::EmptyInRemoval.at(at));
            continue;
        }
        match component.item {
            _ if !component.needs_test => {}
            Some(item) => require_text(checker, &item, EmptyMeaning::WidensText),
            None => checker.learned.placements.entry(at).or_default().needs_text = true,
        }
    }
}
