//! Drops the findings that may come only from text that the parser has skipped.

use std::collections::{BTreeSet, HashSet};

use crate::check::Module;
use crate::diagnostic::{Problem, Problems, Span, Spanned};
use crate::syntax::{Statement, find_all};

/// Findings that say that a statement is missing, or that depend on which one comes last. Any skipped one may be it.
const ABOUT_OTHER_STATEMENTS: [&str; 13] = [
    "check::bad_members",
    "check::budget_without_members",
    "check::decides_nothing",
    "check::idle_undo",
    "check::idle_wait",
    "check::left_stopped",
    "check::may_stay_stopped",
    "check::missing_clause",
    "check::needed",
    "check::stops_too_many",
    "check::unconfirmed",
    "check::unguarded_system",
    "check::wrong_type",
];

/// Findings that say that a name is never declared. Their first label has the name.
const UNKNOWN_NAMES: [&str; 7] = [
    "check::unknown_group",
    "check::unknown_guard",
    "check::unknown_name",
    "check::unknown_node",
    "check::unknown_service",
    "check::unknown_variable",
    "check::unknown_verb",
];

pub(super) fn drop_consequences(files: &[&Module], problems: &mut Problems) {
    let errors = problems
        .iter()
        .filter(|it| it.is_error() && it.code().starts_with("syntax::"));
    let places: Vec<Span> = errors.filter_map(Problem::span).collect();
    let skipped: Vec<&str> = files
        .iter()
        .flat_map(|file| skipped_texts(file, &places))
        .collect();
    if skipped.is_empty() {
        return;
    }
    let skipped_words: HashSet<&str> = skipped.iter().flat_map(|text| words(text)).collect();
    // A module may declare any name.
    let mut lines = skipped.iter().flat_map(|text| text.lines());
    let has_use = lines.any(|line| words(line).next() == Some("use"));
    let is_mentioned = |problem: &Problem| {
        let label = problem
            .span()
            .and_then(|at| files.iter().find_map(|file| text_at(file, at)));
        label.is_some_and(|text| words(text).any(|word| skipped_words.contains(word)))
    };
    problems.retain(|problem| match problem.code().as_str() {
        "check::unused_name" => !is_mentioned(problem),
        code if UNKNOWN_NAMES.contains(&code) => !has_use && !is_mentioned(problem),
        code => !ABOUT_OTHER_STATEMENTS.contains(&code),
    });
}

/// For each error in this file, the text between the statements before and after it that could be read.
fn skipped_texts<'f>(file: &'f Module, errors: &[Span]) -> Vec<&'f str> {
    let mut errors = errors
        .iter()
        .filter(|at| text_at(file, **at).is_some())
        .peekable();
    if errors.peek().is_none() {
        return Vec::new();
    }
    let mut edges = vec![file.base, file.base + file.text.len() as u32];
    for statement in find_all::<Spanned<Statement>>(&file.script.statements) {
        edges.extend([statement.span.start, statement.span.end]);
    }
    edges.sort_unstable();
    let around = |at: &Span| {
        let after = edges
            .partition_point(|edge| *edge <= at.start)
            .min(edges.len() - 1);
        Span::new(edges[after.saturating_sub(1)], edges[after])
    };
    let gaps: BTreeSet<Span> = errors.map(around).collect();
    gaps.into_iter().filter_map(|gap| text_at(file, gap)).collect()
}

fn text_at(file: &Module, at: Span) -> Option<&str> {
    let (start, end) = (at.start.checked_sub(file.base)?, at.end.checked_sub(file.base)?);
    file.text.get(start as usize..end as usize)
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !matches!(letter, '_' | '-'));
    words.filter(|word| !word.is_empty())
}
