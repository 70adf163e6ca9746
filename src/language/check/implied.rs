//! Gives a meaning to names that an operator expects to work, if nothing declares them.
//!
//! The tree gets what the operator could have written, so every later stage treats both alike.

use std::any::Any;
use std::borrow::Cow;
use std::collections::HashSet;
use std::sync::Arc;

use super::conventions::{SET_LINE, VOTES};
use super::listed_words::constant_text;
use super::module::Module;
use super::services::read_members;
use crate::diagnostic::{Problems, Span, Spanned, nearest};
use crate::library::modules_declaring;
use crate::library::write_not_failed;
use crate::shell::write_posix_pattern;
use crate::syntax::{
    Arguments, Block, Declaration, Expression, Fact, GuardCall, Parameter, Quoting, Service, ServiceAction,
    ServiceCall, ServiceClause, Statement, Template, TemplatePart, Test, Tree, TypeExpression, Variable,
    VerbCall, WrittenBudget, find_all, parse_script,
};

const QUORUM: &str = "quorum";
const RELOAD: &str = "reload";
const SUCCEEDS: &str = "succeeds";

/// The modules and the script, with all that they imply written out.
pub(super) fn write_out<'m>(modules: &'m [Module], main: &'m Module) -> (Cow<'m, [Module]>, Cow<'m, Module>) {
    let all: Vec<&Module> = modules.iter().chain([main]).collect();
    let names = Names::of(&all);
    let calls_quorum = |module: &&Module| {
        let calls = || find_all::<GuardCall>(&module.script.statements);
        !module.is_built_in() && calls().iter().any(|call| call.name.node == QUORUM)
    };
    let wants_quorum = !names.guards.contains(QUORUM) && all.iter().any(calls_quorum);
    let (mut modules, mut main) = (Cow::Borrowed(modules), Cow::Borrowed(main));
    for (index, module) in all.iter().enumerate() {
        let guard = wants_quorum.then(|| quorum_guard(module)).flatten();
        if guard.is_none() && (module.is_built_in() || !names.has_work_in(module)) {
            continue;
        }
        let own = match index < modules.len() {
            true => &mut modules.to_mut()[index],
            false => main.to_mut(),
        };
        let statements = &mut Arc::make_mut(&mut own.script).statements;
        names.rewrite(statements, module);
        statements.extend(guard.into_iter().flatten());
    }
    (modules, main)
}

/// What is declared anywhere.
#[derive(Default)]
struct Names<'m> {
    services: HashSet<&'m str>,
    guards: HashSet<&'m str>,
    verbs: HashSet<&'m str>,
    constants: HashSet<&'m str>,
}

