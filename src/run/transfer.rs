//! The files that a command reads and writes on this machine.

use std::path::Path;
use std::rc::Rc;
use std::sync::Arc;

use super::act::Act;
use super::execution_context::{ExecutionContext, Interrupt};
use super::executor::Executor;
use super::resume::repeated::RepeatedBlock;
use crate::journal::RunFailureKind;
use crate::messages;
use crate::syntax::CommandCall;
use crate::transport::{Input, read_names, stamp_of};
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
                    .clone()
                    .map_or_else(|| Input::of_file(&path), Input::from),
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
                let message = messages::fetched_twice(&origin, &other.display());
                context.fail(RunFailureKind::Failed, message)
            })?;
        }
        Ok(())
    }
}
