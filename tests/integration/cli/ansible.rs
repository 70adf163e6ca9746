//! An Ansible project where it lies: roles, vaults, facts and configuration. `ansible-playbook` has written `expected/`.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use super::*;
use crate::pty::Terminal;
use crate::support::{data, files_below};

const PASSWORDS: [&str; 4] = [
    "--vault-password-file",
    "password",
    "--vault-password-file",
    "other-password",
];

impl Place {
    pub(super) fn with_project() -> Place {
        let place = Place::new();
        let project = data("ansible_project");
        for file in files_below(&project) {
            let name = file
                .strip_prefix(&project)
                .expect("it is below")
                .display()
                .to_string();
            place.write_below(&name, &fs::read_to_string(&file).expect("it is text"));
        }
        let own = place.folder.path().file_name().expect("it has a name").display();
        place.write(
            "inventory/group_vars/all/name.yml",
            format!("quorate_cluster: c{own}"),
        );
        place
    }

    pub(super) fn run_with(&self, variables: &[(&str, &str)], words: &[&str]) -> Told {
        let mut command = self.command(words);
        command
            .env("HOME", self.folder.path().join("home"))
            .envs(variables.iter().copied());
        Told::of(words, command.output().expect("the command starts"))
    }

    pub(super) fn write_program(&self, name: &str, text: &str) {
        let path = self.write(name, format!("#!/bin/sh\n{text}\n"));
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).expect("it is ours");
    }

    /// What `w1` gets for a template of the role, after these lines of its block. `None` if the run refuses.
    fn render_in_role(&self, lines: &str, template: &str) -> Option<String> {
        let _ = fs::remove_file(self.folder.path().join("out"));
        self.write("roles/shop/templates/it.j2", template);
        self.write(
            "it.runbook",
            format!("on w1 <\n{lines}\ntemplate \"roles/shop/templates/it.j2\" to \"out\"\n>"),
        );
        let told = self.run(&[&["run", "it"][..], &PASSWORDS].concat());
        let text = self.read("out");
        told.ends(i32::from(text.is_none()));
        text
    }
}

#[test]
fn a_role_renders_as_in_its_play() {
    let place = Place::with_project();
    place.write(
        "it.runbook",
        r#"on web < for name in [precedence vaults parts] <
          template "roles/shop/templates/${name}.j2" to "${name}.$node" vars="playbooks/secrets.yml"
        > >"#,
    );
    place.run(&[&["run", "it"][..], &PASSWORDS].concat()).ends(0);
    for name in ["precedence", "vaults", "parts"] {
        for file in ["w1", "w2"].map(|host| format!("{name}.{host}")) {
            let expected = place.read(&format!("expected/{file}")).expect("it was recorded");
            assert_eq!(place.read(&file), Some(expected), "{file}");
        }
    }
}

#[test]
fn what_only_a_play_sets_must_be_supplied() {
    let place = Place::with_project();
    let names = "by_fact by_play by_parameter by_include by_task by_other_vars by_earlier_play by_register of_other_role \
        file_word item playbook_dir ansible_date_time";
    for name in names.split_whitespace() {
        let template = format!("{{{{ {name} | default('none') }}}}");
        assert_eq!(place.render_in_role("", &template), None, "{name}");
        let supplied = place.render_in_role(&format!("let {name} = \"own\""), &template);
        assert_eq!(supplied.as_deref(), Some("own"), "{name}");
    }
}

