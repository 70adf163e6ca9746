//! `quorate expand --plain`, typed into a real shell whose `ssh` only takes notes.

mod generated;
mod typed_commands;
mod typist;

use std::cell::RefCell;
use std::collections::HashMap;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use quorate::journal::{Event, RunFailure};
use quorate::library::{MODULES, RUNBOOKS};
use quorate::run::run_plan;
use quorate::simulator::SimulatedCluster;
use quorate::transport::{Answers, Io, Outcome, Purpose, Request, Transport, TransportError};
use quorate::{InventoryChoice, Project, RunOptions};

use self::typist::type_in;
use crate::local_host::{Host, told};
use crate::support::{Finish, program};

/// The runbooks that need parameters, or another cluster than their usual one.
const GIVEN: &[(&str, &str, &str)] = &[
    ("ceph-reboot-host", "ceph", "target=n2"),
    ("ceph-replace-osd", "ceph", "osd=1 device=/dev/sdd"),
    ("galera-cold-start", "galera_down", ""),
    ("patch-nodes", "shop", ""),
    ("roll-back-nodes", "shop", "of=night"),
    ("redeploy-cluster", "", "helper=node6 password=secret"),
    (
        "replace-cs-disk",
        "failed_disk",
        "cs=1032 disk=dead mount=/pstorage/pcs1-cs2",
    ),
    (
        "replace-ssd",
        "with_cache",
        "target=node2 ssd=/pstorage/pcs1-ssd device=/dev/sdd holds=cache",
    ),
    ("systemd-rolling-restart", "systemd", "unit=nginx health=true"),
    ("take-node-down", "", "target=node2 away=1h reason=fans"),
];

/// Answers a request in place of the simulated cluster, or leaves it to that.
type Intercept<'i> = dyn Fn(&Request) -> Option<Outcome> + 'i;

struct Spy<'c>(&'c SimulatedCluster, &'c Intercept<'c>);

#[async_trait::async_trait(?Send)]
impl Transport for Spy<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        match self.1(request) {
            Some(outcome) => Ok(outcome),
            None => self.0.transport().carry_out(request).await,
        }
    }
}

fn simulate_with(project: &Project, given: &str, intercept: &Intercept<'_>) -> Option<RunFailure> {
    let given = given.split(' ').filter_map(|it| it.split_once('='));
    let plan = project.plan(
        &given
            .map(|(name, value)| (name.to_owned(), value.to_owned()))
            .collect(),
    );
    let plan = plan.expect("it has its parameters");
    let cluster = SimulatedCluster::new(project.shape().expect("it is simulated").clone());
    cluster.learn(&plan.program, &plan.inventory);
    let spy = Spy(&cluster, intercept);
    let answers = Answers {
        yes: true,
        simulated: true,
        ..Answers::default()
    };
    let io = Io {
        transport: &spy,
        clock: &cluster.clock(),
        person: &cluster.person(Box::new(answers)),
    };
    let ending = cluster.block_on(run_plan(
        &plan,
        io,
        &RunOptions::default(),
        &mut Vec::<Event>::new(),
    ));
    ending.failure
}

fn list(words: &[String], input: &str) -> String {
    let mut child = program();
    let child = child
        .args(["expand", "--plain"])
        .args(words)
        .stdin(Stdio::piped());
    let output = feed(child, input);
    assert!(
        output.status.success(),
        "{words:?}: {}",
        String::from_utf8_lossy(&output.stderr)
    );
    String::from_utf8(output.stdout).expect("it is text")
}

fn feed(command: &mut Command, input: &str) -> std::process::Output {
    let piped = command
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped());
    let mut child = piped.spawn().expect("it starts");
    // A shell that stops at the first line reads no further.
    let _ = child
        .stdin
        .take()
        .expect("it is piped")
        .write_all(input.as_bytes());
    child.wait_with_output().expect("it ends")
}

fn words(line: &str) -> Vec<String> {
    line.split(' ').map(str::to_owned).collect()
}

/// A command as a listing may show it: whole, or by its title, or without that.
fn forms(request: &Request) -> [String; 3] {
    let text = request.command.as_str();
    let body = text.split_once('\n').map_or(text, |it| it.1.trim());
    [text.to_owned(), request.command.to_string(), body.to_owned()]
}

