//! What is written is what runs: values stay text, and no failure is silent.
//!
//! The judges are real shells and the files that they leave. Cases are tried with dash, bash and busybox as
//! the host's `sh`.

use std::process::Command;

use crate::local_host::{Host, SHELLS, quoted, told};
use crate::support::is_sampled;

/// Each saves `[VALUE]`; with whether every value must arrive.
const POSITIONS: [(&str, bool); 34] = [
    ("save %v", true),
    ("x=%v && save \"$x\"", true),
    ("x=$(printf %s %v) && save \"$x\"", true),
    ("x=\"$(printf %s %v)\" && save \"$x\"", true),
    ("for x in %v; do save \"$x\" || exit; done", false),
    ("case %v in %v) save %v ;; esac", true),
    ("# don't\nsave %v", true),
    ("printf '[%s]' %v>saved", true),
    ("printf '[%s]' %v | cat >saved", true),
    ("x=$(echo %v) && save \"$x\"", true),
    ("x=${unset:-%v} && save \"$x\"", true),
    ("sh -c 'save \"$1\"' sh %v", true),
    ("[[ %v == %v ]] && save %v &>/dev/null", true),
    ("cd . && save \"$(printf %s %v)\"\ntrue", true),
    ("cat <<END | tr -d '\\n' >saved\n[%v]\nEND", false),
    ("x=$(cat <<'END'\n%v\nEND\n) && save \"$x\"", false),
    ("x=`printf %s %v` && save \"$x\"", false),
    ("save %v # for %v", false),
    ("ssh host save %v", false),
    ("near() { sh -c 'save \"$@\"' sh \"$@\"; }\nnear %v", true),
    ("eval save %v", false),
    ("far() { ssh host \"$@\"; }\nfar save %v", false),
    ("S='ssh host' && $S save %v", false),
    ("sh -c 'save '%v", false),
    ("echo save %v | sh", false),
    ("$BASH -c 'save '%v", false),
    ("nice \"$BASH\" -ec 'save '%v", false),
    ("$(command -v sh) -c 'save '%v", false),
    ("show() { ssh host true && save \"$1\"; }\nshow %v", true),
    ("printf '[%s]' %v >data && sh -c 'cat data >saved'", true),
    ("echo save %v | ssh host", false),
    ("x=%v && eval \"save $x\"", false),
    ("ssh host <<END\nsave %v\nEND", false),
    ("# don't\nsave \"%v\"", true),
];

const VALUES: [&str; 14] = [
    "plain",
    "7",
    "A=1",
    "END",
    "two  words",
    "it's",
    "a\"b",
    "$(touch executed)",
    "`touch executed`",
    "a; touch executed",
    "a\ntouch executed\nb",
    "a\nEND\ntouch executed",
    "*",
    "back\\tslash",
];

#[test]
fn value_arrives_unchanged_or_is_stopped() {
    for (name, host) in Host::all() {
        for (code, takes_all) in POSITIONS {
            for value in VALUES {
                // A sixth of the pairs on each kind of host, so that all hosts together try about each pair.
                let case = format!("{name} {code} {value}");
                let mut random = fastrand::Rng::with_seed(
                    case.bytes()
                        .fold(0, |sum: u64, it| sum.wrapping_mul(31).wrapping_add(it.into())),
                );
                if random.u8(..6) != 0 || !is_sampled(&case) {
                    continue;
                }
                host.write("value", value);
                let ran = host.run(&format!("let v = probe \"cat value\"\nrun {}", quoted(code)));
                let saved = host.take("saved");
                assert_eq!(host.take("executed"), None, "{case}");
                if ran.status.success() || takes_all || value == "plain" {
                    assert_eq!(saved, Some(format!("[{value}]")), "{case}: {}", told(&ran));
                } else {
                    assert_eq!(
                        (ran.status.code(), saved),
                        (Some(1), None),
                        "{case}: {}",
                        told(&ran)
                    );
                }
            }
        }
    }
}

#[test]
fn option_of_the_command_behind_xargs_is_no_placeholder() {
    let host = Host::new("dash");
    let runbook = r#"on a < let v = probe "id"; probe "echo $v | xargs sed -ie s/a/b/" >"#;
    assert_eq!(host.findings_of_whole(runbook), ["acts_while_looking"]);
}

