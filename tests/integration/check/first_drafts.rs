//! What an operator writes first works, or one message gives the line that does.

use std::path::Path;

use regex::Regex;
use serde_json::Value;
use tempfile::TempDir;

use crate::support::{Finish, program};

const INVENTORY: &str = "name = \"shop\"\n[groups]\nweb = \"w[1-3]\"\n";

const CONSUL: &str = r#"
fact peers: table(host: node, status: string) < on any web < probe "consul members" > | columns >
service consul <
  on web
  members are (peers | get host)
  up when status is "alive"
  command "systemctl $action consul"
  may lose a minority
>
"#;

fn folder(inventory: &str) -> TempDir {
    let folder = TempDir::new().expect("a folder can be made");
    for (name, text) in [("cluster.toml", inventory), ("a.conf", "a\n")] {
        std::fs::write(folder.path().join(name), text).expect("the folder is writable");
    }
    folder
}

/// The exit code and the standard output of a command with this runbook.
fn quorate(folder: &Path, runbook: &str, line: &str) -> (i32, String) {
    std::fs::write(folder.join("a.runbook"), runbook).expect("the folder is writable");
    let output = program().current_dir(folder).args(line.split(' ')).finish();
    eprintln!("{runbook}\n{}", String::from_utf8_lossy(&output.stderr));
    let printed = String::from_utf8_lossy(&output.stdout).into_owned();
    (output.status.code().unwrap_or(-1), printed)
}

fn errors(folder: &Path, runbook: &str) -> Vec<Value> {
    let (_, printed) = quorate(folder, runbook, "check a.runbook --format json");
    let all: Vec<Value> = serde_json::from_str(&printed).expect("it is JSON");
    all.into_iter().filter(|it| it["severity"] == "error").collect()
}

/// A hint names a line to write in place of the wrong one, or one to add.
fn apply(error: &Value, draft: &str) -> Option<String> {
    let hint = Regex::new("(write|add) `([^`]*)`").expect("it is a pattern");
    let hint = hint.captures(error["help"].as_str()?)?;
    let mut lines: Vec<&str> = draft.lines().collect();
    match &hint[1] {
        "add" => lines.insert(0, &hint[2]),
        _ => lines[usize::try_from(error["labels"][0]["line"].as_u64()?).ok()? - 1] = &hint[2],
    }
    Some(lines.join("\n"))
}

