//! Services that the inventory declares, and the pace of hosts that nobody has declared anything for.
//! `tests/systems/trials/own-services` tries the same on hosts with systemd.

use std::collections::BTreeSet;
use std::fs;
use std::process::{Command, Output, Stdio};

use serde_json::Value;
use tempfile::TempDir;

use crate::support::{Finish, PROGRAM, data, program, require_user_namespaces};

const GROUPS: &str = "name = 'own'\n[groups]\nweb = 'w[1-8]'\nservers = 's[1-3]'\nother = 'o[1-12]'\n";
const SYSTEMD: &str = "systemd_nodes = '@web,@servers,@other'\n[systems.systemd]\n";

struct Folder(TempDir);

impl Folder {
    fn new(inventory: &str, runbook: &str) -> Folder {
        let folder = Folder(tempfile::tempdir().expect("there is a temporary folder"));
        folder.write("cluster.toml", inventory);
        folder.write("work.runbook", runbook);
        folder
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.0.path().join(name), text).expect("it is writable");
    }

    fn quorate(&self, words: &[&str]) -> Output {
        program().current_dir(self.0.path()).args(words).finish()
    }

    fn findings(&self, inventory: &str) -> Vec<String> {
        let output = self.quorate(&["check", "work", "-i", inventory, "--format", "json"]);
        let text = String::from_utf8_lossy(&output.stdout);
        let codes = regex::Regex::new(r#""code": *"([^"]*)""#).expect("it is a pattern");
        codes.captures_iter(&text).map(|it| it[1].to_owned()).collect()
    }

    /// The exit code of a simulated run and its events.
    fn simulate(&self, words: &[&str]) -> (Option<i32>, Vec<Value>) {
        let output = self.quorate(
            &[
                words,
                &["-i", "cluster.toml", "--sim", "--yes", "--format", "json"],
            ]
            .concat(),
        );
        let lines = String::from_utf8_lossy(&output.stdout);
        let events = lines.lines().filter_map(|it| serde_json::from_str(it).ok());
        (output.status.code(), events.collect())
    }
}

/// The hosts of the outermost `on` that are at work whenever one starts.
fn at_work(events: &[Value]) -> Vec<BTreeSet<String>> {
    let step = events
        .iter()
        .rev()
        .find(|it| it["event"] == "node_ended")
        .map(|it| &it["step"]);
    let (mut busy, mut found) = (BTreeSet::new(), Vec::new());
    for event in events.iter().filter(|it| Some(&it["step"]) == step) {
        let node = event["node"].as_str().unwrap_or_default().to_owned();
        if event["event"] == "node_started" {
            busy.insert(node);
            found.push(busy.clone());
        } else if event["event"] == "node_ended" {
            busy.remove(&node);
        }
    }
    found
}

fn most_at_once(events: &[Value], prefix: char) -> usize {
    let counts = at_work(events).into_iter();
    counts
        .map(|it| it.iter().filter(|node| node.starts_with(prefix)).count())
        .max()
        .unwrap_or(0)
}

#[test]
fn wrong_table_names_its_key() {
    for (lines, named) in [
        ("unit = 'a'", "`on`"),
        ("on = 'web'", "`works`"),
        ("on = 'wbe'\nunit = 'a'", "wbe"),
        ("on = []\nunit = 'a'", "`on`"),
        ("on = 'web'\nunit = 'a; reboot'", "`unit`"),
        ("on = 'web'\nwork = 'a'", "`work`"),
        ("on = 'web'\nworks = ''", "`works`"),
        ("on = 'web'\nworks = true", "`works`"),
        ("on = 'web'\nworks = 'curl $node'", "{node}"),
        ("on = 'web'\nunit = 'a'\nmay-lose = 'half'", "`may-lose`"),
        ("on = 'web'\nunit = 'a'\nmay-lose = '120%'", "`may-lose`"),
        ("on = 'web'\nunit = 'a'\nmay-lose = -1", "`may-lose`"),
        ("on = 'web'\nunit = 'a'\nleave = 'x'", "`back`"),
        ("on = 'web'\nunit = 'a'\nback = 'x'", "`leave`"),
        ("on = 'web'\nunit = 'a'\nwatch = 'soon'", "`watch`"),
    ] {
        let output = Folder::new(&format!("{GROUPS}[services.shop]\n{lines}\n"), "note \"a\"")
            .quorate(&["check", "work"]);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(
            !output.status.success() && errors.contains(named),
            "{lines}\n{errors}"
        );
    }
}

