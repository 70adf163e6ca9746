//! What the names in a template mean. A value is only made when it is asked for, since `hostvars` has all of the inventory.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, OnceLock};

use minijinja::value::{Enumerator, Object, ValueKind};
use minijinja::{Environment, Error, ErrorKind, Value as Data};

use super::{as_jinja_reads, with_line_ends};
use crate::inventory::{ALL_NODES, Inventory, NodeName, Typed, TypedView};
use crate::value::{Row, Value};

/// How many variables may be defined by each other in a row.
const LONGEST_CHAIN: usize = 32;

#[derive(Debug)]
pub(super) struct Variables {
    pub environment: Environment<'static>,
    inventory: Arc<Inventory>,
    /// Those of the runbook, or why one is unknown. In a template, `-` is a minus, so their names have `_`.
    own: BTreeMap<String, Result<Data, String>>,
    /// The first unknown one that was asked for.
    pub unmeasured: OnceLock<String>,
    groups: OnceLock<Data>,
    /// The variables whose own templates are being rendered.
    open: Mutex<Vec<(NodeName, String)>>,
}

impl Variables {
    pub fn new(
        environment: Environment<'static>,
        inventory: Arc<Inventory>,
        values: &[(&str, &Value)],
    ) -> Arc<Variables> {
        let convert = |(name, value): &(&str, &Value)| {
            let data = match value.unsure() {
                Some(why) => Err(format!("`${name}`, which is unknown: {why}")),
                None => Ok(to_data(value)),
            };
            (name.replace('-', "_"), data)
        };
        Arc::new(Variables {
            environment,
            inventory,
            own: values.iter().map(convert).collect(),
            unmeasured: OnceLock::new(),
            groups: OnceLock::new(),
            open: Mutex::default(),
        })
    }

    pub fn of(self: &Arc<Self>, node: &NodeName) -> Data {
        Data::from_object(HostVariables(self.clone(), node.clone()))
    }

    fn find(self: &Arc<Self>, node: &NodeName, name: &str) -> Option<Data> {
        match self.own.get(name) {
            Some(Ok(data)) => return Some(data.clone()),
            Some(Err(why)) => return Some(invalid(self.unmeasured.get_or_init(|| why.clone()).clone())),
            None => {}
        }
        match TypedView(&self.inventory).variable(node, name) {
            Some(Typed::Text(text)) => Some(Data::from(text)),
            Some(Typed::Withheld(what)) => Some(invalid(format!("`{name}` is {what}"))),
            Some(Typed::Json(json)) => Some(self.read(node, name, json)),
            None => self.find_built_in(node, name),
        }
    }

    fn find_built_in(self: &Arc<Self>, node: &NodeName, name: &str) -> Option<Data> {
        let inventory = &self.inventory;
        Some(match name {
            "inventory_hostname" | "node" => Data::from(node.as_str()),
            "inventory_hostname_short" => Data::from(node.as_str().split('.').next()?),
            "ansible_host" => Data::from(inventory.address(node)),
            "ansible_managed" => Data::from("Ansible managed"),
            "cluster" => Data::from(inventory.name.as_str()),
            "hostvars" => Data::from_object(AllHosts(self.clone())),
            "groups" => self.groups.get_or_init(|| list_groups(inventory)).clone(),
            "group_names" => {
                let own = inventory.groups().filter(|(_, nodes)| nodes.contains(node));
                let names = own.map(|(name, _)| name);
                names.filter(|it| !["all", ALL_NODES].contains(it)).collect()
            }
            _ => return None,
        })
    }

