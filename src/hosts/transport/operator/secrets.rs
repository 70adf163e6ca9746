use std::cell::RefCell;
use std::collections::{BTreeMap, HashSet};
use std::io::IsTerminal;
use std::sync::{Mutex, PoisonError};

use async_trait::async_trait;

use super::terminal::Typed;
use crate::transport::{Secrets, Terminal};
use crate::value::Secret;

/// What the person has typed in this process, by its prompt. One command can connect several times.
static TYPED: Mutex<BTreeMap<String, Secret>> = Mutex::new(BTreeMap::new());

/// Asks at the terminal, or answers a prompt with what was typed before. If the same prompt comes again, that was wrong, and the person is asked.
pub struct RememberedSecrets {
    terminal: Terminal,
    answered: RefCell<HashSet<String>>,
}

impl RememberedSecrets {
    pub fn new(terminal: Terminal) -> RememberedSecrets {
        RememberedSecrets {
            terminal,
            answered: RefCell::default(),
        }
    }

    async fn read(&self, prompt: &str) -> Option<Secret> {
        let _turn = self.terminal.take().await;
        // Only about a new host key does `ssh` write several lines. It would repeat its question after any other word.
        if prompt.contains('\n') {
            eprint!("{prompt}");
            let is_yes = matches!(self.terminal.read_line().await, Typed::Line(it) if it.trim() == "yes");
            return is_yes.then(|| Secret::new("yes"));
        }
        let prompt = prompt.to_owned();
        let typed = tokio::task::spawn_blocking(move || rpassword::prompt_password(prompt)).await;
        typed.ok()?.ok().map(Secret::new)
    }
}

#[async_trait(?Send)]
impl Secrets for RememberedSecrets {
    async fn ask(&self, prompt: &str) -> Option<Secret> {
        let typed = || TYPED.lock().unwrap_or_else(PoisonError::into_inner);
        let is_first = self.answered.borrow_mut().insert(prompt.to_owned());
        let earlier = typed().remove(prompt).filter(|_| is_first);
        let secret = match earlier {
            Some(secret) => secret,
            None if self.is_attended() => self.read(prompt).await?,
            None => return None,
        };
        typed().insert(prompt.to_owned(), secret.clone());
        Some(secret)
    }

    fn is_attended(&self) -> bool {
        std::io::stdin().is_terminal()
    }
}

/// Nobody: what needs a password fails and says so.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NoSecrets;

#[async_trait(?Send)]
impl Secrets for NoSecrets {
    async fn ask(&self, _prompt: &str) -> Option<Secret> {
        None
    }
}
