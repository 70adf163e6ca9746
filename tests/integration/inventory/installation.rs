//! Settings, secrets and `become` in runs, plans and scripts. `tests/systems` has the same on hosts with systemd.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use serde_json::{Value, json};
use tempfile::TempDir;

const SECRET: &str = r#" it's a "sec\ret" $x"#;

const MODULE: &str = r#"module kv
use base
group kv_nodes
unit kvd names=[kvd kv-server]
param client: command = "kvctl" "the client"
param port: int = 7000 "its port"
param tls: bool = no "whether it uses TLS"
param password: secret "the password"
client kvctl "$client" options=["--port $port" "$tls --tls"] environment=["KV_PASSWORD=$password"] container=$container
fact answers: table(node: node, value: string) < on kv_nodes in parallel < probe "$kvctl ping" > >
guard healthy < check all of answers have value is "pong" else "a server is silent" >
guard settings-work <
  let said = probe "$kvctl ping 2>&1 || true"
  check $said is "pong" else "$said; set `password`"
>
service kvd <
  on kv_nodes
  members are (answers | get node)
  up when value is "pong"
  command "service kvd $action"
  may lose 1 node
>
fact detected-settings: string < "group=kv_nodes\nport=7001\ntls=no\nsecret=password\nmember=10.9.9.9" >
simulate "kvctl ping" < "pong" >
"#;

use crate::support::PROGRAM;

const RUNBOOK: &str = r#"use kv
require healthy
on kv_nodes serially <
  restart kvd
  run "$kvctl store" input="text"
>
"#;

const PROGRAMS: [(&str, &str); 3] = [
    (
        "kvctl",
        r#"[ "$KV_PASSWORD" = "$(cat secret)" ] || { echo Access denied >&2; exit 1; }
        case $* in *ping) echo pong ;; *) echo "kvctl $* $(cat)" >>log; printenv LEAK || true ;; esac"#,
    ),
    (
        "service",
        r#"[ "$1" != wrong ] || exit 4; [ "$2" = status ] || echo "service $*" >>log"#,
    ),
    (
        "podman",
        r#"case $1 in exec) shift 5; exec "$@" ;; container) echo running ;; *) echo "podman $*" >>log ;; esac"#,
    ),
];

struct Site(TempDir);

impl Site {
    /// Three local nodes with the system `kv`, which has these settings.
    fn new(settings: &str) -> Site {
        let site = Site(tempfile::tempdir().expect("a folder"));
        let name = site.0.path().file_name().expect("a name").display();
        site.write(
            "hosts.ini",
            "[kv_nodes]\nn[1:3] ansible_connection=local\n[rhel]\nn[2:3]\n",
        );
        site.write(
            "cluster.toml",
            &format!("name = \"site{name}\"\nhosts = \"hosts.ini\"\n[systems.kv]\n{settings}\n"),
        );
        for (file, text) in [
            ("kv.runbook", MODULE),
            ("a.runbook", RUNBOOK),
            ("secret", SECRET),
            ("log", ""),
        ] {
            site.write(file, text);
        }
        for (program, text) in PROGRAMS {
            site.write(program, &format!("#!/bin/sh\n{text}\n"));
            fs::set_permissions(site.0.path().join(program), fs::Permissions::from_mode(0o755))
                .expect("it is ours");
        }
        site
    }

    fn write(&self, file: &str, text: &str) {
        fs::write(self.0.path().join(file), text).expect("it can be written");
    }

    /// What a shell line prints on both streams; it must exit with `code`.
    #[track_caller]
    fn shell(&self, line: &str, code: i32) -> String {
        let program = std::path::Path::new(PROGRAM);
        let path = format!(
            "{}:{}:/usr/bin:/bin",
            self.0.path().display(),
            program.parent().expect("a folder").display()
        );
        let mut command = Command::new("sh");
        command
            .args(["-c", &format!("exec 2>&1; {line}")])
            .current_dir(self.0.path())
            .stdin(Stdio::null());
        command.envs([
            ("PATH", &*path),
            ("QUORATE_JOURNAL", "journal"),
            ("NO_COLOR", "1"),
            ("KV", SECRET),
        ]);
        let output = command
            .env_remove("QUORATE_INVENTORY")
            .output()
            .expect("it starts");
        let text = String::from_utf8_lossy(&output.stdout).into_owned();
        assert_eq!(output.status.code(), Some(code), "{line}\n{text}");
        text
    }

