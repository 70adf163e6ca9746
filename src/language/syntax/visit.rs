//! The only list of each node's children. Searches use it; flow analyses keep their own exhaustive matches.

use std::any::Any;

use super::ast::*;
use crate::diagnostic::{Span, Spanned};

/// A node of the syntax tree.
pub trait Tree: Any {
    /// Moves all spans to where the same text stands now; an earlier place is reached by wrapping around.
    fn shift(&mut self, by: u32) {
        self.for_each_child_mut(&mut |child| child.shift(by));
    }

    fn for_each_child_mut(&mut self, _visit: &mut dyn FnMut(&mut dyn Tree)) {}

    fn for_each_child<'t>(&'t self, _visit: &mut dyn FnMut(&'t dyn Tree)) {}
}

/// The nodes of one type below `root`, in source order. `enters` decides whether a node's children are searched.
fn search<T: Tree>(root: &dyn Tree, enters: fn(&dyn Any) -> bool) -> Vec<&T> {
    let mut found = Vec::new();
    root.for_each_child(&mut |child| {
        found.extend((child as &dyn Any).downcast_ref::<T>());
        if enters(child) {
            found.extend(search::<T>(child, enters));
        }
    });
    found
}

/// All nodes of one type, also inside declarations, cleanups and expressions.
pub fn find_all<T: Tree>(root: &dyn Tree) -> Vec<&T> {
    search(root, |_| true)
}

impl Statement {
    /// Its own blocks, without those that yield the value of an expression or belong to a declaration.
    pub fn blocks(&self) -> Vec<&Block> {
        search(self, |node| {
            !(node.is::<Block>() || node.is::<Expression>() || node.is::<Declaration>())
        })
    }

    /// The blocks that run where the statement stands; those of `undo` and `finally` run later.
    pub fn bodies(&self) -> Vec<&Block> {
        match self {
            Statement::Undo { .. } | Statement::Finally(_) => Vec::new(),
            _ => self.blocks(),
        }
    }
}

impl Tree for Span {
    fn shift(&mut self, by: u32) {
        *self = Span::new(self.start.wrapping_add(by), self.end.wrapping_add(by));
    }
}

/// Implements both methods from one walk, in which `each(child)` stands for the work on a child.
macro_rules! tree {
    (<$($generic:ident),*> $kind:ty, |$node:ident, $each:ident| $walk:expr) => {
        impl<$($generic: Tree),*> Tree for $kind {
            fn for_each_child_mut(&mut self, $each: &mut dyn FnMut(&mut dyn Tree)) {
                let $node = self;
                $walk
            }

            fn for_each_child<'t>(&'t self, $each: &mut dyn FnMut(&'t dyn Tree)) {
                let $node = self;
                $walk
            }
        }
    };
}

/// A node without children.
macro_rules! plain {
    ($($kind:ty),*) => { $(impl Tree for $kind {})* };
}

/// A node with children: each is named, so that a new one cannot be forgotten.
macro_rules! parts {
    (struct $kind:ident: $($part:ident),*) => {
        tree!(<> $kind, |node, each| { let $kind { $($part),* } = node; $(each($part);)* });
    };
    (enum $kind:ident: $($variant:ident $(($($item:ident),*))? $({ $($part:ident),* })?),*) => {
        tree!(<> $kind, |node, each| match node {
            $($kind::$variant $(($($item),*))? $({ $($part),* })? => { $($(each($item);)*)? $($(each($part);)*)? })*
        });
    };
}

impl<T: Tree> Tree for Box<T> {
    fn for_each_child_mut(&mut self, visit: &mut dyn FnMut(&mut dyn Tree)) {
        visit(&mut **self);
    }

