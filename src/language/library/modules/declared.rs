//! Writes the module for a service that the inventory declares.

use std::fmt::Write;

use super::stdlib;
use crate::inventory::{DeclaredService, HOST_MARK};
use crate::value::write_duration;

/// Begins the first line of such a module, which has the whole declaration.
pub const DECLARED_MARK: &str = "# The inventory declares the ";

/// The module's first line. A resume keeps the module of its journal as long as this line is the same.
pub fn declared_heading(service: &DeclaredService) -> String {
    format!("{DECLARED_MARK}{service}\n")
}

pub fn write_declared_module(service: &DeclaredService, module: &str) -> String {
    let name = &service.name;
    let mut text = format!("{}module {module}\n", declared_heading(service));
    text += &write_health(service);
    if let Some(unit) = &service.unit {
        let _ = writeln!(text, "\nunit {name} names=['{unit}']");
        let unit = crate::value::quote(unit);
        text += &write_service(service, name, &format!("systemctl $action {unit}"));
    }
    // As with the servers of a balancer, whatever takes the host away takes it out.
    if service.unit.is_none() || service.pool.is_some() {
        let suffix = if service.unit.is_some() { "-pool" } else { "" };
        let member = format!("{name}{suffix}");
        text += &write_service(service, &member, "test $action = status");
        text += &write_take_out(service, "pools");
        let _ = writeln!(text, "\n{} service={member}", risk_of_pools());
    } else if service.watch.is_some() {
        text += &write_take_out(service, name);
    }
    text + &write_watch(service)
}

/// Whether this offset in such a module lies in the part that has `works`.
pub fn is_in_works(module: &str, offset: usize) -> bool {
    module.find("\nfact ").is_some_and(|end| offset < end)
}

fn write_health(service: &DeclaredService) -> String {
    let DeclaredService { name, group, .. } = service;
    let failures = Vec::from_iter((1..=255).map(|it| it.to_string())).join(" ");
    let (mut state, mut checks, mut helpers) = (String::new(), String::new(), String::new());
    if let Some(works) = &service.works {
        let question = format!("(succeeds \"{}\" no=$_failures)", escape(works));
        let check = match works.contains(HOST_MARK) {
            true => format!("let _host = $node\n  check (locally < {question} >)"),
            false => format!("check {question}"),
        };
        let _ = write!(helpers, "\nguard _{name}-answers <\n  {check}\n>\n");
        let _ = write!(
            state,
            "if not holds _{name}-answers <\n    \"its `works` command fails\"\n  > else "
        );
        let _ = writeln!(checks, "  check holds _{name}-answers");
    }
    if let Some(unit) = &service.unit {
        let unit = crate::value::quote(unit);
        let question = format!("(succeeds \"systemctl is-active --quiet {unit}\" no=[1 3 4])");
        let _ = write!(
            state,
            "if not {question} <\n    \"its unit is not active\"\n  > else "
        );
        let _ = writeln!(checks, "  check {question} else \"its unit is not active\"");
        helpers += &format!(
            "\nguard _{name}-may-start <\n  check {} else \"its unit has failed\"\n>\n",
            write_not_failed(&unit)
        );
    }
    if checks.is_empty() {
        checks = format!("  check {name}-state is \"works\"\n");
    }
    state += if state.is_empty() {
        "probe \"echo works\""
    } else {
        "< \"works\" >"
    };
    format!(
        r#"
let _failures = [{failures}]
{helpers}
## `works`, or why {name} does not work on this node.
fact {name}-state: string <
  {state}
>

## The same for each of its hosts.
fact {name}-states: table(node: node, value: string) < on {group} in parallel < ({name}-state) > >

## {name} works on this node.
guard {name}-works <
  {checks}>

## {name} works on all its hosts.
guard healthy <
  let _failing = {name}-states | where value is not "works" | each "on ${{it.node}} ${{it.value}}"
  let _causes = $_failing | join "; "
  check ($_failing | count) is 0 else "$_causes"
>
"#
    )
}

/// The condition that systemd has not given up on a unit, so that it is worth waiting for.
pub(crate) fn write_not_failed(unit: &str) -> String {
    format!("(probe \"systemctl is-active {unit}\" ok=[0 1 3 4]) is not \"failed\"")
}

fn write_service(service: &DeclaredService, member: &str, command: &str) -> String {
    let DeclaredService {
        name,
        group,
        may_lose,
        ..
    } = service;
    // The verb of a pool waits, since this would come after `back`.
    let is_pool = service.unit.is_none() || member != name;
    let after_start = if is_pool {
        String::new()
    } else {
        format!(
            "  after start < {} >\n",
            wait_for(service, &start_limit(service), " holding 5s")
        )
    };
    format!(
        r#"
service {member} <
  on {group}
  members are ({name}-states | get node)
  up when value is "works"
  command "{command}"
  may lose {may_lose}
{after_start}>
"#
    )
}

