use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use super::argument_flow::ArgumentFlow;
use super::number_origin::{Edge, EdgeValue, Origin};
use super::value_flow::{Content, ProgramText};
use crate::diagnostic::Span;
use crate::syntax::{Template, Variable};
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
    /// Of a parameter: its default, where that is a text.
    pub(super) default: Option<String>,
    pub(super) provenance: Provenance,
    pub(super) given: Vec<GivenPart>,
    /// Whether it is made of a written text with a backslash that `echo` may read.
    pub(super) has_escape: bool,
    /// The texts that it has on the nodes or by default, if it is or lists another variable.
    pub(super) known_texts: Vec<String>,
    /// Whether the author expects it to be empty at times: that is its default, or the runbook tests for it.
    pub(super) may_be_empty: bool,
    /// Where the innermost loop is written whose item has gone into it.
    pub(super) turn: Option<Span>,
    /// Whether it has the names that `ls` or `find` has printed.
    pub(super) is_listed: bool,
    /// The text that it is made of.
    pub(super) template: Option<Arc<Template>>,
    pub(super) edges: Vec<(Edge, EdgeValue)>,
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
            provenance: Provenance::Measured,
            given: Vec::new(),
            has_escape: false,
            known_texts: Vec::new(),
            may_be_empty: false,
            turn: None,
            is_listed: false,
            template: None,
            edges: Vec::new(),
        }
    }
}

/// What the checker has found out about a named value. It has no place in its line, because each line counts from the start.
#[derive(Debug, Clone)]
pub(crate) struct KnownValue {
    pub(super) binding: Binding,
    pub(super) origin: Option<Origin>,
    pub(super) is_table: bool,
    pub(super) texts: Vec<ProgramText>,
    pub(super) contents: Vec<Content>,
}

impl KnownValue {
    /// The same once its line has run, and so shows which of the values in it are empty.
    pub(crate) fn settled(&self, is_empty: impl Fn(&str) -> bool) -> KnownValue {
        let mut known = self.clone();
        known
            .binding
            .edges
            .retain_mut(|(_, value)| match std::mem::replace(value, EdgeValue::Empty) {
                EdgeValue::Measured(variable, _) | EdgeValue::Unmeasured(variable) => {
                    is_empty(&variable.full_name())
                }
                EdgeValue::Passed(_) => false,
                EdgeValue::Empty => true,
            });
        known
    }
}

pub(crate) type KnownValues = HashMap<String, KnownValue>;

/// A parameter inside a value.
#[derive(Debug, Clone)]
pub(super) struct GivenPart {
    pub(super) name: String,
    pub(super) may_be_empty: bool,
    pub(super) is_first: bool,
    pub(super) is_whole: bool,
    /// Whether it came through a row, whose other cells the value may be instead.
    pub(super) is_cell: bool,
}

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
    /// The columns of a `row` that hold a division without its remainder, and whether it may be a share below 1.
    pub(super) quotient_columns: HashMap<String, bool>,
    /// The columns of a `row` whose unit quorate chooses.
    pub(super) computed_columns: HashSet<String>,
    /// The facts whose value is a rounded share, or a size or duration with a unit of quorate's choice.
    pub(super) fact_origins: HashMap<String, Origin>,
    /// The lists that the runbook has counted, and so may know to be empty.
    pub(super) counted: HashSet<String>,
    /// The values and facts that the runbook has compared with a set or a written word.
    pub(super) looked_up: HashSet<String>,
    /// The values that an `if` or a `require` has shown not to be empty here, by their full names.
    pub(super) filled: Vec<String>,
    /// The names of tables from `columns` and `csv`, whose type only the run knows.
    pub(super) read_tables: HashSet<Span>,
    pub(super) flow: ArgumentFlow,
}

impl Scope {
    /// Forgets all names, but keeps what is recorded by span: calls need it for their verb's parameters.
    pub(super) fn clear(&mut self) {
        *self = Scope {
            origins: std::mem::take(&mut self.origins),
            fact_origins: std::mem::take(&mut self.fact_origins),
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

    pub(super) fn is_table(&self, variable: &Variable) -> bool {
        let binding = self
            .get(&variable.name.node)
            .filter(|_| variable.fields.is_empty());
        binding.is_some_and(|it| matches!(it.kind, Type::Table(_)) || self.read_tables.contains(&it.span))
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
