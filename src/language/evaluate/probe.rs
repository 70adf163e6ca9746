use std::fmt::Display;
use std::sync::Arc;

use super::{Ask, Context, EvaluateError, ExecutionTarget, Frame, Reply, Stop};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{NodeName, NodeSet};
use crate::messages;
use crate::shell::{is_complaint, take_place};
use crate::syntax::{CommandCall, Expression, On, OnOption};
use crate::value::{Column, CommandLine, Privilege, Row, Table, Type, Value, has_mask};

/// How long a probe may take unless told.
const PROBE_LIMIT: std::time::Duration = std::time::Duration::from_secs(30);

impl Context<'_> {
    /// What a command prints. Only the model of a simulated command may change something here.
    pub(super) fn probe(&self, frame: &Frame, call: &CommandCall, at: Span) -> Result<Value, Stop> {
        if call.acts {
            self.measured.forget();
        }
        let (ask, reply) = self.answered(frame, (&call.command, call.acts), &call.named, at)?;
        if call.acts {
            self.measured.forget();
        }
        let place = ask
            .node
            .as_ref()
            .map_or("this machine".to_owned(), NodeName::to_string);
        let command = abbreviate(&ask.command);
        match reply {
            Reply::Silent(why) => Err(EvaluateError::NoAnswer {
                command,
                node: place,
                why,
                at,
            }
            .into()),
            Reply::Ran {
                status,
                output,
                errors,
            } => {
                if !self.accepted(frame, &call.named)?.contains(&i64::from(status)) {
                    let said = error_summary(&errors, &output);
                    return Err(EvaluateError::ProbeFailed {
                        command,
                        node: place,
                        status,
                        said,
                        at,
                    }
                    .into());
                }
                if errors.contains(crate::shell::OPEN_OUTPUT_MARK) {
                    return Ok(Value::unknown(messages::output_left_open()));
                }
                if output.is_empty() && ask.command.is_own && is_complaint(&errors) {
                    self.measured
                        .note("", messages::only_standard_error(&error_summary(&errors, "")));
                }
                let output = output.strip_suffix('\n').unwrap_or(&output);
                if let Some(Value::Regex(pattern)) = self.named(frame, &call.named, "expect", &Type::Regex)? {
                    let expected = crate::library::read_regex(&pattern).expect("the checker has read it");
                    if !expected.is_match(output) {
                        let error = EvaluateError::OutputDiffers {
                            command,
                            node: place,
                            pattern: pattern.to_string(),
                            at,
                        };
                        return Err(if call.acts {
                            error.into()
                        } else {
                            self.with_cause(frame, call, error, at)
                        });
                    }
                }
                Ok(Value::text(output))
            }
        }
    }

    /// Replaces an error about unexpected output with the command's own complaint, if it made one. Some clients
    /// print theirs as a single line of normal output.
    pub(super) fn with_cause(
        &self,
        frame: &Frame,
        call: &CommandCall,
        error: EvaluateError,
        at: Span,
    ) -> Stop {
        match self.answered(frame, (&call.command, call.acts), &call.named, at) {
            Ok((ask, Reply::Ran { output, errors, .. }))
                if !errors.trim().is_empty() || repeats_one_line(&output) =>
            {
                let node = ask.node.as_ref().map_or("this machine", NodeName::as_str);
                let said = error_summary(&errors, &output);
                let why = match error {
                    EvaluateError::OutputDiffers { .. } if errors.trim().is_empty() => {
                        format!("{error}; {}{said}", "its output was")
                    }
                    EvaluateError::OutputDiffers { .. } => {
                        probe_printed(&abbreviate(&ask.command), &node) + &said
                    }
                    _ => format!(
                        "{}{said} ({error})",
                        probe_printed(&abbreviate(&ask.command), &node)
                    ),
                };
                EvaluateError::Said { why, at }.into()
            }
            _ => error.into(),
        }
    }

    /// The reply to a probe, or the need to ask it.
    pub(super) fn answered(
        &self,
        frame: &Frame,
        (command, acts): (&Spanned<Expression>, bool),
        named: &[(Spanned<String>, Spanned<Expression>)],
        at: Span,
    ) -> Result<(Ask, Reply), Stop> {
        let node = match &frame.place {
            ExecutionTarget::Node(node) => Some(node.clone()),
            ExecutionTarget::Local => None,
            ExecutionTarget::Nowhere => {
                return Err(EvaluateError::NeedsNode {
                    what: "a command".into(),
                    at,
                }
                .into());
            }
        };
        let limit = match self.named(frame, named, "limit", &Type::Duration)? {
            Some(Value::Duration(limit)) => limit,
            _ => PROBE_LIMIT,
        };
        let input = match self.named(frame, named, "input", &Type::Secret)? {
            Some(Value::Secret(secret)) => Some(secret),
            _ => None,
        };
        let mut command = self.command(frame, command)?;
        command.is_inline_run = acts;
        if self.measured.as_root.get() && node.is_some() {
            command.privilege = Privilege::Root;
        }
        let command = self.apply_as_root(frame, command, named)?;
        let ask = Ask {
            node,
            command,
            limit,
            input,
            kind: super::AskKind::Probe,
        };
        match self.measured.reply(&ask) {
            Some(reply) => Ok((ask, Reply::clone(&reply))),
            None => Err(Stop::Need(vec![ask])),
        }
    }

    /// Evaluates something for each item, and asks for the probes of all of them at once.
    pub(super) fn for_all<I, T>(
        &self,
        items: impl IntoIterator<Item = I>,
        mut evaluate: impl FnMut(I) -> Result<T, Stop>,
    ) -> Result<Vec<T>, Stop> {
        let (mut values, mut needed) = (Vec::new(), Vec::new());
        for item in items {
            match evaluate(item) {
                Ok(value) => values.push(value),
                Err(Stop::Need(asks)) => {
                    // The other items will wait for the same fact.
                    if needed.ends_with(&asks) {
                        break;
                    }
                    needed.extend(asks);
                }
                Err(stop) if needed.is_empty() => return Err(stop),
                Err(_) => break,
            }
        }
        match needed.is_empty() {
            true => Ok(values),
            false => Err(Stop::Need(needed)),
        }
    }

    /// The statuses that count as success: `ok=[0 1]`, else 0.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub fn accepted(
        &self,
        frame: &Frame,
        named: &[(Spanned<String>, Spanned<Expression>)],
    ) -> Result<Vec<i64>, Stop> {
        Ok(
            match self.named(frame, named, "ok", &Type::List(Box::new(Type::Int)))? {
                Some(Value::List(values)) => values
                    .iter()
                    .filter_map(|value| {
                        if let Value::Int(status) = value {
                            Some(*status)
                        } else {
                            None
                        }
                    })
                    .collect(),
                Some(Value::Int(status)) => vec![status],
                _ => vec![0],
            },
        )
    }

    /// A named argument, if it was given.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate_as`].
    pub fn named(
        &self,
        frame: &Frame,
        named: &[(Spanned<String>, Spanned<Expression>)],
        name: &str,
        wanted: &Type,
    ) -> Result<Option<Value>, Stop> {
        let Some((_, written)) = named.iter().find(|(known, _)| known.node == name) else {
            return Ok(None);
        };
        let value = self.evaluate_as(frame, written, wanted)?;
        let placement = self.program.placements.get(&written.span);
        if let (Value::Secret(input), Some(placement)) = (&value, placement)
            && placement.refuses_mask
            && has_mask(input.reveal())
            && !matches!(self.evaluate(frame, written)?, Value::Secret(_))
        {
            let why = crate::messages::masked_value(&name);
            return Err(EvaluateError::Said {
                why,
                at: written.span,
            }
            .into());
        }
        Ok(Some(value))
    }

    /// An `on` of probes: of the first node that answers, or a table with a row of each node.
    pub(super) fn probe_on(&self, frame: &Frame, on: &On, at: Span) -> Result<Value, Stop> {
        let nodes = self.nodes(frame, &on.nodes)?;
        if nodes.is_empty() && !on.or_none {
            return Err(EvaluateError::NoNodes { at: on.nodes.span }.into());
        }
        let outer = self.measured.as_root.get();
        self.measured
            .as_root
            .set(outer || OnOption::user(&on.options).is_some());
        let result = self.probe_nodes(frame, on, &nodes, at);
        self.measured.as_root.set(outer);
        result
    }

    fn probe_nodes(&self, frame: &Frame, on: &On, nodes: &NodeSet, at: Span) -> Result<Value, Stop> {
        if on.any {
            let most = if self.measured.is_by_hand { 1 } else { usize::MAX };
            return self.probe_any(frame, on, nodes.iter().take(most), at);
        }
        let mut needed = Vec::new();
        let mut values = Vec::new();
        let without = self.groups.without(self.inventory);
        for node in nodes.iter() {
            // Its block could also ask the node from this machine, and wait for it.
            if without.contains(node) {
                values.push((
                    node.clone(),
                    Value::unknown(format!("--without leaves {node} out")),
                ));
                continue;
            }
            match self.body(&on_node(frame, on, node), &on.body) {
                Ok(value) => values.push((node.clone(), value)),
                Err(Stop::Need(asks)) => needed.extend(asks),
                Err(Stop::Fail(error)) => values.push((node.clone(), Value::unknown(error.to_string()))),
            }
        }
        if !needed.is_empty() {
            return Err(Stop::Need(needed));
        }
        Ok(gather(values))
    }

    fn probe_any<'n>(
        &self,
        frame: &Frame,
        on: &On,
        nodes: impl Iterator<Item = &'n NodeName>,
        at: Span,
    ) -> Result<Value, Stop> {
        let mut said = Vec::new();
        for node in nodes {
            match self.body(&on_node(frame, on, node), &on.body) {
                Err(Stop::Fail(error)) => said.push(error.to_string()),
                found => return found,
            }
        }
        // The cause names its node, so a single one needs no introduction.
        let why = match &said[..] {
            [only] => only.clone(),
            _ => format!(
                "the query failed on the nodes of {nodes}:\n    {why}",
                nodes = describe_nodes(on),
                why = shorten(&said)
            ),
        };
        Err(EvaluateError::Said { why, at }.into())
    }
}

