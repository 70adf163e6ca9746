//! Lines in the form of /etc/hosts: an address and the names of one machine.

use core::net::IpAddr;
use std::collections::{HashMap, HashSet};

use super::draft::Draft;
use super::hosts::without_zone;
use crate::inventory::InventoryError;
use crate::inventory::read::source::Source;
use crate::inventory::read::tree::{Kind, Tree};

struct Entry<'s> {
    address: IpAddr,
    /// The address as it is written, then the names.
    words: Vec<&'s str>,
}

impl<'s> Entry<'s> {
    fn read(line: &'s str) -> Option<Entry<'s>> {
        let words: Vec<&str> = line.split('#').next()?.split_whitespace().collect();
        let address = without_zone(words.first()?).parse().ok()?;
        // `10.0.0.1 10.0.0.2` and `10.0.0.1 node[1-3]` are sets of hosts.
        let is_name =
            |word: &&str| word.parse::<IpAddr>().is_err() && !word.contains(['[', ',', ':', '=', '!']);
        (words.len() > 1 && words[1..].iter().all(is_name)).then_some(Entry { address, words })
    }

    /// Whether it is one of the lines that a system writes by itself, and no machine to log in to.
    fn is_built_in(&self) -> bool {
        let name = self.words[1];
        self.address.is_multicast()
            || self.address.is_unspecified()
            || name.starts_with("ip6-")
            || ["localhost", "localhost4", "localhost6", "broadcasthost"]
                .contains(&name.split('.').next().unwrap_or(name))
    }
}

/// Whether a line has the form of /etc/hosts.
pub(in crate::inventory::read) fn is_hosts_line(line: &str) -> bool {
    Entry::read(line).is_some()
}

/// Adds the machines of these lines to `draft`, and takes their lines out.
pub(super) fn take_machines(
    draft: &mut Draft,
    source: &Source,
    lines: &mut Vec<&str>,
) -> Result<(), InventoryError> {
    let mut entries: Vec<Entry<'_>> = lines.iter().filter_map(|line| Entry::read(line)).collect();
    if names_users(&entries) {
        return Ok(());
    }
    lines.retain(|line| !is_hosts_line(line));
    entries.retain(|entry| !entry.is_built_in());
    // Debian gives a machine's own name a loopback address, too; the other one is how it is reached.
    entries.sort_by_key(|entry| entry.address.is_loopback());
    // Lines with one address or one first name are one machine.
    let mut machines: Vec<Vec<&str>> = Vec::new();
    let mut known: HashMap<&str, usize> = HashMap::new();
    let mut shared = HashSet::new();
    for entry in &entries {
        let at = entry.words[..2].iter().find_map(|word| known.get(word).copied());
        let at = at.unwrap_or_else(|| {
            machines.push(Vec::new());
            machines.len() - 1
        });
        for word in &entry.words {
            match known.insert(word, at) {
                Some(other) if other == at => {}
                other => {
                    machines[at].push(word);
                    shared.extend(other.map(|_| *word));
                }
            }
        }
    }
    for words in machines {
        let [address, name, others @ ..] = &words[..] else {
            continue;
        };
        let place = source.place_of(name);
        draft.add_host(name, None, None, &place)?;
        let kind = Kind::Text((*address).to_owned());
        draft.set_of_host(name, "ansible_host", &Tree { kind, place })?;
        draft.add_aliases(
            name,
            others.iter().copied().filter(|other| !shared.contains(other)),
        );
    }
    Ok(())
}

/// Whether the lines are parallel-ssh's `HOST USER`: one user is root, or has several hosts.
fn names_users(entries: &[Entry<'_>]) -> bool {
    let mut seen = HashSet::new();
    entries
        .iter()
        .all(|entry| entry.words.len() == 2 && !entry.is_built_in())
        && entries
            .iter()
            .any(|entry| entry.words[1] == "root" || !seen.insert((entry.words[1], entry.address.is_ipv4())))
}
