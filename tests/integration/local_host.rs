//! A host with local connections and real shells.
//!
//! The library answers most rows of a table. The program gets those that need it, and a few others that the seed chooses.

mod library_process;

use std::cell::{Cell, RefCell};
use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::PathBuf;
use std::process::{Command, Output};
use std::sync::LazyLock;

use regex::Regex;

use crate::support::{Finish, is_one_in, program};
use library_process::{LibraryProcess, Task};

pub const SHELLS: [&str; 3] = ["dash", "bash", "busybox"];

/// One row in so many goes through the program without a need.
const END_TO_END: u8 = 150;

/// The nodes share one lock file, so one of them is enough to hold it.
const NODES: &str = r#"
variables.port = 80
groups = { web = "a,b,c", db = "c", quorate_lock = "a" }
nodes.a = { connection = "local", role = "web", wave = 3, data = "/srv" }
nodes.b = { connection = "local", role = "web", wave = 1, port = 81, data = "/srv" }
nodes.c = { connection = "local", role = "db", wave = 2, data = "" }
"#;

/// A folder in which `locally` runs its commands.
pub struct Host {
    library: RefCell<Option<LibraryProcess>>,
    folder: tempfile::TempDir,
    path: String,
    is_end_to_end: bool,
    may_have_notices: Cell<bool>,
}

fn find_program(name: &str) -> PathBuf {
    let folders = std::env::var("PATH").expect("there is a PATH");
    let mut candidates = std::env::split_paths(&folders).map(|it| it.join(name));
    candidates
        .find(|it| it.is_file())
        .expect("tests/prepare installs it")
}

impl Host {
    pub fn new(shell: &str) -> Host {
        let folder = tempfile::tempdir().expect("there is a temporary folder");
        let bin = folder.path().join("bin");
        fs::create_dir(&bin).expect("the folder is writable");
        symlink(find_program(shell), bin.join("sh")).expect("the folder is writable");
        let path = format!("{}:{}", bin.display(), crate::support::path_without_ports());
        let host = Host {
            library: RefCell::default(),
            folder,
            path,
            is_end_to_end: std::env::var_os("QUORATE_END_TO_END").is_some(),
            may_have_notices: Cell::default(),
        };
        let name = host.cluster_name();
        host.write("cluster.toml", &format!("name = \"{name}\"\n{NODES}"));
        for (name, text) in [
            ("save", "printf '[%s]' \"$@\" >>saved"),
            ("ssh", "shift; exec sh -c \"${*:-sh}\""),
            ("fine", "echo word"),
            ("fails", "echo word; : >reached; exit 3"),
            ("dies", "kill -9 $$"),
        ] {
            host.add_program(name, text);
        }
        host
    }

    /// A host that has only BusyBox.
    pub fn without_bash() -> Host {
        let mut host = Host::new("busybox");
        let listed = Command::new("busybox").arg("--list").finish();
        for name in String::from_utf8_lossy(&listed.stdout).lines() {
            if !host.file("bin").join(name).exists() {
                host.replace_program(name, "busybox");
            }
        }
        host.path = host.file("bin").display().to_string();
        host
    }

    pub fn add_program(&self, name: &str, script: &str) {
        let file = format!("bin/{name}");
        self.write(&file, &format!("#!/bin/sh\n{script}\n"));
        fs::set_permissions(self.file(&file), fs::Permissions::from_mode(0o755)).expect("it is ours");
    }

    /// Gives every row to the program, whose brief report leaves out steps that the library shows.
    pub fn end_to_end(mut self) -> Host {
        self.is_end_to_end = true;
        self
    }

    fn cluster_name(&self) -> String {
        let folder = self.folder.path().file_name().expect("it has a name");
        format!("c{}", folder.to_string_lossy().replace('.', ""))
    }

    pub fn all() -> impl Iterator<Item = (&'static str, Host)> {
        SHELLS.into_iter().map(|shell| (shell, Host::new(shell)))
    }

