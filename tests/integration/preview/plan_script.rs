//! The script of `quorate plan --commands`, run by real shells.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::preview::plan::{MEASURED, RUNBOOKS};
use crate::support::{Finish, PROGRAM, program};

/// Three nodes on this machine. A service is up unless the file `down-NODE` exists.
const INVENTORY: &str = "name = \"lab\"\n[groups]\ndb = \"n[1-3]\"\n[nodes]\n\
    n1 = { connection = \"local\" }\nn2 = { connection = \"local\" }\nn3 = { connection = \"local\" }\n";
const APP: &str = r#"#!/bin/sh
case $1 in
  status) [ ! -e "down-$2" ] || exit 3; exit 0 ;;
  stop) touch "down-$2" ;;
  *) rm -f "down-$2" ;;
esac
echo "$1 $2" >> log
[ ! -e "dies-$2" ] || touch "down-$2"
[ ! -e "fails-$2" ]
"#;
const SERVICE: &str = r#"
fact states: table(node: node, value: string) < on db in parallel < probe "app status $node && echo up || echo down" > >
fact leader: node < on any db < probe "cat leader" > >
guard up < check succeeds "app status $node" no=[3] else "$node is down" >
service app <
  on db
  members are (states | get node)
  up when value is "up"
  command "app $action $node"
  may lose 1 node
  after start < wait up to 1s until up every 1s >
>
"#;
/// Logs its arguments, reads its input as the real one does, and fails for a node with a file `fails-NODE`.
const SSH: &str = "#!/bin/sh\necho \"$*\" >> log\ncat >> input\n[ ! -e \"fails-$1\" ]\n";

struct Lab(tempfile::TempDir);

impl Lab {
    fn new(steps: &str) -> Lab {
        let lab = Lab(tempfile::tempdir().expect("a temporary folder"));
        fs::create_dir(lab.at("bin")).expect("a folder");
        lab.write("cluster.toml", INVENTORY);
        lab.write("a.runbook", &format!("{SERVICE}{steps}\n"));
        lab.write("log", "");
        lab.install("app", APP);
        lab.install("ssh", SSH);
        std::os::unix::fs::symlink(PROGRAM, lab.at("bin/quorate")).expect("a link");
        lab
    }

    fn at(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        fs::write(self.at(name), text).expect("it can be written");
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.at(name)).unwrap_or_default()
    }

    fn install(&self, name: &str, text: &str) {
        let file = format!("bin/{name}");
        // It may be the link to the real program.
        let _ = fs::remove_file(self.at(&file));
        self.write(&file, text);
        fs::set_permissions(self.at(&file), fs::Permissions::from_mode(0o755)).expect("it is ours");
    }

    fn plan(&self, words: &str) -> String {
        let mut command = program();
        command.current_dir(self.0.path()).args(["plan", "--commands"]);
        let output = command.args(words.split(' ')).finish();
        assert!(
            output.status.success(),
            "{}",
            String::from_utf8_lossy(&output.stderr)
        );
        String::from_utf8(output.stdout).expect("it prints text")
    }

    /// Feeds a text to a shell as a paste would, without a terminal; returns its exit code and all that it printed.
    fn paste(&self, shell: &[&str], text: &str) -> (i32, String) {
        self.write("pasted", text);
        let output = Command::new("setsid")
            .arg("-w")
            .args(shell)
            .current_dir(self.0.path())
            .env("PATH", format!("{}:/usr/bin:/bin", self.at("bin").display()))
            .env("XDG_STATE_HOME", self.at("state"))
            .env("HOME", self.0.path())
            .stdin(Stdio::from(
                fs::File::open(self.at("pasted")).expect("it is there"),
            ))
            .output()
            .expect("the shell starts");
        let said = [output.stdout, output.stderr].concat();
        (
            output.status.code().unwrap_or(-1),
            String::from_utf8_lossy(&said).into_owned(),
        )
    }

    #[track_caller]
    fn expect(&self, words: &str, code: i32, log: &str) -> String {
        let script = self.plan(words);
        self.write("log", "");
        let (ended, said) = self.paste(&["sh"], &script);
        assert_eq!(
            (ended, self.read("log").as_str()),
            (code, log),
            "{said}\n{script}"
        );
        said
    }
}

