//! What is done with the items of a preview: what reads alike, and what nobody needs.

use std::collections::BTreeSet;
use std::fmt::Display;

use regex::Captures;

use super::PreviewItem;
use crate::inventory::{NodeName, forget_node, name_node};
use crate::lazy_regex::LazyRegex;
use crate::plan::StepId;

/// The cleanups that are registered and not shown yet.
#[derive(Default)]
pub(super) struct Cleanups {
    pub pending: Vec<(StepId, Vec<PreviewItem>)>,
    /// The `else` of each pending `undo`, whose values must be explained where they are measured.
    pub after_success: Vec<(StepId, Vec<PreviewItem>)>,
    /// A rollback has the same number on every node, so that nodes with the same steps are shown once.
    numbered: Vec<StepId>,
}

impl Cleanups {
    pub fn needs(&self, name: &str) -> bool {
        let mut all = self.pending.iter().chain(&self.after_success);
        all.any(|(_, items)| needs(items, name))
    }

    pub fn number(&mut self, step: StepId) -> usize {
        if !self.numbered.contains(&step) {
            self.numbered.push(step);
        }
        self.numbered.iter().take_while(|it| **it != step).count() + 1
    }

    pub fn take(&mut self, step: StepId) -> Vec<PreviewItem> {
        let at = self.pending.iter().rposition(|(id, _)| *id == step);
        at.map(|at| self.pending.remove(at).1).unwrap_or_default()
    }
}

fn names(text: &str, name: &str) -> bool {
    text.split('$').skip(1).any(|rest| {
        let rest = rest.trim_start_matches('{').strip_prefix(name);
        rest.is_some_and(|rest| !rest.starts_with(|next: char| next.is_alphanumeric() || next == '_'))
    })
}

/// The title of a block: its nodes, and how it goes through them.
pub(super) fn title_block(is_any: bool, nodes: &dyn Display, manner: &str) -> String {
    match is_any {
        true => format!("on one of {nodes}"),
        false => format!("on {nodes}{manner}"),
    }
}

/// Whether any line names a variable.
pub(super) fn needs(items: &[PreviewItem], name: &str) -> bool {
    items.iter().any(|item| match item {
        PreviewItem::Command { command, input, .. } => {
            names(title_of(command).unwrap_or(command), name) || input.iter().any(|file| names(file, name))
        }
        PreviewItem::Value { is: text, .. } | PreviewItem::Remark { text } | PreviewItem::Task { text } => {
            names(text, name)
        }
        PreviewItem::Loop { turns, .. } => turns.iter().any(|turn| needs(turn, name)),
        PreviewItem::Block { title, items, .. } => names(title, name) || needs(items, name),
        PreviewItem::Heading { .. } => false,
    })
}

/// What a long shell program says of itself in its first line, also behind `sudo`.
pub(super) fn title_of(command: &str) -> Option<&str> {
    let program = command.strip_prefix("sudo -n sh -c '").unwrap_or(command);
    let (title, _) = program.strip_prefix(": ")?.split_once('\n')?;
    Some(title)
}

/// The same without the nodes that other blocks name, to see what reads alike.
pub(super) fn shape_of(items: &[PreviewItem]) -> Vec<PreviewItem> {
    let shapes = items.iter().map(|item| match item {
        PreviewItem::Block {
            when,
            items,
            nodes,
            title,
            measured_nodes,
            last,
        } => PreviewItem::Block {
            title: if nodes.is_some() {
                String::new()
            } else {
                title.clone()
            },
            when: *when,
            nodes: None,
            measured_nodes: measured_nodes.clone(),
            last: last.clone(),
            items: shape_of(items),
        },
        PreviewItem::Loop { turns, .. } => PreviewItem::Loop {
            title: String::new(),
            example: String::new(),
            turns: turns.iter().map(|turn| shape_of(turn)).collect(),
        },
        item => item.clone(),
    });
    shapes.collect()
}

/// The same without a node's name either, also where it is a part of a word.
pub(super) fn shape_on(items: &[PreviewItem], node: &NodeName) -> Vec<PreviewItem> {
    let is_letter = |letter: char| letter.is_alphanumeric();
    change(shape_of(items), Depth::Whole, &|text| {
        let mut pieces = text.split(node.as_str()).peekable();
        let mut shape = String::new();
        while let Some(piece) = pieces.next() {
            shape.push_str(piece);
            if let Some(next) = pieces.peek() {
                let is_apart = !shape.ends_with(is_letter) && !next.starts_with(is_letter);
                shape.push_str(if is_apart { "$node" } else { node.as_str() });
            }
        }
        shape
    })
}

