//! Login shells and their start-up files, and `sudo`.

use crate::server::{PASSWORD, Reach, Server, assert_begins, describe, request, settings};
use quorate::inventory::{Node, NodeName, SshSettings};
use quorate::value::Secret;

pub fn log_in(server: &Server, user: &str, is_openssh_forced: bool, secret: Option<&'static str>) -> Reach {
    let config = server.configure("");
    let mut node = Node::new(NodeName::from("127.0.0.1"));
    node.login.user = Some(user.to_owned());
    let settings = SshSettings {
        is_openssh_forced,
        ..settings(&config)
    };
    Reach::with_secret(vec![node], settings, secret)
}

#[test]
fn every_login_shell_carries_out_the_same() {
    let server = Server::start("");
    let cases = [
        ("plain", "id -un; exit 7"),
        (
            "quotes",
            r#"id -un; echo 'a  b' "c  $((1+1))" 'it'\''s' '!' >/dev/null; exit 7"#,
        ),
        (
            "lines and a backslash",
            "for name in $(id -un)\ndo printf '%s\\n' $name\ndone\nexit 7",
        ),
    ];
    for user in ["ops", "noisy", "tcsh", "fish", "floods"] {
        for is_openssh_forced in [false, true] {
            let reach = log_in(&server, user, is_openssh_forced, None);
            for (what, text) in cases {
                let expected = format!("7 {:?} \"\"", format!("{user}\n"));
                assert_eq!(reach.run("127.0.0.1", text), expected, "{user}: {what}");
            }
            assert_begins(user, &reach.run("127.0.0.1", "kill -TERM $$"), r#"143 "" "#);
        }
    }
}

#[test]
fn a_shell_that_ends_before_the_command_did_not_run_it() {
    let server = Server::start("");
    let cases = [
        (
            "quits",
            "unreachable: the login shell ended with status 3 before the command started: closed for repairs",
        ),
        (
            "nologin",
            "unreachable: the login shell ended with status 1 before the command started: \
             This account is currently not available.",
        ),
    ];
    for (user, expected) in cases {
        for is_openssh_forced in [false, true] {
            let reach = log_in(&server, user, is_openssh_forced, None);
            assert_eq!(reach.run("127.0.0.1", "touch /tmp/never"), expected, "{user}");
        }
    }
}

/// Debian has the programs for administrators on the `PATH` of root alone.
#[test]
fn programs_of_administrators_are_found() {
    let server = Server::start("");
    for user in ["ops", "tcsh", "fish"] {
        let reach = log_in(&server, user, false, None);
        let ended = reach.run("127.0.0.1", "command -v sshd");
        assert_eq!(ended, r#"0 "/usr/sbin/sshd\n" """#, "{user}");
    }
}

#[test]
fn a_sudo_that_wants_a_terminal_is_named() {
    let server = Server::start("");
    let reach = log_in(&server, "noisy", false, Some(PASSWORD));
    let mut request = request("127.0.0.1", "true");
    request.as_root = true;
    let ended = describe(reach.carry_out(request));
    assert_begins("requiretty", &ended, "unreachable: sudo requires a terminal");
    assert!(reach.knows.asked.borrow().is_empty(), "no password helps");
}

#[test]
fn root_is_reached_by_sudo() {
    let server = Server::start("");
    for is_openssh_forced in [false, true] {
        let as_root = |reach: &Reach, input: Option<&str>| {
            let mut request = request("127.0.0.1", "id -u; cat; exit 5");
            request.as_root = true;
            request.input = input.map(|text| Secret::new(text).into());
            describe(reach.carry_out(request))
        };
        let reach = log_in(&server, "free", is_openssh_forced, None);
        assert_eq!(as_root(&reach, None), r#"5 "0\n" """#);
        assert_eq!(as_root(&reach, Some("word")), r#"5 "0\nword" """#);

        let reach = log_in(&server, "ops", is_openssh_forced, Some(PASSWORD));
        assert_eq!(as_root(&reach, None), r#"5 "0\n" """#);
        assert_eq!(as_root(&reach, Some("word")), r#"5 "0\nword" """#);
        assert_eq!(reach.knows.asked.borrow().len(), 1, "it is asked for once");

        let reach = log_in(&server, "ops", is_openssh_forced, None);
        assert_eq!(
            as_root(&reach, None),
            "unreachable: sudo requires a password, and none was given: sudo: a password is required"
        );
        let reach = log_in(&server, "ops", is_openssh_forced, Some("wrong"));
        let refused = as_root(&reach, None);
        assert!(
            refused.starts_with("unreachable: sudo rejected the password: sudo: "),
            "{refused}"
        );
        assert_eq!(
            reach.knows.asked.borrow().len(),
            3,
            "a slip of the hand is forgiven twice"
        );
        // What a command reads is never taken for a further password.
        let refused = as_root(&reach, Some("one\ntwo\nthree\n"));
        assert!(!refused.contains("3 incorrect"), "{refused}");
        assert_eq!(reach.knows.asked.borrow().len(), 3, "no other host tries it");
    }
}

/// What sudo-rs 0.2.5 says and does, as Debian 13 has it: it reads more than the line of the password.
#[test]
fn a_password_for_sudo_rs_keeps_the_input() {
    let program = format!(
        "#!/bin/sh\nif [ \"$1\" = -n ]; then\n  echo 'sudo-rs: interactive authentication is required' >&2\n  exit 1\n\
         fi\nread=$(dd bs=4096 count=1 2>/dev/null | head -n 1)\nif [ \"$read\" != '{PASSWORD}' ]; then\n  \
         echo 'sudo: Authentication failed, try again.' >&2\n  \
         echo 'sudo-rs: Maximum 3 incorrect authentication attempts' >&2\n  exit 1\nfi\n\
         shift 4\nexec \"${{HOME%/*}}/sudo.real\" -n \"$@\"\n"
    );
    let server = Server::start_with_sudo(&program);
    for is_openssh_forced in [false, true] {
        let run = |secret: &'static str| {
            let reach = log_in(&server, "free", is_openssh_forced, Some(secret));
            let mut request = request("127.0.0.1", "id -u; cat");
            request.as_root = true;
            request.input = Some(Secret::new("word").into());
            describe(reach.carry_out(request))
        };
        assert_eq!(run(PASSWORD), r#"0 "0\nword" """#);
        assert_begins(
            "a wrong one",
            &run("wrong"),
            "unreachable: sudo rejected the password: sudo-rs: Maximum 3 incorrect",
        );
    }
}

#[test]
fn sudoers_may_allow_single_commands() {
    let server = Server::start("");
    for is_openssh_forced in [false, true] {
        let as_root = |command: &str| {
            let reach = log_in(&server, "fish", is_openssh_forced, None);
            let mut request = request("127.0.0.1", command);
            request.as_root = true;
            describe(reach.carry_out(request))
        };
        assert_eq!(as_root("/usr/bin/id -u"), r#"0 "0\n" """#);
        assert_eq!(as_root("id -u"), r#"0 "0\n" """#);
        assert_eq!(as_root("id -u && id -u"), r#"0 "0\n0\n" """#);
        assert_eq!(
            as_root("id -u && id -g"),
            "unreachable: sudoers does not allow `id -g`"
        );
        assert_begins(
            "a file",
            &as_root("id -u >/root/id"),
            "unreachable: sudoers allows only specific commands",
        );
    }
}

#[test]
fn sudoers_may_waive_the_password_for_some_commands() {
    let server = Server::start("");
    let reach = log_in(&server, "ops", false, Some(PASSWORD));
    for (command, questions) in [("id -g", 0), ("id -u", 1)] {
        let mut request = request("127.0.0.1", command);
        request.as_root = true;
        assert_eq!(describe(reach.carry_out(request)), r#"0 "0\n" """#, "{command}");
        assert_eq!(reach.knows.asked.borrow().len(), questions, "{command}");
    }
}

#[test]
fn root_is_reached_by_doas_where_there_is_no_sudo() {
    let server = Server::start_with_doas("permit nopass free\npermit ops\n");
    let as_root = |user: &str| {
        let reach = log_in(&server, user, false, None);
        let mut request = request("127.0.0.1", "id -u; cat");
        request.as_root = true;
        request.input = Some(Secret::new("word").into());
        describe(reach.carry_out(request))
    };
    assert_eq!(as_root("free"), r#"0 "0\nword" """#);
    for user in ["ops", "noisy"] {
        assert_begins(
            user,
            &as_root(user),
            "unreachable: doas refused the command, and it cannot prompt for a password",
        );
    }
}
