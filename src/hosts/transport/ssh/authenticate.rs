//! The proof of who logs in: by the agent's keys, then by those in files.

use std::path::PathBuf;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use russh::client::{AuthResult, Handle};
use russh::keys::PrivateKeyWithHashAlg;
use russh::keys::agent::AgentIdentity;
use russh::keys::agent::client::AgentClient;
use russh::keys::ssh_key::public::KeyData;
use russh::keys::ssh_key::{Algorithm, HashAlg, PrivateKey};
use russh::{MethodKind, MethodSet, Signer};
use tokio::net::UnixStream;
use tokio::time::timeout;

use super::configuration::Configuration;
use super::coverage::Covered;
use super::failure::Failure;
use super::host_key::{Watcher, describe_key};
use super::identity::{KeyFile, KeyFiles, can_sign};
use crate::value::write_duration;

/// The user's agent. It may wait for a smart card or for its owner, and that is no fault of the host.
struct Agent<'a> {
    client: AgentClient<UnixStream>,
    /// Counts before and after each request, so it is odd meanwhile.
    requests: &'a AtomicU64,
}

impl Signer for Agent<'_> {
    type Error = <AgentClient<UnixStream> as Signer>::Error;

    async fn auth_sign(
        &mut self,
        key: &AgentIdentity,
        hash: Option<HashAlg>,
        to_sign: Vec<u8>,
    ) -> Result<Vec<u8>, Self::Error> {
        counted(self.requests, self.client.auth_sign(key, hash, to_sign)).await
    }
}

async fn counted<T>(requests: &AtomicU64, request: impl Future<Output = T>) -> T {
    requests.fetch_add(1, Ordering::Relaxed);
    let answer = request.await;
    requests.fetch_add(1, Ordering::Relaxed);
    answer
}

/// Proves to a host who logs in. The host may be silent for `limit`.
///
/// # Errors
///
/// [`Failure`]: that no key was accepted, and which were tried; or that `ssh` has further proofs.
pub(super) async fn authenticate(
    handle: &mut Handle<Watcher>,
    (configuration, covered, files): (&Configuration, &Covered, &KeyFiles),
    limit: Duration,
) -> Result<(), Failure> {
    let requests = AtomicU64::new(0);
    let mut attempt = Attempt {
        user: configuration.user().to_owned(),
        handle,
        agent: None,
        has_unknown_keys: false,
        tried: Vec::new(),
        left: MethodSet::empty(),
    };
    let mut proving = std::pin::pin!(attempt.prove((configuration, covered, files), &requests));
    loop {
        let before = requests.load(Ordering::Relaxed);
        if let Ok(proved) = timeout(limit, &mut proving).await {
            return proved;
        }
        if before.is_multiple_of(2) && requests.load(Ordering::Relaxed) == before {
            let limit = write_duration(limit);
            return Err(Failure::Unreachable(format!(
                "it has not answered the login request for {limit}"
            )));
        }
    }
}

/// A way to prove who one is.
enum Proof {
    /// A key or certificate that the agent holds.
    Agent(Box<AgentIdentity>),
    File(PathBuf, Arc<PrivateKey>),
}

fn key_of(identity: &AgentIdentity) -> &KeyData {
    match identity {
        AgentIdentity::PublicKey { key, .. } => key.key_data(),
        AgentIdentity::Certificate { certificate, .. } => certificate.public_key(),
    }
}

/// Proofs offered to one host.
struct Attempt<'a> {
    user: String,
    handle: &'a mut Handle<Watcher>,
    agent: Option<Agent<'a>>,
    /// Whether the agent may hold a key of a type that only `ssh` knows.
    has_unknown_keys: bool,
    /// What was refused, for people.
    tried: Vec<String>,
    /// What the host would still take.
    left: MethodSet,
}

