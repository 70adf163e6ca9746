//! Python's comparisons and arithmetic. The operands have no lazy parts any more.

use std::cmp::Ordering;

use minijinja::machinery::ast::BinOpKind;

use super::data::{Data, Key, List, ListKind, Number, Table, TextKind, check_list_length, check_text_length};
use super::fault::{Fault, Outcome, refuse};
use super::format::format_percent;

const CONVERT: &str =
    "convert it in the template, as in `cores | int` or `name | string`, or give it a type in the runbook";

fn mismatch(left: &Data, doing: &str, right: &Data) -> Fault {
    let fault = Fault::refusal(format!("{} cannot be {doing} {}", left.kind(), right.kind()));
    if is_measured(left) || is_measured(right) {
        return fault.with_help(CONVERT);
    }
    fault
}

fn is_measured(value: &Data) -> bool {
    matches!(value, Data::Text(_, TextKind::Measured))
}

fn compare_numbers(left: Number, right: Number) -> Option<Ordering> {
    match (left, right) {
        (Number::Int(left), Number::Int(right)) => Some(left.cmp(&right)),
        _ => left.as_float().partial_cmp(&right.as_float()),
    }
}

/// Ansible makes a list of some tuples, and not of others.
fn are_alike(left: &List, right: &List) -> bool {
    left.kind == right.kind || (left.is_list() && right.is_list())
}

pub(super) fn equals(left: &Data, right: &Data) -> Outcome<bool> {
    let is_plain = |value: &Data| match value {
        Data::Text(..) | Data::None | Data::List(_) | Data::Table(_) => true,
        other => other.number().is_some(),
    };
    let is_beside_number = |text: &Data, other: &Data| is_measured(text) && other.number().is_some();
    if !is_plain(left) || !is_plain(right) || is_beside_number(left, right) || is_beside_number(right, left) {
        return Err(mismatch(left, "compared with", right));
    }
    match (left, right) {
        (Data::None, Data::None) => Ok(true),
        (Data::Text(left, _), Data::Text(right, _)) => Ok(left == right),
        (Data::List(one), Data::List(other)) if are_alike(one, other) => {
            let ones = one.items.borrow();
            let others = other.items.borrow();
            Ok(ones.len() == others.len() && first_difference(&ones, &others)?.is_none())
        }
        (Data::List(_), Data::List(_)) => Err(mismatch(left, "compared with", right)),
        (Data::Table(one), Data::Table(other)) => {
            for (key, value) in one.iter() {
                match other.get(key) {
                    Some(known) if equals(value, known)? => {}
                    _ => return Ok(false),
                }
            }
            Ok(one.len() == other.len())
        }
        _ => {
            let numbers = left.number().zip(right.number());
            Ok(numbers.is_some_and(|(left, right)| compare_numbers(left, right) == Some(Ordering::Equal)))
        }
    }
}

fn first_difference(ones: &[Data], others: &[Data]) -> Outcome<Option<usize>> {
    for (index, (one, other)) in ones.iter().zip(others).enumerate() {
        if !equals(one, other)? {
            return Ok(Some(index));
        }
    }
    Ok(None)
}

pub(super) fn compare(left: &Data, right: &Data) -> Outcome<Ordering> {
    let order = match (left, right) {
        (Data::Text(one, _), Data::Text(other, _)) => Some(one.cmp(other)),
        (Data::List(one), Data::List(other)) if are_alike(one, other) && one.kind != ListKind::Range => {
            let ones = one.items.borrow();
            let others = other.items.borrow();
            match first_difference(&ones, &others)? {
                Some(index) => Some(compare(&ones[index], &others[index])?),
                None => Some(ones.len().cmp(&others.len())),
            }
        }
        _ => {
            let numbers = left.number().zip(right.number());
            numbers.and_then(|(left, right)| compare_numbers(left, right))
        }
    };
    order.ok_or_else(|| mismatch(left, "compared with", right))
}

/// `<` and its kin. As texts, 10 is less than 9.
pub(super) fn rank(left: &Data, right: &Data) -> Outcome<Ordering> {
    if is_measured(left) && is_measured(right) {
        return Err(mismatch(left, "compared with", right));
    }
    compare(left, right)
}

/// The entry of a table. A measured text finds no number.
pub(super) fn look_up<'t>(table: &'t Table, key: &Data) -> Outcome<Option<&'t Data>> {
    if matches!(key, Data::None) {
        return Ok(None);
    }
    let found = table.get(&key.as_key()?);
    if found.is_none() && is_measured(key) && table.keys().any(|key| matches!(key, Key::Int(_))) {
        return Err(mismatch(key, "compared with", &Data::Int(0)));
    }
    Ok(found)
}

pub(super) fn position(items: &[Data], wanted: &Data) -> Outcome<Option<usize>> {
    for (index, item) in items.iter().enumerate() {
        if equals(item, wanted)? {
            return Ok(Some(index));
        }
    }
    Ok(None)
}

pub(super) fn contains(container: &Data, item: &Data) -> Outcome<bool> {
    match container {
        Data::Text(text, _) => Ok(text.contains(item.as_text()?)),
        Data::List(list) => Ok(position(&list.items.borrow(), item)?.is_some()),
        Data::Table(table) => Ok(look_up(table, item)?.is_some()),
        other => Err(other.unfit("after `in`, a list, a table or a text")),
    }
}

