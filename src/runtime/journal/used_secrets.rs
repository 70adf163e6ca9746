//! Finds the secrets that a recorded run has used, and those that have changed since.

use std::collections::BTreeSet;

use super::JournalError;
use super::masking::{MASKS, Masks, MovedSecrets, checksum, masks_of, parameter_pointer};
use super::store::{Journal, describe};
use crate::inventory::{Inventory, is_learned};

/// The masks in one text of a run.
struct UsedSecret {
    entry: usize,
    node: Option<String>,
    pointer: String,
    masks: Masks,
}

/// The secrets that the parameters and commands of a run have contained or printed.
#[derive(Default)]
pub struct UsedSecrets(Vec<UsedSecret>);

impl UsedSecrets {
    pub fn moved(&self, inventory: &Inventory) -> MovedSecrets {
        let (mut moved, mut searched) = (MovedSecrets::default(), BTreeSet::new());
        for UsedSecret { node, masks, .. } in &self.0 {
            if moved.find(masks, inventory.secrets()).is_none() && searched.insert((masks.key(), node)) {
                let origins = masks.origins.iter();
                let mut values = origins.flat_map(|origin| inventory.successors(origin, node.as_deref()));
                let value = values.find(|value| checksum(value) == masks.checksum);
                moved.0.extend(value.map(|value| (masks.key(), value)));
            }
        }
        moved
    }

    /// The places of those that have another value now, or none. Entries before `first` do not count.
    pub fn changed(&self, inventory: &Inventory, first: usize) -> BTreeSet<&str> {
        let moved = self.moved(inventory);
        let used = self
            .0
            .iter()
            .filter(|secret| secret.entry >= first && !is_learned(secret.masks.origin()));
        let changed = used.filter(|secret| moved.find(&secret.masks, inventory.secrets()).is_none());
        changed.map(|secret| secret.masks.origin()).collect()
    }

    /// The parameter with this index as it was given, or the place of a secret in it that has changed.
    pub fn parameter(&self, index: usize, recorded: &str, inventory: &Inventory) -> Result<String, String> {
        let pointer = parameter_pointer(index);
        let used = self.0.iter().filter(|it| it.pointer == pointer);
        let masks: Vec<Masks> = used.map(|secret| secret.masks.clone()).collect();
        if masks.is_empty() {
            return Ok(recorded.to_owned());
        }
        let text = self.moved(inventory).text(recorded, masks, inventory.secrets());
        let lost = || text.lost().next().map_or("", Masks::origin).to_owned();
        text.restore(None).ok_or_else(lost)
    }
}

impl Journal {
    /// The secrets in the entries of a run.
    pub fn used_secrets(&self, run: &str) -> Result<UsedSecrets, JournalError> {
        let bodies = self
            .bodies(run)
            .map_err(|error| self.damaged(&describe(&error)))?;
        let mut used = Vec::new();
        for (entry, (body, _)) in bodies.iter().enumerate().filter(|(_, it)| it.0.contains(MASKS)) {
            let value = self.read_json(body)?;
            for (pointer, masks) in masks_of(&value) {
                used.extend(masks.into_iter().map(|masks| UsedSecret {
                    entry,
                    node: value["node"].as_str().map(str::to_owned),
                    pointer: pointer.clone(),
                    masks,
                }));
            }
        }
        Ok(UsedSecrets(used))
    }
}
