//! Why there is no connection, and why a command has no outcome.

use std::time::Duration;

use super::host_key::describe_loss;
use crate::value::write_duration;

/// Why there is no connection to a host.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Failure {
    /// What is wrong.
    Unreachable(String),
    /// `ssh` can do what this process cannot: it goes on "because …".
    LeftToClient(String),
    /// The server has turned the connection away before its greeting, as it does beyond `MaxStartups`.
    Busy(String),
}

/// The pause before a busy server is asked again, at first and at most.
const PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));

/// Repeats an attempt to connect while the server is busy, up to the limit.
pub(super) async fn while_busy<T>(
    limit: Duration,
    mut attempt: impl AsyncFnMut() -> Result<T, Failure>,
) -> Result<T, Failure> {
    let (mut pause, mut waited) = (PAUSES.0, Duration::ZERO);
    loop {
        match attempt().await {
            Err(Failure::Busy(why)) if waited >= limit => {
                let limit = write_duration(limit);
                return Err(Failure::Unreachable(format!(
                    "no connection within {limit}: {why}"
                )));
            }
            Err(Failure::Busy(_)) => tokio::time::sleep(pause).await,
            made => return made,
        }
        waited += pause;
        pause = (pause * 2).min(PAUSES.1);
    }
}

impl From<russh::Error> for Failure {
    fn from(error: russh::Error) -> Self {
        Failure::Unreachable(describe_loss(&error))
    }
}

/// Why a command has no outcome.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Lost {
    /// The connection was found dead before the command was sent: another one may do.
    Stale(String),
    /// It did not run.
    NotRun(String),
    /// It may have run.
    Unknown(String),
    /// It took longer than it may.
    Late,
}

impl Lost {
    /// A connection that has not answered before anything was done on it.
    pub fn silent_for(limit: Duration) -> Lost {
        Lost::Stale(format!("no answer from the host for {}", write_duration(limit)))
    }
}
