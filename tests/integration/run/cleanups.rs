//! Failed cleanups, the restore of a `copy`, and steps that can do nothing.

use std::process::Output;

use tempfile::TempDir;

use crate::support::{Finish, program};

/// A folder that stands for the hosts `a` and `b`. `@` in a runbook is its path.
struct Place(TempDir);

impl Place {
    fn new(runbook: &str) -> Place {
        let place = Place(TempDir::new().expect("a folder can be made"));
        let path = place.0.path().to_string_lossy().into_owned();
        // Tests run side by side, and the lock goes by the cluster's name.
        let name: String = path.chars().filter(char::is_ascii_alphanumeric).collect();
        let nodes = "[nodes.a]\nconnection = \"local\"\n[nodes.b]\nconnection = \"local\"\n";
        place.write("cluster.toml", &format!("name = \"{name}\"\n{nodes}"));
        place.write("a.runbook", &runbook.replace('@', &path));
        place
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.0.path().join(name);
        std::fs::create_dir_all(path.parent().expect("it has a folder")).expect("the folder is writable");
        std::fs::write(path, text).expect("the folder is writable");
    }

    fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.0.path().join(name)).unwrap_or_default()
    }

    fn quorate(&self, line: &str) -> Output {
        let mut command = program();
        command.env("QUORATE_JOURNAL", self.0.path().join("journal"));
        command.current_dir(&self.0).args(line.split(' ')).finish()
    }

    /// The exit code, and all that was printed.
    fn carry_out(&self) -> (i32, String) {
        let (code, printed) = ending(&self.quorate("run a.runbook --yes"));
        (code, format!("{}\n{printed}", self.read("a.runbook")))
    }

    fn log(&self) -> String {
        Vec::from_iter(self.read("log").split_whitespace()).join(" ")
    }

    /// The files of a folder, hidden ones too, as `NAME=CONTENT`.
    fn files(&self, folder: &str) -> String {
        let entries = std::fs::read_dir(self.0.path().join(folder)).expect("it is a folder");
        let names = entries.map(|it| {
            it.expect("it is readable")
                .file_name()
                .to_string_lossy()
                .into_owned()
        });
        let mut files =
            Vec::from_iter(names.map(|it| format!("{it}={}", self.read(&format!("{folder}/{it}")))));
        files.sort();
        files.join(" ")
    }
}

fn ending(output: &Output) -> (i32, String) {
    let printed = [&output.stdout, &output.stderr].map(|it| String::from_utf8_lossy(it));
    (output.status.code().unwrap_or(-1), printed.concat())
}

fn log(word: &str) -> String {
    format!("run \"echo {word} >>@/log\"")
}

/// Blocks whose cleanup runs `CLEANUP`. Each fails if that does.
const CLEANUPS: [&str; 3] = [
    "undo < CLEANUP >; WORK; run \"false\"",
    "finally < CLEANUP >; WORK",
    "undo < note \"x\" > else < CLEANUP >; WORK",
];

/// What stands between a catcher and the block: a declaration, and the steps.
const NESTINGS: [(&str, &str); 5] = [
    ("", "BLOCK"),
    ("", "on b < BLOCK >"),
    (
        "",
        "on each inner of all_nodes in parallel < if $inner is b < BLOCK > >",
    ),
    ("verb stage < BLOCK >\n", "stage"),
    ("", "try < BLOCK > else < run \"echo inner >>@/log\" >"),
];

fn runbook_with(catcher: &str, (declaration, steps): (&str, &str), block: &str, cleanup: &str) -> String {
    let whole = format!(
        "{declaration}on all_nodes serially < {}; {} >",
        catcher.replace("STEPS", steps),
        log("next")
    );
    whole
        .replace("BLOCK", block)
        .replace("WORK", &log("work"))
        .replace("CLEANUP", cleanup)
}

#[test]
fn failed_cleanup_is_not_caught() {
    for catcher in [
        "try < STEPS > else < run \"echo caught >>@/log\" >",
        "retry 2 times < STEPS >",
    ] {
        for (block, nesting) in CLEANUPS.iter().flat_map(|block| NESTINGS.map(|it| (block, it))) {
            let place = Place::new(&runbook_with(catcher, nesting, block, "run \"ls /no-such-file\""));
            let (code, printed) = place.carry_out();
            assert_eq!((code, place.log().as_str()), (1, "work"), "{printed}");
        }
    }
}

