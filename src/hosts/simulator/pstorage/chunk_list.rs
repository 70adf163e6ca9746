//! The chunks of a cluster, with cached sums over them.

use std::cell::{Cell, RefCell};
use std::hash::BuildHasher;
use std::ops::{Deref, DerefMut};
use std::rc::Rc;

use foldhash::quality::FixedState;

use super::servers::ChunkServer;

/// A chunk and the places of the servers that hold a replica.
#[derive(Debug, Clone, Hash)]
pub(in crate::simulator) struct Chunk {
    pub replicas: Vec<usize>,
    pub(in crate::simulator) is_deleting: bool,
}

/// All chunks. They change rarely, while a rehearsal copies and counts them at each step. So copies share them, and
/// sums are kept until the next mutable access.
#[derive(Debug, Clone, Default)]
pub(in crate::simulator) struct ChunkList {
    chunks: Rc<Vec<Chunk>>,
    fingerprint: Cell<Option<u64>>,
    shortages: RefCell<Vec<Shortage>>,
}

/// How many chunks have fewer than `least` replicas on the servers that count.
#[derive(Debug, Clone)]
struct Shortage {
    counts: Vec<bool>,
    least: usize,
    chunks: usize,
}

/// How many such sums are kept.
const MOST_SHORTAGES: usize = 3;

impl ChunkList {
    /// A hash of where all replicas are.
    pub fn fingerprint(&self) -> u64 {
        let known = self.fingerprint.get();
        let fingerprint = known.unwrap_or_else(|| FixedState::default().hash_one(&self.chunks));
        self.fingerprint.set(Some(fingerprint));
        fingerprint
    }

    /// How many chunks have fewer than `least` replicas on the servers that count.
    pub fn count_below(
        &self,
        least: usize,
        servers: &[ChunkServer],
        counts: impl Fn(&ChunkServer) -> bool,
    ) -> usize {
        let mut shortages = self.shortages.borrow_mut();
        let is_it = |known: &&Shortage| {
            known.least == least && known.counts.iter().copied().eq(servers.iter().map(&counts))
        };
        if let Some(known) = shortages.iter().find(is_it) {
            return known.chunks;
        }
        let counts: Vec<bool> = servers.iter().map(counts).collect();
        let is_short =
            |chunk: &&Chunk| chunk.replicas.iter().filter(|server| counts[**server]).count() < least;
        let chunks = self.iter().filter(is_short).count();
        shortages.truncate(MOST_SHORTAGES - 1);
        shortages.insert(
            0,
            Shortage {
                counts,
                least,
                chunks,
            },
        );
        chunks
    }
}

impl Deref for ChunkList {
    type Target = Vec<Chunk>;

    fn deref(&self) -> &Vec<Chunk> {
        &self.chunks
    }
}

impl DerefMut for ChunkList {
    fn deref_mut(&mut self) -> &mut Vec<Chunk> {
        self.fingerprint.set(None);
        self.shortages.get_mut().clear();
        Rc::make_mut(&mut self.chunks)
    }
}
