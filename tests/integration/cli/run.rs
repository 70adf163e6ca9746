//! `quorate run`.

use super::*;

#[test]
fn parameters_are_asked_for_all_at_once() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "param cs: int \"id of the chunk server\"\nparam mount: path \"where it is\"\n\
         param settle: duration = 5m\nnote \"$cs $mount $settle\"\n",
    );
    let run = |words: &[&str]| place.run(&[&["run", "a.runbook", "--sim"], words].concat());
    run(&[])
        .ends(2)
        .complains("--set cs=")
        .complains("id of the chunk server")
        .complains("--set mount=");
    run(&["--set", "cs=1", "--set", "mount=/a", "--set", "sc=1"])
        .ends(2)
        .complains("no parameter `sc`")
        .complains("did you mean `cs`?");
    run(&["--set", "cs=one", "--set", "mount=/a"])
        .ends(2)
        .complains("`cs`");
    run(&["--set", "cs"]).ends(2).complains("NAME=VALUE");
    run(&["--set", "cs=1", "--set", "mount=/a"])
        .ends(0)
        .prints("1 /a 5m");
}

#[test]
fn flags_are_checked_before_anything_runs() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\"\n");
    let run = |words: &[&str]| place.run(&[&["run", "a.runbook", "--sim"], words].concat());
    run(&["--limit", "nod1"])
        .ends(2)
        .complains("no node `nod1`")
        .complains("did you mean `node1`?");
    run(&["--limit", "node[1-"]).ends(2);
    run(&["--limit", "node[1-2]"]).ends(0);
    run(&["--limit", "mds_nodes"]).ends(0);
    run(&["--answer", "drop=maybe"])
        .ends(2)
        .complains("NAME=yes or NAME=no");
    place.write("b.runbook", "param c: command = \"true\"\non node1 < run $c >\n");
    let set = [
        "run",
        "b.runbook",
        "--sim",
        "--set",
        "c=make && make install; rm -rf /x",
    ];
    place.run(&set).ends(3).complains("check::hidden_status");
    place
        .run(&[&set[..], &["--override", "hidden_status=drill"]].concat())
        .ends(0);
    run(&["--override", "quorum"])
        .ends(2)
        .complains("NAME=\"reason\"");
    run(&["--override", "quorum= "])
        .ends(2)
        .complains("give a reason");
    run(&["--override", "qorum=drill"])
        .ends(2)
        .complains("did you mean `quorum`?");
    run(&["--override", "quorum@node99=drill"])
        .ends(2)
        .complains("no node `node99`");
    run(&["--fanout", "0"]).ends(2);
    run(&["--nonsense"]).ends(2);
    place.run(&[]).ends(2);
    place.run(&["--version"]).ends(0).prints("quorate ");
    place
        .run(&["run", "--help"])
        .ends(0)
        .prints("Example: quorate run");
}

#[test]
fn a_run_on_this_machine_is_told_from_the_first_line_to_the_ledger() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("here"));
    place.write(
        "a.runbook",
        "runbook drill\non web <\n  run \"printf 'a\\\\033[2J'\"\n  run \"exit 3\"\n  note \"never\"\n>\n",
    );
    let told = place.run(&["run", "a.runbook"]);
    told.ends(1)
        .prints("cluster here  runbook drill")
        .prints("│ a␛[2J")
        .prints("failed        localhost");
    told.complains("failed here on localhost")
        .complains("a.runbook:4");
    assert!(!told.out.contains("SIMULATED"), "{}", told.out);
    let told = place.run(&["run", "a.runbook", "--dry-run"]);
    told.ends(0)
        .prints("DRY RUN: nothing is changed")
        .prints("nothing was changed (2 changes skipped)");
    assert!(!told.out.contains("done "), "{}", told.out);
}

