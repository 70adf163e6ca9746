//! Two axes that the tables of a change and of the way back share. They add no rows, but vary those that are there.

use std::collections::HashSet;

/// The host on which a run stops.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Stop {
    First,
    Later,
}

pub(super) const STOPS: [Stop; 2] = [Stop::First, Stop::Later];

/// How the inventory declares the service.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Table {
    /// As in the README, with `watch`, `leave` and `back`.
    Watched,
    Unwatched,
    /// Without `watch`, a row takes half a minute.
    UsualWatch,
    NoPool,
    NoUnit,
}

pub(super) const QUICK_TABLES: [Table; 4] = [Table::Watched, Table::Unwatched, Table::NoPool, Table::NoUnit];

impl Table {
    /// The keys that vary. The program of the unit's name takes a host out with `leave`, and returns it with `back`.
    pub fn keys(self, unit: &str, watch: &str) -> String {
        let mut keys = String::new();
        if self != Table::NoUnit {
            keys += &format!("unit = '{unit}'\n");
        }
        if self != Table::NoPool {
            keys += &format!("leave = '{unit} leave'\nback = '{unit} back'\n");
        }
        match self {
            Table::Unwatched => keys + "watch = '0s'\n",
            Table::UsualWatch => keys,
            _ => keys + &format!("watch = '{watch}'\n"),
        }
    }
}

/// Two values of a row, each with its axis.
pub(super) type Pair = [(usize, String); 2];

pub(super) fn pairs_of(values: &[String]) -> Vec<Pair> {
    let mut pairs = Vec::new();
    for (one, first) in values.iter().enumerate() {
        for (other, second) in values.iter().enumerate().skip(one + 1) {
            pairs.push([(one, first.clone()), (other, second.clone())]);
        }
    }
    pairs
}

/// Takes one of the variants of each row, so that the result has each pair of values that any variant has.
pub(super) fn vary<Row: Copy>(variants: &[Vec<Row>], pairs: fn(Row) -> Vec<Pair>) -> Vec<Row> {
    let mut missing: HashSet<Pair> = variants.iter().flatten().flat_map(|row| pairs(*row)).collect();
    let mut rows = Vec::new();
    for (number, choices) in variants.iter().enumerate() {
        // Among equals, each gets its turn. The step shares no factor with the length of an axis.
        let in_turn = choices
            .iter()
            .cycle()
            .skip(number * 11 % choices.len())
            .take(choices.len());
        let best = in_turn.max_by_key(|row| count_missing(&pairs(**row), &missing));
        let best = *best.expect("each row has a variant");
        for pair in pairs(best) {
            missing.remove(&pair);
        }
        rows.push(best);
    }
    assert!(missing.is_empty(), "no row has {missing:?}");
    rows
}

pub(super) fn count_missing(pairs: &[Pair], missing: &HashSet<Pair>) -> usize {
    pairs.iter().filter(|pair| missing.contains(*pair)).count()
}