pub(super) fn calculate(operator: BinOpKind, left: &Data, right: &Data) -> Outcome<Data> {
    if let Some((left, right)) = left.number().zip(right.number()) {
        return calculate_numbers(operator, left, right);
    }
    let result = match (operator, left, right) {
        (
            BinOpKind::Add,
            Data::Text(one, TextKind::Plain),
            Data::Text(other, TextKind::Plain | TextKind::Measured),
        )
        | (BinOpKind::Add, Data::Text(one, TextKind::Measured), Data::Text(other, TextKind::Plain)) => {
            Data::text([&**one, other].concat())
        }
        (BinOpKind::Add, Data::List(one), Data::List(other)) if one.is_list() && other.is_list() => {
            let items = [&one.items.borrow()[..], &other.items.borrow()].concat();
            Data::list(items, ListKind::Own)
        }
        (BinOpKind::Mul, Data::Text(text, TextKind::Plain), count @ Data::Int(_))
        | (BinOpKind::Mul, count @ Data::Int(_), Data::Text(text, TextKind::Plain)) => {
            check_text_length(text.len().saturating_mul(count.as_count()?))?;
            Data::text(text.repeat(count.as_count()?))
        }
        (BinOpKind::Mul, Data::List(list), count @ Data::Int(_)) if list.is_list() => {
            let items = list.items.borrow();
            let length = items.len() * count.as_count()?;
            check_list_length(length)?;
            items.iter().cycle().take(length).cloned().collect()
        }
        (BinOpKind::Rem, Data::Text(format, TextKind::Plain), values) => {
            Data::text(format_percent(format, values)?)
        }
        _ => return Err(mismatch(left, "calculated with", right)),
    };
    result.within_limits()
}

fn calculate_numbers(operator: BinOpKind, left: Number, right: Number) -> Outcome<Data> {
    let divides = matches!(operator, BinOpKind::Div | BinOpKind::FloorDiv | BinOpKind::Rem);
    if divides && right.as_float() == 0.0 {
        return refuse("this divides by zero");
    }
    let result = match (operator, left, right) {
        (BinOpKind::Div, ..) | (BinOpKind::Pow, _, Number::Int(..0)) => None,
        (_, Number::Int(left), Number::Int(right)) => {
            Some(calculate_ints(operator, left, right).map(Data::Int))
        }
        _ => None,
    };
    let result = result.unwrap_or_else(|| {
        let number = calculate_floats(operator, left.as_float(), right.as_float());
        number.is_finite().then_some(Data::Float(number))
    });
    result.ok_or_else(|| Fault::refusal("the result is too large, or no number"))
}

fn calculate_ints(operator: BinOpKind, left: i128, right: i128) -> Option<i128> {
    let is_rounded_up = || left % right != 0 && (left < 0) != (right < 0);
    match operator {
        BinOpKind::Add => left.checked_add(right),
        BinOpKind::Sub => left.checked_sub(right),
        BinOpKind::Mul => left.checked_mul(right),
        BinOpKind::FloorDiv => Some(left.checked_div(right)? - i128::from(is_rounded_up())),
        BinOpKind::Rem => Some(left.checked_rem(right)? + if is_rounded_up() { right } else { 0 }),
        _ => left.checked_pow(right.try_into().ok()?),
    }
}

fn calculate_floats(operator: BinOpKind, left: f64, right: f64) -> f64 {
    // Python's rest has the sign of the divisor.
    let rest = || match left % right {
        0.0 => 0f64.copysign(right),
        rest if (rest < 0.0) != (right < 0.0) => rest + right,
        rest => rest,
    };
    match operator {
        BinOpKind::Add => left + right,
        BinOpKind::Sub => left - right,
        BinOpKind::Mul => left * right,
        BinOpKind::Div => left / right,
        BinOpKind::FloorDiv => ((left - rest()) / right).round(),
        BinOpKind::Rem => rest(),
        _ => left.powf(right),
    }
}

/// `[start:stop:step]` of a list or a text.
pub(super) fn slice(value: &Data, [start, stop, step]: [Option<i128>; 3]) -> Outcome<Data> {
    let items = match value {
        Data::List(_) | Data::Text(..) => value.items()?,
        other => return Err(other.unfit("a list or a text")),
    };
    let length = items.len() as i128;
    let step = step.unwrap_or(1);
    let (lowest, highest) = if step > 0 { (0, length) } else { (-1, length - 1) };
    let place = |index: i128| (if index < 0 { index + length } else { index }).clamp(lowest, highest);
    let (first, end) = if step > 0 {
        (lowest, highest)
    } else {
        (highest, lowest)
    };
    let indexes = count_up(start.map_or(first, place), stop.map_or(end, place), step)?;
    let chosen = indexes.into_iter().map(|index| items[index as usize].clone());
    match value {
        Data::List(list) if list.kind == ListKind::Fixed => Ok(Data::list(chosen.collect(), ListKind::Own)),
        Data::List(list) => Ok(Data::list(chosen.collect(), list.kind)),
        _ => {
            let letters: Vec<Data> = chosen.collect();
            let text: Outcome<String> = letters.iter().map(Data::as_text).collect();
            Ok(value.derive(text?))
        }
    }
}

/// Python's `range`.
pub(super) fn count_up(start: i128, stop: i128, step: i128) -> Outcome<Vec<i128>> {
    if step == 0 {
        return refuse("a step cannot be 0");
    }
    let length = stop.saturating_sub(start).saturating_div(step).max(0);
    check_list_length(usize::try_from(length).unwrap_or(usize::MAX))?;
    let numbers = std::iter::successors(Some(start), |number| number.checked_add(step));
    let is_before_end = |number: &i128| if step > 0 { *number < stop } else { *number > stop };
    Ok(numbers.take_while(is_before_end).collect())
}
