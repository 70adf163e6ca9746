//! The one comparison behind `is`, `in`, the four orders, `sort`, `min` and `max`.

use std::borrow::Cow;
use std::cmp::Ordering;
use std::sync::{Arc, LazyLock};

use regex::Regex;

use super::{Decimal, Type, Value, Version, read_duration, read_ratio, read_version};
use crate::inventory::NodeName;
use crate::lazy_regex::LazyRegex;
use crate::messages;

/// A way to read values, so that they can be compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Scale {
    Number,
    Version,
    Percent,
    Size,
    Duration,
    Ratio,
    TimeOfDay,
    Bool,
    Node,
    Letters,
}

/// The place of a value on a scale.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Key {
    Amount(Decimal),
    Whole(u128),
    Version(Version),
    Pair(u32, u32),
    Node(NodeName),
    Letters(Arc<str>),
}

/// Several values on one scale.
#[derive(Debug)]
pub struct Reading {
    pub scale: Scale,
    keys: Vec<Key>,
}

/// Why values cannot be sorted.
#[derive(Debug, Clone)]
pub(crate) enum Unordered {
    /// The types that do not go together.
    Types(String),
    /// The reason why no order is sure.
    Unknown(String),
}

impl Reading {
    /// Whether "more" and "less" mean something. Names can only be sorted.
    pub fn is_of_amounts(&self) -> bool {
        !matches!(self.scale, Scale::Bool | Scale::Node | Scale::Letters)
    }

    /// The order of the values at two places.
    pub fn order(&self, one: usize, two: usize) -> Ordering {
        self.keys[one].cmp(&self.keys[two])
    }

    /// The same for an operator, to which a ratio is at least another only if both its numbers are.
    pub fn partial_order(&self, one: usize, two: usize) -> Option<Ordering> {
        let order = self.order(one, two);
        match (self.scale, &self.keys[one], &self.keys[two]) {
            (Scale::Ratio, Key::Pair(_, one), Key::Pair(_, two)) if one != two && one.cmp(two) != order => {
                None
            }
            _ => Some(order),
        }
    }
}

/// Each plausible reading of the values: none if they do not go together, and at most two.
///
/// A declared type decides, and texts are read as that type. The order of the values does not matter.
pub(crate) fn readings(values: &[&Value]) -> Vec<Reading> {
    let has = |kind: Type| values.iter().any(|it| !it.is_untyped() && it.kind() == kind);
    let read = |scale: Scale| {
        let keys = values.iter().map(|value| key(value, scale));
        let keys = keys.collect::<Option<Vec<Key>>>()?;
        Some(Reading { scale, keys })
    };
    let all = |scales: &[Scale]| Vec::from_iter(scales.iter().copied().filter_map(read));
    let Some(typed) = values.iter().find(|value| text_of(value).is_none()) else {
        let numbers = all(&[Scale::Number, Scale::Version]);
        if !numbers.is_empty() {
            return numbers;
        }
        let others = [
            Scale::Percent,
            Scale::Size,
            Scale::Duration,
            Scale::TimeOfDay,
            Scale::Letters,
        ];
        return Vec::from_iter(others.into_iter().find_map(read));
    };
    match typed.plain() {
        Value::Int(_) | Value::Number(_) | Value::Version(_) => {
            if has(Type::Version) {
                return all(&[Scale::Version]);
            }
            if has(Type::Number) {
                return all(&[Scale::Number]);
            }
            let found = all(&[Scale::Number, Scale::Version]);
            // Beside whole numbers alone, `1.2.3` is more likely `1.234.567` or an address than a version.
            let is_number = found.iter().any(|reading| reading.scale == Scale::Number);
            if !is_number && !values.iter().any(|value| value.is_untyped()) {
                return Vec::new();
            }
            found
        }
        Value::Ratio(..) if has(Type::Ratio) => all(&[Scale::Ratio]),
        Value::Ratio(..) => all(&[Scale::Ratio, Scale::TimeOfDay]),
        Value::Percent(_) => all(&[Scale::Percent]),
        Value::Size(_) => all(&[Scale::Size]),
        Value::Duration(_) => all(&[Scale::Duration]),
        Value::Bool(_) => all(&[Scale::Bool]),
        Value::Node(_) => all(&[Scale::Node]),
        _ => Vec::new(),
    }
}

