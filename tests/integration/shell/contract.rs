//! The ten lines that open `docs/commands.md`. The judge is bash, or what the stand-in `save` has received.
//!
//! `fine` prints a word, `fails` prints one and ends with 3, and `dies` kills itself.

use std::process::Command;

use crate::local_host::{Host, quoted, told};
use crate::support::files_below;

/// Runs each command, and expects its exit code and what it has saved.
#[track_caller]
fn expect(host: &Host, rows: &[(&str, i32, &str)]) {
    let mut wrong = String::new();
    for (code, status, saved) in rows {
        let ran = host.run(&format!("run {}", quoted(code)));
        let found = (ran.status.code(), host.take("saved").unwrap_or_default());
        if found != (Some(*status), (*saved).to_owned()) {
            wrong += &format!(
                "{code}\nwanted {status} {saved}, found {found:?}\n{}\n",
                told(&ran)
            );
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

/// Expects of each command what bash with these options does.
#[track_caller]
fn expect_as_bash(options: &str, codes: &[&str]) {
    let host = Host::new("dash");
    let judged = Vec::from_iter(codes.iter().map(|code| {
        let ran = host.finish(Command::new("bash"), &[options, code]);
        (
            *code,
            i32::from(!ran.status.success()),
            host.take("saved").unwrap_or_default(),
        )
    }));
    expect(
        &host,
        &Vec::from_iter(
            judged
                .iter()
                .map(|(code, status, saved)| (*code, *status, saved.as_str())),
        ),
    );
}

/// What a command saves of the measured value `%v`, or `None` if its step fails.
fn send(host: &Host, code: &str, value: &str) -> Option<String> {
    host.write("value", &format!("{value}\n"));
    let ran = host.run(&format!("let v = probe \"cat value\"\nrun {}", quoted(code)));
    let saved = host.take("saved");
    assert!(
        matches!((ran.status.code(), &saved), (Some(0), _) | (Some(1), None)),
        "{code} {value}: {}",
        told(&ran)
    );
    ran.status.success().then(|| saved.unwrap_or_default())
}

#[test]
fn line_1_a_command_runs_in_bash_or_else_in_sh() {
    for (_, host) in Host::all() {
        expect(
            &host,
            &[(
                "save {a,b} \"$(echo 'a\\nb')\" ${BASH:+bash}",
                0,
                "[a][b][a\\nb][bash]",
            )],
        );
    }
    expect(
        &Host::without_bash(),
        &[
            ("save ${BASH:-sh}", 0, "[sh]"),
            ("fails\nsave x", 1, ""),
            ("fails | cat", 1, ""),
            ("x=$(grep zzz cluster.toml | wc -l) && save $x", 0, "[0]"),
            ("yes | head -n 1 && save x", 0, "[x]"),
            ("x=\nrm -r bin/$x\nsave x", 1, ""),
        ],
    );
}

#[test]
fn line_1_the_host_gets_the_text_behind_one_prelude() {
    let host = Host::new("dash");
    let mut preludes = Vec::new();
    for code in [
        "cat /proc/$$/cmdline >saved",
        "if $(true); then\ncat /proc/$$/cmdline >saved\nfi",
    ] {
        host.run(&format!("run {}", quoted(code)));
        let line = host.take("saved").expect("it has run");
        let (prelude, rest) = line.split_once(" ERR; ").expect("the prelude ends with its trap");
        assert!(rest.ends_with(&format!("; {code}\0bash\0")), "{rest}");
        preludes.push(prelude.to_owned());
    }
    assert_eq!(preludes[0], preludes[1]);
}

#[test]
fn line_2_a_value_is_one_word_also_in_quotes() {
    let host = Host::new("dash");
    for value in [
        "plain",
        "two  words",
        "it's",
        "a\"b",
        "$(save run)",
        "a\nb",
        "back\\tslash",
        "*",
        "",
    ] {
        for (code, saved) in [
            ("save %v", "[%]"),
            ("save \"%v\"", "[%]"),
            ("save '%v'", "[%]"),
            ("save 'a %v b' \"c %v d\"", "[a % b][c % d]"),
            ("save $'\\x41%v\\x42'", "[A%B]"),
            ("x=1 && save \"$x%v\"", "[1%]"),
            ("x=\"$(printf %s \"<%v>\")\" && save \"$x\"", "[<%>]"),
        ] {
            assert_eq!(
                send(&host, code, value),
                Some(saved.replace('%', value)),
                "{code} {value}"
            );
        }
    }
    for code in ["save %v", "save \"%v\"", "save '%v'"] {
        host.run(&format!("let v = [\"a b\" \"c\"]\nrun {}", quoted(code)));
        assert_eq!(host.take("saved").as_deref(), Some("[a b][c]"), "{code}");
    }
}

#[test]
fn line_3_a_value_that_quotes_cannot_protect_fails_the_step() {
    let host = Host::new("dash");
    for (code, bad) in [
        ("cat >saved <<END\n[%v]\nEND", "a b"),
        ("x=`echo %v` && save \"$x\"", "a b"),
        ("save %v # %v", "a b"),
        ("save $((%v))", "x"),
        ("ssh far save %v", "a b"),
        ("ssh far \"save %v\"", "a b"),
        ("eval save %v", "a b"),
        ("sh -c 'save %v'", "a b"),
        ("echo x | sed 's/x/[%v]/' >saved", "a&b"),
        ("echo x | sed -n -e \"s/x/[%v]/p\" >saved", "a\\b"),
        ("awk -v n=1 'BEGIN { print \"[%v]\" }' >saved", "a\"b"),
        ("psql() { save 7; } && psql -c \"select '%v'\"", "O'Brien"),
        ("mysql() { save 7; } && mysql -Ne \"select %v\"", "1\n2"),
    ] {
        assert_eq!(
            send(&host, code, "7").as_deref().map(str::trim),
            Some("[7]"),
            "{code}"
        );
        assert_eq!(send(&host, code, bad), None, "{code}");
    }
    for code in ["sh -c %v", "sh -c \"%v\"", "ssh far %v"] {
        assert_eq!(
            send(&host, code, "save 'a b'").as_deref(),
            Some("[a b]"),
            "{code}"
        );
    }
    assert_eq!(
        send(&host, "echo x | sed %v >saved", "s/x/&&/").as_deref(),
        Some("xx\n")
    );
}

#[test]
fn line_4_an_empty_name_removes_nothing() {
    let host = Host::new("dash");
    for code in [
        "save old/%v",
        "save \"old/%v\"",
        "save %v/x",
        "save %v*",
        "cd %v",
        "grep -v %v value",
        "rm -f %v",
        "kill -0 %v || true",
    ] {
        for value in ["", "a\nb"] {
            assert_eq!(send(&host, code, value), None, "{code} {value}");
        }
    }
    for removal in ["old/$x", "\"old/$x\"", "old/\"${x}\"/", "old/$x*", "old/$1"] {
        for (name, status) in [("", 1), ("a", 0)] {
            std::fs::create_dir_all(host.file("old/kept")).expect("it is writable");
            expect(
                &host,
                &[(&format!("x={name}\nset -- $x\nrm -rf {removal}"), status, "")],
            );
            assert!(host.file("old/kept").exists(), "{removal}");
        }
    }
}

#[test]
fn line_5_a_command_stops_at_its_first_failure() {
    expect_as_bash(
        "-ec",
        &[
            "fails\nsave x",
            "fails; save x",
            "save a\nfails\nsave b",
            "for i in 1 2; do fails; save $i; done",
            "f() { fails; save in; }\nf\nsave out",
            "f() { fails; save in; }\nf || save handled",
            "f() { false; }\n! f",
            "! { false; }",
            "(fails; save in)\nsave out",
            "x=$(fails)\nsave x",
            "save \"$(fails)\"\nsave x",
            "fails && save a\nsave b",
            "fails || true\nsave x",
            "if fails; then save a; else save b; fi",
            "if x=$(false; echo on); then save $x; fi",
            "if $(grep -q zzz cluster.toml); then save a; else save b; fi",
            "i=0\nuntil $(false); do i=$((i + 1)); [ $i -lt 3 ] || exit 9; done\nsave x",
            "echo a >missing/file\nsave x",
            "seq 2 | while read -r i; do fails; save $i; done",
            "trap 'save end' EXIT\nfails\nsave x",
            "set -u\nsave a\nfails\nsave b",
            "save '$?'\nfails\nsave b",
        ],
    );
    let host = Host::new("dash");
    host.write("profile", "false\nsave on\n");
    expect(&host, &[(". ./profile\nsave x", 0, "[on][x]")]);
    let said = told(&host.run("run \"true\\ntrue\\nfails\\ntrue\""));
    assert!(said.contains("line 3"), "{said}");
}

#[test]
fn line_6_a_pipe_fails_if_a_part_fails() {
    let host = Host::new("dash");
    expect(
        &host,
        &[
            ("fails | cat", 1, ""),
            ("fine | fails | cat\nsave x", 1, ""),
            ("fails |& cat", 1, ""),
            ("x=$(fails | cat)\nsave x", 1, ""),
            ("x=\"$(fails | cat)\"\nsave x", 1, ""),
            ("{ fails; save in; } | cat", 1, ""),
            ("f() { fails; save in; }\nf | cat", 1, ""),
            ("cat <<END | fails\na\nEND", 1, ""),
            ("fails | cat || save handled", 0, "[handled]"),
            ("{ fails || true; } | cat", 0, ""),
            ("if fails | cat; then save a; else save b; fi", 0, "[b]"),
            ("yes | head -n 1\nsave x", 0, "[x]"),
            ("while :; do echo; done | head -n 1\nsave x", 0, "[x]"),
            ("if seq 999999 | cat | grep -q 1; then save a; fi", 0, "[a]"),
            (
                "x=$(seq 99999)\nif echo \"$x\" | grep -q 1; then save a; fi",
                0,
                "[a]",
            ),
            ("fails | grep word", 0, ""),
            ("fails | cat | grep word", 1, ""),
            ("if ! fails | cat; then save a; fi", 0, "[a]"),
            ("set +o pipefail\nfails | cat", 0, ""),
            ("fails | cat\nsave ${PIPESTATUS[0]}", 0, "[3]"),
        ],
    );
    let said = told(&host.run("run \"fine | fails | cat\""));
    assert!(said.contains("part 2"), "{said}");
    let ran = host.run("require (not (succeeds \"cat missing | sort | grep -q x\"))");
    assert_eq!(ran.status.code(), Some(4), "{}", told(&ran));
}

#[test]
fn line_7_nothing_found_is_no_failure() {
    expect(
        &Host::new("dash"),
        &[
            ("save $(grep zzz cluster.toml | wc -l)", 0, "[0]"),
            ("pgrep no-such-name | xargs -r save", 0, ""),
            ("diff cluster.toml /dev/null | wc -l", 0, ""),
            ("n=$(grep -c zzz cluster.toml)\nsave $n", 0, "[0]"),
            ("n=\"$(sort cluster.toml | uniq | grep zzz)\"\nsave x", 0, "[x]"),
            ("n=$(pgrep no-such-name)\nsave x", 0, "[x]"),
            (
                "save $(diff cluster.toml /dev/null >/dev/null; echo on)",
                0,
                "[on]",
            ),
            ("grep zzz cluster.toml\nsave x", 0, "[x]"),
            ("fine | grep zzz\nsave x", 0, "[x]"),
            ("f() { grep zzz cluster.toml; }\nf\nsave x", 0, "[x]"),
            ("i=0\n((i++))\nsave $i", 0, "[1]"),
            ("save x\ngrep zzz cluster.toml", 1, "[x]"),
            ("grep zzz missing | wc -l", 1, ""),
            ("n=$(grep -c zzz missing)\nsave x", 1, ""),
            ("n=$(cat missing | sort | grep zzz)\nsave x", 1, ""),
            ("grep -q zzz cluster.toml\nsave x", 1, ""),
            ("fine | grep -Fq zzz\nsave x", 1, ""),
            ("test -e missing\nsave x", 1, ""),
            ("[[ -e missing ]]\nsave x", 1, ""),
            ("cmp cluster.toml /dev/null\nsave x", 1, ""),
            ("diff cluster.toml /dev/null\nsave x", 1, ""),
            ("set -e\ngrep zzz cluster.toml\nsave x", 1, ""),
        ],
    );
}

#[test]
fn line_8_what_could_not_run_is_never_a_no() {
    let host = Host::new("dash");
    // It runs only `grep` and `test`.
    host.add_program(
        "sudo",
        r#"while [ "${1#-}" != "$1" ]; do [ "$1" != -l ] || l=1; shift; done
        case ${l-}$1 in 1) echo '(root) NOPASSWD: ALL' ;; 1grep | 1test) ;; grep | test) exec "$@" ;; *) exit 1 ;; esac"#,
    );
    for trouble in [
        "missing",
        "./missing",
        "./cluster.toml",
        "dies",
        "cd missing",
        "sudo fine",
    ] {
        for frame in [
            "%",
            "! %",
            "% && true",
            "if %; then exit 1; fi",
            "% | grep -q x",
            "f() { %; }; if f; then :; fi",
        ] {
            let condition = format!("succeeds {}", quoted(&frame.replace('%', trouble)));
            let ran = host.run(&format!("require (({condition}) or not ({condition}))"));
            assert_eq!(ran.status.code(), Some(4), "{condition}: {}", told(&ran));
        }
        for frame in [
            "% || save x",
            "f() { %; }\nf || save x",
            "%\nrc=$?\nsave x",
            "y=$(%) || save x",
        ] {
            expect(&host, &[(&frame.replace('%', trouble), 0, "[x]")]);
        }
        expect(&host, &[(&format!("set +e\n{trouble}\nsave x"), 1, "")]);
    }
    expect(
        &host,
        &[
            ("if missing; then :; else save x; fi", 1, ""),
            ("cd missing && true\nsave x", 1, ""),
            ("if command -v missing; then :; else save x; fi", 0, "[x]"),
            ("if sudo test -e missing; then :; else save x; fi", 0, "[x]"),
            ("sudo grep zzz cluster.toml\nsave x", 0, "[x]"),
            ("sudo test -e missing\nsave x", 1, ""),
        ],
    );
}

