//! What a resume does when the failed step, the operator or somebody else has changed what the run relied on.

use super::*;
use crate::pty::Terminal;
use crate::support::is_sampled;

/// Makes `app`, as a failed `tar` would, and fails until the file `fine` exists.
const UNPACK: &str = r#"run "touch app && test -e fine""#;
const FAIL: &str = r#"run "test -e fine""#;
const FINISH: &str = r#"run "touch finished""#;

/// A place with the nodes `a` and `b`, in which `runbook` has failed, and the cause is gone.
fn after_failure(cluster: &str, runbook: &str) -> Place {
    // Each run reads the notices of its cluster, and every earlier case has left one.
    crate::journal::remove_notices(cluster);
    let place = Place::new();
    let nodes = "nodes.a.connection = \"local\"\nnodes.b.connection = \"local\"";
    place.write("cluster.toml", format!("name = \"{cluster}\"\n{nodes}\n"));
    place.write("role", "replica\n");
    place.write("app.conf", "old\n");
    let steps = [("UNPACK", UNPACK), ("FAIL", FAIL), ("FINISH", FINISH)];
    let runbook = steps
        .iter()
        .fold(runbook.to_owned(), |text, (name, step)| text.replace(name, step));
    place.write("a.runbook", runbook);
    place.run(&["run", "a.runbook"]).ends(1);
    place.write("fine", "");
    place
}

fn read(place: &Place, name: &str) -> Option<String> {
    std::fs::read_to_string(place.folder.path().join(name)).ok()
}

#[test]
fn resume_asks_before_it_drops_a_half_done_branch() {
    let choices = [
        "if not (IS_THERE) < WORK >",
        "if (IS_THERE) < run \"touch other\" > else < WORK >",
        "if (IS_THERE) < skip \"done\" >; WORK",
        "if yes < if not (IS_THERE) < within 1m < WORK > > >",
    ];
    let frames = [
        "on a < CHOICE >",
        "on a < run \"true\"; CHOICE >",
        "on a < for turn in [1] < CHOICE > >",
        "verb deploy() < CHOICE >\non a < deploy >",
        "on a < on b < CHOICE > >",
    ];
    let crossed = frames.map(|frame| choices.map(|choice| frame.replace("CHOICE", choice)));
    let mut runbooks = crossed.concat();
    runbooks.retain(|it| is_sampled(it));
    runbooks.push("locally < if not (IS_THERE) < WORK > >".to_owned());
    runbooks.push("if not (locally < IS_THERE >) < on a + b < WORK > >".to_owned());
    runbooks.push("on a < wait up to 1s until (IS_THERE) else < WORK > >".to_owned());
    runbooks
        .push("on a < try < require (not (IS_THERE)); WORK > else < probe \"test -e fine\" > >".to_owned());
    let nodes = "(probe \"test -e app || echo b\" | lines), or none";
    runbooks.push(format!("on a < finally < run \"true\" >; on {nodes} < WORK > >"));
    for runbook in runbooks {
        let runbook = runbook
            .replace("IS_THERE", "succeeds \"test -e app\"")
            .replace("WORK", "UNPACK; FINISH");
        let place = after_failure("half-done", &runbook);
        place
            .run(&["resume", "--yes", "--answer", "repeat-undone-1=yes"])
            .ends(9);
        assert_eq!(read(&place, "other"), None, "{runbook}");
        std::fs::remove_file(place.folder.path().join("app")).expect("the failed step made it");
        place
            .run(&["resume", "--yes", "--answer", "repeat-undone-1=yes"])
            .ends(0);
        assert!(read(&place, "finished").is_some(), "{runbook}");
    }
}

#[test]
fn resume_leaves_out_a_branch_that_was_finished_by_hand() {
    let runbook = r#"on a < if not (succeeds "test -e app") < UNPACK; FINISH >; run "touch last" >"#;
    let place = after_failure("by-hand", runbook);
    place.run(&["resume", "--answer", "measured-again=yes"]).ends(0);
    assert_eq!(read(&place, "finished"), None);
    assert!(read(&place, "last").is_some());
}