const RESTART: &str = "on db serially < restart app >";

#[test]
fn script_restarts_all_nodes_of_a_healthy_cluster() {
    let lab = Lab::new(RESTART);
    lab.expect("a", 0, "restart n1\nrestart n2\nrestart n3\n");
    lab.expect("a --limit n2", 0, "restart n2\n");
}

#[test]
fn script_stops_at_a_failed_command() {
    let lab = Lab::new(RESTART);
    lab.write("fails-n2", "");
    lab.expect("a", 1, "restart n1\nrestart n2\n");
}

#[test]
fn script_checks_the_budget_before_a_restart() {
    let lab = Lab::new(RESTART);
    lab.write("down-n3", "");
    let said = lab.expect("a", 1, "");
    assert!(
        said.contains("n3") && said.contains("this check did not pass"),
        "{said}"
    );
}

#[test]
fn script_waits_after_a_start() {
    let lab = Lab::new(RESTART);
    lab.write("dies-n1", "");
    let said = lab.expect("a", 1, "restart n1\n");
    assert!(said.contains("n1 is down"), "{said}");
}

#[test]
fn script_changes_nothing_without_quorate() {
    let lab = Lab::new(&format!("on n1 < run \"echo first >> log\" >\n{RESTART}"));
    lab.install("quorate", "#!/bin/sh\nexit 127\n");
    lab.expect("a", 1, "first\n");
    fs::remove_file(lab.at("bin/quorate")).expect("it is there");
    if !Path::new("/usr/bin/quorate").exists() {
        lab.expect("a", 1, "");
    }
}

#[test]
fn script_takes_the_leader_last_or_stops() {
    let lab = Lab::new("on db serially, leader last < restart app >");
    lab.write("leader", "n1\n");
    lab.expect("a", 0, "restart n2\nrestart n3\nrestart n1\n");
    fs::remove_file(lab.at("leader")).expect("it is there");
    lab.expect("a", 1, "");
}

#[test]
fn script_takes_no_branch_on_an_unknown_answer() {
    let lab = Lab::new(
        "on n1 < if (succeeds \"sh answer\") < run \"echo yes >> log\" > else < run \"echo no >> log\" > >",
    );
    for (status, code, log) in [(0, 0, "yes\n"), (1, 0, "no\n"), (2, 1, "")] {
        lab.write("answer", &format!("exit {status}\n"));
        lab.expect("a", code, log);
    }
}

#[test]
fn script_stops_at_what_it_cannot_fill_in_or_ask() {
    // What is certain to stop the script does so before its first change.
    for (step, log) in [
        ("let id = probe \"hostname\"; run \"echo $id >> log\"", ""),
        ("for id in (states | get value) < run \"echo $id >> log\" >", ""),
        ("confirm \"Continue?\"", "before\n"),
        ("manual \"Pull the cable.\"", "before\n"),
        ("run \"true\" expect=/done/", "before\n"),
        ("run \"true\" ok=[3]", "before\n"),
    ] {
        let lab = Lab::new(&format!(
            "on n1 < run \"echo before >> log\"; {step}; run \"echo after >> log\" >"
        ));
        lab.expect("a", 1, log);
    }
}

#[test]
fn script_prints_what_to_undo_newest_first() {
    let lab = Lab::new(
        "on n2 < undo < run \"touch settled\" >; run \"true\" >\n\
         on n1 < finally < run \"touch last\" >; stop app; undo < run \"touch first\" >; run \"false\"; start app >",
    );
    let said = lab.expect("a", 1, "stop n1\n");
    let (_, undo) = said.split_once("in this order:\n").expect(&said);
    assert_eq!(
        undo,
        "sh -c 'touch first'\nsh -c 'app start n1'\nsh -c 'touch last'\n"
    );
    assert!(!lab.at("first").exists());
}

