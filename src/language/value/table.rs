use std::sync::Arc;

use super::{Column, Type, Value};
use crate::inventory::NodeName;
use crate::messages;

/// One row: a cell for each column, in the columns' order.
#[derive(Debug, Clone, PartialEq)]
pub struct Row {
    /// The columns of its table, in the same order.
    pub columns: Arc<Vec<Column>>,
    /// One value a column; what could not be read is [`Value::Unknown`].
    pub cells: Vec<Value>,
}

impl Row {
    /// The cell under `column`, `None` when there is no such column.
    pub fn get(&self, column: &str) -> Option<&Value> {
        let index = self.columns.iter().position(|known| known.name == column)?;
        self.cells.get(index)
    }

    /// The cell that a script means by `column`, in whatever letter case.
    pub fn find(&self, column: &str) -> Option<&Value> {
        self.cells.get(Column::place(&self.columns, column)?)
    }
}

impl Column {
    /// The place of the column that a script means by `name`: the one spelled so, else the only one that differs
    /// in letter case.
    pub fn place(columns: &[Column], name: &str) -> Option<usize> {
        if let Some(place) = columns.iter().position(|column| column.name == name) {
            return Some(place);
        }
        match Column::spellings(columns, name)[..] {
            [place] => Some(place),
            _ => None,
        }
    }

    /// The column at [`Column::place`].
    pub fn find<'c>(columns: &'c [Column], name: &str) -> Option<&'c Column> {
        columns.get(Column::place(columns, name)?)
    }

    /// The places of all columns called `name` in any letter case.
    pub(crate) fn spellings(columns: &[Column], name: &str) -> Vec<usize> {
        let is_same = |known: &str| match name.is_ascii() {
            true => known.eq_ignore_ascii_case(name),
            false => known.to_lowercase() == name.to_lowercase(),
        };
        (0..columns.len())
            .filter(|place| is_same(&columns[*place].name))
            .collect()
    }
}

/// Rows under declared columns.
#[derive(Debug, Clone, Default)]
pub struct Table {
    /// Names and types.
    pub columns: Arc<Vec<Column>>,
    /// The rows that are surely in it.
    pub rows: Vec<Row>,
    /// Why there may be more rows than these, when a `where` could not decide about one.
    ///
    /// Only "at least so many" can then hold of the table; everything else cannot be measured.
    pub or_more: Option<Arc<str>>,
    /// Whether a `where` has chosen these rows: then `known` drops only those that it could not judge.
    pub is_chosen: bool,
}

impl PartialEq for Table {
    /// How the rows came to be here does not count.
    fn eq(&self, other: &Table) -> bool {
        self.columns == other.columns && self.rows == other.rows && self.or_more == other.or_more
    }
}

/// Most columns that a message names.
const HEADERS_SHOWN: usize = 12;

impl Table {
    /// Takes rows whose cells are text under lower-cased names, and gives them under the
    /// declared `columns`, in their order and of their types.
    ///
    /// What cannot be had is [`Value::Unknown`] and says why: a column that is not there, a
    /// cell that is empty or does not convert. Cells that already are of the type pass.
    /// `find_node` looks a node up by name, alias or address.
    pub fn convert(self, columns: &[Column], find_node: &dyn Fn(&str) -> Option<NodeName>) -> Table {
        let find = |wanted: &Column| {
            // A declared name is in lower case, so it cannot choose among spellings.
            if Column::spellings(&self.columns, &wanted.name).len() > 1 {
                return Err(format!(
                    "several columns match `{column}` and differ only in case",
                    column = wanted.name
                ));
            }
            Column::place(&self.columns, &wanted.name).ok_or_else(|| {
                format!(
                    "there is no column `{column}` in the output; its columns are {header}",
                    column = wanted.name,
                    header = self.header()
                )
            })
        };
        let places: Vec<Result<usize, String>> = columns.iter().map(find).collect();
        let declared = Arc::new(columns.to_vec());
        let convert = |mut row: Row| {
            let cells = places.iter().zip(columns).map(|(place, column)| {
                match place.as_ref().map(|place| row.cells.get_mut(*place)) {
                    // Two declared columns never share a name, so each cell is taken once.
                    Ok(Some(cell)) => {
                        convert_cell(std::mem::replace(cell, Value::Bool(false)), column, find_node)
                    }
                    Ok(None) => Value::unknown(messages::no_such_cell()),
                    Err(why) => Value::unknown(why.as_str()),
                }
            });
            Row {
                columns: declared.clone(),
                cells: cells.collect(),
            }
        };
        let rows = self.rows.into_iter().map(convert).collect();
        Table {
            columns: declared.clone(),
            rows,
            or_more: self.or_more,
            is_chosen: false,
        }
    }
}

impl Table {
    /// The columns as they are named, between back quotes; of very many the first.
    pub fn header(&self) -> String {
        let names = self.columns.iter().take(HEADERS_SHOWN);
        let shown: Vec<String> = names.map(|column| format!("`{}`", column.name)).collect();
        let rest = match self.columns.len() > HEADERS_SHOWN {
            true => " …",
            false => "",
        };
        shown.join(" ") + rest
    }

