//! Finds a backslash in pasted shell code that quorate takes for one of its own escapes.

use std::sync::LazyLock;

use regex::Regex;

use super::error::misleading::Misreading;
use crate::shell::{drops_backslash, expands_for_second_shell, expands_in_saved_code};

/// `CORP\nagios` or `C:\temp`, right after a quote.
static WINDOWS_NAME: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r#"['"](\\\\[\w.-]+|[A-Z][A-Z0-9-]+|[A-Z]:)\\[enrt][a-z]"#).expect("it is tested")
});

/// The format of `printf` and the text of `echo -e`, whose escapes mean the same as quorate's.
static FORMAT: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r#"\b(printf|echo -n?en?) +('[^']*'|\\?"[^"]*")"#).expect("it is tested"));

/// Judges a command by what stands in the runbook, and by the text that the shell gets.
pub(super) fn misread_escapes(written: &str, text: &str) -> Option<Misreading> {
    if !written.starts_with('"') || !written.contains('\\') {
        return None;
    }
    if written.contains("\\$") && expands_for_second_shell(text) {
        return Some(Misreading::ExpandedByFirstShell);
    }
    if written.contains("\\$") && expands_in_saved_code(text) {
        return Some(Misreading::ExpandedTooEarly);
    }
    if written.contains("\\\\") && drops_backslash(text) {
        return Some(Misreading::HalvedBackslashes);
    }
    if WINDOWS_NAME.is_match(&FORMAT.replace_all(written, "")) {
        return Some(Misreading::EscapeInName);
    }
    None
}
