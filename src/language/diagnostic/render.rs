use miette::{GraphicalReportHandler, GraphicalTheme};
use textwrap::{WordSeparator, WordSplitter};

use super::screen::{KEPT_BLANK, keep_commands, screen_width};
use super::text::neutralise_text;
use super::{Problem, Problems, SourceMap};

/// How problems are drawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Style {
    /// Lines and colours, for a terminal.
    Coloured,
    /// Lines without colours.
    Plain,
}

/// Draws every problem in turn, a blank line between two.
pub fn render_problems(problems: &Problems, sources: &SourceMap, style: Style) -> String {
    let drawn: Vec<String> = problems
        .iter()
        .map(|problem| render_problem(problem, sources, style))
        .collect();
    drawn.join("\n")
}

/// Draws one problem: code, text, labelled source, help.
pub fn render_problem(problem: &Problem, sources: &SourceMap, style: Style) -> String {
    let theme = match style {
        Style::Coloured => GraphicalTheme::unicode(),
        Style::Plain => GraphicalTheme::unicode_nocolor(),
    };
    let handler = GraphicalReportHandler::new_themed(theme)
        .with_width(screen_width().map_or(100, |it| it.min(100)))
        // Paths and commands are copied from here: they break at blanks alone.
        .with_word_separator(WordSeparator::AsciiSpace)
        .with_word_splitter(WordSplitter::NoHyphenation)
        .with_break_words(false)
        .with_links(false);
    let mut drawn = String::new();
    let located = Located { problem, sources };
    // Writing to a String cannot fail.
    let _ = handler.render_report(&mut drawn, &located);
    drawn.replace(KEPT_BLANK, " ")
}

/// Problems as a JSON array: code, severity, message, help, and each label's place.
pub fn render_json(problems: &Problems, sources: &SourceMap) -> serde_json::Value {
    let rows = problems.iter().map(|problem| {
        let labels: Vec<serde_json::Value> = problem
            .finding
            .labels()
            .into_iter()
            .flatten()
            .filter_map(|label| {
                let start = label.offset() as u32;
                let end = start + label.len() as u32;
                let from = sources.place(super::Span::new(start, end))?;
                let to = sources.place(super::Span::new(end, end))?;
                Some(serde_json::json!({
                    "file": from.file, "line": from.line, "column": from.column,
                    "end_line": to.line, "end_column": to.column,
                    "text": label.label().unwrap_or(""),
                }))
            })
            .collect();
        serde_json::json!({
            "code": problem.code(),
            "severity": if problem.is_error() { "error" } else { "warning" },
            "message": problem.finding.to_string(),
            "help": problem.finding.help().map(|help| help.to_string()),
            "labels": labels,
        })
    });
    rows.collect()
}

/// A finding together with the texts that its labels point into.
struct Located<'a> {
    problem: &'a Problem,
    sources: &'a SourceMap,
}

impl std::fmt::Debug for Located<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(out, "{:?}", self.problem.finding)
    }
}

impl std::fmt::Display for Located<'_> {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // Its place is not shown, so it names the table and the words that it is about.
        let at = self
            .problem
            .span()
            .filter(|it| self.problem.finding.source_code().is_none() && self.sources.is_generated(*it));
        if let Some((at, place)) = at.and_then(|at| Some((at, self.sources.place(at)?))) {
            let words = self.sources.text(at).lines().next().unwrap_or_default();
            out.write_str(&neutralise_text(&format!("in {place}, at `{words}`: ")))?;
        }
        out.write_str(&neutralise_text(&self.problem.finding.to_string()))
    }
}

impl std::error::Error for Located<'_> {}

impl miette::Diagnostic for Located<'_> {
    fn code<'a>(&'a self) -> Option<Box<dyn std::fmt::Display + 'a>> {
        self.problem.finding.code()
    }

    fn severity(&self) -> Option<miette::Severity> {
        self.problem.finding.severity()
    }

    fn help<'a>(&'a self) -> Option<Box<dyn std::fmt::Display + 'a>> {
        let help = self.problem.finding.help()?;
        Some(Box::new(keep_commands(&help.to_string())))
    }

    fn labels(&self) -> Option<Box<dyn Iterator<Item = miette::LabeledSpan> + '_>> {
        let is_own = self.problem.finding.source_code().is_some();
        let is_written = move |label: &miette::LabeledSpan| {
            let start = label.offset() as u32;
            is_own || !self.sources.is_generated(super::Span::new(start, start))
        };
        Some(Box::new(self.problem.finding.labels()?.filter(is_written)))
    }

    fn source_code(&self) -> Option<&dyn miette::SourceCode> {
        // What brings its own text along, as an inventory does, points into that.
        self.problem.finding.source_code().or(Some(self.sources))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_stay_on_one_row() {
        let cases = [
            // a help, and the same with a sign for each blank at which no row is broken
            ("write `let x = 1` here", "write `let_x_=_1` here"),
            (
                "rm: cannot remove `/tmp/a b': gone",
                "rm: cannot remove `/tmp/a b': gone",
            ),
            (
                "answer: quorate resume a-1; or, if it was done: quorate resume a-1 --mark done 'x y' n1 'why'",
                "answer: quorate_resume_a-1; or, if it was done: quorate_resume_a-1_--mark_done_'x_y'_n1_'why'",
            ),
            ("then quorate ends with it", "then quorate ends with it"),
        ];
        for (help, kept) in cases {
            assert_eq!(keep_commands(help).replace(KEPT_BLANK, "_"), kept);
        }
    }
}
