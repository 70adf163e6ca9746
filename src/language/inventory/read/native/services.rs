//! `[services.NAME]`

use std::collections::BTreeMap;
use std::ops::RangeInclusive;

use toml::de::DeTable;

use super::{File, Value};
use crate::inventory::{ALL_NODES, DeclaredService, InventoryError, NodeSet, read_declared_command};
use crate::lazy_regex::LazyRegex;

const KEYS: [&str; 8] = [
    "on",
    "unit",
    "works",
    "may-lose",
    "leave",
    "back",
    "watch",
    "start-limit",
];
/// In seconds.
const TIMES: RangeInclusive<u64> = 1..=24 * 3600;

/// What a runbook can write as the name of a service or a group.
static NAME: LazyRegex = LazyRegex::new("^[A-Za-z](-?[A-Za-z0-9_])*$");
static UNIT: LazyRegex = LazyRegex::new("^[A-Za-z0-9][-A-Za-z0-9_.:@*]*$");
static BUDGET: LazyRegex = LazyRegex::new(
    "^(?:(?<share>100|[1-9][0-9]?) ?%|(?<count>[0-9]{1,5})(?: (?:hosts?|nodes?))?|(?:a )?minority)$",
);

/// Adds the file's services to `services`. One whose hosts are no group gets a group of its own.
pub(super) fn read_services<'a>(
    file: &File<'a>,
    top: &DeTable<'a>,
    (all, groups): (&NodeSet, &mut BTreeMap<String, NodeSet>),
    services: &mut Vec<DeclaredService>,
) -> Result<(), InventoryError> {
    for (key, value) in file.table(top, "services")?.into_iter().flatten() {
        let name = key.get_ref().as_ref();
        let Some(table) = value.get_ref().as_table() else {
            return Err(file.wrong_value(value, &format!("`{name}`"), "a table, such as [services.shop]"));
        };
        if !NAME.is_match(name) {
            let why = format!(
                "`{name}` cannot name a service; begin with a letter, and use letters, digits, `-` and `_`"
            );
            return Err(file.refuse(key.span(), &why));
        }
        if let Some(unknown) = table.keys().find(|it| !KEYS.contains(&it.get_ref().as_ref())) {
            return Err(file.unknown_key(unknown, "a service", &KEYS));
        }
        let lacks = |what: &str| file.refuse(key.span(), &format!("[services.{name}] needs {what}"));
        let on = table
            .get("on")
            .ok_or_else(|| lacks("`on`, the group of its hosts"))?;
        let command = |key: &str| table.get(key).map(|it| read_command(file, key, it)).transpose();
        let time = |key: &str| table.get(key).map(|it| read_time(file, key, it)).transpose();
        let group = read_group(file, name, on, all, groups)?;
        let service = DeclaredService {
            name: name.to_owned(),
            group: group.clone(),
            unit: table.get("unit").map(|it| read_unit(file, it)).transpose()?,
            works: command("works")?,
            may_lose: read_budget(file, table.get("may-lose"), groups[&group].len())?,
            pool: match (command("leave")?, command("back")?) {
                (Some(_), None) => return Err(lacks("`back`, the command that undoes `leave`")),
                (None, Some(_)) => return Err(lacks("`leave`, the command that `back` undoes")),
                (leave, back) => leave.zip(back),
            },
            watch: time("watch")?,
            start_limit: time("start-limit")?,
        };
        if service.unit.is_none() && service.works.is_none() {
            return Err(lacks("`works` or `unit`, to tell whether a member is up"));
        }
        services.retain(|it| it.name != name);
        services.push(service);
    }
    Ok(())
}

fn read_group<'a>(
    file: &File<'a>,
    service: &str,
    on: &Value<'a>,
    all: &NodeSet,
    groups: &mut BTreeMap<String, NodeSet>,
) -> Result<String, InventoryError> {
    let find = |name: &str| match groups.get(name) {
        None if [ALL_NODES, "all"].contains(&name) => Some(all.clone()),
        group => group.cloned(),
    };
    let (texts, mut nodes) = (file.texts_of(on, "`on`")?, NodeSet::default());
    for (text, at) in &texts {
        let named = match find(text) {
            Some(group) => group,
            None => file.expand(text, at.clone(), &find)?,
        };
        if let Some(unknown) = named.difference(all).first() {
            return Err(file.refuse(
                at.clone(),
                &format!("`on` names `{unknown}`, which is no group or host"),
            ));
        }
        nodes.insert_all(&named);
    }
    if nodes.is_empty() {
        return Err(file.refuse(on.span(), "`on` names no host"));
    }
    if let [(group, _)] = texts[..]
        && groups.contains_key(group)
        && NAME.is_match(group)
    {
        return Ok(group.to_owned());
    }
    let mut group = format!("{}_hosts", service.replace('-', "_"));
    while groups.get(&group).is_some_and(|it| *it != nodes) {
        group.push('_');
    }
    groups.insert(group.clone(), nodes);
    Ok(group)
}

fn read_unit<'a>(file: &File<'a>, value: &Value<'a>) -> Result<String, InventoryError> {
    let unit = file.text_of(value, "`unit`")?;
    if !UNIT.is_match(unit) {
        return Err(file.refuse(value.span(), "`unit` must be the name of one systemd unit"));
    }
    Ok(unit.trim_end_matches(".service").to_owned())
}

fn read_command<'a>(file: &File<'a>, key: &str, value: &Value<'a>) -> Result<String, InventoryError> {
    let text = file.text_of(value, &format!("`{key}`"))?;
    read_declared_command(key, text).map_err(|why| file.refuse(value.span(), &why))
}

fn read_budget<'a>(
    file: &File<'a>,
    value: Option<&Value<'a>>,
    size: usize,
) -> Result<String, InventoryError> {
    let Some(value) = value else {
        return Ok("1 node".to_owned());
    };
    let text = file.scalar_of(value, "`may-lose`")?;
    let Some(found) = BUDGET.captures(text.trim()) else {
        let why = "`may-lose` must be a number of hosts, a share such as \"25%\", or \"a minority\"";
        return Err(file.refuse(value.span(), why));
    };
    let count = found.name("count").and_then(|it| it.as_str().parse::<u32>().ok());
    Ok(match (found.name("share"), count) {
        // The language has no such share.
        (Some(share), _) if share.as_str() == "100" => format!("{size} nodes"),
        (Some(share), _) => format!("{}%", share.as_str()),
        (None, Some(0)) => "none".to_owned(),
        (None, Some(1)) => "1 node".to_owned(),
        (None, Some(count)) => format!("{count} nodes"),
        (None, None) => "a minority".to_owned(),
    })
}

fn read_time<'a>(
    file: &File<'a>,
    key: &str,
    value: &Value<'a>,
) -> Result<std::time::Duration, InventoryError> {
    let time = file.duration_of(value, &format!("`{key}`"), TIMES)?;
    time.ok_or_else(|| {
        file.refuse(
            value.span(),
            &format!("`{key}` must be a duration from \"1s\" to \"24h\""),
        )
    })
}
