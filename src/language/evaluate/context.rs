use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::hash::{BuildHasher, Hash, Hasher};
use std::rc::Rc;
use std::sync::Arc;

use foldhash::quality::FixedState;

use super::{Mask, Measured};
use crate::check::Program;
use crate::inventory::{Inventory, NodeName, NodeSet, WITHOUT_NODES};
use crate::value::{Row, Value};

/// All that evaluation reads.
#[derive(Clone, Copy)]
pub struct Context<'a> {
    /// The checked program.
    pub program: &'a Program,
    /// The inventory as written.
    pub inventory: &'a Inventory,
    /// Groups as this run's joins and leaves have changed them.
    pub groups: &'a Groups,
    /// Members that this run has out, and whose rows tell nothing to the asker.
    pub masks: &'a [Mask],
    /// What has been measured for the statement at hand.
    pub measured: &'a Measured,
}

/// Who is in which group: the inventory's groups, and what this run has changed.
#[derive(Debug, Clone, Default)]
pub struct Groups {
    changed: BTreeMap<String, NodeSet>,
    key: OnceCell<String>,
}

impl Groups {
    /// The nodes of a group now.
    pub fn of<'a>(&'a self, inventory: &'a Inventory, group: &str) -> Option<&'a NodeSet> {
        self.changed.get(group).or_else(|| inventory.group(group))
    }

    /// The nodes of `--without`.
    pub fn without<'a>(&'a self, inventory: &'a Inventory) -> &'a NodeSet {
        self.changed.get(WITHOUT_NODES).unwrap_or(&inventory.without)
    }

    /// A resume may add to these nodes, and replays the steps before it as they were.
    pub fn set_without(&mut self, nodes: NodeSet) {
        self.changed.insert(WITHOUT_NODES.to_owned(), nodes);
        self.key.take();
    }

    /// Puts a node into a group.
    pub fn join(&mut self, inventory: &Inventory, group: &str, node: NodeName) {
        let mut nodes = self.of(inventory, group).cloned().unwrap_or_default();
        nodes.insert(node);
        self.changed.insert(group.to_owned(), nodes);
        self.key.take();
    }

    /// Takes a node out of a group.
    pub fn leave(&mut self, inventory: &Inventory, group: &str, node: &NodeName) {
        let mut nodes = self.of(inventory, group).cloned().unwrap_or_default();
        nodes.remove(node);
        self.changed.insert(group.to_owned(), nodes);
        self.key.take();
    }

    /// The changed groups as a text, for the keys of caches.
    pub fn key(&self) -> &str {
        self.key.get_or_init(|| {
            let groups = self.changed().map(|(group, nodes)| format!(" {group}={nodes}"));
            groups.collect()
        })
    }

    /// The groups that differ from the inventory's, as they are now.
    pub fn changed(&self) -> impl Iterator<Item = (&str, &NodeSet)> {
        self.changed.iter().map(|(group, nodes)| (group.as_str(), nodes))
    }
}

/// Where a command would run.
#[derive(Debug, Clone, PartialEq, Eq, Default, Hash)]
pub enum ExecutionTarget {
    /// Outside any `on`.
    #[default]
    Nowhere,
    /// In `locally`.
    Local,
    /// On this node.
    Node(NodeName),
}

impl ExecutionTarget {
    /// The node in hand.
    pub fn node(&self) -> Option<&NodeName> {
        match self {
            ExecutionTarget::Node(node) => Some(node),
            ExecutionTarget::Nowhere | ExecutionTarget::Local => None,
        }
    }
}

/// What a name means at one place of the script.
#[derive(Debug, Clone, Default)]
pub struct Frame {
    /// The module whose names are seen.
    pub module: Rc<str>,
    /// The variables.
    pub scope: Scope,
    /// The node in hand.
    pub place: ExecutionTarget,
    /// The row that a condition of `where` or `have` looks at.
    pub row: Option<Arc<Row>>,
    /// The node that a `where` of a set of nodes looks at: its variables are names.
    pub subject: Option<NodeName>,
    /// The user of an enclosing `on`, unless that is root.
    pub user: Option<Arc<str>>,
}

