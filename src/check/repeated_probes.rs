//! Finds probes that are written as several measurements, and sent only once.

use std::collections::{HashMap, HashSet};

use super::error::misleading::{Misleading, Misreading};
use super::hints::Hints;
use super::value_source::MOST_NAMES;
use crate::diagnostic::{Span, Spanned};
use crate::lazy_regex::LazyRegex;
use crate::syntax::{
    Arguments, Block, CommandCall, Expression, Fact, Guard, GuardCall, Literal, On, Statement, Tree,
    Variable, VerbCall, find_all,
};

/// One evaluation sends equal probes once: in a fact, in a guard, and in an expression.
pub(super) fn find_repeated_probes(root: &dyn Tree, hints: &Hints, found: &mut Vec<Misleading>) {
    let facts = find_all::<Fact>(root).into_iter().map(|it| &it.body);
    let bodies = Vec::from_iter(facts.chain(find_all::<Guard>(root).into_iter().map(|it| &it.body)));
    let mut wholes = Vec::from_iter(bodies.iter().map(|it| *it as &dyn Tree));
    for expression in find_all::<Expression>(root) {
        if matches!(
            expression,
            Expression::Group(_) | Expression::And(..) | Expression::Or(..) | Expression::Compare { .. }
        ) {
            wholes.push(expression);
        }
    }
    let callees = Callees::of(root);
    let mut evaluations: Vec<Vec<&Spanned<Expression>>> = Vec::new();
    for body in bodies {
        let values = body.iter().filter_map(|it| match &it.node {
            Statement::Let { value, .. } => Some(&**value),
            _ => None,
        });
        evaluations.push(values.collect());
        find_repeated_facts(body, hints, found);
        find_in_loops(body, &callees, found);
    }
    for fact in find_all::<Fact>(root) {
        find_random_probes(fact, &callees, hints, found);
    }
    for expression in find_all::<Expression>(root) {
        match expression {
            Expression::Row(cells) => evaluations.push(cells.iter().map(|(_, cell)| cell).collect()),
            Expression::List(items) | Expression::Call { arguments: items, .. } => {
                evaluations.push(items.iter().collect());
            }
            Expression::Arithmetic { left, right, .. } | Expression::Compare { left, right, .. } => {
                evaluations.push(vec![left, right]);
            }
            _ => {}
        }
    }
    for Arguments {
        positional, named, ..
    } in find_all::<VerbCall>(root).into_iter().map(|it| &it.arguments)
    {
        evaluations.push(positional.iter().chain(named.iter().map(|(_, it)| it)).collect());
    }
    for values in evaluations {
        let mut seen = HashSet::new();
        let measured = values.into_iter().filter(|it| {
            let is_random = |(_, command): &(Span, &Spanned<Expression>)| is_random(command, hints);
            !find_all::<CommandCall>(*it).is_empty() || callees.commands_of(*it).iter().any(is_random)
        });
        for value in measured {
            if hints.text_at(value.span).is_some_and(|text| !seen.insert(text)) {
                found.push(Misreading::RepeatedProbe.at(value.span));
            }
        }
    }
    for whole in wholes {
        find_around_sleep(whole, &callees, hints, found);
    }
}

