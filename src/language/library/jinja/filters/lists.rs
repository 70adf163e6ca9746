//! Filters of lists.

use std::cmp::Ordering;
use std::collections::HashSet;

use minijinja::machinery::ast::BinOpKind;

use super::Filter::{self, OfParts, OfValue};
use super::{Lookup, apply_filter, apply_test};
use crate::library::jinja::arguments::Arguments;
use crate::library::jinja::data::{Data, Key, ListKind, check_text_length};
use crate::library::jinja::fault::{Outcome, refuse};
use crate::library::jinja::operators::{calculate, compare, equals, position, slice};
use crate::library::jinja::print::to_text;

pub(super) const FILTERS: &[(&str, Filter)] = &[
    ("batch", OfValue(batch)),
    ("count", OfParts(length)),
    (
        "first",
        OfParts(|lookup, value, _| end_of(lookup, items_of(lookup, value)?.first())),
    ),
    ("flatten", OfValue(flatten)),
    ("groupby", OfParts(groupby)),
    ("join", OfParts(join)),
    (
        "last",
        OfParts(|lookup, value, _| end_of(lookup, items_of(lookup, value)?.last())),
    ),
    ("length", OfParts(length)),
    (
        "list",
        OfParts(|_, value, _| Ok(Data::list(value.items()?, ListKind::Own))),
    ),
    ("map", OfParts(map)),
    (
        "max",
        OfParts(|lookup, value, arguments| extreme(lookup, value, arguments, Ordering::Greater)),
    ),
    (
        "min",
        OfParts(|lookup, value, arguments| extreme(lookup, value, arguments, Ordering::Less)),
    ),
    (
        "reject",
        OfParts(|lookup, value, arguments| select(lookup, value, None, arguments, false)),
    ),
    (
        "rejectattr",
        OfParts(|lookup, value, arguments| {
            select(
                lookup,
                value,
                Some(arguments.required("attribute")?),
                arguments,
                false,
            )
        }),
    ),
    ("reverse", OfValue(reverse)),
    (
        "select",
        OfParts(|lookup, value, arguments| select(lookup, value, None, arguments, true)),
    ),
    (
        "selectattr",
        OfParts(|lookup, value, arguments| {
            select(
                lookup,
                value,
                Some(arguments.required("attribute")?),
                arguments,
                true,
            )
        }),
    ),
    ("slice", OfValue(columns)),
    ("sort", OfParts(sort)),
    ("sum", OfParts(sum)),
    ("unique", OfParts(unique)),
    ("zip", OfValue(zip)),
];

/// The items of a list, none of which may be undefined. Their own parts stay lazy.
fn items_of(lookup: &dyn Lookup, value: &Data) -> Outcome<Vec<Data>> {
    let items = value.items()?;
    items.iter().map(|item| lookup.force(item)?.defined()).collect()
}

/// The part of an item that `attribute="a.b"` names; without that, the item itself.
fn attribute_of(
    lookup: &dyn Lookup,
    item: &Data,
    attribute: Option<&Data>,
    default: Option<&Data>,
) -> Outcome<Data> {
    let keys: Vec<Data> = match attribute {
        Some(Data::Text(path, _)) => {
            let key = |part: &str| part.parse().map_or_else(|_| Data::text(part), Data::count);
            path.split('.').map(key).collect()
        }
        other => other.cloned().into_iter().collect(),
    };
    let mut found = lookup.force(item)?;
    for key in keys {
        found = lookup.item(&found, &key)?;
        if let (Data::Undefined(_), Some(default)) = (&found, default) {
            found = default.clone();
        }
    }
    Ok(found)
}

/// The same for each item, complete.
fn attributes(lookup: &dyn Lookup, items: &[Data], attribute: Option<&Data>) -> Outcome<Vec<Data>> {
    let of = |item| lookup.complete(&attribute_of(lookup, item, attribute, None)?);
    items.iter().map(of).collect()
}

pub(super) fn without_case(value: Data, minds_case: bool) -> Data {
    match &value {
        Data::Text(text, _) if !minds_case => value.derive(text.to_lowercase()),
        _ => value,
    }
}

/// Sorts pairs of a key and an item, and keeps the order of equal ones.
pub(super) fn sort_by_keys(mut keyed: Vec<(Data, Data)>, is_reversed: bool) -> Outcome<Vec<(Data, Data)>> {
    // Sorting needs an order of all values. Whether Python has one for these shows in the neighbours.
    fn any_order(one: &Data, other: &Data) -> Ordering {
        match (one, other) {
            (Data::Text(one, _), Data::Text(other, _)) => one.cmp(other),
            (Data::List(one), Data::List(other)) => {
                let ones = one.items.borrow();
                let others = other.items.borrow();
                let mut orders = ones
                    .iter()
                    .zip(others.iter())
                    .map(|(one, other)| any_order(one, other));
                orders
                    .find(|order| order.is_ne())
                    .unwrap_or(ones.len().cmp(&others.len()))
            }
            _ => {
                let place = |value: &Data| match value {
                    Data::Text(..) => (1, 0.0),
                    Data::List(_) => (2, 0.0),
                    other => other.number().map_or((3, 0.0), |number| (0, number.as_float())),
                };
                place(one).partial_cmp(&place(other)).unwrap_or(Ordering::Equal)
            }
        }
    }
    let directed = |order: Ordering| if is_reversed { order.reverse() } else { order };
    keyed.sort_by(|(one, _), (other, _)| directed(any_order(one, other)));
    for [(one, _), (other, _)] in keyed.array_windows() {
        if directed(compare(one, other)?).is_gt() {
            return refuse("these numbers are too large to sort");
        }
    }
    Ok(keyed)
}

