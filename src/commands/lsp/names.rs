use lsp_types::{Hover, HoverContents, Location, MarkupContent, MarkupKind};

use super::document::Checked;
use super::location::{beginning_of, locate};
use crate::check::{ParameterDefinition, Reference, find_uses};
use crate::complete::{Meaning, MeaningKind};
use crate::diagnostic::{Problems, Span};
use crate::project::{ProjectError, write_module};
use crate::report::escape_blocks;
use crate::syntax::parse_script;

/// A name in the text, and where it is declared.
#[derive(Debug, Clone, Copy)]
pub(super) struct Named {
    /// The current name.
    pub at: Span,
    /// Where it is declared.
    pub declared: Span,
}

/// The name at a byte of the text, where it is used or declared.
pub(super) fn name_at(checked: &Checked, offset: usize) -> Option<Named> {
    let holds = |span: &Span| (span.start as usize..=span.end as usize).contains(&offset);
    let references = checked.reading().references().iter();
    let uses = references.filter(|it| checked.is_own(it.at) && holds(&it.at));
    // Of a text with values in it, the value.
    if let Some(Reference { at, declared }) = uses.min_by_key(|it| it.at.end - it.at.start) {
        return Some(Named {
            at: *at,
            declared: *declared,
        });
    }
    let declared = declarations(checked).find(|span| checked.is_own(*span) && holds(span))?;
    Some(Named {
        at: declared,
        declared,
    })
}

/// Where everything that has a name is declared.
fn declarations(checked: &Checked) -> impl Iterator<Item = Span> {
    let (reading, names) = (checked.reading(), checked.reading().names());
    let facts = names.all_facts().into_iter().map(|it| it.span);
    let guards = names.all_guards().into_iter().map(|it| it.span);
    let verbs = names.all_verbs().into_iter().map(|it| it.span);
    let services = names.all_services().into_iter().map(|it| it.span);
    let values = reading.values().iter().map(|it| it.span);
    values.chain(facts).chain(guards).chain(verbs).chain(services)
}

/// Explains the name at a byte of the text.
pub(super) fn explain(checked: &Checked, offset: usize) -> Option<Hover> {
    let text = checked.text();
    let named = name_at(checked, offset);
    let parameter = named.and_then(|named| find_parameter(checked, named.declared));
    if let (Some(named), Some((owner, parameter))) = (named, parameter) {
        return Some(hover(checked, named.at, &[explain_parameter(owner, parameter)]));
    }
    let at = match named {
        Some(named) => named.at,
        None => word_at(text, offset)?,
    };
    let word = &text[at.start as usize..at.end as usize];
    let mut meanings = checked.vocabulary(offset).explain(word);
    let before = text[..at.start as usize].trim_end_matches([' ', '\t']);
    match named.and_then(|named| kind_of(checked, named.declared)) {
        Some(kind) => meanings.retain(|meaning| meaning.kind == kind),
        None => {
            let is_filter = before.trim_end().ends_with('|');
            let begins = before.is_empty() || before.ends_with(['\n', '\r', '<', '>', '{', '}', ';']);
            meanings.retain(|meaning| match meaning.kind {
                MeaningKind::Filter => is_filter,
                MeaningKind::Keyword => begins && !is_filter,
                _ => !is_filter,
            });
        }
    }
    (!meanings.is_empty()).then(|| hover(checked, at, &meanings))
}

fn hover(checked: &Checked, at: Span, meanings: &[Meaning]) -> Hover {
    Hover {
        contents: HoverContents::Markup(write_meaning(meanings)),
        range: Some(checked.range(at)),
    }
}

/// Meanings for people: the head of each as code, what is said of it as text.
pub(super) fn write_meaning(meanings: &[Meaning]) -> MarkupContent {
    let parts = meanings.iter().map(|meaning| {
        let head = format!("```quorate\n{}\n```", meaning.head);
        match meaning.body.is_empty() {
            true => head,
            false => format!("{head}\n{}", escape_blocks(&meaning.body.join("\n"))),
        }
    });
    MarkupContent {
        kind: MarkupKind::Markdown,
        value: parts.collect::<Vec<String>>().join("\n\n"),
    }
}

