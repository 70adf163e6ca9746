//! A value that was written or read keeps its text. Only a computed value is printed by quorate.

use std::sync::Arc;

use super::data::list_words;
use super::unit::read_millibytes;
use super::{Decimal, Row, Spelled, Table, Type, Value, ValueError};
use crate::inventory::NodeName;

impl Value {
    /// The value without its spelling. Match on this, where the kind of a value matters.
    pub fn plain(&self) -> &Value {
        match self {
            Value::Spelled(spelled) => &spelled.value,
            other => other,
        }
    }

    /// The same plain value, printed as `text`.
    pub(crate) fn spelled(self, text: &str, is_untyped: bool) -> Value {
        let splits_byte =
            matches!(self, Value::Size(_)) && read_millibytes(text).is_some_and(|it| it % 1000 != 0);
        if !is_untyped && !splits_byte && self.to_string() == text {
            return self;
        }
        Value::Spelled(Arc::new(Spelled {
            value: self,
            text: text.into(),
            is_untyped,
        }))
    }

    pub(crate) fn is_untyped(&self) -> bool {
        matches!(self, Value::Spelled(spelled) if spelled.is_untyped)
    }

    /// Like [`Value::read`], but the value keeps its spelling. An `int` does not: a shell would read `010` as octal.
    pub(crate) fn read_spelled(
        text: &str,
        wanted: &Type,
        find_node: &dyn Fn(&str) -> Option<NodeName>,
    ) -> Result<Value, ValueError> {
        match wanted {
            Type::List(inner) => {
                let items = list_words(text).map(|word| Value::read_spelled(word, inner, find_node));
                Ok(Value::list(items.collect::<Result<_, _>>()?))
            }
            Type::Duration | Type::Size | Type::Percent | Type::Ratio | Type::Version => {
                Ok(Value::read(text, wanted, find_node)?.spelled(text.trim(), false))
            }
            _ => Value::read(text, wanted, find_node),
        }
    }

    /// The exact amount of a whole number, a number or a percentage.
    pub(crate) fn decimal(&self) -> Option<Decimal> {
        match (self, self.plain()) {
            (_, Value::Int(number)) => Some(Decimal::new((*number).into(), 0)),
            (_, Value::Number(text)) => Decimal::read(text),
            (Value::Spelled(spelled), Value::Percent(_)) => {
                Decimal::read(spelled.text.strip_suffix('%')?.trim_end())
            }
            (_, Value::Percent(hundredths)) => Some(Decimal::new((*hundredths).into(), 2)),
            _ => None,
        }
    }

    /// A size in thousandths of a byte. Its spelling holds the fraction.
    pub(crate) fn millibytes(&self) -> Option<u128> {
        match (self, self.plain()) {
            (Value::Spelled(spelled), Value::Size(bytes)) => match spelled.byte_fraction() {
                Some(fraction) => Some(u128::from(*bytes) * 1000 + fraction),
                None => read_millibytes(&spelled.text),
            },
            (_, Value::Size(bytes)) => Some(u128::from(*bytes) * 1000),
            _ => None,
        }
    }

    /// A computed size. A fraction of a byte goes into a spelling without a unit, which is never printed.
    pub fn size(millibytes: u128) -> Option<Value> {
        let (bytes, fraction) = (u64::try_from(millibytes / 1000).ok()?, millibytes % 1000);
        if fraction == 0 {
            return Some(Value::Size(bytes));
        }
        Some(Value::Size(bytes).spelled(&fraction.to_string(), false))
    }

    /// A computed number.
    pub fn number(number: &Decimal) -> Value {
        Value::Number(number.to_string().into())
    }

    /// A computed percentage. Its spelling holds the digits beyond the hundredths.
    pub(crate) fn percent(share: &Decimal) -> Option<Value> {
        let hundredths = Value::Percent(share.units(2)?.try_into().ok()?);
        Some(hundredths.spelled(&format!("{share}%"), false))
    }

    /// A value that `==` finds equal to another's exactly when the two differ at most in spelling.
    ///
    /// An untyped literal stays as it is: `2.10` and `2.1` may be two versions.
    pub(crate) fn normalized(&self) -> Value {
        match self {
            Value::Spelled(spelled) if spelled.is_untyped && matches!(spelled.value, Value::Number(_)) => {
                self.clone()
            }
            Value::Spelled(spelled) if matches!(spelled.value, Value::Percent(_)) => {
                let exact = self.decimal().and_then(|share| Value::percent(&share));
                exact.unwrap_or_else(|| self.clone())
            }
            Value::Spelled(spelled) => spelled.value.clone(),
            Value::Number(text) => match Decimal::read(text) {
                Some(number) => match number.to_string().parse() {
                    Ok(whole) => Value::Int(whole),
                    Err(_) => Value::number(&number),
                },
                None => self.clone(),
            },
            Value::List(items) => Value::list(items.iter().map(Value::normalized).collect()),
            Value::Row(row) => Value::Row(Arc::new(row.normalized())),
            Value::Table(table) => Value::Table(Arc::new(Table {
                columns: table.columns.clone(),
                rows: table.rows.iter().map(Row::normalized).collect(),
                or_more: table.or_more.clone(),
                is_chosen: table.is_chosen,
            })),
            other => other.clone(),
        }
    }
}

impl Row {
    pub(crate) fn normalized(&self) -> Row {
        Row {
            columns: self.columns.clone(),
            cells: self.cells.iter().map(Value::normalized).collect(),
        }
    }
}
