//! What `resume` says about a run that this version of quorate cannot replay.

use super::catch_up::{LOCALLY_RUNS_AGAIN, has_local_change, write_repetition};
use super::interrupted::Interrupted;
use crate::inventory::{ALL_NODES, NodeSet};
use crate::journal::{FanOut, Opening};
use crate::report::{Ledger, NodeState, Paint, draw_open, ledger_of, neutralise_text};
use crate::value::quote;

/// How far a run has come with the blocks that name each host.
#[derive(Default)]
struct Hosts {
    /// Those on which a block has not ended well.
    remaining: NodeSet,
    finished: NodeSet,
}

impl Hosts {
    fn of(ledger: &Ledger) -> Hosts {
        let mut hosts = Hosts::default();
        let sets = ledger.sets.iter().filter(|set| set.mode != FanOut::Any);
        for (state, nodes) in sets.flat_map(|set| set.by_state()) {
            match state {
                NodeState::Done | NodeState::Skipped => hosts.finished.insert_all(&nodes),
                _ => hosts.remaining.insert_all(&nodes),
            }
        }
        hosts.finished = hosts.finished.difference(&hosts.remaining);
        hosts
    }

    fn is_half_done(&self) -> bool {
        !self.remaining.is_empty() && !self.finished.is_empty()
    }

    /// The hosts for the command that goes on.
    fn select(&self, opening: &Opening) -> Option<String> {
        if !opening.subcommand.is_empty() {
            return (!self.remaining.is_empty()).then(|| self.remaining.to_string());
        }
        if !self.is_half_done() {
            return opening.limit.clone();
        }
        // The journal knows only the blocks that the run has reached, so a list of the remaining hosts could lack some.
        let mut limit = opening.limit.clone().unwrap_or_else(|| ALL_NODES.to_owned());
        for host in &self.finished {
            limit += &format!("!{host}");
        }
        Some(limit)
    }
}

impl Interrupted {
    /// What the run has left open, and how to finish its work.
    pub(crate) fn describe_other_revision(&self) -> String {
        let account = &self.account;
        let Opening { run, version, .. } = &account.opening;
        let hosts = Hosts::of(&ledger_of(account));
        let selected = hosts.select(&account.opening);
        let command = write_repetition(account, selected.as_deref(), &self.write_options());
        let command =
            command.unwrap_or_else(|| format!("the same `quorate {}`", account.opening.subcommand.join(" ")));
        let mut text = format!(
            "error: run {run} was started by quorate {version}, whose steps this version cannot replay; no host was contacted\n"
        );
        text += &draw_open(account, Paint { coloured: false });
        text +=
            &format!("\nfinish it with quorate {version}. Or settle what is open, and run:\n  {command}\n");
        let finished = &hosts.finished;
        if hosts.is_half_done() {
            text += &format!("that leaves out {finished}, also in any block that the run has not reached\n");
        } else if !finished.is_empty() {
            text += &format!(
                "that repeats the work on {finished}; remove the finished steps from the runbook first\n"
            );
        }
        if has_local_change(account) {
            text += &format!("{LOCALLY_RUNS_AGAIN}\n");
        }
        neutralise_text(&text)
    }

    /// The options with which the run has reached its hosts, or done without them. Each follows a blank.
    fn write_options(&self) -> String {
        let opening = self.opening();
        let mut options = format!(" -i {}", quote(&opening.inventory_file));
        if let Some(file) = &opening.ssh_config {
            options += &format!(" --ssh-config {}", quote(file));
        }
        if self.became_root() {
            options += " --become";
        }
        for (host, why) in opening.without.iter().chain(self.without_of_resumes()) {
            options += &format!(" --without {}", quote(&format!("{host}={why}")));
        }
        options
    }
}
