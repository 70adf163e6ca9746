//! Collects what the runbook's own commands print, so that the report can show it while a long one runs.

use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use super::redactor::Search;
use super::{Purpose, Request, StepPath};
use crate::inventory::NodeName;
use crate::library::OBSERVER_MARK;
use crate::shell::{PLACE_MARK, WARNING_MARK};
use crate::threads::lock;

/// A shorter command shows its output at its end, folded with that of other hosts.
const LONG: Duration = Duration::from_secs(5);
/// How much of a stream may wait for the report, in bytes. The journal has the rest.
const MOST_WAITING: usize = 1 << 20;

/// The streams of the commands that run.
#[derive(Default)]
pub struct LongOutput {
    streams: Mutex<Vec<Arc<Stream>>>,
}

/// Its command has ended once only [`LongOutput`] holds it.
pub(super) struct Stream {
    path: StepPath,
    node: Option<NodeName>,
    began: Instant,
    secrets: Arc<Search>,
    waiting: Mutex<Vec<u8>>,
}

impl Stream {
    pub fn push(&self, bytes: &[u8]) {
        let mut waiting = lock(&self.waiting);
        if waiting.len() < MOST_WAITING {
            waiting.extend_from_slice(bytes);
        }
    }
}

impl LongOutput {
    /// `None` unless the request is a `run` of the user's, whose output is no value.
    pub(super) fn follow(&self, request: &Request, secrets: &Arc<Search>) -> Option<Arc<Stream>> {
        if !request.command.is_own || request.purpose != Purpose::Act || request.is_kept {
            return None;
        }
        let stream = Arc::new(Stream {
            path: request.path.clone(),
            node: request.node.clone(),
            began: Instant::now(),
            secrets: secrets.clone(),
            waiting: Mutex::default(),
        });
        lock(&self.streams).push(Arc::clone(&stream));
        Some(stream)
    }

    /// The new lines of each long command. One that has ended gives its rest only if it `is_shown` already.
    pub fn take(&self, is_shown: impl Fn(&StepPath) -> bool) -> Vec<(StepPath, Option<NodeName>, String)> {
        let mut taken = Vec::new();
        lock(&self.streams).retain(|stream| {
            let has_ended = Arc::strong_count(stream) == 1;
            let mut waiting = lock(&stream.waiting);
            let length = match has_ended {
                true if is_shown(&stream.path) => waiting.len(),
                false if stream.began.elapsed() >= LONG => {
                    let end = waiting.iter().rposition(|it| matches!(it, b'\n' | b'\r'));
                    end.map_or(0, |at| at + 1)
                }
                _ => 0,
            };
            if length > 0 {
                let text = stream.clean(&String::from_utf8_lossy(waiting.drain(..length).as_slice()));
                taken.push((stream.path.clone(), stream.node.clone(), text));
            }
            !has_ended
        });
        taken
    }
}

impl Stream {
    /// Hides the secrets, drops quorate's own lines, and keeps the last state of a progress bar.
    fn clean(&self, text: &str) -> String {
        let text = self.secrets.blot(text);
        let lines = text
            .lines()
            .filter_map(|it| it.rsplit('\r').find(|it| !it.is_empty()));
        let lines = lines.filter(|line| {
            ![OBSERVER_MARK, PLACE_MARK, WARNING_MARK]
                .iter()
                .any(|it| line.contains(it))
        });
        lines.flat_map(|line| [line, "\n"]).collect()
    }
}
