//! A flaw is a fault of a host on which everything still runs, such as a file that its server would refuse at the next
//! start. `library/shell/flaws.sh` finds them.
//!
//! A later step may repair a flaw, as the copy of a certificate does for the file that names it. So a comparison only
//! notes a new one. The run judges it when it has nothing more to change on that host.

use super::comparison::{Comparison, Complaint};
use super::judge::{Concern, Fault, STATE_UNREAD, new_flaws};
use super::record::Baseline;
use crate::library::HostState;
use crate::run::execution_context::{ExecutionContext, Interrupt};

impl Comparison<'_> {
    pub fn note_flaws(&self, baseline: &Baseline, before: &HostState, now: &HostState) {
        let Some(flaws) = new_flaws(&self.watch.plan.inventory.installation, before, now) else {
            return;
        };
        // At the prompt, there is always another line.
        if !self.watch.circumstances.is_runbook {
            return self.note(flaws.message(self.node));
        }
        let mut record = self.watch.record(self.node);
        record
            .due
            .after_last_change
            .get_or_insert_with(|| baseline.clone());
    }

    /// Fails if the host still has a flaw that a comparison has noted.
    pub async fn judge_flaws(&self) -> Result<(), Interrupt> {
        let Some(baseline) = self.watch.record(self.node).due.after_last_change.take() else {
            return Ok(());
        };
        self.open_unstored(&baseline);
        let check = async |there: &ExecutionContext| self.await_repair(there, &baseline).await;
        self.insist("its flaws", check).await?;
        self.close(baseline);
        Ok(())
    }

    async fn await_repair(
        &self,
        there: &ExecutionContext,
        baseline: &Baseline,
    ) -> Result<Option<Complaint>, Interrupt> {
        let installation = &self.watch.plan.inventory.installation;
        let look = async || match self.read_again(there, baseline).await {
            Ok(now) => new_flaws(installation, baseline.state.as_deref()?, &now),
            Err(why) => Some(Fault::Flaws(format!("{STATE_UNREAD}: {why}"))),
        };
        let Some(fault) = self.watch.await_well(there, Concern::Flaws, look).await? else {
            return Ok(None);
        };
        Ok(Some(self.complain(there, baseline, fault).await))
    }
}
