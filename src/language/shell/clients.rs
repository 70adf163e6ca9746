//! What a system's own client does, from the `program` lines of modules. Whatever a line does not list is a change.

use std::sync::{LazyLock, OnceLock};

use regex::Captures;

use super::{CommandText, Reading, is_mark, own_name, read_command};
use crate::diagnostic::{Problems, Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::library::MODULES;
use crate::syntax::{Expression, Statement, TemplatePart, VerbCall, parse_script};

/// `program kvctl reads=['status' 'member list|show'] valued='-h --port'`
#[derive(Debug, Clone, Default)]
pub struct ClientRule {
    names: Vec<String>,
    /// The first operands of each subcommand that only reads, or an option that selects one.
    reads: Vec<String>,
    /// Words that make any of them a change.
    except: Vec<String>,
    /// Options that take a value.
    valued: Vec<String>,
    /// Options whose value holds statements, which are judged instead of the operands.
    statements: Vec<String>,
}

/// A `program` statement of a shipped module. These apply without `use`, so each is parsed only when a command needs it.
struct ShippedRule {
    module: &'static str,
    text: &'static str,
    /// Its words before the first option.
    names: Vec<&'static str>,
    rule: OnceLock<Option<ClientRule>>,
}

static SHIPPED: LazyLock<Vec<ShippedRule>> = LazyLock::new(|| {
    let starts = MODULES.iter().flat_map(|module| {
        let found = module.text.match_indices("\nprogram ");
        found.map(|(at, _)| (module.name, &module.text[at + 1..]))
    });
    let rules = starts.map(|(module, text)| {
        let further = text.split_inclusive('\n').skip(1);
        let further = further.take_while(|line| line.starts_with([' ', ']']));
        let length = text.find('\n').map_or(text.len(), |it| it + 1) + further.map(str::len).sum::<usize>();
        ShippedRule {
            module,
            text: &text[..length],
            names: text[..length]
                .split_whitespace()
                .skip(1)
                .take_while(|it| !it.contains('='))
                .map(short_name)
                .collect(),
            rule: OnceLock::new(),
        }
    });
    rules.collect()
});

impl ShippedRule {
    fn rule(&self) -> Option<&ClientRule> {
        let read = || match &parse_script(self.text, 0, &mut Problems::default()).statements[..] {
            [
                Spanned {
                    node: Statement::Verb(call),
                    ..
                },
            ] => ClientRule::read(call).ok(),
            _ => None,
        };
        self.rule.get_or_init(read).as_ref()
    }
}

/// What a call of a client does, from the mildest to the worst.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum ClientEffect {
    Reads,
    /// Its statements are not in the command's text.
    Unseen,
    Changes,
}

/// Options and statements with which an SQL client reads further statements from a file.
const FILE_OPTIONS: [&str; 2] = ["-f", "--file"];
const FILE_STATEMENTS: &str = r"\i|\ir|\include|\include_relative|source|\.";

/// What a client does, given `input`; `None` if no module describes the program.
pub(super) fn client_effect(words: &[&str], input: &str, own: &[ClientRule]) -> Option<ClientEffect> {
    let (program, arguments) = words.split_first()?;
    Some(rule_of(program, own)?.effect(arguments, input))
}

/// Whether a text calls a client that a module describes.
pub(crate) fn names_client(reading: &Reading, own: &[ClientRule]) -> bool {
    let mut programs = reading
        .commands
        .iter()
        .filter_map(|it| it.words.first())
        .flatten();
    programs.any(|program| rule_of(program, own).is_some())
}

/// Whether a text changes the system of a module through a client. A user's own client may be that of any system.
pub fn changes_through_client(text: &str, module: &str, own: &[ClientRule]) -> bool {
    let mut changes = false;
    for command in &read_command(&CommandText::given(text, 0)).commands {
        command.each_way(|words| {
            let mut shipped = SHIPPED
                .iter()
                .filter(|it| it.names.contains(&short_name(words[0])));
            changes |= client_effect(words, "", own).is_some_and(|it| it != ClientEffect::Reads)
                && shipped.all(|it| it.module == module);
        });
    }
    changes
}

fn short_name(program: &str) -> &str {
    own_name(program).trim_end_matches(".sh")
}

