//! Indexes of long lists. `where it in $list` would otherwise take time by the square of a pool's size.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::Arc;

use foldhash::HashSet;

use crate::value::Value;

/// A shorter list is searched faster than it is indexed.
const SHORTEST: usize = 16;
const MOST_KEPT: usize = 8;

/// A list, which is kept so that no other gets its address, and its texts unless it has other values.
type Index = (Arc<Vec<Value>>, Option<HashSet<Arc<str>>>);

/// The indexes of the lists that were searched last.
#[derive(Debug, Default)]
pub(super) struct TextIndexes(RefCell<VecDeque<Index>>);

impl TextIndexes {
    pub fn find(&self, list: &Arc<Vec<Value>>, text: &str) -> Option<bool> {
        if list.len() < SHORTEST {
            return None;
        }
        let mut indexes = self.0.borrow_mut();
        let at = indexes.iter().position(|(known, _)| Arc::ptr_eq(known, list));
        if at.is_none() {
            let texts = list.iter().map(|value| match value {
                Value::Text(text) if crate::value::bare_text(text) == &**text => Some(text.clone()),
                _ => None,
            });
            indexes.truncate(MOST_KEPT - 1);
            indexes.push_front((list.clone(), texts.collect()));
        }
        Some(indexes[at.unwrap_or(0)].1.as_ref()?.contains(text))
    }
}
