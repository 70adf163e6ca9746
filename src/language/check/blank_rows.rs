//! Finds the filters that would take a row without a known cell for a good one, because they read none of its cells.

use std::cell::Cell;
use std::collections::{BTreeSet, HashSet};

use super::denied::name_of;
use super::listed_words::constant_text;
use super::value_source::{Definitions, MOST_NAMES};
use super::verdicts::Verdict;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    ArithmeticOperator, CompareOperator, Expression, FilterCall, FilterForm, On, Statement, Tree, find_all,
};

impl Definitions<'_> {
    /// What a row of unknown cells stands for, if it may be no good row. `inline` has the nodes of each `on` that is no
    /// step, and so survives a failure.
    fn blank_rows(
        &self,
        source: &Spanned<Expression>,
        filters: &[Spanned<FilterCall>],
        inline: &HashSet<Span>,
        names: &Cell<usize>,
    ) -> Option<BlankRow> {
        if let Some(filter) = filters.iter().rfind(|it| !is_among(it, &["reverse", "sort"])) {
            let is_strict = matches!(&filter.node.form, FilterForm::Plain(it) if !it.named.is_empty());
            return match filter.node.name.node.as_str() {
                _ if constant_text(&source.node).is_some() => None,
                "match" if !is_strict => Some(BlankRow::NearMatch),
                "match" | "csv" => Some(BlankRow::OtherLine),
                _ => None,
            };
        }
        let last_step = self.fact(&source.node).and_then(|it| it.body.last());
        match (&source.node, last_step.map(|it| &it.node)) {
            (Expression::Pipeline { source, filters }, _) => self.blank_rows(source, filters, inline, names),
            (Expression::On(on), _) if !on.any && inline.contains(&on.nodes.span) => {
                Some(BlankRow::FailedNode)
            }
            (_, Some(Statement::On(on))) if !on.any => Some(BlankRow::FailedNode),
            _ => self.blank_rows(self.behind(source, names)?, &[], inline, names),
        }
    }

    /// The filters at the end of a number, and of each part that makes it larger.
    fn growing_parts<'v>(
        &'v self,
        value: &'v Spanned<Expression>,
        names: &Cell<usize>,
    ) -> Vec<&'v [Spanned<FilterCall>]> {
        match &value.node {
            Expression::Pipeline { filters, .. } => vec![filters],
            Expression::Arithmetic {
                left,
                operator,
                right,
            } => {
                let mut parts = self.growing_parts(left, names);
                if matches!(
                    operator.node,
                    ArithmeticOperator::Add | ArithmeticOperator::Multiply
                ) {
                    parts.extend(self.growing_parts(right, names));
                }
                parts
            }
            _ => self
                .behind(value, names)
                .map_or_else(Vec::new, |it| self.growing_parts(it, names)),
        }
    }

    /// The last filters of the numbers that must be large enough. A total that must equal its good part is none of them.
    fn minimums(&self, verdicts: &[Verdict<'_>]) -> HashSet<Span> {
        use CompareOperator::{AtLeast, AtMost, Is, IsNot, LessThan, MoreThan};
        let mut found = HashSet::new();
        for verdict in verdicts {
            let names = Cell::new(MOST_NAMES);
            let [left, right] = [verdict.left, verdict.right].map(|it| self.growing_parts(it, &names));
            let parts = match (verdict.operator.node, verdict.passing) {
                (AtLeast | MoreThan, true) | (AtMost | LessThan, false) => left,
                (AtLeast | MoreThan, false) | (AtMost | LessThan, true) => right,
                (Is, true) | (IsNot, false) => {
                    let both = [left, right].concat();
                    if both
                        .iter()
                        .copied()
                        .flatten()
                        .any(|it| is_among(it, &["known", "where"]))
                    {
                        continue;
                    }
                    both
                }
                _ => continue,
            };
            found.extend(parts.iter().filter_map(|it| Some(it.last()?.span)));
        }
        found
    }
}

/// What a row without a known cell stands for.
#[derive(PartialEq)]
enum BlankRow {
    /// A part of another word, which belongs into no count.
    NearMatch,
    /// A line that does not fit. It belongs into a total, like a failed node.
    OtherLine,
    FailedNode,
}

fn is_among(filter: &Spanned<FilterCall>, names: &[&str]) -> bool {
    names.contains(&filter.node.name.node.as_str())
}

/// `inline` has each `on` that is no step.
pub(super) fn find_uses_of_blank_rows(
    root: &dyn Tree,
    definitions: &Definitions<'_>,
    verdicts: &[Verdict<'_>],
    inline: &[&On],
) -> BTreeSet<Span> {
    let minimums = definitions.minimums(verdicts);
    let inline = HashSet::from_iter(inline.iter().map(|it| it.nodes.span));
    let pipelines = Vec::from_iter(
        find_all::<Expression>(root)
            .into_iter()
            .filter_map(|it| match it {
                Expression::Pipeline { source, filters } => Some((source, filters)),
                _ => None,
            }),
    );
    // Whoever applies `known` to a table in one place means all of its rows in another.
    let with_known = pipelines
        .iter()
        .filter(|(_, filters)| filters.iter().any(|it| is_among(it, &["known"])));
    let understood: HashSet<String> = with_known
        .filter_map(|(source, _)| name_of(&source.node))
        .collect();
    let mut found = BTreeSet::new();
    for (source, filters) in pipelines {
        if name_of(&source.node).is_some_and(|it| understood.contains(&it)) {
            continue;
        }
        let blank_before =
            |index: usize| definitions.blank_rows(source, &filters[..index], &inline, &Cell::new(MOST_NAMES));
        for (index, filter) in filters.iter().enumerate() {
            if gets_node(filter) && blank_before(index) == Some(BlankRow::FailedNode) {
                found.insert(filter.span);
            }
            if !is_among(filter, &["count"]) {
                continue;
            }
            let between = filters[..index]
                .iter()
                .rev()
                .take_while(|it| is_among(it, &["each", "get", "unique"]));
            let start = index - between.count();
            if blank_before(start)
                .is_some_and(|it| it == BlankRow::NearMatch || minimums.contains(&filter.span))
            {
                found.insert(filters[start].span);
            }
        }
    }
    found
}

fn gets_node(filter: &Spanned<FilterCall>) -> bool {
    let FilterForm::Plain(arguments) = &filter.node.form else {
        return false;
    };
    let is_node = |it: &Spanned<Expression>| matches!(&it.node, Expression::Name(name) | Expression::Word(name) if name == "node");
    is_among(filter, &["get"]) && arguments.positional.iter().any(is_node)
}
