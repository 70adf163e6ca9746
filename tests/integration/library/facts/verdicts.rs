//! What guards answer for the outputs in `tests/data/verdicts/MODULE.txt`.
//!
//! `== TITLE` begins a case, on the hosts n1 to n3 unless it ends in `(2 hosts)`. After `$ WORDS` comes the output of
//! commands with these words; the first section that fits counts, and other commands print nothing.
//! `? GUARD => TEXT` gives the beginning of the verdict on n1.
//!
//! Words may end in ` @n2` for one host's answer. The sections before the first case belong to every case, and
//! `~ OLD => NEW` edits them, with `\n` for a line break.

use std::collections::BTreeMap;

use quorate::evaluate::ExecutionTarget;
use quorate::inventory::{Node, NodeName, NodeSet};
use quorate::library::MODULES;

use super::{Asked, asked_of, samples};
use crate::support::data;

/// A cluster whose hosts are in every group of the module.
fn cluster(module: &str, hosts: u8) -> Asked {
    let module = MODULES
        .iter()
        .find(|it| it.name == module)
        .expect("it is shipped");
    let nodes: Vec<Node> = (1..=hosts)
        .map(|number| Node {
            variables: BTreeMap::from([
                ("node_id".to_owned(), number.to_string()),
                ("rack".to_owned(), format!("r{number}")),
            ]),
            ..Node::new(NodeName::from(format!("n{number}")))
        })
        .collect();
    let all: NodeSet = nodes.iter().map(|node| node.name.clone()).collect();
    let heads = module.text.lines().filter_map(|line| line.strip_prefix("group "));
    let groups = heads.filter_map(|head| Some((head.split_once(' ')?.0.to_owned(), all.clone())));
    Asked {
        place: ExecutionTarget::Node(NodeName::from("n1")),
        ..asked_of(module.name, nodes, groups.collect())
    }
}

/// Asks the questions of the files in a folder, and returns how many there are.
fn assert_verdicts(folder: &str) -> usize {
    let (mut wrong, mut count) = (Vec::new(), 0);
    for (module, text) in samples(&data(folder)) {
        let mut cases = text.split("\n== ");
        let common = cases.next().expect("a split has a first part");
        for case in cases {
            let (edits, lines): (Vec<_>, Vec<_>) = case.lines().partition(|it| it.starts_with("~ "));
            let (mut common, case) = (common.to_owned(), lines.join("\n"));
            for edit in edits {
                let edit = edit[2..].replace("\\n", "\n");
                let (old, new) = edit.split_once(" =>").expect("an edit has two sides");
                assert!(common.contains(old), "{module} has no {old}");
                common = common.replace(old, new.strip_prefix(' ').unwrap_or(new));
            }
            let mut parts = case.split("\n? ");
            let mut sections = parts.next().expect("a split has a first part").split("\n$ ");
            let title = sections.next().expect("a split has a first part");
            let sections = sections.chain(common.trim_end().split("\n$ ").skip(1));
            let outputs: Vec<_> = sections
                .map(|it| it.split_once('\n').unwrap_or((it, "")))
                .collect();
            let answer = |command: &str| {
                let fits = |words: &str| match words.split_once(" @") {
                    Some((words, host)) => command.contains(words) && command.ends_with(&format!("# {host}")),
                    None => command.contains(words),
                };
                let found = outputs.iter().find(|(words, _)| fits(words));
                found.map_or("", |(_, output)| output).to_owned()
            };
            let asked = cluster(&module, if title.ends_with("(2 hosts)") { 2 } else { 3 });
            for question in parts {
                let (guard, expected) = question.trim().split_once(" => ").expect("it has a verdict");
                let found = asked.guard(guard, &answer);
                count += 1;
                if !found.starts_with(expected) {
                    wrong.push(format!("{module}, {title}: {guard} => {found}"));
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    count
}

#[test]
fn guards_give_the_recorded_verdicts() {
    assert!(assert_verdicts("verdicts") > 60);
}

#[test]
fn guards_count_the_members_that_the_system_lists() {
    assert!(assert_verdicts("verdicts/members") > 150);
}

#[test]
fn each_module_with_members_has_every_kind_of_case() {
    let kinds = [
        "extra",
        "stale member",
        "duplicate",
        "non-voter",
        "down",
        "two at once",
        "stale status",
    ];
    let tables = samples(&data("verdicts/members"));
    // The members of `systemd` are the hosts of the inventory.
    let modules = MODULES.iter().filter(|it| it.name != "systemd");
    for module in modules.filter(|it| it.text.contains("\n  members are ")) {
        let table = tables.get(module.name).map_or("", String::as_str);
        for kind in kinds {
            assert!(table.contains(&format!("\n== {kind}")), "{}: {kind}", module.name);
        }
    }
}
