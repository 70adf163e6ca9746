//! What a playbook does every day: templates, variables, and a project that lies where Ansible has it.

use std::fs;
use std::net::TcpListener;

use super::*;
use crate::support::{data, files_below};

/// The hosts are folders of this machine.
const HOSTS: &str = r#"
groups = { web = "a,b,c", edge = "a,b", quorate_lock = "a" }
variables = { port = 1, is_on = false, db_password = "Tr0ub4dor-xyz", web = { port = 2 }, edge = { port = 3 } }
nodes.a = { connection = "local", port = 4, extra = "x" }
nodes.b = { connection = "local", extra = "x" }
nodes.c = { connection = "local" }
nodes.d = { connection = "local" }
"#;

impl Place {
    pub(super) fn with_hosts() -> Place {
        let place = Place::new();
        let own = place.folder.path().file_name().expect("it has a name").display();
        place.write("cluster.toml", format!("name = \"c{own}\"{HOSTS}"));
        place
    }

    pub(super) fn read(&self, name: &str) -> Option<String> {
        fs::read_to_string(self.folder.path().join(name)).ok()
    }

    pub(super) fn write_below(&self, name: &str, text: &str) {
        let folder = self
            .folder
            .path()
            .join(name.rsplit_once('/').map_or("", |it| it.0));
        fs::create_dir_all(folder).expect("it is writable");
        self.write(name, text);
    }
}

/// `tests/data/templates/record` has written the expected files with ansible-core.
#[test]
fn templates_render_as_with_ansible() {
    let (place, folder) = (Place::new(), data("templates"));
    let mut names = files_below(&folder);
    names.retain(|it| it.extension().is_some_and(|it| it == "j2"));
    let names = Vec::from_iter(names.iter().filter_map(|it| it.file_stem()?.to_str()));
    let steps = names
        .iter()
        .map(|it| format!("template \"{}/{it}.j2\" to \"{it}\"\n", folder.display()));
    place.write("it.runbook", format!("on here <\n{}>", steps.collect::<String>()));
    let hosts = folder.join("hosts.ini").display().to_string();
    let own = place.folder.path().file_name().expect("it has a name").display();
    place.write(
        "cluster.toml",
        format!("name = \"c{own}\"\nhosts = \"{hosts}\"\n"),
    );
    place.run(&["run", "it"]).ends(0);
    assert!(names.len() > 5);
    for name in names {
        assert_eq!(
            place.read(name),
            fs::read_to_string(folder.join(format!("{name}.out"))).ok(),
            "{name}"
        );
    }
}

#[test]
fn a_host_wins_over_its_groups_and_a_runbook_over_all() {
    let place = Place::with_hosts();
    place.write(
        "it.j2",
        "{{ port + 10 }} {{ 'on' if is_on else 'off' }} {{ pool_size * 2 }} {{ measured }} {{ extra }}",
    );
    place.write(
        "it.runbook",
        r#"param pool-size: int = 4
        on all_nodes <
          let measured = probe "echo $port ${node.port} ${node.address}"
          let extra = "own"
          template "it.j2" to "$node"
        >"#,
    );
    place.run(&["run", "it"]).ends(0);
    for (host, port) in [("a", 4), ("b", 3), ("c", 2), ("d", 1)] {
        assert_eq!(
            place.read(host),
            Some(format!("1{port} off 8 {port} {port} {host} own"))
        );
    }
}

#[test]
fn a_faulty_template_changes_no_host() {
    let cases = [
        ("fine\n{{ extra }}", "it.j2:2", "extra"),
        ("{% if extra %}{% endif %}", "it.j2:1", "extra"),
        (
            "#jinja2: trim_blocks: False\n\n{{ port | to_nice_yaml }}",
            "it.j2:3",
            "to_nice_yaml",
        ),
        ("{{ hostvars.d.extra | upper }}", "it.j2:1", "extra"),
        ("{{ lookup('env', 'HOME') }}", "it.j2:1", "lookup"),
        ("{% include 'absent.j2' %}", "it.j2:1", "absent.j2"),
        ("\n{% for %}", "it.j2:2", "unexpected"),
    ];
    for (text, line, name) in cases {
        let place = Place::with_hosts();
        place.write("it.j2", text);
        place.write(
            "it.runbook",
            r#"on a < run "touch began" >; on web < template "it.j2" to "$node" >"#,
        );
        place.run(&["run", "it"]).ends(1).complains(line).complains(name);
        assert_eq!([place.read("began"), place.read("a")], [None, None], "{text}");
    }
}

