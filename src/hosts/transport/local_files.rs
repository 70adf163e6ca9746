//! Remembers what a run has read of this machine's files.

use std::collections::HashMap;
use std::fmt::Debug;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use super::in_home;
use super::source::{describe, hash_bytes, mode_of};
use crate::inventory::{Role, Surroundings, Unread, VariableFile, decrypt, read_role, read_variable_file};
use crate::library::{LocalFiles, LocalText, Source};
use crate::threads::lock;

/// Journals have stamps of this length.
const STAMP_DIGITS: usize = 16;

#[derive(Debug)]
pub struct ReadOnce<S> {
    /// Reads files of variables, and opens their vaults.
    surroundings: S,
    roles: Mutex<HashMap<PathBuf, Result<Arc<Role>, String>>>,
    variables: Mutex<HashMap<PathBuf, Result<Arc<VariableFile>, String>>>,
    texts: Mutex<HashMap<PathBuf, Arc<LocalText>>>,
    /// Held while a source is read, so that hosts which need it at once share the work.
    sources: Mutex<HashMap<PathBuf, Arc<Source>>>,
    stamps: Mutex<HashMap<PathBuf, String>>,
}

impl<S: Surroundings + Debug + Send + Sync> ReadOnce<S> {
    pub fn new(surroundings: S) -> ReadOnce<S> {
        ReadOnce {
            surroundings,
            roles: Mutex::default(),
            variables: Mutex::default(),
            texts: Mutex::default(),
            sources: Mutex::default(),
            stamps: Mutex::default(),
        }
    }

    fn keep_stamps(&self, file: &VariableFile) {
        for path in file.paths.iter().map(Path::new) {
            self.keep_stamp(path, stamp_of(path));
        }
    }

    fn keep_stamp(&self, path: &Path, stamp: Option<String>) {
        lock(&self.stamps).extend(stamp.map(|stamp| (path.to_owned(), stamp)));
    }
}

impl<S: Surroundings + Debug + Send + Sync> LocalFiles for ReadOnce<S> {
    fn is_folder(&self, path: &Path) -> bool {
        in_home(path).is_dir()
    }

    fn text(&self, path: &Path) -> io::Result<Arc<LocalText>> {
        let mut texts = lock(&self.texts);
        if let Some(text) = texts.get(path) {
            return Ok(text.clone());
        }
        let stamp = stamp_of(path);
        let text = fs::read_to_string(in_home(path))?;
        let text = Arc::new(LocalText {
            sum: hash_bytes(text.as_bytes()),
            mode: mode_of(&in_home(path).metadata()?),
            text,
        });
        self.keep_stamp(path, stamp);
        texts.insert(path.to_owned(), text.clone());
        Ok(text)
    }

    fn decrypt(&self, vault: &str) -> Result<String, Unread> {
        decrypt(vault, &self.surroundings)
    }

    fn role(&self, folder: &Path) -> Result<Arc<Role>, String> {
        let read = || {
            let role = read_role(&in_home(folder).to_string_lossy(), &self.surroundings)
                .map_err(|error| error.in_one_line())?;
            self.keep_stamps(&role.defaults);
            self.keep_stamps(&role.vars);
            Ok(Arc::new(role))
        };
        lock(&self.roles)
            .entry(folder.to_owned())
            .or_insert_with(read)
            .clone()
    }

    fn variables(&self, path: &Path) -> Result<Arc<VariableFile>, String> {
        let read = || {
            let file = read_variable_file(&in_home(path).to_string_lossy(), &self.surroundings)
                .map_err(|error| error.in_one_line())?;
            self.keep_stamps(&file);
            Ok(Arc::new(file))
        };
        lock(&self.variables)
            .entry(path.to_owned())
            .or_insert_with(read)
            .clone()
    }

    fn source(&self, path: &Path) -> Result<Arc<Source>, String> {
        let mut sources = lock(&self.sources);
        let stamp = stamp_of(path);
        if let Some(first) = sources.get(path)
            && stamp == self.stamp(path)
        {
            return Ok(first.clone());
        }
        let source = Arc::new(describe(&in_home(path))?);
        if *sources.entry(path.to_owned()).or_insert(source.clone()) != source {
            return Err(format!(
                "{} has changed since this run read it, and all hosts must get the same",
                path.display()
            ));
        }
        self.keep_stamp(path, stamp);
        Ok(source)
    }

    fn stamp(&self, path: &Path) -> Option<String> {
        lock(&self.stamps).get(path).cloned()
    }

    fn forget(&self) {
        lock(&self.roles).clear();
        lock(&self.variables).clear();
        lock(&self.texts).clear();
        lock(&self.sources).clear();
        lock(&self.stamps).clear();
    }
}

/// A short text that changes when a file, or anything in a folder, is edited or replaced. It ignores the content, which
/// may be a secret or very large. A pipe, a device and a missing file have none.
pub fn stamp_of(path: &Path) -> Option<String> {
    let path = in_home(path).into_owned();
    let top = path.metadata().ok().filter(|top| top.is_file() || top.is_dir())?;
    let mut left = vec![(path, top)];
    let mut lines = Vec::new();
    while let Some((path, metadata)) = left.pop() {
        if !metadata.is_dir() {
            lines.push(describe_file(&path, &metadata));
            continue;
        }
        let entries = path.read_dir().into_iter().flatten().flatten();
        left.extend(entries.filter_map(|entry| Some((entry.path(), entry.metadata().ok()?))));
    }
    lines.sort();
    Some(hash_bytes(lines.concat().as_bytes())[..STAMP_DIGITS].to_owned())
}

/// `cp -p` keeps the time of the last edit, but not that of the last change to the inode.
fn describe_file(path: &Path, file: &Metadata) -> String {
    let state = (file.ino(), file.len(), file.ctime(), file.ctime_nsec());
    format!("{}: {state:?}\n", path.display())
}
