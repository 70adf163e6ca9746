//! Parses a shell command, and lists the programs that it calls, with their words.

mod printed;
mod word;
mod wrappers;

use std::borrow::Cow;
use std::collections::HashMap;
use std::ops::Range;
use std::rc::Rc;

use shuck_ast::{
    Assignment, AssignmentValue, BinaryOp, BuiltinCommand, Command, CompoundCommand, DeclOperand,
    HeredocBodyPart, LiteralText, Redirect, RedirectKind, RedirectTarget, Span, Stmt, StmtSeq,
    StmtTerminator,
};
use shuck_parser::parser::{ParseResult, Parser};

use self::printed::{fill_in, has_value, printed};
use self::wrappers::{hidden_programs, runs_arguments};
use super::behind::{WrappedCommand, behind, logs_in, own_name};
use super::letters::LookAlike;
use super::plain::plain_words;
use super::{CommandText, Manner, NODE, Reading, Setting, Simple, UNKNOWN, Word, is_mark};

/// How deep texts may stand in texts, as in `sh -c "su -c '…'"`.
const DEEPEST: usize = 8;

/// Steps that the parser may take for any text.
const MOST_STEPS: usize = 100_000;

/// Most braces that may be open, in quotes or not.
const MOST_OPEN: usize = 500;

/// Most commands that are looked at in one text.
const MOST_COMMANDS: usize = 20_000;

/// Most earlier texts, and most earlier sources, that a variable keeps when it is set.
const MOST_EARLIER: usize = 16;

/// Commands that answer a question with their status.
const TESTS: [&str; 3] = ["test", "[", "grep"];

/// Reads a command text.
pub fn read_command(text: &CommandText) -> Reading {
    let mut reader = Reader {
        values: text,
        names: HashMap::new(),
        folder: None,
        commands: Vec::new(),
        look_alikes: Vec::new(),
        reread_values: Vec::new(),
        functions: Vec::new(),
        host: None,
        carrier: None,
        manner: Manner::default(),
        within: None,
        depth: 0,
    };
    let source = text.text();
    if let Some(words) = plain_words(source) {
        reader.plain(&words, 0..source.len(), &[]);
        return Reading {
            commands: reader.commands,
            reread_values: reader.reread_values,
            ..Reading::default()
        };
    }
    let body = &match parse_strictly(source) {
        Ok(body) => body,
        Err(why) => {
            return Reading {
                unreadable: Some(why),
                ..Reading::default()
            };
        }
    };
    reader.sequence(body, source, &[]);
    Reading {
        commands: reader.commands,
        look_alikes: reader.look_alikes,
        reread_values: reader.reread_values,
        unreadable: None,
    }
}

/// Whether a command gives its standard input to a shell, as that shell's program.
pub fn reads_program(text: &CommandText) -> bool {
    read_command(text).commands.iter().any(|command| {
        let behind = behind(&command.words);
        let is_shell = logs_in(&command.words, &behind) || matches!(behind[..], [WrappedCommand::Input]);
        is_shell && command.fed_by.is_empty() && command.input.is_empty()
    })
}

/// Parses a text; the steps that this may take grow with its length.
fn parse(source: &str) -> ParseResult {
    Parser::with_fuel(source, MOST_STEPS + 8 * source.len()).parse()
}

/// The tree of a text, or why no shell can read it, and where.
pub(super) fn parse_strictly(source: &str) -> Result<StmtSeq, (String, usize)> {
    // The parser searches all of the rest for the end of each open brace.
    let open = source
        .matches('{')
        .count()
        .saturating_sub(source.matches('}').count());
    if open > MOST_OPEN {
        return Err((format!("{open} braces are never closed"), 0));
    }
    let parsed = parse(source);
    if !parsed.is_err() {
        return Ok(parsed.file.body);
    }
    Err(match (parsed.strict_error(), parsed.diagnostics.first()) {
        (_, Some(found)) => (found.message.clone(), found.span.start.offset().min(source.len())),
        (shuck_parser::Error::Parse { message, .. }, None) => (message, 0),
    })
}

