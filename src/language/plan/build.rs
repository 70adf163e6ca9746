use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use super::PlanError;
use super::step::{Hooks, OnStep, Plan, Step, StepId, StepKind};
use super::take_out::{HostVerb, TakenOut};
use crate::check::conventions::ON_KEEP_ALERTS;
use crate::check::{ParameterDefinition, Program, VerbDefinition};
use crate::diagnostic::{Span, Spanned, nearest};
use crate::evaluate::{Context, ExecutionTarget, Frame, Groups, Measured};
use crate::inventory::Inventory;
use crate::messages;
use crate::syntax::{Block, CommandCall, Expression, Mode, Statement, Test, VerbCall, Written};
use crate::value::Value;

/// Lays a checked program out as a plan.
///
/// `given` are the parameters' values as text (`--set`), already asked for where a person is there.
///
/// # Errors
///
/// [`PlanError`] when a parameter is missing, unknown or of the wrong type.
pub fn build_plan(
    program: Arc<Program>,
    inventory: Arc<Inventory>,
    given: &BTreeMap<String, String>,
) -> Result<Plan, PlanError> {
    let arguments = bind_parameters(&program, &inventory, given)?;
    lay_out_plan(program, inventory, arguments)
}

/// The same for people who only read it, so that it shows all ways: a parameter stays unknown if it has no value, or
/// if its default leaves something out.
///
/// # Errors
///
/// [`PlanError`] when a parameter is unknown or of the wrong type.
pub fn build_outline(
    program: Arc<Program>,
    inventory: Arc<Inventory>,
    given: &BTreeMap<String, String>,
) -> Result<Plan, PlanError> {
    check_names(&program, given)?;
    let mut arguments = Vec::new();
    for parameter in &program.parameters {
        let value = match bind_parameter(&program, &inventory, parameter, given) {
            Err(PlanError::MissingParameter { .. }) => None,
            bound => Some(bound?).filter(|value| given.contains_key(&parameter.name) || !is_nothing(value)),
        };
        let value = value.unwrap_or_else(|| Value::unknown("it is set when the run starts"));
        arguments.push((parameter.name.clone(), value));
    }
    lay_out_plan(program, inventory, arguments)
}

fn is_nothing(value: &Value) -> bool {
    match value {
        Value::Bool(is_set) => !is_set,
        Value::Text(text) => text.is_empty(),
        Value::List(values) => values.is_empty(),
        Value::Nodes(nodes) => nodes.is_empty(),
        _ => false,
    }
}

/// Lays a checked program out as a plan; `arguments` are what its parameters stand for.
///
/// # Errors
///
/// [`PlanError`] when verbs call one another in a ring.
pub fn lay_out_plan(
    program: Arc<Program>,
    inventory: Arc<Inventory>,
    arguments: Vec<(String, Value)>,
) -> Result<Plan, PlanError> {
    lay_out(program, inventory, arguments, false)
}

fn lay_out(
    program: Arc<Program>,
    inventory: Arc<Inventory>,
    arguments: Vec<(String, Value)>,
    is_by_hand: bool,
) -> Result<Plan, PlanError> {
    let module = program.module.clone();
    let new_builder = || Builder {
        is_by_hand,
        ..Builder::new(&program, &inventory, &arguments)
    };
    // The steps that the operator has written get the first numbers, so they are counted first.
    let mut builder = new_builder();
    builder.next_written = Some(0);
    builder.steps(&module, &program.body)?;
    let step_count = builder.next_written.unwrap_or_default();
    let mut builder = new_builder();
    (builder.next_written, builder.next) = (Some(0), step_count);
    let steps = builder.steps(&module, &program.body)?;
    builder.next_written = None;
    builder.taken_out = TakenOut::never();
    let mut hooks = HashMap::new();
    for service in program.all_services() {
        let laid = Hooks {
            before_stop: builder.steps(&service.module, &service.before_stop)?,
            after_stop: builder.steps(&service.module, &service.after_stop)?,
            after_start: builder.steps(&service.module, &service.after_start)?,
        };
        hooks.insert(service.qualified_name(), laid);
    }
    hooks.extend(builder.drain_hooks(&steps)?);
    let promises = builder.steps(&module, &program.promises)?;
    Ok(Plan {
        program: program.clone(),
        inventory,
        arguments,
        steps,
        promises,
        hooks,
        step_count,
        files: Arc::new(crate::library::NoFiles),
    })
}

