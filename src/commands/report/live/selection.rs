//! What the report shows of a run, and what it leaves to `-v`.

use std::time::Duration;

use crate::check::conventions::{Hook, HookSet};
use crate::journal::{EventKind, StepResult};
use crate::transport::StepPath;

/// The shortest and the longest pause between two reports of a wait that measures nothing new, where the
/// output is no terminal. The pause grows in between.
const TELL_EVERY: (Duration, Duration) = (Duration::from_secs(60), Duration::from_secs(600));

/// Whether an event is a part of silencing or draining a host that went well and changed nothing. There are dozens of
/// them for each host.
pub(super) fn is_routine(what: &EventKind) -> bool {
    let is_inside = |path: &StepPath| HookSet::of_path(path.parts()).any(Hook::only_silences_or_drains);
    match what {
        EventKind::NodesChosen { place, .. }
        | EventKind::Asked {
            place,
            holds: Some(true),
            ..
        }
        | EventKind::Waited {
            place, came: true, ..
        }
        | EventKind::Named { place, .. }
        | EventKind::Branch { place, .. }
        | EventKind::CleaningUp { place, .. } => is_inside(&place.path),
        EventKind::NodeEnded {
            path,
            result: StepResult::Done | StepResult::NotReached,
            ..
        } => is_inside(path),
        _ => false,
    }
}

/// What a command wrote to both streams, each from the beginning of a line.
pub(super) fn join_streams(output: &str, errors: &str) -> String {
    let between = if output.is_empty() || output.ends_with('\n') {
        ""
    } else {
        "\n"
    };
    format!("{output}{between}{errors}")
}

/// Whether a wait that was last told of at `told` is told of again, with nothing new.
pub(super) fn is_time_to_tell(told: Duration, waited: Duration) -> bool {
    let (often, seldom) = TELL_EVERY;
    waited >= told + told.clamp(often, seldom)
}