impl<'m> Names<'m> {
    fn of(modules: &[&'m Module]) -> Self {
        let mut names = Names::default();
        // `restart shop` stays a plain unit if the inventory declares `shop` without one.
        let lacks_unit = |module: &Module| {
            let calls = || find_all::<VerbCall>(&module.script.statements);
            module.is_declared() && calls().iter().all(|it| it.name.node != "unit")
        };
        let modules = modules.iter().filter(|it| !lacks_unit(it));
        for statement in modules.flat_map(|it| &it.script.statements) {
            match &statement.node {
                Statement::Let { name, .. } => _ = names.constants.insert(&name.node),
                Statement::Declaration(declaration) => match &**declaration {
                    Declaration::Service(it) => _ = names.services.insert(&it.name.node),
                    Declaration::Guard(it) => _ = names.guards.insert(&it.name.node),
                    Declaration::Verb(it) => _ = names.verbs.insert(&it.name.node),
                    _ => {}
                },
                _ => {}
            }
        }
        names
    }

    fn has_work_in(&self, module: &Module) -> bool {
        let script = &module.script.statements;
        let (statements, tests) = (find_all::<Statement>(script), find_all::<Test>(script));
        statements
            .iter()
            .any(|it| self.on_plain_units(it, module).is_some() || named_by_text(it, module).is_some())
            || find_all::<VerbCall>(script)
                .iter()
                .any(|call| call.name.node.ends_with(SET_LINE))
            || tests.iter().any(|it| self.bare_succeeds(it).is_some())
    }

    fn rewrite(&self, tree: &mut dyn Tree, module: &Module) {
        tree.for_each_child_mut(&mut |child| self.rewrite(child, module));
        let node: &mut dyn Any = tree;
        if let Some(test) = node.downcast_mut::<Spanned<Test>>() {
            if let Some(arguments) = self.bare_succeeds(&test.node) {
                let condition = Spanned::new(Expression::Succeeds(arguments.clone()), test.span);
                test.node = Test::Condition(Box::new(Spanned::new(
                    Expression::Group(Box::new(condition)),
                    test.span,
                )));
            }
        } else if let Some(call) = node.downcast_mut::<VerbCall>() {
            write_pattern_for_host(call);
        } else if let Some(block) = node.downcast_mut::<Block>() {
            let written = std::mem::take(block).into_iter();
            block.extend(
                written.flat_map(|statement| match self.on_plain_units(&statement.node, module) {
                    Some((action, arguments)) => manage_units(action, arguments, statement.span),
                    None => vec![self.by_value(statement, module)],
                }),
            );
        }
    }

    /// `require succeeds "…"` needs no parentheses.
    fn bare_succeeds<'t>(&self, test: &'t Test) -> Option<&'t Arguments> {
        let Test::Guard(call) = test else { return None };
        let is_bare = call.name.node == SUCCEEDS && !self.guards.contains(SUCCEEDS);
        (is_bare && call.arguments.positional.len() == 1).then_some(&call.arguments)
    }

    /// The action of a statement whose services are all plain systemd units.
    fn on_plain_units<'s>(
        &self,
        statement: &'s Statement,
        module: &Module,
    ) -> Option<(&'static str, &'s Arguments)> {
        let (action, arguments) = match statement {
            Statement::Service(call) if call.action.node != ServiceAction::Status => {
                (call.action.node.word(), &call.arguments)
            }
            Statement::Verb(call) if call.name.node == RELOAD && !self.verbs.contains(RELOAD) => {
                (RELOAD, &call.arguments)
            }
            _ => return None,
        };
        let is_plain = |name: String| {
            is_unit_name(&name)
                && (action == RELOAD || !self.may_mean_service(&name))
                && !self.is_variable(&name, module)
        };
        let names_units = |word: &Spanned<Expression>| match &word.node {
            Expression::Variable(it) if it.fields.is_empty() => {
                action == RELOAD
                    || self
                        .loop_items(&it.name.node, module)
                        .is_some_and(|all| all.into_iter().all(is_plain))
            }
            other => constant_text(other).is_some_and(is_plain),
        };
        let are_plain = !arguments.positional.is_empty() && arguments.positional.iter().all(names_units);
        are_plain.then_some((action, arguments))
    }

    /// `restart $unit` manages the service of that name if there is one, and otherwise the plain unit.
    fn by_value(&self, statement: Spanned<Statement>, module: &Module) -> Spanned<Statement> {
        let Some((call, variable)) = named_by_text(&statement.node, module) else {
            return statement;
        };
        let mut names = Vec::from_iter(self.services.iter().map(|it| format!("'{it}'")));
        names.sort();
        let text = format!(
            "if (${} | split '.' | last) in ['' {}] < >",
            variable.full_name(),
            names.join(" ")
        );
        let mut choice = parse_at(&text, call.arguments.positional[0].span).remove(0);
        let plain = manage_units(call.action.node.word(), &call.arguments, statement.span);
        choice.span = statement.span;
        if let Statement::If { body, otherwise, .. } = &mut choice.node {
            (*body, *otherwise) = (vec![statement], Some(plain));
        }
        choice
    }

    /// A slip of the hand, or a forgotten `use`, must not cost a service its guards.
    fn may_mean_service(&self, name: &str) -> bool {
        let name = name.strip_suffix(".service").unwrap_or(name);
        let own = name.split_once('.').map_or(name, |(_, own)| own);
        self.services.contains(own)
            || nearest(name, self.services.iter().copied()).is_some()
            || (name.len() > 2 && self.services.iter().any(|known| known.contains(name)))
            || !modules_declaring("service", own).is_empty()
    }

    /// All that a variable can be, if only loops over written-out lists set it.
    fn loop_items(&self, name: &str, module: &Module) -> Option<Vec<String>> {
        let (script, mut items) = (&module.script.statements, Vec::new());
        for statement in find_all::<Statement>(script) {
            match statement {
                Statement::Let { name: own, .. } if own.node == name => return None,
                Statement::For { name: own, list, .. } if own.node == name => {
                    let Expression::List(words) = &list.node else {
                        return None;
                    };
                    items.extend(words.iter().map(|word| constant_text(&word.node)));
                }
                _ => {}
            }
        }
        let is_given = find_all::<Parameter>(script)
            .iter()
            .any(|it| it.name.node == name);
        (!is_given && !items.is_empty()).then(|| items.into_iter().collect())?
    }

    fn is_variable(&self, name: &str, module: &Module) -> bool {
        let script = &module.script.statements;
        let binds = |it: &&Statement| match it {
            Statement::Let { name: own, .. } | Statement::For { name: own, .. } => own.node == name,
            _ => false,
        };
        self.constants.contains(name)
            || find_all::<Statement>(script).iter().any(binds)
            || find_all::<Parameter>(script)
                .iter()
                .any(|it| it.name.node == name)
    }
}

