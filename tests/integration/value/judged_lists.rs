//! Conditions on all items of a list.

use crate::local_host::{Host, told};

/// Ways to demand that each of `LIST` is `ok`.
const DEMANDS: [&str; 6] = [
    r#"require ((LIST | where it is not "ok" | count) is 0)"#,
    r#"let all = LIST; let bad = $all | trim | where not (it matches /^ok/); if ($bad | count) more than 0 < fail "x" >"#,
    r#"require ((LIST | same) is "ok")"#,
    r#"require ((LIST | unique | count) is 1)"#,
    r#"for state in (LIST) < require ($state is "ok") >"#,
    r#"require ((LIST | where it is not "ok" or it is "" | count) is 0)"#,
];

fn assert_passes(host: &Host, guard: &str, passes: bool) {
    let ran = host.run(&format!("{guard}\nrun \"save x\""));
    let codes: &[i32] = if passes { &[0] } else { &[1, 4] };
    let is_right = host.take("saved").is_some() == passes && codes.contains(&ran.status.code().unwrap_or(-1));
    assert!(is_right, "{guard}: {}", told(&ran));
}

#[test]
fn empty_record_passes_no_guard_wherever_it_stands() {
    let host = Host::new("dash");
    for output in ["ok\nok\n", "\nok\n", "ok\n\nok\n", "ok\n\n", "ok\r\n\r\n"] {
        host.write("states", output);
        for demand in DEMANDS {
            let guard = demand.replace("LIST", r#"probe "cat states" | lines"#);
            assert_passes(&host, &guard, output.lines().all(|it| it == "ok"));
        }
    }
}

#[test]
fn empty_last_line_stops_nothing_that_it_cannot_change() {
    let host = Host::new("dash");
    host.write("states", "ok\n\n");
    for list in [r#"probe "cat states" | trim | lines"#, r#""ok\n" | lines"#] {
        for demand in DEMANDS {
            assert_passes(&host, &demand.replace("LIST", list), true);
        }
    }
    for guard in [
        r#"require ((LIST | where it is "bad" | count) is 0)"#,
        r#"require ((LIST | where it is not "bad" | count) at least 1)"#,
        r#"require ((LIST | where it is not "" | where it is not "ok" | count) is 0)"#,
        r#"require ((LIST | where it matches /ERR/ and not (it matches /benign/) | count) is 0)"#,
        r#"require ((LIST | where not (it matches /^(ok|$)/) | count) is 0)"#,
        r#"require ("ok" in (LIST | unique))"#,
        r#"for s in (LIST) < if $s is not "" < require ($s is "ok") > >"#,
        r#"for name in (LIST) < require ($name is not "bad") >"#,
    ] {
        assert_passes(
            &host,
            &guard.replace("LIST", r#"probe "cat states" | lines"#),
            true,
        );
    }
}

#[test]
fn json_object_is_one_item_only_if_it_has_the_fields_of_one() {
    let guards = [
        r#"for n in $j.nodes < require (($n | get error or "no") is "no") >"#,
        r#"for n in $j.nodes < if ($n | get "error" or "no") is not "no" < fail "${n.name}" > >"#,
        r#"require (all of $j.nodes have ($it | get error or "no") is "no")"#,
        r#"require (($j.nodes | each ($it | get error or "no") | same) is "no")"#,
        r#"for n in $j.nodes < for key in [error] < require (($n | get $key) is "no") > >"#,
        r#"for n in $j.nodes < require ("${n.error}" is "no") >"#,
    ];
    let host = Host::new("dash");
    for (nodes, is_well) in [
        (r#"{"n1": {}, "n2": {"error": "full"}}"#, false),
        ("{}", false),
        (r#"{"error": "no"}"#, true),
        (r#"[{"error": "no"}]"#, true),
    ] {
        host.write("health", &format!(r#"{{"nodes": {nodes}}}"#));
        for guard in guards {
            assert_passes(
                &host,
                &format!("let j = probe \"cat health\" | json\n{guard}"),
                is_well,
            );
        }
    }
}

#[test]
fn amount_in_another_spelling_is_not_left_out_of_a_maximum() {
    let amounts = [
        ("size", "5MB", ["9GiB", "4g", "1,5 gb", "3 items"]),
        ("duration", "3d", ["2w", "5D", "9 Days", "3 items"]),
    ];
    let host = Host::new("dash");
    for (kind, small, others) in amounts {
        for (other, before) in others.iter().flat_map(|it| [(it, ""), (it, "x ")]) {
            for [one, two] in [[small, other], [other, small]] {
                host.write("amounts", &format!("x {one}\nx {two}\n"));
                let all = format!(r#"probe "cat amounts" | match "{before}{{n: {kind}}}" | get n"#);
                assert_passes(
                    &host,
                    &format!("require (({all} | max) is {small})"),
                    *other == "3 items",
                );
            }
        }
    }
}

#[test]
fn lone_size_doubts_other_sizes_and_nothing_else() {
    let host = Host::new("dash");
    for (other, is_size) in [
        ("9GiB", true),
        ("900M", true),
        ("age 5m", false),
        ("52:3b:00 1k-blocks", false),
    ] {
        for text in [
            format!("5MB {other}"),
            format!("{other} / 5MB"),
            format!("{other}\n5MB"),
        ] {
            host.write("sizes", &text);
            let guard = r#"require ((probe "cat sizes" | match "{n: size}" | only | get n) is 5MB)"#;
            assert_passes(&host, guard, !is_size);
        }
    }
}

#[test]
fn parsed_object_does_not_pass_for_different_from_its_text() {
    let host = Host::new("dash");
    assert_passes(&host, r#"require ((probe "echo {}" | json) is not "{}")"#, false);
}

#[test]
fn invisible_characters_hide_no_word_from_a_guard() {
    let host = Host::new("dash");
    // As from `grep --color`, `tput` for xterm and for screen, a Windows editor and a progress line.
    for form in [
        "\x1b[01;31m\x1b[KWORD\x1b[m\x1b[K",
        "\x1b[31mWORD\x1b(B\x1b[m",
        "\x1b[1mWORD\x1b[m\x0f",
        "\u{feff}WORD",
        "checking\rWORD",
        "\x1b[31mWORD\x1b[0m\r\n",
    ] {
        for word in ["failed", "ok"] {
            host.write("states", &form.replace("WORD", word));
            for guard in [
                r#"$t is not "failed""#,
                r#"($t | lines | where it in [failed] | count) is 0"#,
                "not ($t matches /^failed$/)",
            ] {
                assert_passes(
                    &host,
                    &format!("let t = probe \"cat states\"; require ({guard})"),
                    word == "ok",
                );
            }
        }
    }
    host.write("states", "lag 1\nlag \x1b[31m500\x1b[0m\n");
    assert_passes(
        &host,
        r#"require ((probe "cat states" | match "lag {n: int}" | get n | max) is 1)"#,
        false,
    );
}

#[test]
fn count_of_bad_rows_doubts_a_different_case() {
    let host = Host::new("dash");
    for state in ["up", "failed", "FAILED"] {
        host.write("states", &format!("n,s\nx,{state}\n"));
        for demand in [
            r#"require ((TABLE | where s is "failed" | count) is 0)"#,
            r#"require ((TABLE | where s is not "failed" | count) at least 1)"#,
            r#"let bad = TABLE | where s in [failed down]; if ($bad | count) more than 0 < fail "x" >"#,
        ] {
            assert_passes(
                &host,
                &demand.replace("TABLE", r#"probe "cat states" | csv"#),
                state == "up",
            );
        }
    }
}
