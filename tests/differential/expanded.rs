//! Runbooks and what they expand to: both do the same.
//!
//! The runs of `tests/data/golden/run`, `guards` and `rules` are the corpus: each command line there that
//! carries a runbook out on the simulated cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use libtest_mimic::{Failed, Trial};
use quorate::expand::{Expansion, ScriptFile};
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

/// How a script is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Form {
    Single,
    /// With `--fold`.
    Folded,
    /// With `--dir`.
    Files,
}

/// The shells in which scripts must run, and the forms.
pub const WAYS: [(&str, Form); 8] = [
    ("dash", Form::Single),
    ("bash", Form::Files),
    ("busybox sh", Form::Single),
    ("dash", Form::Folded),
    ("dash", Form::Files),
    ("bash", Form::Single),
    ("busybox sh", Form::Files),
    ("dash", Form::Folded),
];

/// So many of them have each shell and each form.
const FIRST_WAYS: usize = 4;

/// One in so many runs of small runbooks is carried out folded as well, and another one as three files.
const OTHER_FORM_ONE_IN: usize = 6;

/// Asks for each run of a shipped runbook in each shell and form.
const ALL: &str = "QUORATE_ALL_SHELLS";

/// Each run of the corpus in dash, some of them in another form as well. The first run of each shipped runbook is carried
/// out in every shell and form, its other runs in one of the ways by turns, or in all of them if [`ALL`] is set.
pub fn trials() -> Vec<Trial> {
    let mut trials = Vec::new();
    let mut known = BTreeSet::new();
    let mut turn = WAYS.iter().cycle();
    for folder in FOLDERS {
        for (index, run) in read_runs(folder).into_iter().enumerate() {
            let is_shipped = run.file.starts_with("scripts");
            let is_first = known.insert(run.file.clone());
            let taken: Vec<(&'static str, Form)> = match (is_shipped, index % OTHER_FORM_ONE_IN) {
                (true, _) if std::env::var_os(ALL).is_some() => WAYS[..WAYS.len() - 1].to_vec(),
                (true, _) if is_first => WAYS[..FIRST_WAYS].to_vec(),
                (true, _) => turn.next().copied().into_iter().collect(),
                // These have few nodes: there it makes a difference whether sets are folded.
                (false, 0) => vec![("dash", Form::Single), ("dash", Form::Folded)],
                (false, 1) => vec![("dash", Form::Single), ("dash", Form::Files)],
                (false, _) => vec![("dash", Form::Single)],
            };
            let run = std::sync::Arc::new(run);
            let is_single_too = taken.contains(&("dash", Form::Single));
            for (shell, form) in taken {
                let run = std::sync::Arc::clone(&run);
                let name = format!("expanded::{folder}/{} {form:?} [{shell}]", run.name);
                trials.push(Trial::test(name, move || {
                    match form == Form::Folded && is_single_too {
                        true if is_same_folded(&run)? => Ok(()),
                        _ => carry_out(&run, shell, form),
                    }
                }));
            }
        }
    }
    trials
}

/// Whether a script is the same where all sets are folded: where there are many nodes, they are anyway.
fn is_same_folded(run: &Run) -> Result<bool, Failed> {
    let (prepared, name, given) = run.prepare()?;
    let script = |form| expand_as(&prepared, &name, given.clone(), &run.overrides, form);
    Ok(script(Form::Folded)? == script(Form::Single)?)
}

fn carry_out(run: &Run, shell: &str, form: Form) -> Result<(), Failed> {
    let text = std::fs::read_to_string(root().join(&run.file))?;
    let (prepared, name, given) = run.prepare()?;
    let (script, beside) = expand_as(&prepared, &name, given.clone(), &run.overrides, form)?;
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
        beside: &beside,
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

/// A runbook as a single script.
pub fn expand(prepared: &Prepared, given: BTreeMap<String, String>) -> Result<String, String> {
    expand_as(prepared, "a.runbook", given, &[], Form::Single).map(|(script, _)| script)
}

/// The script to start, and the files that it loads.
pub fn expand_as(
    prepared: &Prepared,
    name: &str,
    given: BTreeMap<String, String>,
    overrides: &[Override],
    form: Form,
) -> Result<(String, Vec<ScriptFile>), String> {
    let overrides = overrides
        .iter()
        .map(|known| (known.name.clone(), known.node.clone(), known.why.clone()));
    let expansion = Expansion {
        file: name.to_owned(),
        inventory: "the simulated cluster".to_owned(),
        fold: form == Form::Folded,
        overrides: overrides.collect(),
        given,
        ..Expansion::default()
    };
    let (project, plan) = (&prepared.project, &prepared.plan);
    let written = match form {
        Form::Files => project
            .expand_to_files(plan, expansion)
            .map(|[run, guards, runtime]| (run.text, vec![guards, runtime])),
        Form::Single | Form::Folded => project.expand(plan, expansion).map(|script| (script, Vec::new())),
    };
    written.map_err(|error| error.to_string())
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
