use std::collections::HashSet;
use std::sync::LazyLock;

use super::parse::grammar_words;

/// The words that begin a statement, each with what it does.
pub const KEYWORDS: &[(&str, &str)] = &[
    ("on", "runs steps on nodes: on NODES serially < … >"),
    ("locally", "runs steps on this machine: locally < … >"),
    ("run", "runs a command that changes something: run \"COMMAND\""),
    ("probe", "runs a command that changes nothing: probe \"COMMAND\""),
    ("stop", "stops services, if their guards allow it: stop SERVICE"),
    ("start", "starts services: start SERVICE"),
    (
        "restart",
        "restarts services, if their guards allow it: restart SERVICE",
    ),
    ("status", "shows whether services are running: status SERVICE"),
    ("reboot", "reboots a node and waits until it is back"),
    (
        "losing",
        "treats services on a node as unavailable while the block runs: losing SERVICE < … >",
    ),
    (
        "leave",
        "stops services and leaves them stopped: leave SERVICE stopped \"WHY\"",
    ),
    ("require", "continues only if a guard holds: require GUARD"),
    (
        "wait",
        "waits until a guard holds: wait up to 5m until GUARD holding 1m",
    ),
    ("confirm", "asks a person to confirm: confirm \"QUESTION\""),
    ("manual", "asks a person to do something: manual \"TEXT\""),
    (
        "outage",
        "allows downtime while the block runs: outage \"WHY\" < … >",
    ),
    ("let", "names a value: let NAME = VALUE"),
    ("show", "shows a value: show VALUE"),
    ("note", "prints a note: note \"TEXT\""),
    ("fail", "fails with a message: fail \"TEXT\""),
    ("skip", "skips the remaining steps for this node: skip \"WHY\""),
    (
        "if",
        "runs steps if a condition holds: if CONDITION < … > else < … >",
    ),
    ("for", "repeats for each item: for NAME in LIST < … >"),
    ("try", "handles a failure: try < … > else < … >"),
    (
        "retry",
        "runs a block again if it fails: retry 3 times every 10s < … >",
    ),
    (
        "within",
        "starts no new steps once a time limit has passed: within 10m < … >",
    ),
    ("undo", "undoes earlier steps if a later one fails: undo < … >"),
    (
        "finally",
        "runs when the block ends, even after a failure: finally < … >",
    ),
    ("verb", "declares an action: verb NAME(PARAMETER: TYPE) < … >"),
    (
        "guard",
        "declares a guard: guard NAME(PARAMETER: TYPE = DEFAULT) < … >",
    ),
    (
        "fact",
        "declares a fact that can be measured: fact NAME: TYPE < … >",
    ),
    ("service", "declares a service: service NAME < … >"),
    ("group", "declares a group that the module needs: group NAME"),
    ("use", "loads a module: use MODULE"),
    (
        "check",
        "states a condition of a guard: check CONDITION else \"TEXT\"",
    ),
    (
        "steady",
        "names a value that must stay the same for the whole `holding` period of a wait: steady VALUE",
    ),
    (
        "irreversible",
        "marks a verb as irreversible, so that it needs a guard or confirmation: it cannot be undone",
    ),
    ("joins", "adds a node to a group: joins GROUP"),
    ("leaves", "removes a node from a group: leaves GROUP"),
    ("param", "declares a parameter: param NAME: TYPE \"TEXT\""),
    (
        "promise",
        "declares a guard that must hold in every rehearsal: promise GUARD",
    ),
    (
        "simulate",
        "defines what a command prints on the simulated cluster: simulate \"COMMAND\" < … >",
    ),
    ("runbook", "names the runbook: runbook NAME"),
    ("module", "names the module: module NAME"),
    (
        "language",
        "declares which language version the file uses: language 1",
    ),
];

/// Whether a word means something to the language at some place: for colours.
pub fn is_word(text: &str) -> bool {
    static WORDS: LazyLock<HashSet<String>> = LazyLock::new(|| grammar_words().collect());
    WORDS.contains(text) || ["yes", "no"].contains(&text)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{KEYWORDS, is_word};

    #[test]
    fn the_table_has_the_reserved_words_of_the_grammar() {
        let grammar = include_str!("../../../grammar/quorate.pest");
        let (_, rule) = grammar.split_once("reserved = @{").expect("it has the rule");
        let (rule, _) = rule.split_once("word_end").expect("it ends so");
        // `else` begins no statement.
        let reserved: BTreeSet<&str> = rule
            .split('"')
            .skip(1)
            .step_by(2)
            .filter(|word| *word != "else")
            .collect();
        let known: BTreeSet<&str> = KEYWORDS.iter().map(|(word, _)| *word).collect();
        assert_eq!(known, reserved);
        for word in known {
            assert!(is_word(word), "{word}");
        }
    }
}
