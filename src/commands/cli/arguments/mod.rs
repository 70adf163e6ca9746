//! The subcommands and flags, as clap reads them.

mod absence;
mod copy;
mod groups;
mod installation;
mod journal;
mod library;
mod on;
mod rehearse;
mod roll_back;
mod shared;

use std::ffi::OsString;
use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, Parser, Subcommand, ValueEnum};

pub(super) use absence::{HostFlags, TakeOutFlags};
pub(super) use copy::{CopyFlags, FetchFlags};
pub(super) use groups::command_line;
pub(super) use installation::{InitFlags, StatusFlags};
pub(super) use journal::{
    ArchiveFlags, ExportFlags, HistoryFlags, PauseFlags, ResumeFlags, ShowFlags, ShowFormat, WatchFlags,
};
pub(super) use library::{CompletionFlags, ManFlags, ModulesFlags, NewFlags, RunbooksFlags};
pub(super) use on::OnFlags;
pub(super) use rehearse::RehearseFlags;
pub(super) use roll_back::RollBackFlags;
use shared::read_timeout;
pub(super) use shared::{
    ClusterFlags, Format, LockFlags, OutputFlags, ReportFlags, ReportFormat, RunbookFlags, SshFlags,
    WindowFlags,
};

const HELP_WIDTH: usize = 80;

const EXAMPLES: &str = "\
Examples:
  quorate init 'web[1-3]'           write cluster.toml for these hosts
  quorate check update.runbook      find mistakes; no node is contacted
  quorate run update.runbook --sim  try it on a simulated cluster
  quorate run update.runbook        run it on the real cluster

Exit codes: 0 done, 1 a step failed, 2 usage error, 3 the runbook has errors, 4 a guard refused, \
5 a node could not be reached, 6 the outcome of a step is unknown, 7 the cluster is locked, \
8 a question was declined or not answered, 9 the run is paused, 130 interrupted.";

const GUARDS: &str = "\
Guards: quorate checks budgets and guards before each stop, restart, reboot, package upgrade, and \
restart of the network, the firewall or a container engine. It watches unknown commands such as \
./deploy.sh, and guards them once they have restarted a service. It cannot guard that first restart, \
a restart after the command has ended, or a system that the inventory does not mention.";

const INVENTORIES: &str = "\
Formats:
  cluster.toml             quorate's format: name, system, groups, nodes
  NAME.ini, NAME           Ansible's sections: [web], [web:vars], [all:children]
  NAME.yml, NAME.json      Ansible's groups, each with hosts, children and vars
  a program                prints Ansible's JSON when it is given --list
  groups.d/NAME.yaml, groups.d, groups.conf, groups
                           ClusterShell's groups in files
  NAME                     hosts or sets such as node[01-16], one per line
  a folder                 of Ansible inventories, merged

Example: quorate inventory show -i hosts.ini --format json";

/// Run maintenance runbooks on clusters, with built-in guards.
#[derive(Debug, Parser)]
#[command(name = "quorate", version, after_help = EXAMPLES, max_term_width = HELP_WIDTH)]
pub(super) struct Arguments {
    /// When to use colours; auto uses them on a terminal, unless NO_COLOR is set.
    #[arg(
        long,
        global = true,
        value_enum,
        hide_possible_values = true,
        hide_default_value = true,
        value_name = "auto|always|never",
        default_value = "auto"
    )]
    pub color: Color,
    /// A file or program with the password of Ansible's vaults.
    #[arg(long, global = true, value_name = "FILE", hide_short_help = true)]
    pub vault_password_file: Vec<PathBuf>,
    /// When run in a terminal without a command, quorate opens the interactive prompt.
    #[command(subcommand)]
    pub command: Option<Command>,
}

