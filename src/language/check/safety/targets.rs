use std::sync::Arc;

use super::away::Bits;
use super::{FlowContext, SafetyAnalysis};
use crate::check::collect::Found;
use crate::check::listed_words::constant_text;
use crate::check::listed_words::listed_words;
use crate::diagnostic::Spanned;
use crate::inventory::{Inventory, NodeName};
use crate::syntax::{Arguments, ArithmeticOperator, CompareOperator, Expression, NodeExpression, Variable};

impl SafetyAnalysis<'_, '_> {
    /// The services among arguments, as far as they are written out.
    pub(super) fn services(&self, arguments: &Arguments, flow: &FlowContext) -> Vec<usize> {
        let mut services = Vec::new();
        for word in &arguments.positional {
            for word in self.words_of(word, flow).iter().flat_map(|words| words.iter()) {
                if let Found::One(index) = self.declared.services.find(&flow.module, word) {
                    services.push(index);
                }
            }
        }
        services
    }

    /// The words of an expression that is written out in the script.
    pub(super) fn words_of(
        &self,
        written: &Spanned<Expression>,
        flow: &FlowContext,
    ) -> Option<Arc<Vec<String>>> {
        let word = |expression: &Expression| match expression {
            Expression::Name(name) => Some(name.clone()),
            expression => constant_text(expression),
        };
        if let Some(text) = word(&written.node) {
            return Some(Arc::new(vec![text]));
        }
        listed_words(written, &word, &|name| {
            if let Some((_, words)) = self.words.iter().rev().find(|(known, _)| known == name) {
                return Some(words.clone());
            }
            match self.declared.constants.find(&flow.module, name) {
                Found::One(index) => self.learned.constants.get(index)?.1.clone(),
                _ => None,
            }
        })
    }

    pub(super) fn nodes(&mut self, written: &NodeExpression, flow: &FlowContext) -> Option<Bits> {
        match written {
            NodeExpression::Name(name) => self.named_nodes(name, flow),
            NodeExpression::Folded(text) | NodeExpression::Quoted(text) => self.places.written(text),
            NodeExpression::Value(variable) if variable.fields.is_empty() => {
                if let Some(host) = self.host(&variable.name.node, flow) {
                    return Some(host);
                }
                let (_, words) = self
                    .words
                    .iter()
                    .rev()
                    .find(|(known, _)| *known == variable.name.node)?;
                let mut set = Bits::default();
                for word in words.clone().iter() {
                    set = set.union(
                        &self
                            .named_nodes(word, flow)
                            .or_else(|| self.places.written(word))?,
                    );
                }
                Some(set)
            }
            NodeExpression::Expression(inner) => match &inner.node {
                Expression::Name(name) => self.named_nodes(name, flow),
                _ => None,
            },
            NodeExpression::Combined {
                left,
                operator,
                right,
            } => {
                self.depends_on_node |= names_value(&left.node) || names_value(&right.node);
                let (left, right) = (self.nodes(&left.node, flow)?, self.nodes(&right.node, flow)?);
                Some(match operator {
                    ArithmeticOperator::Subtract => left.without(&right),
                    ArithmeticOperator::Intersect => left.both(&right),
                    _ => left.union(&right),
                })
            }
            NodeExpression::Where { nodes, condition } => {
                let set = self.nodes(&nodes.node, flow)?;
                let inventory = self.inventory;
                self.places
                    .filter(&set, |node| holds_of(&condition.node, node, inventory))
            }
            NodeExpression::Value(_) => None,
        }
    }

    /// The nodes that `$node`, or the name that an `on each` gives, stands for.
    pub(super) fn host(&self, name: &str, flow: &FlowContext) -> Option<Bits> {
        if name == "node" {
            return flow.nodes.clone();
        }
        let known = self.hosts.iter().rev();
        let (_, nodes) = known.into_iter().find(|(known, _)| known == name)?;
        Some(nodes.clone())
    }

    /// Of the nodes in hand, those for which a condition surely holds and surely does not,
    /// where the inventory alone tells.
    pub(super) fn told(&mut self, condition: &Expression, flow: &FlowContext) -> (Bits, Bits) {
        match condition {
            Expression::Group(inner) => self.told(&inner.node, flow),
            Expression::Not(inner) => {
                let (yes, no) = self.told(&inner.node, flow);
                (no, yes)
            }
            Expression::And(left, right) => {
                let (left, right) = (self.told(&left.node, flow), self.told(&right.node, flow));
                (left.0.both(&right.0), left.1.union(&right.1))
            }
            Expression::Or(left, right) => {
                let (left, right) = (self.told(&left.node, flow), self.told(&right.node, flow));
                (left.0.union(&right.0), left.1.both(&right.1))
            }
            Expression::Compare {
                left,
                operator,
                right,
            } => {
                let Expression::Variable(subject) = &left.node else {
                    return Default::default();
                };
                let told = self.compared(subject, right, flow).unwrap_or_default();
                match operator.node {
                    CompareOperator::Is | CompareOperator::In => told,
                    CompareOperator::IsNot | CompareOperator::NotIn => (told.1, told.0),
                    _ => Default::default(),
                }
            }
            _ => Default::default(),
        }
    }

