//! `run` and `probe`.

use std::sync::Arc;

use super::lines::{all_of, block, comment, single};
use super::step::Lines;
use crate::check::{Effect, Impact, ServiceDefinition};
use crate::diagnostic::Spanned;
use crate::evaluate::describe;
use crate::expand::ExpandError;
use crate::expand::checked::Form;
use crate::expand::codegen_context::{CodegenContext, Target};
use crate::expand::expander::Expander;
use crate::expand::guards::encode::awk_string;
use crate::library::may_leave_daemon;
use crate::messages;
use crate::plan::{Step, describe_test};
use crate::shell::{CommandText, find_power_command, hides_action, read_command};
use crate::syntax::{CommandCall, Expression, Quoting, Template, TemplatePart, Variable, find_all};
use crate::value::{ProgramCode, Type, Value};

/// Stands for a measured value that has no variable in the script.
const UNKNOWN: &str = "$unknown";

impl Expander<'_> {
    /// The line of a command that goes to the node in hand, or is carried out on this machine.
    pub fn command_line(&mut self, context: &CodegenContext, command: &str) -> String {
        match &context.target {
            Target::Local => format!("locally {command}"),
            _ => {
                let becomes =
                    self.plan.inventory.installation.root.len() == self.plan.inventory.nodes().count();
                let sudo = if context.as_root || becomes { " sudo" } else { "" };
                // Values stand in it as they are now; `--` shows that this is meant.
                let values = if command.starts_with('"') { " --" } else { "" };
                self.leaves_daemons |= !values.is_empty() || may_leave_daemon(command);
                format!("ssh {}{sudo}{values} {command}", context.node_word())
            }
        }
    }

    pub(super) fn command_step(
        &mut self,
        context: &CodegenContext,
        step: &Step,
        call: &CommandCall,
        gives: bool,
    ) -> Lines {
        let form = if call.accepts_only_success() {
            Form::Step
        } else {
            Form::Question
        };
        let mut command = self.command_word(context, &call.command, form)?;
        if let Expression::Text(template) = &call.command.node {
            command = self.mark_word(&context.scope.module, template, command);
        }
        let (mut before, mut impact) = (command.before.clone(), self.impact_of(context, call));
        let possible = self.add_possible_effects(context, (step, call), &mut impact);
        let power = find_power_command(command.text.trim_matches(['"', '\'']))
            .or_else(|| find_power_command(&self.marked_text(context, &call.command).0));
        if let Some(power) = power.filter(|_| call.acts && !matches!(context.target, Target::Local)) {
            before.push(vec![format!("spare_own_machine {}", single(&power))]);
        }
        let mut settings = self.settings(context, call, &mut before)?;
        if !call.acts {
            settings.push("looks=yes".to_owned());
        }
        if call.may_disconnect || impact.reboots {
            settings.push("may_disconnect=yes".to_owned());
        }
        if !settings.is_empty() {
            before.push(vec![settings.join(" ")]);
        }
        let line = self.command_line(context, &command.text);
        let settled = match &call.done_when {
            Some(test) => {
                let question = self.ask_verdict(context, test)?;
                Some((question, describe_test(&test.node)))
            }
            None => None,
        };
        let keep_output = match self.plan.program.is_users_text(step.span) {
            true => "note_unread && keep_output",
            false => "keep_output",
        };
        let run = match (settled, gives) {
            (None, false) => vec![line],
            (None, true) => all_of(vec![vec![line], vec![keep_output.to_owned()]]),
            (Some((question, words)), gives) => {
                let kept = if gives { keep_output } else { ":" };
                vec![
                    format!("if {line}; then"),
                    format!("    {kept}"),
                    "else".to_owned(),
                    format!("    {}", comment(&format!("done when {words}"))),
                    format!("    settle {question}"),
                    "fi".to_owned(),
                ]
            }
        };
        let lines = self.observe_command(context, (step, call), before, run)?;
        let lines = self.guard_command(context, call, &impact, (&possible, &command), lines)?;
        let lines = self.watch_units(context, (step, call), lines);
        let lines = self.watch_host((step, call), lines);
        // After a command that cuts its connection, the runbook itself waits for the host.
        if impact.upgrades && !impact.reboots && !call.may_disconnect && step.id.0 < self.plan.step_count {
            return Ok(self.comparing(context, lines, true));
        }
        Ok(lines)
    }

    /// Adds what a command may do to a guarded service by values that only the script learns, as in
    /// `systemctl restart $found` or `systemctl $verb app`. Returns those services.
    fn add_possible_effects(
        &self,
        context: &CodegenContext,
        (step, call): (&Step, &CommandCall),
        impact: &mut Impact,
    ) -> Vec<Arc<ServiceDefinition>> {
        let program = &self.plan.program;
        let mut possible = Vec::new();
        if context.target == Target::Local || impact.reboots || !program.values_may_reveal_impact(call) {
            return possible;
        }
        let (text, variables) = self.marked_text(context, &call.command);
        let text = variables
            .iter()
            .fold(text, |text, it| text.replace(&mark(it), UNKNOWN));
        if !text.contains(UNKNOWN) {
            return possible;
        }
        let reading = read_command(&CommandText::given(&text, 0));
        // A hook runs inside the guards already.
        let is_hook = step.id.0 >= self.plan.step_count;
        let hidden = (!is_hook && reading.commands.iter().any(hides_action)).then_some(Effect::Unsure);
        for service in program.guarded_services() {
            let names = program.unit_names(service);
            let Some(unit) = names.first().filter(|_| impact.effect(service).is_none()) else {
                continue;
            };
            let named = program.impact_of_text(call, &text.replace(UNKNOWN, unit));
            if let Some(effect) = named.effect(service).or(hidden) {
                impact.add(service, effect);
                possible.push(service.clone());
            }
        }
        possible
    }

    /// Adds the watch for crashes to the lines of a command; see `run/gate/crash_watch/`.
    fn watch_units(
        &mut self,
        context: &CodegenContext,
        (step, call): (&Step, &CommandCall),
        lines: Vec<String>,
    ) -> Vec<String> {
        let plan = self.plan;
        // Hooks are numbered after the script's own steps.
        if !call.acts || !context.has_node() || step.id.0 >= plan.step_count || plan.inventory.is_simulated {
            return lines;
        }
        let (text, variables) = self.marked_text(context, &call.command);
        let ended = plan.program.ended_by(call, &text);
        let word = |unit: &str| {
            let unit = unit.strip_suffix(".service").unwrap_or(unit).to_owned();
            let put_in = |unit: String, name: &String| unit.replace(&mark(name), &format!("${{{name}}}"));
            let is_plain = unit
                .chars()
                .all(|it| it.is_ascii_alphanumeric() || "-_.@:*?".contains(it));
            match variables.iter().fold(unit.clone(), put_in) {
                word if word == unit || !is_plain => super::word::quoted(&unit),
                word => format!("\"{word}\""),
            }
        };
        let words = |units: Vec<&str>| {
            let units = units
                .into_iter()
                .filter(|it| !plan.inventory.installation.ignores(it));
            Vec::from_iter(units.map(word)).join(" ")
        };
        let launched = words(ended.launched.iter().map(String::as_str).collect());
        let interrupted = words(ended.interrupted.iter().map(String::as_str).collect());
        let is_unit = |name: &&str| {
            name.starts_with(|it: char| it.is_ascii_alphanumeric() || it == '@')
                && !name.contains(['/', '$', ' '])
        };
        let gone = words(ended.unit_names().filter(is_unit).collect());
        let stopped = words(
            ended
                .unit_names()
                .filter(is_unit)
                .filter(|it| !ended.only_disables(it))
                .collect(),
        );
        let mut all = Vec::new();
        if !interrupted.is_empty() {
            all.push(vec!["check_for_crashes".to_owned()]);
        }
        if !launched.is_empty() {
            all.push(vec![format!("note_units {launched}")]);
        }
        if !interrupted.is_empty() || !stopped.is_empty() {
            all.push(vec![format!(
                "forget_units {}",
                format!("{interrupted} {stopped}").trim()
            )]);
        }
        if launched.is_empty() {
            all.push(lines);
        } else {
            self.watches_units = true;
            all.push(block("{", [lines, vec!["watch_units".to_owned()]].concat(), "}"));
        }
        if !gone.is_empty() {
            all.push(vec![format!("note_ended {gone}")]);
        }
        let mounts = ended.names().filter(|it| it.starts_with('/'));
        let parts = words(ended.besides_units().chain(mounts).collect());
        if !parts.is_empty() {
            all.push(vec![format!("note_parts_ended {parts}")]);
        }
        let parts = words(ended.started_besides_units().collect());
        if !parts.is_empty() {
            all.push(vec![format!("note_parts_started {parts}")]);
        }
        if ended.has_network_parts {
            all.push(vec!["note_rewiring".to_owned()]);
        }
        if ended.has_removals {
            all.push(vec!["note_removal".to_owned()]);
        }
        match all.len() {
            1 => all.remove(0),
            _ => all_of(all),
        }
    }

    /// The text of a command with a mark for each variable of the script, and the names of these variables.
    fn marked_text(&self, context: &CodegenContext, command: &Spanned<Expression>) -> (String, Vec<String>) {
        let known = |written: &Spanned<Expression>| {
            let line = self.compute(&context.scope.known, |it, frame| it.command(frame, written));
            line.map(|it| it.as_str().to_owned())
        };
        let (None, Expression::Text(template)) = (known(command), &command.node) else {
            return (known(command).unwrap_or_else(|| UNKNOWN.to_owned()), Vec::new());
        };
        let (mut text, mut variables) = (String::new(), Vec::new());
        for part in &template.parts {
            let alone = Expression::Text(Template {
                quoting: Quoting::Single,
                parts: vec![part.clone()],
            });
            match &part.node {
                TemplatePart::Text(piece) => text.push_str(piece),
                TemplatePart::Variable(variable) => {
                    let own = context.shell_variable(&variable.name.node);
                    let own = own.filter(|it| variable.fields.is_empty() && !it.is_secret);
                    text += &match (known(&Spanned::new(alone, part.span)), own) {
                        (Some(value), _) => value,
                        (None, Some(own)) => {
                            variables.push(own.name.clone());
                            mark(&own.name)
                        }
                        (None, None) => UNKNOWN.to_owned(),
                    };
                }
            }
        }
        (text, variables)
    }

    /// What is set for one command: its limit, good statuses, what it must print, what it reads.
    fn settings(
        &mut self,
        context: &CodegenContext,
        call: &CommandCall,
        before: &mut Vec<Vec<String>>,
    ) -> Result<Vec<String>, ExpandError> {
        let mut settings = Vec::new();
        for (name, written) in &call.named {
            match name.node.as_str() {
                "limit" => {
                    let word = self.number_word(context, written, &Type::Duration)?;
                    before.extend(word.before);
                    settings.push(format!("limit={}", word.text));
                }
                "ok" => match self.constant_statuses(&context.scope, written) {
                    Some(statuses) => settings.push(format!("ok={}", single(&statuses))),
                    None => {
                        let question = self.ask(
                            context,
                            "put_text",
                            "accepted statuses",
                            |it, function, context| {
                                let code = it.expression(function, &context.scope, written)?;
                                Ok(format!("statuses_text({code})"))
                            },
                        )?;
                        let word = self.answer(&question);
                        before.extend(word.before);
                        settings.push(format!("ok={}", word.text));
                    }
                },
                "expect" => {
                    let value = match &written.node {
                        Expression::Regex(pattern) => Some(Value::text(pattern.as_str())),
                        _ => self.constant(&context.scope, written),
                    };
                    let Some(Value::Regex(pattern) | Value::Text(pattern)) = value else {
                        return Err(ExpandError::Pattern {
                            pattern: describe(&written.node),
                            why: "it is known only at run time".to_owned(),
                            at: written.span,
                        });
                    };
                    let portable = self.pattern(&pattern, written.span)?;
                    settings.push(format!(
                        "expect={} expect_words={}",
                        single(&portable),
                        single(&pattern)
                    ));
                }
                // As in a run, the file wins.
                "input" if call.named.iter().any(|(name, _)| name.node == "input-file") => {}
                "input" => settings.push(self.input(context, written, before)?),
                "input-file" => {
                    let word = self.path_word(context, written)?;
                    before.extend(word.before);
                    before.push(vec![format!("read_file {}", word.text)]);
                }
                "as-root" => match describe(&written.node).as_str() {
                    "yes" => {}
                    "no" => before.push(vec!["as_login".to_owned()]),
                    _ => {
                        let word = self.said_word(context, written)?;
                        before.extend(word.before);
                        before.push(vec![format!(
                            "case {} in yes | [Tt]rue) ;; *) as_login ;; esac",
                            word.text
                        )]);
                    }
                },
                option @ ("output-file" | "origin" | "mode") => {
                    let function = match option {
                        "origin" => "claim_output",
                        "mode" => "limit_output",
                        _ => "write_file",
                    };
                    let word = self.path_word(context, written)?;
                    before.extend(word.before);
                    before.push(vec![format!("{function} {}", word.text)]);
                }
                _ => {}
            }
        }
        Ok(settings)
    }

    fn input(
        &mut self,
        context: &CodegenContext,
        written: &Spanned<Expression>,
        before: &mut Vec<Vec<String>>,
    ) -> Result<String, ExpandError> {
        let secret = |variable: &Variable| {
            let known = context.shell_variable(&variable.name.node)?;
            known.is_secret.then(|| known.name.clone())
        };
        let parts = match &written.node {
            Expression::Variable(variable) => match secret(variable) {
                Some(name) => return Ok(format!("input=${name}")),
                None => &[][..],
            },
            Expression::Text(template) => &template.parts[..],
            _ => &[],
        };
        for variable in find_all::<Variable>(written) {
            let alone = Spanned::new(Expression::Variable(variable.clone()), written.span);
            // Its text would be `***`.
            if let Some(Value::Secret(_)) = self.constant(&context.scope, &alone) {
                return Err(ExpandError::CannotBeSaid {
                    what: "a secret whose value is in the runbook".to_owned(),
                    help: "pass a parameter of type `secret` to the verb".to_owned(),
                    at: written.span,
                });
            }
        }
        let has_nul = |part: &&TemplatePart| matches!(part, TemplatePart::Text(text) if text.contains('\0'));
        let constant = self.constant(&context.scope, written).map(|it| it.to_string());
        if constant.is_some_and(|it| it.contains('\0')) || find_all(written).iter().any(has_nul) {
            return Err(ExpandError::CannotBeSaid {
                what: "a NUL in `input=`".to_owned(),
                help: "let `printf` write it on the host, or use `input-file=`".to_owned(),
                at: written.span,
            });
        }
        let secret_in = |part: &Spanned<TemplatePart>| match &part.node {
            TemplatePart::Variable(variable) => secret(variable),
            TemplatePart::Text(_) => None,
        };
        if !parts.iter().any(|it| secret_in(it).is_some()) {
            return Ok(format!(
                "input={}",
                self.input_word(context, written, "text", before)?
            ));
        }
        // A secret stays in the shell: awk would get it in its environment.
        let mut word = "input=".to_owned();
        for stretch in parts.chunk_by(|one, next| secret_in(one).is_none() && secret_in(next).is_none()) {
            if let Some(name) = secret_in(&stretch[0]) {
                word += &format!("\"${name}\"");
                let placement = self.plan.program.placements.get(&stretch[0].span);
                before.extend(doubt_secret(&name, placement.and_then(|it| it.code)).map(|it| vec![it]));
                continue;
            }
            let alone = Expression::Text(Template {
                quoting: Quoting::Double,
                parts: stretch.to_vec(),
            });
            let name = self.names.take("input_part");
            word += &self.input_word(context, &Spanned::new(alone, stretch[0].span), &name, before)?;
        }
        Ok(word)
    }

    /// A text without secrets as one word. If it is not known now, the variable `name` gets it first.
    fn input_word(
        &mut self,
        context: &CodegenContext,
        written: &Spanned<Expression>,
        name: &str,
        before: &mut Vec<Vec<String>>,
    ) -> Result<String, ExpandError> {
        if let Some(text) = self.constant(&context.scope, written) {
            return Ok(single(&text.to_string()));
        }
        let what = describe(&written.node);
        let question = self.ask(
            context,
            "put_input",
            &format!("input {what}"),
            |it, function, context| {
                let code = it.input_code(function, &context.scope, written)?;
                Ok(format!(
                    "say_add(\"t\", known_input({code}, {}))",
                    awk_string(&what)
                ))
            },
        )?;
        before.extend([
            vec![format!("evaluate {question}")],
            vec![format!("{name}=${{value%.}}")],
        ]);
        Ok(format!("\"${name}\""))
    }
}

/// Stands for a variable, and can be a part of a unit's name.
fn mark(variable: &str) -> String {
    format!("@:{variable}:@")
}

/// A line that warns if the secret in this variable would break its place in an input.
fn doubt_secret(name: &str, place: Option<ProgramCode>) -> Option<String> {
    let (pattern, doubt) = match place? {
        ProgramCode::DoubleQuotes => (r#"*[\"\\]* | *"$newline"*"#, messages::ends_quotes(&name)),
        ProgramCode::SingleQuotes => (r"*[!\']\'[!\']*", messages::ends_quotes(&name)),
        ProgramCode::Indentation => (r#"*"$newline"[![:space:]]?*"#, messages::loses_indentation(&name)),
        _ => return None,
    };
    let note = single(&format!("  note: warning: {doubt}"));
    Some(format!("case .${name}. in {pattern}) say {note} >&2 ;; esac"))
}
