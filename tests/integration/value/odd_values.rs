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

#[test]
fn unknown_program_gets_the_words_of_bash_or_the_run_says_so() {
    let host = Host::new("dash");
    for code in [
        "save $v",
        "save -x $v end",
        "nice save $v",
        "if true; then save $v; fi",
    ] {
        for value in ["a", "a-1.2", "", " a", "a\t", "1 2", "a\nb", " 9\n10"] {
            host.finish(
                Command::new("bash"),
                &["-c", &format!("v=$1; {code} && save"), "bash", value],
            );
            let in_bash = host.take("saved");
            let found = outcome(&host, value, &format!("run \"{code} && save\""));
            // `save` prints the same for no argument and an empty one.
            let is_same = host.take("saved") == in_bash && !value.is_empty();
            assert_eq!(found, if is_same { Quiet } else { Warns }, "{code} {value:?}");
        }
    }
}

/// A block, a value that passes in silence, and one that does not.
const BLOCKS: &[(&str, &str, &str, Outcome)] = &[
    (
        r#"run "[ $v -gt 90 ] && save full || save fine""#,
        " 95",
        "95%",
        Stops,
    ),
    (
        r#"if "2.tgz" is not "${v}.tgz" < run "save" >"#,
        "2",
        "2\r",
        Stops,
    ),
    (
        r#"let j = $v | json; require ("${j.a}" is not "down")"#,
        r#"{"a":"up"}"#,
        r#"{"a":{"b":"down"}}"#,
        Stops,
    ),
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
        r#"let rules = $v | json | each "allow $it;"; run "save $rules end""#,
        "[1,2]",
        "[1,[2,3]]",
        Warns,
    ),
    (r#"run "xargs save mail" input="old/$v\n""#, "a", "", Stops),
    (
        r#"let j = $v | json; require ("${j.a}" is "${j.a}")"#,
        r#"{"a":1}"#,
        r#"{"a":{"b":1}}"#,
        Quiet,
    ),
    (
        r#"let j = $v | json; require (not ("${j.a}" matches /false/))"#,
        r#"{"a":1}"#,
        r#"{"a":{"b":false}}"#,
        Stops,
    ),
    (
        r#"let all = $v | json | join ","; run "save $all""#,
        "[1,2]",
        "[true,false]",
        Warns,
    ),
    (
        r#"let tag = "--tag=$v"; if $v is not "" < run "save $tag" >"#,
        "",
        "a ",
        Warns,
    ),
    (r#"run "printf url=$v""#, "a-file", "a%20file", Warns),
    (r#"run "printf %s-%d 1 $v""#, "07", "010", Warns),
    (
        r#"run "cat" input="{\"user\": \"$v\"}\n""#,
        "O'Brien",
        r"CORP\tom",
        Warns,
    ),
    (
        r#"run "cat" input="SELECT '$v';\n""#,
        "O''Brien",
        "O'Brien",
        Warns,
    ),
    (r#"run "cat" input="data: |\n  $v\n""#, "a\n  b", "a\nb", Warns),
    (
        r#"for f in ($v | lines | sort) < note $f >"#,
        "V02.sql\nV10.sql\nW1.sql",
        "V2.sql\nV10.sql",
        Warns,
    ),
    (
        r#"for d in ($v | match "{y: int}-{m: int}") < run "save ${d.y}.${d.m}" >"#,
        "2001-11",
        "2024-05",
        Warns,
    ),
    (r#"run "test $v != master""#, "slave", " master", Stops),
    (r#"run "[[ master != $v ]]""#, "slave", "a\nmaster", Warns),
    (r#"require (succeeds "test $v != master")"#, "slave", "", Warns),
    (r#"require ($v is not "failed")"#, "fine", "", Warns),
    (r#"run "find bin ! -name $v""#, "a b", " 2", Stops),
    (r#"require (not (succeeds "ps -p $v"))"#, "4194303", "  1", Stops),
    (
        r#"require (not (succeeds "kill -0 $v"))"#,
        "4194303",
        "1 2",
        Stops,
    ),
    (r#"run "a=($v) && save \"\${a[@]}\"""#, "a", "a\nb", Warns),
    (r#"run "save --host=$v""#, "a b", "null", Warns),
    (r#"run "save $v""#, "a~/", "~/backup", Warns),
    (r#"run "echo $v >out""#, " a\nb", "", Warns),
    (r#"run "a=$v && save \"\$a\"""#, "a b\nc", "f\n\n", Warns),
    (r#"run "a=($v) && save \"\${a[0]}\"""#, "a", "a.log b.log", Warns),
    (r#"run "echo $v | cut -d' ' -f1""#, "1 a", "  1 a", Warns),
    (r#"run "[ -z $v ] || save $v""#, "", " a", Warns),
    (r#"run "sed s/1/$v/ value""#, r"a\&b", "a&b", Stops),
    (r#"run "sed 's|a/b|x'$v'|' value""#, "a/b", r"CORP\nagios", Warns),
    (r#"run "sed s/$v/1/ value""#, "a&b", " a", Warns),
    (r#"run "awk -v a=$v 1 value""#, "a&b", r"a\tb", Warns),
    (
        r#"let j = $v | json; run "A=${j.a} save""#,
        r#"{"a":"yes"}"#,
        r#"{"a":true}"#,
        Warns,
    ),
    (
        r#"let j = $v | json; run "cat" input="a=${j.a}\n""#,
        r#"{"a":1}"#,
        r#"{"a":false}"#,
        Warns,
    ),
    (
        r#"show ($v | section /^db/)"#,
        "db1\ndb2\n\nx",
        "db1\n\ndb2",
        Warns,
    ),
    (
        r#"for b in ($v | match "b-{n: int}") < run "save b-${b.n}" >"#,
        "b-0 b-107 05",
        "b-007",
        Warns,
    ),
    (
        r#"for b in ($v | match "{n: int}.sql") < run "save ${b.n}.sql" >"#,
        "100.sql",
        "01.sql",
        Warns,
    ),
    (
        r#"for d in ($v | match "{y: int}-{m: int}") < run "save ${d.y}${d.m}" >"#,
        "2001-11",
        "2024-05",
        Warns,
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
    (
        r#"for r in ($v | csv | where role is not (master)) < run "save ${r.master}" >"#,
        "role,master\nmaster,-",
        "role,master\nmaster,",
        Warns,
    ),
    (
        r#"run "mkdir -p d/a && n=\$(cat value) && find d/\$n -delete"; note $v"#,
        "a",
        "",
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
fn loop_of_the_shell_keeps_the_item_that_it_spares() {
    let host = Host::new("dash");
    for (removal, end) in [
        (r"rm \$f", ""),
        (r"mv \$f gone", ""),
        (r"find \$f -delete", ""),
        (r"echo \$f", " | xargs rm"),
    ] {
        for value in ["k2", "", " k2", "k1\nk2"] {
            ["k1", "k2"].iter().for_each(|it| host.write(it, ""));
            let block = format!(
                r#"run "set -eo pipefail; for f in k?; do if [ \$f != $v ]; then {removal}; fi; done{end}""#
            );
            assert_eq!(
                outcome(&host, value, &block),
                if value == "k2" { Quiet } else { Stops },
                "{block}"
            );
            assert!(host.file("k2").exists(), "{block} {value:?}");
        }
    }
}

#[test]
fn measured_order_is_kept_or_reported() {
    let host = Host::new("dash");
    for (value, warns) in [("a\nb", false), ("b\na", true)] {
        host.write("value", value);
        let ran = host.run_whole(
            "let l = locally < probe \"cat value\" | lines >\non $l serially < note \"$node\" >",
            &[],
        );
        assert!(ran.status.success(), "{}", told(&ran));
        assert_eq!(told(&ran).contains(" warning:"), warns, "{}", told(&ran));
    }
}

#[test]
fn error_behind_a_no_is_shown() {
    let host = Host::new("dash").end_to_end();
    for block in [
        r#"require (not (succeeds "ASK"))"#,
        r#"run "ASK || save 1""#,
        r#"run "if ASK; then save 1; fi""#,
        r#"require ((probe "ASK && echo busy || echo idle") is "idle")"#,
    ] {
        let ran = host.run(&block.replace("ASK", "expr 70000 + 1 >&2 && false"));
        assert!(
            ran.status.success() && told(&ran).contains("70001"),
            "{}",
            told(&ran)
        );
    }
}

#[test]
fn check_warns_of_a_script_that_differs_as_input() {
    let host = Host::new("dash");
    for shell in ["sh", "bash", "bash -s"] {
        for script in [
            "#!/bin/bash\nsave 1\n",
            "#!/bin/bash -e\nfalse\nsave 1\n",
            "#!/bin/bash -e\nset -e\nfalse\nsave 1\n",
            "#!/bin/bash\nsave {1,2}\n",
        ] {
            host.write("job", script);
            let [by_name, as_input] = ["chmod +x job && ./job", &format!("{shell} <job")].map(|code| {
                host.finish(Command::new("bash"), &["-c", code]);
                host.take("saved")
            });
            let findings = host.findings(&format!("run \"{shell}\" input-file=\"job\""));
            assert_eq!(findings.is_empty(), by_name == as_input, "{shell} {script}");
        }
    }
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
fn value_that_would_break_its_line_is_reported() {
    let host = Host::new("dash");
    for block in [
        r#"run "echo listen $v:80 >out""#,
        r#"run "echo listen $v:80 | tee out""#,
        r#"run "tee out" input="listen $v:80\n""#,
    ] {
        for value in ["a", "a\n", "1 2", "~/a", "", "a ", "a\n\n", "a\r\n", "a\nb"] {
            let found = outcome(&host, value, block);
            let line = host.take("out").unwrap_or_default();
            let is_broken = line.lines().count() > 1 || line.contains(" :") || line.contains('\r');
            assert_eq!(found, if is_broken { Warns } else { Quiet }, "{block} {value:?}");
        }
    }
}

#[test]
fn prompt_warns_of_a_pipe_that_chooses_a_branch() {
    let host = Host::new("dash");
    for (code, warns) in [
        ("du missing | cut -f1 || echo none", true),
        ("ls | grep -c bin; id", false),
    ] {
        host.write("typed", &format!("locally < probe \"{code}\" >\n"));
        let session = format!("{} repl <typed", env!("CARGO_BIN_EXE_quorate"));
        let ran = host.finish(Command::new("sh"), &["-c", &session]);
        assert_eq!(told(&ran).contains("check::lost_status"), warns, "{}", told(&ran));
    }
}

#[test]
fn secret_that_would_break_its_line_is_reported_and_not_shown() {
    let host = Host::new("dash");
    for (input, breaking) in [
        (r#"p=\"$p\"\n"#, "tiger\"lily"),
        (r"p='$p'\n", "tiger'"),
        (r"p: |\n  $p\n", "tiger\nlily"),
    ] {
        for secret in [breaking, "tiger$lily"] {
            host.write("secret", secret);
            let ran = host.run_with(
                "param p: secret",
                &format!("run \"cat >saved\" input=\"{input}\""),
                &["p=@secret"],
            );
            let told = told(&ran);
            assert!(ran.status.success() && !told.contains("tiger"), "{told}");
            assert_eq!(
                told.contains("note: warning:"),
                secret == breaking,
                "{input}: {told}"
            );
        }
    }
}

#[test]
fn harmless_complaint_of_one_host_hides_no_other() {
    let host = Host::new("dash").end_to_end();
    for (node, text) in [("a", "deprecated"), ("b", "corrupt"), ("c", "deprecated")] {
        host.write(node, text);
    }
    for step in ["run CODE", "require ((probe CODE) is \"word\")"] {
        let step = step.replace("CODE", "\"cat $node >&2 && false || fine\"");
        let ran = host.run_whole(&format!("on web serially < {step} >"), &[]);
        assert!(
            ran.status.success() && told(&ran).contains("corrupt"),
            "{}",
            told(&ran)
        );
    }
}

#[test]
fn text_gets_the_rules_of_its_destination_on_every_route() {
    let texts = [
        ("a=${j.a}", "1", "true", Warns),
        ("a=${j.a}", "1", r#""""#, Warns),
        ("${j.a}:80", "1", r#""1 ""#, Warns),
        ("a='${j.a}'", "1", r#""O'B""#, Warns),
        ("a: ${j.a}.", "[1]", "[1,2]", Warns),
        ("a=${j.a}", "1", r#"{"b":1}"#, Stops),
    ];
    let routes = [
        ("", "let t = TEXT\nUSE"),
        ("verb put(t: string) < USE >", "let u = TEXT\nput $u"),
        ("", "for t in ([x] | each TEXT) < USE >"),
        (
            "fact made: string < let j = locally < probe \"cat value\" | json >; TEXT >",
            "note \"${j.b}\"\nlet t = made\nUSE",
        ),
    ];
    let uses = [
        r#"run "cat" input="$t\n""#,
        r#"run "save $t""#,
        r#"run "echo $t >out""#,
    ];
    let mut cases = Vec::new();
    for (turn, route) in routes.into_iter().enumerate() {
        for (number, text) in texts.into_iter().enumerate() {
            cases.push((route, text, uses[(turn + number) % uses.len()]));
        }
        cases.push((
            route,
            ("s/1/${j.a}/", "2", r#""a&b""#, Stops),
            r#"run "sed $t value""#,
        ));
    }
    cases.push((("verb put(t: string) < USE >", "put $j.a"), texts[0], uses[1]));
    let mut wrong = Vec::new();
    let host = Host::new("dash");
    for ((head, block), (text, usual, odd, expected), step) in &cases {
        let [head, block] =
            [head, block].map(|it| it.replace("USE", step).replace("TEXT", &format!("\"{text}\"")));
        let block = format!("let j = $v | json\n{block}");
        let found =
            [usual, odd].map(|it| outcome_with(&host, &format!(r#"{{"a":{it},"b":1}}"#), &head, &block));
        if found != [Quiet, *expected] {
            wrong.push(format!("{head} {block:?} {odd}: {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn check_warns_of_an_inner_item_that_hides_the_outer() {
    let host = Host::new("dash");
    for (test, is_reported) in [
        ("it is $it", true),
        ("$it is \"${it}.bak\"", true),
        ("$it.id is $it.id", true),
        ("$it.id is $it.parent", false),
        ("it is 1", false),
    ] {
        let block =
            format!("let j = probe \"cat f\" | json\nrequire (all of $j.a have (some of $it.b have {test}))");
        assert_eq!(
            host.findings(&block).contains(&"misleading".to_owned()),
            is_reported,
            "{test}"
        );
    }
}

#[test]
fn check_tells_a_slip_from_its_neighbour() {
    let host = Host::new("dash");
    for (slip, meant) in [
        (
            r#"run "set +e\nr() { save \$?; }\nfails | sort\nr""#,
            r#"run "set +e\nr() { save; }\nfails | sort\nr""#,
        ),
        (
            r#"run "set +e\ntrap save ERR\nfails | sort\nfine""#,
            r#"run "set +e\ntrap save ERR\nfails\nfine""#,
        ),
        (r#"run "cat" input=a.sql"#, r#"run "cat" input="a.sql""#),
        (r#"let t = "a"; run "cat $t" input=t"#, r#"run "cat" input=t"#),
        (
            r#"run "cat & wait \$!" input-file=cluster.toml"#,
            r#"run "cat" input-file=cluster.toml"#,
        ),
        (
            "let w = web; show ([$w x] | count)",
            "let w = web; show ([$w $w] | count)",
        ),
        (
            r#"run "fails | sort >f & if wait \$!; then save; fi""#,
            r#"run "fails | sort >f & wait \$! || exit 1""#,
        ),
        (
            r#"run "f() { fine; } && bash -c \"\$(fine); f\"""#,
            r#"run "f() { fine; } && bash -c \"\$(declare -f f); f\"""#,
        ),
    ] {
        let found = [slip, meant].map(|it| host.findings(it));
        assert!(!found[0].is_empty() && found[1].is_empty(), "{slip}: {found:?}");
    }
}

#[test]
fn check_warns_of_exactly_the_searches_that_find_their_own_shell() {
    let host = Host::new("dash");
    let inventory = host.take("cluster.toml").expect("the host has one");
    host.write(
        "cluster.toml",
        &format!("{inventory}environment.APP_HOME = \"/opt/zebrafish\"\n"),
    );
    for pattern in [
        "[z]ebrafish",
        "[z]ebrafinch",
        "[z]ebrafish.*okapi",
        "[o]kapi|[z]ebrafish",
        "^zebrafish",
    ] {
        for search in [
            "pgrep -f 'X'",
            "ps axww | grep -E 'X'",
            "ps axww | awk '/X/ { n++ } END { exit !n }'",
        ] {
            let runbook = format!(
                "on a < run \"{} >/dev/null && save\" >",
                search.replace('X', pattern)
            );
            let is_reported = host
                .findings_of_whole(&runbook)
                .contains(&"misleading".to_owned());
            host.run_whole(&runbook, &[]);
            assert_eq!(is_reported, host.take("saved").is_some(), "{runbook}");
        }
    }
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
fn only_the_misleading_twin_draws_a_warning() {
    let host = Host::new("dash");
    for (runbook, misleading, fine) in [
        (
            "locally < run \"#!%\\ntrue\" >",
            "/usr/bin/env python3",
            "/usr/bin/env bash",
        ),
        ("locally < run \"#!%\\ntrue\" >", "/bin/zsh", "/bin/sh - # hi"),
        (
            "let u = \"%\"; locally < run \"sed -i 's|a|'$u'|' f\" >",
            "x?a=1&b=2",
            "#&",
        ),
        (
            "param c: command = \"fine %\"; locally < run \"sudo $c\" >",
            ">>log",
            "'a>b' >/dev/null 2>&1",
        ),
        ("locally < run \"umask % && ulimit -c %\" >", "0", ""),
        (
            r#"verb s(u: string) < run "sed -i s/X/$u/ f" >; locally < s "%" >"#,
            "R&D",
            "RD",
        ),
        (
            r#"let v = "R&D"; locally < run "u=$v && sed -i \"s/%/\" f" >"#,
            r"X/\$u",
            r"\$u/X",
        ),
        (
            r#"param d: path = /tmp/%; locally < require (succeeds "test -d $d && pgrep -f '[m]yappd'") >"#,
            "myappd",
            "other",
        ),
        (
            r#"param dry: bool = %; locally < run "./deploy $dry" >"#,
            "true",
            "yes",
        ),
        (
            r#"param dry: bool = %; locally < run "./deploy --dry=$dry" >"#,
            "false",
            "no",
        ),
        (
            r#"param dry: bool = yes; locally < run "bash -s $dry" input="[ \$1 = % ]\n" >"#,
            "true",
            "yes",
        ),
        (
            r#"param dry: bool = yes; locally < run "[ x$dry = x% ]" >"#,
            "true",
            "yes",
        ),
        (
            r#"param t: %; locally < run "save ${t}s" >"#,
            "duration = 2m",
            "int = 2",
        ),
        (
            r#"param t: size = 2GB; locally < run "cat" input="max ${t}%\n" >"#,
            "M",
            ";",
        ),
        (
            r#"let d = 45s %; locally < run "echo timeout client $d >>out" >"#,
            "* 2",
            "",
        ),
        (
            r#"param k: string = "%"; locally < run "case a in $k) save;; esac" >"#,
            "a|b",
            "a",
        ),
        (
            r#"param d: string = "%"; locally < run "save y/{$d,tmp}" >"#,
            "a,b",
            "a",
        ),
        (r#"locally < run "cat >>out" input="a=1%" >"#, "", "\\n"),
        (
            r#"locally < run "tee -a out" input=% >"#,
            r#""a=1""#,
            r#"("a=1")"#,
        ),
        (r#"locally < run "DRY=1 sudo % ./purge" >"#, "-u app", "-u app -E"),
        (r#"locally < run "%=C sudo ./purge -E" >"#, "DRY", "LC_ALL"),
        (
            r#"locally < run "export DRY=1 && cd d && sudo % ./purge" >"#,
            "",
            "--preserve-env=DRY",
        ),
        (
            r#"locally < run "export DRY=1 && % ./plan && sudo ./purge" >"#,
            "sudo",
            "",
        ),
        (
            r#"param c: command = "%"; locally < run "fine | $c >out" >"#,
            "",
            "cat",
        ),
        (
            r#"param c: command = "%"; locally < require (succeeds $c) >"#,
            "",
            "true",
        ),
        (
            r#"param c: command = ""; locally < if "%" is not "" < require (succeeds "$c") > >"#,
            "$cluster",
            "$c",
        ),
        (
            r#"verb r(c: command) < run "sudo $c" >; locally < r "touch a %" >"#,
            "& touch b",
            "2>&1",
        ),
        (
            r#"verb r(c: command) < run "timeout 5 $c >out" >; locally < r "fine %" >"#,
            "&",
            "x",
        ),
        (
            r#"verb r(c: command) < run "$c <in" >; locally < r "sort %" >"#,
            "| uniq",
            "-u",
        ),
        (
            r#"verb r(c: command) < run "docker exec % $c" >; locally < r "ls -l" >"#,
            "db certbot --pre-hook",
            "db",
        ),
        (
            r#"locally < run "export PW=x && sudo pg_dump | % >out" >"#,
            "gzip",
            "psql",
        ),
        (
            r#"locally < run "%=1 sudo sh -c 'echo \$TERMS >out'" >"#,
            "TERMS",
            "TERM",
        ),
        (
            r#"let n = 'a%b'; locally < run "cat >out" input="{\"k\": \"$n\"}" >"#,
            "\"",
            "\\\"",
        ),
        (
            r#"let v = "%"; locally < run "[[ 10.0.101.5 =~ $v ]]" >"#,
            "10.0.1.1",
            "10",
        ),
        (
            r#"verb r(c: command) < run "> out $c" >; locally < r "fine %" >"#,
            "&& fine",
            "x",
        ),
        ("let n = 5; for p in [%] < show $p >", "$n + 1", "($n + 1)"),
        (
            r#"locally < run "fine" output-file="r.txt"; run "save %"; run "fine" output-file="r.txt"; run "gzip r.txt" >"#,
            "x",
            "r.txt",
        ),
    ] {
        let is_clean = [misleading, fine].map(|it| {
            let runbook = runbook.replace('%', it);
            let (findings, checked) = (host.findings_of_whole(&runbook), host.check(&runbook));
            assert!(checked.status.success(), "{}", told(&checked));
            findings.is_empty()
        });
        assert_eq!(is_clean, [false, true], "{runbook}");
    }
}

#[test]
fn only_the_misleading_twin_draws_a_note() {
    let host = Host::new("dash");
    for (block, misleading, fine) in [
        (
            r#"let v = probe "echo 'a%b'"; run "echo $v | cut -d' ' -f2""#,
            "  ",
            " ",
        ),
        (
            r#"let v = probe "echo %"; run "set -- $v && save \$1""#,
            "a b",
            "a",
        ),
        (r#"let v = probe "echo 9% d"; run "printf $v""#, "%", ""),
        (
            r#"let v = probe "seq %" | lines; run "save --exclude $v .""#,
            "2",
            "1",
        ),
        (
            r#"let v = probe "seq %" | lines; run "grep -qs $v /etc/passwd""#,
            "2",
            "1",
        ),
        (
            r#"require (not ((probe "cat %" ok=[0 1]) matches /ERR/))"#,
            "missing",
            "/dev/null",
        ),
        (
            r#"run "touch r1.x"; let n = probe "echo 'r%'"; on a < fetch "${n}.*" to "got" >"#,
            "[1]",
            "1",
        ),
        (
            r#"let v = probe "echo %"; run "save [$v]""#,
            "db-primary",
            "0-9a-f",
        ),
        (r#"run "fine %" output-file="out""#, ">&2", "2>&1"),
        (
            r#"let v = probe "echo '%'"; run "u=$v && echo X | sed \"s/X/\$u/\"""#,
            "R&D",
            "RD",
        ),
        (
            r#"let d = probe "echo %"; run "fine $d && pgrep -f '[m]yappd'" ok=[0 1]"#,
            "myappd",
            "other",
        ),
    ] {
        let notes =
            [misleading, fine].map(|it| told(&host.run(&block.replace('%', it))).matches("note:").count());
        assert_eq!(notes, [1, 0], "{block}");
    }
}

#[test]
fn value_that_its_own_search_finds_draws_a_warning() {
    let host = Host::new("dash");
    // No other test's command line has this name.
    let name = format!("zq{}", std::process::id());
    for pattern in ["[x]NAME", "[x]NAME.*pgrep", "[n]othing-else|[x]NAME", "[x]NAMEs?"] {
        let pattern = pattern.replace("NAME", &name);
        for value in [format!("/srv/x{name}/log"), format!("/srv/{name}")] {
            let block = format!(r#"run "fine $v && pgrep -f '{pattern}' >found || true""#);
            let warns = outcome(&host, &value, &block) == Warns;
            assert_eq!(
                warns,
                host.take("found") != Some(String::new()),
                "{pattern} {value}"
            );
        }
    }
}

#[test]
fn written_value_draws_the_warning_of_a_measured_one() {
    let head = r#"verb put(n: string) < run "cat >out" input="{\"k\": \"$n\"}" >"#;
    let host = Host::new("dash");
    for (block, expected) in [
        (r#"put 'a"b'"#, Warns),
        ("put ab", Quiet),
        ("for name in ([V10 V2] | sort) < put $name >", Warns),
    ] {
        let block = format!("put $v; {block}");
        assert_eq!(outcome_with(&host, "x", head, &block), expected, "{block}");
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
