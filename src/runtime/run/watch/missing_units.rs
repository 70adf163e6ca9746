//! Starts the units that ran before the work, and that nothing else would start before the host is compared.

use std::borrow::Cow;

use super::comparison::Comparison;
use super::judge::{Concern, Fault};
use super::reading::with_user;
use super::record::Baseline;
use crate::library::{Difference, Differences, HostState};
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::value::{CommandLine, quote};

impl Comparison<'_> {
    /// Starts the services that ran without being enabled, and those that the boot has not tried to start.
    pub async fn after_reboot(&self) -> Result<(), Interrupt> {
        let Some(baseline) = self.baseline() else {
            return Ok(());
        };
        if let Some(before) = baseline.state.as_deref() {
            let there = self.context.further("not enabled at boot");
            let units = if self.may_read(&there, before) {
                before.due_after_boot().collect()
            } else {
                before.started_by_hand().collect()
            };
            let is_due = |now: &HostState, unit: &str| now.has_left_out(unit, before);
            self.start(&there, &baseline, units, is_due).await?;
        }
        self.start_behind_sockets(&baseline).await?;
        self.change_baseline(|baseline| baseline.has_new_login = true);
        Ok(())
    }

    /// Does what the next client would do. Only that shows whether a service behind a socket can still start.
    pub async fn start_behind_sockets(&self, baseline: &Baseline) -> Result<(), Interrupt> {
        let there = self.context.further("behind sockets");
        let Some(before) = baseline
            .state
            .as_deref()
            .filter(|before| self.may_read(&there, before))
        else {
            return Ok(());
        };
        // A glance has the details of a unit only once that differs.
        let before = match &baseline.unused {
            Some(now) => before.completed_from(now),
            None => Cow::Borrowed(before),
        };
        let units = before.behind_sockets().collect();
        self.start(&there, baseline, units, HostState::is_idle).await
    }

    fn may_read(&self, there: &ExecutionContext, before: &HostState) -> bool {
        let command = before.command_again();
        self.watch.run.may_probe(there, self.node, &command)
    }

    /// Units may keep their data on any mount, so those come first.
    async fn start(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
        mut units: Vec<&str>,
        is_due: impl Fn(&HostState, &str) -> bool,
    ) -> Result<(), Interrupt> {
        let excuses = self.excuses(baseline);
        let excuse = |name: &str| excuses.of(name);
        units.retain(|unit| excuse(unit).is_none());
        let Some(before) = baseline.state.as_deref().filter(|_| !units.is_empty()) else {
            return Ok(());
        };
        let mut differences = Differences::new(before, &excuse);
        let look = async || {
            let now = self.read_again(there, baseline).await.unwrap_or_default();
            units.retain(|unit| is_due(&now, unit));
            let mut found = differences.look(&now).into_iter();
            let mount = found.find(|difference| matches!(difference, Difference::Mount(_)));
            mount.filter(|_| !units.is_empty()).map(Fault::LateMount)
        };
        let late_mount = self.watch.await_well(there, Concern::Mounts, look).await?;
        if late_mount.is_some() || units.is_empty() {
            return Ok(());
        }
        let words: Vec<_> = units.iter().map(|unit| quote(unit)).collect();
        let command = CommandLine::from_quoted(format!("systemctl start --no-block {}", words.join(" ")));
        let what = format!("start {}", units.join(" "));
        // The comparison reports a unit that does not start.
        self.watch
            .run
            .attempt(there, what, with_user(command, baseline.as_root))
            .await
    }
}
