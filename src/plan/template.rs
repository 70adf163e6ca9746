//! `template` is a `copy` whose file is rendered first.

use super::resolve::{Part, Resolved, for_each_part};
use super::{Plan, Step, StepKind};
use crate::diagnostic::Span;
use crate::evaluate::{ExecutionTarget, Frame};
use crate::library::{RenderError, render};
use crate::value::Value;

/// The text of a `template` that is called in `caller`, and has its arguments in `inner`.
pub(crate) fn render_template(plan: &Plan, caller: &Frame, inner: &Frame) -> Result<String, RenderError> {
    let (Some(node), Some(Value::Path(file))) = (caller.place.node(), inner.scope.get("file")) else {
        return Err(RenderError::Unmeasured(
            "the template needs a file and a node".to_owned(),
        ));
    };
    render(
        (file, plan.read_file),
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
    let is_template =
        |step: &Step| matches!(&step.kind, StepKind::Verb { verb, .. } if plan.program.is_template(verb));
    if !plan.all_steps().any(is_template) {
        return None;
    }
    // An earlier step may write the file.
    let (mut fault, mut may_be_written) = (None, false);
    for_each_part(&resolve(), &mut |resolved, part| match part {
        Part::Command(command) => {
            may_be_written |= command.acts && resolved.scope.frame.place == ExecutionTarget::Local;
        }
        Part::Body(_, inner, _) if fault.is_none() && is_template(resolved.step) => {
            match render_template(plan, &resolved.scope.frame, &inner.frame) {
                Ok(_) | Err(RenderError::Unmeasured(_)) => {}
                Err(RenderError::Unreadable(_)) if may_be_written => {}
                Err(error) => fault = Some((resolved.step.span, error)),
            }
        }
        _ => {}
    });
    fault
}