    fn for_each_child<'t>(&'t self, visit: &mut dyn FnMut(&'t dyn Tree)) {
        visit(&**self);
    }
}

tree!(<T> Spanned<T>, |spanned, each| { let Spanned { node, span } = spanned; each(span); each(node); });
tree!(<T> Option<T>, |node, each| if let Some(child) = node { each(child) });
tree!(<T> Vec<T>, |node, each| for child in node { each(child) });
tree!(<A, B> (A, B), |node, each| { let (first, second) = node; each(first); each(second); });

plain!(String, bool, i64, Literal, Quoting, WrittenBudget);
plain!(ArithmeticOperator, CompareOperator, ServiceAction, SimpleWord);

parts!(enum Statement:
    Declaration(declaration), On(on), Locally(body), Command(call), Service(call), Reboot(arguments),
    Losing { services, body }, Leave { services, why }, Manual { text, name, rehearsed_as },
    Confirm { text, name }, Simple(word, value), Let { name, value }, Undo { body, otherwise }, Finally(body),
    Retry { times, every, body }, Within { limit, body }, Try { body, otherwise },
    If { condition, body, otherwise }, For { name, list, body }, Require { test, otherwise },
    Wait { limit, test, holding, every, as_long_as, otherwise }, Check { condition, otherwise },
    Steady(value), Outage { why, name, body }, Irreversible, UndoWithCaller,
    Membership { joins, group, host }, DoneWhen(test), Verb(call), Value(value)
);
parts!(struct VerbCall: name, arguments);
parts!(struct ServiceCall: action, arguments);
parts!(struct On: any, each, nodes, mode, options, or_none, body);
parts!(enum Mode: Serially, InParallel, InBatches(sizes), By(name));
parts!(enum OnOption: Last(name), Tolerating(count), AtMost(count), As(user));

parts!(enum Expression:
    Literal(literal), Text(template), Word(word), Regex(pattern), Name(name), Variable(variable),
    Call { name, arguments }, List(items), Row(cells), Folded(names), Not(condition), Negative(value),
    Arithmetic { left, operator, right }, Compare { left, operator, right }, And(left, right), Or(left, right),
    Quantified { quantifier, table, condition, or_none }, Holds(call), Succeeds(arguments),
    Pipeline { source, filters }, On(on), Locally(body), Command(call), Group(inner)
);
parts!(struct Variable: name, fields);
parts!(struct Template: quoting, parts);
parts!(enum TemplatePart: Text(text), Variable(variable));
parts!(enum Quantifier: All, None, Some, Exactly(count), AtLeast(count), AtMost(count));
parts!(struct FilterCall: name, form, or_none);
parts!(enum FilterForm: Where(condition), Each(value), SortBy(keys), Plain(arguments));
parts!(struct Arguments: positional, named);
parts!(struct GuardCall: name, arguments);
parts!(struct CommandCall: acts, command, named, done_when, may_disconnect);
parts!(enum Test: Guard(call), Condition(condition));
parts!(enum NodeExpression:
    Name(name), Folded(names), Quoted(names), Value(variable), Expression(value),
    Combined { left, operator, right }, Where { nodes, condition }
);

parts!(enum Declaration:
    Language(version), Runbook(name), Module(name), Use { module, is_file, with }, Param { parameter, says },
    Promise { test, otherwise }, Group { name, says, also }, Simulate(simulate), Fact(fact), Guard(guard),
    Service(service), Verb(verb)
);
parts!(struct Parameter: name, kind, default);
parts!(enum TypeExpression: Name(name), Choice(words), List(item), Table(columns));
parts!(struct Fact: name, parameters, kind, body);
parts!(struct Simulate: command, body);
parts!(struct Guard: name, parameters, body);
parts!(struct Verb: name, parameters, body);
parts!(struct Service: name, parameters, clauses);
parts!(enum ServiceClause:
    On(group), Members(members), UpWhen(condition), Command(command), MayLose { budget, until, holding },
    BeforeStop(body), AfterStop(body), AfterStart(body), Needs { services, here }, StartsAfter(services),
    StopsAfter(services), Optional(command), StandsFor(commands)
);
