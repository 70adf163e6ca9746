//! Which nodes each `on` uses under `--limit`.
//!
//! A limit chooses the hosts to maintain. It must not remove the steps that other hosts carry out for them.

use std::borrow::Cow;
use std::collections::HashMap;
use std::sync::Arc;

use super::step::{OnStep, Plan, Step, StepId, StepKind, steps_within};
use crate::check::conventions::UPGRADE_IN_ORDER;
use crate::diagnostic::Spanned;
use crate::inventory::{NodeName, NodeSet};
use crate::syntax::{ServiceAction, SimpleWord};

/// The name for `--override` when a limit leaves no node for a step that the selected hosts need.
pub const LIMIT_SKIPS_STEP: &str = "limit-skips-step";
/// The name for `--override` when a limit breaks the order of `last`.
pub const LIMIT_ORDER: &str = "limit-order";

/// What a limit does to an `on`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LimitRule {
    /// Maintenance: it uses the nodes inside the limit, and is skipped if there is none.
    Inside,
    /// It takes nodes down as a part of other work, so it can be neither skipped nor moved outside.
    InsideOrRefuse,
    /// It uses the nodes inside the limit, or else those outside.
    InsideOrOutside,
    /// It works for another node, as a load balancer does: all its nodes count, those inside the limit first.
    Everywhere,
}

/// A limit, applied to one plan.
#[derive(Debug, Default)]
pub struct NodeLimit {
    pub inside: Option<NodeSet>,
    /// Nodes that were excluded by name; no step uses them.
    pub excluded: NodeSet,
    rules: HashMap<StepId, LimitRule>,
}

/// What encloses a step.
#[derive(Clone, Copy, Default)]
struct Nesting {
    /// It is a part of the work on some node.
    is_nested: bool,
    /// It can refer to that node, by `each` or by a parameter.
    knows_node: bool,
    /// It belongs to a hook or a standard verb, so it is never the main loop of a runbook.
    is_procedure: bool,
}

impl Nesting {
    const FOR_A_NODE: Nesting = Nesting {
        is_nested: true,
        knows_node: true,
        is_procedure: true,
    };
}

impl NodeLimit {
    pub fn new(plan: &Plan, inside: Option<&NodeSet>) -> NodeLimit {
        let mut limit = NodeLimit {
            inside: inside.cloned(),
            ..NodeLimit::default()
        };
        if inside.is_some() {
            limit.excluded = plan.inventory.excluded().clone();
            limit.classify(plan, &plan.steps, Nesting::default());
            for hooks in plan.hooks.values() {
                for steps in [&hooks.before_stop, &hooks.after_stop, &hooks.after_start] {
                    limit.classify(plan, steps, Nesting::FOR_A_NODE);
                }
            }
        }
        limit
    }

    fn classify(&mut self, plan: &Plan, steps: &[Step], outer: Nesting) {
        for step in steps {
            let mut inner = outer;
            match &step.kind {
                StepKind::On(on) => {
                    self.rules.insert(step.id, choose_rule(on, outer));
                    inner.is_nested |= !on.any;
                    inner.knows_node |= !on.any && on.each.is_some();
                }
                // A user's verb at the top may hold the main loop. A standard verb is one procedure.
                StepKind::Verb { verb, .. } if plan.program.origin(verb.span).is_standard() => {
                    inner = Nesting::FOR_A_NODE
                }
                StepKind::Verb { verb, .. } if !outer.is_procedure => {
                    inner.knows_node = outer.is_nested && !verb.parameters.is_empty()
                }
                _ => {}
            }
            for body in step.kind.bodies() {
                self.classify(plan, body, inner);
            }
        }
    }

    pub fn rule(&self, step: StepId) -> LimitRule {
        self.rules.get(&step).copied().unwrap_or(LimitRule::Inside)
    }

    /// The nodes that a step uses of `all`; `None` if there is none although the step must not be skipped.
    pub fn select(&self, step: StepId, all: &NodeSet) -> Option<NodeSet> {
        let Some(limit) = self.inside.as_ref().filter(|_| !all.is_empty()) else {
            return Some(all.clone());
        };
        let inside = all.intersection(limit);
        let nodes = match self.rule(step) {
            LimitRule::Inside => return Some(inside),
            LimitRule::InsideOrRefuse => inside,
            LimitRule::InsideOrOutside if !inside.is_empty() => inside,
            LimitRule::InsideOrOutside | LimitRule::Everywhere => all.difference(&self.excluded),
        };
        (!nodes.is_empty()).then_some(nodes)
    }

