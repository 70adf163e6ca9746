//! A host's block is one change. Whatever fails, a host ends wholly new or wholly old, and runs what its disk has; or it is
//! recorded as out, and still has its old files. The judge reads only the files of the stand-ins in `tests/data/change`.

use std::fs;
use std::path::Path;

use crate::pty::Terminal;
use crate::support::{PROGRAM, data, is_thinly_sampled, lacks_user_namespaces, path_without_ports};

const CHANGES: [&str; 4] = ["copy", "template", "command", "both"];
const EFFECTS: [&str; 3] = ["reload", "restart", "script"];
const FAULTS: [&str; 7] = ["none", "step", "works", "watch", "flaw", "refusal", "time-limit"];
const WAYS: [&str; 3] = ["runbook", "prompt", "resume"];

const NAMESPACES: &str = "--user --map-root-user --mount --net --pid --kill-child --mount-proc";

const INVENTORY: &str = "name = 'change'\n[groups]\nweb = 'w[1-2]'\nquorate_lock = 'w1'\n\
    [nodes.w1]\nconnection = 'local'\nenvironment.HOST = 'w1'\n[nodes.w2]\nconnection = 'local'\nenvironment.HOST = 'w2'\n\
    [services.shop]\non = 'web'\nunit = 'shop'\nworks = 'shop works'\nleave = 'shop leave'\nback = 'shop back'\n\
    watch = '2s'\nstart-limit = '2s'\n";

#[derive(Debug, Clone, Copy)]
struct Row {
    change: &'static str,
    effect: &'static str,
    fault: &'static str,
    way: &'static str,
}

