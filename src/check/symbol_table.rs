use std::collections::HashSet;

use foldhash::HashMap;

use super::program::Module;
use crate::diagnostic::{Span, Spanned};
use crate::library::is_later_name;

/// All definitions of one kind, found by `module.name`, or by `name` where only one module has it.
pub(super) struct SymbolTable<T> {
    pub(super) entries: Vec<Entry<T>>,
    full: HashMap<String, usize>,
    short: HashMap<String, Vec<usize>>,
}

/// A definition and where it comes from.
pub(super) struct Entry<T> {
    pub(super) name: String,
    pub(super) module: String,
    pub(super) span: Span,
    pub(super) is_built_in: bool,
    /// Whether a standard module got the name after the first release: then it gives way to a user's module.
    pub(super) gives_way: bool,
    pub(super) item: T,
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
        }
    }
}

impl<T> SymbolTable<T> {
    /// Adds a definition of a kind, as `released-names.txt` calls it; gives back where the first one is when the
    /// module has two of the name.
    pub(super) fn add(
        &mut self,
        module: &Module,
        kind: &str,
        name: &Spanned<String>,
        item: T,
    ) -> Result<(), Span> {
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
            is_built_in: module.is_built_in,
            gives_way: module.is_built_in && is_later_name(&module.name, kind, &name.node),
            item,
        });
        Ok(())
    }

    /// Those of the definitions with one name that it may mean where no module is named.
    fn meant(&self, places: &[usize]) -> Vec<usize> {
        let gives_way = |place: &usize| self.entries[*place].gives_way;
        let yields = !places.iter().all(gives_way);
        let meant = places.iter().filter(|place| !(yields && gives_way(place)));
        meant.copied().collect()
    }

    /// What `name` means in `module`: its own, else the only one of that name, else `other.name`.
    pub(super) fn find(&self, module: &str, name: &str) -> Found {
        if let Some(short) = self.short.get(name) {
            if let Some(own) = short.iter().find(|index| self.entries[**index].module == module) {
                return Found::One(*own);
            }
            return match self.meant(short).as_slice() {
                [one] => Found::One(*one),
                several => Found::Several(several.to_vec()),
            };
        }
        match self.full.get(name) {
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
        places.map(|place| &self.entries[*place])
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &str> {
        self.short.keys().map(String::as_str)
    }

    /// The map that a program looks things up in.
    pub(super) fn into_map(self) -> HashMap<String, std::sync::Arc<T>> {
        let single: HashSet<usize> = self
            .short
            .values()
            .map(|places| self.meant(places))
            .filter(|meant| meant.len() == 1)
            .map(|meant| meant[0])
            .collect();
        let mut map = HashMap::default();
        for (index, entry) in self.entries.into_iter().enumerate() {
            let item = std::sync::Arc::new(entry.item);
            if single.contains(&index) {
                map.insert(entry.name.clone(), item.clone());
            }
            map.insert(format!("{}.{}", entry.module, entry.name), item);
        }
        map
    }
}
