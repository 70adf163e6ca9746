//! Whether a host is the one it should be.

use std::sync::{Arc, Mutex, PoisonError};

use russh::client::{DisconnectReason, Handler};
use russh::keys::PublicKeyOrCertificate;
use russh::keys::ssh_key::{HashAlg, PublicKey};

use super::known_hosts::KnownHost;

/// What is learnt of a connection while it is made and kept.
#[derive(Debug, Default)]
pub(super) struct Learnt {
    pub has_other_key: bool,
    /// What the host said, or what went wrong, when the connection ended.
    pub ended: Option<String>,
}

/// Looks at what the host shows.
pub(super) struct Watcher {
    pub known: KnownHost,
    pub learnt: Arc<Mutex<Learnt>>,
}

impl Watcher {
    fn learn(&self, change: impl FnOnce(&mut Learnt)) {
        change(&mut self.learnt.lock().unwrap_or_else(PoisonError::into_inner));
    }
}

impl Handler for Watcher {
    type Error = russh::Error;

    async fn check_server_key(&mut self, shown: &PublicKeyOrCertificate) -> Result<bool, russh::Error> {
        let is_known = matches!(shown, PublicKeyOrCertificate::PublicKey { key, .. } if self.known.has(key));
        self.learn(|learnt| learnt.has_other_key = !is_known);
        Ok(is_known)
    }

    async fn disconnected(&mut self, reason: DisconnectReason<russh::Error>) -> Result<(), russh::Error> {
        let told = match &reason {
            DisconnectReason::ReceivedDisconnect(told) if told.message.is_empty() => {
                "the host ended the connection".to_owned()
            }
            DisconnectReason::ReceivedDisconnect(told) => {
                format!("the host ended the connection: {}", told.message.trim())
            }
            DisconnectReason::Error(error) => describe_loss(error),
        };
        self.learn(|learnt| learnt.ended = Some(told));
        Ok(())
    }
}

/// Why a connection ended.
pub(super) fn describe_loss(error: &russh::Error) -> String {
    match error {
        russh::Error::KeepaliveTimeout => "the host stopped answering".to_owned(),
        russh::Error::Disconnect | russh::Error::HUP | russh::Error::SendError => {
            "the connection was closed".to_owned()
        }
        russh::Error::IO(error) => describe_input(error),
        other => format!("the connection broke: {other}"),
    }
}

/// What the system says of a stream.
pub(super) fn describe_input(error: &std::io::Error) -> String {
    use std::io::ErrorKind;
    match error.kind() {
        ErrorKind::ConnectionRefused => "connection refused".to_owned(),
        ErrorKind::ConnectionReset => "the connection was reset".to_owned(),
        ErrorKind::UnexpectedEof | ErrorKind::BrokenPipe => "the connection was closed".to_owned(),
        ErrorKind::HostUnreachable => "no route to the host".to_owned(),
        ErrorKind::NetworkUnreachable => "no route to its network".to_owned(),
        ErrorKind::TimedOut => "the network timed out".to_owned(),
        _ => error.to_string(),
    }
}

/// A key's kind and fingerprint.
pub(super) fn describe_key(key: &PublicKey) -> String {
    format!("{} {}", key.algorithm(), key.fingerprint(HashAlg::Sha256))
}
