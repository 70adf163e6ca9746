use std::collections::{BTreeMap, BTreeSet, HashMap, VecDeque};

use indexmap::IndexMap;

use super::hosts::without_zone;
use crate::inventory::cluster::why_not_a_name;
use crate::inventory::read::source::SourceRange;
use crate::inventory::read::tree::{Kind, Tree};
use crate::inventory::read::yaml::Repeats;
use crate::inventory::{InventoryError, NodeName, read::tree};

/// Variables by their names.
pub(super) type Variables = BTreeMap<String, Tree>;

/// Hosts and groups while the files of an inventory are read, one after the other.
pub(in crate::inventory::read) struct Draft {
    pub groups: Vec<Group>,
    pub hosts: Vec<Host>,
    pub repeats: Repeats,
    group_places: HashMap<String, usize>,
    host_places: HashMap<String, usize>,
}

/// A group.
#[derive(Debug, Default)]
pub(in crate::inventory::read) struct Group {
    pub name: String,
    /// Of those with the same depth, the higher one's variables win.
    pub priority: i64,
    pub variables: Variables,
    /// Its own hosts and its groups, in the order of the files.
    hosts: Vec<usize>,
    pub children: Vec<usize>,
    pub parents: BTreeSet<usize>,
}

/// A host.
#[derive(Debug)]
pub(in crate::inventory::read) struct Host {
    pub name: String,
    /// Its other names and addresses.
    pub aliases: Vec<String>,
    /// Where it was first named.
    pub place: SourceRange,
    /// The groups that name it.
    pub groups: BTreeSet<usize>,
    pub variables: Variables,
}

/// Where `all` stands among the groups.
pub(super) const ALL: usize = 0;
/// Where `ungrouped` stands among the groups.
pub(super) const UNGROUPED: usize = 1;

impl Draft {
    /// No hosts, and the two groups that there always are.
    pub fn new() -> Draft {
        let group = |name: &str| Group {
            name: name.to_owned(),
            priority: 1,
            ..Group::default()
        };
        let mut draft = Draft {
            groups: vec![group("all"), group("ungrouped")],
            hosts: Vec::new(),
            repeats: Repeats::default(),
            group_places: HashMap::from([("all".to_owned(), ALL), ("ungrouped".to_owned(), UNGROUPED)]),
            host_places: HashMap::new(),
        };
        draft.groups[ALL].children.push(UNGROUPED);
        draft.groups[UNGROUPED].parents.insert(ALL);
        draft
    }

    /// A group that is known already.
    pub fn group(&self, name: &str) -> Option<usize> {
        self.group_places.get(name).copied()
    }

    /// The group of this name, which is added if need be.
    pub fn add_group(&mut self, name: &str, place: &SourceRange) -> Result<usize, InventoryError> {
        if let Some(known) = self.group(name) {
            return Ok(known);
        }
        if let Some(why) = why_not_a_name(name, "-_.:") {
            let help = "use only letters, digits, `-`, `_` and `.` in the group name";
            return Err(place.refuse(format!("a group cannot be called `{name}`: {why}"), help));
        }
        self.groups.push(Group {
            name: name.to_owned(),
            priority: 1,
            ..Group::default()
        });
        self.group_places.insert(name.to_owned(), self.groups.len() - 1);
        Ok(self.groups.len() - 1)
    }

