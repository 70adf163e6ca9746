//! The addresses, static routes and routing rules of a host.

use std::collections::{BTreeMap, BTreeSet};

use super::{Difference, Differences, HostState};

#[derive(Debug, Clone, Default, PartialEq)]
pub(super) struct Network {
    /// The link of each static address.
    addresses: BTreeMap<String, String>,
    /// The same for the addresses that a server or a peer hands out. The next may be another.
    leases: BTreeMap<String, String>,
    links: BTreeSet<String>,
    /// The bridges that lead only to containers. An engine removes one with its last container.
    container_bridges: BTreeSet<String>,
    /// The link of each route. A route begins with its destination.
    routes: BTreeMap<String, String>,
    /// The priority of each rule. A boot may hand out another.
    rules: BTreeMap<String, String>,
}

impl Network {
    pub fn read(&mut self, words: &[&str]) {
        match *words {
            ["address", address, link] => _ = self.addresses.insert(address.into(), link.into()),
            ["lease", address, link] => _ = self.leases.insert(address.into(), link.into()),
            ["link", link] => _ = self.links.insert(link.into()),
            ["container-bridge", link] => _ = self.container_bridges.insert(link.into()),
            ["route", link, ref route @ ..] => _ = self.routes.insert(route.join(" "), link.into()),
            ["rule", family, priority, ref rule @ ..] => {
                let family = if family == "-6" { " (IPv6)" } else { "" };
                self.rules.insert(rule.join(" ") + family, priority.into());
            }
            _ => {}
        }
    }

    fn has_address(&self, address: &str) -> bool {
        self.addresses.contains_key(address) || self.leases.contains_key(address)
    }

    fn is_connected(&self, link: &str) -> bool {
        self.addresses
            .values()
            .chain(self.leases.values())
            .any(|it| it == link)
    }
}

impl Differences<'_> {
    pub(super) fn lost_connections(&self, now: &HostState) -> Vec<Difference> {
        let (before, now) = (&self.before.network, &now.network);
        let counts = |name: &str, link: &str| {
            let has_left = before.container_bridges.contains(link) && !now.links.contains(link);
            !has_left && !self.is_excused(name) && !self.is_excused(link)
        };
        let mut lost = Vec::new();
        for (address, link) in &before.addresses {
            if !now.has_address(address) && counts(address, link) {
                lost.push(Difference::Address(address.clone()));
            }
        }
        for (address, link) in &before.leases {
            if !now.has_address(address) && !now.is_connected(link) && counts(address, link) {
                lost.push(Difference::Lease(link.clone()));
            }
        }
        for (route, link) in &before.routes {
            let destination = route.split(' ').next().unwrap_or_default();
            if !now.routes.contains_key(route) && counts(destination, link) {
                lost.push(Difference::Route(route.clone()));
            }
        }
        for (rule, priority) in &before.rules {
            let words = Vec::from_iter(rule.split(' '));
            let selectors = words
                .windows(2)
                .filter(|it| ["from", "to", "fwmark"].contains(&it[0]) && it[1] != "all");
            let mut names = selectors.map(|it| it[1]).chain([priority.as_str()]);
            if !now.rules.contains_key(rule) && !names.any(|it| self.is_excused(it)) {
                lost.push(Difference::Rule(rule.clone()));
            }
        }
        lost
    }
}
