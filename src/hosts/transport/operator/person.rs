use std::collections::BTreeMap;
use std::io::{IsTerminal, Write};
use std::process::Stdio;
use std::rc::Rc;

use async_trait::async_trait;
use serde_json::json;

use super::terminal::Typed;
use crate::inventory::NodeName;
use crate::messages;
use crate::transport::{Answer, Decision, Failure, Notifier, Person, Question, QuestionKind, Terminal};

/// How often an answer that is none is asked for again.
const ATTEMPTS: usize = 3;

/// Answers given before the run: `--answer NAME=yes` and `--yes`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Answers {
    /// Whether `--yes` was given: it answers `confirm`, and on a simulated cluster everything.
    pub yes: bool,
    /// The answers by the names of their questions.
    pub named: BTreeMap<String, bool>,
    /// Whether the cluster is simulated.
    pub simulated: bool,
    /// `QUORATE_ASK`: the program that gets all other questions.
    pub program: Option<String>,
}

#[async_trait(?Send)]
impl Person for Answers {
    async fn ask(&self, question: &Question) -> Answer {
        match self.named.get(&question.name) {
            Some(true) => Answer::Yes,
            Some(false) => Answer::No,
            None if self.yes && (self.simulated || question.kind == QuestionKind::Confirm) => Answer::Yes,
            None => match &self.program {
                Some(program) => ask_program(program, question).await,
                None => Answer::Nobody,
            },
        }
    }

    fn option_for(&self, question: &Question) -> Option<&'static str> {
        match self.named.contains_key(&question.name) {
            true => Some("--answer"),
            false if self.yes && (self.simulated || question.kind == QuestionKind::Confirm) => Some("--yes"),
            false => self.program.as_ref().map(|_| "QUORATE_ASK"),
        }
    }
}

/// Calls `PROGRAM KIND NAME NODE TEXT`. Only a clear answer from a program that succeeds lets the run continue.
async fn ask_program(program: &str, question: &Question) -> Answer {
    let kind = match question.kind {
        QuestionKind::Confirm => "confirm",
        QuestionKind::Manual => "manual",
        QuestionKind::Outage => "outage",
        QuestionKind::Irreversible => "irreversible",
        // A program that fails counts as a no, which would repeat or skip a step here.
        QuestionKind::Unsettled | QuestionKind::Repeat => return Answer::Nobody,
    };
    let node = question.node.as_ref().map_or("", NodeName::as_str);
    let mut command = tokio::process::Command::new(program);
    command.args([kind, &question.name, node, &question.text]);
    command
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .kill_on_drop(true);
    let output = async { command.spawn()?.wait_with_output().await }.await;
    let printed = output.ok().filter(|it| it.status.success()).map(|it| it.stdout);
    match printed.unwrap_or_default().trim_ascii() {
        b"yes" => Answer::Yes,
        b"no" => Answer::No,
        b"later" => Answer::Later,
        _ => {
            let why = format!("QUORATE_ASK: {program} failed, or printed none of yes, no and later");
            Terminal::new(None).tell(&why);
            Answer::No
        }
    }
}

/// Two persons: the second is asked when the first does not answer.
pub struct InTurn {
    first: Box<dyn Person>,
    second: Box<dyn Person>,
}

impl InTurn {
    /// Puts two persons behind one another.
    pub fn new(first: impl Person + 'static, second: impl Person + 'static) -> Self {
        InTurn {
            first: Box::new(first),
            second: Box::new(second),
        }
    }
}

#[async_trait(?Send)]
impl Person for InTurn {
    async fn ask(&self, question: &Question) -> Answer {
        match self.first.ask(question).await {
            Answer::Nobody => self.second.ask(question).await,
            answer => answer,
        }
    }

    fn option_for(&self, question: &Question) -> Option<&'static str> {
        let first = self.first.option_for(question);
        first.or_else(|| self.second.option_for(question))
    }

    async fn decide(&self, failure: &Failure) -> Option<Decision> {
        match self.first.decide(failure).await {
            None => self.second.decide(failure).await,
            decided => decided,
        }
    }
}

/// Hears what a person is asked, and that they are asked no more.
pub type QuestionListener = Rc<dyn Fn(Option<&str>)>;

/// A question that somebody else hears of, as long as it is open.
pub(super) struct OpenQuestion<'l>(Option<&'l QuestionListener>);

impl Drop for OpenQuestion<'_> {
    fn drop(&mut self) {
        if let Some(listener) = self.0 {
            listener(None);
        }
    }
}

