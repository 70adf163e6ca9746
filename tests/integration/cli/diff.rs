//! What `quorate diff` reports for each kind of edit, and under which heading.

use super::{Place, Told};

const WEAKENED: &str = "Weakened protection";

/// The part of the output under the first heading, if that is the one for weakened protection.
pub(super) fn weakened(out: &str) -> &str {
    let rest = out.strip_prefix(WEAKENED).unwrap_or_default();
    let ends = [
        "\nOther changes (",
        "\nChanges in the plan:",
        "\nBoth versions print the same plan",
    ];
    &rest[..ends.iter().filter_map(|it| rest.find(it)).min().unwrap_or(0)]
}

fn diff(old: &str, new: &str) -> Told {
    let place = Place::new();
    place.write("old.runbook", old);
    place.write("new.runbook", new);
    place.run(&["diff", "old.runbook", "new.runbook", "--sim"])
}

const RUNBOOK: &str = r#"param batch: int = 1 "nodes at once"
param word: string = "hello"
fact states: table(node: node, value: string) <
  on all_nodes in parallel < probe "systemctl is-active web" ok=[0 3] >
>
guard calm(most: int = 2) <
  let servers = mds | count
  check $servers more than $most else "too few"
>
guard idle < check (mds | count) at least 1 >
service web <
  on all_nodes
  members are (states | get node)
  up when value is "active"
  command "systemctl $action web"
  may lose 2 nodes
  before stop < require calm >
  after start < wait up to 1m until calm holding 10s >
>
verb tidy < run "rm -f /tmp/lock" >
verb settle(time: duration) < wait up to 1h until calm holding $time >
let floor = 3
require quorum
require ((mds | count) at least $floor)
confirm "Start?"
on node[1-3] serially, mds_master last, tolerating 1 <
  finally < tidy >
  undo < run "rollback" >
  run "upgrade" limit=10m
  run "migrate" ok=[0 4] expect=/done/
  probe "verify"
  restart web
  settle 30s
  wait up to 5m until healthy holding 1m
>
on cs_nodes in batches of $batch 2, at most 3 at once < run "echo $word" >
if holds idle < on node4 < require others-answer; run "compact" > >
note "finished"
"#;

/// Each row is a text of `RUNBOOK`, what replaces it, and a part of the reason.
const WEAKENING: &str = r#"
  may lose 2 nodes =>  => old.runbook:16: service `web`: The budget was removed
may lose 2 nodes => may lose 3 nodes => new.runbook:16: service `web`: The budget is higher
may lose 2 nodes => may lose a minority => may allow more members
may lose 2 nodes => may lose 1 node until calm => stop counting against the budget sooner
before stop < require calm > =>  => The checks before a stop were removed
before stop < require calm > => before stop < require calm most=0 > => The check changed
calm holding 10s => calm holding 5s => must hold is now shorter
value is "active" => value is not "failed" => may now count as up
ok=[0 3] => ok=[0 3 4] => fact `states`: Exit status 4
check $servers more than $most => check $servers at least $most => guard `calm`: The check changed
mds | count\n => mds | unique | count\n => `$servers` changed
most: int = 2 => most: int = 0 => guard `calm`: The parameters
at least 1 > => at least 1; require quorum > => A measurement changed
rm -f /tmp/lock => true => This verb changed; it is called from a cleanup
let floor = 3 => let floor = 1 => `$floor` changed
batch: int = 1 => batch: int = 6 => `$batch` changed
require quorum\n => \n => old.runbook:23: A check was removed
let floor => guard others-answer < check 0 is 0 >\nlet floor => `others-answer` now means the runbook's own guard
let floor => fact cs_nodes: nodes < (all_nodes) >\nlet floor => `cs_nodes` may now mean the runbook's own fact
require quorum\n => if $word is "x" < require quorum >\n => moved to a block with different
confirm "Start?" =>  => A confirmation was removed
node[1-3] serially => node[1-5] serially => now also runs on node[4-5]
node[1-3] serially => node[1-2] serially => checks no longer run on node3
node[1-3] serially => (mds | get host) serially => may be larger
serially, => in batches of 2, => in batches of 2 instead of one at a time
, mds_master last =>  => handled last
tolerating 1 => tolerating 2 => tolerates more failed nodes
tolerating 1 => tolerating 1, as root => runs as root
tolerating 1 => tolerating 1, or none => empty set
in batches of $batch 2 => in parallel => Nodes now run in parallel
$batch 2 => $batch 3 => in batches of $batch 3
at most 3 at once => at most 4 at once => More nodes can now run in parallel
, at most 3 at once =>  => More nodes can now run in parallel
finally < tidy > =>  => A `finally` was removed
undo < run "rollback" > =>  => An `undo` was removed
"rollback" => "true" => The cleanup changed
undo < run "rollback" >\n  run "upgrade" limit=10m => run "upgrade" limit=10m\n  undo < run "rollback" > => The order changed
limit=10m => limit=10m ok=[0 1 2] => new.runbook:29: Exit statuses 1, 2 now count as success
limit=10m => limit=10h => time limit changed
limit=10m => limit=10m may disconnect => lost connection
limit=10m => limit=10m done when (no) => `done when` changed
limit=10m => limit=10m canary=no => tested on one first
run "upgrade" limit=10m => try < run "upgrade" limit=10m > else < note "oh" > => A new `try`
run "upgrade" limit=10m => retry 3 times < run "upgrade" limit=10m > => A new `retry`
 expect=/done/ =>  => no longer checked
