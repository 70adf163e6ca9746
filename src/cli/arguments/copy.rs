use clap::Args;

use super::shared::{ClusterFlags, LockFlags, ReportFlags, SshFlags};

#[derive(Debug, Default, Args)]
pub(in crate::cli) struct CopyFlags {
    /// The files or folders, and last NODES:PATH, where they go; a / at the end of the path keeps their names.
    #[arg(required = true, num_args = 2.., value_names = ["FILE", "NODES:PATH"])]
    pub files: Vec<String>,
    /// The owner of the copies, such as app or app:web; by default that of the file that is replaced.
    #[arg(long)]
    pub owner: Option<String>,
    /// The mode of the copies, such as 640 or go-w; by default that of the file that is replaced. Files in a folder keep theirs.
    #[arg(long)]
    pub mode: Option<String>,
    /// Copy as root, by sudo or doas.
    #[arg(long)]
    pub as_root: bool,
    /// Do not ask first.
    #[arg(long)]
    pub yes: bool,
    /// Show what would change, with the differences, and change nothing.
    #[arg(long)]
    pub dry_run: bool,
    /// With --dry-run, also show the differences in files that not everyone can read.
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
    /// NODES:PATH of files, folders or patterns, and last the folder where they go, each as FOLDER/NODE/NAME.
    #[arg(required = true, num_args = 2.., value_names = ["NODES:PATH", "FOLDER"])]
    pub files: Vec<String>,
    /// Read as root, by sudo or doas.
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
