//! What a host's record of a run needs besides its paths, for `quorate roll-back`. The programs for paths write those, and
//! `stdlib/files/record.awk` describes the lines.
//!
//! A line is sent before its step, so that a run which dies there has left it.

use super::HostChange;
use super::recorded_host::RecordedHost;
use super::rollback::work_in;
use crate::library::RECORD_PROGRAM;
use crate::plan::{Step, StepKind};
use crate::run::act::{Act, PROBE_LIMIT};
use crate::run::execution_context::ExecutionContext;
use crate::shell::{NamedOrder, OrderKind, outlasts_rollback, read_orders};
use crate::transport::{Purpose, Request};
use crate::value::{CommandLine, quote};

impl HostChange<'_, '_> {
    pub async fn record_ahead(&self, act: &Act) {
        let run = self.run;
        let context = self.context;
        if run.plan.inventory.is_simulated || run.is_simulation() || context.undo.is_some() {
            return;
        }
        let lines = match act.path_request.as_deref() {
            None => self.order_lines(act),
            Some(_) if self.pending().is_none_or(|change| change.file.is_none()) => return,
            Some(request) => match request.ending() {
                Some(ending) => return self.with_record(|record| record.has_commit |= ending.is_committed),
                None => self.path_lines(act),
            },
        };
        if lines.is_empty() || run.is_history(context) {
            return;
        }
        for as_root in self.with_record(|record| record.accounts.clone()) {
            self.append(&lines, as_root).await;
        }
    }

    fn with_record<T>(&self, work: impl FnOnce(&mut RecordedHost) -> T) -> T {
        let mut records = self.run.environment.host_records.borrow_mut();
        work(records.entry(self.node.clone()).or_default())
    }

    fn path_lines(&self, act: &Act) -> Vec<String> {
        let as_root = act.command.runs_as_root(self.context.as_root);
        let stopped = self.with_record(|record| {
            record.accounts.insert(as_root);
            record.stopped.clone()
        });
        // The host looks for this one in the first line.
        let commands = self.has_lasting_commands().then(|| "commands".to_owned());
        let account = self
            .context
            .frame
            .user
            .as_ref()
            .map(|user| format!("account {user}"));
        let orders = stopped.iter().map(|order| format!("order {order}"));
        commands.into_iter().chain(account).chain(orders).collect()
    }

    fn order_lines(&self, act: &Act) -> Vec<String> {
        let mut lines = Vec::new();
        for (kind, order) in self.name_orders(act) {
            self.with_record(|record| match kind {
                OrderKind::Stop => _ = record.stopped.insert(order.clone()),
                _ => _ = record.stopped.remove(&order),
            });
            if kind != OrderKind::Start {
                lines.push(format!("order {order}"));
            }
        }
        lines
    }

    fn name_orders(&self, act: &Act) -> Vec<(OrderKind, NamedOrder)> {
        if !self.is_own_step() {
            return Vec::new();
        }
        let as_root = act.command.runs_as_root(self.context.as_root);
        let program = &self.run.plan.program;
        // A rollback has the modules of quorate and of the inventory, but not the runbook's.
        if let Some((target, kind)) = act.service_order()
            && let origin = program.origin(target.service.span)
            && origin.is_of_quorate()
        {
            let name = if origin.is_standard() {
                target.full_key()
            } else {
                target.name()
            };
            let order = NamedOrder {
                is_reload: false,
                manager: NamedOrder::STATEMENT.to_owned(),
                as_root,
                units: name.split_whitespace().map(str::to_owned).collect(),
            };
            return vec![(kind, order)];
        }
        let orders = read_orders(act.command.as_str()).into_iter().flatten();
        orders
            .filter_map(|order| Some((order.kind, NamedOrder::of(&order, as_root)?)))
            .collect()
    }

    /// Whether the run may have a command that a rollback leaves in place. The next lines at a prompt may have any.
    fn has_lasting_commands(&self) -> bool {
        let run = self.run;
        let is_lasting = |step: &&Step| match &step.kind {
            StepKind::Command(call) if call.acts && !run.plan.program.origin(step.span).is_of_quorate() => {
                let scope = run.scope(&ExecutionContext::default());
                outlasts_rollback(run.resolver().command(&scope, call).line.as_str())
            }
            _ => false,
        };
        !run.is_runbook
            || run.cached("lasting commands", || {
                work_in(&run.plan.steps).iter().any(is_lasting)
            })
    }

    /// A host that cannot take the line has no record of its paths either, which their step reports.
    async fn append(&self, lines: &[String], as_root: bool) {
        let Some(run) = self.run_id() else { return };
        let words = [
            RECORD_PROGRAM,
            "quorate-record",
            "append",
            run,
            self.node.as_str(),
        ];
        let words = words.into_iter().chain(lines.iter().map(String::as_str));
        let words: Vec<_> = words.map(quote).collect();
        let mut command = CommandLine::from_quoted(format!("sh -c {}", words.join(" ")));
        command.ends_soon = true;
        // It is harmless, so a resume does not replay it.
        let request = Request {
            as_root,
            path: self.context.path.comparing(),
            ..Request::plain(Some(self.node.clone()), command, PROBE_LIMIT, Purpose::Act)
        };
        let _ = self.run.io.transport.carry_out(&request).await;
    }
}
