//! Puts the steps of hosts that worked side by side in order, and joins those that are the same.

use std::collections::HashMap;

use super::line::{Line, SHELL_WORD};
use super::variables::{Measured, Variables};
use crate::inventory::{NodeName, NodeSet, forget_node, name_node};
use crate::journal::EventKind;
use crate::preview::{Hosts, fold_commands};
use crate::transport::StepPath;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Item {
    Comment(String),
    Command(Line),
    /// The place at which a variable gets its value, by its index in [`Variables::measured`].
    Value(usize),
    /// A measured `if` or `for`: what to say if no command follows from it, and what to say above its commands.
    Condition(Option<String>, Option<String>),
}

pub(super) struct Entry {
    pub path: StepPath,
    pub node: Option<NodeName>,
    pub item: Item,
}

/// Which hosts of an `on` have worked at the same time.
#[derive(Default)]
pub(super) struct Turns {
    /// For each `on` that works in batches or in parallel: how many hosts are at work, and the number of their batch.
    sets: HashMap<StepPath, (usize, usize)>,
    batches: HashMap<StepPath, usize>,
    latest: HashMap<NodeName, StepPath>,
}

impl Turns {
    pub fn take(&mut self, event: &EventKind) {
        match event {
            EventKind::NodesChosen { place, mode, .. } if !mode.follows_budgets() => {
                self.sets.insert(place.path.clone(), (0, 0));
            }
            EventKind::NodeStarted { path, .. } => {
                if let Some((busy, batch)) = self.sets.get_mut(&path.parent()) {
                    *batch += usize::from(*busy == 0);
                    *busy += 1;
                    self.batches.insert(path.clone(), *batch);
                }
            }
            EventKind::NodeEnded { path, .. } => {
                self.sets
                    .entry(path.parent())
                    .and_modify(|it| it.0 = it.0.saturating_sub(1));
            }
            _ => {}
        }
    }

    pub fn note_step(&mut self, path: &StepPath, node: Option<&NodeName>) {
        self.latest.extend(node.map(|node| (node.clone(), path.clone())));
    }

    /// The step that a node has begun last.
    pub fn latest(&self, node: &NodeName) -> Option<&StepPath> {
        self.latest.get(node)
    }
}

/// An item for some nodes, with `$node` for each of them.
#[derive(Clone)]
struct Row {
    depth: usize,
    nodes: NodeSet,
    item: Item,
}

pub(super) fn write(entries: Vec<Entry>, turns: &Turns, variables: &Variables, hosts: Hosts<'_>) -> String {
    let rows = arrange(settle(entries, variables), 0, turns);
    let mut lines = Vec::from_iter(
        variables
            .secrets
            .iter()
            .map(|name| format!("read -rs {name}  # a secret")),
    );
    let mut rest = &rows[..];
    while let Some(row) = rest.first() {
        let alike = rest.iter().take_while(|it| it.depth == row.depth);
        let mut count = 1;
        let written = match &row.item {
            Item::Command(line) => {
                let commands = alike.map_while(|it| match &it.item {
                    Item::Command(line) if it.nodes == row.nodes && line.host.is_none() => line.as_words(),
                    _ => None,
                });
                let folded = fold_commands(&Vec::from_iter(commands));
                count = folded.as_ref().map_or(1, |it| it.1);
                folded
                    .map_or(line.clone(), |it| Line::new(&it.0, false))
                    .write(&row.nodes, hosts)
            }
            Item::Value(index) => write_value(&variables.measured[*index], &row.nodes, hosts),
            Item::Comment(text) | Item::Condition(_, Some(text)) => {
                // In an outage, the waits of all hosts follow their block.
                let same = Vec::from_iter(alike.take_while(|it| it.item == row.item));
                count = same.len();
                let nodes: NodeSet = same.iter().flat_map(|it| &it.nodes).cloned().collect();
                comment(text, &nodes)
            }
            Item::Condition(..) => Vec::new(),
        };
        lines.extend(written.into_iter().map(|line| "  ".repeat(row.depth) + &line));
        rest = &rest[count..];
    }
    let (name, body) = SHELL_WORD;
    if lines.iter().any(|it| it.contains(&format!("$({name} "))) {
        lines.insert(0, format!("{name}() {{ {body}; }}"));
    }
    lines.into_iter().map(|line| line + "\n").collect()
}

fn comment(text: &str, nodes: &NodeSet) -> Vec<String> {
    let named = match nodes.len() {
        0 | 1 => name_node(text, &nodes.to_string()),
        _ => name_node(text, "\0").replace('\0', &format!("each of {nodes}")),
    };
    named.lines().map(|line| format!("# {line}")).collect()
}

