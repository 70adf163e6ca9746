//! Folders on their way, as tar archives.

use std::ffi::OsStr;
use std::fs::{self, File};
use std::io::{self, BufReader, BufWriter, PipeWriter, Write};
use std::os::fd::OwnedFd;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::path::{Component, Path, PathBuf};
use std::sync::mpsc::{Receiver, channel};

use data_encoding::BASE64;
use percent_encoding::percent_decode;
use tempfile::TempDir;

/// The archive of a folder, or of some of its entries, to be read like a file.
pub(super) fn pack(folder: &Path, only: Option<&[Vec<u8>]>) -> io::Result<File> {
    // The node has chosen the names, and must not get anything from outside the folder.
    if let Some(name) = only.into_iter().flatten().find(|name| !is_inside(folder, name)) {
        let name = String::from_utf8_lossy(name);
        return Err(io::Error::other(format!("{name} is not in it")));
    }
    let is_whole = only.is_none();
    let mut due = match only {
        Some(only) => Vec::from_iter(only.iter().rev().map(|it| PathBuf::from(OsStr::from_bytes(it)))),
        None => vec![PathBuf::from("./")],
    };
    let (folder, (reader, writer)) = (folder.to_path_buf(), io::pipe()?);
    let write = move || {
        let mut archive = tar::Builder::new(BufWriter::with_capacity(1 << 16, writer));
        archive.follow_symlinks(false);
        // The tar of BusyBox reads no sparse files.
        archive.sparse(false);
        while let Some(name) = due.pop() {
            let path = folder.join(&name);
            let kind = path.symlink_metadata()?.file_type();
            if !kind.is_socket() {
                archive.append_path_with_name(&path, &name)?;
            }
            if is_whole && kind.is_dir() {
                for entry in path.read_dir()? {
                    due.push(name.join(entry?.file_name()));
                }
            }
        }
        archive.into_inner()?.flush()
    };
    // It ends when nobody reads on. Who reads the archive checks what has come.
    crate::threads::spawn(move || drop(write()));
    Ok(OwnedFd::from(reader).into())
}

/// Reads lines of percent-encoded names in base64. Anything else, such as `-`, stands for the whole folder.
pub fn read_names(encoded: &str) -> Option<Vec<Vec<u8>>> {
    let lines = BASE64.decode(encoded.as_bytes()).ok()?;
    let lines = lines.split(|byte| *byte == b'\n').filter(|line| !line.is_empty());
    Some(lines.map(|line| percent_decode(line).collect()).collect())
}

/// Whether a name that starts with `./` stays in a folder: it has no `..`, and leads through no link.
fn is_inside(folder: &Path, name: &[u8]) -> bool {
    let path = Path::new(OsStr::from_bytes(name));
    let mut passed = path.ancestors().skip(usize::from(!name.ends_with(b"/")));
    name.starts_with(b"./")
        && !name.contains(&0)
        && path.components().all(|part| part != Component::ParentDir)
        && passed.all(|above| {
            above.file_name().is_none() || !folder.join(above.components().as_path()).is_symlink()
        })
}

/// How many bytes a file has, or the files in a folder, or some of them.
pub(super) fn measure(path: &Path, only: Option<&[Vec<u8>]>) -> u64 {
    if let Some(only) = only {
        let files = only.iter().map(|name| path.join(OsStr::from_bytes(name)));
        let files = files.flat_map(|file| file.symlink_metadata());
        return files.filter(fs::Metadata::is_file).map(|file| file.len()).sum();
    }
    match path.read_dir() {
        Ok(entries) => {
            let paths = entries.flatten().map(|entry| entry.path());
            paths
                .filter(|path| !path.is_symlink())
                .map(|path| measure(&path, None))
                .sum()
        }
        Err(_) => path.metadata().map_or(0, |file| file.len()),
    }
}

