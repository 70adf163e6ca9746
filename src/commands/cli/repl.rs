use std::io::{self, IsTerminal};
use std::path::PathBuf;

use super::arguments::{Color, ReplFlags, RunFlags, RunbookFlags};
use super::exit::{Exit, Stop};
use super::run::{check_ssh_config, run_script};
use super::streams::{is_coloured, is_live, say};
use crate::driver::history_file;
use crate::project::InventoryChoice;
use crate::repl::{PromptOptions, converse};

/// Whether somebody sits there to talk with.
pub(super) fn is_at_terminal() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}

/// Opens the prompt; what comes from elsewhere than a terminal is a script.
pub(super) fn open_prompt(flags: &ReplFlags, color: Color) -> Result<Exit, Stop> {
    if !is_at_terminal() {
        return run_script(&as_script(flags), color);
    }
    check_ssh_config(flags.ssh.ssh_config.as_deref())?;
    let project = flags.cluster.open(InventoryChoice::FoundOrSimulated)?;
    if flags.cluster.sim.is_none() && project.is_simulated() {
        say("no inventory found: using the simulated cluster\n");
    }
    let manner = PromptOptions {
        is_coloured: is_coloured(color),
        is_live: is_live(),
        says_yes: flags.yes,
        connection: flags.ssh.connection(false),
        lock: flags.lock.wishes(),
        history: history_file(),
        again: write_again(flags, project.is_simulated()),
        cluster: name_cluster(flags, project.is_simulated()),
    };
    converse(project, manner)?;
    Ok(Exit::Done)
}

/// What names the same cluster on another command line. An inventory can be simulated, too: without `--sim` its
/// real nodes would be meant.
fn name_cluster(flags: &ReplFlags, is_simulated: bool) -> Vec<String> {
    let mut words = Vec::new();
    if let Some(file) = &flags.cluster.inventory {
        words.extend(["-i".to_owned(), file.display().to_string()]);
    }
    match &flags.cluster.sim {
        Some(Some(shape)) => words.push(format!("--sim={}", shape.display())),
        _ if is_simulated => words.push("--sim".to_owned()),
        _ => {}
    }
    words
}

/// The same, and how it is reached, for a run that the prompt starts.
fn write_again(flags: &ReplFlags, is_simulated: bool) -> Vec<String> {
    let mut again = name_cluster(flags, is_simulated);
    let mut add = |flag: &str, value: &str| again.extend([flag.to_owned(), value.to_owned()]);
    if let Some(file) = &flags.ssh.ssh_config {
        add("--ssh-config", file);
    }
    if flags.ssh.is_openssh_forced() {
        add("--ssh", "openssh");
    }
    if let Some(reason) = &flags.lock.reason {
        add("--reason", reason);
    }
    again
}

/// The same as a run of standard input: then nobody sees which cluster it is, so it must be named.
fn as_script(flags: &ReplFlags) -> RunFlags {
    RunFlags {
        runbook: RunbookFlags {
            file: PathBuf::from("-"),
            cluster: flags.cluster.clone(),
            ..RunbookFlags::default()
        },
        yes: flags.yes,
        ssh: flags.ssh.clone(),
        lock: flags.lock.clone(),
        ..RunFlags::default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::arguments::ClusterFlags;

    #[test]
    fn what_is_simulated_stays_simulated() {
        // The inventory; the shape, or `` for a bare `--sim`; what names them.
        let cases = [
            (None, None, "--sim"),
            (None, Some("b.toml"), "--sim=b.toml"),
            (Some("a.toml"), Some(""), "-i a.toml --sim"),
            (Some("a.toml"), Some("b.toml"), "-i a.toml --sim=b.toml"),
        ];
        for (inventory, shape, expected) in cases {
            let named = |name: &str| (!name.is_empty()).then(|| PathBuf::from(name));
            let flags = ReplFlags {
                cluster: ClusterFlags {
                    becomes: false,
                    inventory: inventory.and_then(named),
                    sim: shape.map(named),
                },
                ..ReplFlags::default()
            };
            assert_eq!(name_cluster(&flags, true).join(" "), expected);
            assert_eq!(write_again(&flags, true).join(" "), expected);
        }
    }
}
