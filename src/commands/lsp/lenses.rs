use lsp_types::{CodeLens, Command, Range};
use serde_json::Value;

use super::clusters::Clusters;
use super::document::{Checked, Document};
use super::location::path_of;
use crate::syntax::Statement;

/// The editor's command that starts quorate in a terminal, with the words that follow as arguments.
const IN_TERMINAL: &str = "quorate.terminal";

/// What can be done with the whole of a runbook, shown above its first line.
pub(super) fn list_lenses(document: &Document, checked: &Checked, clusters: &Clusters) -> Vec<CodeLens> {
    let steps = checked.reading().names().body.iter();
    let mut steps = steps.filter(|step| !matches!(step.node, Statement::Let { .. }));
    // A text that was never saved cannot be named to another process.
    let file = path_of(&document.uri).and_then(|path| path.to_str().map(str::to_owned));
    let flags = clusters.flags_for(&document.path, &checked.project);
    let (Some(_), Some(file), Some(flags)) = (steps.next(), file, flags) else {
        return Vec::new();
    };
    let lens = |subcommand: &str| {
        let words = [subcommand, &file].map(str::to_owned).into_iter();
        let words = words.chain(flags.iter().cloned()).map(Value::from);
        CodeLens {
            range: Range::default(),
            command: Some(Command::new(
                subcommand.to_owned(),
                IN_TERMINAL.to_owned(),
                Some(words.collect()),
            )),
            data: None,
        }
    };
    ["plan", "rehearse"].map(lens).into()
}