/// What is known of a variable of the shell.
#[derive(Default)]
struct Variable {
    /// What it may be.
    texts: Vec<String>,
    /// The commands whose output it holds.
    fed_by: Vec<usize>,
}

struct Reader<'t> {
    values: &'t CommandText,
    names: HashMap<String, Variable>,
    folder: Option<Rc<str>>,
    commands: Vec<Simple>,
    look_alikes: Vec<LookAlike>,
    reread_values: Vec<char>,
    /// Each function, and whether it may run its arguments.
    functions: Vec<(String, bool)>,
    host: Option<Rc<str>>,
    /// The command whose words or text are read.
    carrier: Option<usize>,
    manner: Manner,
    /// Where the command stands whose text is read; none in the text itself.
    within: Option<Range<usize>>,
    depth: usize,
}

impl Reader<'_> {
    fn sequence(&mut self, body: &StmtSeq, source: &str, fed_by: &[usize]) {
        for statement in body.iter() {
            self.statement(statement, source, fed_by);
        }
    }

    fn statement(&mut self, statement: &Stmt, source: &str, fed_by: &[usize]) {
        if self.commands.len() >= MOST_COMMANDS {
            return;
        }
        let at = statement.span.start.offset()..statement.span.end.offset();
        let at = self.within.clone().unwrap_or(at);
        let (mut own, outer) = (fed_by.to_vec(), self.manner);
        self.manner.is_detached |= matches!(statement.terminator, Some(StmtTerminator::Background(_)));
        let mut settings = Vec::new();
        let mut words = match &statement.command {
            Command::Simple(simple) => {
                settings = self.assignments(&simple.assignments, source);
                let mut words = vec![self.word(&simple.name, source, &mut own)];
                words.extend(simple.args.iter().map(|word| self.word(word, source, &mut own)));
                words
            }
            Command::Builtin(builtin) => self.builtin(builtin, source, &mut own),
            Command::Decl(declared) => {
                for operand in &declared.operands {
                    if let DeclOperand::Assignment(assignment) = operand {
                        self.assignments(std::slice::from_ref(assignment), source);
                    }
                }
                vec![vec![declared.variant.as_str().to_owned()]]
            }
            Command::Binary(binary) => {
                let first = self.commands.len();
                self.manner.is_alternative |= matches!(binary.op, BinaryOp::Or);
                self.statement(&binary.left, source, fed_by);
                if matches!(binary.op, BinaryOp::Pipe | BinaryOp::PipeAll) {
                    own.extend(first..self.commands.len());
                    self.statement(&binary.right, source, &own);
                } else {
                    // After `&&`, a failure of anything but a test fails the text.
                    let is_test = |it: &Simple| {
                        it.words
                            .first()
                            .is_some_and(|name| TESTS.contains(&own_name(&name[0])))
                    };
                    self.manner.is_conditional |= matches!(binary.op, BinaryOp::Or)
                        || binary.left.negated
                        || self.commands[first..].last().is_none_or(is_test);
                    self.statement(&binary.right, source, fed_by);
                }
                Vec::new()
            }
            Command::Compound(compound) => {
                self.manner.is_conditional |= !matches!(
                    compound,
                    CompoundCommand::Subshell(_) | CompoundCommand::BraceGroup(_)
                );
                self.manner.is_alternative |= has_several_branches(compound);
                self.compound(compound, source, fed_by);
                Vec::new()
            }
            Command::Function(function) => {
                let is_wrapper = runs_arguments(&function.body, source);
                let names = function.header.entries.iter();
                self.functions
                    .extend(names.map(|it| (it.word.span.slice(source).to_owned(), is_wrapper)));
                self.manner.is_conditional = true;
                self.statement(&function.body, source, &[]);
                Vec::new()
            }
            Command::AnonymousFunction(function) => {
                self.statement(&function.body, source, &[]);
                Vec::new()
            }
        };
        let mut writes = Vec::new();
        let mut input = Vec::new();
        for redirect in &*statement.redirects {
            self.redirect(redirect, source, &mut own, &mut writes, &mut input);
        }
        // The shell drops an empty `$SUDO`.
        if words.len() > 1 && words[0].iter().all(String::is_empty) {
            words.remove(0);
        }
        // An assignment alone has a name of no letters.
        let is_empty = words.first().is_none_or(|name| name.iter().all(String::is_empty));
        if !(is_empty && writes.is_empty()) {
            let index = self.commands.len();
            self.add(if is_empty { Vec::new() } else { words }, writes, own, &input, at);
            self.commands[index].settings = settings;
        }
        self.manner = outer;
    }

    fn compound(&mut self, compound: &CompoundCommand, source: &str, fed_by: &[usize]) {
        match compound {
            CompoundCommand::If(branch) => {
                self.sequence(&branch.condition, source, fed_by);
                self.sequence(&branch.then_branch, source, fed_by);
                for (condition, body) in &branch.elif_branches {
                    self.sequence(condition, source, fed_by);
                    self.sequence(body, source, fed_by);
                }
                if let Some(body) = &branch.else_branch {
                    self.sequence(body, source, fed_by);
                }
            }
            CompoundCommand::For(turns) => {
                let mut known = Variable::default();
                for word in turns.words.iter().flatten() {
                    let texts = self.word(word, source, &mut known.fed_by);
                    known.texts.extend(texts);
                }
                for target in &turns.targets {
                    if let Some(name) = &target.name {
                        self.names.remove(name.as_str());
                        self.learn(name.as_str(), &known.texts, &known.fed_by);
                    }
                }
                self.sequence(&turns.body, source, fed_by);
            }
            CompoundCommand::While(turns) => {
                self.sequence(&turns.condition, source, fed_by);
                self.sequence(&turns.body, source, fed_by);
            }
            CompoundCommand::Until(turns) => {
                self.sequence(&turns.condition, source, fed_by);
                self.sequence(&turns.body, source, fed_by);
            }
            CompoundCommand::Case(case) => {
                self.word(&case.word, source, &mut Vec::new());
                for item in &case.cases {
                    self.sequence(&item.body, source, fed_by);
                }
            }
            CompoundCommand::Subshell(body) => {
                let outside = self.folder.clone();
                self.sequence(body, source, fed_by);
                self.folder = outside;
            }
            CompoundCommand::BraceGroup(body) => self.sequence(body, source, fed_by),
            CompoundCommand::Time(time) => {
                if let Some(command) = &time.command {
                    self.statement(command, source, fed_by);
                }
            }
            CompoundCommand::Select(turns) => self.sequence(&turns.body, source, fed_by),
            CompoundCommand::ArithmeticFor(turns) => self.sequence(&turns.body, source, fed_by),
            CompoundCommand::Coproc(other) => self.statement(&other.body, source, fed_by),
            CompoundCommand::Repeat(turns) => self.sequence(&turns.body, source, fed_by),
            CompoundCommand::Foreach(turns) => self.sequence(&turns.body, source, fed_by),
            CompoundCommand::Always(both) => {
                self.sequence(&both.body, source, fed_by);
                self.sequence(&both.always_body, source, fed_by);
            }
            CompoundCommand::Arithmetic(_) | CompoundCommand::Conditional(_) => {}
        }
    }

    fn builtin(&mut self, builtin: &BuiltinCommand, source: &str, fed_by: &mut Vec<usize>) -> Vec<Word> {
        let (name, given) = match builtin {
            BuiltinCommand::Break(it) => ("break", &it.depth),
            BuiltinCommand::Continue(it) => ("continue", &it.depth),
            BuiltinCommand::Return(it) => ("return", &it.code),
            BuiltinCommand::Exit(it) => ("exit", &it.code),
        };
        let mut words = vec![vec![name.to_owned()]];
        words.extend(given.iter().map(|word| self.word(word, source, fed_by)));
        words
    }

    fn assignments(&mut self, assignments: &[Assignment], source: &str) -> Vec<Setting> {
        let mut settings = Vec::new();
        for assignment in assignments {
            if let AssignmentValue::Scalar(word) = &assignment.value {
                let mut fed_by = Vec::new();
                let texts = self.word(word, source, &mut fed_by);
                let name = assignment.target.name.as_str();
                if assignment.append
                    && let Some(known) = self.names.get_mut(name).and_then(|it| it.texts.first_mut())
                    && has_value(&texts[0])
                {
                    known.push_str(&texts[0]);
                }
                self.learn(name, &texts, &fed_by);
                settings.push(Setting {
                    name: name.to_owned(),
                    value: match &texts[..] {
                        [only] => only.clone(),
                        _ => UNKNOWN.to_string(),
                    },
                });
            }
        }
        settings
    }

    /// Whatever a variable is set to somewhere, it may be everywhere. A long script sets some names again and again, so
    /// only their latest assignments count.
    fn learn(&mut self, name: &str, texts: &[String], fed_by: &[usize]) {
        let known = self.names.entry(name.to_owned()).or_default();
        known
            .texts
            .drain(..known.texts.len().saturating_sub(MOST_EARLIER));
        if known.texts.len() + texts.len() <= word::MOST_CHOICES {
            known.texts.extend_from_slice(texts);
        }
        known
            .fed_by
            .drain(..known.fed_by.len().saturating_sub(MOST_EARLIER));
        known.fed_by.extend_from_slice(fed_by);
    }

    fn redirect(
        &mut self,
        redirect: &Redirect,
        source: &str,
        fed_by: &mut Vec<usize>,
        writes: &mut Vec<Word>,
        input: &mut Vec<String>,
    ) {
        match &redirect.target {
            RedirectTarget::Word(word) => {
                let target = self.word(word, source, fed_by);
                let is_copy = |text: &String| text == "-" || text.bytes().all(|byte| byte.is_ascii_digit());
                match redirect.kind {
                    RedirectKind::Output
                    | RedirectKind::Clobber
                    | RedirectKind::Append
                    | RedirectKind::ReadWrite
                    | RedirectKind::OutputBoth => writes.push(target),
                    RedirectKind::DupOutput if !target.iter().all(is_copy) => writes.push(target),
                    RedirectKind::HereString => input.extend(target),
                    _ => {}
                }
            }
            RedirectTarget::Heredoc(here) => {
                let mut text = here.body.render(source);
                for part in &here.body.parts {
                    let written = part.span.slice(source);
                    let held = self.names.get(written.trim_matches(['$', '{', '}']));
                    match (
                        &part.kind,
                        held.and_then(|it| it.texts.iter().find(|it| has_value(it))),
                    ) {
                        (HeredocBodyPart::CommandSubstitution { body, .. }, _) => {
                            self.sequence(body, source, &[])
                        }
                        (HeredocBodyPart::Variable(_) | HeredocBodyPart::Parameter(_), Some(held)) => {
                            text = text.replacen(written, held, 1);
                        }
                        _ => {}
                    }
                }
                input.push(text);
            }
        }
    }

    /// Adds a command, and what it carries out.
    fn add(
        &mut self,
        mut words: Vec<Word>,
        writes: Vec<Word>,
        fed_by: Vec<usize>,
        input: &[String],
        at: Range<usize>,
    ) {
        // `$(hostname)` names the node as well as `$node` does.
        let is_hostname = |it: &usize| {
            self.commands[*it]
                .words
                .first()
                .is_some_and(|it| it[0] == "hostname")
        };
        if matches!(&fed_by[..], [only] if is_hostname(only)) {
            let unknown = words.iter_mut().flatten().filter(|it| it.chars().eq([UNKNOWN]));
            unknown.for_each(|word| *word = NODE.to_string());
        }
        let (behind, outer) = (behind(&words), self.manner);
        let has = |option: &str| words.iter().any(|word| word[0] == option);
        let detaches = match words.first().map(|name| own_name(&name[0])) {
            Some("at" | "batch") => true,
            Some("systemd-run") => !has("--wait") && !has("--scope"),
            _ => has("--no-block"),
        };
        self.manner.is_detached |= detaches;
        let takes_words = words.first().is_some_and(|name| own_name(&name[0]) == "xargs");
        for program in hidden_programs(&words, &self.functions) {
            self.note_program(&program);
        }
        let printed = printed(&self.commands, &fed_by);
        if logs_in(&words, &behind) {
            input
                .iter()
                .chain(&printed)
                .for_each(|text| self.note_program(text));
        }
        let simple = Simple {
            words,
            settings: Vec::new(),
            carrier: self.carrier,
            writes,
            fed_by: fed_by.clone(),
            input: input.to_vec(),
            folder: self.folder.clone(),
            host: self.host.clone(),
            manner: self.manner,
            at: at.clone(),
        };
        if let [name, folder] = simple.words.as_slice()
            && name[0] == "cd"
        {
            let folder = folder[0].as_str();
            self.folder = (folder.starts_with('/') && !folder.contains(is_mark)).then(|| folder.into());
        }
        let outer_carrier = self.carrier.replace(self.commands.len());
        self.commands.push(simple);
        for behind in behind {
            match behind {
                WrappedCommand::Words(mut words) => {
                    if let Some(printed) = printed.as_ref().filter(|_| takes_words) {
                        fill_in(&mut words, printed);
                    }
                    self.add(words, Vec::new(), fed_by.clone(), input, at.clone());
                }
                WrappedCommand::Text(texts) => {
                    for text in &texts {
                        self.inner(text, &fed_by, at.clone());
                    }
                }
                WrappedCommand::Elsewhere(host, text) => {
                    let here = self.host.replace(host.as_str().into());
                    self.inner(&text, &[], at.clone());
                    self.host = here;
                }
                WrappedCommand::Contained(words) => {
                    self.manner.is_contained = true;
                    self.add(words, Vec::new(), fed_by.clone(), input, at.clone());
                }
                WrappedCommand::InPod(words) => {
                    let here = self.host.replace(UNKNOWN.to_string().into());
                    self.manner.is_contained = true;
                    self.add(words, Vec::new(), fed_by.clone(), input, at.clone());
                    self.host = here;
                }
                WrappedCommand::Input => {
                    for text in input.iter().chain(&printed) {
                        self.inner(text, &[], at.clone());
                    }
                }
            }
        }
        self.carrier = outer_carrier;
        self.manner = outer;
    }

    fn note_program(&mut self, text: &str) {
        // A value that is the whole program is meant as code.
        if text.trim().chars().nth(1).is_some() {
            self.reread_values.extend(text.chars().filter(|it| is_mark(*it)));
        }
    }

    /// Reads the text of a shell that a command begins. One that cannot be read does nothing.
    fn inner(&mut self, text: &str, fed_by: &[usize], at: Range<usize>) {
        if self.depth >= DEEPEST || self.commands.len() >= MOST_COMMANDS {
            return;
        }
        self.note_program(text);
        let outer = self.within.replace(at.clone());
        self.depth += 1;
        if let Some(words) = plain_words(text) {
            self.plain(&words, at, fed_by);
        } else {
            let parsed = parse(text);
            self.sequence(&parsed.file.body, text, fed_by);
        }
        self.depth -= 1;
        self.within = outer;
    }

    fn plain(&mut self, words: &[String], at: Range<usize>, fed_by: &[usize]) {
        let words = words.iter().map(|word| {
            let mut choices = vec![String::new()];
            self.append(&mut choices, word);
            choices
        });
        let words = words.collect();
        self.add(words, Vec::new(), fed_by.to_vec(), &[], at);
    }
}

fn has_several_branches(compound: &CompoundCommand) -> bool {
    match compound {
        CompoundCommand::If(branch) => branch.else_branch.is_some() || !branch.elif_branches.is_empty(),
        CompoundCommand::Case(_) => true,
        _ => false,
    }
}

/// A literal without the backslashes that a shell removes; the parser has removed them from some.
pub(super) fn literal_text<'t>(
    literal: &'t LiteralText,
    source: &'t str,
    at: Span,
    is_quoted: bool,
) -> Cow<'t, str> {
    let text = literal.as_str(source, at);
    if !matches!(literal, LiteralText::Source) || !text.contains('\\') {
        return text.into();
    }
    let mut read = String::with_capacity(text.len());
    let mut letters = text.chars();
    while let Some(letter) = letters.next() {
        if letter != '\\' {
            read.push(letter);
            continue;
        }
        match letters.next() {
            Some('\n') => {}
            Some(next) if !is_quoted || "$`\"\\".contains(next) => read.push(next),
            Some(next) => read.extend(['\\', next]),
            None => read.push('\\'),
        }
    }
    read.into()
}
