use super::doubts::{unless_padded, warn};
use super::{Context, EvaluateError, ExecutionTarget, Frame, Stop};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::NodeSet;
use crate::shell::{checked_text, has_lossy_pipe};
use crate::syntax::{Expression, Quoting, Template, TemplatePart, Variable};
use crate::value::{CommandKind, CommandLine, Echo, Privilege, Secret, StatusChecks, Type, Value};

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
    pub(crate) fn text_with_gaps(&self, frame: &Frame, template: &Template) -> Result<String, Stop> {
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
            let needs_words = template.has_dot_after(index) || self.program.rowless.contains(&part.span);
            if needs_words && matches!(value, Value::Row(_) | Value::Table(_)) {
                return Ok(Value::unknown(crate::messages::not_words(&variable.full_name())));
            }
            if let Value::Secret(secret) = &value {
                if let Some(placement) = self.program.placements.get(&part.span)
                    && let Some(doubt) = placement.doubt(&Value::text(secret.reveal()), &variable.full_name())
                {
                    warn(self, doubt);
                }
                has_secret = true;
                continue;
            }
            if let Some(placement) = self.program.placements.get(&part.span)
                && let Err(why) = placement
                    .beside(self.neighbours(frame, template, part.span)?)
                    .words(&value, &variable.full_name())
            {
                return Ok(Value::unknown(why));
            }
            if let Some(placement) = self.program.placements.get(&part.span).filter(|it| it.is_in_line)
                && let Some(doubt) = placement.doubt(&value, &variable.full_name())
            {
                warn(self, doubt);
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
        if matches!(value, Value::Command(_))
            && self
                .program
                .placements
                .get(&at)
                .is_some_and(|it| it.is_input_program)
        {
            let mut command = self.own_command(&value.to_string());
            command.status_checks = StatusChecks::None;
            return Ok(Value::text(checked_text(&command, command.as_str())));
        }
        if matches!(value, Value::List(_))
            && self.program.takes_no_list(template, variable, at)
            && template.is_json_value(at)
        {
            return Ok(Value::unknown(crate::messages::list_without_brackets(
                &variable.full_name(),
            )));
        }
        if let Some(placement) = self.program.placements.get(&at)
            && let Some(word) = &placement.compared_word
            && !template.is_json_value(at)
        {
            return Ok(unless_padded(value, word));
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

    /// The texts of the values right before and after a part; empty where there is none.
    fn neighbours(&self, frame: &Frame, template: &Template, at: Span) -> Result<[String; 2], Stop> {
        let [before, after] = template.values_beside(at).map(|variable| match variable {
            Some(variable) => self.variable(frame, variable, at).map(|it| it.to_string()),
            None => Ok(String::new()),
        });
        Ok([before?, after?])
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
        match &written.node {
            Expression::Text(template) => self.text(frame, template),
            Expression::Group(inner) => self.message(frame, inner),
            _ => self.evaluate(frame, written).map(|value| value.to_string()),
        }
    }

    /// The command of a command text: each value is exactly one quoted word, a list several.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`]; also when a value is unknown or a secret.
    pub(crate) fn command_line(&self, frame: &Frame, template: &Template) -> Result<CommandLine, Stop> {
        let (mut text, mut has_given_pipe, mut has_given_command) = (String::new(), false, false);
        let mut echo = Echo::Own;
        for part in &template.parts {
            match &part.node {
                TemplatePart::Text(piece) => text.push_str(piece),
                TemplatePart::Variable(variable) => {
                    let value = self.wholly_known(
                        self.part_value(frame, template, variable, part.span)?,
                        &variable.name.node,
                        part.span,
                    )?;
                    let placement = self.program.placements.get(&part.span);
                    let words = match placement {
                        Some(placement) => placement
                            .beside(self.neighbours(frame, template, part.span)?)
                            .words(&value, &variable.full_name())
                            .map_err(|why| EvaluateError::Said { why, at: part.span })?,
                        None => command_words(&value),
                    };
                    if matches!(value, Value::Row(_) | Value::Table(_)) {
                        let why = crate::messages::not_words(&variable.name.node);
                        return Err(EvaluateError::Said { why, at: part.span }.into());
                    }
                    if words.contains([char::REPLACEMENT_CHARACTER, '\0'])
                        && !self.program.origin(part.span).is_standard()
                    {
                        let why = crate::messages::not_unicode(&variable.name.node);
                        return Err(EvaluateError::Said { why, at: part.span }.into());
                    }
                    if let Some(placement) = placement
                        && (words.starts_with('-') || value.to_string().contains('\\'))
                    {
                        echo = echo.max(placement.echo);
                    }
                    if let Some(doubt) = placement.and_then(|it| it.doubt(&value, &variable.full_name())) {
                        warn(self, doubt);
                    }
                    has_given_command |=
                        matches!(value, Value::Command(_)) && frame.scope.get(&variable.name.node).is_some();
                    has_given_pipe |= matches!(value, Value::Command(_)) && self.checks_pipes(&words);
                    text.push_str(&words);
                }
            }
        }
        // An empty list leaves the blank that stood before it.
        let trimmed = if template.quoting == Quoting::Single {
            text.as_str()
        } else {
            text.trim()
        };
        let at = template.parts.first().map(|part| part.span).unwrap_or_default();
        let mut command = match self.program.origin(at).is_standard() {
            true => CommandLine::from_quoted(trimmed),
            false => self.own_command(trimmed),
        };
        if self.program.declared_at(at).is_some() || trimmed.starts_with("systemctl is-active ") {
            command.kind = CommandKind::Health;
        }
        command.has_given_command = has_given_command;
        command.checks_pipes |= has_given_pipe;
        if !self.inventory.is_simulated {
            command.echo = echo;
        }
        command.may_need_bash |= has_given_command && !self.inventory.is_simulated;
        Ok(command.with_privilege(self.privilege(frame, at, Some(template))))
    }

    /// A command of the user's, with the checks that it gets on a host.
    pub(crate) fn own_command(&self, text: &str) -> CommandLine {
        let mut command = CommandLine::from_quoted(text);
        command.checks_pipes = self.checks_pipes(text);
        // A simulated host reads a command itself, and has every program.
        if !self.inventory.is_simulated {
            command.may_need_bash = true;
            if !self.inventory.installation.has_plain_pipes {
                command.status_checks = StatusChecks::Question;
            }
        }
        command
    }

    fn checks_pipes(&self, text: &str) -> bool {
        !self.inventory.installation.has_plain_pipes && has_lossy_pipe(text)
    }

    /// Exempts a command from running as root if it has `as-root=no`.
    pub(crate) fn apply_as_root(
        &self,
        frame: &Frame,
        command: CommandLine,
        named: &[(Spanned<String>, Spanned<Expression>)],
    ) -> Result<CommandLine, Stop> {
        Ok(match self.named(frame, named, "as-root", &Type::Bool)? {
            Some(Value::Bool(false)) => command.with_privilege(Privilege::Exempt),
            _ => command,
        })
    }

    /// Whether the inventory makes a command run as root. Runs and plans both decide by this.
    pub(crate) fn privilege(&self, frame: &Frame, at: Span, template: Option<&Template>) -> Privilege {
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
