//! Finds the variables of the shell that a command expands, although only the runbook or another step has set them.

use super::checker::Checker;
use super::error::lost::ShellWarning;
use super::error::misleading::Misreading;
use crate::diagnostic::Span;
use crate::shell::{
    expands_outer, find_assigned_variables, find_outer_variables, find_variable_dropped_by_sudo,
    reads_unseen_code,
};

/// Every login has these, whatever a step has assigned to them.
const ENVIRONMENT: [&str; 9] = [
    "HOME", "HOSTNAME", "IFS", "LANG", "LOGNAME", "PWD", "SHELL", "TERM", "USER",
];

/// A variable that a text expands, and that has the name of one of the runbook's values.
pub(super) fn find_hidden_value(
    checker: &Checker<'_, '_>,
    text: &str,
    is_single_quoted: bool,
) -> Option<String> {
    // jq has variables of its own.
    let is_passed = |name: &str| {
        ["--arg", "--argjson"]
            .iter()
            .any(|it| text.contains(&format!("{it} {name} ")))
    };
    let is_value = |name: &String| (name == "node" || checker.scope.get(name).is_some()) && !is_passed(name);
    let name = find_outer_variables(text).into_iter().find(is_value)?;
    (is_single_quoted || !reads_unseen_code(text)).then_some(name)
}

/// Warns of such a variable, and says whether there is one.
pub(super) fn report_hidden_value(
    checker: &mut Checker<'_, '_>,
    text: &str,
    is_single_quoted: bool,
    at: Span,
) -> bool {
    let Some(name) = find_hidden_value(checker, text, is_single_quoted) else {
        return false;
    };
    // One finding: the value is not called unused on top.
    checker.scope.take(&name);
    checker.findings.push_overridable(if is_single_quoted {
        ShellWarning::SingleQuoted { name, at }
    } else {
        ShellWarning::EscapedValue { name, at }
    });
    true
}

/// A `$name` in lower case that the command does not set has its own warning.
pub(super) fn note_shell_variables(checker: &mut Checker<'_, '_>, text: &str, at: Span) {
    if let Some(name) = find_variable_dropped_by_sudo(text) {
        checker
            .findings
            .push_overridable(ShellWarning::DroppedBySudo { name, at });
    }
    let variables = &mut checker.scope.flow.shell_variables;
    variables.assigned.extend(find_assigned_variables(text));
    for name in find_outer_variables(text) {
        if (name.starts_with(char::is_uppercase)
            || !text.contains(&format!("${name}")) && !text.contains(&format!("${{{name}")))
            && !name.ends_with("PATH")
            && expands_outer(text, &name)
        {
            variables.inherited.entry(name).or_insert(at);
        }
    }
    let words = text.split(|it: char| it.is_whitespace() || "\"'<>;&|()=/".contains(it));
    // A name that stands there twice is the command's own temporary file.
    for name in words.filter(|it| {
        it.contains(char::is_alphanumeric)
            && !it.contains('[')
            && it.contains("$$")
            && !text.contains(['\'', '='])
    }) {
        if *variables.process_names.entry(name.to_owned()).or_insert(at) != at
            && text.matches(name).count() == 1
        {
            return checker
                .findings
                .push_overridable(ShellWarning::OtherProcessId { at });
        }
    }
}

/// Warns of each variable that one command sets and another expands.
pub(super) fn judge_shell_variables(checker: &mut Checker<'_, '_>) {
    let variables = std::mem::take(&mut checker.scope.flow.shell_variables);
    for (name, at) in variables.inherited {
        if variables.assigned.contains(&name)
            && !ENVIRONMENT.contains(&name.as_str())
            && !checker
                .inventory
                .nodes()
                .any(|it| it.environment.contains_key(&name))
        {
            checker
                .findings
                .push_overridable(Misreading::VariableOfOtherStep.at(at));
        }
    }
}
