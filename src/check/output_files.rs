//! Finds an `output-file=` that every node, or every turn of a loop, would overwrite.

use crate::diagnostic::Spanned;
use crate::syntax::{Block, Expression, On, Statement, TemplatePart, Variable, find_all};

/// The end of a file's name, if the name is the same each time that `body` runs. `varying` are the names that differ.
pub(super) fn fixed_ending<'n>(
    name: &'n Spanned<Expression>,
    body: &Block,
    varying: &[&str],
) -> Option<&'n str> {
    let template = match &name.node {
        Expression::Word(word) => return Some(word.as_str()).filter(|it| !it.ends_with('/')),
        Expression::Text(template) => template,
        _ => return None,
    };
    let mut inner = Vec::from_iter(find_all::<On>(body).into_iter().filter_map(|it| it.each.as_ref()));
    for statement in find_all::<Statement>(body) {
        if let Statement::Let { name, .. } | Statement::For { name, .. } = statement {
            inner.push(name);
        }
    }
    let varies = |it: &&Variable| {
        let name = it.name.node.as_str();
        varying.contains(&name) || inner.iter().any(|it| it.node == name)
    };
    // A final value may be a folder, in which each node has its own file.
    match &template.parts.last()?.node {
        TemplatePart::Text(text) if !text.ends_with('/') && !find_all(template).iter().any(varies) => {
            Some(text)
        }
        _ => None,
    }
}
