//! Carries out the steps of a verb that changes a path: the look, the put, the restore and the finish.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::HostChange;
use crate::check::conventions::PathVerb;
use crate::evaluate::ExecutionTarget;
use crate::journal::{EventKind, RunFailureKind};
use crate::library::{ChangeName, PathChange, PathReply, PathRequest, PathState, Rollback, Source, Wanted};
use crate::messages;
use crate::plan::PathStep;
use crate::run::act::{Act, CompletionCheck, PROBE_LIMIT};
use crate::run::cleanup::Cleanups;
use crate::run::execution_context::{ExecutionContext, Interrupt, PathWork, StepOutcome};
use crate::run::executor::Executor;
use crate::transport::{Input, Purpose, read_names};
use crate::value::{CommandLine, Privilege, Secret, Transfer, Value};

/// A rollback may move many files.
const ROLLBACK_LIMIT: Duration = Duration::from_hours(1);
/// What a dry run shows for a value that depends on a skipped change.
const UNKNOWN: &str = "<unknown>";

impl Executor<'_> {
    pub(in crate::run) async fn path_step(
        &self,
        context: &mut ExecutionContext,
        step: &PathStep,
        cleanups: &Cleanups,
    ) -> StepOutcome {
        if context.frame.place == ExecutionTarget::Local {
            let message = format!("`{}` works only on a node", context.path.statement());
            let failure = context.fail(RunFailureKind::Failed, message);
            return Err(failure.with_help("inside `locally`, change the path with `run`"));
        }
        let work = context.path_work.clone();
        let change = HostChange {
            run: self,
            context,
            node: self.current_node(context)?,
        };
        match (step, work.as_deref()) {
            (PathStep::Look(verb), _) => {
                let put = change.look(*verb).await?;
                context.path_work = put.map(|put| Rc::new(PathWork::Put(Box::new(put))));
            }
            (PathStep::IfDifferent(body), Some(_)) => {
                return self.sequence(context.clone(), body, cleanups).await;
            }
            (PathStep::Put(_), Some(PathWork::Put(put))) => change.put(put).await?,
            (PathStep::Restore(_), Some(work)) => change.send_if_any(work.restore()).await?,
            (PathStep::Finish(verb), work) => change.send_if_any(change.finish(*verb, work)).await?,
            _ => {}
        }
        Ok(Value::text(""))
    }
}

impl HostChange<'_, '_> {
    /// The request that makes the change, if one is needed.
    async fn look(&self, verb: PathVerb) -> Result<Option<PathRequest>, Interrupt> {
        let has_gaps = self.check_arguments()?;
        let wanted = match verb {
            PathVerb::RememberPackages => return self.look_for_packages().await,
            PathVerb::TakeBackPaths => {
                let name = self.name_change(&self.context.keeping_replies(), None).await;
                return Ok(Some(PathRequest::TakeBack(self.rollback(name))));
            }
            _ if has_gaps => {
                self.hold_back();
                return Ok(None);
            }
            PathVerb::Copy | PathVerb::Template => Wanted::Copy {
                file: self.argument("file"),
                source: self.read_source().await?,
                owner: self.argument("owner"),
                mode: self.argument("mode"),
            },
            PathVerb::SetLine => Wanted::Line {
                line: self.argument("line"),
                pattern: self.argument("replacing"),
            },
            PathVerb::Link => Wanted::Link {
                source: self.argument("source"),
            },
            PathVerb::MakeFolder => Wanted::Folder {
                owner: self.argument("owner"),
                mode: self.argument("mode"),
            },
            PathVerb::Remove => Wanted::Removal,
        };
        Ok(self.look_at_path(wanted).await?.map(PathRequest::Put))
    }

    /// Its replies are not kept: until the change is sent, a resume looks again, since either side may have been repaired.
    async fn look_at_path(&self, wanted: Wanted) -> Result<Option<PathChange>, Interrupt> {
        let target = self.argument("target");
        let look = PathRequest::Look {
            target: target.clone(),
            wanted: wanted.clone(),
        };
        let found = self.ask_for(self.context, &look, PathReply::read).await?;
        let name = self.name_change(self.context, Some(&found.path)).await;
        let is_unfinished = found.pending > 0 && name.is_first;
        if found.state == PathState::Same && !is_unfinished {
            self.tell(format!("{} {}", found.path, describe_fulfilled(&wanted)));
            return Ok(None);
        }
        self.tell(found.changes.clone());
        Ok(Some(PathChange {
            target,
            wanted,
            found,
            name,
            shows_private: self.flag("show-private"),
        }))
    }

