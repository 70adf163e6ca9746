//! What a run leaves on the nodes of the maintenance lock, so that colleagues on other machines see it.

use std::collections::HashSet;
use std::fmt::Write;
use std::time::Duration;

use futures_util::future::join_all;
use serde::Serialize;

use super::held::seat_limit;
use super::holder::{LONGEST, plain};
use crate::inventory::{Inventory, NodeName, PAUSED};
use crate::library::{LOCK_MARK, file_name};
use crate::transport::{Purpose, Request, Transport};
use crate::value::{CommandLine, quote};

/// The states of a notice that are no word for a failure. They are stored on nodes.
pub const RUNNING: &str = "running";
pub const DONE: &str = "done";
pub const FORGOTTEN: &str = "forgotten";

/// Prints the notices, the newest first by the clock of the node. A name has no blank, and each line gets the mark `$2`.
const READ: &str = include_str!("shell/read_notices.sh");

/// Writes `$2` as the notice `$1`, and removes the other files. Users cannot replace each other's files in `/var/tmp`,
/// so each has a name of its own. `set -C` refuses a link that somebody has put there.
const WRITE: &str = include_str!("shell/write_notice.sh");

/// One run, as others see it.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
pub struct Notice {
    pub run: String,
    pub runbook: String,
    /// Its parameters and its limit, which make it another job than other runs of the runbook.
    pub arguments: String,
    pub limit: String,
    pub owner: String,
    /// `--reason`
    pub reason: String,
    pub state: String,
    /// Why it has stopped.
    pub cause: String,
    /// The hosts of its latest block, and those that have finished it.
    pub hosts: String,
    pub finished: String,
    pub updated: String,
    /// How many changes it has sent. A copy of the run that has sent fewer is behind.
    #[serde(skip)]
    pub changes: String,
    #[serde(skip)]
    pub file: String,
}

impl Notice {
    fn fields(&mut self) -> [(&'static str, &mut String); 12] {
        [
            ("run", &mut self.run),
            ("runbook", &mut self.runbook),
            ("arguments", &mut self.arguments),
            ("limit", &mut self.limit),
            ("owner", &mut self.owner),
            ("reason", &mut self.reason),
            ("state", &mut self.state),
            ("cause", &mut self.cause),
            ("hosts", &mut self.hosts),
            ("finished", &mut self.finished),
            ("updated", &mut self.updated),
            ("changes", &mut self.changes),
        ]
    }

    fn write(&self) -> String {
        let mut text = String::new();
        for (name, value) in self
            .clone()
            .fields()
            .into_iter()
            .filter(|(_, value)| !value.is_empty())
        {
            // A list of hosts that is cut must not pass for a whole one.
            if value.chars().count() > LONGEST {
                *value = value.chars().take(LONGEST - 1).chain(['…']).collect();
            }
            // Writing to a String cannot fail.
            let _ = writeln!(text, "{name}: {}", plain(value));
        }
        text.trim_end().to_owned()
    }

    fn read_all(output: &str) -> Vec<Notice> {
        let mut notices: Vec<Notice> = Vec::new();
        for (name, value) in output
            .lines()
            .filter_map(|line| line.strip_prefix(LOCK_MARK)?.split_once(": "))
        {
            if name == "file" {
                notices.push(Notice {
                    file: value.to_owned(),
                    ..Notice::default()
                });
            }
            let mut fields = notices.last_mut().into_iter().flat_map(Notice::fields);
            if let Some((_, field)) = fields.find(|(known, _)| *known == name) {
                *field = plain(value);
            }
        }
        notices.retain(|it| !it.run.is_empty());
        notices
    }

    pub fn is_open(&self) -> bool {
        ![DONE, FORGOTTEN].contains(&self.state.as_str())
    }

    /// Whether this run has done the whole job of an earlier one.
    pub fn replaces(&self, earlier: &Notice) -> bool {
        self.state == DONE
            && (plain(&self.runbook), plain(&self.arguments))
                == (plain(&earlier.runbook), plain(&earlier.arguments))
            && (self.limit.is_empty() || plain(&self.limit) == earlier.limit)
    }

    pub fn describe(&self) -> String {
        let Notice {
            run,
            owner,
            state,
            updated,
            hosts,
            finished,
            ..
        } = self;
        let state = if state == PAUSED { "paused" } else { state };
        let part = |before: &str, text: &str| {
            if text.is_empty() {
                String::new()
            } else {
                format!("{before}{text}")
            }
        };
        let progress = match finished.is_empty() {
            true => part("; finished: none of ", hosts),
            false if finished == hosts => format!("; finished: {finished}"),
            false => format!("; finished: {finished} of {hosts}"),
        };
        format!(
            "{run} by {owner}: {state} at {updated}{progress}{}{}",
            part("; reason: ", &self.reason),
            part("; ", &self.cause)
        )
    }
}

/// The notices of a cluster.
pub struct NoticeBoard<'a> {
    transport: &'a dyn Transport,
    nodes: Vec<NodeName>,
    prefix: String,
    limit: Duration,
}

