//! The members that a run has taken down and not brought back. The summary and a resume both read this account.

use std::collections::{BTreeMap, BTreeSet};

use foldhash::HashMap;

use super::EventKind;
use crate::inventory::{NodeName, NodeSet};

/// A service, by its name without instances, on a node.
pub(crate) type Member = (String, NodeName);

/// A member is away from the first change after its token was taken until the token is returned.
#[derive(Debug, Clone, Default)]
pub struct AwayMembers {
    away: BTreeSet<Member>,
    /// The tokens of nodes that have had no change since. After a refusal these members are still healthy.
    leaving: HashMap<NodeName, Vec<String>>,
}

impl AwayMembers {
    pub fn take<S>(&mut self, event: &EventKind<S>) {
        match event {
            EventKind::TokenTaken { service, node, .. } => {
                self.leaving
                    .entry(node.clone())
                    .or_default()
                    .push(service.clone());
            }
            EventKind::TokenReturned { service, node } => {
                self.away.remove(&(service.clone(), node.clone()));
                self.leaving
                    .entry(node.clone())
                    .or_default()
                    .retain(|it| it != service);
            }
            _ => {}
        }
    }

    /// A change has been sent to a node.
    pub fn take_change(&mut self, node: &NodeName) {
        let services = self.leaving.remove(node).into_iter().flatten();
        self.away.extend(services.map(|it| (it, node.clone())));
    }

    pub fn members(&self) -> &BTreeSet<Member> {
        &self.away
    }

    pub fn by_service(&self) -> BTreeMap<String, NodeSet> {
        let mut all: BTreeMap<String, NodeSet> = BTreeMap::new();
        for (service, node) in &self.away {
            all.entry(service.clone()).or_default().insert(node.clone());
        }
        all
    }
}
