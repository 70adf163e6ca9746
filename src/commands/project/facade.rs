use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::load::{Implied, Texts, load_script};
use super::one_run::declare_for_one_run;
use super::options::{Chosen, InventoryChoice, choose_inventory};
use super::other_names::complete_cluster;
use super::read::read_runbook;
use super::surroundings::Machine;
use super::unguarded::warn_of_misplaced_systems;
use super::{ProjectError, read};
use crate::check::{Program, Reading, read_scripts};
use crate::diagnostic::{Problem, Problems, SourceMap, Span, Style, render_json, render_problem};
use crate::inventory::{Inventory, NodeSet};
use crate::journal::RunFailure;
use crate::plan::{Plan, PlanError, build_plan};
use crate::report::RunError;
use crate::run::RunEnvironment;
use crate::simulator::Shape;
use crate::syntax::report_unread_blocks;
use crate::syntax::{format_page, format_script, is_page, parse_page, parse_script};
use crate::transport::ReadOnce;
use crate::value::{Type, Value};

/// Most problems that are drawn at once.
const MOST_DRAWN: usize = 30;

/// A cluster, a script for it, and the texts of both.
pub struct Project {
    sources: SourceMap,
    pub(crate) inventory: Arc<Inventory>,
    file: Option<PathBuf>,
    shape: Option<Shape>,
    program: Option<Arc<Program>>,
    /// What is read in place of files.
    pub(crate) texts: Texts,
    pub(crate) reading: Reading,
    /// Where the text of the last script begins.
    main: u32,
    /// Its name, and the folder of its modules.
    main_file: (String, PathBuf),
    /// The user's inventory, if an example cluster is simulated because the script does not fit that.
    pub(crate) unfit_inventory: Option<PathBuf>,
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
    pub(crate) fn on(inventory: Arc<Inventory>, file: Option<PathBuf>, shape: Option<Shape>) -> Project {
        Project {
            sources: SourceMap::default(),
            inventory,
            file,
            shape,
            program: None,
            texts: Texts::default(),
            reading: Reading::default(),
            main: 0,
            main_file: Default::default(),
            unfit_inventory: None,
        }
    }

    /// Opens a project with the script of a file, `-` for standard input; also what is wrong with it.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory or the script cannot be found or read.
    pub fn open(path: &Path, choice: &InventoryChoice) -> Result<(Project, Problems), ProjectError> {
        let script = read_runbook(path)?;
        let mut project = Project::for_text(path, Some(&script), choice)?;
        let problems = project.check_named(path, &script.0, &script.1)?;
        Ok((project, problems))
    }

    pub(crate) fn with_journaled(
        self,
        texts: &[(String, String)],
        path: &Path,
    ) -> Result<(Project, Problems), ProjectError> {
        let mut project = self;
        let Some((name, text)) = texts.first() else {
            return Err(ProjectError::Given(
                "the journal has no copy of the runbook".to_owned(),
            ));
        };
        project.texts.journaled = texts.to_vec();
        project.texts.resumed = texts.to_vec();
        let problems = project.check_named(path, name, text)?;
        Ok((project, problems))
    }

