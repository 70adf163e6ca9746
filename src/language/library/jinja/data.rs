//! The values of a template, with Python's types.

use std::cell::{Cell, OnceCell, RefCell};
use std::rc::Rc;

use indexmap::IndexMap;

use super::fault::{Fault, FaultKind, Outcome, refuse};
use crate::inventory::NodeName;

/// The longest text in bytes, and the longest list.
pub(super) const LONGEST_TEXT: usize = 256 << 20;
pub(super) const LONGEST_LIST: usize = 4_000_000;

#[derive(Debug, Clone)]
pub(super) enum Data {
    /// With what is missing, for a message.
    Undefined(Rc<str>),
    /// `a if b`, where `b` does not hold.
    Blank,
    None,
    Bool(bool),
    Int(i128),
    Float(f64),
    Text(Rc<str>, TextKind),
    /// A day in YAML, which can only be printed.
    Date(Rc<str>),
    List(Rc<List>),
    Table(Rc<Table>),
    /// A table of facts. Ansible's has more keys, so it can only be asked for these.
    Facts(Rc<Table>),
    /// `hostvars[HOST]`
    Host(NodeName),
    Lazy(Rc<Lazy>),
    /// What `namespace()` makes, and an imported template.
    Namespace(Rc<RefCell<Table>>),
    /// By its number in the renderer.
    Callable(usize),
    Loop(Rc<Loop>),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum TextKind {
    Plain,
    /// A text of the runbook. It may stand for a number, as the output of `nproc` does.
    Measured,
    /// Escaped for HTML. Python escapes whatever is added to it.
    Markup,
}

#[derive(Debug)]
pub(super) struct List {
    pub items: RefCell<Vec<Data>>,
    pub kind: ListKind,
    /// Whether `{{ }}` has written a value with this list in it. Ansible would show a later `append` there.
    pub is_in_output: Cell<bool>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ListKind {
    /// Ansible may have copied it on its way here, or not, so nobody can tell who would see a change.
    Fixed,
    /// The template has made it, and may append to it.
    Own,
    Tuple,
    /// What `groupby` makes: a tuple with the attributes `grouper` and `list`.
    Group,
    Range,
}

impl List {
    pub fn is_list(&self) -> bool {
        matches!(self.kind, ListKind::Fixed | ListKind::Own)
    }
}

pub(super) type Table = IndexMap<Key, Data, foldhash::fast::RandomState>;

#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Key {
    Text(Rc<str>),
    Int(i128),
}

/// Whose variables a name means.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum View {
    /// Those of the template's host, with its role and its files of variables.
    Own,
    Hostvars(NodeName),
    /// None, as in a template that is imported without context.
    Nothing,
}

/// A part of a variable that is only evaluated if it is used.
#[derive(Debug)]
pub(super) struct Lazy {
    /// The variable, or the key within it.
    pub name: Rc<str>,
    pub template: Rc<str>,
    pub view: View,
    pub is_open: Cell<bool>,
    pub value: OnceCell<Outcome<Data>>,
}

#[derive(Debug)]
pub(super) struct Loop {
    pub items: Rc<[Data]>,
    pub index: usize,
    pub depth: usize,
    /// The callable of a recursive loop.
    pub again: Option<usize>,
}

#[derive(Debug, Clone, Copy)]
pub(super) enum Number {
    Int(i128),
    Float(f64),
}

impl Number {
    pub fn as_float(self) -> f64 {
        match self {
            Number::Int(number) => number as f64,
            Number::Float(number) => number,
        }
    }
}

impl From<&str> for Key {
    fn from(text: &str) -> Key {
        Key::Text(text.into())
    }
}

impl From<&Key> for Data {
    fn from(key: &Key) -> Data {
        match key {
            Key::Text(text) => Data::text(text.clone()),
            Key::Int(number) => Data::Int(*number),
        }
    }
}

impl FromIterator<Data> for Data {
    fn from_iter<I: IntoIterator<Item = Data>>(items: I) -> Data {
        Data::list(items.into_iter().collect(), ListKind::Fixed)
    }
}

impl Data {
    pub fn text(text: impl Into<Rc<str>>) -> Data {
        Data::Text(text.into(), TextKind::Plain)
    }

    pub fn count(count: usize) -> Data {
        Data::Int(count as i128)
    }

    pub fn list(items: Vec<Data>, kind: ListKind) -> Data {
        Data::List(Rc::new(List {
            items: RefCell::new(items),
            kind,
            is_in_output: Cell::new(false),
        }))
    }

    pub fn pair(first: Data, second: Data) -> Data {
        Data::list(vec![first, second], ListKind::Tuple)
    }

    pub fn table(table: Table) -> Data {
        Data::Table(Rc::new(table))
    }

    /// A value that is this fault wherever it is used.
    pub fn failing(fault: Fault) -> Data {
        Data::Lazy(Rc::new(Lazy {
            name: "".into(),
            template: "".into(),
            view: View::Nothing,
            is_open: Cell::new(false),
            value: OnceCell::from(Err(fault)),
        }))
    }

    /// A text that is made of this value, and keeps its kind.
    pub fn derive(&self, text: impl Into<Rc<str>>) -> Data {
        match self {
            Data::Text(_, kind) => Data::Text(text.into(), *kind),
            _ => Data::text(text),
        }
    }

    /// A copy of the lists in it, which no later `append` changes.
    pub fn frozen(&self) -> Data {
        match self {
            Data::List(list) if list.kind == ListKind::Own => {
                list.items.borrow().iter().map(Data::frozen).collect()
            }
            other => other.clone(),
        }
    }

