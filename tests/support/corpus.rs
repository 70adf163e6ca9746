//! The command lines of `tests/data/golden/run`, `guards` and `rules`: one reader for all tests that use them.
//!
//! A word without a meaning here is an error, so that no test skips a case in silence.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::{Finish, program, root};

/// The folders that hold whole runs.
pub const FOLDERS: [&str; 3] = ["run", "guards", "rules"];

/// A command line, `quorate WORDS`, and what it says.
#[derive(Debug, Default, Clone)]
pub struct CommandLine {
    /// The file that holds it.
    pub file: PathBuf,
    /// All its words.
    pub words: Vec<String>,
    /// The subcommand.
    pub command: String,
    /// The script.
    pub runbook: PathBuf,
    /// The shape of the simulated cluster, where it is not the usual one.
    pub shape: Option<PathBuf>,
    /// `--set`, with the text of the file that `@FILE` names.
    pub given: BTreeMap<String, String>,
    /// `--override`, as written.
    pub overrides: Vec<String>,
    /// `--answer`.
    pub answers: BTreeMap<String, bool>,
    /// `--limit`.
    pub limit: Option<String>,
    /// Flags without a value.
    pub flags: Vec<String>,
}

/// The files of a folder of `tests/data/golden` that hold a command line, in order of their names.
pub fn files(folder: &str) -> Vec<PathBuf> {
    let folder = root().join("tests/data/golden").join(folder);
    let mut files: Vec<PathBuf> = std::fs::read_dir(&folder)
        .expect("the folder is in the repository")
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.extension().is_some_and(|ending| ending == "case"))
        .collect();
    files.sort();
    assert!(!files.is_empty(), "no cases in {}", folder.display());
    files
}

impl CommandLine {
    /// Reads a file; lines that begin with `#` say what it shows.
    pub fn read(file: &Path) -> CommandLine {
        let text = std::fs::read_to_string(file).expect("a case is text");
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        let mut words: Vec<String> = lines.flat_map(str::split_whitespace).map(str::to_owned).collect();
        // Only the cases of `screen` are about the usual report. The others are about steps, so they show each one.
        let has_detail = words
            .iter()
            .any(|it| ["-q", "--quiet", "-v", "--verbose"].contains(&it.as_str()));
        if words[0] == "run" && !has_detail && !file.with_file_name("").ends_with("screen") {
            words.push("-v".to_owned());
        }
        let mut line = CommandLine {
            file: file.to_owned(),
            words: words.clone(),
            ..CommandLine::default()
        };
        let mut words = words.into_iter();
        line.command = words.next().unwrap_or_default();
        while let Some(word) = words.next() {
            if line.take(&word, &mut words).is_none() {
                panic!("{}: `{word}` has no meaning here", file.display());
            }
        }
        line
    }

    fn take(&mut self, word: &str, more: &mut impl Iterator<Item = String>) -> Option<()> {
        let pair = |word: Option<String>| {
            let (name, value) = word.as_deref()?.split_once('=')?;
            Some((name.to_owned(), value.to_owned()))
        };
        match word {
            "--sim" => {}
            "--yes" | "--dry-run" | "-q" | "--quiet" | "-v" | "--verbose" | "--diff" => {
                self.flags.push(word.to_owned());
            }
            "--set" => {
                let (name, value) = pair(more.next())?;
                let value = match value.strip_prefix('@') {
                    Some(file) => {
                        let text = std::fs::read_to_string(root().join(file)).ok()?;
                        text.strip_suffix('\n').unwrap_or(&text).to_owned()
                    }
                    None => value,
                };
                self.given.insert(name, value);
            }
            "--answer" => {
                let (name, answer) = pair(more.next())?;
                let answer = match answer.as_str() {
                    "yes" => true,
                    "no" => false,
                    _ => return None,
                };
                self.answers.insert(name, answer);
            }
            "--override" => self.overrides.push(more.next()?),
            "--limit" => self.limit = Some(more.next()?),
            "--format" => drop(more.next()?),
            _ if word.ends_with(".toml") => {
                let shape = word.strip_prefix("--sim=").unwrap_or(word);
                self.shape = Some(root().join(shape)).filter(|shape| shape.exists());
                self.shape.as_ref()?;
            }
            _ if word.ends_with(".runbook") && self.runbook.as_os_str().is_empty() => {
                self.runbook = PathBuf::from(word);
            }
            _ => return None,
        }
        Some(())
    }

    /// The name of the file without its ending.
    pub fn name(&self) -> String {
        let stem = self.file.file_stem().unwrap_or_default();
        stem.to_string_lossy().into_owned()
    }

    /// Whether a flag without a value is given.
    pub fn has(&self, flag: &str) -> bool {
        self.flags.iter().any(|known| known == flag)
    }

    /// Carries it out, and gives what it prints and how it ends.
    pub fn printed(&self) -> String {
        let output = program().args(&self.words).finish();
        let code = output.status.code();
        let code = code.map_or("a signal".to_owned(), |code| code.to_string());
        let mut printed = String::from_utf8_lossy(&output.stdout).into_owned();
        if !output.stderr.is_empty() {
            printed.push_str("--- stderr\n");
            printed.push_str(&String::from_utf8_lossy(&output.stderr));
        }
        format!("{printed}--- exit {code}\n")
    }
}
