//! A run on a real terminal: what the person sees while it goes on.

use std::ops::{Deref, DerefMut};
use std::time::Instant;

use crate::pty::{LIMIT, Terminal, local_inventory};
use tempfile::TempDir;

/// A run in a folder of its own, and the terminal that it runs on.
struct Run {
    folder: TempDir,
    terminal: Terminal,
}

impl Run {
    /// Starts a script on a terminal of so many columns.
    fn start(columns: u16, script: &str, flags: &[&str]) -> Run {
        let folder = tempfile::tempdir().expect("a temporary folder");
        std::fs::write(folder.path().join("hosts.ini"), local_inventory()).expect("a file in it");
        std::fs::write(folder.path().join("a.runbook"), script).expect("a file in it");
        let mut words = vec!["run", "a.runbook", "-i", "hosts.ini"];
        words.extend(flags);
        let terminal = Terminal::start((24, columns), folder.path(), &words, &[]);
        Run { folder, terminal }
    }

    /// Whether there is a file of this name.
    fn has(&self, name: &str) -> bool {
        self.folder.path().join(name).exists()
    }

    /// Lets commands that wait for a file go on.
    fn let_go(&self, name: &str) {
        std::fs::write(self.folder.path().join(name), "").expect("it can be written");
    }
}

impl Deref for Run {
    type Target = Terminal;

    fn deref(&self) -> &Terminal {
        &self.terminal
    }
}

impl DerefMut for Run {
    fn deref_mut(&mut self) -> &mut Terminal {
        &mut self.terminal
    }
}

/// A command that goes on until there is a file.
fn wait_for(name: &str) -> String {
    // It also ends when the folder of its test is gone.
    format!("until test -e {name} || ! test -e a.runbook; do sleep 0.05; done")
}

#[test]
fn what_goes_on_is_seen_and_wiped_away() {
    let script = format!(
        "on web in parallel < run \"echo one; {}; echo two\" >\n",
        wait_for("go")
    );
    let mut run = Run::start(100, &script, &[]);
    let screen = run.until("the line of a command", |screen| screen.contains("│ "));
    assert!(screen.contains("0/2 hosts"), "{screen}");
    assert!(screen.contains("a,b  run echo one;"), "{screen}");
    assert!(screen.contains(": one"), "{screen}");
    run.let_go("go");
    let (code, screen) = run.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(!screen.contains("/2 hosts"), "{screen}");
    assert!(screen.contains("a,b  ✓ run echo one"), "{screen}");
    assert!(screen.contains("│ two"), "{screen}");
}

#[test]
fn a_wait_shows_what_was_measured_last() {
    let script = "guard ready <\n  let count = locally < probe \"ls\" > | lines | where $it matches /part/ | count\n  \
                  check $count is 2 else \"there are $count parts; 2 must be\"\n>\n\
                  wait up to 10m until ready every 1s\n";
    let mut run = Run::start(80, script, &[]);
    let screen = run.until("a measurement", |screen| screen.contains("there are 0 parts"));
    assert!(screen.contains("of 10m00s  waiting for `ready`"), "{screen}");
    run.let_go("part1");
    run.until("the next one", |screen| screen.contains("there are 1 parts"));
    run.let_go("part2");
    let (code, screen) = run.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(screen.contains("✓ waited for `ready`"), "{screen}");
}

#[test]
fn a_narrow_terminal_can_be_read() {
    let script = format!("on web in parallel < run \"{}\" >\n", wait_for("go"));
    let mut run = Run::start(20, &script, &[]);
    let screen = run.until("the nodes that are running", |screen| {
        screen.contains("run until")
    });
    // Nothing is broken in the middle: each row stands for itself.
    assert!(screen.lines().any(|row| row.starts_with("0/2 hosts")), "{screen}");
    assert!(screen.lines().any(|row| row.ends_with("s  a,b")), "{screen}");
    run.let_go("go");
    assert_eq!(run.end().0, Some(0));
}

#[test]
fn nothing_is_written_into_a_question() {
    let script = format!(
        "on web in parallel <\n  if ($node is \"a\") < confirm \"Go on?\" > else <\n    \
         run \"{}\"\n    note \"b is through\"\n    run \"touch through && {}\"\n  >\n>\n",
        wait_for("go"),
        wait_for("over")
    );
    let mut run = Run::start(80, &script, &[]);
    let asked = |screen: &str| screen.trim_end().ends_with("a: Go on? [yes/no]");
    run.wait("the question", |terminal| {
        terminal.cursor().1.trim_end().ends_with("a: Go on? [yes/no]")
    });
    run.let_go("go");
    let deadline = Instant::now() + LIMIT;
    while !run.has("through") && Instant::now() < deadline {
        std::thread::yield_now();
    }
    // The other node went on meanwhile, and was not heard of.
    assert!(run.has("through") && asked(&run.screen()), "{}", run.screen());
    run.press("yes\r");
    let screen = run.until("what was held back", |screen| screen.contains("b is through"));
    assert!(screen.contains("Go on? [yes/no] yes"), "{screen}");
    run.until("the nodes that are running", |screen| {
        screen.contains("1/2 hosts")
    });
    run.let_go("over");
    assert_eq!(run.end().0, Some(0));
}

