//! Probes in facts and guards, as awk code.

use super::encode::awk_string;
use super::expression::{Code, Scope};
use super::function::Function;
use crate::diagnostic::Spanned;
use crate::expand::ExpandError;
use crate::expand::expander::Expander;
use crate::syntax::{CommandCall, Expression};
use crate::value::{Type, Value};

impl Expander<'_> {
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
        let Some((_, expected)) = expected else {
            return Ok(format!("probe_value(place, {command}, {limit}, {ok})"));
        };
        let expected = self.expression(function, scope, expected)?;
        Ok(format!(
            "probe_value(place, {command}, {limit}, {ok}, {expected})"
        ))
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
