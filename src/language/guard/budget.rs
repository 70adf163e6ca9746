use std::collections::BTreeSet;
use std::fmt;

use crate::inventory::{NodeName, NodeSet};

/// How many members a role may lose at a time.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Budget {
    /// Less than half of its members.
    Minority,
    /// So many nodes, each with all its instances.
    Nodes(u32),
    /// So many failure domains, told apart by this inventory variable.
    Domains(u32, String),
    /// Not one.
    None,
}

/// What a loss would come to, counted in the budget's unit.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Loss {
    /// All members.
    pub members: usize,
    /// How many would be away.
    pub away: usize,
    /// How many may be away.
    pub may_be_away: usize,
    /// The nodes that would be away.
    pub nodes: NodeSet,
}

/// One member of a role. A host may have several.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Member {
    /// `None` if the inventory does not know it. It then counts as down.
    pub host: Option<NodeName>,
    /// `None` if that is unknown, here and below.
    pub is_up: Option<bool>,
    pub votes: Option<bool>,
}

impl Loss {
    /// Whether the role survives it.
    pub fn is_allowed(&self) -> bool {
        self.away <= self.may_be_away
    }

    /// How many must stay.
    pub fn must_stay(&self) -> usize {
        self.members.saturating_sub(self.may_be_away)
    }
}

impl Budget {
    /// A percentage of so many nodes: rounded down, but at least one.
    pub fn share_of(percent: u32, members: usize) -> Budget {
        Budget::Nodes((members as u32 * percent / 100).max(u32::from(percent > 0)))
    }

    /// How many of `members` may be away, in the budget's own unit.
    ///
    /// # Source
    ///
    /// A cluster works while a majority of its configured members runs: n/2 + 1, rounded down.
    pub fn of(&self, members: usize) -> usize {
        match self {
            Budget::Minority => members.saturating_sub(1) / 2,
            Budget::Nodes(count) | Budget::Domains(count, _) => *count as usize,
            Budget::None => 0,
        }
    }

    /// What it would come to if `losing` went down, too. Whatever is unknown counts in the way that refuses.
    pub fn loss(
        &self,
        members: &[Member],
        losing: Option<&NodeName>,
        domain: &dyn Fn(&NodeName) -> String,
    ) -> Loss {
        let is_going = |it: &Member| losing.is_some() && it.host.as_ref() == losing;
        let is_away = |it: &Member| it.is_up != Some(true) || it.host.is_none() || is_going(it);
        let hosts_away = |members: &[&Member]| -> NodeSet {
            members
                .iter()
                .filter(|it| is_away(it))
                .filter_map(|it| it.host.clone())
                .collect()
        };
        let all = Vec::from_iter(members);
        if *self != Budget::Minority {
            let hosts = members.iter().filter_map(|it| it.host.clone()).collect();
            let strangers = members.iter().filter(|it| it.host.is_none()).count();
            return self.count(&hosts, &hosts_away(&all), strangers, domain);
        }
        let among = |members: &[&Member]| Loss {
            members: members.len(),
            away: members.iter().filter(|it| is_away(it)).count(),
            may_be_away: self.of(members.len()),
            nodes: hosts_away(members),
        };
        let own = Vec::from_iter(members.iter().filter(|it| is_going(it)));
        // Members without a vote still go only a few at a time: they serve clients.
        if !own.is_empty() && own.iter().all(|it| it.votes == Some(false)) {
            return among(&all);
        }
        let of_voters = among(&Vec::from_iter(
            members.iter().filter(|it| it.votes.unwrap_or(is_away(it))),
        ));
        let may_lack_vote = !own.is_empty() && own.iter().all(|it| it.votes != Some(true));
        if may_lack_vote && of_voters.is_allowed() {
            return among(&all);
        }
        of_voters
    }

