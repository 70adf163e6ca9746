//! `quorate expand --plain`: what a person would type.
//!
//! The interpreter runs the plan on a simulated cluster, and decides the order and the branches. Each step is then
//! worded for the inventory's own hosts, with a variable for whatever the run has measured.

mod checks;
mod layout;
mod line;
mod variables;

use std::cell::RefCell;
use std::collections::{HashMap, HashSet};

use self::layout::{Entry, Item, Turns};
use self::line::Line;
use self::variables::Variables;
use crate::check::Origin;
use crate::diagnostic::Spanned;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{Event, EventKind, Recorder, RunFailure};
use crate::plan::resolve::{Command, Part, Role, Scope};
use crate::plan::{NodeLimit, Plan, Step, StepId, StepKind};
use crate::preview::{Hosts, PreviewBuilder, condition_comment};
use crate::run::RunEnvironment;
use crate::run::{RunOptions, SessionState, StepObserver, run_observed};
use crate::simulator::SimulatedCluster;
use crate::syntax::{Expression, Mode, OnOption, ServiceAction, SimpleWord, Test, find_all};
use crate::transport::{Answers, Io, StepPath};

/// Ends any shell that nobody is typing into.
const STOP: &str =
    "case $- in *i*) ;; *) echo 'this listing has no guards; use `quorate run`' >&2; exit 1 ;; esac";

/// What is listed.
pub(crate) struct ListingRequest<'r> {
    pub plan: &'r Plan,
    pub options: &'r RunOptions,
    /// What earlier lines have left, for a line of a session.
    pub session: Option<&'r SessionState>,
    pub heading: &'r str,
    pub ssh_config: Option<&'r str>,
}

struct Listing<'p> {
    plan: &'p Plan,
    words: PreviewBuilder<'p>,
    cluster: &'p SimulatedCluster,
    steps: HashMap<StepId, &'p Step>,
    /// What a real run would know at each step that has begun.
    scopes: HashMap<StepPath, Scope>,
    variables: Variables,
    entries: Vec<Entry>,
    turns: Turns,
    /// The checks that have a line, by the turn of their host.
    checked: HashSet<(StepPath, String)>,
    /// The measured `if`s and `for`s that have not shown a step yet, with the place of their comment.
    undecided: HashMap<StepPath, (usize, &'p Step)>,
    /// The variable for the host of each `on` that has measured a single one.
    hosts: HashMap<StepPath, String>,
}

/// The listing, or why the simulated run did not finish. `simulated` is the plan for the hosts of `cluster`.
pub(crate) fn write_listing(
    request: &ListingRequest<'_>,
    simulated: &Plan,
    cluster: &SimulatedCluster,
) -> Result<String, RunFailure> {
    let plan = request.plan;
    let limit = NodeLimit::new(plan, request.options.limit.as_ref());
    let listing = RefCell::new(Listing {
        plan,
        words: PreviewBuilder::new(plan, &limit),
        cluster,
        steps: plan.all_steps().map(|step| (step.id, step)).collect(),
        scopes: HashMap::new(),
        variables: Variables::default(),
        entries: Vec::new(),
        turns: Turns::default(),
        checked: HashSet::new(),
        undecided: HashMap::new(),
        hosts: HashMap::new(),
    });
    cluster.learn(&simulated.program, &simulated.inventory);
    cluster.drop_password();
    let environment = RunEnvironment::default();
    cluster.serve(&environment.simulation);
    let person = cluster.person(Box::new(Answers {
        yes: true,
        simulated: true,
        ..Answers::default()
    }));
    let io = Io {
        transport: &cluster.transport(),
        clock: &cluster.clock(),
        person: &person,
    };
    let observer = (&listing as &dyn StepObserver, &mut &listing as &mut dyn Recorder);
    let ending = cluster.block_on(run_observed(
        simulated,
        io,
        (request.options, &environment),
        request.session,
        observer,
    ));
    if let Some(failure) = ending.failure {
        return Err(failure);
    }
    let hosts = Hosts {
        inventory: &plan.inventory,
        ssh_config: request.ssh_config.or(plan.inventory.ssh.config.as_deref()),
    };
    let listing = listing.into_inner();
    let text = format!(
        "# {}, in the order of a simulated run. Type it line by line, and make each check yourself.\n{STOP}\n{}",
        request.heading.replace('\n', " "),
        layout::write(listing.entries, &listing.turns, &listing.variables, hosts),
    );
    Ok(crate::diagnostic::text::neutralise_text(
        &plan.inventory.secrets().masked(text),
    ))
}

