//! What the names in a template mean. A value is only made when it is asked for, since `hostvars` has all of the inventory.
//!
//! The order is that of Ansible's "Understanding variable precedence", with the runbook in the place of extra variables.

use std::cell::{Cell, OnceCell, RefCell};
use std::collections::HashMap;
use std::rc::Rc;
use std::sync::Arc;

use super::data::{Data, Key, Lazy, Table, TextKind, View};
use super::facts::{FACT_NAMES, Facts, HostFacts};
use super::fault::{Fault, FaultKind, Outcome};
use crate::inventory::{
    Inventory, LOST_SECRET, MERGED, NodeName, NodeSet, Role, Typed, TypedView, VariableFile,
};
use crate::value::{Row, Truth, Value};

/// What Ansible defines for a task, so that neither `default` nor `is defined` may take it as missing.
const OF_PLAYS: &str = "cycler environment inventory_dir inventory_file item joiner kwargs lipsum lookup now omit play_hosts \
    playbook_dir q query role_name role_names role_path role_uuid self template_destpath template_fullpath template_host \
    template_mtime template_path template_run_date template_uid undef varargs vars";
/// The variables that say how to log in. In `hostvars`, only the inventory sets them.
const OF_LOGINS: &str = "ansible_become ansible_connection ansible_host ansible_port ansible_ssh_host ansible_ssh_port \
    ansible_ssh_user ansible_user";
const SUPPLY: &str =
    "give it a value in the runbook: with `let`, `param`, or a file of variables, as in vars=\"vars.yml\"";

/// A variable of the runbook.
pub(crate) struct RunbookValue<'a> {
    pub name: &'a str,
    pub value: &'a Value,
    /// Whether it was set outside of any `on`, and so holds for all hosts.
    pub is_shared: bool,
}

/// Where the values of a template come from.
#[derive(Clone, Copy)]
pub(crate) struct Sources<'a> {
    pub inventory: &'a Inventory,
    pub node: &'a NodeName,
    /// The oldest first.
    pub values: &'a [RunbookValue<'a>],
    pub facts: &'a Facts,
}

pub(super) struct Variables<'a> {
    sources: Sources<'a>,
    pub role: Option<Arc<Role>>,
    /// Those of `vars=`; the last one wins.
    pub files: Vec<Arc<VariableFile>>,
    known: RefCell<foldhash::HashMap<View, HashMap<String, Data>>>,
    groups: OnceCell<Data>,
    hostvars: OnceCell<Data>,
    /// The hosts whose facts were asked for, and are not there.
    pub wanted_facts: RefCell<NodeSet>,
    pub has_read_secret: Cell<bool>,
}

fn is_among(names: &str, name: &str) -> bool {
    names.split_whitespace().any(|known| known == name)
}

fn refusal(why: String, help: &'static str) -> Data {
    Data::failing(Fault::refusal(why).with_help(help))
}

fn unknown(why: String) -> Data {
    Data::failing(Fault::new(FaultKind::Unknown, why))
}

