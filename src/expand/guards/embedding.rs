//! Values of type `command`, and the commands that contain them.
//!
//! A run joins the two texts, and then chooses the shell and adds the checks. A script cannot parse a command, so it
//! gets a finished variant of the outer one for each command that its callers pass.

use super::deciding_words::deciding_words;
use super::encode::{awk_string, encode_list, encode_value};
use super::function::Function;
use super::scope::{Code, Scope};
use crate::check::FactDefinition;
use crate::diagnostic::{Span, Spanned};
use crate::expand::ExpandError;
use crate::expand::checked::{Form, Sent};
use crate::expand::expander::Expander;
use crate::shell::UNKNOWN;
use crate::syntax::{Expression, Template, TemplatePart, Variable};
use crate::value::{Type, Value};

/// Beyond this many variants of one command, the script warns instead.
const MOST_VARIANTS: usize = 256;

/// A deciding word is combined with this many of the first variants, and with the last.
const MOST_COMBINATIONS: usize = 4;

const FORMS: [Form; 3] = [Form::Written, Form::Question, Form::Embedded];

/// A command with the texts of its inner commands written out.
#[derive(Clone)]
struct Variant {
    /// Awk code that says whether the script has these inner commands.
    conditions: Vec<String>,
    scope: Scope,
    template: Template,
}

/// Code for a value that is known now. Each command in it gets its checks.
pub(in crate::expand) fn constant_code(expander: &mut Expander<'_>, value: &Value) -> String {
    awk_string(&match value {
        Value::Command(_) => encode_command(expander, &value.to_string()),
        Value::List(items) => encode_list(items.iter().map(|item| match item {
            Value::Command(_) => encode_command(expander, &item.to_string()),
            _ => encode_value(item),
        })),
        _ => encode_value(value),
    })
}

/// A command that is known now, as `command_forms` would join it.
pub(in crate::expand) fn encode_command(expander: &mut Expander<'_>, text: &str) -> String {
    expander.outlines.pass(text.to_owned());
    let forms = FORMS.map(|form| form.of(expander.own_command(text)).0);
    if forms.iter().all(|it| it == text) {
        return format!("c{text}");
    }
    expander.has_command_forms = true;
    format!("c{}", forms.join("\u{1c}"))
}

/// Code for a text with values that is passed as a command.
pub(super) fn command_argument(expander: &mut Expander<'_>, scope: &Scope, template: &Template) -> Code {
    choose_variant(expander, scope, template, |it, scope, template| {
        let mut forms = Vec::new();
        for form in FORMS {
            forms.push(it.command_in_form(scope, template, form)?);
        }
        let (mut outline, mut words) = (String::new(), Vec::new());
        for part in it.sent_parts(scope, template, Form::Written) {
            if let Sent::Text(text) = &part {
                outline += text;
            } else if it.outlines.are_needed {
                outline.push(UNKNOWN);
                words.push(format!(
                    "\"\\034\" {}",
                    it.append_part(scope, template, "\"c\"", part)?
                ));
            }
        }
        if !has_inner_command(it, scope, template) {
            it.outlines.pass(outline);
        }
        if !words.is_empty() {
            forms.push(words.join(" "));
        } else if forms.iter().all(|it| *it == forms[0]) {
            return Ok(forms.swap_remove(0));
        }
        it.has_command_forms = true;
        Ok(format!("command_forms({})", forms.join(", ")))
    })
}

/// Code for each argument of a fact, which reads them as its types itself.
pub(super) fn fact_arguments(
    expander: &mut Expander<'_>,
    function: &mut Function,
    scope: &Scope,
    fact: &FactDefinition,
    arguments: &[Spanned<Expression>],
) -> Result<Vec<String>, ExpandError> {
    let mut codes = Vec::new();
    for (index, argument) in arguments.iter().enumerate() {
        codes.push(if fact.takes_command(index) {
            expander.loose_argument(function, scope, argument, &Type::Command)?
        } else {
            expander.expression(function, scope, argument)?
        });
        if let Some(parameter) = fact.parameters.get(index).or(fact.parameters.last()) {
            expander.outlines.end_argument(&parameter.name);
        }
    }
    Ok(codes)
}

pub(in crate::expand) fn has_inner_command(
    expander: &Expander<'_>,
    scope: &Scope,
    template: &Template,
) -> bool {
    template
        .parts
        .iter()
        .any(|it| is_inner_command(expander, scope, it))
}

