use clap::Args;

use super::shared::{ClusterFlags, LockFlags, ReportFlags, SshFlags};

#[derive(Debug, Args)]
pub(in crate::cli) struct RollBackFlags {
    /// The run, as `quorate history` lists it; by default, your newest that has changed this cluster.
    pub run: Option<String>,
    /// Take it back only on these nodes.
    #[arg(short, long, value_name = "NODES")]
    pub limit: Option<String>,
    /// Do all other hosts, without contacting this one. It is drained, and recorded as out.
    #[arg(long, value_name = "HOST=WHY")]
    pub without: Vec<String>,
    /// Do not ask for confirmation, unless commands of the run stay.
    #[arg(long)]
    pub yes: bool,
    /// Answer a question in advance: commands-stay=yes continues although the run's commands are not taken back.
    #[arg(long, value_name = "NAME=yes|no")]
    pub answer: Vec<String>,
    /// Show what would change, with diffs, and change nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// Continue although this guard refuses: later-work@HOST leaves the paths that have changed since. The reason is recorded.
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
