//! Writes the runbook of `quorate roll-back`.

use std::collections::BTreeSet;

use crate::inventory::{NodeSet, Typed};
use crate::library::jinja::render_own;

const TEMPLATE: &str = include_str!("../../../../stdlib/templates/roll-back.runbook.j2");

pub struct RollbackRunbook {
    pub title: &'static str,
    /// The name of its question, if commands of the run stay.
    pub question: Option<&'static str>,
    /// The hosts that miss the rollback.
    pub without: NodeSet,
    pub modules: BTreeSet<String>,
    /// The facts that name the hosts which go last.
    pub leaders: BTreeSet<String>,
    pub blocks: Vec<RollbackBlock>,
}

/// The work of one account. The last block of a host has its packages and its restarts.
pub struct RollbackBlock {
    /// `None` for the login.
    pub account: Option<String>,
    pub hosts: NodeSet,
    pub with_paths: NodeSet,
    pub with_packages: NodeSet,
    pub restarts: Vec<RollbackRestart>,
}

pub struct RollbackRestart {
    pub statement: String,
    pub words: String,
    pub hosts: NodeSet,
}

impl RollbackRunbook {
    pub fn write(&self) -> String {
        let has_packages = self.blocks.iter().any(|block| !block.with_packages.is_empty());
        let values = [
            ("title", text(self.title)),
            ("question", text(self.question.unwrap_or_default())),
            ("without", text(&self.without)),
            ("has_packages", Typed::Bool(has_packages)),
            ("modules", Typed::List(self.modules.iter().map(text).collect())),
            ("leaders", Typed::List(self.leaders.iter().map(text).collect())),
            (
                "blocks",
                Typed::List(self.blocks.iter().map(describe_block).collect()),
            ),
        ];
        render_own(TEMPLATE, values.into_iter())
    }
}

fn describe_block(block: &RollbackBlock) -> Typed {
    let describe_restart = |restart: &RollbackRestart| {
        table([
            ("statement", text(&restart.statement)),
            ("words", text(&restart.words)),
            ("hosts", text(&restart.hosts)),
        ])
    };
    let option = block.account.as_ref().map(|account| format!(", as {account}"));
    table([
        ("option", text(option.unwrap_or_default())),
        ("hosts", text(&block.hosts)),
        ("with_paths", text(&block.with_paths)),
        ("with_packages", text(&block.with_packages)),
        (
            "restarts",
            Typed::List(block.restarts.iter().map(describe_restart).collect()),
        ),
    ])
}

fn text(value: impl ToString) -> Typed {
    Typed::Text(value.to_string())
}

fn table<const COUNT: usize>(fields: [(&str, Typed); COUNT]) -> Typed {
    Typed::Table(
        fields
            .into_iter()
            .map(|(name, value)| (text(name), value))
            .collect(),
    )
}
