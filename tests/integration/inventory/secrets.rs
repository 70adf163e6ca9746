//! Secrets of the inventory reach the nodes, and nothing that quorate prints or writes.
//!
//! Each secret contains `CANARY`. Only the folders `in`, with the inventory, and `node`, with what the nodes
//! received, may have that word.

use std::fs;
use std::io::Write;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::{Command, Stdio};

use serde_json::json;
use tempfile::TempDir;

use crate::pty::Terminal;
use crate::support::{Finish, files_below, path_with_program, program};

const PASSWORD: &str = "it's CANARY \"db\" $HOME";
const KEY: &str = "CANARY first line\n  CANARY-second-line\n";

/// One file in each of Ansible's formats; they are merged.
const ANSIBLE: [(&str, &str); 6] = [
    (
        "1.ini",
        "[web]\na api_token=CANARY-a ansible_password=CANARY-login\n[web:vars]\nansible_connection=local\n\
         ansible_become_pass=CANARY-sudo\nbackup={'user': 'app', 'secret': 'CANARY-ini'}\n",
    ),
    (
        "2.yml",
        "web:\n  hosts:\n    b: {rack: r2}\n  vars:\n    quorate_secrets: [licence]\n    licence: CANARY-marked\n    \
         quorate_environment: {PGPASSWORD: CANARY-env}\n    unused: 'plain and unused'\n",
    ),
    (
        "3.json",
        r#"{"web": {"vars": {"database": "pg://app:CANARY-url@db/shop"}}}"#,
    ),
    (
        "4.sh",
        "#!/bin/sh\necho '{\"_meta\": {\"hostvars\": {}}, \"web\": {\"vars\": {\"clientSecret\": \"CANARY-program\"}}}'\n",
    ),
    (
        "group_vars/all.yml",
        "db_password: it's CANARY \"db\" $HOME\nusers: [{name: app, password: CANARY-nested}]\n\
         tls_key: |\n  CANARY first line\n    CANARY-second-line\n\
         sealed: !vault |\n  $ANSIBLE_VAULT;1.1;AES256\n  CANARY\n\
         blob: |\n  $ANSIBLE_VAULT;1.1;AES256\n  CANARY-vault\n",
    ),
    ("host_vars/b.yml", "api_token: CANARY-b\n"),
];

const CLUSTER: &str = r#"hosts = "ansible"
secrets = ["webhook"]
[variables]
root_password = "CANARY-constant"
webhook = "CANARY-hook"
[environment]
https_proxy = "http://me:CANARY-proxy@proxy.example"
[nodes.a]
console_pass = "CANARY-toml"
[notify]
command = "cat >> notified"
"#;

/// It fails on `b` until the file `node/fine` exists.
const RUNBOOK: &str = r#"runbook canaries
param admin: string = $root_password
on web serially <
  require (succeeds "test -n ${node.api_token}")
  run "printf '%s|' ${node.db_password} ${node.tls_key} ${node.api_token} $admin $webhook >> node/$node"
  run 'printf "%s|" "$PGPASSWORD" "$https_proxy" >> node/environment'
  let kept = probe "echo ${node.database} ${node.licence}"
  for user in ($node.users | json) <
    note "${user.name} has ${user.password}"
    run "printf '%s|' ${user.password} >> node/$node"
  >
  confirm "use ${node.db_password}?"
  show $kept
  run "echo ${node.db_password} >&2; test $node = a -o -e node/fine"
  run "printf %s $kept >> node/$node"
>
"#;

/// Hosts print secrets that no runbook has named, and more than is kept in memory.
const PRINTING: &str = r#"on a <
  run "grep -rho 'CANAR.-[a-z-]*' in"
  run "head -c 1200000 /dev/zero && grep -rho 'CANAR.-[a-z-]*' in"
>
"#;

struct Place(TempDir);