    /// Puts a host into a group; a port holds only for a host that is new. The interface of a link-local address is
    /// no part of its name.
    pub fn add_host(
        &mut self,
        name: &str,
        group: Option<usize>,
        port: Option<u16>,
        place: &SourceRange,
    ) -> Result<(), InventoryError> {
        let (address, name) = (name, without_zone(name));
        let known = self.host_places.get(name).copied();
        let host = match known {
            Some(known) => known,
            None => {
                if let Some(why) = why_not_a_name(name, "-_.:") {
                    let help = "use only letters, digits, `-`, `_` and `.` in the name, and put the real host name in ansible_host";
                    return Err(place.refuse(format!("a host cannot be called `{name}`: {why}"), help));
                }
                self.hosts.push(Host {
                    name: name.to_owned(),
                    aliases: Vec::new(),
                    place: place.clone(),
                    groups: BTreeSet::new(),
                    variables: Variables::new(),
                });
                self.host_places.insert(name.to_owned(), self.hosts.len() - 1);
                self.hosts.len() - 1
            }
        };
        // Of a name Ansible takes the first port; an address stands for as many servers as it has ports.
        let is_address = name.contains(':') || name.split('.').all(|part| part.parse::<u8>().is_ok());
        if let (Some(known), Some(port), true) = (known, port, is_address) {
            let first = self.hosts[known]
                .variables
                .get("ansible_port")
                .and_then(Tree::to_text);
            if first.as_ref().is_some_and(|first| *first != port.to_string()) {
                let first = first.unwrap_or_default();
                return Err(place.refuse(
                    format!("`{name}` is listed with two ports, {first} and {port}"),
                    "give each server a unique name: NAME ansible_host=ADDRESS ansible_port=PORT",
                ));
            }
        }
        if address.len() > name.len() {
            let (kind, place) = (Kind::Text(address.to_owned()), place.clone());
            let variables = &mut self.hosts[host].variables;
            let first = variables.get("ansible_host").and_then(Tree::to_text);
            if known.is_some() && first.as_deref() != Some(address) {
                return Err(place.refuse(
                    format!("`{name}` is listed again with a different interface"),
                    "give each host a unique name: NAME ansible_host=ADDRESS%INTERFACE",
                ));
            }
            variables.insert("ansible_host".to_owned(), Tree { kind, place });
        }
        if let (None, Some(port)) = (known, port) {
            let kind = tree::Kind::Number(port.to_string(), port.to_string());
            let place = place.clone();
            let variables = &mut self.hosts[host].variables;
            variables.insert("ansible_port".to_owned(), Tree { kind, place });
        }
        if let Some(group) = group
            && self.hosts[host].groups.insert(group)
        {
            self.groups[group].hosts.push(host);
        }
        Ok(())
    }

    /// Gives a host a variable; where a group has the host's name, it is the group's.
    pub fn set_of_host(&mut self, host: &str, name: &str, value: &Tree) -> Result<(), InventoryError> {
        if let Some(group) = self.group(host) {
            return self.set_of_group(group, name, value);
        }
        let host = without_zone(host);
        let host = self.host_places[host];
        self.hosts[host].variables.insert(name.to_owned(), value.clone());
        Ok(())
    }

