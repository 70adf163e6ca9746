//! Services that stay stopped when something fails between their stop and their start, and the failure is caught.

use super::{FlowContext, SafetyAnalysis};
use crate::check::error::SafetyError;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Arguments, Block, Literal, On, OnOption, ServiceAction, SimpleWord, Statement};

/// What a walk has seen of starts, and of stops whose start a caught failure passes over.
#[derive(Default)]
pub(super) struct Caught {
    found: Vec<Skippable>,
    /// The service and the place of each start, and of each `leave`.
    starts: Vec<(usize, Span)>,
    /// Whether something may start any service: a boot, a person, or a start of what is known only when run.
    may_start_any: bool,
}

/// A start that a caught failure passes over.
struct Skippable {
    service: usize,
    stop: Span,
    start: Span,
    by: PassedBy,
}

/// What passes over the start.
#[derive(Clone, Copy)]
enum PassedBy {
    /// A failure that `try` or `tolerating` catches.
    Failure(&'static str),
    /// A `skip`.
    Skip(Span),
}

impl SafetyAnalysis<'_, '_> {
    /// Notes what may start services.
    pub(super) fn note_starts(&mut self, written: &Spanned<Statement>, flow: &FlowContext) {
        let arguments = match &written.node {
            Statement::Service(call)
                if matches!(call.action.node, ServiceAction::Start | ServiceAction::Restart) =>
            {
                &call.arguments
            }
            Statement::Leave { services, .. } => services,
            Statement::Reboot(_) | Statement::Manual { .. } => {
                self.caught.may_start_any = true;
                return;
            }
            _ => return,
        };
        match self.known_services(arguments, flow) {
            Some(services) => {
                let starts = services.into_iter().map(|service| (service, written.span));
                self.caught.starts.extend(starts);
            }
            None => self.caught.may_start_any = true,
        }
    }

    /// The services among arguments, where all of them are written out.
    fn known_services(&self, arguments: &Arguments, flow: &FlowContext) -> Option<Vec<usize>> {
        let mut words = arguments.positional.iter();
        let is_known = words.all(|word| self.words_of(word, flow).is_some());
        is_known.then(|| self.services(arguments, flow))
    }

    /// Looks at a `try` whose failure ends nothing.
    pub(super) fn look_into_try(&mut self, body: &Block, otherwise: Option<&Block>, flow: &FlowContext) {
        let fails = |block: &Block| {
            block
                .iter()
                .any(|one| matches!(one.node, Statement::Simple(SimpleWord::Fail, _)))
        };
        if !otherwise.is_some_and(fails) {
            self.look_into(body, "try", flow);
        }
    }

    /// Looks at an `on` that continues without the nodes that failed.
    pub(super) fn look_into_on(&mut self, on: &On, flow: &FlowContext) {
        let tolerates = on.options.iter().any(|option| match &option.node {
            OnOption::Tolerating(count) => !matches!(count.node.plain_literal(), Some(Literal::Int(0))),
            _ => false,
        });
        if tolerates {
            self.look_into(&on.body, "tolerating", flow);
        }
        self.look_for_skip(&on.body, flow);
    }

    /// Finds stops and their starts in one block, with a `skip` between them.
    fn look_for_skip(&mut self, body: &Block, flow: &FlowContext) {
        for (index, statement) in body.iter().enumerate() {
            let Some((ServiceAction::Stop, services)) = self.known_call(statement, flow) else {
                continue;
            };
            let mut skip = None;
            for later in &body[index + 1..] {
                match &later.node {
                    Statement::Service(_) => {
                        let Some((action, started)) = self.known_call(later, flow) else {
                            break;
                        };
                        let (Some(skip), false) = (skip, action == ServiceAction::Stop) else {
                            continue;
                        };
                        let passed = services.iter().filter(|service| started.contains(service));
                        self.caught.found.extend(passed.map(|service| Skippable {
                            service: *service,
                            stop: statement.span,
                            start: later.span,
                            by: PassedBy::Skip(skip),
                        }));
                    }
                    Statement::If { body, otherwise, .. } => {
                        let blocks = std::iter::once(body).chain(otherwise);
                        skip = skip.or_else(|| blocks.into_iter().find_map(find_skip));
                    }
                    Statement::Try { otherwise, .. } => {
                        skip = skip.or_else(|| otherwise.as_ref().and_then(find_skip));
                    }
                    // An `undo` is for failures alone.
                    Statement::Command(_)
                    | Statement::Require { .. }
                    | Statement::Wait { .. }
                    | Statement::Undo { .. }
                    | Statement::Simple(..)
                    | Statement::Let { .. } => {}
                    _ => break,
                }
            }
        }
    }

