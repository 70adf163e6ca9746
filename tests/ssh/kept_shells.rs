//! Changes and quorate's own questions share a shell. A channel of its own is the judge of each answer.

use std::time::Duration;

use quorate::transport::{Purpose, Request, TransportError};

use crate::accounts::log_in;
use crate::server::{Reach, Server, describe, request};

const HOST: &str = "127.0.0.1";

fn question(text: &str, as_root: bool) -> Request {
    Request {
        purpose: Purpose::Probe,
        as_root,
        ..request(HOST, text)
    }
}

/// A user's probe gets a channel.
fn on_channel(mut request: Request) -> Request {
    request.command.is_own = true;
    request
}

/// The process that carries a request out, or whose child does.
fn shell_of(reach: &Reach, request: Request) -> String {
    let outcome = reach.carry_out(request).expect("it answers");
    assert_eq!(outcome.status, 0, "{outcome:?}");
    outcome.output
}

#[test]
fn a_shell_answers_as_a_channel_does() {
    let commands = [
        "id -un; pwd; echo \"$0 $#\"",
        "printf 'no line end'; printf quorate- >&2; exit 255",
        "echo 'a  b' \"c\" 'it'\\''s' '!' \\\\\ncat <<E\n$((1+1))\nE",
        "cat; cd /tmp; umask 077; x=1; trap '' INT; set -eu; exec true",
        "pwd; umask; echo \"[$x]\"; echo $PATH",
        "seq 100000; seq 30000 >&2",
        "exec >&- 2>&-; exit 3",
        "printf '\\377\\0q'",
    ];
    let server = Server::start("");
    let logins = ["ops", "noisy", "tcsh", "fish", "floods", "quits", "nologin"].map(|user| (user, false));
    // The last three need a password, a terminal, or a plain command.
    let roots = ["free", "ops", "noisy", "fish"].map(|user| (user, true));
    for (user, as_root) in logins.into_iter().chain(roots) {
        for is_openssh_forced in [false, true] {
            let kept = log_in(&server, user, is_openssh_forced, None);
            let judge = log_in(&server, user, is_openssh_forced, None);
            for text in commands {
                let request = question(text, as_root);
                let expected = describe(judge.carry_out(on_channel(request.clone())));
                let found = describe(kept.carry_out(request));
                assert!(
                    found == expected,
                    "{user}, {text}: {found:.300}, not {expected:.300}"
                );
            }
        }
    }
}

#[test]
fn a_change_ends_as_on_a_channel() {
    let commands = [
        "id -un; pwd; umask; echo $PATH",
        "printf 'no line end'; printf quorate- >&2; exit 255",
        "cat; cd /tmp; umask 077; export x=1; trap '' INT; exec true",
        "pwd; umask; echo \"[$x]\"",
        "seq 100000; seq 30000 >&2",
        "exec >&- 2>&-; exit 3",
        "test -e /proc/self/fd/3 || test -e /proc/self/fd/4 || test -e /proc/self/fd/5",
    ];
    let server = Server::start("");
    for (user, as_root) in [("ops", false), ("noisy", false), ("fish", false), ("free", true)] {
        for is_openssh_forced in [false, true] {
            let reach = log_in(&server, user, is_openssh_forced, None);
            for text in commands {
                let mut change = Request {
                    as_root,
                    ..request(HOST, text)
                };
                change.command.is_own = true;
                // That needs a channel.
                let judged = Request {
                    may_disconnect: true,
                    ..change.clone()
                };
                let expected = describe(reach.carry_out(judged));
                let found = describe(reach.carry_out(change));
                assert!(
                    found == expected,
                    "{user}, {text}: {found:.300}, not {expected:.300}"
                );
            }
        }
    }
}

#[test]
fn only_questions_of_quorate_run_in_the_shell_itself() {
    let server = Server::start("");
    for is_openssh_forced in [false, true] {
        let reach = log_in(&server, "free", is_openssh_forced, None);
        for as_root in [false, true] {
            let ask = question("echo $$", as_root);
            let first = shell_of(&reach, ask.clone());
            let change = Request {
                purpose: Purpose::Act,
                ..ask.clone()
            };
            assert_ne!(shell_of(&reach, change), first);
            assert_ne!(shell_of(&reach, on_channel(ask.clone())), first);
            assert_eq!(shell_of(&reach, ask.clone()), first);
            reach.block_on(reach.transport.close_root_shells());
            assert_eq!(shell_of(&reach, ask) == first, !as_root);
        }
    }
}

#[test]
fn a_shell_that_is_late_or_gone_is_replaced() {
    let server = Server::start("");
    for is_openssh_forced in [false, true] {
        let reach = log_in(&server, "free", is_openssh_forced, None);
        let first = shell_of(&reach, question("echo $$", false));
        let late = reach.carry_out(Request {
            limit: Duration::from_secs(1),
            ..question("while kill -0 $$ && echo waiting; do sleep 0.1; done", false)
        });
        assert!(
            matches!(late, Err(TransportError::Unknown { is_late: true, .. })),
            "{late:?}"
        );
        let second = shell_of(&reach, question("echo $$", false));
        assert_ne!(second, first);
        shell_of(&reach, request(HOST, &format!("kill -s KILL {second}")));
        assert_ne!(shell_of(&reach, question("echo $$", false)), second);
    }
}

#[test]
fn a_question_does_not_wait_for_a_busy_shell() {
    let server = Server::start("");
    for is_openssh_forced in [false, true] {
        let reach = log_in(&server, "free", is_openssh_forced, None);
        shell_of(&reach, question("rm -f pipe; mkfifo pipe", false));
        let both = [question("cat pipe", false), question("echo through >pipe", false)];
        let outputs: Vec<String> = reach
            .carry_out_together(&both)
            .into_iter()
            .map(|ended| ended.expect("it answers").output)
            .collect();
        assert_eq!(outputs, ["through\n", ""]);
    }
}

#[test]
fn shells_make_room_where_a_host_allows_one_session() {
    let server = Server::start("MaxSessions 1");
    for is_openssh_forced in [false, true] {
        let reach = log_in(&server, "free", is_openssh_forced, None);
        assert_eq!(shell_of(&reach, question("id -un", false)), "free\n");
        assert_eq!(shell_of(&reach, request(HOST, "id -un")), "free\n");
    }
    let reach = log_in(&server, "free", false, None);
    let many: Vec<Request> = (0..12)
        .map(|number| question("echo yes", number % 2 == 0))
        .collect();
    for ended in reach.carry_out_together(&many) {
        assert_eq!(ended.expect("it answers").output, "yes\n");
    }
}
