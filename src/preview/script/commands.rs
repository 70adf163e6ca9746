//! The commands of a script, and the checks and waits that a run puts around them.

use super::super::PreviewItem;
use super::super::command::variable;
use super::super::text::{quote_visibly, read_from};
use super::{Debt, Writer, word};
use crate::check::VerbDefinition;
use crate::library::write_extended;
use crate::plan::resolve::{Command, Part, Resolved, Role, Scope};
use crate::plan::{STATUS_GRACE, ServiceTarget, StepKind};
use crate::shell::text_for_shell;
use crate::syntax::{Arguments, CommandCall, ServiceAction};
use crate::value::{CommandLine, Type, Value, write_duration};

/// The options of a command that need nothing but its line, or that the script applies.
const KNOWN_OPTIONS: [&str; 7] = [
    "limit",
    "as-root",
    "input",
    "input-file",
    "preview",
    "ok",
    "expect",
];
/// How many seconds a service without `after start` may take to come up after a reboot.
const BOOT_PATIENCE: u32 = 300;

impl<'p> Writer<'p> {
    pub(super) fn parts(&mut self, resolved: &Resolved<'p>) {
        let Resolved { step, scope, parts } = resolved;
        let mut is_checked = false;
        for (at, part) in parts.iter().enumerate() {
            match (part, &step.kind) {
                (Part::TakeDown(_) | Part::CheckAgain(_), _) if !is_checked => {
                    is_checked = true;
                    let batch = parts[at..]
                        .iter()
                        .take_while(|it| !matches!(it, Part::Command(_)));
                    self.check_budgets(resolved, &taken_down(batch));
                }
                (Part::Observed(services), _)
                    if !self.hosts.inventory.is_simulated
                        && !self
                            .builder
                            .resolver
                            .plan
                            .program
                            .origin(resolved.step.span)
                            .is_standard() =>
                {
                    self.comment("the next command may restart a service");
                    self.check_budgets(resolved, &services.iter().collect::<Vec<_>>());
                }
                (Part::Command(command), StepKind::Reboot(arguments)) => {
                    self.reboot(scope, command, arguments)
                }
                (Part::Command(command), StepKind::Command(call)) => self.command(scope, command, call),
                (Part::Command(command), _) => {
                    is_checked = false;
                    self.service(resolved, command);
                }
                (Part::MeasuredServices, _) => {
                    self.gap("the services for this step are determined at run time")
                }
                (Part::Body(Role::AfterFailure, ..), _) => {}
                (Part::Body(role, inner, body), _) if inner.hooks.len() > scope.hooks.len() => {
                    let is_before_stop = at > 0 && matches!(parts[at - 1], Part::TakeDown(_));
                    // The check of the budget has asked these guards.
                    if is_before_stop
                        && body
                            .iter()
                            .all(|it| matches!(it.step.kind, StepKind::Require(..)))
                    {
                        continue;
                    }
                    let is_after_start = !is_before_stop && *role == Role::Main;
                    self.after_all_starts(is_after_start && scope.in_outage, |it| it.steps(body));
                }
                (Part::Body(_, _, body), _) => self.steps(body),
                _ => {}
            }
        }
        match &step.kind {
            StepKind::Losing(..) | StepKind::Reboot(_) => {
                let patience = if matches!(step.kind, StepKind::Reboot(_)) {
                    BOOT_PATIENCE
                } else {
                    0
                };
                for part in parts {
                    if let Part::TakeDown(one) = part {
                        self.if_installed(scope, one, |it| it.check_running(scope, one, patience));
                    }
                }
            }
            StepKind::Finally(_) if !parts.is_empty() => self.release(resolved),
            _ => {}
        }
    }

    fn after_all_starts(&mut self, is_deferred: bool, write: impl FnOnce(&mut Self)) {
        let begun = self.lines.len();
        write(self);
        if let Some((depth, lines)) = &mut self.deferred
            && is_deferred
            && *depth == self.depth
        {
            lines.extend(self.lines.drain(begun..));
        }
    }

