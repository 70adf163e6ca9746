use super::arguments::LspFlags;
use super::exit::{Exit, Stop};
use super::streams::say;
use crate::lsp::serve;
use crate::project::InventoryChoice;

/// Serves the editor that has started this process, until it says that it is done or goes away.
pub(super) fn serve_editor(flags: &LspFlags) -> Result<Exit, Stop> {
    let choice = flags.cluster.choice_or(InventoryChoice::FoundOrSimulated);
    match serve(choice) {
        Ok(()) => Ok(Exit::Done),
        Err(why) => {
            say(&format!("error: {why}\n"));
            Err(Stop::Reported(Exit::Different))
        }
    }
}
