use crate::check::Module;
use crate::syntax::{Declaration, Script, Statement, VerbCall, find_all};

/// The module that a script has by itself if it calls one of its verbs.
pub(super) const FILES: &str = "files";
const FILE_VERBS: [&str; 2] = ["copy", "fetch"];

/// Whether a script needs the module, and has none that declares the same verbs.
///
/// Without a call it is left out: a run that was begun before there was this module is resumed with the modules that it
/// had. The lines of a session come later, so its empty text needs it.
pub(super) fn wants_files(text: &str, script: &Script, modules: &[Module]) -> bool {
    let calls = |script: &Script| {
        find_all::<VerbCall>(&script.statements)
            .iter()
            .any(|call| FILE_VERBS.contains(&call.name.node.as_str()))
    };
    let is_taken = |module: &Module| module.name == FILES || declares_verb(&module.script);
    let is_wanted = text.is_empty() || calls(script) || modules.iter().any(|module| calls(&module.script));
    is_wanted && !modules.iter().any(is_taken)
}

fn declares_verb(script: &Script) -> bool {
    script.statements.iter().any(|statement| match &statement.node {
        Statement::Declaration(declaration) => {
            matches!(&**declaration, Declaration::Verb(verb) if FILE_VERBS.contains(&verb.name.node.as_str()))
        }
        _ => false,
    })
}