    /// Gives a host that was added other names.
    pub fn add_aliases<'n>(&mut self, host: &str, aliases: impl Iterator<Item = &'n str>) {
        self.hosts[self.host_places[host]]
            .aliases
            .extend(aliases.map(str::to_owned));
    }

    /// Gives a group a variable.
    pub fn set_of_group(&mut self, group: usize, name: &str, value: &Tree) -> Result<(), InventoryError> {
        let group = &mut self.groups[group];
        if name != "ansible_group_priority" {
            group.variables.insert(name.to_owned(), value.clone());
            return Ok(());
        }
        let priority = match &value.kind {
            Kind::Number(text, _) | Kind::Text(text) => text.trim().parse().ok(),
            _ => None,
        };
        let Some(priority) = priority else {
            let why = format!("the priority of group `{}` must be a whole number", group.name);
            return Err(value.place.refuse(why, ""));
        };
        group.priority = priority;
        Ok(())
    }

    /// Puts a group into another.
    pub fn add_child(
        &mut self,
        parent: usize,
        child: usize,
        place: &SourceRange,
    ) -> Result<(), InventoryError> {
        // `all` holds every group in the end, whether a file says so or not.
        if child == ALL || parent == child || self.is_below(child, parent) {
            let names = [
                self.groups[parent].name.as_str(),
                self.groups[child].name.as_str(),
            ];
            return Err(place.refuse_cycle(names[0], &names));
        }
        if self.groups[child].parents.insert(parent) {
            self.groups[parent].children.push(child);
        }
        Ok(())
    }

    /// Whether `low` lies in `high`, or in a group that does.
    fn is_below(&self, high: usize, low: usize) -> bool {
        self.ancestors([low]).contains(&high)
    }

    /// The groups, and those that they lie in.
    pub fn ancestors(&self, groups: impl IntoIterator<Item = usize>) -> BTreeSet<usize> {
        let mut waiting: Vec<usize> = groups.into_iter().collect();
        let mut seen = BTreeSet::new();
        while let Some(group) = waiting.pop() {
            if seen.insert(group) {
                waiting.extend(&self.groups[group].parents);
            }
        }
        seen
    }

    /// Puts what lies nowhere into `all` and `ungrouped`, once everything is read.
    pub fn settle(&mut self) {
        for group in 1..self.groups.len() {
            if self.groups[group].parents.is_empty() {
                self.groups[group].parents.insert(ALL);
                self.groups[ALL].children.push(group);
            }
        }
        for host in 0..self.hosts.len() {
            let within = self.ancestors(self.hosts[host].groups.iter().copied());
            let groups = &mut self.hosts[host].groups;
            if within.iter().any(|group| *group > UNGROUPED) {
                groups.remove(&UNGROUPED);
            } else if groups.insert(UNGROUPED) {
                self.groups[UNGROUPED].hosts.push(host);
            }
        }
        let hosts = &self.hosts;
        self.groups[UNGROUPED]
            .hosts
            .retain(|it| hosts[*it].groups.contains(&UNGROUPED));
    }

    /// The hosts of each group as Ansible lists them: its own, then those of its groups, level by level. Some come twice.
    pub fn list_hosts(&self) -> IndexMap<String, Vec<NodeName>> {
        let list = |top: usize| {
            let (mut groups, mut seen) = (VecDeque::from([top]), BTreeSet::new());
            let mut hosts = Vec::new();
            while let Some(group) = groups.pop_front().map(|it| &self.groups[it]) {
                hosts.extend(group.hosts.iter().map(|it| self.hosts[*it].name.as_str().into()));
                groups.extend(group.children.iter().filter(|it| seen.insert(**it)));
            }
            (self.groups[top].name.clone(), hosts)
        };
        (0..self.groups.len()).map(list).collect()
    }

    /// The groups in the order in which their variables are laid over each other.
    pub fn order(&self) -> Vec<usize> {
        let mut depths = vec![None; self.groups.len()];
        for group in 0..self.groups.len() {
            self.measure_depth(group, &mut depths);
        }
        let mut order: Vec<usize> = (0..self.groups.len()).collect();
        order.sort_by_key(|at| {
            let group = &self.groups[*at];
            (*at != ALL, depths[*at], group.priority, group.name.as_str())
        });
        order
    }

    /// How far a group lies below `all`, by the longest way.
    fn measure_depth(&self, group: usize, depths: &mut [Option<usize>]) -> usize {
        // A stack of its own, since groups may lie deeper in each other than calls may.
        let mut waiting = vec![group];
        while let Some(group) = waiting.last().copied() {
            let parents = &self.groups[group].parents;
            let unknown = parents.iter().copied().filter(|parent| depths[*parent].is_none());
            let unknown: Vec<usize> = unknown.collect();
            if unknown.is_empty() {
                let deepest = parents.iter().filter_map(|parent| depths[*parent]).max();
                depths[group] = Some(deepest.map_or(0, |depth| depth + 1));
                waiting.pop();
            }
            waiting.extend(unknown);
        }
        depths[group].unwrap_or(0)
    }
}