#[test]
fn a_rendered_secret_reaches_only_its_file() {
    let place = Place::with_hosts();
    place.write(
        "it.j2",
        "password={{ db_password }}\ntoken={{ api_token }}\nport={{ port }}\n",
    );
    place.write("a", "port=0\n");
    place.write(
        "it.runbook",
        "param api_token: secret\non a < template \"it.j2\" to \"a\" show-private=yes >",
    );
    let mut shown = String::new();
    let set = ["--set", "api_token=c0rrect-horse"];
    for words in [
        &["run", "it", "--dry-run"][..],
        &["run", "it", "-v", "--format=json"],
        &["plan", "it"],
    ] {
        let told = place.run(&[words, &set].concat());
        told.ends(0);
        shown += &(told.out + &told.err);
    }
    shown += &place.run(&["expand", "it"]).ends(0).out;
    assert!(!shown.contains("port=4"), "{shown}");
    for file in files_below(&place.folder.path().join("state")) {
        shown += &String::from_utf8_lossy(&fs::read(file).unwrap_or_default());
    }
    for secret in ["Tr0ub4dor-xyz", "c0rrect-horse"] {
        assert!(!shown.contains(secret) && place.read("a").is_some_and(|it| it.contains(secret)));
    }
}

#[test]
fn changed_holds_only_where_a_file_differs() {
    let place = Place::with_hosts();
    place.write("it.j2", "{{ port }}");
    place.write("b", "3");
    place.write(
        "it.runbook",
        r#"on web < template "it.j2" to "$node"; if changed < run "echo $node >>log" > >"#,
    );
    place
        .run(&["run", "it", "--dry-run"])
        .ends(0)
        .prints("2 would change, 1 would not");
    place.run(&["run", "it"]).ends(0).prints("2 changed, 1 unchanged");
    place.run(&["run", "it"]).ends(0).prints("0 changed, 3 unchanged");
    assert_eq!(place.read("log").as_deref(), Some("a\nc\n"));
}

#[test]
fn new_words_capture_no_name() {
    let runbooks = [
        r#"verb template(word: string) < run "echo $word >log" >; on a < copy "cluster.toml" to "x"; template own >"#,
        r#"verb install < run "echo own >log" >; on a < install >"#,
        r#"fact changed: bool < (yes) >; on a < if changed < run "echo own >log" >; copy "cluster.toml" to "x" >"#,
        r#"guard responds < check yes >; on a < pause 1ms; require responds; run "echo own >log" >"#,
        r#"on a < copy "cluster.toml" to "x"; let rows = probe "printf 'changed\\nown\\n'" | csv | where changed is "own"
           if ($rows | count) is 1 < run "echo own >log" > >"#,
    ];
    for runbook in runbooks {
        let place = Place::with_hosts();
        place.write("it.runbook", runbook);
        place.run(&["run", "it"]).ends(0);
        assert_eq!(place.read("log").as_deref(), Some("own\n"), "{runbook}");
    }
}

/// The expected values are those of `ansible-inventory --list --playbook-dir .`, and the defaults of `ansible-config dump`.
#[test]
fn a_project_is_read_where_it_lies() {
    let place = Place::new();
    let files = [
        (
            "ansible.cfg",
            "[defaults]\ninventory = ./inventory/hosts ; ours\nremote_user=deploy\nremote_port = 2200\nprivate_key_file = keys/id\n",
        ),
        ("inventory/hosts", "[web]\nw1\nw2 ansible_user=own\n[db]\nd1\n"),
        ("inventory/group_vars/all", "ansible_host: 127.0.0.9"),
        ("inventory/group_vars/web", "ansible_port: 2201"),
        (
            "inventory/host_vars/w2",
            "{ ansible_host: 127.0.0.8, ansible_port: 2202 }",
        ),
        ("group_vars/all/main.yml", "ansible_host: 127.0.0.1"),
        ("group_vars/web.yml", "ansible_port: 2203"),
        ("host_vars/w2.yml", "ansible_host: 127.0.0.2"),
    ];
    files
        .iter()
        .for_each(|(name, text)| place.write_below(name, text));
    let shown = place.run(&["inventory", "show", "--format", "json"]);
    let shown: serde_json::Value = serde_json::from_str(&shown.ends(0).out).expect("it is JSON");
    for (host, address, port, user) in [
        ("d1", "127.0.0.1", 2200, "deploy"),
        ("w1", "127.0.0.1", 2203, "deploy"),
        ("w2", "127.0.0.2", 2202, "own"),
    ] {
        let expected = serde_json::json!({"address": address, "port": port, "user": user, "key": "keys/id", "connection": "ssh"});
        assert_eq!(shown["hosts"][host], expected);
    }
}

