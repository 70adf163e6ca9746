//! The files of the operator's machine, as plans and runs see them.

use std::fmt;
use std::io;
use std::path::Path;
use std::sync::Arc;

use crate::inventory::{Role, Unread, VariableFile};

/// Reads each file once, so that all hosts get the same bytes.
pub trait LocalFiles: fmt::Debug + Send + Sync {
    fn is_folder(&self, path: &Path) -> bool;

    /// The text of a template, or of a file that it includes.
    fn text(&self, path: &Path) -> io::Result<Arc<LocalText>>;

    fn decrypt(&self, vault: &str) -> Result<String, Unread>;

    fn role(&self, folder: &Path) -> Result<Arc<Role>, String>;

    fn variables(&self, path: &Path) -> Result<Arc<VariableFile>, String>;

    /// Describes the source of a `copy`. Its bytes are read again when they are sent, so this fails if they have changed.
    fn source(&self, path: &Path) -> Result<Arc<Source>, String>;

    /// What a resume compares: the state of the file when it was read.
    fn stamp(&self, path: &Path) -> Option<String>;

    /// Lets each file be read again, after a step that may have written it.
    fn forget(&self);
}

#[derive(Debug)]
pub struct LocalText {
    pub text: String,
    /// Its SHA-256 hash.
    pub sum: String,
    pub mode: u32,
}

/// A file or folder that is to be copied. The hashes are SHA-256.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Source {
    File {
        sum: String,
        mode: u32,
        size: u64,
    },
    Folder {
        /// The hash of its listing.
        sum: String,
        /// The same without the modes.
        content: String,
        /// The listing for a host to compare, compressed and in base64.
        names: String,
    },
}

impl Source {
    /// `file` is its name.
    pub fn refuse_mode(&self, file: &str, has_mode: bool) -> Result<(), String> {
        if has_mode && matches!(self, Source::Folder { .. }) {
            return Err(format!(
                "{file} is a folder, so a mode cannot be applied: omit the mode (the files keep their own modes)"
            ));
        }
        Ok(())
    }

    /// A hash that is the same in every checkout, whatever its umask.
    pub fn content(&self) -> &str {
        match self {
            Source::File { sum, .. } => sum,
            Source::Folder { content, .. } => content,
        }
    }
}

/// For a plan that knows no machine.
#[derive(Debug)]
pub(crate) struct NoFiles;

fn not_here(path: &Path) -> String {
    format!("{} cannot be read here", path.display())
}

impl LocalFiles for NoFiles {
    fn is_folder(&self, _: &Path) -> bool {
        false
    }

    fn text(&self, _: &Path) -> io::Result<Arc<LocalText>> {
        Err(io::ErrorKind::NotFound.into())
    }

    fn decrypt(&self, _: &str) -> Result<String, Unread> {
        Err(Unread::Unknown("encrypted".to_owned()))
    }

    fn role(&self, folder: &Path) -> Result<Arc<Role>, String> {
        Err(not_here(folder))
    }

    fn variables(&self, path: &Path) -> Result<Arc<VariableFile>, String> {
        Err(not_here(path))
    }

    fn source(&self, path: &Path) -> Result<Arc<Source>, String> {
        Err(not_here(path))
    }

    fn stamp(&self, _: &Path) -> Option<String> {
        None
    }

    fn forget(&self) {}
}
