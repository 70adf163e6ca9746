//! Runbooks inside of Markdown pages: the `quorate` blocks of a page are one script.

mod fences;

use std::any::Any;
use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Parser, Tag, TagEnd};

use super::format::format_script;
use super::parse::parse_script;
use super::visit::Tree;
use super::{Expression, Quoting, Script, SimpleWord, Statement, Template, TemplatePart};
use crate::diagnostic::{Problems, Span, Spanned};

/// The word after the fence of a block that is part of the script.
const LANGUAGE: &str = "quorate";

/// Whether a file is a Markdown page, by its name.
pub fn is_page(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    name.ends_with(".md") || name.ends_with(".markdown")
}

/// What a page has for quorate.
struct Page {
    /// The page with blanks for all that is no script, so that each letter keeps its place.
    script: String,
    /// The blocks that stand as they are, without the indentation of a list.
    blocks: Vec<Range<usize>>,
    headings: Vec<(Range<usize>, String)>,
    /// Every fenced block, and whether it is part of the script.
    fenced: Vec<(Range<usize>, bool)>,
    /// What a list or a quotation puts before the lines of a block.
    margins: Vec<Range<usize>>,
}

/// Reports what looks like a `quorate` block and is not read.
pub fn report_unread_blocks(text: &str, base: u32, problems: &mut Problems) {
    fences::report_unread_fences(text, base, &read_page(text).fenced, problems);
}

/// Takes the margins out of texts that span lines, so that they hold what the rendered page shows.
fn remove_margins(node: &mut dyn Tree, page: &Page, base: u32) {
    let Some(template) = (node as &mut dyn Any).downcast_mut::<Spanned<TemplatePart>>() else {
        return node.for_each_child_mut(&mut |child| remove_margins(child, page, base));
    };
    let TemplatePart::Text(text) = &mut template.node else {
        return;
    };
    let (start, end) = (
        (template.span.start - base) as usize,
        (template.span.end - base) as usize,
    );
    // Where each newline of the text is written. An escaped one has no margin.
    let written = &page.script[start..end];
    let has_escapes = written.matches('\n').count() != text.matches('\n').count();
    let mut is_escaped = false;
    let mut line_starts = written.bytes().zip(start + 1..).filter_map(|(byte, next)| {
        let ends_line = byte == b'\n' || (is_escaped && byte == b'n');
        is_escaped = has_escapes && !is_escaped && byte == b'\\';
        ends_line.then_some(next)
    });
    let mut at = start;
    let lines = text.split_inclusive('\n').map(|line| {
        let margin = page
            .margins
            .binary_search_by_key(&at, |it| it.start)
            .map_or(0, |it| page.margins[it].len());
        at = line_starts.next().unwrap_or(end);
        line.strip_prefix(&" ".repeat(margin)).unwrap_or(line)
    });
    *text = lines.collect();
}

/// The `quorate` blocks of a page, one after another.
pub fn page_code(text: &str) -> String {
    let blocks = read_page(text).blocks.into_iter();
    blocks.map(|block| &text[block]).collect()
}

/// Reads a page as [`parse_script`] reads a script. A heading above statements that do something is a `note` before
/// them, so that reports name the stages of the page. Its title names none.
pub fn parse_page(text: &str, base: u32, problems: &mut Problems) -> Script {
    let page = read_page(text);
    let mut script = parse_script(&page.script, base, problems);
    remove_margins(&mut script.statements, &page, base);
    let place = |at: usize| base + at as u32;
    let mut end = u32::MAX;
    for (range, title) in page.headings.into_iter().rev() {
        let span = Span::new(place(range.start), place(range.end));
        let before = script
            .statements
            .partition_point(|known| known.span.start < span.start);
        let is_inside = before > 0 && script.statements[before - 1].span.end > span.start;
        let own = script.statements[before..]
            .iter()
            .take_while(|known| known.span.start < end)
            .position(|known| !matches!(&known.node, Statement::Declaration(_) | Statement::Let { .. }));
        end = span.start;
        if let Some(offset) = own.filter(|_| !is_inside) {
            script.statements.insert(before + offset, write_note(title, span));
        }
    }
    script
}

fn write_note(title: String, span: Span) -> Spanned<Statement> {
    let spanned = |node| Spanned { node, span };
    let template = Template {
        quoting: Quoting::Single,
        parts: vec![Spanned {
            node: TemplatePart::Text(title),
            span,
        }],
    };
    let text = Spanned {
        node: Expression::Text(template),
        span,
    };
    spanned(Statement::Simple(SimpleWord::Note, Box::new(text)))
}

