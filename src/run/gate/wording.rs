//! The words of a refusal by a budget.

use super::count::Counted;
use crate::check::ServiceDefinition;
use crate::guard::{Budget, Loss};
use crate::inventory::{NodeName, NodeSet};
use crate::messages;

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
            return messages::unknown_members(&service, &why);
        }
        // Inside `losing`, the node itself counts as down already.
        let by_run = match held.difference(&std::iter::once(node.clone()).collect()) {
            others if others.is_empty() => String::new(),
            others => messages::away_by_run(&others),
        };
        let strangers = match self.strangers.len() {
            0 => String::new(),
            1 => messages::stranger_away().to_owned(),
            count => messages::strangers_away(&count),
        };
        let others = self
            .down
            .union(&out.intersection(&self.members))
            .difference(held)
            .difference(&std::iter::once(node.clone()).collect());
        let down = if others.is_empty() {
            String::new()
        } else {
            messages::away_members(&others)
        };
        let away: Vec<String> = [by_run, down, strangers]
            .into_iter()
            .filter(|part| !part.is_empty())
            .collect();
        let away = if away.is_empty() {
            String::new()
        } else {
            messages::away_already(&away.join("; "))
        };
        let rule = match budget {
            Budget::Minority => messages::majority_must_stay(&loss.must_stay()),
            Budget::None => messages::none_may_be_lost().to_owned(),
            // `--without` may have made it smaller.
            Budget::Nodes(_) if loss.may_be_away == 0 => messages::none_may_be_lost().to_owned(),
            Budget::Nodes(_) => messages::most_lost(&Budget::Nodes(loss.may_be_away as u32)),
            other => messages::most_lost(&other),
        };
        match budget {
            Budget::Domains(_, domain) => {
                let left = messages::domains_missing(node, &service, &loss.away, domain);
                format!("{left}; {rule}{away}")
            }
            _ => {
                let stay = loss.members - loss.away.min(loss.members);
                let left = messages::too_few_left(node, &stay, &loss.members, &service);
                format!("{left}; {rule}{away}")
            }
        }
    }
}
