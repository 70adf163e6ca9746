//! The shell programs of the module `files`.

use std::collections::BTreeSet;

use super::backups::{backup, free_slot};
use super::copies::{compare, hash};
use super::{paths, trees};
use crate::inventory::matches_glob;
use crate::simulator::assumed::assume_file;
use crate::simulator::task::{Progress, Task, complain, print, quiet};
use crate::simulator::world::World;
use crate::transport::Outcome;

/// The name by which the module calls its programs.
pub(in crate::simulator) const FILES: &str = "quorate-files";

/// For a template, `input` has a line and then the rendered text.
pub(in crate::simulator) fn describe_source(world: &World, path: &str, mode: &str, input: &str) -> Outcome {
    let found = match input.split_once('\n') {
        Some((_, rendered)) => Ok(format!("file {} - 644 - -\n", hash(rendered))),
        None => trees::describe_own(world, path, mode).map(|[kind, sum, mode, names]| {
            let content = if kind == "folder" { &sum } else { "-" };
            format!("{kind} {sum} {content} {mode} - {names}\n")
        }),
    };
    match found {
        Ok(line) => Outcome::of(0, line, String::new()),
        Err(why) => Outcome::of(1, String::new(), why + "\n"),
    }
}

/// Runs one of them. Simulated nodes keep neither owners nor modes, and no change is pending from an earlier run.
pub(in crate::simulator) fn run(world: &mut World, task: &Task) -> Progress {
    let host = task.host;
    let arguments = task.arguments();
    match arguments[1.min(arguments.len())..] {
        ["look", target, file, sum, _, mode, asked, _, node] => {
            let target = place_file(target, file);
            if world.is_directory(host, &target) {
                return complain(
                    1,
                    format!("{target} is a folder: use {target}/ as the destination to copy into it"),
                );
            }
            let state = state_of(world, host, &target, sum);
            let mode = if asked.is_empty() { mode } else { asked };
            let change = match state {
                "new" => format!("new file, mode {mode}"),
                _ => "existing file gets new content".to_owned(),
            };
            let slot = free_slot(world, host, &target, node);
            print(format!(
                "{target}\n//is {state} {slot} 644 0\n//{target}: {change}\n"
            ))
        }
        ["state", target, _, sum, ..] => print(format!("{}\n", state_of(world, host, target, sum))),
        ["put", _, target, node, slot, sum, ..] => {
            if hash(&task.input) != sum {
                return complain(1, "what has arrived is not what was sent");
            }
            let former = world.read_file(host, target);
            let files = &mut world.hosts[host].files;
            if let Some(former) = former {
                files.entry(backup(target, node, slot)).or_insert(former);
            }
            files.insert(target.to_owned(), task.input.clone());
            quiet(0)
        }
        ["back", target, node, slot, _, state] => {
            let files = &mut world.hosts[host].files;
            match files.remove(&backup(target, node, slot)) {
                Some(former) => files.insert(target.to_owned(), former),
                None if state == "new" => files.remove(target),
                None => return complain(1, format!("the backup of {target} is gone")),
            };
            quiet(0)
        }
        ["tidy", target, node, slot, ..] => {
            let backup = backup(target, node, slot);
            world.hosts[host].files.remove(&format!("{backup}/whole"));
            world.hosts[host].files.remove(&backup);
            quiet(0)
        }
        ["is-back", target, node, slot, _, state] => {
            let left = if state == "new" {
                target.to_owned()
            } else {
                backup(target, node, slot)
            };
            quiet(i32::from(world.read_file(host, &left).is_some()))
        }
        ["is-back-in", _, _, _, target, node, slot, ..] => {
            let mark = format!("{}/whole", backup(target, node, slot));
            quiet(i32::from(world.read_file(host, &mark).is_some()))
        }
        [
            "look-line" | "put-line" | "differ-line" | "look-link" | "look-folder" | "look-removal",
            ..,
        ]
        | [
            "put-link" | "put-folder" | "put-removal" | "back-path" | "is-back-path",
            ..,
        ] => paths::run(world, host, &arguments[1..]),
        ["pending" | "note" | "forget", ..] => quiet(0),
        ["whole", target, node, slot] => {
            let mark = format!("{}/whole", backup(target, node, slot));
            quiet(i32::from(world.read_file(host, &mark).is_none()))
        }
        ["differ", target, _] => print(trees::differences(world, task, target)),
        ["differ", target, ..] => {
            let former = world.read_file(host, target).unwrap_or_default();
            print(compare(&former, &task.input, target).1)
        }
        ["look-in", _, _, target, file, sum, _, node] => match trees::inspect(world, task, target, file, sum)
        {
            Ok((target, state)) => {
                let slot = free_slot(world, host, &target, node);
                let change = if state == "new" {
                    "new folder"
                } else {
                    "existing folder gets new content"
                };
                print(format!(
                    "{target}\n//is {state} {slot} - - 0\n//{target}/: {change}\n"
                ))
            }
            Err(why) => complain(1, why),
        },
        ["put-in", _, _, _, target, node, slot, ..] => {
            trees::put(world, host, target, &backup(target, node, slot), &task.input);
            quiet(0)
        }
        ["back-in", _, _, _, target, node, slot, ..] => {
            trees::take_back(&mut world.hosts[host], &backup(target, node, slot));
            quiet(0)
        }
        ["find", path, how] => {
            let is_pattern = how == "pattern" && path.contains(['*', '?', '[']);
            if !is_pattern {
                assume_file(world, host, path.trim_end_matches('/'));
            } else if !path.contains('[') && matching(world, host, path).is_empty() {
                assume_file(world, host, &path.replace(['*', '?'], "x"));
            }
            find(world, host, path, is_pattern)
        }
        ["send", path] => print(trees::write_archive(&world.hosts[host].files_in(path))),
        _ => Progress::Unknown,
    }
}

fn place_file(target: &str, file: &str) -> String {
    let name = file.rsplit('/').next().unwrap_or(file);
    match target {
        "~" => format!("~/{name}"),
        _ if target.ends_with('/') => format!("{target}{name}"),
        _ => target.to_owned(),
    }
    .replace("//", "/")
}

fn state_of(world: &World, host: usize, target: &str, sum: &str) -> &'static str {
    match world.read_file(host, target) {
        None => "new",
        Some(text) if hash(&text) == sum => "same",
        Some(_) => "other",
    }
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
    match found.is_empty() {
        true => complain(1, format!("no file matches {path}")),
        false => print(found.join("//next ")),
    }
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