/// All lines about a program, as one.
fn rule_of(program: &str, own: &[ClientRule]) -> Option<ClientRule> {
    let program = short_name(program);
    let shipped = SHIPPED.iter().filter(|it| it.names.contains(&program));
    let rules = own.iter().chain(shipped.filter_map(ShippedRule::rule));
    let rules = rules.filter(|rule| rule.names.iter().any(|it| short_name(it) == program));
    rules.cloned().reduce(|mut all, more| {
        all.reads.extend(more.reads);
        all.except.extend(more.except);
        all.valued.extend(more.valued);
        all.statements.extend(more.statements);
        all
    })
}

impl ClientRule {
    /// The error is the place of the wrong argument.
    pub fn read(call: &VerbCall) -> Result<ClientRule, Span> {
        let mut rule = ClientRule::default();
        for name in &call.arguments.positional {
            rule.names.extend(texts(name)?);
        }
        for (key, written) in &call.arguments.named {
            let texts = texts(written)?;
            let words = texts.join(" ").split_whitespace().map(str::to_owned).collect();
            match key.node.as_str() {
                "reads" if texts.iter().all(|it| !it.trim().is_empty()) => rule.reads.extend(texts),
                "except" => rule.except = words,
                "valued" => rule.valued = words,
                "statements" => rule.statements = words,
                _ => return Err(key.span),
            }
        }
        (!rule.names.is_empty()).then_some(rule).ok_or(call.name.span)
    }

    fn effect(&self, arguments: &[&str], input: &str) -> ClientEffect {
        let (mut options, mut operands, mut statements) = (Vec::new(), Vec::new(), Vec::new());
        let mut rest = arguments.iter().copied();
        while let Some(word) = rest.next() {
            if !word.starts_with('-') {
                operands.push(word);
                continue;
            }
            let (found, mut value) = self.split_options(word);
            if let Some(option) = found.last().filter(|it| self.takes_value(it)) {
                value = value.or_else(|| rest.next());
                statements.extend(value.filter(|_| self.statements.contains(option)));
            }
            options.extend(found);
        }
        let has_option = |patterns: &[String]| {
            patterns
                .iter()
                .flat_map(|it| it.split('|'))
                .any(|it| options.iter().any(|option| option == it))
        };
        let takes_statements = !self.statements.is_empty();
        let reads_file = takes_statements && options.iter().any(|it| FILE_OPTIONS.contains(&it.as_str()));
        let is_excepted = |option: &String| {
            let mut patterns = self.except.iter().flat_map(|it| it.split('|'));
            patterns.any(|it| it == option) && !(reads_file && FILE_OPTIONS.contains(&option.as_str()))
        };
        let effect = match (takes_statements, operands.is_empty()) {
            _ if options.iter().any(is_excepted) => ClientEffect::Changes,
            _ if !statements.is_empty() => self.effect_of_statements(&statements.join("\n;")),
            _ if has_option(&self.reads) => ClientEffect::Reads,
            (false, false) if self.lists(&operands) => ClientEffect::Reads,
            (false, false) => ClientEffect::Changes,
            // A client without any read-only form changes something whatever it is given.
            _ if input.trim().is_empty() && self.reads.is_empty() => ClientEffect::Changes,
            _ if input.trim().is_empty() => ClientEffect::Unseen,
            (false, true) => self.effect_of_statements(&input.replace('\n', "\n;")),
            (true, _) => self.effect_of_statements(input),
        };
        match reads_file {
            true => effect.max(ClientEffect::Unseen),
            false => effect,
        }
    }

    fn effect_of_statements(&self, text: &str) -> ClientEffect {
        /// A literal, a comment, or a client's own command, which ends the statement before it.
        static TOKEN: LazyRegex =
            LazyRegex::new(r#"(?s)'[^']*'|"[^"]*"|/\*[^!].*?\*/|-- [^\n]*|(\\[gG]\b)|(\\[^\n\\]*)"#);
        let text = TOKEN.replace_all(text, |found: &Captures<'_>| match (found.get(1), found.get(2)) {
            (None, None) => " ".to_owned(),
            (_, command) => format!(";{};", command.map_or("", |it| it.as_str())),
        });
        let effects = text.split(';').map(|statement| {
            let words = statement.split(|it: char| it.is_whitespace() || "(),".contains(it));
            let words: Vec<&str> = words.filter(|it| !it.is_empty()).collect();
            match words.first() {
                Some(first) if matches(FILE_STATEMENTS, first) => ClientEffect::Unseen,
                Some(_) if !self.lists(&words) => ClientEffect::Changes,
                _ => ClientEffect::Reads,
            }
        });
        effects.max().unwrap_or(ClientEffect::Reads)
    }

