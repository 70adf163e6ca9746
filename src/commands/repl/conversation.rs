use std::path::PathBuf;
use std::rc::Rc;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use console::Term;

use super::changes::compare_status;
use super::editor::{Knowledge, LineEditor, Read};
use super::keyboard::Keyboard;
use super::person::PromptPerson;
use super::prompt::{StateRow, write_prompt};
use super::session::{Done, Session, SessionEvent, SessionOptions};
use super::shell_line::Destination;
use super::speech::say;
use super::statement_screen::StatementScreen;
use super::words::runbook_of;
use crate::diagnostic::Style;
use crate::diagnostic::text::write_count;
use crate::driver::{ConnectionOptions, JournaledRun, LockOptions, output_folder};
use crate::inventory::NodeSet;
use crate::project::{Project, ProjectError};
use crate::report::{Paint, neutralise_text};
use crate::run::{ClusterStatus, Override, WatchedGuard};
use crate::transport::{Screen, Terminal};
use crate::value::Value;

/// How often the cluster is looked at, unless told.
const POLL: Duration = Duration::from_secs(30);

/// Most nodes of a simulated cluster that is looked at before the prompt rather than after it.
const MOST_AT_ONCE: usize = 100;

/// A look is taken only so seldom that it takes up a tenth of the time at most.
const REST: u32 = 10;

/// How a person wants to be spoken to.
#[derive(Debug, Clone)]
pub struct PromptOptions {
    /// With colours.
    pub is_coloured: bool,
    /// Whether what goes on is drawn below what has happened.
    pub is_live: bool,
    /// Nothing is asked before it is done, and `confirm` is answered with yes.
    pub says_yes: bool,
    /// How real hosts are reached.
    pub connection: ConnectionOptions,
    /// What is said of the maintenance lock.
    pub lock: LockOptions,
    /// Where the history of lines is kept.
    pub history: Option<PathBuf>,
    /// What names the same cluster on another command line.
    pub cluster: Vec<String>,
    /// The same, and how it is reached.
    pub again: Vec<String>,
}

/// A refusal, and what had been measured for it.
pub(super) struct Refusal {
    pub line: String,
    pub message: String,
    pub help: Option<String>,
    pub measured: Vec<(String, Value)>,
    /// Whether a guard refused it, or the checker, which an override is for.
    pub is_guarded: bool,
}

/// A conversation with one person about one cluster.
pub(super) struct Conversation {
    pub session: Session,
    pub keyboard: Rc<Keyboard>,
    /// What the keyboard's editor knows.
    knowledge: Arc<Mutex<Knowledge>>,
    pub person: PromptPerson,
    pub screen: Rc<StatementScreen>,
    pub manner: PromptOptions,
    pub paint: Paint,
    /// Where all that happens is kept, of a real cluster.
    pub journaled: Option<JournaledRun>,
    /// What was seen last, and when.
    pub seen: Option<(ClusterStatus, Duration)>,
    /// What was seen when somebody last asked what has changed.
    pub looked: Option<ClusterStatus>,
    /// Only these nodes are acted on.
    pub limit: Option<NodeSet>,
    /// The nodes that the limit excludes by name.
    pub excluded: NodeSet,
    /// These nodes are not.
    pub dropped: NodeSet,
    /// What the next statement may do all the same.
    pub overrides: Vec<Override>,
    /// Whether each change is asked for.
    pub confirms: bool,
    pub poll: Option<Duration>,
    pub watched: Vec<WatchedGuard>,
    pub refusal: Option<Refusal>,
    /// The nodes that were named last.
    pub destination: Option<Destination>,
    /// The nodes that the last statement would change.
    pub acted_on: NodeSet,
    /// All nodes that the last statement would change, where the limit leaves out every one.
    pub all_left_out: Option<NodeSet>,
    /// Whether the report of the last preview has already printed the refusal that ended it.
    pub is_refusal_shown: bool,
    /// What was done, in order.
    pub done: Vec<Done>,
    /// Whether the line that `:save` takes for the source of `$_` has indeed given it.
    pub is_last_repeatable: bool,
    /// The indentation of the last statement, if it was rejected.
    pub rejected_at: Option<usize>,
    pub is_over: bool,
}

