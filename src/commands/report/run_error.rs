use miette::{Diagnostic, LabeledSpan};
use thiserror::Error;

use super::neutralise_text;
use crate::diagnostic::{SourceLocation, Span};
use crate::journal::{RunFailure, RunFailureKind};

/// What went wrong in a run, with the place in the script that asked for it.
#[derive(Debug, Clone, Error, PartialEq, Eq)]
#[error("{message}")]
pub struct RunError {
    kind: RunFailureKind,
    message: String,
    help: Option<String>,
    label: String,
    at: Span,
}

impl From<&RunFailure> for RunError {
    fn from(failure: &RunFailure) -> Self {
        let clean = neutralise_text;
        let at_node = failure.node.as_ref().map(|node| format!(" on {node}"));
        let label = match failure.kind {
            RunFailureKind::Declined => "asked here".to_owned(),
            RunFailureKind::Locked => "not started".to_owned(),
            RunFailureKind::Unreachable => "could not run this".to_owned(),
            RunFailureKind::Unknown => "outcome unknown".to_owned(),
            kind => format!("{} here", kind.word()),
        };
        RunError {
            kind: failure.kind,
            message: clean(&failure.message),
            help: failure.help.as_deref().map(clean),
            label: format!("{label}{}", at_node.unwrap_or_default()),
            at: failure.at,
        }
    }
}

impl RunError {
    /// Adds the place in a module where it has happened, if the label points to the call.
    pub(crate) fn inside(self, place: &SourceLocation) -> RunError {
        let place = neutralise_text(&place.to_string());
        RunError {
            label: format!("{} (in {place})", self.label),
            ..self
        }
    }
}

impl Diagnostic for RunError {
    fn code<'a>(&'a self) -> Option<Box<dyn std::fmt::Display + 'a>> {
        Some(Box::new(format!("run::{}", self.kind.key())))
    }

    fn help<'a>(&'a self) -> Option<Box<dyn std::fmt::Display + 'a>> {
        let help = self.help.as_ref()?;
        Some(Box::new(help))
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = LabeledSpan> + '_>> {
        // What has no place in a script, such as a node that was never reached, points nowhere.
        if self.at == Span::default() {
            return None;
        }
        let label = LabeledSpan::new_with_span(Some(self.label.clone()), self.at);
        Some(Box::new(std::iter::once(label)))
    }
}
