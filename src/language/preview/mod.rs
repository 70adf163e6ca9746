//! `quorate plan`: describes a plan without contacting a node.

mod brief;
mod builder;
mod cleanup;
mod command;
mod comments;
mod english;
mod guards;
mod items;
mod nodes;
mod secrets;
mod text;
mod wrap;

use serde::Serialize;

use crate::inventory::NodeSet;

use crate::plan::resolve::When;
pub use brief::{Brief, abridge_plan};
pub use builder::{PreviewBuilder, explain_plan};
pub use builder::{PreviewContext, preview_plan};
pub use comments::{condition_comment, pause_purpose, read_whether};
pub use english::{DescribedParameter, fill_description};
pub use secrets::declares_secret;
pub use text::{Hosts, fold_commands, write_preview, write_preview_on_screen};

/// Something that a plan will do, or that decides about it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum PreviewItem {
    /// A command, as the shell on the node gets it. `$node` stands for the node's name, and the name of a value
    /// for what only the run can know.
    Command {
        /// The command.
        command: String,
        /// Whether it changes something.
        changes: bool,
        /// Whether all its values are known.
        is_complete: bool,
        /// The file of this machine that it reads; it reads the archive of a folder, which ends with a `/`.
        #[serde(skip_serializing_if = "Option::is_none")]
        input: Option<String>,
        /// What of it `sudo` carries out, if it does: the command ends with that, in quotes.
        #[serde(skip)]
        as_root: Option<String>,
    },
    /// A guard, a wait, a question, or what else a reader has to know.
    Remark {
        /// In words.
        text: String,
    },
    /// A heading of the page that the runbook is.
    Heading {
        /// Its text.
        text: String,
    },
    /// What a person does.
    Task {
        /// In words.
        text: String,
    },
    /// A value that only the run can know, and that a command needs.
    Value {
        /// Its name in the commands.
        name: String,
        /// What it is, in words.
        is: String,
    },
    /// Each turn of a loop, written out. They differ in nodes and values only.
    Loop {
        /// What they go through, in words.
        title: String,
        /// Which one comes first.
        example: String,
        /// What is done in each turn.
        turns: Vec<Vec<PreviewItem>>,
    },
    /// Several of them together.
    Block {
        /// What holds for all of them, in words.
        title: String,
        /// When they happen.
        when: When,
        /// Where, if not where the block itself is; of several nodes each does them.
        #[serde(skip_serializing_if = "Option::is_none", serialize_with = "write_place")]
        nodes: Option<NodeSet>,
        /// The same in the words of the runbook, where only the run can know the nodes.
        #[serde(skip_serializing_if = "Option::is_none")]
        measured_nodes: Option<String>,
        /// What names the node that comes last, which only the run knows.
        #[serde(skip_serializing_if = "Option::is_none")]
        last: Option<String>,
        /// What is done.
        items: Vec<PreviewItem>,
    },
}

/// Masks the inventory's secrets. A command that had one is no longer complete, so nobody copies it as it is.
fn mask_items(items: &mut [PreviewItem], secrets: &crate::inventory::InventorySecrets) {
    for item in items {
        let texts: Vec<&mut String> = match item {
            PreviewItem::Command {
                command,
                is_complete,
                input,
                as_root,
                ..
            } => {
                for text in std::iter::once(command).chain(input).chain(as_root) {
                    *is_complete &= !secrets.mask(text);
                }
                continue;
            }
            PreviewItem::Remark { text } | PreviewItem::Task { text } => vec![text],
            PreviewItem::Value { is, .. } => vec![is],
            PreviewItem::Heading { .. } => continue,
            PreviewItem::Loop {
                title,
                example,
                turns,
            } => {
                turns.iter_mut().for_each(|turn| mask_items(turn, secrets));
                vec![title, example]
            }
            PreviewItem::Block { title, items, .. } => {
                mask_items(items, secrets);
                vec![title]
            }
        };
        for text in texts {
            secrets.mask(text);
        }
    }
}

/// What may end a run before its last step, besides failures.
#[derive(Debug, Default)]
pub struct Obstacles {
    /// The guards that are asked, each with what it says of itself.
    pub guards: Vec<(String, String)>,
    /// The messages with which the runbook ends itself, as they are written.
    pub reasons: Vec<String>,
}

// `serde` passes a reference.
fn write_place<S: serde::Serializer>(nodes: &Option<NodeSet>, out: S) -> Result<S::Ok, S::Error> {
    out.collect_str(&nodes.clone().unwrap_or_default())
}
