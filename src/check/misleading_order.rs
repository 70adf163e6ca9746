//! Finds cleanups that do not run where, or when, they stand.

use std::any::Any;
use std::collections::HashSet;

use super::denied::acts;
use super::error::misleading::{Misleading, Misreading};
use super::findings::Findings;
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Block, On, SimpleWord, Statement, Tree, Verb, find_all};

pub(super) fn find_in_blocks(root: &dyn Tree, found: &mut Vec<Misleading>) {
    // A verb that skips its own change may be meant to return. One that only looks is a test for its caller.
    let (mut skipping, mut returning) = (HashSet::new(), HashSet::new());
    let mut failing = HashSet::new();
    for verb in find_all::<Verb>(root) {
        if always_fails(&verb.body, &failing) {
            failing.insert(verb.name.node.as_str());
        }
        let own = own_statements(&verb.body);
        found.extend(find_call_before_change(&own, &returning).map(|it| Misreading::SkipAsReturn.at(it)));
        let Some(skip) = own.iter().position(|it| skips(it, &skipping)) else {
            continue;
        };
        skipping.insert(verb.name.node.as_str());
        if own[skip..].iter().any(|it| changes(it)) {
            returning.insert(verb.name.node.as_str());
        }
    }
    for on in find_all::<On>(root) {
        // After an `undo`, the author knows that the order matters.
        if let [before @ .., previous, last] = &on.body[..]
            && matches!(last.node, Statement::Finally(_))
            && !matches!(previous.node, Statement::Undo { .. })
            && before.iter().chain([previous]).any(may_end_block)
        {
            let keyword = Span::new(last.span.start, last.span.start + "finally".len() as u32);
            found.push(Misreading::FinallyAtEnd.at(keyword));
        }
        let own = own_statements(&on.body);
        if let Some(skip) = find_skip_after_change(&own, &skipping) {
            found.push(Misreading::SkipKeepsChange.at(skip));
        } else if let Some(call) = find_call_before_change(&own, &returning) {
            found.push(Misreading::SkipAsReturn.at(call));
        }
        // A loop that only looks tests whether the node needs the rest of the block.
        for statement in own {
            if let Statement::For { body, .. } = &statement.node
                && acts(body)
                && let Some(skip) = own_statements(body).into_iter().find(|it| skips(it, &skipping))
            {
                found.push(Misreading::SkipInLoop.at(skip.span));
                break;
            }
        }
    }
    for block in find_all::<Block>(root)
        .into_iter()
        .chain((root as &dyn Any).downcast_ref())
    {
        let ends_with_failure = always_fails(block, &failing);
        let last_change = block.iter().rposition(|it| acts(it));
        for statement in &block[..last_change.unwrap_or(0)] {
            if let Statement::For { body, .. } = &statement.node
                && let Some(last) = body.last().filter(|it| matches!(it.node, Statement::Finally(_)))
            {
                found.push(Misreading::FinallyInTurn.at(last.span));
            }
            if let Statement::On(on) = &statement.node {
                found.extend(find_idle_skip(&on.body).map(|it| Misreading::SkipOfNothing.at(it)));
            }
        }
        for statement in block.iter().rev().skip(1) {
            if ends_with_failure && is_copy(statement) {
                found.push(Misreading::CopyBeforeFail.at(statement.span));
            }
            if let Statement::Within { body, .. } | Statement::Locally(body) = &statement.node {
                let finally = body.iter().find(|it| matches!(it.node, Statement::Finally(_)));
                found.extend(finally.map(|it| Misreading::LateFinally.at(it.span)));
            }
        }
    }
}

/// Whether a block ends with a `fail`, or with one of these verbs, which do.
fn always_fails(block: &Block, failing: &HashSet<&str>) -> bool {
    match block.last().map(|it| &it.node) {
        Some(Statement::Verb(call)) => failing.contains(call.name.node.as_str()),
        other => matches!(other, Some(Statement::Simple(SimpleWord::Fail, _))),
    }
}

/// The last statement of a block that only decides whether to skip.
fn find_idle_skip(body: &Block) -> Option<Span> {
    let all = find_all::<Spanned<Statement>>(body);
    let only_decides = all.iter().all(|it| {
        matches!(
            it.node,
            Statement::If { .. } | Statement::Let { .. } | Statement::Simple(SimpleWord::Skip, _)
        )
    });
    let last = all.into_iter().max_by_key(|it| it.span.start)?;
    (only_decides && !acts(body) && matches!(last.node, Statement::Simple(SimpleWord::Skip, _)))
        .then_some(last.span)
}

