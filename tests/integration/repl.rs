//! The prompt on a real terminal: conversations as they are held, line for line.

use std::collections::VecDeque;
use std::fs;
use std::io::{Read, Write};
use std::path::{Path, PathBuf};

use crate::pty::{Terminal, local_inventory};
use crate::support::{Finish, PROGRAM, assert_golden, program, root};
use quorate::journal::Journal;
use tempfile::TempDir;

/// What the cursor stands after when something is to be typed.
const ASKS: &[&str] = &[
    "pcs1 SIMULATED> ",
    "hosts> ",
    "run this plan? [yes/no] ",
    "undo / stop] ",
    "to stop: ",
    "or `no` to give up: ",
    "[yes/no] ",
    "node1$ ",
];

/// A prompt in a folder of its own.
struct Prompt {
    folder: TempDir,
    terminal: Terminal,
}

impl Prompt {
    /// Opens a prompt with flags, on a terminal of so many rows and columns.
    fn open(size: (u16, u16), flags: &[&str]) -> Prompt {
        let folder = tempfile::tempdir().expect("a temporary folder");
        fs::write(folder.path().join("hosts.ini"), local_inventory()).expect("a file in it");
        let mut words = vec!["repl"];
        words.extend(flags);
        let variables = [("NO_COLOR", "1"), ("PAGER", "cat")];
        let terminal = Terminal::start(size, folder.path(), &words, &variables);
        Prompt { folder, terminal }
    }

    /// Waits until something is to be typed, in a row below `row`; gives what the cursor stands after.
    #[track_caller]
    fn asked(&mut self, row: Option<u16>) -> (u16, String) {
        self.terminal.wait("a question", |terminal| {
            let (at, before) = terminal.cursor();
            let before = format!("{} ", before.trim_end());
            row.is_none_or(|row| at > row) && ASKS.iter().any(|ask| before.ends_with(ask))
        });
        let (row, before) = self.terminal.cursor();
        (row, before)
    }

    /// Types a line and waits for the next question.
    #[track_caller]
    fn say(&mut self, line: &str) -> String {
        let (row, _) = self.asked(None);
        self.terminal.press(&format!("{line}\r"));
        self.asked(Some(row));
        self.terminal.screen()
    }
}

impl Prompt {
    /// Leaves, once something may be typed.
    #[track_caller]
    fn leave(&mut self) {
        self.asked(None);
        self.terminal.press("\u{4}");
        let (code, screen) = self.terminal.end();
        assert_eq!(code, Some(0), "{screen}");
    }
}

/// What is typed in a transcript: all that stands after a question.
fn typed(transcript: &str) -> VecDeque<String> {
    let mut lines = VecDeque::new();
    for line in transcript.lines() {
        if let Some((_, said)) = ASKS.iter().find_map(|ask| line.split_once(ask.trim_end())) {
            lines.push_back(said.trim().to_owned());
        }
    }
    lines
}

/// Times of the day are not the same twice.
fn without_times(text: &str) -> String {
    let time = regex::Regex::new(r"\d{4}-\d\d-\d\d \d\d:\d\d:\d\dZ").expect("it is one");
    time.replace_all(text, "2026-01-01 00:00:00Z").into_owned()
}

/// On real nodes, neither are durations, the age of the last look, and the names of the cluster and the session.
fn without_real_times(text: &str) -> String {
    let varying =
        regex::Regex::new(r"(?m)  \d+\.\ds$|^\d+\.\d+\.hosts( .*)?\n|\b\d+\.\d+\.\b|^full record: .*\n")
            .expect("it is one");
    varying.replace_all(text, "").into_owned()
}