/// A command for an error message. With all its TLS options it would bury the cause, so a long one is cut after a word.
pub fn abbreviate(command: &CommandLine) -> String {
    let text = command.to_string();
    match text.bytes().take(60).rposition(|byte| byte == b' ') {
        Some(end) if text.len() > 160 => format!("{} ...", &text[..end]),
        _ => text,
    }
}

/// What a failed command printed, after a colon; nothing if it printed nothing.
///
/// Some programs name the cause first and add advice or a stack trace, and others name it last. So this takes both
/// ends of standard error, or else the last line of the output.
pub fn error_summary(errors: &str, output: &str) -> String {
    let mut errors = errors.to_owned();
    match take_place(&mut errors) {
        Some(place) => format!(" in {place}{}", summarise(&errors, output)),
        None => summarise(&errors, output),
    }
}

fn summarise(errors: &str, output: &str) -> String {
    let mut lines = errors.trim().lines().map(str::trim);
    match (lines.next(), lines.next_back()) {
        // A long first line is a log record, not a message for people.
        (Some(first), Some(last)) if first != last && first.len() <= 200 => format!(": {first} ... {last}"),
        (_, Some(line)) | (Some(line), None) => format!(": {line}"),
        (None, None) => output
            .trim()
            .lines()
            .next_back()
            .map_or_else(String::new, |line| format!(": {}", line.trim())),
    }
}

