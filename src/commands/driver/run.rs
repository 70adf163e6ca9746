//! Starts a run, on real hosts or on the simulated cluster.

use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::Setting;
use super::absence::{killed_absence_command, lock_holder};
use super::colleagues::{Announcement, Announcing};
use super::connection_options::open_runtime;
use super::elsewhere::leave_word;
use super::locking::{RunLock, refuse};
use super::real_run::RealRun;
use super::signals::listen;
use super::simulated_run::{SimulatedRun, ThinkingPerson};
use crate::journal::{Entry, Event, JournalStore, Opening, Record, Recorder, RunJournal, WithOverridden};
use crate::lock::{HolderKind, NoticeBoard};
use crate::plan::Plan;
use crate::project::{Project, ProjectError};
use crate::report::neutralise_text;
use crate::run::{Ending, JournalOptions, RunEnvironment, RunOptions, run_in, run_journaled_in};
use crate::simulator::SimulatedCluster;
use crate::transport::{
    Answer, Answers, FailureDialog, InTurn, Io, Passthrough, Person, Question, SshTransport, SteadyClock,
    SystemClock, Terminal, TerminalPerson,
};

impl Project {
    /// Carries a plan out: on the simulated cluster in virtual time, else for real.
    ///
    /// # Errors
    ///
    /// [`ProjectError::NoRuntime`] when nothing could be begun.
    pub fn run(
        &self,
        plan: &Plan,
        options: &RunOptions,
        setting: &Setting,
        recorder: &mut dyn Recorder,
    ) -> Result<Ending, ProjectError> {
        self.run_connected(
            plan,
            (options, &RunEnvironment::default()),
            (setting, None),
            recorder,
        )
    }

    /// The same, with one command connected to the standard streams.
    pub(crate) fn run_connected(
        &self,
        plan: &Plan,
        (options, environment): (&RunOptions, &RunEnvironment),
        (setting, passthrough): (&Setting, Option<Arc<Passthrough>>),
        recorder: &mut dyn Recorder,
    ) -> Result<Ending, ProjectError> {
        let at_terminal = TerminalPerson {
            terminal: setting.terminal.clone(),
            cluster: self.inventory.name.clone(),
            notifier: setting.notifier.clone(),
            listener: setting.question_listener.clone(),
            resumes: setting.journaled.is_some(),
        };
        let transport = self.shape().is_none().then(|| {
            let ssh = setting
                .connection
                .over(&plan.inventory.ssh, &setting.terminal, setting.tee(plan));
            Rc::new(SshTransport::new(plan.inventory.clone(), ssh).with_passthrough(passthrough))
        });
        let dialog = FailureDialog {
            transport: transport.clone(),
            person: at_terminal,
            inventory: plan.inventory.clone(),
            ssh_config: setting
                .connection
                .config
                .clone()
                .or(plan.inventory.ssh.config.clone()),
            neutralise: neutralise_text,
        };
        let person = InTurn::new(setting.answers.clone(), dialog);
        let _ = environment.terminal.set(setting.terminal.clone());
        match (self.shape(), transport) {
            (_, Some(transport)) => self.run_for_real(
                plan,
                (options, environment),
                &person,
                (setting, &transport),
                recorder,
            ),
            (shape, None) => {
                let shape = shape.expect("only a simulated cluster has no transport");
                let mut recorder = WithOverridden::new(Box::new(recorder), setting.overridden.clone());
                let cluster = SimulatedCluster::new(shape.clone());
                let runtime = open_runtime()?;
                let mut signals = listen(runtime)?;
                let person = ThinkingPerson {
                    inner: person,
                    runtime,
                    terminal: setting.terminal.clone(),
                };
                let run = SimulatedRun {
                    cluster: &cluster,
                    runtime,
                    signals: &mut signals,
                    terminal: &setting.terminal,
                    environment,
                    session_state: None,
                };
                let ending = run.carry_out(plan, options, Box::new(person), &mut recorder);
                setting.passed_over.replace(cluster.passed_over());
                Ok(ending)
            }
        }
    }