impl Command {
    /// Whether it contacts hosts, or writes a script that will.
    pub fn needs_secrets(&self) -> bool {
        match self {
            Command::Plan(flags) => flags.measure,
            other => matches!(
                other,
                Command::Init(_)
                    | Command::Status(_)
                    | Command::Repl(_)
                    | Command::Run(_)
                    | Command::On(_)
                    | Command::TakeOut(_)
                    | Command::PutBack(_)
                    | Command::Copy(_)
                    | Command::Fetch(_)
                    | Command::Resume(_)
                    | Command::RollBack(_)
                    | Command::Pause(_)
                    | Command::Expand(_)
                    | Command::RunExpanded(_)
            ),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum Color {
    // On a terminal, unless NO_COLOR is set; CLICOLOR_FORCE forces them.
    Auto,
    Always,
    Never,
}

#[derive(Debug, Subcommand)]
pub(super) enum Command {
    /// Inspect hosts (read-only) and write an inventory for them.
    #[command(after_help = "Example: quorate init 'db[1-3]' --name shop")]
    Init(InitFlags),
    /// Show each system's health, which hosts can be taken down, unfinished runs, and the maintenance lock.
    #[command(
        after_help = "Exit codes: 0 healthy, 4 unhealthy or misconfigured, 5 a host is unreachable.\n\nExample: quorate status --sim=etcd_member_down"
    )]
    Status(StatusFlags),
    /// Open an interactive prompt that runs runbook statements one at a time.
    #[command(after_help = "Example: quorate repl -i cluster.toml")]
    Repl(ReplFlags),
    /// Run a runbook.
    #[command(
        after_help = "Example: quorate run deploy.runbook --set version=2.4 --limit 'web[1-3]'",
        after_long_help = format!("{GUARDS}\n\nExample: quorate run deploy.runbook --set version=2.4 --limit 'web[1-3]'")
    )]
    Run(RunFlags),
    /// Run one command on many nodes; nodes with the same output are shown together.
    #[command(
        after_help = "Examples:\n  quorate on web uptime\n  quorate on 'node[1-5]' --as-root 'df -h | tail -n 1'\n  quorate on web --act systemctl reload nginx\n  quorate on web --rolling ./deploy.sh\n  quorate on all --rolling --locally 'ansible-playbook site.yml --limit {}'"
    )]
    On(OnFlags),
    /// Take a host out of service for hours: check the guards, silence, drain and hand over.
    #[command(after_help = "Example: quorate take-out db2 --reason 'replace a DIMM' --for 4h")]
    TakeOut(TakeOutFlags),
    /// Return a host to service after `take-out`, once it is well.
    #[command(after_help = "Example: quorate put-back db2")]
    PutBack(HostFlags),
    /// Copy files to many nodes; only files that differ are replaced.
    #[command(
        after_help = "Examples:\n  quorate copy app.conf web:/etc/\n  quorate copy app.conf 'web[1-5]:/etc/app.conf' --as-root --mode 640"
    )]
    Copy(CopyFlags),
    /// Fetch files from many nodes.
    #[command(after_help = "Example: quorate fetch web:/var/log/app.log logs   writes logs/web1/app.log")]
    Fetch(FetchFlags),
    /// Continue an interrupted run without repeating completed steps.
    #[command(
        after_help = "Examples:\n  quorate resume          the newest run, if it is unfinished\n  quorate resume deploy --mark done 'run \"./migrate\"' web2 'done by hand'\n  quorate resume --from run.json -i cluster.toml"
    )]
    Resume(ResumeFlags),
    /// Take back what a run has changed: files, links, folders and packages.
    #[command(
        after_help = "Examples:\n  quorate roll-back              your newest change\n  quorate roll-back 20270108-181003-deploy-6982 --dry-run"
    )]
    RollBack(RollBackFlags),
    /// Pause a run from another terminal; the hosts in progress finish first.
    #[command(after_help = "Example: quorate pause --reason 'the batch job starts early'")]
    Pause(PauseFlags),
    /// Export a run to a file, so that `quorate resume --from FILE` can continue it on another machine.
    #[command(after_help = "Example: quorate export update-nodes -o run.json")]
    Export(ExportFlags),
    /// List past runs, newest first.
    #[command(after_help = "Example: quorate history --cluster pcs1 -n 10")]
    History(HistoryFlags),
    /// Move old finished runs from the journal to an archive.
    #[command(after_help = "Example: quorate archive --older-than 90d")]
    Archive(ArchiveFlags),
    /// Show a run: its plan, what happened, and what remains.
    #[command(after_help = "Example: quorate show update-nodes --format html > run.html")]
    Show(ShowFlags),
    /// Follow a run from another terminal, until it ends.
    #[command(
        after_help = "Examples:\n  quorate watch                the newest active run\n  quorate watch update-nodes\n\nExits with the run's exit code."
    )]
    Watch(WatchFlags),
    /// Check runbooks for mistakes; no node is contacted.
    #[command(after_help = "Example: quorate check *.runbook")]
    Check(CheckFlags),
    /// Test a runbook on a simulated cluster by injecting every fault at every step.
    #[command(
        after_help = "Examples:\n  quorate rehearse update --sim                  one fault at a time\n  quorate rehearse update --sim --faults 2       every pair of faults\n  quorate rehearse update --sim --time 60s       also random combinations\n  quorate rehearse update --from-live now.toml   from the cluster's state\n\nExit codes: 0 every safety promise (such as keeping a quorum) held, 2 usage error, 3 the runbook has errors, 4 a promise was broken."
    )]
    Rehearse(RehearseFlags),
    /// Show what a runbook will do, as plain commands with comments; no node is contacted.
    #[command(
        after_help = "Examples:\n  quorate plan update-nodes -i cluster.toml\n  quorate plan update-nodes --measure   also ask the cluster"
    )]
    Plan(PlanFlags),
    /// Write a documentation page for a runbook: purpose, parameters, guards, plan, and what to do when it stops.
    #[command(
        after_help = "Examples:\n  quorate doc update-nodes > update-nodes.md   the page also works as a runbook\n  quorate doc update-nodes --format html > update-nodes.html"
    )]
    Doc(DocFlags),
    /// Compare two versions of a runbook; changes that reduce safety are listed first.
    #[command(
        after_help = "Compares the steps, guards, services, modules and resulting plans of the two versions. Ignores comments and layout, and contacts no node. Exits with 0 if nothing changed, and with 1 if anything did.\n\nExample: quorate diff old.runbook new.runbook -i cluster.toml"
    )]
    Diff(DiffFlags),
    /// List a runbook as plain shell commands, in a script that quorate runs with its guards.
    #[command(
        after_help = "Examples:\n  quorate expand update.runbook > update.sh   review it, then: sh update.sh\n  quorate expand update.runbook --plain       only the commands"
    )]
    Expand(ExpandFlags),
    /// Run a script that `quorate expand` wrote. The script calls this itself.
    #[command(hide = true, override_usage = "sh SCRIPT [NAME=VALUE]... [OPTIONS]")]
    RunExpanded(ExpandedFlags),
    /// Create a new runbook from a working template.
    #[command(after_help = "Example: quorate new restart-mds")]
    New(NewFlags),
    /// List the runbooks and example clusters that come with quorate, or copy them.
    #[command(
        after_help = "Examples:\n  quorate runbooks                         list them\n  quorate runbooks update-nodes --to .     copy one to edit it\n  quorate run update-nodes --sim           run one unmodified"
    )]
    Runbooks(RunbooksFlags),
    /// List the supported systems, with their services and runbooks.
    #[command(
        after_help = "Examples:\n  quorate modules              list them\n  quorate modules kafka        find one\n  quorate runbooks zookeeper   list what a module has"
    )]
    Modules(ModulesFlags),
    /// Format runbooks.
    #[command(after_help = "Example: quorate fmt --check *.runbook")]
    Fmt(FormatFlags),
    /// Start the language server (LSP): diagnostics, completion and hover help for editors.
    #[command(
        after_help = "Example: quorate lsp -i cluster.toml\n\nYour editor starts the server; see docs/editors.md for setup."
    )]
    Lsp(LspFlags),
    /// Expand, abbreviate or count a set of nodes, such as node[1-5].
    #[command(after_help = "Example: quorate nodes fold node1 node2 node3")]
    Nodes(NodesFlags),
    /// Show the inventory.
    #[command(after_help = "Example: quorate inventory show -i cluster.toml")]
    Inventory(InventoryFlags),
    /// Print a completion script for a shell.
    #[command(after_help = "Example: source <(quorate completions bash)")]
    Completions(CompletionFlags),
    /// Write the man pages into a folder.
    #[command(hide = true)]
    ManPages(ManFlags),
}