#[test]
fn restart_of_a_unit_counts_against_the_table_that_names_it() {
    for keys in ["", "watch = '5s'", "leave = 'a'\nback = 'b'"] {
        for (step, reaches_shop) in [
            ("restart unit store", true),
            ("restart unit \"store.service\" take-out=no", true),
            ("restart unit cron \"sto*\"", true),
            ("restart unit $name", true),
            ("again store", true),
            ("again what=$name", true),
            ("let found = probe \"echo store\"; restart unit $found", true),
            ("losing unit store < note \"down\" >", true),
            ("restart unit cron take-out=no", false),
            ("again cron", false),
            ("again $other", false),
        ] {
            let folder = Folder::new(
                &format!("{GROUPS}{SYSTEMD}[services.shop]\non = 'web'\nunit = 'store'\n{keys}\n"),
                &format!(
                    "use systemd\nparam name: string = store\nparam other: string = cron\n\
                     verb again(what: string) < restart unit $what take-out=no >\n\
                     on w1 < losing shop < on w2 < {step} > > >"
                ),
            );
            let expected = if reaches_shop { 4 } else { 0 };
            assert_eq!(
                folder.simulate(&["run", "work"]).0,
                Some(expected),
                "{step}, {keys}"
            );
        }
    }
}

#[test]
fn declared_budget_sets_the_pace_of_reboots() {
    for (budget, most) in [
        ("", 1),
        ("may-lose = 2", 2),
        ("may-lose = '50%'", 4),
        ("may-lose = 'a minority'", 3),
    ] {
        for keys in [
            "unit = 'shop'",
            "works = 'curl -f x'",
            "unit = 'shop'\nleave = 'a'\nback = 'b'",
        ] {
            let folder = Folder::new(
                &format!("{GROUPS}[services.shop]\non = 'web'\n{keys}\n{budget}\n"),
                "",
            );
            let (code, events) = folder.simulate(&["run", "reboot-nodes", "--limit", "web"]);
            assert_eq!(
                (code, most_at_once(&events, 'w')),
                (Some(0), most),
                "{keys}, {budget}"
            );
            folder.write("work.runbook", "on web in parallel < restart shop >");
            assert_eq!(
                folder.findings("cluster.toml")[0],
                "check::stops_too_many",
                "{keys}, {budget}"
            );
        }
    }
}

#[test]
fn only_the_first_host_is_watched() {
    let table = "[services.shop]\non = 'web'\nunit = 'shop'\nmay-lose = 4\nwatch = '1h'\n";
    let with_table = Folder::new(
        &format!("{GROUPS}{table}"),
        "on web in parallel, at most 4 at once < restart shop >",
    );
    let without = Folder::new(GROUPS, "");
    for (folder, words) in [
        (&with_table, &["run", "work"][..]),
        (&with_table, &["run", "patch-nodes", "--limit", "web"]),
        (
            &without,
            &["run", "reboot-nodes", "--limit", "web", "--set", "watch=1h"],
        ),
        (
            &without,
            &[
                "run",
                "patch-nodes",
                "--limit",
                "web",
                "--set",
                "watch=1h",
                "--set",
                "works=curl -f x",
            ],
        ),
    ] {
        let (code, events) = folder.simulate(words);
        let hours = |event: &Value| event["at_ms"].as_u64().unwrap_or_default() / 3_600_000;
        let acts = |event: &&Value| event["event"] == "step_started" && event.to_string().contains("\"w2\"");
        let second = events.iter().rfind(acts).map(hours);
        assert_eq!(
            (code, second, events.last().map(hours)),
            (Some(0), Some(1), Some(1)),
            "{words:?}"
        );
    }
}

#[test]
fn no_group_loses_more_than_half_at_once() {
    let model = "simulate \"./deploy.sh\" < run \"systemctl restart shop\" >\n";
    for (system, step) in [
        (SYSTEMD, "run \"systemctl restart shop\"%"),
        (SYSTEMD, "restart shop%"),
        (SYSTEMD, "run \"pm2 restart all\"%"),
        (SYSTEMD, "run \"./deploy.sh\"%"),
        (SYSTEMD, "reboot%"),
        (SYSTEMD, "run \"shutdown -r now\"%"),
        ("", "reboot%"),
        ("", "run \"reboot\"%"),
    ] {
        for (group, prefix, size) in [("servers", 's', 3), ("web", 'w', 8)] {
            let simulate = |option: &str| {
                let runbook = format!("{model}on {group} in parallel < {} >", step.replace('%', option));
                Folder::new(&format!("{GROUPS}{system}"), &runbook).simulate(&["run", "work"])
            };
            let (code, events) = simulate("");
            let is_first_alone = at_work(&events)[1].len() == 1;
            assert_eq!(
                (code, is_first_alone, most_at_once(&events, prefix)),
                (Some(0), true, size / 2),
                "{step} on {group}"
            );
            let (code, events) = simulate(" canary=no");
            assert_eq!(
                (code, most_at_once(&events, prefix)),
                (Some(0), size),
                "{step} on {group}, with canary=no"
            );
        }
    }
}

