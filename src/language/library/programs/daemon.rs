/// Carries out the command that it is given as `$0`, with two small relays between its output and the connection.
///
/// Old init scripts start daemons that keep the output of their command. Once the connection is closed, such a daemon
/// would end with the next line that it prints. The relays read on then, and drop it. Where a host has no room for
/// them, the command runs as it is. What the shell itself says of a command that a signal ended is not the host's
/// word, so its own errors go nowhere.
pub const RELAY_PROGRAM: &str = include_str!("shell/relay.sh");

/// Whether a command may leave a daemon behind: it starts something, or has a `&` for the background. To be wrong costs
/// a few milliseconds.
pub fn may_leave_daemon(command: &str) -> bool {
    let letters = command.as_bytes();
    let is_background = |(at, letter): (usize, &u8)| {
        let before = at.checked_sub(1).map(|before| letters[before]);
        *letter == b'&'
            && !matches!(before, None | Some(b'&' | b'>' | b'<'))
            && !matches!(letters.get(at + 1), Some(b'&' | b'>'))
    };
    command.contains("start") || letters.iter().enumerate().any(is_background)
}

#[cfg(test)]
#[expect(clippy::disallowed_types, reason = "a real shell is the judge")]
mod tests {
    use super::{RELAY_PROGRAM, may_leave_daemon};
    use std::process::Command;

    #[test]
    fn what_starts_something_is_known() {
        for command in [
            "service vz start",
            "/etc/init.d/etcd restart",
            "sleep 9 &",
            "(a & b)",
            "a&",
        ] {
            assert!(may_leave_daemon(command), "{command}");
        }
        for command in ["true", "a && b", "a 2>&1", "a >&2", "a &>b", "service vz stop"] {
            assert!(!may_leave_daemon(command), "{command}");
        }
    }

    #[test]
    fn a_relayed_command_is_the_same() {
        let cases = [
            ("echo 'a  b'; echo c >&2; exit 7", 7, "a  b\n", "c\n"),
            ("kill -KILL $$", 137, "", ""),
            ("cat; echo $#", 0, "0\n", ""),
        ];
        for shell in ["dash", "bash", "busybox sh"] {
            for (command, status, output, errors) in cases {
                let mut words = shell.split(' ');
                let ran = Command::new(words.next().expect("it has a name"))
                    .args(words)
                    .args(["-c", RELAY_PROGRAM, command])
                    .output()
                    .expect("it is installed");
                assert_eq!(ran.status.code(), Some(status), "{shell}: {command}");
                assert_eq!(String::from_utf8_lossy(&ran.stdout), output, "{shell}: {command}");
                assert_eq!(String::from_utf8_lossy(&ran.stderr), errors, "{shell}: {command}");
            }
        }
    }
}