impl<'a> Attempt<'a> {
    /// Offers the proofs in the order of `ssh`: the agent's keys that the configuration names, its other ones, and the files.
    async fn prove(
        &mut self,
        (configuration, covered, files): (&Configuration, &Covered, &KeyFiles),
        requests: &'a AtomicU64,
    ) -> Result<(), Failure> {
        let held = counted(requests, self.ask_agent(covered, requests)).await;
        let mut keys = Vec::from_iter(covered.identities.iter().map(|path| (path, files.load(path))));
        let is_same = |file: &KeyFile, held: &AgentIdentity| {
            file.public().is_some_and(|it| it.key_data() == key_of(held))
        };
        let is_named = |held: &AgentIdentity| keys.iter().any(|(_, file)| is_same(file, held));
        let (mut of_agent, others): (Vec<_>, Vec<_>) = held.iter().cloned().partition(is_named);
        if !configuration.is_on("identitiesonly") {
            of_agent.extend(others);
        }
        keys.retain(|(_, file)| !held.iter().any(|held| is_same(file, held)));
        let (mut proofs, mut for_client) = (
            Vec::from_iter(of_agent.into_iter().map(Box::new).map(Proof::Agent)),
            None,
        );
        for (path, file) in keys {
            match file {
                KeyFile::Ready(key) => proofs.push(Proof::File(path.clone(), key)),
                KeyFile::ForClient(_) => for_client = for_client.or(Some(path)),
                KeyFile::Public(_) => {}
            }
        }
        if proofs.is_empty() && self.offer_nothing().await? {
            return Ok(());
        }
        for proof in proofs {
            if self.offer(proof).await? {
                return Ok(());
            }
        }
        Err(match for_client {
            Some(path) => Failure::LeftToClient(format!(
                "the key {} needs a passphrase or a device",
                path.display()
            )),
            None if self.has_unknown_keys => {
                Failure::LeftToClient("the agent has a key of a type that quorate does not know".to_owned())
            }
            None => self.give_up(configuration, covered),
        })
    }

    /// What the agent holds; nothing when there is none.
    async fn ask_agent(&mut self, covered: &Covered, requests: &'a AtomicU64) -> Vec<AgentIdentity> {
        let Some(socket) = &covered.agent else {
            return Vec::new();
        };
        let asked = async {
            let mut agent = AgentClient::connect_uds(socket).await?;
            if let Some(binding) = self.handle.agent_session_binding() {
                // An agent that knows no such binding has no keys that need one.
                let _ = agent.bind_session(binding, false).await;
            }
            let offered = agent.request_identities().await;
            Ok::<_, russh::keys::Error>((agent, offered))
        };
        match asked.await {
            Ok((client, offered)) => {
                self.agent = Some(Agent { client, requests });
                // One such key may make the whole list unreadable.
                let is_known = |identity: &AgentIdentity| can_sign(&key_of(identity).algorithm());
                self.has_unknown_keys = !offered.as_ref().is_ok_and(|keys| keys.iter().all(is_known));
                offered.unwrap_or_default()
            }
            Err(error) => {
                self.tried.push(format!(
                    "the agent at {} (not responding: {error})",
                    socket.display()
                ));
                Vec::new()
            }
        }
    }

    /// Whether the host lets anybody in; otherwise it says what it takes.
    async fn offer_nothing(&mut self) -> Result<bool, Failure> {
        match self.handle.authenticate_none(self.user.clone()).await? {
            AuthResult::Success => Ok(true),
            AuthResult::Failure {
                remaining_methods, ..
            } => {
                self.left = remaining_methods;
                Ok(false)
            }
        }
    }

    /// Whether a proof is accepted.
    async fn offer(&mut self, proof: Proof) -> Result<bool, Failure> {
        let (answer, what) = match proof {
            Proof::Agent(identity) => self.offer_of_agent(&identity).await?,
            Proof::File(path, key) => {
                let hash = self.hash_for(&key.algorithm()).await?;
                let key = PrivateKeyWithHashAlg::new(key, hash);
                let answer = self.handle.authenticate_publickey(self.user.clone(), key).await?;
                (answer, path.display().to_string())
            }
        };
        match answer {
            AuthResult::Success => Ok(true),
            AuthResult::Failure {
                partial_success: true,
                ..
            } => Err(Failure::LeftToClient(
                "the host requires another login method in addition to a key".to_owned(),
            )),
            AuthResult::Failure {
                remaining_methods, ..
            } => {
                self.tried.push(what);
                self.left = remaining_methods;
                Ok(false)
            }
        }
    }

