//! The warnings about quorate's own language. One statement, with its types, decides each of them.

pub(super) mod idle;
mod idle_warning;
mod misreading;
pub(super) mod numbers;
mod probe_warning;
mod process_search;
mod shell_warning;
mod surprises;
mod value_finding;

pub(super) use idle_warning::IdleWarning;
pub(super) use misreading::{Ignored, Misreading};
pub(super) use probe_warning::ProbeWarning;
pub(super) use process_search::finds_itself;
pub(super) use shell_warning::{ShellWarning, UnquotableParameter};
pub(super) use surprises::{compares_constants, find_inline, is_quoted_node, report_on};
pub(super) use value_finding::ValueFinding;

use super::collect::Declared;
use super::findings::Findings;
use super::module::Module;

/// Reports what shows in the text of a runbook, or of a user's module.
pub(super) fn report_module(module: &Module, declared: &Declared, findings: &mut Findings) {
    let statements = &module.script.statements;
    idle::report_idle_undos(statements, findings);
    idle::report_idle_conditions(statements, findings);
    idle::report_commas(statements, findings);
    idle::report_idle_waits(module, declared, findings);
    surprises::report_statements(statements, &declared.hints, findings);
}
