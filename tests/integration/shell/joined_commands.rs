//! A script gives the result of a run for a command that is put together from others.

use crate::local_host::{Host, Way, quoted, told};

const INNER: [&str; 9] = [
    "save %v",
    "ls missing-%v &>/dev/null",
    "save {a,b}%v",
    "[[ %v == x* ]]",
    "missing %v | grep -q x",
    "fine <missing/%v",
    "cd missing%v && fine",
    "fails %v | cat",
    "save {1..2}",
];

const OUTER: [&str; 5] = [
    "cd . && $c",
    "nice $c",
    "$c || save other",
    "! $c",
    "$c && $c && [[ -d . ]]",
];

/// Definitions with OUTER, and their call with INNER.
const ROUTES: [(&str, &str); 5] = [
    ("verb ask(c: command) < require (succeeds OUTER) >", "ask INNER"),
    (
        "guard passes(c: command) < check succeeds OUTER >",
        "require passes INNER",
    ),
    (
        "fact works(c: command): bool < succeeds OUTER >\nverb ask(c: command) < require (works($c)) >",
        "ask INNER",
    ),
    (
        "verb ask(all: command...) < for c in $all < run OUTER > >",
        "ask all=[\"fine\" INNER]",
    ),
    (
        "verb last(d: command) < run \"true && $d\" >\nverb ask(c: command) < last OUTER >",
        "ask INNER",
    ),
];

#[test]
fn inner_command_keeps_its_shell_and_checks() {
    let hosts = [Way::Run, Way::Script].map(|way| Host::new("dash", way));
    for (number, inner) in INNER.iter().enumerate() {
        for (turn, (head, call)) in ROUTES.iter().enumerate() {
            let outer = OUTER[(number + turn) % OUTER.len()];
            let head = head.replace("OUTER", &format!("\"{outer}\""));
            // The first call has another command, so that the second cannot share its code.
            let first = call.replace(
                "INNER",
                if outer.starts_with('!') {
                    "\"false $v\""
                } else {
                    "\"fine $v\""
                },
            );
            let call = call.replace("INNER", &quoted(inner));
            let block = format!("let v = probe \"echo \\\"x y\\\"\"\n{first}\n{call}");
            let [run, script] = hosts.each_ref().map(|host| {
                let ran = host.run_with(&head, &block, &[]);
                assert_ne!(ran.status.code(), Some(3), "{}", told(&ran));
                ((ran.status.code(), host.take("saved")), told(&ran))
            });
            assert_eq!(script.0, run.0, "{head}\n{block}\n{}\n{}", run.1, script.1);
        }
    }
}

