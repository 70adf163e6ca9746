//! The probes of the module `files` that the run answers itself. The journal keeps their answers like any others.

use std::path::PathBuf;

use futures_util::FutureExt;

use super::HostChange;
use super::pending::variable;
use crate::check::Origin;
use crate::library::Source;
use crate::run::execution_context::ExecutionContext;
use crate::run::executor::Executor;
use crate::syntax::{CommandCall, Expression, TemplatePart};
use crate::transport::{Outcome, Request, TransportError, hash_bytes};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(in crate::run) enum OwnProbe {
    /// Describes the local file or folder of a `copy`.
    Source,
    /// Names the job and the run, for the host's note.
    Change,
    /// Says how a change has ended.
    Ending,
}

impl OwnProbe {
    pub fn of(run: &Executor<'_>, call: &CommandCall) -> Option<OwnProbe> {
        let Expression::Text(template) = &call.command.node else {
            return None;
        };
        if run.plan.program.origin(call.command.span) != Origin::FILES {
            return None;
        }
        let texts = template.parts.iter().filter_map(|part| match &part.node {
            TemplatePart::Text(text) => Some(text),
            TemplatePart::Variable(_) => None,
        });
        // The simulated machine also has the files that simulated steps have written.
        let is_real = !run.plan.inventory.is_simulated && !run.is_simulation();
        texts
            .flat_map(|text| text.split_whitespace())
            .find_map(|word| match word {
                "quorate-source" if is_real => Some(OwnProbe::Source),
                "quorate-change" => Some(OwnProbe::Change),
                "quorate-ending" => Some(OwnProbe::Ending),
                _ => None,
            })
    }

    pub async fn answer(
        self,
        run: &Executor<'_>,
        context: &ExecutionContext,
        request: &Request,
    ) -> Result<Outcome, TransportError> {
        let answer = async {
            let found = match self {
                OwnProbe::Source => describe_source(run, context).await,
                OwnProbe::Change => Ok(name_change(run, context)),
                OwnProbe::Ending => HostChange::of(run, context)
                    .and_then(|change| change.pending())
                    .map(|pending| pending.ending().to_owned())
                    .ok_or_else(|| "this block has no such change".to_owned()),
            };
            match found {
                Ok(line) => Outcome::of(0, line + "\n", String::new()),
                Err(why) => Outcome::of(1, String::new(), why + "\n"),
            }
        };
        match run.resume.journal() {
            Some(journal) => journal.remember(request, answer.boxed_local()).await,
            None => Ok(answer.await),
        }
    }
}

fn name_change(run: &Executor<'_>, context: &ExecutionContext) -> String {
    let author = run.environment.author.get();
    // A dry run has no id, only words in its place.
    let name = author.map(|author| author.run.as_str());
    let name = name.filter(|name| !name.contains(' ')).unwrap_or("-");
    let is_again = HostChange::of(run, context).is_some_and(|change| change.has_changed_target());
    let turn = if is_again { "again" } else { "first" };
    format!("{} {name} {turn}", run.records().job())
}

async fn describe_source(run: &Executor<'_>, context: &ExecutionContext) -> Result<String, String> {
    let file = variable(context, "file").unwrap_or_default();
    let files = run.plan.files.clone();
    let path = PathBuf::from(&file);
    if let Some(rendered) = &context.rendered {
        let mode = files.text(&path).map_err(|error| error.to_string())?.mode;
        let text = rendered.reveal();
        let sum = hash_bytes(text.as_bytes());
        return Ok(format!("file {sum} - {mode:o} {} -", text.len()));
    }
    // A large file must not hold up the other hosts, or the renewal of the lock.
    let read = tokio::task::spawn_blocking(move || files.source(&path));
    let source = read.await.map_err(|error| error.to_string())??;
    match &*source {
        Source::File { sum, mode, size } => Ok(format!("file {sum} - {mode:o} {size} -")),
        Source::Folder { .. } if variable(context, "mode").is_some_and(|mode| !mode.is_empty()) => {
            Err(format!(
                "{file} is a folder, so a mode cannot be applied: omit the mode (the files keep their own modes)"
            ))
        }
        Source::Folder { sum, content, names } => Ok(format!("folder {sum} {content} - - {names}")),
    }
}
