//! Finds guards that judge all rows of a table that may lack some: `match` skips the lines that do not fit.

use std::cell::Cell;
use std::collections::HashSet;

use super::denied::acts;
use super::error::misleading::{Misleading, Misreading};
use super::listed_words::constant_text;
use super::value_source::{Definitions, MOST_NAMES};
use super::verdicts::{Decision, find_decisions};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, CompareOperator, Expression, FilterCall, FilterForm, Guard, Quantifier, SimpleWord, Statement,
    Tree, find_all,
};

pub(super) fn find_skipped_lines(root: &dyn Tree, found: &mut Vec<Misleading>) {
    let names = Definitions::of(root);
    let (mut conditions, mut refusals, mut lists) = (Vec::new(), Vec::new(), Vec::new());
    let mut choices = HashSet::new();
    for decision in find_decisions(root) {
        match decision {
            Decision::Guard(condition) => conditions.push(condition),
            Decision::Refusal(condition, _) => refusals.push(condition),
            Decision::Choice(condition, body) if refuses(body) => refusals.push(condition),
            // "If there are any" asks for no more than it finds.
            Decision::Choice(condition, body) if acts(body) && !asks_for_more(&condition.node) => {
                choices.insert(condition.span);
                conditions.push(condition);
            }
            Decision::Choice(..) => {}
        }
    }
    for statement in find_all::<Statement>(root) {
        if let Statement::For { list, body, .. } = statement
            && refuses(body)
        {
            lists.push(&**list);
        }
    }
    // Whatever makes a runbook fail is a guard that is turned around.
    for refusal in refusals {
        let all = find_all::<Expression>(refusal).into_iter();
        lists.extend(all.filter_map(|it| match it {
            Expression::Quantified {
                quantifier, table, ..
            } if quantifier.node == Quantifier::Some => Some(&**table),
            _ => None,
        }));
        conditions.push(refusal);
    }
    let judged = conditions
        .into_iter()
        .map(|it| (it, false))
        .chain(lists.into_iter().map(|it| (it, true)));
    let mut reported = HashSet::new();
    for (value, needs_all) in judged {
        if let Some((kind, at)) = names.find_template(value, needs_all, &Cell::new(MOST_NAMES))
            // "Create it if the table is empty" is what `or none` is for.
            && !(matches!(kind, Misreading::LoneHeader) && choices.contains(&value.span))
            && reported.insert(at)
        {
            found.push(kind.at(at));
        }
    }
    found.extend(
        find_all::<Guard>(root)
            .into_iter()
            .filter_map(find_only_loop)
            .map(|it| Misreading::EmptyGuard.at(it)),
    );
}

fn asks_for_more(condition: &Expression) -> bool {
    match condition {
        Expression::Group(inner) => asks_for_more(&inner.node),
        Expression::Compare { operator, .. } => matches!(
            operator.node,
            CompareOperator::AtLeast | CompareOperator::MoreThan
        ),
        _ => false,
    }
}

fn refuses(body: &Block) -> bool {
    find_all::<Statement>(body).into_iter().any(|it| {
        matches!(
            it,
            Statement::Check { .. } | Statement::Require { .. } | Statement::Simple(SimpleWord::Fail, _)
        )
    })
}

/// The measured list of a guard that checks nothing outside its `for`.
fn find_only_loop(guard: &Guard) -> Option<Span> {
    let mut others = guard
        .body
        .iter()
        .filter(|it| !matches!(it.node, Statement::Let { .. }));
    let (Some(Statement::For { list, .. }), None) = (others.next().map(|it| &it.node), others.next()) else {
        return None;
    };
    let named = guard.body.iter().find_map(|it| match (&it.node, &list.node) {
        (Statement::Let { name, value }, Expression::Variable(variable))
            if name.node == variable.name.node =>
        {
            Some(value)
        }
        _ => None,
    });
    // The filters that read a table fail if they find no row, and after a `where` none may be meant.
    let last = find_all::<FilterCall>(&**named.unwrap_or(list)).pop()?;
    ["json", "lines"]
        .contains(&last.name.node.as_str())
        .then_some(list.span)
}

