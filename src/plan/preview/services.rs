//! Services in a preview: their commands, with the guards before and the waits after them.

use super::builder::{BlockContext, PreviewBuilder, remark};
use super::{PlannedChange, PreviewItem};
use crate::evaluate::describe;
use crate::plan::{ServiceTarget, Step};
use crate::syntax::{Arguments, ServiceAction};
use crate::value::{Value, as_root_text};

impl PreviewBuilder<'_> {
    pub fn reboot(&self, context: &BlockContext) -> Vec<PreviewItem> {
        self.note_change(context, None);
        for service in self.plan.program.all_services() {
            let target = ServiceTarget::of(service.clone(), &[]);
            if service.budget.is_some() && self.is_here(context, &target) {
                self.note_change(context, Some((target, ServiceAction::Status)));
            }
        }
        let as_root = self.with_user(context, None).as_root;
        vec![
            remark("guard: every service of the node may be missing"),
            PreviewItem::Command {
                as_root: as_root.then(|| "reboot".to_owned()),
                command: if as_root {
                    as_root_text("reboot")
                } else {
                    "reboot".to_owned()
                },
                changes: true,
                is_complete: true,
                input: None,
            },
            remark("waits until the node is back"),
        ]
    }

    fn note_change(&self, context: &BlockContext, service: Option<(ServiceTarget, ServiceAction)>) {
        let mut forecast = self.forecast.borrow_mut();
        forecast.modules.extend(
            service
                .iter()
                .map(|(target, _)| Some(target.service.module.clone())),
        );
        if let Some(node) = context.frame.place.node() {
            forecast.changes.push(PlannedChange {
                node: node.clone(),
                service,
                as_root: context.as_root,
            });
        }
    }

    pub fn losing(&self, context: &BlockContext, services: &Arguments, body: &[Step]) -> Vec<PreviewItem> {
        let used = self
            .targets(context, ServiceAction::Stop, services)
            .unwrap_or_default();
        let used: Vec<ServiceTarget> = used
            .into_iter()
            .filter(|one| self.is_here(context, one))
            .collect();
        let mut items = Vec::new();
        for one in &used {
            self.note_change(context, Some((one.clone(), ServiceAction::Status)));
            items.extend(self.hooks(context, one, ServiceAction::Stop));
        }
        items.extend(self.steps(context.clone(), body));
        for one in &used {
            items.extend(self.hooks(context, one, ServiceAction::Start));
        }
        items.dedup();
        items
    }

    /// Guards before a stop, or waits after a start.
    fn hooks(&self, context: &BlockContext, used: &ServiceTarget, action: ServiceAction) -> Vec<PreviewItem> {
        // A service with a guard shows that guard. Without one, its stop must not look unguarded.
        if let Some(budget) = &used.service.budget
            && action == ServiceAction::Stop
            && !context.in_outage
            && used.service.before_stop.is_empty()
        {
            return vec![remark(format!(
                "guard: {} may lose {}",
                used.service.name, budget.node
            ))];
        }
        let Some(hooks) = self.plan.hooks.get(&used.key()) else {
            return Vec::new();
        };
        let steps = match action {
            ServiceAction::Start => &hooks.after_start,
            // An outage lifts these guards.
            _ if context.in_outage => return Vec::new(),
            _ => &hooks.before_stop,
        };
        let mut inner = context.clone();
        inner.frame = used.frame(&context.frame.place, action.word());
        self.steps(inner, steps)
    }

    /// Whether the node of a place has a service; of an unknown node nobody can tell.
    fn is_here(&self, context: &BlockContext, used: &ServiceTarget) -> bool {
        let Some(node) = context.frame.place.node() else {
            return true;
        };
        let groups = self.groups.borrow();
        let nodes = groups.of(&self.plan.inventory, &used.service.group);
        nodes.is_some_and(|nodes| nodes.contains(node))
    }

    pub fn services(
        &self,
        context: &BlockContext,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Vec<PreviewItem> {
        if action == ServiceAction::Status {
            return Vec::new();
        }
        let Some(used) = self.targets(context, action, arguments) else {
            let words = arguments.positional.iter().map(|word| describe(&word.node));
            let words: Vec<String> = words.collect();
            return vec![remark(format!("{}s {}", action.word(), words.join(" ")))];
        };
        let used: Vec<ServiceTarget> = used
            .into_iter()
            .filter(|one| self.is_here(context, one))
            .collect();
        let (mut items, mut after) = (Vec::new(), Vec::new());
        for one in &used {
            if action != ServiceAction::Start {
                items.extend(self.hooks(context, one, ServiceAction::Stop));
            }
            for single in one.one_by_one() {
                let mut inner = context.clone();
                inner.frame = single.frame(&context.frame.place, action.word());
                self.note_change(context, Some((single.clone(), action)));
                let template = self.plan.program.service_command(&single.service, action.word());
                let context = &self.with_user(&inner, Some(template));
                let known = self.told(&inner, |evaluator, frame| evaluator.command_line(frame, template));
                let is_complete = known.is_some();
                let text = known.map_or_else(
                    || self.with_names(&inner, template),
                    |command| command.to_string(),
                );
                items.push(PreviewItem::Command {
                    as_root: context.as_root.then(|| text.clone()),
                    command: if context.as_root {
                        as_root_text(&text)
                    } else {
                        text
                    },
                    changes: true,
                    is_complete,
                    input: None,
                });
            }
            if action != ServiceAction::Stop {
                after.extend(self.hooks(context, one, ServiceAction::Start));
            }
        }
        items.extend(after);
        items
    }

    /// The services of a statement in their order, where their names are known.
    fn targets(
        &self,
        context: &BlockContext,
        action: ServiceAction,
        arguments: &Arguments,
    ) -> Option<Vec<ServiceTarget>> {
        let words = arguments.positional.iter();
        let values = words.map(|word| self.told(context, |evaluator, frame| evaluator.evaluate(frame, word)));
        let values: Option<Vec<Value>> = values.collect();
        let targets = values.and_then(|values| {
            ServiceTarget::read(&self.plan.program, &context.frame.module, action, values)
        });
        if targets.is_none() {
            self.forecast.borrow_mut().modules.insert(None);
        }
        targets
    }
}
