//! Plans, runs and `status` are short enough to read, and files mean the same however they are written.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::process::{Command, Stdio};

use quorate::library::RUNBOOKS;
use regex::Regex;
use serde_json::{Value, json};

use crate::support::{Finish, path_with_program, program};

/// Both streams of a command line.
fn printed(line: &str) -> String {
    let output = program().args(line.split(' ')).finish();
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

fn shell(folder: &Path, script: &str) -> std::process::Output {
    let mut command = Command::new("sh");
    command
        .args(["-c", script])
        .current_dir(folder)
        .stdin(Stdio::null());
    let path = format!("{}:{}", folder.display(), path_with_program());
    command
        .env("PATH", path)
        .env("QUORATE_JOURNAL", folder.join("journal"));
    command.finish()
}

fn install(folder: &Path, name: &str, text: &str) {
    fs::write(folder.join(name), format!("#!/bin/sh\n{text}\n")).expect("it is written");
    fs::set_permissions(folder.join(name), fs::Permissions::from_mode(0o755)).expect("it is ours");
}

/// The shipped runbooks that need no parameters.
fn complete_runbooks() -> impl Iterator<Item = &'static str> {
    let needs_value = Regex::new(r#"(?m)^param [^=\n"]*""#).expect("it is a pattern");
    RUNBOOKS
        .iter()
        .filter(move |it| !needs_value.is_match(it.text))
        .map(|it| it.name)
}

#[test]
fn a_run_fits_a_screen_or_two_and_counts_upwards() {
    let counter = Regex::new(r"\((\d+) of \d+\)|\[ *(\d+)/\d+\]").expect("it is a pattern");
    for (line, most) in [
        ("run patch-nodes --sim=shop", 70),
        ("run network-maintenance --sim --yes", 45),
    ] {
        let report = printed(line);
        assert!(report.lines().count() <= most, "{report}");
        let counts = counter
            .captures_iter(&report)
            .map(|it| it.extract::<1>().1[0].parse().unwrap_or(0));
        let counts: Vec<usize> = counts.collect();
        assert!(
            counts.len() > 1 && counts.iter().copied().eq(1..=counts.len()),
            "{counts:?}"
        );
    }
}

#[test]
fn plans_have_no_long_lines() {
    let measured = crate::preview::plan::RUNBOOKS
        .iter()
        .chain(&crate::preview::plan::MEASURED)
        .map(|it| it.to_string());
    for words in complete_runbooks()
        .map(|it| format!("{it} --sim"))
        .chain(measured)
    {
        let plan = printed(&format!("plan {words}"));
        assert!(plan.starts_with("# "), "{plan}");
        assert_eq!(plan.lines().find(|it| it.chars().count() > 160), None, "{words}");
    }
}

#[test]
fn a_password_file_is_read_alike_everywhere() {
    let folder = tempfile::tempdir().expect("a folder");
    let at = |name: &str| folder.path().join(name);
    let module = "module kv\nuse base\nparam client: command = \"kvctl\" \"the client\"\n\
        param password: secret \"the password\"\nclient kvctl \"$client\" environment=[\"KV=$password\"]\n";
    fs::write(at("kv.runbook"), module).expect("it is written");
    fs::write(
        at("r.runbook"),
        "use kv\non h1 < run \"$kvctl ping\" canary=no >\n",
    )
    .expect("it is written");
    install(
        folder.path(),
        "kvctl",
        &format!("printf %s \"$KV\" >{}", at("got").display()),
    );
    let word = " p\\ä€𝄞 %s*";
    let utf16 = |text: String, order: fn(u16) -> [u8; 2]| Vec::from_iter(text.encode_utf16().flat_map(order));
    let marked = format!("\u{feff}{word}\r\nmore\r\n");
    let utf32 = Vec::from_iter(marked.chars().flat_map(|it| u32::from(it).to_le_bytes()));
    // The bytes, and the password from a local file and from one on the node.
    let files = [
        (word.into(), Some(word), Some(word)),
        (marked.clone().into_bytes(), Some(word), Some(word)),
        (utf16(marked, u16::to_le_bytes), Some(word), None),
        (utf16(format!("{word}\nmore"), u16::to_be_bytes), None, None),
        (utf32, None, None),
        (Vec::new(), None, None),
        ("\u{feff}\r\nmore".into(), None, None),
    ];
    for source in ["file", "node-file"] {
        let (name, file) = (format!("pw{}", std::process::id()), at("pw"));
        let inventory = format!(
            "name = '{name}'\n[nodes.h1]\nconnection = 'local'\n[systems.kv]\npassword = {{ {source} = {file:?} }}\n"
        );
        fs::write(at("cluster.toml"), inventory).expect("it is written");
        for (bytes, local, remote) in &files {
            let wanted = if source == "file" { local } else { remote };
            fs::write(&file, bytes).expect("it is written");
            let output = shell(folder.path(), "rm -f got; quorate run r");
            let got = fs::read_to_string(at("got")).ok();
            assert_eq!(
                (got.as_deref(), output.status.success()),
                (*wanted, wanted.is_some()),
                "{source}, {bytes:?}: {output:?}"
            );
        }
    }
}

#[test]
fn a_connection_that_looks_local_never_means_ssh() {
    let folder = tempfile::tempdir().expect("a folder");
    for (written, meant) in [
        ("LOCAL", json!("local")),
        ("Local ", json!("local")),
        ("locale", Value::Null),
        ("localhost", Value::Null),
        ("fibre", json!("ssh")),
    ] {
        let text = format!("name = 'c'\n[nodes.admin]\nconnection = '{written}'\n");
        fs::write(folder.path().join("cluster.toml"), text).expect("it is written");
        let shown = shell(folder.path(), "quorate inventory show --format json").stdout;
        let shown: Value = serde_json::from_slice(&shown).unwrap_or_default();
        assert_eq!(shown["hosts"]["admin"]["connection"], meant, "{written}");
    }
}

#[test]
fn a_resume_reports_the_reason_of_its_run() {
    let folder = tempfile::tempdir().expect("a folder");
    let inventory = format!(
        "name = 'why{}'\n[nodes.a]\nconnection = 'local'\n[notify]\ncommand = 'jq -r .reason >>reasons'\n",
        std::process::id()
    );
    fs::write(folder.path().join("cluster.toml"), inventory).expect("it is written");
    let runbook = format!("on a < run \"test -e {}/repaired\" >", folder.path().display());
    fs::write(folder.path().join("r.runbook"), runbook).expect("it is written");
    let script = "! quorate run r --reason CHG-1 && touch repaired && rm reasons && quorate resume --yes >&2 && sort -u reasons";
    assert!(shell(folder.path(), script).stdout.ends_with(b"\nCHG-1\n"));
    assert!(
        !fs::read_to_string(folder.path().join("reasons"))
            .unwrap_or_default()
            .contains("null")
    );
}

#[test]
fn status_leads_to_the_repair() {
    let status = |cluster: &str| -> Value {
        serde_json::from_str(&printed(&format!("status --sim={cluster} --format json"))).expect("it is JSON")
    };
    for (cluster, step, host) in [
        ("etcd_member_down", "on n3 < start etcd >", "n3"),
        ("one_mds_down", "on node3 < start pstorage-mdsd >", "node3"),
        ("galera_down", "run galera-cold-start", "n1"),
        (
            "failed_disk",
            "run replace-cs-disk cs=1032 disk=dead mount=/pstorage/pcs1-cs2",
            "node4",
        ),
    ] {
        let system = &status(cluster)["systems"][0];
        assert_eq!(
            (&system["next_steps"], &system["logs"][0]["node"]),
            (&json!([step]), &json!(host))
        );
    }
    let shop = status("shop");
    assert_eq!(shop["systems"][0].get("next_steps"), None);
    // A program that reboots by `can_go_down` makes no hand-over.
    let leader = &shop["hosts"][0];
    assert_eq!(
        (&leader["can_go_down"], &leader["hand_over"]),
        (&json!(false), &json!(["patroni", "redis"]))
    );
}
