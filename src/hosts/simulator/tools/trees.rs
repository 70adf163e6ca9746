//! What the module `files` does with folders. A simulated node keeps their files alone: no links, owners or modes.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use data_encoding::BASE64;
use serde::{Deserialize, Serialize};

use super::copies::{compare, describe_file, hash, read_real};
use crate::library::{PathState, Source};
use crate::simulator::world::{Host, World};

/// How the archive of a folder begins.
const ARCHIVE: &str = "(archive) ";

/// The files of a folder by their names in it.
type Files = BTreeMap<String, String>;

/// What a copy has replaced: the former files, none where there was no file, and the folders that it has made.
#[derive(Serialize, Deserialize)]
struct Former {
    files: BTreeMap<String, Option<String>>,
    folders: BTreeSet<String>,
}

/// The archive of a real folder, as simulated nodes take it; none where it cannot be read.
pub fn read_archive(path: &Path) -> Option<String> {
    let mut files = Files::new();
    collect(path, "", &mut files)?;
    Some(write_archive(&files))
}

fn collect(folder: &Path, above: &str, files: &mut Files) -> Option<()> {
    for entry in folder.read_dir().ok()? {
        let path = entry.ok()?.path();
        let name = format!("{above}{}", path.file_name()?.to_string_lossy());
        if path.is_symlink() {
            continue;
        }
        match path.is_dir() {
            true => collect(&path, &format!("{name}/"), files)?,
            false => {
                files.insert(name, read_real(&path)?);
            }
        }
    }
    Some(())
}

pub(super) fn write_archive(files: &Files) -> String {
    format!("{ARCHIVE}{}", write(files))
}

fn read_archived(text: &str) -> Files {
    let files = text.strip_prefix(ARCHIVE);
    files
        .and_then(|files| serde_json::from_str(files).ok())
        .unwrap_or_default()
}

fn write(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("texts can be written")
}

fn hash_all(files: &Files) -> String {
    let hashes: BTreeMap<&String, String> = files.iter().map(|(name, text)| (name, hash(text))).collect();
    hash(&write(&hashes))
}

/// How the files of an archive differ from those in a folder.
pub(super) fn differences(world: &World, host: usize, target: &str, archive: &str) -> String {
    let files = read_archived(archive);
    let differences = files.iter().map(|(name, text)| {
        let path = format!("{target}/{name}");
        compare(&world.read_file(host, &path).unwrap_or_default(), text, &path).1
    });
    differences.collect()
}

/// A file or folder on the machine that runs the script.
pub(super) fn describe_own(world: &World, path: &str) -> Result<Source, String> {
    let Some(text) = world.read_own_file(Path::new(path)) else {
        return Err(format!(
            "the source {path} does not exist on the machine that runs quorate"
        ));
    };
    if !text.starts_with(ARCHIVE) {
        return Ok(describe_file(&text));
    }
    let files = read_archived(&text);
    let names: Vec<&String> = files.keys().collect();
    Ok(Source::Folder {
        sum: hash_all(&files),
        content: hash_all(&files),
        names: BASE64.encode(write(&names).as_bytes()),
    })
}

/// Where the folder `file` goes.
pub(super) fn place(target: &str, file: &str) -> Result<String, String> {
    let name = file.rsplit('/').next().unwrap_or(file);
    match target.strip_suffix('/') {
        _ if ["", ".", ".."].contains(&name) => Ok(target.trim_end_matches('/').to_owned()),
        Some(above) => Ok(format!("{above}/{name}")),
        None if target.rsplit('/').next() == Some(name) => Ok(target.to_owned()),
        None => Err(format!(
            "use {target}/ as the destination to copy the folder itself, or {file}/ as the source to copy only its contents"
        )),
    }
}

/// Compares a folder with the `names` and the `sum` of a source.
pub(super) fn inspect(world: &World, host: usize, target: &str, names: &str, sum: &str) -> PathState {
    if !world.is_directory(host, target) {
        return PathState::New;
    }
    let names = BASE64.decode(names.as_bytes()).unwrap_or_default();
    let names: Vec<String> = serde_json::from_slice(&names).unwrap_or_default();
    let there = names.into_iter().filter_map(|name| {
        let text = world.read_file(host, &format!("{target}/{name}"))?;
        Some((name, text))
    });
    if hash_all(&there.collect()) == sum {
        PathState::Same
    } else {
        PathState::Other
    }
}

pub(super) fn put(world: &mut World, host: usize, target: &str, former: &str, archive: &str) {
    let files = read_archived(archive);
    let mut folders = BTreeSet::from([target.to_owned()]);
    for name in files.keys() {
        let ends = name.match_indices('/').map(|(at, _)| &name[..at]);
        folders.extend(ends.map(|folder| format!("{target}/{folder}")));
    }
    folders.retain(|folder| !world.is_directory(host, folder));
    let node = &mut world.hosts[host];
    node.directories.extend(folders.iter().cloned());
    let replaced = files.into_iter().map(|(name, text)| {
        let path = format!("{target}/{name}");
        (path.clone(), node.files.insert(path, text))
    });
    let former_files = replaced.collect();
    let kept = write(&Former {
        files: former_files,
        folders,
    });
    node.files.insert(format!("{former}/whole"), kept);
}

/// Notes what is at and below a path, for `take_back`.
pub(super) fn back_up(node: &mut Host, target: &str, former: &str) {
    let below = node
        .files
        .keys()
        .filter(|path| Path::new(path).starts_with(target));
    let paths = below.map(String::as_str).chain([target]);
    let is_new = !node.directories.contains(target);
    let kept = write(&Former {
        files: paths
            .map(|path| (path.to_owned(), node.files.get(path).cloned()))
            .collect(),
        folders: is_new.then(|| target.to_owned()).into_iter().collect(),
    });
    node.files.insert(format!("{former}/whole"), kept);
}

pub(super) fn take_back(node: &mut Host, former: &str) {
    let kept = node.files.remove(&format!("{former}/whole"));
    let Some(kept) = kept.and_then(|kept| serde_json::from_str::<Former>(&kept).ok()) else {
        return;
    };
    for (path, text) in kept.files {
        match text {
            Some(text) => node.files.insert(path, text),
            None => node.files.remove(&path),
        };
    }
    node.directories.retain(|folder| !kept.folders.contains(folder));
}
