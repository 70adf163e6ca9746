//! Parameters that a runbook needs and that have no value yet.

use std::collections::BTreeMap;

use crate::check::{ParameterDefinition, Program};
use crate::inventory::Inventory;
use crate::value::Value;

/// How often a value that does not fit is asked for again.
const ATTEMPTS: usize = 3;

/// The parameters that must be given and are not.
///
/// None where a given name is no parameter: that name is likely one of the missing, and the plan reports it.
pub fn missing_parameters<'p>(
    program: &'p Program,
    given: &BTreeMap<String, String>,
) -> Vec<&'p ParameterDefinition> {
    let is_known = |name: &String| program.parameters.iter().any(|known| known.name == *name);
    if !given.keys().all(is_known) {
        return Vec::new();
    }
    let missing = program.parameters.iter();
    missing
        .filter(|parameter| parameter.default.is_none() && !given.contains_key(&parameter.name))
        .collect()
}

/// Asks for the value of a parameter until one fits. `ask` shows a question and reads a line, `complain` shows
/// what is wrong with it.
///
/// # Errors
///
/// No value came that fits.
pub fn ask_for_value(
    parameter: &ParameterDefinition,
    inventory: &Inventory,
    mut ask: impl FnMut(&str) -> Option<String>,
    complain: impl Fn(&str),
) -> Result<String, String> {
    let question = format!("{} ({}): ", parameter.name, parameter.describe());
    for _ in 0..ATTEMPTS {
        let Some(line) = ask(&question) else { break };
        let text = line.trim();
        match Value::read(text, &parameter.kind, &|name| inventory.find(name)) {
            Ok(_) if !text.is_empty() => return Ok(text.to_owned()),
            Ok(_) => {}
            Err(error) => complain(&error.to_string()),
        }
    }
    Err(format!("parameter `{}` has no value", parameter.name))
}
