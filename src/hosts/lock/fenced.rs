use async_trait::async_trait;

use super::held::MaintenanceLock;
use super::hosts::HostLocks;
use crate::transport::{Outcome, Purpose, Request, Transport, TransportError};

/// Begins a change only while the maintenance lock is surely held; what changes nothing passes.
pub struct FencedTransport<'a> {
    inner: &'a dyn Transport,
    lock: &'a MaintenanceLock<'a>,
    hosts: Option<&'a HostLocks<'a>>,
}

impl<'a> FencedTransport<'a> {
    /// Stands before a transport.
    pub fn new(inner: &'a dyn Transport, lock: &'a MaintenanceLock<'a>) -> Self {
        FencedTransport {
            inner,
            lock,
            hosts: None,
        }
    }

    /// Also locks each host before its first change.
    pub fn with_hosts(self, hosts: &'a HostLocks<'a>) -> Self {
        FencedTransport {
            hosts: Some(hosts),
            ..self
        }
    }

    async fn confirm(&self, request: &Request) -> Result<(), super::error::LockError> {
        self.lock.confirm().await?;
        match self.hosts {
            Some(hosts) => hosts.take(self.lock, request.node.iter(), &|_| {}).await,
            None => Ok(()),
        }
    }
}

#[async_trait(?Send)]
impl Transport for FencedTransport<'_> {
    async fn carry_out(&self, request: &Request) -> Result<Outcome, TransportError> {
        if request.purpose == Purpose::Act
            && let Err(lost) = self.confirm(request).await
        {
            return Err(TransportError::Locked {
                help: lost.advice(),
                why: lost.to_string(),
            });
        }
        self.inner.carry_out(request).await
    }
}
