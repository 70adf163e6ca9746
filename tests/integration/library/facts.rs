//! The facts of the standard modules over every sample of what the real tools print.
//!
//! Each `tests/data/samples/NAME.txt` is taken for the whole answer of a node to whatever the facts of
//! `pstorage` ask, each `tests/data/samples/etcd/NAME.txt` to what those of `etcd` ask.
//! What each fact makes of it is kept in `tests/data/golden/facts/`. A fact that the sample says nothing
//! of is unknown, with the reason. `UPDATE_GOLDEN=1 cargo test --test integration facts` writes them anew.

use std::collections::BTreeMap;
use std::fmt::Write;
use std::path::Path;

use quorate::diagnostic::{Problems, Span, Spanned};
use quorate::evaluate::{Context, ExecutionTarget, Frame, Groups, Measured, Reply, Stop};
use quorate::inventory::{Inventory, Node, NodeName, NodeSet};
use quorate::library::{MODULES, list_module};
use quorate::project::{InventoryChoice, Project};
use quorate::syntax::{Expression, Statement, parse_script};
use quorate::value::Truth;

use crate::support::{assert_golden, data};

mod addresses;
mod ceph;
mod galera;
mod installed;
mod kubernetes;
mod takeover;
mod verdicts;

const FACTS: [&str; 11] = [
    "health",
    "mds",
    "mds-count",
    "mds_master",
    "chunk-servers",
    "unique-chunks",
    "chunks",
    "replica-rule",
    "replication-level",
    "failure-domain",
    "space",
];

/// The hosts of the samples, by the addresses that stand in them.
fn inventory() -> Inventory {
    let addresses = ["10.30.17.38", "10.30.18.40", "10.30.21.30", "10.30.16.38"];
    let nodes: Vec<Node> = addresses
        .iter()
        .enumerate()
        .map(|(index, address)| Node {
            address: Some((*address).to_owned()),
            ..Node::new(NodeName::from(format!("node{}", index + 1)))
        })
        .collect();
    let all: quorate::inventory::NodeSet = nodes.iter().map(|node| node.name.clone()).collect();
    let groups = BTreeMap::from([
        ("mds_nodes".to_owned(), all.clone()),
        ("cs_nodes".to_owned(), all),
    ]);
    Inventory::build("stor1", Some("pstorage"), nodes, groups, BTreeMap::new()).expect("the names differ")
}

/// The module under test, with what it is asked on.
struct Asked {
    project: Project,
    inventory: Inventory,
    module: &'static str,
    place: ExecutionTarget,
}