impl Place {
    fn new() -> Place {
        let place = Place(tempfile::tempdir().expect("a folder"));
        for (name, text) in ANSIBLE {
            place.write(&format!("in/ansible/{name}"), text);
        }
        let executable = fs::Permissions::from_mode(0o755);
        fs::set_permissions(place.path("in/ansible/4.sh"), executable).expect("it is ours");
        // Tests that share a name would wait for each other's maintenance lock.
        let name = place.0.path().file_name().expect("it has one").to_string_lossy();
        place.write("in/cluster.toml", &format!("name = \"c{name}\"\n{CLUSTER}"));
        place.write("a.runbook", RUNBOOK);
        place.write("b.runbook", PRINTING);
        fs::create_dir(place.path("node")).expect("it is new");
        place
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().expect("it is in the folder")).expect("it is ours");
        fs::write(path, text).expect("it can be written");
    }

    fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    fn replace(&self, name: &str, old: &str, new: &str) {
        self.write(name, &self.read(name).replace(old, new));
    }

    fn command(&self, line: &str) -> Command {
        let mut command = program();
        command.args(line.split(' ')).current_dir(self.0.path());
        command.env("XDG_STATE_HOME", self.path("state"));
        command.env("QUORATE_INVENTORY", "in/cluster.toml");
        command
    }

    /// Runs quorate, checks its exit status, and searches what it prints.
    #[track_caller]
    fn run(&self, line: &str, status: i32) -> String {
        finish(&mut self.command(line), status)
    }

    /// Checks that the nodes have got each real value once, and makes room for another run.
    #[track_caller]
    fn check_nodes(&self) {
        for node in ["a", "b"] {
            let expected = format!(
                "{PASSWORD}|{KEY}|CANARY-{node}|CANARY-constant|CANARY-hook|CANARY-nested|\
                 pg://app:CANARY-url@db/shop CANARY-marked"
            );
            assert_eq!(self.read(&format!("node/{node}")), expected);
            self.write(&format!("node/{node}"), "");
        }
        let environment = "CANARY-env|http://me:CANARY-proxy@proxy.example|".repeat(2);
        assert_eq!(self.read("node/environment"), environment);
        self.write("node/environment", "");
    }

    #[track_caller]
    fn search_files(&self) {
        for file in files_below(self.0.path()) {
            if !file.starts_with(self.path("in")) && !file.starts_with(self.path("node")) {
                let bytes = fs::read(&file).expect("it is ours");
                search(&file.display().to_string(), &String::from_utf8_lossy(&bytes));
            }
        }
    }
}

#[track_caller]
fn search(what: &str, text: &str) {
    let found = text.lines().find(|line| line.contains("CANARY"));
    assert_eq!(found, None, "in {what}");
}

#[track_caller]
fn finish(command: &mut Command, status: i32) -> String {
    let output = command.finish();
    let text = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
    assert_eq!(output.status.code(), Some(status), "{command:?}: {text}");
    search(&format!("{command:?}"), &text);
    text
}

#[test]
fn secrets_reach_the_nodes_and_no_output() {
    let place = Place::new();
    look_without_running(&place);
    run_and_resume(&place);
    run_the_script(&place);
    type_at_the_prompt(&place);
    hover_in_an_editor(&place);
    place.search_files();
    break_the_inventory(&place);
}

fn look_without_running(place: &Place) {
    for line in [
        "plan a.runbook",
        "plan a.runbook --format json",
        "plan a.runbook --format markdown",
        "doc a.runbook",
        "doc a.runbook --format html",
        "run a.runbook --dry-run",
        "run a.runbook --dry-run --format json",
        "inventory show",
    ] {
        assert!(place.run(line, 0).contains("***"), "{line}");
    }
    place.run("check a.runbook", 0);
    place.run("diff a.runbook b.runbook", 1);
    place.run("inventory show --format json", 0);
    place.run("nodes expand @web", 0);
    place.write("c.runbook", "param count: int = $root_password\nshow $count\n");
    place.run("plan c.runbook", 2);
    place.write("c.runbook", "on a < probe \"rm -r $root_password\" >\n");
    place.run("check c.runbook", 3);
    place.write(
        "c.runbook",
        "on a < run \"frobnicate ${node.db_password} $root_password\" >\n",
    );
    for line in [
        "run c.runbook -i in/cluster.toml --sim",
        "rehearse c.runbook -i in/cluster.toml",
    ] {
        assert!(place.run(line, 0).contains("not judged: `frobnicate"), "{line}");
    }
}

