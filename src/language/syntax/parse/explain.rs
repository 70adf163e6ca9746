use pest::Parser;
use pest::error::{Error, ErrorVariant, InputLocation};

use super::repair::repair;
use super::rewrite::rewrite;
use super::{Grammar, Pair, Reader, Rule, is_keyword};
use crate::diagnostic::{Span, corrected_line, nearest};
use crate::messages;
use crate::syntax::SyntaxError;
use crate::syntax::foreign::{Foreign, foreign_statement};
use crate::syntax::scan::REPORTED;

impl<'a> Reader<'a> {
    /// Says what is wrong with a statement, or a line of a service, that cannot be read.
    pub(super) fn explain(&mut self, pair: Pair<'a>, is_clause: bool) {
        let (from, to) = self.range(&pair);
        self.explain_piece(from, from, to, is_clause);
    }

    /// Says what is wrong with a piece of text; what lies in blocks before `unread` is told already.
    pub(super) fn explain_piece(&mut self, from: usize, unread: usize, to: usize, is_clause: bool) {
        let flat: &'a str = self.flat;
        let broken = &flat[from..to];
        if self.patience < broken.len() {
            if self.patience > 0 {
                self.patience = 0;
                self.problems.push(SyntaxError::TooMuchBroken {
                    at: self.at(from, from + 1),
                });
            }
            return;
        }
        self.patience -= broken.len();
        let told = self.problems.len();
        let mut is_whole = false;
        if broken.bytes().any(|byte| byte == REPORTED) {
            if matches!(first_word(broken), "if" | "for" | "while" | "case") {
                self.foreign_blocks += 1;
            }
        } else if let Some(foreign) = foreign_statement(broken).filter(|_| !is_clause) {
            let header = broken
                .find(['<', '\n'])
                .map_or(broken.len(), |end| broken[..end].trim_end().len());
            self.tell_foreign(first_word(broken), foreign, self.at(from, from + header.max(1)));
        } else {
            let rule = if is_clause {
                Rule::alone_clause
            } else {
                Rule::alone_statement
            };
            match Grammar::parse(rule, &without_blocks(broken)) {
                Err(error) => self.tell_unexpected(error, from, to, is_clause),
                Ok(_) => is_whole = true,
            }
        }
        if !broken.starts_with("service") {
            self.look_into_blocks(unread, to);
        }
        // What is left out is reported, even where nobody can say better why.
        if is_whole && self.problems.len() == told {
            let written = self.text[unread..to].split_whitespace().next().unwrap_or("");
            self.problems.push(SyntaxError::Unexpected {
                says: format!("`{}` cannot be read here", shorten(written)),
                expected: "the end of the statement".to_owned(),
                help: None,
                at: self.at(unread, unread + written.len().max(1)),
            });
        }
    }

    /// The hint for a statement with a usual slip: its whole line, corrected.
    fn write_repaired(&self, from: usize, to: usize) -> Option<String> {
        let flat = &self.flat[from..to];
        let block = flat.find('<');
        let end = from + flat[..block.unwrap_or(flat.len())].trim_end().len();
        // Too long a statement is not worth the search.
        corrected_line(self.text, from..end, self.text.get(from..end)?)?;
        if let Some(hint) = rewrite(self.text, from..end, to) {
            return Some(hint);
        }
        let head = repair(&self.text[from..end], block.is_some())?;
        corrected_line(self.text, from..end, &head).map(|line| format!("write `{line}`"))
    }

    /// Reports what is wrong inside the blocks of a statement that cannot be read.
    fn look_into_blocks(&mut self, from: usize, to: usize) {
        let flat: &'a str = self.flat;
        let mut depth = 0;
        let mut opened = from;
        for (at, byte) in flat.bytes().enumerate().take(to).skip(from) {
            match byte {
                b'<' => {
                    if depth == 0 {
                        opened = at;
                    }
                    depth += 1;
                }
                b'>' if depth > 0 => {
                    depth -= 1;
                    if depth == 0 {
                        self.body(Rule::alone_block, opened, at + 1);
                    }
                }
                _ => {}
            }
        }
    }

