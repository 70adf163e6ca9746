//! An `on` block in a preview: nodes with the same steps are shown once.

use super::builder::{PreviewBuilder, remark};
use super::items::{forget, name, needs, shape_on, title_block};
use super::{PreviewItem, When};
use crate::diagnostic::Spanned;
use crate::evaluate::describe_nodes;
use crate::inventory::NodeSet;
use crate::messages;
use crate::plan::OnStep;
use crate::plan::resolve::{Part, Resolved, Role, Scope};
use crate::syntax::{Expression, Mode, OnOption};

impl<'p> PreviewBuilder<'p> {
    pub fn on(&self, resolved: &Resolved<'p>, on: &OnStep) -> Vec<PreviewItem> {
        let (scope, parts) = (&resolved.scope, &resolved.parts[..]);
        let manner = self.manner(scope, on);
        if let [Part::Body(Role::Measured, inner, body)] = parts {
            let mut items = self.host_body(scope, inner, body);
            if let Some(name) = on.each.as_ref().filter(|name| needs(&items, name)) {
                let (name, is) = (name.clone(), "this node".to_owned());
                items.insert(0, PreviewItem::Value { name, is });
            }
            let described = describe_nodes(&on.nodes.node);
            let english = self.english(scope);
            let documented = english.documented("on", resolved.step.span);
            let title = title_block(
                on.any,
                &documented.unwrap_or_else(|| english.nodes(&on.nodes.node)),
                &manner,
            );
            return match items.is_empty() {
                true => items,
                false => vec![PreviewItem::Block {
                    title,
                    when: When::Perhaps,
                    nodes: None,
                    measured_nodes: Some(described),
                    last: None,
                    items,
                }],
            };
        }
        let (nodes, bodies) = match parts {
            [Part::Nodes(nodes), bodies @ ..] => (nodes, bodies),
            [Part::Refused(nodes)] => {
                return vec![remark(format!("refused: {}", messages::limit_skips_step(nodes)))];
            }
            _ => return Vec::new(),
        };
        let explained = self.explained.borrow().clone();
        let mut groups: Vec<(NodeSet, Vec<PreviewItem>)> = Vec::new();
        let mut as_sent = std::collections::HashMap::new();
        for part in bodies {
            let Part::Body(_, inner, body) = part else {
                continue;
            };
            let Some(node) = inner.node() else { continue };
            // All nodes are described in the same way, so that equal ones can be found.
            self.explained.borrow_mut().clone_from(&explained);
            let own = self.host_body(scope, inner, body);
            let items = forget(own.clone(), node);
            match groups.iter_mut().find(|(_, known)| *known == items) {
                Some((alike, _)) => alike.insert(node.clone()),
                None => {
                    groups.push((std::iter::once(node.clone()).collect(), items));
                    as_sent.insert(node, own);
                }
            }
        }
        groups.retain(|(_, items)| !items.is_empty());
        let last = on.options.iter().rev().find_map(|option| match &option.node {
            OnOption::Last(fact) if nodes.len() > 1 => Some(fact.node.clone()),
            _ => None,
        });
        let groups_differ = groups.len() > 1;
        let block_of = |alike: &NodeSet, items: &[PreviewItem]| {
            let items = match alike.first() {
                Some(node) if alike.len() == 1 => name(as_sent[node].clone(), node),
                _ => items.to_vec(),
            };
            let title = match (on.any, nodes.len()) {
                (true, _) => title_block(true, &nodes, ""),
                (false, 1) => title_block(false, alike, ""),
                // The line about the whole sequence has the order.
                (false, _) if on.mode != Mode::InParallel && groups_differ => {
                    let each = if alike.len() > 1 { "each " } else { "" };
                    let lacking = self.lacking_services(alike, nodes);
                    title_block(false, alike, &format!("{lacking}, {each}when its turn comes"))
                }
                (false, _) => title_block(false, alike, &manner),
            };
            PreviewItem::Block {
                title,
                when: When::Always,
                nodes: Some(alike.clone()),
                measured_nodes: None,
                last: last.clone(),
                items,
            }
        };
        let mut found = Vec::new();
        let shape_of = |(nodes, items): &(NodeSet, Vec<PreviewItem>)| {
            let node = nodes.first().expect("a group has a node");
            shape_on(items, node)
        };
        while let Some(group) = groups.first() {
            let (first, shape) = (&group.0, shape_of(group));
            let (alike, others): (Vec<_>, Vec<_>) =
                groups.iter().cloned().partition(|group| shape_of(group) == shape);
            let turns: Vec<PreviewItem> = alike
                .iter()
                .map(|(nodes, items)| block_of(nodes, items))
                .collect();
            let all = alike
                .iter()
                .fold(NodeSet::default(), |all, (nodes, _)| all.with_all(nodes));
            match turns.len() {
                1 => found.extend(turns),
                _ => found.push(PreviewItem::Loop {
                    title: format!("on {all}{manner}"),
                    example: first.to_string(),
                    turns: turns.into_iter().map(|turn| vec![turn]).collect(),
                }),
            }
            groups = others;
        }
        if found.len() > 1 && on.mode != Mode::InParallel {
            let order = format!(
                "works on {nodes}{manner}. The steps differ between nodes, so they are shown in {} groups, not in the order of the run",
                found.len()
            );
            found.insert(0, remark(order));
        }
        found
    }