fn run_and_resume(place: &Place) {
    assert!(place.run("run a.runbook", 8).contains("use ***?"));
    for file in ["node/a", "node/environment"] {
        place.write(file, "");
    }
    place.run("run a.runbook --yes --format json", 1);
    for format in ["human", "json", "markdown", "html"] {
        assert!(
            place
                .run(&format!("show -v --format {format}"), 0)
                .contains("***")
        );
    }
    place.run("history --format json", 0);
    place.run("resume --dry-run", 0);
    place.run("status", 0);
    place.run("status --format json", 0);
    place.search_files();

    for (old, new, told) in [
        (
            "CANARY-marked",
            "CANARY-new",
            "the secret licence of web has changed",
        ),
        ("r2", "r3", "r3"),
    ] {
        place.replace("in/ansible/2.yml", old, new);
        assert!(place.run("resume --yes", 2).contains(told));
        place.replace("in/ansible/2.yml", new, old);
    }
    // Another journal has only the export and the inventory to restore `$kept` from.
    place.run("export -o run.json", 0);
    place.write("node/fine", "");
    let mut elsewhere = place.command("resume --from run.json --yes");
    finish(elsewhere.env("QUORATE_JOURNAL", place.path("elsewhere")), 0);
    place.check_nodes();
    assert!(place.read("notified").contains("***"));

    place.run("run b.runbook -v", 0);
    let is_overflow = |file: &PathBuf| {
        file.metadata().is_ok_and(|it| it.len() > 1_200_000) && file.to_string_lossy().ends_with("-a.txt")
    };
    assert!(files_below(&place.path("state")).iter().any(is_overflow));
}

fn run_the_script(place: &Place) {
    place.write("a.sh", &place.run("expand a.runbook", 0));
    let mut shell = Command::new("sh");
    shell
        .arg("a.sh")
        .current_dir(place.0.path())
        .env("PATH", path_with_program())
        .env("XDG_STATE_HOME", place.path("state"))
        .env("QUORATE_INVENTORY", "in/cluster.toml")
        .env("QUORATE_YES", "1");
    finish(shell.stdin(Stdio::null()), 0);
    place.check_nodes();
}

fn type_at_the_prompt(place: &Place) {
    let words = ["repl", "-i", "in/cluster.toml", "--yes"];
    let variables = [("NO_COLOR", "1"), ("PAGER", "cat")];
    let mut terminal = Terminal::start((300, 200), place.0.path(), &words, &variables);
    let mut row = None;
    let mut enter = |terminal: &mut Terminal, keys: &str| {
        let screen = terminal.wait("the prompt", |terminal| {
            let (at, before) = terminal.cursor();
            Some(at) > row && before.trim_end().ends_with('>')
        });
        row = Some(terminal.cursor().0);
        terminal.press(keys);
        screen
    };
    enter(&mut terminal, "on a < run \"echo ${node.db_password}\" >\r");
    enter(&mut terminal, "show $root_password\r");
    enter(&mut terminal, ":help a\r");
    // What a person types is on the screen, but it is not kept.
    let screen = enter(&mut terminal, "on a < run \"echo CANARY-toml\" >\r");
    assert!(screen.contains("db_password = ***"), "{screen}");
    search("the prompt", &screen);
    enter(&mut terminal, ":save saved.runbook\r");
    enter(&mut terminal, "\u{4}");
    assert_eq!(terminal.end().0, Some(0));
    assert!(place.read("saved.runbook").contains("db_password"));
    assert!(place.read("state/quorate/history").contains("db_password"));
}

fn hover_in_an_editor(place: &Place) {
    let document = json!({"uri": format!("file://{}", place.path("d.runbook").display())});
    let mut opened = json!({"languageId": "quorate", "version": 1, "text": "on a < note \"x\" >\n"});
    opened["uri"] = document["uri"].clone();
    let hover = json!({"textDocument": document, "position": {"line": 0, "character": 3}});
    let mut server = place.command("lsp -i in/cluster.toml");
    let server = server.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn();
    let mut server = server.expect("it starts");
    for mut message in [
        json!({"id": 1, "method": "initialize", "params": {"capabilities": {}}}),
        json!({"method": "initialized", "params": {}}),
        json!({"method": "textDocument/didOpen", "params": {"textDocument": opened}}),
        json!({"id": 2, "method": "textDocument/hover", "params": hover}),
        json!({"id": 3, "method": "shutdown"}),
        json!({"method": "exit"}),
    ] {
        message["jsonrpc"] = "2.0".into();
        let (message, input) = (message.to_string(), server.stdin.as_mut().expect("it is piped"));
        write!(input, "Content-Length: {}\r\n\r\n{message}", message.len()).expect("it reads");
    }
    let answers = String::from_utf8_lossy(&server.wait_with_output().expect("it ends").stdout).into_owned();
    assert!(answers.contains("console_pass = ***"), "{answers}");
    search("a hover", &answers);
}

