//! Finds the files in which a command saves the state before a change.

use super::{CommandText, Simple, is_mark, own_name, read_command};
use crate::lazy_regex::LazyRegex;

/// Programs that neither make a backup nor restore one.
const BYSTANDERS: &str = "[ chmod chown cmp diff echo ls mkdir printf stat test";

/// `later` has the commands that follow. A file that gets a new name each time, or is written only once, does not count.
pub(crate) fn find_backups(text: &str, later: &str) -> Vec<String> {
    static UNIQUE_NAME: LazyRegex = LazyRegex::new(r"%[sSTN]|-I[sn]|mktemp|\$\$");
    static BRACES: LazyRegex = LazyRegex::new(r"(\S+)\{,(\S+)\}");
    let commands = read_command(&CommandText::given(&BRACES.replace_all(text, "$1 $1$2"), 0)).commands;
    let (mut found, mut tested) = (Vec::new(), Vec::new());
    for (index, command) in commands.iter().enumerate() {
        let words = words_of(command);
        if matches!(words[..], ["[" | "test", ..]) {
            tested.extend(&words);
        }
        if is_bystander(&words) || own_name(words[0]) == "rm" {
            continue;
        }
        let is_followed = !later.is_empty() || index + 1 < commands.len();
        let saved =
            saved_by_option(&words).or_else(|| saved_by_name(command, text, later).filter(|_| is_followed));
        found.extend(saved.filter(|it| !command.manner.is_conditional || !tested.contains(&it.as_str())));
    }
    found.retain(|it| !(it.contains(is_mark) && UNIQUE_NAME.is_match(text)));
    Vec::from_iter(found.iter().map(|it| it.replace(is_mark, "*")))
}

/// `sed -i.bak` and `cp -b`
fn saved_by_option(words: &[&str]) -> Option<String> {
    let copies = ["cp", "install", "mv"].contains(&own_name(words[0]));
    let suffix = words.iter().find_map(|word| match *word {
        "-b" | "--backup" if copies => Some("~"),
        _ => ["-i", "-pi", "--in-place="]
            .iter()
            .find_map(|it| word.strip_prefix(it))
            .filter(|it| it.starts_with(['.', '~'])),
    })?;
    Some(format!("{}{suffix}", words.last()?))
}

/// A backup is named after its original, says what it is, or is a copy of what changes later.
fn saved_by_name(command: &Simple, text: &str, later: &str) -> Option<String> {
    let words = words_of(command);
    let program = own_name(words[0]);
    let keeps = |it: &&str| {
        ["--no-clobber", "--backup=numbered"].contains(it) || (it.rfind('-') == Some(0) && it.contains('n'))
    };
    if words.iter().any(|it| ["cp", "mv"].contains(it)) && words.iter().any(keeps) {
        return None;
    }
    let operands = words[1..]
        .iter()
        .filter(|it| !it.starts_with('-') || it.contains('='));
    let mut files =
        Vec::from_iter(operands.filter_map(|it| Some(it.rsplit('=').next()?.trim_end_matches('/'))));
    let copies = ["cp", "dd", "install", "mv", "rsync"].contains(&program);
    let mut outputs = command
        .writes
        .iter()
        .map(|it| it[0].as_str())
        .filter(|it| !copies && !it.ends_with(".log"));
    let output = outputs.find(|it| it.len() > 1 && !it.starts_with("/dev/") && !text.contains(">>"));
    files.extend(output);
    let option = words.windows(2).find(|it| match program {
        "cp" | "mv" => it[0] == "-t",
        "tar" => it[0].contains('c') && it[0].ends_with('f') && !it[0].contains('.'),
        _ => ["-f", "-o"].contains(&it[0]) && program.contains("dump"),
    });
    let target = option.map(|it| it[1]).or(files.last().copied())?;
    files.retain(|it| ![target, ".", ""].contains(it));
    let extends = |file: &&str| {
        let suffix = own_name(target).strip_prefix(own_name(file));
        suffix.is_some_and(|it| it.starts_with(['.', '-', '_', '~']))
    };
    let changes_later = |file: &&str| {
        later.split([' ', '\n', '>']).any(|it| {
            it.strip_prefix(file)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'))
        })
    };
    let is_copy = copies || option.is_some();
    let is_backup = (files.iter().any(extends) && (is_copy || program == "cat" || names_backup(target)))
        || (is_copy && (names_backup(target) || files.iter().any(changes_later)))
        || ((output.is_some() || option.is_some() || words.contains(&"save")) && names_backup(text));
    let is_draft = later.contains(&format!("mv {target} ")) || target.ends_with(".new");
    (is_backup && !is_draft).then(|| target.to_owned())
}

/// Whether a cleanup may have put a backup back, or has removed it.
pub(crate) fn consumes_backup(cleanup: &str, file: &str) -> bool {
    let commands = read_command(&CommandText::given(cleanup, 0)).commands;
    let stem = own_name(file).split('*').next().unwrap_or_default();
    cleanup.contains(stem) && commands.iter().any(|it| !is_bystander(&words_of(it)))
}

fn words_of(command: &Simple) -> Vec<&str> {
    Vec::from_iter(command.words.iter().map(|it| it[0].as_str()))
}

fn is_bystander(words: &[&str]) -> bool {
    words
        .first()
        .is_none_or(|name| BYSTANDERS.split(' ').any(|it| it == own_name(name)))
}

fn names_backup(text: &str) -> bool {
    ["backup", ".bak", ".orig", ".old", "dump", "save", "before"]
        .iter()
        .any(|it| text.contains(it))
}
