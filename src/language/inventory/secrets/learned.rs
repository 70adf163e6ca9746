//! The secrets that only a run gets to know: the value of a `let` with a secret's name, and what a role's vault has.

use super::InventorySecrets;

/// Ends the origin of such a secret.
const LEARNED: &str = " of the run";

/// Stands for the secret of a `let` that a resume could not read again. No host may get it.
pub const LOST_SECRET: &str = "quorate-lost-secret-7f3a91c2";

/// Whether a secret of this origin is in no inventory, so that a resume cannot look it up.
pub fn is_learned(origin: &str) -> bool {
    origin.ends_with(LEARNED)
}

impl InventorySecrets {
    /// Masks from now on what would be secret in a variable of this name.
    pub fn learn_parts(&self, name: &str, text: &str) {
        for part in self.parts_of(name, text) {
            self.learn(name, &part);
        }
    }

    /// The same for the output of a command, of which filters may take any part.
    pub fn learn_output(&self, name: &str, output: &str) {
        if !self.parts_of(name, output.trim()).is_empty() {
            self.learn(name, output.trim());
        }
    }

    pub fn learn_from_vault(&self, name: &str, text: &str) {
        if self.is_masked_in_vault(name, text) {
            self.learn(name, text);
        }
    }

    fn learn(&self, name: &str, secret: &str) {
        if self.links().any(|link| link.origins.contains_key(secret)) {
            return;
        }
        let mut link = Box::new(InventorySecrets::default());
        link.add_parts(&format!("{name}{LEARNED}"), vec![secret.to_owned()]);
        link.build_search(&self.public);
        // Another thread may have added one meanwhile.
        while let Err(refused) = self.links().last().unwrap_or(self).later.set(link) {
            link = refused;
        }
    }

    /// The texts that are masked for what was learned, without the first `known` secrets. Also how many there are now.
    pub fn learned_after(&self, known: usize) -> (Vec<&str>, usize) {
        let new = self.links().skip(1 + known).flat_map(|link| &link.patterns);
        (
            new.map(|pattern| pattern.text.as_str()).collect(),
            self.links().count() - 1,
        )
    }
}
