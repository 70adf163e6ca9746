//! Only its own job returns a host that a run has left out: a resume, the same runbook, or the rollback of that run.

use super::returns::Returns;
use crate::inventory::{Absence, MissedRun, NodeSet, Standing};
use crate::journal::fingerprint;
use crate::plan::{Plan, describe_step, steps_within};
use crate::run::Author;

/// The titles of the runbooks that `quorate on` and `quorate copy` write.
pub(crate) const ON_NODES_TITLE: &str = "on-nodes";
pub(crate) const ROLLING_TITLE: &str = "on-rolling";
pub(crate) const COPY_TITLE: &str = "copy-files";
const ROLLBACK_TITLE: &str = "roll-back-nodes";

/// What a run does, on whichever hosts.
pub(crate) struct Job {
    /// The runbook's name. Where that says nothing about the work, a fingerprint follows it.
    pub name: String,
    /// The run that it reverses.
    pub rolls_back: Option<String>,
}

impl Job {
    /// `runbook` is empty at the prompt.
    pub fn of(plan: &Plan, runbook: &str) -> Job {
        let mut arguments = plan.arguments.iter();
        let rolls_back = arguments.find(|(name, _)| name == "of" && runbook == ROLLBACK_TITLE);
        let work: Vec<String> = match runbook {
            ON_NODES_TITLE | ROLLING_TITLE | COPY_TITLE => {
                let is_work = |name: &str| ["command", "target"].contains(&name) || name.starts_with("file-");
                let arguments = plan.arguments.iter().filter(|(name, _)| is_work(name));
                arguments.map(|(_, value)| value.to_string()).collect()
            }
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

impl Author {
    /// Whether a run is this one, has its job, or is reversed by it.
    fn stands_for(&self, run: &str, job: &str) -> bool {
        run == self.run || job == self.job.name || self.job.rolls_back.as_deref() == Some(run)
    }

    pub(super) fn has_job_of(&self, record: &Absence) -> bool {
        record.is_of_run() && self.stands_for(&record.run, &record.job)
    }

    pub(super) fn makes_up_for(&self, missed: &MissedRun) -> bool {
        self.stands_for(&missed.run, &missed.runbook)
    }

    pub(super) fn standing_of(&self, record: &Absence, without: &NodeSet, is_resume: bool) -> Standing {
        let may_return = self.has_job_of(record)
            && record.missed.iter().all(|missed| self.makes_up_for(missed))
            && !without.contains(&record.node());
        if !may_return {
            Standing::Held
        } else if is_resume && record.run == self.run && !Returns::of(record).is_aside {
            Standing::Own
        } else {
            Standing::Returnable
        }
    }
}
