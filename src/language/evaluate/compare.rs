use std::cmp::Ordering;
use std::fmt::Display;
use std::sync::Arc;

use super::foreign_amount::may_be_amount;
use super::text_index::unpadded;
use super::{Context, EvaluateError, Polarity, Stop};
use crate::diagnostic::Span;
use crate::inventory::{NodeName, NodeSet};
use crate::library::{read_regex, show_line};
use crate::messages;
use crate::syntax::CompareOperator;
use crate::value::{
    Reading, Truth, Type, Value, bare_text, has_mask, is_local_date, readings, text_of, two_readings,
    unmasked_forms, visible_line,
};

use CompareOperator::{AtLeast, AtMost, In, Is, IsNot, LessThan, Matches, MoreThan, NotIn};

const REGULAR_EXPRESSION: &str = "a regular expression";

impl Context<'_> {
    /// The same for a comparison that may be a part of a verdict.
    pub(super) fn compare_at(
        &self,
        left: &Value,
        operator: CompareOperator,
        right: &Value,
        polarity: Polarity,
        at: Span,
    ) -> Result<Truth, Stop> {
        // Whatever it is, it is not in a set that has nothing in it.
        let is_nowhere = match right {
            Value::List(values) => values.is_empty(),
            Value::Nodes(nodes) => nodes.is_empty(),
            _ => false,
        };
        if matches!(operator, In | NotIn) && is_nowhere && unknown_of(left).is_some() {
            return Ok(Truth::from(operator == NotIn));
        }
        if let Some(why) = unknown_of(left).or_else(|| unknown_of(right)) {
            return Ok(Truth::Unknown(why));
        }
        if let (Value::List(_), Value::Nodes(_), Is | IsNot) = (left, right, operator) {
            return self.compare_at(right, operator, left, polarity, at);
        }
        // Beside a set, a list that names some of its nodes is a set, too.
        if let (Value::Nodes(nodes), Value::List(items), Is | IsNot | In | NotIn) = (left, right, operator) {
            let is_listed = |node: &&NodeName| {
                self.contained(&Value::Node((*node).clone()), right, at)
                    .is_ok_and(|it| it.holds())
            };
            let shared = NodeSet::from_iter(nodes.iter().filter(is_listed).cloned());
            let is_whole = !shared.is_empty() && shared.len() == nodes.len();
            if is_whole && (matches!(operator, In | NotIn) || items.len() == nodes.len()) {
                return Ok(Truth::from(matches!(operator, Is | In)));
            }
            if !shared.is_empty() && operator == NotIn {
                return Ok(Truth::Unknown(partly_in(&shared).into()));
            }
        }
        let (mut same, others) = match (operator, right) {
            (Is | IsNot, _) => (self.equal(left, right), std::slice::from_ref(right)),
            (In | NotIn, Value::List(items)) => (self.contained(left, right, at)?, &items[..]),
            (In | NotIn, _) => (self.contained(left, right, at)?, &[][..]),
            (Matches, _) => {
                return match left.unsure() {
                    Some(why) => Ok(Truth::Unknown(why)),
                    None => matches_expression(left, right, !self.program.origin(at).is_standard(), at),
                };
            }
            (AtLeast | AtMost | MoreThan | LessThan, _) => return ordered(left, operator, right, at),
        };
        if let (NotIn, Truth::No, Value::Nodes(nodes)) = (operator, &same, right) {
            let shared = self.as_nodes(left.clone(), "this node", at)?.intersection(nodes);
            if !shared.is_empty() {
                return Ok(Truth::Unknown(partly_in(&shared).into()));
            }
        }
        if same == Truth::No
            && polarity.passes_by_difference(operator)
            && others.iter().all(|other| self.is_unreadable(left, other))
            && let Some(other) = others.first()
        {
            let (text, typed) = if text_of(left).is_some() {
                (left, other)
            } else {
                (other, left)
            };
            same = Truth::Unknown(unreadable(&show_line(&text.to_string()), typed).into());
        }
        Ok(if matches!(operator, IsNot | NotIn) {
            same.not()
        } else {
            same
        })
    }

    /// A text, or unknown if a written word nearly is it: one of its lines, in another case or colour, or the same node. Two
    /// measured texts may well be so alike, as a file before and after a change.
    pub(super) fn unless_nearly(&self, value: Value, written: &Value) -> Value {
        let Some(text) = text_of(&value).map(|it| it.trim()) else {
            return value;
        };
        let words = written.flat_texts();
        if words.iter().any(|it| it == text) {
            return value;
        }
        let node = self.inventory.find(text);
        for word in words.iter().filter(|it| !it.is_empty()) {
            if text
                .split('\n')
                .any(|line| visible_line(line).trim().eq_ignore_ascii_case(word))
            {
                return Value::unknown(format!(
                    "the text has `{text}` as one of several lines, or in another case or colour; say what \
                     counts, as in `matches /(?im)^…$/`",
                    text = show_line(word)
                ));
            }
            if node.as_ref().is_some_and(|it| it.as_str() == word) {
                return Value::unknown(format!(
                    "`{text}` is another name of the node {word}; write the node without quotes, or compare \
                     with a group",
                    text = show_line(text)
                ));
            }
        }
        value
    }

    /// Whether one of the two is a text that cannot be read as the amount or the node beside it.
    fn is_unreadable(&self, left: &Value, right: &Value) -> bool {
        if let (Value::Node(_), other) | (other, Value::Node(_)) = (left, right) {
            return text_of(other)
                .is_some_and(|it| !may_be_host(it.trim()) && self.inventory.find(it.trim()).is_none());
        }
        let is_beside = |text: &Value, amount: &Value| text_of(text).is_some() && is_amount(amount);
        (is_beside(left, right) || is_beside(right, left)) && readings(&[left, right]).is_empty()
    }

    /// Whether two values are the same; unknown if that depends on something unknown.
    pub(super) fn equal(&self, left: &Value, right: &Value) -> Truth {
        if let Some(why) = unknown_of(left).or_else(|| unknown_of(right)) {
            return Truth::Unknown(why);
        }
        match (left, right) {
            (Value::Text(left), Value::Text(right)) => equal_texts(left, right),
            (Value::Int(left), Value::Int(right)) => Truth::from(left == right),
            (Value::Node(left), Value::Node(right)) => Truth::from(left == right),
            (Value::AtLeast(number, why), other) | (other, Value::AtLeast(number, why)) => {
                let found = readings(&[other, &Value::Int(*number)]);
                match found.first() {
                    Some(reading) if reading.order(0, 1).is_lt() => Truth::No,
                    _ => Truth::Unknown(why.clone()),
                }
            }
            (Value::Nodes(nodes), Value::Node(node)) | (Value::Node(node), Value::Nodes(nodes)) => {
                if nodes.len() > 1 && nodes.contains(node) {
                    return Truth::Unknown(
                        format!("{node} is one of {nodes}, but not all of them; write `in`").into(),
                    );
                }
                Truth::from(nodes.contains(node))
            }
            (Value::List(left), Value::List(right)) => {
                if left.len() != right.len() {
                    return Truth::No;
                }
                left.iter()
                    .zip(right.iter())
                    .fold(Truth::Yes, |so_far, (a, b)| so_far.and(self.equal(a, b)))
            }
            (Value::Truth(truth), other) | (other, Value::Truth(truth)) => {
                self.equal(&Value::Bool(truth.holds()), other)
            }
            _ => match left.unsure().or_else(|| right.unsure()) {
                Some(why) => Truth::Unknown(why),
                None => self.equal_known(left, right),
            },
        }
    }

    fn equal_known(&self, left: &Value, right: &Value) -> Truth {
        if let (Some(one), Some(two)) = (text_of(left), text_of(right)) {
            let has_path = matches!(left, Value::Path(_)) || matches!(right, Value::Path(_));
            let [bare, other] = [one, two].map(|it| it.trim_end_matches('/'));
            if has_path && one != two && bare == other && !bare.is_empty() {
                return Truth::Unknown(
                    format!(
                        "the two paths differ only in a `/` after `{path}`; give both without it",
                        path = show_line(bare)
                    )
                    .into(),
                );
            }
            return equal_texts(one, two);
        }
        let found = readings(&[left, right]);
        if let Some(answer) = answer(&found, left, right, |order| order == Some(Ordering::Equal)) {
            return answer;
        }
        let is_same =
            self.names(left, right) || self.names(right, left) || left.normalized() == right.normalized();
        if is_same {
            return Truth::Yes;
        }
        for (text, other) in [(left, right), (right, left)] {
            if let (Some(text), Value::Node(node)) = (text_of(text), other)
                && self.lists_node(text, node)
                && self.inventory.find(text).is_none()
            {
                return Truth::Unknown(
                    format!(
                        "`{text}` differs from `{node}` only in case or by further \
                    words; use the exact name, or `in` with `| lines`",
                        text = show_line(text)
                    )
                    .into(),
                );
            }
            if let Some(bare) = text_of(text)
                .map(|it| bare_text(it))
                .filter(|it| *it != text.to_string())
                && self.equal(&Value::text(&*bare), other) != Truth::No
            {
                return Truth::Unknown(differs_in_wrapping(&show_line(&bare)).into());
            }
            // JSON has numbers without their units.
            let lacks_unit = matches!(text.kind(), Type::Int | Type::Number)
                && matches!(other.kind(), Type::Percent | Type::Size | Type::Duration);
            if (lacks_unit || (text_of(text).is_some() && is_amount(other)))
                && may_be_amount(text.to_string().trim(), other)
            {
                return Truth::Unknown(unreadable(&show_line(text.to_string().trim()), other).into());
            }
        }
        if let (Value::Bool(holds), other) | (other, Value::Bool(holds)) = (left, right)
            && is_foreign_truth(&other.to_string(), *holds)
        {
            return Truth::Unknown(foreign_truth(&other.to_string().trim()).into());
        }
        let is_single = |it: &Value| text_of(it).is_some() || is_amount(it) || matches!(it, Value::Node(_));
        for (one, other) in [(left, right), (right, left)] {
            match (one, other) {
                (Value::Table(table), Value::List(items)) if items.is_empty() => {
                    return Truth::from(table.rows.is_empty());
                }
                (Value::Row(_), Value::Text(text)) if text.starts_with('{') => {
                    return Truth::Unknown(
                        "one side is JSON text, and the other has been parsed; apply `| \
                        json` to both, or to neither"
                            .into(),
                    );
                }
                (Value::Row(row), _)
                    if is_single(other)
                        && text_of(other).is_none_or(|it| !it.is_empty())
                        && row.cells.iter().any(|it| self.equal(it, other).holds()) =>
                {
                    return Truth::Unknown(
                        format!(
                            "a whole row is compared with `{other}`, which is one of \
                        its fields; name that field"
                        )
                        .into(),
                    );
                }
                (Value::List(_) | Value::Table(_), _) if is_single(other) => {
                    return Truth::Unknown(
                        format!(
                            "`{text}` is a list or table, and the other side is a \
                        single value; take one item with `| only`, or test each with `none of \
                        … have`",
                            text = show_line(&one.to_string())
                        )
                        .into(),
                    );
                }
                _ => {}
            }
        }
        Truth::No
    }

    /// Whether a node's name, in any case, is a line of a text, one of several names on a line or in a range, or the
    /// host of a URL.
    fn lists_node(&self, text: &str, node: &NodeName) -> bool {
        let is_it = |name: &str| name.eq_ignore_ascii_case(node.as_str());
        let mut words = text.split(['\n', '\t', ' ', ',']).filter(|it| !it.is_empty());
        let host = text
            .rsplit("://")
            .next()
            .and_then(|it| it.rsplit('@').next()?.split('/').next());
        let range = text
            .contains('[')
            .then(|| Value::read(text, &Type::Nodes, &|it| self.inventory.find(it)));
        text.split('\n').any(is_it)
            || matches!(range, Some(Ok(Value::Nodes(nodes))) if nodes.contains(node))
            || host.is_some_and(|it| self.inventory.find(it).as_ref() == Some(node))
            || (words.clone().any(is_it) && words.all(|it| self.inventory.find(it).is_some()))
    }

    /// Whether a text means a value that has no order, such as a node by its address. A node may be called `7`.
    fn names(&self, name: &Value, value: &Value) -> bool {
        let is_node = matches!(value, Value::Node(_) | Value::Nodes(_));
        let is_name = text_of(name).is_some() || (is_node && is_amount(name));
        if !is_name || is_amount(value) {
            return false;
        }
        let text = name.to_string();
        let read = Value::read(text.trim(), &value.kind(), &|name| self.inventory.find(name));
        text == value.to_string() || read.is_ok_and(|read| read.normalized() == value.normalized())
    }

    fn contained(&self, left: &Value, right: &Value, at: Span) -> Result<Truth, Stop> {
        if let (Value::Text(text), Value::List(values)) = (left, right)
            && bare_text(text) == **text
            && !is_foreign_truth(text, true)
            && !is_foreign_truth(text, false)
            && !text.contains(char::REPLACEMENT_CHARACTER)
            && !has_mask(text)
            && let Some(is_there) = self.measured.find_text(values, text)
        {
            return Ok(Truth::from(is_there));
        }
        match right {
            Value::List(values) => values.iter().try_fold(Truth::No, |so_far, value| {
                let is_single = !matches!(left, Value::List(_) | Value::Nodes(_));
                // `[$protected app]` has the items of `$protected`.
                Ok(so_far.or(match value {
                    Value::List(_) | Value::Nodes(_) if is_single => self.contained(left, value, at)?,
                    Value::Text(text)
                        if is_single
                            && text.contains('\n')
                            && text.split('\n').any(|it| it == left.to_string()) =>
                    {
                        Truth::Unknown(
                            format!(
                                "`{text}` is only one line of an item of the list; make a \
                            list of that item with `| lines`",
                                text = show_line(&left.to_string())
                            )
                            .into(),
                        )
                    }
                    Value::Text(text) if text_of(left).is_some_and(|it| differs_in_zeros(it, text)) => {
                        Truth::Unknown(
                            format!(
                                "`{left}` and `{text}` are one number, but different words; \
                            read the text as an `int` first"
                            )
                            .into(),
                        )
                    }
                    // In a list, the bare word `yes` is a text.
                    Value::Text(text) if text_of(left).is_some_and(|it| is_other_word_for(it, text)) => {
                        Truth::Unknown(foreign_truth(&left.to_string().trim()).into())
                    }
                    _ => self.equal(left, value),
                }))
            }),
            Value::Nodes(_) if text_of(left).is_some_and(|it| it.trim().is_empty()) => {
                Ok(Truth::Unknown(messages::empty_as_node(&"this").into()))
            }
            Value::Nodes(nodes) => {
                let left = self.as_nodes(left.clone(), "this node", at)?;
                Ok(Truth::from(left.difference(nodes).is_empty()))
            }
            Value::Node(_) => Ok(self.equal(left, right)),
            other => Err(EvaluateError::WrongKind {
                found: other.to_string(),
                wanted: "a list".into(),
                at,
            }
            .into()),
        }
    }
}

