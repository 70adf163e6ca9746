//! Whoever logs in with `ssh` logs in with quorate: each kind of key, by each way, at a terminal.

use std::fs;
use std::path::Path;
use std::process::Command;

use crate::keys::{Agent, let_in};
use crate::pty::Terminal;
use crate::server::Server;
use crate::support::sshd::{make_key, run};

const PASSPHRASE: &str = "sesame";
const HOSTS: [&str; 2] = ["127.0.0.1", "127.0.0.3"];
/// How each question of `ssh` ends. The test types an answer whenever the cursor stands behind one.
const QUESTIONS: [(&str, &str); 2] = [("/key':", PASSPHRASE), ("[fingerprint])?", "yes")];

#[derive(Debug, Clone, Copy, PartialEq)]
enum Key {
    InAgent,
    InFile,
    Locked,
    Certified,
    LockedAndCertified,
}

/// The exit code of a program at a terminal, how often it has asked each question, and its screen.
fn converse(
    program: &str,
    folder: &Path,
    words: &[&str],
    answers: &mut impl FnMut(&'static str) -> &'static str,
) -> (Option<i32>, [usize; 2], String) {
    let script = [
        &["-c", "\"$0\" \"$@\"; s=$?; echo ENDED; exit $s", program],
        words,
    ]
    .concat();
    let mut terminal = Terminal::start_program("/bin/sh", (200, 200), folder, &script, &[]);
    let (mut asked, mut answered_row) = ([0; 2], None);
    loop {
        let question = |terminal: &Terminal| {
            let (row, line) = terminal.cursor();
            let found = QUESTIONS.iter().position(|it| line.trim_end().ends_with(it.0));
            found.filter(|_| answered_row != Some(row))
        };
        terminal.wait("a question or the end", |it| {
            question(it).is_some() || it.screen().contains("ENDED")
        });
        let Some(at) = question(&terminal) else { break };
        (answered_row, asked[at]) = (Some(terminal.cursor().0), asked[at] + 1);
        terminal.press(&format!("{}\r", answers(QUESTIONS[at].1)));
    }
    let (code, screen) = terminal.end();
    (code, asked, screen)
}

struct Bed {
    server: Server,
    agent: Agent,
    key: Key,
    _authority: tempfile::TempDir,
}

impl Bed {
    fn new(key: Key, kind: &str) -> Bed {
        let folder = tempfile::tempdir().expect("a temporary folder");
        let authority = folder.path().join("authority");
        make_key(&authority, "ed25519", "");
        let server = Server::start(&format!("TrustedUserCAKeys {}.pub", authority.display()));
        let is_locked = matches!(key, Key::Locked | Key::LockedAndCertified);
        make_key(
            &server.at().join("key"),
            kind,
            if is_locked { PASSPHRASE } else { "" },
        );
        let_in(&server, &["key"]);
        let agent = Agent::start(&server);
        agent.add(&server, if key == Key::InAgent { "key" } else { "user" });
        if matches!(key, Key::Certified | Key::LockedAndCertified) {
            let_in(&server, &[]);
            let mut sign = Command::new("ssh-keygen");
            sign.args(["-q", "-I", "id", "-n", "ops", "-s"]).arg(&authority);
            run(sign.arg(server.at().join("key.pub")));
        }
        let inventory = format!("name = \"test\"\n[groups]\nall = {HOSTS:?}\n");
        fs::write(server.at().join("cluster.toml"), inventory).expect("it can be written");
        Bed {
            server,
            agent,
            key,
            _authority: folder,
        }
    }

    /// Writes the configuration. `strictness` is `yes` for known hosts; with any other, they are new.
    fn prepare(&self, strictness: &str, way: &str, forwards: bool) {
        let (at, port) = (self.server.at().display(), self.server.port);
        let known = if strictness == "yes" { "*" } else { "2" };
        self.server.know(&format!("[127.0.0.{known}]:{port}"), "host");
        let mut first = format!(
            "Host gate\n HostName 127.0.0.2\nHost {}\n {way}\n",
            HOSTS.join(" ")
        );
        first += &format!(
            "Host *\n IdentityAgent {}\n StrictHostKeyChecking {strictness}\n",
            self.agent.1
        );
        first += &format!(" ForwardAgent {}\n", if forwards { &self.agent.1 } else { "no" });
        if self.key != Key::InAgent {
            first += &format!(" IdentityFile {at}/key\n");
        }
        self.server.configure(&first);
    }

    fn quorate(
        &self,
        command: &str,
        answers: &mut impl FnMut(&'static str) -> &'static str,
    ) -> (Option<i32>, [usize; 2], String) {
        let runbook = format!("on all in parallel < probe \"{command}\" >\n");
        fs::write(self.server.at().join("test.runbook"), runbook).expect("it can be written");
        let words = ["run", "test.runbook", "--yes", "--ssh-config", "config"];
        converse(env!("CARGO_BIN_EXE_quorate"), self.server.at(), &words, answers)
    }
}

fn try_every_way(key: Key) {
    for kind in ["ed25519", "rsa"] {
        let bed = Bed::new(key, kind);
        for strictness in ["yes", "accept-new", "ask"] {
            for way in ["", "ProxyJump gate", "ProxyCommand ssh -F config -W %h:%p gate"] {
                for forwards in [false, true] {
                    let row =
                        format!("{key:?} {kind}, host keys {strictness}, way `{way}`, forwarding {forwards}");
                    if !crate::support::is_thinly_sampled(&row) {
                        continue;
                    }
                    let command = if forwards { "ssh-add -l" } else { "! ssh-add -l" };
                    bed.prepare(strictness, way, forwards);
                    let words = ["-F", "config", HOSTS[0], command];
                    let (judged, _, screen) = converse("ssh", bed.server.at(), &words, &mut |it| it);
                    assert_eq!(judged, Some(0), "ssh with {row}: {screen}");
                    bed.prepare(strictness, way, forwards);
                    let (code, asked, screen) = bed.quorate(command, &mut |it| it);
                    let passphrases = usize::from(matches!(key, Key::Locked | Key::LockedAndCertified));
                    let host_keys = if strictness == "ask" { HOSTS.len() } else { 0 };
                    assert_eq!(
                        (code, asked),
                        (judged, [passphrases, host_keys]),
                        "{row}: {screen}"
                    );
                }
            }
        }
    }
}

#[test]
fn a_key_in_the_agent() {
    try_every_way(Key::InAgent);
}

#[test]
fn a_key_in_a_file() {
    try_every_way(Key::InFile);
}

#[test]
fn a_key_with_a_passphrase() {
    try_every_way(Key::Locked);
}

#[test]
fn a_certificate() {
    try_every_way(Key::Certified);
}

#[test]
fn a_certificate_with_a_passphrase() {
    try_every_way(Key::LockedAndCertified);
}

#[test]
fn a_wrong_answer_serves_no_other_host() {
    let bed = Bed::new(Key::Locked, "ed25519");
    bed.prepare("yes", "", false);
    let mut slips = ["wrong"].into_iter();
    let (code, asked, screen) = bed.quorate("true", &mut |right| slips.next().unwrap_or(right));
    assert_eq!((code, asked), (Some(0), [2, 0]), "{screen}");
    let (code, asked, screen) = bed.quorate("true", &mut |_| "");
    assert_eq!((code, asked), (Some(5), [1, 0]), "{screen}");
}

#[test]
fn a_new_host_key_needs_a_yes() {
    let bed = Bed::new(Key::InFile, "ed25519");
    bed.prepare("ask", "", false);
    let known = || fs::read_to_string(bed.server.at().join("known_hosts")).expect("it is there");
    let before = known();
    let (code, asked, screen) = bed.quorate("true", &mut |_| "y");
    assert_eq!((code, asked, known()), (Some(5), [0, 2], before), "{screen}");
}
