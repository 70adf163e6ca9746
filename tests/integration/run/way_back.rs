//! Every way down, in every surrounding, with everything that can go wrong. The hosts are not simulated, and the judge
//! reads only the files of a stand-in for systemd.

use std::fs;
use std::process::{Command, Stdio};
use std::sync::Mutex;

use super::axes::{Pair, QUICK_TABLES, STOPS, Stop, Table, pairs_of, vary};
use crate::support::{Finish, PROGRAM, data, is_sampled, require_user_namespaces};

const UNKNOWN_COMMAND: &str = "run \"deploy\"";
const WAYS_DOWN: [&str; 6] = [
    "restart kv",
    "stop kv; start kv",
    "run \"systemctl restart kv\"",
    UNKNOWN_COMMAND,
    "reboot",
    "retire",
];

const RESUME: (&str, &str) = ("resume", "losing $node < run \"test -e ready-$node\"; % >");

/// The name of each, and the block of a host with `%` for the way down.
const SURROUNDINGS: [(&str, &str); 7] = [
    ("nothing", "%"),
    ("losing", "losing kv < % >"),
    ("whole-host", "losing $node < % >"),
    ("on-leave", "%"),
    (
        "second-attempt",
        "retry 2 times < finally < locally < run \"time-passes\" > >; % >",
    ),
    RESUME,
    ("skip", "%"),
];

const FAULTS: [&str; 7] = [
    "none",
    "peer-fails",
    "stays-down",
    "fails-later",
    "crash-loop",
    "taken-out",
    "peer-out",
];

#[derive(Debug, Clone, Copy)]
struct Row {
    way: &'static str,
    surrounding: (&'static str, &'static str),
    fault: &'static str,
    form: &'static str,
    /// The fault, and the step that fails before a resume, spare the hosts before this one.
    stop: Stop,
    /// `None` for a module.
    table: Option<Table>,
}

impl Row {
    fn name(self) -> String {
        let Row {
            way,
            fault,
            form,
            stop,
            table,
            ..
        } = self;
        format!("{way} {} {fault} {form} {stop:?} {table:?}", self.surrounding.0)
    }

    fn pairs(self) -> Vec<Pair> {
        let mut values = [self.way, self.surrounding.0, self.fault]
            .map(str::to_owned)
            .to_vec();
        values.extend([format!("{:?}", self.stop), format!("{:?}", self.table)]);
        pairs_of(&values)
    }

    /// The same row on each host, and with each inventory that can run it.
    fn variants(self) -> Vec<Row> {
        // Only a module has this verb, and two members have none to spare.
        if self.way == "retire" {
            return vec![self];
        }
        let mut rows = Vec::new();
        for stop in STOPS {
            rows.push(Row { stop, ..self });
            for table in QUICK_TABLES {
                rows.push(Row {
                    stop,
                    table: Some(table),
                    ..self
                });
            }
        }
        // A table's own `on-leave` verb comes with its `leave`.
        rows.retain(|row| row.table.is_none() || row.surrounding.0 != "on-leave");
        // The crashes come after the start, so only a watch sees them in time.
        rows.retain(|row| row.fault != "crash-loop" || row.table != Some(Table::Unwatched));
        rows
    }

    fn inventory(self, with_module: String) -> String {
        let Some(table) = self.table else {
            return with_module;
        };
        let hosts = with_module.replace("system = \"kv\"\n", "");
        let keys = table.keys("kv", "1s");
        format!(
            "{hosts}[services.kv]\non = 'kv_nodes'\nworks = 'kv works'\nmay-lose = 'a minority'\nstart-limit = '1s'\n{keys}"
        )
    }

