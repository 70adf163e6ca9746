//! The arguments of a filter, test, method or macro. Each is taken by its place or its name, and none may be left over.

use std::collections::VecDeque;

use super::data::{Data, Key, Table};
use super::fault::{Fault, Outcome, refuse};

#[derive(Debug, Clone, Default)]
pub(super) struct Arguments {
    pub placed: VecDeque<Data>,
    pub named: Table,
}

impl Arguments {
    pub fn take(&mut self, name: &str) -> Option<Data> {
        self.placed.pop_front().or_else(|| self.take_named(name))
    }

    pub fn take_named(&mut self, name: &str) -> Option<Data> {
        if self.named.is_empty() {
            return None;
        }
        self.named.shift_remove(&Key::from(name))
    }

    pub fn required(&mut self, name: &str) -> Outcome<Data> {
        let missing = || Fault::refusal(format!("the argument `{name}` is missing"));
        self.take(name).ok_or_else(missing)
    }

    /// One whose default is `none`.
    pub fn optional(&mut self, name: &str) -> Option<Data> {
        self.take(name).filter(|value| !matches!(value, Data::None))
    }

    pub fn flag(&mut self, name: &str) -> Outcome<bool> {
        self.take(name).map_or(Ok(false), |value| value.is_true())
    }

    pub fn named_flag(&mut self, name: &str, default: bool) -> Outcome<bool> {
        self.take_named(name).map_or(Ok(default), |value| value.is_true())
    }

    pub fn int(&mut self, name: &str, default: i128) -> Outcome<i128> {
        self.take(name).map_or(Ok(default), |value| value.as_int())
    }

    pub fn text(&mut self, name: &str, default: &str) -> Outcome<String> {
        match self.take(name) {
            Some(value) => value.as_text().map(str::to_owned),
            None => Ok(default.to_owned()),
        }
    }

    pub fn rest(&mut self) -> Vec<Data> {
        self.placed.drain(..).collect()
    }

    pub fn rest_named(&mut self) -> Table {
        std::mem::take(&mut self.named)
    }

    pub fn finish(&self) -> Outcome<()> {
        match self.named.keys().next() {
            Some(Key::Text(name)) => refuse(format!("the argument `{name}` is not supported")),
            _ if self.placed.is_empty() && self.named.is_empty() => Ok(()),
            _ => refuse("there are too many arguments"),
        }
    }
}
