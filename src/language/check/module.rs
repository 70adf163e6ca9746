//! A parsed file of a program.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::diagnostic::Span;
use crate::syntax::{Declaration, Script, Statement};

/// A file that takes part: the script itself or a module it uses.
#[derive(Debug, Clone)]
pub struct Module {
    /// The module's name; of the script itself the runbook's name or the empty text.
    pub name: String,
    /// What it says.
    pub script: Arc<Script>,
    /// Its text, for doc comments.
    pub text: Arc<str>,
    /// Where its text begins on the number line.
    pub base: u32,
    /// Which group of the inventory stands for which group of the module (`use … with`).
    pub with: BTreeMap<String, String>,
    /// Whether it is built in; nothing is reported as unused there.
    pub is_built_in: bool,
}

impl Module {
    /// Whether a group of this name may stand in for one that the module needs.
    pub(super) fn accepts_group(&self, name: &str) -> bool {
        self.script.statements.iter().any(|statement| match &statement.node {
            Statement::Declaration(declaration) => {
                matches!(&**declaration, Declaration::Group { also, .. } if also.iter().any(|it| it == name))
            }
            _ => false,
        })
    }

    /// Where a place is in its text, if it is there.
    pub fn offset_of(&self, at: Span) -> Option<usize> {
        let offset = at.start.checked_sub(self.base)? as usize;
        (offset < self.text.len()).then_some(offset)
    }

    /// Whether quorate has written it for a service that the inventory declares.
    pub fn is_declared(&self) -> bool {
        self.text.starts_with(crate::library::DECLARED_MARK)
    }

    /// What is written at a place, if that is in this module.
    pub(super) fn text_at(&self, at: Span) -> Option<&str> {
        let start = at.start.checked_sub(self.base)? as usize;
        self.text.get(start..at.end.checked_sub(self.base)? as usize)
    }
}
