//! The variables of the shell that a command expands, and does not set.

use shuck_ast::{Command, CompoundCommand};

use super::read::parse_strictly;
use super::tree::{all_statements, assignments, expanded_names, program_name, written_arguments};

/// Their names, each with the offset of its statement. None, if the text runs code that may set any.
pub fn find_outer_variables(text: &str) -> Vec<(String, usize)> {
    let Some(body) = text.contains('$').then(|| parse_strictly(text).ok()).flatten() else {
        return Vec::new();
    };
    let (mut used, mut set) = (Vec::new(), std::collections::HashSet::new());
    for (statement, _) in all_statements(&body) {
        match program_name(statement, text).as_deref() {
            Some("." | "source" | "eval") => return Vec::new(),
            Some("read") => set.extend(written_arguments(statement, text)),
            _ => {}
        }
        if let Command::Compound(CompoundCommand::For(turns)) = &statement.command {
            set.extend(turns.targets.iter().map(|it| it.span.slice(text)));
        }
        set.extend(assignments(statement).iter().map(|it| it.target.name.as_str()));
        let start = statement.span.start.offset();
        used.extend(
            expanded_names(statement)
                .into_iter()
                .map(|name| (name.to_owned(), start)),
        );
    }
    used.retain(|(name, _)| !set.contains(name.as_str()));
    used
}
