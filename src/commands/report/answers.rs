//! What many nodes answered to one command: equal answers are shown once.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};
use std::io::{self, BufRead, BufReader, Read, Write};
use std::time::Duration;

use super::screen::neutralise_text;
use crate::inventory::{NodeName, NodeSet};
use crate::journal::{Event, EventKind, Recorder, StepResult};

/// What came of the command on one node.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Answer {
    /// Why there is none.
    failure: Option<String>,
    status: i32,
    output: String,
    errors: String,
}

/// Collects what nodes answer to one command.
pub struct NodeAnswers<F> {
    answers: BTreeMap<NodeName, Answer>,
    /// Hears how many nodes have answered.
    on_answer: F,
}

impl<F: FnMut(usize)> NodeAnswers<F> {
    /// Nobody has answered yet.
    pub fn new(on_answer: F) -> NodeAnswers<F> {
        NodeAnswers {
            answers: BTreeMap::new(),
            on_answer,
        }
    }

    /// The output of each node that has answered.
    pub fn outputs(&self) -> impl Iterator<Item = (&NodeName, &str)> {
        let answered = self.answers.iter().filter(|(_, answer)| answer.failure.is_none());
        answered.map(|(node, answer)| (node, answer.output.as_str()))
    }

    /// What a single node has to say besides its output: its errors, and how it failed.
    pub(crate) fn write_errors(&self) -> String {
        let mut text = String::new();
        for (node, answer) in &self.answers {
            text.push_str(&answer.errors);
            if !text.is_empty() && !text.ends_with('\n') {
                text.push('\n');
            }
            match (&answer.failure, answer.status) {
                (Some(why), _) => text.push_str(&format!("{node}  {why}\n")),
                (None, 0) => {}
                (None, status) => text.push_str(&format!("{node}  status {status}\n")),
            }
        }
        neutralise_text(&text)
    }

    /// The same, with the output from the file of each node that has one, at any length and in any encoding.
    pub(crate) fn write_whole(
        &self,
        out: &mut dyn Write,
        open: impl Fn(&NodeName) -> Option<Box<dyn Read>>,
    ) -> io::Result<()> {
        let file_of = |node: &NodeName| open(node).filter(|_| !self.answers[node].output.is_empty());
        let mut groups: BTreeMap<_, (&Answer, NodeSet)> = BTreeMap::new();
        for (node, answer) in &self.answers {
            let digest = file_of(node).map(hash_file).transpose()?;
            let group = groups.entry((answer, digest));
            group
                .or_insert((answer, NodeSet::default()))
                .1
                .insert(node.clone());
        }
        let mut groups: Vec<(&Answer, NodeSet)> = groups.into_values().collect();
        groups.sort_by_key(|(answer, nodes)| {
            let is_failed = answer.failure.is_some() || answer.status != 0;
            (
                is_failed,
                std::cmp::Reverse(nodes.len()),
                nodes.iter().next().cloned(),
            )
        });
        for (answer, nodes) in groups {
            write_heading(out, answer, &nodes)?;
            match nodes.iter().next().and_then(&file_of) {
                Some(file) => write_indented(out, BufReader::new(file))?,
                None => write_indented(out, answer.output.as_bytes())?,
            }
            write_indented(out, answer.errors.as_bytes())?;
        }
        out.flush()
    }
}

fn hash_file(file: impl Read) -> io::Result<u64> {
    let (mut file, mut hash) = (BufReader::new(file), DefaultHasher::new());
    while let piece @ [_, ..] = file.fill_buf()? {
        hash.write(piece);
        let length = piece.len();
        file.consume(length);
    }
    Ok(hash.finish())
}

fn write_heading(out: &mut dyn Write, answer: &Answer, nodes: &NodeSet) -> io::Result<()> {
    write!(out, "{nodes}")?;
    if nodes.len() > 1 {
        write!(out, "  {} nodes", nodes.len())?;
    }
    if let Some(why) = &answer.failure {
        return writeln!(out, "  {}", neutralise_text(why));
    }
    if answer.status != 0 {
        write!(out, "  status {}", answer.status)?;
    }
    if answer.output.is_empty() && answer.errors.is_empty() {
        write!(out, "  (no output)")?;
    }
    writeln!(out)
}

fn write_indented(out: &mut dyn Write, text: impl BufRead) -> io::Result<()> {
    for line in text.split(b'\n') {
        let line = line?;
        out.write_all(b"  ")?;
        for chunk in line.strip_suffix(b"\r").unwrap_or(&line).utf8_chunks() {
            out.write_all(neutralise_text(chunk.valid()).as_bytes())?;
            out.write_all(chunk.invalid())?;
        }
        out.write_all(b"\n")?;
    }
    Ok(())
}

/// Shows what commands write to standard error, for a run whose output goes elsewhere.
pub(crate) struct ErrorsOnly<R>(pub R);

impl<R: Recorder> Recorder for ErrorsOnly<R> {
    fn pass(&mut self, at: Duration) {
        self.0.pass(at);
    }

    fn record(&mut self, event: &Event) {
        let mut event = event.clone();
        if let EventKind::StepEnded { output, errors, .. } = &mut event.what {
            *output = std::mem::take(errors);
        }
        self.0.record(&event);
    }
}

impl<F: FnMut(usize)> Recorder for NodeAnswers<F> {
    fn record(&mut self, event: &Event) {
        let EventKind::StepEnded {
            place,
            result,
            status,
            output,
            errors,
            ..
        } = &event.what
        else {
            return;
        };
        let Some(node) = &place.node else {
            return;
        };
        let failure = match (result, status) {
            (StepResult::RunFailure(failure), None) => Some(failure.message.clone()),
            _ => None,
        };
        // What the command has done to its host is known only after its answer.
        if let Some(answer) = self.answers.get_mut(node).filter(|_| failure.is_some()) {
            answer.failure = failure;
            return;
        }
        let answer = Answer {
            failure,
            status: status.unwrap_or(0),
            output: output.clone(),
            errors: errors.clone(),
        };
        self.answers.insert(node.clone(), answer);
        (self.on_answer)(self.answers.len());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::StepPlace;

    fn collect(answers: &[(&str, Option<i32>, &str)]) -> NodeAnswers<impl FnMut(usize)> {
        let mut collected = NodeAnswers::new(|_| ());
        for (node, status, output) in answers {
            collected.record(&Event {
                at: Duration::ZERO,
                what: EventKind::StepEnded {
                    place: StepPlace::of_node(NodeName::from(*node)),
                    what: String::new(),
                    result: StepResult::Done,
                    status: *status,
                    output: (*output).to_owned(),
                    errors: String::new(),
                    took: Duration::ZERO,
                },
            });
        }
        collected
    }

    #[test]
    fn equal_answers_are_shown_once_and_failures_last() {
        let collected = collect(&[
            ("n1", Some(1), "no\n"),
            ("n2", Some(0), "up\n\u{1b}[31m"),
            ("n3", Some(0), "down\n"),
            ("n10", Some(0), "down\n"),
            ("n4", Some(0), ""),
        ]);
        let mut text = Vec::new();
        collected
            .write_whole(&mut text, |_| None)
            .expect("memory takes it");
        assert_eq!(
            String::from_utf8_lossy(&text),
            "n[3,10]  2 nodes\n  down\nn2\n  up\n  \u{241b}[31m\nn4  (no output)\nn1  status 1\n  no\n"
        );
    }
}
