use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, BufRead, IsTerminal};
use std::rc::Rc;

use super::exit::Stop;
use super::streams::say;
use crate::check::Program;
use crate::inventory::Inventory;
use crate::project::{ValueFiles, ask_for_value, missing_parameters};
use crate::report::neutralise_text;
use crate::value::Type;

/// The values of parameters on a command line.
#[derive(Clone, Default)]
pub(super) struct Settings {
    pub values: BTreeMap<String, String>,
    /// The parameters that `--set` gives as `@FILE`.
    pub in_files: BTreeSet<String>,
    files: Rc<ValueFiles>,
}

impl Settings {
    /// Reads `--set NAME=VALUE`, and the `literal` values, in which `@` means nothing.
    pub fn read(typed: &[String], literal: &[String]) -> Result<Settings, Stop> {
        let mut settings = Settings::default();
        for (flag, written, may_be_file) in [("--set", typed, true), ("--set-literal", literal, false)] {
            for setting in written {
                let Some((name, value)) = setting.split_once('=').filter(|(name, _)| !name.is_empty()) else {
                    return Err(Stop::Usage(format!("{flag} {setting}: write NAME=VALUE")));
                };
                if settings
                    .values
                    .insert(name.to_owned(), value.to_owned())
                    .is_some()
                {
                    return Err(Stop::Usage(crate::messages::given_twice(&format!(
                        "{flag} {name}"
                    ))));
                }
                if may_be_file && value.starts_with('@') {
                    settings.in_files.insert(name.to_owned());
                }
            }
        }
        if let [first, second, ..] = settings.on_standard_input()[..] {
            return Err(Stop::Usage(format!(
                "--set {first} and --set {second} both read standard input; use a file for one of them"
            )));
        }
        Ok(settings)
    }

    /// The parameters that are given as `@-`.
    pub fn on_standard_input(&self) -> Vec<&String> {
        self.in_files
            .iter()
            .filter(|name| self.values[*name] == "@-")
            .collect()
    }

    /// The values, with those of files read. Without `needs_secrets` every secret is empty.
    pub fn resolve(
        self,
        program: &Program,
        inventory: &Inventory,
        needs_secrets: bool,
    ) -> Result<BTreeMap<String, String>, Stop> {
        let mut given = self.values;
        for parameter in &program.parameters {
            let (name, is_secret) = (&parameter.name, parameter.kind == Type::Secret);
            let Some(text) = given.get_mut(name).filter(|_| needs_secrets || !is_secret) else {
                continue;
            };
            if self.in_files.contains(name) {
                let warn = |text: &str| say(&format!("{}\n", neutralise_text(text)));
                *text = self.files.resolve(parameter, text, inventory, warn)?;
            } else if is_secret {
                say(&format!(
                    "warning: --set {name}: other users of this machine can see a secret on a command line; use \
                     --set {name}=@FILE to read it from a file, or --set {name}=@- to read it from standard input\n"
                ));
            }
        }
        if !needs_secrets {
            blank_secrets(program, &mut given);
        }
        Ok(given)
    }
}

/// Gives each secret an empty text, where nobody reads its value.
fn blank_secrets(program: &Program, given: &mut BTreeMap<String, String>) {
    for parameter in &program.parameters {
        if parameter.kind == Type::Secret {
            given.insert(parameter.name.clone(), String::new());
        }
    }
}

/// Asks for the parameters that have no value, or lists them all when nobody is there to answer.
pub(super) fn ask_for_missing(
    program: &Program,
    inventory: &Inventory,
    given: &mut BTreeMap<String, String>,
) -> Result<(), Stop> {
    let missing = missing_parameters(program, given);
    if missing.is_empty() {
        return Ok(());
    }
    if !io::stdin().is_terminal() || !io::stderr().is_terminal() {
        let lines: Vec<String> = missing
            .iter()
            .map(|parameter| format!("\n  --set {}=…  {}", parameter.name, parameter.describe()))
            .collect();
        let head = if missing.len() == 1 {
            "a required parameter is missing; set it with"
        } else {
            "required parameters are missing; set them with"
        };
        return Err(Stop::Usage(format!("{head}:{}", lines.concat())));
    }
    for parameter in missing {
        let read = |question: &str| {
            say(question);
            read_line(parameter.kind == Type::Secret || inventory.secrets().is_secret_name(&parameter.name))
        };
        let value = ask_for_value(parameter, inventory, read, |why| say(&format!("{why}\n")));
        given.insert(parameter.name.clone(), value.map_err(Stop::Usage)?);
    }
    Ok(())
}

/// A line that is typed; one that is a secret is not seen.
fn read_line(is_secret: bool) -> Option<String> {
    if is_secret {
        let line = rpassword::read_password().ok()?;
        say("\n");
        return Some(line);
    }
    let mut line = String::new();
    let count = io::stdin().lock().read_line(&mut line).unwrap_or(0);
    (count > 0).then_some(line)
}