impl StepObserver for RefCell<Listing<'_>> {
    fn begin(&self, step: StepId, path: &StepPath, scope: Scope) {
        self.borrow_mut().begin(step, path, scope);
    }

    fn excuses(&self, step: StepId, path: &StepPath) -> bool {
        let mut listing = self.borrow_mut();
        let Some(step) = listing.steps.get(&step).copied() else {
            return false;
        };
        let unknown = listing.cluster.passed_over();
        let is_single = !matches!(
            step.kind,
            StepKind::Service(_) | StepKind::Reboot(_) | StepKind::Simple(SimpleWord::Fail, _)
        ) && (step.kind.bodies().is_empty()
            || matches!(step.kind, StepKind::Let { .. } | StepKind::Wait { .. }));
        let is_excused =
            is_single && listing.is_own(step) && !(unknown.looks.is_empty() && unknown.not_judged.is_empty());
        let is_listed = listing.entries.iter().any(|it| it.path == *path);
        if is_excused && !is_listed {
            listing.add_command(step.id, path, "");
        }
        is_excused
    }
}

impl Recorder for &RefCell<Listing<'_>> {
    fn record(&mut self, event: &Event) {
        let mut listing = self.borrow_mut();
        listing.turns.take(&event.what);
        match &event.what {
            EventKind::StepStarted { place, what, .. } => listing.add_command(place.step, &place.path, what),
            // Only the simulated service is known to be in that state already.
            EventKind::PassedOver { place, what, .. } if !listing.plan.inventory.is_simulated => {
                listing.add_command(place.step, &place.path, what);
            }
            EventKind::NodesChosen { place, nodes, .. } => {
                listing.choose_hosts(place.step, &place.path, nodes)
            }
            EventKind::TokenTaken { service, node, .. } => listing.add_budget(service, node),
            _ => {}
        }
    }
}

impl<'p> Listing<'p> {
    fn is_own(&self, step: &Step) -> bool {
        !self.plan.program.origin(step.span).is_standard()
    }

    fn add(&mut self, path: &StepPath, scope: &Scope, mut item: Item) {
        if let Item::Command(line) = &mut item {
            for index in std::mem::take(&mut self.variables.unread) {
                self.add(path, scope, Item::Value(index));
            }
            line.host = self.hosts.get(&path.body().parent()).cloned();
        }
        self.entries.push(Entry {
            path: path.clone(),
            node: scope.node().cloned(),
            item,
        });
    }

    fn begin(&mut self, step: StepId, path: &StepPath, whole: Scope) {
        let Some(step) = self.steps.get(&step).copied() else {
            return;
        };
        self.enter_body(step, path, &whole);
        self.end_lets(path);
        let scope = self.variables.hide(path, &whole);
        self.scopes.insert(path.clone(), whole);
        if self.is_own(step) {
            for check in checks::implied_checks(&self.words, &scope, step) {
                let check = self.variables.mention(path, &check);
                self.add(path, &scope, Item::Comment(check));
            }
        }
        let program = &self.plan.program;
        let (origin, is_api) = (program.origin(step.span), program.is_summarised(step.span));
        let text = |written: &Spanned<Expression>| self.words.message(&scope, written);
        let comment = match &step.kind {
            StepKind::Let { name, value, source } => {
                return self.bind(path, &scope, step, name, value, source.as_deref());
            }
            StepKind::Verb { verb, .. } => {
                return self.call(
                    path,
                    &scope,
                    step,
                    program.origin(verb.span) == Origin::FILES && verb.name == "copy",
                );
            }
            _ if origin == Origin::FILES => return,
            // The line of a reboot has its own wait.
            StepKind::Wait { .. }
                if path.parent().parent().keyword() == "reboot"
                    && path.parent().last_words().any(|it| it == "stop") =>
            {
                return;
            }
            StepKind::If(..) | StepKind::For(..) => return self.fork(path, &scope, step),
            StepKind::Require(test, _) => {
                let is_trivial = matches!(&test.node, Test::Condition(it) if self.words.resolver.value(&scope, it).is_some());
                let check = format!("check: {}", self.describe_test(&scope, step, test));
                let is_new = self.checked.insert((path.body(), check.clone())) || self.is_own(step);
                (is_new && !is_trivial).then_some(check)
            }
            StepKind::Wait { test, holding, .. } => {
                let length = holding.as_ref().map(|it| text(it)).filter(|it| it != "0s");
                match (self.words.is_pause(&scope, &test.node), length) {
                    (true, length) => length.map(|it| format!("wait: {it}")),
                    (false, length) => Some(format!(
                        "wait: until {}{}",
                        self.describe_test(&scope, step, test),
                        length.map_or_else(String::new, |it| format!(", for {it} in a row"))
                    )),
                }
            }
            StepKind::Manual { text: task, .. } => Some(format!("by hand: {}", text(task))),
            StepKind::Confirm { text: question, .. } => Some(format!("decide: {}", text(question))),
            StepKind::Outage { why, .. } => Some(format!("OUTAGE: {}", text(why))),
            _ => step.heading().map(|it| format!("== {it}")),
        };
        if let Some(comment) = comment {
            let comment = match is_api {
                // The calls of an API check and wait for the same again and again.
                true if !self.checked.insert((
                    path.bodies().next().unwrap_or_default(),
                    format!("{} {comment}", path.is_cleanup()),
                )) =>
                {
                    return;
                }
                true => comment,
                false => self.variables.mention(path, &comment),
            };
            self.add(path, &scope, Item::Comment(comment));
        }
    }

