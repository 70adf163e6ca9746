//! Finds the numbers that `match` takes out of a name, and that a text puts into the same name again.

use std::collections::{BTreeMap, HashSet};

use super::listed_words::constant_text;
use crate::diagnostic::{Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::syntax::{FilterCall, FilterForm, Template, TemplatePart, Tree, find_all};

/// An `int` field, with the parts of a name before and after it.
static FIELD: LazyRegex = LazyRegex::new(r"([-\w.:]*)\{(\w+): *int\}");

/// For each such `match`, its fields, each with a pattern that finds a leading zero in it.
pub(super) fn find_rebuilt_numbers(root: &dyn Tree) -> BTreeMap<Span, Vec<(String, String)>> {
    let (mut prefixes, mut suffixes, mut joined) = (HashSet::new(), HashSet::new(), HashSet::new());
    for template in find_all::<Template>(root) {
        for pair in template.parts.windows(2) {
            match (&pair[0].node, &pair[1].node) {
                (TemplatePart::Text(text), TemplatePart::Variable(value)) => {
                    prefixes.extend(text.rsplit(ends_name).next());
                    // A sign alone stands between the parts of a date.
                    if text.len() == 1 && "-_.:/".contains(text.as_str()) {
                        joined.extend(value.fields.last().map(|it| it.node.as_str()));
                    }
                }
                (TemplatePart::Variable(_), TemplatePart::Text(text)) => {
                    suffixes.extend(text.split(ends_name).next())
                }
                (_, TemplatePart::Variable(value)) => {
                    joined.extend(value.fields.last().map(|it| it.node.as_str()))
                }
                _ => {}
            }
        }
    }
    prefixes.remove("");
    suffixes.retain(|it| it.contains(char::is_alphanumeric));
    let mut found = BTreeMap::<_, Vec<_>>::new();
    for filter in find_all::<Spanned<FilterCall>>(root) {
        let (FilterForm::Plain(arguments), "match") = (&filter.node.form, filter.node.name.node.as_str())
        else {
            continue;
        };
        let Some(template) = arguments
            .positional
            .first()
            .and_then(|it| constant_text(&it.node))
        else {
            continue;
        };
        for field in FIELD.captures_iter(&template) {
            let before = &field[1];
            let after = template[field.get_match().end()..]
                .split(ends_name)
                .next()
                .unwrap_or_default();
            if prefixes.contains(before)
                || (before.is_empty() && suffixes.contains(after))
                || joined.contains(&field[2])
            {
                let all = field.get_match();
                let start = if all.start() == 0 && before.is_empty() {
                    "(^|[^0-9.])"
                } else {
                    ""
                };
                let (head, tail) = (&template[..all.start() + before.len()], &template[all.end()..]);
                let pattern = format!("{start}{}0[0-9]+{}", rough_pattern(head), rough_pattern(tail));
                found
                    .entry(filter.span)
                    .or_default()
                    .push((field[2].to_owned(), pattern));
            }
        }
    }
    found
}

fn ends_name(letter: char) -> bool {
    !letter.is_alphanumeric() && !"-_.:".contains(letter)
}

/// A pattern that matches at least what a part of a template does.
fn rough_pattern(part: &str) -> String {
    static PIECE: LazyRegex = LazyRegex::new(r"\{[^}]*\}|\s+|[^-\w:]");
    let pattern = PIECE.replace_all(part, |piece: &regex::Captures<'_>| match &piece[0] {
        "." => "[.]",
        field if field.ends_with("int}") => "[0-9]+",
        field if field.starts_with('{') => ".*",
        _ => "[^0-9]+",
    });
    pattern.into_owned()
}