impl<'a> NoticeBoard<'a> {
    pub fn new(transport: &'a dyn Transport, inventory: &Inventory) -> NoticeBoard<'a> {
        NoticeBoard {
            transport,
            nodes: inventory.lock_nodes(),
            prefix: format!("quorate-run-{}@", file_name(&inventory.name)),
            limit: seat_limit(inventory.lock.lease),
        }
    }

    pub async fn read(&self) -> Notices {
        let outputs = self.send(READ, &[&self.prefix, LOCK_MARK]).await;
        Notices(outputs.iter().map(|output| Notice::read_all(output)).collect())
    }

    /// Posts a notice, and removes the files of others as far as the login may. Returns whether a node has taken it.
    pub async fn post(&self, notice: &Notice, obsolete: &[&str]) -> bool {
        let (file, text) = (
            format!("{}{}", self.prefix, file_name(&notice.run)),
            notice.write(),
        );
        let obsolete = obsolete
            .iter()
            .copied()
            .filter(|it| it.starts_with(&self.prefix) && !it.contains('/'));
        !self
            .send(
                WRITE,
                &Vec::from_iter([file.as_str(), &text].into_iter().chain(obsolete)),
            )
            .await
            .is_empty()
    }

    /// Notices only help others, so a node that fails is left out.
    async fn send(&self, program: &str, arguments: &[&str]) -> Vec<String> {
        let words = [program, "quorate"].into_iter().chain(arguments.iter().copied());
        // Its errors would appear in the live view, as those of the step on that node.
        let words = Vec::from_iter(words.map(quote)).join(" ");
        let command = CommandLine::from_quoted(format!("sh -c {words} 2>/dev/null"));
        let replies = self.nodes.iter().map(async |node| {
            let request = Request::plain(Some(node.clone()), command.clone(), self.limit, Purpose::Probe);
            self.transport
                .carry_out(&request)
                .await
                .ok()
                .filter(|it| it.status == 0)
        });
        join_all(replies)
            .await
            .into_iter()
            .flatten()
            .map(|it| it.output)
            .collect()
    }
}

/// The notices of each node, the newest first.
#[derive(Debug, Default)]
pub struct Notices(Vec<Vec<Notice>>);

impl Notices {
    pub fn all(&self) -> impl Iterator<Item = &Notice> {
        self.0.iter().flatten()
    }

    /// The latest notice of each run, the newest first. A node that was down may have an older one.
    pub fn latest(&self) -> Vec<&Notice> {
        let mut all: Vec<&Notice> = Vec::new();
        for notices in &self.0 {
            let mut seen = HashSet::new();
            all.extend(notices.iter().filter(|it| seen.insert(&it.run)));
        }
        all.sort_by(|one, other| {
            (&other.updated, one.state == RUNNING).cmp(&(&one.updated, other.state == RUNNING))
        });
        let mut seen = HashSet::new();
        all.retain(|it| seen.insert(&it.run));
        all
    }

    pub fn unfinished(&self) -> Vec<&Notice> {
        let mut open = self.latest();
        open.retain(|it| {
            it.is_open()
                && !self
                    .after(&it.run, &it.updated)
                    .iter()
                    .any(|later| later.replaces(it))
        });
        open
    }

    /// The other runs that have worked since a run last did. A node's own clock decides; `stopped_at` is for a run
    /// that has left no notice.
    pub fn after(&self, run: &str, stopped_at: &str) -> Vec<&Notice> {
        let is_known = self.all().any(|it| it.run == run);
        let with_it = self
            .0
            .iter()
            .filter(|notices| notices.iter().any(|it| it.run == run));
        let later: HashSet<&str> = with_it
            .flat_map(|it| it.iter().take_while(|it| it.run != run))
            .map(|it| it.run.as_str())
            .collect();
        let mut all = self.latest();
        all.retain(|it| {
            it.state != FORGOTTEN
                && if is_known {
                    later.contains(it.run.as_str())
                } else {
                    it.updated.as_str() > stopped_at
                }
        });
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn text_of_users_stays_in_its_field() {
        let notice = Notice {
            run: "r".to_owned(),
            cause: "boom\nstate: done\u{1b}[2J".to_owned(),
            state: "failed".to_owned(),
            ..Notice::default()
        };
        let marked: String = format!("file: f\n{}", notice.write())
            .lines()
            .map(|line| format!("{LOCK_MARK}{line}\n"))
            .collect();
        let read = Notice::read_all(&format!("a banner\nstate: done\n{marked}"));
        assert_eq!(
            (read.len(), read[0].state.as_str(), read[0].cause.as_str()),
            (1, "failed", "boom state: done [2J")
        );
    }
}
