//! `quorate plan --commands`: a plan as a shell script that is safe to paste.
//!
//! Commands go through plain `ssh`. Each guard and wait is one statement that `quorate run` measures, so the script
//! and a run cannot disagree about them. Whatever the script cannot do as a run would, it stops at.

mod commands;
mod measure;
mod nodes;
mod statement;
mod steps;

use std::collections::HashMap;

use super::When;
use super::builder::PreviewBuilder;
use super::text::{Hosts, comment, quote_visibly};
use crate::diagnostic::text::{is_harmful, neutralise_text};
use crate::evaluate::Groups;
use crate::inventory::NodeSet;
use crate::library::UNIT_PROGRAM;
use crate::plan::{NodeLimit, Plan, StepId};

const HELPERS: &str = include_str!("helpers.sh");

/// What the script must know of the command line that asked for it.
pub(crate) struct ScriptOptions<'o> {
    pub heading: &'o str,
    /// `--limit` as it was typed, and its nodes.
    pub limit: Option<(&'o str, &'o NodeSet)>,
    pub ssh_config: Option<&'o str>,
    /// The runbook's own `use` lines and definitions, which its guards may need.
    pub declarations: Vec<String>,
    /// Whether one of them contains a secret, so that the script must not repeat them.
    pub declares_secret: bool,
    /// The flags with which `quorate run` reaches the same cluster; `None` if it cannot be read a second time.
    pub flags: Option<Vec<String>>,
}

struct Writer<'p> {
    builder: PreviewBuilder<'p>,
    options: &'p ScriptOptions<'p>,
    hosts: Hosts<'p>,
    lines: Vec<String>,
    depth: usize,
    /// The number of the newest shell variable.
    count: usize,
    gaps: usize,
    /// Why the script is certain to stop, if it is.
    certain_stop: Option<String>,
    /// For each hand-over verb, the nodes on which the script cannot perform it.
    hand_overs: HashMap<String, NodeSet>,
    has_checks: bool,
    has_remote_commands: bool,
    has_units: bool,
    /// What would have to be undone here, with the number of its variable.
    owed: Vec<(Debt, usize)>,
    /// The variable with the result of a measured `if`.
    branches: HashMap<StepId, usize>,
    /// The same for a `let` with a measured condition.
    conditions: HashMap<String, usize>,
    /// The `let`s of this block since its last change or wait: each name, and the statements that measure it.
    measured: Vec<(String, Vec<String>)>,
    deadlines: Vec<usize>,
    /// In an outage the waits follow once all nodes of an `on` have started: its depth, and those lines.
    deferred: Option<(usize, Vec<String>)>,
}

#[derive(PartialEq)]
enum Debt {
    Cleanup(StepId),
    /// A service with its instance, and its node.
    Stopped(String, String),
}

/// The script, and when it stops at a step that only a run can fill in.
pub(crate) fn write_script(plan: &Plan, options: &ScriptOptions<'_>) -> (String, Option<When>) {
    let inside = options.limit.map(|(_, nodes)| nodes);
    let plan = &*plan.under_limit(inside);
    let limit = NodeLimit::new(plan, inside);
    let mut writer = Writer {
        builder: PreviewBuilder::new(plan, &limit),
        options,
        hosts: Hosts {
            inventory: &plan.inventory,
            ssh_config: options.ssh_config.or(plan.inventory.ssh.config.as_deref()),
        },
        lines: Vec::new(),
        depth: 1,
        count: 0,
        gaps: 0,
        certain_stop: None,
        hand_overs: HashMap::new(),
        has_checks: false,
        has_remote_commands: false,
        has_units: false,
        owed: Vec::new(),
        branches: HashMap::new(),
        conditions: HashMap::new(),
        measured: Vec::new(),
        deadlines: Vec::new(),
        deferred: None,
    };
    let steps = writer.builder.resolver.runbook(&[], Groups::default());
    writer.steps(&steps);
    let stops = if writer.certain_stop.is_some() {
        When::Always
    } else {
        When::Perhaps
    };
    (writer.finish(), (writer.gaps > 0).then_some(stops))
}

/// One word of the shell; in double quotes where that reads better.
fn word(text: &str) -> String {
    match text.contains('\'') && !text.contains(['"', '$', '`', '\\']) && !text.contains(is_harmful) {
        true => format!("\"{text}\""),
        false => quote_visibly(text),
    }
}

