//! Passes the questions of `ssh` on to the operator, each only once: a passphrase, a PIN, or whether a new host key is right.
//!
//! quorate is its own `SSH_ASKPASS`. Called so, it hands the question to the process that has started `ssh`.

use std::collections::HashMap;
use std::io::{self, Write};
use std::os::unix::net::UnixStream;
use std::rc::Rc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::{Mutex, MutexGuard};

use crate::transport::Secrets;
use crate::value::Secret;

/// The variable that tells quorate that `ssh` has called it, and where to send the question.
pub(super) const SOCKET_VARIABLE: &str = "QUORATE_ASKPASS";

/// If `ssh` has started this process with a question, prints the answer. Returns whether there was one.
pub fn relay_question() -> Option<bool> {
    let socket = std::env::var_os(SOCKET_VARIABLE)?;
    // With this, `ssh` only asks for a touch of the token, and expects no answer.
    if std::env::var_os("SSH_ASKPASS_PROMPT").is_some_and(|it| it == "none") {
        return Some(true);
    }
    let relay = || {
        let mut stream = UnixStream::connect(socket)?;
        let question = std::env::args_os().nth(1).unwrap_or_default();
        write!(
            stream,
            "{} {}",
            std::os::unix::process::parent_id(),
            question.display()
        )?;
        stream.shutdown(std::net::Shutdown::Write)?;
        io::copy(&mut stream, &mut io::stdout())
    };
    Some(relay().is_ok_and(|length| length > 0))
}

/// By question; `None` if the operator has declined.
type Answers = HashMap<String, Option<Secret>>;

pub(super) struct Questions {
    person: Rc<dyn Secrets>,
    settled: Mutex<Answers>,
}

impl Questions {
    pub fn new(person: Rc<dyn Secrets>) -> Questions {
        let settled = Mutex::default();
        Questions { person, settled }
    }

    pub fn is_attended(&self) -> bool {
        self.person.is_attended()
    }

    /// Begins the login to one host. Without `may_ask`, it gets only the answers that are known.
    pub fn begin(&self, may_ask: bool) -> Dialogue<'_> {
        Dialogue {
            questions: self,
            may_ask,
            turn: None,
            typed: HashMap::new(),
            has_waited: false,
        }
    }
}

/// The questions of one login. Others wait until it has proved what was typed: a wrong PIN on each host would lock the card.
pub(super) struct Dialogue<'q> {
    questions: &'q Questions,
    may_ask: bool,
    turn: Option<MutexGuard<'q, Answers>>,
    /// Each new answer, with the process that got it last. If that one asks again, the answer was wrong.
    typed: HashMap<String, (String, Secret)>,
    /// Whether `ssh` has waited for the operator, which may have cost it a time limit.
    pub has_waited: bool,
}

impl Dialogue<'_> {
    pub async fn serve(&mut self, mut stream: tokio::net::UnixStream) -> io::Result<()> {
        let mut request = String::new();
        stream.read_to_string(&mut request).await?;
        let (process, question) = request.split_once(' ').unwrap_or_default();
        match self.answer(process, question).await {
            Some(answer) => {
                stream
                    .write_all(format!("{}\n", answer.reveal()).as_bytes())
                    .await
            }
            None => Ok(()),
        }
    }

    async fn answer(&mut self, process: &str, question: &str) -> Option<Secret> {
        let mut settled = match self
            .turn
            .take()
            .or_else(|| self.questions.settled.try_lock().ok())
        {
            Some(settled) => settled,
            None => {
                self.has_waited = true;
                self.questions.settled.lock().await
            }
        };
        let answer = match (settled.get(question), self.typed.remove(question)) {
            (Some(known), _) => known.clone(),
            (None, Some((last, typed))) if last != process => Some(typed),
            (None, _) if !self.may_ask => None,
            (None, _) => {
                self.has_waited = true;
                let typed = self.questions.person.ask(question).await;
                let typed = typed.filter(|it| !it.reveal().is_empty());
                if typed.is_none() {
                    settled.insert(question.to_owned(), None);
                }
                typed
            }
        };
        if let Some(typed) = answer.clone().filter(|_| !settled.contains_key(question)) {
            self.typed
                .insert(question.to_owned(), (process.to_owned(), typed));
        }
        self.turn = (!self.typed.is_empty()).then_some(settled);
        answer
    }

    /// The login has succeeded, so its answers serve the other hosts.
    pub fn settle(self) {
        if let Some(mut settled) = self.turn {
            settled.extend(
                self.typed
                    .into_iter()
                    .map(|(question, (_, typed))| (question, Some(typed))),
            );
        }
    }
}
