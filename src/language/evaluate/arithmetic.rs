use super::nodes::combine;
use super::{Context, EvaluateError, Stop};
use crate::diagnostic::Span;
use crate::syntax::ArithmeticOperator;
use crate::value::{Decimal, Value};

use ArithmeticOperator::{Add, Divide, Multiply, Subtract};

impl Context<'_> {
    /// Reckons with two values, or with sets of nodes.
    ///
    /// # Errors
    ///
    /// [`EvaluateError::Arithmetic`] out of range or by zero, [`EvaluateError::WrongKind`] when
    /// the two do not go together.
    pub(crate) fn arithmetic(
        &self,
        left: Value,
        operator: ArithmeticOperator,
        right: Value,
        at: Span,
    ) -> Result<Value, Stop> {
        if let (Value::Nodes(_) | Value::Node(_), _) | (_, Value::Nodes(_) | Value::Node(_)) = (&left, &right)
        {
            let (left, right) = (
                self.as_nodes(left, "this set", at)?,
                self.as_nodes(right, "this set", at)?,
            );
            return Ok(Value::Nodes(combine(&left, operator, &right)));
        }
        let shown = format!("{left} {} {right}", operator.sign());
        match calculate(&left, operator, &right) {
            Calculated::Value(value) => Ok(value),
            Calculated::OutOfRange => Err(EvaluateError::Arithmetic {
                what: format!("{shown} is out of range"),
                at,
            }
            .into()),
            Calculated::ByZero => Err(EvaluateError::Arithmetic {
                what: format!("{shown} divides by zero"),
                at,
            }
            .into()),
            Calculated::Mixed => Err(EvaluateError::WrongKind {
                found: shown,
                wanted: "a valid calculation: the numbers must have the same unit".into(),
                at,
            }
            .into()),
        }
    }
}

enum Calculated {
    Value(Value),
    OutOfRange,
    ByZero,
    Mixed,
}

fn calculate(left: &Value, operator: ArithmeticOperator, right: &Value) -> Calculated {
    let found = match (left.plain().clone(), right.plain().clone()) {
        (Value::Unknown(why), _) | (_, Value::Unknown(why)) => Some(Value::Unknown(why)),
        (Value::Int(left), Value::Int(right)) => {
            if operator == Divide && right == 0 {
                return Calculated::ByZero;
            }
            whole(left, operator, right).map(Value::Int)
        }
        (Value::AtLeast(left, why), Value::Int(right)) => match operator {
            Add | Subtract => whole(left, operator, right).map(|number| Value::AtLeast(number, why)),
            _ => Some(Value::Unknown(why)),
        },
        (Value::Int(left), Value::AtLeast(right, why)) if operator == Add => {
            left.checked_add(right).map(|number| Value::AtLeast(number, why))
        }
        (Value::AtLeast(left, why), Value::AtLeast(right, _)) if operator == Add => {
            left.checked_add(right).map(|number| Value::AtLeast(number, why))
        }
        (Value::AtLeast(_, why), _) | (_, Value::AtLeast(_, why)) => Some(Value::Unknown(why)),
        (Value::Duration(left), Value::Duration(right)) => match operator {
            Add => left.checked_add(right).map(Value::Duration),
            Subtract => left.checked_sub(right).map(Value::Duration),
            Divide if !right.is_zero() => i64::try_from(left.as_millis() / right.as_millis().max(1))
                .ok()
                .map(Value::Int),
            Divide => return Calculated::ByZero,
            _ => return Calculated::Mixed,
        },
        (Value::Duration(length), Value::Int(number)) => {
            let Ok(number) = u32::try_from(number) else {
                return Calculated::OutOfRange;
            };
            match operator {
                Multiply => length.checked_mul(number).map(Value::Duration),
                Divide if number == 0 => return Calculated::ByZero,
                Divide => length.checked_div(number).map(Value::Duration),
                _ => return Calculated::Mixed,
            }
        }
        (Value::Int(_), Value::Duration(_) | Value::Size(_)) | (Value::Percent(_), Value::Size(_))
            if operator == Multiply =>
        {
            return calculate(right, operator, left);
        }
        (Value::Size(_), Value::Size(0) | Value::Int(0)) if operator == Divide => return Calculated::ByZero,
        (Value::Size(_), Value::Size(_)) if matches!(operator, Add | Subtract | Divide) => {
            calculate_size(left, operator, right)
        }
        (Value::Size(_), Value::Int(number)) if matches!(operator, Multiply | Divide) || number < 0 => {
            calculate_size(left, operator, right)
        }
        (Value::Size(_), Value::Percent(_)) if operator == Multiply => calculate_size(left, operator, right),
        (Value::Int(_) | Value::Number(_), Value::Int(_) | Value::Number(_)) => {
            return exact(left, operator, right, |number| Some(Value::number(number)));
        }
        (Value::Percent(_), Value::Percent(_)) if matches!(operator, Add | Subtract) => {
            return exact(left, operator, right, Value::percent);
        }
        (Value::Percent(_), Value::Int(_)) if matches!(operator, Multiply | Divide) => {
            return exact(left, operator, right, Value::percent);
        }
        (Value::Int(_), Value::Percent(_)) if operator == Multiply => {
            return exact(left, operator, right, Value::percent);
        }
        (Value::List(left), Value::List(right)) if operator == Add => {
            Some(Value::list(left.iter().chain(right.iter()).cloned().collect()))
        }
        _ => return Calculated::Mixed,
    };
    found.map_or(Calculated::OutOfRange, Calculated::Value)
}