    /// What a statement does to which services, where all of them are written out.
    fn known_call(
        &self,
        written: &Spanned<Statement>,
        flow: &FlowContext,
    ) -> Option<(ServiceAction, Vec<usize>)> {
        match &written.node {
            Statement::Service(call) => Some((call.action.node, self.known_services(&call.arguments, flow)?)),
            _ => None,
        }
    }

    /// Finds stops and their starts in one block, with something between them that can fail; whether nothing
    /// takes back what the block does.
    fn look_into(&mut self, body: &Block, by: &'static str, flow: &FlowContext) -> bool {
        for (index, statement) in body.iter().enumerate() {
            match &statement.node {
                Statement::Undo { .. } | Statement::Finally(_) => return false,
                Statement::On(on) if !self.look_into(&on.body, by, flow) => return false,
                Statement::Service(call) if call.action.node == ServiceAction::Stop => {
                    let rest = &body[index + 1..];
                    for service in self.known_services(&call.arguments, flow).unwrap_or_default() {
                        if let Some(start) = self.find_start(service, rest, flow) {
                            self.caught.found.push(Skippable {
                                service,
                                stop: statement.span,
                                start,
                                by: PassedBy::Failure(by),
                            });
                        }
                    }
                }
                _ => {}
            }
        }
        true
    }

    /// The start of a service further down in the same block, if something may fail on the way there.
    fn find_start(&self, service: usize, rest: &[Spanned<Statement>], flow: &FlowContext) -> Option<Span> {
        let mut may_fail = false;
        for statement in rest {
            match &statement.node {
                Statement::Undo { .. } | Statement::Finally(_) => return None,
                Statement::Service(call) => {
                    let is_start = matches!(call.action.node, ServiceAction::Start | ServiceAction::Restart);
                    let services = self.known_services(&call.arguments, flow)?;
                    if is_start && services.contains(&service) {
                        return may_fail.then_some(statement.span);
                    }
                }
                Statement::Command(_)
                | Statement::Require { .. }
                | Statement::Wait { otherwise: None, .. } => {
                    may_fail = true;
                }
                Statement::Simple(SimpleWord::Note | SimpleWord::Show, _) | Statement::Let { .. } => {}
                // What else stands there may start it itself.
                _ => return None,
            }
        }
        None
    }

    /// Reports what nothing else starts.
    pub(super) fn report_caught(&mut self) {
        let caught = std::mem::take(&mut self.caught);
        if caught.may_start_any {
            return;
        }
        for one in &caught.found {
            let is_started_elsewhere = caught
                .starts
                .iter()
                .any(|(service, at)| *service == one.service && *at != one.start);
            if !is_started_elsewhere && self.reported.insert(one.stop) {
                let service = self.roles[one.service].name.clone();
                let (at, start) = (one.stop, one.start);
                self.findings.push(match one.by {
                    PassedBy::Failure(by) => SafetyError::MayStayStopped {
                        service,
                        by,
                        at,
                        start,
                    },
                    PassedBy::Skip(skip) => SafetyError::SkippedStart {
                        service,
                        at,
                        skip,
                        start,
                    },
                });
            }
        }
    }
}

/// A `skip` in a block, with nothing before it that may start a service.
fn find_skip(block: &Block) -> Option<Span> {
    for statement in block {
        match &statement.node {
            Statement::Simple(SimpleWord::Skip, _) => return Some(statement.span),
            Statement::Command(_)
            | Statement::Require { .. }
            | Statement::Simple(..)
            | Statement::Let { .. } => {}
            _ => return None,
        }
    }
    None
}
