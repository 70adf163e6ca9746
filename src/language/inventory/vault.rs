//! The format and the cryptography of Ansible's vaults.

use aes::Aes256;
use aes::cipher::{KeyIvInit, StreamCipher};
use ctr::Ctr128BE;
use data_encoding::HEXLOWER_PERMISSIVE;
use hmac::{Hmac, KeyInit, Mac};
use sha2::Sha256;

pub(crate) const VAULT_MARK: &str = "$ANSIBLE_VAULT;";
const ROUNDS: u32 = 10_000;

/// An encrypted text of format 1.1 or 1.2.
///
/// # Source
///
/// Ansible, "Using encrypted variables and files", "Format of files encrypted with Ansible Vault".
pub struct Vault {
    salt: Vec<u8>,
    signature: Vec<u8>,
    ciphertext: Vec<u8>,
}

fn from_hex(digits: &[u8]) -> Option<Vec<u8>> {
    HEXLOWER_PERMISSIVE.decode(digits).ok()
}

impl Vault {
    pub(super) fn read(text: &str) -> Option<Vault> {
        let (header, body) = text.trim_start().strip_prefix(VAULT_MARK)?.split_once('\n')?;
        let fields: Vec<&str> = header.trim_end().split(';').collect();
        if !matches!(fields[..], ["1.1" | "1.2", "AES256", ..]) {
            return None;
        }
        let body = from_hex(body.split_whitespace().collect::<String>().as_bytes())?;
        let mut lines = body.split(|byte| *byte == b'\n').map(from_hex);
        Some(Vault {
            salt: lines.next()??,
            signature: lines.next()??,
            ciphertext: lines.next()??,
        })
    }

    /// What tells this vault from every other.
    pub fn signature(&self) -> &[u8] {
        &self.signature
    }

    /// `None` for a wrong password.
    pub fn open(&self, password: &[u8]) -> Option<Vec<u8>> {
        let keys: [u8; 80] = pbkdf2::pbkdf2_hmac_array::<Sha256, 80>(password, &self.salt, ROUNDS);
        let mut signature = Hmac::<Sha256>::new_from_slice(&keys[32..64]).ok()?;
        signature.update(&self.ciphertext);
        signature.verify_slice(&self.signature).ok()?;
        let mut bytes = self.ciphertext.clone();
        let mut cipher = Ctr128BE::<Aes256>::new_from_slices(&keys[..32], &keys[64..]).ok()?;
        cipher.apply_keystream(&mut bytes);
        let padding = usize::from(*bytes.last()?);
        bytes.truncate(bytes.len().checked_sub(padding)?);
        Some(bytes)
    }
}
