//! Guards and conditions in a preview, and what they say of themselves.

use super::PreviewItem;
use super::builder::PreviewBuilder;
use super::items::commands_alone;
use crate::check::GuardDefinition;
use crate::diagnostic::Spanned;
use crate::evaluate::{Stop, describe};
use crate::plan::describe_test;
use crate::plan::resolve::Scope;
use crate::syntax::{Arguments, Expression, GuardCall, Test, first_sentence};

impl PreviewBuilder<'_> {
    /// A guard in words; the first time also what it means, and what measures it.
    pub fn guard(&self, scope: &Scope, test: &Spanned<Test>, holding: &str) -> String {
        let Test::Guard(call) = &test.node else {
            return format!("{}{holding}", describe_test(&test.node));
        };
        let words = format!("{}{holding}", self.call(scope, call));
        if !self.explained.borrow_mut().insert(call.name.node.clone()) {
            return words;
        }
        let definition = self
            .resolver
            .plan
            .program
            .guard(&scope.frame.module, &call.name.node);
        let doc = definition.and_then(|guard| guard.doc.as_deref());
        if let Some(doc) = doc {
            let mut obstacles = self.obstacles.borrow_mut();
            if !obstacles.guards.iter().any(|(name, _)| *name == call.name.node) {
                obstacles
                    .guards
                    .push((call.name.node.clone(), first_sentence(doc)));
            }
        }
        let asked = match self
            .resolver
            .evaluate(scope, |evaluator, frame| evaluator.judge(frame, test))
        {
            Err(Stop::Need(asks)) => asks.iter().map(|ask| ask.command.to_string()).collect(),
            _ => Vec::new(),
        };
        // Most guards of a module read the same output.
        let is_new = |command: &String| self.explained.borrow_mut().insert(command.clone());
        let asked = asked.into_iter().filter(is_new);
        let asked: String = asked
            .map(|command| format!("  [first probe: {command}]"))
            .collect();
        match (doc.and_then(first_clause), definition) {
            (Some(about), Some(guard)) => {
                format!(
                    "{words}: {}{asked}",
                    self.fill_in(scope, about, guard, &call.arguments)
                )
            }
            _ => format!("{words}{asked}"),
        }
    }

    /// Only the commands of a block. Its guards are not shown, so they are explained where they appear next.
    pub fn without_guards(&self, build: impl FnOnce() -> Vec<PreviewItem>) -> Vec<PreviewItem> {
        let explained = self.explained.borrow().clone();
        let items = commands_alone(build());
        self.explained.replace(explained);
        items
    }

    /// The description of a guard, with its arguments in place of its parameter names.
    fn fill_in(
        &self,
        scope: &Scope,
        about: String,
        guard: &GuardDefinition,
        arguments: &Arguments,
    ) -> String {
        let parameters = guard.parameters.iter().enumerate();
        parameters.fold(about, |about, (place, parameter)| {
            match arguments.of_parameter(&parameter.name, place) {
                Some(value) => about.replace(&format!("`{}`", parameter.name), &self.argument(scope, value)),
                None => about,
            }
        })
    }

    /// An argument as it is written; of a variable the value, if that is known.
    fn argument(&self, scope: &Scope, written: &Spanned<Expression>) -> String {
        match &written.node {
            Expression::Variable(_) => self.message(scope, written),
            other => describe(other),
        }
    }

    /// A guard with its arguments.
    fn call(&self, scope: &Scope, call: &GuardCall) -> String {
        let value = |written: &Spanned<Expression>| self.argument(scope, written);
        let arguments = &call.arguments;
        let positional = arguments
            .positional
            .iter()
            .map(|word| format!(" {}", value(word)));
        let named = arguments.named.iter();
        let named = named.map(|(name, word)| format!(" {}={}", name.node, value(word)));
        let words: String = positional.chain(named).collect();
        format!("{}{words}", call.name.node)
    }

    /// Keeps the words with which a runbook ends itself, as they are written.
    pub fn note_reason(&self, written: Option<&Spanned<Expression>>) {
        let Some(written) = written else { return };
        let text = describe(&written.node).trim_matches('"').to_owned();
        let mut obstacles = self.obstacles.borrow_mut();
        if !obstacles.reasons.contains(&text) {
            obstacles.reasons.push(text);
        }
    }
}

/// The first clause of a guard's description, as the end of a line.
fn first_clause(doc: &str) -> Option<String> {
    let sentence = first_sentence(doc);
    let clause = sentence.split([';', ',']).next()?.trim().trim_end_matches('.');
    let mut letters = clause.chars();
    let first = letters.next()?;
    Some(first.to_lowercase().chain(letters).collect())
}
