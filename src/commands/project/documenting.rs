use std::collections::BTreeMap;
use std::sync::Arc;

use super::Project;
use crate::plan::{Plan, PlanError, build_outline};
use crate::report::{RunbookPage, neutralise_text, render_page, write_page};
use crate::syntax::is_page;

impl Project {
    /// Lays the program out for people who only read it; `given` are the values of `--set`, which may be few.
    ///
    /// # Errors
    ///
    /// [`PlanError`] when a parameter is unknown or wrong.
    ///
    /// # Panics
    ///
    /// When the script does not check; see [`Project::program`].
    pub(crate) fn outline(&self, given: &BTreeMap<String, String>) -> Result<Plan, PlanError> {
        let program = self.program().cloned();
        let program = program.expect("only a script that checks is laid out");
        build_outline(program, Arc::clone(self.inventory()), given)
    }

    /// The script as a Markdown page that is a runbook, too. A page is one already.
    ///
    /// `file` is where the script was found, and `cluster` what its plan is for, in words.
    pub(crate) fn write_page(&self, file: &str, plan: &Plan, cluster: &str) -> String {
        let text = self.main_text();
        if is_page(file) {
            return neutralise_text(text);
        }
        let name = file.strip_suffix(".runbook").unwrap_or(file);
        write_page(&RunbookPage {
            name,
            text,
            plan,
            cluster,
        })
    }

    /// The same as one page of HTML.
    pub(crate) fn write_html_page(&self, file: &str, plan: &Plan, cluster: &str) -> String {
        let title = plan.program.title.as_deref().unwrap_or(file);
        render_page(title, &self.write_page(file, plan, cluster))
    }
}
