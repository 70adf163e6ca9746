use super::checker::{Checker, RowNames};
use super::collect::Found;
use super::empty_values::note_excluded_nodes;
use super::error::{NameError, NodeError, TypeError};
use super::fit::{fits, name_type};
use super::lints::Misreading;
use super::symbol_table::Definition;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{Inventory, NodeSet};
use crate::library::{CLUSTERS, Shipped};
use crate::messages;
use crate::syntax::{ArithmeticOperator, Expression, NodeExpression};
use crate::value::Type;

impl Checker<'_, '_> {
    /// Checks a written set of nodes; gives the set where it is known before the run.
    pub(super) fn node_set(&mut self, written: &Spanned<NodeExpression>) -> Option<NodeSet> {
        let at = written.span;
        match &written.node {
            NodeExpression::Name(name) => self.named_set(name, at),
            NodeExpression::Folded(text) | NodeExpression::Quoted(text) => self.read_set(text, at),
            NodeExpression::Value(variable) => {
                let kind = self.variable(variable);
                self.expect_nodes(&kind, at);
                None
            }
            NodeExpression::Expression(expression) => {
                let kind = self.infer(expression);
                self.expect_nodes(&kind, at);
                match &expression.node {
                    Expression::Name(name) => self.group_set(name),
                    _ => None,
                }
            }
            NodeExpression::Combined {
                left,
                operator,
                right,
            } => {
                if *operator == ArithmeticOperator::Subtract {
                    note_excluded_nodes(self, right);
                }
                // Large sets are put together once, however often a script writes them.
                let key = key_of(&written.node).map(|key| format!("{}: {key}", self.module));
                if let Some(known) = key.as_ref().and_then(|key| self.sets.get(key)) {
                    return known.clone();
                }
                let (left, right) = (self.node_set(left), self.node_set(right));
                let (left, right) = (left?, right?);
                let set = match operator {
                    ArithmeticOperator::Subtract => left.difference(&right),
                    ArithmeticOperator::Intersect => left.intersection(&right),
                    _ => left.union(&right),
                };
                if let Some(key) = key {
                    self.sets.insert(key, Some(set.clone()));
                }
                Some(set)
            }
            NodeExpression::Where { nodes, condition } => {
                self.node_set(nodes);
                let mark = self.scope.mark();
                self.rows.push(RowNames::Node);
                self.lend("it", Type::Node, at);
                self.condition(condition);
                self.rows.pop();
                self.scope.close(mark);
                None
            }
        }
    }

    /// Whether a bare name could be a column of the current row, or a variable of the current node.
    pub(super) fn is_column(&self, name: &str) -> bool {
        let is_other =
            self.declared.facts.get(&self.module, name).is_some() || self.inventory.group(name).is_some();
        !is_other || self.row_name(name).is_some()
    }

    fn expect_nodes(&mut self, kind: &Type, at: Span) {
        if fits(kind, &Type::Nodes) && *kind != Type::Secret {
            return;
        }
        let help = match kind {
            Type::Table(_) => Some("select the column that holds the nodes: `(… | get host)`".to_owned()),
            Type::Row(_) => Some("select the column that holds the node: `$row.host`".to_owned()),
            _ => None,
        };
        self.findings.push(TypeError::WrongType {
            what: "the target of `on`".to_owned(),
            wanted: "nodes".to_owned(),
            given: name_type(kind),
            at,
            help,
        });
    }

    /// The nodes of the group that is called so here.
    fn group_set(&self, name: &str) -> Option<NodeSet> {
        self.inventory
            .group(self.declared.group(&self.module, name))
            .cloned()
    }

    fn named_set(&mut self, name: &str, at: Span) -> Option<NodeSet> {
        let declared = self.declared;
        if let Found::One(index) = declared.facts.find(&self.module, name) {
            let kind = declared.facts.entries[index].item.kind.clone();
            self.refer(at, declared.facts.entries[index].span);
            self.call(Definition::Fact(index), at);
            self.expect_nodes(&kind, at);
            return None;
        }
        if let Some(set) = self.group_set(name) {
            return Some(set);
        }
        if let Some(node) = self.inventory.find(name) {
            return Some(std::iter::once(node).collect());
        }
        match declared.module_needs(&self.module, name) {
            true => self.miss_group(name, at),
            false => self.report_unknown_set(name, at),
        }
        None
    }

    /// Remembers a group that the inventory lacks: a module may speak of it where nobody asks for it.
    pub(super) fn miss_group(&mut self, name: &str, at: Span) {
        let name = Spanned::new(name.to_owned(), at);
        let user = self.place.definition;
        self.learned
            .missing_groups
            .push((user, self.module.clone(), name));
    }

