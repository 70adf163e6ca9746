//! Says what an undefined `$name` may have meant.

use super::findings::Findings;
use super::hints::Hints;
use crate::diagnostic::Spanned;
use crate::inventory::Inventory;

/// `known` has the names in reach.
pub(super) fn hint_for_variable<'a>(
    name: &Spanned<String>,
    mut known: Vec<&'a str>,
    inventory: &'a Inventory,
    findings: &Findings<'_>,
    hints: &Hints,
) -> Option<String> {
    let text = name.node.as_str();
    known.extend(["node", "cluster"]);
    known.extend(inventory.variables.keys().map(String::as_str));
    // `$cluster-cs3` takes the longest name; the known part of it is what was meant.
    let part = known
        .iter()
        .filter(|known| {
            text.strip_prefix(**known)
                .is_some_and(|rest| rest.starts_with(['-', '_']))
        })
        .max_by_key(|known| known.len());
    if let Some(part) = part {
        return Some(format!("write `${{{part}}}{}`", &text[part.len()..]));
    }
    if inventory.variable_names().any(|known| known == text) {
        return Some(format!("`{text}` is a variable of hosts: write `$node.{text}`"));
    }
    if inventory.group(text).is_some() {
        return Some(format!(
            "`{text}` is a group: write it without `$`; for use in a text, write `let {text} = {text}` first"
        ));
    }
    if let Some(near) = findings.nearest(text, known) {
        return Some(format!("did you mean `${near}`?"));
    }
    if text.contains(char::is_lowercase) {
        return None;
    }
    let line = hints.write_shell_dollar(name.span)?;
    Some(format!("for a variable of the node's shell, {line}"))
}
