//! Services that modules declare and this simulation knows nothing of: they run, or they do not.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::time::Duration;

use super::host::Host;
use super::known_services::is_modelled;
use super::service::ServiceState;
use super::state::World;
use crate::inventory::NodeSet;

/// After so long nothing comes of a service's age any more.
const GROWN_UP: Duration = Duration::from_secs(60);
/// Begins the name under which `simulate get` has a leader that nobody could replace.
const LAST_LEADER: &str = "last-leader-";

/// The order in which the running instances of each declared service were started.
pub(in crate::simulator) struct Ranks<'w>(BTreeMap<&'w str, Vec<u64>>);

impl Ranks<'_> {
    /// 1 for the instance that has been running longest, 2 for the next; 0 for one that does not run.
    pub fn of(&self, name: &str, service: &ServiceState) -> usize {
        let orders = self
            .0
            .get(name)
            .filter(|_| service.is_declared && service.pid.is_some());
        orders.map_or(0, |all| 1 + all.partition_point(|it| *it < service.order))
    }
}

impl World {
    /// Installs a service on nodes unless some node has it, or this simulation knows it; tells whether
    /// it did.
    pub fn add_declared(&mut self, name: &str, nodes: Option<&NodeSet>) -> bool {
        let is_known = |host: &Host| host.services.contains_key(name);
        if is_modelled(name) || self.hosts.iter().any(is_known) {
            return false;
        }
        for node in nodes.into_iter().flat_map(NodeSet::iter) {
            if let Some(host) = self.find_host(node.as_str()) {
                self.add_declared_service(host, name);
            }
        }
        true
    }

    /// Installs a service on a node, where it has been running for long if the node is up.
    fn add_declared_service(&mut self, host: usize, name: &str) {
        if self.hosts[host].services.contains_key(name) {
            return;
        }
        let service = ServiceState {
            is_enabled: true,
            is_declared: true,
            ..Default::default()
        };
        self.hosts[host].services.insert(name.to_owned(), service);
        if self.hosts[host].is_on {
            self.start_declared(host, name);
            if let Some(service) = self.hosts[host].services.get_mut(name) {
                service.since = None;
            }
        }
    }

    /// A copy or an unknown command may have given wiped services their data back.
    pub(in crate::simulator) fn assume_restored(&mut self, host: usize) {
        self.hosts[host]
            .services
            .values_mut()
            .for_each(|it| it.is_wiped = false);
    }

    /// Takes a declared service for long since as it is.
    pub fn settle_declared(&mut self, name: &str) {
        for service in self
            .hosts
            .iter_mut()
            .filter_map(|host| host.services.get_mut(name))
        {
            service.last_up = None;
        }
    }

    /// Notes which declared services of a node have gone or come back.
    pub(in crate::simulator) fn note_declared(&mut self, host: usize) {
        let now = self.now;
        let node = &mut self.hosts[host];
        let is_there = node.is_on && node.has_storage_network;
        let (mut gone, mut has_changed) = (Vec::new(), false);
        for (name, service) in node.services.iter_mut().filter(|(_, it)| it.is_declared) {
            let is_up = is_there && service.pid.is_some();
            if service.is_up && !is_up {
                service.last_up = Some(now);
                gone.push(name.clone());
            }
            has_changed |= service.is_up != is_up;
            service.is_up = is_up;
        }
        // A model only runs when it is asked, so it cannot see for itself that the last instance has ended.
        if !gone.is_empty() || (has_changed && self.remembered.keys().any(|it| it.starts_with(LAST_LEADER))) {
            self.note_quorums(host, &gone);
        }
        for name in gone {
            let runs = |it: &Host| it.is_on && it.services.get(&name).is_some_and(|it| it.pid.is_some());
            if !self.hosts.iter().any(runs) {
                self.remembered
                    .insert(format!("all-stopped-{name}"), "yes".to_owned());
            }
        }
    }

    /// Remembers a leader that goes down while another service, which may have to elect its successor, lacks a majority.
    fn note_quorums(&mut self, host: usize, gone: &[String]) {
        let mut counts: BTreeMap<&str, (usize, usize)> = BTreeMap::new();
        for (name, service) in self
            .hosts
            .iter()
            .flat_map(|it| &it.services)
            .filter(|it| it.1.is_declared)
        {
            let (up, all) = counts.entry(name).or_default();
            (*up, *all) = (*up + usize::from(service.is_up), *all + 1);
        }
        let lacking = Vec::from_iter(
            counts
                .iter()
                .filter(|(_, (up, all))| up * 2 <= *all)
                .map(|it| *it.0),
        );
        self.remembered.retain(|key, _| {
            let voters = key
                .strip_prefix(LAST_LEADER)
                .and_then(|it| it.split_once("-without-"));
            voters.is_none_or(|(_, voters)| lacking.contains(&voters))
        });
        for name in gone {
            let order = self.hosts[host].services[name].order;
            let mut others = self.hosts.iter().filter_map(|it| it.services.get(name));
            if others.any(|it| it.is_up && it.order < order) {
                continue;
            }
            for voters in lacking.iter().filter(|it| *it != name) {
                let key = format!("{LAST_LEADER}{name}-without-{voters}");
                self.remembered
                    .entry(key)
                    .or_insert_with(|| self.hosts[host].name.clone());
            }
        }
    }

