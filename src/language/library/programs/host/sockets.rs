//! The Unix sockets on which a host listens.

use super::control_group::ControlGroup;
use super::{Difference, Differences, HostState};

#[derive(Debug, Clone)]
pub(super) struct Socket {
    path: String,
    /// A server goes on listening when its file is deleted, but no client can reach it.
    has_file: bool,
    group: ControlGroup,
}

impl Socket {
    pub fn new(path: &str, has_file: bool, group: String) -> Socket {
        Socket {
            path: path.to_owned(),
            has_file,
            group: ControlGroup(group),
        }
    }
}

pub(super) fn lost_sockets(watch: &Differences, now: &HostState) -> Vec<Difference> {
    let mut found = Vec::new();
    for was in watch.before.sockets.iter().filter(|it| it.has_file) {
        let is_lost = match now.sockets.iter().find(|it| it.path == was.path) {
            Some(socket) => !socket.has_file && !was.group.is_of_login(),
            None => must_open(watch, was, now),
        };
        if is_lost && !watch.is_excused(&was.path) {
            found.push(Difference::Port(was.path.clone()));
        }
    }
    found
}

fn must_open(watch: &Differences, socket: &Socket, now: &HostState) -> bool {
    let before = watch.before;
    let owner = socket.group.unit(before);
    let Some(unit) = before.services().find(|it| Some(it.name()) == owner.as_deref()) else {
        return false;
    };
    // A name may have a version or a process id, and runtimes open sockets in /tmp on demand.
    let has_successor = now
        .sockets
        .iter()
        .any(|it| it.group.unit(now) == owner && before.sockets.iter().all(|old| old.path != it.path));
    let comes_and_goes =
        socket.path.contains("/tmp/") || unit.is_usual() || unit.is_on_demand() || unit.runs_others();
    !has_successor
        && !comes_and_goes
        && !watch.expects_fewer_programs
        && now.runs(unit.name())
        && !watch.is_unit_excused(unit, now)
}
