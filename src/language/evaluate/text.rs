use std::fmt::Display;

use super::{Context, EvaluateError, ExecutionTarget, Frame, Stop};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::NodeSet;
use crate::syntax::{Expression, Quoting, Template, TemplatePart, Variable};
use crate::value::{CommandKind, CommandLine, Privilege, Secret, Shell, Type, Value};

impl Context<'_> {
    /// The text of a template, its values put in as they print.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`]; an unknown value prints as such.
    pub fn text(&self, frame: &Frame, template: &Template) -> Result<String, Stop> {
        let mut text = String::new();
        for part in &template.parts {
            match &part.node {
                TemplatePart::Text(piece) => text.push_str(piece),
                TemplatePart::Variable(variable) => {
                    text.push_str(&self.part_value(frame, template, variable, part.span)?.to_string());
                }
            }
        }
        Ok(text)
    }

    /// The same, with `<unknown>` where a value is not known: what a dry run shows.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub fn text_with_gaps(&self, frame: &Frame, template: &Template) -> Result<String, Stop> {
        let mut text = String::new();
        for part in &template.parts {
            match &part.node {
                TemplatePart::Text(piece) => text.push_str(piece),
                TemplatePart::Variable(variable) => {
                    let value = self.part_value(frame, template, variable, part.span)?;
                    text.push_str(
                        &value
                            .unsure()
                            .map_or_else(|| command_words(&value), |_| "<unknown>".to_owned()),
                    );
                }
            }
        }
        Ok(text)
    }

    /// The same as a value: what holds an unknown value is unknown as a whole.
    pub(super) fn text_value(&self, frame: &Frame, template: &Template) -> Result<Value, Stop> {
        let mut has_secret = false;
        for (index, part) in template.parts.iter().enumerate() {
            let TemplatePart::Variable(variable) = &part.node else {
                continue;
            };
            let value = self.part_value(frame, template, variable, part.span)?;
            if let Some(why) = value.unsure() {
                return Ok(Value::Unknown(why));
            }
            let is_in_word =
                template.parts.len() > 1 && !template.with_placeholder("x").contains(char::is_whitespace);
            let needs_words = is_in_word || template.has_dot_after(index);
            if needs_words && matches!(value, Value::Row(_) | Value::Table(_)) {
                return Ok(Value::unknown(not_words(&variable.full_name())));
            }
            if let Value::Secret(_) = &value {
                has_secret = true;
            } else if let Some(placement) = self.program.placements.get(&part.span)
                && let Err(why) = placement.words(&value, &variable.full_name())
            {
                return Ok(Value::unknown(why));
            }
        }
        if has_secret {
            return self.secret_value(frame, template);
        }
        self.text(frame, template).map(Value::text)
    }

    /// The value of a part. JSON has its own words for yes and no, and no reader of it takes quorate's.
    fn part_value(
        &self,
        frame: &Frame,
        template: &Template,
        variable: &Variable,
        at: Span,
    ) -> Result<Value, Stop> {
        let value = self.variable(frame, variable, at)?;
        if matches!(value, Value::List(_)) && template.follows_colon(at) && template.is_json_value(at) {
            return Ok(Value::unknown(format!(
                "`${name}` is a list, and would lose its brackets in this JSON; name its items with `join \
                 \", \"`, and write the brackets",
                name = variable.full_name()
            )));
        }
        let truth = match &value {
            Value::Bool(holds) => Some(*holds),
            // An inventory's `true` is the text `yes`.
            Value::Text(text) if ["yes", "no"].contains(&&**text) => Some(&**text == "yes"),
            Value::Truth(truth) => truth.known(),
            _ => None,
        };
        Ok(match truth {
            Some(holds) if template.is_json_value(at) => Value::text(holds.to_string()),
            _ => value,
        })
    }

    /// A text with a secret in it is a secret as a whole.
    fn secret_value(&self, frame: &Frame, template: &Template) -> Result<Value, Stop> {
        let mut text = String::new();
        for part in &template.parts {
            match &part.node {
                TemplatePart::Text(piece) => text.push_str(piece),
                TemplatePart::Variable(variable) => {
                    match self.part_value(frame, template, variable, part.span)? {
                        Value::Secret(secret) => text.push_str(secret.reveal()),
                        value => text.push_str(&value.to_string()),
                    }
                }
            }
        }
        Ok(Value::Secret(Secret::new(text)))
    }

    /// What is said to a person: in a text, a value that is unknown is shown as such.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub fn message(&self, frame: &Frame, written: &Spanned<Expression>) -> Result<String, Stop> {
        self.said(frame, written).map(|value| value.to_string())
    }

    /// The same before it is printed.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub fn said(&self, frame: &Frame, written: &Spanned<Expression>) -> Result<Value, Stop> {
        match &written.node {
            Expression::Text(template) => self.text(frame, template).map(Value::text),
            Expression::Group(inner) => self.said(frame, inner),
            _ => self.evaluate(frame, written),
        }
    }

    /// The command of a command text: each value is exactly one quoted word, a list several.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`]; also when a value is unknown or a secret.
    pub fn command_line(&self, frame: &Frame, template: &Template) -> Result<CommandLine, Stop> {
        let (mut text, mut secrets, mut has_given_command) = (String::new(), Vec::new(), false);
        for part in &template.parts {
            let variable = match &part.node {
                TemplatePart::Text(piece) => {
                    text.push_str(piece);
                    continue;
                }
                TemplatePart::Variable(variable) => variable,
            };
            let (name, at) = (&variable.name.node, part.span);
            let (value, placement) = (
                self.part_value(frame, template, variable, at)?,
                self.program.placements.get(&at),
            );
            if let (Value::Secret(secret), Some(placement)) = (&value, placement) {
                let name = format!("secret_{}", name.replace('-', "_"));
                let word = format!("\"${name}\"");
                text += &placement
                    .quotes
                    .map_or(word.clone(), |quotes| quotes.around(&word));
                secrets.push((name, secret.clone()));
                continue;
            }
            let value = self.wholly_known(value, name, at)?;
            let refuse = |why| Stop::from(EvaluateError::Said { why, at });
            let words = match placement {
                Some(placement) => placement.words(&value, &variable.full_name()).map_err(refuse)?,
                None => command_words(&value),
            };
            if matches!(value, Value::Row(_) | Value::Table(_)) {
                return Err(refuse(not_words(name)));
            }
            if words.contains([char::REPLACEMENT_CHARACTER, '\0']) && !self.program.origin(at).is_standard() {
                return Err(refuse(crate::messages::not_unicode(name)));
            }
            has_given_command |= matches!(value, Value::Command(_)) && frame.scope.get(name).is_some();
            text.push_str(&words);
        }
        // An empty list leaves the blank that stood before it.
        let trimmed = if template.quoting == Quoting::Single {
            text.as_str()
        } else {
            text.trim()
        };
        let at = template.parts.first().map(|part| part.span).unwrap_or_default();
        let mut command = match self.program.origin(at).is_standard() && !has_given_command {
            true => CommandLine::from_quoted(trimmed),
            false => self.own_command(trimmed),
        };
        if self.program.declared_at(at).is_some() {
            command.kind = CommandKind::DeclaredHealth;
        } else if trimmed.starts_with("systemctl is-active ") {
            command.kind = CommandKind::Health;
        }
        command.has_given_command = has_given_command;
        command.secrets = secrets;
        Ok(command.with_privilege(self.privilege(frame, at, Some(template))))
    }

    /// A command of the user's, with the checks that it gets on a host.
    pub(crate) fn own_command(&self, text: &str) -> CommandLine {
        let mut command = CommandLine::from_quoted(text);
        command.shell = if self.inventory.installation.has_unchecked_commands {
            Shell::Bash
        } else {
            Shell::Checked
        };
        command
    }

    /// Exempts a command from running as root if it has `as-root=no`. With `yes`, as in `restart UNIT`, it stays root
    /// in a block `as postgres`.
    pub fn apply_as_root(
        &self,
        frame: &Frame,
        command: CommandLine,
        named: &[(Spanned<String>, Spanned<Expression>)],
    ) -> Result<CommandLine, Stop> {
        Ok(match self.named(frame, named, "as-root", &Type::Bool)? {
            Some(Value::Bool(false)) => command.with_privilege(Privilege::Exempt),
            Some(_) => {
                let mut command = command;
                command.user = None;
                command
            }
            None => command,
        })
    }

    /// Whether the inventory makes a command run as root. Runs and plans both decide by this.
    pub fn privilege(&self, frame: &Frame, at: Span, template: Option<&Template>) -> Privilege {
        let installation = &self.inventory.installation;
        if !installation.uses_root() {
            return Privilege::Login;
        }
        let covers = |nodes: &NodeSet| match &frame.place {
            ExecutionTarget::Node(node) => nodes.contains(node),
            ExecutionTarget::Local => false,
            // A plan shows a command whose node only the run will know.
            ExecutionTarget::Nowhere => !nodes.is_empty(),
        };
        let module = &*frame.module;
        if covers(&installation.root) {
            return match self.program.is_users_text(at) {
                true => Privilege::Root,
                false => Privilege::RootWherePermitted,
            };
        }
        let is_of_module = template.is_some_and(|template| self.program.is_module_command(module, template));
        match is_of_module && covers(&installation.root_for_modules) {
            true => Privilege::RootWherePermitted,
            false => Privilege::Login,
        }
    }
}

/// A value as words of a command, quoted; a list is several words.
pub fn command_words(value: &Value) -> String {
    value.command_words()
}

fn not_words(name: &dyn Display) -> String {
    format!("`${name}` is a row or a table, and no text; name one of its fields inside the braces")
}
