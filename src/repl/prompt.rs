use std::time::Duration;

use console::{measure_text_width, truncate_str};

use crate::guard::Verdict;
use crate::report::{Paint, neutralise_text};
use crate::run::{ClusterStatus, RoleStatus};
use crate::transport::{Clock, SystemClock};
use crate::value::write_duration;

/// What stands between two parts of the state.
const GAP: &str = "  ";

/// The state of the cluster above the prompt. It is drawn anew whenever the line is, so that its age stays true.
pub(super) struct StateRow {
    parts: Vec<String>,
    /// Whether a guard would refuse; none: nothing was seen yet.
    refuses: Option<bool>,
    /// When it was seen, by the clock beside it; none where no time goes by.
    seen_at: Option<Duration>,
    clock: SystemClock,
    paint: Paint,
}

impl StateRow {
    /// A row before anything was seen.
    pub fn new(cluster: &str, is_simulated: bool, paint: Paint) -> StateRow {
        let mut row = StateRow {
            parts: Vec::new(),
            refuses: None,
            seen_at: None,
            clock: SystemClock::new(),
            paint,
        };
        row.parts = vec![row.name(cluster, is_simulated), paint.faint("not checked yet")];
        row
    }

    /// Shows what was seen `age` ago.
    pub fn show(&mut self, cluster: &str, is_simulated: bool, status: &ClusterStatus, age: Duration) {
        let paint = self.paint;
        let mut parts = vec![self.name(cluster, is_simulated)];
        parts.extend(status.roles.iter().map(|role| draw_role(role, paint)));
        parts.extend(status.words.iter().map(|words| neutralise_text(words)));
        for role in status.roles.iter().filter(|role| role.exhausted.is_some()) {
            parts.push(paint.bad(&format!("✗ unsafe to stop any more {}", role.name)));
        }
        for (name, _) in status.guards.iter().filter(|(_, verdict)| !verdict.holds()) {
            parts.push(paint.bad(&format!("✗ guard `{}` fails", short_name(name))));
        }
        self.parts = parts;
        self.refuses = Some(status.refuses());
        self.seen_at = (!is_simulated).then(|| self.clock.now().saturating_sub(age));
    }

    fn name(&self, cluster: &str, is_simulated: bool) -> String {
        let name = self.paint.strong(&neutralise_text(cluster));
        match is_simulated {
            true => format!("{name} {}", self.paint.notable("SIMULATED")),
            false => name,
        }
    }

    /// The parts in rows of so many columns.
    fn rows(&self, columns: usize) -> Vec<String> {
        let age = self
            .seen_at
            .map(|at| self.clock.now().saturating_sub(at).as_secs());
        let age = age.filter(|seconds| *seconds > 0).map(|seconds| {
            let age = write_duration(Duration::from_secs(seconds));
            self.paint.faint(&format!("{age} ago"))
        });
        let mut rows = vec![String::new()];
        for part in self.parts.iter().chain(&age) {
            let row = rows.last_mut().expect("there is always a row");
            if row.is_empty() {
                row.push_str(part);
            } else if measure_text_width(row) + GAP.len() + measure_text_width(part) < columns {
                row.push_str(GAP);
                row.push_str(part);
            } else {
                rows.push(part.clone());
            }
        }
        rows
    }

    /// How many rows it takes.
    pub fn height(&self, columns: usize) -> usize {
        self.rows(columns).len()
    }

    /// Draws it in exactly so many rows, none of them too long.
    pub fn draw(&self, columns: usize, height: usize) -> String {
        let mut rows = self.rows(columns);
        if rows.len() > height {
            let rest = rows.split_off(height.saturating_sub(1));
            rows.push(rest.join(GAP));
        }
        rows.resize(height, String::new());
        let fitting = rows
            .iter()
            .map(|row| truncate_str(row, columns.saturating_sub(1), "…").into_owned());
        fitting.collect::<Vec<String>>().join("\n")
    }

    /// The prompt with its colour: red where a guard would refuse.
    pub fn colour(&self, prompt: &str) -> String {
        match self.refuses {
            Some(true) => self.paint.bad(prompt),
            Some(false) => self.paint.good(prompt),
            None => prompt.to_owned(),
        }
    }
}

/// The prompt itself.
pub(super) fn write_prompt(cluster: &str, is_simulated: bool) -> String {
    let cluster = neutralise_text(cluster);
    match is_simulated {
        true => format!("{cluster} SIMULATED> "),
        false => format!("{cluster}> "),
    }
}

fn draw_role(role: &RoleStatus, paint: Paint) -> String {
    if role.blind.is_some() {
        return paint.bad(&format!("{} ?/{}", role.name, role.members));
    }
    let count = format!("{} {}/{}", role.name, role.up, role.members);
    match role.up == role.members {
        true => count,
        false => paint.bad(&count),
    }
}

/// The state in one line without colours, for others to read.
pub(super) fn write_status(cluster: &str, is_simulated: bool, status: &ClusterStatus, now: &str) -> String {
    let mut parts = Vec::new();
    for role in &status.roles {
        let down = match (&role.blind, role.down.is_empty()) {
            (Some(why), _) => format!(" (cannot be read: {why})"),
            (None, true) => String::new(),
            (None, false) => format!(" (down on {})", role.down),
        };
        let up = if role.blind.is_some() {
            "?".to_owned()
        } else {
            role.up.to_string()
        };
        let further = role
            .exhausted
            .as_ref()
            .map(|why| format!("; unsafe to stop another, because {why}"));
        parts.push(format!(
            "{} {up}/{} up{down}{}",
            role.name,
            role.members,
            further.unwrap_or_default()
        ));
    }
    parts.extend(status.words.iter().cloned());
    for (name, verdict) in &status.guards {
        let name = short_name(name);
        parts.push(format!("guard `{name}` {}", describe_verdict(verdict)));
    }
    let simulated = if is_simulated { " (SIMULATED)" } else { "" };
    let text = format!("{cluster}{simulated} {now} | {}", parts.join(" | "));
    // It is pasted into a channel: one line it is.
    neutralise_text(&text).replace('\n', " ")
}

fn describe_verdict(verdict: &Verdict) -> String {
    match verdict.holds() {
        true => "holds".to_owned(),
        false => format!("does not hold: {}", verdict.reason),
    }
}

/// A name without its module; a guard that is watched with what it was given keeps all of its words.
pub(super) fn short_name(name: &str) -> &str {
    match name.contains(' ') {
        true => name,
        false => name.rsplit('.').next().unwrap_or(name),
    }
}
