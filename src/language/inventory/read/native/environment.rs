//! What commands find in their environment on the nodes.

use std::collections::BTreeMap;

use toml::de::{DeTable, DeValue};

use super::{File, span};
use crate::inventory::InventoryError;
use crate::inventory::node::is_environment_name;

impl<'a> File<'a> {
    /// Reads names and their values.
    ///
    /// # Errors
    ///
    /// [`InventoryError`] for a name that no shell takes, and for a value that is no text.
    pub(super) fn read_environment(
        &self,
        table: &DeTable<'a>,
    ) -> Result<BTreeMap<String, String>, InventoryError> {
        let mut environment = BTreeMap::new();
        for (key, value) in table {
            let name = key.get_ref().as_ref();
            if !is_environment_name(name) {
                return Err(InventoryError::BadName {
                    what: "an environment variable".to_owned(),
                    name: name.to_owned(),
                    why: "a name may contain only letters, digits and `_`, and cannot start with a digit"
                        .to_owned(),
                    file: Some(self.source.clone()),
                    at: Some(span(key.span())),
                });
            }
            let value = match value.get_ref() {
                // Other programs read it, and do not know `yes`.
                DeValue::Boolean(holds) => holds.to_string(),
                _ => self.scalar_of(value, &format!("`{name}`"))?,
            };
            environment.insert(name.to_owned(), value);
        }
        Ok(environment)
    }
}
