use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::overlap::NextWait;
use super::resume::opening_values::OpeningValue;
use super::rollout::Turn;
use crate::check::conventions::{Hook, HookSet};
use crate::diagnostic::Span;
use crate::evaluate::{ExecutionTarget, Frame};
use crate::inventory::NodeName;
use crate::journal::{RunFailure, RunFailureKind, StepPlace};
use crate::library::{Backup, PathRequest, RenderError};
use crate::plan::{ServiceTarget, Step, StepId};
use crate::syntax::{Tree, Variable, find_all};
use crate::transport::StepPath;
use crate::value::{CommandLine, Secret, Value};

/// The number of a body in hand: of an `on`, on one node.
pub(super) type BodyId = u64;

/// What `copy` sends in place of its file.
#[derive(Debug, Clone)]
pub(super) struct Rendered {
    pub text: Secret,
    /// Whether the template has read a secret, so that no dry run shows its text.
    pub is_secret: bool,
    /// The local files that it was made of.
    pub files: Vec<std::path::PathBuf>,
}

/// What the look of a verb for paths has left for its other steps.
#[derive(Debug)]
pub(super) enum PathWork {
    Put(Box<PathRequest>),
    /// `put-back` finishes the change that `take-out` has made.
    Left(Backup),
}

impl PathWork {
    fn put(&self) -> Option<&PathRequest> {
        match self {
            PathWork::Put(request) => Some(request),
            PathWork::Left(_) => None,
        }
    }

    pub fn restore(&self) -> Option<PathRequest> {
        self.put()?.undo()
    }

    pub fn backup(&self) -> Option<Backup> {
        match self {
            PathWork::Put(request) => match &**request {
                PathRequest::Put(change) => Some(change.backup()),
                _ => None,
            },
            PathWork::Left(backup) => Some(backup.clone()),
        }
    }
}

/// What a statement is carried out in: the meaning of names, the current node, and the blocks around it.
#[derive(Debug, Clone, Default)]
pub(super) struct ExecutionContext {
    /// What names mean.
    pub frame: Frame,
    /// The bodies that enclose this place, outermost first; tokens belong to bodies.
    pub bodies: Rc<Vec<BodyId>>,
    /// When the innermost `within` runs out.
    pub deadline: Option<Duration>,
    /// The outage that is open.
    pub outage: Option<Rc<Outage>>,
    /// Starts whose `after start` is asked at the end of the `on`; inside an outage only.
    pub starts: Option<Rc<RefCell<Vec<Started>>>>,
    /// Services that an enclosing `losing` has taken a node out of, by `module.name` and node.
    pub losing: Rc<BTreeSet<(String, NodeName)>>,
    /// For each enclosing take-out, outermost first: its node, and where the verbs that it calls are declared.
    pub taken_out: Rc<Vec<(NodeName, Vec<Span>)>>,
    /// The hosts that an enclosing take-out or `losing $node` holds out. That block compares them at its end.
    pub hosts_out: Rc<Vec<NodeName>>,
    /// Whether commands run as root.
    pub as_root: bool,
    /// Whether a person has confirmed what cannot be taken back; kept for the whole run.
    pub confirmed: Rc<Cell<bool>>,
    /// Whether a dry run only shows this branch, which a run might not take.
    pub is_shown: bool,
    /// Whether an enclosing statement handles failures, so that no person is asked.
    pub is_caught: bool,
    /// Whether this is an `undo` or `finally` step, which runs even after Ctrl-C.
    pub is_cleanup: bool,
    /// Set inside an `undo`, and for the other steps of a rollback.
    pub undo: Option<Undoing>,
    /// Whether nothing follows this statement in its host's block.
    pub is_last: bool,
    /// The verbs around this place that quorate itself has called.
    pub hooks: HookSet,
    /// Those of them that lie inside the block of the current host.
    pub hooks_in_block: HookSet,
    /// Whether this is inside a `before stop` or `after start` of a service.
    pub is_hook: bool,
    /// Whether a service was just stopped, and the cluster has yet to notice: that is waited for in any case.
    pub awaits_stop: bool,
    /// Whether other nodes may be in hand as well.
    pub is_concurrent: bool,
    pub turn: Turn,
    /// The block of the host that `resume --skip` leaves out.
    pub left_out: Option<StepPath>,
    /// Which statement is carried out: its path in the run.
    pub path: StepPath,
    /// The number of that statement's step.
    pub step: StepId,
    /// Where it is written.
    pub span: Span,
    /// The statement of the runbook itself that has led here, perhaps through verbs and hooks of modules.
    pub caller: Span,
    /// Whether replies become values that a resume must not measure again: of a `let`, a list or an order of
    /// nodes.
    pub is_kept: bool,
    /// Whether probes are for an order, a budget or a guard, so that they share the current reading.
    pub is_deciding: bool,
    /// The waits that come right after this step.
    pub next_waits: Vec<Rc<NextWait>>,
    /// The last `let` that has come before the first change of the run, or of a host's block.
    pub opening_value: Option<Rc<OpeningValue>>,
    /// The last `let` since a change, if a person may ask for a `retry`.
    pub recent_value: Option<Rc<OpeningValue>>,
    /// Inside `template`: what `copy` sends in place of its file.
    pub rendered: Option<Rc<Rendered>>,
    /// Inside a verb that changes a path: what its look has found to do.
    pub path_work: Option<Rc<PathWork>>,
    /// Inside a `let` with the name of a secret: that name.
    pub secret_name: Option<Arc<str>>,
    /// In a simulation: what is noted about the replies of the current measurement.
    pub replies: Option<Rc<Replies>>,
}