#[test]
fn other_failures_are_still_caught() {
    let catcher = "try < STEPS > else < run \"echo caught >>@/log\" >";
    for (block, cleanup) in [
        (CLEANUPS[0], "run \"true\""),
        (CLEANUPS[0], "try < run \"false\" >"),
        // It only checks the finished work.
        (CLEANUPS[2], "probe \"false\""),
    ] {
        let place = Place::new(&runbook_with(catcher, NESTINGS[0], block, cleanup));
        let (code, printed) = place.carry_out();
        assert_eq!(
            (code, place.log().as_str()),
            (0, "work caught next work caught next"),
            "{printed}"
        );
    }
}

#[test]
fn older_undo_catches_its_own_failure_after_a_failed_one() {
    let older = format!("undo < try < run \"false\" >; {} >", log("older"));
    let place = Place::new(&format!(
        "on a < {older}; undo < run \"false\" >; run \"false\" >"
    ));
    let (code, printed) = place.carry_out();
    assert_eq!((code, place.log().as_str()), (1, "older"), "{printed}");
}

#[test]
fn failed_undo_does_not_disturb_another_host() {
    // `b` fails only after the last cleanup of `a`.
    let runbook = r#"on all_nodes in parallel <
        finally < run "touch @/ended-$node" >
        try <
          undo < run "test $node = b" >
          if $node is b < wait up to 1m until succeeds "test -e @/ended-a" >
          run "false"
        >
        run "echo $node >>@/log"
    >"#;
    let place = Place::new(runbook);
    let (code, printed) = place.carry_out();
    assert_eq!((code, place.log().as_str()), (1, "b"), "{printed}");
}

#[test]
fn on_any_stops_at_a_failed_finally() {
    for (cleanup, expected) in [("test $node = b", 1), ("true", 0)] {
        let runbook =
            format!("on any all_nodes < finally < probe \"{cleanup}\" >; probe \"test $node = b\" >");
        let (code, printed) = Place::new(&runbook).carry_out();
        assert_eq!(code, expected, "{printed}");
    }
}

const TOLERATED: &str = r#"on all_nodes MODE, tolerating 1 <
    undo < run "test -e @/can-undo" >
    run "test $node = b -o -e @/repaired"
    run "echo $node >>@/log"
>
on b < try < run "false" >; run "echo end >>@/log" >"#;

#[test]
fn tolerated_cleanup_continues_but_fails_the_run() {
    for (mode, can_undo) in [("serially", false), ("in parallel", false), ("serially", true)] {
        let place = Place::new(&TOLERATED.replace("MODE", mode));
        if can_undo {
            place.write("can-undo", "");
        }
        let (code, printed) = place.carry_out();
        assert_eq!(
            (code, place.log().as_str()),
            (i32::from(!can_undo), "b end"),
            "{printed}"
        );
    }
}

#[test]
fn resume_repeats_the_block_whose_undo_failed() {
    let block = "undo < run \"test -e @/repaired\" >; run \"echo $node >>@/log\"; run \"test -e @/repaired\"";
    let place = Place::new(&format!("on all_nodes < try < {block} > >"));
    assert_eq!(place.carry_out().0, 1);
    place.write("repaired", "");
    let (code, printed) = ending(&place.quorate("resume --yes --answer repeat-undone-1=yes"));
    assert_eq!((code, place.log().as_str()), (0, "a a b"), "{printed}");
}

#[test]
fn resume_remembers_a_tolerated_cleanup() {
    let place = Place::new(
        &TOLERATED
            .replace("MODE", "serially")
            .replace("try < run \"false\" >", "run \"test -e @/go\""),
    );
    assert_eq!(place.carry_out().0, 1);
    place.write("go", "");
    let (code, printed) = ending(&place.quorate("resume --yes"));
    assert_eq!((code, place.log().as_str()), (1, "b end"), "{printed}");
}

/// Blocks around a `copy` of each file in `$name`, and whether a later failure restores the files.
const AROUND_COPY: [(&str, bool); 10] = [
    ("for name in [one two] < COPY >", true),
    (
        "for name in (probe \"echo one two\" | split \" \") < COPY >",
        true,
    ),
    ("for name in [one two] < try < COPY > >", true),
    ("for name in [one two] < retry 2 times < COPY > >", true),
    (
        "for name in [one two] < finally < run \"true\" >; if (succeeds \"true\") < COPY > >",
        true,
    ),
    (
        "for from in (probe \"echo mid new\" | split \" \") < for name in (probe \"echo one two\" | split \" \") < copy \"$from/$name\" to \"@/etc/\" > >",
        true,
    ),
    ("losing app < for name in [one two] < COPY > >", true),
    (
        "for name in (probe \"echo one two\" | split \" \") < lasting $name >",
        true,
    ),
    ("for name in [one two] < stage $name >", true),
    ("for name in [one two] < on a < COPY > >", false),
];