/// Whether a module lists other commands for the verb that has sent a request.
fn has_stand_in(request: &Request) -> bool {
    let lines = MODULES.iter().flat_map(|it| it.text.lines());
    let verbs = lines.filter_map(|it| it.strip_prefix("verb by-hand-")?.split(['(', ' ']).next());
    verbs
        .into_iter()
        .any(|verb| request.path.parts().any(|it| it.starts_with(verb)))
}

#[test]
fn shipped_runbooks_list_the_changes_of_a_simulated_run() {
    let private_name = regex::Regex::new(r"[ $`\[{]_[a-z]").expect("it is a pattern");
    for runbook in RUNBOOKS.iter().map(|it| it.name) {
        let known = GIVEN.iter().find(|it| it.0 == runbook);
        let (cluster, given) = known.map_or((None, ""), |it| (Some(it.1).filter(|it| !it.is_empty()), it.2));
        let mut line = vec![
            runbook.to_owned(),
            cluster.map_or("--sim".to_owned(), |it| format!("--sim={it}")),
        ];
        line.extend(given.split_whitespace().map(|it| format!("--set={it}")));
        let choice = InventoryChoice::Simulated(cluster.map(PathBuf::from));
        let (project, _) = Project::open(Path::new(runbook), &choice).expect("it is shipped");
        let sent = RefCell::new(Vec::new());
        let failure = simulate_with(&project, given, &|request| {
            sent.borrow_mut()
                .extend((request.purpose == Purpose::Act).then(|| request.clone()));
            None
        });
        assert_eq!((failure, sent.borrow().is_empty()), (None, false), "{runbook}");
        let hosts = Vec::from_iter(project.inventory().nodes().map(|it| it.name.as_str())).join(",");
        let listing = list(&line, "");
        let plan = program().arg("plan").args(&line).finish();
        for text in [listing.as_str(), &String::from_utf8_lossy(&plan.stdout)] {
            assert_eq!(private_name.find(text), None, "{runbook}:\n{text}");
        }
        let script = program().arg("expand").args(&line).finish();
        let length = String::from_utf8_lossy(&script.stdout).lines().count();
        assert!(
            (listing.lines().count()..=250).contains(&length),
            "{runbook}: {length} lines"
        );
        assert!(!listing.contains(r"'\''"), "{listing}");
        let typed = type_in(&listing, &hosts);
        // A run may choose another host to be first, so the order is that within each host's turn.
        let mut reached: HashMap<(String, String), Vec<usize>> = HashMap::new();
        for act in sent.take().iter().filter(|it| !has_stand_in(it)) {
            let host = act.node.as_ref().map(ToString::to_string).unwrap_or_default();
            assert!(
                forms(act).iter().any(|it| typed.has(&host, it)),
                "{runbook}: no `{}` on {host}, at {}:\n{listing}",
                act.command,
                act.path
            );
            let turn = act
                .path
                .parts()
                .find(|part| part.starts_with('@'))
                .unwrap_or_default();
            let passed = reached.entry((turn.to_owned(), host.clone())).or_default();
            let find = |start| {
                let places = forms(act).map(|form| typed.position(&host, &form, start));
                places.into_iter().flatten().min()
            };
            // Only a loop goes back.
            let repeated = || passed.iter().copied().find(|place| find(*place) == Some(*place));
            let place = find(passed.last().copied().unwrap_or_default()).or_else(repeated);
            passed.push(
                place.unwrap_or_else(|| panic!("{runbook}: `{}` comes too early:\n{listing}", act.command)),
            );
        }
    }
}

#[test]
fn a_budget_is_checked_before_the_first_change_of_a_host() {
    let folder = tempfile::tempdir().expect("a folder");
    let inventory = folder.path().join("cluster.toml");
    let text = "name = 'web'\n[groups]\nweb = 'w[1-3]'\n[services.app]\non = 'web'\nunit = 'app'\nworks = 'appctl ping'\n";
    std::fs::write(&inventory, text).expect("it is written");
    let runbook = r#"on web serially < run "appctl drain"; restart app >"#;
    let line = words(&format!("- -i {}", inventory.display()));
    let typed = type_in(&list(&line, runbook), "w1");
    let place = |command| typed.position("w1", command, 0).expect(command);
    assert!(place("appctl ping") < place("appctl drain"));
    let plan = feed(program().args(["plan", "--format=json"]).args(&line), runbook);
    let plan = String::from_utf8_lossy(&plan.stdout);
    assert!(plan.find("\"remark\"").expect("it has a guard") < plan.find("appctl drain").expect("it drains"));
    assert!(!plan.contains("_app"), "{plan}");
}