fn equal_texts(left: &str, right: &str) -> Truth {
    // A blank CRLF line still differs from an empty text.
    let is_return = |one: &str, two: &str| one == "\r" && two.is_empty();
    if left != right
        && bare_text(left) == bare_text(right)
        && !is_return(left, right)
        && !is_return(right, left)
    {
        return Truth::Unknown(differs_in_wrapping(&show_line(&bare_text(left))).into());
    }
    let hides = |one: &str, two: &str| {
        unmasked_forms(one)
            .iter()
            .any(|it| bare_text(it) == bare_text(two))
    };
    // A whole file that is read twice is more likely to have the same secret.
    let may_differ = left == right && !left.contains('\n') && unmasked_forms(left).len() > 1;
    if may_differ || (left != right && (hides(left, right) || hides(right, left))) {
        return Truth::Unknown(messages::compares_mask().into());
    }
    if left == right && left.contains(char::REPLACEMENT_CHARACTER) {
        return Truth::Unknown(messages::lost_bytes(&show_line(left)).into());
    }
    if left != right && truth_of(left).is_some() && truth_of(left) == truth_of(right) {
        return Truth::Unknown(spelled_truth(&left, &right).into());
    }
    Truth::from(left == right)
}

/// The items of a list are words, but `[1 2 12]` may be meant as numbers.
fn differs_in_zeros(left: &str, right: &str) -> bool {
    left != right && unpadded(left).is_some() && unpadded(left) == unpadded(right)
}

