//! The probes inside a value. Their failure stops a run even if nothing uses the value.

use std::any::Any;

use super::{English, Written};
use crate::evaluate::{ExecutionTarget, describe};
use crate::syntax::{CommandCall, On, Tree};

impl English<'_> {
    /// For each probe, its command as other lines name it, and what a run demands of it.
    pub fn probes(&self, written: &Written) -> Vec<(String, String)> {
        let mut found = Vec::new();
        self.collect_probes(written, "", &mut found);
        found
    }

    fn collect_probes(&self, tree: &dyn Tree, place: &str, found: &mut Vec<(String, String)>) {
        if let Some(on) = (tree as &dyn Any).downcast_ref::<On>() {
            let one = if on.any { "one of " } else { "" };
            let place = format!(" on {one}{}", self.nodes(&on.nodes.node));
            let mut scope = self.scope.clone();
            scope.frame.place = ExecutionTarget::default();
            self.collect_probes(&on.nodes, "", found);
            return English::new(self.resolver, &scope).collect_probes(&on.body, &place, found);
        }
        tree.for_each_child(&mut |child| self.collect_probes(child, place, found));
        if let Some(call) = (tree as &dyn Any)
            .downcast_ref::<CommandCall>()
            .filter(|it| !it.acts)
        {
            let command = self.command(&call.command);
            let expected = call.named.iter().find(|(name, _)| name.node == "expect");
            let output = expected.map(|(_, it)| format!(" and its output matches {}", describe(&it.node)));
            let demand = format!(
                "checks that {command} succeeds{place}{}",
                output.unwrap_or_default()
            );
            found.push((command, demand));
        }
    }
}
