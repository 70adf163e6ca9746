//! Verbs and guards that a script can call without a `use` line.

use crate::check::Module;
use crate::check::conventions::{called_words, declared_words};
use crate::syntax::Script;

/// Whether a script needs such a module: it calls one of these words, and nothing else declares that.
///
/// Without a call it is left out: a run that was begun before there was this module is resumed with the modules that it
/// had. The lines of a session come later, so its empty text needs `files`.
pub(super) fn is_wanted(
    (name, words): (&str, &[&str]),
    text: &str,
    script: &Script,
    modules: &[Module],
) -> bool {
    let own = || {
        modules
            .iter()
            .filter(|module| !module.is_built_in())
            .map(|it| &*it.script)
            .chain([script])
    };
    let all = modules.iter().map(|it| &*it.script).chain([script]);
    let is_free = |word: &str| words.contains(&word) && !own().flat_map(declared_words).any(|it| it == word);
    !modules.iter().any(|it| it.name == name)
        && ((name == "files" && text.is_empty()) || all.flat_map(called_words).any(is_free))
}
