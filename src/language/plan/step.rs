use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::check::conventions::{LOSING, ON_CHANGING_BLOCK, PathVerb};
use crate::check::{Program, VerbDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{DeclaredService, Inventory, NodeName};
use crate::library::{LocalFiles, NoFiles};
use crate::syntax::{
    Arguments, CommandCall, Expression, Mode, NodeExpression, OnOption, ServiceAction, ServiceCall,
    SimpleWord, TemplatePart, Test, Written,
};
use crate::value::{CommandLine, Privilege, Secret, Value};

/// What will be done.
#[derive(Debug, Clone)]
pub struct Plan {
    /// The checked program that the steps come from.
    pub program: Arc<Program>,
    /// The inventory it was checked with.
    pub inventory: Arc<Inventory>,
    /// The script's parameters and their values.
    pub arguments: Vec<(String, Value)>,
    /// The steps, in order.
    pub steps: Vec<Step>,
    /// What no act may break, each as a `require`; only a rehearsal asks it.
    pub promises: Vec<Step>,
    /// The hooks of each service, under `module.name`.
    pub hooks: HashMap<String, Hooks>,
    /// How many steps the operator has written, verbs laid out. All other steps are numbered from here on.
    pub step_count: u32,
    /// The files of this machine; whoever knows the machine puts them in.
    pub files: Arc<dyn LocalFiles>,
}

/// The first step that acts, and whether any takes a member away outside an outage.
#[derive(Debug, Clone, Copy)]
pub struct Acting<'p> {
    /// The first step that acts.
    pub step: &'p Step,
    /// Whether any takes a member away outside an outage.
    pub takes_away: bool,
}

/// The pause between two looks whether a node is back.
pub const REBOOT_EVERY: std::time::Duration = std::time::Duration::from_secs(5);

/// The shortest secret that is blotted out of what hosts print, in bytes: a shorter one would take
/// half of it away.
pub const SHORTEST_SECRET: usize = 4;

impl OnStep {
    /// Whether a host that fails stops no other: the block only looks, or only moves files on all at once.
    pub fn tries_all(&self, program: &Program) -> bool {
        let is_parallel = matches!(self.mode, Mode::InParallel);
        let copies = |step: &Step| match &step.kind {
            StepKind::Verb { verb, .. } => {
                step.is_path_verb() || program.is_in_fetch(verb.span) || verb.name == ON_CHANGING_BLOCK
            }
            _ => false,
        };
        let mut steps = self.body.iter();
        steps.all(|step| step.only_looks() || (is_parallel && copies(step)))
    }
}

impl Plan {
    /// A plan that does nothing: for whoever only looks.
    pub fn of_nothing(program: Arc<Program>, inventory: Arc<Inventory>) -> Plan {
        Plan {
            program,
            inventory,
            arguments: Vec::new(),
            steps: Vec::new(),
            promises: Vec::new(),
            hooks: HashMap::new(),
            step_count: 0,
            files: Arc::new(NoFiles),
        }
    }

    /// The table of the inventory for which quorate has written the text at this place.
    pub fn declared_service_at(&self, at: Span) -> Option<&DeclaredService> {
        let module = self.program.declared_at(at)?;
        let has_guard = |service: &&DeclaredService| {
            let guard = self.program.guard(module, &format!("{}-works", service.name));
            guard.is_some_and(|guard| guard.module == module)
        };
        self.inventory.installation.services.iter().find(has_guard)
    }

    /// The secrets among the arguments that are blotted out of what hosts print.
    pub fn secrets(&self) -> impl Iterator<Item = &Secret> {
        self.arguments.iter().filter_map(|(_, value)| match value {
            Value::Secret(secret) if secret.reveal().len() >= SHORTEST_SECRET => Some(secret),
            _ => None,
        })
    }

    /// The command that reboots a node; `None` is a node that only the run knows.
    pub fn reboot_command(&self, node: Option<&NodeName>) -> CommandLine {
        let (command, root) = (
            CommandLine::from_quoted("reboot"),
            &self.inventory.installation.root,
        );
        match node.map_or(!root.is_empty(), |node| root.contains(node)) {
            true => command.with_privilege(Privilege::Root),
            false => command,
        }
    }

