//! `copy` and `fetch` on this machine, with each program that they use failing in turn. They may fail, but if they
//! report success, the files have arrived.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::PathBuf;

use tempfile::TempDir;

use crate::support::{Finish, program};

const PROGRAMS: &str = "awk base64 cat chmod chown cp cut find grep gzip id ln ls mkdir mv openssl readlink rm sed \
    sha256sum sort stat tar tr xargs";

/// A folder `new`, and a folder `old` with other contents under the same names.
struct Folders(TempDir);

impl Folders {
    fn new() -> Folders {
        let folders = Folders(tempfile::tempdir().expect("a folder can be made"));
        // Each cluster has a maintenance lock of its own.
        let own = folders.0.path().file_name().expect("it has a name").display();
        let inventory = format!("name = \"here{own}\"\n[nodes.n1]\nconnection = \"local\"\n");
        folders.write("cluster.toml", &inventory, 0o644);
        for age in ["new", "old"] {
            folders.write(&format!("{age}/file"), age, 0o644);
            symlink(age, folders.path(&format!("{age}/link"))).expect("it is new");
        }
        folders
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, text: &str, mode: u32) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("it has a folder")).expect("the folder is writable");
        fs::write(&path, text).expect("the folder is writable");
        fs::set_permissions(&path, Permissions::from_mode(mode)).expect("it is ours");
    }

    fn replace(&self, program: &str, script: &str) {
        self.write(
            &format!("bin/{program}"),
            &format!("#!/bin/sh\n{script}\n"),
            0o755,
        );
    }

    fn succeeds(&self, statement: &str) -> bool {
        let statement = statement.replace("$owner", &nix::unistd::geteuid().to_string());
        self.write("it.runbook", &format!("on n1 < {statement} >\n"), 0o644);
        let path = crate::support::path_without_ports();
        let output = program()
            .args(["run", "it.runbook", "-i", "cluster.toml"])
            .current_dir(self.0.path())
            .env("PATH", format!("{}:{path}", self.path("bin").display()))
            .env("QUORATE_JOURNAL", self.path("journal"))
            .finish();
        println!("{}", String::from_utf8_lossy(&output.stderr));
        output.status.success()
    }

    fn is_new(&self, name: &str) -> bool {
        match fs::read_link(self.path(name)) {
            Ok(target) => target.as_os_str() == "new",
            Err(_) => fs::read(self.path(name)).is_ok_and(|bytes| bytes == b"new"),
        }
    }
}

#[test]
fn success_means_that_the_files_arrived() {
    let cases = [
        ("copy 'new/file' to 'old/file'", "old/file"),
        ("copy 'new/' to 'old'", "old/file old/link"),
        ("copy 'new/' to 'fresh' owner=$owner", "fresh/file fresh/link"),
        ("fetch 'new/f*' to 'got'", "got/n1/file"),
        ("fetch 'new/file' to 'got'", "got/n1/file"),
        ("fetch 'new' to 'got'", "got/n1/new/file got/n1/new/link"),
    ];
    let mut lies = Vec::new();
    for (statement, arrivals) in cases {
        assert!(Folders::new().succeeds(statement), "{statement}");
        for program in PROGRAMS
            .split(' ')
            .filter(|it| crate::support::is_sampled(format!("{statement} {it}")))
        {
            let folders = Folders::new();
            folders.replace(program, "exit 1");
            if folders.succeeds(statement) && !arrivals.split(' ').all(|name| folders.is_new(name)) {
                lies.push((statement, program));
            }
        }
    }
    assert_eq!(lies, []);
}

#[test]
fn a_failed_clean_up_does_not_hide_a_failed_copy() {
    let folders = Folders::new();
    for program in ["mv", "rm"] {
        folders.replace(program, "exit 1");
    }
    assert!(!folders.succeeds("copy 'new/file' to 'old/file'"));
}

#[test]
fn a_copy_does_not_go_to_a_similar_name() {
    for statement in ["copy 'new/file' to 'old/file '", "copy 'new/' to 'old '"] {
        let folders = Folders::new();
        assert!(folders.succeeds(statement), "{statement}");
        assert!(
            folders.is_new("old/file ") || folders.is_new("old /file"),
            "{statement}"
        );
        assert!(!folders.is_new("old/file"), "{statement}");
    }
}

#[test]
fn every_part_of_a_symbolic_mode_is_applied() {
    let folders = Folders::new();
    assert!(folders.succeeds("copy 'new/file' to 'old/file' mode='u=rw,g=r,o='"));
    let file = fs::metadata(folders.path("old/file")).expect("it is there");
    assert_eq!(file.permissions().mode() & 0o777, 0o640);
}

#[test]
fn the_right_content_alone_does_not_complete_an_interrupted_copy() {
    let folders = Folders::new();
    folders.write("old/file", "new", 0o644);
    folders.replace("chown", "exec timeout 10 tail -f /dev/null");
    assert!(!folders.succeeds("copy 'new/file' to 'old/file' mode=600 limit=2s"));
}

#[test]
fn a_fetched_file_may_grow_but_is_not_padded() {
    for (warning, is_harmless) in [
        ("file changed as we read it", true),
        ("File shrank by 9 bytes; padding with zeros", false),
    ] {
        let folders = Folders::new();
        let warn = format!("echo 'tar: ./file: {warning}' >&2; exit 1");
        folders.replace(
            "tar",
            &format!("PATH=${{PATH#*:}}\ntar \"$@\"\ncase $* in *-cf*) {warn} ;; esac"),
        );
        assert_eq!(folders.succeeds("fetch 'new' to 'got'"), is_harmless, "{warning}");
    }
}
