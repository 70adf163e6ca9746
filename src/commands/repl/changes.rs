use std::collections::BTreeSet;

use super::prompt::short_name;
use crate::run::ClusterStatus;
use crate::value::{Row, Table, Type, Value};

/// Something that has changed since an earlier look.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct News {
    /// Whether it has become worse.
    pub is_bad: bool,
    /// What.
    pub text: String,
}

impl News {
    fn bad(text: String) -> News {
        News { is_bad: true, text }
    }

    fn good(text: String) -> News {
        News { is_bad: false, text }
    }
}

/// What has become worse or better since an earlier look; of the watched guards also why they do not hold.
pub(super) fn compare_status(before: &ClusterStatus, now: &ClusterStatus, watched: &[String]) -> Vec<News> {
    let mut news = Vec::new();
    for role in &now.roles {
        let Some(known) = before.roles.iter().find(|known| known.name == role.name) else {
            continue;
        };
        let count = format!("{} {}/{}", role.name, role.up, role.members);
        let told = |nodes: crate::inventory::NodeSet, what: &str| match nodes.is_empty() {
            true => count.clone(),
            false => format!("{count}: {nodes} {what}"),
        };
        match (&known.blind, &role.blind) {
            (None, Some(why)) => news.push(News::bad(format!("{}: status is unavailable: {why}", role.name))),
            (Some(_), None) => news.push(News::good(format!("{count}: status is available again"))),
            (Some(_), Some(_)) => {}
            (None, None) if role.up < known.up => {
                news.push(News::bad(told(role.down.difference(&known.down), "went")));
            }
            (None, None) if role.up > known.up => {
                let back = known.down.difference(&role.down);
                let what = if back.len() == 1 { "is back" } else { "are back" };
                news.push(News::good(told(back, what)));
            }
            (None, None) => {}
        }
    }
    for (name, verdict) in &now.guards {
        let known = before.guards.iter().find(|(known, _)| known == name);
        let Some((_, known)) = known else { continue };
        let is_watched = watched.contains(name);
        let name = short_name(name);
        match (known.holds(), verdict.holds()) {
            (true, false) => news.push(News::bad(format!(
                "guard `{name}` no longer holds: {}",
                verdict.reason
            ))),
            (false, true) => news.push(News::good(format!("guard `{name}` holds again"))),
            (false, false) if is_watched && known.reason != verdict.reason => {
                news.push(News::bad(format!(
                    "guard `{name}` does not hold: {}",
                    verdict.reason
                )));
            }
            _ => {}
        }
    }
    news
}

/// What differs between two looks, from what it was to what it is; counts, which change all the time, are left out.
pub(super) fn list_changes(before: &ClusterStatus, now: &ClusterStatus) -> Vec<String> {
    let mut changes = Vec::new();
    for (name, value) in &now.facts {
        let Some((_, known)) = before.facts.iter().find(|(known, _)| known == name) else {
            continue;
        };
        let rows = match (known, value) {
            (Value::Table(known), Value::Table(table)) => compare_tables(known, table),
            (known, value) if known != value => vec![write_change(known, value)],
            _ => Vec::new(),
        };
        if !rows.is_empty() {
            changes.push(format!("{}:", short_name(name)));
            changes.extend(rows.into_iter().map(|row| format!("  {row}")));
        }
    }
    let words = |words: &[String]| words.join("; ");
    if before.words != now.words {
        changes.push(format!("{} → {}", words(&before.words), words(&now.words)));
    }
    for (name, verdict) in &now.guards {
        if let Some((_, known)) = before.guards.iter().find(|(known, _)| known == name) {
            let change = match (known.holds(), verdict.holds()) {
                (true, false) => format!("no longer holds: {}", verdict.reason),
                (false, true) => format!("holds again (before: {})", known.reason),
                (false, false) if known.reason != verdict.reason => {
                    format!(
                        "still does not hold: {} (before: {})",
                        verdict.reason, known.reason
                    )
                }
                _ => continue,
            };
            changes.push(format!("guard `{}` {change}", short_name(name)));
        }
    }
    changes
}

/// The rows that have come, gone or changed, each by what it speaks of.
fn compare_tables(before: &Table, now: &Table) -> Vec<String> {
    let known: Vec<(String, &Row)> = before.rows.iter().map(|row| (name_row(row), row)).collect();
    let mut found = BTreeSet::new();
    let mut changes = Vec::new();
    for row in &now.rows {
        let name = name_row(row);
        match known.iter().find(|(known, _)| *known == name) {
            Some((_, known)) => {
                changes.extend(compare_rows(known, row).map(|what| format!("{name}: {what}")))
            }
            None => changes.push(format!("{name}: new, {}", describe_row(row))),
        }
        found.insert(name);
    }
    let gone = known.iter().filter(|(name, _)| !found.contains(name));
    changes.extend(gone.map(|(name, row)| format!("{name}: gone, was {}", describe_row(row))));
    changes
}

/// What a row speaks of: `1032 on node4`; all of it, where no column says that.
fn name_row(row: &Row) -> String {
    let identity = row.columns.iter().zip(&row.cells);
    let (nodes, ids): (Vec<_>, Vec<_>) = identity
        .filter(|(column, _)| column.is_identity())
        .partition(|(column, _)| matches!(column.kind, Type::Node | Type::Nodes));
    let join = |cells: Vec<(&crate::value::Column, &Value)>| {
        let cells: Vec<String> = cells.iter().map(|(_, cell)| cell.to_string()).collect();
        cells.join(" ")
    };
    match (join(ids), join(nodes)) {
        (ids, nodes) if ids.is_empty() && nodes.is_empty() => describe_row(row),
        (ids, nodes) if nodes.is_empty() => ids,
        (ids, nodes) if ids.is_empty() => nodes,
        (ids, nodes) => format!("{ids} on {nodes}"),
    }
}

/// The cells of a row that say how something is, in words.
fn states(row: &Row) -> impl Iterator<Item = (&str, &Value)> {
    let cells = row.columns.iter().zip(&row.cells);
    let is_state = |column: &crate::value::Column| {
        let is_count = matches!(
            column.kind,
            Type::Int | Type::Number | Type::Size | Type::Percent | Type::Duration
        );
        !column.is_identity() && !is_count
    };
    cells
        .filter(move |(column, _)| is_state(column))
        .map(|(column, cell)| (column.name.as_str(), cell))
}

fn describe_row(row: &Row) -> String {
    let cells: Vec<String> = states(row).map(|(name, cell)| format!("{name} {cell}")).collect();
    cells.join(", ")
}

fn compare_rows(before: &Row, now: &Row) -> Option<String> {
    let changed = states(before)
        .zip(states(now))
        .filter(|((_, old), (_, new))| old != new);
    let changed: Vec<_> = changed.collect();
    match changed[..] {
        [] => None,
        [((_, old), (_, new))] => Some(write_change(old, new)),
        _ => {
            let all = changed
                .iter()
                .map(|((name, old), (_, new))| format!("{name} {}", write_change(old, new)));
            Some(all.collect::<Vec<String>>().join(", "))
        }
    }
}

fn write_change(old: &Value, new: &Value) -> String {
    format!("{old} → {new}")
}
