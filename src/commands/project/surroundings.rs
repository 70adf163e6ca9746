use std::fs;
use std::io;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::Duration;

use super::ProjectError;
use super::ansible_config::AnsibleConfig;
use super::read::{describe_failure, read_text};
use super::secret_access::{open_vault, read_variable};
use crate::diagnostic::text::end_lines_with_feeds;
use crate::inventory::{
    AnsibleSettings, Found, Inventory, InventoryError, NodeName, SecretSource, Surroundings, Unread, Vault,
};
use crate::library::expand_variable;
use crate::messages;
use crate::transport::process::{Failure, Limit, capture_process};
use crate::value::{quote, write_duration};

/// How long a program may take to print an inventory.
const PROGRAM_LIMIT: Limit = Limit {
    kills: true,
    run: Duration::from_secs(60),
    drain: Duration::from_secs(5),
    is_patient: false,
};
/// Most of what it prints, in bytes.
const MOST_BYTES: usize = 64 << 20;
const NO_PROGRAM: &str = "an inventory script must start with a line such as #!/usr/bin/env python3; if this file is not a script, remove its execute permission";

/// The files and programs of this machine, for the readers of inventories.
#[derive(Debug)]
pub(super) struct Machine {
    /// Whether what is read is for a simulation, which needs no secrets.
    pub is_simulated: bool,
}

impl Surroundings for Machine {
    fn look(&self, path: &str) -> Result<Found, InventoryError> {
        let refuse = |error: &io::Error| not_read(path, describe_failure(error), None);
        let entry = match fs::metadata(path) {
            Ok(entry) => entry,
            // Standard input is no file, and is read as one.
            Err(_) if path == "-" => return Ok(Found::File { is_executable: false }),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Found::Nothing),
            Err(error) if error.kind() == io::ErrorKind::NotADirectory => return Ok(Found::Nothing),
            Err(error) => return Err(refuse(&error)),
        };
        if !entry.is_dir() {
            let is_executable = entry.is_file() && entry.permissions().mode() & 0o111 != 0;
            return Ok(Found::File { is_executable });
        }
        let mut names = Vec::new();
        for entry in fs::read_dir(path).map_err(|error| refuse(&error))? {
            let name = entry.map_err(|error| refuse(&error))?.file_name();
            let name = name.into_string().map_err(|name| {
                let why = format!("it contains a file whose name is not UTF-8: {}", name.display());
                not_read(path, why, None)
            })?;
            names.push(name);
        }
        names.sort();
        Ok(Found::Folder(names))
    }

    fn text(&self, path: &str) -> Result<String, InventoryError> {
        match read_text(Path::new(path)) {
            Ok((_, text)) => Ok(end_lines_with_feeds(&text)),
            Err(ProjectError::NotRead { why, .. }) => Err(not_read(path, why, None)),
            Err(ProjectError::NoFile { help, .. }) => {
                Err(not_read(path, "there is no such file".to_owned(), help))
            }
            Err(ProjectError::NotUtf8 { line, .. }) => {
                let why = format!("line {line} is not UTF-8");
                Err(not_read(path, why, Some("save the file as UTF-8".to_owned())))
            }
            Err(other) => Err(not_read(path, other.to_string(), None)),
        }
    }

    fn run(&self, path: &str, arguments: &[&str]) -> Result<String, InventoryError> {
        let words: Vec<_> = std::iter::once(path)
            .chain(arguments.iter().copied())
            .map(quote)
            .collect();
        let failed = |why, help| InventoryError::ProgramFailed {
            command: words.join(" "),
            why,
            help,
        };
        // A name without a folder would be searched among the machine's programs.
        let program = Path::new(".").join(path).display().to_string();
        let ran = capture_process(&[&[&*program], arguments].concat(), "", PROGRAM_LIMIT, MOST_BYTES);
        let (ended, [output, errors]) = ran.map_err(|failure| match failure {
            Failure::NotStarted(error) => failed(
                format!("it cannot be started: {}", describe_failure(&error)),
                Some(NO_PROGRAM.to_owned()),
            ),
            Failure::TookTooLong => failed(messages::took_longer(&write_duration(PROGRAM_LIMIT.run)), None),
            Failure::Lost(error) => failed(describe_failure(&error), None),
        })?;
        let why = match String::from_utf8(output) {
            _ if ended.status != 0 => format!("it ended with status {}", ended.status),
            _ if ended.is_open[0] => {
                "it exited, but a process that it started is keeping its standard output open".to_owned()
            }
            Ok(text) if text.len() > MOST_BYTES => format!("its output exceeds {} MiB", MOST_BYTES >> 20),
            Ok(text) => return Ok(text),
            Err(_) => "its output is not UTF-8".to_owned(),
        };
        let said = String::from_utf8_lossy(errors.trim_ascii());
        Err(failed(
            why,
            (!said.is_empty()).then(|| format!("it printed: {said}")),
        ))
    }

    fn ansible(&self) -> Result<AnsibleSettings, InventoryError> {
        let settings = AnsibleConfig::find().and_then(|config| config.settings());
        settings.map_err(|error| InventoryError::Configuration(error.to_string()))
    }

    fn open_vault(&self, vault: &Vault) -> Result<Vec<u8>, Unread> {
        open_vault(vault, self.is_simulated)
    }

    fn secret(&self, source: &SecretSource) -> Result<String, Unread> {
        read_variable(source, self.is_simulated)
    }

    fn expand(&self, inventory: &Inventory, node: &NodeName, name: &str) -> Result<String, String> {
        expand_variable(inventory, node, name)
    }
}

fn not_read(path: &str, why: String, help: Option<String>) -> InventoryError {
    InventoryError::NotRead {
        path: path.to_owned(),
        why,
        help,
    }
}
