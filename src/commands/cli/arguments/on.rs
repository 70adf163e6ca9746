use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::{ArgGroup, Args, Command};

use super::RunFlags;
use super::shared::{ClusterFlags, Format, LockFlags, OutputFlags, SshFlags, WindowFlags, read_timeout};
use crate::value::write_duration;

#[derive(Debug, Default, Args)]
#[command(group(ArgGroup::new("change").multiple(true)))]
pub(in crate::cli) struct OnFlags {
    /// The nodes: names, sets such as node[1-5], groups, or `all`.
    pub nodes: String,
    /// The shell command to run on each node. Put quorate's flags before it.
    #[arg(required = true, trailing_var_arg = true, allow_hyphen_values = true)]
    pub command: Vec<String>,
    /// Treat the command as a change: ask for confirmation, take the maintenance lock, apply the same guards as `quorate run`, and record it in the journal.
    #[arg(long, group = "change")]
    pub act: bool,
    /// Like --act, but take each host out of service for the command, with as many at once as is safe.
    #[arg(long, group = "change")]
    pub rolling: bool,
    /// With --rolling, run the command on this machine for each host; {} stands for the host's name.
    #[arg(long, requires = "rolling", conflicts_with = "as_root")]
    pub locally: bool,
    /// With --rolling, a command that ends with 0 where the application works. Then only one host may be down at a time.
    #[arg(long, value_name = "COMMAND", requires = "rolling")]
    pub works: Option<String>,
    /// With --rolling, how long the first host must work before the others follow.
    #[arg(long, value_name = "DURATION", requires = "rolling", value_parser = read_timeout)]
    pub watch: Option<Duration>,
    /// Run the command as root, through sudo or doas.
    #[arg(long)]
    pub as_root: bool,
    /// With --act or --rolling, do not ask for confirmation.
    #[arg(long, requires = "change")]
    pub yes: bool,
    /// Continue although this guard refuses. The reason is recorded.
    #[arg(long = "override", value_name = "NAME[@NODE]=WHY", requires = "change")]
    pub overrides: Vec<String>,
    /// Do all other hosts, without contacting this one. It is drained, and recorded as out.
    #[arg(long, value_name = "HOST=WHY")]
    pub without: Vec<String>,
    /// Show what would run on which nodes, without running it.
    #[arg(long)]
    pub dry_run: bool,
    /// Do not pass standard input to the command.
    #[arg(short, long)]
    pub no_input: bool,
    /// Run on at most this many nodes at once.
    #[arg(short, long, value_name = "COUNT", value_parser = clap::value_parser!(u16).range(1..))]
    pub fanout: Option<u16>,
    /// How long the command may take on each node.
    #[arg(long, value_name = "DURATION", value_parser = read_timeout)]
    pub timeout: Option<Duration>,
    /// Write each node's output to FOLDER/NODE.
    #[arg(long, value_name = "FOLDER", conflicts_with = "change")]
    pub output: Option<PathBuf>,
    #[command(flatten)]
    pub window: WindowFlags,
    #[command(flatten)]
    pub cluster: ClusterFlags,
    #[command(flatten)]
    pub format: OutputFlags,
    #[command(flatten)]
    pub ssh: SshFlags,
    #[command(flatten)]
    pub lock: LockFlags,
}

impl OnFlags {
    /// The first word behind the command that is meant for quorate, and would reach the nodes instead.
    pub fn misplaced_flag(&self) -> Option<&str> {
        let (first, rest) = self.command.split_first()?;
        let is_quoted = first.contains(|letter: char| letter.is_whitespace() || ";&|<>".contains(letter));
        let ours = [
            OnFlags::augment_args(Command::new("on")),
            RunFlags::augment_args(Command::new("run")),
        ];
        let is_ours = |word: &str| {
            let mut flags = ours.iter().flat_map(Command::get_arguments);
            match word.strip_prefix("--") {
                Some(long) => long == "color" || flags.any(|flag| flag.get_long() == Some(long)),
                None => {
                    let short = word.strip_prefix('-').and_then(|rest| rest.chars().next());
                    short.is_some() && flags.any(|flag| flag.get_short() == short)
                }
            }
        };
        // Many programs have `-i` and `--dry-run` too. Without quotes, only what follows shows whose they are.
        let is_inventory = |file: &str| {
            let known = ["toml", "yml", "yaml", "ini", "json"];
            let file = Path::new(file);
            file.is_file()
                && file
                    .extension()
                    .is_some_and(|end| known.iter().any(|it| end.eq_ignore_ascii_case(it)))
        };
        let misplaced = rest.iter().enumerate().find(|(at, word)| {
            let (name, value) = word
                .split_once('=')
                .map_or((word.as_str(), None), |(a, b)| (a, Some(b)));
            match name {
                "--sim" | "--act" | "--as-root" => true,
                _ if is_quoted => is_ours(name),
                "--dry-run" => {
                    self.acts()
                        && rest[..*at]
                            .iter()
                            .all(|before| before.starts_with("--") && is_ours(before))
                }
                "-i" | "--inventory" => {
                    let is_last = rest[*at..].iter().skip(2).all(|after| is_ours(after));
                    is_last
                        && value
                            .or(rest.get(at + 1).map(String::as_str))
                            .is_some_and(is_inventory)
                }
                _ => false,
            }
        });
        misplaced.map(|(_, word)| word.as_str())
    }

    /// The options that another call needs to do the same on other nodes.
    pub fn subcommand(&self) -> Vec<String> {
        let switches = [
            ("--act", self.act),
            ("--rolling", self.rolling),
            ("--locally", self.locally),
            ("--as-root", self.as_root),
        ];
        let switches = switches.into_iter().filter(|(_, is_set)| *is_set);
        let mut words = vec!["on".to_owned()];
        words.extend(switches.map(|(name, _)| name.to_owned()));
        words.extend(self.works.iter().map(|works| format!("--works={works}")));
        words.extend(
            self.timeout
                .map(|limit| format!("--timeout={}", write_duration(limit))),
        );
        words
    }

    pub fn acts(&self) -> bool {
        self.act || self.rolling
    }

    /// Whether the answers are for people.
    pub fn is_for_people(&self) -> bool {
        self.format.format == Format::Human
    }
}
