//! What a run has come to, read from the events of `--format json`.
//!
//! No message of quorate or of a module gets into it, and no line number of a module. A shell program appears by its
//! title, as in the events. Only what the runbook of the case says itself is kept word for word.

use std::fmt::Write;

use regex::Regex;
use serde_json::Value;

/// What a case wants to see beside the usual outcome.
#[derive(Default)]
pub struct Extras {
    /// The second at which each thing happens.
    pub times: bool,
    /// What commands print.
    pub output: bool,
    /// The probes of modules.
    pub probes: bool,
}

/// One line for each thing that happened, then what the run leaves behind, and the findings. Hosts share a line only
/// where the same happens to them at the same moment.
pub fn describe(events: &[Value], stderr: &str, extras: &Extras) -> String {
    let mut rows: Vec<(u64, Vec<&str>, String)> = Vec::new();
    for event in events {
        let Some(line) = describe_event(event, extras) else {
            continue;
        };
        let at = event["at_ms"].as_u64().expect("an event has a time");
        match (rows.last_mut(), event["node"].as_str()) {
            (Some((then, hosts, same)), Some(host))
                if *then == at && *same == line && !hosts.is_empty() && !hosts.contains(&host) =>
            {
                hosts.push(host);
            }
            (_, host) => rows.push((at, Vec::from_iter(host), line)),
        }
    }
    let mut told = String::new();
    for (at, hosts, line) in rows {
        let time = match extras.times {
            true => format!("{:>4}s  ", at / 1000),
            false => String::new(),
        };
        let hosts = if hosts.is_empty() {
            "-".to_owned()
        } else {
            hosts.join(",")
        };
        writeln!(told, "{time}{hosts:6} {line}").expect("a string takes it");
    }
    let leaves = events.last().map(|end| describe_leaves(&end["leaves"]));
    for line in leaves.into_iter().flatten().chain(describe_findings(stderr)) {
        writeln!(told, "{line}").expect("a string takes it");
    }
    told
}

fn describe_event(event: &Value, extras: &Extras) -> Option<String> {
    let field = |name: &str| text(&event[name]);
    let is_own = is_of_case(field("file"));
    Some(match field("event") {
        "step_started" if !field("what").starts_with("probe ") => quote("CHANGE", command(event)),
        "step_started" if is_own || extras.probes => quote("probe", command(event)),
        "step_ended" if field("result") != "done" => {
            let status = event["status"].as_i64().map(|it| format!(", status {it}"));
            format!(
                "{} ends: {}{}",
                keyword(event),
                field("result"),
                status.unwrap_or_default()
            )
        }
        // What a module's probe prints is a private format of that module.
        "step_ended"
            if extras.output && !field("output").is_empty() && (is_own || keyword(event) != "probe") =>
        {
            quote("prints", field("output"))
        }
        "held_back" => quote("held back", command(event)),
        "passed_over" => quote("skips", field("what")),
        "asked" => describe_guard(event)?,
        "waited" => describe_wait(event),
        "overridden" => format!("overridden {}", field("what")),
        "answered" => format!("question {}: {}", field("name"), field("answer")),
        "token_taken" => format!("counts as down: {}", field("service")),
        "token_returned" => format!("counts as back: {}", field("service")),
        "group_changed" => format!("group {} is now {}", field("group"), field("now")),
        "outage" if event["opens"] == true => "outage begins".to_owned(),
        "outage" => "outage ends".to_owned(),
        "left_stopped" => format!("leaves {} stopped", field("service")),
        "cleaning_up" => format!("{} begins", field("what")),
        "caught" => format!("caught: {}", text(&event["trouble"]["kind"])),
        "nodes_chosen" if !field("left_out").is_empty() => format!("left out: {}", field("left_out")),
        "node_ended" if field("result") != "done" => format!("turn ends: {}", field("result")),
        "note" if is_own => quote("note", &without_reasons(field("text"))),
        "named" if is_own => quote(
            &format!("let {} =", field("name")),
            &without_reasons(field("value")),
        ),
        "shown" if is_own => quote(
            &format!("show, line {}:", event["line"]),
            &without_reasons(field("value")),
        ),
        "shown" => "shows a value".to_owned(),
        _ => return None,
    })
}

fn describe_guard(event: &Value) -> Option<String> {
    let verdict = match event["holds"].as_bool() {
        Some(true) => "holds",
        Some(false) => "REFUSES",
        None => "CANNOT BE MEASURED",
    };
    // A condition without a name is a detail of its module, unless it is what stops the run.
    let name = guard_name(event).or((event["holds"] != true).then(|| text(&event["what"])))?;
    let remark = if event["shown_only"] == true {
        " (only shown)"
    } else {
        ""
    };
    Some(format!("guard {name} {verdict}{remark}"))
}

