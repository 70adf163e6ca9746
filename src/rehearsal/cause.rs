//! Why a promise broke, as far as the cluster and what was told before show it.

use std::sync::Arc;
use std::time::Duration;

use super::promise::Promise;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{Event, EventKind};
use crate::transport::simulated::{Inspection, MetadataInspection};
use crate::value::write_duration;

/// A guard that was asked so long ago says nothing of now.
const OLD: Duration = Duration::from_secs(60);

/// The causes in a few words; empty where nothing shows them. `events` are those before the promise broke.
pub(super) fn explain(promise: &Promise, cluster: &Inspection, events: &[Arc<Event>]) -> String {
    let mut causes = match promise {
        Promise::Majority => explain_majority(cluster),
        Promise::Replicas => explain_replicas(cluster),
        Promise::Data => vec![format!(
            "the last replica of {} chunks is gone: copy the data elsewhere before you remove it",
            cluster.lost_chunks
        )],
        Promise::Order => vec![
            "a newer master rejects the older servers: update the master last, with `mds_master last`"
                .to_owned(),
        ],
        _ => return String::new(),
    };
    if *promise != Promise::Order {
        causes.extend(find_old_answer(events, cluster.now));
    }
    causes.join("; ")
}

fn explain_majority(cluster: &Inspection) -> Vec<String> {
    let nodes = |is_meant: &dyn Fn(&MetadataInspection) -> bool| -> NodeSet {
        let servers = cluster.metadata_servers.iter().filter(|server| !server.counts);
        let meant = servers.filter(|server| is_meant(server));
        meant.map(|server| NodeName::from(server.node.as_str())).collect()
    };
    let groups = [
        (
            nodes(&|server| server.is_stale),
            "a newer master rejects the older servers: update the master last, with `mds_master last`. Rejected",
        ),
        (
            nodes(&|server| !server.is_running),
            "metadata servers that do not run",
        ),
        (
            nodes(&|server| server.is_running && !server.is_stale),
            "metadata servers that run and are cut off, or were started and have not caught up yet",
        ),
    ];
    let groups = groups.into_iter().filter(|(nodes, _)| !nodes.is_empty());
    groups.map(|(nodes, what)| format!("{what}: {nodes}")).collect()
}

fn explain_replicas(cluster: &Inspection) -> Vec<String> {
    let away = cluster.chunk_servers.iter().filter(|server| {
        let node = cluster.nodes.get(&server.node);
        !server.is_running || server.has_failed || node.is_some_and(|node| !node.is_on)
    });
    let away: NodeSet = away.map(|server| NodeName::from(server.node.as_str())).collect();
    vec![match away.len() {
        0 => "chunk servers were dropped before their data was copied elsewhere".to_owned(),
        1 => format!("chunk servers that are away: {away}"),
        _ => format!("chunk servers are away at the same time: {away}"),
    }]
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
            "`{what}` was asked {} before, and not again: ask it right before this step",
            write_duration(since)
        )
    })
}
