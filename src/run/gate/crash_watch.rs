//! Looks again at the units that the work has restarted, also if no module knows them. A service can pass every wait, and
//! crash while the run is on the next host.

use std::collections::BTreeMap;
use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use crate::check::meet;
use crate::evaluate::Reply;
use crate::inventory::NodeName;
use crate::journal::Replay;
use crate::messages;
use crate::plan::ServiceTarget;
use crate::run::execution_context::{ExecutionContext, Interrupt};
use crate::run::executor::Executor;
use crate::run::state::WatchedUnits;
use crate::shell::Ended;
use crate::transport::StepPath;
use crate::value::{CommandLine, quote};

/// The name for `--override`.
pub(crate) const CRASH_LOOP: &str = "crash-loop";

/// A host is looked at for so long after its turn, and once more after that.
const WATCH: Duration = Duration::from_secs(60);
/// Hosts that start together share a look.
const FRESH: Duration = Duration::from_secs(3);

pub(in crate::run) struct CrashWatch<'r, 'w>(pub &'r Executor<'w>);

impl CrashWatch<'_, '_> {
    /// A simulated host has only what modules model.
    pub fn applies(&self) -> bool {
        !self.0.plan.inventory.is_simulated && !self.0.is_dry_run()
    }

    /// Each unit comes with the number of its crashes so far.
    pub fn add(&self, node: &NodeName, units: impl Iterator<Item = (String, u64)>) {
        let installation = &self.0.plan.inventory.installation;
        let mut units = units.filter(|(unit, _)| !installation.ignores(unit)).peekable();
        if units.peek().is_some() {
            let mut state = self.0.state.borrow_mut();
            let watched = state.watched.entry(node.clone()).or_default();
            watched.crashes.extend(units);
            (watched.until, watched.fresh_until) = (self.0.now() + WATCH, Duration::ZERO);
        }
    }

    /// Follows a command of the runbook. A restart sets systemd's count of crashes back to 0.
    pub fn note_command(&self, node: &NodeName, ended: &Ended) {
        if let Some(watched) = self.0.state.borrow_mut().watched.get_mut(node) {
            watched.crashes.retain(|unit, _| !ended.has(unit, meet));
        }
        self.add(node, ended.restarted.iter().map(|unit| (unit.clone(), 0)));
    }

    /// What goes down with a service is no crash. A host that only leaves its pools stays watched.
    pub fn note_stop(&self, node: &NodeName, services: &[ServiceTarget]) {
        if self.applies() && services.iter().any(|it| it.service.has_process()) {
            self.forget(node);
        }
    }

    pub fn forget(&self, node: &NodeName) {
        self.0.state.borrow_mut().watched.remove(node);
    }

    /// Refuses if a unit has crashed on another host, or at the end of the run on any.
    pub async fn check(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        let (run, now) = (self.0, self.0.now());
        let is_due = |(node, watched): &(&NodeName, &WatchedUnits)| match context.node() {
            Some(own) => own != *node && watched.fresh_until <= now,
            None => true,
        };
        let mut due: Vec<(NodeName, WatchedUnits)> = {
            let state = run.state.borrow();
            let due = state.watched.iter().filter(is_due);
            due.map(|(node, it)| (node.clone(), it.clone())).collect()
        };
        due.retain(|(_, watched)| !watched.crashes.is_empty());
        let is_past = |replay: &Replay| replay.has_changes_left(&StepPath::default());
        if due.is_empty() || run.resume.replay().is_some_and(is_past) {
            return Ok(());
        }
        let looks = stream::iter(&due).map(async |(node, watched)| {
            let there = context.comparing(node, false);
            let reply = run.probe_status(&there, node, command(&watched.crashes)).await;
            (there, reply)
        });
        let looks: Vec<_> = looks.buffered(run.fan_out()).collect().await;
        for ((node, watched), (there, reply)) in due.iter().zip(looks) {
            // Other work may have taken the host down meanwhile. The prompt reports a crash only once.
            let is_watched = match context.node() {
                Some(_) => run.state.borrow().watched.contains_key(node),
                None => run.state.borrow_mut().watched.remove(node).is_some(),
            };
            // The budgets deal with a host that does not answer.
            if let Reply::Ran { output, .. } = reply
                && let Some(unit) = find_crashed(&output, &watched.crashes).filter(|_| is_watched)
            {
                let help = messages::read_its_log(node);
                run.refuse(&there, CRASH_LOOP, messages::crashes(&unit, node), Some(help))?;
            }
            let all = &mut run.state.borrow_mut().watched;
            match all.get_mut(node) {
                Some(watched) if watched.until > now => watched.fresh_until = now + FRESH,
                _ => _ = all.remove(node),
            }
        }
        Ok(())
    }
}

fn command(units: &BTreeMap<String, u64>) -> CommandLine {
    let names = Vec::from_iter(units.keys().map(|it| quote(it))).join(" ");
    CommandLine::from_quoted(format!(
        ": look for crashed units\n\
         [ ! -d /run/systemd/system ] || systemctl show -p ActiveState,SubState,NRestarts -- {names}"
    ))
}

/// `systemctl show` prints a paragraph for each name. Before version 235 it has no count.
fn find_crashed<'u>(shown: &str, units: &'u BTreeMap<String, u64>) -> Option<&'u str> {
    let mut all = units.iter().zip(shown.split("\n\n"));
    let found = all.find(|((_, before), paragraph)| {
        paragraph.lines().any(|line| match line.split_once('=') {
            Some(("NRestarts", count)) => count.parse().is_ok_and(|count: u64| count > **before),
            pair => matches!(
                pair,
                Some(("ActiveState", "failed") | ("SubState", "auto-restart"))
            ),
        })
    });
    found.map(|((unit, _), _)| unit.as_str())
}

#[cfg(test)]
mod tests {
    use super::find_crashed;

    #[test]
    fn only_a_new_crash_counts() {
        let units = [("a".to_owned(), 2), ("b".to_owned(), 0)].into();
        for (second, crashed) in [
            ("NRestarts=0\nActiveState=active\nSubState=running", None),
            ("NRestarts=0\nActiveState=inactive\nSubState=dead", None),
            ("NRestarts=1\nActiveState=active\nSubState=running", Some("b")),
            (
                "NRestarts=0\nActiveState=activating\nSubState=auto-restart",
                Some("b"),
            ),
            ("ActiveState=failed\nSubState=failed", Some("b")),
        ] {
            let shown = format!("NRestarts=2\nActiveState=active\nSubState=running\n\n{second}\n");
            assert_eq!(find_crashed(&shown, &units), crashed, "{second}");
        }
    }
}
