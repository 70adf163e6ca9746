//! The command lines of the golden runs, read as what is to be broken off and resumed.

use std::path::{Path, PathBuf};
use std::rc::Rc;

use quorate::evaluate::Memo;
use quorate::plan::Plan;
use quorate::project::{InventoryChoice, Project, drop_overridden, read_limit, read_overrides};
use quorate::run::RunOptions;
use quorate::simulator::{Shape, SimulatedCluster};
use quorate::transport::Answers;

use crate::support::corpus::{self, CommandLine, FOLDERS};
use crate::support::root;

/// A runbook laid out for a simulated cluster, as a command line says.
pub struct Case {
    /// The name of the file that holds the command line.
    pub name: String,
    /// The script and its cluster.
    pub project: Project,
    /// What will be done.
    pub plan: Plan,
    /// The shape of the cluster.
    shape: Shape,
    limit: Option<String>,
    overrides: Vec<String>,
    /// What facts have come to: all runs of a case have the same plan.
    memo: Rc<Memo>,
    /// What the person says.
    pub answers: Answers,
}

/// The files with the command lines of whole runs.
pub fn files() -> Vec<PathBuf> {
    let mut found: Vec<PathBuf> = FOLDERS.into_iter().flat_map(corpus::files).collect();
    found.sort();
    found
}

impl Case {
    /// Reads a command line; `None` for one that carries nothing out.
    pub fn read(file: &Path) -> Result<Option<Case>, String> {
        let line = CommandLine::read(file);
        if line.command != "run" || line.has("--dry-run") {
            return Ok(None);
        }
        let answers = Answers {
            simulated: true,
            yes: line.has("--yes"),
            named: line.answers.clone(),
            ..Answers::default()
        };
        let choice = InventoryChoice::Simulated(line.shape.clone());
        let runbook = root().join(&line.runbook);
        let (project, mut problems) = Project::open(&runbook, &choice).map_err(|error| error.to_string())?;
        let known =
            read_overrides(&line.overrides, project.inventory()).map_err(|error| error.to_string())?;
        drop_overridden(&mut problems, &known);
        if problems.has_errors() || project.program().is_none() {
            return Ok(None);
        }
        let Ok(plan) = project.plan(&line.given) else {
            return Ok(None);
        };
        let shape = match &line.shape {
            Some(file) => {
                let text = std::fs::read_to_string(file).map_err(|error| error.to_string())?;
                Shape::read("shape.toml", &text).map_err(|error| error.to_string())?
            }
            None => Shape::default(),
        };
        Ok(Some(Case {
            name: line.name(),
            project,
            plan,
            shape,
            limit: line.limit,
            overrides: line.overrides,
            memo: Rc::default(),
            answers,
        }))
    }

    /// A cluster of its shape, as new, which knows the services that the runbook declares.
    pub fn cluster(&self) -> SimulatedCluster {
        let cluster = SimulatedCluster::new(self.shape.clone());
        cluster.learn(&self.plan.program, &self.plan.inventory);
        cluster
    }

    /// How it is carried out.
    pub fn options(&self) -> RunOptions {
        let inventory = self.project.inventory();
        RunOptions {
            limit: self
                .limit
                .as_ref()
                .map(|limit| read_limit(limit, inventory).expect("it was read before")),
            overrides: read_overrides(&self.overrides, inventory).expect("they were read before"),
            memo: Some(Rc::clone(&self.memo)),
            ..RunOptions::default()
        }
    }
}
