//! The programs that change files: `cp`, `sed -i` and their like.

use regex::{Captures, Regex, RegexBuilder};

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
        "sed" => &["-e"],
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
        "sed" => run_sed(world, task, &arguments, operands),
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

/// Runs `sed` with one order, `s/…/…/`, `/…/d` or with `-n` `/…/p`, on its input or on files.
fn run_sed(world: &mut World, task: &Task, arguments: &[&str], mut operands: Vec<&str>) -> Progress {
    let is_in_place = |word: &&str| {
        word.starts_with("--in-place")
            || (word.starts_with("-i") || (word.ends_with('i') && word.starts_with('-')))
    };
    let in_place = arguments.iter().any(is_in_place);
    let given = arguments.iter().position(|word| *word == "-e");
    let order = match given {
        Some(at) => arguments.get(at + 1).copied(),
        None if operands.is_empty() => None,
        None => Some(operands.remove(0)),
    };
    let letters: String = arguments
        .iter()
        .filter(|word| word.starts_with('-'))
        .copied()
        .collect();
    let order = order.and_then(|order| SedOrder::read(order, letters.contains(['E', 'r'])));
    if in_place {
        for path in &operands {
            let file = world.hosts[task.host].files.get_mut(*path);
            match (file, &order) {
                (Some(text), Some(order)) => *text = order.apply(text, letters.contains('n')),
                (None, _) if is_plain(path) => {}
                _ => return Progress::Unknown,
            }
        }
        return quiet(0);
    }
    let Some(order) = order else {
        return Progress::Unknown;
    };
    let text = match operands.first() {
        None => Some(task.input.clone()),
        Some(path) => world.read_file(task.host, path),
    };
    match text {
        Some(text) => print(order.apply(&text, letters.contains('n'))),
        None => Progress::Unknown,
    }
}

/// What `sed` does with each line.
enum SedOrder {
    Replace {
        pattern: Regex,
        with: String,
        everywhere: bool,
        prints: bool,
    },
    Delete(Regex),
    Print(Regex),
}

impl SedOrder {
    fn read(order: &str, is_extended: bool) -> Option<SedOrder> {
        let build = |pattern: &str, ignores_case: bool| {
            let pattern = match is_extended {
                true => pattern.to_owned(),
                false => extend(pattern),
            };
            RegexBuilder::new(&pattern)
                .case_insensitive(ignores_case)
                .build()
                .ok()
        };
        if let Some(rest) = order.strip_prefix('s') {
            let sign = rest.chars().next()?;
            let parts = split_at(&rest[sign.len_utf8()..], sign);
            let [pattern, with, flags] = parts.as_slice() else {
                return None;
            };
            if flags.contains(|flag: char| !"gpIi".contains(flag)) {
                return None;
            }
            return Some(SedOrder::Replace {
                pattern: build(pattern, flags.contains(['I', 'i']))?,
                with: with.clone(),
                everywhere: flags.contains('g'),
                prints: flags.contains('p'),
            });
        }
        let parts = split_at(order.strip_prefix('/')?, '/');
        match parts.as_slice() {
            [pattern, order] if order == "d" => Some(SedOrder::Delete(build(pattern, false)?)),
            [pattern, order] if order == "p" => Some(SedOrder::Print(build(pattern, false)?)),
            _ => None,
        }
    }

    fn apply(&self, text: &str, is_silent: bool) -> String {
        let mut made = String::new();
        for line in text.lines() {
            let (line, shows, again) = match self {
                SedOrder::Replace {
                    pattern,
                    with,
                    everywhere,
                    prints,
                } => {
                    let fill = |found: &Captures<'_>| fill_in(with, found);
                    let is_found = pattern.is_match(line);
                    let count = usize::from(!everywhere);
                    (
                        pattern.replacen(line, count, fill).into_owned(),
                        !is_silent,
                        *prints && is_found,
                    )
                }
                SedOrder::Delete(pattern) => (line.to_owned(), !is_silent && !pattern.is_match(line), false),
                SedOrder::Print(pattern) => (line.to_owned(), !is_silent, pattern.is_match(line)),
            };
            for _ in 0..usize::from(shows) + usize::from(again) {
                made.push_str(&line);
                made.push('\n');
            }
        }
        made
    }
}

/// The parts between signs that no backslash stands before.
fn split_at(text: &str, sign: char) -> Vec<String> {
    let mut parts = vec![String::new()];
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        let last = parts.last_mut().expect("there is always one");
        match letter {
            '\\' => match letters.next() {
                Some(next) if next == sign => last.push(sign),
                next => {
                    last.push('\\');
                    last.extend(next);
                }
            },
            _ if letter == sign => parts.push(String::new()),
            _ => last.push(letter),
        }
    }
    parts
}

/// A basic regular expression as an extended one: what has a backslash there has none here.
fn extend(pattern: &str) -> String {
    let mut made = String::new();
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => match letters.next() {
                Some(next) if "(){}|+?".contains(next) => made.push(next),
                next => {
                    made.push('\\');
                    made.extend(next);
                }
            },
            _ if "(){}|+?".contains(letter) => {
                made.push('\\');
                made.push(letter);
            }
            _ => made.push(letter),
        }
    }
    made
}

/// The text that takes the place of what was found: `&` is all of it, `\1` a part.
fn fill_in(with: &str, found: &Captures<'_>) -> String {
    let mut made = String::new();
    let mut letters = with.chars();
    while let Some(letter) = letters.next() {
        match letter {
            '&' => made.push_str(&found[0]),
            '\\' => match letters.next() {
                Some('n') => made.push('\n'),
                Some(next) => match next.to_digit(10) {
                    Some(part) => made.push_str(found.get(part as usize).map_or("", |part| part.as_str())),
                    None => made.push(next),
                },
                None => made.push('\\'),
            },
            _ => made.push(letter),
        }
    }
    made
}

#[cfg(test)]
mod tests {
    use super::{SedOrder, is_disposable, is_plain};

    #[test]
    fn lines_are_changed_as_sed_changes_them() {
        let cases = [
            ("s/a/b/", false, "aa\nc\n", "ba\nc\n"),
            ("s|a|/x|g", false, "aa\n", "/x/x\n"),
            (r"s/^\(a*\)=.*/\1=[&]/", false, "aa=1\n", "aa=[aa=1]\n"),
            ("/^a/d", false, "a\nb\n", "b\n"),
            ("/^a/p", true, "a\nb\n", "a\n"),
        ];
        for (order, is_silent, text, wanted) in cases {
            let order = SedOrder::read(order, false).expect(order);
            assert_eq!(order.apply(text, is_silent), wanted);
        }
        assert!(SedOrder::read("1,3{N;d}", false).is_none());
    }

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
