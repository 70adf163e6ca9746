use std::time::Duration;

use clap::Args;

use super::shared::{ClusterFlags, LockFlags, ReportFlags, SshFlags, read_timeout};

#[derive(Debug, Args)]
pub(in crate::cli) struct TakeOutFlags {
    /// How long the host stays out. After that it is overdue, and its alerts fire.
    #[arg(long = "for", value_name = "DURATION", value_parser = read_timeout, default_value = "2h")]
    pub length: Duration,
    #[command(flatten)]
    pub host: HostFlags,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct HostFlags {
    /// The host.
    pub host: String,
    /// Keep trying for this long while the cluster is locked, a guard refuses or the host does not answer.
    #[arg(long, value_name = "DURATION", value_parser = read_timeout)]
    pub wait: Option<Duration>,
    /// Answer yes to every `confirm` step of a module.
    #[arg(long)]
    pub yes: bool,
    /// Answer a question in advance: missed=yes puts a host back that has missed a run.
    #[arg(long, value_name = "NAME=yes|no")]
    pub answer: Vec<String>,
    /// Check the guards against the cluster's current state, but change nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Continue although this guard refuses. The reason is recorded.
    #[arg(long = "override", value_name = "NAME=WHY")]
    pub overrides: Vec<String>,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    #[command(flatten)]
    pub report: ReportFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
    #[command(flatten)]
    pub lock: LockFlags,
}
