//! Which definition a bare name means when several modules have it.

use std::collections::{HashMap, HashSet};

use super::conventions::{IMPLIED_BY, called_words};
use super::module::Module;
use super::uses::find_uses;
use crate::inventory::Inventory;
use crate::library::RUNBOOKS;

/// How the modules of a script came to be loaded.
#[derive(Default)]
pub(super) struct Visibility {
    /// The modules that each one names in its `use` lines.
    uses: HashMap<String, HashSet<String>>,
    /// The standard modules, and the script if it is a shipped runbook.
    shipped: HashSet<String>,
    /// The module of the inventory's `system`, unless a `use` names it.
    implied: Option<String>,
    /// The modules that are loaded only because `[systems]` lists them.
    pub bystanders: HashSet<String>,
    /// The modules that are loaded only because a group suggests their system. Scripts do not see their names.
    pub suggested: HashSet<String>,
    /// The modules of the services that the inventory declares.
    pub declared: HashSet<String>,
}

/// One definition of a name.
pub(super) struct Candidate<'a> {
    pub index: usize,
    pub module: &'a str,
    pub is_built_in: bool,
}

impl Visibility {
    pub fn new(modules: &[Module], main: &Module, inventory: &Inventory) -> Visibility {
        let mut visibility = Visibility::default();
        for module in modules.iter().chain([main]) {
            let used = find_uses(&module.script).into_iter().map(|used| {
                let file = used.module.node.rsplit('/').next().unwrap_or_default();
                file.trim_end_matches(".runbook").to_owned()
            });
            visibility
                .uses
                .entry(module.name.clone())
                .or_default()
                .extend(used);
            if module.is_built_in() || RUNBOOKS.iter().any(|runbook| *runbook.text == *module.text) {
                visibility.shipped.insert(module.name.clone());
            }
        }
        let is_unused = |name: &&String| visibility.uses.values().all(|used| !used.contains(*name));
        visibility.implied = inventory.system.as_ref().filter(is_unused).cloned();
        let listed = inventory.installation.systems.keys().filter(is_unused);
        visibility.bystanders = listed
            .filter(|name| Some(*name) != inventory.system.as_ref())
            .cloned()
            .collect();
        for module in modules.iter().filter(|it| it.is_declared()) {
            visibility.declared.insert(module.name.clone());
            visibility.bystanders.insert(module.name.clone());
        }
        let mut wanted: HashSet<&String> = inventory
            .installation
            .systems
            .keys()
            .chain(&inventory.system)
            .collect();
        let is_implied = |module: &str| {
            let own = modules
                .iter()
                .chain([main])
                .filter(|module| !module.is_built_in());
            let mut called = own.flat_map(|it| called_words(&it.script));
            called.any(|word| IMPLIED_BY.iter().any(|it| it.0 == module && it.1.contains(&word)))
        };
        // Each module comes before those that use it.
        for module in modules.iter().chain([main]).rev() {
            if !module.is_built_in()
                || module.name == "files"
                || wanted.contains(&module.name)
                || !inventory.installation.has_suggested_systems
                || is_implied(&module.name)
            {
                wanted.extend(&visibility.uses[&module.name]);
            } else {
                visibility.suggested.insert(module.name.clone());
                visibility.bystanders.insert(module.name.clone());
            }
        }
        visibility
    }

    pub fn modules(&self) -> impl Iterator<Item = &str> {
        self.uses.keys().map(String::as_str)
    }

    pub fn is_shipped(&self, module: &str) -> bool {
        self.shipped.contains(module)
    }

    /// Narrows the definitions of a name to those that it can mean in `viewer`: the user's own, or else that of a module
    /// in `use`, or else that of the inventory's `system`. If several remain, it is ambiguous.
    pub fn narrow(&self, viewer: &str, candidates: &mut Vec<Candidate<'_>>) {
        let is_used = |it: &Candidate<'_>| self.uses.get(viewer).is_some_and(|used| used.contains(it.module));
        candidates.retain(|it| !self.suggested.contains(it.module) || self.suggested.contains(viewer));
        prefer(candidates, |it| !self.declared.contains(it.module));
        if self.is_shipped(viewer) {
            prefer(candidates, is_used);
        }
        prefer(candidates, |it| !self.bystanders.contains(it.module));
        prefer(candidates, |it| !it.is_built_in || is_used(it));
        prefer(candidates, |it| self.implied.as_deref() != Some(it.module));
        prefer(candidates, |it| !it.is_built_in);
        prefer(candidates, is_used);
    }
}

/// Keeps only the preferred candidates, if there are any.
fn prefer(candidates: &mut Vec<Candidate<'_>>, is_preferred: impl Fn(&Candidate<'_>) -> bool) {
    if candidates.len() > 1 && candidates.iter().any(&is_preferred) {
        candidates.retain(is_preferred);
    }
}
