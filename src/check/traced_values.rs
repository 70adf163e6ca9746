//! Gives a value the warnings of the place where it ends up, whichever names, calls and texts lie on its way.

use std::collections::{HashMap, HashSet};

use super::checker::Checker;
use super::empty_values::{is_bool, known_texts};
use super::error::lost::ShellWarning;
use super::error::misleading::Misreading;
use super::listed_words::constant_text;
use super::misleading_filters::misread_text;
use super::misleading_shell::misread_value;
use super::number_origin::Origin;
use super::numbers::{has_computed_unit, origin};
use super::program::ParameterDefinition;
use super::value_flow::{Content, ContentKind, Use};
use super::value_source::value_of;
use crate::diagnostic::{Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::syntax::{Block, Expression, Template, TemplatePart, Variable};
use crate::value::{Placement, Type};

/// An `&` that hardly stands for sed's match, as in a URL or in `a && b`.
static PLAIN_AMPERSAND: LazyRegex = LazyRegex::new(r"\w&\w| && |>&[12]");

fn contents_of(checker: &Checker<'_, '_>, written: &Spanned<Expression>) -> Vec<Content> {
    let one = |kind, at| vec![Content::new(kind, at)];
    if let Some(text) = constant_text(&written.node) {
        return one(ContentKind::Literal(text), written.span);
    }
    if origin(written, &checker.scope) == Some(Origin::ComputedUnit) {
        return one(ContentKind::ComputedUnit, written.span);
    }
    match &written.node {
        Expression::Group(inner) => contents_of(checker, inner),
        Expression::List(items) => items.iter().flat_map(|it| contents_of(checker, it)).collect(),
        Expression::Variable(variable) if variable.fields.is_empty() => one(ContentKind::Name, written.span),
        Expression::Name(_) => one(ContentKind::Name, written.span),
        Expression::Call { name, .. } => one(ContentKind::Name, name.span),
        Expression::Locally(body) => contents_of_block(body),
        Expression::On(on) if on.any => contents_of_block(&on.body),
        Expression::Pipeline { source, filters } if filters.iter().all(|it| it.node.name.node == "trim") => {
            contents_of(checker, source)
        }
        Expression::Text(template) => parts_of(checker, template),
        _ => Vec::new(),
    }
}

/// The names of a block are gone by now, so its value was noted at its own place.
fn contents_of_block(body: &Block) -> Vec<Content> {
    Vec::from_iter(value_of(body).map(|it| Content::new(ContentKind::Declared(it.span), it.span)))
}

pub(super) fn note_fact(checker: &mut Checker<'_, '_>, declared: Span, body: &Block) {
    let contents = &mut checker.scope.flow.traces.contents;
    contents.insert(declared, contents_of_block(body));
}

fn parts_of(checker: &Checker<'_, '_>, template: &Template) -> Vec<Content> {
    let has_blank = template
        .parts
        .iter()
        .any(|it| matches!(&it.node, TemplatePart::Text(text) if text.contains(char::is_whitespace)));
    let mut parts = Vec::new();
    for (index, part) in template.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let next = template.parts.get(index + 1).map(|it| &it.node);
        parts.extend(kind_of_part(checker, variable).map(|kind| Content {
            is_part: template.parts.len() > 1,
            is_in_word: template.parts.len() > 1 && !has_blank,
            is_prose: matches!(next, Some(TemplatePart::Text(it)) if it.starts_with([' ', '.'])),
            ..Content::new(kind, part.span)
        }));
    }
    parts
}

fn kind_of_part(checker: &Checker<'_, '_>, variable: &Variable) -> Option<ContentKind> {
    let Some(binding) = checker.scope.get(&variable.name.node) else {
        return Some(ContentKind::Name);
    };
    if checker.is_list(variable, &binding.kind) {
        return Some(ContentKind::List(variable.name.node.clone()));
    }
    if has_computed_unit(variable, &checker.scope) {
        return Some(ContentKind::ComputedUnit);
    }
    match binding.kind {
        _ if !variable.fields.is_empty() => None,
        Type::Nodes => Some(ContentKind::Nodes),
        _ => Some(ContentKind::Name),
    }
}

/// Notes that the name or block value at this place may hold `written`.
pub(super) fn note_source(checker: &mut Checker<'_, '_>, declared: Span, written: &Spanned<Expression>) {
    checker.scope.flow.sources.add(declared, written.span);
    super::command_flow::note_command_source(checker, declared, written);
    if !checker.is_built_in {
        let mut contents = contents_of(checker, written);
        // `let word = "$nodes"` asks for the one word.
        contents.retain(|it| it.is_part || !matches!(it.kind, ContentKind::Nodes));
        let traces = &mut checker.scope.flow.traces;
        traces.contents.entry(declared).or_default().extend(contents);
    }
}

