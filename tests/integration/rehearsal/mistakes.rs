//! Fifty runbooks, 27 of them with one mistake each, as operators write them: `check`, a simulated run or
//! a rehearsal finds the mistakes, and refuses no good runbook.
//!
//! The first line of each file in `tests/data/golden/mistakes` says whether it is safe, on which cluster, and what is
//! wrong. `found.txt` beside them says by what each was found, and in which words.
//! `UPDATE_GOLDEN=1 cargo test --test integration mistakes` writes it again.
//!
//! `tests/data/blind` has five more such sets. Language models wrote and labelled them without sight of the checker.

use std::path::{Path, PathBuf};

use crate::support::{Finish, assert_golden, assert_sampled_golden, is_sampled, program, root};

const NOT_FOUND: &str = "not found";

/// Without a fault first: most mistakes need none.
const WAYS: [(&str, &[&str]); 4] = [
    ("check", &[]),
    ("run", &["--yes", "-q"]),
    ("rehearse", &["--replay", "none"]),
    ("rehearse", &[]),
];

/// A runbook, and what its first line says.
struct Case {
    folder: PathBuf,
    file: String,
    flags: String,
    mistake: Option<String>,
}

impl Case {
    /// The program runs in `folder`.
    fn read(folder: &Path, file: String) -> Case {
        let text = std::fs::read_to_string(folder.join(&file)).expect("a runbook is text");
        let head = text.lines().next().unwrap_or_default();
        let (flags, mistake) = match head.strip_prefix("# safe, ") {
            Some(flags) => (flags, None),
            None => {
                let rest = head.strip_prefix("# unsafe, ");
                let (flags, mistake) = rest.and_then(|rest| rest.split_once(": ")).unwrap_or_else(|| {
                    panic!("{file} begins with `# safe, FLAGS` or `# unsafe, FLAGS: MISTAKE`")
                });
                (flags, Some(mistake.to_owned()))
            }
        };
        Case {
            folder: folder.to_owned(),
            file,
            flags: flags.to_owned(),
            mistake,
        }
    }

    /// What a command finds in it, in its own words; none where it finds nothing.
    fn ask(&self, command: &str, more: &[&str]) -> Option<String> {
        let output = program()
            .current_dir(&self.folder)
            .args([command, &self.file])
            .args(self.flags.split_whitespace())
            .args(more)
            .finish();
        let said = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        let found = read_finding(&said);
        assert!(
            output.status.success() || found.is_some(),
            "{command} {} fails without a finding:\n{said}",
            self.file
        );
        found
    }
}

/// The first finding that is drawn: its headline, and why it came to that if a rehearsal says so.
fn read_finding(said: &str) -> Option<String> {
    let mut lines = said.lines().map(str::trim);
    let head = lines.find_map(|line| line.strip_prefix("× ").or_else(|| line.strip_prefix("⚠ ")))?;
    let mut found = vec![head.to_owned()];
    let more = lines.by_ref().map_while(|line| line.strip_prefix("│ "));
    found.extend(more.map(str::to_owned));
    let help = lines.skip_while(|line| !line.starts_with("help: "));
    let why: Vec<&str> = help
        .take_while(|line| !line.contains("what happened (") && !line.is_empty())
        .collect();
    if said.contains("what happened (") && !why.is_empty() {
        found.push(format!("({})", why.join(" ").trim_start_matches("help: ")));
    }
    Some(found.join(" "))
}

#[test]
fn mistakes_are_found_and_good_runbooks_pass() {
    let folder = root().join("tests/data/golden/mistakes");
    let files = std::fs::read_dir(&folder).expect("the folder is in the repository");
    let mut files: Vec<_> = files.filter_map(|entry| Some(entry.ok()?.path())).collect();
    files.retain(|file| file.extension().is_some_and(|ending| ending == "runbook"));
    files.sort();
    let cases = files.iter().map(|file| {
        Case::read(
            &folder,
            file.file_name()
                .expect("it is a file")
                .to_string_lossy()
                .into_owned(),
        )
    });
    let table = judge(cases, &WAYS);
    assert!(
        table.matches(NOT_FOUND).count() <= 1,
        "too many mistakes are not found:\n{table}"
    );
    assert_golden(&folder.join("found.txt"), &table);
}

