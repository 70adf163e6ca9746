//! Compares a plan, as `quorate plan --format json` prints it, with the commands that a run sent.

use std::collections::{BTreeMap, BTreeSet};

use quorate::inventory::NodeSet;
use regex::Regex;
use serde_json::Value;

/// A command of a plan: whether it is sure, and what a run may send for it.
struct Planned {
    is_sure: bool,
    pattern: Regex,
    line: String,
}

/// Collects the commands that a plan has for each node; this machine has no name.
struct Reader<'n> {
    nodes: &'n [String],
    /// A value that only the run knows, which can be anything.
    value: Regex,
    planned: BTreeMap<String, Vec<Planned>>,
}

impl Reader<'_> {
    fn read(&mut self, items: &Value, node: &str, is_sure: bool) {
        for item in items.as_array().into_iter().flatten() {
            if let Some(command) = item["command"].as_str() {
                self.add(command, node, is_sure);
            }
            for turn in item["turns"].as_array().into_iter().flatten() {
                self.read(turn, node, is_sure);
            }
            if item["kind"] != "block" || item["when"] == "after_failure" {
                continue;
            }
            let is_measured = item["measured_nodes"].is_string();
            let nodes = match item["nodes"].as_str() {
                _ if is_measured => self.nodes.to_vec(),
                Some("") => vec![String::new()],
                Some(set) => {
                    let set = NodeSet::expand(set).expect("a plan writes sets that can be read");
                    set.iter().map(ToString::to_string).collect()
                }
                None => vec![node.to_owned()],
            };
            for node in nodes {
                self.read(
                    &item["items"],
                    &node,
                    is_sure && !is_measured && item["when"] == "always",
                );
            }
        }
    }

    fn add(&mut self, line: &str, node: &str, is_sure: bool) {
        // What it reads from its input is no part of the command that a run reports.
        let fed = line
            .strip_prefix("printf %s ")
            .and_then(|it| it.split_once(" | "));
        let command = match fed {
            Some((_, command)) => command.strip_prefix("sh -c ").map_or(command.to_owned(), unquote),
            None => line.to_owned(),
        };
        let as_root = command.strip_prefix("sudo -n sh -c ").map(unquote);
        let command = as_root.unwrap_or(command);
        let pattern = regex::escape(&command.replace("$node", node));
        let pattern = self.value.replace_all(&pattern, ".+");
        self.planned.entry(node.to_owned()).or_default().push(Planned {
            is_sure,
            pattern: Regex::new(&format!("(?s)^{pattern}$")).expect("a pattern"),
            line: command,
        });
    }
}

/// What a shell makes of a word, if it is in single quotes.
fn unquote(word: &str) -> String {
    let inner = word.strip_prefix('\'').and_then(|rest| rest.strip_suffix('\''));
    inner.map_or(word.to_owned(), |inner| inner.replace(r"'\''", "'"))
}

/// A service that runs is not started, nor is one that is stopped already stopped.
fn may_be_skipped(one: &Planned) -> bool {
    one.line.contains("service ") && [" start", " stop"].iter().any(|end| one.line.ends_with(end))
}

/// A command that a run sent.
pub struct Sent {
    /// As the runbook has it.
    pub command: String,
    /// Whether it only looks; a plan leaves out what only gives a value.
    pub is_look: bool,
}

/// Whether a plan has what a run sent to each node, in its order, and whether the run sent all that is sure.
///
/// # Errors
///
/// The first command that is missing on either side.
pub fn compare(plan: &Value, nodes: &[String], sent: &BTreeMap<String, Vec<Sent>>) -> Result<(), String> {
    let mut reader = Reader {
        nodes,
        value: Regex::new(r"\\\$(\w|\\-)+(\\\.[a-z]+)*").expect("a pattern"),
        planned: BTreeMap::new(),
    };
    reader.read(&plan["steps"], "", true);
    let planned = reader.planned;
    let nodes: BTreeSet<&String> = planned.keys().chain(sent.keys()).collect();
    for node in nodes {
        let commands = sent.get(node).map_or(&[][..], Vec::as_slice);
        let here = planned.get(node).map_or(&[][..], Vec::as_slice);
        let (sure, perhaps): (Vec<&Planned>, Vec<&Planned>) = here.iter().partition(|one| one.is_sure);
        let mut left = &sure[..];
        for Sent { command, is_look } in commands {
            let fits = |one: &&Planned| one.pattern.is_match(command);
            let at = left.iter().position(fits);
            match at.filter(|at| left[..*at].iter().all(|one| may_be_skipped(one))) {
                Some(at) => left = &left[at + 1..],
                // What depends on a measured value may come several times, or later: the master is last.
                None if *is_look || perhaps.iter().any(fits) => {}
                None => {
                    let next = left.first().map(|one| &one.line);
                    return Err(format!(
                        "`{command}` on {node} is not in the rest of the plan: {next:?}"
                    ));
                }
            }
        }
        if let Some(one) = left.iter().find(|one| !may_be_skipped(one)) {
            return Err(format!("not sent: {}", one.line));
        }
    }
    Ok(())
}
