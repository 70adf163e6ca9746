//! Follows the steps of a script through the inventory, in the order of a run. Reports only what breaks on every path.

mod away;
mod batches;
mod budgets;
mod caught;
mod choices;
mod endings;
mod error;
mod firewall;
mod irreversible;
mod live_copy;
mod races;
mod risks;
mod rollout;
mod targets;
mod verbs;

use std::collections::{BTreeMap, HashSet};
use std::sync::Arc;

use super::checker::{Extent, Learned};
use super::collect::{Declared, SymbolTable};
use super::error::SafetyError;
use super::findings::Findings;
use super::pace::Paces;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::Inventory;
use crate::syntax::{Block, CommandCall, Expression, On, SimpleWord, Statement, Test};
use away::{Bits, Places, Role, ServiceAvailability, State, collect_roles};
use batches::{Batch, Change, count_at_once};
use caught::Caught;
use choices::may_act;
use rollout::Rollout;

/// Most statements that are looked at: verbs are followed, and may call each other without end.
const MOST_STATEMENTS: usize = 400_000;

/// Most verbs that call one another.
const MOST_DEPTH: usize = 20;

/// What is known of a script before its safety is looked at.
pub(super) struct SafetyInput<'a> {
    pub(super) inventory: &'a Inventory,
    pub(super) declared: &'a Declared,
    pub(super) learned: &'a Learned,
    pub(super) extent: Extent,
}

/// Walks a script as a run would and reports what breaks on every path.
///
/// For each service it keeps the nodes where it is surely away and those where it may be. What
/// hangs on measurements is left to the guards of the run.
pub(super) fn check_safety(
    body: &Block,
    module: &str,
    input: &SafetyInput<'_>,
    findings: &mut Findings,
) -> Paces {
    let SafetyInput {
        inventory,
        declared,
        learned,
        extent,
    } = *input;
    let mut places = Places::new(inventory);
    let roles = collect_roles(declared, &mut places);
    let mut analysis = SafetyAnalysis {
        declared,
        learned,
        inventory,
        places,
        roles,
        findings,
        words: Vec::new(),
        hosts: Vec::new(),
        depends_on_node: false,
        skipped: Vec::new(),
        losses: BTreeMap::new(),
        reported: HashSet::new(),
        fuel: MOST_STATEMENTS,
        stuck: None,
        caught: Caught::default(),
        script: body,
        judged_risks: HashSet::new(),
        paces: Paces::default(),
        paced: HashSet::new(),
    };
    let roles = analysis.roles.iter();
    let availability = |role: &Role| ServiceAvailability {
        members: role.members.clone(),
        ..ServiceAvailability::default()
    };
    let mut state = State {
        services: roles.map(availability).collect(),
        ..State::default()
    };
    let flow = FlowContext {
        module: module.into(),
        ..FlowContext::default()
    };
    analysis.block(body, &mut state, &flow);
    analysis.report_losses();
    if analysis.findings.is_broken {
        return analysis.paces;
    }
    if let Some(at) = analysis.stuck {
        analysis.findings.push(SafetyError::TooLargeToCheck { at });
    } else if !state.is_over && extent == Extent::Whole {
        analysis.report_left(&state, None);
        analysis.report_caught();
    }
    analysis.paces
}

/// What is known at one place of the script, on the way there.
#[derive(Clone, Default)]
struct FlowContext {
    module: Arc<str>,
    /// The nodes in hand at once, where they are known.
    nodes: Option<Bits>,
    /// All nodes of the `on` around.
    whole: Option<(Bits, Span)>,
    rollout: Option<Rollout>,
    /// The start of a concurrent `on` around, if only the run knows its hosts or how many work at once.
    open_pace: Option<u32>,
    /// How many nodes that `on` works on at once; 0 if that is not known.
    at_once: usize,
    /// Inside an `if`, which perhaps only one of those nodes enters.
    is_conditional: bool,
    /// The call of the standard verb around.
    standard_verb: Option<Span>,
    /// Budgets are lifted.
    in_outage: bool,
    /// The command has `canary=no`.
    keeps_pace: bool,
    /// The `retry` around.
    retry: Option<Span>,
    /// Inside of an irreversible verb, which was judged as a whole.
    in_irreversible: bool,
    /// When given, only these services are judged: the others were, with the first node.
    judged: Option<Arc<HashSet<usize>>>,
    depth: usize,
}

/// Names and their words.
type Known = Vec<(String, Arc<Vec<String>>)>;

/// Names and the nodes that they stand for.
type Hosts = Vec<(String, Bits)>;

/// The worst loss that one statement comes to.
struct Loss {
    does: &'static str,
    away: Bits,
    count: usize,
    members: usize,
}