/// Any measurement that stands both before and after a `sleep`.
fn find_around_sleep<'t>(
    whole: &'t dyn Tree,
    callees: &Callees<'t>,
    hints: &Hints,
    found: &mut Vec<Misleading>,
) {
    static SLEEP: LazyRegex = LazyRegex::new(r"\bsleep [0-9.$]");
    let (mut recent, mut earlier) = (Vec::new(), HashSet::new());
    let calls = find_all::<CommandCall>(whole)
        .into_iter()
        .map(|it| it.command.span);
    let others = find_all::<Spanned<Expression>>(whole).into_iter().filter(|it| {
        matches!(
            it.node,
            Expression::Succeeds(_) | Expression::Name(_) | Expression::Call { .. }
        )
    });
    let mut measurements = Vec::from_iter(calls.chain(others.map(|it| it.span)).map(|it| (it, it)));
    // A command with values may be another one in each call.
    let called = callees.commands_of(whole);
    let text_of = |it: &Spanned<Expression>| hints.text_at(it.span).unwrap_or_default();
    let mut asked = HashMap::new();
    for call in called.chunk_by(|one, other| one.0 == other.0) {
        let (at, name) = (call[0].0, hints.text_at(call[0].0));
        let sleep = call.iter().position(|(_, it)| SLEEP.is_match(text_of(it)));
        // A fact that waits measures for itself. It only misleads if it then repeats what another one has measured.
        for (index, (_, command)) in call.iter().enumerate().filter(|(_, it)| is_constant(it.1)) {
            let first = *asked.entry(text_of(command)).or_insert(name);
            if sleep.is_none() {
                measurements.push((at, command.span));
            } else if sleep < Some(index) && first != name && found.iter().all(|it| it.at != at) {
                return found.push(Misreading::RepeatedProbe.at(at));
            }
        }
    }
    measurements.sort_by_key(|(at, _)| *at);
    for (at, written) in measurements {
        let Some(text) = hints.text_at(written) else {
            continue;
        };
        if SLEEP.is_match(text) {
            earlier.extend(recent.drain(..));
        } else if earlier.contains(text) {
            if !found
                .iter()
                .any(|it| it.at.start <= at.start && at.end <= it.at.end)
            {
                found.push(Misreading::RepeatedProbe.at(at));
            }
            return;
        }
        recent.push(text);
    }
}

fn is_constant(command: &Spanned<Expression>) -> bool {
    find_all::<Variable>(command).is_empty()
}

/// Whether a probe makes something new each time, and has no value that tells one call from another.
fn is_random(command: &Spanned<Expression>, hints: &Hints) -> bool {
    static RANDOM: LazyRegex =
        LazyRegex::new(r"/dev/u?random|RANDOM|\b(rand|uuid(gen|4)|random/uuid|mktemp|pwgen|shuf|genkey)\b");
    is_constant(command) && hints.text_at(command.span).is_some_and(|it| RANDOM.is_match(it))
}

/// Such a probe is the same for all arguments of its fact.
fn find_random_probes<'t>(fact: &'t Fact, callees: &Callees<'t>, hints: &Hints, found: &mut Vec<Misleading>) {
    if fact.parameters.is_empty() {
        return;
    }
    let own = find_all::<CommandCall>(&fact.body).into_iter();
    let own = own.filter(|call| find_all::<Variable>(*call).is_empty());
    let mut commands = Vec::from_iter(own.map(|call| (call.command.span, &*call.command)));
    commands.extend(callees.commands_of(&fact.body));
    for (at, _) in commands.into_iter().filter(|(_, it)| is_random(it, hints)) {
        found.push(Misreading::RandomInFact.at(at));
    }
}

/// The bodies of a file's facts and guards, by name.
struct Callees<'t>(HashMap<&'t str, &'t Block>);

impl<'t> Callees<'t> {
    fn of(root: &'t dyn Tree) -> Self {
        let facts = find_all::<Fact>(root).into_iter().map(|it| (&it.name, &it.body));
        let guards = find_all::<Guard>(root).into_iter().map(|it| (&it.name, &it.body));
        let all = facts.chain(guards).map(|(name, body)| (name.node.as_str(), body));
        Callees(all.collect())
    }

    fn calls_in(&self, tree: &'t dyn Tree) -> Vec<(Span, &'t Block)> {
        let mut names = Vec::from_iter(
            find_all::<GuardCall>(tree)
                .into_iter()
                .map(|it| (it.name.span, &it.name.node)),
        );
        for expression in find_all::<Spanned<Expression>>(tree) {
            match &expression.node {
                Expression::Name(name) => names.push((expression.span, name)),
                Expression::Call { name, .. } => names.push((expression.span, &name.node)),
                _ => {}
            }
        }
        names.sort();
        let calls = names
            .into_iter()
            .filter_map(|(at, name)| Some((at, *self.0.get(name.as_str())?)));
        calls.collect()
    }

