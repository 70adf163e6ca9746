//! Shows a run to colleagues on other machines, and shows it their work.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use futures_util::future::join;
use tokio::sync::Notify;

use super::calendar::write_ago;
use super::journal_folder::write_now;
use crate::diagnostic::Span;
use crate::inventory::NodeSet;
use crate::journal::{
    Entry, Event, EventKind, FanOut, LeftChanges, Opening, Recorder, RunFailure, RunFailureKind, StepResult,
};
use crate::lock::{DONE, FORGOTTEN, Notice, NoticeBoard, Notices, RUNNING};
use crate::report::neutralise_text;
use crate::run::{Ending, ROLL_BACK_TITLE, ROLLING_TITLE};
use crate::transport::{Answer, Person, Question, QuestionKind, StepPath, Terminal, name_user, resume_names};

/// These return a host to service, and change nothing else on it.
pub(super) const TAKE_OUT_TITLES: [&str; 2] = ["take-out", "put-back"];
const REPEATS: &str = "and this run would repeat that work";
/// How many unfinished runs a new run names.
const MOST_NAMED: usize = 3;
/// How many notices of finished runs stay on the nodes.
const MOST_FINISHED: usize = 30;
/// How long any notice stays.
const KEPT_FOR: Duration = Duration::from_secs(90 * 24 * 3600);

/// The notice of a run, which follows its progress.
pub(super) struct Announcement<'a> {
    board: NoticeBoard<'a>,
    others: Notices,
    notice: RefCell<Notice>,
    /// `quorate on --act` and `copy` are no jobs that somebody else would continue.
    is_runbook: bool,
    /// When the run last recorded anything before this resume; `None` for a new run.
    stopped_at: Option<String>,
    /// The hosts that it had changed by then.
    changed: NodeSet,
    /// The hosts of the latest block of several, and those that have finished it.
    hosts: RefCell<NodeSet>,
    finished: RefCell<NodeSet>,
    /// How many changes the run has sent, and whether a copy of it may have continued elsewhere.
    changes: Cell<usize>,
    was_exported: bool,
    has_changed: Cell<bool>,
    left: RefCell<LeftChanges>,
    is_outdated: Cell<bool>,
    has_ended: Cell<bool>,
    news: Notify,
}

