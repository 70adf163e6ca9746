//! Which commands surely change something: only what is known to act is reported, as `probe` must
//! not refuse a command that looks.
//!
//! All of it is as the manual pages of the programs have it.

mod rules;

use std::ops::Range;

use super::clients::{ClientEffect, ClientRule, client_effect};
use super::{Reading, Simple, WrappedCommand, behind, is_mark, own_name};
use rules::{Acts, SERVICE_ACTS, rule_of};

/// Options with which any of them only says what it would do.
const PRETENDING: &str = "--assumeno --dry-run --dry-run=client --dry-run=server --simulate --just-print --no-act --no-perform --check-only --help";

/// The first command of a text that changes something, in its first words, and where it stands.
pub(crate) fn find_change(reading: &Reading, clients: &[ClientRule]) -> Option<(String, Range<usize>)> {
    reading.commands.iter().find_map(|command| {
        let (mut found, input) = (None, printed_input(command, reading));
        command.each_way(|words| {
            if found.is_none() && changes_something(words, &input, clients) {
                found = Some(show(words));
            }
        });
        let written = command
            .writes
            .iter()
            .flatten()
            .find(|target| !is_harmless(target));
        let found = found.or_else(|| {
            let target = written?;
            let words = command.words.iter().take(2).map(|word| word[0].as_str());
            Some(words.chain([">", target]).collect::<Vec<&str>>().join(" "))
        });
        Some((found?.replace(is_mark, "…"), command.at.clone()))
    })
}

/// The first client of a text whose statements come from a file or another command, so that nobody can judge them.
pub(crate) fn find_unseen_statements(
    reading: &Reading,
    given: &str,
    clients: &[ClientRule],
) -> Option<String> {
    reading.commands.iter().find_map(|command| {
        let reads_given = command.fed_by.is_empty() && command.input.is_empty();
        let input = if reads_given {
            given.to_owned()
        } else {
            printed_input(command, reading)
        };
        // A change in `input=` is not refused, so it keeps this warning.
        let is_doubtful =
            |effect| effect == ClientEffect::Unseen || (effect == ClientEffect::Changes && reads_given);
        let mut found = None;
        command.each_way(|words| {
            if client_effect(words, &input, clients).is_some_and(is_doubtful) && !pretends(words) {
                found = Some(own_name(words[0]).to_owned());
            }
        });
        found
    })
}

/// What a command reads, if the text shows all of it.
fn printed_input(command: &Simple, reading: &Reading) -> String {
    if !command.input.is_empty() {
        return command.input.join("\n");
    }
    let printed = command.fed_by.iter().map(|source| {
        let source = &reading.commands[*source];
        let words: Vec<_> = source.words.iter().map(|it| it.join("\n")).collect();
        let text = match &words.iter().map(String::as_str).collect::<Vec<_>>()[..] {
            ["printf", "%s\\n" | "%s\n", lines @ ..] => lines.join("\n"),
            ["echo", "-e" | "-n", rest @ ..] | ["echo" | "printf", rest @ ..] => rest.join(" "),
            ["cat"] if !source.input.is_empty() => source.input.join("\n"),
            _ => return None,
        };
        Some(text.replace("\\n", "\n").replace("\\r", "") + "\n")
    });
    printed.collect::<Option<String>>().unwrap_or_default()
}

/// `--version 2` is an option of a change.
fn pretends(arguments: &[&str]) -> bool {
    arguments.last() == Some(&"--version") || arguments.iter().any(|word| lists(PRETENDING, word))
}

fn enters_container(words: &[&str]) -> bool {
    let words: Vec<_> = words.iter().map(|word| vec![(*word).to_owned()]).collect();
    matches!(
        behind(&words)[..],
        [WrappedCommand::Contained(_) | WrappedCommand::InPod(_)]
    )
}

/// A short command as it is, of a long one the first words.
fn show(words: &[&str]) -> String {
    let all = words.join(" ");
    if all.chars().count() <= 60 {
        return all;
    }
    format!("{} …", words[..words.len().min(3)].join(" "))
}

/// What programs with many orders are asked to do that only looks.
const LOOKS: &str = "branch check config-test configtest describe diff df \
     dominfo domstate events get health history images info inspect list log logs ls nodeinfo port \
     ps query remote search show snapshot-list stat state stats status summary table tag-list test top validate \
     verify version";