probe "verify" => probe "true" => The probe changed
probe "verify" => skip "enough" => A new `skip`
restart web => outage "why not" < restart web > => A new `outage`
settle 30s => settle 1s => The arguments of `settle`
  settle 30s =>  => A call was removed
healthy holding 1m => healthy => must hold is now shorter
healthy holding 1m => quorum holding 1m => a different condition
healthy holding 1m => healthy holding 1m every 2m => poll less often
healthy holding 1m => healthy holding 1m else < note "late" > => continue after the wait has failed
if holds idle => if not holds idle => The condition changed
note "finished" => on all_nodes in parallel < run "wipe" > => several nodes at once
note "finished" => let out = on node1 < run "wipe" ok=[0 1] >\nshow $out => non-zero exit statuses
"#;

const HARMLESS: &str = r#"
may lose 2 nodes => may lose 1 node
calm holding 10s => calm holding 20s
"too few" => "not enough"
"too few" => "too few"\n  check $servers less than 9
before stop < require calm > => before stop < require calm; require quorum >
"nodes at once" => "batch size"
"hello" => "goodbye"
require quorum\n => require quorum\nrequire healthy\n
tolerating 1 => tolerating 0
, tolerating 1 => , at most 1 at once
in batches of $batch 2 => serially
$batch 2 => $batch 1
on cs_nodes => on cs_nodes - node1
"upgrade" => "upgrade --all"
ok=[0 4] => ok=[0]
limit=10m => limit=10m expect=/ok/
up to 5m => up to 9m
healthy holding 1m => healthy holding 1m else < fail "late" >
"finished" => "done"
confirm "Start?" => confirm "Start?"\non node1 < run "prepare" >
"#;

fn edits(table: &str) -> impl Iterator<Item = (Vec<&str>, Told)> {
    table.lines().skip(1).map(|row| {
        let cells = Vec::from_iter(row.split(" => "));
        let [from, to] = [cells[0], cells[1]].map(|it| it.replace("\\n", "\n"));
        assert_eq!(RUNBOOK.matches(&from).count(), 1, "{row}");
        (cells, diff(RUNBOOK, &RUNBOOK.replace(&from, &to)))
    })
}

