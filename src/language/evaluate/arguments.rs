use super::{Context, EvaluateError, Frame, Stop};
use crate::check::{ParameterDefinition, named_argument};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::NodeSet;
use crate::syntax::{Arguments, Expression};
use crate::value::{Secret, Type, Value};

/// Parameters with their values, in the parameters' order.
pub type Bound = Vec<(String, Value)>;

impl Context<'_> {
    /// Gives each parameter its argument or default. A list among the words is several of them.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`]; also when one is missing or does not fit.
    pub fn bind(
        &self,
        frame: &Frame,
        parameters: &[ParameterDefinition],
        arguments: &Arguments,
        at: Span,
    ) -> Result<Bound, Stop> {
        self.bind_in_module(frame, "", parameters, arguments, at)
    }

    /// The same for a definition of this module, whose names its defaults see.
    pub fn bind_in_module(
        &self,
        frame: &Frame,
        module: &str,
        parameters: &[ParameterDefinition],
        arguments: &Arguments,
        at: Span,
    ) -> Result<Bound, Stop> {
        let callee = &Frame::fresh(module, frame.place.clone());
        let mut bound: Bound = Vec::new();
        let mut words = arguments.positional.iter();
        for parameter in parameters {
            let given = arguments
                .named
                .iter()
                .find(|(name, _)| name.node == parameter.name);
            let value = if let Some((_, written)) = given {
                let written = named_argument(&parameter.name, written, self.inventory);
                Some(self.evaluate_for(frame, &written, &parameter.kind)?)
            } else if parameter.is_rest {
                let rest: Vec<&Spanned<Expression>> = words.by_ref().collect();
                (!rest.is_empty())
                    .then(|| self.rest(frame, &rest, &parameter.kind))
                    .transpose()?
            } else {
                words
                    .next()
                    .map(|written| self.evaluate_for(frame, written, &parameter.kind))
                    .transpose()?
            };
            bound.push((
                parameter.name.clone(),
                self.or_default(callee, parameter, value, at)?,
            ));
        }
        Ok(bound)
    }

    /// The same for values that are already there.
    pub(super) fn bind_values(
        &self,
        callee: &Frame,
        parameters: &[ParameterDefinition],
        values: Vec<Value>,
        at: Span,
    ) -> Result<Bound, Stop> {
        let mut values = values.into_iter();
        let mut bound = Vec::new();
        for parameter in parameters {
            let value = if parameter.is_rest {
                let rest: Vec<Value> = values.by_ref().collect();
                let is_given = !rest.is_empty();
                let rest: Vec<Value> = rest.into_iter().flat_map(spread).collect();
                is_given
                    .then(|| self.coerce(Value::list(rest), &parameter.kind, at))
                    .transpose()?
            } else {
                values
                    .next()
                    .map(|value| self.coerce(value, &parameter.kind, at))
                    .transpose()?
            };
            bound.push((
                parameter.name.clone(),
                self.or_default(callee, parameter, value, at)?,
            ));
        }
        Ok(bound)
    }

    /// The value of a parameter's default.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub(crate) fn default_value(
        &self,
        frame: &Frame,
        default: &Spanned<Expression>,
        kind: &Type,
    ) -> Result<Value, Stop> {
        self.evaluate_for(frame, default, kind)
    }

    fn rest(&self, frame: &Frame, words: &[&Spanned<Expression>], kind: &Type) -> Result<Value, Stop> {
        let inner = if let Type::List(inner) = kind { inner } else { kind };
        let mut values = Vec::new();
        for written in words {
            for value in spread(self.evaluate_loosely(frame, written, inner)?) {
                values.push(self.coerce(value, inner, written.span)?);
            }
        }
        Ok(Value::list(values))
    }

    fn or_default(
        &self,
        callee: &Frame,
        parameter: &ParameterDefinition,
        value: Option<Value>,
        at: Span,
    ) -> Result<Value, Stop> {
        match (value, &parameter.default) {
            (Some(value), _) => Ok(value),
            (None, Some(default)) => self.evaluate_for(callee, default, &parameter.kind),
            (None, None) if parameter.is_rest => Ok(Value::list(Vec::new())),
            (None, None) => Err(EvaluateError::Arguments {
                what: format!("`{name}` is missing", name = parameter.name),
                at,
            }
            .into()),
        }
    }

    /// The value of an argument whose type is known: bare words and texts are read as that type.
    pub(super) fn evaluate_for(
        &self,
        frame: &Frame,
        written: &Spanned<Expression>,
        wanted: &Type,
    ) -> Result<Value, Stop> {
        let value = self.evaluate_loosely(frame, written, wanted)?;
        self.coerce(value, wanted, written.span)
    }

    pub(super) fn evaluate_loosely(
        &self,
        frame: &Frame,
        written: &Spanned<Expression>,
        wanted: &Type,
    ) -> Result<Value, Stop> {
        match (&written.node, wanted) {
            (Expression::Text(template), Type::Command) => self.command_value(frame, template),
            (Expression::Group(inner), _) if wanted.holds_commands() => {
                self.evaluate_loosely(frame, inner, wanted)
            }
            (Expression::List(items), _) if wanted.holds_commands() => {
                let commands = items
                    .iter()
                    .map(|it| self.evaluate_loosely(frame, it, &Type::Command));
                Ok(Value::list(commands.collect::<Result<Vec<_>, _>>()?))
            }
            // The declared type settles how each word is read.
            (Expression::List(items), Type::List(_) | Type::Nodes) => {
                let values = items.iter().map(|item| self.evaluate(frame, item));
                Ok(Value::list(values.collect::<Result<Vec<_>, _>>()?))
            }
            (Expression::Word(word), Type::Nodes | Type::Node)
                if self
                    .groups
                    .of(self.inventory, self.program.group(&frame.module, word))
                    .is_some()
                    || self.program.fact(&frame.module, word).is_some() =>
            {
                self.name(frame, word, written.span)
            }
            _ => self.evaluate(frame, written),
        }
    }

    /// A value as the type that is wanted, read from text where it is a text.
    ///
    /// # Errors
    ///
    /// [`EvaluateError::WrongKind`] when it is not of that type.
    pub(crate) fn coerce(&self, value: Value, wanted: &Type, at: Span) -> Result<Value, Stop> {
        let wrong = |found: &Value| -> Stop {
            EvaluateError::WrongKind {
                found: format!("`{found}`"),
                wanted: format!("of type {wanted}"),
                at,
            }
            .into()
        };
        Ok(match (value, wanted) {
            (value @ Value::Unknown(_), _) | (value, Type::Any) => value,
            (value @ Value::AtLeast(..), Type::Int) => value,
            (Value::Node(node), Type::Nodes) => Value::Nodes(std::iter::once(node).collect()),
            (Value::Nodes(nodes), Type::Node) if nodes.len() == 1 => Value::Node(
                nodes
                    .iter()
                    .next()
                    .cloned()
                    .ok_or_else(|| wrong(&Value::Nodes(NodeSet::default())))?,
            ),
            (value @ Value::List(_), Type::Nodes) => Value::Nodes(self.as_nodes(value, "these nodes", at)?),
            (Value::Text(text), Type::Nodes) => Value::Nodes(self.folded(&text, at)?),
            (Value::Text(text), Type::Secret) => Value::Secret(Secret::new(text)),
            (Value::List(values), Type::List(inner)) => {
                let values: Result<Vec<Value>, Stop> = values
                    .iter()
                    .map(|value| self.coerce(value.clone(), inner, at))
                    .collect();
                Value::list(values?)
            }
            (Value::Nodes(nodes), Type::List(inner)) => {
                let values: Result<Vec<Value>, Stop> = nodes
                    .iter()
                    .map(|node| self.coerce(Value::Node(node.clone()), inner, at))
                    .collect();
                Value::list(values?)
            }
            (value, Type::List(inner)) => Value::list(vec![self.coerce(value, inner, at)?]),
            (value, Type::Size) if value.kind() == Type::Size => value,
            (value @ Value::Spelled(_), wanted) if value.is_untyped() || value.kind() == *wanted => {
                self.coerce(Value::text(value.to_string()), wanted, at)?
            }
            (value, Type::Number) if matches!(value.plain(), Value::Int(_)) => {
                Value::Number(value.to_string().into())
            }
            // What JSON has as a fraction may be meant as a version, or as text.
            (Value::Text(text) | Value::Path(text) | Value::Service(text) | Value::Number(text), wanted) => {
                let find = |name: &str| self.inventory.find(name);
                Value::read_spelled(&text, wanted, &find).map_err(|error| {
                    let (found, wanted) = (format!("`{}`", error.text), error.wanted);
                    EvaluateError::WrongKind { found, wanted, at }
                })?
            }
            (value, Type::String)
                if matches!(
                    value.plain(),
                    Value::Int(_) | Value::Node(_) | Value::Version(_) | Value::Bool(_)
                ) =>
            {
                Value::text(value.to_string())
            }
            (value @ Value::Table(_), Type::Table(_)) | (value @ Value::Row(_), Type::Row(_)) => value,
            (value @ Value::Truth(_), Type::Bool) => value,
            (value, wanted) if value.kind() == *wanted => value,
            (value, _) => return Err(wrong(&value)),
        })
    }
}

/// The values that one argument stands for, where there may be any number of them.
fn spread(value: Value) -> Vec<Value> {
    match value {
        Value::List(several) => several.to_vec(),
        Value::Nodes(nodes) => nodes.iter().cloned().map(Value::Node).collect(),
        value => vec![value],
    }
}