/// A folder that is unpacked aside, until all of it is there.
pub(super) struct Unpacked {
    aside: TempDir,
    pipe: PipeWriter,
    outcome: Receiver<io::Result<()>>,
}

impl Unpacked {
    /// Begins one beside the place where it is to go.
    pub fn begin(beside: &Path) -> io::Result<Unpacked> {
        let aside = tempfile::Builder::new().tempdir_in(beside)?;
        let folder = aside.path().join("all");
        fs::create_dir(&folder)?;
        // A new folder shows the umask.
        let umask = !folder.metadata()?.permissions().mode() & 0o777;
        let ((reader, pipe), (report, outcome)) = (io::pipe()?, channel());
        crate::threads::spawn(move || {
            let mut archive = tar::Archive::new(BufReader::with_capacity(1 << 16, reader));
            archive.set_mask(umask);
            // A command may print one archive after another.
            archive.set_ignore_zeros(true);
            let _ = report.send(archive.unpack(folder));
        });
        Ok(Unpacked { aside, pipe, outcome })
    }

    /// Takes a piece of the archive.
    pub fn write(&mut self, bytes: &[u8]) -> io::Result<()> {
        self.pipe.write_all(bytes)
    }

    /// Puts its files in their places; what else is there stays.
    pub fn keep(self, place: &Path) -> io::Result<()> {
        drop(self.pipe);
        self.outcome.recv().map_err(io::Error::other)??;
        let all = self.aside.path().join("all");
        match place.is_dir() {
            true => merge(&all, place),
            false => fs::rename(all, place),
        }
    }
}

/// Moves what is in a folder into another one, which exists.
fn merge(from: &Path, to: &Path) -> io::Result<()> {
    let is_folder = |path: &Path| path.is_dir() && !path.is_symlink();
    // A folder that has become private on the node must not stay open here.
    let (new, old) = (from.metadata()?.permissions(), to.metadata()?.permissions());
    if old.mode() & !new.mode() & 0o077 != 0 {
        fs::set_permissions(to, PermissionsExt::from_mode(old.mode() & (new.mode() | !0o077)))?;
    }
    for entry in from.read_dir()? {
        let name = entry?.file_name();
        let (from, to) = (from.join(&name), to.join(&name));
        // A link that an earlier archive has brought must not lead the next one out of the folder.
        match (is_folder(&from), is_folder(&to)) {
            (true, true) => merge(&from, &to)?,
            (true, false) if to.is_symlink() => {
                fs::remove_file(&to)?;
                fs::rename(&from, &to)?;
            }
            _ => fs::rename(&from, &to)?,
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_node_cannot_ask_for_files_outside_the_folder() {
        let folder = tempfile::tempdir().expect("a folder");
        std::os::unix::fs::symlink("/etc", folder.path().join("link")).expect("it is new");
        for name in ["./link", "./a/b", "./a/", "./"] {
            assert!(is_inside(folder.path(), name.as_bytes()), "{name}");
        }
        for name in [
            "/etc/passwd",
            "./../x",
            "./link/passwd",
            "./link/",
            "-C",
            "./a\0/etc",
        ] {
            assert!(!is_inside(folder.path(), name.as_bytes()), "{name}");
        }
    }

    #[test]
    fn an_archive_cannot_leave_its_folder_by_a_link() {
        let folder = tempfile::tempdir().expect("a folder");
        let path = |name: &str| folder.path().join(name);
        for name in ["outside", "place", "first", "second/link", "second/kept"] {
            fs::create_dir_all(path(name)).expect("it is new");
        }
        std::os::unix::fs::symlink(path("outside"), path("first/link")).expect("it is new");
        fs::write(path("second/link/file"), "x").expect("it is new");
        merge(&path("first"), &path("place")).expect("it can be moved");
        merge(&path("second"), &path("place")).expect("it can be moved");
        assert!(path("place/link/file").exists());
        assert!(!path("outside/file").exists());
    }
}
