use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use super::connection_options::open_runtime;
use super::elsewhere::leave_word;
use super::load::{Implied, Texts, load_script};
use super::locking::RunLock;
use super::options::{Chosen, InventoryChoice, choose_inventory};
use super::other_names::add_other_names;
use super::read::read_runbook;
use super::real_run::RealRun;
use super::signals::listen;
use super::simulated_run::{SimulatedRun, ThinkingPerson};
use super::{ProjectError, Setting, read};
use crate::check::{Program, Reading, read_scripts};
use crate::diagnostic::{Problem, Problems, SourceMap, Span, Style, render_json, render_problem};
use crate::expand::{ExpandError, Expansion, expand_plan};
use crate::inventory::Inventory;
use crate::journal::{Entry, Event, Record, Recorder, RunFailure, WithOverridden};
use crate::lock::HolderKind;
use crate::plan::{Plan, PlanError, build_plan};
use crate::report::RunError;
use crate::run::{Ending, JournalOptions, RunOptions, run_journaled, run_plan};
use crate::simulator::{Shape, SimulatedCluster};
use crate::syntax::{format_page, format_script, is_page, parse_page, parse_script, split_comment};
use crate::transport::{
    Answer, Answers, InTurn, Io, Person, Question, SshTransport, SteadyClock, SystemClock, Terminal,
    TerminalPerson,
};
use crate::value::Type;

/// Most problems that are drawn at once.
const MOST_DRAWN: usize = 30;

/// A cluster, a script for it, and the texts of both.
pub struct Project {
    sources: SourceMap,
    pub(super) inventory: Arc<Inventory>,
    file: Option<PathBuf>,
    shape: Option<Shape>,
    program: Option<Arc<Program>>,
    /// What is read in place of files.
    pub(super) texts: Texts,
    pub(super) reading: Reading,
    /// Where the text of the last script begins.
    main: u32,
}

impl Project {
    /// Opens a project without a script.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory cannot be found, read or understood.
    pub fn new(choice: &InventoryChoice) -> Result<Project, ProjectError> {
        let Chosen {
            inventory,
            file,
            shape,
        } = choose_inventory(choice)?;
        Ok(Project::on(Arc::new(inventory), file, shape))
    }

    /// A project without a script on a cluster that was read before.
    pub(super) fn on(inventory: Arc<Inventory>, file: Option<PathBuf>, shape: Option<Shape>) -> Project {
        Project {
            sources: SourceMap::default(),
            inventory,
            file,
            shape,
            program: None,
            texts: Texts::default(),
            reading: Reading::default(),
            main: 0,
        }
    }

    /// Opens a project with the script of a file, `-` for standard input; also what is wrong with it.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory or the script cannot be found or read.
    pub fn open(path: &Path, choice: &InventoryChoice) -> Result<(Project, Problems), ProjectError> {
        let (name, text) = read_runbook(path)?;
        let mut project = Project::for_script(path, choice)?;
        let problems = project.check_named(path, &name, &text)?;
        Ok((project, problems))
    }

    /// Opens a project with a script whose text was kept, the first of `texts`; the others stand for
    /// modules whose files are not there any more. Also what is wrong with it.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory cannot be found or read.
    pub fn open_journaled(
        texts: &[(String, String)],
        path: &Path,
        choice: &InventoryChoice,
    ) -> Result<(Project, Problems), ProjectError> {
        let mut project = Project::new(choice)?;
        let Some((name, text)) = texts.first() else {
            return Err(ProjectError::Given("no text of the runbook was kept".to_owned()));
        };
        project.texts.journaled = texts.to_vec();
        project.texts.resumed = texts.to_vec();
        let problems = project.check_named(path, name, text)?;
        Ok((project, problems))
    }

    /// The built-in simulated cluster, without a script.
    pub fn simulated() -> Project {
        Project::new(&InventoryChoice::Simulated(None)).expect("the built-in cluster needs no file")
    }

    /// Reads and checks the script of a file; `-` is standard input.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when it cannot be read.
    pub fn check_file(&mut self, path: &Path) -> Result<Problems, ProjectError> {
        let (name, text) = read_runbook(path)?;
        self.check_named(path, &name, &text)
    }

