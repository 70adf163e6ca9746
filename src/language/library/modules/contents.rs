//! What the standard modules declare, for people who write runbooks.

use super::stdlib;
use crate::diagnostic::Problems;
use crate::syntax::{Declaration, Statement, first_sentence, parse_script};

/// Something that a module declares.
pub struct ModuleEntry {
    /// `guard`, `service`, `verb` or `fact`.
    pub kind: &'static str,
    /// Its name and parameters, as they are written.
    pub head: String,
    /// What it is: the first sentence of its doc comment.
    pub about: String,
}

/// What the standard module called `name` declares, in its order.
pub fn list_module(name: &str) -> Option<Vec<ModuleEntry>> {
    let text = stdlib(name)?;
    let script = parse_script(text, 0, &mut Problems::new());
    let entries = script.statements.iter().filter_map(|statement| {
        let Statement::Declaration(declaration) = &statement.node else {
            return None;
        };
        let kind = match **declaration {
            Declaration::Guard(_) => "guard",
            Declaration::Service(_) => "service",
            Declaration::Verb(_) => "verb",
            Declaration::Fact(_) => "fact",
            _ => return None,
        };
        let line = text[statement.span.start as usize..].lines().next()?;
        let doc = script.doc_of(statement.span, text, 0).unwrap_or_default();
        Some(ModuleEntry {
            kind,
            head: line[kind.len()..].split('<').next()?.trim().to_owned(),
            about: first_sentence(&doc),
        })
    });
    Some(entries.collect())
}
