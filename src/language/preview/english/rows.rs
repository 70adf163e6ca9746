//! Pipelines in English.

use super::{English, Written, without_parentheses};
use crate::diagnostic::Spanned;
use crate::syntax::{CompareOperator, Expression, FilterCall, FilterForm, Literal};
use crate::value::Value;

/// A table or list on its way through filters.
pub(super) struct Rows {
    source: String,
    /// The conditions and the order, as words that follow the source.
    qualifiers: String,
    /// The column that `get` has picked.
    column: Option<String>,
    is_single: bool,
}

impl Rows {
    fn of(source: String) -> Rows {
        Rows {
            source,
            qualifiers: String::new(),
            column: None,
            is_single: false,
        }
    }

    pub fn all(&self) -> String {
        match (&self.column, self.qualifiers.is_empty()) {
            (Some(column), _) if self.is_single => format!("the {column} of {}", self.source),
            (Some(_), _) => self.pick("every entry"),
            (None, true) => self.source.clone(),
            (None, false) => self.some("the entries"),
        }
    }

    fn some(&self, which: &str) -> String {
        format!("{which} of {}{}", self.source, self.qualifiers)
    }

    fn pick(&self, which: &str) -> String {
        match &self.column {
            Some(column) => format!("the {column} of {}", self.some(which)),
            None => self.some(which),
        }
    }
}

impl English<'_> {
    pub(super) fn rows(
        &self,
        source: &Written,
        filters: &[Spanned<FilterCall>],
        is_among_rows: bool,
    ) -> Rows {
        let mut rows = Rows::of(self.noun(source, is_among_rows));
        for filter in filters {
            let (name, all) = (filter.node.name.node.as_str(), rows.all());
            let arguments = match &filter.node.form {
                FilterForm::Where(test) if self.known(test, true) == Some(Value::Bool(true)) => continue,
                FilterForm::Where(test) => {
                    if rows.column.is_some() {
                        rows = Rows::of(format!("({all})"));
                    }
                    let link = if rows.qualifiers.is_empty() {
                        " where"
                    } else {
                        ", and where"
                    };
                    rows.qualifiers += &format!("{link} {}", self.clause(test, true));
                    continue;
                }
                FilterForm::SortBy(columns) if columns.is_empty() => String::new(),
                FilterForm::SortBy(columns) => {
                    let columns = columns.iter().map(|(name, is_down)| match is_down {
                        true => format!("{} (highest first)", name.node),
                        false => name.node.clone(),
                    });
                    rows.qualifiers +=
                        &format!(", sorted by {}", columns.collect::<Vec<_>>().join(", then "));
                    continue;
                }
                FilterForm::Each(item) => self.noun(item, true),
                FilterForm::Plain(arguments) => {
                    let word = |it: &Written| match &it.node {
                        Expression::Word(word) => word.clone(),
                        _ => self.noun(it, true),
                    };
                    arguments
                        .positional
                        .iter()
                        .map(word)
                        .collect::<Vec<_>>()
                        .join(" and ")
                }
            };
            let column = match arguments.is_empty() {
                true => all.clone(),
                false => format!("the {arguments} of {all}"),
            };
            let is_single = name == "only" || matches!(name, "first" | "last") && arguments.is_empty();
            if name == "get" && rows.column.is_none() {
                rows.column = Some(arguments);
                continue;
            }
            rows = Rows::of(match name {
                "known" | "trim" => continue,
                "count" => rows.some("the number of entries"),
                "only" => rows.pick("the only entry"),
                "first" | "last" if arguments.is_empty() => rows.pick(&format!("the {name} entry")),
                "first" | "last" => rows.pick(&format!("the {name} {arguments} entries")),
                "get" => column,
                "each" => format!("{arguments} for each of {all}"),
                "same" => format!("the common value of {column}"),
                "sum" => format!("the sum of {column}"),
                "min" => format!("the minimum of {column}"),
                "max" => format!("the maximum of {column}"),
                "sort" => format!("{all}, sorted"),
                "unique" => format!("{all}, without duplicates"),
                "reverse" => format!("{all}, in reverse order"),
                "join" => format!("{all}, as one text"),
                "lines" => format!("the lines of {all}"),
                "split" => format!("the parts of {all}"),
                "match" => format!("the matches of {arguments} in {all}"),
                "section" => format!("the section from {arguments} in {all}"),
                _ => format!("{all}, read as {name}"),
            });
            rows.is_single = is_single;
        }
        rows
    }

    /// `(… | count) more than 0` and `(… | count) is 0` ask whether there is any.
    pub(super) fn existence(
        &self,
        left: &Written,
        operator: CompareOperator,
        right: &Written,
        is_among_rows: bool,
    ) -> Option<String> {
        let Expression::Pipeline { source, filters } = &without_parentheses(left).node else {
            return None;
        };
        let (last, filters) = filters.split_last()?;
        let is_count = last.node.name.node == "count" && right.node == Expression::Literal(Literal::Int(0));
        let entry = match operator {
            CompareOperator::MoreThan if is_count => "an entry",
            CompareOperator::Is if is_count => "no entry",
            _ => return None,
        };
        let rows = self.rows(source, filters, is_among_rows);
        Some(format!("{} has {entry}{}", rows.source, rows.qualifiers))
    }
}
