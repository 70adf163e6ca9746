use std::path::{Path, PathBuf};

use super::ProjectError;
use super::ansible_config::AnsibleConfig;
use super::read::{or_shipped, read_text};
use super::surroundings::Machine;
use crate::inventory::{
    AnsibleSettings, Inventory, NodeName, NodeSet, Surroundings, Typed, read_inventory, read_inventory_at,
};
use crate::library::CLUSTERS;
use crate::simulator::{Shape, ShapeError};

/// Where inventories of the machine stand.
const SYSTEM_INVENTORY: &str = "/etc/quorate/cluster.toml";

/// Which cluster is meant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum InventoryChoice {
    /// The inventory in this file (`-i`).
    File(PathBuf),
    /// The simulated cluster, of the shape in this file if one is given (`--sim`).
    Simulated(Option<PathBuf>),
    /// A simulated cluster with the nodes and roles of the inventory in this file (`-i FILE --sim`).
    SimulatedFile(PathBuf),
    /// These hosts and nothing else, as plain `ssh` knows them.
    Hosts(NodeSet),
    /// Two clusters (`-i FILE --sim FILE`), which is refused.
    Two,
    /// `$QUORATE_INVENTORY`, `./cluster.toml`, the machine's own, or that of Ansible's configuration.
    Found,
    /// The same; if there is none, the simulated cluster.
    FoundOrSimulated,
}

/// A cluster, looked up.
pub(crate) struct Chosen {
    /// Its inventory.
    pub inventory: Inventory,
    /// The file that it comes from.
    pub file: Option<PathBuf>,
    /// The simulated cluster's shape, when it is that one.
    pub shape: Option<Shape>,
}

/// Reads the inventory that is meant.
///
/// # Errors
///
/// [`ProjectError`] when there is none, or it cannot be read or understood.
pub(crate) fn choose_inventory(choice: &InventoryChoice) -> Result<Chosen, ProjectError> {
    let mut is_own_choice = false;
    let file = match choice {
        InventoryChoice::File(path) => Some(path.clone()),
        InventoryChoice::Simulated(shape) => return simulate(shape.as_deref()),
        InventoryChoice::SimulatedFile(path) => return simulate_file(path),
        InventoryChoice::Hosts(nodes) => {
            let names: Vec<&str> = nodes.iter().map(NodeName::as_str).collect();
            return Ok(Chosen {
                inventory: read_inventory("hosts", &names.join("\n"))?,
                file: None,
                shape: None,
            });
        }
        InventoryChoice::Two => {
            let why =
                "-i and --sim=CLUSTER each describe a cluster; give only one, or use -i with a plain --sim";
            return Err(ProjectError::Given(why.to_owned()));
        }
        InventoryChoice::Found | InventoryChoice::FoundOrSimulated => match find_own_inventory() {
            Some(file) => {
                is_own_choice = true;
                Some(file)
            }
            None => find_ansible_inventory()?,
        },
    };
    let Some(path) = file else {
        return match choice {
            InventoryChoice::FoundOrSimulated => simulate(None),
            _ => Err(ProjectError::NoInventory {
                last: SYSTEM_INVENTORY.to_owned(),
            }),
        };
    };
    let inventory = read_file(&path, false)?;
    if is_own_choice {
        refuse_other_hosts(&path, &inventory)?;
    }
    Ok(Chosen {
        inventory,
        file: Some(path),
        shape: None,
    })
}

fn simulate_file(path: &Path) -> Result<Chosen, ProjectError> {
    let mut inventory = read_file(path, true)?;
    let shape = Shape::of_inventory(&inventory).map_err(not_simulated)?;
    inventory.is_simulated = true;
    Ok(Chosen {
        inventory,
        file: Some(path.to_path_buf()),
        shape: Some(shape),
    })
}

pub(crate) fn not_simulated(error: ShapeError) -> ProjectError {
    ProjectError::Given(format!("this cluster cannot be simulated: {error}"))
}

/// Reads the inventory at `path`, in whatever format it is.
fn read_file(path: &Path, is_simulated: bool) -> Result<Inventory, ProjectError> {
    let is_there = path.exists();
    let written = path.to_str().filter(|path| is_there && *path != "-");
    let Some(written) = written else {
        // Standard input has nothing beside it; and what is wrong with a path is told here.
        let (name, text) = read_text(path)?;
        return Ok(read_inventory(&name, &text)?);
    };
    let machine = Machine { is_simulated };
    let mut inventory = read_inventory_at(written, &machine)?;
    // To an inventory that is not Ansible's, its configuration matters only in templates.
    inventory.ansible = machine.ansible().unwrap_or_else(|error| AnsibleSettings {
        managed: Some(Typed::Refused(format!("unknown: {error}"))),
        ..AnsibleSettings::default()
    });
    Ok(inventory)
}

/// If Ansible is pointed at staging, quorate must not quietly use production.
fn refuse_other_hosts(found: &Path, inventory: &Inventory) -> Result<(), ProjectError> {
    let Some((variable, named)) = AnsibleConfig::inventory_of_environment()? else {
        return Ok(());
    };
    let is_named = |path: &Path| {
        path.canonicalize()
            .is_ok_and(|path| named.canonicalize().is_ok_and(|named| named == path))
    };
    if is_named(found)
        || inventory
            .imported
            .as_ref()
            .is_some_and(|path| is_named(Path::new(path)))
    {
        return Ok(());
    }
    let hosts = |inventory: &Inventory| -> Vec<(NodeName, String)> {
        let names = inventory.nodes().map(|node| &node.name);
        names
            .map(|name| (name.clone(), inventory.address(name).to_owned()))
            .collect()
    };
    if hosts(&read_file(&named, true)?) == hosts(inventory) {
        return Ok(());
    }
    let [found, named] = [found, &named].map(Path::display);
    Err(ProjectError::Given(format!(
        "{variable} names other hosts than {found}; choose with `-i {found}` or `-i {named}`"
    )))
}

pub(crate) fn find_inventory() -> Option<PathBuf> {
    find_own_inventory().or_else(|| find_ansible_inventory().ok()?)
}

fn find_ansible_inventory() -> Result<Option<PathBuf>, ProjectError> {
    AnsibleConfig::find()?.inventory()
}

fn find_own_inventory() -> Option<PathBuf> {
    // An empty variable is as good as none, as it is for other tools.
    let named = std::env::var_os("QUORATE_INVENTORY").filter(|path| !path.is_empty());
    named.map(PathBuf::from).or_else(|| {
        let places = [Path::new("cluster.toml"), Path::new(SYSTEM_INVENTORY)];
        places
            .into_iter()
            .find(|path| path.exists())
            .map(Path::to_path_buf)
    })
}

/// Says what `--sim=` takes, unless a name like the given one is known.
fn explain_sim(error: ProjectError) -> ProjectError {
    match error {
        ProjectError::NoFile { path, help } => ProjectError::NoFile {
            path,
            help: Some(format!(
                "--sim=NAME takes the name of an example cluster, or a file that describes a cluster{}",
                help.map_or_else(String::new, |help| format!("; {help}"))
            )),
        },
        other => other,
    }
}

fn simulate(file: Option<&Path>) -> Result<Chosen, ProjectError> {
    let (shape, inventory) = match file {
        Some(path) => {
            let (name, text) = or_shipped(read_text(path), path, CLUSTERS).map_err(explain_sim)?;
            Shape::read_with_inventory(&name, &text)?
        }
        None => {
            let inventory = Shape::default().inventory()?;
            (Shape::default(), inventory)
        }
    };
    Ok(Chosen {
        inventory,
        file: None,
        shape: Some(shape),
    })
}
