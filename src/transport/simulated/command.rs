//! Command texts: as much of a shell as runbooks use, and the table of programs.

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;
use std::time::Duration;
use std::vec::IntoIter;

use foldhash::HashMap;

use super::tools::{clients, copies, edits, filters, host, network, packages, services, storage, trees};
use super::world::World;
use crate::check::{CarriedOut, find_carried_out};
use crate::transport::Outcome;

/// A program in the middle of its work.
#[derive(Debug, Clone)]
pub(super) struct Task {
    pub host: usize,
    /// The program and its arguments.
    pub words: Vec<String>,
    pub input: String,
    /// How often it was asked before.
    pub stage: u32,
    pub began: Duration,
}

/// How far a program has come.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Progress {
    /// It has ended.
    Done(Outcome),
    /// It is to be asked again after a while.
    Wait(Duration),
    /// The simulation does not know what it does.
    Unknown,
}

impl Task {
    /// The arguments.
    pub fn arguments(&self) -> Vec<&str> {
        self.words.iter().skip(1).map(String::as_str).collect()
    }

    /// Whether the program has not yet taken its time.
    pub fn is_first(&self) -> bool {
        self.stage == 0
    }
}

/// An outcome without a word.
pub(super) fn quiet(status: i32) -> Progress {
    Progress::Done(Outcome::of(status, String::new(), String::new()))
}

/// A good outcome that prints.
pub(super) fn print(output: impl Into<String>) -> Progress {
    Progress::Done(Outcome::of(0, output.into(), String::new()))
}

/// A bad outcome that complains.
pub(super) fn complain(status: i32, errors: impl Into<String>) -> Progress {
    let mut errors = errors.into();
    errors.push('\n');
    Progress::Done(Outcome::of(status, String::new(), errors))
}

impl World {
    /// Asks a program how far it has come.
    pub fn ask_program(&mut self, task: &Task) -> Progress {
        let name = task.words.first().map_or("", String::as_str);
        if let Some(script) = name.strip_prefix("/etc/init.d/") {
            let words = ["service".to_owned(), script.to_owned()].into_iter();
            let words = words.chain(task.words.iter().skip(1).cloned()).collect();
            return self.ask_program(&Task {
                words,
                ..task.clone()
            });
        }
        let name = name.rsplit('/').next().unwrap_or(name);
        let is_filter = filters::NAMES.contains(&name);
        if is_filter && !(name == "cat" && task.words.len() > 1) {
            return filters::filter(name, task);
        }
        let cost = cost_of(name, &task.words);
        if task.is_first() {
            return Progress::Wait(cost);
        }
        match name {
            "service" => services::run_service(self, task),
            "systemctl" => services::run_systemctl(self, task),
            "chkconfig" => services::run_chkconfig(self, task),
            "pstorage" | "vstorage" => storage::run_storage(self, task),
            "pstorage-mount" | "vstorage-mount" => services::run_mount_helper(self, task),
            "shaman" => clients::run_shaman(self, task),
            "pstorage-iscsi" | "vstorage-iscsi" => clients::run_iscsi(self, task),
            "yum" | "dnf" | "apt" | "apt-get" | "zypper" => packages::run_manager(self, task),
            "rpm" => packages::run_rpm(self, task),
            "simulated-services" => print(self.write_declared()),
            "ip" | "ifup" | "ifdown" | "ifconfig" => network::run_network(self, task, name),
            "cp" | "mv" | "ln" | "sed" | "tee" | "truncate" | "chmod" | "chown" | "install" | "rmdir" => {
                edits::edit(self, task, name)
            }
            "diff" | "sha256sum" | copies::LOOK => copies::run(self, task, name),
            trees::TREE => trees::run(self, task),
            _ => host::run_tool(self, task, name),
        }
    }
}

/// How long a program takes when nothing holds it up.
fn cost_of(name: &str, words: &[String]) -> Duration {
    let has = |word: &str| words.iter().any(|given| given == word);
    let milliseconds = match name {
        "service" | "systemctl" if has("restart") => 1_500,
        "service" | "systemctl" if has("start") || has("stop") => 2_000,
        "yum" | "dnf" | "apt" | "apt-get" | "zypper" => {
            let changes = ["update", "install", "upgrade", "dist-upgrade"]
                .iter()
                .any(|word| has(word));
            if changes { 60_000 } else { 3_000 }
        }
        "pstorage" | "vstorage" if has("stat") || has("top") => 50,
        "pstorage" | "vstorage" => 300,
        "smartctl" | "mount" | "umount" | "fuser" => 200,
        "sleep" => return host::read_sleep(words),
        _ => 50,
    };
    Duration::from_millis(milliseconds)
}

/// What joins a pipeline to the one before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Joint {
    Always,
    IfGood,
    IfBad,
}

