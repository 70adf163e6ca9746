//! Collects the secrets of an inventory, when they are first needed.

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};

use super::recognise::{is_name_letter, is_switch};
use super::{InventorySecrets, Pattern, SHORTEST, forms};
use crate::inventory::variables::Assigned;
use crate::inventory::{Inventory, SettingValue, Typed};

/// A longer text of digits is a code or a key.
const LONGEST_PLAIN_NUMBER: usize = 5;

impl InventorySecrets {
    fn of(inventory: &Inventory) -> InventorySecrets {
        let mut secrets = InventorySecrets {
            marks: inventory.secret_marks.clone(),
            ..InventorySecrets::default()
        };
        for (name, text) in &inventory.variables {
            secrets.add(name, "the cluster", text);
        }
        for (name, text) in &inventory.secret_parameters {
            secrets.add(name, "the command line", text);
        }
        // Many nodes have the same values.
        let mut harmless = foldhash::HashSet::default();
        for layer in &inventory.layers.layers {
            for (name, value) in &layer.values {
                if let Assigned::Text(text) = value
                    && !harmless.contains(&(name, text))
                    && !secrets.add(name, &layer.owner, text)
                {
                    harmless.insert((name, text));
                }
            }
            for (name, text) in &layer.unreadable {
                secrets.add(name, &layer.owner, text);
            }
        }
        let mut seen = HashSet::new();
        for node in inventory.nodes() {
            for (name, text) in node.environment.iter().filter(|it| seen.insert(*it)) {
                secrets.add(name, &format!("the environment of {}", node.name), text);
            }
        }
        for (system, name, text) in inventory.setting_texts() {
            // A module declares its secret settings, so the name says nothing here.
            let origin = format!("{name} of {system}");
            secrets.add_parts(&origin, secrets.marks.find("", text));
        }
        for text in inventory.notify.iter().chain(&inventory.lock.etcd) {
            secrets.add("an address", "the cluster", text);
        }
        // With `vagrant:vagrant`, a mask over the login would give the password away, and hide what people need.
        let logins = inventory.nodes().filter_map(|node| node.login.user.as_deref());
        let nodes = inventory.nodes().map(|node| node.name.as_str());
        let names = logins
            .chain(nodes)
            .chain(inventory.group_names())
            .chain([inventory.name.as_str()]);
        let public: HashSet<String> = names.map(str::to_owned).collect();
        secrets.shown = shown_words(inventory);
        for (owner, typed) in inventory.typed_values() {
            for (name, value) in typed {
                let mut texts = value.secret_texts();
                texts.retain(|text| {
                    !secrets.origins.contains_key(*text) && secrets.is_masked_in_vault(name, text)
                });
                secrets.add_parts(
                    &format!("{name} of {owner}"),
                    texts.into_iter().map(str::to_owned).collect(),
                );
            }
        }
        secrets.build_search(&public);
        secrets.public = public;
        secrets
    }

    /// A mask over `yes`, `5432` or `postgres` would hide much else, and show what the vault has.
    pub(super) fn is_masked_in_vault(&self, name: &str, text: &str) -> bool {
        let is_number = text.len() <= LONGEST_PLAIN_NUMBER && text.parse::<f64>().is_ok();
        let is_plain = text.trim().is_empty() || is_switch(text) || is_number || self.shown.contains(text);
        !is_plain || self.parts_of(name, text).iter().any(|part| part == text)
    }

    /// Returns whether the value has a secret.
    fn add(&mut self, name: &str, owner: &str, text: &str) -> bool {
        let parts = self.marks.find(name, text);
        let is_secret = !parts.is_empty();
        if is_secret {
            self.add_parts(&format!("{name} of {owner}"), parts);
        }
        is_secret
    }

    pub(super) fn add_parts(&mut self, origin: &str, parts: Vec<String>) {
        let numbered = (1..).map(|number| match number {
            1 => origin.to_owned(),
            _ => format!("{origin} ({number})"),
        });
        let free = numbered.filter(|origin| !self.by_origin.contains_key(origin));
        for (part, origin) in parts.into_iter().zip(free).collect::<Vec<_>>() {
            let part: Arc<str> = part.into();
            self.origins.entry(part.clone()).or_default().push(origin.clone());
            self.by_origin.insert(origin, part);
        }
    }

