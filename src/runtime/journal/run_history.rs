use std::sync::Arc;
use std::time::Duration;

use foldhash::{HashMap, HashSet};

use super::aftermath::{Aftermath, WHOLE_HOST};
use super::entry::{Answered, Marked, Replied, Sent, Settled};
use super::later::Later;
use super::masking::{MaskedEntry, fits};
use super::row::{BEFORE_THE_WORK, BLOCK_ENDED, TAKEN_OUT_NOTE};
use super::row::{Command, Fate, RETRY, Row, SKIP, WHAT_NOW, What};
use super::{CaughtBy, DebtKind, Entry, EventKind, Record, StepPlace, StepResult, WrittenSpan};
use crate::inventory::{MASK, NodeName, NodeSet};
use crate::plan::StepNames;
use crate::transport::StepPath;

/// What is known of what a run has done before it was interrupted.
///
/// What was done is known for good, and so is what was measured once and for all. Everything
/// else, such as what a guard has measured, is known only where something was done after it:
/// it has been acted on, and is history. What nothing was done after is measured, asked and tried
/// anew.
#[derive(Debug, Clone, Default)]
pub struct RunHistory {
    rows: Vec<Arc<Row>>,
    marks: Vec<Mark>,
    /// Bodies that have ended for good.
    over: HashSet<StepPath>,
    /// Bodies of which it is written that they have ended well.
    ended_well: HashSet<StepPath>,
    /// How often each debt is written down, and each time that it was put right.
    debts: HashMap<DebtName, usize>,
    /// How many notes and the like are written down of each step.
    told: HashMap<TellerName, usize>,
    last_at: u64,
    exit_code: Option<u8>,
    /// Whether there is nothing more to forget.
    is_pruned: bool,
    /// The places of its resumes in the journal.
    resumptions: Vec<usize>,
    /// The names of the steps in paths, where the runbook was edited.
    pub step_names: StepNames,
    pub aftermath: Aftermath,
    /// Whether the journal outlives the process, so that a person may resume the run much later.
    pub(crate) is_stored: bool,
    /// The entries that had secrets, by their places in the journal.
    pub(super) masked: HashMap<usize, MaskedEntry>,
}

/// How many of the latest rows are searched for a path to share.
const RECENT_ROWS: usize = 8;

/// What tells a debt from others: the path of its step, its node, what it is, and whether it is put right.
pub(super) type DebtName = (StepPath, Option<NodeName>, String, bool);

/// A step on a node that shows something without a command.
pub(super) type TellerName = (StepPath, Option<NodeName>);

/// A step that a person has finished by hand.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Mark {
    path: StepPath,
    node: Option<String>,
}

impl RunHistory {
    /// Whether time has passed in which people may have changed the cluster.
    pub fn is_resumed(&self) -> bool {
        !self.resumptions.is_empty()
    }

    /// The place of the first resume that has come between the start of a body and its end.
    pub(crate) fn interruption_of(&self, body: &StepPath) -> Option<usize> {
        if !self.is_resumed() {
            return None;
        }
        let began = self.rows.iter().find(|row| row.path.is_in(body))?.order;
        let resumed = *self.resumptions.iter().find(|order| **order > began)?;
        let has_ended_before = self.is_over(body) && self.end_of(body).is_some_and(|end| end < resumed);
        (!has_ended_before).then_some(resumed)
    }

    pub fn is_on_finished_host(&self, path: &StepPath) -> bool {
        path.bodies().any(|body| self.has_ended_well(&body))
    }

    /// The parts of all paths, up to the hooks of services and the steps that an edit has added.
    pub fn path_parts(&self) -> impl Iterator<Item = &str> {
        self.rows.iter().flat_map(|row| {
            row.path
                .parts()
                .take_while(|it| !it.starts_with("hooks of ") && !StepNames::is_added_name(it))
        })
    }

    /// Whether anything is known of a step or a turn.
    pub(crate) fn has_reached(&self, path: &StepPath) -> bool {
        self.rows.iter().any(|row| row.path.is_in(path))
    }