impl Row {
    fn runbook(self) -> String {
        let mut steps = Vec::new();
        if self.effect == "script" {
            steps.push(r#"undo < run "shop apply" >"#);
        }
        match self.change {
            "command" => {}
            "template" => steps.push(r#"template "conf.j2" to "state/$node/conf""#),
            _ => steps.push(r#"copy "conf" to "state/$node/conf""#),
        }
        if ["command", "both"].contains(&self.change) {
            steps.push(r#"undo < run "echo old >state/$node/link" >; run "echo new >state/$node/link""#);
        }
        if self.way == "resume" {
            steps.push(r#"probe "shop kill-quorate""#);
        }
        let effect = match self.effect {
            "reload" => "reload shop",
            "restart" => "restart shop",
            _ => r#"run "shop apply""#,
        };
        let if_changed = format!("if changed < {effect} >");
        steps.push(if self.change == "template" {
            &if_changed
        } else {
            effect
        });
        steps.extend(match self.fault {
            "step" => Some(r#"run "false""#),
            "refusal" if self.effect != "restart" => Some(r#"require (succeeds "false")"#),
            "time-limit" => Some(r#"run "shop hang" limit=1s"#),
            _ => None,
        });
        format!("on web serially < {} >\n", steps.join("; "))
    }

    fn new_state(self) -> &'static str {
        match self.change {
            "copy" | "template" => "new old",
            "command" => "old new",
            _ => "new new",
        }
    }

    /// What is wrong at the end, with quorate's output.
    fn run(self) -> Option<String> {
        let folder = tempfile::tempdir().expect("there is a temporary folder");
        let write =
            |name: &str, text: &str| fs::write(folder.path().join(name), text).expect("it is writable");
        fs::create_dir(folder.path().join("state")).expect("it is writable");
        write("cluster.toml", INVENTORY);
        // With the fault `same`, the first host has its file already.
        let is_same = format!("{} and inventory_hostname == 'w1'", self.fault == "same");
        write("conf.j2", &format!("{{{{ 'old' if {is_same} else 'new' }}}}\n"));
        write("work.runbook", &self.runbook());
        // The budget refuses a restart while the other host is down.
        let is_budget = (self.fault, self.effect) == ("refusal", "restart");
        write(
            "state/fault",
            &format!("{}\n", if is_budget { "peer" } else { self.fault }),
        );
        if self.way == "copy" {
            write("state/live", "");
        }
        let program = data("change/try");
        let mut words = Vec::from_iter(NAMESPACES.split(' '));
        words.extend([program.to_str().expect("it is text"), PROGRAM, self.way]);
        let path = path_without_ports();
        let variables = [("PATH", path.as_str())];
        let mut terminal = Terminal::start_program("unshare", (200, 160), folder.path(), &words, &variables);
        if self.way == "prompt" {
            self.type_into(&mut terminal);
        }
        let (code, screen) = terminal.end();
        let verdict = self.judge(&folder.path().join("result"), code == Some(0));
        verdict.err().map(|why| format!("{self:?}: {why}\n{screen}"))
    }

    /// Types the block, takes the way back if a step fails, and leaves.
    fn type_into(self, terminal: &mut Terminal) {
        let mut keys = self.runbook().replace('\n', "\r");
        let mut last_row = None;
        loop {
            terminal.wait("a question", |terminal| {
                let (row, before) = terminal.cursor();
                Some(row) > last_row
                    && (before.starts_with("change>") || before.trim_end().ends_with("stop]"))
            });
            let (row, before) = terminal.cursor();
            last_row = Some(row);
            if !before.starts_with("change>") {
                // A command that is still running must not be undone.
                terminal.press(if self.fault == "time-limit" {
                    "stop\r"
                } else {
                    "undo\r"
                });
            } else if keys.is_empty() {
                return terminal.press("\u{4}");
            } else {
                terminal.press(&std::mem::take(&mut keys));
            }
        }
    }

    fn judge(self, state: &Path, has_succeeded: bool) -> Result<(), String> {
        let read = |name: &str| {
            fs::read_to_string(state.join(name))
                .unwrap_or_default()
                .trim()
                .to_owned()
        };
        let mut found = Vec::new();
        for host in ["w1", "w2"] {
            let disk = format!(
                "{} {}",
                read(&format!("{host}/conf")),
                read(&format!("{host}/link"))
            );
            let has_backup = read("backups").contains(&format!("/{host}/"));
            let is_whole = read(&format!("{host}/running")) == disk
                && !has_backup
                && !state.join(host).join("out").exists();
            found.push(match (read("records").contains(host), disk.as_str()) {
                (true, _) if has_backup || disk.starts_with("old") => "out".to_owned(),
                (false, "old old") if is_whole => "old".to_owned(),
                (false, _) if is_whole && disk == self.new_state() => "new".to_owned(),
                (is_out, _) => format!("{disk} on its disk; whole: {is_whole}; recorded as out: {is_out}"),
            });
        }
        let expected = match (self.fault, self.way) {
            ("none", "copy") => ["new", "old"],
            ("same", _) if !read("w1/orders").is_empty() => {
                return Err(format!("w1 got {}", read("w1/orders")));
            }
            ("same", _) if !read("w2/orders").starts_with("leave") && self.effect != "reload" => {
                return Err("w2 was not drained".to_owned());
            }
            ("same", _) => ["old", "new"],
            // There is always another line, so a flaw is only shown.
            ("none", _) | ("flaw", "prompt") => ["new", "new"],
            ("time-limit", _) => ["out", "old"],
            _ => ["old", "old"],
        };
        if found != expected || !read("harm").is_empty() {
            return Err(format!("expected {expected:?}, found {found:?} {}", read("harm")));
        }
        if self.way != "prompt" && has_succeeded != ["none", "same"].contains(&self.fault) {
            return Err(format!("quorate has succeeded: {has_succeeded}"));
        }
        Ok(())
    }
}

fn rows() -> Vec<Row> {
    let mut rows = Vec::new();
    for change in CHANGES {
        for effect in EFFECTS {
            for fault in FAULTS {
                rows.extend(WAYS.map(|way| Row {
                    change,
                    effect,
                    fault,
                    way,
                }));
            }
        }
    }
    rows.retain(|it| is_thinly_sampled(format!("{it:?}")));
    rows.extend(EFFECTS.map(|effect| Row {
        change: "template",
        effect,
        fault: "same",
        way: "runbook",
    }));
    // `quorate copy` has no further step, so only a service that reads its files by itself can fail.
    rows.extend(["none", "works", "flaw"].map(|fault| Row {
        change: "copy",
        effect: "none",
        fault,
        way: "copy",
    }));
    rows
}

#[test]
fn host_ends_wholly_new_or_wholly_old() {
    if lacks_user_namespaces() {
        return;
    }
    let mut wrong = Vec::new();
    // A row mostly waits.
    for batch in rows().chunks(24) {
        std::thread::scope(|scope| {
            let running = Vec::from_iter(batch.iter().map(|row| scope.spawn(|| row.run())));
            wrong.extend(running.into_iter().filter_map(|it| it.join().expect("it ends")));
        });
    }
    assert!(wrong.is_empty(), "{} rows:\n{}", wrong.len(), wrong.join("\n"));
}
