//! Finds text that is valid, and probably means something other than its author thinks.

use std::any::Any;
use std::collections::BTreeSet;

use super::block_values::find_lost_values;
use super::error::misleading::{Misleading, Misreading};
use super::findings::Findings;
use super::hints::Hints;
use super::listed_words::constant_text;
use super::misleading_order::{collect_own, find_in_blocks};
use super::output_files::{Varying, find_overwritten_in_loops, find_shared_transfers, fixed_ending};
use super::repeated_probes::find_repeated_probes;
use super::scope::Scope;
use super::skipped_lines::find_skipped_lines;
use crate::diagnostic::{Span, Spanned};
use crate::inventory::{Inventory, NodeName, NodeSet};
use crate::lazy_regex::LazyRegex;
use crate::syntax::{
    ABSENT, ArithmeticOperator, Block, CommandCall, CompareOperator, Expression, Fact, FilterCall,
    FilterForm, Guard, Mode, NodeExpression, On, OnOption, Quantifier, SimpleWord, Simulate, Statement,
    TemplatePart, Tree, Variable, find_all,
};

/// The part of `none of T have A and B` that says nothing about a row. `is_column` judges a bare name.
pub(super) fn find_absorbed(
    quantifier: &Quantifier,
    condition: &Spanned<Expression>,
    is_column: &dyn Fn(&str) -> bool,
) -> Option<Span> {
    let last = match (&condition.node, quantifier) {
        // For these, both readings agree.
        (_, Quantifier::All | Quantifier::Some) | (Expression::And(..), Quantifier::AtLeast(_)) => {
            return None;
        }
        (Expression::And(_, last) | Expression::Or(_, last), _) => last,
        _ => return None,
    };
    (!uses_row(&**last, is_column)).then_some(last.span)
}

/// The `B` of a condition `… | get A or B`, unless that is a constant.
pub(super) fn find_absorbed_or(condition: &Expression) -> Option<Span> {
    let filters = match condition {
        Expression::Group(inner) => return find_absorbed_or(&inner.node),
        Expression::Pipeline { filters, .. } => filters,
        _ => return None,
    };
    let FilterForm::Plain(arguments) = &filters.last()?.node.form else {
        return None;
    };
    let (_, default) = arguments.named.iter().find(|(name, _)| name.node == ABSENT)?;
    (!find_all::<Variable>(default).is_empty()).then_some(default.span)
}

pub(super) fn uses_row(root: &dyn Tree, is_column: &dyn Fn(&str) -> bool) -> bool {
    let node = root as &dyn Any;
    if let Some(variable) = node.downcast_ref::<Variable>() {
        return variable.name.node == "it";
    }
    // Further inside, names are the columns of another table.
    match node.downcast_ref() {
        Some(Expression::Name(name)) => return is_column(name),
        Some(Expression::Quantified { table: source, .. } | Expression::Pipeline { source, .. }) => {
            return uses_row(&**source, is_column);
        }
        _ => {}
    }
    let mut is_used = false;
    root.for_each_child(&mut |child| is_used = is_used || uses_row(child, is_column));
    is_used
}

/// Whether a quoted text is compared with another constant.
pub(super) fn compares_constants(left: &Expression, right: &Spanned<Expression>) -> bool {
    let is_constant = |it: &&Expression| {
        use Expression::{List, Literal, Regex, Word};
        matches!(it, List(_) | Literal(_) | Regex(_) | Word(_)) || constant_text(it).is_some()
    };
    matches!(left, Expression::Text(_))
        && constant_text(left).is_some()
        && find_all::<Expression>(right).iter().all(is_constant)
}

/// Whether a regular expression has `$name` for a value of the runbook.
pub(super) fn names_value(pattern: &str, scope: &Scope) -> bool {
    pattern.match_indices('$').any(|(at, _)| {
        let rest = pattern[at + 1..].trim_start_matches('{');
        let name = rest.split(|it: char| !it.is_alphanumeric() && it != '_').next();
        !pattern[..at].ends_with('\\') && name.is_some_and(|it| it == "node" || scope.get(it).is_some())
    })
}

/// A whole table in a text.
pub(super) fn find_table(written: &Expression, scope: &Scope) -> Option<Span> {
    let Expression::Text(template) = written else {
        return None;
    };
    let mut parts = template.parts.iter();
    let table = parts.find(|it| matches!(&it.node, TemplatePart::Variable(it) if scope.is_table(it)))?;
    Some(table.span)
}

