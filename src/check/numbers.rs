//! Finds numbers that may not mean what they seem to.

use std::collections::HashMap;

use super::error::values::ValueFinding;
use super::fit::is_numeric;
use super::listed_words::constant_text;
use super::number_origin::Origin;
use super::scope::{Role, Scope};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::lazy_regex::LazyRegex;
use crate::syntax::{
    ArithmeticOperator, Block, CommandCall, CompareOperator, Expression, FilterCall, FilterForm, Literal,
    Statement, TemplatePart, Variable, find_all,
};
use crate::value::{Type, names_several};

/// Finds a node's variable that has other digits than the inventory writes.
pub(super) fn warn_of_spelling(
    name: &str,
    at: Span,
    inventory: &Inventory,
    scope: &Scope,
) -> Option<ValueFinding> {
    let (spelling, value) = inventory.respelled(name)?;
    if scope.origins.get(&at) == Some(&Origin::Mode) {
        return None;
    }
    let [spelling, value] = [spelling, value].map(|it| inventory.secrets().shown(name, it).into_owned());
    let name = name.to_owned();
    Some(ValueFinding::InventoryNumber {
        name,
        spelling,
        value,
        at,
    })
}

/// Lets a `let` pass on where its value comes from.
pub(super) fn remember(name: &Spanned<String>, value: &Spanned<Expression>, scope: &mut Scope) {
    let origin = match origin(value, scope) {
        None | Some(Origin::Column) if may_bring_order(value, scope) => Some(Origin::Passed),
        origin => origin,
    };
    scope.origins.extend(origin.map(|it| (name.span, it)));
    if let Expression::Pipeline { source, filters } = &value.node {
        let mut names = filters.iter().map(|it| it.node.name.node.as_str());
        let is_table = match names.rfind(|it| !["where", "sort", "reverse", "unique", "known"].contains(it)) {
            Some(name) => matches!(name, "columns" | "csv"),
            None => matches!(&source.node, Expression::Variable(it) if scope.is_table(it)),
        };
        if is_table {
            scope.read_tables.insert(name.span);
        }
    }
}

/// Whether a value may be a list that was sorted elsewhere.
pub(super) fn may_bring_order(written: &Spanned<Expression>, scope: &Scope) -> bool {
    match &written.node {
        Expression::Command(_) | Expression::Text(_) | Expression::List(_) | Expression::Literal(_) => false,
        Expression::Group(inner) => may_bring_order(inner, scope),
        Expression::Pipeline { source, filters } => {
            let reads_text = |it: &Spanned<FilterCall>| {
                ["lines", "split", "match", "columns", "json", "csv"].contains(&it.node.name.node.as_str())
            };
            !filters.iter().any(reads_text) && may_bring_order(source, scope)
        }
        Expression::Variable(variable) => scope
            .get(&variable.name.node)
            .is_none_or(|it| it.role != Role::Value || scope.origins.get(&it.span) == Some(&Origin::Passed)),
        _ => true,
    }
}

pub(super) fn remember_fact(name: &str, value: &Spanned<Expression>, scope: &mut Scope) {
    let is_share = || matches!(ungrouped(value).node, Expression::Arithmetic { .. }) && may_be_share(value);
    let is_kept = |it: &Origin| *it == Origin::ComputedUnit || (*it == Origin::Quotient && is_share());
    if let Some(origin) = origin(value, scope).filter(is_kept) {
        scope.fact_origins.insert(name.to_owned(), origin);
    }
}

/// Lets a `row` pass on a quotient or a computed unit. The latest row with a column of that name counts.
pub(super) fn remember_column(name: &str, cell: &Spanned<Expression>, scope: &mut Scope) {
    if origin(cell, scope) == Some(Origin::ComputedUnit) {
        scope.computed_columns.insert(name.to_owned());
    } else {
        scope.computed_columns.remove(name);
    }
    if origin(cell, scope) == Some(Origin::Quotient) {
        scope.quotient_columns.insert(name.to_owned(), may_be_share(cell));
    } else {
        scope.quotient_columns.remove(name);
    }
}

