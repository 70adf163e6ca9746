//! What the prompt starts beside the session: shells, commands of this machine, and runs of their own.

use std::collections::BTreeMap;
use std::path::Path;
use std::process::Command;

use super::conversation::{Conversation, Refusal};
use super::session::{Done, DoneKind};
use super::speech::say;
use super::words::split_words;
use crate::driver::write_now;
use crate::project::read_limit;
use crate::shell::{find_outer_variables, text_for_shell};
use crate::value::{CommandLine, Shell};

impl Conversation {
    /// Runs a runbook as `quorate run` does. On real nodes it has a journal of its own, so that it can be resumed.
    pub fn run_runbook(&mut self, text: &str) -> Result<(), String> {
        self.refuse_values(text)?;
        let mut words = split_words(text)?.into_iter();
        let file = words.next().ok_or("write `:run FILE NAME=VALUE`")?;
        let words: Vec<String> = words.collect();
        let given: Option<BTreeMap<String, String>> = words
            .iter()
            .filter(|word| !word.starts_with('-'))
            .map(|word| {
                word.split_once('=')
                    .map(|(name, value)| (name.to_owned(), value.to_owned()))
            })
            .collect();
        // Flags, and words that are wrong, are for the command line to read.
        let is_beside = !self.session.is_real() && self.session.suits(Path::new(&file));
        let code = match given.filter(|given| is_beside && given.len() == words.len()) {
            Some(given) => Some(i32::from(self.run_beside(&file, given)?)),
            None => self.run_apart(&file, &words)?,
        };
        self.note(&format!("run {text}"));
        let code_text = code.map_or("a signal".to_owned(), |code| format!("exit code {code}"));
        let outcome = match code {
            Some(0) => Done::WELL.to_owned(),
            _ => format!("ended with {code_text}"),
        };
        if code != Some(0) {
            say!("the run ended with {code_text}");
            self.refusal = Some(Refusal {
                line: format!("run {text}"),
                message: format!("the runbook ended with {code_text}; see its report for the reason"),
                help: self
                    .session
                    .is_real()
                    .then(|| "`!quorate show` prints the report again".to_owned()),
                measured: Vec::new(),
                is_guarded: false,
            });
        }
        self.done.push(Done {
            at: write_now(),
            text: format!("run {text}"),
            written: String::new(),
            uses: Vec::new(),
            kind: DoneKind::Act,
            outcome,
            only_here: Some(match code {
                Some(0) => "it is a separate runbook".to_owned(),
                _ => "it is a separate runbook, and may have made changes before it failed".to_owned(),
            }),
            // Nothing was begun where it was not found, not checked, or locked out.
            is_runbook: !matches!(code, Some(2 | 3 | 7)),
        });
        if self.is_quick() {
            let _ = self.look();
        }
        Ok(())
    }

    /// Refuses a value of the session in a line that is no statement, and so would not get it.
    fn refuse_values(&self, text: &str) -> Result<(), String> {
        for (name, _) in self.session.session_state().values() {
            if std::env::var_os(&name).is_none()
                && find_outer_variables(text)
                    .iter()
                    .any(|(used, _)| name.split('-').next() == Some(used))
            {
                return Err(format!(
                    "`${name}` is a value of this session, and only statements can read it: type the value itself"
                ));
            }
        }
        Ok(())
    }

    /// Shows the plan of a runbook.
    pub fn show_runbook(&mut self, text: &str) -> Result<(), String> {
        self.refuse_values(text)?;
        let failed = |error| format!("cannot start quorate: {error}");
        let mut words = split_words(text)?.into_iter();
        let mut command = Command::new(std::env::current_exe().map_err(failed)?);
        command.arg("plan").args(words.next()).args(&self.manner.cluster);
        command.args(as_flags(&words.collect::<Vec<String>>()));
        command.status().map_err(failed)?;
        Ok(())
    }