impl ExecutionContext {
    /// The node in hand.
    pub fn node(&self) -> Option<&NodeName> {
        self.frame.place.node()
    }

    /// Whether no other node is at work, and no start waits for its hooks.
    pub fn is_alone(&self) -> bool {
        self.starts.is_none() && !self.is_concurrent
    }

    /// Whether this is one of the steps by which a host leaves, such as a drain. The host has not gone down yet.
    pub fn is_leaving(&self) -> bool {
        self.hooks.any(Hook::leaves) && !self.path.is_cleanup()
    }

    /// The innermost body.
    pub fn body(&self) -> BodyId {
        self.bodies.last().copied().unwrap_or_default()
    }

    /// Whether an enclosing `losing` has taken `node` out of a service.
    pub fn is_losing(&self, target: &ServiceTarget, node: &NodeName) -> bool {
        self.losing.contains(&(target.key(), node.clone()))
    }

    /// The value of a variable, as a text.
    pub fn text_of(&self, name: &str) -> Option<String> {
        self.frame.scope.get(name).map(Value::to_string)
    }

    /// Which step this is, for events.
    pub fn place(&self) -> StepPlace {
        StepPlace {
            step: self.step,
            span: self.span,
            node: self.node().cloned(),
            path: self.path.clone(),
        }
    }

    /// The same place at another step.
    pub fn at(&self, step: &Step) -> ExecutionContext {
        ExecutionContext {
            step: step.id,
            span: step.span,
            ..self.clone()
        }
    }

    /// A failure at this step.
    pub fn fail(&self, kind: RunFailureKind, message: impl Into<String>) -> Interrupt {
        Interrupt::RunFailure(Box::new(RunFailure {
            kind,
            message: message.into(),
            help: None,
            at: self.span,
            node: self.node().cloned(),
        }))
    }

    pub fn fail_to_render(&self, error: RenderError) -> Interrupt {
        match error {
            RenderError::Faulty(why, Some(help)) => self.fail(RunFailureKind::Failed, why).with_help(help),
            other => self.fail(RunFailureKind::Failed, other.to_string()),
        }
    }

    /// A command as it is sent from here.
    pub fn sending(&self, command: &CommandLine) -> CommandLine {
        let mut command = command.clone();
        command.prints_secret = self.secret_name.clone().filter(|_| command.is_own);
        command
    }

    /// The same place in a fresh frame: the body of a verb or hook.
    pub fn fresh(&self, module: &str) -> ExecutionContext {
        ExecutionContext {
            frame: Frame::fresh(module, self.frame.place.clone()),
            ..self.clone()
        }
    }

    /// The same place, where a failure is caught.
    pub fn catching(&self) -> ExecutionContext {
        ExecutionContext {
            is_caught: true,
            ..self.clone()
        }
    }

    /// The same place, just after a service was stopped.
    pub fn awaiting_stop(&self) -> ExecutionContext {
        ExecutionContext {
            awaits_stop: true,
            ..self.clone()
        }
    }

    /// The same context, but replies are kept in the journal, so that a resume does not measure them again.
    pub fn keeping_replies(&self) -> ExecutionContext {
        ExecutionContext {
            is_kept: true,
            ..self.clone()
        }
    }

    /// The same context for an order, a budget or a guard.
    pub fn deciding(&self) -> ExecutionContext {
        ExecutionContext {
            is_deciding: true,
            ..self.clone()
        }
    }

    /// Notes which step follows the current one; `after_block` are the waits that follow the last.
    pub fn expect(&mut self, next: Option<&Step>, after_block: &[Rc<NextWait>]) {
        self.next_waits = match next {
            None => after_block.to_vec(),
            // The waits of one hook follow each other on purpose.
            Some(_) if self.is_hook || self.outage.is_some() => Vec::new(),
            Some(next) => Vec::from_iter(NextWait::of(next, &self.frame, self.as_root)),
        };
    }

