use std::cmp::Ordering;
use std::collections::{HashMap, HashSet};
use std::ops::Range;
use std::sync::Arc;

use super::error::{is_message, show_line, show_lines};
use super::table_lines::{
    has_mixed_gaps, is_bar, is_border, is_row_count, is_ruler, is_spaced, is_title, is_total, without_legend,
};
use super::{
    Apply, Filter, FilterArguments, FilterError, FilterParameter, ParameterKind, as_text, refuse, refuse_type,
};
use crate::lazy_regex::LazyRegex;
use crate::value::{Column, Row, Table, Type, Value};

const MARK_WITHOUT_COLUMN: &str = "needs `mark` and `as` to be given together, as in mark=M as=master";

const NAME: &str = "columns";

pub(super) static COLUMNS: Filter = Filter {
    name: NAME,
    says: "Parses a table with a header line; columns are named after their headers, in lowercase.",
    parameters: &[parameter("mark"), parameter("as"), parameter("wide")],
    // Which columns there are shows when it runs; a fact declares those it wants.
    gives: |given, arguments| match given {
        Type::String if arguments.named("mark").is_some() != arguments.named("as").is_some() => {
            Err(MARK_WITHOUT_COLUMN.to_owned())
        }
        Type::String => Ok(Type::Any),
        other => refuse_type("text", other),
    },
    examples: &[
        (
            r#""ID HOST\n 1 n1\n 2 n2" | columns | get host | join ",""#,
            "n1,n2",
        ),
        (
            r#""ID HOST\nM 1 n1\nM2 n2\n3 n3" | columns mark=M as=master | get master"#,
            "yes yes no",
        ),
        (r#""ID UP HOST\n1 2d 3h n1" | columns wide=UP | get up"#, "2d 3h"),
        (r#""" | columns or none | count"#, "0"),
    ],
    apply: Apply::Pure(read_columns),
};

const fn parameter(name: &'static str) -> FilterParameter {
    FilterParameter {
        name,
        kind: ParameterKind::Value(Type::String),
        required: false,
        positional: false,
    }
}

/// How the rows of one table are read.
struct Layout<'a> {
    /// How many headers there are.
    width: usize,
    /// What stands before the first cell of some rows, as a column of its own.
    mark: Option<&'a str>,
    /// The place of the one column whose cells have several words.
    wide: Option<usize>,
    /// Where each header stands.
    headers: Vec<Range<usize>>,
    tabs: usize,
    /// Which headers are the bars of a box.
    bars: Vec<usize>,
    /// Where the last header begins, if some headers may belong together. A row that reaches there has its last cell.
    last_begins: Option<usize>,
    /// Whether it ends with the `Mounted on` of df. The `Used by` of lsmod looks alike, and is two columns.
    ends_with_phrase: bool,
    begins_with_device: bool,
}

/// A line that begins so is no header.
const MESSAGE_LABELS: [&str; 6] = ["error:", "info:", "note:", "notice:", "warn:", "warning:"];

/// How far to the right a tab begins the next field.
const FIELD: usize = 100_000;

/// Where each word of a line stands, in characters.
fn find_words(line: &str) -> Vec<Range<usize>> {
    let (mut words, mut at) = (Vec::<Range<usize>>::new(), 0);
    for letter in line.chars() {
        match words.last_mut() {
            _ if letter.is_whitespace() => {}
            Some(word) if word.end == at => word.end += 1,
            _ => words.push(at..at + 1),
        }
        at = if letter == '\t' {
            (at / FIELD + 1) * FIELD
        } else {
            at + 1
        };
    }
    words
}

fn read_columns(value: Value, arguments: &FilterArguments) -> Result<Value, FilterError> {
    let value = as_text(value);
    let Value::Text(text) = value else {
        return refuse(NAME, "text", value);
    };
    if let Some(unknown) = arguments.unknown() {
        return Ok(unknown);
    }
    let (mark, mark_name) = (arguments.named_text("mark"), arguments.named_text("as"));
    if mark.is_some() != mark_name.is_some() {
        return Err(FilterError::BadArgument {
            filter: NAME,
            why: MARK_WITHOUT_COLUMN.to_owned(),
        });
    }
    let is_blank = |line: &&str| line.trim().is_empty();
    let lines = without_legend(&text).filter(|line| !is_border(line));
    let mut lines = lines.skip_while(is_blank).peekable();
    let headers = lines.next().unwrap_or_default();
    while lines.next_if(is_blank).is_some() {}
    lines.next_if(|line| is_ruler(line));
    let names = name_columns(&headers.split_whitespace().collect::<Vec<_>>());
    let mut columns: Vec<Column> = names.iter().map(|name| Column::new(name, Type::String)).collect();
    let layout = Layout {
        width: names.len(),
        mark,
        wide: find_wide(&columns, arguments.named_text("wide"))?,
        headers: find_words(headers),
        tabs: headers.matches('\t').count(),
        bars: Vec::from_iter(
            (0..)
                .zip(headers.split_whitespace())
                .filter(|(_, it)| is_bar(it))
                .map(|(at, _)| at),
        ),
        last_begins: has_mixed_gaps(headers).then(|| {
            let before_last = headers
                .trim_end()
                .trim_end_matches(|it: char| !it.is_ascii_whitespace());
            before_last.len()
        }),
        begins_with_device: headers.starts_with("Filesystem "),
        ends_with_phrase: headers.trim_end().ends_with("Mounted on"),
    };
    if let Some(name) = mark_name {
        columns.push(Column::new(name.to_lowercase(), Type::Bool));
    }
    let columns = Arc::new(columns);
    let (mut rows, mut or_more, mut is_apart) = (Vec::new(), None, false);
    let mut has_labels = false;
    let (mut stated, mut are_aligned, mut has_padding) = (0, true, false);
    let last_line = text.lines().rev().find(|line| !is_blank(line));
    for line in lines {
        if is_row_count(line) {
            stated += line
                .trim_start_matches('(')
                .split(' ')
                .next()
                .and_then(|it| it.parse().ok())
                .unwrap_or(0);
            continue;
        }
        if is_blank(&line) || line == headers {
            is_apart = line != headers && !rows.is_empty();
            continue;
        }
        let cells = layout.read_row(line);
        let is_label = line.split_whitespace().next().is_some_and(|it| it.ends_with(':'));
        has_labels |= is_label && rows.is_empty();
        // A footer or a message must not count as a row.
        let is_sentence = Some(line) == last_line
            && match rows.is_empty() {
                true => line
                    .strip_prefix("No ")
                    .is_some_and(|it| it.starts_with(|it: char| it.is_ascii_lowercase())),
                false => are_aligned && has_padding && is_total(line) && layout.ignores_headers(line),
            };
        // Under a title, such as `Kernel IP routing table`, the real header would be the first row.
        let is_header = rows.is_empty()
            && or_more.is_none()
            && cells.first().is_some_and(Value::is_unknown)
            && !is_spaced(headers)
            && headers.contains(|it: char| it.is_ascii_lowercase())
            && (line.starts_with('|')
                || find_words(line).get(1).map(|it| it.start) != layout.headers.get(1).map(|it| it.start))
            && is_spaced(line)
            && !line.contains(|it: char| it.is_ascii_digit());
        let is_stray = is_apart || (is_label && !has_labels) || (is_spaced(headers) && layout.is_prose(line));
        let is_in_capitals = |text: &str| {
            text.chars()
                .all(|it| it.is_ascii_uppercase() || "- \t\r_".contains(it))
        };
        let begins_table = is_apart && is_in_capitals(line) && is_in_capitals(headers);
        if is_sentence
            || begins_table
            || is_header
            || (rows.is_empty() && or_more.is_none() && is_title(headers, line))
            || (is_stray && cells.first().is_some_and(Value::is_unknown))
        {
            or_more.get_or_insert_with(|| {
                format!(
                    "`{line}` does not fit the header, and may be a footer or \
                a message; to drop it, write `| known`",
                    line = show_line(line.trim())
                )
                .into()
            });
            continue;
        }
        is_apart = false;
        are_aligned &= !layout.ignores_headers(line);
        has_padding |= line.trim().contains("  ");
        let columns = columns.clone();
        rows.push(Row { columns, cells });
    }
    // psql prints a blank line for a row that has only a NULL.
    if stated > rows.len() && layout.width == 1 {
        or_more.get_or_insert_with(|| {
            format!(
                "the table says that it has {stated} rows, but some are blank; to drop those, write `| known`"
            )
            .into()
        });
    }
    let begins_with_message = !rows.is_empty()
        && names
            .first()
            .is_some_and(|it| MESSAGE_LABELS.contains(&it.to_lowercase().as_str()));
    if begins_with_message
        || (rows.is_empty() && (!arguments.or_none || is_message(&text) || is_lone_row(&text)))
    {
        return Err(FilterError::NothingFound {
            filter: NAME,
            what: if layout.width == 0 || begins_with_message {
                "no header line"
            } else {
                "no rows below the header"
            }
            .to_owned(),
            shown: show_lines(&text),
        });
    }
    Ok(Value::Table(Arc::new(Table {
        columns,
        rows,
        or_more,
        ..Table::default()
    })))
}

/// Whether a text is one line that begins with a value such as `node1` or `app.service`, as no header does.
fn is_lone_row(text: &str) -> bool {
    static ROW: LazyRegex = LazyRegex::new(r"^[^A-Za-z0-9]*[-a-z_@]*[0-9.][^A-Z \t\n]*([ \t][^\n]*)?\n*$");
    ROW.is_match(text)
}

/// The place of the wide column; an empty text has no headers, and then no such place either.
fn find_wide(columns: &[Column], wide: Option<&str>) -> Result<Option<usize>, FilterError> {
    let Some(wide) = wide else { return Ok(None) };
    let place = Column::place(columns, wide);
    if place.is_none() && !columns.is_empty() {
        let names: Vec<&str> = columns.iter().map(|column| column.name.as_str()).collect();
        return Err(FilterError::NoColumn {
            filter: NAME,
            column: wide.to_owned(),
            help: show_line(&format!("the headers are {}", names.join(" "))),
        });
    }
    Ok(place)
}

impl Layout<'_> {
    /// The cells of a row, in the order of the headers, and the mark after them.
    ///
    /// Blanks alone part cells, since outputs are aligned in many ways. A row whose cells cannot be counted off is all
    /// unknown; only the last cell may be missing, as a column of flags often is.
    fn read_row(&self, line: &str) -> Vec<Value> {
        let mut words: Vec<&str> = line.split_whitespace().collect();
        let is_marked = self.mark.is_some_and(|mark| take_mark(&mut words, mark));
        let mut cells = match self.wide {
            _ if self.is_shifted(line, words.len()) => None,
            // The wide cell would hide that a bullet is one word too many.
            Some(_) if words.len() > self.width && ["●", "○", "×"].contains(&words[0]) => None,
            Some(place) => self.read_wide(&words, place),
            None if self.ends_with_phrase => self.read_phrase(line, &words),
            None if self.is_last_there(line, words.len()) => None,
            None => self.read_plain(&words),
        }
        .filter(|cells| {
            self.bars
                .iter()
                .all(|at| !matches!(&cells[*at], Value::Text(it) if !is_bar(it)))
        })
        .unwrap_or_else(|| {
            let hint = match self.wide {
                None if words.len() > self.width => {
                    "; if the cells of a column contain spaces, name that \
                    column with wide=HEADER"
                }
                None if self.is_last_there(line, words.len()) => {
                    "; if a header contains spaces, read the lines with `match`"
                }
                _ => "",
            };
            let row = show_line(line.trim());
            let why = if words.len() == self.width || (self.wide.is_some() && words.len() > self.width) {
                format!(
                    "the words of the row `{row}` do not stand under their headers; name a sign before \
                    the row with `mark=`, or read the lines with `match`"
                )
            } else {
                format!(
                    "the row `{row}` has the wrong number of cells: {cells} instead of \
                    {headers}",
                    cells = words.len(),
                    headers = self.width
                )
            };
            vec![Value::unknown(why + hint); self.width]
        });
        if self.mark.is_some() {
            cells.push(Value::Bool(is_marked));
        }
        cells
    }

    /// Whether single spaces part the words of a line, and only the first one lines up with a header.
    fn is_prose(&self, line: &str) -> bool {
        let lines_up = |word: &Range<usize>| {
            let mut headers = self.headers.iter();
            headers.any(|it| it.start == word.start || it.end == word.end)
        };
        self.tabs == 0 && !is_spaced(line) && !find_words(line).iter().skip(1).any(lines_up)
    }

    /// Whether single spaces part the words of a line, although the second one does not reach its header that way.
    fn ignores_headers(&self, line: &str) -> bool {
        if self.tabs > 0 || line.contains('\t') || line.trim().contains("  ") {
            return false;
        }
        match (find_words(line).get(1), self.headers.get(1)) {
            (Some(word), Some(header)) => word.start < header.start && word.end != header.end,
            _ => false,
        }
    }

    /// Whether a row with one cell too few has its last cell all the same, so that another one seems to be missing.
    fn is_last_there(&self, line: &str, cells: usize) -> bool {
        let is_short = cells + 1 == self.width;
        is_short
            && self
                .last_begins
                .is_some_and(|begins| line.trim_end().len() > begins)
    }

    /// Whether a word of an aligned row lines up with another header than its own. Counting alone cannot tell if a header
    /// or a cell has several words, or a sign stands before the row.
    fn is_shifted(&self, line: &str, cells: usize) -> bool {
        let is_indented = self.headers.first().is_some_and(|it| it.start > 0);
        let is_aligned = self.tabs > 0 || is_indented || line.trim().contains("  ");
        if !is_aligned || line.matches('\t').count() != self.tabs {
            return false;
        }
        let (words, headers) = (find_words(line), &self.headers);
        let words = &words[words.len() - cells..];
        let (place, surplus) = match self.wide {
            Some(place) => (place, cells.saturating_sub(self.width)),
            None => (self.width, 0),
        };
        if let (Some(next), Some(first)) = (headers.get(place + 1), words.get(place))
            && first.start == headers[place].start
        {
            // The next cell begins inside the wide one, or is its last word.
            let is_misplaced = |(index, pair): (usize, &[Range<usize>])| {
                let is_apart = pair[1].start > pair[0].end + 1;
                match index.cmp(&surplus) {
                    Ordering::Less => is_apart && pair[1].start == next.start,
                    Ordering::Equal => !is_apart && pair[1].end < next.start,
                    Ordering::Greater => false,
                }
            };
            if words[place..].windows(2).enumerate().any(is_misplaced) {
                return true;
            }
        }
        // The cell before the wide one has several words, too.
        if let (Some(own), Some(first)) = (headers.get(place), words.get(place))
            && first.end < own.start
            && words[place..]
                .windows(2)
                .any(|it| it[1].start == own.start && it[1].start > it[0].end + 1)
        {
            return true;
        }
        let counted = self.width - usize::from(self.ends_with_phrase);
        headers[..counted].iter().enumerate().any(|(index, own)| {
            let Some(word) = words.get(if index > place { index + surplus } else { index }) else {
                return false;
            };
            let lines_up = |other: &Range<usize>| other.start == word.start || other.end == word.end;
            let is_in_other_field = self.tabs + 1 == self.width && word.start / FIELD != own.start / FIELD;
            // The second word of a cell, with nothing under this header.
            let is_early = index > 0
                && index <= place
                && word.end < own.start
                && word.start == words[index - 1].end + 1
                && words[index - 1].start == headers[index - 1].start
                && words.get(index + 1).is_none_or(|next| next.start > own.end);
            is_in_other_field
                || is_early
                || ((word.end < own.start || word.start > own.end) && headers.iter().any(lines_up))
        })
    }

    /// The rest of the line belongs to the last but one header.
    fn read_phrase(&self, line: &str, words: &[&str]) -> Option<Vec<Value>> {
        // The name of the device may have spaces, too.
        let mut later = words.get(self.width - 2..)?.iter();
        let surplus = later
            .position(|it| it.starts_with('/'))
            .filter(|_| self.begins_with_device)
            .unwrap_or(0);
        let (first, rest) = words.split_at(self.width - 2 + surplus);
        let mut cells = Vec::from_iter(first[surplus..].iter().map(|word| Value::text(*word)));
        if surplus > 0 {
            cells[0] = Value::text(first[..=surplus].join(" "));
        }
        let mut before = line.trim_end();
        for word in rest.iter().rev() {
            before = before.trim_end().strip_suffix(word)?;
        }
        cells.push(Value::text(line[before.len()..].trim_end()));
        // Both words name this column. An unknown cell would make `known` drop every row.
        cells.extend(cells.last().cloned());
        (!rest.is_empty()).then_some(cells)
    }

    fn read_plain(&self, words: &[&str]) -> Option<Vec<Value>> {
        let mut cells: Vec<Value> = words.iter().map(|word| Value::text(*word)).collect();
        if words.len() + 1 == self.width && self.width > 1 {
            cells.push(Value::unknown(
                "the output of a command has a row whose last column is empty",
            ));
        }
        (cells.len() == self.width).then_some(cells)
    }

    fn read_wide(&self, words: &[&str], place: usize) -> Option<Vec<Value>> {
        let right = self.width - place - 1;
        let end = words.len().checked_sub(right).filter(|end| *end > place)?;
        let mut cells: Vec<Value> = Vec::with_capacity(self.width + 1);
        cells.extend(words[..place].iter().map(|word| Value::text(*word)));
        cells.push(Value::text(words[place..end].join(" ")));
        cells.extend(words[end..].iter().map(|word| Value::text(*word)));
        Some(cells)
    }
}

