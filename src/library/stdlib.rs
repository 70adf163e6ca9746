use std::sync::LazyLock;

use foldhash::HashMap;

use super::MODULES;

/// The text of the standard module called `name`.
pub fn stdlib(name: &str) -> Option<&'static str> {
    MODULES.iter().find(|one| one.name == name).map(|one| one.text)
}

/// The names that the standard modules had in the first release, a line each: `MODULE KIND NAME`.
const RELEASED: &str = include_str!("../../stdlib/released-names.txt");

/// The names that each release added, in the same form.
pub(crate) const RELEASES: [&str; 5] = [
    RELEASED,
    include_str!("../../stdlib/released-names-2.txt"),
    include_str!("../../stdlib/released-names-3.txt"),
    include_str!("../../stdlib/released-names-4.txt"),
    include_str!("../../stdlib/released-names-5.txt"),
];

/// The number of the release in which a standard module got a name, from 0; `None` if it is not released yet.
pub(crate) fn release_of_name(module: &str, kind: &str, name: &str) -> Option<usize> {
    static FIRST: LazyLock<HashMap<&str, usize>> = LazyLock::new(|| {
        let releases = RELEASES.iter().enumerate().rev();
        let names = releases.flat_map(|(number, names)| names.lines().map(move |line| (line, number)));
        names.collect()
    });
    FIRST.get([module, kind, name].join(" ").as_str()).copied()
}

/// Whether a standard module got this name after the first release: a script that has had the same name of
/// its own since then keeps it.
pub fn is_later_name(module: &str, kind: &str, name: &str) -> bool {
    stdlib(module).is_some() && release_of_name(module, kind, name) != Some(0)
}

/// Whether a standard module came after the first release: a file of the same name beside an inventory has been the
/// module of its system since then.
pub fn is_later_module(name: &str) -> bool {
    !RELEASED.lines().any(|line| line.split(' ').next() == Some(name))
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
pub(crate) fn is_private_name(module: &str, name: &str) -> bool {
    (name.starts_with('_') || name.starts_with("by-hand-")) && stdlib(module).is_some()
}
