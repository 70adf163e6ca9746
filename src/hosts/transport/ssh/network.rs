//! All connections of a run: each made once, kept open, and closed at the end.

use std::cell::{Cell, RefCell};
use std::collections::{HashMap, HashSet};
use std::rc::Rc;
use std::time::Duration;

use futures_util::FutureExt;
use futures_util::future::{LocalBoxFuture, Shared, join};
use tokio::sync::Semaphore;

use super::client::{Client, Target};
use super::configuration::Configuration;
use super::connection::{Connection, Limits};
use super::coverage::{Covered, cover, shared_connection};
use super::establish::establish;
use super::failure::{Failure, Lost};
use super::identity::KeyFiles;
use super::kept_shell::{KeptShells, Question};
use super::known_hosts::KnownHosts;
use super::openssh::{Master, Sockets};
use super::questions::Questions;
use super::reply::Reply;
use crate::inventory::SshSettings;
use crate::transport::Secrets;
use crate::transport::input::Pieces;

/// How many names are looked up at once.
const MOST_LOOKUPS: usize = 16;
/// How many masters of `ssh` are started at once. One behind a proxy counts twice: by default, a jump host admits ten.
const MOST_MASTERS: usize = 16;
/// How many hosts may be jumped over one after the other.
const LONGEST_CHAIN: usize = 8;

/// A connection to a host, of one kind or the other.
#[derive(Clone)]
pub(super) enum Link {
    /// Made in this process.
    Own(Rc<Connection>),
    /// Made by the system's `ssh`.
    Client(Rc<Master>),
}

/// What has become of the connection to a host.
enum Slot {
    Opening(Shared<LocalBoxFuture<'static, Result<Link, String>>>),
    Open(Link),
}

/// The connections, and what they are made with.
pub(super) struct Network {
    pub known_hosts: KnownHosts,
    pub key_files: KeyFiles,
    questions: Questions,
    pub lookups: Semaphore,
    pub client: Client,
    settings: SshSettings,
    slots: RefCell<HashMap<Target, Slot>>,
    sockets: RefCell<Option<Sockets>>,
    masters: Semaphore,
    master_count: Cell<usize>,
    /// The hosts that need an interactive login, and are reached through the user's shared connection.
    needing_person: RefCell<HashSet<Target>>,
    /// The hosts that are left to `ssh`. Another attempt of the built-in client would be a failed login in their logs.
    left_to_client: RefCell<HashSet<Target>>,
    /// Told, once for each host, why it is left to `ssh`.
    tell: Box<dyn Fn(&str)>,
}

impl Network {
    /// Begins without a connection.
    pub fn new(settings: SshSettings, secrets: Rc<dyn Secrets>, tell: Box<dyn Fn(&str)>) -> Network {
        Network {
            known_hosts: KnownHosts::default(),
            key_files: KeyFiles::default(),
            questions: Questions::new(secrets),
            lookups: Semaphore::new(MOST_LOOKUPS),
            client: Client::new(settings.config.clone()),
            settings,
            slots: RefCell::default(),
            sockets: RefCell::default(),
            masters: Semaphore::new(MOST_MASTERS),
            master_count: Cell::new(0),
            needing_person: RefCell::default(),
            left_to_client: RefCell::default(),
            tell,
        }
    }

    /// Who logs in to a host.
    ///
    /// # Errors
    ///
    /// Why the configuration does not tell.
    pub async fn user(&self, target: &Target) -> Result<String, String> {
        Ok(self.client.ask(target).await?.user().to_owned())
    }

    /// The connection to a host: the one that is open, or a new one. All who ask while it is
    /// being made wait for the same one.
    ///
    /// `chain` are the hosts that are reached through this one.
    ///
    /// # Errors
    ///
    /// Why there is none.
    pub async fn open(self: &Rc<Self>, target: &Target, chain: &[Target]) -> Result<Link, String> {
        let known = match self.slots.borrow().get(target) {
            Some(Slot::Open(link)) if link.is_open() => return Ok(link.clone()),
            Some(Slot::Opening(_)) if chain.contains(target) || chain.len() > LONGEST_CHAIN => {
                return Err("the jump hosts form a loop (ProxyJump)".to_owned());
            }
            Some(Slot::Opening(opening)) => Some(opening.clone()),
            _ => None,
        };
        let opening = known.unwrap_or_else(|| {
            let (network, target, mut chain) = (Rc::clone(self), target.clone(), chain.to_vec());
            let of = target.clone();
            let opening = async move {
                chain.push(target.clone());
                let made = network.make(&target, &chain, true).await;
                let mut slots = network.slots.borrow_mut();
                match &made {
                    Ok(link) => slots.insert(target, Slot::Open(link.clone())),
                    Err(_) => slots.remove(&target),
                };
                made
            };
            let opening = opening.boxed_local().shared();
            self.slots.borrow_mut().insert(of, Slot::Opening(opening.clone()));
            opening
        });
        opening.await
    }