/// The person at the terminal; nobody when standard input is none.
pub struct TerminalPerson {
    /// Where they sit.
    pub terminal: Terminal,
    /// The cluster's name, to be typed before an outage or an irreversible step.
    pub cluster: String,
    /// Sends word that the run waits for them.
    pub notifier: Option<Rc<Notifier>>,
    /// Hears what they are asked.
    pub listener: Option<QuestionListener>,
    /// Whether what they stop can be resumed later.
    pub resumes: bool,
}

impl TerminalPerson {
    /// Shows those who are not at the terminal that the run waits for an answer.
    pub(super) fn announce(&self, name: &str, text: &str, node: Option<&NodeName>) -> OpenQuestion<'_> {
        if let Some(notifier) = &self.notifier {
            let node = node.map(ToString::to_string);
            notifier.send("waiting", json!({"question": name, "text": text, "node": node}));
        }
        if let Some(listener) = &self.listener {
            let place = node.map_or_else(String::new, |node| format!("{node}: "));
            listener(Some(&format!("{place}{text}")));
        }
        OpenQuestion(self.listener.as_ref())
    }
}

#[async_trait(?Send)]
impl Person for TerminalPerson {
    async fn ask(&self, question: &Question) -> Answer {
        if !std::io::stdin().is_terminal() {
            return Answer::Nobody;
        }
        let _turn = self.terminal.take().await;
        let _open = self.announce(&question.name, &question.text, question.node.as_ref());
        // Somebody is there, and did not say yes.
        let (last, counts_as) = match question.kind {
            QuestionKind::Manual | QuestionKind::Unsettled | QuestionKind::Repeat => (Answer::Later, "later"),
            _ => (Answer::No, "no"),
        };
        for attempt in 1..=ATTEMPTS {
            let text = write_question(question, &self.cluster, self.resumes);
            let mut shown = std::io::stderr();
            // A question that cannot be shown is answered by nobody.
            if shown
                .write_all(text.as_bytes())
                .and_then(|()| shown.flush())
                .is_err()
            {
                return Answer::Nobody;
            }
            let line = match self.terminal.read_line().await {
                Typed::Line(line) => line,
                // Here a no would let the run go on.
                Typed::Interrupted
                    if matches!(question.kind, QuestionKind::Unsettled | QuestionKind::Repeat) =>
                {
                    return Answer::Nobody;
                }
                Typed::Interrupted => return Answer::No,
                Typed::End => return Answer::Nobody,
            };
            if let Some(answer) = read_answer(question.kind, &self.cluster, &line) {
                return answer;
            }
            let then = if attempt == ATTEMPTS {
                format!("this counts as `{counts_as}`")
            } else {
                "try again:".to_owned()
            };
            let _ = writeln!(shown, "{}; {then}", messages::not_an_answer());
        }
        last
    }
}

/// A question as it is put to a person; the last line waits for the answer.
///
/// `resumes`: whether what is stopped here can be resumed later.
pub fn write_question(question: &Question, cluster: &str, resumes: bool) -> String {
    let text = &question.text;
    let place = question
        .node
        .as_ref()
        .map_or_else(String::new, |node| format!("{node}: "));
    let type_cluster = || format!("type the cluster name (`{cluster}`) to continue, or `no` to stop: ");
    match question.kind {
        QuestionKind::Confirm => format!("{place}{text} [yes/no] "),
        QuestionKind::Manual if !resumes => {
            format!("{place}{text}\ntype `done` when finished, or `no` to give up: ")
        }
        QuestionKind::Manual => {
            format!(
                "{place}{text}\ntype `done` when finished, `no` to give up, or `later` to stop here and resume later: "
            )
        }
        QuestionKind::Unsettled => format!(
            "{place}{text}\ntype `done` if the step completed, `not` if it did not (it will run now), or `later` to stop: "
        ),
        QuestionKind::Repeat => format!("{place}{text}\ntype `skip` to go on without it, or `repeat`: "),
        QuestionKind::Outage => format!("{place}outage: {text}\n{}", type_cluster()),
        QuestionKind::Irreversible => format!(
            "{place}{text}\n{}; {}",
            "the next steps cannot be undone",
            type_cluster()
        ),
    }
}

