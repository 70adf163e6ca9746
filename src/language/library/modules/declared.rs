//! Writes the module for a service that the inventory declares.

use std::time::Duration;

use regex::Regex;

use crate::inventory::{DeclaredService, HOST_MARKS, Typed};
use crate::library::jinja::render_own;
use crate::value::{quote, write_duration};

const TEMPLATE: &str = include_str!("../../../../stdlib/templates/service.runbook.j2");

/// How long a service must keep working after a start, unless its `watch` is shorter.
const HOLDING: Duration = Duration::from_secs(5);

/// The module's first line, which has the whole declaration. A resume keeps the module of its journal as long as this
/// line is the same.
pub fn declared_heading(service: &DeclaredService) -> String {
    format!("# The inventory declares the {service}\n")
}

pub fn write_declared_module(service: &DeclaredService, module: &str) -> String {
    let failures: Vec<String> = (1..=255).map(|status| status.to_string()).collect();
    let hold = HOLDING.min(service.watch.unwrap_or(HOLDING));
    let start_limit = match service.start_limit {
        Some(limit) => limit + hold,
        None => service.start_limit(),
    };
    let mut texts = vec![
        ("heading", declared_heading(service)),
        ("module", module.to_owned()),
        ("name", service.name.clone()),
        ("group", service.group.clone()),
        ("may_lose", service.may_lose.clone()),
        ("failures", failures.join(" ")),
        ("start_limit", write_duration(start_limit)),
    ];
    if !hold.is_zero() {
        texts.push(("hold", write_duration(hold)));
    }
    if let Some(unit) = &service.unit {
        texts.push(("unit", unit.clone()));
        texts.push(("quoted_unit", quote(unit).to_string()));
        texts.push(("has_not_failed", write_not_failed(&quote(unit))));
    }
    if let Some(works) = &service.works {
        texts.push(("works", write_test(works)));
    }
    if let Some(leader) = &service.leader {
        texts.push(("leader", write_test(leader)));
    }
    if let Some((leave, back)) = &service.pool {
        texts.push(("leave", write_command(leave)));
        texts.push(("back", write_command(back)));
    }
    if let Some(watch) = service.watch {
        texts.push(("watch", write_duration(watch)));
        texts.push(("watch_limit", write_duration(watch * 2 + Duration::from_mins(1))));
    }
    let is_local =
        |command: &Option<String>| command.as_deref().is_some_and(|text| HOST_MARKS.is_match(text));
    let values = texts
        .into_iter()
        .map(|(name, text)| (name, Typed::Text(text)))
        .chain([
            ("works_is_local", Typed::Bool(is_local(&service.works))),
            ("leader_is_local", Typed::Bool(is_local(&service.leader))),
        ]);
    render_own(TEMPLATE, values)
}

/// The condition that systemd has not given up on a unit, so that it is worth waiting for.
pub(crate) fn write_not_failed(unit: &str) -> String {
    format!("(probe \"systemctl is-active {unit}\" ok=[0 1 3 4]) is not \"failed\"")
}

/// The condition that a command ends with 0.
fn write_test(command: &str) -> String {
    let test = format!(
        "(succeeds \"{}\" no=$_failures)",
        write_with_host(command, &HOST_MARKS)
    );
    if HOST_MARKS.is_match(command) {
        return format!("(locally < {test} >)");
    }
    test
}

fn write_command(command: &str) -> String {
    let run = format!("run \"{}\"", write_with_host(command, &HOST_MARKS));
    if HOST_MARKS.is_match(command) {
        return format!("let _host = $node; locally < {run} >");
    }
    run
}

/// A command as a text of a runbook, with `$_host` for each of the `marks`. A mark's first group is the field of the
/// host, if any. quorate quotes the value itself, so it must stand outside the user's quotes.
pub fn write_with_host(command: &str, marks: &Regex) -> String {
    let mut text = String::new();
    let mut open = None;
    let mut is_escaped = false;
    let push = |text: &mut String, letter: char| match letter {
        '\\' | '"' | '$' => text.extend(['\\', letter]),
        '\n' => text.push_str("\\n"),
        _ => text.push(letter),
    };
    let mut found = marks.captures_iter(command);
    for part in marks.split(command) {
        for letter in part.chars() {
            match (std::mem::take(&mut is_escaped), open, letter) {
                (false, None | Some('"'), '\\') => is_escaped = true,
                (false, None, '"' | '\'') => open = Some(letter),
                (false, Some(quote), _) if quote == letter => open = None,
                _ => {}
            }
            push(&mut text, letter);
        }
        if let Some(mark) = found.next() {
            let field = mark.get(1).map_or("", |field| field.as_str());
            open.into_iter().for_each(|quote| push(&mut text, quote));
            text.push_str(&format!("${{_host{field}}}"));
            open.into_iter().for_each(|quote| push(&mut text, quote));
        }
    }
    text
}
