//! A host in a temporary folder. Its commands have that folder as their root, no network, and see no other process.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::process::{Child, ChildStdout, Command, Stdio};

use quorate::value::quote;
use tempfile::TempDir;

use super::cases::Case;
use crate::support::data;

/// What `sandbox.sh` sets up. All else is the state of the host.
const FIXED: [&str; 7] = ["bin", "dev", "lib", "lib64", "test", "tools", "usr"];
/// What a failing stand-in prints.
const COMPLAINT: &str = "the stand-in fails\n";

pub enum Failure<'f> {
    /// Of the calls with these very arguments, one fails.
    Call { call: &'f str, turn: usize },
    /// It prints an error instead of its answer, and exits with 0.
    Refusal { call: &'f str, turn: usize },
    /// All calls of a program fail, except those that fit these patterns.
    Program { program: &'f str, except: Vec<&'f str> },
}

impl Failure<'_> {
    /// Its name in reports and in `tolerated.txt`.
    pub fn label(&self) -> String {
        let line = |call: &str| call.split_whitespace().collect::<Vec<_>>().join(" ");
        match self {
            Failure::Call { call, .. } => line(call),
            Failure::Refusal { call, .. } => format!("{} (refused)", line(call)),
            Failure::Program { program, .. } => format!("{program} (every call)"),
        }
    }

    fn code(&self) -> String {
        match self {
            Failure::Call { call, turn } => format!("{}) ! is_turn {turn} || fail ;;", quote(call)),
            Failure::Refusal { call, turn } => format!("{}) ! is_turn {turn} || refuse ;;", quote(call)),
            Failure::Program { program, except } => {
                let spared: String = except.iter().map(|it| format!("{}) ;; ", pattern(it))).collect();
                format!("{spared}{program} | '{program} '*) fail ;;")
            }
        }
    }
}

/// A pattern of `case` in which only `*` is special.
fn pattern(text: &str) -> String {
    Vec::from_iter(text.split('*').map(|it| quote(it).to_string())).join("*")
}

pub struct Outcome {
    pub status: i32,
    pub output: String,
    pub errors: String,
    /// How often each call was made.
    pub calls: BTreeMap<String, usize>,
    /// The calls that have changed something, sorted.
    pub changes: Vec<String>,
    files: BTreeMap<PathBuf, String>,
}

impl Outcome {
    /// Whether `timeout` has killed it.
    pub fn has_hung(&self) -> bool {
        self.status == 137
    }

    pub fn difference_from(&self, working: &Outcome) -> Option<String> {
        let mut paths = self.files.keys().chain(working.files.keys());
        let difference = if self.status != working.status {
            format!("its status is {} instead of {}", self.status, working.status)
        } else if self.output != working.output {
            format!("it prints {:?} instead of {:?}", self.output, working.output)
        } else if self.changes != working.changes {
            format!("it does {:?} instead of {:?}", self.changes, working.changes)
        } else {
            let path = paths.find(|it| self.files.get(*it) != working.files.get(*it))?;
            format!("/{} differs", path.display())
        };
        Some(difference)
    }
}

pub struct Sandbox {
    /// It runs the command for each line of its input, and prints the status.
    shell: Child,
    statuses: BufReader<ChildStdout>,
    programs: BTreeSet<String>,
    files: Vec<(String, String)>,
    links: Vec<(String, String)>,
    folder: TempDir,
}

impl Sandbox {
    pub fn new() -> Sandbox {
        let folder = tempfile::tempdir().expect("a folder can be made");
        let mut shell = Command::new("unshare")
            .args([
                "--map-root-user",
                "--mount",
                "--net",
                "--pid",
                "--fork",
                "--kill-child",
                "sh",
            ])
            .arg(data("failing_commands/sandbox.sh"))
            .arg(folder.path())
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .expect("unshare is installed");
        let (mut statuses, mut line) = (
            BufReader::new(shell.stdout.take().expect("it is piped")),
            String::new(),
        );
        statuses.read_line(&mut line).expect("it is text");
        assert_eq!(line, "ready\n", "the sandbox needs user namespaces");
        Sandbox {
            shell,
            statuses,
            programs: BTreeSet::new(),
            files: Vec::new(),
            links: Vec::new(),
            folder,
        }
    }

    /// Where a path of the host is, after making the folder that holds it.
    fn place(&self, path: &str) -> PathBuf {
        let path = self.folder.path().join(path.trim_start_matches('/'));
        fs::create_dir_all(path.parent().expect("it has a folder")).expect("the folder is writable");
        path
    }

