//! Finds the `lines` whose empty last line would count against a guard. It may be padding, or a record without a value.

use std::cell::Cell;
use std::collections::BTreeSet;

use super::listed_words::constant_text;
use super::value_flow::inside;
use super::value_source::{Definitions, MOST_NAMES};
use super::verdicts::Verdict;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{CompareOperator, Expression, Quantifier, Statement, Tree, find_all};

pub(super) fn find_judged_lines(
    root: &dyn Tree,
    definitions: &Definitions<'_>,
    verdicts: &[Verdict<'_>],
) -> Vec<Span> {
    use CompareOperator::{AtLeast, AtMost, LessThan, MoreThan};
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
        values.push((verdict.right, false));
        if let Expression::Variable(variable) = &verdict.left.node
            && verdict.refuses
            && !verdict.wants_difference()
        {
            demanded.insert((&variable.name.node, verdict.left.span));
        }
    }
    for statement in find_all::<Statement>(root) {
        if let Statement::For { name, list, body } = statement {
            let mut places = body.iter().map(|it| inside(it.span));
            let is_demanded = places.any(|it| {
                let mut uses = demanded.range((&name.node, it.start)..(&name.node, it.end));
                uses.next().is_some()
            });
            if is_demanded {
                values.push((list, true));
            }
        }
    }
    for expression in find_all::<Expression>(root) {
        if let Expression::Quantified {
            quantifier,
            table,
            condition,
            ..
        } = expression
            && (quantifier.node == Quantifier::All) != holds_for_blank(&**condition)
        {
            values.push((table, true));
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
            match filter.node.name.node.as_str() {
                "lines" if is_fault && self.is_output(source, names) => return Some(filter.span),
                "where" if holds_for_blank(&filter.node) => is_fault = true,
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

/// Whether a condition holds for all that is not something, and so for an empty line too.
fn holds_for_blank(condition: &dyn Tree) -> bool {
    let all = find_all::<Expression>(condition);
    let denies = all.iter().any(|it| match it {
        Expression::Compare { operator, .. } => {
            matches!(operator.node, CompareOperator::IsNot | CompareOperator::NotIn)
        }
        other => matches!(other, Expression::Not(_)),
    });
    let names_blank = all.iter().any(|it| constant_text(it).as_deref() == Some(""));
    denies != names_blank
}