/// What is done, without what is checked or waited for.
pub(super) fn commands_alone(items: Vec<PreviewItem>) -> Vec<PreviewItem> {
    let kept = items.into_iter().filter_map(|item| match item {
        PreviewItem::Remark { .. } => None,
        PreviewItem::Block {
            title,
            when,
            nodes,
            measured_nodes,
            last,
            items,
        } => Some(commands_alone(items))
            .filter(|items| !items.is_empty())
            .map(|items| PreviewItem::Block {
                title,
                when,
                nodes,
                measured_nodes,
                last,
                items,
            }),
        PreviewItem::Loop {
            title,
            example,
            turns,
        } => Some(PreviewItem::Loop {
            title,
            example,
            turns: turns.into_iter().map(commands_alone).collect(),
        }),
        item => Some(item),
    });
    kept.collect()
}

/// The same with `$node` for a node's name, unless the shell has a `$node` of its own.
pub(super) fn forget(items: Vec<PreviewItem>, node: &NodeName) -> Vec<PreviewItem> {
    change(items, Depth::SameNode, &|text| match text.contains("$node") {
        true => text.to_owned(),
        false => forget_node(text, node),
    })
}

/// Names the node in all but commands, where `$node` belongs to the shell.
pub(super) fn name(items: Vec<PreviewItem>, node: &NodeName) -> Vec<PreviewItem> {
    change(items, Depth::Words, &|text| name_node(text, node.as_str()))
}

/// Writes a module's internal variables, such as `$_pending`, like any other.
pub(super) fn with_plain_names(mut items: Vec<PreviewItem>) -> Vec<PreviewItem> {
    static INTERNAL: LazyRegex = LazyRegex::new(r"(\$\{?)_([a-z][a-z0-9_]*(?:-[a-z0-9_]+)*)");
    let mut names = BTreeSet::new();
    rename_values(&mut items, &mut names);
    if names.is_empty() {
        return items;
    }
    change(items, Depth::Whole, &|text| {
        // Any other such name is the shell's.
        let plain = |found: &Captures<'_>| {
            if names.contains(&found[2]) {
                format!("{}{}", &found[1], &found[2])
            } else {
                found[0].to_owned()
            }
        };
        INTERNAL.replace_all(text, plain).into_owned()
    })
}

fn rename_values(items: &mut [PreviewItem], renamed: &mut BTreeSet<String>) {
    for item in items {
        match item {
            PreviewItem::Value { name, .. } if name.len() > 1 && name.starts_with('_') => {
                name.remove(0);
                renamed.insert(name.clone());
            }
            PreviewItem::Block { items, .. } => rename_values(items, renamed),
            PreviewItem::Loop { turns, .. } => turns.iter_mut().for_each(|turn| rename_values(turn, renamed)),
            _ => {}
        }
    }
}

/// How far a change goes.
#[derive(Clone, Copy, PartialEq)]
enum Depth {
    Whole,
    /// Not into blocks for other nodes: there `$node` is another one.
    SameNode,
    /// The same without commands.
    Words,
}

/// The same with other commands and remarks.
fn change(items: Vec<PreviewItem>, depth: Depth, text_of: &dyn Fn(&str) -> String) -> Vec<PreviewItem> {
    let changed = items.into_iter().map(|mut item| {
        match &mut item {
            PreviewItem::Heading { .. } => {}
            PreviewItem::Command { .. } if depth == Depth::Words => {}
            PreviewItem::Command { command, as_root, .. } => {
                *command = text_of(command);
                *as_root = as_root.as_deref().map(text_of);
            }
            PreviewItem::Remark { text } | PreviewItem::Task { text } => *text = text_of(text),
            PreviewItem::Value { is, .. } => *is = text_of(is),
            PreviewItem::Loop { title, turns, .. } => {
                *title = text_of(title);
                for turn in turns {
                    *turn = change(std::mem::take(turn), depth, text_of);
                }
            }
            PreviewItem::Block {
                nodes,
                measured_nodes,
                ..
            } if matches!(depth, Depth::SameNode | Depth::Words)
                && (nodes.is_some() || measured_nodes.is_some()) => {}
            PreviewItem::Block { title, items, .. } => {
                *title = text_of(title);
                *items = change(std::mem::take(items), depth, text_of);
            }
        }
        item
    });
    changed.collect()
}
