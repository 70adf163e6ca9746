//! The lines of a listing, as a tree.

use super::line::{JOINERS, Line, replace_host};
use crate::inventory::{InventorySecrets, NodeName};
use crate::plan::StepId;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Content {
    Comment(String),
    /// A check or a wait.
    Check(String),
    Command(Line),
    /// A line for the operator's own shell, and its comment.
    Local(String, String),
    /// The title of the lines below it.
    Block(String),
    /// The same for lines that are only typed after a failure.
    Fallback(String),
    /// The place at which a variable gets its value, until it is known whether anything needs it.
    Value(usize),
}

#[derive(Debug, Clone)]
pub(super) struct Item {
    pub step: StepId,
    pub content: Content,
    /// The commands that show what it is about.
    pub probes: Vec<Item>,
    pub children: Vec<Item>,
}

impl Item {
    pub fn new(step: StepId, content: Content) -> Item {
        Item {
            step,
            content,
            probes: Vec::new(),
            children: Vec::new(),
        }
    }

    pub fn with_probes(self, probes: Vec<Line>) -> Item {
        let probes = probes.into_iter();
        Item {
            probes: probes
                .map(|it| Item::new(self.step, Content::Command(it)))
                .collect(),
            ..self
        }
    }

    pub fn with_children(self, children: Vec<Item>) -> Item {
        Item { children, ..self }
    }

    /// Changes its own content, that of its probes, and that of all lines below it.
    pub fn rewrite(&mut self, change: &mut dyn FnMut(&mut Content)) {
        change(&mut self.content);
        for inner in self.probes.iter_mut().chain(&mut self.children) {
            inner.rewrite(change);
        }
    }
}

impl Content {
    /// The part that is meant for a reader.
    pub fn words_mut(&mut self) -> Option<&mut String> {
        match self {
            Content::Comment(text)
            | Content::Check(text)
            | Content::Local(_, text)
            | Content::Block(text)
            | Content::Fallback(text) => Some(text),
            Content::Command(_) | Content::Value(_) => None,
        }
    }

    pub fn mask(&mut self, secrets: &InventorySecrets) {
        if let Content::Command(line) = self {
            secrets.mask(&mut line.before);
            secrets.mask(&mut line.after);
        } else if let Some(text) = self.words_mut() {
            secrets.mask(text);
        }
    }

    /// The ways to write it for several hosts, the most readable first: with a variable where its host is a word, where
    /// it is a part of one, only where the line is sent, and nowhere.
    pub fn forms(&self, host: &NodeName, variable: &str) -> Vec<Content> {
        let mut forms = Vec::from([JOINERS, ""].map(|joiners| self.without_host(host, joiners, variable)));
        if let (Content::Command(line), Content::Command(general)) = (self, &forms[0]) {
            let mut addressed = line.clone();
            addressed.target = general.target.clone();
            forms.push(Content::Command(addressed));
        }
        forms.push(self.clone());
        forms.dedup();
        forms
    }

    fn without_host(&self, host: &NodeName, joiners: &str, variable: &str) -> Content {
        let mut general = self.clone();
        if let Content::Command(line) = &mut general {
            line.forget_host(host, joiners, variable);
        } else if let Some(text) = general.words_mut() {
            // A full stop after a name is not a part of it.
            let words = text.split_inclusive(char::is_whitespace).map(|it| {
                let (word, end) = it.split_at(it.trim_end().trim_end_matches('.').len());
                replace_host(word, host, joiners, &format!("${variable}")) + end
            });
            *text = words.collect();
        }
        general
    }

    /// What it means while `variable` names `host`.
    pub fn for_host(&self, host: &NodeName, variable: &str) -> Content {
        let mut named = self.clone();
        if let Content::Command(line) = &mut named {
            line.name_host(host, variable);
        } else if let Some(text) = named.words_mut() {
            *text = text.replace(&format!("${variable}"), host.as_str());
        }
        named
    }
}
