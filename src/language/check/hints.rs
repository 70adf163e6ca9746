//! Hints for what operators write first. Where it can, a hint gives the whole line that works.

use std::ops::Range;
use std::sync::Arc;

use super::findings::list_names;
use crate::diagnostic::{Span, Spanned, corrected_line};
use crate::library::modules_declaring;
use crate::syntax::{Expression, GuardCall, VerbCall};

/// The filters that read the first whole number of a text.
pub(super) const READ_NUMBER: &str = r#"match "{n: int}" | first | get n"#;

/// Words with which other languages declare a variable.
const DECLARING: [&str; 5] = ["var", "set", "const", "local", "export"];

/// Has the first position and the text of each of the user's own files, to quote them.
#[derive(Default)]
pub(super) struct Hints(pub Vec<(u32, Arc<str>)>);

impl Hints {
    /// The file that has a place, and where that is in it.
    fn find(&self, at: Span) -> Option<(&str, Range<usize>)> {
        self.0.iter().find_map(|(base, text)| {
            let range = at.start.checked_sub(*base)? as usize..at.end.checked_sub(*base)? as usize;
            text.get(range.clone()).map(|_| (&**text, range))
        })
    }

    pub(super) fn text_at(&self, at: Span) -> Option<&str> {
        self.find(at).map(|(text, range)| &text[range])
    }

    /// ``write `LINE` ``: the user's line, with what stands at one place corrected.
    pub(super) fn write_instead(&self, at: Span, correct: impl FnOnce(&str) -> String) -> Option<String> {
        let (text, range) = self.find(at)?;
        let line = corrected_line(text, range.clone(), &correct(&text[range]))?;
        Some(format!("write `{line}`"))
    }

    /// Whether a place is in a file that has exactly the text of this standard module.
    pub(super) fn is_copy_of(&self, module: &str, at: Span) -> bool {
        self.find(at)
            .is_some_and(|(text, _)| crate::library::stdlib(module) == Some(text))
    }

    /// The first backslash before a quote that needs none: `\'` in double quotes, or `\"` between triple quotes.
    pub(super) fn find_escaped_quote(&self, at: Span) -> Option<Span> {
        let text = self.text_at(at).filter(|it| it.starts_with('"'))?;
        if let Some(offset) = text.replace("\\\\", "  ").find("\\'") {
            let start = at.start + offset as u32;
            return Some(Span::new(start, start + 2));
        }
        let inside = text.strip_prefix("\"\"\"")?.strip_suffix("\"\"\"")?;
        // One at the very end keeps the quote apart from the closing ones.
        let offset = inside
            .replace("\\\\", "  ")
            .find("\\\"")
            .filter(|it| it + 2 < inside.len())?;
        let start = at.start + 3 + offset as u32;
        Some(Span::new(start, start + 2))
    }

    /// Escapes the `$` before a name.
    pub(super) fn write_shell_dollar(&self, name: Span) -> Option<String> {
        let starts = [1, 2].map(|length| Span::new(name.start.saturating_sub(length), name.start));
        let dollar = starts
            .into_iter()
            .find(|at| self.text_at(*at).is_some_and(|it| it.starts_with('$')))?;
        self.write_instead(dollar, |written| format!("\\{written}"))
    }

    /// A variable without its `$`. Before `last`, adding one would not help.
    pub(super) fn hint_for_node_variable(&self, name: &str, at: Span) -> String {
        let after = self.find(at).map_or("", |(text, range)| &text[range.end..]);
        if after.split([' ', ',', '<']).find(|word| !word.is_empty()) != Some("last") {
            return format!("did you mean `${name}`?");
        }
        format!(
            "`last` takes a fact, a group or a node; for a variable, use two blocks: `on NODES - ${name} < ... >`, then `on ${name} < ... >`"
        )
    }

