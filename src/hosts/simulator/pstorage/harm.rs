//! What is broken in the storage, and why.

use std::time::Duration;

use crate::inventory::{NodeName, NodeSet};
use crate::simulator::{Inspection, MetadataInspection, Vitals};

/// How long clients may hang: an election takes less.
pub const HANG: Duration = Duration::from_secs(60);

/// Chunks in these states need nobody.
const SETTLED: [&str; 4] = ["healthy", "overcommitted", "deleting", "void"];

/// Something that the storage must never suffer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Harm {
    Majority,
    Replicas,
    Data,
    Clients,
    Watchdog,
    Order,
}

impl Harm {
    /// Whether the storage suffers it now; `reboots` counts the earlier reboots by watchdogs.
    pub fn is_done(self, vitals: &Vitals, reboots: usize, now: Duration) -> bool {
        match self {
            Harm::Majority => !vitals.has_majority,
            Harm::Replicas => vitals.below_least > 0,
            Harm::Data => vitals.lost_chunks > 0,
            Harm::Clients => vitals
                .hung_since
                .is_some_and(|since| now.saturating_sub(since) > HANG),
            Harm::Watchdog => vitals.watchdog_reboots > reboots,
            Harm::Order => !vitals.journal_consistent || vitals.master_was_early,
        }
    }

    /// Its causes; `None` if the cluster cannot show them.
    pub fn causes(self, cluster: &Inspection) -> Option<Vec<String>> {
        Some(match self {
            Harm::Majority => explain_majority(cluster),
            Harm::Replicas => explain_replicas(cluster),
            Harm::Data => vec![format!(
                "the last replica of {} chunks is gone: copy the data elsewhere before you remove it",
                cluster.lost_chunks
            )],
            Harm::Order => vec![
                "a newer master rejects the older servers: the master must be updated last, and stay master until then"
                    .to_owned(),
            ],
            Harm::Clients | Harm::Watchdog => return None,
        })
    }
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
            "a newer master rejects the older servers: the master must be updated last, and stay master until then. Rejected",
        ),
        (
            nodes(&|server| !server.is_running),
            "metadata servers that are not running",
        ),
        (
            nodes(&|server| server.is_running && !server.is_stale),
            "metadata servers that are running but unreachable, or were started and have not caught up yet",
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
        1 => format!("chunk servers that are down: {away}"),
        _ => format!("chunk servers are down at the same time: {away}"),
    }]
}

/// How much is not as it should be.
pub fn count_missing(cluster: &Inspection) -> [(usize, &'static str); 4] {
    let silent = cluster.metadata_servers.iter().filter(|server| !server.counts);
    let away = cluster
        .chunk_servers
        .iter()
        .filter(|server| !server.is_running || server.has_failed);
    let without_disk = cluster.chunk_servers.iter().filter(|server| {
        let node = cluster.nodes.get(&server.node);
        server.is_running && node.is_some_and(|node| !node.mounts.contains(&server.repository))
    });
    let waiting = cluster
        .chunks
        .iter()
        .filter(|(state, _)| !SETTLED.contains(*state));
    [
        (
            silent.count(),
            "of the metadata servers do not answer, or are out of sync",
        ),
        (away.count(), "of the chunk servers are not running"),
        (
            without_disk.count(),
            "of the chunk servers run on a disk that is no longer mounted",
        ),
        (
            waiting.map(|(_, count)| count).sum(),
            "of the chunks wait for a replica",
        ),
    ]
}

pub fn describe_storage(cluster: &Inspection) -> [String; 2] {
    let servers = format!(
        "metadata servers: {} of {} in sync, master on {}",
        cluster.answering,
        cluster.metadata_servers.len(),
        cluster.master.as_deref().unwrap_or("nobody")
    );
    let chunks: Vec<String> = cluster
        .chunks
        .iter()
        .filter(|(_, count)| **count > 0)
        .map(|(word, count)| format!("{count} {word}"))
        .collect();
    [servers, format!("chunks: {}", chunks.join(", "))]
}