/// An inventory's `true` is the text `yes`.
pub(super) fn truth_of(text: &str) -> Option<bool> {
    match text {
        "yes" | "true" | "True" | "on" => Some(true),
        "no" | "false" | "False" | "off" => Some(false),
        _ => None,
    }
}

/// Whether a text is how psql, mysql or a file in /proc writes this truth.
fn is_foreign_truth(text: &str, holds: bool) -> bool {
    let words = if holds {
        ["1", "t", "y", "on", "yes", "true", "enabled"]
    } else {
        ["0", "f", "n", "off", "no", "false", "disabled"]
    };
    words.iter().any(|it| text.trim().eq_ignore_ascii_case(it))
}

fn is_other_word_for(text: &str, word: &str) -> bool {
    ["yes", "no"].contains(&word) && text.trim() != word && is_foreign_truth(text, word == "yes")
}

fn unknown_of(value: &Value) -> Option<Arc<str>> {
    match value {
        Value::Unknown(why) | Value::Truth(Truth::Unknown(why)) => Some(why.clone()),
        _ => None,
    }
}

/// Whether it is a number, with or without a unit, or `yes` or `no`.
fn is_amount(value: &Value) -> bool {
    use Type as T;
    matches!(
        value.kind(),
        T::Int | T::Number | T::Version | T::Percent | T::Size | T::Duration | T::Ratio | T::Bool
    )
}