/// The text of a value that is text of some kind.
pub(crate) fn text_of(value: &Value) -> Option<&Arc<str>> {
    match value {
        Value::Text(text) | Value::Path(text) | Value::Service(text) => Some(text),
        _ => None,
    }
}

/// A text without the blanks, line ends and quotes around it, which should not decide a comparison.
pub(crate) fn bare_text(text: &str) -> Cow<'_, str> {
    let bare = unwrapped(text);
    match visible_line(bare) {
        Cow::Owned(shown) if !bare.contains('\n') && !shown.trim_ascii().is_empty() => {
            unwrapped(&shown).to_owned().into()
        }
        _ => bare.into(),
    }
}

/// What a terminal shows: no colour codes, no byte order mark, and nothing that a later part of its line overwrites.
pub(crate) fn visible_line(text: &str) -> Cow<'_, str> {
    static CODES: LazyRegex = LazyRegex::new(r"\x1b(\[[0-9;:?]*[A-Za-z]|\(B)|\x0f|\x{feff}");
    if !text.contains(['\x1b', '\x0f', '\r', '\u{feff}']) {
        return text.into();
    }
    let line = CODES.replace_all(text, "");
    let start = line.trim_end_matches('\r').rfind('\r').map_or(0, |at| at + 1);
    line[start..].to_owned().into()
}

fn unwrapped(text: &str) -> &str {
    let mut text = text.trim_end_matches(['\r', '\n']);
    // A blank line still differs from an empty one.
    if !text.trim_ascii().is_empty() {
        text = text.trim_ascii();
    }
    let inside = |quote: char| text.strip_prefix(quote)?.strip_suffix(quote);
    inside('"').or_else(|| inside('\'')).unwrap_or(text)
}

fn key(value: &Value, scale: Scale) -> Option<Key> {
    if let Some(text) = text_of(value) {
        let kind = match scale {
            Scale::Letters => return Some(Key::Letters(text.clone())),
            Scale::Node => return None,
            // The WAL file `0000000100000000000000E9` has no exponent.
            Scale::Number
                if matches!(text.as_bytes(), [b'0', b'0'..=b'9', ..]) && text.contains(['e', 'E']) =>
            {
                return None;
            }
            Scale::Number => Type::Number,
            Scale::Version => Type::Version,
            Scale::Percent => Type::Percent,
            Scale::Size => Type::Size,
            Scale::Duration => Type::Duration,
            Scale::Ratio | Scale::TimeOfDay => Type::Ratio,
            Scale::Bool => Type::Bool,
        };
        // Programs pad their numbers.
        return key(&Value::read_spelled(text.trim(), &kind, &|_| None).ok()?, scale);
    }
    Some(match (scale, value.plain()) {
        (Scale::Number, Value::Int(_) | Value::Number(_)) | (Scale::Percent, Value::Percent(_)) => {
            Key::Amount(value.decimal()?)
        }
        (Scale::Version, Value::Version(version)) => Key::Version(version.clone()),
        (Scale::Version, number @ (Value::Int(_) | Value::Number(_))) => {
            Key::Version(read_version(&number.to_string()).ok()?)
        }
        (Scale::Size, Value::Size(bytes)) => Key::Whole((*bytes).into()),
        (Scale::Duration, Value::Duration(length)) => Key::Whole(length.as_nanos()),
        (Scale::Bool, Value::Bool(yes)) => Key::Whole((*yes).into()),
        (Scale::Ratio, Value::Ratio(one, two)) => Key::Pair(*one, *two),
        (Scale::TimeOfDay, Value::Ratio(one, two)) if is_time_of_day(&value.to_string()) => {
            Key::Pair(*one, *two)
        }
        (Scale::Node, Value::Node(node)) => Key::Node(node.clone()),
        _ => return None,
    })
}

/// Whether a text has one colon, and two digits after it.
pub(crate) fn is_time_of_day(text: &str) -> bool {
    read_ratio(text).is_ok() && text.split_once(':').is_some_and(|(_, rest)| rest.len() == 2)
}