/// Talks with the person at the terminal until they leave; the exit code is that of what is left behind: 0.
///
/// # Errors
///
/// [`ProjectError`] when the session cannot be opened, or what happens cannot be kept.
pub fn converse(project: Project, manner: PromptOptions) -> Result<(), ProjectError> {
    let journaled = match project.is_simulated() {
        true => None,
        false => Some(project.begin_session()?),
    };
    let screen = Rc::new(StatementScreen::default());
    let terminal = Terminal::new(Some(Rc::clone(&screen) as Rc<dyn Screen>));
    let options = SessionOptions {
        connection: manner.connection.clone(),
        terminal: terminal.clone(),
        listener: Some(screen.listener()),
        output_folder: journaled
            .as_ref()
            .map(|journaled| output_folder(&journaled.journal.borrow()))
            .transpose()?,
        lock: LockOptions {
            run: journaled.as_ref().map(JournaledRun::name),
            ..manner.lock.clone()
        },
    };
    let session = Session::open(project, options)?;
    let paint = Paint {
        coloured: manner.is_coloured,
    };
    let knowledge = Arc::new(Mutex::new(Knowledge {
        vocabulary: session.vocabulary(),
        background: session.background().clone(),
        state: StateRow::new(&session.inventory().name, !session.is_real(), paint),
        suggestion: None,
    }));
    let editor = LineEditor::open(manner.is_coloured, manner.history.clone(), Arc::clone(&knowledge));
    let keyboard = Rc::new(Keyboard::start(editor.map_err(ProjectError::Given)?));
    let person = PromptPerson {
        keyboard: Rc::clone(&keyboard),
        terminal,
        cluster: session.inventory().name.clone(),
        shells: session.shells().clone(),
        decided: Rc::default(),
        has_skipped: Rc::default(),
    };
    let conversation = Conversation {
        paint,
        confirms: !manner.says_yes,
        session,
        keyboard,
        knowledge,
        person,
        screen,
        manner,
        journaled,
        seen: None,
        looked: None,
        limit: None,
        excluded: NodeSet::default(),
        dropped: NodeSet::default(),
        overrides: Vec::new(),
        poll: Some(POLL),
        watched: Vec::new(),
        refusal: None,
        destination: None,
        acted_on: NodeSet::default(),
        all_left_out: None,
        is_refusal_shown: false,
        done: Vec::new(),
        is_last_repeatable: false,
        rejected_at: None,
        is_over: false,
    };
    conversation.hold();
    Ok(())
}

pub(super) fn indentation(text: &str) -> usize {
    let blanks = text.chars().take_while(|it| [' ', '\t'].contains(it));
    blanks.map(|it| if it == ' ' { 1 } else { 8 }).sum()
}

impl Conversation {
    fn hold(mut self) {
        self.greet();
        if self.is_quick() {
            let _ = self.look();
        }
        while !self.is_over {
            // A passphrase that a look wants is asked for with the next statement.
            self.person.terminal.set_typing(true);
            let line = self.next_line();
            self.person.terminal.set_typing(false);
            let Some(line) = line else { break };
            self.answer(&line);
            self.tell_editor();
            if self.session.is_ending() {
                break;
            }
        }
        if self.session.is_ending() {
            self.keyboard.restore();
        }
        self.take_leave();
        if let Some(Err(error)) = self.journaled.take().map(JournaledRun::close) {
            say!("{error}");
        }
        self.session.close();
    }

    fn greet(&self) {
        let inventory = self.session.inventory();
        let name = neutralise_text(&inventory.name);
        let nodes = write_count(inventory.nodes().count(), "node");
        match self.session.is_real() {
            true => say!(
                "cluster {name}: {nodes}, from {}",
                self.session.project().inventory_name()
            ),
            false => say!("cluster {name}: {nodes}, SIMULATED; no real node is touched"),
        }
        if self.session.is_real() {
            say!("{}", self.session.describe_guarded());
        }
        if !self.confirms {
            say!("changes will be made without confirmation (--yes)");
            self.note("changes will be made without confirmation (--yes)");
        }
        say!("{}", self.paint.faint("`:help` lists the commands; Ctrl-D quits"));
    }

