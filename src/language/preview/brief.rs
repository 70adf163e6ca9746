//! A plan in short, for the prompt: the commands of the statement itself.

use std::collections::BTreeSet;

use super::builder::PreviewBuilder;
use super::items::{commands_alone, with_plain_names};
use super::{PreviewContext, PreviewItem, When};
use crate::plan::resolve::{Part, for_each_part};
use crate::plan::{NodeLimit, Plan, StepId, StepKind, steps_within};

#[derive(Default)]
pub struct Brief {
    pub commands: Vec<PreviewItem>,
    /// The modules that take a host out around those, and put it back.
    pub take_outs: BTreeSet<String>,
    /// Their steps.
    pub take_out_steps: BTreeSet<StepId>,
    /// The services whose budgets are checked.
    pub budgets: BTreeSet<String>,
}

pub fn abridge_plan(plan: &Plan, known: PreviewContext) -> Brief {
    let plan = &*plan.under_limit(known.limit.as_ref());
    let limit = NodeLimit::new(plan, known.limit.as_ref());
    let mut builder = PreviewBuilder::new(plan, &limit);
    let steps = builder.resolver.runbook(&known.values, known.groups);
    let mut brief = Brief::default();
    for_each_part(&steps, &mut |resolved, part| match (&resolved.step.kind, part) {
        (StepKind::Verb { verb, body, .. }, _) if verb.takes_out() && resolved.step.acts() => {
            brief.take_outs.insert(verb.module.clone());
            brief.take_out_steps.insert(resolved.step.id);
            brief
                .take_out_steps
                .extend(steps_within(body).map(|step| step.id));
        }
        (_, Part::TakeDown(target)) if target.service.budget.is_some() && !resolved.scope.in_outage => {
            brief.budgets.insert(target.service.name.clone());
        }
        _ => {}
    });
    builder.hidden.clone_from(&brief.take_out_steps);
    let mut items = builder.steps(&steps);
    drop_failure_paths(&mut items);
    brief.commands = with_plain_names(commands_alone(items));
    super::mask_items(&mut brief.commands, plan.inventory.secrets());
    brief
}

fn drop_failure_paths(items: &mut Vec<PreviewItem>) {
    items.retain(|item| {
        !matches!(
            item,
            PreviewItem::Block {
                when: When::AfterFailure,
                ..
            }
        )
    });
    for item in items {
        match item {
            PreviewItem::Block { items, .. } => drop_failure_paths(items),
            PreviewItem::Loop { turns, .. } => turns.iter_mut().for_each(drop_failure_paths),
            _ => {}
        }
    }
}
