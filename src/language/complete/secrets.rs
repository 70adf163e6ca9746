//! Whether a typed line contains a secret, and must stay out of the history.

use crate::check::Program;
use crate::value::Type;

/// What secrets are called when a command takes them.
const SECRET_NAMES: &[&str] = &["password", "passwd", "passphrase", "secret", "token"];

/// Whether a text gives a secret in plain letters: by a parameter that takes one, by its name, or as the inventory has it.
pub fn holds_secret(text: &str, program: &Program) -> bool {
    let verbs = program.all_verbs().into_iter().flat_map(|verb| &verb.parameters);
    let secrets = verbs.filter(|parameter| parameter.kind == Type::Secret);
    let names = secrets
        .map(|parameter| parameter.name.as_str())
        .chain(SECRET_NAMES.iter().copied());
    // `name = value` gives it as `name=value` does.
    let lower = text.to_lowercase().replace(" =", "=").replace("= ", "=");
    let is_given = |name: &str| {
        let given = format!("{}=", name.to_lowercase());
        let after = lower
            .match_indices(&given)
            .map(|(at, _)| &lower[at + given.len()..]);
        after
            .into_iter()
            .any(|rest| !rest.is_empty() && !rest.starts_with(['$', ' ']))
    };
    names.into_iter().any(is_given)
        || gives_by_place(text, program)
        || program.inventory_secrets.occur_in(text)
}

/// Whether a verb that takes a secret is given anything by its place.
fn gives_by_place(text: &str, program: &Program) -> bool {
    let takes_secret = |name: &str| {
        let verb = program.verb(&program.module, name);
        verb.is_some_and(|verb| {
            verb.parameters
                .iter()
                .any(|parameter| parameter.kind == Type::Secret)
        })
    };
    text.split(['<', '>', ';', '\n']).any(|part| {
        let mut words = part.split_whitespace();
        words.next().is_some_and(takes_secret)
            && words.any(|word| !word.starts_with('$') && !word.contains('='))
    })
}