    async fn read_source(&self) -> Result<Source, Interrupt> {
        let mut here = self.context.clone();
        here.frame.place = ExecutionTarget::Local;
        let read = PathRequest::ReadSource {
            file: self.argument("file"),
            has_mode: !self.argument("mode").is_empty(),
            is_rendered: self.context.rendered.is_some(),
        };
        self.ask_for(&here, &read, Source::from_reply).await
    }

    async fn look_for_packages(&self) -> Result<Option<PathRequest>, Interrupt> {
        let there = self.context.keeping_replies();
        let names = self.argument("names");
        let missing = self.argument("missing");
        let look = PathRequest::LookForPackages { names: names.clone() };
        let has_pending = self
            .ask_for(&there, &look, |output| Some(!output.is_empty()))
            .await?;
        if missing.is_empty() && !has_pending {
            return Ok(None);
        }
        let name = self.name_change(&there, None).await;
        Ok(Some(PathRequest::NotePackages { names, missing, name }))
    }

    async fn put(&self, put: &PathRequest) -> Result<(), Interrupt> {
        let output = self.send(self.context, put).await?;
        // Its connection may have been lost, and a look have shown that it was done all the same.
        self.note_pending(put);
        self.note_kept(&output.to_string());
        Ok(())
    }

    fn finish(&self, verb: PathVerb, work: Option<&PathWork>) -> Option<PathRequest> {
        let ending = self.ending();
        Some(match verb {
            PathVerb::RememberPackages => PathRequest::ForgetPackages {
                names: self.argument("names"),
                ending,
            },
            PathVerb::TakeBackPaths => PathRequest::CloseBack {
                rollback: self.rollback(ending.name.clone()),
                ending,
            },
            _ => PathRequest::Finish {
                backup: work?.backup()?,
                keep: self.flag("keep"),
                ending,
            },
        })
    }

    fn rollback(&self, name: ChangeName) -> Rollback {
        Rollback {
            of: self.argument("of"),
            part: self.argument("part"),
            is_whole: self.flag("whole"),
            name,
        }
    }

    /// Returns whether an argument is unknown, which only a dry run can bear.
    fn check_arguments(&self) -> Result<bool, Interrupt> {
        let mut arguments = self.context.frame.scope.variables().into_iter();
        let unknown = arguments.find_map(|(name, value)| Some((name, value.unsure()?)));
        match unknown {
            Some((name, why)) if !self.run.has_held_back() => {
                let message = messages::not_measured(&format!("`{name}`"), &why);
                Err(self.context.fail(RunFailureKind::Failed, message))
            }
            unknown => Ok(unknown.is_some()),
        }
    }

    /// A dry run cannot look without the arguments, so it assumes a change.
    fn hold_back(&self) {
        self.run.record(EventKind::HeldBack {
            place: self.beside("run").place(),
            what: self.context.path.statement().to_owned(),
            command: None,
        });
        self.assume_change(self.context);
    }

    fn argument(&self, name: &str) -> String {
        match self.context.frame.scope.get(name) {
            Some(value) if value.unsure().is_some() => UNKNOWN.to_owned(),
            value => value.map(Value::to_string).unwrap_or_default(),
        }
    }

    fn flag(&self, name: &str) -> bool {
        self.argument(name) == "yes"
    }

    fn tell(&self, text: String) {
        let place = self.beside("note").place();
        self.run.record(EventKind::Note { place, text });
    }

    /// The place of a statement next to the look, whose own events most reports leave out.
    fn beside(&self, keyword: &str) -> ExecutionContext {
        ExecutionContext {
            path: self.context.path.parent().child(keyword),
            ..self.context.clone()
        }
    }

    async fn ask_for<T>(
        &self,
        there: &ExecutionContext,
        request: &PathRequest,
        read: fn(&str) -> Option<T>,
    ) -> Result<T, Interrupt> {
        let output = self.send(there, request).await?;
        let why = match output.unsure() {
            Some(why) => why.to_string(),
            None => match read(&output.to_string()) {
                Some(reply) => return Ok(reply),
                None => format!("it has printed `{output}`"),
            },
        };
        let message = format!("the reply to `{}` cannot be read: {why}", request.title());
        Err(there.fail(RunFailureKind::Failed, message))
    }

    async fn send_if_any(&self, request: Option<PathRequest>) -> Result<(), Interrupt> {
        if let Some(request) = request {
            self.send(self.context, &request).await?;
        }
        Ok(())
    }