/// Programs whose outputs feed one another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Pipeline {
    pub joint: Joint,
    pub is_negated: bool,
    pub commands: Vec<Simple>,
}

/// One program, its arguments, and where its words go.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Simple {
    pub words: Vec<String>,
    pub input_from: Option<String>,
    pub output_to: Option<String>,
    /// Whether the output goes behind what the file has already.
    pub appends: bool,
    pub drops_errors: bool,
    pub errors_to_output: bool,
    /// What stands in braces or behind `if`, instead of words.
    pub block: Option<Block>,
    /// The command that it runs in turn, as `sudo` or `sh -c` do, once that was needed.
    pub wrapped: OnceCell<Option<CarriedOut>>,
}

/// Lists of commands: the one runs whose condition holds first, and else the last one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(super) struct Block {
    /// Each condition, and what runs when it holds; none of them in braces.
    pub branches: Vec<(Vec<Pipeline>, Vec<Pipeline>)>,
    pub otherwise: Vec<Pipeline>,
}

#[derive(Debug, PartialEq, Eq)]
enum Token {
    Word(String),
    Operator(&'static str),
}

/// Most command texts that are kept read; with more than these, all are let go at once.
const MOST_KEPT: usize = 4_096;

thread_local! {
    /// A rehearsal sends the same few texts again and again.
    static READ: RefCell<HashMap<String, Rc<[Pipeline]>>> = RefCell::default();
}

/// Why a text is not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Unread {
    /// No shell would take it.
    Malformed(String),
    /// It needs more of a shell than is simulated.
    Unknown,
}

/// Reads a command text; the same one is read once.
///
/// # Errors
///
/// A text that no shell would take, or that needs more of a shell than is simulated.
pub(super) fn read_command(text: &str) -> Result<Rc<[Pipeline]>, Unread> {
    let known = READ.with_borrow(|read| read.get(text).cloned());
    if let Some(known) = known {
        return Ok(known);
    }
    let pipelines: Rc<[Pipeline]> = read_pipelines(text)?.into();
    READ.with_borrow_mut(|read| {
        if read.len() >= MOST_KEPT {
            read.clear();
        }
        read.insert(text.to_owned(), Rc::clone(&pipelines));
    });
    Ok(pipelines)
}

fn read_pipelines(text: &str) -> Result<Vec<Pipeline>, Unread> {
    let (pipelines, _) = read_list(&mut split_tokens(text)?.into_iter(), &[])?;
    Ok(pipelines)
}

/// Reads up to a word of the shell that ends the list, and gives that word, too; without one, to the end.
fn read_list(tokens: &mut IntoIter<Token>, ends: &[&str]) -> Result<(Vec<Pipeline>, String), Unread> {
    let mut pipelines = Vec::new();
    let mut joint = Joint::Always;
    let mut commands = Vec::new();
    let mut simple = Simple::default();
    while let Some(token) = tokens.next() {
        match token {
            Token::Word(word) => {
                let is_first = simple.block.is_none() && simple.words.iter().all(|word| word == "!");
                if is_first && ends.contains(&word.as_str()) {
                    commands.push(simple);
                    push_pipeline(&mut pipelines, joint, commands)?;
                    return Ok((pipelines, word));
                }
                if is_first {
                    simple.block = read_block(&word, tokens)?;
                }
                if simple.block.is_none() {
                    simple.words.push(word);
                } else if !is_first {
                    return malformed(format!("syntax error near `{word}`"));
                }
            }
            Token::Operator("2>&1") => simple.errors_to_output = true,
            Token::Operator("1>&2") => simple.output_to = Some("/dev/stderr".to_owned()),
            Token::Operator(redirection @ (">" | ">>" | "2>" | "&>" | "<")) => {
                let Some(Token::Word(target)) = tokens.next() else {
                    return malformed(format!("syntax error after `{redirection}`"));
                };
                redirect(&mut simple, redirection, target)?;
            }
            Token::Operator("|") => commands.push(std::mem::take(&mut simple)),
            // What a line ends with may go on in the next one.
            Token::Operator("\n")
                if simple == Simple::default() && (joint != Joint::Always || !commands.is_empty()) => {}
            Token::Operator(operator) => {
                commands.push(std::mem::take(&mut simple));
                push_pipeline(&mut pipelines, joint, std::mem::take(&mut commands))?;
                joint = match operator {
                    "&&" => Joint::IfGood,
                    "||" => Joint::IfBad,
                    _ => Joint::Always,
                };
            }
        }
    }
    if let Some(end) = ends.last() {
        return malformed(format!("syntax error: `{end}` is missing"));
    }
    commands.push(simple);
    push_pipeline(&mut pipelines, joint, commands)?;
    Ok((pipelines, String::new()))
}

