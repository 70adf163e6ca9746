//! `set-line`, `link`, `make-folder` and `remove`, and what a host keeps of them. The judges are files and the shell's tools.

use std::fs;
use std::process::Command;

use regex::bytes::Regex;

use crate::local_host::{Host, told};
use crate::support::{Finish, PROGRAM, path_without_ports, require_user_namespaces};

/// The host has the folder `/srv/d` on a file system of its own, and its own `/var/tmp`. `steps` runs a block there, and
/// `ends CODE COMMAND…` demands an exit code.
const PRELUDE: &str = r#"
touch quorate && mount --bind "$1" quorate && mount -t tmpfs none /var/tmp && mount -t tmpfs -o size=300m none /srv
home=$PWD
export XDG_STATE_HOME=$home/state QUORATE_INVENTORY=$home/cluster.toml
unset QUORATE_JOURNAL
printf 'name = "paths"\n[nodes.n1]\nconnection = "local"\n' >cluster.toml
mkdir /srv/d && cd /srv/d
quorate() { "$home/quorate" "$@" </dev/null; }
steps() { printf 'on n1 <\n%s\n>\n' "$1" >"$home/it.runbook" && shift && quorate run "$home/it.runbook" --yes "$@"; }
ends() { wanted=$1 && shift && code=0 && { "$@" || code=$?; } && [ "$code" = "$wanted" ]; }
is_kept() { grep -rqs "$1" /srv --exclude-dir=d; }
set -x
"#;

/// What went wrong, if the script fails.
fn play(script: &str) -> Option<String> {
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let output = Command::new("unshare")
        .args(["--user", "--map-root-user", "--mount", "--net", "sh", "-ec"])
        .args([&format!("{PRELUDE}{script}"), "sh", PROGRAM])
        .env("PATH", path_without_ports())
        .current_dir(folder.path())
        .finish();
    (!output.status.success()).then(|| format!("{script}\n{}", told(&output)))
}