    /// `take-out HOST` or `put-back HOST`, as on the command line.
    pub fn move_host(&mut self, subcommand: &str, text: &str) -> Result<(), String> {
        self.refuse_values(text)?;
        let words = split_words(text)?;
        if words.is_empty() {
            return Err(format!("write `{subcommand} HOST`"));
        }
        self.note(&format!("{subcommand} {text}"));
        self.start_quorate(subcommand, &words)?;
        if self.is_quick() {
            let _ = self.look();
        }
        Ok(())
    }

    /// Runs a runbook in a process of its own; its exit code, unless a signal ended it.
    fn run_apart(&mut self, file: &str, words: &[String]) -> Result<Option<i32>, String> {
        let mut arguments = vec![file.to_owned()];
        arguments.extend(as_flags(words).into_iter().map(str::to_owned));
        if let Some(limit) = self.options().limit {
            let excluded = self.dropped.union(&self.excluded).difference(&limit);
            let excluded: String = excluded.iter().flat_map(|node| ["!", node.as_str()]).collect();
            arguments.extend(["--limit".to_owned(), format!("{limit}{excluded}")]);
        }
        self.start_quorate("run", &arguments)
    }

    /// Runs a subcommand on the session's cluster, with the overrides that are set.
    fn start_quorate(&mut self, subcommand: &str, arguments: &[String]) -> Result<Option<i32>, String> {
        let failed = |error| format!("cannot start quorate: {error}");
        let mut command = Command::new(std::env::current_exe().map_err(failed)?);
        command.arg(subcommand).args(arguments).args(&self.manner.again);
        command.args(
            self.session
                .inventory()
                .installation
                .has_become_flag
                .then_some("--become"),
        );
        for one in std::mem::take(&mut self.overrides) {
            let node = one.node.map_or_else(String::new, |node| format!("@{node}"));
            command
                .arg("--override")
                .arg(format!("{}{node}={}", one.name, one.why));
        }
        if !self.session.is_real() {
            say!("this runs on a fresh copy of the simulated cluster");
        }
        Ok(command.status().map_err(failed)?.code())
    }

    /// Runs a command in the shell of this machine.
    pub fn run_here(&mut self, text: &str) -> Result<(), String> {
        let text = text.trim();
        if text.is_empty() {
            return Err("write `!COMMAND` to run a command on this machine".to_owned());
        }
        self.refuse_values(text)?;
        if text.split(' ').next() == Some("cd") && !text.contains([';', '&']) {
            return Err("each `!` starts a new shell; write `!cd FOLDER && COMMAND`".to_owned());
        }
        let mut command = CommandLine::from_quoted(text);
        command.shell = Shell::Bash;
        let ended = Command::new("sh")
            .args(["-c", &text_for_shell(&command)])
            .status();
        match ended.map_err(|error| format!("cannot start a shell: {error}"))? {
            status if status.success() => {}
            status => say!("{status}"),
        }
        Ok(())
    }

    /// Opens a shell on a node, until it is left.
    pub fn open_shell(&mut self, text: &str) -> Result<(), String> {
        let nodes = match text.is_empty() {
            true => return Err("write `:shell NODE`".to_owned()),
            false => read_limit(text, self.session.inventory()).map_err(|error| error.to_string())?,
        };
        let mut all = nodes.iter();
        let (Some(node), None) = (all.next(), all.next()) else {
            return Err(format!(
                "`:shell` needs exactly one node, but `{text}` matches {}",
                nodes.len()
            ));
        };
        self.note(&format!("a shell on {node}"));
        self.session.wait_for(self.person.open_shell(node));
        Ok(())
    }
}

/// The words behind a runbook as a command line has them: `NAME=VALUE` gets its `--set`, unless it has a flag.
fn as_flags(words: &[String]) -> Vec<&str> {
    let mut flags = Vec::new();
    for word in words {
        if !word.starts_with('-') && !matches!(flags.last(), Some(&("--set" | "--set-literal"))) {
            flags.push("--set");
        }
        flags.push(word.as_str());
    }
    flags
}