/// `a / b`, but neither `a * 100 / b` nor `a / 1024`.
fn may_be_share(quotient: &Spanned<Expression>) -> bool {
    let Expression::Arithmetic { left, right, .. } = &ungrouped(quotient).node else {
        return true;
    };
    let is_scaled = matches!(
        &ungrouped(left).node,
        Expression::Arithmetic { operator, .. } if operator.node == ArithmeticOperator::Multiply
    );
    !is_scaled && right.node.plain_literal().is_none()
}

/// Finds a ranking by a share that is rounded to 0. `filters` end with the one that may rank.
pub(super) fn warn_of_ranking(filters: &[Spanned<FilterCall>], scope: &Scope) -> Option<ValueFinding> {
    let (last, earlier) = filters.split_last()?;
    let columns = match (&last.node.form, earlier.last().map(|it| &it.node)) {
        (FilterForm::SortBy(keys), _) => Vec::from_iter(keys.iter().map(|(it, _)| it.node.clone())),
        (
            _,
            Some(FilterCall {
                name,
                form: FilterForm::Plain(arguments),
                ..
            }),
        ) if name.node == "get" && ["max", "min", "sort"].contains(&last.node.name.node.as_str()) => {
            Vec::from_iter(constant_text(&arguments.positional.first()?.node))
        }
        _ => return None,
    };
    let is_share = columns
        .iter()
        .any(|it| scope.quotient_columns.get(it) == Some(&true));
    is_share.then_some(ValueFinding::WholeQuotient { at: last.span })
}

/// Whether a command prints the names of files with spaces between them.
fn lists_on_one_line(call: &CommandCall) -> bool {
    static JOINED: LazyRegex = LazyRegex::new(
        r#"\b(ls|find) .*(\| *(xargs( echo)?|tr ['"](\\n|\n)['"] ['"] ['"]|paste -s[^|,]*)|-printf ['"]%[pPf] ['"]) *$"#,
    );
    matches!(&call.command.node, Expression::Text(it) if JOINED.is_match(&it.with_placeholder("x")))
}

