//! A script sends its commands as they are, so their checks are written into them.

use super::guards::encode::awk_string;
use crate::diagnostic::Spanned;
use crate::shell::{BASH_TEXT, CommandText, checked_text, has_open_document, runs_in_bash, text_for_shell};
use crate::syntax::{Quoting, Template, TemplatePart, Variable};
use crate::value::{CommandLine, Hazard, Placement, StatusChecks};

const TITLE: &str = "\n#: ";
const LONGEST_TITLE: usize = 150;

/// The programs and operators that have checks of their own, for Rust and for awk.
pub(super) const CHECKED_WORDS: &str = "^(([^ ]*/)?([efpz]?grep|cd|cmp|diff|echo|kill|printf|pushd|read|source|test|[.]|\\[)|-(eq|ne|[gl][et]))( |$)";

/// A part of what a script sends.
pub(super) enum Sent<'t> {
    Text(String),
    /// A value that only the script will know.
    Value {
        variable: &'t Variable,
        part: &'t Spanned<TemplatePart>,
        layer: Layer,
    },
}

/// Where a value stands in what a script sends.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Layer {
    Command,
    /// In the quoted text for bash, where it needs a second pair of quotes.
    Bash,
    /// In the comment that names the command, which a line break would end.
    Title,
}

/// `known` gives the words of a value that is known now, and `finish` the text for the shell.
pub(super) fn sent_parts<'t>(
    template: &'t Template,
    known: impl Fn(&Spanned<TemplatePart>) -> Option<String>,
    is_code: impl Fn(&Spanned<TemplatePart>) -> bool,
    finish: impl FnOnce(&str) -> (String, bool),
) -> Vec<Sent<'t>> {
    let (mut text, mut values) = (CommandText::default(), Vec::new());
    for part in &template.parts {
        match (&part.node, known(part)) {
            (TemplatePart::Text(piece), _) => text.add_text(piece, part.span),
            (_, Some(words)) => text.add_text(&words, part.span),
            (TemplatePart::Variable(variable), None) => {
                if is_code(part) {
                    text.add_code(part.span);
                } else {
                    text.add_value(None, part.span);
                }
                values.extend(text.text().chars().next_back().map(|mark| (mark, variable, part)));
            }
        }
    }
    let written = if template.quoting == Quoting::Single {
        text.text()
    } else {
        text.text().trim()
    };
    let (sent, in_bash) = finish(written);
    let quoted_from = sent.find(BASH_TEXT).filter(|_| in_bash).unwrap_or(sent.len());
    let title = sent.rfind(TITLE).filter(|_| !written.contains(TITLE));
    let (mut parts, mut from) = (Vec::new(), 0);
    for (at, letter) in sent.char_indices() {
        let Some((_, variable, part)) = values.iter().find(|(mark, ..)| *mark == letter) else {
            continue;
        };
        let layer = match title {
            Some(start) if at > start => Layer::Title,
            _ if at > quoted_from => Layer::Bash,
            _ => Layer::Command,
        };
        let quote = if layer == Layer::Bash { "'" } else { "" };
        parts.push(Sent::Text(format!("{}{quote}", &sent[from..at])));
        parts.push(Sent::Value {
            variable,
            part,
            layer,
        });
        parts.push(Sent::Text(quote.to_owned()));
        from = at + letter.len_utf8();
    }
    parts.push(Sent::Text(sent[from..].to_owned()));
    // Neighbouring texts become one.
    parts.dedup_by(|next, last| match (last, next) {
        (Sent::Text(last), Sent::Text(next)) => {
            last.push_str(next);
            true
        }
        _ => false,
    });
    parts.retain(|it| !matches!(it, Sent::Text(text) if text.is_empty()));
    parts
}

/// What a command is to the script.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Form {
    /// Only status 0 is accepted.
    Step,
    Question,
    /// A value of type `command` inside another command. Only the checks of its pipes fit there.
    Embedded,
    /// The same inside a text, such as a line of a crontab. It has no checks.
    Written,
}

impl Form {
    /// The text for the shell, and whether that passes it on to bash.
    pub(super) fn of(self, mut command: CommandLine) -> (String, bool) {
        match self {
            Form::Step => command = command.into_step(),
            Form::Question => {}
            Form::Written => return (command.as_str().to_owned(), false),
            Form::Embedded => {
                command.status_checks = StatusChecks::None;
                return (checked_text(&command, command.as_str()).into_owned(), false);
            }
        }
        (
            with_title(text_for_shell(&command), &command),
            runs_in_bash(&command),
        )
    }
}

/// Ends a checked text with a comment that the script prints in its place. A first line would shift the others.
fn with_title(sent: String, command: &CommandLine) -> String {
    let written = command.as_str().trim();
    let is_open = written.ends_with('\\') || has_open_document(written) || written.contains(TITLE);
    if command.status_checks == StatusChecks::None
        || sent.trim() == written
        || sent.starts_with(": ")
        || is_open
        // The search could match across the command and its title.
        || (written.contains("pgrep ") || written.contains("ps ")) && written.contains(".*")
    {
        return sent;
    }
    let line = Vec::from_iter(written.lines().map(str::trim)).join("; ");
    let title = String::from_iter(line.chars().filter(|it| !it.is_control()).take(LONGEST_TITLE));
    let rest = if title.len() < line.len() { "..." } else { "" };
    format!("{sent}{TITLE}{title}{rest}")
}

/// Awk code that applies the rule of a value's place; see `placed_words`.
pub(super) fn placed(
    code: String,
    variable: &Variable,
    placement: Option<&Placement>,
    layer: Layer,
) -> String {
    if layer == Layer::Title {
        return format!("title_words({code})");
    }
    let is_requoted = layer == Layer::Bash;
    if placement.is_none() && !is_requoted {
        return code;
    }
    let placement = placement.cloned().unwrap_or_default();
    let code = match placement.decides_checks {
        true => format!(
            "doubt_unchecked_word({code}, {}, {})",
            awk_string(&variable.full_name()),
            awk_string(CHECKED_WORDS)
        ),
        false => code,
    };
    let default = placement.default.as_deref();
    let rules = placement.rules() + if is_requoted { "q" } else { "" };
    let mut arguments = vec![variable.full_name(), rules];
    if let Some(hazard) = &placement.hazard {
        let (place, help) = hazard.describe();
        let special = match (hazard, default) {
            (Hazard::HereDocument(end), _) => format!("-{end}"),
            (Hazard::SecondShell, Some(default)) => format!("+{default}"),
            _ => String::new(),
        };
        arguments.extend([place.to_owned(), help.to_owned(), special]);
    }
    let arguments = Vec::from_iter(arguments.iter().map(|it| awk_string(it)));
    format!("placed_words({code}, {})", arguments.join(", "))
}