#[test]
fn all_that_a_run_does_and_prints_is_kept() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("kept"));
    place.write(
        "a.runbook",
        "runbook drill\non web <\n  run \"head -c 3000000 /dev/zero && echo end && echo bad >&2\"\n>\n",
    );
    let told = place.run(&["run", "a.runbook"]);
    let (name, entries) = kept(&place);
    told.ends(0)
        .complains(&format!("full record: quorate show {name}"));
    let ended = entries.iter().find(|line| line.contains("\"step_ended\""));
    let ended = ended.unwrap_or_else(|| panic!("{entries:?}"));
    let path = journal(&place)
        .join("output")
        .join(name)
        .join("0001-localhost.txt");
    let note = format!(
        "1951428 more bytes are left out: all of it is in {}",
        path.display()
    );
    assert!(
        ended.contains(&note) && ended.contains(r#""errors":"bad\n""#),
        "{}",
        &ended[ended.len() - 900..]
    );
    assert!(entries.last().is_some_and(|line| line.contains("run_ended")));
    let written = std::fs::read_to_string(path).expect("all output is kept");
    assert_eq!((written.len(), written.ends_with("\0end\n")), (3_000_004, true));
}

#[test]
fn what_cannot_be_kept_is_not_begun() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("not-kept"));
    place.write("a.runbook", "on web < run \"touch begun\" >\n");
    place.write("state", "no folder");
    let told = place.run(&["run", "a.runbook"]);
    told.ends(2)
        .complains("cannot be opened")
        .complains("not a directory")
        .complains("QUORATE_JOURNAL");
    assert!(!place.folder.path().join("begun").exists());
}

#[test]
fn a_refusal_says_what_was_measured_and_exits_with_4() {
    let place = Place::new();
    place.write("a.runbook", "require quorum spare=5\n");
    place
        .run(&["run", "a.runbook", "--sim"])
        .ends(4)
        .complains("refused here")
        .complains("metadata servers");
    place.write("a.runbook", "confirm \"really?\"\n");
    place
        .run(&["run", "a.runbook", "--sim"])
        .ends(8)
        .complains("--answer confirm-1=yes");
    place
        .run(&["run", "a.runbook", "--sim", "--answer", "confirm-1=no"])
        .ends(8);
    place
        .run(&["run", "a.runbook", "--sim", "--answer", "confirm-1=yes"])
        .ends(0);
    place.run(&["run", "a.runbook", "--sim", "--yes"]).ends(0);
}

#[test]
fn values_and_answers_are_checked_before_the_run() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "param l: string... = []\nparam s: service = pstorage-mdsd\nparam n: int = 1\nshow $l\nshow $s\n\
         show $n\nconfirm \"Go on?\" as go\n",
    );
    let run = |words: &[&str]| place.run(&[&["run", "--sim", "a.runbook"], words].concat());
    for (given, shown) in [
        ("l=[/a /b]", "/a /b"),
        ("l=/a,/b", "/a /b"),
        ("l=[/a, /b]", "/a /b"),
    ] {
        let told = run(&["--yes", "--set", given]);
        told.ends(0);
        assert!(told.out.contains(shown), "{given}: {}", told.out);
    }
    let cases: [(&[&str], &str); 6] = [
        (&["--set", "s=nosuch"], "there is no service `nosuch`"),
        (&["--set", "s=pstorage-mds"], "did you mean `pstorage-mdsd`?"),
        (&["--set", "=3"], "--set =3: write NAME=VALUE"),
        (
            &["--answer", "nogo=yes"],
            "the script has no such question; its questions are go",
        ),
        (
            &["--answer", "go=yes", "--answer", "go=no"],
            "--answer go is given twice",
        ),
        (&["--set", "m=3"], "the script has no parameter `m`"),
    ];
    for (words, says) in cases {
        let told = run(words);
        told.ends(2);
        assert!(told.err.contains(says), "{words:?}: {}", told.err);
    }
    place.write("b.runbook", "param n: int\nshow $n\n");
    let told = place.run(&["run", "--sim", "b.runbook", "--set", "m=3"]);
    told.ends(2);
    assert!(told.err.contains("no parameter `m`"), "{}", told.err);
}

