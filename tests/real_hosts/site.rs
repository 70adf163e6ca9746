//! Some hosts that a program reaches with one configuration of `ssh` and one inventory.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use tempfile::TempDir;

use crate::host::{Host, PORT};
use crate::support::sshd::{as_root, make_key, run};
use crate::support::{path_with_program, program};

/// How many hosts this process has had: each has an address of its own.
static HOSTS: AtomicU32 = AtomicU32::new(0);

/// Hosts `n1`, `n2` and so on, in a folder that ends with them.
pub struct Site {
    pub hosts: Vec<Host>,
    folder: TempDir,
}

/// How a run ended.
#[derive(Debug)]
pub struct Ran {
    pub code: i32,
    pub said: String,
}

impl Site {
    /// Starts hosts of these names; `variables` gives what the logins of the host at an address find.
    pub fn start(names: &[&str], variables: impl Fn(&str, &str) -> Vec<(&'static str, String)>) -> Site {
        let folder = new_folder();
        let at = folder.path();
        run(Command::new("chmod").arg("755").arg(at));
        for key in ["host", "user"] {
            make_key(&at.join(key), "ed25519", "");
        }
        let count = u32::try_from(names.len()).expect("there are few");
        let first = HOSTS.fetch_add(count, Ordering::Relaxed) + 1;
        assert!(first + count < 255, "there are no addresses left");
        let hosts = names.iter().zip(first..).map(|(name, number)| {
            let address = own_address(number);
            let variables = variables(name, &address);
            Host::start(at, name, &address, &variables)
        });
        let hosts = hosts.collect();
        let site = Site { hosts, folder };
        site.write_known_hosts();
        site
    }

    /// Its folder.
    pub fn at(&self) -> &Path {
        self.folder.path()
    }

    /// The host of this name.
    pub fn host(&self, name: &str) -> &Host {
        let found = self.hosts.iter().find(|host| host.name == name);
        found.unwrap_or_else(|| panic!("there is no host {name}"))
    }

    fn write_known_hosts(&self) {
        let key = fs::read_to_string(self.at().join("host.pub")).expect("it is there");
        fs::write(self.at().join("known_hosts"), format!("[127.*]:{PORT} {key}")).expect("it can be written");
    }

    /// Writes the configuration of the client.
    pub fn write_configuration(&self) -> PathBuf {
        let at = self.at().display();
        let file = self.at().join("config");
        let text = format!(
            "Host *\n  Port {PORT}\n  User root\n  IdentityFile {at}/user\n  IdentityAgent none\n  \
             ConnectTimeout 120\n  UserKnownHostsFile {at}/known_hosts\n  GlobalKnownHostsFile none\n"
        );
        fs::write(&file, text).expect("it can be written");
        file
    }

    /// The part of an inventory that says where the hosts are.
    pub fn addresses(&self) -> String {
        let lines = self
            .hosts
            .iter()
            .map(|host| format!("[nodes.{}]\naddress = \"{}\"\n", host.name, host.address));
        lines.collect()
    }

    /// Carries a runbook out with the real program, on the hosts of the inventory `cluster.toml`.
    pub fn run(&self, runbook: &Path, flags: &[&str]) -> Ran {
        let output = self.command(runbook, flags).output();
        read_end(output.expect("the program was built for this test"))
    }

    /// Rehearses a runbook with the real program, on the hosts of the inventory `cluster.toml`.
    pub fn rehearse(&self, runbook: &Path, flags: &[&str]) -> Ran {
        let output = self.quorate("rehearse", runbook, flags).output();
        read_end(output.expect("the program was built for this test"))
    }

    /// The command that carries a runbook out so.
    pub fn command(&self, runbook: &Path, flags: &[&str]) -> Command {
        self.quorate("run", runbook, flags)
    }

    fn quorate(&self, verb: &str, runbook: &Path, flags: &[&str]) -> Command {
        let mut command = as_operator();
        command
            .arg(verb)
            .arg(runbook)
            .arg("-i")
            .arg(self.at().join("cluster.toml"))
            .arg("--ssh-config")
            .arg(self.write_configuration())
            .args(flags)
            .env("QUORATE_JOURNAL", self.at().join("journal"));
        command
    }

    /// Carries out a runbook of these lines.
    pub fn run_lines(&self, lines: &str) -> Ran {
        let file = self.at().join("test.runbook");
        fs::write(&file, lines).expect("it can be written");
        self.run(&file, &[])
    }

    /// Expands a runbook, and gives the command that starts its script.
    pub fn script(&self, runbook: &Path) -> Command {
        let script = runbook.with_extension("sh");
        fs::write(&script, run(&mut self.quorate("expand", runbook, &[]))).expect("it can be written");
        let mut command = Command::new("sh");
        command
            .arg(script)
            .env("PATH", path_with_program())
            .env("QUORATE_JOURNAL", self.at().join("journal"))
            .stdin(Stdio::null());
        command
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        self.hosts.clear();
        // Some of what lies in it is root's.
        let _ = as_root()
            .arg("find")
            .arg(self.at())
            .args(["-mindepth", "1", "-delete"])
            .status();
    }
}

/// How it ended, and all that it said.
pub fn read_end(output: Output) -> Ran {
    let said = [output.stdout, output.stderr].map(|text| String::from_utf8_lossy(&text).into_owned());
    Ran {
        code: output.status.code().unwrap_or(-1),
        said: said.join("\n"),
    }
}

/// A folder in memory where there is one: the time that a disk takes to write is not under test.
fn new_folder() -> TempDir {
    let named = || {
        let mut builder = tempfile::Builder::new();
        builder.prefix("quorate-");
        builder
    };
    let in_memory = named().tempdir_in("/dev/shm");
    in_memory
        .or_else(|_| named().tempdir())
        .expect("a temporary folder")
}

/// An address that no other process of this machine uses for the same.
fn own_address(number: u32) -> String {
    let process = std::process::id();
    format!("127.{}.{}.{number}", 1 + (process >> 8) % 254, process % 256)
}

/// quorate as an operator who is not root. Root becomes `nobody`, and keeps its files.
fn as_operator() -> Command {
    let plain = program();
    if run(Command::new("id").arg("-u")).trim() != "0" {
        return plain;
    }
    let mut command = Command::new("unshare");
    command.args(["--user", "--map-user=65534", "--map-group=65534"]);
    command.arg(plain.get_program()).stdin(Stdio::null());
    command.current_dir(plain.get_current_dir().expect("it has a folder"));
    for (name, value) in plain.get_envs() {
        match value {
            Some(value) => command.env(name, value),
            None => command.env_remove(name),
        };
    }
    command
}
