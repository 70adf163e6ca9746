//! Finds the files in which a command saves the state before a change.

use super::{CommandText, is_mark, own_name, read_command};

/// `later` has the commands that follow. A file with a computed name, or one that is only written once, does not count.
pub(crate) fn find_backups(text: &str, later: &str) -> Vec<String> {
    let mut found = Vec::new();
    let commands = read_command(&CommandText::given(text, 0)).commands;
    for command in commands.iter().filter(|it| !it.manner.is_conditional) {
        let words = Vec::from_iter(command.words.iter().map(|it| it[0].as_str()));
        let Some((name, arguments)) = words.split_first() else {
            continue;
        };
        match (own_name(name), arguments) {
            ("cp" | "mv" | "rsync", [options @ .., from, to]) => {
                let keeps =
                    |it: &&str| *it == "--no-clobber" || (it.rfind('-') == Some(0) && it.contains('n'));
                let from = from.trim_end_matches('/');
                if !options.iter().any(keeps)
                    && (to.starts_with(from) || names_backup(to) || names_file(later, from))
                {
                    found.push((*to).to_owned());
                }
            }
            ("sed", [options @ .., file]) => {
                let suffixes = options.iter().filter_map(|it| it.strip_prefix("-i."));
                found.extend(suffixes.map(|it| format!("{file}.{it}")));
            }
            ("tar", [mode, file, ..])
                if mode.contains('c') && mode.ends_with('f') && !names_file(later, file) =>
            {
                found.push((*file).to_owned());
            }
            ("echo" | "printf", _) => {}
            _ if !text.contains(">>") && names_backup(text) => {
                found.extend(command.writes.iter().map(|it| it[0].clone()));
            }
            _ => {}
        }
    }
    found.retain(|it| it.len() > 1 && !it.contains(is_mark) && !it.starts_with("/dev/"));
    found
}

/// Whether a text has the name of a file, in any folder.
pub(crate) fn names_file(text: &str, file: &str) -> bool {
    let mut names = text.split(|it: char| it.is_whitespace() || "/'\"<>|&;=()".contains(it));
    names.any(|it| it == own_name(file.trim_end_matches('/')))
}

fn names_backup(text: &str) -> bool {
    ["backup", ".bak", ".orig", ".old", "dump", "save", "before"]
        .iter()
        .any(|it| text.contains(it))
}
