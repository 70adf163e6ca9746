//! A cache of evaluations, for the many runs of one plan in a rehearsal. Real runs have none.

use std::any::{Any, TypeId};
use std::cell::RefCell;
use std::hash::{BuildHasher, Hash};
use std::rc::Rc;

use foldhash::HashMap;
use foldhash::quality::FixedState;

use super::executor::Executor;

/// The cache is emptied when it has this many results.
const MOST_RESULTS: usize = 200_000;

/// Results of evaluations, by a hash of everything that they depend on.
///
/// Evaluation is pure: the same expression, variables, groups and replies give the same result. The cache never
/// replaces a probe; it only saves the work on its reply.
#[derive(Debug, Default)]
pub struct EvaluationCache {
    results: RefCell<HashMap<u64, Rc<dyn Any>>>,
}

impl EvaluationCache {
    /// The key of a result of type `T` that depends on `inputs` alone.
    pub(super) fn key<T: Any>(inputs: impl Hash) -> u64 {
        FixedState::default().hash_one((TypeId::of::<T>(), inputs))
    }

    pub(super) fn get_or_insert<T: Any>(&self, key: u64, compute: impl FnOnce() -> T) -> Rc<T> {
        let known = self.results.borrow().get(&key).cloned();
        if let Some(known) = known.and_then(|known| known.downcast().ok()) {
            return known;
        }
        let result = Rc::new(compute());
        let mut results = self.results.borrow_mut();
        if results.len() >= MOST_RESULTS {
            results.clear();
        }
        results.insert(key, result.clone());
        result
    }
}

impl Executor<'_> {
    /// Computes something that needs no probe, and depends only on `inputs` and the groups.
    pub(super) fn cached<T: Any + Clone>(&self, inputs: impl Hash, compute: impl FnOnce() -> T) -> T {
        let Some(cache) = &self.options.evaluation_cache else {
            return compute();
        };
        let key = EvaluationCache::key::<T>((inputs, self.state.borrow().groups.key()));
        T::clone(&cache.get_or_insert(key, compute))
    }
}
