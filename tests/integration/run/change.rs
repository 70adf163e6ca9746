//! A host's block is one change. Whatever fails, a host ends wholly new or wholly old, and runs what its disk has; or it is
//! recorded as out, and still has its old files. The judge reads only the files of the stand-ins in `tests/data/change`.

use std::collections::HashSet;
use std::fs;
use std::path::Path;

use super::axes::{Pair, QUICK_TABLES, STOPS, Stop, Table, count_missing, pairs_of, vary};
use crate::pty::Terminal;
use crate::support::{
    NAMESPACES, PROGRAM, data, is_sampled, is_thinly_sampled, path_without_ports, require_user_namespaces,
};

const CHANGES: [&str; 4] = ["copy", "template", "command", "both"];
/// The changes that have no local source.
const PATH_CHANGES: [&str; 4] = ["set-line", "link", "make-folder", "remove"];
const EFFECTS: [&str; 3] = ["reload", "restart", "script"];
const FAULTS: [&str; 7] = ["none", "step", "works", "watch", "flaw", "refusal", "time-limit"];
const WAYS: [&str; 3] = ["runbook", "prompt", "resume"];
/// Where the step that writes the file stands.
const PLACES: [&str; 3] = ["block", "verb", "loop"];
/// Where the first run is killed.
const CUTS: [&str; 3] = ["before-restart", "check", "rollback"];
/// What the operator does next: a resume, the same command, the same without the journal, or the same with the old source.
const SEQUELS: [&str; 4] = ["resume", "again", "elsewhere", "reverted"];

const HOSTS: &str = "name = 'change'\n[groups]\nweb = 'w[1-2]'\nquorate_lock = 'w1'\n\
    [nodes.w1]\nconnection = 'local'\nenvironment.HOST = 'w1'\n[nodes.w2]\nconnection = 'local'\nenvironment.HOST = 'w2'\n";

pub(super) fn inventory(table: Table) -> String {
    let keys = table.keys("shop", "2s");
    format!("{HOSTS}[services.shop]\non = 'web'\nworks = 'shop works'\nstart-limit = '2s'\n{keys}")
}

#[derive(Debug, Clone, Copy)]
struct Row {
    change: &'static str,
    effect: &'static str,
    fault: &'static str,
    way: &'static str,
    place: &'static str,
    /// With a cut, `way` is one of the sequels.
    cut: Option<&'static str>,
    /// The fault and the kill spare the hosts before this one.
    stop: Stop,
    table: Table,
}

const PLAIN: Row = Row {
    change: "copy",
    effect: "restart",
    fault: "none",
    way: "runbook",
    place: "block",
    cut: None,
    stop: Stop::First,
    table: Table::Watched,
};

