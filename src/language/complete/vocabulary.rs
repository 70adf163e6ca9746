use std::sync::Arc;

use super::secrets::holds_secret;
use crate::check::{ParameterDefinition, Program};
use crate::diagnostic::nearest;
use crate::inventory::Inventory;
use crate::library::FILTERS;
use crate::library::is_private_name;
use crate::syntax::KEYWORDS;
use crate::value::{Column, Type};

/// The names that mean something to a session, and what they mean.
#[derive(Clone)]
pub struct Vocabulary {
    program: Arc<Program>,
    inventory: Arc<Inventory>,
    /// The session's own values.
    variables: Vec<(String, Type)>,
}

/// One thing that a name means.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Meaning {
    /// What kind of thing it is.
    pub kind: MeaningKind,
    /// Its name, parameters and type.
    pub head: String,
    /// What is said of it.
    pub body: Vec<String>,
}

/// What a name can stand for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MeaningKind {
    /// A verb.
    Verb,
    /// A guard.
    Guard,
    /// A fact.
    Fact,
    /// A service.
    Service,
    /// A filter of pipelines.
    Filter,
    /// A word that begins a statement.
    Keyword,
    /// A group or a node of the inventory.
    Nodes,
    /// A value with a name.
    Value,
}

impl Meaning {
    fn new(kind: MeaningKind, head: String, body: Vec<String>) -> Meaning {
        Meaning { kind, head, body }
    }
}

impl Vocabulary {
    /// The names of a program and an inventory, and of values.
    pub fn new(
        program: Arc<Program>,
        inventory: Arc<Inventory>,
        variables: Vec<(String, Type)>,
    ) -> Vocabulary {
        Vocabulary {
            program,
            inventory,
            variables,
        }
    }

    /// The nodes and groups.
    pub fn inventory(&self) -> &Inventory {
        &self.inventory
    }

    /// The verbs.
    pub fn verbs(&self) -> Vec<&str> {
        self.program
            .all_verbs()
            .into_iter()
            .filter(|verb| !is_private_name(&verb.module, &verb.name))
            .map(|verb| verb.name.as_str())
            .collect()
    }

    /// The guards.
    pub fn guards(&self) -> Vec<&str> {
        self.program
            .all_guards()
            .into_iter()
            .filter(|guard| !is_private_name(&guard.module, &guard.name))
            .map(|guard| guard.name.as_str())
            .collect()
    }

    /// The facts.
    pub fn facts(&self) -> Vec<&str> {
        self.program
            .all_facts()
            .into_iter()
            .filter(|fact| !is_private_name(&fact.module, &fact.name))
            .map(|fact| fact.name.as_str())
            .collect()
    }

    /// The services.
    pub fn services(&self) -> Vec<&str> {
        self.program
            .all_services()
            .into_iter()
            .map(|service| service.name.as_str())
            .collect()
    }

    /// The module of a service and the group of its hosts, also where only the inventory's groups suggest the module.
    pub fn home_of(&self, service: &str) -> Option<(&str, &str)> {
        let services = self.program.all_services();
        let service = services.into_iter().find(|known| known.name == service)?;
        Some((&service.module, &service.group))
    }

    /// The filters of pipelines.
    pub fn filters(&self) -> Vec<&str> {
        FILTERS.iter().map(|filter| filter.name).collect()
    }

    /// The values with a name, and their types.
    pub fn variables(&self) -> &[(String, Type)] {
        &self.variables
    }

    /// What a verb, guard or fact may be given.
    pub fn parameters(&self, name: &str) -> &[ParameterDefinition] {
        let module = &self.program.module;
        if let Some(verb) = self.program.verb(module, name) {
            &verb.parameters
        } else if let Some(guard) = self.program.guard(module, name) {
            &guard.parameters
        } else {
            self.program
                .fact(module, name)
                .map_or(&[], |fact| &fact.parameters)
        }
    }

    /// The columns of the table that a text before a `|` gives, as far as its first name tells.
    pub fn columns(&self, pipeline: &str) -> Vec<String> {
        let source = pipeline.rsplit('|').next_back().unwrap_or(pipeline);
        let source = source
            .rsplit(['=', '(', '<', '\n', ';'])
            .next()
            .unwrap_or(source)
            .trim();
        let first = source.split_whitespace().last().unwrap_or_default();
        let kind = match first.strip_prefix('$') {
            Some(name) => self
                .variables
                .iter()
                .find(|(known, _)| known == name)
                .map(|(_, kind)| kind),
            None => self
                .program
                .fact(&self.program.module, first)
                .map(|fact| &fact.kind),
        };
        columns_of(kind).map(|column| column.name.clone()).collect()
    }

    /// The fields of `$name`.
    pub fn fields(&self, name: &str) -> Vec<String> {
        if name == "node" {
            let names = self.inventory.variable_names().map(str::to_owned);
            return std::iter::once("name".to_owned()).chain(names).collect();
        }
        let kind = self
            .variables
            .iter()
            .find(|(known, _)| known == name)
            .map(|(_, kind)| kind);
        columns_of(kind).map(|column| column.name.clone()).collect()
    }

    /// Whether a text gives a secret in plain letters, so that it is kept nowhere.
    pub fn holds_secret(&self, text: &str) -> bool {
        holds_secret(text, &self.program)
    }