/// A host matches the pattern of `set-line`, with grep. The checker reports one that stays as it is.
fn write_pattern_for_host(call: &mut VerbCall) {
    for (_, value) in &mut call.arguments.named {
        if let Expression::Regex(pattern) = &value.node
            && call.name.node.ends_with(SET_LINE)
            && let Ok(pattern) = write_posix_pattern(pattern)
        {
            value.node = Expression::Text(Template {
                quoting: Quoting::Single,
                parts: vec![Spanned::new(TemplatePart::Text(pattern), value.span)],
            });
        }
    }
}

/// A statement whose only name is a variable that holds a text, and so may be no service.
fn named_by_text<'s>(statement: &'s Statement, module: &Module) -> Option<(&'s ServiceCall, &'s Variable)> {
    let Statement::Service(call) = statement else {
        return None;
    };
    let [
        Spanned {
            node: Expression::Variable(variable),
            ..
        },
    ] = &call.arguments.positional[..]
    else {
        return None;
    };
    let is_text = match &variable.fields[..] {
        [] => holds_text(&variable.name.node, module, false),
        _ => variable.name.node == "node",
    };
    (is_text && call.action.node != ServiceAction::Status).then_some((call, variable))
}

/// Whether all that sets a variable gives it a text, or a list of texts.
fn holds_text(name: &str, module: &Module, is_list: bool) -> bool {
    let (script, mut found) = (&module.script.statements, Vec::new());
    let is_string = |kind: &TypeExpression| matches!(kind, TypeExpression::Name(it) if it == "string");
    for parameter in find_all::<Parameter>(script)
        .iter()
        .filter(|it| it.name.node == name)
    {
        found.push(match &parameter.kind.node {
            TypeExpression::List(item) => is_list && is_string(item),
            kind => !is_list && is_string(kind),
        });
    }
    for statement in find_all::<Statement>(script) {
        match statement {
            Statement::Let { name: own, value } if own.node == name => {
                found.push(!is_list && matches!(value.node, Expression::Text(_) | Expression::Command(_)));
            }
            Statement::For { name: own, list, .. } if own.node == name => found.push(
                !is_list && matches!(&list.node, Expression::Variable(it) if holds_text(&it.name.node, module, true)),
            ),
            _ => {}
        }
    }
    !found.is_empty() && !found.contains(&false)
}

fn is_unit_name(name: &str) -> bool {
    name.starts_with(|first: char| first.is_ascii_alphanumeric())
        && name
            .chars()
            .all(|it| it.is_ascii_alphanumeric() || "-_.@:".contains(it))
}

