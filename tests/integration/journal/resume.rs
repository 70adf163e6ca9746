//! Resumes after people have changed the hosts or the runbook.

use crate::journal::Place;

const RUN: [&str; 5] = ["run", "a.runbook", "-i", "hosts.ini", "--yes"];

/// A service that is stopped while the file `stopped-NODE` exists.
const SERVICE: &str = r#"service kv <
  on web
  command "sh ctl $action $node"
  before stop < require (succeeds "test ! -e leads-$node") >
>
"#;
const CONTROL: &str =
    "case $1 in stop) touch stopped-$2 ;; start) rm stopped-$2 ;; *) test ! -e stopped-$2 || exit 3 ;; esac";
/// It fails on `b` until the file `fine` is there.
const WORK: &str =
    "[ $2 = a ] || [ -e fine ] || exit 1; [ -e stopped-$2 ] || printf LIVE- >>log; echo $1-$2 >>log";

/// A run that has finished `a`, and failed on `b` while the service was stopped.
fn failed_offline(body: &str) -> Place {
    let place = Place::new(&format!("{SERVICE}on web serially <\n{body}\n>\n"));
    place.write("ctl", CONTROL);
    place.write("work", WORK);
    place.run(&RUN).ends(1);
    place.write("fine", "");
    place
}

fn start_by_hand(place: &Place) {
    std::fs::remove_file(place.path("stopped-b")).expect("the run has stopped it");
}

