//! Random runbooks on hosts that answer at random: a listing has each change that any run sends.

use std::cell::RefCell;
use std::collections::BTreeMap;

use fastrand::Rng;
use quorate::Project;
use quorate::transport::{Outcome, Request};

use super::typist::type_in;
use super::{list, simulate_with, words};
use crate::support::is_full;

const ANSWERS: [&str; 5] = ["yes", "yes", "no", "yes\nno", "it's two"];
const RUNS: u64 = 8;

struct Author {
    random: Rng,
    count: usize,
    /// The variables in scope, and the probes behind them.
    variables: Vec<(String, String)>,
    /// The probes that decide whether the current statement runs.
    deciding: Vec<String>,
    /// The same for each change.
    changes: BTreeMap<String, Vec<String>>,
    verbs: String,
}

impl Author {
    fn name(&mut self, kind: &str) -> String {
        self.count += 1;
        format!("{kind}{}x", self.count)
    }

    fn change(&mut self) -> String {
        let name = self.name("change");
        self.changes.insert(name.clone(), self.deciding.clone());
        let variables = self.variables.iter().map(|it| format!(" ${}", it.0));
        let arguments = Vec::from_iter(variables.chain([String::new(), " $node".to_owned()]));
        format!(
            "run \"{name}{}\"",
            self.random.choice(arguments).unwrap_or_default()
        )
    }

    fn condition(&mut self) -> String {
        let variable = self.random.choice(self.variables.clone());
        let probe = self.name("ask");
        let (text, probe) = match (self.random.u8(..6), variable) {
            (0 | 1, Some((name, probe))) => (format!("${name} is \"yes\""), probe),
            (2, _) => (format!("(succeeds \"{probe}\" no=[1])"), probe),
            (3, _) => (format!("(probe \"{probe}\" | lines | count) more than 1"), probe),
            (4, _) => (
                format!("$node is node2 or (probe \"{probe}\") is \"yes\""),
                String::new(),
            ),
            _ => (format!("(probe \"{probe}\") is not \"yes\""), probe),
        };
        self.deciding.push(probe);
        text
    }

    fn block(&mut self, depth: usize) -> String {
        let outer = (self.variables.len(), self.deciding.len());
        let statements = Vec::from_iter((0..self.random.usize(1..4)).map(|_| self.statement(depth + 1)));
        let last = self.change();
        self.variables.truncate(outer.0);
        self.deciding.truncate(outer.1);
        format!("<\n{}\n{last}\n>", statements.join("\n"))
    }

    fn statement(&mut self, depth: usize) -> String {
        let outer = (self.variables.clone(), self.deciding.clone());
        let text = match self.random.u8(..if depth > 2 { 6 } else { 16 }) {
            0 => self.change(),
            1 => {
                let (name, probe) = (self.name("v"), self.name("ask"));
                self.variables.push((name.clone(), probe.clone()));
                return format!("let {name} = probe \"{probe}\"\n{}", self.change());
            }
            2 => return format!("if {} < skip \"no need\" >", self.condition()),
            3 => return format!("if {} < fail \"not now\" >", self.condition()),
            4 => format!("{}\nundo < {} >", self.change(), self.change()),
            5 => format!("finally < {} >", self.change()),
            6 => format!("if {} {}", self.condition(), self.block(depth)),
            7 => format!(
                "if {} {} else {}",
                self.condition(),
                self.block(depth),
                self.block(depth)
            ),
            8 => {
                let (name, probe) = (self.name("v"), self.name("ask"));
                self.variables.push((name.clone(), probe.clone()));
                self.deciding.push(probe.clone());
                format!("for {name} in (probe \"{probe}\" | lines) {}", self.block(depth))
            }
            9 => format!("try {} else {}", self.block(depth), self.block(depth)),
            10 => format!("retry 2 times every 1s {}", self.block(depth)),
            11 => format!(
                "if $node is node1 {} else {}",
                self.block(depth),
                self.block(depth)
            ),
            12 => format!("on node5 < {} >", self.change()),
            13 => format!(
                "wait up to 2s until ({}) else < {} >",
                self.condition(),
                self.change()
            ),
            14 => format!("for word in [a b] {}", self.block(depth)),
            _ => {
                self.variables.clear();
                let (name, body) = (self.name("task"), self.block(depth));
                self.verbs += &format!("verb {name} {body}\n");
                name
            }
        };
        (self.variables, self.deciding) = outer;
        text
    }

    fn runbook(&mut self) -> String {
        let mut blocks = String::new();
        for _ in 0..self.random.usize(1..3) {
            let probe = self.name("ask");
            let hosts = match self.random.u8(..6) {
                0 => "node2".to_owned(),
                1 => "node[1-3] in parallel".to_owned(),
                2 => format!("node[1-3] where (probe \"{probe}\") is \"yes\" serially, or none"),
                4 => "any node[1-3]".to_owned(),
                3 => "node[1-4] in batches of 2".to_owned(),
                _ => "node[1-3] serially".to_owned(),
            };
            blocks += &format!("on {hosts} {}\n", self.block(0));
        }
        format!("{}{blocks}", self.verbs)
    }
}

/// Notes the changes that a run sends, and answers at random.
fn answer(request: &Request, random: &mut Rng, sent: &mut Vec<(String, String)>) -> Option<Outcome> {
    let command = request.command.as_str();
    let (status, output) = if command.starts_with("change") {
        sent.push((request.node.as_ref()?.to_string(), command.to_owned()));
        (random.u8(..12) == 0, "")
    } else if command.starts_with("ask") {
        (random.u8(..8) == 0, random.choice(ANSWERS)?)
    } else {
        return None;
    };
    Some(Outcome::of(status.into(), output.to_owned(), String::new()))
}

#[test]
fn every_change_of_any_run_is_listed_after_its_condition() {
    let count = if is_full() { 400 } else { 60 };
    let (mut checked, mut changes) = (0, 0);
    for seed in 0..count {
        let mut author = Author {
            random: Rng::with_seed(seed),
            count: 0,
            variables: Vec::new(),
            deciding: Vec::new(),
            changes: BTreeMap::new(),
            verbs: String::new(),
        };
        let (runbook, mut project) = (author.runbook(), Project::simulated());
        if project.check_text("drawn", &runbook).has_errors() {
            continue;
        }
        checked += 1;
        let listing = list(&words("- --sim"), &runbook);
        let typed = type_in(&listing, "node[1-5]");
        for run in 0..RUNS {
            let state = RefCell::new((Rng::with_seed(seed * RUNS + run), Vec::new()));
            simulate_with(&project, "", &|request| {
                let (random, sent) = &mut *state.borrow_mut();
                answer(request, random, sent)
            });
            for (host, command) in state.into_inner().1 {
                changes += 1;
                let about = || format!("seed {seed}: `{command}` on {host}\n{runbook}\n{listing}");
                assert!(typed.has(&host, &command), "{}", about());
                let name = command.split(' ').next().expect("it has a name");
                let before = &listing[..listing.find(name).expect("it is typed")];
                for probe in &author.changes[name] {
                    assert!(before.contains(probe), "no {probe} before {}", about());
                }
            }
        }
    }
    assert!(
        checked * 2 > count && changes > checked * RUNS,
        "{checked} runbooks, {changes} changes"
    );
}
