use std::collections::HashSet;
use std::hash::BuildHasher;
use std::sync::Arc;
use std::time::Duration;

use foldhash::quality::FixedState;

use super::{Ask, AskKind, Context, EvaluateError, ExecutionTarget, Frame, Reply, Stop};
use crate::check::{FactDefinition, ModelDefinition};
use crate::diagnostic::Span;
use crate::inventory::NodeName;
use crate::value::{CommandLine, Table, Type, Value};

impl Context<'_> {
    /// What a fact yields; what cannot be measured is an unknown value, with the reason.
    pub(super) fn fact(
        &self,
        frame: &Frame,
        name: &str,
        arguments: Vec<Value>,
        at: Span,
    ) -> Result<Value, Stop> {
        let Some(fact) = self.program.fact(&frame.module, name) else {
            return Err(EvaluateError::NoSuchName {
                kind: "fact".into(),
                name: name.to_owned(),
                at,
            }
            .into());
        };
        if self.measured.is_by_hand
            && let Some(by_hand) = self.program.fact_by_hand(fact)
        {
            let taken = arguments.into_iter().take(by_hand.parameters.len());
            let _ = self.measure(frame, by_hand, taken.collect(), at);
            return Ok(Value::unknown("a person reads it"));
        }
        let node = match &frame.place {
            ExecutionTarget::Node(node) => node.as_str(),
            ExecutionTarget::Local if fact.works_locally() => "@",
            _ => "",
        };
        let given = match arguments.is_empty() {
            true => "[]".to_owned(),
            false => format!("{arguments:?}"),
        };
        let user = match &frame.user {
            Some(user) => &format!(" as {user}"),
            None if self.measured.as_root.get() => " as root",
            None => "",
        };
        let key = [&fact.module, ".", &fact.name, "(", &given, ")@", node, user].concat();
        if let Some(value) = self.measured.fact(&key, self.groups.key(), self.masks) {
            return Ok(value);
        }
        self.measured.begin_fact();
        let measured = match self.measure(frame, fact, arguments, at) {
            Err(Stop::Fail(error)) => Ok(Value::unknown(error.to_string())),
            measured => measured,
        };
        self.measured
            .end_fact(key, self.groups.key(), self.masks, measured.as_ref().ok());
        measured
    }

    /// What a command prints by its model, on a node; `found` is what stands at the names of its pattern.
    ///
    /// # Errors
    ///
    /// [`Stop::Need`] when probes must be answered first; [`Stop::Fail`] when it cannot be told.
    pub fn simulated(
        &self,
        model: &ModelDefinition,
        node: &NodeName,
        found: &[(&str, String)],
    ) -> Result<String, Stop> {
        let mut frame = Frame::fresh(&model.module, ExecutionTarget::Node(node.clone()));
        for (name, part) in found {
            frame = frame.with(name, Value::text(part.as_str()));
        }
        let value = self.body(&frame, &model.body)?;
        let value = self.wholly_known(value, "what it prints", model.span)?;
        Ok(value.to_string())
    }

    /// The same, remembered like a fact unless the model changes something. `input` is what the command reads.
    pub fn simulated_once(
        &self,
        model: &ModelDefinition,
        (node, input): (&NodeName, &str),
        found: &[(&str, String)],
    ) -> Value {
        let key = format!(
            "{:x}",
            FixedState::default().hash_one((model.span, node, input, found))
        );
        if let Some(value) = self.measured.fact(&key, "", &[]) {
            return value;
        }
        self.measured.begin_fact();
        let value = match self.simulated(model, node, found) {
            Ok(text) => Value::text(text),
            Err(Stop::Fail(error)) => Value::unknown(error.to_string()),
            Err(Stop::Need(_)) => Value::unknown("the `simulate` block of this command waits for an answer"),
        };
        let lasting = (!self.measured.has_changed.get()).then_some(&value);
        self.measured.end_fact(key, "", &[], lasting);
        value
    }

    /// `frame` has the fact's argument.
    fn ask_changed(&self, frame: &Frame) -> Result<Value, Stop> {
        if self.measured.is_by_hand {
            return Ok(Value::unknown("a person knows it"));
        }
        let path = frame.scope.get("path");
        if let Some(why) = path.and_then(Value::unsure) {
            return Ok(Value::Unknown(why));
        }
        let ask = Ask {
            node: frame.place.node().cloned(),
            command: CommandLine::from_quoted(""),
            limit: Duration::ZERO,
            input: None,
            kind: AskKind::Changed(path.map(Value::to_string).unwrap_or_default()),
        };
        match self.measured.reply(&ask).as_deref() {
            Some(Reply::Ran { status, .. }) => Ok(Value::Bool(*status == 0)),
            Some(Reply::Silent(why)) => Ok(Value::unknown(why.as_str())),
            None => Err(Stop::Need(vec![ask])),
        }
    }

    fn measure(
        &self,
        frame: &Frame,
        fact: &FactDefinition,
        arguments: Vec<Value>,
        at: Span,
    ) -> Result<Value, Stop> {
        let mut inner = frame.calling(&fact.module);
        if matches!(inner.place, ExecutionTarget::Local) && !fact.works_locally() {
            inner.place = ExecutionTarget::Nowhere;
        }
        for (parameter, value) in self.bind_values(&inner, &fact.parameters, arguments, at)? {
            inner = inner.with(&parameter, value);
        }
        let value = if fact.is_changed() && self.program.has_changed_fact(&fact.module) {
            self.ask_changed(&inner)?
        } else {
            self.body(&inner, &fact.body)?
        };
        if let (Value::Table(table), Type::Table(columns)) = (&value, &fact.kind)
            && table.is_foreign_to(columns)
        {
            // If no node answers, `on` has no columns to give, only the reasons.
            if let Some(why @ Value::Unknown(_)) = table.rows.first().and_then(|row| row.get("value")) {
                return Ok(why.clone());
            }
            let wanted: Vec<String> = columns
                .iter()
                .map(|column| format!("`{}`", column.name))
                .collect();
            return Err(EvaluateError::OtherColumns {
                fact: fact.name.clone(),
                wanted: wanted.join(" "),
                found: table.header(),
                at,
            }
            .into());
        }
        Ok(self.mask(fact, self.conform(value, &fact.kind, at)?))
    }

    /// A measured value as the declared type: cells converted, names looked up.
    fn conform(&self, value: Value, kind: &Type, at: Span) -> Result<Value, Stop> {
        let find = |name: &str| self.inventory.find(name);
        match (value, kind) {
            (Value::Unknown(why), _) => Ok(Value::Unknown(why)),
            (Value::Table(table), Type::Table(columns)) => {
                let table = Arc::try_unwrap(table).unwrap_or_else(|shared| (*shared).clone());
                Ok(Value::Table(Arc::new(table.convert(columns, &find))))
            }
            (Value::Row(row), Type::Table(columns)) => {
                let table = Table {
                    columns: row.columns.clone(),
                    rows: vec![(*row).clone()],
                    ..Table::default()
                };
                Ok(Value::Table(Arc::new(table.convert(columns, &find))))
            }
            (value, kind) => self.coerce(value, kind, at),
        }
    }

    /// Hides what the rows of masked members say, but for ids and nodes: the view lags.
    fn mask(&self, fact: &FactDefinition, value: Value) -> Value {
        let Value::Table(table) = &value else { return value };
        let key = fact.qualified_name();
        self.measured.note_table(&key);
        let masks = self.masks.iter().filter(|mask| *mask.fact == *key);
        let masked: HashSet<&NodeName> = masks.map(|mask| &mask.node).collect();
        if masked.is_empty() {
            return value;
        }
        let mut table = (**table).clone();
        for row in &mut table.rows {
            let hit = row.cells.iter().find_map(|cell| match cell {
                Value::Node(node) => masked.get(node).copied(),
                _ => None,
            });
            let Some(node) = hit else { continue };
            for (column, cell) in table.columns.iter().zip(&mut row.cells) {
                if !column.is_identity() {
                    *cell = Value::unknown(format!(
                        "{node} was taken down, and counts as down until it is confirmed back"
                    ));
                }
            }
        }
        Value::Table(Arc::new(table))
    }
}
