//! Indexes of long lists. `where it in $list` would otherwise take time by the square of a pool's size.

use std::cell::RefCell;
use std::collections::VecDeque;
use std::sync::Arc;

use foldhash::HashSet;

use crate::value::{Value, bare_text, has_mask, text_of};

/// A shorter list is searched faster than it is indexed.
const SHORTEST: usize = 16;
const MOST_KEPT: usize = 8;

/// A list, which is kept so that no other gets its address; its texts unless it has other values; and its numbers
/// without their leading zeros.
type Index = (Arc<Vec<Value>>, Option<HashSet<Arc<str>>>, HashSet<String>);

/// The indexes of the lists that were searched last.
#[derive(Debug, Default)]
pub(super) struct TextIndexes(RefCell<VecDeque<Index>>);

impl TextIndexes {
    pub fn find(&self, list: &Arc<Vec<Value>>, text: &str) -> Option<bool> {
        if list.len() < SHORTEST {
            return None;
        }
        let mut indexes = self.0.borrow_mut();
        let at = indexes.iter().position(|(known, ..)| Arc::ptr_eq(known, list));
        if at.is_none() {
            let texts = list.iter().map(|value| match value {
                Value::Text(text) if bare_text(text) == **text && !has_mask(text) => Some(text.clone()),
                _ => None,
            });
            indexes.truncate(MOST_KEPT - 1);
            let numbers = list
                .iter()
                .filter_map(|it| Some(unpadded(text_of(it)?)?.to_owned()));
            indexes.push_front((list.clone(), texts.collect(), numbers.collect()));
        }
        let (_, texts, numbers) = &indexes[at.unwrap_or(0)];
        let is_there = texts.as_ref()?.contains(text);
        if !is_there && unpadded(text).is_some_and(|it| numbers.contains(it)) {
            return None;
        }
        Some(is_there)
    }
}

/// Digits without their leading zeros.
pub(super) fn unpadded(text: &str) -> Option<&str> {
    let is_number = !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    is_number.then(|| text.trim_start_matches('0'))
}