#[test]
fn a_mistyped_override_is_told_beside_findings() {
    let place = Place::new();
    place.write("a.runbook", "on mds_nodes < stop pstorage-mdsd >\n");
    let told = place.run(&["run", "--sim", "a.runbook", "--override", "quorumm=why"]);
    told.ends(2);
    assert!(told.err.contains("check::stops_too_many"), "{}", told.err);
    assert!(
        told.err
            .contains("cannot override `quorumm`: the name is unknown"),
        "{}",
        told.err
    );
}

#[test]
fn secrets_come_from_files() {
    let place = Place::new();
    place.write("key", "abc\n");
    place.write(
        "a.runbook",
        "param key: secret\non any mds_nodes < run \"cat\" input=$key expect=/^abc$/ >\n",
    );
    let told = place.run(&["run", "--sim", "a.runbook", "--set", "key=@key"]);
    assert!(!told.err.contains("warning"), "{}", told.err);
    assert!(told.out.contains("│ abc"), "{}", told.out);
    let told = place.run_with_input(&["run", "--sim", "a.runbook", "--set", "key=@-"], b"abc\n");
    assert!(!told.err.contains("warning"), "{}", told.err);
    let told = place.run(&["run", "--sim", "a.runbook", "--set", "key=abc"]);
    assert!(
        told.err.contains("warning: --set key: other users"),
        "{}",
        told.err
    );
    let told = place.run(&["run", "--sim", "a.runbook", "--set", "key=@nosuch"]);
    told.ends(2);
}

/// A text over lines reaches the program as it stands, whatever editor wrote it.
#[test]
fn input_keeps_its_lines() {
    let place = Place::new();
    place.write(
        "here.toml",
        "name = \"input\"\n[nodes]\na = { connection = \"local\" }\n",
    );
    let cases = [
        ("\"one\ntwo\n\"", "one\ntwo\n"),
        ("\"one\r\ntwo\r\n\"", "one\ntwo\n"),
        ("\"\n    one\n      two\n  \"", "one\n  two\n"),
        ("\"one\ntwo\"", "one\ntwo"),
        ("\"one\\r\\n\"", "one\r\n"),
    ];
    for (written, expected) in cases {
        place.write(
            "a.runbook",
            format!("on a < run \"cat > seen\" input={written} >\n"),
        );
        place.run(&["run", "a.runbook", "-i", "here.toml"]).ends(0);
        let seen = std::fs::read_to_string(place.folder.path().join("seen")).expect("it was written");
        assert_eq!(seen, expected, "{written}");
    }
}

/// What a value cannot hold whole is unknown: its beginning is sent nowhere.
#[test]
fn half_a_value_goes_nowhere() {
    let place = Place::new();
    let inventory = "name = \"long\"\n[nodes]\na = { connection = \"local\" }\n";
    place.write("here.toml", inventory);
    for (length, code) in [(1_000_000, 0), (2_000_000, 1)] {
        let long = format!("printf '%0{length}d' 0");
        let text =
            format!("on a <\n  let long = probe \"{long}\"\n  run \"cat > seen-{length}\" input=$long\n>\n");
        place.write("a.runbook", &text);
        let told = place.run(&["run", "a.runbook", "-i", "here.toml"]);
        told.ends(code);
        let seen = std::fs::read(place.folder.path().join(format!("seen-{length}")));
        match code {
            0 => assert_eq!(seen.expect("it was written").len(), length),
            _ => assert!(
                seen.is_err() && told.err.contains("more than 1 MB"),
                "{}",
                told.err
            ),
        }
    }
}

