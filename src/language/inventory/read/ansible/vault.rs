//! Opens Ansible's vaults, as whole files and as single values.

use crate::inventory::read::source::{Source, Surroundings};
use crate::inventory::read::tree::{Kind, Tree};
use crate::inventory::{Unread, VAULT_MARK, Vault};

pub fn decrypt(text: &str, surroundings: &dyn Surroundings) -> Result<String, Unread> {
    let failed = |what: &str| Unread::Failed(what.to_owned());
    let vault = Vault::read(text)
        .ok_or_else(|| failed("a damaged vault, or one of another format than 1.1 and 1.2"))?;
    String::from_utf8(surroundings.open_vault(&vault)?)
        .map_err(|_| failed("a vault that holds no UTF-8 text"))
}

/// The text of a file, which may be a vault.
pub(in crate::inventory::read) fn open_source(
    path: &str,
    text: &str,
    surroundings: &dyn Surroundings,
) -> Result<Source, Unread> {
    if !text.starts_with(VAULT_MARK) {
        return Ok(Source::new(path, text));
    }
    let plain = decrypt(text, surroundings)?;
    Ok(Source::of_vault(path, plain.trim_start_matches('\u{feff}')))
}

/// Decrypts each `!vault` in a value. As in Ansible, one that stays closed matters only where it is used.
pub(super) fn open_values(value: &mut Tree, surroundings: &dyn Surroundings) {
    // JSON has no tags, so `ansible-inventory --list` writes these tables instead.
    let tagged = |tag: &str| match &value.kind {
        Kind::Table(entries) if entries.len() == 1 => value.get(tag)?.to_text(),
        _ => None,
    };
    if let Some(kind) = tagged("__ansible_vault")
        .map(Kind::Encrypted)
        .or(tagged("__ansible_unsafe").map(Kind::PlainText))
    {
        value.kind = kind;
    }
    match &mut value.kind {
        Kind::Encrypted(text) => match decrypt(text, surroundings) {
            Ok(plain) => {
                value.kind = Kind::PlainText(plain);
                value.place = value.place.in_vault();
            }
            Err(unread) => value.kind = Kind::Unread(unread),
        },
        Kind::List(items) => items.iter_mut().for_each(|item| open_values(item, surroundings)),
        Kind::Table(entries) => entries
            .iter_mut()
            .for_each(|(_, item)| open_values(item, surroundings)),
        _ => {}
    }
}
