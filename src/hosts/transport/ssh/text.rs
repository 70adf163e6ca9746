//! The text that is sent to a login shell, of whatever kind that is.

use std::collections::hash_map::RandomState;
use std::fmt::Write;
use std::hash::{BuildHasher, Hasher};

use crate::shell::move_to_input;
use crate::value::{as_root_anywhere, quote};

/// The longest text that a host takes: Linux gives a program no longer argument.
pub(super) const LONGEST: usize = (128 << 10) - 1;

/// How every mark begins.
pub(super) const MARK_BEGINS: &str = "quorate-";

/// Whether `sudo` can carry a command out without a shell: it is a program with plain words behind it.
pub(super) fn is_plain_command(command: &str) -> bool {
    let is_plain = |letter: char| letter.is_ascii_alphanumeric() || " %+,-./:=@_".contains(letter);
    let program = command.split(' ').next().unwrap_or_default();
    !program.is_empty() && !program.contains('=') && command.chars().all(is_plain)
}

/// As whom a command runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum As {
    /// As whoever logs in.
    Login,
    /// As root, by `sudo` without a password, or by `doas` where there is no `sudo`.
    Root,
    /// As the login, with `sudo` before each program: sudoers allow no shell without a password.
    RootByProgram,
    /// As root, by `sudo` with a password, which is the first line of the input.
    RootByPassword,
}

/// A line that no host prints by itself: it parts what start-up files print from the command's output.
pub(super) fn new_mark() -> String {
    // Each state has random keys of its own.
    let random = || RandomState::new().build_hasher().finish();
    format!("{MARK_BEGINS}{:016x}{:016x}", random(), random())
}

/// What is sent to the login shell for a command: `sh` writes the mark to both streams, then it
/// carries the command out.
///
/// Without the mark the command has not begun: where it cannot be written, `sh` ends. So does a `check` that fails.
pub(super) fn write_sent(check: &str, command: &str, mark: &str, who: As) -> String {
    let marked = with_mark(command, mark);
    let text = match who {
        // Debian has the folders of `service` and `reboot` on the path of root only.
        As::Login => with_mark(&format!("PATH=$PATH:/usr/sbin:/sbin; {command}"), mark),
        As::RootByProgram => format!("PATH=$PATH:/usr/sbin:/sbin; {check}{marked}"),
        As::Root => as_root_anywhere(&marked),
        As::RootByPassword => format!("sudo -k -S -p '' sh -c {}", quote(&marked)),
    };
    write_shell_words(&text)
}

/// The same for root, with the command in a line of standard input, which this also returns. sudo logs only the `label`.
pub(super) fn write_unlogged(label: &str, command: &str, mark: &str, who: As) -> (String, String) {
    // Behind a password, the input waits for the mark.
    if who == As::RootByPassword {
        let mut reader = command.to_owned();
        let line = move_to_input(&mut reader);
        return (write_sent("", &format!("{label}{reader}"), mark, who), line);
    }
    let mut reader = with_mark(command, mark);
    let line = move_to_input(&mut reader);
    (
        write_shell_words(&as_root_anywhere(&format!("{label}{reader}"))),
        line,
    )
}

/// What is sent to the login shell for a shell that stays. It reports to both streams before it reads.
///
/// It waits in `/`, so that the login's folder can be unmounted, and has that folder in `$1`.
pub(super) fn write_kept_shell(mark: &str, as_root: bool) -> String {
    let shell = format!(
        "command -v setsid >/dev/null && echo {mark} setsid; {} && exec sh -s \"$1\"",
        write_end(mark)
    );
    let start = if as_root {
        as_root_anywhere(&format!(": quorate reads this host; {shell}"))
    } else {
        format!("exec sh -c {}", quote(&shell))
    };
    write_shell_words(&format!("folder=$PWD; cd /; {start} sh \"$folder\""))
}

pub(super) fn write_end(mark: &str) -> String {
    format!("echo {mark} end >&2 && echo {mark} end")
}

/// A probe for such a shell.
pub(super) fn write_probe(command: &str, mark: &str, who: As) -> String {
    let path = if who == As::Login {
        "PATH=$PATH:/usr/sbin:/sbin; "
    } else {
        ""
    };
    with_mark(&format!("{path}eval {}", quote(command)), mark)
}

/// A change for the login's shell, from what a channel would get. As there, it has a session of its own, which a signal to
/// the shell's group does not reach. `by_login_shell`: it sees what an earlier change has done to the start-up files.
pub(super) fn write_change(sent: &str, by_login_shell: bool) -> String {
    if by_login_shell {
        return format!("SHLVL=0 exec setsid \"$SHELL\" -c {}", quote(sent));
    }
    format!("exec setsid {}", sent.strip_prefix("exec ").unwrap_or(sent))
}

fn with_mark(command: &str, mark: &str) -> String {
    format!("echo {mark} && echo {mark} >&2 || exit 1; {command}")
}

