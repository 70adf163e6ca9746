//! Passes on what is known of a value from one line of a session to the next, as between the lines of a runbook.

use super::checker::Checker;
use super::input_programs::references_outside_commands;
use super::number_origin::Origin;
use super::scope::{Binding, KnownValue, Role};
use super::text_parts::note_destination;
use super::value_flow::Destination;
use super::value_flow::{Content, ContentKind};
use crate::diagnostic::Span;
use crate::syntax::{Block, Statement};

/// Stands for a `sort` on an earlier line, whose order no run has doubted.
const EARLIER_SORT: Span = Span { start: 0, end: 0 };

/// Most texts that are kept for one name. Their number could double with each line.
const MOST_TEXTS: usize = 100;

/// Adds what earlier lines have found out to the names that they have left.
pub(super) fn recall_values(checker: &mut Checker<'_, '_>) {
    let scope = &mut checker.scope;
    for (name, known) in &checker.declared.earlier {
        let Some(binding) = scope.get_mut(name) else {
            continue;
        };
        let span = binding.span;
        *binding = Binding {
            kind: binding.kind.clone(),
            role: Role::Earlier,
            span,
            ..known.binding.clone()
        };
        scope.origins.extend(known.origin.map(|it| (span, it)));
        scope.read_tables.extend(known.is_table.then_some(span));
        scope.flow.traces.contents.insert(span, known.contents.clone());
        scope.flow.programs.earlier.insert(span, known.texts.clone());
    }
}

/// Keeps the values that this line has named for the later ones.
pub(super) fn keep_values(checker: &mut Checker<'_, '_>, line: &Block) {
    for statement in line {
        if let Statement::Let { name, value } = &statement.node
            && !name.node.starts_with('_')
        {
            note_destination(checker, Destination::LaterLine, value.span);
        }
    }
    let references = references_outside_commands(checker);
    let scope = &checker.scope;
    let (sources, programs) = (&scope.flow.sources, &scope.flow.programs);
    for binding in scope.iter().filter(|it| it.role == Role::Value) {
        let texts = programs.texts_behind(sources.of(binding.span), sources, &references);
        let origin = match scope.origins.get(&binding.span) {
            Some(Origin::Ordered(_)) => Some(Origin::Ordered(EARLIER_SORT)),
            other => other.copied(),
        };
        let own = Content::new(ContentKind::Declared(binding.span), binding.span);
        let mut contents = scope
            .flow
            .traces
            .follow(own, &references, &mut Default::default());
        contents.retain(|it| !matches!(it.kind, ContentKind::Name | ContentKind::Declared(_)));
        contents.truncate(MOST_TEXTS);
        contents.iter_mut().for_each(|it| it.at = Span::default());
        let known = KnownValue {
            contents,
            binding: Binding {
                template: None,
                ..binding.clone()
            },
            origin,
            texts: texts.into_iter().take(MOST_TEXTS).map(|(_, it)| it).collect(),
            is_table: scope.read_tables.contains(&binding.span),
        };
        checker.learned.named_values.insert(binding.name.clone(), known);
    }
}
