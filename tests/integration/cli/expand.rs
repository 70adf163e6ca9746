//! The script of `quorate expand`, started by real shells.

use std::process::{Command, Output};

use crate::local_host::{Host, SHELLS, told};
use crate::support::{Finish, PROGRAM, program};

const GREETING: &str = r#"param word: string = "hello"
on web serially < run "save $node $word" >
"#;

/// A host with quorate in its `PATH`.
fn host(shell: &str) -> Host {
    let host = Host::new(shell);
    host.replace_program("quorate", PROGRAM);
    host
}

fn try_to_expand(host: &Host, runbook: &str, flags: &[&str]) -> Output {
    host.write("it.runbook", runbook);
    host.finish(program(), &[&["expand", "it.runbook"], flags].concat())
}

/// Writes `it.sh`, and returns its text.
fn expand(host: &Host, runbook: &str, flags: &[&str]) -> String {
    let output = try_to_expand(host, runbook, flags);
    assert!(output.status.success(), "{}", told(&output));
    let script = String::from_utf8(output.stdout).expect("it is text");
    host.write("it.sh", &script);
    script
}

fn shell(host: &Host, line: &str) -> Output {
    let mut command = Command::new("dash");
    command.stdin(std::process::Stdio::null());
    host.finish(command, &["-c", line])
}

/// Checks the exit code of a line of shell, and what the hosts have saved.
#[track_caller]
fn expect(host: &Host, line: &str, code: i32, saved: &str) -> Output {
    let output = shell(host, line);
    let found = (output.status.code(), host.take("saved").unwrap_or_default());
    assert_eq!(found, (Some(code), saved.to_owned()), "{line}\n{}", told(&output));
    output
}

/// A run writes its journal before it contacts a host.
#[track_caller]
fn expect_refusal(host: &Host, line: &str) -> String {
    let output = expect(host, line, 2, "");
    assert!(!host.file("state").exists(), "{line}\n{}", told(&output));
    String::from_utf8_lossy(&output.stderr).into_owned()
}

fn inventory(host: &Host) -> String {
    std::fs::read_to_string(host.file("cluster.toml")).expect("the host has one")
}

#[test]
fn a_script_runs_in_every_shell_however_it_is_started() {
    for name in SHELLS {
        let host = host(name);
        expand(&host, GREETING, &["--limit", "a"]);
        for line in [
            "sh it.sh",
            "sh <it.sh",
            "cat it.sh | sh",
            "sh -i <it.sh",
            "here=$PWD && cd state && sh $here/it.sh && mv saved $here",
        ] {
            expect(&host, line, 0, "[a][hello]");
        }
    }
}

#[test]
fn the_listing_never_runs_without_quorate() {
    for name in SHELLS {
        let host = Host::new(name);
        host.write("bin/quorate", "");
        expand(&host, GREETING, &[]);
        for line in ["sh it.sh", "sh -i <it.sh"] {
            shell(&host, &format!("PATH=$PWD/bin; {line}"));
            assert_eq!(host.take("saved"), None, "{name}: {line}");
        }
    }
}

#[test]
fn an_edit_of_any_line_is_refused() {
    let host = host("dash");
    let script = expand(&host, GREETING, &[]);
    let lines = Vec::from_iter(script.lines());
    for at in 0..=lines.len() {
        let mut edited = lines.clone();
        edited.insert(at.max(1), "# reviewed");
        host.write("it.sh", &(edited.join("\n") + "\n"));
        expect_refusal(&host, "sh it.sh");
    }
    for (old, new) in [("save", "safe"), ("hello", "bye"), ("cluster.toml", "other.toml")] {
        host.write("it.sh", &script.replacen(old, new, 1));
        expect_refusal(&host, "sh it.sh");
        expect_refusal(&host, "sh <it.sh");
    }
}

#[test]
fn a_cut_after_any_line_is_refused() {
    for name in SHELLS {
        let host = host(name);
        let script = expand(&host, GREETING, &[]);
        // The first line alone is an empty script.
        for count in 2..script.lines().count() {
            expect_refusal(&host, &format!("head -n {count} it.sh >cut.sh; sh cut.sh"));
        }
    }
}

#[test]
fn blanks_at_the_end_of_a_line_or_the_file_are_no_edit() {
    let host = host("dash");
    let script = expand(&host, "on a < run \"\"\"save 'x \n\ty\u{a0}é'\"\"\" >\r\n", &[]);
    expect(&host, "quorate run it.runbook && mv saved wanted", 0, "");
    let wanted = host.take("wanted").expect("the run has saved it");
    let trimmed = Vec::from_iter(script.lines().map(str::trim_end)).join("\n");
    for text in [
        trimmed,
        format!("{script}\n\n"),
        script.replace("\n\n", "\n \n").replace("\n#|", " \n#|"),
    ] {
        host.write("it.sh", &text);
        expect(&host, "sh it.sh", 0, &wanted);
    }
}

