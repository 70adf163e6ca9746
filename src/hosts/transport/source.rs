//! Describes a local file or folder in the form that the module `files` compares on a host.

use std::fs::{self, File, Metadata};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use data_encoding::{BASE64, HEXLOWER};
use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest, Sha256};

use crate::library::Source;

/// The most bytes of a compressed listing. The journal keeps it for each host.
const LONGEST_LISTING: usize = 1_000_000;
/// A host compares so many digits of each hash. The hash of the whole listing covers the rest.
const COMPARED_DIGITS: usize = 16;

/// One line of a listing.
struct Entry {
    kind: &'static str,
    /// Only a file has one.
    mode: Option<u32>,
    /// A folder has none.
    hash: Option<String>,
    /// It begins with `./`, and that of a folder ends in `/`. `%25` is `%`, and `%0A` a line end.
    name: Vec<u8>,
}

pub fn hash_bytes(bytes: &[u8]) -> String {
    HEXLOWER.encode(&Sha256::digest(bytes))
}

pub(super) fn describe(path: &Path) -> Result<Source, String> {
    let metadata = path.metadata().map_err(|error| match error.kind() {
        io::ErrorKind::NotFound => format!(
            "the source {} does not exist on the machine that runs quorate",
            path.display()
        ),
        _ => unreadable(path, &error),
    })?;
    if metadata.is_dir() {
        return describe_folder(path);
    }
    if !metadata.is_file() {
        return Err(format!("{} is not a regular file", path.display()));
    }
    Ok(Source::File {
        sum: hash_file(path).map_err(|error| unreadable(path, &error))?,
        mode: mode_of(&metadata),
        size: metadata.len(),
    })
}

fn unreadable(path: &Path, error: &io::Error) -> String {
    format!("{} cannot be read: {error}", path.display())
}

pub(super) fn mode_of(metadata: &Metadata) -> u32 {
    metadata.mode() & 0o7777
}

fn hash_file(path: &Path) -> io::Result<String> {
    let mut file = BufReader::with_capacity(1 << 18, File::open(path)?);
    let mut hash = Sha256::new();
    loop {
        let piece = file.fill_buf()?;
        if piece.is_empty() {
            return Ok(HEXLOWER.encode(&hash.finalize()));
        }
        hash.update(piece);
        let length = piece.len();
        file.consume(length);
    }
}

fn describe_folder(folder: &Path) -> Result<Source, String> {
    let entries = list(folder)?;
    let whole = |entry: &Entry| entry.hash.clone();
    let short = |entry: &Entry| Some(entry.hash.as_ref()?[..COMPARED_DIGITS].to_owned());
    // Without the hashes, all files are sent and compared on the host.
    let unknown = |entry: &Entry| entry.hash.as_ref().map(|_| "?".to_owned());
    let names = pack(&write_listing(&entries, true, short))
        .or_else(|| pack(&write_listing(&entries, true, unknown)))
        .ok_or_else(|| {
            format!(
                "{} contains too many files: copy it as an archive",
                folder.display()
            )
        })?;
    Ok(Source::Folder {
        sum: hash_bytes(&write_listing(&entries, true, whole)),
        content: hash_bytes(&write_listing(&entries, false, whole)),
        names,
    })
}

/// In the order of `sort` in the C locale.
fn list(folder: &Path) -> Result<Vec<Entry>, String> {
    let mut entries = Vec::new();
    let mut due = vec![(folder.to_owned(), b"./".to_vec())];
    while let Some((folder, above)) = due.pop() {
        for found in folder.read_dir().map_err(|error| unreadable(&folder, &error))? {
            let found = found.map_err(|error| unreadable(&folder, &error))?;
            let path = found.path();
            let metadata = found.metadata().map_err(|error| unreadable(&path, &error))?;
            let mut name = above.clone();
            for byte in found.file_name().as_bytes() {
                match byte {
                    b'%' => name.extend(b"%25"),
                    b'\n' => name.extend(b"%0A"),
                    _ => name.push(*byte),
                }
            }
            if metadata.is_dir() {
                name.push(b'/');
                due.push((path, name));
            } else {
                entries.push(read_entry(&path, &metadata, name)?);
            }
        }
        entries.push(Entry {
            kind: "folder",
            mode: None,
            hash: None,
            name: above,
        });
    }
    entries.sort_by(|one, other| one.name.cmp(&other.name));
    Ok(entries)
}

fn read_entry(path: &Path, metadata: &Metadata, name: Vec<u8>) -> Result<Entry, String> {
    let (kind, hash) = if metadata.is_file() {
        ("file", hash_file(path))
    } else if metadata.is_symlink() {
        ("link", hash_link(path))
    } else {
        return Err(format!("{} is not a file, folder or link", path.display()));
    };
    Ok(Entry {
        kind,
        mode: metadata.is_file().then(|| mode_of(metadata)),
        hash: Some(hash.map_err(|error| unreadable(path, &error))?),
        name,
    })
}

/// The host's shell drops the line ends after a link's target.
fn hash_link(path: &Path) -> io::Result<String> {
    let target = fs::read_link(path)?;
    let mut bytes = target.as_os_str().as_bytes();
    while let Some(rest) = bytes.strip_suffix(b"\n") {
        bytes = rest;
    }
    Ok(hash_bytes(bytes))
}

fn write_listing(entries: &[Entry], has_modes: bool, hash_of: impl Fn(&Entry) -> Option<String>) -> Vec<u8> {
    let mut text = Vec::new();
    for entry in entries {
        let mode = match entry.mode {
            _ if !has_modes => String::new(),
            Some(mode) => format!("{mode:o} "),
            None => "- ".to_owned(),
        };
        let hash = hash_of(entry).unwrap_or_else(|| "-".to_owned());
        text.extend(format!("{} {mode}{hash} ", entry.kind).bytes());
        text.extend(&entry.name);
        text.push(b'\n');
    }
    text
}

/// `None` if it is too long.
fn pack(listing: &[u8]) -> Option<String> {
    let mut packer = GzEncoder::new(Vec::new(), Compression::default());
    packer.write_all(listing).ok()?;
    let packed = BASE64.encode(&packer.finish().ok()?);
    (packed.len() < LONGEST_LISTING).then_some(packed)
}
