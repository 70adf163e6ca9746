//! Tells from a run's events whether it has left anything changed. One that has not is no unfinished work.

use std::collections::HashSet;

use super::EventKind;
use crate::shell::only_looks;
use crate::transport::StepPath;

#[derive(Debug, Default)]
pub struct LeftChanges {
    /// The outermost blocks of hosts that have a change. The empty path stands for those outside any.
    blocks: HashSet<StepPath>,
}

impl LeftChanges {
    pub fn take<S>(&mut self, what: &EventKind<S>) {
        let changed = match what {
            EventKind::StepStarted { place, command, .. }
                if self.is_news(&place.path, command.as_deref()) =>
            {
                &place.path
            }
            EventKind::Answered { place, .. } if place.path.keyword() == "manual" => &place.path,
            EventKind::NodeEnded {
                path,
                changed: Some(false),
                ..
            } => {
                self.blocks.remove(path);
                return;
            }
            _ => return,
        };
        self.blocks.insert(changed.bodies().next().unwrap_or_default());
    }

    /// Whether a step may be the first change of its block.
    fn is_news(&self, step: &StepPath, command: Option<&str>) -> bool {
        let block = step.bodies().next().unwrap_or_default();
        step.keyword() != "probe" && !self.blocks.contains(&block) && !command.is_some_and(only_looks)
    }

    pub fn are_left(&self) -> bool {
        !self.blocks.is_empty()
    }
}