pub(super) fn origin(written: &Spanned<Expression>, scope: &Scope) -> Option<Origin> {
    let at = match &written.node {
        Expression::Group(inner) => return origin(inner, scope),
        Expression::On(on) if on.any => return origin_of_block(&on.body, scope),
        Expression::Locally(body) => return origin_of_block(body, scope),
        Expression::Text(template) => {
            let is_list = |it: &Variable| {
                let binding = scope.get(&it.name.node);
                binding.is_some_and(|it| matches!(it.kind, Type::List(_)))
            };
            if find_all::<Variable>(template).into_iter().any(is_list) {
                return Some(Origin::Joined);
            }
            let is_option = matches!(&template.parts[..], [first, _] if matches!(&first.node, TemplatePart::Text(it) if it.starts_with('-')));
            if let Some(part) = template
                .parts
                .last()
                .filter(|_| is_option || template.parts.len() == 1)
                && let TemplatePart::Variable(variable) = &part.node
            {
                return has_computed_unit(variable, scope).then_some(Origin::ComputedUnit);
            }
            let mut parts = template.parts.iter().enumerate();
            let is_pattern = parts.any(|(index, part)| match &part.node {
                TemplatePart::Text(text) => names_several(text) || (index == 0 && text.starts_with("~/")),
                TemplatePart::Variable(_) => false,
            });
            return is_pattern.then_some(Origin::Pattern);
        }
        Expression::List(items) => {
            let mut origins = items.iter().filter_map(|it| origin(it, scope));
            return origins.find(|it| matches!(it, Origin::Pattern | Origin::ComputedUnit));
        }
        Expression::Command(call) if lists_on_one_line(call) => return Some(Origin::Joined),
        Expression::Command(_) => return Some(Origin::Output),
        Expression::Literal(literal) => {
            // Both readings of `5.0` agree with everything.
            let is_fraction = literal.value().decimal()?.scale() > 0 && literal.value().is_untyped();
            return is_fraction.then_some(Origin::Untyped);
        }
        Expression::Pipeline { filters, .. } if filters.last()?.node.name.node == "trim" => {
            return Some(Origin::Trimmed);
        }
        Expression::Pipeline { filters, .. } if joins_words(&filters.last()?.node) => {
            let has_options = filters.iter().any(|it| makes_options(&it.node));
            return Some(if has_options {
                Origin::JoinedOptions
            } else {
                Origin::Joined
            });
        }
        Expression::Pipeline { filters, .. } if filters.last()?.node.name.node == "sum" => {
            filters.last()?.node.name.span
        }
        Expression::Pipeline { source, filters } => {
            if gives_computed_unit(source, filters, scope) {
                return Some(Origin::ComputedUnit);
            }
            if let Some(sort) = find_order(source, filters, scope) {
                return Some(Origin::Ordered(sort));
            }
            let passes_on = |it: &&Spanned<FilterCall>| {
                ["max", "min", "first", "last"].contains(&it.node.name.node.as_str())
            };
            if let Some(FilterForm::Each(item)) =
                filters.iter().rfind(|it| !passes_on(it)).map(|it| &it.node.form)
                && let Some(origin @ (Origin::Quotient | Origin::Pattern)) = origin(item, scope)
            {
                return Some(origin);
            }
            let names = Vec::from_iter(filters.iter().map(|it| it.node.name.node.as_str()));
            return matches!(names[..], [.., "where" | "csv" | "columns", "get" | "each"])
                .then_some(Origin::Column);
        }
        Expression::Name(name)
        | Expression::Call {
            name: Spanned { node: name, .. },
            ..
        } if scope.fact_origins.contains_key(name) => return scope.fact_origins.get(name).copied(),
        Expression::Name(name) if scope.quotient_columns.contains_key(name) => return Some(Origin::Quotient),
        Expression::Variable(variable)
            if variable
                .fields
                .last()
                .is_some_and(|it| scope.quotient_columns.contains_key(&it.node)) =>
        {
            return Some(Origin::Quotient);
        }
        Expression::Variable(variable) if has_computed_unit(variable, scope) => {
            return Some(Origin::ComputedUnit);
        }
        // `1 - $used / $total` is a share, too.
        Expression::Arithmetic {
            left,
            operator,
            right,
        } if operator.node == ArithmeticOperator::Subtract
            && matches!(left.node, Expression::Literal(Literal::Int(1))) =>
        {
            return origin(right, scope).filter(|it| *it == Origin::Quotient);
        }
        Expression::Arithmetic { operator, .. } => operator.span,
        Expression::Variable(variable) if variable.fields.is_empty() => scope.get(&variable.name.node)?.span,
        _ => return None,
    };
    scope.origins.get(&at).copied()
}

pub(super) fn has_computed_unit(variable: &Variable, scope: &Scope) -> bool {
    if let Some(column) = variable.fields.last() {
        return scope.computed_columns.contains(&column.node);
    }
    let binding = scope.get(&variable.name.node);
    binding.is_some_and(|it| scope.origins.get(&it.span) == Some(&Origin::ComputedUnit))
}

fn gives_computed_unit(source: &Spanned<Expression>, filters: &[Spanned<FilterCall>], scope: &Scope) -> bool {
    const SELECTING: [&str; 11] = [
        "first", "known", "last", "max", "min", "only", "reverse", "same", "sort", "unique", "where",
    ];
    let Some(filter) = filters
        .iter()
        .rfind(|it| !SELECTING.contains(&it.node.name.node.as_str()))
    else {
        return origin(source, scope) == Some(Origin::ComputedUnit);
    };
    match &filter.node.form {
        FilterForm::Each(item) => origin(item, scope) == Some(Origin::ComputedUnit),
        FilterForm::Plain(arguments) if filter.node.name.node == "get" => {
            let column = arguments
                .positional
                .first()
                .and_then(|it| constant_text(&it.node));
            column.is_some_and(|it| scope.computed_columns.contains(&it))
        }
        _ => false,
    }
}

