//! The addresses that the modules detect for the servers in `tests/data/detected_addresses.txt`.
//!
//! `== MODULE: TITLE` begins a case. `$ arguments` is followed by those of the server, `$ ss` by the sockets of its
//! host, and `$ /PATH` by a file. The detection must print each `? LINE`, and no line that begins with a `? no TEXT`.

use std::fs;
use std::process::Command;

use quorate::library::MODULES;

use crate::support::data;

/// Only the first server that a script looks for runs, and no client reaches it.
const STAND_INS: &str = r#"
process() { [ -z "$pid" ] && pid=0 root=$PWD; }
arguments() { cat arguments; }
ss() { cat ss; }
for name in curl socat systemctl timeout; do eval "$name() { false; }"; done
"#;

fn shell_program(module: &str, name: &str) -> &'static str {
    let module = MODULES.iter().find(|it| it.name == module);
    let text = module.expect("it is shipped").text;
    let (_, rest) = text.split_once(&format!("let {name} = '")).expect("it has one");
    rest.split_once('\'').expect("it ends").0
}

#[test]
fn modules_detect_the_address_that_a_server_listens_on() {
    let cases = fs::read_to_string(data("detected_addresses.txt")).expect("it can be read");
    for case in cases.split("\n== ").skip(1) {
        let root = tempfile::tempdir().expect("a folder can be made");
        let mut parts = case.trim_end().split("\n? ");
        let mut sections = parts.next().expect("a split has a first part").split("\n$ ");
        let title = sections.next().expect("a split has a first part");
        for (name, text) in sections.filter_map(|it| it.split_once('\n')) {
            let file = root.path().join(name.trim_start_matches('/'));
            fs::create_dir_all(file.parent().expect("it is in the folder")).expect("it is writable");
            fs::write(file, format!("{text}\n")).expect("it is writable");
        }
        let (module, _) = title.split_once(':').expect("it names a module");
        let script = format!("{STAND_INS}{}", shell_program(module, "detection"));
        let output = Command::new("sh")
            .args(["-c", shell_program("base", "detection-tools"), "sh", &script])
            .current_dir(root.path())
            .output()
            .expect("sh runs");
        let printed = String::from_utf8_lossy(&output.stdout);
        for expected in parts {
            let is_right = match expected.strip_prefix("no ") {
                Some(start) => !printed.lines().any(|it| it.starts_with(start)),
                None => printed.lines().any(|it| it == expected),
            };
            assert!(is_right, "{title}: {expected}\n{printed}");
        }
    }
}
