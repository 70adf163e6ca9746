//! Finds and reads text files, and the runbooks that come with quorate.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::ProjectError;
use crate::diagnostic::nearest;
use crate::diagnostic::text::{NotText, decode_text, end_lines_with_feeds};
use crate::library::{RUNBOOKS, Shipped};
use crate::messages;

/// Most of a file that is read, in MiB; the reader of scripts takes no more.
const MOST_MIB: u64 = 8;

/// Reads a text file, or standard input for `-`, and says what it is to be called.
///
/// # Errors
///
/// [`ProjectError`] when there is no such file, it is a folder, too large, or neither UTF-8 nor UTF-16.
pub fn read_text(path: &Path) -> Result<(String, String), ProjectError> {
    let (name, text) = read_unchanged(path)?;
    // Where most lines end with a line feed, a carriage return in a quoted text is data.
    let lone_returns = text.matches('\r').count() - text.matches("\r\n").count();
    match lone_returns > text.matches('\n').count() {
        true => Ok((name, end_lines_with_feeds(&text))),
        false => Ok((name, text)),
    }
}

/// The same with the line ends that the file has.
pub(super) fn read_unchanged(path: &Path) -> Result<(String, String), ProjectError> {
    let is_stdin = path.as_os_str() == "-";
    let name = if is_stdin {
        "standard input".to_owned()
    } else {
        path.display().to_string()
    };
    let bytes = if is_stdin {
        read_capped(io::stdin().lock())
    } else {
        read_file(path)
    };
    let bytes = bytes.map_err(|error| explain_failure(path, &name, &error))?;
    if bytes.len() as u64 > MOST_MIB << 20 {
        return Err(ProjectError::TooLarge {
            path: name,
            most_mib: MOST_MIB,
        });
    }
    decode_file(name, bytes)
}

/// The text in the bytes of a file, with the file's name.
pub(crate) fn decode_file(path: String, bytes: Vec<u8>) -> Result<(String, String), ProjectError> {
    match decode_text(&bytes) {
        Ok(text) => Ok((path, text)),
        Err(NotText { line }) => Err(ProjectError::NotUtf8 { path, line }),
    }
}

/// The path, or the file beside it that has the same name with its ending in another letter case.
pub(super) fn in_any_case(path: PathBuf) -> PathBuf {
    let ending = path.extension().unwrap_or_default();
    let is_same = |other: &PathBuf| {
        other.file_stem() == path.file_stem()
            && other
                .extension()
                .is_some_and(|it| it.eq_ignore_ascii_case(ending))
    };
    if path.exists() {
        return path;
    }
    let folder = Path::new(".").join(path.parent().unwrap_or(Path::new("")));
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let other = entries
        .map(|entry| path.with_file_name(entry.file_name()))
        .filter(is_same)
        .min();
    other.unwrap_or(path)
}

/// Reads a runbook: the file at `path`, or else the one of that name that comes with quorate.
pub(crate) fn read_runbook(path: &Path) -> Result<(String, String), ProjectError> {
    or_shipped(read_text(&find_runbook(path)), path, RUNBOOKS)
}

/// The runbook that comes with quorate and that `path` means, if there is no such file.
pub(crate) fn find_shipped(path: &Path) -> Option<&'static Shipped> {
    let found = find_runbook(path);
    let name = path.to_str().filter(|_| !found.exists() || found.is_dir())?;
    Shipped::find(RUNBOOKS, name)
}

/// The file that is meant by `path`, which may leave its ending out.
pub(crate) fn find_runbook(path: &Path) -> PathBuf {
    let whole = ((!path.exists() || path.is_dir()) && path.as_os_str() != "-")
        .then(|| in_any_case(path.with_added_extension("runbook")));
    whole
        .filter(|whole| whole.is_file())
        .unwrap_or_else(|| path.to_owned())
}

/// What was read; where there is no such file, or it is a folder, what comes with quorate under that name.
pub(crate) fn or_shipped(
    read: Result<(String, String), ProjectError>,
    path: &Path,
    all: &[Shipped],
) -> Result<(String, String), ProjectError> {
    let is_missing = matches!(
        read,
        Err(ProjectError::NoFile { .. } | ProjectError::IsFolder { .. })
    );
    let shipped = path.to_str().and_then(|name| Shipped::find(all, name));
    match shipped.filter(|_| is_missing) {
        Some(shipped) => Ok((shipped.file.to_owned(), shipped.text.to_owned())),
        None => read.map_err(|error| match error {
            ProjectError::NoFile { path, help } => {
                let near = nearest(&path, all.iter().map(|one| one.name));
                let near = near.map(|near| messages::did_you_mean(&near));
                let list = || Some("`quorate runbooks` lists the built-in runbooks".to_owned());
                ProjectError::NoFile {
                    path,
                    help: help.or(near).or_else(list),
                }
            }
            other => other,
        }),
    }
}

fn read_file(path: &Path) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    if file.metadata()?.is_dir() {
        return Err(io::ErrorKind::IsADirectory.into());
    }
    read_capped(file)
}

/// Reads one byte more than the limit, to notice that a file is too large.
fn read_capped(source: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    source.take((MOST_MIB << 20) + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

fn explain_failure(path: &Path, name: &str, error: &io::Error) -> ProjectError {
    let path_text = name.to_owned();
    match error.kind() {
        io::ErrorKind::IsADirectory => ProjectError::IsFolder { path: path_text },
        io::ErrorKind::NotFound => ProjectError::NoFile {
            path: path_text,
            help: suggest_file(path),
        },
        _ => ProjectError::NotRead {
            path: path_text,
            why: describe_failure(error),
        },
    }
}

/// What the system said, without the number that means nothing to an operator.
pub(crate) fn describe_failure(error: &io::Error) -> String {
    let text = error.to_string();
    let plain = text.split(" (os error").next().unwrap_or(&text);
    plain.to_lowercase()
}

/// The file beside it whose name is nearest.
fn suggest_file(path: &Path) -> Option<String> {
    let folder = path
        .parent()
        .filter(|folder| !folder.as_os_str().is_empty())
        .unwrap_or(Path::new("."));
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(_) => return Some(format!("the folder `{}` does not exist either", folder.display())),
    };
    let mut names: Vec<String> = entries
        .flatten()
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect();
    if folder == Path::new(".") {
        names.extend(RUNBOOKS.iter().map(|shipped| shipped.name.to_owned()));
    }
    let wanted = path.file_name()?.to_str()?;
    let near = nearest(wanted, names.iter().map(String::as_str))?;
    let near = if folder == Path::new(".") {
        PathBuf::from(near)
    } else {
        folder.join(near)
    };
    Some(messages::did_you_mean(&near.display()))
}
