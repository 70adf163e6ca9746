//! How a connection is made: the stream, the greeting, the host's key, the user's key.

use std::cell::RefCell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::sync::{Arc, Mutex, PoisonError};

use russh::client::{self, Config, Handle};
use tokio::net::{TcpStream, lookup_host};

use super::authenticate::authenticate;
use super::client::Target;
use super::configuration::Configuration;
use super::connection::{Connection, Limits};
use super::coverage::Covered;
use super::failure::{Failure, while_busy};
use super::host_key::{Learnt, Watcher, describe_input, describe_loss};
use super::known_hosts::KnownHost;
use super::network::{Link, Network};
use super::stream::{Greeting, Wire};
use crate::value::write_duration;

/// What is said of a server that does not greet.
const SAYS_NOTHING: &str = " accepts the connection but sends nothing";

/// Makes a connection within its limit.
///
/// # Errors
///
/// [`Failure`].
pub(super) async fn establish(
    network: &Rc<Network>,
    configuration: &Configuration,
    covered: &Covered,
    limits: Limits,
    chain: &[Target],
) -> Result<Connection, Failure> {
    let (name, alias) = (configuration.host_name(), configuration.value("hostkeyalias"));
    let known = network
        .known_hosts
        .look_up(&covered.known_files, name, configuration.port(), alias);
    let known = known.map_err(Failure::Unreachable)?;
    // The way to the jump host has a limit of its own.
    let gate = match &covered.gate {
        Some(gate) => Some((gate, open_gate(network, gate, chain).await?)),
        None => None,
    };
    let making = Making {
        network,
        configuration,
        covered,
        limits,
        known,
        gate,
        waits_for: RefCell::new("its address has not been resolved yet".to_owned()),
        greeting: RefCell::default(),
    };
    making.make().await
}

/// Opens the connection to a jump host.
async fn open_gate(
    network: &Rc<Network>,
    gate: &Target,
    chain: &[Target],
) -> Result<Rc<Connection>, Failure> {
    match network.open(gate, chain).await {
        Ok(Link::Own(connection)) => Ok(connection),
        Ok(Link::Client(_)) => Err(Failure::LeftToClient(format!(
            "its jump host {} requires the system ssh client",
            gate.host
        ))),
        Err(why) => Err(Failure::Unreachable(format!(
            "through its jump host {}: {why}",
            gate.host
        ))),
    }
}

/// A connection that is being made.
struct Making<'a> {
    network: &'a Rc<Network>,
    configuration: &'a Configuration,
    covered: &'a Covered,
    limits: Limits,
    known: KnownHost,
    /// The jump host and the connection to it, where there is one.
    gate: Option<(&'a Target, Rc<Connection>)>,
    /// What is waited for, as it goes on after "no connection within 10s: ".
    waits_for: RefCell<String>,
    /// What the server sent first on the current connection.
    greeting: RefCell<Arc<Greeting>>,
}

