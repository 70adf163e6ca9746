//! Tells whether a field of a template has run over the end of its column, so that later fields read other columns.

use super::template_pattern::Part;
use crate::lazy_regex::LazyRegex;
use crate::value::Type;

/// A field of text that more of its template follows, or any field before a tab.
pub(super) struct TextField {
    /// Its group in the pattern.
    pub(super) group: usize,
    /// Whether it may have several words.
    is_string: bool,
    /// The template's characters on either side of it.
    opening: Option<char>,
    separator: char,
    /// Whether the separator alone stands before the next field, and whether that field is a number.
    precedes_field: bool,
    precedes_number: bool,
    precedes_version: bool,
    /// Whether a colon also stands alone before it or after the next field.
    is_repeated: bool,
    /// The first word of a template that ends with this field and its separator.
    key: Option<String>,
}

pub(super) fn find_text_fields(parts: &[Part<'_>]) -> Vec<TextField> {
    let text_at = |index: usize| match parts.get(index) {
        Some(Part::Text(text)) => *text,
        _ => "",
    };
    let field_at = |index: usize| match parts.get(index) {
        Some(Part::Field(field)) => Some(field),
        _ => None,
    };
    let fields = Vec::from_iter((0..parts.len()).filter_map(|index| Some((index, field_at(index)?))));
    let mut found = Vec::new();
    for (&(index, field), group) in fields.iter().zip(1..) {
        let following = text_at(index + 1);
        let may_overrun = matches!(field.kind, None | Some(Type::String)) || following == "\t";
        let Some(separator) = following.chars().next().filter(|_| may_overrun) else {
            continue;
        };
        let next = field_at(index + 2).filter(|_| following.len() == 1);
        found.push(TextField {
            group,
            is_string: field.kind == Some(Type::String),
            opening: text_at(index.wrapping_sub(1)).chars().next_back(),
            separator,
            precedes_field: next.is_some(),
            precedes_number: next.is_some_and(|it| matches!(it.kind, Some(Type::Int | Type::Number))),
            precedes_version: next.is_some_and(|it| it.kind == Some(Type::Version)),
            is_repeated: [text_at(index.wrapping_sub(1)), text_at(index + 3)].contains(&":"),
            key: text_at(0)
                .split([' ', '\t', '\n'])
                .next()
                .filter(|_| index + 2 == parts.len() && following.len() == 1)
                .map(str::to_owned),
        });
    }
    found
}

impl TextField {
    /// Whether it is plainly empty, as in `M="" F="a"`, and no further match is lost in what it took.
    pub(super) fn is_empty_at_end(&self, rest: &str) -> bool {
        let line = rest.split('\n').next().unwrap_or_default();
        line.starts_with(self.separator) && self.key.as_ref().is_some_and(|it| !line.contains(it))
    }

    pub(super) fn is_overrun(&self, cell: &str, after: &str) -> bool {
        /// IPv6 and MAC addresses, times and URLs have colons of their own.
        static OWN_COLONS: LazyRegex = LazyRegex::new(
            r"^/?\[|^v[12]:|://|[0-9]{2}:[0-9]{2}:[0-9]{2}|^[0-9]{1,2}:[0-9]{2}$|^/?[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*(%|$)",
        );
        let separator = self.separator;
        if separator == '\t' {
            // Two tabs may enclose an empty column. After a label, they only align.
            if self.precedes_field && after.starts_with("\t\t") && !cell.ends_with(':') {
                return true;
            }
            let rest = after.split('\n').next().unwrap_or_default();
            return self.is_string
                && after.starts_with(' ')
                && rest.trim_start_matches(' ').find('\t') > Some(0);
        }
        if separator == ':'
            && self.is_string
            && self.precedes_field
            && self.opening != Some(':')
            && ends_inside_address(cell, after)
        {
            return true;
        }
        let Some((_, last)) = cell.rsplit_once(separator) else {
            return false;
        };
        // In `openssl-1.1.1-14`, the name has taken the version and left the release.
        if separator == '-' && self.precedes_version {
            return last.starts_with(|it: char| it.is_ascii_digit()) && last.contains('.');
        }
        if !"\"',;|&:/".contains(separator) || (separator == ':' && OWN_COLONS.is_match(cell)) {
            return false;
        }
        // A field cannot be empty, so it takes the separator of an empty column.
        let is_enclosed = self.opening == Some(separator) || self.opening == Some('=');
        let is_gap = ["", "NULL", "null", "\\N", "-", "N/A"].contains(&last);
        if separator != '/'
            && ((is_enclosed && cell.starts_with(separator)) || (is_gap && self.precedes_field))
        {
            return true;
        }
        let is_numeric = |text: &str| !text.is_empty() && text.chars().all(|it| "0123456789./".contains(it));
        match separator {
            _ if self.is_string => false,
            '|' | '&' => true,
            ':' => (self.is_repeated && self.precedes_field) || (self.precedes_number && is_numeric(last)),
            '/' => self.precedes_number && is_numeric(cell),
            _ => false,
        }
    }
}

/// Whether the colon after a cell lies inside an IPv6 address.
fn ends_inside_address(cell: &str, after: &str) -> bool {
    static ADDRESS: LazyRegex =
        LazyRegex::new(r"^(\[?[23f][0-9a-f]{3}((:[0-9a-f]+)*::[0-9a-f]|(:[0-9a-f]+){7})|\[?::)");
    static REST: LazyRegex = LazyRegex::new(r"^:[0-9a-f:.]*[\]:%]");
    let word = cell.rsplit([' ', '/', '=', '@']).next().unwrap_or_default();
    let after = &after[..after.floor_char_boundary(50)];
    !word.contains(']') && REST.is_match(after) && ADDRESS.is_match(&format!("{word}{after}"))
}