#[derive(Debug, Default, Args)]
pub(super) struct ReplFlags {
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// Make changes without asking first, and answer yes to every `confirm`. This choice is recorded in the journal.
    #[arg(long)]
    pub yes: bool,
    #[command(flatten)]
    pub ssh: SshFlags,
    #[command(flatten)]
    pub lock: LockFlags,
}

#[derive(Debug, Clone, Default, Args)]
pub(super) struct RunFlags {
    #[command(flatten)]
    pub runbook: RunbookFlags,
    /// Answer yes to every `confirm` step in the runbook. On a simulated cluster, answer yes to every question.
    #[arg(long)]
    pub yes: bool,
    /// Answer a question in advance. NAME is the question's name, set with `as` in the runbook. Unnamed questions are numbered: confirm-1, manual-1, outage-1 and so on.
    #[arg(long, value_name = "NAME=yes|no")]
    pub answer: Vec<String>,
    /// Work on at most this many nodes at once.
    #[arg(short, long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
    pub fanout: Option<u16>,
    /// Do all other hosts, without contacting this one. It is drained, and recorded as out.
    #[arg(long, value_name = "HOST=WHY")]
    pub without: Vec<String>,
    /// Set by a subcommand that writes its own runbook: its name, and the options that the parameters lack.
    #[arg(skip)]
    pub subcommand: Vec<String>,
    /// Ask before each change.
    #[arg(long)]
    pub step: bool,
    /// The time limit for commands that do not set one; 5m by default.
    #[arg(long, value_name = "DURATION", value_parser = read_timeout)]
    pub timeout: Option<Duration>,
    /// Check the guards against the cluster's current state, but change nothing.
    #[arg(long)]
    pub dry_run: bool,
    #[command(flatten)]
    pub window: WindowFlags,
    #[command(flatten)]
    pub report: ReportFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
    #[command(flatten)]
    pub lock: LockFlags,
}