/// Holds a conversation: the first line of a transcript is the command, and what stands after
/// questions is typed. `UPDATE_GOLDEN=1 cargo test --test integration repl::` writes what was seen.
fn hold(name: &str) -> Prompt {
    let path = root().join("tests/data/transcripts").join(format!("{name}.txt"));
    let transcript = fs::read_to_string(&path).expect("there is a transcript");
    let (command, rest) = transcript.split_once('\n').expect("it has a first line");
    let flags: Vec<String> = command
        .split_whitespace()
        .skip(3)
        .map(|word| {
            ["tests/", "stdlib/"]
                .iter()
                .fold(word.to_owned(), |word, folder| {
                    word.replace(folder, &root().join(folder).to_string_lossy())
                })
        })
        .collect();
    let flags: Vec<&str> = flags.iter().map(String::as_str).collect();
    let mut prompt = Prompt::open((2000, 110), &flags);
    let (mut row, _) = prompt.asked(None);
    for line in typed(rest) {
        if line.is_empty() {
            continue;
        }
        prompt.terminal.press(&format!("{line}\r"));
        (row, _) = prompt.asked(Some(row));
    }
    prompt.terminal.press("\u{4}");
    let (code, screen) = prompt.terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    let seen = without_times(&format!("{command}\n{}\n", screen.trim_end()));
    let is_real = !command.contains("--sim");
    assert_golden(&path, &if is_real { without_real_times(&seen) } else { seen });
    prompt
}

fn run(words: &[&str], folder: &Path) -> (Option<i32>, String) {
    let output = program().args(words).current_dir(folder).finish();
    let text = [output.stdout, output.stderr].concat();
    (output.status.code(), String::from_utf8_lossy(&text).into_owned())
}

fn shape(name: &str) -> PathBuf {
    root().join("tests/data/transcripts").join(name)
}

#[test]
fn an_incident_becomes_a_runbook() {
    let prompt = hold("incident");
    let folder = prompt.folder.path();
    let sim = format!("--sim={}", shape("incident.toml").display());
    let (code, told) = run(&["check", "night.runbook", &sim], folder);
    assert_eq!(code, Some(0), "{told}");
    let (code, told) = run(&["fmt", "--check", "night.runbook"], folder);
    assert_eq!(code, Some(0), "{told}");
    let (code, told) = run(&["run", "night.runbook", &sim, "--yes"], folder);
    assert_eq!(code, Some(0), "{told}");
}

#[test]
fn whoever_fails_is_asked_what_now() {
    hold("failure");
}

#[test]
fn what_an_engineer_types_every_day_is_understood() {
    hold("everyday");
}

#[test]
fn a_runbook_finds_the_cluster_as_the_session_has_left_it() {
    let prompt = hold("repair");
    assert!(
        prompt
            .terminal
            .screen()
            .contains("pstorage-csd 12/12  pstorage-mdsd 5/5")
    );
}

#[test]
fn the_advice_of_status_and_listed_commands_can_be_typed() {
    let prompt = hold("advice");
    let offer = "it): on node3 < start pstorage-mdsd >";
    assert_eq!(prompt.terminal.screen().matches(offer).count(), 2);
}

#[test]
fn narrow_terminal_has_to_break_no_line() {
    let mut prompt = Prompt::open((400, 80), &["--sim=one_mds_down"]);
    for line in [
        "service pstorage-mdsd stop",
        "on node[1-2] serially < stop pstorage-mdsd >",
        ":why",
        ":help",
    ] {
        if prompt.say(line).trim_end().ends_with("[yes/no]") {
            prompt.say("yes");
        }
    }
    let broken = (0..400).filter(|row| prompt.terminal.cells().row_wrapped(*row));
    assert_eq!(broken.count(), 0, "{}", prompt.terminal.screen());
}

#[test]
fn a_reboot_that_the_cluster_misses_asks_nothing() {
    let mut prompt = Prompt::open((200, 200), &["--sim"]);
    prompt.say(
        "service kv < on all_nodes; command \"service kv $action\"; may lose 1 node; after stop < wait up to 1s until (no) > >",
    );
    prompt.say("on node6 < reboot >");
    prompt.say("yes");
    let (_, question) = prompt.asked(None);
    assert_eq!(question.trim_end(), "pcs1 SIMULATED>");
    prompt.leave();
}

#[test]
fn shell_lines_look_at_once_and_changes_wait() {
    let prompt = hold("looking");
    assert!(!prompt.has("changed"));
}

