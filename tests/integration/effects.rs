//! Guards hold however a command or a page is written. In the data, `-` stands for no finding.

use quorate::{InventoryChoice, Project};

use crate::support::{data, program, root};

fn findings(cluster: &str, name: &str, text: &str) -> String {
    let mut project =
        Project::new(&InventoryChoice::Simulated(Some(root().join(cluster)))).expect("the cluster is good");
    let problems = project.check_text(name, text);
    let codes = problems.iter().map(|it| it.code().replace("check::", ""));
    codes
        .reduce(|all, next| all + " " + &next)
        .unwrap_or("-".to_owned())
}

#[test]
fn commands_count_by_their_effect() {
    for line in include_str!("../data/guarded_commands.txt").lines() {
        let (code, command) = line.split_once(' ').expect("a code and a command");
        let text = format!("on etcd_nodes in parallel < run \"{command}\" >");
        assert_eq!(
            findings("stdlib/clusters/etcd.toml", "a.runbook", &text),
            code,
            "{command}"
        );
    }
}

#[test]
fn every_fence_is_read_or_reported() {
    for case in include_str!("../data/fences.txt").split("=== ").skip(1) {
        let (code, page) = case.split_once('\n').expect("a code and a page");
        for ending in ["\n", "\r\n"] {
            let page = format!("```quorate\nrequire healthy\n```\n\n{page}").replace('\n', ending);
            assert_eq!(
                findings("stdlib/clusters/etcd.toml", "a.md", &page),
                code,
                "{page}"
            );
        }
    }
}

#[test]
fn text_in_a_list_loses_its_margin() {
    let folder = tempfile::tempdir().expect("it can be made");
    let page = folder.path().join("a.md");
    let text = "1. é\n\n   ```quorate\n   let x = 1\n   require (\"a\\n   z\n     b\n\n   $x\n   c\" is \"a\\n   z\\n  b\\n\\n1\\nc\")\n   ```\n";
    std::fs::write(&page, text).expect("it can be written");
    let ran = program()
        .arg("run")
        .arg(&page)
        .arg("--sim")
        .output()
        .expect("it runs");
    assert!(ran.status.success(), "{ran:?}");
}

#[test]
fn reboot_warns_of_a_system_without_guards() {
    let check = |text| findings("tests/data/samples/two_systems.toml", "a.runbook", text);
    assert_eq!(check("on n1 < reboot >"), "unguarded_system");
    assert_eq!(check("use zookeeper; on n1 < reboot >"), "-");
}

#[test]
fn strict_rehearsal_fails_for_an_unreached_change() {
    let exit_code = |flags: &[&str]| {
        let mut rehearse = program();
        rehearse
            .arg("rehearse")
            .arg(data("samples/unreached.runbook"))
            .arg("--sim")
            .args(flags);
        rehearse.output().expect("it runs").status.code()
    };
    assert_eq!(exit_code(&[]), Some(0));
    assert_eq!(exit_code(&["--strict"]), Some(6));
    assert_eq!(exit_code(&["--strict", "--set", "deep=yes"]), Some(0));
}

#[test]
fn upgrade_from_the_command_line_is_guarded() {
    for (cluster, exit_code) in [("--sim=etcd", 0), ("--sim=etcd_member_down", 4)] {
        let ran = program()
            .args(["on", cluster, "--act", "--yes", "n1", "apt-get -y upgrade"])
            .output()
            .expect("it runs");
        assert_eq!(ran.status.code(), Some(exit_code), "{ran:?}");
    }
}
