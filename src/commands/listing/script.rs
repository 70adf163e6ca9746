//! The file that `quorate expand` writes: a call of quorate, the listing, and what a run needs to do the same.
//!
//! The listing stands in a quoted here-document, so no shell can run it without guards. Later releases read these
//! files, so the call and the lines that begin with `#:`, `#|` and `#"` must keep their meaning.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::PathBuf;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use crate::diagnostic::text::{is_harmful, neutralise_text};
use crate::journal::fingerprint;

/// With `exec`, a signal to the script reaches quorate. A shell into which the script is pasted must survive.
const CALL: &str = r#"#!/bin/sh
case $- in *i*) how= ;; *) how='exec' ;; esac; $how quorate run-expanded /dev/fd/3 --script="$0" "$@" 3<<'END_OF_EXPANSION'
"#;
const END: &str = "END_OF_EXPANSION";
const EXPLANATION: &str = "\
# `sh THIS-FILE` lets quorate do these steps, with their guards, the lock and a journal. It refuses if this file, the inventory or a file to copy has changed.
# Copies, drains and upgrades appear as the usual commands; quorate sends more careful ones. [1] refers to the command marked so.
";

const SOURCE: &str = "#: source ";
const PINS: &str = "#: pins ";
const CHECKSUM: &str = "#: checksum ";
/// Begins a line of a source.
const PLAIN: &str = "#|";
/// Begins one that is written as a JSON string, because a reader or an editor would lose a part of it.
const ESCAPED: &str = "#\"";

/// What the command line of `quorate expand` has decided.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Pins {
    /// Where the command ran. The other paths may be relative to it.
    pub folder: PathBuf,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub inventory: Option<PathBuf>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub simulation: Option<Simulation>,
    /// Those that were given, without the secret ones.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub parameters: BTreeMap<String, String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub overrides: Vec<String>,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub becomes: bool,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub fanout: Option<u16>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timeout_ms: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ssh_config: Option<PathBuf>,
    /// Of the modules, and of each part of the inventory.
    pub checksums: BTreeMap<String, String>,
    /// The checksums of the local files that it sends, unless an earlier step may write them.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub files: BTreeMap<PathBuf, String>,
}

/// The simulated cluster for which a script was written.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Simulation {
    /// What follows `--sim=`.
    pub cluster: Option<PathBuf>,
    /// Whether `--sim` was given. Otherwise `expand` has found no inventory.
    pub is_chosen: bool,
}

/// What a run reads from the file.
pub(crate) struct Script {
    pub pins: Pins,
    /// The runbook and then the user's modules, each with its name.
    pub sources: Vec<(String, String)>,
}

#[derive(Debug, Error)]
pub(crate) enum ScriptError {
    #[error("the script is incomplete: its end is missing; copy the whole file again")]
    Cut,
    #[error("the script was edited after `quorate expand` wrote it; edit the runbook, and expand it again")]
    Edited,
    #[error("this version of quorate cannot read the script ({0}); expand the runbook again")]
    Unreadable(#[from] serde_json::Error),
    #[error("a command of the runbook has the line {END}, which would end the script; choose another word")]
    EndInside,
}

impl Script {
    /// `heading` is what a reviewer reads first, one sentence to a line.
    pub fn write(&self, heading: &[String], listing: &str) -> Result<String, ScriptError> {
        if listing.lines().any(|line| line == END) {
            return Err(ScriptError::EndInside);
        }
        let mut body = String::new();
        for line in heading {
            let _ = writeln!(body, "# {}", neutralise_text(&line.replace('\n', " ")));
        }
        let _ = writeln!(body, "{EXPLANATION}\n{listing}");
        for (name, text) in &self.sources {
            let _ = writeln!(body, "{SOURCE}{}", write_json(name)?);
            for line in text.lines() {
                let _ = match line {
                    "" => writeln!(body, "{PLAIN}"),
                    _ if line.contains(is_harmful) || line.ends_with(char::is_whitespace) => {
                        writeln!(body, "#{}", write_json(&line)?)
                    }
                    _ => writeln!(body, "{PLAIN} {line}"),
                };
            }
        }
        let _ = writeln!(body, "{PINS}{}", write_json(&self.pins)?);
        Ok(format!("{CALL}{body}{CHECKSUM}{}\n{END}\n", checksum(&body)))
    }

    /// Reads the here-document. `file` is the text of the whole script, unless that was piped or pasted.
    pub fn read(document: &str, file: Option<&str>) -> Result<Script, ScriptError> {
        let document = normalise(document);
        let Some((body, rest)) = document.rsplit_once(&format!("\n{CHECKSUM}")) else {
            return Err(ScriptError::Cut);
        };
        let (wanted, written) = (checksum(body), rest.trim_end());
        if written != wanted {
            let is_cut = wanted.starts_with(written) || format!("{wanted}\n{END}").starts_with(written);
            return Err(if is_cut {
                ScriptError::Cut
            } else {
                ScriptError::Edited
            });
        }
        // Somebody may have added a command before the call, or after the end, where it would never run.
        if let Some(file) = file.map(normalise) {
            let whole = format!("{CALL}{document}\n{END}");
            if file != whole {
                let is_cut = whole.starts_with(&file);
                return Err(if is_cut {
                    ScriptError::Cut
                } else {
                    ScriptError::Edited
                });
            }
        }
        // The listing may have lines that look like these, but it ends at the last empty line.
        let (_, data) = body.rsplit_once("\n\n").ok_or(ScriptError::Edited)?;
        read_data(data)
    }

    /// Whether a file is such a script, or was one before an edit.
    pub fn is_called_in(file: &str) -> bool {
        file.contains(" run-expanded /dev/fd/3 ")
    }
}

fn read_data(data: &str) -> Result<Script, ScriptError> {
    let (mut pins, mut sources) = (Pins::default(), Vec::<(String, String)>::new());
    for line in data.lines() {
        if let Some(json) = line.strip_prefix(PINS) {
            pins = serde_json::from_str(json)?;
            continue;
        }
        if let Some(json) = line.strip_prefix(SOURCE) {
            sources.push((serde_json::from_str(json)?, String::new()));
            continue;
        }
        let (_, text) = sources.last_mut().ok_or(ScriptError::Edited)?;
        if line.starts_with(ESCAPED) {
            *text += &serde_json::from_str::<String>(&line[1..])?;
        } else {
            let rest = line.strip_prefix(PLAIN).ok_or(ScriptError::Edited)?;
            *text += rest.strip_prefix(' ').unwrap_or(rest);
        }
        text.push('\n');
    }
    Ok(Script { pins, sources })
}

/// Ticket systems and editors change the ends of lines and files. That is no edit.
fn normalise(text: &str) -> String {
    let lines = text.trim_end().lines();
    Vec::from_iter(lines.map(str::trim_end)).join("\n")
}

fn checksum(body: &str) -> String {
    fingerprint(&normalise(body))
}

/// One line of JSON that can hide nothing from a reviewer.
fn write_json(value: &impl Serialize) -> Result<String, ScriptError> {
    let mut json = String::new();
    for letter in serde_json::to_string(value)?.chars() {
        if is_harmful(letter) {
            let _ = write!(json, "\\u{:04x}", u32::from(letter));
        } else {
            json.push(letter);
        }
    }
    Ok(json)
}
