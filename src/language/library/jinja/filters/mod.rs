//! The filters of Jinja2 and Ansible that quorate has, and how filters and tests are applied.

mod lists;
mod numbers;
mod tables;
mod texts;

use super::arguments::Arguments;
use super::data::Data;
use super::fault::{Fault, Outcome, refuse};
use super::predicates::{KIND_TESTS, VALUE_TESTS};

/// What a filter needs of the rendering.
pub(super) trait Lookup {
    /// The value of a lazy one. It may be undefined, and may have lazy parts.
    fn force(&self, value: &Data) -> Outcome<Data>;

    /// The value with all its parts, none of which may be undefined.
    fn complete(&self, value: &Data) -> Outcome<Data>;

    /// `value[key]`
    fn item(&self, value: &Data, key: &Data) -> Outcome<Data>;
}

type ValueFilter = fn(&Data, &mut Arguments) -> Outcome<Data>;
type PartFilter = fn(&dyn Lookup, &Data, &mut Arguments) -> Outcome<Data>;

#[derive(Clone, Copy)]
enum Filter {
    /// It gets a complete value and complete arguments.
    OfValue(ValueFilter),
    /// Its value and arguments are defined, but their parts may be lazy or undefined.
    OfParts(PartFilter),
}

const FILTERS: [&[(&str, Filter)]; 4] = [lists::FILTERS, numbers::FILTERS, tables::FILTERS, texts::FILTERS];

/// A name without the collection that Ansible's own filters and tests belong to.
pub(super) fn short_name(name: &str) -> &str {
    name.strip_prefix("ansible.builtin.").unwrap_or(name)
}

pub(super) fn is_default(name: &str) -> bool {
    matches!(short_name(name), "default" | "d")
}

/// Whether `default` takes its fallback.
pub(super) fn lacks_value(value: &Data, boolean: Option<Data>) -> Outcome<bool> {
    match boolean {
        Some(Data::Bool(true)) if !matches!(value, Data::Undefined(_)) => Ok(!value.is_true()?),
        Some(Data::Bool(_)) | None => Ok(matches!(value, Data::Undefined(_))),
        Some(other) => Err(other.unfit("as the second argument of `default`, a boolean")),
    }
}

pub(super) fn apply_filter(
    lookup: &dyn Lookup,
    name: &str,
    value: &Data,
    mut arguments: Arguments,
) -> Outcome<Data> {
    let name = short_name(name);
    let found = FILTERS.into_iter().flatten().find(|(known, _)| *known == name);
    let result = match found.map(|(_, filter)| *filter) {
        Some(Filter::OfValue(filter)) => {
            let value = lookup.complete(value)?;
            prepare(&mut arguments, |argument| lookup.complete(argument))?;
            filter(&value, &mut arguments)
        }
        Some(Filter::OfParts(filter)) => {
            let value = value.clone().defined()?;
            prepare(&mut arguments, |argument| argument.clone().defined())?;
            filter(lookup, &value, &mut arguments)
        }
        None if is_default(name) => {
            let fallback = arguments.take("default_value").unwrap_or_else(|| Data::text(""));
            let is_lacking = lacks_value(value, arguments.take("boolean"))?;
            Ok(if is_lacking { fallback } else { value.clone() })
        }
        None if name == "mandatory" => {
            arguments.take("msg");
            value.clone().defined()
        }
        None => return refuse(format!("the filter `{name}` is not supported")),
    };
    let result = result.and_then(|result| arguments.finish().map(|()| result));
    result.map_err(|fault| within(name, fault))?.within_limits()
}

pub(super) fn apply_test(
    lookup: &dyn Lookup,
    name: &str,
    value: &Data,
    mut arguments: Arguments,
) -> Outcome<bool> {
    let name = short_name(name);
    let holds = if matches!(name, "defined" | "undefined") && !matches!(value, Data::Blank) {
        matches!(value, Data::Undefined(_)) == (name == "undefined")
    } else if let Some((_, test)) = KIND_TESTS.iter().find(|(known, _)| *known == name) {
        test(&value.clone().defined()?)
    } else if let Some((_, test)) = VALUE_TESTS.iter().find(|(names, _)| names.contains(&name)) {
        prepare(&mut arguments, |argument| lookup.complete(argument))?;
        test(&lookup.complete(value)?, &mut arguments).map_err(|fault| within(name, fault))?
    } else {
        return refuse(format!("the test `{name}` is not supported"));
    };
    arguments.finish().map(|()| holds)
}

pub(super) fn prepare(arguments: &mut Arguments, convert: impl Fn(&Data) -> Outcome<Data>) -> Outcome<()> {
    for argument in arguments.placed.iter_mut().chain(arguments.named.values_mut()) {
        *argument = convert(argument)?;
    }
    Ok(())
}

/// A table whose values are all defined. Their own parts stay lazy.
pub(super) fn force_entries(lookup: &dyn Lookup, table: &Data) -> Outcome<Data> {
    let entries = table.as_table()?.iter();
    let entries = entries.map(|(key, value)| Ok((key.clone(), lookup.force(value)?.defined()?)));
    Ok(Data::table(entries.collect::<Outcome<_>>()?))
}

fn within(name: &str, mut fault: Fault) -> Fault {
    fault.why = format!("in `{name}`, {}", fault.why);
    fault
}

/// The names of all filters and tests.
#[cfg(test)]
pub(super) fn offered() -> Vec<&'static str> {
    let filters = FILTERS.into_iter().flatten().map(|(name, _)| *name);
    let of_kinds = KIND_TESTS.iter().map(|(name, _)| *name);
    let of_values = VALUE_TESTS.iter().flat_map(|(names, _)| names.iter().copied());
    let of_undefined = ["d", "default", "defined", "mandatory", "undefined"];
    filters
        .chain(of_kinds)
        .chain(of_values)
        .chain(of_undefined)
        .collect()
}