#[test]
fn a_service_is_found_by_the_group_names_of_ceph_ansible() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let hosts = fs::read_to_string(shape("ceph-ansible.ini")).expect("it is there");
    let hosts = format!("{hosts}quorate_cluster={}.ceph.hosts\n", std::process::id());
    fs::write(folder.path().join("hosts.ini"), hosts).expect("a file in it");
    let own = "module own\ngroup disks also osds\nservice disk <\n  on disks\n  command \"touch $action-$node\"\n>\n";
    fs::write(folder.path().join("own.runbook"), own).expect("a file in it");
    let words = ["repl", "-i", "hosts.ini", "--yes"];
    let terminal = Terminal::start((400, 120), folder.path(), &words, &[("NO_COLOR", "1")]);
    let mut prompt = Prompt { folder, terminal };
    prompt.say(":poll off");
    let screen = prompt.say("restart ceph-osd");
    assert!(
        screen.contains("use ceph; on ceph_osd < restart ceph-osd >"),
        "{screen}"
    );
    prompt.say("use own");
    // The checker cannot know the nodes of a value.
    prompt.say("let there = mons");
    let screen = prompt.say("on $there < restart disk >");
    assert!(screen.contains("refused"), "{screen}");
    prompt.say("on all_nodes < restart disk >");
    let restarted = ["m1", "o1", "o2"].map(|node| prompt.has(&format!("restart-{node}")));
    assert_eq!(restarted, [false, true, true], "{}", prompt.terminal.screen());
    prompt.leave();
    let (code, told) = run(
        &["on", "-i", "hosts.ini", "ceph_osd", "echo", "here"],
        prompt.folder.path(),
    );
    assert!(code == Some(0) && told.contains("o[1-2]"), "{told}");
}

#[test]
fn a_shell_loop_continues_on_the_next_line() {
    let mut prompt = open_local((60, 120));
    prompt.terminal.press("for n in 1 2; do\r");
    prompt
        .terminal
        .until("the mark", |screen| screen.trim_end().ends_with('…'));
    prompt.terminal.press("echo turn $n; done\r");
    prompt
        .terminal
        .until("what was printed", |screen| screen.contains("│ turn 2"));
    prompt.leave();
}

#[test]
fn an_open_statement_has_a_mark_and_can_be_left() {
    let mut prompt = Prompt::open((40, 100), &["--sim"]);
    prompt.asked(None);
    let open = |screen: &str| screen.trim_end().ends_with('…');
    for leaves in ["\u{4}", "exit\r", "\u{3}"] {
        prompt.terminal.press("on node1 <\r");
        prompt.terminal.until("the mark", open);
        prompt.terminal.press(leaves);
        prompt.terminal.until("the prompt", |screen| {
            screen.trim_end().ends_with("pcs1 SIMULATED>")
        });
    }
    prompt.terminal.press("on node1 <\r");
    prompt.terminal.until("the mark", open);
    prompt.terminal.press("probe \"hostname\"\r");
    prompt.terminal.press(">\r");
    prompt
        .terminal
        .until("what was printed", |screen| screen.contains("│ node1"));
    prompt.leave();
}

#[test]
fn the_right_arrow_takes_what_was_meant() {
    let mut prompt = Prompt::open((40, 100), &["--sim"]);
    prompt.say("hostname on node2");
    prompt.terminal.until("the offer", |screen| {
        screen.trim_end().ends_with("< probe \"hostname\" >")
    });
    prompt.terminal.press("\u{1b}[C\r");
    prompt
        .terminal
        .until("what was printed", |screen| screen.contains("│ node2"));
    prompt.leave();
}

/// The prompt logs in as soon as it opens, to draw its row.
#[test]
fn a_line_runs_although_it_interrupts_the_first_login() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let path = |name: &str| folder.path().join(name);
    // The first question about the host gets no answer. No later one succeeds, so nothing is contacted.
    let ssh = "#!/bin/sh\ncase $* in *slow) mkdir asked && echo >begun && exec tail -f /dev/null ;; esac\n\
        echo broken-configuration >&2\nexit 255\n";
    let set_up = r#"printf %s "$0" >ssh && chmod +x ssh && mkfifo begun"#;
    let mut shell = std::process::Command::new("sh");
    shell.args(["-c", set_up, ssh]).current_dir(folder.path());
    assert!(shell.finish().status.success());
    let inventory = "name = 'hosts'\nbecome = true\n[groups]\nweb = 'slow'\n[services.shop]\non = 'web'\nworks = 'true'\n";
    fs::write(path("cluster.toml"), inventory).expect("a file in it");
    let programs = format!("{}:/usr/bin:/bin", folder.path().display());
    let words = ["repl", "-i", "cluster.toml"];
    let mut terminal = Terminal::start((40, 200), folder.path(), &words, &[("PATH", &programs)]);
    terminal.until("the prompt", |screen| screen.contains("hosts>"));
    fs::read(path("begun")).expect("it is a pipe");
    terminal.press("on slow, as root < probe \"uptime\" >\r");
    terminal.wait("the statement's end", |terminal| {
        let is_asking = terminal.cursor().1.trim_end().ends_with("hosts>");
        is_asking && terminal.screen().contains("broken-configuration")
    });
    terminal.press("\u{4}");
    assert_eq!(terminal.end().0, Some(0));
}

