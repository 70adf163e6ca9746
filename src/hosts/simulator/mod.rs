//! A simulated cluster with the same three interfaces as a real one.
//!
//! It is a state machine and not canned text: commands change what is true, time changes
//! it further, and what the tools print is a view of it that lags. It answers the real
//! commands in the documented formats, takes virtual time for each, and says of a command
//! that it does not know that it is not modelled.

mod assumed;
mod change;
mod command;
mod elsewhere;
mod error;
mod executor;
mod fault;
mod model;
pub mod pstorage;
mod shape;
mod shell;
mod sight;
mod task;
mod tools;
mod virtual_clock;
mod world;

#[cfg(test)]
mod tests;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::future::Future;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;

pub use error::ShapeError;
pub(crate) use executor::WaitsForNothing;
pub use fault::{CommandFault, Fault};
pub use pstorage::vitals::Vitals;
pub use shape::Shape;
pub use sight::Sight;
pub use virtual_clock::VirtualClock;
pub use world::Inspection;
pub(crate) use world::MetadataInspection;
pub use world::PassedOver;

use crate::inventory::{Inventory, NodeName};
use crate::messages;
use crate::transport::{
    Answer, Clock, Decision, Failure, Outcome, Person, Purpose, Question, QuestionKind, Request, Transport,
    TransportError,
};
use model::Models;
use shell::{Lost, Shell};
use world::World;

/// How long a connection is tried before a node counts as unreachable.
const CONNECT_TIME: Duration = Duration::from_secs(10);
/// How long a person takes for a manual step.
const MANUAL_TIME: Duration = Duration::from_secs(600);

/// How much of a storage cluster may fail, by how it is set up.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Spare {
    /// How many metadata servers.
    pub metadata_servers: usize,
    /// How many replicas new data get.
    pub replicas: usize,
}

/// A cluster that exists only in memory; clones are the same cluster.
#[derive(Debug, Clone)]
pub struct SimulatedCluster {
    shape: Rc<Shape>,
    world: Rc<RefCell<World>>,
    clock: VirtualClock,
    models: Rc<RefCell<Option<Rc<Models>>>>,
}

impl SimulatedCluster {
    /// Builds the cluster of a shape.
    pub fn new(shape: Shape) -> Self {
        let world = World::build(&shape);
        SimulatedCluster {
            shape: Rc::new(shape),
            world: Rc::new(RefCell::new(world)),
            clock: VirtualClock::default(),
            models: Rc::default(),
        }
    }

    /// Builds the default cluster.
    pub fn from_default() -> Self {
        SimulatedCluster::new(Shape::default())
    }

    /// A cluster of its own in exactly the same state, at the same time.
    pub fn fork(&self) -> Self {
        let clock = VirtualClock::default();
        clock.move_to(self.clock.now());
        SimulatedCluster {
            shape: Rc::clone(&self.shape),
            world: Rc::new(RefCell::new(self.world.borrow().clone())),
            clock,
            models: Rc::new(RefCell::new(self.models.borrow().clone())),
        }
    }

    /// Its inventory, with the groups `mds_nodes`, `cs_nodes` and those of the shape.
    ///
    /// # Panics
    ///
    /// When the shape was put together by hand and names a node or a group that cannot be.
    pub fn inventory(&self) -> Inventory {
        self.shape
            .inventory()
            .expect("a shape that was read has an inventory")
    }

    /// The door for commands.
    pub fn transport(&self) -> SimulatedTransport {
        SimulatedTransport {
            cluster: self.clone(),
        }
    }

    /// The door for time.
    pub fn clock(&self) -> VirtualClock {
        self.clock.clone()
    }

    /// The door for the person: asks `inner`, and after a yes carries out what the step is rehearsed as.
    pub fn person(&self, inner: Box<dyn Person>) -> SimulatedPerson {
        SimulatedPerson {
            cluster: self.clone(),
            inner,
        }
    }

    /// Polls a future to its end and moves virtual time on whenever it waits.
    ///
    /// # Panics
    ///
    /// When the future waits for nothing in the simulated world; see [`Self::try_block_on`].
    pub fn block_on<F: Future>(&self, future: F) -> F::Output {
        match self.try_block_on(future) {
            Ok(output) => output,
            Err(error) => panic!("{error}"),
        }
    }

    /// Polls a future to its end and moves virtual time on whenever it waits.
    ///
    /// # Errors
    ///
    /// [`WaitsForNothing`] when it waits for something that cannot happen in the simulated world.
    pub fn try_block_on<F: Future>(&self, future: F) -> Result<F::Output, WaitsForNothing> {
        executor::drive(&self.clock, future, |now| self.world.borrow_mut().advance(now))
    }

    /// The truth about it, for tests and invariants.
    pub fn inspect(&self) -> Inspection {
        self.world.borrow().inspect()
    }

    /// How often each node has booted.
    pub fn boot_counts(&self) -> BTreeMap<String, u32> {
        let world = self.world.borrow();
        let hosts = world.hosts.iter();
        hosts.map(|host| (host.name.clone(), host.boot_count)).collect()
    }