/// Reads what a word of the shell begins; none where the word is a command.
fn read_block(word: &str, tokens: &mut IntoIter<Token>) -> Result<Option<Block>, Unread> {
    let mut block = Block::default();
    match word {
        "{" => block.otherwise = read_list(tokens, &["}"])?.0,
        "if" => loop {
            let (condition, _) = read_list(tokens, &["then"])?;
            let (body, end) = read_list(tokens, &["elif", "else", "fi"])?;
            block.branches.push((condition, body));
            match end.as_str() {
                "elif" => {}
                "else" => {
                    block.otherwise = read_list(tokens, &["fi"])?.0;
                    break;
                }
                _ => break,
            }
        },
        "}" | "then" | "elif" | "else" | "fi" | "do" | "done" | "esac" => {
            return malformed(format!("syntax error near `{word}`"));
        }
        "for" | "while" | "until" | "case" | "select" | "function" | "[[" => return Err(Unread::Unknown),
        _ => return Ok(None),
    }
    Ok(Some(block))
}

fn malformed<T>(why: impl Into<String>) -> Result<T, Unread> {
    Err(Unread::Malformed(why.into()))
}

fn redirect(simple: &mut Simple, redirection: &str, target: String) -> Result<(), Unread> {
    match redirection {
        ">" | ">>" => {
            simple.output_to = Some(target);
            simple.appends = redirection == ">>";
        }
        "2>" if target == "/dev/null" => simple.drops_errors = true,
        "&>" if target == "/dev/null" => {
            simple.drops_errors = true;
            simple.output_to = Some(target);
        }
        "<" => simple.input_from = Some(target),
        _ => return Err(Unread::Unknown),
    }
    Ok(())
}

fn push_pipeline(pipelines: &mut Vec<Pipeline>, joint: Joint, commands: Vec<Simple>) -> Result<(), Unread> {
    let mut commands: Vec<Simple> = commands;
    let is_missing = |simple: &Simple| simple.words.is_empty() && simple.block.is_none();
    if commands.iter().all(is_missing) && commands.len() == 1 {
        return if joint == Joint::Always {
            Ok(())
        } else {
            malformed("syntax error: a command is missing")
        };
    }
    if commands.iter().any(is_missing) {
        return malformed("syntax error: a command is missing");
    }
    let is_negated = commands[0].words.first().is_some_and(|word| word == "!");
    if is_negated {
        commands[0].words.remove(0);
    }
    for simple in &mut commands {
        drop_prefixes(&mut simple.words);
    }
    pipelines.push(Pipeline {
        joint,
        is_negated,
        commands,
    });
    Ok(())
}

/// Takes away what only says as whom, for how long and in which locale a program runs.
fn drop_prefixes(words: &mut Vec<String>) {
    loop {
        if words.len() > 1 && is_assignment(&words[0]) {
            words.remove(0);
            continue;
        }
        match find_carried_out(words) {
            Some(CarriedOut::Words(behind)) => *words = behind,
            _ => return,
        }
    }
}

fn is_assignment(word: &str) -> bool {
    word.split_once('=').is_some_and(|(name, _)| {
        !name.is_empty()
            && !name.starts_with(|first: char| first.is_ascii_digit())
            && name
                .chars()
                .all(|letter| letter.is_ascii_alphanumeric() || letter == '_')
    })
}

/// Operators, the longest first.
const OPERATORS: [&str; 13] = [
    "2>&1", "1>&2", "&&", "||", "2>", "&>", ">>", "<<", "|", ";", "\n", ">", "<",
];

fn split_tokens(text: &str) -> Result<Vec<Token>, Unread> {
    let mut tokens = Vec::new();
    let mut rest = text;
    let mut word: Option<String> = None;
    while let Some(letter) = rest.chars().next() {
        let at_start = word.is_none();
        let operator = OPERATORS.into_iter().find(|operator| {
            rest.starts_with(operator) && (at_start || !operator.starts_with(|it: char| it.is_ascii_digit()))
        });
        if operator == Some("<<") {
            return Err(Unread::Unknown);
        }
        if let Some(operator) = operator {
            tokens.extend(word.take().map(Token::Word));
            // A line that ends so goes on in the next one.
            let goes_on = matches!(tokens.last(), Some(Token::Operator("&&" | "||" | "|")));
            if !(goes_on && operator == "\n") {
                tokens.push(Token::Operator(operator));
            }
            rest = &rest[operator.len()..];
            continue;
        }
        rest = &rest[letter.len_utf8()..];
        match letter {
            ' ' | '\t' | '\r' => tokens.extend(word.take().map(Token::Word)),
            '#' if at_start => rest = &rest[rest.find('\n').unwrap_or(rest.len())..],
            '\'' => {
                let end = rest.find('\'');
                let end = end.map_or_else(|| malformed("syntax error: a ' is not closed"), Ok)?;
                word.get_or_insert_default().push_str(&rest[..end]);
                rest = &rest[end + 1..];
            }
            '"' => rest = read_double_quoted(rest, word.get_or_insert_default())?,
            '\\' => {
                let next = rest.chars().next();
                let next = next.map_or_else(|| malformed("syntax error: nothing after \\"), Ok)?;
                rest = &rest[next.len_utf8()..];
                if next != '\n' {
                    word.get_or_insert_default().push(next);
                }
            }
            '$' | '`' | '(' | ')' | '&' => {
                return Err(Unread::Unknown);
            }
            _ => word.get_or_insert_default().push(letter),
        }
    }
    tokens.extend(word.map(Token::Word));
    Ok(tokens)
}

