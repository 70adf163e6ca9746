use std::time::Duration;

use console::{measure_text_width, truncate_str};

use crate::report::{Paint, neutralise_text};
use crate::run::{ClusterStatus, RoleStatus};
use crate::transport::{Clock, SystemClock};
use crate::value::write_duration;

/// What stands between two parts of the state.
const GAP: &str = "  ";
const LONGEST_REASON: usize = 60;

/// The state of the cluster above the prompt. It is drawn anew whenever the line is, so that its age stays true.
pub(super) struct StateRow {
    parts: Vec<String>,
    /// Whether anything is wrong; `None` until something was seen.
    is_unwell: Option<bool>,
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
            is_unwell: None,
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
        // A member that is down explains the guards of its system.
        let mut explained = Vec::from_iter(
            status
                .roles
                .iter()
                .filter(|it| is_unwell(it))
                .map(|it| it.name.as_str()),
        );
        for (name, verdict) in status.guards.iter().filter(|(_, verdict)| !verdict.holds()) {
            let system = name
                .split_once('.')
                .filter(|_| !name.contains(' '))
                .map_or(name.as_str(), |it| it.0);
            if !explained.iter().any(|role| role.contains(system)) {
                let why = neutralise_text(&verdict.reason.replace('\n', " "));
                parts.push(paint.bad(&format!(
                    "✗ {system}: {}",
                    truncate_str(&why, LONGEST_REASON, "…")
                )));
                explained.push(system);
            }
        }
        self.parts = parts;
        self.is_unwell = Some(!explained.is_empty());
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

    /// The prompt with its colour: red if anything is wrong.
    pub fn colour(&self, prompt: &str) -> String {
        match self.is_unwell {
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

fn is_unwell(role: &RoleStatus) -> bool {
    role.blind.is_some() || role.up < role.members
}

fn draw_role(role: &RoleStatus, paint: Paint) -> String {
    let (name, all) = (neutralise_text(&role.name), role.members);
    let spare = if role.exhausted.is_some() && role.up > 0 {
        ", none to spare"
    } else {
        ""
    };
    match role.down.is_empty() {
        _ if role.blind.is_some() => paint.bad(&format!("✗ {name} ?/{all}: status unknown")),
        _ if !is_unwell(role) => format!("{name} {all}/{all}{spare}"),
        true => paint.bad(&format!("✗ {name} {}/{all}{spare}", role.up)),
        false => paint.bad(&format!(
            "✗ {name} {}/{all}: down on {}{spare}",
            role.up, role.down
        )),
    }
}

/// A name without its module; a guard that is watched with what it was given keeps all of its words.
pub(super) fn short_name(name: &str) -> &str {
    match name.contains(' ') {
        true => name,
        false => name.rsplit('.').next().unwrap_or(name),
    }
}
