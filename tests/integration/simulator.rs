//! A simulation fails where the real system does, and works on the inventories that users have.

use regex::Regex;
use tempfile::TempDir;

use crate::support::{Finish, is_sampled, program, root};

#[test]
fn what_a_system_cannot_do_fails() {
    let folder = TempDir::new().expect("a folder can be made");
    let cause = Regex::new(r"\{\{(.*?)\}\}").expect("it is a pattern");
    let lines = include_str!("../data/simulated_limits.txt").lines();
    let mut wrong = Vec::new();
    for line in lines.filter(|line| !line.starts_with('#') && is_sampled(line)) {
        let (cluster, text) = line.split_once(' ').expect("a cluster and a runbook");
        for (kept, codes) in [("$1", [1, 4]), ("", [0, 0])] {
            let runbook = cause.replace(text, kept).replace("\\n", "\n");
            std::fs::write(folder.path().join("a.runbook"), &runbook).expect("the folder is writable");
            let run = |flags: &[&str]| {
                let mut command = program();
                command.current_dir(&folder).args(["run", "a.runbook", "--yes"]);
                command.arg(format!("--sim={cluster}")).args(flags).finish()
            };
            let mut output = run(&[]);
            if output.status.code() == Some(3) {
                // The checker knows some of these mistakes; this is about the simulation behind it.
                output = run(&["--override=risky_command=test"]);
            }
            if !output.status.code().is_some_and(|code| codes.contains(&code)) {
                wrong.push(format!("{runbook}\n{}", String::from_utf8_lossy(&output.stderr)));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

/// The comments of each inventory list the runbooks for it.
#[test]
fn shipped_runbooks_keep_their_promises_on_inventories_of_init() {
    let mut wrong = Vec::new();
    let files = std::fs::read_dir(root().join("tests/data/init_inventories")).expect("it is there");
    for file in files.map(|entry| entry.expect("it can be read").path()) {
        let text = std::fs::read_to_string(&file).expect("it can be read");
        let runbooks = text.lines().filter_map(|line| line.strip_prefix("# "));
        for runbook in runbooks.filter(|it| is_sampled(format!("{it} {:?}", file.file_name()))) {
            let mut command = program();
            command
                .arg("rehearse")
                .args(runbook.split(' '))
                .arg("-i")
                .arg(&file);
            let output = command.args(["--sim", "--replay", "none"]).finish();
            if !output.status.success() {
                let said = String::from_utf8_lossy(&output.stdout);
                wrong.push(format!("{runbook} on {}\n{said}", file.display()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

const OWN_HOSTS: &str = "name = 'mine'\n[groups]\nweb = 'w[1-3]'\n";

/// The exit code and the output of quorate in a folder with `cluster.toml` and `job.runbook`.
fn in_folder(inventory: &str, runbook: &str, line: &str) -> (Option<i32>, String) {
    let folder = TempDir::new().expect("a folder can be made");
    for (name, text) in [("cluster.toml", inventory), ("job.runbook", runbook)] {
        std::fs::write(folder.path().join(name), text).expect("the folder is writable");
    }
    let output = program().current_dir(&folder).args(line.split(' ')).finish();
    (output.status.code(), crate::local_host::told(&output))
}

#[test]
fn simulation_uses_the_inventory_that_the_runbook_fits() {
    for (runbook, host) in [
        ("on web serially < restart nginx >", "w2"),
        ("on all_nodes serially < run \"touch /tmp/a\" >", "w2"),
        ("use etcd\non etcd_nodes serially < restart etcd >", "n2"),
        (
            "use pstorage\non mds_nodes serially < restart pstorage-mdsd >",
            "node2",
        ),
    ] {
        for command in ["run --yes", "plan", "expand --plain", "rehearse --replay none"] {
            let (code, said) = in_folder(OWN_HOSTS, runbook, &format!("{command} job --sim"));
            let names = [host.to_owned(), host.replace('2', "[")];
            let is_there = command.starts_with("rehearse") || names.iter().any(|it| said.contains(it));
            assert!(code == Some(0) && is_there, "{command}: {runbook}\n{said}");
        }
    }
}

#[test]
fn simulation_assumes_what_only_a_real_host_knows() {
    let leader = "fact leader: node < on any web < probe \"appctl leader\" > >\n";
    let table = "fact members: table(host: node, role: string) < on any web < probe \"appctl members\" > | columns >\n";
    for runbook in [
        format!("{leader}on web serially, leader last < run \"touch /tmp/a\" >"),
        format!("{leader}on leader < run \"touch /tmp/a\" >"),
        format!("{leader}let first = leader\non web - $first serially < run \"touch /tmp/a\" >"),
        format!("{table}for member in members < on ${{member.host}} < run \"touch /tmp/a\" > >"),
        format!(
            "{table}on (members | where role is \"replica\" | get host) serially < run \"touch /tmp/a\" >"
        ),
    ] {
        for command in ["run --yes", "expand --plain", "rehearse"] {
            let (code, said) = in_folder(OWN_HOSTS, &runbook, &format!("{command} job --sim"));
            assert_eq!(code, Some(0), "{command}: {runbook}\n{said}");
        }
        let (code, said) = in_folder(OWN_HOSTS, &runbook, "rehearse --strict job --sim");
        assert_eq!(code, Some(6), "{runbook}\n{said}");
    }
}

#[test]
fn steps_that_ran_count_as_reached() {
    for body in [
        "reboot",
        "losing $node < run \"touch /tmp/a\" >",
        "if $node is w1 < reboot >",
    ] {
        let runbook = format!("on web serially < {body} >");
        let (code, said) = in_folder(OWN_HOSTS, &runbook, "rehearse --strict --replay none job --sim");
        assert_eq!(code, Some(0), "{runbook}\n{said}");
    }
}

/// A model has written these safe runbooks, knowing only the README and the core page.
#[test]
fn first_runbooks_of_a_user_are_listed_and_rehearse_clean() {
    let folders = std::fs::read_dir(root().join("tests/data/first_runbooks")).expect("it is there");
    for folder in folders.map(|entry| entry.expect("it can be read").path()) {
        let mut commands = vec!["expand --plain job", "run job --sim --yes"];
        commands.extend(is_sampled(format!("{:?}", folder.file_name())).then_some("rehearse job --sim"));
        for command in commands {
            let output = program().current_dir(&folder).args(command.split(' ')).finish();
            let said = crate::local_host::told(&output);
            assert!(
                output.status.success(),
                "{command} in {}\n{said}",
                folder.display()
            );
        }
    }
}

#[test]
fn start_waits_only_for_the_services_that_it_has_started() {
    let runbook = "on db2 < stop patroni redis-server; start patroni redis-server >";
    let (code, said) = in_folder("", runbook, "run job --sim=shop --yes");
    let lines = said.lines().skip_while(|it| !it.contains("start patroni"));
    let first = lines.skip(1).find(|it| it.contains("redis-server"));
    assert!(
        code == Some(0) && first.is_some_and(|it| it.contains("start redis-server")),
        "{said}"
    );
}