fn bind_parameters(
    program: &Program,
    inventory: &Inventory,
    given: &BTreeMap<String, String>,
) -> Result<Vec<(String, Value)>, PlanError> {
    check_names(program, given)?;
    program
        .parameters
        .iter()
        .map(|parameter| {
            Ok((
                parameter.name.clone(),
                bind_parameter(program, inventory, parameter, given)?,
            ))
        })
        .collect()
}

/// Refuses values for parameters that the script does not have.
fn check_names(program: &Program, given: &BTreeMap<String, String>) -> Result<(), PlanError> {
    let names = || program.parameters.iter().map(|parameter| parameter.name.as_str());
    for name in given.keys() {
        if names().any(|known| known == name) {
            continue;
        }
        let help = match (nearest(name, names()), names().next()) {
            (Some(near), _) => messages::did_you_mean(&near),
            (None, Some(_)) => format!("it has {}", names().collect::<Vec<&str>>().join(", ")),
            (None, None) => "it takes none".to_owned(),
        };
        return Err(PlanError::UnknownParameter {
            name: name.clone(),
            help,
        });
    }
    Ok(())
}

fn bind_parameter(
    program: &Program,
    inventory: &Inventory,
    parameter: &ParameterDefinition,
    given: &BTreeMap<String, String>,
) -> Result<Value, PlanError> {
    let wrong = |why: String| PlanError::WrongParameter {
        name: parameter.name.clone(),
        kind: parameter.kind.to_string(),
        why: inventory.secrets().masked(why),
        at: parameter.span,
    };
    let find = |name: &str| inventory.find(name);
    if let Some(text) = given.get(&parameter.name) {
        let value =
            Value::read_spelled(text, &parameter.kind, &find).map_err(|error| wrong(error.to_string()))?;
        return match unknown_service(program, &value) {
            Some(why) => Err(wrong(why)),
            None => Ok(value),
        };
    }
    let Some(default) = &parameter.default else {
        return Err(PlanError::MissingParameter {
            name: parameter.name.clone(),
            says: parameter
                .says
                .clone()
                .unwrap_or_else(|| parameter.kind.to_string()),
            at: parameter.span,
        });
    };
    let (groups, measured) = (Groups::default(), Measured::default());
    let context = Context {
        program,
        inventory,
        groups: &groups,
        masks: &[],
        measured: &measured,
    };
    let frame = Frame::fresh(&program.module, ExecutionTarget::Nowhere);
    context
        .default_value(&frame, default, &parameter.kind)
        .map_err(|stop| match stop {
            crate::evaluate::Stop::Fail(error) => wrong(error.to_string()),
            crate::evaluate::Stop::Need(_) => {
                wrong("its default cannot be evaluated before the run".to_owned())
            }
        })
}

/// Says that a service in `value` is none.
fn unknown_service(program: &Program, value: &Value) -> Option<String> {
    match value {
        Value::List(values) => values.iter().find_map(|value| unknown_service(program, value)),
        Value::Service(name) => {
            let services = program.all_services();
            let is_known = services
                .iter()
                .any(|service| service.name == **name || service.qualified_name() == **name);
            if is_known {
                return None;
            }
            let near = nearest(name, services.iter().map(|service| service.name.as_str()));
            let help = near.map_or_else(String::new, |near| format!("; {}", messages::did_you_mean(&near)));
            Some(format!("there is no service `{name}`{help}"))
        }
        _ => None,
    }
}

/// The parameters whose text a plan knows, by name.
pub(super) type KnownTexts = Vec<(String, String)>;

pub(super) struct Builder<'a> {
    pub program: &'a Program,
    pub inventory: &'a Inventory,
    pub arguments: &'a [(String, Value)],
    /// Of the script, or of the current verb.
    pub texts: KnownTexts,
    pub taken_out: TakenOut,
    /// The services that the script has stopped above and not started since, after their nodes, all as written.
    pub stopped: Vec<(String, String)>,
    /// The next number for a step that the operator has written; `None` in hooks. All others get `next`.
    next_written: Option<u32>,
    next: u32,
    /// How many questions of each kind there are so far: `confirm-1`, `manual-1`, `outage-1`.
    names: BTreeMap<&'static str, u32>,
    /// The `done when` of the current verb.
    done_when: Option<Spanned<Test>>,
    calls: Vec<String>,
    irreversible_later: bool,
    /// Whether verbs get the steps that a person would type, where their modules have such.
    is_by_hand: bool,
}