/// `join " "`
fn joins_words(filter: &FilterCall) -> bool {
    let FilterForm::Plain(arguments) = &filter.form else {
        return false;
    };
    let separator = arguments
        .positional
        .first()
        .and_then(|it| constant_text(&it.node));
    filter.name.node == "join" && separator.as_deref() == Some(" ")
}

/// A block has the value of its last statement.
fn origin_of_block(body: &Block, scope: &Scope) -> Option<Origin> {
    let Statement::Value(last) = &body.last()?.node else {
        return None;
    };
    let Expression::Variable(variable) = &last.node else {
        return origin(last, scope);
    };
    // The names of the block have left the scope.
    let own = body.iter().find_map(|statement| match &statement.node {
        Statement::Let { name, .. } if name.node == variable.name.node => Some(name.span),
        _ => None,
    });
    match own {
        Some(at) if variable.fields.is_empty() => scope.origins.get(&at).copied(),
        _ => origin(last, scope),
    }
}

/// The `sort` that has given a list its order, or else a `reverse`.
pub(super) fn find_order(
    source: &Spanned<Expression>,
    filters: &[Spanned<FilterCall>],
    scope: &Scope,
) -> Option<Span> {
    let mut reverse = None;
    for filter in filters.iter().rev() {
        match filter.node.name.node.as_str() {
            "sort" => return Some(filter.span),
            "reverse" => reverse = Some(filter.span),
            "get" | "each" | "where" | "unique" | "known" => {}
            _ => return reverse,
        }
    }
    match origin(source, scope) {
        Some(Origin::Ordered(at)) => Some(at),
        _ => reverse,
    }
}

/// Finds `a / b * c` and `c * (a / b)`. A quotient with a name of its own is taken to be meant, except in a percentage.
pub(super) fn warn_of_product(
    left: &Spanned<Expression>,
    right: &Spanned<Expression>,
    scope: &Scope,
) -> Option<ValueFinding> {
    let is_percentage = [left, right]
        .iter()
        .any(|it| matches!(it.node, Expression::Literal(Literal::Int(100))));
    let is_quotient = |side: &Spanned<Expression>| {
        find_all::<Spanned<Expression>>(side)
            .into_iter()
            .chain([side])
            .any(|part| {
                let is_named = matches!(part.node, Expression::Variable(_));
                (is_percentage || (!is_named && part.span == ungrouped(side).span))
                    && origin(part, scope) == Some(Origin::Quotient)
            })
    };
    let quotient = [left, right].into_iter().find(|side| is_quotient(side))?;
    Some(ValueFinding::EarlyDivision { at: quotient.span })
}

/// Finds a rounded quotient where a fraction is declared.
pub(super) fn warn_of_quotient(
    written: &Spanned<Expression>,
    wanted: &Type,
    scope: &Scope,
) -> Option<ValueFinding> {
    let is_rounded = *wanted == Type::Number && origin(written, scope) == Some(Origin::Quotient);
    is_rounded.then_some(ValueFinding::WholeQuotient { at: written.span })
}

fn ungrouped(mut written: &Spanned<Expression>) -> &Spanned<Expression> {
    while let Expression::Group(inner) = &written.node {
        written = inner;
    }
    written
}

