//! `quorate init`: finds out which systems run on some hosts, and how they are installed.

mod health_check;
mod write;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;

use futures_util::stream::{self, StreamExt};

use super::ConnectionOptions;
use super::host_units::HostUnits;
use super::preflight::SUDO_LIMIT;
use crate::check::UnitDefinition;
use crate::check::conventions::DETECTED_SETTINGS;
use crate::evaluate::{Reply, error_summary};
use crate::inventory::{Inventory, NodeName, NodeSet};
use crate::library::{SURVEY_PROGRAM, stdlib_names};
use crate::plan::{DEFAULT_FAN_OUT, Plan};
use crate::project::{Project, ProjectError};
use crate::run::Inspector;
use crate::transport::{SshTransport, SystemClock, Terminal};
use crate::value::{CommandLine, Privilege, Value};

/// With the name of a group: a detected line that puts another host into it.
const OTHER: &str = "other.";

const UNKNOWN_UNIT: &str = "a server is running in an unrecognised systemd unit or container; add its group and `unit` setting to the inventory by hand";

/// What was found on all hosts.
#[derive(Default)]
pub(crate) struct Discovery {
    pub unreachable: NodeSet,
    root: NodeSet,
    hosts: BTreeMap<NodeName, Host>,
    groups: BTreeMap<String, NodeSet>,
    systems: BTreeMap<String, System>,
    /// What could not be determined, and on which hosts.
    notes: BTreeMap<String, NodeSet>,
    /// What an operator should know about the units, and on which hosts.
    pub units: BTreeMap<String, NodeSet>,
    /// The applications that no module knows, by their units.
    applications: BTreeMap<String, NodeSet>,
    /// Their `works` commands.
    health_checks: BTreeMap<String, String>,
}

#[derive(Default)]
struct Host {
    /// The lines of the survey.
    facts: BTreeSet<(String, String)>,
    aliases: BTreeSet<String>,
    variables: BTreeMap<String, String>,
}

#[derive(Default)]
struct System {
    nodes: NodeSet,
    /// The values that differ from the defaults.
    settings: BTreeMap<String, BTreeMap<NodeName, toml::Value>>,
    /// The secret settings that it needs.
    secrets: BTreeSet<String>,
    /// The names and addresses of the members that its configuration lists.
    members: BTreeSet<String>,
    /// Other hosts that it works with, by name or address, each with its group.
    others: BTreeSet<(String, String)>,
}

impl Host {
    fn all<'h>(&'h self, key: &'h str) -> impl Iterator<Item = &'h str> {
        self.facts
            .iter()
            .filter(move |(known, _)| known == key)
            .map(|(_, value)| value.as_str())
    }
}

fn pairs(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let pairs = text.lines().filter_map(|line| line.trim().split_once('='));
    pairs.filter(|(_, value)| !value.is_empty() && !value.contains(char::is_control))
}

impl Project {
    /// Looks at the project's hosts. `own_modules` are the user's modules beside `file`, the future inventory.
    pub(crate) fn discover(
        &mut self,
        own_modules: &[String],
        file: &Path,
        connection: &ConnectionOptions,
    ) -> Result<Discovery, ProjectError> {
        let mut modules: BTreeSet<&str> = own_modules.iter().map(String::as_str).collect();
        modules.extend(stdlib_names().map(|name| -> &str { name }));
        let text: String = modules.iter().flat_map(|module| ["use ", module, "\n"]).collect();
        let problems = self.check_named(file, "init", &text)?;
        let program = self
            .program()
            .filter(|_| !problems.has_errors())
            .cloned()
            .ok_or_else(|| ProjectError::Given(self.render_plain(&problems)))?;
        let mut plan = Plan::of_nothing(program, self.inventory.clone());
        connection.visit(&self.inventory, &Terminal::new(None), async |transport| {
            let mut found = Discovery::default();
            found.find_logins(&plan, transport).await;
            Arc::make_mut(&mut plan.inventory).installation.root = found.root.clone();
            found.find_systems(&plan, &modules, transport).await;
            found.match_members(&plan.inventory);
            found.find_other_units(&plan, transport).await;
            found
        })
    }
}

impl Discovery {
    fn note(&mut self, text: String, node: &NodeName) {
        self.notes.entry(text).or_default().insert(node.clone());
    }

