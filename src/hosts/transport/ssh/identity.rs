//! The user's keys in files.

use std::cell::RefCell;
use std::collections::HashMap;
use std::fs;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use russh::keys::decode_secret_key;
use russh::keys::ssh_key::{Algorithm, PrivateKey, PublicKey};

/// The key in a file.
#[derive(Debug, Clone)]
pub(super) enum KeyFile {
    /// The file has no private key. The agent may have the one for this public key.
    Public(Option<PublicKey>),
    Ready(Arc<PrivateKey>),
    /// Only `ssh` can use it: it has a passphrase, is on a FIDO device, or has another format or type.
    ForClient(Option<PublicKey>),
}

impl KeyFile {
    pub fn public(&self) -> Option<&PublicKey> {
        match self {
            KeyFile::Ready(key) => Some(key.public_key()),
            KeyFile::Public(key) | KeyFile::ForClient(key) => key.as_ref(),
        }
    }
}

/// All key files that were looked at, each read once.
#[derive(Default)]
pub(super) struct KeyFiles(RefCell<HashMap<PathBuf, KeyFile>>);

impl KeyFiles {
    pub fn load(&self, path: &Path) -> KeyFile {
        let mut files = self.0.borrow_mut();
        files
            .entry(path.to_path_buf())
            .or_insert_with(|| load_key(path))
            .clone()
    }
}

pub(super) fn can_sign(algorithm: &Algorithm) -> bool {
    matches!(
        algorithm,
        Algorithm::Ed25519 | Algorithm::Ecdsa { .. } | Algorithm::Rsa { .. }
    )
}

fn load_key(path: &Path) -> KeyFile {
    let beside =
        || PublicKey::from_openssh(&fs::read_to_string(format!("{}.pub", path.display())).ok()?).ok();
    let text = match fs::read_to_string(path) {
        Ok(text) => text,
        Err(error) if error.kind() == ErrorKind::NotFound => return KeyFile::Public(beside()),
        Err(_) => return KeyFile::ForClient(beside()),
    };
    if let Ok(key) = PublicKey::from_openssh(&text) {
        return KeyFile::Public(Some(key));
    }
    match decode_secret_key(&text, None) {
        Ok(key) if can_sign(&key.algorithm()) => KeyFile::Ready(Arc::new(key)),
        // The public half stands open in a key file of OpenSSH.
        _ => {
            let inside = PrivateKey::from_openssh(&text).map(|key| key.public_key().clone());
            KeyFile::ForClient(inside.ok().or_else(beside))
        }
    }
}
