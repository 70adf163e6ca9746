//! Measured values that are unlikely to be meant as they arrive.

use std::process::Command;

use crate::local_host::{Host, told};

#[derive(Debug, Clone, Copy, PartialEq)]
enum Outcome {
    Quiet,
    Warns,
    Stops,
}
use Outcome::{Quiet, Stops, Warns};

fn outcome(host: &Host, value: &str, block: &str) -> Outcome {
    outcome_with(host, value, "", block)
}

fn outcome_with(host: &Host, value: &str, head: &str, block: &str) -> Outcome {
    host.write("value", value);
    let ran = host.run_with(head, &format!("let v = probe \"cat value\"\n{block}"), &[]);
    assert!(!told(&ran).contains("check::"), "{block}: {}", told(&ran));
    match ran.status.code() {
        Some(0) if told(&ran).contains(" warning:") => Warns,
        Some(0) => Quiet,
        Some(1 | 4) => Stops,
        _ => panic!("{block}: {}", told(&ran)),
    }
}

/// A block, a value that passes in silence, and one that does not.
const BLOCKS: &[(&str, &str, &str, Outcome)] = &[
    (
        r#"let j = $v | json; require (not ($j.a matches /false/))"#,
        r#"{"a":["up"]}"#,
        r#"{"a":[true,false]}"#,
        Stops,
    ),
    (
        r#"let j = $v | json; require (not ($j.a matches /false/))"#,
        r#"{"a":"up"}"#,
        r#"{"a":{"b":false}}"#,
        Stops,
    ),
    (
        r#"let j = $v | json; require ("${j.a}" is "${j.a}")"#,
        r#"{"a":1}"#,
        r#"{"a":{"b":1}}"#,
        Quiet,
    ),
    (
        r#"for b in ($v | match "b-{n}") < run "test b-${b.n} = b-007" >"#,
        "b-007",
        "b-7",
        Stops,
    ),
    (
        r#"for r in ($v | csv | where role is not master) < note ${r.role} >"#,
        "role,master\na,b",
        "role,master\nmaster,-",
        Stops,
    ),
];

#[test]
fn odd_value_stops_or_warns_and_its_neighbour_passes() {
    let mut wrong = Vec::new();
    let host = Host::new("dash");
    for (block, usual, odd, expected) in BLOCKS {
        let found = [usual, odd].map(|it| outcome(&host, it, block));
        if found != [Quiet, *expected] {
            wrong.push(format!("{block}: {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn command_that_expects_an_odd_value_passes_in_silence() {
    let host = Host::new("dash");
    for (value, block) in [
        ("active\nfailed", r#"run "[ $v = active ] || save 1""#),
        ("4G", r#"run "case $v in *G) save 1 ;; *) [ $v -gt 5 ] ;; esac""#),
        (
            "a\nb",
            r#"run "set -e; for f in value; do [ \"\$(cat \$f || true)\" = $v ] || rm \$f; done""#,
        ),
        (
            "22.04.3",
            r#"for r in ($v | match "{a: int}.{b: int}.{c: int}") < note "is ${r.a}." >"#,
        ),
        (
            "web2\nweb10",
            r#"require (($v | lines | sort) is ($v | lines | sort))"#,
        ),
        ("can't", r#"run "cat" input="Today's error: $v\n""#),
    ] {
        assert_eq!(outcome(&host, value, block), Quiet, "{block}");
    }
}

#[test]
fn trace_of_a_successful_step_is_not_shown() {
    let host = Host::new("dash").end_to_end();
    host.write("settings", "TOKEN=hunter2x\n");
    let ran = host.run("run 'set -ex; . ./settings; fails || save $TOKEN'");
    assert!(
        ran.status.success() && !told(&ran).contains("hunter2x"),
        "{}",
        told(&ran)
    );
}

#[test]
fn port_is_no_piece_of_its_address() {
    let host = Host::new("dash");
    for address in [
        "[2001:db8::5]",
        "[::1]",
        "[fe80::1%eth0]",
        "2001:5:a::5",
        "2001:5:a:1:2:3:4:5",
        "10.0.0.5",
    ] {
        for field in ["{h}", "{h: string}"] {
            let ran = host.run(&format!(
                "let r = probe \"echo 'at {address}:6379'\" | match \"at {field}:{{p: int}}\" | only\nrun \"save ${{r.p}}\""
            ));
            let is_clear = field == "{h}" || !address.contains(':');
            assert_eq!(
                host.take("saved").as_deref(),
                is_clear.then_some("[6379]"),
                "{address} {field}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn pipe_after_a_sourced_file_works_as_in_bash_or_warns() {
    let host = Host::new("dash");
    for (library, rest) in [
        ("A=1", "seq 2 | sort >out"),
        ("A=1", "f() { seq 2 | sort >out; } && f"),
        ("exec 7>out; log() { echo a >&7; echo a; }", "log | sort"),
        ("exec 8>out; log() { echo a >&8; echo a; }", "log | sort"),
        ("exec 9>out; log() { echo a >&9; echo a; }", "log | sort"),
        (
            "shopt -s lastpipe; put() { echo $REPLY >out; }",
            "seq 1 | read && put",
        ),
        (
            "put() { echo ${PIPESTATUS[*]} >out; }",
            "seq 1 | sort | sort && put",
        ),
        (
            "put() { seq 1 | cat; echo ${PIPESTATUS[*]} >out; }",
            "seq 1 | sort && put",
        ),
    ] {
        host.write("lib.sh", library);
        let code = format!(". ./lib.sh && {rest}");
        host.finish(Command::new("bash"), &["-c", &code]);
        let expected = host.take("out");
        let ran = host.run(&format!("run \"{code}\""));
        assert_eq!(
            !told(&ran).contains("warning"),
            host.take("out") == expected,
            "{library}"
        );
    }
}
