//! Failures that end with status 0: in a handler that loses the status, or as a mere message.

use std::process::Command;

use crate::local_host::{Host, quoted, told};
use crate::support::program;

const FRAMES: [&str; 10] = [
    "fails || { HANDLER; }",
    "if ! fails; then HANDLER; fi",
    "if fails; then :; else HANDLER; fi",
    "set +e; fails; if [ $? -ne 0 ]; then HANDLER; fi",
    "die() { HANDLER; }; for n in 1 2; do fails || die; done",
    "die() { HANDLER; }; main() { if ! fails; then die; fi; }; main",
    "trap 'HANDLER' EXIT; fails",
    "tidy() { HANDLER; }; trap tidy EXIT; fails",
    "trap 'HANDLER' ERR; fails",
    "tidy() { HANDLER; }; trap tidy ERR; fails",
];

const HANDLERS: [&str; 12] = [
    "echo failed; exit $2",
    "echo failed && exit",
    "rm -f lock; rc=$?; exit $rc",
    "echo failed; exit ${?}",
    "exit",
    "exit $?",
    "echo failed >&2; exit",
    "echo failed; exit 1",
    "rm -f lock; exit $?",
    "rm -f lock; exit",
    "rc=$?; echo failed; exit $rc",
    "echo failed; rc=$?; exit $rc",
];

