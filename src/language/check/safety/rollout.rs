//! The hosts that a block works through, as far as a warning needs to know them, and the pace that keeps half of each
//! group up. A group is often one application.

use super::away::Bits;
use super::error::CommandWarning;
use super::{FlowContext, SafetyAnalysis, State};
use crate::check::observed::{CANARY, lacks_no};
use crate::check::pace::Disruption;
use crate::check::settings::risk::{Call, Risk};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::ALL_NODES;
use crate::syntax::{
    ArithmeticOperator, Declaration, Expression, Mode, NodeExpression, On, Statement, find_all,
};

/// How many names may lead to a set of nodes.
const MOST_NAMES: usize = 8;

/// An `on` with several nodes. Steps that a single other host carries out inside it belong to it, too.
#[derive(Clone)]
pub(super) struct Rollout {
    pub all: Bits,
    /// The nodes of one turn.
    pub at_once: Bits,
    pub head: Span,
    /// The rollout around it.
    pub outer: Option<std::rc::Rc<Rollout>>,
}

impl SafetyAnalysis<'_, '_> {
    /// The rollout inside an `on` whose nodes only the run knows, such as `pg_nodes - pg_leader`.
    pub(super) fn estimate_rollout(
        &mut self,
        on: &On,
        head: Span,
        state: &State,
        flow: &FlowContext,
    ) -> Option<Rollout> {
        let all = (!on.any).then(|| self.estimate(&on.nodes.node, flow)).flatten();
        let Some(all) = all.filter(|it| it.count() > 1) else {
            return flow.rollout.clone();
        };
        let at_once = super::batches::count_at_once(on, &self.batches(on, &all, state));
        Some(Rollout {
            at_once: all.first(at_once),
            all,
            head,
            outer: flow.rollout.clone().map(std::rc::Rc::new),
        })
    }

    /// The nodes of a command that names several, such as `kubectl cordon n1 n2`.
    pub(super) fn named_rollout(&self, calls: &[Call], at: Span) -> Option<Rollout> {
        let named = calls.iter().map(|(_, arguments)| {
            let nodes = arguments.split(' ').filter_map(|word| self.places.node(word));
            nodes.fold(Bits::default(), |all, node| all.union(&node))
        });
        let all = named.max_by_key(Bits::count).filter(|it| it.count() > 1)?;
        Some(Rollout {
            at_once: all.clone(),
            all,
            head: at,
            outer: None,
        })
    }

    /// The innermost rollout over the hosts that a risk is about. A balancer is told about one pool member at a time.
    pub(super) fn rollout_for<'r>(&self, risk: &Risk, flow: &'r FlowContext) -> Option<&'r Rollout> {
        let roles = self.roles.iter().zip(&self.declared.services.entries);
        let own = roles.filter(|(_, it)| risk.service.is_some() && risk.concerns(&it.module, &it.name));
        let members = own.fold(Bits::default(), |all, (role, _)| all.union(&role.members));
        let mut rollouts = std::iter::successors(flow.rollout.as_ref(), |it| it.outer.as_deref());
        rollouts.find(|it| members.is_empty() || !it.all.both(&members).is_empty())
    }

    /// Whether a condition may single out one node, such as the leader. Any other can hold on all of them.
    pub(super) fn may_pick_a_node(&self, condition: &Spanned<Expression>) -> bool {
        let inner = find_all::<Spanned<Expression>>(condition).into_iter();
        inner.chain([condition]).any(|it| match &it.node {
            Expression::Compare { .. } => true,
            Expression::Variable(variable) => {
                variable.name.node == "node" || self.hosts.iter().any(|(name, _)| *name == variable.name.node)
            }
            _ => false,
        })
    }

    fn estimate(&mut self, written: &NodeExpression, flow: &FlowContext) -> Option<Bits> {
        match written {
            NodeExpression::Combined {
                left,
                operator: ArithmeticOperator::Subtract,
                ..
            } => self.estimate(&left.node, flow).map(|it| all_but_one(&it)),
            NodeExpression::Value(variable) => self.estimate_name(&variable.name.node, flow, MOST_NAMES),
            NodeExpression::Expression(inner) => self.estimate_value(&inner.node, flow, MOST_NAMES),
            other => self.nodes(other, flow),
        }
    }

    fn estimate_value(&mut self, written: &Expression, flow: &FlowContext, fuel: usize) -> Option<Bits> {
        match written {
            Expression::Name(name) | Expression::Word(name) => self.named_nodes(name, flow),
            Expression::Group(inner) => self.estimate_value(&inner.node, flow, fuel),
            Expression::Variable(variable) => {
                self.estimate_name(&variable.name.node, flow, fuel.checked_sub(1)?)
            }
            Expression::Arithmetic { left, operator, .. }
                if operator.node == ArithmeticOperator::Subtract =>
            {
                self.estimate_value(&left.node, flow, fuel)
                    .map(|it| all_but_one(&it))
            }
            _ => None,
        }
    }

    /// A parameter counts with its default.
    fn estimate_name(&mut self, wanted: &str, flow: &FlowContext, fuel: usize) -> Option<Bits> {
        let statements = find_all::<Spanned<Statement>>(self.script).into_iter();
        let mut values = statements.filter_map(|it| match &it.node {
            Statement::Let { name, value } if name.node == wanted => Some(&value.node),
            Statement::Declaration(declaration) => match &**declaration {
                Declaration::Param { parameter, .. } if parameter.name.node == wanted => {
                    parameter.default.as_ref().map(|it| &it.node)
                }
                _ => None,
            },
            _ => None,
        });
        let value = values.next().filter(|_| flow.depth == 0)?;
        self.estimate_value(value, flow, fuel)
    }
}

