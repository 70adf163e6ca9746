//! What has ended or started again between two readings of a host.

use std::collections::BTreeSet;

use super::{HostState, Unit, is_usual_daemon};

impl HostState {
    /// The names of such applications. A program or a port is named only if its unit is not.
    pub fn disturbed_since(&self, before: &HostState) -> BTreeSet<String> {
        let before = &*before.completed_from(self);
        let units = Vec::from_iter(before.services().filter(|it| self.has_disturbed(it)));
        let is_named = |owner: Option<String>| units.iter().any(|it| owner.as_deref() == Some(it.name()));
        let mut names = BTreeSet::from_iter(units.iter().map(|it| it.short_name().to_owned()));
        for program in &before.programs {
            let has_ended = self.programs.iter().all(|it| it.id != program.id);
            if has_ended && program.is_background_work(before) && !is_named(program.owner(before)) {
                names.insert(program.name.clone());
            }
        }
        let closed = BTreeSet::from_iter(before.listeners.difference(&self.listeners).map(|it| &it.0));
        for port in before.ports.iter().filter(|it| closed.contains(&it.name())) {
            if port.is_of_application(before) && !port.may_be_client(before) && !is_named(port.owner(before))
            {
                names.insert(port.name());
            }
        }
        names
    }

    fn has_disturbed(&self, was: &Unit) -> bool {
        // One that a socket or D-Bus starts may end when it is idle.
        let may_end = was.is_on_demand() && !was.is_behind_socket();
        if may_end || is_usual_daemon(was.name().rsplit('/').next().unwrap_or_default()) {
            return false;
        }
        let start = "ActiveEnterTimestampMonotonic";
        self.unit(was.name())
            .is_none_or(|it| !it.runs() || it.get(start) != was.get(start))
    }
}
