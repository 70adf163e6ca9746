//! The program with clients of other ages and places than this machine's, and in other surroundings.

use std::fs;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use crate::program::run_script;
use crate::server::Server;
use crate::support::{PROGRAM, program};

/// The options on its command lines that `ssh` of OpenSSH 7.4 has, too. Look a new one up in its manual.
const OLD_OPTIONS: &str = "-oBatchMode -oClearAllForwardings -oConnectTimeout -oControlMaster -oControlPath \
    -oControlPersist -oLogLevel -oPreferredAuthentications -oRequestTTY -oServerAliveCountMax -oServerAliveInterval -oStrictHostKeyChecking";

/// A folder with a program `ssh` that does something before it becomes the real one.
fn wrap_client(server: &Server, before: &str, options: &str) -> PathBuf {
    let folder = server.at().join("client");
    fs::create_dir(&folder).expect("it can be made");
    let file = folder.join("ssh");
    let text = format!("#!/bin/sh\n{before}\nexec /usr/bin/ssh {options} \"$@\"\n");
    fs::write(&file, text).expect("it can be written");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o755)).expect("it is ours");
    folder
}

/// A run of a script on some nodes, with a client of the machine's own; the exit code, and both streams.
fn run_with(server: &Server, nodes: &str, script: &str, change: impl FnOnce(&mut Command)) -> (i32, String) {
    let (inventory, file) = (server.at().join("hosts.toml"), server.at().join("with.runbook"));
    let text = format!("name = \"clients\"\n[groups]\nall = \"{nodes}\"\nquorate_lock = \"127.0.0.1\"\n");
    fs::write(&inventory, text).expect("it can be written");
    fs::write(&file, script).expect("it can be written");
    let mut command = program();
    command
        .args(["run", "-v", "-i"])
        .arg(&inventory)
        .arg(&file)
        .env("XDG_STATE_HOME", server.at().join("state"));
    change(&mut command);
    let output = command.stdin(Stdio::null()).output().expect("it starts");
    let said = [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    (output.status.code().unwrap_or(-1), said.join("\n"))
}

fn path_with(folder: &Path) -> String {
    let path = std::env::var("PATH").expect("every machine has it");
    format!("{}:{path}", folder.display())
}

/// Clients up to 8.4 have `CheckHostIP yes`, which is left to them; they know no option of later versions.
#[test]
fn an_old_client_is_enough() {
    let server = Server::start("");
    let known = OLD_OPTIONS.replace(' ', "=* | ") + "=*";
    let only_old = format!(
        "last=\nfor word do\n  case $last$word in\n  {known}) ;;\n  \
         -o?*) echo \"command-line: line 0: Bad configuration option: $word\" >&2; exit 255 ;;\n  esac\n  \
         last=; [ \"$word\" != -o ] || last=$word\ndone"
    );
    let folder = wrap_client(&server, &only_old, "");
    let config = server.configure("CheckHostIP yes");
    let script = "on all serially < run \"echo here\" >\n";
    let (code, said) = run_with(&server, "127.0.0.[1-2]", script, |command| {
        command
            .arg("--ssh-config")
            .arg(&config)
            .env("PATH", path_with(&folder));
    });
    assert_eq!(code, 0, "{said}");
    assert!(
        said.contains("host key checks by IP address (CheckHostIP)"),
        "{said}"
    );
}

/// SUSE keeps the configuration of all users in `/usr/etc`, and a client that was built by hand has one of its own.
#[test]
fn a_configuration_elsewhere_is_followed() {
    let server = Server::start("");
    let config = server.configure("Host 127.0.0.2\n  User free");
    let folder = wrap_client(&server, "", &format!("-F {}", config.display()));
    let script = "on all serially <\n  let user = probe \"id -un\"\n  note \"I am $user.\"\n>\n";
    let (code, said) = run_with(&server, "127.0.0.[1-3]", script, |command| {
        command.env("PATH", path_with(&folder));
    });
    assert_eq!(code, 0, "{said}");
    assert_eq!(said.matches("I am ops.").count(), 2, "{said}");
    assert_eq!(said.matches("I am free.").count(), 1, "{said}");
}

#[test]
fn a_long_temporary_folder_has_room_for_sockets() {
    let server = Server::start("");
    let long = server.at().join("x".repeat(90));
    fs::create_dir(&long).expect("it can be made");
    let config = server.configure("");
    let script = "on all serially < run \"true\" >\n";
    let (code, said) = run_with(&server, "127.0.0.1", script, |command| {
        command.args(["--ssh", "openssh", "--ssh-config"]).arg(&config);
        command.env("TMPDIR", &long);
    });
    assert_eq!(code, 0, "{said}");
}

/// A terminal that is open to the host holds the port.
#[test]
fn a_forwarded_port_that_is_taken_costs_nothing() {
    let server = Server::start("");
    let taken = TcpListener::bind(("127.0.0.1", 0)).expect("a port is free");
    let port = taken.local_addr().expect("it is bound").port();
    let config = format!("LocalForward {port} 127.0.0.1:9\nExitOnForwardFailure yes");
    let script = "on 127.0.0.1 < run \"true\" >";
    let (code, said) = run_script(&server, &config, script, &[]);
    assert_eq!(code, 0, "{said}");
}

/// Each host takes an open file, and the usual limit is 1,024.
#[test]
fn many_hosts_need_no_higher_limit_of_open_files() {
    let server = Server::start("");
    let config = server.configure("");
    let quorate = PROGRAM;
    let (inventory, file) = (server.at().join("many.toml"), server.at().join("many.runbook"));
    let text = "name = \"many\"\n[groups]\nall = \"127.0.0.[1-60]\"\nquorate_lock = \"127.0.0.1\"\n";
    fs::write(&inventory, text).expect("it can be written");
    fs::write(&file, "on all in parallel < run \"true\" >\n").expect("it can be written");
    let output = Command::new("sh")
        .args([
            "-c",
            "ulimit -Sn 40; exec \"$0\" run \"$1\" -i \"$2\" --ssh-config \"$3\"",
            quorate,
        ])
        .args([&file, &inventory, &config])
        .env("XDG_STATE_HOME", server.at().join("state"))
        .stdin(Stdio::null())
        .output()
        .expect("it starts");
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{said}");
}

/// What the inventory puts into the environment, runs, their scripts and the lines of a plan have alike.
#[test]
fn the_inventory_sets_the_environment() {
    let server = Server::start("");
    let config = server.configure("User free");
    let (inventory, file) = (server.at().join("env.toml"), server.at().join("env.runbook"));
    let text = "name = \"env\"\n[groups]\nall = \"127.0.0.[1-2]\"\n\
                [environment]\nWORDS = \"it's $HOME\"\nWHERE = \"all\"\n\
                [nodes.\"127.0.0.2\".environment]\nWHERE = \"second\"\n";
    fs::write(&inventory, text).expect("it can be written");
    let left = server.at().join("left");
    let command = format!("echo $node \\$WHERE \\\"\\$WORDS\\\" >> {}", left.display());
    let script =
        format!("on all serially < run \"{command}\" >\non all serially, as root < run \"{command}\" >\n");
    fs::write(&file, script).expect("it can be written");
    let expected = "127.0.0.1 all it's $HOME\n127.0.0.2 second it's $HOME\n".repeat(2);
    let quorate = |words: &[&str]| {
        fs::write(&left, "").expect("it can be written");
        fs::set_permissions(&left, fs::Permissions::from_mode(0o666)).expect("it is ours");
        let mut command = program();
        command.args(words).arg(&file).arg("-i").arg(&inventory);
        command.arg("--ssh-config").arg(&config);
        command.env("XDG_STATE_HOME", server.at().join("state"));
        let output = command.stdin(Stdio::null()).output().expect("it starts");
        assert!(
            output.status.success(),
            "{words:?}: {}",
            String::from_utf8_lossy(&output.stderr)
        );
    };
    let seen = || fs::read_to_string(&left).expect("it is there");
    quorate(&["run"]);
    assert_eq!(seen(), expected, "a run");
    quorate(&["run", "--ssh", "openssh"]);
    assert_eq!(seen(), expected, "a run by `ssh`");
}

/// The run that is to make room cannot write the lock either.
#[test]
fn a_full_disk_can_be_cleaned() {
    let server = Server::start_full();
    let script = "on 127.0.0.1 < run \"rm /var/tmp/full\" >";
    let full = "write error: No space";
    let (code, said) = run_script(&server, "", script, &[]);
    assert_eq!((code, said.contains(full)), (7, true), "{said}");
    let (code, said) = run_script(&server, "", script, &["--degraded-lock", "the disk is full"]);
    assert_eq!((code, said.contains(full)), (0, true), "{said}");
}
