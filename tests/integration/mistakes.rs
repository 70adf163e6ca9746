//! Thirty runbooks with one mistake each, and twenty without, as operators write them: `check`, a simulated run or
//! a rehearsal finds the mistakes, and refuses no good runbook.
//!
//! The first line of each file in `tests/data/golden/mistakes` says whether it is safe, on which cluster, and what is
//! wrong. `found.txt` beside them says by what each was found, and in which words.
//! `UPDATE_GOLDEN=1 cargo test --test integration mistakes` writes it anew.

use std::path::Path;

use crate::support::{Finish, assert_golden, program, root};

/// A runbook, and what its first line says.
struct Case {
    file: String,
    flags: String,
    mistake: Option<String>,
}

impl Case {
    fn read(path: &Path) -> Case {
        let text = std::fs::read_to_string(path).expect("a runbook is text");
        let head = text.lines().next().unwrap_or_default();
        let name = path.file_name().expect("it is a file").to_string_lossy();
        let file = format!("tests/data/golden/mistakes/{name}");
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
            file,
            flags: flags.to_owned(),
            mistake,
        }
    }

    /// What a command finds in it, in its own words; none where it finds nothing.
    fn ask(&self, command: &str, more: &[&str]) -> Option<String> {
        let output = program()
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
        .take_while(|line| !line.contains("how it happened") && !line.is_empty())
        .collect();
    if said.contains("how it happened") && !why.is_empty() {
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
    let (mut table, mut refused) = (String::new(), Vec::new());
    let (mut count, mut missed) = (0, 0);
    for case in files.iter().map(|file| Case::read(file)) {
        // Without a fault first: most mistakes need none.
        let ways: [(&str, &[&str]); 4] = [
            ("check", &[]),
            ("run", &["--yes", "-q"]),
            ("rehearse", &["--replay", "none"]),
            ("rehearse", &[]),
        ];
        let Some(mistake) = &case.mistake else {
            let found = ways.iter().filter_map(|(way, more)| case.ask(way, more));
            refused.extend(found.map(|found| format!("{}: {found}", case.file)));
            continue;
        };
        let mut ways = ways.iter();
        let found = ways.find_map(|(way, more)| Some(format!("{way}: {}", case.ask(way, more)?)));
        count += 1;
        missed += usize::from(found.is_none());
        let name = case.file.rsplit('/').next().unwrap_or_default();
        let found = found.unwrap_or_else(|| "not found".to_owned());
        table.push_str(&format!("{name}: {mistake}\n  {found}\n"));
    }
    assert!(refused.is_empty(), "{}", refused.join("\n"));
    assert!(
        missed * 20 <= count,
        "{missed} of {count} mistakes are not found:\n{table}"
    );
    let kept = folder.join("found.txt");
    assert_golden(&kept, &table);
}
