//! `risk SCOPE "effect" [PATTERN…] OPTIONS`: commands that harm a system without stopping its process.

use std::sync::{Arc, OnceLock};

use regex::{Regex, RegexBuilder};

use super::{Reader, SettingError};
use crate::check::pattern::meet;
use crate::diagnostic::Spanned;
use crate::shell::{NODE, Reading, Simple, own_name};
use crate::syntax::{Expression, VerbCall};

const FORM: &str = "write `risk SCOPE \"effect\" [PATTERN…]`, and optionally `except=`, `ended-by=`, `unless=`, `service=`, `before=` and `help=`; the scope is `losing`, `down`, `member`, `rolling` or `cluster`";
/// These only look for the words that they are given.
const SEARCHERS: [&str; 5] = ["grep", "egrep", "pgrep", "test", "diff"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum RiskScope {
    /// The member is away while the command runs, so its guards apply.
    Losing,
    /// The member is away until a command of `ended-by`, as after `stop`.
    Down,
    /// The command may take the member out of service.
    Member,
    /// The same, until the runbook has checked the member.
    Rolling,
    /// The command endangers the whole cluster, wherever it runs.
    Cluster,
}

#[derive(Debug, Clone)]
pub(crate) struct Risk {
    pub module: String,
    pub scope: RiskScope,
    /// Completes the sentence "this …".
    pub effect: String,
    /// What to do instead.
    pub help: Option<String>,
    pub service: Option<String>,
    /// A verb of the module that a run calls before the command.
    pub before: Option<String>,
    commands: Vec<Pattern>,
    except: Vec<Pattern>,
    ended_by: Vec<Pattern>,
    /// Commands that make it safe, wherever the runbook has them.
    unless: Vec<Pattern>,
}

/// Names of programs, and a regular expression for their arguments. It is compiled only if a runbook uses one of them.
#[derive(Debug, Clone)]
struct Pattern {
    programs: String,
    arguments: String,
    compiled: Arc<OnceLock<Result<Regex, regex::Error>>>,
}

impl Pattern {
    fn regex(&self) -> &Result<Regex, regex::Error> {
        self.compiled
            .get_or_init(|| RegexBuilder::new(&self.arguments).case_insensitive(true).build())
    }

    fn matches(&self, (program, arguments): &Call) -> bool {
        self.programs.split('|').any(|it| meet(it, program))
            && self.regex().as_ref().is_ok_and(|it| it.is_match(arguments))
    }
}

/// A program, and one line with its arguments, its input and `> FILE` for each file that it writes.
pub(crate) type Call = (String, String);

pub(crate) fn calls_of(reading: &Reading, input: &str) -> Vec<Call> {
    let commands = reading.commands.iter();
    commands
        .flat_map(|it| calls_of_command(it, reading, input))
        .collect()
}

/// The calls of one command: one for each way in which values may fill its words.
pub(crate) fn calls_of_command(command: &Simple, reading: &Reading, input: &str) -> Vec<Call> {
    let feeders = command.fed_by.iter().map(|it| &reading.commands[*it].words);
    // The options of `$(hostname -s)` are no input.
    let feeders = feeders.filter(|words| words.first().is_some_and(|it| it[0] != "hostname"));
    let piped = feeders.flat_map(|words| words.iter().skip(1)).flatten();
    let writes = command.writes.iter().flatten().map(|file| format!("> {file}"));
    let input = piped.chain(&command.input).cloned().chain([input.to_owned()]);
    let more: Vec<String> = input.chain(writes).collect();
    let mut calls = Vec::new();
    command.each_way(|words| {
        let Some((program, rest)) = words.split_first() else {
            return;
        };
        let rest = rest.iter().copied().chain(more.iter().map(String::as_str));
        let arguments: Vec<&str> = rest.flat_map(str::split_whitespace).collect();
        if !program.contains(['*', '?', '['])
            && !SEARCHERS.contains(&own_name(program))
            && !arguments
                .iter()
                .any(|it| it.starts_with("--dry-run") || *it == "--help")
        {
            let program = own_name(program).trim_end_matches(".sh").to_owned();
            calls.push((program, arguments.join(" ").replace(NODE, "$node")));
        }
    });
    calls
}

impl Risk {
    /// Whether a command text has this risk, and whether the text ends with a remedy for it.
    pub fn judge(&self, calls: &[Call]) -> (bool, bool) {
        let any = |patterns: &[Pattern], call| patterns.iter().any(|it| it.matches(call));
        let taken = calls
            .iter()
            .rposition(|it| any(&self.commands, it) && !any(&self.except, it));
        (
            taken.is_some(),
            calls.iter().rposition(|it| any(&self.ended_by, it)) > taken,
        )
    }

    /// Whether one of the calls is a remedy for this risk.
    pub fn is_ended_by(&self, calls: &[Call]) -> bool {
        let ends = |call| self.ended_by.iter().any(|it| it.matches(call));
        calls
            .iter()
            .any(|call| ends(call) && !self.except.iter().any(|it| it.matches(call)))
    }

    /// Whether one of the calls of the whole runbook makes it safe.
    pub fn is_covered_by(&self, mut calls: impl Iterator<Item = Call>) -> bool {
        !self.unless.is_empty() && calls.any(|call| self.unless.iter().any(|it| it.matches(&call)))
    }

    /// Whether its effect outlasts the command.
    pub fn is_lasting(&self) -> bool {
        !self.ended_by.is_empty() || self.scope == RiskScope::Rolling
    }

    /// The risks of `base` are those of any host.
    pub fn concerns(&self, module: &str, service: &str) -> bool {
        self.module == "base"
            || (self.module == module && self.service.as_ref().is_none_or(|it| it == service))
    }
}

impl Risk {
    /// Whether it takes a member out of service, and knows no system.
    pub fn is_general(&self) -> bool {
        ["base", "systemd"].contains(&self.module.as_str())
            && matches!(self.scope, RiskScope::Member | RiskScope::Rolling)
    }
}

impl super::Settings {
    /// Whether the module `systemd` sees a risk in a restart of this unit. It knows those that serve nobody, such as exporters.
    pub fn may_serve_clients(&self, unit: &str) -> bool {
        let restart = [("systemctl".to_owned(), format!("restart {unit}"))];
        self.risks
            .iter()
            .any(|it| it.module == "systemd" && it.judge(&restart).0)
    }
}

impl Reader<'_> {
    pub(super) fn risk(&mut self, call: &VerbCall) -> Result<(), SettingError> {
        let [scope, effect, commands] = &call.arguments.positional[..] else {
            return Err(SettingError::declaration(FORM, call.name.span));
        };
        let mut risk = Risk {
            module: self.module.name.clone(),
            scope: match self.word(scope)?.as_str() {
                "losing" => RiskScope::Losing,
                "down" => RiskScope::Down,
                "member" => RiskScope::Member,
                "rolling" => RiskScope::Rolling,
                "cluster" => RiskScope::Cluster,
                _ => return Err(SettingError::declaration(FORM, scope.span)),
            },
            effect: self.word(effect)?,
            help: None,
            service: None,
            before: None,
            commands: self.patterns(commands)?,
            except: Vec::new(),
            ended_by: Vec::new(),
            unless: Vec::new(),
        };
        for (key, written) in &call.arguments.named {
            match key.node.as_str() {
                "except" => risk.except = self.patterns(written)?,
                "ended-by" => risk.ended_by = self.patterns(written)?,
                "unless" => risk.unless = self.patterns(written)?,
                "help" => risk.help = Some(self.word(written)?),
                "before" => risk.before = Some(self.word(written)?),
                "service" => risk.service = Some(self.word(written)?),
                _ => return Err(SettingError::declaration(FORM, key.span)),
            }
        }
        self.settings.risks.push(risk);
        Ok(())
    }

    fn patterns(&self, written: &Spanned<Expression>) -> Result<Vec<Pattern>, SettingError> {
        let patterns = super::items(written).iter().map(|item| {
            let text = self.word(item)?;
            let (programs, arguments) = text.split_once(' ').unwrap_or((&text, ""));
            let pattern = Pattern {
                programs: programs.to_owned(),
                arguments: arguments.to_owned(),
                compiled: Arc::default(),
            };
            // Standard modules pass this test when they are checked as files.
            if !self.module.is_built_in()
                && let Err(error) = pattern.regex()
            {
                return Err(SettingError::declaration(error.to_string(), item.span));
            }
            Ok(pattern)
        });
        patterns.collect()
    }
}
