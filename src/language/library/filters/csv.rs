use std::sync::Arc;

use ::csv::{ReaderBuilder, StringRecord};

use super::columns::name_columns;
use super::error::{is_message, show_lines};
use super::table_lines::is_row_count;
use super::{
    Apply, Filter, FilterArguments, FilterError, FilterParameter, ParameterKind, as_text, refuse, refuse_type,
};
use crate::value::{Column, Row, Table, Type, Value};

const BAD_CSV_SEPARATOR: &str =
    "takes one punctuation mark, space or tab as its separator, such as separator=\";\"";

const NAME: &str = "csv";

pub(super) static CSV: Filter = Filter {
    name: NAME,
    says: "Parses CSV with a header line; every cell is a string.",
    parameters: &[FilterParameter {
        name: "separator",
        kind: ParameterKind::Value(Type::String),
        required: false,
        positional: false,
    }],
    // Which columns there are shows when it runs; a fact declares those it wants.
    gives: |given, arguments| match given {
        Type::String if read_separator(arguments).is_none() => Err(BAD_CSV_SEPARATOR.to_owned()),
        Type::String => Ok(Type::Any),
        other => refuse_type("text", other),
    },
    examples: &[
        (r#""ID,Host\n1,n1\n2,n2" | csv | get host"#, "n1 n2"),
        (r#""id,why\n1,\"slow, full\"" | csv | get why"#, "slow, full"),
        (r##""# pxname,status,\nweb,UP,\n\n" | csv | get pxname"##, "web"),
        (r#""a;b\n1,5;2" | csv separator=";" | get a"#, "1,5"),
        (r#""" | csv or none | count"#, "0"),
    ],
    apply: Apply::Pure(read_csv),
};

/// The character between cells; `None` if the given one cannot be that.
fn read_separator(arguments: &FilterArguments) -> Option<u8> {
    match arguments.named_text("separator").unwrap_or(",").as_bytes() {
        [b'"'] => None,
        &[sign] if sign.is_ascii_punctuation() || sign == b' ' || sign == b'\t' => Some(sign),
        _ => None,
    }
}

fn read_csv(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let value = as_text(value);
    let Value::Text(text) = value else {
        return refuse(NAME, "text", value);
    };
    if let Some(unknown) = arguments.unknown() {
        return Ok(unknown);
    }
    let fail = |why: &str| FilterError::BadArgument {
        filter: NAME,
        why: why.to_owned(),
    };
    let separator = read_separator(arguments).ok_or_else(|| fail(BAD_CSV_SEPARATOR))?;
    let text = text.trim_start_matches('\u{feff}');
    let records = match text.trim_ascii() {
        "" => Vec::new(),
        _ => read_records(text, separator)
            .ok_or_else(|| fail("found an opening quote with no closing quote"))?,
    };
    let mut headers: Vec<&str> = records.iter().take(1).flatten().map(str::trim_ascii).collect();
    let width = headers.len();
    // HAProxy ends each line with a separator.
    if width > 1 && headers.last() == Some(&"") {
        headers.pop();
    }
    let names = name_columns(&headers).into_iter();
    let columns: Arc<Vec<Column>> = Arc::new(names.map(|name| Column::new(name, Type::String)).collect());
    // Most cells of a wide table are empty.
    let empty = Value::text("");
    // nvidia-smi writes a space after each comma.
    let is_padded = width > 1 && records[0].iter().skip(1).all(|it| it.starts_with(' '));
    let read_cell = |cell: &str| {
        let cell = if is_padded {
            cell.strip_prefix(' ').unwrap_or(cell)
        } else {
            cell
        };
        if cell.is_empty() {
            empty.clone()
        } else {
            Value::text(cell)
        }
    };
    let read_row = |(number, record): (usize, &StringRecord)| Row {
        columns: columns.clone(),
        cells: match record.len() {
            count if count == width => record.iter().take(columns.len()).map(read_cell).collect(),
            count => vec![
                Value::unknown(format!(
                    "row {number} of the CSV has the wrong number of cells: {count} instead of {width}"
                ));
                columns.len()
            ],
        },
    };
    let has_footer = records.len() > 1
        && records
            .last()
            .is_some_and(|it| it.len() == 1 && is_row_count(&it[0]));
    let records = &records[..records.len() - usize::from(has_footer)];
    let rows: Vec<Row> = records.iter().enumerate().skip(1).map(read_row).collect();
    if rows.is_empty() && !has_footer && (!arguments.or_none || is_message(text)) {
        let what = match width {
            0 => "no header line",
            _ => "no rows below the header",
        };
        return Err(FilterError::NothingFound {
            filter: NAME,
            what: what.to_owned(),
            shown: show_lines(text),
        });
    }
    Ok(Value::Table(Arc::new(Table {
        columns,
        rows,
        ..Table::default()
    })))
}

/// The header and the rows, without empty lines; `None` if a quote is not closed.
fn read_records(text: &str, separator: u8) -> Option<Vec<StringRecord>> {
    // The reader lets an open quote swallow all further rows. Then it swallows this last one, too.
    const END: &str = "end";
    let text = text.trim_start_matches(['\r', '\n']);
    let text = format!("{}\n{END}", text.strip_prefix("# ").unwrap_or(text));
    let reader = ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .from_reader(text.as_bytes());
    let mut records: Vec<StringRecord> = reader.into_records().collect::<Result<_, _>>().ok()?;
    records.pop()?.iter().eq([END]).then_some(records)
}