    /// A dry run of `losing` or `reboot` asks what a run asks before a stop: budgets and guards.
    fn check_budgets(&mut self, resolved: &Resolved<'p>, targets: &[&ServiceTarget]) {
        let scope = &resolved.scope;
        let mut services = targets.iter().map(|it| &it.service);
        let is_guarded = services.any(|it| it.is_guarded());
        // A reboot has a check of its own.
        if is_guarded && !scope.in_outage && !matches!(resolved.step.kind, StepKind::Reboot(_)) {
            let names: Vec<String> = targets.iter().map(|it| it.name()).collect();
            self.comment(&format!(
                "guard: the cluster can tolerate losing {} on this node",
                names.join(", ")
            ));
            self.ask("check", scope, |it| {
                format!("losing {} take-out=no < note \"allowed\" >", it.services(targets))
            });
        }
    }

    /// The words that run a command in the place of `scope`, or why there are none.
    fn call(&mut self, scope: &Scope, item: &PreviewItem) -> Result<String, (String, &'static str)> {
        let PreviewItem::Command {
            command,
            is_complete,
            as_root,
            input,
            ..
        } = item
        else {
            return Ok(":".to_owned());
        };
        let (login, text) = match scope.node() {
            Some(node) => (
                self.hosts.log_in(node),
                self.hosts.with_environment(node, command, as_root.as_deref()),
            ),
            None => ("sh -c".to_owned(), command.clone()),
        };
        self.has_remote_commands |= scope.node().is_some();
        let mut settings = scope
            .node()
            .into_iter()
            .flat_map(|node| self.hosts.inventory.installation.secrets(node));
        let has_secret = settings.any(|it| text.contains(&it.variable()))
            || [&login].into_iter().chain(input).any(|it| self.has_secret(it))
            || self.has_secret(&text);
        let line = format!("{login} {}", quote_visibly(&self.masked(&text)));
        match (has_secret, is_complete) {
            (true, _) => Err((line, "the next command needs a secret")),
            (false, false) => Err((
                line,
                "the next command needs a secret or a value that is known only at run time",
            )),
            (false, true) => Ok(line),
        }
    }

    fn check_deadlines(&mut self) {
        for number in self.deadlines.clone() {
            self.line(format!("in_time \"$deadline_{number}\""));
        }
    }

    /// `helpers` are those that judge the command or feed it.
    fn send(&mut self, scope: &Scope, item: &PreviewItem, helpers: &str) {
        let call = match self.call(scope, item) {
            Ok(call) => call,
            Err((line, why)) => {
                self.gap(why);
                return self.comment(&line);
            }
        };
        self.check_deadlines();
        let call = format!("{helpers}send {call}");
        let line = match item {
            // The status of a pipe is that of its last command.
            PreviewItem::Command {
                input: Some(folder), ..
            } if folder.ends_with('/') => {
                format!("{{ tar -C {folder} -cf - . || kill $$; }} | {call}")
            }
            PreviewItem::Command { input, .. } => read_from(call, input.as_ref()),
            _ => call,
        };
        self.line(format!("{line} || stop"));
    }

    fn command(&mut self, scope: &Scope, command: &Command, call: &CommandCall) {
        let mut helpers = String::new();
        for (name, written) in &call.named {
            match (name.node.as_str(), self.builder.resolver.value(scope, written)) {
                ("ok", Some(statuses)) => helpers += &format!("accept {} ", word(&statuses.command_words())),
                ("expect", Some(Value::Regex(pattern))) => match write_extended(&pattern) {
                    Ok(portable) => {
                        let letters = if depends_on_unicode(&pattern) {
                            "ascii"
                        } else {
                            "any"
                        };
                        helpers.insert_str(0, &format!("expect {} {letters} ", word(&portable)));
                    }
                    Err(why) => self.gap(&format!(
                        "this script cannot apply the `expect=` option of the next command: {why}"
                    )),
                },
                (name, _) if KNOWN_OPTIONS.contains(&name) && name != "ok" && name != "expect" => {}
                (name, _) => self.gap(&format!(
                    "this script cannot apply the `{name}=` option of the next command"
                )),
            }
        }
        let item = self
            .builder
            .command(scope, &for_shell(&for_step(command, call)), call);
        self.send(scope, &item, &helpers);
    }