    /// A further connection to a host, which the caller closes; `None` if none was possible before, either.
    pub async fn log_in_again(self: &Rc<Self>, target: &Target) -> Option<Result<Link, String>> {
        let is_possible = !self.needing_person.borrow().contains(target);
        match is_possible {
            true => Some(self.make(target, std::slice::from_ref(target), false).await),
            false => None,
        }
    }

    /// Finds out whether a host behind the user's shared connection takes a login without a second factor.
    pub async fn try_own_login(self: &Rc<Self>, target: &Target, link: &Link) {
        if matches!(link, Link::Client(master) if !master.is_own) {
            match self.log_in_again(target).await {
                Some(Ok(own)) => own.close().await,
                _ => _ = self.needing_person.borrow_mut().insert(target.clone()),
            }
        }
    }

    /// Gives the terminal a shell on the connection that is open; `None` if there is none.
    pub async fn attach_shell(&self, target: &Target) -> Option<std::io::Result<()>> {
        let link = match self.slots.borrow().get(target)? {
            Slot::Open(link) if link.is_open() => link.clone(),
            _ => return None,
        };
        Some(match link {
            Link::Own(connection) => connection.attach_shell().await,
            Link::Client(master) => master.attach_shell().await,
        })
    }

    /// Forgets a connection that has turned out to be dead.
    pub fn drop_link(&self, target: &Target, dead: &Link) {
        let mut slots = self.slots.borrow_mut();
        if matches!(slots.get(target), Some(Slot::Open(link)) if link.is_same(dead)) {
            slots.remove(target);
        }
    }

    pub fn drop_unfinished_logins(&self) {
        let mut slots = self.slots.borrow_mut();
        slots.retain(|_, slot| matches!(slot, Slot::Open(_)));
    }

    pub async fn close_root_shells(&self) {
        let open = |slot: &Slot| match slot {
            Slot::Open(link) => Some(link.clone()),
            Slot::Opening(_) => None,
        };
        let links: Vec<Link> = self.slots.borrow().values().filter_map(open).collect();
        futures_util::future::join_all(links.iter().map(|link| link.shells().root.close())).await;
    }

    /// Closes all connections.
    pub async fn close(&self) {
        let slots: Vec<Slot> = self.slots.borrow_mut().drain().map(|(_, slot)| slot).collect();
        let closing = slots.iter().map(|slot| async move {
            if let Slot::Open(Link::Own(connection)) = slot {
                connection.close().await;
            }
        });
        futures_util::future::join_all(closing).await;
        if let Some(sockets) = self.sockets.take() {
            sockets.close().await;
        }
    }

    async fn make(
        self: &Rc<Self>,
        target: &Target,
        chain: &[Target],
        may_share: bool,
    ) -> Result<Link, String> {
        let (configuration, usual) = join(self.client.ask(target), self.client.ask_defaults()).await;
        let (configuration, usual) = (configuration?, usual?);
        let limits = self.limits(&configuration);
        if !self.left_to_client.borrow().contains(target) {
            match self.make_own((&configuration, &usual), limits, chain).await {
                Ok(link) => return Ok(link),
                Err(Failure::Unreachable(why) | Failure::Busy(why)) => return Err(why),
                Err(Failure::LeftToClient(why)) => {
                    (self.tell)(&format!("{}: uses the system's ssh: {why}", target.host))
                }
            }
            self.left_to_client.borrow_mut().insert(target.clone());
        }
        if let Some(socket) = shared_connection(&configuration).filter(|_| may_share)
            && let Some(master) = Master::join(socket, &configuration).await
        {
            return Ok(Link::Client(Rc::new(master)));
        }
        let has_proxy = configuration
            .value("proxyjump")
            .or(configuration.value("proxycommand"))
            .is_some();
        let _turn = self.masters.acquire_many(1 + u32::from(has_proxy)).await;
        let number = self.master_count.replace(self.master_count.get() + 1);
        let (words, socket) = (
            self.client.words(&[], target),
            self.folder()?.join(number.to_string()),
        );
        match Master::start(
            (&words, &configuration, limits),
            socket,
            (&self.questions, may_share),
        )
        .await
        {
            Ok(master) => Ok(Link::Client(Rc::new(master))),
            Err(Failure::Unreachable(why) | Failure::Busy(why) | Failure::LeftToClient(why)) => Err(why),
        }
    }