    pub fn replace_program(&self, name: &str, by: &str) {
        symlink(find_program(by), self.file("bin").join(name)).expect("the folder is writable");
    }

    pub fn file(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn write(&self, name: &str, text: &str) {
        fs::write(self.file(name), text).expect("the folder is writable");
    }

    /// Reads a file and removes it.
    pub fn take(&self, name: &str) -> Option<String> {
        let text = fs::read_to_string(self.file(name)).ok()?;
        fs::remove_file(self.file(name)).expect("it is ours");
        Some(text)
    }

    pub fn finish(&self, mut command: Command, arguments: &[&str]) -> Output {
        self.may_have_notices.set(true);
        self.enter(&mut command);
        command.args(arguments).finish()
    }

    fn enter(&self, command: &mut Command) {
        command
            .current_dir(self.folder.path())
            .env("PATH", &self.path)
            .env("XDG_STATE_HOME", self.file("state"));
    }

    /// `None` if the row is one for the program.
    fn ask_library(&self, runbook: &str, task: &Task) -> Option<Output> {
        self.write("it.runbook", runbook);
        if self.is_end_to_end || is_one_in(END_TO_END, runbook) {
            return None;
        }
        let start = || LibraryProcess::start(|command| self.enter(command));
        self.library.borrow_mut().get_or_insert_with(start).ask(task)
    }

    /// Runs the statements of a `locally` block; `given` are parameters as `NAME=VALUE`.
    pub fn run_with(&self, head: &str, block: &str, given: &[&str]) -> Output {
        self.run_whole(&format!("{head}\nlocally <\n{block}\n>\n"), given)
    }

    pub fn run_whole(&self, runbook: &str, given: &[&str]) -> Output {
        let task = Task::Run(given.iter().map(|&it| it.to_owned()).collect());
        if let Some(ran) = self.ask_library(runbook, &task) {
            return ran;
        }
        self.remove_notices();
        let mut arguments = vec!["run", "it.runbook"];
        arguments.extend(given.iter().flat_map(|it| ["--set", it]));
        self.finish(program(), &arguments)
    }

    pub fn run(&self, block: &str) -> Output {
        self.run_with("", block, &[])
    }

    /// The codes that `check` reports.
    pub fn findings(&self, block: &str) -> Vec<String> {
        self.findings_of_whole(&format!("locally <\n{block}\n>\n"))
    }

    pub fn findings_of_whole(&self, runbook: &str) -> Vec<String> {
        static CODE: LazyLock<Regex> =
            LazyLock::new(|| Regex::new(r#""code": ?"\w+::(\w+)""#).expect("it is a pattern"));
        let checked = self
            .ask_library(runbook, &Task::CheckAsJson)
            .unwrap_or_else(|| self.finish(program(), &["check", "it.runbook", "--format", "json"]));
        let text = String::from_utf8_lossy(&checked.stdout).into_owned();
        CODE.captures_iter(&text).map(|it| it[1].to_owned()).collect()
    }

    /// Each run lists `/var/tmp` and reads the notices of its cluster, so those of earlier cases would slow it.
    fn remove_notices(&self) {
        if !self.may_have_notices.take() {
            return;
        }
        let start = format!("quorate-run-{}@", self.cluster_name());
        for entry in fs::read_dir("/var/tmp").into_iter().flatten().flatten() {
            if entry.file_name().to_string_lossy().starts_with(&start) {
                let _ = fs::remove_file(entry.path());
            }
        }
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        self.remove_notices();
    }
}

/// Shell code as a text of the language, with `%v` for the value `$v`.
pub fn quoted(code: &str) -> String {
    let escaped = code
        .replace('\\', "\\\\")
        .replace('"', "\\\"")
        .replace('$', "\\$");
    format!("\"{}\"", escaped.replace('\n', "\\n").replace("%v", "${v}"))
}

pub fn told(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned()
}
