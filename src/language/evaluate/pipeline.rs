use std::sync::Arc;

use super::sieve::Sieve;
use super::{Context, EvaluateError, Frame, Polarity, Stop};
use crate::diagnostic::{Span, Spanned};
use crate::library::{Apply, FilterArguments, PICKING_KEYS, find_filter};
use crate::messages;
use crate::syntax::{Arguments, Expression, FilterCall, FilterForm};
use crate::value::{Column, Row, Table, Truth, Value, is_ambiguous, masked_secrets, unmasked_value};

impl Context<'_> {
    /// What comes out of `filters` when `value` flows in.
    ///
    /// # Errors
    ///
    /// As [`Context::evaluate`].
    pub fn pipe(&self, frame: &Frame, value: Value, filters: &[Spanned<FilterCall>]) -> Result<Value, Stop> {
        let mut value = value;
        for chain in filters.chunk_by(|one, two| one.node.is_pure() && two.node.is_pure()) {
            let apply = |value| {
                chain
                    .iter()
                    .try_fold(value, |value, filter| self.filter(frame, value, filter))
            };
            value = match chain[0].node.is_pure() {
                true => despite_masks(value, apply)?,
                false => apply(value)?,
            };
        }
        Ok(value)
    }

    fn filter(&self, frame: &Frame, mut value: Value, filter: &Spanned<FilterCall>) -> Result<Value, Stop> {
        if self.program.doubts_rows.contains(&filter.span) {
            value = sure_rows(value);
        }
        match &filter.node.form {
            FilterForm::Where(condition) => self.keep_where(frame, value, condition, filter.span),
            FilterForm::Each(expression) => {
                let list = self.unless_map(value, filter.node.name.span);
                self.each(frame, list, expression, filter.span)
            }
            FilterForm::SortBy(keys) => {
                let picking_keys = self.program.picking_keys(filter.span, keys);
                let keys = keys
                    .iter()
                    .map(|(column, down)| (column.node.clone(), *down))
                    .collect();
                let picking = (PICKING_KEYS.to_owned(), Value::Int(picking_keys as i64));
                let arguments = FilterArguments {
                    keys,
                    named: vec![picking],
                    or_none: filter.node.or_none,
                    ..FilterArguments::default()
                };
                apply_filter(value, &filter.node, &arguments, filter.span)
            }
            FilterForm::Plain(written) => {
                let arguments = self.filter_arguments(frame, written, filter.node.or_none)?;
                if filter.node.name.node == "known" {
                    value = self.without_hidden(value);
                }
                apply_filter(value, &filter.node, &arguments, filter.span)
            }
        }
    }

    /// Without the rows of members that this run has out and of which nothing is known but who they are:
    /// a `where` may have judged them by that alone.
    fn without_hidden(&self, value: Value) -> Value {
        let is_hidden = |row: &Row| {
            let cells = || row.columns.iter().zip(&row.cells);
            let mut told = cells().filter(|(column, _)| !column.is_identity()).peekable();
            if told.peek().is_none() || !told.all(|(_, cell)| cell.is_unknown()) {
                return false;
            }
            self.measured.note_blank_row();
            cells().any(|(_, cell)| match cell {
                Value::Node(node) => self.masks.iter().any(|mask| mask.node == *node),
                _ => false,
            })
        };
        match value {
            Value::Table(table) if table.rows.iter().any(is_hidden) => {
                let mut table = Arc::unwrap_or_clone(table);
                table.rows.retain(|row| !is_hidden(row));
                Value::Table(Arc::new(table))
            }
            value => value,
        }
    }

    fn filter_arguments(
        &self,
        frame: &Frame,
        written: &Arguments,
        or_none: bool,
    ) -> Result<FilterArguments, Stop> {
        let mut arguments = FilterArguments {
            or_none,
            ..FilterArguments::default()
        };
        for word in &written.positional {
            arguments.positional.push(self.filter_argument(frame, word)?);
        }
        for (name, word) in &written.named {
            arguments
                .named
                .push((name.node.clone(), self.filter_argument(frame, word)?));
        }
        Ok(arguments)
    }

    /// A bare name among a filter's arguments is a column's name or a word.
    fn filter_argument(&self, frame: &Frame, word: &Spanned<Expression>) -> Result<Value, Stop> {
        match &word.node {
            Expression::Name(name) => Ok(Value::text(name.as_str())),
            _ => self.evaluate(frame, word),
        }
    }

    /// Keeps the sure rows; if any could not be decided, the table has that many "or more".
    fn keep_where(
        &self,
        frame: &Frame,
        value: Value,
        condition: &Spanned<Expression>,
        at: Span,
    ) -> Result<Value, Stop> {
        let table = match value {
            Value::Table(table) => table,
            Value::Unknown(why) => return Ok(Value::Unknown(why)),
            Value::Nodes(nodes) => return self.keep_nodes(frame, &nodes, condition, at),
            Value::List(items) => return self.keep_items(frame, &items, condition),
            other => {
                let found = other.to_string();
                return Err(EvaluateError::WrongKind {
                    found,
                    wanted: "a table".into(),
                    at,
                }
                .into());
            }
        };
        let mut kept = Table {
            columns: table.columns.clone(),
            rows: Vec::new(),
            or_more: self.missing_rows(frame, &table, condition),
            is_chosen: true,
        };
        let sieve = Sieve::of(self, frame, condition, Polarity::default());
        let rows = table.rows.iter();
        let rows = rows.filter(|row| !sieve.as_ref().is_some_and(|it| it.rules_out(self, row)));
        let truths = self.for_all(rows, |row| {
            Ok((
                row,
                self.truth(&frame.looking_at(Arc::new(row.clone())), condition)?,
            ))
        })?;
        for (row, truth) in truths {
            match truth {
                Truth::Yes => kept.rows.push(row.clone()),
                Truth::No => {}
                // `known` must see this reason before any other.
                Truth::Unknown(why)
                    if is_ambiguous(&why) && !kept.or_more.as_deref().is_some_and(is_ambiguous) =>
                {
                    kept.or_more = Some(why);
                }
                Truth::Unknown(why) => {
                    kept.or_more.get_or_insert(why);
                }
            }
        }
        Ok(Value::Table(Arc::new(kept)))
    }

    /// Why a table may lack rows. A lone header without any column of the condition may be a message, not a table.
    pub(super) fn missing_rows(
        &self,
        frame: &Frame,
        table: &Table,
        condition: &Spanned<Expression>,
    ) -> Option<Arc<str>> {
        if table.or_more.is_some() || table.is_chosen || !table.rows.is_empty() || table.columns.is_empty() {
            return table.or_more.clone();
        }
        let names = self.program.compared_columns(&frame.module, condition);
        if names.iter().any(|it| Column::place(&table.columns, it).is_some()) {
            return None;
        }
        Some(
            format!(
                "the output has one line, and `{name}` is none of its words, so it may be a message \
            and no header",
                name = names.first()?
            )
            .into(),
        )
    }

    fn keep_nodes(
        &self,
        frame: &Frame,
        nodes: &crate::inventory::NodeSet,
        condition: &Spanned<Expression>,
        at: Span,
    ) -> Result<Value, Stop> {
        let mut kept = crate::inventory::NodeSet::default();
        for node in nodes.iter() {
            let mut inner = frame.with("it", Value::Node(node.clone()));
            inner.subject = Some(node.clone());
            match self.truth(&inner, condition)? {
                Truth::Yes => kept.insert(node.clone()),
                Truth::No => {}
                Truth::Unknown(why) => {
                    let what = messages::whether_among(&node);
                    return Err(EvaluateError::Unknown {
                        what,
                        why: why.to_string(),
                        at,
                    }
                    .into());
                }
            }
        }
        Ok(Value::Nodes(kept))
    }

    fn keep_items(
        &self,
        frame: &Frame,
        items: &[Value],
        condition: &Spanned<Expression>,
    ) -> Result<Value, Stop> {
        let mut kept = Vec::new();
        for item in items {
            match self.truth(&frame.with("it", item.clone()), condition)? {
                Truth::Yes => kept.push(item.clone()),
                Truth::No => {}
                // A list has no "or more", so it is unknown as a whole.
                Truth::Unknown(why) => return Ok(Value::Unknown(why)),
            }
        }
        Ok(Value::list(kept))
    }

    /// The expression's value for each item or row, which is `$it`; rows also lend their columns.
    fn each(
        &self,
        frame: &Frame,
        value: Value,
        expression: &Spanned<Expression>,
        at: Span,
    ) -> Result<Value, Stop> {
        if let Value::Unknown(why) = value {
            return Ok(Value::Unknown(why));
        }
        if let Value::Table(table) = &value
            && let Some(why) = &table.or_more
        {
            return Ok(Value::Unknown(why.clone()));
        }
        let values = self.for_all(self.items(value, at)?, |item| {
            let inner = match &item {
                Value::Row(row) => frame.looking_at(Arc::clone(row)),
                _ => frame.with("it", item.clone()),
            };
            self.evaluate(&inner, expression)
        })?;
        Ok(of_rows(values))
    }
}

