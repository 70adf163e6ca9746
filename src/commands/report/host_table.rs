//! A printed table with a row for each host, made shorter for the screen.

use std::collections::HashMap;
use std::fmt;

use crate::inventory::{NodeName, NodeSet};

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct HostTable {
    /// Without the first column, which names the hosts.
    header: Vec<String>,
    rows: Vec<(NodeSet, Vec<String>)>,
    /// What follows the rows, such as why a cell is unknown.
    footnotes: Vec<String>,
}

impl HostTable {
    /// Reads what `show` prints; `None` if that is anything else.
    pub fn read(text: &str, is_host: impl Fn(&str) -> bool) -> Option<HostTable> {
        let mut lines = text.lines().peekable();
        let header = lines
            .next()
            .filter(|it| it.starts_with("NODE  ") && it.is_ascii())?;
        let starts =
            (2..header.len()).filter(|at| header[..*at].ends_with("  ") && !header[*at..].starts_with(' '));
        let starts = Vec::from_iter(starts);
        let cells = |line: &str| {
            let letters = Vec::from_iter(line.chars());
            let ends = starts.iter().skip(1).copied().chain([usize::MAX]);
            let cells = starts.iter().zip(ends).map(|(start, end)| {
                let cell = String::from_iter(letters.iter().take(end).skip(*start));
                cell.trim_end().to_owned()
            });
            Vec::from_iter(cells)
        };
        let host_of = |line: &str| {
            line.split(' ')
                .next()
                .filter(|it| is_host(it))
                .map(NodeName::from)
        };
        let mut rows = Vec::new();
        while let Some(host) = lines.peek().and_then(|line| host_of(line)) {
            rows.push((NodeSet::from_iter([host]), cells(lines.next()?)));
        }
        let table = HostTable {
            header: cells(header),
            rows,
            footnotes: lines.map(str::to_owned).collect(),
        };
        (!table.rows.is_empty()).then_some(table)
    }

    /// Whether each of these hosts has a row.
    pub fn covers(&self, hosts: &NodeSet) -> bool {
        hosts.is_within(&self.rows.iter().flat_map(|it| &it.0).cloned().collect())
    }

    /// Hosts whose rows are the same share one.
    pub fn folded(mut self) -> HostTable {
        let mut places: HashMap<Vec<String>, usize> = HashMap::new();
        for (hosts, cells) in std::mem::take(&mut self.rows) {
            let at = *places.entry(cells.clone()).or_insert(self.rows.len());
            match self.rows.get_mut(at) {
                Some((known, _)) => known.insert_all(&hosts),
                None => self.rows.push((hosts, cells)),
            }
        }
        self
    }

    /// Changes the cells of a column, if there is one of that name.
    pub fn amend(&mut self, column: &str, amend: impl Fn(&NodeName, &mut String)) {
        let at = self.header.iter().position(|it| it == column);
        for (hosts, cells) in &mut self.rows {
            if let Some((at, host)) = at.zip(hosts.first()) {
                amend(host, &mut cells[at]);
            }
        }
    }

    /// Takes the order of another table, and puts its columns first. Hosts that it lacks come last.
    pub fn joined(mut self, other: &HostTable) -> HostTable {
        let places = other.rows.iter().enumerate();
        let places: HashMap<_, _> = places.map(|(at, (hosts, _))| (hosts.first(), at)).collect();
        self.rows
            .sort_by_key(|(hosts, _)| places.get(&hosts.first()).copied().unwrap_or(usize::MAX));
        for (hosts, cells) in &mut self.rows {
            let more = places.get(&hosts.first()).map(|at| other.rows[*at].1.clone());
            cells.splice(
                ..0,
                more.unwrap_or_else(|| vec![String::new(); other.header.len()]),
            );
        }
        self.header.splice(..0, other.header.iter().cloned());
        self
    }
}

/// Columns that are empty throughout are left out.
impl fmt::Display for HostTable {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let has_cells = |at: &usize| self.rows.iter().any(|(_, cells)| !cells[*at].is_empty());
        let columns = Vec::from_iter((0..self.header.len()).filter(has_cells));
        let line = |first: String, cells: &[String]| {
            Vec::from_iter(
                [first]
                    .into_iter()
                    .chain(columns.iter().map(|at| cells[*at].clone())),
            )
        };
        let mut lines = vec![line("NODE".to_owned(), &self.header)];
        lines.extend(
            self.rows
                .iter()
                .map(|(hosts, cells)| line(hosts.to_string(), cells)),
        );
        let width = |at: usize| lines.iter().map(|it| it[at].chars().count()).max().unwrap_or(0);
        let widths = Vec::from_iter((0..=columns.len()).map(width));
        for line in &lines {
            let cells = line
                .iter()
                .zip(&widths)
                .map(|(cell, width)| format!("{cell:width$}"));
            writeln!(out, "{}", Vec::from_iter(cells).join("  ").trim_end())?;
        }
        self.footnotes.iter().try_for_each(|line| writeln!(out, "{line}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Option<HostTable> {
        HostTable::read(text, |name| name.starts_with('n'))
    }

    #[test]
    fn equal_rows_are_folded_and_nothing_is_lost() {
        let text =
            "NODE  A    EMPTY  B\nn1    ü x         1\nn2    ?           2\nn3    ü x         1\n? no answer";
        let folded = read(text).map(|it| it.folded().to_string());
        assert_eq!(
            folded.as_deref(),
            Some("NODE    A    B\nn[1,3]  ü x  1\nn2      ?    2\n? no answer\n")
        );
        assert_eq!(read("NAME  A\nn1    1"), None);
    }

    #[test]
    fn a_join_keeps_hosts_that_have_no_turn() {
        let (all, order) = (
            read("NODE  A\nn1    1\nn2    2\nn3    3"),
            read("NODE  B\nn3    x\nn1    y"),
        );
        let joined = all.zip(order).map(|(all, order)| all.joined(&order).to_string());
        assert_eq!(
            joined.as_deref(),
            Some("NODE  B  A\nn3    x  3\nn1    y  1\nn2       2\n")
        );
    }
}
