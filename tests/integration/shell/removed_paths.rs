//! An empty name in a path that a command removes, crossed with where the name comes from and how the path travels.
//! The file system is the judge: the neighbour of the meant folder stays, or the operator gets a warning.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use crate::local_host::{Host, told};

/// The head of a runbook, the value, and what is given. `TEXT` is the name.
const SOURCES: [(&str, &str, &str); 7] = [
    (r#"param given: string = "TEXT""#, "$given", ""),
    (r#"param given: string = "x""#, "$given", "given=TEXT"),
    (r#"let written = "TEXT""#, "$written", ""),
    ("", r#""TEXT""#, ""),
    ("", "$node.sub", ""),
    ("", "$shared", ""),
    ("", r#"(probe "echo TEXT")"#, ""),
];

/// Definitions, and statements that give `VALUE` the name `$s` and go on with `REST`.
const NAMES: [(&str, &str); 9] = [
    ("", "let s = VALUE; REST"),
    ("", "let s = VALUE | trim; REST"),
    ("", "let s = [VALUE x] | first; REST"),
    ("", "for s in [VALUE] < REST >"),
    ("", "let r = row sub=VALUE; let s = $r.sub; REST"),
    ("", "let t = VALUE; let s = \"$t\"; REST"),
    ("verb inner(s: string) < REST >", "inner VALUE"),
    (
        "verb outer(t: string) < inner $t >\nverb inner(s: string) < REST >",
        "outer VALUE",
    ),
    ("fact same(t: string): string < $t >", "let s = same(VALUE); REST"),
];

/// Definitions, and statements that make a path of `$s` and `REMOVE` it as `$p`.
const PATHS: [(&str, &str); 11] = [
    ("", r#"let p = "data/$s"; REMOVE"#),
    ("", r#"let p = "data/$s/"; REMOVE"#),
    ("", r#"let q = "data/$s"; let p = "./$q"; REMOVE"#),
    ("", r#"let base = "data/"; let p = "$base$s"; REMOVE"#),
    ("", r#"for p in ["data/$s"] < REMOVE >"#),
    ("", r#"for p in ([$s] | each "data/$it") < REMOVE >"#),
    ("", r#"let p = [data $s] | join "/"; REMOVE"#),
    ("", r#"let w = row path="data/$s"; let p = $w.path; REMOVE"#),
    ("", r#"let p = probe "echo data/$s"; REMOVE"#),
    ("verb wipe(p: string) < REMOVE >", r#"wipe "data/$s""#),
    (
        r#"fact place(n: string): string < "data/$n" >"#,
        "let p = place($s); REMOVE",
    ),
];

const REMOVALS: [&str; 5] = [
    r#"run "rm -rf $p""#,
    r#"run "rm -rf $p/*""#,
    r#"run "find $p -mindepth 1 -delete""#,
    r#"run "cd $p && rm -rf *""#,
    r#"run "d=$p && /bin/rm -r \"\$d\"""#,
];

/// Whether the run passed, whether it warned, and whether the neighbour is still there.
fn try_removal(host: &Host, runbook: &str, given: &str, name: &str) -> ((bool, bool, bool), String) {
    let cluster = format!("removal{}", host.file("").display()).replace(['/', '.'], "");
    host.write(
        "cluster.toml",
        &format!(
            "name = \"{cluster}\"\nvariables.shared = \"{name}\"\nnodes.a = {{ connection = \"local\", sub = \"{name}\" }}\n"
        ),
    );
    for folder in ["data/old", "data/neighbour"] {
        fs::create_dir_all(host.file(folder)).expect("the folder is writable");
    }
    let given = given.replace("TEXT", name);
    let given = Vec::from_iter(given.split_whitespace());
    let ran = host.run_whole(&runbook.replace("TEXT", name), &given);
    let warns = ["check::", "warning:"].iter().any(|it| told(&ran).contains(it));
    let outcome = (ran.status.success(), warns, host.file("data/neighbour").exists());
    (outcome, told(&ran))
}

#[test]
fn empty_name_removes_no_neighbour_in_silence() {
    let mut wrong = Vec::new();
    let host = Host::new("dash");
    // Each pair of a name and a path comes once. The counts have no common factor, so the other parts take turns.
    for index in 0..NAMES.len() * PATHS.len() {
        let (head, value, given) = SOURCES[index % SOURCES.len()];
        let (name, path) = (NAMES[index % NAMES.len()], PATHS[index % PATHS.len()]);
        let runbook = format!("{head}\n{}\n{}\non a < {} >\n", name.0, path.0, name.1)
            .replace("VALUE", value)
            .replace("REST", path.1)
            .replace("REMOVE", REMOVALS[index % REMOVALS.len()]);
        let ((_, warns, is_kept), output) = try_removal(&host, &runbook, given, "");
        if !warns && !is_kept {
            wrong.push(format!("empty: {runbook}{output}"));
        }
        let ((passes, _, is_kept), output) = try_removal(&host, &runbook, given, "old");
        if !passes || !is_kept {
            wrong.push(format!("not empty: {runbook}{output}"));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn empty_name_is_reported_only_on_its_way_to_a_removal() {
    let host = Host::new("dash");
    for (runbook, is_reported) in [
        (r#"param s: string = ""; on a < run "mv data/$s trash" >"#, true),
        (r#"param s: string = ""; on a < run "mv new data/$s" >"#, false),
        (
            r#"param s: string = ""; verb apply(c: command, p: string) < run "$c $p" >; on a < apply "rm -r" "data/$s" >"#,
            true,
        ),
        (
            r#"param s: string = ""; on a < let p = "data/old$s"; run "rm -r $p" >"#,
            true,
        ),
        (
            r#"param s: string = ""; on a < let p = "data/$s"; let c = "rm"; run "$c -r $p" >"#,
            true,
        ),
        (
            r#"param s: string = ""; on a < let p = "data/$s"; run "xargs rm -r" input=$p >"#,
            true,
        ),
        (
            r#"param s: string = ""; on a < let l = [data $s]; let p = $l | join "/"; run "rm -r $p" >"#,
            true,
        ),
        (
            r#"param s: string = ""; on a < let p = "data/$s"; if $s is not "" < run "rm -r $p" > >"#,
            false,
        ),
        (
            r#"param s: string = ""; on a < let t = $s | trim; run "mkdir -p data/$t && rm -f lock" >"#,
            false,
        ),
        (
            r#"verb clear(prefix: string = "") < run "rm -f data/${prefix}f" >; on a < clear >"#,
            false,
        ),
        (
            r#"param s: string = ""; on a < let p = "data/$s"; run "rm -r $p" >"#,
            true,
        ),
        (
            r#"param s: string = "old"; on a < let p = "data/$s"; run "rm -r $p" >"#,
            false,
        ),
        (
            r#"verb wipe(s: string = "") < run "rm -r data/$s" >; on a < wipe >"#,
            true,
        ),
        (
            r#"verb wipe(s: string) < run "rm -r data/$s" >; on a < wipe "" >"#,
            true,
        ),
        (
            r#"verb wipe(s: string) < run "rm -r data/$s" >; on a < wipe old >"#,
            false,
        ),
        (
            r#"verb wipe(s: string = "") < if $s is not "" < run "rm -r data/$s" > >; on a < wipe >"#,
            false,
        ),
        (
            r#"param s: string = ""; on a < let p = "$s*"; run "find data -name $p -delete" >"#,
            true,
        ),
        (
            r#"param s: string = ""; on a < let p = "data/$s"; run "mkdir -p $p"; run "rm -r old" >"#,
            false,
        ),
        (
            r#"param root: string = ""; on a < run "cp x $root/etc/x && rm x" >"#,
            false,
        ),
    ] {
        let findings = host.findings_of_whole(runbook);
        assert_eq!(findings, ["misleading"][..usize::from(is_reported)], "{runbook}");
    }
}

#[test]
fn empty_cell_passes_where_it_widens_no_removal() {
    let host = Host::new("dash");
    for command in ["save data/${r.sub} && rm -f lock", "rm -f app${r.sub}.pid"] {
        let ran = host.run(&format!("for r in [(row sub=\"\")] < run \"{command}\" >"));
        assert!(ran.status.success(), "{command}: {}", told(&ran));
    }
}

#[test]
fn spared_file_stays_in_every_spelling() {
    const SPELLINGS: [&str; 6] = ["2", "r/2", "r/2/", "./r/2", "../r/2", "/srv/r/2"];
    const LOOPS: [&str; 5] = [
        "for d in $all < if $d is not $kept < BODY > >",
        "for d in $all < if $d is $kept < note \"kept\" > else < BODY > >",
        "for d in $all < if $d not in [$kept x] < BODY > >",
        "for d in $all < if ($kept | trim) is not \"$d\" < BODY > >",
        "for d in ($all | where it is not $kept) < BODY >",
    ];
    let host = Host::new("dash");
    let pairs = SPELLINGS
        .iter()
        .flat_map(|it| SPELLINGS.map(|other| (*it, other)));
    for (index, (item, kept)) in pairs.enumerate() {
        fs::create_dir_all(host.file("sbin")).expect("the folder is writable");
        host.write("sbin/rm", "#!/bin/sh\nsave \"$@\"\n");
        fs::set_permissions(host.file("sbin/rm"), fs::Permissions::from_mode(0o755)).expect("it is ours");
        let block = format!(
            "let kept = probe \"echo {kept}\"\nlet all = probe \"echo r/12 && echo {item}\" | lines\n{}",
            LOOPS[index % LOOPS.len()]
        );
        let ran = host.run(&block.replace("BODY", r#"run "sbin/rm $d""#));
        let removed = host.take("saved").unwrap_or_default();
        assert!(!removed.contains(&format!("[{item}]")), "{block}");
        assert_eq!(ran.status.success(), item == kept, "{block}: {}", told(&ran));
        // Images and branches have slashes, too.
        let ran = host.run(&block.replace("BODY", r#"run "fine $d""#));
        assert!(ran.status.success(), "{block}: {}", told(&ran));
    }
}