/// A client that prints its errors on standard output repeats one for each request.
fn repeats_one_line(output: &str) -> bool {
    let mut lines = output.lines().map(str::trim).filter(|line| !line.is_empty());
    lines.next().is_some_and(|first| lines.all(|line| line == first))
}

fn describe_nodes(on: &On) -> String {
    match &on.nodes.node {
        crate::syntax::NodeExpression::Name(name)
        | crate::syntax::NodeExpression::Folded(name)
        | crate::syntax::NodeExpression::Quoted(name) => format!("`{name}`"),
        _ => "these nodes".to_owned(),
    }
}

fn on_node(frame: &Frame, on: &On, node: &NodeName) -> Frame {
    let mut inner = frame.clone();
    inner.place = ExecutionTarget::Node(node.clone());
    inner.switch_user(OnOption::user(&on.options));
    match &on.each {
        Some(name) => inner.with(&name.node, Value::Node(node.clone())),
        None => inner,
    }
}

/// A table with a column `node` of what each node gave: rows keep their columns, a table's rows
/// each get their node, anything else stands in a column `value`. Where nodes print other columns, or in
/// another order, cells go by the names of their columns.
pub fn gather(values: Vec<(NodeName, Value)>) -> Value {
    let mut columns = vec![Column::new("node", Type::Node)];
    let mut model: Option<Vec<Column>> = None;
    for (_, value) in &values {
        let own = match value {
            Value::Row(row) => &row.columns,
            Value::Table(table) => &table.columns,
            _ => continue,
        };
        let Some(known) = &mut model else {
            model = Some(own.to_vec());
            continue;
        };
        for column in own.iter() {
            if !known.iter().any(|it| it.name == column.name) {
                known.push(column.clone());
            }
        }
    }
    match &model {
        Some(model) => columns.extend(model.iter().cloned()),
        None => {
            let known = values.iter().find(|(_, value)| !value.is_unknown());
            columns.push(Column::new(
                "value",
                known.map_or(Type::Any, |(_, value)| value.kind()),
            ));
        }
    }
    let width = columns.len() - 1;
    let columns = Arc::new(columns);
    let mut or_more = None;
    let mut rows = Vec::new();
    let mut push = |node: &NodeName, cells: Vec<Value>| {
        // `kubectl get pods -o wide` has a column NODE, which this one would hide.
        let own = columns
            .iter()
            .skip(1)
            .position(|it| it.name == "node")
            .and_then(|place| cells.get(place));
        let is_other = own.is_some_and(|it| !it.is_unknown() && it.to_string() != node.as_str());
        let mut all = vec![if is_other {
            Value::unknown(format!(
                "the output of {node} has a column `node` of its own; rename it inside the block, with \
                 `each (row …)`"
            ))
        } else {
            Value::Node(node.clone())
        }];
        all.extend(cells);
        rows.push(Row {
            columns: columns.clone(),
            cells: all,
        });
    };
    let spread = |node: &NodeName, row: &Row| -> Vec<Value> {
        let model = model.as_deref().unwrap_or_default();
        if *row.columns == model {
            return row.cells.clone();
        }
        let missing =
            |column: &Column| Value::unknown(format!("{node} returned no `{column}`", column = column.name));
        let cells = model.iter().map(|column| match row.get(&column.name) {
            Some(cell) => cell.clone(),
            None => missing(column),
        });
        cells.collect()
    };
    for (node, value) in &values {
        match value {
            Value::Row(row) => push(node, spread(node, row)),
            Value::Table(table) => {
                or_more = or_more.or_else(|| table.or_more.clone());
                table.rows.iter().for_each(|row| push(node, spread(node, row)));
            }
            Value::Unknown(_) => push(node, vec![value.clone(); width]),
            other => push(node, vec![other.clone()]),
        }
    }
    Value::Table(Arc::new(Table {
        columns,
        rows,
        or_more,
        is_chosen: false,
    }))
}

/// The first reasons of many: after two the rest say the same as a rule.
fn shorten(said: &[String]) -> String {
    match said {
        [first, second, rest @ ..] if !rest.is_empty() => format!(
            "{first}\n    {second}\n    the query also failed on {count} of the other nodes",
            count = rest.len()
        ),
        few => few.join("\n    "),
    }
}

fn probe_printed(command: &dyn Display, node: &dyn Display) -> String {
    format!("`{command}` on {node} printed")
}