#[test]
fn acts_are_asked_for_and_timed_as_told() {
    let place = Place::new();
    place.write("sleep.runbook", "on node1 < run \"sleep 90\" >\n");
    // Nobody is there to say yes, so nothing is done.
    place
        .run(&["run", "sleep.runbook", "--sim", "--step"])
        .ends(8)
        .complains("there is no terminal");
    place
        .run(&["run", "sleep.runbook", "--sim", "--step", "--yes"])
        .ends(0)
        .prints("step-2");
    place
        .run(&["run", "sleep.runbook", "--sim", "--timeout", "10s"])
        .ends(6)
        .complains("longer than 10s");
    place
        .run(&["run", "sleep.runbook", "--sim", "--timeout", "soon"])
        .ends(2)
        .complains("duration");
}

#[test]
fn a_node_that_a_limit_takes_away_is_not_touched() {
    let place = Place::new();
    place.write("hosts.ini", "[web]\nw[1:4] ansible_connection=local\n[db]\nw4\n");
    place.write("a.runbook", "on web serially < note \"at $node\" >\n");
    let cases = [
        ("web!w1", "w2 w3 w4"),
        ("@web!w1", "w2 w3 w4"),
        ("web:!w1", "w2 w3 w4"),
        ("web,!w1", "w2 w3 w4"),
        ("!w1", "w2 w3 w4"),
        ("all:!w1", "w2 w3 w4"),
        ("web!db", "w1 w2 w3"),
        ("web:!db", "w1 w2 w3"),
        ("web&db", "w4"),
        ("web:&db", "w4"),
        ("w[1-4]!db", "w1 w2 w3"),
    ];
    for (limit, nodes) in cases {
        let told = place.run(&["run", "a.runbook", "-i", "hosts.ini", "--limit", limit]);
        told.ends(0);
        let noted: Vec<&str> = ["w1", "w2", "w3", "w4"]
            .into_iter()
            .filter(|node| told.out.contains(&format!("at {node}")))
            .collect();
        assert_eq!(noted.join(" "), nodes, "{limit}: {}", told.out);
        let told = place.run(&["nodes", "expand", "-i", "hosts.ini", limit]);
        assert_eq!(told.out.trim(), nodes, "{limit}");
    }
    place
        .run(&["run", "a.runbook", "-i", "hosts.ini", "--limit", "web!w9"])
        .ends(0)
        .complains("has no node `w9`");
    // In a runbook sets in quotes are read in the same way.
    place.write("a.runbook", "on \"w[1-4]!db\" serially < note \"at $node\" >\n");
    let told = place.run(&["run", "a.runbook", "-i", "hosts.ini"]);
    told.ends(0).prints("at w3");
    assert!(!told.out.contains("at w4"), "{}", told.out);
}

#[test]
fn an_exported_run_is_asked_for_where_it_left() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("exported"));
    place.write(
        "a.runbook",
        "on web < run \"echo once >> log\"; run \"test -e fine\" >\n",
    );
    place.run(&["run", "a.runbook"]).ends(1);
    let (name, _) = kept(&place);
    place.run(&["export", "-o", "run.json"]).ends(0);
    place.write("fine", "");
    place.run(&["resume", "--answer", "continue-exported=no"]).ends(8);
    for flags in [&[][..], &["--yes"]] {
        let told = place.run(&[&["resume"], flags].concat());
        told.ends(8)
            .complains("was exported from this machine at 20")
            .complains("--answer continue-exported=yes");
    }
    place
        .run(&["resume", "--answer", "continue-exported=yes"])
        .ends(0);
    let log = std::fs::read_to_string(place.folder.path().join("log"));
    assert_eq!(log.expect("it was written"), "once\n");
    // The word that it has ended lies on the nodes, and this machine is one.
    let _ = std::fs::remove_file(format!("/var/tmp/quorate-ended-{name}"));
}