fn break_the_inventory(place: &Place) {
    for (name, text) in [
        (
            "x.ini",
            "[web]\na password=CANARY\nb token='CANARY open\nc url=x://u:CANARY@h\n",
        ),
        ("x.ini", "[web]\na password=with CANARY\n"),
        ("x.ini", "[web:vars]\npassword=CANARY\nalone\nkey = two CANARY\n"),
        (
            "x.yml",
            "all:\n  vars:\n    key: |\n      CANARY\n    key: [CANARY]\n    tokens:\n    - CANARY\n",
        ),
        (
            "x.json",
            r#"{"all": {"vars": {"users": [{"password": "CANARY"}],}}}"#,
        ),
        (
            "x.toml",
            "name = 'c'\nsecrets = ['x1']\n[variables]\nx1 = 'CANARY'\npass = CANARY\nkey = '''CANARY\n'''",
        ),
        (
            "x.toml",
            "name = 'c'\n[variables]\nkey = '''\nCANARY'''\nlist = []\n",
        ),
    ] {
        place.write(name, text);
        let told = place.run(&format!("inventory show -i {name}"), 2);
        assert!(told.contains(name) && told.contains("***"), "{told}");
    }
}

const GROUP_PASSWORD: &str = "[web]\na\n[web:vars]\ndb_password=postgres\n";
const ROTATED: &str = "[web]\na\n[web:vars]\ndb_password=\"CANARY new\"\n";

impl Place {
    fn set_hosts(&self, hosts: &str) {
        self.write(
            "in/cluster.toml",
            &self
                .read("in/cluster.toml")
                .replace("\"ansible\"", "\"hosts.ini\""),
        );
        self.write(
            "in/hosts.ini",
            &format!("{hosts}[all:vars]\nansible_connection=local\n"),
        );
    }

    /// A run on `a` that has failed between `before` and `after`, and can continue now.
    fn interrupted(hosts: &str, before: &str, after: &str) -> Place {
        let place = Place::new();
        place.set_hosts(hosts);
        place.write("node/where", "/var/lib/postgresql\n");
        place.write(
            "c.runbook",
            &format!("on a <\n{before}\nrun \"test -e node/fine\"\n{after}\n>\n"),
        );
        place.run("run c.runbook --yes", 1);
        place.write("node/fine", "");
        place
    }
}

#[test]
fn resume_finds_a_secret_that_has_only_moved() {
    let before = "run \"echo once ${node.db_password} >> node/out\"\nlet dir = probe \"cat node/where\"";
    for hosts in [
        "[web]\na db_password=postgres\n".to_owned(),
        format!("{GROUP_PASSWORD}quorate_secrets=[\"!db_password\"]\n"),
    ] {
        let place = Place::interrupted(GROUP_PASSWORD, before, "run \"echo $dir >> node/out\"");
        place.set_hosts(&hosts);
        place.write("node/where", "elsewhere");
        place.run("resume", 0);
        assert_eq!(place.read("node/out"), "once postgres\n/var/lib/postgresql\n");
    }
}

#[test]
fn resume_repeats_no_step_after_a_secret_has_changed() {
    let (literal, variable) = ("postgres", "${node.db_password}");
    for (word, hosts) in [
        (literal, "[web]\na\n"),
        (literal, ROTATED),
        (variable, ROTATED),
        (
            variable,
            "[web]\na db_password=CANARY-own\n[web:vars]\ndb_password=postgres\n",
        ),
    ] {
        let before = format!("run \"echo once {word} | tee -a node/out\" expect=\"once post.res\"");
        let place = Place::interrupted(GROUP_PASSWORD, &before, "run \"echo end >> node/out\"");
        place.set_hosts(hosts);
        place.run("resume --accept-changes", 0);
        assert_eq!(
            place.read("node/out"),
            "once postgres\nend\n",
            "{word} with {hosts}"
        );
    }
}

