//! Finds a block that is used for its value, and gives none or drops one.

use std::collections::HashMap;

use super::error::misleading::{Misleading, Misreading};
use crate::syntax::{Block, Expression, Fact, SimpleWord, Statement, Tree, Verb, find_all};

pub(super) fn find_lost_values(root: &dyn Tree, found: &mut Vec<Misleading>) {
    let blocks = Vec::from_iter(
        find_all::<Expression>(root)
            .into_iter()
            .filter_map(|it| match it {
                Expression::On(on) => Some(&on.body),
                Expression::Locally(body) => Some(body),
                _ => None,
            }),
    );
    let verbs = HashMap::from_iter(
        find_all::<Verb>(root)
            .into_iter()
            .map(|it| (it.name.node.as_str(), &it.body)),
    );
    for block in &blocks {
        if let Some(last) = block.last().filter(|_| may_lack_value(block, &mut verbs.clone())) {
            found.push(Misreading::ValueOfLastStep.at(last.span));
        }
    }
    let facts = find_all::<Fact>(root).into_iter().map(|it| &it.body);
    for statement in facts.chain(blocks).flat_map(|it| it.iter().rev().skip(1)) {
        // A filter such as `only` may stand there for its error.
        if matches!(&statement.node, Statement::Value(value) if !matches!(value.node, Expression::Pipeline { .. }))
        {
            found.push(Misreading::DroppedValue.at(statement.span));
        }
    }
}

/// Follows each way to the end of a block. A verb leaves `verbs` when it is followed, so that recursion ends.
fn may_lack_value(block: &Block, verbs: &mut HashMap<&str, &Block>) -> bool {
    let Some(last) = block.last() else { return true };
    match &last.node {
        Statement::Command(_)
        | Statement::Value(_)
        | Statement::Simple(SimpleWord::Fail | SimpleWord::Skip, _) => false,
        Statement::On(on) => may_lack_value(&on.body, verbs),
        Statement::Locally(body)
        | Statement::Losing { body, .. }
        | Statement::Outage { body, .. }
        | Statement::Retry { body, .. }
        | Statement::Try {
            body,
            otherwise: None,
        }
        | Statement::Within { body, .. } => may_lack_value(body, verbs),
        Statement::If {
            body,
            otherwise: Some(otherwise),
            ..
        }
        | Statement::Try {
            body,
            otherwise: Some(otherwise),
        } => may_lack_value(body, verbs) || may_lack_value(otherwise, verbs),
        Statement::Verb(call) => match verbs.remove(call.name.node.as_str()) {
            Some(body) => may_lack_value(body, verbs),
            None => ["copy", "fetch", "pause"].contains(&call.name.node.as_str()),
        },
        _ => true,
    }
}
