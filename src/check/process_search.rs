//! A search in the command lines of all processes also sees the shell that runs it.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::{Regex, RegexBuilder};

use crate::inventory::Inventory;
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

/// Whether only its values make a command find itself. `written` has a mark for each of them.
pub(crate) fn finds_own_value(written: &str, filled: &str) -> bool {
    has_search(written)
        && !written.replace("command", "").contains("o comm")
        && finds_itself(filled, None)
        && !finds_itself(written, None)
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
    SEARCH.captures_iter(text).any(|found| {
        let search = &found[0];
        if ["^", " -x", " -u"].iter().any(|it| search.contains(it)) {
            return false;
        }
        let mut words = shlex::split(search).unwrap_or_default();
        let ignores_case = words.iter().any(|it| it.starts_with('-') && it.contains('i'));
        words.retain(|it| !it.starts_with('-') && !it.contains('>'));
        let written = words.iter().find(|it| it.contains('[')).or(words.last());
        let Some(pattern) = found
            .name("awk")
            .map(|it| it.as_str())
            .or(written.map(String::as_str))
        else {
            return false;
        };
        let regex = RegexBuilder::new(pattern)
            .case_insensitive(ignores_case)
            .dot_matches_new_line(true)
            .build();
        text.contains(&pattern.replace(['[', ']'], "")) || regex.is_ok_and(|it| it.is_match(&line))
    })
}
