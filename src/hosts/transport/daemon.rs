use super::{Purpose, Request};
use crate::library::{RELAY_PROGRAM, may_leave_daemon};
use crate::messages;
use crate::shell::{OPEN_OUTPUT_MARK, WARNING_MARK};
use crate::value::quote;

/// Stands behind the errors of a command that left a process running which can still write to its output.
const LEFT_OPEN: &str = "[a process that this command started is still attached to its output and may die the next time it \
                         prints; start that process with `>/dev/null 2>&1`]\n";

/// What follows the errors of a command whose output is still open after its end.
pub(super) fn remark_on_open_output(request: &Request, may_be_stdout: bool) -> String {
    let is_saved = request.output_file.is_some();
    let is_used = may_be_stdout
        && request.command.is_own
        && (is_saved || request.is_kept || request.purpose == Purpose::Probe);
    let is_expected = request.purpose == Purpose::Act && may_leave_daemon(request.command.as_str());
    if is_used && (is_saved || is_expected) {
        return format!("{WARNING_MARK}{}\n", messages::output_left_open());
    }
    if is_relayed(request) && !is_used {
        return String::new();
    }
    let mark = if is_used { OPEN_OUTPUT_MARK } else { "" };
    format!("{mark}{LEFT_OPEN}")
}

/// Whether the output of a command goes through relays on its host. A user's own change may outlive its time limit or its
/// connection, and must not die of the next line that it prints.
pub(super) fn is_relayed(request: &Request) -> bool {
    request.purpose == Purpose::Act && (request.command.is_own || may_leave_daemon(request.command.as_str()))
}

/// The same command with the relays around it.
pub(super) fn relay_output(command: &str) -> String {
    format!("exec sh -c {} {}", quote(RELAY_PROGRAM), quote(command))
}
