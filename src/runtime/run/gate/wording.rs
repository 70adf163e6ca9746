//! The words of a refusal by a budget.

use std::fmt::Display;

use super::count::Counted;
use crate::check::ServiceDefinition;
use crate::guard::{Budget, Loss};
use crate::inventory::{NodeName, NodeSet};
use crate::messages;

const NONE_MAY_BE_LOST: &str = "no member is allowed to be down";

/// The same without the node, so that `status` can list hosts together.
pub(super) fn budget_summary(budget: &Budget, service: &ServiceDefinition, counted: &Counted) -> String {
    let (name, down) = (&service.name, &counted.down);
    match down.is_empty() {
        true => format!("{name} can spare at most {budget}"),
        false => format!("{name} is already down on {down}, and can spare at most {budget}"),
    }
}

impl Counted {
    /// Why `node` may not go. `held` are the members that this run has taken down, and `out` the hosts that are out.
    pub(super) fn refusal(
        &self,
        budget: &Budget,
        node: &NodeName,
        service: &str,
        held: &NodeSet,
        out: &NodeSet,
        loss: &Loss,
    ) -> String {
        if let Some(why) = &self.blind {
            return format!(
                "cannot determine how many members of {service} are up, so it is not safe to take one \
                 down: {why}"
            );
        }
        // Inside `losing`, the node itself counts as down already.
        let by_run = match held.difference(&std::iter::once(node.clone()).collect()) {
            others if others.is_empty() => String::new(),
            others => format!("taken down by this run: {others}"),
        };
        let strangers = match self.strangers.len() {
            0 => String::new(),
            1 => "1 member is not in the inventory, so it counts as down".to_owned(),
            count => format!("{count} members are not in the inventory, so they count as down"),
        };
        let others = self
            .down
            .union(&out.intersection(&self.members))
            .difference(held)
            .difference(&std::iter::once(node.clone()).collect());
        let down = if others.is_empty() {
            String::new()
        } else {
            format!("already down: {others}")
        };
        let away: Vec<String> = [by_run, down, strangers]
            .into_iter()
            .filter(|part| !part.is_empty())
            .collect();
        let away = if away.is_empty() {
            String::new()
        } else {
            format!(" ({nodes})", nodes = away.join("; "))
        };
        let rule = match budget {
            Budget::Minority => messages::majority_must_stay(&loss.must_stay()),
            Budget::None => NONE_MAY_BE_LOST.to_owned(),
            // `--without` may have made it smaller.
            Budget::Nodes(_) if loss.may_be_away == 0 => NONE_MAY_BE_LOST.to_owned(),
            Budget::Nodes(_) => most_lost(&Budget::Nodes(loss.may_be_away as u32)),
            other => most_lost(&other),
        };
        match budget {
            Budget::Domains(_, domain) => {
                let left = format!(
                    "if {node} were taken down, {service} would have members down in {away} {domain}s",
                    away = loss.away
                );
                format!("{left}; {rule}{away}")
            }
            _ => {
                let stay = loss.members - loss.away.min(loss.members);
                let left = format!(
                    "taking {node} down would leave {stay} of {members} {service} members running",
                    members = loss.members
                );
                format!("{left}; {rule}{away}")
            }
        }
    }
}

fn most_lost(budget: &dyn Display) -> String {
    format!("at most {budget} may be down at a time")
}
