//! A script sends its commands as they are, so the checks of their pipes are written into them.

use crate::diagnostic::Spanned;
use crate::plan::Plan;
use crate::shell::{has_lossy_pipe, pipe_checks, text_for_shell, with_checked_pipes};
use crate::syntax::{Template, TemplatePart};
use crate::value::CommandLine;

/// Stands for a value while a command is read.
const VALUE: &str = "x";

pub(super) fn checked_text(command: &CommandLine) -> String {
    text_for_shell(command, command.as_str()).into_owned()
}

fn checks_pipes(plan: &Plan, text: &str) -> bool {
    !plan.inventory.installation.has_plain_pipes && has_lossy_pipe(text)
}

/// The value of a parameter of type `command`.
pub(super) fn checked_parameter(plan: &Plan, text: String) -> String {
    match checks_pipes(plan, &text) {
        true => with_checked_pipes(&text),
        false => text,
    }
}

/// A command whose values only the script will know.
pub(super) fn checked_template(plan: &Plan, template: &Template) -> Template {
    let written = template.parts.iter().map(|part| match &part.node {
        TemplatePart::Text(text) => text.as_str(),
        TemplatePart::Variable(_) => VALUE,
    });
    let text: String = written.collect();
    let is_standard = |part: &Spanned<_>| plan.program.origin(part.span).is_standard();
    if template.parts.first().is_some_and(is_standard) || !checks_pipes(plan, &text) {
        return template.clone();
    }
    let mut checks = pipe_checks(&text).into_iter().peekable();
    let (mut parts, mut from) = (Vec::new(), 0);
    for part in &template.parts {
        let end = match &part.node {
            TemplatePart::Text(piece) => from + piece.len(),
            TemplatePart::Variable(_) => from + VALUE.len(),
        };
        let mut piece = String::new();
        if let TemplatePart::Text(_) = part.node {
            while let Some((at, check)) = checks.next_if(|(at, _)| *at <= end) {
                piece += &(text[from..at].to_owned() + &check);
                from = at;
            }
            piece += &text[from..end];
        } else {
            let before = checks.next_if(|(at, _)| *at == from);
            parts.extend(before.map(|(_, check)| Spanned::new(TemplatePart::Text(check), part.span)));
            parts.push(part.clone());
            piece.extend(checks.next_if(|(at, _)| *at == end).map(|(_, check)| check));
        }
        parts.push(Spanned::new(TemplatePart::Text(piece), part.span));
        from = end;
    }
    Template {
        quoting: template.quoting,
        parts,
    }
}