/// A plain command has every check that commands have. The wait catches a unit that crashes right after its start.
fn manage_units(action: &str, arguments: &Arguments, at: Span) -> Block {
    let mut steps = Block::new();
    for word in &arguments.positional {
        let unit = match &word.node {
            Expression::Variable(it) => match it.fields.is_empty() {
                true => format!("${}", it.name.node),
                false => format!("${{{}}}", it.full_name()),
            },
            other => constant_text(other).unwrap_or_default(),
        };
        let mut run = parse_at(
            &format!(r#"run "systemctl {action} {unit}" as-root=yes"#),
            Span::new(at.start, word.span.end),
        );
        let active = format!(r#"(succeeds "systemctl is-active --quiet {unit}" no=[3 4])"#);
        let wait = format!(
            "wait up to 30s until {active} holding 3s as long as ({})",
            write_not_failed(&unit)
        );
        let mut wait = parse_at(if action == "stop" { "" } else { &wait }, word.span);
        for statement in run.iter_mut().chain(&mut wait) {
            match &mut statement.node {
                Statement::Command(call) => _ = call.named.splice(..0, arguments.named.iter().cloned()),
                // A run remembers values by their places, so the two durations need different ones.
                Statement::Wait { limit, .. } => limit.span = at,
                _ => {}
            }
        }
        steps.extend(run.into_iter().chain(wait));
    }
    steps
}

/// The guard `quorum` for the services of a module that may lose a minority.
fn quorum_guard(module: &Module) -> Option<Block> {
    let (mut checks, mut at) = (String::new(), None);
    for (number, service) in find_all::<Service>(&module.script.statements).iter().enumerate() {
        let budget = service.clauses.iter().find(|clause| {
            matches!(&clause.node, ServiceClause::MayLose { budget, .. } if budget.node == WrittenBudget::Minority)
        });
        let Some(budget) = budget else { continue };
        let (up, all) = count_voters(service, module)?;
        let name = &service.name.node;
        checks += &format!(
            "let quorum-up-{number} = {up}\nlet quorum-all-{number} = {all}\n\
             check $quorum-up-{number} at least $quorum-all-{number} / 2 + 1 + $spare else \
             \"${{quorum-up-{number}}} of ${{quorum-all-{number}}} members of {name} would be up, which is too few\"\n"
        );
        at = at.or(Some(budget.span));
    }
    let guard = format!("guard {QUORUM}(losing: nodes = [], spare: int = 0) <\n{checks}>");
    Some(parse_at(&guard, at?))
}

/// Expressions for the number of voters that are up, and for that of all voters.
fn count_voters(service: &Service, module: &Module) -> Option<(String, String)> {
    let text = |at: Span| module.text_at(at);
    let (mut group, mut members, mut is_up, mut command) = (None, None, "yes", None);
    for clause in &service.clauses {
        match &clause.node {
            ServiceClause::On(name) => group = Some(&name.node),
            ServiceClause::Members(written) => members = read_members(written),
            ServiceClause::UpWhen(condition) => is_up = text(condition.span)?,
            ServiceClause::Command(written) => command = text(written.span),
            _ => {}
        }
    }
    let group = group?;
    let Some(members) = members else {
        let status = command?
            .replace("${action}", "status")
            .replace("$action", "status");
        let states = format!("(on {group} in parallel < (row up=(succeeds {status} no=[1 2 3 4])) >)");
        let up = format!("{states} | where up and not (node in $losing) | known | count");
        return service
            .parameters
            .is_empty()
            .then(|| (up, format!("{group} | count")));
    };
    let (rows, host) = (text(members.rows.span)?, &members.column);
    let has_votes = find_all::<Fact>(&module.script.statements).iter().any(|fact| {
        let is_votes = |(name, _): &(Spanned<String>, _)| name.node == VOTES;
        fact.name.node == members.fact
            && matches!(&fact.kind.node, TypeExpression::Table(columns) if columns.iter().any(is_votes))
    });
    let votes = if has_votes { VOTES } else { "yes" };
    let count =
        |condition: &str| format!("({rows} | where {condition} | known | get {host} | unique | count)");
    let up = count(&format!("({is_up}) and {votes} and not ({host} in $losing)"));
    // A member counts if the group or the table has it, also where the inventory does not know its host.
    let listed = format!("({rows} | count) - ({rows} | where {host} in {group} | known | count)");
    let all = format!(
        "({group} | count) + {listed} - {}",
        count(&format!("not {votes}"))
    );
    Some((up, all))
}

/// Statements that stand for what is written at one place.
fn parse_at(text: &str, at: Span) -> Block {
    fn place(tree: &mut dyn Tree, at: Span) {
        match (tree as &mut dyn Any).downcast_mut::<Span>() {
            Some(span) => *span = at,
            None => tree.for_each_child_mut(&mut |child| place(child, at)),
        }
    }
    let mut block = parse_script(text, 0, &mut Problems::new()).statements;
    place(&mut block, at);
    block
}
