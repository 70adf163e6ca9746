//! `--set NAME=@FILE`.

use std::fs;

use super::Place;

/// The first line of an inventory. Clusters of one name would wait for each other's maintenance lock.
pub(super) fn own_name(place: &Place) -> String {
    let folder = place.folder.path().file_name().expect("it has a name");
    format!("name = \"c{}\"\n", folder.display())
}

fn local() -> Place {
    let place = Place::new();
    let nodes = "[groups]\nweb = \"n[2-3]\"\n[nodes.\"n[1-3]\"]\nconnection = \"local\"\n";
    place.write("cluster.toml", format!("{}{nodes}", own_name(&place)));
    place.write(
        "say.runbook",
        "param word: string\non n1 < run \"printf %s $word > got\" >\n",
    );
    place
}

fn got(place: &Place) -> String {
    fs::read_to_string(place.folder.path().join("got")).expect("the runbook wrote it")
}

#[test]
fn set_reads_every_type_from_a_file() {
    let place = local();
    let cases = [
        ("string", " two words \r\n", "' two words '"),
        ("string", "\u{feff}@again\n", "@again"),
        ("path", "/a b\n", "'/a b'"),
        ("int", " 42 \r\n\r\n", "42"),
        ("bool", "yes\n", "yes"),
        ("duration", "5m\n", "5m"),
        ("size", "10GB\r", "10GB"),
        ("percent", "20%\n", "20%"),
        ("version", "1.2.3\n", "1.2.3"),
        ("[red green]", "green\n", "green"),
        ("node", "n2\n", "n2"),
        ("nodes", "# first\rn1\r\nn3 # last\n", "'n[1,3]'"),
        ("string...", "a\r\nb c\n", "a b c"),
    ];
    for (kind, text, word) in cases {
        place.write(
            "a.runbook",
            format!("param x: {kind}\non n1 < run \"echo $x end\" >\n"),
        );
        place.write("value", text);
        let told = place.run(&["plan", "a.runbook", "--set", "x=@value"]);
        told.ends(0).prints(&format!("echo {word} end\n"));
    }
}

#[test]
fn every_subcommand_reads_the_file() {
    let place = local();
    place.write("value", "hello\n");
    place.run(&["run", "say.runbook", "--set", "word=@value"]).ends(0);
    assert_eq!(got(&place), "hello");
    for subcommand in ["plan", "doc", "expand"] {
        place
            .run(&[subcommand, "say.runbook", "--set", "word=@value"])
            .ends(0)
            .prints("hello");
    }
    place.write(
        "count.runbook",
        "param count: int\non node1 < probe \"echo $count\" >\n",
    );
    let words = ["rehearse", "count.runbook", "--sim", "--set", "count=@-"];
    place.run_with_input(&words, b"3\n").ends(0);
    // Standard input serves both versions.
    place.write(
        "new.runbook",
        "param word: string\non n1 < run \"echo $word\" >\n",
    );
    let words = ["diff", "say.runbook", "new.runbook", "--set", "word=@-"];
    place
        .run_with_input(&words, b"piped\n")
        .prints("printf %s piped")
        .prints("echo piped");
}

#[test]
fn resume_keeps_the_value_that_the_run_read() {
    for again in [&[][..], &["--set", "word=@value"]] {
        let place = local();
        let steps = "on n1 < run \"test -e go\"; run \"printf %s $word > got\" >";
        place.write("a.runbook", format!("param word: string\n{steps}\n"));
        place.write("value", "@go\n");
        place.run(&["run", "a.runbook", "--set", "word=@value"]).ends(1);
        place.write("value", "changed\n");
        place.write("go", "another file\n");
        place.run(&[&["resume", "--yes"], again].concat()).ends(0);
        assert_eq!(got(&place), "@go");
    }
}

#[test]
fn an_at_sign_can_stay_text() {
    let place = local();
    place.write("value", "hello\n");
    place
        .run(&["run", "say.runbook", "--set-literal", "word=@value"])
        .ends(0);
    assert_eq!(got(&place), "@value");
    let told = place.run(&["run", "say.runbook", "--set", "word=@daily"]);
    told.ends(0)
        .complains("warning: --set word: there is no file `daily`");
    assert_eq!(got(&place), "@daily");
    place.run(&["on", "n1", "@value"]).complains("@value: ");
    place.write("@value", "the file itself\n");
    let target = format!("n1:{}/got", place.folder.path().display());
    place.run(&["copy", "--yes", "@value", &target]).ends(0);
    assert_eq!(got(&place), "the file itself\n");
}

#[test]
fn a_missing_file_is_text_unless_it_looks_like_a_file() {
    let place = local();
    std::fs::create_dir(place.folder.path().join("values")).expect("the folder is new");
    for text in [
        "@8.8.8.8",
        "@scope/pkg",
        "@scope/pkg@1.2.3",
        "@ns1.example.com",
        "@values",
    ] {
        let told = place.run(&["run", "say.runbook", "--set", &format!("word={text}")]);
        told.ends(0).complains(&format!("so `{text}` is used literally"));
        assert_eq!(got(&place), text);
    }
    for file in [
        "/no/gone",
        "./gone",
        "../no/gone",
        "~/no/gone",
        "values/gone",
        "gone.JSON",
        "no/gone.pem",
    ] {
        let told = place.run(&["run", "say.runbook", "--set", &format!("word=@{file}")]);
        told.ends(2)
            .complains(&format!("there is no file `{file}`; to pass it literally"));
    }
}

#[test]
fn a_group_goes_before_a_file() {
    let place = local();
    place.write("a.runbook", "param x: nodes\non $x < run \"true\" >\n");
    place.write("web", "n1\n");
    place
        .run(&["plan", "a.runbook", "--set", "x=@web"])
        .ends(0)
        .prints("on n[2-3]");
}

#[test]
fn unusable_files_are_refused() {
    let place = local();
    place.write(
        "a.runbook",
        "param x: nodes\nparam y: string = \"\"\non $x < run \"echo $y\" >\n",
    );
    place.write("empty", "\n");
    place.write("nul", "ab\0c");
    for (settings, why) in [
        (["x=@wbe", "y=a"], "there is no file or group `wbe`"),
        (["x=@empty", "y=a"], "`empty` is empty"),
        (["x=n1", "y=@gone.txt"], "there is no file `gone.txt`"),
        (["x=n1", "y=@nul"], "NUL"),
        (["x=@-", "y=@-"], "both read standard input"),
    ] {
        let told = place.run(&["run", "a.runbook", "--set", settings[0], "--set", settings[1]]);
        told.ends(2).complains(why);
    }
    place
        .run(&["run", "-", "--set", "x=@-"])
        .ends(2)
        .complains("standard input is already used");
}