fn batch(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let size = arguments.required("linecount")?.as_count()?;
    let fill = arguments.optional("fill_with");
    if size == 0 {
        return refuse("a batch cannot be empty");
    }
    let filled = |row: &[Data]| {
        row.iter()
            .chain(fill.iter().cycle())
            .take(size)
            .cloned()
            .collect()
    };
    Ok(value
        .items()?
        .chunks(size)
        .map(filled)
        .collect::<Vec<Data>>()
        .into_iter()
        .collect())
}

fn columns(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let count = arguments.required("slices")?.as_count()?;
    let fill = arguments.optional("fill_with");
    let all = value.items()?;
    let Some(shortest) = all.len().checked_div(count) else {
        return refuse("there must be a slice");
    };
    let longer = all.len() % count;
    let mut items = all.into_iter();
    let column = |index: usize| -> Data {
        let own = items.by_ref().take(shortest + usize::from(index < longer));
        own.chain(fill.clone().filter(|_| index >= longer)).collect()
    };
    Ok((0..count).map(column).collect())
}

fn length(lookup: &dyn Lookup, value: &Data, _: &mut Arguments) -> Outcome<Data> {
    if let Data::List(_) = value {
        return Ok(Data::count(items_of(lookup, value)?.len()));
    }
    value.length().map(Data::count)
}

fn end_of(lookup: &dyn Lookup, item: Option<&Data>) -> Outcome<Data> {
    match item {
        Some(item) => lookup.force(item),
        None => Ok(Data::Undefined("an item of an empty list".into())),
    }
}

fn flatten(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let levels = arguments
        .optional("levels")
        .map_or(Ok(usize::MAX), |levels| levels.as_count())?;
    let skips_nulls = arguments
        .take("skip_nulls")
        .map_or(Ok(true), |skips| skips.is_true())?;
    let mut items = Vec::new();
    flatten_into(&mut items, value.items()?, levels, skips_nulls)?;
    Ok(items.into_iter().collect())
}

pub(super) fn flatten_into(
    out: &mut Vec<Data>,
    items: Vec<Data>,
    levels: usize,
    skips_nulls: bool,
) -> Outcome<()> {
    for item in items {
        match &item {
            Data::None if skips_nulls => {}
            Data::Text(text, _) if skips_nulls && matches!(&**text, "None" | "null") => {}
            Data::List(_) if levels > 0 => flatten_into(out, item.items()?, levels - 1, skips_nulls)?,
            _ => out.push(item),
        }
    }
    Ok(())
}

fn groupby(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let attribute = arguments.required("attribute")?;
    let minds_case = arguments.named_flag("case_sensitive", false)?;
    let key_of = |item: &Data| lookup.complete(&attribute_of(lookup, item, Some(&attribute), None)?);
    let mut keyed = Vec::new();
    for item in items_of(lookup, value)? {
        keyed.push((without_case(key_of(&item)?, minds_case), item));
    }
    let sorted = sort_by_keys(keyed, false)?;
    let groups = sorted.chunk_by(|(one, _), (other, _)| equals(one, other).unwrap_or(false));
    let group = |members: &[(Data, Data)]| {
        let items = members.iter().map(|(_, item)| item.clone()).collect();
        Ok(Data::list(vec![key_of(&members[0].1)?, items], ListKind::Group))
    };
    groups.map(group).collect()
}

fn join(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let separator = arguments.take("d").unwrap_or(Data::Blank);
    let separator = to_text(&separator)?;
    let items = attributes(lookup, &value.items()?, arguments.optional("attribute").as_ref())?;
    let mut text = String::new();
    for (index, item) in items.iter().enumerate() {
        text.push_str(if index == 0 { "" } else { &separator });
        text.push_str(&to_text(item)?);
        check_text_length(text.len())?;
    }
    Ok(Data::text(text))
}

/// `map` and `select` take whatever is false as an empty list.
fn items_unless_false(value: &Data) -> Outcome<Vec<Data>> {
    if value.is_true()? {
        value.items()
    } else {
        Ok(Vec::new())
    }
}

