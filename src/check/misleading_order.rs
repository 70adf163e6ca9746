//! Finds cleanups that do not run where, or when, they stand.

use std::any::Any;

use super::error::misleading::{Misleading, Misreading};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Block, On, SimpleWord, Statement, Tree, find_all};

pub(super) fn find_in_blocks(root: &dyn Tree, found: &mut Vec<Misleading>) {
    for on in find_all::<On>(root) {
        // After an `undo`, the author knows that the order matters.
        if let [before @ .., previous, last] = &on.body[..]
            && matches!(last.node, Statement::Finally(_))
            && !matches!(previous.node, Statement::Undo { .. })
            && before.iter().chain([previous]).any(may_end_block)
        {
            let keyword = Span::new(last.span.start, last.span.start + "finally".len() as u32);
            found.push(Misreading::FinallyAtEnd.at(keyword));
        }
    }
    for block in find_all::<Block>(root)
        .into_iter()
        .chain((root as &dyn Any).downcast_ref())
    {
        let ends_with_failure = matches!(
            block.last().map(|it| &it.node),
            Some(Statement::Simple(SimpleWord::Fail, _))
        );
        for statement in block.iter().rev().skip(1) {
            if ends_with_failure
                && matches!(&statement.node, Statement::Verb(call) if call.name.node == "copy")
            {
                found.push(Misreading::CopyBeforeFail.at(statement.span));
            }
            if let Statement::Within { body, .. } | Statement::Locally(body) = &statement.node {
                let finally = body.iter().find(|it| matches!(it.node, Statement::Finally(_)));
                found.extend(finally.map(|it| Misreading::LateFinally.at(it.span)));
            }
        }
    }
}

/// Whether a statement may fail or skip.
fn may_end_block(statement: &Spanned<Statement>) -> bool {
    if matches!(statement.node, Statement::Try { .. } | Statement::Finally(_)) {
        return false;
    }
    let mut own = Vec::new();
    collect_own(std::slice::from_ref(statement), &mut own);
    own.iter().any(|it| {
        matches!(
            it.node,
            Statement::Simple(SimpleWord::Skip, _)
                | Statement::Command(_)
                | Statement::Verb(_)
                | Statement::Service(_)
        )
    })
}

/// The statements of a block, without those of another `on`.
pub(super) fn collect_own<'b>(block: &'b [Spanned<Statement>], found: &mut Vec<&'b Spanned<Statement>>) {
    for statement in block.iter().filter(|it| !matches!(it.node, Statement::On(_))) {
        found.push(statement);
        for inner in statement.node.blocks() {
            collect_own(inner, found);
        }
    }
}
