//! Finds the inventory's services that a `restart unit` or `losing unit` reaches, so that their budgets and checks apply to it.

use std::sync::Arc;

use super::build::{Builder, KnownTexts};
use crate::check::{ServiceDefinition, VerbDefinition};
use crate::syntax::{Arguments, Expression, ServiceAction, Statement, TemplatePart};

impl Builder<'_> {
    /// A name that only a run will know may be that of any of them.
    pub fn declared_behind_unit(&self, module: &str, statement: &Statement) -> Vec<Arc<ServiceDefinition>> {
        let arguments = match statement {
            Statement::Service(call) if call.action.node == ServiceAction::Restart => &call.arguments,
            Statement::Losing { services, .. } => services,
            _ => return Vec::new(),
        };
        let program = self.program;
        let words = arguments.positional.iter();
        let words = Vec::from_iter(words.map(|it| self.known_text(&it.node)));
        let is_plain_unit = |word: &Option<String>| {
            let service = word.as_ref().and_then(|it| program.service(module, it));
            service.is_some_and(|it| it.is_plain_unit())
        };
        let Some(at) = words.iter().position(is_plain_unit) else {
            return Vec::new();
        };
        let is_reached = |service: &&Arc<ServiceDefinition>| {
            if program.settings.unit(&service.module, &service.name).is_none() {
                return false;
            }
            let may_name = |word: &Option<String>| match word {
                Some(names) => names
                    .split_whitespace()
                    .any(|name| program.is_unit_of(name, service)),
                None => true,
            };
            program.is_declared(&service.module) && words[at + 1..].iter().any(may_name)
        };
        let services = program.all_services().into_iter();
        services.filter(is_reached).cloned().collect()
    }

    /// What the body of a verb knows of its parameters.
    pub fn texts_passed(&self, verb: &VerbDefinition, arguments: &Arguments) -> KnownTexts {
        // The last parameter takes a list then.
        if arguments.positional.len() > verb.parameters.len() {
            return Vec::new();
        }
        let names = verb.parameters.iter().map(|it| &it.name);
        let named = arguments.named.iter().map(|(name, value)| (&name.node, value));
        let passed = names.zip(&arguments.positional).chain(named);
        passed
            .filter_map(|(name, value)| Some((name.clone(), self.known_text(&value.node)?)))
            .collect()
    }

    fn known_text(&self, expression: &Expression) -> Option<String> {
        match expression {
            Expression::Word(word) => Some(word.clone()),
            Expression::Text(template) => match &template.parts[..] {
                [only] => match &only.node {
                    TemplatePart::Text(text) => Some(text.clone()),
                    TemplatePart::Variable(_) => None,
                },
                _ => None,
            },
            Expression::Variable(variable) if variable.fields.is_empty() => {
                let known = self.texts.iter().find(|(name, _)| *name == variable.name.node);
                known.map(|(_, text)| text.clone())
            }
            _ => None,
        }
    }
}
