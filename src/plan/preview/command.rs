//! Commands as a person would type them.

use super::PreviewItem;
use super::builder::{BlockContext, PreviewBuilder};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::{command_words, describe};
use crate::syntax::{CommandCall, Expression, Template, TemplatePart, Variable};
use crate::value::{Privilege, Type, Value, as_root_text, quote};

impl PreviewBuilder<'_> {
    /// The context of a command, as root if the inventory says so.
    pub fn with_user(&self, context: &BlockContext, template: Option<&Template>) -> BlockContext {
        let privilege = self.told(context, |evaluator, frame| {
            Ok(evaluator.privilege(frame, template))
        });
        BlockContext {
            as_root: context.as_root || privilege != Some(Privilege::Login),
            ..context.clone()
        }
    }

    pub fn command(&self, context: &BlockContext, call: &CommandCall) -> PreviewItem {
        let template = match &call.command.node {
            Expression::Text(template) => Some(template),
            _ => None,
        };
        let context = &mut self.with_user(context, template);
        let as_root = self.told(context, |evaluator, frame| {
            evaluator.named(frame, &call.named, "as-root", &Type::Bool)
        });
        context.as_root &= as_root.flatten() != Some(Value::Bool(false));
        let known = self.told(context, |evaluator, frame| {
            evaluator.command(frame, &call.command)
        });
        if let (Some(command), Some(node)) = (&known, context.frame.place.node())
            && call.acts
            && context.as_root
            && command.needs_root()
        {
            self.forecast
                .borrow_mut()
                .root_commands
                .push((node.clone(), command.clone()));
        }
        let is_complete = known.is_some();
        let text = match (known, &call.command.node) {
            (Some(command), _) => command.as_str().to_owned(),
            (None, Expression::Text(template)) => self.with_names(context, template),
            (None, other) => describe(other),
        };
        let as_root = context.as_root.then(|| text.clone());
        let command = if context.as_root {
            as_root_text(&text)
        } else {
            text
        };
        let input = call.named.iter().find(|(name, _)| name.node == "input");
        let (command, has_input) = match input {
            Some((_, input)) => self.with_input(context, command, input),
            None => (command, true),
        };
        let file = call.named.iter().find(|(name, _)| name.node == "input-file");
        let (file, has_file) = file.map(|(_, file)| self.word(context, file)).unzip();
        PreviewItem::Command {
            command,
            changes: call.acts,
            is_complete: is_complete && has_input && has_file.unwrap_or(true),
            input: file,
            as_root,
        }
    }

    /// A copy, and how a run differs from the command shown. `context` is the place in its verb.
    pub fn copy(&self, context: &BlockContext) -> [PreviewItem; 2] {
        let text =
            "copy; a run also verifies it, replaces files atomically, and restores them if the block fails";
        [
            PreviewItem::Remark {
                text: text.to_owned(),
            },
            self.copy_command(&self.with_user(context, None)),
        ]
    }

    /// The command with which a person would copy.
    fn copy_command(&self, context: &BlockContext) -> PreviewItem {
        let written = |name: &str| {
            let variable = Variable {
                name: Spanned::new(name.to_owned(), Span::default()),
                fields: Vec::new(),
            };
            Spanned::new(Expression::Variable(variable), Span::default())
        };
        let parameter = |name: &str| self.word(context, &written(name));
        let [(mut file, has_file), (mut target, has_target)] = ["file", "target"].map(parameter);
        let own = self.told(context, |evaluator, frame| {
            evaluator.evaluate(frame, &written("file"))
        });
        let own = match own {
            Some(Value::Path(path)) => path.to_string(),
            _ => file.clone(),
        };
        let is_folder = (self.plan.is_folder)(&own);
        // What is in `conf.d/` goes without the name of the folder.
        let name = own.rsplit('/').next().unwrap_or(&own);
        if target.ends_with('/') && !["", ".", ".."].contains(&name) {
            target.push_str(&quote(name));
        }
        let (mut text, all) = match is_folder {
            true => (format!("mkdir -p {target} && tar -xof - -C {target}"), " -R"),
            false => (format!("cat >{target}"), ""),
        };
        for (program, name) in [("chown", "owner"), ("chmod", "mode")] {
            let (value, _) = parameter(name);
            if value != "''" {
                text.push_str(&format!(" && {program}{all} {value} {target}"));
            }
        }
        if is_folder {
            // All of it reads from the pipe.
            text = format!("({text})");
            if !file.ends_with('/') {
                file.push('/');
            }
        }
        PreviewItem::Command {
            as_root: context.as_root.then(|| text.clone()),
            command: if context.as_root {
                as_root_text(&text)
            } else {
                text
            },
            changes: true,
            is_complete: has_file && has_target,
            input: Some(file),
        }
    }

    /// A value as a word of a command, and whether it is known; else its name stands for it.
    fn word(&self, context: &BlockContext, written: &Spanned<Expression>) -> (String, bool) {
        let value = self.told(context, |evaluator, frame| evaluator.evaluate(frame, written));
        match value.filter(|value| value.unsure().is_none()) {
            Some(value) => (command_words(&value), true),
            None => (describe(&written.node), false),
        }
    }

    /// A command that is given its input, and whether that is known; a secret is only named.
    fn with_input(
        &self,
        context: &BlockContext,
        command: String,
        input: &Spanned<Expression>,
    ) -> (String, bool) {
        let known = match self.told(context, |evaluator, frame| evaluator.evaluate(frame, input)) {
            Some(Value::Text(text)) => Some(quote(&text).into_owned()),
            _ => None,
        };
        // A pipe feeds the first of several commands only.
        let command = match command.contains([';', '&', '|', '\n']) && !context.as_root {
            true => format!("sh -c {}", quote(&command)),
            false => command,
        };
        let is_known = known.is_some();
        let text = known.unwrap_or_else(|| format!("\"{}\"", describe(&input.node)));
        (format!("printf %s {text} | {command}"), is_known)
    }

    /// A command with the names of the values that are not known yet.
    pub fn with_names(&self, context: &BlockContext, template: &Template) -> String {
        let part = |part: &Spanned<TemplatePart>| match &part.node {
            TemplatePart::Text(text) => text.clone(),
            TemplatePart::Variable(variable) => {
                let written = Spanned::new(Expression::Variable(variable.clone()), part.span);
                self.word(context, &written).0
            }
        };
        template.parts.iter().map(part).collect()
    }
}
