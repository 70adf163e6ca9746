use std::fmt::Display;
use std::sync::Arc;

use super::{Context, EvaluateError, ExecutionTarget, Frame, Stop, describe};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{MASK, NodeName, plain_name};
use crate::messages;
use crate::syntax::{ArithmeticOperator, Block, Expression, SimpleWord, Statement, Template, Variable};
use crate::value::{Column, CommandLine, CommandText, Piece, Row, Type, Value};

impl Context<'_> {
    /// The value of an expression.
    ///
    /// # Errors
    ///
    /// [`Stop::Need`] when probes must be answered first; [`Stop::Fail`] when it has no value.
    pub fn evaluate(&self, frame: &Frame, written: &Spanned<Expression>) -> Result<Value, Stop> {
        let value = self.evaluate_form(frame, written)?;
        Ok(self.unless_map(value, written.span))
    }

    /// The value, or unknown if a list is expected here, and it is an object without any field that an item must have.
    pub(super) fn unless_map(&self, value: Value, at: Span) -> Value {
        if let Value::Row(row) = &value
            && let Some(fields) = self.program.item_fields.get(&at)
            && fields.iter().all(|it| row.find(it).is_none())
        {
            return Value::unknown(
                "this is one JSON object, not a list; pipe the command through `jq '[.[]]'` for a list of \
                 its values, or `jq '[.]'` for one of itself",
            );
        }
        value
    }

    fn evaluate_form(&self, frame: &Frame, written: &Spanned<Expression>) -> Result<Value, Stop> {
        let at = written.span;
        Ok(match &written.node {
            Expression::Literal(literal) => literal.value(),
            Expression::Text(template) => self.text_value(frame, template)?,
            Expression::Word(word) => Value::text(word.as_str()),
            Expression::Regex(text) => Value::Regex(text.as_str().into()),
            Expression::Name(name) => self.name(frame, name, at)?,
            Expression::Variable(variable) => self.variable(frame, variable, at)?,
            Expression::Call { name, arguments } => {
                let fact = self.program.fact(&frame.module, &name.node);
                let mut values = Vec::new();
                for (index, argument) in arguments.iter().enumerate() {
                    values.push(match fact.is_some_and(|it| it.takes_command(index)) {
                        true => self.evaluate_loosely(frame, argument, &Type::Command)?,
                        false => self.evaluate(frame, argument)?,
                    });
                }
                self.fact(frame, &name.node, values, name.span)?
            }
            Expression::List(items) if let Some(numbers) = crate::syntax::listed_numbers(items) => {
                Value::list(numbers)
            }
            Expression::List(items) => {
                let values: Result<Vec<Value>, Stop> =
                    items.iter().map(|item| self.evaluate(frame, item)).collect();
                Value::list(values?)
            }
            Expression::Row(cells) => self.row(frame, cells)?,
            Expression::Folded(text) => Value::Nodes(self.folded(text, at)?),
            Expression::Negative(inner) => {
                let value = self.evaluate(frame, inner)?;
                // The sign is a part of how `-0.50` and `-5%` are written.
                if let (Expression::Literal(_), kind @ (Type::Number | Type::Percent)) =
                    (&inner.node, value.kind())
                {
                    return self.coerce(Value::text(format!("-{value}")), &kind, at);
                }
                self.arithmetic(Value::Int(0), ArithmeticOperator::Subtract, value, at)?
            }
            Expression::Arithmetic {
                left,
                operator,
                right,
            } => {
                let (one, two) = (self.evaluate(frame, left)?, self.evaluate(frame, right)?);
                self.arithmetic(one, operator.node, self.unless_empty(two, right.span), at)?
            }
            Expression::Group(inner) => self.evaluate(frame, inner)?,
            Expression::Pipeline { source, filters } => {
                let value = self.evaluate(frame, source)?;
                match (self.pipe(frame, value, filters), &source.node) {
                    (Err(Stop::Fail(error)), Expression::Command(call)) if !call.acts => {
                        return Err(self.with_cause(frame, call, *error, at));
                    }
                    (result, _) => result?,
                }
            }
            Expression::On(on) => self.probe_on(frame, on, at)?,
            Expression::Locally(body) => {
                let mut inner = frame.clone();
                inner.place = ExecutionTarget::Local;
                self.body(&inner, body)?
            }
            Expression::Command(call) => self.probe(frame, call, at)?,
            // A guard may use the value later.
            Expression::Not(_)
            | Expression::Compare { .. }
            | Expression::And(..)
            | Expression::Or(..)
            | Expression::Quantified { .. }
            | Expression::Holds(_)
            | Expression::Succeeds(_) => {
                Value::Truth(self.truth_at(frame, written, super::Polarity::VERDICT)?)
            }
        })
    }

    /// The value that a body of `let`s, probes and one last value gives.
    pub(super) fn body(&self, frame: &Frame, body: &Block) -> Result<Value, Stop> {
        let mut frame = frame.clone();
        let mut last = Value::text("");
        for statement in body {
            match &statement.node {
                Statement::Let { name, value } => {
                    let value = self.evaluate(&frame, value)?;
                    frame = frame.with(&name.node, value);
                }
                Statement::Value(value) => last = self.evaluate(&frame, value)?,
                Statement::Command(call) => last = self.probe(&frame, call, statement.span)?,
                Statement::On(on) => last = self.probe_on(&frame, on, statement.span)?,
                Statement::If {
                    condition,
                    body,
                    otherwise,
                } => {
                    let chosen = self.sure(&frame, condition, "this condition")?;
                    last = match (chosen, otherwise) {
                        (true, _) => self.body(&frame, body)?,
                        (false, Some(otherwise)) => self.body(&frame, otherwise)?,
                        (false, None) => last,
                    };
                }
                Statement::Simple(SimpleWord::Fail, said) => {
                    let why = self.message(&frame, said)?;
                    return Err(EvaluateError::Said {
                        why,
                        at: statement.span,
                    }
                    .into());
                }
                _ => {
                    let what =
                        "the body of a fact may contain only `let`, `if`, `probe`, `on`, `fail` and a value"
                            .to_owned();
                    return Err(EvaluateError::Arguments {
                        what,
                        at: statement.span,
                    }
                    .into());
                }
            }
        }
        Ok(last)
    }

    /// A value that must be known.
    ///
    /// # Errors
    ///
    /// [`EvaluateError::Unknown`] when it is not.
    pub fn known(&self, value: Value, what: &str, at: Span) -> Result<Value, Stop> {
        match value {
            Value::Unknown(why) => Err(unknown(what, &why, at)),
            value => Ok(value),
        }
    }

    /// A value that must be known with all that is in it: what a command is made of.
    ///
    /// # Errors
    ///
    /// [`EvaluateError::Unknown`] when anything in it is not.
    pub fn wholly_known(&self, value: Value, what: &str, at: Span) -> Result<Value, Stop> {
        match value.unsure() {
            Some(why) => Err(unknown(what, &why, at)),
            None => Ok(value),
        }
    }

    /// A value of a certain type, read from text where it is a text; it must be known. It has no spelling.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`]; also when it is unknown or of another type.
    pub fn evaluate_as(
        &self,
        frame: &Frame,
        written: &Spanned<Expression>,
        wanted: &Type,
    ) -> Result<Value, Stop> {
        match self.evaluate_for(frame, written, wanted)? {
            Value::Unknown(why) => Err(unknown(&describe(&written.node), &why, written.span)),
            value => Ok(value.plain().clone()),
        }
    }

    pub(super) fn name(&self, frame: &Frame, name: &str, at: Span) -> Result<Value, Stop> {
        if let Some(cell) = frame.row.as_ref().and_then(|row| row.get(name)) {
            return Ok(cell.clone());
        }
        if let Some(node) = frame
            .subject
            .as_ref()
            .and_then(|node| self.inventory.node(node.as_str()))
        {
            if name == "name" {
                return Ok(Value::Node(node.name.clone()));
            }
            if let Some(text) = self.inventory.variable(&node.name, name) {
                return Ok(Value::text(text));
            }
        }
        if self.program.names_fact(&frame.module, name, frame.row.is_some()) {
            return self.fact(frame, name, Vec::new(), at);
        }
        if let Some(nodes) = self
            .groups
            .of(self.inventory, self.program.group(&frame.module, name))
        {
            return Ok(Value::Nodes(nodes.clone()));
        }
        if let Some(node) = self.inventory.find(name) {
            return Ok(Value::Node(node));
        }
        if self.program.service(&frame.module, name).is_some() {
            return Ok(Value::Service(name.into()));
        }
        if name == "it"
            && let Some(item) = frame.scope.get(name)
        {
            return Ok(item.clone());
        }
        // Last, so that a column `web` does not capture a group `Web`.
        if let Some(cell) = frame.row.as_ref().and_then(|row| row.find(name)) {
            return Ok(cell.clone());
        }
        if frame.subject.is_some() && self.inventory.variable_names().any(|known| known == name) {
            return Ok(Value::unknown(no_node_variable(&"this node", &name)));
        }
        Err(EvaluateError::NoSuchName {
            kind: "column, fact, group or node".into(),
            name: name.to_owned(),
            at,
        }
        .into())
    }

    pub(super) fn variable(&self, frame: &Frame, variable: &Variable, at: Span) -> Result<Value, Stop> {
        let name = variable.name.node.as_str();
        let mut value = match frame.scope.find(name) {
            Some(Some(value)) => value.clone(),
            Some(None) => return Err(unknown(name, "it is known only at run time", at)),
            None => self.outer_variable(frame, name, at)?,
        };
        for field in &variable.fields {
            value = self.field(value, &field.node, field.span)?;
        }
        if let (Some(kind), Value::Text(text)) =
            (self.program.typed_variables.get(&variable.name.span), &value)
            && let Ok(typed) = Value::read(text, kind, &|_| None)
        {
            return Ok(typed);
        }
        let value = self.unless_empty(value, variable.name.span);
        if matches!(&value, Value::Text(text) | Value::Path(text) if text.contains('\n'))
            && self.program.one_line.contains(&variable.name.span)
        {
            return Ok(Value::unknown(messages::lines_as_one_word(&name)));
        }
        Ok(value)
    }

    /// The value, or unknown if it is empty at a place where that would mean something else.
    pub(super) fn unless_empty(&self, value: Value, at: Span) -> Value {
        let Some((meaning, name)) = self.program.nonempty.get(&at) else {
            return value;
        };
        let is_empty = match &value {
            Value::Text(text) | Value::Path(text) => text.trim().is_empty(),
            Value::List(items) if items.is_empty() => meaning.covers_lists(),
            Value::List(items) => items
                .iter()
                .all(|it| matches!(it, Value::Text(text) if text.is_empty())),
            Value::Nodes(nodes) => nodes.is_empty() && meaning.covers_lists(),
            _ => false,
        };
        if is_empty {
            return Value::unknown(meaning.describe(name));
        }
        value
    }

    fn outer_variable(&self, frame: &Frame, name: &str, at: Span) -> Result<Value, Stop> {
        match name {
            "node" => {
                let node = frame.place.node().ok_or(EvaluateError::NeedsNode {
                    what: "`$node`".into(),
                    at,
                })?;
                return Ok(Value::Node(node.clone()));
            }
            "cluster" => return Ok(Value::text(self.inventory.name.as_str())),
            _ => {}
        }
        if let Some(setting) = self.program.setting(&frame.module, name, self.inventory) {
            let value = setting.value(frame.place.node(), self.inventory).cloned();
            return value.ok_or_else(|| {
                EvaluateError::NeedsNode {
                    what: format!("`${name}`"),
                    at,
                }
                .into()
            });
        }
        if let Some(constant) = self.program.constant(&frame.module, name) {
            return self.evaluate(
                &Frame::fresh(&constant.module, ExecutionTarget::Nowhere),
                &constant.value,
            );
        }
        if let Some(node) = frame.place.node().filter(|_| self.inventory.is_overridden(name)) {
            return self.field(Value::Node(node.clone()), name, at);
        }
        if let Some(text) = self.inventory.variables.get(name) {
            return Ok(self
                .unknown_secret(None, name)
                .unwrap_or_else(|| Value::text(text.as_str())));
        }
        Err(EvaluateError::NoSuchName {
            kind: "variable".into(),
            name: format!("${name}"),
            at,
        }
        .into())
    }

    /// The value of a variable that this command has not read. A simulation has to go on with something.
    fn unknown_secret(&self, node: Option<&NodeName>, name: &str) -> Option<Value> {
        let what = self.inventory.unknown(node, name)?;
        Some(if self.inventory.is_simulated {
            Value::text(MASK)
        } else {
            Value::unknown(format!("`{name}` is {what}"))
        })
    }

    fn field(&self, value: Value, field: &str, at: Span) -> Result<Value, Stop> {
        match value {
            Value::Row(row) => row.find(plain_name(field)).cloned().ok_or_else(|| {
                EvaluateError::NoSuchName {
                    kind: "column".into(),
                    name: field.to_owned(),
                    at,
                }
                .into()
            }),
            Value::Node(node) => match self.inventory.variable(&node, field) {
                Some(text) => Ok(Value::text(text)),
                None if field == "name" => Ok(Value::text(node.as_str())),
                None if field != "address"
                    && let Some(unknown) = self.unknown_secret(Some(&node), field) =>
                {
                    Ok(unknown)
                }
                None if self.inventory.variables.contains_key(field) => {
                    Ok(Value::text(self.inventory.variables[field].as_str()))
                }
                None if field == "address" => Ok(Value::text(self.inventory.address(&node))),
                None => Ok(Value::unknown(no_node_variable(&node, &plain_name(field)))),
            },
            Value::Unknown(why) => Ok(Value::Unknown(why)),
            other => Err(EvaluateError::WrongKind {
                found: other.to_string(),
                wanted: "a row or a node".into(),
                at,
            }
            .into()),
        }
    }

    fn row(&self, frame: &Frame, cells: &[(Spanned<String>, Spanned<Expression>)]) -> Result<Value, Stop> {
        let mut columns = Vec::new();
        let mut values = Vec::new();
        for (name, cell) in cells {
            let value = self.evaluate(frame, cell)?;
            columns.push(Column::new(name.node.as_str(), value.kind()));
            values.push(value);
        }
        Ok(Value::Row(Arc::new(Row {
            columns: Arc::new(columns),
            cells: values,
        })))
    }

    /// The command that a written command means: a command text, or a value of type `command`.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub fn command(&self, frame: &Frame, written: &Spanned<Expression>) -> Result<CommandLine, Stop> {
        let mut command = self.written_command(frame, written)?;
        command.is_own = !self.program.origin(written.span).is_standard()
            || self.program.asks_about_application(written.span);
        if frame.place != ExecutionTarget::Local && self.program.is_users_text(written.span) {
            command.user.clone_from(&frame.user);
        }
        Ok(command)
    }

    fn written_command(&self, frame: &Frame, written: &Spanned<Expression>) -> Result<CommandLine, Stop> {
        match &written.node {
            Expression::Text(template) => self.command_line(frame, template),
            Expression::Group(inner) => self.command(frame, inner),
            _ => match self.evaluate(frame, written)? {
                given @ Value::Command(_) => {
                    let mut command = self.own_command(&given.to_string());
                    command.has_given_command = true;
                    Ok(command.with_privilege(self.privilege(frame, written.span, None)))
                }
                Value::Unknown(why) => {
                    let what = "the command".to_owned();
                    Err(EvaluateError::Unknown {
                        what,
                        why: why.to_string(),
                        at: written.span,
                    }
                    .into())
                }
                Value::Text(text) if matches!(written.node, Expression::Word(_)) => {
                    Ok(CommandLine::from_quoted(text))
                }
                other => Err(EvaluateError::WrongKind {
                    found: other.to_string(),
                    wanted: "a command; declare it `command`, not `string`".into(),
                    at: written.span,
                }
                .into()),
            },
        }
    }

    /// A command text as a value: its values are put in where it is written.
    pub(super) fn command_value(&self, frame: &Frame, template: &Template) -> Result<Value, Stop> {
        let line = self.command_line(frame, template)?;
        Ok(Value::Command(Arc::new(CommandText {
            pieces: vec![Piece::Text(line.as_str().to_owned())],
        })))
    }
}

fn unknown(what: &str, why: &str, at: Span) -> Stop {
    EvaluateError::Unknown {
        what: format!("`{what}`"),
        why: why.to_owned(),
        at,
    }
    .into()
}

fn no_node_variable(node: &dyn Display, name: &dyn Display) -> String {
    format!("{node} has no `{name}` in the inventory")
}
