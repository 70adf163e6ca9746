use super::lines::{ShellStatement, all_of, block, chain, comment, scope, scope_without_status, single};
use super::own::function;
use super::word::Word;
use crate::diagnostic::Spanned;
use crate::expand::ExpandError;
use crate::expand::codegen_context::{CodegenContext, ShellVariable, Target};
use crate::expand::expander::Expander;
use crate::library::may_leave_daemon;
use crate::plan::{Step, StepKind, describe_step, describe_test, describe_undo};
use crate::shell::find_power_command;
use crate::syntax::{CommandCall, Expression, SimpleWord, Written};
use crate::value::{Type, Value};

pub(crate) type Lines = Result<Vec<String>, ExpandError>;

impl Expander<'_> {
    /// The lines of some steps, each going on only if the one before went well. With `gives`, what the
    /// last one gives is left in `$last`.
    pub fn steps(&mut self, context: &CodegenContext, steps: &[Step], gives: bool) -> Lines {
        let mut context = context.clone();
        let mut said = Vec::new();
        if gives {
            said.push(ShellStatement::of(vec!["last=t".to_owned()]));
        }
        for (index, step) in steps.iter().enumerate() {
            let gives = gives && index + 1 == steps.len();
            let mut code = self.step(&mut context, step, gives)?;
            if !context.has_node()
                && let Some(first) = code.iter_mut().find(|line| !line.starts_with('#'))
            {
                first.insert_str(0, "goes_on && ");
            }
            let words = describe_step(&step.kind);
            let place = self.place_of(step.span);
            said.push(ShellStatement {
                comment: vec![format!("{place}  {}", self.title(step).unwrap_or(words))],
                code,
            });
        }
        Ok(chain(said))
    }

    /// What a comment says of a step whose words alone say too little.
    fn title(&self, step: &Step) -> Option<String> {
        let first = self.sources.text(step.span).lines().next()?;
        matches!(step.kind, StepKind::On(_) | StepKind::Losing(..))
            .then(|| first.trim_end_matches(['<', ' ']).trim_end().to_owned())
    }

    fn step(&mut self, context: &mut CodegenContext, step: &Step, gives: bool) -> Lines {
        match &step.kind {
            StepKind::On(on) => self.on(context, step, on, gives),
            StepKind::Locally(body) => {
                let mut inner = context.clone();
                inner.aim(Target::Local);
                let lines = self.steps(&inner, body, gives)?;
                let outer = format!("local_{}", self.next());
                let mut all = vec![format!("{outer}=$local local=@")];
                all.extend(block("{", lines, "}"));
                all.push(format!("local=${outer}"));
                all.push("is_well".to_owned());
                Ok(block("{", all, "}"))
            }
            StepKind::Command(call) => self.command_step(context, step, call, gives),
            StepKind::Service(call) => self.service_step(context, call),
            StepKind::Reboot(arguments) => self.reboot(context, arguments),
            StepKind::Losing(services, body) => self.losing(context, services, body, gives),
            StepKind::Leave(services, why) => self.leave(context, services, why),
            StepKind::Manual { name, text, .. } => self.question(context, "manual", name, text),
            StepKind::Confirm {
                name,
                text,
                before_irreversible,
            } => {
                let kind = if *before_irreversible {
                    "irreversible"
                } else {
                    "confirm"
                };
                let mut lines = self.question(context, kind, name, text)?;
                if *before_irreversible {
                    lines = all_of(vec![lines, vec![": >\"$work/confirmed\"".to_owned()]]);
                }
                Ok(lines)
            }
            StepKind::Simple(word, value) => self.simple(context, *word, value),
            StepKind::Let { name, value, source } => self.name_value(context, name, value, source.as_deref()),
            StepKind::Undo(body, otherwise) => {
                let mut all = Vec::new();
                if !otherwise.is_empty() {
                    all.push(self.cleanup(context, step, otherwise, "finally_else")?);
                }
                all.push(self.cleanup(context, step, body, "undo")?);
                Ok(all_of(all))
            }
            StepKind::Finally(body) => self.cleanup(context, step, body, "finally"),
            StepKind::Retry { times, every, body } => self.retry(context, times, every.as_ref(), body, gives),
            StepKind::Within(limit, body) => {
                let limit = self.number_word(context, limit, &Type::Duration)?;
                let lines = self.steps(context, body, gives)?;
                let mut before = limit.before;
                let mut all = vec![format!("begin_within {}", limit.text)];
                all.extend(block("{", lines, "}"));
                all.push("end_within \"$?\"".to_owned());
                before.push(block("{", all, "}"));
                Ok(all_of(before))
            }
            StepKind::Try(body, otherwise) => {
                let body = scope_without_status(body, self.steps(context, body, gives)?);
                let otherwise = self.steps(context, otherwise, gives)?;
                let mut all = body;
                all.push("if catches_failure try; then".to_owned());
                all.extend(super::lines::indent(otherwise));
                all.push("fi".to_owned());
                all.push("is_well".to_owned());
                Ok(block("{", all, "}"))
            }
            StepKind::If(condition, body, otherwise) => {
                self.branch(context, condition, body, otherwise, gives)
            }
            StepKind::For(name, list, body) => self.each_turn(context, &name.node, list, body, gives),
            StepKind::Require(test, otherwise) => self.require(context, test, otherwise.as_ref(), gives),
            StepKind::Wait { .. } => self.wait(context, &step.kind, gives),
            StepKind::Outage { name, why, body } => self.outage(context, name, why, body, gives),
            StepKind::Verb {
                verb,
                arguments,
                name,
                body,
            } => self.verb(context, verb, arguments, name, body, gives),
            StepKind::Value(value) => {
                if let Some(known) = self.constant(&context.scope, value)
                    && !gives
                    && known.unsure().is_none()
                {
                    return Ok(Vec::new());
                }
                let question = self.ask(context, "put_value", |it, function, context| {
                    it.expression(function, &context.scope, value)
                })?;
                let mut all = vec![vec![format!("evaluate {question}")]];
                if gives {
                    all.push(vec!["last=$value".to_owned()]);
                }
                Ok(all_of(all))
            }
        }
    }

    fn simple(&mut self, context: &CodegenContext, word: SimpleWord, value: &Written) -> Lines {
        let command = match word {
            SimpleWord::Note if context.has_node() => {
                format!("say \"{}: \"", context.node_word().trim_matches('"'))
            }
            SimpleWord::Note => "say ".to_owned(),
            SimpleWord::Show => {
                let what = crate::evaluate::describe(&value.node);
                format!("say {} ", single(&format!("  {what} =")))
            }
            SimpleWord::Fail => "fail ".to_owned(),
            SimpleWord::Skip => "skip ".to_owned(),
        };
        let value = self.said_word(context, value)?;
        Ok(joined(value, |text| format!("{command}{text}")))
    }

    fn question(&mut self, context: &CodegenContext, kind: &str, name: &str, text: &Written) -> Lines {
        let word = self.said_word(context, text)?;
        Ok(joined(word, |text| format!("ask_person {kind} {name} {text}")))
    }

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

    fn command_step(
        &mut self,
        context: &CodegenContext,
        step: &Step,
        call: &CommandCall,
        gives: bool,
    ) -> Lines {
        let mut command = self.command_word(context, &call.command)?;
        if let Expression::Text(template) = &call.command.node {
            command = self.mark_word(&context.scope.module, template, command);
        }
        let mut before = command.before.clone();
        let power = find_power_command(command.text.trim_matches(['"', '\'']));
        if let Some(power) = power.filter(|_| call.acts && !matches!(context.target, Target::Local)) {
            before.push(vec![format!("spare_own_machine {}", single(&power))]);
        }
        let mut settings = self.settings(context, call, &mut before)?;
        if !call.acts {
            settings.push("looks=yes".to_owned());
        }
        if call.may_disconnect {
            settings.push("may_disconnect=yes".to_owned());
        }
        if !settings.is_empty() {
            before.push(vec![settings.join(" ")]);
        }
        let line = self.command_line(context, &command.text);
        let settled = match &call.done_when {
            Some(test) => {
                let question = self.ask(context, "put_verdict", |it, function, context| {
                    it.judge(function, &context.scope, test)
                })?;
                Some((question, describe_test(&test.node)))
            }
            None => None,
        };
        let run = match (settled, gives) {
            (None, false) => vec![line],
            (None, true) => all_of(vec![vec![line], vec!["keep_output".to_owned()]]),
            (Some((question, words)), gives) => {
                let kept = if gives { "keep_output" } else { ":" };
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
        self.guard_command(context, call, lines)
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
                        let question = self.ask(context, "put_text", |it, function, context| {
                            let code = it.expression(function, &context.scope, written)?;
                            Ok(format!("statuses_text({code})"))
                        })?;
                        let name = format!("ok_{}", self.next());
                        before.push(vec![format!("evaluate {question}")]);
                        before.push(vec![format!("{name}=$value")]);
                        settings.push(format!("ok=${name}"));
                    }
                },
                "expect" => {
                    if let Expression::Regex(pattern) = &written.node {
                        let portable = self.pattern(pattern, written.span)?;
                        settings.push(format!(
                            "expect={} expect_words={}",
                            single(&portable),
                            single(pattern)
                        ));
                    }
                }
                "input" => settings.push(self.input(context, written, before)?),
                "input-file" => {
                    let word = self.said_word(context, written)?;
                    before.extend(word.before);
                    before.push(vec![format!("read_file {}", word.text)]);
                }
                "as-root" if crate::evaluate::describe(&written.node) != "yes" => {
                    before.push(vec!["as_login".to_owned()]);
                }
                option @ ("output-file" | "origin" | "mode") => {
                    let function = match option {
                        "origin" => "claim_output",
                        "mode" => "limit_output",
                        _ => "write_file",
                    };
                    let word = self.said_word(context, written)?;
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
        if let Expression::Variable(variable) = &written.node
            && let Some(known) = context.shell_variable(&variable.name.node)
            && known.is_secret
        {
            return Ok(format!("input=${}", known.name));
        }
        // Its text would be `***`.
        if let Some(Value::Secret(_)) = self.constant(&context.scope, written) {
            return Err(ExpandError::CannotBeSaid {
                what: "a secret whose value is in the runbook".to_owned(),
                help: "pass a parameter of type `secret` to the verb".to_owned(),
                at: written.span,
            });
        }
        if let Some(text) = self.known_text(context, written) {
            return Ok(format!("input={}", single(&text)));
        }
        let question = self.ask(context, "put_input", |it, function, context| {
            it.message(function, &context.scope, written)
        })?;
        before.extend([
            vec![format!("evaluate {question}")],
            vec!["text=${value%.}".to_owned()],
        ]);
        Ok("input=\"$text\"".to_owned())
    }

    fn name_value(
        &mut self,
        context: &mut CodegenContext,
        name: &str,
        value: &Written,
        source: Option<&[Step]>,
    ) -> Lines {
        let Some(source) = source else {
            if let Some(known) = self.constant(&context.scope, value) {
                context.know(name, known);
                return Ok(Vec::new());
            }
            let question = self.ask(context, "put_value", |it, function, context| {
                it.expression(function, &context.scope, value)
            })?;
            let variable = self.names.take(name);
            context.bind(name, plain_variable(&variable));
            return Ok(all_of(vec![
                vec![format!("evaluate {question}")],
                vec![format!("bind {variable} \"$value\"")],
            ]));
        };
        let body = self.steps(context, source, true)?;
        let mut lines = vec![block("{", scope(source, body), "}")];
        let variable = self.names.take(name);
        match &value.node {
            Expression::Pipeline { filters, .. } => {
                let flowing = self.names.take(&format!("{name}_read"));
                lines.push(vec![format!("bind {flowing} \"$last\"")]);
                let question = self.ask(context, "put_value", |it, function, context| {
                    it.pipe(
                        function,
                        &context.scope,
                        format!("var(\"value_{flowing}\")"),
                        filters,
                    )
                })?;
                lines.push(vec![format!("evaluate {question}")]);
                lines.push(vec![format!("bind {variable} \"$value\"")]);
            }
            _ => lines.push(vec![format!("bind {variable} \"$last\"")]),
        }
        context.bind(name, plain_variable(&variable));
        Ok(all_of(lines))
    }

    fn cleanup(&mut self, context: &CodegenContext, step: &Step, body: &[Step], kind: &str) -> Lines {
        let mut name = format!("{kind}_{}_{}", step.id.0, self.next());
        if context.target == Target::Local {
            name.push_str("_locally");
        }
        let place = self.step_functions.len();
        let lines = self.steps(context, body, false)?;
        let outage = format!("outage_{}", self.next());
        let mut all = vec![format!("in_outage \"${outage}\"")];
        let outer = format!("local_{}", self.next());
        if context.target == Target::Local {
            // The place is gone when the block has ended.
            all.push(format!("{outer}=$local local=@"));
        }
        all.extend(lines);
        if context.target == Target::Local {
            all.push(format!("local=${outer}"));
        }
        all.push("out_of_outage".to_owned());
        let word = kind.rsplit('_').next().unwrap_or(kind);
        let about = format!("{}  {word}", self.place_of(step.span));
        self.step_functions.insert(place, function(&about, &name, all));
        self.cleanups.push(name.clone());
        let owed = match kind {
            "undo" if !body.iter().all(Step::is_note) => {
                format!("owe {name} {}", single(&describe_undo(body)))
            }
            _ => format!("owe {name}"),
        };
        let lines = vec![format!("{outage}=$outage"), owed];
        Ok(block("{", lines, "}"))
    }

    fn retry(
        &mut self,
        context: &CodegenContext,
        times: &Written,
        every: Option<&Written>,
        body: &[Step],
        gives: bool,
    ) -> Lines {
        let times = self.number_word(context, times, &Type::Int)?;
        let pause = match every {
            Some(every) => self.number_word(context, every, &Type::Duration)?,
            None => Word::plain("0".to_owned()),
        };
        let body = scope_without_status(body, self.steps(context, body, gives)?);
        let mut before = times.before;
        before.extend(pause.before);
        let mut turn = body;
        turn.push("tries_again || break".to_owned());
        let mut all = vec![format!("begin_retry {} {}", times.text, pause.text)];
        all.extend(block("while :; do", turn, "done"));
        all.push("end_retry".to_owned());
        before.push(block("{", all, "}"));
        Ok(all_of(before))
    }

    fn branch(
        &mut self,
        context: &CodegenContext,
        condition: &Written,
        body: &[Step],
        otherwise: &[Step],
        gives: bool,
    ) -> Lines {
        let known = self.compute(&context.scope.known, |evaluator, frame| {
            evaluator.truth(frame, condition)
        });
        let is_sure = self.constant(&context.scope, condition).is_some();
        if let (Some(truth), true) = (known.and_then(|truth| truth.known()), is_sure) {
            let taken = if truth { body } else { otherwise };
            return match taken.is_empty() {
                true => Ok(Vec::new()),
                false => Ok(block("{", self.steps(context, taken, gives)?, "}")),
            };
        }
        let question = self.ask(context, "put_value", |it, function, context| {
            it.truth(function, &context.scope, condition)
        })?;
        let words = crate::evaluate::describe(&condition.node);
        let mut lines = vec!["if [ \"$truth\" = yes ]; then".to_owned()];
        lines.extend(super::lines::indent(self.steps(context, body, gives)?));
        if !otherwise.is_empty() {
            lines.push("else".to_owned());
            lines.extend(super::lines::indent(self.steps(context, otherwise, gives)?));
        } else if gives {
            lines.push("else".to_owned());
            lines.push("    last=t".to_owned());
        }
        lines.push("fi".to_owned());
        Ok(all_of(vec![
            vec![format!("decide {question} {}", single(&words))],
            lines,
        ]))
    }

    fn each_turn(
        &mut self,
        context: &CodegenContext,
        name: &str,
        list: &Written,
        body: &[Step],
        gives: bool,
    ) -> Lines {
        let known = self.constant(&context.scope, list).and_then(|value| {
            self.compute(&context.scope.known, |evaluator, _| {
                evaluator.items(value.clone(), list.span)
            })
        });
        if let Some(items) = known {
            let mut turns = Vec::new();
            for item in items {
                let mut inner = context.clone();
                let words = format!("{name} = {item}");
                inner.know(name, item);
                let lines = self.steps(&inner, body, gives)?;
                turns.push(ShellStatement {
                    comment: vec![words],
                    code: block("{", scope(body, lines), "}"),
                });
            }
            return match turns.is_empty() {
                true => Ok(Vec::new()),
                false => Ok(block("{", chain(turns), "}")),
            };
        }
        let question = self.ask(context, "put_items", |it, function, context| {
            it.expression(function, &context.scope, list)
        })?;
        let variable = self.names.take(name);
        let turns = format!("turns_{}", self.next());
        let mut inner = context.clone();
        inner.bind(name, plain_variable(&variable));
        let body = scope_without_status(body, self.steps(&inner, body, gives)?);
        let mut turn = vec![
            format!("bind {variable} \"${{{turns}%%\"$newline\"*}}\" || break"),
            format!("{turns}=${{{turns}#*\"$newline\"}}"),
        ];
        turn.extend(body);
        turn.push("is_well || break".to_owned());
        let mut loop_lines = block(&format!("while [ -n \"${turns}\" ]; do"), turn, "done");
        loop_lines.push("is_well".to_owned());
        Ok(all_of(vec![
            vec![format!("evaluate {question}")],
            vec![format!("{turns}=$value")],
            // The shell drops the end of the last line.
            vec![format!("{turns}=${{{turns}:+${turns}$newline}}")],
            block("{", loop_lines, "}"),
        ]))
    }

    fn outage(
        &mut self,
        context: &CodegenContext,
        name: &str,
        why: &Written,
        body: &[Step],
        gives: bool,
    ) -> Lines {
        let word = self.said_word(context, why)?;
        let cluster = &self.plan.inventory.name;
        let mut all = word.before;
        let why = match word.known {
            Some(_) => word.text.clone(),
            None => {
                let kept = format!("why_{}", self.next());
                all.push(vec![format!("{kept}=$text")]);
                format!("\"${kept}\"")
            }
        };
        all.push(vec![format!(
            "ask_person outage {name} \"outage of {cluster}: \"{why}"
        )]);
        let number = self.next();
        let mut lines = vec![format!("begin_outage {number} {why}")];
        lines.extend(block("{", self.steps(context, body, gives)?, "}"));
        lines.push("end_outage".to_owned());
        all.push(block("{", lines, "}"));
        Ok(all_of(all))
    }
}

/// A variable of the script whose words are to be made when they are needed.
pub(crate) fn plain_variable(name: &str) -> ShellVariable {
    ShellVariable {
        name: name.to_owned(),
        is_ready: false,
        is_single: false,
        is_secret: false,
    }
}

/// A line that uses a word, after what that needs.
pub(crate) fn joined(word: Word, line: impl FnOnce(&str) -> String) -> Vec<String> {
    let mut all = word.before;
    all.push(vec![line(&word.text)]);
    all_of(all)
}

/// Whether a value is one word in a command for sure.
pub(crate) fn is_single(kind: &Type) -> bool {
    !matches!(
        kind,
        Type::List(_) | Type::Any | Type::Table(_) | Type::Row(_) | Type::Nodes
    )
}

/// Whether a value is known as a whole.
pub(crate) fn is_known(value: &Value) -> bool {
    value.unsure().is_none()
}
