//! The inventory's settings, secrets and `become` in a script. `runtime/shell/installation.sh` uses these tables.

use std::collections::BTreeMap;

use super::expander::Expander;
use super::guards::encode::{awk_string, encode_value};
use super::guards::function::Function;
use super::guards::scope::Scope;
use super::steps::lines::{function, single};
use super::steps::word::Word;
use crate::check::Setting;
use crate::diagnostic::Spanned;
use crate::inventory::{NodeName, NodeSet, SecretSource};
use crate::syntax::{Expression, Template};
use crate::value::receive_secret;

/// Stands before a command that `ansible_become` covers.
const MODULE_MARK: &str = "%module ";

/// A `case` on `subject`, in which patterns with the same body share a row.
fn case(subject: &str, rows: impl IntoIterator<Item = (String, String)>, otherwise: &str) -> Vec<String> {
    let mut patterns: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (pattern, body) in rows {
        patterns.entry(body).or_default().push(pattern);
    }
    let mut lines = vec![format!("case {subject} in")];
    lines.extend(
        patterns
            .iter()
            .map(|(body, patterns)| format!("{}) {body} ;;", patterns.join(" | "))),
    );
    lines.extend([format!("*) {otherwise} ;;"), "esac".to_owned()]);
    lines
}

impl Expander<'_> {
    fn needs_module_mark(&self, module: &str, template: &Template) -> bool {
        !self.plan.inventory.installation.root_for_modules.is_empty()
            && self.plan.program.is_module_command(module, template)
    }

    /// Marks the command of a step if `ansible_become` covers it.
    pub fn mark_word(&self, module: &str, template: &Template, mut word: Word) -> Word {
        if self.needs_module_mark(module, template) {
            match word.text.starts_with(['"', '\'']) {
                true => word.text.insert_str(1, MODULE_MARK),
                false => word.text.insert_str(0, &single(MODULE_MARK)),
            }
        }
        word
    }

    /// The same for the awk code of a probe.
    pub fn mark_probe(&self, scope: &Scope, written: &Spanned<Expression>, code: String) -> String {
        match &written.node {
            Expression::Text(template) if self.needs_module_mark(&scope.module, template) => {
                format!("with_marker({}, {code})", awk_string(MODULE_MARK))
            }
            _ => code,
        }
    }

    /// Awk code for a setting that differs between nodes.
    pub fn setting_code(&mut self, setting: &Setting) -> String {
        let mut table = Function::new(&self.functions.name("setting", ""));
        let no_node = crate::messages::needs_node(&format!("`${}`", setting.name));
        table.line(format!(
            "if (place == \"\" || place == \"@\") return {}",
            awk_string(&format!("!f{no_node}"))
        ));
        for (node, value) in &setting.by_node {
            table.line(format!(
                "if (place == {}) return {}",
                awk_string(node.as_str()),
                awk_string(&encode_value(value))
            ));
        }
        table.line(format!("return {}", awk_string(&encode_value(&setting.common))));
        format!("{}(place)", self.functions.add_helper(table))
    }

    /// Shell code for the same, as words of a command.
    pub fn setting_words(&mut self, setting: &Setting) -> String {
        let key = format!("setting {}.{}", setting.module, setting.name);
        let name = self.functions.known(&key).unwrap_or_else(|| {
            let name = self
                .names
                .take(&format!("setting_{}", setting.name.replace('/', "_")));
            self.functions.remember(&key, &name);
            let print = |value: &crate::value::Value| format!("printf %s {}", single(&value.command_words()));
            let rows = setting
                .by_node
                .iter()
                .map(|(node, value)| (node.to_string(), print(value)));
            let about = format!(
                "Prints `{}` of {} for the current node.",
                setting.name, setting.module
            );
            self.shell_functions.push(function(
                &about,
                &name,
                case("$node", rows, &print(&setting.common)),
            ));
            name
        });
        format!("$({name})")
    }

    pub fn installation_tables(&self) -> Vec<Vec<String>> {
        let installation = &self.plan.inventory.installation;
        let is_in = |nodes: &NodeSet| {
            case(
                "$1",
                nodes.iter().map(|node| (node.to_string(), "return 0".to_owned())),
                "return 1",
            )
        };
        let mut tables = vec![
            function(
                "Whether all commands on a node run as root.",
                "becomes_root",
                is_in(&installation.root),
            ),
            function(
                "Whether the commands of standard modules do.",
                "modules_become_root",
                is_in(&installation.root_for_modules),
            ),
            self.unit_table(),
        ];
        tables.extend(self.secret_tables());
        tables
    }

    fn node_names(&self) -> impl Iterator<Item = &NodeName> {
        self.plan.inventory.nodes().map(|node| &node.name)
    }

    fn unit_table(&self) -> Vec<String> {
        let (settings, mut rows) = (&self.plan.program.settings, Vec::new());
        for (service, name) in &self.services {
            let Some(unit) = settings.unit(&service.module, &service.name) else {
                continue;
            };
            for node in self.node_names() {
                let limit = settings
                    .start_limit(unit, Some(node))
                    .map(|limit| self.options.timeout.map_or(limit, |timeout| timeout.max(limit)));
                let limit = limit.map_or("$act_limit".to_owned(), |limit| {
                    limit.as_secs().max(1).to_string()
                });
                let peers = if unit.waits_for_peers {
                    ",waits-for-peers"
                } else {
                    ""
                };
                let container = if self.plan.is_container(service, node) {
                    ",container"
                } else {
                    ""
                };
                rows.push((
                    format!("{name}.{node}"),
                    format!("unit_options={limit}{peers}{container}"),
                ));
            }
        }
        let about = "Sets $unit_options to the time limit of a service on the current node, and its traits.";
        function(
            about,
            "about_unit",
            case("$1.$node", rows, "unit_options=$act_limit"),
        )
    }

    /// The script reads the secrets when it starts, and contains only where they come from.
    fn secret_tables(&self) -> [Vec<String>; 3] {
        let modules: Vec<&str> = self
            .plan
            .compared_services()
            .iter()
            .map(|service| service.module.as_str())
            .collect();
        let is_needed =
            |system: &str| modules.contains(&system) || !self.plan.program.bystanders.contains(system);
        let (mut sources, mut read, mut hide, mut rows) = (Vec::new(), Vec::new(), Vec::new(), Vec::new());
        for node in self.node_names() {
            let mut calls = Vec::new();
            for secret in self.plan.inventory.installation.secrets(node) {
                let print = match secret.source {
                    SecretSource::Command(command) => Some(format!("sh -c {}", single(command))),
                    SecretSource::Environment(name) => Some(format!("printenv {name}")),
                    SecretSource::File(file) => Some(match file.strip_prefix("~/") {
                        Some(rest) => format!("cat \"$HOME\"/{}", single(rest)),
                        None => format!("cat -- {}", single(file)),
                    }),
                    SecretSource::NodeFile(_) => None,
                };
                let mut call = format!(
                    "pass_secret {} {}",
                    secret.variable(),
                    single(&receive_secret(&secret))
                );
                if let Some(print) = print {
                    let number = sources
                        .iter()
                        .position(|known| *known == print)
                        .unwrap_or(sources.len());
                    let line = format!(
                        "read_setting {} {} {print}",
                        single(secret.setting),
                        single(secret.system)
                    );
                    if number == sources.len() {
                        // A system that merely shares the hosts must not hold the script up.
                        let otherwise = if is_needed(secret.system) {
                            "return 1"
                        } else {
                            "kind=''"
                        };
                        read.extend([
                            format!("{line} || {otherwise}"),
                            format!("secret_value_{number}=$secret_line"),
                        ]);
                        hide.push(format!("hide \"${{secret_value_{number}-}}\""));
                        sources.push(print);
                    }
                    call.push_str(&format!(" \"${{secret_value_{number}-}}\""));
                }
                calls.push(call);
            }
            rows.extend((!calls.is_empty()).then(|| (node.to_string(), calls.join("; "))));
        }
        read.push("return 0".to_owned());
        hide.push("return 0".to_owned());
        [
            function("Reads the secret settings.", "read_secret_settings", read),
            function(
                "Removes them from the output of a host.",
                "hide_secret_settings",
                hide,
            ),
            function(
                "Passes those of a node that $command refers to.",
                "pass_secrets",
                case("$1", rows, "return 0"),
            ),
        ]
    }
}
