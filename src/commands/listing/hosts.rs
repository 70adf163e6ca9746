//! An `on` block: one listing for all its hosts.

use super::item::{Content, Item};
use super::merge::{Shared, add_host, fits_lockstep, in_lockstep, in_turn};
use super::variables::host_variable;
use super::walk::Walker;
use crate::diagnostic::Spanned;
use crate::inventory::NodeSet;
use crate::messages;
use crate::plan::resolve::{Admission, Part, Resolved, Scope};
use crate::plan::{LimitRule, OnStep};
use crate::syntax::{ArithmeticOperator, Expression, Mode, NodeExpression, OnOption, find_all};
use crate::value::Type;

impl<'p> Walker<'p> {
    pub fn on(&mut self, resolved: &Resolved<'p>, on: &'p OnStep) -> Vec<Item> {
        let (step, scope) = (resolved.step.id, &resolved.scope);
        let known = match resolved.parts.first() {
            Some(Part::Nodes(nodes)) => Some(nodes),
            Some(Part::Refused(nodes)) => {
                let text = format!("stop here: {}", messages::limit_skips_step(nodes));
                return vec![Item::new(step, Content::Comment(text))];
            }
            _ => None,
        };
        // Where a run measures its hosts, the listing has the steps of each that it might find.
        let mut measured = Vec::new();
        if known.is_none() {
            let mut hosts = self.candidates(scope, &on.nodes);
            if matches!(
                self.limit.rule(step),
                LimitRule::Inside | LimitRule::InsideOrRefuse
            ) {
                hosts = self.limit.select(step, &hosts).unwrap_or_default();
            }
            measured.extend(hosts.iter().map(|it| self.words.resolver.on_node(scope, on, it)));
        }
        let parts = if known.is_some() {
            &resolved.parts
        } else {
            &measured
        };
        let is_single = known.is_some_and(|it| it.len() == 1 || on.any);
        let variable = host_variable(self.depth);
        let (mut hosts, mut shared, mut waits) = (NodeSet::default(), Vec::new(), Vec::new());
        let outer = std::mem::take(&mut self.deferred);
        self.depth += usize::from(!is_single);
        for part in parts {
            let Part::Body(_, inner, body) = part else {
                continue;
            };
            let Some(host) = inner.node() else { continue };
            let admission = self.words.resolver.admission(scope, inner, body);
            let mut items = self.host_body(on, inner, &admission, body, !is_single && !on.any);
            let mut deferred = self.variables.settle(std::mem::take(&mut self.deferred));
            // With a variable for the host's name in it, a secret would no longer be found.
            for item in items.iter_mut().chain(&mut deferred) {
                item.rewrite(&mut |content| content.mask(self.plan.inventory.secrets()));
            }
            if is_single {
                self.deferred = outer;
                let others = known.filter(|it| it.len() > 1 && resolved.step.acts());
                let hint = others.map(|it| match self.depth {
                    0 => format!("if {host} is down, use another of {it}"),
                    // The set may differ from host to host, which would keep them from sharing their lines.
                    _ => "if the next host is down, use another of its group".to_owned(),
                });
                let hint = hint.map(|it| Item::new(step, Content::Comment(it)));
                return hint.into_iter().chain(items).chain(deferred).collect();
            }
            hosts.insert(host.clone());
            add_host(&mut shared, items, host, hosts.len(), &variable);
            add_host(&mut waits, deferred, host, hosts.len(), &variable);
        }
        self.depth -= usize::from(!is_single);
        (self.step, self.deferred) = (step, outer);
        let mut items = self.share(resolved, on, shared, (&hosts, known.is_some()));
        items.extend(in_lockstep(waits, &variable));
        items
    }