    /// What the plan does to services and nodes; `None` when it only looks.
    pub fn acting(&self) -> Option<Acting<'_>> {
        let mut found = None;
        look_for_acts(&self.steps, false, &mut found);
        found
    }

    /// The names of all questions, as `--answer` takes them.
    pub fn question_names(&self) -> BTreeSet<&str> {
        let names = self.all_steps().filter_map(|step| match &step.kind {
            StepKind::Manual { name, .. }
            | StepKind::Confirm { name, .. }
            | StepKind::Outage { name, .. } => Some(name),
            StepKind::Verb { verb, name, .. } if verb.irreversible => Some(name),
            _ => None,
        });
        names.map(String::as_str).collect()
    }

    /// Every step of the runbook and of the services' hooks.
    pub fn all_steps(&self) -> impl Iterator<Item = &Step> {
        let hooks = self
            .hooks
            .values()
            .flat_map(|hooks| [&hooks.before_stop, &hooks.after_stop, &hooks.after_start]);
        std::iter::once(&self.steps)
            .chain(hooks)
            .flat_map(|steps| steps_within(steps))
    }
}

/// These steps, each followed by those of its bodies.
pub fn steps_within(steps: &[Step]) -> impl Iterator<Item = &Step> {
    let mut left: Vec<&Step> = steps.iter().rev().collect();
    std::iter::from_fn(move || {
        let step = left.pop()?;
        left.extend(step.kind.bodies().into_iter().flatten().rev());
        Some(step)
    })
}

/// What is asked round the stops and starts of a service.
#[derive(Debug, Clone, Default)]
pub struct Hooks {
    /// Before a stop.
    pub before_stop: Vec<Step>,
    /// After a stop.
    pub after_stop: Vec<Step>,
    /// After a start.
    pub after_start: Vec<Step>,
}

/// The number of a step. Those that the operator has written come first, in their order.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct StepId(pub u32);

/// One step.
#[derive(Debug, Clone)]
pub struct Step {
    /// Its number.
    pub id: StepId,
    /// Where it is written.
    pub span: Span,
    /// What it is.
    pub kind: StepKind,
}

/// The kinds of step.
#[derive(Debug, Clone)]
pub enum StepKind {
    /// `on NODES < … >`
    On(Box<OnStep>),
    /// `locally < … >`
    Locally(Vec<Step>),
    /// `run` or `probe`
    Command(Box<CommandCall>),
    /// `stop`, `start`, `restart`, `status`
    Service(ServiceCall),
    /// `reboot`
    Reboot(Arguments),
    /// `losing … < … >`
    Losing(Arguments, Vec<Step>),
    /// `leave … stopped "why"`
    Leave(Arguments, Written),
    /// `manual`
    Manual {
        /// The name for `--answer`.
        name: String,
        /// What the person does.
        text: Written,
        /// What a simulated person does.
        rehearsed_as: Option<Written>,
    },
    /// `confirm`
    Confirm {
        /// The name for `--answer`.
        name: String,
        /// What is asked.
        text: Written,
        /// Whether something that cannot be taken back follows it: then it takes more than `--yes`.
        before_irreversible: bool,
    },
    /// `note`, `show`, `fail`, `skip`
    Simple(SimpleWord, Written),
    /// `let name = VALUE`; what is to be walked first (an `on`, a `run`) stands in `source`.
    Let {
        /// The name.
        name: String,
        /// The value.
        value: Written,
        /// Steps whose last value flows into the filters of `value`, when it begins with acts.
        source: Option<Vec<Step>>,
    },
    /// `undo < … > else < … >`
    Undo(Arc<Vec<Step>>, Arc<Vec<Step>>),
    /// `finally`
    Finally(Arc<Vec<Step>>),
    /// `retry`
    Retry {
        /// How often at most.
        times: Written,
        /// The pause.
        every: Option<Written>,
        /// What is attempted.
        body: Vec<Step>,
    },
    /// `within`
    Within(Written, Vec<Step>),
    /// `try < … > else < … >`
    Try(Vec<Step>, Vec<Step>),
    /// `if`
    If(Written, Vec<Step>, Vec<Step>),
    /// `for`
    For(Spanned<String>, Written, Vec<Step>),
    /// `require`
    Require(Spanned<Test>, Option<Written>),
    /// `wait`
    Wait {
        /// How long at most.
        limit: Written,
        /// What is waited for.
        test: Spanned<Test>,
        /// How long it must stay true.
        holding: Option<Written>,
        /// How often it is looked at.
        every: Option<Written>,
        /// What has to hold meanwhile.
        as_long_as: Option<Spanned<Test>>,
        /// What is done when the wait was in vain.
        otherwise: Option<Vec<Step>>,
    },
    /// `outage`
    Outage {
        /// The name for `--answer`.
        name: String,
        /// Why.
        why: Written,
        /// Meanwhile.
        body: Vec<Step>,
    },
    /// A verb, laid out.
    Verb {
        /// Which.
        verb: Arc<VerbDefinition>,
        /// What it is given.
        arguments: Arguments,
        /// The name for `--answer`, when it is irreversible.
        name: String,
        /// What it does.
        body: Vec<Step>,
    },
    /// A part of a verb that changes a path.
    Path(PathStep),
    /// An expression whose value is the block's.
    Value(Spanned<Expression>),
}

