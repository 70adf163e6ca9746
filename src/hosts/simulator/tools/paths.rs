//! The verbs that change paths. A simulated node keeps neither owners nor modes, is assumed to have the files that a line
//! or a link needs, and has no change pending from an earlier run.

use super::backups::{backup, free_slot};
use super::copies::{USUAL_MODE, compare, describe_file, hash};
use super::{files, trees};
use crate::library::{PathChange, PathReply, PathRequest, PathState, Source, Wanted};
use crate::simulator::world::World;
use crate::transport::Outcome;

/// A node, and what its command reads.
pub(in crate::simulator) struct PathTools<'t> {
    pub world: &'t mut World,
    pub host: usize,
    pub input: &'t str,
}

/// What a request prints, or why it has failed.
type Answer = Result<String, String>;

impl PathTools<'_> {
    pub fn answer(&mut self, request: &PathRequest) -> Outcome {
        let answer = match request {
            PathRequest::ReadSource {
                file,
                has_mode,
                is_rendered,
            } => self.read_source(file, *has_mode, *is_rendered),
            PathRequest::Look { target, wanted } => self.look(target, wanted).map(|reply| reply.to_string()),
            PathRequest::Compare(change) => Ok(self.compare(change)),
            PathRequest::Put(change) => self.put(change),
            PathRequest::IsPut(change) => return verdict(self.is_put(change)),
            PathRequest::Restore(change) => self.restore(change),
            PathRequest::IsRestored(change) => return verdict(self.is_restored(change)),
            PathRequest::Finish { backup, .. } => {
                let backup = self.backup(&backup.path, &backup.slot);
                let files = &mut self.world.hosts[self.host].files;
                files.remove(&format!("{backup}/whole"));
                files.remove(&backup);
                Ok(String::new())
            }
            // It has neither notes of packages nor records of runs.
            PathRequest::LookForPackages { .. }
            | PathRequest::NotePackages { .. }
            | PathRequest::ForgetPackages { .. }
            | PathRequest::CompareBack(_)
            | PathRequest::TakeBack(_)
            | PathRequest::GiveBack(_)
            | PathRequest::CloseBack { .. } => Ok(String::new()),
        };
        match answer {
            Ok(output) => Outcome::of(0, output, String::new()),
            Err(why) => Outcome::of(1, String::new(), why + "\n"),
        }
    }

    fn read_source(&self, file: &str, has_mode: bool, is_rendered: bool) -> Answer {
        let source = if is_rendered {
            describe_file(self.input)
        } else {
            trees::describe_own(self.world, file)?
        };
        source.refuse_mode(file, has_mode)?;
        Ok(source.to_reply())
    }

    fn look(&self, target: &str, wanted: &Wanted) -> Result<PathReply, String> {
        let path = target.trim_end_matches('/');
        let mut reply = match wanted {
            Wanted::Copy {
                file, source, mode, ..
            } => match source {
                Source::File { sum, .. } => self.look_at_file(&place_file(target, file), sum, mode)?,
                Source::Folder { sum, .. } => self.look_at_tree(target, file, sum)?,
            },
            Wanted::Line { line, .. } => {
                let old = self.read(target).unwrap_or_default();
                let new = with_line(&old, line);
                PathReply {
                    sum: hash(&new),
                    ..reply_for(target, new == old, "a line is set")
                }
            }
            Wanted::Link { source } => {
                let is_same = self.read(path) == Some(write_link(source));
                reply_for(path, is_same, &format!("link to {source}"))
            }
            Wanted::Folder { .. } => reply_for(path, self.world.is_directory(self.host, path), "new folder"),
            Wanted::Removal => reply_for(path, false, "it is removed"),
        };
        reply.slot = free_slot(self.world, self.host, &reply.path).to_string();
        Ok(reply)
    }

    fn look_at_file(&self, path: &str, sum: &str, mode: &str) -> Result<PathReply, String> {
        if self.world.is_directory(self.host, path) {
            return Err(format!(
                "{path} is a folder: use {path}/ as the destination to copy into it"
            ));
        }
        if let Some(text) = self.read(path) {
            return Ok(reply_for(
                path,
                hash(&text) == sum,
                "existing file gets new content",
            ));
        }
        let usual = format!("{USUAL_MODE:o}");
        let mode = if mode.is_empty() { &usual } else { mode };
        Ok(PathReply {
            state: PathState::New,
            ..reply_for(path, false, &format!("new file, mode {mode}"))
        })
    }

    fn look_at_tree(&self, target: &str, file: &str, sum: &str) -> Result<PathReply, String> {
        let path = trees::place(target, file)?;
        let state = trees::inspect(self.world, self.host, &path, self.input, sum);
        let change = match state {
            PathState::New => "new folder",
            _ => "existing folder gets new content",
        };
        Ok(PathReply {
            changes: format!("{path}/: {change}"),
            path,
            state,
            names: "-".to_owned(),
            ..PathReply::default()
        })
    }

    fn compare(&self, change: &PathChange) -> String {
        let path = &change.found.path;
        let old = self.read(path).unwrap_or_default();
        match &change.wanted {
            Wanted::Line { line, .. } => compare(&old, &with_line(&old, line), path).1,
            wanted if wanted.is_tree() => trees::differences(self.world, self.host, path, self.input),
            _ => compare(&old, self.input, path).1,
        }
    }

    fn put(&mut self, change: &PathChange) -> Answer {
        let path = &change.found.path;
        let backup = self.backup_of(change);
        let old = self.read(path);
        match &change.wanted {
            Wanted::Copy { source, .. } => match source {
                Source::File { sum, .. } if hash(self.input) != *sum => {
                    return Err("what has arrived is not what was sent".to_owned());
                }
                Source::File { .. } => self.replace(change, old, self.input.to_owned()),
                Source::Folder { .. } => trees::put(self.world, self.host, path, &backup, self.input),
            },
            Wanted::Line { line, .. } => {
                let old = old.unwrap_or_default();
                let new = with_line(&old, line);
                self.replace(change, Some(old), new);
            }
            Wanted::Link { source } => {
                let node = &mut self.world.hosts[self.host];
                trees::back_up(node, path, &backup);
                node.files.insert(path.clone(), write_link(source));
            }
            Wanted::Folder { .. } => {
                let node = &mut self.world.hosts[self.host];
                trees::back_up(node, path, &backup);
                node.directories.insert(path.clone());
            }
            Wanted::Removal => {
                trees::back_up(&mut self.world.hosts[self.host], path, &backup);
                files::remove(self.world, self.host, &["-rf", path]);
            }
        }
        Ok(String::new())
    }

    fn replace(&mut self, change: &PathChange, old: Option<String>, new: String) {
        let backup = self.backup_of(change);
        let files = &mut self.world.hosts[self.host].files;
        if let Some(old) = old {
            files.entry(backup).or_insert(old);
        }
        files.insert(change.found.path.clone(), new);
    }

    fn is_put(&self, change: &PathChange) -> bool {
        let sum = match &change.wanted {
            Wanted::Copy {
                source: Source::File { sum, .. },
                ..
            } => sum,
            Wanted::Line { .. } => &change.found.sum,
            _ => return change.found.state == PathState::Same || self.has_tree_backup(change),
        };
        self.read(&change.found.path)
            .is_some_and(|text| hash(&text) == *sum)
    }

    fn restore(&mut self, change: &PathChange) -> Answer {
        let path = &change.found.path;
        let backup = self.backup_of(change);
        let node = &mut self.world.hosts[self.host];
        if !is_single_file(&change.wanted) {
            trees::take_back(node, &backup);
            return Ok(String::new());
        }
        match node.files.remove(&backup) {
            Some(old) => node.files.insert(path.clone(), old),
            None if change.found.state == PathState::New => node.files.remove(path),
            None => return Err(format!("the backup of {path} is gone")),
        };
        Ok(String::new())
    }

    fn is_restored(&self, change: &PathChange) -> bool {
        if !is_single_file(&change.wanted) {
            return !self.has_tree_backup(change);
        }
        let left = match change.found.state {
            PathState::New => change.found.path.clone(),
            _ => self.backup_of(change),
        };
        self.read(&left).is_none()
    }

    fn has_tree_backup(&self, change: &PathChange) -> bool {
        self.read(&format!("{}/whole", self.backup_of(change))).is_some()
    }

    fn backup_of(&self, change: &PathChange) -> String {
        self.backup(&change.found.path, &change.found.slot)
    }

    fn backup(&self, path: &str, slot: &str) -> String {
        backup(&self.world.hosts[self.host], path, slot)
    }

    fn read(&self, path: &str) -> Option<String> {
        self.world.read_file(self.host, path)
    }
}

fn verdict(holds: bool) -> Outcome {
    Outcome::of(i32::from(!holds), String::new(), String::new())
}

fn reply_for(path: &str, is_same: bool, change: &str) -> PathReply {
    PathReply {
        path: path.to_owned(),
        state: if is_same {
            PathState::Same
        } else {
            PathState::Other
        },
        changes: format!("{path}: {change}"),
        ..PathReply::default()
    }
}

/// Whether its backup is a file, and no description of a tree.
fn is_single_file(wanted: &Wanted) -> bool {
    matches!(wanted, Wanted::Copy { .. } | Wanted::Line { .. }) && !wanted.is_tree()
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
