//! A host: a real sshd at an address of its own.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::support::sshd::{Sshd, kill};

/// The port of every host.
pub const PORT: u16 = 2222;

/// A host whose sshd runs; it ends with this.
pub struct Host {
    /// Its name in the inventory.
    pub name: String,
    /// Its own address on this machine.
    pub address: String,
    /// Its folder.
    pub folder: PathBuf,
    server: Option<Sshd>,
}

impl Host {
    /// Lays a host out in a folder of `site`, where the keys are, and starts it. `variables` are what
    /// each login finds in its environment, beside a `PATH` that begins with [`Host::programs`].
    pub fn start(site: &Path, name: &str, address: &str, variables: &[(&str, String)]) -> Host {
        let folder = site.join(name);
        for part in ["programs", "services", "home", "tmp"] {
            fs::create_dir_all(folder.join(part)).expect("a folder can be made");
        }
        let mut host = Host {
            name: name.to_owned(),
            address: address.to_owned(),
            folder,
            server: None,
        };
        host.lay_out(site, variables);
        host.switch_on();
        host
    }

    /// Where its own programs are, which stand before those of the machine.
    pub fn programs(&self) -> PathBuf {
        self.folder.join("programs")
    }

    /// What lies in its `/etc/init.d`.
    pub fn services(&self) -> PathBuf {
        self.folder.join("services")
    }

    fn lay_out(&self, site: &Path, variables: &[(&str, String)]) {
        let (at, site) = (self.folder.display(), site.display());
        let mut environment = format!("PATH={}:/usr/sbin:/usr/bin:/sbin:/bin", self.programs().display());
        for (name, value) in variables {
            environment.push_str(&format!(" {name}={value}"));
        }
        let options = format!(
            "Port {PORT}\nListenAddress {}\nAuthorizedKeysFile {site}/user.pub\n\
             # The default exchange takes 0.1s for each connection; tests/ssh covers it.\n\
             KexAlgorithms curve25519-sha256\n\
             SetEnv {environment}",
            self.address
        );
        let script = format!("cp {site}/host host; mkdir -p /etc/init.d; mount --bind services /etc/init.d");
        let root = format!("root:x:0:0::{at}/home:/bin/sh\n");
        Sshd::prepare(&self.folder, &options, &root, "", &script);
    }

    /// Whether its sshd runs.
    pub fn is_on(&self) -> bool {
        self.server.is_some()
    }

    /// Starts its sshd among its own accounts, and waits until it listens.
    pub fn switch_on(&mut self) {
        self.server = Some(Sshd::start(&self.folder));
    }

    /// Ends its sshd and all connections, as when its power goes.
    pub fn switch_off(&mut self) {
        let Some(server) = self.server.take() else {
            return;
        };
        // Each connection has a process of its own below it.
        let mut processes = descendants(server.0.id());
        processes.push(server.0.id());
        kill("KILL", &processes);
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        self.switch_off();
    }
}

/// The processes below one, the oldest first.
fn descendants(process: u32) -> Vec<u32> {
    let text = Command::new("ps").args(["-e", "-o", "pid=,ppid="]).output();
    let text = text.map_or_else(
        |_| String::new(),
        |it| String::from_utf8_lossy(&it.stdout).into_owned(),
    );
    let pairs: Vec<(u32, u32)> = text
        .lines()
        .filter_map(|line| {
            let mut numbers = line.split_whitespace().map(str::parse);
            Some((numbers.next()?.ok()?, numbers.next()?.ok()?))
        })
        .collect();
    let mut found = vec![process];
    let mut at = 0;
    while let Some(parent) = found.get(at).copied() {
        let below = pairs.iter().filter(|(_, above)| *above == parent);
        found.extend(below.map(|(below, _)| *below));
        at += 1;
    }
    found.remove(0);
    found
}

/// Writes a program. The system refuses to write into one that runs, so a new file takes its place.
pub fn write_program(file: &Path, text: &str) {
    let new = file.with_extension("new");
    fs::write(&new, text).expect("it can be written");
    fs::set_permissions(&new, fs::Permissions::from_mode(0o755)).expect("it is ours");
    fs::rename(&new, file).expect("it can take its place");
}
