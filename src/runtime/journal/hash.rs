use sha2::{Digest, Sha256};

/// A link of the chain of entries.
pub(super) type Hash = [u8; 32];

/// The hash of an entry: of the one before it and its own text.
pub(super) fn link(before: &Hash, body: &str) -> Hash {
    let mut hasher = Sha256::new();
    hasher.update(before);
    hasher.update(body.as_bytes());
    hasher.finalize().into()
}

pub(super) fn write_hash(hash: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(hash)
}

pub(super) fn read_hash(text: &str) -> Vec<u8> {
    data_encoding::HEXLOWER
        .decode(text.as_bytes())
        .unwrap_or_default()
}

/// A short name for a text that does not reveal it.
pub fn fingerprint(text: &str) -> String {
    write_hash(&Sha256::digest(text.as_bytes())[..8])
}