impl Plan {
    /// The same plan for a person to type. It is never run.
    pub fn by_hand(&self) -> Plan {
        let (inventory, arguments) = (self.inventory.clone(), self.arguments.clone());
        // It fails if a `by-hand-` verb calls the verb that it stands for, and then keeps its steps.
        let plan = lay_out(self.program.clone(), inventory, arguments, true);
        Plan {
            files: self.files.clone(),
            ..plan.unwrap_or_else(|_| self.clone())
        }
    }

    /// The steps that keep a host silenced during a long step.
    pub fn renewals(&self) -> Vec<Step> {
        self.calls_of(|verb| verb.name == ON_KEEP_ALERTS)
    }

    /// The calls of the verbs with these names, in all modules.
    pub fn calls_of(&self, is_wanted: impl Fn(&VerbDefinition) -> bool) -> Vec<Step> {
        let verbs = self
            .program
            .all_verbs()
            .into_iter()
            .filter(|verb| is_wanted(verb));
        let calls = verbs.map(|verb| HostVerb {
            verb: verb.clone(),
            action: "losing",
            nodes: None,
        });
        let mut builder = Builder::new(&self.program, &self.inventory, &self.arguments);
        builder
            .without_take_out(|it| it.calls(&Vec::from_iter(calls), Span::default()))
            .unwrap_or_default()
    }
}

impl<'a> Builder<'a> {
    fn new(program: &'a Program, inventory: &'a Inventory, arguments: &'a [(String, Value)]) -> Self {
        let texts = arguments
            .iter()
            .filter(|(_, value)| matches!(value, Value::Text(_)));
        Builder {
            program,
            inventory,
            arguments,
            texts: Vec::from_iter(texts.map(|(name, value)| (name.clone(), value.to_string()))),
            taken_out: TakenOut::default(),
            stopped: Vec::new(),
            next_written: None,
            next: 0,
            names: BTreeMap::new(),
            done_when: None,
            calls: Vec::new(),
            irreversible_later: false,
            is_by_hand: false,
        }
    }

    pub fn steps(&mut self, module: &str, block: &[Spanned<Statement>]) -> Result<Vec<Step>, PlanError> {
        self.block(module, block, false)
    }

    /// `owns_cleanups`: they run at its end, so that its last statements can move into a take-out.
    fn block(
        &mut self,
        module: &str,
        block: &[Spanned<Statement>],
        owns_cleanups: bool,
    ) -> Result<Vec<Step>, PlanError> {
        let mut steps = Vec::new();
        let is_irreversible = |statement| self.is_irreversible(module, statement);
        let last_irreversible = block.iter().rposition(is_irreversible);
        for (index, statement) in block.iter().enumerate() {
            steps.extend(self.keeping_steps(module, statement)?);
            let span = statement.span;
            if owns_cleanups && let Some(kind) = self.around_stop(module, &block[index..])? {
                let id = self.next_id();
                steps.push(Step { id, span, kind });
                break;
            }
            // Whether something that cannot be taken back comes later, here or in what encloses this.
            let outer = self.irreversible_later;
            self.irreversible_later = outer || last_irreversible.is_some_and(|last| last > index);
            // A statement that stands for several steps has one number.
            let is_implied = block[..index].last().is_some_and(|it| it.span.holds(span));
            let id = self.id_of(span, is_implied);
            let kind = self.kind_with_take_out(module, statement, id);
            self.irreversible_later = outer;
            if let Some(kind) = kind? {
                let is_wrapper =
                    matches!(&kind, StepKind::Losing(services, _) if super::is_take_out(services));
                let id = if is_wrapper { self.next_id() } else { id };
                steps.push(Step { id, span, kind });
            }
        }
        Ok(steps)
    }

    fn id_of(&mut self, at: Span, is_implied: bool) -> StepId {
        let is_written =
            !is_implied && !self.program.origin(at).is_standard() && self.program.is_users_text(at);
        let Some(next) = self.next_written.as_mut().filter(|_| is_written) else {
            return self.next_id();
        };
        *next += 1;
        StepId(*next - 1)
    }