    /// Waits for the next line, and looks at the cluster meanwhile; none when the person has left.
    fn next_line(&mut self) -> Option<String> {
        let name = self.session.inventory().name.clone();
        let is_simulated = !self.session.is_real();
        self.show_state();
        let columns = usize::from(Term::stdout().size().1);
        let height = self.known().state.height(columns);
        let rows = match self.keyboard.can_redraw() {
            true => "\n".repeat(height),
            false => {
                say!("{}", self.known().state.draw(columns, height));
                String::new()
            }
        };
        self.keyboard.want_line(rows + &write_prompt(&name, is_simulated));
        // After a statement a real cluster is looked at at once; a simulated one was.
        let is_fresh = self.seen.is_some() && self.is_quick();
        let mut pause = self.poll.map(|poll| if is_fresh { poll } else { Duration::ZERO });
        loop {
            let keyboard = Rc::clone(&self.keyboard);
            let began = self.session.now();
            let came = self.session.wait(&mut keyboard.typed(), pause, &self.watched);
            match came {
                SessionEvent::Typed(Read::Line(line)) => return Some(line),
                SessionEvent::Typed(Read::Interrupted) => return Some(String::new()),
                SessionEvent::Typed(Read::End) | SessionEvent::Ended => return None,
                SessionEvent::Seen(status) => {
                    let took = self
                        .session
                        .now()
                        .saturating_sub(began + pause.unwrap_or_default());
                    self.take_in(status);
                    let rest = if is_simulated { Duration::ZERO } else { took * REST };
                    pause = self.poll.map(|poll| poll.max(rest));
                }
            }
        }
    }

    /// Whether a look costs no time that anybody would notice: at a small simulated cluster.
    pub fn is_quick(&self) -> bool {
        !self.session.is_real() && self.session.inventory().nodes().nth(MOST_AT_ONCE).is_none()
    }

    /// Looks at the cluster now; whether it was seen in time.
    pub fn look(&mut self) -> bool {
        let status = self.session.status(&self.watched);
        let is_seen = status.is_some();
        let now = self.session.now();
        self.seen = status.map(|status| (status, now)).or(self.seen.take());
        if self.looked.is_none() {
            self.looked = self.seen.as_ref().map(|(status, _)| status.clone());
        }
        is_seen
    }

    /// Takes in what was seen while somebody types; what has become worse is told above the line.
    fn take_in(&mut self, status: Option<ClusterStatus>) {
        let Some(status) = status else { return };
        let watched: Vec<String> = self.watched.iter().map(|guard| guard.name.clone()).collect();
        let before = self.seen.as_ref().map(|(before, _)| before);
        let news = before.map_or(Vec::new(), |before| compare_status(before, &status, &watched));
        self.looked.get_or_insert_with(|| status.clone());
        self.seen = Some((status, self.session.now()));
        self.show_state();
        for news in news {
            let text = neutralise_text(&news.text);
            let text = match news.is_bad {
                true => self.paint.bad(&format!("! {text}")),
                false => self.paint.good(&format!("✓ {text}")),
            };
            self.keyboard.print_above(&format!("{text}\n"));
        }
        self.keyboard.redraw();
    }

    /// Shows above the line what was seen last.
    fn show_state(&self) {
        let (name, is_simulated) = (&self.session.inventory().name, !self.session.is_real());
        if let Some((status, at)) = &self.seen {
            let age = self.session.now().saturating_sub(*at);
            self.known().state.show(name, is_simulated, status, age);
        }
    }