fn calculate_size(size: &Value, operator: ArithmeticOperator, other: &Value) -> Option<Value> {
    let size = size.millibytes()?;
    let percent_of = |amount: u128| {
        let product = Decimal::new(amount.try_into().ok()?, 2).checked_mul(&other.decimal()?)?;
        product.to_string().split('.').next()?.parse::<u128>().ok()
    };
    Value::size(match (operator, other.plain()) {
        (Multiply, Value::Int(number)) => size.checked_mul((*number).try_into().ok()?)?,
        // `$size / 4096 * 4096` relies on whole bytes.
        (Divide, Value::Int(number)) => size / u128::try_from(*number).ok()? / 1000 * 1000,
        (Divide, _) => return (size / other.millibytes()?).try_into().ok().map(Value::Int),
        // In two parts, so that no product overflows.
        (Multiply, _) => percent_of(size - size % 1000)? + percent_of(size % 1000)?,
        (Add, _) => size + other.millibytes()?,
        // Sizes compare in whole bytes, so two equal ones must have a difference.
        (_, Value::Size(bytes)) if size / 1000 == u128::from(*bytes) => 0,
        _ => size.checked_sub(other.millibytes()?)?,
    })
}

/// Calculates in decimal digits; `make` gives the result its type.
fn exact(
    left: &Value,
    operator: ArithmeticOperator,
    right: &Value,
    make: fn(&Decimal) -> Option<Value>,
) -> Calculated {
    let (Some(left), Some(right)) = (left.decimal(), right.decimal()) else {
        return Calculated::OutOfRange;
    };
    let found = match operator {
        Add => left.checked_add(&right),
        Subtract => left.checked_sub(&right),
        Multiply => left.checked_mul(&right),
        Divide if right.is_zero() => return Calculated::ByZero,
        Divide => left.checked_div(&right),
        ArithmeticOperator::Intersect => None,
    };
    found
        .as_ref()
        .and_then(make)
        .map_or(Calculated::OutOfRange, Calculated::Value)
}

/// `/` on two ints rounds towards zero; the caller has seen to a zero.
fn whole(left: i64, operator: ArithmeticOperator, right: i64) -> Option<i64> {
    match operator {
        Add => left.checked_add(right),
        Subtract => left.checked_sub(right),
        Multiply => left.checked_mul(right),
        Divide => left.checked_div(right),
        ArithmeticOperator::Intersect => None,
    }
}