    /// Notes that the body of a verb begins here.
    pub fn enter_verb(&mut self, hook: Option<Hook>) {
        if let Some(hook) = hook {
            self.hooks.insert(hook);
            self.hooks_in_block.insert(hook);
        }
    }

    /// The same place, further down.
    pub fn further(&self, part: &str) -> ExecutionContext {
        ExecutionContext {
            path: self.path.child(part),
            ..self.clone()
        }
    }

    /// The same place with one more variable.
    pub fn with(&self, name: &str, value: Value) -> ExecutionContext {
        ExecutionContext {
            frame: self.frame.with(name, value),
            ..self.clone()
        }
    }

    /// The place of a comparison on a node. Its failures are no question for `decide`.
    pub fn comparing(&self, node: &NodeName, as_root: bool) -> ExecutionContext {
        let mut there = self.catching();
        there.path = self.path.comparing();
        there.frame.place = ExecutionTarget::Node(node.clone());
        (there.as_root, there.is_kept, there.deadline) = (as_root, false, None);
        there
    }
}

/// Marks the steps of an `undo`, and those that a rollback adds.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Undoing {
    /// How many changes came before the `undo` was reached. It reverts none of those.
    pub since: usize,
    pub follows_refusal: bool,
    /// Whether this is the repetition of a reload or restart.
    pub is_repetition: bool,
}

/// An open outage.
#[derive(Debug)]
pub(super) struct Outage {
    /// Why.
    pub why: String,
    /// When it began.
    pub since: Duration,
    /// What was stopped in it and was not started again, with the place where.
    pub stopped: RefCell<Vec<(ServiceTarget, NodeName)>>,
    /// Whether it is over: an undo that runs later is guarded again.
    pub is_over: Cell<bool>,
}

/// A service that was started inside an outage, and where.
#[derive(Debug, Clone)]
pub(super) struct Started {
    /// Where the walk stood.
    pub context: ExecutionContext,
    /// What was started.
    pub target: ServiceTarget,
}

/// Why a sequence of steps ended before its last one.
#[derive(Debug, Clone)]
pub(super) enum Interrupt {
    /// Something went wrong.
    RunFailure(Box<RunFailure>),
    /// `skip`: done with this node.
    Skipped(String),
    /// A person passes the node over after a failure, so that what it owes is still to be settled.
    GivenUp(String),
}

/// What walking a step gives.
pub(super) type StepOutcome = Result<Value, Interrupt>;

impl Interrupt {
    /// The same with advice on what to do.
    pub fn with_help(self, help: impl Into<String>) -> Interrupt {
        match self {
            Interrupt::RunFailure(mut failure) => {
                failure.help = Some(help.into());
                Interrupt::RunFailure(failure)
            }
            skipped => skipped,
        }
    }
}

/// What the replies of one measurement were like.
#[derive(Debug, Default)]
pub(super) struct Replies {
    pub has_assumed: Cell<bool>,
    /// The first host whose reply was assumed.
    pub assumed_on: RefCell<Option<NodeName>>,
    /// A host that does not answer would fail the real check, too.
    pub has_silent: Cell<bool>,
}

impl ExecutionContext {
    /// Whether what was measured in a context from `Executor::watching` is only assumed.
    pub(super) fn is_assumed(&self) -> bool {
        let replies = self.replies.as_ref();
        replies.is_some_and(|it| it.has_assumed.get() && !it.has_silent.get())
    }

    pub(super) fn note_assumed(&self, host: Option<&NodeName>) {
        if let Some(replies) = &self.replies {
            replies.has_assumed.set(true);
            replies
                .assumed_on
                .replace_with(|first| first.take().or(host.cloned()));
        }
    }

    /// The mark of the first variable that holds an assumed value: the host that it comes from, if any.
    pub(super) fn find_assumed(&self, written: &dyn Tree) -> Option<&Value> {
        let variables = find_all::<Variable>(written);
        variables
            .iter()
            .find_map(|it| self.frame.scope.get(&mark_of(&it.name.node)))
    }

    pub(super) fn uses_assumed(&self, written: &dyn Tree) -> bool {
        self.find_assumed(written).is_some()
    }

    /// The same place, where a variable holds what was assumed in `watching`.
    pub(super) fn with_assumed(&self, name: &str, watching: &ExecutionContext) -> ExecutionContext {
        let host = watching
            .replies
            .as_ref()
            .and_then(|it| it.assumed_on.borrow().clone());
        self.with(&mark_of(name), host.map_or(Value::Bool(true), Value::Node))
    }
}

/// No variable of a runbook has a space in its name.
fn mark_of(name: &str) -> String {
    format!("assumed {name}")
}