#[test]
fn parameters_do_not_lift_the_pace() {
    for step in ["reboot", "run \"reboot\"", "run \"systemctl restart shop\""] {
        let command = step.trim_start_matches("run ").trim_matches('"');
        for (runbook, given) in [
            (format!("param p: nodes\non $p in parallel < {step} >"), "w[1-8]"),
            (
                format!("param p: nodes = o1\non $p in parallel < {step} >"),
                "w[1-8]",
            ),
            (
                format!("param p: int = 1\non web in batches of $p < {step} >"),
                "8",
            ),
            (
                format!("param p: int = 1\non web in parallel, at most $p at once < {step} >"),
                "8",
            ),
            (
                "param p: command\non web in parallel < run $p >".to_owned(),
                command,
            ),
        ] {
            let folder = Folder::new(&format!("{GROUPS}{SYSTEMD}"), &runbook);
            let (code, events) = folder.simulate(&["run", "work", "--set", &format!("p={given}")]);
            assert_eq!((code, most_at_once(&events, 'w')), (Some(0), 4), "{runbook}");
            assert_eq!(at_work(&events)[1].len(), 1, "{runbook}");
        }
    }
}

#[test]
fn usual_checks_pass_as_works() {
    for works in [
        "curl -s x | grep -q ok",
        "curl -fsS -X POST x/ping",
        "cd /srv; ./check",
        "docker exec shop true",
    ] {
        let folder = Folder::new(
            &format!(
                "{GROUPS}nodes = 'w[1-2]'\nstop = 'w[1-2]'\n[services.shop]\non = 'stop'\nworks = '{works}'\n"
            ),
            "on web < reboot >",
        );
        assert_eq!(folder.findings("cluster.toml"), [""; 0], "{works}");
    }
}

#[test]
fn wrong_works_of_one_run_is_refused() {
    for works in ["", " ", "curl $node"] {
        let words = ["run", "reboot-nodes", "--set", &format!("works={works}")];
        let (code, events) = Folder::new(GROUPS, "").simulate(&words);
        assert!(code != Some(0) && at_work(&events).is_empty(), "{works}");
    }
}

#[test]
fn harmless_command_holds_only_the_first_host_apart() {
    let folder = Folder::new(
        &format!("{GROUPS}{SYSTEMD}"),
        "on web in parallel < run \"./backup.sh\" >",
    );
    let (code, events) = folder.simulate(&["run", "work"]);
    assert_eq!((code, most_at_once(&events, 'w')), (Some(0), 7));
}

#[test]
fn misplaced_system_is_reported() {
    let (ini, toml) = ("[db]\nn[1:3]\n", "name = 'kv'\n[groups]\ndb = 'n[1-3]'\n");
    for (file, text, is_reported) in [
        (
            "hosts.ini",
            format!("{ini}[db:vars]\nquorate_system=etcd\n"),
            true,
        ),
        ("hosts.ini", format!("{ini}n4 quorate_system=etcd\n"), true),
        (
            "hosts.ini",
            format!("{ini}[all:vars]\nquorate_sytem=etcd\n"),
            true,
        ),
        (
            "hosts.ini",
            format!("{ini}[all:vars]\nQUORATE_SYSTEM=etcd\n"),
            true,
        ),
        ("hosts.ini", format!("{ini}[all:vars]\nsystem=billing\n"), false),
        ("c.toml", format!("{toml}system = 'etcd'\n"), true),
        ("c.toml", format!("{toml}[variables]\nsystem = 'etcd'\n"), true),
        (
            "c.toml",
            format!("{toml}[environment]\nQUORATE_SYSTEM = 'etcd'\n"),
            true,
        ),
        ("c.toml", format!("{toml}[nodes.n1]\nsystem = 'etcd'\n"), true),
        ("c.toml", format!("{toml}[nodes.n1]\nrole = 'etcd'\n"), false),
    ] {
        let folder = Folder::new("", "note \"a\"");
        folder.write(file, &text);
        assert_eq!(
            folder.findings(file) == ["check::misplaced_system"],
            is_reported,
            "{text}"
        );
    }
}