    async fn find_logins(&mut self, plan: &Plan, transport: &SshTransport) {
        let logins: Vec<_> = Inspector::with(plan, transport, &SystemClock::new(), async |inspector| {
            let logins = plan.inventory.nodes().map(async |node| {
                let login = match inspector
                    .probe(&node.name, CommandLine::from_quoted("id -u"), false)
                    .await
                {
                    Reply::Silent(why) => Login::Unreachable(why),
                    Reply::Ran { output, .. } if output.trim() == "0" => Login::Root,
                    Reply::Ran { .. } => transport
                        .why_not_root(&node.name, &[], SUDO_LIMIT)
                        .await
                        .map_or(Login::Sudo, Login::Unprivileged),
                };
                (&node.name, login)
            });
            stream::iter(logins).buffered(DEFAULT_FAN_OUT).collect().await
        })
        .await;
        for (node, login) in logins {
            self.hosts.insert(node.clone(), Host::default());
            match login {
                Login::Root => {}
                Login::Sudo => self.root.insert(node.clone()),
                Login::Unprivileged(why) => self.note(
                    format!("the ssh user cannot become root, so settings may be missing: {why}"),
                    node,
                ),
                Login::Unreachable(why) => {
                    self.unreachable.insert(node.clone());
                    self.note(
                        format!("not added to any group because the host is unreachable: {why}"),
                        node,
                    );
                }
            }
        }
    }

    async fn find_systems(&mut self, plan: &Plan, modules: &BTreeSet<&str>, transport: &SshTransport) {
        let answers: Vec<_> = Inspector::with(plan, transport, &SystemClock::new(), async |inspector| {
            let nodes = self.hosts.keys().filter(|node| !self.unreachable.contains(node));
            let answers = nodes.map(async |node| {
                let privilege = if self.root.contains(node) {
                    Privilege::RootWherePermitted
                } else {
                    Privilege::Login
                };
                let survey = inspector
                    .probe(
                        node,
                        CommandLine::from_quoted(SURVEY_PROGRAM).with_privilege(privilege),
                        false,
                    )
                    .await;
                let mut detected = Vec::new();
                for module in modules {
                    detected.push((*module, inspector.fact(module, DETECTED_SETTINGS, node).await));
                }
                (node.clone(), survey, detected)
            });
            stream::iter(answers).buffered(DEFAULT_FAN_OUT).collect().await
        })
        .await;
        for (node, survey, detected) in answers {
            match survey {
                Reply::Ran {
                    status,
                    output,
                    errors,
                } => {
                    if status != 0 {
                        self.note(
                            format!(
                                "the systemd units could not be listed{}",
                                error_summary(&errors, "")
                            ),
                            &node,
                        );
                    }
                    let facts = pairs(&output)
                        .map(|(key, value)| (key.to_owned(), value.trim_end_matches(".service").to_owned()));
                    self.hosts.entry(node.clone()).or_default().facts = facts.collect();
                }
                Reply::Silent(why) => {
                    self.note(format!("the systemd units could not be listed: {why}"), &node)
                }
            }
            for (module, value) in detected {
                let text = match value {
                    Some(Value::Unknown(why)) => format!("note=the detection failed: {why}"),
                    value => value.map(|value| value.to_string()).unwrap_or_default(),
                };
                let units = plan
                    .program
                    .settings
                    .units
                    .iter()
                    .filter(|unit| unit.module == module);
                let managed: String = units
                    .map(|unit| describe_unit(plan, unit, &self.hosts[&node], &text))
                    .collect();
                self.add_lines(plan, module, &node, &(managed + &text));
            }
        }
    }

