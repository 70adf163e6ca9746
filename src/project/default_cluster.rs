//! The simulated cluster for a script, where the user has chosen none.

use std::path::Path;

use super::read::{find_runbook, find_shipped, read_runbook};
use super::{InventoryChoice, Project, ProjectError};
use crate::library::Shipped;

impl Project {
    /// A project in which a script can be checked. If no cluster is chosen, the script gets the simulated cluster of
    /// the system that it uses.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory cannot be found or read.
    pub fn for_script(path: &Path, choice: &InventoryChoice) -> Result<Project, ProjectError> {
        let project = Project::new(choice)?;
        let is_usual = match choice {
            InventoryChoice::Simulated(None) => true,
            InventoryChoice::FoundOrSimulated => project.is_simulated(),
            _ => false,
        };
        match is_usual.then(|| find_own_cluster(path)).flatten() {
            Some(own) => Project::new(&InventoryChoice::Simulated(Some(own.name.into()))),
            None => Ok(project),
        }
    }
}

fn find_own_cluster(path: &Path) -> Option<&'static Shipped> {
    if let Some(shipped) = find_shipped(path) {
        return Shipped::cluster_for(shipped.text);
    }
    // Standard input and pipes can be read only once.
    if path.as_os_str() == "-" || !find_runbook(path).is_file() {
        return None;
    }
    let (name, text) = read_runbook(path).ok()?;
    let own = Shipped::cluster_for(&text)?;
    // A script that can run on the storage cluster has always run there.
    let mut storage = Project::simulated();
    storage.check_named(path, &name, &text).ok()?;
    storage.program().is_none().then_some(own)
}
