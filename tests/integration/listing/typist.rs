//! A person who types every line of a listing, whatever its conditions say, into a shell whose `ssh` only takes notes.

use std::process::Command;

use quorate::inventory::NodeSet;
use regex::Regex;

use super::feed;

/// Stands for a value that only a real host has.
const MEASURED: &str = "@measured@";

/// Notes the host and the words of each command. It carries out only a loop over services.
const SSH: &str = r#"exec 3>&1 >/dev/null
ssh() {
  host=$1; shift
  case $* in
  'for it in '*) (service() { ssh "$host" service "$@"; }; eval "$*") ;;
  *) printf '%s\t%s\0' "$host" "$*" >&3; echo @measured@ ;;
  esac
}
sh() { ssh '' "$2"; }
"#;

/// The hosts and their commands, in order.
pub struct Typed(pub Vec<(String, String)>);

impl Typed {
    pub fn on(&self, host: &str) -> Vec<&str> {
        let own = self.0.iter().filter(|it| it.0 == host);
        own.map(|it| it.1.as_str()).collect()
    }

    pub fn has(&self, host: &str, command: &str) -> bool {
        self.position(host, command, 0).is_some()
    }

    /// The place of a command among those of its host, at `start` or later.
    pub fn position(&self, host: &str, command: &str, start: usize) -> Option<usize> {
        let found = self.on(host).into_iter().skip(start).position(|typed| {
            if !typed.contains(MEASURED) {
                return typed == command;
            }
            let pieces = Vec::from_iter(typed.split(MEASURED).map(regex::escape));
            pattern(&format!("(?s)^{}$", pieces.join(".*"))).is_match(command)
        });
        found.map(|place| start + place)
    }
}

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("it is a pattern")
}

fn names(hosts: &str) -> String {
    let hosts = NodeSet::expand(hosts).expect("they are hosts");
    Vec::from_iter(hosts.iter().map(|it| it.as_str())).join(" ")
}

/// Where the listing asks for a host, the typist tries each of `hosts`.
pub fn type_in(listing: &str, hosts: &str) -> Typed {
    let disarmed = pattern(r"^( *)#   ");
    let turns = pattern(r"^(node|peer\w*)=(\S+)  # .* (\S+)$");
    let question = pattern(r"^read -rs? (\w+)");
    let only = pattern(r"^# only for (\S+):$");
    let probe_for = pattern(r"^(.*)  # only for (\S+)(  # .*)?$");
    let by_hand = pattern(r"^# by hand on (\S+): (.*)");
    // For each open block: the least indentation inside it, its end, and its variable for a host.
    let mut open: Vec<(usize, &str, Option<String>)> = Vec::new();
    let mut script = SSH.to_owned();
    for line in listing.lines().skip(2) {
        let line = disarmed.replace(line, "$1    ");
        let (text, indent) = (line.trim_start(), line.len() - line.trim_start().len());
        while let Some(block) = open.pop_if(|it| indent < it.0) {
            script += block.1;
        }
        if let Some(found) = turns.captures(text) {
            script += &format!("for {} in {} {}; do :", &found[1], &found[2], names(&found[3]));
            open.push((indent, "done\n", Some(found[1].to_owned())));
        } else if let Some(found) = question.captures(text) {
            if found[1] == *"node" || found[1].starts_with("peer") {
                script += &format!("for {} in {}; do :", &found[1], names(hosts));
                open.push((indent, "done\n", Some(found[1].to_owned())));
            } else {
                script += &format!("{}={MEASURED}", &found[1]);
            }
        } else if let Some(found) = only.captures(text) {
            let variable = open.iter().rev().find_map(|it| it.2.as_ref());
            let variable = variable.expect("it is about a host");
            script += &format!("case ${variable} in {}) :", names(&found[1]).replace(' ', "|"));
            open.push((indent + 1, ";; esac\n", None));
        } else if let Some(found) = probe_for.captures(text) {
            let variable = open.iter().rev().find_map(|it| it.2.as_ref());
            let (variable, hosts) = (variable.expect("it is about a host"), names(&found[2]));
            script += &format!(
                "case ${variable} in {}) {} ;; esac",
                hosts.replace(' ', "|"),
                &found[1]
            );
        } else if let Some(found) = by_hand.captures(text) {
            let title = found[2]
                .replace('\\', "\\\\")
                .replace('`', "\\`")
                .replace('"', "\\\"");
            script += &format!("ssh \"{}\" \"{title}\"", &found[1]);
        } else {
            script += &line;
        }
        script += "\n";
    }
    script.extend(open.iter().rev().map(|it| it.1));
    let output = feed(&mut Command::new("dash"), &script);
    assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{script}");
    let notes = String::from_utf8_lossy(&output.stdout);
    let notes = notes.split('\0').filter_map(|it| it.split_once('\t'));
    Typed(notes.map(|it| (it.0.to_owned(), it.1.to_owned())).collect())
}