/// A command that goes on until there is a file.
fn wait_for(name: &str) -> String {
    format!("until test -e {name}; do sleep 0.05; done")
}

/// A prompt on two nodes, both of which are this machine.
fn open_local(size: (u16, u16)) -> Prompt {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("hosts.ini"), local_inventory()).expect("a file in it");
    let variables = [("NO_COLOR", "1"), ("PAGER", "cat")];
    let words = ["repl", "-i", "hosts.ini"];
    let terminal = Terminal::start(size, folder.path(), &words, &variables);
    let mut prompt = Prompt { folder, terminal };
    prompt
        .terminal
        .until("the prompt", |screen| screen.contains("hosts>"));
    prompt
}

impl Prompt {
    fn has(&self, name: &str) -> bool {
        self.folder.path().join(name).exists()
    }

    fn let_go(&self, name: &str) {
        fs::write(self.folder.path().join(name), "").expect("it can be written");
    }

    /// What is kept of the session: each event a line.
    fn events(&self) -> String {
        kept_of(self.folder.path())
    }
}

/// What is kept of the only session of a place: each entry a line.
fn kept_of(place: &std::path::Path) -> String {
    let journal = Journal::open(&place.join("state/quorate/journal")).expect("it is there");
    let runs = journal.runs().expect("they can be read");
    let entries = journal.entries(&runs[0]).expect("they can be read");
    let write = |entry| serde_json::to_string(entry).expect("it was JSON") + "\n";
    entries.iter().map(write).collect()
}

/// Does something on one node after the other, the first of which waits.
fn begin_serially(prompt: &mut Prompt) {
    let statement = format!(
        "on web serially < run \"{}\"; run \"touch done-$node\" >",
        wait_for("go")
    );
    prompt.terminal.press(&format!("{statement}\r"));
    prompt.terminal.until("the question", |screen| {
        screen.contains("run this plan on 2 nodes? [yes/no]")
    });
    prompt.terminal.press("yes\r");
    prompt.terminal.until("the nodes that are running", |screen| {
        screen.contains("s  a  run until")
    });
}

#[test]
fn a_session_whose_line_is_cut_finishes_the_node_in_hand() {
    let mut prompt = open_local((40, 100));
    begin_serially(&mut prompt);
    prompt.terminal.hang_up();
    prompt
        .terminal
        .until("a word about it", |screen| screen.contains("stopping after"));
    prompt.let_go("go");
    let (code, screen) = prompt.terminal.end();
    assert_eq!(code, Some(0), "{screen}");
    assert_eq!(
        (prompt.has("done-a"), prompt.has("done-b")),
        (true, false),
        "{screen}"
    );
    assert!(prompt.events().contains("interrupted"), "it is written down");
}