#[test]
fn resume_stops_a_service_again_that_was_started_by_hand() {
    let place = failed_offline(r#"stop kv; run "sh work old $node"; start kv"#);
    start_by_hand(&place);
    place.run(&["resume", "--yes"]).ends(9).says("kv is running on b");
    place.write("leads-b", "");
    place
        .run(&["resume", "--answer", "stop-again=yes"])
        .ends(9)
        .says("leads-");
    assert_eq!(place.read("log"), "old-a\n");
    std::fs::remove_file(place.path("leads-b")).expect("it is there");
    place.run(&["resume", "--answer", "stop-again=yes"]).ends(0);
    assert_eq!(place.read("log"), "old-a\nold-b\n");
    assert!(!place.path("stopped-b").exists());
}

#[test]
fn service_that_was_left_stopped_stays_so() {
    let place = failed_offline(r#"leave kv stopped "retired"; run "sh work wipe $node""#);
    start_by_hand(&place);
    place.run(&["resume", "--answer", "stop-again=yes"]).ends(0);
    assert_eq!(place.read("log"), "wipe-a\nwipe-b\n");
}

#[test]
fn every_resume_measures_again() {
    let place = failed_offline(
        r#"stop kv; run "sh work old $node"; run "test $node = a -o -e go"; run "sh work next $node"; start kv"#,
    );
    start_by_hand(&place);
    place.run(&["resume", "--answer", "stop-again=yes"]).ends(1);
    start_by_hand(&place);
    place.write("go", "");
    place.run(&["resume"]).ends(9);
    place
        .run(&["resume", "--override", "state-differs=it is safe"])
        .ends(0);
    assert_eq!(place.read("log"), "old-a\nnext-a\nold-b\nLIVE-next-b\n");
}

#[test]
fn neither_try_nor_undo_works_on_a_service_that_runs_again() {
    let place = failed_offline(
        r#"stop kv; run "test $node = a -o -e fine"; try < undo < run "sh work undo $node" >; run "sh work x $node" > else < run "sh work y $node" >; start kv"#,
    );
    // The edit leaves the `try` as the first change of the resume.
    place.write(
        "a.runbook",
        &place
            .read("a.runbook")
            .replace(r#"run "test $node = a -o -e fine";"#, ""),
    );
    start_by_hand(&place);
    place.run(&["resume", "--accept-changes", "--yes"]).ends(9);
    assert_eq!(place.read("log"), "x-a\n");
}

#[test]
fn edited_step_skips_finished_hosts() {
    let place =
        failed_offline(r#"stop kv; run "sh work old $node"; run "test $node = a -o -e go"; start kv"#);
    place.write("a.runbook", &place.read("a.runbook").replace("old", "new"));
    place
        .run(&["resume", "--accept-changes"])
        .ends(1)
        .says("sh work new");
    place.write("go", "");
    place.run(&["resume"]).ends(0);
    assert_eq!(place.read("log"), "old-a\nnew-b\n");
}

#[test]
fn edited_step_never_runs_behind_a_finished_start() {
    let place =
        failed_offline(r#"stop kv; run "echo old-$node >>log"; start kv; run "test $node = a -o -e go""#);
    place.write("go", "");
    place.write(
        "a.runbook",
        &place
            .read("a.runbook")
            .replace("echo old-$node >>log", "sh work new $node"),
    );
    place
        .run(&["resume", "--accept-changes"])
        .ends(8)
        .says("match no step");
    place
        .run(&[
            "resume",
            "--accept-changes",
            "--yes",
            "--answer",
            "stop-again=yes",
        ])
        .ends(9)
        .says("the edit");
    assert_eq!(place.read("log"), "old-a\nold-b\n");
}

/// Each case has the first text, its edits, and the final log. `L x` logs a word, and `G n` fails before resume n.
#[test]
fn edits_neither_repeat_nor_skip_a_step() {
    let cases: [(&[&str], &str); 9] = [
        (
            &["on a < L x >; G 1; on a < L y; L x >", "G 1; on a < L y; L x >"],
            "x y x",
        ),
        (&["on a < L x >; G 1", "on a < L y >; on a < L x >; G 1"], "x y"),
        (&["on a < L x; G 1; L x >", "on a < G 1; L x >"], "x x"),
        (
            &[
                "within 10m < on a < L x >; G 1 >",
                "within 20m < on a < L x >; G 1 >",
            ],
            "x",
        ),
        (
            &[
                "on a < retry 1 times < L x >; G 1 >",
                "on a < retry 3 times < L x >; G 1 >",
            ],
            "x",
        ),
        (&["on a < L x >; G 1", "on a < L y >; G 1"], "x y"),
        (&["on a < L x; L y; G 1 >", "on a < L y; L x; G 1 >"], "x y"),
        (
            &[
                "on a < L x; G 1; G 2 >",
                "on a < G 1; G 2 >",
                "on a < G 1; G 2; L x >",
            ],
            "x x",
        ),
        (
            &[
                "on a < L x >; G 1; on a < L y >; G 2; on a < L z >",
                "G 1; on a < L y >; G 2; on a < L z >",
                "G 1; G 2; on a < L z >",
            ],
            "x y z",
        ),
    ];
    let written = |text: &str| {
        let steps = regex::Regex::new(r"L (\w)")
            .expect("it is a pattern")
            .replace_all(text, "run \"echo $1 >>log\"");
        let gates = regex::Regex::new(r"G (\d)").expect("it is a pattern");
        gates
            .replace_all(&steps, "locally < run \"test -e go-$1\" >")
            .into_owned()
    };
    for (texts, log) in cases {
        let place = Place::new(&written(texts[0]));
        place.run(&RUN).ends(1);
        for (edit, text) in texts.iter().enumerate().skip(1) {
            place.write("a.runbook", &written(text));
            place.write(&format!("go-{edit}"), "");
            place
                .run(&["resume", "--accept-changes", "--answer", "run-new-steps=yes"])
                .ends(i32::from(edit + 1 < texts.len()));
        }
        assert_eq!(
            Vec::from_iter(place.read("log").lines()).join(" "),
            log,
            "{texts:?}"
        );
    }
}

#[test]
fn bare_resume_ignores_a_later_run_that_only_looked() {
    let place = Place::new(r#"on a < run "test -e fine" >"#);
    place.run(&RUN).ends(1);
    place.write("look.runbook", r#"on a < probe "true" >"#);
    place.run(&["run", "look.runbook", "-i", "hosts.ini"]).ends(0);
    place.write("fine", "");
    place.run(&["resume"]).ends(0).says("test -e fine");
}

#[test]
fn history_selects_by_cluster_and_count() {
    let place = Place::new(r#"on a < probe "true" >"#);
    place.write(
        "other.toml",
        "name = \"other\"\n[nodes.a]\nconnection = \"local\"\n",
    );
    for inventory in ["other.toml", "other.toml", "hosts.ini"] {
        place.run(&["run", "a.runbook", "-i", inventory]).ends(0);
    }
    for (flags, rows, of_other) in [("-n 9", 3, 2), ("-n 2", 2, 1), ("-n 1 --cluster other", 1, 1)] {
        let words = Vec::from_iter("history --format json".split(' ').chain(flags.split(' ')));
        let printed = place.command(&words).output().expect("it runs").stdout;
        let runs: Vec<serde_json::Value> = serde_json::from_slice(&printed).expect("a list of runs");
        let others = runs.iter().filter(|run| run["cluster"] == "other").count();
        assert_eq!((runs.len(), others), (rows, of_other), "{flags}");
    }
}

#[test]
fn reworded_question_is_not_asked_again() {
    let place = Place::new(r#"on a < manual "Pull it." as pull; run "test -e fine" >"#);
    place
        .run(&["run", "a.runbook", "-i", "hosts.ini", "--answer", "pull=yes"])
        .ends(1);
    place.write(
        "a.runbook",
        &place.read("a.runbook").replace("Pull it", "Pull the disk"),
    );
    place.write("fine", "");
    place.run(&["resume", "--accept-changes"]).ends(0);
}

#[test]
fn resume_is_offered_only_if_it_can_pass_the_refusal() {
    let (read, change) = (r#"let ready = succeeds "test -e fine""#, r#"run "touch changed""#);
    let read = format!("let states = on web < {read}; row ready=$ready >");
    let (change, check) = (
        format!("on web < {change} >"),
        "require (all of $states have ready)",
    );
    for (steps, can_pass) in [([&read, &change], false), ([&change, &read], true)] {
        let place = Place::new(&format!("{}\n{}\n{check}\n", steps[0], steps[1]));
        let summary = place.run(&RUN).ends(4).text();
        assert_eq!(summary.contains("quorate resume"), can_pass, "{summary}");
        place.write("fine", "");
        place.run(&["resume", "--yes"]).ends(if can_pass { 0 } else { 4 });
    }
}

#[test]
fn resume_continues_without_a_host_that_has_left_the_inventory() {
    let place = Place::new(
        r#"on web serially < run "test $node = a"; run "echo $node >>log" >; locally < run "echo end >>log" >"#,
    );
    let named = ["--limit", "a,b", "--override", "crash-loop@b=it is known"];
    place.run(&[&RUN[..], &named].concat()).ends(1);
    let remaining = place
        .read("hosts.ini")
        .replace("b ansible_connection=local\n", "");
    place.write("hosts.ini", &remaining);
    place.run(&["resume", "--yes"]).ends(2);
    place.run(&["resume", "--yes", "--accept-changes"]).ends(0);
    assert_eq!(place.read("log"), "a\nend\n");
}

#[test]
fn host_without_an_answer_gets_no_longer_than_for_a_reboot() {
    let place = Place::new(
        r#"on a < run "sh crash" limit=1h done when (succeeds "exit 9" no=[1]); run "touch next" >"#,
    );
    place.write("crash", "kill -9 $(cat pid)");
    place.write(
        "cluster.toml",
        &format!(
            "name = \"silent-{}\"\nhosts = \"hosts.ini\"\nreboot-limit = \"10s\"\n",
            std::process::id()
        ),
    );
    let program = env!("CARGO_BIN_EXE_quorate");
    let mut killed = std::process::Command::new("sh");
    killed.args(["-c", r#"echo $$ >pid; exec "$0" run a.runbook --yes"#, program]);
    let like = place.command(&[]);
    killed.envs(like.get_envs().filter_map(|(name, value)| Some((name, value?))));
    let ended = killed.current_dir(place.path("")).output().expect("it starts");
    assert_eq!(ended.status.code(), None);
    place.run(&["resume", "--yes"]).ends(6);
    assert!(!place.path("next").exists());
}
