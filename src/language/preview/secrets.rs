//! Secrets that a runbook writes out itself, as defaults or arguments. No plan shows them.

use crate::check::{ParameterDefinition, Program};
use crate::diagnostic::Spanned;
use crate::syntax::{Arguments, Expression, GuardCall, Parameter, Tree, TypeExpression, VerbCall, find_all};
use crate::value::Type;

pub(super) const MASK: &str = "***";

/// Whether the text of a declaration contains a secret.
pub fn declares_secret(program: &Program, declaration: &dyn Tree) -> bool {
    let has_default = |it: &&Parameter| {
        it.default.is_some() && matches!(&it.kind.node, TypeExpression::Name(name) if name == "secret")
    };
    let is_written_out = |it: &&Spanned<Expression>| !matches!(it.node, Expression::Variable(_));
    find_all::<Parameter>(declaration).iter().any(has_default)
        || secret_arguments(program, &program.module, declaration)
            .iter()
            .any(is_written_out)
}

/// What the calls in `tree` give to secret parameters.
pub(super) fn secret_arguments<'t>(
    program: &Program,
    module: &str,
    tree: &'t dyn Tree,
) -> Vec<&'t Spanned<Expression>> {
    let mut found = Vec::new();
    let mut add = |parameters: &[ParameterDefinition], arguments: &'t Arguments| {
        found.extend(secret_places(parameters).filter_map(|(at, it)| arguments.of_parameter(&it.name, at)));
    };
    for call in find_all::<GuardCall>(tree) {
        if let Some(guard) = program.guard(module, &call.name.node) {
            add(&guard.parameters, &call.arguments);
        }
    }
    for call in find_all::<VerbCall>(tree) {
        if let Some(verb) = program.verb(module, &call.name.node) {
            add(&verb.parameters, &call.arguments);
        }
    }
    for expression in find_all::<Expression>(tree) {
        if let Expression::Call { name, arguments } = expression
            && let Some(fact) = program.fact(module, &name.node)
        {
            found.extend(secret_places(&fact.parameters).filter_map(|(at, _)| arguments.get(at)));
        }
    }
    found
}

/// The arguments of a call, with a mask for each secret.
pub(super) fn mask_arguments(parameters: &[ParameterDefinition], arguments: &Arguments) -> Arguments {
    let mut masked = arguments.clone();
    for (at, parameter) in secret_places(parameters) {
        let named = masked
            .named
            .iter_mut()
            .filter(|(name, _)| name.node == parameter.name);
        for value in named.map(|(_, value)| value).chain(masked.positional.get_mut(at)) {
            value.node = Expression::Word(MASK.to_owned());
        }
    }
    masked
}

fn secret_places(parameters: &[ParameterDefinition]) -> impl Iterator<Item = (usize, &ParameterDefinition)> {
    parameters
        .iter()
        .enumerate()
        .filter(|(_, it)| it.kind == Type::Secret)
}