    async fn send(&self, there: &ExecutionContext, request: &PathRequest) -> StepOutcome {
        if request.acts() {
            self.run.records().check_still_out(there).await?;
        }
        let act = self.act(there, request).await?;
        Box::pin(self.run.send_command(there, &act)).await
    }

    /// Whether a request was done whose outcome is unknown, and what says so. `check` is its completion check.
    pub async fn ask_whether_done(&self, check: &PathRequest) -> (Option<bool>, String) {
        let title = check.title();
        let Ok(act) = self.act(self.context, check).await else {
            return (None, String::new());
        };
        let request = self.run.request_of(self.context, &act);
        match self.run.io.transport.carry_out(&request).await {
            Ok(outcome) if matches!(outcome.status, 0 | 1) => {
                (Some(outcome.status == 0), format!("according to a {title}"))
            }
            Ok(outcome) => (None, format!("`{title}` ended with status {}", outcome.status)),
            Err(error) => (None, error.to_string()),
        }
    }

    async fn act(&self, there: &ExecutionContext, request: &PathRequest) -> Result<Act, Interrupt> {
        let keyword = if request.acts() { "run" } else { "probe" };
        let what = format!("{keyword} \"{}\"", request.title());
        let mut act = Act::new(what, self.command(there, request).await?);
        act.limit = self.limit(request);
        act.input = self.input(request);
        if request.acts() {
            let check = request.completion_check().map(Arc::new);
            act.settles = check.map_or(CompletionCheck::Needless, CompletionCheck::Path);
        } else {
            act.purpose = Purpose::Probe;
            act.limit = act.limit.or(Some(PROBE_LIMIT));
        }
        if let PathRequest::Put(change) = request
            && change.wanted.is_tree()
        {
            let names = read_names(&change.found.names);
            act.command.transfer = names.map(|names| Arc::new(Transfer::Only(names)));
        }
        if let Some(preview) = request.preview().filter(|_| self.run.is_dry_run()) {
            act.preview = Some(self.command(there, &preview).await?);
        }
        act.path_request = Some(Arc::new(request.clone()));
        Ok(act)
    }

    async fn command(
        &self,
        there: &ExecutionContext,
        request: &PathRequest,
    ) -> Result<CommandLine, Interrupt> {
        let privilege = self
            .run
            .measured(there, |evaluator, frame| {
                Ok(evaluator.privilege(frame, there.span, None))
            })
            .await?;
        let mut command = request.command(self.node).with_privilege(privilege);
        match request {
            PathRequest::ReadSource { .. } | PathRequest::LookForPackages { .. } => {
                command.privilege = Privilege::Exempt;
            }
            // Only root installs, also in a block of another user.
            PathRequest::NotePackages { .. } | PathRequest::ForgetPackages { .. } => {}
            _ => command.user.clone_from(&there.frame.user),
        }
        Ok(command)
    }

    fn limit(&self, request: &PathRequest) -> Option<Duration> {
        match request {
            PathRequest::ReadSource { .. }
            | PathRequest::Look { .. }
            | PathRequest::Put(_)
            | PathRequest::IsPut(_) => match self.context.frame.scope.get("limit")?.plain() {
                Value::Duration(limit) => Some(*limit),
                _ => None,
            },
            PathRequest::TakeBack(_) | PathRequest::GiveBack(_) | PathRequest::CloseBack { .. } => {
                Some(ROLLBACK_LIMIT)
            }
            _ => None,
        }
    }

    fn input(&self, request: &PathRequest) -> Option<Input> {
        let rendered = self.context.rendered.as_ref();
        let rendered = rendered.map(|rendered| Input::from(rendered.text.clone()));
        match request {
            PathRequest::ReadSource { .. } => rendered,
            PathRequest::Look {
                wanted:
                    Wanted::Copy {
                        source: Source::Folder { names, .. },
                        ..
                    },
                ..
            } => Some(Secret::new(names.clone()).into()),
            PathRequest::Put(PathChange {
                wanted: Wanted::Copy { file, .. },
                ..
            }) => rendered.or_else(|| Some(Input::of_file(file))),
            _ => None,
        }
    }
}

fn describe_fulfilled(wanted: &Wanted) -> String {
    match wanted {
        Wanted::Copy { .. } => "is already up to date".to_owned(),
        Wanted::Line { .. } => "has the line already".to_owned(),
        Wanted::Link { source } => format!("leads to {source} already"),
        Wanted::Folder { .. } => "is already as it should be".to_owned(),
        Wanted::Removal => "is not there".to_owned(),
    }
}