    /// Reports another shell's statement; its inner words are not told again.
    pub(super) fn tell_foreign(&mut self, word: &str, foreign: Foreign, at: Span) {
        match word {
            "if" | "for" | "while" | "case" => self.foreign_blocks += 1,
            "then" | "do" | "elif" if self.foreign_blocks > 0 => return,
            "fi" | "done" | "esac" if self.foreign_blocks > 0 => {
                self.foreign_blocks -= 1;
                return;
            }
            _ => {}
        }
        let Foreign { says, instead, .. } = foreign;
        let (from, to) = ((at.start - self.base) as usize, (at.end - self.base) as usize);
        let instead = self
            .write_repaired(from, to)
            .filter(|_| word == "sleep")
            .unwrap_or(instead);
        self.problems.push(SyntaxError::OtherShell { says, instead, at });
    }

    /// Reports what the grammar met and what it wanted, for a piece that begins at `from`.
    pub(super) fn tell_unexpected(&mut self, error: Error<Rule>, from: usize, to: usize, is_clause: bool) {
        let start = match error.location {
            InputLocation::Pos(at) | InputLocation::Span((at, _)) => (from + at).min(to),
        };
        let wanted = match error.variant {
            ErrorVariant::ParsingError { positives, .. } => positives,
            ErrorVariant::CustomError { .. } => Vec::new(),
        };
        let rest = &self.flat[start..to];
        let start = start + (rest.len() - rest.trim_start().len());
        let found = first_token(&self.flat[start..to]);
        let written = &self.text[start..start + found.len()];
        let said = &self.text[from..start];
        let help = self
            .write_repaired(from, to)
            .filter(|_| !is_clause)
            .or_else(|| help_for(first_word(&self.flat[from..to]), said, written, is_clause))
            .or_else(|| suggest_keyword(written, &wanted));
        let expected = expected_of(&wanted);
        if written == "else" && self.foreign_blocks > 0 {
            return;
        }
        let mut expected = expected.unwrap_or_else(|| "the end of the statement".to_owned());
        let (says, at) = if written.is_empty() {
            let end = from + self.flat[from..to].trim_end().len();
            let place = self.at(end.saturating_sub(1).max(from), end);
            (format!("expected {expected}, but the statement ends here"), place)
        } else if expected.ends_with("the end of the statement") {
            // The label lists what else may follow.
            let place = self.at(start, start + written.len());
            let says = format!("unexpected `{}` after a complete statement", shorten(written));
            (says, place)
        } else if written == "=" && first_word(said) == "if" {
            let says = "`=` does not compare values".to_owned();
            expected = "`is`".to_owned();
            (says, self.at(start, start + written.len()))
        } else {
            let place = self.at(start, start + written.len());
            (
                format!("expected {expected}, but found `{}`", shorten(written)),
                place,
            )
        };
        self.problems.push(SyntaxError::Unexpected {
            says,
            expected,
            help,
            at,
        });
    }
}

/// The text with nothing but blanks in its blocks: what they hold is another matter.
fn without_blocks(text: &str) -> String {
    let mut depth = 0;
    let blank = |byte: u8| {
        match byte {
            b'<' => depth += 1,
            b'>' if depth > 0 => depth -= 1,
            _ if depth > 0 => return b' ',
            _ => return byte,
        }
        let is_outermost = depth == usize::from(byte == b'<');
        if is_outermost { byte } else { b' ' }
    };
    String::from_utf8(text.bytes().map(blank).collect()).expect("whole blocks are replaced")
}

fn shorten(written: &str) -> String {
    match written.char_indices().nth(40) {
        Some((at, _)) => format!("{}...", &written[..at]),
        None => written.to_owned(),
    }
}

fn first_word(text: &str) -> &str {
    let text = text.trim_start();
    let end = text.find(|letter: char| !letter.is_ascii_alphanumeric() && letter != '-' && letter != '_');
    &text[..end.unwrap_or(text.len())]
}

/// The word or mark that stands first.
fn first_token(text: &str) -> &str {
    let is_mark = |letter: char| "<>()[]|,;\"'".contains(letter);
    let Some(first) = text.chars().next() else {
        return "";
    };
    if first == '"' || first == '\'' {
        let end = text[1..].find(first).map_or(text.len(), |end| end + 2);
        return &text[..end];
    }
    if is_mark(first) {
        return &text[..first.len_utf8()];
    }
    let end = text.find(|letter: char| is_mark(letter) || letter.is_whitespace());
    &text[..end.unwrap_or(text.len())]
}