#[test]
fn a_key_interrupts_the_statement_and_not_the_session() {
    let mut prompt = open_local((40, 100));
    begin_serially(&mut prompt);
    prompt.terminal.press("\u{3}");
    prompt
        .terminal
        .until("a word about it", |screen| screen.contains("stopping after"));
    prompt.let_go("go");
    prompt
        .terminal
        .until("how it ended", |screen| screen.contains("interrupted: "));
    assert_eq!((prompt.has("done-a"), prompt.has("done-b")), (true, false));
    // A second one breaks off what is in hand, and says so.
    fs::remove_file(prompt.folder.path().join("go")).expect("it is there");
    prompt
        .terminal
        .press("on a < run \"touch begun; until test -e go; do sleep 0.05; done\" >\r");
    prompt.terminal.until("the question", |screen| {
        screen.contains("run this plan? [yes/no]")
    });
    prompt.terminal.press("yes\r");
    prompt.terminal.until("the nodes that are running", |screen| {
        screen.contains("s  a  run touch begun")
    });
    prompt.terminal.press("\u{3}");
    prompt.terminal.until("a word about it", |screen| {
        screen.matches("stopping after").count() == 2
    });
    prompt.terminal.press("\u{3}");
    let screen = prompt
        .terminal
        .until("what is unknown", |screen| screen.contains("unknown: "));
    assert!(screen.contains("the outcome of one step is unknown"), "{screen}");
    prompt.let_go("go");
    prompt.leave();
}

#[test]
fn what_becomes_worse_is_told_above_the_line() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    let shape = "[cluster]\nlag = \"1s\"\n[[event]]\nat = \"5s\"\nnode = \"node3\"\nservice = \"pstorage-mdsd\"\nis = \"stopped\"\n[[event]]\nat = \"9s\"\nnode = \"node3\"\nservice = \"pstorage-mdsd\"\nis = \"running\"\n";
    fs::write(folder.path().join("shape.toml"), shape).expect("a file in it");
    let words = ["repl", "--sim=shape.toml"];
    let terminal = Terminal::start((40, 100), folder.path(), &words, &[("NO_COLOR", "1")]);
    let mut prompt = Prompt { folder, terminal };
    prompt.say(":poll 1s");
    prompt.terminal.press("mds | whe");
    // The line comes again below it.
    prompt.terminal.until("the news", |screen| {
        screen.contains("! pstorage-mdsd 4/5: node3 went")
            && screen.trim_end().ends_with("pcs1 SIMULATED> mds | whe")
    });
    // The row above it changes in its place, also when all is well again.
    let screen = prompt.terminal.until("the recovery", |screen| {
        screen.contains("✓ pstorage-mdsd 5/5: node3 is back")
            && screen.trim_end().ends_with("pcs1 SIMULATED> mds | whe")
    });
    let last = screen.trim_end().lines().rev().nth(1).unwrap_or_default();
    assert!(
        last.contains("pstorage-mdsd 5/5  chunks 100% healthy"),
        "{screen}"
    );
    prompt.terminal.press("\u{3}");
    prompt.leave();
}

#[test]
fn whatever_is_pasted_ends_nothing() {
    let mut prompt = Prompt::open((40, 100), &["--sim"]);
    prompt.asked(None);
    let binary = (1..=255u8).filter(|byte| ![3, 4, 10, 13, 26, 28].contains(byte));
    let binary: String = binary.map(char::from).collect();
    prompt
        .terminal
        .press(&format!("\u{1b}[200~{binary}\u{1b}[201~\r"));
    prompt.terminal.until("what is wrong with it", |screen| {
        screen.contains("the file contains a control character") && screen.trim_end().ends_with("SIMULATED>")
    });
    let screen = prompt.say("mds-count");
    assert!(screen.lines().any(|row| row.trim() == "5"), "{screen}");
    // A megabyte in one line is taken in, and can be thrown away.
    let long = format!("note \"{}", "x".repeat(1 << 20));
    prompt.terminal.press(&format!("\u{1b}[200~{long}\u{1b}[201~"));
    prompt.terminal.until("the line", |screen| screen.contains("xxx"));
    prompt.terminal.press("\u{3}");
    prompt.terminal.until("the prompt below it", |screen| {
        screen
            .rsplit_once("xxx")
            .is_some_and(|(_, below)| below.trim_end().ends_with("SIMULATED>"))
    });
    prompt.terminal.press("mds_nodes\r");
    prompt
        .terminal
        .until("an answer", |screen| screen.contains("node[1-5]"));
    prompt.leave();
}

#[test]
fn a_narrow_terminal_can_be_used() {
    let mut prompt = Prompt::open((40, 20), &["--sim"]);
    prompt
        .terminal
        .until("the prompt", |screen| screen.contains("pcs1 SIMULATED>"));
    prompt.terminal.press("mds-count\r");
    let screen = prompt
        .terminal
        .until("the answer", |screen| screen.lines().any(|row| row == "5"));
    assert!(screen.contains("pstorage-mdsd 5/5"), "{screen}");
    prompt.leave();
}

