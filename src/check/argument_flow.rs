//! Finds the parameters to which every call gives something that the author has written out.

use std::collections::{HashMap, HashSet};

use super::command_use::CommandUse;
use super::number_origin::Edge;
use super::value_flow::{PathFlow, ProgramFlow, ShellVariables, TextFlow, Traces, ValueSources};
use crate::diagnostic::Span;

/// What a call gives a parameter.
#[derive(Debug, Clone, Copy)]
pub(super) enum Argument {
    Written,
    /// The caller's own parameter, which is declared at this place.
    Parameter(Span),
    Other,
}

/// What a name may hold, read as a command.
#[derive(Debug)]
pub(super) enum CommandSource {
    Text {
        command: String,
        /// Whether one of its values may need quotes.
        has_text: bool,
        /// Whether a change in it is an error already.
        is_read_only: bool,
    },
    /// The name that is declared at this place, alone or between two parts of a command.
    Name(Span),
    Part(Span, String, String),
}

/// Parameters are identified by the span of their declaration.
#[derive(Debug, Default)]
pub(super) struct ArgumentFlow {
    /// Each parameter, with a place where it stands in a command or a path, or spares an item.
    pub(super) uses: Vec<(Span, Span)>,
    /// Each name that holds a command, with where it is used and how it runs there.
    pub(super) commands: Vec<(Span, Span, CommandUse)>,
    pub(super) command_sources: HashMap<Span, Vec<(Span, CommandSource)>>,
    pub(super) arguments: Vec<(Span, Argument)>,
    /// The pairs of parameters whose difference lets their verb or guard go on, with where the second is compared.
    pub(super) differences: HashMap<(Span, Span), Span>,
    /// The parameters at whose edge no empty value may stand.
    pub(super) decisive_edges: HashSet<(Span, Edge)>,
    pub(super) shell_variables: ShellVariables,
    pub(super) texts: TextFlow,
    pub(super) traces: Traces,
    pub(super) sources: ValueSources,
    pub(super) paths: PathFlow,
    pub(super) programs: ProgramFlow,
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
