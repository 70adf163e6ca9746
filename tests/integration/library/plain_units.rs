//! A guarded service, taken down under the name of its unit. The judge is the log of a stand-in for `systemctl`.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

use crate::support::{Finish, PROGRAM, is_sampled};

const INVENTORY: &str = "[nodes.'n[1-4]']\nconnection = 'local'\n[groups]\nsystemd_nodes = 'n[1-4]'\n\
    kv_nodes = 'n1'\n[services.site]\non = 'n[2-3]'\nunit = 'shop'\n";
const MODULE: &str = r#"module kv
group kv_nodes
service kv <
  on kv_nodes
  command "systemctl $action kvd"
  before stop < require (succeeds "ALLOWED") >
>
unit kv names=["kvd" "kv@*"]
"#;
const HEADER: &str = r#"use systemd
use "kv.runbook"
service db <
  on kv_nodes
  command "systemctl $action pg"
  before stop < require (succeeds "ALLOWED") >
>
service own(name: string) < on systemd_nodes; command "systemctl $action $name" >
service each < on systemd_nodes; command "systemctl $action app-${node.name}.service" >
"#;
const SYSTEMCTL: &str = "#!/bin/sh\ncase $1 in stop | restart) echo \"$*\" >>\"${0%/*}/log\" ;; esac\n";

/// Expects an exit code and these changes.
fn expect(steps: &str, is_allowed: bool, code: i32, changes: &str) {
    expect_with("", steps, is_allowed, code, changes);
}

/// The same, with a parameter's `name=value`.
fn expect_with(argument: &str, steps: &str, is_allowed: bool, code: i32, changes: &str) {
    let line = "PATH=$PWD:$PATH; \"$0\" run work --yes ${1:+--set \"$1\"}";
    let folder = tempfile::tempdir().expect("there is a temporary folder");
    let at = |name: &str| folder.path().join(name);
    let write = |name: &str, text: &str| fs::write(at(name), text).expect("it is writable");
    // The lock is named after the cluster.
    let name = folder.path().display().to_string().replace(['/', '.'], "");
    write("cluster.toml", &format!("name = '{name}'\n{INVENTORY}"));
    let allowed = if is_allowed { "true" } else { "false" };
    let decide = |text: &str| text.replace("ALLOWED", allowed);
    write("kv.runbook", &decide(MODULE));
    write("work.runbook", &format!("{}{steps}\n", decide(HEADER)));
    write("systemctl", SYSTEMCTL);
    write("log", "");
    fs::set_permissions(at("systemctl"), fs::Permissions::from_mode(0o755)).expect("it is ours");
    let output = Command::new("sh")
        .args(["-c", line, PROGRAM, argument])
        .current_dir(folder.path())
        .env("QUORATE_JOURNAL", at("journal"))
        .stdin(Stdio::null())
        .finish();
    let log = fs::read_to_string(at("log")).expect("it is readable");
    let found = (output.status.code(), Vec::from_iter(log.lines()).join("; "));
    assert_eq!(found, (Some(code), changes.to_owned()), "{steps}\n{output:?}");
}

/// The same step with a name that is written, measured, or an item of a measured list.
fn with_each_source(step: &str, unit: &str) -> [String; 3] {
    let probe = format!("probe \"echo '{unit}'\"");
    [
        step.replace("$name", &format!("\"{unit}\"")),
        format!("let name = {probe}; {step}"),
        format!("let names = {probe} | lines; for name in $names < {step} >"),
    ]
}

#[test]
fn no_name_of_a_unit_passes_its_guards() {
    let steps = [
        "restart unit $name",
        "stop unit $name; start unit $name",
        "leave unit $name stopped \"why\"",
        "losing unit $name < run \"systemctl stop cron\" >",
        "restart own cron $name",
    ];
    let units = ["kvd", "pg.service", "kv@1", "k*@2", "shop"];
    for (row, step) in steps.iter().enumerate() {
        for (column, unit) in units.iter().enumerate() {
            let step = &with_each_source(step, unit)[(row + column) % 3];
            let block = match *unit {
                "shop" => format!("on n3 < losing site < on n2 < {step} > > >"),
                _ => format!("on n1 < {step} >"),
            };
            if is_sampled(&block) {
                expect(&block, false, 4, "");
            }
        }
    }
}

#[test]
fn measured_name_in_a_command_meets_the_guards() {
    for (command, unit) in [
        ("systemctl restart $name", "kvd"),
        ("systemctl restart cron $name.service", "pg"),
        ("systemctl stop $name && systemctl start $name", "kv@1"),
    ] {
        for step in &with_each_source(&format!("run \"{command}\""), unit)[1..] {
            expect(&format!("on n1 < {step} >"), false, 4, "");
        }
    }
}

#[test]
fn late_value_in_any_place_of_a_command_meets_the_guards() {
    // The command, the type of its value, a default, and a value that restarts kvd.
    for (command, kind, default, harmful) in [
        ("\"systemctl $x kvd\"", "string", "status", "restart"),
        ("\"systemctl re$x kvd\"", "string", "load", "start"),
        ("\"$x restart kvd\"", "string", "echo", "systemctl"),
        ("\"timeout 9 $x restart kvd\"", "string", "echo", "systemctl"),
        ("\"systemctl restart $x\"", "string", "cron", "kvd"),
        ("\"cd . && $x\"", "command", "echo kvd", "systemctl restart kvd"),
        ("$x", "command", "echo kvd", "systemctl restart kvd"),
    ] {
        if !is_sampled(command) {
            continue;
        }
        let steps = format!("param x: {kind} = \"{default}\"\non n1 < run {command} >");
        expect_with(&format!("x={harmful}"), &steps, false, 4, "");
        expect_with(&format!("x={harmful}"), &steps, true, 0, "restart kvd");
        let harmless = if default == "cron" { "restart cron" } else { "" };
        expect(&steps, false, 0, harmless);
        if kind == "string" {
            let steps = format!("on n1 < let x = probe \"echo {harmful}\"; run {command} >");
            expect(&steps, false, 4, "");
        }
    }
}

#[test]
fn other_units_and_guarded_blocks_pass() {
    for step in ["restart unit $name", "restart own $name"] {
        for step in with_each_source(step, "cron").iter().filter(|it| is_sampled(it)) {
            expect(&format!("on n1 < {step} >"), false, 0, "restart cron");
        }
        for step in with_each_source(step, "kvd").iter().filter(|it| is_sampled(it)) {
            expect(&format!("on n4 < {step} >"), false, 0, "restart kvd");
            expect(&format!("on n1 < losing kv < {step} > >"), true, 0, "restart kvd");
        }
    }
    for step in &with_each_source("run \"systemctl restart $name\"", "cron")[1..] {
        expect(&format!("on n1 < {step} >"), false, 0, "restart cron");
    }
}

#[test]
fn service_command_gets_the_fields_of_each_node() {
    let steps = "on n[1,4] serially < restart each >";
    expect(steps, true, 0, "restart app-n1.service; restart app-n4.service");
}
