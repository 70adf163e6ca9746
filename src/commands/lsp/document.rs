use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use lsp_types::{Position, Range, Uri};

use super::clusters::Clusters;
use super::lines::Lines;
use super::location::path_of;
use crate::check::Reading;
use crate::complete::Vocabulary;
use crate::diagnostic::{Problems, Span};
use crate::project::{Project, ProjectError};
use crate::syntax::KnownStatements;

/// A file that is open in the editor.
pub(super) struct Document {
    pub uri: Uri,
    pub version: i32,
    pub text: String,
    pub lines: Lines,
    /// Its file, which need not be there yet.
    pub path: PathBuf,
    /// Whether its text, or that of a module in the editor, has changed since the last check.
    pub is_stale: bool,
    /// What was read for the last check, and need not be read again.
    pub known: KnownStatements,
    /// What the last check found, of the text as it was then.
    pub checked: Option<Checked>,
}

/// A text that was checked.
pub(super) struct Checked {
    pub project: Project,
    pub problems: Problems,
    pub lines: Lines,
}

impl Document {
    pub fn new(uri: Uri, version: i32, text: String, root: Option<&Path>) -> Document {
        let path = path_of(&uri).unwrap_or_else(|| {
            // A text without a file finds the modules and the inventory of the folder that is open.
            root.unwrap_or(Path::new("")).join("untitled.runbook")
        });
        Document {
            lines: Lines::new(&text),
            uri,
            version,
            text,
            path,
            is_stale: true,
            known: KnownStatements::default(),
            checked: None,
        }
    }

    pub fn change(&mut self, version: i32, text: String) {
        self.version = version;
        self.lines = Lines::new(&text);
        self.text = text;
        self.is_stale = true;
    }

    pub fn offset(&self, position: Position) -> usize {
        self.lines.offset(&self.text, position)
    }
}

impl Checked {
    /// Checks a text in the place of a file; `known` is what was read of it before.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory or its module cannot be read.
    pub fn new(
        path: &Path,
        text: &str,
        clusters: &mut Clusters,
        edited: Vec<(PathBuf, String)>,
        known: &mut KnownStatements,
    ) -> Result<Checked, ProjectError> {
        let mut project = clusters.project_for(path)?;
        let problems = project.check_edited(path, text, edited, known)?;
        Ok(Checked {
            project,
            problems,
            lines: Lines::new(text),
        })
    }

    /// The text that was checked: the first in its project.
    pub fn text(&self) -> &str {
        self.project.sources().whole(0).map_or("", |(text, _)| text)
    }

    /// Whether a place lies in the text itself, not in a module.
    pub fn is_own(&self, span: Span) -> bool {
        span.end as usize <= self.text().len()
    }

    /// The range of a place in the text itself.
    pub fn range(&self, span: Span) -> Range {
        self.lines
            .range(self.text(), span.start as usize, span.end as usize)
    }

    pub fn reading(&self) -> &Reading {
        self.project.reading()
    }

    /// The names that mean something at a byte of the text.
    pub fn vocabulary(&self, offset: usize) -> Vocabulary {
        let reading = self.reading();
        let names = reading.names();
        let bodies = self.bodies();
        let body_at = |offset: usize| bodies.iter().find(|body| body.contains(&offset));
        let here = body_at(offset);
        let seen = reading.values().iter().filter(|value| {
            let start = value.span.start as usize;
            let is_constant = names.constant(&names.module, &value.name).is_some();
            is_constant || self.is_own(value.span) && start <= offset && body_at(start) == here
        });
        let variables = seen.map(|value| (value.name.clone(), value.kind.clone()));
        let inventory = Arc::clone(self.project.inventory());
        Vocabulary::new(Arc::clone(names), inventory, variables.collect())
    }

    /// From the name of each definition in the text to the end of its body, which sees only its own values.
    fn bodies(&self) -> Vec<RangeInclusive<usize>> {
        let names = self.reading().names();
        let facts = names.all_facts().into_iter().map(|it| (it.span, &it.body));
        let guards = names.all_guards().into_iter().map(|it| (it.span, &it.body));
        let verbs = names.all_verbs().into_iter().map(|it| (it.span, &it.body));
        let own = facts
            .chain(guards)
            .chain(verbs)
            .filter(|(name, _)| self.is_own(*name));
        let ends = own.map(|(name, body)| (name, body.last().map_or(name, |last| last.span)));
        ends.map(|(name, last)| name.start as usize..=last.end as usize)
            .collect()
    }
}
