//! Judges the arguments of the verbs of `files`.

use super::checker::Checker;
use super::conventions::{PathVerb, REMOVE, SET_LINE};
use super::empty_values::require_text;
use super::error::CommandError;
use super::program::EmptyMeaning;
use super::scope::{Provenance, Role};
use crate::diagnostic::Spanned;
use crate::shell::write_posix_pattern;
use crate::syntax::{Expression, Quoting, Template, TemplatePart, Variable, VerbCall, find_all};
use crate::value::quote;

/// `copy` takes an empty `mode=` or `owner=` for none, and `fetch` an empty folder for the root.
pub(super) fn judge_file_arguments(checker: &mut Checker<'_, '_>, call: &VerbCall) {
    let found = checker.declared.verbs.get(&checker.module, &call.name.node);
    let Some(verb) = found.filter(|verb| verb.is_built_in && verb.module == "files" && !checker.is_built_in)
    else {
        return;
    };
    let name = verb.name.as_str();
    let path_verb = PathVerb::named(name).filter(|verb| verb.has_target());
    if path_verb.is_none() && name != "fetch" {
        return;
    }
    if let Some(path) = call
        .arguments
        .of_parameter("target", 0)
        .filter(|_| name == REMOVE)
    {
        judge_removal(checker, path);
    }
    if name == "template" {
        // It may read any of them.
        let names = Vec::from_iter(checker.scope.iter().map(|it| it.name.clone()));
        names.iter().for_each(|it| _ = checker.scope.take(it));
    }
    for value in &call.arguments.positional {
        if path_verb.is_some_and(|verb| !verb.sends_file()) {
            checker.place_in_path(&value.node);
        }
        if matches!(value.node, Expression::Variable(_) | Expression::Text(_)) {
            for variable in find_all::<Variable>(value) {
                if checker.provenance(variable) == Provenance::Measured {
                    checker.learned.one_line.insert(variable.name.span);
                }
            }
        }
        if let Expression::Variable(variable) = &value.node {
            require_text(checker, variable, EmptyMeaning::NamesAnotherFile);
        }
    }
    for (_, value) in &call.arguments.named {
        // A verb may pass on its own default.
        if let Expression::Variable(variable) = &value.node
            && checker
                .scope
                .get(&variable.name.node)
                .is_some_and(|it| it.role != Role::Parameter)
            && checker.provenance(variable) == Provenance::Measured
        {
            require_text(checker, variable, EmptyMeaning::KeepsDefault);
        }
    }
}

/// `remove` is `rm -r`, and an empty value beside a `/` would make it remove the folder above.
fn judge_removal(checker: &mut Checker<'_, '_>, path: &Spanned<Expression>) {
    let part = |part| Spanned::new(part, path.span);
    let parts = match &path.node {
        Expression::Text(template) => template.parts.clone(),
        Expression::Word(word) => vec![part(TemplatePart::Text(word.clone()))],
        Expression::Variable(variable) => vec![part(TemplatePart::Variable(variable.clone()))],
        _ => return,
    };
    let mut command = vec![part(TemplatePart::Text("rm -r ".to_owned()))];
    for (index, written) in parts.iter().enumerate() {
        let text_at = |index: usize| match parts.get(index).map(|part| &part.node) {
            Some(TemplatePart::Text(text)) => Some(text),
            _ => None,
        };
        match &written.node {
            TemplatePart::Text(text) => {
                command.push(Spanned::new(
                    TemplatePart::Text(quote(text).into_owned()),
                    written.span,
                ));
            }
            TemplatePart::Variable(variable) => {
                let begins_name = text_at(index.wrapping_sub(1)).is_none_or(|before| before.ends_with('/'));
                let ends_name = text_at(index + 1).is_none_or(|after| after.starts_with('/'));
                if begins_name && ends_name {
                    require_text(checker, variable, EmptyMeaning::NamesAnotherFile);
                }
                command.push(written.clone());
            }
        }
    }
    let command = Template {
        quoting: Quoting::Double,
        parts: command,
    };
    checker.judge_equivalent(&command, path.span);
}

/// Reports a pattern of `set-line` that `implied.rs` could not write for a host, and says whether there was one.
pub(super) fn refuse_unmatchable_pattern(checker: &mut Checker<'_, '_>, call: &VerbCall) -> bool {
    let mut values = call.arguments.named.iter().map(|(_, value)| value);
    let found = values.find_map(|value| match &value.node {
        Expression::Regex(pattern) if call.name.node.ends_with(SET_LINE) => {
            Some((write_posix_pattern(pattern).err()?, value.span))
        }
        _ => None,
    });
    let Some((why, at)) = found else {
        return false;
    };
    checker
        .findings
        .push(CommandError::UnmatchablePattern { why, at });
    true
}
