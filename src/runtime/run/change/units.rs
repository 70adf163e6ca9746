//! What a rollback asks of systemd, so that it ends with the service running.

use std::time::Duration;

use super::HostChange;
use super::log::Activation;
use crate::journal::EventKind;
use crate::run::act::{Act, CompletionCheck};
use crate::shell::{Ended, Order, OrderKind, full_name, read_orders};
use crate::transport::{Purpose, Request};
use crate::value::{CommandLine, Privilege, quote};

/// How long systemd counts the starts of a unit: `DefaultStartLimitIntervalSec` in systemd-system.conf(5).
const START_LIMIT_INTERVAL: Duration = Duration::from_secs(10);

impl HostChange<'_, '_> {
    fn has_real_units(&self) -> bool {
        !self.run.plan.inventory.is_simulated && !self.run.is_history(self.context)
    }

    /// Prints what the block's units have logged last. After the rollback, the old version's lines would hide it.
    pub(super) async fn show_logs(&self) {
        let run = self.run;
        let activations = self.log().activations.clone();
        let mut units = Vec::new();
        for unit in activations.iter().flat_map(|activation| &activation.order.units) {
            if !units.contains(&full_name(unit)) {
                units.push(full_name(unit));
            }
        }
        if units.is_empty() || !self.has_real_units() {
            return;
        }
        let units: Vec<&str> = units.iter().map(String::as_str).collect();
        let there = self.context.comparing(self.node, self.context.as_root);
        // A plain `restart` uses sudo by itself.
        let as_root =
            run.watch().may_read_as_root(&there) || activations.iter().any(|activation| activation.as_root);
        let log = run.watch().read_logs(&there, &units, as_root).await;
        if !log.is_empty() {
            run.record(EventKind::Note {
                place: self.context.further("its log").place(),
                text: log.trim_start().to_owned(),
            });
        }
    }

    /// The bad release may have crashed so often that systemd refuses to start the old one. Returns whether `act`, which
    /// has failed in a rollback, is a start that is worth a second try.
    pub async fn clear_start_limit(&self, act: &Act) -> bool {
        let run = self.run;
        let is_start = match &act.settles {
            CompletionCheck::Repetition(_) | CompletionCheck::Service(_, true) => true,
            _ => read_orders(act.command.as_str()).iter().all(|order| {
                let kind = order.as_ref().map(|order| order.kind);
                matches!(kind, Some(OrderKind::Restart | OrderKind::Start))
            }),
        };
        if !is_start {
            return false;
        }
        // Sudoers may allow only the restart.
        if !self.has_real_units() || !self.reset_failed(act).await {
            run.pause(self.context, START_LIMIT_INTERVAL).await;
        }
        true
    }

    async fn reset_failed(&self, start: &Act) -> bool {
        let units = Ended::by([start.command.as_str()]).launched;
        if units.is_empty() {
            return false;
        }
        let units: Vec<_> = units.iter().map(|unit| quote(unit)).collect();
        let mut command = CommandLine::from_quoted(format!("systemctl reset-failed {}", units.join(" ")));
        let as_root =
            start.command.runs_as_root(self.context.as_root) || start.command.as_str().starts_with("sudo ");
        if as_root {
            command = command.with_privilege(Privilege::Root);
        }
        // It is harmless, so a resume does not replay it.
        let request = Request {
            as_root,
            path: self.context.path.comparing(),
            ..Request::plain(
                Some(self.node.clone()),
                command,
                START_LIMIT_INTERVAL,
                Purpose::Act,
            )
        };
        let reply = self.run.io.transport.carry_out(&request).await;
        reply.is_ok_and(|outcome| outcome.status == 0)
    }

    /// systemd refuses to reload a unit that has ended. If the block's reload has ended it, this starts it.
    pub(super) fn start_instead(&self, reload: &Activation) -> Option<Activation> {
        let units = &reload.order.units;
        let watch = self.run.watch();
        let has_run =
            |unit: &String| watch.recall(self.node, |record| record.reloaded.contains(&full_name(unit)));
        if reload.order.kind != OrderKind::Reload || units.is_empty() || !units.iter().all(has_run) {
            return None;
        }
        let sudo = if reload.order.has_sudo { "sudo " } else { "" };
        let names: Vec<_> = units.iter().map(|unit| quote(unit)).collect();
        let order = Order {
            kind: OrderKind::Restart,
            again: format!("{sudo}systemctl restart {}", names.join(" ")),
            words: Vec::new(),
            ..reload.order.clone()
        };
        Some(Activation {
            order,
            ..reload.clone()
        })
    }
}
