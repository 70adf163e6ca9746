//! What came back of a command, and what it means.

use std::sync::Arc;
use std::time::Duration;

use super::failure::Lost;
use super::text::MARK_BEGINS;
use crate::messages;
use crate::shell::WARNING_MARK;
use crate::transport::capture::MarkedCapture;
use crate::transport::tee::TeedStream;
use crate::transport::{Outcome, Purpose, Request, Tee};

/// How long the output may be silent once the command has ended: what it left running in the background may hold the
/// stream open for ever.
pub(super) const DRAIN_TIME: Duration = Duration::from_millis(500);
/// How long the output may go on after the command in all.
pub(super) const LONGEST_DRAIN: Duration = Duration::from_secs(5);

/// A command's streams and status as they came.
pub(super) struct Reply {
    pub output: MarkedCapture,
    pub errors: MarkedCapture,
    pub status: Option<i32>,
    /// Whether both streams were read to their ends.
    pub is_complete: bool,
    /// What follows the errors if they were not.
    pub remark: String,
    /// Whether the command may be killed at its time limit. A change must not be cut off halfway.
    pub may_kill: bool,
    /// Those of the units that a shell was asked about which were started when the command ended.
    pub started_units: Vec<String>,
}

/// The longest line that is shown of what a start-up file printed, in letters.
const LONGEST_LINE: usize = 200;

impl Reply {
    /// Waits for the mark on both streams.
    pub fn new(mark: &str, tee: &Arc<Tee>, request: &Request) -> Reply {
        Reply {
            output: MarkedCapture::new(mark, TeedStream::of(tee, request)),
            errors: MarkedCapture::new(mark, TeedStream::of(tee, request)),
            status: None,
            is_complete: false,
            remark: String::new(),
            may_kill: request.purpose != Purpose::Act,
            started_units: Vec::new(),
        }
    }

    /// How long the output must be silent after the command's end to count as left open.
    ///
    /// A busy machine or a lost packet is silent for a moment too, so a remark needs the longer wait.
    pub fn longest_silence(&self) -> Duration {
        if self.remark.is_empty() {
            DRAIN_TIME
        } else {
            LONGEST_DRAIN
        }
    }

    /// Whether `sudo` refused; mostly it wants a password.
    pub fn is_refused_by_sudo(&self) -> bool {
        // sudo-rs has called itself by its own name up to 0.2.10.
        let of_sudo = |line: &str| line.starts_with("sudo:") || line.starts_with("sudo-rs:");
        self.is_complete && !self.output.is_begun() && self.errors.noise().lines().any(of_sudo)
    }

    /// Whether `doas` refused.
    pub fn is_refused_by_doas(&self) -> bool {
        let is_refusal = |line: &str| line.starts_with("doas:");
        self.is_complete && !self.output.is_begun() && self.errors.noise().lines().any(is_refusal)
    }

    /// Whether `sudo` refused since it has no terminal: `Defaults requiretty`, which RHEL 6 sets. All versions say it
    /// in these words, and a password would not help.
    pub fn wants_terminal(&self) -> bool {
        self.errors.noise().contains("you must have a tty")
    }

    /// The outcome of the command.
    ///
    /// # Errors
    ///
    /// [`Lost::NotRun`] when the login shell ended before the command began;
    /// [`Lost::Unknown`] when too little was read to tell.
    pub fn judge(mut self) -> Result<Outcome, Lost> {
        let Some(status) = self.status else {
            return Err(Lost::Unknown("the host sent no exit status".to_owned()));
        };
        if self.output.is_begun() {
            let is_cut = self.output.is_cut();
            let mut outcome = Outcome::of(status, self.output.text(), self.errors.text());
            outcome.is_cut = is_cut;
            if let Some(mark) = self.output.repeated_mark() {
                outcome.output = outcome.output.replacen(&mark, "", 1);
                outcome.errors += &format!("{WARNING_MARK}{}\n", messages::merged_streams());
            }
            if !self.is_complete {
                outcome.errors.push_str(&self.remark);
            }
            outcome.keep_file(self.output.keep_file(status));
            return Ok(outcome);
        }
        if !self.is_complete {
            return Err(Lost::Unknown(
                "the login shell printed so much text at startup that the command's output could not be found".to_owned(),
            ));
        }
        let (errors, output) = (self.errors.noise(), self.output.noise());
        let said = [&errors, &output].into_iter().find_map(|said| last_words(said));
        let said = said.unwrap_or("it printed nothing");
        let said: String = said.chars().take(LONGEST_LINE).collect();
        Err(Lost::NotRun(format!(
            "the login shell ended with status {status} before the command started: {said}"
        )))
    }
}

/// The last line that says something; marks do not.
fn last_words(said: &str) -> Option<&str> {
    let mut lines = said.lines().rev().map(str::trim);
    lines.find(|line| !line.is_empty() && !line.starts_with(MARK_BEGINS))
}
