//! Finds out which line of an old block has become which line of the new one.

use std::collections::{HashMap, VecDeque};

use super::line::Line;
use crate::report::common_items;

/// For each new line, the index of the old line that it was. `forms` are the normal forms of the lines.
///
/// A wrong pair hides nothing: whatever differs between its two lines is reported.
pub(super) fn pair_lines(lines: [&[Line<'_>]; 2], forms: [&[String]; 2]) -> Vec<Option<usize>> {
    let mut former = vec![None; lines[1].len()];
    let mut is_paired = lines.map(|it| vec![false; it.len()]);
    for (old, new) in common_items(forms[0], forms[1]) {
        former[new] = Some(old);
        (is_paired[0][old], is_paired[1][new]) = (true, true);
    }
    // Lines in one gap have the same unchanged lines before them.
    let gaps = is_paired.each_ref().map(|it| count_before(it.iter().copied()));
    let mut pair_by = |is_local: bool, key: &dyn Fn(usize, usize) -> Option<String>| {
        let place = |side: usize, index: usize| {
            let gap = is_local.then_some(gaps[side][index]);
            Some((gap, lines[side][index].kind(), key(side, index)?))
        };
        let mut waiting: HashMap<_, VecDeque<usize>> = HashMap::new();
        for old in (0..lines[0].len()).filter(|old| !is_paired[0][*old]) {
            if let Some(key) = place(0, old) {
                waiting.entry(key).or_default().push_back(old);
            }
        }
        for (new, former) in former.iter_mut().enumerate().filter(|(_, it)| it.is_none()) {
            if let Some(old) = place(1, new).and_then(|key| waiting.get_mut(&key)?.pop_front()) {
                *former = Some(old);
                is_paired[0][old] = true;
            }
        }
    };
    let inner = |side: usize, index: usize| lines[side][index].blocks().into_iter().flatten();
    pair_by(false, &|side, index| Some(forms[side][index].clone()));
    pair_by(true, &|side, index| Some(inner(side, index).next()?.whole()));
    pair_by(true, &|side, index| Some(inner(side, index).last()?.whole()));
    for is_local in [true, false] {
        pair_by(is_local, &|side, index| Some(lines[side][index].head()));
        pair_by(is_local, &|side, index| lines[side][index].subject());
    }
    pair_by(true, &|_, _| Some(String::new()));
    former
}

/// For each item, how many before it are true.
pub(super) fn count_before(items: impl Iterator<Item = bool>) -> Vec<usize> {
    let counts = items.scan(0, |count, it| {
        Some(std::mem::replace(count, *count + usize::from(it)))
    });
    counts.collect()
}

/// For each new line, whether it has moved among the lines for which `counts` holds.
pub(super) fn find_moved(former: &[Option<usize>], counts: impl Fn(usize) -> bool) -> Vec<bool> {
    let pairs = former.iter().enumerate().filter(|(new, _)| counts(*new));
    let (places, order): (Vec<usize>, Vec<usize>) =
        pairs.filter_map(|(new, old)| Some((new, (*old)?))).unzip();
    let mut sorted = order.clone();
    sorted.sort_unstable();
    let mut has_moved = vec![false; former.len()];
    places.iter().for_each(|new| has_moved[*new] = true);
    for (_, index) in common_items(&sorted, &order) {
        has_moved[places[index]] = false;
    }
    has_moved
}
