//! The runs of the journal, without their entries: a journal may hold years of them.

use super::journal_folder::{LivenessLock, journal_folder, load_account};
use crate::journal::{Account, Journal, RunHeading};
use crate::project::ProjectError;

pub(crate) struct RunList {
    journal: Option<Journal>,
    /// The newest first.
    pub headings: Vec<RunHeading>,
}

impl RunList {
    pub fn read() -> Result<RunList, ProjectError> {
        let journal = Journal::open_if_there(&journal_folder()?)?;
        let mut headings = journal
            .as_ref()
            .map(Journal::headings)
            .transpose()?
            .unwrap_or_default();
        sort_newest_first(&mut headings);
        Ok(RunList { journal, headings })
    }

    /// Reads all entries of a run.
    pub fn load(&self, heading: &RunHeading) -> Result<Account, ProjectError> {
        let account = self.journal.as_ref().map(|it| load_account(it, &heading.run));
        let missing = || ProjectError::Given(format!("there is no run `{}`", heading.run));
        account.transpose()?.flatten().ok_or_else(missing)
    }

    pub fn is_alive(&self, heading: &RunHeading) -> bool {
        let folder = self.journal.as_ref().map(Journal::folder);
        folder.is_some_and(|folder| LivenessLock::feel(folder, &heading.run).is_some())
    }
}

/// Runs come in the order in which they entered the journal, and an imported one has an earlier or later time.
fn sort_newest_first(headings: &mut [RunHeading]) {
    headings.reverse();
    // The sort is stable: of those that began within one second, the last stays first.
    headings.sort_by(|one, other| other.when.cmp(&one.when));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn last_run_within_a_second_is_the_newest() {
        let begun = [("imported", 7), ("z", 5), ("a", 5), ("m", 5)];
        let mut headings = begun.map(|(run, second)| RunHeading {
            run: run.to_owned(),
            when: format!("2026-11-28 07:31:0{second}Z"),
            ..RunHeading::default()
        });
        sort_newest_first(&mut headings);
        assert_eq!(headings.map(|it| it.run), ["imported", "m", "a", "z"]);
    }
}