/// Leaves it open whether the rows of which only the node is known belong to the table, and whether an empty last line
/// belongs to an output.
fn sure_rows(value: Value) -> Value {
    if matches!(&value, Value::Text(text) if text.ends_with('\n') || text.ends_with("\n\r")) {
        return Value::unknown(
            "the output ends with an empty line, which may be a record without a value; to drop it, write \
             `trim | lines`; to keep it, use `split`",
        );
    }
    let Value::Table(table) = value else {
        return value;
    };
    let mut table = Arc::unwrap_or_clone(table);
    table.rows.retain(|row| {
        let cells = row.columns.iter().zip(&row.cells);
        let mut read = cells.filter(|(column, cell)| column.name != "node" || cell.is_unknown());
        let Some((_, Value::Unknown(why))) = read.next() else {
            return true;
        };
        if is_ambiguous(why) || !read.all(|(_, cell)| cell.is_unknown()) {
            return true;
        }
        table.or_more.get_or_insert(why.clone());
        false
    });
    Value::Table(Arc::new(table))
}

/// Rows with the same columns are a table; anything else stays a list.
fn of_rows(values: Vec<Value>) -> Value {
    let rows: Option<Vec<Row>> = values
        .iter()
        .map(|value| {
            if let Value::Row(row) = value {
                Some((**row).clone())
            } else {
                None
            }
        })
        .collect();
    match rows {
        Some(rows) if !rows.is_empty() => {
            let columns = rows[0].columns.clone();
            Value::Table(Arc::new(Table {
                columns,
                rows,
                ..Table::default()
            }))
        }
        _ => Value::list(values),
    }
}

