//! `[services.NAME]`

use std::collections::BTreeMap;
use std::time::Duration;

use serde::Deserialize;
use toml::Spanned;
use toml::de::DeTable;

use super::File;
use super::fields::{Text, Texts};
use crate::inventory::{ALL_NODES, DeclaredService, InventoryError, NodeSet, read_declared_command};
use crate::lazy_regex::LazyRegex;

#[derive(Deserialize)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
struct ServiceTable {
    on: Option<Texts>,
    unit: Option<Text>,
    works: Option<Text>,
    leader: Option<Text>,
    may_lose: Option<Spanned<Budget>>,
    leave: Option<Text>,
    back: Option<Text>,
    watch: Option<Text>,
    start_limit: Option<Text>,
}

#[derive(Deserialize)]
#[serde(
    untagged,
    expecting = "a number of hosts, a share such as \"25%\", or \"a minority\""
)]
enum Budget {
    Count(i64),
    Words(String),
}

/// In seconds.
const LONGEST_TIME: u64 = 24 * 3600;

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
        let written: ServiceTable = file.read_fields(table, "a service")?;
        let lacks = |what: &str| file.refuse(key.span(), &format!("[services.{name}] needs {what}"));
        let on = written.on.ok_or_else(|| lacks("`on`, the group of its hosts"))?;
        let command = |key, text: Option<Text>| text.map(|text| read_command(file, key, text)).transpose();
        let time =
            |key, least, text: Option<Text>| text.map(|text| read_time(file, key, least, text)).transpose();
        let group = read_group(file, name, on, all, groups)?;
        let service = DeclaredService {
            name: name.to_owned(),
            group: group.clone(),
            unit: written.unit.map(|unit| read_unit(file, unit)).transpose()?,
            works: command("works", written.works)?,
            leader: command("leader", written.leader)?,
            may_lose: read_budget(file, written.may_lose, groups[&group].len())?,
            pool: match (command("leave", written.leave)?, command("back", written.back)?) {
                (Some(_), None) => return Err(lacks("`back`, the command that undoes `leave`")),
                (None, Some(_)) => return Err(lacks("`leave`, the command that `back` undoes")),
                (leave, back) => leave.zip(back),
            },
            watch: time("watch", 0, written.watch)?,
            start_limit: time("start-limit", 1, written.start_limit)?,
        };
        if service.unit.is_none() && service.works.is_none() {
            return Err(lacks("`works` or `unit`, to tell whether a member is up"));
        }
        services.retain(|it| it.name != name);
        services.push(service);
    }
    Ok(())
}

fn read_group(
    file: &File<'_>,
    service: &str,
    on: Texts,
    all: &NodeSet,
    groups: &mut BTreeMap<String, NodeSet>,
) -> Result<String, InventoryError> {
    let find = |name: &str| match groups.get(name) {
        None if [ALL_NODES, "all"].contains(&name) => Some(all.clone()),
        group => group.cloned(),
    };
    let mut nodes = NodeSet::default();
    for Text { text, at } in &on.items {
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
        return Err(file.refuse(on.at, "`on` names no host"));
    }
    if let [Text { text: group, .. }] = &on.items[..]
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

fn read_unit(file: &File<'_>, unit: Text) -> Result<String, InventoryError> {
    if !UNIT.is_match(&unit.text) {
        return Err(file.refuse(unit.at, "`unit` must be the name of one systemd unit"));
    }
    Ok(unit.text.trim_end_matches(".service").to_owned())
}

fn read_command(file: &File<'_>, key: &str, command: Text) -> Result<String, InventoryError> {
    read_declared_command(key, &command.text).map_err(|why| file.refuse(command.at, &why))
}

fn read_budget(
    file: &File<'_>,
    value: Option<Spanned<Budget>>,
    size: usize,
) -> Result<String, InventoryError> {
    let Some(value) = value else {
        return Ok("1 node".to_owned());
    };
    let text = match value.get_ref() {
        Budget::Count(count) => count.to_string(),
        Budget::Words(words) => words.clone(),
    };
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

fn read_time(file: &File<'_>, key: &str, least: u64, time: Text) -> Result<Duration, InventoryError> {
    time.duration(least..=LONGEST_TIME).ok_or_else(|| {
        let why = format!("`{key}` must be a duration from \"{least}s\" to \"24h\"");
        file.refuse(time.at, &why)
    })
}
