//! Only its own job returns a host that a run has left out: a resume, the same runbook, or the rollback of that run.

use super::returns::Returns;
use crate::inventory::{Absence, MissedRun, NodeSet, Standing};
use crate::run::Author;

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