    /// What a name means; `None` for one that means nothing.
    pub fn describe(&self, name: &str) -> Option<String> {
        let write = |meaning: Meaning| {
            let body: String = meaning.body.iter().map(|line| format!("  {line}\n")).collect();
            format!("{}\n{body}", meaning.head)
        };
        let parts: Vec<String> = self.explain(name).into_iter().map(write).collect();
        (!parts.is_empty()).then(|| parts.join("\n"))
    }

    /// All that a name may mean, each by itself.
    pub fn explain(&self, name: &str) -> Vec<Meaning> {
        let module = &self.program.module;
        let mut found = Vec::new();
        if let Some(verb) = self.program.verb(module, name) {
            let cannot = if verb.irreversible {
                "; cannot be undone"
            } else {
                ""
            };
            let head = format!("verb {}{}{cannot}", verb.name, write_parameters(&verb.parameters));
            found.push(entry(MeaningKind::Verb, &head, &verb.module, verb.doc.as_ref()));
        }
        if let Some(guard) = self.program.guard(module, name) {
            let head = format!("guard {}{}", guard.name, write_parameters(&guard.parameters));
            found.push(entry(
                MeaningKind::Guard,
                &head,
                &guard.module,
                guard.doc.as_ref(),
            ));
        }
        if let Some(fact) = self.program.fact(module, name) {
            let head = format!(
                "fact {}{}: {}",
                fact.name,
                write_parameters(&fact.parameters),
                fact.kind
            );
            found.push(entry(MeaningKind::Fact, &head, &fact.module, fact.doc.as_ref()));
        }
        if let Some(service) = self.program.service(module, name) {
            let budget = service
                .budget
                .as_ref()
                .map(|budget| format!("; may lose {}", budget.node));
            let head = format!(
                "service {}, on {}{}",
                service.name,
                service.group,
                budget.unwrap_or_default()
            );
            let (module, doc) = (&service.module, service.doc.as_ref());
            found.push(entry(MeaningKind::Service, &head, module, doc));
        }
        if let Some(filter) = FILTERS.iter().find(|filter| filter.name == name) {
            let mut body = vec![filter.says.to_owned()];
            for (pipeline, gives) in filter.examples.iter().take(2) {
                body.push(format!("{pipeline}  →  {}", gives.replace('\n', " ⏎ ")));
            }
            found.push(Meaning::new(
                MeaningKind::Filter,
                format!("filter | {name}"),
                body,
            ));
        }
        if let Some((_, says)) = KEYWORDS.iter().find(|(word, _)| *word == name) {
            let body = vec![(*says).to_owned()];
            found.push(Meaning::new(MeaningKind::Keyword, name.to_owned(), body));
        }
        if let Some(nodes) = self.inventory.group(name) {
            let body = vec![nodes.to_string()];
            found.push(Meaning::new(MeaningKind::Nodes, format!("group {name}"), body));
        }
        if let Some(node) = self.inventory.node(name) {
            let address = node
                .address
                .as_ref()
                .map(|address| format!(", reached as {address}"));
            let head = format!("node {name}{}", address.unwrap_or_default());
            let variables = self.inventory.shown_variables(&node.name).into_iter();
            let body = variables.map(|(variable, value)| format!("{variable} = {value}"));
            found.push(Meaning::new(MeaningKind::Nodes, head, body.collect()));
        }
        let bare = name.strip_prefix('$').unwrap_or(name);
        if let Some((_, kind)) = self.variables.iter().find(|(known, _)| known == bare) {
            let head = format!("${bare}: {kind}");
            found.push(Meaning::new(MeaningKind::Value, head, Vec::new()));
        }
        found
    }

    /// The name that was meant by one that means nothing.
    pub fn nearest(&self, name: &str) -> Option<&str> {
        let known = self
            .verbs()
            .into_iter()
            .chain(self.guards())
            .chain(self.facts())
            .chain(self.services());
        let known = known
            .chain(self.filters())
            .chain(KEYWORDS.iter().map(|(word, _)| *word));
        nearest(name, known.chain(self.inventory.group_names()))
    }
}

/// The columns of a table or row.
fn columns_of(kind: Option<&Type>) -> impl Iterator<Item = &Column> {
    let columns = match kind {
        Some(Type::Table(columns) | Type::Row(columns)) => columns.as_slice(),
        _ => &[],
    };
    columns.iter()
}

fn entry(kind: MeaningKind, head: &str, module: &str, doc: Option<&String>) -> Meaning {
    let from = if module.is_empty() {
        "declared here"
    } else {
        module
    };
    let doc = doc.map_or("", String::as_str);
    let doc = doc.replace(" without `losing`", " without the hosts in `losing`");
    // Whoever shows a paragraph breaks it at the width of the screen.
    let paragraphs = doc.split("\n\n").filter(|it| !it.is_empty());
    let paragraphs = Vec::from_iter(paragraphs.map(|it| it.replace('\n', " ")));
    let body = paragraphs.join("\n\n").lines().map(str::to_owned).collect();
    Meaning::new(kind, format!("{head}  ({from})"), body)
}

fn write_parameters(parameters: &[ParameterDefinition]) -> String {
    let written = parameters.iter().map(|parameter| {
        let default = parameter.default.as_ref();
        let default = default.map(|value| format!(" = {}", crate::evaluate::describe(&value.node)));
        format!(
            "{}: {}{}",
            parameter.name,
            parameter.kind,
            default.unwrap_or_default()
        )
    });
    let written: Vec<String> = written.collect();
    match written.is_empty() {
        true => String::new(),
        false => format!("({})", written.join(", ")),
    }
}