#[test]
fn an_interrupted_run_finishes_what_is_in_hand() {
    let script = format!(
        "on web serially <\n  run \"{}\"\n  run \"touch done-$node\"\n>\n",
        wait_for("go")
    );
    let mut run = Run::start(80, &script, &[]);
    run.until("the nodes that are running", |screen| {
        screen.contains("s  a  run until")
    });
    run.press("\u{3}");
    let screen = run.until("a word about it", |screen| screen.contains("stopping after"));
    assert!(
        screen.contains("press Ctrl-C again to stop immediately"),
        "{screen}"
    );
    run.until("the nodes that are still running", |screen| {
        let below = screen.rsplit_once("stopping after");
        below.is_some_and(|it| it.1.contains("s  a  run until"))
    });
    run.let_go("go");
    let (code, screen) = run.end();
    assert_eq!(code, Some(130), "{screen}");
    assert_eq!((run.has("done-a"), run.has("done-b")), (true, false), "{screen}");
}

#[test]
fn a_simulated_run_says_what_a_key_has_interrupted() {
    let script = "on node5 <\n  stop pstorage-mdsd\n  manual \"Look at it.\"\n  start pstorage-mdsd\n>\n";
    let folder = tempfile::tempdir().expect("a temporary folder");
    std::fs::write(folder.path().join("a.runbook"), script).expect("a file in it");
    let mut terminal = Terminal::start((40, 110), folder.path(), &["run", "a.runbook", "--sim"], &[]);
    terminal.until("the question", |screen| screen.contains("to give up:"));
    terminal.press("\u{3}");
    let (code, screen) = terminal.end();
    assert_eq!(code, Some(8), "{screen}");
    assert!(
        screen.contains("stopped       pstorage-mdsd on node5"),
        "{screen}"
    );
}

#[test]
fn between_two_steps_without_a_node_nothing_more_is_begun() {
    let script = format!(
        "locally < run \"{}\" >\nlocally < run \"touch second\" >\n",
        wait_for("go")
    );
    let mut run = Run::start(80, &script, &[]);
    run.until("the nodes that are running", |screen| {
        screen.contains("s  run until")
    });
    run.press("\u{3}");
    run.until("a word about it", |screen| screen.contains("stopping after"));
    run.let_go("go");
    let (code, screen) = run.end();
    assert_eq!((code, run.has("second")), (Some(130), false), "{screen}");
}

#[test]
fn a_terminal_that_goes_away_does_not_break_a_node_off() {
    let script = format!(
        "on web serially <\n  run \"{}\"\n  run \"touch done-$node\"\n>\n",
        wait_for("go")
    );
    let mut run = Run::start(80, &script, &[]);
    run.until("the nodes that are running", |screen| {
        screen.contains("s  a  run until")
    });
    // The reader holds the terminal as well: the system tells the run as if the line was cut.
    run.hang_up();
    run.until("a word about it", |screen| screen.contains("stopping after"));
    run.let_go("go");
    let (code, screen) = run.end();
    assert_eq!(code, Some(130), "{screen}");
    assert_eq!((run.has("done-a"), run.has("done-b")), (true, false), "{screen}");
}

#[test]
fn control_sequences_of_hosts_do_nothing() {
    let script = format!(
        "on web in parallel < run \"printf '\\\\033]0;gotcha\\\\007\\\\033[2Jhello\\\\n'; {}\" >\n",
        wait_for("go")
    );
    let mut run = Run::start(100, &script, &[]);
    // The command itself, which is on the screen earlier, also has the word.
    run.until("the line of a command", |screen| {
        screen.contains("␛]0;gotcha␇␛[2Jhello")
    });
    run.let_go("go");
    let (code, screen) = run.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(screen.contains("│ ␛]0;gotcha␇␛[2Jhello"), "{screen}");
}

#[test]
fn quiet_and_json_draw_no_more_than_they_should() {
    let script = format!("on web in parallel < run \"{}\" >\n", wait_for("go"));
    let mut run = Run::start(100, &script, &["-q"]);
    run.until("the nodes that are running", |screen| {
        screen.contains("run until")
    });
    run.let_go("go");
    let (code, screen) = run.end();
    assert_eq!((code, screen.contains("✓ run")), (Some(0), false), "{screen}");
    let mut run = Run::start(
        100,
        "on web in parallel < run \"true\" >\n",
        &["--format", "json"],
    );
    let (code, screen) = run.end();
    assert_eq!((code, screen.contains("/2 hosts")), (Some(0), false), "{screen}");
}

