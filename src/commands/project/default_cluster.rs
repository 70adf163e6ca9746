//! The simulated cluster for a script, where the user has chosen none.

use std::path::Path;

use super::options::find_inventory;
use super::read::{find_runbook, find_shipped, read_runbook};
use super::{InventoryChoice, Project, ProjectError};
use crate::library::Shipped;

impl Project {
    /// A project in which a script can be checked. If no cluster is chosen for a simulation, the script gets the
    /// inventory of a real run if it fits that, and otherwise the example cluster of the system that it uses.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory cannot be found or read.
    pub(crate) fn for_script(path: &Path, choice: &InventoryChoice) -> Result<Project, ProjectError> {
        let script = is_rereadable(path).then(|| read_runbook(path).ok()).flatten();
        Project::for_text(path, script.as_ref(), choice)
    }

    /// The same with the script's name and text.
    pub(super) fn for_text(
        path: &Path,
        script: Option<&(String, String)>,
        choice: &InventoryChoice,
    ) -> Result<Project, ProjectError> {
        let project = Project::new(choice)?;
        let is_open = match choice {
            InventoryChoice::Simulated(None) => true,
            InventoryChoice::FoundOrSimulated => project.is_simulated(),
            _ => false,
        };
        let Some((name, text)) = script.filter(|_| is_open) else {
            return Ok(project);
        };
        let fits = |project: &Project| {
            let mut trial = project.without_scripts();
            trial.check_named(path, name, text).is_ok() && trial.program().is_some()
        };
        let own = match find_inventory().map(|file| Project::new(&InventoryChoice::SimulatedFile(file))) {
            Some(Ok(own)) if fits(&own) => return Ok(own),
            own => own,
        };
        // A script that can run on the storage cluster has always run there.
        let other = Shipped::cluster_for(text).filter(|_| is_rereadable(path));
        let mut example = match other.filter(|_| find_shipped(path).is_some() || !fits(&project)) {
            Some(other) => Project::new(&InventoryChoice::Simulated(Some(other.name.into())))?,
            None => project,
        };
        example.unfit_inventory = find_inventory();
        match own {
            // What is wrong with it is best told in the user's own names.
            Some(own) if !fits(&example) => own,
            _ => Ok(example),
        }
    }
}

/// Standard input and pipes can be read only once.
fn is_rereadable(path: &Path) -> bool {
    find_shipped(path).is_some() || (path.as_os_str() != "-" && find_runbook(path).is_file())
}