    pub(super) fn build_search(&mut self, public: &HashSet<String>) {
        if self.origins.is_empty() {
            return;
        }
        for secret in self.origins.keys() {
            let mut seen = HashSet::new();
            for (form, text) in forms(secret).enumerate() {
                if text.len() >= SHORTEST && !public.contains(&text) && seen.insert(text.clone()) {
                    let secret = secret.clone();
                    self.patterns.push(Pattern { text, secret, form });
                }
            }
        }
        let order = |it: &Pattern| (it.text.clone(), it.form, it.secret.clone());
        self.patterns.sort_by_cached_key(order);
        self.patterns.dedup_by(|later, first| later.text == first.text);
        let search = AhoCorasick::builder()
            .match_kind(MatchKind::LeftmostLongest)
            .kind(Some(AhoCorasickKind::NoncontiguousNFA))
            .build(self.patterns.iter().map(|it| &it.text));
        self.search = Some(search.expect("an inventory is smaller than the limit of a search"));
    }
}

fn words_of(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter| !is_name_letter(letter));
    words.filter(|word| word.len() >= SHORTEST)
}

/// The words of the runbook, and of what the inventory has outside of vaults.
fn shown_words(inventory: &Inventory) -> HashSet<String> {
    let is_plain = |typed: Option<&Typed>| typed.is_none_or(|typed| typed.secret_texts().is_empty());
    let layers = &inventory.layers;
    let mut texts: Vec<&str> = inventory
        .nodes()
        .filter_map(|node| node.address.as_deref())
        .collect();
    if inventory.has_vault_texts() {
        let of_nodes = layers.layers.iter().flat_map(|layer| {
            let plain = layer
                .values
                .iter()
                .filter(|(name, _)| is_plain(layer.typed.get(*name)));
            plain.filter_map(|(_, value)| match value {
                Assigned::Text(text) => Some(text.as_str()),
                _ => None,
            })
        });
        let constants = inventory
            .variables
            .iter()
            .filter(|(name, _)| is_plain(layers.typed_constants.get(*name)));
        texts.extend(of_nodes.chain(constants.map(|(_, text)| text.as_str())));
    }
    texts.extend(
        inventory
            .installation
            .services
            .iter()
            .map(|service| service.name.as_str()),
    );
    let words = texts.iter().flat_map(|text| words_of(text).chain([*text]));
    words
        .map(str::to_owned)
        .chain(inventory.shown_words.iter().cloned())
        .collect()
}

impl Inventory {
    /// Each with its owner.
    fn typed_values(&self) -> impl Iterator<Item = (&str, &BTreeMap<String, Typed>)> {
        let of_nodes = self
            .layers
            .layers
            .iter()
            .map(|layer| (layer.owner.as_str(), &layer.typed));
        of_nodes.chain([("the cluster", &self.layers.typed_constants)])
    }

    fn has_vault_texts(&self) -> bool {
        let mut values = self.typed_values().flat_map(|(_, typed)| typed.values());
        values.any(|value| !value.secret_texts().is_empty())
    }

    /// Notes the words of a runbook, which are not masked for being in a vault.
    pub fn note_runbook(self: &mut Arc<Self>, text: &str) {
        // A template may open the vault of a role.
        if self.has_vault_texts() || text.contains("template") {
            let inventory = Arc::make_mut(self);
            inventory.shown_words = words_of(text).map(str::to_owned).collect();
            inventory.known_secrets = Default::default();
        }
    }

    pub fn secrets(&self) -> &Arc<InventorySecrets> {
        let find = || Arc::new(InventorySecrets::of(self));
        self.known_secrets.0.get_or_init(find)
    }

    /// Treats a parameter like a variable of its name, if that would have a secret which the inventory lacks.
    pub fn note_parameter(self: &mut Arc<Self>, name: &str, text: &str) {
        let secrets = self.secrets();
        if secrets
            .parts_of(name, text)
            .iter()
            .all(|part| secrets.origins.contains_key(part.as_str()))
        {
            return;
        }
        let inventory = Arc::make_mut(self);
        inventory
            .secret_parameters
            .insert(name.to_owned(), text.to_owned());
        inventory.known_secrets = Default::default();
    }

    /// The texts of `[systems]`, each after its system and setting.
    pub(crate) fn setting_texts(&self) -> impl Iterator<Item = (&str, &str, &str)> {
        self.installation.systems.iter().flat_map(|(system, settings)| {
            settings.iter().flat_map(move |(name, given)| {
                let values = given.common.iter().chain(given.by_node.values());
                let texts = values.flat_map(|value| match value {
                    SettingValue::Text(text) => std::slice::from_ref(text),
                    SettingValue::List(texts) => texts,
                    SettingValue::Secret(_) => &[],
                });
                texts.map(move |text| (system.as_str(), name.as_str(), text.as_str()))
            })
        })
    }
}