/// What kind of thing is declared at a place.
fn kind_of(checked: &Checked, declared: Span) -> Option<MeaningKind> {
    let (reading, names) = (checked.reading(), checked.reading().names());
    if names.all_guards().iter().any(|it| it.span == declared) {
        Some(MeaningKind::Guard)
    } else if names.all_facts().iter().any(|it| it.span == declared) {
        Some(MeaningKind::Fact)
    } else if names.all_services().iter().any(|it| it.span == declared) {
        Some(MeaningKind::Service)
    } else if names.all_verbs().iter().any(|it| it.span == declared) {
        Some(MeaningKind::Verb)
    } else {
        let is_value = reading.values().iter().any(|it| it.span == declared);
        is_value.then_some(MeaningKind::Value)
    }
}

/// The parameter that is declared at a place, and what it belongs to.
fn find_parameter(checked: &Checked, declared: Span) -> Option<(String, &ParameterDefinition)> {
    let names = checked.reading().names();
    let script = names.parameters.iter().map(|it| ("the runbook".to_owned(), it));
    let guards = names.all_guards().into_iter();
    let guards = guards.flat_map(|guard| {
        guard
            .parameters
            .iter()
            .map(move |it| (format!("guard {}", guard.name), it))
    });
    let facts = names.all_facts().into_iter();
    let facts = facts.flat_map(|fact| {
        fact.parameters
            .iter()
            .map(move |it| (format!("fact {}", fact.name), it))
    });
    let verbs = names.all_verbs().into_iter();
    let verbs = verbs.flat_map(|verb| {
        verb.parameters
            .iter()
            .map(move |it| (format!("verb {}", verb.name), it))
    });
    let services = names.all_services().into_iter();
    let services = services.flat_map(|service| {
        let instance = service.instance.iter();
        instance.map(move |it| (format!("service {}", service.name), it))
    });
    script
        .chain(guards)
        .chain(facts)
        .chain(verbs)
        .chain(services)
        .find(|(_, parameter)| parameter.span == declared)
}

fn explain_parameter(owner: String, parameter: &ParameterDefinition) -> Meaning {
    let default = parameter.default.as_ref();
    let default = default.map(|value| format!(" = {}", crate::evaluate::describe(&value.node)));
    let (name, kind) = (&parameter.name, &parameter.kind);
    Meaning {
        kind: MeaningKind::Value,
        head: format!(
            "{name}: {kind}{}  (parameter of {owner})",
            default.unwrap_or_default()
        ),
        body: parameter.says.iter().cloned().collect(),
    }
}

/// The word that holds a byte.
fn word_at(text: &str, offset: usize) -> Option<Span> {
    let is_part = |letter: char| letter.is_alphanumeric() || "-_.$".contains(letter);
    let before = text[..offset].trim_end_matches(is_part).len();
    let after = text.len() - text[offset..].trim_start_matches(is_part).len();
    let word = text[before..after].trim_end_matches('.');
    (!word.is_empty()).then(|| Span::new(before as u32, (before + word.len()) as u32))
}

/// Where the name at a byte is declared; of the module on a `use` line, its file.
///
/// # Errors
///
/// [`ProjectError`] when a standard module cannot be written where an editor could open it.
pub(super) fn find_definition(checked: &Checked, offset: usize) -> Result<Option<Location>, ProjectError> {
    if let Some(named) = name_at(checked, offset) {
        return locate(checked.project.sources(), named.declared);
    }
    let (start, line) = checked.lines.line_at(checked.text(), offset);
    let uses = find_uses(&parse_script(line, start as u32, &mut Problems::new()));
    let Some(used) = uses.first() else {
        return Ok(None);
    };
    let module = &used.module.node;
    let written = match used.is_file {
        true => module.trim_start_matches("./").to_owned(),
        false => format!("{module}.runbook"),
    };
    let files = checked.project.sources().files();
    let file = files
        .map(|(name, _)| std::path::Path::new(name))
        .find(|file| file.ends_with(&written) && file.is_file());
    match file {
        None if !used.is_file => Ok(beginning_of(&write_module(module)?)),
        file => Ok(file.and_then(beginning_of)),
    }
}
