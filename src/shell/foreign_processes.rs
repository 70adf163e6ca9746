//! `kill -0` ends with 1 both if a process is gone and if it belongs to another user.

use super::extent::extent;
use super::fate::{Fate, Site};
use super::outcome::names_status;
use super::pipefail::{Wrapping, reads_last_argument};
use super::tree::{is_repeatable, program_name, written_arguments};

/// Stops before a `kill -0` that would call a running process gone, unless the text has another way to find it.
pub(super) fn check_process(start: usize, site: &Site<'_>, source: &str) -> Option<Wrapping> {
    let statement = site.statement;
    let ["-0", process] = written_arguments(statement, source)[..] else {
        return None;
    };
    let reads_file = process
        .trim_matches('"')
        .strip_prefix("$(cat ")
        .and_then(|it| it.strip_suffix(')'));
    if program_name(statement, source)? != "kill"
        || start != statement.span.start.offset()
        || site.fate == Fate::Ignored
        || !is_repeatable(reads_file.unwrap_or(process))
        || (statement.span.slice(source).contains("2>&1")
            && !statement.span.slice(source).contains("/dev/null"))
        || names_status(process)
        || reads_last_argument(source)
        || ["$!", "/proc/", "ps -", "sudo kill -0", "sudo -n kill -0"]
            .iter()
            .any(|it| source.contains(it))
    {
        return None;
    }
    Some(Wrapping {
        at: extent(statement, source)?,
        before: format!(
            "{{ for _qw in {process}; do case $_qw in '' | *[!0-9]*) ;; *) kill -0 \"$_qw\" 2>/dev/null || [ ! -d \"/proc/$_qw\" ] \
             || _q 126 \"process $_qw belongs to another user; without 'as root', kill -0\" ;; esac; done; "
        ),
        after: "; }".to_owned(),
    })
}