    fn takes_value(&self, option: &String) -> bool {
        self.valued.contains(option) || self.statements.contains(option)
    }

    /// The options in `--port=1`, `-p1` or `-qp1`, and the value of the last one.
    fn split_options<'w>(&self, word: &'w str) -> (Vec<String>, Option<&'w str>) {
        if word.starts_with("--") || self.takes_value(&word.to_owned()) {
            let (option, value) = word.split_once('=').unzip();
            return (vec![option.unwrap_or(word).to_owned()], value);
        }
        let mut options = Vec::new();
        for (at, letter) in word.char_indices().skip(1) {
            let option = format!("-{letter}");
            let has_value = self.takes_value(&option) || self.valued.contains(&format!("{option}*"));
            options.push(option);
            if has_value {
                return (
                    options,
                    Some(&word[at + letter.len_utf8()..]).filter(|it| !it.is_empty()),
                );
            }
        }
        (options, None)
    }

    /// A value that is not known yet may complete any subcommand; the run judges the command again with it. Before other
    /// words it is taken for options.
    fn lists(&self, mut words: &[&str]) -> bool {
        while let [first, _, ..] = words
            && first.chars().all(is_mark)
        {
            words = &words[1..];
        }
        let mut names = words.iter().flat_map(|word| word.split('.'));
        if names.any(|name| self.except.iter().any(|pattern| matches(pattern, name))) {
            return false;
        }
        let known = words.iter().position(|word| word.contains(is_mark));
        self.reads.iter().any(|phrase| {
            let mut patterns = phrase
                .split_whitespace()
                .take(known.unwrap_or(usize::MAX))
                .enumerate();
            patterns.all(|(at, pattern)| {
                words
                    .get(at)
                    .map_or(pattern == "$", |word| matches(pattern, word))
            })
        })
    }
}

/// `list|get*`, in either case.
fn matches(pattern: &str, word: &str) -> bool {
    pattern.split('|').any(|pattern| match pattern.strip_suffix('*') {
        Some(start) => word
            .get(..start.len())
            .is_some_and(|it| it.eq_ignore_ascii_case(start)),
        None => word.eq_ignore_ascii_case(pattern),
    })
}

fn texts(written: &Spanned<Expression>) -> Result<Vec<String>, Span> {
    match &written.node {
        Expression::Word(word) => Ok(vec![word.clone()]),
        Expression::List(items) => Ok(items.iter().map(texts).collect::<Result<Vec<_>, _>>()?.concat()),
        Expression::Text(text) => {
            let parts = text.parts.iter().map(|part| match &part.node {
                TemplatePart::Text(text) => Ok(text.as_str()),
                TemplatePart::Variable(_) => Err(part.span),
            });
            Ok(vec![parts.collect::<Result<_, _>>()?])
        }
        _ => Err(written.span),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_shipped_rule_is_found_whole() {
        let scripts = MODULES
            .iter()
            .map(|it| parse_script(it.text, 0, &mut Problems::default()));
        let written = Vec::from_iter(
            scripts
                .flat_map(|it| it.statements)
                .filter_map(|it| match &it.node {
                    Statement::Verb(call) if call.name.node == "program" => ClientRule::read(call).ok(),
                    _ => None,
                }),
        );
        assert_eq!(written.len(), SHIPPED.len());
        for (written, shipped) in written.iter().zip(SHIPPED.iter()) {
            assert_eq!(format!("{:?}", Some(written)), format!("{:?}", shipped.rule()));
            assert!(
                written
                    .names
                    .iter()
                    .all(|name| shipped.names.contains(&short_name(name)))
            );
        }
    }
}
