//! Finds filters and patterns that probably mean something other than their author thinks.

use super::checker::{Checker, RowNames};
use super::error::misleading::Misreading;
use super::findings::Findings;
use super::listed_words::constant_text;
use super::misleading::uses_row;
use super::value_flow::Use;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::lazy_regex::LazyRegex;
use crate::syntax::{
    ABSENT, CommandCall, CompareOperator, Expression, FilterCall, FilterForm, On, TemplatePart, Tree,
    find_all,
};

/// Warns of `status is Ready`. Names ignore case, so a table with the column `READY` would compare two of its cells.
pub(super) fn judge_bare_words(checker: &mut Checker<'_, '_>, condition: &Spanned<Expression>) {
    for expression in find_all::<Expression>(condition) {
        if let Expression::Compare {
            left,
            operator,
            right,
        } = expression
            && matches!(operator.node, CompareOperator::Is | CompareOperator::IsNot)
            && let (Expression::Name(column), Expression::Name(word)) = (&left.node, &right.node)
            && !column.contains(char::is_uppercase)
            && word.starts_with(char::is_uppercase)
            && matches!(checker.rows.last(), Some(RowNames::Open))
            && checker.is_column(word)
        {
            checker.warn_misleading(Misreading::WordAsColumn, right.span);
        }
    }
}

/// A template that ends with a version, for a command whose versions go on after a `-`.
pub(super) fn find_cut_version(
    source: &Spanned<Expression>,
    filters: &[Spanned<FilterCall>],
) -> Option<Span> {
    let has_builds = |text: &str| {
        ["uname", "dpkg", "rpm ", "vmlinuz", "java "]
            .iter()
            .any(|it| text.contains(it))
    };
    let parts = find_all::<TemplatePart>(source);
    if !parts
        .iter()
        .any(|it| matches!(it, TemplatePart::Text(text) if has_builds(text)))
    {
        return None;
    }
    let filter = filters.iter().find(|it| it.node.name.node == "match")?;
    let FilterForm::Plain(arguments) = &filter.node.form else {
        return None;
    };
    let template = arguments.positional.first()?;
    constant_text(&template.node)?
        .ends_with("version}")
        .then_some(template.span)
}

pub(super) fn report_filters(filters: &[Spanned<FilterCall>], findings: &mut Findings) {
    for pair in filters.windows(2) {
        if pair[0].node.name.node == "trim" && pair[1].node.name.node == "columns" {
            findings.push_overridable(Misreading::TrimmedColumns.at(pair[0].span));
        }
    }
    let mut has_fixed_columns = false;
    for filter in filters {
        if let FilterForm::Plain(arguments) = &filter.node.form {
            let named = arguments.named.iter().map(|(_, value)| value);
            let is_escape =
                |it: &&Spanned<Expression>| constant_text(&it.node).is_some_and(|it| is_unread_escape(&it));
            if let Some(separator) = arguments.positional.iter().chain(named).find(is_escape) {
                findings.push_overridable(Misreading::EscapeInSingleQuotes.at(separator.span));
            }
        }
        match (&filter.node.form, filter.node.name.node.as_str()) {
            (FilterForm::Each(value), _) => {
                has_fixed_columns = false;
                let has_on = !find_all::<On>(&**value).is_empty();
                let mut probes = find_all::<CommandCall>(&**value).into_iter();
                if let Some(probe) = probes.find(|it| !has_on && !uses_row(*it, &|_| true)) {
                    findings.push_overridable(Misreading::SharedProbe.at(probe.command.span));
                }
            }
            (FilterForm::Plain(arguments), "split" | "pairs") => {
                let is_pattern = |it: &&Spanned<Expression>| {
                    matches!(&it.node, Expression::Word(word) if word.len() > 2 && word.starts_with('/') && word.ends_with('/'))
                        || matches!(it.node, Expression::Regex(_))
                        || constant_text(&it.node).is_some_and(|it| PATTERN_SYNTAX.is_match(&it))
                };
                if let Some(separator) = arguments.positional.iter().find(is_pattern) {
                    findings.push_overridable(Misreading::PatternAsSeparator.at(separator.span));
                }
            }
            (FilterForm::Plain(arguments), "get") => {
                let has_default = arguments.named.iter().any(|(name, _)| name.node == ABSENT);
                if std::mem::take(&mut has_fixed_columns) && has_default {
                    findings.push_overridable(Misreading::DefaultForColumn.at(filter.span));
                }
            }
            (_, "columns" | "csv") => has_fixed_columns = true,
            _ => {}
        }
    }
}