/// Whether a part is a value of type `command` that only the script will know, beside other text.
pub(in crate::expand) fn is_inner_command(
    expander: &Expander<'_>,
    scope: &Scope,
    part: &Spanned<TemplatePart>,
) -> bool {
    let TemplatePart::Variable(variable) = &part.node else {
        return false;
    };
    let placement = expander.plan.program.placements.get(&part.span);
    placement.is_some_and(|it| it.is_inner_command)
        && scope
            .variables
            .iter()
            .any(|(name, _)| *name == variable.name.node)
}

/// Code that yields what `write` makes of the variant that fits.
pub(in crate::expand) fn choose_variant(
    expander: &mut Expander<'_>,
    scope: &Scope,
    template: &Template,
    write: impl Fn(&mut Expander<'_>, &Scope, &Template) -> Code,
) -> Code {
    let mut otherwise = write(expander, scope, template)?;
    if has_inner_command(expander, scope, template) {
        otherwise = format!("doubt_unchecked({otherwise})");
    }
    let mut variants = vec![Variant {
        conditions: Vec::new(),
        scope: scope.clone(),
        template: template.clone(),
    }];
    for word in deciding_words(expander, scope, template) {
        let code = expander.variable(scope, word.variable)?;
        let condition = format!("word_list({code}) == {}", awk_string(&word.words));
        let fullest = variants.last().filter(|_| variants.len() > MOST_COMBINATIONS);
        for mut variant in Vec::from_iter(variants.iter().take(MOST_COMBINATIONS).chain(fullest).cloned()) {
            if let Some(filled) = word.fill(&variant.template) {
                variant.template = filled;
                variant.conditions.push(condition.clone());
                variants.push(variant);
            }
        }
    }
    // From the end, so that the indices of the other parts stay.
    for (index, part) in template.parts.iter().enumerate().rev() {
        let (TemplatePart::Variable(variable), true) = (&part.node, is_inner_command(expander, scope, part))
        else {
            continue;
        };
        let code = expander.variable(scope, variable)?;
        let outlines = expander.outlines.of(&variable.name.node);
        let pairs = variants
            .iter()
            .flat_map(|it| outlines.iter().map(move |outline| (it, outline)));
        let filled = pairs.filter_map(|(it, outline)| write_out(expander, it, index, &code, outline));
        variants = filled.take(MOST_VARIANTS).collect();
    }
    variants.retain(|it| !it.conditions.is_empty());
    variants.sort_by_key(|it| std::cmp::Reverse(it.conditions.len()));
    if variants.is_empty() {
        return Ok(otherwise);
    }
    // Nested conditions would overflow the parser of mawk.
    let mut choices = Vec::new();
    for variant in variants {
        let code = write(expander, &variant.scope, &variant.template)?;
        choices.push(format!(
            "({} && (chosen_variant = {code}) != \"\")",
            variant.conditions.join(" && ")
        ));
    }
    Ok(format!(
        "({} ? chosen_variant : {otherwise})",
        choices.join(" || ")
    ))
}

/// Replaces the part at `index`, whose value `code` yields. `None` if that command cannot be there.
fn write_out(
    expander: &Expander<'_>,
    outer: &Variant,
    index: usize,
    code: &str,
    outline: &str,
) -> Option<Variant> {
    let at = outer.template.parts[index].span;
    let placement = expander.plan.program.placements.get(&at)?;
    let text = placement.code(outline.to_owned(), "").ok()?;
    let call = format!("has_outline({code}, ");
    let condition = format!("{call}{})", awk_string(&outline.replace(UNKNOWN, "\u{1c}")));
    let mut variant = outer.clone();
    match outer.conditions.iter().find(|it| it.starts_with(&call)) {
        Some(earlier) if *earlier != condition => return None,
        Some(_) => {}
        None => variant.conditions.push(condition),
    }
    let mut parts = Vec::new();
    for (number, piece) in text.split(UNKNOWN).enumerate() {
        if number > 0 {
            // The word has passed the rules of its own place, and an empty span has none.
            let (name, at) = (format!("{index} {number}"), Span::new(at.start, at.start));
            variant.scope = variant.scope.with(&name, &format!("kept_part({code}, {number})"));
            let variable = Variable {
                name: Spanned::new(name, at),
                fields: Vec::new(),
            };
            parts.push(Spanned::new(TemplatePart::Variable(variable), at));
        }
        parts.push(Spanned::new(TemplatePart::Text(piece.into()), at));
    }
    variant.template.parts.splice(index..=index, parts);
    Some(variant)
}
