//! A real sshd with accounts and a `/var/tmp` that nobody else on the machine sees.

use std::fs;
use std::io::{BufRead, BufReader};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

/// What a server has unless its own options, which come first, say otherwise.
const DEFAULTS: &str = "UsePAM no\nStrictModes no\nPidFile none\nPasswordAuthentication no\nKbdInteractiveAuthentication no\n\
    PermitRootLogin yes\nMaxStartups 10000\nMaxSessions 1000\nLoginGraceTime 600\nUseDNS no\nPrintMotd no\n";

/// A running server; it ends with this.
pub struct Sshd(pub Child);

impl Sshd {
    /// Lays a server out in a folder that has the key `host`. `accounts` and `shadow` are lines that come before the
    /// machine's own; `script` runs as root in the server's mount namespace.
    pub fn prepare(folder: &Path, options: &str, accounts: &str, shadow: &str, script: &str) {
        let at = folder.display();
        let others = fs::read_to_string("/etc/passwd").expect("every machine has accounts");
        // The servers of other tests come and go on the same network. Their ports are not this host's, so `ss` shows none.
        let start = format!(
            "set -e\ncd {at}\nmkdir -p /run/sshd tmp\nchmod 1777 tmp\nmount --bind tmp /var/tmp\n\
             mount --bind /bin/true \"$(command -v ss)\"\n{script}\n\
             chown 0:0 host passwd shadow\nchmod 600 host shadow\nchmod 644 passwd\n\
             for file in passwd shadow; do mount --bind $file /etc/$file; done\n\
             exec /usr/sbin/sshd -D -e -f {at}/sshd_config\n"
        );
        for (name, text) in [
            ("sshd_config", format!("{options}\nHostKey {at}/host\n{DEFAULTS}")),
            ("passwd", format!("{accounts}{others}")),
            ("shadow", format!("{shadow}root:*:19000:0:99999:7:::\n")),
            ("start", start),
        ] {
            fs::write(folder.join(name), text).expect("it can be written");
        }
    }

    /// Starts it, and waits until it listens.
    pub fn start(folder: &Path) -> Sshd {
        let mut command = as_root();
        command.args(["unshare", "-m", "sh"]).arg(folder.join("start"));
        command.stdin(Stdio::null()).stdout(Stdio::null());
        let mut server = Sshd(command.stderr(Stdio::piped()).spawn().expect("unshare starts"));
        let mut lines = BufReader::new(server.0.stderr.take().expect("it is piped")).lines();
        let mut said = Vec::new();
        while let Some(Ok(line)) = lines.next() {
            if line.contains("Server listening on") {
                // Its log is read to the end, or the server would block.
                std::thread::spawn(move || lines.count());
                return server;
            }
            said.push(line);
        }
        panic!("sshd does not start: {}", said.join("; "));
    }
}

impl Drop for Sshd {
    fn drop(&mut self) {
        kill("TERM", &[self.0.id()]);
        let _ = self.0.wait();
    }
}

/// Makes a key with a passphrase.
pub fn make_key(file: &Path, kind: &str, passphrase: &str) {
    run(Command::new("ssh-keygen")
        .args(["-q", "-t", kind, "-N", passphrase, "-C", "", "-f"])
        .arg(file));
}

/// A port that nobody listens at. It lies below those that the kernel hands out, which another test could get meanwhile.
pub fn free_port() -> u16 {
    const FIRST: u32 = 20_000;
    const COUNT: u32 = 12_000;
    static TAKEN: AtomicU32 = AtomicU32::new(0);
    // Test programs that run side by side begin far apart.
    let start = std::process::id() % COUNT * 499;
    let next = || FIRST + (start + TAKEN.fetch_add(1, Ordering::Relaxed)) % COUNT;
    let mut ports = std::iter::repeat_with(next).flat_map(u16::try_from);
    ports
        .find(|port| TcpListener::bind(("0.0.0.0", *port)).is_ok())
        .expect("the ports never end")
}

/// A command line that runs as root, who alone may give a process accounts of its own.
pub fn as_root() -> Command {
    let is_root = run(Command::new("id").arg("-u")).trim() == "0";
    if is_root {
        return Command::new("env");
    }
    let mut command = Command::new("sudo");
    command.arg("-n");
    command
}

/// Sends a signal to processes that may be root's; those that have gone need none.
pub fn kill(signal: &str, processes: &[u32]) {
    let numbers = processes.iter().map(u32::to_string);
    let _ = as_root()
        .arg("kill")
        .arg(format!("-{signal}"))
        .args(numbers)
        .stderr(Stdio::null())
        .status();
}

/// Runs a command that must not fail.
pub fn run(command: &mut Command) -> String {
    let output = command.output().expect("it starts");
    assert!(
        output.status.success(),
        "{command:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8_lossy(&output.stdout).into_owned()
}
