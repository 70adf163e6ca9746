//! The options of the shell that decide what becomes of a status.

use shuck_ast::{Command, CompoundCommand, Stmt};

use super::read::parse_strictly;
use super::tree::{program_name, written_arguments};

#[derive(Clone, Copy, Default, PartialEq, Eq, Hash)]
pub(super) struct Options {
    /// `set -e` or `set +e`.
    pub errexit: Option<bool>,
    pub pipefail: Option<bool>,
    pub nounset: bool,
}

impl Options {
    /// Applies a statement, if it is a `set`.
    pub fn follow(&mut self, statement: &Stmt, source: &str) {
        self.errexit = set_option(statement, source, "errexit", Some('e')).or(self.errexit);
        self.pipefail = set_option(statement, source, "pipefail", None).or(self.pipefail);
        self.nounset = set_option(statement, source, "nounset", Some('u')).unwrap_or(self.nounset);
    }
}

/// Whether a `set` turns this option on or off.
fn set_option(statement: &Stmt, source: &str, option: &str, letter: Option<char>) -> Option<bool> {
    if program_name(statement, source)? != "set" {
        return None;
    }
    let (mut sign, mut found) = (None, None);
    for word in written_arguments(statement, source) {
        if word == "--" {
            break;
        }
        let is_group = word.starts_with(['-', '+']);
        if is_group {
            sign = Some(word.starts_with('-'));
        }
        if word == option || (is_group && letter.is_some_and(|it| word.contains(it))) {
            found = sign;
        }
    }
    found
}

/// Whether a `set -e` ends a branch or follows a test, so that later statements cannot rely on it.
pub(crate) fn may_skip_errexit(text: &str) -> bool {
    let Some(body) = text
        .contains("set -")
        .then(|| parse_strictly(text).ok())
        .flatten()
    else {
        return false;
    };
    let sets = |it: &Stmt| set_option(it, text, "errexit", Some('e')) == Some(true);
    body.iter()
        .take_while(|it| !sets(it))
        .any(|it| match &it.command {
            Command::Binary(list) => sets(&list.right),
            Command::Compound(CompoundCommand::If(branch)) => branch.then_branch.last().is_some_and(sets),
            _ => false,
        })
        && !text.contains("set +e")
}