/// What some filters give, or unknown if that would differ with a secret in place of its `***`.
fn despite_masks(value: Value, filter: impl Fn(Value) -> Result<Value, Stop>) -> Result<Value, Stop> {
    let secrets = masked_secrets();
    if secrets.is_empty() {
        return filter(value);
    }
    let result = filter(value.clone())?;
    for secret in &secrets {
        let printed = unmasked_value(&value, secret);
        if printed != value && filter(printed).ok() != Some(unmasked_value(&result, secret)) {
            return Ok(Value::unknown(messages::compares_mask()));
        }
    }
    Ok(result)
}

fn apply_filter(
    value: Value,
    call: &FilterCall,
    arguments: &FilterArguments,
    at: Span,
) -> Result<Value, Stop> {
    let name = call.name.node.as_str();
    let filter = find_filter(name).ok_or_else(|| EvaluateError::NoSuchName {
        kind: "filter".into(),
        name: name.to_owned(),
        at: call.name.span,
    })?;
    match filter.apply {
        Apply::Pure(apply) => apply(value, arguments).map_err(|error| {
            let help = miette::Diagnostic::help(&error).map(|help| help.to_string());
            EvaluateError::Filter {
                filter: name.to_owned(),
                why: error.to_string(),
                help,
                at,
            }
            .into()
        }),
        Apply::ByEvaluator => {
            let why = "it expects a condition or an expression".to_owned();
            Err(EvaluateError::Filter {
                filter: name.to_owned(),
                why,
                help: None,
                at,
            }
            .into())
        }
    }
}
