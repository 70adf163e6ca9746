//! The text that a host gets for a command: the command itself, behind a prelude that makes it stop at a failure.

use std::sync::LazyLock;

use super::pipes::{PART_FUNCTION, check_parts};
use super::read::parse_strictly;
use super::removal::require_names;
use super::statuses::{Statuses, stops_early};
use super::tree::all_statements;
use super::{PLACE_MARK, WARNING_MARK};
use crate::lazy_regex::LazyRegex;
use crate::value::{CommandLine, Shell, quote};

static PRELUDE: LazyLock<String> = LazyLock::new(|| on_one_line(include_str!("prelude.sh")));
static SUDO_PRELUDE: LazyLock<String> = LazyLock::new(|| on_one_line(include_str!("sudo.sh")));

fn on_one_line(program: &str) -> String {
    let lines = program.lines().map(str::trim);
    let code = lines.filter(|line| !line.is_empty() && !line.starts_with('#'));
    let joined = String::from_iter(code.flat_map(|line| [line, " "]));
    joined
        .replace("WARNING_MARK", WARNING_MARK)
        .replace("PLACE_MARK", PLACE_MARK)
}

/// A command on its way to a host.
pub struct Script {
    /// What the shell runs. The sender may put code in front, on the same line.
    pub text: String,
    /// What bash reads first, and what `sh` reads first on a host without bash. A module's command has neither.
    preludes: Option<(String, &'static str)>,
}

impl Script {
    /// For `sh`, as it is.
    pub fn plain(text: &str) -> Script {
        Script {
            text: text.to_owned(),
            preludes: None,
        }
    }

    /// `text` is the command itself, or what a narrow sudoers has made of it.
    pub fn new(command: &CommandLine, text: &str) -> Script {
        let body = match command.shell {
            Shell::Sh => return Script::plain(text),
            Shell::Bash => None,
            // The host's shell reports a syntax error itself.
            Shell::Checked => parse_strictly(text).ok(),
        };
        let Some(body) = body else {
            return Script {
                text: text.to_owned(),
                preludes: Some(Default::default()),
            };
        };
        let statements = all_statements(&body);
        let statuses = Statuses::of(&body, text);
        let mut insertions = require_names(&statements, text);
        let mut checked = statuses.variables();
        if let Some(parts) = check_parts(&statements, &statuses, text) {
            insertions.extend(parts);
            checked += &PART_FUNCTION;
        }
        let rewritten = insert(text, insertions);
        // If a place was wrong, `pipefail` alone checks the pipes.
        let is_sound = rewritten.len() == text.len() || parse_strictly(&rewritten).is_ok();
        checked += if is_sound { &rewritten } else { text };

        let mut for_bash = PRELUDE.clone();
        if statuses.asks_sudo {
            for_bash += &SUDO_PRELUDE;
        }
        let for_sh = if stops_early(text) { "set -e; " } else { "" };
        Script {
            text: checked,
            preludes: Some((for_bash, for_sh)),
        }
    }

    /// Moves the text to a line of standard input, which this returns. No process list or log of sudo shows it there.
    pub fn take_text(&mut self) -> String {
        move_to_input(&mut self.text)
    }

    /// All that `sh` gets.
    pub fn write(self) -> String {
        let Some((for_bash, for_sh)) = self.preludes else {
            return self.text;
        };
        // Under sshd, bash would read `.bashrc` again, whose output would join the command's.
        format!(
            "_qt={}; command -v bash >/dev/null && exec bash --norc -c {}\"$_qt\" bash; {for_sh}eval \"$_qt\"",
            quote(&self.text),
            quote(&for_bash)
        )
    }
}

/// Replaces a program by one that reads it from a line of standard input, and returns that line.
pub fn move_to_input(program: &mut String) -> String {
    let reader = r#"IFS= read -r _qi || exit 125; eval "$(printf %b "$_qi")""#;
    let text = std::mem::replace(program, reader.to_owned());
    text.replace('\\', r"\\").replace('\n', r"\n") + "\n"
}

/// The text with each insertion at its offset. Those at one offset keep their order.
fn insert(text: &str, mut insertions: Vec<(usize, String)>) -> String {
    insertions.sort_by_key(|(at, _)| *at);
    let (mut whole, mut from) = (String::new(), 0);
    for (at, insertion) in &insertions {
        let Some(before) = text.get(from..*at) else {
            continue;
        };
        whole.extend([before, insertion]);
        from = *at;
    }
    whole + &text[from..]
}

/// All that `sh` gets for a command. A title stays in the first line.
pub fn text_for_shell(command: &CommandLine) -> String {
    let text = command.as_str();
    let sent = Script::new(command, text).write();
    match text.split_once('\n') {
        Some((title, _)) if title.starts_with(": ") && !sent.starts_with(title) => format!("{title}\n{sent}"),
        _ => sent,
    }
}

/// Whether a text only calls programs with plain words, so that it means the same to every shell.
pub fn suits_any_shell(text: &str) -> bool {
    static PLAIN: LazyRegex = LazyRegex::new(r"^('[^'\\]*'|&&|>&|[\w\s%+,./:=@^;|!*>-])*$");
    static BUILT_IN: LazyRegex =
        LazyRegex::new(r"(^|[;&|\n])\s*(declare|echo -|let|pushd|set|shopt|source|time)\b");
    PLAIN.is_match(text) && !BUILT_IN.is_match(text)
}