#[derive(Debug, Args)]
pub(super) struct CheckFlags {
    /// The runbooks; - reads standard input.
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// The output format: human-readable text, JSON, GitHub annotations, or SARIF for code scanning.
    #[arg(long, value_enum, default_value = "human")]
    pub format: CheckFormat,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum CheckFormat {
    Human,
    Json,
    Github,
    Sarif,
}

#[derive(Debug, Args)]
pub(super) struct PlanFlags {
    #[command(flatten)]
    pub runbook: RunbookFlags,
    /// The output format: human-readable text, JSON, or Markdown for a wiki or change request.
    #[arg(long, value_enum, default_value = "human")]
    pub format: PlanFormat,
    /// Check the guards against the cluster's current state, but change nothing. Same as `run --dry-run`.
    #[arg(long, conflicts_with = "format")]
    pub measure: bool,
    #[command(flatten)]
    pub ssh: SshFlags,
}

#[derive(Debug, Args)]
pub(super) struct DocFlags {
    /// The runbook; - reads standard input.
    pub file: PathBuf,
    /// Set a parameter's value for the generated page.
    #[arg(long = "set", value_name = "NAME=VALUE")]
    pub set_or_read: Vec<String>,
    /// Like --set, but treat a leading @ as part of the value, not as a file reference.
    #[arg(long = "set-literal", value_name = "NAME=VALUE")]
    pub set: Vec<String>,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    /// The output format: Markdown, or a single HTML page.
    #[arg(long, value_enum, default_value = "markdown")]
    pub format: DocFormat,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum DocFormat {
    Markdown,
    Html,
}

#[derive(Debug, Args)]
pub(super) struct DiffFlags {
    /// The older version of the runbook.
    pub old: PathBuf,
    #[command(flatten)]
    pub runbook: RunbookFlags,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(super) enum PlanFormat {
    Human,
    Json,
    Markdown,
}

#[derive(Debug, Args)]
pub(super) struct ExpandFlags {
    #[command(flatten)]
    pub runbook: RunbookFlags,
    /// Print only the commands that a person would type, with the checks as comments. This form has no guards.
    #[arg(long, conflicts_with = "timeout")]
    pub plain: bool,
    /// Work on at most this many nodes at once.
    #[arg(short, long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
    pub fanout: Option<u16>,
    /// The time limit for commands that do not set one; 5m by default.
    #[arg(long, value_name = "DURATION", value_parser = read_timeout)]
    pub timeout: Option<Duration>,
    /// Use only this ssh configuration file.
    #[arg(long, value_name = "FILE")]
    pub ssh_config: Option<String>,
}

#[derive(Debug, Args)]
pub(super) struct ExpandedFlags {
    #[command(flatten)]
    pub run: RunFlags,
    /// Set a parameter; NAME_file=FILE reads a secret one from a file.
    #[arg(value_name = "NAME=VALUE")]
    pub assignments: Vec<String>,
    // The shell's `$0`, which is no file if the script was piped or pasted.
    #[arg(long, hide = true)]
    pub script: PathBuf,
}

#[derive(Debug, Args)]
pub(super) struct FormatFlags {
    /// The runbooks; - reads standard input and writes standard output.
    #[arg(required = true)]
    pub files: Vec<PathBuf>,
    /// Change nothing; list the files that would change, and exit with 1 if there are any.
    #[arg(long)]
    pub check: bool,
}

#[derive(Debug, Args)]
pub(super) struct NodesFlags {
    #[command(subcommand)]
    pub action: NodesAction,
}

#[derive(Debug, Subcommand)]
pub(super) enum NodesAction {
    /// List every node in a set.
    #[command(after_help = "Example: quorate nodes expand 'node[01-16]!node07'")]
    Expand(SetFlags),
    /// Print a node set in compact form, such as node[1-5].
    #[command(after_help = "Example: quorate nodes fold node1 node2 node3")]
    Fold(SetFlags),
    /// Print the number of nodes in a set.
    #[command(after_help = "Example: quorate nodes count @mds_nodes -i cluster.toml")]
    Count(SetFlags),
}

#[derive(Debug, Args)]
pub(super) struct LspFlags {
    #[command(flatten)]
    pub cluster: ClusterFlags,
    // Some editors always pass it; there is no other way to talk.
    #[arg(long, hide = true)]
    pub stdio: bool,
}

#[derive(Debug, Args)]
pub(super) struct SetFlags {
    /// Node sets, such as node[1-5,9], n[1-9]!n5 or @group. Several sets are merged.
    #[arg(required = true)]
    pub sets: Vec<String>,
    /// The inventory that defines the groups.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(super) struct InventoryFlags {
    #[command(subcommand)]
    pub action: InventoryAction,
}

#[derive(Debug, Subcommand)]
pub(super) enum InventoryAction {
    /// Print the cluster, its groups, and the variables of its nodes.
    #[command(after_help = INVENTORIES)]
    Show {
        #[command(flatten)]
        cluster: ClusterFlags,
        #[command(flatten)]
        output: OutputFlags,
    },
}

/// Joins `--sim FILE.toml` to `--sim=FILE.toml`.
///
/// A value that may be absent cannot be told from the runbook by its place: what ends in
/// `.toml` is a shape, everything else stands for itself.
pub(super) fn join_shape(arguments: impl Iterator<Item = OsString>) -> Vec<OsString> {
    let mut joined: Vec<OsString> = Vec::new();
    let mut is_over = false;
    for argument in arguments {
        let text = argument.to_string_lossy();
        let is_shape = text.to_ascii_lowercase().ends_with(".toml") && !text.starts_with('-');
        match joined.last_mut() {
            Some(last) if !is_over && is_shape && *last == "--sim" => {
                last.push("=");
                last.push(argument);
            }
            _ => {
                is_over |= argument == "--";
                joined.push(argument);
            }
        }
    }
    joined
}

#[cfg(test)]
mod tests {
    use super::*;
    use clap::CommandFactory;

    #[test]
    fn the_flags_fit_together() {
        Arguments::command().debug_assert();
    }

    #[test]
    fn a_shape_is_told_from_the_runbook() {
        let cases = [
            // what is typed, the runbook, the shape
            ("run --sim a.runbook", "a.runbook", None),
            ("run a.runbook --sim", "a.runbook", None),
            ("run --sim lag.toml a.runbook", "a.runbook", Some("lag.toml")),
            ("run a.runbook --sim=other", "a.runbook", Some("other")),
            ("run --sim -- a.toml", "a.toml", None),
        ];
        for (typed, file, shape) in cases {
            let words = std::iter::once("quorate")
                .chain(typed.split(' '))
                .map(OsString::from);
            let arguments = Arguments::try_parse_from(join_shape(words)).expect(typed);
            let Some(Command::Run(flags)) = arguments.command else {
                panic!("{typed}")
            };
            let runbook = flags.runbook;
            assert_eq!(runbook.file, PathBuf::from(file), "{typed}");
            assert_eq!(runbook.cluster.sim, Some(shape.map(PathBuf::from)), "{typed}");
        }
    }
}
