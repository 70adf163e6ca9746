//! The ports on which a host listens.

use std::collections::BTreeSet;
use std::ops::RangeInclusive;

use super::control_group::ControlGroup;
use super::{Difference, Differences, HostState, is_usual_daemon};

/// RPC services take any free UDP port of this range.
const RESERVED: RangeInclusive<u16> = 600..=1023;

#[derive(Debug, Clone)]
pub(super) struct Port {
    protocol: String,
    number: u16,
    is_public: bool,
    /// The name of its process; empty if the login may not see it.
    program: String,
    group: ControlGroup,
}

impl Port {
    /// A raw or unbound socket has no number.
    pub fn read(words: &[&str]) -> Option<Port> {
        let [protocol, number, scope, rest @ ..] = words else {
            return None;
        };
        let program = rest.first().and_then(|it| it.strip_prefix("program="));
        Some(Port {
            protocol: (*protocol).to_owned(),
            number: number.parse().ok()?,
            is_public: *scope == "public",
            program: program.unwrap_or_default().to_owned(),
            group: ControlGroup(rest[usize::from(program.is_some())..].concat()),
        })
    }

    pub fn name(&self) -> String {
        format!("{}/{}", self.protocol, self.number)
    }

    fn is_served_by(&self, other: &Port) -> bool {
        (&other.protocol, other.number) == (&self.protocol, self.number)
            && (other.is_public || !self.is_public)
    }

    /// The unit of its process.
    pub fn owner(&self, host: &HostState) -> Option<String> {
        self.group.unit(host)
    }

    /// Whether it ends with a login. A server that somebody has left running in a session does not.
    fn is_of_session(&self, host: &HostState) -> bool {
        if let Some(id) = self.group.manager() {
            return !host.lingering.contains_key(id) || self.group.is_nameless();
        }
        let is_server = self.is_public && self.protocol == "tcp" && !self.program.starts_with("ssh");
        self.group.is_of_user() && !is_server
    }

    /// Whether it belongs neither to a login nor to the operating system.
    pub fn is_of_application(&self, host: &HostState) -> bool {
        let is_passing =
            |owner: &str| is_usual_daemon(owner) || host.unit(owner).is_some_and(|it| !it.is_lasting());
        !self.is_of_session(host) && !self.owner(host).is_some_and(|it| is_passing(&it))
    }

    pub fn may_be_client(&self, host: &HostState) -> bool {
        self.protocol == "udp" && self.may_be_random(host)
    }

    /// Whether the kernel may have chosen its number.
    pub fn may_be_random(&self, host: &HostState) -> bool {
        host.ephemeral
            .as_ref()
            .is_some_and(|it| it.contains(&self.number))
            || (self.protocol == "udp" && RESERVED.contains(&self.number))
    }
}

impl HostState {
    /// The fixed TCP ports on which a service listens, itself or through its socket.
    pub fn tcp_ports_of(&self, unit: &str) -> BTreeSet<u16> {
        let owners = [format!("{unit}.service"), format!("{unit}.socket")];
        let ports = self
            .ports
            .iter()
            .filter(|it| it.protocol == "tcp" && !it.may_be_random(self));
        let own = ports.filter(|it| it.owner(self).is_some_and(|owner| owners.contains(&owner)));
        own.map(|it| it.number).collect()
    }

    /// The `ignore-units` pattern for a port that may be a client's. Nothing tells its socket from a server's.
    pub fn pattern_for_client_port(&self, name: &str) -> Option<String> {
        let port = self.ports.iter().find(|it| it.name() == name)?;
        if !port.may_be_random(self) || (port.protocol == "tcp" && port.is_public) {
            return None;
        }
        let digits = "?".repeat(port.number.to_string().len());
        Some(format!("{}/{digits}", port.protocol))
    }
}

impl Differences<'_> {
    pub(super) fn lost_ports(&self, now: &HostState) -> Vec<Difference> {
        let before = self.before;
        let missing = Vec::from_iter(
            before
                .ports
                .iter()
                .filter(|old| !now.ports.iter().any(|it| old.is_served_by(it))),
        );
        let lost = missing.iter().filter(|port| {
            !self.is_excused(&port.name())
                && !port.is_of_session(before)
                && !self.has_moved(port, &missing, now)
                && self.must_listen(port, now)
        });
        lost.map(|it| Difference::Port(it.name())).collect()
    }

    /// Whether the kernel has chosen the port, as its owner shows by having a new one for each that it has lost.
    fn has_moved(&self, port: &Port, missing: &[&Port], now: &HostState) -> bool {
        let before = self.before;
        let is_alike = |it: &&Port| {
            it.protocol == port.protocol && it.may_be_random(before) && it.owner(before) == port.owner(before)
        };
        let count = |ports: Vec<&Port>| BTreeSet::from_iter(ports.iter().map(|it| it.number)).len();
        let is_new = |it: &&Port| before.ports.iter().all(|old| old.name() != it.name());
        let new = count(now.ports.iter().filter(is_alike).filter(is_new).collect());
        port.may_be_random(before) && new >= count(missing.iter().copied().filter(is_alike).collect())
    }

    fn must_listen(&self, port: &Port, now: &HostState) -> bool {
        if !port.program.is_empty() && self.is_excused(&port.program) {
            return false;
        }
        // Containers and single processes have no service of their own.
        let Some(owner) = port.owner(self.before) else {
            // The kernel's own servers have no process. They take any port, and come and go with the mounts.
            let shows_programs = self.before.ports.iter().any(|it| !it.program.is_empty());
            let is_of_kernel = shows_programs && port.program.is_empty() && port.group.0.is_empty();
            return !(self.expects_fewer_ports || is_of_kernel && port.may_be_random(self.before));
        };
        let Some(was) = self.before.unit(&owner) else {
            return !self.is_excused(&owner);
        };
        // An engine holds the ports that its containers publish, and Pacemaker those of its agents.
        if (self.expects_fewer_ports && was.get("Delegate") == "yes") || owner == "pacemaker.service" {
            return false;
        }
        let may_be_idle = was.is_on_demand() && !was.is_behind_socket() && !now.runs(&owner);
        self.before.steady_units().any(|it| it.name() == was.name())
            && !self.is_unit_excused(was, now)
            && !may_be_idle
    }
}
