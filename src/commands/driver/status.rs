//! The state of all systems of an inventory, for `quorate status`.

use std::collections::BTreeSet;

use futures_util::future::join_all;
use futures_util::stream::{self, StreamExt};
use serde::Serialize;

use super::advice::advise;
use super::host_units::HostUnits;
use super::locking::open_seats;
use super::preflight::{Fault, find_faults};
use super::{ConnectionOptions, Interrupted};
use crate::check::conventions::HEALTHY;
use crate::diagnostic::Problems;
use crate::evaluate::Reply;
use crate::inventory::{Absence, Absences, NodeName, NodeSet};
use crate::lock::{AbsenceBoard, FORGOTTEN, Notice, NoticeBoard, RUNNING, find_holder};
use crate::plan::{DEFAULT_FAN_OUT, Forecast, Plan, PlannedChange, ServiceTarget};
use crate::project::unguarded::suggested_systems;
use crate::project::{Project, ProjectError};
use crate::run::{Inspector, SystemStatus};
use crate::simulator::SimulatedCluster;
use crate::syntax::ServiceAction;
use crate::transport::{Clock, SshTransport, SystemClock, Terminal, Transport};
use crate::value::CommandLine;

/// What `quorate status` shows.
#[derive(Serialize)]
pub(crate) struct Status {
    pub cluster: String,
    pub simulated: bool,
    pub systems: Vec<SystemStatus>,
    pub hosts: Vec<HostStatus>,
    pub problems: Vec<Fault>,
    pub lock: LockStatus,
    pub unfinished: Vec<Notice>,
    /// Whether `resume` may finish one of them. Only this machine's journal can rule that out.
    #[serde(skip)]
    pub offers_resume: bool,
}

impl Status {
    /// Masks the reasons, which quote commands and their output.
    pub fn mask(&mut self, secrets: &crate::inventory::InventorySecrets) {
        let of_systems = self.systems.iter_mut().flat_map(|it| {
            let logs = it.logs.iter_mut().flat_map(|log| &mut log.lines);
            it.reason.iter_mut().chain(logs).chain(&mut it.next_steps)
        });
        let of_hosts = self.hosts.iter_mut().flat_map(|it| &mut it.reasons);
        let problems = self.problems.iter_mut().map(|it| &mut it.message);
        let of_lock = match &mut self.lock {
            LockStatus::Unknown { description } => Some(description),
            _ => None,
        };
        for text in of_systems.chain(of_hosts).chain(problems).chain(of_lock) {
            secrets.mask(text);
        }
    }
}

#[derive(Serialize)]
pub(crate) struct HostStatus {
    pub name: NodeName,
    pub reachable: bool,
    /// Whether every system on it can spare it now; `None` if no guarded system runs on it.
    pub can_go_down: Option<bool>,
    pub reasons: Vec<String>,
    /// The systems that it leads, if nothing else keeps it up.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub hand_over: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub taken_out: Option<TakenOut>,
    #[serde(flatten)]
    pub units: HostUnits,
}

#[derive(Serialize)]
pub(crate) struct TakenOut {
    #[serde(flatten)]
    pub record: Absence,
    pub overdue: bool,
}

#[derive(Serialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub(crate) enum LockStatus {
    Free,
    Held {
        owner: String,
        run: String,
        expired: bool,
        description: String,
    },
    Unknown {
        description: String,
    },
}

impl Project {
    /// Loads the modules of the inventory's systems, and the standard modules whose groups it has.
    pub(crate) fn load_systems(&mut self) -> Result<Problems, ProjectError> {
        let uses: String = suggested_systems(&self.inventory)
            .flat_map(|(module, ..)| ["use ", module, "\n"])
            .collect();
        let beside = self.inventory_file().map(ToOwned::to_owned).unwrap_or_default();
        self.check_named(&beside, "status", &format!("language 1\n{uses}"))
    }

    /// Takes a run off the list of unfinished work; returns its whole name.
    pub(crate) fn forget_run(
        &self,
        name: &str,
        connection: &ConnectionOptions,
    ) -> Result<String, ProjectError> {
        let wrong = |why: &str| Err(ProjectError::Given(format!("--forget {name}: {why}")));
        if self.is_simulated() {
            return wrong("a simulated cluster has no unfinished runs");
        }
        connection.visit(&self.inventory, &Terminal::new(None), async |transport| {
            let board = NoticeBoard::new(transport, &self.inventory);
            let notices = board.read().await;
            let mut meant = notices
                .unfinished()
                .into_iter()
                .filter(|it| it.run.contains(name));
            let notice = match (meant.next(), meant.next()) {
                (Some(notice), None) => Notice {
                    state: FORGOTTEN.to_owned(),
                    updated: super::write_now(),
                    ..notice.clone()
                },
                (None, _) => return wrong("this cluster has no such unfinished run"),
                _ => return wrong("several unfinished runs match; give the full name"),
            };
            let files = notices
                .all()
                .filter(|it| it.run == notice.run)
                .map(|it| it.file.as_str());
            match board.post(&notice, &Vec::from_iter(files)).await {
                true => Ok(notice.run),
                false => wrong(
                    "the change could not be recorded on any of the nodes that store the maintenance lock",
                ),
            }
        })?
    }

