//! Runbooks and what they expand to: both do the same.
//!
//! The runs of `tests/data/golden/run`, `guards` and `rules` are the corpus: each command line there that
//! carries a runbook out on the simulated cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use libtest_mimic::{Failed, Trial};
use quorate::expand::Expansion;
use quorate::inventory::NodeName;
use quorate::run::Override;
use quorate::transport::Answer;

use crate::case::{Case, compare_prepared};
use crate::interpreter::Prepared;
use crate::person::Said;
use crate::support::corpus::{self, CommandLine, FOLDERS};
use crate::support::root;

/// A run as its command line tells it.
#[derive(Default, Clone)]
pub struct Run {
    /// The case's name.
    pub name: String,
    file: PathBuf,
    shape: String,
    given: Vec<(String, String)>,
    said: Said,
    /// What is overridden.
    pub overrides: Vec<Override>,
}

/// A run of each shipped runbook.
pub fn runs_of_shipped_runbooks() -> Vec<Run> {
    let mut found: BTreeMap<PathBuf, Run> = BTreeMap::new();
    for run in read_runs("run") {
        if run.file.starts_with("scripts") {
            found.entry(run.file.clone()).or_insert(run);
        }
    }
    found.into_values().collect()
}

impl Run {
    /// The runbook laid out, its name, and its parameters.
    pub fn prepare(&self) -> Result<(Prepared, String, BTreeMap<String, String>), String> {
        let text = std::fs::read_to_string(root().join(&self.file)).map_err(|why| why.to_string())?;
        let given: Vec<(&str, &str)> = self
            .given
            .iter()
            .map(|(name, value)| (name.as_str(), value.as_str()))
            .collect();
        let name = self.file.display().to_string();
        let prepared = Prepared::overriding(&self.shape, &name, &text, &given, &self.overrides)?;
        Ok((prepared, name, self.given.iter().cloned().collect()))
    }
}

/// The shells in which scripts must run.
const SHELLS: [&str; 3] = ["dash", "bash", "busybox sh"];

/// One in so many runs of small runbooks is carried out folded as well.
const FOLDED_ONE_IN: usize = 6;

/// Asks for each run of a shipped runbook in each shell and layout.
const ALL: &str = "QUORATE_ALL_SHELLS";