    fn write(&self, path: &str, text: &str) {
        match path.ends_with('/') {
            true => fs::create_dir_all(self.place(path)),
            false => fs::write(self.place(path), text),
        }
        .expect("the folder is writable");
    }

    fn read(&self, path: &str) -> String {
        String::from_utf8_lossy(&fs::read(self.place(path)).unwrap_or_default()).into_owned()
    }

    pub fn prepare(&mut self, command: &str, case: &Case) {
        // Any word may be the name of a program.
        let texts = case.answers.iter().map(|it| it.call.as_str()).chain([command]);
        let words =
            texts.flat_map(|it| it.split(|it: char| !it.is_ascii_alphanumeric() && !"_-.".contains(it)));
        let words = words.filter(|word| word.starts_with(|it: char| it.is_ascii_alphabetic()));
        let wanted: BTreeSet<_> = words
            .map(str::to_owned)
            .filter(|it| !case.absent.contains(it))
            .collect();
        let bin = self.folder.path().join("bin");
        for name in self.programs.difference(&wanted) {
            fs::remove_file(bin.join(name)).expect("it is there");
        }
        for name in wanted.difference(&self.programs) {
            fs::hard_link(self.folder.path().join("tools/stand-in.sh"), bin.join(name)).expect("it is new");
        }
        self.programs = wanted;
        let mut answers = format!("has_tools={}\ncase $call in\n", !case.is_plain());
        for answer in &case.answers {
            let change = if answer.is_change { "change" } else { ":" };
            let _ = writeln!(
                answers,
                "{}) {change}\n{}exit ;;",
                pattern(&answer.call),
                answer.code
            );
        }
        self.write("test/answers", &(answers + "esac\n"));
        self.write("test/command", command);
        (self.files, self.links) = (case.files.clone(), case.links.clone());
    }

    pub fn run(&mut self, failure: Option<&Failure<'_>>) -> Outcome {
        for folder in self
            .state()
            .chain([self.place("test/run")])
            .filter(|it| it.exists())
        {
            fs::remove_dir_all(&folder)
                .or_else(|_| fs::remove_file(&folder))
                .expect("it is ours");
        }
        for folder in ["tmp/", "var/tmp/", "test/run/trash/"] {
            self.write(folder, "");
        }
        for (path, text) in &self.files {
            self.write(path, text);
        }
        for (path, target) in &self.links {
            symlink(target, self.place(path)).expect("it is new");
        }
        let failure = failure.map(Failure::code).unwrap_or_default();
        self.write("test/run/failure", &format!("case $call in {failure} esac\n"));
        let (input, mut status) = (self.shell.stdin.as_mut().expect("it is piped"), String::new());
        input.write_all(b"\n").expect("the sandbox runs");
        self.statuses.read_line(&mut status).expect("it is text");
        let list = |path| Vec::from_iter(self.read(path).split_terminator('\0').map(str::to_owned));
        let (mut calls, mut changes, mut files) =
            (BTreeMap::new(), list("test/run/changes"), BTreeMap::new());
        for call in list("test/run/calls") {
            *calls.entry(call).or_default() += 1;
        }
        changes.sort();
        self.state()
            .for_each(|path| self.collect_files(&path, &mut files));
        Outcome {
            status: status.trim().parse().expect("the sandbox runs"),
            output: self.read("test/run/output"),
            errors: self.read("test/run/errors"),
            calls,
            changes,
            files,
        }
    }

    fn state(&self) -> impl Iterator<Item = PathBuf> + use<> {
        let entries = self.folder.path().read_dir().expect("it is ours").flatten();
        entries
            .filter(|it| !FIXED.iter().any(|name| it.file_name() == *name))
            .map(|it| it.path())
    }

    fn collect_files(&self, path: &Path, files: &mut BTreeMap<PathBuf, String>) {
        let kind = path.symlink_metadata().expect("it is there").file_type();
        let mut content = String::new();
        if kind.is_dir() {
            let entries = path.read_dir().expect("it is ours").flatten();
            entries.for_each(|it| self.collect_files(&it.path(), files));
        } else if kind.is_file() {
            content = String::from_utf8_lossy(&fs::read(path).expect("it is ours")).replace(COMPLAINT, "");
        }
        let name = path.strip_prefix(self.folder.path()).expect("it is inside");
        files.insert(name.to_owned(), content);
    }
}

impl Drop for Sandbox {
    fn drop(&mut self) {
        // `wait` closes the shell's input, and every process of the sandbox ends with that shell.
        let _ = self.shell.wait();
    }
}