    /// Carries a plan out on real hosts; what is done is written down, if `setting` says where.
    fn run_for_real(
        &self,
        plan: &Plan,
        (options, environment): (&RunOptions, &RunEnvironment),
        person: &InTurn,
        (setting, transport): (&Setting, &SshTransport),
        recorder: &mut dyn Recorder,
    ) -> Result<Ending, ProjectError> {
        let runtime = open_runtime()?;
        let mut signals = listen(runtime)?;
        let terminal = &setting.terminal;
        let inventory = &plan.inventory;
        let clock = SystemClock::new();
        let steady = SteadyClock::new();
        let mut wishes = setting.lock.clone();
        if environment.absence_command.get().is_some() && !options.dry_run {
            let holder = runtime.block_on(lock_holder(inventory, transport));
            wishes.former_run = holder.as_ref().and_then(killed_absence_command);
        }
        let lock = wishes.open(HolderKind::Run, plan, options, transport, &steady)?;
        let run = RealRun {
            runtime,
            signals: &mut signals,
            transport,
            clock: &clock,
            person,
            terminal,
            environment,
            lock: lock.as_ref(),
            has_begun: setting.has_begun(),
            wishes: &wishes,
        };
        let note = |event: &Event| self.keep(setting, event);
        let ended = run.carry_out(plan, options, recorder, note, async |io, options, recorder| {
            let announcement = match environment.is_silent {
                true => None,
                false => self.announce(plan, setting, transport).await?,
            };
            let Some(announcement) = announcement else {
                return self
                    .walk(plan, io, (options, environment), setting, lock.as_ref(), recorder)
                    .await;
            };
            if let Err(failure) = announcement
                .review(terminal, (!options.dry_run).then_some(person))
                .await
            {
                let (ending, [begun, ended]) = refuse(plan, failure);
                recorder.record(&begun);
                recorder.record(&ended);
                self.keep_end(setting, ended);
                return Ok(ending);
            }
            if options.dry_run {
                return self
                    .walk(plan, io, (options, environment), setting, None, recorder)
                    .await;
            }
            let mut recorder = Announcing::new(recorder, &announcement);
            announcement
                .accompany(self.walk(
                    plan,
                    io,
                    (options, environment),
                    setting,
                    lock.as_ref(),
                    &mut recorder,
                ))
                .await
        });
        if let (Ok(ending), Some(run)) = (&ended, &setting.lock.former_run)
            && ending.exit_code == 0
            && !options.dry_run
        {
            runtime.block_on(leave_word(transport, inventory, run));
        }
        runtime.block_on(transport.close());
        ended
    }

    /// Reads the notices of other runs, if this one may change something.
    async fn announce<'a>(
        &self,
        plan: &Plan,
        setting: &Setting,
        transport: &'a SshTransport,
    ) -> Result<Option<Announcement<'a>>, ProjectError> {
        if plan.acting().is_none() {
            return Ok(None);
        }
        let entries = setting
            .journaled
            .as_ref()
            .map(|it| it.borrow().entries())
            .transpose()?
            .unwrap_or_default();
        let opening = match entries.first() {
            Some(Entry::Opened(opening)) => Opening::clone(opening),
            _ => Opening::default(),
        };
        let board = NoticeBoard::new(transport, &plan.inventory);
        Ok(Some(
            Announcement::open(board, &opening, &entries, setting.lock.reason.as_ref()).await,
        ))
    }

    /// Records the end of a resume that has started nothing, at the time at which the run stands.
    fn keep_end(&self, setting: &Setting, ended: Event) {
        let past = setting.journaled.as_ref().and_then(|it| it.borrow().past().ok());
        let at = past.map(|it| it.length()).unwrap_or_default();
        self.keep(setting, &Event { at, ..ended });
    }

    fn keep(&self, setting: &Setting, event: &Event) {
        if let Some(journal) = &setting.journaled {
            let entry = Entry::Happened(Record::of(event, self.sources()));
            RunJournal::push(&mut journal.borrow_mut(), &entry);
        }
    }

    async fn walk(
        &self,
        plan: &Plan,
        io: Io<'_>,
        (options, environment): (&RunOptions, &RunEnvironment),
        setting: &Setting,
        lock: Option<&RunLock<'_>>,
        recorder: &mut dyn Recorder,
    ) -> Result<Ending, ProjectError> {
        let Some(journal) = &setting.journaled else {
            let mut recorder = WithOverridden::new(Box::new(recorder), setting.overridden.clone());
            return Ok(run_in(plan, io, (options, environment), None, &mut recorder).await);
        };
        let journal_options = JournalOptions {
            journal: &**journal,
            sources: self.sources(),
            may_pass_over: setting.may_pass_over,
            overridden: &setting.overridden,
            watch: None,
        };
        // In spite of what the lock was taken: it is kept before anything is begun.
        for finding in lock.into_iter().flat_map(RunLock::findings) {
            let at = Duration::ZERO;
            let what = finding.happening();
            self.keep(setting, &Event { at, what });
        }
        let went = run_journaled_in(plan, io, (options, environment), journal_options, recorder).await?;
        let name = journal.borrow().name().to_owned();
        Ok(went.ending(&name))
    }
}

/// Asks a question before a run begins; whether the answer was yes.
///
/// # Errors
///
/// [`ProjectError::NoRuntime`] when nobody can be asked.
pub fn ask_person(project: &Project, answers: &Answers, question: &Question) -> Result<bool, ProjectError> {
    Ok(put_question(project, answers, question)? == Answer::Yes)
}

pub(crate) fn put_question(
    project: &Project,
    answers: &Answers,
    question: &Question,
) -> Result<Answer, ProjectError> {
    let runtime = open_runtime()?;
    let person = InTurn::new(
        answers.clone(),
        TerminalPerson {
            terminal: Terminal::new(None),
            cluster: project.inventory.name.clone(),
            notifier: None,
            listener: None,
            resumes: false,
        },
    );
    let answer = runtime.block_on(person.ask(question));
    Ok(answer)
}