#[test]
fn paste_neither_closes_the_shell_nor_feeds_ssh() {
    let lab = Lab::new("");
    lab.write("cluster.toml", "name = \"lab\"\n[groups]\ndb = \"n[1-3]\"\n");
    lab.write("a.runbook", "on db serially < run \"echo 'hi!'\" >\n");
    lab.write("fails-n2", "");
    let script = lab.plan("a --become");
    for shell in [&["sh", "-i"][..], &["bash", "--norc", "-i"]] {
        lab.write("log", "");
        lab.paste(shell, &format!("{script}echo \"alive $?\" >> log\n"));
        let sent = r"sudo -n sh -c 'echo '\''hi!'\'''";
        assert_eq!(
            lab.read("log"),
            format!("n1 {sent}\nn2 {sent}\nalive 1\n"),
            "{shell:?}"
        );
        assert_eq!(lab.read("input"), "");
    }
    lab.write("log", "");
    lab.paste(
        &["sh"],
        &script[..script.rfind("steps <").expect("it starts the steps")],
    );
    assert_eq!(lab.read("log"), "");
}

#[test]
fn checks_get_the_flags_of_the_plan() {
    let lab = Lab::new("");
    lab.write(
        "cluster.toml",
        "name = \"lab\"\nsystem = \"zookeeper\"\n[groups]\nzookeeper_nodes = \"n[1-3]\"\n",
    );
    lab.write("config", "");
    lab.install("quorate", "#!/bin/sh\necho \"$*\" >> flags\ncat >> statements\n");
    let script =
        lab.plan("zookeeper-rolling-restart --become --limit n2 --ssh-config config --set settle=7s");
    assert_eq!(lab.paste(&["sh"], &script).0, 0, "{script}");
    let folder = lab.0.path().canonicalize().expect("it is there");
    let folder = folder.display();
    let flags = format!("run - -i {folder}/cluster.toml --become --ssh-config={folder}/config");
    let calls = lab.read("flags");
    // The runbook's last `show` only measures, so no limit may skip it.
    let (calls, show) = calls.trim_end().rsplit_once('\n').expect("several calls");
    assert_eq!(show, format!("{flags} --dry-run"));
    assert!(
        calls
            .lines()
            .all(|it| it.starts_with(&flags) && it.ends_with("--limit n2")),
        "{calls}"
    );
    assert!(lab.read("statements").contains("holding 7s"));
    let sent = "n2 sudo -n sh -c 'eval \"$(cat)\"; service zookeeper restart'";
    assert_eq!(lab.read("log"), format!("-F {folder}/config {sent}\n"));
    assert!(lab.read("input").contains("service()"));
}

#[test]
fn script_for_a_simulated_cluster_reaches_no_host() {
    Lab::new("").expect("etcd-rolling-restart --sim=etcd", 1, "");
}