/// Each run of the corpus, in dash, some of them folded as well. The first run of each shipped runbook is carried out
/// in every shell and folded as well, its other runs in one of these by turns, or in all of them if [`ALL`] is set.
pub fn trials() -> Vec<Trial> {
    let mut trials = Vec::new();
    let mut known = BTreeSet::new();
    let ways: Vec<(&'static str, bool)> = SHELLS
        .into_iter()
        .map(|shell| (shell, false))
        .chain([("dash", true)])
        .collect();
    let mut turn = ways.iter().cycle();
    for folder in FOLDERS {
        for run in read_runs(folder) {
            let is_shipped = run.file.starts_with("scripts");
            let is_whole = known.insert(run.file.clone()) || std::env::var_os(ALL).is_some();
            let taken: Vec<(&'static str, bool)> = match (is_shipped, is_whole) {
                (true, true) => ways.clone(),
                (true, false) => turn.next().copied().into_iter().collect(),
                // These have few nodes: there it makes a difference whether sets are folded.
                (false, _) if trials.len().is_multiple_of(FOLDED_ONE_IN) => {
                    vec![("dash", false), ("dash", true)]
                }
                (false, _) => vec![("dash", false)],
            };
            let run = std::sync::Arc::new(run);
            let is_plain_too = taken.contains(&("dash", false));
            for (shell, fold) in taken {
                let run = std::sync::Arc::clone(&run);
                let folded = if fold { " folded" } else { "" };
                let name = format!("expanded::{folder}/{}{folded} [{shell}]", run.name);
                trials.push(Trial::test(name, move || match fold && is_plain_too {
                    true if is_same_folded(&run)? => Ok(()),
                    _ => carry_out(&run, shell, fold),
                }));
            }
        }
    }
    trials
}

/// Whether a script is the same where all sets are folded: where there are many nodes, they are anyway.
pub fn is_same_folded(run: &Run) -> Result<bool, Failed> {
    let (prepared, name, given) = run.prepare()?;
    let script = |fold| expand(&prepared, &name, given.clone(), &run.overrides, fold);
    Ok(script(true)? == script(false)?)
}

fn carry_out(run: &Run, shell: &str, fold: bool) -> Result<(), Failed> {
    let text = std::fs::read_to_string(root().join(&run.file))?;
    let (prepared, name, given) = run.prepare()?;
    let script = expand(&prepared, &name, given.clone(), &run.overrides, fold)?;
    let secrets = tempfile::tempdir()?;
    let script = with_secrets(script, &given, secrets.path())?;
    let case = Case {
        shape: &run.shape,
        name: &name,
        runbook: &text,
        overrides: &run.overrides,
        said: run.said.clone(),
        shell,
        script: &script,
        ..Case::default()
    };
    let differences = compare_prepared(&case, &prepared)?;
    match differences.is_empty() {
        true => Ok(()),
        false => {
            if let Some(folder) = std::env::var_os("KEEP_EXPANDED") {
                std::fs::write(Path::new(&folder).join(run.name.replace('/', "-")), &script)?;
            }
            Err(differences.join("\n").into())
        }
    }
}

/// Names a file for each secret among the parameters.
pub fn with_secrets(
    mut script: String,
    given: &BTreeMap<String, String>,
    folder: &Path,
) -> std::io::Result<String> {
    for (name, value) in given {
        for variable in [format!("{name}_file"), format!("{name}_file_file")] {
            let unset = format!("\n{variable}=''\n");
            if script.contains(&unset) {
                let file = folder.join(name);
                // As an editor leaves it.
                std::fs::write(&file, format!("{value}\n"))?;
                script = script.replace(&unset, &format!("\n{variable}='{}'\n", file.display()));
            }
        }
    }
    Ok(script)
}

/// The expansion of a runbook.
pub fn expand(
    prepared: &Prepared,
    name: &str,
    given: BTreeMap<String, String>,
    overrides: &[Override],
    fold: bool,
) -> Result<String, String> {
    let overrides = overrides
        .iter()
        .map(|known| (known.name.clone(), known.node.clone(), known.why.clone()));
    let expansion = Expansion {
        file: name.to_owned(),
        inventory: "the simulated cluster".to_owned(),
        fold,
        overrides: overrides.collect(),
        given,
        ..Expansion::default()
    };
    prepared
        .project
        .expand(&prepared.plan, expansion)
        .map_err(|error| error.to_string())
}

fn read_runs(folder: &str) -> Vec<Run> {
    corpus::files(folder)
        .iter()
        .filter_map(|file| read_run(&CommandLine::read(file)))
        .collect()
}

/// A command line of the corpus as a run; none where it has no expansion.
fn read_run(line: &CommandLine) -> Option<Run> {
    if line.command != "run" || line.has("--dry-run") || line.limit.is_some() || line.format.is_some() {
        return None;
    }
    let told = line.printed();
    if told.ends_with("--- exit 2\n") || told.ends_with("--- exit 3\n") {
        // What does not check has no expansion.
        return None;
    }
    // Without `--yes` nobody is there.
    if !line.has("--yes") && !line.answers.is_empty() {
        return None;
    }
    let answer = |is_yes: bool| if is_yes { Answer::Yes } else { Answer::No };
    let read = |file: &PathBuf| std::fs::read_to_string(file).expect("a shape is text");
    let overrides = line.overrides.iter().map(|written| {
        let (name, why) = written.split_once('=').expect("an override has a reason");
        let (name, node) = match name.split_once('@') {
            Some((name, node)) => (name, Some(NodeName::from(node))),
            None => (name, None),
        };
        Override {
            name: name.to_owned(),
            node,
            why: why.to_owned(),
        }
    });
    Some(Run {
        name: line.name(),
        file: line.runbook.clone(),
        shape: line.shape.as_ref().map(read).unwrap_or_default(),
        given: line.given.clone().into_iter().collect(),
        said: line
            .answers
            .iter()
            .map(|(name, is_yes)| (name.clone(), answer(*is_yes)))
            .collect(),
        overrides: overrides.collect(),
    })
}