#[test]
fn a_changed_inventory_is_refused_by_its_part() {
    let host = host("dash");
    let service = "services.shop = { on = \"db\", works = \"true\", may-lose = \"1\" }\n";
    let original = inventory(&host) + service;
    host.write("cluster.toml", &original);
    expand(&host, GREETING, &[]);
    for (old, new, part) in [
        (r#"web = "a,b,c""#, r#"web = "a,b""#, "groups"),
        ("wave = 3", "wave = 4", "variables"),
        ("variables.port = 80", "variables.port = 8080", "variables"),
        ("wave = 3", "wave = 3, environment = { LANG = \"C\" }", "hosts"),
        ("wave = 3", "wave = 3, address = \"192.0.2.1\"", "hosts"),
        ("works = \"true\"", "works = \"false\"", "services"),
        ("variables.port", "become = true\nvariables.port", "settings"),
        (
            "variables.port",
            "lock.lease = \"2m\"\nvariables.port",
            "settings",
        ),
    ] {
        host.write("cluster.toml", &original.replace(old, new));
        let refusal = expect_refusal(&host, "sh it.sh");
        assert!(refusal.contains(part), "{new}: {refusal}");
    }
    host.write(
        "cluster.toml",
        &format!("# A comment changes nothing.\n{original}"),
    );
    expect(&host, "sh it.sh --limit b", 0, "[b][hello]");
}

#[test]
fn a_script_runs_and_resumes_its_own_copy_of_the_runbook_and_its_modules() {
    let host = host("dash");
    let module = |word: &str| format!("module tools\nverb mark < run \"save {word}\" >\n");
    host.write("tools.runbook", &module("reviewed"));
    let runbook = "use tools\non a < mark; run \"test -e fixed\"; mark >\n";
    expand(&host, runbook, &[]);
    host.write("tools.runbook", &module("edited"));
    host.write("it.runbook", GREETING);
    expect(&host, "sh it.sh", 1, "[reviewed]");
    expect(&host, "touch fixed && quorate resume", 0, "[reviewed]");
    let elsewhere = "mkdir far && mv it.sh cluster.toml far && rm *.runbook && sh far/it.sh";
    expect(&host, elsewhere, 0, "[reviewed][reviewed]");
}

#[test]
fn arguments_replace_pinned_parameters_and_only_narrow_the_limit() {
    let host = host("dash");
    host.write("word", "filed\n");
    expand(
        &host,
        GREETING,
        &["--set-literal", "word=@pinned", "--limit", "a,b"],
    );
    for (arguments, code, saved) in [
        ("", 0, "[a][@pinned][b][@pinned]"),
        ("'word=two words' --limit b", 0, "[b][two words]"),
        ("--limit a word=@word", 0, "[a][filed]"),
        ("--limit a --set word=flag", 0, "[a][flag]"),
        ("--dry-run", 0, ""),
        ("--limit b,c", 2, ""),
        ("wort=x", 2, ""),
        ("word", 2, ""),
        ("word=x word=y", 2, ""),
    ] {
        expect(&host, &format!("sh it.sh {arguments}"), code, saved);
    }
}

#[test]
fn a_script_contains_no_secret() {
    let host = host("dash");
    let secret = "variables.db_password = \"it's-$CANARY-a\"\n";
    host.write("cluster.toml", &(inventory(&host) + secret));
    host.write("key", "from-file\n");
    let runbook =
        "param key: secret\non web serially < run \"save $db_password\"; run \"xargs save\" input=$key >\n";
    let script = expand(&host, runbook, &["--set", "key=CANARY", "--limit", "a,b"]);
    assert!(!script.contains("CANARY"), "{script}");
    expect_refusal(&host, "sh it.sh");
    // A password may be rotated between the review and the run.
    host.write(
        "cluster.toml",
        &inventory(&host).replace("it's-$CANARY-a", "rotated"),
    );
    expect(
        &host,
        "sh it.sh key_file=key --limit a",
        0,
        "[rotated][from-file]",
    );
    for (runbook, flags) in [
        ("on a < run \"save rotated\" >", &[][..]),
        (
            "param key: secret = \"written\"\non a < run \"cat\" input=$key >",
            &[],
        ),
        (GREETING, &["--set", "word=rotated"]),
    ] {
        let output = try_to_expand(&host, runbook, flags);
        assert_eq!(
            (output.status.code(), &output.stdout[..]),
            (Some(2), &[][..]),
            "{runbook}"
        );
    }
}

#[test]
fn variables_answer_questions() {
    let host = host("dash");
    let runbook = "on a < confirm \"Go?\"; run \"save 1\"; manual \"Swap it.\" as swap; run \"save 2\" >";
    expand(&host, runbook, &[]);
    host.write(
        "ask",
        "#!/bin/sh\n[ $1 = confirm ] || save \"$@\"\necho $REPLY\nexit ${STATUS-0}\n",
    );
    shell(&host, "chmod +x ask");
    let asked = "[1][manual][swap][a][Swap it.]";
    for (variables, code, saved) in [
        ("", 8, ""),
        ("QUORATE_YES=0", 8, ""),
        ("QUORATE_YES=1", 8, "[1]"),
        (
            "QUORATE_YES=1 QUORATE_ANSWERS='swap=yes of-another-script=no'",
            0,
            "[1][2]",
        ),
        ("QUORATE_YES=1 QUORATE_ANSWERS=confirm-1=no", 8, ""),
        ("QUORATE_ANSWERS=swap", 2, ""),
        ("QUORATE_ASK=./ask REPLY=yes", 0, &format!("{asked}[2]")),
        ("QUORATE_ASK=./ask REPLY=no", 8, ""),
        ("QUORATE_ASK=./ask REPLY=maybe", 8, ""),
        ("QUORATE_ASK=./ask REPLY=yes STATUS=1", 8, ""),
        ("QUORATE_ASK=./missing", 2, ""),
        ("QUORATE_ASK=./ask REPLY=later QUORATE_YES=1", 9, asked),
    ] {
        expect(&host, &format!("{variables} sh it.sh"), code, saved);
    }
}

#[test]
fn a_script_takes_the_lock_and_variables_take_it_over() {
    let host = host("dash");
    // A take-over waits for one lease.
    host.write("cluster.toml", &(inventory(&host) + "lock.lease = \"8s\"\n"));
    expand(&host, GREETING, &["--limit", "a"]);
    shell(&host, "mv it.sh inner.sh");
    let inner = "QUORATE_TAKE_OVER=$TAKE sh inner.sh 2>refusal; save $? && ! test $TAKE";
    host.write("inner", inner);
    expand(&host, "locally < run \"sh ./inner\" >", &[]);
    expect(&host, "QUORATE_REASON=firmware sh it.sh", 0, "[7]");
    assert!(host.take("refusal").is_some_and(|it| it.contains("firmware")));
    shell(&host, "TAKE=urgent sh it.sh");
    assert_eq!(host.take("saved").as_deref(), Some("[a][hello][0]"));
}

#[test]
fn pinned_overrides_hold() {
    let host = host("dash");
    let runbook =
        "guard calm < check (probe \"echo no\") is \"yes\" >\non a < require calm; run \"save 1\" >";
    expand(&host, runbook, &[]);
    expect(&host, "sh it.sh", 4, "");
    let script = expand(&host, runbook, &["--override", "calm=drill"]);
    assert!(
        script.lines().take(5).any(|it| it.contains("calm=drill")),
        "{script}"
    );
    expect(&host, "sh it.sh", 0, "[1]");
}

#[test]
fn a_script_simulates_only_if_somebody_has_asked_for_that() {
    let host = host("dash");
    let runbook = "use etcd\non etcd_nodes serially, etcd_leader last < restart etcd >\n";
    host.take("cluster.toml");
    let script = expand(&host, runbook, &["--sim"]);
    assert!(script.lines().count() <= 25, "{script}");
    expect(&host, "sh it.sh", 0, "");
    expand(&host, runbook, &["--sim=etcd_member_down"]);
    expect(&host, "sh it.sh", 4, "");
    expand(&host, runbook, &[]);
    expect_refusal(&host, "sh it.sh");
    expect(&host, "sh it.sh --sim && QUORATE_SIMULATED=1 sh it.sh", 0, "");
}

#[test]
fn a_command_cannot_end_the_here_document() {
    let runbook = "on a < run \"\"\"cat <<END_OF_EXPANSION\nEND_OF_EXPANSION\nsave free\"\"\" >";
    let output = try_to_expand(&host("dash"), runbook, &[]);
    assert_eq!((output.status.code(), &output.stdout[..]), (Some(2), &[][..]));
}

#[test]
fn what_does_not_check_is_not_expanded() {
    let output = try_to_expand(&host("dash"), "on mds_nodes < stop pstorage-mdsd >", &["--sim"]);
    assert_eq!((output.status.code(), &output.stdout[..]), (Some(3), &[][..]));
}

#[test]
fn shellcheck_finds_nothing() {
    let host = host("dash");
    expand(&host, GREETING, &[]);
    let output = Command::new("shellcheck").arg(host.file("it.sh")).finish();
    assert!(output.status.success(), "{}", told(&output));
}