#[test]
fn resume_stops_at_a_step_that_may_be_a_finished_one() {
    for before in [
        "for name in [postgres] < run \"echo $name >> node/out\" >",
        "let parts = ($node.db_password | split \"t\")\nrun \"echo $parts >> node/out\"\nrun \"true postgres\"",
    ] {
        let place = Place::interrupted(GROUP_PASSWORD, before, "");
        let done = place.read("node/out");
        place.set_hosts(&GROUP_PASSWORD.replace("postgres", "another"));
        assert!(
            place
                .run("resume --accept-changes --yes", 9)
                .contains("may repeat the finished step")
        );
        assert_eq!(place.read("node/out"), done);
        place.run("resume --accept-changes --answer resend-step=yes", 0);
        assert_eq!(place.read("node/out").lines().count(), 2);
    }
}

#[test]
fn resume_never_puts_a_new_secret_into_recorded_output() {
    let after = "run \"echo $dir ${node.db_password} >> node/out\"";
    for (verb, now, is_recovered) in [
        ("probe", "/var/lib/postgresql\n", true),
        ("probe", "/var/lib/whateverql\n", false),
        ("run", "/var/lib/postgresql\n", false),
    ] {
        let place = Place::interrupted(
            GROUP_PASSWORD,
            &format!("let dir = {verb} \"cat node/where\""),
            after,
        );
        place.set_hosts(ROTATED);
        place.write("node/where", now);
        assert!(place.run("resume", 2).contains("db_password of web has changed"));
        if !is_recovered {
            assert!(
                place
                    .run("resume --accept-changes", 6)
                    .contains("`old_db_password`")
            );
            assert!(!place.path("node/out").exists());
            place.set_hosts(&format!("{ROTATED}old_db_password=postgres\n"));
        }
        place.run("resume --accept-changes", 0);
        assert_eq!(place.read("node/out"), "/var/lib/postgresql CANARY new\n");
        place.search_files();
    }
}

#[test]
fn parameters_are_masked_and_restored() {
    let place = Place::new();
    // Redirected output of one node passes unchanged, as with ssh. That of several is masked.
    let mut on = place.command("on --act --yes web");
    assert!(finish(on.arg("echo CANARY-hook | tee node/f"), 0).contains("***"));
    place.run("show -v", 0);
    place.write(
        "c.runbook",
        "param p: string\non a < run \"test -e node/fine && echo $p > node/out\" >\n",
    );
    place.run("run c.runbook --set p=x-CANARY-hook", 1);
    assert!(place.run("show", 0).contains("x-***"));
    place.run("export -o run.json", 0);
    place.run("resume --set p=other", 2);
    place.write("node/fine", "");
    place.replace("in/cluster.toml", "CANARY-hook", "CANARY-other");
    assert!(
        place
            .run("resume --accept-changes", 2)
            .contains("parameter `p` contained the secret webhook")
    );
    place.replace("in/cluster.toml", "CANARY-other", "CANARY-hook");
    place.run("resume --answer continue-exported=yes", 0);
    assert_eq!(place.read("node/out"), "x-CANARY-hook\n");
    place.search_files();
}

#[test]
fn input_keeps_its_final_newlines() {
    let place = Place::new();
    place.write(
        "in/ansible/host_vars/a.yml",
        "motd: \"one\\n\\n\"\nprivate_key: \"CANARY-key\\n\"\n",
    );
    place.write(
        "c.runbook",
        r#"on web <
  run "cat >> node/$node" input=$node.tls_key
  run "cat >> node/$node" input="known\n\n"
>
on a <
  run "cat >> node/a" input=$node.motd
  let printed = probe "printf 'two\\n\\n\\n'"
  run "cat >> node/a" input=$printed
  run "cat >> node/a" input="${node.private_key}$node\n"
>
"#,
    );
    let expected = format!("{KEY}known\n\none\n\ntwo\n\nCANARY-key\na\n");
    place.run("run c.runbook --yes", 0);
    assert_eq!(place.read("node/a"), expected);
}