#[test]
fn patch_night_is_short_and_has_the_usual_commands() {
    let listing = list(&words("patch-nodes --sim=shop"), "");
    assert!(listing.lines().count() <= 100, "{listing}");
    let typed = type_in(&listing, "db1,web1");
    let mut commands = typed.0.iter();
    for (host, command) in [
        ("db1", "patronictl switchover"),
        ("db1", "apt-get upgrade"),
        ("lb1", "state drain"),
        ("lb2", "state drain"),
        ("web1", "apt-get upgrade"),
        ("web1", "reboot"),
        ("lb1", "state ready"),
    ] {
        let is_next = commands.any(|it| it.0 == host && it.1.contains(command));
        assert!(is_next, "no `{command}` on {host}:\n{listing}");
    }
}

#[test]
fn listing_grows_with_the_kinds_of_hosts_and_not_with_their_number() {
    let folder = tempfile::tempdir().expect("a folder");
    let lengths = [4, 200].map(|count| {
        let inventory = folder.path().join("cluster.toml");
        let text = format!("name = 'web'\n[groups]\nweb = 'w[1-{count}]'\n");
        std::fs::write(&inventory, text).expect("it is written");
        let runbook =
            r#"on web serially < if (probe "role") is "$node" < run "resign $node" >; restart nginx >"#;
        list(&words(&format!("- -i {}", inventory.display())), runbook)
            .lines()
            .count()
    });
    assert_eq!(lengths[0], lengths[1]);
}

#[test]
fn a_listing_is_short_and_follows_the_article() {
    assert!(
        list(&words("- --sim"), "on node2 < restart pstorage-mdsd >")
            .lines()
            .count()
            <= 8
    );
    let listing = list(&words("network-maintenance --sim"), "");
    assert!(listing.lines().count() <= 60, "{listing}");
    let clients = [
        "pvapp",
        "pvaagent",
        "shaman",
        "parallels-server",
        "vz",
        "pstorage-iscsi",
        "pstorage-fs",
    ];
    let servers = ["pstorage-mdsd", "pstorage-csd"];
    let stops = clients
        .iter()
        .chain(&servers)
        .map(|it| format!("service {it} stop"));
    let starts = servers
        .iter()
        .chain(clients.iter().rev())
        .map(|it| format!("service {it} start"));
    let typed = type_in(&listing.replace("#   ", "# "), "node1");
    let mut changes = typed.on("node1");
    changes.retain(|it| it.ends_with(" stop") || it.ends_with(" start"));
    assert_eq!(changes, Vec::from_iter(stops.chain(starts)), "{listing}");
    for check in ["pstorage -q -c pcs1 stat", "fuser"] {
        assert!(typed.0.iter().any(|it| it.1.contains(check)), "{listing}");
    }
}

#[test]
fn a_listing_changes_nothing_when_it_is_run_as_a_script() {
    let listing = list(&words("etcd-rolling-restart --sim=etcd"), "");
    for shell in ["dash", "bash", "busybox sh"] {
        let shell = words(shell);
        let output = feed(
            Command::new(&shell[0]).args(&shell[1..]),
            &format!("ssh() {{ echo \"$*\"; }}\n{listing}"),
        );
        assert_eq!(
            (output.status.code(), &output.stdout[..]),
            (Some(1), &[][..]),
            "{shell:?}"
        );
    }
}

