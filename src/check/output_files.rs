//! Finds a local file that every node, or every turn of a loop, would overwrite.

use std::collections::BTreeSet;

use super::listed_words::constant_text;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, CommandCall, Expression, Mode, On, Statement, TemplatePart, Tree, Variable, Verb, find_all,
};

/// Most calls that are followed from one verb into the next.
const DEEPEST_CALL: usize = 3;

/// The body of a verb, and the names of its parameters.
pub(super) type VerbBody<'v> = (&'v Block, Vec<&'v str>);

/// Whether a statement calls a verb that overwrites one `output-file=`, whatever its node and arguments.
pub(super) fn calls_saving_verb<'v>(
    statement: &Statement,
    find_verb: &dyn Fn(&str) -> Option<VerbBody<'v>>,
) -> bool {
    let called = |statement: &Statement| match statement {
        Statement::Verb(call) => Some(call.name.node.clone()),
        _ => None,
    };
    let mut names = BTreeSet::from_iter(called(statement));
    for _ in 0..DEEPEST_CALL {
        for (body, mut varying) in std::mem::take(&mut names).iter().filter_map(|it| find_verb(it)) {
            varying.push("node");
            if !find_overwritten(body, &varying).is_empty() {
                return true;
            }
            names.extend(find_all::<Statement>(body).into_iter().filter_map(called));
        }
    }
    false
}

/// The files that each turn of a loop overwrites, and the calls that do so.
pub(super) fn find_overwritten_in_loops(root: &dyn Tree) -> Vec<Span> {
    let verbs = find_all::<Verb>(root);
    let find_verb = |name: &str| {
        let verb = verbs.iter().find(|it| it.name.node == name)?;
        let parameters = verb.parameters.iter().map(|it| it.name.node.as_str());
        Some((&verb.body, parameters.collect()))
    };
    let mut found = Vec::new();
    for statement in find_all::<Statement>(root) {
        let Statement::For { name, body, .. } = statement else {
            continue;
        };
        let has_nodes = !find_all::<On>(body).is_empty();
        let varying = [name.node.as_str(), if has_nodes { "node" } else { &name.node }];
        found.extend(find_overwritten(body, &varying));
        // A later step of the turn may read the file.
        let last = body.last().filter(|it| calls_saving_verb(&it.node, &find_verb));
        found.extend(last.map(|it| it.span));
    }
    found
}

/// A second `fetch` to the same place, and a `copy` of a file that hosts write in parallel.
pub(super) fn find_shared_transfers(on: &On) -> Vec<Span> {
    let is_parallel = on.mode.as_ref().is_some_and(|it| it.node != Mode::Serially);
    let (mut found, mut fetched, mut written) = (Vec::new(), Vec::new(), Vec::new());
    for statement in &on.body {
        match &statement.node {
            Statement::Locally(body) => {
                // It may have moved the fetched file away.
                fetched.clear();
                let changes = find_all::<CommandCall>(body).into_iter().filter(|it| it.acts);
                for part in changes.flat_map(|it| find_all::<TemplatePart>(it)) {
                    if let TemplatePart::Text(text) = part {
                        written.extend(text.split([' ', '>', '=', '\n']));
                    }
                }
            }
            Statement::Verb(call) => {
                let named = call.arguments.named.iter().map(|it| &it.1);
                let files = Vec::from_iter(
                    call.arguments
                        .positional
                        .iter()
                        .chain(named)
                        .map(|it| constant_text(&it.node)),
                );
                match (call.name.node.as_str(), &files[..]) {
                    ("copy", [Some(file), ..]) if is_parallel && written.contains(&file.as_str()) => {
                        found.push(statement.span)
                    }
                    ("fetch", _) if fetched.contains(&files) => found.push(statement.span),
                    ("fetch", _) if !files.contains(&None) => fetched.push(files),
                    _ => {}
                }
            }
            _ => {}
        }
    }
    found
}

/// The files that `body` overwrites each time it runs, unless a later step of the same turn may read them.
fn find_overwritten(body: &Block, varying: &[&str]) -> Vec<Span> {
    let texts = find_all::<TemplatePart>(body);
    let is_named_once = |file: &str| {
        let names_file = |text: &str| {
            text.split([' ', '<'])
                .any(|it| it.trim_start_matches("./") == file)
        };
        let places = texts
            .iter()
            .filter(|it| matches!(it, TemplatePart::Text(text) if names_file(text)));
        places.count() <= 1
    };
    let mut found = Vec::new();
    for (name, file) in find_all::<CommandCall>(body).into_iter().flat_map(|it| &it.named) {
        if name.node == "output-file" && fixed_ending(file, body, varying).is_some_and(is_named_once) {
            found.push(file.span);
        }
    }
    found
}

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