    pub fn next_id(&mut self) -> StepId {
        self.next += 1;
        StepId(self.next - 1)
    }

    fn optional(&mut self, module: &str, block: Option<&Block>) -> Result<Vec<Step>, PlanError> {
        block.map_or(Ok(Vec::new()), |block| self.steps(module, block))
    }

    fn question(&mut self, kind: &'static str, name: Option<&Spanned<String>>) -> String {
        let count = self.names.entry(kind).or_default();
        *count += 1;
        name.map_or_else(|| format!("{kind}-{count}"), |name| name.node.clone())
    }

    pub fn kind(
        &mut self,
        module: &str,
        statement: &Statement,
        at: Span,
    ) -> Result<Option<StepKind>, PlanError> {
        Ok(Some(match statement {
            // Declarations are in the program; these three mean something only in verbs and guards.
            Statement::Declaration(_)
            | Statement::Irreversible
            | Statement::UndoWithCaller
            | Statement::Membership { .. }
            | Statement::DoneWhen(_)
            | Statement::Check { .. }
            | Statement::Steady(_) => return Ok(None),
            Statement::On(on) => {
                let mut step = OnStep {
                    any: on.any,
                    each: on.each.as_ref().map(|name| name.node.clone()),
                    nodes: on.nodes.clone(),
                    mode: on.mode.as_ref().map_or(Mode::Serially, |mode| mode.node.clone()),
                    options: on.options.clone(),
                    or_none: on.or_none,
                    body: self.block(module, &on.body, true)?,
                };
                self.complete_on(&mut step, at)?;
                StepKind::On(Box::new(step))
            }
            Statement::Locally(body) => StepKind::Locally(self.steps(module, body)?),
            Statement::Command(call) => StepKind::Command(self.command(call)),
            Statement::Service(call) => StepKind::Service(call.clone()),
            Statement::Reboot(arguments) => StepKind::Reboot(arguments.clone()),
            Statement::Losing { services, body } => {
                StepKind::Losing(services.clone(), self.steps(module, body)?)
            }
            Statement::Leave { services, why } => StepKind::Leave(services.clone(), why.clone()),
            Statement::Manual {
                text,
                name,
                rehearsed_as,
            } => StepKind::Manual {
                name: self.question("manual", name.as_ref()),
                text: text.clone(),
                rehearsed_as: rehearsed_as.clone(),
            },
            Statement::Confirm { text, name } => StepKind::Confirm {
                name: self.question("confirm", name.as_ref()),
                text: text.clone(),
                before_irreversible: self.irreversible_later,
            },
            Statement::Simple(word, value) => StepKind::Simple(*word, value.clone()),
            Statement::Let { name, value } => StepKind::Let {
                name: name.node.clone(),
                value: value.clone(),
                source: self.source(module, value)?,
            },
            Statement::Undo { body, otherwise } => {
                StepKind::Undo(self.owed(module, body)?, self.owed(module, otherwise)?)
            }
            Statement::Finally(body) => StepKind::Finally(self.owed(module, body)?),
            Statement::Retry { times, every, body } => StepKind::Retry {
                times: times.clone(),
                every: every.clone(),
                body: self.steps(module, body)?,
            },
            Statement::Within { limit, body } => StepKind::Within(limit.clone(), self.steps(module, body)?),
            Statement::Try { body, otherwise } => StepKind::Try(
                self.steps(module, body)?,
                self.optional(module, otherwise.as_ref())?,
            ),
            Statement::If {
                condition,
                body,
                otherwise,
            } => StepKind::If(
                condition.clone(),
                self.steps(module, body)?,
                self.optional(module, otherwise.as_ref())?,
            ),
            Statement::For { name, list, body } => {
                StepKind::For(name.clone(), list.clone(), self.steps(module, body)?)
            }
            Statement::Require { test, otherwise } => StepKind::Require(test.clone(), otherwise.clone()),
            Statement::Wait {
                limit,
                test,
                holding,
                every,
                as_long_as,
                otherwise,
            } => StepKind::Wait {
                limit: limit.clone(),
                test: test.clone(),
                holding: holding.clone(),
                every: every.clone(),
                as_long_as: as_long_as.clone(),
                otherwise: otherwise
                    .as_ref()
                    .map(|block| self.steps(module, block))
                    .transpose()?,
            },
            Statement::Outage { why, name, body } => StepKind::Outage {
                name: self.question("outage", name.as_ref()),
                why: why.clone(),
                body: self.steps(module, body)?,
            },
            Statement::Verb(call) => return self.verb(module, call, at),
            Statement::Value(value) => StepKind::Value((**value).clone()),
        }))
    }

