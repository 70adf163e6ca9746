//! Tells the rows of a printed table from the lines around them: titles, borders and footers.

use std::sync::LazyLock;

use regex::Regex;

use crate::lazy_regex::LazyRegex;

/// Whether some gaps are a single blank and others wider, as in `Node  Commit Index  State`.
pub(super) fn has_mixed_gaps(headers: &str) -> bool {
    let gaps = headers.trim().split(|letter: char| !letter.is_ascii_whitespace());
    let gaps = Vec::from_iter(gaps.filter(|gap| !gap.is_empty()));
    gaps.contains(&" ") && gaps.iter().any(|gap| *gap != " ")
}

pub(super) fn is_bar(word: &str) -> bool {
    word == "|" || word == "│"
}

pub(super) fn is_ruler(line: &str) -> bool {
    (line.contains("--") || line.contains("==")) && line.chars().all(|it| "-=+| \t\r".contains(it))
}

/// A line of the box that mysql and etcdctl draw around a table.
pub(super) fn is_border(line: &str) -> bool {
    ((line.starts_with("+-") || line.starts_with("|-")) && is_ruler(line))
        || (line.ends_with(['┐', '┤', '┘', '╮', '╯']) && line.contains("──"))
}

/// psql ends a table with `(2 rows)`, and mysql with `2 rows in set`.
pub(super) fn is_row_count(line: &str) -> bool {
    static COUNT: LazyRegex = LazyRegex::new(r"^([(][0-9]+ rows?[)]$|[0-9]+ rows? in set( [(]|$))");
    COUNT.is_match(line)
}

/// `total 2` or `2 items`. A row may look so too, but stands under its headers.
pub(super) fn is_total(line: &str) -> bool {
    static TOTAL: LazyRegex = LazyRegex::new(r"^([Tt]otal )?[0-9]+( [a-z()]+)*[.]?\r?$");
    TOTAL.is_match(line)
}

/// Whether more than single spaces part the words of a line.
pub(super) fn is_spaced(line: &str) -> bool {
    line.trim().contains("  ") || line.trim().contains(['\t', '|'])
}

/// The lines of a table. systemd's tools follow one with a legend and a count, such as `2 loaded units listed.`
pub(super) fn without_legend(text: &str) -> impl Iterator<Item = &str> {
    static PATTERNS: LazyLock<[Regex; 2]> = LazyLock::new(|| {
        [
            r"^[0-9]+ [a-z ]+ listed[.]",
            r"^((Legend:)? *[A-Z]+ +(=|→) |Pass --all |To show )",
        ]
        .map(|it| Regex::new(it).expect("it is tested"))
    });
    let [count, legend] = &*PATTERNS;
    let has_count = text.lines().any(|line| count.is_match(line));
    text.lines()
        .filter(move |line| !has_count || !(count.is_match(line) || legend.is_match(line)))
}

/// Whether a line such as `Cluster members` stands above a header in capitals, or one ends like `Listing queues ...`.
pub(super) fn is_title(line: &str, next: &str) -> bool {
    if line.trim_end().ends_with(" ...") {
        return true;
    }
    let is_lower = |it: char| it.is_ascii_lowercase() || it == ' ';
    let words = line.trim_end().strip_prefix(|it: char| it.is_ascii_uppercase());
    words.is_some_and(|it| it.contains(' ') && !it.contains("  ") && it.chars().all(is_lower))
        && next
            .chars()
            .all(|it| it.is_ascii_uppercase() || " \t\r_-".contains(it))
}
