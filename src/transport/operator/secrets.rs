use std::io::IsTerminal;

use async_trait::async_trait;

use crate::transport::standard_input::is_piped;
use crate::transport::{Secrets, Terminal};
use crate::value::Secret;

/// The person at the terminal, who types without being seen; nobody when there is no terminal.
pub struct TerminalSecrets {
    /// Where they sit.
    pub terminal: Terminal,
}

#[async_trait(?Send)]
impl Secrets for TerminalSecrets {
    async fn ask(&self, prompt: &str) -> Option<Secret> {
        // As with ssh, the terminal is asked also while the input is a pipe.
        let has_terminal = std::io::stdin().is_terminal() || (is_piped() && std::io::stderr().is_terminal());
        if !has_terminal {
            return None;
        }
        let _turn = self.terminal.take().await;
        let prompt = prompt.to_owned();
        let typed = tokio::task::spawn_blocking(move || rpassword::prompt_password(prompt)).await;
        typed.ok()?.ok().map(Secret::new)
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