#[test]
fn a_local_node_needs_no_ssh() {
    let place = Place::new();
    place.write("a.runbook", "on all_nodes < run \"touch here\" >\n");
    let own = "name = \"local-node-test\"\n[nodes.admin]\nconnection = \"local\"\n";
    place.write("cluster.toml", own);
    place.run(&["run", "a.runbook"]).ends(0);
    // Beside an address it is a variable like any other, as in the first release.
    let far = "name = \"c\"\n[nodes.far]\naddress = \"127.0.0.9\"\nconnection = \"local\"\n";
    place.write("cluster.toml", far);
    place.write("b.runbook", "on far < note \"by ${node.connection}\" >\n");
    place
        .run(&["run", "b.runbook", "--sim", "-i", "cluster.toml"])
        .ends(0)
        .prints("by local");
}

#[test]
fn a_command_of_the_inventory_hears_how_runs_go() {
    let place = Place::new();
    place.write(
        "cluster.toml",
        "name = \"told\"\n[nodes]\na = { connection = \"local\" }\n[notify]\ncommand = \"jq -c '[.event, .runbook, .exit_code, .message]' >> told\"\n",
    );
    place.write("good.runbook", "runbook good\non a < run \"true\" >\n");
    place.write("bad.runbook", "runbook bad\non a < run \"exit 3\" >\n");
    place.run(&["run", "good", "--dry-run"]).ends(0);
    place.run(&["run", "good"]).ends(0);
    place.run(&["run", "bad"]).ends(1);
    let told = std::fs::read_to_string(place.folder.path().join("told")).expect("it is written");
    let told: Vec<&str> = told.lines().collect();
    assert_eq!(
        told,
        [
            r#"["started","good",null,null]"#,
            r#"["ended","good",0,null]"#,
            r#"["started","bad",null,null]"#,
            r#"["failed","bad",1,"`exit 3` ended with status 3"]"#,
        ]
    );
}

/// What a command does may stand in a value alone.
#[test]
fn values_make_no_way_round_the_guards() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "param action: string = \"status\"\nparam name: string = \"sshd\"\non node1 <\n  probe \"service pstorage-mdsd $action\"\n  run \"service $name restart\"\n>\n",
    );
    let run = |settings: &[&str]| place.run(&[&["run", "a.runbook", "--sim", "--yes"], settings].concat());
    run(&["--set", "action=stop"])
        .ends(4)
        .complains("`service pstorage-mdsd stop` changes the cluster");
    // A value that makes it a restart brings the guards with it, and an old override lifts none of them.
    for (name, code) in [("sshd", 0), ("pstorage-mdsd", 4)] {
        let runbook = "param name: string\non mds_nodes in parallel < run \"service $name stop\" >\n";
        place.write("b.runbook", runbook);
        let name = format!("name={name}");
        place
            .run(&[
                "run",
                "b.runbook",
                "--sim",
                "--yes",
                "--set",
                &name,
                "--override",
                "goes_round_service=it hangs",
            ])
            .ends(code);
    }
}

#[test]
fn failure_inside_a_module_points_to_the_calling_line() {
    let place = Place::new();
    place.write(
        "site.runbook",
        "module site\nverb inner(ok: bool) <\n  if not $ok < fail \"not ready\" >\n>\nverb outer(ok: bool) < inner $ok >\n",
    );
    // The same place of the module fails twice, and the first failure is caught.
    place.write(
        "a.runbook",
        "use \"site.runbook\"\non node1 <\n  try < outer no > else < note \"caught\" >\n  outer yes\n  outer no\n>\n",
    );
    place
        .run(&["run", "a.runbook", "--sim"])
        .ends(1)
        .complains("[a.runbook:5:3]")
        .complains("failed here on node1 (in site.runbook:3)");
}

#[test]
fn failed_copy_points_to_the_copy() {
    let place = Place::new();
    place.write(
        "a.runbook",
        "on node[1-3] in parallel <\n  note \"a\"\n  copy \"missing\" to \"/etc/a\"\n>\n",
    );
    place
        .run(&["run", "a.runbook", "--sim"])
        .ends(1)
        .complains("[a.runbook:3:3]")
        .complains("(in stdlib/files.runbook:");
}