    #[track_caller]
    fn expect(&self, line: &str, code: i32, words: &str) {
        let text = self.shell(line, code).replace("\n  │", "");
        assert!(text.contains(words), "{line}: `{words}` is missing in\n{text}");
    }
}

#[test]
fn runs_use_the_settings_of_each_node() {
    let site = Site::new(
        r#"password = { env = "KV" }
        port = 7001
        groups.rhel = { port = 7002, tls = true }
        nodes.n2 = { unit = "kv-{node}" }
        nodes.n3 = { port = 7003, container = "box", engine = "podman" }"#,
    );
    let expected = "service kvd restart\nkvctl --port 7001 store text\nservice kv-n2 restart\nkvctl --port 7002 --tls store text\n\
        podman restart -t 240 box\nkvctl --port 7003 --tls store text\n";
    site.shell("quorate run a", 0);
    assert_eq!(site.shell("cat log", 0), expected);
    site.expect(
        "quorate plan a --limit n3",
        0,
        "podman exec -i -e KV_PASSWORD box kvctl --port 7003 --tls store",
    );
    site.expect("quorate run a -i cluster.toml --sim -v", 0, "service kvd restart");
    site.shell("quorate rehearse a -i cluster.toml --replay none", 0);
    for command in [
        "systemctl stop kv-server.service",
        "service kv-n2 restart",
        "podman stop box",
    ] {
        site.write("b.runbook", &format!("on n1 < run \"ssh n2 {command}\" >"));
        site.expect("quorate check b", 3, "goes_round_service");
    }
}

#[test]
fn secrets_reach_only_the_client() {
    for (source, leak) in [
        ("env = 'KV'", "$KV"),
        ("file = 'secret'", "$KV"),
        ("command = 'cat secret'", "$KV"),
        ("node-file = 'secret'", ""),
    ] {
        let site = Site::new(&format!("password = {{ {source} }}"));
        let all = site.shell(&format!(
            "export LEAK=\"{leak}\"; quorate run a --format json && quorate plan a && quorate inventory show && \
             quorate expand a >a.sh && sh a.sh && cat a.sh journal/journal.db*"), 0);
        assert!(!all.contains("sec\\"), "{source}");
        site.expect("grep -c store log", 0, "6");
    }
    Site::new("password = { env = 'KV' }").expect("quorate on n1,n2 cat secret", 0, "***");
}

#[test]
fn wrong_settings_are_named_before_the_first_change() {
    for (settings, code, words) in [
        (
            "prot = 1",
            3,
            "cluster.toml:4: the module `kv` has no setting `prot`",
        ),
        ("port = 'many'", 3, "`port` in [systems.kv] is invalid"),
        ("engine = 'lxc'", 3, "`engine` in [systems.kv] is invalid"),
        ("client = ''", 3, "must not be empty"),
        (
            "password = 'plain'",
            3,
            "a secret must not be written in the inventory",
        ),
        ("password = { vault = 'x' }", 2, "node-file"),
        ("nodes.n9.port = 1", 2, "no node `n9`"),
        (
            "groups.rhel.port = 1\ngroups.kv_nodes.port = 2",
            2,
            "two different values",
        ),
        ("password = { env = 'UNSET' }", 4, "$UNSET is not set"),
        (
            "password = { command = 'echo other' }",
            4,
            "Access denied; set `password` in [systems.kv]",
        ),
        (
            "password = { env = 'KV' }\nnodes.n3.unit = 'wrong'",
            4,
            "kvd was not found; set `unit`",
        ),
    ] {
        let site = Site::new(settings);
        for line in ["quorate status", "quorate run a --dry-run", "quorate run a"] {
            site.expect(line, code, words);
        }
        assert_eq!(site.shell("cat log", 0), "", "{settings}");
    }
}