    /// Measures the systems of a plan, and changes nothing.
    pub(crate) fn status(&self, plan: &Plan, connection: &ConnectionOptions) -> Result<Status, ProjectError> {
        if let Some(shape) = self.shape() {
            return Ok(measure_simulated(plan, &SimulatedCluster::new(shape.clone())));
        }
        connection.visit(&plan.inventory, &Terminal::new(None), async |transport| {
            measure_hosts(plan, transport).await
        })?
    }
}

pub(crate) fn measure_simulated(plan: &Plan, cluster: &SimulatedCluster) -> Status {
    cluster.learn(&plan.program, &plan.inventory);
    cluster.block_on(measure(plan, &cluster.transport(), &cluster.clock()))
}

pub(crate) async fn measure_hosts(plan: &Plan, transport: &SshTransport) -> Result<Status, ProjectError> {
    let problems = find_faults(plan, &restart_of_everything(plan), transport).await;
    let lock = match find_holder(&*open_seats(&plan.inventory, transport)?).await {
        Ok(None) => LockStatus::Free,
        Ok(Some(seen)) => LockStatus::Held {
            expired: seen.is_past(),
            description: seen.describe(),
            owner: seen.holder.owner,
            run: seen.holder.run,
        },
        Err(description) => LockStatus::Unknown { description },
    };
    let notices = NoticeBoard::new(transport, &plan.inventory).read().await;
    let unfinished = notices.unfinished().into_iter().cloned().map(|mut notice| {
        if notice.state == RUNNING && !is_alive(&notice, &lock) {
            "broken off".clone_into(&mut notice.state);
        }
        notice
    });
    let unfinished = Vec::from_iter(unfinished);
    let is_outdated =
        |it: &Notice| Interrupted::find(&it.run).is_ok_and(|it| !it.account.is_current_revision());
    let mut status = Status {
        problems,
        offers_resume: !unfinished.iter().all(is_outdated),
        unfinished,
        lock,
        ..measure(plan, transport, &SystemClock::new()).await
    };
    status.apply_problems(plan);
    Ok(status)
}

/// A killed run keeps its lock until the lease ends; the journal of this machine may know better.
fn is_alive(notice: &Notice, lock: &LockStatus) -> bool {
    match lock {
        LockStatus::Held {
            run, expired: false, ..
        } if *run == notice.run => Interrupted::find(run).is_err(),
        LockStatus::Held { run, expired, .. } => !expired && run.split(' ').next() == Some(&notice.run),
        LockStatus::Free => false,
        LockStatus::Unknown { .. } => true,
    }
}

impl Status {
    fn apply_problems(&mut self, plan: &Plan) {
        let faulty: BTreeSet<&NodeName> = self.problems.iter().flat_map(|fault| &fault.nodes).collect();
        for host in self.hosts.iter_mut().filter(|host| {
            (host.can_go_down == Some(true) || !host.hand_over.is_empty()) && faulty.contains(&host.name)
        }) {
            host.hand_over.clear();
            host.can_go_down = Some(false);
            host.reasons
                .push("its inventory settings must be fixed first".to_owned());
        }
        // To a client, a wrong port or certificate can look like a cluster that is down.
        let is_away = |host: &HostStatus| !host.reachable || host.taken_out.is_some();
        let is_explained = !faulty.is_empty() || self.hosts.iter().any(is_away);
        for system in self
            .systems
            .iter()
            .filter(|system| system.healthy.is_none() && !is_explained)
        {
            let settings = plan.program.settings.of_client(&system.name).join(", ");
            if !settings.is_empty() && !plan.program.is_declared(&system.name) {
                self.problems.push(Fault {
                    nodes: system.obstacles.keys().cloned().collect(),
                    message: format!(
                        "if {0} is running, check these settings in [systems.{0}]: {settings}",
                        system.name
                    ),
                });
            }
        }
    }
}

/// The work that the settings must be good for.
fn restart_of_everything(plan: &Plan) -> Forecast {
    let mut work = Forecast::default();
    for service in plan.program.all_services() {
        if !service.is_guarded()
            && plan
                .program
                .settings
                .unit(&service.module, &service.name)
                .is_none()
        {
            continue;
        }
        for node in plan.inventory.group(&service.group).into_iter().flatten() {
            let service = Some((ServiceTarget::whole(service.clone()), ServiceAction::Restart));
            work.changes.push(PlannedChange {
                bypass: None,
                node: node.clone(),
                service,
                as_root: false,
            });
        }
    }
    let root = plan.inventory.installation.root.iter();
    work.root_commands = root
        .map(|node| (node.clone(), CommandLine::from_quoted("true")))
        .collect();
    work
}

