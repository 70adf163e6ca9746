//! Writes the command that repeats a run of the journal on the hosts that it has not done.

use std::path::Path;

use super::RunList;
use crate::inventory::NodeName;
use crate::journal::{Account, Entry, EventKind, FanOut, Opening, RunHistory};
use crate::project::ProjectError;
use crate::project::standard::StandardModule;
use crate::run::{COPY_TITLE, EarlierRun, REPEAT_ONCE, ROLL_BACK_TITLE};
use crate::transport::StepPath;
use crate::value::quote;

/// Follows the command of a run that has changed something from this machine.
pub(super) const LOCALLY_RUNS_AGAIN: &str = "its `locally` steps run again";

/// `options` are further ones of quorate, each after a blank. `None` if this machine lacks the run, or its text.
pub(crate) fn write_catch_up(run: &str, host: &NodeName, options: &str) -> Option<String> {
    let runs = RunList::read().ok()?;
    let heading = runs.headings.iter().find(|heading| heading.run == run)?;
    let account = runs.load(heading).ok()?;
    let opening = &account.opening;
    if opening.is_session || (opening.script == "-" && opening.subcommand.is_empty()) {
        return None;
    }
    let command = write_repetition(&account, Some(host.as_str()), options)?;
    if has_local_change(&account) {
        return Some(format!("{command}\n{LOCALLY_RUNS_AGAIN}"));
    }
    Some(command)
}

/// The run's own command, for these hosts. Its overrides are left out: they were decided for that night.
pub(super) fn write_repetition(account: &Account, hosts: Option<&str>, options: &str) -> Option<String> {
    let opening = &account.opening;
    if !opening.subcommand.is_empty() {
        let operands = join(&operands(opening, hosts?)?);
        return Some(format!(
            "quorate {}{options} {operands}",
            join(&opening.subcommand)
        ));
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
    if let Some(hosts) = hosts {
        words.extend(["--limit".to_owned(), hosts.to_owned()]);
    }
    if !find_finished_once(account).is_empty() {
        words.extend(["--answer".to_owned(), format!("{REPEAT_ONCE}=no")]);
    }
    Some(format!("quorate run {}{options}", join(&words)))
}

/// The newest other run with the same runbook and parameters that has finished a block that runs once. The command above
/// needs it if no host's record names that run.
pub(crate) fn find_earlier_run(opening: &Opening) -> Result<Option<EarlierRun>, ProjectError> {
    let runs = RunList::read()?;
    for heading in &runs.headings {
        if heading.run == opening.run || heading.cluster != opening.cluster || heading.script != opening.script {
            continue;
        }
        let account = runs.load(heading)?;
        let finished_once = find_finished_once(&account);
        if account.opening.given == opening.given && !finished_once.is_empty() {
            return Ok(Some(EarlierRun {
                run: account.opening.run,
                finished_once,
            }));
        }
    }
    Ok(None)
}

/// The changing `on any` blocks outside hosts that a run has finished, or has skipped because another one had.
fn find_finished_once(account: &Account) -> Vec<StepPath> {
    let entries = account.entries.iter().map(|(_, entry)| entry);
    let past = RunHistory::read(entries.clone());
    let mut blocks = Vec::new();
    for entry in entries {
        let Entry::Happened(record) = entry else {
            continue;
        };
        match &record.what {
            EventKind::NodesChosen {
                place,
                mode: FanOut::Any,
                ..
            } if place.path.bodies().next().is_none()
                && !place.path.is_cleanup()
                && StandardModule::of_file(&place.span.file).is_none()
                && past.changes().any(|(step, _)| step.is_in(&place.path))
                && !past.is_unfinished(&place.path) =>
            {
                blocks.push(place.path.clone());
            }
            EventKind::Answered {
                place, name, answer, ..
            } if name == REPEAT_ONCE && answer == "no" => blocks.push(place.path.clone()),
            _ => {}
        }
    }
    blocks
}

/// Whether the run has sent a change to this machine outside the blocks of hosts.
pub(super) fn has_local_change(account: &Account) -> bool {
    account.entries.iter().any(|(_, entry)| {
        matches!(entry, Entry::Sent(sent) if sent.node.is_none() && StepPath::read(&sent.path).bodies().next().is_none())
    })
}

/// What follows the options of `quorate on`, `copy` or `roll-back`.
fn operands(opening: &Opening, hosts: &str) -> Option<Vec<String>> {
    let parameters = opening.parameters();
    if opening.title == ROLL_BACK_TITLE {
        return Some(vec![
            parameters.get("of")?.clone(),
            "--limit".to_owned(),
            hosts.to_owned(),
        ]);
    }
    if opening.title != COPY_TITLE {
        return Some(vec![hosts.to_owned(), parameters.get("command")?.clone()]);
    }
    let files = (1..).map_while(|number| parameters.get(&format!("file-{number}")).cloned());
    let target = format!("{hosts}:{}", parameters.get("target")?);
    Some(files.chain([target]).collect())
}

fn join(words: &[String]) -> String {
    let words: Vec<_> = words.iter().map(|word| quote(word)).collect();
    words.join(" ")
}