    /// Checks the first of the `texts` that an expanded script contains. The others win over the files of their names,
    /// because they are what was reviewed.
    pub(crate) fn with_embedded(
        mut self,
        texts: &[(String, String)],
    ) -> Result<(Project, Problems), ProjectError> {
        let Some((name, text)) = texts.first() else {
            return Err(ProjectError::Given("the script contains no runbook".to_owned()));
        };
        self.texts.is_embedded = true;
        self.texts.journaled = texts.to_vec();
        self.texts.edited = Vec::from_iter(texts.iter().map(|(name, text)| (name.into(), text.clone())));
        let problems = self.check_named(Path::new(name), name, text)?;
        Ok((self, problems))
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
    pub(crate) fn check_file(&mut self, path: &Path) -> Result<Problems, ProjectError> {
        let (name, text) = read_runbook(path)?;
        self.check_named(path, &name, &text)
    }

    pub(crate) fn check_named(
        &mut self,
        path: &Path,
        name: &str,
        text: &str,
    ) -> Result<Problems, ProjectError> {
        self.inventory.note_runbook(text);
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

    /// The same cluster, for a script that no journal is to hold.
    pub(crate) fn without_scripts(&self) -> Project {
        Project {
            sources: SourceMap::default(),
            inventory: self.inventory.clone(),
            file: self.file.clone(),
            shape: self.shape.clone(),
            program: None,
            texts: Texts::default(),
            reading: Reading::default(),
            main: 0,
            main_file: Default::default(),
            unfit_inventory: None,
        }
    }

    /// Completes the cluster before there is a script, so that a command line can name every group that a script can.
    pub(crate) fn load_cluster(&mut self) {
        // A system without a module is reported with the script.
        let implied = self.implied_modules().unwrap_or_default();
        let (mut sources, mut problems) = (SourceMap::default(), Problems::new());
        self.add_module_groups();
        let (folder, texts) = (Path::new(""), &mut Texts::default());
        let loaded = load_script("", "", folder, &implied, texts, &mut sources, &mut problems);
        complete_cluster(
            &mut self.inventory,
            &implied,
            (&loaded.modules, &loaded.script),
            &mut problems,
        );
    }

    fn check(&mut self, name: &str, text: &str, folder: &Path, implied: &[Implied]) -> Problems {
        let mut problems = Problems::new();
        (self.main, self.main_file) = (self.sources.end(), (name.to_owned(), folder.to_owned()));
        self.add_module_groups();
        let loaded = load_script(
            name,
            text,
            folder,
            implied,
            &mut self.texts,
            &mut self.sources,
            &mut problems,
        );
        let is_readable = !problems.has_errors();
        complete_cluster(
            &mut self.inventory,
            implied,
            (&loaded.modules, &loaded.script),
            &mut problems,
        );
        warn_of_misplaced_systems(&loaded.modules, &self.inventory, &mut problems);
        // These leave the script runnable for somebody who gives a reason.
        if is_page(name) {
            report_unread_blocks(text, loaded.script.base, &mut problems);
        }
        // What was left out because it cannot be read would be left out of a run, too.
        self.reading = read_scripts(&loaded.modules, &loaded.script, &self.inventory, &mut problems);
        // Only the status of `works` counts, and it is meant to be run again and again.
        problems.retain(|problem| {
            let codes = [
                "check::acts_while_looking",
                "check::hidden_status",
                "check::lost_status",
            ];
            let mut modules = loaded.modules.iter().filter(|it| it.is_declared());
            !codes.contains(&problem.code().as_str())
                || !modules.any(|module| problem.span().is_some_and(|at| module.is_in_guard(at)))
        });
        let is_sound = is_readable && self.reading.is_sound();
        if !is_readable {
            // A block or script whose only statement cannot be read is not called empty on top.
            problems.retain(|problem| {
                !matches!(
                    problem.code().as_str(),
                    "check::empty_block" | "check::empty_script"
                )
            });
            let files = Vec::from_iter(loaded.modules.iter().chain([&loaded.script]));
            super::skipped::drop_consequences(&files, &mut problems);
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
    pub(crate) fn inventory_name(&self) -> String {
        match &self.file {
            Some(path) => path.display().to_string(),
            None => "the simulated cluster".to_owned(),
        }
    }

    /// The file of the inventory, when it has one.
    pub(crate) fn inventory_file(&self) -> Option<&Path> {
        self.file.as_deref()
    }

    /// The simulated cluster's shape, when it is that one.
    pub fn shape(&self) -> Option<&Shape> {
        self.shape.as_ref()
    }

    /// Whether the cluster is the simulated one.
    pub(crate) fn is_simulated(&self) -> bool {
        self.shape.is_some()
    }

    /// Gives the texts the names that they have in the journal of a run.
    pub(crate) fn rename_texts<'n>(&mut self, names: impl IntoIterator<Item = &'n str>) {
        self.sources.rename(names);
    }

    /// All texts so far.
    pub fn sources(&self) -> &SourceMap {
        &self.sources
    }

    /// The text of the last script.
    pub(crate) fn main_text(&self) -> &str {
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

    /// Draws what went wrong in a run. A failure inside a module points to the runbook's line first.
    pub(crate) fn render_run_failure(
        &self,
        failure: &RunFailure,
        environment: &RunEnvironment,
        style: Style,
    ) -> String {
        let callers = environment.callers.borrow();
        let caller = callers.find(failure.at, failure.node.as_ref());
        let is_in_runbook = |at: &Span| {
            self.sources
                .whole(at.start)
                .is_some_and(|(_, base)| base == self.main)
        };
        let is_in_module = failure.at != Span::default() && !is_in_runbook(&failure.at);
        let caller = caller.filter(|it| is_in_module && is_in_runbook(it));
        let whole = caller
            .or(Some(failure.at).filter(|it| !self.sources.is_generated(*it)))
            .unwrap_or_default();
        // Of a block, its first line says enough.
        let first = self.sources.text(whole).find('\n');
        let end = first.map_or(whole.end, |length| whole.start + length as u32);
        let mut error = RunError::from(&RunFailure {
            at: Span::new(whole.start, end),
            ..failure.clone()
        });
        if let Some(place) = caller.and_then(|_| self.sources.place(failure.at)) {
            error = error.inside(&place);
        }
        render_problem(&Problem::new(error), &self.sources, style)
    }

    /// Draws why a script cannot be laid out as a plan.
    pub(crate) fn render_plan_error(&self, error: PlanError, style: Style) -> String {
        self.render_finding(error, style)
    }

    /// Checks the commands that are given as parameters as those of the script are.
    pub fn check_given(&mut self, given: &BTreeMap<String, String>) -> Problems {
        self.check_given_within(given, None)
    }

    /// The same for a run with a limit.
    pub(crate) fn check_given_within(
        &mut self,
        given: &BTreeMap<String, String>,
        limit: Option<&NodeSet>,
    ) -> Problems {
        let mut problems = Problems::new();
        let declared = match &self.program {
            Some(program) => declare_for_one_run(program, &mut self.inventory, given, limit),
            None => Ok(false),
        };
        if let Err(error) = declared {
            problems.push(error);
            return problems;
        }
        if matches!(declared, Ok(true)) {
            let (text, (name, folder)) = (self.main_text().to_owned(), self.main_file.clone());
            let implied = self.implied_modules().unwrap_or_default();
            self.sources = SourceMap::default();
            problems = self.check(&name, &text, &folder, &implied);
            // The script's own warnings have been shown.
            let is_sound = self.program.is_some();
            problems.retain(|it| !is_sound || it.is_error());
        }
        let Some(program) = &self.program else {
            return problems;
        };
        for parameter in &program.parameters {
            let Some(text) = given.get(&parameter.name) else {
                continue;
            };
            if !matches!(parameter.kind, Type::Command | Type::Secret) {
                self.inventory.note_parameter(&parameter.name, text);
            }
            if parameter.kind == Type::Command {
                let base = self
                    .sources
                    .add(format!("--set {}", parameter.name), text.as_str());
                program.report_given_command((&parameter.name, text), base, &self.inventory, &mut problems);
            } else if let Ok(value) = Value::read(text, &parameter.kind, &|it| self.inventory.find(it)) {
                program.report_given_value(&parameter.name, &value, &mut problems);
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
        build_plan(program, self.inventory.clone(), given).map(with_local_files)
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
                "{name}: not formatted, because formatting would change its meaning (this is a bug in quorate)\n"
            ));
        }
        Ok(formatted)
    }

    /// Writes a text to a file, which keeps its mode.
    ///
    /// # Errors
    ///
    /// [`ProjectError::NotWritten`] when the system does not let it.
    pub(crate) fn write_text(path: &Path, text: &str) -> Result<(), ProjectError> {
        std::fs::write(path, text).map_err(|error| ProjectError::NotWritten {
            path: path.display().to_string(),
            why: read::describe_failure(&error),
        })
    }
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

/// Lets a plan look at the files of this machine.
pub(crate) fn with_local_files(plan: Plan) -> Plan {
    let machine = Machine {
        is_simulated: plan.inventory.is_simulated,
    };
    Plan {
        files: Arc::new(ReadOnce::new(machine)),
        ..plan
    }
}
