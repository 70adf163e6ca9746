//! Statements and the lines of services, in a normal form without layout, comments and positions.

use std::any::Any;
use std::fmt::Debug;
use std::mem::discriminant;

use crate::diagnostic::{Span, Spanned};
use crate::syntax::{
    Block, Declaration, Expression, ServiceClause, SimpleWord, Statement, Test, Tree, find_all,
};

type Clauses = Vec<Spanned<ServiceClause>>;

/// What a block consists of.
#[derive(Clone, Copy)]
pub(super) enum Line<'t> {
    Statement(&'t Spanned<Statement>),
    Clause(&'t Spanned<ServiceClause>),
}

pub(super) fn lines_of(block: &Block) -> Vec<Line<'_>> {
    block.iter().map(Line::Statement).collect()
}

/// The derived `Debug` writes every field, so a new part of the language is compared without a change here.
fn normal_form<T: Tree + Clone + Debug>(node: &T) -> String {
    let mut node = node.clone();
    forget_positions(&mut node);
    format!("{node:?}")
}

fn forget_positions(node: &mut dyn Tree) {
    match (node as &mut dyn Any).downcast_mut::<Span>() {
        Some(span) => *span = Span::default(),
        None => node.for_each_child_mut(&mut forget_positions),
    }
}

/// Removes exactly what `collect_blocks` finds.
fn remove_blocks(node: &mut dyn Tree) {
    let any = node as &mut dyn Any;
    if let Some(block) = any.downcast_mut::<Option<Block>>() {
        *block = None;
    } else if let Some(block) = any.downcast_mut::<Block>() {
        block.clear();
    } else if let Some(clauses) = any.downcast_mut::<Clauses>() {
        clauses.clear();
    } else if !any.is::<Expression>() {
        node.for_each_child_mut(&mut remove_blocks);
    }
}

fn collect_blocks<'t>(node: &'t dyn Tree, blocks: &mut Vec<Vec<Line<'t>>>) {
    let any = node as &dyn Any;
    if let Some(block) = any.downcast_ref::<Option<Block>>() {
        blocks.push(block.as_ref().map(lines_of).unwrap_or_default());
    } else if let Some(block) = any.downcast_ref::<Block>() {
        blocks.push(lines_of(block));
    } else if let Some(clauses) = any.downcast_ref::<Clauses>() {
        blocks.push(clauses.iter().map(Line::Clause).collect());
    } else if !any.is::<Expression>() {
        node.for_each_child(&mut |child| collect_blocks(child, blocks));
    }
}

pub(super) fn head_of<T: Tree + Clone>(node: &T) -> T {
    let mut head = node.clone();
    remove_blocks(&mut head);
    head
}

impl<'t> Line<'t> {
    pub fn span(self) -> Span {
        match self {
            Line::Statement(it) => it.span,
            Line::Clause(it) => it.span,
        }
    }

    pub fn tree(self) -> &'t dyn Tree {
        match self {
            Line::Statement(it) => it,
            Line::Clause(it) => it,
        }
    }

    pub fn statement(self) -> Option<&'t Statement> {
        match self {
            Line::Statement(it) => Some(&it.node),
            Line::Clause(_) => None,
        }
    }

    pub fn declaration(self) -> Option<&'t Declaration> {
        match self.statement()? {
            Statement::Declaration(declaration) => Some(declaration),
            _ => None,
        }
    }

    /// The normal form of the line with its blocks.
    pub fn whole(self) -> String {
        match self {
            Line::Statement(it) => normal_form(it),
            Line::Clause(it) => normal_form(it),
        }
    }

    /// The normal form of the line without its blocks.
    pub fn head(self) -> String {
        match self {
            Line::Statement(it) => normal_form(&head_of(it)),
            Line::Clause(it) => normal_form(&head_of(it)),
        }
    }

    /// Where the last part of the head ends.
    pub fn head_end(self) -> u32 {
        let end = |head: &dyn Tree| find_all::<Span>(head).iter().map(|span| span.end).max();
        let end = match self {
            Line::Statement(it) => end(&head_of(&it.node)),
            Line::Clause(it) => end(&head_of(&it.node)),
        };
        end.unwrap_or(self.span().start)
    }

    /// Its blocks; a missing `else` is an empty one. Blocks inside expressions belong to the head.
    pub fn blocks(self) -> Vec<Vec<Line<'t>>> {
        let mut blocks = Vec::new();
        collect_blocks(self.tree(), &mut blocks);
        blocks
    }

    /// The line itself and the statements in it, at any depth.
    pub fn with_inner(self) -> Vec<Line<'t>> {
        let inner = find_all::<Spanned<Statement>>(self.tree()).into_iter();
        std::iter::once(self).chain(inner.map(Line::Statement)).collect()
    }

    /// Whether it only prints something that is known already.
    pub fn only_prints(self) -> bool {
        let runs = |it: &&Expression| {
            matches!(
                it,
                Expression::Command(_) | Expression::On(_) | Expression::Locally(_)
            )
        };
        matches!(
            self.statement(),
            Some(Statement::Simple(SimpleWord::Note | SimpleWord::Show, _))
        ) && !find_all::<Expression>(self.tree()).iter().any(runs)
    }

    /// Only lines of one kind can be edits of each other.
    pub fn kind(self) -> String {
        let statement = match self {
            Line::Clause(it) => return format!("clause {:?}", discriminant(&it.node)),
            Line::Statement(it) => &it.node,
        };
        let detail = match statement {
            Statement::Declaration(it) => format!("{:?} {:?}", discriminant(&**it), declared_name(it)),
            Statement::Let { name, .. } => name.node.clone(),
            Statement::Verb(call) => call.name.node.clone(),
            Statement::Simple(word, _) => word.word().to_owned(),
            _ => String::new(),
        };
        format!("{:?} {detail}", discriminant(statement))
    }

    /// What identifies the line among those of its kind when its options change.
    pub fn subject(self) -> Option<String> {
        match self.statement()? {
            Statement::Command(call) => Some(normal_form(&call.command)),
            Statement::On(on) => Some(normal_form(&on.nodes)),
            Statement::Require { test, .. } | Statement::Wait { test, .. } => Some(match &test.node {
                Test::Guard(call) => call.name.node.clone(),
                Test::Condition(condition) => normal_form(condition),
            }),
            Statement::Check { condition, .. } => Some(normal_form(condition)),
            Statement::Verb(call) => Some(normal_form(&call.arguments.positional)),
            Statement::Let { .. } => Some(String::new()),
            Statement::Declaration(it) => declared_name(it).map(|(_, name)| name.to_owned()),
            _ => None,
        }
    }
}

/// What a declaration declares, and its name.
pub(super) fn declared_name(declaration: &Declaration) -> Option<(&'static str, &str)> {
    let (kind, name) = match declaration {
        Declaration::Param { parameter, .. } => ("parameter", &parameter.name),
        Declaration::Group { name, .. } => ("group", name),
        Declaration::Fact(it) => ("fact", &it.name),
        Declaration::Guard(it) => ("guard", &it.name),
        Declaration::Service(it) => ("service", &it.name),
        Declaration::Verb(it) => ("verb", &it.name),
        _ => return None,
    };
    Some((kind, &name.node))
}
