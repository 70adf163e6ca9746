//! Which phase of a host's maintenance a step belongs to.
//!
//! A step's path names the verbs and hooks around it, so a journal of any version gives the same phases.

use std::collections::HashSet;
use std::fmt;

use crate::check::conventions::{ON_CHANGING_BLOCK, ON_HAND_OVER, ON_KEEP, ON_LEAVE};
use crate::diagnostic::SourceMap;
use crate::inventory::NodeName;
use crate::transport::StepPath;

/// What a module, or quorate itself, does for a host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Phase {
    Checking,
    TakingOut,
    /// The service whose leader it is.
    HandingOver(String),
    /// The call of a module's verb.
    Verb(String),
    Rebooting,
    /// The services that have started.
    WaitingFor(Vec<String>),
    PuttingBack,
    /// Work that belongs to the phase around it, such as renewing a silence.
    Upkeep,
}

impl fmt::Display for Phase {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Phase::Checking | Phase::Upkeep => out.write_str("checking"),
            Phase::TakingOut => out.write_str("taking out"),
            Phase::HandingOver(service) => write!(out, "handing over {service}"),
            Phase::Verb(call) => out.write_str(&describe_call(call)),
            Phase::Rebooting => out.write_str("rebooting"),
            Phase::WaitingFor(services) => write!(out, "waiting for {}", services.join(", ")),
            Phase::PuttingBack => out.write_str("putting back"),
        }
    }
}

/// Tells the work of the standard modules from the runbook's own steps.
pub(super) struct Phases<'a> {
    verbs: HashSet<&'a str>,
}

impl<'a> Phases<'a> {
    pub fn new(sources: &'a SourceMap) -> Phases<'a> {
        let (standard, own): (Vec<_>, Vec<_>) = sources.files().partition(|it| it.0.starts_with("stdlib/"));
        let verbs_of = |files: Vec<(&str, &'a str)>| -> HashSet<&'a str> {
            let heads = files.into_iter().flat_map(|(_, text)| text.lines());
            heads
                .filter_map(|line| line.strip_prefix("verb ")?.split([' ', '(']).next())
                .collect()
        };
        Phases {
            verbs: &verbs_of(standard) - &verbs_of(own),
        }
    }

    /// The phase of a step and the host that it serves, which may not be where it runs. `None` for the runbook's own.
    pub fn of(&self, path: &StepPath) -> Option<(Phase, Option<NodeName>)> {
        let mut host = None;
        let mut parts = path.parts();
        while let Some(part) = parts.next() {
            host = part.strip_prefix('@').or(host);
            let word = part.split(' ').next().unwrap_or_default();
            let name = word.rsplit('.').next().unwrap_or(word);
            let phase = if let Some(service) = part.strip_prefix("hooks of start ") {
                Phase::WaitingFor(vec![service.to_owned()])
            } else if part.starts_with("hooks of ") || name.starts_with(ON_KEEP) {
                Phase::Upkeep
            } else if name == ON_CHANGING_BLOCK {
                Phase::Checking
            } else if let Some(service) = name.strip_prefix(ON_HAND_OVER) {
                Phase::HandingOver(service.to_owned())
            } else if name.starts_with(ON_LEAVE) {
                match StepPath::read(&Vec::from_iter(parts).join("\n")).is_cleanup() {
                    true => Phase::PuttingBack,
                    false => Phase::TakingOut,
                }
            } else if self.verbs.contains(name) {
                Phase::Verb(format!("{name}{}", &part[word.len()..]))
            } else {
                continue;
            };
            return Some((phase, host.or(path.node()).map(NodeName::from)));
        }
        (path.keyword() == "reboot").then(|| (Phase::Rebooting, host.map(NodeName::from)))
    }
}

/// `upgrade-packages $exclude` is "upgrading packages". Arguments are shown if they are all written out.
fn describe_call(call: &str) -> String {
    let (name, arguments) = call.split_once(' ').unwrap_or((call, ""));
    let (verb, object) = name.split_once('-').unwrap_or((name, ""));
    let stem = match verb {
        "auth" => "authenticat",
        "rm" => "remov",
        "template" => "render",
        "free" => verb,
        _ => verb.trim_end_matches('e'),
    };
    let doubled = match verb {
        "begin" | "bootstrap" | "drop" | "put" | "run" | "set" | "skip" | "stop" | "zap" => {
            &verb[verb.len() - 1..]
        }
        _ => "",
    };
    let arguments = if arguments.contains(['$', '(']) {
        ""
    } else {
        arguments
    };
    let words = format!("{stem}{doubled}ing {} {arguments}", object.replace('-', " "));
    Vec::from_iter(words.split_whitespace()).join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_belong_to_the_host_that_they_serve() {
        let mut sources = SourceMap::default();
        sources.add(
            "stdlib/packages.runbook",
            "verb upgrade-packages(a: bool) <\n>\nverb drain <\n>",
        );
        sources.add("mine.runbook", "verb drain <\n>");
        let phases = Phases::new(&sources);
        let upgrade = Phase::Verb("upgrade-packages $a".to_owned());
        let cases = [
            ("on a/@n1/run \"x\"", None),
            ("on a/@n1/drain/run \"x\"", None),
            ("on a/@n1/packages.upgrade-packages $a/run \"x\"", Some(upgrade)),
            (
                "on a/@n1/on-leave-pools /on lb/@lb1/run \"x\"",
                Some(Phase::TakingOut),
            ),
            ("undo/on a/@n1/on-leave-pools /run \"x\"", Some(Phase::TakingOut)),
            (
                "on a/@n1/on-leave-pools /finally/on lb/@lb1/run \"x\"",
                Some(Phase::PuttingBack),
            ),
            ("on a/@n1/reboot", Some(Phase::Rebooting)),
            ("on a/@n1/reboot/hooks of stop etcd/wait", Some(Phase::Upkeep)),
        ];
        for (path, phase) in cases {
            let found = phases.of(&StepPath::read(&path.replace('/', "\n")));
            assert_eq!(found, phase.map(|it| (it, Some("n1".into()))), "{path}");
        }
    }
}
