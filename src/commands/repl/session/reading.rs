use regex::Captures;

use crate::diagnostic::Problems;
use crate::lazy_regex::LazyRegex;
use crate::syntax::parse_script;

/// Whether the next line belongs to `text`. A mistake must not end a block, or its other lines would run on their own.
pub(in crate::repl) fn is_open(text: &str) -> bool {
    let mut problems = Problems::new();
    parse_script(text, 0, &mut problems);
    let expects_more = text.contains('\n') || !text.trim_end().ends_with(['>', ')']);
    problems.is_incomplete()
        || (problems.has_incomplete() && expects_more)
        || (problems.has_errors() && (has_open_script(text) || has_open_block(text)))
}

/// Goes by the layout alone, because the parser takes the `>` of `run "date" > file` for the end of a block.
fn has_open_block(text: &str) -> bool {
    static TEXT_OR_COMMENT: LazyRegex = LazyRegex::new(r#"(?m)"(\\.|[^"\n])*"|'[^'\n]*'|(^| )#.*"#);
    let code = TEXT_OR_COMMENT.replace_all(text, |it: &Captures| {
        if it[0].starts_with(['"', '\'']) {
            "text"
        } else {
            ""
        }
    });
    let lines = || code.lines().map(str::trim);
    let closes = |line: &str| {
        let trailing = line
            .rsplit(|it| it != '>' && it != ' ')
            .next()
            .unwrap_or_default();
        let unmatched = trailing
            .matches('>')
            .count()
            .saturating_sub(line.matches(" < ").count());
        unmatched.max(usize::from(line.starts_with('>')))
    };
    lines().filter(|it| it.ends_with('<')).count() > lines().map(closes).sum()
}

pub(in crate::repl) fn has_open_script(text: &str) -> bool {
    text.matches(r#"""""#).count() % 2 == 1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_open_goes_on() {
        let cases = [
            ("mds", false),
            ("", false),
            ("on node1 <", true),
            ("on node1 < run \"df", true),
            ("on node1 < run \"df\"", true),
            ("on node1 < run \"df\" >", false),
            ("let x = (1 +", true),
            ("guard g < check (mds | count) is 5 >", false),
            ("stop >", false),
            ("# only a comment", false),
        ];
        for (text, expected) in cases {
            assert_eq!(is_open(text), expected, "{text:?}");
        }
    }
}
