//! Command texts without expansions, in the form in which the simulator runs them.

use std::cell::{OnceCell, RefCell};
use std::rc::Rc;

use foldhash::HashMap;
use shuck_ast::{
    AssignmentValue, BinaryOp, BuiltinCommand, Command, CompoundCommand, DeclOperand, RedirectKind, Stmt,
    StmtSeq, StmtTerminator, WordPart, WordPartNode,
};

use super::plain::plain_words;
use super::read::{literal_text, parse_strictly};
use super::{CarriedOut, find_carried_out};

/// What joins a pipeline to the one before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Joint {
    Always,
    IfGood,
    IfBad,
}

/// Programs whose outputs feed one another.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Pipeline {
    pub joint: Joint,
    pub is_negated: bool,
    pub commands: Vec<Simple>,
}

/// One program, its arguments, and where its words go.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Simple {
    pub words: Vec<String>,
    pub input_from: Option<String>,
    /// Where its output and its errors go, if not to their own streams.
    pub sinks: Option<[Sink; 2]>,
    /// The files that a `>` empties.
    pub truncates: Vec<String>,
    /// What stands in braces or behind `if`, instead of words.
    pub block: Option<Block>,
    /// The command that it runs in turn, as `sudo` or `sh -c` do, once that was needed.
    pub wrapped: OnceCell<Option<CarriedOut>>,
}

/// Lists of commands: the one runs whose condition holds first, and else the last one.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Block {
    /// Each condition, and what runs when it holds; none of them in braces.
    pub branches: Vec<(Vec<Pipeline>, Vec<Pipeline>)>,
    pub otherwise: Vec<Pipeline>,
    pub is_subshell: bool,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Sink {
    Output,
    Errors,
    Nowhere,
    File(String),
}

/// Most command texts that are kept read; with more than these, all are let go at once.
const MOST_KEPT: usize = 4_096;

thread_local! {
    /// A rehearsal sends the same few texts again and again.
    static READ: RefCell<HashMap<String, Rc<[Pipeline]>>> = RefCell::default();
}

/// Why a text is not read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unread {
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
pub fn read_literal(text: &str) -> Result<Rc<[Pipeline]>, Unread> {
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
    if let Some(words) = plain_words(text) {
        return Ok(vec![Pipeline {
            joint: Joint::Always,
            is_negated: false,
            commands: vec![Simple::of(words)],
        }]);
    }
    let body = parse_strictly(text).map_err(|(why, _)| Unread::Malformed(why))?;
    // The parser accepts `{ a; } b`, which no shell does.
    let mut pairs = body.iter().zip(body.iter().skip(1));
    if pairs.any(|(first, next)| {
        first.terminator.is_none()
            && !text[first.span.start.offset()..next.span.start.offset()].contains('\n')
    }) {
        return Err(Unread::Malformed("word unexpected".to_owned()));
    }
    Converter(text).list(&body).ok_or(Unread::Unknown)
}

impl Simple {
    /// Drops what only says as whom, for how long and in which locale a program runs.
    fn of(mut words: Vec<String>) -> Simple {
        while let Some(CarriedOut::Words(behind)) = find_carried_out(&words) {
            words = behind;
        }
        Simple {
            words,
            ..Simple::default()
        }
    }
}

/// Converts the parser's tree of a text. `None` means that it needs more of a shell than is simulated.
struct Converter<'t>(&'t str);

