//! Texts that stand where a statement should, and do nothing.

use super::error::EffectError;
use super::findings::Findings;
use crate::syntax::{Block, Expression, Statement};

/// Reports texts whose value nobody takes: mostly a command without its `run`.
pub(super) fn report_idle_texts(body: &Block, findings: &mut Findings) {
    for written in body {
        match &written.node {
            Statement::Value(value) if is_text(&value.node) => {
                findings.push(EffectError::IdleText { at: value.span });
            }
            other => {
                for body in other.blocks() {
                    report_idle_texts(body, findings);
                }
            }
        }
    }
}

fn is_text(expression: &Expression) -> bool {
    match expression {
        Expression::Text(_) | Expression::Literal(_) => true,
        Expression::Group(inner) => is_text(&inner.node),
        _ => false,
    }
}