/// Why the answer about two values depends on how they are read.
pub(crate) fn two_readings(scale: Scale, one: &Value, two: &Value) -> String {
    let (one, two) = (one.to_string(), two.to_string());
    messages::ambiguous(&match scale {
        Scale::Ratio | Scale::TimeOfDay => format!(
            "{one} and {two} compare differently as ratios and as times of day; declare one of them \
             `ratio`, or read the hours and minutes as two `int` fields of `match`",
            one = one.trim(),
            two = two.trim()
        ),
        _ => format!(
            "{one} and {two} compare differently as fractions and as versions; declare one of them `number` \
             or `version`, as in `param limit: number = 0.25` or in a field of `match`, or write a version \
             with three parts, as in 2.9.0",
            one = one.trim(),
            two = two.trim()
        ),
    })
}

/// Whether a reason is tagged as that of a value which was measured, but has two readings. `Value::Unknown` is public,
/// and has no other place for the tag.
pub(crate) fn is_ambiguous(why: &str) -> bool {
    why.starts_with(&messages::ambiguous(&""))
}

static SHORT_DATE: LazyRegex = LazyRegex::new(r"^[0-3][0-9]\.[01][0-9]\.[0-9]{2}$");

/// The readings by which two or more values are sorted. With `picks_one`, only an end of the order is wanted.
pub(crate) fn sort_readings(values: &[&Value], picks_one: bool) -> Result<Vec<Reading>, Unordered> {
    let texts = Vec::from_iter(
        values
            .iter()
            .filter_map(|value| text_of(value))
            .map(|text| text.trim()),
    );
    if let Some(other) = texts.iter().find(|it| **it != texts[0])
        && texts.iter().all(|it| is_local_date(it))
    {
        return Err(Unordered::Unknown(messages::no_sure_order(&texts[0], other)));
    }
    // `31.12.24` may be a version or a date.
    if texts.iter().all(|it| SHORT_DATE.is_match(it))
        && let Some((one, two)) = misleading_end(&texts)
    {
        return Err(Unordered::Unknown(messages::no_sure_order(&one, &two)));
    }
    let found = readings(values);
    match found.first() {
        None => {
            let first = values[0].kind();
            let other = values.iter().map(|it| it.kind()).find(|kind| *kind != first);
            let other = other.as_ref().unwrap_or(&first);
            Err(Unordered::Types(format!("{other} beside {first}")))
        }
        Some(reading) if reading.scale == Scale::Letters => {
            let texts = values.iter().filter_map(|value| text_of(value));
            match misleading_pair(texts.map(|text| &**text).collect(), picks_one) {
                Some((one, two)) => Err(Unordered::Unknown(messages::no_sure_order(&one, &two))),
                None => Ok(found),
            }
        }
        Some(_) => Ok(found),
    }
}

/// Two texts whose letters may be in another order than the amounts that they stand for, such as `9G` and `10G`.
fn misleading_pair(mut texts: Vec<&str>, picks_one: bool) -> Option<(&str, &str)> {
    // Some hashes look like numbers. At one length, their letters and their numbers are in the same order.
    let is_hash = |text: &&str| {
        text.len() == texts[0].len()
            && text
                .bytes()
                .all(|it| it.is_ascii_hexdigit() || (it == b'-' && text.find('-') == Some(8)))
    };
    if texts.iter().all(is_hash) {
        return None;
    }
    texts.sort_unstable();
    // `sort` keeps names in the order of their letters, but nobody takes `release-9` for the last of ten.
    if picks_one && let Some(pair) = misleading_end(&texts) {
        return Some(pair);
    }
    let (mut name, mut last) = (None, None::<(&str, String)>);
    for text in texts.into_iter().map(str::trim) {
        let Some(unit) = unit_of(text) else {
            name = name.or(Some(text));
            continue;
        };
        if let Some((before, its_unit)) = last
            && before != text
            && (its_unit != unit || unit.starts_with('-') || digit_groups(before) > digit_groups(text))
        {
            return Some((before, text));
        }
        last = Some((text, unit));
    }
    last.map(|(amount, _)| amount).zip(name).filter(|_| picks_one)
}

/// The first or last text and another, if their letters may mislead about their order.
fn misleading_end<'t>(texts: &[&'t str]) -> Option<(&'t str, &'t str)> {
    let (first, end) = (*texts.iter().min()?, *texts.iter().max()?);
    let mut sorted = texts.to_vec();
    sorted.sort_unstable();
    let mut pairs = sorted.into_iter().flat_map(|text| [(first, text), (text, end)]);
    pairs.find(|(one, two)| !is_surely_before(one, two))
}

