//! Flags that several subcommands take.

use std::path::PathBuf;
use std::time::{Duration, SystemTime};

use clap::{Args, ValueEnum};

use crate::driver::{ConnectionOptions, LockOptions, read_until};
use crate::journal::Pausing;
use crate::project::{InventoryChoice, Project, ProjectError};

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum Format {
    Human,
    // Of a run one object a line.
    Json,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum ReportFormat {
    #[default]
    Human,
    Json,
    Csv,
}

impl From<Format> for ReportFormat {
    fn from(format: Format) -> ReportFormat {
        match format {
            Format::Human => ReportFormat::Human,
            Format::Json => ReportFormat::Json,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum SshProgram {
    // The one that is installed.
    Openssh,
}

/// Which cluster is meant.
#[derive(Debug, Clone, Default, Args)]
pub(in crate::cli) struct ClusterFlags {
    /// The inventory file. By default, quorate tries $QUORATE_INVENTORY, ./cluster.toml, /etc/quorate/cluster.toml and Ansible's own.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Option<PathBuf>,
    /// Use a simulated cluster, built from FILE, or from your inventory if the runbook fits it; otherwise a built-in example. The = is optional if FILE ends in .toml.
    #[arg(long, value_name = "FILE", num_args = 0..=1, require_equals = true)]
    #[expect(
        clippy::option_option,
        reason = "no flag, a bare flag, and a flag with its file are three things"
    )]
    pub sim: Option<Option<PathBuf>>,
    /// Run all commands on the nodes as root, through sudo.
    #[arg(long = "become")]
    pub becomes: bool,
}

impl ClusterFlags {
    /// Opens the cluster that is named; otherwise `unnamed` says where to look for one.
    pub fn open(&self, unnamed: InventoryChoice) -> Result<Project, ProjectError> {
        Project::new(&self.choice_or(unnamed)).map(|project| self.apply(project))
    }

    /// Completes the cluster as a runbook would see it, and applies `--become`.
    pub fn apply(&self, mut project: Project) -> Project {
        project.load_cluster();
        if self.becomes {
            project.become_root();
        }
        project
    }

    /// The cluster that is named; otherwise `unnamed` says where to look for one.
    pub fn choice_or(&self, unnamed: InventoryChoice) -> InventoryChoice {
        match (&self.sim, &self.inventory) {
            (Some(None), Some(file)) => InventoryChoice::SimulatedFile(file.clone()),
            (Some(Some(_)), Some(_)) => InventoryChoice::Two,
            (Some(shape), _) => InventoryChoice::Simulated(shape.clone()),
            (None, Some(file)) => InventoryChoice::File(file.clone()),
            (None, None) => unnamed,
        }
    }
}

/// A runbook, and what its author left open.
#[derive(Debug, Clone, Default, Args)]
pub(in crate::cli) struct RunbookFlags {
    /// The runbook; - reads standard input.
    pub file: PathBuf,
    /// Set a parameter of the runbook; NAME=@FILE reads the value from a file.
    #[arg(long = "set", value_name = "NAME=VALUE")]
    pub set_or_read: Vec<String>,
    /// Like --set, but treat a leading @ as part of the value, not as a file reference.
    #[arg(long = "set-literal", value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// Work on these nodes only; guards still look at the whole cluster.
    #[arg(long, value_name = "NODES")]
    pub limit: Option<String>,
    /// Continue despite a failing guard or a `quorate check` finding, and record the reason.
    #[arg(long = "override", value_name = "NAME[@NODE]=WHY")]
    pub overrides: Vec<String>,
}

/// How real hosts are reached.
#[derive(Debug, Clone, Default, Args)]
pub(in crate::cli) struct SshFlags {
    /// Use the system's ssh client, instead of the built-in one, for every connection.
    #[arg(long, value_enum, hide_possible_values = true, value_name = "openssh")]
    pub ssh: Option<SshProgram>,
    /// Use only this ssh configuration file.
    #[arg(long, value_name = "FILE")]
    pub ssh_config: Option<String>,
}

impl SshFlags {
    /// Whether every connection is made by the system's ssh.
    pub fn is_openssh_forced(&self) -> bool {
        self.ssh == Some(SshProgram::Openssh)
    }

    /// The same, as a project wants it.
    pub fn connection(&self, is_verbose: bool) -> ConnectionOptions {
        ConnectionOptions {
            is_openssh_forced: self.is_openssh_forced(),
            config: self.ssh_config.clone(),
            is_verbose,
        }
    }
}

/// What is said of the maintenance lock of a real cluster.
#[derive(Debug, Clone, Default, Args)]
pub(in crate::cli) struct LockFlags {
    /// The reason for the work; shown to anyone who finds the cluster locked.
    #[arg(long, value_name = "WHY", value_parser = read_reason)]
    pub reason: Option<String>,
    /// Take over the maintenance lock. The current holder will see your reason.
    #[arg(long, value_name = "WHY", value_parser = read_reason)]
    pub take_over: Option<String>,
    /// Take the maintenance lock on whichever nodes are reachable, even if they are not a majority.
    #[arg(long, value_name = "WHY", value_parser = read_reason)]
    pub degraded_lock: Option<String>,
}

impl LockFlags {
    /// The same, as a project wants it.
    pub fn wishes(&self) -> LockOptions {
        LockOptions {
            run: None,
            runbook: None,
            goes_on: false,
            is_sole: false,
            former_run: None,
            reason: self.reason.clone(),
            take_over: self.take_over.clone(),
            degraded: self.degraded_lock.clone(),
        }
    }
}

/// For a run that must fit into a maintenance window.
#[derive(Debug, Clone, Default, Args)]
pub(in crate::cli) struct WindowFlags {
    /// Pause the run after this many hosts; continue with `quorate resume`.
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..))]
    pub stop_after: Option<u32>,
    /// Pause before the next host if the work on it would not finish by this local time. The estimate is based on the slowest host so far.
    #[arg(long, value_name = "HH:MM", value_parser = read_until)]
    pub until: Option<(SystemTime, String)>,
    /// Start each line of the report with the time in UTC, for logs.
    #[arg(long)]
    pub timestamps: bool,
}