fn describe_wait(event: &Value) -> String {
    let verb = if event["came"] == true {
        "waited for"
    } else {
        "GAVE UP waiting for"
    };
    let name = match keyword(event) {
        "reboot" => "the reboot",
        _ => guard_name(event).unwrap_or("a condition"),
    };
    // Seconds would change with each probe that a module gains or loses.
    match event["waited_ms"].as_u64().expect("a wait has a length") / 60_000 {
        0 => format!("{verb} {name}"),
        minutes => format!("{verb} {name} ({minutes}m)"),
    }
}

/// The whole condition if the case has written it, and otherwise the guard without its arguments.
fn guard_name(event: &Value) -> Option<&str> {
    let what = text(&event["what"]);
    match is_of_case(text(&event["file"])) {
        true => Some(what),
        false => what.split(' ').next().filter(|name| !name.starts_with('(')),
    }
}

fn describe_leaves(leaves: &Value) -> Vec<String> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut lines = Vec::new();
    for (kind, name) in [
        ("stopped", "service"),
        ("left_stopped", "service"),
        ("away", "service"),
        ("owed", "what"),
        ("groups", "group"),
    ] {
        for left in list(&leaves[kind]) {
            let doubt = if left["is_sure"] == false {
                " (perhaps)"
            } else {
                ""
            };
            lines.push(format!(
                "leaves {kind}: {}{}{doubt}",
                text(&left[name]),
                on_nodes(&left)
            ));
            for owed in list(&left["commands"]) {
                let command = owed.as_str().unwrap_or(text(&owed["command"]));
                lines.push(quote(&format!("  to do{}:", on_nodes(&owed)), command));
            }
        }
    }
    if !text(&leaves["rebooting"]).is_empty() {
        lines.push(format!("leaves rebooting: {}", text(&leaves["rebooting"])));
    }
    lines.extend(
        list(&leaves["outages"])
            .iter()
            .map(|_| "leaves an outage open".to_owned()),
    );
    lines
}

fn on_nodes(value: &Value) -> String {
    match text(&value["nodes"]) {
        "" => String::new(),
        nodes if value["is_any"] == true => format!(" on any of {nodes}"),
        nodes => format!(" on {nodes}"),
    }
}

/// The codes of the warnings and of the failure, which only standard error has.
fn describe_findings(stderr: &str) -> Vec<String> {
    let drawn =
        Regex::new(r"(?m)^(\w+::\w+)\n\n(?:  [×⚠│].*\n)+(?: *╭─\[(.*):(\d+):\d+\])?").expect("it is valid");
    let findings = drawn.captures_iter(stderr).map(|found| match found.get(2) {
        Some(file) if is_of_case(file.as_str()) => format!("finding {}, line {}", &found[1], &found[3]),
        _ => format!("finding {}", &found[1]),
    });
    findings.collect()
}

/// A value without the sentences that say why it, or one of its cells, is unknown.
fn without_reasons(value: &str) -> String {
    // A reason may have several lines.
    if value.starts_with("unknown (") {
        return "unknown".to_owned();
    }
    let rows = value.lines().filter(|row| !row.starts_with("? means "));
    let rows = rows.map(|row| match row.split_once("unknown (") {
        Some((before, _)) => format!("{before}unknown"),
        None if row.starts_with("(possibly incomplete") => "(incomplete)".to_owned(),
        None => row.to_owned(),
    });
    rows.collect::<Vec<_>>().join("\n")
}

/// A text behind its label, or below it if it has several lines.
fn quote(label: &str, text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    let (mut told, before) = (
        label.to_owned(),
        if lines.len() > 1 { "\n         | " } else { " " },
    );
    for line in lines {
        told.push_str(format!("{before}{line}").trim_end());
    }
    told
}

/// The command of a step; of a step that sends none, the kind of its statement.
fn command(event: &Value) -> &str {
    event["command"].as_str().unwrap_or_else(|| keyword(event))
}

/// The first word of the statement that an event belongs to.
fn keyword(event: &Value) -> &str {
    let statement = text(&event["path"]).lines().last().unwrap_or_default();
    statement.split(' ').next().unwrap_or_default()
}

/// Whether a file was written for the tests, and so is no part of the product.
fn is_of_case(file: &str) -> bool {
    file.starts_with("tests/")
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