/// Whether a text may name a host outside the inventory. An address may be another one of a node inside it.
fn may_be_host(text: &str) -> bool {
    let is_nobody =
        ["error", "n/a", "nil", "none", "null", "unknown"].contains(&text.to_lowercase().as_str());
    let name = text.split(':').next().unwrap_or_default();
    name.contains(|it: char| it.is_ascii_alphabetic())
        && text.starts_with(|it: char| it.is_ascii_alphanumeric())
        && !text.contains([' ', '\t', '\n'])
        && !is_nobody
}

/// What all readings of two values say, or unknown if they disagree. `None` without any reading.
fn answer(
    found: &[Reading],
    left: &Value,
    right: &Value,
    holds: impl Fn(Option<Ordering>) -> bool,
) -> Option<Truth> {
    let (first, last) = (found.first()?, found.last()?);
    let answer = holds(first.partial_order(0, 1));
    if answer != holds(last.partial_order(0, 1)) {
        return Some(Truth::Unknown(two_readings(first.scale, left, right).into()));
    }
    Some(Truth::from(answer))
}

fn ordered(left: &Value, operator: CompareOperator, right: &Value, at: Span) -> Result<Truth, Stop> {
    // "N or more" is sure only upwards.
    let upwards = matches!(operator, AtLeast | MoreThan);
    let only = |sure: bool, found: Truth, why: &Arc<str>| match found.known() {
        Some(answer) if answer == sure => found,
        _ => Truth::Unknown(why.clone()),
    };
    if let Value::AtLeast(number, why) = left {
        return Ok(only(
            upwards,
            ordered(&Value::Int(*number), operator, right, at)?,
            why,
        ));
    }
    if let Value::AtLeast(number, why) = right {
        return Ok(only(
            !upwards,
            ordered(left, operator, &Value::Int(*number), at)?,
            why,
        ));
    }
    let holds = |order: Option<Ordering>| {
        order.is_some_and(|order| match operator {
            AtLeast => order.is_ge(),
            AtMost => order.is_le(),
            MoreThan => order.is_gt(),
            _ => order.is_lt(),
        })
    };
    let mut found = readings(&[left, right]);
    found.retain(Reading::is_of_amounts);
    // `31.12.2023` reads as a version.
    let texts = [left, right].map(|it| it.to_string().trim().to_owned());
    let [one, two] = &texts;
    if !found.is_empty()
        && texts.iter().all(|it| is_local_date(it))
        && one.rsplit('.').lt(two.rsplit('.')) != (one < two)
    {
        return Ok(Truth::Unknown(messages::no_sure_order(one, two).into()));
    }
    answer(&found, left, right, holds).ok_or_else(|| {
        let found = format!("comparing {left} with {right}");
        let wanted = "possible".into();
        EvaluateError::WrongKind { found, wanted, at }.into()
    })
}

