//! Finds a `changed` that can never hold, because no step before it in its block could make it so.

use std::any::Any;
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::path::{Component, Path, PathBuf};
use std::rc::Rc;

use super::conventions::CHANGED;
use super::error::EffectError;
use super::findings::Findings;
use super::listed_words::constant_text;
use super::{Origin, Program, VerbDefinition};
use crate::diagnostic::{Span, Spanned};
use crate::syntax::{Expression, FilterCall, On, Statement, Tree, VerbCall};

/// What a step may change.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Target {
    Packages,
    /// A path that has values in it.
    AnyPath,
    Path(PathBuf),
}

/// A `changed` that the steps so far cannot make hold.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Question {
    at: Span,
    /// `None` without a path.
    about: Option<Target>,
    /// Whether it stands in a cleanup, which runs after the later steps.
    is_late: bool,
}

/// What some steps of one block change, and what they ask in vain.
#[derive(Debug, Default)]
struct Summary {
    targets: BTreeSet<Target>,
    open: BTreeSet<Question>,
}

struct Walk<'p> {
    program: &'p Program,
    verbs: HashMap<Span, Rc<Summary>>,
    /// A verb may serve several blocks, so one in which it can hold is enough.
    answered: BTreeSet<Span>,
    unanswered: BTreeMap<Span, bool>,
}

pub(super) fn refuse_idle_changed(program: &Program, findings: &mut Findings) {
    if !program.has_changed_fact(&program.module) {
        return;
    }
    let mut walk = Walk {
        program,
        verbs: HashMap::new(),
        answered: BTreeSet::new(),
        unanswered: BTreeMap::new(),
    };
    walk.block(&program.body, &program.module);
    for (at, has_path) in walk.unanswered {
        if walk.answered.contains(&at) {
            continue;
        }
        let lack = if has_path {
            "verb that changes that path, such as `copy`,"
        } else {
            "verb that sets it, such as `copy` or `install`,"
        };
        findings.push(EffectError::NeverChanged { lack, at });
    }
}

impl Question {
    fn is_answered_by(&self, target: &Target) -> bool {
        match (&self.about, target) {
            (None, _) => true,
            (Some(_), Target::Packages) => false,
            // The source may be a folder.
            (Some(Target::Path(asked)), Target::Path(changed)) => {
                changed.starts_with(asked) || asked.starts_with(changed)
            }
            _ => true,
        }
    }
}

impl Walk<'_> {
    /// The steps that a host takes as one change.
    fn block(&mut self, steps: &dyn Tree, module: &str) {
        let mut summary = self.summarise(steps, module);
        self.answer(&mut summary, |question| question.is_late);
        let open = summary.open.iter();
        self.unanswered
            .extend(open.map(|question| (question.at, question.about.is_some())));
    }

    fn summarise(&mut self, tree: &dyn Tree, module: &str) -> Summary {
        let mut summary = Summary::default();
        tree.for_each_child(&mut |child| self.visit(child, module, &mut summary));
        summary
    }

    /// Lets all steps of a summary answer these of its questions, also the later steps.
    fn answer(&mut self, summary: &mut Summary, is_due: impl Fn(&Question) -> bool) {
        let Summary { targets, open } = summary;
        let answered = open.extract_if(.., |question| {
            is_due(question) && targets.iter().any(|target| question.is_answered_by(target))
        });
        self.answered.extend(answered.map(|question| question.at));
    }

    fn append(&mut self, summary: &mut Summary, later: &Summary) {
        summary.open.extend(later.open.iter().cloned());
        self.answer(summary, |question| later.open.contains(question));
        summary.targets.extend(later.targets.iter().cloned());
    }

    fn visit(&mut self, tree: &dyn Tree, module: &str, summary: &mut Summary) {
        let node = tree as &dyn Any;
        // In a filter, `changed` may be a column.
        if node.is::<FilterCall>() {
            return;
        }
        if let Some(on) = node.downcast_ref::<On>() {
            return self.block(&on.body, module);
        }
        if let Some(written) = node.downcast_ref::<Spanned<Expression>>()
            && let Some(question) = self.question(written, module)
        {
            let asking = Summary {
                open: BTreeSet::from([question]),
                ..Summary::default()
            };
            return self.append(summary, &asking);
        }
        match node.downcast_ref::<Statement>() {
            Some(Statement::Verb(call)) => {
                tree.for_each_child(&mut |child| self.visit(child, module, summary));
                self.call(call, module, summary);
            }
            Some(Statement::For { .. } | Statement::Retry { .. }) => {
                let mut turn = self.summarise(tree, module);
                self.answer(&mut turn, |_| true);
                self.append(summary, &turn);
            }
            Some(Statement::Undo { .. } | Statement::Finally(_)) => {
                let mut cleanup = self.summarise(tree, module);
                let late = cleanup.open.into_iter().map(|question| Question {
                    is_late: true,
                    ..question
                });
                cleanup.open = late.collect();
                self.append(summary, &cleanup);
            }
            _ => tree.for_each_child(&mut |child| self.visit(child, module, summary)),
        }
    }

    fn question(&self, written: &Spanned<Expression>, module: &str) -> Option<Question> {
        let about = match &written.node {
            Expression::Name(name) if name == CHANGED => None,
            Expression::Call { name, arguments } if name.node == CHANGED => arguments.first().map(target_of),
            _ => return None,
        };
        self.program.has_changed_fact(module).then_some(Question {
            at: written.span,
            about,
            is_late: false,
        })
    }

    fn call(&mut self, call: &VerbCall, module: &str, summary: &mut Summary) {
        let Some(verb) = self.program.verb(module, &call.name.node) else {
            return;
        };
        if let Some(path_verb) = self.program.path_verb(verb).filter(|verb| verb.has_target()) {
            let place = if path_verb.sends_file() { 2 } else { 0 };
            let target = call.arguments.of_parameter("target", place);
            summary.targets.insert(target.map_or(Target::AnyPath, target_of));
        }
        match self.program.origin(verb.span) {
            Origin::PACKAGES => _ = summary.targets.insert(Target::Packages),
            Origin::Standard(_) => {}
            Origin::Runbook | Origin::Module | Origin::Declared(_) => {
                let body = self.body_of(verb);
                self.append(summary, &body);
            }
        }
    }

    fn body_of(&mut self, verb: &VerbDefinition) -> Rc<Summary> {
        if let Some(known) = self.verbs.get(&verb.span) {
            return known.clone();
        }
        let body = Rc::new(self.summarise(&verb.body, &verb.module));
        self.verbs.insert(verb.span, body.clone());
        body
    }
}

fn target_of(written: &Spanned<Expression>) -> Target {
    let Some(text) = constant_text(&written.node) else {
        return Target::AnyPath;
    };
    let parts = Path::new(&text).components();
    Target::Path(parts.filter(|part| *part != Component::CurDir).collect())
}
