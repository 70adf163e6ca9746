//! What each fault does to the cluster.

use super::state::World;
use crate::simulator::fault::Fault;

impl World {
    /// Lets a fault happen now; one that names what is not there changes nothing.
    pub(in crate::simulator) fn apply_fault(&mut self, fault: &Fault) {
        match fault {
            Fault::ServiceStops { node, service, path } => {
                self.with_node(node, |world, host| {
                    world.stop_service(host, service, path.as_deref())
                });
            }
            Fault::ServiceStarts { node, service, path } => self.with_node(node, |world, host| {
                // A service that cannot start is no fault of the one who plans the faults.
                let _ = world.start_service(host, service, path.as_deref());
            }),
            Fault::ServiceAbsent { node, service } => self.with_node(node, |world, host| {
                world.stop_service(host, service, None);
                world.hosts[host].services.remove(service.as_str());
            }),
            Fault::ServiceBreaks { node, service } => self.with_node(node, |world, host| {
                if let Some(service) = world.hosts[host].services.get_mut(service.as_str()) {
                    service.is_broken = true;
                }
            }),
            Fault::DiskFails { node, repository } => {
                self.with_node(node, |world, host| world.fail_disk(host, repository));
            }
            Fault::SsdFails { node, mount } => {
                self.with_node(node, |world, host| world.fail_disk(host, mount));
            }
            Fault::Power { node, on: false } => self.with_node(node, World::power_off),
            Fault::Power { node, on: true } => self.with_node(node, World::power_on),
            Fault::Network { node, up } => self.with_node(node, |world, host| {
                world.hosts[host].is_reachable = *up;
                world.hosts[host].has_storage_network = *up;
                world.refresh_host(host);
            }),
            Fault::StorageNetwork { node, up } => self.with_node(node, |world, host| {
                world.hosts[host].has_storage_network = *up;
                world.refresh_host(host);
            }),
            Fault::Version { node, version } => {
                self.with_node(node, |world, host| world.set_version(host, version));
            }
            Fault::Holder { node, command, path } => self.with_node(node, |world, host| {
                world.hosts[host].add_process(command, Some(path));
            }),
            Fault::Master { node } => {
                self.with_node(node, |world, host| match world.metadata.servers.is_empty() {
                    true => world.let_declared_lead(host),
                    false => world.make_master(host),
                })
            }
            Fault::Lag(lag) => self.lag = *lag,
        }
    }

    fn with_node(&mut self, node: &str, change: impl FnOnce(&mut World, usize)) {
        if let Some(host) = self.find_host(node) {
            change(self, host);
        }
    }
}