#[test]
fn line_9_a_script_may_manage_its_own_statuses() {
    let codes = [
        "#!/bin/bash\nfails\nsave x",
        "set +e\nfails\nsave x",
        "fails\ntrue\nsave $?",
        "fails\nsave $?",
        "set +e\nsave x\nfails",
        "#!/bin/bash\nset -e\nfails\nsave x",
    ];
    expect_as_bash("-c", &codes);
    for code in &codes[..2] {
        let said = told(&Host::new("dash").run(&format!("run {}", quoted(code))));
        assert!(said.contains("line 2"), "{said}");
    }
}

#[test]
fn line_10_all_else_is_as_in_bash() {
    expect_as_bash(
        "-c",
        &[
            "x=\n[[ $x -lt 10 ]] && save $((010))",
            "mkdir -p a/b && cd a && cd .. && save $_ ${OLDPWD##*/}",
            "x=$( { fine\nfine; } 2>&1 )\nsave \"$x\"",
            "x=`fine | tr w W | \\`echo cat\\``\nsave $x",
            "cat <<END | tr a b >saved\na $(fine | cat)\nEND",
            "fine |\n  # a comment\n  cat \\\n  | cat >saved",
            "! fine | grep -q zzz && save x",
            "! fails | cat | grep word",
            "! fails | grep -v zzz | grep -q zzz && save x",
            "true && ! fails | grep -v zzz | grep -q word && save x",
            "( fine ) | { cat; } | (cat) >saved",
            "time fine | cat >saved",
            "fine | cat >saved & wait $!",
            "case a in a | b) fine | cat >saved ;; esac",
            "echo() { save own; }\nfine | cat\necho",
            "read -r x <<<word && cat <(fine | cat) >saved",
            "set -euo pipefail\nfails | cat || save failed",
            "trap 'save trapped' ERR\nfails\nsave x",
        ],
    );
}