/// Whether the words of a command are known to change nothing: a rule speaks of the program, and of all it is told.
pub(super) fn surely_looks(words: &[&str]) -> bool {
    let Some((first, rest)) = words.split_first() else {
        return false;
    };
    let command = own_name(first);
    let may_change = changes_something(words, "", &[]) || has_unknown_order(words);
    let Some((_, valued, acts)) = rule_of(command).filter(|_| !may_change) else {
        return client_effect(words, "", &[]) == Some(ClientEffect::Reads);
    };
    match acts {
        Acts::Told(_) | Acts::ToldWithin(..) => {
            let mut told = operands(rest, valued).take(2).peekable();
            told.peek().is_none() || told.any(|word| lists(LOOKS, word))
        }
        // What is sent along may be an order.
        _ if command == "curl" => {
            let method = value_of(rest, valued, "-X").or(value_of(rest, valued, "--request"));
            let sends = [
                "-d",
                "-F",
                "--data",
                "--data-raw",
                "--data-binary",
                "--json",
                "--form",
            ];
            method.is_none_or(|method| ["GET", "HEAD"].contains(&method))
                && !sends.iter().any(|option| has(rest, valued, option))
        }
        _ => true,
    }
}

/// Whether a word that is not written out decides if the command changes something, as in `systemctl $verb app`.
pub(super) fn has_unknown_order(words: &[&str]) -> bool {
    let is_open = |word: &str| word.contains(is_mark) && !word.starts_with('-');
    if !words.iter().any(|word| is_open(word)) || changes_something(words, "", &[]) {
        return false;
    }
    // One order of service managers, and one of package managers.
    ["restart", "upgrade"].into_iter().any(|order| {
        let arguments = words[1..]
            .iter()
            .map(|word| if is_open(word) { order } else { word });
        changes_something(&Vec::from_iter([words[0]].into_iter().chain(arguments)), "", &[])
    })
}

pub(super) fn is_known(program: &str) -> bool {
    rule_of(program).is_some()
}

/// Whether the words of a command are known to change something.
pub(super) fn changes_something(words: &[&str], input: &str, clients: &[ClientRule]) -> bool {
    let Some((first, rest)) = words.split_first() else {
        return false;
    };
    if pretends(rest) {
        return false;
    }
    // What runs in a container is a command of its own in the reading.
    if rest.iter().any(|word| lists("exec shell rsh", word)) && enters_container(words) {
        return false;
    }
    if first.starts_with("/etc/init.d/") || first.starts_with("/etc/rc.d/") {
        return rest.first().is_some_and(|word| lists(SERVICE_ACTS, word));
    }
    let command = own_name(first);
    if command == "mkfs" || command.starts_with("mkfs.") || command.starts_with("fsck") {
        return !["-n", "-N", "-V"].iter().any(|look| rest.contains(look));
    }
    let Some((_, valued, acts)) = rule_of(command) else {
        return client_effect(words, input, clients) == Some(ClientEffect::Changes);
    };
    let any = |options: &str| {
        options
            .split_ascii_whitespace()
            .any(|option| has(rest, valued, option))
    };
    match acts {
        Acts::Always => true,
        Acts::OnOperands => operands(rest, valued).next().is_some(),
        Acts::With(options) => any(options),
        Acts::Without(options) => !any(options),
        Acts::Told(orders) => operands(rest, valued)
            .next()
            .is_some_and(|first| lists(orders, first)),
        Acts::ToldWithin(groups, orders) => {
            let mut told = operands(rest, valued).skip_while(|word| lists(groups, word));
            told.next().is_some_and(|word| lists(orders, word))
        }
        Acts::Writing(options) => options.split_ascii_whitespace().any(|option| {
            value_of(rest, valued, option).is_some_and(|target| target != "-" && !is_harmless(target))
        }),
        Acts::By(rule) => rule(rest),
    }
}

/// Whether a word is in a list of words with blanks between them.
fn lists(list: &str, word: &str) -> bool {
    list.split_ascii_whitespace().any(|listed| listed == word)
}

/// Whether what is written there changes nothing.
pub(super) fn is_harmless(target: &str) -> bool {
    matches!(
        target,
        "/dev/null" | "/dev/stdout" | "/dev/stderr" | "/dev/tty" | "/dev/full"
    ) || ["/dev/fd/", "/dev/tcp/", "/dev/udp/", "/proc/self/fd/"]
        .iter()
        .any(|folder| target.starts_with(folder))
}

