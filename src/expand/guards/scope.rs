//! The names that awk code sees.

use std::rc::Rc;

use crate::evaluate::{ExecutionTarget, Frame};
use crate::expand::ExpandError;

pub(crate) type Code = Result<String, ExpandError>;

/// What names mean at one place of the awk program.
#[derive(Debug, Clone)]
pub(crate) struct Scope {
    /// The module whose names are seen.
    pub module: Rc<str>,
    /// The variables, each with the code that yields it; newest last.
    pub variables: Vec<(String, String)>,
    /// What is known before the run, for what can be computed now.
    pub known: Frame,
    /// Whether a row or a node of a `where` lends its names.
    pub looks_at_rows: bool,
    /// The key of the service whose `before stop` this is.
    pub stopping: Option<String>,
}

impl Scope {
    /// The body of a fact or guard: it sees what it is given.
    pub fn fresh(module: &str) -> Scope {
        Scope {
            module: module.into(),
            variables: Vec::new(),
            known: Frame::fresh(module, ExecutionTarget::Nowhere),
            looks_at_rows: false,
            stopping: None,
        }
    }

    /// The same with one more variable.
    #[must_use]
    pub fn with(&self, name: &str, code: &str) -> Scope {
        let mut scope = self.clone();
        scope.variables.push((name.to_owned(), code.to_owned()));
        scope.hide_constant(name);
        scope
    }

    /// Keeps a constant or client of the same name from being put in for a variable.
    pub fn hide_constant(&mut self, name: &str) {
        self.known = self.known.without(name);
    }

    pub fn variable(&self, name: &str) -> Option<&str> {
        let mut newest_first = self.variables.iter().rev();
        newest_first
            .find(|(known, _)| known == name)
            .map(|(_, code)| code.as_str())
    }

    /// The local variables of the function at hand, which a function of its own must be given.
    pub fn locals(&self) -> Vec<String> {
        let is_name = |code: &str| {
            code.chars()
                .all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
        };
        let mut locals: Vec<String> = Vec::new();
        for (_, code) in &self.variables {
            if is_name(code) && !locals.contains(code) {
                locals.push(code.clone());
            }
        }
        if self.looks_at_rows {
            locals.push("row".to_owned());
        }
        locals
    }
}