#[test]
fn secret_is_in_no_argument_and_no_record() {
    let host = Host::new("dash").end_to_end();
    let secret = "Tr0ub4dor-xyz";
    host.write("secret", secret);
    let look = "cat /proc/$$/cmdline /proc/$PPID/cmdline >arguments\ncat >input";
    for (kind, code) in [
        ("secret", "P=%v sh -c 'save \"$P\"'"),
        ("secret", "export P=\"%v\"\nsave \"$P\""),
        ("string", "save %v"),
        ("string", "cat >saved <<'END'\n[%v]\nEND"),
        ("string", "ssh far save %v </dev/null"),
    ] {
        let command = quoted(&format!("{code}\n{look}")).replace("${v}", "${db_password}");
        for place in ["locally", "on a"] {
            let runbook = format!("param db_password: {kind}\n{place} < run {command} input=\"one\\n\" >\n");
            let ran = host.run_whole(&runbook, &["db_password=@secret"]);
            let saved = host.take("saved").unwrap_or_default();
            assert_eq!(saved.trim(), format!("[{secret}]"), "{runbook}{}", told(&ran));
            assert_eq!(host.take("input").as_deref(), Some("one\n"));
            let records = files_below(&host.file("state"))
                .into_iter()
                .chain([host.file("arguments")]);
            for file in records {
                let text = std::fs::read(&file).unwrap_or_default();
                assert!(
                    !String::from_utf8_lossy(&text).contains(secret),
                    "{runbook}{}",
                    file.display()
                );
            }
            assert!(!told(&ran).contains(secret), "{}", told(&ran));
        }
    }
    let findings = host.findings_of_whole("param p: secret\nlocally < run \"save $p\" >");
    assert_eq!(findings, ["secret_shown"]);
}
