//! Results that follow the manual, but that the data makes unlikely to be meant.

use super::Context;
use crate::check::Program;
use crate::diagnostic::{Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::library::{FilterArguments, read_regex, show_line};
use crate::messages;
use crate::syntax::{CompareOperator, Expression, FilterCall, FilterForm};
use crate::value::{Value, text_of};

/// Has the run print a warning, once for each statement. A simulated host prints nothing of use.
pub(super) fn warn(context: &Context<'_>, text: String) {
    if !context.inventory.is_simulated {
        context.measured.note(&text, format!("warning: {text}"));
    }
}

/// Warns if `section` leaves out a second match, or `match` drops zeros that a name needs.
pub(super) fn doubt_filter(
    context: &Context<'_>,
    filter: &Spanned<FilterCall>,
    arguments: &FilterArguments,
    [given, made]: [&Value; 2],
) {
    let count = |value: &Value, pattern: &str| {
        let (text, regex) = (text_of(value)?, read_regex(pattern).ok()?);
        Some(text.lines().filter(|it| regex.is_match(it)).count())
    };
    for (field, pattern) in context
        .program
        .rebuilt_numbers
        .get(&filter.span)
        .into_iter()
        .flatten()
    {
        if count(given, pattern) > Some(0) {
            warn(context, messages::lost_zeros(field));
        }
    }
    if let Some(name) = context
        .program
        .conversions
        .get(&filter.span)
        .filter(|_| given.has_bool())
    {
        warn(context, messages::bool_as_yes(name));
    }
    if is_own_section(context.program, filter)
        && let Some(pattern) = arguments.text(0)
        && let Some(taken) = count(made, pattern)
        && count(given, pattern) > Some(taken)
    {
        warn(context, messages::later_section(&pattern));
    }
}

/// Warns if sorted names have numbers that are out of order, as `V10.sql` before `V2.sql`.
pub(super) fn doubt_sort(context: &Context<'_>, sorted: &Value) {
    static NUMBERED: LazyRegex = LazyRegex::new("^([^-0-9][^0-9]*|)([0-9]+)($|[^A-Za-z0-9])");
    let Value::List(items) = sorted else { return };
    let names = Vec::from_iter(items.iter().filter_map(|it| NUMBERED.captures(text_of(it)?)));
    let number = |digits: &str| digits.parse::<f64>().ok();
    if names
        .windows(2)
        .any(|it| it[0][1] == it[1][1] && number(&it[0][2]) > number(&it[1][2]))
    {
        warn(context, messages::sorted_by_letters().to_owned());
    }
}

/// Warns if `on … serially` takes a measured list in another order.
pub(super) fn doubt_order(context: &Context<'_>, list: &Value, at: Span) {
    if !context.program.serial_lists.contains(&at) {
        return;
    }
    let names = list.flat_texts();
    if !names
        .iter()
        .filter_map(|it| context.inventory.find(it))
        .is_sorted()
    {
        warn(context, messages::measured_order().to_owned());
    }
}

/// What a bare name stands for, or unknown if the text beside it is that very name, as in `role is master`.
pub(super) fn unless_word(named: Value, name: &str, other: &Value) -> Value {
    let is_word = matches!(other, Value::Text(text) if &**text == name);
    if is_word && !named.is_unknown() && !matches!(named, Value::Node(_)) && named.to_string() != name {
        return Value::unknown(messages::ambiguous(&messages::name_or_word(&name)));
    }
    named
}

/// A text for `test`, or unknown if only blanks keep it from being the word beside it.
pub(super) fn unless_padded(value: Value, word: &str) -> Value {
    match text_of(&value) {
        Some(text) if &**text != word && text.trim_ascii() == word => {
            Value::unknown(messages::padded_word(&show_line(word)))
        }
        _ => value,
    }
}

/// Whether a filter is a `section` outside the standard modules.
pub(crate) fn is_own_section(program: &Program, filter: &Spanned<FilterCall>) -> bool {
    filter.node.name.node == "section" && !program.origin(filter.span).is_standard()
}

/// Whether a filter is a `sort` without columns that sets the order of a loop.
pub(crate) fn sorts_turns(program: &Program, filter: &Spanned<FilterCall>) -> bool {
    program.serial_lists.contains(&filter.span)
        && filter.node.name.node == "sort"
        && !matches!(&filter.node.form, FilterForm::SortBy(keys) if !keys.is_empty())
}

/// The bare name after `is` or `is not` in a runbook. Its author may have meant a word.
pub(crate) fn compared_name<'e>(
    program: &Program,
    operator: CompareOperator,
    right: &'e Spanned<Expression>,
) -> Option<&'e str> {
    match (operator, &right.node) {
        (CompareOperator::Is | CompareOperator::IsNot, Expression::Name(name))
            if !program.origin(right.span).is_standard() =>
        {
            Some(name)
        }
        _ => None,
    }
}