    async fn offer_of_agent(&mut self, identity: &AgentIdentity) -> Result<(AuthResult, String), Failure> {
        let user = self.user.clone();
        let (what, algorithm) = match identity {
            AgentIdentity::PublicKey { key, comment } => (
                format!("the agent's key {comment} {}", describe_key(key)),
                key.algorithm(),
            ),
            AgentIdentity::Certificate { certificate, .. } => (
                format!("the certificate {} with the agent's key", certificate.key_id()),
                certificate.algorithm(),
            ),
        };
        let hash = self.hash_for(&algorithm).await?;
        let Some(agent) = &mut self.agent else {
            return Err(Failure::Unreachable(
                "the connection to the agent was lost".to_owned(),
            ));
        };
        let answer = match identity {
            AgentIdentity::PublicKey { key, .. } => {
                self.handle
                    .authenticate_publickey_with(user, key.clone(), hash, agent)
                    .await
            }
            AgentIdentity::Certificate { certificate, .. } => {
                self.handle
                    .authenticate_certificate_with(user, certificate.clone(), hash, agent)
                    .await
            }
        };
        match answer {
            Ok(answer) => Ok((answer, what)),
            // The agent would not sign: its owner said no, or the key is bound to other hosts.
            Err(error) => Ok((
                AuthResult::Failure {
                    remaining_methods: MethodSet::empty(),
                    partial_success: false,
                },
                format!("{what} (the agent refused to sign: {error})"),
            )),
        }
    }

    /// The hash that signatures of such a key use; none but for RSA.
    async fn hash_for(&mut self, algorithm: &Algorithm) -> Result<Option<HashAlg>, Failure> {
        if !matches!(algorithm, Algorithm::Rsa { .. }) {
            return Ok(None);
        }
        match self.handle.best_supported_rsa_hash().await?.flatten() {
            // Servers before OpenSSH 7.2 name none, and know only SHA-1.
            None => Err(Failure::LeftToClient("it names no hash for RSA keys".to_owned())),
            named => Ok(named),
        }
    }

    fn give_up(&self, configuration: &Configuration, covered: &Covered) -> Failure {
        let others = [
            (
                "gssapiauthentication",
                MethodKind::GssapiWithMic,
                "Kerberos (GSSAPIAuthentication)",
            ),
            (
                "hostbasedauthentication",
                MethodKind::HostBased,
                "host-based authentication (HostbasedAuthentication)",
            ),
        ];
        for (key, kind, what) in others {
            if configuration.is_on(key) && self.left.contains(&kind) {
                return Failure::LeftToClient(format!("the host accepts {what}, but not keys"));
            }
        }
        let user = &self.user;
        if self.tried.is_empty() {
            let looked: Vec<String> = covered
                .identities
                .iter()
                .map(|path| path.display().to_string())
                .collect();
            let agent = match &covered.agent {
                Some(socket) => format!("the agent at {} has no keys", socket.display()),
                None => "no ssh agent is running".to_owned(),
            };
            return Failure::Unreachable(format!(
                "no key is available for logging in as {user}: {agent}, and none of these files exists: {}",
                looked.join(", ")
            ));
        }
        let tried = self.tried.join("; ");
        let takes_password = [MethodKind::Password, MethodKind::KeyboardInteractive]
            .iter()
            .any(|kind| self.left.contains(kind));
        let help = match takes_password {
            true => {
                "; the host also accepts passwords, but quorate logs in with keys only; install a key with ssh-copy-id"
            }
            false => "",
        };
        Failure::Unreachable(format!("the login as {user} was refused; tried: {tried}{help}"))
    }
}