impl<'a> Announcement<'a> {
    pub async fn open(
        board: NoticeBoard<'a>,
        opening: &Opening,
        entries: &[Entry],
        reason: Option<&String>,
    ) -> Announcement<'a> {
        let arguments = opening
            .given
            .iter()
            .map(|(name, value)| format!("{name}={value}\n"));
        let file = opening.script.rsplit('/').next().unwrap_or_default();
        let notice = Notice {
            run: opening.run.clone(),
            runbook: if opening.title.is_empty() {
                file
            } else {
                &opening.title
            }
            .to_owned(),
            // Everybody on a node can read the notice, and a value may be private.
            arguments: crate::journal::fingerprint(&arguments.collect::<String>()),
            limit: opening.limit.clone().unwrap_or_default(),
            owner: name_user(),
            reason: reason.or(opening.reason.as_ref()).cloned().unwrap_or_default(),
            state: RUNNING.to_owned(),
            ..Notice::default()
        };
        let changed = entries.iter().filter_map(|entry| match entry {
            Entry::Sent(sent) => Some(sent.node.as_deref()?.into()),
            _ => None,
        });
        Announcement {
            others: board.read().await,
            board,
            notice: RefCell::new(notice),
            is_runbook: opening.script != "-"
                || [ROLLING_TITLE, ROLL_BACK_TITLE].contains(&opening.title.as_str()),
            stopped_at: stopped_at(opening, entries),
            changed: changed.collect(),
            hosts: RefCell::default(),
            finished: RefCell::default(),
            changes: Cell::new(entries.iter().filter(|it| matches!(it, Entry::Sent(_))).count()),
            was_exported: entries.iter().any(|it| matches!(it, Entry::HandedOver(_))),
            has_changed: Cell::new(false),
            left: RefCell::default(),
            is_outdated: Cell::new(false),
            has_ended: Cell::new(false),
            news: Notify::new(),
        }
    }

    /// Names unfinished work, and for a resume the runs since its interruption. Fails unless it may continue after them.
    pub async fn review(&self, terminal: &Terminal, person: Option<&dyn Person>) -> Result<(), RunFailure> {
        let own = self.notice.borrow().clone();
        let since = self.runs_since();
        let open = self
            .others
            .unfinished()
            .into_iter()
            .filter(|it| it.run != own.run && !since.contains(it));
        for notice in open.take(MOST_NAMED) {
            // Without the lock, which a dry run does not take, the other run may be alive.
            let state = if notice.state == RUNNING && person.is_some() {
                "broken off"
            } else {
                &notice.state
            };
            let notice = Notice {
                state: state.to_owned(),
                ..notice.clone()
            };
            terminal.tell(&neutralise_text(&format!(
                "note: unfinished on this cluster: {}",
                notice.describe()
            )));
        }
        for notice in &since {
            terminal.tell(&neutralise_text(&format!(
                "note: another run has worked on this cluster since this one stopped: {}",
                notice.describe()
            )));
        }
        let Some((name, found)) = self.find_rival() else {
            return Ok(());
        };
        let Some(person) = person else {
            terminal.tell(&neutralise_text(&format!("resuming would ask ({name}): {found}")));
            return Ok(());
        };
        let question = Question {
            // `--yes` is meant for the questions of the runbook.
            kind: QuestionKind::Irreversible,
            name: name.to_owned(),
            text: neutralise_text(&format!("{found}. Continue anyway?")),
            node: None,
            rehearsed_as: None,
            path: StepPath::default(),
        };
        if person.ask(&question).await == Answer::Yes {
            return Ok(());
        }
        Err(RunFailure {
            kind: RunFailureKind::Paused,
            message: format!("{found}; nothing was started"),
            help: Some(format!(
                "to give this run up: quorate status --forget {}\nto continue, resume with --answer {}=yes; --skip leaves out hosts that are done",
                own.run, question.name
            )),
            at: Span::default(),
            node: None,
        })
    }

    /// The runs since this one was interrupted.
    fn runs_since(&self) -> Vec<&Notice> {
        let stopped_at = self.stopped_at.as_ref();
        stopped_at.map_or(Vec::new(), |at| self.others.after(&self.notice.borrow().run, at))
    }

    /// The name of the question that another run's work raises for a resume, and what was found.
    pub fn find_rival(&self) -> Option<(&'static str, String)> {
        let (own, since) = (self.notice.borrow(), self.runs_since());
        let rival = since
            .iter()
            .find(|it| self.is_runbook && it.runbook == own.runbook && it.arguments == own.arguments);
        // That may have been a rollback, which the rest of this run would reverse.
        let overlap = since
            .iter()
            .filter(|it| !TAKE_OUT_TITLES.contains(&it.runbook.as_str()))
            .find_map(|it| {
                // A list that was cut may have any host.
                let hosts = NodeSet::expand(&it.hosts)
                    .map_or(self.changed.clone(), |it| it.intersection(&self.changed));
                (!it.hosts.is_empty() && !hosts.is_empty()).then_some((it, hosts))
            });
        let is_ahead = |it: &&Notice| {
            it.run == own.run
                && it
                    .changes
                    .parse()
                    .is_ok_and(|count: usize| count > self.changes.get())
        };
        let found = match (
            self.others.all().filter(|_| self.was_exported).find(is_ahead),
            rival,
            overlap,
        ) {
            (Some(copy), ..) => (
                resume_names::CONTINUE_EXPORTED,
                format!(
                    "an exported copy of this run was resumed elsewhere ({}), {REPEATS}",
                    copy.describe()
                ),
            ),
            (_, Some(rival), _) => (
                resume_names::CONTINUE_AFTER_OTHERS,
                format!(
                    "after this run stopped, {} started {} on the same cluster, {REPEATS}",
                    rival.owner, own.runbook
                ),
            ),
            (.., Some((other, hosts))) => (
                resume_names::CONTINUE_AFTER_OTHERS,
                format!(
                    "after this run stopped, {} changed {hosts} with run {}; if that was a rollback, this run would spread the change again",
                    other.owner, other.run
                ),
            ),
            _ => return None,
        };
        Some(found)
    }

    /// Keeps the notice up to date while the run works, and posts its end.
    pub async fn accompany<E>(&self, run: impl Future<Output = Result<Ending, E>>) -> Result<Ending, E> {
        let run = async {
            let ended = run.await;
            self.has_ended.set(true);
            self.news.notify_one();
            ended
        };
        let follow = async {
            while !self.has_ended.get() {
                match self.is_outdated.take() && self.is_runbook {
                    true => self.post(&[]).await,
                    false => self.news.notified().await,
                }
            }
        };
        let (ended, ()) = join(run, follow).await;
        // A resume that changes nothing must not hide the runs that have worked since.
        let is_over = self.stopped_at.is_some() && ended.as_ref().is_ok_and(|it| it.failure.is_none());
        if let (true, Ok(ending)) = (self.has_changed.get() || is_over, &ended) {
            self.post_end(ending).await;
        }
        ended
    }

    async fn post_end(&self, ending: &Ending) {
        let failure = ending
            .failure
            .as_ref()
            .filter(|it| self.is_runbook || it.kind == RunFailureKind::Paused);
        let state = match failure.map(|failure| failure.kind) {
            None => DONE,
            Some(kind) if kind == RunFailureKind::Paused || self.left.borrow().are_left() => kind.key(),
            Some(_) => FORGOTTEN,
        };
        let own = {
            let mut notice = self.notice.borrow_mut();
            state.clone_into(&mut notice.state);
            // The message of a failed step quotes its command and output, which may be private.
            match failure {
                Some(failure) if failure.at == Span::default() => notice.cause.clone_from(&failure.message),
                Some(_) => {}
                None => notice.cause.clear(),
            }
            notice.clone()
        };
        let (oldest, latest) = (write_ago(KEPT_FOR), self.others.latest());
        let kept: Vec<&String> = latest
            .iter()
            .filter(|it| !it.is_open())
            .take(MOST_FINISHED)
            .map(|it| &it.run)
            .collect();
        let obsolete = self.others.all().filter(|it| match it.is_open() {
            true => it.updated < oldest || it.run == own.run,
            // Its notice keeps an earlier run from showing as unfinished, or from repeating its work.
            false => {
                !kept.contains(&&it.run) && !latest.iter().any(|open| open.is_open() && it.replaces(open))
            }
        });
        self.post(&Vec::from_iter(obsolete.map(|it| it.file.as_str())))
            .await;
    }

    async fn post(&self, obsolete: &[&str]) {
        let notice = Notice {
            updated: write_now(),
            changes: self.changes.get().to_string(),
            hosts: self.hosts.borrow().to_string(),
            finished: self.finished.borrow().to_string(),
            ..self.notice.borrow().clone()
        };
        self.board.post(&notice, obsolete).await;
    }

    fn outdate(&self) {
        self.is_outdated.set(self.has_changed.get());
        self.news.notify_one();
    }
}