/// An operator who knows `grep` may mean each line by `^`. With `doubts_anchors`, the answer is unknown if that matters.
fn matches_expression(left: &Value, right: &Value, doubts_anchors: bool, at: Span) -> Result<Truth, Stop> {
    let (Value::Regex(expression) | Value::Text(expression)) = right else {
        let found = right.to_string();
        return Err(EvaluateError::WrongKind {
            found,
            wanted: REGULAR_EXPRESSION.into(),
            at,
        }
        .into());
    };
    let compiled = read_regex(expression).map_err(|error| EvaluateError::WrongKind {
        found: format!("/{expression}/ ({error})"),
        wanted: REGULAR_EXPRESSION.into(),
        at,
    })?;
    let text = left.to_string();
    if compiled.is_match(&text) {
        return Ok(Truth::Yes);
    }
    if unmasked_forms(&text).iter().any(|it| compiled.is_match(it)) {
        return Ok(Truth::Unknown(messages::compares_mask().into()));
    }
    if let Value::Bool(holds) = left
        && compiled.is_match(&holds.to_string())
    {
        return Ok(Truth::Unknown(spelled_truth(&text, holds).into()));
    }
    if doubts_anchors
        && matches!(right, Value::Text(_))
        && !expression.starts_with('^')
        && text.contains(&**expression)
    {
        return Ok(Truth::Unknown(
            format!(
                "the text contains `{expression}`, which does not match as a \
            regular expression; compare with `is`, or escape its signs"
            )
            .into(),
        ));
    }
    // A row prints without the quotes and the words of its JSON.
    let has_json_word = [("true", "yes"), ("false", "no")]
        .iter()
        .any(|(json, own)| expression.contains(json) && text.split([' ', ',', '\n']).any(|it| it == *own));
    let is_for_json = match left {
        Value::Row(_) | Value::Table(_) => has_json_word || expression.contains('"'),
        Value::List(items) => {
            has_json_word
                && items
                    .iter()
                    .any(|it| matches!(it, Value::Bool(_) | Value::Row(_)))
        }
        _ => false,
    };
    if is_for_json {
        return Ok(Truth::Unknown(
            format!(
                "/{expression}/ is written for JSON, but this value has been \
            parsed; compare a field, or match the output before `| json`"
            )
            .into(),
        ));
    }
    let is_explicit = expression.contains("\\A") || expression.contains("\\z");
    let text = if let Value::List(_) = left {
        left.flat_texts().join("\n")
    } else {
        text
    };
    if !doubts_anchors || is_explicit {
        return Ok(Truth::No);
    }
    let fits = |line: &str| {
        let line = line.strip_suffix('\r').unwrap_or(line);
        !line.is_empty() && compiled.is_match(line)
    };
    for line in text.split('\n') {
        if fits(line) {
            return Ok(Truth::Unknown(
                format!(
                    "/{expression}/ matches one line of the text, but `^` and `$` \
                mean the ends of all of it; to test each line, write `| lines | where it matches …`, and \
                for the whole text `\\A` and `\\z`"
                )
                .into(),
            ));
        }
        let shown = visible_line(line);
        if shown != line && fits(&shown) {
            return Ok(Truth::Unknown(
                format!(
                    "colour codes or other invisible characters keep \
                `{expression}` from matching; ask the program for plain output"
                )
                .into(),
            ));
        }
    }
    Ok(Truth::No)
}

fn unreadable(text: &dyn Display, other: &dyn Display) -> String {
    format!("`{text}` cannot be compared with {other}, so it does not count as different")
}

fn differs_in_wrapping(text: &dyn Display) -> String {
    format!(
        "only quotes, blanks, line ends or colour codes around `{text}` make the difference; remove them \
         with `| trim` or `match`"
    )
}

fn partly_in(some: &dyn Display) -> String {
    format!(
        "only {some} of these nodes are in the set; to demand that none is, write `((… & …) | count) is 0`, \
         and otherwise `not (… in …)`"
    )
}

fn foreign_truth(text: &dyn Display) -> String {
    format!("`{text}` may mean the same as `yes` or `no`; compare it with a text, as in `is \"{text}\"`")
}

fn spelled_truth(one: &dyn Display, two: &dyn Display) -> String {
    format!(
        "`{one}` and `{two}` are different texts, but the same truth; compare with `yes` or `no`, \
         without quotes"
    )
}