/// Outside of any `on`, a `skip` ends the runbook, and not only its loop or its `locally`.
pub(super) fn report_outer_skips(body: &Block, findings: &mut Findings) {
    let is_skip = |it: &&Spanned<Statement>| matches!(it.node, Statement::Simple(SimpleWord::Skip, _));
    for statement in own_statements(body) {
        let (inner, misreading) = match &statement.node {
            Statement::For { body, .. } => (own_statements(body), Misreading::SkipInLoop),
            Statement::Locally(body) => (own_statements(body), Misreading::SkipInLocally),
            _ => continue,
        };
        let Some(skip) = inner.iter().position(is_skip) else {
            continue;
        };
        // A `locally` that changes nothing after its `skip` is a test for the whole runbook.
        let skips_own_change = inner[skip..].iter().any(|it| changes(it))
            && body.last().is_some_and(|it| it.span.start > statement.span.start);
        if matches!(misreading, Misreading::SkipInLoop) || skips_own_change {
            findings.push_overridable(misreading.at(inner[skip].span));
            return;
        }
    }
}

/// A call of one of these verbs that another change follows.
fn find_call_before_change(own: &[&Spanned<Statement>], verbs: &HashSet<&str>) -> Option<Span> {
    let call = own.iter().position(
        |it| matches!(&it.node, Statement::Verb(call) if verbs.contains(call.name.node.as_str())),
    )?;
    own[call + 1..]
        .iter()
        .any(|it| changes(it))
        .then_some(own[call].span)
}

fn is_copy(statement: &Spanned<Statement>) -> bool {
    matches!(&statement.node, Statement::Verb(call) if call.name.node == "copy")
}

fn changes(statement: &Spanned<Statement>) -> bool {
    match &statement.node {
        Statement::Command(call) => call.acts,
        other => matches!(
            other,
            Statement::Reboot(_) | Statement::Service(_) | Statement::Verb(_)
        ),
    }
}

/// A `skip` after a change that a failure would take back: a `copy`, or a change before or after an `undo`.
fn find_skip_after_change(own: &[&Spanned<Statement>], skipping: &HashSet<&str>) -> Option<Span> {
    let (mut undo_end, mut has_changed) = (None, false);
    let change = own.iter().position(|it| match &it.node {
        Statement::Undo { .. } => {
            undo_end.get_or_insert(it.span.end);
            has_changed
        }
        _ if undo_end.is_none() && changes(it) && !is_copy(it) => {
            has_changed = true;
            false
        }
        Statement::Command(call) => call.acts && undo_end.is_some_and(|end| end <= it.span.start),
        _ => is_copy(it),
    })?;
    // In the `else` of the block with the change, that has not been made, or has been taken back.
    let is_inside = |block: &Block, at: Span| {
        block
            .iter()
            .any(|it| it.span.start <= at.start && at.end <= it.span.end)
    };
    let is_alternative = |skip: Span| {
        own.iter().any(|it| match &it.node {
            Statement::If {
                body,
                otherwise: Some(otherwise),
                ..
            }
            | Statement::Try {
                body,
                otherwise: Some(otherwise),
            } => is_inside(body, own[change].span) && is_inside(otherwise, skip),
            _ => false,
        })
    };
    Some(
        own[change..]
            .iter()
            .find(|it| skips(it, skipping) && !is_alternative(it.span))?
            .span,
    )
}

/// Whether a statement is a `skip`, or calls one of these verbs, which may.
fn skips(statement: &Spanned<Statement>, skipping: &HashSet<&str>) -> bool {
    match &statement.node {
        Statement::Verb(call) => skipping.contains(call.name.node.as_str()),
        other => matches!(other, Statement::Simple(SimpleWord::Skip, _)),
    }
}

fn own_statements(block: &Block) -> Vec<&Spanned<Statement>> {
    let mut own = Vec::new();
    collect_own(block, &mut own);
    own
}

/// Whether a statement may fail or skip.
fn may_end_block(statement: &Spanned<Statement>) -> bool {
    if matches!(statement.node, Statement::Try { .. } | Statement::Finally(_)) {
        return false;
    }
    let mut own = Vec::new();
    collect_own(std::slice::from_ref(statement), &mut own);
    own.iter().any(|it| {
        matches!(
            it.node,
            Statement::Simple(SimpleWord::Skip, _)
                | Statement::Command(_)
                | Statement::Verb(_)
                | Statement::Service(_)
        )
    })
}

/// The statements of a block, without those of another `on`.
pub(super) fn collect_own<'b>(block: &'b [Spanned<Statement>], found: &mut Vec<&'b Spanned<Statement>>) {
    for statement in block.iter().filter(|it| !matches!(it.node, Statement::On(_))) {
        found.push(statement);
        for inner in statement.node.blocks() {
            collect_own(inner, found);
        }
    }
}