#[test]
fn checks_of_the_shipped_runbooks_are_valid_statements() {
    for words in RUNBOOKS.iter().chain(&MEASURED) {
        let lab = Lab::new("");
        fs::remove_file(lab.at("cluster.toml")).expect("it is there");
        lab.install("quorate", "#!/bin/sh\ncat >> statements\n");
        let goes_on = "stop() { :; }; confirm() { :; }; running() { :; }; steps <";
        let script = lab.plan(words).replace("\nsteps <", &format!("\n{goes_on}"));
        let (code, said) = lab.paste(&["sh"], &script);
        assert_eq!(code, 0, "{words}: {said}");
        let (all, mut unique) = (lab.read("statements"), Vec::new());
        for line in all.lines() {
            if !unique.contains(&line) {
                unique.push(line);
            }
        }
        // Where a run measures the nodes, the script has no step at all.
        if unique.is_empty() {
            assert_eq!(lab.read("log"), "", "{words} sends commands without any check");
            continue;
        }
        // Each statement runs by itself, so its names must not meet those of the others.
        let apart = unique.iter().enumerate().map(|(number, line)| {
            let line = line.replace("read-argument", &format!("read-argument-{number}"));
            match line.split_once(">; let ") {
                _ if line.starts_with("let ") => format!("if yes < {line} >"),
                Some((verb, rest)) if line.starts_with("verb ") => format!("{verb}>; if yes < let {rest} >"),
                _ => line,
            }
        });
        lab.write("checks.runbook", &apart.collect::<Vec<_>>().join("\n"));
        let cluster = words.split(' ').nth(1).expect("a cluster");
        let checked = program()
            .arg("check")
            .arg(lab.at("checks.runbook"))
            .arg(cluster)
            .finish();
        assert!(
            checked.status.success(),
            "{words}: {}",
            String::from_utf8_lossy(&checked.stderr)
        );
    }
}

#[test]
fn script_stops_where_an_unused_measurement_fails() {
    for steps in [
        "on n1 < let b = probe 'test -s backup' >",
        "verb need < let b = probe 'cat backup'; note \"backup $b\" >\non n1 < need >",
        "on n1 < show (probe 'cat backup') >",
        "verb v(b: string) < note \"x\" >\non n1 < v (probe 'cat backup') >",
        "verb v(b: int) < note \"x\" >\non n1 < v (probe 'cat backup || echo none') >",
        "let file = \"backup\"\nlet v = on db < probe \"cat $file\" expect=/7/ >\nshow $v",
        "let v = on db < probe \"cat backup || echo $node\" >\nlet one = $v | get value | same",
        "on n1 < let a = probe 'echo 7'; let b = $a | trim; let c = $a | lines; show (probe \"grep $b backup # $c\") >",
        "let v = on db < probe 'true'; probe 'cat backup' >",
    ] {
        let lab = Lab::new(&format!("{steps}\non n1 < run 'echo wiped >> log' >"));
        lab.expect("a", 1, "");
        lab.write("backup", "7\n");
        lab.expect("a", 0, "wiped\n");
    }
}

#[test]
fn script_stops_at_a_measurement_that_it_cannot_repeat() {
    for steps in [
        "on n1 < let n = run 'echo' | lines | first >",
        "let v = on db < probe \"echo $node\" >\non n1 < show ($v | get value | same) >",
        "for line in (on any db < probe 'cat backup' > | lines) < note \"$line\" >",
    ] {
        Lab::new(&format!("{steps}\non n1 < run 'echo wiped >> log' >")).expect("a", 1, "");
    }
}

#[test]
fn plan_shows_a_probe_whose_value_is_unused() {
    let lab =
        Lab::new("let v = on db < probe 'verify' expect=/ok/ >\non n1 < show (probe 'df'); run 'wipe' >");
    let output = program().current_dir(lab.0.path()).args(["plan", "a"]).finish();
    let plan = String::from_utf8_lossy(&output.stdout);
    assert!(
        plan.contains("# checks that `verify` succeeds on n[1-3] and its output matches /ok/\n"),
        "{plan}"
    );
    assert!(plan.contains("  # checks that `df` succeeds\n"), "{plan}");
}

#[test]
fn script_contains_no_default_or_argument_of_a_secret_parameter() {
    let guard = |default| {
        format!(
            "## It accepts `p`.\nguard g(p: secret{default}) < let r = probe 'cat' input=$p; check $r is not \"\" >\n"
        )
    };
    for steps in [
        guard(" = \"hunter2\"") + "on n1 < require g >",
        guard("") + "on n1 < require g \"hunter2\" >",
        guard("") + "verb v < require g p=\"hunter2\" >\non n1 < require up; v >",
        "verb v(p: secret = \"hunter2\") < run 'cat' input=$p >\non n1 < require up; v >".to_owned(),
        "verb v(a: string, p: secret) < run 'cat' input=$p >\non n1 < v (probe 'true') \"hunter2\" >"
            .to_owned(),
    ] {
        let lab = Lab::new(&format!("{steps}\non n1 < run 'echo wiped >> log' >"));
        let script = lab.plan("a");
        assert!(!script.contains("hunter2"), "{script}");
        lab.expect("a", 1, "");
    }
}

