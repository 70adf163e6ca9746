//! The syntax of a shell that a looking line may use.
//!
//! `read_command` searches for changes: it skips what it cannot follow, and forgets quotes. Here both count.

use shuck_ast::{
    AssignmentValue, BuiltinCommand, Command, CompoundCommand, ForCommand, Redirect, RedirectKind,
    SimpleCommand, Stmt, StmtSeq, StmtTerminator, Word, WordPart, WordPartNode,
};

use super::{Argument, NO_OPTION, lists, may_set, table};
use crate::lazy_regex::LazyRegex;
use crate::shell::read::{literal_text, parse_strictly};
use crate::shell::{UNKNOWN, is_mark};

/// Most words of one command; each `sudo` among them takes stack.
const MOST_WORDS: usize = 200;

pub(super) fn looks(text: &str) -> bool {
    // Between backticks a backslash is read twice.
    if text.contains(is_mark) || (text.contains('`') && text.contains('\\')) {
        return false;
    }
    let mut line = Line {
        source: text,
        loops: Vec::new(),
    };
    parse_strictly(text).is_ok_and(|body| line.sequence(&body))
}

/// The variable of a `for` loop in which no value begins with a dash.
struct Loop {
    name: String,
    /// Whether each value stays one word without quotes, too.
    is_plain: bool,
}

struct Line<'t> {
    source: &'t str,
    loops: Vec<Loop>,
}

