//! Finds probes that are written as several measurements, and sent only once.

use std::collections::HashSet;
use std::sync::LazyLock;

use regex::Regex;

use super::error::misleading::{Misleading, Misreading};
use super::hints::Hints;
use crate::diagnostic::Spanned;
use crate::syntax::{
    Arguments, Block, CommandCall, Expression, Fact, Guard, On, Statement, Tree, Variable, VerbCall, find_all,
};

/// One evaluation sends equal probes once: in a fact, in a guard, and in an expression.
pub(super) fn find_repeated_probes(root: &dyn Tree, hints: &Hints, found: &mut Vec<Misleading>) {
    let facts = find_all::<Fact>(root).into_iter().map(|it| &it.body);
    let bodies = Vec::from_iter(facts.chain(find_all::<Guard>(root).into_iter().map(|it| &it.body)));
    let mut wholes = Vec::from_iter(bodies.iter().map(|it| *it as &dyn Tree));
    for expression in find_all::<Expression>(root) {
        if matches!(
            expression,
            Expression::Group(_) | Expression::And(..) | Expression::Or(..)
        ) {
            wholes.push(expression);
        }
    }
    let mut evaluations: Vec<Vec<&Spanned<Expression>>> = Vec::new();
    for body in bodies {
        let values = body.iter().filter_map(|it| match &it.node {
            Statement::Let { value, .. } => Some(&**value),
            _ => None,
        });
        evaluations.push(values.collect());
        find_repeated_facts(body, hints, found);
        find_in_loops(body, found);
    }
    for fact in find_all::<Fact>(root) {
        find_random_probes(fact, hints, found);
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
        let measured = values
            .into_iter()
            .filter(|it| !find_all::<CommandCall>(*it).is_empty());
        for value in measured {
            if hints.text_at(value.span).is_some_and(|text| !seen.insert(text)) {
                found.push(Misreading::RepeatedProbe.at(value.span));
            }
        }
    }
    for whole in wholes {
        find_around_sleep(whole, hints, found);
    }
}

/// Any measurement that stands both before and after a `sleep`.
fn find_around_sleep(whole: &dyn Tree, hints: &Hints, found: &mut Vec<Misleading>) {
    static SLEEP: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\bsleep [0-9.$]").expect("it is tested"));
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
    let mut measurements = Vec::from_iter(calls.chain(others.map(|it| it.span)));
    measurements.sort();
    for at in measurements {
        let Some(text) = hints.text_at(at) else { continue };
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

/// A probe that makes something new each time, and is the same for all arguments of its fact.
fn find_random_probes(fact: &Fact, hints: &Hints, found: &mut Vec<Misleading>) {
    static RANDOM: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r"/dev/u?random|RANDOM|\b(rand|uuid(gen|4)|random/uuid|mktemp|pwgen|shuf|genkey)\b")
            .expect("it is tested")
    });
    for call in find_all::<CommandCall>(&fact.body) {
        let at = call.command.span;
        if !fact.parameters.is_empty()
            && find_all::<Variable>(call).is_empty()
            && hints.text_at(at).is_some_and(|it| RANDOM.is_match(it))
        {
            found.push(Misreading::RandomInFact.at(at));
        }
    }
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
fn find_in_loops(body: &Block, found: &mut Vec<Misleading>) {
    for statement in find_all::<Spanned<Statement>>(body) {
        let Statement::For { body, .. } = &statement.node else {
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
        let is_constant = |it: &&dyn Tree| find_all::<Variable>(*it).is_empty();
        if !commands.is_empty() && commands.iter().all(is_constant) && find_all::<On>(body).is_empty() {
            found.push(Misreading::RepeatedProbe.at(statement.span));
        }
    }
}