/// What was wanted, in the operator's words: at most four things.
fn expected_of(wanted: &[Rule]) -> Option<String> {
    // It is the last form that is tried.
    if wanted.contains(&Rule::verb_call) {
        return Some("a statement".to_owned());
    }
    let mut names: Vec<String> = Vec::new();
    for name in wanted.iter().filter_map(|rule| name_of(*rule)) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    let holds = |names: &[String], name: &str| names.iter().any(|other| other == name);
    if holds(&names, "`serially`") {
        names = ["`<`".to_owned(), "a mode such as `serially`".to_owned()].into();
    }
    if holds(&names, "a value") {
        let is_value = [
            "a set of nodes",
            "a name",
            "a quoted string",
            "`$name`",
            "a number",
            "`(`",
            "`[`",
        ];
        names.retain(|name| name == "`<`" || !name.starts_with('`') && !is_value.contains(&name.as_str()));
    }
    if ["`<`", "the end of the statement", "`)`", "`have`"]
        .iter()
        .any(|name| holds(&names, name))
    {
        let is_infix = [
            "and", "or", "is", "in", "at", "more", "less", "not", "matches", "|",
        ];
        names.retain(|name| !is_infix.contains(&name.trim_matches('`')));
    }
    names.sort_by_key(|name| name.starts_with('`') && name != "`<`");
    if names.len() > 6 {
        names.truncate(4);
        names.push("something similar".to_owned());
    }
    // Optional words come first: "`done`, `may` or the end of the statement".
    names.sort_by_key(|name| name == "the end of the statement");
    let last = names.pop()?;
    if names.is_empty() {
        Some(last)
    } else {
        Some(format!("{} or {last}", names.join(", ")))
    }
}

/// The keyword that was meant, where one that may stand there is near.
fn suggest_keyword(written: &str, wanted: &[Rule]) -> Option<String> {
    let rules = wanted.iter().filter(|rule| is_keyword(**rule));
    let names: Vec<String> = rules.map(|rule| format!("{rule:?}")).collect();
    let words = names.iter().filter_map(|name| name.strip_prefix("word_"));
    nearest(written, words).map(|near| messages::did_you_mean(&near))
}

/// What a rule is called; nothing for what would only confuse.
fn name_of(rule: Rule) -> Option<String> {
    if is_keyword(rule) {
        return format!("{rule:?}")
            .strip_prefix("word_")
            .map(|word| format!("`{word}`"));
    }
    let name = match rule {
        Rule::open | Rule::block | Rule::service_block => "`<`",
        Rule::close => "`>`",
        Rule::open_round | Rule::group => "`(`",
        Rule::close_round => "`)`",
        Rule::open_square | Rule::list => "`[`",
        Rule::close_square => "`]`",
        Rule::equals => "`=`",
        Rule::colon => "`:`",
        Rule::pipe => "`|`",
        Rule::alone_statement => "a statement",
        Rule::alone_clause => "a service clause such as `may lose 1 node`",
        Rule::EOI | Rule::end => "the end of the statement",
        Rule::nodes | Rule::host | Rule::folded => "a set of nodes",
        Rule::name | Rule::name_path | Rule::field_name => "a name",
        Rule::string => "a quoted string",
        Rule::variable | Rule::dollar | Rule::braced => "`$name`",
        Rule::number => "a number",
        Rule::regex => "a regular expression (`/.../`)",
        Rule::expression | Rule::pipeline | Rule::row_condition | Rule::quantified | Rule::call => "a value",
        Rule::on | Rule::locally | Rule::command | Rule::holds | Rule::succeeds | Rule::row | Rule::truth => {
            "a value"
        }
        Rule::filter | Rule::plain_filter => "a filter",
        Rule::test | Rule::denial | Rule::guard_call => "a guard or a condition in `( )`",
        Rule::type_expression | Rule::table_type | Rule::choice => "a type",
        Rule::gap => "a space",
        Rule::positional | Rule::bare | Rule::run_of_text | Rule::item => "a word",
        Rule::budget => "`a minority`, `1 node` or `none`",
        Rule::parameter | Rule::parameters => "a parameter (`name: type`)",
        Rule::column => "a column (`name: type`)",
        Rule::serially | Rule::in_parallel | Rule::in_batches | Rule::by_domain | Rule::by_budgets => {
            "a mode such as `serially`"
        }
        Rule::option_last | Rule::option_tolerating | Rule::option_at_most | Rule::option_as => {
            "an option such as `tolerating 1`"
        }
        Rule::done_when | Rule::may_disconnect | Rule::named | Rule::as_name | Rule::rehearsed_as => {
            return None;
        }
        _ => return None,
    };
    Some(name.to_owned())
}