    pub(in crate::simulator) fn start_declared(&mut self, host: usize, name: &str) {
        let (order, now) = (self.declared_starts, self.now);
        let node = &mut self.hosts[host];
        let is_stopped = |service: &ServiceState| service.pid.is_none();
        if !node.services.get(name).is_some_and(is_stopped) {
            return;
        }
        let pid = node.add_process(name, None);
        if let Some(service) = node.services.get_mut(name) {
            service.pid = Some(pid);
            service.order = order;
            service.since = Some(now);
        }
        self.declared_starts += 1;
        self.note_declared(host);
    }

    /// Starts, after a boot, those that are enabled.
    pub(in crate::simulator) fn start_declared_at_boot(&mut self, host: usize) {
        let services = self.hosts[host].services.iter();
        let enabled = services.filter(|(_, service)| service.is_declared && service.is_enabled);
        let names: Vec<String> = enabled.map(|(name, _)| name.clone()).collect();
        for name in names {
            // Whoever fails at boot stays stopped, as on a real node.
            let _ = self.start_service(host, &name, None);
        }
    }

    pub(in crate::simulator) fn ranks(&self) -> Ranks<'_> {
        let mut orders: BTreeMap<&str, Vec<_>> = BTreeMap::new();
        for (name, service) in self.hosts.iter().flat_map(|host| &host.services) {
            if service.is_declared && service.pid.is_some() {
                orders.entry(name).or_default().push(service.order);
            }
        }
        orders.values_mut().for_each(|it| it.sort_unstable());
        Ranks(orders)
    }

    /// For how long a service has been running, up to [`GROWN_UP`].
    pub(in crate::simulator) fn age_of(&self, service: &ServiceState) -> Duration {
        let age = service.since.map_or(GROWN_UP, |since| self.now - since);
        age.min(GROWN_UP)
    }

    /// For how long nobody has reached a service, up to [`GROWN_UP`].
    pub(in crate::simulator) fn silence_of(&self, service: &ServiceState) -> Duration {
        match service.is_up {
            true => Duration::ZERO,
            false => service
                .last_up
                .map_or(GROWN_UP, |last| (self.now - last).min(GROWN_UP)),
        }
    }

    /// Whether some declared service was started or went away a short while ago.
    pub(in crate::simulator) fn has_young_service(&self) -> bool {
        let services = self.hosts.iter().flat_map(|host| host.services.values());
        let mut declared = services.filter(|service| service.is_declared);
        declared.any(|service| match service.pid {
            Some(_) if self.age_of(service) < GROWN_UP => true,
            _ => !service.is_up && self.silence_of(service) < GROWN_UP,
        })
    }

    /// Makes the services of a node those that have been running for longest: they lead.
    pub fn let_declared_lead(&mut self, host: usize) {
        for node in &mut self.hosts {
            for service in node.services.values_mut() {
                service.order += 1;
            }
        }
        self.declared_starts += 1;
        for service in self.hosts[host].services.values_mut() {
            service.order = 0;
        }
    }

    /// The nodes on which a declared service is stopped, off or cut off.
    pub(in crate::simulator) fn missing_members(&self, name: &str) -> NodeSet {
        let is_missing = |host: &&Host| {
            let service = host.services.get(name).filter(|it| it.is_declared);
            service.is_some_and(|it| !(host.is_on && host.has_storage_network && it.pid.is_some()))
        };
        self.hosts
            .iter()
            .filter(is_missing)
            .map(|host| host.name.clone().into())
            .collect()
    }

    /// Whether a declared service stands on a node, and all of them run.
    pub fn has_declared_running(&self, host: usize) -> bool {
        let services = self.hosts[host].services.values();
        let mut declared = services.filter(|service| service.is_declared).peekable();
        declared.peek().is_some() && declared.all(|service| service.pid.is_some())
    }

    /// The node whose declared services have been running for second longest: it would lead next.
    pub fn next_to_lead(&self) -> Option<usize> {
        let ranks = self.ranks();
        let is_second = |host: &Host| host.services.iter().any(|(name, it)| ranks.of(name, it) == 2);
        self.hosts.iter().position(is_second)
    }

    /// What `simulated-services` prints: how each declared service truly is, on each node.
    pub fn write_declared(&self) -> String {
        let mut text = "service node state rank age silent\n".to_owned();
        let ranks = self.ranks();
        for host in &self.hosts {
            let declared = host.services.iter().filter(|(_, service)| service.is_declared);
            for (name, service) in declared {
                let state = match (host.is_on, host.has_storage_network, service.pid) {
                    (false, ..) => "off",
                    (true, _, None) => "stopped",
                    (true, false, Some(_)) => "cut",
                    (true, true, Some(_)) => "running",
                };
                let age = match state {
                    "running" | "cut" => self.age_of(service).as_secs(),
                    _ => 0,
                };
                let silent = self.silence_of(service).as_secs();
                let rank = ranks.of(name, service);
                let _ = writeln!(text, "{name} {} {state} {rank} {age}s {silent}s", host.name);
            }
        }
        text
    }
}
