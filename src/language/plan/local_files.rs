//! The local files that a plan sends. `template` is a `copy` whose file is rendered first.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::resolve::{Part, Resolved, Scope};
use super::{Plan, Step, StepKind, steps_within};
use crate::check::conventions::PathVerb;
use crate::diagnostic::Span;
use crate::evaluate::{ExecutionTarget, Frame};
use crate::inventory::NodeSet;
use crate::library::{Facts, RenderError, Rendering, RunbookValue, Sources, render};
use crate::value::Value;

/// A `copy` or `template` on one host.
struct Sending<'r, 'p> {
    resolved: &'r Resolved<'p>,
    /// It has the arguments.
    inner: &'r Scope,
    is_template: bool,
    /// Whether an earlier step may write the file.
    may_be_written: bool,
}

impl Plan {
    /// Whether a step may write files on this machine, so that a run reads them again after it.
    pub fn may_write_files(&self, step: &Step, place: &ExecutionTarget) -> bool {
        let call = match &step.kind {
            StepKind::Manual { .. } => return true,
            StepKind::Command(call) => call,
            _ => return false,
        };
        let is_here = match place {
            ExecutionTarget::Node(node) => node.as_str() == "localhost",
            place => *place == ExecutionTarget::Local,
        };
        // A drain through a cloud's program makes no file for a host.
        let is_own = !self.program.origin(step.span).is_standard() && self.program.is_users_text(step.span);
        let saves_output = call.named.iter().any(|(name, _)| name.node == "output-file");
        saves_output || (call.acts && is_here && is_own)
    }

    /// Whether a variable is a parameter, or a `let` at the top of the runbook that no block has again.
    fn holds_for_all_hosts(&self, name: &str, value: &Value) -> bool {
        let sets = |step: &&Step| matches!(&step.kind, StepKind::Let { name: known, .. } if known == name);
        let at_top = self.steps.iter().filter(sets).count();
        self.arguments
            .iter()
            .any(|(known, given)| known == name && given == value)
            || (at_top > 0 && at_top == steps_within(&self.steps).filter(sets).count())
    }

    pub fn sends_file(&self, step: &Step) -> bool {
        matches!(&step.kind, StepKind::Verb { verb, .. }
            if self.program.path_verb(verb).is_some_and(PathVerb::sends_file))
    }

    fn renders(&self, step: &Step) -> bool {
        matches!(&step.kind, StepKind::Verb { verb, .. } if self.program.path_verb(verb) == Some(PathVerb::Template))
    }

    fn sendings<'r, 'p>(&self, steps: &'r [Resolved<'p>]) -> Vec<Sending<'r, 'p>> {
        let mut found = Vec::new();
        let mut may_be_written = false;
        visit(steps, &mut |resolved| {
            may_be_written |= self.may_write_files(resolved.step, &resolved.scope.frame.place);
            if !self.sends_file(resolved.step) {
                return true;
            }
            found.extend(resolved.parts.iter().find_map(|part| match part {
                Part::Body(_, inner, _) => Some(Sending {
                    resolved,
                    inner,
                    is_template: self.renders(resolved.step),
                    may_be_written,
                }),
                _ => None,
            }));
            false
        });
        found
    }
}

/// `enters` says whether the bodies of a step are visited, too.
fn visit<'r, 'p>(steps: &'r [Resolved<'p>], enters: &mut impl FnMut(&'r Resolved<'p>) -> bool) {
    for step in steps {
        if !enters(step) {
            continue;
        }
        for part in &step.parts {
            if let Part::Body(_, _, body) = part {
                visit(body, enters);
            }
        }
    }
}

/// The text of a `template` that is called in `caller`, and has its arguments in `inner`.
pub fn render_template(plan: &Plan, caller: &Frame, inner: &Frame, facts: &Facts) -> Rendering {
    let argument = |name: &str| inner.scope.get(name).filter(|value| value.unsure().is_none());
    let (Some(node), Some(Value::Path(file)), Some(vars)) =
        (caller.place.node(), argument("file"), argument("vars"))
    else {
        return Rendering::failed(RenderError::Unmeasured(
            "the template needs its files and a node".to_owned(),
        ));
    };
    let vars: Vec<PathBuf> = vars.flat_texts().into_iter().map(PathBuf::from).collect();
    let values = caller
        .scope
        .variables()
        .into_iter()
        .map(|(name, value)| RunbookValue {
            name,
            value,
            is_shared: plan.holds_for_all_hosts(name, value),
        });
    let sources = Sources {
        inventory: &plan.inventory,
        node,
        values: &values.collect::<Vec<_>>(),
        facts,
    };
    render(file, &vars, &*plan.files, sources)
}

/// What comes of rendering the templates of a plan ahead.
#[derive(Clone, Default)]
pub struct TemplateCheck {
    pub fault: Option<(Span, RenderError)>,
    /// With the facts of these hosts, more can be rendered.
    pub wanted_facts: NodeSet,
}

/// Renders each template for each host, as far as that needs no measured value.
pub fn find_template_fault<'p>(
    plan: &'p Plan,
    facts: &Facts,
    resolve: impl FnOnce() -> Vec<Resolved<'p>>,
) -> TemplateCheck {
    let mut check = TemplateCheck::default();
    if !plan.all_steps().any(|step| plan.renders(step)) {
        return check;
    }
    let steps = resolve();
    for sending in plan.sendings(&steps).iter().filter(|sending| sending.is_template) {
        let Sending { resolved, inner, .. } = sending;
        match render_template(plan, &resolved.scope.frame, &inner.frame, facts).text {
            Ok(_) | Err(RenderError::Unmeasured(_)) => {}
            Err(RenderError::Unreadable(_)) if sending.may_be_written => {}
            Err(RenderError::LacksFacts(_, hosts)) => {
                check.wanted_facts = check.wanted_facts.with_all(&hosts)
            }
            Err(error) => {
                check.fault = Some((resolved.step.span, error));
                break;
            }
        }
    }
    check
}

/// The checksums of the files that a plan sends, unless an earlier step may write them. A run of that plan then sends
/// exactly those bytes.
pub fn checksum_files<'p>(
    plan: &'p Plan,
    resolve: impl FnOnce() -> Vec<Resolved<'p>>,
) -> BTreeMap<PathBuf, String> {
    let mut checksums = BTreeMap::new();
    if !plan.all_steps().any(|step| plan.sends_file(step)) {
        return checksums;
    }
    let steps = resolve();
    for sending in plan.sendings(&steps) {
        let Sending { resolved, inner, .. } = sending;
        if sending.may_be_written {
            break;
        }
        let Some(Value::Path(file)) = inner.frame.scope.get("file") else {
            continue;
        };
        let file = Path::new(&**file);
        if sending.is_template {
            // Of a host that only the run can name, the includes are not known.
            let mut files = render_template(plan, &resolved.scope.frame, &inner.frame, &Facts::new()).files;
            files.push(file.to_owned());
            for file in files {
                if let Ok(text) = plan.files.text(&file) {
                    checksums.insert(file, text.sum.clone());
                }
            }
        } else if !checksums.contains_key(file)
            && let Ok(source) = plan.files.source(file)
        {
            checksums.insert(file.to_owned(), source.content().to_owned());
        }
    }
    checksums
}
