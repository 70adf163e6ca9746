//! How a simulated node keeps and compares the files that are copied.

use std::fs::File;
use std::io::Read;
use std::path::Path;

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use similar::TextDiff;

use crate::library::Source;

/// The mode of every simulated file.
pub(super) const USUAL_MODE: u32 = 0o644;
/// The largest file that is kept as it is, in bytes.
const LARGEST: u64 = 1 << 20;
/// How a file begins of which only the hash is kept: it is large, or no text.
const HASHED: &str = "(sha256) ";

/// A file of the machine that really runs the script, as a simulated node keeps it; none where it cannot be read.
pub(in crate::simulator) fn read_real(path: &Path) -> Option<String> {
    let mut file = File::open(path).ok()?;
    let mut bytes = Vec::new();
    (&mut file).take(LARGEST + 1).read_to_end(&mut bytes).ok()?;
    if bytes.len() as u64 <= LARGEST {
        match String::from_utf8(bytes) {
            Ok(text) => return Some(text),
            Err(other) => bytes = other.into_bytes(),
        }
    }
    let mut hash = Sha256::new();
    while !bytes.is_empty() {
        hash.update(&bytes);
        bytes.clear();
        (&mut file).take(LARGEST).read_to_end(&mut bytes).ok()?;
    }
    Some(format!("{HASHED}{}", HEXLOWER.encode(&hash.finalize())))
}

pub(super) fn describe_file(text: &str) -> Source {
    Source::File {
        sum: hash(text),
        mode: USUAL_MODE,
        size: text.len() as u64,
    }
}

pub(super) fn hash(text: &str) -> String {
    match text.strip_prefix(HASHED) {
        Some(known) => known.to_owned(),
        None => HEXLOWER.encode(&Sha256::digest(text)),
    }
}

/// Compares a file with the input, as `diff` does: its exit status and output.
pub(super) fn compare(former: &str, input: &str, path: &str) -> (i32, String) {
    if former.starts_with(HASHED) || input.starts_with(HASHED) {
        return match former == input {
            true => (0, String::new()),
            false => (2, format!("Binary files {path} and - differ\n")),
        };
    }
    let difference = TextDiff::from_lines(former, input);
    let text = difference.unified_diff().header(path, "-").to_string();
    (i32::from(!text.is_empty()), text)
}
