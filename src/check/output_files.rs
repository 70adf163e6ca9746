//! Finds a local file that every node, or every turn of a loop, would overwrite.

use std::any::Any;
use std::collections::BTreeSet;

use super::listed_words::constant_text;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, CommandCall, Expression, Mode, On, Statement, TemplatePart, Tree, Variable, Verb, find_all,
};

/// Most calls that are followed from one verb into the next.
const DEEPEST_CALL: usize = 3;

/// A command with one of these prints something else on each node.
const UNIQUE_PER_NODE: [&str; 5] = ["hostname", "HOSTNAME", "-id", "mktemp", "uname -n"];

/// The body of a verb, and the names of its parameters.
pub(super) type VerbBody<'v> = (&'v Block, Vec<&'v str>);

/// What differs between the runs of a block.
pub(super) struct Varying<'n> {
    names: Vec<&'n str>,
    /// Between turns, any measurement may differ. Between nodes, a date or a list of databases is often the same.
    is_loop: bool,
}

impl<'n> Varying<'n> {
    pub(super) fn between_nodes(on: &'n On) -> Self {
        let names = vec!["node", on.each.as_ref().map_or("node", |it| &it.node)];
        Varying {
            names,
            is_loop: false,
        }
        .within(&on.body)
    }

    /// Adds the names that a block derives from these.
    fn within(mut self, body: &'n Block) -> Self {
        for statement in find_all::<Statement>(body) {
            match statement {
                Statement::Let { name, value }
                | Statement::For {
                    name, list: value, ..
                } if self.reaches(&**value) => self.names.push(&name.node),
                Statement::On(on) => self.names.extend(on.each.as_ref().map(|it| it.node.as_str())),
                _ => {}
            }
        }
        self
    }

    fn reaches(&self, value: &dyn Tree) -> bool {
        let is_unique = |part: &&TemplatePart| matches!(part, TemplatePart::Text(text) if UNIQUE_PER_NODE.iter().any(|it| text.contains(it)));
        let mut commands = find_all::<CommandCall>(value).into_iter();
        find_all::<Variable>(value)
            .iter()
            .any(|it| self.names.contains(&it.name.node.as_str()))
            || commands.any(|it| self.is_loop || find_all::<TemplatePart>(it).iter().any(is_unique))
    }
}

/// Whether a statement calls a verb that saves to the same `output-file=` each time.
pub(super) fn calls_saving_verb<'v>(
    statement: &Statement,
    varying: &Varying<'_>,
    find_verb: &dyn Fn(&str) -> Option<VerbBody<'v>>,
) -> bool {
    let called = |statement: &Statement, varying: &Varying<'_>| match statement {
        Statement::Verb(call) => Some((call.name.node.clone(), varying.reaches(statement))),
        _ => None,
    };
    let mut calls = BTreeSet::from_iter(called(statement, varying));
    for _ in 0..DEEPEST_CALL {
        for (name, has_varying_argument) in std::mem::take(&mut calls) {
            let Some((body, mut names)) = find_verb(&name) else {
                continue;
            };
            names.retain(|_| has_varying_argument);
            names.push("node");
            let inner = Varying {
                names,
                is_loop: varying.is_loop,
            }
            .within(body);
            if !find_overwritten(body, &inner).is_empty() {
                return true;
            }
            calls.extend(
                find_all::<Statement>(body)
                    .into_iter()
                    .filter_map(|it| called(it, &inner)),
            );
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
        let names = vec![name.node.as_str(), if has_nodes { "node" } else { &name.node }];
        let varying = Varying { names, is_loop: true }.within(body);
        found.extend(find_overwritten(body, &varying));
        // A later step of the turn may read the file.
        let last = body
            .last()
            .filter(|it| calls_saving_verb(&it.node, &varying, &find_verb));
        found.extend(last.map(|it| it.span));
    }
    found
}

/// Whether something here names a file other than to save to it.
fn may_read(tree: &dyn Tree, file: &str) -> bool {
    let saves = find_all::<CommandCall>(tree).into_iter().filter_map(saved_file);
    let is_matched = |word: &str| word.contains('*') && crate::inventory::matches_glob(word, file);
    let texts = find_all::<Expression>(tree).into_iter().filter_map(file_name);
    texts
        .filter(|it| {
            it.contains(file.trim_start_matches("./")) || it.split(' ').any(|it| it != "*" && is_matched(it))
        })
        .count()
        > saves.filter(|it| it == file).count()
}