#[test]
fn real_hosts_get_their_own_commands_and_no_simulated_values() {
    let folder = tempfile::tempdir().expect("a folder");
    let inventory = folder.path().join("cluster.toml");
    let text =
        "name = 'kv'\nbecome = true\n[groups]\netcd_nodes = 'a[1-3]'\n[systems.etcd]\nunit = 'etcd-member'\n";
    std::fs::write(&inventory, text).expect("it is written");
    let runbook = r#"
        on a1 <
          require ((probe "my-tool state") is "ready")
          let token = probe "my-tool token"
          run "my-tool use $token 'a b'"
          start etcd
        >
        on etcd_leader < run "my-tool mark $node" >
    "#;
    let listing = list(&words(&format!("- -i {}", inventory.display())), runbook);
    let commands = listing
        .lines()
        .skip(2)
        .filter(|it| !it.starts_with('#') && !it.contains("etcdctl"));
    let commands = commands.map(|it| it.split("  #").next().unwrap_or(it));
    let script = Vec::from_iter(commands)
        .join("\n")
        .replace("read -r node", "node=a3");
    let stand_in = "ssh() { echo \"$1: $(shift; sudo() { [ $1 != -n ] || { eval \"$4\"; return; }; echo \"sudo $*\"; }; alias my-tool='sudo my-tool'; eval \"$*\")\" | tr ' ' _; }\n";
    let output = feed(&mut Command::new("dash"), &format!("{stand_in}{script}\n"));
    let sent = String::from_utf8_lossy(&output.stdout);
    let wanted = "a1:_sudo_my-tool_state\na1:_sudo_my-tool_use_a1:_sudo_my-tool_token_a_b\na1:_sudo_service_etcd-member_start\na3:_sudo_my-tool_mark_a3\n";
    assert_eq!(sent, wanted, "{listing}");
}

#[test]
fn a_listing_does_not_depend_on_the_state_of_a_simulated_cluster() {
    let steps = |cluster: &str| {
        let listing = list(&words(&format!("galera-cold-start --sim={cluster}")), "");
        Vec::from_iter(listing.lines().skip(1)).join("\n")
    };
    assert!(steps("galera").contains("galera_new_cluster"));
    assert_eq!(steps("galera"), steps("galera_down"));
}

fn list_with(inventory: &str, runbook: &str) -> String {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("cluster.toml");
    std::fs::write(&file, inventory).expect("it is written");
    list(&words(&format!("- -i {}", file.display())), runbook)
}

#[test]
fn a_check_shows_the_values_of_each_host() {
    let inventory = r#"name = "web"
        groups.web = "w[1-3]"
        nodes.w1 = { environment = { HOST = "one" }, port-of-app = 1 }
        nodes.w2 = { environment = { HOST = "two" }, port-of-app = 2 }
        nodes.w3 = { port-of-app = 2 }"#;
    let wanted = [
        ("w1", "export HOST=one; ready 1"),
        ("w2", "export HOST=two; ready 2"),
        ("w3", "ready 2"),
    ];
    for runbook in [
        r#"on web serially < run "true"; wait up to 1m until (succeeds "ready ${node.port-of-app}") >"#,
        r#"on web in parallel < require (succeeds "ready ${node.port-of-app}") >"#,
        r#"guard ready < check (on web in parallel < probe "ready ${node.port-of-app}" > | count) is 3 >; require ready"#,
    ] {
        let listing = list_with(inventory, runbook);
        let mut typed = type_in(&listing, "w[1-3]").0;
        typed.retain(|it| it.1.contains("ready"));
        assert_eq!(
            typed,
            wanted.map(|it| (it.0.to_owned(), it.1.to_owned())),
            "{listing}"
        );
    }
}

#[test]
fn steps_that_differ_only_in_the_name_of_their_host_appear_once() {
    let hosts = ["w1", "w2", "w10"];
    for command in [
        "mark $node",
        "mark /backup/shop-$node.tgz",
        "mark ${node}_old $node.example.com $node:80",
        "mark w1:/data /backup/$node",
        "mark w2:/data /backup/$node",
        "mark 'w1 w10' $node",
    ] {
        let runbook = format!("on web serially < run \"{command}\" >");
        let listing = list_with("name = 'web'\ngroups.web = 'w[1-2,10]'", &runbook);
        assert_eq!(listing.matches("mark ").count(), 1, "{listing}");
        let typed = type_in(&listing, "");
        for host in hosts {
            let wanted = command.replace("${node}", host).replace("$node", host);
            assert_eq!(typed.on(host), [wanted], "{listing}");
        }
    }
}