#[test]
fn default_of_a_variable_with_a_value_is_still_read() {
    let host = Host::new("dash");
    let runbook = r#"on a < let v = probe "id"; probe "p=$v && \${p:-rm} old" >"#;
    assert_eq!(host.findings_of_whole(runbook), ["acts_while_looking"]);
}

#[test]
fn empty_variable_never_makes_rm_remove_the_folder_above() {
    let commands = [
        "n=$(cat value) && rm -r old/$n",
        "read -r n <value && if [ \"$n\" != current ]; then rm -R old/\"${n:-}\"; fi",
        "cat value | while read -r n; do nice rm -fr old/$n* || exit; done",
    ];
    for (name, host) in Host::all() {
        for (command, value) in commands.iter().flat_map(|it| [(it, "\n"), (it, "r1\n")]) {
            for folder in ["old/r1/data", "old/r2"] {
                std::fs::create_dir_all(host.file(folder)).expect("the folder is writable");
            }
            host.write("value", value);
            let ran = host.run(&format!("run {}", quoted(command)));
            let found = (
                ran.status.success(),
                host.file("old/r1/data").exists(),
                host.file("old/r2").exists(),
            );
            assert_eq!(
                found,
                (value != "\n", value == "\n", true),
                "{name} {command}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn check_of_rm_changes_no_name() {
    let commands = [
        "n=r && rm -r old/\"$n\"1",
        "n=r1 && time rm -r old/$n",
        "all=(r1 r2) && i=0 && rm -r old/${all[i++]}",
        "all=(old/r1 old/r3) && rm -rf \"${all[@]}\"/",
        "[[ -d old ]] && mkdir -p old/r1 && rm -r \"$_\"/",
    ];
    let host = Host::new("bash");
    for command in commands {
        for folder in ["old/r1", "old/r2"] {
            std::fs::create_dir_all(host.file(folder)).expect("the folder is writable");
        }
        let ran = host.run(&format!("run {}", quoted(command)));
        let found = (
            ran.status.success(),
            host.file("old/r1").exists(),
            host.file("old/r2").exists(),
        );
        assert_eq!(found, (true, false, true), "{command}: {}", told(&ran));
    }
}

#[test]
fn empty_value_and_list_never_change_a_path() {
    let empty = "let v = probe \"true\"\n";
    let cases = [
        (format!("{empty}run \"save old/$v\""), None),
        (format!("{empty}run \"save $v/cache\""), None),
        (format!("{empty}run \"save $v*\""), None),
        (format!("{empty}run \"cd $v && save x\""), None),
        (format!("{empty}let old = \"old/$v\"\nrun \"save $old\""), None),
        (
            format!("{empty}let w = $v | trim\nfor x in [$w] < run \"save old/$x\" >"),
            None,
        ),
        (format!("{empty}run \"save $v x$v\""), Some("[][x]")),
        ("let v = \"\"\nrun \"save $v/etc\"".to_owned(), Some("[/etc]")),
        (
            "let v = probe \"seq 2\" | lines\nrun \"save old/$v\"".to_owned(),
            None,
        ),
        (
            "let v = probe \"seq 0\" | lines\nrun \"save old-$v\"".to_owned(),
            None,
        ),
        (
            "let v = probe \"seq 1\" | lines\nrun \"save old/$v\"".to_owned(),
            Some("[old/1]"),
        ),
        (
            "let v = probe \"seq 2\" | lines\nrun \"save $v\"".to_owned(),
            Some("[1][2]"),
        ),
        (
            "let v = probe \"seq 2\"\nrun \"rm -f $v && save x\"".to_owned(),
            None,
        ),
        (
            "let v = probe \"seq 2\"\nrun \"test -n $v && save x\"".to_owned(),
            Some("[x]"),
        ),
        (
            "let v = probe \"printf 'a\\\\0b'\"\nrun \"save $v\"".to_owned(),
            None,
        ),
        (
            "let v = probe \"printf 'r-9\\\\nr-10'\" | lines | sort | last\nrun \"save $v\"".to_owned(),
            None,
        ),
        (
            "let v = probe \"printf 'r-11\\\\nr-10'\" | lines | sort | last\nrun \"save $v\"".to_owned(),
            Some("[r-11]"),
        ),
        (
            "let v = probe \"printf 'r-9\\\\nr-10'\" | lines | sort\nrun \"save $v\"".to_owned(),
            Some("[r-10][r-9]"),
        ),
        ("let v = '{\"a\": 1}' | json\nrun \"save $v.a\"".to_owned(), None),
        (
            "let v = probe \"echo a,b\"\nrun \"save x{$v,c}\"".to_owned(),
            Some("[xa,b][xc]"),
        ),
        ("let v = probe \"echo A=1\"\nrun \"$v save x\"".to_owned(), None),
        (
            "let v = \"a b\"\nrun \"ssh host save $v\"".to_owned(),
            Some("[a][b]"),
        ),
        (
            "let v = probe \"echo 'save a b'\"\nrun \"ssh host $v\"".to_owned(),
            Some("[a][b]"),
        ),
        (
            "let v = probe \"fine\"\nrun \"P=a && save \\$P$v\"".to_owned(),
            Some("[aword]"),
        ),
    ];
    let host = Host::new("dash");
    for (block, saved) in &cases {
        let ran = host.run(block);
        let found = (ran.status.code(), host.take("saved"));
        let wanted = (Some(i32::from(saved.is_none())), saved.map(str::to_owned));
        assert_eq!(found, wanted, "{block}: {}", told(&ran));
    }
}

/// Ways to put a command `@` into a larger one that succeeds if it does. None of them handles a failure.
const FRAMES: [&str; 23] = [
    "{ @; }\nfine",
    "fine\n@",
    "@ && fine",
    "{ @; } | cat",
    "{ @; } | grep word",
    "fine | { cat; @; }",
    "x=$( @ ) && fine",
    "echo $( @ )",
    "echo \"$( @ )\"",
    "export x=\"$( @ )\" && fine",
    "x=\"$( { @; } | cat )\" && fine",
    "echo ${unset:-$( @ )}",
    "for i in $( @ ); do echo $i; done",
    "for i in 1 2; do if [ $i = 1 ]; then @; fi; done",
    "if fine; then @; echo next; fi",
    "case x in (x) @\necho next ;; esac",
    "( @ )\nfine",
    "( set -e; @; echo next )",
    "( set -e\n{ @; } && echo next\necho last )",
    "f() { @; echo next; }\nf",
    "# it's for the night\n{ @; } | cat",
    "{ @; } >out\necho next",
    "echo word $(( $( { @; } | wc -l) + 1 ))",
];

/// One command in a frame, and then in up to two more.
fn generated(seed: u64) -> String {
    let mut random = fastrand::Rng::with_seed(seed);
    let mut text = FRAMES[seed as usize % FRAMES.len()].to_owned();
    for depth in 0..(seed as usize / FRAMES.len()).min(2) {
        // The parser takes the first `}` for the end of a `${`.
        let outer = Vec::from_iter(FRAMES.into_iter().filter(|it| !it.contains("${")));
        let frame = outer[random.usize(..outer.len())];
        let own = frame.replace("f()", &format!("f{depth}()"));
        let own = if own.ends_with("\nf") {
            format!("{own}{depth}")
        } else {
            own
        };
        text = own
            .replace("g()", &format!("g{depth}()"))
            .replace("\ng ", &format!("\ng{depth} "))
            .replace('@', &format!("{{ {text}\n}}"));
    }
    text
}

#[test]
fn injected_failure_is_never_silent() {
    let hosts = Vec::from_iter(Host::all());
    for seed in (0..150).filter(|it| is_sampled(it)) {
        let (name, host) = &hosts[seed as usize % hosts.len()];
        let step = |command: &str| format!("run {}", quoted(&generated(seed).replace('@', command)));
        let findings = host.findings(&step("fails"));
        if findings.iter().any(|it| it == "hidden_status") {
            continue;
        }
        let ran = host.run(&step("fine"));
        assert!(ran.status.success(), "{name} {}: {}", step("fine"), told(&ran));
        let ran = host.run(&step("fails"));
        assert!(host.take("reached").is_some(), "{name} {}", step("fails"));
        // Before a single `grep`, only that one's answer counts.
        let is_reported = findings.iter().any(|it| it == "lost_status") || generated(seed).contains("| grep");
        assert!(is_reported || !ran.status.success(), "{name} {}", step("fails"));
        let faults = ["missing", "./cluster.toml", "dies", "cd missing"];
        let fault = faults[fastrand::Rng::with_seed(seed).usize(..faults.len())];
        let ran = host.run(&step(fault));
        let is_in_argument = findings.iter().any(|it| it == "lost_status") && generated(seed).contains("$(");
        assert!(
            is_in_argument || ran.status.code() == Some(1),
            "{name} {}: {}",
            step(fault),
            told(&ran)
        );
    }
}

#[test]
fn nothing_runs_after_what_could_not_run() {
    let codes = [
        "cd missing\nsave x",
        "missing\nsave x",
        "set +e\nmissing\nsave x",
        "for i in 1 2; do missing; save $i; done",
        "missing | grep -q x\nsave x",
        "if ! missing; then save x; fi",
        "while read -r line; do echo; done <missing\nsave x",
        "echo a >missing/file\nsave x",
        "[[ a ]] && missing\nsave x",
    ];
    for (name, host) in Host::all() {
        for code in codes {
            let ran = host.run(&format!("run {}", quoted(code)));
            assert_eq!(
                (ran.status.code(), host.take("saved")),
                (Some(1), None),
                "{name} {code}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn checks_leave_working_tests_alone() {
    let codes = [
        "v=95 && if [[ $v -gt 90 && \"$(echo 1)\" -eq 1 && $unset -eq 0 ]]; then save x; fi",
        "v=1 && if (( v++ == 1 )) && (( v == 2 )); then save x; fi",
        "v=9.5 && { [[ $v -gt 90 ]] || save x; }",
        "! grep -q x missing && save x",
        "a=(/ /) && i=0 && [ -d \"${a[i++]}\" ] && [ $i = 1 ] && save x",
        "set +o pipefail\ncat missing | cat && save x",
        "if missing 2>/dev/null || test -e lock; then exit 1; else save x; fi",
        "if missing || true; then time save x; fi",
        "if grep -qs x missing || grep -q x escaped || [ $UNSET != '' ]; then exit 1; else save x; fi",
        "if ! grep -q x missing; then save x; fi",
        "save x && ! grep -qs x missing",
        "x=$(cat escaped) && echo \"$x\" >out && cmp escaped out && save x",
        "echo 41 >n && set +e && test $(( $(<n) + 1 )) = 42 && test \"$(<n)\" = 41 && save x",
        "x=$(cat escaped) && echo \"$x\" >out && echo -n >>out && cmp escaped out && save x",
        "echo a >one.log && : >one.l* && test ! -s one.log && save x",
        "trap '[[ a ]] && save x' EXIT",
        ": >new && [ new -nt missing ] && [ -a new ] && save x",
    ];
    for (name, host) in Host::all() {
        host.write("escaped", "a\\nb\n");
        for code in codes {
            let ran = host.run(&format!("run {}", quoted(code)));
            let found = (ran.status.code(), host.take("saved"));
            assert_eq!(
                found,
                (Some(0), Some("[x]".to_owned())),
                "{name} {code}: {}",
                told(&ran)
            );
        }
    }
}

/// Output, a condition on it, and its answer if it has one.
#[test]
fn doubtful_text_gives_no_answer() {
    let cases = [
        ("ok\nERROR", "$v matches /^ERROR/", None),
        ("ok\nERROR", "$v matches /\\AERROR/", Some(false)),
        ("ok\nERROR", "$v matches /^ok/", Some(true)),
        ("failed\r", "$v is \"failed\"", None),
        ("failed\r", "$v in [failed dead]", None),
        ("app-9\napp-10", "($v | lines | max) is \"app-9\"", None),
        ("app-8\napp-9", "($v | lines | max) is \"app-9\"", Some(true)),
        (
            "31.01.2026\n01.12.2026",
            "($v | lines | max) is \"31.01.2026\"",
            None,
        ),
        (
            "db-31-01-2024.tgz\ndb-01-02-2024.tgz",
            "($v | lines | max) is \"x\"",
            None,
        ),
        (
            "db-2024-01-31.tgz\ndb-2024-02-01.tgz",
            "($v | lines | max) is \"db-2024-02-01.tgz\"",
            Some(true),
        ),
        ("2.0.0-rc1\n2.0.0", "($v | lines | max) is \"x\"", None),
        ("0/F000A28\n0/1000B060", "($v | lines | max) is \"x\"", None),
        ("Mon Jan  6\nFri Jan 10", "($v | lines | max) is \"x\"", None),
        (
            "02:30:00+02:00\n02:10:00+01:00",
            "($v | lines | max) is \"x\"",
            None,
        ),
        ("web1\ndb2\nalpha", "($v | lines | max) is \"web1\"", Some(true)),
        (
            "unwell: 3\nwell: 0",
            "($v | match \"well: {n: int}\" | get n | first) is 3",
            None,
        ),
        ("yes", "$v is \"true\"", None),
        ("31 Mar 2026\n01 Apr 2026", "($v | lines | max) is \"x\"", None),
        ("12/31/25\n01/01/26", "($v | lines | max) is \"x\"", None),
        ("9\t/a\n120\t/b", "($v | lines | max) is \"x\"", None),
        (
            "NAME  RESTARTS     AGE  NOMINATED NODE\nweb   3 (2d)       9d   <none>",
            "($v | columns | get age | first) is \"9d\"",
            None,
        ),
        (
            "CONTAINER ID   IMAGE   STATUS\n4c01db0b339c   nginx   Up 2h",
            "($v | columns | get image | first) is \"nginx\"",
            None,
        ),
        (
            "Size  Use% Mounted on\n 10G   99% /mnt/my disk\n  1G    1% /var/lib/docker",
            "($v | columns | get mounted | join \",\") is \"/mnt/my disk,/var/lib/docker\"",
            Some(true),
        ),
        (
            "Size  Use% Mounted on\n 10G   99% /",
            "($v | columns | get mounted | first) is \"/\"",
            Some(true),
        ),
        ("True", "$v is yes", Some(true)),
        ("95%", "succeeds \"[[ $v -gt 90 ]]\"", None),
        ("x[$(save 1)]", "succeeds \"[[ $v -gt 90 ]]\"", None),
        ("010", "succeeds \"test \\$(( $v )) = 10\"", None),
        ("95", "succeeds \"[[ $v -gt 90 ]]\"", Some(true)),
    ];
    let host = Host::new("dash");
    for (output, condition, answer) in cases {
        host.write("value", output);
        let ran = host.run(&format!(
            "let v = probe \"cat value\"\nif {condition} < run \"save true\" > else < run \"save false\" >"
        ));
        let wanted = (
            Some(i32::from(answer.is_none())),
            answer.map(|it| format!("[{it}]")),
        );
        assert_eq!(
            (ran.status.code(), host.take("saved")),
            wanted,
            "{condition}: {}",
            told(&ran)
        );
    }
}

#[test]
fn could_not_run_is_no_answer() {
    let conditions = [
        "not (succeeds \"missing | grep -q ERROR\")",
        "not (succeeds \"dies | grep -q ERROR\")",
        "succeeds \"! missing\"",
        "succeeds \"test -z \\\"\\$(missing)\\\"\"",
        "not (succeeds \"cd missing && test -e x\" no=[1 2])",
        "not (succeeds \"false | missing | cat\")",
        "(probe \"missing | grep -c ERROR\" ok=[0 1]) is 0",
        "(probe \"echo \\$(missing)\") is \"\"",
    ];
    for (name, host) in Host::all() {
        for condition in conditions.iter().filter(|it| is_sampled(format!("{name}{it}"))) {
            let ran = host.run(&format!("require ({condition})"));
            assert_eq!(ran.status.code(), Some(4), "{name} {condition}: {}", told(&ran));
        }
    }
}

/// Scripts that work. The judge is bash.
#[test]
fn working_script_does_what_its_shell_does() {
    let codes = [
        "n=$(grep -c zzz cluster.toml)\nsave $n",
        "diff cluster.toml /dev/null >/dev/null\nsave $?",
        "missing 2>/dev/null\nrc=$?\nsave $rc",
        "missing || save handled",
        "if command -v missing >/dev/null; then save yes; else save no; fi",
        "fails | grep word >/dev/null && save found",
        "if (echo >missing/x) 2>/dev/null; then save yes; else save no; fi",
        "seq 99999 | head -n 1 >/dev/null\nsave done",
        "fails\nsave \"$? $(fine)\"",
        "set -- a b\nsave $(fine) \"$@\" `fine`x",
        "cat >saved <<END\n$(fine) 'a'\nEND\ntrue",
        "fine >/dev/null & pid=$!\nwait $pid\nsave $?",
        "A=$(fine) sh -c 'save $A'\n>>saved echo x\ntrue",
        "fails &>/dev/null || save failed",
        "shift 2 || true\nsave on",
        "TIMEFORMAT=timed; { time fine | { cat >/dev/null && seq 99999 | sort | tail -n 1 >&2; }; } 2>saved",
        "rm -f gate && mkfifo gate && f() { cat gate && :; } && x=$(f >/dev/null 2>&1 &) && echo >gate && save on",
        "if command -v missing fine >/dev/null; then save yes; else save no; fi",
        "set -- a.log b.log\nsave ${#@} \"${@%.log}\"",
        "ulimit -f 8 && grep 'file size' /proc/self/limits >saved",
        "save $\"hi\"",
        "x=$(seq 3) && save \"${x%%$'\\n'*}\"",
        "i=1 && cat >saved <<Z\n$((++i)) $[i]\nZ",
        "trap \"save \\$UID\" EXIT",
        "t=12:30 && save $((${t:0:2} * 60))",
        "echo x >f && cat >saved <<Z\n$(<f)\nZ",
        "export HOSTNAME && printenv HOSTNAME >saved",
        "echo a│b >g && IFS=│ read a b <g && save \"$b\"",
        "ulimit -n 100 -c 0 2>/dev/null || true\nulimit -n >saved",
        "( : >nope/log || true\nsave after ) || true",
        "x=José && save $((20 - ${#x}))",
        "c=$(echo \" saved\") && echo x >>$c",
        "echo x >f && if true; then cat >saved & wait $!; fi <f",
        "o=-e && echo $o '\\x41' >saved",
        "printf %d \"'é\" >saved",
        "f='\\x41' && printf \"$f\" >saved",
        "p='[^a]*' && case b in $p) save yes ;; *) save no ;; esac",
        "printf %b '\\x41' >saved",
        "printf \"{\\\\\\\"a\" >saved",
        "save {a,b}{1..2}",
        "set -euo pipefail\nfails | cat || save failed",
        "x=abc\n[[ $x == a* ]] && save ${x/b/-} ${x:1} ${x^^}",
        "a=(1 2)\nsave \"${a[@]}\"",
        "read -r x <<<word && save $x",
        "echo -e 'a\\tb' >saved",
        "echo x=1 >vars && source ./vars && save $x",
        "[ a == a ] && save $'a\\tb'",
        "cat <(fine) >saved",
        "save bin/[^f-z]*",
        "x=$(<cluster.toml) && save \"$x\"",
        "while read; do save $REPLY || exit; done <bin/fine",
        "if [ -v PATH ]; then save yes; else save no; fi",
        "mkdir -p a/b && save $_",
        "fails | cat\nsave ${PIPESTATUS[0]}",
    ];
    for shell in SHELLS {
        for code in codes.iter().filter(|it| is_sampled(format!("{shell}{it:?}"))) {
            let host = Host::new(shell);
            host.finish(Command::new("env"), &["bash", "-c", code]);
            let wanted = (Some(0), host.take("saved"));
            let ran = host.run(&format!("run {}", quoted(code)));
            assert_eq!(
                (ran.status.code(), host.take("saved")),
                wanted,
                "{shell} {code}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn check_reports_what_is_lost_or_idle() {
    let host = Host::new("dash");
    let cases = [
        ("a\nb", ""),
        ("a; b", ""),
        ("for x in 1 2; do a; done", ""),
        ("a && b\nc", "lost_status"),
        ("a && b; c", "hidden_status"),
        ("for x in 1 2; do a && b; done", "lost_status"),
        ("! a\nb", "lost_status"),
        ("a &&\nb || true\nc", ""),
        ("[ -e x ] && a\nb", ""),
        ("cd x && a\nb", ""),
        ("a $(b)", "lost_status"),
        ("export x=$(a) && b", "lost_status"),
        ("a backup-$(date +%F) $(b || true)", ""),
        ("x=$(a) && b $x", ""),
        ("#!/bin/bash\na\nb", "lost_status"),
        ("a; b; echo $?", "hidden_status"),
        ("a; echo $?", ""),
        ("#!/bin/bash\nset -e\na\nb", ""),
        ("set +e\na\nb; c", ""),
        ("a | grep -q x", ""),
        ("pkill -f worker", "misleading"),
        ("pkill -f '[w]orker'", ""),
        ("cd /srv && export A=1", "idle_command"),
    ];
    for (code, finding) in cases {
        assert_eq!(
            host.findings(&format!("run {}", quoted(code))).concat(),
            finding,
            "{code}"
        );
    }
    let blocks = [
        ("require (not (succeeds \"a | grep -q x\"))", "lost_status"),
        ("require (succeeds \"a | grep -q x\")", ""),
        ("let dir = \"x\"\nrun 'ls $dir'", "escaped_value"),
        ("let n = 1\nrun \"a $n\"\nrun 'n=2 && a $n'", ""),
        ("let v = probe \"a\"\nrun \"ssh h a $v\"", "unquotable_value"),
        ("let v = 5\nrun \"ssh h a $v \\$(( $v + 1 ))\"", ""),
        ("let v = probe \"a\"\nrun \"a '$v'\"", ""),
        ("run \"\"\"a \"b \\\"c\\\"\" d\"\"\"", "escaped_quote"),
        ("for n in [1,2] < run \"a $n\" >", "comma_in_list"),
        ("succeeds \"a\"\nrun \"b\"", "idle_condition"),
        ("let v = [a b]\nrun \"a x/$v\"", "joined_list"),
        ("probe \"psql\" input=\"select 1\"", ""),
    ];
    for (block, finding) in blocks {
        assert_eq!(host.findings(block).concat(), finding, "{block}");
    }
}

#[test]
fn given_command_is_checked_whole_and_inside_another() {
    let head = "param c: command = \"cd missing\\nsave x\"\nparam d: command = \"cd bin && ./save\"\n\
                guard passes(test: command) < check not (succeeds $test) >";
    let host = Host::new("dash");
    let ran = host.run_with(head, "run \"$d y\"\nrun $c", &[]);
    let found = (ran.status.code(), host.take("bin/saved"), host.take("saved"));
    assert_eq!(found, (Some(1), Some("[y]".to_owned()), None), "{}", told(&ran));
    let ran = host.run_with(head, "require passes \"missing | grep -q x\"", &[]);
    assert_eq!(ran.status.code(), Some(4), "{}", told(&ran));
}

#[test]
fn secret_in_input_arrives_and_is_not_shown() {
    let secret = "Zq7 'long' $secret";
    let host = Host::new("dash");
    host.write("secret", secret);
    let block = "let user = probe \"fine\"\nrun \"tee saved\" input=\"$user:$password\\n\"";
    let ran = host.run_with("param password: secret", block, &["password=@secret"]);
    assert_eq!(
        host.take("saved"),
        Some(format!("word:{secret}\n")),
        "{}",
        told(&ran)
    );
    assert!(!told(&ran).contains(secret));
}

#[test]
fn control_character_breaks_no_quotes() {
    let host = Host::new("dash");
    host.write("code", "x; touch executed #");
    for control in '\x01'..='\x1f' {
        host.write("value", &format!("a{control}b"));
        let ran = host.run(r#"let v = probe "cat value"; let w = probe "cat code"; run "save $v $w""#);
        let whole = ran
            .status
            .success()
            .then(|| format!("[a{control}b][x; touch executed #]"));
        assert_eq!(
            (host.take("saved"), host.take("executed")),
            (whole, None),
            "{control:?}"
        );
    }
}

#[test]
fn warning_marks_its_own_line() {
    let host = Host::new("dash");
    let runbook = "locally <\n  run \"\"\"\n    a=\\$(one)\n    echo \"\\\\t\\$a\" \\\n      >out\n    b \\$(two)\n    c\n  \"\"\"\n>\n";
    host.write("it.runbook", runbook);
    let checked = host.finish(
        crate::support::program(),
        &["check", "it.runbook", "--format", "json"],
    );
    let text = String::from_utf8_lossy(&checked.stdout).replace(' ', "");
    assert!(
        text.contains("\"line\":6") && text.contains("\"end_line\":6"),
        "{text}"
    );
}
