//! The programs that change files: `cp`, `tee` and their like.

use crate::simulator::task::{Progress, Task, print, quiet};
use crate::simulator::world::World;

/// Here lie the data of services, devices, and the system itself. What a change there does, nobody can say.
const DELICATE: [&str; 12] = [
    "/bin",
    "/boot",
    "/dev",
    "/lib",
    "/lib64",
    "/proc",
    "/pstorage",
    "/sbin",
    "/sys",
    "/usr",
    "/var/lib",
    "/vz",
];

/// Nothing is lost for good that is removed from here.
const DISPOSABLE: [&str; 9] = [
    "/etc",
    "/home",
    "/root",
    "/run",
    "/tmp",
    "/var/cache",
    "/var/log",
    "/var/run",
    "/var/tmp",
];

fn is_below(path: &str, folders: &[&str]) -> bool {
    let inside = |folder: &&str| {
        path.strip_prefix(*folder)
            .is_some_and(|rest| rest.len() > 1 && rest.starts_with('/'))
    };
    folders.iter().any(inside)
}

/// Whether a file may be written without harm to what is simulated, or to what is not.
pub(in crate::simulator) fn is_plain(path: &str) -> bool {
    !path.starts_with('/')
        || is_below(path, &["/usr/local"])
        || !(DELICATE.contains(&path.trim_end_matches('/')) || is_below(path, &DELICATE))
}

/// Whether a path may be removed without harm; `lost+found` is what a fresh file system holds.
pub(super) fn is_disposable(path: &str) -> bool {
    is_below(path, &DISPOSABLE) || path.ends_with("/lost+found")
}

/// Runs a program that changes files. Where a file is not simulated, only whether it may be changed counts.
pub(in crate::simulator) fn edit(world: &mut World, task: &Task, name: &str) -> Progress {
    let arguments = task.arguments();
    let valued: &[&str] = match name {
        "install" => &["-m", "-o", "-g"],
        "truncate" => &["-s"],
        _ => &[],
    };
    let mut operands = Vec::new();
    let mut rest = arguments.iter().copied();
    while let Some(word) = rest.next() {
        if valued.contains(&word) {
            rest.next();
        } else if !word.starts_with('-') || word == "-" {
            operands.push(word);
        }
    }
    match name {
        "tee" => {
            let appends = arguments.contains(&"-a");
            if !operands.iter().all(|path| is_plain(path)) {
                return Progress::Unknown;
            }
            for path in operands {
                let file = world.hosts[task.host].files.entry(path.to_owned()).or_default();
                if !appends {
                    file.clear();
                }
                file.push_str(&task.input);
            }
            print(task.input.clone())
        }
        "chmod" | "chown" | "truncate" => {
            let paths = &operands[operands.len().min(usize::from(name != "truncate"))..];
            if !paths.iter().all(|path| is_plain(path)) {
                return Progress::Unknown;
            }
            if name == "truncate" {
                for path in paths {
                    world.hosts[task.host]
                        .files
                        .insert((*path).to_owned(), String::new());
                }
            }
            quiet(0)
        }
        "rmdir" => {
            let known = &mut world.hosts[task.host].directories;
            match operands
                .iter()
                .all(|path| known.remove(path.trim_end_matches('/')))
            {
                true => quiet(0),
                false => Progress::Unknown,
            }
        }
        _ => copy(world, task.host, name, &operands),
    }
}

/// `cp`, `install`, `ln` and `mv`.
fn copy(world: &mut World, host: usize, name: &str, operands: &[&str]) -> Progress {
    let Some((target, sources)) = operands.split_last().filter(|(_, sources)| !sources.is_empty()) else {
        // `install -d`, `cp -t` and `ln` are right with one operand.
        return Progress::Unknown;
    };
    let is_moved = name == "mv";
    let may_go = |path: &&&str| is_disposable(path) || world.hosts[host].files.contains_key(**path);
    if !is_plain(target) || (is_moved && !sources.iter().all(|path| may_go(&path))) {
        return Progress::Unknown;
    }
    let is_folder = target.ends_with('/') || world.is_directory(host, target) || sources.len() > 1;
    for source in sources {
        let path = match is_folder {
            true => {
                let own = source.trim_end_matches('/').rsplit('/').next().unwrap_or(source);
                format!("{}/{own}", target.trim_end_matches('/'))
            }
            false => (*target).to_owned(),
        };
        let text = world.read_file(host, source).unwrap_or_default();
        let files = &mut world.hosts[host].files;
        if is_moved {
            files.remove(*source);
        }
        files.insert(path, text);
    }
    quiet(0)
}

#[cfg(test)]
mod tests {
    use super::{is_disposable, is_plain};

    #[test]
    fn data_are_no_plain_files() {
        assert!(is_plain("/etc/kv.conf") && is_plain("/usr/local/bin/x") && !is_plain("/var/lib/mysql/x"));
        assert!(
            is_disposable("/tmp/x")
                && is_disposable("/data/lost+found")
                && !is_disposable("/tmp")
                && !is_disposable("/data")
                && !is_disposable("/etc/")
        );
    }
}
