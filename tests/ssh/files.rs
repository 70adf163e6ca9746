//! Files that are copied to real servers.

use std::collections::BTreeMap;
use std::ffi::{OsStr, OsString};
use std::fs::{self, Permissions};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::{Path, PathBuf};

use crate::program::run_script;
use crate::server::Server;
use crate::support::data;
use crate::support::transfers::run_case;

fn mode_of(path: &Path) -> u32 {
    let file = path.metadata().expect("it is there");
    file.permissions().mode() & 0o7777
}

/// What lies in a folder, hidden files as well.
fn list(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("it is there").flatten();
    let mut names: Vec<String> = entries
        .map(|entry| entry.file_name().to_string_lossy().into_owned())
        .collect();
    names.sort();
    names
}

#[test]
fn files_arrive_as_they_are() {
    let server = Server::start("");
    // The accounts of the server write into their own folders.
    let (there, own) = (server.at().join("ops"), server.at().join("own"));
    fs::create_dir(&own).expect("it can be made");
    let bytes: Vec<u8> = (0..1_500_000_u32).map(|number| (number % 251) as u8).collect();
    for (name, bytes) in [("binary", &bytes[..]), ("empty", b""), ("it's $one", b"\0\n")] {
        fs::write(own.join(name), bytes).expect("it can be written");
    }
    let copies = ["binary", "empty", "it's \\$one"]
        .map(|name| {
            format!(
                "  copy \"{}/{name}\" to \"{}/\"\n",
                own.display(),
                there.display()
            )
        })
        .concat();
    for flags in [&[][..], &["--ssh", "openssh"]] {
        let script = format!("on 127.0.0.1 <\n{copies}>");
        let (code, said) = run_script(&server, "", &script, flags);
        assert_eq!(code, 0, "{said}");
        for name in list(&own) {
            let (sent, arrived) = (fs::read(own.join(&name)), fs::read(there.join(&name)));
            assert!(
                sent.expect("it is there") == arrived.expect("it has arrived"),
                "{name}"
            );
        }
        let (code, said) = run_script(&server, "", &script, flags);
        assert_eq!(
            (code, said.matches("is already up to date").count()),
            (0, 3),
            "{said}"
        );
        for name in list(&own) {
            fs::remove_file(there.join(name)).expect("it is there");
        }
    }
}

#[test]
fn a_file_is_replaced_whole_or_not_at_all() {
    let server = Server::start("");
    let own = server.at().join("app.conf");
    let write = |bytes: &[u8]| fs::write(&own, bytes).expect("it can be written");
    let run = |target: &str, and_then: &str| {
        let script = format!(
            "on 127.0.0.1 <\n  copy \"{}\" to \"{target}\"\n  run \"{and_then}\"\n>",
            own.display()
        );
        run_script(&server, "", &script, &[])
    };
    let home = server.at().join("ops");
    let there = home.join("app.conf");
    write(b"old");
    assert_eq!(run("app.conf", "chmod 604 app.conf").0, 0);
    // A later step fails.
    write(&[b'x'; 100_000]);
    let (code, said) = run("app.conf", "false");
    assert_eq!(
        (code, fs::read(&there).expect("it is there")),
        (1, b"old".to_vec()),
        "{said}"
    );
    assert_eq!(list(&home), ["app.conf"], "{said}");
    let (code, said) = run("app.conf", "true");
    assert_eq!((code, mode_of(&there)), (0, 0o604), "{said}");
    assert_eq!(fs::read(&there).expect("it is there").len(), 100_000);
    assert_eq!(list(&home), ["app.conf"], "{said}");
    // The disk is too small for it.
    let small = format!("{}/small", server.at().display());
    write(b"old");
    assert_eq!(run(&format!("{small}/"), "true").0, 0);
    write(&[b'x'; 100_000]);
    let (code, said) = run(&format!("{small}/"), "true");
    assert_eq!(
        (code, said.contains("No space left on device")),
        (1, true),
        "{said}"
    );
    let look = format!("on 127.0.0.1 < probe \"cat {small}/app.conf && ls -A {small}\" >");
    let (_, said) = run_script(&server, "", &look, &[]);
    assert!(
        said.contains("│ oldapp.conf\n") && !said.contains(".app.conf"),
        "{said}"
    );
}

/// All that lies in a folder: its names with their modes, and their bytes or where they lead.
fn read_all(folder: &Path) -> BTreeMap<OsString, (u32, Vec<u8>)> {
    let mut found = BTreeMap::new();
    let mut open = vec![folder.to_owned()];
    while let Some(inner) = open.pop() {
        for entry in inner.read_dir().expect("it can be read").flatten() {
            let (path, kind) = (entry.path(), entry.file_type().expect("it has one"));
            let bytes = if kind.is_symlink() {
                let leads_to = path.read_link().expect("it is a link");
                leads_to.into_os_string().into_encoded_bytes()
            } else if kind.is_dir() {
                open.push(path.clone());
                Vec::new()
            } else {
                fs::read(&path).expect("it can be read")
            };
            let mode = entry.metadata().expect("it has some").permissions().mode();
            let name = path.strip_prefix(folder).expect("it lies there");
            found.insert(name.into(), (mode, bytes));
        }
    }
    found
}