    pub fn replays_entry(&self, order: usize) -> bool {
        self.rows.iter().any(|row| row.order == order)
    }

    /// Whether it has the change of a step, but nothing of the checks at `checks`.
    pub(crate) fn acted_without(&self, step: &StepPath, checks: &StepPath) -> bool {
        let acts = |row: &Arc<Row>| {
            row.path.is_in(step) && matches!(&row.what, What::Command(command) if command.acts)
        };
        self.rows.iter().any(acts) && !self.rows.iter().any(|row| row.path.is_in(checks))
    }

    /// Reads what is known from the entries of a run.
    pub fn read<'e>(entries: impl IntoIterator<Item = &'e Entry>) -> RunHistory {
        RunHistory::read_masked(entries, HashMap::default())
    }

    pub(super) fn read_masked<'e>(
        entries: impl IntoIterator<Item = &'e Entry>,
        masked: HashMap<usize, MaskedEntry>,
    ) -> RunHistory {
        let mut past = RunHistory {
            masked,
            ..RunHistory::default()
        };
        for (order, entry) in entries.into_iter().enumerate() {
            past.take(order, entry);
        }
        past.forget_what_nothing_followed();
        past
    }

    /// Takes in an entry at its place in the journal; [`RunHistory::forget_what_nothing_followed`] belongs at the end.
    pub(super) fn take(&mut self, order: usize, entry: &Entry) {
        self.is_pruned = false;
        match entry {
            Entry::Opened(_) | Entry::HandedOver(_) => {}
            Entry::Resumed(resumption) => {
                let without = resumption.without.iter();
                let without = without.map(|(node, _)| (order, NodeName::from(node.as_str())));
                self.aftermath.without.extend(without);
                self.forget_what_nothing_followed();
                self.exit_code = None;
                self.resumptions.push(order);
                self.aftermath.taken_out.push((order, NodeSet::default()));
            }
            Entry::Happened(record) => self.take_record(order, record),
            Entry::Sent(sent) => self.take_sent(order, sent),
            Entry::Replied(replied) => self.take_reply(order, replied),
            Entry::Answered(answered) => {
                self.add(
                    order,
                    answered.at_ms,
                    &answered.path,
                    What::Answer(answered.clone()),
                );
            }
            Entry::Settled(settled) => self.take_settled(settled),
            Entry::Marked(marked) => self.take_mark(marked),
            Entry::BegunAnew(anew) => self.begin_anew(&StepPath::read(&anew.path)),
        }
    }

    /// Forgets all that was done in a step or a body.
    pub fn begin_anew(&mut self, path: &StepPath) {
        self.aftermath.begin_anew(path, &self.rows);
        self.rows.retain(|row| !row.path.is_in(path) || row.is_baseline());
        self.ended_well.retain(|body| !body.is_in(path));
        // What belongs to no step has no path.
        self.debts
            .retain(|(at, ..), _| at.as_str().is_empty() || !at.is_in(path));
        self.told.retain(|(at, _), _| !at.is_in(path));
        if path.is_cleanup() {
            // Nothing follows the failure any more, so its step is tried again.
            self.forget_what_nothing_followed();
        }
    }

    /// Whether a body has ended for good: well, or badly in a run that continued.
    pub fn is_over(&self, body: &StepPath) -> bool {
        self.over.contains(body)
    }

    /// The place of the latest end of a body.
    pub(super) fn end_of(&self, body: &StepPath) -> Option<usize> {
        let mut rows = self.rows.iter();
        let end = rows.rfind(|row| matches!(row.what, What::BodyEnded(_)) && row.path == *body)?;
        Some(end.order)
    }

    /// When the last body has ended well.
    pub(super) fn last_good_end(&self) -> Option<Duration> {
        let end = self.rows.iter().rfind(|row| row.what == What::BodyEnded(true))?;
        Some(end.time())
    }

    /// Whether a host has begun a body of this step and not finished it.
    pub fn is_unfinished(&self, step: &StepPath) -> bool {
        let mut bodies = self.rows.iter().filter(|row| row.what == What::BodyBegan);
        bodies.any(|row| row.path.is_in(step) && !self.ended_well.contains(&row.path))
    }

    /// The changes that were made, each with its node.
    pub fn changes(&self) -> impl Iterator<Item = (&StepPath, Option<&String>)> {
        let rows = self.rows.iter().filter(|row| row.is_weighty());
        rows.map(|row| (&row.path, row.node()))
    }

    /// The commands that a resume does not send again.
    pub fn kept_steps(&self) -> impl Iterator<Item = &StepPath> {
        let rows = self.rows.iter().filter(|row| row.is_answer() && row.is_kept());
        rows.map(|row| &row.path)
    }

    /// A host whose service may be down must come first in a resume, so the order that chose it stays.
    fn keep_order(&mut self) {
        let latest = self
            .rows
            .iter_mut()
            .rev()
            .filter(|row| row.path.keyword() == "on");
        for row in latest.take_while(|row| !row.is_kept()) {
            if let What::Command(command) = &mut Arc::make_mut(row).what {
                command.is_kept = true;
            }
        }
    }

    fn leave_out(&mut self, node: &str) {
        let is_open = |row: &Arc<Row>| {
            row.path
                .bodies()
                .next()
                .is_some_and(|body| body.node() == Some(node))
                && matches!(&row.what, What::Command(command) if command.fate == Fate::Unsettled)
        };
        self.rows.retain(|row| !is_open(row));
        self.forget_what_nothing_followed();
        let ended = self.over.iter().filter(|body| body.node() == Some(node));
        let left_out = self.aftermath.left_out.entry(NodeName::from(node));
        left_out.or_insert_with(|| ended.cloned().collect());
    }

    fn add(&mut self, order: usize, at: u64, path: &str, what: What) {
        self.last_at = self.last_at.max(at);
        if StepPath::is_repair(path) {
            return;
        }
        let mut recent = self.rows.iter().rev().take(RECENT_ROWS);
        let (bodies, path) = match recent.find(|row| row.path.as_str() == path) {
            Some(row) => (row.bodies.clone(), row.path.clone()),
            None => {
                let path = StepPath::read(path);
                (path.bodies().collect(), path)
            }
        };
        self.rows.push(Arc::new(Row {
            order,
            at,
            bodies,
            path,
            what,
        }));
    }

    /// Whether an event is one of the frequent ones that a resume does not need.
    pub(super) fn ignores(event: &EventKind) -> bool {
        matches!(
            event,
            EventKind::StepStarted { .. }
                | EventKind::PassedOver { .. }
                | EventKind::Asked { .. }
                | EventKind::Waiting { .. }
                | EventKind::Waited { .. }
                | EventKind::Named { .. }
                | EventKind::TokenTaken { .. }
                | EventKind::TokenReturned { .. }
        )
    }

    fn take_record(&mut self, order: usize, record: &Record) {
        if let EventKind::Note { place, .. } = &record.what
            && place.path.as_str() == TAKEN_OUT_NOTE
        {
            let attempts = &mut self.aftermath.taken_out;
            let mut hosts = attempts.last().map(|it| it.1.clone()).unwrap_or_default();
            place.node.iter().for_each(|it| hosts.insert(it.clone()));
            return attempts.push((order, hosts));
        }
        let at = record.at_ms;
        self.last_at = self.last_at.max(at);
        self.aftermath.take(order, record);
        if let Some(place) = record.what.told_by() {
            let teller = (place.path.clone(), place.node.clone());
            *self.told.entry(teller).or_default() += 1;
        }
        match &record.what {
            EventKind::NodeStarted { path, .. } => {
                self.add(order, at, path.as_str(), What::BodyBegan);
            }
            EventKind::NodeEnded { path, result, .. } if *result != StepResult::NotReached => {
                let is_well = matches!(result, StepResult::Done | StepResult::Skipped(_));
                if is_well {
                    self.ended_well.insert(path.clone());
                }
                self.add(order, at, path.as_str(), What::BodyEnded(is_well));
            }
            EventKind::CleaningUp { place, why, .. } => {
                let is_after_failure = why != BLOCK_ENDED;
                self.add(
                    order,
                    at,
                    place.path.as_str(),
                    What::CleaningUp { is_after_failure },
                );
            }
            EventKind::StepEnded { place, result, .. } => {
                self.take_judgement(place, *result == StepResult::Done);
            }
            EventKind::Caught {
                place,
                by: CaughtBy::DoneWhen,
                ..
            } => {
                self.take_caught(place);
            }
            // The run has gone on after this host, even if it has stopped before the next one.
            EventKind::Caught {
                place,
                by: CaughtBy::Tolerated,
                failure,
            } => {
                if let Some(node) = &failure.node {
                    self.close_failed(&place.path.on(node.as_str()));
                }
            }
            EventKind::Branch { place, .. } => {
                let Some(debt) = &record.debt else { return };
                let name = (
                    place.path.clone(),
                    place.node.clone(),
                    debt.what.clone(),
                    debt.is_settled,
                );
                *self.debts.entry(name).or_default() += 1;
                if debt.kind == DebtKind::MaybeStopped {
                    self.keep_order();
                }
            }
            // A resume follows a retry or a skip. After `undo` and `stop` it asks again.
            EventKind::Answered {
                place, name, answer, ..
            } if name == WHAT_NOW && [RETRY, SKIP].contains(&answer.as_str()) => {
                let mut failed = self.rows.iter().rev().filter(|row| row.path == place.path);
                let is_kept = failed.next().is_some_and(
                    |row| matches!(&row.what, What::Command(it) if it.is_kept && !it.acts && it.is_success()),
                );
                let decided = Answered {
                    at_ms: at,
                    path: place.path.as_str().to_owned(),
                    name: name.clone(),
                    text: String::new(),
                    node: place.node.as_ref().map(ToString::to_string),
                    is_manual_step: false,
                    // A yes is never forgotten, and neither is the failed value that it belongs to.
                    answer: if is_kept && answer == RETRY { "yes" } else { answer }.to_owned(),
                    why: None,
                };
                self.add(order, at, place.path.as_str(), What::Answer(decided));
            }
            EventKind::RunEnded { exit_code, .. } => self.exit_code = Some(*exit_code),
            _ => {}
        }
    }

    /// Makes the end of a body final, so that a resume replays its failure.
    fn close_failed(&mut self, body: &StepPath) {
        let mut rows = self.rows.iter_mut();
        if let Some(end) = rows.rfind(|row| row.what == What::BodyEnded(false) && row.path == *body) {
            Arc::make_mut(end).what = What::BodyEnded(true);
        }
    }

    /// Takes in that the runbook itself has found out that an act was done.
    fn take_caught(&mut self, place: &StepPlace<WrittenSpan>) {
        if let Some(command) = self.last_command(place, Command::is_open) {
            command.fate = Fate::Settled;
            command.is_well = Some(true);
        }
    }

    /// Takes in how the runbook judged the last act of a step.
    fn take_judgement(&mut self, place: &StepPlace<WrittenSpan>, is_well: bool) {
        if let Some(command) = self.last_command(place, |command| command.acts) {
            command.is_well = Some(is_well);
        }
    }

    /// The last command of a step that is such a one.
    fn last_command(
        &mut self,
        place: &StepPlace<WrittenSpan>,
        is_it: impl Fn(&Command) -> bool,
    ) -> Option<&mut Command> {
        let node = place.node.as_ref().map(NodeName::as_str);
        let is_it = |command: &Command| command.node.as_deref() == node && is_it(command);
        let last = self.rows.iter_mut().rev().find(|row| {
            row.path == place.path && matches!(&row.what, What::Command(command) if is_it(command))
        });
        match &mut Arc::make_mut(last?).what {
            What::Command(command) => Some(command),
            _ => None,
        }
    }

    fn take_sent(&mut self, order: usize, sent: &Sent) {
        if let Some(node) = &sent.node {
            self.aftermath.away.take_change(&node.as_str().into());
        }
        let command = Command {
            node: sent.node.clone(),
            command: sent.command.clone(),
            acts: true,
            is_kept: sent.is_kept,
            fate: Fate::Unsettled,
            may_run_until: sent.left_at.saturating_add(sent.limit_ms.div_ceil(1000)),
            limit: Duration::from_millis(sent.limit_ms),
            is_well: None,
            is_skipped: false,
        };
        self.add(order, sent.at_ms, &sent.path, What::Command(command));
    }

    fn take_reply(&mut self, order: usize, replied: &Replied) {
        let path = replied.path.as_str();
        let mut command = Command {
            node: replied.node.clone(),
            command: replied.command.clone(),
            acts: replied.acts,
            is_kept: replied.is_kept,
            fate: Fate::Replied(replied.reply.clone()),
            may_run_until: 0,
            limit: Duration::ZERO,
            is_well: None,
            is_skipped: false,
        };
        command.is_kept |= path.ends_with(BEFORE_THE_WORK) && command.is_success();
        if replied.acts {
            // The intent was only ever the beginning of this.
            let sent = self.rows.iter().rposition(|row| {
                row.path.as_str() == path
                    && matches!(&row.what, What::Command(sent) if sent.acts
                        && sent.fate == Fate::Unsettled
                        && sent.node == command.node
                        && sent.command == command.command)
            });
            let sent = sent.map(|sent| self.rows.remove(sent));
            if let Some(What::Command(sent)) = sent.as_ref().map(|sent| &sent.what) {
                (command.may_run_until, command.limit) = (sent.may_run_until, sent.limit);
            }
        }
        self.add(order, replied.at_ms, path, What::Command(command));
    }

    fn take_settled(&mut self, settled: &Settled) {
        let path = StepPath::read(&settled.path);
        // The command may have been written before a part of it counted as a secret.
        let start = settled.command.split_once(MASK).map(|(start, _)| start);
        let is_same = |row: &Row, sent: &str| {
            // A secret may have changed between the two entries.
            let shape = self
                .masked
                .get(&row.order)
                .and_then(|it| it.shape.as_deref())
                .unwrap_or(sent);
            sent == settled.command
                || (shape.contains(MASK) && fits(shape, &settled.command))
                || (!sent.contains(MASK) && start.is_some_and(|it| sent.starts_with(it)))
        };
        let is_it = |row: &Arc<Row>| {
            row.path == path
                && matches!(&row.what, What::Command(command) if command.is_open()
                    && command.node == settled.node
                    && is_same(row, &command.command))
        };
        if !settled.is_done {
            for row in self.rows.extract_if(.., |row| is_it(row)) {
                self.aftermath.attempts.forget(&row);
            }
            return;
        }
        for row in self.rows.iter_mut().filter(|row| is_it(row)) {
            if let What::Command(command) = &mut Arc::make_mut(row).what {
                command.fate = Fate::Settled;
                command.is_well = Some(true);
            }
        }
    }

    fn take_mark(&mut self, marked: &Marked) {
        if let (WHOLE_HOST, Some(node)) = (marked.path.as_str(), &marked.node) {
            return self.leave_out(node);
        }
        let mark = Mark {
            path: StepPath::read(&marked.path),
            node: marked.node.clone(),
        };
        for row in self.rows.iter_mut().filter(|row| row.path.is_in(&mark.path)) {
            if !marked.is_done && row.node() == mark.node.as_ref() {
                self.aftermath.attempts.forget(row);
            }
            match &mut Arc::make_mut(row).what {
                What::Command(command) if command.acts && command.node == mark.node => {
                    command.fate = Fate::Settled;
                    command.is_well = Some(true);
                    command.is_skipped = !marked.is_done;
                }
                What::Answer(answered) if answered.node == mark.node => {
                    "yes".clone_into(&mut answered.answer)
                }
                _ => {}
            }
        }
        self.marks.push(mark);
    }

    /// Forgets what is to be measured, asked and tried anew.
    pub(super) fn forget_what_nothing_followed(&mut self) {
        let bodies_of = |is_it: fn(&What) -> bool| -> HashSet<StepPath> {
            let rows = self.rows.iter().filter(|row| is_it(&row.what));
            rows.flat_map(|row| row.bodies.iter().cloned()).collect()
        };
        let cleaned = bodies_of(|what| matches!(what, What::CleaningUp { .. }));
        let mut later = Later::new(cleaned, bodies_of(What::is_change));
        let (mut kept, mut failed) = (Vec::with_capacity(self.rows.len()), Vec::new());
        self.is_pruned = true;
        for mut row in std::mem::take(&mut self.rows).into_iter().rev() {
            if !later.keeps(&row) {
                self.aftermath.attempts.note_answer(&row, &failed);
                failed.extend(row.may_have_changed().then(|| row.path.clone()));
                // Without a change that is forgotten now, other rows may be forgotten next time.
                self.is_pruned &= !row.what.is_change();
                self.aftermath.attempts.forget(&row);
                continue;
            }
            let is_open = matches!(&row.what, What::Command(command) if command.is_open());
            let is_anew = is_open && !later.is_history(&row);
            later.note(&row);
            if is_anew && let What::Command(command) = &mut Arc::make_mut(&mut row).what {
                command.fate = Fate::Unsettled;
            }
            kept.push(row);
        }
        kept.reverse();
        self.rows = kept;
        self.over = later.for_good;
    }

    /// Up to which place in the journal the same is known of this run as of another one.
    pub(crate) fn shared_with(&self, other: &RunHistory) -> usize {
        if self.marks != other.marks {
            return 0;
        }
        let shared = self.rows.iter().zip(&other.rows);
        let shared = shared
            .take_while(|(row, other)| Arc::ptr_eq(row, other) || row.is_same(other))
            .count();
        let next = [self.rows.get(shared), other.rows.get(shared)];
        let next = next.into_iter().flatten().map(|row| row.order);
        next.min().unwrap_or(usize::MAX)
    }

    /// The exit code, where the run, or its last resume, has come to an end.
    pub fn exit_code(&self) -> Option<u8> {
        self.exit_code
    }

    /// Whether there is nothing more to forget.
    pub(super) fn is_pruned(&self) -> bool {
        self.is_pruned
    }

    /// Whether nothing is known.
    pub fn is_empty(&self) -> bool {
        self.rows.is_empty() && self.last_at == 0 && self.marks.is_empty() && self.told.is_empty()
    }

    /// Time since the run began until the last of what is known: there the run stands.
    pub fn length(&self) -> Duration {
        Duration::from_millis(self.rows.iter().map(|row| row.at).max().unwrap_or_default())
    }

    /// How many acts were done.
    pub fn done_count(&self) -> usize {
        let is_done = |row: &&Arc<Row>| matches!(&row.what, What::Command(command) if command.acts && !command.is_skipped && command.is_success());
        self.rows.iter().filter(is_done).count()
    }

    /// All that is known, in the order in which it came.
    pub(super) fn rows(&self) -> &[Arc<Row>] {
        &self.rows
    }

    /// Whether it is written that a body has ended well.
    pub fn has_ended_well(&self, body: &StepPath) -> bool {
        self.ended_well.contains(body)
    }

    /// How often it is written that there was this debt.
    pub(super) fn count_debt(&self, debt: &DebtName) -> usize {
        self.debts.get(debt).copied().unwrap_or_default()
    }

    /// How many notes and the like are written down of this step.
    pub(crate) fn count_told(&self, teller: &TellerName) -> usize {
        self.told.get(teller).copied().unwrap_or_default()
    }

    /// Whether a step was finished by hand.
    pub(super) fn is_finished(&self, path: &StepPath, node: Option<&str>) -> bool {
        let mut marks = self.marks.iter();
        marks.any(|mark| path.is_in(&mark.path) && mark.node.as_deref() == node)
            && !StepPath::is_repair(path.as_str())
    }
}