fn write_take_out(service: &DeclaredService, verb: &str) -> String {
    let DeclaredService { name, group, .. } = service;
    let watch = if service.watch.is_some() {
        "; on-first-return"
    } else {
        ""
    };
    let wait = wait_for(service, &start_limit(service), " holding 5s");
    let Some((leave, back)) = &service.pool else {
        return format!(
            r#"
## Waits afterwards until {name} works on this node.
verb on-leave-{verb} <
  undo with caller
  if $node in {group} < undo < > else < {wait}{watch} > >
>
"#
        );
    };
    let (leave, back, short_wait) = (
        write_command(leave),
        write_command(back),
        wait_for(service, "30s", " holding 5s"),
    );
    let stays_out = format!("{name} does not work on $node, so the host stays out");
    // After this `undo`, a resume repeats the host's block, so that `back` runs again.
    let again = format!(
        "undo < {name}-leave; note \"{name} has not kept working on $node, so the host is out again\" >"
    );
    let returning = match service.watch {
        Some(_) => format!("{again}\n  {name}-back\n  on-first-return"),
        None => format!("{name}-back"),
    };
    format!(
        r#"
verb {name}-leave < {leave} >
verb {name}-back < {back} >
verb {name}-return <
  {returning}
>

## Puts this node into {name}, if that works there.
verb on-put-back < if $node in {group} < require {name}-works; {name}-back > >

## Takes this node out of {name}, and puts it back afterwards if {name} works there.
verb on-leave-{verb} <
  undo with caller
  if $node in {group} <
    ## Puts this node back into {name} if that works there.
    undo <
      {short_wait} else < note "{stays_out}" >
      if holds {name}-works < {name}-back >
    > else <
      {wait} else < fail "{stays_out}" >
      {name}-return
    >
    {name}-leave
  >
>
"#
    )
}

/// The verbs that `check/conventions` names.
fn write_watch(service: &DeclaredService) -> String {
    let DeclaredService { name, group, .. } = service;
    let (mut text, mut watch) = (String::new(), "");
    if let Some(time) = service.watch {
        let (time, limit) = (
            write_duration(time),
            write_duration(time * 2 + std::time::Duration::from_secs(60)),
        );
        watch = "\n      undo < > else < on-first-return >";
        text = format!(
            r#"
## Only the first host: {name} must keep working for {time}.
verb on-first-return < wait up to {limit} until {name}-works holding {time} every 1s as long as {name}-works >
"#
        );
    }
    let wait = wait_for(service, &start_limit(service), "");
    text + &format!(
        r#"
verb on-failing-host <
  undo with caller
  note "{name} does not work on $node before this block, so quorate may be unable to check the result"
  undo < > else < {wait} >
>

## {name} must still work after this block.
verb on-changing-block <
  undo with caller
  if $node in {group} <
    if holds {name}-works <{watch}
      undo < > else < {wait} >
    > else < on-failing-host >
  >
>

verb by-hand-on-changing-block <
  undo with caller
  if $node in {group} <{watch}
    undo < > else < {wait} >
  >
>
"#
    )
}

fn start_limit(service: &DeclaredService) -> String {
    // It must then keep working for 5s.
    let limit = service
        .start_limit
        .map(|it| it + std::time::Duration::from_secs(5));
    limit.map_or("5m".to_owned(), write_duration)
}

fn wait_for(service: &DeclaredService, limit: &str, holding: &str) -> String {
    let name = &service.name;
    let wait = format!("wait up to {limit} until {name}-works{holding} every 1s");
    match service.unit {
        Some(_) => format!("{wait} as long as _{name}-may-start"),
        None => wait,
    }
}

fn write_command(command: &str) -> String {
    let run = format!("run \"{}\"", escape(command));
    if command.contains(HOST_MARK) {
        return format!("let _host = $node; locally < {run} >");
    }
    run
}

fn escape(command: &str) -> String {
    write_with_host(command, HOST_MARK)
}

/// The commands that take a member of a pool down are the same behind any balancer.
fn risk_of_pools() -> &'static str {
    let module = stdlib("haproxy").unwrap_or_default();
    let risk = &module[module.find("risk down").unwrap_or_default()..];
    risk.split(" service=").next().unwrap_or_default()
}

/// A command as a text of a runbook, with `$_host` for each `mark`. quorate quotes the host's name itself, so it must
/// stand outside the user's quotes.
pub fn write_with_host(command: &str, mark: &str) -> String {
    let (mut text, mut open, mut is_escaped) = (String::new(), None, false);
    let push = |text: &mut String, letter: char| match letter {
        '\\' | '"' | '$' => text.extend(['\\', letter]),
        '\n' => text.push_str("\\n"),
        _ => text.push(letter),
    };
    for (number, part) in command.split(mark).enumerate() {
        if number > 0 {
            open.into_iter().for_each(|it| push(&mut text, it));
            text.push_str("${_host}");
            open.into_iter().for_each(|it| push(&mut text, it));
        }
        for letter in part.chars() {
            match (std::mem::take(&mut is_escaped), open, letter) {
                (false, None | Some('"'), '\\') => is_escaped = true,
                (false, None, '"' | '\'') => open = Some(letter),
                (false, Some(quote), _) if quote == letter => open = None,
                _ => {}
            }
            push(&mut text, letter);
        }
    }
    text
}