    /// The order in which `on any` tries nodes: those inside the limit first.
    pub fn by_preference<'n>(&self, nodes: &'n NodeSet) -> impl Iterator<Item = &'n NodeName> {
        let is_inside = |node: &&NodeName| self.includes(node);
        nodes
            .iter()
            .filter(is_inside)
            .chain(nodes.iter().filter(move |node| !is_inside(node)))
    }

    pub fn includes(&self, node: &NodeName) -> bool {
        self.inside.as_ref().is_none_or(|limit| limit.contains(node))
    }
}

fn choose_rule(on: &OnStep, outer: Nesting) -> LimitRule {
    let is_guard = |kind: &StepKind| {
        matches!(
            kind,
            StepKind::Require(..) | StepKind::Wait { .. } | StepKind::Simple(SimpleWord::Fail, _)
        )
    };
    let only_guards =
        !on.body.iter().any(Step::acts) && steps_within(&on.body).any(|step| is_guard(&step.kind));
    match takes_own_node_down(&on.body) {
        true if outer.is_nested => LimitRule::InsideOrRefuse,
        true => LimitRule::Inside,
        // A loop that names its own nodes may be a rollout, which must not grow beyond the limit.
        false if !on.any && on.each.is_some() && outer.is_nested && !outer.is_procedure && !only_guards => {
            LimitRule::InsideOrRefuse
        }
        false if on.any || outer.knows_node => LimitRule::Everywhere,
        false if outer.is_nested || only_guards => LimitRule::InsideOrOutside,
        false => LimitRule::Inside,
    }
}

fn takes_own_node_down(steps: &[Step]) -> bool {
    steps.iter().any(|step| match &step.kind {
        StepKind::On(_) => false,
        StepKind::Service(call) => matches!(call.action.node, ServiceAction::Stop | ServiceAction::Restart),
        StepKind::Reboot(_) | StepKind::Losing(..) | StepKind::Leave(..) => true,
        kind => kind.bodies().into_iter().any(takes_own_node_down),
    })
}

impl OnStep {
    /// Whether its block can take down another node than its own.
    pub fn takes_others_down(&self) -> bool {
        steps_within(&self.body).any(|step| match &step.kind {
            StepKind::On(inner) => takes_own_node_down(&inner.body),
            StepKind::Verb { verb, .. } => !verb.memberships.is_empty(),
            _ => false,
        })
    }
}

impl Plan {
    /// Tells the plan's scripts which nodes a limit leaves out. `excluded` are those left out by name.
    pub fn set_limit(&mut self, inside: &NodeSet, excluded: &NodeSet) {
        Arc::make_mut(&mut self.inventory).set_limit(inside, excluded);
    }

    /// Adds to the nodes of `--without`.
    pub fn do_without(&mut self, nodes: &NodeSet) {
        Arc::make_mut(&mut self.inventory).without.insert_all(nodes);
    }

    /// The plan under a limit that was given only as an option of the run.
    pub fn under_limit(&self, inside: Option<&NodeSet>) -> Cow<'_, Plan> {
        let mut plan = Cow::Borrowed(self);
        if let Some(inside) = inside.filter(|_| !self.inventory.is_limited()) {
            plan.to_mut().set_limit(inside, &NodeSet::default());
        }
        plan
    }

    /// Whether a limit must not put the `last` node of a block before the nodes that it leaves out.
    ///
    /// After mere restarts all nodes are alike, in whatever order. A runbook that reads `outside_limit` checks the
    /// order itself.
    pub fn needs_whole_order(&self, on: &OnStep) -> bool {
        !self.program.reads_limit() && self.changes_node(&on.body)
    }

    /// Whether the run must stop when a finished node becomes the holder of `fact`: the block may install a new version,
    /// and the module of the fact cares about the order of versions.
    pub fn has_strict_order(&self, module: &str, fact: &Spanned<String>, on: &OnStep) -> bool {
        let fact = self.program.fact(module, &fact.node);
        fact.is_some_and(|it| self.cares_about_order(&it.module)) && self.changes_node(&on.body)
    }

    /// Whether the members of a module's system must get a new version before its leader does.
    pub fn cares_about_order(&self, module: &str) -> bool {
        let guard = self.program.guard(module, UPGRADE_IN_ORDER);
        guard.is_some_and(|guard| guard.module == module)
    }

    fn changes_node(&self, steps: &[Step]) -> bool {
        steps.iter().any(|step| match &step.kind {
            StepKind::On(_) | StepKind::Locally(_) => false,
            StepKind::Command(call) => call.acts,
            StepKind::Manual { .. } => true,
            StepKind::Verb { verb, .. } if self.program.origin(verb.span).is_standard() => {
                verb.irreversible || step.is_path_verb()
            }
            kind => kind.bodies().into_iter().any(|body| self.changes_node(body)),
        })
    }
}
