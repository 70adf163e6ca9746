//! How parts of an event are written, where their own types say less or more.

use serde::{Deserialize, Serialize};

/// Where something is written, as people name it. All fields are empty when it has no place.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct WrittenSpan {
    /// The file's name as it was given.
    pub file: String,
    /// From 1.
    pub line: usize,
    /// In characters, from 1.
    pub column: usize,
    /// How much of the text belongs to it, in bytes; 0: to the end of the line.
    #[serde(default, skip_serializing_if = "is_nothing")]
    pub length: u32,
}

// `serde` passes a reference.
fn is_nothing(length: &u32) -> bool {
    *length == 0
}

/// A length of time, in milliseconds.
pub(super) mod milliseconds {
    use std::time::Duration;

    use serde::{Deserialize, Deserializer, Serializer};

    pub fn of(length: Duration) -> u64 {
        u64::try_from(length.as_millis()).unwrap_or(u64::MAX)
    }

    pub fn serialize<S: Serializer>(length: &Duration, out: S) -> Result<S::Ok, S::Error> {
        out.serialize_u64(of(*length))
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Duration, D::Error> {
        u64::deserialize(from).map(Duration::from_millis)
    }
}

/// A set of nodes, folded.
pub(super) mod folded {
    use serde::{Deserialize, Deserializer, Serializer};

    use crate::inventory::{NodeName, NodeSet};

    pub fn serialize<S: Serializer>(nodes: &NodeSet, out: S) -> Result<S::Ok, S::Error> {
        out.collect_str(nodes)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<NodeSet, D::Error> {
        String::deserialize(from).map(|text| read(&text))
    }

    /// What cannot be unfolded is one name: a journal is read whole, whatever a node was called.
    pub fn read(text: &str) -> NodeSet {
        match text {
            "" => NodeSet::default(),
            _ => NodeSet::expand(text).unwrap_or_else(|_| NodeSet::from_iter([NodeName::from(text)])),
        }
    }
}

/// The nodes of an `on`, with their number for programs that do not unfold sets.
pub(super) mod counted {
    use serde::{Deserialize, Deserializer, Serialize, Serializer};

    use super::folded;
    use crate::inventory::NodeSet;

    #[derive(Serialize, Deserialize)]
    struct Counted {
        nodes: String,
        #[serde(default)]
        node_count: usize,
    }

    pub fn serialize<S: Serializer>(nodes: &NodeSet, out: S) -> Result<S::Ok, S::Error> {
        let counted = Counted {
            nodes: nodes.to_string(),
            node_count: nodes.len(),
        };
        counted.serialize(out)
    }

    pub fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<NodeSet, D::Error> {
        Counted::deserialize(from).map(|counted| folded::read(&counted.nodes))
    }
}