fn assert_all_pass(scripts: &[&str]) {
    require_user_namespaces();
    let wrong: Vec<String> = scripts.iter().filter_map(|script| play(script)).collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[test]
fn set_line_changes_one_line_and_no_other_byte() {
    const PATTERN: &str = " replacing=/^\\s*#?\\s*size /";
    let cases: [(&[u8], &str, &[u8]); 14] = [
        (b"a\nsize 1\nb\n", PATTERN, b"a\nsize 2\nb\n"),
        (
            b"#size 0\nsize 1\n# size 3\n",
            PATTERN,
            b"#size 0\nsize 2\n# size 3\n",
        ),
        (b"a\n#size 0\n#size 1\n", PATTERN, b"a\nsize 2\n#size 1\n"),
        (b"#size 0\nsize 2\n", PATTERN, b"#size 0\nsize 2\n"),
        (b"size 2\n#size 1\n", " replacing=/^#size /", b"size 2\n#size 1\n"),
        (b"a\n", PATTERN, b"a\nsize 2\n"),
        (b"size 1\n", "", b"size 1\nsize 2\n"),
        (b"size 2", "", b"size 2"),
        (b"", "", b"size 2\n"),
        (b"a", "", b"a\nsize 2\n"),
        (b"a\nsize 1", PATTERN, b"a\nsize 2"),
        (b"a\r\nb\r\n", "", b"a\r\nb\r\nsize 2\r\n"),
        (
            b"\xef\xbb\xbfsize 1\r\nb\r\n",
            PATTERN,
            b"\xef\xbb\xbfsize 2\r\nb\r\n",
        ),
        (
            b"\xe9\0\nsize 1\n\xff \\n%s\n",
            PATTERN,
            b"\xe9\0\nsize 2\n\xff \\n%s\n",
        ),
    ];
    for host in [Host::new("dash"), Host::new("bash"), Host::without_bash()] {
        let mut steps = String::new();
        for (number, (before, pattern, _)) in cases.iter().enumerate() {
            fs::write(host.file(&format!("f{number}")), before).expect("the folder is writable");
            steps += &format!("set-line f{number} 'size 2' keep=no{pattern}\n");
        }
        // The second time, nothing is left to do.
        let ran = host.run_whole(
            &format!("on a <\n{steps}>\non a <\n{steps}if changed < fail 'twice' >\n>\n"),
            &[],
        );
        assert!(ran.status.success(), "{}", told(&ran));
        for (number, (before, _, after)) in cases.iter().enumerate() {
            let found = fs::read(host.file(&format!("f{number}"))).expect("it is there");
            assert_eq!(found, *after, "{}", before.escape_ascii());
        }
    }
}

#[test]
fn a_host_matches_the_lines_that_the_pattern_matches() {
    let patterns = [
        r"^\d+\s*=\s*\w{2,3}$",
        r"(?i)^PORT\b",
        r"^[^#\s]+\.[a-c\]^-]",
        r"a(b|cd)+?e|^é\S",
        r"\$\{x\}\/\\",
        r"^(?:ab){2}[[:upper:]]?$",
    ];
    let lines = [
        "12 = ab",
        "12 = abcd",
        "port 1",
        "ports",
        "x.]",
        "x.d",
        "#x.a",
        "abcde",
        "ae",
        "éa",
        r"${x}/\",
        "abab",
        "abb",
    ];
    let host = Host::new("dash");
    let mut steps = String::new();
    let mut expected = Vec::new();
    for (number, pattern) in patterns.into_iter().enumerate() {
        let judge = Regex::new(pattern).expect("it is a pattern");
        let (matching, others): (Vec<&str>, Vec<&str>) =
            lines.iter().partition(|line| judge.is_match(line.as_bytes()));
        assert!(!matching.is_empty(), "{pattern}");
        for (turn, line) in matching.iter().enumerate() {
            let name = format!("f{number}-{turn}");
            host.write(&name, &format!("{}\n{line}\n", others.join("\n")));
            steps += &format!("set-line {name} set keep=no replacing=/{pattern}/\n");
            expected.push((name, format!("{}\nset\n", others.join("\n"))));
        }
    }
    let ran = host.run_whole(&format!("on a <\n{steps}>\n"), &[]);
    assert!(ran.status.success(), "{}", told(&ran));
    for (name, text) in expected {
        assert_eq!(host.take(&name), Some(text), "{name}");
    }
}

#[test]
fn the_checker_knows_the_verbs() {
    let host = Host::new("dash");
    let cases: [(&str, &[&str]); 6] = [
        ("on a < set-line f x replacing=/a(/ >", &["bad_pattern"]),
        (
            "on a < link '/a' to b; if changed '/b' < reload x > >",
            &["never_changed"],
        ),
        (
            "on a < remove '/srv/a'; if changed '/srv/a/b' < reload x > >",
            &[],
        ),
        (
            "verb link(one: path, replacing: path) < run \"ln $one $replacing\" >\non a < link /a replacing=/b/c >",
            &[],
        ),
        (
            "service kv < on web; command \"kv $action\"; stands for \"rm /var/lib/kv\" >\non a < remove '/var/lib' >",
            &["goes_round_service"],
        ),
        (
            "service kv < on web; command \"kv $action\"; stands for \"rm /var/lib/kv\" >\non a < stop kv; remove '/var/lib/kv'; start kv >",
            &[],
        ),
    ];
    for (runbook, expected) in cases {
        let found = host.findings_of_whole(runbook);
        assert_eq!(found, expected, "{runbook}");
    }
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn what_is_refused_changes_nothing() {
    let refusals = [
        "set-line two x replacing=/^a/",
        "set-line missing x",
        r#"set-line two "a\nb""#,
        "link new to missing",
        "link old to missing",
        "link two to folder",
        "link folder to two",
        "make-folder two/below",
        "make-folder new/below owner=nobody-has-this-name",
        "make-folder new mode=9",
        "remove folder/../two",
        "remove /srv",
        "remove folder",
        "remove folder/mount",
        r#"let name = probe "true"; remove "/srv/d/$name""#,
    ];
    let mut script =
        "printf 'a\\na\\n' >two; mkdir -p folder/mount; mount -t tmpfs none folder/mount; ln -s two old
        list() { find /srv -printf '%p %y %m %l\\n' | sort; cat two; }; before=$(list)\n"
            .to_owned();
    for step in refusals {
        script += &format!("ends 1 steps '{step}'; [ \"$(list)\" = \"$before\" ]\n");
    }
    assert_all_pass(&[&script]);
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn a_second_run_finds_nothing_to_do() {
    assert_all_pass(&[r#"
        mkdir real; touch real/file; ln -s real alias
        work='make-folder "a/b/" mode=2750; link "a/l" to "../real"; remove "alias/"; make-folder real mode=go-rx'
        steps "$work" --dry-run
        [ ! -e a ]
        steps "$work; if not changed < fail 'never' >"
        [ "$(stat -c %a a a/b real | xargs)" = "755 2750 700" ]; [ -f a/l/file ]; [ ! -h alias ]
        steps "$work; if changed < fail 'twice' >"
    "#]);
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn a_host_keeps_old_versions_within_its_limits() {
    assert_all_pass(&[
        r#"echo secret >key; echo plain >conf
        steps 'remove key keep=no; set-line conf new'
        is_kept plain; ends 1 is_kept secret; [ "$(stat -c %a /srv/.quorate-kept.0)" = 700 ]
        ends 4 quorate roll-back --yes
        grep -q new conf
        quorate roll-back --yes --override later-work@n1=test
        [ "$(cat conf)" = plain ]; [ ! -e key ]"#,
        r#"for name in a b; do head -c 60M /dev/zero >$name; done
        steps 'remove a; remove b'
        [ "$(du -sm /srv | cut -f 1)" -lt 70 ]; [ "$(du -sm /srv | cut -f 1)" -gt 50 ]"#,
        r#"echo plain >conf; head -c 280M /dev/zero >filling
        steps 'set-line conf new'
        ends 1 is_kept plain"#,
        r#"echo first >a; echo second >b; echo third >c
        steps 'remove a'
        touch -d '31 days ago' /srv/.quorate-kept.0/* /var/tmp/quorate-changes.*
        steps 'remove b'
        ends 1 is_kept first; [ "$(ls /var/tmp/quorate-changes.* | wc -l)" = 1 ]
        touch -d '29 days ago' /srv/.quorate-kept.0/* /var/tmp/quorate-changes.*
        steps 'remove c'
        is_kept second"#,
        // A failed block leaves neither a record nor a version.
        r#"echo plain >conf
        ends 1 steps 'set-line conf new; run "false"'
        [ -z "$(find /srv /var/tmp -name '*quorate-kept*' -o -name 'quorate-changes*')" ]"#,
    ]);
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn a_rollback_loses_nothing_that_is_not_its_own() {
    assert_all_pass(&[
        // A new folder with a cache stays, and blocks nothing.
        r#"mkdir 1; ln -s 1 current
        steps 'make-folder "2"; link current to "2"'
        touch 2/cache
        quorate roll-back --yes
        [ "$(readlink current)" = 1 ]; [ -e 2/cache ]"#,
        // `--yes` does not accept the commands that stay, here or on a machine without the journal.
        r#"echo old >conf
        steps 'set-line conf new; run "chmod 600 conf; touch migrated"'
        run=$(quorate history | grep -Eo '[0-9]{8}-[0-9]{6}-it-[0-9a-f]+')
        ends 8 quorate roll-back --yes
        (export XDG_STATE_HOME=$home/other; ends 8 quorate roll-back "$run" --yes)
        grep -q new conf
        quorate roll-back --yes --answer commands-stay=yes
        [ "$(cat conf)" = old ]; [ "$(stat -c %a conf)" = 644 ]; [ -e migrated ]"#,
        // Somebody else's later run, of another file.
        r#"echo old | tee a >b
        steps 'set-line a new'
        (export XDG_STATE_HOME=$home/other; steps 'set-line b new')
        ends 2 quorate roll-back --yes"#,
        // A link in place of a folder must not steer the restore.
        r#"mkdir a b; echo old >a/file
        steps 'remove a/file'
        rmdir a; ln -s b a
        ends 4 quorate roll-back --yes
        quorate roll-back --yes --override later-work=test
        [ ! -e b/file ]"#,
        // Half of a kept folder is no old version.
        r#"mkdir a; touch a/one a/two
        steps 'remove a'
        find /srv/.quorate-kept.0 -name two -delete
        ends 4 quorate roll-back --yes"#,
    ]);
}