    pub(super) fn check_named(
        &mut self,
        path: &Path,
        name: &str,
        text: &str,
    ) -> Result<Problems, ProjectError> {
        let implied = self.implied_modules()?;
        let folder = path.parent().unwrap_or(Path::new(""));
        Ok(self.check(name, text, folder, &implied))
    }

    /// Checks a text as if it were a file called `name`.
    pub fn check_text(&mut self, name: &str, text: &str) -> Problems {
        // Without its module, the script's own findings still say what is missing.
        let implied = self.implied_modules().unwrap_or_default();
        // Its modules stand beside the file of that name.
        let folder = Path::new(name).parent().unwrap_or(Path::new(""));
        self.check(name, text, folder, &implied)
    }

    fn check(&mut self, name: &str, text: &str, folder: &Path, implied: &[Implied]) -> Problems {
        let mut problems = Problems::new();
        self.main = self.sources.end();
        let loaded = load_script(
            name,
            text,
            folder,
            implied,
            &mut self.texts,
            &mut self.sources,
            &mut problems,
        );
        add_other_names(&mut self.inventory, &loaded.modules);
        let is_readable = !problems.has_errors();
        // What was left out because it cannot be read would be left out of a run, too.
        self.reading = read_scripts(&loaded.modules, &loaded.script, &self.inventory, &mut problems);
        let is_sound = is_readable && self.reading.is_sound();
        if !is_readable {
            // A block or script whose only statement cannot be read is not called empty on top.
            problems.retain(|problem| {
                !matches!(
                    problem.code().as_str(),
                    "check::empty_block" | "check::empty_script"
                )
            });
        }
        problems.sort();
        self.program = is_sound.then(|| Arc::clone(self.reading.names()));
        problems
    }

    /// The cluster's inventory.
    pub fn inventory(&self) -> &Arc<Inventory> {
        &self.inventory
    }

    /// Where the inventory comes from, for people.
    pub fn inventory_name(&self) -> String {
        match &self.file {
            Some(path) => path.display().to_string(),
            None => "the simulated cluster".to_owned(),
        }
    }

    /// The file of the inventory, when it has one.
    pub fn inventory_file(&self) -> Option<&Path> {
        self.file.as_deref()
    }

    /// The simulated cluster's shape, when it is that one.
    pub fn shape(&self) -> Option<&Shape> {
        self.shape.as_ref()
    }

    /// Whether the cluster is the simulated one.
    pub fn is_simulated(&self) -> bool {
        self.shape.is_some()
    }

