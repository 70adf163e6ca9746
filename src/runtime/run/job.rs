//! What a run does, and who does it.

use crate::journal::fingerprint;
use crate::plan::{Plan, describe_step, steps_within};
use crate::transport::Terminal;

/// The titles of the runbooks that `quorate on` and `quorate copy` write.
pub const ON_NODES_TITLE: &str = "on-nodes";
pub const ROLLING_TITLE: &str = "on-rolling";
pub const COPY_TITLE: &str = "copy-files";
/// That of `quorate roll-back`, and its question about the commands that stay.
pub const ROLL_BACK_TITLE: &str = "roll-back";
pub const COMMANDS_STAY: &str = "commands-stay";
/// These take back the run that their parameter `of` names.
pub const ROLLBACK_TITLES: [&str; 2] = [ROLL_BACK_TITLE, "roll-back-nodes"];

/// What a run does, on whichever hosts.
pub struct Job {
    /// The runbook's name. Where that says nothing about the work, a fingerprint follows it.
    pub name: String,
    /// The run that it reverses.
    pub rolls_back: Option<String>,
}

impl Job {
    /// `runbook` is empty at the prompt.
    pub fn of(plan: &Plan, runbook: &str) -> Job {
        let mut arguments = plan.arguments.iter();
        let rolls_back = arguments.find(|(name, _)| name == "of" && ROLLBACK_TITLES.contains(&runbook));
        let work: Vec<String> = match runbook {
            ON_NODES_TITLE | ROLLING_TITLE | COPY_TITLE => {
                let is_work = |name: &str| ["command", "target"].contains(&name) || name.starts_with("file-");
                let arguments = plan.arguments.iter().filter(|(name, _)| is_work(name));
                arguments.map(|(_, value)| value.to_string()).collect()
            }
            ROLL_BACK_TITLE => rolls_back.iter().map(|(_, run)| run.to_string()).collect(),
            "" | "-" => steps_within(&plan.steps)
                .map(|step| describe_step(&step.kind))
                .collect(),
            _ => Vec::new(),
        };
        let name = if work.is_empty() {
            runbook.to_owned()
        } else {
            let work = plan.inventory.secrets().masked(work.join("\n"));
            format!("{runbook}:{}", fingerprint(&work))
        };
        Job {
            name,
            rolls_back: rolls_back.map(|(_, run)| run.to_string()),
        }
    }
}

/// Who writes the records of a run.
pub struct Author {
    pub run: String,
    pub job: Job,
    pub owner: String,
    pub since: String,
    /// Without the lock, a run only reads records.
    pub has_lock: bool,
    /// For notes that are no part of the journal.
    pub terminal: Option<Terminal>,
}