impl Making<'_> {
    async fn make(&self) -> Result<Connection, Failure> {
        let (config, limit) = (Arc::new(self.config()), self.limits.connect);
        let attempt = async || match tokio::time::timeout(limit, self.greet(&config)).await {
            Ok(greeted) => greeted,
            Err(_) => Err(Failure::Unreachable(format!(
                "no connection within {}: {}",
                write_duration(limit),
                self.describe_wait()
            ))),
        };
        let (mut handle, learnt) = while_busy(limit, attempt).await?;
        let keys = (self.configuration, self.covered, &self.network.key_files);
        let proved = authenticate(&mut handle, keys, self.limits.silence()).await;
        let connection = Connection::new(handle, learnt, self.covered.variables.clone(), self.limits);
        if let Err(failure) = proved {
            // What the host said when it hung up tells more than that it did.
            let said = connection.why_ended();
            connection.close().await;
            return Err(match (failure, said) {
                (Failure::Unreachable(why), Some(said)) => Failure::Unreachable(format!("{why}; {said}")),
                (failure, _) => failure,
            });
        }
        Ok(connection)
    }

    fn config(&self) -> Config {
        let mut config = Config::default();
        config.preferred = self.covered.preferred.clone();
        config
            .preferred
            .key
            .to_mut()
            .sort_by_key(|it| !self.known.has_kind(it));
        config.keepalive_interval = Some(self.limits.alive_interval);
        config.keepalive_max = self.limits.alive_count;
        config.nodelay = true;
        config
    }

    /// Connects, and checks the host's key.
    async fn greet(&self, config: &Arc<Config>) -> Result<(Handle<Watcher>, Arc<Mutex<Learnt>>), Failure> {
        let wire = self.open_wire().await?;
        self.greeting.replace(wire.greeting());
        self.wait_for(format!("{}{SAYS_NOTHING}", self.place()));
        let learnt = Arc::new(Mutex::new(Learnt::default()));
        let watcher = Watcher {
            known: self.known.clone(),
            learnt: Arc::clone(&learnt),
        };
        let error = match client::connect_stream(Arc::clone(config), wire, watcher).await {
            Ok(handle) => return Ok((handle, learnt)),
            Err(error) => error,
        };
        if learnt
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .has_other_key
        {
            return Err(Failure::LeftToClient(
                "its host key is not among the known ones".to_owned(),
            ));
        }
        if self.has_greeted() {
            return Err(self.describe_handshake(&error));
        }
        let why = match self.greeting.borrow().refusal() {
            Some(line) => format!(" with `{line}`"),
            None => "; is its MaxStartups too low?".to_owned(),
        };
        Err(Failure::Busy(format!(
            "{} closed each connection without sending an ssh banner{why}",
            self.place()
        )))
    }

    /// What went wrong after the greeting.
    fn describe_handshake(&self, error: &russh::Error) -> Failure {
        match error {
            // The client has algorithms that are not to be had here.
            russh::Error::NoCommonAlgo { kind, theirs, .. } => Failure::LeftToClient(format!(
                "the host has no {kind:?} algorithm in common with quorate; it offers {}",
                theirs.join(",")
            )),
            error => Failure::Unreachable(format!(
                "{} aborted the handshake: {}",
                self.place(),
                describe_loss(error)
            )),
        }
    }

    async fn open_wire(&self) -> Result<Wire, Failure> {
        let Some((gate, connection)) = &self.gate else {
            let stream = self.open_tcp().await?;
            return Wire::over_tcp(stream).map_err(|error| {
                Failure::Unreachable(format!("{}: {}", self.place(), describe_input(&error)))
            });
        };
        let through = |why: String| format!("through its jump host {}: {why}", gate.host);
        self.wait_for(through(format!("{} does not answer", self.place())));
        match connection
            .open_stream(self.configuration.host_name(), self.configuration.port())
            .await
        {
            Ok(stream) => Ok(Wire::over_channel(stream)),
            Err(why) => Err(Failure::Unreachable(through(why))),
        }
    }

    async fn open_tcp(&self) -> Result<TcpStream, Failure> {
        let mut last = None;
        let addresses = self.look_up().await?;
        // One that does not answer must not use up the time of the others.
        let share = self.limits.connect / u32::try_from(addresses.len().max(1)).unwrap_or(u32::MAX);
        for address in addresses {
            self.wait_for(format!("{address} does not answer"));
            last = match tokio::time::timeout(share, TcpStream::connect(address)).await {
                Ok(Ok(stream)) => return Ok(stream),
                Ok(Err(error)) => Some(format!("{address}: {}", describe_input(&error))),
                Err(_) => Some(format!(
                    "no connection within {}: {address} does not answer",
                    write_duration(share)
                )),
            };
        }
        let none = || format!("{} has no address", self.configuration.host_name());
        Err(Failure::Unreachable(last.unwrap_or_else(none)))
    }

    async fn look_up(&self) -> Result<Vec<SocketAddr>, Failure> {
        let (host, port) = (self.configuration.host_name(), self.configuration.port());
        self.wait_for(format!("the DNS lookup of {host} has not finished"));
        // Each look-up of a name takes a thread while it lasts.
        let _turn = self.network.lookups.acquire().await;
        match lookup_host((host, port)).await {
            Ok(addresses) => Ok(addresses.collect()),
            Err(error) => Err(Failure::Unreachable(format!("cannot resolve {host}: {error}"))),
        }
    }

    fn has_greeted(&self) -> bool {
        self.greeting.borrow().has_come()
    }

    /// What was waited for in vain.
    fn describe_wait(&self) -> String {
        let waits_for = self.waits_for.borrow();
        match waits_for.strip_suffix(SAYS_NOTHING) {
            Some(place) if self.has_greeted() => format!("{place} stopped responding after its ssh banner"),
            _ => waits_for.clone(),
        }
    }

    fn wait_for(&self, what: String) {
        *self.waits_for.borrow_mut() = what;
    }

    /// Where the host's server is.
    fn place(&self) -> String {
        let (name, port) = (self.configuration.host_name(), self.configuration.port());
        match name.contains(':') {
            true => format!("[{name}]:{port}"),
            false => format!("{name}:{port}"),
        }
    }
}