/// When the run last worked, by the clock of its machine.
fn stopped_at(opening: &Opening, entries: &[Entry]) -> Option<String> {
    let resumed = entries.iter().rposition(|it| matches!(it, Entry::Resumed(_)))?;
    let sent = entries[..resumed].iter().rev().find_map(|entry| match entry {
        Entry::Sent(sent) => std::time::UNIX_EPOCH
            .checked_add(Duration::from_secs(sent.left_at))?
            .elapsed()
            .ok(),
        _ => None,
    });
    Some(sent.map_or_else(|| opening.when.clone(), write_ago))
}

/// Passes events on, and keeps the progress in the notice.
pub(super) struct Announcing<'r, 'a> {
    inner: &'r mut dyn Recorder,
    announcement: &'r Announcement<'a>,
    block: Option<StepPath>,
    at_work: usize,
}

impl<'r, 'a> Announcing<'r, 'a> {
    pub fn new(inner: &'r mut dyn Recorder, announcement: &'r Announcement<'a>) -> Self {
        Announcing {
            inner,
            announcement,
            block: None,
            at_work: 0,
        }
    }

    fn follow(&mut self, event: &Event) {
        self.announcement.left.borrow_mut().take(&event.what);
        let (hosts, finished) = (&self.announcement.hosts, &self.announcement.finished);
        let is_in_block = |path: &StepPath| self.block.as_ref() == Some(&path.parent());
        match &event.what {
            EventKind::NodesChosen {
                place, nodes, mode, ..
            } if place.node.is_none() && *mode != FanOut::Any && !place.path.is_cleanup() => {
                if nodes.len() == 1 && hosts.borrow().len() > 1 {
                    return;
                }
                self.block = Some(place.path.clone());
                hosts.replace(nodes.clone());
                finished.take();
            }
            EventKind::NodeStarted { path, .. } if is_in_block(path) => return self.at_work += 1,
            EventKind::NodeEnded {
                path, node, result, ..
            } if is_in_block(path) && *result != StepResult::NotReached => {
                self.at_work = self.at_work.saturating_sub(1);
                if *result == StepResult::Done {
                    finished.borrow_mut().insert(node.clone());
                } else if let StepResult::RunFailure(_) = result {
                    self.announcement.notice.borrow_mut().cause = format!("it stopped on {node}");
                }
            }
            _ => return,
        }
        // Hosts that work side by side share one update.
        if self.at_work == 0 {
            self.announcement.outdate();
        }
    }
}

impl Recorder for Announcing<'_, '_> {
    fn record(&mut self, event: &Event) {
        self.follow(event);
        let is_change = match &event.what {
            EventKind::StepStarted { place, .. } => place.path.keyword() != "probe",
            EventKind::Answered { place, .. } => place.path.keyword() == "manual",
            _ => false,
        };
        let is_sent = is_change && matches!(event.what, EventKind::StepStarted { .. });
        self.announcement
            .changes
            .update(|count| count + usize::from(is_sent));
        if is_change && !self.announcement.has_changed.replace(true) {
            self.announcement.outdate();
        }
        self.inner.record(event);
    }

    fn recall(&mut self, event: &Event) {
        self.follow(event);
        self.inner.recall(event);
    }

    fn pass(&mut self, at: Duration) {
        self.inner.pass(at);
    }
}
