//! Which `undo` and `finally` blocks of a run have reverted its work.

use foldhash::{HashSet, HashSetExt};

use super::RunFailureKind;
use super::row::What;
use super::run_history::RunHistory;
use crate::transport::StepPath;

/// Blocks whose undo or finally has run, so that what they did may be gone.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct TakenBack {
    /// Whether that is the runbook itself.
    pub whole: bool,
    /// The bodies on nodes.
    pub bodies: Vec<StepPath>,
}

/// The `undo` and `finally` blocks that have begun in a host's block.
#[derive(Default)]
struct BegunCleanups {
    finallys: Vec<StepPath>,
    has_undo: bool,
    has_changed: bool,
    /// Whether their last change has failed, which `has_changed` does not count.
    has_failed: bool,
    /// Whether all steps of the block had succeeded.
    follow_success: bool,
}

impl RunHistory {
    /// The blocks whose undo or finally has run to its end after something went wrong.
    pub fn taken_back(&self) -> TakenBack {
        let mut found = TakenBack::default();
        let mut ended: HashSet<StepPath> = HashSet::new();
        for row in self.rows() {
            match row.what {
                What::BodyEnded(false) if !self.is_over(&row.path) => {
                    ended.insert(row.path.clone());
                }
                What::BodyEnded(_) | What::BodyBegan => {
                    ended.remove(&row.path);
                }
                _ => {}
            }
        }
        for row in self
            .rows()
            .iter()
            .filter(|row| matches!(row.what, What::CleaningUp { .. }))
        {
            let outermost = row.bodies.iter().find(|body| ended.contains(*body)).cloned();
            // The `finally` of a verb or a turn that has succeeded is a finished step like any other.
            let is_after_success =
                matches!(row.what, What::CleaningUp { is_after_failure } if !is_after_failure);
            match outermost {
                Some(body) if is_after_success && row.path.parent() != body => {}
                Some(body) if !found.bodies.contains(&body) => found.bodies.push(body),
                Some(_) => {}
                None if row.bodies.iter().any(|body| self.is_over(body)) => {}
                None => {
                    found.whole |= self.exit_code().is_some_and(|code| code != 0)
                        && row.path.body() == StepPath::default()
                }
            }
        }
        found
    }

    /// The changes that were sent for a block.
    pub(crate) fn commands_in(&self, body: &StepPath) -> Vec<(&StepPath, &str)> {
        let rows = self
            .rows()
            .iter()
            .filter(|row| row.may_have_changed() && row.path.is_in(body));
        Vec::from_iter(rows.filter_map(|row| match &row.what {
            What::Command(it) => Some((&row.path, it.command.as_str())),
            _ => None,
        }))
    }

    /// The commands of a block that have succeeded, and that nobody has marked as done.
    pub fn finished_in(&self, body: &StepPath) -> Vec<&StepPath> {
        let rows = self.rows().iter().filter(|row| {
            row.path.is_in(body)
                && !row.path.is_cleanup()
                && matches!(&row.what, What::Command(it) if it.acts && it.is_success())
                && !self.is_finished(&row.path, row.node().map(String::as_str))
        });
        Vec::from_iter(rows.map(|row| &row.path))
    }

    /// Whether an `undo` of a block has changed something on its host, and no cleanup has failed. `failed` are the changes that the
    /// history has dropped.
    pub fn is_undone(&self, body: &StepPath, failed: &[(StepPath, &str)]) -> bool {
        let cleanups = self.cleanups_in(body, failed);
        // An `undo` that works on other hosts may have reverted what they had finished.
        let mut changes = self
            .rows()
            .iter()
            .filter(|row| row.path.is_in(body) && row.path.is_cleanup() && row.may_have_changed());
        let stays_here = changes.all(|row| row.path.node() == body.node());
        cleanups.has_undo && cleanups.has_changed && !cleanups.has_failed && stays_here
    }

    /// The `finally` blocks whose first change has failed after their block had succeeded. Only they need to run again.
    pub fn cleanups_to_retry(&self, failed: &[(StepPath, &str)]) -> Vec<StepPath> {
        let mut found = Vec::new();
        for body in self.taken_back().bodies {
            let cleanups = self.cleanups_in(&body, failed);
            if cleanups.finallys.iter().all(|it| it.parent() == body)
                && cleanups.follow_success
                && cleanups.has_failed
                && !(cleanups.has_undo || cleanups.has_changed)
            {
                found.extend(cleanups.finallys);
            }
        }
        found
    }

    fn cleanups_in(&self, body: &StepPath, failed: &[(StepPath, &str)]) -> BegunCleanups {
        let mut found = BegunCleanups {
            has_failed: failed.iter().any(|(it, _)| it.is_in(body) && it.is_cleanup()),
            ..BegunCleanups::default()
        };
        for row in self.rows().iter().filter(|row| row.path.is_in(body)) {
            match row.what {
                What::CleaningUp { is_after_failure } if row.path.keyword() == "finally" => {
                    found.follow_success |= !is_after_failure && row.path.parent() == *body;
                    found.finallys.push(row.path.clone());
                }
                What::CleaningUp { .. } => found.has_undo = true,
                _ => found.has_changed |= row.path.is_cleanup() && row.may_have_changed(),
            }
        }
        found
    }

    /// The `undo` and `finally` blocks outside any node that the failure at the end of the run has brought about.
    pub fn last_cleanups(&self) -> Vec<StepPath> {
        // A paused run runs none, so its latest ones belong to a failure that was caught.
        if self
            .exit_code()
            .is_none_or(|code| code == 0 || code == RunFailureKind::Paused.exit_code())
        {
            return Vec::new();
        }
        let rows = self.rows().iter().rev();
        rows.take_while(|row| row.path.is_cleanup() || !row.what.is_change())
            .filter(|row| {
                row.bodies.is_empty()
                    && row.what
                        == What::CleaningUp {
                            is_after_failure: true,
                        }
            })
            .map(|row| row.path.clone())
            .collect()
    }
}
