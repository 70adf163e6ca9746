//! Writes the command that repeats a run of the journal on a host that has missed it.

use std::path::Path;

use super::RunList;
use crate::inventory::NodeName;
use crate::journal::Opening;
use crate::run::{COPY_TITLE, ROLL_BACK_TITLE};
use crate::value::quote;

/// `options` are further ones of quorate, each after a blank. `None` if this machine lacks the run, or its text.
pub(crate) fn write_catch_up(run: &str, host: &NodeName, options: &str) -> Option<String> {
    let runs = RunList::read().ok()?;
    let heading = runs.headings.iter().find(|heading| heading.run == run)?;
    let opening = runs.load(heading).ok()?.opening;
    if !opening.subcommand.is_empty() {
        let operands = join(&operands(&opening, host)?);
        return Some(format!(
            "quorate {}{options} {operands}",
            join(&opening.subcommand)
        ));
    }
    if opening.is_session || opening.script == "-" {
        return None;
    }
    let here = std::env::current_dir().unwrap_or_default();
    let script = Path::new(&opening.script);
    let script = script.strip_prefix(here).unwrap_or(script);
    let mut words = vec![script.display().to_string()];
    for (name, value) in &opening.given {
        let flag = if value.starts_with('@') {
            "--set-literal"
        } else {
            "--set"
        };
        words.extend([flag.to_owned(), format!("{name}={value}")]);
    }
    for name in &opening.secrets {
        words.extend(["--set".to_owned(), format!("{name}=@FILE")]);
    }
    words.extend(["--limit".to_owned(), host.to_string()]);
    Some(format!("quorate run {}{options}", join(&words)))
}

/// What follows the options of `quorate on`, `copy` or `roll-back`.
fn operands(opening: &Opening, host: &NodeName) -> Option<Vec<String>> {
    let parameters = opening.parameters();
    if opening.title == ROLL_BACK_TITLE {
        return Some(vec![
            parameters.get("of")?.clone(),
            "--limit".to_owned(),
            host.to_string(),
        ]);
    }
    if opening.title != COPY_TITLE {
        return Some(vec![host.to_string(), parameters.get("command")?.clone()]);
    }
    let files = (1..).map_while(|number| parameters.get(&format!("file-{number}")).cloned());
    let target = format!("{host}:{}", parameters.get("target")?);
    Some(files.chain([target]).collect())
}

fn join(words: &[String]) -> String {
    let words: Vec<_> = words.iter().map(|word| quote(word)).collect();
    words.join(" ")
}
