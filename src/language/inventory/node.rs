use std::cmp::Ordering;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

/// A node's name as the inventory writes it.
///
/// Ordered as people count: `mds2` before `mds10`. It does not borrow as `str`, since text has
/// another order and a sorted map would look in the wrong place.
#[derive(Debug, Clone, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeName(Arc<str>);

impl NodeName {
    /// The name as text.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl From<&str> for NodeName {
    fn from(name: &str) -> Self {
        NodeName(name.into())
    }
}

impl From<String> for NodeName {
    fn from(name: String) -> Self {
        NodeName(name.into())
    }
}

impl fmt::Display for NodeName {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.pad(&self.0)
    }
}

impl Ord for NodeName {
    fn cmp(&self, other: &Self) -> Ordering {
        // Most names that are compared differ only in the number at their end.
        let (left, right) = (self.0.as_bytes(), other.0.as_bytes());
        let same = left.iter().zip(right).take_while(|(a, b)| a == b).count();
        let is_number = |name: &[u8]| name[same..].iter().all(u8::is_ascii_digit);
        if left.len() == right.len() && is_number(left) && is_number(right) {
            return left.get(same).cmp(&right.get(same));
        }
        let stem = left[..same]
            .iter()
            .rposition(|it| !it.is_ascii_digit())
            .map_or(0, |at| at + 1);
        natural(&left[stem..], &right[stem..]).then_with(|| self.0.cmp(&other.0))
    }
}

impl PartialOrd for NodeName {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

/// Compares runs of digits by their number and the rest byte by byte.
fn natural(mut left: &[u8], mut right: &[u8]) -> Ordering {
    loop {
        match (left.first(), right.first()) {
            (None, None) => return Ordering::Equal,
            (None, Some(_)) => return Ordering::Less,
            (Some(_), None) => return Ordering::Greater,
            (Some(a), Some(b)) if a.is_ascii_digit() && b.is_ascii_digit() => {
                let (one, rest_left) = digits(left);
                let (two, rest_right) = digits(right);
                let (bare_one, bare_two) = (without_zeros(one), without_zeros(two));
                let order = bare_one
                    .len()
                    .cmp(&bare_two.len())
                    .then_with(|| bare_one.cmp(bare_two));
                if order != Ordering::Equal {
                    return order;
                }
                (left, right) = (rest_left, rest_right);
            }
            (Some(a), Some(b)) if a == b => (left, right) = (&left[1..], &right[1..]),
            (Some(a), Some(b)) => return a.cmp(b),
        }
    }
}

fn digits(text: &[u8]) -> (&[u8], &[u8]) {
    let end = text
        .iter()
        .position(|byte| !byte.is_ascii_digit())
        .unwrap_or(text.len());
    text.split_at(end)
}

fn without_zeros(digits: &[u8]) -> &[u8] {
    let start = digits
        .iter()
        .position(|digit| *digit != b'0')
        .unwrap_or(digits.len());
    &digits[start..]
}

/// Replaces a node's name by `$node`, so that equal commands of several nodes compare as equal.
pub fn forget_node(words: &str, node: &NodeName) -> String {
    let name = node.as_str();
    let is_part = |letter: char| letter.is_alphanumeric() || "-_.".contains(letter);
    let mut forgotten = String::with_capacity(words.len());
    let mut rest = words;
    while let Some(at) = rest.find(name) {
        let (before, after) = (&rest[..at], &rest[at + name.len()..]);
        let is_whole = !before.ends_with(is_part) && !after.starts_with(is_part);
        forgotten.push_str(before);
        forgotten.push_str(if is_whole { "$node" } else { name });
        rest = after;
    }
    forgotten + rest
}

/// Replaces `$node` by a node's name. For several nodes it stays.
pub fn name_node(words: &str, nodes: &str) -> String {
    if nodes.is_empty() || nodes.contains(['[', ',']) || !words.contains("$node") {
        return words.to_owned();
    }
    let mut pieces = words.split("$node");
    let mut named = pieces.next().unwrap_or("").to_owned();
    for piece in pieces {
        let is_longer = piece.starts_with(|next: char| next.is_alphanumeric() || "-_.".contains(next));
        named.push_str(if is_longer { "$node" } else { nodes });
        named.push_str(piece);
    }
    named
}

/// A node as the inventory describes it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Node {
    /// The name used everywhere.
    pub name: NodeName,
    /// Where it is reached, when that is not its name.
    pub address: Option<String>,
    /// Other names and addresses that outputs may call it by.
    pub aliases: Vec<String>,
    /// How it is logged in to, where the inventory says so.
    pub login: Login,
    /// What commands find in their environment there, such as `ETCDCTL_CACERT`.
    pub environment: BTreeMap<String, String>,
    /// What else is known of it, such as `rack`: read in a script as `$node.rack`.
    pub variables: BTreeMap<String, String>,
    /// What the inventory knows under a name and cannot be read here, with what it is: `a
    /// template of Ansible`.
    pub withheld: BTreeMap<String, String>,
}

impl Node {
    /// A node of which nothing is known but its name.
    pub fn new(name: NodeName) -> Node {
        Node {
            name,
            address: None,
            aliases: Vec::new(),
            login: Login::default(),
            environment: BTreeMap::new(),
            variables: BTreeMap::new(),
            withheld: BTreeMap::new(),
        }
    }
}

/// Whether a shell takes a name for one of the environment.
pub(super) fn is_environment_name(name: &str) -> bool {
    !name.starts_with(|letter: char| letter.is_ascii_digit())
        && !name.is_empty()
        && name
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
}

/// How a node is logged in to; what is not said here, the configuration of `ssh` says.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Login {
    /// The port of its ssh server.
    pub port: Option<u16>,
    /// Who logs in.
    pub user: Option<String>,
    /// The file of the private key.
    pub identity: Option<String>,
    /// More words for the command line of `ssh`, such as `-o` and `ProxyJump=gate`.
    pub arguments: Vec<String>,
    /// Whether it is this machine, and no connection is made.
    pub is_local: bool,
    /// Why quorate cannot log in to it, if so: it has no ssh, or only another tool can read how.
    pub refusal: Option<String>,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_node_in_hand_is_forgotten_and_named_again() {
        let cases = [
            // what is said of node1, with the node forgotten, and named again
            (
                "mds-available node1",
                "mds-available $node",
                "mds-available node1",
            ),
            (
                "node1 and node10, not-node1",
                "$node and node10, not-node1",
                "node1 and node10, not-node1",
            ),
            ("losing=$node", "losing=$node", "losing=node1"),
            ("rack of $node.rack", "rack of $node.rack", "rack of $node.rack"),
            ("nothing", "nothing", "nothing"),
        ];
        for (said, forgotten, named) in cases {
            assert_eq!(forget_node(said, &"node1".into()), forgotten);
            assert_eq!(name_node(forgotten, "node1"), named);
        }
        assert_eq!(name_node("losing=$node", "node[1-2]"), "losing=$node");
    }
}
