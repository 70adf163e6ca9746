//! A command that is put together from others keeps its shell and its checks.

use crate::local_host::{Host, quoted, told};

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
fn run_reports_a_command_without_its_checks() {
    let host = Host::new("dash").end_to_end();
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
fn run_takes_many_commands_and_values() {
    let host = Host::new("dash");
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
    let host = Host::new("dash");
    for (value, code) in DECIDING {
        let written = host.run(&format!("run {}", quoted(&code.replace("%v", value))));
        let expected = (written.status.code(), host.take("saved"));
        let routes = [
            "param v: string = VALUE; locally < STEP >",
            "param p: string = VALUE; verb go(v: string) < STEP >; locally < go $p >",
            "locally < for v in [VALUE] < STEP > >",
        ];
        for route in routes.iter().take(if value.starts_with("/proc") { 1 } else { 3 }) {
            let runbook = route
                .replace("VALUE", &quoted(value))
                .replace("STEP", &format!("run {}", quoted(code)));
            let ran = host.run_whole(&runbook, &[]);
            assert_eq!(
                (ran.status.code(), host.take("saved")),
                expected,
                "{runbook}: {}",
                told(&ran)
            );
        }
    }
}
