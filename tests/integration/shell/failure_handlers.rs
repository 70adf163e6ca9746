//! Failures that end with status 0: in a handler that loses the status, or as a mere message.

use std::process::Command;

use crate::local_host::{Host, quoted, told};
use crate::support::program;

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

/// The functions have no pipe of their own, so that a regression cannot fork without end.
#[test]
fn checks_call_no_function_of_the_command() {
    for (name, host) in Host::all() {
        for function in ["echo", "printf", "kill", "read", "cat"] {
            let definition = format!("{function}() {{ save \"$@\" && false; }}");
            host.write("library", &definition);
            for start in [&definition, ". ./library"] {
                let code = format!(
                    "{start}\nfine | sort\nfails | cut -c1 || true\nseq 2 | sort | grep -q 1 && save x\nfine $(missing)"
                );
                let ended = host.run_with("", &format!("run {}", quoted(&code)), &[]);
                assert!(!ended.status.success(), "{name}: {code}");
                assert_eq!(host.take("saved").as_deref(), Some("[x]"), "{name}: {code}");
            }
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
fn warning_of_a_probe_in_a_condition_is_shown_once() {
    let ask = r#""set +e\nsh -c 'exit \$((50 + 7))'\ntrue""#;
    for block in [
        "require (succeeds ASK)",
        "wait up to 9s until (succeeds ASK) holding 1s",
    ] {
        let ran = Host::new("dash").run_with("", &block.replace("ASK", ask), &[]);
        assert_eq!(told(&ran).matches(" 57\n").count(), 1, "{}", told(&ran));
    }
}
