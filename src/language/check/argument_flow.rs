//! Finds the parameters to which every call gives something that the author has written out.

use std::collections::HashSet;

use crate::diagnostic::Span;

/// What a call gives a parameter.
#[derive(Debug, Clone, Copy)]
pub(super) enum Argument {
    Written,
    /// The caller's own parameter, which is declared at this place.
    Parameter(Span),
    Other,
}

/// Parameters are identified by the span of their declaration.
#[derive(Debug, Default)]
pub(super) struct ArgumentFlow {
    /// Each parameter, with a place where it stands in a command or a path, or spares an item.
    pub(super) uses: Vec<(Span, Span)>,
    pub(super) arguments: Vec<(Span, Argument)>,
}

impl ArgumentFlow {
    /// The uses that get a literal from every caller.
    pub(super) fn written_uses(&self) -> Vec<Span> {
        let mut written = HashSet::<Span>::from_iter(self.arguments.iter().map(|(it, _)| *it));
        loop {
            let count = written.len();
            for (parameter, argument) in &self.arguments {
                let is_written = match argument {
                    Argument::Written => true,
                    Argument::Parameter(outer) => written.contains(outer),
                    Argument::Other => false,
                };
                if !is_written {
                    written.remove(parameter);
                }
            }
            if written.len() == count {
                break;
            }
        }
        let uses = self
            .uses
            .iter()
            .filter(|(parameter, _)| written.contains(parameter));
        uses.map(|(_, at)| *at).collect()
    }
}