/// A `finally`. It also runs after each `skip` that follows it.
struct Final<'b> {
    body: &'b Block,
    earlier_skips: usize,
}

struct SafetyAnalysis<'a, 'p> {
    declared: &'a Declared,
    learned: &'a Learned,
    inventory: &'a Inventory,
    places: Places<'a>,
    roles: Vec<Role>,
    findings: &'a mut Findings<'p>,
    /// Names whose words are known here, newest last.
    words: Known,
    /// Names of nodes, newest last.
    hosts: Hosts,
    /// Whether a condition was decided by which node is in hand, since the `on` began.
    depends_on_node: bool,
    /// What is known where a body ended early by `skip`.
    skipped: Vec<State>,
    losses: BTreeMap<(Span, usize), Loss>,
    /// Statements that were reported, each once.
    reported: HashSet<Span>,
    fuel: usize,
    /// Where the fuel ran out.
    stuck: Option<Span>,
    /// Starts that a caught failure passes over.
    caught: Caught,
    script: &'a Block,
    /// The commands whose risks were judged, with the number of nodes at once.
    judged_risks: HashSet<(Span, usize)>,
    paces: Paces,
    /// The statements that have been warned of for that.
    paced: HashSet<Span>,
}

impl SafetyAnalysis<'_, '_> {
    fn block(&mut self, body: &Block, state: &mut State, flow: &FlowContext) {
        let known = self.words.len();
        self.check_race(body, flow);
        let mut finals: Vec<Final<'_>> = Vec::new();
        for statement in body {
            if state.is_over {
                break;
            }
            if self.fuel == 0 {
                self.stuck.get_or_insert(statement.span);
                break;
            }
            self.fuel -= 1;
            if let Statement::Finally(body) = &statement.node {
                let earlier_skips = self.skipped.len();
                finals.push(Final { body, earlier_skips });
            } else {
                self.statement(statement, state, flow);
            }
        }
        for Final { body, earlier_skips } in finals.into_iter().rev() {
            let mut skipped = self.skipped.split_off(earlier_skips);
            for state in &mut skipped {
                self.block(body, state, flow);
            }
            self.skipped.append(&mut skipped);
            let was_over = std::mem::replace(&mut state.is_over, false);
            self.block(body, state, flow);
            state.is_over |= was_over;
        }
        self.words.truncate(known);
    }

    fn statement(&mut self, written: &Spanned<Statement>, state: &mut State, flow: &FlowContext) {
        let at = written.span;
        self.note_starts(written, flow);
        self.check_statement_risks(written, state, flow);
        match &written.node {
            Statement::On(on) => self.on(on, at, state, flow),
            Statement::Locally(body) => {
                let inner = FlowContext {
                    nodes: None,
                    whole: None,
                    at_once: 0,
                    ..flow.clone()
                };
                self.block(body, state, &inner);
            }
            Statement::Command(call) => self.command(call, at, state, flow),
            Statement::Service(call) => self.service_call(call, at, state, flow),
            Statement::Leave { services, .. } => {
                let services = self.services(services, flow);
                self.stop(&services, at, state, flow);
                for service in services {
                    let availability = &mut state.services[service];
                    availability.left = availability.surely.clone();
                    availability.somewhere = None;
                    availability.is_left_here = flow.nodes.is_none();
                }
            }
            Statement::Losing { services, body } => {
                self.losing(services, body, at, state, flow);
                if services.names_whole_host() {
                    self.check_hosts_down(&services.named, at, flow);
                }
            }
            Statement::Reboot(arguments) => {
                self.reboot(at, state, flow);
                self.check_hosts_down(&arguments.named, at, flow);
            }
            Statement::Verb(call) => {
                self.taken_files(at, state, flow);
                self.verb(call, state, flow);
            }
            Statement::Confirm { .. } => state.is_confirmed = true,
            Statement::Require { test, .. } => self.asked(&test.node, state),
            Statement::Wait { test, otherwise, .. } => {
                let late = otherwise.as_ref().map(|block| {
                    let mut late = state.clone();
                    self.block(block, &mut late, flow);
                    late
                });
                self.asked(&test.node, state);
                if let Some(late) = late {
                    *state = std::mem::take(state).join(late);
                }
            }
            Statement::Outage { body, .. } => self.outage(body, state, flow),
            Statement::Let { name, value } => {
                self.acting_value(value, state, flow);
                if let Some(words) = self.words_of(value, flow) {
                    self.words.push((name.node.clone(), words));
                }
            }
            Statement::Value(value) | Statement::Simple(SimpleWord::Show, value) => {
                self.acting_value(value, state, flow)
            }
            Statement::Simple(SimpleWord::Fail, _) => state.is_over = true,
            Statement::Simple(SimpleWord::Skip, _) => {
                self.skipped.push(state.clone());
                state.is_over = true;
            }
            _ => self.branch(written, state, flow),
        }
    }

