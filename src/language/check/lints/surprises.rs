//! Finds statements that quorate ignores, or that do something other than they seem to.

use std::any::Any;

use super::{Ignored, Misreading};
use crate::check::conventions::names_leader;
use crate::check::denied::{acts, name_of};
use crate::check::findings::Findings;
use crate::check::hints::Hints;
use crate::check::listed_words::constant_text;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{Inventory, NodeName, NodeSet};
use crate::lazy_regex::LazyRegex;
use crate::syntax::{
    ArithmeticOperator, CommandCall, Expression, Fact, FilterCall, FilterForm, Guard, Mode, NodeExpression,
    On, OnOption, Quantifier, SimpleWord, Simulate, Statement, TemplatePart, Test, Tree, find_all,
};

/// A `#!` line with options, or for another language.
static OTHER_INTERPRETER: LazyRegex =
    LazyRegex::new(r"^\s*#!([^\n]*sh +-[a-z]| ?/(\S*/env +)?\S*([^hv\s]|[^s]h|[ckiz]sh)\s)");

/// Reports what shows in the text alone, without types.
pub(super) fn report_statements(root: &dyn Tree, hints: &Hints, findings: &mut Findings) {
    let mut ignored = Vec::new();
    for call in find_all::<CommandCall>(root) {
        if let (Some(_), Some(expected)) = (option(call, "output-file"), option(call, "expect")) {
            ignored.push((Ignored::OutputTakenAway, expected.span));
        }
        if let (Some(_), Some(input)) = (option(call, "input-file"), option(call, "input")) {
            ignored.push((Ignored::TwoInputs, input.span));
        }
        if let Some(as_root) = option(call, "as-root")
            && matches!(hints.text_at(as_root.span), Some("yes" | "true"))
        {
            ignored.push((Ignored::AsRootYes, as_root.span));
        }
        if let Expression::Text(command) = &call.command.node
            && OTHER_INTERPRETER.is_match(&command.with_placeholder("x"))
        {
            let written = hints.text_at(call.command.span).unwrap_or_default();
            let start = call.command.span.start + written.find("#!").unwrap_or_default() as u32;
            ignored.push((Ignored::Interpreter, Span::new(start, start + 2)));
        }
    }
    for on in find_inline::<On>(root) {
        if let Some(mode) = on
            .mode
            .as_ref()
            .filter(|mode| !on.any && mode.node != Mode::InParallel)
        {
            ignored.push((Ignored::Mode, mode.span));
        }
    }
    for statement in find_all::<Statement>(root) {
        ignored.extend(find_repeated_clause(statement, hints).map(|at| (Ignored::RepeatedClause, at)));
        if let Some(at) = find_lenient_match(statement) {
            findings.push_overridable(Misreading::SkippedLines.at(at));
        }
        // A loop that only looks tests whether the node needs the rest of its block.
        if let Statement::For { body, .. } = statement
            && acts(body)
            && let Some(skip) = own_statements(body).into_iter().find(|it| is_skip(it))
        {
            findings.push_overridable(Misreading::SkipInLoop.at(skip.span));
        }
    }
    for (what, at) in ignored {
        findings.push_overridable(Misreading::Ignored(what).at(at));
    }
}

