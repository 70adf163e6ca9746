use std::cell::RefCell;
use std::path::PathBuf;
use std::rc::Rc;
use std::sync::Arc;

use super::locking::without_lock_output;
use super::{ConnectionOptions, LockOptions};
use crate::journal::{JournalStore, OverriddenFinding, RunJournal};
use crate::plan::Plan;
use crate::simulator::PassedOver;
use crate::transport::{Answers, Listener, LongOutput, Notifier, QuestionListener, Tee, Terminal};

/// How a run meets the world: who answers, how hosts are reached, where output goes.
#[derive(Default)]
pub struct Setting {
    /// Answers given before the run; what they do not answer is asked at the terminal.
    pub answers: Answers,
    /// How real hosts are reached.
    pub connection: ConnectionOptions,
    /// Where the person sits who is asked.
    pub terminal: Terminal,
    /// Sends word to a program that the inventory names.
    pub notifier: Option<Rc<Notifier>>,
    /// Hears what the person is asked.
    pub question_listener: Option<QuestionListener>,
    /// Is told what commands print while they run.
    pub listener: Option<Listener>,
    /// Collects the lines of long commands for the report.
    pub long_output: Option<Arc<LongOutput>>,
    /// Where output goes that is too much for memory; it is there.
    pub output_folder: Option<PathBuf>,
    /// Where the run is written down; nowhere: it changes nothing real.
    pub journaled: Option<Rc<RefCell<RunJournal>>>,
    /// Whether acts in the journal that the runbook does not come to any more are no obstacle.
    pub may_pass_over: bool,
    /// What is wrong with the script, and overridden.
    pub overridden: Vec<OverriddenFinding>,
    /// What is said of the maintenance lock.
    pub lock: LockOptions,
    /// Is told what a simulated cluster did not know, and took for done.
    pub passed_over: RefCell<PassedOver>,
}

impl Setting {
    /// For a run that has no journal, and asks nobody.
    pub(crate) fn plain(connection: ConnectionOptions) -> Setting {
        Setting {
            connection,
            ..Setting::default()
        }
    }

    /// Whether the run goes on with something that was done, or may have been.
    pub(super) fn has_begun(&self) -> bool {
        let past = self.journaled.as_ref().map(|journal| journal.borrow().past());
        past.is_some_and(|past| past.is_ok_and(|past| past.done_count() > 0 || !past.open_acts().is_empty()))
    }

    /// Where the output of the plan's commands goes.
    pub(super) fn tee(&self, plan: &Plan) -> Arc<Tee> {
        let (folder, listener) = (
            self.output_folder.clone(),
            without_lock_output(self.listener.clone()),
        );
        Arc::new(Tee::new(folder, listener, plan.secrets()).with_long_output(self.long_output.clone()))
    }
}
