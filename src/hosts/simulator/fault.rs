//! The ways in which a simulated cluster fails.

use std::time::Duration;

/// Something that happens to the cluster by itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
    /// A service, or one instance of it, stops.
    ServiceStops {
        /// Where.
        node: String,
        /// Which.
        service: String,
        /// The instance; `None` is all of them.
        path: Option<String>,
    },
    /// A service starts.
    ServiceStarts {
        /// Where.
        node: String,
        /// Which.
        service: String,
        /// The instance; `None` is all of them.
        path: Option<String>,
    },
    /// A service is not installed.
    ServiceAbsent {
        /// Where.
        node: String,
        /// Which.
        service: String,
    },
    /// A service fails at its next start, and at every later one.
    ServiceBreaks {
        /// Where.
        node: String,
        /// Which.
        service: String,
    },
    /// The disk of a chunk server fails.
    DiskFails {
        /// Where.
        node: String,
        /// The repository on it.
        repository: String,
    },
    /// An SSD fails, and with it every journal on it.
    SsdFails {
        /// Where.
        node: String,
        /// Where it is mounted.
        mount: String,
    },
    /// A node loses its power, or gets it back.
    Power {
        /// Which.
        node: String,
        /// Whether it is on.
        on: bool,
    },
    /// A node is cut off from everything, or no longer.
    Network {
        /// Which.
        node: String,
        /// Whether it is connected.
        up: bool,
    },
    /// A node is cut off from the storage network, or no longer.
    StorageNetwork {
        /// Which.
        node: String,
        /// Whether it is connected.
        up: bool,
    },
    /// A node has, and runs, another version of the software.
    Version {
        /// Which.
        node: String,
        /// The version.
        version: String,
    },
    /// A process holds a mount point.
    Holder {
        /// Where.
        node: String,
        /// The name of the process.
        command: String,
        /// The mount point.
        path: String,
    },
    /// The metadata server of a node becomes master; where there are none, its declared services lead.
    Master {
        /// Which.
        node: String,
    },
    /// The cluster's view lags by another length of time.
    Lag(Duration),
}

/// What goes wrong with one command that acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CommandFault {
    /// It ends with status 1 and does nothing.
    Fails,
    /// It does what it does, and ends with status 1 all the same.
    FailsAfter,
    /// It does nothing and does not end before its limit.
    Hangs,
    /// Its node loses power before it begins.
    NodeDiesBefore,
    /// Its node loses power while it is carried out.
    NodeDiesDuring,
    /// Its node loses power once it has ended.
    NodeDiesAfter,
    /// It is not carried out, and nobody can tell.
    ConnectionLostBefore,
    /// It is carried out, and nobody can tell.
    ConnectionLostAfter,
}
