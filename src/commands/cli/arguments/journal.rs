use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueEnum};

use super::shared::{LockFlags, OutputFlags, ReportFlags, SshFlags, WindowFlags, read_reason, read_timeout};

#[derive(Debug, Args)]
pub(in crate::cli) struct ResumeFlags {
    /// The run's name or a part of it; by default the newest run. To resume an older run, give its name.
    pub run: Option<String>,
    /// Read the run from a file written by `quorate export`.
    #[arg(long, value_name = "FILE", conflicts_with = "run")]
    pub from: Option<PathBuf>,
    /// Continue even though the runbook or the inventory has changed since the run started.
    #[arg(long)]
    pub accept_changes: bool,
    /// Run the remaining commands as root. Not needed if the run started with --become.
    #[arg(long = "become")]
    pub becomes: bool,
    /// Mark a step as done by hand or as skipped, and record the reason. STEP is its line number or its text. Nothing is run. This option can be repeated.
    #[arg(long, num_args = 4, value_names = ["done|skip", "STEP", "NODE", "WHY"])]
    pub mark: Vec<String>,
    /// Skip these hosts for the rest of the run; guards still take into account any of them that are down. This option can be repeated.
    #[arg(long, value_name = "HOSTS", conflicts_with = "mark")]
    pub skip: Vec<String>,
    /// Do all other hosts, without contacting this one. It is drained, and recorded as out.
    #[arg(long, value_name = "HOST=WHY", conflicts_with = "mark")]
    pub without: Vec<String>,
    /// Show what would be checked, skipped and run. Evaluates guards and facts, but changes nothing.
    #[arg(long, conflicts_with_all = ["mark", "from"])]
    pub dry_run: bool,
    #[command(flatten)]
    pub window: WindowFlags,
    /// The new path of the inventory, if the file has moved.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Option<PathBuf>,
    /// Supply a secret parameter again (secrets are not stored), or set a parameter added to the runbook since the run started.
    #[arg(long = "set", value_name = "NAME=VALUE")]
    pub set_or_read: Vec<String>,
    /// Like --set, but treat a leading @ as part of the value, not as a file reference.
    #[arg(long = "set-literal", value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    /// Answer yes to every `confirm`.
    #[arg(long)]
    pub yes: bool,
    /// Answer a question in advance.
    #[arg(long, value_name = "NAME=yes|no")]
    pub answer: Vec<String>,
    /// Continue despite a failing guard or a `quorate check` finding, and record the reason. The run's earlier overrides still apply.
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
    /// The run's name or a part of it; can be omitted if only one run is active.
    pub run: Option<String>,
    /// The reason for the pause, shown in the run's output and in `quorate status`.
    #[arg(long, value_name = "WHY", value_parser = read_reason)]
    pub reason: Option<String>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ArchiveFlags {
    /// Archive runs older than this, such as 90d.
    #[arg(long, value_name = "DURATION", value_parser = read_timeout)]
    pub older_than: Duration,
    /// Show how many runs would be archived, and change nothing.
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
    /// The output format. Use markdown for a post-mortem; html adds a timeline chart.
    #[arg(
        long,
        value_enum,
        hide_possible_values = true,
        hide_default_value = true,
        value_name = "human|json|markdown|html",
        default_value = "human"
    )]
    pub format: ShowFormat,
    /// Show the full output of every command.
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
