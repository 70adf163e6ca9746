//! Where a command text calls programs, for sudoers that allow single commands but no shell.

use super::{CommandText, read_command};
use crate::lazy_regex::LazyRegex;

/// What the shell does itself, and needs no privilege for.
const BUILT_INS: [&str; 20] = [
    ":", "break", "cd", "command", "continue", "echo", "eval", "exec", "exit", "export", "false", "printf",
    "read", "return", "set", "shift", "trap", "true", "umask", "unset",
];

static ASSIGNMENTS: LazyRegex =
    LazyRegex::new(r#"^(?:\w+=(?:'[^']*'|"(?:\\.|[^"\\])*"|\\.|[^\s'"\\])*\s+)*"#);

/// Literal words, operators and braces around commands, and redirections that touch no file.
static LITERAL: LazyRegex =
    LazyRegex::new(r#"^(?:'[^']*'|"[^"$`]*"|\\.|[\w\s%+,./:=@^;&|!-]|\{ |\n\}|>&[12]|> ?/dev/null)*$"#);

/// One call of a program.
#[derive(Debug, PartialEq, Eq)]
pub struct ProgramCall {
    /// Where its name stands in the text.
    pub at: usize,
    pub words: Vec<String>,
}

/// The programs that a text calls, in order, and whether running each as root does the same as running the whole text
/// as root. It does not if the shell opens files, expands patterns or sets variables.
pub fn find_program_calls(text: &str) -> (Vec<ProgramCall>, bool) {
    let reading = read_command(&CommandText::given(text, 0));
    let mut is_equivalent = reading.unreadable.is_none() && LITERAL.is_match(text);
    let mut calls: Vec<ProgramCall> = Vec::new();
    let mut seen = Vec::new();
    for command in &reading.commands {
        // What `timeout` or `sh -c` runs is listed again at the same place.
        if seen.contains(&command.at.start) {
            continue;
        }
        seen.push(command.at.start);
        let words: Vec<String> = command
            .words
            .iter()
            .filter_map(|word| word.first().cloned())
            .collect();
        let assignments = ASSIGNMENTS
            .find(&text[command.at.start..])
            .map_or(0, |found| found.len());
        is_equivalent &= assignments == 0;
        match words.first().map(String::as_str) {
            Some("echo" | "printf" | "true" | "false" | ":" | "exit") => {}
            Some(name) if !BUILT_INS.contains(&name) => calls.push(ProgramCall {
                at: command.at.start + assignments,
                words,
            }),
            _ => is_equivalent = false,
        }
    }
    calls.sort_by_key(|call| call.at);
    (calls, is_equivalent)
}

#[cfg(test)]
mod tests {
    use super::find_program_calls;

    #[test]
    fn calls_are_found_where_the_shell_runs_them() {
        for (marked, is_equivalent) in [
            ("^service etcd restart", true),
            ("^a 'x && y' && ^b 2>&1 || false", true),
            ("printf srvr | ^nc -w 5 localhost 2181", true),
            ("^sh -c 'a; b'", true),
            ("^timeout 5 a", true),
            ("^a && { ^b || ^c\n}", true),
            ("A=\"$b\" C='d e' ^redis-cli PING", false),
            ("A=b ^c", false),
            ("export A=3 && ^etcdctl member list", false),
            ("^rm -f /root/*", false),
            ("echo x >/etc/file", false),
        ] {
            let mut text = marked.replace('^', "");
            let (calls, found) = find_program_calls(&text);
            calls.iter().rev().for_each(|call| text.insert(call.at, '^'));
            assert_eq!((text.as_str(), found), (marked, is_equivalent));
        }
    }
}
