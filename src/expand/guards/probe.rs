//! Commands and probes in facts and guards, as awk code.

use super::embedding::{choose_variant, is_inner_command};
use super::encode::awk_string;
use super::function::{Function, Stages};
use super::scope::{Code, Scope};
use crate::diagnostic::Spanned;
use crate::evaluate::{ExecutionTarget, Frame};
use crate::expand::ExpandError;
use crate::expand::checked::{Form, Sent, placed, sent_parts};
use crate::expand::expander::Expander;
use crate::syntax::{CommandCall, Expression, Quoting, Template, TemplatePart};
use crate::value::{CommandLine, Type, Value};

impl Expander<'_> {
    /// The command of a command text: each value is exactly one quoted word, a list several.
    pub fn command(&mut self, function: &mut Function, scope: &Scope, written: &Spanned<Expression>) -> Code {
        if let Some(whole) = self.whole_command(written) {
            return self.command(function, scope, &whole);
        }
        match &written.node {
            Expression::Text(template) => self.command_text(scope, template),
            Expression::Group(inner) => self.command(function, scope, inner),
            Expression::Word(word) => Ok(awk_string(&format!("c{word}"))),
            _ => Ok(format!(
                "command_of({})",
                self.expression(function, scope, written)?
            )),
        }
    }

    /// The `$code` of `"$code"`, which runs by itself and so gets all of its checks.
    pub(in crate::expand) fn whole_command(
        &self,
        written: &Spanned<Expression>,
    ) -> Option<Spanned<Expression>> {
        let Expression::Text(template) = &written.node else {
            return None;
        };
        template.parts.iter().find_map(|part| match &part.node {
            TemplatePart::Variable(variable)
                if self.plan.program.placements.get(&part.span)?.is_whole_command =>
            {
                Some(Spanned {
                    node: Expression::Variable(variable.clone()),
                    span: part.span,
                })
            }
            _ => None,
        })
    }

    /// A command text, its values put in.
    pub fn command_text(&mut self, scope: &Scope, template: &Template) -> Code {
        choose_variant(self, scope, template, |it, scope, template| {
            it.command_in_form(scope, template, Form::Question)
        })
    }

    pub(in crate::expand) fn command_in_form(
        &mut self,
        scope: &Scope,
        template: &Template,
        form: Form,
    ) -> Code {
        let line = self.compute(&scope.known, |evaluator, frame| {
            evaluator.command_line(frame, template)
        });
        if let (Some(line), false) = (line, scope.looks_at_rows) {
            return Ok(awk_string(&format!("c{}", form.of(line).0)));
        }
        let (mut code, mut stages) = ("\"c\"".to_owned(), Stages::default());
        for part in self.sent_parts(scope, template, form) {
            stages.before_part(&mut code);
            code = self.append_part(scope, template, &code, part)?;
        }
        let code = stages.finish(code);
        let trims = u8::from(template.quoting != Quoting::Single);
        Ok(format!("command_end({code}, {trims})"))
    }

    /// Code that appends a part of a template to the command that `code` yields.
    pub(super) fn append_part(
        &mut self,
        scope: &Scope,
        template: &Template,
        code: &str,
        part: Sent<'_>,
    ) -> Code {
        Ok(match part {
            Sent::Text(text) if code == "\"c\"" => awk_string(&format!("c{text}")),
            Sent::Text(text) => format!("command_text({code}, {})", awk_string(&text)),
            Sent::Value {
                variable,
                part,
                layer,
            } => {
                let placement = self.plan.program.placements.get(&part.span);
                let value = self.variable_in(scope, template, variable, part.span)?;
                let value = placed(value, variable, placement, layer);
                format!(
                    "command_add({code}, {value}, {})",
                    awk_string(&variable.name.node)
                )
            }
        })
    }

    /// A command with its checks, and with the values that are known now.
    pub(in crate::expand) fn sent_parts<'t>(
        &self,
        scope: &Scope,
        template: &'t Template,
        form: Form,
    ) -> Vec<Sent<'t>> {
        let is_standard = template
            .parts
            .first()
            .is_some_and(|it| self.plan.program.origin(it.span).is_standard());
        let known = |part: &Spanned<TemplatePart>| {
            let alone = Template {
                quoting: Quoting::Single,
                parts: vec![part.clone()],
            };
            let words = self.compute(&scope.known, |evaluator, frame| {
                evaluator.command_line(frame, &alone)
            })?;
            Some(if is_standard {
                Form::Embedded.of(words).0
            } else {
                words.as_str().to_owned()
            })
        };
        let is_code = |part: &Spanned<TemplatePart>| is_inner_command(self, scope, part);
        sent_parts(template, known, is_code, |text| match is_standard {
            true => (text.to_owned(), false),
            false => {
                let mut command = self.own_command(text);
                let placements = template
                    .parts
                    .iter()
                    .filter_map(|it| self.plan.program.placements.get(&it.span));
                if !matches!(form, Form::Embedded | Form::Written) && !self.plan.inventory.is_simulated {
                    command.echo = placements.map(|it| it.echo).max().unwrap_or_default();
                }
                form.of(command)
            }
        })
    }

    pub(super) fn own_command(&self, text: &str) -> CommandLine {
        let frame = Frame::fresh("", ExecutionTarget::Nowhere);
        let command = self.compute(&frame, |evaluator, _| Ok(evaluator.own_command(text)));
        command.unwrap_or_else(|| CommandLine::from_quoted(text))
    }

    /// `probe "command"` as a value.
    pub fn probe(&mut self, function: &mut Function, scope: &Scope, call: &CommandCall) -> Code {
        let command = self.command(function, scope, &call.command)?;
        let mut command = self.mark_probe(scope, &call.command, command);
        let as_root = self.compute(&scope.known, |evaluator, frame| {
            evaluator.named(frame, &call.named, "as-root", &Type::Bool)
        });
        if as_root.flatten() == Some(Value::Bool(false)) {
            command = format!("with_marker(\"%login \", {command})");
        }
        let limit = self.probe_limit(function, scope, &call.named)?;
        let ok = self.statuses(function, scope, &call.named, "ok", "0")?;
        let expected = call.named.iter().find(|(name, _)| name.node == "expect");
        let code = match expected {
            Some((_, expected)) => format!(
                "probe_value(place, {command}, {limit}, {ok}, {})",
                self.expression(function, scope, expected)?
            ),
            None => format!("probe_value(place, {command}, {limit}, {ok})"),
        };
        let shows_errors = !self.plan.program.origin(call.command.span).is_standard()
            && (call.named.iter().any(|it| it.0.node == "ok")
                || matches!(&call.command.node, Expression::Text(text) if crate::shell::has_fallback(&text.with_placeholder("x"))));
        Ok(if shows_errors {
            format!("doubt_errors({code})")
        } else {
            code
        })
    }

    /// How long a probe may take, in seconds.
    pub fn probe_limit(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        named: &[(Spanned<String>, Spanned<Expression>)],
    ) -> Code {
        if let Some((_, input)) = named.iter().find(|(name, _)| name.node == "input") {
            return Err(ExpandError::ProbeInput { at: input.span });
        }
        let Some((_, limit)) = named.iter().find(|(name, _)| name.node == "limit") else {
            return Ok("\"d30000\"".to_owned());
        };
        self.argument(function, scope, limit, &Type::Duration)
    }

    /// Statuses of a command, as numbers with blanks between.
    pub fn statuses(
        &mut self,
        function: &mut Function,
        scope: &Scope,
        named: &[(Spanned<String>, Spanned<Expression>)],
        name: &str,
        usual: &str,
    ) -> Code {
        let Some((_, written)) = named.iter().find(|(known, _)| known.node == name) else {
            return Ok(awk_string(usual));
        };
        if let Some(text) = self.constant_statuses(scope, written) {
            return Ok(awk_string(&text));
        }
        let code = self.expression(function, scope, written)?;
        Ok(format!("statuses({code})"))
    }

    /// Statuses that are known now.
    pub fn constant_statuses(&self, scope: &Scope, written: &Spanned<Expression>) -> Option<String> {
        let wanted = Type::List(Box::new(Type::Int));
        let value = self.compute(&scope.known, |evaluator, frame| {
            evaluator.default_value(frame, written, &wanted)
        });
        value.map(|value| value.to_string())
    }
}
