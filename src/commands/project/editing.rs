use std::path::{Path, PathBuf};
use std::sync::Arc;

use etcetera::BaseStrategy;

use super::read::describe_failure;
use super::{Project, ProjectError};
use crate::check::Reading;
use crate::diagnostic::Problems;
use crate::library::stdlib;
use crate::syntax::KnownStatements;

impl Project {
    /// The same cluster without a script; the inventory is not read again.
    pub(crate) fn without_script(&self) -> Project {
        let file = self.inventory_file().map(Path::to_path_buf);
        Project::on(Arc::clone(self.inventory()), file, self.shape().cloned())
    }

    /// Checks a text that somebody edits as the file at `path`, which need not be there yet.
    ///
    /// `edited` are the texts of all files in the editor: modules are read as they stand there. `known` are the
    /// statements of the text as it was before.
    ///
    /// # Errors
    ///
    /// [`ProjectError::UnknownSystem`] when the inventory's system has no module.
    pub(crate) fn check_edited(
        &mut self,
        path: &Path,
        text: &str,
        edited: Vec<(PathBuf, String)>,
        known: &mut KnownStatements,
    ) -> Result<Problems, ProjectError> {
        self.texts.edited = edited;
        self.texts.known = Some(std::mem::take(known));
        let problems = self.check_named(path, &path.display().to_string(), text);
        *known = self.texts.known.take().unwrap_or_default();
        problems
    }

    /// What the names of the last script mean, also if it does not check.
    pub(crate) fn reading(&self) -> &Reading {
        &self.reading
    }
}

/// Writes a standard module into the user's cache, to be read in an editor; gives its path.
///
/// # Errors
///
/// [`ProjectError`] when there is no such module, or the system does not let it be written.
pub fn write_module(name: &str) -> Result<PathBuf, ProjectError> {
    let text = stdlib(name).ok_or_else(|| ProjectError::Given(format!("there is no module `{name}`")))?;
    let folder = cache_folder().ok_or_else(|| ProjectError::NotWritten {
        path: "the cache folder".to_owned(),
        why: "the user has no home folder".to_owned(),
    })?;
    // Each version has its own, so that two of them do not write over each other.
    let folder = folder.join("stdlib").join(env!("CARGO_PKG_VERSION"));
    let path = folder.join(format!("{name}.runbook"));
    if std::fs::read_to_string(&path).is_ok_and(|known| known == text) {
        return Ok(path);
    }
    std::fs::create_dir_all(&folder).map_err(|error| ProjectError::NotWritten {
        path: folder.display().to_string(),
        why: describe_failure(&error),
    })?;
    Project::write_text(&path, text)?;
    Ok(path)
}

/// The user's folder for what quorate can write again; `None` where there is none.
fn cache_folder() -> Option<PathBuf> {
    let base = etcetera::choose_base_strategy().ok()?;
    Some(base.cache_dir().join("quorate"))
}