#[test]
fn script_applies_expect_as_a_run_does() {
    for (output, pattern, code) in [
        ("d", "[[:digit:]d&&0-9]", 1),
        ("7", "[[:digit:]d&&0-9]", 0),
        (r"a\nb\n", "a[[:space:]]b", 0),
        (r"a\nb\n", "^b", 1),
        (r"a\n", "a$", 0),
        (r"a\n\n", "a$", 1),
        ("a 12", r"^a\s\d+$", 0),
        ("é", "^..$", 1),
        ("é ok", "ok", 0),
    ] {
        let lab = Lab::new(&format!(
            "on n1 < run 'cat output' expect=/{pattern}/; run 'echo b >> log' >"
        ));
        lab.write("output", &output.replace(r"\n", "\n"));
        lab.expect("a", code, if code == 0 { "b\n" } else { "" });
    }
}

#[test]
fn script_copies_without_the_declarations_that_contain_a_secret() {
    let lab = Lab::new(
        "verb greet(word: secret = \"hunter2\") < run \"cat\" input=$word >\non n1 < copy \"source\" to \"log\" >",
    );
    lab.write("source", "copied");
    assert!(!lab.plan("a").contains("hunter2"));
    lab.expect("a", 0, "copied");
}

#[test]
fn script_pauses_and_checks_in_the_operators_folder() {
    let lab = Lab::new("");
    fs::create_dir(lab.at("books")).expect("a folder");
    lab.write(
        "books/own.runbook",
        "module own\nguard saved < check succeeds \"test -e backup\" >",
    );
    for line in ["use own", "use \"own.runbook\""] {
        let steps = "on n1 < pause 1ms; require saved; run \"echo removed >> log\" >";
        lab.write("books/b.runbook", &format!("{line}\n{steps}"));
        for (folder, code, log) in [("books", 1, ""), (".", 0, "removed\n")] {
            lab.write(&format!("{folder}/backup"), "");
            lab.expect("books/b.runbook -i cluster.toml", code, log);
            fs::remove_file(lab.at(folder).join("backup")).expect("it is there");
        }
    }
}

#[test]
fn script_waits_for_a_reboot_without_any_module() {
    let lab = Lab::new("");
    lab.write("cluster.toml", "name = \"lab\"\n[groups]\ndb = \"n1\"\n");
    lab.write("a.runbook", "on n1 < reboot >");
    lab.install("ssh", "#!/bin/sh\ncat /proc/sys/kernel/random/boot_id\n");
    lab.install(
        "quorate",
        &format!("#!/bin/sh\necho asked >> log; exec {PROGRAM} check - -i cluster.toml\n"),
    );
    lab.expect("a", 0, "asked\nasked\n");
}

#[test]
fn script_says_that_it_applies_no_time_limits() {
    let script = Lab::new(RESTART).plan("a");
    let (header, _) = script.split_once("steps()").expect("it has steps");
    assert!(header.contains("applies no time limits"), "{header}");
}

#[test]
fn checks_simulate_the_cluster_that_was_chosen_for_the_runbook() {
    let lab = Lab::new("");
    for system in ["etcd", "zookeeper", "galera", "rabbitmq"] {
        let script = lab.plan(&format!("{system}-rolling-restart --sim"));
        assert!(
            script.contains(&format!("quorate run - --sim={system} ")),
            "{script}"
        );
        assert!(!script.contains("MAY STOP HALFWAY"), "{script}");
    }
}