fn list_for(host: &Host, runbook: &str) -> String {
    host.write("it.runbook", runbook);
    let listed = host.finish(program(), &["expand", "--plain", "it.runbook"]);
    assert!(listed.status.success(), "{}", told(&listed));
    String::from_utf8_lossy(&listed.stdout).into_owned()
}

#[test]
fn typed_listing_does_what_the_runbook_says() {
    for (runbook, saved) in [
        (r#"on a < let x = probe "echo 1"; run "echo $x>saved" >"#, "1\n"),
        (
            r#"on a < let x = probe "echo a,b"; run "P=p && save \$P$x {$x,c}" >"#,
            "[pa,b][a,b][c]",
        ),
        (
            r#"on a < let x = probe "echo 'a b;*'"; run "save $x" >"#,
            "[a b;*]",
        ),
        (r#"on a < let PATH = probe "fine"; run "save $PATH" >"#, "[word]"),
        (
            r#"on a < let x = probe "fold text"; run "echo $x >saved" >"#,
            "a\\tb\n",
        ),
        (
            r#"on a < let x = run "save once"; let y = "${x}a"; run "true $y" >"#,
            "[once]",
        ),
        (
            r#"on a < run "cat" input-file=text output-file=text; run "fold text >saved" >"#,
            "a\\tb",
        ),
        (
            r#"verb tune(key: string) < undo with caller; let old = probe "basename $key"; finally < run "save $old" >; run "true" >
            on a < tune x; tune y >"#,
            "[y][x]",
        ),
    ] {
        let host = Host::new("dash");
        host.write("text", "a\\tb");
        let typed = Vec::from_iter(list_for(&host, runbook).lines().skip(2)).join("\n");
        host.finish(
            Command::new("bash"),
            &["-c", &format!("exec </dev/null\n{typed}")],
        );
        assert_eq!(host.take("saved").as_deref(), Some(saved), "{typed}");
    }
}

#[test]
fn typed_listing_can_restore_what_a_copy_has_replaced() {
    for old in [Some("old"), None] {
        let host = Host::new("dash");
        host.write("new", "new");
        old.inspect(|it| host.write("saved", it));
        let target = host.file("saved");
        let listing = list_for(
            &host,
            &format!(r#"on a < copy "new" to "{}"; run "true" >"#, target.display()),
        );
        let typed = Vec::from_iter(listing.lines().skip(2)).join("\n");
        let armed = typed.replace("#   ", "");
        host.finish(Command::new("bash"), &["-c", &format!("HOME=$PWD\n{armed}")]);
        assert_eq!(host.take("saved").as_deref(), old, "{armed}");
        host.finish(Command::new("bash"), &["-c", &format!("HOME=$PWD\n{typed}")]);
        assert_eq!(host.take("saved").as_deref(), Some("new"), "{typed}");
    }
}

#[test]
fn runbook_cannot_call_a_stand_in_and_may_use_its_name() {
    for (runbook, is_good) in [
        ("on node1 < require by-hand-unused /mnt >", false),
        ("on node1 < require base.by-hand-unused /mnt >", false),
        ("on node1 < show (by-hand-holders-of(\"/mnt\")) >", false),
        ("on node1 < show (holders-of(\"/mnt\")) >", true),
        (
            "guard by-hand-unused < check 1 is 1 >\nrequire by-hand-unused",
            true,
        ),
    ] {
        let problems = Project::simulated().check_text("it", &format!("use pstorage\n{runbook}"));
        assert_eq!(!problems.has_errors(), is_good, "{runbook}");
    }
}

#[test]
fn listing_drops_no_check() {
    for check in [
        r#"if (probe "role") is "primary" < fail "no" >"#,
        r#"let role = probe "role"; if $role is "primary" < skip "no" >"#,
        r#"if (probe "role") is not "primary" < note "fine" > else < fail "no" >"#,
        r#"probe "role" expect=/primary/"#,
    ] {
        let listing = list_for(&Host::new("dash"), &format!(r#"on a < {check}; run "wipe" >"#));
        assert!(
            listing
                .lines()
                .any(|it| it.starts_with("# check:") && it.contains("primary")),
            "{listing}"
        );
    }
}