/// The letters of a short option, up to the first that takes a value.
fn letters<'w>(word: &'w str, valued: &str) -> Option<(&'w str, Option<&'w str>)> {
    let letters = word
        .strip_prefix('-')
        .filter(|letters| !letters.starts_with('-'))?;
    match letters.find(|letter| valued.contains(letter)) {
        Some(at) => {
            let end = at + letters[at..].chars().next().map_or(1, char::len_utf8);
            Some((&letters[..end], Some(&letters[end..])))
        }
        None => Some((letters, None)),
    }
}

/// Whether an option is among the words: `-x` also as one of several letters, `--x*` by its beginning, `=-x`
/// only as it stands.
pub(super) fn has(words: &[&str], valued: &str, option: &str) -> bool {
    if let Some(exact) = option.strip_prefix('=') {
        return words.contains(&exact);
    }
    if let Some(beginning) = option.strip_suffix('*') {
        return words.iter().any(|word| word.starts_with(beginning));
    }
    match option.as_bytes() {
        [b'-', letter] if *letter != b'-' => words
            .iter()
            .filter_map(|word| letters(word, valued))
            .any(|(letters, _)| letters.as_bytes().contains(letter)),
        _ => words.iter().any(|word| {
            word.strip_prefix(option)
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('='))
        }),
    }
}

/// What an option is given: `-o FILE`, `-oFILE`, `--output=FILE`.
fn value_of<'w>(words: &[&'w str], valued: &str, option: &str) -> Option<&'w str> {
    for (index, word) in words.iter().enumerate() {
        let next = || words.get(index + 1).copied();
        if *word == option.trim_start_matches('=') {
            return next();
        }
        if let Some(value) = word.strip_prefix(option).and_then(|rest| rest.strip_prefix('='))
            && option.starts_with("--")
        {
            return Some(value);
        }
        if option.len() == 2
            && let Some((letters, Some(value))) = letters(word, valued)
            && letters.ends_with(&option[1..])
        {
            return if value.is_empty() { next() } else { Some(value) };
        }
    }
    None
}

/// The words that are neither options nor their values.
pub(crate) fn operands<'w>(words: &[&'w str], valued: &str) -> impl Iterator<Item = &'w str> {
    let mut found = Vec::new();
    let mut rest = words.iter();
    while let Some(word) = rest.next() {
        if !word.starts_with('-') || *word == "-" {
            found.push(*word);
        } else if matches!(letters(word, valued), Some((_, Some("")))) {
            rest.next();
        }
    }
    found.into_iter()
}

/// The signal that a command sends, without its `SIG`; `0` also where it only lists them.
pub(super) fn signal_of<'w>(words: &[&'w str]) -> Option<&'w str> {
    let lists = ["-l", "-L", "--list", "--table"]
        .iter()
        .any(|list| words.contains(list));
    let named = ["-s", "-n", "--signal"]
        .iter()
        .find_map(|option| value_of(words, "sn", option));
    let short = || {
        let signals = words.iter().filter_map(|word| word.strip_prefix('-'));
        let is_signal = |word: &&str| {
            word.len() > 1
                && word
                    .bytes()
                    .all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
        };
        let is_number = |word: &&str| !word.is_empty() && word.bytes().all(|byte| byte.is_ascii_digit());
        signals
            .into_iter()
            .find(|word| is_signal(word) || is_number(word))
    };
    if lists {
        return Some("0");
    }
    named
        .or_else(short)
        .map(|signal| signal.strip_prefix("SIG").unwrap_or(signal))
}

#[cfg(test)]
mod tests {
    use super::{find_change, find_unseen_statements};
    use crate::shell::{CommandText, read_command};

    fn change(text: &str) -> Option<String> {
        let reading = read_command(&CommandText::given(text, 0));
        assert_eq!(reading.unreadable, None, "{text}");
        find_change(&reading, &[]).map(|(change, _)| change)
    }

    #[test]
    fn only_what_acts_is_reported() {
        for line in include_str!("../../../tests/data/command_effects.txt").lines() {
            let (effect, text) = line.split_once(' ').expect("an effect and a command");
            let (text, shown) = text.split_once(" => ").unwrap_or((text, ""));
            assert!(
                shown.is_empty() || change(text).as_deref() == Some(shown),
                "{text}"
            );
            assert_eq!(change(text).is_some(), effect == "changes", "{text}");
            if effect == "unseen" {
                let reading = read_command(&CommandText::given(text, 0));
                assert!(find_unseen_statements(&reading, "", &[]).is_some(), "{text}");
            }
        }
    }
}
