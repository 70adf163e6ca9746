//! Makes a pipeline fail if any of its parts fails.
//!
//! `set -o pipefail` is missing from many an `sh`, and counts it as a failure when `head` closes a pipe. So each part
//! reports its status on a spare descriptor, and a last command exits with the first bad one.
//!
//! The checks call everything through `command`. A user's function named `echo` with a pipe would otherwise never end.

use std::collections::HashMap;
use std::ops::Range;

use shuck_ast::{Command, StmtSeq};

use super::WARNING_MARK;
use super::extent::{extent, is_one_command};
use super::fate::{Fate, LossyPipeline};
use super::outcome::{names_status, only_answers};
use super::read::parse_strictly;
use super::status::follow_statuses;
use super::tree::{all_statements, flatten, is_pipe, program_name, range};
use crate::lazy_regex::LazyRegex;
use crate::value::StatusChecks;

/// The status of a program that SIGPIPE has ended.
const PIPE_CLOSED: u8 = 141;

/// With `TMOUT`, the `read` of bash would time out, even in the middle of a line.
const NO_TIMEOUT: &str = "${TMOUT:+${BASH_VERSION:+-t9999999}}";

/// Most places that are tried as the end of one pipeline.
const MOST_ENDS: usize = 500;

static READS_FILE: LazyRegex = LazyRegex::new(r"(?m)(^|[;&]|then)\s*(\.|source) ");

/// Text around a stretch of the command.
pub(super) struct Wrapping {
    pub at: Range<usize>,
    pub before: String,
    pub after: String,
}

/// Whether a shell would drop the status of a part of a pipeline that quorate checks.
pub(crate) fn has_lossy_pipe(text: &str) -> bool {
    text.contains('|')
        && parse_strictly(text).is_ok_and(|body| !follow_statuses(&body, text).pipelines.is_empty())
}

/// Whether a function or a trap reads what bash knows of the last command, which may be one of the checks.
pub(crate) fn may_read_check(text: &str) -> bool {
    let has_name = text.contains("PIPESTATUS") || text.contains("BASH_COMMAND");
    let Some(body) = has_name.then(|| parse_strictly(text).ok()).flatten() else {
        return false;
    };
    let is_read_later = |name: &str| {
        all_statements(&body).iter().any(|(it, _)| {
            let runs_later = matches!(it.command, Command::Function(_))
                || program_name(it, text).as_deref() == Some("trap");
            // A pipe of its own before the name is what it asks about.
            runs_later
                && it
                    .span
                    .slice(text)
                    .split_once(name)
                    .is_some_and(|(before, _)| !before.replace("||", "").contains('|'))
        })
    };
    let statuses = follow_statuses(&body, text);
    let goes_on = statuses
        .sites
        .values()
        .any(|it| matches!(it.fate, Fate::Dropped | Fate::Lost(..)));
    ((is_read_later("PIPESTATUS") || is_read_later(" DEBUG")) && !statuses.pipelines.is_empty())
        || (is_read_later("BASH_COMMAND") && goes_on && text.contains("set +e"))
}

/// Whether a text may read bash's `$_`, which every command of a check would change.
pub(super) fn reads_last_argument(text: &str) -> bool {
    let is_whole = |rest: &str| !rest.starts_with(|it: char| it.is_ascii_alphanumeric() || it == '_');
    ["$_", "${_"]
        .iter()
        .any(|sign| text.split(sign).skip(1).any(is_whole))
}

/// Whether a text may set an `ERR` trap, perhaps in a file that it reads.
pub(super) fn has_error_trap(text: &str) -> bool {
    (text.contains("trap ") && text.contains("ERR")) || READS_FILE.is_match(text)
}

/// Whether the statement at this place has the sign of a pipe on either side.
pub(super) fn is_pipe_part(text: &str, at: &Range<usize>) -> bool {
    let is_space = |it: char| it.is_whitespace() || it == '\\';
    let (before, after) = (
        text[..at.start].trim_end_matches(is_space),
        text[at.end..].trim_start_matches(is_space),
    );
    (after.starts_with('|') && !after.starts_with("||"))
        || (before.ends_with('|') && !before.ends_with("||"))
        || before.ends_with("|&")
}

