//! Finds the words and expansions that only bash has, or that dash reads differently.

use shuck_ast::{
    BourneParameterExpansion, BraceExpansionKind, BraceQuoteContext, BraceSyntaxKind, ParameterExpansion,
    ParameterOp, RedirectKind, Word, WordPart, WordPartNode,
};

use super::dash::may_match_parent;
use super::tree::{operand, program_name};
use crate::lazy_regex::LazyRegex;

/// Variables that only one of bash and dash sets, beside those that begin with `BASH`.
const VARIABLES: [&str; 19] = [
    "_",
    "DIRSTACK",
    "EPOCHREALTIME",
    "EPOCHSECONDS",
    "EUID",
    "FUNCNAME",
    "GROUPS",
    "HOSTNAME",
    "HOSTTYPE",
    "LINENO",
    "MACHTYPE",
    "OSTYPE",
    "PIPESTATUS",
    "PS1",
    "RANDOM",
    "SECONDS",
    "SHELLOPTS",
    "SRANDOM",
    "UID",
];

pub(super) fn is_bash_word(word: &Word, source: &str) -> bool {
    use BraceExpansionKind::{CommaList, Sequence};
    let mut braces = word.brace_syntax.iter();
    braces.any(|it| {
        it.quote_context == BraceQuoteContext::Unquoted
            && matches!(it.kind, BraceSyntaxKind::Expansion(CommaList | Sequence))
    }) || word.parts.iter().any(|part| is_bash_part(part, source))
        // To dash, `[^a]` is one of `^` and `a`, and `.*` includes `..`.
        || unquoted_text(word, source).contains("[^")
        || ["~+", "~-"].iter().any(|it| word.span.slice(source).starts_with(it))
        || may_match_parent(word.span.slice(source), &unquoted_text(word, source), source)
}

/// To dash, `?`, `[é]` and `[[:upper:]]` match one byte, and so no letter beyond ASCII.
pub(super) fn has_letter_pattern(text: &str) -> bool {
    text.contains('?')
        || (text.contains('[') && text.contains(|it: char| it.is_alphabetic() && !it.is_ascii()))
        || ["alpha", "alnum", "lower", "upper"]
            .iter()
            .any(|it| text.contains(&format!("[:{it}:]")))
}

/// The letters of a word that stand outside of quotes and expansions.
pub(super) fn unquoted_text(word: &Word, source: &str) -> String {
    let parts = word.parts.iter().map(|part| match part.kind {
        WordPart::Literal(_) => part.span.slice(source),
        _ => "x",
    });
    parts.collect()
}

fn is_bash_part(part: &WordPartNode, source: &str) -> bool {
    match &part.kind {
        // `$(<file)`
        WordPart::CommandSubstitution { body, .. } => {
            body.len() == 1
                && program_name(&body[0], source).as_deref() == Some("")
                && body[0].redirects.iter().any(|it| it.kind == RedirectKind::Input)
        }
        WordPart::Literal(_) | WordPart::ZshQualifiedGlob(_) => false,
        WordPart::SingleQuoted { dollar, .. } => *dollar,
        WordPart::DoubleQuoted { parts, dollar } => {
            *dollar || parts.iter().any(|part| is_bash_part(part, source))
        }
        WordPart::Variable(name) => is_bash_variable(name.as_str()),
        WordPart::Parameter(parameter) => is_bash_parameter(parameter, source),
        WordPart::ParameterExpansion {
            reference, operator, ..
        } => !is_portable_operation(reference.name.as_str(), operator),
        WordPart::ArithmeticExpansion { .. } => is_bash_arithmetic(part.span.slice(source)),
        _ => true,
    }
}

pub(super) fn is_bash_parameter(parameter: &ParameterExpansion, source: &str) -> bool {
    let (reference, is_posix) = match parameter.bourne() {
        Some(BourneParameterExpansion::Access { reference }) => (reference, true),
        Some(BourneParameterExpansion::Operation {
            reference, operator, ..
        }) => (
            reference,
            is_portable_operation(reference.name.as_str(), operator),
        ),
        // Even a length differs, because dash counts bytes.
        _ => return true,
    };
    !is_posix
        || parameter.raw_body.slice(source).contains("[^")
        || has_bash_expansion(parameter.raw_body.slice(source))
        // To dash, `?` is one byte.
        || ["%?", "#?"].iter().any(|it| parameter.raw_body.slice(source).contains(it))
        || reference.subscript.is_some()
        || is_bash_variable(reference.name.as_str())
        || operand(parameter).is_some_and(|it| it.parts.iter().any(|part| is_bash_part(part, source)))
}

/// bash cuts each argument in `${@%.log}`, and dash cuts them as one text.
fn is_portable_operation(name: &str, operator: &ParameterOp) -> bool {
    match operator {
        ParameterOp::UseDefault
        | ParameterOp::AssignDefault
        | ParameterOp::UseReplacement
        | ParameterOp::Error => true,
        ParameterOp::RemovePrefixShort { .. }
        | ParameterOp::RemovePrefixLong { .. }
        | ParameterOp::RemoveSuffixShort { .. }
        | ParameterOp::RemoveSuffixLong { .. } => !matches!(name, "@" | "*"),
        _ => false,
    }
}

pub(super) fn is_bash_variable(name: &str) -> bool {
    name.starts_with("BASH") || VARIABLES.contains(&name)
}

pub(super) fn is_bash_arithmetic(text: &str) -> bool {
    let mut names = text.split(|it: char| !it.is_alphanumeric() && it != '_');
    ["**", "++", "--", "10#", "16#", "[", ","]
        .iter()
        .any(|it| text.contains(it))
        || names.any(is_bash_variable)
        || has_bash_expansion(text)
}

/// For patterns and arithmetic, which the tree does not give as words.
fn has_bash_expansion(text: &str) -> bool {
    static EXPANSION: LazyRegex =
        LazyRegex::new(r"\$('|\[|\(<|\{[#!]\w|\{\w+([\[/^,@]|:[^-=+?]))|\$\{?(?<name>\w+)");
    EXPANSION
        .captures_iter(text)
        .any(|it| it.name("name").is_none_or(|it| is_bash_variable(it.as_str())))
}
