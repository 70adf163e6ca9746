//! The files that a command reads and writes on this machine.

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt;

use super::act::Act;
use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::resume::repeated::RepeatedBlock;
use crate::check::Origin;
use crate::check::conventions::SOURCE_PROBE;
use crate::journal::RunFailureKind;
use crate::library::{LocalFiles, Source};
use crate::syntax::{CommandCall, Expression, TemplatePart};
use crate::transport::{Input, Outcome, Request, TransportError, hash_bytes, read_names, stamp_of};
use crate::value::{Transfer, Type, Value};

impl Executor<'_> {
    /// Lets a resume notice that the hosts still to do would get another file than this one has got.
    pub(super) fn note_local_file(&self, context: &ExecutionContext, file: &Path) {
        let is_real = self.resume.past().is_some_and(|past| past.is_stored) && !self.options.dry_run;
        if let Some(journal) = self.resume.journal().filter(|_| is_real)
            && let Some(stamp) = self.plan.files.stamp(file).or_else(|| stamp_of(file))
        {
            journal.note_file(&context.path, file, &stamp);
        }
    }

    /// Lets the next steps read their local files again.
    pub(super) fn forget_local_files(&self) {
        self.plan.files.forget();
        if let Some(journal) = self.resume.journal() {
            journal.renew_files();
        }
    }

    /// Whether this is the probe by which `copy` asks for its source. A simulated machine answers that itself, since it
    /// also has the files that simulated steps have written.
    pub(super) fn reads_source(&self, call: &CommandCall) -> bool {
        let Expression::Text(template) = &call.command.node else {
            return false;
        };
        let is_probe =
            |part: &TemplatePart| matches!(part, TemplatePart::Text(text) if text.contains(SOURCE_PROBE));
        self.plan.program.origin(call.command.span) == Origin::FILES
            && template.parts.iter().any(|part| is_probe(&part.node))
            && !self.plan.inventory.is_simulated
            && !self.is_simulation()
    }

    /// The journal keeps the answer like any other.
    pub(super) async fn answer_source(
        &self,
        context: &ExecutionContext,
        request: &Request,
    ) -> Result<Outcome, TransportError> {
        let answer = async {
            match describe_source(self.plan.files.clone(), context).await {
                Ok(line) => Outcome::of(0, line + "\n", String::new()),
                Err(why) => Outcome::of(1, String::new(), why + "\n"),
            }
        };
        match self.resume.journal() {
            Some(journal) => journal.remember(request, answer.boxed_local()).await,
            None => Ok(answer.await),
        }
    }

    /// Reads `input-file` and `output-file`, and the options that the module `files` adds to them.
    pub(super) async fn attach_files(
        &self,
        context: &ExecutionContext,
        call: &CommandCall,
        act: &mut Act,
    ) -> Result<(), Interrupt> {
        let named = |name: &'static str, kind: Type| async move {
            self.measured(context, |evaluator, frame| {
                evaluator.named(frame, &call.named, name, &kind)
            })
            .await
        };
        if let Some(Value::Path(path)) = named("input-file", Type::Path).await? {
            act.command.ends_soon = true;
            act.input = Some(
                context
                    .rendered
                    .as_ref()
                    .map_or_else(|| Input::of_file(&path), |rendered| rendered.text.clone().into()),
            );
            if let Some(Value::Text(names)) = named("only", Type::String).await? {
                act.command.transfer = read_names(&names).map(|names| Arc::new(Transfer::Only(names)));
            }
        }
        let Some(Value::Path(path)) = named("output-file", Type::Path).await? else {
            return Ok(());
        };
        RepeatedBlock(self)
            .protect_saved_file(context, Path::new(&*path))
            .await?;
        act.output_file = Some(Path::new(&*path).into());
        if let Some(Value::Text(mode)) = named("mode", Type::String).await? {
            // What is not known is private.
            let mode = u32::from_str_radix(&mode, 8).unwrap_or(0o600);
            act.command.transfer = Some(Arc::new(Transfer::Mode(mode & 0o777 | 0o400)));
        }
        if let Some(Value::Text(origin)) = named("origin", Type::String).await? {
            let claimed = Rc::make_mut(&mut self.state.borrow_mut().fetched)
                .claim(Path::new(&*path), Path::new(&*origin));
            claimed.map_err(|other| {
                let message = format!(
                    "{origin} would overwrite the local copy of {other}: fetch them to different folders",
                    other = other.display()
                );
                context.fail(RunFailureKind::Failed, message)
            })?;
        }
        Ok(())
    }
}

/// The kind, the hash, the hash without modes, the mode, the size and the listing.
async fn describe_source(files: Arc<dyn LocalFiles>, context: &ExecutionContext) -> Result<String, String> {
    let file = context.text_of("file").unwrap_or_default();
    let path = PathBuf::from(&file);
    if let Some(rendered) = &context.rendered {
        let mode = files.text(&path).map_err(|error| error.to_string())?.mode;
        let text = rendered.text.reveal();
        let sum = hash_bytes(text.as_bytes());
        return Ok(format!("file {sum} - {mode:o} {} -", text.len()));
    }
    // A large file must not hold up the other hosts, or the renewal of the lock.
    let read = tokio::task::spawn_blocking(move || files.source(&path));
    let source = read.await.map_err(|error| error.to_string())??;
    let has_mode = context.text_of("mode").is_some_and(|mode| !mode.is_empty());
    match &*source {
        Source::File { sum, mode, size } => Ok(format!("file {sum} - {mode:o} {size} -")),
        Source::Folder { .. } if has_mode => Err(format!(
            "{file} is a folder, so a mode cannot be applied: omit the mode (the files keep their own modes)"
        )),
        Source::Folder { sum, content, names } => Ok(format!("folder {sum} {content} - - {names}")),
    }
}
