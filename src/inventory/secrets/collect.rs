//! Collects the secrets of an inventory, when they are first needed.

use std::collections::HashSet;
use std::sync::Arc;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};

use super::{InventorySecrets, Pattern, SHORTEST, forms};
use crate::inventory::variables::Assigned;
use crate::inventory::{Inventory, SettingValue};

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
        secrets.build_search(inventory);
        secrets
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

    fn add_parts(&mut self, origin: &str, parts: Vec<String>) {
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

    fn build_search(&mut self, inventory: &Inventory) {
        if self.origins.is_empty() {
            return;
        }
        // With `vagrant:vagrant`, a mask over the login would give the password away, and hide what people need.
        let logins = inventory.nodes().filter_map(|node| node.login.user.as_deref());
        let nodes = inventory.nodes().map(|node| node.name.as_str());
        let public: HashSet<&str> = logins.chain(nodes).chain(inventory.group_names()).collect();
        for secret in self.origins.keys() {
            let mut seen = HashSet::new();
            for (form, text) in forms(secret).enumerate() {
                let is_public = public.contains(text.as_str()) || text == inventory.name;
                if text.len() >= SHORTEST && !is_public && seen.insert(text.clone()) {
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

impl Inventory {
    pub(crate) fn secrets(&self) -> &Arc<InventorySecrets> {
        let find = || Arc::new(InventorySecrets::of(self));
        self.known_secrets.0.get_or_init(find)
    }

    /// Treats a parameter like a variable of its name, if that would have a secret which the inventory lacks.
    pub(crate) fn note_parameter(self: &mut Arc<Self>, name: &str, text: &str) {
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