/// A guard that holds once there are two files.
const READY: &str = "guard ready <\n  let count = locally < probe \"ls\" > | lines | where $it matches /part/ | count\n  \
                     check $count is 2 else \"there are $count parts; 2 must be\"\n>\n";

#[test]
fn a_key_ends_a_wait_at_once_also_on_a_node() {
    let script = format!(
        "{READY}on web serially <\n  run \"touch begun-$node\"\n  wait up to 1h until ready every 30m\n  \
         run \"touch done-$node\"\n>\n"
    );
    let mut run = Run::start(80, &script, &[]);
    run.until("the wait", |screen| screen.contains("there are 0 parts"));
    run.press("\u{3}");
    let (code, screen) = run.end();
    assert_eq!(code, Some(130), "{screen}");
    assert!(
        screen.contains("interrupted while waiting for `ready`"),
        "{screen}"
    );
    let touched = ["begun-a", "done-a", "begun-b"].map(|name| run.has(name));
    assert_eq!(touched, [true, false, false], "{screen}");
    // The run goes on with the wait.
    run.let_go("part1");
    run.let_go("part2");
    let mut resumed = Terminal::start((24, 80), run.folder.path(), &["resume"], &[]);
    let (code, screen) = resumed.end();
    assert_eq!((code, run.has("done-b")), (Some(0), true), "{screen}");
}

#[test]
fn a_wait_that_begins_after_the_key_is_part_of_the_node_in_hand() {
    let script = format!(
        "{READY}on web serially <\n  run \"{}\"\n  wait up to 1h until ready every 100ms\n  \
         run \"touch done-$node\"\n>\n",
        wait_for("go")
    );
    let mut run = Run::start(80, &script, &[]);
    run.until("the nodes that are running", |screen| {
        screen.contains("s  a  run until")
    });
    run.press("\u{3}");
    run.until("a word about it", |screen| screen.contains("stopping after"));
    run.let_go("go");
    run.until("the wait", |screen| screen.contains("there are 0 parts"));
    run.let_go("part1");
    run.let_go("part2");
    let (code, screen) = run.end();
    assert_eq!(code, Some(130), "{screen}");
    assert_eq!((run.has("done-a"), run.has("done-b")), (true, false), "{screen}");
}

/// Watches the run of a folder on a terminal of its own.
fn watch(run: &Run) -> Terminal {
    Terminal::start((24, 100), run.folder.path(), &["watch"], &[])
}

#[test]
fn a_run_can_be_watched_from_another_terminal() {
    let script = format!(
        "on web serially <\n  run \"{}\"\n  confirm \"Is $node fine?\"\n  run \"echo over\"\n>\n",
        wait_for("go")
    );
    let mut run = Run::start(100, &script, &[]);
    run.until("the nodes that are running", |screen| {
        screen.contains("s  a  run until")
    });
    let mut other = watch(&run);
    let screen = other.until("the same", |screen| screen.contains("s  a  run until"));
    assert!(screen.contains("watching "), "{screen}");
    run.let_go("go");
    run.until("the question", |screen| screen.contains("Is a fine? [yes/no]"));
    other.until("the question", |screen| {
        screen.contains("to answer: a: Is a fine?")
    });
    run.press("yes\r");
    run.until("the next one", |screen| screen.contains("Is b fine? [yes/no]"));
    run.press("yes\r");
    assert_eq!(run.end().0, Some(0));
    let (code, screen) = other.end();
    assert_eq!(code, Some(0), "{screen}");
    assert!(
        screen.contains("b  ✓ run echo over") && screen.contains("full record: "),
        "{screen}"
    );
}

#[test]
fn whoever_watches_hears_that_the_process_is_gone() {
    let script = format!("on web serially < run \"{}\" >\n", wait_for("go"));
    let mut run = Run::start(80, &script, &[]);
    run.until("the nodes that are running", |screen| {
        screen.contains("s  a  run until")
    });
    let mut other = watch(&run);
    other.until("the same", |screen| screen.contains("s  a  run until"));
    run.kill();
    let (code, screen) = other.end();
    run.let_go("go");
    assert_eq!(
        code,
        Some(6),
        "a command was sent, and nobody knows what became of it: {screen}"
    );
    assert!(screen.contains("the run's process exited"), "{screen}");
    assert!(screen.contains("continue with: quorate resume "), "{screen}");
}