fn read_double_quoted<'a>(mut rest: &'a str, word: &mut String) -> Result<&'a str, Unread> {
    while let Some(letter) = rest.chars().next() {
        rest = &rest[letter.len_utf8()..];
        match letter {
            '"' => return Ok(rest),
            '\\' => {
                let next = rest.chars().next().unwrap_or('\\');
                rest = rest.get(next.len_utf8()..).unwrap_or("");
                if !matches!(next, '"' | '\\' | '$' | '`') {
                    word.push('\\');
                }
                word.push(next);
            }
            '`' => return Err(Unread::Unknown),
            '$' if rest.starts_with(|next: char| next.is_alphanumeric() || "_({".contains(next)) => {
                return Err(Unread::Unknown);
            }
            _ => word.push(letter),
        }
    }
    malformed("syntax error: a \" is not closed")
}

#[cfg(test)]
mod tests {
    use super::{Joint, Pipeline, Unread, read_command};

    #[test]
    fn commands_are_read_as_a_shell_reads_them() {
        let cases: [(&str, &[&[&str]]); 6] = [
            ("echo 'a b' \"c\\\"d\" e\\ f", &[&["echo", "a b", "c\"d", "e f"]]),
            ("sudo -n service vz stop", &[&["service", "vz", "stop"]]),
            (
                "LC_ALL=C env X=1 pstorage -c pcs1 stat",
                &[&["pstorage", "-c", "pcs1", "stat"]],
            ),
            ("true; false # no more", &[&["true"], &["false"]]),
            ("test -e /a 2>/dev/null", &[&["test", "-e", "/a"]]),
            ("", &[]),
        ];
        for (text, expected) in cases {
            let read = read_command(text).expect("it is well formed");
            let words: Vec<Vec<String>> = read.iter().map(|it| it.commands[0].words.clone()).collect();
            assert_eq!(words, expected, "{text}");
        }
    }

    #[test]
    fn joints_and_pipes_are_kept() {
        let read = read_command("a && b || c | d").expect("it is well formed");
        let joints: Vec<Joint> = read.iter().map(|it| it.joint).collect();
        assert_eq!(joints, [Joint::Always, Joint::IfGood, Joint::IfBad]);
        assert_eq!(read[2].commands.len(), 2);
    }

    #[test]
    fn words_of_the_shell_are_no_commands() {
        let read = read_command("{ a &&\nb\n} | c; if ! d; then e; elif f; then g; else h; fi")
            .expect("it is well formed");
        let names = |pipelines: &[Pipeline]| -> Vec<String> {
            let commands = pipelines.iter().flat_map(|it| &it.commands);
            commands.map(|it| it.words.join(" ")).collect()
        };
        let group = read[0].commands[0].block.as_ref().expect("braces hold a list");
        assert_eq!(names(&group.otherwise), ["a", "b"]);
        let choice = read[1].commands[0].block.as_ref().expect("`if` begins a list");
        let branches = choice.branches.iter();
        let branches: Vec<_> = branches.map(|(when, then)| (names(when), names(then))).collect();
        let named = |one: &str, other: &str| (vec![one.to_owned()], vec![other.to_owned()]);
        assert_eq!(branches, [named("d", "e"), named("f", "g")]);
        assert!(choice.branches[0].0[0].is_negated);
        assert_eq!(names(&choice.otherwise), ["h"]);
        assert_eq!(read_command("echo { if }").expect("these are arguments").len(), 1);
    }

    #[test]
    fn what_no_shell_takes_is_told_from_what_is_not_simulated() {
        for text in [
            "echo $HOME",
            "echo \"$(id)\"",
            "a &",
            "cat <<E\nb\nE",
            "while a; do b; done",
        ] {
            assert_eq!(read_command(text), Err(Unread::Unknown), "{text}");
        }
        for text in [
            "a 'b", "a &&", "| b", "a >", "{ a", "a; }", "if a; fi", "{ a; } b",
        ] {
            assert!(matches!(read_command(text), Err(Unread::Malformed(_))), "{text}");
        }
    }
}
