//! Values of type `command`, and the commands that contain them.
//!
//! A run joins the two texts, and then chooses the shell and adds the checks. A script cannot parse a command, so it
//! gets a finished variant of the outer one for each command that its callers pass.

use super::encode::{awk_string, encode_value};
use super::scope::{Code, Scope};
use crate::check::ParameterDefinition;
use crate::diagnostic::{Span, Spanned};
use crate::expand::checked::{Form, Sent};
use crate::expand::expander::Expander;
use crate::shell::UNKNOWN;
use crate::syntax::{Template, TemplatePart, Variable};
use crate::value::Value;

/// Beyond this many variants of one command, the script warns instead.
const MOST_VARIANTS: usize = 256;

const FORMS: [Form; 3] = [Form::Embedded, Form::Question, Form::Written];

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
    match value {
        Value::Command(_) => command_constant(expander, &value.to_string()),
        Value::List(items) if items.iter().any(|it| matches!(it, Value::Command(_))) => {
            let mut list = "\"L\"".to_owned();
            for item in items.iter() {
                list = format!("list_add({list}, {})", constant_code(expander, item));
            }
            list
        }
        _ => awk_string(&encode_value(value)),
    }
}

/// Code that yields a value of type `command`.
pub(in crate::expand) fn command_constant(expander: &mut Expander<'_>, text: &str) -> String {
    let forms = FORMS.map(|form| awk_string(&format!("c{}", form.of(expander.own_command(text)).0)));
    command_value(expander, forms, text.to_owned(), &[])
}

/// The same for a text with values.
pub(super) fn command_argument(expander: &mut Expander<'_>, scope: &Scope, template: &Template) -> Code {
    choose_variant(expander, scope, template, |it, scope, template| {
        let [embedded, whole, written] = FORMS.map(|form| it.command_in_form(scope, template, form));
        let (mut outline, mut words) = (String::new(), Vec::new());
        for part in it.sent_parts(scope, template, Form::Written) {
            match &part {
                Sent::Text(text) => outline += text,
                Sent::Value { .. } => {
                    outline.push(UNKNOWN);
                    words.push(it.append_part(scope, template, "\"c\"", part)?);
                }
            }
        }
        Ok(command_value(it, [embedded?, whole?, written?], outline, &words))
    })
}

/// `outline` is the command as written, with a mark for each of the `words`.
fn command_value(
    expander: &mut Expander<'_>,
    forms: [String; 3],
    outline: String,
    words: &[String],
) -> String {
    let words = if expander.embeds_commands { words } else { &[] };
    if expander.embeds_commands && !expander.outlines.contains(&outline) {
        expander.outlines.push(outline);
    }
    if words.is_empty() && forms.iter().all(|it| *it == forms[0]) {
        return forms[0].clone();
    }
    expander.has_command_forms = true;
    let mut code = format!("command_forms({})", forms.join(", "));
    for word in words {
        code = format!("keep_part({code}, {word})");
    }
    code
}

/// Writes a call, whose commands are not seen after it.
pub(in crate::expand) fn in_call<T>(
    expander: &mut Expander<'_>,
    write: impl FnOnce(&mut Expander<'_>) -> T,
) -> T {
    let outer = expander.outlines.len();
    let written = write(expander);
    expander.outlines.truncate(outer);
    written
}

/// What sets apart the functions of one fact or guard: the commands that it may get.
pub(super) fn outlines_key(expander: &Expander<'_>, parameters: &[ParameterDefinition]) -> String {
    if expander.outlines.is_empty() || !parameters.iter().any(|it| it.kind.holds_commands()) {
        return String::new();
    }
    format!("{:?}", expander.outlines)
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
    let mut variants = vec![Variant {
        conditions: Vec::new(),
        scope: scope.clone(),
        template: template.clone(),
    }];
    let mut fallback = scope.clone();
    // From the end, so that the indices of the other parts stay.
    for (index, part) in template.parts.iter().enumerate().rev() {
        let (TemplatePart::Variable(variable), true) = (&part.node, is_inner_command(expander, scope, part))
        else {
            continue;
        };
        let (name, code) = (&variable.name.node, expander.variable(scope, variable)?);
        fallback = fallback.with(
            name,
            &format!("doubt_inner_command({code}, {})", awk_string(name)),
        );
        let pairs = variants
            .iter()
            .flat_map(|it| expander.outlines.iter().rev().map(move |outline| (it, outline)));
        let filled = pairs.filter_map(|(it, outline)| write_out(expander, it, index, &code, outline));
        variants = filled.take(MOST_VARIANTS).collect();
    }
    variants.retain(|it| !it.conditions.is_empty());
    if variants.is_empty() {
        return write(expander, &fallback, template);
    }
    let otherwise = in_call(expander, |it| write(it, &fallback, template))?;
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
