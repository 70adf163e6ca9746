//! The watch: is this host still well?
//!
//! It reads a host before the work and after it (`block`), and the host is back only if it is as it was (`comparison`).
//! It looks again at what the work has restarted (`units`, `look`), since a unit can pass every wait and crash later.
//! A command that has restarted something on one host counts as a restart on the others (`commands`).
//! A fault that would show only later fails the last change of its host (`flaws`).
//!
//! `record` holds all that a run knows of a host. `judge` says whether a fault is final, and does nothing else.
//! The interpreter calls the watch at the six moments below, and answers its questions through `Run`.
//! `tests/data/golden/watch` pins what it sends. A resume finds its answers by those paths and commands.

mod block;
mod canary;
mod caps;
mod commands;
mod comparison;
mod excuses;
mod flaws;
mod judge;
mod look;
mod members;
mod missing_units;
mod passes;
mod reading;
mod record;
mod run;
mod systems;
mod units;
mod watched;

use std::cell::RefMut;
use std::time::Duration;

use super::execution_context::{ExecutionContext, Interrupt};
use crate::inventory::NodeName;
use crate::plan::{OnStep, Plan, ServiceTarget};
use crate::shell::Ended;
use crate::syntax::CommandCall;
use commands::BeforeProbe;
pub use judge::{CRASH_LOOP, HOST_DIFFERS};
pub(super) use passes::Trial;
pub(super) use record::{Baseline, HostRecord, Records};
pub(super) use run::{Circumstances, Run, Stop};
use units::UnitChange;

#[derive(Clone, Copy)]
pub(super) struct Watch<'r> {
    pub plan: &'r Plan,
    pub circumstances: Circumstances,
    pub run: &'r dyn Run,
}

/// What a host is about to undergo.
pub(super) enum Change<'c> {
    /// A reboot, a package upgrade or `losing $node`: anything on the host may differ afterwards.
    WholeHost,
    /// The reboot itself, within that.
    Boot,
    /// A statement whose text names the units that it starts and stops, if any.
    Units(Ended),
    /// A command whose effect only a reading can tell.
    Command(&'c CommandCall),
    /// A probe that may be a deploy script.
    Probe,
}

/// What a host has undergone. `before_change` returns it, except for the return of a service.
pub(super) enum Changed<'c> {
    WholeHost,
    Boot,
    Units(Box<UnitChange>),
    Command(&'c CommandCall),
    Probe(Box<BeforeProbe>),
    /// A service has been started, and has passed its `after start` since that time.
    Service(&'c ServiceTarget, Duration),
}

/// How a change has ended.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Went {
    Well,
    Badly,
    /// The host has not replied.
    Unanswered,
}

