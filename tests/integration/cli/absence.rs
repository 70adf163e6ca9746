//! `take-out`, `put-back` and `on --rolling`, on three hosts that are all this machine.

use std::sync::atomic::{AtomicU32, Ordering};

use super::*;
use crate::support::{PROGRAM, data, files_below, path_with_program, root};

const HOSTS: [&str; 3] = ["web1", "web2", "web3"];
/// Notes the modes of all hosts at the time of the work.
const DEPLOY: &str = "#!/bin/sh\ncd FOLDER && cat web?.mode | xargs >>deployed\n";
const APP: &str = "cd FOLDER; case $1 in
status) grep -qx up $2.state || exit 3 ;;
stop) echo down >$2.state ;;
*) echo up >$2.state ;;
esac";

struct Shop {
    place: Place,
    name: String,
}

impl Shop {
    fn new() -> Shop {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let name = format!(
            "shop-{}-{}",
            std::process::id(),
            COUNT.fetch_add(1, Ordering::Relaxed)
        );
        let shop = Shop {
            place: Place::new(),
            name,
        };
        // Other tests open and close ports on this machine.
        let mut inventory = format!("name = '{}'\nsystem = 'app'\nignore-units = ['*']\n", shop.name);
        inventory.push_str("[groups]\nweb = 'web[1-3]'\n");
        for host in HOSTS {
            inventory.extend(["[nodes.", host, "]\nconnection = 'local'\n"]);
            shop.write(&format!("{host}.state"), "up\n");
            shop.write(&format!("{host}.mode"), "serving\n");
        }
        shop.write("cluster.toml", &inventory);
        let module = std::fs::read_to_string(data("absence/app.runbook")).expect("it is in the repository");
        for (file, text) in [
            ("app.runbook", &*module),
            ("app", APP),
            ("hook", ""),
            ("deploy.sh", DEPLOY),
        ] {
            shop.write(file, text);
        }
        shop.write("restart.runbook", "param host: node\non $host < restart app >\n");
        shop.sh("chmod +x deploy.sh").ends(0);
        shop
    }

    fn write(&self, file: &str, text: &str) {
        let folder = self.place.folder.path().display().to_string();
        self.place.write(file, text.replace("FOLDER", &folder));
    }

    fn read(&self, file: &str) -> String {
        std::fs::read_to_string(self.place.folder.path().join(file)).unwrap_or_default()
    }

    fn modes(&self) -> [String; 3] {
        HOSTS.map(|host| self.read(&format!("{host}.mode")).trim().to_owned())
    }

    fn sh(&self, line: &str) -> Told {
        let folder = self.place.folder.path();
        let mut command = Command::new("sh");
        command
            .args(["-c", line])
            .current_dir(folder)
            .stdin(Stdio::null());
        command.env(
            "PATH",
            format!("{}/bin:{}", folder.display(), path_with_program()),
        );
        command
            .env("HOME", folder)
            .env("QUORATE_JOURNAL", folder.join("journal"));
        Told::of(&[line], command.output().expect("sh starts"))
    }

    fn record(&self, host: usize) -> serde_json::Value {
        let status: serde_json::Value =
            serde_json::from_str(&self.sh("quorate status --format json").out).expect("it is JSON");
        status["hosts"][host]["taken_out"].clone()
    }

    #[track_caller]
    fn assert_all_back(&self) {
        assert_eq!(self.modes(), ["serving"; 3]);
        self.sh("quorate status").ends(0);
        self.sh(&format!("! ls /var/tmp/quorate-out-{}@*", self.name))
            .ends(0);
    }
}

impl Drop for Shop {
    fn drop(&mut self) {
        self.sh(&format!(
            "rm -f /var/tmp/quorate-*-{0} /var/tmp/quorate-*-{0}@*",
            self.name
        ));
    }
}

