//! Follows the paths that commands remove back to where they are written, through names, filters, rows and calls.
//!
//! A measured value stops the run if it is empty beside any `/`. Other values may be empty on purpose, so they count only
//! in such a path. The search also shows which loops go through files.

use std::collections::BTreeMap;

use super::checker::Checker;
use super::empty_values::{known_texts, require_text};
use super::error::misleading::Misreading;
use super::given::parts_given_to;
use super::listed_words::constant_text;
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use super::value_flow::{PathComponent, inside};
use crate::diagnostic::{Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::syntax::{CommandCall, Expression, Template, TemplatePart, Variable};
use crate::value::{Placement, Type};

static REMOVAL: LazyRegex = LazyRegex::new(r#"(^|[\s|(`'"\\]|bin/)(rm|mv)\s|\s-delete\b|\s--delete"#);

/// The start of a statement that may decide what a later one removes.
static PREPARATION: LazyRegex =
    LazyRegex::new(r"^[\s({]*((do|then|else)\s+)?(\w+=|(cd|export|for|local|pushd|set)\s)");

/// How much of a path a value is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Extent {
    /// As in `$root/etc`, where it is often empty on purpose.
    Root,
    WholeName,
    PartOfName,
}

pub(super) fn note_argument(checker: &mut Checker<'_, '_>, argument: &Spanned<Expression>, parameter: Span) {
    let is_empty = has_empty_text(checker, &argument.node);
    checker
        .scope
        .flow
        .paths
        .emptied
        .extend(is_empty.then_some(parameter));
}

/// A call that passes `rm` as one argument may remove the others.
pub(super) fn note_passed_removal(checker: &mut Checker<'_, '_>, arguments: &[(Span, &Spanned<Expression>)]) {
    let mut texts = arguments.iter().filter_map(|(_, it)| constant_text(&it.node));
    if texts.any(|it| REMOVAL.is_match(&format!("{it} "))) {
        arguments
            .iter()
            .for_each(|(_, it)| note_removed(checker, it.span));
    }
}

pub(super) fn note_command(
    checker: &mut Checker<'_, '_>,
    command: &Template,
    placements: &[(Span, Placement)],
) {
    let (text, offsets) = with_programs(checker, command);
    let removes = REMOVAL.is_match(&text);
    // A pipe stays together, because `xargs rm` removes what the parts before it print.
    let text = text.replace("&&", "\n\n").replace("||", "\n\n");
    for (index, part) in command.parts.iter().enumerate() {
        let (TemplatePart::Variable(variable), Some((_, placement))) =
            (&part.node, placements.iter().find(|(at, _)| *at == part.span))
        else {
            continue;
        };
        let start = text[..offsets[index]].rfind([';', '\n']).map_or(0, |it| it + 1);
        let statement = text[start..].split([';', '\n']).next().unwrap_or_default();
        let is_removed = removes && (REMOVAL.is_match(statement) || PREPARATION.is_match(statement));
        // `mv` takes away all but its last operand.
        let is_target = statement.split_whitespace().any(|it| it == "mv")
            && !statement[offsets[index] - start..].trim_end().contains(' ');
        let is_removed = is_removed && !is_target;
        if is_removed {
            note_removed(checker, part.span);
        }
        let is_component = match extent_of(checker, command, index) {
            Extent::WholeName => placement.needs_text || placement.is_joined,
            Extent::Root => is_removed && placement.needs_text,
            // A verb may well take an optional prefix.
            Extent::PartOfName => {
                is_removed && placement.needs_text && checker.provenance(variable) != Provenance::Measured
            }
        };
        if is_component {
            note_component(checker, variable, part.span, extent_of(checker, command, index));
        }
    }
}

/// Notes the `input=` of a command such as `xargs rm`.
pub(super) fn note_input(checker: &mut Checker<'_, '_>, call: &CommandCall, input: Span) {
    if let Expression::Text(command) = &call.command.node
        && REMOVAL.is_match(&with_programs(checker, command).0)
    {
        note_removed(checker, input);
    }
}

pub(super) fn note_text(checker: &mut Checker<'_, '_>, text: &Template) {
    for (index, part) in text.parts.iter().enumerate().filter(|_| text.parts.len() > 1) {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let extent = extent_of(checker, text, index);
        let ends_name = index + 1 == text.parts.len() || text_at(text, index + 1).starts_with(['/', '*']);
        if extent != Extent::PartOfName || ends_name {
            note_component(checker, variable, part.span, extent);
        }
    }
}

/// The same for the list of `| join "/"`.
pub(super) fn note_joined(checker: &mut Checker<'_, '_>, list: &Spanned<Expression>) {
    if known_texts(checker, &list.node).iter().any(String::is_empty) {
        let component = PathComponent {
            is_known_empty: true,
            ..PathComponent::default()
        };
        checker.scope.flow.paths.components.insert(list.span, component);
        return;
    }
    let Expression::List(items) = &list.node else {
        return;
    };
    for item in items.iter().skip(1) {
        if let Expression::Variable(variable) = &item.node {
            note_component(checker, variable, item.span, Extent::WholeName);
            if let Some(component) = checker.scope.flow.paths.components.get_mut(&item.span) {
                component.item = Some(variable.clone());
            }
        }
    }
}

fn note_removed(checker: &mut Checker<'_, '_>, at: Span) {
    let tested = checker.scope.filled.clone();
    checker
        .scope
        .flow
        .paths
        .removed
        .entry(tested)
        .or_default()
        .insert(at);
}

/// The text of a command, in which a value that may be `rm` stands as that, and where each part begins.
fn with_programs(checker: &Checker<'_, '_>, command: &Template) -> (String, Vec<usize>) {
    let (mut text, mut offsets) = (String::new(), Vec::new());
    let removes = |program: &String| REMOVAL.is_match(&format!("{program} "));
    for part in &command.parts {
        offsets.push(text.len());
        text += match &part.node {
            TemplatePart::Text(written) => written,
            TemplatePart::Variable(variable) if checker.texts_of(variable).iter().any(removes) => "rm",
            TemplatePart::Variable(_) => "x",
        };
    }
    (text + " ", offsets)
}

fn text_at(template: &Template, index: usize) -> &str {
    match template.parts.get(index).map(|it| &it.node) {
        Some(TemplatePart::Text(text)) => text,
        _ => "",
    }
}

fn extent_of(checker: &Checker<'_, '_>, template: &Template, index: usize) -> Extent {
    let (follows_folder, begins_word) = match index.checked_sub(1).map(|it| &template.parts[it].node) {
        Some(TemplatePart::Text(text)) => (text.ends_with('/'), text.ends_with([' ', '\t', '\n', '='])),
        Some(TemplatePart::Variable(other)) => {
            (checker.texts_of(other).iter().any(|it| it.ends_with('/')), false)
        }
        None => (false, true),
    };
    let after = text_at(template, index + 1);
    let begins_name = |rest: &str, next: usize| match rest.chars().next() {
        Some(letter) => !letter.is_whitespace() && !"/*;&|)".contains(letter),
        None => next < template.parts.len(),
    };
    let is_root = after
        .strip_prefix('/')
        .is_some_and(|it| begins_name(it, index + 2));
    if begins_word && is_root {
        return Extent::Root;
    }
    let has_folder = follows_folder || (begins_word && after.starts_with(['/', '*']));
    if has_folder && !begins_name(after, index + 1) {
        return Extent::WholeName;
    }
    Extent::PartOfName
}

fn has_empty_text(checker: &Checker<'_, '_>, written: &Expression) -> bool {
    let is_tested =
        matches!(written, Expression::Variable(it) if checker.scope.filled.contains(&it.full_name()));
    let mut texts = known_texts(checker, written)
        .into_iter()
        .chain(constant_text(written));
    !is_tested && texts.any(|it| it.is_empty())
}

fn note_component(checker: &mut Checker<'_, '_>, variable: &Variable, at: Span, extent: Extent) {
    let name = variable.full_name();
    if checker.scope.filled.contains(&name) {
        return;
    }
    let is_measured = checker.provenance(variable) == Provenance::Measured;
    let binding = checker.scope.get(&variable.name.node);
    let parameter =
        binding.filter(|it| it.role == Role::Parameter && is_measured && extent != Extent::PartOfName);
    let is_derived = binding.is_some_and(|it| it.role != Role::Parameter && !is_measured)
        && checker.known_words(variable).is_none();
    let may_be_text = binding.is_some_and(|it| {
        !it.may_be_empty && matches!(it.kind, Type::String | Type::Path | Type::Any | Type::Row(_))
    });
    let mut given = parts_given_to(variable, &checker.scope);
    given.retain(|it| it.is_whole && !it.is_cell);
    // A parameter draws a warning when it is given.
    let is_derived = is_derived && given.is_empty();
    let component = PathComponent {
        names: given.iter().map(|it| it.name.clone()).chain([name]).collect(),
        item: None,
        parameter: parameter.map(|it| it.span),
        given: given
            .into_iter()
            .filter(|it| !it.may_be_empty)
            .map(|it| it.name)
            .collect(),
        is_known_empty: checker.texts_of(variable).iter().any(String::is_empty)
            || parameter.is_some_and(|it| it.default.as_deref() == Some("")),
        needs_test: (is_derived || parameter.is_some()) && may_be_text && extent == Extent::WholeName,
    };
    checker.scope.flow.paths.components.insert(at, component);
}

/// Warns of each value in a removed path that is known to be empty, and has the run test those that only it knows.
pub(super) fn judge_removed_paths(checker: &mut Checker<'_, '_>) {
    let paths = std::mem::take(&mut checker.scope.flow.paths);
    if paths.removed.is_empty() {
        return;
    }
    let references = checker.references();
    let mut found = BTreeMap::new();
    for (tested, removed) in &paths.removed {
        let removed = removed.iter().copied().collect();
        for written in checker.scope.flow.sources.behind(removed, &references) {
            let components = paths.components.range(inside(written));
            found.extend(components.filter(|(_, it)| !it.names.iter().any(|it| tested.contains(it))));
            let spared = paths.spared.range(inside(written)).flat_map(|(_, it)| it);
            checker.learned.spared_files.extend(spared);
        }
    }
    for (&at, component) in found {
        let given = component.given.iter().map(|name| (name.clone(), at, true));
        checker.learned.path_parameters.extend(given);
        if component.is_known_empty || component.parameter.is_some_and(|it| paths.emptied.contains(&it)) {
            checker
                .findings
                .push_overridable(Misreading::EmptyInRemoval.at(at));
            continue;
        }
        match &component.item {
            _ if !component.needs_test => {}
            Some(item) => require_text(checker, item, EmptyMeaning::WidensText),
            None => checker.learned.placements.entry(at).or_default().needs_text = true,
        }
    }
}
