use std::path::{Path, PathBuf};
use std::time::SystemTime;

use crate::project::{InventoryChoice, Project, ProjectError};

/// The inventories that files are checked against, read once.
pub(super) struct Clusters {
    /// What the command line says.
    choice: InventoryChoice,
    /// The folder that is open in the editor.
    pub root: Option<PathBuf>,
    known: Vec<Known>,
}

struct Known {
    choice: InventoryChoice,
    /// When its file was changed last.
    changed: Option<SystemTime>,
    project: Project,
}

impl Clusters {
    pub fn new(choice: InventoryChoice) -> Clusters {
        Clusters {
            choice,
            root: None,
            known: Vec::new(),
        }
    }

    /// Reads all inventories again when they are wanted: one may consist of several files, or be a program.
    pub fn forget(&mut self) {
        self.known.clear();
    }

    /// A project without a script on the cluster that a file is for.
    ///
    /// # Errors
    ///
    /// [`ProjectError`] when the inventory cannot be read or understood.
    pub fn project_for(&mut self, path: &Path) -> Result<Project, ProjectError> {
        let choice = self.choice_for(path);
        let changed = match &choice {
            InventoryChoice::File(file) => file.metadata().and_then(|it| it.modified()).ok(),
            _ => None,
        };
        let known = self.known.iter().find(|it| it.choice == choice);
        if let Some(known) = known.filter(|it| it.changed == changed) {
            return Ok(known.project.without_script());
        }
        let project = Project::new(&choice)?;
        let fresh = project.without_script();
        self.known.retain(|it| it.choice != choice);
        self.known.push(Known {
            choice,
            changed,
            project,
        });
        Ok(fresh)
    }

    /// The flags with which another process works on the cluster of a project that was opened here; `None`
    /// where a path is no text.
    pub fn flags_for(&self, path: &Path, project: &Project) -> Option<Vec<String>> {
        let named = |file: &Path| {
            let file = std::path::absolute(file).ok()?;
            Some(["-i", file.to_str()?].map(str::to_owned).into())
        };
        match self.choice_for(path) {
            InventoryChoice::Simulated(Some(shape)) => Some(vec![format!("--sim={}", shape.to_str()?)]),
            InventoryChoice::SimulatedFile(file) => {
                let mut flags: Vec<String> = named(&file)?;
                flags.push("--sim".to_owned());
                Some(flags)
            }
            _ => match project.inventory_file() {
                Some(file) => named(file),
                None => Some(vec!["--sim".to_owned()]),
            },
        }
    }

    /// What `quorate check` would find in the file's folder, or else in the nearest one above it that is
    /// still open in the editor.
    fn choice_for(&self, path: &Path) -> InventoryChoice {
        let is_named = std::env::var_os("QUORATE_INVENTORY").is_some_and(|path| !path.is_empty());
        if self.choice != InventoryChoice::FoundOrSimulated || is_named {
            return self.choice.clone();
        }
        let is_open = |folder: &Path| self.root.as_ref().is_some_and(|root| folder.starts_with(root));
        let own = path.parent();
        let folders = path.ancestors().skip(1);
        let found = folders
            .take_while(|folder| Some(*folder) == own || is_open(folder))
            .map(|folder| folder.join("cluster.toml"))
            .find(|file| file.is_file());
        found.map_or(InventoryChoice::FoundOrSimulated, InventoryChoice::File)
    }
}