/// What is subtracted from a group is usually its leader.
fn all_but_one(nodes: &Bits) -> Bits {
    nodes.without(&nodes.first(1))
}

/// A group that would lose more than half of its hosts.
pub(super) struct Excess {
    group: String,
    count: usize,
    size: usize,
}

impl Excess {
    pub fn describe(&self) -> String {
        let Excess { group, count, size } = self;
        match group.as_str() {
            ALL_NODES => format!("{count} of {size} hosts"),
            _ => format!("{count} of the {size} hosts of `{group}`"),
        }
    }

    fn half(&self) -> usize {
        (self.size / 2).max(1)
    }
}

impl SafetyAnalysis<'_, '_> {
    /// The smallest such group, if any `at_once` of the `hosts` are down together.
    pub(super) fn find_excess(&self, hosts: &Bits, at_once: usize) -> Option<Excess> {
        if at_once < 2 {
            return None;
        }
        let groups = self.inventory.groups().map(|(group, nodes)| Excess {
            group: group.to_owned(),
            count: self.places.bits(nodes).both(hosts).count().min(at_once),
            size: nodes.len(),
        });
        groups
            .filter(|it| it.count > it.half())
            .min_by_key(|it| (it.size, it.group != ALL_NODES))
    }

    /// A statement that takes whole hosts down. Those that have a budget of their own are left to that.
    pub(super) fn check_hosts_down(
        &mut self,
        options: &[(Spanned<String>, Spanned<Expression>)],
        at: Span,
        flow: &FlowContext,
    ) {
        let is_reported = self
            .reported
            .iter()
            .any(|it| it.start >= at.start && it.start < at.end);
        if flow.in_outage || !lacks_no(options, CANARY) || is_reported {
            return;
        }
        self.leave_pace_to_run(Disruption::Host, flow);
        let is_own = |rollout: &&Rollout| flow.whole.as_ref().is_none_or(|(_, head)| *head == rollout.head);
        let Some(rollout) = flow.rollout.as_ref().filter(is_own) else {
            return;
        };
        let mut hosts = rollout.all.clone();
        for (role, entry) in self.roles.iter().zip(&self.declared.services.entries) {
            if role.budget.is_some() && !(entry.is_built_in && entry.module == "systemd") {
                hosts = hosts.without(&role.members);
            }
        }
        self.pace("takes the host down", (&hosts, rollout), at);
    }

    pub(super) fn leave_pace_to_run(&mut self, disruption: Disruption, flow: &FlowContext) {
        if let Some(start) = flow.open_pace {
            let known = self.paces.open.entry(start).or_insert(disruption);
            *known = disruption.max(*known);
        }
    }

    /// Slows a rollout down if it would take too many of a group's `hosts` at once, and warns. Returns whether it does.
    pub(super) fn pace(&mut self, effect: &str, (hosts, rollout): (&Bits, &Rollout), at: Span) -> bool {
        let Some(excess) = self.find_excess(hosts, rollout.at_once.count()) else {
            return false;
        };
        // A runbook that goes rack by rack has said which hosts may be down together.
        let goes_by_domain = find_all::<Spanned<Statement>>(self.script).iter().any(|it| {
            matches!(&it.node, Statement::On(on) if it.span.start == rollout.head.start
                && matches!(on.mode.as_ref().map(|it| &it.node), Some(Mode::By(_))))
        });
        if goes_by_domain {
            return false;
        }
        let most = self.paces.most.entry(rollout.head.start).or_insert(usize::MAX);
        *most = excess.half().min(*most);
        if self.paced.insert(at) {
            self.findings.push_overridable(CommandWarning::Paced {
                effect: effect.to_owned(),
                hosts: excess.describe(),
                most: *most,
                at,
            });
        }
        true
    }
}
