//! Numbers with their units, and the values that they write.

use std::any::Any;
use std::borrow::Cow;

use super::{CompareOperator, Expression, Literal, Tree, Variable, find_all};
use crate::diagnostic::Spanned;
use crate::value::{
    Type, Value, is_time_of_day, read_duration, read_percent, read_ratio, read_size, read_version,
};

impl Literal {
    /// A number with its unit, told by its form.
    pub fn read(written: &str) -> Option<Literal> {
        let plain = read_plain(written)?;
        if !plain.has_two_readings(written) && plain.value().to_string() == written {
            return Some(plain);
        }
        Some(Literal::Spelled(Box::new(plain), written.to_owned()))
    }

    fn has_two_readings(&self, written: &str) -> bool {
        match self {
            Literal::Version(version) => version.0.len() == 2,
            Literal::Ratio(..) => is_time_of_day(written),
            _ => false,
        }
    }

    /// The literal without its spelling.
    pub fn plain(&self) -> &Literal {
        match self {
            Literal::Spelled(plain, _) => plain,
            other => other,
        }
    }

    /// The value that it writes.
    pub fn value(&self) -> Value {
        match self {
            Literal::Int(number) => Value::Int(*number),
            Literal::Bool(yes) => Value::Bool(*yes),
            Literal::Duration(length) => Value::Duration(*length),
            Literal::Size(bytes) => Value::Size(*bytes).spelled(&Value::Size(*bytes).to_string(), false),
            Literal::Percent(hundredths) => Value::Percent(*hundredths),
            Literal::Ratio(one, two) => Value::Ratio(*one, *two),
            Literal::Version(version) => Value::Version(version.clone()),
            Literal::Spelled(plain, text) => {
                let is_untyped = plain.has_two_readings(text);
                match **plain {
                    Literal::Version(_) if is_untyped => {
                        Value::Number(text.as_str().into()).spelled(text, true)
                    }
                    _ => plain.value().plain().clone().spelled(text, is_untyped),
                }
            }
        }
    }
}

fn read_plain(written: &str) -> Option<Literal> {
    if written.bytes().all(|byte| byte.is_ascii_digit()) {
        return written.parse().ok().map(Literal::Int);
    }
    if written.ends_with('%') {
        return read_percent(written).ok().map(Literal::Percent);
    }
    if written.contains(':') {
        return read_ratio(written).ok().map(|(of, to)| Literal::Ratio(of, to));
    }
    if written.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.') {
        return read_version(written).ok().map(Literal::Version);
    }
    let duration = read_duration(written).ok().map(Literal::Duration);
    duration.or_else(|| read_size(written).ok().map(Literal::Size))
}

impl Expression {
    /// Its literal without the spelling, if it is one.
    pub fn plain_literal(&self) -> Option<&Literal> {
        match self {
            Expression::Literal(literal) => Some(literal.plain()),
            _ => None,
        }
    }
}

/// Whether it is a word, a text in quotes with no value but `$node`, or a list of those.
pub(crate) fn is_written_text(written: &Expression) -> bool {
    match written {
        Expression::Word(_) | Expression::Literal(crate::syntax::Literal::Int(_)) => true,
        Expression::Text(template) => find_all::<Variable>(template)
            .iter()
            .all(|it| it.name.node == "node"),
        Expression::List(items) => items.iter().all(|it| is_written_text(&it.node)),
        _ => false,
    }
}

/// The right side of a comparison. In `x in [0 1]`, the bare words are numbers, as they are in `x is 0`.
pub(crate) fn compared_with(
    operator: CompareOperator,
    right: &Spanned<Expression>,
) -> Cow<'_, Spanned<Expression>> {
    let (CompareOperator::In | CompareOperator::NotIn, Expression::List(items)) = (operator, &right.node)
    else {
        return Cow::Borrowed(right);
    };
    let read = |item: &Spanned<Expression>| match &item.node {
        // With three dots it is an address.
        Expression::Word(word) if word.matches('.').count() < 3 => {
            let negative = || word.parse().ok().filter(|number| *number < 0).map(Literal::Int);
            Literal::read(word).or_else(negative)
        }
        _ => None,
    };
    if !items.iter().any(|item| read(item).is_some()) {
        return Cow::Borrowed(right);
    }
    let items = items.iter().map(|item| match read(item) {
        Some(literal) => Spanned::new(Expression::Literal(literal), item.span),
        None => item.clone(),
    });
    Cow::Owned(Spanned::new(Expression::List(items.collect()), right.span))
}

/// The items of a list that has only bare numbers, such as `[80 443]`. Each keeps its spelling.
pub(crate) fn listed_numbers(items: &[Spanned<Expression>]) -> Option<Vec<Value>> {
    let read = |item: &Spanned<Expression>| {
        let Expression::Word(word) = &item.node else {
            return None;
        };
        let value = match word.parse() {
            Ok(negative @ ..0) => Value::Int(negative).spelled(word, false),
            _ => Literal::read(word)?.value(),
        };
        matches!(value.kind(), Type::Int | Type::Number).then_some(value)
    };
    items.first()?;
    items.iter().map(read).collect()
}

/// A copy in which each literal prints as quorate would print its value.
pub(crate) fn without_spellings<T: Tree + Clone>(tree: &T) -> T {
    fn strip(tree: &mut dyn Tree) {
        match (&mut *tree as &mut dyn Any).downcast_mut::<Literal>() {
            Some(literal) => *literal = literal.plain().clone(),
            None => tree.for_each_child_mut(&mut strip),
        }
    }
    let mut copy = tree.clone();
    strip(&mut copy);
    copy
}