#[test]
fn a_host_cannot_draw_on_the_terminal() {
    let mut prompt = open_local((40, 100));
    prompt
        .terminal
        .press("on a < probe \"printf '\\\\033]0;gotcha\\\\007\\\\033[2Jhello'\" >\r");
    let screen = prompt
        .terminal
        .until("the answer", |screen| screen.contains("␛]0;gotcha␇␛[2Jhello"));
    assert!(
        screen.contains("hosts: 2 nodes"),
        "nothing was wiped away: {screen}"
    );
    prompt.leave();
}

#[test]
fn the_history_is_private_and_without_secrets() {
    let mut prompt = Prompt::open((40, 100), &["--sim"]);
    prompt.say("mds-count");
    prompt.say("on node6 < auth-node password=hunter2 >");
    prompt.say("no");
    prompt.say("verb a(key: secret) < note \"x\" >");
    prompt.say("a key=hunter3");
    prompt.say(" mds # with a blank before it");
    prompt.leave();
    let path = prompt.folder.path().join("state/quorate/history");
    let history = fs::read_to_string(&path).expect("it is kept");
    assert!(history.contains("mds-count"), "{history}");
    assert!(
        !history.contains("hunter") && !history.contains("with a blank"),
        "{history}"
    );
    let mode =
        std::os::unix::fs::PermissionsExt::mode(&fs::metadata(&path).expect("it is there").permissions());
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn what_is_no_terminal_gives_a_script() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("a.runbook"), "note \"from a file\"\n").expect("a file in it");
    let run = |flags: &[&str]| {
        let input = fs::File::open(folder.path().join("a.runbook")).expect("it is there");
        let output = program()
            .args(flags)
            .stdin(input)
            .current_dir(folder.path())
            .finish();
        let text = [output.stdout, output.stderr].concat();
        (output.status.code(), String::from_utf8_lossy(&text).into_owned())
    };
    let (code, told) = run(&["repl", "--sim"]);
    assert_eq!((code, told.contains("from a file")), (Some(0), true), "{told}");
    // Without a terminal nobody would see that the cluster is not the one that was meant.
    let (code, told) = run(&["repl"]);
    assert_eq!(
        (code, told.contains("there is no inventory")),
        (Some(2), true),
        "{told}"
    );
    let (code, told) = run(&[]);
    assert_eq!((code, told.contains("Usage: quorate")), (Some(2), true), "{told}");
}

#[test]
fn a_terminal_that_is_gone_ends_the_session_in_good_order() {
    let folder = tempfile::tempdir().expect("a temporary folder");
    fs::write(folder.path().join("hosts.ini"), local_inventory()).expect("a file in it");
    let (mut pty, pts) = pty_process::blocking::open().expect("a terminal");
    let mut child = pty_process::blocking::Command::new(PROGRAM)
        .args(["repl", "-i", "hosts.ini", "--yes"])
        .current_dir(folder.path())
        .env("XDG_STATE_HOME", folder.path().join("state"))
        .env("TERM", "xterm")
        .env("NO_COLOR", "1")
        .spawn(pts)
        .expect("it starts");
    let until = |pty: &mut pty_process::blocking::Pty, wanted: &str| {
        let (mut seen, mut buffer) = (String::new(), [0; 4096]);
        while !seen.contains(wanted) {
            let count = pty.read(&mut buffer).expect("it goes on");
            seen.push_str(&String::from_utf8_lossy(&buffer[..count]));
        }
    };
    until(&mut pty, "hosts> ");
    let body = format!(
        "run \"{}\"; manual \"Look.\"; run \"touch done-$node\"",
        wait_for("go")
    );
    pty.write_all(format!("on web serially < {body} >\r").as_bytes())
        .expect("it is typed");
    until(&mut pty, "s  a  run until");
    // The line is cut: whatever is written or asked from now on, nobody is there.
    drop(pty);
    fs::write(folder.path().join("go"), "").expect("it can be written");
    let status = child.wait().expect("it ends");
    assert_eq!(status.code(), Some(0));
    let done = ["done-a", "done-b"].map(|name| folder.path().join(name).exists());
    assert_eq!(done, [false, false], "nobody was there to look");
    let events = kept_of(folder.path());
    assert!(
        events.trim_end().ends_with('}') && events.contains("run_ended"),
        "{events}"
    );
}

