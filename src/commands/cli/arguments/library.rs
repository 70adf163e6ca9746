use std::path::PathBuf;

use clap::Args;
use clap_complete::Shell;

use super::OutputFlags;

#[derive(Debug, Args)]
pub(in crate::cli) struct NewFlags {
    /// The runbook's name, in lowercase letters, digits and dashes; its file is NAME.runbook. With the word
    /// `deploy` in it, the runbook deploys a release.
    pub name: String,
    /// The inventory of the target cluster.
    #[arg(short, long, value_name = "FILE")]
    pub inventory: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct RunbooksFlags {
    /// The runbooks, modules or example clusters to show or copy. Omit to list them all.
    pub names: Vec<String>,
    /// Copy the named files to this folder. Existing files are not replaced.
    #[arg(long, value_name = "FOLDER", requires = "names")]
    pub to: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ModulesFlags {
    /// List only modules that mention this word: a system, a service, a group or a runbook.
    pub word: Option<String>,
    #[command(flatten)]
    pub format: OutputFlags,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct CompletionFlags {
    /// The shell to generate completions for.
    pub shell: Shell,
}

#[derive(Debug, Args)]
pub(in crate::cli) struct ManFlags {
    /// The folder to write the man pages to; it must already exist.
    pub folder: PathBuf,
}