impl Row {
    fn stops_on(self) -> &'static str {
        match self.stop {
            Stop::First => "w1",
            Stop::Later => "w2",
        }
    }

    fn is_spared(self, host: &str) -> bool {
        host < self.stops_on()
    }

    /// The budget refuses a restart while the other host is down.
    fn is_refused_by_budget(self) -> bool {
        (self.fault, self.effect) == ("refusal", "restart")
    }

    fn runbook(self) -> String {
        let mut steps = Vec::new();
        if self.effect == "script" {
            steps.push(r#"undo < run "shop apply" >"#);
        }
        let write = match self.change {
            "command" => r#"note "no file""#,
            "template" => r#"template "conf.j2" to "state/$node/conf""#,
            "folder" => r#"copy "site/" to "state/$node""#,
            "set-line" => r#"set-line "state/$node/conf" new replacing=/^old$/"#,
            "link" => r#"link "state/$node/conf" to second"#,
            "make-folder" => r#"make-folder "state/$node/made""#,
            "remove" => r#"remove "state/$node/conf""#,
            _ => r#"copy "conf" to "state/$node/conf""#,
        };
        let placed = match self.place {
            "verb" => "write-it".to_owned(),
            "loop" => format!("for turn in [one] < note $turn; {write} >"),
            _ => write.to_owned(),
        };
        steps.push(&placed);
        if ["command", "both"].contains(&self.change) {
            steps.push(r#"undo < run "echo old >state/$node/link" >; run "echo new >state/$node/link""#);
        }
        if self
            .cut
            .map_or(self.way == "resume", |cut| cut == "before-restart")
        {
            steps.push(r#"probe "shop kill-quorate""#);
        }
        let effect = match self.effect {
            "reload" => "reload shop",
            "restart" => "restart shop",
            _ => r#"run "shop apply""#,
        };
        let if_changed = format!("if changed < {effect} >");
        steps.push(
            if self.change == "template" || PATH_CHANGES.contains(&self.change) || self.cut.is_some() {
                &if_changed
            } else {
                effect
            },
        );
        let test = match self.stop {
            Stop::First => "false",
            Stop::Later => "test $node = w1",
        };
        let failing_step = format!(r#"run "{test}""#);
        let failing_guard = format!(r#"require (succeeds "{test}")"#);
        // A busy machine may need that second for any command, so the limit spares the other host too.
        let hanging_step = format!(r#"if $node is {} < run "shop hang" limit=1s >"#, self.stops_on());
        steps.extend(match self.fault {
            "step" => Some(failing_step.as_str()),
            "refusal" if self.effect != "restart" => Some(failing_guard.as_str()),
            "time-limit" => Some(hanging_step.as_str()),
            _ => None,
        });
        let verb = if self.place == "verb" {
            format!("verb write-it() < {write} >\n")
        } else {
            String::new()
        };
        format!("{verb}on web serially < {} >\n", steps.join("; "))
    }

    fn new_state(self) -> &'static str {
        match self.change {
            "command" => "old new",
            "both" => "new new",
            _ => "new old",
        }
    }

    /// What is wrong at the end, with quorate's output.
    fn run(self) -> Option<String> {
        let folder = tempfile::tempdir().expect("there is a temporary folder");
        let write =
            |name: &str, text: &str| fs::write(folder.path().join(name), text).expect("it is writable");
        fs::create_dir(folder.path().join("state")).expect("it is writable");
        write("cluster.toml", &inventory(self.table));
        write("state/stops-on", &format!("{}\n", self.stops_on()));
        // With the fault `same`, the first host has its file already.
        let is_same = format!("{} and inventory_hostname == 'w1'", self.fault == "same");
        write("conf.j2", &format!("{{{{ 'old' if {is_same} else 'new' }}}}\n"));
        write("state/cut", &format!("{}\n", self.cut.unwrap_or_default()));
        write("work.runbook", &self.runbook());
        let fault = if self.is_refused_by_budget() {
            "peer"
        } else {
            self.fault
        };
        write("state/fault", &format!("{fault}\n"));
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
        let result = folder.path().join("result");
        let verdict = match self.cut {
            Some(_) => self.judge_sequel(&result, code == Some(0)),
            None => self.judge(&result, code == Some(0)),
        };
        verdict.err().map(|why| format!("{self:?}: {why}\n{screen}"))
    }

    /// Types the block, takes the way back if a step fails, and leaves.
    fn type_into(self, terminal: &mut Terminal) {
        let runbook = self.runbook();
        let mut lines = runbook.lines();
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
            } else if let Some(line) = lines.next() {
                terminal.press(&format!("{line}\r"));
            } else {
                return terminal.press("\u{4}");
            }
        }
    }

    fn judge(self, state: &Path, has_succeeded: bool) -> Result<(), String> {
        let read = |name: &str| read_file(state, name);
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
            ("time-limit", _) if self.stop == Stop::Later => ["new", "out"],
            ("time-limit", _) => ["out", "old"],
            _ if self.stop == Stop::Later => ["new", "old"],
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

    /// Exit code 0 means that every host runs what its disk has, and only a commit may lose the old file.
    fn judge_sequel(self, state: &Path, has_succeeded: bool) -> Result<(), String> {
        let read = |name: &str| read_file(state, name);
        if state.join("victim").exists() {
            return Err("the first run was not cut".to_owned());
        }
        let is_good = self.fault == "none" || self.way == "reverted";
        let has_failing_step = ["step", "refusal", "time-limit"].contains(&self.fault);
        // A new run finds the flaw in its first reading of that host. So it commits there, and stops at the next one.
        let is_rerun = ["again", "elsewhere"].contains(&self.way);
        let hides_flaw = self.fault == "flaw" && is_rerun && self.cut != Some("rollback");
        if has_succeeded != ((is_good && !has_failing_step) || (hides_flaw && self.stop == Stop::Later)) {
            return Err(format!("quorate has succeeded: {has_succeeded}"));
        }
        let may_commit = self.fault == "none" || hides_flaw;
        if read("old-at-cut").is_empty() || (!may_commit && read("old-at-end").is_empty()) {
            return Err(format!("the old file of {} is lost", self.stops_on()));
        }
        for host in ["w1", "w2"] {
            let conf = read(&format!("{host}/conf"));
            let disk = format!("{conf} {}", read(&format!("{host}/link")));
            let running = read(&format!("{host}/running"));
            // Beside a command that may still run, nothing is rolled back.
            if self.fault == "time-limit" && host == self.stops_on() {
                continue;
            }
            let has_passed = self.fault == "none" || self.is_spared(host);
            let is_new = (has_passed && self.way != "reverted") || (hides_flaw && host == self.stops_on());
            let expected = if is_new { "new" } else { "old" };
            // Only a run that has failed before its restart cannot know what the host runs. The host then remembers.
            let is_remembered = !has_succeeded && !read("notes").is_empty();
            if conf != expected || (running != disk && !is_remembered) {
                return Err(format!("{host} has {disk} on its disk, and runs {running}"));
            }
        }
        let left = read("backups") + &read("notes");
        if has_succeeded && !left.is_empty() {
            return Err(format!("a success has left {left}"));
        }
        Ok(())
    }

    /// Whether the first run comes to the cut, and the sequel can end well.
    fn is_possible(self) -> bool {
        let is_reached = match self.cut {
            Some("check") => ["none", "works", "watch", "flaw"].contains(&self.fault),
            // The stand-in cuts at a `mv`.
            Some("rollback") => !["none", "time-limit"].contains(&self.fault) && self.change != "make-folder",
            _ => true,
        };
        // The old source does not take a command back.
        let has_source = self.change != "both" && !PATH_CHANGES.contains(&self.change);
        is_reached && !self.is_refused_by_budget() && (has_source || self.way != "reverted")
    }

    /// The same row on each host and with each table, as far as its fault shows there before the commit.
    fn variants(self) -> Vec<Row> {
        let mut rows = Vec::new();
        for stop in STOPS {
            rows.extend(QUICK_TABLES.map(|table| Row { stop, table, ..self }));
        }
        rows.retain(|row| match row.fault {
            "watch" => row.stop == Stop::First && row.table != Table::Unwatched,
            _ => row.stop == Stop::First || !row.is_refused_by_budget(),
        });
        rows
    }

    fn pairs(self) -> Vec<Pair> {
        let cut = self.cut.unwrap_or_default();
        let values = [self.change, self.effect, self.fault, self.way, self.place, cut];
        let mut values = values.map(str::to_owned).to_vec();
        values.extend([format!("{:?}", self.stop), format!("{:?}", self.table)]);
        pairs_of(&values)
    }
}

fn read_file(state: &Path, name: &str) -> String {
    let text = fs::read_to_string(state.join(name)).unwrap_or_default();
    text.trim().to_owned()
}

/// Rows with a cut that have every possible pair of values.
fn cut_rows() -> Vec<Row> {
    let mut all = Vec::new();
    for change in ["copy", "template", "folder", "both"]
        .into_iter()
        .chain(PATH_CHANGES)
    {
        for effect in EFFECTS {
            for fault in FAULTS {
                for way in SEQUELS {
                    for place in PLACES {
                        all.extend(CUTS.map(|cut| Row {
                            change,
                            effect,
                            fault,
                            way,
                            place,
                            cut: Some(cut),
                            ..PLAIN
                        }));
                    }
                }
            }
        }
    }
    all.retain(|row| row.is_possible());
    let all: Vec<(Row, Vec<Pair>)> = all.into_iter().map(|row| (row, row.pairs())).collect();
    let mut missing: HashSet<Pair> = all.iter().flat_map(|(_, pairs)| pairs.clone()).collect();
    let mut rows = Vec::new();
    while !missing.is_empty() {
        let best = all.iter().max_by_key(|(_, pairs)| count_missing(pairs, &missing));
        let (row, pairs) = best.expect("there are rows");
        for pair in pairs {
            missing.remove(pair);
        }
        rows.push(row.variants());
    }
    vary(&rows, Row::pairs)
}

fn rows() -> Vec<Row> {
    let mut rows = Vec::new();
    // The place moves on with each axis, so that it meets every value of each.
    for (one, change) in CHANGES.into_iter().chain(PATH_CHANGES).enumerate() {
        for (two, effect) in EFFECTS.into_iter().enumerate() {
            for (three, fault) in FAULTS.into_iter().enumerate() {
                rows.extend(WAYS.into_iter().enumerate().map(|(four, way)| Row {
                    change,
                    effect,
                    fault,
                    way,
                    place: PLACES[(one + two + three + four) % PLACES.len()],
                    ..PLAIN
                }));
            }
        }
    }
    let variants: Vec<Vec<Row>> = rows.into_iter().map(Row::variants).collect();
    let mut rows = vary(&variants, Row::pairs);
    rows.retain(|row| is_thinly_sampled(format!("{row:?}")));
    rows.extend(
        cut_rows()
            .into_iter()
            .filter(|row| is_sampled(format!("{row:?}"))),
    );
    rows.extend(EFFECTS.map(|effect| Row {
        change: "template",
        effect,
        fault: "same",
        ..PLAIN
    }));
    // `quorate copy` has no further step, so only a service that reads its files by itself can fail.
    rows.extend(["none", "works", "flaw"].map(|fault| Row {
        effect: "none",
        fault,
        way: "copy",
        ..PLAIN
    }));
    rows.extend(STOPS.map(|stop| Row {
        way: "resume",
        stop,
        table: Table::UsualWatch,
        ..PLAIN
    }));
    let wanted = std::env::var("QUORATE_ROWS").unwrap_or_default();
    rows.retain(|row| format!("{row:?}").contains(&wanted));
    rows
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn host_ends_wholly_new_or_wholly_old() {
    require_user_namespaces();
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