    /// Leaves a `copy` to quorate: `cat` and `tar` would treat modes, owners and links differently.
    pub(super) fn copy(&mut self, verb: &VerbDefinition, parts: &[Part<'p>]) {
        let Some(Part::Body(_, scope, _)) = parts.last() else {
            return;
        };
        self.check_deadlines();
        self.ask("transfer", scope, |it| {
            it.needs_declarations = false;
            let mut text = verb.name.clone();
            for parameter in &verb.parameters {
                let value = it.value(&variable(&parameter.name));
                match &parameter.default {
                    None if matches!(parameter.kind, Type::Choice(_)) => {
                        text += &format!(" {}", value.trim_matches('"'))
                    }
                    None => text += &format!(" {value}"),
                    Some(default) if it.value(default) == value => {}
                    Some(_) => text += &format!(" {}={value}", parameter.name),
                }
            }
            text
        });
    }

    /// On a real host a run defines `service` and `systemctl` as functions first. Here they arrive on standard input.
    fn with_units(&mut self, command: &Command, setup: &str) -> (PreviewItem, &'static str) {
        let command = &for_shell(command);
        let text = command.line.as_str();
        let mut words = text.split(|it: char| it.is_whitespace() || ";&|(".contains(it));
        if self.hosts.inventory.is_simulated || !words.any(|it| it == "service" || it == "systemctl") {
            return (command.into(), "");
        }
        self.has_units = true;
        let wrapped = Command {
            line: CommandLine::from_quoted(format!("{setup}eval \"$(cat)\"; {text}")),
            service: None,
            ..*command
        };
        ((&wrapped).into(), "with_units ")
    }

    fn service(&mut self, resolved: &Resolved<'p>, command: &Command) {
        let scope = &resolved.scope;
        let (Some((one, action)), Some(node)) = (&command.service, scope.node()) else {
            return self.gap("the node for this step is determined at run time");
        };
        let settings = &self.builder.resolver.plan.program.settings;
        let unit = settings.unit(&one.service.module, &one.service.name);
        let needs_peers =
            *action == ServiceAction::Start && scope.in_outage && unit.is_some_and(|it| it.waits_for_peers);
        let debt = Debt::Stopped(one.full_key(), node.to_string());
        self.if_installed(scope, one, |it| {
            if *action == ServiceAction::Stop && matches!(resolved.step.kind, StepKind::Service(_)) {
                let starts = it
                    .builder
                    .resolver
                    .service_commands(scope, one, ServiceAction::Start);
                let starts = starts.iter().map(|start| {
                    it.call(scope, &start.into())
                        .unwrap_or_else(|(line, _)| format!("# {line}"))
                });
                let starts: Vec<String> = starts.collect();
                it.owe(Debt::Stopped(one.full_key(), node.to_string()), &starts);
            }
            let (item, helper) = it.with_units(command, if needs_peers { "with_peers=yes; " } else { "" });
            it.send(scope, &item, helper);
            if *action == ServiceAction::Stop {
                it.check_stopped(scope, one);
            } else {
                it.settle(&debt);
                it.after_all_starts(scope.in_outage, |it| it.check_running(scope, one, 0));
            }
        });
    }

    fn if_installed(&mut self, scope: &Scope, one: &ServiceTarget, write: impl FnOnce(&mut Self)) {
        let Some(test) = &one.service.optional else {
            return write(self);
        };
        let inner = Scope {
            frame: one.frame(&scope.frame.place, "status"),
            ..scope.clone()
        };
        let line = self
            .builder
            .resolver
            .evaluate(&inner, |it, frame| it.command_line(frame, test));
        let call = line
            .ok()
            .and_then(|line| self.call(scope, &(&Command::new(scope, line, true)).into()).ok());
        match call {
            Some(call) => {
                self.line(format!("if installed {call}; then"));
                self.nested(write);
                self.line("fi");
            }
            None => self.gap(&format!(
                "whether {} is installed is determined at run time",
                one.name()
            )),
        }
    }

    /// A service with `after start` has better proof than its status.
    fn check_running(&mut self, scope: &Scope, one: &ServiceTarget, patience: u32) {
        if !one.service.after_start.is_empty() {
            return;
        }
        match self.status_calls(scope, one) {
            Ok(calls) => calls
                .iter()
                .for_each(|it| self.line(format!("running {patience} {it}"))),
            Err(why) => self.gap(why),
        }
    }

    fn check_stopped(&mut self, scope: &Scope, one: &ServiceTarget) {
        if !self.builder.resolver.plan.confirms_stop(&one.service) {
            return;
        }
        match self.status_calls(scope, one) {
            Ok(calls) => calls
                .iter()
                .for_each(|it| self.line(format!("stopped {} {it}", STATUS_GRACE.as_secs()))),
            Err(why) => self.gap(why),
        }
    }

    /// The words that ask for the status of each instance.
    fn status_calls(&mut self, scope: &Scope, one: &ServiceTarget) -> Result<Vec<String>, &'static str> {
        let mut calls = Vec::new();
        for status in self
            .builder
            .resolver
            .service_commands(scope, one, ServiceAction::Status)
        {
            let (item, helper) = self.with_units(&status, "");
            let call = self.call(scope, &item).map_err(|(_, why)| why)?;
            calls.push(format!("{helper}{call}"));
        }
        Ok(calls)
    }

