use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use crate::evaluate::ExecutionTarget;
use crate::inventory::{NodeName, NodeSet};
use crate::plan::{Plan, forecast};

/// The name by which a person overrides that quorate spares the machine it runs on.
pub const OWN_MACHINE: &str = "own-machine";

/// Why a command is refused that would take down the machine on which quorate runs, and what to do about it.
pub fn describe_own_machine(command: &str, node: &NodeName) -> (String, String) {
    let why = format!("`{command}` would take down {node}, the machine on which quorate is running");
    let help = format!(
        "exclude {node}, or run quorate from another machine; to proceed anyway, pass --override {OWN_MACHINE}=\"why\" (quorate will go down with the machine, so run `quorate resume` once the machine is back)"
    );
    (why, help)
}

/// The nodes that a plan surely takes down, as far as that is known before anything is measured.
pub fn find_nodes_taken_down(plan: &Plan, limit: Option<&NodeSet>) -> NodeSet {
    let shutdowns = forecast(plan, limit).shutdowns.into_iter();
    shutdowns.map(|shutdown| shutdown.node).collect()
}

impl Executor<'_> {
    /// Refuses a runbook that takes down the machine on which quorate runs, as far as that is known before it begins.
    pub(super) fn spare_own_machine(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        if self.options.own_nodes.is_empty() {
            return Ok(());
        }
        let shutdowns = forecast(self.plan, self.options.limit.as_ref()).shutdowns;
        for shutdown in shutdowns
            .iter()
            .filter(|it| self.options.own_nodes.contains(&it.node))
        {
            let (why, help) = describe_own_machine(&shutdown.command, &shutdown.node);
            let mut there = context.clone();
            (there.step, there.span) = shutdown.step;
            there.frame.place = ExecutionTarget::Node(shutdown.node.clone());
            self.refuse(&there, OWN_MACHINE, why, Some(help))?;
        }
        Ok(())
    }
}