    async fn make_own(
        self: &Rc<Self>,
        (configuration, usual): (&Configuration, &Configuration),
        limits: Limits,
        chain: &[Target],
    ) -> Result<Link, Failure> {
        let left = |why: &str| Err(Failure::LeftToClient(why.to_owned()));
        if self.settings.is_openssh_forced {
            return left("as set by the inventory or --ssh");
        }
        if shared_connection(configuration).is_some() {
            return left("a shared connection to the host is already open (ControlPath)");
        }
        let covered: Covered = match cover(configuration, usual, self.client.home()) {
            Ok(covered) => covered,
            Err(wanted) => return left(&format!("its configuration needs {wanted}")),
        };
        let connection = establish(self, configuration, &covered, limits, chain).await?;
        Ok(Link::Own(Rc::new(connection)))
    }

    fn limits(&self, configuration: &Configuration) -> Limits {
        let of_inventory = self.settings.connect_limit;
        let connect = of_inventory
            .or(configuration.connect_limit())
            .unwrap_or(SshSettings::CONNECT_LIMIT);
        match (self.settings.alive_interval, configuration.alive_interval()) {
            (None, Some(alive_interval)) => Limits {
                connect,
                alive_interval,
                alive_count: configuration.alive_count(),
            },
            (of_inventory, _) => Limits {
                connect,
                alive_interval: of_inventory.unwrap_or(SshSettings::ALIVE_INTERVAL),
                alive_count: 3,
            },
        }
    }

    fn folder(&self) -> Result<std::path::PathBuf, String> {
        let mut sockets = self.sockets.borrow_mut();
        let sockets = match &mut *sockets {
            Some(sockets) => sockets,
            none => none.insert(
                Sockets::new().map_err(|error| format!("cannot create a temporary folder: {error}"))?,
            ),
        };
        Ok(sockets.folder.clone())
    }
}

impl Link {
    pub async fn close(&self) {
        match self {
            Link::Own(connection) => connection.close().await,
            Link::Client(master) => master.close().await,
        }
    }

    /// Whether it still stands, as far as is known.
    fn is_open(&self) -> bool {
        match self {
            Link::Own(connection) => connection.is_open(),
            Link::Client(_) => true,
        }
    }

    fn is_same(&self, other: &Link) -> bool {
        match (self, other) {
            (Link::Own(one), Link::Own(other)) => Rc::ptr_eq(one, other),
            (Link::Client(one), Link::Client(other)) => Rc::ptr_eq(one, other),
            _ => false,
        }
    }

    fn shells(&self) -> &KeptShells {
        match self {
            Link::Own(connection) => &connection.shells,
            Link::Client(master) => &master.shells,
        }
    }

    /// Asks in a shell that stays; `None` if the question needs a channel.
    pub async fn ask(&self, question: &Question<'_>, reply: Reply) -> Option<Result<Reply, Lost>> {
        match self {
            Link::Own(connection) => connection.ask(question, reply).await,
            Link::Client(master) => master.ask(question, reply).await,
        }
    }

    /// Carries out what is sent, at most for `limit`.
    ///
    /// # Errors
    ///
    /// [`Lost`].
    pub async fn run(
        &self,
        sent: &str,
        reply: Reply,
        input: Option<Pieces>,
        limit: Duration,
    ) -> Result<Reply, Lost> {
        match self {
            Link::Own(connection) => connection.run(sent, reply, input, limit).await,
            Link::Client(master) => master.run(sent, reply, input, limit).await,
        }
    }
}
