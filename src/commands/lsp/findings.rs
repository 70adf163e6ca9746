use lsp_types::{
    CodeAction, CodeActionKind, CodeActionOrCommand, Diagnostic, DiagnosticRelatedInformation,
    DiagnosticSeverity, Location, NumberOrString, Range, TextEdit, Uri, WorkspaceEdit,
};

use super::document::{Checked, Document};
use super::location::locate;
use crate::diagnostic::{Problem, Span};
use crate::project::ProjectError;

/// Most findings that are sent of one file: a single slip can make thousands.
const MOST: usize = 500;

/// What is wrong with a checked text.
pub(super) fn list_findings(document: &Document, checked: &Checked) -> Vec<Diagnostic> {
    let problems = checked.problems.iter().take(MOST);
    problems
        .map(|problem| describe(problem, &document.uri, checked))
        .collect()
}

/// Why a text cannot be checked at all, told at its beginning.
pub(super) fn describe_failure(error: ProjectError) -> Diagnostic {
    let problem = Problem::new(error);
    Diagnostic {
        severity: Some(DiagnosticSeverity::ERROR),
        code: Some(NumberOrString::String(problem.code())),
        source: Some("quorate".to_owned()),
        message: write_message(&problem),
        ..Diagnostic::default()
    }
}

fn describe(problem: &Problem, uri: &Uri, checked: &Checked) -> Diagnostic {
    let mut labels: Vec<(Span, String)> = Vec::new();
    // What brings its own text along points into that.
    if problem.finding.source_code().is_none() {
        for label in problem.finding.labels().into_iter().flatten() {
            let start = label.offset() as u32;
            let span = Span::new(start, start + label.len() as u32);
            labels.push((span, label.label().unwrap_or_default().to_owned()));
        }
    }
    let own = labels.iter().position(|(span, _)| checked.is_own(*span));
    let range = own.map_or(Range::default(), |own| checked.range(labels.remove(own).0));
    let related = labels.into_iter().filter_map(|(span, text)| {
        let location = match checked.is_own(span) {
            true => Location::new(uri.clone(), checked.range(span)),
            false => locate(checked.project.sources(), span).ok()??,
        };
        let message = match text.is_empty() {
            true => "here".to_owned(),
            false => text,
        };
        Some(DiagnosticRelatedInformation { location, message })
    });
    let related: Vec<DiagnosticRelatedInformation> = related.collect();
    Diagnostic {
        range,
        severity: Some(match problem.is_error() {
            true => DiagnosticSeverity::ERROR,
            false => DiagnosticSeverity::WARNING,
        }),
        code: Some(NumberOrString::String(problem.code())),
        source: Some("quorate".to_owned()),
        message: write_message(problem),
        related_information: (!related.is_empty()).then_some(related),
        ..Diagnostic::default()
    }
}

/// What is wrong, and on the next line what to do about it.
fn write_message(problem: &Problem) -> String {
    let text = match problem.finding.help() {
        Some(help) => format!("{}\n{help}", problem.finding),
        None => problem.finding.to_string(),
    };
    // Blanks at which no row is to be broken are for the terminal.
    text.replace('\u{a0}', " ")
}

/// The names that were meant by those that mean nothing, as edits.
pub(super) fn list_corrections(
    document: &Document,
    checked: &Checked,
    wanted: Range,
) -> Vec<CodeActionOrCommand> {
    let text = checked.text();
    let mut actions = Vec::new();
    for problem in checked.problems.iter() {
        let (Some(meant), Some(span)) = (&problem.meant, problem.span()) else {
            continue;
        };
        // The place may hold more than the name, as a `$`.
        let name = Span::new(span.end.saturating_sub(meant.written.len() as u32), span.end);
        let is_name = text.get(name.start as usize..name.end as usize) == Some(meant.written.as_str());
        let range = checked.range(span);
        if !is_name || range.end < wanted.start || wanted.end < range.start {
            continue;
        }
        let edit = TextEdit::new(checked.range(name), meant.instead.clone());
        actions.push(CodeActionOrCommand::CodeAction(CodeAction {
            title: format!("write `{}` instead", meant.instead),
            kind: Some(CodeActionKind::QUICKFIX),
            diagnostics: Some(vec![describe(problem, &document.uri, checked)]),
            edit: Some(edit_file(&document.uri, vec![edit])),
            is_preferred: Some(true),
            ..CodeAction::default()
        }));
    }
    actions
}

/// Edits of one file.
pub(super) fn edit_file(uri: &Uri, edits: Vec<TextEdit>) -> WorkspaceEdit {
    WorkspaceEdit::new(std::iter::once((uri.clone(), edits)).collect())
}
