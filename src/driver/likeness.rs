//! Guesses from their words which command a cleanup reverts.

use std::collections::HashSet;

pub(super) fn seems_reverted(command: &str, cleanups: &[String]) -> bool {
    cleanups
        .iter()
        .any(|it| likeness(it, command) > 0 || removes_folder_of(it, command))
}

/// Whether some of `commands` do not look like set-up. `lb disable` and `lb enable` share only their program.
pub(super) fn has_other_work(commands: &[String], cleanups: &[String]) -> bool {
    let has_counterpart = |command: &str| {
        commands.len() <= cleanups.len()
            && cleanups
                .iter()
                .any(|it| words_of(it).first() == words_of(command).first())
    };
    commands
        .iter()
        .any(|it| !seems_reverted(it, cleanups) && !has_counterpart(it))
}

/// Whether the cleanups remove the folder into which a `copy` has written.
pub(super) fn removes_target(copy: &str, cleanups: &[String]) -> bool {
    // The source takes the place of the word `run`.
    let operands = copy.trim_start_matches("copy ");
    cleanups.iter().any(|it| removes_folder_of(it, operands))
}

/// How many of their words two commands share, in percent. Options do not count, and the same program or node is not enough.
pub(super) fn likeness(one: &str, other: &str) -> usize {
    let (one, other) = (words_of(one), words_of(other));
    let is_telling = |word: &&str| *word != "$node" || one.first() == other.first();
    if !one
        .iter()
        .skip(1)
        .any(|word| other.contains(word) && is_telling(word))
    {
        return 0;
    }
    let [one, other] = [one, other].map(HashSet::<&str>::from_iter);
    100 * one.intersection(&other).count() / one.union(&other).count()
}

/// The finished command that a cleanup seems to revert, if it is not among the repeated ones.
pub(super) fn find_missed<'c>(
    cleanup: &str,
    repeated: &[String],
    finished: &'c [String],
) -> Option<&'c String> {
    let known = repeated.iter().map(|it| likeness(cleanup, it)).max().unwrap_or(0);
    let words = words_of(cleanup);
    let is_closer = |command: &str| {
        likeness(cleanup, command) > known && (known == 0 || words_of(command).first() == words.first())
    };
    let others = finished.iter().filter(|it| !repeated.contains(it));
    others
        .filter(|it| is_closer(it) || removes_folder_of(cleanup, it))
        .max_by_key(|it| likeness(cleanup, it))
}

/// `rm -r stage` also reverts each step that has put something there.
fn removes_folder_of(cleanup: &str, command: &str) -> bool {
    let is_inside = |word: &&str, folder: &str| {
        word.strip_prefix(folder)
            .is_some_and(|it| it.is_empty() || it.starts_with('/'))
    };
    let is_recursive = ["rm -r", "rm -fr", "rm -R"].iter().any(|it| cleanup.contains(it));
    is_recursive
        && words_of(cleanup)
            .iter()
            .skip(1)
            .any(|folder| words_of(command).iter().any(|it| is_inside(it, folder)))
}

fn words_of(command: &str) -> Vec<&str> {
    let words = command.split(|it: char| it.is_whitespace() || "\"'<>|&;=".contains(it));
    // The first word is `run`.
    let words = words.skip(1).map(|word| word.trim_end_matches(['/', '*']));
    Vec::from_iter(words.filter(|word| !word.is_empty() && !word.starts_with('-')))
}