/// The planner puts these in place of the body of such a verb.
#[derive(Debug, Clone)]
pub enum PathStep {
    /// Finds out what there is to do.
    Look(PathVerb),
    /// The put and its `undo`, unless the look has found nothing to do.
    IfDifferent(Vec<Step>),
    Put(PathVerb),
    Restore(PathVerb),
    /// Lets the host forget the change.
    Finish(PathVerb),
}

impl PathStep {
    /// Whether it sends a change itself.
    pub fn acts(&self) -> bool {
        matches!(
            self,
            PathStep::Put(_) | PathStep::Restore(_) | PathStep::Finish(_)
        )
    }
}

impl Step {
    /// Whether it calls a verb that has steps for paths.
    pub fn is_path_verb(&self) -> bool {
        let StepKind::Verb { body, .. } = &self.kind else {
            return false;
        };
        body.first().is_some_and(Step::is_path_step)
    }

    /// Whether it is one of them, or the `try` around the finish.
    pub fn is_path_step(&self) -> bool {
        match &self.kind {
            StepKind::Try(body, _) => body.first().is_some_and(Step::is_path_step),
            kind => matches!(kind, StepKind::Path(_)),
        }
    }

    /// The heading of a Markdown page that it stands for: a note that nobody wrote as one.
    pub fn heading(&self) -> Option<&str> {
        if let StepKind::Simple(SimpleWord::Note, text) = &self.kind
            && text.span == self.span
            && let Expression::Text(template) = &text.node
            && let [part] = template.parts.as_slice()
            && let TemplatePart::Text(title) = &part.node
        {
            return Some(title);
        }
        None
    }

    pub fn is_note(&self) -> bool {
        matches!(self.kind, StepKind::Simple(SimpleWord::Note, _))
    }

    /// Whether it, and all in it, only looks at a node and shows what it sees; no wait and no guard is in it.
    pub fn only_looks(&self) -> bool {
        match &self.kind {
            StepKind::Command(_) | StepKind::Service(_) | StepKind::Let { .. } => !self.acts(),
            StepKind::Simple(word, _) => *word != SimpleWord::Fail,
            StepKind::Value(_) => true,
            StepKind::On(_) | StepKind::Locally(_) | StepKind::If(..) | StepKind::For(..) => {
                self.kind.bodies().into_iter().flatten().all(Step::only_looks)
            }
            _ => false,
        }
    }

    /// Whether it, or anything in it, changes something or asks a person.
    pub fn acts(&self) -> bool {
        match &self.kind {
            StepKind::Command(call) => call.acts,
            StepKind::Path(step) if step.acts() => true,
            StepKind::Service(call) => call.action.node != ServiceAction::Status,
            StepKind::Reboot(_)
            | StepKind::Losing(..)
            | StepKind::Leave(..)
            | StepKind::Manual { .. }
            | StepKind::Confirm { .. }
            | StepKind::Outage { .. } => true,
            StepKind::Verb { verb, .. } if verb.irreversible || !verb.memberships.is_empty() => true,
            kind => kind.bodies().into_iter().flatten().any(Step::acts),
        }
    }
}