/// `set` has the nodes of the `on`, if they are known.
pub(in crate::check) fn report_on(
    on: &On,
    set: Option<&NodeSet>,
    inventory: &Inventory,
    findings: &mut Findings,
) {
    for statement in own_statements(&on.body) {
        if on.any && is_skip(statement) {
            findings.push_overridable(Misreading::SkipInAny.at(statement.span));
        }
        if let Statement::Command(call) = &statement.node
            && let Some(file) = option(call, "output-file")
            && constant_text(&file.node).is_some_and(|path| !path.ends_with('/'))
            && !on.any
            && set.is_some_and(|nodes| nodes.len() > 1)
        {
            findings.push_overridable(Misreading::SharedOutputFile.at(file.span));
        }
    }
    // After an `undo`, the author knows that the order matters.
    if let [before @ .., previous, last] = &on.body[..]
        && matches!(last.node, Statement::Finally(_))
        && !matches!(previous.node, Statement::Undo { .. })
        && before.iter().chain([previous]).any(may_end_block)
    {
        let keyword = Span::new(last.span.start, last.span.start + "finally".len() as u32);
        findings.push_overridable(Misreading::FinallyAtEnd.at(keyword));
    }
    if let Some(last) = on
        .options
        .iter()
        .find(|it| on.any && matches!(it.node, OnOption::Last(_)))
    {
        findings.push_overridable(Misreading::Ignored(Ignored::LastInAny).at(last.span));
    }
    if matches!(
        on.mode.as_ref().map(|mode| &mode.node),
        Some(Mode::Serially | Mode::InBatches(_))
    ) && listed_nodes(&on.nodes.node, inventory).is_some_and(|nodes| !nodes.is_sorted())
    {
        findings.push_overridable(Misreading::LostOrder.at(on.nodes.span));
    }
}

/// The clauses of a `wait` that has one of them twice.
fn find_repeated_clause(statement: &Statement, hints: &Hints) -> Option<Span> {
    let Statement::Wait {
        test,
        holding,
        every,
        as_long_as,
        ..
    } = statement
    else {
        return None;
    };
    let spans = [
        holding.as_ref().map(|it| it.span),
        every.as_ref().map(|it| it.span),
        as_long_as.as_ref().map(|it| it.span),
    ];
    let clauses = spans.into_iter().flatten().fold(test.span, Span::join);
    let text = hints.text_at(Span::new(test.span.end, clauses.end))?;
    let is_repeated = [" holding ", " every ", " as long as "]
        .iter()
        .any(|word| text.matches(word).count() > 1);
    is_repeated.then_some(clauses)
}

/// The template of a `match` in a guard that judges all of its rows. `match` skips the lines that do not fit.
fn find_lenient_match(statement: &Statement) -> Option<Span> {
    let condition = match statement {
        Statement::Check { condition, .. } => &**condition,
        Statement::Require { test, .. } | Statement::Wait { test, .. } => match &test.node {
            Test::Condition(condition) => condition,
            Test::Guard(_) => return None,
        },
        _ => return None,
    };
    for expression in find_all::<Expression>(condition) {
        if let Expression::Quantified {
            quantifier, table, ..
        } = expression
            && !matches!(quantifier.node, Quantifier::Some | Quantifier::AtLeast(_))
            && let Some(call) = find_all::<FilterCall>(&**table)
                .into_iter()
                .find(|it| it.name.node == "match")
        {
            return lenient_template(call);
        }
    }
    None
}

/// The template of a `match` without `strict=`, if a line may not fit it. A lone word fits any line.
fn lenient_template(call: &FilterCall) -> Option<Span> {
    let FilterForm::Plain(arguments) = &call.form else {
        return None;
    };
    if arguments.named.iter().any(|(name, _)| name.node == "strict") {
        return None;
    }
    let template = arguments.positional.first()?;
    let text = constant_text(&template.node)?;
    let field = text.strip_prefix('{').and_then(|it| it.strip_suffix('}'));
    let is_lone_word = field.is_some_and(|it| {
        !it.contains('}')
            && it
                .split_once(':')
                .is_none_or(|(_, kind)| ["string", "path", "service"].contains(&kind.trim()))
    });
    (!is_lone_word).then_some(template.span)
}

/// Whether this is `"$node" is $leader`, which compares letters.
pub(in crate::check) fn is_quoted_node(node: &Expression, other: &Expression) -> bool {
    let Expression::Text(template) = node else {
        return false;
    };
    matches!(&template.parts[..], [part] if matches!(&part.node, TemplatePart::Variable(it) if it.full_name() == "node"))
        && name_of(other).is_some_and(|name| names_leader(&name))
}