    /// Whether a table that was read has not one of the columns that are declared.
    ///
    /// Then another output was read than the one meant; one that lacks a column is an older edition's.
    pub(crate) fn is_foreign_to(&self, declared: &[Column]) -> bool {
        // `on` adds the node itself, whatever was read there.
        let is_read = |column: &&Column| column.name != "node";
        let mut read = self.columns.iter().filter(is_read).peekable();
        read.peek().is_some()
            && declared.iter().any(|column| is_read(&column))
            && read.all(|column| Column::spellings(declared, &column.name).is_empty())
    }
}

/// Reads a cell as what its column declares.
fn convert_cell(cell: Value, column: &Column, find_node: &dyn Fn(&str) -> Option<NodeName>) -> Value {
    let text: Arc<str> = match (cell, &column.kind) {
        (Value::Unknown(why), _) => return Value::Unknown(why),
        (cell, Type::Any) => return cell,
        (Value::Text(text), _) => text,
        // JSON has bare numbers only; of a size they are the bytes.
        (Value::Int(bytes), Type::Size) if bytes >= 0 => return Value::Size(bytes.unsigned_abs()),
        (cell @ Value::AtLeast(..), Type::Int) => return cell,
        (cell @ Value::List(_), Type::List(_)) => return cell,
        (cell @ Value::Table(_), Type::Table(_)) => return cell,
        (cell @ Value::Row(_), Type::Row(_)) => return cell,
        (cell, Type::Size) if cell.kind() == Type::Size => return cell,
        // A declared type settles how a literal is read.
        (cell @ Value::Spelled(_), _) => cell.to_string().into(),
        (cell, kind) if cell.kind() == *kind => return cell,
        (cell, _) => cell.to_string().into(),
    };
    let trimmed = text.trim();
    if trimmed.is_empty() && column.kind != Type::String {
        return Value::unknown(format!(
            "the cell under `{column}` is empty",
            column = column.name
        ));
    }
    let read = match (&column.kind, trimmed) {
        (Type::String, _) if trimmed.len() == text.len() => return Value::Text(text),
        (kind, trimmed) => Value::read_spelled(trimmed, kind, find_node),
    };
    read.unwrap_or_else(|error| Value::unknown(format!("in column `{}`, {error}", column.name)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::value::Version;

    fn convert_one(cell: Value, kind: Type) -> Value {
        let columns = Arc::new(vec![Column::new("x", Type::String)]);
        let table = Table {
            rows: vec![Row {
                columns: columns.clone(),
                cells: vec![cell],
            }],
            columns,
            ..Table::default()
        };
        let find_node = |text: &str| (text == "node1:2510").then(|| NodeName::from("node1"));
        let mut table = table.convert(&[Column::new("x", kind)], &find_node);
        table.rows.remove(0).cells.remove(0)
    }

    #[test]
    fn cells_become_what_is_declared() {
        let words = Type::Choice(vec!["avail".to_owned(), "stale".to_owned()]);
        let cases = [
            ("1025", Type::Int, Some(Value::Int(1_025))),
            ("105GB", Type::Size, Some(Value::Size(105 << 30))),
            ("0.1%", Type::Percent, Some(Value::Percent(10))),
            ("yes", Type::Bool, Some(Value::Bool(true))),
            ("false", Type::Bool, Some(Value::Bool(false))),
            (
                "6.0.7",
                Type::Version,
                Some(Value::Version(Version(vec![6, 0, 7]))),
            ),
            ("avail", words.clone(), Some(Value::text("avail"))),
            ("node1:2510", Type::Node, Some(Value::Node("node1".into()))),
            ("", Type::String, Some(Value::text(""))),
            ("", Type::Bool, None),
            ("dead", words, None),
            ("14m", Type::Size, None),
            ("node9", Type::Node, None),
            ("-", Type::Int, None),
        ];
        for (text, kind, wanted) in cases {
            let found = convert_one(Value::text(text), kind.clone());
            match wanted {
                Some(wanted) => assert_eq!(found, wanted, "{text} as {kind}"),
                None => assert!(found.is_unknown(), "{text} as {kind}"),
            }
        }
    }

    #[test]
    fn typed_cells_pass() {
        assert_eq!(convert_one(Value::Int(5), Type::Int), Value::Int(5));
        assert_eq!(convert_one(Value::Int(5), Type::String), Value::text("5"));
        assert_eq!(convert_one(Value::Int(5), Type::Size), Value::Size(5));
        assert!(convert_one(Value::Int(-5), Type::Size).is_unknown());
        assert!(convert_one(Value::unknown("why"), Type::String).is_unknown());
    }

    #[test]
    fn columns_that_are_not_there_are_unknown() {
        let columns = Arc::new(vec![Column::new("a", Type::String)]);
        let row = Row {
            columns: columns.clone(),
            cells: vec![Value::text("1")],
        };
        let table = Table {
            columns,
            rows: vec![row],
            ..Table::default()
        };
        let declared = [Column::new("b", Type::Int), Column::new("a", Type::Int)];
        let table = table.convert(&declared, &|_| None);
        assert_eq!(table.rows[0].get("a"), Some(&Value::Int(1)));
        let why = Value::unknown("there is no column `b` in the output; its columns are `a`");
        assert_eq!(table.rows[0].get("b"), Some(&why));
    }
}
