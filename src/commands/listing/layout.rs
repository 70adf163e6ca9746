//! Writes the tree of a listing as text.

use std::collections::HashMap;

use super::item::{Content, Item};
use super::line::{Line, Logins, Target};
use crate::preview::{Hosts, fold_commands};

pub(super) fn write(items: &[Item], secrets: &[String], hosts: Hosts<'_>) -> String {
    let mut page = Page {
        logins: Logins::new(hosts),
        lines: Vec::new(),
        counts: HashMap::new(),
        shown: HashMap::new(),
        loops: HashMap::new(),
    };
    page.count_probes(items);
    page.loops.clear();
    page.items(items, "");
    let mut lines = page.logins.define_functions(&page.lines);
    lines.extend(secrets.iter().map(|name| format!("read -rs {name}  # a secret")));
    lines
        .into_iter()
        .chain(page.lines)
        .map(|line| line + "\n")
        .collect()
}

struct Page<'h> {
    logins: Logins<'h>,
    lines: Vec<String>,
    /// How often each probe is needed.
    counts: HashMap<String, usize>,
    /// The probes that are written out above, with their labels, and whether that line is commented out.
    shown: HashMap<String, (usize, bool)>,
    /// The first loop for each command of a probe.
    loops: HashMap<String, String>,
}

impl Page<'_> {
    /// A loop that has asked several hosts also shows what to ask one of them.
    fn probes_of(&mut self, item: &Item) -> Vec<String> {
        let mut probes = Vec::new();
        for probe in &item.probes {
            let Content::Command(line) = &probe.content else {
                continue;
            };
            let mut text = line.write(&self.logins);
            match &line.target {
                Target::Each(..) => _ = self.loops.entry(line.command.clone()).or_insert(text.clone()),
                Target::Variable(_) if line.only_for.is_none() => {
                    text = self.loops.get(&line.command).cloned().unwrap_or(text)
                }
                _ => {}
            }
            if let Some(hosts) = &line.only_for {
                text += &format!("  # only for {hosts}");
            }
            probes.extend((!probes.contains(&text)).then_some(text));
        }
        probes
    }

    fn count_probes(&mut self, items: &[Item]) {
        for item in items {
            for probe in self.probes_of(item) {
                *self.counts.entry(probe).or_default() += 1;
            }
            self.count_probes(&item.children);
        }
    }

    /// The probes of an item that are new, and the references to the others.
    fn split_probes(&mut self, item: &Item, is_disarmed: bool) -> (Vec<String>, String) {
        let (mut new, mut references) = (Vec::new(), String::new());
        for probe in self.probes_of(item) {
            let shown = self.shown.get(&probe).copied();
            if let Some((label, _)) = shown.filter(|it| is_disarmed || !it.1) {
                references += &format!(" [{label}]");
            } else if self.counts[&probe] > 1 {
                let label = shown.map_or(self.shown.len() + 1, |it| it.0);
                new.push(format!("{probe}  # [{label}]"));
                self.shown.insert(probe, (label, is_disarmed));
            } else {
                new.push(probe);
            }
        }
        (new, references)
    }

    /// `margin` begins with a `#` where pasting a line would do harm.
    fn items(&mut self, mut items: &[Item], margin: &str) {
        while let Some(item) = items.first() {
            let (folded, count) = fold(items).map_or((None, 1), |(line, count)| (Some(line), count));
            items = &items[count..];
            let (probes, references) = self.split_probes(item, margin.contains('#'));
            match &item.content {
                Content::Comment(text) | Content::Check(text) => {
                    self.comment(margin, &format!("{text}{references}"));
                    probes.iter().for_each(|it| self.code(margin, it));
                }
                Content::Command(line) => {
                    self.code(margin, &folded.as_ref().unwrap_or(line).write(&self.logins))
                }
                Content::Local(code, about) => {
                    probes.iter().for_each(|it| self.code(margin, it));
                    self.code(
                        margin,
                        &format!("{code}  # {}{references}", about.replace('\n', " ")),
                    );
                }
                Content::Block(title) | Content::Fallback(title) => {
                    probes.iter().for_each(|it| self.code(margin, it));
                    self.comment(margin, &format!("{title}{references}:"));
                    let is_disarmed = matches!(item.content, Content::Fallback(_)) && !margin.contains('#');
                    let indent = if is_disarmed { "#   " } else { "  " };
                    self.items(&item.children, &format!("{margin}{indent}"));
                }
                Content::Value(_) => {}
            }
        }
    }

    fn comment(&mut self, margin: &str, text: &str) {
        self.lines
            .extend(text.lines().map(|line| format!("{margin}# {line}")));
    }

    fn code(&mut self, margin: &str, text: &str) {
        // A margin inside a command of several lines would become a part of it.
        let inner = if margin.contains('#') { margin } else { "" };
        self.lines
            .push(format!("{margin}{}", text.replace('\n', &format!("\n{inner}"))));
    }
}

/// The first commands as one loop, if they are of one statement and differ in a single word, and how many they are.
fn fold(items: &[Item]) -> Option<(Line, usize)> {
    let Content::Command(first) = &items.first()?.content else {
        return None;
    };
    let commands = items.iter().map_while(|it| match &it.content {
        Content::Command(line) if line.target == first.target && it.step == items[0].step => line.as_words(),
        _ => None,
    });
    let (text, count) = fold_commands(&Vec::from_iter(commands))?;
    let mut line = Line::new(&text, false);
    line.target = first.target.clone();
    Some((line, count))
}
