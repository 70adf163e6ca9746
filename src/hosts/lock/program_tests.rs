//! The program by which a node keeps a lock.

use std::fs::Permissions;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::Command;
use std::time::Instant;

use crate::library::LOCK_PROGRAM;

/// Runs the program of a node, as each kind of login shell does.
fn on_node(shell: &str, words: &[&str]) -> String {
    let mut shell = shell.split(' ');
    let output = Command::new(shell.next().expect("it has a name"))
        .args(shell)
        .args(["-c", LOCK_PROGRAM, "quorate"])
        .args(words)
        .output()
        .expect("it is installed");
    String::from_utf8_lossy(&output.stdout).replace("quorate-lock: ", "")
}

/// Writes 0 for the age of a lock, if the test itself has taken that long.
fn without_age(heard: String, started: Instant) -> String {
    let ages = 1..=started.elapsed().as_secs() + 1;
    ages.fold(heard, |it, age| {
        it.replace(&format!("theirs {age}\n"), "theirs 0\n")
    })
}

#[test]
fn a_node_does_each_thing_in_one_go() {
    let started = Instant::now();
    for shell in ["dash", "bash", "busybox sh"] {
        let folder = tempfile::tempdir().expect("a folder");
        let file = folder.path().join("lock");
        let file = file.to_str().expect("it is text");
        let odd = "run: $(touch x)'`\"\nreason: \\n %s";
        let cases: [(&[&str], &str); 17] = [
            (&["look", file, odd], "free\n"),
            (&["take", file, odd], "made\n"),
            (&["take", file, odd], "ours\n"),
            (&["renew", file, odd], "ours\n"),
            (
                &["take", file, "b"],
                "theirs 0\n| run: $(touch x)'`\"\n| reason: \\n %s\n",
            ),
            (
                &["free", file, "b"],
                "theirs 0\n| run: $(touch x)'`\"\n| reason: \\n %s\n",
            ),
            (
                &["replace", file, "b", "c"],
                "theirs 0\n| run: $(touch x)'`\"\n| reason: \\n %s\n",
            ),
            (&["replace", file, "b", odd], "made\n"),
            (&["renew", file, odd], "theirs 0\n| b\n"),
            (&["restore", file, "c", "d"], "theirs 0\n| b\n"),
            (&["restore", file, "c", "b"], "made\n"),
            (&["restore", file, "c", "b"], "theirs 0\n| c\n"),
            (&["replace", file, "b", "c"], "made\n"),
            (&["free", file, "b"], "free\n"),
            (&["restore", file, "c", "b"], "free\n"),
            (&["renew", file, "b"], "free\n"),
            (&["free", file, "b"], "free\n"),
        ];
        for (words, said) in cases {
            let heard = without_age(on_node(shell, words), started);
            assert_eq!(heard, said, "{shell} {words:?}");
        }
        let left = std::fs::read_dir(folder.path()).expect("it is there").count();
        assert_eq!(left, 0, "{shell}");
        std::os::unix::fs::symlink("/etc/passwd", file).expect("it can be made");
        let heard = on_node(shell, &["take", file, "b"]);
        assert!(heard.starts_with("failed"), "{shell}: {heard}");
    }
}

/// Of two at one moment, one may leave just after the other has seen it.
#[test]
fn whoever_has_left_is_in_nobodys_way() {
    let folder = tempfile::tempdir().expect("a folder");
    let (mkdir, file) = (folder.path().join("mkdir"), folder.path().join("lock"));
    let text = format!(
        "#!/bin/sh\nif [ ! -e {0}/seen ]; then : >{0}/seen; echo File exists >&2; exit 1; fi\nexec /bin/mkdir \"$@\"\n",
        folder.path().display()
    );
    std::fs::write(&mkdir, text).expect("it can be written");
    std::fs::set_permissions(&mkdir, Permissions::from_mode(0o755)).expect("it is ours");
    let path = std::env::var("PATH").expect("there is one");
    let output = Command::new("dash")
        .args(["-c", LOCK_PROGRAM, "quorate", "take"])
        .arg(&file)
        .arg("a")
        .env("PATH", format!("{}:{path}", folder.path().display()))
        .output()
        .expect("it is installed");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "quorate-lock: made\n");
}

#[test]
fn a_node_knows_who_is_there_under_another_name() {
    let started = Instant::now();
    for shell in ["dash", "bash", "busybox sh"] {
        let folder = tempfile::tempdir().expect("a folder");
        let at = |name: &str| folder.path().join(format!("quorate-lock-{name}"));
        let (one, two) = (at("one"), at("two"));
        let [file, other] = [&one, &two].map(|path| path.to_str().expect("it is text"));
        let (a, b) = ("run: a\nlease: 60", "run: b\nlease: 60");
        let seen = "name: two\nrun: b\nlease: 60";
        let told = "theirs 0\n| name: two\n| run: b\n| lease: 60\n";
        type Case<'c> = (&'c [&'c str], &'c str, bool, bool);
        // What is there afterwards: the file of each.
        let cases: [Case<'_>; 11] = [
            (&["take", other, b, "", "beside"], "made\n", false, true),
            (&["look", file, a, "", "beside"], told, false, true),
            (&["take", file, a, "", "beside"], told, false, true),
            // The machine of an operator is in the inventories of many clusters.
            (&["look", file, a, "", ""], "free\n", false, true),
            (
                &["replace", file, a, "name: two\nrun: c", "beside"],
                told,
                false,
                true,
            ),
            (&["replace", file, a, seen, "beside"], "made\n", true, false),
            (
                &["renew", other, b, "", "beside"],
                "theirs 0\n| name: one\n| run: a\n| lease: 60\n",
                true,
                false,
            ),
            (&["restore", file, seen, a, "beside"], "made\n", false, true),
            (&["renew", other, b, "", "beside"], "ours\n", false, true),
            (
                &["replace", file, a, "name: ../two\nrun: b\nlease: 60", "beside"],
                told,
                false,
                true,
            ),
            (&["free", other, b, "", "beside"], "free\n", false, false),
        ];
        for (words, said, has_one, has_two) in cases {
            let heard = without_age(on_node(shell, words), started);
            assert_eq!(heard, said, "{shell} {words:?}");
            assert_eq!(
                (one.exists(), two.exists()),
                (has_one, has_two),
                "{shell} {words:?}"
            );
        }
        // What the dead have left stands in nobody's way.
        on_node(shell, &["take", other, b]);
        set_old(&two);
        assert_eq!(
            on_node(shell, &["take", file, a, "", "beside"]),
            "made\n",
            "{shell}"
        );
    }
}

fn set_old(file: &Path) {
    let touched = Command::new("touch")
        .args(["-d", "2 minutes ago"])
        .arg(file)
        .status();
    assert!(touched.expect("every machine has it").success());
}