fn place_with_files(steps: &str) -> Place {
    let declarations = "verb lasting(name: string) < undo with caller; try < COPY > >
        verb stage(name: string) < try < COPY > >
        service app < on all_nodes; command \"true $action\"; may lose 1 node >";
    let runbook = format!("{declarations}\non a < {steps} >");
    let place = Place::new(&runbook.replace("COPY", "copy \"new/$name\" to \"@/etc/\""));
    for (folder, name) in [("new", "one"), ("new", "two"), ("mid", "one"), ("mid", "two")] {
        place.write(&format!("{folder}/{name}"), folder);
    }
    place.write("etc/one", "old");
    place
}

#[test]
fn copy_is_restored_with_the_block_of_its_node() {
    for (steps, is_restored) in AROUND_COPY {
        for fails in [true, false] {
            let place = place_with_files(&format!("{steps}; run \"{}\"", !fails));
            let (code, printed) = place.carry_out();
            let files = if fails && is_restored {
                "one=old"
            } else {
                "one=new two=new"
            };
            assert_eq!(
                (code, place.files("etc").as_str()),
                (i32::from(fails), files),
                "{printed}"
            );
        }
    }
}

#[test]
fn restore_does_not_follow_a_switched_link() {
    let copies = [
        (r#""new/f" to "@/app/current/f""#, true),
        (r#""new/" to "@/app/current""#, true),
        (r#""new" to "@/app/current/../current/""#, true),
        // A link inside the target is not resolved beforehand, so its restore fails.
        (r#""outer/" to "@/app""#, false),
    ];
    for (copy, is_restored) in copies {
        let steps = format!("copy {copy}; run \"ln -sfn r2 @/app/current\"; run \"false\"");
        let place = Place::new(&format!("on a < try < {steps} > else < note \"caught\" > >"));
        for (name, text) in [
            ("new/f", "new"),
            ("outer/current/f", "new"),
            ("app/r1/f", "one"),
            ("app/r2/f", "two"),
            ("app/r2/new/f", "two"),
        ] {
            place.write(name, text);
        }
        std::os::unix::fs::symlink("r1", place.0.path().join("app/current")).expect("the folder is writable");
        let (code, told) = place.carry_out();
        let found = ["app/r1/f", "app/r1/new/f", "app/r2/f", "app/r2/new/f"].map(|it| place.read(it));
        let first = if is_restored { "one" } else { "new" };
        assert_eq!(
            (code == 0, found),
            (is_restored, [first, "", "two", "two"].map(String::from)),
            "{copy}: {told}"
        );
    }
}

#[test]
fn restore_keeps_what_others_put_into_a_new_folder() {
    let place = Place::new(r#"on a < copy "new/" to "@/app"; run "mv @/app/db @/app/data/"; run "false" >"#);
    for name in ["new/data/a b", "new/data/more/c", "new/other/d", "app/db"] {
        place.write(name, "text");
    }
    let (code, told) = place.carry_out();
    let is_there =
        ["data/db", "data/a b", "data/more", "other"].map(|it| place.0.path().join("app").join(it).exists());
    assert_eq!((code, is_there), (1, [true, false, false, false]), "{told}");
}

#[test]
fn caught_failure_restores_only_the_copies_inside_it() {
    let steps = "for name in [two] < COPY >; try < for name in [one] < COPY >; run \"false\" >";
    let place = place_with_files(steps);
    let (code, printed) = place.carry_out();
    assert_eq!(
        (code, place.files("etc").as_str()),
        (0, "one=old two=new"),
        "{printed}"
    );
}

#[test]
fn holding_looks_between_its_ends() {
    for every in ["", " every 5s"] {
        let place = Place::new(&format!(
            "on a < wait up to 1m until succeeds \"sh @/look @\" holding 4s{every} >"
        ));
        place.write("look", "echo look >>\"$1/log\"");
        let (code, printed) = place.carry_out();
        assert!(code == 0 && place.read("log").lines().count() > 2, "{printed}");
    }
}

fn codes(runbook: &str) -> Vec<String> {
    let output = Place::new(runbook).quorate("check a.runbook --format json");
    let found: Vec<serde_json::Value> = serde_json::from_slice(&output.stdout).expect("it is JSON");
    let codes = found.iter().filter_map(|it| it["code"].as_str());
    codes.map(str::to_owned).collect()
}

#[test]
fn check_warns_of_an_undo_that_no_step_follows() {
    for (runbook, is_idle) in [
        ("on a < RUN; UNDO >", true),
        ("on a < RUN; UNDO; note \"done\" >", true),
        ("on a < RUN; UNDO else < RUN > >", true),
        ("on a < RUN; if (succeeds \"true\") < UNDO > >", true),
        ("on a < for x in [1] < note \"$x\"; UNDO >; RUN >", true),
        ("on a < try < RUN; UNDO >; RUN >", true),
        ("on a < RUN; UNDO >\non b < RUN >", true),
        ("verb v < RUN; UNDO >\non a < v; RUN >", true),
        ("on a < UNDO; RUN >", false),
        ("on a < RUN; UNDO; finally < RUN > >", false),
        ("on a < RUN; undo < note \"kept\" > else < RUN > >", false),
        ("on a < if (succeeds \"true\") < UNDO >; RUN >", false),
        ("on a < within 1m < UNDO >; RUN >", false),
        ("on a < try < RUN > else < UNDO >; RUN >", false),
        ("verb v < undo with caller; RUN; UNDO >\non a < v; RUN >", false),
    ] {
        let found = codes(
            &runbook
                .replace("UNDO", "undo < RUN >")
                .replace("RUN", "run \"sync\""),
        );
        assert_eq!(
            found,
            Vec::from_iter(is_idle.then_some("check::idle_undo")),
            "{runbook}"
        );
    }
}

#[test]
fn check_warns_of_a_wait_that_measures_nothing() {
    for (declaration, test, is_idle) in [
        ("", "($old is \"ok\") holding 5s", true),
        ("", "(($old | lines | count) is 1)", true),
        (
            "guard good(text: string) < check $text is \"ok\" >",
            "good $old",
            true,
        ),
        (
            "fact same(text: string): string < $text >",
            "(same($old) is \"ok\")",
            true,
        ),
        ("", "((probe \"date\") is $old)", false),
        ("", "succeeds \"test -e $old\"", false),
        (
            "",
            "($old is \"ok\") holding 5s as long as succeeds \"true\"",
            false,
        ),
        ("fact today: string < probe \"date\" >", "(today is $old)", false),
        (
            "guard good(text: string) < check (probe \"date\") is $text >",
            "good $old",
            false,
        ),
    ] {
        let found = codes(&format!(
            "{declaration}\non a < let old = probe \"date\"; pause 1s; wait up to 1m until {test} >"
        ));
        assert_eq!(
            found,
            Vec::from_iter(is_idle.then_some("check::idle_wait")),
            "{test}"
        );
    }
}

#[test]
fn syntax_error_causes_no_other_finding() {
    let service = "service app < on all_nodes; command \"true $action\"; may lose 1 node >";
    for (runbook, others) in [
        (
            "param x: int = 1\non a 2 at a time <\n  run \"echo $x\"\n>",
            &[][..],
        ),
        ("verb v < run \"sync\" >\non a b c < v >", &[]),
        ("let x = 1 +\n\nshow 1\nshow $x", &[]),
        ("param x int\nshow 1\nshow $x", &[]),
        ("verb v(x) < run \"sync\" >\non a < v 1 >", &[]),
        ("guard g(x) < check yes >\nrequire g 1", &[]),
        ("fact f < 1 >\nshow (f)", &[]),
        ("use etcd,\nrequire healthy", &[]),
        ("on a <\n  undo < run \"sync\" >\n  run sync now\n>", &[]),
        ("SERVICE\non all_nodes <\n  stop app\n  start app,\n>", &[]),
        // These have nothing to do with the skipped text.
        (
            "let y = 1\nshow $z\non a b c < run \"sync\" >",
            &["check::unused_name", "check::unknown_variable"],
        ),
    ] {
        let (syntax, rest): (Vec<_>, Vec<_>) = codes(&runbook.replace("SERVICE", service))
            .into_iter()
            .partition(|it| it.starts_with("syntax::"));
        assert!(
            !syntax.is_empty() && rest == others,
            "{runbook}\n{syntax:?} {rest:?}"
        );
    }
}
