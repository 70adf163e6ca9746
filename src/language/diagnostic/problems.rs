use miette::{Diagnostic, LabeledSpan, MietteDiagnostic, Severity};

use super::Span;

/// Something wrong with a text, with its place, code and help.
pub struct Problem {
    /// The finding itself.
    pub finding: Box<dyn Diagnostic + Send + Sync>,
    /// Whether more text could repair it, as an unclosed block; a prompt then asks for
    /// another line.
    pub incomplete: bool,
    /// The name that was meant, where that is known.
    pub meant: Option<Meant>,
}

/// A name that means nothing, and the one that was meant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Meant {
    /// As written, without a `$`.
    pub written: String,
    /// What to write instead.
    pub instead: String,
}

impl Problem {
    /// A finding that stands for itself.
    pub fn new(finding: impl Diagnostic + Send + Sync + 'static) -> Problem {
        Problem {
            finding: Box::new(finding),
            incomplete: false,
            meant: None,
        }
    }

    /// The stable code, `module::what`.
    pub fn code(&self) -> String {
        self.finding
            .code()
            .map(|code| code.to_string())
            .unwrap_or_default()
    }

    /// The first label's place, by which problems are sorted.
    pub fn span(&self) -> Option<Span> {
        let label = self.finding.labels()?.next()?;
        let start = label.offset() as u32;
        Some(Span::new(start, start + label.len() as u32))
    }

    /// Whether it forbids the script to run; advice does not.
    pub fn is_error(&self) -> bool {
        !matches!(
            self.finding.severity(),
            Some(Severity::Warning | Severity::Advice)
        )
    }
}

/// The findings about a project so far; each stage adds to them and continues.
#[derive(Default)]
pub struct Problems {
    found: Vec<Problem>,
}

impl Problems {
    /// Nothing found yet.
    pub fn new() -> Self {
        Problems::default()
    }

    /// Changes the message, the help and the labels of each finding.
    pub(crate) fn reword(&mut self, change: impl Fn(String) -> String) {
        for problem in &mut self.found {
            let old = &problem.finding;
            let labels = old.labels().map(|labels| {
                let reword = |mut label: LabeledSpan| {
                    label.set_label(label.label().map(|text| change(text.to_owned())));
                    label
                };
                labels.map(reword).collect()
            });
            // One with a text of its own points into that, which the copy could not.
            if old.source_code().is_none() {
                problem.finding = Box::new(MietteDiagnostic {
                    message: change(old.to_string()),
                    code: old.code().map(|code| code.to_string()),
                    severity: old.severity(),
                    help: old.help().map(|help| change(help.to_string())),
                    url: None,
                    labels,
                });
            }
        }
    }

    /// Adds a finding.
    pub fn push(&mut self, finding: impl Diagnostic + Send + Sync + 'static) {
        self.push_meant(finding, None);
    }

    /// Adds a finding about a name, and the name that was meant.
    pub(crate) fn push_meant(
        &mut self,
        finding: impl Diagnostic + Send + Sync + 'static,
        meant: Option<Meant>,
    ) {
        self.found.push(Problem {
            meant,
            ..Problem::new(finding)
        });
    }

    /// Adds a finding that more text could repair.
    pub(crate) fn push_incomplete(&mut self, finding: impl Diagnostic + Send + Sync + 'static) {
        self.found.push(Problem {
            incomplete: true,
            ..Problem::new(finding)
        });
    }

    /// Sorts by place and drops what is told twice about one place.
    pub fn sort(&mut self) {
        self.found.sort_by_key(|problem| problem.span());
        self.found.dedup_by(|later, earlier| {
            later.span() == earlier.span()
                && later.code() == earlier.code()
                && later.finding.to_string() == earlier.finding.to_string()
        });
    }

    /// All findings, in the order found, or by place after [`Problems::sort`].
    pub fn iter(&self) -> impl Iterator<Item = &Problem> {
        self.found.iter()
    }

    /// Keeps the findings for which `keep` says yes.
    pub fn retain(&mut self, keep: impl FnMut(&Problem) -> bool) {
        self.found.retain(keep);
    }

    /// How many.
    pub fn len(&self) -> usize {
        self.found.len()
    }

    /// Whether nothing was found.
    pub fn is_empty(&self) -> bool {
        self.found.is_empty()
    }

    /// Whether a finding forbids the script to run.
    pub fn has_errors(&self) -> bool {
        self.found.iter().any(Problem::is_error)
    }

    /// Whether the text ends inside a bracket or a string, whatever else is wrong with it.
    pub fn has_incomplete(&self) -> bool {
        self.found.iter().any(|problem| problem.incomplete)
    }

    /// Whether all that is wrong could be repaired by more text.
    pub fn is_incomplete(&self) -> bool {
        !self.found.is_empty() && self.found.iter().all(|problem| problem.incomplete)
    }
}
