use std::collections::BTreeSet;

use super::lines::{function, single};
use crate::expand::expander::Expander;
use crate::inventory::Login;

/// Functions of the shell that are written for one runbook: what the library asks about it.
impl Expander<'_> {
    /// The nodes of the groups as the inventory has them.
    pub fn groups_function(&self) -> Vec<String> {
        let mut groups: BTreeSet<&str> = self
            .services
            .iter()
            .map(|(service, _)| service.group.as_str())
            .collect();
        for (service, _) in &self.services {
            let owners = crate::plan::unit_owners(&self.plan.program, service);
            groups.extend(owners.iter().map(|it| it.group.as_str()));
        }
        groups.extend(self.changing.iter().map(String::as_str));
        if groups.is_empty() {
            return Vec::new();
        }
        let mut lines = vec!["case $1 in".to_owned()];
        for name in groups {
            let nodes: Vec<String> = match self.plan.inventory.group(name) {
                Some(nodes) => nodes.iter().map(ToString::to_string).collect(),
                None => Vec::new(),
            };
            lines.push(format!("{name}) nodes={} ;;", single(&nodes.join(" "))));
        }
        lines.push("*) nodes='' ;;".to_owned());
        lines.push("esac".to_owned());
        function(
            "The nodes of a group, as the inventory has them.",
            "first_nodes_of",
            lines,
        )
    }

    /// Functions that call one of several by name, so that none is called in a hidden way.
    pub fn dispatchers(&self) -> Vec<Vec<String>> {
        let mut texts = Vec::new();
        if !self.services.is_empty() {
            let mut lines = vec!["case $1 in".to_owned()];
            lines.extend(self.service_rows.iter().cloned());
            lines.push("esac".to_owned());
            texts.push(function(
                "The name and group of a service.",
                "about_service",
                lines,
            ));
            let mut lines = vec!["case $1 in".to_owned()];
            lines.extend(self.budget_rows.iter().cloned());
            lines.extend(["*) budget='' fact='' ;;", "esac"].map(str::to_owned));
            texts.push(function(
                "What a service may lose, and the fact that lists its members.",
                "about_budget",
                lines,
            ));
            for hook in [
                "may_go",
                "may_still_go",
                "needs_of",
                "still_works",
                "hook_after_stop",
                "hook_after_start",
            ] {
                let calls = self
                    .hooks
                    .iter()
                    .filter(|(kind, _)| *kind == hook)
                    .map(|(_, name)| (name.as_str(), format!("{hook}_{name}")))
                    .collect();
                texts.push(dispatcher(
                    "Calls this function of a service, if it has one.",
                    hook,
                    calls,
                ));
            }
        }
        texts.extend(self.service_tables());
        let calls = self.turns.iter().map(|name| match name.starts_with("do_") {
            true => (name.as_str(), name.clone()),
            false => (name.as_str(), format!("shift && {name} \"$@\"")),
        });
        texts.push(dispatcher(
            "Runs the body of an `on` on the current node.",
            "run_turn",
            calls.collect(),
        ));
        let calls = self.cleanups.iter().map(|name| (name.as_str(), name.clone()));
        texts.push(dispatcher(
            "Runs an `undo` or `finally`.",
            "run_cleanup",
            calls.collect(),
        ));
        let mut rows = vec!["case $1 in".to_owned()];
        rows.extend(self.undo_rows.iter().cloned());
        rows.extend(["*) undo_question='' ;;", "esac"].map(str::to_owned));
        texts.push(function(
            "The question before an `undo`, and its steps in words.",
            "about_undo",
            rows,
        ));
        let calls = self
            .domains
            .iter()
            .map(|name| (name.as_str(), format!("{name} \"$2\"")))
            .collect();
        texts.push(dispatcher("The failure domain of a node.", "domain_by", calls));
        texts
    }

    /// What is overridden, and why.
    pub fn overrides_function(&self) -> Vec<String> {
        let mut lines = vec!["case \"$1@$node\" in".to_owned()];
        for (name, node, why) in &self.options.overrides {
            let pattern = match node {
                Some(node) => format!("{name}@{node}"),
                None => format!("{name}@*"),
            };
            lines.push(format!("{pattern}) override={} ;;", single(why)));
        }
        lines.push("*) return 1 ;;".to_owned());
        lines.push("esac".to_owned());
        function(
            "Whether a guard or finding is overridden on $node, and why.",
            "override_of",
            lines,
        )
    }

    /// What commands find in their environment on a node: it stands before the command.
    pub fn environment_function(&mut self) -> Vec<String> {
        let mut lines = vec!["case $1 in".to_owned()];
        let inventory = &self.plan.inventory;
        // Simulated hosts get no environment.
        let nodes = inventory.nodes().filter(|_| !inventory.is_simulated);
        for node in nodes.filter(|node| !node.environment.is_empty()) {
            let before = self.environment_word(node);
            lines.push(format!("{}) command={before}$2 ;;", node.name));
        }
        lines.push("*) return 1 ;;".to_owned());
        lines.push("esac".to_owned());
        function(
            "Adds the environment of a node to a command: sets $command.",
            "add_environment",
            lines,
        )
    }

    /// What the client is called with for a node: what the inventory says of its login, and the command.
    pub fn log_in_function(&mut self) -> Vec<String> {
        let inventory = &self.plan.inventory;
        let config = self.options.ssh_config.as_ref().or(inventory.ssh.config.as_ref());
        let config = config.into_iter().flat_map(|file| ["-F", file.as_str()]);
        let config: Vec<&str> = config.collect();
        let mut lines = vec!["case $1 in".to_owned()];
        for node in inventory.nodes() {
            let login = &node.login;
            if let Some(why) = &login.refusal {
                let why = super::word::quoted(&inventory.secrets().masked(why.clone()));
                lines.push(format!(
                    "{}) echo {why} >\"$answer.log\" && return 255 ;;",
                    node.name
                ));
                continue;
            }
            if node.address.is_none() && *login == Login::default() {
                continue;
            }
            let port = login.port.map(|port| port.to_string());
            let mut words = config.clone();
            for (option, value) in [("-p", &port), ("-l", &login.user), ("-i", &login.identity)] {
                words.extend(value.iter().flat_map(|value| [option, value.as_str()]));
            }
            let mut words: Vec<String> = words.into_iter().map(super::word::quoted).collect();
            words.extend(login.arguments.iter().map(|it| self.ssh_argument(&node.name, it)));
            words.extend(
                ["--", node.address.as_deref().unwrap_or(node.name.as_str())].map(super::word::quoted),
            );
            lines.push(format!("{}) client {} \"$2\" ;;", node.name, words.join(" ")));
        }
        let words: Vec<String> = config.into_iter().map(super::word::quoted).collect();
        let usual: String = words.iter().map(|word| format!("{word} ")).collect();
        lines.push(format!("*) client {usual}\"$1\" \"$2\" ;;"));
        lines.push("esac".to_owned());
        function("Logs in to a node and runs a command there.", "log_in", lines)
    }
}

/// Takes the script's secrets out of what hosts print.
pub(crate) fn secrets_function(secrets: &[String]) -> Vec<String> {
    let mut lines: Vec<String> = secrets.iter().map(|name| format!("hide \"${name}\"")).collect();
    if lines.is_empty() {
        lines.push(":".to_owned());
    }
    function(
        "Removes the script's secrets from the output of a host.",
        "hide_secrets",
        lines,
    )
}

fn dispatcher(about: &str, name: &str, calls: Vec<(&str, String)>) -> Vec<String> {
    let mut lines = vec!["case $1 in".to_owned()];
    lines.extend(calls.into_iter().map(|(name, call)| format!("{name}) {call} ;;")));
    lines.push("*) return 0 ;;".to_owned());
    lines.push("esac".to_owned());
    function(about, name, lines)
}
