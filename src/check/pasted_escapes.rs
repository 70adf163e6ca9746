//! Finds a backslash in pasted shell code that quorate takes for one of its own escapes.

use super::error::misleading::Misreading;
use crate::lazy_regex::LazyRegex;
use crate::shell::{drops_backslash, expands_for_second_shell, expands_in_saved_code};

/// `CORP\nagios` or `C:\temp`, right after a quote.
static WINDOWS_NAME: LazyRegex = LazyRegex::new(r#"['"](\\\\[\w.-]+|[A-Z][A-Z0-9-]+|[A-Z]:)\\[enrt][a-z]"#);

/// The format of `printf` and the text of `echo -e`, whose escapes mean the same as quorate's.
static FORMAT: LazyRegex = LazyRegex::new(r#"\b(printf|echo -n?en?) +('[^']*'|\\?"[^"]*")"#);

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