#[test]
fn resume_does_not_ask_about_a_branch_that_it_takes_again_or_never_began() {
    for runbook in [
        r#"on a < if (succeeds "test -e role") < FAIL > else < run "false" >; FINISH >"#,
        r#"on a < if not (succeeds "test -e fine") < probe "false"; run "false" >; FINISH >"#,
        r#"on a < FAIL; FINISH; if (succeeds "test -e fine") < skip "done" >; run "false" >"#,
    ] {
        let place = after_failure("same-branch", runbook);
        place.run(&["resume"]).ends(0);
        assert!(read(&place, "finished").is_some(), "{runbook}");
    }
}

const DAMAGE: &str = r#"run "echo new >app.conf && test -e fine""#;

#[test]
fn resume_keeps_a_backup_from_before_the_failed_step() {
    for (step, backup) in [
        (r#"fetch "app.conf" to "old""#, "old/a/app.conf"),
        (r#"probe "cat app.conf" output-file="old""#, "old"),
    ] {
        for between in [";", ">; on a <"] {
            let place = after_failure("kept-backup", &format!("on a < {step} {between} {DAMAGE} >"));
            place.run(&["resume"]).ends(0);
            assert_eq!(read(&place, backup).as_deref(), Some("old\n"), "{step}");
        }
    }
}

#[test]
fn repeated_block_replaces_a_backup_only_after_a_yes() {
    for (step, backup) in [
        (r#"fetch "app.conf" to "old""#, "old/a/app.conf"),
        (r#"probe "cat app.conf" output-file="old""#, "old"),
    ] {
        for is_moved in [false, true] {
            let runbook = format!(r#"on a < finally < run "true" >; {step}; {DAMAGE} >"#);
            let place = after_failure("repeated-backup", &runbook);
            for _ in 0..2 {
                place
                    .run(&["resume", "--yes", "--answer", "repeat-undone-1=yes"])
                    .ends(9);
                assert_eq!(read(&place, backup).as_deref(), Some("old\n"), "{step}");
            }
            if is_moved {
                std::fs::remove_file(place.folder.path().join(backup)).expect("it is ours");
                place
                    .run(&["resume", "--yes", "--answer", "repeat-undone-1=yes"])
                    .ends(0);
            } else {
                place
                    .run(&[
                        "resume",
                        "--yes",
                        "--answer",
                        "repeat-undone-1=yes",
                        "--answer",
                        "measured-again=yes",
                    ])
                    .ends(0);
            }
            assert_eq!(read(&place, backup).as_deref(), Some("new\n"), "{step}");
        }
    }
}

#[test]
fn resume_asks_if_the_failed_step_has_changed_its_own_input() {
    for runbook in [
        r#"verb v(x: string) < DAMAGE; run "touch $x" >; on a < v (probe "cat app.conf") >"#,
        r#"on a < if (probe "cat app.conf") is "old" < DAMAGE; run "touch old" > else < DAMAGE; run "touch new" > >"#,
    ] {
        for (answer, made) in [(&[][..], "old"), (&["--answer", "measured-again=yes"], "new")] {
            let place = after_failure("own-input", &runbook.replace("DAMAGE", DAMAGE));
            place.run(&["resume", "--yes"]).ends(9);
            place.run(&["resume", "--yes"]).ends(9);
            place.write("app.conf", format!("{made}\n"));
            place.run(&[&["resume"], answer].concat()).ends(0);
            assert!(read(&place, made).is_some(), "{runbook}");
        }
    }
}

const GUARDED: [&str; 5] = [
    r#"on a < require ((probe "cat role") is "replica"); run "true"; WORK >"#,
    r#"on a < let role = probe "cat role"; require ($role is "replica"); WORK >"#,
    r#"on a < let role = probe "cat role"; let is = $role is "replica"; require ($is); run "true"; WORK >"#,
    r#"let role = locally < probe "cat role" >; require ($role is "replica"); on a < WORK >"#,
    r#"on b < run "true" >; on a < require ((probe "cat role") is "replica"); run "true"; WORK >"#,
];

#[test]
fn resume_checks_the_guards_of_a_begun_host_again() {
    for runbook in GUARDED {
        let place = after_failure("host-guards", &runbook.replace("WORK", "FAIL; FINISH"));
        place.write("role", "primary\n");
        place.run(&["resume", "--yes"]).ends(9);
        assert_eq!(read(&place, "finished"), None, "{runbook}");
        std::fs::remove_file(place.folder.path().join("role")).expect("it is there");
        place.run(&["resume", "--yes"]).ends(9);
        place.write("role", "replica\n");
        place.run(&["resume"]).ends(0);
    }
}

#[test]
fn resume_excuses_a_guard_that_the_run_has_made_false() {
    for runbook in GUARDED {
        let work = r#"run "echo primary > role"; FAIL; FINISH"#;
        let place = after_failure("own-guards", &runbook.replace("WORK", work));
        place.run(&["resume"]).ends(0);
    }
}

#[test]
fn resume_at_a_terminal_asks_who_has_made_a_guard_false() {
    for runbook in GUARDED {
        let work = r#"run "echo primary > role"; FAIL; FINISH"#;
        let place = after_failure("asked-guards", &runbook.replace("WORK", work));
        for (answer, code) in [("own-work=no", 9), ("own-work=yes", 0)] {
            let words = ["resume", "--answer", answer];
            let (ended, screen) = Terminal::start((40, 120), place.folder.path(), &words, &[]).end();
            assert_eq!(ended, Some(code), "{runbook}\n{screen}");
            assert_eq!(read(&place, "finished").is_some(), code == 0);
        }
    }
}

#[test]
fn let_does_not_excuse_the_rest_of_a_guard_of_the_run() {
    let guard = r#"let want = "replica"; on a < require ((probe "cat role") is $want) >"#;
    let runbook = format!("{guard}\non a < run \"echo primary > role\"; FAIL >");
    after_failure("guard-with-let", &runbook)
        .run(&["resume", "--yes"])
        .ends(9);
}

#[test]
fn later_host_keeps_the_values_from_before_the_first() {
    let runbook = r#"let old = locally < probe "cat role" >
        on a + b < require ($old is "replica"); run "true"; run "test $node = a -o -e fine" >"#;
    let place = after_failure("earlier-values", runbook);
    place.write("role", "primary\n");
    place.run(&["resume"]).ends(0);
}

#[test]
fn resume_ignores_the_guards_of_a_finished_host() {
    let runbook = r#"on a < require ((probe "cat role") is "replica"); run "true" >; on b < FAIL >"#;
    let place = after_failure("finished-guards", runbook);
    place.write("role", "primary\n");
    place.run(&["resume"]).ends(0);
}

const SENDING: [&str; 2] = [
    r#"copy "app.conf" to "got-$node""#,
    r#"run "cat > got-$node" input-file="app.conf""#,
];

fn after_first_host(cluster: &str, step: &str) -> Place {
    let runbook = format!("on a + b < run \"test $node = a -o -e fine\"; {step} >");
    after_failure(cluster, &runbook)
}

#[test]
fn resume_returns_to_the_folder_of_the_run() {
    for step in SENDING {
        let place = after_first_host("other-folder", step);
        let other = Place::new();
        other.write("app.conf", "staging\n");
        let words = ["resume"];
        let output = place.command(&words).current_dir(other.folder.path()).output();
        Told::of(&words, output.expect("the command starts")).ends(0);
        assert_eq!(read(&place, "got-b").as_deref(), Some("old\n"));
    }
}

#[test]
fn resume_stops_for_a_file_that_differs_from_what_finished_hosts_got() {
    for step in SENDING {
        let place = after_first_host("edited-file", step);
        place.write("app.conf", "newer\n");
        place.run(&["resume", "--yes"]).ends(2);
        assert_eq!(read(&place, "got-b"), None);
        place.run(&["resume", "--accept-changes"]).ends(0);
        assert_eq!(read(&place, "got-b").as_deref(), Some("newer\n"));
    }
}

#[test]
fn accepted_edit_does_not_cover_the_next() {
    let place = after_first_host("second-edit", SENDING[0]);
    std::fs::remove_file(place.folder.path().join("fine")).expect("it is there");
    place.write("app.conf", "newer\n");
    place.run(&["resume", "--accept-changes"]).ends(1);
    place.run(&["resume"]).ends(1);
    place.write("app.conf", "newest\n");
    place.run(&["resume"]).ends(2);
}

#[test]
fn file_that_the_runbook_writes_for_each_host_is_no_edit() {
    let runbook = r#"on a + b <
        locally < run "date +%N > app.conf" >
        run "test $node = a -o -e fine"
        copy "app.conf" to "got-$node"
    >"#;
    after_failure("own-file", runbook).run(&["resume"]).ends(0);
    let runbook =
        r#"on a < run "cat" input-file="app.conf" >; on b < probe "id" output-file="app.conf"; FAIL >"#;
    after_failure("own-file", runbook).run(&["resume"]).ends(0);
}

#[test]
fn resume_sends_a_corrected_file_that_no_host_has_kept() {
    for work in [
        r#"copy "app.conf" to "got-$node"; FAIL"#,
        r#"run "cat > got-$node && test -e fine" input-file="app.conf""#,
    ] {
        let place = after_failure("corrected-file", &format!("on a + b < {work} >"));
        place.write("app.conf", "newer\n");
        place.run(&["resume", "--yes"]).ends(0);
        assert_eq!(read(&place, "got-a").as_deref(), Some("newer\n"));
    }
}

#[test]
fn yes_repeats_a_block_only_after_its_own_undo() {
    for (cleanup, code) in [
        (r#"undo < run "rm -f maint" >"#, 0),
        (r#"undo < run "false" >"#, 8),
        (r#"finally < run "rm -f maint" >"#, 8),
    ] {
        let runbook = format!(r#"on a < {cleanup}; run "touch maint"; FAIL >"#);
        after_failure("own-undo", &runbook)
            .run(&["resume", "--yes"])
            .ends(code);
    }
}

#[test]
fn edit_repeats_or_drops_no_work_without_a_yes() {
    let sql = r#"on a < run "sh" input="echo 1 >>log"; run "sh" input="test -e fine"; FINISH >"#;
    let rolling =
        r#"let v = "v1"; on a + b < run "echo $v >>log"; run "test $node = a -o -e fine" >; on a < FINISH >"#;
    let chosen = r#"let v = "v1"; on a + b < if $v is "new" < run "echo >>log" >; run "test $node = a -o -e fine" >; on a < FINISH >"#;
    for (runbook, [old, new], (code, question)) in [
        (rolling, ["v1", "v2"], (9, "resend-step")),
        (chosen, ["v1", "new"], (9, "resend-step")),
        (
            sql,
            [r#"run "sh" input="echo 1 >>log";"#, ""],
            (8, "count-as-done"),
        ),
        (
            sql,
            ["on a <", r#"on a < run "sh" input="echo 0 >>log";"#],
            (8, "count-as-done"),
        ),
        (sql, ["echo 1", "echo 2"], (8, "count-as-done")),
        (
            r#"on a < probe "id" output-file="one"; FAIL; FINISH >"#,
            ["one", "two"],
            (8, "count-as-done"),
        ),
        (
            r#"on a < if not (succeeds "test -e m") < run "touch m"; FAIL >; FINISH >"#,
            ["-e m", "-f m"],
            (9, "measured-again"),
        ),
        (
            r#"on a < let b = probe "cat role"; run "echo new >role"; FAIL; run "echo $b >>log"; FINISH >"#,
            ["cat role", "cat ./role"],
            (9, "measured-again"),
        ),
    ] {
        let place = after_failure("edited-work", runbook);
        let log = read(&place, "log");
        place.write(
            "a.runbook",
            read(&place, "a.runbook")
                .expect("it was written")
                .replace(old, new),
        );
        for _ in 0..2 {
            place.run(&["resume", "--accept-changes", "--yes"]).ends(code);
            assert_eq!(
                (read(&place, "log"), read(&place, "finished")),
                (log.clone(), None),
                "{runbook}"
            );
        }
        place
            .run(&[
                "resume",
                "--accept-changes",
                "--answer",
                &format!("{question}=yes"),
            ])
            .ends(0);
        assert!(read(&place, "finished").is_some(), "{runbook}");
    }
}

#[test]
fn corrected_input_of_the_failed_step_needs_no_answer() {
    let runbook = r#"on a + b < run "sh" input="test $node = a" >"#;
    let place = after_failure("corrected-input", runbook);
    place.write("a.runbook", runbook.replace("test $node = a", "echo $node >>log"));
    place.run(&["resume", "--accept-changes"]).ends(0);
    assert_eq!(read(&place, "log").as_deref(), Some("b\n"));
}

#[test]
fn work_does_not_resume_without_its_set_up() {
    let rest = r#"finally < locally < run "rm $flag" > >; on a < FAIL; run "ls $flag >finished || true" >"#;
    let set_up = r#"let flag = locally < run "mktemp flag.XXXX" >"#;
    let place = after_failure("named-set-up", &format!("{set_up}; {rest}"));
    place
        .run(&["resume", "--yes", "--answer", "repeat-setup=yes"])
        .ends(0);
    assert!(read(&place, "finished").is_some_and(|it| it.starts_with("flag.")));

    let place = after_failure(
        "distant-set-up",
        &format!(r#"{set_up}; on b < run "touch x" >; {rest}"#),
    );
    place.run(&["resume", "--yes"]).ends(8);
    assert_eq!(read(&place, "finished"), None);
}

#[test]
fn resume_checks_an_opening_if_that_fails() {
    for guard in [
        r#"let v = probe "cat role"; if $v is "primary" < fail "no" >"#,
        r#"if (probe "cat role") is "replica" < note "fine" > else < fail "no" >; run "touch x""#,
    ] {
        let place = after_failure("opening-if", &format!("on a < {guard}; FAIL; FINISH >"));
        place.write("role", "primary\n");
        place.run(&["resume", "--yes"]).ends(9);
        assert_eq!(read(&place, "finished"), None);
        place.write("role", "replica\n");
        place.run(&["resume"]).ends(0);
    }
}

#[test]
fn resume_measures_the_value_of_the_last_guard_again() {
    let guard = r#"let before = probe "cat app.conf"; run "echo new >app.conf"; let role = probe "cat role"
        require ($role is "replica" and $before is "old")"#;
    let place = after_failure("last-guard", &format!("on a < {guard}; FAIL; FINISH >"));
    place.write("role", "primary\n");
    place.run(&["resume", "--yes"]).ends(9);
    place.run(&["resume", "--yes"]).ends(9);
    place.write("role", "replica\n");
    place.run(&["resume"]).ends(0);
    assert!(read(&place, "finished").is_some());
}

#[test]
fn finally_after_a_success_repeats_nothing() {
    let work = r#"finally < run "rm -f tmp" >; run "echo x >>log""#;
    for (earlier, failure) in [
        ("backup".to_owned(), "FAIL"),
        ("backup".to_owned(), r#"probe "test -e fine""#),
        (format!("for _i in [1] < {work} >"), "FAIL"),
        (format!("try < {work} >"), "FAIL"),
    ] {
        let place = after_failure(
            "early-cleanup",
            &format!("verb backup < {work} >; on a < {earlier}; {failure}; FINISH >"),
        );
        place.run(&["resume"]).ends(0);
        assert_eq!(read(&place, "log").as_deref(), Some("x\n"), "{earlier}");
        assert!(read(&place, "finished").is_some(), "{earlier}");
    }
}

#[test]
fn resume_does_not_go_on_without_what_a_cleanup_has_removed() {
    let (make, remove, work) = (
        r#"run "touch f""#,
        r#"run "rm f""#,
        r#"FAIL; run "cp f finished || true""#,
    );
    let place = after_failure(
        "caught-undo",
        &format!("on a < {make}; try < undo < {remove} >; FAIL >; {work} >"),
    );
    place.run(&["resume", "--yes"]).ends(0);
    assert!(read(&place, "finished").is_some());

    let runbook = format!("let _made = on a < {make} >; finally < on a < {remove} > >; on a < {work} >");
    after_failure("unnamed-set-up", &runbook)
        .run(&["resume", "--yes"])
        .ends(8);
}

#[test]
fn block_that_a_stored_value_refuses_can_start_over() {
    let runbook = r#"verb v < finally < run "touch x" >; run "touch y" >
        on a < FAIL; v; let role = run "cat role"; require ($role is "primary"); FINISH >"#;
    let place = after_failure("refused-value", runbook);
    place.run(&["resume"]).ends(4);
    place.write("role", "primary\n");
    place.run(&["resume"]).ends(4);
    place
        .run(&["resume", "--answer", "repeat-failed-block=yes"])
        .ends(0);
    assert!(read(&place, "finished").is_some());
}

#[test]
fn retry_checks_the_guards_of_its_step_again() {
    let guards = [
        r#"require ((probe "cat role") is "replica")"#,
        r#"let role = probe "cat role"; require ($role is "replica")"#,
        r#"if ((probe "cat role") is "primary") < fail "no" >"#,
        r#"wait up to 5s until ((probe "cat role") is "replica")"#,
        r#"if ((probe "cat role") is "primary") < skip "no" >"#,
        r#"probe "grep -q replica role""#,
    ];
    let frames = [
        "on a < GUARD; WORK >",
        "on a < run \"true\"; GUARD; if yes < WORK > >",
        "on b < GUARD >; on a < WORK >",
    ];
    let cases = [
        ("replica", &["retry"][..], true),
        ("primary", &["retry", "stop"], false),
        ("primary", &["retry", "retry"], true),
    ];
    for runbook in frames
        .map(|frame| guards.map(|it| frame.replace("GUARD", it)))
        .concat()
    {
        for (role, answers, is_done) in cases {
            if !is_sampled(format!("{runbook} {answers:?}")) {
                continue;
            }
            let work = r#"run "test -e later && touch finished""#;
            let place = after_failure("retry-guards", &runbook.replace("WORK", work));
            let mut terminal = Terminal::start((200, 200), place.folder.path(), &["resume"], &[]);
            for (count, answer) in answers.iter().enumerate() {
                terminal.wait("a question", |it| it.screen().matches("stop]").count() > count);
                place.write("role", role);
                place.write("later", "");
                terminal.press(&format!("{answer}\r"));
            }
            let (code, screen) = terminal.end();
            assert_eq!(code == Some(0), is_done, "{runbook}\n{screen}");
            assert_eq!(read(&place, "finished").is_some(), is_done, "{runbook}");
        }
    }
}

#[test]
fn guard_that_fails_during_a_question_is_not_blamed_on_the_run() {
    for runbook in GUARDED {
        let place = after_failure(
            "late-guards",
            &runbook.replace("WORK", r#"run "test -e later"; FINISH"#),
        );
        let mut terminal = Terminal::start((200, 200), place.folder.path(), &["resume"], &[]);
        terminal.wait("a question", |it| it.screen().contains("stop]"));
        place.write("role", "primary");
        place.write("later", "");
        terminal.press("stop\r");
        terminal.end();
        place.run(&["resume", "--yes"]).ends(9);
    }
}

#[test]
fn yes_neither_lacks_a_set_up_nor_repeats_other_work() {
    let steps = [
        r#"on a < run "echo x >>once" >"#,
        r#"on a < run "touch flag" >"#,
        r#"finally < on a < run "rm -f flag" > >"#,
    ];
    let orders = [[0, 1, 2], [0, 2, 1], [1, 0, 2], [1, 2, 0], [2, 0, 1], [2, 1, 0]];
    for order in orders {
        let apart =
            order.map(|it| steps[it]).join("; ") + r#"; on a < FAIL; run "ls flag >finished || true" >"#;
        for runbook in [apart.replace("\" >; on a <", "\";"), apart] {
            let place = after_failure("set-up-orders", &runbook);
            place.run(&["resume", "--yes"]);
            assert_eq!(read(&place, "once").as_deref(), Some("x\n"), "{runbook}");
            assert_ne!(read(&place, "finished").as_deref(), Some(""), "{runbook}");
        }
    }
}

#[test]
fn resume_asks_if_the_failed_step_has_changed_the_no_of_a_let() {
    for start in [
        r#"on a < let had = succeeds "test -e app""#,
        r#"let had = locally < succeeds "test -e app" >; on a < note "x""#,
        r#"let had = on any b < succeeds "test -e app" >; on a < note "x""#,
    ] {
        let work = r#"run "touch app && test -e later"; if not $had < FINISH > >"#;
        let place = after_failure("kept-no", &format!("{start}; {work}"));
        place.write("later", "");
        place.run(&["resume", "--yes"]).ends(9);
        place.run(&["resume", "--yes"]).ends(9);
        std::fs::remove_file(place.folder.path().join("app")).expect("the failed step made it");
        place.run(&["resume"]).ends(0);
        assert!(read(&place, "finished").is_some(), "{start}");
    }
}

#[test]
fn resume_asks_after_an_undo_on_finished_hosts() {
    let runbook = r#"on a + b < undo < on each host of a + b < run "rm -f v.$host" > >; run "touch v.$node"; run "test $node = a -o -e fine" >"#;
    after_failure("undo-everywhere", runbook)
        .run(&["resume", "--yes"])
        .ends(8);
}

#[test]
fn repeated_block_asks_before_it_loses_undone_work_or_a_value() {
    for work in [
        r#"if not (succeeds "test -d app") < run "mkdir app"; copy "app.conf" to "app/conf" >"#,
        r#"if not (succeeds "test -d app") < run "mkdir app"; undo < run "rm -f app/x" >; run "touch app/x" >"#,
        r#"undo < run "rm -f app/x" >; if not (succeeds "test -d app") < run "mkdir app"; run "touch app/x" >"#,
        r#"copy "role" to "other"; let old = run "cat app.conf"; run "echo new >app.conf"; note "$old""#,
    ] {
        let place = after_failure("undone-work", &format!("on a < {work}; FAIL >"));
        place.run(&["resume", "--yes"]).ends(9);
        place
            .run(&["resume", "--yes", "--answer", "measured-again=yes"])
            .ends(0);
    }
}

#[test]
fn resume_asks_about_an_edit_of_a_finished_copy() {
    let place = after_failure(
        "edited-copy",
        r#"on a < copy "role" to "other" mode=644 >; on a < FAIL >"#,
    );
    place.write(
        "a.runbook",
        read(&place, "a.runbook")
            .expect("it is there")
            .replace("644", "600"),
    );
    place.run(&["resume", "--yes", "--accept-changes"]).ends(8);
}

#[test]
fn later_block_asks_before_it_changes_a_skipped_host() {
    let runbook = r#"on a + b < run "test $node = b" >; on a + b < run "touch on-$node" >; on b < run "test -e later" >"#;
    for answer in ["yes", "no"] {
        let place = after_failure("skipped-host", runbook);
        let mut terminal = Terminal::start((200, 200), place.folder.path(), &["resume"], &[]);
        for (question, count, keys) in [
            ("stop]", 1, "skip"),
            ("[yes/no]", 1, answer),
            ("stop]", 2, "stop"),
        ] {
            terminal.wait(question, |it| it.screen().matches(question).count() >= count);
            terminal.press(&format!("{keys}\r"));
        }
        terminal.end();
        place.write("later", "");
        place.run(&["resume", "--yes"]).ends(0);
        assert_eq!(read(&place, "on-a").is_some(), answer == "yes");
    }
}

#[test]
fn folder_that_a_finally_has_removed_does_not_come_back_empty() {
    let (make, remove) = (
        r#"on a < run "mkdir st" >"#,
        r#"finally < on a < run "rm -rf st" > >"#,
    );
    let work = r#"on a < FAIL; run "ls st >seen" >"#;
    for fill in [
        r#"run "cp role st/role""#,
        r#"run "cp role st""#,
        r#"copy "role" to "st/role""#,
    ] {
        let place = after_failure("staging", &format!("{make}; on a < {fill} >; {remove}; {work}"));
        place
            .run(&["resume", "--yes", "--answer", "repeat-setup=yes"])
            .ends(0);
        assert_eq!(read(&place, "seen").as_deref(), Some("role\n"));
        let place = after_failure("staging", &format!("{make}; {remove}; on a < {fill} >; {work}"));
        place.run(&["resume", "--yes"]).ends(8);
    }
}

#[test]
fn resume_asks_before_it_forgets_a_half_done_rollback() {
    let rollback = r#"< run "echo old >app.conf && test -e fine"; fail "rolled back" >"#;
    for choice in [
        "try < FAIL > else",
        r#"try < probe "test -e fine" > else"#,
        r#"wait up to 1s until (succeeds "test -e fine") else"#,
        r#"if not (succeeds "test -e fine")"#,
    ] {
        let runbook = format!(r#"on a < run "echo new >app.conf"; {choice} {rollback} >"#);
        after_failure("half-rollback", &runbook)
            .run(&["resume", "--yes"])
            .ends(9);
    }
}

#[test]
fn repeated_block_keeps_the_output_file_of_a_run() {
    let runbook = r#"on a < run "cat app.conf" output-file=kept; finally < run "true" >; run "echo new >app.conf"; FAIL >"#;
    let place = after_failure("kept-output", runbook);
    place
        .run(&["resume", "--yes", "--answer", "repeat-undone-1=yes"])
        .ends(9);
    assert_eq!(read(&place, "kept").as_deref(), Some("old\n"));
}

#[test]
fn yes_does_not_repeat_work_that_no_cleanup_has_reverted() {
    for (cleanup, last) in [
        (r#"undo < note "call" >"#, "FAIL"),
        (r#"finally < probe "date" >"#, "FAIL"),
        (r#"undo < if no < run "rm log" > >"#, "FAIL"),
        (r#"finally < run "touch tidy" >; finally < FAIL >"#, ""),
    ] {
        let runbook = format!("on a < {cleanup}\nrun \"echo x >>log\"\n{last} >");
        let place = after_failure("unreverted", &runbook);
        place.run(&["resume", "--yes"]).ends(8);
        place.run(&["resume", "--mark", "done", "2", "a", "once"]).ends(0);
        place
            .run(&["resume", "--yes", "--answer", "repeat-undone-1=yes"])
            .ends(0);
        assert_eq!(read(&place, "log").as_deref(), Some("x\n"), "{runbook}");
    }
}

#[test]
fn on_any_prefers_a_host_that_was_not_skipped() {
    let runbook = r#"on a + b < run "test $node = b" >; on any a + b < run "echo $node >>log" >; on b < run "test -e later" >"#;
    let place = after_failure("any-skipped", runbook);
    place.run(&["resume", "--skip", "a"]).ends(1);
    place.write("later", "");
    place.run(&["resume"]).ends(0);
    assert_eq!(read(&place, "log").as_deref(), Some("b\n"));
    place.run(&["run", "a.runbook", "--limit", "a", "--yes"]).ends(1);
    place.run(&["resume", "--skip", "a"]).ends(0);
    assert_eq!(read(&place, "log").as_deref(), Some("b\na\n"));
}

#[test]
fn resume_retries_only_a_finally_that_failed_after_the_work() {
    for cleanup in ["FAIL; FINISH", r#"require (succeeds "test -n x"); FAIL; FINISH"#] {
        let runbook = format!(r#"on a + b < finally < {cleanup} >; run "echo $node >>log" >"#);
        let place = after_failure("idle-finally", &runbook);
        std::fs::remove_file(place.folder.path().join("fine")).expect("it was written");
        place.run(&["resume"]).ends(1);
        place.write("fine", "");
        place.run(&["resume", "--skip", "b"]).ends(0);
        assert_eq!(read(&place, "log").as_deref(), Some("a\n"), "{runbook}");
        assert!(read(&place, "finished").is_some(), "{runbook}");
    }
}