impl StepKind {
    /// The bodies of a step, in the order written.
    pub fn bodies(&self) -> Vec<&[Step]> {
        match self {
            StepKind::On(on) => vec![&on.body],
            StepKind::Locally(body)
            | StepKind::Losing(_, body)
            | StepKind::Within(_, body)
            | StepKind::For(_, _, body)
            | StepKind::Retry { body, .. }
            | StepKind::Outage { body, .. }
            | StepKind::Path(PathStep::IfDifferent(body))
            | StepKind::Verb { body, .. } => vec![body],
            StepKind::Undo(body, otherwise) => vec![body, otherwise],
            StepKind::Finally(body) => vec![body],
            StepKind::Try(body, otherwise) | StepKind::If(_, body, otherwise) => vec![body, otherwise],
            StepKind::Wait {
                otherwise: Some(body),
                ..
            }
            | StepKind::Let {
                source: Some(body), ..
            } => vec![body],
            StepKind::Command(_)
            | StepKind::Service(_)
            | StepKind::Reboot(_)
            | StepKind::Leave(..)
            | StepKind::Manual { .. }
            | StepKind::Confirm { .. }
            | StepKind::Simple(..)
            | StepKind::Let { source: None, .. }
            | StepKind::Require(..)
            | StepKind::Wait { otherwise: None, .. }
            | StepKind::Path(_)
            | StepKind::Value(_) => Vec::new(),
        }
    }
}

/// An `on` block.
#[derive(Debug, Clone)]
pub struct OnStep {
    /// `on any`.
    pub any: bool,
    /// The node's name in the body.
    pub each: Option<String>,
    /// The nodes aimed at.
    pub nodes: Spanned<NodeExpression>,
    /// How they are taken.
    pub mode: Mode,
    /// What follows the mode.
    pub options: Vec<Spanned<OnOption>>,
    /// Whether an empty set is fine.
    pub or_none: bool,
    /// What is done on each.
    pub body: Vec<Step>,
}

fn look_for_acts<'p>(steps: &'p [Step], in_outage: bool, found: &mut Option<Acting<'p>>) {
    for step in steps {
        let (acts, takes) = match &step.kind {
            StepKind::Service(call) => match call.action.node {
                ServiceAction::Stop | ServiceAction::Restart => (true, true),
                ServiceAction::Start => (true, false),
                ServiceAction::Status => (false, false),
            },
            StepKind::Losing(..) | StepKind::Reboot(_) | StepKind::Leave(..) => (true, true),
            StepKind::Command(call) => (call.acts, false),
            StepKind::Path(step) => (step.acts(), false),
            StepKind::Verb { verb, .. } => {
                let leaves = verb.memberships.iter().any(|membership| !membership.joins);
                (!verb.memberships.is_empty(), leaves)
            }
            _ => (false, false),
        };
        if acts {
            let known = found.get_or_insert(Acting {
                step,
                takes_away: false,
            });
            known.takes_away |= takes && !in_outage;
        }
        let inside = in_outage || matches!(step.kind, StepKind::Outage { .. });
        for body in step.kind.bodies() {
            look_for_acts(body, inside, found);
        }
    }
}

impl Hooks {
    /// The part of `before stop` that is checked again inside `losing`. A guard with `losing=` leaves the node out of
    /// its count; any other may fail only because the block has already drained that node.
    pub fn rechecks(&self) -> Vec<&Step> {
        let looks_ahead = |step: &Step| match &step.kind {
            StepKind::Require(test, _) | StepKind::Wait { test, .. } => {
                matches!(&test.node, Test::Guard(call) if call.arguments.named.iter().any(|(name, _)| name.node == LOSING))
            }
            _ => false,
        };
        let needed = self
            .before_stop
            .iter()
            .rposition(looks_ahead)
            .map_or(0, |last| last + 1);
        let steps = self.before_stop[..needed].iter();
        steps
            .filter(|it| looks_ahead(it) || matches!(it.kind, StepKind::Let { .. }))
            .collect()
    }
}