    /// Where `$node`, or a variable of it, is what stands to the right.
    fn compared(
        &mut self,
        subject: &Variable,
        right: &Spanned<Expression>,
        flow: &FlowContext,
    ) -> Option<(Bits, Bits)> {
        let nodes = flow.nodes.clone()?;
        let host = self.host(&subject.name.node, flow)?;
        let (yes, no) = match subject.fields.as_slice() {
            [] => {
                let set = self.set_of(right, flow)?;
                (host.both(&set), host.without(&set))
            }
            [variable] => {
                let words = self.words_of(right, flow)?;
                let inventory = self.inventory;
                let value = |node: &NodeName| match variable.node.as_str() {
                    "name" => Some(node.as_str().to_owned()),
                    variable => inventory.variable(node, variable).map(str::to_owned),
                };
                let yes = self
                    .places
                    .filter(&host, |node| Some(words.contains(&value(node)?)))?;
                (yes.clone(), host.without(&yes))
            }
            _ => return None,
        };
        if host == nodes {
            return Some((yes, no));
        }
        // Another node than the one in hand: it decides for all of them.
        match (yes.is_empty(), no.is_empty()) {
            (true, false) => Some((Bits::default(), nodes)),
            (false, true) => Some((nodes, Bits::default())),
            _ => None,
        }
    }

    fn set_of(&mut self, written: &Spanned<Expression>, flow: &FlowContext) -> Option<Bits> {
        match &written.node {
            Expression::Group(inner) => self.set_of(inner, flow),
            Expression::Name(name) => self.named_nodes(name, flow),
            Expression::Folded(text) => self.places.written(text),
            Expression::List(items) => {
                let mut set = Bits::default();
                for item in items {
                    set = set.union(&self.set_of(item, flow)?);
                }
                Some(set)
            }
            Expression::Variable(variable) if variable.fields.is_empty() => {
                match self.host(&variable.name.node, flow) {
                    // One name for several nodes is one of them at a time.
                    Some(host) => (host.count() == 1).then_some(host),
                    None => self.set_of_words(written, flow),
                }
            }
            _ => self.set_of_words(written, flow),
        }
    }

    pub(super) fn set_of_words(&mut self, written: &Spanned<Expression>, flow: &FlowContext) -> Option<Bits> {
        let mut set = Bits::default();
        for word in self.words_of(written, flow)?.iter() {
            let nodes = self.named_nodes(word, flow);
            set = set.union(&nodes.or_else(|| self.places.written(word))?);
        }
        Some(set)
    }

    pub(super) fn named_nodes(&mut self, name: &str, flow: &FlowContext) -> Option<Bits> {
        let declared = self.declared;
        if !matches!(declared.facts.find(&flow.module, name), Found::Nothing) {
            return None;
        }
        let group = declared.group(&flow.module, name);
        self.places.group(group).or_else(|| self.places.node(name))
    }
}

/// Whether a set of nodes is put together with a value in it, such as `mds_nodes - $host`.
fn names_value(written: &NodeExpression) -> bool {
    match written {
        NodeExpression::Value(_) => true,
        NodeExpression::Combined { left, right, .. } => names_value(&left.node) || names_value(&right.node),
        NodeExpression::Where { nodes, .. } => names_value(&nodes.node),
        _ => false,
    }
}

/// Whether a condition on a node's variables holds, where the inventory alone tells.
fn holds_of(condition: &Expression, node: &NodeName, inventory: &Inventory) -> Option<bool> {
    match condition {
        Expression::Group(inner) => holds_of(&inner.node, node, inventory),
        Expression::Not(inner) => Some(!holds_of(&inner.node, node, inventory)?),
        Expression::And(left, right) => {
            Some(holds_of(&left.node, node, inventory)? && holds_of(&right.node, node, inventory)?)
        }
        Expression::Or(left, right) => {
            Some(holds_of(&left.node, node, inventory)? || holds_of(&right.node, node, inventory)?)
        }
        Expression::Compare {
            left,
            operator,
            right,
        } => {
            let Expression::Name(variable) = &left.node else {
                return None;
            };
            let value = inventory.variable(node, variable)?;
            match operator.node {
                CompareOperator::Is => Some(value == constant_text(&right.node)?),
                CompareOperator::IsNot => Some(value != constant_text(&right.node)?),
                _ => None,
            }
        }
        _ => None,
    }
}