/// The steps and calls that overwrite the file of an earlier one, if nothing between them may read it.
pub(super) fn find_saved_twice(root: &dyn Tree) -> Vec<Span> {
    let mut unread = BTreeSet::from_iter(find_all::<CommandCall>(root).into_iter().filter_map(saved_file));
    if unread.is_empty() {
        return Vec::new();
    }
    // A name or a verb may be used anywhere.
    for statement in find_all::<Statement>(root) {
        let is_measured = !find_all::<CommandCall>(statement).is_empty();
        if matches!(statement, Statement::Declaration(_))
            || (matches!(statement, Statement::Let { .. }) && !is_measured)
        {
            unread.retain(|file| !may_read(statement, file));
        }
    }
    let (verbs, mut found) = (find_all::<Verb>(root), Vec::new());
    for block in find_all::<Block>(root)
        .into_iter()
        .chain((root as &dyn Any).downcast_ref())
    {
        let mut saved = BTreeSet::<String>::new();
        for statement in block {
            saved.retain(|file| !may_read(statement, file));
            let calls = match &statement.node {
                Statement::Command(_) | Statement::On(_) => find_all::<CommandCall>(statement),
                Statement::Verb(call) => verbs
                    .iter()
                    .filter(|it| it.name.node == call.name.node)
                    .flat_map(|it| find_all(&it.body))
                    .collect(),
                _ => continue,
            };
            // Two `on` blocks may have different nodes.
            let is_same = |it: &String| !(matches!(statement.node, Statement::On(_)) && it.contains("$node"));
            let files = BTreeSet::from_iter(
                calls
                    .into_iter()
                    .filter_map(saved_file)
                    .filter(|it| unread.contains(it) && is_same(it)),
            );
            if !saved.is_disjoint(&files) {
                found.push(statement.span);
            }
            saved.extend(files.into_iter().filter(|it| !may_read(statement, it)));
        }
    }
    found
}

/// The `output-file=` of a command, if it depends on nothing but the node.
fn saved_file(call: &CommandCall) -> Option<String> {
    let (_, file) = call.named.iter().find(|(name, _)| name.node == "output-file")?;
    if find_all::<Variable>(file)
        .iter()
        .any(|it| it.full_name() != "node")
    {
        return None;
    }
    file_name(&file.node).filter(|it| !it.ends_with('/') && !it.starts_with("/dev/"))
}

fn file_name(written: &Expression) -> Option<String> {
    match written {
        Expression::Text(template) => Some(template.with_placeholder("$node")),
        other => constant_text(other),
    }
}

/// A second `fetch` to the same place, and a `copy` of a file that hosts write in parallel.
pub(super) fn find_shared_transfers(on: &On) -> Vec<Span> {
    let is_parallel = on.mode.as_ref().is_some_and(|it| it.node != Mode::Serially);
    let (mut found, mut fetched, mut written) = (Vec::new(), Vec::new(), Vec::new());
    for statement in find_all::<Spanned<Statement>>(&on.body) {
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
                    // In a branch, it may be the alternative to the other.
                    ("fetch", _) if !on.body.iter().any(|it| it.span == statement.span) => {}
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
fn find_overwritten(body: &Block, varying: &Varying<'_>) -> Vec<Span> {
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
        if name.node == "output-file" && fixed_ending(file, varying).is_some_and(is_named_once) {
            found.push(file.span);
        }
    }
    found
}

/// The end of a file's name, if the name is the same each time.
pub(super) fn fixed_ending<'n>(name: &'n Spanned<Expression>, varying: &Varying<'_>) -> Option<&'n str> {
    let ending = match &name.node {
        _ if varying.reaches(name) => return None,
        Expression::Word(word) => word,
        Expression::Text(template) if template.parts.len() > 1 || constant_text(&name.node).is_some() => {
            match &template.parts.last()?.node {
                TemplatePart::Text(text) => text,
                TemplatePart::Variable(_) if varying.is_loop => return None,
                TemplatePart::Variable(_) => "",
            }
        }
        _ => return None,
    };
    // The turns of a loop unpack different archives into one folder; nodes tend to have the same files.
    Some(ending).filter(|it| !(varying.is_loop && it.ends_with('/')))
}