    /// Has a person read the value of each `let` above this step whose commands stood in blocks of their own.
    fn end_lets(&mut self, path: &StepPath) {
        let ended = self
            .variables
            .awaited
            .extract_if(|it, _| it.parent() == path.parent());
        for (at, index) in Vec::from_iter(ended) {
            // Its commands are listed above, unless they are a module's.
            if self
                .entries
                .iter()
                .any(|it| it.path.is_in(&at) && matches!(it.item, Item::Command(_)))
            {
                self.variables.measured[index].finders.clear();
            }
            self.variables.measured[index].is_output = false;
            self.add(&at, &self.scopes[&at].clone(), Item::Value(index));
        }
    }

    fn describe_test(&self, scope: &Scope, step: &Step, test: &Spanned<Test>) -> String {
        condition_comment(&self.plan.program, step).unwrap_or_else(|| self.words.about(scope, test))
    }

    /// Says what a real run would find out about the hosts of an `on`. A single host becomes a variable.
    fn choose_hosts(&mut self, step: StepId, path: &StepPath, chosen: &NodeSet) {
        let Some(
            step @ Step {
                kind: StepKind::On(on),
                ..
            },
        ) = self.steps.get(&step).copied()
        else {
            return;
        };
        if !step.acts() || on.any {
            return;
        }
        let scope = self.variables.hide(path, &self.scopes[path]);
        let english = self.words.english(&scope);
        let about = english
            .documented("on", step.span)
            .unwrap_or_else(|| english.nodes(&on.nodes.node));
        let lasts = on.options.iter().filter_map(|option| match &option.node {
            OnOption::Last(fact) => Some(format!("order: {} goes last", english.name(fact))),
            _ => None,
        });
        let mut comments = Vec::from_iter(lasts);
        let stop = self
            .words
            .resolver
            .evaluate(&scope, |it, frame| it.nodes(frame, &on.nodes))
            .err();
        if stop.is_some() && self.is_own(step) {
            let about = self.variables.mention(path, &about);
            if chosen.len() == 1 && !matches!(on.mode, Mode::By(_)) {
                let index =
                    self.variables
                        .add((path, &scope), (path, "_host"), about, stop, find_all(&on.nodes));
                let host = &mut self.variables.measured[index];
                host.uses.push((host.name.clone(), chosen.to_string()));
                self.hosts.insert(path.clone(), host.name.clone());
                self.add(path, &scope, Item::Value(index));
            } else {
                comments.push(format!("hosts: {about}; those below are the simulation's"));
            }
        }
        comments
            .into_iter()
            .for_each(|it| self.add(path, &scope, Item::Comment(it)));
    }

    /// A service without guards has its budget as the only check.
    fn add_budget(&mut self, service: &str, node: &NodeName) {
        let services = self.plan.program.all_services();
        let is_bare = services
            .iter()
            .any(|it| it.name == service && it.before_stop.is_empty());
        let Some((path, scope)) = self
            .turns
            .latest(node)
            .and_then(|path| Some((path.clone(), self.scopes.get(path)?.clone())))
        else {
            return;
        };
        if is_bare && !scope.in_outage {
            self.add(
                &path,
                &scope,
                Item::Comment(format!("check: {service} can spare {node}")),
            );
        }
    }

