//! Which line of the runbook has led to a failure inside a module.

use crate::diagnostic::Span;
use crate::inventory::NodeName;
use crate::transport::StepPath;

/// The line of the runbook behind each failure, by the failure's place and node.
///
/// A failure itself only knows where it happened, and one verb may be called from many lines.
#[derive(Debug, Default)]
pub struct Callers(Vec<Caller>);

#[derive(Debug)]
struct Caller {
    failed_at: Span,
    node: Option<NodeName>,
    path: StepPath,
    line: Span,
}

impl Caller {
    fn explains(&self, failed_at: Span, node: Option<&NodeName>) -> bool {
        // A failure inside `locally` has no node until it leaves the enclosing `on`.
        self.failed_at == failed_at
            && self
                .node
                .as_ref()
                .zip(node)
                .is_none_or(|(own, other)| own == other)
    }
}

impl Callers {
    /// Records that a failure has ended the step at `path`, which the runbook's `line` has led to.
    pub fn record(&mut self, failed_at: Span, node: Option<&NodeName>, path: &StepPath, line: Span) {
        let is_same = |it: &Caller| it.explains(failed_at, node);
        // The failure also ends each enclosing step, whose line says less.
        if self.0.iter().any(|it| is_same(it) && it.path.is_in(path)) {
            return;
        }
        self.0.retain(|it| !is_same(it));
        self.0.push(Caller {
            failed_at,
            node: node.cloned(),
            path: path.clone(),
            line,
        });
    }

    /// The line behind the latest failure at this place and node.
    pub fn find(&self, failed_at: Span, node: Option<&NodeName>) -> Option<Span> {
        let mut all = self.0.iter().rev();
        let found = all.find(|it| it.explains(failed_at, node));
        found.map(|it| it.line)
    }
}
