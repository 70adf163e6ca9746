//! What guards answer for the outputs in `tests/data/verdicts/MODULE.txt`.
//!
//! `== TITLE` begins a case, on the hosts n1 to n3 unless it ends in `(2 hosts)`. After `$ WORDS` comes the output of
//! commands with these words; the first section that fits counts, and other commands print nothing.
//! `? GUARD => TEXT` gives the beginning of the verdict on n1.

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

#[test]
fn guards_give_the_recorded_verdicts() {
    let (mut wrong, mut count) = (Vec::new(), 0);
    for (module, text) in samples(&data("verdicts")) {
        for case in text.split("\n== ").skip(1) {
            let mut parts = case.split("\n? ");
            let mut sections = parts.next().expect("a split has a first part").split("\n$ ");
            let title = sections.next().expect("a split has a first part");
            let outputs: Vec<_> = sections.filter_map(|it| it.split_once('\n')).collect();
            let answer = |command: &str| {
                let found = outputs.iter().find(|(words, _)| command.contains(words));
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
    assert!(
        count > 60 && wrong.is_empty(),
        "{count} verdicts:\n{}",
        wrong.join("\n")
    );
}