    fn bind(
        &mut self,
        path: &StepPath,
        scope: &Scope,
        step: &Step,
        name: &str,
        value: &Spanned<Expression>,
        source: Option<&[Step]>,
    ) {
        if source.is_none() && self.words.resolver.value(scope, value).is_some() {
            return self.variables.know(&path.parent(), name);
        }
        let english = self.words.english(scope);
        let about = english
            .documented("let", step.span)
            .unwrap_or_else(|| english.value(value));
        let index = self
            .variables
            .measure(&self.words, (path, scope), (&path.parent(), name), about, value);
        self.variables.measured[index].is_output = !matches!(value.node, Expression::Pipeline { .. })
            && matches!(
                source,
                Some([Step {
                    kind: StepKind::Command(_),
                    ..
                }])
            );
        match source {
            // Its commands come first.
            Some(_) => _ = self.variables.awaited.insert(path.clone(), index),
            None => self.add(path, scope, Item::Value(index)),
        }
    }

    fn call(&mut self, path: &StepPath, scope: &Scope, step: &'p Step, is_copy: bool) {
        let resolved = self
            .words
            .resolver
            .resolve(scope.clone(), std::slice::from_ref(step));
        for part in resolved.iter().take(1).flat_map(|it| &it.parts) {
            match part {
                Part::MeasuredValue(name, written) if !self.variables.pass_on(path, name, written) => {
                    let about = self.words.english(scope).value(written);
                    let index =
                        self.variables
                            .measure(&self.words, (path, scope), (path, name), about, written);
                    self.add(path, scope, Item::Value(index));
                }
                Part::Body(Role::Main, inner, _) => {
                    self.variables.know_others(path, inner);
                    if is_copy {
                        self.add_copy(path, scope, inner);
                    }
                }
                _ => {}
            }
        }
    }

    fn add_copy(&mut self, path: &StepPath, scope: &Scope, inner: &Scope) {
        let (line, folder) = self
            .variables
            .write_copy(&self.words, (&path.child("copy"), inner, inner));
        if let Some(folder) = folder {
            let check = format!(
                "check: {folder} does not exist on $node; if it does, use `quorate copy`, which keeps its modes, owners and links"
            );
            self.add(path, scope, Item::Comment(check));
        }
        self.add(path, scope, Item::Command(line));
    }

    /// Leaves a comment for an `if` or `for` that a real run decides by what it measures.
    fn fork(&mut self, path: &StepPath, scope: &Scope, step: &'p Step) {
        let (StepKind::If(written, ..) | StepKind::For(_, written, _)) = &step.kind else {
            return;
        };
        if self.words.resolver.value(scope, written).is_some() {
            return;
        }
        // A question that a run may ask is worth the line wherever it is written.
        let mut inner = step.kind.bodies().into_iter().flatten();
        let asks = inner.any(|it| matches!(it.kind, StepKind::Confirm { .. }));
        let skipped = (self.is_own(step) && step.acts()) || asks;
        let fork = skipped.then(|| self.describe_fork(scope, step, None));
        let comment = fork.map(|it| {
            format!(
                "{}, a run does more; `quorate plan` shows what",
                self.variables.mention(path, &it)
            )
        });
        self.undecided.insert(path.clone(), (self.entries.len(), step));
        self.add(path, scope, Item::Condition(comment, None));
    }

    /// `taken` is the first step of the body that the simulated run has entered.
    fn describe_fork(&self, scope: &Scope, step: &Step, taken: Option<StepId>) -> String {
        let english = self.words.english(scope);
        match &step.kind {
            StepKind::If(condition, yes, _) => {
                let is_met = taken.map_or(yes.iter().any(Step::acts), |id| yes.iter().any(|it| it.id == id));
                match (english.documented("if", step.span), is_met) {
                    (Some(about), true) => format!("if {about}"),
                    (Some(about), false) => format!("unless {about}"),
                    (None, _) => english.branch(condition, is_met),
                }
            }
            StepKind::For(name, list, _) => format!("for each ${} in {}", name.node, english.value(list)),
            _ => String::new(),
        }
    }