    /// What is well with it, and what is not: the part of the truth that is asked for often.
    pub fn vitals(&self) -> Vitals {
        self.world.borrow().vitals()
    }

    /// Where a service of a module does not serve now.
    pub fn missing_members(&self, service: &str) -> crate::inventory::NodeSet {
        self.world.borrow().missing_members(service)
    }

    /// Whether a service is simulated only as running or stopped.
    pub fn is_declared(&self, service: &str) -> bool {
        let world = self.world.borrow();
        world
            .hosts
            .iter()
            .any(|host| host.services.get(service).is_some_and(|it| it.is_declared))
    }

    /// How much of it may fail.
    pub fn spare(&self) -> Spare {
        let world = self.world.borrow();
        let servers = world.metadata.servers.len();
        Spare {
            metadata_servers: servers.saturating_sub(1) / 2,
            replicas: world.normal,
        }
    }

    /// Whether nothing is due in it: left alone, it stays as it is for good.
    pub fn is_at_rest(&self) -> bool {
        self.world.borrow().is_at_rest()
    }

    /// A number that two states of it share when all that can come of them is the same, whatever
    /// the time is. `is_coarse`: chunks count by their states alone, and what is due by its kind.
    pub fn fingerprint(&self, is_coarse: bool) -> u64 {
        self.world.borrow().fingerprint(is_coarse)
    }

    /// Lets a fault happen now.
    pub fn inject(&self, fault: &Fault) {
        self.world.borrow_mut().apply_fault(fault);
    }

    /// Lets a fault happen at a time to come.
    pub fn inject_at(&self, at: Duration, fault: Fault) {
        self.world.borrow_mut().plan_fault(at, fault);
    }

    /// Carries a command out as a real node would, unless something goes wrong with it.
    ///
    /// # Errors
    ///
    /// As [`Transport::carry_out`].
    pub async fn carry_out(
        &self,
        request: &Request,
        fault: Option<CommandFault>,
    ) -> Result<Outcome, TransportError> {
        let node = request
            .node
            .as_ref()
            .map_or("localhost", NodeName::as_str)
            .to_owned();
        let Some(host) = self.world.borrow().find_host(&node) else {
            return Err(TransportError::Unreachable {
                node,
                why: "no such host".to_owned(),
            });
        };
        if fault == Some(CommandFault::NodeDiesBefore) {
            self.world.borrow_mut().power_off(host);
        }
        let deadline = self.clock.now() + request.limit;
        let (is_there, boot_count) = {
            let world = self.world.borrow();
            let host = &world.hosts[host];
            (host.is_on && host.is_reachable, host.boot_count)
        };
        if !is_there {
            self.clock.sleep(CONNECT_TIME.min(request.limit)).await;
            return Err(TransportError::Unreachable {
                node,
                why: "connection timed out".to_owned(),
            });
        }
        match fault {
            Some(CommandFault::Fails) => return Ok(failed()),
            Some(CommandFault::Hangs) => {
                self.clock.sleep(request.limit).await;
                return Err(lose(node, Lost::TookTooLong, request.limit));
            }
            Some(CommandFault::ConnectionLostBefore) => {
                return Err(lose(node, Lost::ConnectionLost, request.limit));
            }
            Some(CommandFault::NodeDiesDuring) => self.kill_soon(&node),
            _ => {}
        }
        let shell = Shell {
            is_checked: request.command.shell == crate::value::Shell::Checked,
            is_act: request.purpose == crate::transport::Purpose::Act,
            is_assumed: request.command.is_own.then(Rc::default),
            ..self.shell(host, deadline, false, boot_count)
        };
        let input = self.read_input(request);
        let before = request.command.observed.as_ref().map(|_| self.processes(host));
        let is_watched = request.command.is_own && request.path.is_command();
        if is_watched {
            self.begin_host_watch(host);
        }
        let mut outcome = match &request.path_request {
            Some(asked) => shell.answer(asked, &input).await,
            None => shell.run(request.command.as_str(), &input).await,
        };
        let lost = is_watched.then(|| self.end_host_watch(host));
        if let Ok(outcome) = &mut outcome {
            outcome.errors.extend(lost);
            outcome.errors.extend(before.map(|it| self.observe(host, &it)));
            if shell.has_assumed() {
                outcome.mark_assumed();
            }
        }
        if shell.has_cut_off.get() && !shell.is_reachable() {
            outcome = Err(Lost::ConnectionLost);
        }
        match fault {
            Some(CommandFault::NodeDiesAfter) => self.world.borrow_mut().power_off(host),
            Some(CommandFault::FailsAfter) => {
                return outcome
                    .map(|_| failed())
                    .map_err(|lost| lose(node, lost, request.limit));
            }
            Some(CommandFault::ConnectionLostAfter) => {
                return Err(lose(node, Lost::ConnectionLost, request.limit));
            }
            _ => {}
        }
        if let (Ok(outcome), Some(path)) = (&mut outcome, &request.output_file)
            && outcome.status == 0
        {
            let mut world = self.world.borrow_mut();
            let own = world.operator();
            let text = std::mem::take(&mut outcome.output);
            world.hosts[own].files.insert(path.display().to_string(), text);
        }
        outcome.map_err(|lost| lose(node, lost, request.limit))
    }

