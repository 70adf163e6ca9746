use std::collections::HashSet;
use std::sync::Arc;

use foldhash::HashMap;

use super::module::Module;
use super::visibility::{Candidate, Visibility};
use crate::diagnostic::{Span, Spanned};
use crate::library::is_private_name;

/// All definitions of one kind, found by `module.name`, or by `name` where only one module has it.
pub(super) struct SymbolTable<T> {
    pub(super) entries: Vec<Entry<T>>,
    full: HashMap<String, usize>,
    short: HashMap<String, Vec<usize>>,
    pub(super) visibility: Arc<Visibility>,
    /// The entries that a bare name finds only in shipped files.
    hidden: HashSet<usize>,
}

/// A definition and where it comes from.
pub(super) struct Entry<T> {
    pub(super) name: String,
    pub(super) module: String,
    pub(super) span: Span,
    pub(super) is_built_in: bool,
    pub(super) item: T,
}

impl<T> Entry<T> {
    fn is_private(&self) -> bool {
        self.is_built_in && is_private_name(&self.module, &self.name)
    }
}

/// A definition by its index in its symbol table.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Definition {
    Fact(usize),
    Guard(usize),
    Verb(usize),
    Service(usize),
    Constant(usize),
    Model(usize),
}

/// What a name stands for.
pub(super) enum Found {
    One(usize),
    Several(Vec<usize>),
    Nothing,
}

impl<T> Default for SymbolTable<T> {
    fn default() -> Self {
        SymbolTable {
            entries: Vec::new(),
            full: HashMap::default(),
            short: HashMap::default(),
            visibility: Arc::default(),
            hidden: HashSet::new(),
        }
    }
}

impl<T> SymbolTable<T> {
    /// Adds a definition; gives back where the first one is when the module has two of the name.
    pub(super) fn add(&mut self, module: &Module, name: &Spanned<String>, item: T) -> Result<(), Span> {
        let full = format!("{}.{}", module.name, name.node);
        if let Some(first) = self.full.get(&full) {
            return Err(self.entries[*first].span);
        }
        let index = self.entries.len();
        self.full.insert(full, index);
        self.short.entry(name.node.clone()).or_default().push(index);
        self.entries.push(Entry {
            name: name.node.clone(),
            module: module.name.clone(),
            span: name.span,
            is_built_in: module.is_built_in(),
            item,
        });
        Ok(())
    }

    /// Hides names of standard modules from the user's files, where the inventory has given them a meaning.
    pub(super) fn hide(&mut self, is_taken: impl Fn(&Entry<T>) -> bool) {
        for (index, entry) in self.entries.iter().enumerate() {
            if entry.is_built_in && is_taken(entry) {
                self.hidden.insert(index);
            }
        }
    }

    /// Those of the definitions of a name that it may mean in `module`.
    fn meant(&self, module: &str, places: &[usize]) -> Vec<usize> {
        let visible = places
            .iter()
            .filter(|index| !self.entries[**index].is_private())
            .filter(|index| !self.hidden.contains(index) || self.visibility.is_shipped(module));
        let candidates = visible.map(|&index| Candidate {
            index,
            module: &self.entries[index].module,
            is_built_in: self.entries[index].is_built_in,
        });
        let mut candidates = candidates.collect();
        self.visibility.narrow(module, &mut candidates);
        candidates.iter().map(|candidate| candidate.index).collect()
    }

    /// What `name` means in `module`: its own, else the only one of that name, else `other.name`.
    pub(super) fn find(&self, module: &str, name: &str) -> Found {
        if let Some(short) = self.short.get(name) {
            if let Some(own) = short.iter().find(|index| self.entries[**index].module == module) {
                return Found::One(*own);
            }
            return match self.meant(module, short).as_slice() {
                [] => Found::Nothing,
                [one] => Found::One(*one),
                several => Found::Several(several.to_vec()),
            };
        }
        let is_visible =
            |index: &&usize| !self.entries[**index].is_private() || self.entries[**index].module == module;
        match self.full.get(name).filter(is_visible) {
            Some(index) => Found::One(*index),
            None => Found::Nothing,
        }
    }

    /// The definition that `name` means in `module`, when it is exactly one.
    pub(super) fn get(&self, module: &str, name: &str) -> Option<&Entry<T>> {
        match self.find(module, name) {
            Found::One(index) => Some(&self.entries[index]),
            _ => None,
        }
    }

    /// All definitions of this name, whichever module has them.
    pub(super) fn named(&self, name: &str) -> impl Iterator<Item = &Entry<T>> {
        let places = self.short.get(name).into_iter().flatten();
        places
            .map(|place| &self.entries[*place])
            .filter(|it| !it.is_private())
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        let visible = self
            .entries
            .iter()
            .filter(|it| !it.is_private() && !self.visibility.suggested.contains(&it.module));
        visible
            .map(|it| it.name.as_str())
            .collect::<std::collections::BTreeSet<_>>()
            .into_iter()
    }

    /// The map that a program looks things up in. Its keys are `module.name`; `name` where that means one thing; and
    /// `viewer name` where a module sees something else.
    pub(super) fn into_map(self) -> HashMap<String, Arc<T>> {
        let mut keys: Vec<(String, usize)> = Vec::new();
        for (name, places) in &self.short {
            if let [only] = places[..]
                && !self.hidden.contains(&only)
                && !self.entries[only].is_private()
                && !self.visibility.suggested.contains(&self.entries[only].module)
            {
                keys.push((name.clone(), only));
                continue;
            }
            for viewer in self.visibility.modules().chain([""]) {
                if let Found::One(index) = self.find(viewer, name) {
                    keys.push((format!("{viewer} {name}"), index));
                }
            }
        }
        let items: Vec<Arc<T>> = self
            .entries
            .into_iter()
            .map(|entry| Arc::new(entry.item))
            .collect();
        let keys = keys.into_iter().chain(self.full);
        keys.map(|(key, index)| (key, Arc::clone(&items[index])))
            .collect()
    }
}