impl Converter<'_> {
    fn list(&self, body: &StmtSeq) -> Option<Vec<Pipeline>> {
        let mut pipelines: Vec<Pipeline> = Vec::new();
        // A statement without a joint continues the last pipeline.
        let mut left: Vec<_> = body
            .iter()
            .rev()
            .map(|it| (it, Some(Joint::Always), false))
            .collect();
        while let Some((statement, joint, is_negated)) = left.pop() {
            if matches!(statement.terminator, Some(StmtTerminator::Background(_))) {
                return None;
            }
            let is_negated = is_negated || statement.negated;
            if let Command::Binary(binary) = &statement.command {
                let next = match binary.op {
                    BinaryOp::And => Some(Joint::IfGood),
                    BinaryOp::Or => Some(Joint::IfBad),
                    BinaryOp::Pipe => None,
                    BinaryOp::PipeAll => return None,
                };
                left.extend([(&*binary.right, next, false), (&*binary.left, joint, is_negated)]);
                continue;
            }
            pipelines.extend(joint.map(|joint| Pipeline {
                joint,
                is_negated,
                commands: Vec::new(),
            }));
            let simple = self.redirect(self.command(&statement.command)?, statement)?;
            pipelines.last_mut()?.commands.push(simple);
        }
        Some(pipelines)
    }

    fn command(&self, command: &Command) -> Option<Simple> {
        let (name, arguments, assignments): (String, &[_], Vec<_>) = match command {
            Command::Compound(compound) => {
                return Some(Simple {
                    block: Some(self.block(compound)?),
                    ..Simple::default()
                });
            }
            Command::Simple(it) => (
                self.word(&it.name.parts, false)?,
                &it.args,
                it.assignments.iter().collect(),
            ),
            Command::Builtin(BuiltinCommand::Exit(it)) => ("exit".to_owned(), it.code.as_slice(), Vec::new()),
            Command::Builtin(BuiltinCommand::Return(it)) => {
                ("exit".to_owned(), it.code.as_slice(), Vec::new())
            }
            Command::Decl(it) => {
                let assignments = it.operands.iter().filter_map(|operand| match operand {
                    DeclOperand::Assignment(assignment) => Some(assignment),
                    _ => None,
                });
                (it.variant.as_str().to_owned(), &[], assignments.collect())
            }
            _ => return None,
        };
        // Variables are never read, but a substitution in their values would run a command.
        for assignment in assignments {
            let AssignmentValue::Scalar(value) = &assignment.value else {
                return None;
            };
            self.word(&value.parts, false)?;
        }
        let arguments = arguments.iter().map(|word| self.word(&word.parts, false));
        Some(Simple::of(
            [Some(name)].into_iter().chain(arguments).collect::<Option<_>>()?,
        ))
    }

    fn block(&self, compound: &CompoundCommand) -> Option<Block> {
        let mut block = Block::default();
        match compound {
            CompoundCommand::BraceGroup(body) => block.otherwise = self.list(body)?,
            CompoundCommand::Subshell(body) => {
                (block.otherwise, block.is_subshell) = (self.list(body)?, true)
            }
            CompoundCommand::Time(it) => {
                block.otherwise = read_pipelines(it.command.as_ref()?.span.slice(self.0)).ok()?
            }
            CompoundCommand::If(it) => {
                let others = it.elif_branches.iter().map(|(condition, body)| (condition, body));
                for (condition, body) in [(&it.condition, &it.then_branch)].into_iter().chain(others) {
                    block.branches.push((self.list(condition)?, self.list(body)?));
                }
                if let Some(body) = &it.else_branch {
                    block.otherwise = self.list(body)?;
                }
            }
            _ => return None,
        }
        Some(block)
    }

    fn redirect(&self, mut simple: Simple, statement: &Stmt) -> Option<Simple> {
        use RedirectKind::{Append, Clobber, DupOutput, Input, Output, OutputBoth};
        for redirect in &statement.redirects {
            let target = self.word(&redirect.word_target()?.parts, false)?;
            if let (Input, None | Some(0)) = (redirect.kind, redirect.fd) {
                simple.input_from = Some(target);
                continue;
            }
            let sinks = simple.sinks.get_or_insert([Sink::Output, Sink::Errors]);
            let sink = match (redirect.kind, target.as_str()) {
                (DupOutput, "1") | (_, "/dev/stdout") => sinks[0].clone(),
                (DupOutput, "2") | (_, "/dev/stderr") => sinks[1].clone(),
                (_, "/dev/null") => Sink::Nowhere,
                (Append, _) => Sink::File(target),
                (Output | Clobber | OutputBoth, _) => {
                    simple.truncates.push(target.clone());
                    Sink::File(target)
                }
                _ => return None,
            };
            match (redirect.kind, redirect.fd) {
                (OutputBoth, _) => sinks.fill(sink),
                (_, None | Some(1)) => sinks[0] = sink,
                (_, Some(2)) => sinks[1] = sink,
                _ => return None,
            }
        }
        Some(simple)
    }

    fn word(&self, parts: &[WordPartNode], is_quoted: bool) -> Option<String> {
        let texts = parts.iter().map(|part| match &part.kind {
            WordPart::Literal(text) => Some(literal_text(text, self.0, part.span, is_quoted).into_owned()),
            WordPart::SingleQuoted { value, dollar: false } => Some(value.slice(self.0).to_owned()),
            WordPart::DoubleQuoted { parts, .. } => self.word(parts, true),
            _ => None,
        });
        texts.collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{Joint, Pipeline, Unread, read_literal};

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
            let read = read_literal(text).expect("it is well formed");
            let words: Vec<Vec<String>> = read.iter().map(|it| it.commands[0].words.clone()).collect();
            assert_eq!(words, expected, "{text}");
        }
    }

    #[test]
    fn joints_and_pipes_are_kept() {
        let read = read_literal("a && b || c | d").expect("it is well formed");
        let joints: Vec<Joint> = read.iter().map(|it| it.joint).collect();
        assert_eq!(joints, [Joint::Always, Joint::IfGood, Joint::IfBad]);
        assert_eq!(read[2].commands.len(), 2);
    }

    #[test]
    fn words_of_the_shell_are_no_commands() {
        let read = read_literal("{ a &&\nb\n} | c; if ! d; then e; elif f; then g; else h; fi")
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
        assert_eq!(read_literal("echo { if }").expect("these are arguments").len(), 1);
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
            assert_eq!(read_literal(text), Err(Unread::Unknown), "{text}");
        }
        for text in [
            "a 'b", "a &&", "| b", "a >", "{ a", "a; }", "if a; fi", "{ a; } b",
        ] {
            assert!(matches!(read_literal(text), Err(Unread::Malformed(_))), "{text}");
        }
    }
}