    /// Notes that the lists within this value were written.
    pub fn note_output(&self) {
        let parts = match self {
            Data::List(list) => list.items.borrow().clone(),
            Data::Table(table) => table.values().cloned().collect(),
            _ => return,
        };
        for part in parts {
            if !matches!(&part, Data::List(list) if list.is_in_output.replace(true)) {
                part.note_output();
            }
        }
    }

    pub fn kind(&self) -> &'static str {
        match self {
            Data::Undefined(_) => "an undefined value",
            Data::Blank => "an `if` without `else`",
            Data::None => "none",
            Data::Bool(_) => "a boolean",
            Data::Int(_) | Data::Float(_) => "a number",
            Data::Text(_, TextKind::Plain) => "a text",
            Data::Text(_, TextKind::Measured) => "a text of the runbook",
            Data::Text(_, TextKind::Markup) => "an escaped text",
            Data::Date(_) => "a date",
            Data::List(list) => match list.kind {
                ListKind::Fixed | ListKind::Own => "a list",
                ListKind::Tuple | ListKind::Group => "a tuple",
                ListKind::Range => "a range",
            },
            Data::Table(_) | Data::Lazy(_) => "a table",
            Data::Facts(_) => "a whole table of facts",
            Data::Host(_) => "all variables of a host",
            Data::Namespace(_) => "a namespace",
            Data::Callable(_) => "a macro",
            Data::Loop(_) => "`loop`",
        }
    }

    /// The refusal of this value where `wanted` must stand.
    pub fn unfit(&self, wanted: &str) -> Fault {
        match self {
            Data::Undefined(name) => Fault::undefined(name, FaultKind::Refused),
            other => Fault::refusal(format!("{wanted} is needed, but this is {}", other.kind())),
        }
    }

    pub fn defined(self) -> Outcome<Data> {
        match self {
            Data::Undefined(_) | Data::Blank => Err(self.unfit("a value")),
            other => Ok(other),
        }
    }

    pub fn number(&self) -> Option<Number> {
        match self {
            Data::Bool(holds) => Some(Number::Int(i128::from(*holds))),
            Data::Int(number) => Some(Number::Int(*number)),
            Data::Float(number) => Some(Number::Float(*number)),
            _ => None,
        }
    }

    pub fn as_number(&self) -> Outcome<Number> {
        self.number().ok_or_else(|| self.unfit("a number"))
    }

    pub fn as_int(&self) -> Outcome<i128> {
        match self.number() {
            Some(Number::Int(number)) => Ok(number),
            _ => Err(self.unfit("a whole number")),
        }
    }

    /// A width or a count. Python takes a negative one as none at all.
    pub fn as_count(&self) -> Outcome<usize> {
        let count = usize::try_from(self.as_int()?.max(0)).ok();
        let count = count.filter(|count| *count <= LONGEST_LIST);
        count.ok_or_else(|| Fault::refusal(format!("a count may be {LONGEST_LIST} at most")))
    }

    pub fn as_text(&self) -> Outcome<&str> {
        match self {
            Data::Text(text, _) => Ok(text),
            other => Err(other.unfit("a text")),
        }
    }

    pub fn as_table(&self) -> Outcome<&Table> {
        match self {
            Data::Table(table) => Ok(table),
            other => Err(other.unfit("a table")),
        }
    }

    pub fn as_key(&self) -> Outcome<Key> {
        match self {
            Data::Text(text, _) => Ok(Key::Text(text.clone())),
            Data::Int(number) => Ok(Key::Int(*number)),
            other => Err(other.unfit("as a key, a text or a whole number")),
        }
    }

    pub fn is_true(&self) -> Outcome<bool> {
        Ok(match self {
            Data::Undefined(_) | Data::Blank | Data::Lazy(_) => return Err(self.unfit("a value")),
            Data::None => false,
            Data::Bool(holds) => *holds,
            Data::Int(number) => *number != 0,
            Data::Float(number) => *number != 0.0,
            Data::Text(text, _) => !text.is_empty(),
            Data::List(list) => !list.items.borrow().is_empty(),
            Data::Table(table) => !table.is_empty(),
            _ => true,
        })
    }

    /// What a `for` goes through: the items of a list, the keys of a table, or the letters of a text.
    pub fn items(&self) -> Outcome<Vec<Data>> {
        match self {
            Data::List(list) => Ok(list.items.borrow().clone()),
            Data::Table(table) => Ok(table.keys().map(Data::from).collect()),
            Data::Text(text, _) => Ok(text
                .chars()
                .map(|letter| self.derive(letter.to_string()))
                .collect()),
            other => Err(other.unfit("a list")),
        }
    }

    pub fn length(&self) -> Outcome<usize> {
        match self {
            Data::List(list) => Ok(list.items.borrow().len()),
            Data::Table(table) => Ok(table.len()),
            Data::Text(text, _) => Ok(text.chars().count()),
            other => Err(other.unfit("a list, a table or a text")),
        }
    }

    pub fn within_limits(self) -> Outcome<Data> {
        match &self {
            Data::Text(text, _) => check_text_length(text.len())?,
            Data::List(list) => check_list_length(list.items.borrow().len())?,
            _ => {}
        }
        Ok(self)
    }
}

pub(super) fn check_text_length(length: usize) -> Outcome<()> {
    if length > LONGEST_TEXT {
        return refuse(format!("a text is longer than {} MiB", LONGEST_TEXT >> 20));
    }
    Ok(())
}

pub(super) fn check_list_length(length: usize) -> Outcome<()> {
    if length > LONGEST_LIST {
        return refuse(format!("a list has more than {LONGEST_LIST} items"));
    }
    Ok(())
}