#[test]
fn a_simulation_assumes_what_it_cannot_know_of_files() {
    let questions = [
        r#"run "test -f /tmp/app/ready""#,
        r#"require (succeeds "test -x app/bin/start")"#,
        r#"run "cat /tmp/app/ready""#,
        r#"run "grep -q ok /srv/app/state""#,
        r#"run "ls /srv/app/current""#,
        r#"run "stat /srv/app/current""#,
        r#"run "wc -l </srv/app/state""#,
        r#"run "cp /srv/app/state /srv/app/state.old""#,
        r#"run "mv /srv/app/state /srv/app/state.old""#,
        r#"run "rm /srv/app/state""#,
        r#"run "cd /srv/app && head -1 state""#,
        r#"require ((probe "cat /srv/app/version") is "2")"#,
        r#"locally < run "make dist/app.tgz" >; copy "dist/app.tgz" to "/srv/""#,
        r#"require listens 80; wait up to 1m until responds "http://localhost/""#,
    ];
    let place = Place::new();
    place.write("it.toml", "name = 'shop'\ngroups.web = 'w[1-2]'\n");
    for question in questions {
        place.write(
            "it.runbook",
            format!("on w1 < run \"unpack /tmp/app/ready\"; {question} >"),
        );
        let told = place.run(&["run", "it", "-i", "it.toml", "--sim", "--yes"]);
        assert_eq!(told.code, Some(0), "{question}\n{}{}", told.out, told.err);
    }
}

#[test]
fn only_a_good_status_responds() {
    let place = Place::with_hosts();
    for (status, code) in [
        ("200 OK", 0),
        ("204 No Content", 0),
        ("302 Found", 4),
        ("500 Error", 4),
        ("", 4),
    ] {
        let server = TcpListener::bind("127.0.0.1:0").expect("a port is free");
        let address = server.local_addr().expect("it has one");
        place.write(
            "it.runbook",
            format!("on a < require responds \"http://{address}/?a=1&b=2\" >"),
        );
        let serving = std::thread::spawn(move || {
            let (mut client, _) = server.accept().expect("curl connects");
            BufReader::new(&client)
                .lines()
                .map_while(Result::ok)
                .find(String::is_empty);
            if !status.is_empty() {
                let _ = write!(client, "HTTP/1.1 {status}\r\nContent-Length: 0\r\n\r\n");
            }
        });
        let output = place.command(&["run", "it"]).env("no_proxy", "*").output();
        Told::of(&[status], output.expect("the command starts")).ends(code);
        serving.join().expect("it ends");
    }
}

#[test]
fn a_new_deploy_passes_its_rehearsal() {
    let place = Place::new();
    place.write("cluster.toml", "name = 'shop'\ngroups.web = 'w[1-2]'\n");
    std::fs::create_dir_all(place.folder.path().join("releases/1")).expect("the folder is writable");
    place.write("releases/1/app", "new\n");
    place.run(&["new", "deploy"]).ends(0);
    assert!(
        !place
            .run(&["check", "deploy", "--format=json"])
            .ends(0)
            .out
            .contains("warning")
    );
    place
        .run(&[
            "run",
            "deploy",
            "-i",
            "cluster.toml",
            "--sim",
            "--set",
            "release=1",
        ])
        .ends(0);
    place
        .run(&[
            "rehearse",
            "deploy",
            "-i",
            "cluster.toml",
            "--sim",
            "--set",
            "release=1",
        ])
        .ends(0);
}
