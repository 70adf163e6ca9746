use std::path::PathBuf;

use clap::Args;

use super::shared::{ClusterFlags, OutputFlags, SshFlags};

#[derive(Debug, Args)]
pub(in crate::cli) struct InitFlags {
    /// The host names that you use with ssh: db1 db2, or 'db[1-3]'.
    #[arg(required_unless_present = "inventory", conflicts_with = "inventory")]
    pub hosts: Vec<String>,
    /// Read the hosts from this Ansible or ClusterShell inventory.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Option<PathBuf>,
    /// The name of the cluster.
    #[arg(long)]
    pub name: Option<String>,
    /// The file to write; use - for standard output.
    #[arg(short, long, value_name = "FILE", default_value = "cluster.toml")]
    pub output: PathBuf,
    /// Also look on the hosts for the software described in NAME.runbook (a module that you wrote).
    #[arg(long, value_name = "NAME")]
    pub system: Vec<String>,
    #[command(flatten)]
    pub ssh: SshFlags,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct StatusFlags {
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// Remove an abandoned run from the list of unfinished runs.
    #[arg(long, value_name = "RUN")]
    pub forget: Option<String>,
    #[command(flatten)]
    pub output: OutputFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
}
