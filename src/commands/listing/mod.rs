//! `quorate expand`: what a person would type.
//!
//! It follows the same walk as `quorate plan`, so it has every branch. Whatever a run measures becomes a variable or a
//! condition, and hosts share the lines that they have in common.

mod checks;
mod commands;
mod hosts;
mod item;
mod layout;
mod line;
mod merge;
mod quoting;
mod script;
mod variables;
mod walk;

pub(crate) use self::script::{Pins, Script, Simulation};
use self::walk::Walker;
use crate::diagnostic::text::neutralise_text;
use crate::inventory::NodeSet;
use crate::plan::{NodeLimit, Plan};
use crate::preview::{Hosts, PreviewBuilder};
use crate::run::SessionState;

/// Ends any shell that nobody is typing into.
const STOP: &str =
    "case $- in *i*) ;; *) echo 'this listing has no guards; use `quorate run`' >&2; exit 1 ;; esac";

/// What is listed.
pub(crate) struct ListingRequest<'r> {
    pub plan: &'r Plan,
    pub limit: Option<NodeSet>,
    /// What earlier lines have left, for a line of a session.
    pub session: Option<&'r SessionState>,
    pub ssh_config: Option<&'r str>,
}

/// The listing for a person who types it, without quorate and its guards.
pub(crate) fn write_plain(heading: &str, request: &ListingRequest<'_>) -> String {
    format!(
        "# {}. Type it line by line, and make each check yourself; [1] refers to the command marked so.\n{STOP}\n{}",
        neutralise_text(&heading.replace('\n', " ")),
        write_listing(request),
    )
}

/// The commands and checks alone, with the inventory's secrets masked.
pub(crate) fn write_listing(request: &ListingRequest<'_>) -> String {
    let inside = request.limit.as_ref();
    let plan = &request.plan.under_limit(inside).by_hand();
    let limit = NodeLimit::new(plan, inside);
    let words = PreviewBuilder::new(plan, &limit);
    let mut walker = Walker::new(&words, &limit);
    let items = walker.runbook(request.session.unwrap_or(&SessionState::default()));
    let hosts = Hosts {
        inventory: &plan.inventory,
        ssh_config: request.ssh_config.or(plan.inventory.ssh.config.as_deref()),
    };
    let text = layout::write(&items, &walker.variables.secrets, hosts);
    neutralise_text(&plan.inventory.secrets().masked(text))
}