async fn measure(plan: &Plan, transport: &dyn Transport, clock: &dyn Clock) -> Status {
    let inventory = &plan.inventory;
    let is_measurable = |service: &&std::sync::Arc<crate::check::ServiceDefinition>| {
        service.members.is_some()
            || plan
                .program
                .guard("", &format!("{}.{HEALTHY}", service.module))
                .is_some()
    };
    let services = plan.program.all_services().into_iter().filter(is_measurable);
    let modules: BTreeSet<&str> = services.map(|service| service.module.as_str()).collect();
    // A module can keep a host up without having a health of its own.
    let mut guarding: BTreeSet<&str> = plan.program.guarding_modules().collect();
    guarding.extend(&modules);
    let absences = match inventory.is_simulated {
        true => Absences::default(),
        false => AbsenceBoard::new(transport, inventory).read().await,
    };
    Inspector::with(plan, transport, clock, async |inspector| {
        inspector.count_as_out(absences.clone());
        let mut systems = join_all(guarding.iter().map(|it| inspector.system_with_hosts(it))).await;
        let hosts = inventory.nodes().map(async |node| {
            let reply = inspector
                .probe(&node.name, CommandLine::from_quoted("true"), false)
                .await;
            let is_readable = !inventory.is_simulated && matches!(reply, Reply::Ran { .. });
            let mut status = host_status(&node.name, reply, &systems);
            status.taken_out = absences.of(&node.name).map(|it| TakenOut {
                overdue: !it.is_of_run() && !it.until.is_empty() && it.until < super::write_now(),
                record: it.clone(),
            });
            if is_readable {
                status.units = HostUnits::read(plan, inspector, &node.name, |unit| {
                    let service = plan.program.service(&unit.module, &unit.service);
                    service
                        .and_then(|it| inventory.group(&it.group))
                        .is_some_and(|it| it.contains(&node.name))
                })
                .await;
            }
            status
        });
        let hosts: Vec<HostStatus> = stream::iter(hosts).buffered(DEFAULT_FAN_OUT).collect().await;
        systems.retain(|it| modules.contains(it.name.as_str()));
        // A host that is out on purpose needs no repair.
        let at_hand = hosts
            .iter()
            .filter(|it| it.reachable && it.taken_out.as_ref().is_none_or(|it| it.record.is_of_run()));
        let at_hand = at_hand.map(|it| it.name.clone()).collect();
        let unwell = systems.iter_mut().filter(|it| it.healthy != Some(true));
        join_all(unwell.map(|system| advise(plan, inspector, system, &at_hand))).await;
        if let Some(systemd) = systems.iter_mut().find(|it| it.name == "systemd") {
            report_failed_units(systemd, &hosts, &at_hand);
        }
        Status {
            cluster: inventory.name.clone(),
            simulated: inventory.is_simulated,
            hosts,
            systems,
            problems: Vec::new(),
            lock: LockStatus::Free,
            unfinished: Vec::new(),
            offers_resume: false,
        }
    })
    .await
}

/// The budget of the module counts hosts that answer, so its members say nothing of their units.
fn report_failed_units(systemd: &mut SystemStatus, hosts: &[HostStatus], at_hand: &NodeSet) {
    let failed = hosts.iter().filter(|it| !it.units.failed_units.is_empty());
    let failed: NodeSet = failed.map(|it| it.name.clone()).collect();
    let failed = failed.intersection(at_hand);
    if !failed.is_empty() {
        systemd.report(Some(false), format!("a unit has failed on {failed}"));
    }
}

fn host_status(node: &NodeName, reply: Reply, systems: &[SystemStatus]) -> HostStatus {
    if let Reply::Silent(why) = reply {
        return HostStatus {
            name: node.clone(),
            reachable: false,
            can_go_down: Some(false),
            reasons: vec![why],
            hand_over: Vec::new(),
            taken_out: None,
            units: HostUnits::default(),
        };
    }
    let reason = |system: &SystemStatus| {
        Some(format!(
            "{} ({})",
            system.obstacles.get(node)?.as_ref()?,
            system.name
        ))
    };
    let reasons: Vec<String> = systems.iter().filter_map(reason).collect();
    let is_guarded = systems.iter().any(|system| system.obstacles.contains_key(node));
    let led = systems
        .iter()
        .filter(|it| it.can_hand_over && it.leader.as_ref() == Some(node) && reason(it).is_some());
    let led = Vec::from_iter(led.map(|it| it.name.clone()));
    HostStatus {
        hand_over: if led.len() == reasons.len() {
            led
        } else {
            Vec::new()
        },
        name: node.clone(),
        reachable: true,
        can_go_down: is_guarded.then_some(reasons.is_empty()),
        reasons,
        taken_out: None,
        units: HostUnits::default(),
    }
}
