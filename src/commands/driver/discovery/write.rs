//! Writes what was found as a cluster.toml.

use std::collections::BTreeMap;

use toml::Value;

use super::{Discovery, System};
use crate::inventory::{Inventory, NodeSet};
use crate::value::Type;

const ASKS_FOR_WORKS: &str =
    "# works = \"curl -fsS http://localhost/health\"    # which command ends with 0 where it works?";

/// supervisor's programs have no unit, and workers have no port either, so nothing else would notice their loss.
const SUPERVISOR_WORKS: &str = "works = \"supervisorctl pid && ! supervisorctl status | grep -v 'Not started' \
    | grep -E ' (STOPPED|STOPPING|STARTING|BACKOFF|FATAL) '\"";

/// `php8.2-fpm` becomes `php8-2-fpm`.
fn service_name(unit: &str) -> String {
    let words = unit.split(|it: char| !it.is_ascii_alphanumeric() && it != '_');
    let name = Vec::from_iter(words.filter(|it| !it.is_empty())).join("-");
    if name.starts_with(|it: char| it.is_ascii_alphabetic()) && !crate::syntax::is_word(&name) {
        return name;
    }
    format!("the-{name}")
}

/// A detected text as the value of a setting; `None` if it is not of that type. For a secret, the text names a file.
pub(super) fn to_toml(text: &str, kind: &Type) -> Option<Value> {
    Some(match kind {
        Type::Int => Value::Integer(text.parse().ok()?),
        Type::Bool => Value::Boolean(matches!(text, "yes" | "true")),
        Type::Secret if text.starts_with('/') => BTreeMap::from([("node-file", text)]).into(),
        Type::Secret => return None,
        Type::List(_) if text.contains(' ') => text.split(' ').collect::<Vec<_>>().into(),
        _ => text.into(),
    })
}

fn quoted(text: &impl ToString) -> Value {
    Value::String(text.to_string())
}

fn key(name: &impl ToString) -> String {
    let name = name.to_string();
    match name
        .chars()
        .all(|letter| letter.is_ascii_alphanumeric() || "-_".contains(letter))
    {
        true => name,
        false => quoted(&name).to_string(),
    }
}

/// An application that no module knows, as the inventory declares it.
struct Table<'d> {
    name: String,
    /// A host that joins this group gets the service.
    group: String,
    unit: &'d str,
    nodes: &'d NodeSet,
}

impl Discovery {
    /// The systems that were found, and their hosts.
    pub fn summary(&self) -> Vec<String> {
        let systems = self.systems.iter().map(|(name, system)| (name, &system.nodes));
        let all = systems.chain(&self.applications);
        all.map(|(name, nodes)| format!("{name} on {nodes}")).collect()
    }

    /// What the user has to look at.
    pub fn open_points(&self) -> Vec<String> {
        let notes = self.notes.iter().map(|(text, nodes)| match nodes.is_empty() {
            true => text.clone(),
            false => format!("{nodes}: {text}"),
        });
        let secrets = self.systems.iter().flat_map(|(name, system)| {
            system
                .secrets
                .iter()
                .map(move |secret| format!("{name} needs a secret: set `{secret}` in [systems.{name}]"))
        });
        notes
            .chain(secrets)
            .map(|text| text.replace(char::is_control, " "))
            .collect()
    }

    /// Names each application and its group. `given` has the names that are taken already.
    fn tables(&self, given: &Inventory) -> Vec<Table<'_>> {
        let mut tables: Vec<Table<'_>> = Vec::new();
        for (unit, nodes) in &self.applications {
            let mut name = service_name(unit);
            while tables.iter().any(|table| table.name == name) {
                name += "-2";
            }
            let mut group = format!("{}_hosts", name.replace('-', "_"));
            while given.group(&group).is_some()
                || given.node(&group).is_some()
                || self.groups.contains_key(&group)
                || tables.iter().any(|table| table.group == group)
            {
                group.push('_');
            }
            tables.push(Table {
                name,
                group,
                unit,
                nodes,
            });
        }
        tables
    }

    /// The inventory. `given` has its hosts, and `hosts` is the file of another tool that they come from.
    pub fn to_inventory(&self, name: &str, given: &Inventory, hosts: Option<&str>) -> String {
        let tables = self.tables(given);
        let mut lines: Vec<String> = self
            .open_points()
            .iter()
            .map(|text| format!("# {text}"))
            .collect();
        lines.push(format!("name = {}", quoted(&name)));
        lines.extend(hosts.map(|file| format!("hosts = {}", quoted(&file))));
        match self.root.len() {
            0 => {}
            count if count + self.unreachable.len() == self.hosts.len() => {
                lines.push("become = true".to_owned())
            }
            _ => lines.push(format!("become = {}", quoted(&self.root))),
        }
        lines.push("\n[groups]".to_owned());
        lines.extend(self.groups.iter().map(|(group, nodes)| match nodes.is_empty() {
            true => format!("{} = []", key(group)),
            false => format!("{} = {}", key(group), quoted(nodes)),
        }));
        for table in &tables {
            lines.push(format!("{} = {}", table.group, quoted(table.nodes)));
        }
        for (name, system) in &self.systems {
            write_system(&key(name), system, &mut lines);
        }
        for table in &tables {
            let unit = table.unit;
            lines.push(format!("\n[services.{}]", table.name));
            lines.push(format!("on = {}", quoted(&table.group)));
            lines.push(format!("unit = {}", quoted(&unit)));
            lines.push(match self.health_checks.get(unit) {
                _ if ["supervisor", "supervisord"].contains(&unit) => SUPERVISOR_WORKS.to_owned(),
                Some(command) => format!("works = {}", quoted(command)),
                None => ASKS_FOR_WORKS.to_owned(),
            });
        }
        for (node, host) in &self.hosts {
            let mut groups = self.groups.values().chain(self.applications.values());
            let is_grouped = groups.any(|nodes| nodes.contains(node));
            if is_grouped && host.aliases.is_empty() && host.variables.is_empty() {
                continue;
            }
            lines.push(format!("\n[nodes.{}]", key(node)));
            if !host.aliases.is_empty() {
                lines.push(format!(
                    "aliases = {}",
                    Value::Array(host.aliases.iter().map(quoted).collect())
                ));
            }
            lines.extend(
                host.variables
                    .iter()
                    .map(|(name, value)| format!("{} = {}", key(name), quoted(value))),
            );
        }
        lines.join("\n") + "\n"
    }
}

fn write_system(name: &str, system: &System, lines: &mut Vec<String>) {
    let mut nodes_of_line: BTreeMap<String, NodeSet> = BTreeMap::new();
    for (setting, values) in &system.settings {
        for (node, value) in values {
            nodes_of_line
                .entry(format!("{setting} = {value}"))
                .or_default()
                .insert(node.clone());
        }
    }
    lines.push(format!("\n[systems.{name}]"));
    let mut tables: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (line, nodes) in nodes_of_line {
        match nodes == system.nodes {
            true => lines.push(line),
            false => tables.entry(key(&nodes)).or_default().push(line),
        }
    }
    for secret in &system.secrets {
        lines.push(format!(
            "# {secret} = {{ command = \"pass show {name}\" }}    # or env, file, node-file"
        ));
    }
    for (nodes, own) in tables {
        lines.push(format!("\n[systems.{name}.nodes.{nodes}]"));
        lines.extend(own);
    }
}