/// What a typed line means; `None` when it is no answer to such a question.
pub fn read_answer(kind: QuestionKind, cluster: &str, line: &str) -> Option<Answer> {
    let typed = line.trim();
    match (kind, typed.to_lowercase().as_str()) {
        (QuestionKind::Unsettled, "not") => Some(Answer::No),
        (QuestionKind::Repeat, "skip") => Some(Answer::No),
        (QuestionKind::Repeat, "repeat") => Some(Answer::Yes),
        // To these questions it would be no answer.
        (QuestionKind::Unsettled | QuestionKind::Repeat, "no" | "n") => None,
        (_, "no" | "n") => Some(Answer::No),
        (QuestionKind::Manual | QuestionKind::Unsettled, "done") => Some(Answer::Yes),
        (QuestionKind::Manual | QuestionKind::Unsettled, "later") => Some(Answer::Later),
        (QuestionKind::Confirm, "yes" | "y") => Some(Answer::Yes),
        (QuestionKind::Outage | QuestionKind::Irreversible, _) if typed == cluster => Some(Answer::Yes),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{Answers, InTurn, read_answer};
    use crate::simulator::SimulatedCluster;
    use crate::transport::{Answer, Person, Question, QuestionKind, StepPath};
    use std::collections::BTreeMap;

    fn ask(person: &dyn Person, kind: QuestionKind, name: &str) -> Answer {
        let question = Question {
            kind,
            name: name.to_owned(),
            text: String::new(),
            node: None,
            rehearsed_as: None,
            path: StepPath::default(),
        };
        SimulatedCluster::from_default().block_on(person.ask(&question))
    }

    #[test]
    fn yes_answers_no_more_than_it_may() {
        use QuestionKind::{Confirm, Irreversible, Manual, Outage};
        let named = BTreeMap::from([("drop-cs".to_owned(), true), ("outage-1".to_owned(), false)]);
        let cases = [
            ("a confirm", true, false, Confirm, "confirm-1", Answer::Yes),
            (
                "no confirm without it",
                false,
                false,
                Confirm,
                "confirm-1",
                Answer::Nobody,
            ),
            (
                "no outage on a real cluster",
                true,
                false,
                Outage,
                "outage-2",
                Answer::Nobody,
            ),
            (
                "no manual step on a real cluster",
                true,
                false,
                Manual,
                "manual-1",
                Answer::Nobody,
            ),
            (
                "everything on a simulated one",
                true,
                true,
                Outage,
                "outage-2",
                Answer::Yes,
            ),
            (
                "a named answer answers by itself",
                false,
                false,
                Irreversible,
                "drop-cs",
                Answer::Yes,
            ),
            ("a named answer wins", true, true, Outage, "outage-1", Answer::No),
        ];
        for (what, yes, simulated, kind, name, expected) in cases {
            let answers = Answers {
                yes,
                simulated,
                named: named.clone(),
                program: None,
            };
            assert_eq!(ask(&answers, kind, name), expected, "{what}");
        }
    }

    #[test]
    fn the_second_is_asked_when_the_first_is_silent() {
        let person = InTurn::new(
            Answers::default(),
            Answers {
                yes: true,
                ..Answers::default()
            },
        );
        assert_eq!(ask(&person, QuestionKind::Confirm, "confirm-1"), Answer::Yes);
    }

    #[test]
    fn a_typed_line_answers_only_its_kind() {
        use QuestionKind::{Confirm, Irreversible, Manual, Outage, Repeat, Unsettled};
        let cases = [
            (Repeat, "skip", Some(Answer::No)),
            (Repeat, "repeat", Some(Answer::Yes)),
            (Repeat, "yes", None),
            (Repeat, "no", None),
            (Unsettled, "no", None),
            (Unsettled, "not", Some(Answer::No)),
            (Unsettled, "done", Some(Answer::Yes)),
            (Unsettled, "yes", None),
            (Confirm, "yes\n", Some(Answer::Yes)),
            (Confirm, "done", None),
            (Confirm, " Yes ", Some(Answer::Yes)),
            (Manual, "Done", Some(Answer::Yes)),
            (Manual, " done ", Some(Answer::Yes)),
            (Manual, "yes", None),
            (Manual, "later", Some(Answer::Later)),
            (Outage, "yes", None),
            (Outage, "pcs1", Some(Answer::Yes)),
            (Irreversible, "pcs2", None),
            (Irreversible, "no", Some(Answer::No)),
        ];
        for (kind, line, expected) in cases {
            assert_eq!(read_answer(kind, "pcs1", line), expected, "{kind:?} {line:?}");
        }
    }
}
