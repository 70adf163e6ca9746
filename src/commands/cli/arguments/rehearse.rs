use std::path::{Path, PathBuf};

use clap::Args;

use super::shared::{ClusterFlags, OutputFlags, RunbookFlags, SshFlags, read_timeout};
use crate::rehearsal::Schedule;

#[derive(Debug, Clone, Args)]
// Only then is a real host reached.
#[command(mut_arg("ssh", |ssh| ssh.requires("from_live")), mut_arg("ssh_config", |file| file.requires("from_live")))]
pub(in crate::cli) struct RehearseFlags {
    #[command(flatten)]
    pub runbook: RunbookFlags,
    /// Start the simulation from the current state of the real cluster, and save that state to FILE.
    #[arg(long, value_name = "FILE", conflicts_with = "sim")]
    pub from_live: Option<PathBuf>,
    #[command(flatten)]
    pub ssh: SshFlags,
    /// How many faults to inject in each simulated run; every combination is tried.
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = clap::value_parser!(u8).range(0..=4))]
    pub faults: u8,
    /// After the systematic tests, try random combinations of faults for this long.
    #[arg(long, value_name = "DURATION", value_parser = read_timeout)]
    pub time: Option<std::time::Duration>,
    /// The random seed for --time; the same seed gives the same combinations of faults.
    #[arg(long, value_name = "NUMBER", default_value_t = 1)]
    pub seed: u64,
    /// Replay one sequence of faults copied from a rehearsal report, such as "17:lost,23:host-fails". Use "none" to run without faults.
    #[arg(long, value_name = "SCHEDULE", value_parser = read_schedule)]
    pub replay: Option<Schedule>,
    /// Exit with status 6 if a command cannot be simulated (reported as "not judged"), or if none of the simulated runs gets as far as making a change.
    #[arg(long)]
    pub strict: bool,
    #[command(flatten)]
    pub output: OutputFlags,
}

impl RehearseFlags {
    /// The same, on the simulated cluster of the shape in a file.
    pub fn on_shape(&self, file: &Path) -> RehearseFlags {
        let mut flags = self.clone();
        flags.from_live = None;
        flags.runbook.cluster = ClusterFlags {
            becomes: false,
            sim: Some(Some(file.to_path_buf())),
            inventory: None,
        };
        flags
    }
}

fn read_schedule(text: &str) -> Result<Schedule, String> {
    match text {
        "none" => Ok(Schedule::default()),
        _ => text
            .parse()
            .map_err(|error: crate::rehearsal::ScheduleError| error.to_string()),
    }
}
