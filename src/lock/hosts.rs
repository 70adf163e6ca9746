//! Extends the lock to each host that a run changes. Another inventory may keep its lock on other nodes.

use std::cell::RefCell;
use std::convert::Infallible;
use std::time::Duration;

use futures_util::stream::{self, StreamExt};

use super::error::LockError;
use super::held::{Claim, MaintenanceLock, PATIENCE, seat_limit};
use super::nodes::{lock_command, read_reply};
use super::seat::{Action, Reply};
use super::survey::Survey;
use crate::inventory::{NodeName, NodeSet};
use crate::library::{QUICK_CLAIM, lock_file};
use crate::messages;
use crate::transport::{Clock, Purpose, Request, Transport};
use crate::value::{CommandLine, quote, write_duration};

/// The records of one run on hosts outside the set of its lock.
pub(crate) struct HostLocks<'a> {
    transport: &'a dyn Transport,
    clock: &'a dyn Clock,
    claim: Claim,
    /// The nodes of the lock itself, and this machine.
    exempt: NodeSet,
    fan_out: usize,
    wanted: RefCell<NodeSet>,
    /// The hosts that have our record, or may have it.
    held: RefCell<NodeSet>,
    lost: RefCell<Option<LockError>>,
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
        }
    }

    /// Locks those of the hosts that are not locked yet. A host that is down or full does not hold up the run.
    pub async fn take(
        &self,
        lock: &MaintenanceLock<'_>,
        hosts: impl Iterator<Item = &NodeName>,
        tell: &dyn Fn(&str),
    ) -> Result<(), LockError> {
        self.lost.borrow().clone().map_or(Ok(()), Err)?;
        let hosts: NodeSet = hosts
            .filter(|it| !self.exempt.contains(it) && !self.wanted.borrow().contains(it))
            .cloned()
            .collect();
        let contested = self.claim_quickly(lock, &hosts).await;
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
        if !hosts.is_empty() {
            self.wanted.replace_with(|wanted| wanted.union(&hosts));
        }
        Ok(())
    }

    /// Returns the hosts that need the whole lock program.
    async fn claim_quickly(&self, lock: &MaintenanceLock<'_>, hosts: &NodeSet) -> NodeSet {
        let Some(record) = lock.record().filter(|_| !hosts.is_empty()) else {
            return hosts.clone();
        };
        let file = lock_file(&self.claim.cluster);
        let command = format!("set -- {} {}; {QUICK_CLAIM}", quote(&file), quote(&record));
        // An interrupted run must release hosts whose answer is still on its way.
        let before = self.held.replace_with(|held| held.union(hosts));
        let mut contested = NodeSet::default();
        for (host, reply) in hosts.iter().zip(self.send(hosts, command).await) {
            // `Ours` comes from a second name of a machine that we hold already.
            if !matches!(reply, Some(Reply::Made)) && !before.contains(host) {
                self.held.borrow_mut().remove(host);
            }
            if reply.is_none() {
                contested.insert(host.clone());
            }
        }
        contested
    }

    /// Renews the records, and notices a take-over.
    pub async fn keep(&self, lock: &MaintenanceLock<'_>) -> Infallible {
        loop {
            self.clock.sleep(self.claim.holder.lease / 3).await;
            let hosts = self.wanted.borrow().clone();
            if self.lost.borrow().is_none()
                && let Some(by) = self.ask(lock, "claim", &hosts).await.sightings().first()
            {
                self.lost.replace(Some(LockError::Lost {
                    cluster: self.claim.cluster.clone(),
                    why: by.describe(),
                }));
            }
        }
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
