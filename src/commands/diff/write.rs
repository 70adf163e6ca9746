//! Writes changes for a reviewer, without the secrets that the files contain.

use std::collections::HashSet;

use super::compare::Change;
use super::version::Version;
use crate::diagnostic::text::neutralise_text;
use crate::diagnostic::{Span, Spanned};
use crate::plan::SHORTEST_SECRET;
use crate::report::changed_lines;
use crate::syntax::{Expression, Parameter, TypeExpression, Variable, VerbCall, find_all};
use crate::value::Type;

const MASK: &str = "***";

/// The values that are written out for secret parameters, as defaults or as arguments.
pub(crate) struct Secrets {
    /// Their places in each version, in order.
    spans: Vec<Vec<Span>>,
    /// Their texts, the longest first.
    texts: Vec<String>,
}

fn is_secret(parameter: &Parameter) -> bool {
    let kind = match &parameter.kind.node {
        TypeExpression::List(item) => item,
        other => other,
    };
    matches!(kind, TypeExpression::Name(name) if name == "secret")
}

impl Secrets {
    /// A parameter that is secret in one version is hidden in both.
    pub fn of(versions: [&Version; 2]) -> Secrets {
        let files = versions.iter().flat_map(|version| version.own_files());
        let parameters = files.flat_map(|file| find_all::<Parameter>(file.statements()));
        let names: HashSet<&String> = parameters
            .filter(|it| is_secret(it))
            .map(|it| &it.name.node)
            .collect();
        let (mut spans, mut texts) = (Vec::new(), Vec::new());
        for version in versions {
            let mut values: Vec<&Spanned<Expression>> = Vec::new();
            for file in version.own_files() {
                let parameters = find_all::<Parameter>(file.statements()).into_iter();
                values.extend(
                    parameters
                        .filter(|it| names.contains(&it.name.node))
                        .flat_map(|it| &it.default),
                );
                for call in find_all::<VerbCall>(file.statements()) {
                    let verb = version.program.verb(&file.module, &call.name.node);
                    for (index, parameter) in verb.iter().flat_map(|verb| &verb.parameters).enumerate() {
                        if parameter.kind == Type::Secret || names.contains(&parameter.name) {
                            values.extend(call.arguments.of_parameter(&parameter.name, index));
                        }
                    }
                }
            }
            values.retain(|it| !matches!(it.node, Expression::Variable(_)));
            for value in values.iter().filter(|it| find_all::<Variable>(**it).is_empty()) {
                let written = version.sources.text(value.span).trim_matches(['"', '\'']);
                let read = find_all::<String>(*value).into_iter().map(String::as_str);
                texts.extend(
                    read.chain([written])
                        .flat_map(str::lines)
                        .map(|it| it.trim().to_owned()),
                );
            }
            let mut places = Vec::from_iter(values.iter().map(|it| it.span));
            places.sort_unstable();
            spans.push(places);
        }
        texts.retain(|it| it.len() >= SHORTEST_SECRET);
        texts.sort_by_key(|it| std::cmp::Reverse(it.len()));
        Secrets { spans, texts }
    }

    pub fn are_written_out(&self) -> bool {
        self.spans.iter().any(|spans| !spans.is_empty())
    }

    /// Hides the secrets wherever they have become part of a text.
    pub fn masked(&self, text: String) -> String {
        self.texts
            .iter()
            .fold(text, |text, secret| text.replace(secret, MASK))
    }

    /// The source text at `span`, without its secrets and its indentation.
    fn excerpt(&self, versions: [&Version; 2], side: usize, span: Span) -> String {
        let (sources, spans) = (&versions[side].sources, &self.spans[side]);
        let (mut text, mut from) = (String::new(), span.start);
        let inside = spans[spans.partition_point(|it| it.start < span.start)..].iter();
        for secret in inside.take_while(|it| it.start < span.end) {
            text.extend([sources.text(Span::new(from, secret.start.max(from))), MASK]);
            from = secret.end.clamp(from, span.end);
        }
        text.push_str(sources.text(Span::new(from, span.end)));
        let indentation = |line: &str| line.len() - line.trim_start_matches([' ', '\t']).len();
        let later = text.lines().skip(1).filter(|line| !line.trim().is_empty());
        let column = sources.place(span).map_or(0, |place| place.column - 1);
        let margin = later.map(indentation).fold(column, usize::min);
        let lines = text.lines().map(|line| &line[indentation(line).min(margin)..]);
        lines.flat_map(|line| [line, "\n"]).collect()
    }
}

/// Lists the changes that weaken a protection, and then the others. `secrets` are those of both `versions`.
pub(crate) fn write_changes(changes: &[Change], versions: [&Version; 2], secrets: &Secrets) -> String {
    let mut text = String::new();
    for (weakens, heading) in [(true, "Weakened protection"), (false, "Other changes")] {
        let listed = Vec::from_iter(changes.iter().filter(|it| it.weakens == weakens));
        if !listed.is_empty() {
            text.push_str(&format!("{heading} ({}):\n\n", listed.len()));
        }
        for change in listed {
            write_change(change, versions, secrets, &mut text);
        }
    }
    let masked = versions[1].inventory.secrets().masked(secrets.masked(text));
    neutralise_text(&masked)
}

fn write_change(change: &Change, versions: [&Version; 2], secrets: &Secrets, text: &mut String) {
    let place = match change.new {
        Some(span) => versions[1].sources.place(span),
        None => change
            .old
            .first()
            .and_then(|span| versions[0].sources.place(*span)),
    };
    let row = place.as_ref().map(|it| it.line);
    let place = place.map(|it| format!("{}:{}", it.file, it.line));
    let place = Vec::from_iter(place.into_iter().chain(change.within.clone())).join(": ");
    for reason in &change.reasons {
        text.push_str(&format!("{place}: {reason}\n"));
    }
    let old = String::from_iter(change.old.iter().map(|span| secrets.excerpt(versions, 0, *span)));
    let new = String::from_iter(change.new.map(|span| secrets.excerpt(versions, 1, span)));
    let marked = |sign: char, part: &str| Vec::from_iter(part.lines().map(|line| format!("{sign} {line}")));
    // In a long command, the reader would have to search for the line that changed.
    let is_long = old.lines().count().min(new.lines().count()) > 3;
    let mut lines = match is_long && old != new {
        true => changed_lines(&old, &new),
        false => [marked('-', &old), marked('+', &new)].concat(),
    };
    // Two equal texts would not show where the line came from.
    if old == new
        && let Some(before) = change
            .old
            .first()
            .and_then(|span| versions[0].sources.place(*span))
        && Some(before.line) != row
    {
        lines.push(format!("  (was at {}:{})", before.file, before.line));
    }
    for line in lines {
        text.push_str(&format!("    {}\n", line.trim_end()));
    }
    text.push('\n');
}
