//! Network interfaces. All nodes are in one network, and a node has one way into it.

use crate::simulator::fault::Fault;
use crate::simulator::task::{Progress, Task, complain, print, quiet};
use crate::simulator::world::World;

/// Runs `ip`, `ifup`, `ifdown` or `ifconfig`.
pub(in crate::simulator) fn run_network(world: &mut World, task: &Task, name: &str) -> Progress {
    let arguments = task.arguments();
    match (name, &arguments[..]) {
        ("ip", ["route", "get", address]) => find_route(world, task.host, address),
        ("ip", ["link", "set", "dev", interface, state @ ("up" | "down")])
        | ("ip", ["link", "set", interface, state @ ("up" | "down")])
        | ("ip", ["link", "set", state @ ("up" | "down"), "dev", interface])
        | ("ifconfig", [interface, state @ ("up" | "down")]) => {
            switch(world, task.host, interface, *state == "up")
        }
        ("ifup" | "ifdown", [.., interface]) => switch(world, task.host, interface, name == "ifup"),
        _ => Progress::Unknown,
    }
}

/// Nobody reaches a node whose interface is down, whichever it is.
fn switch(world: &mut World, host: usize, interface: &str, up: bool) -> Progress {
    if interface != "lo" && world.hosts[host].is_reachable != up {
        let node = world.hosts[host].name.clone();
        world.apply_fault(&Fault::Network { node, up });
    }
    quiet(0)
}

fn find_route(world: &World, host: usize, address: &str) -> Progress {
    if !world.hosts.iter().any(|other| other.address == address) {
        return complain(
            1,
            format!("Error: an inet prefix is expected rather than \"{address}\"."),
        );
    }
    print(format!(
        "{address} dev eth0  src {} \n    cache  mtu 1500 advmss 1460 hoplimit 64\n",
        world.hosts[host].address
    ))
}