#[test]
fn host_that_is_out_counts_as_down_everywhere() {
    let shop = Shop::new();
    shop.sh("quorate take-out web2 --dry-run").ends(0);
    shop.assert_all_back();
    shop.sh("quorate take-out web2 --reason 'a \"new\" $disk' --for 4h")
        .ends(0);
    assert_eq!(shop.modes(), ["serving", "drained", "serving"]);
    let record = shop.record(1);
    assert_eq!(
        (&record["reason"], &record["overdue"]),
        (&"a \"new\" $disk".into(), &false.into())
    );
    for line in [
        "quorate status",
        "quorate take-out web1",
        "quorate take-out web1 --dry-run",
        "quorate take-out web1 --wait 1s",
        "quorate run restart --set host=web1",
        "quorate run restart --set host=web2",
        "quorate run restart --set host=web1 --dry-run",
    ] {
        shop.sh(line).ends(4);
    }
    shop.sh("echo 'on web1 < stop app >' | quorate repl --yes");
    assert_eq!(shop.read("web1.state"), "up\n");
    shop.sh("quorate run restart --set host=web2 --override taken-out@web2=repair")
        .ends(0);
    shop.sh("quorate put-back web2 --dry-run").ends(0);
    assert_eq!(shop.modes(), ["serving", "drained", "serving"]);
    shop.sh("QUORATE_JOURNAL=other quorate put-back web2").ends(0);
    shop.assert_all_back();
    shop.sh("quorate put-back web2 && quorate run restart --set host=web1")
        .ends(0);
}

#[test]
fn repeated_take_out_keeps_what_was_there_first() {
    let shop = Shop::new();
    shop.sh("quorate take-out web1 --reason disk && quorate take-out web1 --for 1ms")
        .ends(0);
    while shop.record(0)["overdue"] == false {}
    assert_eq!(
        (&shop.record(0)["reason"], &shop.record(0)["overdue"]),
        (&"disk".into(), &true.into())
    );
    shop.sh("quorate put-back web1").ends(0);
    shop.assert_all_back();
}

#[test]
fn host_that_is_not_well_stays_out() {
    let shop = Shop::new();
    shop.sh("quorate take-out web1 && sh app stop web1").ends(0);
    shop.sh("quorate put-back web1").ends(1);
    assert_eq!(shop.modes()[0], "drained");
    assert_ne!(shop.record(0)["cause"], "");
    shop.sh("sh app start web1 && quorate put-back web1").ends(0);
    shop.assert_all_back();
}

#[test]
fn failed_take_out_leaves_nothing_behind() {
    let shop = Shop::new();
    shop.write("hook", "grep -qx serving FOLDER/web1.mode");
    shop.sh("quorate take-out web1").ends(1);
    shop.assert_all_back();
}

#[test]
fn killed_commands_can_be_repeated() {
    let shop = Shop::new();
    shop.write(
        "hook",
        "! test -e FOLDER/pid || { kill -9 $(cat FOLDER/pid); rm FOLDER/pid; }",
    );
    let kill = |words: &str| assert_eq!(shop.sh(&format!("echo $$ >pid; exec quorate {words}")).code, None);
    kill("take-out web1");
    assert_eq!(shop.record(0)["state"], "leaving");
    shop.sh("quorate resume").ends(2);
    shop.sh("quorate take-out web1").ends(0);
    kill("put-back web1");
    assert_eq!(shop.record(0)["state"], "out");
    shop.sh("quorate put-back web1").ends(0);
    shop.assert_all_back();
    kill("take-out web2");
    shop.sh("quorate put-back web2").ends(0);
    shop.assert_all_back();
}

#[test]
fn simultaneous_take_outs_keep_the_budget() {
    let shop = Shop::new();
    shop.sh("for n in 1 2 3 1 2 3 1 2 3 1; do quorate take-out web$n --wait 8s & done; wait");
    assert_eq!(shop.modes().iter().filter(|it| *it == "drained").count(), 1);
}

