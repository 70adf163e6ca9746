//! The program of `fetch`.

use std::collections::BTreeSet;

use super::trees;
use crate::inventory::matches_glob;
use crate::simulator::assumed::assume_file;
use crate::simulator::task::{Progress, Task, complain, print};
use crate::simulator::world::World;

/// The name by which the module `files` calls it.
pub(in crate::simulator) const FILES: &str = "quorate-files";

pub(in crate::simulator) fn run(world: &mut World, task: &Task) -> Progress {
    let host = task.host;
    let path = argument(task, "file");
    match argument(task, "task") {
        "find" => {
            let is_pattern = argument(task, "how") == "pattern" && path.contains(['*', '?', '[']);
            if !is_pattern {
                assume_file(world, host, path.trim_end_matches('/'));
            } else if !path.contains('[') && matching(world, host, path).is_empty() {
                assume_file(world, host, &path.replace(['*', '?'], "x"));
            }
            find(world, host, path, is_pattern)
        }
        "send" => print(trees::write_archive(&world.hosts[host].files_in(path))),
        _ => Progress::Unknown,
    }
}

fn argument<'t>(task: &'t Task, name: &str) -> &'t str {
    let mut words = task.words.iter();
    let value = words.find_map(|word| word.strip_prefix(name)?.strip_prefix('='));
    value.unwrap_or_default()
}

/// Lists what is to be fetched. A pattern matches the files that the simulated node has.
fn find(world: &World, host: usize, path: &str, is_pattern: bool) -> Progress {
    let describe = |path: &str, name: &str| {
        let kind = if world.is_directory(host, path) {
            "folder"
        } else {
            "file"
        };
        format!("{name}//is {kind} 644//at {path}//")
    };
    let Some(wild) = path.find(['*', '?', '[']).filter(|_| is_pattern) else {
        let path = path.trim_end_matches('/');
        return print(describe(path, path.rsplit('/').next().unwrap_or(path)));
    };
    let fixed = path[..wild].rfind('/').map_or(0, |at| at + 1);
    let found = matching(world, host, path).into_iter();
    let found: Vec<String> = found.map(|name| describe(name, &name[fixed..])).collect();
    if found.is_empty() {
        return complain(1, format!("no file matches {path}"));
    }
    print(found.join("//next "))
}

/// No wildcard matches a `/`.
fn matching<'w>(world: &'w World, host: usize, pattern: &str) -> BTreeSet<&'w String> {
    let node = &world.hosts[host];
    let known = node.files.keys().chain(&node.directories);
    let found = known.filter(|path| {
        let mut pairs = pattern.split('/').zip(path.split('/'));
        pattern.matches('/').count() == path.matches('/').count()
            && pairs.all(|(pattern, name)| matches_glob(pattern, name))
    });
    found.collect()
}
