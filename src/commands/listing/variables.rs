//! The values that only a real run can know, as variables of the shell.

use std::collections::HashMap;

use super::item::{Content, Item};
use super::line::Line;
use crate::lazy_regex::LazyRegex;
use crate::plan::StepId;
use crate::syntax::{Expression, Variable};

/// The measured variables that a step sees, oldest first.
pub(super) type Bindings = Vec<(String, Source)>;

/// A value by its index in [`Variables::measured`], or a field of it.
#[derive(Clone)]
pub(super) struct Source {
    pub index: usize,
    fields: Vec<String>,
}

impl From<usize> for Source {
    fn from(index: usize) -> Source {
        Source {
            index,
            fields: Vec::new(),
        }
    }
}

/// Something that a run measures.
#[derive(Default)]
pub(super) struct Measured {
    step: StepId,
    /// Its name in the runbook.
    name: String,
    shell_name: Option<String>,
    /// Empty if the title of a loop says it.
    about: String,
    /// What the variables in `about` mean.
    bindings: Bindings,
    /// The commands that show it.
    pub probes: Vec<Line>,
    /// The command whose whole output it is.
    pub output_of: Option<Line>,
    /// Whether that command must be sent even if nothing uses the value.
    pub is_needed: bool,
    /// Whether a comment names it.
    pub is_mentioned: bool,
    /// The variables that commands take from it, and whether each has several words. A row has one for each column.
    uses: Vec<(String, bool)>,
}

#[derive(Default)]
pub(super) struct Variables {
    pub measured: Vec<Measured>,
    pub bindings: Bindings,
    /// Which statement has taken each name of the shell.
    owners: HashMap<String, (StepId, String)>,
    /// The secrets that commands read.
    pub secrets: Vec<String>,
}

/// The variable for the host of an `on` inside so many others.
pub(super) fn host_variable(depth: usize) -> String {
    match depth {
        0 => "node".to_owned(),
        1 => "peer".to_owned(),
        _ => format!("peer_{depth}"),
    }
}

impl Variables {
    fn find(&self, name: &str) -> Option<Source> {
        let found = self.bindings.iter().rfind(|it| it.0 == name);
        found.map(|it| it.1.clone())
    }

    pub fn source_of(&self, written: &Expression) -> Option<Source> {
        let Expression::Variable(variable) = written else {
            return None;
        };
        let mut source = self.find(&variable.name.node)?;
        source
            .fields
            .extend(variable.fields.iter().map(|it| it.node.clone()));
        Some(source)
    }

    /// Lets a later statement use the name of a loop's variable.
    pub fn release(&mut self, index: usize) {
        self.measured[index]
            .shell_name
            .iter()
            .for_each(|it| _ = self.owners.remove(it));
    }

    /// Adds a value that `probes` and the variables in `inputs` show.
    pub fn add(
        &mut self,
        (step, name): (StepId, &str),
        about: String,
        mut probes: Vec<Line>,
        inputs: Vec<&Variable>,
    ) -> usize {
        probes.extend(self.probes_of(inputs));
        self.measured.push(Measured {
            step,
            name: name.to_owned(),
            about,
            bindings: self.bindings.clone(),
            probes,
            ..Measured::default()
        });
        self.measured.len() - 1
    }

    /// The commands that show these variables, unless the shell has them.
    pub fn probes_of(&self, inputs: Vec<&Variable>) -> Vec<Line> {
        let mut probes = Vec::new();
        for input in inputs.into_iter().filter_map(|it| self.find(&it.name.node)) {
            for probe in &self.measured[input.index].probes {
                if !probes.contains(probe) {
                    probes.push(probe.clone());
                }
            }
        }
        probes
    }

    /// Each call of a verb has its own variables, because its `finally` may run after the next call.
    fn shell_name(&mut self, index: usize) -> String {
        let Measured {
            step,
            name,
            shell_name,
            ..
        } = &self.measured[index];
        if let Some(known) = shell_name {
            return known.clone();
        }
        let mut base = name.trim_start_matches('_').replace('-', "_");
        // A name in capitals may be one of the shell's own.
        if !base.contains(char::is_lowercase) || base == "node" || base.starts_with("peer") {
            base.push('_');
        }
        let owner = (*step, name.clone());
        let mut candidates = std::iter::once(base.clone()).chain((2..).map(|it| format!("{base}{it}")));
        let is_free = |it: &String| self.owners.get(it).is_none_or(|known| *known == owner);
        let shell_name = candidates.find(is_free).unwrap_or_default();
        self.owners.insert(shell_name.clone(), owner);
        self.measured[index].shell_name = Some(shell_name.clone());
        shell_name
    }

