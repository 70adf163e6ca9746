//! Checks a line together with the earlier lines whose values it reads.
//!
//! How strictly a `let` is judged depends on what becomes of its value, and at the prompt that shows only later.

use std::collections::BTreeSet;

use miette::{MietteDiagnostic, Severity};

use super::line::{Background, CheckedLine};
use super::save::{Done, rename_values, with_sources};
use crate::diagnostic::{Problem, Span};

/// Adds the warnings that this line gives rise to in earlier ones.
pub(in crate::repl) fn warn_of_earlier_values(
    background: &Background,
    done: &[Done],
    line: &mut CheckedLine,
) {
    let typed = with_sources(done, &line.written);
    let statements = rename_values(typed.clone());
    let earlier = statements[..statements.len() - 1].join("\n");
    if earlier.is_empty() || line.holds_secret || line.problems.has_errors() {
        return;
    }
    let (alone, together) = (background.read(&earlier), background.read(&statements.join("\n")));
    let statement_at = |offset: usize| {
        let number = earlier.get(..offset)?.matches('\n').count();
        typed.iter().flat_map(|it| it.lines()).nth(number).map(str::trim)
    };
    let place = |line: &CheckedLine, problem: &Problem| offset_in(line, problem.span()?);
    for problem in together.problems.iter().filter(|it| !it.is_error()) {
        let at = place(&together, problem);
        let is_known = alone
            .problems
            .iter()
            .any(|it| it.code() == problem.code() && place(&alone, it) == at);
        if let Some(statement) = at.and_then(statement_at).filter(|_| !is_known) {
            line.problems.push(MietteDiagnostic {
                code: Some(problem.code()),
                severity: problem.finding.severity(),
                help: problem.finding.help().map(|it| it.to_string()),
                ..MietteDiagnostic::new(format!("in `{statement}`: {}", problem.finding))
            });
        }
    }
    let (tested, needed) = (tested_offsets(&alone), tested_offsets(&together));
    if let Some(statement) = needed.difference(&tested).find_map(|(at, _)| statement_at(*at)) {
        let message =
            format!("this line relies on an earlier value that was not checked for this use: `{statement}`");
        let help =
            "to check it, enter the statements from that one to this one on a single line, separated by `;`";
        let warning = MietteDiagnostic::new(message).with_severity(Severity::Warning);
        line.problems
            .push(warning.with_code("check::misleading").with_help(help));
    }
}

fn offset_in(line: &CheckedLine, span: Span) -> Option<usize> {
    let base = line.program()?.written.last()?.base;
    Some(span.start.checked_sub(base)? as usize)
}

/// Where a run doubts a value because of its later use, each with a number for the kind of doubt.
fn tested_offsets(line: &CheckedLine) -> BTreeSet<(usize, usize)> {
    let Some(program) = line.program() else {
        return BTreeSet::new();
    };
    let sorts = BTreeSet::from_iter(program.picking_sorts.iter().map(|(at, _)| *at));
    let kinds = [
        &sorts,
        &program.doubts_rows,
        &program.refusals,
        &program.exceptions,
        &program.spared_files,
    ];
    let mut found = BTreeSet::new();
    for (kind, places) in kinds.into_iter().enumerate() {
        found.extend(places.iter().filter_map(|it| Some((offset_in(line, *it)?, kind))));
    }
    found
}