    fn branch(&mut self, written: &Spanned<Statement>, state: &mut State, flow: &FlowContext) {
        match &written.node {
            Statement::If {
                condition,
                body,
                otherwise,
            } => {
                let inner = FlowContext {
                    is_conditional: true,
                    rollout: flow.rollout.clone().filter(|_| !self.may_pick_a_node(condition)),
                    ..flow.clone()
                };
                self.choice(condition, body, otherwise.as_ref(), state, &inner);
            }
            Statement::Try { body, otherwise } => {
                self.look_into_try(body, otherwise.as_ref(), flow);
                let before = state.clone();
                self.block(body, state, flow);
                let mut failed = before.join(state.clone());
                failed.is_over = false;
                if let Some(otherwise) = otherwise {
                    self.block(otherwise, &mut failed, flow);
                }
                *state = std::mem::take(state).join(failed);
            }
            Statement::Retry { body, .. } => {
                let inner = FlowContext {
                    retry: Some(Span::new(written.span.start, written.span.start + 5)),
                    ..flow.clone()
                };
                self.block(body, state, &inner);
            }
            Statement::Within { body, .. } => self.block(body, state, flow),
            Statement::For { name, list, body } => match self.words_of(list, flow) {
                // A turn that takes nothing away and starts nothing is the same for every word.
                Some(words) if !words.is_empty() && !may_act(body) => {
                    self.words.push((name.node.clone(), words));
                    self.block(body, state, flow);
                    self.words.pop();
                }
                Some(words) => {
                    for word in words.iter() {
                        self.words.push((name.node.clone(), Arc::new(vec![word.clone()])));
                        self.block(body, state, flow);
                        self.words.pop();
                    }
                }
                None => {
                    let before = state.clone();
                    self.block(body, state, flow);
                    *state = std::mem::take(state).join(before);
                }
            },
            _ => {}
        }
    }

    /// After a guard or condition, the nodes that continue have passed it.
    fn asked(&mut self, test: &Test, state: &mut State) {
        state.is_confirmed = true;
        let Test::Guard(call) = test else { return };
        for (role, availability) in self.roles.iter().zip(&mut state.services) {
            if role.until.as_deref() == Some(call.name.node.as_str()) {
                availability.freed = availability.surely.clone();
            }
        }
    }

    fn acting_value(&mut self, value: &Spanned<Expression>, state: &mut State, flow: &FlowContext) {
        match &value.node {
            Expression::On(on) => self.on(on, value.span, state, flow),
            Expression::Command(call) => self.command(call, value.span, state, flow),
            Expression::Pipeline { source, .. } | Expression::Group(source) => {
                self.acting_value(source, state, flow);
            }
            _ => {}
        }
    }

    fn command(&mut self, call: &CommandCall, at: Span, state: &mut State, flow: &FlowContext) {
        self.taken_files(at, state, flow);
        if let Some(calls) = self.learned.program_calls.get(&call.command.span) {
            self.check_firewall(calls, call.command.span, state, flow);
            self.check_live_copy(calls, call.command.span, state, flow);
            let flow = FlowContext {
                keeps_pace: !call.wants_canary(),
                ..flow.clone()
            };
            self.check_risks(calls, call.command.span, state, &flow);
        }
        if let Some(known) = self.learned.commands.get(&call.command.span) {
            self.impact(known, at, state, flow);
            let mut services = self.declared.services.entries.iter();
            if known.impact.takes_host_down
                || services.any(|it| it.module == "systemd" && known.impact.takes_down(&it.item))
            {
                self.check_hosts_down(&call.named, at, flow);
            }
        }
    }

    /// A command that takes the files of a service away may do so where that is stopped.
    fn taken_files(&mut self, at: Span, state: &State, flow: &FlowContext) {
        for (text, service, finding) in &self.learned.needs_downtime {
            if !at.holds(*text) {
                continue;
            }
            let availability = &state.services[*service];
            let is_stopped = match &flow.nodes {
                Some(nodes) => nodes.both(&availability.members).is_within(&availability.surely),
                None => availability.somewhere.is_some() || availability.is_left_here,
            };
            if !is_stopped && self.reported.insert(*text) {
                self.findings.push(finding.clone());
            }
        }
    }

