//! A flaw is a fault of a host on which everything still runs, such as a file that its server would refuse at the next
//! start. `library/shell/flaws.sh` finds them.
//!
//! A later step may repair a flaw, as the copy of a certificate does for the file that names it. So a comparison only
//! notes a new one. The run judges it when it has nothing more to change on that host.

use std::time::Duration;

use super::Baseline;
use super::comparison::{Comparison, Fault};
use crate::library::HostState;
use crate::messages;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::progress::{Look, Progress};

/// A name server or a test may be slow once.
const PATIENCE: Duration = Duration::from_secs(10);

impl Comparison<'_, '_> {
    /// Describes the flaws that are new in this reading, if there are any.
    pub(super) fn new_flaws(&self, baseline: &Baseline, now: &HostState) -> Option<String> {
        let installation = &self.run.plan.inventory.installation;
        let flaws = now.flaws_since(baseline.state.as_deref()?);
        let flaws = flaws.filter(|it| !installation.ignores(&it.name));
        let texts = Vec::from_iter(flaws.map(|it| it.text.as_str()));
        (!texts.is_empty()).then(|| texts.join("; "))
    }

    pub(super) fn note_flaws(&self, baseline: &Baseline, now: &HostState) {
        let Some(flaws) = self.new_flaws(baseline, now) else {
            return;
        };
        // At the prompt, there is always another line.
        if !self.run.is_runbook {
            return self.note(messages::host_differs(self.node, &flaws));
        }
        let flawed = &mut self.run.state.borrow_mut().gate.hosts.flawed;
        flawed.entry(self.node.clone()).or_insert(baseline.clone());
    }

    /// Fails if the host still has a flaw that a comparison has noted.
    pub async fn judge_flaws(&self) -> Result<(), Interrupt> {
        let Some(baseline) = self.run.state.borrow_mut().gate.hosts.flawed.remove(self.node) else {
            return Ok(());
        };
        self.set_baseline(baseline.clone());
        // The next run must not take the flaw for the normal state, and give it to the other hosts.
        Box::pin(self.run.records().note_baseline(self.node, &baseline)).await;
        self.insist("its flaws", async |there| {
            self.await_repair(there, &baseline).await
        })
        .await?;
        self.take_baseline();
        self.run.records().note_compared(self.node, baseline);
        Ok(())
    }

    async fn await_repair(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<Option<Fault>, Interrupt> {
        let look = async |_| {
            let found = match self.read_again(there, baseline).await {
                Ok(now) => self.new_flaws(baseline, &now),
                Err(why) => Some(format!("{}: {why}", messages::state_unread())),
            };
            Ok(found.map_or(Look::Clear, Look::Pending))
        };
        let progress = Progress::new(self.run, there, "the host is as before", PATIENCE);
        let found = progress.until_clear(look).await?;
        Ok(found.map(|it| Fault::new(messages::host_differs(self.node, &it), String::new())))
    }
}
