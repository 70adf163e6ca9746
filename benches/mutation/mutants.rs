//! The mutants and the trials of this bench. The tests of `quorate diff` use them too.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use quorate::diagnostic::{Problems, Span};
use quorate::syntax::{Block, Declaration, ServiceClause, Statement, parse_script};

/// The module whose guards are left out as well.
pub const MODULE: &str = "pstorage";

/// A runbook on a cluster, and what it is given.
pub struct Trial {
    pub runbook: PathBuf,
    pub shape: Option<PathBuf>,
    pub given: BTreeMap<String, String>,
    pub is_long: bool,
}

/// A statement that is left out.
pub struct Mutant {
    span: Span,
    /// Whether its block has no other, and must not be empty.
    is_alone: bool,
    pub line: usize,
    pub words: String,
}

/// The lines of a file of this bench, without its comments.
pub fn read_lines(root: &Path, name: &str) -> Vec<String> {
    let file = root.join("benches/mutation").join(name);
    let text = std::fs::read_to_string(file).expect("the file is there");
    let lines = text
        .lines()
        .filter(|line| !line.starts_with('#') && !line.trim().is_empty());
    lines.map(ToOwned::to_owned).collect()
}

pub fn read_trials(root: &Path) -> Vec<Trial> {
    let read = |line: String| {
        let mut words = line.split_whitespace();
        let runbook = root.join(words.next().expect("a trial names a runbook"));
        let mut trial = Trial {
            runbook,
            shape: None,
            given: BTreeMap::new(),
            is_long: false,
        };
        while let Some(word) = words.next() {
            match (word, word.split_once('=')) {
                ("long", _) => trial.is_long = true,
                ("--sim", _) => {
                    let shape = words.next().expect("--sim names a shape");
                    trial.shape = Some(root.join(shape));
                }
                (_, Some((name, value))) => {
                    trial.given.insert(name.to_owned(), value.to_owned());
                }
                _ => panic!("`{word}` is no part of a trial"),
            }
        }
        trial
    };
    read_lines(root, "trials.txt").into_iter().map(read).collect()
}

/// The guards, waits and undos of a file, in order; the second with the same words is numbered.
pub fn find_mutants(text: &str) -> Vec<Mutant> {
    let mut problems = Problems::new();
    let script = parse_script(text, 0, &mut problems);
    let mut spans = Vec::new();
    collect(&script.statements, &mut spans);
    let mut numbers: BTreeMap<&str, usize> = BTreeMap::new();
    let mutants = spans.into_iter().map(|(span, is_alone)| {
        let start = span.start as usize;
        let words = text[start..span.end as usize].lines().next().unwrap_or_default();
        let number = numbers.entry(words).or_default();
        *number += 1;
        Mutant {
            span,
            is_alone,
            line: text[..start].matches('\n').count() + 1,
            words: match number {
                1 => words.trim().to_owned(),
                number => format!("{} ({number})", words.trim()),
            },
        }
    });
    mutants.collect()
}

fn collect(block: &Block, spans: &mut Vec<(Span, bool)>) {
    for statement in block {
        if matches!(
            statement.node,
            Statement::Require { .. }
                | Statement::Wait { .. }
                | Statement::Check { .. }
                | Statement::Undo { .. }
        ) {
            spans.push((statement.span, block.len() == 1));
        }
        for body in bodies(&statement.node) {
            collect(body, spans);
        }
    }
}

fn bodies(statement: &Statement) -> Vec<&Block> {
    match statement {
        Statement::Undo { body, .. } | Statement::Finally(body) => vec![body],
        Statement::Declaration(declaration) => match &**declaration {
            Declaration::Guard(guard) => vec![&guard.body],
            Declaration::Verb(verb) => vec![&verb.body],
            Declaration::Service(service) => {
                let hooks = service.clauses.iter().filter_map(|clause| match &clause.node {
                    ServiceClause::BeforeStop(body)
                    | ServiceClause::AfterStop(body)
                    | ServiceClause::AfterStart(body) => Some(body),
                    _ => None,
                });
                hooks.collect()
            }
            _ => Vec::new(),
        },
        other => other.bodies(),
    }
}

/// The text without a statement, with every line at its number.
pub fn leave_out(text: &str, mutant: &Mutant) -> String {
    let (start, end) = (mutant.span.start as usize, mutant.span.end as usize);
    let (left_out, before) = (&text[start..end], &text[..start]);
    let is_in_a_guard = left_out.starts_with("check");
    let instead = match (mutant.is_alone, is_in_a_guard) {
        (false, _) => "",
        (true, true) => "check 0 is 0",
        (true, false) => "note \"-\"",
    };
    let lines = "\n".repeat(left_out.matches('\n').count());
    format!("{before}{instead}{lines}{}", &text[end..])
}