#[test]
fn diff_names_each_weakened_protection() {
    let wrong =
        edits(WEAKENING).filter(|(row, it)| it.code != Some(1) || !weakened(&it.out).contains(row[2]));
    let wrong = Vec::from_iter(wrong.map(|(row, it)| format!("{row:?}\n{}{}", it.out, it.err)));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn diff_lists_harmless_edits_as_other_changes() {
    let wrong =
        edits(HARMLESS).filter(|(_, it)| it.code != Some(1) || !it.out.starts_with("Other changes (1):"));
    let wrong = Vec::from_iter(wrong.map(|(row, it)| format!("{row:?}\n{}{}", it.out, it.err)));
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn diff_shows_weakened_protection_before_other_changes_and_the_plan() {
    let old = "on node1 <\n  run \"first\"\n  run \"upgrade\"\n>\n";
    let new = "on node1 <\n  run \"second\"\n  run \"upgrade\" ok=[0 1]\n>\n";
    let expected = "Weakened protection (1):\n\n\
        new.runbook:3: Exit status 1 now counts as success.\n    - run \"upgrade\"\n    + run \"upgrade\" ok=[0 1]\n\n\
        Other changes (1):\n\n\
        new.runbook:2: Changed.\n    - run \"first\"\n    + run \"second\"\n\n\
        Changes in the plan:\n\n--- old.runbook\n+++ new.runbook\n";
    let result = diff(old, new);
    assert!(result.ends(1).out.starts_with(expected), "{}", result.out);
}

#[test]
fn diff_sees_a_step_that_leaves_its_protected_block() {
    let old = "on node1 < require quorum; run \"a\"; run \"b\" >\non node2 < run \"c\" >\n";
    let new = "on node1 < require quorum; run \"a\" >\non node2 < run \"b\"; run \"c\" >\n";
    let result = diff(old, new);
    assert!(
        weakened(&result.ends(1).out).contains("moved to a block with different"),
        "{}",
        result.out
    );
}

#[test]
fn diff_compares_the_modules_beside_each_version() {
    let module = "module kv\nparam tag: string = 60s \"a tag\"\nlet most = 5\n\
        risk cluster \"deletes data\" ['kvctl wipe']\n\
        guard small < check (pstorage.mds | count) at most $most >\n";
    let place = Place::new();
    for folder in ["a", "b"] {
        std::fs::create_dir(place.folder.path().join(folder)).expect("a folder");
        place.write(&format!("{folder}/x.runbook"), "use kv\nrequire small\n");
    }
    place.write("a/kv.runbook", module);
    let compare = |from, to| {
        place.write("b/kv.runbook", module.replace(from, to));
        place.run(&["diff", "a/x.runbook", "b/x.runbook", "--sim"])
    };
    compare("let most", "# The limit.\n\nlet   most").ends(0);
    for (from, to, place) in [
        ("60s", "1m", "b/kv.runbook:2: "),
        ("= 5", "= 50", "b/kv.runbook:3: "),
        ("kvctl wipe", "kvctl other", "b/kv.runbook:4: "),
        ("risk cluster", "# risk cluster", "a/kv.runbook:4: "),
        (
            "let most",
            "program kvctl reads=[wipe]\nlet most",
            "b/kv.runbook:3: ",
        ),
        ("at most", "at least", "b/kv.runbook:5: guard `small`: "),
    ] {
        let result = compare(from, to);
        assert!(
            weakened(&result.ends(1).out).contains(place),
            "{to}: {}",
            result.out
        );
    }
}

#[test]
fn diff_never_prints_a_secret_that_is_written_out() {
    let old = "param pw: secret = \"hunter-one\"\nparam unused: int = 1\n\
        verb login(key: secret = \"k1z\") < run \"cat\" input=$key >\n\
        on node1 < run \"cat\" input=$pw; login >\n";
    let as_text = old
        .replace("pw: secret", "pw: string")
        .replace("\"cat\" input=$pw", "\"echo $pw\"");
    for new in [
        old.replace("hunter-one", "hunter-two"),
        old.replace("k1z", "k2z"),
        old.replace("login >", "login key=\"k2z\" >"),
        "on node1 < run \"true\" >\n".to_owned(),
        as_text,
    ] {
        let result = diff(old, &new);
        result.ends(1).prints("***").complains("old.runbook:2:");
        let all = format!("{}{}", result.out, result.err);
        assert!(
            !["hunter", "k1z", "k2z"].iter().any(|it| all.contains(it)),
            "{all}"
        );
    }
}

#[test]
fn diff_refuses_a_wrong_value_without_quoting_a_secret() {
    let place = Place::new();
    let runbook = "param pw: secret = \"hunter-one\"\nparam count: int = 1\non node1 < run \"head -$count\" input=$pw >\n";
    place.write("a.runbook", runbook);
    let result = place.run(&["diff", "a.runbook", "a.runbook", "--sim", "--set", "count=x"]);
    result.ends(2).complains("`count`");
    assert!(!result.err.contains("hunter"), "{}", result.err);
}

#[test]
fn diff_finds_one_edit_among_five_thousand_lines() {
    let steps = String::from_iter((0..5000).map(|number| format!("  run \"step {number}\"\n")));
    let old = format!("on node1 <\n{steps}>\n");
    let result = diff(&old, &old.replace("\"step 2500\"", "\"step 2500\" ok=[0 1]"));
    result
        .ends(1)
        .prints("Weakened protection (1):\n\nnew.runbook:2502: ");
    assert!(!result.out.contains("Other changes"));
}

#[test]
fn diff_counts_a_probe_inside_a_value_as_protection() {
    let old = r#"verb v(b: string) < note "$b" >
verb need < let c = probe "cat c" >
let file = "f"
on node1 <
  let b = probe "test -s backup" expect=/ok/; note "backup: $b"
  let n = probe "cat $file" | lines | same
  show (probe "df")
  v (probe "id")
  need
  run "wipe"
>"#;
    for (from, to) in [
        (
            r#"let b = probe "test -s backup" expect=/ok/; note "backup: $b""#,
            "",
        ),
        ("test -s backup", "true"),
        (" | same", ""),
        (r#"file = "f""#, r#"file = "g""#),
        (r#"show (probe "df")"#, ""),
        (r#""df""#, r#""true""#),
        (r#"v (probe "id")"#, ""),
        (r#""id""#, r#""true""#),
        ("  need\n", ""),
    ] {
        let result = diff(old, &old.replace(from, to));
        assert!(
            !weakened(&result.ends(1).out).is_empty(),
            "{from}: {}",
            result.out
        );
    }
}
