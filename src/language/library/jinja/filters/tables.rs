//! Filters of tables, and JSON.

use super::Filter::{self, OfParts, OfValue};
use super::lists::{flatten_into, sort_by_keys, without_case};
use super::{Lookup, force_entries};
use crate::library::jinja::arguments::Arguments;
use crate::library::jinja::data::{Data, Key, Table, TextKind};
use crate::library::jinja::fault::{Outcome, refuse};
use crate::library::jinja::methods::pairs;
use crate::library::jinja::operators::{equals, position};
use crate::library::jinja::print::Json;

pub(super) const FILTERS: &[(&str, Filter)] = &[
    ("combine", OfValue(combine)),
    ("dict2items", OfParts(dict2items)),
    ("dictsort", OfValue(dictsort)),
    ("extract", OfParts(extract)),
    (
        "items",
        OfParts(|lookup, value, _| pairs(&force_entries(lookup, value)?)),
    ),
    ("to_json", OfValue(to_json)),
    ("to_nice_json", OfValue(to_nice_json)),
    ("tojson", OfValue(tojson)),
];

fn combine(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let terms = [vec![value.clone()], arguments.rest()].concat();
    let merge = Merge {
        is_recursive: arguments.named_flag("recursive", false)?,
        lists: arguments.text("list_merge", "replace")?,
    };
    let mut tables = Vec::new();
    flatten_into(&mut tables, terms, 1, true)?;
    let mut result = Table::default();
    for table in tables.iter().rev() {
        result = merge.tables(table.as_table()?, &result)?;
    }
    Ok(Data::table(result))
}

struct Merge {
    is_recursive: bool,
    lists: String,
}

impl Merge {
    fn tables(&self, low: &Table, high: &Table) -> Outcome<Table> {
        if equals(&Data::table(low.clone()), &Data::table(high.clone()))? {
            return Ok(high.clone());
        }
        let mut result = low.clone();
        for (key, value) in high {
            let merged = match (low.get(key), value) {
                (Some(Data::Table(low)), Data::Table(high)) if self.is_recursive => {
                    Data::table(self.tables(low, high)?)
                }
                (Some(low @ Data::List(_)), Data::List(_)) => self.lists(low.items()?, value.items()?)?,
                _ => value.clone(),
            };
            result.insert(key.clone(), merged);
        }
        Ok(result)
    }

    fn lists(&self, all_low: Vec<Data>, high: Vec<Data>) -> Outcome<Data> {
        let mut low = Vec::new();
        for item in all_low {
            if !self.lists.ends_with("_rp") || position(&high, &item)?.is_none() {
                low.push(item);
            }
        }
        let items = match &*self.lists {
            "replace" => high,
            "keep" => low,
            "append" | "append_rp" => [low, high].concat(),
            "prepend" | "prepend_rp" => [high, low].concat(),
            _ => return refuse("`list_merge` has no such value"),
        };
        Ok(items.into_iter().collect())
    }
}

fn dict2items(lookup: &dyn Lookup, value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let key_name = Key::from(&*arguments.text("key_name", "key")?);
    let value_name = Key::from(&*arguments.text("value_name", "value")?);
    let entry = |(key, value): (&Key, &Data)| {
        let fields = [
            (key_name.clone(), key.into()),
            (value_name.clone(), value.clone()),
        ];
        Data::table(fields.into_iter().collect())
    };
    Ok(force_entries(lookup, value)?
        .as_table()?
        .iter()
        .map(entry)
        .collect())
}

fn dictsort(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let minds_case = arguments.flag("case_sensitive")?;
    let is_by_key = match &*arguments.text("by", "key")? {
        "key" => true,
        "value" => false,
        _ => return refuse("`by` is key or value"),
    };
    let keyed = value.as_table()?.iter().map(|(key, value)| {
        let sorted_by = if is_by_key { key.into() } else { value.clone() };
        (
            without_case(sorted_by, minds_case),
            Data::pair(key.into(), value.clone()),
        )
    });
    let sorted = sort_by_keys(keyed.collect(), arguments.flag("reverse")?)?;
    Ok(sorted.into_iter().map(|(_, pair)| pair).collect())
}

fn extract(lookup: &dyn Lookup, key: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let mut found = lookup.item(&arguments.required("container")?, key)?;
    let more = match arguments.optional("morekeys") {
        Some(keys @ Data::List(_)) => lookup.complete(&keys)?.items()?,
        single => single.into_iter().collect(),
    };
    for key in more {
        found = lookup.item(&found, &key)?;
    }
    Ok(found)
}

fn read_indent(indent: Option<Data>) -> Outcome<Option<usize>> {
    let indent = indent.filter(|indent| !matches!(indent, Data::None));
    indent.map(|indent| indent.as_count()).transpose()
}

fn to_json(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let json = Json {
        indent: read_indent(arguments.take_named("indent"))?,
        sorts_keys: arguments.named_flag("sort_keys", false)?,
        is_ascii: arguments.named_flag("ensure_ascii", true)?,
    };
    Ok(Data::text(json.of(value)?))
}

fn to_nice_json(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let json = Json {
        indent: Some(
            arguments
                .take("indent")
                .map_or(Ok(4), |indent| indent.as_count())?,
        ),
        sorts_keys: arguments
            .take("sort_keys")
            .map_or(Ok(true), |sorts| sorts.is_true())?,
        is_ascii: arguments.named_flag("ensure_ascii", true)?,
    };
    Ok(Data::text(json.of(value)?))
}

/// Jinja2's own, which is safe inside HTML.
fn tojson(value: &Data, arguments: &mut Arguments) -> Outcome<Data> {
    let json = Json {
        indent: read_indent(arguments.take("indent"))?,
        sorts_keys: true,
        is_ascii: true,
    };
    let mut text = json.of(value)?;
    for sign in ['<', '>', '&', '\''] {
        text = text.replace(sign, &format!(r"\u{:04x}", sign as u32));
    }
    Ok(Data::Text(text.into(), TextKind::Markup))
}
