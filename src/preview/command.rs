//! Commands as a person would type them.

use super::PreviewItem;
use super::builder::{PreviewBuilder, described, remark};
use crate::check::Origin;
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::describe;
use crate::plan::resolve::{Command, Scope};
use crate::shell::as_typed;
use crate::syntax::{CommandCall, Expression, Variable};
use crate::value::{Value, as_root_text, quote};

impl From<&Command> for PreviewItem {
    fn from(command: &Command) -> PreviewItem {
        item(command, with_sudo(command), true, None)
    }
}

fn with_sudo(command: &Command) -> String {
    match command.as_root {
        true => as_root_text(&as_typed(&command.line)),
        false => as_typed(&command.line),
    }
}

fn item(command: &Command, text: String, knows_input: bool, input: Option<String>) -> PreviewItem {
    PreviewItem::Command {
        command: text,
        changes: command.acts,
        is_complete: command.is_complete && knows_input,
        input,
        as_root: command.as_root.then(|| as_typed(&command.line)),
    }
}

impl PreviewBuilder<'_> {
    pub fn command(&self, scope: &Scope, command: &Command, call: &CommandCall) -> PreviewItem {
        if self.resolver.plan.program.origin(call.command.span) == Origin::PACKAGES {
            return described(command.line.to_string(), command.acts);
        }
        let named = |wanted: &str| call.named.iter().find(|(name, _)| name.node == wanted);
        let (text, has_input) = match named("input") {
            Some((_, input)) => self.with_input(scope, command, input),
            None => (with_sudo(command), true),
        };
        let file = named("input-file").map(|(_, file)| self.resolver.word(scope, file));
        let (file, has_file) = file.unzip();
        item(command, text, has_input && has_file.unwrap_or(true), file)
    }

    /// The command with which a person would copy, and how a run differs. `scope` is that of the verb's body.
    pub fn copy(&self, scope: &Scope) -> Vec<PreviewItem> {
        let written = |name: &str| {
            let variable = Variable {
                name: Spanned::new(name.to_owned(), Span::default()),
                fields: Vec::new(),
            };
            Spanned::new(Expression::Variable(variable), Span::default())
        };
        let parameter = |name: &str| self.resolver.word(scope, &written(name));
        let [(mut file, has_file), (mut target, has_target)] = ["file", "target"].map(parameter);
        let own = match self.resolver.value(scope, &written("file")) {
            Some(Value::Path(path)) => path.to_string(),
            _ => file.clone(),
        };
        let is_folder = (self.resolver.plan.is_folder)(&own);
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
        let command = Command::new(
            scope,
            self.resolver.stand_in(scope, text, Default::default(), None),
            has_target,
        );
        vec![
            remark(
                "copies the files; a run also verifies them, replaces old files atomically, and restores those if the block fails",
            ),
            item(&command, with_sudo(&command), has_file, Some(file)),
        ]
    }

    /// A command that is given its input, and whether that is known; a secret is only named.
    fn with_input(&self, scope: &Scope, command: &Command, input: &Spanned<Expression>) -> (String, bool) {
        let known = match self.resolver.value(scope, input) {
            Some(Value::Text(text)) => Some(quote(&text).into_owned()),
            _ => None,
        };
        // A pipe feeds the first of several commands only.
        let command = match command.line.as_str().contains([';', '&', '|', '\n']) && !command.as_root {
            true => format!("sh -c {}", quote(&as_typed(&command.line))),
            false => with_sudo(command),
        };
        let is_known = known.is_some();
        let text = known.unwrap_or_else(|| format!("\"{}\"", describe(&input.node)));
        (format!("printf %s {text} | {command}"), is_known)
    }
}
