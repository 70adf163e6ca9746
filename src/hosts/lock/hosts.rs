//! Extends the lock to each host that a run changes. Another inventory may keep its lock on other nodes.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::convert::Infallible;
use std::time::Duration;

use futures_util::lock::Mutex;
use futures_util::stream::{self, StreamExt};

use super::error::LockError;
use super::held::{Claim, MaintenanceLock, PATIENCE, renew_during, seat_limit};
use super::nodes::{lock_command, read_reply};
use super::seat::{Action, Reply};
use super::survey::Survey;
use crate::inventory::{NodeName, NodeSet};
use crate::library::{QUICK_CLAIM, lock_file};
use crate::messages;
use crate::transport::{Clock, Purpose, Request, Transport};
use crate::value::{CommandLine, quote, write_duration};

/// The records of a large run last one lease for each ten hosts, so that their renewals do not grow with the fleet.
const HOSTS_PER_LEASE: usize = 10;
/// But the records of a run that has died must not stand in the way for long.
const MOST_LEASES: usize = 15;

/// When a host was last asked for the lock, and when its record needs the next renewal.
#[derive(Clone, Copy)]
struct Renewal {
    sent: Duration,
    due: Duration,
}

/// The records of one run on hosts outside the set of its lock.
pub struct HostLocks<'a> {
    transport: &'a dyn Transport,
    clock: &'a dyn Clock,
    claim: Claim,
    /// The nodes of the lock itself, and this machine.
    exempt: NodeSet,
    fan_out: usize,
    wanted: RefCell<BTreeMap<NodeName, Renewal>>,
    /// The hosts that have our record, or may have it.
    held: RefCell<NodeSet>,
    lost: RefCell<Option<LockError>>,
    /// Held during each regular renewal.
    turn: Mutex<()>,
}

impl<'a> HostLocks<'a> {
    pub fn new(
        transport: &'a dyn Transport,
        clock: &'a dyn Clock,
        claim: Claim,
        exempt: NodeSet,
        fan_out: usize,
    ) -> Self {
        HostLocks {
            transport,
            clock,
            claim,
            exempt,
            fan_out,
            wanted: RefCell::default(),
            held: RefCell::default(),
            lost: RefCell::default(),
            turn: Mutex::new(()),
        }
    }

    /// Locks those of the hosts that are not locked yet. A host that is down or full does not hold up the run.
    pub async fn take(
        &self,
        lock: &MaintenanceLock<'_>,
        hosts: impl Iterator<Item = &NodeName>,
        tell: &dyn Fn(&str),
    ) -> Result<(), LockError> {
        let hosts: NodeSet = hosts.filter(|it| !self.exempt.contains(it)).cloned().collect();
        let (sent, lease) = (self.clock.now(), self.claim.holder.lease);
        let last = |host: &NodeName| self.wanted.borrow().get(host).map(|it| it.sent);
        // Whoever takes a host over waits for one lease, however long its record would last.
        let is_old = |host: &&NodeName| last(host).is_some_and(|last| sent >= last + lease);
        self.renew(lock, &hosts.iter().filter(is_old).cloned().collect())
            .await;
        self.lost.borrow().clone().map_or(Ok(()), Err)?;
        let hosts: NodeSet = hosts.iter().filter(|it| last(it).is_none()).cloned().collect();
        let contested = self.claim_quickly(lock, &hosts, "").await;
        let (end, mut is_told) = (self.clock.now() + PATIENCE, false);
        while let Some(by) = self
            .ask(lock, "claim", &contested)
            .await
            .sightings()
            .into_iter()
            .next()
        {
            let is_former = self.claim.former_run.as_ref() == Some(&by.holder.run);
            if (self.claim.take_over.is_some() || is_former) && !is_told {
                self.ask(lock, "seize", &contested).await;
                if !is_former {
                    let wait = by.holder.good_for() + Duration::from_secs(1);
                    tell(&messages::taken_over(
                        &by.holder.owner,
                        &"quorate",
                        &write_duration(wait),
                    ));
                    self.clock.sleep(wait).await;
                    lock.confirm().await?;
                }
            } else if self.clock.now() >= end {
                return Err(LockError::Held {
                    cluster: self.claim.cluster.clone(),
                    by: Box::new(by),
                    seat_count: hosts.len(),
                    seats: "other hosts of this run",
                });
            } else {
                if let Some(other) = by.holder.cluster.as_ref().filter(|_| !is_told) {
                    tell(&messages::shared_nodes(
                        &self.claim.cluster,
                        other,
                        &write_duration(PATIENCE),
                    ));
                }
                self.clock.sleep(Duration::from_secs(1)).await;
                lock.confirm().await?;
            }
            is_told = true;
        }
        self.note(&hosts, sent, Duration::ZERO);
        Ok(())
    }

    /// `extra` is how much longer than one lease their records last.
    fn note(&self, hosts: &NodeSet, sent: Duration, extra: Duration) {
        let renewal = Renewal {
            sent,
            due: sent + extra,
        };
        let renewals = hosts.iter().map(|host| (host.clone(), renewal));
        self.wanted.borrow_mut().extend(renewals);
    }