#[test]
fn ansible_become_covers_only_standard_modules() {
    let site = Site::new("");
    site.write("e.ini", "[etcd]\nn[1:3]\n[all:vars]\nansible_become=true\n");
    site.write(
        "b.runbook",
        "use etcd\non n1 < restart etcd; run \"touch own\"; run \"touch login\" as-root=no >",
    );
    let as_root = |flags: &str| {
        site.shell(
            &format!("quorate plan b -i e.ini {flags} | grep -o \"sudo.*\""),
            0,
        )
    };
    assert_eq!(as_root(""), "sudo -n sh -c 'service etcd restart'\n");
    assert_eq!(
        as_root("--become"),
        "sudo -n sh -c 'service etcd restart'\nsudo -n sh -c 'touch own'\n"
    );
}

#[test]
fn bare_names_mean_the_runbooks_own_module() {
    let site = Site::new("");
    let groups = "[groups]\netcd_nodes = 'n[1-3]'\npg_nodes = 'n[1-3]'";
    for (inventory, uses, code, words) in [
        ("system = 'etcd'", "use patroni", 0, "patronictl"),
        ("system = 'patroni'", "use etcd", 0, "etcdctl"),
        ("system = 'patroni'\n[systems.etcd]", "", 0, "patronictl"),
        (
            "[systems.etcd]\n[systems.patroni]",
            "use patroni",
            0,
            "patronictl",
        ),
        (
            "[systems.etcd]\n[systems.patroni]",
            "",
            3,
            "`etcd.healthy` or `patroni.healthy`",
        ),
        (
            "",
            "use etcd\nuse patroni",
            3,
            "`etcd.healthy` or `patroni.healthy`",
        ),
    ] {
        site.write("cluster.toml", &format!("name = 'x'\n{inventory}\n{groups}"));
        site.write("b.runbook", &format!("{uses}\nrequire healthy"));
        site.expect("quorate plan b", code, words);
    }
}

#[test]
fn new_names_capture_nothing_in_older_scripts() {
    let site = Site::new("");
    site.write(
        "cluster.toml",
        "name = 'x'\nsystem = 'etcd'\n[variables]\netcdctl = 'a'\ncacert = 'b'\ncause = 'c'\n\
        [groups]\netcd_nodes = 'n[1-3]'\n[nodes.n1]\nbecome = true",
    );
    site.write(
        "b.runbook",
        "verb client(word: string) < run \"touch $word $etcdctl $cacert $cause\" >\n\
        let detection = \"d\"\non n1 < client $detection >",
    );
    site.expect("quorate plan b", 0, "  touch d a b c\n");
}

#[test]
fn status_reports_hosts_and_the_lock() {
    let site = Site::new("password = { env = 'KV' }");
    let read = |line, code| serde_json::from_str::<Value>(&site.shell(line, code)).expect("JSON");
    let degraded = read("quorate status --sim=etcd_member_down --format json", 4);
    assert_eq!(degraded["systems"][0]["leader"], "n1");
    assert_eq!(
        [0, 1, 2].map(|host| &degraded["hosts"][host]["can_go_down"]),
        [false, false, true]
    );
    assert_eq!(
        read("quorate status --format json", 0)["lock"],
        json!({"state": "free"})
    );
    site.write(
        "b.runbook",
        "on n1 < run \"quorate status --format json >during\" >",
    );
    site.shell("quorate run b", 0);
    assert_eq!(read("cat during", 0)["lock"]["state"], "held");
}

#[test]
fn init_writes_what_a_module_detects() {
    let site = Site::new("");
    site.expect("quorate init -i hosts.ini", 2, "already exists");
    site.expect(
        "quorate init -i hosts.ini --system kv -o new.toml",
        0,
        "kv reports additional members: 10.9.9.9",
    );
    site.expect("cat new.toml", 0, "[systems.kv]\nport = 7001\n# password = ");
    site.expect("quorate plan a -i new.toml", 0, "kvctl --port 7001 store");
}