    async fn find_other_units(&mut self, plan: &Plan, transport: &SshTransport) {
        let found: Vec<_> = Inspector::with(plan, transport, &SystemClock::new(), async |inspector| {
            let nodes = self.hosts.keys().filter(|node| !self.unreachable.contains(node));
            let found = nodes.map(async |node| {
                let is_guarded = |unit: &UnitDefinition| {
                    self.systems
                        .get(&unit.module)
                        .is_some_and(|it| it.nodes.contains(node))
                };
                (
                    node.clone(),
                    HostUnits::read(plan, inspector, node, is_guarded).await,
                )
            });
            stream::iter(found).buffered(DEFAULT_FAN_OUT).collect().await
        })
        .await;
        for (node, units) in &found {
            for unit in units
                .unguarded
                .iter()
                .filter(|it| plan.program.settings.may_serve_clients(it))
            {
                self.applications
                    .entry(unit.clone())
                    .or_default()
                    .insert(node.clone());
            }
        }
        // A table needs a plain unit of the system.
        self.applications
            .retain(|unit, nodes| nodes.len() > 1 && !unit.contains(['/', '\\']));
        self.health_checks = Inspector::with(plan, transport, &SystemClock::new(), async |inspector| {
            let find = async |unit: &str, nodes: &NodeSet| {
                let hosts = found.iter().filter(|(node, _)| nodes.contains(node));
                let ports = hosts.map(|(_, it)| it.state.tcp_ports_of(unit));
                let shared = ports.reduce(|one, other| &one & &other).unwrap_or_default();
                health_check::find_health_check(inspector, unit, nodes, &shared).await
            };
            let mut checks = BTreeMap::new();
            for (unit, nodes) in &self.applications {
                checks.extend(find(unit, nodes).await.map(|it| (unit.clone(), it)));
            }
            checks
        })
        .await;
        for (node, mut units) in found {
            units.unguarded.retain(|it| !self.applications.contains_key(it));
            for text in units.describe() {
                self.units.entry(text).or_default().insert(node.clone());
            }
        }
    }

    /// Takes in what was found about one system on one host. A later line replaces an earlier one.
    fn add_lines(&mut self, plan: &Plan, module: &str, node: &NodeName, text: &str) {
        let has_budget = plan
            .program
            .all_services()
            .iter()
            .any(|it| it.module == module && it.budget.is_some());
        let is_system = has_budget || plan.program.settings.of_module(module).next().is_some();
        let mut system = self.systems.remove(module).unwrap_or_default();
        let vetoed: Vec<&str> = pairs(text)
            .filter(|(key, _)| *key == "not-group")
            .map(|(_, group)| group)
            .collect();
        let is_member = pairs(text).any(|(key, group)| key == "group" && !vetoed.contains(&group));
        for (key, value) in pairs(text) {
            let host = self.hosts.entry(node.clone()).or_default();
            match (key, key.strip_prefix("variable.")) {
                ("note", _) => self.note(format!("{module}: {value}"), node),
                ("group" | "not-group", _) if vetoed.contains(&value) => {}
                _ if !is_member && !vetoed.is_empty() => {}
                _ if !is_member => self.note(format!("{module}: {UNKNOWN_UNIT}"), node),
                ("group", _) => {
                    self.groups
                        .entry(value.to_owned())
                        .or_default()
                        .insert(node.clone());
                    system.nodes.insert(node.clone());
                }
                _ if key.starts_with(OTHER) && value == "-" => {
                    self.groups.entry(key[OTHER.len()..].to_owned()).or_default();
                }
                _ if key.starts_with(OTHER) => {
                    system
                        .others
                        .insert((value.to_owned(), key[OTHER.len()..].to_owned()));
                }
                ("member", _) => drop(system.members.insert(value.to_owned())),
                ("secret", _) => drop(system.secrets.insert(value.to_owned())),
                ("alias", _) => drop(host.facts.insert(("name".to_owned(), value.to_owned()))),
                (_, Some(name)) => drop(host.variables.insert(name.to_owned(), value.to_owned())),
                _ => match plan
                    .program
                    .settings
                    .own(module, key)
                    .and_then(|setting| Some((setting, write::to_toml(value, &setting.kind)?)))
                {
                    Some((setting, written)) => {
                        let values = system.settings.entry(key.to_owned()).or_default();
                        // Beside a container even the default unit counts: it says that systemd manages the container.
                        let has_container = key.strip_suffix("unit").is_some_and(|prefix| {
                            pairs(text).any(|(other, _)| other.strip_suffix("container") == Some(prefix))
                        });
                        match setting.default.to_string() == value && !has_container {
                            true => values.remove(node),
                            false => values.insert(node.clone(), written),
                        };
                    }
                    None => self.note(format!("{module}: `{key}` could not be determined"), node),
                },
            }
        }
        if is_system && !system.nodes.is_empty() {
            self.systems.insert(module.to_owned(), system);
        }
    }