impl<'a> Variables<'a> {
    pub fn new(sources: Sources<'a>) -> Variables<'a> {
        Variables {
            sources,
            role: None,
            files: Vec::new(),
            known: RefCell::default(),
            groups: OnceCell::new(),
            hostvars: OnceCell::new(),
            wanted_facts: RefCell::default(),
            has_read_secret: Cell::new(false),
        }
    }

    /// The result may be lazy.
    pub fn find(&self, view: &View, name: &str) -> Data {
        if let Some(known) = self.known.borrow().get(view).and_then(|names| names.get(name)) {
            return known.clone();
        }
        let value = match view {
            View::Own => self.look_for(view, self.sources.node, name),
            View::Hostvars(host) => self.look_for(view, host, name),
            View::Nothing => None,
        };
        let value = value.unwrap_or_else(|| match view {
            View::Hostvars(host) => Data::Undefined(format!("`{name}` of {host}").into()),
            _ => Data::Undefined(format!("`{name}`").into()),
        });
        let mut known = self.known.borrow_mut();
        known
            .entry(view.clone())
            .or_default()
            .insert(name.to_owned(), value.clone());
        value
    }

    pub fn of_host(&self, host: &NodeName, name: &str) -> Data {
        self.find(&View::Hostvars(host.clone()), name)
    }

    fn look_for(&self, view: &View, host: &NodeName, name: &str) -> Option<Data> {
        let inventory = TypedView(self.sources.inventory);
        let role = self.role.as_deref();
        let own_role = role.filter(|_| *view == View::Own);
        let files = self.files.iter().rev().filter(|_| *view == View::Own);
        let convert = |value: &Typed| self.convert(value, name, view);
        let set_by_play = || {
            let file = role?.set_elsewhere.get(name)?;
            Some(refusal(
                format!("`{name}` is also set by {file}, which quorate does not run"),
                SUPPLY,
            ))
        };
        let of_role = || {
            own_role?
                .vars
                .values
                .get(name)
                .map(|value| set_by_play().unwrap_or_else(|| convert(value)))
        };
        let of_files = || files.clone().find_map(|file| file.values.get(name)).map(convert);
        let of_other_role = || {
            let file = own_role?.other_defaults.get(name)?;
            Some(refusal(
                format!("`{name}` is a default of another role, in {file}"),
                "name that file with vars=",
            ))
        };
        let in_vault = || {
            let of_role = own_role.into_iter().flat_map(|role| [&role.vars, &role.defaults]);
            let mut locked = of_role
                .chain(files.clone().map(|file| &**file))
                .filter_map(|file| file.locked.as_deref());
            let file = inventory.locked_file().or_else(|| locked.next())?;
            Some(unknown(format!("`{name}`, which may be in the vault {file}")))
        };
        let merged = || {
            let of_project = own_role.into_iter().flat_map(|role| [&role.vars, &role.defaults]);
            let of_project = of_project
                .chain(files.clone().map(|file| &**file))
                .filter_map(|file| file.values.get(name));
            let of_inventory = inventory.variable(host, name);
            let tables = of_project
                .chain(of_inventory.as_deref())
                .filter(|value| value.is_table());
            (tables.count() > 1).then(|| convert(&Typed::Refused(MERGED.to_owned())))
        };
        self.of_runbook(host, name)
            .or_else(|| self.built_in(view, host, name))
            .or_else(|| inventory.0.ansible.merges_tables.then(merged)?)
            .or_else(of_role)
            .or_else(of_files)
            .or_else(set_by_play)
            .or_else(|| self.fact(host, name))
            .or_else(|| inventory.variable(host, name).map(|value| convert(&value)))
            .or_else(|| own_role?.defaults.values.get(name).map(convert))
            .or_else(of_other_role)
            .or_else(in_vault)
            .or_else(|| self.of_ansible(view, host, name))
    }

    fn of_runbook(&self, host: &NodeName, name: &str) -> Option<Data> {
        // In a template, `-` is a minus.
        let is_named = |value: &&RunbookValue<'_>| value.name.replace('-', "_") == name;
        let found = self.sources.values.iter().rfind(is_named)?;
        if !found.is_shared && host != self.sources.node {
            let why = format!("`{name}` of {host} is unknown: the runbook's `let` holds only for this host");
            return Some(refusal(
                why,
                "remove the `let`; templates get the usual facts and the inventory's variables of every host",
            ));
        }
        Some(match found.value.unsure() {
            Some(why) => unknown(format!("`${}`, which is unknown: {why}", found.name)),
            None => self.convert_value(found.value, name),
        })
    }

    /// What no variable can override.
    fn built_in(&self, view: &View, host: &NodeName, name: &str) -> Option<Data> {
        let inventory = TypedView(self.sources.inventory);
        let texts = |names: Vec<&str>| names.into_iter().map(Data::text).collect();
        let list_groups = || {
            let groups = inventory.groups().into_iter();
            Data::table(
                groups
                    .map(|group| (Key::from(group), texts(inventory.as_listed(group))))
                    .collect(),
            )
        };
        let list_hosts = || {
            let hosts = inventory.hosts().into_iter();
            Data::table(
                hosts
                    .map(|host| (Key::from(host.as_str()), Data::Host(host.clone())))
                    .collect(),
            )
        };
        Some(match name {
            "inventory_hostname" => Data::text(host.as_str()),
            "inventory_hostname_short" if host.as_str().parse::<core::net::IpAddr>().is_ok() => {
                Data::text(host.as_str())
            }
            "inventory_hostname_short" => Data::text(host.as_str().split('.').next()?),
            "groups" => self.groups.get_or_init(list_groups).clone(),
            "group_names" => texts(inventory.groups_of(host)),
            "hostvars" if *view == View::Own => self.hostvars.get_or_init(list_hosts).clone(),
            "hostvars" => refusal("`hostvars` within `hostvars` is not supported".to_owned(), SUPPLY),
            _ => return None,
        })
    }

    /// What Ansible would have, or might have, if the inventory does not set it.
    fn of_ansible(&self, view: &View, host: &NodeName, name: &str) -> Option<Data> {
        let inventory = self.sources.inventory;
        let is_own = *view == View::Own;
        let has_address = inventory
            .node(host.as_str())
            .is_some_and(|node| node.address.is_some());
        match name {
            "ansible_host" if is_own || has_address || !inventory.is_from_ansible() => {
                Some(Data::text(inventory.address(host)))
            }
            "ansible_managed" if is_own => Some(match &inventory.ansible.managed {
                Some(text) => self.convert(text, name, view),
                None => Data::text("Ansible managed"),
            }),
            _ if !is_own && is_among(OF_LOGINS, name) => None,
            _ if name.starts_with("ansible_") || is_among(OF_PLAYS, name) => Some(refusal(
                format!("quorate does not have Ansible's `{name}`"),
                SUPPLY,
            )),
            _ => None,
        }
    }

    fn fact(&self, host: &NodeName, name: &str) -> Option<Data> {
        let short = name.strip_prefix("ansible_")?;
        let is_injected = is_among(FACT_NAMES, short) && !self.sources.inventory.ansible.hides_facts;
        if short != "facts" && !is_injected {
            return None;
        }
        let facts = match self.sources.facts.get(host) {
            Some(Ok(facts)) => facts.to_table(),
            // Ansible has only the inventory for such a host.
            Some(Err(_)) if TypedView(self.sources.inventory).variable(host, name).is_some() => return None,
            Some(Err(why)) => {
                let why = format!("`{name}` of {host} cannot be read: {why}");
                return Some(refusal(
                    why,
                    "while that host is down, set this variable for it in the inventory",
                ));
            }
            // The rendering goes on to find out whose facts it needs, and is then thrown away.
            None => {
                self.wanted_facts.borrow_mut().insert(host.clone());
                HostFacts::example().to_table()
            }
        };
        Some(match short {
            "facts" => Data::Facts(facts),
            _ => self.fact_in(&facts, short).unwrap_or_else(Data::failing),
        })
    }

    pub fn fact_in(&self, facts: &Table, name: &str) -> Outcome<Data> {
        let missing = || Fault::refusal(format!("quorate does not have the fact `{name}`")).with_help(SUPPLY);
        facts.get(&Key::from(name)).cloned().ok_or_else(missing)
    }

    pub fn note_if_secret(&self, name: &str, value: &Data) {
        let secrets = self.sources.inventory.secrets();
        let is_secret = |text: &str| secrets.occur_in(text) || !secrets.parts_of(name, text).is_empty();
        let is_new = !self.has_read_secret.get()
            && match value {
                Data::Text(text, _) => is_secret(text),
                Data::Int(number) => is_secret(&number.to_string()),
                _ => false,
            };
        if is_new {
            self.has_read_secret.set(true);
        }
    }

    /// `name` is that of the variable, or of the nearest key in it.
    fn convert(&self, value: &Typed, name: &str, view: &View) -> Data {
        let data = match value {
            Typed::Null => Data::None,
            Typed::Bool(holds) => Data::Bool(*holds),
            Typed::Number(digits) => read_number(digits)
                .unwrap_or_else(|| refusal(format!("`{name}` is too large"), "put it in quotes")),
            Typed::Text(text) => Data::text(text.as_str()),
            Typed::Date(text) => Data::Date(text.as_str().into()),
            Typed::Template(text) => Data::Lazy(Rc::new(Lazy {
                name: name.into(),
                template: text.as_str().into(),
                view: view.clone(),
                is_open: Cell::new(false),
                value: OnceCell::new(),
            })),
            Typed::List(items) => items.iter().map(|item| self.convert(item, name, view)).collect(),
            Typed::Table(entries) => {
                let entry = |(key, value): &(Typed, Typed)| {
                    let key = self.convert(key, "", view);
                    Ok((
                        key.as_key()?,
                        self.convert(value, key.as_text().unwrap_or(name), view),
                    ))
                };
                entries
                    .iter()
                    .map(entry)
                    .collect::<Outcome<Table>>()
                    .map_or_else(Data::failing, Data::table)
            }
            Typed::Secret(inner) => {
                self.has_read_secret.set(true);
                // The inventory does not know the vaults of a role, and a host may print their values, too.
                if let Typed::Text(text) = &**inner {
                    self.sources.inventory.secrets().learn_from_vault(name, text);
                }
                self.convert(inner, name, view)
            }
            Typed::Unknown(what) => unknown(format!("`{name}`, which is {what}")),
            Typed::Refused(what) => Data::failing(Fault::refusal(format!("`{name}` is {what}"))),
        };
        self.note_if_secret(name, &data);
        data
    }

    fn convert_value(&self, value: &Value, name: &str) -> Data {
        let of_row = |row: &Row| {
            let cells = row.columns.iter().zip(&row.cells);
            let entries = cells.map(|(column, cell)| {
                (
                    Key::from(&*column.name.replace('-', "_")),
                    self.convert_value(cell, &column.name),
                )
            });
            Data::table(entries.collect())
        };
        let measured = |text: &str| Data::Text(text.into(), TextKind::Measured);
        let data = match value {
            Value::Int(number) => Data::Int((*number).into()),
            Value::Number(digits) => read_number(digits).unwrap_or_else(|| measured(digits)),
            Value::Bool(holds) => Data::Bool(*holds),
            Value::Truth(truth) => Data::Bool(*truth == Truth::Yes),
            Value::Text(text) if text.contains(LOST_SECRET) => {
                unknown(format!("`{name}`, a secret that the resume cannot read again"))
            }
            Value::Secret(secret) => {
                self.has_read_secret.set(true);
                measured(secret.reveal())
            }
            Value::Node(node) => Data::text(node.as_str()),
            Value::Nodes(nodes) => nodes.iter().map(|node| Data::text(node.as_str())).collect(),
            Value::List(items) => items.iter().map(|item| self.convert_value(item, name)).collect(),
            Value::Table(table) => table.rows.iter().map(of_row).collect(),
            Value::Row(row) => of_row(row),
            other => measured(&other.to_string()),
        };
        self.note_if_secret(name, &data);
        data
    }
}

fn read_number(digits: &str) -> Option<Data> {
    if digits.contains(['.', 'e', 'E']) {
        return digits.parse().ok().map(Data::Float);
    }
    digits.parse().ok().map(Data::Int)
}
