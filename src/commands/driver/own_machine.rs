use std::cell::RefCell;
use std::collections::HashMap;
use std::fs;
use std::net::{IpAddr, UdpSocket};
use std::time::Duration;

use async_trait::async_trait;

use super::journal_folder::describe_self;
use crate::inventory::{Node, NodeName, NodeSet};
use crate::plan::Plan;
use crate::run::{OWN_MACHINE, Override, Overrides, describe_own_machine, find_nodes_taken_down};
use crate::shell::find_power_command;
use crate::transport::{Outcome, Purpose, Request, SshTransport, Transport, TransportError};
use crate::value::CommandLine;

/// Tells a running system from all others: the boot of its kernel, and the processes that a reboot there ends. A
/// container shares the first with its host, and not the second.
const IDENTITY: &str = "cat /proc/sys/kernel/random/boot_id && readlink /proc/self/ns/pid";

/// How long a node may take to say which system it is.
const LIMIT: Duration = Duration::from_secs(10);

/// Passes on what a run does, but for what would take down the machine on which quorate itself runs.
pub(super) struct OwnMachine<'a> {
    transport: &'a SshTransport,
    overrides: &'a [Override],
    /// Whether a node that is reached by `ssh` is this machine, once it was asked.
    known: RefCell<HashMap<NodeName, bool>>,
}

impl<'a> OwnMachine<'a> {
    /// Stands before the nodes of an inventory.
    pub fn new(transport: &'a SshTransport, overrides: &'a [Override]) -> OwnMachine<'a> {
        OwnMachine {
            transport,
            overrides,
            known: RefCell::default(),
        }
    }

    /// Those of the nodes that a plan surely takes down which are this machine. A node is asked only if its address is
    /// one of this machine's; what is missed is found when the command is to be sent.
    pub async fn find_own(&self, plan: &Plan, limit: Option<&NodeSet>) -> NodeSet {
        let mut own = NodeSet::default();
        for name in &find_nodes_taken_down(plan, limit) {
            let node = plan.inventory.node(name.as_str());
            if self.transport.is_local(name) || (node.is_some_and(is_at_home) && self.is_own(name).await) {
                own.insert(name.clone());
            }
        }
        own
    }

    async fn is_own(&self, node: &NodeName) -> bool {
        if self.transport.is_local(node) {
            return true;
        }
        let known = self.known.borrow().get(node).copied();
        if let Some(known) = known {
            return known;
        }
        let Some(own) = read_identity() else {
            return false;
        };
        let command = CommandLine::from_quoted(IDENTITY);
        let request = Request::plain(Some(node.clone()), command, LIMIT, Purpose::Probe);
        // One that does not answer takes no other command either.
        let Ok(outcome) = self.transport.carry_out(&request).await else {
            return false;
        };
        let is_own = outcome.status == 0 && outcome.output.split_whitespace().eq(own.split_whitespace());
        self.known.borrow_mut().insert(node.clone(), is_own);
        is_own
    }

    fn is_overridden(&self, node: &NodeName) -> bool {
        Overrides(self.overrides).allows(OWN_MACHINE, Some(node))
    }
}

#[async_trait(?Send)]
impl Transport for OwnMachine<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        if request.purpose == Purpose::Act
            && let Some(node) = &request.node
            && let Some(command) = find_power_command(request.command.as_str())
            && !self.is_overridden(node)
            && self.is_own(node).await
        {
            let (why, help) = describe_own_machine(&command, node);
            return Err(TransportError::Refused { why, help });
        }
        self.transport.carry_out(request).await
    }
}

/// What [`IDENTITY`] prints on this machine.
fn read_identity() -> Option<String> {
    let boot = fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
    let processes = fs::read_link("/proc/self/ns/pid").ok()?;
    Some(format!("{boot} {}", processes.display()))
}

/// Whether a node's address is one of this machine's, or its name; a port there may lead elsewhere.
fn is_at_home(node: &Node) -> bool {
    let host = node.address.as_deref().unwrap_or(node.name.as_str());
    match host.parse::<IpAddr>() {
        // The system gives no address that is another machine's.
        Ok(address) => UdpSocket::bind((address, 0)).is_ok(),
        Err(_) => {
            let own = describe_self().1;
            host == "localhost" || host == own || Some(host) == own.split('.').next()
        }
    }
}