#[test]
fn local_command_with_bash_syntax_runs_in_bash() {
    let folder = TempDir::new().expect("a folder");
    let mut terminal = start_on_local_node(folder.path());
    type_lines(&mut terminal, ["!touch {x,y}", ":quit"].into_iter());
    terminal.end();
    assert!(folder.path().join("y").exists());
}

#[test]
fn a_value_of_an_earlier_line_is_doubted_as_in_a_runbook() {
    let folder = TempDir::new().expect("a folder");
    let mut terminal = start_on_local_node(folder.path());
    let lines = [
        r#"let cur = locally < probe "true" >"#,
        r#"let text = """#,
        r#"on a < for r in [x y] < if $r is not $cur < run "touch spared" > > >"#,
        r#"on a < if "abc" matches $cur < run "touch matched" > >"#,
        r#"!touch shell$cur"#,
        r#"run other.runbook name=$cur"#,
        r#"on a < if "abc" matches $text < run "touch written-$text-$text" > >"#,
        r#"!touch 'quoted$cur'"#,
        r#"locally < probe "echo stale" >"#,
        r#"locally < probe "true" >"#,
        r#"on a < run "touch last$_" >"#,
        r#"on a < pause 1ms; run "touch paused" >"#,
    ];
    let other = "param name: string\non a < run \"touch passed$name\" >";
    fs::write(folder.path().join("other.runbook"), other).expect("the folder is writable");
    type_lines(&mut terminal, lines.into_iter().chain([":quit"]));
    terminal.end();
    let names = [
        "spared",
        "matched",
        "shell",
        "passed$cur",
        "laststale",
        "written--",
        "quoted$cur",
        "paused",
    ];
    let made = names.into_iter().filter(|it| folder.path().join(it).exists());
    assert_eq!(Vec::from_iter(made), ["written--", "quoted$cur", "paused"]);
}

fn start_on_local_node(folder: &Path) -> Terminal {
    let name = folder
        .file_name()
        .expect("it has a name")
        .to_string_lossy()
        .replace('.', "-");
    let inventory = format!("name = \"prompt{name}\"\n[nodes.a]\nconnection = \"local\"\n");
    fs::write(folder.join("cluster.toml"), inventory).expect("the folder is writable");
    let words = ["repl", "-i", "cluster.toml", "--yes"];
    Terminal::start((600, 200), folder, &words, &[("NO_COLOR", "1")])
}

fn type_lines<'l>(terminal: &mut Terminal, lines: impl Iterator<Item = &'l str>) {
    let mut row = None;
    for line in lines {
        terminal.wait("the prompt", |terminal| {
            let (at, before) = terminal.cursor();
            Some(at) > row && before.trim_end().ends_with(['>', '…'])
        });
        row = Some(terminal.cursor().0);
        terminal.press(&format!("{line}\r"));
    }
}