/// Takes the mark off the front of a row, whether it stands alone or sticks to the first
/// cell. A letter sticks to a number only: the `M` of `Main` is no mark.
fn take_mark(words: &mut Vec<&str>, mark: &str) -> bool {
    let Some(first) = words.first().copied() else {
        return false;
    };
    if first == mark {
        words.remove(0);
        return true;
    }
    let is_sign = !mark.ends_with(|letter: char| letter.is_alphanumeric());
    match first.strip_prefix(mark) {
        Some(rest) if is_sign || rest.starts_with(|letter: char| letter.is_ascii_digit()) => {
            words[0] = rest;
            true
        }
        _ => false,
    }
}

/// The names of the columns under these headers.
pub(super) fn name_columns(headers: &[&str]) -> Vec<String> {
    let clashes = find_clashes(headers.iter().copied());
    tell_apart(headers.iter().map(|header| name_column(header, &clashes)))
}

/// The names that stand in several spellings, in lower case.
pub(super) fn find_clashes<'n>(names: impl Iterator<Item = &'n str>) -> HashSet<String> {
    let mut first: HashMap<String, &str> = HashMap::new();
    let clashing = names.filter(|name| first.entry(name.to_lowercase()).or_insert(name) != name);
    clashing.map(str::to_lowercase).collect()
}

