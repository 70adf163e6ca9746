//! `quorate check` and `fmt`.

use super::*;
use crate::support::root;

#[test]
fn files_that_are_no_scripts_are_told_apart() {
    let place = Place::new();
    place.write("latin.runbook", b"note \"a\"\n# caf\xe9\n");
    place.write("good.runbook", "note \"hello\"\n");
    std::fs::create_dir(place.folder.path().join("folder")).expect("a folder");
    let cases = [
        // the file, the text of it
        ("latin.runbook", "`latin.runbook` is not UTF-8 text: line 2"),
        ("folder", "`folder` is a folder"),
        ("god.runbook", "there is no file `god.runbook`"),
        ("god.runbook", "did you mean `good.runbook`?"),
        ("nowhere/a.runbook", "the folder `nowhere` does not exist either"),
    ];
    for (file, text) in cases {
        place.run(&["check", file]).ends(2).complains(text);
        place.run(&["run", file, "--sim"]).ends(2).complains(text);
        place.run(&["fmt", file]).ends(2).complains(text);
    }
}

#[test]
fn an_empty_script_is_an_error() {
    let place = Place::new();
    for text in ["", "\n\n", "# only a comment\n"] {
        place.write("empty.runbook", text);
        place
            .run(&["check", "--sim", "empty.runbook"])
            .ends(3)
            .complains("the script is empty");
        place
            .run(&["run", "empty.runbook", "--sim"])
            .ends(3)
            .complains("the script is empty");
    }
}

#[test]
fn a_script_may_come_from_standard_input() {
    let place = Place::new();
    place
        .run_with_input(&["check", "--sim", "-"], b"note \"hello\"\n")
        .ends(0);
    place
        .run_with_input(&["check", "--sim", "-"], b"note \"hello\n")
        .ends(3)
        .complains("standard input");
    place
        .run_with_input(
            &["run", "-", "--sim"],
            b"#!/usr/bin/env -S quorate run\nnote \"hello\"\n",
        )
        .ends(0)
        .prints("hello");
    let text = b"note \"hello\"\n";
    let told = place.run_with_input(&["fmt", "-"], text);
    assert_eq!(told.ends(0).out.as_bytes(), text);
}

#[test]
fn too_much_is_refused_quickly() {
    let place = Place::new();
    place.write("large.runbook", "# a comment\n".repeat((50 << 20) / 12));
    place
        .run(&["check", "large.runbook"])
        .ends(2)
        .complains("`large.runbook` is too large");
    let deep = format!(
        "{}note \"a\"{}\n",
        "locally < ".repeat(10_000),
        " >".repeat(10_000)
    );
    place.write("deep.runbook", deep);
    place.run(&["check", "--sim", "deep.runbook"]).ends(3);
    place.run(&["fmt", "deep.runbook"]).ends(3);
    let broken = "stop }\n".repeat(5_000);
    place.write("broken.runbook", broken);
    place
        .run(&["check", "--sim", "broken.runbook"])
        .ends(3)
        .complains("more findings");
}

#[test]
fn each_shipped_runbook_is_checked_on_a_cluster_of_its_system() {
    let place = Place::new();
    for runbook in RUNBOOKS {
        place
            .run(&["check", runbook.name, "--sim"])
            .ends(0)
            .prints("nothing wrong");
    }
}

#[test]
fn modules_are_followed() {
    let place = Place::new();
    place.write("a.runbook", "use \"b.runbook\"\nnote \"a\"\n");
    place.write("b.runbook", "module b\nuse \"c.runbook\"\n");
    place.write("c.runbook", "module c\nuse \"a.runbook\"\n");
    place
        .run(&["check", "--sim", "a.runbook"])
        .ends(3)
        .complains("`a.runbook` uses itself, through `b.runbook` and `c.runbook`");
    place.write("self.runbook", "use \"self.runbook\"\n");
    place
        .run(&["check", "--sim", "self.runbook"])
        .ends(3)
        .complains("`self.runbook` uses itself");
    place.write("d.runbook", "use pstorge\nnote \"a\"\n");
    place
        .run(&["check", "--sim", "d.runbook"])
        .ends(3)
        .complains("did you mean `pstorage`?");
    place.write("e.runbook", "use \"nowhere.runbook\"\nnote \"a\"\n");
    place
        .run(&["check", "--sim", "e.runbook"])
        .ends(3)
        .complains("`nowhere.runbook` cannot be read: there is no such file");
    place.run(&["run", "e.runbook", "--sim"]).ends(3);
}

