//! The values for which a run gives a command other checks, as it does if `$program` is `grep`.

use std::collections::BTreeSet;

use super::scope::Scope;
use crate::expand::checked::{CHECKED_WORDS, Form, Sent};
use crate::expand::expander::Expander;
use crate::lazy_regex::LazyRegex;
use crate::syntax::{Template, TemplatePart, Variable};
use crate::value::Value;

/// Each trial parses the whole command again.
const MOST_TRIALS: usize = 16;

/// The words that deserve a variant of the command, each after the index and the name of its part.
pub(in crate::expand) fn deciding_words<'t>(
    expander: &Expander<'_>,
    scope: &Scope,
    template: &'t Template,
) -> Vec<(usize, &'t Variable, String)> {
    static CHECKED: LazyRegex = LazyRegex::new(CHECKED_WORDS);
    let program = &expander.plan.program;
    let (mut found, mut trials) = (Vec::new(), 0);
    for (index, part) in template.parts.iter().enumerate() {
        let TemplatePart::Variable(variable) = &part.node else {
            continue;
        };
        let name = variable.full_name();
        if program.origin(part.span).is_standard() || scope.known.scope.get(&name).is_some() {
            continue;
        }
        let placement = program.placements.get(&part.span).cloned().unwrap_or_default();
        let known = placement
            .known_texts
            .iter()
            .map(|it| (false, Value::text(it.as_str())));
        let defaults = expander
            .outlines
            .defaults
            .iter()
            .map(|it| (it.0 == name, it.1.clone()));
        let mut chosen = BTreeSet::new();
        for (is_own, value) in known.chain(defaults) {
            let is_checked = placement.decides_checks && CHECKED.is_match(&value.to_string());
            let is_tried = is_own && trials < MOST_TRIALS && !placement.is_inner_command;
            // A variant would skip the warning or the refusal.
            if !(is_checked || is_tried) || placement.doubt(&value, &name).is_some() {
                continue;
            }
            let words = value.command_words();
            if words.is_empty() || placement.words(&value, &name).as_ref() != Ok(&words) {
                continue;
            }
            trials += 1;
            if is_checked || gains_checks(expander, scope, template, index, &words) {
                chosen.insert(words);
            }
        }
        found.extend(chosen.into_iter().map(|words| (index, variable, words)));
    }
    found
}

/// The names of all checks begin with `_q`, and so does the text for bash.
fn gains_checks(
    expander: &Expander<'_>,
    scope: &Scope,
    template: &Template,
    index: usize,
    words: &str,
) -> bool {
    let mut filled = template.clone();
    filled.parts[index].node = TemplatePart::Text(words.to_owned());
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