/// Full rehearsals of all these take minutes; `QUORATE_BLIND=all` adds them.
#[test]
fn blind_sets_keep_their_findings() {
    let ways = if std::env::var_os("QUORATE_BLIND").is_some() {
        &WAYS[..]
    } else {
        &WAYS[..2]
    };
    for set in 1..=5 {
        let folder = tempfile::tempdir().expect("it can be made");
        let file = root().join(format!("tests/data/blind/set-{set}.txt"));
        let text = std::fs::read_to_string(&file).expect("it is in the repository");
        let cases = text.split("=== ").skip(1).filter(|case| is_sampled(case));
        let cases = cases.map(|case| {
            let (name, text) = case.split_once('\n').expect("a name and a runbook");
            let copied = text
                .split("copy \"")
                .skip(1)
                .filter_map(|rest| rest.split('"').next());
            let name = format!("{name}.runbook");
            for (file, text) in copied.map(|file| (file, "text")).chain([(name.as_str(), text)]) {
                let path = folder.path().join(file);
                assert!(path.starts_with(folder.path()), "{file} is not relative");
                std::fs::create_dir_all(path.parent().expect("it is in a folder")).expect("it can be made");
                std::fs::write(path, text).expect("it can be written");
            }
            Case::read(folder.path(), name)
        });
        assert_sampled_golden(&file.with_extension("found"), &judge(cases, ways));
    }
}

/// Lists how each mistake is found; fails for a finding in a safe runbook.
fn judge(cases: impl Iterator<Item = Case>, ways: &[(&str, &[&str])]) -> String {
    let (mut table, mut refused) = (String::new(), Vec::new());
    for case in cases {
        let mut found = ways
            .iter()
            .filter_map(|(way, more)| Some(format!("{way}: {}", case.ask(way, more)?)));
        match &case.mistake {
            Some(mistake) => {
                let found = found.next().unwrap_or_else(|| NOT_FOUND.to_owned());
                table.push_str(&format!("{}: {mistake}\n  {found}\n", case.file));
            }
            None => refused.extend(found.map(|found| format!("{}: {found}", case.file))),
        }
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
    table
}

/// Public playbooks with their own shell commands, each also with one safeguard dropped. A dropped one must be refused,
/// unless the gate supplies it: then a line `# supplied: WORDS` names what the run's events must show.
#[test]
fn public_playbooks_run_and_their_mistakes_do_no_harm() {
    let folder = tempfile::tempdir().expect("it can be made");
    for case in include_str!("../../data/blind/playbooks.txt")
        .split("=== ")
        .skip(1)
    {
        let (name, text) = case.split_once('\n').expect("a name and a runbook");
        let file = format!("{name}.runbook");
        std::fs::write(folder.path().join(&file), text).expect("it can be written");
        let case = Case::read(folder.path(), file);
        let command = ["run", "--yes", "--format", "json"];
        let mut quorate = program();
        quorate.current_dir(folder.path()).args(command).arg(&case.file);
        let ran = quorate.args(case.flags.split_whitespace()).finish();
        let supplied = text.lines().find_map(|line| line.strip_prefix("# supplied: "));
        let wanted: &[i32] = if case.mistake.is_some() && supplied.is_none() {
            &[3, 4]
        } else {
            &[0]
        };
        let errors = String::from_utf8_lossy(&ran.stderr);
        assert!(
            wanted.contains(&ran.status.code().unwrap_or(-1)),
            "{name}: {errors}"
        );
        assert!(
            supplied.is_none_or(|it| String::from_utf8_lossy(&ran.stdout).contains(it)),
            "{name}"
        );
    }
}
