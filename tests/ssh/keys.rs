//! Who logs in: keys in files, in the agent, with passphrases and certificates.

use std::fs;
use std::io::{BufRead, BufReader};
use std::os::unix::fs::PermissionsExt;
use std::process::{Child, ChildStdout, Command, Stdio};

use crate::server::{Server, assert_begins};
use crate::support::sshd::{make_key, run};

const DONE: &str = r#"0 "" """#;

/// Lets the keys in, and no others.
pub fn let_in(server: &Server, keys: &[&str]) {
    let texts = keys
        .iter()
        .map(|key| fs::read_to_string(server.at().join(format!("{key}.pub"))).expect("it is there"));
    fs::write(server.at().join("authorized_keys"), texts.collect::<String>()).expect("it can be written");
}

/// An agent, which ends with this.
pub struct Agent(
    Child,
    pub String,
    #[expect(dead_code, reason = "the agent writes to it")] BufReader<ChildStdout>,
);

impl Agent {
    pub fn start(server: &Server) -> Agent {
        let socket = server.at().join("agent");
        let mut child = Command::new("ssh-agent")
            .args(["-D", "-a"])
            .arg(&socket)
            .stdout(Stdio::piped())
            .spawn()
            .expect("it starts");
        // It says where it is once it listens.
        let mut line = String::new();
        let mut output = BufReader::new(child.stdout.take().expect("it is piped"));
        output.read_line(&mut line).expect("it speaks");
        Agent(child, socket.display().to_string(), output)
    }

    pub fn add(&self, server: &Server, key: &str) {
        run(Command::new("ssh-add")
            .arg("-q")
            .arg(server.at().join(key))
            .env("SSH_AUTH_SOCK", &self.1));
    }
}

impl Drop for Agent {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
        // The next one may want the same place.
        let _ = fs::remove_file(&self.1);
    }
}

#[test]
fn keys_of_every_kind_are_taken() {
    let server = Server::start("");
    for kind in ["ed25519", "ecdsa", "rsa"] {
        let key = format!("key-{kind}");
        make_key(&server.at().join(&key), kind, "");
        let_in(&server, &[&key]);
        let reach = server.reach(&format!("IdentityFile {}/{key}", server.at().display()));
        assert_eq!(reach.run("127.0.0.1", "true"), DONE, "{kind}");
        let agent = Agent::start(&server);
        agent.add(&server, &key);
        let reach = server.reach(&format!("IdentityAgent {}", agent.1));
        assert_eq!(reach.run("127.0.0.1", "true"), DONE, "{kind} of the agent");
        assert!(reach.told.borrow().is_empty(), "nothing is left to ssh");
    }
}

/// A key on a device is passed by as long as another one fits; `ssh` is asked only when none does.
#[test]
fn a_key_on_a_device_does_not_end_the_login() {
    let server = Server::start("");
    for ending in ["", ".pub"] {
        let sample = format!(
            "{}/tests/data/samples/keys/on_device{ending}",
            env!("CARGO_MANIFEST_DIR")
        );
        fs::copy(sample, server.at().join(format!("device{ending}"))).expect("it can be copied");
    }
    let private = fs::Permissions::from_mode(0o600);
    fs::set_permissions(server.at().join("device"), private).expect("it is ours");
    let read = run(Command::new("ssh-keygen")
        .arg("-yf")
        .arg(server.at().join("device")));
    assert!(read.starts_with("sk-ssh-ed25519@openssh.com "), "{read}");
    let first = format!("IdentityFile {}/device", server.at().display());
    let reach = server.reach(&first);
    assert_eq!(reach.run("127.0.0.1", "true"), DONE);
    assert!(reach.told.borrow().is_empty(), "nothing is left to ssh");
    let_in(&server, &["device"]);
    let reach = server.reach(&first);
    assert_begins("no device here", &reach.run("127.0.0.1", "true"), "unreachable: ");
    assert_eq!(reach.told.borrow().len(), 1, "it is left to ssh");
}

#[test]
fn a_wrong_key_is_refused() {
    let server = Server::start("");
    make_key(&server.at().join("other"), "ed25519", "");
    let_in(&server, &["other"]);
    let expected = format!(
        "unreachable: the login as ops was refused; tried: {}/user",
        server.at().display()
    );
    assert_eq!(server.reach("").run("127.0.0.1", "true"), expected);
    // The agent has the right one, and may not be asked for others than those that are named.
    let agent = Agent::start(&server);
    agent.add(&server, "other");
    let of_agent = format!("IdentityAgent {}", agent.1);
    assert_eq!(server.reach(&of_agent).run("127.0.0.1", "true"), DONE);
    let only = server.reach(&format!("{of_agent}\nIdentitiesOnly yes"));
    assert_eq!(only.run("127.0.0.1", "true"), expected);
    fs::remove_file(server.at().join("user")).expect("it is there");
    fs::remove_file(server.at().join("user.pub")).expect("it is there");
    let none = server.reach("").run("127.0.0.1", "true");
    assert_begins(
        "no key",
        &none,
        "unreachable: no key is available for logging in as ops: no ssh agent is running",
    );
}

#[test]
fn a_certificate_in_another_file_lets_the_agents_key_in() {
    let authority = tempfile::tempdir().expect("a temporary folder");
    let file = authority.path().join("authority");
    make_key(&file, "ed25519", "");
    run(Command::new("chmod").arg("755").arg(authority.path()));
    let server = Server::start(&format!("TrustedUserCAKeys {}.pub", file.display()));
    let_in(&server, &[]);
    assert_begins(
        "no certificate",
        &server.reach("").run("127.0.0.1", "true"),
        "unreachable: ",
    );
    run(Command::new("ssh-keygen")
        .args(["-q", "-s"])
        .arg(&file)
        .args(["-I", "id", "-n", "ops"])
        .arg(server.at().join("user.pub")));
    let agent = Agent::start(&server);
    agent.add(&server, "user");
    let moved = server.at().join("elsewhere.pub");
    fs::rename(server.at().join("user-cert.pub"), &moved).expect("it can be moved");
    let reach = server.reach(&format!(
        "IdentityAgent {}\nCertificateFile {}",
        agent.1,
        moved.display()
    ));
    assert_eq!(reach.run("127.0.0.1", "true"), DONE);
}

#[test]
fn a_host_that_takes_passwords_is_named() {
    let server = Server::start("PasswordAuthentication yes");
    make_key(&server.at().join("other"), "ed25519", "");
    let_in(&server, &["other"]);
    let ended = server.reach("").run("127.0.0.1", "true");
    assert!(
        ended.ends_with("keys only; install a key with ssh-copy-id"),
        "{ended}"
    );
}
