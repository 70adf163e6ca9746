//! Hints for slips in the head of a statement that take more than another head to correct.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::repair::{is_readable, pattern, repair};
use crate::diagnostic::corrected_line;

/// A statement that cannot be read.
struct Draft<'t> {
    /// The whole file.
    text: &'t str,
    range: Range<usize>,
    /// Up to its block.
    head: &'t str,
    block: &'t str,
}

/// The hint for the statement of `text` that has this head and ends at `end`.
pub(super) fn rewrite(text: &str, head: Range<usize>, end: usize) -> Option<String> {
    let draft = Draft {
        text,
        range: head.start..end,
        head: text.get(head.clone())?,
        block: text.get(head.end..end)?.trim_start(),
    };
    draft.in_order()
}

impl Draft<'_> {
    fn write(&self, instead: &str) -> Option<String> {
        let line = corrected_line(self.text, self.range.clone(), instead)?;
        Some(format!("write `{line}`"))
    }

    /// `app1 first` and `$leader last`: such a host gets a block of its own.
    fn in_order(&self) -> Option<String> {
        static ORDER: LazyLock<Regex> = LazyLock::new(|| {
            pattern(
                r"^on (NODES)(.*?),? +(?:(?:with +)?(\S+) +(first|last)|(?:first|(?:starting|beginning) with) +([^\s,]+))(,.*)?$",
            )
        });
        let found = ORDER.captures(self.head)?;
        let part = |index| found.get(index).map_or("", |it| it.as_str());
        let (host, is_last) = (found.get(3).or(found.get(5))?.as_str(), part(4) == "last");
        // `last` does take the name of a fact, a group or a node.
        if is_last && !self.is_variable(host) {
            return None;
        }
        let others = format!("on {} - {host}{}{}", part(1), part(2), part(6));
        let others = match is_readable(&others, true) {
            true => others,
            false => repair(&others, true)?,
        };
        let each = part(1)
            .strip_prefix("each ")
            .and_then(|rest| rest.split(' ').next());
        let each = each.map_or(String::new(), |name| format!("each {name} of "));
        let user = others.split(',').find(|it| it.starts_with(" as "));
        let user = user.map_or(String::new(), |it| format!(",{it}"));
        let mut heads = [format!("on {each}{host}{user}"), others];
        if is_last {
            heads.reverse();
        }
        let [first, second] = heads;
        if let Some(hint) = self.write(&format!("{first} {0}; {second} {0}", self.block)) {
            return Some(hint);
        }
        Some(format!(
            "use two blocks: `{first} < ... >`, then `{second} < ... >`; a `verb` can hold the steps of both"
        ))
    }

    /// Whether `$name` is one that this file declares.
    fn is_variable(&self, written: &str) -> bool {
        static DECLARATION: LazyLock<Regex> =
            LazyLock::new(|| pattern(r"\b(?:let|param|for|each) +([\w-]+)|[(,] *([\w-]+) *:"));
        let Some(name) = written.strip_prefix('$') else {
            return false;
        };
        let mut declared = DECLARATION.captures_iter(self.text);
        name.contains('.') || declared.any(|it| it.iter().flatten().any(|part| part.as_str() == name))
    }
}