impl WindowFlags {
    pub fn pausing(&self) -> Pausing {
        Pausing {
            after_hosts: self.stop_after.map(|count| count as usize),
            until: self.until.clone(),
            pause_file: None,
        }
    }
}

/// In which form the output is printed.
#[derive(Debug, Clone, Args)]
pub(in crate::cli) struct OutputFlags {
    /// Print text for people, or JSON for programs.
    #[arg(
        long,
        value_enum,
        hide_possible_values = true,
        hide_default_value = true,
        value_name = "human|json",
        default_value = "human"
    )]
    pub format: Format,
}

impl Default for OutputFlags {
    fn default() -> OutputFlags {
        OutputFlags {
            format: Format::Human,
        }
    }
}

/// How a run is shown.
#[derive(Debug, Clone, Default, Args)]
pub(in crate::cli) struct ReportFlags {
    /// Print text for people, JSON for programs, or the tables of `show` as CSV.
    #[arg(
        long,
        value_enum,
        hide_possible_values = true,
        hide_default_value = true,
        value_name = "human|json|csv",
        default_value = "human"
    )]
    pub format: ReportFormat,
    /// Show the full output of every command. Also list the hosts for which quorate uses the system's ssh client.
    #[arg(short, long)]
    pub verbose: bool,
    /// Show only failures, the runbook's own output, and the final summary.
    #[arg(short, long, conflicts_with = "verbose")]
    pub quiet: bool,
    /// Show the most common output in full, and the other outputs as diffs against it.
    #[arg(long)]
    pub diff: bool,
}

/// Reads a reason, which says something.
pub(super) fn read_reason(text: &str) -> Result<String, String> {
    let reason = text.trim();
    match reason.is_empty() {
        true => Err("give a reason, in a few words".to_owned()),
        false => Ok(reason.to_owned()),
    }
}

/// Reads a duration that is longer than 0s.
pub(super) fn read_timeout(text: &str) -> Result<Duration, String> {
    let length = crate::value::read_duration(text)
        .ok()
        .filter(|length| !length.is_zero());
    length.ok_or_else(|| "expected a duration longer than 0s, such as 30s or 10m".to_owned())
}