    /// Gives the texts the names that they have in the journal of a run.
    pub(super) fn rename_texts<'n>(&mut self, names: impl IntoIterator<Item = &'n str>) {
        self.sources.rename(names);
    }

    /// All texts so far.
    pub fn sources(&self) -> &SourceMap {
        &self.sources
    }

    /// The text of the last script.
    pub fn main_text(&self) -> &str {
        self.sources.whole(self.main).map_or("", |(text, _)| text)
    }

    /// The checked program of the last script, unless it does not check.
    pub fn program(&self) -> Option<&Arc<Program>> {
        self.program.as_ref()
    }

    /// Draws problems without colours.
    pub fn render_plain(&self, problems: &Problems) -> String {
        self.render(problems, Style::Plain)
    }

    /// Draws problems, the first of very many.
    pub fn render(&self, problems: &Problems, style: Style) -> String {
        draw_problems(problems, &self.sources, style)
    }

    /// Problems as a JSON array.
    pub fn render_json(&self, problems: &Problems) -> serde_json::Value {
        render_json(problems, &self.sources)
    }

    /// Draws what went wrong in a run, with the place in the script.
    pub fn render_failure(&self, failure: &RunFailure, style: Style) -> String {
        // Of a block, its first line says enough.
        let text = self.sources.text(failure.at);
        let first = text
            .find('\n')
            .map_or(failure.at.end, |length| failure.at.start + length as u32);
        let at = Span::new(failure.at.start, first);
        let failure = RunFailure {
            at,
            ..failure.clone()
        };
        let problem = Problem::new(RunError::from(&failure));
        render_problem(&problem, &self.sources, style)
    }

    /// Draws why a script cannot be laid out as a plan.
    pub fn render_plan_error(&self, error: PlanError, style: Style) -> String {
        self.render_finding(error, style)
    }

    /// Checks the commands that are given as parameters as those of the script are.
    pub fn check_given(&mut self, given: &BTreeMap<String, String>) -> Problems {
        let mut problems = Problems::new();
        let Some(program) = &self.program else {
            return problems;
        };
        for parameter in &program.parameters {
            if let Some(text) = given.get(&parameter.name)
                && parameter.kind == Type::Command
            {
                let base = self
                    .sources
                    .add(format!("--set {}", parameter.name), text.as_str());
                let findings = program.check_given_command(&parameter.name, text, base, &self.inventory);
                findings.into_iter().for_each(|finding| problems.push(finding));
            }
        }
        problems
    }

    /// Lays the program out as a plan; `given` are the values of `--set`.
    ///
    /// # Errors
    ///
    /// [`PlanError`] when a parameter is missing, unknown or wrong.
    ///
    /// # Panics
    ///
    /// When the script does not check; see [`Project::program`].
    pub fn plan(&self, given: &BTreeMap<String, String>) -> Result<Plan, PlanError> {
        let program = self
            .program
            .clone()
            .expect("only a script that checks is laid out");
        let mut plan = build_plan(program, self.inventory.clone(), given)?;
        plan.is_folder = |path| Path::new(path).is_dir();
        Ok(plan)
    }

    /// Writes a plan as a plain POSIX shell script; its head says what the runbook says of itself.
    ///
    /// # Errors
    ///
    /// [`ExpandError`] for what cannot be said in one.
    pub fn expand(&self, plan: &Plan, expansion: Expansion) -> Result<String, ExpandError> {
        let about = split_comment(self.main_text()).0;
        expand_plan(plan, &self.sources, &Expansion { about, ..expansion })
    }

    /// Draws a single finding, with the place in the script.
    pub fn render_finding(
        &self,
        finding: impl miette::Diagnostic + Send + Sync + 'static,
        style: Style,
    ) -> String {
        let problem = Problem::new(finding);
        render_problem(&problem, &self.sources, style)
    }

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
        let person = InTurn::new(
            setting.answers.clone(),
            TerminalPerson {
                terminal: setting.terminal.clone(),
                cluster: self.inventory.name.clone(),
                notifier: setting.notifier.clone(),
                listener: setting.question_listener.clone(),
                resumes: setting.journaled.is_some(),
            },
        );
        match &self.shape {
            Some(shape) => {
                let mut recorder = WithOverridden::new(Box::new(recorder), setting.overridden.clone());
                let cluster = SimulatedCluster::new(shape.clone());
                let runtime = Rc::new(open_runtime()?);
                let mut signals = listen(&runtime)?;
                let person = ThinkingPerson {
                    inner: person,
                    runtime: Rc::clone(&runtime),
                    terminal: setting.terminal.clone(),
                };
                let run = SimulatedRun {
                    cluster: &cluster,
                    runtime: &runtime,
                    signals: &mut signals,
                    terminal: &setting.terminal,
                    session_state: None,
                };
                let ending = run.carry_out(plan, options, Box::new(person), &mut recorder);
                // A thread that still waits for a line of standard input must not hold the end up.
                if let Some(runtime) = Rc::into_inner(runtime) {
                    runtime.shutdown_background();
                }
                setting.passed_over.replace(cluster.passed_over());
                Ok(ending)
            }
            None => self.run_for_real(plan, options, &person, setting, recorder),
        }
    }

    /// Draws a problem that belongs to no script.
    pub fn render_error(error: ProjectError, style: Style) -> String {
        let problem = Problem::new(error);
        render_problem(&problem, &SourceMap::default(), style)
    }

    /// Reads and formats a text; `Err` holds the drawn problems when it does not read.
    ///
    /// # Errors
    ///
    /// What is wrong with the text, drawn.
    pub fn format_text(name: &str, text: &str, style: Style) -> Result<String, String> {
        let (mut sources, mut problems) = (SourceMap::default(), Problems::new());
        let base = sources.add(name, text);
        let script = match is_page(name) {
            true => parse_page(text, base, &mut problems),
            false => parse_script(text, base, &mut problems),
        };
        if problems.has_errors() {
            problems.sort();
            return Err(draw_problems(&problems, &sources, style));
        }
        if is_page(name) {
            return Ok(format_page(text));
        }
        let formatted = format_script(text, base, &script);
        // A layout is blanks alone; whatever else it would do is not done.
        let mut problems = Problems::new();
        if parse_script(&formatted, base, &mut problems) != script || problems.has_errors() {
            return Err(format!(
                "{name}: laid out, it would no longer say the same; it is left as it is (a defect of quorate)\n"
            ));
        }
        Ok(formatted)
    }

    /// Writes a text to a file, which keeps its mode.
    ///
    /// # Errors
    ///
    /// [`ProjectError::NotWritten`] when the system does not let it.
    pub fn write_text(path: &Path, text: &str) -> Result<(), ProjectError> {
        std::fs::write(path, text).map_err(|error| ProjectError::NotWritten {
            path: path.display().to_string(),
            why: read::describe_failure(&error),
        })
    }

    /// Carries a plan out on real hosts; what is done is written down, if `setting` says where.
    fn run_for_real(
        &self,
        plan: &Plan,
        options: &RunOptions,
        person: &InTurn,
        setting: &Setting,
        recorder: &mut dyn Recorder,
    ) -> Result<Ending, ProjectError> {
        let runtime = open_runtime()?;
        let mut signals = listen(&runtime)?;
        let terminal = &setting.terminal;
        let inventory = &plan.inventory;
        let ssh = setting
            .connection
            .over(&inventory.ssh, terminal, setting.tee(plan));
        let (transport, clock) = (SshTransport::new(inventory.clone(), ssh), SystemClock::new());
        let steady = SteadyClock::new();
        let lock = setting
            .lock
            .open(HolderKind::Run, plan, options, &transport, &steady)?;
        let run = RealRun {
            runtime: &runtime,
            signals: &mut signals,
            transport: &transport,
            clock: &clock,
            person,
            terminal,
            lock: lock.as_ref(),
            has_begun: setting.has_begun(),
        };
        let note = |event: &Event| self.keep(setting, event);
        let ended = run.carry_out(plan, options, recorder, note, async |io, options, recorder| {
            self.walk(plan, io, options, setting, lock.as_ref(), recorder)
                .await
        });
        if let (Ok(ending), Some(run)) = (&ended, &setting.lock.former_run)
            && ending.exit_code == 0
        {
            runtime.block_on(leave_word(&transport, inventory, run));
        }
        runtime.block_on(transport.close());
        // A thread that still waits for a line of standard input must not hold the end up.
        runtime.shutdown_background();
        ended
    }

    fn keep(&self, setting: &Setting, event: &Event) {
        if let Some(journal) = &setting.journaled {
            let entry = Entry::Happened(Record::of(event, &self.sources));
            journal.borrow_mut().push(&entry);
        }
    }

    async fn walk(
        &self,
        plan: &Plan,
        io: Io<'_>,
        options: &RunOptions,
        setting: &Setting,
        lock: Option<&RunLock<'_>>,
        recorder: &mut dyn Recorder,
    ) -> Result<Ending, ProjectError> {
        let Some(journal) = &setting.journaled else {
            let mut recorder = WithOverridden::new(Box::new(recorder), setting.overridden.clone());
            return Ok(run_plan(plan, io, options, &mut recorder).await);
        };
        let journal_options = JournalOptions {
            journal: &**journal,
            sources: &self.sources,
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
        let went = run_journaled(plan, io, options, journal_options, recorder).await?;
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
    runtime.shutdown_background();
    Ok(answer == Answer::Yes)
}

/// Draws problems, a blank line between two; of very many only the first, which explain most of the others.
fn draw_problems(problems: &Problems, sources: &SourceMap, style: Style) -> String {
    let drawn: Vec<String> = problems
        .iter()
        .take(MOST_DRAWN)
        .map(|problem| render_problem(problem, sources, style))
        .collect();
    let mut text = drawn.join("\n");
    if problems.len() > MOST_DRAWN {
        let left = problems.len() - MOST_DRAWN;
        text.push_str(&format!("\n… and {left} more findings; fix these first\n"));
    }
    text
}
