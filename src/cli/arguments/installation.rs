use std::path::PathBuf;

use clap::Args;

use super::shared::{ClusterFlags, OutputFlags, SshFlags};

#[derive(Debug, Args)]
pub(in crate::cli) struct InitFlags {
    /// The hosts, as ssh knows them: db1 db2, or 'db[1-3]'.
    #[arg(required_unless_present = "inventory", conflicts_with = "inventory")]
    pub hosts: Vec<String>,
    /// Take the hosts from this inventory of Ansible or ClusterShell.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Option<PathBuf>,
    /// The name of the cluster.
    #[arg(long)]
    pub name: Option<String>,
    /// The file to write; - prints it.
    #[arg(short, long, value_name = "FILE", default_value = "cluster.toml")]
    pub output: PathBuf,
    /// Also look for the system of your module NAME.runbook.
    #[arg(long, value_name = "NAME")]
    pub system: Vec<String>,
    #[command(flatten)]
    pub ssh: SshFlags,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct StatusFlags {
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// Take a run that nobody will continue off the list of unfinished runs.
    #[arg(long, value_name = "RUN")]
    pub forget: Option<String>,
    #[command(flatten)]
    pub output: OutputFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
}