    /// `until run "curl …"` and `require curl …` ask whether a command succeeds.
    pub(super) fn hint_for_guard(&self, call: &GuardCall, at: Span) -> Option<String> {
        let name = call.name.node.as_str();
        if matches!(name, "run" | "probe") {
            return self.write_instead(call.name.span, |_| "succeeds".to_owned());
        }
        if name == "quorum" {
            let modules = list_names(modules_declaring("guard", name), "or");
            return Some(format!(
                "declare a service with `may lose a minority`, or `use` one of {modules}"
            ));
        }
        let is_command = !call.arguments.positional.is_empty() && crate::shell::is_known_program(name);
        let as_command = || self.write_instead(at, |written| format!("succeeds {}", quoted(written)));
        hint_use("guard", name).or_else(|| is_command.then(as_command).flatten())
    }

    /// `if probe "…"` means the command's status, not its output.
    pub(super) fn hint_for_condition(&self, mut written: &Spanned<Expression>) -> Option<String> {
        while let Expression::Group(inner) = &written.node {
            written = inner;
        }
        let Expression::Command(call) = &written.node else {
            return None;
        };
        let word = Span::new(written.span.start, call.command.span.start);
        let line = self.write_instead(word, |_| "succeeds ".to_owned())?;
        Some(format!(
            "to ask whether the command succeeds, {line}; to test its output, add `is \"…\"` or `matches /…/`"
        ))
    }

    /// `x = …` and its relatives. Also gives the name of the variable, if it would declare one.
    pub(super) fn hint_for_assignment<'c>(&self, call: &'c VerbCall) -> Option<(Option<&'c str>, String)> {
        let words = call.arguments.positional.iter();
        let words: Vec<_> = words.map(|it| word_of(&it.node)).collect();
        let (name, first) = (call.name.node.as_str(), *words.first()?);
        let (variable, hint) = if first == "=" {
            (
                name,
                self.write_instead(call.name.span, |name| format!("let {name}")),
            )
        } else if DECLARING.contains(&name) && words.get(1).is_some_and(|it| *it == "=") {
            (first, self.write_instead(call.name.span, |_| "let".to_owned()))
        } else if matches!(first, "+=" | "-=" | "++") {
            return Some((None, "a value from `let` never changes; to count, filter a list: `let n = $list | where … | count`".to_owned()));
        } else if name == "set" && first.starts_with('-') {
            return Some((
                None,
                "delete this line: a failed step always ends its block".to_owned(),
            ));
        } else {
            return None;
        };
        Some((Some(variable), hint?))
    }

    /// Any other word that is no verb.
    pub(super) fn hint_for_verb(&self, call: &VerbCall, at: Span) -> String {
        let name = call.name.node.as_str();
        if matches!(name, "drain" | "undrain" | "depool" | "repool") {
            return "if the inventory names HAProxy or Kubernetes, quorate drains a host by itself around a `restart` of a declared service, a `reboot` and `losing $node < … >`".to_owned();
        }
        let as_command = |written: &str| match name {
            "reload" => format!("run {}", quoted(&format!("systemctl {written}"))),
            _ => format!("run {}", quoted(written)),
        };
        hint_use("verb", name).unwrap_or_else(|| {
            let line = self.write_instead(at, as_command);
            format!(
                "for a shell command, {}",
                line.unwrap_or_else(|| format!("write `run \"{name} …\"`"))
            )
        })
    }
}

/// Names the standard module that has what a script lacks.
pub(super) fn hint_use(kind: &str, name: &str) -> Option<String> {
    let lines: Vec<String> = modules_declaring(kind, name)
        .iter()
        .map(|it| format!("use {it}"))
        .collect();
    let lines = list_names(lines.iter().map(String::as_str), "or");
    (!lines.is_empty()).then(|| format!("add {lines} at the top"))
}

fn word_of(written: &Expression) -> &str {
    match written {
        Expression::Word(word) => word,
        _ => "",
    }
}

fn quoted(command: &str) -> String {
    format!("\"{}\"", command.trim().replace('\\', r"\\").replace('"', "\\\""))
}

/// How to get words for a command from a value that has none.
pub(super) fn hint_for_words(kind: &crate::value::Type) -> &'static str {
    match kind {
        crate::value::Type::Truth => "choose the word with `if`",
        _ => "select one cell or column: `$row.column`",
    }
}