/// Makes a folder with names and files that a shell may stumble over.
fn make_odd_folder(at: &Path) -> PathBuf {
    let folder = at.join("conf.d");
    fs::create_dir_all(folder.join("sub/empty")).expect("it can be made");
    let names: [&[u8]; 9] = [
        b"binary",
        b"two words",
        b"-rf",
        b"two\nlines",
        b"latin\xe9",
        b".hidden",
        b"..two",
        b"it's $one",
        b"sub/a\\b",
    ];
    for name in names {
        let file = folder.join(OsStr::from_bytes(name));
        fs::write(&file, [name, b"\0\xff\n"].concat()).expect("it can be written");
        fs::set_permissions(&file, Permissions::from_mode(0o604)).expect("it is ours");
    }
    for (name, leads_to) in [("link", "binary"), ("nowhere", "/no/such/file"), ("below", "sub")] {
        symlink(leads_to, folder.join(name)).expect("it can be made");
    }
    folder
}

#[test]
fn folders_arrive_as_they_are() {
    let server = Server::start("");
    let own = make_odd_folder(server.at());
    let home = server.at().join("ops");
    let run = |and_then: &str, flags: &[&str]| {
        let script = format!(
            "on 127.0.0.1 <\n  copy \"{}\" to \"./\"\n  {and_then}\n>",
            own.display()
        );
        run_script(&server, "", &script, flags)
    };
    for flags in [&[][..], &["--ssh", "openssh"]] {
        let (code, said) = run("run \"false\"", flags);
        assert_eq!((code, list(&home).len()), (1, 0), "{said}");
        let (code, said) = run("run \"true\"", flags);
        assert_eq!(code, 0, "{said}");
        assert!(read_all(&own) == read_all(&home.join("conf.d")), "{said}");
        let (code, said) = run(
            "run \"echo mine >conf.d/mine && echo other >conf.d/binary\"",
            flags,
        );
        assert_eq!(
            (code, said.matches("is already up to date").count()),
            (0, 1),
            "{said}"
        );
        // What it replaces comes back, and what else is there stays.
        let former = read_all(&home);
        let (code, said) = run(
            "run \"cmp conf.d/binary conf.d/link && test -e conf.d/mine && false\"",
            flags,
        );
        assert_eq!(code, 1, "{said}");
        assert!(former == read_all(&home), "{said}");
        assert_eq!(run("run \"rm -r conf.d\"", flags).0, 0);
        assert_eq!(list(&home).len(), 0);
    }
    // The disk is too small for it.
    fs::write(own.join("large"), vec![b'x'; 100_000]).expect("it can be written");
    let small = format!("{}/small", server.at().display());
    let script = format!(
        "on 127.0.0.1 <\n  try < copy \"{}\" to \"{small}/\" >\n  probe \"ls -A {small}\"\n>",
        own.display()
    );
    let (code, said) = run_script(&server, "", &script, &[]);
    assert_eq!(
        (code, said.contains("No space left on device")),
        (0, true),
        "{said}"
    );
    assert!(!said.contains("│"), "nothing is left there: {said}");
}

#[test]
fn folders_are_fetched_as_they_are() {
    let server = Server::start("");
    let (there, here) = (make_odd_folder(server.at()), server.at().join("fetched"));
    let script = format!(
        "on 127.0.0.[1-2] in parallel < fetch \"{}\" to \"{}\" >",
        there.display(),
        here.display()
    );
    for flags in [&[][..], &["--ssh", "openssh"]] {
        let (code, said) = run_script(&server, "", &script, flags);
        assert_eq!(code, 0, "{said}");
        for host in ["127.0.0.1", "127.0.0.2"] {
            let fetched = here.join(host);
            assert_eq!(list(&fetched), ["conf.d"], "{said}");
            assert!(read_all(&there) == read_all(&fetched.join("conf.d")), "{said}");
        }
        // What is here already is replaced file by file.
        fs::write(here.join("127.0.0.1/conf.d/binary"), "former").expect("it can be written");
    }
}

#[test]
fn files_are_fetched_as_they_are() {
    let server = Server::start("");
    let (there, here) = (server.at().join("log"), server.at().join("fetched"));
    let bytes: Vec<u8> = (0..1_500_000_u32).map(|number| (number % 251) as u8).collect();
    fs::write(&there, &bytes).expect("it can be written");
    let script = |file: &str| {
        format!(
            "on all in parallel < fetch \"{file}\" to \"{}\" >",
            here.display()
        )
    };
    for flags in [&[][..], &["--ssh", "openssh"]] {
        let (code, said) = run_script(&server, "", &script(&there.display().to_string()), flags);
        assert_eq!(code, 0, "{said}");
        for host in ["127.0.0.1", "127.0.0.2", "127.0.0.3"] {
            assert_eq!(list(&here.join(host)), ["log"], "{said}");
            let fetched = fs::read(here.join(host).join("log")).expect("it is there");
            assert!(fetched == bytes, "from {host}");
        }
        fs::remove_dir_all(&here).expect("it is there");
    }
    let (code, said) = run_script(&server, "", &script("/no/such/file"), &[]);
    assert_eq!((code, list(&here.join("127.0.0.1")).len()), (1, 0), "{said}");
}

#[test]
fn on_behaves_as_ssh_through_sudo() {
    let server = Server::start("");
    // Agent forwarding is left to the system's ssh.
    for way in ["", "ForwardAgent yes"] {
        let config = server.configure(&format!("User free\n{way}"));
        let nodes = "become = true\n[nodes.n1]\naddress = '127.0.0.1'\n[nodes.n2]\naddress = '127.0.0.2'";
        for case in ["on_passes_input", "on_passes_output"] {
            let ran = run_case(&data(format!("transfers/{case}.sh")), nodes, &[], Some(&config));
            ran.unwrap_or_else(|why| panic!("{way}: {why}"));
        }
    }
}
