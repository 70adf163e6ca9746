//! A service without `unit` stands for all that runs on its hosts, which cannot stay stopped. Its own unit can.

use crate::diagnostic::Spanned;
use crate::inventory::DeclaredService;
use crate::syntax::{Arguments, Block, Expression, On, ServiceAction, Statement, find_all};

/// Gives the service its default unit, which has its name, if the runbook keeps it stopped beyond a block.
pub(super) fn with_unit_if_left_stopped(service: &DeclaredService, runbook: &Block) -> DeclaredService {
    let is_named = |arguments: &Arguments| {
        let mut words = arguments.positional.iter();
        words.any(|word| matches!(&word.node, Expression::Word(name) if *name == service.name))
    };
    let does = |statement: &Spanned<Statement>, action: ServiceAction| match &statement.node {
        Statement::Service(call) => call.action.node == action && is_named(&call.arguments),
        _ => false,
    };
    let has = |block: &Block, action: ServiceAction| {
        let mut statements = find_all::<Spanned<Statement>>(block).into_iter();
        statements.any(|statement| does(statement, action))
    };
    // Unless a later block starts it, any command after the stop may.
    let stays_stopped = |on: &On| {
        let ends_with_stop = on.body.last().is_some_and(|last| does(last, ServiceAction::Stop));
        has(&on.body, ServiceAction::Stop)
            && !has(&on.body, ServiceAction::Start)
            && (ends_with_stop || has(runbook, ServiceAction::Start))
    };
    let outlasts_block = |statement: &Statement| match statement {
        Statement::Leave { services, .. } => is_named(services),
        Statement::Finally(body) => has(body, ServiceAction::Start),
        _ => false,
    };
    let mut service = service.clone();
    if find_all::<Statement>(runbook).into_iter().any(outlasts_block)
        || find_all::<On>(runbook).into_iter().any(stays_stopped)
    {
        service.unit.get_or_insert_with(|| service.name.clone());
    }
    service
}