    /// What is wrong with the outcome.
    fn judge(self) -> Option<String> {
        let folder = tempfile::tempdir().expect("there is a temporary folder");
        let write =
            |name: &str, text: String| fs::write(folder.path().join(name), text).expect("it is writable");
        let given =
            |name: &str| fs::read_to_string(data("way_back").join(name)).expect("it is in the repository");
        let (surrounding, block) = self.surrounding;
        let verb = if surrounding == "on-leave" {
            given("on-leave.runbook")
        } else {
            String::new()
        };
        if self.table.is_none() {
            write("kv.runbook", given("kv.runbook") + &verb);
        }
        write("cluster.toml", self.inventory(given("cluster.toml")));
        let stops_on = match self.stop {
            Stop::First => "n1",
            Stop::Later => "n3",
        };
        // Two members have none to spare.
        let hosts = if self.way == "retire" { "n1" } else { "n[1,3]" };
        let (block, end) = (
            block.replace('%', self.way),
            if surrounding == "skip" {
                "skip \"enough\""
            } else {
                ""
            },
        );
        write(
            "work.runbook",
            format!("on {hosts} serially < {block} >\nlocally < run \"time-passes long\" >\n{end}\n"),
        );
        let output = Command::new("unshare")
            .args(["--user", "--map-root-user", "--mount", "--net"])
            .arg(data("way_back/try"))
            .args([PROGRAM, self.form, self.fault, stops_on])
            .current_dir(folder.path())
            .env_remove("QUORATE_JOURNAL")
            .env_remove("QUORATE_INVENTORY")
            .stdin(Stdio::null())
            .finish();
        let state =
            |name: &str| fs::read_to_string(folder.path().join("state").join(name)).unwrap_or_default();
        let is_unwell =
            |host: &&str| state("log").contains(&format!("start {host}")) && state(host) != "active\n";
        let wrong = match output.status.code() {
            _ if !state("harm").is_empty() => state("harm"),
            Some(0) if ["n1", "n3"].iter().any(is_unwell) => {
                "exit code 0 with a unit that is not well".to_owned()
            }
            Some(0) if self.fault != "none" || !state("log").is_empty() => return None,
            Some(1 | 4 | 9) if self.fault != "none" => return None,
            // The command leaves the unit down, and succeeds. So there is no second attempt, and nothing confirms its return.
            Some(4) if self.way == UNKNOWN_COMMAND && surrounding == "second-attempt" => return None,
            other => format!("exit code {other:?}"),
        };
        let printed = [output.stdout, output.stderr].concat();
        Some(format!(
            "{self:?}: {wrong}\n{}",
            String::from_utf8_lossy(&printed)
        ))
    }
}

fn rows() -> Vec<Row> {
    let mut rows = Vec::new();
    for way in WAYS_DOWN {
        for surrounding in SURROUNDINGS {
            let form = if surrounding.0 == "resume" {
                "resume"
            } else {
                "run"
            };
            for fault in FAULTS {
                // No guard precedes the first restart by an unknown command, unless it stands inside `losing`.
                if way == UNKNOWN_COMMAND && fault.ends_with("-out") && !surrounding.1.contains("losing") {
                    continue;
                }
                let row = Row {
                    way,
                    surrounding,
                    fault,
                    form,
                    stop: Stop::First,
                    table: None,
                };
                rows.push(row.variants());
            }
        }
    }
    let mut rows = vary(&rows, Row::pairs);
    rows.extend(STOPS.map(|stop| Row {
        way: "restart kv",
        surrounding: RESUME,
        fault: "none",
        form: "resume",
        stop,
        table: Some(Table::UsualWatch),
    }));
    rows
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn no_way_down_exceeds_the_budget_or_succeeds_with_a_unit_that_is_not_well() {
    require_user_namespaces();
    let only = std::env::var("QUORATE_ROWS").unwrap_or_default();
    let mut rows = rows();
    rows.retain(|row| {
        let name = row.name();
        name.contains(&only) && is_sampled(&name) && is_sampled(format!("{name} again"))
    });
    assert!(!rows.is_empty());
    let (rows, wrong) = (Mutex::new(rows), Mutex::new(Vec::new()));
    let next = || rows.lock().expect("no thread has panicked").pop();
    // The rows mostly wait.
    std::thread::scope(|scope| {
        for _ in 0..8 {
            scope.spawn(|| {
                while let Some(row) = next() {
                    let found = row.judge();
                    wrong.lock().expect("no thread has panicked").extend(found);
                }
            });
        }
    });
    let wrong = wrong.into_inner().expect("no thread has panicked");
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}
