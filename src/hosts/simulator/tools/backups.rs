//! Where a simulated node keeps the old version of a path.

use crate::simulator::world::World;

pub(super) fn backup(target: &str, node: &str, slot: &str) -> String {
    let at = target.rfind('/').map_or(0, |at| at + 1);
    format!("{}.{}.{node}.{slot}.old", &target[..at], &target[at..])
}

pub(super) fn free_slot(world: &World, host: usize, target: &str, node: &str) -> usize {
    let is_free = |slot: &usize| {
        let backup = backup(target, node, &slot.to_string());
        world.read_file(host, &backup).is_none() && world.hosts[host].files_in(&backup).is_empty()
    };
    (0..usize::MAX).find(is_free).unwrap_or_default()
}
