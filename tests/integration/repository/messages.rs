//! What a run and an expanded script both print is written once, in `src/messages/`.

use std::collections::BTreeMap;

use regex::Regex;

use super::sources::{product_code, sources};

/// Runs of words that stand in a library and in other code all the same.
const BY_CHANCE: [&str; 9] = [
    // Parts of messages that only one of them prints.
    "cannot be read",
    "cannot be written",
    "correct the inventory",
    "ended with status",
    "has no value",
    "leave SERVICE stopped",
    "on this machine",
    "the outcome of",
    // A journal keeps these words, so they must not change with a message.
    "it is done",
];

#[test]
fn a_message_is_written_once() {
    let libraries = sources(&["sh", "awk"]);
    let libraries: String = libraries
        .values()
        .flat_map(|text| text.split_inclusive('\n'))
        .filter(|line| !line.trim_start().starts_with('#'))
        .collect();
    // A line of the shell library may end with when it is taken along.
    let condition = Regex::new(r"(?m) # (if|with|on) .*$").expect("it is a pattern");
    let libraries = condition.replace_all(&libraries, "").into_owned();
    let literal = Regex::new(r#"(?s)"((?:[^"\\]|\\.)*)""#).expect("it is a pattern");
    let broken = Regex::new(r"\\\n\s*").expect("it is a pattern");
    let words = Regex::new(r"[A-Za-z][A-Za-z'-]*(?:,? [A-Za-z][A-Za-z'-]*){2,}").expect("it is a pattern");
    let mut twice: BTreeMap<String, String> = BTreeMap::new();
    for (path, text) in product_code() {
        for found in literal.captures_iter(&text) {
            let written = broken.replace_all(&found[1], "");
            for piece in written.split("\\n") {
                for run in words
                    .find_iter(piece)
                    .filter(|run| libraries.contains(run.as_str()))
                {
                    twice.insert(run.as_str().to_owned(), path.clone());
                }
            }
        }
    }
    let chance = |run: &str| BY_CHANCE.contains(&run);
    let new: Vec<String> = twice
        .iter()
        .filter(|(run, _)| !chance(run))
        .map(|(run, path)| format!("{run:?} in {path}"))
        .collect();
    assert!(
        new.is_empty(),
        "these words stand in a shell or awk library too; write them in src/messages/:\n{}",
        new.join("\n")
    );
    let gone = BY_CHANCE.iter().filter(|known| !twice.contains_key(**known));
    let gone: Vec<&&str> = gone.collect();
    assert!(gone.is_empty(), "strike these out of BY_CHANCE: {gone:?}");
}

/// Between double quotes a message is escaped, and between single quotes it cannot be.
#[test]
fn messages_between_single_quotes_are_plain() {
    let defined = Regex::new(r#"(?m)^    (\w+)\([^)]*\) =\s+"((?:[^"\\]|\\.)*)";"#).expect("it is a pattern");
    let messages: BTreeMap<String, String> = sources(&["rs"])
        .values()
        .flat_map(|text| defined.captures_iter(text).collect::<Vec<_>>())
        .map(|found| (found[1].to_owned(), found[2].to_owned()))
        .collect();
    assert!(messages.len() > 100, "{} messages were read", messages.len());
    let named = Regex::new(r#"'[^'"$]*@(\w+)\("#).expect("it is a pattern");
    for (path, text) in sources(&["sh"]) {
        for found in named.captures_iter(&text) {
            let message = &messages[&found[1]];
            assert!(
                !message.contains(['\'', '"', '$', '`', '\\']),
                "{}: `{}` needs double quotes",
                path,
                &found[1]
            );
        }
    }
}
