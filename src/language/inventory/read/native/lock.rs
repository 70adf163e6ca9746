//! `[lock]`

use std::ops::RangeInclusive;

use serde::Deserialize;
use toml::de::DeTable;

use super::File;
use super::fields::{Text, Texts};
use crate::inventory::{InventoryError, LockSettings};

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct LockTable {
    etcd: Option<Texts>,
    prefix: Option<Text>,
    ca: Option<Text>,
    certificate: Option<Text>,
    key: Option<Text>,
    user: Option<Text>,
    password_file: Option<Text>,
    lease: Option<Text>,
}

/// The shortest and the longest lease, in seconds: etcd keeps none that is shorter.
const LEASES: RangeInclusive<u64> = 2..=3600;

impl<'a> File<'a> {
    /// Reads where the maintenance lock lives.
    pub(super) fn read_lock(&self, top: &DeTable<'a>) -> Result<LockSettings, InventoryError> {
        let mut lock = LockSettings::default();
        let Some(table) = self.table(top, "lock")? else {
            return Ok(lock);
        };
        let written: LockTable = self.read_fields(table, "`lock`")?;
        if let Some(addresses) = written.etcd {
            lock.etcd = self.read_addresses(addresses)?;
        }
        if let Some(prefix) = written.prefix {
            lock.prefix = prefix.text;
        }
        if let Some(lease) = written.lease {
            lock.lease = lease
                .duration(LEASES)
                .ok_or_else(|| self.refuse(lease.at, "`lease` must be a duration from \"2s\" to \"60m\""))?;
        }
        lock.ca = written.ca.map(|file| file.text);
        lock.certificate = self.both(written.certificate, written.key, "`certificate` and `key`")?;
        lock.login = self.both(written.user, written.password_file, "`user` and `password_file`")?;
        Ok(lock)
    }

    fn both(
        &self,
        one: Option<Text>,
        other: Option<Text>,
        keys: &str,
    ) -> Result<Option<(String, String)>, InventoryError> {
        match (one, other) {
            (Some(one), Some(other)) => Ok(Some((one.text, other.text))),
            (None, None) => Ok(None),
            (Some(alone), None) | (None, Some(alone)) => {
                Err(self.refuse(alone.at, &format!("{keys} must be set together")))
            }
        }
    }

    fn read_addresses(&self, addresses: Texts) -> Result<Vec<String>, InventoryError> {
        if addresses.items.is_empty() {
            return Err(self.refuse(addresses.at, "`etcd` names no address"));
        }
        for Text { text, at } in &addresses.items {
            let host = text
                .strip_prefix("http://")
                .or_else(|| text.strip_prefix("https://"));
            if host.is_none_or(|host| host.is_empty() || host.contains(['/', ' '])) {
                let why = "write an etcd address as http://HOST:2379 or https://HOST:2379";
                return Err(self.refuse(at.clone(), why));
            }
        }
        Ok(addresses.into_strings().collect())
    }
}
