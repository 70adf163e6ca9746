use clap::Args;

use super::shared::{ClusterFlags, LockFlags, ReportFlags, SshFlags};

#[derive(Debug, Default, Args)]
pub(in crate::cli) struct CopyFlags {
    /// Local files or folders, then the destination as NODES:PATH; end PATH with / to copy into that folder.
    #[arg(required = true, num_args = 2.., value_names = ["FILE", "NODES:PATH"])]
    pub files: Vec<String>,
    /// The owner of the copies, such as app or app:web; by default a replaced file keeps its owner.
    #[arg(long)]
    pub owner: Option<String>,
    /// The permissions of the copies, such as 640 or go-w; not applied to files inside a copied folder. By default, a replaced file keeps its permissions.
    #[arg(long)]
    pub mode: Option<String>,
    /// Copy as root, through sudo or doas.
    #[arg(long)]
    pub as_root: bool,
    /// Do not ask for confirmation.
    #[arg(long)]
    pub yes: bool,
    /// Do all other hosts, without contacting this one. It is drained, and recorded as out.
    #[arg(long, value_name = "HOST=WHY")]
    pub without: Vec<String>,
    /// Show what would change, with diffs, and change nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// With --dry-run, also show diffs of files that are not world-readable.
    #[arg(long, requires = "dry_run")]
    pub show_private: bool,
    /// Copy to at most this many nodes at once.
    #[arg(short, long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
    pub fanout: Option<u16>,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    #[command(flatten)]
    pub report: ReportFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
    #[command(flatten)]
    pub lock: LockFlags,
}

#[derive(Debug, Default, Args)]
pub(in crate::cli) struct FetchFlags {
    /// Remote files, folders or patterns as NODES:PATH, then a local folder. Each fetched file or folder is saved as FOLDER/NODE/NAME.
    #[arg(required = true, num_args = 2.., value_names = ["NODES:PATH", "FOLDER"])]
    pub files: Vec<String>,
    /// Read as root, through sudo or doas.
    #[arg(long)]
    pub as_root: bool,
    /// Fetch from at most this many nodes at once.
    #[arg(short, long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
    pub fanout: Option<u16>,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    #[command(flatten)]
    pub report: ReportFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
    #[command(flatten)]
    pub lock: LockFlags,
}
