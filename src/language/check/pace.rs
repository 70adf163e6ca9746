//! What `check` tells a plan about the pace of its concurrent blocks.

use std::collections::BTreeMap;

/// The `on` statements that must keep half of each group up, by their starts.
#[derive(Debug, Clone, Default)]
pub(crate) struct Paces {
    /// How many hosts may work at once.
    pub most: BTreeMap<u32, usize>,
    /// Those for which only the run can count.
    pub open: BTreeMap<u32, Disruption>,
}

/// What a block takes down.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Disruption {
    /// A host with a budget of its own is left to that.
    Host,
    /// No budget counts it.
    Unit,
}
