//! Writes the command that repeats a run of the journal on the hosts that it has not done.

use std::path::Path;

use super::RunList;
use crate::diagnostic::GENERATED;
use crate::inventory::NodeName;
use crate::journal::{
    Account, Entry, EventKind, FanOut, Opening, REPEAT_ONCE, RunHistory, RunState, StepPlace, StepResult,
    WrittenSpan,
};
use crate::project::ProjectError;
use crate::project::standard::StandardModule;
use crate::run::{COPY_TITLE, EarlierRun, FinishedBlock, ROLL_BACK_TITLE};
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
    if has_skipped_once(account) || !find_finished_once(account).is_empty() {
        words.extend(["--answer".to_owned(), format!("{REPEAT_ONCE}=no")]);
    }
    Some(format!("quorate run {}{options}", join(&words)))
}

/// The newest other run with the same runbook and parameters that has finished a block that runs once. The command above
/// needs it if no host's record names that run.
pub(crate) fn find_earlier_run(opening: &Opening) -> Result<Option<EarlierRun>, ProjectError> {
    let runs = RunList::read()?;
    for heading in &runs.headings {
        if heading.run == opening.run
            || heading.cluster != opening.cluster
            || heading.script != opening.script
        {
            continue;
        }
        let account = runs.load(heading)?;
        let has_succeeded = matches!(account.state, RunState::Ended { exit_code: 0, .. });
        let limit = &account.opening.limit;
        // That job is complete, so this is a new one, also in a script that always gives the answer.
        if has_succeeded && (limit.is_none() || *limit == opening.limit) {
            break;
        }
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

fn events_of(account: &Account) -> impl Iterator<Item = &EventKind<WrittenSpan>> {
    account.entries.iter().filter_map(|(_, entry)| match entry {
        Entry::Happened(record) => Some(&record.what),
        _ => None,
    })
}

fn has_skipped_once(account: &Account) -> bool {
    events_of(account)
        .any(|event| matches!(event, EventKind::Answered { name, answer, .. } if name == REPEAT_ONCE && answer == "no"))
}

/// The changing `on any` blocks outside hosts that a run has finished. An `undo` of the whole run may have reverted any.
fn find_finished_once(account: &Account) -> Vec<FinishedBlock> {
    let past = RunHistory::read(account.entries.iter().map(|(_, entry)| entry));
    let mut candidates = Vec::new();
    let mut finished = Vec::new();
    for event in events_of(account) {
        match event {
            EventKind::NodesChosen {
                place,
                mode: FanOut::Any,
                ..
            } if is_outside_hosts(&place.path) && !place.path.is_cleanup() && is_own(place) => {
                candidates.push(place.path.clone());
            }
            EventKind::NodeEnded {
                path,
                result: StepResult::Done,
                ..
            } if candidates.contains(&path.parent()) && past.changes().any(|(step, _)| step.is_in(path)) => {
                finished.push(FinishedBlock {
                    path: path.parent(),
                    changes: own_changes_in(account, path),
                });
            }
            EventKind::CleaningUp { place, .. }
                if place.path.keyword() == "undo" && is_outside_hosts(&place.path) =>
            {
                finished.clear();
            }
            _ => {}
        }
    }
    finished
}

fn is_outside_hosts(path: &StepPath) -> bool {
    path.bodies().next().is_none()
}

fn is_own(place: &StepPlace<WrittenSpan>) -> bool {
    StandardModule::of_file(&place.span.file).is_none() && !place.span.file.starts_with(GENERATED)
}

fn own_changes_in(account: &Account, body: &StepPath) -> Vec<String> {
    let changes = events_of(account).filter_map(|event| match event {
        EventKind::StepEnded {
            place,
            what,
            result: StepResult::Done,
            ..
        } if place.path.is_in(body) && place.path.keyword() == "run" && is_own(place) => Some(what.clone()),
        _ => None,
    });
    changes.collect()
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
