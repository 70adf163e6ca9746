//! A take-out: the `losing` that a plan puts around a statement, with the modules' steps for a leaving host.

use std::sync::Arc;

use super::service_target::service_key;
use super::step::{Plan, Step, StepKind};
use crate::check::{ServiceDefinition, VerbDefinition};
use crate::inventory::NodeSet;
use crate::syntax::{Arguments, Expression};

/// Marks the `losing` of a take-out. The checker refuses it in a script.
pub(super) const MARK: &str = "returns";

/// What the enclosing statements have done already.
#[derive(Debug, Clone, Default)]
pub(super) struct TakenOut {
    /// Inside an outage, a hook or one of these verbs, nothing is added.
    pub is_off: bool,
    /// The verbs that were called, as `module.name`.
    pub called: Vec<String>,
    /// The `on-keep` verbs that belong to them.
    pub kept: Vec<HostVerb>,
    /// The nodes of the innermost `on`, as they are written.
    pub nodes: String,
}

/// The call of a verb that quorate knows by its name.
#[derive(Debug, Clone)]
pub(super) struct HostVerb {
    pub verb: Arc<VerbDefinition>,
    /// `restart`, `stop`, `reboot`, `losing` or `run`, for verbs that want to know.
    pub action: &'static str,
    /// `None` stands for all.
    pub nodes: Option<NodeSet>,
}

impl TakenOut {
    pub fn never() -> TakenOut {
        TakenOut {
            is_off: true,
            ..TakenOut::default()
        }
    }
}

/// Whether a `losing` is a take-out. Its host returns after the `after start` of its services, so its cleanups
/// come last.
pub fn is_take_out(arguments: &Arguments) -> bool {
    arguments.named.iter().any(|(name, _)| name.node == MARK)
}

/// The modules' verbs for a leaving host that a take-out with these steps calls itself.
pub fn leaving_verbs(steps: &[Step]) -> Vec<&Arc<VerbDefinition>> {
    let verbs = steps.iter().flat_map(|step| match &step.kind {
        StepKind::On(_) | StepKind::Losing(..) => Vec::new(),
        StepKind::Verb { verb, .. } if verb.takes_out() => vec![verb],
        other => other.bodies().into_iter().flat_map(leaving_verbs).collect(),
    });
    verbs.collect()
}

impl Plan {
    /// Whether a run compares the host before and after a step.
    pub(crate) fn compares_host(&self, step: &StepKind) -> bool {
        match step {
            StepKind::Reboot(_) => true,
            StepKind::Losing(services, _) => services.names_whole_host(),
            StepKind::Command(call) => {
                let impact = self.program.impact_of(call, &self.arguments);
                impact.reboots || impact.upgrades
            }
            _ => false,
        }
    }

    /// The services of a take-out or of `losing $node`, on whichever host; `None` if a script has named them.
    pub fn implied_services(&self, arguments: &Arguments) -> Option<Vec<Arc<ServiceDefinition>>> {
        let is_whole = arguments.names_whole_host();
        (is_whole || is_take_out(arguments)).then(|| {
            let is_named = |service: &ServiceDefinition| {
                let mut words = arguments.positional.iter();
                words.any(|it| matches!(&it.node, Expression::Word(word) if *word == service_key(service)))
            };
            let services = self.program.all_services().into_iter();
            services
                .filter(|it| it.is_guarded() && (is_whole || is_named(it)))
                .cloned()
                .collect()
        })
    }
}

impl HostVerb {
    pub fn everywhere(verb: &Arc<VerbDefinition>) -> HostVerb {
        HostVerb {
            verb: verb.clone(),
            action: "run",
            nodes: None,
        }
    }
}
