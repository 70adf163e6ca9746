//! A search in the command lines of all processes also sees the shell that runs it.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::{Regex, RegexBuilder};

use crate::inventory::Inventory;
use crate::lazy_regex::LazyRegex;
use crate::shell::text_for_shell;
use crate::value::{CommandLine, StatusChecks, with_environment};

/// `pgrep -f`, `ps | grep` and `ps | awk '/…/'`, up to the end of their command or pattern.
static SEARCH: LazyLock<Regex> = LazyLock::new(|| {
    let rest = r#"('[^'\n]*'|"[^"\n]*"|[^|;&\n)'"])*"#;
    let pgrep = r"pgrep( [^|;&\n]*)? (-[a-zA-Z]*f[a-zA-Z]*|--full)\b";
    Regex::new(&format!(
        r"\b{pgrep}{rest}|\bps( [^|;&\n]*)?\| *(e?grep {rest}|awk '/(?<awk>[^/']+)/ *[{{'])"
    ))
    .expect("it is tested")
});

/// Stands for what the transports put before a command.
const START: &str = "sh -c echo quorate-; PATH=$PATH:/usr/sbin:/sbin;";

fn has_search(text: &str) -> bool {
    (text.contains("pgrep") || text.contains("ps")) && SEARCH.is_match(text) && !text.contains("grep -v grep")
}

/// The patterns that the command's searches seek anywhere in a command line, and whether each ignores case.
fn find_patterns(text: &str) -> Vec<(String, bool)> {
    let mut patterns = Vec::new();
    if !has_search(text) {
        return patterns;
    }
    for found in SEARCH.captures_iter(text) {
        let search = &found[0];
        if ["^", " -x", " -u"].iter().any(|it| search.contains(it)) {
            continue;
        }
        let mut words = shlex::split(search).unwrap_or_default();
        let ignores_case = words.iter().any(|it| it.starts_with('-') && it.contains('i'));
        words.retain(|it| !it.starts_with('-') && !it.contains('>'));
        let written = words.iter().find(|it| it.contains('[')).or(words.last());
        let in_awk = found.name("awk").map(|it| it.as_str().to_owned());
        patterns.extend(in_awk.or(written.cloned()).map(|it| (it, ignores_case)));
    }
    patterns
}

/// The words, in lower case, with which a value would make the command find itself: `app` for `pgrep -f '[a]pp'`.
/// Of each pattern, that is the first plain piece that the command lacks. A script can seek it without a regex.
pub(super) fn sought_words(text: &str) -> Vec<String> {
    static LETTER: LazyRegex = LazyRegex::new(r"\[(.)\]");
    static SIGN: LazyRegex = LazyRegex::new(r"\[[^\]]*\]+|\\\w|.[?*]|.\{[\d,]*\}|\.\+|[^\w/ =:.-]");
    let mut words = Vec::new();
    // `ps -o comm` prints no arguments.
    if text.replace("command", "").contains("o comm") {
        return words;
    }
    for (pattern, _) in find_patterns(text) {
        for choice in LETTER.replace_all(&pattern, "$1").replace("\\.", ".").split('|') {
            let mut pieces = SIGN.split(choice).flat_map(str::split_whitespace);
            words.extend(pieces.find(|it| !text.contains(it)).map(str::to_ascii_lowercase));
        }
    }
    words
}

/// Whether a pattern matches the command itself, its checks, or the environment of a node.
pub(super) fn finds_itself(text: &str, inventory: Option<&Inventory>) -> bool {
    if !has_search(text) {
        return false;
    }
    let mut command = CommandLine::from_quoted(text);
    (command.checks_pipes, command.status_checks) = (true, StatusChecks::Question);
    let nodes = inventory.into_iter().flat_map(Inventory::nodes);
    let environments = BTreeSet::from_iter(nodes.map(|it| with_environment("", &it.environment)));
    let line = format!(
        "{START} {}{}",
        String::from_iter(environments),
        text_for_shell(&command)
    );
    find_patterns(text).into_iter().any(|(pattern, ignores_case)| {
        let regex = RegexBuilder::new(&pattern)
            .case_insensitive(ignores_case)
            .dot_matches_new_line(true)
            .build();
        text.contains(&pattern.replace(['[', ']'], "")) || regex.is_ok_and(|it| it.is_match(&line))
    })
}