/// Lays the blocks of a page out; one that is only a part of a statement stays as it is.
pub fn format_page(text: &str) -> String {
    let mut page = text.to_owned();
    for block in read_page(text).blocks.into_iter().rev() {
        let mut problems = Problems::new();
        let inner = &text[block.clone()];
        let script = parse_script(inner, 0, &mut problems);
        let formatted = format_script(inner, 0, &script);
        let mut again = Problems::new();
        if !problems.has_errors() && parse_script(&formatted, 0, &mut again) == script && !again.has_errors()
        {
            page.replace_range(block, &formatted);
        }
    }
    page
}

fn read_page(text: &str) -> Page {
    let blank = |letter: u8| {
        if matches!(letter, b'\n' | b'\r') {
            letter
        } else {
            b' '
        }
    };
    let mut script: Vec<u8> = text.bytes().map(blank).collect();
    let (mut blocks, mut headings) = (Vec::new(), Vec::new());
    // The pieces of the current block, and the title of the current heading.
    let mut pieces: Option<Vec<Range<usize>>> = None;
    let mut title: Option<String> = None;
    let (mut levels, mut fenced, mut margins) = (Vec::new(), Vec::new(), Vec::new());
    for (event, range) in Parser::new(text).into_offset_iter() {
        match event {
            Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
                let language = info.split([' ', ',']).next();
                pieces = (language == Some(LANGUAGE)).then(Vec::new);
                fenced.push((range, pieces.is_some()));
            }
            Event::End(TagEnd::CodeBlock) => {
                let pieces = pieces.take().unwrap_or_default();
                let gaps = pieces.windows(2).map(|pair| pair[0].end..pair[1].start);
                margins
                    .extend(gaps.filter(|gap| !gap.is_empty() && !text[gap.clone()].contains(['\r', '\n'])));
                let is_whole = pieces.windows(2).all(|pair| pair[0].end == pair[1].start);
                if let (true, Some(first), Some(last)) = (is_whole, pieces.first(), pieces.last()) {
                    blocks.push(first.start..last.end);
                }
            }
            Event::Start(Tag::Heading { level, .. }) => {
                levels.push(level);
                title = Some(String::new());
            }
            Event::End(TagEnd::Heading(_)) => {
                // Its range ends with the line.
                let length = text[range.clone()].trim_end().len();
                headings.push((
                    range.start..range.start + length,
                    title.take().unwrap_or_default(),
                ));
            }
            Event::Text(part) | Event::Code(part) => {
                if let Some(pieces) = &mut pieces {
                    script[range.clone()].copy_from_slice(&text.as_bytes()[range.clone()]);
                    pieces.push(range);
                } else if let Some(title) = &mut title {
                    title.push_str(&part);
                }
            }
            _ => {}
        }
    }
    let is_top = |level: &HeadingLevel| *level == HeadingLevel::H1;
    if levels.first().is_some_and(is_top) && !levels[1..].iter().any(is_top) {
        // The title of the page.
        headings.remove(0);
    }
    Page {
        // Whole letters are copied, or made blanks byte by byte.
        script: String::from_utf8(script).unwrap_or_default(),
        blocks,
        headings,
        fenced,
        margins,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = "\
# Restart – with é

Text with `<` and > signs.

```quorate
runbook restart
on   node1 < run \"true\" >
```

## Check `all`

```sh
rm -rf /
```

1. In a list:

   ```quorate
   show mds
   ```

## Nothing to do

```quorate
let a=1
```
";

    #[test]
    fn the_blocks_of_a_page_are_one_script() {
        let mut problems = Problems::new();
        let script = parse_page(PAGE, 100, &mut problems);
        assert!(!problems.has_errors());
        let told: Vec<&str> = script
            .statements
            .iter()
            .map(|known| &PAGE[known.span.start as usize - 100..known.span.end as usize - 100])
            .collect();
        assert_eq!(
            told,
            [
                "runbook restart",
                "on   node1 < run \"true\" >",
                "## Check `all`",
                "show mds",
                "let a=1"
            ]
        );
        // Of several headings of the first level none is the title.
        let script = parse_page(&PAGE.replace("## ", "# "), 100, &mut problems);
        assert_eq!(script.statements.len(), told.len() + 1);
    }

    #[test]
    fn only_blocks_are_laid_out() {
        let formatted = format_page(PAGE);
        let expected = PAGE
            .replace("on   node1", "on node1")
            .replace("let a=1", "let a = 1");
        assert_eq!(formatted, expected);
    }
}