impl Definitions<'_> {
    /// The template behind a value. `needs_all` says that something further out judges all of its rows.
    fn find_template(
        &self,
        value: &Spanned<Expression>,
        needs_all: bool,
        names: &Cell<usize>,
    ) -> Option<(Misreading, Span)> {
        match &value.node {
            Expression::Group(inner) => self.find_template(inner, needs_all, names),
            Expression::Not(inner) => self.find_template(inner, true, names),
            Expression::And(left, right)
            | Expression::Or(left, right)
            | Expression::Compare { left, right, .. } => self
                .find_template(left, false, names)
                .or_else(|| self.find_template(right, false, names)),
            Expression::Quantified {
                quantifier, table, ..
            } => {
                let needs_all =
                    needs_all || !matches!(quantifier.node, Quantifier::Some | Quantifier::AtLeast(_));
                self.find_template(table, needs_all, names)
            }
            Expression::Pipeline { source, filters } if constant_text(&source.node).is_none() => {
                let (mut needs_all, mut is_counted, mut is_narrowed) = (needs_all, false, false);
                let is_sorted = filters.iter().any(|it| it.node.name.node == "sort");
                for filter in filters.iter().rev() {
                    match filter.node.name.node.as_str() {
                        "match" if needs_all => {
                            return Some((Misreading::SkippedLines, lenient_template(&filter.node)?));
                        }
                        "pairs" if needs_all && !is_narrowed => {
                            return Some((Misreading::SkippedPairs, filter.span));
                        }
                        "match" | "pairs" => return None,
                        "columns" | "csv" if filter.node.or_none && is_counted && !is_narrowed => {
                            return Some((Misreading::LoneHeader, filter.span));
                        }
                        "where" => {
                            needs_all |= is_counted;
                            is_narrowed = true;
                        }
                        "count" => is_counted = true,
                        "max" | "min" | "same" | "sum" => needs_all = true,
                        "first" | "last" if is_sorted => needs_all = true,
                        // These fail if the line is missing, or drop lines on purpose.
                        "first" | "last" | "only" | "known" => return None,
                        _ => {}
                    }
                }
                if is_counted
                    && !is_narrowed
                    && let Some(at) = self.find_optional_table(source, names)
                {
                    return Some((Misreading::LoneHeader, at));
                }
                let found = self.find_template(source, needs_all, names);
                // A `where` picks the keys that matter.
                found.filter(|(kind, _)| !(is_narrowed && matches!(kind, Misreading::SkippedPairs)))
            }
            _ => self.find_template(self.behind(value, names)?, needs_all, names),
        }
    }

    /// The `columns or none` or `csv or none` that a name stands for.
    fn find_optional_table(&self, value: &Spanned<Expression>, names: &Cell<usize>) -> Option<Span> {
        let Expression::Pipeline { source, filters } = &value.node else {
            return self.find_optional_table(self.behind(value, names)?, names);
        };
        let last = filters.last().filter(|_| constant_text(&source.node).is_none())?;
        (last.node.or_none && ["columns", "csv"].contains(&last.node.name.node.as_str())).then_some(last.span)
    }
}

/// The template of a `match` without `strict=`, if a line may not fit it. A lone word fits any line.
fn lenient_template(call: &FilterCall) -> Option<Span> {
    let FilterForm::Plain(arguments) = &call.form else {
        return None;
    };
    if arguments.named.iter().any(|(name, _)| name.node == "strict") {
        return None;
    }
    let template = arguments.positional.first()?;
    let text = constant_text(&template.node)?;
    let field = text.strip_prefix('{').and_then(|it| it.strip_suffix('}'));
    let is_lone_word = field.is_some_and(|it| {
        !it.contains('}')
            && it
                .split_once(':')
                .is_none_or(|(_, kind)| ["string", "path", "service"].contains(&kind.trim()))
    });
    (!is_lone_word).then_some(template.span)
}
