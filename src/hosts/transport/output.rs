use std::fs::{Permissions, create_dir_all};
use std::io::{self, Write};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, fchown};
use std::path::{Path, PathBuf};

use tempfile::{Builder, NamedTempFile};

use super::archive::Unpacked;
use super::input::in_home;
use crate::value::{CommandLine, Transfer};

/// A file of this machine that takes the output of a command; it is there as a whole or not at all.
pub(super) struct OutputFile {
    path: PathBuf,
    kept: Kept,
    /// How many bytes have come.
    pub size: u64,
    /// The statuses after which the file is kept.
    accepted: Vec<i64>,
    /// The first thing that went wrong.
    failure: Option<io::Error>,
}

/// What the output becomes.
enum Kept {
    File(NamedTempFile),
    /// The output is its archive.
    Folder(Unpacked),
}

impl OutputFile {
    /// Begins one, or a folder if a `/` ends the path, and makes the folders above it; why that fails, in words.
    pub fn create(path: &Path, command: &CommandLine) -> Result<OutputFile, String> {
        let path = in_home(path);
        let is_fetched = matches!(command.transfer.as_deref(), Some(Transfer::Mode(_)));
        // Like a redirection, it writes through a link, and keeps a private file private.
        let former = std::fs::canonicalize(&path)
            .ok()
            .filter(|it| it.is_file() && !is_fetched);
        let metadata = former.as_ref().and_then(|it| it.metadata().ok());
        let former_mode = metadata.as_ref().map(MetadataExt::mode);
        let path = former.as_deref().unwrap_or(&path);
        let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty());
        let folder = folder.unwrap_or(Path::new("."));
        let begin = || {
            create_dir_all(folder)?;
            if path.as_os_str().as_bytes().ends_with(b"/") {
                return Unpacked::begin(folder).map(Kept::Folder);
            }
            // The user's own mask applies, too.
            let mode = Permissions::from_mode(match command.transfer.as_deref() {
                Some(Transfer::Mode(mode)) => *mode,
                _ => former_mode.unwrap_or(0o666) & 0o777,
            });
            let file = Builder::new().permissions(mode).tempfile_in(folder)?;
            // Only root can give a file away, and only a member to a group.
            if let Some(former) = &metadata {
                let _ = fchown(&file, None, Some(former.gid()));
                let _ = fchown(&file, Some(former.uid()), None);
            }
            Ok(Kept::File(file))
        };
        let kept = begin().map_err(|error| describe(path, &error))?;
        Ok(OutputFile {
            path: path.to_owned(),
            kept,
            size: 0,
            accepted: match command.transfer.as_deref() {
                Some(Transfer::Accepted(statuses)) => statuses.clone(),
                _ => vec![0],
            },
            failure: None,
        })
    }

    /// Takes what has come.
    pub fn write(&mut self, bytes: &[u8]) {
        self.size += bytes.len() as u64;
        if self.failure.is_none() {
            let written = match &mut self.kept {
                Kept::File(file) => file.write_all(bytes),
                Kept::Folder(folder) => folder.write(bytes),
            };
            self.failure = written.err();
        }
    }

    /// Puts it in its place if the command has succeeded; why that fails, in words.
    pub fn keep(self, status: i32) -> Result<(), String> {
        if !self.accepted.contains(&status.into()) {
            return Ok(());
        }
        let kept = match (self.failure, self.kept) {
            (Some(error), _) => Err(error),
            (None, Kept::File(file)) => file.persist(&self.path).map(|_| ()).map_err(|error| error.error),
            (None, Kept::Folder(folder)) => folder.keep(&PathBuf::from_iter(self.path.components())),
        };
        kept.map_err(|error| describe(&self.path, &error))
    }
}

fn describe(path: &Path, error: &io::Error) -> String {
    format!("{} cannot be written: {error}", path.display())
}
