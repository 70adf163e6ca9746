//! Guards hold however a command or a page is written. In the data, `-` stands for no finding.

use quorate::{InventoryChoice, Project};

use crate::local_host::{Host, told};
use crate::pty::{Terminal, local_inventory};
use crate::support::{PROGRAM, data, program, root};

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
    for line in include_str!("../../data/guarded_commands.txt").lines() {
        let (code, command) = line.split_once(' ').expect("a code and a command");
        let text = format!("on etcd_nodes in parallel < run \"{command}\" >");
        assert_eq!(
            findings("stdlib/clusters/etcd.toml", "a.runbook", &text),
            code.replace(',', " "),
            "{command}"
        );
    }
}

#[test]
fn risks_depend_on_the_rest_of_the_runbook() {
    for case in include_str!("../../data/risks.txt").split("=== ").skip(1) {
        let (head, text) = case.split_once('\n').expect("a head and a runbook");
        let (system, codes) = head.split_once(' ').expect("a system and codes");
        assert_eq!(
            findings(&format!("stdlib/clusters/{system}.toml"), "a.runbook", text),
            codes,
            "{text}"
        );
    }
}

#[test]
fn plan_shows_what_is_watched_and_checked_again() {
    let folder = tempfile::tempdir().expect("it can be made");
    let inventory = "name = \"kv\"\nsystem = \"etcd\"\n[groups]\netcd_nodes = \"n[1-3]\"\n";
    let runbook =
        "on n1 < run \"./deploy.sh\"; run \"touch x\"; losing etcd < run \"sync\"; restart etcd > >";
    for (name, text) in [("cluster.toml", inventory), ("a.runbook", runbook)] {
        std::fs::write(folder.path().join(name), text).expect("it can be written");
    }
    let ran = program()
        .current_dir(folder.path())
        .args(["plan", "a.runbook"])
        .output()
        .expect("it runs");
    let plan = String::from_utf8_lossy(&ran.stdout);
    assert!(
        plan.contains("restarts etcd; if so, its guards apply\n  ./deploy.sh\n  touch x\n"),
        "{plan}"
    );
    assert!(
        plan.contains("sync\n  # guard: counting this node and going by the cluster's status, etcd"),
        "{plan}"
    );
}