#[test]
fn waiting_take_out_ends_at_a_signal_or_when_the_gate_opens() {
    let shop = Shop::new();
    shop.sh("quorate take-out web1").ends(0);
    let wait = |then: &str| {
        shop.sh(&format!(
            "rm -f told; mkfifo told; quorate take-out web2 --wait 10m 2>told &
            exec 3<told; read -r line <&3; {then}; wait $!"
        ))
    };
    assert_ne!(wait("kill $!").code, Some(0));
    wait("quorate put-back web1 --wait 1m").ends(0);
    assert_eq!(shop.modes(), ["serving", "drained", "serving"]);
}

#[test]
fn stored_record_is_put_back() {
    let shop = Shop::new();
    let (record, name) = (data("absence/record.txt"), &shop.name);
    shop.sh(&format!(
        "cp {} /var/tmp/quorate-out-{name}@web2@1000",
        record.display()
    ))
    .ends(0);
    shop.write("web2.mode", "drained");
    shop.sh("quorate put-back web2").ends(0);
    shop.assert_all_back();
}

/// The stand-ins in `tests/data/absence/standard` judge the return.
fn put_back_stored(module: &str) {
    put_back_by("absence/standard/put-back", module);
}

#[test]
#[cfg_attr(feature = "without-user-namespaces", ignore = "it needs user namespaces")]
fn put_back_finishes_the_paths_that_take_out_has_changed() {
    for whose in ["own", "stored"] {
        put_back_by("absence/with_paths/put-back", whose);
    }
}

fn put_back_by(script: &str, case: &str) {
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let output = Command::new("unshare")
        .args(["--user", "--map-root-user", "--mount", "--net"])
        .arg(data(script))
        .args([PROGRAM, case])
        .current_dir(folder.path())
        .stdin(Stdio::null())
        .output();
    Told::of(&["put-back", case], output.expect("unshare starts")).ends(0);
}

macro_rules! stored_records {
    ($($module:ident)*) => {
        const RECORDED_MODULES: &[&str] = &[$(stringify!($module)),*];

        mod stored_record_is_put_back_with {$(
            #[test]
            fn $module() {
                super::put_back_stored(stringify!($module));
            }
        )*}
    };
}

stored_records! { alertmanager ceph elasticsearch haproxy kubernetes patroni }

/// A record names a block by its number and holds its variables, so a change to a verb can strand a host that is out.
#[test]
fn every_standard_on_leave_verb_has_a_stored_record() {
    let read = |file: &std::path::Path| std::fs::read_to_string(file).unwrap_or_default();
    let mut count = 0;
    let mut modules = files_below(&root().join("stdlib"));
    modules.retain(|file| file.extension().is_some_and(|ending| ending == "runbook"));
    for file in modules {
        let module = file.file_stem().unwrap_or_default().to_string_lossy();
        let stored = data("absence/standard").join(&*module);
        for rest in read(&file).split("\nverb on-leave").skip(1) {
            let suffix = rest.split([' ', '(']).next().unwrap_or_default();
            let verb = format!("on-leave{suffix}");
            // A verb that only checks leaves no block in the record.
            let owes_blocks = rest
                .split("\n>")
                .next()
                .is_some_and(|it| it.contains("undo with caller"));
            let has_blocks = read(&stored.join("record.txt")).contains(&format!("\"{module}.{verb}\""));
            let has_run = read(&stored.join("verbs")).lines().any(|it| it == verb);
            assert!(
                RECORDED_MODULES.contains(&&*module) && has_run && (has_blocks || !owes_blocks),
                "no record of {module}.{verb} is put back; make one with tests/data/absence/standard/record"
            );
            count += 1;
        }
    }
    assert_ne!(count, 0);
}

const ONE_AT_A_TIME: &str = "drained serving serving\nserving drained serving\nserving serving drained\n";

