//! Starts the units that ran before the work, and that nothing else would start before the host is compared.

use super::Baseline;
use super::comparison::Comparison;
use super::host_reading::with_user;
use crate::library::{Difference, HostState, Watch};
use crate::run::act::Act;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::progress::{Look, Progress};
use crate::value::{CommandLine, quote};

impl Comparison<'_, '_> {
    /// Starts the services that ran without being enabled, and those that the boot has not tried to start.
    pub async fn after_reboot(&self) -> Result<(), Interrupt> {
        let Some(baseline) = self.baseline() else {
            return Ok(());
        };
        if let Some(before) = baseline.state.as_deref() {
            let there = self.context.further("not enabled at boot");
            let units = match self
                .run
                .may_probe(&there, self.node, &HostState::command(Some(before)))
            {
                true => before.due_after_boot().collect(),
                false => before.started_by_hand().collect(),
            };
            self.start(&there, &baseline, units, |now, unit| {
                now.has_left_out(unit, before)
            })
            .await?;
        }
        self.start_behind_sockets(&baseline).await?;
        if let Some(baseline) = self.run.state.borrow_mut().gate.baselines.get_mut(self.node) {
            baseline.has_new_login = true;
        }
        Ok(())
    }

    /// Does what the next client would do. Only that shows whether a service behind a socket can still start.
    pub(super) async fn start_behind_sockets(&self, baseline: &Baseline) -> Result<(), Interrupt> {
        let there = self.context.further("behind sockets");
        match baseline.state.as_deref() {
            Some(before)
                if self
                    .run
                    .may_probe(&there, self.node, &HostState::command(Some(before))) =>
            {
                self.start(
                    &there,
                    baseline,
                    before.behind_sockets().collect(),
                    HostState::is_idle,
                )
                .await
            }
            _ => Ok(()),
        }
    }

    /// Units may keep their data on any mount, so those come first.
    async fn start(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
        mut units: Vec<&str>,
        is_due: impl Fn(&HostState, &str) -> bool,
    ) -> Result<(), Interrupt> {
        let Some(before) = baseline.state.as_deref() else {
            return Ok(());
        };
        let excuses = self.excuses(baseline);
        let excuse = |name: &str| excuses.of(name);
        units.retain(|it| excuse(it).is_none());
        let mut watch = Watch::new(before, &excuse);
        if units.is_empty() {
            return Ok(());
        }
        let look = async |_| {
            let now = self.read_again(there, baseline).await.unwrap_or_default();
            units.retain(|it| is_due(&now, it));
            let mut found = watch.look(&now).into_iter();
            let mount = found.find(|it| matches!(it, Difference::Mount(_)) && !units.is_empty());
            Ok(mount.map_or(Look::Clear, |it| Look::Pending(it.to_string())))
        };
        let progress = Progress::new(self.run, there, "its mounts are back", self.patience());
        if progress.until_clear(look).await?.is_some() || units.is_empty() {
            return Ok(());
        }
        let words = Vec::from_iter(units.iter().map(|it| quote(it)));
        let command = CommandLine::from_quoted(format!("systemctl start --no-block {}", words.join(" ")));
        let mut act = Act::new(
            format!("start {}", units.join(" ")),
            with_user(command, baseline.as_root),
        );
        // The comparison reports a unit that does not start.
        act.ok = (0..256).collect();
        self.run.carry_out(there, &act).await.map(drop)
    }
}
