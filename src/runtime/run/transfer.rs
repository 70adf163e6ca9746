//! The files that a command reads and writes on this machine.

use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;

use futures_util::FutureExt;

use super::act::Act;
use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::resume::repeated::RepeatedBlock;
use crate::journal::{RunFailureKind, SharedReplies};
use crate::library::{LocalFiles, PathRequest, Source};
use crate::syntax::CommandCall;
use crate::transport::{Input, Outcome, Request, TransportError, hash_bytes, stamp_of};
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

    /// Set if the request asks for the source of a `copy`. A simulated machine answers that itself, since it also has the
    /// files that simulated steps have written.
    pub(super) fn local_source<'r>(&'r self, request: &'r Request) -> Option<LocalSource<'r>> {
        let PathRequest::ReadSource { file, has_mode, .. } = request.path_request.as_deref()? else {
            return None;
        };
        let is_real = !self.plan.inventory.is_simulated && !self.is_simulation();
        is_real.then(|| LocalSource {
            files: self.plan.files.clone(),
            journal: self.resume.journal(),
            file,
            has_mode: *has_mode,
            rendered: request.input.as_ref().map(|input| input.text.reveal()),
        })
    }

    /// Reads `input-file` and `output-file`, and the options that `fetch` adds to them.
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
            act.input = Some(Input::of_file(&path));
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

/// The file or folder of a `copy`, on this machine.
pub(super) struct LocalSource<'r> {
    files: Arc<dyn LocalFiles>,
    journal: Option<&'r dyn SharedReplies>,
    file: &'r str,
    has_mode: bool,
    /// The text of a template, which takes the file's place.
    rendered: Option<&'r str>,
}

impl LocalSource<'_> {
    /// The journal keeps the reply like any other.
    pub async fn read(self, request: &Request) -> Result<Outcome, TransportError> {
        let answer = async {
            match self.describe().await {
                Ok(source) => Outcome::of(0, source.to_reply(), String::new()),
                Err(why) => Outcome::of(1, String::new(), why + "\n"),
            }
        };
        match self.journal {
            Some(journal) => journal.remember(request, answer.boxed_local()).await,
            None => Ok(answer.await),
        }
    }

    async fn describe(&self) -> Result<Arc<Source>, String> {
        let path = PathBuf::from(self.file);
        if let Some(text) = self.rendered {
            return Ok(Arc::new(Source::File {
                sum: hash_bytes(text.as_bytes()),
                mode: self.files.text(&path).map_err(|error| error.to_string())?.mode,
                size: text.len() as u64,
            }));
        }
        // A large file must not hold up the other hosts, or the renewal of the lock.
        let files = self.files.clone();
        let read = tokio::task::spawn_blocking(move || files.source(&path));
        let source = read.await.map_err(|error| error.to_string())??;
        source.refuse_mode(self.file, self.has_mode)?;
        Ok(source)
    }
}
