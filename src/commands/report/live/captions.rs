//! What the report says about a guard or condition, besides the runbook's own words.
//!
//! Events keep the runbook's words, because programs read them. The captions come from the source texts, which the
//! journal has too, so `show` and `watch` print what the run printed.

use std::collections::HashMap;
use std::path::Path;
use std::rc::Rc;

use crate::check::conventions::TIME_PASSES;
use crate::diagnostic::{Problems, SourceMap, Span, Spanned};
use crate::evaluate::describe;
use crate::journal::read_guard_value;
use crate::plan::describe_test;
use crate::preview::{DescribedParameter, fill_description, pause_purpose, read_whether};
use crate::syntax::{
    Declaration, Expression, GuardCall, Parameter, Statement, Test, TypeExpression, find_all, is_page,
    parse_page, parse_script,
};

/// How a `require` or `wait` is put into words.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Caption {
    /// What is true when this guard holds.
    Guard(String),
    /// The comment that stands for a condition.
    Condition(String),
    /// A wait for nothing but time, and the words for its purpose, if any.
    Pause(String),
}

/// What a file says about its tests and guards.
#[derive(Default)]
struct Comments {
    /// Each `require` and `wait` by where it begins, with its comment.
    tests: HashMap<u32, (Test, Option<String>)>,
    /// The parameters and the description of each guard that has one.
    guards: HashMap<String, (Vec<Parameter>, String)>,
}

/// Reads a file when a step first needs it.
pub(super) struct Captions<'a> {
    sources: &'a SourceMap,
    files: HashMap<u32, Rc<Comments>>,
}

impl<'a> Captions<'a> {
    pub fn new(sources: &'a SourceMap) -> Captions<'a> {
        Captions {
            sources,
            files: HashMap::new(),
        }
    }

    /// The caption of a statement's own test. A statement may ask other guards too, such as those of a budget.
    ///
    /// `values` is the reason of a guard that holds, or empty.
    pub fn test(&mut self, at: Span, what: &str, values: &str) -> Option<Caption> {
        let (text, base) = self.sources.whole(at.start)?;
        let own = self.read(text, base);
        let (test, comment) = own
            .tests
            .get(&at.start)
            .filter(|it| describe_test(&it.0) == what)?;
        let Test::Guard(call) = test else {
            return read_whether(comment.as_deref()?).map(Caption::Condition);
        };
        let (module, name) = match call.name.node.split_once('.') {
            Some((module, name)) => (Some(module), name),
            None => (None, call.name.node.as_str()),
        };
        let (text, base) = match module.is_none() && declares_guard(text, name) {
            true => (text, base),
            false => self.find_module(text, module, name)?,
        };
        let is_base = || {
            self.sources
                .bases()
                .any(|(file, at)| at == base && file == "stdlib/base.runbook")
        };
        match name {
            TIME_PASSES if is_base() => Some(Caption::Pause(pause_purpose(comment.as_deref()))),
            _ => caption_guard(&self.read(text, base), name, call, values),
        }
    }

    /// Whether the statement runs a script whose first line is its title.
    pub fn is_titled(&self, at: Span) -> bool {
        let command = self.sources.text(at).split_once(' ').map(|(_, it)| it);
        command.is_some_and(|it| it.trim_start_matches(['"', '\'']).starts_with(": "))
    }

    /// The file that declares a guard. Where two could be meant, no caption is better than a wrong one.
    fn find_module(&self, caller: &str, module: Option<&str>, name: &str) -> Option<(&'a str, u32)> {
        let sources = self.sources;
        let files = sources.bases().filter_map(|(file, base)| {
            let (text, _) = sources.whole(base)?;
            let stem = Path::new(file).file_stem()?.to_str()?;
            (module.is_none_or(|it| it == stem) && declares_guard(text, name)).then_some((stem, text, base))
        });
        let mut files: Vec<_> = files.collect();
        if files.len() > 1 {
            let is_used = |stem: &str| {
                let mut lines = caller.lines();
                lines.any(|line| line.split_whitespace().take(2).eq(["use", stem]))
            };
            files.retain(|(stem, ..)| is_used(stem));
        }
        match files[..] {
            [(_, text, base)] => Some((text, base)),
            _ => None,
        }
    }

    fn read(&mut self, text: &str, base: u32) -> Rc<Comments> {
        let sources = self.sources;
        let read = self.files.entry(base).or_insert_with(|| {
            let mut files = sources.bases();
            let script = match files.any(|(file, at)| at == base && is_page(file)) {
                true => parse_page(text, base, &mut Problems::new()),
                false => parse_script(text, base, &mut Problems::new()),
            };
            let mut comments = Comments::default();
            for (index, statement) in find_all::<Spanned<Statement>>(&script.statements)
                .into_iter()
                .enumerate()
            {
                let comment = || script.doc_of(statement.span, text, base);
                match &statement.node {
                    Statement::Require { test, .. } | Statement::Wait { test, .. } => {
                        // A file's first comment describes the file.
                        let entry = (test.node.clone(), comment().filter(|_| index > 0));
                        comments.tests.insert(statement.span.start, entry);
                    }
                    Statement::Declaration(declaration) => {
                        let Declaration::Guard(guard) = &**declaration else {
                            continue;
                        };
                        let entry =
                            comment().map(|it| (guard.name.node.clone(), (guard.parameters.clone(), it)));
                        comments.guards.extend(entry);
                    }
                    _ => {}
                }
            }
            Rc::new(comments)
        });
        Rc::clone(read)
    }
}

fn declares_guard(text: &str, name: &str) -> bool {
    let heads = text.lines().filter_map(|line| line.strip_prefix("guard "));
    heads
        .filter_map(|head| head.strip_prefix(name))
        .any(|rest| rest.starts_with([' ', '(']))
}

fn caption_guard(file: &Comments, name: &str, call: &GuardCall, values: &str) -> Option<Caption> {
    let (parameters, description) = file.guards.get(name)?;
    let parameters = parameters.iter().map(|it| DescribedParameter {
        name: &it.name.node,
        default: it.default.as_ref(),
        is_secret: matches!(&it.kind.node, TypeExpression::Name(kind) if kind == "secret"),
    });
    let about = fill_description(description, parameters, &call.arguments, |it| {
        write_argument(&it.node, values)
    });
    Some(Caption::Guard(about))
}

/// An argument's value if it is known, else the argument as written. An empty one is `""`.
fn write_argument(argument: &Expression, values: &str) -> String {
    let written = match argument {
        Expression::Group(inner) if matches!(inner.node, Expression::Name(_)) => describe(&inner.node),
        Expression::List(items) if items.is_empty() => String::new(),
        other => describe(other),
    };
    match read_guard_value(values, &written).unwrap_or(&written) {
        "" => "\"\"".to_owned(),
        value => value.to_owned(),
    }
}
