//! In a folder that the login may not enter, every file seems to be missing, and a pattern matches nothing.

use shuck_ast::{Command, CompoundCommand};

use super::WARNING_MARK;
use super::bash_words::unquoted_text;
use super::extent::extent;
use super::fate::{Fate, Site};
use super::outcome::{names_status, silences_errors, wrapped_programs};
use super::pipefail::{Wrapping, reads_last_argument};
use super::tree::{WordRole, is_repeatable, range, words};

/// Folders that every login may enter. A test there stays as it is written.
const OPEN_FOLDERS: [&str; 7] = ["", ".", "/dev", "/etc", "/run", "/tmp", "/var/run"];

/// Defines `_qg stop|warn PATH`, which looks at the last folder of the path that the login can see.
pub(super) fn folder_test() -> String {
    format!(
        "_qg() {{ _qf=${{2-}} _qw=; until [ -e \"$_qf\" ]; do case $_qf in ?*/*) _qw=${{_qf##*/}} _qf=${{_qf%/*}} ;; *) return 0 ;; esac; done; \
         [ \"$_qw\" ] && [ -d \"$_qf\" ] || return 0; [ -e \"$_qf/.\" ] && case $_qw in *[*?]*) [ -r \"$_qf\" ] ;; esac && return; \
         _qw=\"this user may not look into $_qf\"; [ \"$1\" = warn ] || _q 126 \"$_qw; without 'as root', that\"; \
         command echo \"{WARNING_MARK}$_qw, so its files count as missing\" >&2; }}; "
    )
}

/// The calls of `_qg` before a test for a file, or a pattern that the login expands for `sudo`.
pub(super) fn check_folders(start: usize, site: &Site<'_>, source: &str) -> Option<Wrapping> {
    let statement = site.statement;
    let written = statement.span.slice(source);
    if start != statement.span.start.offset()
        || names_status(written)
        || reads_last_argument(source)
        || source.contains("failglob")
        || site.is_call
    {
        return None;
    }
    let programs = wrapped_programs(statement, source);
    let is_conditional = matches!(
        statement.command,
        Command::Compound(CompoundCommand::Conditional(_))
    );
    let is_test = is_conditional || matches!(&programs[..], [only] if only == "[" || only == "test");
    // Other programs complain of the pattern, or read it themselves.
    let takes_files = programs.iter().any(|it| it == "sudo")
        && programs
            .last()
            .is_some_and(|it| ["[", "ls", "rm", "stat", "test"].contains(&it.as_str()));
    // Another operand may decide, the text may ask again, or its author expects trouble.
    let has_other_way = [" && -", " || -", " && !", " || !", " -a ", " -o "]
        .iter()
        .any(|it| written.contains(it))
        || ["elif sudo ", "until ", "while "]
            .iter()
            .any(|it| source.contains(it))
        || silences_errors(statement, source);
    let mut calls = String::new();
    for (index, (role, word)) in words(statement).into_iter().enumerate() {
        let (path, before) = (word.span.slice(source), source.get(..word.span.start.offset())?);
        let is_tested = is_test
            && [" -d ", " -e ", " -f ", " -h ", " -L ", " -s ", " -S "]
                .iter()
                .any(|it| before.ends_with(it));
        let is_pattern =
            takes_files && role == WordRole::Argument && unquoted_text(word, source).contains(['*', '?']);
        let is_computed = path.contains('$');
        let is_open = match path.rsplit_once('/') {
            Some((folder, _)) => OPEN_FOLDERS.contains(&folder),
            None => !is_computed && !path.contains(super::is_mark),
        };
        // bash may never expand a later operand, and `set -u` would refuse it here.
        let may_be_unset = is_conditional && index > 0 && is_computed;
        if !(is_tested || is_pattern) || is_open || may_be_unset || !is_repeatable(path) {
            continue;
        }
        // A loop over folders may well meet `lost+found`.
        let may_be_meant = matches!(site.fate, Fate::Handled | Fate::Ignored)
            || (is_tested && (is_computed || has_other_way));
        if !(may_be_meant && site.is_captured) {
            calls += &format!("_qg {} {path}; ", if may_be_meant { "warn" } else { "stop" });
        }
    }
    if calls.is_empty() {
        return None;
    }
    Some(Wrapping {
        at: match &statement.command {
            Command::Compound(CompoundCommand::Conditional(test)) if statement.redirects.is_empty() => {
                range(test.span)
            }
            _ => extent(statement, source)?,
        },
        before: format!("{{ {calls}"),
        after: "; }".to_owned(),
    })
}
