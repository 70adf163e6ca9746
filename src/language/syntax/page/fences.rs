//! Finds blocks that look like part of the runbook and are not. A guard in one would vanish without a word.

use std::ops::Range;

use super::LANGUAGE;
use crate::diagnostic::{Problems, Span};
use crate::syntax::error::PageError;

/// Reports each line that looks like an opening `quorate` fence. `fenced` has the blocks that Markdown sees, and
/// whether they were read.
pub(super) fn report_unread_fences(
    text: &str,
    base: u32,
    fenced: &[(Range<usize>, bool)],
    problems: &mut Problems,
) {
    let (mut end, mut in_comment) = (0, false);
    for line in text.split_inclusive('\n') {
        let start = end;
        end += line.len();
        let around = fenced[..fenced.partition_point(|(block, _)| block.start < end)].last();
        let around = around.filter(|(block, _)| block.end > start);
        let was_in_comment = in_comment;
        if around.is_none() && (line.contains("<!--") || line.contains("-->")) {
            in_comment = line.rfind("<!--") > line.rfind("-->");
        }
        let Some(fence) = opening_fence(line) else {
            continue;
        };
        let at = Span::new(base + start as u32, base + (start + line.trim_end().len()) as u32);
        let help = match around {
            Some((_, true)) => continue,
            Some((block, _)) if block.start >= start => {
                "write the fence as ```quorate, or as ```text for an example"
            }
            Some((block, _)) if quotes(&text[block.clone()], fence) => {
                problems.push(PageError::Quoted { at });
                continue;
            }
            Some(_) => {
                "close the previous code block first, by putting its closing fence on a line of its own"
            }
            None if was_in_comment || in_comment => {
                problems.push(PageError::Quoted { at });
                continue;
            }
            None => {
                "start the line with three backticks, without indentation, and leave an empty line above it"
            }
        };
        problems.push(PageError::Unread { help, at });
    }
}

/// The fence of a line whose language is `quorate` in any spelling. Code within a sentence closes on the same line.
fn opening_fence(line: &str) -> Option<&str> {
    let start = ["``", "~~~", "'''", "´´´", "‘‘‘", "’’’", "｀｀｀"]
        .iter()
        .filter_map(|it| line.find(it))
        .min()?;
    let (before, rest) = line.split_at(start);
    let sign = rest.chars().next()?;
    let info = rest.trim_start_matches(sign);
    let is_in_sentence = before.contains(char::is_alphabetic) && info.trim().contains(' ');
    let info_in_lower_case = info.to_lowercase();
    let words = info_in_lower_case.split(|it: char| !it.is_alphanumeric());
    let language = words
        .into_iter()
        .find(|it| !["", "language", "lang", "code", "block"].contains(it))?;
    let is_meant = language == "runbook" || strsim::damerau_levenshtein(language, LANGUAGE) <= 1;
    (is_meant && !is_in_sentence && !info.contains(sign)).then(|| &rest[..rest.len() - info.len()])
}

/// Whether a block shows another one on purpose: it has a fence that the inner one cannot close, and it is closed.
fn quotes(block: &str, inner: &str) -> bool {
    let block = block.trim();
    let own = &block[..block.len() - block.trim_start_matches(['`', '~']).len()];
    !inner.starts_with(own) && block.ends_with(own)
}