    fn reboot(&mut self, scope: &Scope, command: &Command, arguments: &Arguments) {
        if !scope.in_outage {
            self.comment("guard: the cluster can tolerate losing every service on this node");
            self.ask("check", scope, |_| "reboot take-out=no".to_owned());
        }
        let limit = match arguments.named.iter().find(|(name, _)| name.node == "limit") {
            Some((_, limit)) => match self.builder.resolver.value(scope, limit) {
                Some(Value::Duration(limit)) => write_duration(limit),
                _ => return self.gap("this reboot's time limit is determined at run time"),
            },
            None => "15m".to_owned(),
        };
        let wait = self.statement(scope, |_| {
            format!("wait up to {limit} until base.booted-since \"BOOT_ID\" every 5s")
        });
        let read = CommandLine::from_quoted("cat /proc/sys/kernel/random/boot_id");
        let read = self.call(scope, &(&Command::new(scope, read, true)).into());
        let (wait, read) = match (wait, read) {
            (Ok(wait), Ok(read)) => (wait, read),
            (Err(why), _) | (_, Err((_, why))) => return self.gap(why),
        };
        // A login may print a banner first. Without the right id, the wait would pass before the node goes down.
        self.line(format!(
            "boot=$({read} | grep -Ex '[0-9a-f-]{{36}}') || stop 'the boot id is unknown'"
        ));
        self.send(scope, &command.into(), "accept '0 255' ");
        let wait = wait.after("use base");
        let text = wait.word().replace("BOOT_ID", "'\"$boot\"'");
        self.line(format!("await {text}{}", wait.limit_word()));
    }
}

fn taken_down<'r, 'p: 'r>(parts: impl Iterator<Item = &'r Part<'p>>) -> Vec<&'r ServiceTarget> {
    let targets = parts.filter_map(|part| match part {
        Part::TakeDown(one) | Part::CheckAgain(one) => Some(one),
        _ => None,
    });
    targets.collect()
}

/// Beyond ASCII, a run's classes and flags match letters where those of `awk` match bytes.
fn depends_on_unicode(pattern: &str) -> bool {
    pattern.contains(['\\', '.']) || ["[^", "[:^", "(?"].iter().any(|it| pattern.contains(it))
}

fn for_step(command: &Command, call: &CommandCall) -> Command {
    let line = command.line.clone();
    Command {
        line: if call.accepts_only_success() {
            line.into_step()
        } else {
            line
        },
        service: None,
        ..*command
    }
}

/// The script sends a command as it is, so its checks are written into it.
fn for_shell(command: &Command) -> Command {
    let mut line = command.line.clone();
    line.tests_scripts = false;
    let text = text_for_shell(&line);
    Command {
        line: CommandLine::from_quoted(text),
        service: None,
        ..*command
    }
}
