//! Pipes, colours and signals, in any subcommand.

use super::*;
use crate::support::PROGRAM;

#[test]
fn what_begins_with_a_dash_may_follow_two() {
    let place = Place::new();
    place.write("-a.runbook", "note \"a\"\n");
    place.run(&["check", "--sim", "--", "-a.runbook"]).ends(0);
}

#[test]
fn a_reader_that_goes_away_is_no_failure() {
    let place = Place::new();
    let (code, said) = close_early(&place, &["nodes", "expand", "n[1-100000]"], 10);
    assert_eq!((code, said.as_str()), (Some(141), ""));
    // A run is not left half done because nobody watches.
    place.write("a.runbook", "note \"a\"\n".repeat(20_000));
    let (code, said) = close_early(&place, &["run", "a.runbook", "--sim"], 10);
    assert_eq!((code, said.as_str()), (Some(0), ""));
}

#[test]
fn colours_are_for_terminals_and_those_who_ask() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    let words = ["run", "a.runbook", "--sim"];
    let out = |command: &mut Command| {
        let output = command.output().expect("the command starts");
        String::from_utf8(output.stdout).expect("UTF-8").contains('\x1b')
    };
    assert!(!out(&mut place.command(&words)));
    assert!(out(place.command(&words).env("CLICOLOR_FORCE", "1")));
    assert!(!out(place
        .command(&words)
        .env("CLICOLOR_FORCE", "1")
        .env("NO_COLOR", "1")));
    assert!(out(place
        .command(&words)
        .args(["--color", "always"])
        .env("NO_COLOR", "1")));
    assert!(!out(place
        .command(&words)
        .args(["--color", "never"])
        .env("CLICOLOR_FORCE", "1")));
}

#[test]
fn the_first_signal_waits_and_the_second_breaks_off() {
    for signal in ["-INT", "-TERM", "-HUP"] {
        let place = Place::new();
        place.write("cluster.toml", this_machine("signals"));
        place.write(
            "a.runbook",
            "on web < run \"until test -e go; do sleep 0.05; done\" >\non web < run \"touch more\" >\n",
        );
        let told = interrupt(&place, signal, 1);
        told.ends(130).complains("stopping after the current step");
        assert!(!place.folder.path().join("more").exists(), "{signal}");
    }
    let place = Place::new();
    place.write("cluster.toml", this_machine("refused"));
    place.write("a.runbook", "on web < run \"sleep 600\" >\n");
    interrupt(&place, "-INT", 2)
        .ends(6)
        .complains("the outcome of one step is unknown");
}

#[cfg(target_os = "linux")]
#[test]
fn a_full_disk_is_told() {
    let place = Place::new();
    place.write("a.runbook", "note \"hello\"\n");
    for words in [
        &["run", "--sim", "a.runbook"][..],
        &["check", "a.runbook"],
        &["nodes", "expand", "n1"],
    ] {
        let full = std::fs::File::options()
            .write(true)
            .open("/dev/full")
            .expect("/dev/full");
        let told = place
            .command(words)
            .stdout(full)
            .output()
            .expect("the command starts");
        let told = Told::of(words, told);
        // A run is judged by what it did to the cluster.
        told.ends(if words[0] == "run" { 0 } else { 2 });
        assert!(
            told.err.contains("cannot write ") && told.err.contains(": no space left on device"),
            "{words:?}: {}",
            told.err
        );
    }
}

/// `ssh` and some build servers leave the output so that a write does not wait for its reader.
#[test]
fn a_slow_reader_gets_everything() {
    let place = Place::new();
    let (reader, writer) = std::os::unix::net::UnixStream::pair().expect("a pair of sockets");
    writer.set_nonblocking(true).expect("it can be set");
    let mut child = place
        .command(&["nodes", "expand", "n[1-200000]"])
        .stdout(std::os::fd::OwnedFd::from(writer))
        .spawn()
        .expect("the command starts");
    let mut text = String::new();
    let mut reader = std::io::BufReader::with_capacity(512, reader);
    std::io::Read::read_to_string(&mut reader, &mut text).expect("it is text");
    assert_eq!(child.wait().expect("it ends").code(), Some(0));
    assert_eq!(text.split_whitespace().count(), 200_000);
}

/// `nohup` starts a program with the hang-up ignored, and it leaves it so.
#[test]
fn a_run_below_nohup_outlives_its_terminal() {
    let place = Place::new();
    place.write(
        "here.toml",
        "name = \"hang-up\"\n[nodes]\na = { connection = \"local\" }\n",
    );
    place.write(
        "a.runbook",
        "on a < run \"kill -HUP \\$(cat pid)\" >\non a < run \"touch done\" >\n",
    );
    let mut shell = Command::new("sh");
    let quorate = PROGRAM;
    let script = "trap '' HUP; echo $$ > pid; exec \"$0\" run a.runbook -i here.toml";
    shell
        .args(["-c", script, quorate])
        .current_dir(place.folder.path());
    shell.env("XDG_STATE_HOME", place.folder.path().join("state"));
    let told = shell.output().expect("a shell");
    assert!(told.status.success(), "{}", String::from_utf8_lossy(&told.stderr));
    assert!(place.folder.path().join("done").exists());
}
