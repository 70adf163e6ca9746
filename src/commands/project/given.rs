//! Values of parameters that are given as `@FILE`.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::Path;

use super::ProjectError;
use super::read::read_unchanged;
use crate::check::ParameterDefinition;
use crate::diagnostic::text::end_lines_with_feeds;
use crate::inventory::Inventory;
use crate::value::{Type, quote};

/// Reads each file once: a pipe has nothing for a second reader.
#[derive(Default)]
pub(crate) struct ValueFiles {
    known: RefCell<BTreeMap<String, String>>,
}

impl ValueFiles {
    /// The value that a person means by `typed`, which is that of a file if it is `@FILE`.
    pub fn resolve(
        &self,
        parameter: &ParameterDefinition,
        typed: &str,
        inventory: &Inventory,
        warn: impl Fn(&str),
    ) -> Result<String, ProjectError> {
        let Some(file) = typed.strip_prefix('@') else {
            return Ok(typed.to_owned());
        };
        let (name, kind) = (&parameter.name, &parameter.kind);
        if *kind == Type::Nodes
            && let Ok(read) = inventory.read_set(typed, &|group| inventory.named_set(group))
            && read.strangers.is_empty()
        {
            return Ok(read.nodes.to_string());
        }
        let literal = format!("--set-literal {}", quote(&format!("{name}={typed}")));
        match self.read(file) {
            Ok(text) => {
                // A failed export leaves an empty file, and a run with it would do nothing and succeed.
                let (value, empty) = (value_in(&text, kind), format!("--set {name}: `{file}` is empty"));
                match kind {
                    _ if kind.is_list_of_texts() && value.contains(' ') && !value.contains([',', '\n']) => {
                        warn(&format!(
                            "warning: `{name}` is split at spaces and commas, its outer brackets are \
                             removed, and quotes and ranges are not interpreted; for such items, declare a \
                             `string` and use `| lines`"
                        ));
                    }
                    _ if !value.is_empty() => {}
                    Type::Nodes | Type::Command => return Err(ProjectError::Given(empty)),
                    _ => warn(&format!("warning: {empty}")),
                }
                Ok(value)
            }
            // A secret that was not meant as a file must not be printed as a suggestion.
            Err(error) if *kind == Type::Secret => Err(error),
            Err(ProjectError::NoFile { .. } | ProjectError::IsFolder { .. }) => {
                let or_group = if *kind == Type::Nodes { " or group" } else { "" };
                let missing = format!("--set {name}: there is no file{or_group} `{file}`");
                // `@daily`, `@8.8.8.8` and `@scope/pkg` are values of their own.
                if looks_like_file(file) || *kind == Type::Nodes {
                    return Err(ProjectError::Given(format!(
                        "{missing}; to pass it literally, write {literal}"
                    )));
                }
                warn(&format!(
                    "warning: {missing}, so `{typed}` is used literally; to silence this warning, write {literal}"
                ));
                Ok(typed.to_owned())
            }
            Err(error) => Err(error),
        }
    }

    fn read(&self, file: &str) -> Result<String, ProjectError> {
        if let Some(text) = self.known.borrow().get(file) {
            return Ok(text.clone());
        }
        // No shell expands the `~` of `NAME=@~/FILE`.
        let in_home = file
            .strip_prefix("~/")
            .and_then(|rest| Some(std::env::home_dir()?.join(rest)));
        let (_, text) = read_unchanged(in_home.as_deref().unwrap_or(Path::new(file)))?;
        self.known.borrow_mut().insert(file.to_owned(), text.clone());
        Ok(text)
    }
}

/// Whether a name was surely meant as a file, although there is none.
fn looks_like_file(name: &str) -> bool {
    let path = Path::new(name);
    let has_ending = |ending: &str| path.extension().is_some_and(|it| it.eq_ignore_ascii_case(ending));
    ["/", "./", "../", "~"]
        .iter()
        .any(|start| name.starts_with(start))
        || name
            .rsplit_once('/')
            .is_some_and(|(folder, _)| Path::new(folder).is_dir())
        || "asc bak cer cert cfg cnf conf crt csr csv dat env gz hosts html ini j2 json jsonl key keyring \
            list log lst md out pem properties pub py runbook secret sh sql text tmp tmpl token toml tsv \
            txt xml yaml yml"
            .split_ascii_whitespace()
            .any(has_ending)
}

/// The text of a file as `--set` takes a value of a type.
fn value_in(text: &str, kind: &Type) -> String {
    let lines = || end_lines_with_feeds(text).replace("\r\n", "\n");
    match kind {
        // Several lines are a file, such as a key, which its program cannot read without the last line end.
        Type::Secret if text.trim_end().contains('\n') && !text.ends_with("\n\n") => text.to_owned(),
        // Their blanks and inner line ends are data.
        Type::String | Type::Any | Type::Secret | Type::Path | Type::Regex => {
            let text = text.strip_suffix('\n').unwrap_or(text);
            text.strip_suffix('\r').unwrap_or(text).to_owned()
        }
        Type::Nodes => {
            let lines = lines();
            let sets = lines
                .lines()
                .map(|line| line.split('#').next().unwrap_or_default().trim());
            sets.filter(|set| !set.is_empty())
                .collect::<Vec<&str>>()
                .join(",")
        }
        _ => lines().trim().to_owned(),
    }
}