/// What to put around each part. `None` if a pipeline cannot be checked, such as one with bash's `|&`.
pub(super) fn pipe_checks<'p>(
    text: &str,
    pipelines: impl Iterator<Item = &'p LossyPipeline>,
    checks: StatusChecks,
    has_unseen_functions: bool,
    is_bash: bool,
) -> Option<Vec<Wrapping>> {
    let mut wrappings = Vec::new();
    // Setting a trap changes `$?` and `$_`, which a part may read.
    let (save, restore) = if reads_last_argument(text) {
        (
            "_qp=$? _qy=${_-}; : \"$_qy\"; ",
            ": \"$_qy\"; (exit $_qp) && : \"$_qy\"; ",
        )
    } else if has_unseen_functions || text.contains("$?") || text.contains("${?}") {
        ("_qp=$?; ", "(exit $_qp) && :; ")
    } else {
        ("", "")
    };
    // With `set -E`, the wrapper of a part killed by SIGPIPE would run this trap.
    let has_error_trap = has_error_trap(text);
    let untrap = if has_error_trap {
        "case $- in *E*) _qr=$(trap -p ERR); trap - ERR ;; esac; "
    } else {
        ""
    };
    // `PIPESTATUS` then has the first bad status, and not that of the wrapper.
    let report = if text.contains("PIPESTATUS") {
        "(exit $?); "
    } else {
        ""
    };
    for pipeline in pipelines {
        let (statuses, output) = spare_descriptors(text)?;
        let parts = find_parts(text, pipeline, is_bash)?;
        let count = parts.len();
        // Before parts that read all of their input, a SIGPIPE comes from elsewhere, such as a lost connection.
        let last_closer = 1 + parts
            .iter()
            .rposition(|at| !reads_all_input(&text[at.clone()]))
            .unwrap_or(0);
        // bash would run an `ERR` trap for the last subshell, and for the pipeline even if a `!` stands before the braces.
        let is_negated = text[..parts[0].start].trim_end().ends_with('!');
        let (open, close) = match (has_error_trap, is_negated) {
            (false, _) => ("", ""),
            (true, false) => ("{ ", " && :; }"),
            (true, true) => ("{ ", " && :; } && :"),
        };
        let (look, end) =
            match checks != StatusChecks::None && has_unseen_functions && READS_FILE.is_match(text) {
                true => (sourced_state_test(statuses, output) + "{ ", "; } "),
                false => (String::new(), " "),
            };
        for (number, at) in (1..).zip(parts) {
            // Under busybox, a trap comes too late for any redirection but that of `exec`.
            let opening = match number {
                1 => format!("{{ {save}{look}( {untrap}exec {statuses}>&1; "),
                // Passes the input on, and reports as part 0 that there is some.
                _ if number == count && pipeline.needs_input && doubts_answer(pipeline, checks) => format!(
                    " ( _qb=$(command dd bs=1 count=1 2>/dev/null || :; command echo .); [ \"$_qb\" = . ] || command echo 0 0 >&{statuses}; \
                     command printf %s \"${{_qb%.}}\"; command cat || [ $? != 127 ] || command kill -s USR2 $$ ) | "
                ),
                _ => String::new(),
            };
            let retrap = if has_error_trap {
                format!(
                    "! {} || eval \"${{_qr-}}\"; ",
                    keeps_error_trap(&text[at.clone()], text)
                )
            } else {
                String::new()
            };
            // A trap also reports after `exit`, and leaves `set -e` in force.
            let before =
                format!("{opening}( trap 'command echo {number} $? >&{statuses}' 0; ( {retrap}{restore}");
            // A daemon that the part starts must not keep the descriptors open.
            let mut after = format!(" ) {statuses}>&- {output}>&-; exit ) ");
            if number == count {
                let [note_answer, doubt, stop] = doubt_of_answer(pipeline, checks, count);
                // The command may have made any name of its own read-only.
                after += &format!(
                    ">&{output} ) | {open}( _qn=0 _qx=0 _ql={count}; while IFS=' ' command read {NO_TIMEOUT} -r _qj _qv || [ $? -gt 128 ]; do \
                     [ -n \"$_qv\" ] || continue; {note_answer}_qn=$((_qn+1)); \
                     [ $_qv = 0 ] || [ $_qv = {PIPE_CLOSED} -a $_qj -lt {last_closer} ] || [ $_qj -gt $_ql ] || _ql=$_qj _qx=$_qv; done; \
                     [ $_qn = {count} ] || _qx=126; {doubt}exit $_qx ){close}; {stop}{report}}} {output}>&1{end}"
                );
            }
            wrappings.push(Wrapping { at, before, after });
        }
    }
    Some(wrappings)
}

