//! `rm -r old/$name` would remove all of `old` if the variable were empty.

use shuck_ast::Stmt;

use super::tree::{WordRole, has_option, words, wrapped_program, written_arguments};
use crate::lazy_regex::LazyRegex;

/// A variable that is all of the last name in a path: `old/$name`, `old/"${name}"/` or `$folder/*`.
static LAST_NAME: LazyRegex =
    LazyRegex::new(r#"(?:^|/)"*\$(\{\w+(?::?-)?\}|[A-Za-z_]\w*|\d)"*(?:/?"?\*|/"?)?$"#);

/// The insertions that turn each such `$name` into `${name:?}`.
pub(super) fn require_names(statements: &[(&Stmt, bool)], source: &str) -> Vec<(usize, String)> {
    let mut insertions = Vec::new();
    for (statement, _) in statements {
        let arguments = written_arguments(statement, source);
        let is_recursive =
            has_option(&arguments, 'r') || has_option(&arguments, 'R') || arguments.contains(&"--recursive");
        if !is_recursive || wrapped_program(statement, source) != "rm" {
            continue;
        }
        for (role, word) in words(statement) {
            let written = word.span.slice(source);
            // Alone, an empty variable names nothing.
            if role != WordRole::Argument || !written.contains(['/', '*']) || written.contains(['\'', '\\']) {
                continue;
            }
            let Some(name) = LAST_NAME.captures(written).and_then(|found| found.get(1)) else {
                continue;
            };
            let start = word.span.start.offset();
            if name.as_str().ends_with("-}") {
                let name_alone = name.as_str().trim_matches(['{', ':', '-', '}']);
                insertions.push((start + name.end() - 1, format!("${{{name_alone}:?}}")));
            } else if name.as_str().starts_with('{') {
                insertions.push((start + name.end() - 1, ":?".to_owned()));
            } else {
                insertions.push((start + name.start(), "{".to_owned()));
                insertions.push((start + name.end(), ":?}".to_owned()));
            }
        }
    }
    insertions
}
