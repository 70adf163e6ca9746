//! Finds the `lines` whose empty last line would count against a guard. It may be padding, or a record without a value.

use std::cell::Cell;
use std::collections::BTreeSet;

use super::listed_words::constant_text;
use super::value_source::{Definitions, MOST_NAMES};
use super::verdicts::Verdict;
use crate::diagnostic::{Span, Spanned};
use crate::library::read_regex;
use crate::syntax::{CompareOperator, Expression, FilterForm, Statement, Tree, find_all};

pub(super) fn find_judged_lines(
    root: &dyn Tree,
    definitions: &Definitions<'_>,
    verdicts: &[Verdict<'_>],
) -> Vec<Span> {
    use CompareOperator::{AtLeast, AtMost, In, LessThan, MoreThan, NotIn};
    // Each value, with whether an empty item of it would be a fault.
    let mut values = Vec::new();
    let mut demanded = BTreeSet::new();
    for verdict in verdicts {
        let is_minimum = matches!(
            (verdict.operator.node, verdict.passing),
            (AtLeast | MoreThan, true) | (AtMost | LessThan, false)
        );
        if !is_minimum {
            values.push((verdict.left, false));
        }
        if !matches!(verdict.operator.node, In | NotIn) {
            values.push((verdict.right, false));
        }
        if let Expression::Variable(variable) = &verdict.left.node
            && verdict.refuses
            && !verdict.wants_difference()
        {
            demanded.insert((&variable.name.node, verdict.left.span));
        }
    }
    for statement in find_all::<Statement>(root) {
        if let Statement::For { name, list, body } = statement {
            let mut places = body.iter().map(|it| it.span);
            let is_demanded = places.any(|it| {
                let mut uses = demanded.range(
                    (&name.node, Span::new(it.start, it.start))..(&name.node, Span::new(it.end, it.end)),
                );
                uses.next().is_some()
            });
            if is_demanded && !tests_for_blank(body) {
                values.push((list, true));
            }
        }
    }
    let find = |(value, is_fault)| definitions.lines_behind(value, is_fault, &Cell::new(MOST_NAMES));
    values.into_iter().filter_map(find).collect()
}

impl Definitions<'_> {
    fn lines_behind(
        &self,
        value: &Spanned<Expression>,
        mut is_fault: bool,
        names: &Cell<usize>,
    ) -> Option<Span> {
        let Expression::Pipeline { source, filters } = &value.node else {
            return self.lines_behind(self.behind(value, names)?, is_fault, names);
        };
        for filter in filters.iter().rev() {
            if let FilterForm::Where(condition) = &filter.node.form
                && holds_for_blank(&condition.node)
            {
                is_fault = true;
                continue;
            }
            match filter.node.name.node.as_str() {
                "lines" if is_fault && self.is_output(source, names) => return Some(filter.span),
                "same" | "unique" | "min" | "max" => is_fault = true,
                "count" | "reverse" | "sort" | "trim" => {}
                _ => return None,
            }
        }
        self.lines_behind(source, is_fault, names)
    }

    /// Only an output has lost its final newline, so that a further one is an empty line.
    fn is_output(&self, value: &Spanned<Expression>, names: &Cell<usize>) -> bool {
        match &value.node {
            Expression::Command(_) => true,
            // The table of an `on` has each node's output in this column.
            Expression::Name(name) if name == "value" => true,
            Expression::Variable(it) if it.fields.last().is_some_and(|it| it.node == "value") => true,
            _ => self
                .behind(value, names)
                .is_some_and(|it| self.is_output(it, names)),
        }
    }
}

fn tests_for_blank(body: &dyn Tree) -> bool {
    let is_test =
        |it: &Expression| matches!(it, Expression::Compare { right, .. } if fits_blank(&right.node));
    find_all::<Expression>(body).into_iter().any(is_test)
}

/// Whether a condition holds for an empty item. No value that only a run knows counts as empty.
fn holds_for_blank(condition: &Expression) -> bool {
    match condition {
        Expression::Group(inner) => holds_for_blank(&inner.node),
        Expression::Not(inner) => !holds_for_blank(&inner.node),
        Expression::And(one, two) => holds_for_blank(&one.node) && holds_for_blank(&two.node),
        Expression::Or(one, two) => holds_for_blank(&one.node) || holds_for_blank(&two.node),
        Expression::Compare { operator, right, .. } => {
            fits_blank(&right.node)
                != matches!(operator.node, CompareOperator::IsNot | CompareOperator::NotIn)
        }
        _ => false,
    }
}

fn fits_blank(written: &Expression) -> bool {
    match written {
        Expression::Regex(pattern) => read_regex(pattern).is_ok_and(|it| it.is_match("")),
        Expression::List(items) => items.iter().any(|it| fits_blank(&it.node)),
        other => constant_text(other).as_deref() == Some(""),
    }
}