    /// The value of a variable of the inventory, with the templates in it rendered.
    fn read(self: &Arc<Self>, node: &NodeName, name: &str, json: &str) -> Data {
        let data = serde_json::from_str(json).unwrap_or_else(|error| invalid(format!("`{name}`: {error}")));
        let open = || self.open.lock().unwrap_or_else(|it| it.into_inner());
        let key = (node.clone(), name.to_owned());
        // One entry of a table may refer to another.
        if open().contains(&key) || open().len() > LONGEST_CHAIN {
            return map_templates(data, &|_| invalid(format!("`{name}` is defined by itself")));
        }
        open().push(key);
        let data = map_templates(data, &|text| {
            self.expand(node, text).unwrap_or_else(|error| {
                let why = error.detail().map_or(error.kind().to_string(), str::to_owned);
                invalid(format!("`{name}` is `{text}`: {why}"))
            })
        });
        open().pop();
        data
    }

    /// A text that is one expression keeps the type of its value.
    fn expand(self: &Arc<Self>, node: &NodeName, text: &str) -> Result<Data, Error> {
        let inner = text.strip_prefix("{{").and_then(|it| it.strip_suffix("}}"));
        if let Some(Ok(expression)) = inner.map(|it| self.environment.compile_expression(it)) {
            let data = expression.eval(self.of(node))?;
            if !data.is_undefined() {
                return Ok(data);
            }
        }
        let rendered = self
            .environment
            .render_str(&as_jinja_reads(text), self.of(node))?;
        Ok(Data::from(with_line_ends(rendered, text)))
    }
}

#[derive(Debug)]
struct HostVariables(Arc<Variables>, NodeName);

impl Object for HostVariables {
    fn get_value(self: &Arc<Self>, key: &Data) -> Option<Data> {
        self.0.find(&self.1, key.as_str()?)
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        let names = TypedView(&self.0.inventory).names(&self.1);
        Enumerator::Values(names.into_iter().map(Data::from).collect())
    }
}

#[derive(Debug)]
struct AllHosts(Arc<Variables>);

impl Object for AllHosts {
    fn get_value(self: &Arc<Self>, key: &Data) -> Option<Data> {
        Some(self.0.of(&self.0.inventory.node(key.as_str()?)?.name))
    }

    fn enumerate(self: &Arc<Self>) -> Enumerator {
        let names = TypedView(&self.0.inventory).as_listed("all");
        Enumerator::Values(names.into_iter().map(Data::from).collect())
    }
}

fn list_groups(inventory: &Inventory) -> Data {
    let names = ["all"].into_iter().chain(inventory.group_names());
    let names = names.filter(|name| *name != ALL_NODES);
    Data::from_pairs(names.map(|name| (name, Data::from_iter(TypedView(inventory).as_listed(name)))))
}

/// A value that is an error wherever it is used.
fn invalid(why: String) -> Data {
    Data::from(Error::new(ErrorKind::InvalidOperation, why))
}

fn map_templates(data: Data, render: &dyn Fn(&str) -> Data) -> Data {
    let items = || data.try_iter().into_iter().flatten();
    let entry = |key: &Data| map_templates(data.get_item(key).unwrap_or_default(), render);
    match (data.kind(), data.as_str()) {
        (_, Some(text)) if text.contains("{{") || text.contains("{%") => render(text),
        (ValueKind::Seq, _) => items().map(|it| map_templates(it, render)).collect(),
        (ValueKind::Map, _) => Data::from_pairs(items().map(|key| (key.clone(), entry(&key)))),
        _ => data,
    }
}

fn to_data(value: &Value) -> Data {
    let of_row = |row: &Row| {
        let names = row.columns.iter().map(|it| it.name.replace('-', "_"));
        Data::from_pairs(names.zip(row.cells.iter().map(to_data)))
    };
    match value {
        Value::Int(number) => Data::from(*number),
        Value::Bool(yes) => Data::from(*yes),
        Value::Truth(truth) => Data::from(*truth == crate::value::Truth::Yes),
        Value::Secret(secret) => Data::from(secret.reveal()),
        Value::Unknown(why) => invalid(why.to_string()),
        Value::Nodes(nodes) => nodes.iter().map(NodeName::as_str).collect(),
        Value::List(items) => items.iter().map(to_data).collect(),
        Value::Table(table) => table.rows.iter().map(of_row).collect(),
        Value::Row(row) => of_row(row),
        other => Data::from(other.to_string()),
    }
}