/// The variable for the members that are down together. No script can write this name.
pub(super) const DOWN_TOGETHER: &str = "down together";

impl Frame {
    /// A fresh frame: the body of a verb, guard, fact or hook sees only what it is given.
    pub fn fresh(module: &str, place: ExecutionTarget) -> Frame {
        Frame {
            module: module.into(),
            place,
            ..Frame::default()
        }
    }

    /// The fresh frame of a verb, guard or fact that is called here.
    pub fn calling(&self, module: &str) -> Frame {
        Frame {
            user: self.user.clone(),
            ..Frame::fresh(module, self.place.clone())
        }
    }

    /// Enters an `on`, which may name a user.
    pub fn switch_user(&mut self, user: Option<&str>) {
        if let Some(user) = user {
            self.user = (user != "root").then(|| user.into());
        }
    }

    /// The same place with one more variable.
    #[must_use]
    pub fn with(&self, name: &str, value: Value) -> Frame {
        let mut frame = self.clone();
        frame.scope = frame.scope.with(name, value);
        frame
    }

    /// The same place, where a guard that is asked about losing the node must also do without `others`.
    pub fn losing_also(&self, others: &NodeSet) -> Frame {
        match self
            .place
            .node()
            .filter(|node| others.iter().any(|it| it != *node))
        {
            Some(node) => {
                let mut all = others.clone();
                all.insert(node.clone());
                self.with(DOWN_TOGETHER, Value::Nodes(all))
            }
            None => self.clone(),
        }
    }

    /// The same place, looking at a row: its columns are names, and it is `$it`.
    #[must_use]
    pub fn looking_at(&self, row: Arc<Row>) -> Frame {
        let mut frame = self.with("it", Value::Row(Arc::clone(&row)));
        frame.row = Some(row);
        frame
    }
}

/// The variables of a place, newest first; cheap to clone, and a clone keeps what it has.
#[derive(Debug, Clone, Default)]
pub struct Scope(Option<Rc<Binding>>);

#[derive(Debug)]
struct Binding {
    name: String,
    value: Option<Value>,
    older: Scope,
    /// Of this variable and all older ones.
    fingerprint: OnceCell<u64>,
}

impl Hash for Scope {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        let fingerprint = self.0.as_ref().map(|binding| {
            *binding.fingerprint.get_or_init(|| {
                let mut hasher = FixedState::default().build_hasher();
                (&binding.name, &binding.older).hash(&mut hasher);
                if let Some(value) = &binding.value {
                    value.fingerprint(&mut hasher);
                }
                hasher.finish()
            })
        });
        fingerprint.hash(hasher);
    }
}

impl Hash for Frame {
    fn hash<H: Hasher>(&self, hasher: &mut H) {
        // The row is in the scope as well, as `$it`.
        (
            &self.module,
            &self.scope,
            &self.place,
            self.row.is_some(),
            &self.subject,
            &self.user,
        )
            .hash(hasher);
    }
}

impl Scope {
    /// This scope with one more variable.
    #[must_use]
    pub fn with(&self, name: &str, value: Value) -> Scope {
        self.bind(name, Some(value))
    }

    fn bind(&self, name: &str, value: Option<Value>) -> Scope {
        Scope(Some(Rc::new(Binding {
            name: name.to_owned(),
            value,
            older: self.clone(),
            fingerprint: OnceCell::new(),
        })))
    }

    /// The variables that have a value, the oldest first.
    pub fn variables(&self) -> Vec<(&str, &Value)> {
        let bindings = std::iter::successors(self.0.as_ref(), |it| it.older.0.as_ref());
        let mut all = Vec::from_iter(bindings.filter_map(|it| Some((it.name.as_str(), it.value.as_ref()?))));
        all.reverse();
        all
    }

    /// The value of a variable.
    pub fn get(&self, name: &str) -> Option<&Value> {
        self.find(name)?.as_ref()
    }

    pub(super) fn find(&self, name: &str) -> Option<&Option<Value>> {
        let mut scope = self;
        while let Some(binding) = &scope.0 {
            if binding.name == name {
                return Some(&binding.value);
            }
            scope = &binding.older;
        }
        None
    }
}
