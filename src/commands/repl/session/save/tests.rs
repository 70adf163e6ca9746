use super::*;

fn done(kind: DoneKind, text: &str) -> Done {
    Done {
        at: String::new(),
        text: text.to_owned(),
        written: text.to_owned(),
        uses: Vec::new(),
        kind,
        outcome: Done::WELL.to_owned(),
        only_here: None,
        is_runbook: false,
    }
}

#[test]
fn only_what_is_used_is_kept() {
    let name = |name: &str| DoneKind::Name(name.to_owned());
    let lines = [
        done(DoneKind::Look, "mds"),
        done(name("cs"), "let cs = 1026"),
        done(name("idle"), "let idle = 3"),
        done(DoneKind::Guard, "require quorum losing=node1"),
        done(DoneKind::Look, "chunk-servers | where csid is $cs | only"),
        done(DoneKind::Act, "on $_.host < stop pstorage-csd >"),
        done(name("cs"), "let cs = 1027"),
        done(DoneKind::Act, "rm-cs $cs \"${cs}\""),
    ];
    let expected = [
        "let cs = 1026",
        "require quorum losing=node1",
        "let result-1 = chunk-servers | where csid is $cs | only",
        "on $result-1.host < stop pstorage-csd >",
        "let cs-2 = 1027",
        "rm-cs $cs-2 \"${cs-2}\"",
    ];
    assert_eq!(choose_statements(&lines), expected);
}

#[test]
fn a_second_value_of_a_name_is_renamed_wherever_it_is_read() {
    // A line, and what becomes of it after a second `let a`.
    for (line, saved) in [
        (
            r#"run "x $a-$a $a.log ${a}b $ab""#,
            r#"run "x $a-2-$a-2 $a-2.log ${a-2}b $ab""#,
        ),
        (r#"run "é \$a $a" input='$a'"#, r#"run "é \$a $a-2" input='$a'"#),
        (
            r#"let a = $a + 1; run "x $a""#,
            r#"let a-3 = $a-2 + 1; run "x $a-3""#,
        ),
    ] {
        let lines = [
            done(DoneKind::Name("a".to_owned()), "let a = 1"),
            done(DoneKind::Name("b".to_owned()), "let a = $a * 2; let b = 3"),
            done(DoneKind::Act, line),
        ];
        assert_eq!(
            choose_statements(&lines),
            ["let a = 1", "let a-2 = $a * 2; let b = 3", saved]
        );
    }
}

#[test]
fn a_line_never_gets_another_value_than_it_had() {
    let name = |text| done(DoneKind::Name(String::new()), text);
    let failed = |text| Done {
        outcome: "refused".to_owned(),
        ..name(text)
    };
    for (second, saved) in [
        (failed("let a = 2; require (1 is 2)"), &[][..]),
        (failed("let a = probe \"false\""), &["let a = 1", "rm $a"]),
        (
            name("let a-2 = 7; let a = $a + $a-2"),
            &["let a = 1", "let a-2 = 7; let a-3 = $a + $a-2", "rm $a-3"],
        ),
    ] {
        let lines = vec![name("let a = 1"), second, done(DoneKind::Act, "rm $a")];
        assert_eq!(choose_statements(&mark_dependents(lines)), saved);
    }
}

#[test]
fn a_change_that_the_cluster_had_already_is_kept() {
    let mut stop = done(DoneKind::Act, "on a < stop app >");
    stop.outcome = Done::NOTHING_TO_DO.to_owned();
    assert_eq!(choose_statements(&[stop]), ["on a < stop app >"]);
}

#[test]
fn names_of_files_become_names_of_runbooks() {
    let cases = [
        ("night.runbook", "night"),
        ("/tmp/Disk 1026.runbook", "disk-1026"),
        ("2026-11-28.runbook", "session-2026-11-28"),
        ("...", "session"),
    ];
    for (file, name) in cases {
        assert_eq!(plain_name(file), name, "{file}");
    }
}
