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
    pub kind: ModuleKind,
}

/// Where the text of a module comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ModuleKind {
    /// The user.
    Own,
    /// It comes with quorate.
    Standard,
    /// quorate, for a service that the inventory declares.
    Declared,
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

    /// Nothing is reported as unused in such a module.
    pub fn is_built_in(&self) -> bool {
        self.kind == ModuleKind::Standard
    }

    pub fn is_declared(&self) -> bool {
        self.kind == ModuleKind::Declared
    }

    /// Whether a place lies in one of its guards.
    pub fn is_in_guard(&self, at: Span) -> bool {
        self.script.statements.iter().any(|statement| {
            let is_guard = matches!(&statement.node,
                Statement::Declaration(declaration) if matches!(**declaration, Declaration::Guard(_)));
            is_guard && (statement.span.start..statement.span.end).contains(&at.start)
        })
    }

    /// What is written at a place, if that is in this module.
    pub(super) fn text_at(&self, at: Span) -> Option<&str> {
        let start = at.start.checked_sub(self.base)? as usize;
        self.text.get(start..at.end.checked_sub(self.base)? as usize)
    }
}
