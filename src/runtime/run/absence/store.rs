//! Keeps the records on the lock's nodes as the run has them in memory.
//!
//! Each node has a writer of its own, which works beside the run. So a node that is off holds nobody up, its writes cannot
//! overtake each other, and it gets every record again after its reboot has emptied `/var/tmp`.

use std::cell::{Ref, RefCell};
use std::convert::Infallible;

use futures_util::future::join_all;
use tokio::sync::Notify;

use crate::inventory::{Absence, Absences, BACK, NodeName, NodeSet, UNKNOWN};
use crate::lock::AbsenceBoard;
use crate::run::Author;

#[derive(Default)]
pub struct AbsenceStore {
    absences: RefCell<Absences>,
    /// The nodes whose last write has failed. They are tried again at the next change.
    failed: RefCell<NodeSet>,
    changed: Notify,
}

impl AbsenceStore {
    pub fn borrow(&self) -> Ref<'_, Absences> {
        self.absences.borrow()
    }

    pub fn replace(&self, absences: Absences) {
        self.absences.replace(absences);
    }

    /// Works out what a run has to do with each record.
    pub fn claim(&self, author: &Author, without: &NodeSet, is_resume: bool) {
        for record in &mut self.absences.borrow_mut().records {
            record.standing = author.standing_of(record, without, is_resume);
        }
    }

    /// Replaces the record with the same files.
    pub fn put(&self, mut record: Absence) {
        let records = &mut self.absences.borrow_mut().records;
        let earlier = records.iter().position(|it| it.files == record.files);
        let serial = earlier.map_or(0, |at| records.remove(at).serial());
        record.serial = serial.saturating_add(1).to_string();
        records.insert(earlier.unwrap_or_default(), record);
        self.retry();
    }

    /// Notes that the host of a record is back.
    pub fn close(&self, record: &Absence) {
        self.put(Absence {
            host: record.host.clone(),
            address: record.address.clone(),
            files: record.files.clone(),
            state: BACK.to_owned(),
            ..Absence::default()
        });
    }

    pub fn note_reboot(&self, node: &NodeName) {
        self.absences.borrow_mut().copies.remove(node);
        self.retry();
    }

    fn retry(&self) {
        self.failed.take();
        self.changed.notify_waiters();
    }

    /// Waits until so many of the nodes have every record, or no more will. Returns how many have.
    pub async fn wait_for(&self, nodes: &NodeSet, needed: usize) -> usize {
        let wanted = Vec::from_iter(self.known().map(|it| (it.files.clone(), it.serial())));
        loop {
            let changed = self.changed.notified();
            let has_all = |node: &&NodeName| {
                wanted
                    .iter()
                    .all(|(files, serial)| self.serial_on(node, files) >= *serial)
            };
            let (done, behind): (Vec<_>, Vec<_>) = nodes.iter().partition(has_all);
            if done.len() >= needed || behind.iter().all(|it| self.failed.borrow().contains(it)) {
                return done.len();
            }
            changed.await;
        }
    }

    fn known(&self) -> impl Iterator<Item = Absence> + use<> {
        let mut records = self.borrow().records.clone();
        records.retain(|it| it.state != UNKNOWN);
        records.into_iter()
    }

    fn serial_on(&self, node: &NodeName, files: &str) -> u64 {
        let absences = self.borrow();
        let copy = absences.copies.get(node).and_then(|it| it.get(files));
        copy.copied().unwrap_or_default()
    }

    /// The writers.
    pub async fn serve(&self, board: &AbsenceBoard<'_>) -> Infallible {
        let nodes = board.nodes();
        join_all(nodes.iter().map(|node| self.serve_node(board, node))).await;
        std::future::pending().await
    }

    async fn serve_node(&self, board: &AbsenceBoard<'_>, node: &NodeName) {
        loop {
            let changed = self.changed.notified();
            let is_due = |it: &&Absence| it.state != UNKNOWN && self.serial_on(node, &it.files) < it.serial();
            let due = Vec::from_iter(self.borrow().records.iter().filter(is_due).cloned());
            if due.is_empty() || self.failed.borrow().contains(node) {
                changed.await;
                continue;
            }
            if board.store(node, &due).await {
                let copies = &mut self.absences.borrow_mut().copies;
                let stored = due.iter().map(|it| (it.files.clone(), it.serial()));
                copies.entry(node.clone()).or_default().extend(stored);
            } else {
                self.failed.borrow_mut().insert(node.clone());
            }
            self.changed.notify_waiters();
        }
    }

    /// Waits for the last writes, and removes the files of the hosts that are back.
    pub async fn finish(&self, board: &AbsenceBoard<'_>) {
        let answered = self.borrow().answered.clone();
        self.retry();
        let stored = self.wait_for(&answered, answered.len()).await;
        let back = Vec::from_iter(self.known().filter(|it| it.state == BACK));
        // The word of a host's return goes last, and only if no other copy is left.
        if !back.is_empty() && stored == board.nodes().len() && board.remove(&back, "state: back").await {
            board.remove(&back, "-").await;
        }
    }
}
