use std::time::Duration;

use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{File, span};
use crate::inventory::{InventoryError, LockSettings};

/// Keys of the table `lock`.
const LOCK_KEYS: [&str; 8] = [
    "etcd",
    "prefix",
    "ca",
    "certificate",
    "key",
    "user",
    "password_file",
    "lease",
];

/// The shortest and the longest lease, in seconds: etcd keeps none that is shorter.
const LEASES: std::ops::RangeInclusive<u64> = 2..=3600;

impl<'a> File<'a> {
    /// Reads where the maintenance lock lives.
    pub(super) fn read_lock(&self, top: &DeTable<'a>) -> Result<LockSettings, InventoryError> {
        let mut lock = LockSettings::default();
        let (mut certificate, mut key_file) = (None, None);
        let (mut user, mut password_file) = (None, None);
        let table = self.table(top, "lock")?;
        for (key, value) in table.into_iter().flatten() {
            match key.get_ref().as_ref() {
                "etcd" => lock.etcd = self.addresses_of(value)?,
                "prefix" => self.text_of(value, "`prefix`")?.clone_into(&mut lock.prefix),
                "ca" => lock.ca = Some(self.text_of(value, "`ca`")?.to_owned()),
                "certificate" => certificate = Some((self.text_of(value, "`certificate`")?, key)),
                "key" => key_file = Some((self.text_of(value, "`key`")?, key)),
                "user" => user = Some((self.text_of(value, "`user`")?, key)),
                "password_file" => password_file = Some((self.text_of(value, "`password_file`")?, key)),
                "lease" => lock.lease = self.lease_of(value)?,
                _ => return Err(self.unknown_key(key, "`lock`", &LOCK_KEYS)),
            }
        }
        let both = |one: Option<(&str, &Spanned<_>)>, other: Option<(&str, &Spanned<_>)>, why: &str| match (
            one, other,
        ) {
            (Some((one, _)), Some((other, _))) => Ok(Some((one.to_owned(), other.to_owned()))),
            (None, None) => Ok(None),
            (Some((_, alone)), None) | (None, Some((_, alone))) => Err(self.refuse(alone.span(), why)),
        };
        lock.certificate = both(
            certificate,
            key_file,
            "`certificate` and `key` must be set together",
        )?;
        lock.login = both(
            user,
            password_file,
            "`user` and `password_file` must be set together",
        )?;
        Ok(lock)
    }

    fn addresses_of(&self, value: &Spanned<DeValue<'a>>) -> Result<Vec<String>, InventoryError> {
        let mut addresses = Vec::new();
        for (text, at) in self.texts_of(value, "`etcd`")? {
            let host = text
                .strip_prefix("http://")
                .or_else(|| text.strip_prefix("https://"));
            if host.is_none_or(|host| host.is_empty() || host.contains(['/', ' '])) {
                let why = "write an etcd address as http://HOST:2379 or https://HOST:2379";
                return Err(self.refuse(at, why));
            }
            addresses.push(text.to_owned());
        }
        match addresses.is_empty() {
            true => Err(self.refuse(value.span(), "`etcd` names no address")),
            false => Ok(addresses),
        }
    }

    fn lease_of(&self, value: &Spanned<DeValue<'a>>) -> Result<Duration, InventoryError> {
        let lease = self.duration_of(value, "`lease`", LEASES)?;
        lease.ok_or_else(|| self.refuse(value.span(), "`lease` must be a duration from \"2s\" to \"60m\""))
    }

    /// A number with `s`, `m` or `h`; `None` unless its seconds are within `allowed`.
    pub(super) fn duration_of(
        &self,
        value: &Spanned<DeValue<'a>>,
        what: &str,
        allowed: std::ops::RangeInclusive<u64>,
    ) -> Result<Option<Duration>, InventoryError> {
        let text = self.text_of(value, what)?;
        let mut units = [('h', 3600), ('m', 60), ('s', 1)].into_iter();
        let (number, factor) = units
            .find_map(|(unit, factor)| Some((text.strip_suffix(unit)?, factor)))
            .unwrap_or((text, 1));
        let seconds = number.parse::<u64>().ok().map(|it| it.saturating_mul(factor));
        Ok(seconds.filter(|it| allowed.contains(it)).map(Duration::from_secs))
    }

    pub(super) fn refuse(&self, at: std::ops::Range<usize>, why: &str) -> InventoryError {
        InventoryError::Refused {
            why: why.to_owned(),
            help: None,
            file: self.source.clone(),
            at: span(at),
        }
    }
}