/// Whether two texts differ in a date that may end with its year, and a later number has the other order.
fn may_end_with_year(one: &str, two: &str, same: usize) -> bool {
    static PATTERNS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        [
            "[0-9]{4}",
            "(^|[^0-9.])[0-3][0-9][-./_][0-3][0-9][-./_][0-9]{2}($|[^0-9])",
            "^[0-9]{1,2}[-./_]20[0-9]{2}",
        ]
        .map(|it| Regex::new(it).expect("it is a regular expression"))
    });
    let [year, short_date, month_and_year] = &*PATTERNS;
    let before = one[..same].trim_end_matches(|it: char| it.is_ascii_digit());
    let is_date = |text: &str| {
        (short_date.is_match(text) && !year.is_match(text))
            || (month_and_year.is_match(&text[before.len()..]) && !year.is_match(before))
    };
    let mut groups = digit_groups(one).into_iter().zip(digit_groups(two));
    is_date(one) && is_date(two) && groups.any(|(one, two)| one > two)
}

/// Whether two times of about the same day have different zones, such as `CEST` and `UTC`.
fn zones_may_decide(one: &str, two: &str) -> bool {
    static TIME: LazyRegex = LazyRegex::new(
        r"([0-9]{4})-([0-9]{2})-([0-9]{2})[ T][0-9]+:[0-9:.]+ ?([-+][0-9:]+|[A-Z]{1,2}[SD]T|[CEW]ET|UTC|GMT|MSK|Z)$",
    );
    let read = |text| {
        let (_, [date @ .., zone]) = TIME.captures(text)?.extract::<4>();
        let date = date.map(|it| it.parse::<u32>().unwrap_or_default());
        Some((date[0] * 372 + date[1] * 31 + date[2], date[1], zone))
    };
    // By this count, the first of March is four days after the last of February.
    read(one).zip(read(two)).is_some_and(|(one, two)| {
        one.2 != two.2 && one.0.abs_diff(two.0) <= if one.1 == two.1 { 1 } else { 4 }
    })
}

/// Whether the letters of two texts, which are in their order, say the same as any number or date in them.
fn is_surely_before(one: &str, two: &str) -> bool {
    static FORMS: LazyLock<[Regex; 7]> = LazyLock::new(|| {
        [
            r"^[0-9.,]+( ?[kKMGTP]i?B?[ \t]| (second|minute|hour|day|week|month|year))",
            r"^[^0-9]*$|^[A-Za-z][A-Za-z_-]*[0-9]*$",
            r"(^|[^0-9])([0-9]{2}[-./][0-9]{2}[-./](19|20)[0-9]{2}|[0-3][0-9][0-3][0-9]20[0-9]{2}|[0-9]{1,2}[-_ ]?(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[-_ ]?[0-9]+)([^0-9]|$)",
            r":[0-9.]+([-+][0-9]{2}:?[0-9]{2})$",
            r"(Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)[a-z]*[-_]?[0-9]|(?i)(^|[^a-z])(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)($|[^a-z])",
            r"^ *-[0-9]|:[0-9]{2} ?[AaPp][Mm]",
            r"^[0-9.]+ ?([KMGTP])i?B?($|[ \t])",
        ]
        .map(|form| Regex::new(form).expect("it is a regular expression"))
    });
    let [unit, name, local_date, zone, month, unordered, size] = &*FORMS;
    let unit = |text| unit.captures(text).map(|it| it[1].to_owned());
    let same = one
        .bytes()
        .zip(two.bytes())
        .take_while(|(one, two)| one == two)
        .count();
    let digits = |text: &str| {
        text.as_bytes()[same..]
            .iter()
            .take_while(|it| it.is_ascii_digit())
            .count()
    };
    let size_at = |text: &str| size.captures(&text[same..]).map(|it| it[1].to_owned());
    let zone = |text| zone.captures(text).map(|it| it[1].to_owned());
    match (digits(one), digits(two)) {
        _ if one == two => true,
        _ if differs_in_prefix(one, two) => false,
        _ if unit(one) != unit(two) || unordered.is_match(one) || unordered.is_match(two) => false,
        // The number in `app-1.tgz` ends before that in `app-10.tgz`.
        (0, 1..) if same > 0 && one.as_bytes()[same - 1].is_ascii_digit() => true,
        (0, _) | (_, 0) if month.is_match(one) && month.is_match(two) => false,
        (0, _) | (_, 0) => name.is_match(one) && name.is_match(two),
        _ if zones_may_decide(one, two) => false,
        (first, _)
            if is_longer_in_hex(
                &one[same..],
                &two[same..],
                first + usize::from(!one.contains("0x")),
            ) =>
        {
            false
        }
        _ if may_end_with_year(one, two, same) || size_at(one) != size_at(two) => false,
        (first, second) => first <= second && !local_date.is_match(one) && zone(one) == zone(two),
    }
}