#[test]
fn stop_on_a_parameter_counts_only_in_its_block() {
    let (leave, wipe) = ("leave etcd stopped \"retired\"", "run \"rm -rf /var/lib/etcd\"");
    for (steps, is_accepted) in [
        (format!("on $old < {leave}; {wipe} >"), true),
        (format!("on $old < {leave} >\non $new < {wipe} >"), false),
        (format!("on $old < {leave}; on $new < {wipe} > >"), false),
    ] {
        let folder = Folder::new(
            "",
            &format!("param old: node = n3\nparam new: node = n2\n{steps}"),
        );
        let output = folder.quorate(&["check", "work", "--sim=etcd"]);
        assert_eq!(output.status.success(), is_accepted, "{steps}");
    }
}

/// Runs `work.runbook` on three stand-ins. Returns the exit code, the files of `tests/data/own_services/bin/shop`, and the
/// output.
fn try_shop(runbook: &str, keys: &str, fault: &str) -> (Option<i32>, String, String) {
    let nodes = ["w1", "w2", "w3"]
        .map(|it| format!("[nodes.{it}]\nconnection = 'local'\nenvironment.HOST = '{it}'\n"));
    let inventory = format!(
        "name = 'own'\n{}[services.shop]\non = 'all'\nwatch = '2s'\n{keys}\n",
        nodes.concat()
    );
    let folder = Folder::new(&inventory, runbook);
    let output = Command::new("unshare")
        .args(["--user", "--map-root-user", "--mount", "--net"])
        .arg(data("own_services/try"))
        .args([PROGRAM, fault])
        .current_dir(folder.0.path())
        .env_remove("QUORATE_JOURNAL")
        .env_remove("QUORATE_INVENTORY")
        .stdin(Stdio::null())
        .finish();
    let files = folder.0.path().join("state").read_dir().expect("`try` makes it");
    let files = BTreeSet::from_iter(
        files
            .flatten()
            .map(|it| it.file_name().to_string_lossy().into_owned()),
    );
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    (output.status.code(), Vec::from_iter(files).join(" "), text)
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn host_that_stops_working_stays_out_and_ends_the_run() {
    require_user_namespaces();
    let try_row = |host: &str, fault: &str| {
        let keys =
            format!("works = 'shop works{host}'\nleave = 'shop leave{host}'\nback = 'shop back{host}'");
        let (code, files, output) = try_shop(
            "on all_nodes < losing $node < run \"shop deploy\" > >",
            &keys,
            fault,
        );
        let expected = match fault {
            "none" => (Some(0), "fault w1.new w2.new w3.new"),
            "peer-down" => (Some(4), "fault w3.down"),
            _ => (Some(1), "fault w1.down w1.new w1.out"),
        };
        assert_eq!((code, files.as_str()), expected, "{fault}, `{host}`\n{output}");
    };
    std::thread::scope(|scope| {
        for host in ["", " {node}"] {
            for fault in ["none", "peer-down", "late-fault"] {
                scope.spawn(move || try_row(host, fault));
            }
        }
    });
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn any_change_that_breaks_a_service_reaches_one_working_host() {
    require_user_namespaces();
    let try_row = |step: &str, fault: &str| {
        let runbook = format!("on all_nodes in parallel < {step} >");
        let (code, files, output) = try_shop(&runbook, "works = 'shop works'", fault);
        let changed = Vec::from_iter(files.split(' ').filter(|it| it.ends_with(".new"))).join(" ");
        let expected = match fault {
            "none" => (Some(0), "w1.new w2.new w3.new"),
            "first-down" => (Some(1), "w1.new w2.new"),
            _ => (Some(1), "w1.new"),
        };
        assert_eq!((code, changed.as_str()), expected, "{fault}, {step}\n{output}");
    };
    let steps = [
        "run \"shop deploy\"",
        "run \"touch \\$STATE/\\$HOST.new && systemctl reload shop\"",
        "let host = $node; locally < run \"shop deploy $host\" >",
    ];
    std::thread::scope(|scope| {
        for step in steps {
            for fault in ["none", "second-check", "first-down"] {
                scope.spawn(move || try_row(step, fault));
            }
        }
    });
}
