//! In a folder that the login may not enter, every file seems to be missing, and a pattern matches nothing.

use shuck_ast::{Command, CompoundCommand, Stmt, StmtSeq};

use super::WARNING_MARK;
use super::bash_words::unquoted_text;
use super::extent::{extent, is_one_command, loop_extent};
use super::fate::{Fate, Site};
use super::outcome::{names_status, silences_errors, wrapped_programs};
use super::pipefail::{Wrapping, reads_last_argument};
use super::sites::Statuses;
use super::sudo::may_run_sudo;
use super::tree::{WordRole, all_statements, is_repeatable, range, words, written_arguments};
use crate::lazy_regex::LazyRegex;

/// Folders that every login may enter. A test there stays as it is written.
const OPEN_FOLDERS: [&str; 7] = ["", ".", "/dev", "/etc", "/run", "/tmp", "/var/run"];

/// These change neither the user nor the folder.
const PLAIN_WRAPPERS: [&str; 4] = ["command", "ionice", "nice", "timeout"];

/// Defines `_qg stop|warn PATH`, which looks at the last folder of the path that the login can see. It follows
/// up to five links, which seem broken if they point into a closed folder. The last name of the path counts as
/// such a link only after `stop-L` or `warn-L`.
pub(super) fn folder_test() -> String {
    format!(
        "_qg() {{ _qf=${{2-}} _qw= _qgn=; until [ -e \"$_qf\" ]; do \
         if [ -h \"$_qf\" ] && [ \"$_qw${{1#????}}\" ] && [ \"$_qgn\" != xxxxx ]; then _qgn=x$_qgn _qw=$(command readlink -- \"$_qf\") || return 0; \
         case $_qw:$_qf in [!/]*:*/*) _qf=${{_qf%/*}}/$_qw ;; *) _qf=$_qw ;; esac; continue; fi; case $_qf in ?*/*) _qw=${{_qf##*/}} _qf=${{_qf%/*}} ;; *) return 0 ;; esac; done; \
         [ \"$_qw\" ] && [ -d \"$_qf\" ] || return 0; [ -e \"$_qf/.\" ] && case $_qw in *[*?]*) [ -r \"$_qf\" ] ;; esac && return; \
         _qw=\"this user may not look into $_qf\"; [ \"${{1%-L}}\" = warn ] || _q 126 \"$_qw; without 'as root', that\"; \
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
    let program = programs.last().map_or("", String::as_str);
    let is_test = is_conditional
        || (["[", "compgen", "test"].contains(&program)
            && programs
                .iter()
                .all(|it| it == program || PLAIN_WRAPPERS.contains(&it.as_str())));
    // Other programs complain of the pattern, or read it themselves.
    let program = match written_arguments(statement, source).first() {
        Some(first) if program.is_empty() || program.contains('$') => first,
        _ => program,
    };
    let takes_files = may_run_sudo(statement, source)
        && ["[", "ls", "rm", "stat", "tee", "test", "touch", "truncate"].contains(&program);
    // Another operand may decide, the text may ask again, or its author expects trouble.
    let has_other_way = [" && -", " || -", " && !", " || !", " -a ", " -o "]
        .iter()
        .any(|it| written.contains(it))
        || ["elif sudo ", "until ", "while "]
            .iter()
            .any(|it| source.contains(it))
        || silences_errors(statement, source);
    let mut calls = check_as_user(site, source).unwrap_or_default();
    if (takes_files || (written.contains("xargs ") && written.contains("sudo "))) && !site.is_captured {
        calls += &check_earlier_patterns(&source[..start], written);
    }
    for (index, (role, word)) in words(statement).into_iter().enumerate() {
        let (path, before) = (word.span.slice(source), source.get(..word.span.start.offset())?);
        let is_tested = is_test
            && [" -d ", " -e ", " -f ", " -G ", " -h ", " -L ", " -s ", " -S "]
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
            let reaction = if may_be_meant { "warn" } else { "stop" };
            let follows_link = is_tested && ![" -G ", " -h ", " -L "].iter().any(|it| before.ends_with(it));
            calls += &format!("_qg {reaction}{} {path}; ", if follows_link { "-L" } else { "" });
        }
        if is_pattern && !site.is_captured {
            calls.extend(check_matched_folders(path));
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

/// The warning before `sudo -u USER test -e PATH`, which may also ask whether that user can see the file.
/// It asks the list of rules first, because sudo reports an attempt that sudoers forbids.
fn check_as_user(site: &Site<'_>, source: &str) -> Option<String> {
    let mut arguments = written_arguments(site.statement, source);
    arguments.retain(|it| !["-n", "-H", "!", "]"].contains(it));
    let ["-u", user, "test" | "[", "-d" | "-e" | "-f" | "-s" | "-S", path] = arguments[..] else {
        return None;
    };
    if site.is_captured
        || !may_run_sudo(site.statement, source)
        || !is_repeatable(user)
        || !is_repeatable(path)
    {
        return None;
    }
    let test = format!("-u {user} test");
    Some(format!(
        "for _qf in {path}; do command sudo -n -l {test} -e / >/dev/null 2>&1 || break; \
         while [ \"${{_qf%/*}}\" != \"$_qf\" ]; do _qf=${{_qf%/*}}; command sudo -n {test} -d \"$_qf\" 2>/dev/null || continue; \
         command sudo -n {test} -x \"$_qf\" || command echo \"{WARNING_MARK}that user may not look into $_qf, so its files count as missing\" >&2; \
         break; done; done </dev/null; "
    ))
}

/// The warnings for the patterns that reach a statement through a variable, or through the pipe before it.
fn check_earlier_patterns(before: &str, statement: &str) -> String {
    static PATTERN: LazyRegex = LazyRegex::new(
        r#"(?:(\w+)\+?=(?:\(|['"]|\$\((?:echo|ls) )?|(?:echo|printf \S+|ls(?: -\w+)*) )((?:"?\$(?:\w+|\{\w+\})"?)?[-\w./\p{Co}]*/)[-\w.]*[*?]"#,
    );
    let mut calls = String::new();
    for found in PATTERN.captures_iter(before) {
        let is_used = match found.get(1) {
            Some(name) => statement
                .replace("${", "$")
                .contains(&format!("${}", name.as_str())),
            None => statement.contains("xargs ") && !before[found.get_match().end()..].contains([';', '\n']),
        };
        // `set -u` would refuse a variable of a branch that has not run.
        if is_used {
            calls += &format!("(set +u; _qg warn {}'*'); ", found[2].replace('"', ""));
        }
    }
    calls
}

/// A pattern for folders passes over the closed ones.
fn check_matched_folders(pattern: &str) -> Option<String> {
    let wildcard = pattern.find(['*', '?', '['])?;
    let (folders, rest) = pattern.split_at(wildcard + pattern[wildcard..].find('/')?);
    let is_whole = folders.matches(['"', '\'']).count() % 2 == 0 && !folders.contains('{');
    (is_whole && rest != "/").then(|| {
        format!(
            "for _qgd in {folders}; do case $_qgd in *lost+found) ;; *) [ ! -d \"$_qgd\" ] || [ -e \"$_qgd/.\" ] \
             || {{ _qg warn \"$_qgd/.\"; break; }} ;; esac; done; "
        )
    })
}

/// The warnings before each `for` over a pattern.
pub(super) fn check_looped_folders(body: &StmtSeq, source: &str, statuses: &Statuses<'_>) -> Vec<Wrapping> {
    let check = |statement: &Stmt| {
        let Command::Compound(CompoundCommand::For(turns)) = &statement.command else {
            return None;
        };
        let mut calls = String::new();
        for (role, word) in words(statement) {
            let path = word.span.slice(source);
            if role == WordRole::Other
                && path.contains('/')
                && is_repeatable(path)
                && unquoted_text(word, source).contains(['*', '?'])
            {
                calls += &format!(
                    "_qg warn {path}; {}",
                    check_matched_folders(path).unwrap_or_default()
                );
            }
        }
        let at = loop_extent(range(turns.span), source)?;
        let written = &source[at.clone()];
        let is_captured = statuses
            .sites
            .range((at.start, 0)..(at.end, 0))
            .all(|(_, it)| it.is_captured);
        (!calls.is_empty()
            && !source.contains("failglob")
            && !is_captured
            && (written.contains(super::is_mark) || is_one_command(written)))
        .then(|| Wrapping {
            at,
            before: format!("{{ {calls}"),
            after: "; }".to_owned(),
        })
    };
    Vec::from_iter(all_statements(body).into_iter().filter_map(|(it, _)| check(it)))
}