#[test]
fn save_keeps_guards_and_downloads_inside_a_block() {
    let folder = TempDir::new().expect("a folder");
    let mut terminal = start_on_local_node(folder.path());
    // Each line, and whether the runbook needs it. The first text in quotes tells them apart.
    let lines = [
        (r#"on a < require (succeeds "test -n one") >"#, true),
        (r#"on a < wait up to 5s until (succeeds "test -n two") >"#, true),
        (r#"on a < if succeeds "test -z three" < fail "no" > >"#, true),
        (r#"on a < probe "echo four" expect=/four/ >"#, true),
        (r#"on a < probe "echo five" output-file=five >"#, true),
        (r#"on a < fetch "cluster.toml" to "got" >"#, true),
        (
            r#"let unused = on any a < require (succeeds "test -n seven"); probe "id" >"#,
            true,
        ),
        (
            r#"let unused = on any a < probe "echo eight" expect=/eight/ >"#,
            true,
        ),
        (r#"let other = on any a < probe "echo nine" >"#, false),
        (r#"on a < probe "echo six" >"#, false),
        // A line without a result leaves `$_` as it was.
        (r#"locally < probe "echo ten" >"#, false),
        (r#"locally < note "eleven" >"#, false),
        (
            r#"locally < require (succeeds "test -n twelve" and ($_ | trim) is "ten") >"#,
            false,
        ),
    ];
    let typed = lines.iter().map(|(it, _)| *it);
    type_lines(&mut terminal, typed.chain([":save saved.runbook", ":quit"]));
    assert_eq!(terminal.end().0, Some(0));
    let saved = fs::read_to_string(folder.path().join("saved.runbook")).expect("it is saved");
    for (line, is_kept) in lines {
        let quoted = line.split('"').nth(1).expect("each line has quotes");
        assert_eq!(
            saved.contains(&format!("\"{quoted}\"")),
            is_kept,
            "{line}\n{saved}"
        );
    }
}

#[test]
fn cd_stays_in_the_folder_that_it_has_found() {
    for cd in [
        "cd $(ls -d ROOT/r/* | tail -n 1)",
        "cd $(readlink ROOT/current)",
        "cd ROOT/current",
        "cd ROOT/r/1;",
        "cd ROOT/r/1  # the first",
    ] {
        let folder = TempDir::new().expect("a folder");
        let lines = [
            r#"on a < run "mkdir -p ROOT/r/1/first && ln -s ROOT/r/1 ROOT/current" >"#,
            cd,
            r#"on a < run "mkdir -p ROOT/r/2/second && ln -sfn ROOT/r/2 ROOT/current" >"#,
            "ls",
            "let seen = $_ | get value | only",
            r#"on a < run "touch ROOT/$seen" >"#,
            ":quit",
        ];
        let lines = lines.map(|it| it.replace("ROOT", &folder.path().to_string_lossy()));
        let mut terminal = start_on_local_node(folder.path());
        type_lines(&mut terminal, lines.iter().map(String::as_str));
        terminal.end();
        assert!(folder.path().join("first").exists(), "{cd}");
    }
}

#[test]
fn no_line_of_a_block_with_a_mistake_runs() {
    let mistakes = [
        "require (1 == 2)",
        "require 1 > 2",
        "require (no))",
        "require (no) && fail",
        "require `false`",
        "requir (no)",
        "run \"date\" > file",
        "run \"date\" >>file 2>&1",
    ];
    let change = r#"on a < run "touch harm" >"#;
    let mut blocks = Vec::new();
    for indentation in ["", "  "] {
        blocks.extend(mistakes.map(|it| format!("on a <\n{indentation}{it}\n{indentation}{change}\n>")));
        blocks.push(format!("if 1 == 2 <\n{indentation}{change}\n>"));
    }
    blocks.push(format!("if (1 is 2)\n  {change}\n\n  {change}\n>"));
    blocks.push(format!("on a < # why\nrun \"date\" > file\n{change}\n>"));
    blocks.push(format!(":plan if yes <\n{change}\n>"));
    blocks.push(format!("if (no)\n# why\n  {change}\n>"));
    blocks.push(format!("on a <\n  exit\n  {change}\n>"));
    blocks.push(format!("on a <\n  require (1 >\n  {change}\n>"));
    blocks
        .push("on a < run \"\"\"\nset -e\ntest \"\\$PWD\" != '\"'\ntouch script\nexit\n\"\"\" >".to_owned());
    let folder = TempDir::new().expect("a folder");
    let mut terminal = start_on_local_node(folder.path());
    type_lines(
        &mut terminal,
        blocks.iter().flat_map(|it| it.lines()).chain([":quit"]),
    );
    let (_, screen) = terminal.end();
    assert!(!folder.path().join("harm").exists(), "{screen}");
    assert!(folder.path().join("script").exists(), "{screen}");
}

#[test]
fn preview_prints_no_note_of_a_branch_that_is_not_taken() {
    let folder = TempDir::new().expect("a folder");
    let mut terminal = start_on_local_node(folder.path());
    let line = r#"on a < let n = probe "expr 7000 + 1"; run "true"; if (succeeds "false") < note "$n" > >"#;
    type_lines(&mut terminal, [line, ":quit"].into_iter());
    let (_, screen) = terminal.end();
    assert!(!screen.contains("note: 7001"), "{screen}");
}