#[test]
fn rolling_command_waits_for_a_host_that_is_out() {
    let shop = Shop::new();
    shop.sh("quorate take-out web3").ends(0);
    shop.sh("quorate on all --rolling --yes \"$PWD/deploy.sh\"")
        .ends(4);
    assert_eq!(shop.read("deployed"), "");
    shop.sh("quorate put-back web3 && quorate resume --yes").ends(0);
    assert_eq!(shop.read("deployed"), ONE_AT_A_TIME);
}

#[test]
fn killed_rolling_command_is_listed_as_unfinished() {
    let shop = Shop::new();
    shop.write(
        "deploy.sh",
        "cd FOLDER; ! test -e pid || { kill -9 $(cat pid); rm pid; }",
    );
    shop.sh("echo $$ >pid; exec quorate on web --rolling --yes sh $PWD/deploy.sh");
    let unfinished = "quorate status --format json | jq '.unfinished | length'";
    assert_eq!(shop.sh(unfinished).out, "1\n");
}

#[test]
fn local_command_gets_the_host_as_one_word() {
    let shop = Shop::new();
    shop.write("command", r#"printf '%s|' {} '{} a' "b {}" x\"{} >>FOLDER/words"#);
    shop.sh("quorate on web2 --rolling --yes --locally \"$(cat command)\"")
        .ends(0);
    assert_eq!(shop.read("words"), "web2|web2 a|b web2|x\"web2|");
    shop.sh("quorate on web --rolling --yes --locally ./deploy.sh")
        .ends(2);
}

#[test]
fn nested_quorate_does_not_wait_for_its_parent() {
    let shop = Shop::new();
    shop.write(
        "command",
        "cd FOLDER && quorate take-out {} --wait 30m || echo $? >code",
    );
    shop.sh("quorate on web1 --rolling --yes --locally \"$(cat command)\"")
        .ends(0);
    assert_eq!(shop.read("code"), "7\n");
}

#[test]
fn examples_of_the_manual_take_turns() {
    let page = std::fs::read_to_string(root().join("docs/without-a-runbook.md")).expect("it is there");
    let playbook =
        "LC_ALL=C.UTF-8 ansible-playbook -i web1,web2,web3 -c local -e ansible_python_interpreter=python3";
    for (file, line) in [
        ("site.yml", format!("{playbook} site.yml")),
        (
            "loop.sh",
            "mkdir bin; echo 'shift; exec \"$@\"' >bin/ssh; chmod +x bin/ssh; sh loop.sh".to_owned(),
        ),
        // The hour would pause a test that runs shortly before it.
        (
            "crontab",
            "ln -s . shop; cut -d' ' -f6- crontab | sed 's/--until 05:00/--timeout 1m/' | sh".to_owned(),
        ),
        (
            "site.yml",
            format!(
                "sed -i '/pre_tasks/,/delegate_to/d; /post_tasks/,$d' site.yml
            quorate on all --rolling --yes --locally \"cd $PWD && {playbook} site.yml --limit {{}}\""
            ),
        ),
    ] {
        let shop = Shop::new();
        let (_, block) = page
            .split_once(&format!("file={file}\n"))
            .expect("the page has it");
        shop.write(file, block.split("```").next().unwrap_or_default());
        shop.sh(&line).ends(0);
        assert_eq!(shop.read("deployed"), ONE_AT_A_TIME, "{line}");
        shop.assert_all_back();
    }
}

#[test]
fn simulated_hosts_leave_and_return() {
    let place = Place::new();
    for (line, code) in [
        ("take-out db1 --sim=shop --format json", 0),
        ("put-back web1 --sim=shop", 0),
        ("take-out n1 --sim=etcd_member_down", 4),
        ("take-out n3 --sim=etcd_member_down", 0),
        ("take-out n[1-2] --sim=etcd", 2),
        ("take-out node1 --sim --for 2h", 0),
        ("take-out node1 --sim --for 3h", 4),
        ("on all --sim=shop --yes --act apt-get -y upgrade", 4),
        ("on all --sim=shop --yes --rolling apt-get -y upgrade", 0),
    ] {
        place.run(&Vec::from_iter(line.split(' '))).ends(code);
    }
}