    /// The shell's name for a value, or for one of its fields, that a command needs.
    pub fn use_value(&mut self, Source { index, fields }: Source, has_words: bool) -> String {
        let fields = fields.iter().map(|it| format!("_{}", it.replace('-', "_")));
        let name = fields.fold(self.shell_name(index), |name, field| name + &field);
        let uses = &mut self.measured[index].uses;
        if !uses.iter().any(|it| it.0 == name) {
            uses.push((name.clone(), has_words));
        }
        name
    }

    /// Puts the names of the shell for the variables in a comment, and has them explained.
    pub fn mention(&mut self, text: &str) -> String {
        static VARIABLE: LazyRegex = LazyRegex::new(r"\$(\w+(?:-\w+)*)");
        let named = VARIABLE.replace_all(text, |found: &regex::Captures<'_>| match self.find(&found[1]) {
            Some(Source { index, fields }) => {
                self.measured[index].is_mentioned = true;
                let names = std::iter::once(self.shell_name(index)).chain(fields);
                format!("${}", Vec::from_iter(names).join("."))
            }
            None => found[0].to_owned(),
        });
        named.into_owned()
    }

    /// Gives the values of a finished block their lines, and drops what nothing needs. A value may explain itself by
    /// an earlier one, so this goes backwards.
    pub fn settle(&mut self, items: Vec<Item>) -> Vec<Item> {
        let mut settled = Vec::new();
        for mut item in items.into_iter().rev() {
            if let Content::Value(index) = item.content {
                settled.extend(self.write_value(index).into_iter().rev());
                continue;
            }
            item.children = self.settle(item.children);
            // Several hooks may wait for the same.
            if matches!(item.content, Content::Check(_))
                && settled.last().is_some_and(|it: &Item| it.content == item.content)
            {
                continue;
            }
            if !item.children.is_empty() || !matches!(item.content, Content::Block(_) | Content::Fallback(_))
            {
                settled.push(item);
            }
        }
        settled.reverse();
        settled
    }

    fn explain(&mut self, index: usize) -> String {
        let outer = std::mem::replace(&mut self.bindings, self.measured[index].bindings.clone());
        let about = self.mention(&self.measured[index].about.clone());
        self.bindings = outer;
        about
    }

    fn write_value(&mut self, index: usize) -> Vec<Item> {
        let value = &self.measured[index];
        let (step, uses, probes) = (value.step, value.uses.clone(), value.probes.clone());
        if uses.is_empty() && !value.is_mentioned {
            let sent = value.output_of.clone().filter(|_| value.is_needed);
            return Vec::from_iter(sent.map(|it| Item::new(step, Content::Command(it))));
        }
        let name = self.shell_name(index);
        if let Some(line) = self.measured[index].output_of.clone() {
            let mut items = vec![Item::new(step, Content::Command(line.captured_as(&name)))];
            if self.measured[index].is_mentioned {
                let print = format!("printf '%s\\n' \"${name}\"");
                items.push(Item::new(
                    step,
                    Content::Local(print, "for the steps below".to_owned()),
                ));
            }
            return items;
        }
        let about = self.explain(index);
        let read = |(name, has_words): &(String, bool), about: &str| {
            let form = if *has_words { ", as quoted words" } else { "" };
            Item::new(
                step,
                Content::Local(format!("read -r {name}"), format!("{about}{form}")),
            )
        };
        if let [only] = &uses[..]
            && only.0 == name
            && !about.is_empty()
        {
            return vec![read(only, &about).with_probes(probes)];
        }
        let explanation =
            Item::new(step, Content::Comment(format!("${name} is {about}"))).with_probes(probes);
        let mut items = Vec::from_iter((!about.is_empty()).then_some(explanation));
        items.extend(
            uses.iter()
                .map(|it| match it.0.strip_prefix(&format!("{name}_")) {
                    Some(field) => read(it, &format!("its {field}")),
                    None if about.is_empty() => read(it, "its next item"),
                    None => read(it, "all of it"),
                }),
        );
        items
    }
}
