//! Tells a refusal of `sudo` from the no of its command. Both have the status 1.

use shuck_ast::Command;

use super::fate::{Fate, LossKind, Site};
use super::own_name;
use super::pipefail::Wrapping;
use super::tree::{range, written_arguments};

/// `_qd SKIP USER sudo …` runs sudo, and turns a 1 into 126 unless sudo would run the command after the first SKIP words.
/// SKIP is 0 if those are not the words that sudoers sees.
///
/// `sudo -l COMMAND` also says yes if that needs a password, which only the list of all rules shows. Running `true` comes
/// last, because sudo reports an attempt that sudoers forbids.
pub(super) const SUDO_TEST: &str = "_qd() { _qc=$1 _qz=$2; shift 2; \"$@\" && return; _qs=$?; [ $_qs = 1 ] || return $_qs; \
    _qw=$(sudo -n -l 2>/dev/null </dev/null) || :; shift $_qc; \
    case $_qw in *'('*')'*) [ $_qc != 0 ] || return 1; sudo -n -l ${_qz:+-u \"$_qz\"} \"$@\" >/dev/null 2>&1 </dev/null || return 126; \
    case $(command printf '%s\\n' \"$_qw\" | command sed -n -e 's/.*!authenticate.*/ALL/p' -e 's/.*NOPASSWD:\\(.*\\)/\\1,/p') in \
    *ALL* | *\"/${1##*/}\"* | *[!\\ ]'*'* | */,*) return 1 ;; esac ;; esac; \
    sudo -n ${_qz:+-u \"$_qz\"} true >/dev/null 2>&1 </dev/null || [ $? != 1 ] || return 126; return 1; }; ";

/// The call of `_qd` before a `sudo` whose status is an answer. With `is_question`, that of the whole text is one.
pub(super) fn sudo_test(site: &Site<'_>, is_question: bool, source: &str) -> Option<Wrapping> {
    let Command::Simple(simple) = &site.statement.command else {
        return None;
    };
    let is_answer = match site.fate {
        Fate::Final => is_question,
        Fate::Tested | Fate::Lost(LossKind::Grep | LossKind::GrepAnswer | LossKind::GrepLines, _) => true,
        _ => false,
    };
    if !is_answer
        || site.is_call
        || simple.name.span.slice(source) != "sudo"
        || !simple.assignments.is_empty()
    {
        return None;
    }
    let arguments = written_arguments(site.statement, source);
    let (mut user, mut has_shell, mut rest) = ("''", false, &arguments[..]);
    while let Some(letters) = rest.first()?.strip_prefix('-') {
        // Other options supply a password, or ask about sudo itself.
        if !letters
            .trim_end_matches('u')
            .chars()
            .all(|it| "EHins-".contains(it))
        {
            return None;
        }
        has_shell |= letters.contains(['i', 's']);
        rest = &rest[1..];
        if letters.ends_with('u') {
            (user, rest) = (rest.first()?, &rest[1..]);
        }
    }
    // `sudo true` asks whether sudo works.
    if matches!(rest, [only] if ["true", "id", "whoami"].contains(&own_name(only)))
        || user.contains(['(', '`'])
    {
        return None;
    }
    let is_listable = !has_shell && !rest[0].contains('=') && !rest[0].starts_with('$');
    let skip = if is_listable {
        1 + arguments.len() - rest.len()
    } else {
        0
    };
    Some(Wrapping {
        at: range(simple.name.span),
        before: format!("_qd {skip} {user} "),
        after: String::new(),
    })
}