/// The `require` or `fail` in the last statement of a block that only looks. An earlier one may choose the node.
fn final_refusal<'b>(body: &'b Block, own: &[&'b Spanned<Statement>]) -> Option<&'b Spanned<Statement>> {
    let only_looks = own.iter().all(|it| match &it.node {
        Statement::Command(call) => !call.acts,
        other => matches!(
            other,
            Statement::Let { .. } | Statement::If { .. } | Statement::Require { .. } | Statement::Simple(..)
        ),
    });
    let last = body.last().filter(|_| only_looks)?;
    own.iter().copied().find(|it| {
        it.span.start >= last.span.start
            && matches!(
                it.node,
                Statement::Require { .. } | Statement::Simple(SimpleWord::Fail, _)
            )
    })
}

/// `set` has the nodes of the `on`, if they are known.
pub(super) fn report_on(on: &On, set: Option<&NodeSet>, inventory: &Inventory, findings: &mut Findings) {
    let mut own = Vec::new();
    collect_own(&on.body, &mut own);
    if on.any
        && set.is_none_or(|it| it.len() > 1)
        && let Some(guard) = final_refusal(&on.body, &own)
    {
        findings.push_overridable(Misreading::RefusalInAny.at(guard.span));
    }
    for statement in own {
        match &statement.node {
            Statement::Simple(SimpleWord::Skip, _) if on.any => {
                findings.push_overridable(Misreading::SkipInAny.at(statement.span));
            }
            Statement::Command(call) if !on.any && set.is_some_and(|it| it.len() > 1) => {
                let is_shared =
                    |it: &&Spanned<Expression>| fixed_ending(it, &Varying::between_nodes(on)).is_some();
                if let Some(file) = option(call, "output-file").filter(is_shared) {
                    findings.push_overridable(Misreading::SharedOutputFile.at(file.span));
                }
            }
            _ => {}
        }
    }
    if let Some(last) = on
        .options
        .iter()
        .find(|it| on.any && matches!(it.node, OnOption::Last(_)))
    {
        findings.push_overridable(Misreading::LastInAny.at(last.span));
    }
    let Some(mode) = &on.mode else { return };
    match (&mode.node, set) {
        (Mode::By(variable), Some(set)) => {
            let domains = inventory.domains(set, variable);
            let numbers: Option<Vec<i64>> = domains.iter().map(|(it, _)| it.parse().ok()).collect();
            if numbers.is_some_and(|it| !it.is_sorted()) {
                findings.push_overridable(Misreading::UnorderedDomains.at(mode.span));
            }
        }
        (Mode::Serially | Mode::InBatches(_), _)
            if listed_nodes(&on.nodes.node, inventory).is_some_and(|it| !it.is_sorted()) =>
        {
            findings.push_overridable(Misreading::LostOrder.at(on.nodes.span));
        }
        _ => {}
    }
}

/// The commands or blocks inside the expressions of a script. They are evaluated, not run as steps.
pub(super) fn find_inline<T: Tree>(root: &dyn Tree) -> Vec<&T> {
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

/// Reports what shows in the text alone, without types.
pub(super) fn report_statements(root: &dyn Tree, hints: &Hints, findings: &mut Findings) {
    let mut found = Vec::new();
    find_in_expressions(root, hints, &mut found);
    find_lost_values(root, &mut found);
    find_in_waits(root, hints, &mut found);
    find_in_blocks(root, &mut found);
    find_in_calls(root, hints, &mut found);
    find_in_facts(root, hints, &mut found);
    find_repeated_probes(root, hints, &mut found);
    find_skipped_lines(root, &mut found);
    for warning in found {
        findings.push_overridable(warning);
    }
}

/// Finds an `on any` whose value is a question about one host.
fn find_first_answer(on: &On, hints: &Hints) -> Option<Misleading> {
    let Statement::Value(value) = &on.body.last()?.node else {
        return None;
    };
    let is_question = on.any && matches!(value.node, Expression::Succeeds(_));
    (is_question && ABOUT_HOST.is_match(hints.text_at(value.span)?))
        .then(|| Misreading::FirstAnswer.at(value.span))
}

fn find_in_expressions(root: &dyn Tree, hints: &Hints, found: &mut Vec<Misleading>) {
    for written in find_all::<Spanned<Expression>>(root) {
        let last = match &written.node {
            Expression::On(on) => on.body.last(),
            Expression::Locally(body) => body.last(),
            _ => None,
        };
        if let Expression::On(on) = &written.node {
            found.extend(find_first_answer(on, hints));
        }
        if let Expression::On(on) = &written.node {
            let mut own = Vec::new();
            collect_own(&on.body, &mut own);
            let skip = own
                .iter()
                .find(|it| matches!(it.node, Statement::Simple(SimpleWord::Skip, _)));
            if let Some(skip) = skip
                && !on.any
                && !find_all::<FilterCall>(root)
                    .iter()
                    .any(|it| it.name.node == "known")
            {
                found.push(Misreading::SkippedRow.at(skip.span));
            }
        }
        if let Some(Statement::Command(call)) = last.map(|it| &it.node) {
            found.extend(option(call, "output-file").map(|it| Misreading::OutputTakenAway.at(it.span)));
        }
        if matches!(&written.node, Expression::List(items) if matches!(&items[..], [item] if is_range(&item.node)))
        {
            found.push(Misreading::RangeInList.at(written.span));
        }
    }
    let mut report_patterns = |list: &Expression, signs: &[char]| {
        if let Expression::List(items) = list {
            let is_pattern = |it: &&Spanned<Expression>| matches!(&it.node, Expression::Word(word) if word.contains(signs));
            found.extend(
                items
                    .iter()
                    .filter(is_pattern)
                    .map(|it| Misreading::PatternInList.at(it.span)),
            );
        }
    };
    for expression in find_all::<Expression>(root) {
        if let Expression::Compare { operator, right, .. } = expression
            && matches!(operator.node, CompareOperator::In | CompareOperator::NotIn)
        {
            report_patterns(&right.node, &['*', '[']);
        }
    }
    for statement in find_all::<Statement>(root) {
        if let Statement::For { list, .. } = statement {
            report_patterns(&list.node, &['[']);
        }
    }
    let overwritten = find_overwritten_in_loops(root).into_iter();
    found.extend(overwritten.map(|it| Misreading::OverwrittenInLoop.at(it)));
    for on in find_inline::<On>(root) {
        let is_paced = |it: &&Spanned<Mode>| !on.any && it.node != Mode::InParallel;
        found.extend(
            on.mode
                .as_ref()
                .filter(is_paced)
                .map(|it| Misreading::IgnoredMode.at(it.span)),
        );
    }
}

fn find_in_waits(root: &dyn Tree, hints: &Hints, found: &mut Vec<Misleading>) {
    for statement in find_all::<Spanned<Statement>>(root) {
        if let Statement::Wait {
            test,
            holding,
            every,
            as_long_as,
            ..
        } = &statement.node
        {
            let spans = [
                holding.as_ref().map(|it| it.span),
                every.as_ref().map(|it| it.span),
                as_long_as.as_ref().map(|it| it.span),
            ];
            let clauses = spans.into_iter().flatten().fold(test.span, Span::join);
            let text = hints
                .text_at(Span::new(test.span.end, clauses.end))
                .unwrap_or_default();
            if [" holding ", " every ", " as long as "]
                .iter()
                .any(|it| text.matches(it).count() > 1)
            {
                found.push(Misreading::RepeatedClause.at(clauses));
            }
        }
    }
}

fn find_in_calls(root: &dyn Tree, hints: &Hints, found: &mut Vec<Misleading>) {
    let is_quoted = |it: &&str| it.starts_with('"');
    let shared = find_all::<On>(root).into_iter().flat_map(find_shared_transfers);
    found.extend(shared.map(|at| Misreading::SharedLocalFile.at(at)));
    for statement in find_all::<Statement>(root) {
        if let Statement::Let { name, value } = statement
            && let (Expression::Command(call), Some(text)) = (&value.node, hints.text_at(value.span))
            && option(call, "ok").is_some()
            && (["rc", "ret", "exit-code"].contains(&name.node.as_str()) || text.contains("grep -q"))
            && !text.contains("echo ")
        {
            found.push(Misreading::OutputAsStatus.at(value.span));
        }
    }
    // A named text or an argument may become an input, too.
    let named = find_all::<Statement>(root).into_iter().flat_map(|it| match it {
        Statement::Let { value, .. } => vec![value.span],
        Statement::Verb(call) => {
            let named = call.arguments.named.iter().map(|(_, it)| it);
            call.arguments
                .positional
                .iter()
                .chain(named)
                .map(|it| it.span)
                .collect()
        }
        _ => Vec::new(),
    });
    for at in named {
        if hints.text_at(at).filter(is_quoted).is_some_and(loses_nesting) {
            found.push(Misreading::LostIndentation.at(at));
        }
    }
    for call in find_all::<CommandCall>(root) {
        let command = hints.text_at(call.command.span).filter(is_quoted);
        if command.is_some_and(|it| {
            GLUED_LINE.is_match(it)
                || (!it.contains(['\'', '<']) && GLUED_LINE.is_match(&it.replace("\\\\\n", "\\\n")))
        }) {
            found.push(Misreading::GluedLine.at(call.command.span));
        }
        if hints
            .text_at(call.command.span)
            .is_some_and(|it| !it.contains("<<") && OWN_FILE.is_match(it))
        {
            found.push(Misreading::NoScriptFile.at(call.command.span));
        }
        if command.is_some_and(loses_nesting) {
            found.push(Misreading::LostIndentation.at(call.command.span));
        }
        if call.named.is_empty()
            && command.is_some_and(|it| super::misleading_shell::is_bare_login(it.trim_matches('"')))
        {
            found.push(Misreading::BareLogin.at(call.command.span));
        }
        if command.is_some_and(|it| SED_TEXT.is_match(it)) {
            found.push(Misreading::EscapeInSed.at(call.command.span));
        }
        if let (Some(_), Some(expected)) = (option(call, "output-file"), option(call, "expect")) {
            found.push(Misreading::OutputTakenAway.at(expected.span));
        }
        if let Some(file) =
            option(call, "output-file").filter(|it| hints.text_at(it.span).is_some_and(has_quoted_dollar))
        {
            found.push(Misreading::DollarInFileName.at(file.span));
        }
        if let (Some(_), Some(input)) = (option(call, "input-file"), option(call, "input")) {
            found.push(Misreading::TwoInputs.at(input.span));
        }
        if let Some(as_root) =
            option(call, "as-root").filter(|it| matches!(hints.text_at(it.span), Some("yes" | "true")))
        {
            found.push(Misreading::AsRootYes.at(as_root.span));
        }
        let document = command.and_then(|it| it.split_once("<<")?.1.split_once('\n'));
        if document.is_some_and(|(_, body)| mixes_indentation(body)) {
            found.push(Misreading::MixedIndentation.at(call.command.span));
        }
        if document.is_some_and(|(_, body)| ESCAPE.is_match(&body.replace("\\\\", ""))) {
            found.push(Misreading::EscapeInDocument.at(call.command.span));
        }
        let Some(input) = option(call, "input") else {
            continue;
        };
        if hints
            .text_at(input.span)
            .is_some_and(|it| it.starts_with('\'') && it.ends_with("\\n'"))
        {
            found.push(Misreading::EscapeInSingleQuotes.at(input.span));
        }
        let text = hints.text_at(input.span).filter(is_quoted).unwrap_or_default();
        if loses_nesting(text) {
            found.push(Misreading::LostIndentation.at(input.span));
        }
        if mixes_indentation(text) {
            found.push(Misreading::MixedIndentation.at(input.span));
        }
        let unescaped = text.replace("\\\\", "");
        let is_pasted = text.starts_with("\"\"\"") && FOREIGN_ESCAPE.is_match(&unescaped);
        if is_pasted || unescaped.contains("\\\n") || hints.find_escaped_quote(input.span).is_some() {
            found.push(Misreading::EscapeInDocument.at(input.span));
        }
        if OCTAL.is_match(&unescaped) {
            found.push(Misreading::OctalEscape.at(input.span));
        }
    }
}

fn find_in_facts(root: &dyn Tree, hints: &Hints, found: &mut Vec<Misleading>) {
    for fact in find_all::<Fact>(root) {
        if let Some(Statement::On(on)) = fact.body.last().map(|it| &it.node) {
            found.extend(find_first_answer(on, hints));
        }
        let gives_value = |it: &Spanned<Statement>| {
            matches!(
                it.node,
                Statement::Command(_) | Statement::On(_) | Statement::Value(_)
            )
        };
        for (index, statement) in fact.body.iter().enumerate() {
            if matches!(statement.node, Statement::On(_)) && index + 1 < fact.body.len() {
                found.push(Misreading::UnusedOn.at(statement.span));
            }
            if let Statement::If { body, .. } = &statement.node
                && let Some(value) = body.last().filter(|it| gives_value(it))
                && fact.body[index + 1..].iter().any(gives_value)
            {
                found.push(Misreading::EarlyValue.at(value.span));
            }
        }
    }
}

/// A question whose answer differs from host to host.
static ABOUT_HOST: LazyRegex =
    LazyRegex::new(r#"["'](test|\[|pgrep|pidof|systemctl|mountpoint|grep) |\$node"#);
/// An escape that quorate reads, as it is written.
static ESCAPE: LazyRegex = LazyRegex::new(r"\\[nrt\n]");
/// An escape that is meant for the reader of a document: in its own quotes, in a Windows path, or as a command of psql.
static FOREIGN_ESCAPE: LazyRegex = LazyRegex::new(
    r#"[ =:(]("[^"\n]*\\[nrt][^"\n]*"|'[^'\n]*\\[nrt][^'\n]*')[\s,;)}]|\b[A-Z]:\\[nrt][a-z]|\\timing\b|\n *\\t( on| off)?\n"#,
);
/// A script that asks whether it is run as a file, or starts that file again.
static OWN_FILE: LazyRegex = LazyRegex::new(
    r#"\$\{?BASH_SOURCE|\b(dirname|readlink|realpath)( -[-\w]+)* [\\"]*\$\{?0|\$\{0%/|\(return[ 0]*2>|\bexec [^\n']*\$0[\\" ]+\$@"#,
);
/// `sed '/port/a\timeout'`, whose `\t` is not meant as a tab, or such a text with lines that a `\` would join.
static SED_TEXT: LazyRegex = LazyRegex::new(
    r"\bsed (.*[/0-9$] ?[aic]\\[enrt][A-Za-z]|[^'\n]*'[^']*[/0-9$] ?[aic][ \\][^']*[^\s\\'] ?\\\n)",
);
/// `\033`
static OCTAL: LazyRegex = LazyRegex::new(r"\\0[0-7]{2}");
/// A `\` that touches a word, before an indented line.
static GLUED_LINE: LazyRegex = LazyRegex::new(r"[\w/'.-]\\\r?\n[ \t]+[\w/'$.-]");

fn option<'c>(call: &'c CommandCall, name: &str) -> Option<&'c Spanned<Expression>> {
    let (_, value) = call.named.iter().find(|(known, _)| known.node == name)?;
    Some(value)
}

/// `1..3` or `1-3`
fn is_range(item: &Expression) -> bool {
    let Expression::Word(word) = item else {
        return false;
    };
    let ends = word.split_once("..").or(word.split_once('-'));
    ends.is_some_and(
        |(from, to)| matches!((from.parse::<u16>(), to.parse::<u16>()), (Ok(from), Ok(to)) if from < to),
    )
}

/// Whether a text opens a block beside its quote, or is indented there, and all further lines have an indentation that will be removed.
fn loses_nesting(written: &str) -> bool {
    let mut lines = written
        .trim_end_matches('"')
        .lines()
        .filter(|it| !it.trim().is_empty());
    let first = lines.next().unwrap_or_default().trim_start_matches('"');
    // Either quote of the shell may be the open one.
    let first = if first.matches('"').count() % 2 == 1 {
        &first.replace('\'', "").replace('"', "'")
    } else {
        first
    };
    let rest = Vec::from_iter(lines);
    let is_recipe = first.contains(": ") && rest.iter().all(|it| it.starts_with('\t'));
    // In a command, the text may begin at a quote of the shell.
    let has_open_quote = first.matches('\'').count() % 2 == 1;
    let text = first
        .rsplit('\'')
        .next()
        .filter(|_| has_open_quote)
        .unwrap_or(first);
    let is_nested = !text.trim().is_empty() && ["  ", "\t", "- "].iter().any(|it| text.starts_with(it));
    // Indentation means nothing to awk or jq, but `echo` prints it, and so does `sed` after a backslash.
    let program = first
        .split([';', '&', '|'])
        .rfind(|it| it.contains('\''))
        .unwrap_or_default();
    let is_printed = has_open_quote
        && (text.ends_with("\\\\")
            || ["echo ", "printf "]
                .iter()
                .any(|it| program.trim_start().starts_with(it)));
    let opens_block = first.trim_end().ends_with(':') || is_recipe || is_nested || is_printed;
    opens_block && !rest.is_empty() && rest.iter().all(|it| it.starts_with([' ', '\t']))
}

/// Whether all lines are indented, some by a tab and some by spaces, so that the tab goes as if it were a space.
fn mixes_indentation(written: &str) -> bool {
    let lines = written
        .trim_matches('"')
        .lines()
        .filter(|it| !it.trim().is_empty());
    let firsts = BTreeSet::from_iter(lines.filter_map(|it| it.chars().next()));
    firsts == BTreeSet::from([' ', '\t'])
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

pub(super) fn has_quoted_dollar(written: &str) -> bool {
    written.starts_with('\'') && written.contains('$')
}