#[test]
fn refusal_in_a_hook_points_to_the_stop() {
    let place = Place::new();
    place.write(
        "site.runbook",
        "module site\nservice app <\n  on all_nodes\n  command \"service app $action\"\n  before stop < require (1 is 2) else \"busy\" >\n>\n",
    );
    place.write(
        "a.runbook",
        "use \"site.runbook\"\non node1 <\n  note \"a\"\n  restart app\n>\n",
    );
    place
        .run(&["run", "a.runbook", "--sim"])
        .ends(4)
        .complains("[a.runbook:4:3]")
        .complains("refused here on node1 (in site.runbook:5)");
}

/// A place in which `block` has failed after its change of `mode`, and the cause is gone.
fn after_failed_block(name: &str, block: &str) -> Place {
    let change = r#"run "echo fast > mode"; copy "new" to "target"; run "test -e fine""#;
    let place = Place::new();
    place.write("cluster.toml", this_machine(name));
    for (file, text) in [("mode", "slow\n"), ("new", "new\n"), ("target", "old\n")] {
        place.write(file, text);
    }
    place.write(
        "a.runbook",
        format!("on web < {} >\n", block.replace("CHANGE", change)),
    );
    place.run(&["run", "a.runbook"]).ends(1);
    place.write("fine", "");
    place
}

#[test]
fn repeated_block_does_not_take_its_own_change_for_the_state_before() {
    let blocks = [
        (r#"if (probe "cat mode") is "slow" < CHANGE >"#, 9),
        (r#"if (probe "cat mode") is "fast" < skip "done" >; CHANGE"#, 9),
        (
            r#"for m in (probe "cat mode" | lines | where it is "slow") < note $m; CHANGE >"#,
            9,
        ),
        (
            r#"run "touch flag"; let m = probe "cat mode"; CHANGE; note $m"#,
            9,
        ),
        (
            r#"finally < run "true" >; on web < let m = probe "cat mode"; CHANGE; note $m >"#,
            9,
        ),
        (
            r#"let m = probe "cat new"; if $m is "new" < CHANGE >; skip "done""#,
            0,
        ),
        (
            r#"let time = probe "date +%N"; let name = "old-$time"; CHANGE; note $name"#,
            0,
        ),
        (
            r#"copy "new" to "target"; if not (succeeds "test -e fine") < run "id"; fail "no" >"#,
            0,
        ),
    ];
    for (block, code) in blocks {
        let place = after_failed_block("repeated-block", block);
        place.run(&["resume", "--yes"]).ends(code);
        if code != 0 {
            place.run(&["resume", "--answer", "measured-again=yes"]).ends(0);
        }
    }
}

#[test]
fn repeated_block_sees_a_repair_by_hand() {
    let block = r#"let m = probe "cat mode"; CHANGE; run "echo $m > mode""#;
    let place = after_failed_block("repaired-block", block);
    place.run(&["resume", "--yes"]).ends(9);
    place.write("mode", "slow\n");
    place.run(&["resume"]).ends(0);
    let mode = std::fs::read_to_string(place.folder.path().join("mode"));
    assert_eq!(mode.expect("it was written"), "slow\n");
}

#[test]
fn resume_questions_take_their_answers_by_name() {
    let place = Place::new();
    place.write("cluster.toml", this_machine("named-answers"));
    place.write(
        "a.runbook",
        "on web < run \"echo one >> log\"; undo < run \"true\" >; run \"test -e fine\" >\n",
    );
    place.run(&["run", "a.runbook"]).ends(1);
    place
        .run(&["resume"])
        .ends(8)
        .complains("--answer repeat-undone-1=yes");
    place.run(&["resume", "--answer", "repeat-undone-1=no"]).ends(8);
    place.run(&["resume", "--answer", "repeat-undone-1=yes"]).ends(1);
    place.write("fine", "");
    place.run(&["resume", "--answer", "repeat-undone-1=yes"]).ends(0);
    let log = std::fs::read_to_string(place.folder.path().join("log"));
    assert_eq!(log.expect("it was written"), "one\none\none\n");
}