/// What to write instead, where the words around give it away.
fn help_for(statement: &str, said: &str, found: &str, is_clause: bool) -> Option<String> {
    let last = said.split_whitespace().last().unwrap_or("");
    let help = match (statement, found) {
        (_, "else") => {
            "write `else < ... >` after `if`, `try` or `wait`, and `else \"why\"` after `require` or `check`"
        }
        ("else", _) => "`else` follows the `>` of an `if`, `try` or `wait`, or a `require` or `check`",
        ("simulate", "") => "add its output: `simulate \"etcdctl member list\" < \"...\" >`",
        ("simulate", _) => {
            "write the command, then its output: `simulate \"etcdctl member list\" < \"...\" >`"
        }
        ("on", "parallely" | "parallelly" | "together") => "write `on NODES in parallel < ... >`",
        ("on", "one-by-one" | "series") => "write `on NODES serially < ... >`",
        ("on", "do" | "then" | "begin" | ":") => "put the steps between `<` and `>`: `on NODES < ... >`",
        ("on", "or" | "tolerating" | "at" | "as") => {
            "put a comma before each option: `on NODES serially, tolerating 1 < ... >`"
        }
        ("on", "last") => "put a comma before it: `on NODES serially, mds_master last < ... >`",
        ("on", "locally") => "write `locally < ... >` for the machine that runs the script",
        ("on", _) if last == "locally" => "write `locally < ... >` for the machine that runs the script",
        ("on", "") if is_clause => "name the group that runs the service: `on mds_nodes`",
        ("on", "") => "add a block with the steps: `on NODES < stop NAME >`",
        ("let", _) if said.split_whitespace().nth(3) == Some("if") => {
            "choose a value with a fact: `fact port(env: string): int < if $env is \"test\" < 8080 > else < 80 > >`, then `let p = port($env)`"
        }
        ("let", _) if found.starts_with('$') => "remove the `$` when you declare a variable: `let x = ...`",
        ("let", _) if said.split_whitespace().count() == 2 => "write `let NAME = VALUE`",
        ("for", _) if found.starts_with('$') => "remove the `$` when you declare a variable: `for x in ...`",
        ("check" | "if", "|") => "put the pipeline in parentheses: `(mds | count) is 3`",
        ("require" | "promise", "|") => "put the condition in parentheses: `require ((mds | count) is 3)`",
        ("if" | "check" | "require" | "promise", "=") => "`=` is only for named arguments; compare with `is`",
        ("param", "=" | "") => "add its type: `param NAME: int = 5`",
        ("guard" | "verb" | "service" | "fact", "," | ")") => "add the parameter's type: `name: int`",
        ("fact", "<") => "add the fact's type: `fact NAME: table(host: node, status: string) < ... >`",
        ("on", "<") if said.contains(',') => {
            "to join sets of nodes, write `on a + b < ... >`; quorate took the comma for the start of an option, as in `on a, mds_master last`"
        }
        (
            "wait" | "require" | "promise",
            "is" | "and" | "or" | "at" | "more" | "less" | "in" | "matches" | "not" | "|",
        ) if last.ends_with(')') => "put the whole condition in parentheses: `((mds | count) is 5)`",
        (_, "=") if said.split_whitespace().any(|word| word == "where") => {
            "`=` is only for named arguments; compare with `is`"
        }
        (_, "=") if last != "let" && statement != "let" => {
            "`=` is only for named arguments (`key=value`, no spaces); compare with `is`"
        }
        ("run" | "probe", _) if last == statement => {
            "write the command as one quoted string: `run \"umount $mount\"`; each variable in it is shell-quoted automatically"
        }
        ("run" | "probe", _) if found.starts_with(['"', '\'']) => {
            "put the whole command in one pair of quotes; only options, such as `limit=5m` or `done when GUARD`, may follow it"
        }
        ("wait", _) if last == "wait" => "every wait needs a time limit: `wait up to 10m until GUARD`",
        ("if" | "check", "contains") => "write `\"a\" in $list`, or `matches /a/`",
        ("note" | "fail" | "skip" | "manual" | "confirm" | "outage", _) if last == statement => {
            "put the text in quotes"
        }
        ("leave", "") => "add the reason: `leave NAME stopped \"why\"`",
        ("outage", "") => "add a block with the steps: `outage \"why\" < ... >`",
        (_, "&") => "background jobs are not supported; use `on NODES in parallel < ... >`",
        (_, ",") => {
            "words are separated by spaces, not commas; if the comma is part of the text, quote the text"
        }
        _ => return None,
    };
    Some(help.to_owned())
}