    /// What the keyboard's editor knows.
    pub fn known(&self) -> MutexGuard<'_, Knowledge> {
        self.knowledge.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Answers one line.
    fn answer(&mut self, line: &str) {
        let text = line.trim();
        if text.is_empty() {
            return;
        }
        self.remember(line);
        // One space only keeps a line out of the history.
        if self.rejected_at.is_some_and(|it| indentation(line) > it + 1) {
            return say!("not run: this line is indented below a statement that did not run");
        }
        // What is indented below `:plan` was not meant to run either.
        if !text.starts_with('#') {
            self.rejected_at = text.starts_with(":plan").then(|| indentation(line));
        }
        self.known().suggestion = None;
        let mut letters = text.chars();
        let first = letters.next();
        let rest = letters.as_str().trim();
        let word = text.split_whitespace().next().unwrap_or_default();
        match (first, runbook_of(text)) {
            (Some(':'), _) => self.command(rest),
            (Some('?'), _) => self.command(&format!("help {rest}")),
            (Some('!'), _) => self.command(&format!("! {rest}")),
            (_, Some(runbook)) => self.command(&format!("run {runbook}")),
            // What people type who have not heard of the colon.
            _ if ["help", "exit", "quit", "status"].contains(&text) => self.command(text),
            _ if ["help", "take-out", "put-back"].contains(&word)
                && !self.session.vocabulary().verbs().contains(&word) =>
            {
                self.command(text);
            }
            _ if ["yes", "no", "y", "n"].contains(&text)
                && self.session.vocabulary().explain(text).is_empty() =>
            {
                say!("there is no question to answer");
            }
            _ => self.statement(line),
        }
    }

    /// Keeps a line for later sessions, unless a secret stands in it.
    pub fn remember(&self, line: &str) {
        if !self.session.vocabulary().holds_secret(line) {
            self.keyboard.remember(line);
        }
    }

    /// Tells the keyboard's editor what there is now.
    fn tell_editor(&self) {
        let mut known = self.known();
        known.vocabulary = self.session.vocabulary();
        known.background = self.session.background().clone();
    }

    /// How problems are drawn.
    pub fn style(&self) -> Style {
        match self.manner.is_coloured {
            true => Style::Coloured,
            false => Style::Plain,
        }
    }

    /// Tells what this session leaves behind.
    pub fn take_leave(&self) {
        for line in self.left_behind() {
            say!("{line}");
        }
        if let Some(journaled) = &self.journaled {
            say!("full record: quorate show {}", journaled.name());
        }
    }

    /// What is not as it was found: services down, tokens held, undos not done, groups changed.
    pub fn left_behind(&self) -> Vec<String> {
        let session_state = self.session.session_state();
        let mut lines = Vec::new();
        let broken_off = self
            .done
            .iter()
            .filter(|one| one.is_runbook && one.outcome != Done::WELL);
        lines.extend(broken_off.map(|one| {
            let text = neutralise_text(one.text.trim());
            format!("  see the report of `{text}`, which {}", one.outcome)
        }));
        let unknown = self.done.iter().filter(|one| one.outcome == "unknown");
        lines.extend(unknown.map(|one| format!("  outcome unknown: {}", one.text.trim())));
        let stopped = session_state.stopped();
        lines.extend(stopped.iter().map(|one| {
            let state = if one.is_sure {
                "still stopped"
            } else {
                "may still be stopped"
            };
            format!("  {state}: {} on {}", one.name, one.node)
        }));
        for (service, node) in session_state.tokens() {
            let service = super::prompt::short_name(&service).to_owned();
            // What is stopped is away, of course.
            if stopped
                .iter()
                .any(|one| one.node == node && one.name.starts_with(&service))
            {
                continue;
            }
            lines.push(format!(
                "  counted as down until confirmed to be working: {service} on {node}"
            ));
        }
        for undo in session_state.undos_left() {
            lines.push(format!("  undo step that has not run: {undo}"));
        }
        for (group, nodes) in session_state.groups() {
            lines.push(format!(
                "  group changed; update the inventory: {group} = \"{nodes}\""
            ));
        }
        if !lines.is_empty() {
            lines.insert(0, "this session leaves the following unfinished:".to_owned());
        }
        lines
    }
}
