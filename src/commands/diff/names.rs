//! Finds names that are written as before and mean something else, because another definition hides the old one.

use std::collections::BTreeMap;

use super::version::{File, Version};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Block, Expression, GuardCall, NodeExpression, OnOption, Variable, VerbCall, find_all};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Kind {
    Guard,
    Verb,
    Fact,
    Service,
    Constant,
}

/// The first use of each name in a block.
fn find_uses(block: &Block) -> BTreeMap<(Kind, &str), Span> {
    let mut uses = BTreeMap::new();
    let mut add = |kind, name, span| _ = uses.entry((kind, name)).or_insert(span);
    for call in find_all::<GuardCall>(block) {
        add(Kind::Guard, call.name.node.as_str(), call.name.span);
    }
    for call in find_all::<VerbCall>(block) {
        add(Kind::Verb, &call.name.node, call.name.span);
    }
    for variable in find_all::<Variable>(block) {
        add(Kind::Constant, &variable.name.node, variable.name.span);
    }
    for option in find_all::<OnOption>(block) {
        if let OnOption::Last(name) = option {
            add(Kind::Fact, &name.node, name.span);
        }
    }
    for nodes in find_all::<Spanned<NodeExpression>>(block) {
        if let NodeExpression::Name(name) = &nodes.node {
            add(Kind::Fact, name, nodes.span);
        }
    }
    for expression in find_all::<Spanned<Expression>>(block) {
        match &expression.node {
            Expression::Name(name) => add(Kind::Fact, name, expression.span),
            Expression::Call { name, .. } => add(Kind::Fact, &name.node, name.span),
            Expression::Word(word) => add(Kind::Service, word, expression.span),
            _ => {}
        }
    }
    uses
}

/// Whose definition a name means.
fn meaning(version: &Version, file: &File, (kind, name): (Kind, &str)) -> Option<String> {
    let (program, viewer) = (&version.program, &file.module);
    let (noun, module) = match kind {
        Kind::Guard => ("guard", &program.guard(viewer, name)?.module),
        Kind::Verb => ("verb", &program.verb(viewer, name)?.module),
        Kind::Fact => ("fact", &program.fact(viewer, name)?.module),
        Kind::Service => ("service", &program.service(viewer, name)?.module),
        Kind::Constant => ("constant", &program.constant(viewer, name)?.module),
    };
    Some(match *module == version.files[0].module {
        true => format!("the runbook's own {noun}"),
        false => format!("the {noun} of module `{module}`"),
    })
}

/// Where the new file uses such a name, and what has become of it.
pub(super) fn find_rebound(versions: [&Version; 2], files: [&File; 2]) -> Vec<(Span, String)> {
    let (old, mut found) = (find_uses(files[0].statements()), Vec::new());
    for (used, span) in find_uses(files[1].statements())
        .into_iter()
        .filter(|(it, _)| old.contains_key(it))
    {
        let name = used.1;
        let reason = match [0, 1].map(|side| meaning(versions[side], files[side], used)) {
            [Some(before), Some(now)] if before != now => {
                format!("`{name}` now means {now} instead of {before}.")
            }
            [None, Some(now)] => format!("`{name}` may now mean {now}."),
            [Some(before), None] => format!("`{name}` no longer means {before}."),
            _ => continue,
        };
        found.push((span, reason));
    }
    found.sort();
    found
}
