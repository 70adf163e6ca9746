//! A value of type `command` that is saved, or that carries awkward values. The files are the judge.

use crate::local_host::{Host, told};

#[test]
fn text_of_a_command_is_one_word() {
    for (name, host) in Host::all() {
        let head = r#"verb keep(c: command) < let text = "$c"; run "echo $text >out" >"#;
        let ran = host.run_with(head, r#"let n = probe "echo 'a  b'"; keep "rm $n *""#, &[]);
        assert_eq!(
            host.take("out").as_deref(),
            Some("rm 'a  b' *\n"),
            "{name}: {}",
            told(&ran)
        );
    }
}

#[test]
fn backslashes_survive_a_variable_in_a_passed_command() {
    let value = r"CORP\tom's \\n\c\";
    for (name, host) in Host::all() {
        host.write("value", value);
        for command in [
            r#"u=$v && echo \"\$u\" >out"#,
            r#"f() { echo \"\$1\"; } && f $v >out"#,
        ] {
            let block = format!("let v = probe \"cat value\"; step \"{command}\"");
            let ran = host.run_with(r#"verb step(c: command) < run "$c" >"#, &block, &[]);
            assert_eq!(
                host.take("out"),
                Some(format!("{value}\n")),
                "{name}: {}",
                told(&ran)
            );
        }
    }
}

#[test]
fn command_with_a_job_stays_behind_its_condition() {
    for (name, host) in Host::all() {
        let head = r#"verb step(c: command) < run "test -e bin || $c" >"#;
        let ran = host.run_with(head, r#"step "fine & save x""#, &[]);
        assert_eq!((ran.status.code(), host.take("saved")), (Some(0), None), "{name}");
    }
}

#[test]
fn command_runs_after_a_leading_redirection() {
    for (name, host) in Host::all() {
        let head = r#"verb step(c: command) < run ">out $c" >"#;
        let ran = host.run_with(head, r#"step "echo 'a&b#c'""#, &[]);
        assert_eq!(
            host.take("out").as_deref(),
            Some("a&b#c\n"),
            "{name}: {}",
            told(&ran)
        );
    }
}
