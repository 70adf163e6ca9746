//! The shell expander: `Plan` → one POSIX `sh` script that does the same without quorate.
//!
//! What is done to which node stands in the script as plain `ssh NODE 'command'` lines, in the
//! order of execution. What computes a value (facts, guards, conditions, filters) is an awk
//! program that the script carries along: functions written for this runbook, and the library
//! in `runtime/awk/` and beside each filter. What keeps the order of things is in `runtime/shell/`. A script
//! takes along only what it uses. Messages that a run prints as well stand in `messages`, and these libraries name them.
//!
//! What is known before the run is computed here by the evaluator itself; the rest is put as a
//! numbered question to the awk program.

mod awk;
mod codegen_context;
mod error;
mod expander;
mod fill_in;
mod guards;
mod inputs;
mod installation;
mod names;
mod parameters;
mod script;
mod steps;
mod variables;

use crate::plan::Plan;

use fill_in::fill_in_shell;

pub use awk::{library_for, whole_library};
pub use error::ExpandError;
pub use guards::encode::{awk_string, encode_columns, encode_type, encode_value, export_value};
pub use guards::inventory::inventory_tables;
pub use script::{Expansion, expand_plan};

/// What the library is to do.
#[derive(Clone, Copy)]
struct ShellFeatures {
    with_lock: bool,
    on_simulated_hosts: bool,
    /// Whether a command may leave a daemon behind that still writes.
    leaves_daemons: bool,
    /// Whether the inventory puts something into the environment of commands.
    has_environment: bool,
    has_become: bool,
    has_secrets: bool,
    /// Whether commands of services may go to real hosts.
    has_units: bool,
}

impl ShellFeatures {
    fn of(plan: &Plan, options: &Expansion, leaves_daemons: bool) -> ShellFeatures {
        let (installation, is_real) = (&plan.inventory.installation, !plan.inventory.is_simulated);
        ShellFeatures {
            has_become: installation.uses_root(),
            has_secrets: is_real
                && plan
                    .inventory
                    .nodes()
                    .any(|node| installation.secrets(&node.name).next().is_some()),
            has_units: is_real && !plan.program.all_services().is_empty(),
            with_lock: steps::lock::takes_lock(plan, options),
            on_simulated_hosts: plan.inventory.is_simulated,
            leaves_daemons: leaves_daemons && !plan.inventory.is_simulated,
            has_environment: !plan.inventory.is_simulated
                && plan.inventory.nodes().any(|node| !node.environment.is_empty()),
        }
    }
}

/// The shell library: what keeps the order of things.
///
/// A line that not every script needs ends with a comment that says when it is taken along.
fn shell_library(features: ShellFeatures) -> Vec<String> {
    let mut parts = vec![
        include_str!("runtime/shell/commands.sh"),
        include_str!("runtime/shell/endings.sh"),
        include_str!("runtime/shell/flow.sh"),
        include_str!("runtime/shell/installation.sh"),
        include_str!("runtime/shell/nodes.sh"),
        include_str!("runtime/shell/observed.sh"),
        include_str!("runtime/shell/person.sh"),
        include_str!("runtime/shell/questions.sh"),
        include_str!("runtime/shell/remote.sh"),
        include_str!("runtime/shell/service_steps.sh"),
        include_str!("runtime/shell/services.sh"),
        include_str!("runtime/shell/start.sh"),
    ];
    if features.with_lock {
        parts.push(include_str!("runtime/shell/lock.sh"));
    }
    let conditions = [
        (" # with the lock", features.with_lock),
        (" # on simulated hosts", features.on_simulated_hosts),
        (" # on real hosts", !features.on_simulated_hosts),
        (" # with become", features.has_become),
        (" # with secrets", features.has_secrets),
        (" # with units", features.has_units),
        (" # with daemons", features.leaves_daemons),
        (" # with an environment", features.has_environment),
    ];
    let choose = |line: &'static str| {
        let conditional = conditions
            .iter()
            .find_map(|(words, holds)| Some((line.strip_suffix(words)?, *holds)));
        match conditional {
            Some((line, holds)) => holds.then_some(line),
            None => Some(line),
        }
    };
    let write = |text: &'static str| {
        let lines: Vec<&str> = text.lines().filter_map(choose).collect();
        fill_in_shell(&(lines.join("\n") + "\n"))
    };
    parts.into_iter().map(write).collect()
}