    fn report_unknown_set(&mut self, name: &str, at: Span) {
        let facts = self.declared.facts.entries.iter();
        let known = self
            .inventory
            .group_names()
            .chain(self.inventory.nodes().map(|node| node.name.as_str()))
            .chain(
                facts
                    .filter(|fact| fits(&fact.item.kind, &Type::Nodes))
                    .map(|fact| fact.name.as_str()),
            );
        let needed_by = self
            .declared
            .module_groups
            .iter()
            .find(|(_, groups)| groups.contains(name));
        let help = if self.scope.get(name).is_some() {
            self.scope.take(name);
            Some(self.declared.hints.hint_for_node_variable(name, at))
        } else if let Some((module, _)) = needed_by {
            Some(format!(
                "the module `{module}` needs the group `{name}`; add it to the inventory (in an Ansible inventory, add `[{name}:children]` with the name of your existing group on the next line){}",
                hint_at_own_cluster(self.inventory, Some(module))
            ))
        } else if self.declared.services.get(&self.module, name).is_some() {
            Some(format!(
                "`{name}` is a service; `on` expects nodes, so name the nodes that run this service"
            ))
        } else {
            let mut groups = self.inventory.group_names();
            // `all` for `all_nodes`.
            let longer =
                groups.find(|group| group.strip_prefix(name).is_some_and(|rest| rest.starts_with('_')));
            Some(self.findings.nearest(name, known).or(longer).map_or_else(
                || {
                    let groups: Vec<&str> = self.inventory.group_names().take(8).collect();
                    let groups = super::findings::list_names(groups, "and");
                    format!(
                        "the available groups are {groups}{}",
                        hint_at_own_cluster(self.inventory, None)
                    )
                },
                |near| messages::did_you_mean(&near),
            ))
        };
        self.findings.push(NameError::UnknownGroup {
            cluster: self.inventory.name.clone(),
            name: name.to_owned(),
            at,
            help,
        });
    }

    /// The set that a text such as `node[1-3]` writes out; each of its nodes must be known.
    pub(super) fn read_set(&mut self, text: &str, at: Span) -> Option<NodeSet> {
        if let Some(known) = self.sets.get(text) {
            return known.clone();
        }
        let groups = |name: &str| {
            let name = self.declared.group(&self.module, name);
            self.inventory.named_set(name)
        };
        let read = match self.inventory.read_set(text, &groups) {
            Ok(read) => {
                if !read.strangers.is_within(&read.nodes) {
                    self.warn_misleading(Misreading::UnknownExclusion, at);
                }
                read.nodes
            }
            Err(error) => {
                self.findings.push(NodeError::BadNodes {
                    why: error.to_string(),
                    at,
                });
                return None;
            }
        };
        let mut known = NodeSet::default();
        let mut found = Vec::with_capacity(read.len());
        for name in &read {
            match self.inventory.find(name.as_str()) {
                Some(node) => found.push(node),
                None => {
                    self.report_unknown_node(name.as_str(), at);
                    return None;
                }
            }
        }
        if !found.is_empty() {
            known = found.into_iter().collect();
        }
        self.sets.insert(text.to_owned(), Some(known.clone()));
        Some(known)
    }

    pub(super) fn report_unknown_node(&mut self, name: &str, at: Span) {
        let known = self.inventory.nodes().map(|node| node.name.as_str());
        let help = suggest_range(name).or_else(|| self.findings.suggest(name, known));
        self.findings.push(NameError::UnknownNode {
            cluster: self.inventory.name.clone(),
            name: name.to_owned(),
            at,
            help,
        });
    }
}

/// What to write for `node1-5`, which is a name as it stands.
fn suggest_range(name: &str) -> Option<String> {
    let (from, to) = name.rsplit_once('-')?;
    let digits = from
        .trim_end_matches(|letter: char| letter.is_ascii_digit())
        .len();
    let (stem, from) = from.split_at(digits);
    let numbers: (u32, u32) = (from.parse().ok()?, to.parse().ok()?);
    let help = || format!("write a range in brackets: `{stem}[{from}-{to}]`");
    (!stem.is_empty() && numbers.0 < numbers.1).then(help)
}

/// A set of named and written sets as text; sets that hang on values have none.
fn key_of(written: &NodeExpression) -> Option<String> {
    match written {
        NodeExpression::Name(text) | NodeExpression::Folded(text) | NodeExpression::Quoted(text) => {
            Some(text.clone())
        }
        NodeExpression::Combined {
            left,
            operator,
            right,
        } => Some(format!(
            "({} {operator:?} {})",
            key_of(&left.node)?,
            key_of(&right.node)?
        )),
        _ => None,
    }
}

/// Who writes `--sim` alone may expect the cluster of the inventory beside the runbook, or one of the system
/// whose module the runbook uses.
pub(super) fn hint_at_own_cluster(inventory: &Inventory, module: Option<&str>) -> String {
    if !inventory.is_simulated {
        return String::new();
    }
    let example = module.and_then(|module| Shipped::find(CLUSTERS, module));
    let example = example.map_or_else(String::new, |cluster| {
        format!("; `--sim={}` simulates one", cluster.name)
    });
    format!("{example}; to simulate your own cluster, write `-i FILE --sim`")
}