impl Asked {
    /// Goes on asking until no probe is left to be answered by `answer`.
    fn settle<T>(
        &self,
        answer: &dyn Fn(&str) -> String,
        judge: impl Fn(&Context<'_>, &Frame) -> Result<T, Stop>,
    ) -> Result<T, String> {
        let program = self.project.program().expect("the script of this test checks");
        let (groups, mut measured) = (Groups::default(), Measured::default());
        loop {
            let context = Context {
                program,
                inventory: &self.inventory,
                groups: &groups,
                masks: &[],
                measured: &measured,
            };
            match judge(&context, &Frame::fresh(self.module, self.place.clone())) {
                Ok(value) => return Ok(value),
                Err(Stop::Fail(error)) => return Err(error.to_string()),
                Err(Stop::Need(asks)) => {
                    for ask in asks {
                        let host = ask.node.as_ref().map_or("", NodeName::as_str);
                        let output = answer(&format!("{} # {host}", ask.command.as_str()));
                        let (status, errors) = (0, String::new());
                        let reply = Reply::Ran {
                            status,
                            output,
                            errors,
                        };
                        measured.insert(&ask, reply);
                    }
                }
            }
        }
    }

    /// What a fact yields.
    fn fact(&self, fact: &str, answer: &dyn Fn(&str) -> String) -> String {
        let written = Spanned::new(Expression::Name(fact.to_owned()), Span::default());
        match self.settle(answer, |context, frame| context.evaluate(frame, &written)) {
            Ok(value) => value.to_string(),
            Err(why) => format!("fails: {why}"),
        }
    }

    /// What a guard answers, written as after `require`.
    fn guard(&self, written: &str, answer: &dyn Fn(&str) -> String) -> String {
        let mut problems = Problems::default();
        let script = parse_script(&format!("require {written}\n"), 0, &mut problems);
        let Some(Statement::Require { test, .. }) = script.statements.first().map(|first| &first.node) else {
            panic!("{written} cannot be read");
        };
        match self.settle(answer, |context, frame| context.judge(frame, test)) {
            Ok(verdict) if verdict.holds() => "holds".to_owned(),
            Ok(verdict) if verdict.truth == Truth::No => format!("does not hold: {}", verdict.reason),
            Ok(verdict) => format!("cannot be checked: {}", verdict.reason),
            Err(why) => format!("fails: {why}"),
        }
    }
}

/// The samples of a folder, by name.
fn samples(folder: &Path) -> BTreeMap<String, String> {
    let paths = std::fs::read_dir(folder).expect("the samples are in the repository");
    let paths = paths.filter_map(|entry| Some(entry.ok()?.path()));
    paths
        .filter(|path| path.extension().is_some_and(|ending| ending == "txt"))
        .map(|path| {
            let name = path
                .file_stem()
                .unwrap_or_default()
                .to_string_lossy()
                .into_owned();
            (name, std::fs::read_to_string(&path).expect("a sample is text"))
        })
        .collect()
}

/// Compares what was found with what is kept.
fn compare(name: &str, found: &str) {
    let kept = data("golden/facts").join(name).with_extension("out");
    assert_golden(&kept, found);
}

#[test]
fn facts_read_every_sample() {
    let mut project = Project::simulated();
    project.check_text("facts.runbook", "use pstorage\nshow mds\n");
    let asked = Asked {
        project,
        inventory: inventory(),
        module: "pstorage",
        place: ExecutionTarget::Nowhere,
    };
    let samples = samples(&data("samples"));
    assert!(samples.len() >= 10, "only {} samples", samples.len());
    for (name, text) in samples {
        let mut found = String::new();
        for fact in FACTS {
            let value = asked.fact(fact, &|_| text.clone());
            writeln!(found, "{fact}\n{}\n", indent(&value)).expect("a text takes all");
        }
        compare(&name, &found);
    }
}

/// `behind`, `two_leaders`, `no_leader` and `no_space` are real answers with other numbers and words in them.
#[test]
fn members_of_etcd_are_told_by_what_it_prints() {
    let choice = InventoryChoice::File(data("samples/etcd.toml"));
    let mut project = Project::new(&choice).expect("the inventory is in the repository");
    project.check_text("facts.runbook", "use etcd\nshow members\n");
    let nodes = (1..=6).map(|number| Node {
        address: Some(format!("127.0.9.{number}")),
        ..Node::new(NodeName::from(format!("n{number}")))
    });
    let nodes: Vec<Node> = nodes.collect();
    let groups = BTreeMap::from([(
        "etcd_nodes".to_owned(),
        nodes.iter().map(|node| node.name.clone()).collect(),
    )]);
    let inventory = Inventory::build("etcd1", Some("etcd"), nodes, groups, BTreeMap::new());
    let asked = Asked {
        project,
        inventory: inventory.expect("the names differ"),
        module: "etcd",
        place: ExecutionTarget::Nowhere,
    };
    let samples = samples(&data("samples/etcd"));
    assert!(samples.len() >= 12, "only {} samples", samples.len());
    for (name, text) in samples {
        let answer = |_: &str| text.clone();
        let mut found = String::new();
        for fact in ["voting-count", "members", "etcd_leader", "complaints"] {
            let value = asked.fact(fact, &answer);
            writeln!(found, "{fact}\n{}\n", indent(&value)).expect("a text takes all");
        }
        for guard in [
            "quorum",
            "quorum losing=n4",
            "quorum losing=n6 spare=1",
            "member-available n3",
            "member-noticed-down n3",
            "healthy",
        ] {
            let verdict = asked.guard(guard, &answer);
            writeln!(found, "{guard}\n{}\n", indent(&verdict)).expect("a text takes all");
        }
        compare(&format!("etcd_{name}"), &found);
    }
}

/// Each `tests/data/samples/kafka/NAME.txt` is a state of a cluster: behind `$` stand words of a command, and below what it
/// prints. All other commands print nothing.
#[test]
fn guards_of_kafka_read_what_its_tools_print() {
    let ids = [("b", 0), ("c", 3000)];
    let nodes = ids.iter().flat_map(|(kind, first)| {
        (1..=3).map(move |number| Node {
            variables: BTreeMap::from([
                ("node_id".to_owned(), (first + number).to_string()),
                ("rack".to_owned(), format!("r{number}")),
            ]),
            ..Node::new(NodeName::from(format!("{kind}{number}")))
        })
    });
    let nodes: Vec<Node> = nodes.collect();
    let named = |start: &str| {
        let names = nodes.iter().map(|node| node.name.clone());
        names.filter(|name| name.as_str().starts_with(start)).collect()
    };
    let groups = BTreeMap::from([
        ("kafka_nodes".to_owned(), named("")),
        ("kafka_controllers".to_owned(), named("c")),
    ]);
    let asked = asked_of("kafka", nodes.clone(), groups);
    for (name, text) in samples(&data("samples/kafka")) {
        let answer = |command: &str| {
            let sections = text.split("$ ").filter_map(|section| section.split_once('\n'));
            let mut fitting = sections.filter(|(words, _)| command.contains(words));
            fitting.next().map_or("", |(_, printed)| printed).to_owned()
        };
        let mut found = String::new();
        for written in [
            "replicated",
            "replicated losing=b3",
            "writable",
            "writable losing=b1",
            "writable losing=b3",
            "quorum",
            "quorum losing=c1",
            "quorum losing=c3",
            "in-step b1",
            "in-step b3",
            "healthy",
        ] {
            let verdict = asked.guard(written, &answer);
            writeln!(found, "{written}\n{}\n", indent(&verdict)).expect("a text takes all");
        }
        compare(&format!("kafka_{name}"), &found);
    }
}

/// Each `tests/data/samples/opensearch/NAME.txt` is a state of a cluster: behind `$` stands the end of an address, and
/// below what the servers answer there.
#[test]
fn guards_of_elasticsearch_read_what_opensearch_answers() {
    let nodes = (1..=3).map(|number| Node::new(NodeName::from(format!("n{number}"))));
    let nodes: Vec<Node> = nodes.collect();
    let all = nodes.iter().map(|node| node.name.clone()).collect();
    let groups = BTreeMap::from([("es_nodes".to_owned(), all)]);
    let asked = asked_of("elasticsearch", nodes.clone(), groups);
    for (name, text) in samples(&data("samples/opensearch")) {
        let answer = |command: &str| {
            let sections = text.split("$ ").filter_map(|section| section.split_once('\n'));
            let mut fitting = sections.filter(|(address, _)| command.contains(&format!("{address}'")));
            fitting.next().map_or("", |(_, printed)| printed).to_owned()
        };
        let mut found = String::new();
        for written in [
            "healthy",
            "recovered",
            "writable",
            "allocation-free",
            "one-version",
            "others-suffice losing=n1",
            "others-suffice losing=n2",
            "others-suffice losing=n3",
        ] {
            let verdict = asked.guard(written, &answer);
            writeln!(found, "{written}\n{}\n", indent(&verdict)).expect("a text takes all");
        }
        compare(&format!("opensearch_{name}"), &found);
    }
}

/// Each folder in `tests/data/samples/redis` is a state of a cluster, with a file for each question that is asked.
/// `replica-loading` is `healthy`, edited to the offset 0 that a master shows for such a replica.
#[test]
fn guards_of_redis_read_what_its_tools_print() {
    let nodes = (1..=3).map(|number| Node {
        address: Some(format!("10.77.0.1{number}")),
        aliases: vec![format!("10.77.0.{number}")],
        ..Node::new(NodeName::from(format!("n{number}")))
    });
    let nodes: Vec<Node> = nodes.collect();
    let all = || nodes.iter().map(|node| node.name.clone()).collect();
    let groups = ["redis_nodes", "sentinel_nodes"].map(|name| (name.to_owned(), all()));
    let asked = asked_of("redis", nodes.clone(), BTreeMap::from(groups));
    for state in [
        "healthy",
        "replica-unknown",
        "replica-loading",
        "replica-just-stopped",
        "replica-stopped",
    ] {
        let printed = samples(&data("samples/redis/7.0.15").join(state));
        let questions = [
            ("SENTINEL MASTER", "masters"),
            ("SENTINEL REPLICAS", "replicas"),
            ("INFO replication", "master-replication"),
            ("SENTINEL CKQUORUM", "ckquorum"),
        ];
        let answer = |command: &str| {
            let asked = questions.iter().filter(|(words, _)| command.contains(words));
            asked.map(|(_, file)| printed[*file].as_str()).collect()
        };
        let mut found = String::new();
        for written in [
            "replaceable losing=n2",
            "replaceable losing=n3",
            "electable losing=n1",
            "server-available n2",
            "server-available n3",
            "healthy",
        ] {
            let verdict = asked.guard(written, &answer);
            writeln!(found, "{written}\n{}\n", indent(&verdict)).expect("a text takes all");
        }
        compare(&format!("redis_{}", state.replace('-', "_")), &found);
    }
}

/// The guards that hold whatever a command prints, if it only ends with status 0: those that ask for the status alone, or
/// for nothing. Any other guard in this list takes for good news what it cannot read.
#[test]
fn few_guards_hold_on_what_cannot_be_read() {
    let mut found = Vec::new();
    for module in MODULES {
        let nodes = (1..=3).map(|number| Node {
            variables: BTreeMap::from([
                ("node_id".to_owned(), number.to_string()),
                ("rack".to_owned(), format!("r{number}")),
            ]),
            ..Node::new(NodeName::from(format!("n{number}")))
        });
        let nodes: Vec<Node> = nodes.collect();
        let heads = module.text.lines().filter_map(|line| line.strip_prefix("group "));
        let all = || nodes.iter().map(|node| node.name.clone()).collect();
        let groups = heads.map(|head| (head.split(' ').next().unwrap_or_default().to_owned(), all()));
        let asked = asked_of(module.name, nodes.clone(), groups.collect());
        let entries = list_module(module.name).expect("it is a standard module");
        for entry in entries
            .iter()
            .filter(|entry| entry.kind == "guard" && !entry.head.starts_with("by-hand-"))
        {
            let written = with_arguments(&entry.head);
            for noise in ["", "WARNING: something else entirely\n", "{}\n", "[]\n", "null\n"] {
                if asked.guard(&written, &|_| noise.to_owned()) == "holds" {
                    found.push(format!("{} {written}: {noise:?}\n", module.name));
                }
            }
        }
    }
    compare("unreadable", &found.concat());
}

/// A guard with a value for each parameter that needs one.
fn with_arguments(head: &str) -> String {
    let head = head.split(" <").next().unwrap_or(head);
    let (name, parameters) = head.split_once('(').unwrap_or((head, ""));
    let mut written = name.to_owned();
    for parameter in parameters.trim_end_matches(')').split(", ") {
        let Some((_, kind)) = parameter.split_once(": ").filter(|(_, kind)| !kind.contains('=')) else {
            continue;
        };
        written.push_str(match kind {
            "node" | "nodes" => " n1",
            "int" => " 1",
            "path" => " /mnt",
            "command" => " \"true\"",
            "[mon osd]" => " mon",
            _ => " x",
        });
    }
    written
}

fn asked_of(module: &'static str, nodes: Vec<Node>, groups: BTreeMap<String, NodeSet>) -> Asked {
    let mut project = Project::simulated();
    project.check_text("facts.runbook", &format!("use {module}\nnote \"checked\"\n"));
    let inventory = Inventory::build("sample", None, nodes, groups, BTreeMap::new());
    Asked {
        project,
        inventory: inventory.expect("the names differ"),
        module,
        place: ExecutionTarget::Nowhere,
    }
}

fn indent(text: &str) -> String {
    text.lines()
        .map(|line| format!("  {line}\n"))
        .collect::<String>()
        .trim_end()
        .to_owned()
}
