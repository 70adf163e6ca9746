//! Whether the inventory fits the hosts: sudo, units, clients and passwords. A run checks this before its first change.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::future::join;
use futures_util::stream::{self, StreamExt};
use serde::Serialize;

use crate::check::UnitDefinition;
use crate::check::conventions::SETTINGS_WORK;
use crate::diagnostic::Span;
use crate::evaluate::{Reply, error_summary};
use crate::inventory::{NodeName, NodeSet, SecretSource};
use crate::journal::{RunFailure, RunFailureKind};
use crate::library::{SERVER_UNIT_PROGRAM, UnitState};
use crate::plan::{
    DEFAULT_FAN_OUT, Forecast, INSTALLATION, Plan, PlannedChange, ServiceTarget, UnlistedService, forecast,
};
use crate::run::{Inspector, Overrides, RunOptions};
use crate::syntax::ServiceAction;
use crate::transport::{SshTransport, SystemClock};
use crate::value::{CommandKind, CommandLine, Truth, quote};
pub(super) const SUDO_LIMIT: Duration = Duration::from_secs(30);
/// Exits with 0 if the login may manage services, with 2 if only polkit can tell, and with 1 if not. A `systemctl`
/// elsewhere in the path is the site's own wrapper.
const MAY_MANAGE: &str = r#"[ "$(id -u)" != 0 ] && [ -d /run/systemd/system ] || exit 0
case $(command -v systemctl) in /usr/bin/* | /bin/*) ;; *) exit 0 ;; esac
! command -v pkcheck >/dev/null || exit 2; exit 1"#;

/// Something in the inventory that does not fit some hosts.
#[derive(Debug, Serialize)]
pub(crate) struct Fault {
    pub nodes: Vec<NodeName>,
    pub message: String,
}

impl std::fmt::Display for Fault {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(
            out,
            "{}: {}",
            self.nodes.iter().cloned().collect::<NodeSet>(),
            self.message
        )
    }
}

/// Why a run must not begin.
pub(super) async fn check_installation(
    plan: &Plan,
    options: &RunOptions,
    transport: &SshTransport,
) -> Option<RunFailure> {
    if plan.acting().is_none()
        || (plan.program.settings.all.is_empty()
            && !plan.inventory.installation.uses_root()
            && !plan.program.loads_standard("systemd"))
    {
        return None;
    }
    let mut work = forecast(plan, options.limit.as_ref());
    let is_checked = |node: &NodeName| !Overrides(&options.overrides).allows(INSTALLATION, Some(node));
    let is_suggested = |change: &PlannedChange| {
        change
            .service
            .as_ref()
            .is_some_and(|(it, _)| plan.program.suggested.contains(&it.service.module))
    };
    work.changes
        .retain(|change| is_checked(&change.node) && !is_suggested(change));
    work.root_commands.retain(|(node, _)| is_checked(node));
    work.unlisted.retain(|unlisted| is_checked(&unlisted.node));
    let faults: Vec<String> = find_faults(plan, &work, transport)
        .await
        .iter()
        .map(Fault::to_string)
        .collect();
    (!faults.is_empty()).then(|| RunFailure {
        kind: RunFailureKind::Refused,
        message: format!("the inventory does not match the hosts, so nothing was changed:\n{}", faults.join("\n")),
        help: Some(format!("`quorate init HOSTS -o -` prints the settings that it finds; --override {INSTALLATION}=WHY skips this check")),
        at: Span::default(),
        node: None,
    })
}

/// What would keep this work from being done. Nodes that do not answer are left to the guards.
pub(super) async fn find_faults(plan: &Plan, work: &Forecast, transport: &SshTransport) -> Vec<Fault> {
    let mut by_node: BTreeMap<&NodeName, NodeWork<'_>> = BTreeMap::new();
    for change in &work.changes {
        by_node.entry(&change.node).or_default().changes.push(change);
    }
    for (node, command) in &work.root_commands {
        by_node
            .entry(node)
            .or_default()
            .root_commands
            .push(command.clone());
    }
    for unlisted in &work.unlisted {
        by_node.entry(&unlisted.node).or_default().unlisted.push(unlisted);
    }
    let found: Vec<_> = Inspector::with(plan, transport, &SystemClock::new(), async |inspector| {
        let checks = by_node.into_iter().map(async |(node, work)| {
            let check = NodeCheck {
                plan,
                inspector,
                transport,
                node,
            };
            (node, check.run(work).await)
        });
        stream::iter(checks).buffered(DEFAULT_FAN_OUT).collect().await
    })
    .await;
    let mut faults: BTreeMap<String, Vec<NodeName>> = BTreeMap::new();
    for (node, messages) in found {
        for message in messages {
            faults.entry(message).or_default().push(node.clone());
        }
    }
    faults
        .into_iter()
        .map(|(message, nodes)| Fault { nodes, message })
        .collect()
}

/// The part of a forecast that is about one node.
#[derive(Default)]
struct NodeWork<'f> {
    changes: Vec<&'f PlannedChange>,
    root_commands: Vec<CommandLine>,
    unlisted: Vec<&'f UnlistedService>,
}

enum Privileges {
    Enough,
    Lacking(String),
    /// The host does not answer.
    Silent,
}

struct NodeCheck<'a, 'w> {
    plan: &'a Plan,
    inspector: &'a Inspector<'w>,
    transport: &'a SshTransport,
    node: &'a NodeName,
}

impl NodeCheck<'_, '_> {
    async fn run(&self, work: NodeWork<'_>) -> BTreeSet<String> {
        let mut faults = BTreeSet::new();
        match self.check_privileges(&work.changes, work.root_commands).await {
            Privileges::Silent => return faults,
            Privileges::Lacking(fault) => return BTreeSet::from([fault]),
            Privileges::Enough => {}
        }
        for unlisted in work.unlisted {
            let reply = self.inspector.probe(self.node, unlisted.question(), false).await;
            if matches!(reply, Reply::Ran { status: 0, .. }) {
                faults.insert(unlisted.describe());
            }
        }
        let mut services = BTreeSet::new();
        let mut modules = BTreeSet::new();
        for change in work.changes {
            // The runbook may install what it only starts.
            let Some((target, _)) = change
                .service
                .as_ref()
                .filter(|(_, action)| *action != ServiceAction::Start)
            else {
                continue;
            };
            faults.extend(change.bypass.clone());
            if services.insert(target.key()) {
                faults.extend(self.check_unit(target, change.as_root).await);
            }
            if modules.insert(&target.service.module) {
                faults.extend(self.check_settings(&target.service.module, change.as_root).await);
            }
        }
        faults
    }

    async fn check_privileges(
        &self,
        changes: &[&PlannedChange],
        mut root_commands: Vec<CommandLine>,
    ) -> Privileges {
        let mut without_root = None;
        for change in changes {
            let command = match &change.service {
                Some((_, ServiceAction::Status)) => continue,
                Some((target, action)) => self.inspector.service_command(self.node, target, *action).await,
                None => Some(self.plan.reboot_command(Some(self.node))),
            };
            let Some(command) = command else { continue };
            // A user's own service may need no root, and neither does a container of the login.
            let needs_root = change.service.as_ref().is_none_or(|(target, _)| {
                self.plan.program.origin(target.service.span).is_standard()
                    && !self.plan.is_container(&target.service, self.node)
            });
            if command.runs_as_root(change.as_root) {
                root_commands.push(command);
            } else if needs_root {
                without_root.get_or_insert(command);
            }
        }
        // Each of the two opens a shell that the run will need.
        let question = if without_root.is_some() {
            MAY_MANAGE
        } else {
            "true"
        };
        let as_login = self
            .inspector
            .probe(self.node, CommandLine::from_quoted(question), false);
        let as_root = async {
            if root_commands.is_empty() {
                return None;
            }
            self.transport
                .why_not_root(self.node, &root_commands, SUDO_LIMIT)
                .await
        };
        let (Reply::Ran { status, .. }, why_not_root) = join(as_login, as_root).await else {
            return Privileges::Silent;
        };
        // An inventory without `[systems]` may rely on polkit.
        let may_manage = status == 0 || (status == 2 && self.plan.inventory.installation.systems.is_empty());
        match (without_root.filter(|_| !may_manage), why_not_root) {
            (Some(command), _) => Privileges::Lacking(format!(
                "`{command}` needs root; set `become = true` in cluster.toml, or pass --become"
            )),
            (None, Some(why)) => Privileges::Lacking(format!(
                "{why}; fix the sudoers file or change the `become` setting"
            )),
            (None, None) => Privileges::Enough,
        }
    }

    async fn check_unit(&self, target: &ServiceTarget, as_root: bool) -> Option<String> {
        let service = &target.service;
        let unit = self
            .plan
            .program
            .settings
            .unit(&service.module, &service.name)
            .filter(|_| service.optional.is_none())?;
        let mut command = self
            .inspector
            .service_command(self.node, target, ServiceAction::Status)
            .await?;
        command.kind = CommandKind::RoughStatus;
        match self.inspector.probe(self.node, command, as_root).await {
            Reply::Ran {
                status,
                output,
                errors,
            } if UnitState::of_status(status) == UnitState::Missing
                && self.plan.program.is_declared(&unit.module) =>
            {
                Some(format!(
                    "{0} was not found{1}; correct `unit` or `on` in [services.{0}]",
                    service.name,
                    error_summary(&errors, &output).trim_end_matches('.'),
                ))
            }
            Reply::Ran {
                status,
                output,
                errors,
            } if UnitState::of_status(status) == UnitState::Missing => Some(format!(
                "{} was not found{}; set `{}` or `{}` in [systems.{}]",
                service.name,
                error_summary(&errors, &output).trim_end_matches('.'),
                unit.setting("unit"),
                unit.setting("container"),
                unit.module
            )),
            // systemd loads any instance of a template, so a mistyped one looks stopped, and its stop would be skipped.
            Reply::Ran { status, .. }
                if UnitState::of_status(status) == UnitState::Stopped
                    && service.members.is_some()
                    && self
                        .plan
                        .inventory
                        .installation
                        .systems
                        .contains_key(&unit.module) =>
            {
                let is_healthy = self.inspector.system(&unit.module).await.healthy == Some(true);
                is_healthy.then(|| {
                    format!(
                        "the systemd unit for {} is stopped, but the server still answers; unless the unit has only just been stopped, its name is probably wrong: correct `{}` in [systems.{}]",
                        service.name,
                        unit.setting("unit"),
                        unit.module
                    )
                })
            }
            Reply::Ran { status, .. } if UnitState::of_status(status).serves() => {
                self.check_server(unit).await
            }
            _ => None,
        }
    }

    /// Restarting another running service would pass every guard, and leave the server as it was.
    async fn check_server(&self, unit: &UnitDefinition) -> Option<String> {
        self.plan.inventory.installation.systems.get(&unit.module)?;
        let units = self.plan.program.settings.units_on(unit, self.node)?;
        let (program, pattern) = (quote(SERVER_UNIT_PROGRAM), quote(unit.process.as_ref()?));
        let command = format!(
            "sh -c {program} quorate-server-unit {pattern} {}",
            units.command_words()
        );
        match self
            .inspector
            .probe(self.node, CommandLine::from_quoted(command), false)
            .await
        {
            Reply::Ran {
                status: 0, output, ..
            } if !output.trim().is_empty() => Some(format!(
                "{} is running as {}, but the inventory expects {units}; correct `{}` in [systems.{}]",
                unit.service,
                output.trim(),
                unit.setting("unit"),
                unit.module
            )),
            _ => None,
        }
    }

    async fn check_settings(&self, module: &str, as_root: bool) -> Option<String> {
        if let Err(why) = self.transport.read_secrets(module, self.node) {
            return Some(why);
        }
        let verdict = self
            .inspector
            .guard(module, SETTINGS_WORK, self.node, as_root)
            .await
            .filter(|it| !it.holds())?;
        let secrets = self.plan.inventory.installation.secrets(self.node);
        for secret in
            secrets.filter(|it| it.system == module && matches!(it.source, SecretSource::NodeFile(_)))
        {
            // Naming the variable makes the node read the file.
            let command = CommandLine::from_quoted(format!("S=\"${}\" true", secret.variable()));
            let reply = self.inspector.probe(self.node, command, as_root).await;
            if let Reply::Ran {
                status: 125, errors, ..
            } = reply
            {
                return Some(format!(
                    "{}; fix `{}` in [systems.{module}]",
                    errors.trim(),
                    secret.setting
                ));
            }
        }
        // Without settings, it has always been enough that the client works on some of the hosts.
        if !self.plan.inventory.installation.systems.contains_key(module)
            && self.inspector.system(module).await.healthy.is_some()
        {
            return None;
        }
        // A client that hangs is no sign of a wrong setting; restarting its server may be the cure.
        if verdict.truth != Truth::No {
            return None;
        }
        let reason = verdict.reason.split_whitespace().collect::<Vec<_>>().join(" ");
        Some(if reason.ends_with('.') {
            reason
        } else {
            format!("{reason} in [systems.{module}]")
        })
    }
}