/// Its values are known in all of it, and its own inventory names it as the system.
#[test]
fn a_module_is_checked_by_itself() {
    let place = Place::new();
    place.write(
        "own.runbook",
        "module own\nlet most = 3\nguard few < check (all_nodes | count) at most $most >\n",
    );
    place.write(
        "cluster.toml",
        "name = \"own1\"\nsystem = \"own\"\n[groups]\nweb = \"w[1-3]\"\n",
    );
    place
        .run(&["check", "own.runbook"])
        .ends(0)
        .prints("nothing wrong");
    for name in stdlib_names().filter(|it| crate::support::is_sampled(it)) {
        let text = stdlib(name).expect("it is there");
        place.write("standard.runbook", text);
        let told = place.run(&["check", "standard.runbook", "--sim"]);
        told.ends(0).prints("nothing wrong");
    }
}

#[test]
fn findings_are_told_to_programs() {
    let place = Place::new();
    place.write("a.runbook", "note \"a\n");
    let told = place.run(&["check", "--sim", "--format", "json", "a.runbook"]);
    let rows: serde_json::Value = serde_json::from_str(&told.ends(3).out).expect("JSON");
    assert_eq!(rows[0]["labels"][0]["file"], "a.runbook", "{rows}");
    assert_eq!(rows[0]["severity"], "error", "{rows}");
    place.write("b.runbook", "note \"b\"\n");
    let told = place.run(&["run", "b.runbook", "--sim", "--format", "json"]);
    let events: Vec<serde_json::Value> = told
        .ends(0)
        .out
        .lines()
        .map(|line| serde_json::from_str(line).expect("JSON"))
        .collect();
    assert_eq!(events[0]["event"], "run_started");
    assert_eq!(events[0]["simulated"], true);
    assert_eq!(events[1]["event"], "note");
    assert_eq!(
        (&events[1]["file"], &events[1]["line"]),
        (&"b.runbook".into(), &1.into())
    );
    assert_eq!(events.last().expect("an end")["exit_code"], 0);
}

#[test]
fn files_are_formatted_in_place() {
    let place = Place::new();
    let path = place.write("a.runbook", "note    \"a\"\n");
    let told = place.run(&["fmt", "--check", "a.runbook"]);
    assert_eq!(told.ends(1).out, "a.runbook\n");
    place.run(&["fmt", "a.runbook"]).ends(0);
    assert_eq!(std::fs::read_to_string(&path).expect("the file"), "note \"a\"\n");
    place.run(&["fmt", "--check", "a.runbook"]).ends(0);
    place.write("broken.runbook", "note \"a\n");
    place.run(&["fmt", "broken.runbook"]).ends(3);
    assert_eq!(
        std::fs::read_to_string(place.folder.path().join("broken.runbook")).expect("the file"),
        "note \"a\n"
    );
}

/// The scripts that come along are checked in the folder in which people keep them.
#[test]
fn the_scripts_that_come_along_check() {
    let scripts = root().join("scripts");
    let place = Place::new();
    let mut files: Vec<String> = std::fs::read_dir(scripts)
        .expect("the scripts")
        .map(|entry| entry.expect("an entry").path().display().to_string())
        .filter(|path| path.ends_with(".runbook"))
        .collect();
    files.sort();
    // Each is checked on a cluster of its system.
    let mut by_cluster: BTreeMap<String, Vec<&str>> = BTreeMap::new();
    for file in &files {
        let text = std::fs::read_to_string(file).expect("it is there");
        let used = text.lines().find_map(|line| line.strip_prefix("use "));
        let cluster = match used {
            None | Some("pstorage") => "--sim".to_owned(),
            Some(module) => format!("--sim={module}"),
        };
        by_cluster.entry(cluster).or_default().push(file);
    }
    assert!(by_cluster.len() > 2, "{by_cluster:?}");
    for (cluster, files) in &by_cluster {
        place.run(&[&["check", cluster], &files[..]].concat()).ends(0);
    }
}

#[test]
fn findings_are_written_for_other_programs() {
    let place = Place::new();
    place.write("a,b.runbook", "require healthi\non all_nodes < run \"true\" >\n");
    let github = place.run(&["check", "a,b.runbook", "--sim", "--format", "github"]);
    github.ends(3).prints(
        "::error file=a%2Cb.runbook,line=1,endLine=1,col=9,endColumn=16,title=check%3A%3Aunknown_guard::there is no guard `healthi`",
    );
    let told = place.run(&["check", "a,b.runbook", "--sim", "--format", "sarif"]);
    told.ends(3);
    let sarif: serde_json::Value = serde_json::from_str(&told.out).expect("it is JSON");
    let found = &sarif["runs"][0]["results"][0];
    assert_eq!(found["ruleId"], "check::unknown_guard");
    let place = &found["locations"][0]["physicalLocation"];
    assert_eq!(place["artifactLocation"]["uri"], "a%2Cb.runbook");
    assert_eq!(place["region"]["startColumn"], 9);
}
