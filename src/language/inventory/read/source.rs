use std::fmt;
use std::sync::Arc;

use miette::NamedSource;

use crate::diagnostic::text::end_lines_with_feeds;
use crate::inventory::{AnsibleSettings, Inventory, InventoryError, NodeName, SecretSource, Unread, Vault};

/// The files and programs round an inventory, handed in by whoever may touch them.
pub trait Surroundings {
    /// What stands at `path`.
    ///
    /// # Errors
    ///
    /// [`InventoryError::NotRead`] when the system does not let it be looked at.
    fn look(&self, path: &str) -> Result<Found, InventoryError>;

    /// The text of the file at `path`.
    ///
    /// # Errors
    ///
    /// [`InventoryError::NotRead`] when it cannot be read, is too large or is no UTF-8.
    fn text(&self, path: &str) -> Result<String, InventoryError>;

    /// What the program at `path` prints when it is given `arguments`.
    ///
    /// # Errors
    ///
    /// [`InventoryError::ProgramFailed`] when it cannot be started, ends with another status
    /// than 0, or takes too long.
    fn run(&self, path: &str, arguments: &[&str]) -> Result<String, InventoryError>;

    fn ansible(&self) -> Result<AnsibleSettings, InventoryError> {
        Ok(AnsibleSettings::default())
    }

    fn open_vault(&self, _vault: &Vault) -> Result<Vec<u8>, Unread> {
        Err(Unread::Failed("encrypted by ansible-vault".to_owned()))
    }

    fn secret(&self, _source: &SecretSource) -> Result<String, Unread> {
        Err(Unread::Unknown("a secret".to_owned()))
    }

    /// The text of a host's variable that has Jinja2 in it, or why there is none.
    fn expand(&self, _inventory: &Inventory, _node: &NodeName, _name: &str) -> Result<String, String> {
        Err("Jinja2 is not evaluated here".to_owned())
    }
}

/// What stands at a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Found {
    /// Nothing.
    Nothing,
    /// A file.
    File {
        /// Whether it may be carried out.
        is_executable: bool,
    },
    /// A folder, with the names of what is in it, in order.
    Folder(Vec<String>),
}

/// A text that is read, with its name for the errors.
#[derive(Clone)]
pub(super) struct Source {
    /// What errors show. Of a vault, that has a `*` for each byte.
    shown: Arc<NamedSource<String>>,
    decrypted: Option<Arc<str>>,
}

impl Source {
    pub fn new(name: &str, text: impl Into<String>) -> Source {
        let mut text = text.into();
        // Some spreadsheets end lines as old Macs did.
        if text.contains('\r') {
            text = end_lines_with_feeds(&text);
        }
        Source {
            shown: Arc::new(NamedSource::new(name, text)),
            decrypted: None,
        }
    }

    pub fn of_vault(name: &str, text: &str) -> Source {
        let text = end_lines_with_feeds(text);
        let hidden: String = text
            .bytes()
            .map(|byte| if byte == b'\n' { '\n' } else { '*' })
            .collect();
        Source {
            decrypted: Some(text.into()),
            ..Source::new(name, hidden)
        }
    }

    /// The same file after an edit of its text.
    pub fn with_text(&self, text: &str) -> Source {
        match self.decrypted {
            Some(_) => Source::of_vault(self.name(), text),
            None => Source::new(self.name(), text),
        }
    }

    pub fn name(&self) -> &str {
        self.shown.name()
    }

    pub fn text(&self) -> &str {
        self.decrypted.as_deref().unwrap_or(self.shown.inner())
    }

    /// The place of `part`, which must be a piece of this text; else the place is its beginning.
    pub fn place_of(&self, part: &str) -> SourceRange {
        let start = (part.as_ptr() as usize).wrapping_sub(self.text().as_ptr() as usize);
        match start <= self.text().len() {
            true => self.place(start, part.len()),
            false => self.place(0, 0),
        }
    }

    pub fn place(&self, start: usize, length: usize) -> SourceRange {
        SourceRange {
            source: self.clone(),
            start,
            length,
        }
    }

    /// Its first line, for what is wrong with the whole.
    pub fn beginning(&self) -> SourceRange {
        let line = self.text().lines().next().unwrap_or_default();
        self.place(0, line.len())
    }
}

/// A place in a text, in bytes.
#[derive(Clone)]
pub(super) struct SourceRange {
    source: Source,
    start: usize,
    length: usize,
}

impl fmt::Debug for SourceRange {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(out, "{}@{}+{}", self.source.name(), self.start, self.length)
    }
}

impl SourceRange {
    pub fn file(&self) -> &str {
        self.source.name()
    }

    pub fn is_in_vault(&self) -> bool {
        self.source.decrypted.is_some()
    }

    /// The place of the text that the `!vault` here holds.
    pub fn in_vault(&self) -> SourceRange {
        Source::of_vault(self.file(), "").beginning()
    }

    /// What stands there.
    pub fn written(&self) -> &str {
        let text = self.source.text();
        text.get(self.start..self.start + self.length).unwrap_or_default()
    }

    /// The error that what stands here cannot be taken: why, and what to do about it.
    pub fn refuse(&self, why: impl Into<String>, help: impl Into<String>) -> InventoryError {
        let help = help.into();
        InventoryError::Refused {
            why: why.into(),
            help: (!help.is_empty()).then_some(help),
            file: self.source.shown.clone(),
            at: (self.start, self.length).into(),
        }
    }

    /// The error that a set of nodes, written here, is not well formed.
    pub fn locate(&self, error: InventoryError) -> InventoryError {
        match error {
            InventoryError::NodeSet { text, why, at } => {
                let start = self.written().find(&text).unwrap_or(0);
                let at = match self.written().is_empty() || text.is_empty() {
                    true => (self.start, self.length),
                    false => (self.start + start + at.offset(), at.len()),
                };
                InventoryError::WrittenSet {
                    text,
                    why,
                    file: self.source.shown.clone(),
                    at: at.into(),
                }
            }
            InventoryError::SharedName {
                name, first, second, ..
            } => InventoryError::SharedName {
                name,
                first,
                second,
                file: Some(self.source.shown.clone()),
                at: Some((self.start, self.length).into()),
            },
            InventoryError::BadName { what, name, why, .. } => InventoryError::BadName {
                what,
                name,
                why,
                file: Some(self.source.shown.clone()),
                at: Some((self.start, self.length).into()),
            },
            other => other,
        }
    }

    /// The error that a group holds itself.
    pub fn refuse_cycle(&self, group: &str, chain: &[&str]) -> InventoryError {
        InventoryError::CyclicGroup {
            group: group.to_owned(),
            chain: chain.join(", "),
            file: self.source.shown.clone(),
            at: (self.start, self.length).into(),
        }
    }
}
