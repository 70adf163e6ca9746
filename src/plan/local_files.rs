//! The local files that a plan sends. `template` is a `copy` whose file is rendered first.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::resolve::{Part, Resolved, Scope};
use super::{Plan, Step, StepKind};
use crate::check::Origin;
use crate::diagnostic::Span;
use crate::evaluate::{ExecutionTarget, Frame};
use crate::library::{RenderError, Rendering, render};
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
    pub(crate) fn may_write_files(&self, step: &Step, place: &ExecutionTarget) -> bool {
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

    fn sends_file(&self, step: &Step) -> bool {
        matches!(&step.kind, StepKind::Verb { verb, .. }
            if self.program.sets_changed(verb) && self.program.origin(verb.span) == Origin::FILES)
    }

    fn renders(&self, step: &Step) -> bool {
        matches!(&step.kind, StepKind::Verb { verb, .. } if self.program.is_template(verb))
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
pub(crate) fn render_template(plan: &Plan, caller: &Frame, inner: &Frame) -> Rendering {
    let (Some(node), Some(Value::Path(file))) = (caller.place.node(), inner.scope.get("file")) else {
        let why = "the template needs a file and a node".to_owned();
        return Rendering {
            text: Err(RenderError::Unmeasured(why)),
            files: Vec::new(),
        };
    };
    render(
        file,
        &plan.files,
        &plan.inventory,
        node,
        &caller.scope.variables(),
    )
}

/// Renders each template for each host, as far as that needs no measured value.
pub(crate) fn find_template_fault<'p>(
    plan: &'p Plan,
    resolve: impl FnOnce() -> Vec<Resolved<'p>>,
) -> Option<(Span, RenderError)> {
    if !plan.all_steps().any(|step| plan.renders(step)) {
        return None;
    }
    let steps = resolve();
    let mut templates = plan.sendings(&steps);
    templates.retain(|sending| sending.is_template);
    templates.iter().find_map(|sending| {
        let Sending { resolved, inner, .. } = sending;
        match render_template(plan, &resolved.scope.frame, &inner.frame).text {
            Ok(_) | Err(RenderError::Unmeasured(_)) => None,
            Err(RenderError::Unreadable(_)) if sending.may_be_written => None,
            Err(error) => Some((resolved.step.span, error)),
        }
    })
}

/// The checksums of the files that a plan sends, unless an earlier step may write them. A run of that plan then sends
/// exactly those bytes.
pub(crate) fn checksum_files<'p>(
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
            let mut files = render_template(plan, &resolved.scope.frame, &inner.frame).files;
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