#[test]
fn check_warns_of_exactly_the_handlers_that_hide_their_failure() {
    let host = Host::new("bash");
    let mut wrong = Vec::new();
    for code in FRAMES
        .map(|frame| HANDLERS.map(|it| frame.replace("HANDLER", it)))
        .concat()
    {
        let code = format!("set -e; {code}");
        let is_hidden = host.finish(Command::new("bash"), &["-c", &code]).status.success();
        let checked = host.check(&format!("on a < run {} >", quoted(&code)));
        if told(&checked).contains("check::lost_status") != is_hidden {
            wrong.push((code, is_hidden));
        }
    }
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn answer_on_standard_error_is_shown() {
    for (block, is_shown) in [
        ("if (probe ASK) matches /7/ < note \"old\" >", true),
        ("let v = probe ASK; note \"$v\"", true),
        ("let v = run ASK; note \"$v\"", true),
        ("require (succeeds ASK)", false),
    ] {
        let block = block.replace("ASK", "\"expr 70000 + 1 >&2\"");
        let ran = Host::new("dash").end_to_end().run(&block);
        assert!(ran.status.success(), "{}", told(&ran));
        assert_eq!(told(&ran).contains("70001"), is_shown, "{block}");
    }
}

#[test]
fn check_warns_of_exactly_the_pipes_that_cut_a_change_short() {
    let readers = [
        "head -1",
        "grep -q 1",
        "grep -m1 1",
        "grep 1 | head -n 2",
        "sed 2q",
        "awk '/1/ { exit }'",
        "while read -r n; do break; done",
        "tail -n +2 | head -1",
        "grep -c 1",
        "sed -n 1p",
        "awk 'END { exit !NR }'",
        "tail -5 | head -1",
        "sort | grep -q 1",
    ];
    let host = Host::new("bash");
    let mut wrong = Vec::new();
    for writer in [
        "seq 200000 | tee log",
        "./work",
        "{ seq 200000 && echo 200000 >log; }",
    ] {
        for reader in readers {
            let code = format!("{writer} | {reader}");
            host.write("work", "seq 200000 && echo 200000 >log");
            let trial = format!("chmod +x work; rm -f log; {code}; grep -q 200000 log");
            let is_cut = !host
                .finish(Command::new("bash"), &["-c", &trial])
                .status
                .success();
            let checked = host.check(&format!("on a < run {} >", quoted(&code)));
            if told(&checked).contains("check::misleading") != is_cut {
                wrong.push((code, is_cut));
            }
        }
    }
    assert_eq!(wrong, []);
}

#[test]
fn output_that_is_still_open_passes_no_guard() {
    let host = Host::new("dash");
    // The child holds the output until the test lets it go.
    host.write("report", "echo fine; { cat gate; echo FAILED; } &");
    host.finish(Command::new("mkfifo"), &["gate"]);
    for (block, passes) in [
        (r#"require (not ((probe "sh report") matches /FAILED/))"#, false),
        (
            r#"let o = probe "sh report"; require (not ($o matches /FAILED/))"#,
            false,
        ),
        (
            r#"let o = run "sh report"; require (not ($o matches /FAILED/))"#,
            false,
        ),
        (
            r#"if (probe "sh report" | lines | count) more than 1 < fail "no" >"#,
            false,
        ),
        (r#"let o = run "sh report start"; require ($o is "fine")"#, true),
        (r#"require (succeeds "sh report")"#, true),
        (
            r#"on a < require (not ((probe "sh report") matches /FAILED/)) >"#,
            false,
        ),
        (
            r#"on a < require ((probe "sh report >/dev/null && echo x") is "x") >"#,
            true,
        ),
        (r#"run "sh report"; require ((probe "echo x") is "x")"#, true),
    ] {
        let ended = host.run_with("", &format!("{block}; run \"save x\""), &[]);
        host.finish(Command::new("sh"), &["-c", ": <>gate"]);
        assert_eq!(host.take("saved").is_some(), passes, "{block}: {}", told(&ended));
    }
}

#[test]
fn bad_data_stops_a_command_that_good_data_passes() {
    let words = [" null", " ", "not-found", "1,234", "-0500"];
    let cases: [(&str, &str, &[&str]); 32] = [
        ("r() { o=$(timeout 5 \"${@}\"); }\nr rm -rf old/$v", "x", &[""]),
        ("W=env\nnice $W rm -rf old/$v", "x", &[""]),
        (
            "f() { rm -rf old/$1; }\nexport -f -- f 2>/dev/null\nbash -c \"f $v\"",
            "x",
            &[""],
        ),
        ("f() { rm -rf old/$1; }\nexport -f f\nf \"$v\"", "x", &[""]),
        (
            "f() { for ((i = 0; i < $1; i++)); do fine; done; }\nexport -f f\nbash -ec \"f $v\"",
            "2",
            &["null"],
        ),
        (
            "f() { for ((i = 0; i < $1; i++)); do fine; done; }\nbash -ec \"$(declare -f f); f $v\"",
            "2",
            &["null"],
        ),
        (
            "step() { shift; \"$@\" || true; }\nf() { if $v; then exit 1; fi; }\nstep f true\nf",
            "false",
            &["missing"],
        ),
        ("log() { echo \"$@\"; }\nlog rm -rf old/$v", "", &[]),
        (
            "eval 'sudo() { \"$@\"; }'\nif sudo test -e $v; then exit 1; fi",
            "none",
            &["."],
        ),
        ("WRAP=env\n$WRAP rm -rf old/$v", "x", &[""]),
        ("RM=rm\n$RM -rf old/$v", "x", &[""]),
        ("step() { \"$@\"; }\nstep rm -rf old/$v", "x", &[""]),
        ("a=($v)\n((a[0] < 10)) || exit 1", "7", &["null"]),
        ("a=($v)\n((${#a[0]} + 10#${a[0]} < 20)) || exit 1", "08", &[]),
        (
            "i=word\nfor ((i = 0; i < v; i++)); do fine; done",
            "2",
            &["null", "010"],
        ),
        ("for ((i = 0; i < v; i++)); do fine; done | sort", "2", &["null"]),
        (
            "for ((i = 0; i < v; i++)); do for ((j = 0; j < i; j++)); do fine; done; done >log",
            "2",
            &["null"],
        ),
        (
            "has() { grep -q x $1; }\nhas $v || :\nif has /dev/null; then exit 1; fi",
            "none",
            &[],
        ),
        (
            "has() { grep -q x $v; }\nif has 2>/dev/null; then exit 1; fi",
            "none",
            &[],
        ),
        (
            "if { grep -q x $v || false; } 2>/dev/null; then exit 1; fi",
            "none",
            &[],
        ),
        ("((v -= 022))", "0666", &["null"]),
        ("[[ $v -lt 1000 ]] || exit 1", " 5 ", &words),
        ("((v < 1000)) || exit 1", "-5", &words),
        ("if [ $v -gt 90 ] || [ -e stop ]; then exit 1; fi", "5", &["95%"]),
        (
            "if grep -q ERR $v || [ -e stop ]; then exit 1; fi",
            "cluster.toml",
            &["none"],
        ),
        (
            "if found=$(grep ERR $v); then exit 1; fi",
            "cluster.toml",
            &["none"],
        ),
        (
            "bad() { grep -q ERR $v; }\nif bad; then exit 1; fi",
            "cluster.toml",
            &["none"],
        ),
        ("a=($v)\nn=$((a[0] + 1))", "7", &["08", "1.5"]),
        ("n=${v:0:-4}", "a.log", &["a"]),
        ("cat <<Z\n$((v + 1))\nZ", "7", &["010", "null"]),
        ("p=old/$v\nrm -rf \"$p\"", "x/", &[""]),
        ("a=($v)\nrm -rf old/${a[0]}", "x", &[""]),
    ];
    for (name, host) in Host::all() {
        for (code, good, bad) in cases {
            for value in bad.iter().chain([&good]) {
                let code = format!("set -e\nv='{value}'\n{code}\nsave x");
                let ended = host.run_with("", &format!("run {}", quoted(&code)), &[]);
                let outcome = [ended.status.success(), host.take("saved").is_some()];
                assert_eq!(outcome, [*value == good; 2], "{name}: {code}");
            }
        }
    }
}

#[test]
fn check_warns_of_exactly_the_saved_statuses_that_are_lost() {
    let host = Host::new("bash");
    host.write("list", "fails\nfine\n");
    for frame in [
        "for c in fails fine; do TURN; done",
        "while read c; do TURN; done <list",
        "cat list | while read c; do TURN; done",
    ] {
        for turn in [
            "$c; rc=$?",
            "$c || rc=1",
            "$c; rc=$((rc + $?))",
            "$c; rc=$?; [ $rc = 0 ] || break",
        ] {
            let code = format!(
                "set +e -o pipefail\nrc=0\n{}\nexit $rc",
                frame.replace("TURN", turn)
            );
            let is_lost = host.finish(Command::new("bash"), &["-c", &code]).status.success();
            let checked = host.check(&format!("on a < run {} >", quoted(&code)));
            assert_eq!(told(&checked).contains("check::lost_status"), is_lost, "{code}");
        }
    }
}

/// The functions have no pipe of their own, so that a regression cannot fork without end.
#[test]
fn checks_call_no_function_of_the_command() {
    for (name, host) in Host::all() {
        for function in ["echo", "printf", "kill", "read", "cat"] {
            let definition = format!("{function}() {{ save \"$@\" && false; }}");
            host.write("library", &definition);
            for start in [&definition, ". ./library"] {
                let code = format!(
                    "{start}\nfine | sort\nfails\nseq 2 | sort | grep -q 1 && save x\nfine $(missing)"
                );
                let ended = host.run_with("", &format!("run {}", quoted(&code)), &[]);
                assert!(!ended.status.success(), "{name}: {code}");
                assert_eq!(host.take("saved").as_deref(), Some("[x]"), "{name}: {code}");
            }
        }
    }
}

#[test]
fn failed_expansion_ends_a_command_that_changes_its_syntax() {
    let host = Host::new("dash");
    let definition = "shopt -s expand_aliases; alias keep='save x'";
    host.write("library", definition);
    for change in [
        definition,
        "source ./library\n ",
        ". ./library # settings",
        "[ ! -f library ] || . ./library;\n\n# next",
        "eval \"$(cat library | cat)\" && fine | sort ",
        "load() {\n. ./library\n}\nload",
        ". /dev/stdin <<Z\n. ./library\nZ",
    ] {
        for frame in [
            "CUT\nCHANGE\nkeep",
            "CHANGE\nCUT\nkeep",
            "CHANGE\n{\nCUT\nkeep\n}",
        ] {
            for (value, passes) in [("a.log", true), ("a", false)] {
                let lines = frame.replace("CUT", "n=${v:0:-4}").replace("CHANGE", change);
                let code = format!("set -e\nv={value}\n{lines}");
                let ended = host.run_with("", &format!("run {}", quoted(&code)), &[]);
                let outcome = [ended.status.success(), host.take("saved").is_some()];
                assert_eq!(outcome, [passes; 2], "{code}: {}", told(&ended));
            }
        }
    }
}

#[test]
fn check_warns_of_statuses_lost_in_blocks_and_helpers() {
    let host = Host::new("bash");
    for pair in [
        ["{\necho a\n} >conf\nreload", "set -e\n{\necho a\n} >conf\nreload"],
        [
            "for h in a b; do echo $h; done >conf\nreload",
            "for h in a b; do echo $h; done >/dev/null\nreload",
        ],
        [
            "show() { echo a; }\nshow >conf\nreload",
            "show() { echo a; }\nshow\nreload",
        ],
        ["echo a >/dev/shm/conf\nreload", "echo a >/dev/stderr\nreload"],
        [
            "set -e\nstep() { \"$@\" || exit 1; }\nsave() {\ndump\necho ok\n}\nstep save",
            "set -e\nstep() { \"$@\"; }\nsave() {\ndump\necho ok\n}\nstep save",
        ],
        [
            "set -e\napp() { sudo bash -c \"$1\"; }\napp \"dump | gzip >f\"",
            "set -e\napp() { sudo bash -c \"$1\"; }\napp \"dump >f\"",
        ],
        [
            "set -eo pipefail\nsave() { dump | gzip >f; }\nexport -f save\nbash -c save",
            "set -e\nsave() { set -o pipefail; dump | gzip >f; }\nexport -f save\nbash -c save",
        ],
        [
            "set -e\nend() {\nlocal rc\nrc=$?\nexit $rc\n}\ntrap end EXIT\ndump",
            "set -e\nend() {\nlocal rc=$?\nexit $rc\n}\ntrap end EXIT\ndump",
        ],
        [
            "dump\nrc=$?\nsend\nrc=$?\nexit $rc",
            "dump\nrc=$?\nsend\nrc=$((rc + $?))\nexit $rc",
        ],
        ["dump\nsend\nrc=$?\nexit $rc", "dump\nrc=$?\nrm lock\nexit $rc"],
        ["dump\nrc=$?\nsend", "dump\nrc=$?\nsend $rc"],
        [
            "dump | gzip >f\necho done\nexit ${PIPESTATUS[0]}",
            "dump | gzip >f\nexit ${PIPESTATUS[0]}",
        ],
    ] {
        let warned = pair.map(|code| {
            let checked = host.check(&format!("on a < run {} >", quoted(code)));
            assert!(checked.status.success(), "{}", told(&checked));
            told(&checked).contains("check::lost_status")
        });
        assert_eq!(warned, [true, false], "{pair:?}");
    }
}

#[test]
fn check_warns_of_a_status_lost_in_any_shell_that_reads_its_input() {
    let host = Host::new("bash");
    let shells = "sudo -iu app,sudo -su app,sudo --login --user=app,runuser -l app,chroot /,newgrp adm,bash /dev/stdin";
    for shell in shells.split(',') {
        let warned = ["", "set -e"].map(|first| {
            host.write(
                "it.runbook",
                &format!("on a < run '{shell} <<Z\n{first}\ndump\necho done\nZ' >"),
            );
            told(&host.finish(program(), &["check", "it.runbook"])).contains("check::lost_status")
        });
        assert_eq!(warned, [true, false], "{shell}");
    }
}

#[test]
fn empty_exception_stops_a_command_also_behind_a_variable() {
    let host = Host::new("dash");
    host.write("list", "a\nb\n");
    for filter in [
        "find . ! -name @",
        "find . ! '(' -name x -o -name @ ')'",
        "find . -name @ -prune -o -print",
        r"sed '\\|^'@'|d' list",
        "sed /^@/d list",
        "grep -vx @ list",
        "ls -I @",
    ] {
        for code in [
            filter.replace('@', "${v}"),
            format!("K=$v && {}", filter.replace('@', r#"\"\$K\""#)),
        ] {
            let passed = ["a", ""].map(|value| {
                host.run_with(
                    "",
                    &format!("let v = probe \"echo {value}\"; run \"{code}\"; run \"save x\""),
                    &[],
                );
                host.take("saved").is_some()
            });
            assert_eq!(passed, [true, false], "{code}");
        }
    }
}

#[test]
fn check_warns_of_an_octal_number_at_any_depth() {
    let host = Host::new("dash");
    host.write("it.runbook", "on a < run \"save ${node.conf}\" >");
    for shape in ["@", "{mode: @}", "[{files: [@]}]"] {
        let warned = ["0640", "'0640'"].map(|mode| {
            host.write(
                "hosts.yml",
                &format!("all: {{hosts: {{a: {{conf: {}}}}}}}", shape.replace('@', mode)),
            );
            told(&host.finish(program(), &["check", "it.runbook", "-i", "hosts.yml"]))
                .contains("check::inventory_number")
        });
        assert_eq!(warned, [true, false], "{shape}");
    }
}

#[test]
fn check_warns_of_exactly_the_commands_that_swallow_later_lines() {
    let host = Host::new("bash");
    // Like the real client, this one passes on all of its input unless it has `-n`.
    host.write("bin/ssh", "#!/bin/sh\n[ \"$1\" = -n ] || cat >/dev/null\n");
    host.write("list", "first\nlast\n");
    let frames = [
        "while read -r it; do %; save $it; done <list",
        "while read -r it <&3; do %; save $it; done 3<list",
        "far() { %; }\ncat list | while read -r it; do far; save $it; done",
        "for it in first last; do %; save $it; done",
        "bash -e <<'END'\ntrue\nif true; then\n%\nsave last\nfi\nEND",
        "bash -e <<'END'\n%\nsave last\nEND",
        "bash -e <<'END'\nsave last\n%\nEND",
    ];
    let commands = [
        "ssh db id",
        "ssh -n db id",
        "ssh db id -n",
        "timeout 5 ssh db id",
        "ssh db id </dev/null",
        "echo | ssh db id",
        "x=$(ssh db id)",
    ];
    for code in frames
        .iter()
        .flat_map(|frame| commands.map(|it| frame.replace('%', it)))
    {
        let step = format!("run {}", quoted(&format!("set -e\n{code}")));
        let ran = host.run(&step);
        assert!(ran.status.success(), "{code}: {}", told(&ran));
        let is_whole = host.take("saved").is_some_and(|it| it.ends_with("[last]"));
        let findings = host.findings_of_whole(&format!("locally < {step} >"));
        assert_eq!(findings.iter().any(|it| it == "misleading"), !is_whole, "{code}");
    }
}

#[test]
fn warning_of_a_probe_in_a_condition_is_shown_once() {
    let ask = r#""sh -c 'exit \$((50 + 7))'\ntrue""#;
    for block in [
        "require (succeeds ASK)",
        "wait up to 9s until (succeeds ASK) holding 1s",
    ] {
        let ran = Host::new("dash").run_with("", &block.replace("ASK", ask), &[]);
        assert_eq!(told(&ran).matches(" 57\n").count(), 1, "{}", told(&ran));
    }
}

#[test]
fn value_that_a_program_would_misread_stops_its_command() {
    let spares = "echo 2 | while read -r r; do if [ $r != %v ]; then rm -rf $r; fi; done";
    let host = Host::new("dash");
    for (code, good, bad) in [
        ("date -d %v", "2024-01-05", ""),
        ("chown %v missing || true", "0", ""),
        ("ps -p %v || true", "1", "1\n1"),
        (spares, "2", ""),
    ] {
        for value in [good, bad] {
            host.write("value", value);
            let ran = host.run_with(
                "",
                &format!("let v = probe \"cat value\"\nrun {}", quoted(code)),
                &[],
            );
            assert_eq!(ran.status.success(), value == good, "{code}: {}", told(&ran));
        }
    }
}

#[test]
fn error_trap_runs_only_where_bash_runs_it() {
    let host = Host::new("dash");
    host.write("library", "trap 'save trap' ERR\nhelper() { fails; fine; }\n");
    let mut wrong = Vec::new();
    for start in [
        "set -eE; trap 'save trap' ERR",
        "set -eEo pipefail; trap 'save trap' ERR",
        "set -eE; . ./library",
    ] {
        for line in [
            "fails | grep -q word",
            "yes | grep -q y",
            "fails 2>log | grep word >log",
            "if fails | grep -q word; then :; fi",
            "fine | grep -q other",
            "fine | cat",
            "! fails",
            "set +o pipefail; SUDO=; $SUDO yes | head -1",
            "h() { fails; fine; }; X=1 h | grep -q word",
            ". ./library; helper | grep -q word",
        ] {
            let code = format!("{start}\n{line}\nsave end");
            let in_bash = (
                host.finish(Command::new("bash"), &["-c", &code]).status.success(),
                host.take("saved"),
            );
            let found = (
                host.run(&format!("run {}", quoted(&code))).status.success(),
                host.take("saved"),
            );
            if found != in_bash {
                wrong.push((code, found, in_bash));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}
