//! `quorate roll-back` takes each kind of change back. The judge compares whole trees with their snapshots: contents, links,
//! owners and modes. `tests/data/change/roll-back` plays the events.

use std::fs;
use std::path::Path;
use std::process::Command;

use super::axes::Table;
use super::change::inventory;
use crate::support::{NAMESPACES, PROGRAM, data, is_full, path_without_ports, require_user_namespaces};

#[derive(Debug, Clone, Copy)]
struct Change {
    /// `@` is the host's tree. The name of a new folder begins with `made`.
    steps: &'static str,
    /// A command in the tree that alters what the steps have replaced. Empty if they only create.
    edit: &'static str,
}

const fn change(steps: &'static str, edit: &'static str) -> Change {
    Change { steps, edit }
}

const CHANGES: [Change; 19] = [
    change(r#"copy "new" to "@/conf" mode=600"#, "echo hand >conf"),
    change(r#"copy "new" to "@/conf.d/""#, ""),
    change(r#"template "new.j2" to "@/conf""#, "chmod 666 conf"),
    change(r#"copy "site/" to "@/conf.d""#, "echo hand >conf.d/deep/b"),
    change(r#"copy "made-2" to "@/releases/""#, ""),
    change(RELEASE, "ln -sfn old current"),
    change(
        r#"set-line "@/conf" "size 2" replacing=/^#?size /"#,
        "echo hand >>conf",
    ),
    change(r#"set-line "@/conf" one; set-line "@/conf" two"#, "rm conf"),
    change(r#"link "@/next" to "releases/1""#, ""),
    change(r#"make-folder "@/made/deep/er" mode=700"#, ""),
    change(r#"make-folder "@/old" mode=711"#, "chmod 700 old"),
    change(r#"remove "@/conf""#, "echo hand >conf"),
    change(r#"remove "@/current/""#, "ln -s old current"),
    change(r#"remove "@/old""#, "mkdir old"),
    change(
        r#"remove "@/old"; make-folder "@/old"; copy "new" to "@/old/a""#,
        "touch old/hand",
    ),
    change(
        r#"copy "new" to "@/old/a"; copy "new" to "@/old/"; remove "@/old""#,
        "mkdir old",
    ),
    change(
        r#"copy "made-2" to "@/"; template "new.j2" to "@/made-2/app"; remove "@/made-2/lib"; link "@/current" to made-2"#,
        "rm current",
    ),
    change(
        r#"copy "new" to "@/odd %20 name/x y"; remove "@/old/b c"; link "@/odd %20 name/a\nb" to "x y""#,
        "touch 'old/b c'",
    ),
    change(
        r#"copy "new" to "@/conf"; copy "site/" to "@/conf.d"; remove "@/releases/1"; make-folder "@/made""#,
        "echo hand >conf",
    ),
];
const RELEASE: &str = r#"copy "made-2" to "@/releases/"; link "@/current" to "releases/made-2""#;

/// What each host has at the end, by the name of its snapshot, and the exit codes on the way.
#[derive(Debug, Clone, Copy)]
struct Event {
    name: &'static str,
    codes: &'static str,
    ends: [&'static str; 2],
}

const fn event(name: &'static str, codes: &'static str, ends: [&'static str; 2]) -> Event {
    Event { name, codes, ends }
}

const OLD: [&str; 2] = ["before", "before"];
const NEW: [&str; 2] = ["after", "after"];
const EVENTS: [Event; 16] = [
    event("plain", "0", OLD),
    event("twice", "0 0", OLD),
    event("dry-run", "0", NEW),
    event("elsewhere", "0", OLD),
    event("limit", "0", ["after", "before"]),
    // A rollback needs to be named.
    event("forth", "0 2 0", NEW),
    event("unfinished", "0", OLD),
    event("finished-later", "0 0 0", OLD),
    event("edit", "4", ["edited", "edited"]),
    event("edit-overridden", "0", ["before", "partly"]),
    event("later-run", "4 0 0", OLD),
    event("dead-host", "5 0", ["before", "after"]),
    event("killed", "0", OLD),
    event("killed-again", "0", OLD),
    event("fails", "1", NEW),
    event("broken", "0", OLD),
];

#[derive(Debug, Clone, Copy)]
struct Row {
    change: Change,
    event: Event,
}

impl Row {
    fn is_possible(self) -> bool {
        match self.event.name {
            "edit" | "edit-overridden" => !self.change.edit.is_empty(),
            // A block that removes the folder into which it copies cannot run twice.
            "finished-later" => !self.change.steps.ends_with(r#"; remove "@/old""#),
            "later-run" => self.change.steps.contains(r#""@/conf""#),
            _ => true,
        }
    }

    /// What is wrong at the end, with quorate's output.
    fn run(self) -> Option<String> {
        let folder = tempfile::tempdir().expect("there is a temporary folder");
        let write =
            |name: &str, text: &str| fs::write(folder.path().join(name), text).expect("it is writable");
        let runbook = |steps: &str| {
            let steps = steps.replace('@', "state/$node/tree");
            format!("on web serially < {steps}; if changed < restart shop > >\n")
        };
        // A resume must remember the watch of the first host.
        let table = if self.event.name == "killed" {
            Table::Watched
        } else {
            Table::Unwatched
        };
        write("cluster.toml", &inventory(table));
        write("work.runbook", &runbook(self.change.steps));
        write("later.runbook", &runbook(r#"copy "later.runbook" to "@/conf""#));
        write("edit", self.change.edit);
        let output = Command::new("unshare")
            .args(NAMESPACES.split(' '))
            .args(["sh", "-c", r#"exec "$@" 2>&1"#, "sh"])
            .arg(data("change/roll-back"))
            .args([PROGRAM, self.event.name])
            .env("PATH", path_without_ports())
            .current_dir(folder.path())
            .output()
            .expect("unshare starts");
        let why = self.judge(&folder.path().join("result")).err()?;
        Some(format!(
            "{self:?}: {why}\n{}",
            String::from_utf8_lossy(&output.stdout)
        ))
    }

    fn judge(self, result: &Path) -> Result<(), String> {
        let read = |name: &str| fs::read_to_string(result.join(name)).unwrap_or_default();
        let codes = read("codes").trim().replace('\n', " ");
        if codes != self.event.codes {
            return Err(format!("the exit codes are {codes}"));
        }
        for (host, expected) in ["w1", "w2"].into_iter().zip(self.event.ends) {
            let snapshot = |name: &str| read(&format!("{name}-{host}"));
            let end = snapshot("end");
            if snapshot("before") == snapshot("after") {
                return Err(format!("the run has not changed {host}"));
            }
            if expected == "partly" {
                keeps_edit(&snapshot("after"), &snapshot("edited"), &end)?;
            } else if end != snapshot(expected) {
                return Err(format!("{host} has\n{end}instead of\n{}", snapshot(expected)));
            }
            // A new folder goes after the restart, unless it is the whole change.
            let running = snapshot("running");
            let is_lasting = |line: &&str| {
                !["/made", "./old", "./releases/1"]
                    .iter()
                    .any(|folder| line.contains(folder))
            };
            let has_read_all = running
                .lines()
                .filter(is_lasting)
                .eq(end.lines().filter(is_lasting));
            if !has_read_all && expected != "edited" {
                return Err(format!("{host} runs\n{running}but has\n{end}"));
            }
            if self.change.steps == RELEASE
                && self.event.name == "plain"
                && !running.contains("./releases/made-2/app")
            {
                return Err(format!("{host} has lost the release that its service still ran"));
            }
        }
        if self.event.name == "broken" && !read("restarts").starts_with("w2") {
            return Err(format!("the order was {}", read("restarts")));
        }
        match read("harm") + &read("pending") {
            left if left.is_empty() => Ok(()),
            left => Err(left),
        }
    }
}

/// Whatever the edit has added or removed must be so at the end.
fn keeps_edit(after: &str, edited: &str, end: &str) -> Result<(), String> {
    let has = |snapshot: &str, line: &str| snapshot.lines().any(|known| known == line);
    let mut lines = after.lines().chain(edited.lines());
    match lines.find(|line| has(after, line) != has(edited, line) && has(end, line) != has(edited, line)) {
        Some(line) => Err(format!("the edit of `{line}` is lost")),
        None => Ok(()),
    }
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn each_change_is_taken_back() {
    require_user_namespaces();
    let wanted = std::env::var("QUORATE_ROWS").unwrap_or_default();
    let mut rows = Vec::new();
    for (number, change) in CHANGES.into_iter().enumerate() {
        for event in EVENTS {
            let row = Row { change, event };
            // Each change is tried plainly, and the last with each event. A row takes several runs.
            let is_basic = event.name == "plain" || number == CHANGES.len() - 1;
            let name = format!("{row:?}");
            if row.is_possible() && (is_basic || is_full()) && name.contains(&wanted) {
                rows.push(row);
            }
        }
    }
    let mut wrong = Vec::new();
    for batch in rows.chunks(4) {
        std::thread::scope(|scope| {
            let running: Vec<_> = batch.iter().map(|row| scope.spawn(|| row.run())).collect();
            wrong.extend(running.into_iter().filter_map(|row| row.join().expect("it ends")));
        });
    }
    assert!(wrong.is_empty(), "{} rows:\n{}", wrong.len(), wrong.join("\n"));
}