#[test]
fn check_renders_with_the_own_inventory() {
    let place = Place::with_project();
    place.write("it.runbook", r#"on web < template "it.j2" to "out" >"#);
    let cases = [
        ("{{ id }} {{ ansible_hostname }}", 0, 0),
        ("{{ db_password | length }}", 0, 0),
        ("{{ misspelt }}", 0, 3),
        ("{{ id | to_nice_yaml }}", 3, 3),
    ];
    for (template, without_password, with_password) in cases {
        place.write("it.j2", template);
        place.run(&["check", "it"]).ends(without_password);
        place
            .run(&[&["check", "it"][..], &PASSWORDS].concat())
            .ends(with_password);
    }
}

#[test]
fn only_a_command_that_contacts_hosts_needs_the_vault() {
    let place = Place::with_project();
    place.write("it.j2", "{{ db_password }} {{ ansible_fqdn }}");
    place.write(
        "it.runbook",
        r#"on w1 < template "it.j2" to "out"; run "echo ${node.vault_licence} >licence" >"#,
    );
    for words in [
        &["check", "it"][..],
        &["plan", "it"],
        &["run", "it", "--sim"],
        &["inventory", "show"],
    ] {
        place.run(words).ends(0);
    }
    for words in [
        &["run", "it"][..],
        &["run", "it", "--dry-run"],
        &["status"],
        &["expand", "it"],
    ] {
        place.run(words).ends(2);
        place
            .run(&[words, &["--vault-password-file", "other-password"]].concat())
            .ends(2);
    }
    assert_eq!(place.read("licence"), None);
}

#[test]
fn a_password_comes_from_where_ansible_takes_it() {
    let configure = |line: &str| format!("[defaults]\ninventory = inventory/hosts\n{line}");
    let cases: [(&str, &[(&str, &str)]); _] = [
        ("vault_password_file = password", &[]),
        ("vault_password_file = ask", &[]),
        (
            "vault_password_file = other-password",
            &[("ANSIBLE_VAULT_PASSWORD_FILE", "password")],
        ),
        ("vault_identity_list = a@other-password, b@ask-client.sh", &[]),
    ];
    for (line, variables) in cases {
        let place = Place::with_project();
        place.write("ansible.cfg", configure(line));
        place.write_program("ask", "cat password");
        place.write_program("ask-client.sh", r#"test "$*" = "--vault-id b" && cat password"#);
        place.write(
            "it.runbook",
            r#"on w1 < run "echo ${node.vault_licence} >licence" >"#,
        );
        place.run_with(variables, &["run", "it"]).ends(0);
        assert_eq!(place.read("licence").as_deref(), Some("LIC-9f8e7d\n"), "{line}");
    }
}

#[test]
fn one_question_opens_all_vaults() {
    let place = Place::with_project();
    place.write(
        "it.runbook",
        r#"on w1 < run "echo ${node.vault_licence} >licence" >"#,
    );
    let state = place.folder.path().join("state").display().to_string();
    let words = ["run", "it", "--yes"];
    let mut terminal = Terminal::start(
        (40, 120),
        place.folder.path(),
        &words,
        &[("XDG_STATE_HOME", &state)],
    );
    terminal.until("the question", |screen| screen.contains("password"));
    terminal.press("made-up-password\r");
    assert_eq!(terminal.end().0, Some(0));
    assert_eq!(place.read("licence").as_deref(), Some("LIC-9f8e7d\n"));
}

#[test]
fn facts_are_those_of_each_host_and_are_read_once() {
    let place = Place::with_project();
    place.write_below("bin/.keep", "");
    place.write_program(
        "bin/uname",
        r#"[ "$1" != -n ] || { echo "$NAME" >>asked; echo "$NAME.invalid"; }"#,
    );
    let environment =
        |host: &str| format!("quorate_environment: {{NAME: own-{host}, PATH: \"bin:/usr/bin:/bin\"}}");
    for host in ["w1", "w2"] {
        place.write_below(&format!("inventory/host_vars/{host}.yml"), &environment(host));
    }
    assert_eq!(
        place
            .render_in_role("", "a {{ id | default(ansible_hostname) }}")
            .as_deref(),
        Some("a 1")
    );
    assert_eq!(place.read("asked"), None);
    let template = "{{ groups.web | map('extract', hostvars, 'ansible_hostname') | join(',') }} {{ ansible_facts.hostname }}";
    assert_eq!(
        place.render_in_role("", template).as_deref(),
        Some("own-w2,own-w1 own-w1")
    );
    assert_eq!(place.read("asked").map(|asked| asked.lines().count()), Some(2));
    assert_eq!(
        place.render_in_role("let ansible_hostname = probe \"echo own\"", template),
        None
    );
    assert_eq!(
        place.render_in_role("", "{{ ansible_facts.mounts | default([]) }}"),
        None
    );

    place.write(
        "inventory/hosts",
        place.read("inventory/hosts").expect("it is there") + "[quorate_lock]\nw1\n",
    );
    // A host that only Ansible can reach is as good as dead.
    place.write("inventory/host_vars/w2.yml", "ansible_connection: winrm");
    assert_eq!(place.render_in_role("", template), None);
    place.write(
        "inventory/host_vars/w2.yml",
        "{ansible_connection: winrm, ansible_hostname: given}",
    );
    assert_eq!(
        place.render_in_role("", template).as_deref(),
        Some("given,own-w1 own-w1")
    );
}

fn hosts_of(told: &Told) -> serde_json::Value {
    let shown: serde_json::Value = serde_json::from_str(&told.ends(0).out).expect("it is JSON");
    shown["hosts"].clone()
}

/// The expected hosts are those of `ansible-inventory --graph`.
#[test]
fn ansible_chooses_the_inventory() {
    let place = Place::new();
    for name in ["production", "staging", "home"] {
        place.write_below(&format!("{name}/hosts"), &format!("[web]\n{name}1\n"));
    }
    place.write_below("staging/ansible.cfg", "[defaults]\ninventory = hosts");
    place.write_below("home/.ansible.cfg", "[defaults]\ninventory = hosts");
    let show = ["inventory", "show", "--format", "json"];
    let chooses = |variables: &[(&str, &str)], host: &str| {
        assert!(
            hosts_of(&place.run_with(variables, &show)).get(host).is_some(),
            "{variables:?}"
        );
    };
    let staging = [
        ("ANSIBLE_INVENTORY", "staging/hosts"),
        ("ANSIBLE_CONFIG", "staging"),
        ("ANSIBLE_CONFIG", "staging/ansible.cfg"),
    ];
    chooses(&[], "home1");
    place.write("ansible.cfg", "[defaults]\ninventory = production/hosts");
    chooses(&[], "production1");
    staging
        .iter()
        .for_each(|variable| chooses(&[*variable], "staging1"));

    place.write(
        "cluster.toml",
        "name = 'c'\nhosts = 'production/hosts'\n[nodes.admin]",
    );
    chooses(&[("ANSIBLE_INVENTORY", "production/hosts")], "admin");
    for variable in staging {
        place.run_with(&[variable], &show).ends(2);
        place
            .run_with(&[variable], &[&show[..], &["-i", "cluster.toml"]].concat())
            .ends(0);
    }
}

#[test]
fn a_login_may_be_jinja2_or_come_from_the_environment() {
    let place = Place::new();
    place.write(
        "hosts",
        "[web]\nw1 id=7\n[web:vars]\nansible_host={{ inventory_hostname }}.invalid\nansible_port={{ 2200 + id }}\n",
    );
    place.write(
        "ansible.cfg",
        "[defaults]\ninventory = hosts\nremote_user = deploy",
    );
    let told = place.run_with(
        &[("ANSIBLE_REMOTE_USER", "admin")],
        &["inventory", "show", "--format", "json"],
    );
    let expected = serde_json::json!({"address": "w1.invalid", "port": 2207, "user": "admin", "key": null, "connection": "ssh"});
    assert_eq!(hosts_of(&told)["w1"], expected);
}

#[test]
fn a_setting_that_changes_values_is_obeyed_or_refused() {
    let cases = [
        ("", "{{ db.tls | default('off') }}", 0),
        ("hash_behaviour = merge", "{{ db.tls | default('off') }}", 3),
        ("hash_behaviour = merge", "{{ once.a }}", 0),
        ("ansible_managed = {file} of ours", "{{ ansible_managed }}", 3),
        (
            "inject_facts_as_vars = false",
            "{{ ansible_hostname | default('none') }}",
            3,
        ),
        ("precedence = groups_inventory, all_inventory", "a", 2),
        ("force_valid_group_chars = always", "a", 2),
    ];
    for (setting, template, code) in cases {
        let place = Place::new();
        place.write("hosts", "[web-servers]\nw1\n");
        place.write_below("group_vars/all.yml", "{db: {tls: required}, once: {a: 1}}");
        place.write_below("host_vars/w1.yml", "db: {port: 6432}");
        place.write("ansible.cfg", format!("[defaults]\ninventory = hosts\n{setting}"));
        place.write("it.j2", template);
        place.write("it.runbook", r#"on w1 < template "it.j2" to "/etc/it" >"#);
        place.run_with(&[], &["check", "it"]).ends(code);
    }
}

#[test]
fn an_empty_group_loads_no_module() {
    let place = Place::with_project();
    place.write(
        "inventory/hosts",
        place.read("inventory/hosts").expect("it is there") + "[elasticsearch]\n",
    );
    assert_eq!(place.render_in_role("", "a").as_deref(), Some("a"));
}
