/// The program that keeps a maintenance lock on a node: its arguments are what to do, the file, what
/// is written there when the lock is ours, and whose text is replaced. Scripts of 0.5 carry a copy
/// of it, so its files must keep their form.
///
/// What is done is one of `look`, `take`, `renew`, `replace` and `free`, or for a
/// host outside the set of the lock `claim` and `seize`. It prints what is there
/// afterwards: `ours`, `made` (ours since now), `free`, `theirs AGE` and the text, or `failed WHY`.
/// Each line begins with [`LOCK_MARK`].
pub const LOCK_PROGRAM: &str = include_str!("shell/lock.sh");

/// Claims a host on which nobody else has a record, without starting a process: a run does that on every host that it
/// changes. Its arguments are the file and the record. It prints `made` or `ours`, or nothing if [`LOCK_PROGRAM`] must decide.
/// With a third argument it renews the record, and dates it that many seconds ahead.
pub const QUICK_CLAIM: &str = include_str!("shell/claim.sh");

/// What each line of the program begins with.
pub const LOCK_MARK: &str = "quorate-lock: ";

/// The file of a cluster's lock on each of its nodes.
pub fn lock_file(cluster: &str) -> String {
    format!("/var/tmp/quorate-lock-{cluster}")
}

/// Prints the records of hosts that are out, under any name of the cluster: `file: NAME`, its whole lines behind `| `, and
/// `end` after the last file. Each line begins with the argument.
pub const LIST_ABSENCES: &str = include_str!("shell/list_absences.sh");

/// How the names of the records of hosts that are out begin, in `/var/tmp`.
pub fn absence_prefix(cluster: &str) -> String {
    format!("quorate-out-{}@", file_name(cluster))
}

pub fn file_name(text: &str) -> String {
    text.replace(
        |letter: char| !letter.is_alphanumeric() && !"-_.".contains(letter),
        "_",
    )
}
