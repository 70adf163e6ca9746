//! Tells whether a text that quorate cannot read may be some amount in another spelling.

use std::sync::LazyLock;

use regex::Regex;

use crate::lazy_regex::LazyRegex;
use crate::value::{Type, Value};

/// Whether the text has the same number, as `0.0%` and `0 files` have for 0, or as much in other units: `1min` for 60s.
pub(super) fn may_be_amount(text: &str, amount: &Value) -> bool {
    static FORMS: LazyLock<[Regex; 2]> = LazyLock::new(|| {
        [r"^[0-9]+(,[0-9]{3})+$", r"^[0-9]+(:[0-9]{2}){1,2}$"].map(|it| Regex::new(it).expect("it is tested"))
    });
    let [thousands, clock] = &*FORMS;
    if thousands.is_match(text) && text.replace(',', "") == amount.to_string() {
        return true;
    }
    if let Some(digits) = text
        .strip_prefix("0x")
        .filter(|it| it.len() <= 12 && !it.starts_with('+'))
    {
        return u64::from_str_radix(digits, 16).is_ok_and(|it| it.to_string() == amount.to_string());
    }
    if let (Value::Duration(time), true) = (amount.plain(), clock.is_match(text)) {
        let parts = text.split(':').map(|it| it.parse().unwrap_or(0.0));
        let seconds = parts.fold(0.0, |sum, part: f64| sum * 60.0 + part);
        // `01:30` may have minutes or seconds after its colon.
        let is_short = text.matches(':').count() == 1;
        return time.as_secs_f64() == seconds || (is_short && time.as_secs_f64() == seconds * 60.0);
    }
    let Some(number) = leading_number(text) else {
        return false;
    };
    let has_same_number = Some(number) == leading_number(&amount.to_string());
    // A tool may round a size.
    let (wanted, units, tolerance): (f64, &[(&str, f64)], f64) = match amount.plain() {
        Value::Duration(time) => (time.as_secs_f64(), &SECONDS, 1e-9),
        Value::Size(bytes) => (*bytes as f64, &BYTES, 0.03),
        _ if amount.kind() == Type::Percent && !has_same_number => {
            let (share, percent) = (text.parse(), amount.to_string().trim_end_matches('%').parse());
            return matches!((share, percent), (Ok::<f64, _>(share), Ok::<f64, _>(percent)) if (share * 100.0 - percent).abs() < 1e-9);
        }
        _ => return has_same_number,
    };
    if has_same_number && !text.contains(char::is_alphabetic) {
        return true;
    }
    (sum_of_parts(text, units) - wanted).abs() <= wanted * tolerance
}

/// Units by their first letters.
const SECONDS: [(&str, f64); 6] = [
    ("ms", 0.001),
    ("us", 1e-6),
    ("m", 60.0),
    ("h", 3600.0),
    ("d", 86_400.0),
    ("w", 604_800.0),
];
const BYTES: [(&str, f64); 4] = [
    ("k", 1024.0),
    ("m", 1_048_576.0),
    ("g", 1_073_741_824.0),
    ("t", 1_099_511_627_776.0),
];

fn sum_of_parts(text: &str, units: &[(&str, f64)]) -> f64 {
    static PART: LazyRegex = LazyRegex::new(r"([0-9]+(?:\.[0-9]+)?) ?([a-z]*)");
    let mut sum = 0.0;
    for part in PART.captures_iter(&text.to_ascii_lowercase().replace(',', ".")) {
        let unit = units.iter().find(|(name, _)| part[2].starts_with(name));
        sum += part[1].parse().unwrap_or(0.0) * unit.map_or(1.0, |it| it.1);
    }
    sum
}

/// The number in the first word of `90%`, `v1.28.0` or `1.50GiB free`, without the zeros at the end of its fraction.
fn leading_number(text: &str) -> Option<String> {
    static WORD: LazyRegex = LazyRegex::new(
        r"^v?([0-9]+(?:[.,][0-9]+)*?)(?:[.,]0+)*(?:[%kKMGTPBhms]|[A-Za-z][A-Za-z/]+)?(?:$|[ \t\r\n])",
    );
    let number = WORD.captures(text)?[1].replace(',', ".");
    if number.matches('.').count() == 1 {
        return Some(number.trim_end_matches('0').to_owned());
    }
    Some(number)
}
