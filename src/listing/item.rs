//! The lines of a listing, as a tree.

use super::line::{Line, replace_host};
use crate::inventory::NodeName;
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

    /// The same with a variable for its host everywhere, with one only for where it is sent, and as it is.
    pub fn forms(self, host: &NodeName, variable: &str) -> [Content; 3] {
        let (mut general, mut addressed) = (self.clone(), self.clone());
        if let (Content::Command(general), Content::Command(addressed)) = (&mut general, &mut addressed) {
            general.forget_host(host, variable);
            addressed.target.clone_from(&general.target);
        } else if let Some(text) = general.words_mut() {
            // A full stop after a name is not a part of it.
            let words = text.split_inclusive(char::is_whitespace).map(|it| {
                let (word, end) = it.split_at(it.trim_end().trim_end_matches('.').len());
                replace_host(word, host, &format!("${variable}")) + end
            });
            *text = words.collect();
        }
        [general, addressed, self]
    }
}
