//! Files as other systems save them, and texts with characters that mean something to a terminal or a shell.

use std::fs;
use std::process::Command;

use super::Place;
use super::values::own_name;

const LOCAL: &str = "[nodes.n1]\nconnection = \"local\"\n";

/// A text with each kind of line end, in each encoding.
fn savings(text: &str) -> Vec<Vec<u8>> {
    let texts = ["\n", "\r\n", "\r"].map(|end| format!("\u{feff}{}", text.replace('\n', end)));
    let encode = |text: &String| {
        let [little, big] =
            [u16::to_le_bytes, u16::to_be_bytes].map(|order| text.encode_utf16().flat_map(order).collect());
        [text.clone().into_bytes(), little, big]
    };
    texts.iter().flat_map(encode).collect()
}

#[test]
fn inventories_are_read_however_they_are_saved() {
    for (name, text) in [
        ("a.TOML", "# two\nname = \"a\"\n[groups]\nweb = \"w[1-2]\"\n"),
        ("a.Ini", "# two\n[web]\nw1\nw2\n"),
        ("a.YML", "# two\nweb:\n  hosts:\n    w1:\n    w2:\n"),
        (
            "a.JSON",
            "{\"_meta\": {\"hostvars\": {}},\n\"web\": {\"hosts\": [\"w1\", \"w2\"]}}\n",
        ),
        ("a.YAML", "roles:\n  web: w[1-2]\n  empty:\n"),
        ("groups", "# two\nweb: w[1-2]\nempty:\n"),
        ("a.TXT", "# two\nw1\nw2\n"),
    ] {
        let place = Place::new();
        for bytes in savings(text) {
            place.write(name, bytes);
            assert_eq!(
                place
                    .run(&["nodes", "fold", "-i", name, "@all_nodes"])
                    .ends(0)
                    .out,
                "w[1-2]\n"
            );
        }
    }
}

#[test]
fn runbooks_are_read_however_they_are_saved() {
    let place = Place::new();
    place.write("cluster.toml", own_name(&place) + LOCAL);
    let code = "use own\nparam c: command\non n1 <\n  run \"a &&\n    b \\\n    é\"\n  go\n  run $c\n>\n";
    let files = [
        ("page.MD", format!("# Title\n\n```quorate\n{code}```\n")),
        ("a.RUNBOOK", code.to_owned()),
        (
            "own.Runbook",
            "# A module.\nverb go < run 'c &&\nd' >\n".to_owned(),
        ),
        ("command", "e &&\nf\n".to_owned()),
    ];
    for way in 0..savings("").len() {
        for (name, text) in &files {
            place.write(name, &savings(text)[way]);
        }
        for runbook in ["page.MD", "a"] {
            let told = place.run(&["plan", runbook, "--format", "json", "--set", "c=@command"]);
            let plan: serde_json::Value = serde_json::from_str(&told.ends(0).out).expect("it is JSON");
            let items = plan["steps"][0]["items"].as_array().into_iter().flatten();
            let commands = Vec::from_iter(items.filter_map(|it| it["command"].as_str()));
            assert_eq!(commands, ["a &&\nb é", "c &&\nd", "e &&\nf"], "{plan}");
        }
    }
}

#[test]
fn etc_hosts_has_one_machine_a_line() {
    let place = Place::new();
    let built_in = "127.0.0.1 localhost\n::1 localhost ip6-localhost\nff02::1 ip6-allnodes\n";
    let machines = "127.0.1.1 a.example\n192.0.2.1\ta.example first # x=1\n192.0.2.2 b db\n2001:db8::2 b\n";
    place.write("hosts", format!("{built_in}{machines}"));
    let shown = place.run(&["inventory", "show", "-i", "hosts", "--format", "json"]);
    let json: serde_json::Value = serde_json::from_str(&shown.ends(0).out).expect("it is JSON");
    assert_eq!(json["groups"]["all"], serde_json::json!(["a.example", "b"]));
    assert_eq!(json["hosts"]["a.example"]["address"], "192.0.2.1");
    assert_eq!(json["hosts"]["b"]["address"], "192.0.2.2");
    place
        .run(&["nodes", "expand", "-i", "hosts", "first,db"])
        .ends(0)
        .prints("a.example b\n");
    for text in ["192.0.2.1 192.0.2.2\n", "192.0.2.1 deploy\n192.0.2.2 deploy\n"] {
        place.write("hosts", text);
        place
            .run(&["nodes", "expand", "-i", "hosts", "@all"])
            .ends(0)
            .prints("192.0.2.1 192.0.2.2\n");
    }
}

