//! `set-line`, `link`, `make-folder` and `remove`. A simulated node is assumed to have the files that they need.

use super::backups::{backup, free_slot};
use super::copies::{compare, hash};
use super::{files, trees};
use crate::simulator::task::{Progress, print, quiet};
use crate::simulator::world::World;

/// `arguments` begin with the task of the program.
pub(super) fn run(world: &mut World, host: usize, arguments: &[&str]) -> Progress {
    match *arguments {
        ["look-line", target, node, line, _] => {
            let old = world.read_file(host, target).unwrap_or_default();
            let new = with_line(&old, line);
            let state = if new == old { "same" } else { "other" };
            let slot = free_slot(world, host, target, node);
            let sum = hash(&new);
            print(format!(
                "{target}\n//is {state} {slot} 644 0 {sum} -\n//{target}: a line is set\n"
            ))
        }
        ["differ-line", target, _, line, _] => {
            let old = world.read_file(host, target).unwrap_or_default();
            print(compare(&old, &with_line(&old, line), target).1)
        }
        ["put-line", _, target, node, slot, .., line, _] => {
            let old = world.read_file(host, target).unwrap_or_default();
            let files = &mut world.hosts[host].files;
            files.insert(target.to_owned(), with_line(&old, line));
            files.entry(backup(target, node, slot)).or_insert(old);
            quiet(0)
        }
        [
            task @ ("look-link" | "look-folder" | "look-removal"),
            target,
            node,
            source,
            _,
        ] => {
            let target = target.trim_end_matches('/');
            let (is_same, change) = match task {
                "look-link" => (
                    world.read_file(host, target) == Some(write_link(source)),
                    format!("link to {source}"),
                ),
                "look-folder" => (world.is_directory(host, target), "new folder".to_owned()),
                _ => (false, "it is removed".to_owned()),
            };
            let state = if is_same { "same" } else { "other" };
            let slot = free_slot(world, host, target, node);
            print(format!("{target}\n//is {state} {slot} 0\n//{target}: {change}\n"))
        }
        [
            task @ ("put-link" | "put-folder" | "put-removal"),
            target,
            node,
            slot,
            _,
            _,
            _,
            source,
            _,
        ] => {
            trees::back_up(&mut world.hosts[host], target, &backup(target, node, slot));
            match task {
                "put-link" => {
                    _ = world.hosts[host]
                        .files
                        .insert(target.to_owned(), write_link(source))
                }
                "put-folder" => _ = world.hosts[host].directories.insert(target.to_owned()),
                _ => _ = files::remove(world, host, &["-rf", target]),
            }
            quiet(0)
        }
        ["back-path", target, node, slot, ..] => {
            trees::take_back(&mut world.hosts[host], &backup(target, node, slot));
            quiet(0)
        }
        ["is-back-path", target, node, slot, ..] => {
            let mark = format!("{}/whole", backup(target, node, slot));
            quiet(i32::from(world.read_file(host, &mark).is_some()))
        }
        _ => Progress::Unknown,
    }
}

fn with_line(text: &str, line: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    if lines.contains(&line) {
        return text.to_owned();
    }
    lines.into_iter().chain([line, ""]).collect::<Vec<_>>().join("\n")
}

fn write_link(source: &str) -> String {
    format!("a link to {source}\n")
}
