use std::sync::Arc;

use crate::diagnostic::Spanned;
use crate::syntax::{Expression, TemplatePart};

/// The words of a list that is written out in the script.
///
/// `word` reads one word of it, and `named` gives the words of a variable.
pub(super) fn listed_words(
    written: &Spanned<Expression>,
    word: &dyn Fn(&Expression) -> Option<String>,
    named: &dyn Fn(&str) -> Option<Arc<Vec<String>>>,
) -> Option<Arc<Vec<String>>> {
    match &written.node {
        Expression::List(items) => {
            let mut words = Vec::new();
            for item in items {
                match word(&item.node) {
                    Some(text) => words.push(text),
                    None => words.extend(listed_words(item, word, named)?.iter().cloned()),
                }
            }
            Some(words.into())
        }
        Expression::Group(inner) => listed_words(inner, word, named),
        Expression::Variable(variable) if variable.fields.is_empty() => named(&variable.name.node),
        Expression::Pipeline { source, filters } => {
            let mut words = (*listed_words(source, word, named)?).clone();
            for filter in filters {
                match filter.node.name.node.as_str() {
                    "reverse" => words.reverse(),
                    "sort" => words.sort(),
                    "unique" => {
                        let mut seen = std::collections::HashSet::new();
                        words.retain(|word| seen.insert(word.clone()));
                    }
                    _ => return None,
                }
            }
            Some(words.into())
        }
        _ => None,
    }
}

/// The text of an expression that is a text without values in it.
pub(super) fn constant_text(expression: &Expression) -> Option<String> {
    match expression {
        Expression::Word(word) => Some(word.clone()),
        Expression::Text(template) => template
            .parts
            .iter()
            .map(|part| match &part.node {
                TemplatePart::Text(text) => Some(text.as_str()),
                TemplatePart::Variable(_) => None,
            })
            .collect(),
        _ => None,
    }
}

/// `""` or `[]`
pub(super) fn is_empty(written: &Expression) -> bool {
    constant_text(written).as_deref() == Some("")
        || matches!(written, Expression::List(items) if items.is_empty())
}
