//! What the scan of a text has found out about its statuses.

use std::collections::BTreeMap;

use shuck_ast::Stmt;

use super::fate::{Fate, LossKind, LossyPipeline, Site};
use super::outcome::{may_fail, may_fail_in_pipe};
use super::surroundings::Surroundings;

#[derive(Default)]
pub(super) struct Statuses<'t> {
    /// The first place of each kind.
    pub losses: BTreeMap<LossKind, usize>,
    /// The pipelines whose parts quorate checks, by their first sign.
    pub pipelines: BTreeMap<usize, LossyPipeline>,
    /// By where they start and end.
    pub sites: BTreeMap<(usize, usize), Site<'t>>,
}

impl<'t> Statuses<'t> {
    /// A function's body has one site for all of its calls. If one call handles a status, none may stop at it.
    pub fn note_site(&mut self, statement: &'t Stmt, around: Surroundings, is_call: bool) -> &mut Site<'t> {
        let key = (statement.span.start.offset(), statement.span.end.offset());
        let site = self.sites.entry(key).or_insert(Site {
            statement,
            fate: around.fate,
            in_subshell: false,
            is_captured: false,
            is_call,
            is_condition: around.is_condition,
            is_query: around.is_substituted || around.chooses,
            is_denied: false,
        });
        site.in_subshell |= around.in_subshell;
        site.is_captured |= around.is_captured;
        site.fate = match (site.fate, around.fate) {
            (one, other) if one == other => one,
            (Fate::Handled | Fate::Ignored, _) | (_, Fate::Handled | Fate::Ignored) => Fate::Handled,
            (lost @ Fate::Lost(..), Fate::Lost(..)) => lost,
            _ => Fate::Tested,
        };
        site
    }

    pub fn note_loss(&mut self, statement: &Stmt, kind: LossKind, at: usize, source: &str) {
        let is_harmless = !may_fail_in_pipe(statement, source);
        let kind = match kind {
            // Only a write can fail, and that has never been refused.
            LossKind::BareSemicolon if is_harmless => LossKind::Semicolon,
            kind => kind,
        };
        if kind == LossKind::BareSemicolon || may_fail(statement, source) {
            let first = self.losses.entry(kind).or_insert(at);
            *first = at.min(*first);
        }
    }
}