/// Finds a comparison of a fraction with a rounded quotient, and an order that may have two readings.
pub(super) fn warn_of_order(
    sides: [(&Spanned<Expression>, &Type); 2],
    operator: CompareOperator,
    scope: &Scope,
) -> Option<ValueFinding> {
    use CompareOperator as O;
    let is_order = matches!(operator, O::AtLeast | O::AtMost | O::MoreThan | O::LessThan);
    let [left, right] = sides;
    // 1.9 is more than 1, and its whole part is not. Beside a larger number, such as a percentage, that hardly matters.
    let (quotient, bound) = match operator {
        O::MoreThan | O::AtMost => (left.0, right.0),
        _ => (right.0, left.0),
    };
    if is_order
        && matches!(bound.node, Expression::Literal(Literal::Int(0..10)))
        && origin(quotient, scope) == Some(Origin::Quotient)
    {
        return Some(ValueFinding::WholeQuotient { at: quotient.span });
    }
    for ((side, _), (other, its_type)) in [(right, left), (left, right)] {
        let is_declared = is_numeric(its_type) && origin(other, scope) != Some(Origin::Untyped);
        let may_be_read = matches!(its_type, Type::String | Type::Any | Type::Number);
        match origin(side, scope) {
            Some(Origin::Quotient) if may_be_read && (is_order || *its_type != Type::String) => {
                return Some(ValueFinding::WholeQuotient { at: side.span });
            }
            Some(Origin::Untyped)
                if is_order && may_be_read && !is_declared && !is_calculated(other, scope) =>
            {
                return Some(ValueFinding::FractionOrVersion { at: side.span });
            }
            _ => {}
        }
    }
    None
}

/// Whether it is the result of arithmetic, which is never a version.
fn is_calculated(written: &Spanned<Expression>, scope: &Scope) -> bool {
    match &written.node {
        Expression::Group(inner) => is_calculated(inner, scope),
        Expression::Arithmetic { .. } | Expression::Negative(_) => true,
        _ => origin(written, scope) == Some(Origin::Quotient),
    }
}

/// Finds digits around a `-` without spaces, such as `2024-01-05`.
pub(super) fn find_date(
    left: &Spanned<Expression>,
    operator: &Spanned<ArithmeticOperator>,
    right: &Spanned<Expression>,
    origins: &mut HashMap<Span, Origin>,
) -> Option<ValueFinding> {
    let (before, after) = tight_operands(left, operator, right)?;
    let is_reported = origins.get(&operator.span) == Some(&Origin::Date);
    let mut at = before.span.join(after.span);
    let mut is_date = [before, after].iter().any(|side| match &side.node {
        Expression::Literal(Literal::Spelled(plain, _)) if matches!(**plain, Literal::Int(_)) => true,
        other => matches!(
            other.plain_literal(),
            Some(Literal::Version(_) | Literal::Ratio(..))
        ),
    });
    if let Expression::Arithmetic {
        left,
        operator,
        right,
    } = &left.node
        && let Some((first, _)) = tight_operands(left, operator, right)
        && right.span == before.span
    {
        origins.insert(operator.span, Origin::Date);
        (at, is_date) = (first.span.join(at), true);
    }
    match (is_reported, is_date) {
        (true, _) => None,
        (false, true) => Some(ValueFinding::UnquotedDate { at }),
        (false, false) => Some(ValueFinding::TightMinus { at }),
    }
}

/// The two literals that touch a `-`.
fn tight_operands<'w>(
    mut before: &'w Spanned<Expression>,
    operator: &Spanned<ArithmeticOperator>,
    mut after: &'w Spanned<Expression>,
) -> Option<(&'w Spanned<Expression>, &'w Spanned<Expression>)> {
    while let Expression::Arithmetic { right, .. } = &before.node {
        before = right;
    }
    while let Expression::Arithmetic { left, .. } = &after.node {
        after = left;
    }
    let is_tight = before.span.end == operator.span.start && operator.span.end == after.span.start;
    let are_literals = before.node.plain_literal().is_some() && after.node.plain_literal().is_some();
    (operator.node == ArithmeticOperator::Subtract && is_tight && are_literals).then_some((before, after))
}

/// `each "--exclude=$it"`
fn makes_options(filter: &FilterCall) -> bool {
    let FilterForm::Each(item) = &filter.form else {
        return false;
    };
    matches!(&item.node, Expression::Text(text) if text.with_placeholder("x").starts_with('-'))
}