/// How far the block of a host has come.
pub(super) enum BlockEnd<'o> {
    /// Its steps are done, and the host is still out of its pools.
    Steps { on: &'o OnStep, is_skipped: bool },
    /// The host is back in its pools, and its change is not yet committed.
    Return { on: &'o OnStep, can_roll_back: bool },
    /// A rollback or `put-back` has done what it can.
    Repair,
    /// `put-back` is about to let clients in, so each watched unit must have had its time.
    Absence,
}

/// What the next host is about to leave.
pub(super) enum Leaving<'s> {
    Anything,
    Services(&'s [ServiceTarget]),
}

impl<'r> Watch<'r> {
    /// Notes in `context` how this block is watched, and reads the host if it `changes`.
    pub async fn begin_block(&self, context: &mut ExecutionContext, on: &OnStep, changes: bool) {
        let Some(node) = context.node().cloned() else {
            return;
        };
        context.turn.is_follower = self.has_canary(context.step, &node);
        let watched = self.commands(context, on, &node);
        context.turn.watched = watched.iter().map(|call| call.command.span).collect();
        if !changes || context.turn.is_unchanged {
            return;
        }
        // This block may mean to take the host out of service.
        self.update(&node, HostRecord::forget_members);
        if self.may_compare(context, on) {
            Box::pin(self.read_before_block(context, on, &node)).await;
        }
    }

    pub async fn before_change<'c>(
        &self,
        context: &ExecutionContext,
        change: Change<'c>,
    ) -> Result<Changed<'c>, Interrupt> {
        Ok(match change {
            Change::WholeHost => {
                if let Some(comparison) = self.comparison(context) {
                    Box::pin(comparison.begin()).await?;
                }
                Changed::WholeHost
            }
            Change::Boot => {
                if let Some(comparison) = self.comparison(context) {
                    Box::pin(comparison.before_reboot()).await?;
                }
                Changed::Boot
            }
            Change::Units(ended) => {
                Changed::Units(Box::new(Box::pin(self.before_units(context, ended)).await?))
            }
            Change::Command(call) => {
                Box::pin(self.before_command(context, call)).await?;
                Changed::Command(call)
            }
            Change::Probe => Changed::Probe(Box::new(Box::pin(self.before_probe(context)).await)),
        })
    }

    pub async fn after_change(
        &self,
        context: &ExecutionContext,
        changed: Changed<'_>,
        went: Went,
    ) -> Result<(), Interrupt> {
        match changed {
            Changed::WholeHost => {
                if let Some(comparison) = self.comparison(context).filter(|_| went == Went::Well) {
                    Box::pin(comparison.end()).await?;
                }
            }
            Changed::Boot => {
                if let Some(comparison) = self.comparison(context).filter(|_| went == Went::Well) {
                    Box::pin(comparison.after_reboot()).await?;
                }
            }
            Changed::Units(change) => Box::pin(self.after_units(context, *change, went != Went::Well)).await,
            Changed::Command(_) if went == Went::Unanswered => {}
            Changed::Command(call) => Box::pin(self.after_command(context, call)).await,
            Changed::Probe(before) => Box::pin(self.after_probe(context, *before, went)).await?,
            Changed::Service(target, since) if went == Went::Well => {
                Box::pin(self.add_service(context, target, since)).await;
                self.add_member(context, target);
            }
            Changed::Service(target, _) => Box::pin(self.add_failed_service(context, target)).await,
        }
        Ok(())
    }

    /// Returns whether the host was unwell, and has been repaired.
    pub async fn end_block(&self, context: &ExecutionContext, end: BlockEnd<'_>) -> Result<bool, Interrupt> {
        match end {
            BlockEnd::Steps { on, is_skipped } => {
                return Box::pin(self.after_steps(context, on, is_skipped)).await;
            }
            BlockEnd::Return { on, can_roll_back } => {
                Box::pin(self.watch_canary(context, on, can_roll_back)).await?;
            }
            BlockEnd::Repair => Box::pin(self.after_repair(context)).await?,
            BlockEnd::Absence => Box::pin(self.look_last(context)).await?,
        }
        Ok(false)
    }

    /// Refuses if another host has not stayed well after its change.
    pub async fn before_next_host(
        &self,
        context: &ExecutionContext,
        leaving: Leaving<'_>,
    ) -> Result<(), Interrupt> {
        match leaving {
            Leaving::Anything => self.check_units(context).await,
            Leaving::Services(services) => self.check_members(context, services).await,
        }
    }

    /// A run succeeds only if each host is as it was, and has stayed up.
    pub async fn end_run(&self, context: &ExecutionContext) -> Result<(), Interrupt> {
        Box::pin(self.compare_last(context)).await?;
        Box::pin(self.look_last(context)).await?;
        let services = self.plan.program.guarded_services();
        let services: Vec<_> = services.cloned().map(ServiceTarget::whole).collect();
        Box::pin(self.check_members(context, &services)).await
    }

    pub fn records(&self) -> RefMut<'r, Records> {
        self.run.host_records()
    }

    /// Changes the record of a host, if it has one.
    pub fn update(&self, node: &NodeName, change: impl FnOnce(&mut HostRecord)) {
        if let Some(record) = self.records().get_mut(node) {
            change(record);
        }
    }

    /// The record of a host, which begins empty.
    pub fn record(&self, node: &NodeName) -> RefMut<'r, HostRecord> {
        RefMut::map(self.records(), |records| records.entry(node))
    }

    /// Reads from the record of a host. One without a record gives the default.
    pub fn recall<T: Default>(&self, node: &NodeName, read: impl FnOnce(&HostRecord) -> T) -> T {
        self.records().get(node).map(read).unwrap_or_default()
    }
}
