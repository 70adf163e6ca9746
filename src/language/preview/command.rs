//! Commands as a person would type them.

use super::PreviewItem;
use super::builder::{PreviewBuilder, described, remark};
use crate::check::conventions::PathVerb;
use crate::check::{Origin, VerbDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::evaluate::describe;
use crate::plan::resolve::{Command, Scope};
use crate::syntax::{CommandCall, Expression, Statement, Variable};
use crate::value::{Truth, Value, quote};

impl From<&Command> for PreviewItem {
    fn from(command: &Command) -> PreviewItem {
        item(command, with_sudo(command), true, None)
    }
}

fn with_sudo(command: &Command) -> String {
    match command.as_root {
        true => command.line.with_sudo(command.line.as_str()),
        false => command.line.as_str().to_owned(),
    }
}

fn item(command: &Command, text: String, knows_input: bool, input: Option<String>) -> PreviewItem {
    PreviewItem::Command {
        command: text,
        changes: command.acts,
        is_complete: command.is_complete && knows_input,
        input,
        as_root: command.as_root.then(|| command.line.as_str().to_owned()),
    }
}

/// `$name`
pub(super) fn variable(name: &str) -> Spanned<Expression> {
    let variable = Variable {
        name: Spanned::new(name.to_owned(), Span::default()),
        fields: Vec::new(),
    };
    Spanned::new(Expression::Variable(variable), Span::default())
}

/// The arguments of a `copy`, as words of a command.
pub struct CopyOperands {
    /// That of a folder ends in `/`.
    pub file: String,
    pub target: String,
    owner: String,
    pub mode: String,
    pub is_folder: bool,
}

impl CopyOperands {
    /// What the node runs with the file or the archive as its input. `write_file` serves for a single file.
    pub fn command(&self, write_file: String) -> String {
        let target = &self.target;
        let (mut text, all) = match self.is_folder {
            true => (format!("mkdir -p {target} && tar -xpof - -C {target}"), " -R"),
            false => (write_file, ""),
        };
        for (program, value) in [("chown", &self.owner), ("chmod", &self.mode)] {
            if value != "''" {
                text.push_str(&format!(" && {program}{all} {value} {target}"));
            }
        }
        // All of it reads from the pipe.
        if self.is_folder { format!("({text})") } else { text }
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

    /// What a `copy` is given. `scope` is that of the verb's body, and `word` writes one of its variables.
    pub fn copy_operands(
        &self,
        scope: &Scope,
        mut word: impl FnMut(&Spanned<Expression>) -> String,
    ) -> CopyOperands {
        let [mut file, mut target, owner, mode] =
            ["file", "target", "owner", "mode"].map(|name| word(&variable(name)));
        let own = match self.resolver.value(scope, &variable("file")) {
            Some(Value::Path(path)) => path.to_string(),
            _ => file.clone(),
        };
        let is_folder = self.resolver.plan.files.is_folder(own.as_ref());
        // What is in `conf.d/` goes without the name of the folder.
        let name = own.rsplit('/').next().unwrap_or(&own);
        if target.trim_end_matches('\'').ends_with('/') && !["", ".", ".."].contains(&name) {
            target.push_str(&quote(name));
        }
        if is_folder && !file.ends_with('/') {
            file.push('/');
        }
        CopyOperands {
            file,
            target,
            owner,
            mode,
            is_folder,
        }
    }

    /// A `copy` in short, for a reader, and how a run differs.
    fn copy(&self, scope: &Scope) -> Vec<PreviewItem> {
        let operands = self.copy_operands(scope, |it| self.resolver.word(scope, it).0);
        let [has_file, has_target] = ["file", "target"].map(|it| self.resolver.word(scope, &variable(it)).1);
        let text = operands.command(format!("cat >{}", operands.target));
        let command = Command::new(
            scope,
            self.resolver.stand_in(scope, text, Default::default(), None),
            has_target,
        );
        vec![
            remark(
                "copies the files; a run also verifies them, replaces old files atomically, and restores those if the block fails",
            ),
            item(&command, with_sudo(&command), has_file, Some(operands.file)),
        ]
    }

    /// The commands that a person would type. That for `set-line` is too long to read.
    pub fn path_change(&self, scope: &Scope, path_verb: PathVerb, verb: &VerbDefinition) -> Vec<PreviewItem> {
        match path_verb {
            PathVerb::Copy => self.copy(scope),
            PathVerb::Template => {
                let mut items = vec![remark("renders the template for this node")];
                items.extend(self.copy(scope));
                items
            }
            PathVerb::SetLine => self.set_line(scope),
            _ => self.by_hand(scope, &verb.body),
        }
    }

    fn set_line(&self, scope: &Scope) -> Vec<PreviewItem> {
        let [target, line, pattern] =
            ["target", "line", "replacing"].map(|name| self.resolver.word(scope, &variable(name)).0);
        let place = match pattern.as_str() {
            "''" => "unless it is there".to_owned(),
            pattern => format!("in place of the one that matches {pattern}"),
        };
        vec![described(
            format!("sets the line {line} in {target}, {place}"),
            true,
        )]
    }

    fn by_hand(&self, scope: &Scope, block: &[Spanned<Statement>]) -> Vec<PreviewItem> {
        let items = block.iter().flat_map(|statement| match &statement.node {
            Statement::Command(call) => vec![PreviewItem::from(&self.resolver.command(scope, call))],
            Statement::If {
                condition,
                body,
                otherwise,
            } => {
                let truth = self
                    .resolver
                    .evaluate(scope, |evaluator, frame| evaluator.truth(frame, condition));
                match truth {
                    Ok(Truth::No) => self.by_hand(scope, otherwise.as_deref().unwrap_or_default()),
                    _ => self.by_hand(scope, body),
                }
            }
            _ => Vec::new(),
        });
        items.collect()
    }

    /// A command that is given its input, and whether that is known; a secret is only named.
    fn with_input(&self, scope: &Scope, command: &Command, input: &Spanned<Expression>) -> (String, bool) {
        let known = match self.resolver.value(scope, input) {
            Some(Value::Text(text)) => Some(quote(&text).into_owned()),
            _ => None,
        };
        // A pipe feeds the first of several commands only.
        let command = match command.line.as_str().contains([';', '&', '|', '\n']) && !command.as_root {
            true => format!("sh -c {}", quote(command.line.as_str())),
            false => with_sudo(command),
        };
        let is_known = known.is_some();
        let text = known.unwrap_or_else(|| format!("\"{}\"", describe(&input.node)));
        (format!("printf %s {text} | {command}"), is_known)
    }
}