fn map(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let items = items_unless_false(value)?;
    let Some(filter) = arguments.placed.pop_front() else {
        let attribute = arguments.required("attribute")?;
        let default = arguments.optional("default");
        let of = |item| attribute_of(lookup, item, Some(&attribute), default.as_ref());
        return items.iter().map(of).collect();
    };
    let others = std::mem::take(arguments);
    let apply = |item| apply_filter(lookup, filter.as_text()?, &lookup.force(item)?, others.clone());
    items.iter().map(apply).collect()
}

fn select(
    lookup: &dyn Lookup,
    value: &Data,
    attribute: Option<Data>,
    arguments: &mut Arguments,
    wanted: bool,
) -> Outcome<Data> {
    let test = arguments.placed.pop_front();
    let others = std::mem::take(arguments);
    let mut chosen = Vec::new();
    for item in items_unless_false(value)? {
        let tested = attribute_of(lookup, &item, attribute.as_ref(), None)?;
        let holds = match &test {
            Some(test) => apply_test(lookup, test.as_text()?, &tested, others.clone())?,
            None => tested.is_true()?,
        };
        if holds == wanted {
            chosen.push(item);
        }
    }
    Ok(chosen.into_iter().collect())
}

fn extreme(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments, better: Ordering) -> Outcome<Data> {
    let minds_case = arguments.flag("case_sensitive")?;
    let items = items_of(lookup, value)?;
    let keys = attributes(lookup, &items, arguments.optional("attribute").as_ref())?;
    let key = |index: usize| without_case(keys[index].clone(), minds_case);
    let mut best = 0;
    for index in 1..items.len() {
        if compare(&key(index), &key(best))? == better {
            best = index;
        }
    }
    end_of(lookup, items.get(best))
}

fn reverse(value: &Data, _: &mut Arguments) -> Outcome<Data> {
    match value {
        Data::Text(..) => slice(value, [None, None, Some(-1)]),
        other => Ok(other.items()?.into_iter().rev().collect()),
    }
}

fn sort(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let is_reversed = arguments.flag("reverse")?;
    let minds_case = arguments.flag("case_sensitive")?;
    let paths = match arguments.optional("attribute") {
        Some(Data::Text(paths, _)) => paths.split(',').map(|path| Some(Data::text(path))).collect(),
        single => vec![single],
    };
    let mut keyed = Vec::new();
    for item in items_of(lookup, value)? {
        let part = |path: &Option<Data>| {
            let found = lookup.complete(&attribute_of(lookup, &item, path.as_ref(), None)?)?;
            Ok(without_case(found, minds_case))
        };
        keyed.push((paths.iter().map(part).collect::<Outcome<Data>>()?, item));
    }
    Ok(sort_by_keys(keyed, is_reversed)?
        .into_iter()
        .map(|(_, item)| item)
        .collect())
}

fn sum(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let items = attributes(lookup, &value.items()?, arguments.optional("attribute").as_ref())?;
    let start = lookup.complete(&arguments.take("start").unwrap_or(Data::Int(0)))?;
    if let Data::Text(..) = start {
        return Err(start.unfit("a number or a list"));
    }
    // Python 3.12 has changed how it rounds a longer sum.
    if items.len() > 2
        && items
            .iter()
            .any(|item| matches!(item, Data::Float(number) if (number * 1024.0).fract() != 0.0))
    {
        return refuse("the sum of these fractions depends on the version of Python");
    }
    items
        .iter()
        .try_fold(start, |sum, item| calculate(BinOpKind::Add, &sum, item))
}

fn unique(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let case_sensitive = arguments.optional("case_sensitive");
    let attribute = arguments.optional("attribute");
    let items = items_of(lookup, value)?;
    let keys = attributes(lookup, &items, attribute.as_ref())?;
    // Python cannot hash lists and tables. Ansible then compares all items exactly.
    let has_containers = keys
        .iter()
        .any(|key| matches!(key, Data::List(_) | Data::Table(_)));
    let minds_case = case_sensitive
        .as_ref()
        .map_or(Ok(has_containers), Data::is_true)?;
    if has_containers && (attribute.is_some() || !minds_case) {
        return refuse("lists and tables can only be compared whole");
    }
    let mut texts: HashSet<Key> = HashSet::new();
    let mut others = Vec::new();
    let mut chosen = Vec::new();
    for (key, item) in keys.into_iter().zip(items) {
        let is_new = match without_case(key, minds_case) {
            Data::Text(text, _) => texts.insert(Key::Text(text)),
            other if position(&others, &other)?.is_some() => false,
            other => {
                others.push(other);
                true
            }
        };
        chosen.extend(is_new.then_some(item));
    }
    Ok(chosen.into_iter().collect())
}

fn zip(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let others = arguments.rest();
    let lists: Vec<Vec<Data>> = [value]
        .into_iter()
        .chain(&others)
        .map(Data::items)
        .collect::<Outcome<_>>()?;
    let length = lists.iter().map(Vec::len).min().unwrap_or(0);
    let row = |index: usize| {
        Data::list(
            lists.iter().map(|list| list[index].clone()).collect(),
            ListKind::Tuple,
        )
    };
    Ok((0..length).map(row).collect())
}
