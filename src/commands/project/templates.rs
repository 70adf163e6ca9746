//! Renders the templates of a runbook for `check`.

use std::collections::BTreeMap;

use super::error::FaultyTemplate;
use super::{Project, with_local_files};
use crate::diagnostic::Problems;
use crate::evaluate::Groups;
use crate::library::{Facts, RenderError};
use crate::plan::resolve::Resolver;
use crate::plan::{NodeLimit, find_template_fault};

impl Project {
    /// Adds the first fault that a run with the default parameters would meet before its first change.
    pub(crate) fn check_templates(&self, problems: &mut Problems) {
        if self.is_simulated() || self.program().is_none() {
            return;
        }
        let given = BTreeMap::new();
        let Ok(plan) = self
            .plan(&given)
            .or_else(|_| self.outline(&given).map(with_local_files))
        else {
            return;
        };
        let limit = NodeLimit::new(&plan, None);
        let resolve = || Resolver::new(&plan, &limit, Default::default()).runbook(&[], Groups::default());
        let Some((at, error)) = find_template_fault(&plan, &Facts::new(), resolve).fault else {
            return;
        };
        let help = match error {
            RenderError::Faulty(_, help) => help,
            _ => None,
        };
        problems.push(FaultyTemplate {
            why: self.inventory.secrets().masked(error.to_string()),
            help,
            at,
        });
        problems.sort();
    }
}
