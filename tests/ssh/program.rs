//! The program itself, on real servers: what the ledger says, and the exit code.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use crate::outcomes::DIE;
use crate::server::Server;
use crate::support::program;
use crate::support::sshd::free_port;

/// Runs a script on `127.0.0.[1-3]` of a server; the exit code, and both streams.
pub fn run_script(server: &Server, config: &str, script: &str, flags: &[&str]) -> (i32, String) {
    let config = server.configure(config);
    let (inventory, file) = (server.at().join("cluster.toml"), server.at().join("test.runbook"));
    let nodes = "name = \"test\"\n[groups]\nall = \"127.0.0.[1-3]\"\n";
    fs::write(&inventory, nodes).expect("it can be written");
    fs::write(&file, format!("runbook test\n{script}\n")).expect("it can be written");
    let mut command = program();
    command
        .arg("run")
        .arg(&file)
        .arg("-i")
        .arg(&inventory)
        .arg("--ssh-config")
        .arg(&config)
        .args(flags)
        .env("XDG_STATE_HOME", server.at().join("state"));
    end(&mut command)
}

/// The exit code of a command, and both of its streams.
fn end(command: &mut Command) -> (i32, String) {
    let output = command.stdin(Stdio::null()).output().expect("it starts");
    let said = [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    (output.status.code().unwrap_or(-1), said.join("\n"))
}

#[test]
fn the_ledger_tells_the_ends_apart() {
    let server = Server::start("");
    let closed = format!("Host 127.0.0.2\n  Port {}", free_port());
    fs::write(server.at().join("die"), DIE).expect("it can be written");
    let dying = format!("sh {}/die", server.at().display());
    let cases = [
        ("all is well", "", "true", 0, ": done on 127.0.0.[1-3]"),
        ("a status", "", "exit 255", 1, "failed        127.0.0.1"),
        ("a closed port", &closed, "true", 5, "not reached   127.0.0.[1-3]"),
        ("it dies", "", &dying, 6, "unknown       127.0.0.1"),
    ];
    for (what, config, command, code, line) in cases {
        for flags in [&[][..], &["--ssh", "openssh"]] {
            let script = format!("on all serially < run \"{command}\" >");
            let (exit_code, said) = run_script(&server, config, &script, flags);
            assert_eq!(exit_code, code, "{what} {flags:?}: {said}");
            assert!(said.contains(line), "{what} {flags:?}: {said}");
        }
    }
}

#[test]
fn the_reason_of_the_other_way_is_told_when_asked() {
    let server = Server::start("");
    let script = "on 127.0.0.1 < probe \"echo here\" >";
    let told = "127.0.0.1: uses the system's ssh: its configuration needs agent forwarding (ForwardAgent)";
    let (code, said) = run_script(&server, "ForwardAgent yes", script, &["-v"]);
    assert_eq!((code, said.contains(told)), (0, true), "{said}");
    let (code, said) = run_script(&server, "ForwardAgent yes", script, &[]);
    assert_eq!((code, said.contains(told)), (0, false), "{said}");
}

#[test]
fn a_dry_run_probes_and_does_not_act() {
    let server = Server::start("");
    let proof = server.at().join("ops").join("proof");
    let script = format!(
        "on 127.0.0.1 <\n  probe \"echo measured\"\n  run \"touch {}\"\n>",
        proof.display()
    );
    let (code, said) = run_script(&server, "", &script, &["--dry-run"]);
    assert_eq!(code, 0, "{said}");
    assert!(!proof.exists());
    let (code, said) = run_script(&server, "", &script, &[]);
    assert_eq!((code, proof.exists()), (0, true), "{said}");
}

#[test]
fn what_hosts_print_does_not_reach_the_terminal_as_it_is() {
    let server = Server::start("");
    let script = "on 127.0.0.1 < run \"printf '\\\\033[2Jgone\\\\007'\" >";
    let (code, said) = run_script(&server, "", script, &[]);
    assert_eq!(code, 0, "{said}");
    assert!(
        said.contains("gone") && !said.contains('\u{1b}') && !said.contains('\u{7}'),
        "{said:?}"
    );
}

#[test]
fn no_connection_outlives_a_run_that_was_broken_off() {
    let server = Server::start("");
    let config = server.configure("");
    let (inventory, file) = (server.at().join("cluster.toml"), server.at().join("test.runbook"));
    let groups = "[groups]\nall = \"127.0.0.[1-3]\"\nquorate_lock = \"127.0.0.1\"\n";
    fs::write(&inventory, format!("name = \"broken-off\"\n{groups}")).expect("it can be written");
    let script = "runbook test\non all in parallel < run \"sleep 600\" >\n";
    fs::write(&file, script).expect("it can be written");
    for flags in [&[][..], &["--ssh", "openssh"]] {
        let mut child = program()
            .args(["run", "--format", "json"])
            .arg(&file)
            .arg("-i")
            .arg(&inventory)
            .arg("--ssh-config")
            .arg(&config)
            .args(flags)
            .env("XDG_STATE_HOME", server.at().join("state"))
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .expect("it starts");
        // The lock connects to all three before any command does.
        let mut events = BufReader::new(child.stdout.take().expect("it is piped")).lines();
        let started = events
            .by_ref()
            .map_while(Result::ok)
            .filter(|it| it.contains("\"step_started\""));
        assert_eq!(started.take(3).count(), 3);
        wait_until("all three have begun", || sessions(&server) == 3);
        let mut said = BufReader::new(child.stderr.take().expect("it is piped"));
        for signal in ["-TERM", "-INT"] {
            let sent = Command::new("kill")
                .args([signal, &child.id().to_string()])
                .status();
            assert!(sent.expect("kill is there").success());
            if signal == "-TERM" {
                let mut lines = (&mut said).lines().map_while(Result::ok);
                assert!(lines.any(|line| line.starts_with("stopping after the current step")));
            }
        }
        let status = child.wait().expect("it ends");
        assert_eq!(status.code(), Some(6), "{flags:?}");
        wait_until("all connections are closed", || sessions(&server) == 0);
        wait_until("no master is left", || processes_with(&config).is_empty());
    }
}

/// Waits until something is so, for as long as a busy machine may take.
#[track_caller]
fn wait_until(what: &str, is_so: impl Fn() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !is_so() {
        assert!(Instant::now() < deadline, "{what}: not so");
        std::thread::yield_now();
    }
}

/// How many connections of the server are open on which somebody has logged in and runs something.
fn sessions(server: &Server) -> usize {
    let port = format!(":{:04X}", server.port);
    let table = fs::read_to_string("/proc/net/tcp").expect("every Linux has it");
    let is_session = |line: &&str| {
        let fields: Vec<&str> = line.split_ascii_whitespace().collect();
        fields.get(1).is_some_and(|local| local.ends_with(&port)) && fields.get(3) == Some(&"01")
    };
    table.lines().filter(is_session).count()
}

/// The command lines of processes that name a file.
fn processes_with(file: &Path) -> Vec<String> {
    let file = file.display().to_string();
    let entries = fs::read_dir("/proc").expect("every Linux has it");
    let lines = entries
        .flatten()
        .filter_map(|entry| fs::read_to_string(entry.path().join("cmdline")).ok());
    lines.filter(|line| line.contains(&file)).collect()
}

/// The layers are ssh, the login shell, sudo and its shell.
#[test]
fn a_value_is_one_word_through_all_layers() {
    let server = Server::start("");
    let left = server.at().join("left");
    fs::create_dir(&left).expect("a folder");
    fs::set_permissions(&left, fs::Permissions::from_mode(0o777)).expect("all may write there");
    let script = format!(
        "param value: string\non 127.0.0.1 <\n  run \"printf %s $value >{0}/plain\"\n  \
         run \"cat >{0}/input\" input=$value\n>\n\
         on 127.0.0.1 serially, as root < run \"printf %s $value >{0}/root\" >",
        left.display()
    );
    let long = format!("it's $(x) \"{}\\", "y $ ".repeat(5_000));
    for value in [
        "it's",
        "\"double\" and 'single'",
        "$(echo harm) `echo harm` $HOME ${x}",
        "a\\b\\\\c \\n \\' \\\"",
        "-n",
        "--help",
        "Größe ☃ 日本",
        "*? [a-z] ~ ; & | > < ( ) { } # !",
        "two\nlines\n\nand 'more'",
        "\ttab and  blanks ",
        "'\\''",
        "!x",
        "%s %d",
        &long,
    ] {
        let (code, said) = run_script(
            &server,
            "User free",
            &script,
            &["--set", &format!("value={value}")],
        );
        assert_eq!(code, 0, "{value:.60}: {said:.2000}");
        for name in ["plain", "input", "root"] {
            let found = fs::read_to_string(left.join(name)).expect("it was written");
            assert!(found == value, "{name}: {found:.60} for {value:.60}");
        }
    }
}

/// A host may turn out to be the machine that runs quorate only once it is asked. If the command were sent, it would
/// do nothing either.
#[test]
fn the_own_machine_is_spared_behind_ssh_too() {
    let server = Server::start("");
    let script = "on 127.0.0.2 < run \"test -e /nowhere && reboot\" ok=1 >";
    let allowed = ["--override", "own-machine=its kernel is old"];
    for (flags, code) in [(&[][..], 4), (&allowed, 0)] {
        let (ended, said) = run_script(&server, "", script, flags);
        assert_eq!(ended, code, "{flags:?}: {said}");
        assert_eq!(said.contains("own-machine="), code == 4, "{flags:?}: {said}");
    }
}

#[test]
fn a_jump_host_works_alone() {
    let server = Server::start("");
    let service = "service app <\n on all\n command \"true $action\"\n may lose 2 nodes\n>\n";
    let (jump, cuts) = (
        "Host 127.0.0.1\n ProxyJump 127.0.0.2",
        "run \"true\" may disconnect",
    );
    // The hosts in the order of their starts; `+` joins those that overlap.
    let cases = [
        ("", "as budgets allow", "run \"true\"", "1 2+3"),
        (jump, "as budgets allow", "run \"true\"", "1 2 3"),
        ("", "in parallel", cuts, "1+2+3"),
        (jump, "in parallel", cuts, "1+3 2"),
        (jump, "in batches of 2", cuts, "1+3 2"),
        (jump, "serially", cuts, "1 2 3"),
        (jump, "in parallel", "run \"true\"", "1+2+3"),
    ];
    for (config, mode, step, expected) in cases {
        let script = format!("{service}on all {mode} < {step} >");
        let (code, said) = run_script(&server, config, &script, &["--format", "json"]);
        assert_eq!(code, 0, "{said}");
        let (mut order, mut at_work) = (String::new(), 0);
        for event in said.lines().flat_map(serde_json::from_str::<serde_json::Value>) {
            match (event["event"].as_str(), event["node"].as_str()) {
                (Some("node_started"), Some(node)) => {
                    order.extend([if at_work > 0 { "+" } else { " " }, &node[node.len() - 1..]]);
                    at_work += 1;
                }
                (Some("node_ended"), _) => at_work -= 1,
                _ => {}
            }
        }
        assert_eq!(order.trim(), expected, "{config} {script}: {said}");
    }
}

/// Old init scripts start daemons that keep writing to the output of their command.
#[test]
fn a_daemon_outlives_the_connection() {
    let server = Server::start("");
    let proof = server.at().join("ops").join("ticks");
    let daemon = server.at().join("daemon");
    let text = format!(
        "i=0; while [ $i -lt 300 ]; do i=$((i + 1)); echo $i || exit 1; echo $i >{}; sleep 0.1; done\n",
        proof.display()
    );
    fs::write(&daemon, text).expect("it can be written");
    let ticks = || -> u32 {
        let text = fs::read_to_string(&proof).unwrap_or_default();
        text.trim().parse().unwrap_or_default()
    };
    let script = format!("on 127.0.0.1 < run \"sh {} & echo begun\" >", daemon.display());
    let lives_on = |what: &str, (code, said): (i32, String)| {
        assert_eq!(
            (code, said.contains("may die the next time")),
            (0, false),
            "{what}: {said}"
        );
        let by_then = ticks();
        wait_until(what, || ticks() > by_then + 2);
    };
    for flags in [&[][..], &["--ssh", "openssh"]] {
        lives_on("a run", run_script(&server, "", &script, flags));
    }
}

#[test]
fn output_that_is_still_open_passes_no_guard() {
    let server = Server::start("");
    for (ending, code) in [("", 4), (">/dev/null 2>&1", 0)] {
        let report = server.at().join("report");
        fs::write(
            &report,
            format!("echo fine; timeout 20 tail -f /dev/null {ending} &"),
        )
        .expect("it can be written");
        let script = format!(
            "on 127.0.0.1 < let o = probe \"sh {}\"; require (not ($o matches /FAILED/)) >",
            report.display()
        );
        for flags in [&[][..], &["--ssh", "openssh"]] {
            assert_eq!(run_script(&server, "", &script, flags).0, code, "{flags:?}");
        }
    }
}

#[test]
fn output_that_closes_late_does_not_affect_the_next_command() {
    let server = Server::start("");
    // The first output closes after the run has stopped waiting for it, while the second command is running.
    let script = r#"on 127.0.0.1 <
        try < let early = probe "timeout 6 tail -f /dev/null & echo a" >
        require ((probe "timeout 2 tail -f /dev/null || echo b") is "b")
    >"#;
    let (code, said) = run_script(&server, "", script, &["--yes"]);
    assert_eq!(code, 0, "{said}");
}

#[test]
fn startup_files_add_nothing_to_the_value_of_a_bash_command() {
    let server = Server::start("");
    let script = r#"on 127.0.0.1 < require ((probe "[[ -d / ]] && id -un") is "noisy") >"#;
    for flags in [&[][..], &["--ssh", "openssh"]] {
        let (code, said) = run_script(&server, "User noisy", script, flags);
        assert_eq!(code, 0, "{flags:?}: {said}");
    }
}

#[test]
fn login_that_merges_its_streams_gives_values_but_no_files() {
    let server = Server::start("");
    let file = server.at().join("saved");
    let saving = format!("run \"id\" output-file=\"{}\"", file.display());
    for (step, code) in [
        (r#"require ((probe "id -un") is "merges")"#, 0),
        (r#"run "exit 3""#, 1),
        (&saving, 1),
    ] {
        for flags in [&[][..], &["--ssh", "openssh"]] {
            let ended = run_script(&server, "User merges", &format!("on 127.0.0.1 < {step} >"), flags);
            assert_eq!((ended.0, file.exists()), (code, false), "{flags:?}: {}", ended.1);
        }
    }
}

#[test]
fn a_run_works_under_each_login_shell() {
    let server = Server::start("");
    let (inventory, file) = (server.at().join("cluster.toml"), server.at().join("test.runbook"));
    fs::write(&inventory, "name = \"shells\"\n[groups]\nall = \"127.0.0.1\"\n").expect("it can be written");
    let script = "on all <\n  let user = probe \"id -un\"\n  run \"printf '%s\\\\n' 'it!' >&2; exit 7\" ok=7\n  run \"kill -TERM \\$\\$\" ok=143\n  \
                  note \"I am $user.\"\n";
    for (user, code) in [
        ("ops", 0),
        ("noisy", 0),
        ("tcsh", 0),
        ("fish", 0),
        // Such a host cannot keep the maintenance lock.
        ("quits", 7),
        ("nologin", 7),
    ] {
        // Old init scripts leave daemons behind that hold the streams of their shell.
        let daemon = if user == "ops" {
            "  run \"sleep 30 & echo begun\" limit=20s\n"
        } else {
            ""
        };
        fs::write(&file, format!("{script}{daemon}>\n")).expect("it can be written");
        let config = server.configure(&format!("User {user}"));
        let mut command = program();
        command.arg("run").arg(&file).arg("-i").arg(&inventory);
        command.arg("--ssh-config").arg(&config);
        let (ended, said) = end(command.env("XDG_STATE_HOME", server.at().join("state")));
        let has_answered = said.contains(&format!("I am {user}."));
        assert_eq!((ended, has_answered), (code, code == 0), "{user}: {said}");
    }
}

#[test]
fn a_long_command_prints_its_lines_into_a_log_as_they_come() {
    let server = Server::start("");
    let (at, config) = (server.at(), server.configure(""));
    let inventory =
        "name = \"long\"\n[groups]\nall = \"127.0.0.1\"\n[variables]\ndb_password = \"Tr0ub4dor\"\n";
    let waiting = format!("until [ -e {}/go ]; do sleep 0.1; done", at.display());
    let work =
        format!("echo early $db_password | tr e E; echo Tr0ub4dor >&2; {waiting}; printf late | tr e E");
    fs::write(at.join("cluster.toml"), inventory).expect("it can be written");
    for place in ["on all", "locally"] {
        fs::write(at.join("test.runbook"), format!("{place} < run \"{work}\" >\n"))
            .expect("it can be written");
        let mut command = program();
        command
            .args(["run", "test.runbook", "--ssh-config"])
            .arg(&config)
            .current_dir(at);
        command
            .env("XDG_STATE_HOME", at.join("state"))
            .stdin(Stdio::null())
            .stdout(Stdio::piped());
        let (mut child, mut log) = (command.spawn().expect("it starts"), String::new());
        for line in BufReader::new(child.stdout.take().expect("it is piped")).lines() {
            log += &(line.expect("it is text") + "\n");
            // The command ends only once its first line is in the log.
            if log.contains("Early") {
                fs::write(at.join("go"), "").expect("it can be written");
            }
        }
        let counts = ["Early ***", "latE", "Tr0ub4dor"].map(|it| log.matches(it).count());
        assert_eq!(
            (child.wait().expect("it ends").code(), counts),
            (Some(0), [1, 1, 0]),
            "{log}"
        );
        fs::remove_file(at.join("go")).expect("it is there");
    }
}