/// Variables of which each has `width` copies of the one before.
fn nested_aliases(first: &str, levels: usize, width: usize, wrap: fn(String) -> String) -> String {
    let level = |level: usize| {
        let copies = vec![format!("*a{}", level - 1); width].join(", ");
        format!("a{level}: &a{level} {}\n", wrap(copies))
    };
    format!("a0: &a0 {first}\n{}", (1..=levels).map(level).collect::<String>())
}

#[test]
fn alias_bombs_are_refused() {
    let place = Place::new();
    fs::create_dir(place.folder.path().join("group_vars")).expect("a folder in it");
    place.write("hosts.ini", "[web]\nw1\n");
    let (list, long) = (|copies| format!("[{copies}]"), "x".repeat(50_000));
    let show = |all: &str, web: &str| {
        place.write("group_vars/all.yml", all);
        place.write("group_vars/web.YML", web);
        place.run(&["inventory", "show", "-i", "hosts.ini"])
    };
    for (text, why) in [
        (nested_aliases(&long, 5, 10, list), "32 MiB"),
        (nested_aliases("x", 9, 10, list), "1000000 values"),
        (
            nested_aliases("{k: v}", 9, 10, |copies| format!("{{<<: [{copies}]}}")),
            "1000000 values",
        ),
        (nested_aliases("x", 100, 1, list), "64 levels deep"),
        (
            format!("a: {}{}", "[".repeat(200), "]".repeat(200)),
            "64 levels deep",
        ),
    ] {
        show(&text, "").ends(2).complains(why);
        let indented: String = text.lines().map(|line| format!("    {line}\n")).collect();
        let told = place.run_with_input(
            &["inventory", "show", "-i", "-"],
            format!("all:\n  vars:\n{indented}").as_bytes(),
        );
        told.ends(2).complains(why);
    }
    show(&format!("a: {long}{long}"), "").ends(0);
    let half = nested_aliases(&long, 1, 400, list);
    show(&half, &half).ends(2).complains("32 MiB");
    show("a: &a {k: v}\nb: {<<: *a}\n", "c: 1")
        .ends(0)
        .prints("b of a node")
        .prints("c of a node");
}

#[test]
fn control_characters_and_backticks_stay_text() {
    let place = Place::new();
    let value = "a\x1b[2J\r`touch ran`\u{202e}\ntouch ran\n````\nEND_OF_AWK\n'";
    let written = r#""b\e[2J\r`touch ran`\u{202e}\ntouch ran\n````\nEND_OF_AWK""#;
    let file = "c`touch ran`\x1b[2J\ntouch ran.runbook";
    place.write(
        "cluster.toml",
        own_name(&place) + LOCAL + "rack = \"\\u001b[2J\"\n",
    );
    place.write("value", value);
    place.write(
        file,
        format!(
            "## One ` <b>tick</b>\nparam v: string {written}\nguard g < check \"a\" is not {written} >\nnote {written}\n\
             on n1 < require g; undo < run \"echo $v\" >; run \"printf %s $v > got\" >\n"
        ),
    );
    let run = |words: &[&str]| {
        let told = place.run(words);
        let all = format!("{}{}", told.ends(0).out, told.err);
        assert!(!all.contains(['\x1b', '\r', '\u{202e}']), "{words:?}: {all:?}");
        told.out
    };
    let with_value = |words: &[&str]| run(&[&[words[0], file, "--set", "v=@value"], &words[1..]].concat());
    assert!(with_value(&["plan", "--format", "markdown"]).contains("\n`````sh\n"));
    assert!(with_value(&["doc"]).contains("One ` \\<b>tick"));
    with_value(&["doc", "--format", "html"]);
    with_value(&["run"]);
    for format in ["human", "markdown", "html"] {
        run(&["show", "--format", format]);
    }
    run(&["inventory", "show"]);
    let got = place.folder.path().join("got");
    for (words, is_exact) in [(&["plan"][..], false), (&["expand"], true)] {
        fs::remove_file(&got).expect("the last one wrote it");
        let script = place.write("script", with_value(words));
        let ran = Command::new("sh")
            .arg(script)
            .env("PATH", crate::support::path_with_program())
            .env("XDG_STATE_HOME", place.folder.path().join("state"))
            .current_dir(place.folder.path())
            .output();
        assert!(ran.expect("sh starts").status.success(), "{words:?}");
        assert_eq!(
            fs::read_to_string(&got).expect("it is written") == value,
            is_exact,
            "{words:?}"
        );
        assert!(!place.folder.path().join("ran").exists(), "{words:?}");
    }
}