fn write_value(measured: &Measured, nodes: &NodeSet, hosts: Hosts<'_>) -> Vec<String> {
    let finder = measured
        .finders
        .iter()
        .flat_map(|(node, line)| line.write(&node.iter().cloned().collect(), hosts));
    if measured.is_output {
        return finder
            .map(|command| format!("{}=$({command})", measured.name))
            .collect();
    }
    let mut lines = comment(&format!("${} is {}", measured.name, measured.about), nodes);
    lines.extend(finder);
    let reads = measured.uses.iter();
    lines.extend(reads.map(|(name, value)| {
        format!(
            "read -r {name}  # in the simulation: {}",
            value.replace('\n', " ")
        )
    }));
    lines
}

/// Drops the values and conditions that no command depends on, and gives each entry its depth.
fn settle(entries: Vec<Entry>, variables: &Variables) -> Vec<(StepPath, Row)> {
    let is_used =
        |index: &usize| variables.measured[*index].is_needed || !variables.measured[*index].uses.is_empty();
    // The blocks that have something to do; `true` once one is a condition with a line.
    let mut blocks: HashMap<StepPath, bool> = HashMap::new();
    let enclosing = |path: &StepPath| {
        std::iter::successors(Some(path.parent()), |it| (!it.is_empty()).then(|| it.parent()))
    };
    for entry in &entries {
        let does_something = match &entry.item {
            Item::Command(_) => true,
            Item::Value(index) => is_used(index),
            Item::Comment(_) => ["manual", "confirm"].contains(&entry.path.keyword()),
            Item::Condition(..) => false,
        };
        blocks.extend(
            enclosing(&entry.path)
                .filter(|_| does_something)
                .map(|it| (it, false)),
        );
    }
    let rows = entries.into_iter().filter_map(|Entry { path, node, item }| {
        let item = match (item, blocks.get_mut(&path)) {
            (Item::Value(index), _) if !is_used(&index) => {
                let measured = Some(&variables.measured[index]).filter(|it| it.is_mentioned)?;
                Item::Comment(format!("${} is {}", measured.name, measured.about))
            }
            (Item::Condition(_, Some(title)), Some(has_line)) => {
                *has_line = true;
                Item::Comment(format!("{title}:"))
            }
            (Item::Condition(otherwise, _), _) => Item::Comment(otherwise?),
            (item, _) => item,
        };
        let item = match (item, &node) {
            (Item::Comment(text), Some(node)) => Item::Comment(forget_node(&text, node)),
            (Item::Command(line), Some(node)) => Item::Command(line.without(node)),
            (item, _) => item,
        };
        let depth = enclosing(&path)
            .filter(|it| blocks.get(it) == Some(&true))
            .count();
        Some((
            path,
            Row {
                depth,
                nodes: node.into_iter().collect(),
                item,
            },
        ))
    });
    rows.collect()
}

/// `level` is the number of `on` blocks around the rows.
fn arrange(rows: Vec<(StepPath, Row)>, level: usize, turns: &Turns) -> Vec<Row> {
    let mut arranged = Vec::new();
    let mut rows = rows
        .into_iter()
        .map(|row| {
            let body = row.0.bodies().nth(level);
            (body, row)
        })
        .peekable();
    while let Some((body, row)) = rows.next() {
        let Some(body) = body else {
            arranged.push(row.1);
            continue;
        };
        let on = body.parent();
        let mut bodies = vec![(body, vec![row])];
        while let Some((Some(body), row)) =
            rows.next_if(|it| it.0.as_ref().is_some_and(|it| it.parent() == on))
        {
            match bodies.iter_mut().rfind(|it| it.0 == body) {
                Some((_, rows)) => rows.push(row),
                None => bodies.push((body, vec![row])),
            }
        }
        let mut groups: Vec<(Option<usize>, Vec<Row>)> = Vec::new();
        for (body, rows) in bodies {
            let rows = arrange(rows, level + 1, turns);
            let is_alone = |row: &Row| row.nodes.iter().map(NodeName::as_str).eq(body.node());
            let batch = turns
                .batches
                .get(&body)
                .copied()
                .filter(|_| rows.iter().all(is_alone));
            let is_same = |known: &[Row]| {
                known
                    .iter()
                    .map(|it| (it.depth, &it.item))
                    .eq(rows.iter().map(|it| (it.depth, &it.item)))
            };
            match groups
                .iter_mut()
                .find(|it| batch.is_some() && it.0 == batch && is_same(&it.1))
            {
                Some((_, known)) => known
                    .iter_mut()
                    .zip(&rows)
                    .for_each(|(known, row)| known.nodes.insert_all(&row.nodes)),
                None => groups.push((batch, rows)),
            }
        }
        arranged.extend(groups.into_iter().flat_map(|it| it.1));
    }
    arranged
}
