//! Why a promise broke, as far as the cluster and what was told before show it.

use std::sync::Arc;
use std::time::Duration;

use super::promise::{Promise, STORAGE_PROMISES};
use crate::journal::{Event, EventKind};
use crate::simulator::Inspection;
use crate::value::write_duration;

/// A guard that was asked so long ago says nothing of now.
const OLD: Duration = Duration::from_secs(60);

/// The causes in a few words; empty where nothing shows them. `events` are those before the promise broke.
pub(super) fn explain(promise: &Promise, cluster: &Inspection, events: &[Arc<Event>]) -> String {
    let harm = STORAGE_PROMISES.iter().find(|(known, _)| known == promise);
    let Some(mut causes) = harm.and_then(|(_, harm)| harm.causes(cluster)) else {
        return String::new();
    };
    if *promise != Promise::Order {
        causes.extend(find_old_answer(events, cluster.now));
    }
    causes.join("; ")
}

/// The last guard that held, if the cluster had time to change since.
fn find_old_answer(events: &[Arc<Event>], now: Duration) -> Option<String> {
    let (at, what) = events.iter().rev().find_map(|event| match &event.what {
        EventKind::Asked {
            what,
            holds: Some(true),
            ..
        } => Some((event.at, what)),
        _ => None,
    })?;
    let since = now.saturating_sub(at);
    let since = Duration::from_secs(since.as_secs());
    (since >= OLD).then(|| {
        format!(
            "`{what}` was last checked {} before this step; check it again immediately before the step",
            write_duration(since)
        )
    })
}