    /// What a command reads. Of files the simulated machine that runs the script has those that the real one has.
    fn read_input(&self, request: &Request) -> String {
        let Some(input) = &request.input else {
            return String::new();
        };
        let mut text = input.text.reveal().to_owned();
        if let Some(path) = &input.file {
            let world = self.world.borrow();
            text.push_str(&world.read_own_file(path).unwrap_or_default());
        }
        text
    }

    /// Cuts a node's power while its next command is under way.
    fn kill_soon(&self, node: &str) {
        let at = self.clock.now() + Duration::from_millis(25);
        self.inject_at(
            at,
            Fault::Power {
                node: node.to_owned(),
                on: false,
            },
        );
    }

    fn shell(&self, host: usize, deadline: Duration, is_in_person: bool, boot_count: u32) -> Shell {
        Shell {
            world: Rc::clone(&self.world),
            clock: self.clock.clone(),
            host,
            deadline,
            is_in_person,
            boot_count,
            models: self.models.borrow().clone(),
            asked: Vec::new(),
            has_cut_off: Rc::default(),
            course: Rc::default(),
            is_checked: false,
            is_act: false,
            is_assumed: None,
        }
    }

    /// What was done on it that it does not know.
    pub fn passed_over(&self) -> PassedOver {
        self.without_secrets(self.world.borrow().passed_over.clone())
    }

    /// The same, which counts as told from then on.
    pub fn take_passed_over(&self) -> PassedOver {
        self.without_secrets(std::mem::take(&mut self.world.borrow_mut().passed_over))
    }

    fn without_secrets(&self, mut passed_over: PassedOver) -> PassedOver {
        for commands in [&mut passed_over.looks, &mut passed_over.not_judged] {
            *commands = std::mem::take(commands)
                .into_iter()
                .map(|it| self.masked(it))
                .collect();
        }
        passed_over
    }

    /// Remembers what another one did not know either.
    pub fn note_passed_over(&self, other: &SimulatedCluster) {
        let other = other.passed_over();
        self.world.borrow_mut().passed_over.add(other);
    }

    /// Does what a person does at a node, whatever state the node is in.
    async fn do_in_person(&self, question: &Question) -> Result<(), String> {
        let Some(command) = &question.rehearsed_as else {
            return Ok(());
        };
        let node = question.node.as_ref().map_or("localhost", NodeName::as_str);
        let Some(host) = self.world.borrow().find_host(node) else {
            return Err(format!("`{command}` needs a node, and there is none here"));
        };
        let shell = self.shell(host, Duration::MAX, true, 0);
        match shell.run(command.as_str(), "").await {
            Ok(outcome) if outcome.status == 0 => Ok(()),
            Ok(outcome) => Err(format!("`{command}` on {node}: {}", outcome.errors.trim())),
            Err(_) => Err(format!("`{command}` on {node} did not end")),
        }
    }
}

fn failed() -> Outcome {
    Outcome::of(1, String::new(), "the command failed\n".to_owned())
}

fn lose(node: String, lost: Lost, limit: Duration) -> TransportError {
    let is_late = matches!(lost, Lost::TookTooLong);
    let why = match lost {
        Lost::TookTooLong => messages::took_longer(&crate::value::write_duration(limit)),
        Lost::ConnectionLost => "the connection was lost".to_owned(),
    };
    TransportError::Unknown { node, why, is_late }
}

/// Carries commands out on the nodes of a simulated cluster.
#[derive(Debug, Clone)]
pub struct SimulatedTransport {
    cluster: SimulatedCluster,
}

#[async_trait(?Send)]
impl Transport for SimulatedTransport {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        if request.purpose != Purpose::Probe {
            self.cluster.world.borrow_mut().act_count += 1;
        }
        self.cluster.carry_out(request, None).await
    }
}

/// A person at a simulated cluster.
pub struct SimulatedPerson {
    cluster: SimulatedCluster,
    inner: Box<dyn Person>,
}

#[async_trait(?Send)]
impl Person for SimulatedPerson {
    async fn ask(&self, question: &Question) -> Answer {
        let answer = self.inner.ask(question).await;
        if answer != Answer::Yes {
            return answer;
        }
        if question.kind == QuestionKind::Manual {
            self.cluster.clock.sleep(MANUAL_TIME).await;
        }
        match self.cluster.do_in_person(question).await {
            Ok(()) => Answer::Yes,
            Err(why) => Answer::CouldNot(why),
        }
    }

    fn option_for(&self, question: &Question) -> Option<&'static str> {
        self.inner.option_for(question)
    }

    async fn decide(&self, failure: &Failure) -> Option<Decision> {
        self.inner.decide(failure).await
    }
}