/// A header or key in lower case, unless only its letter case tells it from another.
pub(super) fn name_column(written: &str, clashes: &HashSet<String>) -> String {
    let lower = written.to_lowercase();
    if clashes.contains(&lower) {
        written.to_owned()
    } else {
        lower
    }
}

/// Gives names that stand twice a number from the second on: `state`, `state-2`.
fn tell_apart(names: impl Iterator<Item = String>) -> Vec<String> {
    let mut known: Vec<String> = Vec::new();
    for name in names {
        let mut free = name.clone();
        let mut number = 2;
        while known.contains(&free) {
            free = format!("{name}-{number}");
            number += 1;
        }
        known.push(free);
    }
    known
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, named: &[(&str, &str)]) -> Arc<Table> {
        let named = named
            .iter()
            .map(|(name, value)| ((*name).to_owned(), Value::text(*value)));
        let arguments = FilterArguments {
            named: named.collect(),
            ..FilterArguments::default()
        };
        match read_columns(Value::text(text), &arguments) {
            Ok(Value::Table(table)) => table,
            other => panic!("no table: {other:?}"),
        }
    }

    fn cells(table: &Table, column: &str) -> Vec<String> {
        let show = |row: &Row| match row.get(column) {
            Some(Value::Unknown(_)) => "?".to_owned(),
            Some(cell) => cell.to_string(),
            None => "no column".to_owned(),
        };
        table.rows.iter().map(show).collect()
    }

    #[test]
    fn rows_of_another_length_are_unknown() {
        let table = read("A B C FLAGS\n1 2 3 4\n1 2 3\n1 2\n1 2 3 4 5", &[]);
        assert_eq!(cells(&table, "a"), ["1", "1", "?", "?"]);
        assert_eq!(cells(&table, "c"), ["3", "3", "?", "?"]);
        assert_eq!(cells(&table, "flags"), ["4", "?", "?", "?"]);
    }

    #[test]
    fn words_under_another_header_are_unknown() {
        let pods = "NAME    RESTARTS     AGE   NODE   NOMINATED NODE   READINESS GATES\n\
                    web-1   3 (2d ago)   9d    n1     <none>           <none>";
        assert_eq!(cells(&read(pods, &[]), "node"), ["?"]);
        let containers = "CONTAINER ID   IMAGE   STATUS\n4c01db0b339c   nginx   Up 2h";
        assert_eq!(cells(&read(containers, &[]), "image"), ["?"]);
        let units = "  UNIT        LOAD   ACTIVE SUB     DESCRIPTION\n● app.service loaded failed failed  My app\n  \
                     db.service  loaded active running My data";
        assert_eq!(
            cells(&read(units, &[("wide", "DESCRIPTION")]), "active"),
            ["?", "active"]
        );
        let releases = "NAME\tUPDATED   \tSTATUS\tCHART\tAPP VERSION\nshop\t1 May 2024\tfailed\tshop \t1.0";
        assert_eq!(cells(&read(releases, &[("wide", "UPDATED")]), "status"), ["?"]);
        let overflowing = "  PID TTY      TIME CMD\n1234567 ?      0:01 sh";
        assert_eq!(cells(&read(overflowing, &[]), "cmd"), ["sh"]);
    }

    #[test]
    fn mount_points_are_read_whole() {
        let disks = "Filesystem      Size Use% Mounted on\n/dev/vda        252G  28% /\n\
                     /dev/vdb         10G  99% /mnt/my disk\n/dev/vdc         10G   1% /var/lib/docker\n\
                     //nas/my share   10G   1% /mnt/nas";
        let table = read(disks, &[]);
        assert_eq!(
            cells(&table, "mounted"),
            ["/", "/mnt/my disk", "/var/lib/docker", "?"]
        );
    }

    #[test]
    fn a_wide_column_takes_what_is_between() {
        let table = read("A UPTIME HOST\n1 9d 21h n1\n2 5m n2\n3 n3", &[("wide", "UPTIME")]);
        assert_eq!(cells(&table, "uptime"), ["9d 21h", "5m", "?"]);
        assert_eq!(cells(&table, "host"), ["n1", "n2", "?"]);
    }

    #[test]
    fn marks_stand_alone_or_stick() {
        let text = "ID HOST\nM 1 n1\nM2 n2\n3 n3\nMain n4\nM5";
        let table = read(text, &[("mark", "M"), ("as", "master")]);
        assert_eq!(cells(&table, "id"), ["1", "2", "3", "Main", "5"]);
        assert_eq!(cells(&table, "master"), ["yes", "yes", "no", "no", "yes"]);
        assert_eq!(cells(&table, "host"), ["n1", "n2", "n3", "n4", "?"]);
        let table = read("N\n*n1\nn2", &[("mark", "*"), ("as", "leader")]);
        assert_eq!(cells(&table, "n"), ["n1", "n2"]);
    }

    #[test]
    fn headers_that_stand_twice_are_told_apart() {
        let table = read("STATE STATE\n1 2", &[]);
        assert_eq!(cells(&table, "state-2"), ["2"]);
    }
}