    /// The commands behind the calls in `tree`, each with the place of its call there. Those of one call are in order.
    fn commands_of(&self, tree: &'t dyn Tree) -> Vec<(Span, &'t Spanned<Expression>)> {
        let mut found = Vec::new();
        for (at, body) in self.calls_in(tree) {
            let mut commands = Vec::new();
            self.collect(body, &mut HashSet::new(), &mut commands);
            found.extend(commands.into_iter().map(|it| (at, it)));
        }
        found
    }

    fn collect(
        &self,
        body: &'t Block,
        seen: &mut HashSet<*const Block>,
        found: &mut Vec<&'t Spanned<Expression>>,
    ) {
        // Another node gives another answer.
        if seen.len() >= MOST_NAMES || !seen.insert(body) || !find_all::<On>(body).is_empty() {
            return;
        }
        for statement in body {
            for (_, inner) in self.calls_in(statement) {
                self.collect(inner, seen, found);
            }
            found.extend(commands_in(statement));
        }
    }
}

fn commands_in(tree: &dyn Tree) -> Vec<&Spanned<Expression>> {
    let mut commands = Vec::from_iter(find_all::<CommandCall>(tree).into_iter().map(|it| &*it.command));
    for expression in find_all::<Expression>(tree) {
        if let Expression::Succeeds(test) = expression {
            commands.extend(test.positional.first());
        }
    }
    commands
}

/// A fact that is read again after a command, such as a `sleep`. Without one, nobody expects a new answer.
fn find_repeated_facts(body: &Block, hints: &Hints, found: &mut Vec<Misleading>) {
    let (mut recent, mut earlier) = (Vec::new(), HashSet::new());
    for statement in body {
        if !find_all::<CommandCall>(statement).is_empty() {
            earlier.extend(recent.drain(..));
        } else if let Statement::Let { value, .. } = &statement.node
            && is_fact(&value.node)
            && let Some(text) = hints.text_at(value.span)
        {
            if earlier.contains(text) {
                found.push(Misreading::RepeatedProbe.at(value.span));
            }
            recent.push(text);
        }
    }
}

fn is_fact(written: &Expression) -> bool {
    match written {
        Expression::Pipeline { source, .. } | Expression::Group(source) => is_fact(&source.node),
        other => matches!(other, Expression::Name(_) | Expression::Call { .. }),
    }
}

/// A loop in a fact or guard whose commands are the same in every turn.
fn find_in_loops<'t>(body: &'t Block, callees: &Callees<'t>, found: &mut Vec<Misleading>) {
    for statement in find_all::<Spanned<Statement>>(body) {
        let Statement::For { body, list, .. } = &statement.node else {
            continue;
        };
        let mut commands = Vec::<&dyn Tree>::new();
        commands.extend(
            find_all::<CommandCall>(body)
                .into_iter()
                .map(|it| it as &dyn Tree),
        );
        let tests = find_all::<Expression>(body)
            .into_iter()
            .filter(|it| matches!(it, Expression::Succeeds(_)));
        commands.extend(tests.map(|it| it as &dyn Tree));
        // A loop over other items, or over a probe's output, may well look them up in one measurement.
        let only_tests = |(_, body): &(Span, &'t Block)| {
            find_all::<CommandCall>(*body).is_empty() && callees.calls_in(*body).is_empty()
        };
        let is_number = |it: &Spanned<Expression>| match &it.node {
            Expression::Word(word) => word.parse::<u32>().is_ok(),
            other => matches!(other, Expression::Literal(Literal::Int(_))),
        };
        if matches!(&list.node, Expression::List(items) if items.len() > 1 && items.iter().all(is_number))
            && callees.calls_in(body).iter().all(only_tests)
        {
            commands.extend(
                callees
                    .commands_of(body)
                    .into_iter()
                    .map(|(_, it)| it as &dyn Tree),
            );
        }
        let is_constant = |it: &&dyn Tree| find_all::<Variable>(*it).is_empty();
        if !commands.is_empty() && commands.iter().all(is_constant) && find_all::<On>(body).is_empty() {
            found.push(Misreading::RepeatedProbe.at(statement.span));
        }
    }
}
