//! The values for which a run gives a command other checks, as it does if `$program` is `grep`.

use std::collections::{BTreeMap, BTreeSet};

use super::scope::Scope;
use crate::expand::checked::{CHECKED_WORDS, Form, Sent};
use crate::expand::expander::Expander;
use crate::lazy_regex::LazyRegex;
use crate::syntax::{Template, TemplatePart, Variable};
use crate::value::Value;

/// Each trial parses the whole command again.
const MOST_TRIALS: usize = 16;

/// A value with which a command gets a variant of its own.
pub(in crate::expand) struct DecidingWord<'t> {
    pub variable: &'t Variable,
    pub words: String,
    /// The parts of the template that it fills.
    indices: Vec<usize>,
}

impl DecidingWord<'_> {
    /// `None` if another value has filled those parts.
    pub fn fill(&self, template: &Template) -> Option<Template> {
        let mut filled = template.clone();
        for index in &self.indices {
            let part = &mut filled.parts[*index].node;
            if matches!(part, TemplatePart::Text(_)) {
                return None;
            }
            *part = TemplatePart::Text(self.words.clone());
        }
        Some(filled)
    }
}

pub(in crate::expand) fn deciding_words<'t>(
    expander: &Expander<'_>,
    scope: &Scope,
    template: &'t Template,
) -> Vec<DecidingWord<'t>> {
    static CHECKED: LazyRegex = LazyRegex::new(CHECKED_WORDS);
    let program = &expander.plan.program;
    let mut candidates = BTreeMap::new();
    for (index, part) in template.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let name = variable.full_name();
        let placement = program.placements.get(&part.span).cloned().unwrap_or_default();
        if program.origin(part.span).is_standard()
            || scope.known.scope.get(&name).is_some()
            || placement.is_inner_command
        {
            continue;
        }
        let known = placement
            .known_texts
            .iter()
            .map(|it| (false, Value::text(it.as_str())));
        let defaults = expander
            .outlines
            .defaults
            .iter()
            .map(|it| (it.0 == name, it.1.clone()));
        // Any other name may have got its value from any parameter.
        let is_parameter = expander.outlines.defaults.iter().any(|it| it.0 == name);
        for (is_own, value) in known.chain(defaults.filter(|it| it.0 || !is_parameter)) {
            let is_checked = placement.decides_checks && CHECKED.is_match(&value.to_string());
            if !(is_checked || is_own) || expander.plan.inventory.secrets().occur_in(&value.to_string()) {
                continue;
            }
            let words = value.command_words();
            // A variant would skip the warning or the refusal.
            let passes = placement.doubt(&value, &name).is_none()
                && placement.words(&value, &name).as_ref() == Ok(&words);
            if words.is_empty() || !passes || template.is_json_value(part.span) {
                continue;
            }
            let key = (name.clone(), words.clone());
            let indices = Vec::new();
            let (candidate, is_needed) = candidates.entry(key).or_insert((
                DecidingWord {
                    variable,
                    words,
                    indices,
                },
                false,
            ));
            if candidate.indices.last() != Some(&index) {
                candidate.indices.push(index);
            }
            *is_needed |= is_checked;
        }
    }
    let mut found = Vec::new();
    for (number, (candidate, is_needed)) in candidates.into_values().enumerate() {
        if is_needed || (number < MOST_TRIALS && gains_checks(expander, scope, template, &candidate)) {
            found.push(candidate);
        }
    }
    found
}

/// The names of all checks begin with `_q`, and so does the text for bash.
fn gains_checks(
    expander: &Expander<'_>,
    scope: &Scope,
    template: &Template,
    candidate: &DecidingWord<'_>,
) -> bool {
    let (Some(filled), words) = (candidate.fill(template), &candidate.words) else {
        return false;
    };
    let [before, after] = [template, &filled].map(|template| {
        let mut text = String::new();
        for part in expander.sent_parts(scope, template, Form::Question) {
            text += if let Sent::Text(piece) = &part {
                piece
            } else {
                words
            };
        }
        text
    });
    let words = after.split(|it: char| !it.is_ascii_alphabetic() && it != '_');
    let names = BTreeSet::from_iter(words.filter(|it| it.starts_with("_q")));
    names
        .iter()
        .any(|it| after.matches(it).count() > before.matches(it).count())
}