    /// What it would come to if the members in `away` were away, and `strangers` more of which
    /// nobody knows where they are; `domain` names a node's failure domain. A member counts once,
    /// and a node that is no member does not count.
    pub fn count(
        &self,
        members: &NodeSet,
        away: &NodeSet,
        strangers: usize,
        domain: &dyn Fn(&NodeName) -> String,
    ) -> Loss {
        let nodes = away.intersection(members);
        let count = match self {
            Budget::Domains(..) => nodes.iter().map(domain).collect::<BTreeSet<String>>().len(),
            _ => nodes.len(),
        };
        let all = members.len() + strangers;
        Loss {
            members: all,
            away: count + strangers,
            may_be_away: self.of(all),
            nodes,
        }
    }
}

impl fmt::Display for Budget {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let plural = |count: u32| if count == 1 { "" } else { "s" };
        match self {
            Budget::Minority => write!(out, "a minority"),
            Budget::Nodes(count) => write!(out, "{count} node{}", plural(*count)),
            Budget::Domains(count, domain) => write!(out, "{count} {domain}{}", plural(*count)),
            Budget::None => write!(out, "none"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_minority_can_be_lost() {
        let cases = [
            // what is asked, members, may be lost
            ("none can lose nothing", 0, 0),
            ("one alone can lose nothing", 1, 0),
            ("two need both", 2, 0),
            ("four lose one, like three", 4, 1),
            ("five lose two", 5, 2),
        ];
        for (what, members, lost) in cases {
            assert_eq!(Budget::Minority.of(members), lost, "{what}");
        }
    }

    /// Every cluster of up to four members on three hosts, with every way to fill in what is unknown.
    #[test]
    fn allowed_loss_leaves_a_majority_of_voters() {
        let (hosts, answers) = (
            ["a", "b", "c"].map(NodeName::from),
            [Some(true), Some(false), None],
        );
        let mut allowed = 0;
        for size in 1..=4 {
            for number in 0..27_usize.pow(size) {
                let member = |place| {
                    let digit = number / 27_usize.pow(place);
                    Member {
                        host: Some(hosts[digit % 3].clone()),
                        is_up: answers[digit / 3 % 3],
                        votes: answers[digit / 9 % 3],
                    }
                };
                let members = Vec::from_iter((0..size).map(member));
                let is_going = |it: &Member| it.host.as_ref() == Some(&hosts[0]);
                if !is_going(&members[0])
                    || !Budget::Minority
                        .loss(&members, Some(&hosts[0]), &ToString::to_string)
                        .is_allowed()
                {
                    continue;
                }
                allowed += 1;
                for filled in 0..1 << (2 * size) {
                    let guess = |bit: usize| filled >> bit & 1 == 1;
                    let voters = members
                        .iter()
                        .enumerate()
                        .filter(|(at, it)| it.votes.unwrap_or(guess(2 * at)));
                    let voters = Vec::from_iter(voters);
                    let staying = voters
                        .iter()
                        .filter(|(at, it)| !is_going(it) && it.is_up.unwrap_or(guess(2 * at + 1)));
                    let loses_voter = voters.iter().any(|(_, it)| is_going(it));
                    assert!(!loses_voter || 2 * staying.count() > voters.len(), "{members:?}");
                }
            }
        }
        assert!(allowed > 1000, "{allowed}");
    }

    #[test]
    fn a_member_counts_once_and_a_domain_once() {
        let set = |names: &[&str]| {
            names
                .iter()
                .map(|name| NodeName::from(*name))
                .collect::<NodeSet>()
        };
        let members = set(&["a1", "a2", "b1", "b2"]);
        let domain = |node: &NodeName| node.as_str()[..1].to_owned();
        let cases = [
            (
                "two nodes of one rack",
                Budget::Domains(1, "rack".into()),
                vec!["a1", "a2"],
                true,
            ),
            (
                "two nodes of two racks",
                Budget::Domains(1, "rack".into()),
                vec!["a1", "b1"],
                false,
            ),
            ("one node", Budget::Nodes(1), vec!["a1"], true),
            ("two nodes", Budget::Nodes(1), vec!["a1", "a2"], false),
            ("a stranger", Budget::None, vec!["c1"], true),
        ];
        for (what, budget, away, allowed) in cases {
            assert_eq!(
                budget.count(&members, &set(&away), 0, &domain).is_allowed(),
                allowed,
                "{what}"
            );
        }
    }
}
