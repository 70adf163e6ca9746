//! The units of a host that an operator should know about before maintenance, for `status` and `init`.

use serde::Serialize;

use crate::check::UnitDefinition;
use crate::evaluate::Reply;
use crate::inventory::NodeName;
use crate::library::{AUTOMATIC_UPDATES_PROGRAM, HostState};
use crate::plan::Plan;
use crate::run::Inspector;
use crate::value::CommandLine;

/// All are empty where systemd cannot be asked.
#[derive(Default, Serialize)]
pub(crate) struct HostUnits {
    pub failed_units: Vec<String>,
    /// They run, but no boot would start them.
    pub not_enabled: Vec<String>,
    /// They run, and no module has a budget or a guard for them.
    pub unguarded: Vec<String>,
    /// The programs that install updates without quorate.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub automatic_updates: Vec<String>,
    #[serde(skip)]
    pub state: HostState,
}

impl HostUnits {
    /// `is_guarded` says whether a module's service counts on this host.
    pub async fn read(
        plan: &Plan,
        inspector: &Inspector<'_>,
        node: &NodeName,
        is_guarded: impl Fn(&UnitDefinition) -> bool,
    ) -> HostUnits {
        // Any login may ask, so this works with limited sudoers too.
        let Reply::Ran { output, .. } = inspector
            .probe(node, HostState::applications_command(), false)
            .await
        else {
            return HostUnits::default();
        };
        let state = HostState::read(&output).unwrap_or_default();
        let listed = |names: Vec<&str>| {
            let names = names
                .into_iter()
                .filter(|it| !plan.inventory.installation.ignores(it));
            names.map(str::to_owned).collect()
        };
        let units = &plan.program.settings.units;
        let has_module = |name: &&str| units.iter().any(|it| it.is_managed_as(name) && is_guarded(it));
        let command = CommandLine::from_quoted(AUTOMATIC_UPDATES_PROGRAM.as_str());
        let automatic_updates = match inspector.probe(node, command, false).await {
            Reply::Ran { output, .. } => output.lines().map(str::to_owned).collect(),
            Reply::Silent(_) => Vec::new(),
        };
        HostUnits {
            automatic_updates,
            failed_units: listed(state.failed()),
            not_enabled: listed(state.not_enabled()),
            unguarded: listed(state.applications().filter(|it| !has_module(it)).collect()),
            state,
        }
    }

    /// One phrase for each list that has names.
    pub fn describe(&self) -> impl Iterator<Item = String> {
        let lists = [
            ("failed", &self.failed_units),
            ("running, but not enabled at boot", &self.not_enabled),
            ("no module guards", &self.unguarded),
            (
                "installs updates by itself, past all guards",
                &self.automatic_updates,
            ),
        ];
        let lists = lists.into_iter().filter(|(_, names)| !names.is_empty());
        lists.map(|(title, names)| format!("{title}: {}", names.join(", ")))
    }
}