    /// Returns the hosts that need the whole lock program. With `extra`, in seconds, it also renews the records.
    async fn claim_quickly(&self, lock: &MaintenanceLock<'_>, hosts: &NodeSet, extra: &str) -> NodeSet {
        let Some(record) = lock.record().filter(|_| !hosts.is_empty()) else {
            return hosts.clone();
        };
        let file = lock_file(&self.claim.cluster);
        let command = format!(
            "set -- {} {} {extra}; {QUICK_CLAIM}",
            quote(&file),
            quote(&record)
        );
        // An interrupted run must release hosts whose answer is still on its way.
        let before = self.held.replace_with(|held| held.union(hosts));
        let mut contested = NodeSet::default();
        for (host, reply) in hosts.iter().zip(self.send(hosts, command).await) {
            // `Ours` comes from a second name of a machine that we hold already.
            if !matches!(reply, Some(Reply::Made)) && !before.contains(host) {
                self.held.borrow_mut().remove(host);
            }
            // A renewal that got no answer is tried again soon.
            if reply.is_none() || (!extra.is_empty() && matches!(reply, Some(Reply::Silent(_)))) {
                contested.insert(host.clone());
            }
        }
        contested
    }

    /// Renews the lock and the records while `work` goes on, and notices a take-over.
    pub async fn keep_during<T>(&self, lock: &MaintenanceLock<'_>, work: impl Future<Output = T>) -> T {
        let work = renew_during(work, &self.turn, self.keep(lock));
        lock.keep_during(work).await
    }

    async fn keep(&self, lock: &MaintenanceLock<'_>) -> Infallible {
        loop {
            self.clock.sleep(self.claim.holder.lease / 3).await;
            let _turn = self.turn.lock().await;
            let due = |(host, it): (&NodeName, &Renewal)| (it.due <= self.clock.now()).then(|| host.clone());
            let hosts = self.wanted.borrow().iter().filter_map(due).collect();
            self.renew(lock, &hosts).await;
        }
    }

    async fn renew(&self, lock: &MaintenanceLock<'_>, hosts: &NodeSet) {
        if hosts.is_empty() || self.lost.borrow().is_some() || lock.record().is_none() {
            return;
        }
        let leases = self.wanted.borrow().len().div_ceil(HOSTS_PER_LEASE);
        let extra = self.claim.holder.lease * (leases.clamp(1, MOST_LEASES) - 1) as u32;
        let sent = self.clock.now();
        let others = self
            .claim_quickly(lock, hosts, &extra.as_secs().to_string())
            .await;
        let survey = self.ask(lock, "claim", &others).await;
        if let Some(by) = survey.sightings().first() {
            self.lost.replace(Some(LockError::Lost {
                cluster: self.claim.cluster.clone(),
                why: by.describe(),
            }));
        }
        self.note(hosts, sent, extra);
        self.note(&others, sent, Duration::ZERO);
    }

    /// A record that stays behind expires with its lease.
    pub async fn free(&self) {
        let (file, record) = (lock_file(&self.claim.cluster), self.claim.holder.write());
        let (file, run) = (quote(&file), quote(record.lines().next().unwrap_or_default()));
        let command = format!("read -r run <{file} && [ \"$run\" = {run} ] && exec rm -f {file}");
        self.send(&self.held.take(), command).await;
    }

    async fn ask(&self, lock: &MaintenanceLock<'_>, action: &str, hosts: &NodeSet) -> Survey {
        let Some(record) = lock.record().filter(|_| !hosts.is_empty()) else {
            return Survey::default();
        };
        let before = self.held.replace_with(|held| held.union(hosts));
        let replies = self
            .send(
                hosts,
                lock_command(action, &lock_file(&self.claim.cluster), &record, "", false),
            )
            .await;
        let replies = Vec::from_iter(
            replies
                .into_iter()
                .map(|it| it.unwrap_or(Reply::Silent(String::new()))),
        );
        for (host, reply) in hosts.iter().zip(&replies) {
            if !matches!(reply, Reply::Ours | Reply::Made) && !before.contains(host) {
                self.held.borrow_mut().remove(host);
            }
        }
        Survey {
            names: hosts.iter().map(ToString::to_string).collect(),
            replies,
        }
    }

    /// `None` is for a host that ran the command and printed nothing about the lock.
    async fn send(&self, hosts: &NodeSet, command: String) -> Vec<Option<Reply>> {
        let (command, limit) = (
            CommandLine::from_quoted(command),
            seat_limit(self.claim.holder.lease),
        );
        let replies = hosts.iter().map(async |host| {
            let request = Request::plain(Some(host.clone()), command.clone(), limit, Purpose::Probe);
            match self.transport.carry_out(&request).await {
                Ok(outcome) => read_reply(&outcome.output, &Action::Take),
                Err(_) => Some(Reply::Silent(String::new())),
            }
        });
        stream::iter(replies).buffered(self.fan_out).collect().await
    }
}
