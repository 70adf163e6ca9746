use super::MODULES;

/// The text of the standard module called `name`.
pub fn stdlib(name: &str) -> Option<&'static str> {
    MODULES.iter().find(|one| one.name == name).map(|one| one.text)
}

/// The names of the standard modules.
pub fn stdlib_names() -> impl Iterator<Item = &'static str> {
    MODULES.iter().map(|one| one.name)
}

/// The standard modules that declare a `service`, `guard` or `verb` of this name.
pub(crate) fn modules_declaring(kind: &str, name: &str) -> Vec<&'static str> {
    let heads = [' ', '('].map(|next| format!("\n{kind} {name}{next}"));
    let modules = MODULES
        .iter()
        .filter(|it| heads.iter().any(|head| it.text.contains(head)));
    modules.map(|it| it.name).collect()
}

/// Whether only its own standard module sees a name. A stand-in for the plain listing lacks the checks of a run.
pub fn is_private_name(module: &str, name: &str) -> bool {
    (name.starts_with('_') || name.starts_with("by-hand-")) && stdlib(module).is_some()
}