/// Whether the first text begins with the longer hexadecimal number, as `1a00` beside `9ff`. Up to the length `plain`,
/// it is more likely a decimal number with a suffix, as `20240101a` is.
fn is_longer_in_hex(one: &str, two: &str, plain: usize) -> bool {
    let lengths = hex_digits(one).zip(hex_digits(two));
    lengths.is_some_and(|(one, two)| one > two && one > plain)
}

/// The length of the word with which a text begins, if that may be a hexadecimal number.
fn hex_digits(text: &str) -> Option<usize> {
    let word = text.split(|it: char| !it.is_ascii_alphanumeric()).next()?;
    word.bytes()
        .all(|it| it.is_ascii_hexdigit())
        .then_some(word.len())
}

/// Whether two amounts have one unit at different scales, as `900 Mbit/s` and `1.2 Gbit/s`, or `120msec` and `950usec`.
fn differs_in_prefix(one: &str, two: &str) -> bool {
    static AMOUNT: LazyRegex = LazyRegex::new(r"^[0-9.,]+ ?([kKMGTPmunµ]?)([A-Za-z][A-Za-z/]*)$");
    match (AMOUNT.captures(one), AMOUNT.captures(two)) {
        (Some(one), Some(two)) => one[1] != two[1] && one[2] == two[2],
        _ => false,
    }
}

/// Whether a text begins with a date whose year comes last.
pub(crate) fn is_local_date(text: &str) -> bool {
    static DATE: LazyRegex = LazyRegex::new(
        r"^([0-9]{2}\.[0-9]{2}\.|[0-9]{1,2}[-/][0-9]{1,2}[-/])(19|20)[0-9]{2}($|[^0-9.])|^[0-9]{1,2}([-/. ]+[A-Z][a-z]{2,}[-/. ]|/[0-9]{2}/)[0-9]{2}",
    );
    DATE.is_match(text)
}

/// All but the digits of a text that looks like an amount or a version; `None` for a name or an address.
fn unit_of(text: &str) -> Option<String> {
    static FORMS: LazyLock<[Regex; 3]> = LazyLock::new(|| {
        [
            r"^[0-9]+\.[0-9]+\.[0-9]+\.[0-9]+($|[:/])",
            r"^[-+]?[0-9.,:]*[0-9] ?([kKmMgGtTpP]i?[bB]?|[bBhdw%]|[mun]?s|sec|min|days?)?(/s)?$",
            r"^v?[0-9]+\.[0-9]",
        ]
        .map(|form| Regex::new(form).expect("it is a regular expression"))
    });
    let [address, amount, version] = &*FORMS;
    if !text.contains(|letter: char| letter.is_ascii_digit()) || address.is_match(text) {
        return None;
    }
    if amount.is_match(text) || read_duration(text).is_ok() {
        return Some(text.replace(|letter: char| letter.is_ascii_digit() || letter == '.', ""));
    }
    // A line of `du` or `uniq -c` begins with its number.
    let is_counted = text
        .trim_start_matches(|it: char| it.is_ascii_digit())
        .starts_with([' ', '\t']);
    (version.is_match(text) || is_counted).then(String::new)
}

/// The runs of digits in a text, as what compares like their numbers.
fn digit_groups(text: &str) -> Vec<(usize, &str)> {
    let groups = text.split(|letter: char| !letter.is_ascii_digit());
    let groups = groups.filter(|group| !group.is_empty());
    let numbers = groups.map(|group| group.trim_start_matches('0'));
    numbers.map(|digits| (digits.len(), digits)).collect()
}