/// Whether a quoted text is compared with another constant.
pub(in crate::check) fn compares_constants(left: &Expression, right: &Spanned<Expression>) -> bool {
    let is_constant = |it: &&Expression| {
        use Expression::{List, Literal, Regex, Word};
        matches!(it, List(_) | Literal(_) | Regex(_) | Word(_)) || constant_text(it).is_some()
    };
    matches!(left, Expression::Text(_))
        && constant_text(left).is_some()
        && find_all::<Expression>(right).iter().all(is_constant)
}

/// The commands or blocks inside the expressions of a script. They are evaluated, not run as steps.
pub(in crate::check) fn find_inline<T: Tree>(root: &dyn Tree) -> Vec<&T> {
    let node = root as &dyn Any;
    let mut found = Vec::new();
    if node.is::<Simulate>() || node.is::<Fact>() || node.is::<Guard>() {
        return found;
    }
    if node.is::<Expression>() {
        return find_all(root);
    }
    // The source of a `let` is a step of its own.
    if let Some(Statement::Let { value, .. }) = node.downcast_ref() {
        let (source, filters) = match &value.node {
            Expression::Pipeline { source, filters } => (&source.node, &filters[..]),
            other => (other, &[][..]),
        };
        if matches!(
            source,
            Expression::Command(_) | Expression::Locally(_) | Expression::On(_)
        ) {
            source.for_each_child(&mut |child| found.extend(find_inline::<T>(child)));
            found.extend(filters.iter().flat_map(|it| find_inline::<T>(it)));
            return found;
        }
    }
    root.for_each_child(&mut |child| found.extend(find_inline::<T>(child)));
    found
}

fn option<'c>(call: &'c CommandCall, name: &str) -> Option<&'c Spanned<Expression>> {
    let (_, value) = call.named.iter().find(|(known, _)| known.node == name)?;
    Some(value)
}

/// The nodes of a set that names each of them, as they are written.
fn listed_nodes(written: &NodeExpression, inventory: &Inventory) -> Option<Vec<NodeName>> {
    match written {
        NodeExpression::Name(text) | NodeExpression::Folded(text) | NodeExpression::Quoted(text) => {
            text.split(',').map(|it| inventory.find(it.trim())).collect()
        }
        NodeExpression::Combined {
            left,
            operator: ArithmeticOperator::Add,
            right,
        } => Some(
            [
                listed_nodes(&left.node, inventory)?,
                listed_nodes(&right.node, inventory)?,
            ]
            .concat(),
        ),
        NodeExpression::Expression(list) => {
            let Expression::List(items) = &list.node else {
                return None;
            };
            items
                .iter()
                .map(|it| inventory.find(&constant_text(&it.node)?))
                .collect()
        }
        _ => None,
    }
}

fn is_skip(statement: &Spanned<Statement>) -> bool {
    matches!(statement.node, Statement::Simple(SimpleWord::Skip, _))
}

/// Whether a statement may fail or skip.
fn may_end_block(statement: &Spanned<Statement>) -> bool {
    if matches!(statement.node, Statement::Try { .. } | Statement::Finally(_)) {
        return false;
    }
    let own = own_statements(std::slice::from_ref(statement));
    own.iter().any(|it| {
        is_skip(it)
            || matches!(
                it.node,
                Statement::Command(_) | Statement::Verb(_) | Statement::Service(_)
            )
    })
}

/// The statements of a block at any depth, without those of another `on`.
fn own_statements(block: &[Spanned<Statement>]) -> Vec<&Spanned<Statement>> {
    let mut found = Vec::new();
    for statement in block.iter().filter(|it| !matches!(it.node, Statement::On(_))) {
        found.push(statement);
        for inner in statement.node.blocks() {
            found.extend(own_statements(inner));
        }
    }
    found
}
