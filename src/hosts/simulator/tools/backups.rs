//! Where a simulated node keeps the old version of a path.

use crate::simulator::world::{Host, World};

pub(super) fn backup(node: &Host, target: &str, slot: &str) -> String {
    let at = target.rfind('/').map_or(0, |at| at + 1);
    format!("{}.{}.{}.{slot}.old", &target[..at], &target[at..], node.name)
}

pub(super) fn free_slot(world: &World, host: usize, target: &str) -> usize {
    let node = &world.hosts[host];
    let is_free = |slot: &usize| {
        let backup = backup(node, target, &slot.to_string());
        world.read_file(host, &backup).is_none() && node.files_in(&backup).is_empty()
    };
    (0..usize::MAX).find(is_free).unwrap_or_default()
}