#[test]
fn every_fence_is_read_or_reported() {
    for case in include_str!("../../data/fences.txt").split("=== ").skip(1) {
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
    assert_eq!(check("use systemd; on n1 < reboot >"), "unguarded_system");
    assert_eq!(check("use zookeeper; on n1 < reboot >"), "unguarded_system");
    assert_eq!(check("use systemd; use zookeeper; on n1 < reboot >"), "-");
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
fn rehearsal_judges_what_a_run_leaves_behind() {
    let folder = tempfile::tempdir().expect("it can be made");
    let file = folder.path().join("a.runbook");
    let tolerated = "on n[2-3] serially, tolerating 1 < stop etcd; run \"sync\"; start etcd >";
    for (cluster, text, exit_code, words) in [
        ("--sim=etcd", tolerated, 0, "passed"),
        (
            "--sim=ceph",
            "on n1 < run \"ceph osd set noout\" >",
            4,
            "still set: noout",
        ),
        (
            "--sim=patroni",
            "on n1 < run \"patronictl pause\" >",
            4,
            "Patroni is paused",
        ),
    ] {
        std::fs::write(&file, text).expect("it can be written");
        let ran = program()
            .arg("rehearse")
            .arg(&file)
            .arg(cluster)
            .output()
            .expect("it runs");
        let said = String::from_utf8_lossy(&ran.stdout) + String::from_utf8_lossy(&ran.stderr);
        let said = said.split_whitespace().collect::<Vec<_>>().join(" ");
        assert!(
            ran.status.code() == Some(exit_code) && said.contains(words),
            "{said}"
        );
    }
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

#[test]
fn restart_from_the_command_line_keeps_the_budget() {
    for (flags, exit_code) in [(&[][..], 3), (&["--fanout", "2"], 4), (&["--fanout", "1"], 0)] {
        let ran = program()
            .args(["on", "--sim=etcd", "--act", "--yes"])
            .args(flags)
            .args(["etcd_nodes", "systemctl restart \"etcd\" && echo $HOME"])
            .output()
            .expect("it runs");
        assert_eq!(ran.status.code(), Some(exit_code), "{ran:?}");
    }
}

#[test]
fn risky_command_asks_at_a_terminal() {
    for (flags, answer, runs) in [
        (&[][..], "no\r", false),
        (&[], "yes\r", true),
        (&["--yes"], "", true),
    ] {
        let folder = tempfile::tempdir().expect("it can be made");
        let made = folder.path().join("made");
        let runbook = format!(
            "use base\non a < run \"touch {0} && chmod -R 644 {0}\" >",
            made.display()
        );
        for (name, text) in [("a.runbook", runbook), ("hosts.ini", local_inventory())] {
            std::fs::write(folder.path().join(name), text).expect("it can be written");
        }
        let words = [&["run", "a.runbook", "-i", "hosts.ini"], flags].concat();
        let mut terminal = Terminal::start((60, 120), folder.path(), &words, &[]);
        if !answer.is_empty() {
            terminal.until("a question", |screen| screen.contains("[yes/no]"));
            terminal.press(answer);
        }
        let (exit_code, screen) = terminal.end();
        assert_eq!(
            (exit_code, made.exists()),
            (Some(if runs { 0 } else { 8 }), runs),
            "{screen}"
        );
    }
}

/// A store on the nodes a, b and c of this machine, whose states are in the file `status`.
fn local_store(states: &str, declarations: &str) -> Host {
    let host = Host::new("dash");
    let status = host.file("status");
    host.write("status", &format!("NODE STATE\n{states}"));
    let module = format!(
        r#"module kv
use base
group web "hosts"
fact replicas: table(node: node, state: string) < on any web < probe "cat {}" > | columns >
guard synced(host: node) < check some of replicas have node is $host and state is "running" >
service kvstored <
  on web
  members are (replicas | get node)
  up when state is not "stopped"
  command "echo $action >>{}"
  may lose 1 node
  before stop < require synced $node >
>
{declarations}"#,
        status.display(),
        host.file("actions").display()
    );
    host.write("kv.runbook", &module);
    host
}

/// The command does nothing on a. On b it has an effect that nobody sees. The guard of c would refuse.
#[test]
fn unseen_command_is_guarded_unless_it_has_proved_harmless() {
    let stop = "sed -i 's/b running/b stopped/' status";
    let flood = "head -c 1500000 /dev/zero | tr '\\0' x | fold >&2";
    let kill = "kill -9 $(cat pid)";
    for (effect, hiding, code) in [(stop, flood, 4), (":", flood, 4), (stop, kill, 4), (":", kill, 0)] {
        let host = local_store("a running\nb running\nc leading\n", "");
        let folder = host.file("");
        let script = format!(
            "cd {}; echo $1 >>saved; [ $1 != b ] || {{ {effect}; {hiding}; }}",
            folder.display()
        );
        host.write("job.sh", &script);
        let script = host.file("job.sh");
        host.write(
            "it.runbook",
            &format!(
                "use kv\non web serially < run \"sh {} $node\" >",
                script.display()
            ),
        );
        let start = format!("echo $$ >pid; exec {PROGRAM} run it --yes");
        let mut ran = host.finish(std::process::Command::new("sh"), &["-c", &start]);
        if hiding == kill {
            host.finish(program(), &["resume", "--mark", "done", "2", "b", "it ran"]);
            ran = host.finish(program(), &["resume", "--yes"]);
        }
        let reached = if code == 0 { "a\nb\nc\n" } else { "a\nb\n" };
        let found = (ran.status.code(), host.take("saved"));
        assert_eq!(
            found,
            (Some(code), Some(reached.to_owned())),
            "{effect}; {hiding}\n{}",
            told(&ran)
        );
    }
}

#[test]
fn leader_waits_for_its_turn_even_if_it_takes_two_probes_to_name_it() {
    let leader = r#"fact kv_leader: node <
  let id = on any web < probe "echo a" >
  on any web < probe "echo $id | cat" >
>
guard upgrade-in-order < check 1 is 1 >"#;
    let host = local_store("a running\nb lagging\nc lagging\n", leader);
    host.write(
        "it.runbook",
        "use kv\non web as budgets allow < restart kvstored >",
    );
    let ran = host.finish(program(), &["run", "it", "--yes"]);
    let has_restarted = host.take("actions").is_some_and(|it| it.contains("restart"));
    assert_eq!(
        (ran.status.code(), has_restarted),
        (Some(4), false),
        "{}",
        told(&ran)
    );
}