    /// Notes the branch or the turn to which a step belongs.
    fn enter_body(&mut self, step: &Step, path: &StepPath, whole: &Scope) {
        self.turns.note_step(path, whole.node());
        let body = path.parent();
        let is_loop = |it: &&(usize, &Step)| matches!(it.1.kind, StepKind::For(..));
        let in_loop = self
            .undecided
            .get(&body.parent())
            .filter(is_loop)
            .map(|it| (body.parent(), *it));
        let in_branch = self
            .undecided
            .get(&body)
            .filter(|it| !is_loop(it))
            .map(|it| (body.clone(), *it));
        let Some((at, (place, fork))) = in_loop.or(in_branch) else {
            return;
        };
        let scope = self.variables.hide(&at, &self.scopes[&at]);
        let has_other_way = matches!(&fork.kind, StepKind::If(_, yes, no)
            if [yes, no].iter().any(|it| it.iter().any(Step::acts) && !it.iter().any(|it| it.id == step.id)));
        let is_own = self.is_own(fork);
        let has_title = matches!(fork.kind, StepKind::If(..)) && !self.plan.program.is_summarised(fork.span);
        let title = has_title.then(|| self.describe_fork(&scope, fork, Some(step.id)));
        let title = title.map(|it| {
            if is_own {
                self.variables.mention(&at, &it)
            } else {
                it
            }
        });
        if let Item::Condition(otherwise, taken) = &mut self.entries[place].item {
            *otherwise = otherwise.take().filter(|_| has_other_way);
            *taken = title.map(|it| {
                if has_other_way && is_own {
                    format!("{it} (`quorate plan` has the other case)")
                } else {
                    it
                }
            });
        }
        if let StepKind::For(name, list, steps) = &fork.kind
            && steps.first().is_some_and(|it| it.id == step.id)
        {
            let about = format!("in turn {}", self.words.english(&scope).value(list));
            let index = self
                .variables
                .measure(&self.words, (&at, &scope), (&body, &name.node), about, list);
            self.add(path, whole, Item::Value(index));
        }
    }

    /// `what` tells the commands of one statement apart, as in `stop etcd`.
    fn add_command(&mut self, step: StepId, path: &StepPath, what: &str) {
        let (Some(step), Some(whole)) = (self.steps.get(&step).copied(), self.scopes.get(path).cloned())
        else {
            return;
        };
        let (scope, resolver) = (self.variables.hide(path, &whole), &self.words.resolver);
        let origin = self.plan.program.origin(step.span);
        let line = match &step.kind {
            StepKind::Command(_)
                if origin == Origin::FILES && path.parts().any(|it| it.starts_with("copy ")) =>
            {
                None
            }
            StepKind::Command(call) => {
                let line = self
                    .variables
                    .write_command(&self.words, (path, &scope, &whole), call);
                if let Some(index) = self.variables.awaited.remove(&path.parent()) {
                    let measured = &mut self.variables.measured[index];
                    let is_sent_there = measured.is_output && !line.is_script();
                    measured.finders = Vec::from_iter(
                        (is_sent_there || !call.acts).then(|| (scope.node().cloned(), line.clone())),
                    );
                    (measured.is_output, measured.is_needed) = (is_sent_there, is_sent_there && call.acts);
                    if call.acts && !is_sent_there {
                        self.add(path, &scope, Item::Command(line));
                    }
                    return self.add(path, &scope, Item::Value(index));
                }
                (call.acts || !origin.is_standard()).then_some(line)
            }
            StepKind::Reboot(_) => {
                let command = self.plan.reboot_command(scope.node());
                let line = Line::new(command.as_str(), command.runs_as_root(scope.as_root));
                self.add(path, &scope, Item::Command(line));
                return self.add(
                    path,
                    &scope,
                    Item::Comment("wait: until $node is back".to_owned()),
                );
            }
            StepKind::Service(_) | StepKind::Leave(..) => {
                let (action, arguments) = match &step.kind {
                    StepKind::Service(call) => (call.action.node, &call.arguments),
                    StepKind::Leave(services, _) => (ServiceAction::Stop, services),
                    _ => return,
                };
                // A measured instance, such as the number of an OSD, is that of the simulation.
                let targets = resolver.targets(&whole, action, arguments).unwrap_or_default();
                let commands = targets
                    .iter()
                    .flat_map(|it| resolver.service_commands(&whole, it, action));
                let is_meant = |it: &Command| {
                    it.service
                        .as_ref()
                        .is_some_and(|(one, _)| what == format!("{} {}", action.word(), one.name()))
                };
                let line = commands
                    .into_iter()
                    .find(is_meant)
                    .map(|it| Line::new(it.line.as_str(), it.as_root));
                line.map(|line| {
                    self.variables
                        .name_instances(&self.words, (path, &scope, &whole), arguments, line)
                })
            }
            _ => None,
        };
        if let Some(line) = line {
            self.add(path, &scope, Item::Command(line));
        }
    }
}