/// Shell code that warns if a sourced file has set up what the check of a pipe disturbs: one of its two descriptors,
/// `lastpipe`, or a function that begins by reading `PIPESTATUS`.
fn sourced_state_test(statuses: u8, output: u8) -> String {
    format!(
        "! ( command true >&{statuses} || command true >&{output} || {{ [ -n \"${{BASH-}}\" ] && {{ shopt -q lastpipe || \
         declare -f | command grep -A1 '^{{' | command grep '[$]{{*PIPESTATUS'; }}; }} ) >/dev/null 2>&1 || \
         command echo '{WARNING_MARK}a sourced file uses lastpipe, PIPESTATUS or descriptor {output} or {statuses}, \
         which the check of a pipe changes; begin with set -o pipefail' >&2; "
    )
}

/// Shell code that tests whether bash would run the `ERR` trap inside a part of a pipe.
fn keeps_error_trap(part: &str, text: &str) -> String {
    static NAME: LazyRegex =
        LazyRegex::new(r#"^\s*(?:\w+=[^\s"'`(]*\s+)*([-\w.:]+|\$\w+|"\$(\w+|\{\w+\})")(\s|$)"#);
    if runs_shell_code(part, text) {
        return ":".to_owned();
    }
    let Some(name) = NAME.captures(part).map(|it| it[1].replace('"', "")) else {
        return "false".to_owned();
    };
    // A file may have defined the function.
    format!("declare -F -- \"{name}\" >/dev/null 2>&1")
}

/// Whether the text stops if the last part says yes and an earlier one fails. Python, for one, ends with 1 when `head`
/// closes its pipe, and that would pass for a no.
pub(super) fn doubts_answer(pipeline: &LossyPipeline, checks: StatusChecks) -> bool {
    match pipeline.answer {
        Some(Fate::Final) => checks == StatusChecks::Question,
        Some(Fate::Tested | Fate::Handled) => checks != StatusChecks::None,
        _ => false,
    }
}

/// Three pieces of shell code: to save the last part's status, to signal the main shell, and to end an enclosing subshell.
fn doubt_of_answer(pipeline: &LossyPipeline, checks: StatusChecks, count: usize) -> [String; 3] {
    if !doubts_answer(pipeline, checks) {
        return Default::default();
    }
    let (note_input, lacks_input) = if pipeline.needs_input {
        ("[ $_qj != 0 ] || { _qi=1; continue; }; ", " -o -z \"${_qi-}\"")
    } else {
        ("", "")
    };
    [
        format!("{note_input}[ $_qj != {count} ] || _qa=$_qv; "),
        format!(
            "[ $_qx = 0 -o \"${{_qa-}}\" != 0{lacks_input} ] || {{ command echo \"part $_ql of a pipe ended with $_qx, although its last part said yes; \
             if that part may fail, write {{ PART || true; }}\" >&2; command kill -s USR2 $$; _qx=127; }}; "
        ),
        "_qs=$?; [ $_qs != 127 ] || exit 127; (exit $_qs); ".to_owned(),
    ]
}

/// Wraps the commands before a `grep -q` under `pipefail`. A match may end them with SIGPIPE, which
/// turns the yes into a no. That must not pass a guard; elsewhere the no stays, because a change may have been cut off.
pub(super) fn check_cut_off_parts(
    body: &StmtSeq,
    text: &str,
    guards: &HashMap<Range<usize>, bool>,
) -> Vec<Wrapping> {
    let mut found = Vec::new();
    if !text.contains("pipefail") || text.contains("PIPESTATUS") || text.contains("141") {
        return found;
    }
    for (statement, _) in all_statements(body) {
        if let Command::Binary(pipe) = &statement.command
            && is_pipe(pipe.op)
            && only_answers(&pipe.right, text)
        {
            let is_denied = statement.negated && range(statement.span).end >= text.trim_end().len();
            let reaction = if is_denied || guards.get(&range(pipe.right.span)) == Some(&false) {
                "_qs=0".to_owned()
            } else {
                format!(
                    "command echo '{WARNING_MARK}a pipe was closed early, which pipefail takes for a no' >&2"
                )
            };
            let after = format!("; _qs=$?; [ $_qs != {PIPE_CLOSED} ] || {reaction}; exit $_qs; }}");
            let mut parts = Vec::new();
            flatten(&pipe.left, &mut parts, &mut Vec::new());
            for part in parts {
                let (written, mut before) = (part.span.slice(text), "{ ".to_owned());
                if has_error_trap(text) && !names_status(written) && !reads_last_argument(written) {
                    before += &format!("{} || trap - ERR; ", keeps_error_trap(written, text));
                }
                let after = after.clone();
                found.extend(extent(part, text).map(|at| Wrapping { at, before, after }));
            }
        }
    }
    found
}

fn reads_all_input(part: &str) -> bool {
    const READERS: [&str; 14] = [
        "bzip2",
        "cat",
        "cut",
        "gzip",
        "md5sum",
        "pigz",
        "sha256sum",
        "sort",
        "tee",
        "tr",
        "uniq",
        "wc",
        "xz",
        "zstd",
    ];
    part.split_whitespace()
        .find(|it| *it != "sudo")
        .is_some_and(|it| READERS.contains(&it))
}

/// Whether a part is a block or calls a function of the text, so that bash runs the `ERR` trap inside it.
pub(super) fn runs_shell_code(part: &str, text: &str) -> bool {
    let name = part.split_whitespace().next().unwrap_or_default();
    let definitions = [
        format!("{name}()"),
        format!("{name} ()"),
        format!("function {name}"),
    ];
    name.starts_with(['{', '('])
        || ["case", "for", "if", "until", "while"].contains(&name)
        || definitions.iter().any(|it| text.contains(it))
}

/// The first and the last part end where they can be read as one command.
fn find_parts(text: &str, pipeline: &LossyPipeline, is_bash: bool) -> Option<Vec<Range<usize>>> {
    let (first, last) = (*pipeline.signs.first()?, *pipeline.signs.last()? + 1);
    let rough = first - text[pipeline.rough_start..first].trim_start_matches("! ").len();
    let before = text[..rough].char_indices().rev();
    let brackets = before.take_while(|(_, it)| it.is_whitespace() || "({".contains(*it));
    let mut starts = std::iter::once(rough).chain(brackets.map(|(at, _)| at));
    let mut start = starts.find(|start| is_one_command(&text[*start..first]))?;
    // In bash, `time` measures the whole pipeline.
    let timed = ["time -p ", "time "]
        .iter()
        .find_map(|it| text[start..].strip_prefix(it));
    if let Some(timed) = timed.filter(|it| !it.starts_with('-') && is_bash) {
        start = text.len() - timed.len();
    }

    let is_boundary = |at: &usize| {
        let (before, after) = (&text[..*at], &text[*at..]);
        let is_escaped = (before.len() - before.trim_end_matches('\\').len()) % 2 == 1;
        !is_escaped
            && (after.is_empty()
                || after.starts_with([';', '&', '|', ')', '`', '\n'])
                || after.starts_with(" #"))
    };
    let from = match pipeline.ends_with_block {
        true => pipeline.rough_end.saturating_sub(2).max(last),
        false => last,
    };
    let ends = (from..=text.len())
        .filter(|at| text.is_char_boundary(*at))
        .filter(is_boundary);
    let end = ends
        .take(MOST_ENDS)
        .find(|end| is_one_command(&text[last..*end]))?;

    let starts = std::iter::once(start).chain(pipeline.signs.iter().map(|sign| sign + 1));
    let parts = Vec::from_iter(
        starts
            .zip(pipeline.signs.iter().copied().chain([end]))
            .map(|(start, end)| start..end),
    );
    parts
        .iter()
        .all(|part| !text[part.start..].starts_with('&'))
        .then_some(parts)
}

/// Two descriptors that the text does not use.
fn spare_descriptors(text: &str) -> Option<(u8, u8)> {
    let is_used = |it: &u8| {
        let uses = [format!("{it}>"), format!("{it}<"), format!("&{it}")];
        uses.iter().any(|one| text.contains(one))
    };
    let mut spare = (3..=8).rev().filter(|it| !is_used(it));
    spare.next().zip(spare.next())
}

#[cfg(test)]
mod tests {
    use super::has_lossy_pipe;
    use crate::shell::instrument::instrument;
    use crate::value::StatusChecks;

    /// A command, its status and its output.
    const CASES: [(&str, i32, &str); 32] = [
        ("sh -c 'exit 3' || seq 1 | { echo $? && cat; }", 0, "3\n1\n"),
        ("set -e; false || { echo $? && seq 1; } | cat", 0, "1\n1\n"),
        ("seq 3 | wc -l", 0, "3\n"),
        ("false | cat", 1, ""),
        ("sh -c 'exit 7' | sh -c 'cat; exit 3' | cat", 7, ""),
        ("seq 1 | sh -c 'cat; exit 3' | cat", 3, "1\n"),
        ("seq 1 | cat | sh -c 'cat; exit 141'", 141, "1\n"),
        ("seq 9999999 | cat | head -n 1", 0, "1\n"),
        ("cat /dev/zero | head -c 2 | wc -c", 0, "2\n"),
        ("false | cat && echo next", 1, ""),
        ("false | cat || echo caught", 0, "caught\n"),
        ("! false | cat", 0, ""),
        ("seq 1 | cat 2>&1 && echo next", 0, "1\nnext\n"),
        ("false | { cat; } && echo next", 1, ""),
        ("seq 1 | (cat) >/dev/null && echo next", 0, "next\n"),
        ("seq 1 | awk '{ print; print }' && echo 'a;b'", 0, "1\n1\na;b\n"),
        ("seq 1 | sed s/1/a\\;b/", 0, "a;b\n"),
        ("seq 1 | cat && seq 2 | tail -n 1", 0, "1\n2\n"),
        ("set -e; false | cat; echo next", 1, ""),
        ("set -e && { false && echo next; } | cat", 1, ""),
        ("{ seq 1 && exit 4; } | cat", 4, "1\n"),
        ("x=$(false | cat) && echo next", 1, ""),
        ("x=`seq 2 | tail -n 1` && echo $x", 0, "2\n"),
        ("(false | cat) | cat", 1, ""),
        ("seq 2 | cat >/dev/null", 0, ""),
        ("seq 2 |\n  tail -n 1 # the last", 0, "2\n"),
        ("cat <<END | tr a b\naa\nEND\n", 0, "bb\n"),
        ("false | cat <<END\naa\nEND\n", 1, "aa\n"),
        ("seq 2 | while read -r n; do echo x$n; done", 0, "x1\nx2\n"),
        ("{ seq 1 | cat >&8; } 8>&1", 0, "1\n"),
        ("seq 1 | sed s/1/é/ | cat;", 0, "é\n"),
        ("sh -c 'kill -9 $$' | cat", 137, ""),
    ];

    #[test]
    fn any_part_fails_a_pipeline_in_every_shell() {
        for shell in [&["dash"][..], &["bash"], &["busybox", "sh"]] {
            for (text, status, output) in CASES {
                assert!(has_lossy_pipe(text), "{text}");
                let checked = instrument(text, true, StatusChecks::None).expect(text);
                let ran = std::process::Command::new(shell[0])
                    .args(&shell[1..])
                    .args(["-c", &checked])
                    .output()
                    .expect("the shell is installed");
                let found = (ran.status.code(), String::from_utf8_lossy(&ran.stdout));
                assert_eq!(found, (Some(status), output.into()), "{shell:?}: {checked}");
            }
        }
    }

    #[test]
    fn pipes_that_were_always_allowed_keep_their_meaning() {
        let texts = [
            "ps ax | grep -q etcd",
            "echo a | tee /tmp/a",
            "{ ls || true; } | wc -l",
            "sh -c 'ls | wc -l'",
            "for x in a; do ls $x | wc -l; done",
        ];
        for text in texts {
            assert!(!has_lossy_pipe(text), "{text}");
        }
    }
}