impl Line<'_> {
    fn sequence(&mut self, body: &StmtSeq) -> bool {
        body.iter().all(|statement| self.statement(statement))
    }

    fn statement(&mut self, statement: &Stmt) -> bool {
        let looks = match &statement.command {
            Command::Simple(simple) => {
                // dash ends a command at `&>`, and runs the words behind it.
                let last = simple.args.last().unwrap_or(&simple.name).span.start.offset();
                let cuts =
                    |it: &Redirect| it.kind == RedirectKind::OutputBoth && it.span.start.offset() < last;
                !statement.redirects.iter().any(cuts) && self.simple(simple)
            }
            Command::Binary(both) => self.statement(&both.left) && self.statement(&both.right),
            Command::Compound(compound) => self.compound(compound),
            Command::Builtin(builtin) => self.builtin(builtin),
            _ => false,
        };
        looks
            && !matches!(statement.terminator, Some(StmtTerminator::Background(_)))
            && statement.redirects.iter().all(|it| self.redirect(it))
    }

    fn builtin(&mut self, builtin: &BuiltinCommand) -> bool {
        let (number, others, assignments) = match builtin {
            BuiltinCommand::Break(it) => (&it.depth, &it.extra_args, &it.assignments),
            BuiltinCommand::Continue(it) => (&it.depth, &it.extra_args, &it.assignments),
            BuiltinCommand::Exit(it) => (&it.code, &it.extra_args, &it.assignments),
            BuiltinCommand::Return(_) => return false,
        };
        assignments.is_empty() && self.words(number.iter().chain(others)).is_some()
    }

    fn compound(&mut self, compound: &CompoundCommand) -> bool {
        match compound {
            CompoundCommand::If(it) => {
                let others = it.elif_branches.iter().flat_map(|(when, then)| [when, then]);
                let all = [&it.condition, &it.then_branch].into_iter().chain(others);
                all.chain(&it.else_branch).all(|body| self.sequence(body))
            }
            CompoundCommand::For(it) => self.for_loop(it),
            CompoundCommand::While(it) => self.sequence(&it.condition) && self.sequence(&it.body),
            CompoundCommand::Until(it) => self.sequence(&it.condition) && self.sequence(&it.body),
            CompoundCommand::Subshell(body) | CompoundCommand::BraceGroup(body) => self.sequence(body),
            CompoundCommand::Time(it) => it.command.as_ref().is_some_and(|it| self.statement(it)),
            _ => false,
        }
    }

    fn for_loop(&mut self, turns: &ForCommand) -> bool {
        let ([target], Some(words)) = (&turns.targets[..], &turns.words) else {
            return false;
        };
        let name = target.name.as_ref().map_or("", |name| name.as_str());
        let Some(values) = self.words(words).filter(|_| self.may_set(name)) else {
            return false;
        };
        let outer = self.loops.len();
        if (values.iter()).all(|it| it.text.starts_with(|first| first != '-' && first != UNKNOWN)) {
            let is_plain = |letter: char| letter.is_ascii_alphanumeric() || "-_./:@".contains(letter);
            self.loops.push(Loop {
                name: name.to_owned(),
                is_plain: values.iter().all(|it| it.text.chars().all(is_plain)),
            });
        }
        let looks = self.sequence(&turns.body);
        self.loops.truncate(outer);
        looks
    }

    fn may_set(&self, name: &str) -> bool {
        may_set(name) && self.loops.iter().all(|it| it.name != name)
    }

    fn simple(&mut self, simple: &SimpleCommand) -> bool {
        let Some(words) = self.words([&simple.name].into_iter().chain(&simple.args)) else {
            return false;
        };
        let program = words[0].known();
        let settings_are_harmless = simple.assignments.iter().all(|it| {
            let name = it.target.name.as_str();
            (self.may_set(name) || (name == "IFS" && program == Some("read")))
                && it.target.subscript.is_none()
                && matches!(&it.value, AssignmentValue::Scalar(value) if self.word(value).is_some())
        });
        settings_are_harmless
            && words.len() <= MOST_WORDS
            && match program {
                // Assignments alone.
                Some("") => words.len() == 1,
                Some("read") => {
                    (words[1..].iter()).all(|it| lists("-r _", &it.text) || self.may_set(&it.text))
                }
                // bash evaluates the subscript in `-v 'a[…]'`.
                Some("test" | "[") => words.iter().all(|it| it.text != "-v"),
                _ => table::looks(&words),
            }
    }

    fn redirect(&mut self, redirect: &Redirect) -> bool {
        let Some(target) = redirect.word_target().and_then(|word| self.word(word)) else {
            return false;
        };
        let is_one_of = |list: &str| target.known().is_some_and(|it| lists(list, it));
        redirect.fd_var.is_none()
            && match (redirect.kind, redirect.fd) {
                (RedirectKind::Input | RedirectKind::HereString, None | Some(0)) => true,
                (RedirectKind::DupOutput, None | Some(1 | 2)) => is_one_of("1 2 -"),
                (
                    RedirectKind::Output | RedirectKind::Append | RedirectKind::OutputBoth,
                    None | Some(1 | 2),
                ) => is_one_of("/dev/null /dev/stdout /dev/stderr"),
                _ => false,
            }
    }

    fn words<'w>(&mut self, words: impl IntoIterator<Item = &'w Word>) -> Option<Vec<Argument>> {
        words.into_iter().map(|word| self.word(word)).collect()
    }

    /// What a program gets for a word; `None` if expanding it may change something.
    fn word(&mut self, word: &Word) -> Option<Argument> {
        let mut argument = Argument {
            text: String::new(),
            is_single: true,
        };
        let splits = self.parts(&word.parts, word.span.slice(self.source), false, &mut argument)?;
        Some(if splits { Argument::anything() } else { argument })
    }

    /// Appends the parts of the word `whole`; whether one of them may split into further words.
    fn parts(
        &mut self,
        parts: &[WordPartNode],
        whole: &str,
        is_quoted: bool,
        to: &mut Argument,
    ) -> Option<bool> {
        /// Expansions that neither assign nor evaluate anything: `${name%.*}`, `$((1 + 2))`.
        static INERT: LazyRegex =
            LazyRegex::new(r#"^\$(?:\{#?\w+(?:(?::?[-+]|[%#/])[^$`'"\\(){}]*)?\}|\(\([\d\s+*/%()-]*\)\))$"#);
        let mut splits = false;
        for part in parts {
            let written = part.span.slice(self.source);
            let name = match &part.kind {
                WordPart::Literal(text) => {
                    let text = literal_text(text, self.source, part.span, is_quoted);
                    match is_quoted {
                        true => to.text.push_str(&text),
                        false => append_unquoted(&text, written, whole, to)?,
                    }
                    continue;
                }
                WordPart::SingleQuoted { value, dollar: false } => {
                    to.text.push_str(value.slice(self.source));
                    continue;
                }
                WordPart::DoubleQuoted { parts, dollar: false } => {
                    splits |= self.parts(parts, whole, true, to)?;
                    continue;
                }
                WordPart::ProcessSubstitution { body, is_input: true } if self.sequence(body) => {
                    to.text.push(NO_OPTION);
                    continue;
                }
                WordPart::CommandSubstitution { body, .. } => self.sequence(body).then_some("")?,
                WordPart::Variable(name) => name.as_str(),
                _ if INERT.is_match(written) => &written[2..written.len() - 1],
                _ => return None,
            };
            let is_no_option =
                name == "HOME" || (self.loops.iter()).any(|it| it.name == name && (it.is_plain || is_quoted));
            to.text.push(if is_no_option { NO_OPTION } else { UNKNOWN });
            splits |= name == "@" || !(is_no_option || is_quoted);
        }
        Some(splits)
    }
}

/// Appends a text in which the shell expands `~`, patterns and `{a,b}`.
fn append_unquoted(text: &str, written: &str, whole: &str, to: &mut Argument) -> Option<()> {
    static ESCAPE: LazyRegex = LazyRegex::new(r"(?s)\\.");
    let bare = ESCAPE.replace_all(written, "");
    if bare.contains(['(', '`']) {
        return None;
    }
    let has_braces = whole.contains(',') || whole.contains("..");
    for letter in text.chars() {
        let is_special = match letter {
            '*' | '?' => true,
            '[' => whole != "[",
            '{' => has_braces,
            _ => false,
        };
        if is_special && (bare.contains(letter) || !written.contains('\\')) {
            to.text.push(UNKNOWN);
            to.is_single = false;
        } else if letter == '~' && to.text.is_empty() {
            to.text.push(NO_OPTION);
        } else {
            to.text.push(letter);
        }
    }
    Some(())
}