    fn outage(&mut self, body: &Block, state: &mut State, flow: &FlowContext) {
        state.is_confirmed = true;
        let before = state.clone();
        let inner = FlowContext {
            in_outage: true,
            ..flow.clone()
        };
        self.block(body, state, &inner);
        if state.is_over || flow.in_outage || self.findings.is_broken {
            return;
        }
        self.report_left(state, Some(&before));
        // What was reported here is not reported again at the end of the script.
        for (now, then) in state.services.iter_mut().zip(&before.services) {
            let fresh = now.surely.without(&then.surely).without(&now.left);
            now.surely = now.surely.without(&fresh);
            now.somewhere = now.somewhere.filter(|_| then.somewhere.is_some());
        }
    }

    fn on(&mut self, on: &On, at: Span, state: &mut State, flow: &FlowContext) {
        self.look_into_on(on, flow);
        let nodes = self.nodes(&on.nodes.node, flow);
        let head = Span::new(at.start, on.nodes.span.end);
        let flow = &FlowContext {
            open_pace: batches::has_open_pace(on, nodes.is_some())
                .then_some(at.start)
                .or(flow.open_pace),
            ..flow.clone()
        };
        let Some(set) = nodes.filter(|set| !on.any || set.count() == 1) else {
            let inner = FlowContext {
                nodes: None,
                whole: None,
                rollout: self.estimate_rollout(on, head, state, flow),
                at_once: 0,
                ..flow.clone()
            };
            self.body_of_on(&on.body, state, &inner);
            return;
        };
        if set.is_empty() {
            return;
        }
        let batches = self.batches(on, &set, state);
        let at_once = count_at_once(on, &batches);
        let rollout = (set.count() > 1).then(|| Rollout {
            all: set.clone(),
            at_once: Bits::default(),
            head,
            outer: flow.rollout.clone().map(std::rc::Rc::new),
        });
        let inner = FlowContext {
            whole: Some((set.clone(), head)),
            rollout: rollout.or_else(|| flow.rollout.clone()),
            is_conditional: false,
            at_once,
            ..flow.clone()
        };
        let outer = std::mem::take(&mut self.depends_on_node);
        for batch in batches {
            if state.is_over || self.fuel == 0 {
                break;
            }
            self.batch(on, &batch, state, &inner);
        }
        self.depends_on_node |= outer;
    }

    /// Walks the body turn by turn, until a turn tells what all further ones will do: nothing
    /// new, or the same to their own nodes, which are then taken in one go.
    fn batch(&mut self, on: &On, batch: &Batch, state: &mut State, flow: &FlowContext) {
        let start = state.clone();
        let mut left = batch.all.clone();
        for (index, turn) in batch.turns.iter().enumerate() {
            let before = state.clone();
            self.turn(on, turn.clone(), state, flow);
            left = left.without(turn);
            if left.is_empty() || state.is_over || self.fuel == 0 {
                return;
            }
            let is_last = index + 1 == batch.turns.len();
            if self.depends_on_node || !(batch.are_alike || is_last) {
                continue;
            }
            match self.change_of(&before, state, turn) {
                Change::Nothing => return,
                Change::Own(mut changed) => {
                    if let Some(judged) = &flow.judged {
                        changed.retain(|index| judged.contains(index));
                    }
                    let rest = FlowContext {
                        judged: Some(Arc::new(changed)),
                        ..flow.clone()
                    };
                    self.turn(on, left, state, &rest);
                    return;
                }
                Change::Wider => {}
            }
        }
        self.blur(&left, &start, state);
    }

    fn turn(&mut self, on: &On, nodes: Bits, state: &mut State, flow: &FlowContext) {
        let known = self.hosts.len();
        if let Some(name) = &on.each {
            self.hosts.push((name.node.clone(), nodes.clone()));
        }
        let mut inner = FlowContext {
            nodes: Some(nodes.clone()),
            ..flow.clone()
        };
        if let (Some(rollout), Some((_, head))) = (&mut inner.rollout, &flow.whole)
            && rollout.head == *head
        {
            rollout.at_once = nodes.first(flow.at_once);
        }
        self.body_of_on(&on.body, state, &inner);
        self.hosts.truncate(known);
    }

    fn body_of_on(&mut self, body: &Block, state: &mut State, flow: &FlowContext) {
        let outer = std::mem::take(&mut self.skipped);
        let were_left = Vec::from_iter(
            state
                .services
                .iter_mut()
                .map(|it| std::mem::take(&mut it.is_left_here)),
        );
        self.block(body, state, flow);
        for skipped in std::mem::replace(&mut self.skipped, outer) {
            *state = std::mem::take(state).join(skipped);
        }
        for (service, was_left) in state.services.iter_mut().zip(were_left) {
            service.is_left_here = was_left;
        }
    }
}

fn find<'s, T>(
    symbols: &'s SymbolTable<T>,
    module: &str,
    name: &str,
) -> Option<&'s super::collect::Entry<T>> {
    symbols.get(module, name)
}
