use std::future::{Future, poll_fn};
use std::io::Write;
use std::pin::pin;
use std::time::Duration;

use async_trait::async_trait;
use futures_util::future::{Either, select};
use tokio::runtime::Runtime;

use super::signals::{InFlight, Signals, run_with_signals};
use crate::journal::Recorder;
use crate::plan::Plan;
use crate::run::{Ending, RunEnvironment, RunOptions, SessionState, run_in};
use crate::simulator::SimulatedCluster;
use crate::transport::{
    Answer, Clock, Decision, DryTransport, Failure, Io, Person, Question, SystemClock, Terminal, Transport,
};

/// How often a run on a simulated cluster looks for signals.
const HEARD_EVERY: Duration = Duration::from_millis(20);

/// What a run on a simulated cluster has beside its plan.
pub(crate) struct SimulatedRun<'r> {
    pub cluster: &'r SimulatedCluster,
    pub runtime: &'r Runtime,
    pub signals: &'r mut Signals,
    pub terminal: &'r Terminal,
    pub environment: &'r RunEnvironment,
    /// What earlier lines have left, of a line of a session; a runbook begins without.
    pub session_state: Option<&'r SessionState>,
}

impl SimulatedRun<'_> {
    /// Carries a plan out in virtual time.
    pub fn carry_out(
        self,
        plan: &Plan,
        options: &RunOptions,
        person: Box<dyn Person>,
        recorder: &mut dyn Recorder,
    ) -> Ending {
        self.cluster.learn(&plan.program, &plan.inventory);
        self.cluster.serve(&self.environment.simulation);
        let (transport, clock) = (self.cluster.transport(), self.cluster.clock());
        let person = self.cluster.person(person);
        let dry = DryTransport::new(&transport);
        let transport: &dyn Transport = if options.dry_run { &dry } else { &transport };
        let io = Io {
            transport,
            clock: &clock,
            person: &person,
        };
        let mut recorder = InFlight::new(recorder);
        let walk = Box::pin(run_in(
            plan,
            io,
            (options, self.environment),
            self.session_state,
            &mut recorder,
        ));
        let walk = hear_signals(self.runtime, walk);
        let walk = run_with_signals(walk, self.signals, &options.stop_requested, self.terminal);
        match self.cluster.block_on(walk) {
            Some(ending) => ending,
            None => recorder.break_off().0,
        }
    }
}

/// Carries a run out where nothing else drives the runtime that hears of signals.
async fn hear_signals<F: Future>(runtime: &Runtime, run: F) -> F::Output {
    let mut run = pin!(run);
    let clock = SystemClock::new();
    let mut heard_at = clock.now();
    poll_fn(|context| {
        if clock.now() >= heard_at + HEARD_EVERY {
            runtime.block_on(tokio::task::yield_now());
            heard_at = clock.now();
        }
        run.as_mut().poll(context)
    })
    .await
}

/// A person at the terminal beside a simulated cluster, in which no time passes while they think.
pub(crate) struct ThinkingPerson<P> {
    pub inner: P,
    pub runtime: &'static Runtime,
    pub terminal: Terminal,
}

impl<P> ThinkingPerson<P> {
    /// Waits for what they say; a signal ends the question.
    fn wait_for<T>(&self, saying: impl Future<Output = T>) -> T {
        self.runtime.block_on(async {
            let mut saying = pin!(saying);
            // The run hears of the same signal once the question has ended.
            let Ok(mut signals) = Signals::listen() else {
                return saying.await;
            };
            loop {
                {
                    let next = pin!(signals.next());
                    if let Either::Left((said, _)) = select(saying.as_mut(), next).await {
                        return said;
                    }
                }
                match signals.is_ending() {
                    true => self.terminal.leave(),
                    false => self.terminal.interrupt(),
                }
                // What comes next does not belong behind the question.
                let _ = writeln!(std::io::stderr());
            }
        })
    }
}

#[async_trait(?Send)]
impl<P: Person> Person for ThinkingPerson<P> {
    async fn ask(&self, question: &Question) -> Answer {
        self.wait_for(self.inner.ask(question))
    }

    fn option_for(&self, question: &Question) -> Option<&'static str> {
        self.inner.option_for(question)
    }

    async fn decide(&self, failure: &Failure) -> Option<Decision> {
        self.wait_for(self.inner.decide(failure))
    }
}
