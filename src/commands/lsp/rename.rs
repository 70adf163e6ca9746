use std::path::PathBuf;

use lsp_types::{PrepareRenameResponse, TextEdit, WorkspaceEdit};

use super::clusters::Clusters;
use super::document::{Checked, Document};
use super::findings::edit_file;
use super::names::name_at;
use crate::diagnostic::{Problem, Span};

/// A name of the text, and every place where it stands.
struct Name<'c> {
    name: &'c str,
    /// The current place.
    at: Span,
    places: Vec<Span>,
}

/// The name at a byte, if the text itself declares it.
fn find_name(checked: &Checked, offset: usize) -> Result<Name<'_>, String> {
    let text = checked.text();
    let written = |span: Span| &text[span.start as usize..span.end as usize];
    let named = name_at(checked, offset).ok_or("this name is not declared in this file")?;
    if !checked.is_own(named.declared) {
        let name = written(named.at);
        return Err(format!("`{name}` is declared in another file; rename it there"));
    }
    let name = written(named.declared);
    // `module.name` is used with the module's name before it.
    let bare = |span: Span| {
        let start = span.end.checked_sub(name.len() as u32)?;
        let span = Span::new(start.max(span.start), span.end);
        (written(span) == name).then_some(span)
    };
    let references = checked.reading().references().iter();
    let uses = references.filter(|it| it.declared == named.declared && checked.is_own(it.at));
    let places: Option<Vec<Span>> = std::iter::once(named.declared)
        .chain(uses.map(|it| it.at))
        .map(bare)
        .collect();
    match (places, bare(named.at)) {
        (Some(mut places), Some(at)) => {
            places.sort_unstable();
            places.dedup();
            Ok(Name { name, at, places })
        }
        _ => Err("this name is built in".to_owned()),
    }
}

/// What would be renamed at a byte.
pub(super) fn prepare(checked: &Checked, offset: usize) -> Result<PrepareRenameResponse, String> {
    let name = find_name(checked, offset)?;
    Ok(PrepareRenameResponse::RangeWithPlaceholder {
        range: checked.range(name.at),
        placeholder: name.name.to_owned(),
    })
}

/// Gives the name at a byte another one, everywhere in the text.
///
/// The renamed text is checked first: a name that is taken or reserved is refused with what the checker says.
pub(super) fn rename(
    document: &Document,
    checked: &Checked,
    offset: usize,
    new: &str,
    clusters: &mut Clusters,
    edited: Vec<(PathBuf, String)>,
) -> Result<WorkspaceEdit, String> {
    let is_unread = |problem: &Problem| problem.is_error() && problem.code().starts_with("syntax::");
    if checked.problems.iter().any(is_unread) {
        // The name may stand there, too.
        return Err("the file has syntax errors; fix them first".to_owned());
    }
    let new = new.trim().trim_start_matches('$');
    let name = find_name(checked, offset)?;
    let mut renamed = checked.text().to_owned();
    for place in name.places.iter().rev() {
        renamed.replace_range(place.start as usize..place.end as usize, new);
    }
    let mut known = document.known.clone();
    let after = Checked::new(&document.path, &renamed, clusters, edited, &mut known)
        .map_err(|error| error.to_string())?;
    let count = |checked: &Checked, code: &str| {
        let problems = checked.problems.iter();
        problems.filter(|problem| problem.code() == code).count()
    };
    let is_new = |problem: &&Problem| {
        let code = problem.code();
        count(&after, &code) > count(checked, &code)
    };
    if let Some(problem) = after.problems.iter().find(is_new) {
        return Err(format!("`{new}` cannot be used here: {}", problem.finding));
    }
    let edits = name.places.iter();
    let edits = edits.map(|place| TextEdit::new(checked.range(*place), new.to_owned()));
    Ok(edit_file(&document.uri, edits.collect()))
}