    /// The lines of one host. Those of the next must not depend on them.
    fn host_body(
        &mut self,
        on: &OnStep,
        scope: &Scope,
        admission: &Admission<'p>,
        body: &[Resolved<'p>],
        has_peers: bool,
    ) -> Vec<Item> {
        let checked = std::mem::take(&mut self.checked);
        let is_watched = has_peers && !scope.in_outage && !on.watched_commands(self.plan).is_empty();
        let drain = if is_watched { self.plan.drain() } else { &[] };
        let mut leaving = self.words.resolver.resolve(scope.clone(), drain);
        let returning = leaving.split_off(drain.len().min(leaving.len()));
        let title = "if this block has restarted something on an earlier host";
        let budgets = admission.budgets.iter();
        let mut items: Vec<Item> = budgets
            .filter_map(|target| self.check_budget(scope, target))
            .collect();
        items.extend(self.steps(&admission.guards));
        items.extend(self.titled(title, &leaving));
        items.extend(self.steps(body));
        items.extend(self.titled(title, &returning));
        self.checked = checked;
        self.variables.settle(items)
    }

    fn share(
        &mut self,
        resolved: &Resolved<'p>,
        on: &OnStep,
        shared: Vec<Shared>,
        (hosts, is_known): (&NodeSet, bool),
    ) -> Vec<Item> {
        let (step, scope, variable) = (resolved.step, &resolved.scope, host_variable(self.depth));
        if shared.is_empty() {
            return Vec::new();
        }
        let is_free = scope.in_outage || !shared.iter().any(Shared::has_check);
        let is_together = (on.mode == Mode::InParallel && is_free) || !step.acts();
        let has_options = on
            .options
            .iter()
            .any(|it| matches!(it.node, OnOption::AtMost(_) | OnOption::Tolerating(_)));
        if is_known && is_together && !(has_options && step.acts()) && fits_lockstep(&shared, &variable) {
            return in_lockstep(shared, &variable);
        }
        let english = self.words.english(scope);
        let mut probes = Vec::new();
        let mut title = format!("on {}{hosts}", if on.any { "one of " } else { "" });
        if !is_known {
            let about = english
                .documented("on", step.span)
                .unwrap_or_else(|| self.describe_hosts(scope, on));
            title = format!(
                "on {}{}",
                if on.any { "one of " } else { "" },
                self.variables.mention(&about)
            );
            probes = self.first_probes(scope, |it, frame| _ = it.nodes(frame, &on.nodes));
            if probes.is_empty() && !about.contains('$') {
                probes = self.variables.probes_of(find_all(&on.nodes));
            }
        }
        let is_one = on.any || (!is_known && self.is_one_host(scope, &on.nodes.node));
        let mut is_ordered = is_known;
        if !is_one {
            title += &self.manner(scope, on, !is_free);
            for option in &on.options {
                match &option.node {
                    OnOption::AtMost(count) => {
                        title += &format!("; at most {} at once", self.words.message(scope, count))
                    }
                    OnOption::Tolerating(count) => {
                        title += &format!("; {} may fail", self.words.message(scope, count))
                    }
                    OnOption::As(_) => {}
                    OnOption::Last(fact) => {
                        title += &format!("; {} goes last", english.name(fact));
                        let last = Spanned::new(Expression::Name(fact.node.clone()), fact.span);
                        probes.extend(self.probes(scope, &last));
                        is_ordered = false;
                    }
                }
            }
        }
        let choice = match hosts.first() {
            Some(first) if is_ordered => {
                let mut others = hosts.clone();
                others.remove(first);
                Content::Local(
                    format!("{variable}={first}"),
                    format!("then repeat these lines for {others}"),
                )
            }
            _ if is_one => Content::Local(format!("read -r {variable}"), "its name".to_owned()),
            _ => Content::Local(
                format!("read -r {variable}"),
                "the next host; repeat these lines for each".to_owned(),
            ),
        };
        let mut children = vec![Item::new(step.id, choice)];
        children.extend(in_turn(shared, hosts));
        vec![
            Item::new(step.id, Content::Block(title))
                .with_probes(probes)
                .with_children(children),
        ]
    }

    fn describe_hosts(&self, scope: &Scope, on: &OnStep) -> String {
        let english = self.words.english(scope);
        match &on.nodes.node {
            NodeExpression::Name(name) => english.name(&Spanned::new(name.clone(), on.nodes.span)),
            other => english.nodes(other),
        }
    }

    fn manner(&self, scope: &Scope, on: &OnStep, has_checks: bool) -> String {
        match &on.mode {
            Mode::InParallel if !has_checks => ", at the same time".to_owned(),
            Mode::InParallel => ", at the same time as far as the checks allow".to_owned(),
            Mode::InBatches(sizes) => {
                let sizes = Vec::from_iter(sizes.iter().map(|it| self.words.message(scope, it)));
                format!(", in batches of {}", sizes.join(" "))
            }
            Mode::By(variable) if !on.mode.follows_budgets() => format!(", one {variable} at a time"),
            Mode::By(_) | Mode::Serially => ", one at a time".to_owned(),
        }
    }

    fn is_one_host(&self, scope: &Scope, nodes: &NodeExpression) -> bool {
        match nodes {
            NodeExpression::Name(name) => {
                let fact = self.plan.program.fact(&scope.frame.module, name);
                fact.is_some_and(|it| it.kind == Type::Node)
            }
            NodeExpression::Value(it) => self.type_of(&Expression::Variable(it.clone())) == Some(&Type::Node),
            _ => false,
        }
    }

    /// The hosts that a measured set can have.
    fn candidates(&self, scope: &Scope, nodes: &Spanned<NodeExpression>) -> NodeSet {
        if let Some(known) = self.words.resolver.nodes(scope, nodes) {
            return known;
        }
        match &nodes.node {
            NodeExpression::Where { nodes, .. } => self.candidates(scope, nodes),
            NodeExpression::Combined {
                left,
                operator,
                right,
            } => {
                let left = self.candidates(scope, left);
                match operator {
                    ArithmeticOperator::Subtract => left,
                    ArithmeticOperator::Intersect => left.intersection(&self.candidates(scope, right)),
                    _ => left.union(&self.candidates(scope, right)),
                }
            }
            _ => self.plan.inventory.nodes().map(|it| it.name.clone()).collect(),
        }
    }
}
