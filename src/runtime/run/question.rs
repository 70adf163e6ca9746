use super::execution_context::{ExecutionContext, Interrupt, StepOutcome};
use super::executor::Executor;
use crate::journal::{EventKind, NOBODY, RunFailureKind};
use crate::syntax::Written;
use crate::transport::{Answer, Question, QuestionKind};
use crate::value::Value;

impl Executor<'_> {
    /// Asks the person; anything but yes halts.
    pub(super) async fn question(
        &self,
        context: &ExecutionContext,
        question: Question,
    ) -> Result<(), Interrupt> {
        let place = context.place();
        let question = Question {
            text: self.masked(question.text),
            ..question
        };
        if self.is_dry_run() {
            let what = format!("{}: {}", question.name, question.text);
            if question.kind == QuestionKind::Manual {
                self.state.borrow_mut().held_back = true;
            }
            self.record(EventKind::HeldBack {
                place,
                what,
                command: None,
            });
            return Ok(());
        }
        let answer = self.put_question(context, &question).await;
        // Further lines list details, such as processes, which would break the sentence around the quotation.
        let first_line = question.text.lines().next().unwrap_or_default();
        let headline = first_line.strip_suffix(':').unwrap_or(first_line);
        let interrupt = |kind, message: String| Err(context.fail(kind, message));
        match answer {
            Answer::Yes => Ok(()),
            Answer::No => interrupt(
                RunFailureKind::Declined,
                format!("you answered no to \"{headline}\""),
            ),
            Answer::Later => {
                let help = "the remaining steps were not run, including any undo and finally steps";
                interrupt(RunFailureKind::Paused, format!("paused: {}", question.text))
                    .map_err(|interrupt| interrupt.with_help(help))
            }
            Answer::CouldNot(why) => interrupt(
                RunFailureKind::Failed,
                format!("the manual step could not be done: {}: {why}", question.text),
            ),
            Answer::Nobody => {
                let help = match question.kind {
                    QuestionKind::Confirm => {
                        format!("pass --answer {}=yes or --yes", question.name)
                    }
                    _ => format!("run it at a terminal, or pass --answer {}=yes", question.name),
                };
                let message = format!("there is no terminal on which to ask \"{headline}\"");
                interrupt(RunFailureKind::Declined, message).map_err(|interrupt| interrupt.with_help(help))
            }
        }
    }

    /// Asks the person, and records the answer.
    pub(super) async fn put_question(&self, context: &ExecutionContext, question: &Question) -> Answer {
        let answer = self.io.person.ask(question).await;
        // A person may have started or stopped anything meanwhile.
        self.state.borrow_mut().epoch += 1;
        self.end_reading(context);
        let said = match &answer {
            Answer::Yes => "yes",
            Answer::No => "no",
            Answer::Later => "later",
            Answer::CouldNot(_) => "it could not be done",
            Answer::Nobody => NOBODY,
        };
        let counts_as = match (&answer, question.kind) {
            (Answer::Yes, QuestionKind::Manual) => Some("done"),
            (Answer::Yes | Answer::No, _) => Some(said),
            _ => None,
        };
        let option = self.io.person.option_for(question);
        let given = option
            .zip(counts_as)
            .map(|(option, word)| format!("answered `{word}` (from {option})"));
        self.record(EventKind::Answered {
            place: context.place(),
            name: question.name.clone(),
            text: question.text.clone(),
            answer: said.to_owned(),
            given,
        });
        answer
    }

    pub(super) async fn confirm(
        &self,
        context: &ExecutionContext,
        name: &str,
        text: &Written,
        before_irreversible: bool,
    ) -> StepOutcome {
        let leaves_commands = name == super::COMMANDS_STAY && self.left_hosts().is_rollback();
        let kind = if before_irreversible || leaves_commands {
            QuestionKind::Irreversible
        } else {
            QuestionKind::Confirm
        };
        let text = self.shown(context, text).await?;
        let node = context.node().cloned();
        self.question(
            context,
            Question {
                kind,
                name: name.to_owned(),
                text,
                node,
                rehearsed_as: None,
                path: context.path.clone(),
            },
        )
        .await?;
        Ok(Value::text(""))
    }

    pub(super) async fn manual(
        &self,
        context: &ExecutionContext,
        name: &str,
        text: &Written,
        rehearsed_as: Option<&Written>,
    ) -> StepOutcome {
        super::change::log::note_acting(self, context);
        let text = self.shown(context, text).await?;
        let rehearsed_as = match rehearsed_as {
            Some(written) => Some(
                self.measured(context, |evaluator, frame| evaluator.command(frame, written))
                    .await?,
            ),
            None => None,
        };
        self.reconciler()
            .compare_before_change(context, name, None)
            .await?;
        self.opening_guards().pass_change(context);
        self.state.borrow_mut().is_after_manual = true;
        self.watch().records().allow_silence();
        if let Some(node) = context.node() {
            self.reconciler().stop_relying(None, node);
        }
        let (name, node) = (name.to_owned(), context.node().cloned());
        self.question(
            context,
            Question {
                kind: QuestionKind::Manual,
                name,
                text,
                node,
                rehearsed_as,
                path: context.path.clone(),
            },
        )
        .await?;
        Ok(Value::text(""))
    }
}