#[test]
fn parameter_gets_the_shell_that_its_value_needs() {
    let most_pids = std::fs::read_to_string("/proc/sys/kernel/pid_max").expect("Linux has it");
    let (path, most_pids) = (
        "path = \"/proc/sys/kernel/pid_max\"",
        format!("[{}]", most_pids.trim()),
    );
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port is free");
    let port = listener.local_addr().expect("it is bound").port();
    let port = format!("string = \"/dev/tcp/127.0.0.1/{port}\"");
    for (name, host) in Host::all() {
        for (parameter, code, saved) in [
            ("command = \"save {a,b}\"", "cd . && %v", "[a][b]"),
            (path, "read -r n <%v && save $n", &most_pids),
            (
                path,
                "f=%v && while read -r n; do save $n || exit; done <\"$f\"",
                &most_pids,
            ),
            (&port, "if echo >%v; then save open; fi", "[open]"),
        ] {
            let ran = host.run_with(
                &format!("param v: {parameter}"),
                &format!("run {}", quoted(code)),
                &[],
            );
            assert_eq!(
                host.take("saved").as_deref(),
                Some(saved),
                "{name} {code}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn refusal_of_sudo_in_a_value_is_no_answer() {
    for (name, host) in Host::all() {
        host.replace_program("sudo", "false");
        for kind in ["string", "command", "string..."] {
            let ran = host.run_with(
                &format!("param v: {kind} = \"sudo\""),
                "run \"if $v fine; then save yes; else save no; fi\"",
                &[],
            );
            assert_eq!(
                (ran.status.code(), host.take("saved")),
                (Some(1), None),
                "{name} {kind}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn script_reports_a_command_without_its_checks() {
    let host = Host::new("dash", Way::Script);
    for code in [
        "fails %v | cat",
        "[[ -d . ]] && fails %v",
        "set +e\nfine %v\nfails",
    ] {
        for step in ["run CODE", "require (succeeds CODE)"] {
            let ran = host.run_with(
                "param v: string = \"a\"",
                &step.replace("CODE", &quoted(code)),
                &["v=a\nsave b"],
            );
            assert!(
                told(&ran).contains("fails") && !told(&ran).contains("_q"),
                "{}",
                told(&ran)
            );
            assert_eq!((ran.status.success(), host.take("saved")), (false, None));
        }
    }
}

#[test]
fn script_takes_many_commands_and_values() {
    let host = Host::new("dash", Way::Script);
    host.replace_program("awk", "mawk");
    let names = ["a", "b", "c", "d", "e", "f"];
    let head = names
        .map(|it| format!("param {it}: command = \"save {{{it},}}\"\n"))
        .concat()
        + "param v: string = \"\"\n\
           verb both(a: command, b: command) < run \"$a && $b\" >\n\
           verb twice(a: command, b: command) < both \"$a && $b\" \"nice $b\" >\n\
           verb differ(a: command, b: command) < if $a is not $b < run $a > >\n\
           guard lists(all: command...) < check ($all | first) is ($all | last) >";
    for (block, saved) in [
        (
            "run \"$a && $b && $c && $d && $e && $f\"".to_owned(),
            "[a][b][c][d][e][f]".to_owned(),
        ),
        ("twice \"$a 1\" $c".to_owned(), "[a][1][c][c]".to_owned()),
        (
            format!("run \"set -e{}\"", "\\n$a $v".repeat(200)),
            "[a][]".repeat(200),
        ),
        (
            "differ \"save $v | cat\" \"save '' | cat\"".to_owned(),
            String::new(),
        ),
        (
            format!("require lists all=[{}]", "\"fine | cat\" ".repeat(200)),
            String::new(),
        ),
    ] {
        let ran = host.run_with(&head, &block, &[]);
        assert_eq!(
            (ran.status.code(), host.take("saved").unwrap_or_default()),
            (Some(0), saved),
            "{}",
            told(&ran)
        );
        assert!(host.take("script").is_some_and(|it| it.len() < 400_000));
    }
}

#[test]
fn check_warns_of_an_argument_that_only_the_last_step_gets() {
    let host = Host::new("dash", Way::Run);
    for (code, count) in [("fine && save", 1), ("cd bin && save", 0), ("save", 0)] {
        let runbook =
            format!("verb preview(c: command) < run \"$c --dry-run\" >\non a < preview \"{code}\" >");
        assert_eq!(host.findings_of_whole(&runbook).len(), count, "{code}");
    }
}

#[test]
fn function_with_a_computed_name_keeps_its_set_e() {
    for (name, host) in Host::all() {
        for call in ["do_$s", "\"do_${s}\"", "do_$(echo $s)", "do_%v", "%v"] {
            let code = format!(
                "set +e\ns=%v\nweb() ( set -e; fails; save on )\ndo_web() {{ web; }}\n{call}\nsave end"
            );
            let ran = host.run_with(
                "param v: string = \"web\"",
                &format!("run {}", quoted(&code)),
                &[],
            );
            assert_eq!(
                host.take("saved").as_deref(),
                Some("[end]"),
                "{name} {call}: {}",
                told(&ran)
            );
        }
    }
}

/// A value, and a command whose checks or shell depend on it.
const DECIDING: [(&str, &str); 7] = [
    ("grep", "! %v -q a missing"),
    ("/bin/grep", "! nice %v -q a missing"),
    ("grep", "fails | %v -q word"),
    ("-gt", "x= && if [ \"$x\" %v 1 ]; then save yes; else save no; fi"),
    ("cd", "%v missing\nsave after"),
    ("printf", "%v '\\x41' >saved"),
    (
        "/proc/sys/kernel",
        "d=$PWD && cd %v && read -r n <pid_max && cd \"$d\" && save $n",
    ),
];

#[test]
fn value_gets_the_checks_of_the_written_word() {
    let [run, script] = [Way::Run, Way::Script].map(|way| Host::new("dash", way));
    for (value, code) in DECIDING {
        let written = run.run(&format!("run {}", quoted(&code.replace("%v", value))));
        let expected = (written.status.code(), run.take("saved"));
        let routes = [
            "param v: string = VALUE; locally < STEP >",
            "param p: string = VALUE; verb go(v: string) < STEP >; locally < go $p >",
            "locally < for v in [VALUE] < STEP > >",
        ];
        for route in routes.iter().take(if value.starts_with("/proc") { 1 } else { 3 }) {
            let runbook = route
                .replace("VALUE", &quoted(value))
                .replace("STEP", &format!("run {}", quoted(code)));
            let ran = script.run_whole(&runbook, &[]);
            assert_eq!(
                (ran.status.code(), script.take("saved")),
                expected,
                "{runbook}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn script_warns_of_a_program_that_it_did_not_foresee() {
    let host = Host::new("dash", Way::Script);
    for (default, given, warns) in [
        ("grep", "grep", false),
        ("grep", "true", false),
        ("true", "grep", true),
    ] {
        let head = format!("param v: string = \"{default}\"");
        let ran = host.run_with(&head, "run \"$v -q name cluster.toml\"", &[&format!("v={given}")]);
        assert_eq!(
            (ran.status.code(), !ran.stderr.is_empty()),
            (Some(0), warns),
            "{}",
            told(&ran)
        );
    }
}

#[test]
fn all_defaults_together_have_a_variant() {
    let names = ["a", "b", "c", "d", "e"];
    let head = String::from_iter(names.map(|it| format!("param {it}: string = \"-eq\"\n")));
    let tests = String::from_iter(names.map(|it| format!("[ 1 ${it} 1 ] && ")));
    let ran = Host::new("dash", Way::Script).run_with(
        &format!("{head}param p: string = \"grep\""),
        &format!("run \"{tests}! $p -q x missing\""),
        &[],
    );
    assert_eq!(ran.status.code(), Some(1), "{}", told(&ran));
}

#[test]
fn variants_stay_few_and_hold_no_secret() {
    let host = Host::new("dash", Way::Script);
    let [short, long] = [1, 20].map(|uses| {
        let head = "param p: string = \"grep\"; param c: command = \"! grep -q x missing\"";
        let step = format!("run \"{}$c\"", "$p -q name cluster.toml && ".repeat(uses));
        let ran = host.run_with(head, &step, &["p=true"]);
        assert_eq!(ran.status.code(), Some(1), "{}", told(&ran));
        host.take("script").expect("it was written").len()
    });
    assert!(long < 2 * short, "{short} {long}");

    let inventory = host.take("cluster.toml").expect("it was written");
    let secrets = "variables.db_password = \"S3CR3Tpw99\"\nvariables.tool = \"/opt/S3CR3Tpw99/grep\"\n";
    host.write("cluster.toml", &format!("{secrets}{inventory}"));
    host.run_whole("on a < run \"$tool x\" >", &[]);
    assert!(!host.take("script").expect("it was written").contains("S3CR3T"));
}