#[test]
fn a_draft_checks_at_once_or_with_its_hint() {
    let (folder, mut wrong) = (folder(INVENTORY), Vec::new());
    let lines = include_str!("../../data/first_drafts.txt").lines();
    for line in lines.filter(|line| !line.starts_with('#')) {
        let (kind, draft) = line.split_once(' ').expect("a kind and a draft");
        let draft = draft.replace("\\n", "\n");
        let found = errors(folder.path(), &draft);
        let fixed = match (kind, &found[..]) {
            ("ok", _) => Some(draft),
            (_, [only]) => apply(only, &draft),
            _ => None,
        };
        if fixed
            .as_ref()
            .is_none_or(|it| quorate(folder.path(), it, "check a.runbook").0 != 0)
        {
            wrong.push(format!("{line}\n  became {fixed:?}, after {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn a_name_that_may_mean_a_guarded_service_is_no_plain_unit() {
    let folder = folder(INVENTORY);
    for (before, name) in [
        ("", "etcd"),
        ("", "etcd.service"),
        (CONSUL, "consol"),
        (CONSUL, "consul.service"),
    ] {
        let found = errors(
            folder.path(),
            &format!("{before}on web in parallel < restart {name} >"),
        );
        let codes: Vec<_> = found.iter().map(|it| it["code"].as_str()).collect();
        assert_eq!(codes, [Some("check::unknown_service")], "{name}");
    }
}

#[test]
fn a_runbook_keeps_its_own_reload_pause_and_quorum() {
    let own = r#"
        verb reload(what: string) < fail "$what" >
        verb pause < fail "own" >
        guard quorum < check no >
    "#;
    let folder = folder(INVENTORY);
    for (line, code) in [("reload nginx", 1), ("pause", 1), ("require quorum", 4)] {
        let runbook = format!("{CONSUL}{own}on web < {line} >");
        let found = quorate(
            folder.path(),
            &runbook,
            "run a.runbook -i cluster.toml --sim --yes",
        );
        assert_eq!(found.0, code, "{line}");
    }
}

/// The exit code of a run on this machine.
fn code_here(runbook: &str, flags: &str) -> i32 {
    // Tests run side by side, and the lock goes by the cluster's name.
    let folder = folder(INVENTORY);
    let name = folder.path().file_name().unwrap_or_default().to_string_lossy();
    let inventory = INVENTORY.replace("shop", &format!("drafts{name}"));
    let inventory = inventory + "[nodes.\"w[1-3]\"]\nconnection = \"local\"\n";
    std::fs::write(folder.path().join("cluster.toml"), inventory).expect("the folder is writable");
    quorate(folder.path(), runbook, &format!("run a.runbook{flags} --yes")).0
}

#[test]
fn pipes_hide_no_failure_and_output_compares_as_a_number() {
    let cases = [
        (r#"on w1 < run "seq 9999999 | head -n 1" >"#, "", 0),
        (r#"on w1 < run "ls /missing | wc -l" >"#, "", 1),
        (
            r#"on w1 < run "ls /missing | wc -l" >"#,
            " --override hidden_status=old",
            0,
        ),
        (
            r#"on w1 < let p = probe "echo /missing"; run "ls $p | wc -l" >"#,
            "",
            1,
        ),
        (
            r#"on w1 < let p = probe "echo /"; run "ls $p | cat - /dev/null | grep -c . | grep $p" ok=[1] >"#,
            "",
            0,
        ),
        (
            r#"on w1 < require ((probe "ls /missing | wc -l") is "0") >"#,
            "",
            4,
        ),
        (
            "param c: command = \"ls /missing | cat\"\non w1 < run $c >",
            "",
            1,
        ),
        (r#"on w1 < require ((probe "echo ' 12'") more than 9) >"#, "", 0),
        (r#"on w1 < require ((probe "echo 5") at least 10) >"#, "", 4),
        (r#"on w1 < require ((probe "echo 91%") less than 95%) >"#, "", 0),
        (r#"on w1 < require ((probe "echo none") less than 10) >"#, "", 4),
        (r#"on w1 < require (not ((probe "true") more than 10)) >"#, "", 4),
    ];
    for (runbook, flags, code) in cases {
        assert_eq!(code_here(runbook, flags), code, "{runbook}");
    }
}

#[test]
fn quorum_counts_the_members_of_an_own_service() {
    let with = |rows: &str, call: &str| {
        let table = format!("locally < probe \"printf 'host status\\\\n{rows}'\" >");
        CONSUL.replace(r#"on any web < probe "consul members" >"#, &table) + call
    };
    let cases = [
        (r"w1 alive\\nw2 alive\\nw3 failed", "require quorum", 0),
        (r"w1 alive\\nw2 alive\\nw3 failed", "require quorum losing=w1", 4),
        (r"w1 alive\\nw2 alive\\nw3 alive", "require quorum losing=w1", 0),
        (r"w1 alive\\nw1 alive", "require quorum", 4),
        (
            r"w1 alive\\nw2 alive\\nw3 failed\\nstranger alive",
            "require quorum",
            4,
        ),
    ];
    for (rows, call, code) in cases {
        assert_eq!(code_here(&with(rows, call), ""), code, "{rows}: {call}");
    }
    for (up, code) in [("w[12]", 0), ("w1", 4)] {
        let command = format!("case $node in {up}) test $action;; *) exit 3;; esac");
        let runbook =
            format!("service kv < on web; command \"{command}\"; may lose a minority >\nrequire quorum");
        assert_eq!(code_here(&runbook, ""), code, "{up}");
    }
}

#[test]
fn a_rehearsal_assumes_what_only_real_hosts_can_answer() {
    let checks = [
        r#"wait up to 1m until ((probe "redis-cli ping") matches /PONG/)"#,
        r#"let v = probe "sysctl -n vm.swappiness"; require ($v is "10")"#,
        r#"let kb = probe "du -s /srv" | match "{n: int}" | first | get n; require ($kb less than 10)"#,
        r#"if (probe "cat /etc/app/version") is not "2" < fail "old" >"#,
        r#"require succeeds "test -d /srv/app""#,
        r#"probe "curl -s localhost" expect=/ok/"#,
        "require quorum; restart consul",
        r#"run "install -d -m 700 /home/deploy/.ssh""#,
    ];
    let folder = folder(INVENTORY);
    for check in checks {
        let runbook = format!("{CONSUL}on web serially < restart nginx; {check} >");
        let line = "rehearse a.runbook -i cluster.toml --sim --format json";
        let (code, printed) = quorate(folder.path(), &runbook, line);
        assert_eq!(code, 0, "{check}: {printed}");
        let report: Value = serde_json::from_str(&printed).expect("it is JSON");
        let listed = report["coverage"]["not_judged"].as_array().expect("it is a list");
        assert!(
            listed.iter().any(|it| it != "systemctl restart nginx"),
            "{check}: {listed:?}"
        );
    }
}

#[test]
fn a_simulation_still_refuses_what_it_can_measure() {
    let folder = folder(INVENTORY);
    let cases = [
        (r#"on n1 < probe "nproc"; require healthy >"#, "etcd_member_down"),
        (
            r#"on n1 < let n = probe "nproc"; note "$n"; require succeeds "test -e /tmp/none" >"#,
            "etcd",
        ),
        (r#"on n1 < require ((probe "hostname") is "n2") >"#, "etcd"),
    ];
    for (runbook, cluster) in cases {
        let (code, _) = quorate(
            folder.path(),
            runbook,
            &format!("run a.runbook --yes --sim={cluster}"),
        );
        assert_eq!(code, 4, "{runbook}");
    }
}

#[test]
fn a_simulation_has_a_canary() {
    let runbook = r#"
        simulate "./deploy.sh" < run "service etcd restart"; "" >
        on etcd_nodes in parallel < run "./deploy.sh" >
    "#;
    let folder = folder(INVENTORY);
    let (code, events) = quorate(
        folder.path(),
        runbook,
        "run a.runbook --sim=etcd --yes --format json",
    );
    assert_eq!(code, 0);
    let events = events
        .lines()
        .map(|it| serde_json::from_str::<Value>(it).expect("it is JSON"));
    let kinds = events.filter_map(|it| Some(it["event"].as_str()?.to_owned()));
    let tokens: Vec<String> = kinds.filter(|it| it.starts_with("token")).collect();
    assert_eq!(tokens, ["token_taken", "token_returned"].repeat(3));
}

const SHOP: &str = r#"
name = "shop"
[groups]
web = "w[1-3]"
[services.app]
on = "web"
works = "appctl ping"
"#;

/// The commands that a simulated run has begun, or its exit code.
fn commands(folder: &Path, runbook: &str) -> Result<Vec<String>, i32> {
    let (code, events) = quorate(folder, runbook, "run a -i cluster.toml --sim --yes --format json");
    let events = events
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).expect("it is JSON"));
    let started = events.filter(|event| event["event"] == "step_started");
    let commands = started.filter_map(|event| Some(event["command"].as_str()?.to_owned()));
    if code == 0 {
        Ok(commands.collect())
    } else {
        Err(code)
    }
}

#[test]
fn drafts_for_an_own_service_run_in_a_simulation() {
    let folder = folder(SHOP);
    // A folder of the runbook's name does not hide it.
    std::fs::create_dir(folder.path().join("a")).expect("the folder is writable");
    for runbook in [
        r#"on w3 < leave app stopped "retired" >"#,
        r#"on w3 < stop app; leave app stopped "retired" >"#,
        "on w3 < stop app; run \"umount /srv\" >\nmanual \"Replace the disk.\"\non w3 < start app >",
        r#"on web serially < finally < start app >; stop app; if $node is w2 < skip "no" >; run "sync" >"#,
        r#"on w1 < run "appctl dump"; fetch "/tmp/dump.sql" to "dumps" >"#,
        r#"on w1 < restart app; wait up to 1m until (succeeds "journalctl -u app | grep -q serving") >"#,
        r#"on w1 < probe "apt-get -s upgrade" >"#,
    ] {
        assert_eq!(commands(folder.path(), runbook).err(), None, "{runbook}");
    }
    let tables =
        "let one = on w1 < probe \"date\" >\nlet other = on w2 < probe \"date\" >\nrequire ($one is $other)";
    assert_eq!(errors(folder.path(), tables).len(), 1);
    assert!(errors(folder.path(), &tables.replace("= on", "= on any")).is_empty());
}

#[test]
fn numbers_in_a_list_are_numbers_with_a_spelling() {
    let runbook = r#"on w1 < for n in ([010 9 100] | sort) < let next = $n + 1; run "use $n $next" > >"#;
    let found = commands(folder(INVENTORY).path(), runbook);
    assert_eq!(found.expect("it runs"), ["use 9 10", "use 010 11", "use 100 101"]);
}

#[test]
fn a_host_adds_to_its_range_and_a_group_is_no_host() {
    let nodes = "[nodes.w2]\nrack = \"b\"\n[nodes.\"w[1-3]\"]\nrack = \"a\"\nroom = \"r\"\n";
    let runbook = r#"on web < run "at ${node.rack} ${node.room}" >"#;
    let found = commands(folder(&format!("{INVENTORY}{nodes}")).path(), runbook);
    assert_eq!(found.expect("it runs"), ["at a r", "at b r", "at a r"]);
    let group = format!("{INVENTORY}[nodes.web]\nrack = \"a\"\n");
    assert_eq!(commands(folder(&group).path(), "note \"\""), Err(2));
}

/// A folder whose three hosts are this machine.
fn local_folder(tables: &str) -> TempDir {
    let folder = folder(INVENTORY);
    let name = folder.path().file_name().unwrap_or_default().to_string_lossy();
    let inventory = INVENTORY.replace("shop", &format!("drafts{name}"));
    let inventory = format!("{inventory}[nodes.\"w[1-3]\"]\nconnection = \"local\"\n{tables}");
    std::fs::write(folder.path().join("cluster.toml"), inventory).expect("the folder is writable");
    folder
}

#[test]
fn the_leader_of_an_own_service_goes_last_and_its_commands_get_variables() {
    let folder = local_folder(
        r#"
        [nodes.w1]
        id = "i 1"
        [nodes.w2]
        id = "i 2"
        [nodes.w3]
        id = "i 3"
        [services.app]
        on = "web"
        works = "test -n {node.id}"
        leader = "test '{node.id}' = 'i 1'"
        leave = "echo out {node.id} >>log"
        back = "echo \"in {node}\" >>log"
        watch = "0s"
        "#,
    );
    let runbook = "on web serially, app_leader last < losing app < run \"true\" > >";
    assert_eq!(quorate(folder.path(), runbook, "run a --yes").0, 0);
    let log = std::fs::read_to_string(folder.path().join("log")).expect("it was written");
    assert_eq!(log, "out i 2\nin w2\nout i 3\nin w3\nout i 1\nin w1\n");
}

#[test]
fn a_report_is_csv_or_rows_of_json() {
    let folder = local_folder("");
    let runbook = r#"
        note "no part of the report"
        show (on w[1-2] in parallel < row sum="=1+1" said="a, \"b\"" free=(0 - 5) >)
        on w[1-2] < show (row up="@now") >
    "#;
    let (code, csv) = quorate(folder.path(), runbook, "run a --yes --format csv");
    let expected = "node,sum,said,free\nw1,'=1+1,\"a, \"\"b\"\"\",-5\nw2,'=1+1,\"a, \"\"b\"\"\",-5\n\nnode,up\nw1,'@now\nw2,'@now\n";
    assert_eq!((code, csv.as_str()), (0, expected));
    let (_, events) = quorate(folder.path(), runbook, "run a --yes --format json");
    let mut events = events
        .lines()
        .map(|line| serde_json::from_str::<Value>(line).expect("it is JSON"));
    let shown = events
        .find(|event| event["event"] == "shown")
        .expect("it shows one");
    assert_eq!(shown["rows"][1]["node"], "w2");
    assert_eq!(shown["rows"][1]["sum"], "=1+1");
}