    /// Gives hosts the names by which their systems know them, and notes the members that belong to no host.
    fn match_members(&mut self, inventory: &Inventory) {
        let mut owners: BTreeMap<String, NodeSet> = BTreeMap::new();
        for (node, host) in &self.hosts {
            // An address that no configuration mentions may float between the hosts.
            let is_needed = |address: &&str| {
                let mut systems = self.systems.values().filter(|system| system.nodes.contains(node));
                if host.all("further-address").any(|further| further == *address) {
                    return systems.any(|system| system.members.contains(*address));
                }
                systems.any(|system| system.members.is_empty() || system.members.contains(*address))
                    || self
                        .systems
                        .values()
                        .flat_map(|it| &it.others)
                        .any(|(name, _)| name == address)
            };
            for name in host.all("name").chain(host.all("address").filter(is_needed)) {
                owners.entry(name.to_owned()).or_default().insert(node.clone());
            }
        }
        for (name, nodes) in &owners {
            if let (Some(node), 1, None) = (nodes.first(), nodes.len(), inventory.find(name)) {
                self.hosts
                    .entry(node.clone())
                    .or_default()
                    .aliases
                    .insert(name.clone());
            }
        }
        for (module, system) in &self.systems {
            let is_known = |name: &str| {
                let is_local = name
                    .parse::<std::net::IpAddr>()
                    .is_ok_and(|ip| ip.is_loopback() || ip.is_unspecified());
                let node = inventory
                    .find(name)
                    .or_else(|| owners.get(name)?.first().cloned());
                is_local || name == "localhost" || node.is_some_and(|node| system.nodes.contains(&node))
            };
            let members = system.members.iter().map(String::as_str);
            let mut others: Vec<&str> = members.filter(|name| !is_known(name)).collect();
            for (name, group) in &system.others {
                let owner = owners
                    .get(name)
                    .filter(|it| it.len() == 1)
                    .and_then(NodeSet::first);
                match inventory.find(name).or(owner.cloned()) {
                    Some(node) => self.groups.entry(group.clone()).or_default().insert(node),
                    None => others.push(name),
                }
            }
            if !others.is_empty() {
                self.notes.insert(
                    format!(
                        "{module} reports additional members: {}; add their hosts to the inventory",
                        others.join(", ")
                    ),
                    NodeSet::default(),
                );
            }
        }
    }
}

enum Login {
    Root,
    Sudo,
    Unprivileged(String),
    Unreachable(String),
}

/// How a host manages a service, in the form of a module's detection.
fn describe_unit(plan: &Plan, unit: &UnitDefinition, host: &Host, detected: &str) -> String {
    let containers = ["docker", "podman"]
        .into_iter()
        .flat_map(|engine| host.all(engine).map(move |name| (engine, name)));
    let containers: Vec<(&str, &str)> = containers.filter(|(_, name)| unit.is_container(name)).collect();
    // kolla-ansible and `podman generate systemd` name a unit after its container.
    let runs_container = |found: &str| {
        containers.iter().any(|(_, name)| {
            [format!("kolla-{name}-container"), format!("container-{name}")]
                .iter()
                .any(|it| it == found)
        })
    };
    let units: Vec<&str> = host
        .all("unit")
        .filter(|found| unit.is_unit(found) || runs_container(found))
        .collect();
    let Some(service) = plan
        .program
        .service(&unit.module, &unit.service)
        .filter(|_| units.len() + containers.len() > 0)
    else {
        return String::new();
    };
    let mut lines = vec![format!("group={}", service.group)];
    let mut names: Vec<&str> = containers.iter().map(|(_, name)| *name).collect();
    // The module's own pattern covers its instances, also those that are added later.
    let is_default = units.is_empty() || unit.names[0].contains('*');
    if names.len() <= 1 && !is_default {
        names.clone_from(&units);
    }
    if names.len() > 1 && !pairs(detected).any(|(key, _)| key == unit.setting("unit")) {
        lines.push(format!(
            "note={} could be any of {}; check the settings `{}` and `{}`",
            unit.service,
            names.join(", "),
            unit.setting("unit"),
            unit.setting("container")
        ));
    }
    if let ([name], false) = (&units[..], is_default) {
        lines.push(format!("{}={name}", unit.setting("unit")));
    }
    if let [(engine, name)] = containers[..] {
        lines.extend([
            format!("{}={name}", unit.setting("container")),
            format!("engine={engine}"),
        ]);
    }
    lines.join("\n") + "\n"
}
