//! Exact decimal numbers.

use std::cmp::Ordering;
use std::fmt;

/// How many more digits a quotient has after its point than the dividend.
const QUOTIENT_DIGITS: usize = 6;

/// A longer exponent is more likely a part of a hash, and would take much memory to write out.
const EXPONENT_DIGITS: usize = 3;

/// A number of any length, without zeros at its ends.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decimal {
    is_negative: bool,
    whole: String,
    fraction: String,
}

impl Decimal {
    /// Reads `12`, `-0.50`, `.5` or `1e+06`.
    pub fn read(text: &str) -> Option<Decimal> {
        let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
        let unsigned = text.strip_prefix(['-', '+']).unwrap_or(text);
        let (number, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
        let size = exponent.strip_prefix(['-', '+']).unwrap_or(exponent);
        let (whole, fraction) = match number.split_once('.') {
            Some((whole, fraction)) if is_digits(fraction) => (whole, fraction),
            _ => (number, ""),
        };
        let digits = [whole, fraction].concat();
        if !is_digits(&digits) || !is_digits(size) || size.len() > EXPONENT_DIGITS {
            return None;
        }
        let scale = fraction.len() as isize - exponent.parse::<isize>().ok()?;
        let zeros = "0".repeat(scale.min(0).unsigned_abs());
        let scale = scale.max(0).unsigned_abs();
        Some(Decimal::of_digits(
            text.starts_with('-'),
            &(digits + &zeros),
            scale,
        ))
    }

    /// The number `units` / 10^`scale`.
    pub fn new(units: i128, scale: usize) -> Decimal {
        Decimal::of_digits(units < 0, &units.unsigned_abs().to_string(), scale)
    }

    fn of_digits(is_negative: bool, digits: &str, scale: usize) -> Decimal {
        let digits = "0".repeat(scale.saturating_sub(digits.len())) + digits;
        let (whole, fraction) = digits.split_at(digits.len() - scale);
        let (whole, fraction) = (whole.trim_start_matches('0'), fraction.trim_end_matches('0'));
        Decimal {
            is_negative: is_negative && !(whole.is_empty() && fraction.is_empty()),
            whole: whole.to_owned(),
            fraction: fraction.to_owned(),
        }
    }

    /// The number times 10^`scale`, without the digits that are left after the point.
    pub fn units(&self, scale: usize) -> Option<i128> {
        let fraction = self.fraction.chars().chain(std::iter::repeat('0')).take(scale);
        let sign = if self.is_negative { '-' } else { '+' };
        let digits = format!("{sign}0{}{}", self.whole, String::from_iter(fraction));
        digits.parse().ok()
    }

    /// How many digits it has after its point.
    pub fn scale(&self) -> usize {
        self.fraction.len()
    }

    pub fn is_zero(&self) -> bool {
        self.whole.is_empty() && self.fraction.is_empty()
    }

    pub fn checked_add(&self, other: &Decimal) -> Option<Decimal> {
        let scale = self.scale().max(other.scale());
        let units = self.units(scale)?.checked_add(other.units(scale)?)?;
        Some(Decimal::new(units, scale))
    }

    pub fn checked_sub(&self, other: &Decimal) -> Option<Decimal> {
        let scale = self.scale().max(other.scale());
        let units = self.units(scale)?.checked_sub(other.units(scale)?)?;
        Some(Decimal::new(units, scale))
    }

    pub fn checked_mul(&self, other: &Decimal) -> Option<Decimal> {
        let (one, two) = (self.units(self.scale())?, other.units(other.scale())?);
        Some(Decimal::new(one.checked_mul(two)?, self.scale() + other.scale()))
    }

    pub fn checked_div(&self, other: &Decimal) -> Option<Decimal> {
        let (mut scale, divisor) = (self.scale(), other.units(other.scale())?);
        loop {
            scale += QUOTIENT_DIGITS;
            let units = self.units(scale + other.scale())?.checked_div(divisor)?;
            // Three errors in a billion requests are more than none.
            if units != 0 || self.is_zero() {
                return Some(Decimal::new(units, scale));
            }
        }
    }
}

impl Ord for Decimal {
    fn cmp(&self, other: &Decimal) -> Ordering {
        let [one, two] = [self, other].map(|it| (it.whole.len(), &it.whole, &it.fraction));
        match (self.is_negative, other.is_negative) {
            (false, false) => one.cmp(&two),
            (true, true) => two.cmp(&one),
            (one, two) => two.cmp(&one),
        }
    }
}

impl PartialOrd for Decimal {
    fn partial_cmp(&self, other: &Decimal) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Decimal {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let sign = if self.is_negative { "-" } else { "" };
        let whole = if self.whole.is_empty() { "0" } else { &self.whole };
        let point = if self.fraction.is_empty() { "" } else { "." };
        write!(out, "{sign}{whole}{point}{}", self.fraction)
    }
}