    /// The steps of an `undo` or `finally`. The `done when` of the verb around them does not cover them.
    fn owed(&mut self, module: &str, body: &Block) -> Result<Arc<Vec<Step>>, PlanError> {
        let outer = self.done_when.take();
        let stopped = self.stopped.clone();
        let steps = match self.may_take_out_in_cleanup(body) {
            true => self.steps(module, body),
            false => self.without_take_out(|it| it.steps(module, body)),
        };
        self.stopped = stopped;
        self.done_when = outer;
        Ok(Arc::new(steps?))
    }

    /// A command; what a verb says of when it is done holds for each that does not say it itself.
    fn command(&self, call: &CommandCall) -> Box<CommandCall> {
        let mut call = call.clone();
        if call.acts && call.done_when.is_none() {
            call.done_when.clone_from(&self.done_when);
        }
        Box::new(call)
    }

    pub fn verb(&mut self, module: &str, call: &VerbCall, at: Span) -> Result<Option<StepKind>, PlanError> {
        let Some(verb) = self.program.verb(module, &call.name.node).cloned() else {
            return Ok(None);
        };
        let key = verb.qualified_name();
        if self.calls.contains(&key) {
            return Err(PlanError::Recursion {
                name: verb.name.clone(),
                at,
            });
        }
        let name = if verb.irreversible {
            self.question("irreversible", None)
        } else {
            String::new()
        };
        self.calls.push(key);
        let outer = std::mem::replace(&mut self.done_when, verb.done_when.clone());
        let by_hand = self
            .is_by_hand
            .then(|| self.program.verb_by_hand(&verb))
            .flatten();
        let statements = &by_hand.unwrap_or(&verb).body;
        let passed = self.texts_passed(&verb, &call.arguments);
        let outer_texts = std::mem::replace(&mut self.texts, passed);
        let body = match self.program.path_verb(&verb).filter(|_| !self.is_by_hand) {
            Some(path_verb) => Ok(self.path_steps(path_verb, verb.span)),
            None => self.block(&verb.module, statements, !verb.undoes_with_caller),
        };
        self.texts = outer_texts;
        self.done_when = outer;
        self.calls.pop();
        Ok(Some(StepKind::Verb {
            verb,
            arguments: call.arguments.clone(),
            name,
            body: body?,
        }))
    }

    /// Whether a verb that cannot be taken back is called in this statement or its bodies.
    fn is_irreversible(&self, module: &str, statement: &Spanned<Statement>) -> bool {
        match &statement.node {
            Statement::Verb(call) => self.program.verb(module, &call.name.node).is_some_and(|verb| {
                let is_under_way = || {
                    let name = format!(".{}", verb.name);
                    self.calls.iter().any(|key| key.ends_with(&name))
                };
                verb.irreversible || (!is_under_way() && self.has_irreversible(&verb.module, &verb.body))
            }),
            other => {
                let mut bodies = other.bodies().into_iter();
                bodies.any(|body| self.has_irreversible(module, body))
            }
        }
    }

    fn has_irreversible(&self, module: &str, block: &[Spanned<Statement>]) -> bool {
        block
            .iter()
            .any(|statement| self.is_irreversible(module, statement))
    }

    /// What must be walked before a value can be evaluated: commands, on whatever nodes. A fact
    /// takes a node that does not answer for a row of unknowns; a step that asks one has failed.
    fn source(&mut self, module: &str, value: &Written) -> Result<Option<Vec<Step>>, PlanError> {
        let source = match &value.node {
            Expression::Pipeline { source, .. } => source,
            _ => value,
        };
        let statement = match &source.node {
            Expression::On(on) => Statement::On(on.clone()),
            Expression::Locally(body) => Statement::Locally(body.clone()),
            Expression::Command(call) => Statement::Command(call.clone()),
            _ => return Ok(None),
        };
        self.steps(module, &[Spanned::new(statement, source.span)])
            .map(Some)
    }
}
