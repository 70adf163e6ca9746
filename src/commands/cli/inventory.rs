use super::arguments::{Format, InventoryAction, InventoryFlags};
use super::exit::{Exit, Stop};
use super::streams::{print, say};
use crate::inventory::{describe_inventory, write_inventory};
use crate::project::{InventoryChoice, Project};
use crate::report::neutralise_text;

/// Prints an inventory.
pub(super) fn show_inventory(flags: &InventoryFlags) -> Result<Exit, Stop> {
    let InventoryAction::Show { cluster, output } = &flags.action;
    let project = Project::new(&cluster.choice_or(InventoryChoice::Found))?;
    say(&format!("from {}\n", project.inventory_name()));
    let text = match output.format {
        Format::Human => neutralise_text(&describe_inventory(project.inventory())),
        Format::Json => write_inventory(project.inventory()),
    };
    print(&text)?;
    Ok(Exit::Done)
}
