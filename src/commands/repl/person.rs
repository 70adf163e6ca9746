use std::cell::Cell;
use std::rc::Rc;

use async_trait::async_trait;
use futures_util::future::{Either, select};

use super::editor::Read;
use super::keyboard::Keyboard;
use super::session::Shells;
use super::speech::{say, write_out};
use crate::inventory::NodeName;
use crate::messages;
use crate::report::neutralise_text;
use crate::transport::{
    Answer, CHOICES_EXPLAINED, Decision, Failure, Person, Question, QuestionKind, Reaction, Terminal,
    describe_failed_step, read_answer, write_question,
};

/// How often an answer that is none is asked for again.
const ATTEMPTS: usize = 3;

/// Shown after a manual step that does nothing in a simulation.
const UNCHANGED: &str = "this manual step had no effect on the simulated cluster; to simulate its effect, add `rehearsed as \"simulate power-on\"` (or another command) after the step's text";

/// The person at the prompt.
#[derive(Clone)]
pub(super) struct PromptPerson {
    pub keyboard: Rc<Keyboard>,
    pub terminal: Terminal,
    pub cluster: String,
    pub shells: Shells,
    /// What was decided last about a step that failed.
    pub decided: Rc<Cell<Option<Decision>>>,
    /// Whether something was skipped since it was last looked at.
    pub has_skipped: Rc<Cell<bool>>,
}

impl PromptPerson {
    /// Puts a question whose last line waits for the answer.
    async fn put(&self, question: &str) -> Read {
        let question = neutralise_text(question);
        let (above, prompt) = match question.rsplit_once('\n') {
            Some((above, prompt)) => (Some(above), prompt),
            None => (None, question.as_str()),
        };
        if let Some(above) = above {
            say!("{above}");
        }
        let answer = std::pin::pin!(self.keyboard.answer(prompt.to_owned()));
        let gone = std::pin::pin!(self.terminal.gone());
        match select(answer, gone).await {
            // Whoever presses Ctrl-D is there, and gives no answer.
            Either::Left((Read::End, _)) => Read::Interrupted,
            Either::Left((read, _)) => read,
            Either::Right(_) => Read::End,
        }
    }

    /// Opens a shell on a node, until it is left.
    pub async fn open_shell(&self, node: &NodeName) {
        match self.shells.open(node).await {
            Some(Ok(())) => {}
            Some(Err(error)) => say!("cannot open a shell on {node}: {error}"),
            None => {
                let said = self.shells.carry_out(node, "true").await;
                if !said.is_empty() {
                    write_out(&neutralise_text(&said));
                    return;
                }
                say!("opening a SIMULATED shell on {node}; type `exit` to return");
                loop {
                    match self.keyboard.answer(format!("{node}$ ")).await {
                        Read::Line(line) if line.trim() == "exit" => break,
                        Read::Line(line) if line.trim().is_empty() => {}
                        Read::Line(line) => {
                            write_out(&neutralise_text(&self.shells.carry_out(node, &line).await));
                        }
                        Read::Interrupted => {}
                        Read::End => break,
                    }
                }
            }
        }
    }
}

#[async_trait(?Send)]
impl Person for PromptPerson {
    async fn ask(&self, question: &Question) -> Answer {
        let _turn = self.terminal.take().await;
        for _ in 0..ATTEMPTS {
            match self.put(&write_question(question, &self.cluster, false)).await {
                Read::Line(line) => {
                    let Some(answer) = read_answer(question.kind, &self.cluster, &line) else {
                        say!("{}", messages::not_an_answer());
                        continue;
                    };
                    let is_done = question.kind == QuestionKind::Manual && answer == Answer::Yes;
                    if is_done
                        && question.rehearsed_as.is_none()
                        && matches!(self.shells, Shells::Simulated(_))
                    {
                        say!("{UNCHANGED}");
                    }
                    return answer;
                }
                Read::Interrupted => break,
                Read::End => return Answer::Nobody,
            }
        }
        // Somebody is there, and did not say yes.
        say!("treating that as `no`");
        Answer::No
    }

    async fn decide(&self, failure: &Failure) -> Option<Decision> {
        let _turn = self.terminal.take().await;
        let choices = match failure.node {
            Some(_) => "what now? [retry / skip this node / shell / undo / stop] ",
            None => "what now? [retry / skip / undo / stop] ",
        };
        let mut question = format!("{}\n{choices}", describe_failed_step(failure));
        let decision = loop {
            let read = self.put(&question).await;
            question = choices.to_owned();
            let line = match read {
                Read::Line(line) => line,
                Read::Interrupted => break Decision::Stop,
                Read::End => return None,
            };
            match Reaction::read(&line, failure) {
                Reaction::Decided(decision) => break decision,
                Reaction::Shell(node) => self.open_shell(node).await,
                Reaction::Other => say!("{CHOICES_EXPLAINED}"),
            }
        };
        if decision == Decision::Skip {
            self.has_skipped.set(true);
        }
        self.decided.set(Some(decision));
        Some(decision)
    }
}