    fn host_body(&self, scope: &Scope, inner: &Scope, body: &[Resolved<'p>]) -> Vec<PreviewItem> {
        let admission = self.resolver.admission(scope, inner, body);
        let budgets = admission.budgets.iter();
        let mut items: Vec<PreviewItem> = budgets.filter_map(|target| self.budget(target)).collect();
        items.extend(self.steps(&admission.guards));
        items.extend(self.steps(body));
        items
    }

    /// The services that others of these nodes run and a group of them does not: the usual reason for other steps.
    fn lacking_services(&self, group: &NodeSet, all: &NodeSet) -> String {
        let plan = self.resolver.plan;
        let services = plan.program.all_services().into_iter();
        let lacking = services.filter(|service| {
            let members = plan
                .inventory
                .group(&service.group)
                .filter(|_| service.is_guarded());
            members.is_some_and(|it| it.intersection(group).is_empty() && !it.intersection(all).is_empty())
        });
        match Vec::from_iter(lacking.map(|it| it.name.as_str())).join(", ") {
            names if names.is_empty() => names,
            names => format!(" (without {names})"),
        }
    }

    /// How the nodes of an `on` are taken.
    fn manner(&self, scope: &Scope, on: &OnStep) -> String {
        let text = |written: &Spanned<Expression>| self.message(scope, written);
        let mode = match &on.mode {
            Mode::Serially => "one after another".to_owned(),
            Mode::InParallel if self.has_canary(scope, on) => {
                "one first, then all at once unless it has restarted something".to_owned()
            }
            Mode::InParallel => "all at once".to_owned(),
            Mode::InBatches(sizes) => {
                let sizes: Vec<String> = sizes.iter().map(text).collect();
                format!("in batches of {}", sizes.join(" "))
            }
            Mode::By(_) if on.mode.follows_budgets() => {
                "one node alone first; once it has succeeded, as many in parallel as can be down together without failing a guard below (here a failing guard makes a node wait; if it still fails when all others are done, the node is skipped and the run ends as refused)".to_owned()
            }
            Mode::By(variable) => format!("one {variable} after another"),
        };
        let options = on.options.iter().filter_map(|option| match &option.node {
            OnOption::Last(fact) => Some(format!(
                ", ending with {} (found out during the run)",
                self.english(scope).name(fact)
            )),
            OnOption::Tolerating(count) => Some(format!(", of which {} may fail", text(count))),
            OnOption::AtMost(count) => Some(format!(", at most {} at once", text(count))),
            _ => None,
        });
        format!(", {mode}{}", options.collect::<String>())
    }

    fn has_canary(&self, scope: &Scope, on: &OnStep) -> bool {
        let plan = self.resolver.plan;
        !scope.in_outage && (!on.watched_commands(plan).is_empty() || !on.checked_groups(plan).is_empty())
    }
}
