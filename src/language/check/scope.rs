use std::collections::HashMap;
use std::sync::Arc;

use super::argument_flow::ArgumentFlow;
use crate::diagnostic::Span;
use crate::value::Type;

/// A name that a script gives to a value.
#[derive(Debug, Clone)]
pub(super) struct Binding {
    pub(super) name: String,
    pub(super) kind: Type,
    pub(super) span: Span,
    pub(super) role: Role,
    pub(super) is_used: bool,
    /// Its words, where they are written in the script.
    pub(super) words: Option<Arc<Vec<String>>>,
    /// Its text, where that is written in the script.
    pub(super) text: Option<String>,
    /// Of the table of an `on`: its nodes, as they are written.
    pub(super) table_nodes: Option<String>,
    /// Of a parameter: its default, where that is a text.
    pub(super) default: Option<String>,
    pub(super) provenance: Provenance,
    /// Whether the author expects it to be empty at times: that is its default, or the runbook tests for it.
    pub(super) may_be_empty: bool,
    /// Where the innermost loop is written whose item has gone into it.
    pub(super) turn: Option<Span>,
}

impl Binding {
    /// A name of whose value nothing is known but its type.
    pub(super) fn new(name: &str, kind: Type, role: Role, span: Span) -> Binding {
        Binding {
            name: name.to_owned(),
            kind,
            span,
            role,
            is_used: role == Role::Given,
            words: None,
            text: None,
            default: None,
            table_nodes: None,
            provenance: Provenance::Measured,
            may_be_empty: false,
            turn: None,
        }
    }
}

/// What the checker has found out about a named value. It has no place in its line, because each line counts from the start.
#[derive(Debug, Clone)]
pub struct KnownValue {
    pub(super) binding: Binding,
    pub(super) origin: Option<Origin>,
}

pub(crate) type KnownValues = HashMap<String, KnownValue>;

/// Where a value comes from. The author has seen what is written, and nobody has seen what is measured.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Provenance {
    /// In the runbook or a module.
    Written,
    /// By a parameter or the inventory.
    Given,
    /// By a host, or by whoever calls a verb.
    Measured,
}

/// What the checker knows of a value beyond its type.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Origin {
    /// A division that drops its remainder.
    Quotient,
    /// A literal with one dot.
    Untyped,
    /// A part of a date that is already reported.
    Date,
    /// An inventory variable that is given as `mode=`.
    Mode,
    /// A list whose order the filter at this place has chosen.
    Ordered(Span),
    /// A value of a block, fact or sum, which may have been sorted there.
    Passed,
}

/// What gives a name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Role {
    /// `let`
    Value,
    /// A parameter.
    Parameter,
    /// An earlier line of a session: it may be named anew, and need not be used.
    Earlier,
    /// `for x in …`
    Loop,
    /// `on each x of …`
    Node,
    /// `$it`, `$action`: never reported as unused.
    Given,
}

impl Role {
    /// Whether a `let` has given the name, also on an earlier line of a session.
    pub(super) fn is_let(self) -> bool {
        matches!(self, Role::Value | Role::Earlier)
    }
}

/// The names that are seen at a place, newest last.
#[derive(Debug, Default)]
pub(super) struct Scope {
    bindings: Vec<Binding>,
    by_name: HashMap<String, Vec<usize>>,
    loops: usize,
    /// What is known of numbers beyond their types, by the place of an operator or of a name.
    pub(super) origins: HashMap<Span, Origin>,
    pub(super) flow: ArgumentFlow,
}

impl Scope {
    /// Forgets all names, but keeps what is recorded by span: calls need it for their verb's parameters.
    pub(super) fn clear(&mut self) {
        *self = Scope {
            origins: std::mem::take(&mut self.origins),
            flow: std::mem::take(&mut self.flow),
            ..Scope::default()
        };
    }

    /// Where a block begins; hand it to [`Scope::close`].
    pub(super) fn mark(&self) -> usize {
        self.bindings.len()
    }

    pub(super) fn add(&mut self, binding: Binding) {
        let places = self.by_name.entry(binding.name.clone()).or_default();
        places.push(self.bindings.len());
        self.loops += usize::from(is_loop(binding.role));
        self.bindings.push(binding);
    }

    /// Forgets what was added since the mark, and gives it back.
    pub(super) fn close(&mut self, mark: usize) -> Vec<Binding> {
        let closed = self.bindings.split_off(mark);
        for binding in &closed {
            self.loops -= usize::from(is_loop(binding.role));
            if let Some(places) = self.by_name.get_mut(&binding.name) {
                places.pop();
            }
        }
        closed
    }

    pub(super) fn get(&self, name: &str) -> Option<&Binding> {
        let place = self.by_name.get(name)?.last()?;
        self.bindings.get(*place)
    }

    pub(super) fn get_mut(&mut self, name: &str) -> Option<&mut Binding> {
        let place = *self.by_name.get(name)?.last()?;
        self.bindings.get_mut(place)
    }

    /// The binding of `name`, which is from now on used.
    pub(super) fn take(&mut self, name: &str) -> Option<&Binding> {
        let binding = self.get_mut(name)?;
        binding.is_used = true;
        Some(binding)
    }

    pub(super) fn newest(&mut self) -> Option<&mut Binding> {
        self.bindings.last_mut()
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Binding> {
        self.bindings.iter()
    }

    /// Remembers what the newest binding of `name` is.
    pub(super) fn know(&mut self, name: &str, text: Option<String>) {
        if let Some(binding) = self.get_mut(name) {
            binding.text = text;
        }
    }

    pub(super) fn know_table(&mut self, name: &str, nodes: Option<String>) {
        if let Some(binding) = self.get_mut(name) {
            binding.table_nodes = nodes;
        }
    }

    /// Whether a loop is around.
    pub(super) fn has_loops(&self) -> bool {
        self.loops > 0
    }

    /// The loop that sets `name`, if one is around.
    pub(super) fn loop_of(&self, name: &str) -> Option<&Binding> {
        self.get(name).filter(|binding| is_loop(binding.role))
    }
}

fn is_loop(role: Role) -> bool {
    matches!(role, Role::Loop | Role::Node)
}