/// Looks at each regular expression, and at each text that is used as one.
pub(super) fn report_patterns(root: &dyn Tree, findings: &mut Findings) {
    let mut report = |misreading: Option<Misreading>, at: Span| {
        if let Some(misreading) = misreading {
            findings.push_overridable(misreading.at(at));
        }
    };
    let mut texts = Vec::new();
    for written in find_all::<Spanned<Expression>>(root) {
        match &written.node {
            Expression::Regex(pattern) => report(misread_pattern(pattern), written.span),
            Expression::Compare { operator, right, .. } if operator.node == CompareOperator::Matches => {
                texts.push((&**right, false))
            }
            _ => {}
        }
    }
    for filter in find_all::<FilterCall>(root) {
        if let (FilterForm::Plain(arguments), "section") = (&filter.form, filter.name.node.as_str()) {
            texts.extend(
                arguments
                    .positional
                    .iter()
                    .chain(arguments.named.iter().map(|(_, it)| it))
                    .map(|it| (it, true)),
            );
        }
    }
    for (written, is_section) in texts {
        let Some(text) = constant_text(&written.node) else {
            continue;
        };
        let is_plain = SLASHED.is_match(&text) || (is_section && HEADING.is_match(&text));
        let as_text = is_plain.then_some(Misreading::TextAsPattern);
        report(as_text.or(misread_pattern(&text)), written.span);
    }
}

/// How a place would misread a whole text.
pub(super) fn misread_text(place: Use, text: &str, inventory: &Inventory) -> Option<Misreading> {
    match place {
        Use::Pattern => misread_pattern(text),
        Use::Separator => misread_separator(text),
        Use::NodeName => {
            let is_group = inventory.find(text).is_none() && inventory.group(text).is_some();
            is_group.then_some(Misreading::GroupInList)
        }
        Use::OutputFile => (!text.ends_with('/')).then_some(Misreading::SharedOutputFile),
        Use::Input | Use::Message | Use::Truth | Use::Amount | Use::Replacement => None,
    }
}

fn is_unread_escape(separator: &str) -> bool {
    ["\\t", "\\n"].contains(&separator)
}

fn misread_separator(separator: &str) -> Option<Misreading> {
    if is_unread_escape(separator) {
        return Some(Misreading::EscapeInSingleQuotes);
    }
    PATTERN_SYNTAX
        .is_match(separator)
        .then_some(Misreading::PatternAsSeparator)
}

fn misread_pattern(pattern: &str) -> Option<Misreading> {
    if GREP_ALTERNATIVE.is_match(pattern) {
        return Some(Misreading::GrepAlternative);
    }
    BARE_CLASS.is_match(pattern).then_some(Misreading::BareClass)
}

/// `\s+`, `\.`, `[,;]` or ` +`
static PATTERN_SYNTAX: LazyRegex = LazyRegex::new(r"\\[sSwWd.|]|^\[(\W|\\t)+\][*+]?$|^[ \t,;][*+]$");
/// A heading such as `[db]`.
static HEADING: LazyRegex = LazyRegex::new(r"^\^?\[[A-Za-z][\w .]+\]\$?$");
/// A pattern with its slashes, which is no likely part of a path.
static SLASHED: LazyRegex = LazyRegex::new(r"^/[^/]*([A-Z]{2}|[|^$ ])[^/]*/$");
/// `a\|b`, `[a]\+`, `colou\?r` and `\{3\}`, as basic `grep` writes them.
static GREP_ALTERNATIVE: LazyRegex = LazyRegex::new(
    r"\w{2}[\]:.]?\\\|(\^|\w[\w.\\/])|[0-9]\]\\\|[0-9]|\]\\\+|\\\{[0-9,]+\\\}|\\\(.*\\\|.*\\\)|^[^/=]*[A-Za-z]\\\?[A-Za-z:][^=]*$",
);
/// `[:digit:]` outside of brackets.
static BARE_CLASS: LazyRegex = LazyRegex::new(r"^([^\[]|\\\[)*\[:[a-z]{5,6}:\]");