/// The same for a way that loses which signal ended a command: a second `sh` around it tells that
/// as a status, and writes the mark `end` behind the output.
pub(super) fn write_guarded(sent: &str, end: &str) -> String {
    // Here the shell must stay.
    let sent = sent.strip_prefix("exec ").unwrap_or(sent);
    write_shell_words(&format!("{sent}; status=$?; echo {end}; exit $status"))
}

/// `exec sh -c TEXT`, written so that sh, csh and fish read the same words. The login shell is
/// replaced: it would tell of signals in its own way.
///
/// In quotes of one kind they agree, but for a backslash, `!` and the end of a line; a text
/// with these goes as the argument of `printf %b`.
fn write_shell_words(text: &str) -> String {
    let is_hard = |byte: u8| matches!(byte, b'\\' | b'!' | b'\n' | b'\r');
    if !text.bytes().any(is_hard) {
        return format!("exec sh -c '{}'", text.replace('\'', r#"'"'"'"#));
    }
    let mut encoded = String::with_capacity(text.len() * 2);
    for letter in text.chars() {
        let is_plain = letter.is_ascii_alphanumeric() || " %+,-./:=@_^;&|<>()[]{}#*?~".contains(letter);
        if is_plain || !letter.is_ascii() {
            encoded.push(letter);
        } else {
            // Writing to a string cannot fail.
            let _ = write!(encoded, r"\0{:03o}", u32::from(letter));
        }
    }
    format!(r#"exec sh -c 'eval "$(printf %b "{encoded}")"'"#)
}

#[cfg(test)]
mod tests {
    use super::{As, is_plain_command, new_mark, write_guarded, write_sent, write_shell_words};
    use std::process::Command;

    /// What a shell prints and ends with.
    fn run(shell: &str, text: &str) -> (i32, String) {
        let output = Command::new(shell).args(["-c", text]).output();
        let output = output.unwrap_or_else(|error| panic!("{shell}: {error}; tests/prepare installs it"));
        let printed = String::from_utf8_lossy(&output.stdout).into_owned();
        (output.status.code().unwrap_or(-1), printed)
    }

    #[test]
    fn every_login_shell_reads_the_same() {
        let cases = [
            ("plain", "echo plain", 0, "plain\n"),
            ("quotes", r#"echo 'a  b' "c  d""#, 0, "a  b c  d\n"),
            ("an expansion", "x=1; echo $x `echo 2` $(echo 3)", 0, "1 2 3\n"),
            ("a backslash", r"printf '%s\n' 'a\\b' \'", 0, "a\\\\b\n'\n"),
            ("an exclamation mark", "echo 'a!b' !x", 0, "a!b !x\n"),
            ("lines", "for x in 1 2\ndo echo $x\ndone\nexit 3", 3, "1\n2\n"),
            (
                "a here document",
                "cat <<E\n$((1+1)) it's \\$\nE\n",
                0,
                "2 it's $\n",
            ),
            ("other letters", "echo 'ä\\ü'", 0, "ä\\ü\n"),
            ("no arguments", "echo \"[$1$#]\\\\\"", 0, "[0]\\\n"),
            ("a status", "exit 255", 255, ""),
        ];
        for (what, text, status, printed) in cases {
            for shell in ["sh", "dash", "bash", "zsh", "csh", "tcsh", "fish", "ksh"] {
                let sent = write_shell_words(text);
                let texts = [(write_guarded(&sent, "E"), "E\n"), (sent, "")];
                for (text, end) in texts {
                    let expected = (status, format!("{printed}{end}"));
                    assert_eq!(run(shell, &text), expected, "{what} in {shell}: {text}");
                }
            }
        }
    }

    #[test]
    fn the_mark_comes_first_and_the_status_last() {
        let sent = write_sent("", "echo out; exit 7", "M-1", As::Login);
        assert_eq!(run("sh", &sent), (7, "M-1\nout\n".to_owned()));
        let wrong = write_sent("", "echo out; )", "M-1", As::Login);
        assert_eq!(run("sh", &wrong), (2, String::new()));
        assert_eq!(
            write_sent("", "id", "M-1", As::Root),
            r#"exec sh -c 's=sudo; command -v sudo >/dev/null || { command -v doas >/dev/null && s=doas; }; $s -n sh -c '"'"'echo M-1 && echo M-1 >&2 || exit 1; id'"'"''"#
        );
    }

    #[test]
    fn a_plain_command_needs_no_shell() {
        for plain in [
            "reboot",
            "service vz stop",
            "/sbin/ip link set eth0.5 up",
            "x --a=b",
        ] {
            assert!(is_plain_command(plain), "{plain}");
        }
        for other in [
            "",
            "A=b reboot",
            "a && b",
            "a; b",
            "a > b",
            "echo $x",
            "echo 'a b'",
            "a\nb",
        ] {
            assert!(!is_plain_command(other), "{other}");
        }
    }

    #[test]
    fn no_two_marks_are_alike() {
        assert_ne!(new_mark(), new_mark());
    }
}