/// The same for an argument. A `bool` arrives as `yes` or `no`, where a command may expect `true`.
pub(super) fn note_argument(
    checker: &mut Checker<'_, '_>,
    argument: &Spanned<Expression>,
    parameter: &ParameterDefinition,
) {
    note_source(checker, parameter.span, argument);
    let is_truth = match &argument.node {
        Expression::Variable(variable) if is_bool(checker, variable) => true,
        other => known_texts(checker, other) == ["yes", "no"],
    };
    if is_truth && parameter.kind == Type::String && !checker.is_built_in {
        let contents = checker.scope.flow.traces.contents.entry(parameter.span);
        contents
            .or_default()
            .push(Content::new(ContentKind::Truth, argument.span));
    }
}

/// The rules for a written text itself are elsewhere, since they also hold where no checker looks.
pub(super) fn note_use(checker: &mut Checker<'_, '_>, place: Use, written: &Spanned<Expression>) {
    if checker.is_built_in || constant_text(&written.node).is_some() {
        return;
    }
    let contents = contents_of(checker, written);
    checker
        .scope
        .flow
        .traces
        .uses
        .push((place, written.span, contents));
}

/// Notes a name whose place would misread a `bool`.
pub(super) fn note_truth_test(
    checker: &mut Checker<'_, '_>,
    declared: Span,
    placement: &Placement,
    command: &str,
) {
    let misreading = misread_value(placement, (&Type::Bool, true, false), &[], command);
    if matches!(misreading, Some(Misreading::BoolAsYes)) {
        note_name_use(checker, Use::Truth, declared, declared);
    }
}

pub(super) fn note_name_use(checker: &mut Checker<'_, '_>, place: Use, declared: Span, at: Span) {
    let content = Content::new(ContentKind::Declared(declared), declared);
    checker.scope.flow.traces.uses.push((place, at, vec![content]));
}

pub(super) fn judge_uses(checker: &mut Checker<'_, '_>) {
    let uses = std::mem::take(&mut checker.scope.flow.traces.uses);
    let (references, mut seen, mut reported) = (checker.references(), HashMap::new(), HashSet::new());
    for (place, used_at, contents) in uses {
        for first in contents {
            let used_at = if first.is_part { first.at } else { used_at };
            let is_direct = !matches!(first.kind, ContentKind::Name | ContentKind::Declared(_));
            let seen = seen.entry(place).or_default();
            for content in checker.scope.flow.traces.follow(first, &references, seen) {
                // A text that is put together elsewhere is often a sentence.
                if !is_direct && (place == Use::Message || (place == Use::Input && content.is_prose)) {
                    continue;
                }
                // What an earlier line of a session has written has no place in this one.
                let at = if content.at == Span::default() {
                    used_at
                } else {
                    content.at
                };
                if !reported.contains(&at) && judge_content(checker, place, content, at) {
                    reported.insert(at);
                }
            }
        }
    }
}

/// Returns whether it has warned.
fn judge_content(checker: &mut Checker<'_, '_>, place: Use, content: Content, at: Span) -> bool {
    let is_whole = !content.is_part && (content.is_shared || place != Use::OutputFile);
    let misreading = match (place, content.kind) {
        (Use::Input | Use::Message, ContentKind::List(name)) => {
            checker
                .findings
                .push_overridable(ShellWarning::ListInInput { name, at });
            return true;
        }
        (Use::Input | Use::Message, ContentKind::Nodes) => Some(Misreading::FoldedSet),
        (Use::Input | Use::Message, ContentKind::ComputedUnit) if !content.is_prose => {
            Some(Misreading::ComputedUnit)
        }
        (Use::Amount, ContentKind::ComputedUnit) if is_whole => Some(Misreading::ComputedUnit),
        (Use::Amount, ContentKind::List(_)) if content.is_in_word => Some(Misreading::ListInWord),
        (Use::Replacement, ContentKind::Literal(text)) if PLAIN_AMPERSAND.is_match(&text) => {
            checker
                .findings
                .push_overridable(ShellWarning::AmpersandForSed { at });
            return true;
        }
        (Use::Amount | Use::Replacement, _) => None,
        (Use::Truth, ContentKind::Truth) if is_whole => Some(Misreading::BoolAsYes),
        (_, ContentKind::Literal(text)) => {
            // `[:digit:]` may be a part of a class.
            let counts = |it: &Misreading| is_whole || matches!(it, Misreading::GrepAlternative);
            misread_text(place, &text, checker.inventory).filter(counts)
        }
        (_, ContentKind::Declared(declared)) if is_whole => {
            let parameter = checker.declared.parameters.iter().find(|it| it.span == declared);
            let traced = parameter.map(|it| (it.name.clone(), place, at));
            checker.learned.traced_parameters.extend(traced);
            None
        }
        _ => None,
    };
    let Some(misreading) = misreading else {
        return false;
    };
    checker.findings.push_overridable(misreading.at(at));
    true
}