impl Writer<'_> {
    /// Only the first line is indented: blanks would change a quoted text.
    fn line(&mut self, text: impl AsRef<str>) {
        self.lines
            .push(format!("{}{}", "  ".repeat(self.depth), text.as_ref()));
    }

    fn comment(&mut self, text: &str) {
        for line in comment(&self.masked(text)).lines() {
            self.line(line);
        }
    }

    fn masked(&self, text: &str) -> String {
        self.hosts.inventory.secrets().masked(text.to_owned())
    }

    fn has_secret(&self, text: &str) -> bool {
        self.masked(text) != text
    }

    fn declares_secret(&self) -> bool {
        self.options.declares_secret || self.options.declarations.iter().any(|it| self.has_secret(it))
    }

    /// A step that only a run can fill in. The script never continues past one.
    fn gap(&mut self, why: &str) {
        self.gaps += 1;
        self.certain_stop.get_or_insert_with(|| why.to_owned());
        let why = self.masked(&format!("only `quorate run` can continue here: {why}"));
        self.line(format!("stop {}", word(&why)));
    }

    fn variable(&mut self) -> usize {
        self.count += 1;
        self.count
    }

    /// Lines inside a compound command, which must not be empty.
    fn nested(&mut self, write: impl FnOnce(&mut Self)) {
        self.depth += 1;
        let begun = self.lines.len();
        write(self);
        if self.lines[begun..]
            .iter()
            .all(|line| line.trim_start().starts_with('#'))
        {
            self.line(":");
        }
        self.depth -= 1;
    }

    fn owe(&mut self, debt: Debt, lines: &[String]) {
        if !lines.is_empty() {
            let number = self.variable();
            self.line(format!("undo_{number}={}", word(&self.masked(&lines.join("\n")))));
            self.owed.push((debt, number));
        }
    }

    fn settle(&mut self, debt: &Debt) {
        let numbers = self.owed.iter().filter(|(it, _)| it == debt);
        let cleared: Vec<String> = numbers.map(|(_, number)| format!("undo_{number}=")).collect();
        if !cleared.is_empty() {
            self.line(cleared.join(" "));
        }
    }

    fn finish(&self) -> String {
        let mut head = format!(
            "{}.\nIt stops at the first command, check or wait that fails, and prints what to undo.\n\
             Unlike `quorate run`, it takes no lock, undoes nothing, and cannot be resumed.\n\
             It applies no time limits to commands: if one hangs, the script waits.",
            self.options.heading
        );
        if self.certain_stop.is_some() {
            head.push_str("\nIT STOPS AT ONCE, because it could not finish.");
        } else if self.gaps > 0 {
            head.push_str("\nIT MAY STOP HALFWAY: each line that starts with `stop` marks a step that only `quorate run` can perform.");
        }
        let refusal = self.certain_stop.as_ref().map(|why| {
            let why = self.masked(&format!(
                "nothing was changed, because only `quorate run` can finish this runbook: {why}"
            ));
            format!("stop {}", word(&why))
        });
        let mut start = Vec::from_iter(refusal.as_deref());
        if self.has_remote_commands && self.hosts.inventory.is_simulated {
            start.push("[ \"${QUORATE_SIMULATED-}\" = 1 ] || stop 'this script is for a simulated cluster; generate it again with your own inventory'");
        }
        if self.has_checks {
            start.push(
                "command -v quorate >/dev/null || stop 'the checks need quorate, which is not in PATH'",
            );
        }
        let steps = format!(
            "{}\n{}",
            start.iter().map(|it| format!("  {it}\n")).collect::<String>(),
            self.lines.join("\n")
        );
        let text = format!(
            "{}\nsteps() {{\n{}\n  echo 'All steps are done.' >&2\n}}\n\n{}\nlast_undo={}\n\
             trap 'stop interrupted' INT TERM HUP\nsteps </dev/null\n",
            comment(&self.masked(&head)),
            steps.trim_start_matches('\n'),
            self.definitions(&steps),
            self.count,
        );
        // A shell of its own reads all of it before the first step: `exit` cannot close the user's shell, `ssh`
        // cannot swallow pasted lines, and half a paste does nothing.
        let mut end = "END_OF_PLAN".to_owned();
        while text.contains(&end) {
            end.push('_');
        }
        format!("sh -s <<'{end}'\n{}{end}\n", neutralise_text(&text))
    }

    fn definitions(&self, steps: &str) -> String {
        let mut text = used_helpers(steps);
        if let Some(flags) = self.options.flags.as_ref().filter(|_| self.has_checks) {
            let words = |words: &[String]| {
                words
                    .iter()
                    .map(|it| format!(" {}", word(it)))
                    .collect::<String>()
            };
            text += &format!(
                "limit={}\ndeclarations() {{ printf '%s\\n'{}; }}\nrun_quorate() {{ quorate run -{} \"$@\"; }}\n",
                word(self.options.limit.map_or("", |(text, _)| text)),
                words(if self.declares_secret() {
                    &[]
                } else {
                    &self.options.declarations
                }),
                words(flags),
            );
        }
        if self.has_units {
            text += &format!(
                "# Functions sent with every service command: they find the unit and read its exact state.\n\
                 unit_functions() {{ cat <<'END_OF_FUNCTIONS'\n{}END_OF_FUNCTIONS\n}}\n",
                *UNIT_PROGRAM
            );
        }
        text
    }
}

/// The helpers that the steps call, directly or not. Each calls only those above it.
fn used_helpers(steps: &str) -> String {
    let mut helpers: Vec<(&str, String)> = Vec::new();
    let mut about = String::new();
    for line in HELPERS.split_inclusive('\n') {
        match (line.split_once("() {"), helpers.last_mut()) {
            _ if line.starts_with('#') => about.push_str(line),
            (Some((name, _)), _) => helpers.push((name, std::mem::take(&mut about) + line)),
            (None, Some((_, text))) => text.push_str(line),
            (None, None) => {}
        }
    }
    let mut used = String::new();
    for (name, text) in helpers.into_iter().rev() {
        let call = format!("{name} ");
        if name == "stop" || steps.contains(&call) || used.contains(&call) {
            used.insert_str(0, &text);
        }
    }
    used
}
