use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};

use super::shared::{LockFlags, OutputFlags, ReportFlags, SshFlags, WindowFlags, read_reason, read_timeout};

#[derive(Debug, Args)]
pub(in crate::cli) struct ResumeFlags {
    /// The run's name or a part of it; by default the newest run. An older run must be named.
    pub run: Option<String>,
    /// Read the run from a file written by `quorate export`.
    #[arg(long, value_name = "FILE", conflicts_with = "run")]
    pub from: Option<PathBuf>,
    /// Continue even though the runbook or the inventory has changed since.
    #[arg(long)]
    pub accept_changes: bool,
    /// Run the remaining commands as root; a run that had this flag keeps it.
    #[arg(long = "become")]
    pub becomes: bool,
    /// Record that a step was done by hand or is to be skipped, and why; runs nothing. May be repeated.
    #[arg(long, num_args = 4, value_names = ["done|skip", "STEP", "NODE", "WHY"])]
    pub mark: Vec<String>,
    /// Leave these hosts out for the rest of the run; budgets still count them. May be repeated.
    #[arg(long, value_name = "HOSTS", conflicts_with = "mark")]
    pub skip: Vec<String>,
    /// Show what would be checked, skipped and run; measure everything and change nothing.
    #[arg(long, conflicts_with_all = ["mark", "from"])]
    pub dry_run: bool,
    #[command(flatten)]
    pub window: WindowFlags,
    /// The inventory, if it has moved.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Option<PathBuf>,
    /// Pass a secret again, or a parameter that was added to the runbook.
    #[arg(long = "set", value_name = "NAME=VALUE")]
    pub set_or_read: Vec<String>,
    /// Like --set, but a leading @ is part of the value.
    #[arg(long = "set-literal", value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Answer yes to every `confirm`.
    #[arg(long)]
    pub yes: bool,
    /// Answer a question in advance.
    #[arg(long, value_name = "NAME=yes|no")]
    pub answer: Vec<String>,
    /// Override a guard or finding and record the reason, in addition to the run's own overrides.
    #[arg(long = "override", value_name = "NAME[@NODE]=WHY")]
    pub overrides: Vec<String>,
    #[command(flatten)]
    pub report: ReportFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
    #[command(flatten)]
    pub lock: LockFlags,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct PauseFlags {
    /// The run's name or a part of it; by default the only active run.
    pub run: Option<String>,
    /// The reason for the pause; the run prints it, and `quorate status` shows it.
    #[arg(long, value_name = "WHY", value_parser = read_reason)]
    pub reason: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ArchiveFlags {
    /// Archive runs older than this, such as 90d.
    #[arg(long, value_name = "DURATION", value_parser = read_timeout)]
    pub older_than: Duration,
    /// Count the runs without moving them.
    #[arg(long)]
    pub dry_run: bool,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ExportFlags {
    /// The run's name or a part of it; by default the newest run.
    pub run: Option<String>,
    /// The file to write, instead of standard output.
    #[arg(short, long, value_name = "FILE")]
    pub output: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct WatchFlags {
    /// The run's name or a part of it; by default the newest active run.
    pub run: Option<String>,
    #[command(flatten)]
    pub report: ReportFlags,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct HistoryFlags {
    #[command(flatten)]
    pub output: OutputFlags,
    /// Show at most this many runs.
    #[arg(short = 'n', long, value_name = "COUNT")]
    pub last: Option<usize>,
    /// Show only runs on this cluster.
    #[arg(long, value_name = "NAME")]
    pub cluster: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ShowFlags {
    /// The run's name or a unique part of it; by default the newest run.
    pub run: Option<String>,
    /// The output format; markdown suits a post-mortem, html adds a timeline picture.
    #[arg(
        long,
        value_enum,
        hide_possible_values = true,
        hide_default_value = true,
        value_name = "human|json|markdown|html",
        default_value = "human"
    )]
    pub format: ShowFormat,
    /// Show everything that commands printed.
    #[arg(short, long)]
    pub verbose: bool,
    /// Check the whole journal for tampering, instead of showing a run.
    #[arg(long, conflicts_with_all = ["run", "format", "verbose"])]
    pub verify: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(in crate::cli) enum ShowFormat {
    Human,
    // All that was kept, as one object.
    Json,
    Markdown,
    // One page that needs nothing else.
    Html,
}
