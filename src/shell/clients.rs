//! What a system's own client does, from the `program` lines of modules. Whatever a line does not list is a change.

use std::sync::LazyLock;

use super::{is_mark, own_name};
use crate::diagnostic::{Problems, Span, Spanned};
use crate::library::MODULES;
use crate::syntax::{Expression, Statement, TemplatePart, VerbCall, parse_script};

/// `program kvctl reads=['status' 'member list|show'] valued='-h --port'`
#[derive(Debug, Clone, Default)]
pub(crate) struct ClientRule {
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

/// The rules of shipped modules apply without `use`. Only their paragraphs are parsed, because every check needs them.
static SHIPPED: LazyLock<Vec<ClientRule>> = LazyLock::new(|| {
    let paragraphs = MODULES.iter().flat_map(|module| module.text.split("\n\n"));
    paragraphs
        .filter(|text| text.lines().any(|line| line.starts_with("program ")))
        .flat_map(|text| parse_script(text, 0, &mut Problems::default()).statements)
        .filter_map(|statement| match &statement.node {
            Statement::Verb(call) if call.name.node == "program" => ClientRule::read(call).ok(),
            _ => None,
        })
        .collect()
});

/// Whether a client only reads, given `input`; `None` if no module describes the program.
pub(super) fn client_only_reads(words: &[&str], input: &str, own: &[ClientRule]) -> Option<bool> {
    let (program, arguments) = words.split_first()?;
    let name = own_name(program).trim_end_matches(".sh");
    let rules = own.iter().chain(SHIPPED.iter());
    let rules = rules.filter(|rule| rule.names.iter().any(|it| it.trim_end_matches(".sh") == name));
    rules.map(|rule| rule.only_reads(arguments, input)).max()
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
                "reads" => rule.reads = texts,
                "except" => rule.except = words,
                "valued" => rule.valued = words,
                "statements" => rule.statements = words,
                _ => return Err(key.span),
            }
        }
        (!rule.names.is_empty()).then_some(rule).ok_or(call.name.span)
    }

    fn only_reads(&self, arguments: &[&str], input: &str) -> bool {
        let (mut options, mut operands, mut statements) = (Vec::new(), Vec::new(), Vec::new());
        let mut rest = arguments.iter().copied();
        while let Some(word) = rest.next() {
            if !word.starts_with('-') {
                operands.push(word);
                continue;
            }
            let (option, mut value) = self.split_option(word);
            if self.takes_value(&option) {
                value = value.or_else(|| rest.next());
            }
            statements.extend(value.filter(|_| self.statements.contains(&option)));
            options.push(option);
        }
        let texts = arguments.iter().chain([&input]);
        let mut tokens =
            texts.flat_map(|text| text.split(|it: char| !it.is_alphanumeric() && !"_-".contains(it)));
        if tokens.any(|token| self.except.iter().any(|pattern| matches(pattern, token))) {
            return false;
        }
        if statements.is_empty() {
            let mut selecting = self.reads.iter().filter(|it| it.starts_with('-'));
            if selecting.any(|it| it.split('|').any(|it| options.iter().any(|option| option == it))) {
                return true;
            }
            if self.statements.is_empty() && !operands.is_empty() {
                return self.lists(&operands);
            }
            statements.extend(input.lines());
        }
        let statements = statements.iter().flat_map(|text| text.split(';'));
        let words = statements.map(|text| text.split_whitespace().collect::<Vec<_>>());
        words.filter(|it| !it.is_empty()).map(|it| self.lists(&it)).min() == Some(true)
    }

    fn takes_value(&self, option: &String) -> bool {
        self.valued.contains(option) || self.statements.contains(option)
    }

    /// `--port=1`, `-p1` and `-qp1` each hold an option and its value.
    fn split_option<'w>(&self, word: &'w str) -> (String, Option<&'w str>) {
        if word.starts_with("--") || self.takes_value(&word.to_owned()) {
            let (option, value) = word.split_once('=').unzip();
            return (option.unwrap_or(word).to_owned(), value);
        }
        let letters = word.char_indices().skip(1);
        let mut splits = letters.map(|(at, it)| (format!("-{it}"), &word[at + it.len_utf8()..]));
        match splits
            .find(|(option, _)| self.takes_value(option) || self.valued.contains(&format!("{option}*")))
        {
            Some((option, value)) => (option, Some(value).filter(|it| !it.is_empty())),
            None => (word.to_owned(), None),
        }
    }

    /// A value that is not known yet may complete any subcommand. The run judges the command again with it.
    fn lists(&self, words: &[&str]) -> bool {
        let known = words.iter().position(|word| word.contains(is_mark));
        self.reads.iter().any(|phrase| {
            let mut patterns = phrase.split(' ').take(known.unwrap_or(usize::MAX)).enumerate();
            patterns.all(|(at, pattern)| words.get(at).is_some_and(|word| matches(pattern, word)))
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
