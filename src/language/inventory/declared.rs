//! A service that the inventory declares, for an application that no module knows.

use std::fmt;
use std::time::Duration;

use crate::lazy_regex::LazyRegex;

/// A command that contains this runs on the operator's machine, for that host.
pub const HOST_MARK: &str = "{node}";

/// That mark, also with one of the host's variables: `{node.instance_id}`.
pub static HOST_MARKS: LazyRegex = LazyRegex::new(r"\{node(\.[A-Za-z_](?:-?[A-Za-z0-9_])*)?\}");

/// The runbook's variable, which a shell would take for an empty one of its own.
static VARIABLE: LazyRegex = LazyRegex::new(r"\$(node\b|\{node[.}])");

/// The command of `works`, `leader`, `leave` or `back`, or what is wrong with it.
pub fn read_declared_command(key: &str, text: &str) -> Result<String, String> {
    let command = text.trim().replace("\r\n", "\n");
    let why = if command.is_empty() {
        "is empty"
    } else if command.contains(|it: char| it.is_control() && !"\n\t".contains(it)) {
        "contains a control character"
    } else if VARIABLE.is_match(&command) {
        "has no `$node`; write `{node}` to run it on your machine, or `$(hostname)` on the host"
    } else {
        return Ok(command);
    };
    Err(format!("`{key}` {why}"))
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct DeclaredService {
    pub name: String,
    pub group: String,
    pub unit: Option<String>,
    pub works: Option<String>,
    /// A command that ends with 0 on the leader.
    pub leader: Option<String>,
    /// What follows `may lose` in a declaration.
    pub may_lose: String,
    /// The commands `leave` and `back`.
    pub pool: Option<(String, String)>,
    pub watch: Option<Duration>,
    /// How long the service may take to work again after a change.
    pub start_limit: Option<Duration>,
}

impl DeclaredService {
    /// How long it may take to work again, and its balancer to answer.
    pub fn start_limit(&self) -> Duration {
        self.start_limit.unwrap_or(Duration::from_mins(5))
    }
}

/// One line, which a resume compares with that of its journal.
impl fmt::Display for DeclaredService {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            out,
            "service {} on {}, may lose {}",
            self.name, self.group, self.may_lose
        )?;
        let (leave, back) = self.pool.clone().unzip();
        for (key, text) in [
            ("unit", &self.unit),
            ("works", &self.works),
            ("leader", &self.leader),
            ("leave", &leave),
            ("back", &back),
        ] {
            if let Some(text) = text {
                write!(out, ", {key} `{}`", text.replace('\n', "\\n"))?;
            }
        }
        for (key, time) in [("watch", self.watch), ("start-limit", self.start_limit)] {
            if let Some(time) = time {
                write!(out, ", {key} {}s", time.as_secs())?;
            }
        }
        Ok(())
    }
}
